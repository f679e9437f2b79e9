/**
 * A disk in memory that can lose power. Unsynced data may then be there, in part, or missing, in any combination. Names follow the order of
 * their changes, as with a journal. The disk counts operations and fails on demand.
 */
import type { Disk, DiskFile, FileFacts, Lock } from '../host/host.ts'
import { InUseError } from '../host/host.ts'
import { seededRandom, type SeededRandom } from './random.ts'

/** A write or truncation that is not synced yet. */
type Change = { kind: 'write'; position: number; bytes: Buffer } | { kind: 'truncate'; size: number }

class Inode {
  readonly id: number
  content: Buffer
  size: number
  durable: Buffer
  unsynced: Change[] = []
  modifiedMs = 0
  constructor(id: number, durable: Buffer) {
    this.id = id
    this.durable = durable
    this.content = Buffer.from(durable)
    this.size = durable.length
  }
  apply(change: Change): void {
    if (change.kind === 'truncate') {
      this.#reserve(change.size)
      if (change.size < this.size) this.content.fill(0, change.size, this.size)
      this.size = change.size
      return
    }
    const end = change.position + change.bytes.length
    this.#reserve(end)
    this.content.set(change.bytes, change.position)
    if (end > this.size) this.size = end
  }
  #reserve(size: number): void {
    if (size <= this.content.length) return
    const grown = Buffer.alloc(Math.max(size, this.content.length * 2))
    this.content.copy(grown, 0, 0, this.size)
    this.content = grown
  }
  get bytes(): Buffer {
    return this.content.subarray(0, this.size)
  }
  /** Makes the first `count` changes durable. Later ones stay unsynced. */
  sync(count = this.unsynced.length): void {
    if (count === this.unsynced.length) this.durable = Buffer.from(this.bytes)
    else {
      const twin = new Inode(0, this.durable)
      for (const change of this.unsynced.slice(0, count)) twin.apply(change)
      this.durable = Buffer.from(twin.bytes)
    }
    this.unsynced.splice(0, count)
  }
}

/** Changed names that reach the device together. */
interface Naming {
  directories: readonly string[]
  /** Either all or none of them reach the device. */
  changes: readonly NameChange[]
}
interface NameChange {
  path: string
  to: Inode | 'directory' | undefined
}

/** Thrown by every operation after the power was cut. */
export class PowerCutError extends Error {
  readonly code = 'EIO'
  constructor() {
    super('the power is gone')
  }
}

interface Operation {
  kind: 'open' | 'create' | 'read' | 'write' | 'sync' | 'truncate' | 'rename' | 'remove' | 'makeDirectory' | 'syncDirectory' | 'list'
  path: string
}

export class SimulatedDisk implements Disk {
  /** The number of operations so far that changed something. */
  changes = 0
  /** The power is cut before the change with this number. */
  powerCutAt = Infinity
  /** Returns the error code (`ENOSPC`, `EIO`, `EROFS`) with which the operation fails, or undefined. */
  failure: (operation: Operation) => string | undefined = () => undefined
  /** The size of the disk. A write that would make the files larger fails with `ENOSPC`, after the part that fits. */
  capacity = Infinity
  /** Without one journal, the sync of a directory covers only its own names, which is all that POSIX promises. */
  hasOneJournal = true
  /** The current time for modification times, ms. */
  now: () => number = () => 0
  #names = new Map<string, Inode | 'directory'>([['/', 'directory']])
  #durableNames = new Map<string, Inode | 'directory'>([['/', 'directory']])
  #namings: Naming[] = []
  readonly #locks = new Set<string>()
  #nextId = 1
  #isOff = false

  get isOff(): boolean {
    return this.#isOff
  }
  /** The paths of all files. */
  files(): string[] {
    return [...this.#names].flatMap(([path, entry]) => (entry === 'directory' ? [] : [path])).sort()
  }
  /** For tests: the content of a file. */
  peek(path: string): Buffer {
    return this.#file(path).bytes
  }
  /** For tests: creates a durable file. */
  plant(path: string, bytes: Uint8Array): void {
    for (let directory = parentOf(path); ; directory = parentOf(directory)) {
      this.#names.set(directory, 'directory')
      this.#durableNames.set(directory, 'directory')
      if (directory === '/') break
    }
    const inode = new Inode(this.#nextId++, Buffer.from(bytes))
    this.#names.set(path, inode)
    this.#durableNames.set(path, inode)
  }

  hasName(inode: Inode): boolean {
    return [...this.#names.values()].includes(inode)
  }

  /** Releases the locks of a process that has ended. Its writes stay, synced or not. */
  dropLocks(): void {
    this.#locks.clear()
  }
  /** A copy with everything that processes have written, durable and without locks: the state after a `kill -9`. */
  afterKill(): SimulatedDisk {
    return this.#copyOf(this.#names, (inode) => Buffer.from(inode.bytes))
  }
  /** The content of the device after a power cut. With `keep: 'synced'` nothing unsynced survives, with `'some'` it survives at random. */
  afterPowerCut({ seed, keep }: { seed: number; keep: 'synced' | 'some' }): SimulatedDisk {
    const random = seededRandom(seed)
    const names = new Map(this.#durableNames)
    // A journal keeps the order of names, so only a prefix of the unsynced changes can survive.
    for (const namings of keep === 'synced' ? [] : this.#journals())
      for (const { changes } of namings.slice(0, random.below(namings.length + 1))) applyTo(names, changes)
    for (const path of names.keys()) if (path !== '/' && !hasParents(path, names)) names.delete(path)
    return this.#copyOf(names, (inode) => (keep === 'synced' ? Buffer.from(inode.durable) : tornContent(inode, random)))
  }
  #journals(): Naming[][] {
    if (this.hasOneJournal) return [this.#namings]
    const directories = new Set(this.#namings.map(({ directories }) => directories[0]))
    return [...directories].map((directory) => this.#namings.filter(({ directories }) => directories[0] === directory))
  }
  #copyOf(names: ReadonlyMap<string, Inode | 'directory'>, contentOf: (inode: Inode) => Buffer): SimulatedDisk {
    const copy = new SimulatedDisk()
    copy.now = this.now
    copy.#nextId = this.#nextId
    copy.capacity = this.capacity
    copy.hasOneJournal = this.hasOneJournal
    for (const [path, entry] of names) {
      const twin = entry === 'directory' ? entry : new Inode(entry.id, contentOf(entry))
      if (twin !== 'directory' && entry !== 'directory') twin.modifiedMs = entry.modifiedMs
      copy.#names.set(path, twin)
      copy.#durableNames.set(path, twin)
    }
    return copy
  }

  #step(operation: Operation, changesSomething: boolean): void {
    if (changesSomething && !this.#isOff && this.changes++ >= this.powerCutAt) this.#isOff = true
    if (this.#isOff) throw new PowerCutError()
    const code = this.failure(operation)
    if (code !== undefined) throw Object.assign(new Error(`${code}: ${operation.kind} '${operation.path}'`), { code })
  }
  #file(path: string): Inode {
    const entry = this.#names.get(path)
    if (entry === undefined) throw missing(path)
    if (entry === 'directory') throw Object.assign(new Error(`EISDIR: '${path}'`), { code: 'EISDIR' })
    return entry
  }
  #name(path: string, to: Inode | 'directory' | undefined): void {
    this.#nameAll([{ path, to }], [parentOf(path)])
  }
  #nameAll(changes: readonly NameChange[], directories: readonly string[]): void {
    applyTo(this.#names, changes)
    this.#namings.push({ directories, changes })
  }

  openSync(given: string, mode: 'read' | 'write' | 'create'): SimulatedFile {
    const path = normal(given)
    let inode = this.#names.get(path)
    const creates = inode === undefined && mode === 'create'
    this.#step({ kind: creates ? 'create' : 'open', path }, creates)
    if (creates) {
      if (this.#names.get(parentOf(path)) !== 'directory') throw missing(path)
      inode = new Inode(this.#nextId++, Buffer.alloc(0))
      inode.modifiedMs = this.now()
      this.#name(path, inode)
    }
    return new SimulatedFile(path, this.#file(path), this, (kind, changes) => this.#step({ kind, path }, changes))
  }
  async open(path: string, mode: 'read' | 'write' | 'create'): Promise<SimulatedFile> {
    return this.openSync(path, mode)
  }
  readFileSync(given: string): Buffer {
    const path = normal(given)
    this.#step({ kind: 'read', path }, false)
    return Buffer.from(this.#file(path).bytes)
  }
  async readFile(path: string): Promise<Buffer> {
    return this.readFileSync(path)
  }
  async replaceFile(
    path: string,
    content: Uint8Array | string,
    { durable = true, temporarySuffix = '.tmp' }: { mode?: number; durable?: boolean; temporarySuffix?: string } = {},
  ): Promise<void> {
    const file = this.openSync(`${path}${temporarySuffix}`, 'create')
    file.truncateSync(0)
    file.writeSync([Buffer.from(content)], 0)
    if (durable) await file.sync()
    file.closeSync()
    await this.rename(`${path}${temporarySuffix}`, path)
    if (durable) await this.syncDirectory(parentOf(normal(path)))
  }
  factsSync(given: string): FileFacts | undefined {
    const entry = this.#names.get(normal(given))
    if (this.#isOff) throw new PowerCutError()
    if (entry === undefined) return undefined
    if (entry === 'directory') return { kind: 'directory', size: 0, modifiedMs: 0, id: normal(given) }
    return { kind: 'file', size: entry.size, modifiedMs: entry.modifiedMs, id: String(entry.id) }
  }
  async facts(path: string): Promise<FileFacts | undefined> {
    return this.factsSync(path)
  }
  async list(given: string): Promise<string[]> {
    const directory = normal(given)
    this.#step({ kind: 'list', path: directory }, false)
    if (this.#names.get(directory) !== 'directory') throw missing(directory)
    const names: string[] = []
    for (const path of this.#names.keys())
      if (path !== directory && parentOf(path) === directory) names.push(path.slice(directory === '/' ? 1 : directory.length + 1))
    return names.sort()
  }
  async makeDirectory(given: string): Promise<void> {
    const path = normal(given)
    const existing = this.#names.get(path)
    if (existing === 'directory') return
    if (existing) throw Object.assign(new Error(`EEXIST: file already exists, mkdir '${path}'`), { code: 'EEXIST' })
    if (path !== '/') await this.makeDirectory(parentOf(path))
    this.#step({ kind: 'makeDirectory', path }, true)
    this.#name(path, 'directory')
  }
  async rename(from: string, to: string): Promise<void> {
    this.renameSync(from, to)
  }
  renameSync(givenFrom: string, givenTo: string): void {
    const from = normal(givenFrom)
    const to = normal(givenTo)
    this.#step({ kind: 'rename', path: from }, true)
    const entry = this.#names.get(from)
    if (entry === undefined) throw missing(from)
    // Renaming a directory moves its content. A journal applies a rename completely or not at all.
    const inside = entry === 'directory' ? [...this.#names].filter(([path]) => path.startsWith(`${from}/`)) : []
    const gone = [from, ...inside.map(([path]) => path)].map((path) => ({ path, to: undefined }))
    const come = inside.map(([path, inode]) => ({ path: `${to}${path.slice(from.length)}`, to: inode }))
    this.#nameAll([...gone, { path: to, to: entry }, ...come], [parentOf(from), parentOf(to)])
  }
  async remove(given: string): Promise<void> {
    const path = normal(given)
    this.#step({ kind: 'remove', path }, true)
    if (this.#names.has(path)) this.#name(path, undefined)
  }
  async removeTree(given: string): Promise<void> {
    const path = normal(given)
    this.#step({ kind: 'remove', path }, true)
    for (const inside of this.#names.keys()) if (inside === path || inside.startsWith(`${path}/`)) this.#name(inside, undefined)
  }
  async syncDirectory(given: string): Promise<void> {
    const directory = normal(given)
    this.#step({ kind: 'syncDirectory', path: directory }, true)
    const isOwn = ({ directories }: Naming): boolean => directories.includes(directory)
    const last = this.#namings.findLastIndex(isOwn)
    // With one journal, earlier changes of names become durable, too.
    const isCovered = (naming: Naming, index: number): boolean => (this.hasOneJournal ? index <= last : isOwn(naming))
    for (const { changes } of this.#namings.filter(isCovered)) applyTo(this.#durableNames, changes)
    this.#namings = this.#namings.filter((naming, index) => !isCovered(naming, index))
  }
  async setModified(given: string, ms: number): Promise<void> {
    this.#file(normal(given)).modifiedMs = ms
  }
  async space(): Promise<{ total: number; usable: number }> {
    return this.capacity === Infinity ? { total: 2 ** 40, usable: 2 ** 39 } : { total: this.capacity, usable: this.freeBytes }
  }
  get usedBytes(): number {
    return [...this.#names.values()].reduce((sum, entry) => sum + (entry === 'directory' ? 0 : entry.size), 0)
  }
  get freeBytes(): number {
    return this.capacity === Infinity ? Infinity : Math.max(0, this.capacity - this.usedBytes)
  }
  async lock(given: string): Promise<Lock> {
    const path = normal(given)
    if (this.#locks.has(path))
      throw new InUseError(
        `${path} is locked by another process. Only one process may use this folder; stop that one or choose another folder`,
      )
    if (!this.#names.has(path)) this.openSync(path, 'create')
    this.#locks.add(path)
    return {
      release: async () => {
        this.#locks.delete(path)
      },
    }
  }
}

export class SimulatedFile implements DiskFile {
  readonly path: string
  readonly #inode: Inode
  readonly #disk: SimulatedDisk
  readonly #step: (kind: Operation['kind'], changes: boolean) => void
  #isOpen = true
  constructor(path: string, inode: Inode, disk: SimulatedDisk, step: (kind: Operation['kind'], changes: boolean) => void) {
    this.path = path
    this.#inode = inode
    this.#disk = disk
    this.#step = step
  }
  #check(kind: Operation['kind'], changes: boolean): void {
    if (!this.#isOpen) throw new Error(`${this.path} is closed`)
    this.#step(kind, changes)
  }
  readSync(into: Uint8Array, position: number): number {
    this.#check('read', false)
    const part = this.#inode.bytes.subarray(position, position + into.length)
    into.set(part)
    return part.length
  }
  async read(into: Uint8Array, position: number): Promise<number> {
    return this.readSync(into, position)
  }
  writeSync(pieces: readonly Uint8Array[], position: number): void {
    const bytes = Buffer.concat(pieces)
    const wasOff = this.#disk.isOff
    try {
      this.#check('write', true)
    } catch (error) {
      // The power may be cut during a write, and a full disk may accept a part of it.
      if (this.#isOpen && !wasOff) this.#change({ kind: 'write', position, bytes: bytes.subarray(0, Math.floor(bytes.length / 2)) })
      throw error
    }
    const fitting = Math.max(0, this.#inode.size + this.#disk.freeBytes - position)
    if (bytes.length <= fitting) return this.#change({ kind: 'write', position, bytes })
    if (fitting > 0) this.#change({ kind: 'write', position, bytes: bytes.subarray(0, fitting) })
    throw Object.assign(new Error(`ENOSPC: write '${this.path}'`), { code: 'ENOSPC' })
  }
  async write(pieces: readonly Uint8Array[], position: number): Promise<void> {
    this.writeSync(pieces, position)
  }
  truncateSync(size: number): void {
    this.#check('truncate', true)
    this.#change({ kind: 'truncate', size })
  }
  async truncate(size: number): Promise<void> {
    this.truncateSync(size)
  }
  #change(change: Change): void {
    this.#inode.unsynced.push(change)
    this.#inode.apply(change)
    this.#inode.modifiedMs = this.#disk.now()
  }
  async sync(): Promise<void> {
    this.beginSync()()
  }
  /** Begins a sync and returns a function that ends it. Data that is written in between is not covered. */
  beginSync(): () => void {
    this.#check('sync', true)
    const { unsynced } = this.#inode
    const inode = this.#inode
    const last = unsynced[unsynced.length - 1]
    return () => {
      if (this.#disk.isOff) throw new PowerCutError()
      // Another sync may have covered some of these changes already.
      inode.sync(last === undefined ? 0 : inode.unsynced.indexOf(last) + 1)
    }
  }
  async size(): Promise<number> {
    return this.#inode.size
  }
  sizeSync(): number {
    return this.#inode.size
  }
  async isRemoved(): Promise<boolean> {
    return !this.#disk.hasName(this.#inode)
  }
  async close(): Promise<void> {
    this.#isOpen = false
  }
  closeSync(): void {
    this.#isOpen = false
  }
}

/** The content after a power cut: each unsynced change may have reached the device, the last one also in part. */
function tornContent(inode: Inode, random: SeededRandom): Buffer {
  const twin = new Inode(0, Buffer.from(inode.durable))
  inode.unsynced.forEach((change, index) => {
    if (random.chance(0.5)) return
    const isLast = index === inode.unsynced.length - 1
    if (change.kind === 'write' && isLast && random.chance(0.5))
      twin.apply({ ...change, bytes: change.bytes.subarray(0, random.below(change.bytes.length + 1)) })
    else twin.apply(change)
  })
  return Buffer.from(twin.bytes)
}
const normal = (path: string): string =>
  path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path.startsWith('/') ? path : `/${path}`
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/'
function hasParents(path: string, names: ReadonlyMap<string, unknown>): boolean {
  for (let directory = parentOf(path); directory !== '/'; directory = parentOf(directory)) if (!names.has(directory)) return false
  return true
}
const missing = (path: string): Error => Object.assign(new Error(`ENOENT: no such file or directory, '${path}'`), { code: 'ENOENT' })
function applyTo(names: Map<string, Inode | 'directory'>, changes: readonly NameChange[]): void {
  for (const { path, to } of changes) {
    if (to === undefined) names.delete(path)
    else names.set(path, to)
  }
}
