/** Reads the partitions of one Fetch: finds out what may be read, waits for enough records and throttles followers that are out of sync. */
import type { Clock, FileRange, Timers } from '../../host/host.ts'
import type { Refused } from '../log/append.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ReadOutcome } from '../log/read-segments.ts'
import { errors } from '../protocol/errors.ts'
import { FetchWait, type AwaitedRead } from './fetch-wait.ts'
import type { Partition } from './partition.ts'
import type { ReplicationQuota } from './replication-quota.ts'

interface ReadTarget {
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  readonly maxBytes: number
}
/** One partition's result. Without an error it has the partition and its offsets at the time of the read. */
export interface PartitionRead<T extends ReadTarget = ReadTarget> {
  readonly target: T
  readonly errorCode: number
  readonly partition: Partition | undefined
  /** −1 after an error, like the next two. */
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  /** The end of what the client could read. */
  readonly readableTo: number
  records: Uint8Array | readonly (Uint8Array | FileRange)[]
  /** Bytes read from the log, before a conversion. */
  recordsSize: number
  abortedTransactions: { producerId: number; firstOffset: number }[]
  /** Set when the follower's log differs from this one below the requested offset. */
  divergingEpoch: { epoch: number; endOffset: number } | undefined
  /** Another replica that the consumer should read from. */
  preferredReplica: number | undefined
  /** There are records, but the follower's throttle does not allow to send them now. */
  isThrottled: boolean
  /** To be called when the records are no longer used. */
  done: (() => void) | undefined
}
interface ReadOptions<T extends ReadTarget> {
  readonly targets: readonly T[]
  /** The broker id of a follower; −1 for a consumer. */
  readonly replicaId: number
  /** Only records of committed transactions are visible. */
  readonly readCommitted: boolean
  readonly maxBytes: number
  readonly minBytes: number
  readonly maxWaitMs: number
  /** The first batch is sent whole, however large it is. Otherwise it is cut at the limit. */
  readonly wholeFirstBatch: boolean
  /** Consumers may read from followers. */
  readonly followersServe: boolean
  readonly acceptsZstd: boolean
  /** The connection can send records from their files. */
  readonly acceptsRanges: boolean
  /** The partition of a target, or an error code. */
  find(target: T): Partition | number
  /** A replica that is nearer to the consumer. */
  preferredReplica(partition: Partition, offset: number): number | undefined
  /** Converts records for clients that cannot read the stored format. Returns an error code when that is not possible. */
  readonly convert: ((records: readonly Buffer[], fetchOffset: number) => Buffer | number) | undefined
}
interface ReadServices {
  readonly clock: Clock
  readonly timers: Timers
  /** Limits what this broker sends to throttled followers. */
  readonly leaderQuota: ReplicationQuota
  /** Calls `then` when the client disconnects. The returned function removes it. */
  onClosed(then: () => void): () => void
}

const nothing = Buffer.alloc(0)
const isRefused = (outcome: ReadOutcome): outcome is Refused => outcome.errorCode !== 0
const isAwaited = <T extends ReadTarget>(read: PartitionRead<T>): read is PartitionRead<T> & AwaitedRead =>
  read.partition !== undefined && !read.isThrottled

export class PartitionReads<T extends ReadTarget> {
  readonly #options: ReadOptions<T>
  readonly #services: ReadServices
  readonly #asReplica: boolean
  /** The client's `maxWaitMs` has been used, or a part of it. */
  #hasWaited = false

  constructor(options: ReadOptions<T>, services: ReadServices) {
    this.#options = options
    this.#services = services
    this.#asReplica = options.replicaId >= 0
  }

  get hasWaited(): boolean {
    return this.#hasWaited
  }
  /** The result of each target in order, after waiting for `minBytes` if that is useful. */
  async run(): Promise<readonly PartitionRead<T>[] | 'client gone'> {
    const { maxWaitMs } = this.#options
    let reads = await this.#readAll()
    let size = 0
    for (const { recordsSize } of reads) size += recordsSize
    const enough = this.#enough()
    if (maxWaitMs > 0 && size < enough && this.#mayWait(reads)) {
      const wait = new FetchWait(reads.filter(isAwaited), {
        enough,
        asReplica: this.#asReplica,
        readableTo: (partition) => this.#readableTo(partition),
      })
      const isOver = wait.isOver()
      // If enough records have arrived since the read, its result is sent, unless it is empty.
      if (!isOver || size === 0) {
        if (size > 0) for (const read of reads) release(read)
        if (!isOver && (await wait.end(maxWaitMs, this.#services)) === 'client gone') return 'client gone'
        this.#hasWaited = true
        reads = await this.#readAll(reads)
      }
    }
    if (this.#asReplica) this.#countThrottled(reads)
    return reads
  }

  /** The bytes that are worth a response: the client's minimum, unless its other limits are lower. */
  #enough(): number {
    const { minBytes, maxBytes, targets } = this.#options
    if (minBytes <= 1) return minBytes
    let most = 0
    for (const target of targets) most += target.maxBytes
    return Math.min(minBytes, maxBytes, most)
  }
  /** Whether records may still arrive, and no result has to be reported at once. */
  #mayWait(reads: readonly PartitionRead[]): boolean {
    let isAwaiting = false
    for (const { errorCode, partition, divergingEpoch, preferredReplica } of reads) {
      if (divergingEpoch || preferredReplica !== undefined) return false
      if (partition) isAwaiting = true
      // A consumer may keep requesting a deleted topic. That must not end all of its waits. Followers leave such a topic out for a while.
      else if (this.#asReplica || (errorCode !== errors.unknownTopicOrPartition.code && errorCode !== errors.unknownTopicId.code))
        return false
    }
    return isAwaiting
  }
  /** Counts what throttled replicas receive, whether they are in sync or not. */
  #countThrottled(reads: readonly PartitionRead[]): void {
    const { leaderQuota, clock } = this.#services
    for (const { partition, recordsSize } of reads)
      if (partition && recordsSize > 0 && leaderQuota.isThrottled(partition.topic, partition.index))
        leaderQuota.record(recordsSize, clock.monotonic())
  }

  /** `before`: the results from before the wait, in the same order. */
  async #readAll(before?: readonly PartitionRead<T>[]): Promise<PartitionRead<T>[]> {
    const { targets, maxBytes, wholeFirstBatch } = this.#options
    let left = maxBytes
    let first = wholeFirstBatch
    const reads: PartitionRead<T>[] = []
    for (const [place, target] of targets.entries()) {
      if (before && this.#isUnchanged(before[place])) {
        reads.push(before[place])
        continue
      }
      // Most partitions of a follower are idle, so there is no promise for each of them.
      const reading = this.#read(target, Math.max(0, Math.min(left, target.maxBytes)), first)
      const read = reading instanceof Promise ? await reading : reading
      if (read.recordsSize > 0) first = false
      left -= read.recordsSize
      reads.push(read)
    }
    return reads
  }
  /** There was nothing to read, and a new read would give the same result. */
  #isUnchanged({
    target,
    partition,
    highWatermark,
    lastStableOffset,
    logStartOffset,
    recordsSize,
    readableTo,
    isThrottled,
  }: PartitionRead) {
    return (
      partition !== undefined &&
      recordsSize === 0 &&
      !isThrottled &&
      this.#readableTo(partition) === readableTo &&
      partition.highWatermark === highWatermark &&
      partition.log.logStartOffset === logStartOffset &&
      partition.log.lastStableOffset === lastStableOffset &&
      (!this.#asReplica || partition.replicas.includes(this.#options.replicaId)) &&
      this.#refusalFor(partition, target) === 0
    )
  }
  #refusalFor(partition: Partition, { currentLeaderEpoch }: ReadTarget): number {
    return partition.refusalFor({ epoch: currentLeaderEpoch, leaderOnly: this.#asReplica || !this.#options.followersServe })
  }

  #read(target: T, maxBytes: number, minOneBatch: boolean): PartitionRead<T> | Promise<PartitionRead<T>> {
    const { replicaId, wholeFirstBatch, acceptsZstd, acceptsRanges, convert } = this.#options
    const asReplica = this.#asReplica
    const partition = this.#options.find(target)
    if (typeof partition === 'number') return failed(target, partition)
    const errorCode = this.#refusalFor(partition, target)
    if (errorCode !== 0) return failed(target, errorCode)
    if (asReplica && !partition.replicas.includes(replicaId))
      return failed(target, (target.currentLeaderEpoch >= 0 ? errors.unknownLeaderEpoch : errors.notLeaderOrFollower).code)

    const { log, highWatermark } = partition
    const { fetchOffset, lastFetchedEpoch } = target
    const { logStartOffset, logEndOffset } = log
    const readableTo = this.#readableTo(partition)
    const read: PartitionRead<T> = {
      target,
      errorCode: 0,
      partition,
      highWatermark,
      lastStableOffset: log.lastStableOffset,
      logStartOffset,
      readableTo,
      records: nothing,
      recordsSize: 0,
      abortedTransactions: [],
      divergingEpoch: undefined,
      preferredReplica: undefined,
      isThrottled: false,
      done: undefined,
    }
    if (lastFetchedEpoch >= 0) {
      const { epoch, endOffset } = log.endOffsetForEpoch(lastFetchedEpoch)
      if (epoch < 0 || endOffset < 0 || fetchOffset < logStartOffset) return failed(target, errors.offsetOutOfRange.code)
      if (epoch < lastFetchedEpoch || endOffset < fetchOffset) {
        read.divergingEpoch = { epoch, endOffset }
        return read
      }
    }
    // A former leader may have fewer records than its consumers have read. After Apache's OFFSET_OUT_OF_RANGE they would start over.
    if (!asReplica && !partition.leading && fetchOffset > logEndOffset) return failed(target, errors.notLeaderOrFollower.code)
    if (fetchOffset < logStartOffset || fetchOffset > logEndOffset) return failed(target, errors.offsetOutOfRange.code)
    if (!acceptsZstd && log.config.compressionType === 'zstd') return failed(target, errors.unsupportedCompressionType.code)
    // Only for the first read: the request states what the follower had when it was sent.
    if (asReplica && !this.#hasWaited) partition.followerFetched(replicaId, target)
    read.preferredReplica = asReplica ? undefined : this.#options.preferredReplica(partition, fetchOffset)
    if (read.preferredReplica !== undefined || fetchOffset >= readableTo) return read
    if (asReplica && this.#mustThrottle(partition)) {
      read.isThrottled = true
      return read
    }
    const reading = log.read({
      offset: fetchOffset,
      maxBytes,
      minOneBatch,
      cutsFirstBatch: !wholeFirstBatch,
      upTo: readableTo,
      rangesBelow: acceptsRanges && !convert ? highWatermark : 0,
    })
    return reading instanceof Promise
      ? reading.then((outcome) => this.#withRecords(read, log, outcome))
      : this.#withRecords(read, log, reading)
  }
  #withRecords(read: PartitionRead<T>, log: PartitionLog, outcome: ReadOutcome): PartitionRead<T> {
    const { readCommitted, convert } = this.#options
    const { target } = read
    if (isRefused(outcome)) return failed(target, outcome.errorCode)
    read.records = outcome.range ? [outcome.range] : outcome.slices
    read.done = outcome.done
    read.recordsSize = outcome.size
    if (readCommitted && outcome.size > 0) read.abortedTransactions = log.abortedTransactions(target.fetchOffset, outcome.nextOffset)
    // A partial batch is not converted. Its head tells the client that the rest is missing.
    if (convert && outcome.nextOffset >= 0) {
      const converted = convert(outcome.slices, target.fetchOffset)
      if (typeof converted === 'number') return failed(target, converted)
      read.records = converted
    }
    return read
  }

  /** A throttled follower that is out of sync must not exceed its rate (KIP-73). */
  #mustThrottle(partition: Partition): boolean {
    const { leaderQuota, clock } = this.#services
    return (
      leaderQuota.isThrottled(partition.topic, partition.index) &&
      !partition.leader?.isr.includes(this.#options.replicaId) &&
      leaderQuota.isExceeded(clock.monotonic())
    )
  }
  /** Followers read everything that is written, consumers what is committed. */
  #readableTo({ log, highWatermark }: Partition): number {
    if (this.#asReplica) return log.logEndOffset
    return this.#options.readCommitted ? log.lastStableOffset : highWatermark
  }
}

function failed<T extends ReadTarget>(target: T, errorCode: number): PartitionRead<T> {
  return {
    target,
    errorCode,
    partition: undefined,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    readableTo: -1,
    records: nothing,
    recordsSize: 0,
    abortedTransactions: [],
    divergingEpoch: undefined,
    preferredReplica: undefined,
    isThrottled: false,
    done: undefined,
  }
}
/** Gives the memory of the records back. They are read again later. */
function release(read: PartitionRead): void {
  read.records = nothing
  read.done?.()
  read.done = undefined
}
