/** Splits text at delimiters, and the codecs that only do that. */
import type { TextDecoder } from 'node:util'
import { Template } from '../event/template.ts'
import { charsetOf, type Charset } from './charset.ts'
import { fieldsOfText, shortText, type Codec, type CodecFactory } from './codec-interface.ts'

/** A longer line becomes several pieces of this size. */
const lineBytesMax = 100 * 1024 * 1024

type TakeLine = (text: string) => void

/** Collects the lines of one source. */
export class Lines {
  readonly #charset: Charset
  readonly #delimiter: string
  readonly #end: Buffer
  readonly #bytesMax: number
  /** The pieces behind the last delimiter. They are joined once, however many chunks a line has. */
  #rest: Buffer[] = []
  #restSize = 0
  /** Only for UTF-16, whose line ends differ from ASCII: all bytes are decoded first. */
  #decoder: TextDecoder | undefined

  constructor(charset: Charset, delimiter = '\n', bytesMax = lineBytesMax) {
    this.#charset = charset
    this.#delimiter = delimiter
    this.#end = Buffer.from(delimiter)
    this.#bytesMax = bytesMax
    if (!charset.isAscii) this.#decoder = charset.stream()
  }
  take(chunk: Uint8Array, line: TakeLine): void {
    const bytes = this.#decoder
      ? Buffer.from(this.#decoder.decode(chunk, { stream: true }))
      : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
    // A delimiter of several bytes may be split between two chunks.
    const isJoined = this.#end.length > 1 && this.#restSize > 0
    const whole = isJoined ? Buffer.concat([...this.#rest, bytes]) : bytes
    if (isJoined) this.#forget()
    const end = whole.lastIndexOf(this.#end)
    if (end >= 0) {
      const first = this.#rest.length === 0 ? whole.subarray(0, end) : Buffer.concat([...this.#rest, whole.subarray(0, end)])
      this.#forget()
      this.#split(first, line)
    }
    const rest = end < 0 ? whole : whole.subarray(end + this.#end.length)
    if (rest.length === 0) return
    // Copy, because the source may reuse the buffer for its next chunk.
    this.#rest.push(Buffer.from(rest))
    this.#restSize += rest.length
    if (this.#restSize > this.#bytesMax) this.#flushRest(line)
  }
  #forget(): void {
    this.#rest = []
    this.#restSize = 0
  }
  /** Decodes complete lines together. If some bytes are invalid, the lines are decoded one by one. */
  #split(bytes: Buffer, line: TakeLine): void {
    const text = this.#text(bytes)
    if (text === undefined) {
      for (let from = 0, end = 0; end >= 0; from = end + this.#end.length) {
        end = bytes.indexOf(this.#end, from)
        this.#emit(this.#charset.decode(bytes.subarray(from, end < 0 ? undefined : end)), line)
        if (end < 0) return
      }
      return
    }
    let from = 0
    for (let end = text.indexOf(this.#delimiter); end >= 0; end = text.indexOf(this.#delimiter, from)) {
      this.#emit(text.slice(from, end), line)
      from = end + this.#delimiter.length
    }
    this.#emit(text.slice(from), line)
  }
  #text(bytes: Buffer): string | undefined {
    if (this.#decoder) return bytes.toString()
    const text = this.#charset.stream().decode(bytes)
    return text.includes('\ufffd') ? undefined : text
  }
  #emit(text: string, line: TakeLine): void {
    line(this.#delimiter === '\n' && text.endsWith('\r') ? text.slice(0, -1) : text)
  }
  flush(line: TakeLine): void {
    const left = this.#decoder?.decode()
    if (left) this.#rest.push(Buffer.from(left))
    this.#flushRest(line)
  }
  #flushRest(line: TakeLine): void {
    const rest = Buffer.concat(this.#rest)
    this.#forget()
    if (rest.length > 0) line(this.#decoder ? rest.toString() : this.#charset.decode(rest))
  }
}

export const plain: CodecFactory = (settings, { zones, ecs }) => {
  const charset = charsetOf(settings)
  const format = settings.text('format')
  const template = format === undefined ? undefined : new Template(format, zones)
  const make = (): Codec => ({
    decode: (chunk, emit) => emit(fieldsOfText(charset.decode(chunk), ecs)),
    flush: () => {},
    encode: (event) => template?.of(event) ?? shortText(event),
    fork: make,
  })
  return make
}

export const line: CodecFactory = (settings, { zones, ecs }) => {
  const charset = charsetOf(settings)
  const delimiter = settings.text('delimiter', '\n')
  if (delimiter === '') settings.fail('delimiter must not be empty')
  const format = settings.text('format')
  const template = format === undefined ? undefined : new Template(format, zones)
  const make = (): Codec => {
    const lines = new Lines(charset, delimiter)
    return {
      decode: (chunk, emit) => lines.take(chunk, (message) => emit(fieldsOfText(message, ecs))),
      flush: (emit) => lines.flush((message) => emit(fieldsOfText(message, ecs))),
      encode: (event) => (template?.of(event) ?? shortText(event)) + delimiter,
      fork: make,
      hasDelimiter: true,
    }
  }
  return make
}
