import { afterEach, expect, test } from 'vitest'
import { NoControllerError } from '../../../src/kafka/metadata/store-errors.ts'
import { errors } from '../../../src/kafka/protocol/errors.ts'
import { assigned } from '../../../src/kafka/metadata/topic-store.ts'
import { paths } from '../../../src/kafka/metadata/zookeeper/znode-paths.ts'
import { eventually } from '../../zookeeper/client/service.ts'
import { TestCluster, type TestMember } from './cluster.ts'

let cluster: TestCluster
afterEach(() => cluster?.stop())

/** A small generator, so that a failing run is one number. */
function chances(seed: number): (below: number) => number {
  let state = seed >>> 0
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 0x1_0000_0000) * below)
  }
}
const seeds = process.env.SEED
  ? [Number(process.env.SEED)]
  : Array.from({ length: Number(process.env.SEEDS ?? 6) }, (_, index) => index + 1)
const topicIds = (index: number): string => Buffer.alloc(16, index + 1).toString('base64url')

/**
 * Znodes of some topics and of the controller are edited, damaged and deleted while brokers come and go. All other topics keep their
 * leaders, new ones can be created, and there is one controller.
 */
test.each(seeds)('znodes that are damaged by hand affect only their own topics, seed %i', async (seed) => {
  const chance = chances(seed)
  cluster = await TestCluster.start()
  for (const id of [1, 2, 3]) await cluster.add(id)
  const zookeeper = () => [...cluster.members.values()][0].zookeeper
  const names = Array.from({ length: 8 }, (_, index) => `t${index}`)
  for (const [index, name] of names.entries())
    await zookeeper().createTopic(
      name,
      {
        topicId: topicIds(index),
        partitions: new Map([
          [0, assigned([1, 2, 3])],
          [1, assigned([3, 1, 2])],
        ]),
      },
      {},
    )
  const led = (name: string): boolean =>
    [...cluster.members.keys()].every((id) =>
      [0, 1].every((index) => cluster.members.has(cluster.broker(id).metadata.partition(name, index)?.leader ?? -1)),
    )
  await eventually('all topics are led', () => names.every(led))
  const [victims, healthy] = [names.slice(0, 4), names.slice(4)]
  const wrong = [
    '',
    'no json',
    '[]',
    '{}',
    '{"version":1,"partitions":7}',
    '{"partitions":{"0":["a"]}}',
    '{"partitions":{"-1":[1],"99999999999":[1]}}',
    '{"topic_id":"short","partitions":{"0":[1,2,3]}}',
    '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":99999999999,"isr":[1]}',
    '{"controller_epoch":1,"leader":77,"version":1,"leader_epoch":5,"isr":[77]}',
    '{"controller_epoch":1,"leader":1,"leader_epoch":1,"isr":"1"}',
    '{"version":1,"partitions":[{"topic":5}]}',
    '{"version":1,"partitions":[{"topic":"t5","partition":0,"replicas":["x"]}]}',
    '\u0000\u0001\ufffd',
  ]
  const spoil = async (path: string): Promise<void> => {
    const text = wrong[chance(wrong.length)]
    await zookeeper().run(async (zk) => {
      if (chance(6) === 0) await zk.delete(path).catch(() => undefined)
      else
        await zk.setData(path, text).catch(() =>
          zk.create(path, text).then(
            () => undefined,
            () => undefined,
          ),
        )
    })
  }
  for (let step = 0; step < 20; step++) {
    const victim = victims[chance(victims.length)]
    const places = [
      paths.topic(victim),
      paths.partitionState(victim, chance(2)),
      paths.reassignment,
      paths.preferredElection,
      `${paths.isrChanges}/isr_change_000000000${chance(10)}`,
      `${paths.logDirEvents}/log_dir_event_000000000${chance(10)}`,
      paths.deletedTopic(`nobody${chance(3)}`),
      paths.controller,
      paths.controllerEpoch,
      '/brokers/ids/damaged',
      '/brokers/topics/made by hand',
    ]
    await spoil(places[chance(places.length)])
    if (chance(3) > 0) continue
    const gone = 1 + chance(3)
    await cluster.remove(gone)
    // Also removes it from every ISR. Otherwise the controller would do that later, and overwrite the following change.
    const isOut = (name: string): boolean =>
      [...cluster.members.keys()].every((id) =>
        [0, 1].every((index) => !cluster.broker(id).metadata.partition(name, index)?.isr.includes(gone)),
      )
    await eventually('the rest goes on', () => healthy.every((name) => led(name) && isOut(name)))
    await cluster.add(gone)
    // The brokers of this test do not fetch, so the test restores the ISRs, which would become empty otherwise.
    for (const name of healthy)
      for (const index of [0, 1]) {
        const state = (await zookeeper().partitionState(name, index))!
        await zookeeper().run((zk) =>
          zk.setData(
            paths.partitionState(name, index),
            JSON.stringify({
              controller_epoch: state.controllerEpoch,
              leader: state.leader,
              version: 1,
              leader_epoch: state.leaderEpoch,
              isr: [state.leader, ...[1, 2, 3].filter((id) => id !== state.leader)],
            }),
          ),
        )
        await zookeeper().run((zk) =>
          zk.create(`${paths.isrChanges}/isr_change_`, JSON.stringify({ version: 1, partitions: [{ topic: name, partition: index }] }), {
            mode: 'persistentSequential',
          }),
        )
      }
    await eventually('the controller knows the ISRs', () =>
      healthy.every((name) => [0, 1].every((index) => cluster.broker(gone).metadata.partition(name, index)?.isr.length === 3)),
    )
  }
  await eventually(
    'there is one controller',
    () => [...cluster.members.values()].filter(({ controller }) => controller.isActive).length === 1,
  )
  await create('fresh', [[2, 3], [1]], topicIds(100))
  await eventually('a new topic is led', () => led('fresh'))
  expect(healthy.every(led)).toBe(true)
  expect(await zookeeper().run((zk) => zk.listChildren(paths.isrChanges))).toEqual([])
})

test('a topic that was damaged before the controller began works again when it is repaired', async () => {
  cluster = await TestCluster.start()
  const { zookeeper } = await cluster.add(1)
  await zookeeper.createTopic('t', { topicId: topicIds(0), partitions: new Map([[0, assigned([1])]]) }, {})
  await eventually('it is led', () => cluster.broker(1).metadata.partition('t', 0)?.leader === 1)
  const { leaderEpoch } = cluster.broker(1).metadata.partition('t', 0)!
  const good = (await zookeeper.run((zk) => zk.getData(paths.topic('t')))).data!
  await zookeeper.run((zk) => zk.setData(paths.topic('t'), '{"partitions":'))
  await cluster.remove(1)
  cluster.brokers.clear()
  const again = await cluster.add(1)
  expect(again.controller.isActive).toBe(true)
  expect(cluster.broker(1).metadata.topic('t')).toBeUndefined()
  await again.zookeeper.run((zk) => zk.setData(paths.topic('t'), good))
  await eventually('it is led again', () => cluster.broker(1).metadata.partition('t', 0)?.leader === 1)
  // The leader may have requested another ISR meanwhile. After a refusal it does not repeat that in the same epoch.
  expect(cluster.broker(1).metadata.partition('t', 0)?.leaderEpoch).toBe(leaderEpoch + 1)
})

const isLed = (topic: string) => (): boolean =>
  [...cluster.brokers.values()].every(({ metadata }) => cluster.members.has(metadata.partition(topic, 0)?.leader ?? -1))
const governors = (): number[] => [...cluster.members.values()].filter(({ controller }) => controller.isActive).map(({ id }) => id)
/** As soon as there is a controller. */
const create = (topic: string, replicas: number[][], topicId: string): Promise<void> =>
  eventually(`${topic} is created`, async () => {
    try {
      await cluster.members
        .get(3)!
        .zookeeper.createTopic(topic, { topicId, partitions: new Map(replicas.map((each, index) => [index, assigned(each)])) }, {})
      return true
    } catch (error) {
      if (!(error instanceof NoControllerError)) throw error
      return false
    }
  })
const textOf = async (path: string): Promise<string> => String((await cluster.members.get(3)!.zookeeper.run((zk) => zk.getData(path))).data)

/** Changes of the controller's znodes, and whether a new controller must be elected after them. */
const misdeeds: Record<string, { path: string; text?: string; isLasting?: boolean }> = {
  'the epoch is damaged': { path: paths.controllerEpoch, text: 'no number' },
  'the epoch is beyond 32 bits': { path: paths.controllerEpoch, text: '2147483647' },
  'the epoch is set back': { path: paths.controllerEpoch, text: '1' },
  'the epoch is deleted': { path: paths.controllerEpoch },
  '/controller is damaged': { path: paths.controller, text: '{"broker' },
  '/controller names another broker': {
    path: paths.controller,
    text: '{"version":2,"brokerid":3,"timestamp":"0","kraftControllerEpoch":-1}',
  },
  '/controller is deleted': { path: paths.controller },
  '/controller is a persistent znode without a valid owner': { path: paths.controller, text: 'damaged', isLasting: true },
  '/controller is a persistent znode of another broker': {
    path: paths.controller,
    text: '{"version":2,"brokerid":2,"timestamp":"0","kraftControllerEpoch":-1}',
    isLasting: true,
  },
}
test.each(Object.entries(misdeeds))(
  'when %s, there is one controller, all brokers obey it, and the next one has a higher epoch',
  { timeout: 60_000 },
  async (_, { path, text, isLasting }) => {
    cluster = await TestCluster.start()
    for (const id of [1, 2, 3]) await cluster.add(id)
    await create('before', [[1, 2, 3]], topicIds(1))
    await eventually('it is led', isLed('before'))
    // There were several controllers already, so the restored epoch is lower than the one that brokers know.
    await cluster.members.get(3)!.zookeeper.run((zk) => zk.delete(paths.controller))
    await eventually('another epoch is obeyed', () => cluster.broker(3).controllerEpoch === 2)
    const [old] = governors()
    await cluster.members.get(3)!.zookeeper.run(async (zk) => {
      if (isLasting || text === undefined) await zk.delete(path)
      if (isLasting) await zk.create(path, text).catch(() => undefined)
      else if (text !== undefined) await zk.setData(path, text)
    })
    await create('afterwards', [[3, 2]], topicIds(2))
    await eventually('a new topic is led', isLed('afterwards'))
    await eventually('there is a controller', () => governors().length === 1)
    // A controller that has lost its epoch must resign.
    const [now] = governors()
    await eventually('/controller names it', async () => (await textOf(paths.controller).catch(() => '')).includes(`"brokerid":${now}`))
    const epochs = [...cluster.brokers.values()].map(({ controllerEpoch }) => controllerEpoch)
    expect(Math.min(...epochs)).toBe(Math.max(...epochs))
    if (path === paths.controllerEpoch) expect(epochs[0]).toBeGreaterThan(2)
    const gone = old === 3 ? 2 : old
    await cluster.lose(gone)
    await create('at-last', [[3, 1]], topicIds(3))
    await eventually('all brokers obey the next controller', isLed('at-last'))
    expect(Number(await textOf(paths.controllerEpoch))).toBe(cluster.broker(3).controllerEpoch)
  },
)
/** Brokers 1, 2 and 3, and a topic with one partition on 2 and 3. Returns the ZooKeeper connection of the last broker. */
async function three(topic: string, topicId: string): Promise<TestMember> {
  cluster = await TestCluster.start()
  for (const id of [1, 2, 3]) await cluster.add(id)
  await create(topic, [[2, 3]], topicId)
  await eventually('it is led', isLed(topic))
  return cluster.members.get(3)!
}

test('the next controller treats a broker with a damaged registration as absent until it is repaired', { timeout: 60_000 }, async () => {
  cluster = await TestCluster.start()
  for (const id of [1, 2, 3]) await cluster.add(id)
  await create('t', [[2, 3]], topicIds(4))
  const leaderIs = (id: number) => (): boolean => cluster.broker(3).metadata.partition('t', 0)?.leader === id
  await eventually('it is led', leaderIs(2))
  const { zookeeper } = cluster.members.get(3)!
  const good = (await zookeeper.run((zk) => zk.getData(paths.broker(2)))).data!
  // Apache's brokers do not check their registrations.
  await cluster.members.get(2)!.registrar.stop()
  await zookeeper.run((zk) => zk.setData(paths.broker(2), 'damaged'))
  expect(cluster.broker(3).metadata.brokers.has(2)).toBe(true)
  await cluster.lose(1)
  await eventually('another leads', leaderIs(3))
  expect(cluster.broker(3).metadata.brokers.has(2)).toBe(false)
  await zookeeper.run((zk) => zk.setData(paths.broker(2), good))
  await eventually('it is back', () => cluster.broker(3).metadata.brokers.has(2) && cluster.broker(2).metadata.brokers.size === 2)
})

test('a partition state that was damaged before the controller began works again when it is repaired', { timeout: 60_000 }, async () => {
  const { zookeeper } = await three('t', topicIds(5))
  const good = (await zookeeper.run((zk) => zk.getData(paths.partitionState('t', 0)))).data!
  await zookeeper.run((zk) => zk.setData(paths.partitionState('t', 0), '{"controller_epoch":'))
  await cluster.lose(1)
  await eventually('there is another controller', () => governors().length === 1)
  // The next controller does not know the leader. Its metadata does not contain the topic.
  const [governor] = governors()
  const laterThan = cluster.broker(3).partitions('LeaderAndIsr').length
  await zookeeper.run((zk) => zk.setData(paths.partitionState('t', 0), good))
  await eventually('its replicas receive it', () => cluster.broker(3).partitions('LeaderAndIsr').length > laterThan)
  await eventually(
    'and of its state of now',
    async () => (await zookeeper.partitionState('t', 0))?.partitionEpoch === cluster.broker(3).metadata.partition('t', 0)?.partitionEpoch,
  )
  expect(await propose(governor, 't', 0, [2])).toBe(0)
})

test(
  'partition states that were changed by hand are all written again, whichever leader sends the first request',
  { timeout: 60_000 },
  async () => {
    cluster = await TestCluster.start()
    for (const id of [1, 2, 3]) await cluster.add(id)
    const indexes = [0, 1, 2, 3, 4]
    await create(
      't',
      indexes.map((index) => (index % 2 ? [3, 2] : [2, 3])),
      topicIds(9),
    )
    await eventually('it is led', () =>
      indexes.every((index) => cluster.members.has(cluster.broker(3).metadata.partition('t', index)?.leader ?? -1)),
    )
    const [governor] = governors()
    const { zookeeper } = cluster.members.get(3)!
    const epochs = indexes.map((index) => cluster.broker(3).metadata.partition('t', index)!.leaderEpoch)
    for (const index of indexes) await zookeeper.run((zk) => zk.setData(paths.partitionState('t', index), 'no json'))
    // Concurrently: the second request arrives before the first response is sent.
    expect(await Promise.all(indexes.map((index) => propose(governor, 't', index, [index % 2 ? 3 : 2])))).not.toContain(0)
    await eventually('the next epochs are known', () =>
      indexes.every((index) => cluster.broker(3).metadata.partition('t', index)?.leaderEpoch === epochs[index] + 1),
    )
  },
)

test.each([paths.isrChanges, paths.logDirEvents, paths.deletedTopics, paths.brokers])(
  'when %s is deleted, brokers register again and the next controller begins',
  { timeout: 60_000 },
  async (path) => {
    const { zookeeper } = await three('before', topicIds(10))
    await zookeeper.run((zk) => zk.deleteTree(path))
    await zookeeper.run((zk) => zk.delete(paths.controller))
    await eventually('there is a controller', () => governors().length === 1)
    await eventually('all are registered', async () => (await zookeeper.brokerIds()).join() === '1,2,3')
    await eventually('and known to each other', () => [1, 2, 3].every((id) => cluster.broker(id).metadata.brokers.size === 3))
    await create('afterwards', [[3, 1]], topicIds(11))
    await eventually('both are led', () => isLed('before')() && isLed('afterwards')())
  },
)

test(
  'a topic whose id was changed by hand before the controller began, so that brokers refuse it, has leaders again when the id is restored',
  { timeout: 60_000 },
  async () => {
    const { zookeeper } = await three('t', topicIds(12))
    const good = (await zookeeper.run((zk) => zk.getData(paths.topic('t')))).data!
    for (const broker of cluster.brokers.values()) broker.errors.set('t-0', errors.inconsistentTopicId.code)
    await zookeeper.run((zk) =>
      zk.setData(paths.topic('t'), JSON.stringify({ ...(JSON.parse(String(good)) as object), topic_id: topicIds(13) })),
    )
    const reported = (): number => cluster.broker(2).partitions('LeaderAndIsr').length
    const before = reported()
    await cluster.lose(1)
    await eventually('the next controller announces it', () => reported() > before)
    for (const broker of cluster.brokers.values()) broker.errors.clear()
    const { leaderEpoch } = (await zookeeper.partitionState('t', 0))!
    await zookeeper.run((zk) => zk.setData(paths.topic('t'), good))
    await eventually('all know it by its id, in the next epoch', () =>
      [2, 3].every((id) => {
        const { metadata } = cluster.broker(id)
        return metadata.topic('t')?.topicId === topicIds(12) && (metadata.partition('t', 0)?.leaderEpoch ?? 0) > leaderEpoch
      }),
    )
  },
)

test.each<[string, string | undefined]>([
  ['deleted', undefined],
  ['set back', '{"controller_epoch":1,"leader":2,"version":1,"leader_epoch":0,"isr":[2,3]}'],
  ['left without an ISR', '{"controller_epoch":1,"leader":3,"version":1,"leader_epoch":99,"isr":[]}'],
  ['given an ISR with unknown brokers', '{"controller_epoch":1,"leader":3,"version":1,"leader_epoch":99,"isr":[77,3]}'],
])(
  'a partition state that is %s before a controller begins is restored from the brokers, with the next epoch',
  { timeout: 60_000 },
  async (_, text) => {
    const { zookeeper } = await three('t', topicIds(14))
    const leaderOf = (): number | undefined => cluster.broker(3).metadata.partition('t', 0)?.leader
    // Only broker 3 is in sync. It leads in the second epoch.
    const [first] = governors()
    expect(first).toBe(1)
    expect(await propose(first, 't', 0, [2])).toBe(0)
    expect(await propose(first, 't', 0, [2, 3])).toBe(0)
    await cluster.remove(2)
    await eventually('3 leads', () => leaderOf() === 3)
    await cluster.add(2)
    await eventually(
      '2 is known again, and knows that 3 leads',
      () => cluster.broker(3).metadata.brokers.has(2) && cluster.broker(2).metadata.partition('t', 0)?.leader === 3,
    )
    const { leaderEpoch } = (await zookeeper.partitionState('t', 0))!
    expect(leaderEpoch).toBeGreaterThan(0)
    const path = paths.partitionState('t', 0)
    await zookeeper.run((zk) => (text === undefined ? zk.delete(path) : zk.setData(path, text).then(() => undefined)))
    await cluster.lose(1)
    await eventually('the next epoch is known', () =>
      [2, 3].every((id) => (cluster.broker(id).metadata.partition('t', 0)?.leaderEpoch ?? 0) > leaderEpoch),
    )
    expect(await zookeeper.partitionState('t', 0)).toMatchObject({ leader: 3, isr: [3] })
  },
)

test(
  'a partition that was assigned to missing brokers before the controller began has a leader again when the assignment is restored',
  { timeout: 60_000 },
  async () => {
    const { zookeeper } = await three('t', topicIds(16))
    const path = paths.topic('t')
    const good = (await zookeeper.run((zk) => zk.getData(path))).data!
    const { leaderEpoch } = (await zookeeper.partitionState('t', 0))!
    await zookeeper.run((zk) => zk.setData(path, JSON.stringify({ ...(JSON.parse(String(good)) as object), partitions: { 0: [77, 78] } })))
    await cluster.lose(1)
    await eventually('there is another controller', () => governors().length === 1)
    // The response arrives when the election has started.
    await cluster.members.get(governors()[0])!.controller.electLeaders('preferred', [])
    await zookeeper.run((zk) => zk.setData(path, good))
    await eventually('it is led in the next epoch', () =>
      [2, 3].every((id) => {
        const found = cluster.broker(id).metadata.partition('t', 0)
        return found?.leader === 2 && found.leaderEpoch > leaderEpoch
      }),
    )
  },
)

test.each([
  ['deleted by hand', true],
  ['emptied by hand before a controller began', false],
])(
  "a topic that is %s, and restored with a state of an earlier epoch, continues with the controller's last state in the next epoch",
  { timeout: 60_000 },
  async (_, isDeleted) => {
    const { zookeeper } = await three('t', topicIds(15))
    const [path, top] = [paths.partitionState('t', 0), paths.topic('t')]
    const [topic, early] = await Promise.all([top, path].map(async (each) => (await zookeeper.run((zk) => zk.getData(each))).data!))
    expect(JSON.parse(String(early))).toMatchObject({ leader: 2, isr: [2, 3] })
    expect(governors()).toEqual([1])
    // Since then, only broker 3 is in sync, and it leads.
    await cluster.remove(2)
    const reported = () => [...cluster.members.keys()].map((id) => cluster.broker(id).metadata.partition('t', 0)!)
    await eventually('3 leads', () => reported().every(({ leader }) => leader === 3))
    await cluster.add(2)
    await eventually('all know that', () => reported().every(({ leader }) => leader === 3))
    const { leaderEpoch } = (await zookeeper.partitionState('t', 0))!
    expect(leaderEpoch).toBeGreaterThan(0)
    if (isDeleted) {
      await zookeeper.run((zk) => zk.deleteTree(top))
      const isForgotten = async () =>
        (await cluster.members.get(1)!.controller.electLeaders('preferred', [{ topic: 't', partition: 0 }]))?.[0].errorCode ===
        errors.unknownTopicOrPartition.code
      await eventually('the controller has no such topic', isForgotten)
      await zookeeper.run((zk) =>
        zk.multi(
          [
            [top, topic],
            [paths.partitions('t'), ''],
            [paths.partition('t', 0), ''],
            [path, early],
          ].map(([at, data]) => ({ op: 'create', path: String(at), data })),
        ),
      )
    } else {
      await zookeeper.run((zk) => zk.setData(top, JSON.stringify({ ...(JSON.parse(String(topic)) as object), partitions: {} })))
      await zookeeper.run((zk) => zk.setData(path, early))
      await cluster.lose(1)
      await eventually('there is another controller', () => governors().length === 1)
      await zookeeper.run((zk) => zk.setData(top, topic))
    }
    await eventually('3 leads in the next epoch', () => reported().every((each) => each.leader === 3 && each.leaderEpoch > leaderEpoch))
    expect(await zookeeper.partitionState('t', 0)).toMatchObject({ leader: 3, isr: [3] })
  },
)

test(
  "partitions that were removed from a topic's znode before the controller began have leaders again when they are restored",
  { timeout: 60_000 },
  async () => {
    cluster = await TestCluster.start()
    for (const id of [1, 2, 3]) await cluster.add(id)
    await create(
      't',
      [
        [2, 3],
        [3, 2],
        [1, 3],
      ],
      topicIds(8),
    )
    await eventually('it is led', () =>
      [0, 1, 2].every((index) => cluster.members.has(cluster.broker(3).metadata.partition('t', index)?.leader ?? -1)),
    )
    const { zookeeper } = cluster.members.get(3)!
    const good = (await zookeeper.run((zk) => zk.getData(paths.topic('t')))).data!
    await zookeeper.run((zk) => zk.setData(paths.topic('t'), JSON.stringify({ ...(JSON.parse(String(good)) as object), partitions: {} })))
    await cluster.lose(1)
    await eventually('there is another controller', () => governors().length === 1)
    const [governor] = governors()
    await zookeeper.run((zk) => zk.setData(paths.topic('t'), good))
    const leaderOf = (index: number) => cluster.broker(3).metadata.partition('t', index)?.leader
    await eventually(
      'whose leader died has another one',
      async () => (await zookeeper.partitionState('t', 2))?.leader === 3 && leaderOf(2) === 3,
    )
    // The other partitions are unchanged.
    expect([0, 1].map(leaderOf)).toEqual([2, 3])
    expect(await propose(governor, 't', 1, [3])).toBe(0)
  },
)

/**
 * The leader requests another ISR. Returns the error code. `known`: the state that the leader knows, if it differs from the current one.
 */
async function propose(
  governor: number,
  topic: string,
  index: number,
  isr: readonly number[],
  known: { leader: number; leaderEpoch: number; partitionEpoch: number } = cluster.broker(3).metadata.partition(topic, index)!,
): Promise<number> {
  const { controller, zookeeper } = cluster.members.get(governor)!
  const { leader, leaderEpoch, partitionEpoch } = known
  const answer = await controller.alterPartition(
    {
      brokerId: leader,
      brokerEpoch: (await zookeeper.broker(leader))!.epoch,
      topics: [
        {
          topicName: '',
          topicId: (await zookeeper.topic(topic))!.topicId!,
          partitions: [
            {
              partitionIndex: index,
              leaderEpoch,
              newIsr: [],
              newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: -1n })),
              leaderRecoveryState: 0,
              partitionEpoch,
            },
          ],
        },
      ],
    },
    3,
  )
  return answer.errorCode || answer.topics[0].partitions[0].errorCode
}

test.each<[string, string | undefined]>([
  ['damaged', 'no json'],
  ['given to another leader by hand', '{"controller_epoch":1,"leader":77,"version":1,"leader_epoch":5,"isr":[77]}'],
  ['deleted', undefined],
])(
  'a partition state that is %s is written again when its leader next changes the ISR, with the next leader epoch',
  { timeout: 60_000 },
  async (_, text) => {
    const { zookeeper } = await three('t', topicIds(6))
    const [governor] = governors()
    const epoch = cluster.broker(3).metadata.partition('t', 0)!.leaderEpoch
    await zookeeper.run(async (zk) => {
      if (text === undefined) await zk.delete(paths.partitionState('t', 0))
      else await zk.setData(paths.partitionState('t', 0), text)
    })
    expect(await propose(governor, 't', 0, [2])).not.toBe(0)
    await eventually('the next epoch is known', () => cluster.broker(3).metadata.partition('t', 0)?.leaderEpoch === epoch + 1)
    expect(await zookeeper.partitionState('t', 0)).toMatchObject({ leader: 2, isr: [2, 3], leaderEpoch: epoch + 1 })
    expect(await propose(governor, 't', 0, [2])).toBe(0)
    expect(await zookeeper.partitionState('t', 0)).toMatchObject({ leader: 2, isr: [2], leaderEpoch: epoch + 1 })
  },
)

test(
  'a partition state that was missing when the controller began, and is restored, applies when its leader sends its next request',
  { timeout: 60_000 },
  async () => {
    const { zookeeper } = await three('t', topicIds(7))
    const path = paths.partitionState('t', 0)
    await zookeeper.run((zk) => zk.delete(path))
    const [old] = governors()
    expect(old).toBe(1)
    await cluster.lose(1)
    await eventually(
      'the next controller has made it anew',
      async () => (await zookeeper.partitionState('t', 0).catch(() => undefined)) !== undefined,
    )
    await eventually('there is another controller', () => governors().length === 1)
    await zookeeper.run((zk) => zk.setData(path, '{"controller_epoch":1,"leader":3,"version":1,"leader_epoch":9,"isr":[3]}'))
    const [governor] = governors()
    const speak = (): Promise<number> => propose(governor, 't', 0, [3, 2], { leader: 3, leaderEpoch: 9, partitionEpoch: 4 })
    expect(await speak()).not.toBe(0)
    await eventually('all know that 3 leads', () => [2, 3].every((id) => cluster.broker(id).metadata.partition('t', 0)?.leader === 3))
    expect(await zookeeper.partitionState('t', 0)).toMatchObject({ leader: 3, isr: [3], leaderEpoch: 10 })
  },
)
