/** Fetches record sets of many partitions from their leaders, as bytes. Each leader has at most one Fetch in flight. */
import type { Host } from '../../host/host.ts'
import { uuidZero } from '../../wire/schema.ts'
import { errorByCode, errors, RefusedError } from '../protocol/errors.ts'
import { Fetch } from '../protocol/fetch.ts'
import { CorruptBatchError } from '../records/corrupt-batch-error.ts'
import { batchesIn } from '../records/decode.ts'
import type { KafkaClient } from './client.ts'
import { ConnectionError } from './connection.ts'
import { byLeader, byTopic, earliest, latest, listOffsets, partitionName, type TopicPartition } from './offsets.ts'

export interface Position extends TopicPartition {
  offset: number
  /** The topic that the offset belongs to. If it was deleted and created again, the fetcher continues at the beginning of the new one. */
  topicId?: string
}
export interface FetcherOptions {
  host: Host
  client: KafkaClient
  readCommitted?: boolean
  /** Where to continue if the offset is not in the log: at the log's start, at its end, or nowhere (`poll` rejects). */
  offsetReset?: 'earliest' | 'latest' | 'none'
  maxWaitMs?: number
  minBytes?: number
  maxBytes?: number
  partitionMaxBytes?: number
  /** A poll returns whole batches with about this number of records, and keeps the others as they came. Default: no limit. */
  recordsMax?: number
  /** Called for errors after which the fetcher tries again, for a log line. */
  onTrouble?: (error: Error) => void
  /** Called when a position moves without a seek, because its offset is not in the log or its topic is a new one. */
  onReset?: (from: Position, to: Position) => void
}
export interface Fetched extends TopicPartition {
  /** Begins with the batch that contains the fetch offset. The last batch may be incomplete. */
  records: Buffer
  /** The requested offset. The caller skips the records before it. */
  fetchOffset: number
  highWatermark: number
  abortedTransactions: readonly { producerId: number; firstOffset: number }[]
}

const backoffMs = 200

export class Fetcher {
  readonly #options: FetcherOptions
  /** By partition name. */
  readonly #positions = new Map<string, Position>()
  /** The leaders with a request in flight. */
  readonly #flying = new Set<number>()
  readonly #landed: { names: readonly string[]; outcome: Fetched[] | Error }[] = []
  readonly #flyingNames = new Set<string>()
  #wake: () => void = () => {}
  #closed = false

  constructor(options: FetcherOptions) {
    this.#options = options
  }

  /** Sets the partitions to fetch and their offsets. Replaces all earlier ones. */
  assign(positions: readonly Position[]): void {
    this.#positions.clear()
    for (const position of positions) this.#positions.set(partitionName(position), { ...position })
  }
  /** Continues at this offset. Ignored for a partition that is not assigned. */
  seek(at: TopicPartition, offset: number): void {
    const position = this.#positions.get(partitionName(at))
    if (position) position.offset = offset
  }
  /** Drops the results of requests in flight. */
  close(): void {
    this.#closed = true
    this.#positions.clear()
  }
  get positions(): readonly Position[] {
    return [...this.#positions.values()]
  }

  /**
   * Returns the next record sets, or none after `waitMs`. Before the next poll, the caller seeks past the records that it has taken.
   * Rejects with a RefusedError that is not retriable, such as a missing authorization or, with `none`, an offset out of range.
   */
  async poll(waitMs: number): Promise<Fetched[]> {
    const { host } = this.#options
    const deadline = host.clock.monotonic() + waitMs
    for (;;) {
      const fetched = this.#take()
      if (fetched.length > 0) return fetched
      try {
        await this.#send()
      } catch (error) {
        await this.#trouble(error)
      }
      const leftMs = deadline - host.clock.monotonic()
      if (leftMs <= 0) return []
      if (this.#landed.length === 0) await this.#landing(leftMs)
    }
  }

  /** Returns the received record sets whose partition is still assigned and still at the fetch offset. */
  #take(): Fetched[] {
    const { recordsMax = Infinity } = this.#options
    const taken: Fetched[] = []
    for (let left = recordsMax; this.#landed.length > 0 && left > 0;) {
      const [{ names, outcome }] = this.#landed
      if (outcome instanceof Error && taken.length > 0) break
      const sets = outcome instanceof Error ? [] : outcome
      const one = sets.shift()
      if (!one) {
        this.#landed.shift()
        for (const name of names) this.#flyingNames.delete(name)
        if (outcome instanceof Error) throw outcome
        continue
      }
      const name = partitionName(one)
      const position = this.#positions.get(name)
      if (position?.offset !== one.fetchOffset) continue
      const { first, rest, count } = left === Infinity ? { first: one, rest: undefined, count: 0 } : divided(one, left)
      taken.push(first)
      left = rest ? 0 : left - count
      if (rest) sets.unshift(rest)
      // The partition moves to the end of the next request: a broker fills its response in the order of the request.
      this.#positions.delete(name)
      this.#positions.set(name, position)
    }
    return taken
  }
  /** Resolves when a Fetch has ended, or after `ms`. */
  #landing(ms: number): Promise<void> {
    return new Promise((done) => {
      const timer = this.#options.host.timers.set(ms, () => this.#wake())
      this.#wake = () => {
        timer.cancel()
        this.#wake = () => {}
        done()
      }
    })
  }

  async #send(): Promise<void> {
    const { client } = this.#options
    const idle = [...this.#positions.values()].filter((one) => !this.#flyingNames.has(partitionName(one)))
    if (idle.length === 0) return
    for (const [leader, partitions] of await byLeader(client, idle)) {
      if (this.#flying.has(leader)) continue
      const names = partitions.map(partitionName)
      for (const name of names) this.#flyingNames.add(name)
      this.#flying.add(leader)
      const landed = (outcome: Fetched[] | Error): void => {
        this.#flying.delete(leader)
        this.#landed.push({ names, outcome })
        this.#wake()
      }
      this.#fetch(
        leader,
        partitions.map((one) => ({ ...one })),
      ).then(landed, (error: Error) => {
        for (const one of partitions) client.forget({ kind: 'leader', ...one })
        this.#trouble(error).then(() => landed([]), landed)
      })
    }
  }
  async #trouble(error: unknown): Promise<void> {
    const passes = error instanceof ConnectionError || (error instanceof RefusedError && error.error.retriable)
    if (!passes) throw error
    if (this.#closed) return
    this.#options.onTrouble?.(error)
    await this.#options.host.timers.sleep(backoffMs)
  }

  async #fetch(leader: number, positions: Position[]): Promise<Fetched[]> {
    const {
      client,
      readCommitted = false,
      maxWaitMs = 500,
      minBytes = 1,
      maxBytes = 52_428_800,
      partitionMaxBytes = 1_048_576,
    } = this.#options
    const connection = await client.connectionTo({ kind: 'broker', id: leader })
    const topics = []
    let allHaveIds = true
    for (const [topic, list] of byTopic(positions)) {
      const { topicId } = await client.topic(topic)
      if (topicId === uuidZero) allHaveIds = false
      const outdated = list.filter((one) => one.topicId !== undefined && one.topicId !== topicId && topicId !== uuidZero)
      for (const position of outdated) await this.#reset(position, 'earliest', topicId)
      if (outdated.length > 0) return []
      topics.push({
        topic,
        topicId,
        partitions: list.map(({ partition, offset }) => ({ partition, fetchOffset: offset, partitionMaxBytes })),
      })
    }
    const version = connection.versionOf(Fetch, allHaveIds ? undefined : 12)
    const answer = await connection.send(
      Fetch,
      { maxWaitMs, minBytes, maxBytes, isolationLevel: readCommitted ? 1 : 0, topics },
      { version, timeoutMs: maxWaitMs + 30_000 },
    )
    if (answer.errorCode !== 0) throw new RefusedError(answer.errorCode)
    const fetched: Fetched[] = []
    for (const topicAnswer of answer.responses) {
      const topic = version >= 13 ? topics.find(({ topicId }) => topicId === topicAnswer.topicId)?.topic : topicAnswer.topic
      if (topic === undefined) continue
      for (const part of topicAnswer.partitions) {
        const at = { topic, partition: part.partitionIndex }
        const position = positions.find((one) => one.topic === topic && one.partition === at.partition)
        if (!position) continue
        if (part.errorCode === errors.offsetOutOfRange.code)
          await this.#reset(position, this.#options.offsetReset ?? 'latest', position.topicId)
        else if (part.errorCode !== 0) {
          client.forget({ kind: 'leader', ...at })
          throw new RefusedError(
            part.errorCode,
            `${partitionName(at)}: ${errorByCode(part.errorCode).message} (${errorByCode(part.errorCode).name})`,
          )
        } else if (part.records && part.records.length > 0)
          fetched.push({
            ...at,
            records: part.records,
            fetchOffset: position.offset,
            highWatermark: part.highWatermark,
            abortedTransactions: part.abortedTransactions ?? [],
          })
      }
    }
    return fetched
  }
  async #reset(from: Position, to: 'earliest' | 'latest' | 'none', topicId: string | undefined): Promise<void> {
    const { client, readCommitted = false, onReset } = this.#options
    const name = partitionName(from)
    if (to === 'none')
      throw new RefusedError(errors.offsetOutOfRange, `offset ${from.offset} of ${name} is not in the log, and auto.offset.reset is none`)
    const found = await listOffsets(client, [{ ...from, timestamp: to === 'earliest' ? earliest : latest }], { readCommitted })
    const position = this.#positions.get(name)
    if (position?.offset !== from.offset || position.topicId !== from.topicId) return
    position.offset = found.get(name) ?? from.offset
    if (topicId !== undefined) position.topicId = topicId
    onReset?.(from, position)
  }
}

/** Whole batches with at least `recordsMax` records, and the rest. */
function divided(fetched: Fetched, recordsMax: number): { first: Fetched; rest: Fetched | undefined; count: number } {
  const { records, abortedTransactions } = fetched
  let count = 0
  try {
    for (const batch of batchesIn(records)) {
      count += batch.isLegacy ? 1 : batch.recordCount
      const end = batch.at + batch.size
      // The list of aborted transactions only fits the whole.
      if (count < recordsMax || end >= records.length || abortedTransactions.length > 0) continue
      const rest = { ...fetched, records: records.subarray(end), fetchOffset: batch.nextOffset }
      return { first: { ...fetched, records: records.subarray(0, end) }, rest, count }
    }
  } catch (error) {
    // The consumer finds the same batch and reports it.
    if (!(error instanceof CorruptBatchError)) throw error
  }
  return { first: fetched, rest: undefined, count }
}
