/** The log of one partition: segments, of which the newest accepts appends. The README describes the methods. */
import assert from 'node:assert'
import { Seldom } from '../../host/seldom.ts'
import { Batch, noTimestamp } from '../records/batch.ts'
import { CorruptBatchError } from '../records/corrupt-batch-error.ts'
import { batchesIn } from '../records/decode.ts'
import { codes, refusal, type AppendDone, type AppendFacts, type AppendOutcome, type Pieces, type Refused } from './append.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import { Flusher } from './flusher.ts'
import type { EpochEnd, LeaderEpochs } from './leader-epochs.ts'
import type { LogConfig } from './log-config.ts'
import { LogSegments } from './log-segments.ts'
import type { LogContext } from './log-context.ts'
import { cleanedSuffix, partitionFile, swapSuffix } from './names.ts'
import { partitionMetadataText } from './partition-metadata.ts'
import type { ProducerFacts, ProducerState } from './producer-state.ts'
import {
  emptyRead,
  type ReadOutcome,
  type ReadResult,
  readSegments,
  type ReadRequest,
  segmentIndexFor,
  sizeBetween,
} from './read-segments.ts'
import { rebuildProducers } from './rebuild-producers.ts'
import { RecentBatches } from './recent-batches.ts'
import type { Segment } from './segment.ts'
import { SegmentRemoval } from './segment-removal.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { firstRecordAt, latestRecord, type OffsetAndTimestamp } from './time-lookup.ts'
import { needsTime, prepare, type Prepared } from './validate.ts'
import { WriteQueue, type Written } from './write-queue.ts'

export type { ReadOutcome, ReadResult, ReadRequest }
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

export class PartitionLog {
  readonly topic: string
  readonly partition: number
  /** `topic-partition` */
  readonly name: string
  readonly logDir: string
  readonly #context: LogContext
  readonly #queue: WriteQueue
  readonly #flusher: Flusher
  #readTroubles: Seldom | undefined
  #refusals: Seldom | undefined
  #handlers: readonly (() => void)[] = []
  readonly #producers: ProducerState
  readonly #epochs: LeaderEpochs
  readonly #recent: RecentBatches
  #directory: string
  #topicId: string | undefined
  #config: LogConfig
  readonly #segments: LogSegments
  readonly #snapshots: SnapshotFiles
  readonly #removal: SegmentRemoval
  #logStartOffset: number
  #nextOffset: number
  #logEndOffset: number
  #highWatermark: number
  #failure: Error | undefined
  #isClosed = false
  /** Set by `close` and `abandon`: running changes of the segments are finished and no new ones begin. */
  #isEnding = false
  #isCopied = false
  #writeScheduled: 'yes' | 'first' | undefined
  #saving: Promise<void> = Promise.resolve()
  #savings = 0
  /** Changes of the set of segments run one at a time. `#changesWaiting` counts the unfinished ones. */
  #changes: Promise<unknown> = Promise.resolve()
  #changesWaiting = 0
  #truncatedTo: number | undefined

  constructor(context: LogContext, loaded: LoadedLog, config: LogConfig) {
    this.#context = context
    this.topic = loaded.topic
    this.partition = loaded.partition
    this.name = `${loaded.topic}-${loaded.partition}`
    this.logDir = loaded.logDir
    this.#directory = loaded.directory
    this.#topicId = loaded.topicId
    this.#segments = new LogSegments(context, this, loaded.segments)
    this.#producers = loaded.producers
    this.#epochs = loaded.epochs
    this.#recent = new RecentBatches(context.recent)
    this.#snapshots = new SnapshotFiles(context.files, loaded.snapshotOffsets, (path) => this.#flusher.snapshotWritten(path))
    this.#removal = new SegmentRemoval(context.host, this, this.#snapshots)
    this.#logStartOffset = loaded.logStartOffset
    this.#config = config
    this.#nextOffset = this.#logEndOffset = loaded.producers.endOffset
    this.#highWatermark = Math.min(Math.max(loaded.highWatermark, loaded.logStartOffset), this.#logEndOffset)
    this.#producers.replicatedTo(this.#highWatermark)
    this.#queue = new WriteQueue({
      syncWrites: context.syncWrites,
      bufferFor: (size) => (this.#isCopied ? Buffer.allocUnsafe(size) : context.writeBuffer.subarray(0, size)),
      written: (written) => this.#written(written),
      failed: (failure) => this.#fail('write', failure),
    })
    this.#flusher = new Flusher(context, this, {
      recoveryPoint: Math.min(loaded.recoveryPoint, this.#logEndOffset),
      isNew: loaded.directoryChanged,
    })
    for (const path of loaded.snapshotsToSync ?? []) this.#flusher.snapshotWritten(path)
  }

  get directory(): string {
    return this.#directory
  }
  /** base64url, as on the wire. */
  get topicId(): string | undefined {
    return this.#topicId
  }
  get config(): LogConfig {
    return this.#config
  }
  set config(config: LogConfig) {
    this.#config = config
  }
  get failure(): Error | undefined {
    return this.#failure
  }
  get logStartOffset(): number {
    return this.#logStartOffset
  }
  /** The offset after the last record that is written (and flushed, if each append has to be). */
  get logEndOffset(): number {
    return this.#logEndOffset
  }
  /** The offset of the next record that is appended. */
  get nextOffset(): number {
    return this.#nextOffset
  }
  get highWatermark(): number {
    return this.#highWatermark
  }
  get lastStableOffset(): number {
    const first = this.#producers.firstUnstableOffset
    return first === undefined ? this.#highWatermark : Math.min(this.#highWatermark, first)
  }
  /** First offset that may not be on the device. */
  get recoveryPoint(): number {
    return this.#flusher.recoveryPoint
  }
  get latestEpoch(): number {
    return this.#epochs.latest
  }
  /** Bytes of all segments. */
  get size(): number {
    return this.#segments.size
  }
  get segments(): readonly Segment[] {
    return this.#segments.list
  }
  get activeSegment(): Segment {
    return this.#segments.active
  }
  /** The end for compaction: the active segment, open transactions and records that may still be truncated are excluded. */
  get decidedOffset(): number {
    return Math.min(this.activeSegment.baseOffset, this.lastStableOffset)
  }
  /** Whether the batch is the last one of its producer. Compaction keeps the head of such a batch. */
  isLastOfProducer(batch: Batch): boolean {
    return this.#producers.isLast(batch)
  }
  /** Largest timestamp of a segment's first batch; −1 if there is none. */
  firstTimestampOf(segment: Segment): bigint {
    return this.#segments.firstTimestampOf(segment)
  }
  /** The lowest offset of all truncations since the last call; undefined without one. */
  takeTruncation(): number | undefined {
    const offset = this.#truncatedTo
    this.#truncatedTo = undefined
    return offset
  }

  /** Calls `handler` synchronously after each write. The returned function removes it. */
  onAppend(handler: () => void): () => void {
    this.#handlers = [...this.#handlers, handler]
    return () => (this.#handlers = this.#handlers.filter((each) => each !== handler))
  }

  /** Set while followers copy this log: the newest batches are then kept in memory for them. */
  set isCopied(copied: boolean) {
    this.#isCopied = copied
    if (!copied) this.#recent.clear()
  }

  // Appending

  /**
   * Checks and appends records. Their offsets are assigned when this returns, in the order of the calls. `done` is called later, when they
   * are written (and flushed if `flush.messages` requires it). A refusal changes nothing, and `done` is not called.
   */
  append(pieces: Pieces, facts: AppendFacts, done: AppendDone = ignore): AppendOutcome {
    if (this.#failure) return this.#offline()
    assert(!this.#isClosed, `${this.name} is closed`)
    const given = pieces instanceof Uint8Array ? [pieces] : pieces
    if (facts.origin === 'replication') return this.#appendReplicated(given, done)
    const now = needsTime(this.#config) ? this.#context.host.clock.now() : NaN
    const prepared = prepare(given, facts, { config: this.#config, name: this.name, now })
    if (!Array.isArray(prepared)) return prepared
    let size = 0
    let offset = this.#nextOffset
    for (const { batch, size: batchSize } of prepared) {
      const outcome = this.#checkProducer(batch, facts, done)
      if (outcome) return outcome
      batch.baseOffset = offset
      batch.partitionLeaderEpoch = facts.leaderEpoch
      offset += batch.lastOffsetDelta + 1
      size += batchSize
    }
    if (size > this.#config.segmentBytes)
      return refusal(
        codes.recordListTooLarge,
        `${size} bytes for ${this.name} in one append; segment.bytes allows ${this.#config.segmentBytes}`,
      )
    return this.#place(
      prepared,
      size,
      { done, keep: facts.keep, isFirst: facts.isFirst },
      this.#config.messageTimestampType === 'LogAppendTime' ? BigInt(now) : noTimestamp,
    )
  }
  #offline(): Refused {
    return refusal(codes.kafkaStorageError, `the log directory ${this.logDir} of ${this.name} is offline: ${this.#failure?.message}`)
  }
  #checkProducer(batch: Batch, facts: AppendFacts, done: AppendDone): AppendOutcome | undefined {
    const { origin } = facts
    const { producerId } = batch
    if (producerId < 0) return undefined
    if (batch.isControl) return this.#producers.checkMarker(batch, origin)
    if (origin === 'client') {
      const duplicate = this.#producers.duplicateOf(producerId, batch.producerEpoch, batch.baseSequence, batch.lastSequence)
      if (duplicate) {
        // The response must not be sent before the first attempt is written.
        this.#queue.afterAll(done, this.activeSegment, this.#nextOffset)
        this.#scheduleWrite()
        const { firstOffset, lastOffset, timestamp } = duplicate
        return {
          errorCode: 0,
          baseOffset: firstOffset,
          lastOffset,
          logAppendTimeMs: timestamp,
          logStartOffset: this.#logStartOffset,
          duplicate: true,
        }
      }
    }
    const refused = this.#producers.check(batch, origin)
    if (refused) this.#sayRefused(producerId, facts.leaderEpoch, refused)
    return refused
  }
  /** Correct producers are refused only after a failure, whose causes are in the logs of several brokers. This line helps to find them. */
  #sayRefused(producerId: number, leaderEpoch: number, { message }: Refused): void {
    this.#refusals ??= new Seldom(this.#context.host.clock, 1_000)
    const repeated = this.#refusals.due(String(producerId))
    if (repeated)
      this.#context.host.logger.named('kafka.log').warn('refused a batch of a producer', {
        partition: this.name,
        leaderEpoch,
        nextOffset: this.#nextOffset,
        because: message,
        ...repeated,
      })
  }
  #appendReplicated(given: readonly Uint8Array[], done: AppendDone): AppendOutcome {
    const bytes = given.length === 1 ? Buffer.from(given[0].buffer, given[0].byteOffset, given[0].byteLength) : Buffer.concat(given)
    const prepared: Prepared[] = []
    let size = 0
    let next = this.#nextOffset
    try {
      for (const batch of batchesIn(bytes)) {
        if (batch.baseOffset < next && batch.lastOffset < next)
          return refusal(
            codes.corruptMessage,
            `the leader of ${this.name} sent a batch up to offset ${batch.lastOffset}, but the fetch began at ${next}`,
          )
        if (batch.magic === 2 && batch.computeCrc() !== batch.crc)
          return refusal(
            codes.corruptMessage,
            `the leader of ${this.name} sent a batch at offset ${batch.baseOffset} with a wrong checksum. If this repeats, the leader's ` +
              'copy is damaged: make another in-sync replica the leader (kafka-leader-election.sh, kafka-reassign-partitions.sh), stop ' +
              `the damaged broker, delete the partition's directory there, and start it`,
          )
        next = batch.nextOffset
        size += batch.size
        prepared.push({ batch, pieces: [batch.whole], size: batch.size })
      }
    } catch (error) {
      if (error instanceof CorruptBatchError)
        return refusal(codes.corruptMessage, `the leader of ${this.name} sent damaged records: ${error.message}`)
      throw error
    }
    if (prepared.length === 0) {
      this.#queue.afterAll(done, this.activeSegment, this.#nextOffset)
      this.#scheduleWrite()
      return {
        errorCode: 0,
        baseOffset: this.#nextOffset,
        lastOffset: this.#nextOffset - 1,
        logAppendTimeMs: -1n,
        logStartOffset: this.#logStartOffset,
        duplicate: false,
      }
    }
    return this.#place(prepared, size, { done }, -1n, bytes.subarray(0, size))
  }

  /** Appends prepared batches, whose offsets are set. `whole`: all of them in one buffer, if there is one. */
  #place(
    prepared: readonly Prepared[],
    size: number,
    { done, keep, isFirst = false }: { done: AppendDone; keep?: () => () => void; isFirst?: boolean },
    logAppendTimeMs: bigint,
    whole?: Buffer,
  ): AppendOutcome {
    const firstOffset = prepared[0].batch.baseOffset
    let lastOffset = -1
    let maxTimestamp = noTimestamp
    let offsetOfMaxTimestamp = -1
    for (const { batch } of prepared) {
      const timestamp = batch.maxTimestamp
      lastOffset = batch.lastOffset
      if (timestamp > maxTimestamp) {
        maxTimestamp = timestamp
        offsetOfMaxTimestamp = lastOffset
      }
    }
    if (offsetOfMaxTimestamp < 0) offsetOfMaxTimestamp = lastOffset
    let segment: Segment
    try {
      const needsNew = this.#segments.needsNew({ size, lastOffset, maxTimestamp })
      segment = needsNew ? this.#roll(Math.max(this.#nextOffset, firstOffset)) : this.activeSegment
      if (!segment.isPrepared) segment.prepareForAppends(this.#config.segmentIndexBytes)
    } catch (error) {
      this.#fail('roll', error as Error)
      return this.#offline()
    }
    const position = segment.size
    segment.appended({ size, lastOffset, maxTimestamp, offsetOfMaxTimestamp, indexIntervalBytes: this.#config.indexIntervalBytes })
    let whenDone = done
    for (const { batch, pieces: itsPieces, size: itsSize } of prepared) {
      const written = this.#isCopied ? this.#recent.add(batch.baseOffset, batch.nextOffset, itsSize, itsPieces, keep) : undefined
      if (written) whenDone = alsoWhenWritten(whenDone, written)
      if (batch.partitionLeaderEpoch > this.#epochs.latest && this.#epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset))
        this.#saveEpochs().catch(ignore)
      const completed = this.#producers.appended(batch)
      if (completed) {
        if (completed.isAborted) segment.txnIndex.add({ ...completed, lastStableOffset: this.#producers.lastStableOffsetAfter(completed) })
        this.#producers.complete(completed)
      }
    }
    this.#nextOffset = lastOffset + 1
    const pieces = whole ? [whole] : prepared.length === 1 ? prepared[0].pieces : prepared.flatMap((each) => each.pieces)
    const flush = this.#nextOffset - this.#flusher.recoveryPoint >= this.#config.flushMessages
    this.#queue.place(segment, pieces, { position, startOffset: firstOffset, size, endOffset: this.#nextOffset, done: whenDone, flush })
    this.#scheduleWrite(isFirst)
    return { errorCode: 0, baseOffset: firstOffset, lastOffset, logAppendTimeMs, logStartOffset: this.#logStartOffset, duplicate: false }
  }
  #scheduleWrite(isFirst = false): void {
    if (this.#writeScheduled === 'first' || (this.#writeScheduled && !isFirst)) return
    this.#writeScheduled = isFirst ? 'first' : 'yes'
    this.#context.writeAtEndOfTurn(this.#write, isFirst)
  }
  readonly #write = (): void => {
    this.#writeScheduled = undefined
    this.#queue.write()
  }
  #written(written: Written): void {
    if (written.joined && this.#isCopied) this.#recent.addJoined(written.startOffset, written.endOffset, written.joined)
    this.#flusher.afterWrite(written)
  }
  /** Called by the flusher when appends are as durable as the configuration requires. */
  publish(endOffset: number, dones: readonly AppendDone[]): void {
    if (endOffset > this.#logEndOffset) this.#logEndOffset = endOffset
    for (const handler of this.#handlers) handler()
    for (const done of dones) done()
  }

  // Rolling

  /** Begins a new segment at `baseOffset`. The old one is closed after its last write. */
  #roll(baseOffset: number): Segment {
    const old = this.activeSegment
    if (old.baseOffset === baseOffset && old.size === 0) {
      // An empty segment at this offset is reused. Only its age is reset.
      old.createdMs = this.#context.host.clock.now()
      return old
    }
    this.#queue.writeAhead()
    const segment = this.#segments.add(baseOffset)
    this.#flusher.namesChanged()
    this.#snapshots.write(this.#directory, baseOffset, this.#producers)
    const rollOffset = this.#nextOffset
    this.#queue.closing(old, () => {
      old.seal()
      // Flush soon, so that recovery can begin at the new segment.
      const flushed = this.#flusher.flushTo(rollOffset)
      if (this.#config.segmentsInOrder) return flushed
      flushed.catch(ignore)
      return undefined
    })
    return segment
  }
  /** Closes the active segment and begins the next. */
  async roll(): Promise<void> {
    await this.#queue.drained()
    this.#guard()
    this.#try('roll', () => this.#roll(this.#nextOffset))
    await this.#queue.drained()
  }

  // Durability

  /** Resolves when everything that was written before the call is on the device. Concurrent calls share flushes. */
  flush(): Promise<void> {
    return this.#flusher.flush()
  }
  /** Flushes when `flush.ms` has passed since the last flush. */
  async flushIfDue(now: number): Promise<void> {
    if (!this.#failure && !this.#isClosed) await this.#flusher.flushIfDue(now, this.#config.flushMs)
  }

  #guard(): void {
    if (this.#failure) throw this.#failure
    assert(!this.#isClosed, `${this.name} is closed`)
  }
  #try<T>(what: string, work: () => T): T {
    try {
      return work()
    } catch (error) {
      this.#fail(what, error as Error)
      throw error
    }
  }
  /** Called by the flusher. */
  failed(what: string, cause: Error): Error {
    return this.#fail(what, cause)
  }
  get isClosed(): boolean {
    return this.#isClosed
  }
  #fail(what: string, cause: Error): Error {
    if (this.#failure || this.#isClosed) return this.#failure ?? cause
    const failure = new Error(`${what} failed in ${this.#directory}: ${cause.message}`, { cause })
    this.goOffline(failure)
    this.#context.directoryFailed(this.logDir, failure)
    return failure
  }
  /** Refuses everything from now on, because the log directory has failed. */
  goOffline(failure: Error): void {
    if (this.#failure) return
    this.#failure = failure
    this.#recent.clear()
    this.#queue.fail(failure)
    this.#flusher.fail(failure)
    this.#segments.close()
  }

  // Reading

  /** Whole batches, beginning with the one that contains `offset`. Synchronous when they are likely to be in the page cache. */
  read(request: ReadRequest): ReadOutcome | Promise<ReadOutcome> {
    const { offset, maxBytes, minOneBatch, upTo } = request
    if (this.#failure) return this.#offline()
    if (offset < this.#logStartOffset || offset > this.#logEndOffset)
      return refusal(
        codes.offsetOutOfRange,
        `offset ${offset} of ${this.name} is out of range; the log has ${this.#logStartOffset} to ${this.#logEndOffset}`,
      )
    const end = Math.min(upTo, this.#logEndOffset)
    if (offset >= end) return emptyRead
    const recent = this.#recent.read(offset, { maxBytes, minOneBatch, end })
    if (recent) return { errorCode: 0, ...recent }
    try {
      const read = readSegments(this.segments, { ...request, upTo: end }, this.#context.largeReads)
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
    if (this.#failure || offset < this.#logStartOffset) return Infinity
    try {
      return sizeBetween(this.segments, offset, Math.min(end, this.#logEndOffset))
    } catch {
      return Infinity
    }
  }
  #readFailed(error: Error): Refused {
    if (error instanceof CorruptFileError) {
      // Readers repeat the request again and again. Log the first one and then seldom.
      this.#readTroubles ??= new Seldom(this.#context.host.clock)
      const repeated = this.#readTroubles.due(`${error.path} ${error.position}`)
      if (repeated)
        this.#context.host.logger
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
    if (!this.#isClosed) this.#fail('read', error)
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
    const offsets = this.activeSegment.size > 0 && isBefore(this.#context.host.clock.now()) ? [this.#logEndOffset] : []
    for (const segment of segments.reverse())
      if (
        offsets.length > 0 ||
        timestamp === undefined ||
        isBefore((await this.#context.files.disk.facts(segment.log.path))?.modifiedMs ?? 0)
      )
        offsets.push(Math.max(segment.baseOffset, this.#logStartOffset))
    return offsets
  }
  /** The first record with a timestamp of at least `timestamp`. */
  async offsetForTimestamp(timestamp: bigint): Promise<OffsetAndTimestamp | undefined> {
    return this.#lookUp((segments) => firstRecordAt(segments, this.#logStartOffset, timestamp))
  }
  /** The first record with the largest timestamp in the log. */
  async offsetOfMaxTimestamp(): Promise<OffsetAndTimestamp | undefined> {
    return this.#lookUp(latestRecord)
  }
  /** Runs a search. When segments were replaced meanwhile, which may have caused its error, the search starts again. */
  async #lookUp<T>(search: (segments: readonly Segment[]) => Promise<T>): Promise<T> {
    for (;;) {
      this.#guard()
      const { segments } = this
      try {
        return await search(segments)
      } catch (error) {
        if (segments === this.segments && !this.#isEnding) throw error
      }
    }
  }
  /** The largest epoch that is at most `epoch`, and its end offset; −1 and −1 when unknown. */
  endOffsetForEpoch(epoch: number): EpochEnd {
    return this.#epochs.endOf(epoch, this.#logEndOffset)
  }
  /** The leader epoch of the record at `offset`; −1 when unknown. */
  epochOf(offset: number): number {
    return this.#epochs.at(offset)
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
  producers(): ProducerFacts[] {
    return this.#producers.describe()
  }
  /** Whether the producer has an open transaction in this partition. */
  hasOpenTransaction(producerId: number, epoch: number): boolean {
    return this.#producers.hasOpenTransaction(producerId, epoch)
  }
  expireProducers(now: number): void {
    this.#producers.expire(now, this.#context.producerIdExpirationMs)
  }

  // Decisions from outside

  /** All records below the high watermark are committed. Only the truncation of a new leader may lower it. */
  setHighWatermark(offset: number): void {
    this.#highWatermark = Math.min(Math.max(offset, this.#logStartOffset), this.#nextOffset)
    this.#producers.replicatedTo(this.#highWatermark)
  }
  /**
   * Starts a new leader's epoch at the end of the log. The file is saved in the background. That is safe: an entry without records is
   * dropped at the next start anyway, and the entries behind the recovery point, which waits for the file, are restored from the batches.
   */
  assignLeaderEpoch(epoch: number): void {
    this.#guard()
    if (this.#epochs.assign(epoch, this.#nextOffset)) this.#saveEpochs().catch(ignore)
  }
  #saveEpochs(): Promise<void> {
    return this.#save(partitionFile.epochs, this.#epochs.toText())
  }
  /** Resolves when the small files are on the device, or when the log has failed. */
  get saved(): Promise<void> {
    return this.#saving
  }
  /** Writes small files one after the other, without delaying appends. */
  #save(file: string, text: string): Promise<void> {
    const { syncs, files } = this.#context
    const saving = this.#saving.then(() => {
      if (!this.#failure && !this.#isClosed) return syncs.run(() => files.disk.replaceFile(`${this.#directory}/${file}`, text))
    })
    this.#savings++
    this.#saving = saving.catch((error: Error) => void this.#fail(`saving ${file}`, error)).finally(() => this.#savings--)
    return this.#saving.then(() => {
      if (this.#failure) throw this.#failure
    })
  }
  async setTopicId(topicId: string): Promise<void> {
    assert(this.#topicId === undefined || this.#topicId === topicId, `${this.name} has topic id ${this.#topicId}`)
    this.#topicId = topicId
    await this.#save(partitionFile.metadata, partitionMetadataText(topicId))
  }

  // Deleting records

  /**
   * Raises the log start to `before`, which must not be beyond the high watermark, and returns it. The next retention deletes the segments
   * below it.
   */
  async deleteRecords(before: number): Promise<number> {
    this.#guard()
    if (before > this.#highWatermark)
      throw new RangeError(`cannot delete the records of ${this.name} before ${before}: the high watermark is ${this.#highWatermark}`)
    this.#raiseLogStart(before)
    return this.#logStartOffset
  }
  #raiseLogStart(to: number): void {
    if (to <= this.#logStartOffset) return
    this.#logStartOffset = to
    if (this.#highWatermark < to) this.setHighWatermark(to)
    this.#producers.startsAt(to)
    if (this.#epochs.truncateStart(to)) this.#saveEpochs().catch(ignore)
  }

  /** Deletes the segments that retention allows to delete, and returns their number (`UnifiedLog.deleteOldSegments`). */
  async applyRetention(now: number): Promise<number> {
    return this.#isEnding ? 0 : this.#alone(() => this.#applyRetention(now))
  }
  async #applyRetention(now: number): Promise<number> {
    if (this.#failure || this.#isClosed) return 0
    const offsets = { logStart: this.#logStartOffset, highWatermark: this.#highWatermark, next: this.#nextOffset }
    const count = await this.#segments.countExpired(now, offsets)
    if (count === 0) return 0
    if (count === this.segments.length) await this.roll()
    const newStart = this.segments[count].baseOffset
    if (newStart > this.#logStartOffset) this.#raiseLogStart(newStart)
    const gone = this.#segments.dropFirst(count)
    this.#context.host.logger.named('kafka.log').info('segments deleted', {
      partition: this.name,
      bases: gone.map((segment) => segment.baseOffset),
      logStartOffset: this.#logStartOffset,
    })
    const remove = await this.#removeSegments(gone, { snapshots: true })
    remove()
    return count
  }
  /**
   * Renames the files of deleted segments. The returned function removes them later; call it when `#segments` no longer contains the
   * segments.
   */
  async #removeSegments(gone: readonly Segment[], { snapshots = false } = {}): Promise<() => void> {
    try {
      return await this.#removal.begin(gone, { snapshots })
    } catch (error) {
      this.#fail('deleting segments', error as Error)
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
    if (this.#isEnding) return Promise.reject(this.#failure ?? new Error(`${this.name} is being closed`))
    this.#changesWaiting++
    const done = this.#changes.then(change).finally(() => this.#changesWaiting--)
    this.#changes = done.catch(ignore)
    return done
  }
  async #truncateTo(offset: number): Promise<void> {
    await this.#queue.drained()
    this.#guard()
    this.#recent.clear()
    if (offset >= this.#nextOffset) {
      if (this.#epochs.truncateEnd(offset)) await this.#saveEpochs()
      return
    }
    if (this.segments[0].baseOffset > offset) return this.#startAt(offset)
    await this.#flusher.settled()
    const gone = this.#segments.dropAfter(offset)
    // The newest first, so that a crash leaves no gap.
    const remove = await this.#removeSegments(gone.reverse())
    remove()
    // The leader's log may start below this one.
    this.#logStartOffset = Math.min(this.#logStartOffset, offset)
    this.#try('truncate', () => {
      this.activeSegment.prepareForAppends(this.#config.segmentIndexBytes)
      this.activeSegment.truncateTo(offset)
    })
    await this.#endsAt(offset)
  }
  /** Deletes all records. The log then begins at `offset`. */
  async startAt(offset: number): Promise<void> {
    await this.#alone(() => this.#startAt(offset))
  }
  async #startAt(offset: number): Promise<void> {
    await this.#queue.drained()
    this.#guard()
    this.#recent.clear()
    await this.#flusher.settled()
    const remove = await this.#removeSegments([...this.segments].reverse())
    this.#try('truncate', () => this.#segments.restartAt(offset))
    remove()
    this.#flusher.namesChanged()
    this.#logStartOffset = offset
    this.#producers.clear()
    await this.#endsAt(offset)
  }
  async #endsAt(offset: number): Promise<void> {
    await this.#snapshots.removeBehind(this.#directory, offset)
    this.#nextOffset = this.#logEndOffset = offset
    this.#truncatedTo = Math.min(this.#truncatedTo ?? offset, offset)
    this.#flusher.truncatedTo(offset)
    this.#highWatermark = Math.max(this.#logStartOffset, Math.min(this.#highWatermark, offset))
    await rebuildProducers(this.#context, this.#producers, {
      directory: this.#directory,
      segments: this.segments,
      snapshotOffsets: this.#snapshots.offsets,
      logStartOffset: this.#logStartOffset,
      endOffset: offset,
    })
    this.#producers.replicatedTo(this.#highWatermark)
    if (this.#epochs.truncateEnd(offset)) await this.#saveEpochs()
    await this.#context.truncated(this)
  }

  /**
   * Replaces segments by a compacted one, whose files end in `.cleaned` and are on the device. Returns false and changes nothing when the
   * log no longer has all of the old segments, or when it was truncated since the last `takeTruncation`: the compacted segment may then
   * contain truncated records or lack those that replaced them. A crash leaves either the old segments or the new one.
   */
  async replaceSegments(cleaned: Segment, old: readonly Segment[]): Promise<boolean> {
    if (this.#isEnding) return false
    return this.#alone(async () => {
      if (this.#isClosed || this.#failure || this.#truncatedTo !== undefined || !this.#segments.includesAll(old)) return false
      const { disk } = this.#context.files
      let remove: () => void
      try {
        await cleaned.rename(cleanedSuffix, swapSuffix)
        await disk.syncDirectory(this.#directory)
        // After this point, a start that follows a crash finishes the swap.
        remove = await this.#removeSegments(old)
        await cleaned.rename(swapSuffix, '')
        await disk.syncDirectory(this.#directory)
      } catch (error) {
        this.#fail('replacing segments with compacted ones', error as Error)
        throw error
      }
      this.#replace(cleaned, old)
      remove()
      return true
    })
  }
  #replace(cleaned: Segment, old: readonly Segment[]): void {
    this.#recent.clear()
    this.#segments.replace(old, cleaned)
    this.#snapshots.keepOnly(this.#directory, new Set(this.segments.map((segment) => segment.baseOffset)))
    this.#flusher.namesChanged()
  }

  // The end

  /** Flushes everything, trims the indexes and writes a producer snapshot. */
  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isEnding = true
    await this.#changes
    await this.#queue.drained()
    if (this.#failure) return
    await this.#saving
    this.#try('close', () => {
      if (!this.activeSegment.isSynced) this.activeSegment.seal()
      if (this.#nextOffset > this.#logStartOffset) this.#snapshots.write(this.#directory, this.#nextOffset, this.#producers)
    })
    try {
      for (const segment of this.segments) if (!segment.isSynced) await this.#context.syncs.run(() => segment.sync())
      await this.#flusher.settled()
      await this.flush()
    } catch (error) {
      this.#fail('close', error as Error)
      throw error
    }
    this.#isClosed = true
    this.#recent.clear()
    this.#segments.close()
  }
  /** Closes the files without writing anything, because the log is about to be deleted. */
  async abandon(): Promise<void> {
    if (this.#isClosed) return
    this.#isEnding = true
    do {
      await this.#changes
      await this.#queue.drained()
      await this.#flusher.settled()
      await this.#saving
      // Repeated because waiting for one may have started another. It would otherwise write to the files of a new log with this name.
    } while (!this.#queue.isEmpty || this.#flusher.isRunning || this.#savings > 0)
    this.#isClosed = true
    this.#segments.close()
    this.goOffline(new Error(`${this.name} is being deleted`))
  }
  /** The directory was renamed. Readers of this log must not open files under the old name, which may belong to a new log. */
  movedTo(directory: string): void {
    this.#directory = directory
    this.#segments.movedTo(directory)
  }
  /** No write, save, flush or truncation is in progress, so the directory can be renamed. */
  get isQuiet(): boolean {
    return (
      this.#queue.isEmpty &&
      !this.#flusher.isRunning &&
      this.#savings === 0 &&
      this.#changesWaiting === 0 &&
      this.#nextOffset === this.#logEndOffset
    )
  }
  /** Renames the directory while the log is in use. The log must be quiet. */
  rename(directory: string): void {
    assert(this.isQuiet, `${this.name} is being changed`)
    this.#context.files.disk.renameSync(this.#directory, directory)
    this.movedTo(directory)
    this.#flusher.renamed()
  }
}

/** `written` is skipped after a failure, because the bytes may still be in use by the failed write. */
const alsoWhenWritten =
  (done: AppendDone, written: () => void): AppendDone =>
  (failure) => {
    if (!failure) written()
    done(failure)
  }
const ignore = (): void => {}
