/** All logs of a broker in its log directories. The README describes the methods. */
import assert from 'node:assert'
import type { Host } from '../../host/host.ts'
import { InTheWayError, isInTheWay, isMissing, withRemedy } from './directory-trouble.ts'
import { FutureLogs, type NewLog } from './future-logs.ts'
import { LeaderEpochs } from './leader-epochs.ts'
import { LargeReads } from './large-reads.ts'
import { loadDirectories, type LoadedDirectories, type LoadOptions } from './load-directories.ts'
import type { LogConfig } from './log-config.ts'
import { SyncGate, type LogContext } from './log-context.ts'
import { LogDirectory } from './log-directory.ts'
import type { LogSettings } from './log-settings.ts'
import { LogTasks } from './log-tasks.ts'
import { directoryNameToDelete } from './names.ts'
import { OpenFiles } from './open-files.ts'
import { PartitionLog } from './partition-log.ts'
import { ProducerState } from './producer-state.ts'
import { RecentMemory } from './recent-batches.ts'
import { Segment } from './segment.ts'
import { TurnWrites } from './turn-writes.ts'
import { SyncWrites } from './sync-writes.ts'
import { smallWriteMax } from './write-queue.ts'

interface LogManagerOptions extends LoadOptions {
  logDirs: readonly string[]
  defaults: LogConfig
  /** Settings that may change while the broker runs: those of the cleaner, and `producer.id.expiration.ms`. Default: `settings`. */
  settingsNow?: () => LogSettings
}
interface DirectoryFacts {
  path: string
  failure: Error | undefined
  totalBytes: number
  usableBytes: number
  partitions: { topic: string; partition: number; size: number; isFuture: boolean }[]
}

const producerIdExpirationMs = 86_400_000

export class LogManager {
  readonly brokerId: number
  readonly clusterId: string
  readonly #host: Host
  readonly #options: LogManagerOptions
  readonly #directories: readonly LogDirectory[]
  readonly #context: LogContext
  readonly #logs = new Map<string, PartitionLog>()
  /** Replicas that are being copied to another log directory. */
  readonly #futures: FutureLogs
  /** The log directories chosen for partitions that do not exist here yet, by `topic-partition`. */
  readonly #preferred = new Map<string, string>()
  readonly #failureHandlers: ((directory: string, failure: Error) => void)[] = []
  readonly #tasks: LogTasks
  readonly #turnWrites: TurnWrites
  #isClosed = false
  /** The running change of each partition. Changes of the same partition run in sequence. */
  readonly #changes = new Map<string, Promise<unknown>>()

  private constructor(
    context: LogContext,
    options: LogManagerOptions,
    made: LoadedDirectories & { directories: readonly LogDirectory[]; turnWrites: TurnWrites },
  ) {
    this.#host = context.host
    this.#options = options
    this.#directories = made.directories
    this.#context = context
    this.#turnWrites = made.turnWrites
    this.brokerId = made.brokerId
    this.clusterId = options.clusterId
    for (const log of made.logs) this.#logs.set(log.name, log)
    this.#futures = new FutureLogs(
      context.host,
      {
        holds: (log) => this.#logs.get(log.name) === log && !this.#isClosed,
        make: (log) => this.#make(log),
        replaced: (log, future) => void this.#logs.set(log.name, future),
        discard: (log) => this.#discard(log),
        change: (topic, partition, work) => this.#change(topic, partition, work),
        failDirectory: (path, cause) => this.failDirectory(path, cause),
      },
      made.futures,
    )
    this.#tasks = new LogTasks(
      context,
      {
        all: () => this.all(),
        withFutures: () => this.#allWithFutures(),
        liveDirectories: () => this.#live(),
        directoryOf: (log) => this.#directories.find(({ path }) => path === log.logDir),
        inDirectory: (directory, work) => this.#inDirectory(directory, work),
      },
      options,
    )
  }

  /** Locks, checks and loads the directories. Rejects when one belongs to another broker or when none can be used. */
  static async open(host: Host, options: LogManagerOptions): Promise<LogManager> {
    assert(options.logDirs.length > 0, 'at least one log directory')
    const directories = [...new Set(options.logDirs.map(withoutSlash))].map((path) => new LogDirectory(host, path))
    let manager: LogManager | undefined
    const turnWrites = new TurnWrites(host.timers)
    const context: LogContext = {
      host,
      files: new OpenFiles(host.disk),
      recent: new RecentMemory(),
      syncs: new SyncGate(),
      syncWrites: new SyncWrites(host.clock),
      writeBuffer: Buffer.allocUnsafeSlow(smallWriteMax),
      largeReads: new LargeReads(host.clock),
      get producerIdExpirationMs() {
        return (options.settingsNow?.() ?? options.settings)?.['producer.id.expiration.ms'] ?? producerIdExpirationMs
      },
      writeAtEndOfTurn: (write, isFirst) => turnWrites.add(write, isFirst),
      async truncated(log) {
        const directory = directories.find(({ path }) => path === log.logDir)
        if (manager && directory) await manager.#inDirectory(directory, () => directory.lower(log))
      },
      directoryFailed: (path, failure) => manager?.failDirectory(path, failure),
    }
    try {
      const loaded = await loadDirectories(context, directories, options)
      manager = new LogManager(context, options, { ...loaded, directories, turnWrites })
      manager.#tasks.start()
      return manager
    } catch (error) {
      for (const directory of directories) await directory.unlock().catch(() => {})
      throw error
    }
  }

  get(topic: string, partition: number): PartitionLog | undefined {
    return this.#logs.get(`${topic}-${partition}`)
  }
  all(): PartitionLog[] {
    return [...this.#logs.values()]
  }
  /** The replica that is being copied to another log directory. */
  future(topic: string, partition: number): PartitionLog | undefined {
    return this.#futures.get(topic, partition)
  }
  #allWithFutures(): PartitionLog[] {
    return [...this.#logs.values(), ...this.#futures.all()]
  }
  /** The log directories that work, in the order of the configuration. */
  get livePaths(): string[] {
    return this.#live().map(({ path }) => path)
  }
  /** The log directory with this path, or undefined when the broker has no such directory. */
  directoryState(path: string): { path: string; failure: Error | undefined } | undefined {
    const wanted = withoutSlash(path)
    return this.#directories.find((directory) => directory.path === wanted)
  }
  /** Chooses the log directory for a partition that does not exist here yet. */
  prefer(topic: string, partition: number, path: string): void {
    if (!this.get(topic, partition)) this.#preferred.set(`${topic}-${partition}`, withoutSlash(path))
  }
  /** The number of failed log directories. */
  get offlineCount(): number {
    return this.#directories.filter(({ failure }) => failure).length
  }
  /** Every log directory has failed, so the broker cannot continue. */
  get hasFailed(): boolean {
    return this.#directories.every(({ failure }) => failure)
  }
  onDirectoryFailure(handler: (directory: string, failure: Error) => void): void {
    this.#failureHandlers.push(handler)
  }

  /**
   * Creates the log of a partition in the preferred directory, or in the one with the fewest logs. Returns the existing log if there is
   * one. A partition that is not new is refused while a directory is offline, because its log may be there. If a new one cannot be created
   * in one directory, the next is tried. An occupied path does not take its directory offline.
   */
  create(topic: string, partition: number, { topicId, isNew = true }: { topicId?: string; isNew?: boolean } = {}): Promise<PartitionLog> {
    return this.#change(topic, partition, async () => {
      const existing = this.get(topic, partition)
      if (existing) {
        if (topicId !== undefined && existing.topicId === undefined) await existing.setTopicId(topicId)
        return existing
      }
      const offline = this.#directories.filter(({ failure }) => failure)
      if (!isNew && offline.length > 0)
        throw new Error(
          `${topic}-${partition} may be in ${offline.map(({ path }) => path).join(', ')}, which is offline, so it is not created in ` +
            'another directory. Repair the disk and restart the broker',
        )
      const wanted = this.#preferred.get(`${topic}-${partition}`)
      const preferred = this.#directories.find(({ path, failure }) => path === wanted && !failure)
      const log = await this.#makeInOneOf(preferred ? [preferred] : this.#directoriesForNew(isNew), topic, partition)
      this.#logs.set(log.name, log)
      this.#preferred.delete(log.name)
      // Not awaited: a failure takes the directory offline.
      if (topicId !== undefined) log.setTopicId(topicId).catch(() => {})
      return log
    })
  }
  async #makeInOneOf(directories: readonly LogDirectory[], topic: string, partition: number): Promise<PartitionLog> {
    let trouble: Error | undefined
    for (const directory of directories) {
      try {
        return await this.#make({ topic, partition, directory, path: `${directory.path}/${topic}-${partition}`, startOffset: 0 })
      } catch (error) {
        trouble ??= error as Error
      }
    }
    throw trouble as Error
  }
  async #make({ topic, partition, directory, path, startOffset }: NewLog): Promise<PartitionLog> {
    const config = this.#options.configOf(topic)
    try {
      const { disk, clock } = this.#host
      const isHere = (name: string): boolean =>
        [this.#logs.get(name), this.#futures.named(name)].some((log) => log?.logDir === directory.path)
      await directory.forget(topic, partition, isHere)
      try {
        await disk.makeDirectory(path)
      } catch (error) {
        // Unless the log directory itself is missing.
        throw isInTheWay(error) && (await disk.facts(directory.path))?.kind === 'directory'
          ? new InTheWayError(path, error as Error)
          : error
      }
      const producers = new ProducerState()
      producers.endOffset = startOffset
      return new PartitionLog(
        this.#context,
        {
          topic,
          partition,
          topicId: undefined,
          directory: path,
          logDir: directory.path,
          segments: [
            Segment.create(this.#context.files, path, startOffset, {
              indexSizeMax: config.segmentIndexBytes,
              createdMs: clock.now(),
              preallocatedSize: config.preallocate ? config.segmentBytes : 0,
            }),
          ],
          producers,
          epochs: new LeaderEpochs(),
          snapshotOffsets: [],
          logStartOffset: startOffset,
          recoveryPoint: startOffset,
          highWatermark: startOffset,
          directoryChanged: true,
        },
        config,
      )
    } catch (cause) {
      if (cause instanceof InTheWayError) throw cause
      const failure = withRemedy(new Error(`${path} cannot be created: ${(cause as Error).message}`, { cause }))
      this.failDirectory(directory.path, failure)
      throw failure
    }
  }

  // Moves between log directories

  /** Creates the empty copy of a replica in another log directory, from the log start on. Returns the existing copy if there is one. */
  async createFuture(log: PartitionLog, path: string): Promise<PartitionLog> {
    const directory = this.#directories.find((each) => each.path === withoutSlash(path))
    if (!directory || directory.failure) throw new Error(`${path} is not a log directory of this broker, or it is offline`)
    return this.#futures.create(log, directory)
  }
  /** Cancels a move and deletes the copy. */
  dropFuture(topic: string, partition: number): Promise<void> {
    return this.#futures.drop(topic, partition)
  }
  /** Replaces a replica by its copy if both are equal and idle. Otherwise nothing happens and the result is false. */
  replaceByFuture(log: PartitionLog, future: PartitionLog): boolean {
    return this.#futures.replace(log, future)
  }

  /** The log directories that work, those with the fewest logs first. For a partition that is not new, only the first of them. */
  #directoriesForNew(isNew: boolean): LogDirectory[] {
    const live = this.#live()
    if (live.length === 0)
      throw new Error(
        `no log directory can be used: ${this.#directories.map(({ path, failure }) => `${path}: ${failure?.message}`).join('; ')}`,
      )
    const counts = new Map(live.map(({ path }) => [path, 0]))
    for (const { logDir } of this.#logs.values()) counts.set(logDir, (counts.get(logDir) ?? 0) + 1)
    const sorted = live.sort((a, b) => (counts.get(a.path) ?? 0) - (counts.get(b.path) ?? 0))
    return isNew ? sorted : sorted.slice(0, 1)
  }
  /** Removes the log at once and its files after `file.delete.delay.ms`. Does nothing when there is no log. */
  delete(topic: string, partition: number): Promise<void> {
    return this.#change(topic, partition, async () => {
      this.#preferred.delete(`${topic}-${partition}`)
      await this.#futures.discard(topic, partition)
      const log = this.get(topic, partition)
      if (!log) return
      this.#logs.delete(log.name)
      await this.#discard(log)
    })
  }
  /** Stops using the log and renames its directory for deletion. */
  async #discard(log: PartitionLog): Promise<void> {
    const { topic, partition } = log
    await log.abandon()
    const directory = this.#directories.find(({ path }) => path === log.logDir)
    if (directory?.failure) return
    directory?.cleanedTo.delete(log.name)
    const target = `${log.logDir}/${directoryNameToDelete(topic, partition, this.#host.random.bytes(16).toString('hex'))}`
    try {
      await this.#host.disk.rename(log.directory, target)
      log.movedTo(target)
    } catch (cause) {
      // The directory was removed by hand. That is fine as long as the log directory itself exists.
      if (isMissing(cause) && (await this.#host.disk.facts(log.logDir).catch(() => undefined))) return
      const failure = new Error(`${log.directory} cannot be deleted: ${(cause as Error).message}`, { cause })
      this.failDirectory(log.logDir, failure)
      throw failure
    }
    this.#host.timers.set(log.config.fileDeleteDelayMs, () => {
      this.#host.disk
        .removeTree(target)
        .catch((error: Error) =>
          this.#host.logger
            .named('kafka.log')
            .warn('the directory of a deleted partition could not be removed', { directory: target, error }),
        )
    })
  }
  #change<T>(topic: string, partition: number, work: () => Promise<T>): Promise<T> {
    const name = `${topic}-${partition}`
    const done = (this.#changes.get(name) ?? Promise.resolve()).then(work, work)
    const settled = done.then(
      () => {},
      () => {},
    )
    this.#changes.set(name, settled)
    void settled.then(() => {
      if (this.#changes.get(name) === settled) this.#changes.delete(name)
    })
    return done
  }
  updateConfig(topic: string, config: LogConfig): void {
    for (const log of this.#allWithFutures()) if (log.topic === topic) log.config = config
  }
  async directories(): Promise<DirectoryFacts[]> {
    return Promise.all(
      this.#directories.map(async ({ path, failure }) => {
        const space = failure ? { total: -1, usable: -1 } : await this.#host.disk.space(path).catch(() => ({ total: -1, usable: -1 }))
        const partitions = this.#allWithFutures()
          .filter(({ logDir }) => logDir === path)
          .map((log) => ({ topic: log.topic, partition: log.partition, size: log.size, isFuture: this.#futures.has(log) }))
        return { path, failure, totalBytes: space.total, usableBytes: space.usable, partitions }
      }),
    )
  }

  /** Writes the gathered appends of this turn now instead of at its end. */
  writePending(): void {
    this.#turnWrites.run()
  }

  /** Takes a directory offline with all its logs. */
  failDirectory(path: string, cause: Error): void {
    const directory = this.#directories.find((each) => each.path === path)
    if (!directory || directory.failure) return
    const failure = (directory.failure = withRemedy(cause))
    this.#host.logger.named('kafka.log').error('log directory offline', { directory: path, error: failure })
    for (const log of this.#allWithFutures()) if (log.logDir === path) log.goOffline(failure)
    this.#futures.directoryFailed(path)
    for (const handler of this.#failureHandlers) handler(path, failure)
  }

  #live(): LogDirectory[] {
    return this.#directories.filter(({ failure }) => !failure)
  }
  async #inDirectory(directory: LogDirectory, work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      this.failDirectory(directory.path, error as Error)
    }
  }

  /** Deletes segments that are beyond retention or below the log start. */
  applyRetention(): Promise<void> {
    return this.#tasks.applyRetention()
  }
  /** Compacts all logs that are dirty enough, the dirtiest first. */
  clean(): Promise<void> {
    return this.#tasks.clean()
  }
  /** Writes the checkpoints: high watermarks, recovery points and log starts. */
  checkpoint(): Promise<void> {
    return this.#tasks.checkpoint()
  }
  /** Partitions that the cleaner skips until the broker restarts, because of an error in their data. */
  get uncleanable(): { partition: string; reason: string }[] {
    return this.#tasks.uncleanable
  }

  /** The clean shutdown: flushes everything, trims the indexes, writes the checkpoints and finally the marker. */
  async close({ brokerEpoch = -1n }: { brokerEpoch?: bigint } = {}): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.writePending()
    await this.#tasks.stop()
    await Promise.all(this.#changes.values())
    await Promise.all(
      this.#allWithFutures().map(async (log) => {
        try {
          await log.close()
        } catch (error) {
          this.failDirectory(log.logDir, error as Error)
        }
      }),
    )
    await this.checkpoint()
    for (const directory of this.#directories) {
      if (!directory.failure) await this.#inDirectory(directory, () => directory.writeMarker(brokerEpoch))
      await directory.unlock()
    }
  }
}

const withoutSlash = (path: string): string => path.replace(/(.)\/+$/, '$1')
