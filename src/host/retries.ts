/** The retry policy of every output of the log pipeline: events wait until their destination accepts them, or until the program stops. */
import type { Host, LogFacts, Timers } from './host.ts'
import { Seldom } from './seldom.ts'

/** The pause after the first failure. It doubles with each further one, up to `maxMs`. */
export interface Backoff {
  readonly firstMs: number
  readonly maxMs: number
}
export const usualBackoff: Backoff = { firstMs: 100, maxMs: 5_000 }
const logEveryMs = 10_000

/** The program stops, and the destination has not accepted the events. Their source must keep them. */
export class StoppedError extends Error {}

export class Retries {
  readonly #timers: Timers
  readonly #onTrouble: (error: Error) => void
  readonly #backoff: Backoff
  readonly #pausing = new Set<() => void>()
  #isClosed = false

  constructor(timers: Timers, onTrouble: (error: Error) => void, backoff = usualBackoff) {
    this.#timers = timers
    this.#onTrouble = onTrouble
    this.#backoff = backoff
  }
  /**
   * Repeats `attempt` after every failure, so an attempt must return a final refusal as a value. It calls `progressed` when the destination
   * has accepted a part: the pauses then begin again with the shortest. Rejects only with a `StoppedError`.
   */
  async until<T>(attempt: (progressed: () => void) => Promise<T>): Promise<T> {
    const { firstMs, maxMs } = this.#backoff
    let pauseMs = firstMs
    for (;;)
      try {
        return await attempt(() => (pauseMs = firstMs))
      } catch (cause) {
        if (!this.#isClosed) {
          this.#onTrouble(cause as Error)
          await this.#pause(Math.max(1, pauseMs))
          pauseMs = Math.min(2 * Math.max(1, pauseMs), maxMs)
        }
        if (this.#isClosed) throw new StoppedError(`stopped before the events were accepted: ${(cause as Error).message}`, { cause })
      }
  }
  /** Ends all pauses. Later calls of `until` make one attempt. */
  close(): void {
    this.#isClosed = true
    for (const wake of this.#pausing) wake()
  }
  #pause(ms: number): Promise<void> {
    return new Promise((done) => {
      const wake = (): void => {
        this.#pausing.delete(wake)
        done()
      }
      this.#pausing.add(wake)
      // Unlike a timer, a sleep keeps the process alive.
      void this.#timers.sleep(ms).then(wake)
    })
  }
}

/** Returns a function that logs each kind of failure every ten seconds. Trouble that ends within `patienceMs` is not logged. */
export function troubleLog(
  { clock, logger }: Pick<Host, 'clock' | 'logger'>,
  event: string,
  facts: LogFacts = {},
  patienceMs = 0,
): (error: Error) => void {
  const seldom = new Seldom(clock, logEveryMs)
  let [since, last] = [-Infinity, -Infinity]
  return ({ message }) => {
    const now = clock.monotonic()
    if (now - last > logEveryMs) since = now
    last = now
    if (now - since < patienceMs) return
    const more = seldom.due(message.replace(/\d+/g, '').slice(0, 100))
    if (more) logger.warn(event, { because: message, ...facts, ...more })
  }
}
