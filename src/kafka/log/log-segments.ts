/**
 * The segments of one log in order. The newest one accepts appends. Decides when a new segment is due and which old ones can be deleted.
 */
import { numberOf } from '../../wire/int64.ts'
import { Batch } from '../records/batch.ts'
import type { LogConfig } from './log-config.ts'
import type { LogContext } from './log-context.ts'
import { segmentIndexFor } from './read-segments.ts'
import { offsetRangeMax, Segment } from './segment.ts'

/** The log that the segments belong to, with its current state. */
interface SegmentsOwner {
  readonly directory: string
  readonly config: LogConfig
}

export class LogSegments {
  readonly #context: LogContext
  readonly #log: SegmentsOwner
  #list: Segment[]

  constructor(context: LogContext, log: SegmentsOwner, loaded: Segment[]) {
    this.#context = context
    this.#log = log
    this.#list = loaded
  }

  /** A new segment is added to this list. Every other change creates a new list, so that a reader can notice it. */
  get list(): readonly Segment[] {
    return this.#list
  }
  get active(): Segment {
    return this.#list[this.#list.length - 1]
  }
  /** Bytes of all segments. */
  get size(): number {
    let size = 0
    for (const segment of this.#list) size += segment.size
    return size
  }

  // Rolling

  /** Whether an append needs a new segment, because the active one is full or too old, or its offsets would exceed the index. */
  needsNew({ size, lastOffset, maxTimestamp }: { size: number; lastOffset: number; maxTimestamp: bigint }): boolean {
    const segment = this.active
    const { config } = this.#log
    // Records that must be compacted by then have to leave the active segment before.
    const agedMs =
      config.maxCompactionLagMs < config.segmentMs && config.cleanupPolicy.includes('compact')
        ? config.maxCompactionLagMs
        : config.segmentMs
    const isOld = segment.size > 0 && this.#age(segment, maxTimestamp) > agedMs - segment.jitterMs
    const isFull = segment.size > config.segmentBytes - size || segment.offsetIndex.isFull || segment.timeIndex.isFull
    return (segment.size > 0 && (isOld || isFull)) || lastOffset - segment.baseOffset > offsetRangeMax
  }
  /** The age of the first append by the records' timestamps, or by the clock when records have none. */
  #age(segment: Segment, timestamp: bigint): number {
    const first = this.firstTimestampOf(segment)
    if (first >= 0n && timestamp >= 0n) return numberOf(timestamp) - numberOf(first)
    return this.#context.host.clock.now() - segment.createdMs
  }
  /** Largest timestamp of a segment's first batch; −1 if there is none. */
  firstTimestampOf(segment: Segment): bigint {
    return (segment.firstTimestamp ??= firstTimestamp(segment))
  }
  /** Adds an empty segment, which becomes the active one. */
  add(baseOffset: number): Segment {
    const { host } = this.#context
    const { segmentJitterMs, segmentMs, preallocate, segmentBytes } = this.#log.config
    const segment = this.#create(baseOffset, preallocate ? segmentBytes : 0)
    segment.jitterMs = segmentJitterMs > 0 ? host.random.below(Math.min(segmentJitterMs, segmentMs, 2 ** 47)) : 0
    this.#list.push(segment)
    return segment
  }
  #create(baseOffset: number, preallocatedSize = 0): Segment {
    const { config, directory } = this.#log
    return Segment.create(this.#context.files, directory, baseOffset, {
      indexSizeMax: config.segmentIndexBytes,
      createdMs: this.#context.host.clock.now(),
      preallocatedSize,
    })
  }

  // Removing

  /** The number of oldest segments that can be deleted, because of retention or because they are below the log start. */
  async countExpired(now: number, offsets: { logStart: number; highWatermark: number; next: number }): Promise<number> {
    const { config } = this.#log
    const deletes = config.cleanupPolicy.includes('delete')
    let surplus = deletes && config.retentionBytes >= 0 ? this.size - config.retentionBytes : -1
    let count = 0
    for (const [index, segment] of this.#list.entries()) {
      const next = this.#list[index + 1] as Segment | undefined
      const upperBound = next ? next.baseOffset : offsets.next
      if (offsets.highWatermark < upperBound || (!next && segment.size === 0)) break
      const isBelowStart = next !== undefined && next.baseOffset <= offsets.logStart
      const isOld = deletes && config.retentionMs >= 0 && now - (await this.#lastTimeOf(segment)) > config.retentionMs
      const isSurplus = surplus >= 0 && surplus - segment.size >= 0
      if (!isBelowStart && !isOld && !isSurplus) break
      surplus -= segment.size
      count++
    }
    return count
  }
  async #lastTimeOf(segment: Segment): Promise<number> {
    if (segment.maxTimestamp >= 0n) return Number(segment.maxTimestamp)
    return (await this.#context.files.disk.facts(segment.log.path))?.modifiedMs ?? 0
  }
  /** Removes the oldest segments from the list and returns them. */
  dropFirst(count: number): Segment[] {
    const dropped = this.#list.slice(0, count)
    this.#list = this.#list.slice(count)
    return dropped
  }
  /** Removes the segments after the one that contains `offset` from the list and returns them. */
  dropAfter(offset: number): Segment[] {
    const keep = segmentIndexFor(this.#list, offset) + 1
    const dropped = this.#list.slice(keep)
    this.#list = this.#list.slice(0, keep)
    return dropped
  }
  /** Replaces all segments with an empty one. */
  restartAt(offset: number): void {
    this.#list = [this.#create(offset)]
  }
  /** Whether these segments are still adjacent parts of the log. */
  includesAll(segments: readonly Segment[]): boolean {
    const first = this.#list.indexOf(segments[0])
    return first >= 0 && segments.every((segment, index) => this.#list[first + index] === segment)
  }
  /** Replaces adjacent segments with one. */
  replace(old: readonly Segment[], segment: Segment): void {
    const first = this.#list.indexOf(old[0])
    this.#list = [...this.#list.slice(0, first), segment, ...this.#list.slice(first + old.length)]
  }

  /** The directory was renamed. */
  movedTo(directory: string): void {
    for (const segment of this.#list) segment.movedTo(directory)
  }
  close(): void {
    for (const segment of this.#list) segment.close()
  }
}

function firstTimestamp(segment: Segment): bigint {
  const head = Buffer.alloc(61)
  const size = segment.log.file.readSync(head.subarray(0, Math.min(61, segment.writtenSize)), 0)
  return size < 34 || (head[16] === 2 && size < 61) ? -1n : new Batch(head).maxTimestamp
}
