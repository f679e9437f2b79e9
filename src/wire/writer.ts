/** Writes big-endian values into a buffer that grows. Large byte strings are added as pieces of their own without a copy. */
import { writeInt32, writeInt64 } from './int64.ts'
import { viewOf } from './views.ts'

/** Smaller byte strings are copied: that costs less than one more piece for the socket. */
const spliceMin = 2048
/** Shorter texts are written character by character, because calling native code costs more. */
const asciiMax = 48
/** Up to this size, bytes are copied one by one, for the same reason. */
const copyMax = 256
/** A new buffer is larger than this only if a single message needs it. */
const chunkMax = 16_384

/** Whether `Writer.ascii` can write the text, and is quicker than `utf8`. */
export function isShortAscii(text: string): boolean {
  if (text.length > asciiMax) return false
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 0x7f) return false
  return true
}

/** Bytes that stay in their file. A writer counts them and passes the object on. */
export interface BytesInFile {
  readonly position: number
  readonly length: number
}

export class Writer {
  #buffer: Buffer
  /** That of `#buffer`, from its first window on. */
  #memory: ArrayBufferLike | undefined
  #position = 0
  /** The finished pieces before the current buffer. */
  #pieces: (Uint8Array | BytesInFile)[] = []
  #hasRanges = false
  #piecesSize = 0
  #start = 0

  constructor(sizeHint = 256) {
    this.#buffer = Buffer.allocUnsafe(sizeHint)
  }

  /** Bytes written so far, including pieces that were not copied. */
  get size(): number {
    return this.#piecesSize + this.#position - this.#start
  }

  /**
   * Reserves `size` bytes and returns their position. Call it before reading `#buffer` in the same expression: it may replace the buffer.
   */
  #room(size: number): number {
    const at = this.#position
    if (at + size > this.#buffer.length) this.#grow(size)
    const start = this.#position
    this.#position = start + size
    return start
  }
  #grow(size: number): void {
    const kept = this.#position - this.#start
    // Only what `finish` has not handed out is copied. A long-lived writer would otherwise double its buffer again and again.
    const grown = Buffer.allocUnsafe(Math.max(Math.min(this.#buffer.length * 2, chunkMax), kept * 2, kept + size + 64))
    this.#buffer.copy(grown, 0, this.#start, this.#position)
    this.#buffer = grown
    this.#memory = undefined
    this.#start = 0
    this.#position = kept
  }

  int8(value: number): void {
    const at = this.#room(1)
    this.#buffer[at] = value
  }
  uint8(value: number): void {
    const at = this.#room(1)
    this.#buffer[at] = value
  }
  bool(value: boolean): void {
    const at = this.#room(1)
    this.#buffer[at] = value ? 1 : 0
  }
  int16(value: number): void {
    const at = this.#room(2)
    this.#buffer[at] = value >> 8
    this.#buffer[at + 1] = value
  }
  int32(value: number): void {
    const at = this.#room(4)
    const b = this.#buffer
    b[at] = value >> 24
    b[at + 1] = value >> 16
    b[at + 2] = value >> 8
    b[at + 3] = value
  }
  int64(value: number): void {
    if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not an integer within 2^53`)
    this.int32(Math.floor(value / 0x1_0000_0000))
    this.int32(value | 0) // `| 0` takes the value modulo 2^32, its lower half
  }
  bigint64(value: bigint): void {
    const at = this.#room(8)
    writeInt64(this.#buffer, at, value)
  }
  float64(value: number): void {
    const at = this.#room(8)
    this.#buffer.writeDoubleBE(value, at)
  }
  uvarint(value: number): void {
    let rest = value >>> 0
    while (rest > 0x7f) {
      this.uint8((rest & 0x7f) | 0x80)
      rest >>>= 7
    }
    this.uint8(rest)
  }
  /** An int32 as a zigzag varint. */
  varint(value: number): void {
    this.uvarint((value << 1) ^ (value >> 31))
  }
  /** A safe integer as a zigzag varint. */
  varlong(value: number): void {
    if (value >= -0x4000_0000 && value < 0x4000_0000) this.varint(value)
    else this.bigvarlong(BigInt(value))
  }
  bigvarlong(value: bigint): void {
    let rest = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n))
    while (rest > 0x7fn) {
      this.uint8(Number(rest & 0x7fn) | 0x80)
      rest >>= 7n
    }
    this.uint8(Number(rest))
  }
  /** A uuid in Kafka's notation: 22 characters of base64url. */
  uuid(value: string): void {
    const at = this.#room(16)
    if (this.#buffer.write(value, at, 16, 'base64url') !== 16) throw new RangeError(`'${value}' is not a uuid in base64url`)
  }
  /** Text as UTF-8 without a length. */
  utf8(value: string): void {
    const at = this.#room(Buffer.byteLength(value))
    this.#buffer.utf8Write(value, at)
  }
  /** Text as UTF-8 behind its size in bytes, an int32. */
  sized(value: string): void {
    const { length } = value
    // UTF-8 needs at most three bytes for each UTF-16 unit.
    const at = this.#room(4 + length * 3)
    let end = at + 4
    if (length <= asciiMax) {
      const b = this.#buffer
      for (let index = 0; index < length; index++) {
        const unit = value.charCodeAt(index)
        if (unit > 0x7f) {
          end = -1
          break
        }
        b[end++] = unit
      }
      if (end < 0) end = at + 4 + b.utf8Write(value, at + 4)
    } else end += this.#buffer.utf8Write(value, end)
    this.#position = at
    this.int32(end - at - 4)
    this.#position = end
  }
  /** Text of characters below 128, without a length. For short texts. */
  ascii(value: string): void {
    const at = this.#room(value.length)
    const b = this.#buffer
    for (let index = 0; index < value.length; index++) b[at + index] = value.charCodeAt(index)
  }
  /** Text with one byte for each character, without a length. */
  latin1(value: string): void {
    const at = this.#room(value.length)
    this.#buffer.latin1Write(value, at)
  }
  /** Copies `count` words of four bytes from `at` on. */
  words(from: DataView, at: number, count: number): void {
    for (let index = 0; index < count; index++) this.int32(from.getInt32(at + index * 4))
  }
  /** Copies `size` bytes from `at` on, whatever their size. For memory that may change before the message is sent. */
  copy(from: Uint8Array, at: number, size: number): void {
    let to = this.#room(size)
    const b = this.#buffer
    if (size > copyMax) b.set(from.subarray(at, at + size), to)
    else for (const end = at + size; at < end; at++) b[to++] = from[at]
  }
  /** Bytes without a length. Large ones are not copied: they must not change until the message is sent. */
  raw(value: Uint8Array): void {
    if (value.length < spliceMin) {
      const at = this.#room(value.length)
      this.#buffer.set(value, at)
      return
    }
    this.#cut()
    this.#pieces.push(value)
    this.#piecesSize += value.length
  }
  /** Only `finishFrameWithRanges` can finish such a message. */
  range(range: BytesInFile): void {
    this.#cut()
    this.#pieces.push(range)
    this.#piecesSize += range.length
    this.#hasRanges = true
  }
  #cut(): void {
    if (this.#position === this.#start) return
    this.#piecesSize += this.#position - this.#start
    this.#pieces.push(this.#window())
  }
  /** Hands out what was written since the last window. */
  #window(): Buffer {
    const start = this.#start
    this.#start = this.#position
    return viewOf((this.#memory ??= this.#buffer.buffer), this.#buffer.byteOffset + start, this.#position - start)
  }
  /** Begins a section that will be preceded by its size as an unsigned varint. Everything in it must be copied, not added as a piece. */
  beginSized(): number {
    return this.#position - this.#start
  }
  endSized(mark: number): void {
    const size = this.#position - this.#start - mark
    const width = size < 0x80 ? 1 : size < 0x4000 ? 2 : size < 0x20_0000 ? 3 : size < 0x1000_0000 ? 4 : 5
    this.#room(width)
    const from = this.#start + mark
    this.#buffer.copyWithin(from + width, from, from + size)
    const end = this.#position
    this.#position = from
    this.uvarint(size)
    this.#position = end
  }
  /** Overwrites the four bytes at `at`: the value of `size` when their placeholder was written. */
  patchInt32(at: number, value: number): void {
    let buffer: Uint8Array = this.#buffer
    let position = this.#start + at - this.#piecesSize
    if (at < this.#piecesSize) {
      let from = this.#piecesSize
      let index = this.#pieces.length
      do from -= this.#pieces[--index].length
      while (at < from)
      buffer = this.#pieces[index] as Uint8Array
      position = at - from
    }
    buffer[position] = value >> 24
    buffer[position + 1] = value >> 16
    buffer[position + 2] = value >> 8
    buffer[position + 3] = value
  }
  /** Returns everything written, in order. The writer can be used again. */
  finish(): Uint8Array[] {
    if (this.#hasRanges) throw new TypeError('this message has ranges of files, which only a connection can send')
    return this.#finish() as Uint8Array[]
  }
  #finish(): (Uint8Array | BytesInFile)[] {
    // Most messages are one piece, and a list that grows allocates seventeen.
    if (this.#pieces.length === 0) return this.#position === this.#start ? [] : [this.#window()]
    this.#hasRanges = false
    this.#cut()
    const pieces = this.#pieces
    this.#pieces = []
    this.#piecesSize = 0
    return pieces
  }
  /** Returns everything written as a frame: its first four bytes, a placeholder, become the size of the rest. */
  finishFrame(): Uint8Array[] {
    const size = this.size
    const pieces = this.finish()
    writeInt32(pieces[0], 0, size - 4)
    return pieces
  }
  finishFrameWithRanges(): (Uint8Array | BytesInFile)[] {
    this.patchInt32(0, this.size - 4)
    return this.#finish()
  }
  /** Returns everything written as one window on this writer's memory, which it does not overwrite. The writer can be used again. */
  take(): Buffer {
    return this.#pieces.length > 0 ? this.toBuffer() : this.#window()
  }
  /** Returns everything written as one new buffer. */
  toBuffer(): Buffer {
    const pieces = this.finish()
    return pieces.length === 1 ? Buffer.from(pieces[0]) : Buffer.concat(pieces)
  }
}

declare global {
  interface Buffer {
    utf8Write(text: string, offset?: number, length?: number): number
    latin1Write(text: string, offset?: number, length?: number): number
  }
}
