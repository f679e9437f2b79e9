/**
 * Brings changes from memory to the disk, in rounds. A round has all changes since the last one, and is stored whole or not at all. If it
 * fails, memory returns to the state of the disk, so a refused write is neither found nor written later.
 */
import { SearchError } from '../body/errors.ts'
import { diskRefusal, type DiskSpace } from './disk-space.ts'
import { UnfinishedError, type IndexFiles } from './index-files.ts'

/** Writes documents that are in memory, and resolves with the reason if they were taken back instead. */
export type Stored = () => Promise<Error | undefined>

interface Round {
  /** Set when a request waits for the round. */
  done?: Promise<void>
  failure?: Error
}

export class Commits {
  /** Without them, everything stays in memory. */
  readonly #disk: { readonly files: IndexFiles; readonly space: DiskSpace } | undefined
  /** The round that takes new writes. */
  #open: Round = {}
  #last: Promise<unknown> = Promise.resolve()
  /** The number of steps, running or waiting, during which no document may be written. */
  #exclusive = 0

  constructor(disk: { files: IndexFiles; space: DiskSpace } | undefined) {
    this.#disk = disk
  }

  /** Finds out whether the disk and each index take documents. Call it before writing `size` bytes of them. */
  async admit(size: number): Promise<void> {
    if (!this.#disk) return
    const { files, space } = this.#disk
    await space.check(size)
    if (files.hasUnreadable) await this.#alone(() => files.readAgain())
    if (!space.failure) await files.retry()
  }
  /** Runs `write`, which changes documents. It may also create indices and fields. */
  async write(write: () => void): Promise<Stored> {
    const now = (): Stored => {
      const round = this.#open
      write()
      return () => this.#stored(round)
    }
    return this.#exclusive > 0 ? this.#inOrder(now) : now()
  }
  /**
   * Runs `change`, which changes anything but documents, and resolves when that is on disk. It has a round of its own, so that a deletion
   * does not fail with another request's write.
   */
  async change<T>(change: () => T | Promise<T>): Promise<T> {
    if (!this.#disk) return change()
    return this.#alone(async () => {
      await this.#run()
      const changed = (async () => change())()
      // A refusal may come after a part of the change.
      await changed.catch(() => undefined)
      const failure = await this.#run({ hasNewFacts: true })
      if (!failure) return changed
      if (!(failure instanceof UnfinishedError)) throw diskRefusal(failure)
      throw new SearchError(500, 'exception', `the change is in effect, but a power cut may undo it. Send it again: ${failure.message}`)
    })
  }
  /** Writes and syncs all that is still in memory, and waits for the files that are made from logs. */
  async flush(hasNewFacts: boolean): Promise<void> {
    if (!this.#disk) return
    await this.#inOrder(() => this.#run({ hasNewFacts, isSynced: true }))
    await this.#disk.files.written()
  }

  async #stored(round: Round): Promise<Error | undefined> {
    if (!this.#disk) return undefined
    round.done ??= this.#inOrder(async () => void (round === this.#open && (await this.#run())))
    await round.done
    await this.#disk.files.keepUp()
    return round.failure
  }
  async #run(options: { hasNewFacts?: boolean; isSynced?: boolean } = {}): Promise<Error | undefined> {
    const { files, space } = this.#disk!
    const round = this.#open
    this.#open = {}
    try {
      await files.save(options)
      return undefined
    } catch (error) {
      const failure = error as Error
      // The writes of the next round were made on top of these.
      round.failure = this.#open.failure = failure
      this.#open = {}
      space.failed(failure)
      this.#exclusive++
      await files.takeBack(failure).finally(() => this.#exclusive--)
      return failure
    }
  }
  #alone<T>(step: () => Promise<T>): Promise<T> {
    this.#exclusive++
    return this.#inOrder(() => step().finally(() => this.#exclusive--))
  }
  #inOrder<T>(step: () => T | Promise<T>): Promise<T> {
    const own = this.#last.then(step)
    this.#last = own.catch(() => undefined)
    return own
  }
}
