/** Turns lines into records like Apache's LineMessageReader, without decoding their bytes. */
import { isUtf8 } from 'node:buffer'
import type { NewRecord } from '../../kafka/records/record.ts'
import { JavaPattern, JavaPatternError } from '../../text/java-pattern/java-pattern.ts'
import { OptionError } from '../tool/options.ts'

/** A part of the line is missing. */
class LineError extends Error {
  override readonly name = 'LineError'
}

const booleans = ['parse.key', 'parse.headers', 'ignore.error'] as const

export class LineReader {
  readonly #parsesKey: boolean
  readonly #parsesHeaders: boolean
  readonly #ignoresErrors: boolean
  readonly #keySeparator: Buffer
  readonly #headersDelimiter: Buffer
  readonly #headersSeparator: Buffer
  readonly #headersPattern: RegExp | undefined
  readonly #headersKeySeparator: Buffer
  readonly #nullMarker: Buffer | undefined
  #line = 0

  /** The properties of `--property`. Unknown ones are ignored, because other readers may need them. */
  constructor(properties: ReadonlyMap<string, string>) {
    const flag = (name: (typeof booleans)[number]): boolean => (properties.get(name) ?? 'false').trim().toLowerCase() === 'true'
    const bytes = (name: string, byDefault: string): Buffer => Buffer.from(properties.get(name) ?? byDefault)
    this.#parsesKey = flag('parse.key')
    this.#parsesHeaders = flag('parse.headers')
    this.#ignoresErrors = flag('ignore.error')
    this.#keySeparator = bytes('key.separator', '\t')
    this.#headersDelimiter = bytes('headers.delimiter', '\t')
    this.#headersSeparator = bytes('headers.separator', ',')
    this.#headersPattern = this.#parsesHeaders ? separatorPattern(this.#headersSeparator.toString()) : undefined
    this.#headersKeySeparator = bytes('headers.key.separator', ':')
    const marker = properties.get('null.marker')
    this.#nullMarker = marker === undefined ? undefined : Buffer.from(marker)
    const same = (a: Buffer, b: Buffer, names: string): void => {
      if (a.equals(b)) throw new OptionError(`${names} may not be equal`)
    }
    if (this.#parsesHeaders) {
      same(this.#headersDelimiter, this.#headersSeparator, 'headers.delimiter and headers.separator')
      same(this.#headersDelimiter, this.#headersKeySeparator, 'headers.delimiter and headers.key.separator')
      same(this.#headersSeparator, this.#headersKeySeparator, 'headers.separator and headers.key.separator')
      if (this.#nullMarker) {
        same(this.#headersDelimiter, this.#nullMarker, 'null.marker and headers.delimiter')
        same(this.#headersSeparator, this.#nullMarker, 'null.marker and headers.separator')
        same(this.#headersKeySeparator, this.#nullMarker, 'null.marker and headers.key.separator')
      }
    }
    if (this.#parsesKey && this.#nullMarker) same(this.#keySeparator, this.#nullMarker, 'null.marker and key.separator')
  }

  /** Parses the next line, without its line end. Throws a LineError that names the line. */
  record(line: Buffer): NewRecord {
    this.#line++
    let rest = line
    let headers: NewRecord['headers'] = []
    let key: Buffer | null = null
    if (this.#parsesHeaders) {
      const part = this.#part(rest, this.#headersDelimiter, 'header', line)
      rest = part.rest
      if (part.head && !this.#isNull(part.head)) headers = this.#headers(part.head, line)
    }
    if (this.#parsesKey) {
      const part = this.#part(rest, this.#keySeparator, 'key', line)
      rest = part.rest
      key = part.head && !this.#isNull(part.head) ? part.head : null
    }
    return { key, value: this.#isNull(rest) ? null : rest, headers }
  }

  #part(text: Buffer, separator: Buffer, what: 'header' | 'key', line: Buffer): { head: Buffer | null; rest: Buffer } {
    const at = text.indexOf(separator)
    if (at >= 0) return { head: text.subarray(0, at), rest: text.subarray(at + separator.length) }
    if (this.#ignoresErrors) return { head: null, rest: text }
    throw new LineError(`No ${what === 'key' ? 'key separator' : 'header delimiter'} found on line number ${this.#line}: '${line}'`)
  }
  #headers(text: Buffer, line: Buffer): { key: string; value: Buffer | null }[] {
    const headers: { key: string; value: Buffer | null }[] = []
    const pairs = this.#headersPattern ? splitAt(text, this.#headersPattern) : split(text, this.#headersSeparator)
    // Java drops the empty parts at the end.
    while (pairs.length > 1 && pairs.at(-1)!.length === 0) pairs.pop()
    for (const pair of pairs) {
      const at = pair.indexOf(this.#headersKeySeparator)
      if (at < 0 && !this.#ignoresErrors)
        throw new LineError(`No header key separator found in pair '${pair}' on line number ${this.#line}: '${line}'`)
      const key = at < 0 ? pair : pair.subarray(0, at)
      if (this.#isNull(key))
        throw new LineError(`Header keys should not be equal to the null marker '${this.#nullMarker}' as they can't be null`)
      const value = at < 0 ? null : pair.subarray(at + this.#headersKeySeparator.length)
      headers.push({ key: key.toString(), value: value === null || this.#isNull(value) ? null : value })
    }
    return headers
  }
  #isNull(text: Buffer): boolean {
    return this.#nullMarker !== undefined && this.#nullMarker.equals(text)
  }
}

/** Apache reads `headers.separator` as a Java pattern. Undefined for plain text, and for one such as `|` that only works as text. */
function separatorPattern(separator: string): RegExp | undefined {
  if (separator.length < 2 || !/[\\[(|*+?.{^$]/.test(separator)) return undefined
  try {
    const pattern = new JavaPattern(separator)
    return pattern.matches('') ? undefined : pattern.finder()
  } catch (error) {
    if (!(error instanceof JavaPatternError)) throw error
    if (error.kind === 'invalid') return undefined
    throw new OptionError(`headers.separator=${separator} cannot be used: ${error.message}`)
  }
}
function splitAt(bytes: Buffer, pattern: RegExp): Buffer[] {
  const encoding = isUtf8(bytes) ? 'utf8' : 'latin1'
  const text = bytes.toString(encoding)
  const parts: string[] = []
  let from = 0
  for (const match of text.matchAll(pattern)) {
    if (match.index > 0 || match[0] !== '') parts.push(text.slice(from, match.index))
    from = match.index + match[0].length
  }
  return [...parts, text.slice(from)].map((part) => Buffer.from(part, encoding))
}
function split(text: Buffer, separator: Buffer): Buffer[] {
  const parts: Buffer[] = []
  let from = 0
  for (let at = text.indexOf(separator); at >= 0; at = text.indexOf(separator, from)) {
    parts.push(text.subarray(from, at))
    from = at + separator.length
  }
  return [...parts, text.subarray(from)]
}

const lineFeed = 10
const carriageReturn = 13

/**
 * Lines of a stream without their ends, which are `\n`, `\r\n` or `\r` as for Java's `BufferedReader`; the last one may lack it. All lines
 * of one chunk at once. A byte-order mark is left out, and UTF-16 with a mark becomes UTF-8; all other bytes stay as they are.
 */
export async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer[]> {
  let pieces: Buffer[] = []
  let endedInReturn = false
  for await (const chunk of withoutMark(input)) {
    const lines: Buffer[] = []
    // The second half of a `\r\n` that was split over two chunks.
    let from = endedInReturn && chunk[0] === lineFeed ? 1 : 0
    if (chunk.length > 0) endedInReturn = chunk[chunk.length - 1] === carriageReturn
    let feed = chunk.indexOf(lineFeed, from)
    let carriage = chunk.indexOf(carriageReturn, from)
    while (feed >= 0 || carriage >= 0) {
      const at = feed < 0 ? carriage : carriage < 0 ? feed : Math.min(feed, carriage)
      lines.push(pieces.length > 0 ? Buffer.concat([...pieces, chunk.subarray(from, at)]) : chunk.subarray(from, at))
      pieces = []
      from = at === carriage && feed === at + 1 ? at + 2 : at + 1
      // Search again only behind the last match. A chunk may have thousands of one kind and none of the other.
      if (feed >= 0 && feed < from) feed = chunk.indexOf(lineFeed, from)
      if (carriage >= 0 && carriage < from) carriage = chunk.indexOf(carriageReturn, from)
    }
    if (from < chunk.length) pieces.push(chunk.subarray(from))
    if (lines.length > 0) yield lines
  }
  if (pieces.length > 0) yield [Buffer.concat(pieces)]
}
/** The stream without its byte-order mark, converted to UTF-8 if the mark is that of UTF-16. */
async function* withoutMark(input: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0)
  let decoder: InstanceType<typeof TextDecoder> | undefined
  for await (const piece of input) {
    let chunk = Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength)
    if (head) {
      chunk = Buffer.concat([head, chunk])
      head = undefined
      const mark = markOf(chunk)
      if (mark === 'unknown') {
        head = chunk
        continue
      }
      if (mark === 'utf-8') chunk = chunk.subarray(3)
      else if (mark) decoder = new TextDecoder(mark)
    }
    yield decoder ? Buffer.from(decoder.decode(chunk, { stream: true })) : chunk
  }
  if (head) yield head
  if (decoder) yield Buffer.from(decoder.decode())
}
/** `unknown` if more bytes are needed. */
function markOf(bytes: Buffer): 'utf-8' | 'utf-16le' | 'utf-16be' | 'unknown' | undefined {
  if (bytes.length >= 2 && bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes.length >= 2 && bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  const utf8 = [0xef, 0xbb, 0xbf]
  if (bytes.length >= 3 && utf8.every((byte, index) => bytes[index] === byte)) return 'utf-8'
  const mayFollow = (mark: readonly number[]): boolean =>
    bytes.length < mark.length && mark.slice(0, bytes.length).every((byte, index) => bytes[index] === byte)
  return [utf8, [0xff, 0xfe], [0xfe, 0xff]].some(mayFollow) ? 'unknown' : undefined
}
