/** `ottla up --brokers N --zookeepers N` runs a cluster on this machine until a signal. Every server is a supervised process. */
import { mkdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { silentLogger } from '../host/logger.ts'
import type { Host } from '../host/host.ts'
import { nodeHost } from '../host/node.ts'
import { freePort, isFree } from '../host/ports.ts'
import { allocatorSettings } from '../program/allocator.ts'
import { tooFewFileDescriptors } from '../program/file-descriptors.ts'
import { askWord } from '../zookeeper/client/four-letter-word.ts'
import { portHolderText } from '../program/port-holder.ts'
import { processesRunning } from '../program/processes.ts'
import { exposureOf } from './exposure.ts'
import type { RunningLogs } from './log-pipeline.ts'
import { checkLogs } from './logs-option.ts'
import type { RunningConsole } from './console-server.ts'
import { startUpConsole } from './up-console.ts'
import { startSearch, type RunningSearch } from './search-thread.ts'
import { protectionOf, writePrivate } from './security-files.ts'
import { Supervisor } from './supervisor.ts'
import type { StartedCluster } from './started.ts'
import { brokerVariables } from '../program/jvm-variables.ts'
import { loginFlag } from '../program/zookeeper-security.ts'
import { untilStopped } from '../program/until-stopped.ts'
import {
  bootstrapServers,
  electionDistance,
  plansOf,
  quorumDistance,
  zookeeperConnect,
  type ClusterRecord,
  type ServerPlan,
} from './layout.ts'
import type { Surroundings, UpOptions } from './options.ts'
import { readRecord, writeRecord } from './record.ts'
import type { Shape } from './shape.ts'
import { UsageError } from '../program/usage-error.ts'
import { packagePath } from '../program/package.ts'

/** Keys that `ottla up` sets for each broker. */
const ownKeys: ReadonlySet<string> = new Set([
  'broker.id',
  'node.id',
  'listeners',
  'advertised.listeners',
  'log.dirs',
  'log.dir',
  'zookeeper.connect',
])
/** The processes of a killed supervisor end by themselves. This is how long to wait for them. */
const orphansMsMax = 30_000
/** An election takes milliseconds, but the recovery of large logs takes longer. */
const quorumMsMax = 60_000

/** Undefined if a signal came during the start. */
export async function startCluster(
  options: UpOptions,
  shape: Shape,
  { say, pipelineScript }: Surroundings,
): Promise<StartedCluster | undefined> {
  const dataDir = resolve(options.dataDir)
  if (shape.brokers === 0 && options.logs.length > 0)
    throw new UsageError('--logs needs a broker, which the lines go through. Start with --brokers 1')
  checkLogs(options.logs)
  const wrong = options.overrides.find(({ key }) => ownKeys.has(key))
  if (wrong)
    throw new UsageError(
      `--override ${wrong.key}: with several brokers each has its own, chosen by ottla up (see --kafka-port, --host, --advertise and --data-dir)`,
    )
  const few = tooFewFileDescriptors()
  if (few !== undefined) process.stderr.write(`${few}\n`)
  const host = nodeHost({ logger: silentLogger })
  await host.disk.lock(join(dataDir, '.ottla.lock'))
  const before = readRecord(dataDir)
  const protection = protectionOf(options, dataDir)
  const zookeepersListen = protection ? '127.0.0.1' : options.host
  const layout = {
    dataDir,
    listen: options.host,
    zookeepersListen,
    protocol: protection && ('SASL_SSL' as const),
    zookeeperLogins: protection?.zookeeperLogins,
    advertise: advertised(options),
    overrides: [...(protection?.broker ?? []), ...options.overrides],
  }
  if (before) await orphansEnded(plansOf(before, layout), say)
  const record = await portsOf(options, zookeepersListen, shape, before)
  const plans = plansOf(record, layout)
  await checkPorts(plans, options.host, zookeepersListen)
  writeFiles(plans)
  writeRecord(dataDir, record)

  const supervisor = new Supervisor(
    plans.map(({ name, script, configFile, logFile, kind }) => ({
      name,
      script: packagePath(`dist/cli/${script}`),
      args: [configFile],
      logFile,
      ...(kind === 'broker' && {
        env: {
          ...allocatorSettings(process.env),
          // Instead of the user's own flags, which could name another login.
          ...(protection && {
            ...Object.fromEntries(brokerVariables.map((variable) => [variable, ''])),
            KAFKA_OPTS: loginFlag(protection.zookeeperLogins),
          }),
        },
      }),
    })),
    {
      restart: options.restart,
      say,
      onAllEnded() {
        process.stderr.write('No server is left\n')
        process.exit(1)
      },
    },
  )
  let isStopping = false
  let search: RunningSearch | undefined
  let logs: RunningLogs | undefined
  let console: RunningConsole | undefined
  // A second Ctrl-C ends this process at once, and its children end after it.
  untilStopped(
    {
      stop: async () => {
        isStopping = true
        await Promise.all([logs?.stop(), console?.stop()])
        await search?.stop()
        await supervisor.stop(
          plans
            .filter(({ kind }) => kind === 'broker')
            .map(({ name }) => name)
            .reverse(),
        )
      },
    },
    { say },
  )
  try {
    await supervisor.start()
    await quorum(host, record, zookeepersListen)
    search = await startSearch(options)
    if (search && options.logs.length > 0)
      logs = await (
        await import('./log-pipeline.ts')
      ).startLogs({
        logs: options.logs,
        dataDir,
        bootstrapServers: bootstrapServers(record),
        searchUrl: search.url,
        restart: options.restart,
        script: pipelineScript,
      })
    console = await startUpConsole(options, protection, {
      kafka: bootstrapServers(record) || undefined,
      zookeeper: zookeeperConnect(record, zookeepersListen),
      search: search?.url,
      logstash: logs?.logstash,
      deadLetters: logs?.deadLetters,
    })
  } catch (error) {
    if (isStopping) return undefined
    await supervisor.stop([])
    throw new UsageError((error as Error).message, { cause: error })
  }
  const hasLogin = protection !== undefined
  const exposure = await exposureOf(options, [
    { part: 'Kafka', address: shape.brokers > 0 ? options.host : undefined, hasLogin },
    { part: 'ZooKeeper', address: zookeepersListen, hasLogin },
    { part: 'Search', address: search?.address, hasLogin: false },
    { part: 'Console', address: console?.address, hasLogin },
  ])
  return {
    record,
    search: search?.url,
    console: console?.url,
    logs: logs?.summary,
    listen: zookeepersListen,
    protection,
    exposure,
    dataDir,
    advertised:
      layout.advertise && record.brokers.map((_, index) => `${layout.advertise!.host}:${layout.advertise!.port + index}`).join(','),
    processId: (name) => supervisor.find(name)?.processId,
    restart: options.restart,
  }
}

function advertised({ advertise }: UpOptions): { host: string; port: number } | undefined {
  if (advertise === undefined) return undefined
  const at = advertise.lastIndexOf(':')
  return { host: advertise.slice(0, at).replace(/^\[|\]$/g, ''), port: Number(advertise.slice(at + 1)) }
}

/** Consecutive ports from the given one. With 0, the ports of the last start if they are free, otherwise any free ones. */
async function portsOf(
  options: UpOptions,
  zookeepersListen: string,
  { brokers, zookeepers }: Shape,
  before: ClusterRecord | undefined,
): Promise<ClusterRecord> {
  const chosen = new Set<number>()
  const choose = async (address: string, base: number, index: number, last: number | undefined): Promise<number> => {
    let port = base + index
    if (base === 0)
      port = last !== undefined && last > 0 && !chosen.has(last) && (await isFree(address, last)) ? last : await freePort(address, chosen)
    if (port > 65535)
      throw new UsageError(
        `The ports from ${base} on do not suffice for ${index + 1} servers: 65535 is the last one. Choose a lower --kafka-port or --zookeeper-port`,
      )
    if (chosen.has(port)) throw new UsageError(`Port ${port} would be used twice: choose --kafka-port and --zookeeper-port further apart`)
    chosen.add(port)
    return port
  }
  const record: ClusterRecord = { host: options.host === '' ? 'localhost' : options.host, brokers: [], coordinators: [] }
  const { zookeeperPort } = options
  const among = (distance: number): number => (zookeeperPort === 0 ? 0 : zookeeperPort + distance)
  for (let index = 0; index < zookeepers; index++) {
    const last = before?.coordinators[index]
    record.coordinators.push({
      id: index + 1,
      port: await choose(zookeepersListen, zookeeperPort, index, last?.port),
      quorum: zookeepers === 1 ? 0 : await choose('127.0.0.1', among(quorumDistance), index, last?.quorum),
      election: zookeepers === 1 ? 0 : await choose('127.0.0.1', among(electionDistance), index, last?.election),
    })
  }
  for (let index = 0; index < brokers; index++)
    record.brokers.push({ id: index, port: await choose(options.host, options.kafkaPort, index, before?.brokers[index]?.port) })
  return record
}

async function checkPorts(plans: readonly ServerPlan[], brokersListen: string, zookeepersListen: string): Promise<void> {
  for (const { name, kind, ports } of plans)
    for (const [index, port] of ports.entries()) {
      const address = index > 0 ? '127.0.0.1' : kind === 'broker' ? brokersListen : zookeepersListen
      if (await isFree(address, port)) continue
      throw new UsageError(
        `${name} cannot listen on ${address === '' ? 'port ' : `${address}:`}${port}: ${portHolderText(port)} listens there already. Stop that one, or choose other ports with ${kind === 'broker' ? '--kafka-port' : '--zookeeper-port'} (0: any free ones)`,
      )
    }
}

function writeFiles(plans: readonly ServerPlan[]): void {
  for (const { configFile, configText, files } of plans)
    for (const [path, content] of Object.entries({ ...files, [configFile]: configText })) {
      mkdirSync(dirname(path), { recursive: true })
      // Settings of brokers can have passwords.
      writePrivate(path, content)
    }
}

async function orphansEnded(plans: readonly ServerPlan[], say: (line: string) => void): Promise<void> {
  const orphans = (): string[] =>
    plans.flatMap(({ name, script, configFile }) =>
      processesRunning(basename(script))
        .filter(({ arguments: words }) => words.includes(configFile))
        .map(({ id }) => `${name} (process ${id})`),
    )
  let left = orphans()
  if (left.length === 0) return
  say(`Waiting for the servers of the last start to end, whose ottla up was killed: ${left.join(', ')}`)
  for (const deadline = performance.now() + orphansMsMax; left.length > 0; left = orphans()) {
    if (performance.now() > deadline)
      throw new UsageError(
        `Servers of an earlier start still run on this folder: ${left.join(', ')}. End them with kill, or choose another folder with --data-dir`,
      )
    await new Promise((done) => setTimeout(done, 200))
  }
}

/** Waits until every ZooKeeper server leads or follows. */
async function quorum(host: Host, { coordinators }: ClusterRecord, listen: string): Promise<void> {
  const deadline = performance.now() + quorumMsMax
  for (const { id, port } of coordinators)
    for (;;) {
      const answer = await askWord(host, listen === '' ? '127.0.0.1' : listen, port, 'srvr').catch((error: Error) => error.message)
      if (/^Mode: /m.test(answer)) break
      if (performance.now() > deadline)
        throw new Error(`zookeeper-${id} at port ${port} has not joined the ensemble after ${quorumMsMax / 1000} s: ${answer.trim()}`)
      await new Promise((done) => setTimeout(done, 20))
    }
}
