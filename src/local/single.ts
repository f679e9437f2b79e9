/** `ottla up` runs a broker and its ZooKeeper in one process until a signal. */
import { resolve } from 'node:path'
import type { Clock, Logger } from '../host/host.ts'
import { consoleLogger } from '../host/logger.ts'
import { nodeHost } from '../host/node.ts'
import { Ottla } from '../ottla.ts'
import { tooFewFileDescriptors } from '../program/file-descriptors.ts'
import { releaseFreeMemoryRegularly } from '../program/free-memory.ts'
import { exposureOf, needsLogin } from './exposure.ts'
import { protectionOf } from './security-files.ts'
import type { RunningLogs } from './log-pipeline.ts'
import { checkLogs, ownLogFile, wantsOwnLogs } from './logs-option.ts'
import { startSearch } from './search-thread.ts'
import { startUpConsole } from './up-console.ts'
import { rotatingSink } from '../program/daemon.ts'
import { untilStopped } from '../program/until-stopped.ts'
import type { Surroundings, UpOptions } from './options.ts'
import { writeRecord } from './record.ts'
import type { StartedSingle } from './started.ts'

export async function startSingle(options: UpOptions, { say, pipelineScript: script }: Surroundings): Promise<StartedSingle> {
  const { clock } = nodeHost()
  const dataDir = resolve(options.dataDir)
  checkLogs(options.logs)
  const logger = loggerOf(options, dataDir, clock)
  const protection = protectionOf(options, dataDir)
  const few = tooFewFileDescriptors()
  if (few !== undefined) logger.warn(few)
  const ottla = await Ottla.start({
    dataDir,
    kafkaPort: options.kafkaPort,
    zookeeperPort: options.zookeeperPort,
    host: options.host,
    advertise: options.advertise,
    ...(protection && { zookeeperHost: '127.0.0.1', zookeeperLogins: protection.zookeeperLogins, protocol: 'SASL_SSL' as const }),
    broker: Object.fromEntries([...(protection?.broker ?? []), ...options.overrides].map(({ key, value }) => [key, value])),
    logger,
    onFailure: (failure) => {
      logger.error('Ottla ends', { because: failure.message })
      process.exit(1)
    },
  })
  const search = await startSearch(options)
  let logs: RunningLogs | undefined
  if (search && options.logs.length > 0) {
    const { startLogs } = await import('./log-pipeline.ts')
    const { bootstrapServers } = ottla
    logs = await startLogs({ logs: options.logs, dataDir, bootstrapServers, searchUrl: search.url, restart: options.restart, script })
  }
  const console = await startUpConsole(options, protection, {
    kafka: ottla.bootstrapServers,
    zookeeper: ottla.zookeeperConnect,
    search: search?.url,
    logstash: logs?.logstash,
    deadLetters: logs?.deadLetters,
  })
  const stop = async (): Promise<void> => {
    await Promise.all([logs?.stop(), console?.stop()])
    await Promise.all([ottla.stop(), search?.stop()])
  }
  const hasLogin = protection !== undefined
  const exposure = await exposureOf(options, [
    // `--override` may have changed the listeners.
    ...ottla.broker.listeners.map(({ host, listener }) => ({
      part: 'Kafka' as const,
      address: host,
      hasLogin: needsLogin(options, listener),
    })),
    { part: 'ZooKeeper', address: hasLogin ? '127.0.0.1' : options.host, hasLogin },
    { part: 'Search', address: search?.address, hasLogin: false },
    { part: 'Console', address: console?.address, hasLogin },
  ])
  releaseFreeMemoryRegularly()
  untilStopped({ stop }, { say })
  // `ottla status` reads this file. A full disk is reported elsewhere.
  try {
    const [zookeeperPort, kafkaPort] = [ottla.zookeeperConnect, ottla.bootstrapServers].map((address) =>
      Number(address.slice(address.lastIndexOf(':') + 1)),
    )
    writeRecord(dataDir, {
      host: options.host === '' ? 'localhost' : options.host,
      brokers: [{ id: ottla.broker.brokerId, port: kafkaPort }],
      coordinators: [{ id: 1, port: zookeeperPort, quorum: 0, election: 0 }],
    })
  } catch (error) {
    logger.warn('ottla.json could not be written; `ottla status` will not find this start by its folder', {
      because: (error as Error).message,
    })
  }
  return {
    bootstrapServers: ottla.bootstrapServers,
    zookeeperConnect: ottla.zookeeperConnect,
    search: search?.url,
    console: console?.url,
    logs: logs?.summary,
    protection,
    exposure,
    dataDir,
    advertised: options.advertise,
  }
}

/** With `--logs self`, a file receives all lines of the terminal and also those of level info. */
function loggerOf({ verbose, logs }: UpOptions, dataDir: string, clock: Clock): Logger {
  const level = verbose ? 'info' : 'warn'
  if (!wantsOwnLogs(logs)) return consoleLogger({ clock, level })
  const toFile = rotatingSink(ownLogFile(dataDir))
  return consoleLogger({
    clock,
    sink: (line, at) => {
      toFile(line, at)
      if (at === 'warn' || at === 'error' || verbose) process.stderr.write(`${line}\n`)
    },
  })
}
