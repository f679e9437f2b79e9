/** zookeeper-server-start.sh runs a ZooKeeper server from zoo.cfg, in the foreground or as a daemon. zkServer.sh starts it, too. */
import { join } from 'node:path'
import { InUseError } from '../../host/host.ts'
import { consoleLogger } from '../../host/logger.ts'
import { nodeHost } from '../../host/node.ts'
import { ConfigError } from '../../zookeeper/server/config-error.ts'
import { ZooKeeperServer } from '../../zookeeper/server/server.ts'
import { versionText } from '../../zookeeper/server/version.ts'
import { StorageError } from '../../zookeeper/storage/storage-error.ts'
import { daemonChild, startDaemon } from '../../program/daemon.ts'
import { fail } from '../tool/failure.ts'
import { logFolder } from '../tool/log-folder.ts'
import { endWithNpm } from '../tool/npm-shell.ts'
import { outliveReaders, untilStopped } from '../../program/until-stopped.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readServerConfig, readServerPlace } from './zookeeper-config-file.ts'

const words = { portOption: 'clientPort=', folderOption: 'dataDir=' }
const usage = 'USAGE: zookeeper-server-start.sh [-daemon] zookeeper.properties'

function parse(args: readonly string[]): { daemon: boolean; file: string } {
  let daemon = false
  const files: string[] = []
  for (let index = 0; index < args.length; index++) {
    const argument = args[index]
    // -loggc and -name NAME are options of the JVM.
    if (argument === '-daemon') daemon = true
    else if (argument === '-loggc') continue
    else if (argument === '-name') index++
    else if (argument.startsWith('-')) throw new UsageError(`Unknown option ${argument}\n${usage}`)
    else files.push(argument)
  }
  if (files.length !== 1)
    throw new UsageError(files.length === 0 ? usage : `One configuration file is expected, and ${files.length} are named\n${usage}`)
  return { daemon, file: files[0] }
}

async function main(args: readonly string[]): Promise<void> {
  if (args.includes('--version')) return void process.stdout.write(`Apache ZooKeeper, version ${versionText}\n`)
  if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(`${usage}\n`)
  const { daemon, file } = parse(args)
  // If the supervisor was killed, the brokers stop first, because they end their sessions on this server.
  const child = daemonChild({ orphanedMs: 3_000 })
  if (daemon && child === undefined) return startInBackground(args, file)
  if (child === undefined) endWithNpm()
  outliveReaders()
  const { clock } = nodeHost()
  const toConsole = (line: string): void => void process.stdout.write(`${line}\n`)
  const logger = consoleLogger({ clock, sink: child ? child.logSink(logFile()) : toConsole })
  const log = logger.named('zookeeper')
  const { config, notices, warnings } = readServerConfig(file, process.env)
  for (const warning of warnings) log.warn(warning)
  for (const notice of notices) log.info(notice)
  const server = await ZooKeeperServer.start(nodeHost({ logger }), config, { onFailure: failed }).catch((error: unknown) => {
    const reason =
      error instanceof StorageError || error instanceof InUseError || error instanceof ConfigError
        ? new UsageError(error.message, { cause: error })
        : error
    log.error('the server did not start', { because: reason instanceof UsageError ? reason.message : reason })
    throw reason
  })
  untilStopped(server, { say: (text) => log.info(text), ignoreHangup: child !== undefined })
  log.info('serving', {
    version: versionText,
    ...(server.port > 0 && { address: config.clientPortAddress ?? '*', port: server.port }),
    securePort: server.securePort,
    dataDir: config.store.dataDir,
    adminPort: server.adminPort,
  })
  child?.ready()
}

/** The transaction log could not be written. The server can acknowledge nothing more, and only a restart shows what is on the disk. */
function failed(error: unknown): void {
  process.stderr.write(
    `The server stops: ${error instanceof Error ? `${error.message}${error.cause instanceof Error ? ` (${error.cause.message})` : ''}` : String(error)}\n`,
  )
  process.exit(1)
}

/** zkServer.sh gives the folder and the file. Without it, `startInBackground` has chosen the folder. */
function logFile(): string {
  const { ZOO_LOG_DIR: folder, ZOO_LOG_FILE: name } = process.env
  return folder && name ? join(folder, name) : join(process.env['LOG_DIR'] ?? '', 'zookeeper.log')
}
async function startInBackground(args: readonly string[], file: string): Promise<void> {
  const folder = logFolder('LOG_DIR', readServerPlace(file).dataDir)
  process.env['LOG_DIR'] = folder
  const started = await startDaemon({ script: process.argv[1], args, outFile: join(folder, 'zookeeper.out') })
  if ('failure' in started) throw new Error(started.failure)
  if (!started.ready) process.stderr.write(`The server (process ${started.processId}) is still starting; its log: ${logFile()}\n`)
}

/** As for Apache's server, 2 for a wrong configuration and 1 for everything else, such as a wrong command line. */
function exitCodeOf(error: unknown): number {
  const cause = error instanceof UsageError ? error.cause : undefined
  return cause === undefined || cause instanceof StorageError || cause instanceof InUseError ? 1 : 2
}

main(process.argv.slice(2)).catch((error: unknown) => fail(error, words, exitCodeOf(error)))
