/**
 * Appends prepared batches to one topic, and repeats each until a broker has acknowledged it. Each partition has one batch in flight, which
 * keeps the order. With a producer id, a repeated batch is appended only once.
 */
import type { Host } from '../../host/host.ts'
import type { Retries } from '../../host/retries.ts'
import { errorByCode, errors, RefusedError, type KafkaError } from '../protocol/errors.ts'
import { Produce } from '../protocol/produce.ts'
import type { KafkaClient, TopicMetadata } from './client.ts'
import { UnsupportedVersionError } from './connection.ts'
import { ProducerIdentity, type BatchIdentity } from './producer-identity.ts'

interface ReadyBatch {
  readonly count: number
  seal(identity: BatchIdentity | undefined): Promise<Buffer>
}
interface BatchProducerOptions {
  readonly host: Host
  readonly client: KafkaClient
  readonly topic: string
  readonly acks: -1 | 0 | 1
  /** How long the broker may wait for other replicas, ms. */
  readonly requestTimeoutMs: number
  readonly retries: Retries
  /** The errors that the caller handles. After any other, the batch is sent again until an administrator has removed the cause. */
  readonly returned: readonly KafkaError[]
}
interface AppendOptions {
  /** The identity of a batch that an earlier process may have sent. */
  readonly identity?: BatchIdentity
  /** Awaited before the first attempt with an identity. From then on the broker may have the batch. */
  readonly onSending?: (identity: BatchIdentity) => Promise<void>
}
export interface Partitions {
  readonly count: number
  /** Those that have a leader. */
  readonly available: readonly number[]
}
const versionWithBatches = 3
/** The broker has lost its state of the producer, so it cannot recognize a repeated batch. */
const forgotten: readonly KafkaError[] = [errors.outOfOrderSequenceNumber, errors.unknownProducerId, errors.invalidProducerEpoch]
const metadataAgeMs = 60_000

export class BatchProducer {
  readonly #options: BatchProducerOptions
  readonly #identity: ProducerIdentity | undefined
  /** Resolves when the last turn of the partition is over, by partition. */
  readonly #turns = new Map<number, Promise<void>>()
  #topic: { metadata: TopicMetadata; since: number } | undefined

  constructor(options: BatchProducerOptions) {
    this.#options = options
    this.#identity = options.acks === 0 ? undefined : new ProducerIdentity(options.client)
  }
  /** Waits until the topic exists. Returns a refusal of `returned` instead. */
  async partitions(): Promise<Partitions | RefusedError> {
    const { host, retries } = this.#options
    const isFresh = this.#topic && host.clock.monotonic() - this.#topic.since <= metadataAgeMs
    const topic = isFresh ? this.#topic!.metadata : await retries.until(() => this.#orRefusal(this.#metadata(true)))
    if (topic instanceof RefusedError) return topic
    return {
      count: topic.partitions.length,
      available: topic.partitions.flatMap(({ leaderId, partitionIndex }) => (leaderId >= 0 ? [partitionIndex] : [])),
    }
  }
  /** A topic that was deleted is created again, if the cluster creates topics on demand. */
  async #metadata(refresh: boolean): Promise<TopicMetadata> {
    const { client, topic, host } = this.#options
    const metadata = await client.topic(topic, { allowAutoTopicCreation: true, refresh, callTimeoutMs: 0 })
    if (metadata !== this.#topic?.metadata) this.#topic = { metadata, since: host.clock.monotonic() }
    return metadata
  }
  async #orRefusal<T>(attempt: Promise<T>): Promise<T | RefusedError> {
    try {
      return await attempt
    } catch (error) {
      if (error instanceof RefusedError && this.#options.returned.includes(error.error)) return error
      throw error
    }
  }

  /** Runs `work` after all earlier work for the partition. Only it may call `append` for the partition. A failure fails all later turns. */
  inTurn<T>(partition: number, work: () => Promise<T>): Promise<T> {
    const turn = (this.#turns.get(partition) ?? Promise.resolve()).then(work)
    const over = turn.then(() => {})
    over.catch(() => {})
    this.#turns.set(partition, over)
    return turn
  }
  /**
   * Resolves with undefined when the partition has the batch. `gone`: the topic was created again with fewer partitions. `unknown`: the
   * broker does not know the given identity any more.
   */
  async append(
    partition: number,
    batch: ReadyBatch,
    { identity: given, onSending }: AppendOptions,
  ): Promise<RefusedError | 'gone' | 'unknown' | undefined> {
    const { client, topic, retries } = this.#options
    let identity = given
    const attempt = async (): Promise<'gone' | 'unknown' | undefined> => {
      if (partition >= (await this.#metadata(false)).partitions.length) return 'gone'
      if (!identity && this.#identity) {
        identity = await this.#identity.take(partition, batch.count)
        await onSending?.(identity)
      }
      const refusal = await this.#send(partition, await batch.seal(identity))
      if (!refusal) return undefined
      if (forgotten.includes(refusal.error)) {
        if (given) return 'unknown'
        this.#identity?.renew(partition)
        identity = undefined
      }
      throw refusal
    }
    const outcome = await retries.until(() =>
      this.#orRefusal(attempt()).catch((error: unknown) => {
        client.forget({ kind: 'leader', topic, partition })
        throw error
      }),
    )
    // The next batch must not leave a gap in the sequence.
    if (outcome && identity && !given) this.#identity?.renew(partition)
    return outcome
  }
  async #send(partition: number, records: Buffer): Promise<RefusedError | undefined> {
    const { client, topic, acks, requestTimeoutMs: timeoutMs } = this.#options
    const connection = await client.connectionTo({ kind: 'leader', topic, partition })
    const version = connection.versionOf(Produce)
    if (version < versionWithBatches)
      throw new UnsupportedVersionError(
        `the broker at ${connection.address} supports Produce only up to version ${version}; ${versionWithBatches} is needed (Kafka 0.11)`,
      )
    const request = { acks, timeoutMs, topicData: [{ name: topic, partitionData: [{ index: partition, records }] }] }
    if (acks === 0) return void connection.sendOnly(Produce, request, version)
    const answer = await connection.send(Produce, request, { version, timeoutMs: timeoutMs + 30_000 })
    const { errorCode = errors.unknownServerError.code, errorMessage } = answer.responses[0]?.partitionResponses[0] ?? {}
    if (errorCode === 0 || errorCode === errors.duplicateSequenceNumber.code) return undefined
    const { name, message } = errorByCode(errorCode)
    return new RefusedError(errorCode, `${topic}-${partition}: ${errorMessage ?? message} (${name})`)
  }
}
