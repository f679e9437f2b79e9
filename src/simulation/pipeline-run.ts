/** One run of the log pipeline with faults: a log file → shipper → Kafka → processor → search server, or from the shipper to the index. */
import { ElasticClient } from '../pipeline/elastic/client.ts'
import { objectIn } from '../pipeline/elastic/responses.ts'
import { KafkaClient } from '../kafka/client/client.ts'
import { CreateTopics } from '../kafka/protocol/create-topics.ts'
import { DeleteTopics } from '../kafka/protocol/delete-topics.ts'
import { errors } from '../kafka/protocol/errors.ts'
import { uuidZero } from '../wire/schema.ts'
import { bugIn } from './checkers/bug-in.ts'
import { LineLaws, type Arrivals } from './checkers/lines.ts'
import { Faults, type FaultKind } from './faults.ts'
import { httpClientOn } from './http.ts'
import { kafkaPort, SimulatedBroker } from './kafka-broker.ts'
import { logFile, logFolder, LogWriter, type Rotation } from './log-writer.ts'
import { Machine, type LogLine } from './machine.ts'
import { SimulatedNetwork } from './network.ts'
import { deadLetterFile, Program, searchPort, startProcessor, startShipper, startStore } from './pipeline-programs.ts'
import type { RunOptions, RunReport } from './run.ts'
import { World } from './world.ts'
import { SimulatedZooKeeper, zooKeeperPort } from './zookeeper-server.ts'

const allKinds: readonly FaultKind[] = [
  ...(['stop', 'kill', 'kill', 'powerCut', 'powerCut', 'killAndPowerCut', 'blackout', 'pause', 'partition', 'reset', 'slowDisk'] as const),
  ...(['diskFills', 'diskFills', 'wrongAnswers', 'wrongAnswers', 'newTopic'] as const),
]
const scenarios = ['broker', 'direct', 'broker', 'cluster']
const [topic, index] = ['lines', 'lines']
/** After the last fault, the pipeline has this long to catch up. */
const catchUpMs = 150_000

export async function runPipeline({ seed, onTrace, faultyMs = 30_000, ...options }: RunOptions): Promise<RunReport> {
  const { scenario = scenarios[seed % scenarios.length], kinds = allKinds } = options
  const world = new World({ seed, onTrace })
  const { random } = world
  const network = new SimulatedNetwork(world)
  const laws = new LineLaws()
  /** The number of events that each start of the shipper has named as dropped. */
  const named: number[] = []
  const onLog = (line: LogLine): void => {
    const bug = bugIn(line)
    if (bug) world.fail(bug)
    if (line.event !== 'dropping an event') return
    named[shipper.starts] = (named[shipper.starts] ?? 0) + 1
    world.check(() => laws.namedAsDropped(String(line.facts?.['line'])))
  }
  let machines = 0
  const machineOf = (name: string): Machine => new Machine(world, network, { name, address: `10.0.0.${++machines}`, onLog })

  const { zookeeper, brokers } = kafkaOf(world, machineOf, { direct: 0, cluster: 3 }[scenario] ?? 1)
  const servers = brokers.map(({ machine }) => `${machine.name}:${kafkaPort}`).join()
  let wrongShare = 0
  // The second search server is no part of the first one's cluster.
  const stores = ['store', 'stranger']
    .slice(0, 1 + random.below(2))
    .map((name) => new Program(machineOf(name), world.fail, (host) => startStore(host, world, () => wrongShare)))
  const urls = stores.map(({ machine }) => `http://${machine.name}:${searchPort}`)
  const followsRotated = random.chance(0.6)
  const yml = filebeatYml({ servers, urls, followsRotated })
  const shipper = new Program(machineOf('web'), world.fail, (host) => startShipper(host, yml))
  const processors = zookeeper
    ? [new Program(machineOf('processor'), world.fail, (host) => startProcessor(host, logstashConf(servers, urls)))]
    : []
  const writer = new LogWriter(world, shipper.machine, laws, { hasLargeLines: zookeeper !== undefined })
  const programs = [shipper, ...processors, ...stores]

  const desk = machineOf('administrator').boot()
  const kafka = zookeeper && new KafkaClient({ host: desk, bootstrapServers: servers, callTimeoutMs: catchUpMs })
  const searchers = urls.map((url) => new ElasticClient({ host: desk, http: httpClientOn(desk), urls: [url], timeoutMs: 5_000 }))
  const arrivals = async (): Promise<Arrivals> => ({
    documents: await Promise.all(searchers.map(messagesIn)),
    deadLetters: processors.flatMap(({ machine }) => deadLettersOn(machine)),
  })
  /** Resolves with false if the lines have not arrived in time. */
  const arrived = async (isWanted: (line: number) => boolean, limitMs: number): Promise<boolean> => {
    for (const since = world.now; world.now < since + limitMs; await world.sleep(1_000 + (world.now - since) / 2))
      if (!laws.missing(await arrivals()).some(isWanted)) return true
    return false
  }
  const createTopic = async (): Promise<void> => {
    const configs = [{ name: 'max.message.bytes', value: String(4_000 + random.below(4_000)) }]
    const topics = [{ name: topic, numPartitions: 1 + random.below(3), replicationFactor: brokers.length, assignments: [], configs }]
    const errorsIn = (response: { topics: { errorCode: number }[] }) =>
      response.topics.filter(
        ({ errorCode }) => errorCode !== errors.topicAlreadyExists.code && errorCode !== errors.invalidReplicationFactor.code,
      )
    await kafka?.call({ kind: 'controller' }, CreateTopics, { topics, timeoutMs: 5_000 }, { errorsIn })
  }
  /** Runs `work` when nothing is on its way any more. Deleting a topic or a file destroys the lines that are only there. */
  const atRest = async (work: () => Promise<void>): Promise<void> => {
    writer.isPaused = true
    if (await arrived(() => true, 30_000)) {
      // The shipper saves its positions meanwhile.
      await world.sleep(5_000)
      if (shipper.running?.shipper.counts.waiting === 0) await work()
    }
    writer.isPaused = false
  }

  const faults = new Faults(world, network, {
    plan: {
      kinds,
      pauseMs: [50, 2_500],
      lastsMs: [200, 8_000],
      own: {
        wrongAnswers: async (_, lastsMs) => {
          wrongShare = world.between(0.3, 1.2)
          await world.sleep(lastsMs)
          wrongShare = 0
        },
        diskFills: async ({ machine, restart }, lastsMs) => {
          const isProgram = programs.some((program) => program.machine === machine)
          // The log has a disk of its own. A reserve has its blocks already.
          const needsRoom = (path: string): boolean => !path.startsWith(logFolder) && !path.endsWith('.reserve')
          machine.disk.failure = ({ kind, path }) =>
            ['write', 'create', 'makeDirectory'].includes(kind) && needsRoom(path) ? 'ENOSPC' : undefined
          await world.sleep(lastsMs / 2)
          if (isProgram && random.chance(0.5)) {
            machine.kill()
            restart()
          }
          await world.sleep(lastsMs / 2)
          machine.disk.failure = () => undefined
          // The programs of the pipeline continue by themselves. Kafka and ZooKeeper give up, as Apache's do.
          if (isProgram) return
          machine.kill()
          restart()
        },
        newTopic: () =>
          atRest(async () => {
            if (!kafka) return
            const [{ machine }] = processors
            if (random.chance(0.5)) machine.pause(world.between(500, 5_000))
            const request = { topicNames: [topic], topics: [{ name: topic, topicId: uuidZero }], timeoutMs: 5_000 }
            await kafka.call({ kind: 'controller' }, DeleteTopics, request)
            await world.sleep(world.between(0, 2_000))
            if (random.chance(0.7)) await createTopic()
            // The new topic may pass the processor's position in the old one before the processor looks again.
            await writer.write(random.below(2 * Math.min(laws.written, 400)))
          }),
      },
    },
    servers: [...programs, shipper, ...brokers, ...(zookeeper ? [zookeeper] : [])].map((server) => ({
      machine: server.machine,
      restart: () => server.start(),
      stop: () => server.stop(),
    })),
    others: [],
  })

  let isOver = false
  async function rotate(): Promise<void> {
    const rotations: readonly Rotation[] = followsRotated ? ['rename', 'copytruncate'] : ['rename']
    for (await world.sleep(world.between(500, 6_000)); !isOver; await world.sleep(world.between(500, 6_000))) {
      const first = writer.firstLine
      // A shipper cannot know of a file that came and left its pattern while it was down.
      if (followsRotated || (first !== undefined && (await arrived((line) => line <= first, 5_000))))
        await writer.rotate(rotations[random.below(rotations.length)])
    }
  }
  async function story(): Promise<void> {
    for (const server of [...(zookeeper ? [zookeeper] : []), ...brokers, ...stores]) server.start()
    await world.sleep(brokers.length > 1 ? 3_000 : 500)
    const mappings = { properties: { took: { type: 'long' } } }
    for (const searcher of searchers) await searcher.insist('PUT', `/${index}`, JSON.stringify({ mappings }))
    if (random.chance(0.7)) await createTopic()
    for (const program of programs) program.start()
    const writing = writer.run()
    await world.sleep(2_000)
    const running = [writing, rotate(), faults.run()]
    for (const work of running) work.catch(world.fail)
    await world.sleep(faultyMs)
    isOver = true
    wrongShare = 0
    faults.stop()
    writer.stop()
    await Promise.all(running)
    await arrived(() => true, catchUpMs)
    // Doubles may come last.
    await world.sleep(15_000)
    laws.complete(await arrivals())
    laws.counted('the shipper', shipper.running!.shipper.counts, named[shipper.starts] ?? 0)
  }
  await world.runUntil(story(), faultyMs + 900_000)
  return {
    ...world.figures,
    faults: faults.counts,
    operations: laws.written,
    facts: {
      lines: laws.written,
      dropped: laws.dropped,
      rotations: writer.rotations,
      starts: programs.reduce((sum, one) => sum + one.starts, 0),
    },
  }
}

/** Brokers flush every record: a power cut of a broker must not lose what it has acknowledged. */
function kafkaOf(world: World, machineOf: (name: string) => Machine, count: number) {
  const settings = {
    'zookeeper.connect': `zookeeper:${zooKeeperPort}`,
    'zookeeper.session.timeout.ms': '3000',
    'zookeeper.connection.timeout.ms': '4000',
    'num.partitions': String(1 + world.random.below(3)),
    'message.max.bytes': '8000',
    'default.replication.factor': String(count),
    'min.insync.replicas': String(Math.min(2, count)),
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': String(count),
    'replica.lag.time.max.ms': '3000',
    'log.flush.interval.messages': '1',
    'log.index.size.max.bytes': '4000',
    'log.cleaner.enable': 'false',
    'group.initial.rebalance.delay.ms': '0',
    'group.min.session.timeout.ms': '1000',
  }
  return {
    zookeeper: count === 0 ? undefined : new SimulatedZooKeeper(world, machineOf('zookeeper'), { settings: { tickTime: 500 } }),
    brokers: Array.from({ length: count }, (_, id) => new SimulatedBroker(world, machineOf(`broker-${id}`), { id, settings })),
  }
}

/** Without compression, which runs in real threads. */
function filebeatYml({ servers, urls, followsRotated }: { servers: string; urls: readonly string[]; followsRotated: boolean }): string {
  const input = `filebeat.inputs: [{ type: filestream, id: app, paths: ['${logFile}${followsRotated ? '*' : ''}'] }]`
  if (servers !== '') return `${input}\noutput.kafka: { hosts: [${servers}], topic: ${topic}, compression: none, max_message_bytes: 20000 }`
  return `${input}
processors: [{ dissect: { tokenizer: 'line %{number} %{took} %{rest}', target_prefix: '' } }]
output.elasticsearch: { hosts: ${JSON.stringify(urls)}, index: ${index}, timeout: 3s, compression_level: 0 }`
}
const logstashConf = (servers: string, urls: readonly string[]): string => `
input {
  kafka {
    bootstrap_servers => "${servers}" topics => "${topic}" codec => json auto_offset_reset => earliest
    session_timeout_ms => 4000 heartbeat_interval_ms => 1000 auto_commit_interval_ms => 1000 max_poll_interval_ms => 20000
  }
}
filter { dissect { mapping => { "message" => "line %{number} %{took} %{rest}" } } }
output { elasticsearch { hosts => ${JSON.stringify(urls)} index => "${index}" timeout => 3 } }`

async function messagesIn(searcher: ElasticClient): Promise<string[]> {
  for (;;) {
    await searcher.insist('POST', `/${index}/_refresh`)
    const response = await searcher.insist('POST', `/${index}/_search`, JSON.stringify({ size: 10_000, _source: ['message'] }))
    const hits = objectIn<{ hits: { hits: { _source: { message: string } }[] } }>(response)?.hits?.hits
    if (hits) return hits.map(({ _source: { message } }) => message)
  }
}
function deadLettersOn({ disk }: Machine): string[] {
  const lines = disk.factsSync(deadLetterFile) ? disk.peek(deadLetterFile).toString().split('\n') : []
  // A power cut may have left a part of a line.
  return lines.flatMap((line) => (line.endsWith('}}') ? (/"message":"(line \d+ )/.exec(line)?.[1] ?? []) : []))
}
