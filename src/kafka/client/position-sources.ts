/** Sources of a consumer's partitions and positions: a single partition, or a consumer group. */
import type { Host } from '../../host/host.ts'
import { uuidZero } from '../../wire/schema.ts'
import { isTransient, type KafkaClient } from './client.ts'
import type { GroupMember } from './group-member.ts'
import { earliest, latest, listOffsets, partitionName, type TopicPartition } from './offsets.ts'
import type { Position, PositionSource } from './record-consumer.ts'

export type OffsetReset = 'earliest' | 'latest' | 'none'

/**
 * The first or last offsets of these partitions. With `readCommitted`, the last offset is that of the first open transaction, whose records
 * are still to be read.
 */
export async function endsOf(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  reset: 'earliest' | 'latest',
  readCommitted: boolean,
): Promise<Position[]> {
  if (partitions.length === 0) return []
  const found = await listOffsets(
    client,
    partitions.map((one) => ({ ...one, timestamp: reset === 'earliest' ? earliest : latest })),
    { readCommitted },
  )
  return partitions.map((one) => ({ ...one, offset: found.get(partitionName(one)) ?? 0 }))
}

interface SinglePartitionOptions {
  from: number | 'earliest' | 'latest'
  readCommitted: boolean
  createsTopics: boolean
}
/** One partition, from a given offset or an end of its log. It commits nothing. */
export class SinglePartition implements PositionSource {
  changed = true
  readonly #client: KafkaClient
  readonly #at: TopicPartition
  readonly #from: number | 'earliest' | 'latest'
  readonly #readCommitted: boolean
  readonly #createsTopics: boolean
  constructor(client: KafkaClient, at: TopicPartition, { from, readCommitted, createsTopics }: SinglePartitionOptions) {
    this.#client = client
    this.#at = at
    this.#from = from
    this.#readCommitted = readCommitted
    this.#createsTopics = createsTopics
  }
  async assign(): Promise<readonly Position[]> {
    await this.#client.topic(this.#at.topic, { allowAutoTopicCreation: this.#createsTopics })
    const positions =
      typeof this.#from === 'number'
        ? [{ ...this.#at, offset: this.#from }]
        : await endsOf(this.#client, [this.#at], this.#from, this.#readCommitted)
    this.changed = false
    return positions
  }
  async commit(): Promise<void> {}
  async close(): Promise<void> {}
}

interface GroupPositionsOptions {
  host: Host
  client: KafkaClient
  member: GroupMember
  /** Returns the topics to subscribe to. It is called again every `metadataMaxAgeMs`, and more often while a topic is missing. */
  topics: () => Promise<string[]>
  metadataMaxAgeMs: number
  reset: OffsetReset
  readCommitted: boolean
  createsTopics: boolean
  /**
   * Positions and commits name their topic by its id, so a topic that is deleted and created again is read from its beginning. Without
   * this, the old offset applies to the new topic, as with Apache's consumer.
   */
  followsTopicIds?: boolean
}
const topicIdPrefix = 'topic.id='
/** Time between two requests for a topic that does not exist yet. */
const missingTopicMs = 500

/** The partitions that a group assigns to its member, from their committed offsets. */
export class GroupPositions implements PositionSource {
  readonly #options: GroupPositionsOptions
  /** The subscribed topics and their numbers of partitions. If these change, the member joins again. */
  #seen = ''
  readonly #topicIds = new Map<string | null, string>()
  /** The topics that were deleted and created again while this consumer ran. */
  readonly #renewed = new Set<string | null>()
  #refreshAt = Infinity
  #refreshing = false
  #grown = false
  /** A topic is still being created. */
  #isIncomplete = false
  #failure: Error | undefined
  constructor(options: GroupPositionsOptions) {
    this.#options = options
  }
  get changed(): boolean {
    if (this.#failure) throw this.#failure
    const { host, member } = this.#options
    if (host.clock.monotonic() >= this.#refreshAt && !this.#refreshing) this.#refresh()
    return this.#grown || member.mustJoin
  }
  async assign(before: readonly Position[]): Promise<readonly Position[]> {
    const { client, member, topics, reset, readCommitted, followsTopicIds } = this.#options
    const names = await topics()
    this.#seen = await this.#shape(names)
    this.#grown = false
    const topicIds = new Map(this.#topicIds)
    const partitions = await member.join(names)
    this.#planRefresh()
    const known = new Map(before.map((one) => [partitionName(one), one]))
    for (const { metadata = '', topic, partition, offset } of partitions.length > 0 ? await member.commits(partitions) : []) {
      const topicId = followsTopicIds && metadata.startsWith(topicIdPrefix) ? metadata.slice(topicIdPrefix.length) : undefined
      known.set(partitionName({ topic, partition }), { topic, partition, offset, ...(topicId !== undefined && { topicId }) })
    }
    const without = partitions.filter((one) => !known.has(partitionName(one)))
    const isNew = ({ topic }: TopicPartition): boolean => this.#renewed.has(topic)
    const [fresh, others] = [without.filter(isNew), without.filter((one) => !isNew(one))]
    if (reset === 'none' && others.length > 0)
      throw new Error(`Undefined offset with no reset policy for partitions: [${others.map(partitionName).join(', ')}]`)
    return [
      ...partitions.flatMap((one) => known.get(partitionName(one)) ?? []),
      ...(await endsOf(client, fresh, 'earliest', readCommitted)),
      ...(await endsOf(client, others, reset === 'earliest' ? 'earliest' : 'latest', readCommitted)),
    ].map((one) => (topicIds.has(one.topic) ? { topicId: topicIds.get(one.topic), ...one } : one))
  }
  /** A failed request may mean that a topic has other partitions now. */
  doubt(): void {
    this.#refreshAt = Math.min(this.#refreshAt, this.#options.host.clock.monotonic() + missingTopicMs)
  }
  #refresh(): void {
    this.#refreshing = true
    this.#options
      .topics()
      .then((names) => this.#shape(names))
      .then(
        (shape) => (this.#grown = shape !== this.#seen),
        (error: Error) => {
          // While the cluster is away, nothing is known of its topics. The next refresh asks again.
          if (!isTransient(error)) this.#failure = error
        },
      )
      .finally(() => {
        this.#refreshing = false
        this.#planRefresh()
      })
  }
  #planRefresh(): void {
    const { host, metadataMaxAgeMs } = this.#options
    this.#refreshAt = host.clock.monotonic() + (this.#isIncomplete ? Math.min(missingTopicMs, metadataMaxAgeMs) : metadataMaxAgeMs)
  }
  async #shape(names: readonly string[]): Promise<string> {
    if (names.length === 0) return ''
    const { client, createsTopics, followsTopicIds } = this.#options
    const { topics } = await client.retrying('Metadata', () => client.metadata(names, { allowAutoTopicCreation: createsTopics }))
    this.#isIncomplete = topics.some(({ errorCode }) => errorCode !== 0)
    for (const { name, topicId } of followsTopicIds ? topics : []) {
      if (topicId === uuidZero) continue
      if ((this.#topicIds.get(name) ?? topicId) !== topicId) this.#renewed.add(name)
      this.#topicIds.set(name, topicId)
    }
    return topics
      .map(({ name, partitions }) => `${name}:${partitions.length}:${this.#topicIds.get(name)}`)
      .sort()
      .join()
  }
  async commit(positions: readonly Position[]): Promise<void> {
    await this.#options.member.commit(
      positions.map((one) => ({ ...one, metadata: one.topicId === undefined ? '' : topicIdPrefix + one.topicId })),
    )
  }
  close(): Promise<void> {
    return this.#options.member.leave()
  }
}
