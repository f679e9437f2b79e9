/** Follows the files of one input through rotation. Each scan finds out which file has which content now. */
import type { Host } from '../../host/host.ts'
import { Catalog } from './catalog.ts'
import { closeIfDue, forgetIfDue, giveUp, type Closing } from './closing.ts'
import { isPlausible } from './copies.ts'
import { isDetached, type FileStates } from './file-state.ts'
import { Folders, type Found } from './folders.ts'
import type { FollowedFile } from './followed-file.ts'
import { Head } from './head.ts'
import { Identification } from './identification.ts'
import { renumber } from './renumbering.ts'
import { familyOf, mayBeMadeOf, unrotated } from './rotated-names.ts'
import { Rotations, searchMs } from './rotations.ts'

interface FollowerOptions {
  readonly host: Host
  readonly states: FileStates
  readonly closing: Closing
  /** False if each file stands for itself, whatever its content and its name. */
  readonly expectsRotation: boolean
  /** Files that exist at the first scan are read from their end, unless they follow a known file. */
  readonly beginsAtEnd: boolean
  readonly ignoreOlderMs: number
  readonly openMax: number
  /** How long a file that is gone is remembered. */
  readonly rememberMs: number
}

export class Follower {
  readonly #options: FollowerOptions
  readonly #catalog: Catalog
  #rotations: Rotations | undefined
  #hasScanned = false

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#catalog = new Catalog(options.host, options.states)
  }
  get lostSize(): number {
    return this.#catalog.lostSize
  }
  /** In the order in which they were found. */
  get files(): Iterable<FollowedFile> {
    return this.#catalog.all
  }
  /** A later scan may find lines although no file changes. */
  get isPending(): boolean {
    return this.#catalog.isPending
  }

  /** `listed`: the files that match the pattern. No read may run meanwhile. */
  async scan(listed: readonly Found[]): Promise<void> {
    const catalog = this.#catalog
    const folders = new Folders(catalog.host.disk)
    const present = new Map<string, Found>()
    for (const found of listed) if (!present.has(found.id)) present.set(found.id, found)
    const knownLogs = this.#hasScanned ? undefined : await this.#load(present)
    catalog.beginScan()
    for (const found of present.values()) await catalog.guarded(found.path, () => this.#visit(found))
    for (const one of catalog.all) if (!present.has(one.state.id)) await catalog.guarded(one.location, () => this.#trace(one, folders))
    for await (const { path, target, found } of this.#rotations?.candidates(folders) ?? [])
      await catalog.guarded(found.path, () => this.#visitOutside(found, path, target))
    const identification = new Identification(catalog, {
      findsCopies: this.#options.expectsRotation,
      beginsAtEnd: ({ state }) => this.#options.beginsAtEnd && knownLogs?.has(unrotated(state.path)) === false,
    })
    await identification.run()
    for (const one of catalog.all) await this.#tidy(one, folders, identification.isCompressing)
    this.#hasScanned = true
  }
  /** After an error of a read. The next scan opens the file again. */
  async failed(one: FollowedFile, error: unknown): Promise<void> {
    this.#catalog.warnUnreadable(one.location, error)
    await one.close()
  }
  forget(one: FollowedFile): Promise<void> {
    return this.#catalog.forget(one)
  }
  async close(): Promise<void> {
    for (const one of this.#catalog.all) await one.close()
  }

  /** Returns the paths of earlier runs, without the marks of rotation. */
  async #load(present: ReadonlyMap<string, Found>): Promise<Set<string>> {
    const { host, states, expectsRotation } = this.#options
    const earlier = states.claim()
    if (expectsRotation) this.#rotations = new Rotations(host, earlier)
    // An empty file does not show whether it was written and truncated meanwhile.
    for (const state of earlier) if (this.#catalog.add(state).isBlank) this.#rotations?.note(state)
    await renumber(this.#catalog, present)
    return new Set(earlier.map(({ path }) => unrotated(path)))
  }

  /** A file that matches the pattern. */
  async #visit(found: Found): Promise<void> {
    const catalog = this.#catalog
    let one = catalog.withId(found.id)
    if (!one) {
      const inherited = catalog.states.inherit(found.id, found.path)
      if (inherited === 'taken') return
      one = inherited && catalog.add(inherited)
    }
    if (one) {
      const isChanged = found.size !== one.diskSize || found.modifiedMs !== one.modifiedMs || one.isOverwritten
      const isDue = one.file ? isChanged : (isChanged || one.hasUnread || one.place !== 'inside') && this.#mayOpen(found)
      const has = isDue ? await this.#inspect(one, found) : true
      if (has) await this.#enter(one, found)
      if (has !== false) return
    }
    if (catalog.host.clock.now() - found.modifiedMs > this.#options.ignoreOlderMs || !this.#mayOpen(found)) return
    const begun = await this.#begin(found, found.path)
    if (begun) await this.#enter(begun, found)
  }
  /** A file outside the pattern that had the name `path`, or is a copy of one. */
  async #visitOutside(found: Found, path: string, target: string | undefined): Promise<void> {
    const catalog = this.#catalog
    const known = catalog.withId(found.id)
    if (known) {
      if (known.file || known.place === 'inside') return
      // A new file may have the inode of one that was removed.
      const has = await this.#inspect(known, found)
      if (has) catalog.place(known, 'outside')
      if (has !== false) return
    }
    const one = await this.#begin(found, path)
    if (!one) return
    if (target !== undefined) one.state.target = target
    catalog.place(one, 'outside')
  }
  #mayOpen({ path }: Found): boolean {
    const { openMax } = this.#options
    const catalog = this.#catalog
    if (catalog.openCount < openMax) return true
    if (!catalog.isPending) catalog.warn('more files match than max_open_files allows; this one waits for its turn', path, { openMax })
    catalog.isPending = true
    return false
  }
  async #begin(found: Found, path: string): Promise<FollowedFile | undefined> {
    const catalog = this.#catalog
    const file = await catalog.openFile(found.path, found.id)
    if (!file) return undefined
    const one = catalog.add(catalog.states.begin(found.id, path))
    one.attach(file, found.path, catalog.now)
    await this.#inspect(one, found)
    return one
  }
  /** Whether the file still has the content. Returns undefined if rotation has taken it away since it was listed. */
  async #inspect(one: FollowedFile, { path, modifiedMs }: Pick<Found, 'path' | 'modifiedMs'>): Promise<boolean | undefined> {
    const catalog = this.#catalog
    const { state } = one
    const file = await catalog.open(one, path)
    if (!file) return undefined
    // The size comes first: it belongs to the content only if the check after it succeeds.
    const size = await file.size()
    if (one.isOverwritten || !(await isPlausible(one, path, file)) || !(await one.isIn(file))) {
      if (one.place !== 'gone') {
        this.#rotations?.note(state)
        catalog.place(one, 'missing')
      }
      await one.close()
      catalog.setId(one, `${state.id} ${state.since}`)
      return false
    }
    if (size !== one.diskSize) one.changedAt = catalog.now
    if (one.isBlank && one.modifiedMs >= 0 && one.modifiedMs !== modifiedMs) this.#rotations?.note(state)
    one.modifiedMs = modifiedMs
    one.measure(size)
    return true
  }
  async #enter(one: FollowedFile, { path }: Found): Promise<void> {
    const catalog = this.#catalog
    const { state } = one
    if (state.path !== path) this.#rotations?.note(state)
    if (state.path !== path || one.place !== 'inside') {
      const target = await catalog.host.disk.realPath?.(path).catch(() => undefined)
      if (target === undefined || target === path) delete state.target
      else state.target = target
      catalog.states.changed()
    }
    state.path = one.location = path
    state.seenMs = catalog.host.clock.now()
    state.firstSeenMs ??= state.seenMs
    one.mark(catalog.now)
    catalog.place(one, 'inside')
  }

  /** A content whose file does not match the pattern. */
  async #trace(one: FollowedFile, folders: Folders): Promise<void> {
    const catalog = this.#catalog
    const { state } = one
    if (one.place === 'inside' || (one.place === 'missing' && !this.#hasScanned)) this.#rotations?.note(state)
    if (one.file) {
      const isChanged = one.isOverwritten || (await one.file.size()) !== one.diskSize
      if (!isChanged || (await this.#inspect(one, { path: one.location, modifiedMs: one.modifiedMs }))) return catalog.place(one, 'outside')
    }
    if (one.place !== 'gone') catalog.place(one, 'missing')
    else if (this.#hasScanned) return
    if (!this.#options.expectsRotation) return
    const places = [...new Set([state.target ?? state.path, state.path, one.location])]
    for (const place of places) {
      const found = isDetached(state) ? undefined : await folders.withId(place, state.id)
      // Without checksums, only the name tells a renamed file from a new one with its inode.
      if (!found || (state.headSize === 0 && familyOf(found.path) !== familyOf(place))) continue
      if (one.place === 'gone' && found.size <= Math.max(one.position, state.finalSize ?? 0)) return
      if (await this.#inspect(one, found)) return catalog.place(one, 'outside')
    }
    if (one.place === 'missing' && !one.isBlank) for (const place of places) await this.#findCopy(one, await folders.relativesOf(place))
  }
  /** Looks for a copy of any age that has all bytes that were read. */
  async #findCopy(one: FollowedFile, relatives: readonly Found[]): Promise<void> {
    const catalog = this.#catalog
    for (const found of relatives.toReversed()) {
      if (catalog.withId(found.id)?.file || !one.names.some((name) => mayBeMadeOf(found.path, name))) continue
      const file = await catalog.openFile(found.path, found.id)
      try {
        if (!file || !one.beginsLike(new Head(await file.head())) || (await one.isContinuedBy(file)) !== 'yes') continue
      } finally {
        await file?.close()
      }
      return this.#visitOutside(found, one.state.path, one.state.target)
    }
  }

  async #tidy(one: FollowedFile, folders: Folders, isCompressing: boolean): Promise<void> {
    const catalog = this.#catalog
    const { closing, openMax, expectsRotation, rememberMs } = this.#options
    const { file } = one
    // A file that is read to its end gives its place to one that waits.
    const limits = catalog.openCount >= openMax ? { ...closing, insideMs: 0 } : closing
    if (file) await catalog.guarded(one.location, () => closeIfDue(catalog, one, file, limits))
    if (one.place === 'gone') return forgetIfDue(catalog, one, folders, rememberMs)
    if (one.place !== 'missing') return
    if (expectsRotation && (catalog.now - one.placedAt < searchMs || isCompressing)) catalog.isPending = true
    else await giveUp(catalog, one, expectsRotation && one.diskSize < 0)
  }
}
