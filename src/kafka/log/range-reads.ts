/** Finds the batches of a large read without reading them, so that the kernel can send them from the page cache. */
import type { FileRange } from '../../host/host.ts'
import { Batch, headProblem } from '../records/batch.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import { scanHead, scanWindow, type Segment } from './segment.ts'

/** Finding the end of a smaller range costs more than copying it. */
export const rangeSizeMin = 64 * 1024
/** A search in the index needs about as many reads as the heads of so many batches. */
const walkedCountMax = 16

interface Limits {
  /** The position and the size of the first batch. */
  readonly from: number
  readonly firstSize: number
  /** No batch ends behind this position. The file has the bytes up to it. */
  readonly to: number
  /** No batch has this offset or a later one. */
  readonly below: number
}

/**
 * Undefined if the batches have to be read instead: they are few, or not in the page cache, or something looks damaged. The read then
 * reports the damage. `done` must be called when the range is sent or given up. Throws the disk's errors.
 */
export function rangeOf(segment: Segment, limits: Limits): { range: FileRange; nextOffset: number; done: () => void } | undefined {
  const { from, to } = limits
  if (!segment.log.file.isCached?.(from, to - from)) return undefined
  const end = endOfBatches(segment, limits)
  if (!end || end.position - from < rangeSizeMin) return undefined
  segment.hint(end.nextOffset, end.position)
  const { generation } = segment
  const file = () => {
    if (segment.generation !== generation)
      throw new Error(`${segment.log.path} was truncated, moved or deleted while its records were sent`)
    return segment.log.file
  }
  return { range: { position: from, length: end.position - from, file }, nextOffset: end.nextOffset, done: segment.unsentRanges.add() }
}

/** Walks from an index entry shortly before the limits to the last batch within them. */
function endOfBatches(segment: Segment, limits: Limits): { position: number; nextOffset: number } | undefined {
  const { to, below } = limits
  const start = startOfWalk(segment, limits)
  if (!start) return undefined
  let { position } = start
  let windowAt = position
  let filled = 0
  let nextOffset = -1
  while (position + scanHead <= to) {
    if (position + scanHead > windowAt + filled) {
      windowAt = position
      filled = segment.log.file.readSync(scanWindow.subarray(0, Math.min(scanWindow.length, to - position)), position)
      if (filled < scanHead) return undefined
    }
    const batch = new Batch(scanWindow, position - windowAt)
    if (headProblem(scanWindow, batch.at, scanHead) !== undefined) return undefined
    const { baseOffset } = batch
    if (nextOffset < 0 ? baseOffset < segment.baseOffset || baseOffset > start.offsetMax : baseOffset < nextOffset) return undefined
    if (position + batch.size > to || batch.nextOffset > below) break
    position += batch.size
    nextOffset = batch.nextOffset
  }
  return nextOffset < 0 ? undefined : { position, nextOffset }
}
/** The position of a batch within the limits, and the largest offset that it can have if the index is right. */
function startOfWalk(
  { offsetIndex }: Segment,
  { from, firstSize, to, below }: Limits,
): { position: number; offsetMax: number } | undefined {
  try {
    const entry = to - from > firstSize * walkedCountMax ? offsetIndex.lastWithin({ to, below }) : undefined
    return entry && entry.position > from ? { position: entry.position, offsetMax: entry.offset } : { position: from, offsetMax: Infinity }
  } catch (error) {
    if (error instanceof CorruptFileError) return undefined
    throw error
  }
}
