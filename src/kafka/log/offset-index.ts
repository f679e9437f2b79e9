/**
 * Maps offsets to positions: sparse, one entry per `index.interval.bytes` of appends.
 *
 *     entry := relativeOffset:int32 position:int32     (relative to the segment's base offset; ascending)
 *
 * An entry holds the last offset of an append and the position where that append begins (LogSegment.append).
 */
import { int32At, setInt32 } from '../records/batch.ts'
import { IndexFile } from './index-file.ts'
import type { OpenFiles } from './open-files.ts'

export const offsetEntrySize = 8

export class OffsetIndex extends IndexFile {
  readonly baseOffset: number
  constructor(files: OpenFiles, path: string, baseOffset: number, { entries, sizeMax }: { entries: number; sizeMax: number }) {
    super(files, path, { entrySize: offsetEntrySize, entries, sizeMax })
    this.baseOffset = baseOffset
  }
  add(offset: number, position: number): void {
    const { buffer, at } = this.append()
    setInt32(buffer, at, offset - this.baseOffset)
    setInt32(buffer, at + 4, position)
  }
  /** The position to start searching for `offset`: that of the largest entry not beyond it, or 0. */
  positionFor(offset: number): number {
    if (this.count === 0 || offset < this.baseOffset) return 0
    const relative = offset - this.baseOffset
    const index = this.searchLast((buffer, at) => int32At(buffer, at) <= relative)
    if (index < 0) return 0
    const { buffer, at } = this.entry(index)
    return int32At(buffer, at + 4)
  }
  /** The last entry whose append is known to end at or before the position `to`, and below the offset `below`. */
  lastWithin({ to, below }: { to: number; below: number }): { offset: number; position: number } | undefined {
    const relative = below - this.baseOffset
    // An append ends before the next entry's position.
    const index = this.searchLast((buffer, at) => int32At(buffer, at) < relative && int32At(buffer, at + 4) <= to) - 1
    if (index < 0) return undefined
    const { buffer, at } = this.entry(index)
    return { offset: this.baseOffset + int32At(buffer, at), position: int32At(buffer, at + 4) }
  }
  /** Drops entries at or after `offset`. */
  truncateTo(offset: number): void {
    const relative = offset - this.baseOffset
    this.keep(this.searchLast((buffer, at) => int32At(buffer, at) < relative) + 1)
  }
}
