/**
 * Leader elections on request, by configuration and by automatic balancing have the same results as with Apache's brokers, in a cluster of
 * three brokers, all Apache's or all Ottla's. Also tests the responses about a topic that is created automatically.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Api, RequestTo, ResponseOf } from '../../../src/kafka/protocol/api.ts'
import { AlterPartitionReassignments } from '../../../src/kafka/protocol/alter-partition-reassignments.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { ElectLeaders } from '../../../src/kafka/protocol/elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../../src/kafka/protocol/incremental-alter-configs.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import type { Fields } from '../../../src/wire/schema.ts'
import { askBroker } from './ask-broker.ts'
import { Brokers } from '../brokers.ts'
import { targetMake } from '../ensemble.ts'
import { until } from '../process.ts'
import { describeWith, unique } from '../programs.ts'
import { disposeOf, kafkaMaker, type Server } from '../target.ts'

const codes = {
  none: 0,
  unknownTopicOrPartition: 3,
  leaderNotAvailable: 5,
  notController: 41,
  preferredLeaderNotAvailable: 80,
  eligibleLeadersNotAvailable: 83,
  electionNotNeeded: 84,
}
const kinds = { preferred: 0, unclean: 1 }

describeWith(kafkaMaker === 'apache' ? ['apache'] : [], 'leaders are elected', () => {
  let brokers: Brokers
  // Broker 1 is the preferred leader of topics that must not move, and of too few others to trigger a balancing.
  const [still, moved, alone, unclean, byTopic, byCluster] = ['still', 'moved', 'alone', 'unclean', 'by-topic', 'by-cluster'].map((name) =>
    unique(name),
  )
  const atRisk = [unclean, byTopic, byCluster]
  beforeAll(async () => {
    brokers = await Brokers.start([targetMake], [kafkaMaker, kafkaMaker, kafkaMaker], {
      // Leaders must only move on request, not because a broker paused.
      sessionTimeoutMs: 30_000,
      config: {
        'auto.leader.rebalance.enable': true,
        'leader.imbalance.per.broker.percentage': 50,
        'leader.imbalance.check.interval.seconds': 1,
        'auto.create.topics.enable': true,
      },
    })
    // This broker is never stopped.
    await brokers.ruledBy(2)
    const create = (name: string, ...lists: number[][]) => ({
      name,
      numPartitions: -1,
      replicationFactor: -1,
      configs: [],
      assignments: lists.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    })
    const { topics } = await ask(brokers.server(2), CreateTopics, 7, {
      topics: [
        create(still, [1, 2], [1, 2], [1, 2], [2, 1]),
        create(moved, [3, 2]),
        create(alone, [3]),
        ...atRisk.map((topic) => create(topic, [3, 1])),
      ],
      timeoutMs: 60_000,
      validateOnly: false,
    })
    expect(topics.filter(({ errorCode }) => errorCode !== 0)).toEqual([])
    for (const topic of [still, moved, alone, ...atRisk])
      await until('all replicas are in sync', async () =>
        (await partitions(topic)).every(({ isrNodes, replicaNodes, leaderId }) => leaderId > 0 && isrNodes.length === replicaNodes.length),
      )
  })
  disposeOf(() => brokers?.servers ?? [])
  afterAll(async () => {
    await brokers?.dispose()
  })

  function ask<Q extends Fields, S extends Fields>(
    server: Server,
    api: Api<Q, S>,
    version: number,
    request: RequestTo<Api<Q, S>>,
  ): Promise<ResponseOf<Api<Q, S>>> {
    return askBroker(server, api, request, { version, timeoutMs: 120_000 })
  }
  /** `topic-partition code`, sorted. The topics have the names above. */
  async function elect(kind: number, partitions: Record<string, number[]> | null, { version = 2, at = 2 } = {}): Promise<string[]> {
    const answer = await ask(brokers.server(at), ElectLeaders, version, {
      electionType: kind,
      timeoutMs: 30_000,
      topicPartitions: partitions && Object.entries(partitions).map(([topic, indexes]) => ({ topic, partitions: indexes })),
    })
    return answer.replicaElectionResults
      .flatMap(({ topic, partitionResult }) => partitionResult.map(({ partitionId, errorCode }) => `${topic}-${partitionId} ${errorCode}`))
      .sort()
  }
  /** From the metadata of broker 2, because kafkajs does not return a topic without a leader. */
  async function partitions(topic: string) {
    const { topics } = await ask(brokers.server(2), Metadata, 12, { topics: [{ name: topic }], allowAutoTopicCreation: false })
    return topics[0].partitions.sort((one, other) => one.partitionIndex - other.partitionIndex)
  }
  const leaders = async (topic: string): Promise<number[]> => (await partitions(topic)).map(({ leaderId }) => leaderId)
  const led = (topic: string, ...by: number[]): Promise<boolean> =>
    until(`${topic} is led by ${by.join()}`, async () => (await leaders(topic)).join() === by.join())
  /** A new order of the same replicas: the leader stays, but is not the preferred one any more. */
  async function prefer(topic: string, partitionIndex: number, replicas: number[]): Promise<void> {
    const { errorCode, responses } = await ask(brokers.server(2), AlterPartitionReassignments, 0, {
      timeoutMs: 30_000,
      topics: [{ name: topic, partitions: [{ partitionIndex, replicas }] }],
    })
    expect([errorCode, responses[0].partitions[0].errorCode]).toEqual([0, 0])
    await until('the order is another', async () => (await partitions(topic))[partitionIndex].replicaNodes.join() === replicas.join())
  }

  test('a topic is created when a client requests its metadata, and the first response is LEADER_NOT_AVAILABLE', async () => {
    // The request may go to any broker, not only to the controller.
    for (const at of [2, 3]) {
      const topics = [{ name: unique('mentioned') }]
      const first = await ask(brokers.server(at), Metadata, 12, { topics, allowAutoTopicCreation: true })
      expect(first.topics.map(({ errorCode, partitions }) => [errorCode, partitions.length])).toEqual([[codes.leaderNotAvailable, 0]])
      await until(
        'it is there',
        async () => (await ask(brokers.server(at), Metadata, 12, { topics, allowAutoTopicCreation: true })).topics[0].errorCode === 0,
      )
    }
  })

  test('preferred elections of some and of all partitions return a code for each', async () => {
    await prefer(still, 2, [2, 1])
    expect(await elect(kinds.preferred, { [still]: [0, 2, 7], nobody: [0] })).toEqual(
      [
        `nobody-0 ${codes.unknownTopicOrPartition}`,
        `${still}-0 ${codes.electionNotNeeded}`,
        `${still}-2 ${codes.none}`,
        `${still}-7 ${codes.unknownTopicOrPartition}`,
      ].sort(),
    )
    await led(still, 1, 1, 2, 2)
    await prefer(still, 2, [1, 2])
    // Version 0 has only preferred elections. A request for all partitions returns only those that needed one.
    expect(await elect(kinds.preferred, null, { version: 0 })).toEqual([`${still}-2 ${codes.none}`])
    await led(still, 1, 1, 1, 2)
    expect(await elect(kinds.preferred, { [still]: [0] }, { at: 1 })).toEqual([`${still}-0 ${codes.notController}`])
    expect(await elect(kinds.unclean, { [still]: [0] })).toEqual([`${still}-0 ${codes.electionNotNeeded}`])
    expect(await elect(kinds.unclean, null)).toEqual([])
  })

  test('without a replica in sync, a partition has a leader only if an administrator, its topic or the cluster allows unclean elections', async () => {
    await brokers.server(1).stop()
    await until('broker 1 has left the ISRs', async () =>
      (await Promise.all(atRisk.map(partitions))).every(([{ isrNodes }]) => isrNodes.join() === '3'),
    )
    await brokers.server(3).stop()
    await brokers.revive(brokers.server(1))
    await led(moved, 2)
    for (const topic of atRisk) await led(topic, -1)
    const requested = { [moved]: [0], [alone]: [0], [unclean]: [0] }
    expect(await elect(kinds.preferred, requested)).toEqual(
      Object.keys(requested)
        .map((topic) => `${topic}-0 ${codes.preferredLeaderNotAvailable}`)
        .sort(),
    )
    expect(await elect(kinds.unclean, requested)).toEqual(
      [`${moved}-0 ${codes.electionNotNeeded}`, `${alone}-0 ${codes.eligibleLeadersNotAvailable}`, `${unclean}-0 ${codes.none}`].sort(),
    )
    await led(unclean, 1)
    expect(await leaders(byTopic)).toEqual([-1])
    const allow = (resourceType: number, resourceName: string) =>
      ask(brokers.server(2), IncrementalAlterConfigs, 1, {
        validateOnly: false,
        resources: [
          { resourceType, resourceName, configs: [{ name: 'unclean.leader.election.enable', configOperation: 0, value: 'true' }] },
        ],
      })
    expect((await allow(2, byTopic)).responses[0].errorCode).toBe(0)
    await led(byTopic, 1)
    expect(await leaders(byCluster)).toEqual([-1])
    expect((await allow(4, '')).responses[0].errorCode).toBe(0)
    await led(byCluster, 1)
    expect(await leaders(alone)).toEqual([-1])
  })

  test('leaderships return to preferred replicas automatically, on brokers above the limit only', async () => {
    // Broker 1 is back and has its leaderships again. Those of broker 2 have stayed.
    await led(still, 1, 1, 1, 2)
    await prefer(still, 2, [2, 1])
    expect(await elect(kinds.preferred, { [still]: [2] })).toEqual([`${still}-2 ${codes.none}`])
    await prefer(still, 2, [1, 2])
    await brokers.revive(brokers.server(3))
    await led(alone, 3)
    // At most half of the five partitions have another leader, so a later member of the ISR does not get its leadership back.
    await until(
      'broker 3 leads enough of what it is preferred for',
      async () => (await Promise.all([moved, alone, ...atRisk].map(leaders))).filter(([leader]) => leader === 3).length >= 3,
    )
    // Broker 2 leads one of the three partitions that prefer broker 1: too few for a balancing.
    expect(await leaders(still)).toEqual([1, 1, 2, 2])
  })
})
