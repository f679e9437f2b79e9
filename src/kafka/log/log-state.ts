/**
 * What a log knows: its offsets, segments, producers and leader epochs, and whether it has failed. Reading, appending and removing records
 * extend this class in turn. They are one object, so that a read or an append reaches all that it needs without an indirection.
 */
import assert from 'node:assert'
import { codes, refusal, type Refused } from './append.ts'
import type { EpochEnd, LeaderEpochs } from './leader-epochs.ts'
import type { LogConfig } from './log-config.ts'
import type { LogContext } from './log-context.ts'
import { LogSegments } from './log-segments.ts'
import { partitionFile } from './names.ts'
import { partitionMetadataText } from './partition-metadata.ts'
import type { ProducerFacts, ProducerState } from './producer-state.ts'
import { RecentBatches } from './recent-batches.ts'
import type { Segment } from './segment.ts'

/** The state of a log as it was read from the disk. */
export interface LoadedLog {
  topic: string
  partition: number
  topicId: string | undefined
  directory: string
  logDir: string
  segments: Segment[]
  producers: ProducerState
  epochs: LeaderEpochs
  snapshotOffsets: number[]
  logStartOffset: number
  recoveryPoint: number
  highWatermark: number
  /** New names in the directory may not be on the device yet. */
  directoryChanged: boolean
  /** Snapshots that the next flush has to sync. If a power failure damages one before that, recovery ignores it. */
  snapshotsToSync?: readonly string[]
}

export abstract class LogState {
  readonly topic: string
  readonly partition: number
  /** `topic-partition` */
  readonly name: string
  readonly logDir: string
  protected readonly context: LogContext
  protected readonly producerState: ProducerState
  protected readonly epochs: LeaderEpochs
  protected readonly recent: RecentBatches
  protected readonly segmentSet: LogSegments
  protected settings: LogConfig
  /** Log start offset, log end offset, next offset and high watermark. Only the log itself may change them. */
  protected start: number
  protected end: number
  protected next: number
  protected watermark: number
  protected failedWith: Error | undefined
  protected closed = false
  /** Set by `close` and `abandon`: running changes of the segments are finished and no new ones begin. */
  protected isEnding = false
  #directory: string
  #topicId: string | undefined
  #saving: Promise<void> = Promise.resolve()
  #savings = 0

  constructor(context: LogContext, loaded: LoadedLog, config: LogConfig) {
    this.context = context
    this.topic = loaded.topic
    this.partition = loaded.partition
    this.name = `${loaded.topic}-${loaded.partition}`
    this.logDir = loaded.logDir
    this.#directory = loaded.directory
    this.#topicId = loaded.topicId
    this.segmentSet = new LogSegments(context, this, loaded.segments)
    this.producerState = loaded.producers
    this.epochs = loaded.epochs
    this.recent = new RecentBatches(context.recent)
    this.start = loaded.logStartOffset
    this.settings = config
    this.next = this.end = loaded.producers.endOffset
    this.watermark = Math.min(Math.max(loaded.highWatermark, loaded.logStartOffset), this.end)
    this.producerState.replicatedTo(this.watermark)
  }

  get directory(): string {
    return this.#directory
  }
  /** base64url, as on the wire. */
  get topicId(): string | undefined {
    return this.#topicId
  }
  get config(): LogConfig {
    return this.settings
  }
  set config(config: LogConfig) {
    this.settings = config
  }
  get failure(): Error | undefined {
    return this.failedWith
  }
  get logStartOffset(): number {
    return this.start
  }
  /** The offset after the last record that is written (and flushed, if each append has to be). */
  get logEndOffset(): number {
    return this.end
  }
  /** The offset of the next record that is appended. */
  get nextOffset(): number {
    return this.next
  }
  get highWatermark(): number {
    return this.watermark
  }
  get lastStableOffset(): number {
    const first = this.producerState.firstUnstableOffset
    return first === undefined ? this.watermark : Math.min(this.watermark, first)
  }
  get latestEpoch(): number {
    return this.epochs.latest
  }
  /** Bytes of all segments. */
  get size(): number {
    return this.segmentSet.size
  }
  get segments(): readonly Segment[] {
    return this.segmentSet.list
  }
  get activeSegment(): Segment {
    return this.segmentSet.active
  }
  get isClosed(): boolean {
    return this.closed
  }

  // Producers and leader epochs

  /** The largest epoch that is at most `epoch`, and its end offset; −1 and −1 when unknown. */
  endOffsetForEpoch(epoch: number): EpochEnd {
    return this.epochs.endOf(epoch, this.end)
  }
  /** The leader epoch of the record at `offset`; −1 when unknown. */
  epochOf(offset: number): number {
    return this.epochs.at(offset)
  }
  producers(): ProducerFacts[] {
    return this.producerState.describe()
  }
  /** Whether the producer has an open transaction in this partition. */
  hasOpenTransaction(producerId: number, epoch: number): boolean {
    return this.producerState.hasOpenTransaction(producerId, epoch)
  }
  expireProducers(now: number): void {
    this.producerState.expire(now, this.context.producerIdExpirationMs)
  }
  /** All records below the high watermark are committed. Only the truncation of a new leader may lower it. */
  setHighWatermark(offset: number): void {
    this.watermark = Math.min(Math.max(offset, this.start), this.next)
    this.producerState.replicatedTo(this.watermark)
  }
  /**
   * Starts a new leader's epoch at the end of the log. The file is saved in the background. That is safe: an entry without records is
   * dropped at the next start anyway, and the entries behind the recovery point, which waits for the file, are restored from the batches.
   */
  assignLeaderEpoch(epoch: number): void {
    this.guard()
    if (this.epochs.assign(epoch, this.next)) this.saveEpochs().catch(() => {})
  }

  // Small files

  protected saveEpochs(): Promise<void> {
    return this.#save(partitionFile.epochs, this.epochs.toText())
  }
  /** Resolves when the small files are on the device, or when the log has failed. */
  get saved(): Promise<void> {
    return this.#saving
  }
  protected get isSaving(): boolean {
    return this.#savings > 0
  }
  /** Writes small files one after the other, without delaying appends. */
  #save(file: string, text: string): Promise<void> {
    const { syncs, files } = this.context
    const saving = this.#saving.then(() => {
      if (!this.failedWith && !this.closed) return syncs.run(() => files.disk.replaceFile(`${this.#directory}/${file}`, text))
    })
    this.#savings++
    this.#saving = saving.catch((error: Error) => void this.failed(`saving ${file}`, error)).finally(() => this.#savings--)
    return this.#saving.then(() => {
      if (this.failedWith) throw this.failedWith
    })
  }
  async setTopicId(topicId: string): Promise<void> {
    assert(this.#topicId === undefined || this.#topicId === topicId, `${this.name} has topic id ${this.#topicId}`)
    this.#topicId = topicId
    await this.#save(partitionFile.metadata, partitionMetadataText(topicId))
  }
  /** The directory was renamed. Readers of this log must not open files under the old name, which may belong to a new log. */
  movedTo(directory: string): void {
    this.#directory = directory
    this.segmentSet.movedTo(directory)
  }

  // Failing

  protected guard(): void {
    if (this.failedWith) throw this.failedWith
    assert(!this.closed, `${this.name} is closed`)
  }
  protected attempt<T>(what: string, work: () => T): T {
    try {
      return work()
    } catch (error) {
      this.failed(what, error as Error)
      throw error
    }
  }
  protected offline(): Refused {
    return refusal(codes.kafkaStorageError, `the log directory ${this.logDir} of ${this.name} is offline: ${this.failedWith?.message}`)
  }
  /** Takes the log and its directory offline, unless the log has failed or is closed already. Returns the failure. */
  failed(what: string, cause: Error): Error {
    if (this.failedWith || this.closed) return this.failedWith ?? cause
    const failure = new Error(`${what} failed in ${this.#directory}: ${cause.message}`, { cause })
    this.goOffline(failure)
    this.context.directoryFailed(this.logDir, failure)
    return failure
  }
  /** Marks the log as offline after its directory has failed. An offline log refuses all requests. */
  abstract goOffline(failure: Error): void
}
