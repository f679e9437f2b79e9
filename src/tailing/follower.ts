/** Follows the files of one input through rotation. Each scan finds out which file has which content now. */
import { dirname } from 'node:path'
import type { Host } from '../host/host.ts'
import { Seldom } from '../host/seldom.ts'
import { isPlausible, relationOf, type Relation } from './copies.ts'
import { isDetached, originOf, roughIdOf, type FileState, type FileStates } from './file-state.ts'
import { Folders, type Found } from './folders.ts'
import { FollowedFile, Head } from './followed-file.ts'
import { LogFile } from './log-file.ts'
import { familyOf, isRotationOf, mayBeMadeOf, unrotated } from './rotated-names.ts'

/** After how many ms an open file is closed. Except for `openMs`, they count from its last change, and it is read to its end first. */
export interface Closing {
  readonly insideMs: number
  readonly renamedMs: number
  readonly removedMs: number
  readonly openMs: number
}
interface FollowerOptions {
  readonly host: Host
  readonly states: FileStates
  readonly closing: Closing
  /** False if each file stands for itself, whatever its content and its name. */
  readonly expectsRotation: boolean
  /** Files that exist at the first scan and were never seen are read from their end. */
  readonly beginsAtEnd: boolean
  readonly ignoreOlderMs: number
  readonly openMax: number
  /** How long a file that is gone is remembered. */
  readonly rememberMs: number
}
/** A path whose file was replaced. Files that had that name in between are looked for until `until`, in monotonic ms. */
interface Rotation {
  readonly state: Pick<FileState, 'path' | 'target'>
  readonly afterMs: number
  readonly until: number
}

/** One look may miss a file, because rotation renames several files one after the other. */
const searchMs = 1_000
/** If two files have the same bytes and the newer one does not change for this long, they are separate files. */
const twinMs = 5_000
/** A compressed file is complete if it has not grown for this long. */
const compressingMs = 1_000
/** The coarsest modification times of a file system. */
const timeStepMs = 2_000
/** A folder that is empty or missing may be on a disk that is not mounted. */
const unmountedMs = 30 * 86_400_000

export class Follower {
  readonly #options: FollowerOptions
  readonly #host: Host
  readonly #states: FileStates
  readonly #seldom: Seldom
  readonly #all = new Set<FollowedFile>()
  readonly #byId = new Map<string, FollowedFile>()
  readonly #rotations = new Map<string, Rotation>()
  /** The states of earlier runs, during the first scan. */
  #earlier: readonly FollowedFile[] | undefined
  /** When the input first saw a file, in ms since 1970. */
  #firstSeenMs = 0
  #hasScanned = false
  #isPending = false
  /** A file that is still being compressed may be the copy of a missing one. */
  #isCompressing = false
  #openCount = 0

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#host = options.host
    this.#states = options.states
    this.#seldom = new Seldom(options.host.clock)
  }
  /** In the order in which they were found. */
  get files(): Iterable<FollowedFile> {
    return this.#all
  }
  /** A later scan may find lines although no file changes. */
  get isPending(): boolean {
    return this.#isPending
  }

  /** `listed`: the files that match the pattern. No read may run meanwhile. */
  async scan(listed: readonly Found[]): Promise<void> {
    if (!this.#hasScanned) this.#load()
    const folders = new Folders(this.#host.disk)
    this.#isPending = false
    this.#openCount = [...this.#all].filter(({ file }) => file).length
    const present = new Map<string, Found>()
    for (const found of listed) if (!present.has(found.id)) present.set(found.id, found)
    if (this.#earlier) await this.#renumber(present)
    for (const found of present.values()) await this.#guarded(found.path, () => this.#visit(found))
    for (const one of this.#all) if (!present.has(one.state.id)) await this.#guarded(one.location, () => this.#trace(one, folders))
    if (this.#options.expectsRotation) for (const rotation of this.#rotations.values()) await this.#findSkipped(rotation, folders)
    await this.#identifyAll()
    for (const one of this.#all) await this.#tidy(one, folders)
    this.#hasScanned = true
    this.#earlier = undefined
  }
  /** After an error of a read. The next scan opens the file again. */
  async failed(one: FollowedFile, error: unknown): Promise<void> {
    this.#warnUnreadable(one.location, error)
    await one.close()
  }
  async forget(one: FollowedFile): Promise<void> {
    await one.close()
    this.#all.delete(one)
    if (this.#byId.get(one.state.id) === one) this.#byId.delete(one.state.id)
    this.#states.forget(one.state)
  }
  async close(): Promise<void> {
    for (const one of this.#all) await one.close()
  }

  get #now(): number {
    return this.#host.clock.monotonic()
  }
  async #guarded(path: string, work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error
      this.#warnUnreadable(path, error)
    }
  }
  #warnUnreadable(path: string, error: unknown): void {
    this.#warn('a file cannot be read; trying again', path, { because: (error as Error).message })
  }
  #warn(event: string, path: string, facts: object): void {
    const due = this.#seldom.due(`${event} ${path}`)
    if (due) this.#host.logger.warn(event, { path, ...facts, ...due })
  }
  #load(): void {
    this.#earlier = this.#states.claim().map((state) => this.#add(state))
    this.#firstSeenMs = this.#earlier.reduce((first, { state }) => Math.min(first, state.firstSeenMs ?? first), this.#host.clock.now())
    for (const one of this.#earlier) if (one.state.goneMs === undefined && one.isBlank) this.#noteRotation(one)
  }
  #add(state: FileState): FollowedFile {
    const one = new FollowedFile(state, this.#states)
    one.changedAt = this.#now
    this.#place(one, state.goneMs === undefined || one.unreadSize > 0 ? 'missing' : 'gone')
    this.#all.add(one)
    if (!isDetached(state)) this.#byId.set(state.id, one)
    return one
  }
  #place(one: FollowedFile, place: FollowedFile['place']): void {
    if (one.place === place && one.placedAt > 0) return
    one.place = place
    one.placedAt = this.#now
    if (place === 'gone') one.state.goneMs ??= this.#host.clock.now()
    else delete one.state.goneMs
    this.#states.changed()
  }
  #setId(one: FollowedFile, id: string): void {
    const { state } = one
    if (this.#byId.get(state.id) === one) this.#byId.delete(state.id)
    state.origin = originOf(state)
    state.id = id
    if (!isDetached(state)) this.#byId.set(id, one)
    this.#states.changed(true)
  }
  /** Finds the files whose stored ids differ from those that they have now. */
  async #renumber(present: ReadonlyMap<string, Found>): Promise<void> {
    const byRoughId = new Map<number, Found[]>()
    for (const found of present.values()) byRoughId.set(roughIdOf(found.id), [...(byRoughId.get(roughIdOf(found.id)) ?? []), found])
    for (const one of this.#earlier!) {
      const { id, path, headSize } = one.state
      if (isDetached(one.state) || present.get(id)?.path === path) continue
      const near = byRoughId.get(roughIdOf(id)) ?? []
      const samePath = near.filter((found) => found.path === path)
      const renamed = near.filter((found) => familyOf(found.path) === familyOf(path))
      // Without checksums, only the name can choose between files whose inodes were rounded to the same number.
      for (const found of headSize === 0 && samePath.length > 0 ? samePath : renamed) {
        if (this.#byId.has(found.id) && this.#byId.get(found.id) !== one) continue
        const file = await LogFile.open(this.#host.disk, found.path, found.id).catch(() => undefined)
        const isSame = file && (await one.isIn(file).catch(() => false))
        await file?.close()
        if (!isSame) continue
        if (found.id !== id) this.#setId(one, found.id)
        break
      }
    }
  }

  /** A file that matches the pattern. */
  async #visit(found: Found): Promise<void> {
    let one = this.#byId.get(found.id)
    if (!one) {
      const inherited = this.#states.inherit(found.id, found.path)
      if (inherited === 'taken') return
      one = inherited && this.#add(inherited)
    }
    if (one) {
      const isChanged = found.size !== one.diskSize || found.modifiedMs !== one.modifiedMs
      const isDue = isChanged || one.isOverwritten || (one.file ? false : one.hasUnread || one.place !== 'inside')
      if (isDue && !one.file && !this.#mayOpen()) return this.#enter(one, found)
      const has = isDue ? await this.#inspect(one, found) : true
      if (has === undefined) return
      if (has) return this.#enter(one, found)
    }
    if (this.#host.clock.now() - found.modifiedMs > this.#options.ignoreOlderMs || !this.#mayOpen()) return
    const begun = await this.#begin(found, found.path)
    if (begun) await this.#enter(begun, found)
  }
  #mayOpen(): boolean {
    const { openMax } = this.#options
    if (this.#openCount < openMax) return true
    this.#warn('more files match than max_open_files allows; the others wait until one is closed', '', { openMax })
    this.#isPending = true
    return false
  }
  async #open(one: FollowedFile, { path, id }: Pick<Found, 'path' | 'id'>): Promise<LogFile | undefined> {
    if (one.file) return one.file
    const file = await LogFile.open(this.#host.disk, path, id)
    if (file) {
      one.attach(file, this.#now)
      one.location = path
      this.#openCount++
    } else this.#isPending = true
    return file
  }
  async #begin(found: Found, path: string): Promise<FollowedFile | undefined> {
    const file = await LogFile.open(this.#host.disk, found.path, found.id)
    if (!file) {
      this.#isPending = true
      return undefined
    }
    const one = this.#add(this.#states.begin(found.id, path))
    one.attach(file, this.#now)
    one.location = found.path
    this.#openCount++
    await this.#inspect(one, found)
    return one
  }
  /** Whether the file still has the content. Returns undefined if rotation has taken it away since it was listed. */
  async #inspect(one: FollowedFile, found: Pick<Found, 'path' | 'id' | 'modifiedMs'>): Promise<boolean | undefined> {
    const file = await this.#open(one, found)
    if (!file) return undefined
    // The size comes first: it belongs to the content only if the check after it succeeds.
    const size = await file.size()
    const isUnchecked = one.state.headSize === 0 && !one.isBlank
    if (one.isOverwritten || (isUnchecked && !(await isPlausible(one, found.path, file))) || !(await one.isIn(file))) {
      await this.#lose(one)
      this.#setId(one, `${found.id} ${one.state.since}`)
      return false
    }
    if (size !== one.diskSize) one.changedAt = this.#now
    if (one.isBlank && one.modifiedMs >= 0 && one.modifiedMs !== found.modifiedMs) this.#noteRotation(one)
    one.modifiedMs = found.modifiedMs
    one.measure(size)
    return true
  }
  async #lose(one: FollowedFile): Promise<void> {
    if (one.place !== 'gone') {
      this.#noteRotation(one)
      this.#place(one, 'missing')
    }
    await one.close()
  }
  async #enter(one: FollowedFile, { path }: Found): Promise<void> {
    const { state } = one
    const nowMs = this.#host.clock.now()
    if (state.path !== path) this.#noteRotation(one)
    if (state.path !== path || one.place !== 'inside') {
      const target = await this.#host.disk.realPath?.(path).catch(() => undefined)
      if (target === undefined || target === path) delete state.target
      else state.target = target
      this.#states.changed()
    }
    state.path = one.location = path
    state.firstSeenMs ??= nowMs
    state.seenMs = nowMs
    this.#place(one, 'inside')
  }

  /** A content whose file does not match the pattern. */
  async #trace(one: FollowedFile, folders: Folders): Promise<void> {
    const { state } = one
    if (one.place === 'inside' || (one.place === 'missing' && !this.#hasScanned)) this.#noteRotation(one)
    if (one.file) {
      const found = { path: one.location, id: state.id, modifiedMs: one.modifiedMs }
      const isDue = one.isOverwritten || (await one.file.size()) !== one.diskSize
      if (!isDue || (await this.#inspect(one, found))) return this.#place(one, 'outside')
    }
    if (one.place === 'gone' && this.#hasScanned) return
    if (one.place !== 'gone') this.#place(one, 'missing')
    if (!this.#options.expectsRotation) return
    const places = [...new Set([state.target ?? state.path, state.path, one.location])]
    for (const place of isDetached(state) ? [] : places) {
      const found = await folders.withId(place, state.id)
      // Without checksums, only the name tells a renamed file from a new one with its inode.
      if (!found || (state.headSize === 0 && familyOf(found.path) !== familyOf(place))) continue
      if (one.place === 'gone' && found.size <= Math.max(one.position, state.finalSize ?? 0)) return
      if (await this.#inspect(one, found)) return this.#place(one, 'outside')
    }
    if (one.place === 'missing' && !one.isBlank) for (const place of places) await this.#findCopy(one, await folders.relativesOf(place))
  }
  /** Looks for a copy outside the pattern that has all bytes that were read. */
  async #findCopy(one: FollowedFile, relatives: readonly Found[]): Promise<void> {
    for (const found of relatives.toReversed()) {
      if (one.place !== 'missing' || this.#byId.has(found.id) || !one.names.some((name) => mayBeMadeOf(found.path, name))) continue
      const file = await LogFile.open(this.#host.disk, found.path, found.id)
      try {
        if (!file || !one.beginsLike(new Head(await file.head())) || (await one.isContinuedBy(file)) !== 'yes') continue
      } finally {
        await file?.close()
      }
      const copy = await this.#begin(found, one.state.path)
      if (copy) return this.#place(copy, 'outside')
    }
  }
  #noteRotation({ state }: FollowedFile): void {
    if (state.seenMs === undefined || !this.#options.expectsRotation) return
    const { path, target } = state
    const key = target ?? path
    // Older files were there before this input, or are known.
    const afterMs = Math.min(Math.max(state.seenMs - timeStepMs, this.#firstSeenMs + 1), this.#rotations.get(key)?.afterMs ?? Infinity)
    this.#rotations.set(key, { state: { path, ...(target && { target }) }, afterMs, until: this.#now + searchMs })
  }
  /** Finds the files that had the name of a rotated file between two scans, and copies of it. */
  async #findSkipped({ state: { path, target }, afterMs, until }: Rotation, folders: Folders): Promise<void> {
    if (this.#now >= until) this.#rotations.delete(target ?? path)
    for (const found of await folders.relativesOf(target ?? path)) {
      // A link may move from one dated file to the next.
      const isRotated = mayBeMadeOf(found.path, target ?? path) || (target !== undefined && familyOf(target) !== familyOf(path))
      if (!isRotated || found.modifiedMs < afterMs) continue
      await this.#guarded(found.path, async () => {
        const known = this.#byId.get(found.id)
        if (known && !(await this.#isReused(known, found))) return
        const one = await this.#begin(found, path)
        if (!one) return
        if (target) one.state.target = target
        this.#place(one, 'outside')
      })
    }
  }
  /** Whether a new file has the inode of one that was removed. */
  async #isReused(known: FollowedFile, found: Found): Promise<boolean> {
    if (known.file || known.place === 'inside') return false
    if (await this.#inspect(known, found)) this.#place(known, 'outside')
    return this.#byId.get(found.id) !== known
  }

  async #identifyAll(): Promise<void> {
    // An original has a shorter name than its copies. A copy with all bytes that were read is better than one that lacks some.
    const blanks = [...this.#all].filter((one) => one.isBlank && one.diskSize > 0 && (one.file || one.copied))
    const isCopyName = ({ location }: FollowedFile): number => Number(unrotated(location) !== location)
    blanks.sort((one, other) => isCopyName(one) - isCopyName(other))
    const later: FollowedFile[] = []
    this.#isCompressing = false
    for (const one of blanks) await this.#guarded(one.location, async () => void ((await this.#identify(one, false)) || later.push(one)))
    later.sort((one, other) => one.modifiedMs - other.modifiedMs)
    if (!this.#isCompressing) for (const one of later) await this.#guarded(one.location, async () => void (await this.#identify(one, true)))
  }
  /** Returns false if it is a short copy, and `takesShort` is false. */
  async #identify(one: FollowedFile, takesShort: boolean): Promise<boolean> {
    const { copied } = one
    const isSame = copied?.size === one.diskSize && copied.original.state.id === copied.id
    if (isSame && copied.isCertain && (copied.original.place === 'inside' || copied.original.place === 'outside')) return true
    const file = await this.#open(one, { path: one.location, id: one.state.id })
    if (!file) return true
    const head = new Head(await file.head())
    if (file.archive) {
      this.#warn('a compressed file is not read; only gzip is supported', one.location, { format: file.archive })
      one.state.size = 0
      await one.close()
      return true
    }
    const quietMs = this.#now - one.changedAt
    const isCompressing = file.isCompressed && quietMs < compressingMs && this.#host.clock.now() - one.modifiedMs < compressingMs
    if (isCompressing) this.#isPending = this.#isCompressing = true
    if (isCompressing || head.bytes.length === 0) return true
    let best: { known: FollowedFile; relation: Relation } | undefined
    for (const known of this.#options.expectsRotation ? this.#all : []) {
      if (!this.#isCandidate(known, one, head)) continue
      const isThere = known.place !== 'inside' || (await this.#open(known, { path: known.location, id: known.state.id }))
      const relation = isThere ? await relationOf(one, head, known) : 'unknown'
      if (relation === 'separate' || (relation === 'twin' && quietMs > twinMs)) continue
      if (relation === 'successor' || relation === 'short') {
        const rank = (other: typeof best): number => (other ? Number(other.relation === 'successor') * 2 ** 50 + other.known.position : -1)
        if (rank({ known, relation }) > rank(best)) best = { known, relation }
        continue
      }
      if (relation !== 'unknown') one.copied = { original: known, id: known.state.id, size: one.diskSize, isCertain: relation === 'copy' }
      this.#isPending ||= relation !== 'copy'
      one.state.size = 0
      return true
    }
    if (best?.relation === 'short' && !takesShort) return false
    if (best) await this.#adopt(best.known, one, best.relation === 'short')
    else await this.#start(one, file, head)
    return true
  }
  #isCandidate(known: FollowedFile, found: FollowedFile, head: Head): boolean {
    if (known.state.headSize > 0 || known.isBlank) return known.beginsLike(head)
    // A position without checksums, whose file was truncated before this run.
    return known.place === 'missing' && isDetached(known.state) && isRotationOf(found.location, known.state.path)
  }
  /** The content of `known` continues in the file of `copy`. */
  async #adopt(known: FollowedFile, copy: FollowedFile, isShort: boolean): Promise<void> {
    const file = copy.file!
    copy.file = undefined
    await this.forget(copy)
    await known.close()
    this.#setId(known, copy.state.id)
    const size = await file.size()
    if (isShort || (!file.isCompressed && size < (known.state.size ?? 0))) known.state.finalSize = size
    else delete known.state.finalSize
    known.attach(file, this.#now)
    known.measure(size)
    known.modifiedMs = copy.modifiedMs
    known.changedAt = this.#now
    known.location = copy.location
    if (copy.place === 'inside') known.state.path = copy.state.path
    this.#place(known, copy.place)
  }
  /** The file has content of its own. */
  async #start(one: FollowedFile, file: LogFile, head: Head): Promise<void> {
    const { state, location } = one
    const isSuccessor = (other: FollowedFile): boolean => other.firstPath === state.path || mayBeMadeOf(location, other.firstPath)
    const isSkipped = this.#options.beginsAtEnd && this.#earlier !== undefined && !this.#earlier.some(isSuccessor)
    const begin = isSkipped ? (await file.end()).size : await holeSizeOf(file, head)
    // Only a hole, or the file was truncated meanwhile.
    if (!(await file.head()).subarray(0, head.bytes.length).equals(head.bytes) || begin === undefined) return
    one.copied = undefined
    one.isCompressed = file.isCompressed
    one.recognize(head.bytes)
    one.measure(one.diskSize)
    if (begin === 0) return
    one.accept(begin, '')
    one.rewind()
    one.accept(begin, await one.tailAt(begin))
  }

  /** Closes, gives up and forgets files. */
  async #tidy(one: FollowedFile, folders: Folders): Promise<void> {
    const { state } = one
    if (one.file && one.isFinal && !one.hasUnread) this.#reportLoss(one, 'its copy lacks them')
    if (one.file) await this.#guarded(one.location, () => this.#closeIfDue(one))
    if (one.place === 'missing') {
      if (this.#options.expectsRotation && (this.#now - one.placedAt < searchMs || this.#isCompressing)) this.#isPending = true
      else await this.#giveUp(one)
    }
    const goneForMs = this.#host.clock.now() - (state.goneMs ?? Infinity)
    if (goneForMs > this.#options.rememberMs && (goneForMs > unmountedMs || !(await folders.isEmpty(dirname(state.path)))))
      await this.forget(one)
  }
  async #closeIfDue(one: FollowedFile): Promise<void> {
    const { insideMs, renamedMs, removedMs, openMs } = this.#options.closing
    const file = one.file!
    const isInside = one.place === 'inside'
    const isOverdue = this.#now - one.openedAt > openMs
    if (!isOverdue) {
      if (one.hasUnread || (one.isBlank && one.diskSize > 0 && !one.copied?.isCertain && this.#isPending)) return
      const isCrowded = isInside && this.#openCount >= this.#options.openMax
      const isDone = !one.isBlank && (file.isCompressed || one.isFinal)
      const idleMs = isDone || isCrowded ? 0 : isInside ? insideMs : (await file.isRemoved()) ? removedMs : renamedMs
      // A copy outside the pattern takes the place of its original when that is closed.
      const isAwaited = !isInside && one.copied?.original.place === 'outside'
      if (isAwaited || this.#now - one.changedAt < idleMs || (await file.size()) !== one.diskSize) return
    }
    await one.close()
    if (isInside) return
    if (isOverdue && one.hasUnread) this.#place(one, 'missing')
    else if (one.isBlank) await this.forget(one)
    else this.#place(one, 'gone')
  }
  async #giveUp(one: FollowedFile): Promise<void> {
    const { state } = one
    const because = isDetached(state)
      ? 'it was truncated or replaced, and no copy was found'
      : 'it was removed or moved, and not found again'
    const wasNeverSeen = one.diskSize < 0 && state.finalSize === undefined && this.#options.expectsRotation
    if (wasNeverSeen && one.unreadSize === 0 && !one.isBlank)
      this.#host.logger.warn('a file disappeared while this program was not running; lines written to it meanwhile are lost', {
        path: state.path,
        fromByte: one.position,
        because,
      })
    this.#reportLoss(one, because)
    if (one.isBlank) await this.forget(one)
    else this.#place(one, 'gone')
  }
  #reportLoss(one: FollowedFile, because: string): void {
    const { state, position, unreadSize } = one
    if (unreadSize === 0) return
    this.#host.logger.warn('lines of a file are lost before they were read; keep rotated files longer, next to the log', {
      path: state.path,
      fromByte: position,
      bytes: unreadSize,
      because,
    })
    state.size = position
    this.#states.changed()
  }
}

/**
 * A writer that does not append continues at its old position after a truncation, behind a hole of zeros. Returns undefined if the file has
 * nothing else.
 */
async function holeSizeOf(file: LogFile, { bytes }: Head): Promise<number | undefined> {
  if (bytes.subarray(0, 4).some((byte) => byte !== 0)) return 0
  const piece = Buffer.allocUnsafe(256 * 1024)
  const zeros = Buffer.alloc(piece.length)
  for (let position = 0; ; position += piece.length) {
    const read = piece.subarray(0, await file.read(piece, position))
    if (!read.equals(zeros.subarray(0, read.length))) return position + read.findIndex((byte) => byte !== 0)
    if (read.length < piece.length) return undefined
  }
}
