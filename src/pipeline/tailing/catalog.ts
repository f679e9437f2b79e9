/** The contents that one input knows, and the files that have them. */
import type { Host } from '../../host/host.ts'
import { Seldom } from '../../host/seldom.ts'
import { isDetached, originOf, type FileState, type FileStates } from './file-state.ts'
import { FollowedFile } from './followed-file.ts'
import { LogFile } from './log-file.ts'

export class Catalog {
  readonly host: Host
  readonly states: FileStates
  /** In the order in which they were found. */
  readonly all = new Set<FollowedFile>()
  /** A later scan may find lines although no file changes. */
  isPending = false
  /** The files that were open when the scan began, or were opened by it. */
  openCount = 0
  /** The bytes that were seen in files and disappeared before they were read. */
  lostSize = 0
  readonly #byId = new Map<string, FollowedFile>()
  readonly #seldom: Seldom

  constructor(host: Host, states: FileStates) {
    this.host = host
    this.states = states
    this.#seldom = new Seldom(host.clock)
  }
  get now(): number {
    return this.host.clock.monotonic()
  }
  beginScan(): void {
    this.isPending = false
    this.openCount = [...this.all].filter(({ file }) => file).length
  }
  withId(id: string): FollowedFile | undefined {
    return this.#byId.get(id)
  }
  add(state: FileState): FollowedFile {
    const one = new FollowedFile(state, this.states)
    one.changedAt = one.placedAt = this.now
    this.place(one, state.goneMs === undefined || one.unreadSize > 0 ? 'missing' : 'gone')
    this.all.add(one)
    if (!isDetached(state)) this.#byId.set(state.id, one)
    return one
  }
  async forget(one: FollowedFile): Promise<void> {
    await one.close()
    this.all.delete(one)
    if (this.#byId.get(one.state.id) === one) this.#byId.delete(one.state.id)
    this.states.forget(one.state)
  }
  place(one: FollowedFile, place: FollowedFile['place']): void {
    if (place === 'gone') one.state.goneMs ??= this.host.clock.now()
    else delete one.state.goneMs
    if (one.place === place) return
    one.place = place
    one.placedAt = this.now
    if (place === 'gone') delete one.state.marks
    this.states.changed()
  }
  setId(one: FollowedFile, id: string): void {
    const { state } = one
    if (this.#byId.get(state.id) === one) this.#byId.delete(state.id)
    state.origin = originOf(state)
    state.id = id
    if (!isDetached(state)) this.#byId.set(id, one)
    this.states.changed(true)
  }
  /** Returns undefined if rotation has taken its file away from `path`. */
  async open(one: FollowedFile, path = one.location): Promise<LogFile | undefined> {
    if (one.file) return one.file
    const file = await this.openFile(path, one.state.id)
    if (file) one.attach(file, path, this.now)
    return file
  }
  async openFile(path: string, id: string): Promise<LogFile | undefined> {
    const file = await LogFile.open(this.host.disk, path, id)
    if (file) this.openCount++
    else this.isPending = true
    return file
  }

  /** An error of one file does not stop the work on the others. */
  async guarded<T>(path: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work()
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error
      this.warnUnreadable(path, error)
      return undefined
    }
  }
  warnUnreadable(path: string, error: unknown): void {
    this.warn('a file cannot be read; trying again', path, { because: (error as Error).message })
  }
  /** For problems that each scan finds again. */
  warn(event: string, path: string, facts: object = {}): void {
    const due = this.#seldom.due(`${event} ${path}`)
    if (due) this.host.logger.warn(event, { path, ...facts, ...due })
  }
}
