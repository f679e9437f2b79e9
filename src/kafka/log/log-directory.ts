/** One of `log.dirs`: its lock, identity, checkpoints and clean-shutdown marker. */
import type { Host, Lock } from '../../host/host.ts'
import { readOffsets, writeOffsets, type PartitionOffset } from './checkpoint.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import type { TruncatedLog } from './log-context.ts'
import { metaPropertiesText, parseMetaProperties, type MetaProperties } from './meta-properties.ts'
import { directoryFile, parseDirectoryName } from './names.ts'

interface FoundPartition {
  topic: string
  partition: number
  directory: string
  /** A replica that is being moved here from another log directory. */
  isFuture: boolean
}

export class LogDirectory {
  readonly path: string
  readonly #host: Host
  #lock: Lock | undefined
  failure: Error | undefined
  isClean = false
  meta: MetaProperties | undefined
  /** By `topic-partition`. */
  recoveryPoints = new Map<string, number>()
  logStarts = new Map<string, number>()
  highWatermarks = new Map<string, number>()
  cleanedTo = new Map<string, number>()
  /** The content of each checkpoint file, by its name. */
  readonly #checkpoints = new Map<string, readonly PartitionOffset[]>()
  #writing: Promise<void> = Promise.resolve()

  constructor(host: Host, path: string) {
    this.#host = host
    this.path = path
  }
  #file(name: string): string {
    return `${this.path}/${name}`
  }

  /** Creates and locks the directory. Rejects with an `InUseError` when another process holds the lock. */
  async lock(): Promise<void> {
    await this.#host.disk.makeDirectory(this.path)
    this.#lock = await this.#host.disk.lock(this.#file(directoryFile.lock))
  }
  async unlock(): Promise<void> {
    await this.#lock?.release()
    this.#lock = undefined
  }
  async readMeta(): Promise<void> {
    const path = this.#file(directoryFile.meta)
    if (await this.#host.disk.facts(path)) this.meta = parseMetaProperties(path, (await this.#host.disk.readFile(path)).toString('utf8'))
  }
  async writeMeta(brokerId: number, clusterId: string): Promise<void> {
    if (this.meta?.brokerId === brokerId && this.meta.clusterId === clusterId) return
    await this.#host.disk.replaceFile(
      this.#file(directoryFile.meta),
      metaPropertiesText({ brokerId, clusterId, now: this.#host.clock.now() }),
    )
    this.meta = { brokerId, clusterId }
  }

  /** Reads the checkpoints, removes the clean-shutdown marker, deletes what was to be deleted and returns the partitions found here. */
  async survey(): Promise<FoundPartition[]> {
    const { disk, logger } = this.#host
    const log = logger.named('kafka.log')
    const marker = this.#file(directoryFile.cleanShutdown)
    const names = await disk.list(this.path)
    this.isClean = (await disk.facts(marker)) !== undefined
    if (this.isClean) {
      // Removed durably before anything is written: a marker that survives a crash would prevent the recovery.
      await disk.remove(marker)
      await disk.syncDirectory(this.path)
    }
    this.recoveryPoints = await this.#offsets(
      directoryFile.recoveryPoints,
      'logs that were not closed cleanly are recovered from their beginning',
    )
    this.logStarts = await this.#offsets(directoryFile.logStarts, 'logs start at their first segment')
    this.highWatermarks = await this.#offsets(directoryFile.highWatermarks, 'high watermarks come from leaders and followers again')
    this.cleanedTo = await this.#offsets(directoryFile.cleaner, 'compacted logs are cleaned from their beginning')
    const found: FoundPartition[] = []
    for (const name of names) {
      const directory = this.#file(name)
      if ((await disk.facts(directory))?.kind !== 'directory') continue
      const parsed = parseDirectoryName(name)
      switch (parsed.kind) {
        case 'partition':
          found.push({ topic: parsed.topic, partition: parsed.partition, directory, isFuture: false })
          break
        case 'future':
          found.push({ topic: parsed.topic, partition: parsed.partition, directory, isFuture: true })
          break
        case 'deleted':
          await disk.removeTree(directory)
          break
        case 'stray':
          log.warn('ignoring the directory of a stray replica', { directory })
          break
        case 'ignored':
          break
        case 'unknown':
          if (name.startsWith('.') || name === 'lost+found') break
          throw new Error(
            `${directory} is not the directory of a partition (<topic>-<number>). A log directory contains nothing else: move it away, ` +
              'or choose another directory in log.dirs',
          )
      }
    }
    return found
  }

  /** Reads a checkpoint. A corrupt one is not fatal: checkpoints only save work, and the logs are complete without them. */
  async #offsets(name: string, instead: string): Promise<Map<string, number>> {
    try {
      const offsets = await readOffsets(this.#host.disk, this.#file(name))
      this.#checkpoints.set(
        name,
        [...offsets].map(([partition, offset]) => entryOf(partition, offset)),
      )
      return offsets
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error
      this.#host.logger.named('kafka.log').error(`a checkpoint cannot be read and will be replaced: ${instead}`, { error })
      return new Map()
    }
  }
  async writeCheckpoints(offsets: {
    recoveryPoints: PartitionOffset[]
    logStarts: PartitionOffset[]
    highWatermarks: PartitionOffset[]
  }): Promise<void> {
    // All three are queued at once. Otherwise a later change could be overwritten with older data.
    await Promise.all([
      this.#write(directoryFile.recoveryPoints, offsets.recoveryPoints),
      this.#write(directoryFile.logStarts, offsets.logStarts),
      this.#write(directoryFile.highWatermarks, offsets.highWatermarks),
    ])
  }
  async writeHighWatermarks(offsets: PartitionOffset[]): Promise<void> {
    await this.#write(directoryFile.highWatermarks, offsets)
  }
  async writeCleaned(): Promise<void> {
    await this.#write(
      directoryFile.cleaner,
      [...this.cleanedTo].map(([name, offset]) => entryOf(name, offset)),
    )
  }
  /**
   * Removes a partition's entries before a new log takes its name. The entries of a deleted log would otherwise apply to the new one after
   * a crash, and its records would count as deleted or as flushed. `isHere` tells which partitions have a log in this directory; the
   * entries of all others are removed, too.
   */
  async forget(topic: string, partition: number, isHere: (name: string) => boolean): Promise<void> {
    this.cleanedTo.delete(`${topic}-${partition}`)
    await this.#correct(
      (entry) => entry.partition === partition && entry.topic === topic,
      (offsets) => offsets.filter((entry) => isHere(`${entry.topic}-${entry.partition}`)),
    )
  }
  /**
   * Lowers the entries of a truncated log before it gets new records. After a crash, these would otherwise count as deleted, flushed or
   * committed.
   */
  async lower({ topic, partition, logStartOffset, recoveryPoint, highWatermark }: TruncatedLog): Promise<void> {
    const limits: Record<string, number | undefined> = {
      [directoryFile.logStarts]: logStartOffset,
      [directoryFile.recoveryPoints]: recoveryPoint,
      [directoryFile.highWatermarks]: highWatermark,
    }
    const isTooHigh = (entry: PartitionOffset, file: string): boolean =>
      entry.partition === partition && entry.topic === topic && entry.offset > (limits[file] ?? Infinity)
    await this.#correct(isTooHigh, (offsets, file) =>
      offsets.map((entry) => (isTooHigh(entry, file) ? { ...entry, offset: limits[file]! } : entry)),
    )
  }
  /** Rewrites the checkpoints that have a stale entry. */
  async #correct(
    isStale: (entry: PartitionOffset, file: string) => boolean,
    corrected: (offsets: readonly PartitionOffset[], file: string) => PartitionOffset[],
  ): Promise<void> {
    // A write that is under way may add such an entry.
    await this.#writing
    await Promise.all(
      [...this.#checkpoints]
        .filter(([file, offsets]) => offsets.some((entry) => isStale(entry, file)))
        .map(([file]) => this.#write(file, () => corrected(this.#checkpoints.get(file) ?? [], file))),
    )
  }
  /** Writes one file at a time, because each has a single temporary name, and only when its content has changed. */
  #write(name: string, offsets: readonly PartitionOffset[] | (() => readonly PartitionOffset[])): Promise<void> {
    const written = this.#writing.then(async () => {
      const wanted = typeof offsets === 'function' ? offsets() : offsets
      const before = this.#checkpoints.get(name)
      if (before?.length === wanted.length && before.every((each, index) => isSame(each, wanted[index]))) return
      await writeOffsets(this.#host.disk, this.#file(name), wanted)
      this.#checkpoints.set(name, wanted)
    })
    this.#writing = written.catch(() => {})
    return written
  }
  /** Writes the clean-shutdown marker, as the last step of a shutdown. */
  async writeMarker(brokerEpoch: bigint): Promise<void> {
    await this.#host.disk.replaceFile(this.#file(directoryFile.cleanShutdown), `{"version":0,"brokerEpoch":${brokerEpoch}}`)
  }
}

const entryOf = (name: string, offset: number): PartitionOffset => ({
  topic: name.slice(0, name.lastIndexOf('-')),
  partition: Number(name.slice(name.lastIndexOf('-') + 1)),
  offset,
})
const isSame = (one: PartitionOffset, other: PartitionOffset): boolean =>
  one.offset === other.offset && one.partition === other.partition && one.topic === other.topic
