/** The files of indices: `indices/UUID/`, with everything except the documents in `index.json`. */
import { join } from 'node:path'
import { writeJson } from '../text/json.ts'
import type { Disk, Logger } from '../host/host.ts'
import { PartCache } from './engine/part-cache.ts'
import { SpareBatches } from './engine/slice-log.ts'
import { IndexStorage } from './engine/storage.ts'
import type { FlatSettings } from './index-settings.ts'
import { Index, type Alias, type IndexTools } from './searchable-index.ts'
import { parseJson } from './api/json-text.ts'

const formatVersion = 1
const fileName = 'index.json'
/** The memory for parts of segment files, shared by all indices. */
const cacheBytesMax = 64 * 1024 * 1024

/** The size of documents that are not in a segment file yet, for all indices together. */
const openBytesMax = 96 * 1024 * 1024

interface Stored {
  version: number
  name: string
  uuid: string
  createdMs: number
  isClosed: boolean
  dataStream: string | undefined
  settings: FlatSettings
  aliases: [string, Alias][]
  mapping: unknown
}

export interface IndexFilesParts {
  readonly disk: Disk
  readonly folder: string
  readonly logger: Logger
}

export class IndexFiles {
  readonly #disk: Disk
  readonly #folder: string
  readonly #logger: Logger
  readonly #cache = new PartCache(cacheBytesMax)
  readonly #spareBatches = new SpareBatches()
  readonly #removed: Index[] = []
  /** The last step that writes or removes each index's file. Several requests may save at once, but steps on one file must not overlap. */
  readonly #steps = new WeakMap<Index, Promise<void>>()
  readonly #gone = new WeakSet<Index>()

  constructor({ disk, folder, logger }: IndexFilesParts) {
    this.#disk = disk
    this.#folder = join(folder, 'indices')
    this.#logger = logger
  }

  storage(uuid: string): IndexStorage {
    return new IndexStorage({
      disk: this.#disk,
      folder: join(this.#folder, uuid),
      cache: this.#cache,
      spareBatches: this.#spareBatches,
      logger: this.#logger,
    })
  }
  remove(index: Index): void {
    this.#gone.add(index)
    this.#removed.push(index)
  }

  async save(indices: readonly Index[], hasNewFacts: boolean): Promise<void> {
    for (const index of indices) {
      if (hasNewFacts || index.savedGeneration !== index.mapping.generation) await this.#next(index, () => this.#saveFacts(index))
      await index.documents.saved(index.isDurable, hasNewFacts)
    }
    await this.#boundMemory(indices)
    // A request that deletes an index answers when the files are gone, also if another request removes them.
    while (this.#removed.length > 0) {
      const [index] = this.#removed
      await this.#next(index, () => this.#removeFiles(index))
    }
  }
  async #next(index: Index, step: () => Promise<void>): Promise<void> {
    const earlier = this.#steps.get(index) ?? Promise.resolve()
    const own = earlier.then(step, step)
    this.#steps.set(index, own)
    await own
  }
  async #removeFiles(index: Index): Promise<void> {
    if (!this.#removed.includes(index)) return
    await index.documents.abandon()
    const path = join(this.#folder, index.uuid)
    // A folder without this file is not an index, even if other files remain.
    if (await this.#disk.facts(join(path, fileName))) await this.#disk.remove(join(path, fileName))
    await this.#disk.removeTree(path)
    this.#removed.splice(this.#removed.indexOf(index), 1)
  }
  /** If the open slices of all indices become too large, the largest one goes to disk. */
  async #boundMemory(indices: readonly Index[]): Promise<void> {
    let total = 0
    let largest: Index | undefined
    for (const index of indices) {
      const { openBytes } = index.documents
      total += openBytes
      if (!largest || openBytes > largest.documents.openBytes) largest = index
    }
    if (total <= openBytesMax || !largest) return
    largest.documents.closeSlice()
    await largest.documents.saved(true)
  }
  async #saveFacts(index: Index): Promise<void> {
    if (this.#gone.has(index)) return
    const { generation } = index.mapping
    const text = writeJson({
      version: formatVersion,
      name: index.name,
      uuid: index.uuid,
      createdMs: index.createdMs,
      isClosed: index.isClosed,
      dataStream: index.dataStream,
      settings: index.settings,
      aliases: [...index.aliases],
      mapping: index.mapping.toJson(),
    } satisfies Stored)
    if (text !== index.savedText) {
      const folder = join(this.#folder, index.uuid)
      await this.#disk.makeDirectory(folder)
      await this.#disk.replaceFile(join(folder, fileName), text, { durable: true })
      index.savedText = text
    }
    index.savedGeneration = generation
  }

  /** An unreadable index is logged and skipped. */
  async load(tools: IndexTools): Promise<Index[]> {
    await this.#disk.makeDirectory(this.#folder)
    const found: Index[] = []
    for (const uuid of await this.#disk.list(this.#folder)) {
      const path = join(this.#folder, uuid, fileName)
      if (!(await this.#disk.facts(path))) continue
      try {
        const text = (await this.#disk.readFile(path)).toString()
        const stored = parseJson(text) as Stored
        if (stored.version !== formatVersion) throw new Error(`${path} has format ${stored.version}, this release reads ${formatVersion}`)
        const { name, createdMs, settings } = stored
        const index = new Index({ name, uuid, createdMs, settings, tools, storage: this.storage(uuid) })
        index.restoreMapping(stored.mapping)
        for (const [alias, options] of stored.aliases) index.aliases.set(alias, options)
        index.isClosed = stored.isClosed
        index.dataStream = stored.dataStream
        index.savedText = text
        index.savedGeneration = index.mapping.generation
        await index.documents.load()
        found.push(index)
      } catch (error) {
        this.#logger.error('index cannot be read and is left out; its files stay where they are', { path, error })
      }
    }
    return found
  }
}
