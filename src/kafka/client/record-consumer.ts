/**
 * Consumes records: a source (a group, a partition, ZooKeeper) provides the positions and a fetcher the record sets, which are decoded
 * here.
 */
import type { Host } from '../../host/host.ts'
import { ConnectionError } from './connection.ts'
import type { Fetched, Fetcher, Position } from './fetcher.ts'
import { partitionName, type TopicPartition } from './offsets.ts'
import { RefusedError } from '../protocol/errors.ts'
import { controlType, controlTypeOf } from '../records/control.ts'
import { batchesIn, recordsOf } from '../records/decode.ts'
import { CorruptBatchError } from '../records/corrupt-batch-error.ts'
import type { Record } from '../records/record.ts'

export interface ConsumedRecord {
  topic: string
  partition: number
  timestampType: 'CreateTime' | 'LogAppendTime' | undefined
  record: Record
}
export type { Position }
/** Provides the assigned partitions and the positions to begin at. */
export interface PositionSource {
  /** True before the first `assign`, and whenever `assign` must be called again. Throws if the consumer cannot continue. */
  readonly changed: boolean
  /** `before` has the consumer's positions, for partitions that it keeps and that have no committed offset. */
  assign(before: readonly Position[]): Promise<readonly Position[]>
  /** Stores the next offsets to read, if the source stores any. */
  commit(positions: readonly Position[]): Promise<void>
  /** Gives up the partitions. */
  close(): Promise<void>
}
interface RecordConsumerOptions {
  host: Host
  fetcher: Fetcher
  source: PositionSource
  readCommitted: boolean
  /** Time between automatic commits, ms. Undefined disables them. */
  autoCommitMs: number | undefined
  /** Called for a failed commit. The next commit repeats it. */
  onTrouble: (error: Error) => void
}
/** Consecutive records of one partition, and the offset to continue at after them. */
export interface Chunk extends TopicPartition {
  records: ConsumedRecord[]
  nextOffset: number
}
/** A corrupt batch is at the partition's position. The records before it were returned. */
export class UnreadableBatchError extends Error {
  override readonly name = 'UnreadableBatchError'
  readonly at: Position
  constructor(at: Position, cause: CorruptBatchError) {
    super(`${partitionName(at)}, offset ${at.offset}: ${cause.reason}`, { cause })
    this.at = at
  }
}
/** A poll checks at this interval whether the source has changed. */
const glanceMs = 250

export class RecordConsumer {
  readonly #options: RecordConsumerOptions
  #committedAt = 0

  constructor(options: RecordConsumerOptions) {
    this.#options = options
  }

  /** Gets new partitions from the source if it has changed. Returns whether it had. */
  async assign(): Promise<boolean> {
    const { source, fetcher, host } = this.#options
    if (!source.changed) return false
    await this.commit()
    const before = fetcher.positions
    // Until the new assignment is known, these partitions may belong to another consumer. Nothing may be committed for them.
    fetcher.assign([])
    fetcher.assign(await source.assign(before))
    this.#committedAt = host.clock.monotonic()
    return true
  }
  /**
   * Returns the next records, or none after `waitMs` or when the source has changed. Throws an UnreadableBatchError for a corrupt batch.
   */
  async poll(waitMs: number): Promise<Chunk[]> {
    const { host, fetcher, source, autoCommitMs } = this.#options
    const deadline = host.clock.monotonic() + waitMs
    for (;;) {
      if (autoCommitMs !== undefined && host.clock.monotonic() - this.#committedAt >= autoCommitMs) await this.commit()
      const leftMs = deadline - host.clock.monotonic()
      if (leftMs <= 0 || source.changed) return []
      const chunks = (await fetcher.poll(Math.min(leftMs, glanceMs))).map((one) => this.#decode(one))
      // Control batches and aborted transactions have no records to return. Continue after them.
      for (const chunk of chunks) if (chunk.records.length === 0) this.taken(chunk, chunk.nextOffset)
      const shown = chunks.filter(({ records }) => records.length > 0)
      if (shown.length > 0) return shown
    }
  }
  /** Tells the consumer that the caller has taken everything below `nextOffset`. */
  taken(at: TopicPartition, nextOffset: number): void {
    this.#options.fetcher.seek(at, nextOffset)
  }
  /**
   * Commits the position of every assigned partition, unless automatic commits are disabled. Partitions without new records are included: a
   * group without a committed offset begins at the end of the log next time and would skip the records written until then.
   */
  async commit(): Promise<void> {
    const { source, fetcher, autoCommitMs, host } = this.#options
    this.#committedAt = host.clock.monotonic()
    const { positions } = fetcher
    if (autoCommitMs === undefined || positions.length === 0) return
    try {
      await source.commit(positions)
    } catch (error) {
      // The next commit includes these partitions again.
      if (!(error instanceof ConnectionError) && !(error instanceof RefusedError && error.error.retriable)) throw error
      this.#options.onTrouble(error)
    }
  }

  /** Decodes the records before the first corrupt batch. Throws if there are none. */
  #decode(fetched: Fetched): Chunk {
    const { topic, partition, fetchOffset } = fetched
    const chunk: Chunk = { topic, partition, records: [], nextOffset: fetchOffset }
    try {
      this.#decodeInto(chunk, fetched)
    } catch (error) {
      if (!(error instanceof CorruptBatchError)) throw error
      if (chunk.nextOffset === fetchOffset) throw new UnreadableBatchError({ topic, partition, offset: fetchOffset }, error)
    }
    return chunk
  }
  #decodeInto(chunk: Chunk, { topic, partition, records: bytes, fetchOffset, abortedTransactions }: Fetched): void {
    const { readCommitted } = this.#options
    const aborted = [...abortedTransactions].sort((a, b) => a.firstOffset - b.firstOffset)
    const dropped = new Set<number>()
    for (const batch of batchesIn(bytes)) {
      if (batch.nextOffset <= fetchOffset) continue
      if (!batch.isLegacy && batch.computeCrc() !== batch.crc)
        throw new CorruptBatchError(batch.at, `checksum ${batch.crc} stored, ${batch.computeCrc()} computed`)
      const records = recordsOf(batch)
      while (readCommitted && aborted.length > 0 && aborted[0].firstOffset <= batch.lastOffset) dropped.add(aborted.shift()!.producerId)
      if (!batch.isLegacy && batch.isControl) {
        if (records.some(({ key }) => controlTypeOf(key) === controlType.abort)) dropped.delete(batch.producerId)
      } else if (batch.isLegacy || !batch.isTransactional || !dropped.has(batch.producerId)) {
        const timestampType = batch.magic === 0 ? undefined : batch.isLogAppendTime ? 'LogAppendTime' : 'CreateTime'
        for (const record of records) if (record.offset >= fetchOffset) chunk.records.push({ topic, partition, timestampType, record })
      }
      chunk.nextOffset = batch.nextOffset
    }
  }
}
