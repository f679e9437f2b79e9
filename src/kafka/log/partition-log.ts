/**
 * The log of one partition: segments, of which the newest accepts appends. This file has what takes segments away: retention, truncation,
 * compaction, and the end of the log. The README describes the methods.
 */
import assert from 'node:assert'
import type { Batch } from '../records/batch.ts'
import { AppendableLog } from './appendable-log.ts'
import { cleanedSuffix, swapSuffix } from './names.ts'
import { rebuildProducers } from './rebuild-producers.ts'
import type { Segment } from './segment.ts'
import { SegmentRemoval } from './segment-removal.ts'

export class PartitionLog extends AppendableLog {
  readonly #removal = new SegmentRemoval(this.context.host, this, this.snapshots)
  /** Changes of the set of segments run one at a time. `#changesWaiting` counts the unfinished ones. */
  #changes: Promise<unknown> = Promise.resolve()
  #changesWaiting = 0
  #truncatedTo: number | undefined

  // Deleting records

  /**
   * Raises the log start to `before`, which must not be beyond the high watermark, and returns it. The next retention deletes the segments
   * below it.
   */
  async deleteRecords(before: number): Promise<number> {
    this.guard()
    if (before > this.watermark)
      throw new RangeError(`cannot delete the records of ${this.name} before ${before}: the high watermark is ${this.watermark}`)
    this.#raiseLogStart(before)
    return this.start
  }
  #raiseLogStart(to: number): void {
    if (to <= this.start) return
    this.start = to
    if (this.watermark < to) this.setHighWatermark(to)
    this.producerState.startsAt(to)
    if (this.epochs.truncateStart(to)) this.saveEpochs().catch(() => {})
  }

  /** Deletes the segments that retention allows to delete, and returns their number (`UnifiedLog.deleteOldSegments`). */
  async applyRetention(now: number): Promise<number> {
    return this.isEnding ? 0 : this.#alone(() => this.#applyRetention(now))
  }
  async #applyRetention(now: number): Promise<number> {
    if (this.failedWith || this.closed) return 0
    const offsets = { logStart: this.start, highWatermark: this.watermark, next: this.next }
    const count = await this.segmentSet.countExpired(now, offsets)
    if (count === 0) return 0
    if (count === this.segments.length) await this.roll()
    const newStart = this.segments[count].baseOffset
    if (newStart > this.start) this.#raiseLogStart(newStart)
    const gone = this.segmentSet.dropFirst(count)
    this.context.host.logger.named('kafka.log').info('segments deleted', {
      partition: this.name,
      bases: gone.map((segment) => segment.baseOffset),
      logStartOffset: this.start,
    })
    const remove = await this.#removeSegments(gone, { snapshots: true })
    remove()
    return count
  }
  /**
   * Renames the files of deleted segments. The returned function removes the files. Call it after the segments are taken out of the
   * log.
   */
  async #removeSegments(gone: readonly Segment[], { snapshots = false } = {}): Promise<() => void> {
    try {
      return await this.#removal.begin(gone, { snapshots })
    } catch (error) {
      this.failed('deleting segments', error as Error)
      throw error
    }
  }

  /**
   * Truncates the log so that `offset` is its end. When the log ends before `offset`, only a leader epoch that begins there and has no
   * records is removed.
   */
  async truncateTo(offset: number): Promise<void> {
    await this.#alone(() => this.#truncateTo(offset))
  }
  /** Runs one change of the segments at a time, so that compaction, retention and truncation do not interfere. */
  #alone<T>(change: () => Promise<T>): Promise<T> {
    if (this.isEnding) return Promise.reject(this.failedWith ?? new Error(`${this.name} is being closed`))
    this.#changesWaiting++
    const done = this.#changes.then(change).finally(() => this.#changesWaiting--)
    this.#changes = done.catch(() => {})
    return done
  }
  async #truncateTo(offset: number): Promise<void> {
    await this.queue.drained()
    this.guard()
    this.recent.clear()
    if (offset >= this.next) {
      if (this.epochs.truncateEnd(offset)) await this.saveEpochs()
      return
    }
    if (this.segments[0].baseOffset > offset) return this.#startAt(offset)
    await this.flusher.settled()
    const gone = this.segmentSet.dropAfter(offset)
    // The newest first, so that a crash leaves no gap.
    const remove = await this.#removeSegments(gone.reverse())
    remove()
    // The leader's log may start below this one.
    this.start = Math.min(this.start, offset)
    this.attempt('truncate', () => {
      this.activeSegment.prepareForAppends(this.settings.segmentIndexBytes)
      this.activeSegment.truncateTo(offset)
    })
    await this.#endsAt(offset)
  }
  /** Deletes all records. The log then begins at `offset`. */
  async startAt(offset: number): Promise<void> {
    await this.#alone(() => this.#startAt(offset))
  }
  async #startAt(offset: number): Promise<void> {
    await this.queue.drained()
    this.guard()
    this.recent.clear()
    await this.flusher.settled()
    const remove = await this.#removeSegments([...this.segments].reverse())
    this.attempt('truncate', () => this.segmentSet.restartAt(offset))
    remove()
    this.flusher.namesChanged()
    this.start = offset
    this.producerState.clear()
    await this.#endsAt(offset)
  }
  async #endsAt(offset: number): Promise<void> {
    await this.snapshots.removeBehind(this.directory, offset)
    this.next = this.end = offset
    this.#truncatedTo = Math.min(this.#truncatedTo ?? offset, offset)
    this.flusher.truncatedTo(offset)
    this.watermark = Math.max(this.start, Math.min(this.watermark, offset))
    await rebuildProducers(this.context, this.producerState, {
      directory: this.directory,
      segments: this.segments,
      snapshotOffsets: this.snapshots.offsets,
      logStartOffset: this.start,
      endOffset: offset,
    })
    this.producerState.replicatedTo(this.watermark)
    if (this.epochs.truncateEnd(offset)) await this.saveEpochs()
    await this.context.truncated(this)
  }

  // Compaction

  /** The end for compaction: the active segment, open transactions and records that may still be truncated are excluded. */
  get decidedOffset(): number {
    return Math.min(this.activeSegment.baseOffset, this.lastStableOffset)
  }
  /** Whether the batch is the last one of its producer. Compaction keeps the head of such a batch. */
  isLastOfProducer(batch: Batch): boolean {
    return this.producerState.isLast(batch)
  }
  /** Largest timestamp of a segment's first batch; −1 if there is none. */
  firstTimestampOf(segment: Segment): bigint {
    return this.segmentSet.firstTimestampOf(segment)
  }
  /** The lowest offset of all truncations since the last call; undefined without one. */
  takeTruncation(): number | undefined {
    const offset = this.#truncatedTo
    this.#truncatedTo = undefined
    return offset
  }
  /**
   * Replaces segments by a compacted one, whose files end in `.cleaned` and are on the device. Returns false and changes nothing when the
   * log no longer has all of the old segments, or when it was truncated since the last `takeTruncation`: the compacted segment may then
   * contain truncated records or lack those that replaced them. A crash leaves either the old segments or the new one.
   */
  async replaceSegments(cleaned: Segment, old: readonly Segment[]): Promise<boolean> {
    if (this.isEnding) return false
    return this.#alone(async () => {
      if (this.closed || this.failedWith || this.#truncatedTo !== undefined || !this.segmentSet.includesAll(old)) return false
      const { disk } = this.context.files
      let remove: () => void
      try {
        await cleaned.rename(cleanedSuffix, swapSuffix)
        await disk.syncDirectory(this.directory)
        // After this point, a start that follows a crash finishes the swap.
        remove = await this.#removeSegments(old)
        await cleaned.rename(swapSuffix, '')
        await disk.syncDirectory(this.directory)
      } catch (error) {
        this.failed('replacing segments with compacted ones', error as Error)
        throw error
      }
      this.#replace(cleaned, old)
      remove()
      return true
    })
  }
  #replace(cleaned: Segment, old: readonly Segment[]): void {
    this.recent.clear()
    this.segmentSet.replace(old, cleaned)
    this.snapshots.keepOnly(this.directory, new Set(this.segments.map((segment) => segment.baseOffset)))
    this.flusher.namesChanged()
  }

  // The end

  /** Flushes everything, trims the indexes and writes a producer snapshot. */
  async close(): Promise<void> {
    if (this.closed) return
    this.isEnding = true
    await this.#changes
    await this.queue.drained()
    if (this.failedWith) return
    await this.saved
    this.attempt('close', () => {
      if (!this.activeSegment.isSynced) this.activeSegment.seal()
      if (this.next > this.start) this.snapshots.write(this.directory, this.next, this.producerState)
    })
    try {
      for (const segment of this.segments) if (!segment.isSynced) await this.context.syncs.run(() => segment.sync())
      await this.flusher.settled()
      await this.flush()
    } catch (error) {
      this.failed('close', error as Error)
      throw error
    }
    this.closed = true
    this.recent.clear()
    this.segmentSet.close()
  }
  /** Closes the files without writing anything, because the log is about to be deleted. */
  async abandon(): Promise<void> {
    if (this.closed) return
    this.isEnding = true
    do {
      await this.#changes
      await this.queue.drained()
      await this.flusher.settled()
      await this.saved
      // Repeated because waiting for one may have started another. It would otherwise write to the files of a new log with this name.
    } while (!this.queue.isEmpty || this.flusher.isRunning || this.isSaving)
    this.closed = true
    this.segmentSet.close()
    this.goOffline(new Error(`${this.name} is being deleted`))
  }
  /** No write, save, flush or truncation is in progress, so the directory can be renamed. */
  get isQuiet(): boolean {
    return this.queue.isEmpty && !this.flusher.isRunning && !this.isSaving && this.#changesWaiting === 0 && this.next === this.end
  }
  /** Renames the directory while the log is in use. The log must be quiet. */
  rename(directory: string): void {
    assert(this.isQuiet, `${this.name} is being changed`)
    this.context.files.disk.renameSync(this.directory, directory)
    this.movedTo(directory)
    this.flusher.renamed()
  }
}
