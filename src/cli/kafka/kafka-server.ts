/** kafka-server-start.sh runs a broker from server.properties, in the foreground or as a daemon. */
import { join } from 'node:path'
import { consoleLogger } from '../../host/logger.ts'
import { nodeHost, nodeSources } from '../../host/node.ts'
import { Broker } from '../../kafka/broker/broker.ts'
import { readBrokerConfig } from '../../kafka/config/broker-settings.ts'
import { noticeLines } from '../../kafka/config/notices.ts'
import { resolveEntries } from '../../kafka/config/placeholders.ts'
import type { PropertyEntry } from '../../text/properties.ts'
import { daemonChild, startDaemon } from '../../program/daemon.ts'
import { withDefaultStores } from '../tool/default-stores.ts'
import { explain, fail } from '../tool/failure.ts'
import { tooFewFileDescriptors } from '../../program/file-descriptors.ts'
import { releaseFreeMemoryRegularly } from '../../program/free-memory.ts'
import { checkTokenUrls, kafkaEnvironmentNotice, loginFileIn } from '../../program/kafka-environment.ts'
import { kafkaServerUsage, parseKafkaServerOptions } from './kafka-server-options.ts'
import { brokerFlags, propertiesOfFlags } from '../../program/jvm-variables.ts'
import { logFolder } from '../tool/log-folder.ts'
import { UsageError } from '../../program/usage-error.ts'
import { endWithNpm } from '../tool/npm-shell.ts'
import { outliveReaders, untilStopped } from '../../program/until-stopped.ts'
import { versionText } from '../tool/tool.ts'

const words = { portOption: 'listeners=', folderOption: 'log.dirs=' }

async function main(args: readonly string[]): Promise<void> {
  const options = parseKafkaServerOptions(args)
  if (options.kind === 'help') return void process.stdout.write(`${kafkaServerUsage}\n`)
  if (options.kind === 'version') return void process.stdout.write(`${versionText()}\n`)
  const child = daemonChild()
  if (options.daemon && child === undefined) return startInBackground(args, options.entries)
  if (child === undefined) endWithNpm()
  outliveReaders()
  const { clock } = nodeHost()
  // Apache's broker logs to standard output, where scripts wait for its "started" line.
  const logger = consoleLogger({
    clock,
    sink: child ? child.logSink(join(process.env['LOG_DIR'] ?? '', 'server.log')) : (line) => void process.stdout.write(`${line}\n`),
  })
  const log = logger.named('kafka.server')
  const { settings, notices } = readBrokerConfig(options.entries, nodeSources())
  checkTokenUrls(process.env, settings.staticTexts)
  const environment = kafkaEnvironmentNotice(process.env)
  if (environment !== undefined) log.info(environment)
  for (const notice of options.notices) log.info(notice)
  for (const line of noticeLines(notices)) log[line.level](line.text)
  const few = tooFewFileDescriptors()
  if (few !== undefined) log.warn(few)
  const onFailure = (failure: Error): void => {
    log.error('the broker ends', { because: failure.message })
    process.exit(1)
  }
  const flags = brokerFlags()
  const broker = await Broker.start(withDefaultStores(nodeHost({ logger }), flags), settings, {
    onFailure,
    loginFile: loginFileIn(process.env),
    zooKeeperProperties: propertiesOfFlags(flags),
  }).catch((error: unknown) => {
    // The reason goes to the log of the service and to standard error for the user.
    log.error('the broker did not start', { because: explain(error, words) ?? error })
    throw error
  })
  releaseFreeMemoryRegularly()
  untilStopped(broker, { say: (text) => log.info(text), ignoreHangup: child !== undefined })
  log.info('listening', { on: broker.listeners.map(({ listener, host, port }) => `${listener}://${host}:${port}`).join(',') })
  child?.ready()
}

async function startInBackground(args: readonly string[], entries: readonly PropertyEntry[]): Promise<void> {
  // The child reports what cannot be resolved.
  const resolved = resolveEntries(entries, nodeSources()).entries
  const valueOf = (wanted: string): string | undefined => resolved.find(({ key }) => key === wanted)?.value
  const firstLogDir = (valueOf('log.dirs') ?? valueOf('log.dir'))?.split(',')[0].trim()
  const folder = logFolder('LOG_DIR', firstLogDir || undefined)
  process.env['LOG_DIR'] = folder // The child writes its log to the same folder.
  const started = await startDaemon({ script: process.argv[1], args, outFile: join(folder, 'kafkaServer.out') })
  if ('failure' in started) throw new UsageError(started.failure)
  if (!started.ready)
    process.stderr.write(`The broker (process ${started.processId}) is still starting; its log: ${join(folder, 'server.log')}\n`)
}

main(process.argv.slice(2)).catch((error: unknown) => fail(error, words))
