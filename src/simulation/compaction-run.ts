/**
 * One run of one or three brokers that compact without a pause, with load on a compacted topic and with faults. At the end, all laws are
 * checked.
 */
import { ProducerState } from '../kafka/log/producer-state.ts'
import type { PartitionLog } from '../kafka/log/partition-log.ts'
import { controlType, controlTypeOf } from '../kafka/records/control.ts'
import { recordsOf } from '../kafka/records/decode.ts'
import { CreateTopics } from '../kafka/protocol/create-topics.ts'
import { bugIn } from './checkers/bug-in.ts'
import { CompactionLaws, type Seen } from './checkers/compaction.ts'
import { ReplicaLaws } from './checkers/replicas.ts'
import { Violation } from './checkers/violation.ts'
import { Faults, type FaultKind } from './faults.ts'
import { clusterSettings, kafkaPort, SimulatedBroker } from './kafka-broker.ts'
import { compacted, KeyedProducer, KeyedTransactions, seenOf, ViewReader, type CompactionFacts } from './kafka-compaction.ts'
import { Machine, type LogLine } from './machine.ts'
import { SimulatedNetwork } from './network.ts'
import type { RunOptions, RunReport } from './run.ts'
import { ClusterWatch } from './watch-cluster.ts'
import { World } from './world.ts'
import { SimulatedZooKeeper } from './zookeeper-server.ts'

const allKinds: readonly FaultKind[] = [
  'swap',
  'swap',
  'swap',
  'stop',
  'kill',
  'powerCut',
  'killAndPowerCut',
  'pause',
  'partition',
  'slowLink',
  'reset',
  'slowDisk',
  'fullDisk',
  'brokenDisk',
  'clockStep',
]
const clusterKinds: readonly FaultKind[] = [...allKinds, 'zombie', 'deposed', 'kill', 'stop']
const partitionCount = 2
const deleteRetentionMs = 5_000

/** Even seeds have three brokers, odd ones one. `--scenario one` and `--scenario three` choose. */
export async function runCompaction({ seed, onTrace, faultyMs = 20_000, kinds, scenario }: RunOptions): Promise<RunReport> {
  const brokerCount = (scenario === undefined ? seed % 2 === 0 : scenario === 'three') ? 3 : 1
  const world = new World({ seed, onTrace })
  const network = new SimulatedNetwork(world)
  const laws = new CompactionLaws()
  const replicaLaws = new ReplicaLaws()
  let cleanings = 0
  const checkLine = (line: LogLine): void => {
    if (line.event === 'compacted') cleanings++
    const bug = bugIn(line)
    if (bug) world.fail(bug)
  }
  const machineOf = (name: string, address: string): Machine => new Machine(world, network, { name, address, onLog: checkLine })
  const zookeeper = new SimulatedZooKeeper(world, machineOf('zookeeper', '10.0.0.1'), {
    settings: { tickTime: 500, snapCount: 200, maxClientCnxns: 0 },
  })
  const brokers = Array.from(
    { length: brokerCount },
    (_, id) =>
      new SimulatedBroker(world, machineOf(`broker-${id}`, `10.0.0.${id + 2}`), {
        id,
        settings: {
          ...clusterSettings(world, brokerCount),
          'offsets.topic.num.partitions': '1',
          'log.flush.interval.messages': '1',
          'transaction.state.log.segment.bytes': '2000',
          'log.flush.offset.checkpoint.interval.ms': '2000',
          'log.cleaner.backoff.ms': String(100 + world.random.below(500)),
          'log.cleaner.min.cleanable.ratio': '0.01',
          'log.cleaner.delete.retention.ms': String(deleteRetentionMs),
          'log.segment.delete.delay.ms': '1000',
        },
      }),
  )
  const watch = new ClusterWatch(world, { brokers, laws: replicaLaws })
  const leading = (partition: number) =>
    brokers.find(({ broker, machine }) => machine.isRunning && broker?.services.replicas.find(compacted, partition)?.leading)
  const factsOf = (index: number, name: string): CompactionFacts => ({
    world,
    laws,
    partitionCount,
    deleteRetentionMs,
    bootstrapServers: brokers.map(({ machine }) => `${machine.name}:${kafkaPort}`).join(','),
    machine: machineOf(`${name}-${index}`, `10.0.1.${index}`),
    calmMs: () => faults.calmMs,
    leader: (partition) => leading(partition)?.machine.name,
  })
  const paces = [
    { maxBytes: 20_000, haste: 0.8 },
    { maxBytes: 400, haste: 0.3 },
  ] as const
  const readers = [true, false]
    .flatMap((isCommitted) => paces.map((pace) => ({ isCommitted, ...pace })))
    .map((options, index) => new ViewReader(factsOf(index + 1, 'reader'), options))
  const writers = [
    new KeyedProducer(factsOf(5, 'keyed')),
    new KeyedProducer(factsOf(6, 'keyed')),
    new KeyedTransactions(factsOf(7, 'transactional')),
    new KeyedTransactions(factsOf(8, 'transactional')),
  ]
  const actors = [...readers, ...writers]
  const faults = new Faults(world, network, {
    plan: {
      kinds: kinds ?? (brokerCount === 1 ? allKinds : clusterKinds),
      coordination: zookeeper.machine,
      pauseMs: [50, 3_000],
      lastsMs: [200, 6_000],
    },
    // Brokers are listed twice because this run is about them: they fail more often than ZooKeeper.
    servers: [...brokers, ...brokers, zookeeper].map((server) => ({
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
    const configs = Object.entries({ 'cleanup.policy': 'compact', 'segment.bytes': String(1_500 + world.random.below(6_000)) }).map(
      ([name, value]) => ({ name, value }),
    )
    await readers[0].client.call(
      { kind: 'controller' },
      CreateTopics,
      { topics: [{ name: compacted, numPartitions: partitionCount, replicationFactor: brokerCount, assignments: [], configs }] },
      { errorsIn: ({ topics }) => topics, callTimeoutMs: 60_000 },
    )
    if (brokerCount > 1) watch.start()
    const running = actors.map((actor) => actor.run())
    const nemesis = faults.run()
    await world.sleep(faultyMs)
    faults.stop()
    await nemesis
    if (brokerCount > 1) for (const actor of actors) actor.slowDown()
    await world.sleep(6_000)
    for (const writer of writers) writer.stop()
    await world.sleep(1_000)
    for (const reader of readers) reader.stop()
    // Open transactions time out, and everything that can be compacted is.
    await Promise.all(running)
    await world.sleep(7_000)
    for (const reader of readers) for (let partition = 0; partition < partitionCount; partition++) await reader.whole(partition)
    for (let partition = 0; partition < partitionCount; partition++) {
      if (!leading(partition)) throw new Violation('a broker serves again after the last fault', `${compacted}-${partition} has no leader`)
      for (const broker of brokers) await inspect(broker, partition)
    }
  }
  /** Checks one replica by the files on its disk. */
  async function inspect({ machine, broker }: SimulatedBroker, partition: number): Promise<void> {
    const replica = broker?.services.replicas.find(compacted, partition)
    if (!replica)
      throw new Violation('a broker serves again after the last fault', `${machine.name} has no replica of ${compacted}-${partition}`)
    const { log } = replica
    const who = `${compacted}-${partition} of ${machine.name}`
    laws.stable(who, log.lastStableOffset, log.logEndOffset)
    const { entries, producers, marked } = await contents(log)
    laws.views({ partition, position: log.logEndOffset, seen: new Map(entries.map((entry) => [entry.id, entry])), isPrompt: true, who })
    laws.cleaned(who, cleanedTo(machine, log.name), entries)
    for (const { ids, isCommitted } of marked) laws.marked(who, ids, isCommitted)
    laws.producers(who, log.producers(), producers.describe())
  }
  await world.runUntil(story(), faultyMs + 600_000)
  return {
    ...world.figures,
    faults: faults.counts,
    laws: new Map([...replicaLaws.counts, ...laws.counts]),
    operations: actors.reduce((sum, { operations }) => sum + operations, 0),
    facts: {
      brokers: brokerCount,
      cleanings,
      unknown: actors.reduce((sum, { unknown }) => sum + unknown, 0),
      starts: brokers.reduce((sum, { starts }) => sum + starts, 0),
      records: laws.records,
    },
  }
}

interface Marked {
  readonly ids: readonly string[]
  readonly isCommitted: boolean
}
/**
 * All records of a log, the producer state that follows from its batches, and the records between the transaction markers of each producer.
 */
async function contents(log: PartitionLog): Promise<{ entries: Seen[]; producers: ProducerState; marked: Marked[] }> {
  const entries: Seen[] = []
  const producers = new ProducerState()
  const open = new Map<number, string[]>()
  const marked: Marked[] = []
  for (const segment of log.segments)
    for await (const { batch } of segment.batches(0, segment.writtenSize)) {
      const completed = producers.appended(batch)
      if (completed) producers.complete(completed)
      const records = recordsOf(batch)
      if (batch.isControl) {
        // A batch whose marker was compacted away ends no transaction.
        if (records.length === 0) continue
        const ids = open.get(batch.producerId)
        if (ids) marked.push({ ids, isCommitted: controlTypeOf(records[0].key) === controlType.commit })
        open.delete(batch.producerId)
        continue
      }
      const found = records.map(seenOf)
      entries.push(...found)
      if (batch.isTransactional) open.set(batch.producerId, [...(open.get(batch.producerId) ?? []), ...found.map(({ id }) => id)])
    }
  return { entries, producers, marked }
}
/** The offset in the cleaner's checkpoint, or 0 if there is none. */
function cleanedTo({ disk }: Machine, name: string): number {
  const line =
    disk.factsSync('/kafka/cleaner-offset-checkpoint') &&
    disk
      .readFileSync('/kafka/cleaner-offset-checkpoint')
      .toString()
      .split('\n')
      .find((each) => each.startsWith(name.replace(/-(\d+)$/, ' $1 ')))
  return line ? Number(line.split(' ')[2]) : 0
}
