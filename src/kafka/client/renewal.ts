/** Asks another service for something new, one request at a time, without letting a service that hangs delay every caller. */
import type { Timers } from '../../host/host.ts'

/** A healthy service answers within this time. */
const patienceMs = 1_000

interface Attempt<T> {
  readonly result: Promise<T>
  /** Resolves when the attempt has ended in any way, or a second after its start. Later callers do not wait at all. */
  readonly briefly: Promise<void>
}

export class Renewal<T> {
  readonly #timers: Timers
  readonly #request: () => Promise<T>
  #running: Attempt<T> | undefined

  constructor(timers: Timers, request: () => Promise<T>) {
    this.#timers = timers
    this.#request = request
  }

  get running(): Attempt<T> | undefined {
    return this.#running
  }

  /** The attempt under way, or a new one. Its failure counts as handled. */
  start(): Attempt<T> {
    if (this.#running) return this.#running
    const result = this.#request().finally(() => (this.#running = undefined))
    const briefly = new Promise<void>((done) => {
      const timer = this.#timers.set(patienceMs, done)
      const end = (): void => {
        timer.cancel()
        done()
      }
      result.then(end, end)
    })
    return (this.#running = { result, briefly })
  }
}
