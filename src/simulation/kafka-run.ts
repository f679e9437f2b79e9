/** One run of one or three brokers and a ZooKeeper server with load and faults. At the end, all laws are checked. */
import { CreateTopics } from '../kafka/protocol/create-topics.ts'
import { RefusedError } from '../kafka/protocol/errors.ts'
import { bugIn } from './checkers/bug-in.ts'
import { GroupLaws } from './checkers/groups.ts'
import { PowerCuts, type InSync } from './checkers/power-cuts.ts'
import { LogLaws } from './checkers/logs.ts'
import { ReplicaLaws } from './checkers/replicas.ts'
import { TransactionLaws } from './checkers/transactions.ts'
import { Violation } from './checkers/violation.ts'
import { Faults, type FaultKind } from './faults.ts'
import { type Actor, Committer, Consumer, IdempotentProducer, PlainProducer, topic, type KafkaClientFacts } from './kafka-clients.ts'
import { clusterSettings, kafkaPort, SimulatedBroker } from './kafka-broker.ts'
import { Administrator, grown } from './kafka-administrator.ts'
import { GroupMember } from './kafka-groups.ts'
import { CommittedReader, ledger, ledgerPartitions, TransactionalProducer } from './kafka-transactions.ts'
import { Machine, type LogLine } from './machine.ts'
import { SimulatedNetwork } from './network.ts'
import type { RunOptions, RunReport } from './run.ts'
import { ClusterWatch } from './watch-cluster.ts'
import { World } from './world.ts'
import { SimulatedZooKeeper } from './zookeeper-server.ts'

const allKinds: readonly FaultKind[] = [
  'stop',
  'stop',
  'kill',
  'kill',
  'powerCut',
  'powerCut',
  'killAndPowerCut',
  'pause',
  'block',
  'partition',
  'partition',
  'slowLink',
  'reset',
  'slowDisk',
  'fullDisk',
  'brokenDisk',
  'clockStep',
]
const clusterKinds: readonly FaultKind[] = [...allKinds, 'zombie', 'zombie', 'deposed', 'lateOrders']
const partitionCount = 2

export const runKafka = (options: RunOptions): Promise<RunReport> => run(options, 1)
/** Three replicas of everything. Two of them must be in sync before a write is acknowledged. */
export const runCluster = (options: RunOptions): Promise<RunReport> => run(options, 3)

async function run({ seed, onTrace, faultyMs = 30_000, ...options }: RunOptions, brokerCount: number): Promise<RunReport> {
  const kinds = options.kinds ?? (brokerCount > 1 ? clusterKinds : allKinds)
  const world = new World({ seed, onTrace })
  const network = new SimulatedNetwork(world)
  const laws = new LogLaws({ watermarksMayLag: brokerCount > 1 })
  const checkLine = (line: LogLine): void => {
    const bug = bugIn(line)
    if (bug) world.fail(bug)
  }
  const machineOf = (name: string, address: string): Machine => new Machine(world, network, { name, address, onLog: checkLine })

  const zookeeper = new SimulatedZooKeeper(world, machineOf('zookeeper', '10.0.0.1'), {
    settings: { tickTime: 500, snapCount: 200, maxClientCnxns: 0 },
  })
  // In every third seed of a cluster, only replication protects records against power cuts, as in the default configuration of brokers.
  const isUnsynced = options.scenario === undefined ? brokerCount > 1 && seed % 3 === 0 : options.scenario === 'unsynced'
  const brokers = Array.from(
    { length: brokerCount },
    (_, id) =>
      new SimulatedBroker(world, machineOf(brokerCount === 1 ? 'broker' : `broker-${id}`, `10.0.0.${id + 2}`), {
        id,
        settings: {
          ...clusterSettings(world, brokerCount),
          'offsets.topic.num.partitions': '2',
          ...(isUnsynced ? {} : { 'log.flush.interval.messages': '1' }),
          'log.segment.bytes': String(2_000 + world.random.below(20_000)),
          'offsets.topic.segment.bytes': '4000',
          'log.flush.offset.checkpoint.interval.ms': '3000',
          'group.min.session.timeout.ms': '1000',
        },
      }),
  )
  const replicaLaws = new ReplicaLaws()
  const cuts = new PowerCuts()
  const watch = new ClusterWatch(world, { brokers, laws: replicaLaws, cuts })
  let states: readonly InSync[] = []
  // A broker without a session does not count as a member of any ISR: the next controller will remove it.
  const isRegistered = (id: number): boolean => !zookeeper.server || zookeeper.server.tree.get(`/kafka/brokers/ids/${id}`) !== undefined
  for (const { id, machine } of isUnsynced ? brokers : []) {
    const goesDown = (how: 'killed' | 'powerCut'): void => {
      states = inSyncIn(zookeeper) ?? states
      const wideBefore = cuts.wide
      cuts.goesDown(id, how, {
        states,
        others: brokers.filter((other) => other.id !== id && other.machine.isRunning && isRegistered(other.id)).map((other) => other.id),
      })
      if (cuts.wide > wideBefore) world.trace(`${machine.name} goes down as the last complete replica`)
    }
    const kill = machine.kill.bind(machine)
    const cutPower = machine.cutPower.bind(machine)
    machine.kill = () => {
      if (machine.isRunning) goesDown('killed')
      kill()
    }
    machine.cutPower = () => {
      goesDown('powerCut')
      cutPower()
    }
  }
  const acknowledged = brokerCount === 1 ? undefined : (partition: string, offset: number): void => watch.acknowledged(partition, offset, 2)
  const factsOf = (index: number, name: string): KafkaClientFacts => ({
    world,
    laws,
    partitionCount,
    acknowledged,
    bootstrapServers: brokers.map(({ machine }) => `${machine.name}:${kafkaPort}`).join(','),
    machine: machineOf(`${name}-${index}`, `10.0.1.${index}`),
  })
  const consumer = new Consumer(factsOf(1, 'consumer'))
  const actors: Actor[] = [
    consumer,
    new Consumer(factsOf(2, 'consumer')),
    new IdempotentProducer(factsOf(3, 'idempotent')),
    new IdempotentProducer(factsOf(4, 'idempotent')),
    new PlainProducer(factsOf(5, 'plain')),
    new Committer(factsOf(6, 'committer')),
  ]
  // Every other seed of a cluster has transactions.
  const isTransactional = options.scenario === undefined ? brokerCount > 1 && seed % 2 === 0 : options.scenario === 'transactions'
  const transactionLaws = new TransactionLaws()
  const groupLaws = new GroupLaws()
  actors.push(
    ...[11, 12, 13].slice(0, brokerCount === 1 ? 0 : 2 + (seed % 2)).map((index) => new GroupMember(factsOf(index, 'member'), groupLaws)),
  )
  const writers = isTransactional ? [7, 8].map((index) => new TransactionalProducer(factsOf(index, 'transactional'), transactionLaws)) : []
  const committedReader = isTransactional ? new CommittedReader(factsOf(10, 'committed'), transactionLaws) : undefined
  actors.push(...writers, ...(committedReader ? [committedReader] : []))
  const isMoving = brokerCount > 1 && options.scenario === 'moves'
  const administrator = isMoving
    ? new Administrator(
        factsOf(14, 'administrator'),
        brokers.map(({ id }) => id),
      )
    : undefined
  if (administrator) actors.push(administrator)
  const faults = new Faults(world, network, {
    plan: { kinds, coordination: zookeeper.machine, pauseMs: [50, 5_000], lastsMs: [200, 10_000] },
    // A single broker is listed twice because this run is about brokers: it fails more often than ZooKeeper.
    servers: [...brokers, ...(brokerCount === 1 ? brokers : []), zookeeper].map((server) => ({
      machine: server.machine,
      restart: () => server.start(),
      stop: () => server.stop(),
      leads: () => brokerCount > 1 && server instanceof SimulatedBroker && server.broker?.services.controller.isActive === true,
    })),
    others: actors.map(({ facts }) => facts.machine),
  })

  async function story(): Promise<void> {
    zookeeper.start()
    for (const broker of brokers) broker.start()
    await world.sleep(brokerCount === 1 ? 0 : 3_000)
    await consumer.client.call(
      { kind: 'controller' },
      CreateTopics,
      {
        topics: [
          { name: topic, numPartitions: partitionCount },
          ...(isTransactional ? [{ name: ledger, numPartitions: ledgerPartitions }] : []),
          ...(isMoving ? [{ name: grown, numPartitions: 1 }] : []),
        ].map((each) => ({ ...each, replicationFactor: brokerCount, assignments: [], configs: [] })),
      },
      {
        errorsIn: ({ topics }) => topics,
        callTimeoutMs: 60_000,
      },
    )
    if (brokerCount > 1) watch.start()
    const running = actors.map((actor) => actor.run())
    const nemesis = faults.run()
    await world.sleep(faultyMs)
    faults.stop()
    await nemesis
    if (brokerCount > 1) for (const actor of actors) actor.slowDown()
    // Sessions expire, brokers register again, a controller takes over, and partitions get leaders.
    await world.sleep(6_000)
    for (const actor of actors) actor.stop()
    await Promise.all(running)
    await administrator?.restore()
    await world.sleep(14_000)
    for (let partition = 0; partition < partitionCount; partition++) {
      const records = await consumer.client.retrying('the whole partition', () => consumer.whole(partition), 30_000)
      laws.whole(partition, records)
    }
    if (committedReader) {
      const values: string[] = []
      for (let partition = 0; partition < ledgerPartitions; partition++) values.push(...(await committedReader.whole(partition)))
      const offsets = new Map<string, number>()
      for (const writer of writers) offsets.set(writer.facts.machine.name, await writer.committedOffset())
      transactionLaws.settled(values, offsets)
    }
    // Only these topics are compared: each broker compacts the others in its own time.
    await watch.agree([{ topic, partitionCount }, ...(isTransactional ? [{ topic: ledger, partitionCount: ledgerPartitions }] : [])])
    const before = laws.records
    const late = new IdempotentProducer(factsOf(9, 'late'))
    const last = late.run()
    await world.sleep(5_000)
    late.stop()
    await last
    for (const path of [...brokers.map(({ id }) => `/kafka/brokers/ids/${id}`), '/kafka/controller'])
      if (!zookeeper.server?.tree.get(path))
        throw new Violation('a broker is registered as long as it lives', `${path} is missing, 25 s after the last fault`)
    if (laws.records === before)
      throw new Violation('a broker serves again after the last fault', 'a new producer got nothing acknowledged within 5 s')
  }
  let lost: string | undefined
  try {
    await world.runUntil(story(), faultyMs + 600_000)
  } catch (error) {
    // A loss that a wide power cut explains ends the run and is reported.
    if (!(error instanceof Violation ? cuts.explains(error.law) : error instanceof RefusedError && cuts.wide > 0)) throw error
    lost = (error as Error).message
    world.trace(`lost: ${lost}`)
  }
  return {
    lost,
    ...world.figures,
    faults: faults.counts,
    laws: new Map([...replicaLaws.counts, ...transactionLaws.counts, ...groupLaws.counts]),
    operations: actors.reduce((sum, { operations }) => sum + operations, 0),
    facts: {
      unknown: actors.reduce((sum, { unknown }) => sum + unknown, 0),
      starts: brokers.reduce((sum, { starts }) => sum + starts, 0),
      refusedStarts: brokers.reduce((sum, { refused }) => sum + refused, 0),
      zookeeperStarts: zookeeper.starts,
      records: laws.records,
      transactions: transactionLaws.committed,
      shares: groupLaws.shares,
      moves: administrator?.moves ?? 0,
      partitions: inSyncIn(zookeeper)?.length ?? 0,
      narrowPowerCuts: cuts.narrow,
      widePowerCuts: cuts.wide,
      losses: lost === undefined ? 0 : 1,
    },
  }
}

/** The ISRs in the states of all partitions, or undefined while ZooKeeper is down. */
function inSyncIn({ server }: SimulatedZooKeeper): InSync[] | undefined {
  const topics = '/kafka/brokers/topics'
  if (!server?.tree.get(topics)) return undefined
  const childrenOf = (path: string): string[] => {
    const node = server.tree.get(path)
    return node ? server.tree.childrenOf(node) : []
  }
  return childrenOf(topics).flatMap((name) =>
    childrenOf(`${topics}/${name}/partitions`).flatMap((index) => {
      const data = server.tree.get(`${topics}/${name}/partitions/${index}/state`)?.data
      return data ? [{ partition: `${name}-${index}`, isr: (JSON.parse(Buffer.from(data).toString()) as { isr: number[] }).isr }] : []
    }),
  )
}
