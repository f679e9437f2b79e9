/** The files of a server: `cluster.json`, and `indices/UUID/` with everything except the documents in `index.json`. */
import { dirname, join } from 'node:path'
import type { Disk, Logger } from '../../host/host.ts'
import { AtomicFiles } from './atomic-files.ts'
import { isNoSpace } from './disk-space.ts'
import { PartCache } from '../engine/part-cache.ts'
import { SpareBatches } from '../engine/slice-log.ts'
import { IndexStorage } from '../engine/storage.ts'
import { fileName, indexOf, pathOf, textOf } from './index-json.ts'
import type { Index, IndexTools } from './searchable-index.ts'
import { withOwnNames } from './same-names.ts'

/** The memory for parts of segment files, shared by all indices. */
const cacheBytesMax = 64 * 1024 * 1024

/** The size of documents that are not in a segment file yet, for all indices together. */
const openBytesMax = 96 * 1024 * 1024
/** The least time between two attempts to read an unreadable index. */
const readAgainMs = 5_000

export interface IndexFilesParts {
  readonly disk: Disk
  readonly folder: string
  readonly logger: Logger
}

/** What `cluster-metadata.ts` keeps besides indices. */
export interface Metadata {
  load(): Promise<void>
  loaded(): void
  unsaved(hasData: boolean): { name: string; text: string; saved(): void } | undefined
  takeBack(): void
}
/** The state in memory that the files belong to. */
interface State {
  readonly byName: Map<string, Index>
  readonly tools: IndexTools
  metadata(): Metadata
}

/** A change of definitions has replaced its files, but they may not be on the device. */
export class UnfinishedError extends Error {
  readonly code: string | undefined
  constructor(cause: NodeJS.ErrnoException) {
    super(cause.message, { cause })
    this.code = cause.code
  }
}
function unfinished(cause: unknown): never {
  throw new UnfinishedError(cause as Error)
}

/** `Commits` calls `save`, `takeBack` and `readAgain` one after the other. */
export class IndexFiles {
  readonly #disk: Disk
  readonly #root: string
  readonly #folder: string
  readonly #logger: Logger
  readonly #state: State
  readonly #atomic: AtomicFiles
  readonly #cache = new PartCache(cacheBytesMax)
  readonly #spareBatches = new SpareBatches()
  /** Deleted indices whose `index.json` still exists. */
  readonly #removed = new Set<Index>()
  /** The indices with documents in the last `save`. */
  #writing: Index[] = []
  #readMs = 0

  constructor({ disk, folder, logger }: IndexFilesParts, state: State) {
    this.#disk = disk
    this.#root = folder
    this.#folder = join(folder, 'indices')
    this.#logger = logger
    this.#state = state
    this.#atomic = new AtomicFiles(disk, folder)
  }

  /** For a new index. */
  storage(uuid: string): IndexStorage {
    return Object.assign(this.#storage(uuid), { end: { slice: 1, size: 0 } })
  }
  #storage(uuid: string): IndexStorage {
    return new IndexStorage({
      disk: this.#disk,
      folder: join(this.#folder, uuid),
      cache: this.#cache,
      spareBatches: this.#spareBatches,
      logger: this.#logger,
    })
  }
  remove(index: Index): void {
    this.#removed.add(index)
  }
  get #indices(): Index[] {
    return [...this.#state.byName.values()]
  }

  /** Stores the state of this moment. `hasNewFacts`: settings and aliases may have changed, too. After a failure, call `takeBack`. */
  async save({ hasNewFacts = false, isSynced = false }): Promise<void> {
    const indices = this.#indices
    const metadata = this.#state.metadata()
    boundMemory(indices)
    this.#writing = []
    const cuts = indices.flatMap((index) => {
      const cut = index.documents.files!.cut(isSynced || index.isDurable)
      if (cut) this.#writing.push(index)
      return cut ?? []
    })
    const facts = new Map<Index, { text: string; generation: number }>()
    for (const index of indices) {
      const { generation } = index.mapping
      if (!hasNewFacts && index.savedGeneration === generation) continue
      const text = textOf(index)
      if (text === index.savedText) index.savedGeneration = generation
      else facts.set(index, { text, generation })
    }
    const removed = [...this.#removed]
    const cluster = metadata.unsaved(facts.size > 0 || cuts.length > 0)
    const texts = new Map([...facts].map(([index, { text }]) => [pathOf(index), text]))
    if (cluster) texts.set(cluster.name, cluster.text)

    if (removed.length > 0 && facts.size === 0) {
      for (const index of removed) await this.#removeFiles(index)
      // The indices that exist say which data streams exist, so a deletion is complete without this file.
      if (cluster) await this.#tryToWrite(texts)
      cluster?.saved()
    } else if (texts.size > 0) {
      await this.#makeFolders([...facts.keys()].filter(({ savedText }) => savedText === ''))
      await this.#atomic.change(texts, removed.map(pathOf))
      for (const [index, { text, generation }] of facts) Object.assign(index, { savedText: text, savedGeneration: generation })
      cluster?.saved()
      for (const index of removed) this.#removed.delete(index)
      await this.#atomic.finish().catch(unfinished)
      for (const index of removed) await this.#removeFiles(index).catch(unfinished)
    } else if (hasNewFacts || cuts.length > 0) await this.#atomic.finish().catch(unfinished)
    // The fields of a document are on disk before the document.
    for (const cut of cuts) await cut.write()
    for (const cut of cuts) cut.commit()
  }
  async #makeFolders(indices: readonly Index[]): Promise<void> {
    if (indices.length === 0) return
    for (const { uuid } of indices) await this.#disk.makeDirectory(join(this.#folder, uuid))
    await this.#disk.syncDirectory(this.#folder)
  }
  async #tryToWrite(texts: ReadonlyMap<string, string>): Promise<void> {
    try {
      await this.#atomic.change(texts, [])
      await this.#atomic.finish()
    } catch (error) {
      this.#logger.warn('files cannot be brought up to date; the next start derives the same state', { files: [...texts.keys()], error })
    }
  }
  async #removeFiles(index: Index): Promise<void> {
    await index.documents.files!.abandon()
    const folder = join(this.#folder, index.uuid)
    // A folder without this file is not an index, even if other files remain.
    await this.#disk.remove(join(folder, fileName))
    this.#removed.delete(index)
    try {
      if (index.savedText !== '') await this.#syncIfRoom(folder)
      await this.#disk.removeTree(folder)
      await this.#syncIfRoom(this.#folder)
    } catch (cause) {
      unfinished(cause)
    }
  }
  /** Some file systems need space for a sync. The removal that frees space must not depend on it. */
  async #syncIfRoom(directory: string): Promise<void> {
    try {
      await this.#disk.syncDirectory(directory)
    } catch (error) {
      this.#atomic.syncLater(directory)
      if (!isNoSpace(error)) throw error
    }
  }

  /** Writes the files that are made from logs. Writers that are faster than the disk have to wait, because ended slices are in memory. */
  async keepUp(): Promise<void> {
    const busy = this.#indices.map(({ documents }) => documents.files!).filter((files) => files.hasReadyTasks && !files.hasFailed)
    const writing = busy.map((files) => ({ done: files.write(), isAwaited: files.unwrittenSlices > 1 }))
    for (const { done, isAwaited } of writing) if (isAwaited) await done
  }
  /** Waits for all of these files, and tries the failed ones again. */
  async written(): Promise<void> {
    for (const { documents } of this.#indices) if (documents.files!.hasReadyTasks) await documents.files!.write()
  }
  /** Tries again to write the files without which an index takes no documents. */
  async retry(): Promise<void> {
    for (const { documents } of this.#indices) if (documents.files!.failure) await documents.files!.write()
  }

  /** Returns memory to the last state that was stored. Searches see the old state until the new one is complete. */
  async takeBack(error: Error): Promise<void> {
    const { byName } = this.#state
    const isChanged = (index: Index): boolean => index.documents.files!.hasWrites || textOf(index) !== index.savedText
    const changed = new Set([...this.#writing, ...this.#indices.filter(isChanged), ...this.#removed])
    this.#logger.error('writing to the disk failed; changes that were not stored are taken back and refused', {
      indices: [...changed].map(({ name }) => name),
      error,
    })
    const restored: Index[] = []
    for (const index of changed)
      if (index.savedText !== '') restored.push(await this.#reopen(index))
      else await Promise.allSettled([this.#disk.removeTree(join(this.#folder, index.uuid))])
    for (const index of changed) if (index.savedText === '' && byName.get(index.name) === index) byName.delete(index.name)
    for (const index of restored) byName.set(index.name, index)
    this.#removed.clear()
    this.#state.metadata().takeBack()
  }
  get hasUnreadable(): boolean {
    return Math.abs(this.#state.tools.now() - this.#readMs) >= readAgainMs && this.#indices.some(({ unreadable }) => unreadable)
  }
  async readAgain(): Promise<void> {
    for (const index of this.#indices) if (index.unreadable) this.#state.byName.set(index.name, await this.#reopen(index))
  }
  async #reopen(old: Index): Promise<Index> {
    const files = old.documents.files!
    await files.abandon()
    const index = await this.#open(indexOf(old.savedText, this.#state.tools, files.storage), old.unreadable !== undefined)
    Object.assign(index.counts, old.counts)
    return index
  }
  /** An index whose documents cannot be read keeps its name, so that no second one gets it. */
  async #open(index: Index, isLogged = false): Promise<Index> {
    const { storage } = index.documents.files!
    try {
      await index.documents.load()
      return index
    } catch (error) {
      await index.documents.files!.abandon()
      this.#readMs = this.#state.tools.now()
      const event = 'index cannot be read and answers 503 until it can; its files stay where they are'
      if (!isLogged) this.#logger.error(event, { index: index.name, folder: storage.folder, error })
      return Object.assign(indexOf(index.savedText, this.#state.tools, storage), { unreadable: error })
    }
  }

  /** Reads all files. Needs no free space. */
  async load(): Promise<void> {
    await this.#disk.makeDirectory(this.#folder)
    // The folder may be new. The one above it belongs to the user, and may not be readable.
    await Promise.allSettled([this.#disk.syncDirectory(dirname(this.#root))])
    await this.#atomic.load()
    await this.#state.metadata().load()
    const { byName, tools } = this.#state
    const found: Index[] = []
    for (const uuid of await this.#disk.list(this.#folder)) {
      const path = join(this.#folder, uuid, fileName)
      try {
        if (await this.#disk.facts(path)) found.push(indexOf((await this.#disk.readFile(path)).toString(), tools, this.#storage(uuid)))
        else await this.#leftover(dirname(path))
      } catch (error) {
        this.#logger.error('index cannot be read and is left out; its files stay where they are', { path, error })
      }
    }
    const repaired = new Map<string, string>()
    for (const { index, name } of withOwnNames(found, this.#logger)) {
      const text = textOf(index, name)
      if (text !== index.savedText) repaired.set(pathOf(index), text)
      byName.set(name, await this.#open(text === index.savedText ? index : indexOf(text, tools, index.documents.files!.storage)))
    }
    this.#state.metadata().loaded()
    if (repaired.size > 0) await this.#tryToWrite(repaired)
  }
  /** A creation or deletion was interrupted, or `index.json` was lost. Only the user can tell the last two apart. */
  async #leftover(folder: string): Promise<void> {
    if ((await this.#disk.facts(folder))?.kind !== 'directory') return
    await this.#syncIfRoom(folder)
    const names = await this.#disk.list(folder)
    if (names.every((name) => name.startsWith(fileName))) return this.#disk.removeTree(folder)
    this.#logger.warn('folder has no index.json, as after an interrupted deletion, and is not read. Remove it to free its space', {
      folder,
    })
  }
}

/** If the open slices of all indices become too large, the largest one goes to disk. */
function boundMemory(indices: readonly Index[]): void {
  let total = 0
  let largest: Index | undefined
  for (const index of indices) {
    const { openBytes } = index.documents
    total += openBytes
    if (!largest || openBytes > largest.documents.openBytes) largest = index
  }
  if (total > openBytesMax) largest?.documents.closeSlice()
}
