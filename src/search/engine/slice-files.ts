/** What the documents of one index still have to write: logs, and after them the files that are made from logs. */
import type { SliceLog } from './slice-log.ts'
import type { IndexStorage, LogEnd } from './storage.ts'

/** The writes of an index up to one moment. */
interface Cut {
  write(): Promise<void>
  /** Makes these writes final: a later failure does not undo them. */
  commit(): void
}
type Task = () => Promise<void>

export class SliceFiles {
  readonly storage: IndexStorage
  /** The log of the open slice. */
  log: SliceLog
  /** The number of ended slices without a segment file. They are in memory. */
  unwrittenSlices = 0
  /** Why the last task has failed. */
  #failure: Error | undefined
  #isSettled = true
  #endedLogs: SliceLog[] = []
  /** Tasks that follow from writes which may still be taken back. */
  readonly #waiting: Task[] = []
  /** Tasks whose writes are on disk, in order. Until they are done, the logs have everything. */
  readonly #ready: Task[] = []
  #writing: Promise<void> = Promise.resolve()

  constructor(storage: IndexStorage) {
    this.storage = storage
    this.log = storage.log(1)
  }

  /** Whether there are writes since the last cut. */
  get hasWrites(): boolean {
    return this.log.hasPending || this.#endedLogs.length > 0
  }
  /** Why the index takes no writes. One slice may stay in memory: on a small disk, there can be space for much but not for its file. */
  get failure(): Error | undefined {
    return !this.#isSettled || this.unwrittenSlices > 1 ? this.#failure : undefined
  }
  get hasFailed(): boolean {
    return this.#failure !== undefined
  }
  get hasReadyTasks(): boolean {
    return this.#ready.length > 0
  }
  endLog(): void {
    this.#endedLogs.push(this.log)
    this.log = this.storage.log(this.log.slice + 1)
  }
  /** Runs `task` when all writes so far are on the device. */
  later(task: Task): void {
    this.#waiting.push(task)
  }

  /** Undefined if there is nothing to write. If a cut is not committed, this object must be abandoned. */
  cut(isSynced: boolean): Cut | undefined {
    const { log } = this
    const tasks = this.#waiting.splice(0)
    const ended = this.#endedLogs.splice(0).map((one) => one.cut(true))
    const writes = [...ended, log.cut(isSynced || tasks.length > 0)].filter((write) => write !== undefined)
    if (writes.length === 0 && tasks.length === 0) return undefined
    const end = { slice: log.slice, size: log.fileSize }
    return {
      write: async () => {
        for (const write of writes) await write()
      },
      commit: () => {
        this.storage.end = end
        this.#ready.push(...tasks)
      },
    }
  }
  /** The writes so far were read from the disk. */
  loaded(): Promise<void> {
    this.#endedLogs = []
    this.#ready.push(...this.#waiting.splice(0))
    return this.write()
  }
  /** All writes were read, and they end at `end`. No other one may follow before the files end there, too. */
  settle(end: LogEnd): Promise<void> {
    this.storage.end = end
    this.#isSettled = false
    this.#ready.unshift(async () => {
      await this.storage.settle(end)
      this.#isSettled = true
    })
    return this.loaded()
  }

  /** Does not reject: a task that fails is logged, and is the first one of the next call. */
  write(): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      try {
        for (; this.#ready.length > 0; this.#ready.shift()) await this.#ready[0]()
        this.#failure = undefined
      } catch (error) {
        if (!this.#failure) this.storage.unwritten(error)
        this.#failure = error as Error
      }
    })
    return this.#writing
  }
  /** Resolves when no file is being written. Those that are still missing are not written any more. */
  abandon(): Promise<void> {
    this.#ready.length = 0
    return this.#writing
  }
}
