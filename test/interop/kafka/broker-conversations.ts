/** Sequences of requests about topics, logs and transactions, for a comparison of the responses of Apache's and Ottla's brokers. */
import type { Api, RequestTo, ResponseOf } from '../../../src/kafka/protocol/api.ts'
import { AddPartitionsToTxn } from '../../../src/kafka/protocol/add-partitions-to-txn.ts'
import { CreatePartitions } from '../../../src/kafka/protocol/create-partitions.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { DeleteRecords } from '../../../src/kafka/protocol/delete-records.ts'
import { DeleteTopics } from '../../../src/kafka/protocol/delete-topics.ts'
import { DescribeConfigs } from '../../../src/kafka/protocol/describe-configs.ts'
import { EndTxn } from '../../../src/kafka/protocol/end-txn.ts'
import { Fetch } from '../../../src/kafka/protocol/fetch.ts'
import { FindCoordinator } from '../../../src/kafka/protocol/find-coordinator.ts'
import { InitProducerId } from '../../../src/kafka/protocol/init-producer-id.ts'
import { ListOffsets } from '../../../src/kafka/protocol/list-offsets.ts'
import { Produce } from '../../../src/kafka/protocol/produce.ts'
import { TxnOffsetCommit } from '../../../src/kafka/protocol/txn-offset-commit.ts'
import { encodeBatch, type BatchOptions } from '../../../src/kafka/records/encode.ts'
import type { Fields } from '../../../src/wire/schema.ts'
import { until } from '../process.ts'

export type Ask = <Q extends Fields, S extends Fields>(
  api: Api<Q, S>,
  version: number,
  request: RequestTo<Api<Q, S>>,
) => Promise<ResponseOf<Api<Q, S>>>

/** The same for both brokers, and young enough for retention. */
const now = BigInt(Date.now())
const day = 86_400_000n

const topic = (name: string, configs: Record<string, string> = {}, numPartitions = 1) => ({
  name,
  numPartitions,
  replicationFactor: 1,
  assignments: [],
  configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
})
async function create(quiet: Ask, ...topics: ReturnType<typeof topic>[]): Promise<void> {
  await quiet(CreateTopics, 4, { topics, timeoutMs: 60_000 })
  for (const { name, numPartitions } of topics)
    for (let partitionIndex = 0; partitionIndex < numPartitions; partitionIndex++)
      await until(`${name} has a leader`, async () => {
        const request = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex, timestamp: -1n }] }] }
        return (await quiet(ListOffsets, 1, request)).topics[0].partitions[0].errorCode === 0
      })
}

interface Sent extends BatchOptions {
  partition?: number
  acks?: number
  keys?: readonly (string | null)[]
  size?: number
  timestamp?: bigint
  transactionalId?: string
  /** Changes the finished bytes. */
  damage?: (bytes: Buffer) => void
}
function producing(name: string, sent: Sent = {}): RequestTo<typeof Produce> {
  const { partition = 0, acks = -1, keys = ['k'], size = 10, timestamp = now, transactionalId = null, damage, ...options } = sent
  const records = Buffer.from(
    encodeBatch(
      keys.map((key) => ({ key, value: Buffer.alloc(size), timestamp })),
      options,
    ),
  )
  damage?.(records)
  return { transactionalId, acks, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: partition, records }] }] }
}

interface Wanted {
  topic: string
  partition?: number
  fetchOffset?: number
  partitionMaxBytes?: number
}
const fetching = (wanted: readonly Wanted[], more: Partial<RequestTo<typeof Fetch>> = {}): RequestTo<typeof Fetch> => ({
  maxWaitMs: 50,
  minBytes: 1,
  sessionEpoch: -1,
  rackId: '',
  forgottenTopicsData: [],
  ...more,
  topics: wanted.map(({ topic: name, partition = 0, fetchOffset = 0, partitionMaxBytes = 1 << 20 }) => ({
    topic: name,
    partitions: [{ partition, fetchOffset, partitionMaxBytes }],
  })),
})

export const brokerConversations: Record<string, (ask: Ask, other: Ask, quiet: Ask) => Promise<void>> = {
  async 'topics named twice, and topics that do not exist'(ask) {
    for (let version = 0; version <= 6; version++) {
      const [once, twice] = [`once-${version}`, `twice-${version}`]
      await ask(CreateTopics, version, { topics: [topic(once), topic(twice), topic(twice)], timeoutMs: 60_000 })
      await ask(CreateTopics, version, { topics: [topic(once), topic('a/b'), topic('')], timeoutMs: 60_000 })
    }
    for (let version = 0; version <= 3; version++)
      await ask(CreatePartitions, version, {
        topics: ['once-1', 'twice-1', 'twice-1', 'none'].map((name) => ({ name, count: 2 + version, assignments: null })),
        timeoutMs: 60_000,
        validateOnly: false,
      })
    for (let version = 1; version <= 5; version++)
      await ask(DeleteTopics, version, { topicNames: [`once-${version}`, `once-${version}`, 'none'], topics: [], timeoutMs: 60_000 })
  },
  async 'appends that are refused'(ask, _, quiet) {
    await create(quiet, topic('strict', { 'max.message.bytes': '1000', 'message.timestamp.after.max.ms': '3600000' }))
    await create(quiet, topic('compacted', { 'cleanup.policy': 'compact' }))
    for (const version of [3, 5, 7, 8, 9, 11]) {
      await ask(Produce, version, producing('strict'))
      await ask(Produce, version, producing('strict', { size: 2000 }))
      await ask(Produce, version, producing('strict', { timestamp: now + day }))
      await ask(Produce, version, producing('strict', { damage: (bytes) => void (bytes[bytes.length - 1] ^= 1) }))
      await ask(Produce, version, producing('strict', { acks: 2 }))
      await ask(Produce, version, producing('strict', { partition: 9 }))
      await ask(Produce, version, producing('compacted', { keys: ['k', null, null] }))
      await ask(Produce, version, producing('none'))
      // A new log start offset is part of most refusals.
      const partitions = [{ partitionIndex: 0, offset: -1 }]
      await ask(DeleteRecords, 2, { topics: [{ name: 'strict', partitions }], timeoutMs: 30_000 })
    }
  },
  async 'offsets by time'(ask, _, quiet) {
    await create(quiet, topic('timed'))
    for (const timestamp of [now, now + 1000n]) await quiet(Produce, 9, producing('timed', { timestamp }))
    for (let version = 0; version <= 9; version++)
      for (const timestamp of [now - day, now, now + 500n, now + day, -1n, -2n, -3n, -4n, -5n, -9n])
        await ask(ListOffsets, version, {
          replicaId: -1,
          topics: ['timed', 'none'].map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp, maxNumOffsets: 5 }] })),
        })
  },
  async 'fetches'(ask, _, quiet) {
    await create(quiet, topic('large', {}, 2), topic('idle'))
    for (const partition of [0, 0, 1, 1]) await quiet(Produce, 9, producing('large', { partition, size: 1500 }))
    for (const version of [4, 7, 11, 12]) {
      const both = [0, 1].map((partition) => ({ topic: 'large', partition, partitionMaxBytes: 1000 }))
      await ask(Fetch, version, fetching(both))
      await ask(Fetch, version, fetching([...both].reverse(), { maxBytes: 1000 }))
      await ask(Fetch, version, fetching([{ topic: 'idle' }, ...both]))
      await ask(Fetch, version, fetching([{ topic: 'idle' }, { topic: 'idle', partition: 9 }, { topic: 'none' }]))
      for (const fetchOffset of [2, 3, -1]) await ask(Fetch, version, fetching([{ topic: 'large', fetchOffset }], { isolationLevel: 1 }))
    }
    await ask(Fetch, 12, fetching([{ topic: 'large' }], { clusterId: 'another' }))
    const { sessionId } = await quiet(Fetch, 12, fetching([], { sessionEpoch: 0 }))
    await quiet(Fetch, 12, fetching([{ topic: 'large' }], { sessionId, sessionEpoch: 1 }))
    await ask(Fetch, 12, fetching([{ topic: 'large' }], { sessionId: 77, sessionEpoch: 5 }))
  },
  async 'partitions and groups of a transaction'(ask, _, quiet) {
    await create(quiet, topic('atomic'))
    const transactionalId = 'conversation'
    await until(
      'the coordinator is there',
      async () => (await quiet(FindCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] })).coordinators[0].errorCode === 0,
    )
    const { producerId, producerEpoch } = await until('a producer id', async () => {
      const answer = await quiet(InitProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 })
      return answer.errorCode === 0 && answer
    })
    for (let version = 0; version <= 3; version++) {
      for (const names of [['__consumer_offsets'], ['__consumer_offsets', 'atomic'], ['__transaction_state', 'none'], ['none', 'atomic']])
        await ask(AddPartitionsToTxn, version, {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
          v3AndBelowTopics: names.map((name) => ({ name, partitions: [0, 77] })),
        })
      const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }]
      await ask(TxnOffsetCommit, version, {
        transactionalId,
        groupId: '',
        producerId,
        producerEpoch,
        generationId: -1,
        memberId: '',
        topics: [{ name: 'atomic', partitions }],
      })
      await ask(EndTxn, version, { transactionalId, producerId, producerEpoch, committed: true })
    }
  },
  async 'configurations'(ask, _, quiet) {
    await create(quiet, topic('configured', { 'retention.ms': '1000', 'cleanup.policy': 'compact,delete' }))
    const ofTopic = ['retention.ms', 'cleanup.policy', 'segment.bytes']
    const ofBroker = ['log.retention.hours', 'num.io.threads', 'broker.id', 'ssl.key.password', 'log.cleaner.backoff.ms']
    for (let version = 0; version <= 4; version++)
      for (const includeSynonyms of version === 0 ? [false] : [false, true])
        for (const [resourceType, resourceName, configurationKeys] of [
          [2, 'configured', ofTopic],
          [2, 'none', ofTopic],
          [4, '1', ofBroker],
        ] as const)
          await ask(DescribeConfigs, version, { resources: [{ resourceType, resourceName, configurationKeys }], includeSynonyms })
  },
}
