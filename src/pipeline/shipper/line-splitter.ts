/** Splits the bytes of a file into lines. The memory is bounded, however long a line is. */
import { isUtf8 } from 'node:buffer'
import { TextDecoder } from 'node:util'

/** `offset` is the beginning of the line, `end` the byte behind its line end. The text of a line that is too long is cut off. */
export interface LineTaker {
  text(text: string, offset: number, end: number, isCut: boolean): void
  /** A complete line of valid UTF-8: the bytes of the chunk between `from` and `to`. */
  bytes(chunk: Buffer, from: number, to: number, offset: number, end: number): void
}

interface SplitterOptions {
  /** A name that `TextDecoder` knows. */
  readonly encoding: string
  /** Longer lines are cut off. */
  readonly bytesMax: number
  readonly offset: number
}
const newline = 10
const carriageReturn = 13

export class LineSplitter {
  readonly #decoder: TextDecoder | undefined
  readonly #bytesMax: number
  /** The size of a line end: 1, or 2 for UTF-16. */
  readonly #unit: number
  readonly #newline: Buffer
  /** The incomplete line: its offset, its size so far, and the pieces that are kept. */
  #begin: number
  #length = 0
  #kept: Buffer[] = []
  #keptLength = 0

  constructor({ encoding, bytesMax, offset }: SplitterOptions) {
    const decoder = new TextDecoder(encoding, { ignoreBOM: true })
    this.#decoder = decoder.encoding === 'utf-8' ? undefined : decoder
    this.#bytesMax = bytesMax
    this.#unit = decoder.encoding.startsWith('utf-16') ? 2 : 1
    this.#newline = Buffer.from(this.#unit === 1 ? [newline] : decoder.encoding === 'utf-16be' ? [0, newline] : [newline, 0])
    this.#begin = offset
  }
  /** The offset of the next byte to read. */
  get position(): number {
    return this.#begin + this.#length
  }

  /** Whether a line has begun whose end was not read yet. */
  get hasRest(): boolean {
    return this.#length > 0
  }

  /** Lines that `taker` receives may refer to the bytes of `chunk`. Do not overwrite it then. */
  take(chunk: Buffer, taker: LineTaker): void {
    let from = 0
    if (this.#length > 0) {
      const end = this.#lineEnd(chunk, 0)
      if (end < 0) return this.#keep(chunk)
      this.#keep(chunk.subarray(0, end))
      this.#emit(Buffer.concat(this.#kept, this.#keptLength), this.#length, taker)
      from = end + this.#unit
    }
    const isPlain = !this.#decoder && isUtf8(chunk.subarray(from, chunk.lastIndexOf(newline) + 1))
    for (let end = this.#lineEnd(chunk, from); end >= 0; end = this.#lineEnd(chunk, from)) {
      if (isPlain && end - from <= this.#bytesMax) {
        const offset = this.#begin
        this.#begin += end - from + 1
        const last = end > from && chunk[end - 1] === carriageReturn ? end - 1 : end
        taker.bytes(chunk, from, last, offset, this.#begin)
      } else this.#emit(chunk.subarray(from, Math.min(end, from + this.#bytesMax + 2 * this.#unit)), end - from, taker)
      from = end + this.#unit
    }
    if (from < chunk.length) this.#keep(chunk.subarray(from))
  }
  #keep(part: Buffer): void {
    this.#length += part.length
    // One byte more than allowed shows that the line is too long. The rest is not kept.
    const wanted = Math.min(part.length, this.#bytesMax + 2 * this.#unit - this.#keptLength)
    if (wanted <= 0) return
    this.#kept.push(Buffer.from(part.subarray(0, wanted)))
    this.#keptLength += wanted
  }
  #lineEnd(chunk: Buffer, from: number): number {
    if (this.#unit === 1) return chunk.indexOf(newline, from)
    // In UTF-16, characters begin at even positions of the line.
    const odd = this.#length % 2
    let at = chunk.indexOf(this.#newline, from)
    while (at >= 0 && (at - from + odd) % 2 !== 0) at = chunk.indexOf(this.#newline, at + 1)
    return at
  }
  /** `size` is the size of the line without its line end. `bytes` may be shorter. */
  #emit(bytes: Buffer, size: number, taker: LineTaker): void {
    const returnAt = bytes.length - this.#unit + (this.#newline[0] === 0 ? 1 : 0)
    const hasReturn = size === bytes.length && bytes.length >= this.#unit && bytes[returnAt] === carriageReturn
    const length = size - (hasReturn ? this.#unit : 0)
    const offset = this.#begin
    this.#begin += size + this.#unit
    this.#length = this.#keptLength = 0
    this.#kept = []
    const kept = bytes.subarray(0, Math.min(length, this.#bytesMax))
    taker.text(this.#decoder ? this.#decoder.decode(kept) : kept.toString('utf8'), offset, this.#begin, length > this.#bytesMax)
  }
}
