/**
 * The ids that the pipeline makes up for documents: `<place>~<mark>`, such as `nginx-0-17~mjn4x2ka1bkq0zx`. The place is where the event
 * was read, so an event that is read again replaces its document. The mark is made of its content, because a place is used again when a
 * topic is created again or a file is rewritten. Earlier releases used the place alone.
 */
import { crc32, crc32OfText } from '../../wire/crc32.ts'

const digits = (checksum: number): string => (checksum >>> 0).toString(36).padStart(7, '0')

export const markOf = (content: string | Uint8Array): string =>
  `~${digits(typeof content === 'string' ? crc32OfText(content) : crc32(content))}`

interface KafkaRecord {
  readonly offset: number
  readonly timestamp: bigint
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}
/** The time makes the mark longer than a checksum: two of four billion records could have the same one. */
export function recordId(topic: string, partition: number, { offset, timestamp, key, value, headers }: KafkaRecord): string {
  let checksum = value ? crc32(value) : 0
  if (key) checksum = crc32(key, ~checksum)
  for (const header of headers) checksum = crc32(header.value ?? new Uint8Array(), ~checksum ^ crc32OfText(header.key))
  return `${topic}-${partition}-${offset}~${Math.max(0, Number(timestamp)).toString(36)}${digits(checksum)}`
}

/** The id that the same event had before ids had marks. */
export const withoutMarks = (id: string): string => id.replace(/~[0-9a-z]{7,}/g, '')
/** The partition or file of an id with a mark. */
export const sourceOf = (id: string): string => id.slice(0, id.lastIndexOf('-', id.indexOf('~')))
