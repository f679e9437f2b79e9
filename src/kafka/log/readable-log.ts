/** Reads a log: batches by offset, offsets by time, and the aborted transactions in a range. */
import { Seldom } from '../../host/seldom.ts'
import { codes, refusal, type Refused } from './append.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import { LogState } from './log-state.ts'
import { emptyRead, type ReadOutcome, readSegments, type ReadRequest, segmentIndexFor, sizeBetween } from './read-segments.ts'
import type { Segment } from './segment.ts'
import { firstRecordAt, latestRecord, type OffsetAndTimestamp } from './time-lookup.ts'

export abstract class ReadableLog extends LogState {
  #readTroubles: Seldom | undefined

  /** Whole batches, beginning with the one that contains `offset`. Synchronous when they are likely to be in the page cache. */
  read(request: ReadRequest): ReadOutcome | Promise<ReadOutcome> {
    const { offset, maxBytes, minOneBatch, upTo } = request
    if (this.failedWith) return this.offline()
    if (offset < this.start || offset > this.end)
      return refusal(codes.offsetOutOfRange, `offset ${offset} of ${this.name} is out of range; the log has ${this.start} to ${this.end}`)
    const end = Math.min(upTo, this.end)
    if (offset >= end) return emptyRead
    const recent = this.recent.read(offset, { maxBytes, minOneBatch, end })
    if (recent) return { errorCode: 0, ...recent }
    try {
      const read = readSegments(this.segments, { ...request, upTo: end }, this.context.largeReads)
      return read instanceof Promise ? read.catch((error: Error) => this.#readFailed(error)) : read
    } catch (error) {
      return this.#readFailed(error as Error)
    }
  }
  /**
   * The number of bytes that a read from `offset` to `end` could return. Infinity when the read would reach another segment, and when only
   * a read can report the error.
   */
  readableBytes(offset: number, end: number): number {
    if (this.failedWith || offset < this.start) return Infinity
    try {
      return sizeBetween(this.segments, offset, Math.min(end, this.end))
    } catch {
      return Infinity
    }
  }
  #readFailed(error: Error): Refused {
    if (error instanceof CorruptFileError) {
      // Readers repeat the request again and again. Log the first one and then seldom.
      this.#readTroubles ??= new Seldom(this.context.host.clock)
      const repeated = this.#readTroubles.due(`${error.path} ${error.position}`)
      if (repeated)
        this.context.host.logger
          .named('kafka.log')
          .error(
            'a segment is damaged and cannot be read. If another in-sync replica is intact, make it the leader ' +
              "(kafka-leader-election.sh, kafka-reassign-partitions.sh), stop this broker, delete the partition's directory here, and " +
              'start it: the records are copied again',
            { error, ...repeated },
          )
      return refusal(codes.kafkaStorageError, error.message)
    }
    // Closing the log may have caused the error.
    if (!this.closed) this.failed('read', error)
    return refusal(codes.kafkaStorageError, `reading ${this.name} failed: ${error.message}`)
  }

  /**
   * The log end, if the last segment has records, and the base offsets of the segments, newest first. With a timestamp, only from the
   * newest segment on that was not modified after it; the log end counts as modified now (ListOffsets v0,
   * `UnifiedLog.legacyFetchOffsetsBefore`).
   */
  async segmentOffsetsBefore(timestamp?: bigint): Promise<number[]> {
    const isBefore = (ms: number): boolean => timestamp === undefined || BigInt(Math.floor(ms)) <= timestamp
    const segments = this.segments.slice()
    const offsets = this.activeSegment.size > 0 && isBefore(this.context.host.clock.now()) ? [this.end] : []
    for (const segment of segments.reverse())
      if (
        offsets.length > 0 ||
        timestamp === undefined ||
        isBefore((await this.context.files.disk.facts(segment.log.path))?.modifiedMs ?? 0)
      )
        offsets.push(Math.max(segment.baseOffset, this.start))
    return offsets
  }
  /** The first record with a timestamp of at least `timestamp`. */
  async offsetForTimestamp(timestamp: bigint): Promise<OffsetAndTimestamp | undefined> {
    return this.#lookUp((segments) => firstRecordAt(segments, this.start, timestamp))
  }
  /** The first record with the largest timestamp in the log. */
  async offsetOfMaxTimestamp(): Promise<OffsetAndTimestamp | undefined> {
    return this.#lookUp(latestRecord)
  }
  /** Runs a search. When segments were replaced meanwhile, which may have caused its error, the search starts again. */
  async #lookUp<T>(search: (segments: readonly Segment[]) => Promise<T>): Promise<T> {
    for (;;) {
      this.guard()
      const { segments } = this
      try {
        return await search(segments)
      } catch (error) {
        if (segments === this.segments && !this.isEnding) throw error
      }
    }
  }
  /** Aborted transactions that a reader of [from, to) has to skip. */
  abortedTransactions(from: number, to: number): { producerId: number; firstOffset: number }[] {
    const aborted: { producerId: number; firstOffset: number }[] = []
    const { segments } = this
    for (let index = segmentIndexFor(segments, from); index < segments.length; index++) {
      const { txnIndex } = segments[index]
      for (let at = txnIndex.indexFrom(from); at < txnIndex.entries.length; at++) {
        const { producerId, firstOffset, lastStableOffset } = txnIndex.entries[at]
        if (firstOffset < to) aborted.push({ producerId, firstOffset })
        if (lastStableOffset >= to) return aborted
      }
    }
    return aborted
  }
}
