/** `logstash`: runs pipelines that are configured in Logstash's language. */
import { randomUUID } from 'node:crypto'
import { appendFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import { glob } from 'tinyglobby'
import { consoleLogger } from '../../host/logger.ts'
import { nodeDatagrams } from '../../host/node-datagrams.ts'
import { nodeHttpClient } from '../../host/node-http.ts'
import { nodeUserCode } from '../../host/node-user-code.ts'
import { nodeWatchdog } from '../../host/node-watchdog.ts'
import { nodeHost } from '../../host/node.ts'
import type { Logger } from '../../host/host.ts'
import { DeadLetters } from '../../pipeline/processor/dead-letters.ts'
import { FieldReferences } from '../../pipeline/processor/event/field-reference.ts'
import { startMonitoring, type ProcessFacts } from '../../pipeline/processor/monitoring.ts'
import { PipelineAddresses } from '../../pipeline/processor/pipeline-addresses.ts'
import { Pipelines } from '../../pipeline/processor/pipelines.ts'
import type { PluginIo } from '../../pipeline/processor/plugin-io.ts'
import { PersistedQueue } from '../../pipeline/processor/queue/persisted-queue.ts'
import { durationIn } from '../../pipeline/processor/settings.ts'
import { logstashHelp, parseLogstashOptions, type LogstashSettings } from './logstash-options.ts'
import { dataFolder, pipelinesOf, settingsOf, textIn, textsIn, type LogstashPipeline } from './logstash-settings.ts'
import { TimeZones } from '../../text/time-zones.ts'
import { runAsProgram, versionText, type Tool, type ToolIo } from '../tool/tool.ts'
import { UsageError } from '../../program/usage-error.ts'
import { packageVersion } from '../../program/package.ts'

/** The release whose behaviour this program has. Monitoring tools for Logstash check the number. */
const logstashVersion = '8.19.20'

export const logstash: Tool = async (argv, io) => {
  const given = parseLogstashOptions(argv)
  if (given.has('help') || given.has('version')) {
    io.out(given.has('help') ? logstashHelp() : `logstash ${logstashVersion} (Ottla ${packageVersion()}; ${versionText()})\n`)
    return 0
  }
  const settings = settingsOf(given)
  const isTest = settings.get('config.test_and_exit') === 'true'
  const logger = loggerOf(settings, io)
  const world = worldOf(settings, io, logger)
  const made = new Map<string, PluginIo>()
  const pipelines = new Pipelines({
    specs: () => pipelinesOf(given, settings),
    ioFor: (spec) => {
      const known = made.get(spec.id) ?? { ...world, deadLetters: deadLettersOf(spec as LogstashPipeline, world) }
      made.set(spec.id, known)
      return { ...known, ecs: (spec as LogstashPipeline).ecs ?? true }
    },
    queueFor: (spec, { host, references }) => {
      const { queue } = spec as LogstashPipeline
      return queue && new PersistedQueue({ host, references, ...queue })
    },
    variable: (name) => process.env[name],
    reloadMs: settings.get('config.reload.automatic') === 'true' ? reloadMs(settings) : undefined,
  })
  if (isTest) {
    pipelines.check()
    io.out('Configuration OK\n')
    return 0
  }
  let exitCode = 0
  io.onStop((code) => {
    exitCode = code
    pipelines.stop()
  })
  const api = settings.get('api.enabled') === 'false' ? undefined : await monitoring(settings, pipelines, world)
  const isWhole = await pipelines.run()
  await api?.close()
  world.http.close()
  return isWhole ? exitCode : 1
}

function worldOf(settings: LogstashSettings, io: ToolIo, logger: Logger): Omit<PluginIo, 'deadLetters'> {
  const host = nodeHost({ logger })
  return {
    host,
    logger,
    http: nodeHttpClient(),
    datagrams: nodeDatagrams,
    glob: (pattern) => glob(pattern.replaceAll('\\', '/'), { absolute: true, expandDirectories: false }),
    watchdog: nodeWatchdog(),
    userCode: nodeUserCode,
    addresses: new PipelineAddresses(),
    stdin: io.input,
    // The next batch waits until this one is written, so that a slow reader does not fill the memory.
    stdout: (text) => new Promise((done) => void process.stdout.write(text, () => done())),
    dataDir: dataFolder(settings),
    references: new FieldReferences(),
    zones: new TimeZones(),
    localZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
    nowMs: () => host.clock.now(),
    monotonicMs: () => host.clock.monotonic(),
    random: Math.random,
    readText: textIn,
    readBytes: (path) => readFileSync(path),
    readTexts: textsIn,
    shared: new Map(),
    ecs: true,
  }
}
function deadLettersOf({ id, deadLetterFolder }: LogstashPipeline, { host, dataDir }: Omit<PluginIo, 'deadLetters'>): DeadLetters {
  return new DeadLetters(host, join(deadLetterFolder ?? join(dataDir, 'dead_letter_queue'), `${id}.jsonl`))
}
function loggerOf(settings: LogstashSettings, io: ToolIo): Logger {
  const level = settings.get('log.level') ?? 'info'
  if (level !== 'debug' && level !== 'info' && level !== 'warn' && level !== 'error')
    throw new UsageError(`--log.level ${level}: expected debug, info, warn or error`)
  const folder = settings.get('path.logs')
  if (folder === undefined) return consoleLogger({ clock: io.host.clock, level, component: 'logstash' })
  mkdirSync(folder, { recursive: true })
  const path = join(folder, 'logstash-plain.log')
  return consoleLogger({
    clock: io.host.clock,
    level,
    component: 'logstash',
    sink: (line) => {
      io.err(line)
      appendFileSync(path, `${line}\n`)
    },
  })
}
function reloadMs(settings: LogstashSettings): number {
  const text = settings.get('config.reload.interval') ?? '3s'
  return durationIn(text, 's') ?? fail(`config.reload.interval ${text}: expected a duration such as 3s`)
}

async function monitoring(settings: LogstashSettings, pipelines: Pipelines, { host }: Omit<PluginIo, 'deadLetters'>) {
  const range = settings.get('api.http.port') ?? '9600-9700'
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? fail(`api.http.port ${range}: write 9600 or 9600-9700`)
  const hostName = host.network.hostName()
  const [user, password] = [settings.get('api.auth.basic.username'), settings.get('api.auth.basic.password')]
  const isBasic = settings.get('api.auth.type') === 'basic'
  if (isBasic && (user === undefined || password === undefined))
    throw new UsageError('api.auth.type basic needs api.auth.basic.username and api.auth.basic.password')
  try {
    return await startMonitoring({
      pipelines,
      listener: host.httpListener,
      host: settings.get('api.http.host') ?? '127.0.0.1',
      ports: Array.from({ length: Number(to) - Number(from) + 1 }, (_, index) => Number(from) + index),
      nodeName: settings.get('node.name') ?? hostName,
      nodeId: randomUUID(),
      hostName,
      version: logstashVersion,
      facts,
      authorization: isBasic ? `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` : undefined,
    })
  } catch (error) {
    throw new UsageError(
      `The monitoring API cannot listen on ${range}: ${(error as Error).message}. Choose another port with --api.http.port`,
      {
        cause: error,
      },
    )
  }
}
function facts(): ProcessFacts {
  const { heapUsed, rss } = process.memoryUsage()
  const { user, system } = process.cpuUsage()
  let openFiles = -1
  try {
    openFiles = readdirSync('/proc/self/fd').length
  } catch {
    // This folder only exists on Linux.
  }
  return {
    pid: process.pid,
    uptimeMs: process.uptime() * 1000,
    cpuMs: (user + system) / 1000,
    heapUsedBytes: heapUsed,
    heapMaxBytes: getHeapStatistics().heap_size_limit,
    residentBytes: rss,
    openFiles,
  }
}
function fail(reason: string): never {
  throw new UsageError(reason)
}

runAsProgram(import.meta.url, logstash)
