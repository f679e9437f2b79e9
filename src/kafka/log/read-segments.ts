/** Reads whole batches from a log's segments: finds the segment and the position, and removes batches that must not be visible yet. */
import type { FileRange } from '../../host/host.ts'
import { int32At, int64At, lengthEnd } from '../records/batch.ts'
import type { Refused } from './append.ts'
import type { LargeReads } from './large-reads.ts'
import { rangeOf, rangeSizeMin } from './range-reads.ts'
import type { Segment } from './segment.ts'

/** Reads up to this size from the newest segment are synchronous, because the page cache has the bytes. */
const syncReadMax = 64 * 1024

export interface ReadRequest {
  /** Inclusive. */
  offset: number
  maxBytes: number
  /** The first batch is returned whole even if it is larger than `maxBytes`. */
  minOneBatch: boolean
  /**
   * A first batch that is larger than `maxBytes` is cut there, instead of returning nothing. Old clients see from the piece that they have
   * to request more.
   */
  cutsFirstBatch?: boolean
  /** Batches that begin at or after this offset are left out. */
  upTo: number
  /** Batches below this offset may be returned as a `range`. A truncation would change them while they are sent: they must be committed. */
  rangesBelow?: number
}
/** Whole batches in order, or a piece of one if requested. The first may begin before the requested offset. */
export interface ReadResult {
  errorCode: 0
  slices: Buffer[]
  /** The batches in their file, in place of `slices`. */
  range?: FileRange
  size: number
  /** The offset after the last whole batch; −1 without one. */
  nextOffset: number
  /** To be called when the records are sent or given up: the memory of slices is reused, and the file of a range may be closed. */
  done?: () => void
}
export type ReadOutcome = ReadResult | Refused
export const emptyRead: ReadResult = { errorCode: 0, slices: [], size: 0, nextOffset: -1 }

/** The last segment that begins at or before `offset`, or the first one. */
export function segmentIndexFor(segments: readonly Segment[], offset: number): number {
  let low = 0
  let high = segments.length
  while (high - low > 1) {
    const middle = (low + high) >> 1
    if (segments[middle].baseOffset <= offset) low = middle
    else high = middle
  }
  return low
}

/**
 * Synchronous when the bytes were read in advance or are likely to be in the page cache. Throws or rejects with the disk's error or with a
 * `CorruptFileError`.
 */
export function readSegments(segments: readonly Segment[], request: ReadRequest, reads: LargeReads): ReadResult | Promise<ReadResult> {
  const { offset, maxBytes, minOneBatch, cutsFirstBatch = false, rangesBelow = 0, upTo } = request
  for (let index = segmentIndexFor(segments, offset); index < segments.length; index++) {
    const segment = segments[index]
    const found = segment.locate(offset)
    // Compaction may have removed the offset. The next segment has the next batch.
    if (!found) continue
    const fits = found.size <= maxBytes
    if (!fits && !minOneBatch && !cutsFirstBatch) return emptyRead
    const size = Math.min(segment.writtenSize - found.position, !fits && minOneBatch ? found.size : maxBytes)
    if (size <= 0) return emptyRead
    if (size <= syncReadMax && index === segments.length - 1) {
      const bytes = Buffer.allocUnsafe(size)
      const filled = segment.log.file.readSync(bytes, found.position)
      return asRead(segment, bytes.subarray(0, filled), found.position, request)
    }
    // A reader that has had to wait for the disk keeps its reads in advance.
    if (size >= rangeSizeMin && offset < rangesBelow && !reads.isReadAhead(segment, found.position)) {
      const inFile = rangeOf(segment, {
        from: found.position,
        firstSize: found.size,
        to: found.position + size,
        below: Math.min(rangesBelow, upTo),
      })
      if (inFile) return { errorCode: 0, slices: [], size: inFile.range.length, ...inFile }
    }
    return readLarge(segment, found.position, size, request, reads)
  }
  return emptyRead
}
function readLarge(
  segment: Segment,
  position: number,
  size: number,
  request: ReadRequest,
  reads: LargeReads,
): ReadResult | Promise<ReadResult> {
  const { offset, maxBytes } = request
  const { generation } = segment
  // A reader that only looks at one place does not come back.
  const comesBack = maxBytes > syncReadMax && segment.isHinted(offset)
  const finish = (bytes: Buffer): ReadResult => {
    const read = asRead(segment, bytes, position, request)
    const next = position + read.size
    const isBehind = read.nextOffset >= 0 && read.nextOffset < request.upTo && next + maxBytes <= segment.writtenSize
    if (comesBack && isBehind && segment.generation === generation) reads.readAhead(segment, next, maxBytes)
    return { ...read, done: () => reads.reuse(bytes) }
  }
  const bytes = reads.read(segment, position, size)
  return bytes instanceof Promise ? bytes.then(finish) : finish(bytes)
}
/**
 * Bytes from the batch that contains `offset`, or the next one, up to `end`, which must already be written. Infinity when the two are in
 * different segments.
 */
export function sizeBetween(segments: readonly Segment[], offset: number, end: number): number {
  const last = segmentIndexFor(segments, end)
  for (let index = segmentIndexFor(segments, offset); index <= last; index++) {
    const segment = segments[index]
    const position = segment.positionOf(offset)
    if (position === undefined) continue
    return index < last ? Infinity : Math.max(0, (segment.positionOf(end) ?? segment.writtenSize) - position)
  }
  return 0
}
/** Removes batches that must not be visible yet and a partial batch at the end, and notes where the reader will continue. */
function asRead(segment: Segment, bytes: Buffer, position: number, { upTo, cutsFirstBatch }: ReadRequest): ReadResult {
  let at = 0
  let next = -1
  while (bytes.length - at >= 27) {
    const baseOffset = int64At(bytes, at)
    if (baseOffset >= upTo) break
    const size = lengthEnd + int32At(bytes, at + 8)
    if (size < 26 || at + size > bytes.length) break
    next = baseOffset + (bytes[at + 16] < 2 ? 1 : int32At(bytes, at + 23) + 1)
    at += size
  }
  if (next >= 0) {
    segment.hint(next, position + at)
    return { errorCode: 0, slices: [bytes.subarray(0, at)], size: at, nextOffset: next }
  }
  const isPiece = cutsFirstBatch === true && bytes.length >= 8 && int64At(bytes, 0) < upTo
  return isPiece ? { errorCode: 0, slices: [bytes], size: bytes.length, nextOffset: -1 } : emptyRead
}
