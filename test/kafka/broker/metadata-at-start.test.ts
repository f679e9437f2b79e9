/** Responses about topics that are not in the broker's metadata yet, or are deleted during the request. */
import { expect, test } from 'vitest'
import { changeSetOf } from '../../../src/kafka/broker/controller-requests.ts'
import { Dispatcher } from '../../../src/kafka/broker/dispatch.ts'
import type { ConnectionFacts, Handler } from '../../../src/kafka/broker/handler.ts'
import { fetch } from '../../../src/kafka/broker/handlers/fetch.ts'
import { metadata } from '../../../src/kafka/broker/handlers/metadata.ts'
import { FetchSessions } from '../../../src/kafka/broker/fetch-sessions.ts'
import type { BrokerServices } from '../../../src/kafka/broker/services.ts'
import { MetadataCache } from '../../../src/kafka/metadata/metadata-cache.ts'
import { leaderDuringDelete } from '../../../src/kafka/metadata/partition-state.ts'
import type { Api } from '../../../src/kafka/protocol/api.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { errors } from '../../../src/kafka/protocol/errors.ts'
import { Fetch } from '../../../src/kafka/protocol/fetch.ts'
import { decodeResponse, encodeRequest } from '../../../src/kafka/protocol/headers.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import type { Encodable, Fields } from '../../../src/wire/schema.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { Brokers } from '../cluster/brokers.ts'
import { hostOn } from '../log/bench.ts'

const endpoints = [{ listener: 'PLAINTEXT', host: 'here', port: 9092, securityProtocol: 0 }]
const partition = {
  partitionIndex: 0,
  controllerEpoch: 1,
  leader: 1,
  leaderEpoch: 0,
  isr: [1],
  zkVersion: 0,
  replicas: [1],
  offlineReplicas: [],
}
const idOfT = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** A broker that knows what `cache` does. */
function started({
  autoCreate = undefined as ((names: string[]) => Promise<Map<string, number>>) | undefined,
  cache = new MetadataCache(),
} = {}) {
  const host = hostOn(new SimulatedDisk())
  const broker = {
    host,
    metadata: cache,
    clusterId: 'c',
    topics: { autoCreate },
    settings: { values: { 'auto.create.topics.enable': true } },
    quotas: { limits: () => false, amountMax: () => Infinity },
    fetchSessions: new FetchSessions({ slots: 0, freshId: () => 1 }),
    fetchMaxBytes: () => 1 << 20,
    replicas: { find: () => undefined },
  } as unknown as BrokerServices
  const dispatcher = new Dispatcher(broker, [metadata, fetch] as unknown as Handler[])
  const ask = async <Q extends Fields, S extends Fields>(api: Api<Q, S>, apiVersion: number, request: Encodable<Q>) => {
    const frame = Buffer.concat(encodeRequest(api, { apiVersion, correlationId: 1, clientId: null }, request)).subarray(4)
    const connection = {
      listener: 'PLAINTEXT',
      principalWithoutLogin: 'User:ANONYMOUS',
      onClosed: () => () => {},
    } as unknown as ConnectionFacts
    const begun = dispatcher.begin(frame, connection)
    if (begun.answer === undefined) await new Promise<void>((answered) => (begun.waiter = { answered }))
    const answer = begun.answer as Uint8Array[]
    return decodeResponse(api, apiVersion, Buffer.concat(answer).subarray(4)).response
  }
  const describe = async (...topics: string[]) => {
    const { topics: described } = await ask(Metadata, 8, {
      topics: topics.map((name) => ({ name })),
      allowAutoTopicCreation: autoCreate !== undefined,
    })
    return described.map(({ name, errorCode }) => [name, errorCode])
  }
  return { host, cache, ask, describe }
}

const told = (cache: MetadataCache, state: object) =>
  cache.apply(
    changeSetOf(
      {
        controllerId: 1,
        liveBrokers: [{ id: 1, rack: null, endpoints }],
        topicStates: [{ topicName: 't', topicId: idOfT, partitionStates: [state] }],
      } as unknown as Parameters<typeof changeSetOf>[0],
      cache,
    ),
  )

test('a Metadata request before the first UpdateMetadata waits for it', async () => {
  const { cache, describe } = started()
  const asked = describe('t')
  told(cache, partition)
  expect(await asked).toEqual([['t', 0]])
})

test('without a controller the response comes after three seconds', async () => {
  const { host, describe } = started()
  const asked = describe('t')
  host.pass(3_000)
  expect(await asked).toEqual([['t', errors.unknownTopicOrPartition.code]])
})

test('a consumer that still takes this broker for the leader is not told that the topic is gone', async () => {
  const { cache, ask } = started()
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }]
  const asked = ask(Fetch, 13, { maxWaitMs: 500, minBytes: 1, topics: [{ topicId: idOfT, partitions }] })
  told(cache, { ...partition, leader: 2 })
  expect((await asked).responses[0].partitions[0].errorCode).toBe(errors.notLeaderOrFollower.code)
})

test('a topic that is deleted while the request creates another one is described as it was before', async () => {
  const cache = new MetadataCache()
  told(cache, partition)
  const { describe } = started({
    cache,
    autoCreate: async (names) => {
      told(cache, { ...partition, leader: leaderDuringDelete })
      return new Map<string, number>(names.map((name) => [name, errors.leaderNotAvailable.code]))
    },
  })
  expect(await describe('t', 'new')).toEqual([
    ['t', 0],
    ['new', errors.leaderNotAvailable.code],
  ])
  expect(cache.topic('t')).toBeUndefined()
})

// The broker gives up after 30 seconds: the time-out of this test is shorter.
test('a controller whose topic never had a leader starts without waiting for one', { timeout: 28_000 }, async () => {
  const brokers = await Brokers.start([1])
  try {
    await brokers.createTopic('t', { replicas: [1] })
    const ofNobody = {
      name: 'nobody',
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds: [7] }],
      configs: [],
    }
    expect((await brokers.ask(1, CreateTopics, 7, { topics: [ofNobody], timeoutMs: 0, validateOnly: false })).topics[0].errorCode).toBe(
      errors.requestTimedOut.code,
    )
    await brokers.stop(1)
    await brokers.start(1)
    expect([...brokers.broker(1).services.metadata.topics()].map(({ name }) => name)).toEqual(['t'])
  } finally {
    await brokers.stopAll()
  }
})
