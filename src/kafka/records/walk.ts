/**
 * Walks through the records of a batch of magic 2 without decoding them: it reads lengths, offset deltas and timestamps and skips keys,
 * values and headers. The records may be in several pieces, like a large frame that arrives.
 *
 *     record := length:varint attributes:int8 timestampDelta:varlong offsetDelta:varint keyLength:varint key
 *               valueLength:varint value headerCount:varint header*
 *     header := keyLength:varint key valueLength:varint value        (−1: null, not for a header's key)
 */

/** The number of null keys that are listed for the response. */
const nullKeysListedMax = 100
/** What is read without a look at the end: length, attributes, both deltas, a null key and the length of the value. */
const usualHeadMax = 2 + 1 + 2 + 3 + 1 + 2

export class RecordWalk {
  count = 0
  /** Every record's offset delta is its index. */
  sequential = true
  minTimestampDelta = Infinity
  maxTimestampDelta = -Infinity
  /** Some delta is beyond 2^53, so that it is only approximate. Decode the records for the exact values. */
  wide = false
  readonly nullKeys: number[] = []
  /** The first error. */
  problem: string | undefined
  /** The incomplete record at the end of the previous piece. */
  #rest: Buffer | undefined
  readonly #listedMax: number

  constructor(listedMax = nullKeysListedMax) {
    this.#listedMax = listedMax
  }
  /** Reads the next piece. False after an error. Only the first piece can have bytes to skip. */
  feed(bytes: Uint8Array, skipped = 0): boolean {
    if (this.problem !== undefined) return false
    let piece = bytes
    let at = skipped
    if (this.#rest !== undefined) {
      // Join the record that lies in both pieces. Its length shows how much of the new piece belongs to it.
      const rest = this.#rest
      const head = Buffer.concat([rest, bytes.subarray(0, 5)])
      const missing = recordSize(head) - rest.length
      if (Number.isNaN(missing)) return this.#fail('a record with a malformed length')
      if (missing > bytes.length) {
        this.#rest = Buffer.concat([rest, bytes])
        return true
      }
      piece = Buffer.concat([rest, bytes.subarray(0, missing)])
      this.#rest = undefined
      if (this.#walk(piece, 0, piece.length) !== piece.length)
        return this.problem === undefined ? this.#fail('a record longer than its length') : false
      piece = bytes
      at = missing
    }
    const end = this.#walk(piece, at, piece.length)
    if (this.problem !== undefined) return false
    if (end < piece.length) this.#rest = Buffer.from(piece.subarray(end))
    return true
  }
  /** To be called after the last piece. */
  finish(): boolean {
    if (this.problem === undefined && this.#rest !== undefined) this.#fail(`record ${this.count} ends after ${this.#rest.length} bytes`)
    return this.problem === undefined
  }
  #fail(problem: string): false {
    this.problem = problem
    return false
  }

  /** Walks through the complete records in [from, end) and returns the position of the first incomplete one. */
  #walk(b: Uint8Array, from: number, end: number): number {
    let at = from
    for (;;) {
      at = this.#usualRecords(b, at, end)
      const next = at < end ? this.#record(b, at, end) : at
      if (next === at) return at
      at = next
    }
  }
  /**
   * Passes correct records in order whose varints are short, and stops at any other. It only saves time: `#record` has the same result.
   * `| 0` saves V8 a check for overflow.
   */
  #usualRecords(b: Uint8Array, from: number, end: number): number {
    const last = end - usualHeadMax
    const listsNullKeys = this.nullKeys.length < this.#listedMax
    let count = this.count | 0
    let min = 0x3fff
    let max = -0x3fff
    let start = from | 0
    while (start < last) {
      let at = start
      let raw = b[at]
      if (raw > 0x7f) {
        raw = (raw & 0x7f) | (b[(at = (at + 1) | 0)] << 7)
        if (raw > 0x3fff) break
      }
      const recordEnd = (at + 1 + (raw >> 1)) | 0
      if ((raw & 1) === 1 || recordEnd > end) break
      // The attributes are between the length and the timestamp.
      raw = b[(at = (at + 2) | 0)]
      if (raw > 0x7f) {
        raw = (raw & 0x7f) | (b[(at = (at + 1) | 0)] << 7)
        if (raw > 0x3fff) break
      }
      const delta = (raw >> 1) ^ -(raw & 1)
      raw = b[(at = (at + 1) | 0)]
      if (raw > 0x7f) {
        raw = (raw & 0x7f) | (b[(at = (at + 1) | 0)] << 7)
        if (raw > 0x3fff) raw = (raw & 0x3fff) | (b[(at = (at + 1) | 0)] << 14)
        if (raw > 0x1f_ffff) break
      }
      if (raw !== count << 1) break
      raw = b[(at = (at + 1) | 0)]
      if (raw === 1) {
        if (listsNullKeys) break
      } else {
        if (raw > 0x7f) raw = (raw & 0x7f) | (b[(at = (at + 1) | 0)] << 7)
        at = (at + (raw >> 1)) | 0
        if (raw > 0x3fff || (raw & 1) === 1 || at + 2 >= recordEnd) break
      }
      raw = b[(at = (at + 1) | 0)]
      if (raw > 0x7f) {
        raw = (raw & 0x7f) | (b[(at = (at + 1) | 0)] << 7)
        if (raw > 0x3fff) break
      }
      if ((raw & 1) === 1) break
      at = (at + 1 + (raw >> 1)) | 0
      if (at >= recordEnd || (b[at] === 0 ? at + 1 : skipHeaders(b, at, recordEnd)) !== recordEnd) break
      if (delta > max) max = delta
      if (delta < min) min = delta
      count = (count + 1) | 0
      start = recordEnd
    }
    if (start > from) this.#timestamps(min, max)
    this.count = count
    return start
  }
  #timestamps(min: number, max: number): void {
    if (min < this.minTimestampDelta) this.minTimestampDelta = min
    if (max > this.maxTimestampDelta) this.maxTimestampDelta = max
  }
  /** Returns the end of the record at `start`; `start` itself if it is incomplete or wrong. */
  #record(b: Uint8Array, start: number, end: number): number {
    const length = varint(b, start, end)
    if (length < 0) return end - start >= 5 ? this.#blame(start, 'has a malformed length') : start
    const size = (length >>> 1) ^ -(length & 1)
    if (size < 6) return this.#blame(start, 'announces', size)
    let at = behindVarint(b, start)
    const recordEnd = at + size
    if (recordEnd > end) return start
    at++ // attributes, which have no meaning yet
    const deltaSize = varlongSize(b, at, recordEnd)
    if (deltaSize < 0) return this.#blame(start, 'has a malformed timestamp')
    const delta = deltaSize === 1 ? (b[at] >> 1) ^ -(b[at] & 1) : varlong(b, at, deltaSize)
    if (!Number.isSafeInteger(delta)) this.wide = true
    this.#timestamps(delta, delta)
    at += deltaSize
    const offsetDelta = varint(b, at, recordEnd)
    if (offsetDelta < 0) return this.#blame(start, 'has a malformed offset')
    if (offsetDelta !== this.count * 2) this.sequential = false
    at = behindVarint(b, at)
    if (this.nullKeys.length < this.#listedMax && varint(b, at, recordEnd) === 1) this.nullKeys.push(this.count)
    at = behindBytes(b, behindBytes(b, at, recordEnd), recordEnd)
    if (skipHeaders(b, at, recordEnd) !== recordEnd) return this.#blame(start, 'does not fill its', size)
    this.count++
    return recordEnd
  }
  #blame(start: number, fault: string, size?: number): number {
    this.problem = `record ${this.count} ${fault}${size === undefined ? '' : ` ${size} bytes`}`
    return start
  }
}

/** A varint may have more bytes than necessary. */
function behindVarint(b: Uint8Array, from: number): number {
  let at = from
  while (b[at++] > 0x7f);
  return at
}
/** Skips a key or a value: a length, or −1 for null, and the bytes. Returns `end` if it is malformed. */
function behindBytes(b: Uint8Array, from: number, end: number): number {
  const raw = varint(b, from, end)
  return (raw & 1) === 1 && raw !== 1 ? end : behindVarint(b, from) + (raw >>> 1)
}
/** An unsigned varint of at most 31 bits, or −1. */
function varint(b: Uint8Array, from: number, end: number): number {
  let value = 0
  for (let at = from, shift = 0; at < end && shift < 35; at++, shift += 7) {
    const byte = b[at]
    if (shift === 28 && byte > 7) return -1
    value |= (byte & 0x7f) << shift
    if (byte < 0x80) return value
  }
  return -1
}
function varlongSize(b: Uint8Array, from: number, end: number): number {
  for (let at = from; at < end && at < from + 10; at++) if (b[at] < 0x80) return at - from + 1
  return -1
}
function varlong(b: Uint8Array, from: number, size: number): number {
  let value = 0
  for (let index = size - 1; index >= 0; index--) value = value * 128 + (b[from + index] & 0x7f)
  if (value > Number.MAX_SAFE_INTEGER) return exactVarlong(b, from, size)
  return value % 2 === 0 ? value / 2 : -(value + 1) / 2
}
/** Converts to a double only at the end, so that sign and magnitude are right. */
function exactVarlong(b: Uint8Array, from: number, size: number): number {
  let value = 0n
  for (let index = size - 1; index >= 0; index--) value = (value << 7n) | BigInt(b[from + index] & 0x7f)
  value = BigInt.asUintN(64, value)
  return Number((value >> 1n) ^ -(value & 1n))
}
/** The size of the record that begins here, including its length; NaN if it is malformed. */
function recordSize(head: Uint8Array): number {
  const raw = varint(head, 0, head.length)
  if (raw < 0 || (raw & 1) === 1) return NaN
  return behindVarint(head, 0) + (raw >>> 1)
}
/** The end of the headers, or −1. */
function skipHeaders(b: Uint8Array, from: number, end: number): number {
  let at = from
  const count = varint(b, at, end)
  // Negative numbers are odd. So is −1 for a malformed one.
  if ((count & 1) === 1) return -1
  at = behindVarint(b, at)
  // The encoded count is twice the number of headers: one for each key and each value.
  for (let index = 0; index < count; index++) {
    const raw = varint(b, at, end)
    const isNullValue = raw === 1 && (index & 1) === 1
    if ((raw & 1) === 1 && !isNullValue) return -1
    at = behindVarint(b, at) + (raw >>> 1)
    if (at > end) return -1
  }
  return at
}
