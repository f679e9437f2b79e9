/**
 * Walks through the records of a batch of magic 2 without decoding them: it reads lengths, offset deltas and timestamps and skips keys,
 * values and headers. The records may be in several pieces, like a large frame that arrives.
 *
 *     record := length:varint attributes:int8 timestampDelta:varlong offsetDelta:varint keyLength:varint key
 *               valueLength:varint value headerCount:varint header*
 *     header := keyLength:varint key valueLength:varint value        (−1: null, not for a header's key)
 */

/** The number of null keys that are listed for the response. */
const listedMax = 100

export class RecordWalk {
  count = 0
  /** Every record's offset delta is its index. */
  sequential = true
  minTimestampDelta = Infinity
  maxTimestampDelta = -Infinity
  /** Index of the first record with the largest timestamp. */
  indexOfMaxTimestamp = -1
  /** Some delta is beyond 2^53, so that it is only approximate. Decode the records for the exact values. */
  wide = false
  readonly nullKeys: number[] = []
  hasNullKey = false
  /** The first error. */
  problem: string | undefined
  /** The incomplete record at the end of the previous piece. */
  #rest: Buffer | undefined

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

  /** A function of its own: V8 would convert the numbers to text for each record, although only errors need them. */
  #blame(record: number, fault: string, size?: number): void {
    this.problem = `record ${record} ${fault}${size === undefined ? '' : ` ${size} bytes`}`
  }

  /** Walks through the complete records in [from, end) and returns the position of the first incomplete one. */
  #walk(b: Uint8Array, from: number, end: number): number {
    let at = from
    let count = this.count
    let min = this.minTimestampDelta
    let max = this.maxTimestampDelta
    let maxIndex = this.indexOfMaxTimestamp
    let sequential = this.sequential
    while (at < end) {
      const start = at
      // Varints of one or two bytes are read here, longer ones by `varint`.
      let length = b[at++]
      if (length > 0x7f) {
        const second = at < end ? b[at] : 0xff
        if (second < 0x80) {
          length = (length & 0x7f) | (second << 7)
          at++
        } else {
          length = varint(b, at - 1, end)
          if (length < 0) {
            if (end - start >= 5) this.#blame(count, 'has a malformed length')
            at = start
            break
          }
          while (b[at++] > 0x7f);
        }
      }
      const size = (length >>> 1) ^ -(length & 1)
      if (size < 6) {
        this.#blame(count, 'announces', size)
        break
      }
      const recordEnd = at + size
      if (recordEnd > end) {
        at = start
        break
      }
      at++ // attributes, which have no meaning yet
      let delta: number
      const first = b[at]
      if (first < 0x80) {
        delta = (first >>> 1) ^ -(first & 1)
        at++
      } else if (b[at + 1] < 0x80) {
        const raw = (first & 0x7f) | (b[at + 1] << 7)
        delta = (raw >>> 1) ^ -(raw & 1)
        at += 2
      } else {
        const size = varlongSize(b, at, recordEnd)
        if (size < 0) {
          this.#blame(count, 'has a malformed timestamp')
          break
        }
        delta = varlong(b, at, size)
        if (!Number.isSafeInteger(delta)) this.wide = true
        at += size
      }
      if (delta > max) {
        max = delta
        maxIndex = count
      }
      if (delta < min) min = delta
      let raw = b[at++]
      if (raw > 0x7f) {
        if (b[at] < 0x80) raw = (raw & 0x7f) | (b[at++] << 7)
        else {
          raw = varint(b, at - 1, recordEnd)
          while (b[at++] > 0x7f);
        }
      }
      if (raw < 0) {
        this.#blame(count, 'has a malformed offset')
        break
      }
      if (raw !== count * 2) sequential = false
      // Key and value: a length, or −1 for null, and the bytes. A loop over the two would take a fifth longer for the whole record.
      raw = at < recordEnd ? b[at++] : -1
      if (raw > 0x7f) {
        if (b[at] < 0x80) raw = (raw & 0x7f) | (b[at++] << 7)
        else {
          raw = varint(b, at - 1, recordEnd)
          while (b[at++] > 0x7f);
        }
      }
      if ((raw & 1) === 0) at += raw >>> 1
      else if (raw !== 1) at = end // malformed
      else {
        this.hasNullKey = true
        if (this.nullKeys.length < listedMax) this.nullKeys.push(count)
      }
      raw = at < recordEnd ? b[at++] : -1
      if (raw > 0x7f) {
        if (b[at] < 0x80) raw = (raw & 0x7f) | (b[at++] << 7)
        else {
          raw = varint(b, at - 1, recordEnd)
          while (b[at++] > 0x7f);
        }
      }
      if ((raw & 1) === 0) at += raw >>> 1
      else if (raw !== 1) at = end
      if (at < recordEnd) {
        if (b[at] === 0) at++
        else at = skipHeaders(b, at, recordEnd)
      } else at = -1
      if (at !== recordEnd) {
        this.#blame(count, 'does not fill its', size)
        break
      }
      count++
    }
    this.#keep(count, min, max, maxIndex, sequential)
    return at
  }
  #keep(count: number, min: number, max: number, maxIndex: number, sequential: boolean): void {
    this.count = count
    this.minTimestampDelta = min
    this.maxTimestampDelta = max
    this.indexOfMaxTimestamp = maxIndex
    this.sequential = sequential
  }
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
  let at = 0
  while (head[at++] > 0x7f);
  return at + (raw >>> 1)
}
/** The end of the headers, or −1. */
function skipHeaders(b: Uint8Array, from: number, end: number): number {
  let at = from
  const count = varint(b, at, end)
  // Negative numbers are odd. So is −1 for a malformed one.
  if ((count & 1) === 1) return -1
  // A length may have more bytes than necessary, so skip all of them.
  while (b[at++] > 0x7f);
  // The encoded count is twice the number of headers: one for each key and each value.
  for (let index = 0; index < count; index++) {
    const raw = varint(b, at, end)
    const isNullValue = raw === 1 && (index & 1) === 1
    if ((raw & 1) === 1 && !isNullValue) return -1
    while (b[at++] > 0x7f);
    at += raw >>> 1
    if (at > end) return -1
  }
  return at
}
