/** The folder of one index: `index.json`, and for each slice a log, a segment file and a file of deletions. */
import { join } from 'node:path'
import type { Disk, Logger } from '../../host/host.ts'
import { crc32 } from '../../wire/crc32.ts'
import type { Bits } from './bits.ts'
import type { PartCache } from './part-cache.ts'
import { DamagedFileError, openSegment, segmentBytes, type OpenedSegment } from './segment-file.ts'
import type { Segment } from './segment.ts'
import { logName, readLog, SliceLog, type LogContent, type SpareBatches } from './slice-log.ts'

const segmentName = (slice: number): string => logName(slice).replace('.log', '.segment')
const deletedName = (slice: number): string => logName(slice).replace('.log', '.deleted')
const sliceOf = (name: string): number => Number(name.slice(0, 8))

/** The end of the logs of an index. */
export interface LogEnd {
  readonly slice: number
  /** 0 if the log of this slice has no file. */
  readonly size: number
}

/** It outlasts the documents in memory, which are read again after a failed write. */
export class IndexStorage {
  readonly folder: string
  /** The end of the writes that count. What a failed write has left behind it is not read. Undefined until the files were read once. */
  end: LogEnd | undefined
  /** A scroll or point in time may read the files of deleted documents until then. */
  keptUntilMs = 0
  readonly #disk: Disk
  readonly #cache: PartCache
  readonly #spareBatches: SpareBatches
  readonly #logger: Logger

  constructor(parts: { disk: Disk; folder: string; cache: PartCache; spareBatches: SpareBatches; logger: Logger }) {
    this.#disk = parts.disk
    this.folder = parts.folder
    this.#cache = parts.cache
    this.#spareBatches = parts.spareBatches
    this.#logger = parts.logger
  }

  /** The numbers of the slices, oldest first. */
  async slices(): Promise<number[]> {
    const { slice: last, size } = this.end ?? { slice: Infinity, size: 0 }
    const logs = (await this.#disk.list(this.folder)).filter((name) => /^\d{8}\.log$/.test(name))
    return logs.map(sliceOf).filter((slice) => slice < last || (slice === last && size > 0))
  }
  log(slice: number, wholeSize = 0): SliceLog {
    return new SliceLog(this.#disk, this.folder, slice, wholeSize, this.#spareBatches)
  }
  async readLog(slice: number): Promise<LogContent> {
    const path = join(this.folder, logName(slice))
    const bytes = await this.#disk.readFile(path)
    return readLog(slice === this.end?.slice ? bytes.subarray(0, this.end.size) : bytes, path)
  }
  /**
   * Makes the device agree with what was read, and needs no free space. It removes what a failed write or a power cut has left behind the
   * end, and the files of slices without a log, whose number may be used again. It syncs what a killed process has left unsynced.
   */
  async settle({ slice: last, size }: LogEnd): Promise<void> {
    const slices = new Set(await this.slices())
    const isLeft = (name: string): boolean => name.endsWith('.tmp') || !slices.has(sliceOf(name))
    for (const name of await this.#disk.list(this.folder))
      if (/^\d{8}\.(?:log|segment|deleted)(?:\.tmp)?$/.test(name) && isLeft(name)) await this.#disk.remove(join(this.folder, name))
    if (size > 0) {
      const file = await this.#disk.open(join(this.folder, logName(last)), 'write')
      try {
        if ((await file.size()) > size) await file.truncate(size)
        await file.sync()
      } finally {
        await file.close()
      }
    }
    await this.#disk.syncDirectory(this.folder)
  }

  async writeSegment(slice: number, segment: Segment, positions: Float64Array, logSize: number): Promise<void> {
    const pieces = segmentBytes(segment, positions, logSize)
    await this.#replace(segmentName(slice), Buffer.concat(pieces))
  }
  hasSegment(slice: number): boolean {
    return Boolean(this.#disk.factsSync(join(this.folder, segmentName(slice))))
  }
  /** Undefined if the segment file is missing or damaged. The log has all documents then. */
  openSegment(slice: number): OpenedSegment | undefined {
    const path = join(this.folder, segmentName(slice))
    if (!this.hasSegment(slice)) return undefined
    try {
      return openSegment(this.#disk, path, join(this.folder, logName(slice)), this.#cache, (position) => this.damaged(slice, [position]))
    } catch (error) {
      if (!(error instanceof DamagedFileError)) throw error
      this.#logger.warn('segment file is damaged; it is made again from its log', { path, error: error.message })
      return undefined
    }
  }

  async writeDeleted(slice: number, deleted: Bits): Promise<void> {
    const bytes = Buffer.from(deleted.buffer, deleted.byteOffset, deleted.byteLength)
    const checksum = Buffer.alloc(4)
    checksum.writeInt32LE(crc32(bytes))
    await this.#replace(deletedName(slice), Buffer.concat([bytes, checksum]))
  }
  async #replace(name: string, bytes: Buffer): Promise<void> {
    const path = join(this.folder, name)
    // An attempt would fill the disk for other programs, too.
    const { total, usable } = await this.#disk.space(this.folder).catch(() => ({ total: 0, usable: 0 }))
    if (total > 0 && usable < bytes.length)
      throw Object.assign(new Error(`ENOSPC: ${path} needs ${bytes.length} bytes, and ${usable} are free`), { code: 'ENOSPC' })
    try {
      await this.#disk.replaceFile(path, bytes, { durable: true })
    } catch (error) {
      // Half a file would keep the disk full.
      await Promise.allSettled([this.#disk.remove(`${path}.tmp`)])
      throw error
    }
  }
  /** Deletions name the places of documents in a segment file. Without that file, the next one may have other places. */
  async removeLooseDeleted(slice: number): Promise<void> {
    const has = (name: string) => this.#disk.facts(join(this.folder, name))
    if ((await has(deletedName(slice))) && !(await has(segmentName(slice)))) await this.#disk.remove(join(this.folder, deletedName(slice)))
  }
  async readDeleted(slice: number): Promise<Bits | undefined> {
    const path = join(this.folder, deletedName(slice))
    if (!(await this.#disk.facts(path))) return undefined
    const bytes = await this.#disk.readFile(path)
    const content = bytes.subarray(0, -4)
    if (bytes.length < 4 || crc32(content) !== bytes.readInt32LE(bytes.length - 4)) {
      this.#logger.error('file of deletions is damaged; deleted documents of this slice are back', { path })
      return undefined
    }
    return new Uint32Array(content.buffer.slice(content.byteOffset, content.byteOffset + content.length))
  }
  async removeSlice(slice: number): Promise<void> {
    // The log defines whether a slice exists, even if other files remain.
    for (const name of [logName(slice), segmentName(slice), deletedName(slice)]) {
      const path = join(this.folder, name)
      if (await this.#disk.facts(path)) await this.#disk.remove(path)
    }
  }
  unwritten(error: unknown): void {
    this.#logger.error('a file of the index cannot be written yet. No document is lost, but the index may refuse new ones', {
      folder: this.folder,
      error,
    })
  }
  damaged(slice: number, positions: readonly number[]): void {
    this.#logger.error('document log is damaged; the writes of these batches are lost', {
      path: join(this.folder, logName(slice)),
      positions,
    })
  }
}
