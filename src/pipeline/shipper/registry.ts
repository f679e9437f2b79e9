/**
 * The position of each file: how much of it the outputs have accepted. Stored in `registry.json` in the data folder.
 *
 *     { "version": 1, "files": [{ "input", …the fields of a `FileState` }] }
 */
import type { Host, Logger } from '../../host/host.ts'
import { isDetached, type FileState, type FileStates } from '../tailing/file-state.ts'
import { ReservedFile } from '../tailing/reserved-file.ts'
import { isRotationOf, unrotated } from '../tailing/rotated-names.ts'

interface InputState extends FileState {
  /** The input that reads it. */
  input: string
}
const version = 1

export class Registry {
  readonly #file: ReservedFile
  readonly #path: string
  readonly #logger: Logger
  readonly #files = new Set<InputState>()
  /** The states that an input of this run follows. */
  readonly #claimed = new Set<FileState>()
  /** For each input, whether a path belongs to it. */
  readonly #inputs = new Map<string, (path: string) => boolean>()
  #lastSince = 0
  #isDirty = false
  #hasNew = false
  #isFailing = false

  /** A registry without files. */
  constructor({ disk, logger }: Pick<Host, 'disk' | 'logger'>, path: string) {
    this.#file = new ReservedFile(disk, path)
    this.#logger = logger
    this.#path = path
  }
  /** Throws with a remedy if the file cannot be read. An empty registry instead would send every line again. */
  static async open(host: Pick<Host, 'disk' | 'logger'>, path: string): Promise<Registry> {
    const registry = new Registry(host, path)
    try {
      const text = await registry.#file.read()
      if (text === undefined) return registry
      const { version: found, files } = JSON.parse(text) as { version: number; files: InputState[] }
      if (found !== version) throw new Error(`it has version ${found}, and this program reads version ${version}`)
      for (const state of files) {
        registry.#files.add(state)
        registry.#lastSince = Math.max(registry.#lastSince, state.since)
      }
    } catch (cause) {
      throw new Error(
        `${path}, which has the positions of the log files, cannot be read: ${(cause as Error).message}. Remove it to send every line again`,
        { cause },
      )
    }
    return registry
  }

  /** Each input has positions of its own. All inputs call this before the first one scans. */
  statesOf(name: string, isOwn: (path: string) => boolean, nowMs: () => number): FileStates {
    let input = name
    while (this.#inputs.has(input)) input += '+'
    this.#inputs.set(input, isOwn)
    // Outputs tell the lines of two files apart by id and `since`, so it differs also if the clock stands or was set back.
    const since = (): number => (this.#lastSince = Math.max(nowMs(), this.#lastSince + 1))
    return {
      claim: () => this.#claim(input, isOwn, since),
      inherit: (id, path) => this.#inherit(input, id, path),
      begin: (id, path) => this.#add({ input, path, id, since: since(), offset: 0, headSize: 0, head: '', tail: '' }),
      forget: (state) => this.#forget(state as InputState),
      changed: (isNew = false) => {
        this.#isDirty = true
        this.#hasNew ||= isNew
      },
    }
  }
  #add(state: InputState): InputState {
    this.#files.add(state)
    this.#claimed.add(state)
    this.#isDirty = this.#hasNew = true
    return state
  }
  #forget(state: InputState): void {
    this.#files.delete(state)
    this.#claimed.delete(state)
    this.#isDirty = true
  }
  /** An input continues at the positions of another one that was renamed or removed, or that reads the same files. */
  #claim(input: string, isOwn: (path: string) => boolean, since: () => number): FileState[] {
    const wanted = [...this.#files].filter(({ path }) => isOwn(path))
    const own = new Map(wanted.filter((state) => state.input === input).map((state) => [state.id, state]))
    for (const state of wanted) {
      if (own.has(state.id)) continue
      const isShared = this.#inputs.get(state.input)?.(state.path) ?? false
      own.set(state.id, isShared ? { ...state, input, since: since() } : Object.assign(state, { input }))
    }
    return [...own.values()].map((state) => this.#add(state))
  }
  /** A file that was renamed into the pattern of this input. */
  #inherit(input: string, id: string, path: string): FileState | 'taken' | undefined {
    if (this.#claimed.size === this.#files.size && (this.#inputs.size === 1 || unrotated(path) === path)) return undefined
    for (const state of this.#files) {
      if (state.id !== id || isDetached(state)) continue
      const isClaimed = this.#claimed.has(state) || (this.#inputs.get(state.input)?.(state.path) ?? false)
      if (isClaimed && (state.input === input || !isRotationOf(path, state.path))) continue
      if (isClaimed && state.goneMs === undefined) return 'taken'
      this.#forget(state)
      return this.#add({ ...state, input })
    }
    return undefined
  }

  /** Whether there are files that the last save did not contain. Their lines may be sent only after the next one. */
  get hasNew(): boolean {
    return this.#hasNew
  }
  /**
   * The file is flushed to the device when this resolves. Returns false if the disk does not take it, which is logged: lines go on to the
   * outputs, and only a crash would send some of them again.
   */
  async save(): Promise<boolean> {
    if (!this.#isDirty) return true
    this.#isDirty = this.#hasNew = false
    try {
      await this.#file.write(`${JSON.stringify({ version, files: [...this.#files] })}\n`)
      this.#isFailing = false
      return true
    } catch (error) {
      this.#isDirty = true
      if (!this.#isFailing)
        this.#logger.warn('the positions cannot be saved; some lines will be sent again if this program ends now', {
          path: this.#path,
          because: (error as Error).message,
        })
      this.#isFailing = true
      return false
    }
  }
}
