/** Appends to a log: checks producers, assigns offsets, rolls segments, and publishes the records when they are written. */
import assert from 'node:assert'
import { Seldom } from '../../host/seldom.ts'
import { noTimestamp, type Batch } from '../records/batch.ts'
import { CorruptBatchError } from '../records/corrupt-batch-error.ts'
import { batchesIn } from '../records/decode.ts'
import { codes, refusal, type AppendDone, type AppendFacts, type AppendOutcome, type Pieces, type Refused } from './append.ts'
import { Flusher } from './flusher.ts'
import type { LogConfig } from './log-config.ts'
import type { LogContext } from './log-context.ts'
import type { LoadedLog } from './log-state.ts'
import { ReadableLog } from './readable-log.ts'
import type { Segment } from './segment.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { needsTime, prepare, type Prepared } from './validate.ts'
import { WriteQueue, type Written } from './write-queue.ts'

export class AppendableLog extends ReadableLog {
  protected readonly queue: WriteQueue
  protected readonly flusher: Flusher
  protected readonly snapshots: SnapshotFiles
  #refusals: Seldom | undefined
  #handlers: readonly (() => void)[] = []
  #isCopied = false
  #writeScheduled: 'yes' | 'first' | undefined

  constructor(context: LogContext, loaded: LoadedLog, config: LogConfig) {
    super(context, loaded, config)
    this.snapshots = new SnapshotFiles(context.files, loaded.snapshotOffsets, (path) => this.flusher.snapshotWritten(path))
    this.queue = new WriteQueue({
      syncWrites: context.syncWrites,
      bufferFor: (size) => (this.#isCopied ? Buffer.allocUnsafe(size) : context.writeBuffer.subarray(0, size)),
      written: (written) => this.#written(written),
      failed: (failure) => this.failed('write', failure),
    })
    this.flusher = new Flusher(context, this, {
      recoveryPoint: Math.min(loaded.recoveryPoint, this.end),
      isNew: loaded.directoryChanged,
    })
    for (const path of loaded.snapshotsToSync ?? []) this.flusher.snapshotWritten(path)
  }

  /** First offset that may not be on the device. */
  get recoveryPoint(): number {
    return this.flusher.recoveryPoint
  }
  /** Calls `handler` synchronously after each write. The returned function removes it. */
  onAppend(handler: () => void): () => void {
    this.#handlers = [...this.#handlers, handler]
    return () => (this.#handlers = this.#handlers.filter((each) => each !== handler))
  }

  /** Set while followers copy this log: the newest batches are then kept in memory for them. */
  set isCopied(copied: boolean) {
    this.#isCopied = copied
    if (!copied) this.recent.clear()
  }

  // Appending

  /**
   * Checks and appends records. Their offsets are assigned when this returns, in the order of the calls. `done` is called later, when they
   * are written (and flushed if `flush.messages` requires it). A refusal changes nothing, and `done` is not called.
   */
  append(pieces: Pieces, facts: AppendFacts, done: AppendDone = ignore): AppendOutcome {
    if (this.failedWith) return this.offline()
    assert(!this.closed, `${this.name} is closed`)
    const given = pieces instanceof Uint8Array ? [pieces] : pieces
    if (facts.origin === 'replication') return this.#appendReplicated(given, done)
    const now = needsTime(this.settings) ? this.context.host.clock.now() : NaN
    const prepared = prepare(given, facts, { config: this.settings, name: this.name, now })
    if (!Array.isArray(prepared)) return prepared
    let size = 0
    let offset = this.next
    for (const { batch, size: batchSize } of prepared) {
      const outcome = this.#checkProducer(batch, facts, done)
      if (outcome) return outcome
      batch.baseOffset = offset
      batch.partitionLeaderEpoch = facts.leaderEpoch
      offset += batch.lastOffsetDelta + 1
      size += batchSize
    }
    if (size > this.settings.segmentBytes)
      return refusal(
        codes.recordListTooLarge,
        `${size} bytes for ${this.name} in one append; segment.bytes allows ${this.settings.segmentBytes}`,
      )
    return this.#place(
      prepared,
      size,
      { done, keep: facts.keep, isFirst: facts.isFirst },
      this.settings.messageTimestampType === 'LogAppendTime' ? BigInt(now) : noTimestamp,
    )
  }
  #checkProducer(batch: Batch, facts: AppendFacts, done: AppendDone): AppendOutcome | undefined {
    const { origin } = facts
    const { producerId } = batch
    if (producerId < 0) return undefined
    if (batch.isControl) return this.producerState.checkMarker(batch, origin)
    if (origin === 'client') {
      const duplicate = this.producerState.duplicateOf(producerId, batch.producerEpoch, batch.baseSequence, batch.lastSequence)
      if (duplicate) {
        // The response must not be sent before the first attempt is written.
        this.queue.afterAll(done, this.activeSegment, this.next)
        this.#scheduleWrite()
        const { firstOffset, lastOffset, timestamp } = duplicate
        return {
          errorCode: 0,
          baseOffset: firstOffset,
          lastOffset,
          logAppendTimeMs: timestamp,
          logStartOffset: this.start,
          duplicate: true,
        }
      }
    }
    const refused = this.producerState.check(batch, origin)
    if (refused) this.#sayRefused(producerId, facts.leaderEpoch, refused)
    return refused
  }
  /** Correct producers are refused only after a failure, whose causes are in the logs of several brokers. This line helps to find them. */
  #sayRefused(producerId: number, leaderEpoch: number, { message }: Refused): void {
    this.#refusals ??= new Seldom(this.context.host.clock, 1_000)
    const repeated = this.#refusals.due(String(producerId))
    if (repeated)
      this.context.host.logger.named('kafka.log').warn('refused a batch of a producer', {
        partition: this.name,
        leaderEpoch,
        nextOffset: this.next,
        because: message,
        ...repeated,
      })
  }
  #appendReplicated(given: readonly Uint8Array[], done: AppendDone): AppendOutcome {
    const bytes = given.length === 1 ? Buffer.from(given[0].buffer, given[0].byteOffset, given[0].byteLength) : Buffer.concat(given)
    const prepared: Prepared[] = []
    let size = 0
    let next = this.next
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
      this.queue.afterAll(done, this.activeSegment, this.next)
      this.#scheduleWrite()
      return {
        errorCode: 0,
        baseOffset: this.next,
        lastOffset: this.next - 1,
        logAppendTimeMs: -1n,
        logStartOffset: this.start,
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
      const needsNew = this.segmentSet.needsNew({ size, lastOffset, maxTimestamp })
      segment = needsNew ? this.#roll(Math.max(this.next, firstOffset)) : this.activeSegment
      if (!segment.isPrepared) segment.prepareForAppends(this.settings.segmentIndexBytes)
    } catch (error) {
      this.failed('roll', error as Error)
      return this.offline()
    }
    const position = segment.size
    segment.appended({ size, lastOffset, maxTimestamp, offsetOfMaxTimestamp, indexIntervalBytes: this.settings.indexIntervalBytes })
    let whenDone = done
    for (const { batch, pieces: itsPieces, size: itsSize } of prepared) {
      const written = this.#isCopied ? this.recent.add(batch.baseOffset, batch.nextOffset, itsSize, itsPieces, keep) : undefined
      if (written) whenDone = alsoWhenWritten(whenDone, written)
      if (batch.partitionLeaderEpoch > this.epochs.latest && this.epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset))
        this.saveEpochs().catch(ignore)
      const completed = this.producerState.appended(batch)
      if (completed) {
        if (completed.isAborted)
          segment.txnIndex.add({ ...completed, lastStableOffset: this.producerState.lastStableOffsetAfter(completed) })
        this.producerState.complete(completed)
      }
    }
    this.next = lastOffset + 1
    const pieces = whole ? [whole] : prepared.length === 1 ? prepared[0].pieces : prepared.flatMap((each) => each.pieces)
    const flush = this.next - this.flusher.recoveryPoint >= this.settings.flushMessages
    this.queue.place(segment, pieces, { position, startOffset: firstOffset, size, endOffset: this.next, done: whenDone, flush })
    this.#scheduleWrite(isFirst)
    return { errorCode: 0, baseOffset: firstOffset, lastOffset, logAppendTimeMs, logStartOffset: this.start, duplicate: false }
  }
  #scheduleWrite(isFirst = false): void {
    if (this.#writeScheduled === 'first' || (this.#writeScheduled && !isFirst)) return
    this.#writeScheduled = isFirst ? 'first' : 'yes'
    this.context.writeAtEndOfTurn(this.#write, isFirst)
  }
  readonly #write = (): void => {
    this.#writeScheduled = undefined
    this.queue.write()
  }
  #written(written: Written): void {
    if (written.joined && this.#isCopied) this.recent.addJoined(written.startOffset, written.endOffset, written.joined)
    this.flusher.afterWrite(written)
  }
  /** Called by the flusher when appends are as durable as the configuration requires. */
  publish(endOffset: number, dones: readonly AppendDone[]): void {
    if (endOffset > this.end) this.end = endOffset
    for (const handler of this.#handlers) handler()
    for (const done of dones) done()
  }

  // Rolling

  /** Begins a new segment at `baseOffset`. The old one is closed after its last write. */
  #roll(baseOffset: number): Segment {
    const old = this.activeSegment
    if (old.baseOffset === baseOffset && old.size === 0) {
      // An empty segment at this offset is reused. Only its age is reset.
      old.createdMs = this.context.host.clock.now()
      return old
    }
    this.queue.writeAhead()
    const segment = this.segmentSet.add(baseOffset)
    this.flusher.namesChanged()
    this.snapshots.write(this.directory, baseOffset, this.producerState)
    const rollOffset = this.next
    this.queue.closing(old, () => {
      old.seal()
      // Flush soon, so that recovery can begin at the new segment.
      const flushed = this.flusher.flushTo(rollOffset)
      if (this.settings.segmentsInOrder) return flushed
      flushed.catch(ignore)
      return undefined
    })
    return segment
  }
  /** Closes the active segment and begins the next. */
  async roll(): Promise<void> {
    await this.queue.drained()
    this.guard()
    this.attempt('roll', () => this.#roll(this.next))
    await this.queue.drained()
  }

  // Durability

  /** Resolves when everything that was written before the call is on the device. Concurrent calls share flushes. */
  flush(): Promise<void> {
    return this.flusher.flush()
  }
  /** Flushes when `flush.ms` has passed since the last flush. */
  async flushIfDue(now: number): Promise<void> {
    if (!this.failedWith && !this.closed) await this.flusher.flushIfDue(now, this.settings.flushMs)
  }
  override goOffline(failure: Error): void {
    if (this.failedWith) return
    this.failedWith = failure
    this.recent.clear()
    this.queue.fail(failure)
    this.flusher.fail(failure)
    this.segmentSet.close()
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
