/** Opens the log directories of a broker: locks them, checks which broker they belong to and loads their logs. */
import { InUseError, type Host } from '../../host/host.ts'
import { withRemedy } from './directory-trouble.ts'
import { keepOneOf, writeSource } from './future-logs.ts'
import { loadLog } from './load-log.ts'
import type { LogConfig } from './log-config.ts'
import type { LogContext } from './log-context.ts'
import type { LogDirectory } from './log-directory.ts'
import type { LogSettings } from './log-settings.ts'
import { PartitionLog } from './partition-log.ts'

export interface LoadOptions {
  /** Must match the broker id in the directories, if they have one. */
  brokerId?: number
  /** Called when neither the options nor the directories contain a broker id. */
  generateBrokerId?: () => Promise<number>
  clusterId: string
  configOf: (topic: string) => LogConfig
  settings?: LogSettings
}
export interface LoadedDirectories {
  brokerId: number
  logs: PartitionLog[]
  /** Copies of replicas that are being moved here from another log directory. */
  futures: PartitionLog[]
}

/** Rejects when a directory belongs to another broker or when none can be used. Failed directories are marked. */
export async function loadDirectories(
  context: LogContext,
  directories: readonly LogDirectory[],
  options: LoadOptions,
): Promise<LoadedDirectories> {
  const log = context.host.logger.named('kafka.log')
  await guarded(directories, log, async (directory) => {
    await directory.lock()
    await directory.readMeta()
  })
  const brokerId = await agreedBrokerId(directories, options)
  const { logs, futures } = await loadAll(context, directories, options)
  await guarded(directories, log, (directory) => directory.writeMeta(brokerId, options.clusterId))
  const live = directories.filter(({ failure }) => !failure)
  if (live.length === 0) throw new Error(`no log directory can be used: ${directories.map(({ failure }) => failure?.message).join('; ')}`)
  const isLive = ({ logDir }: PartitionLog): boolean => live.some(({ path }) => path === logDir)
  return { brokerId, logs: logs.filter(isLive), futures: futures.filter(isLive) }
}

/** Runs `work` for every directory that works. A failed one is marked, and the others continue. A lock of another process stops all. */
async function guarded(
  directories: readonly LogDirectory[],
  log: Host['logger'],
  work: (directory: LogDirectory) => Promise<void>,
): Promise<void> {
  for (const directory of directories) {
    if (directory.failure) continue
    try {
      await work(directory)
    } catch (error) {
      if (error instanceof InUseError) throw error
      directory.failure = withRemedy(error as Error)
      log.error('log directory offline', { directory: directory.path, error: directory.failure })
    }
  }
  if (directories.every(({ failure }) => failure)) {
    const [first] = directories
    throw directories.length === 1 && first.failure
      ? new Error(`log directory ${first.path} cannot be used: ${first.failure.message}`, { cause: first.failure })
      : new Error(`no log directory can be used: ${directories.map(({ path, failure }) => `${path}: ${failure?.message}`).join('; ')}`)
  }
}

async function agreedBrokerId(directories: readonly LogDirectory[], options: LoadOptions): Promise<number> {
  let stored: { brokerId: number; path: string } | undefined
  for (const { meta, path, failure } of directories) {
    if (!meta || failure) continue
    if (meta.clusterId !== undefined && meta.clusterId !== options.clusterId)
      throw new Error(
        `${path} belongs to cluster ${meta.clusterId}, but ZooKeeper to cluster ${options.clusterId}. Correct zookeeper.connect or ` +
          `log.dirs; or, if the data is meant for this cluster, remove ${path}/meta.properties`,
      )
    if (meta.brokerId === undefined) continue
    if (stored && stored.brokerId !== meta.brokerId)
      throw new Error(
        `${path} belongs to broker ${meta.brokerId} and ${stored.path} to broker ${stored.brokerId}. One broker cannot use both: ` +
          'correct log.dirs',
      )
    stored = { brokerId: meta.brokerId, path }
  }
  if (options.brokerId !== undefined) {
    if (stored && stored.brokerId !== options.brokerId)
      throw new Error(
        `${stored.path} belongs to broker ${stored.brokerId}; this broker has broker.id=${options.brokerId}. Correct broker.id or log.dirs`,
      )
    return options.brokerId
  }
  if (stored) return stored.brokerId
  if (!options.generateBrokerId) throw new Error('broker.id is not configured, not stored in log.dirs, and cannot be generated')
  return options.generateBrokerId()
}

async function loadAll(
  context: LogContext,
  directories: readonly LogDirectory[],
  options: LoadOptions,
): Promise<{ logs: PartitionLog[]; futures: PartitionLog[] }> {
  const { host } = context
  const logs = new Map<string, PartitionLog>()
  const futures = new Map<string, PartitionLog>()
  await guarded(directories, host.logger.named('kafka.log'), async (directory) => {
    const found = await directory.survey()
    const parallel = Math.max(4, options.settings?.['num.recovery.threads.per.data.dir'] ?? 1)
    const began = host.clock.monotonic()
    let next = 0
    const worker = async (): Promise<void> => {
      while (next < found.length) {
        const { topic, partition, directory: path, isFuture } = found[next++]
        const name = `${topic}-${partition}`
        const config = options.configOf(topic)
        const loaded = await loadLog(context, {
          topic,
          partition,
          logDir: directory.path,
          directory: path,
          config,
          isClean: directory.isClean,
          recoveryPoint: directory.recoveryPoints.get(name) ?? 0,
          logStartOffset: directory.logStarts.get(name) ?? 0,
          highWatermark: directory.highWatermarks.get(name) ?? 0,
        })
        const log = new PartitionLog(context, loaded, config)
        // After a kill, the page cache may hold records that `flush.messages` does not allow to be served or acknowledged yet.
        if (log.logEndOffset - log.recoveryPoint >= config.flushMessages) await log.flush()
        const ofKind = isFuture ? futures : logs
        const other = ofKind.get(name)
        ofKind.set(name, other ? await keepOneOf(context, log, other) : log)
      }
    }
    await Promise.all(Array.from({ length: parallel }, worker))
    if (found.length > 0)
      host.logger.named('kafka.log').info('logs loaded', {
        directory: directory.path,
        partitions: found.length,
        clean: directory.isClean,
        ms: Math.round(host.clock.monotonic() - began),
      })
  })
  // Without its source, the copy of a replica may be incomplete.
  for (const [name, future] of futures) {
    const source = logs.get(name)
    if (source) await writeSource(host, future, source)
    else {
      host.logger
        .named('kafka.log')
        .warn('ignoring the copy of a moving replica, because the replica is missing', { directory: future.directory })
      await future.abandon()
      futures.delete(name)
    }
  }
  return { logs: [...logs.values()], futures: [...futures.values()] }
}
