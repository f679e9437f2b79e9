/** The interface of a codec, and conversions that several codecs use. */
import { isFields, type Event, type Fields } from '../event/event.ts'
import type { PipelineContext } from '../filter.ts'
import type { Settings } from '../settings.ts'

export type EmitFields = (fields: Fields) => void
export interface Codec {
  /** Decodes the next bytes of one source. After a whole message (a record of Kafka, a datagram), call `flush`. */
  decode(chunk: Uint8Array, emit: EmitFields): void
  /** Returns the incomplete rest as an event. */
  flush(emit: EmitFields): void
  encode(event: Event): string
  /** Creates a codec with the same settings for another source. */
  fork(): Codec
  /** The number of latest chunks whose bytes are in no event yet. */
  readonly waiting?: number
  /** After this time without new bytes, the rest becomes an event (`auto_flush_interval`). */
  readonly idleMs?: number
  /** The codec finds line ends itself. */
  readonly hasDelimiter?: boolean
}
export type CodecFactory = (settings: Settings, context: PipelineContext) => () => Codec

/** The fields of an event made from a text. With the Elastic Common Schema, `event.original` also has the text. */
export function fieldsOfText(message: string, ecs: boolean): Fields {
  return ecs ? { message, event: { original: message } } : { message }
}

/** Logstash's short form of an event: time, host and message. */
export function shortText(event: Event): string {
  const host = event.get('host')
  return `${event.timestamp} ${host === undefined || host === null ? '%{host}' : javaText(host)} ${javaText(event.get('message') ?? '%{message}')}`
}
/** Formats maps and lists as Java does. */
function javaText(value: NonNullable<ReturnType<Event['get']>>): string {
  if (Array.isArray(value)) return `[${value.map((item) => (item === null ? 'null' : javaText(item))).join(', ')}]`
  if (!isFields(value)) return String(value)
  return `{${Object.entries(value)
    .map(([name, inner]) => `${name}=${inner === null ? 'null' : javaText(inner)}`)
    .join(', ')}}`
}
