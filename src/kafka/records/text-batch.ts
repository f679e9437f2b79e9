/** Builds a batch of many small texts with little work for each: `encodeBatch` allocates several objects for a record. */
import { Writer } from '../../wire/writer.ts'
import { sealBatch, type BatchHead, varintSize } from './encode.ts'
import { codecId, compressAside, type CodecName, type CompressionLevels } from './compression.ts'

type Identity = Pick<BatchHead, 'producerId' | 'producerEpoch' | 'baseSequence'>
/** The largest total size of length, attributes, timestamp, offset and two sizes. */
const overheadMax = 5 + 1 + 9 + 5 + 5 + 5

/** A text that is written in place. */
interface WritableText {
  /** An upper bound for the number of bytes. */
  readonly sizeMax: number
  /** Returns the number of bytes. */
  write(into: Buffer, at: number): number
}

const noHeaders = encodedHeaders([])

export function encodedHeaders(headers: readonly { readonly key: string; readonly value: string }[]): Uint8Array {
  const writer = new Writer(64)
  writer.varint(headers.length)
  for (const text of headers.flatMap(({ key, value }) => [key, value])) {
    const bytes = Buffer.from(text)
    writer.varint(bytes.length)
    writer.raw(bytes)
  }
  return writer.toBuffer()
}

export class TextBatch {
  #bytes: Buffer
  #size = 0
  #count = 0
  /** The size of the last value. The next one probably needs as many bytes for its size. */
  #valueSize = 100
  #baseTimestamp = 0
  #maxTimestamp = 0
  #stored: { codec: CodecName; bytes: Promise<Buffer> } | undefined
  readonly #headers: Uint8Array

  /** `buffer` may come from a batch that is not needed any more. All records have the same headers, from `encodedHeaders`. */
  constructor({ buffer = Buffer.allocUnsafe(64 * 1024), headers = noHeaders }: { buffer?: Buffer; headers?: Uint8Array } = {}) {
    this.#bytes = buffer
    this.#headers = headers
  }
  get buffer(): Buffer {
    return this.#bytes
  }
  get count(): number {
    return this.#count
  }
  /** Uncompressed bytes of the records. */
  get size(): number {
    return this.#size
  }
  /** `timestamp`: ms since 1970. Returns false, and adds nothing, if the record would be larger than `sizeMax`. */
  add(value: string | WritableText, key: string | null, timestamp: number, sizeMax: number): boolean {
    if (this.#count === 0) this.#baseTimestamp = this.#maxTimestamp = timestamp
    const keySize = key === null ? -1 : Buffer.byteLength(key)
    this.#ensure((typeof value === 'string' ? 3 * value.length : value.sizeMax) + keySize + overheadMax + this.#headers.length)
    const delta = timestamp - this.#baseTimestamp
    const headSize = 1 + varlongSize(delta) + varintSize(this.#count) + varintSize(keySize) + Math.max(0, keySize)
    // The sizes precede the value, and are only known after it is written. So guess how many bytes they need.
    const guess = this.#size + headSize + 2 * varintSize(this.#valueSize)
    const valueSize = typeof value === 'string' ? this.#bytes.write(value, guess) : value.write(this.#bytes, guess)
    const bodySize = headSize + varintSize(valueSize) + valueSize + this.#headers.length
    if (varintSize(bodySize) + bodySize > sizeMax) return false
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    const valueAt = this.#size + varintSize(bodySize) + headSize + varintSize(valueSize)
    if (valueAt !== guess) this.#bytes.copyWithin(valueAt, guess, guess + valueSize)
    this.#valueSize = valueSize
    this.#varint(bodySize)
    this.#bytes[this.#size++] = 0
    this.#varlong(delta)
    this.#varint(this.#count)
    this.#varint(keySize)
    if (key !== null) this.#size += this.#bytes.write(key, this.#size)
    this.#varint(valueSize)
    this.#size += valueSize
    // This runs for every line, and an iterator is slower.
    for (let at = 0; at < this.#headers.length; at++) this.#bytes[this.#size++] = this.#headers[at]
    this.#count++
    this.#stored = undefined
    return true
  }
  /** Begins to compress, so that `seal` takes less time. Nothing may be added from now on. */
  compress(codec: CodecName, levels: CompressionLevels): Promise<Buffer> {
    if (this.#stored?.codec === codec) return this.#stored.bytes
    const bytes = compressAside(codecId(codec), this.#bytes.subarray(0, this.#size), levels)
    // `seal` reports a failure.
    bytes.catch(() => {})
    this.#stored = { codec, bytes }
    return bytes
  }
  /** The records stay as they are: the same batch can be sealed again with another identity. */
  async seal(codec: CodecName, levels: CompressionLevels, identity: Identity | undefined): Promise<Buffer> {
    return sealBatch(await this.compress(codec, levels), {
      attributes: codecId(codec),
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      lastOffsetDelta: this.#count - 1,
      baseTimestamp: BigInt(this.#baseTimestamp),
      maxTimestamp: BigInt(this.#maxTimestamp),
      producerId: identity?.producerId ?? -1,
      producerEpoch: identity?.producerEpoch ?? -1,
      baseSequence: identity?.baseSequence ?? -1,
      recordCount: this.#count,
    })
  }

  #ensure(more: number): void {
    if (this.#size + more <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.#size + more))
    this.#bytes.copy(larger, 0, 0, this.#size)
    this.#bytes = larger
  }
  /** Zigzag: the sign is the lowest bit. */
  #varint(value: number): void {
    let rest = ((value << 1) ^ (value >> 31)) >>> 0
    for (; rest > 0x7f; rest >>>= 7) this.#bytes[this.#size++] = (rest & 0x7f) | 0x80
    this.#bytes[this.#size++] = rest
  }
  #varlong(value: number): void {
    let rest = value < 0 ? -2 * value - 1 : 2 * value
    for (; rest > 0x7f; rest = Math.floor(rest / 128)) this.#bytes[this.#size++] = (rest % 128) | 0x80
    this.#bytes[this.#size++] = rest
  }
}
function varlongSize(value: number): number {
  let size = 1
  for (let rest = value < 0 ? -2 * value - 1 : 2 * value; rest > 0x7f; rest = Math.floor(rest / 128)) size++
  return size
}
