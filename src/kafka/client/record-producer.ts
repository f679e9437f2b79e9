/**
 * Sends records in batches. Each leader has one request in flight, which respects every max.in.flight.requests.per.connection. The order
 * within a partition is kept, and memory is bounded.
 */
import type { Host } from '../../host/host.ts'
import type { KafkaClient, TopicMetadata } from './client.ts'
import { ConnectionError, UnsupportedVersionError } from './connection.ts'
import { partitionOfKey } from './partitioner.ts'
import { errorByCode, errors, RefusedError } from '../protocol/errors.ts'
import { Produce } from '../protocol/produce.ts'
import type { CodecName, CompressionLevels } from '../records/compression.ts'
import { encodeBatch } from '../records/encode.ts'
import type { NewRecord } from '../records/record.ts'
import { ProducerIdentity, type BatchIdentities, type BatchIdentity } from './producer-identity.ts'

/** Chooses the partition of a record. `available` has the partitions with a leader, or all if none has one. */
type Partitioner = (record: NewRecord, topic: { partitionCount: number; available: readonly number[] }) => number
/**
 * With `byKey`, the key selects the partition. Records without a key, and all records with `sticky`, go to one partition per batch.
 * `roundRobin` sends each record to the next partition, and `random` to any.
 */
export type Partitioning = 'byKey' | 'sticky' | 'roundRobin' | 'random' | Partitioner

export interface RecordProducerOptions extends Partial<ProducerSettings> {
  host: Host
  client: KafkaClient
  topic: string
  /** The producer's part in a transaction, in place of an identity of its own. */
  identities?: BatchIdentities
  /** Called for each record that could not be delivered. */
  onError: (record: NewRecord, error: Error) => void
  /** Called with the records of each batch that a broker has taken, and the place of the first. The offset is −1 if it is unknown. */
  onDelivered?: (records: readonly NewRecord[], at: { partition: number; offset: number }) => void
}
export interface ProducerSettings {
  acks: -1 | 0 | 1
  /** The broker appends a batch only once, even if it is sent again. */
  idempotent: boolean
  compression: CodecName
  compressionLevels: CompressionLevels
  partitioning: Partitioning
  /** A batch is sent when it has this size or age, or on `flush`. */
  batchSize: number
  lingerMs: number
  /** `send` waits while more bytes than this are queued. */
  bufferMemory: number
  /** How long the broker may wait for other replicas, ms. */
  requestTimeoutMs: number
  /** How long to wait for metadata of the topic, ms. */
  maxBlockMs: number
  maxRequestSize: number
  retries: number
  retryBackoffMs: number
  /** An older batch is not sent again, ms. */
  deliveryTimeoutMs: number
  /** How long the producer uses the number of partitions before it asks again, ms. */
  metadataMaxAgeMs: number
}
/** The defaults of Java's producer. */
const defaults: ProducerSettings = {
  acks: -1,
  idempotent: true,
  compression: 'none',
  compressionLevels: {},
  partitioning: 'byKey',
  batchSize: 16_384,
  lingerMs: 0,
  bufferMemory: 32 * 1024 * 1024,
  requestTimeoutMs: 30_000,
  maxBlockMs: 60_000,
  maxRequestSize: 1024 * 1024,
  retries: Infinity,
  retryBackoffMs: 100,
  deliveryTimeoutMs: 120_000,
  metadataMaxAgeMs: 300_000,
}
interface Batch {
  partition: number
  records: NewRecord[]
  size: number
  /** When the first record was added, monotonic ms. */
  since: number
  attempts: number
  /** Set when the batch is first sent, if the producer is idempotent. */
  identity: BatchIdentity | undefined
}
/** The estimated size of a record without its key, value and headers. */
const recordOverhead = 24
const versionWithBatches = 3
const versionWithZstd = 7

export class RecordTooLargeError extends Error {}

export class RecordProducer {
  readonly #options: RecordProducerOptions & ProducerSettings
  readonly #identities: BatchIdentities | undefined
  readonly #queues = new Map<number, Batch[]>()
  readonly #busyPartitions = new Set<number>()
  readonly #busyLeaders = new Set<number>()
  #topic: TopicMetadata | undefined
  #topicSince = 0
  #sticky = -1
  /** The number of records so far, for `roundRobin`. */
  #turn = 0
  #queued = 0
  #flushing = false
  #discarding = false
  #pumping = false
  #pumpAgain = false
  #lingering: { cancel(): void } | undefined
  #waiting: (() => void)[] = []

  constructor(options: RecordProducerOptions) {
    this.#options = { ...defaults, ...options }
    this.#identities = options.identities ?? (this.#options.idempotent ? new ProducerIdentity(options.client) : undefined)
  }

  /**
   * Queues a record and resolves when there is memory for the next one. Rejects if the topic's metadata is not available in time. With
   * `partition` the caller chooses it.
   */
  async send(record: NewRecord, partition?: number): Promise<void> {
    const { host, topic, maxRequestSize, bufferMemory, batchSize, onError } = this.#options
    const size = sizeOf(record)
    if (size > maxRequestSize) {
      onError(
        record,
        new RecordTooLargeError(
          `The message is ${size} bytes when serialized which is larger than ${maxRequestSize}, which is the value of the max.request.size configuration.`,
        ),
      )
      return
    }
    const { partitions } = await this.#metadata()
    const chosen = partition ?? this.#partitionFor(record)
    if (!partitions.some(({ partitionIndex }) => partitionIndex === chosen)) {
      onError(record, new Error(`topic ${topic} has no partition ${chosen}; it has ${partitions.length}`))
      return
    }
    const queue = this.#queues.get(chosen) ?? []
    this.#queues.set(chosen, queue)
    let batch = queue[queue.length - 1]
    const sealed = batch !== undefined && (batch.attempts > 0 || (queue.length === 1 && this.#busyPartitions.has(chosen)))
    if (batch === undefined || sealed || batch.size + size > batchSize) {
      batch = { partition: chosen, records: [], size: 0, since: host.clock.monotonic(), attempts: 0, identity: undefined }
      queue.push(batch)
    }
    batch.records.push(record.timestamp === undefined ? { ...record, timestamp: host.clock.now() } : record)
    batch.size += size
    this.#queued += size
    if (batch.size >= batchSize) this.#sticky = -1
    this.#pump()
    while (this.#queued > bufferMemory) await this.#progress()
  }
  /** Resolves when every queued record was delivered or passed to `onError`. */
  async flush(): Promise<void> {
    this.#flushing = true
    this.#pump()
    while (this.#queued > 0) await this.#progress()
    this.#flushing = false
  }

  /** Gives up all queued records, and resolves when no request is in flight. The producer cannot be used any more. */
  async discard(): Promise<void> {
    this.#discarding = true
    const error = new Error('the producer was told to discard its records')
    for (const queue of this.#queues.values())
      for (const batch of queue.slice()) if (!this.#busyPartitions.has(batch.partition) || batch !== queue[0]) this.#drop(batch, error)
    await this.flush()
  }

  async #metadata(): Promise<TopicMetadata> {
    const { client, host, topic, maxBlockMs, metadataMaxAgeMs } = this.#options
    const now = host.clock.monotonic()
    if (this.#topic && now - this.#topicSince < metadataMaxAgeMs) return this.#topic
    const isFirst = this.#topic === undefined
    this.#topicSince = now
    const requested = client.topic(topic, { allowAutoTopicCreation: true, refresh: !isFirst, callTimeoutMs: maxBlockMs })
    if (isFirst) return (this.#topic = await requested)
    // The topic may have more partitions now. Until the response arrives, records go to the known ones.
    requested.then(
      (found) => (this.#topic = found),
      () => {},
    )
    return this.#topic!
  }
  /** Selects by key. Records without one go to the same partition until its batch is full, which makes larger batches (KIP-480). */
  #partitionFor(record: NewRecord): number {
    const { key } = record
    const { partitioning, host } = this.#options
    const { partitions } = this.#topic!
    if (key !== null && partitioning === 'byKey') return partitionOfKey(typeof key === 'string' ? Buffer.from(key) : key, partitions.length)
    const available = partitions.filter(({ leaderId }) => leaderId >= 0)
    const among = available.length > 0 ? available : partitions
    if (typeof partitioning === 'function')
      return partitioning(record, {
        partitionCount: partitions.length,
        available: among.map(({ partitionIndex }) => partitionIndex),
      })
    if (partitioning === 'random') return among[host.random.below(among.length)].partitionIndex
    if (partitioning === 'roundRobin') return among[this.#turn++ % among.length].partitionIndex
    if (this.#sticky < 0) this.#sticky = among[host.random.below(among.length)].partitionIndex
    return this.#sticky
  }
  #progress(): Promise<void> {
    return new Promise((done) => this.#waiting.push(done))
  }

  #ready(batch: Batch, queue: readonly Batch[]): boolean {
    const { host, batchSize, lingerMs } = this.#options
    return (
      this.#flushing ||
      queue.length > 1 ||
      batch.attempts > 0 ||
      batch.size >= batchSize ||
      host.clock.monotonic() - batch.since >= lingerMs
    )
  }
  /** Sends the batches that are ready to all idle leaders. Called again after every change. */
  #pump(): void {
    if (this.#pumping) {
      this.#pumpAgain = true
      return
    }
    this.#pumping = true
    this.#pumpAgain = false
    this.#sendReady()
      .catch((error: Error) => {
        // Without metadata the leaders are unknown. The queued records are reported to `onError` and dropped.
        for (const queue of this.#queues.values())
          for (const batch of queue.slice()) if (!this.#busyPartitions.has(batch.partition)) this.#drop(batch, error)
      })
      .then(() => {
        this.#pumping = false
        if (this.#pumpAgain) this.#pump()
      })
  }
  async #sendReady(): Promise<void> {
    const { client, topic, host, lingerMs } = this.#options
    const byLeader = new Map<number, Batch[]>()
    let youngest = Infinity
    for (const [partition, queue] of this.#queues) {
      const batch = queue[0]
      if (!batch || this.#busyPartitions.has(partition)) continue
      if (!this.#ready(batch, queue)) {
        youngest = Math.min(youngest, batch.since + lingerMs - host.clock.monotonic())
        continue
      }
      const leader = await client.leaderOf(topic, partition).catch(() => undefined)
      if (leader === undefined) this.#awaitLeader(batch)
      if (leader === undefined || this.#busyLeaders.has(leader)) continue
      byLeader.set(leader, [...(byLeader.get(leader) ?? []), batch])
    }
    for (const [leader, batches] of byLeader) {
      this.#busyLeaders.add(leader)
      for (const { partition } of batches) this.#busyPartitions.add(partition)
      if (batches.some(({ partition }) => partition === this.#sticky)) this.#sticky = -1
      void this.#sendTo(leader, batches).finally(() => {
        this.#busyLeaders.delete(leader)
        for (const { partition } of batches) this.#busyPartitions.delete(partition)
        this.#pump()
      })
    }
    if (youngest < Infinity && !this.#lingering)
      this.#lingering = host.timers.set(Math.max(1, youngest), () => {
        this.#lingering = undefined
        this.#pump()
      })
  }
  /** Other partitions are sent meanwhile. The wait does not count as a retry. */
  #awaitLeader(batch: Batch): void {
    const { client, topic, host, deliveryTimeoutMs } = this.#options
    const { partition } = batch
    const leftMs = deliveryTimeoutMs - (host.clock.monotonic() - batch.since)
    this.#busyPartitions.add(partition)
    const leader = async (): Promise<number> => {
      // The topic may have been deleted, and created again with fewer partitions. Without a timeout, nothing else would end the wait.
      this.#topic = await client.topic(topic, { allowAutoTopicCreation: true, callTimeoutMs: 0 })
      const count = this.#topic.partitions.length
      if (partition < count || leftMs < Infinity) return client.leaderOf(topic, partition)
      this.#sticky = -1
      throw new Error(`topic ${topic} has no partition ${partition} any more; it has ${count}`)
    }
    client
      .retrying(`the leader of ${topic}-${partition}`, leader, leftMs)
      .catch((error: Error) => this.#drop(batch, error))
      .finally(() => {
        this.#busyPartitions.delete(partition)
        this.#pump()
      })
  }
  async #sendTo(leader: number, batches: readonly Batch[]): Promise<void> {
    try {
      const { client, topic, acks, requestTimeoutMs, compression, compressionLevels: levels } = this.#options
      const connection = await client.connectionTo({ kind: 'broker', id: leader })
      const version = connection.versionOf(Produce)
      if (version < versionWithBatches)
        throw new UnsupportedVersionError(
          `the broker at ${connection.address} supports Produce only up to version ${version}; the producer needs ${versionWithBatches} (Kafka 0.11)`,
        )
      if (compression === 'zstd' && version < versionWithZstd)
        throw new UnsupportedVersionError(
          `the broker at ${connection.address} does not support zstd (its Produce version is ${version}; zstd needs ${versionWithZstd})`,
        )
      const identities = this.#identities
      const transactionalId = identities?.transactionalId ?? null
      if (identities) {
        await identities.prepare(batches.map(({ partition }) => partition))
        for (const batch of batches) batch.identity ??= await identities.take(batch.partition, batch.records.length)
      }
      const partitionData = batches.map(({ partition, records, identity }) => ({
        index: partition,
        records: encodeBatch(records, { compression, levels, ...identity, isTransactional: transactionalId !== null }),
      }))
      const request = { transactionalId, acks, timeoutMs: requestTimeoutMs, topicData: [{ name: topic, partitionData }] }
      if (acks === 0) {
        connection.sendOnly(Produce, request, version)
        for (const batch of batches) this.#delivered(batch, -1)
        return
      }
      const answer = await connection.send(Produce, request, { version, timeoutMs: requestTimeoutMs + 30_000 })
      const parts = answer.responses[0]?.partitionResponses ?? []
      for (const batch of batches) {
        const part = parts.find(({ index }) => index === batch.partition)
        // The broker already appended this batch at an earlier attempt.
        if (part?.errorCode === 0 || part?.errorCode === errors.duplicateSequenceNumber.code) this.#delivered(batch, part.baseOffset)
        else
          await this.#failed(
            batch,
            new RefusedError(part?.errorCode ?? -1, part?.errorMessage ?? errorByCode(part?.errorCode ?? -1).message),
          )
      }
    } catch (error) {
      for (const batch of batches) if (this.#queues.get(batch.partition)?.includes(batch)) await this.#failed(batch, error as Error)
    }
  }
  async #failed(batch: Batch, error: Error): Promise<void> {
    const { host, client, topic, retries, retryBackoffMs, deliveryTimeoutMs } = this.#options
    const refusal = error instanceof RefusedError ? error.error : undefined
    if (this.#discarding) return this.#drop(batch, error)
    if ((refusal === errors.messageTooLarge || refusal === errors.recordListTooLarge) && batch.records.length > 1) return this.#split(batch)
    // The broker has lost its state of this producer. The batch gets a new identity.
    const isForgotten =
      batch.identity !== undefined &&
      this.#identities?.transactionalId === null &&
      (refusal === errors.outOfOrderSequenceNumber || refusal === errors.unknownProducerId)
    const again = error instanceof ConnectionError || refusal?.retriable === true || isForgotten
    if (!again || batch.attempts >= retries || host.clock.monotonic() - batch.since >= deliveryTimeoutMs) return this.#drop(batch, error)
    if (isForgotten) this.#renumber(batch)
    batch.attempts++
    client.forget({ kind: 'leader', topic, partition: batch.partition })
    await host.timers.sleep(retryBackoffMs)
  }
  #renumber(batch: Batch): void {
    if (batch.identity) this.#identities?.renew(batch.partition)
    batch.identity = undefined
  }
  /** The topic accepts only smaller batches. Both halves take the place of the whole batch in the queue. */
  #split(batch: Batch): void {
    if (batch.identity) this.#identities?.giveBack(batch.partition, batch.identity)
    batch.identity = undefined
    const middle = batch.records.length >> 1
    const halves = [batch.records.slice(0, middle), batch.records.slice(middle)].map((records) => ({
      ...batch,
      records,
      size: records.reduce((sum, record) => sum + sizeOf(record), 0),
    }))
    const queue = this.#queues.get(batch.partition)!
    queue.splice(queue.indexOf(batch), 1, ...halves)
  }
  #drop(batch: Batch, error: Error): void {
    this.#renumber(batch)
    for (const record of batch.records) this.#options.onError(record, error)
    this.#done(batch)
  }
  #delivered(batch: Batch, offset: number): void {
    this.#options.onDelivered?.(batch.records, { partition: batch.partition, offset })
    this.#done(batch)
  }
  #done(batch: Batch): void {
    const queue = this.#queues.get(batch.partition)!
    queue.splice(queue.indexOf(batch), 1)
    this.#queued -= batch.size
    for (const wake of this.#waiting.splice(0)) wake()
  }
}

function sizeOf({ key, value, headers = [] }: NewRecord): number {
  const length = (part: Uint8Array | string | null): number =>
    part === null ? 0 : typeof part === 'string' ? Buffer.byteLength(part) : part.length
  return headers.reduce((sum, header) => sum + length(header.key) + length(header.value) + 4, recordOverhead + length(key) + length(value))
}
