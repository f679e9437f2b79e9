/** Decides whether the logs of a broker write on the event loop. That is cheaper than the thread pool, but only while the disk keeps up. */
import type { Clock } from '../../host/host.ts'

/** The page cache takes a write in a fifth of this time. Anything more is a stall. */
const expectedMs = (size: number): number => 1 + size / 1e6
/** Stalls are tolerated up to this share of the time, and up to this much at once. */
const stalledShareMax = 0.05
const stalledMsMax = 20
/** The next try may stall again. After a pause of a hundred times the stall, that delays other clients by one percent. */
const pauseMs = (stalledMs: number): number => Math.min(100 * stalledMs, 60_000)

export class SyncWrites {
  readonly #clock: Clock
  #stalledMs = 0
  /** Monotonic ms. */
  #countedAt = 0
  #avoidedUntil = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }
  /** The time for `ended`; undefined if the write has to go through the thread pool. */
  begin(): number | undefined {
    const now = this.#clock.monotonic()
    return now < this.#avoidedUntil ? undefined : now
  }
  ended(begun: number, size: number): void {
    const now = this.#clock.monotonic()
    const stallMs = now - begun - expectedMs(size)
    if (stallMs <= 0) return
    this.#stalledMs = Math.max(0, this.#stalledMs - (begun - this.#countedAt) * stalledShareMax) + stallMs
    this.#countedAt = now
    if (this.#stalledMs > stalledMsMax) this.#avoidedUntil = now + pauseMs(this.#stalledMs)
  }
}
