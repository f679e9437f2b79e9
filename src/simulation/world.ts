/**
 * Virtual time: one queue of events and one seed. Nothing runs except the events of the queue and the microtasks that they cause. Runs are
 * deterministic because each event is a callback of its own in the real event loop (`endOfTurn` of the real host). Node empties its
 * microtask queue between two callbacks, so every promise that the event could settle has been settled, with all consequences, before
 * virtual time moves on. The code under test must wait only for the virtual host, never for the real one.
 */
import { crc32 } from 'node:zlib'
import { nodeHost } from '../host/node.ts'
import { seededRandom, type SeededRandom } from './random.ts'

/** A process. Its events run only while it lives, and are delayed while it is paused. */
export interface Owner {
  readonly isAlive: boolean
  /** The process is paused until this virtual time, ms (SIGSTOP, a long garbage collection). */
  readonly pausedUntil: number
}
interface Scheduled {
  cancel(): void
}
interface Event {
  at: number
  order: number
  owner: Owner | undefined
  /** Undefined after `cancel`. */
  run: (() => void) | undefined
}

interface WorldOptions {
  readonly seed: number
  /** Called for every line of the trace. */
  readonly onTrace?: ((line: string) => void) | undefined
}

/** Callbacks in one turn of the real event loop. A turn for each event would cost more time. */
const eventsPerTurn = 64

/** The awaited promise cannot settle any more: the queue is empty, or the time limit has passed. */
export class NothingLeftError extends Error {}

export class World {
  readonly seed: number
  readonly random: SeededRandom
  /** Virtual ms since the beginning. */
  now = 0
  /** The number of events that have run. */
  events = 0
  /** A checksum of all lines of the trace in order. Two runs of the same seed must have the same one. */
  traceSum = 0
  readonly #onTrace: ((line: string) => void) | undefined
  readonly #heap: Event[] = []
  readonly #endOfTurn = nodeHost().timers.endOfTurn
  #order = 0
  #reject!: (violation: unknown) => void
  readonly #failed = new Promise<never>((_, reject) => (this.#reject = reject))

  constructor({ seed, onTrace }: WorldOptions) {
    this.seed = seed
    this.random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ 0x2545f491)
    this.#onTrace = onTrace
    this.#failed.catch(() => {})
  }

  /** Ends the run: `runUntil` rejects with the first violation. */
  readonly fail = (violation: unknown): void => this.#reject(violation)
  /** Runs a check inside the code under test, which must not see its violation. */
  readonly check = (laws: () => void): void => {
    try {
      laws()
    } catch (violation) {
      this.fail(violation)
    }
  }
  /** The part of a report that every kind of run has. */
  get figures(): { seed: number; virtualMs: number; events: number; traceSum: number } {
    return { seed: this.seed, virtualMs: this.now, events: this.events, traceSum: this.traceSum }
  }

  trace(line: string): void {
    const whole = `${this.now.toFixed(3)} ${line}`
    this.traceSum = crc32(whole, this.traceSum)
    this.#onTrace?.(whole)
  }

  /** Schedules an event. Events at the same time run in the order in which they were scheduled. */
  schedule(afterMs: number, run: () => void, owner?: Owner): Scheduled {
    const event: Event = { at: this.now + Math.max(0, afterMs), order: this.#order++, owner, run }
    this.#push(event)
    return {
      cancel: () => {
        event.run = undefined
      },
    }
  }
  /** A random number between `low` and `high`. */
  between(low: number, high: number): number {
    return low + this.random.next() * (high - low)
  }
  sleep(ms: number, owner?: Owner): Promise<void> {
    return new Promise((done) => this.schedule(ms, done, owner))
  }

  /** Runs events until the story settles, and returns its result. Rejects after `limitMs` of virtual time. */
  async runUntil<T>(story: Promise<T>, limitMs: number): Promise<T> {
    const promise = Promise.race([story, this.#failed])
    let settled = false
    const settle = (): void => {
      settled = true
    }
    promise.then(settle, settle)
    const limit = this.now + limitMs
    await new Promise<void>((done, failed) => {
      let left = 0
      const turn = (): void => {
        left--
        try {
          if (settled) return done()
          this.#runNext(limit, limitMs)
          if (left === 0) more()
        } catch (error) {
          settled = true
          failed(error as Error)
        }
      }
      const more = (): void => {
        for (left = 0; left < eventsPerTurn; left++) this.#endOfTurn(turn)
      }
      more()
    })
    return promise
  }
  #runNext(limit: number, limitMs: number): void {
    const event = this.#pop()
    if (event === undefined) throw new NothingLeftError(`no event is left at ${Math.round(this.now)} ms, and the run has not ended`)
    if (event.at > limit) throw new NothingLeftError(`the run has not ended after ${limitMs} ms of virtual time`)
    const { owner, run } = event
    if (run === undefined || owner?.isAlive === false) return
    if (owner && owner.pausedUntil > event.at) {
      event.at = owner.pausedUntil
      this.#push(event)
      return
    }
    this.now = Math.max(this.now, event.at)
    this.events++
    run()
  }

  #push(event: Event): void {
    const heap = this.#heap
    let at = heap.push(event) - 1
    while (at > 0) {
      const above = (at - 1) >> 1
      if (!before(event, heap[above])) break
      heap[at] = heap[above]
      at = above
    }
    heap[at] = event
  }
  /** Removes and returns the next event that was not cancelled. */
  #pop(): Event | undefined {
    const heap = this.#heap
    for (;;) {
      const first = heap[0]
      const last = heap.pop()
      if (first === undefined || last === undefined) return undefined
      if (heap.length > 0) this.#sink(last)
      if (first.run !== undefined && first.owner?.isAlive !== false) return first
    }
  }
  #sink(event: Event): void {
    const heap = this.#heap
    let at = 0
    for (;;) {
      let below = 2 * at + 1
      if (below >= heap.length) break
      if (below + 1 < heap.length && before(heap[below + 1], heap[below])) below++
      if (!before(heap[below], event)) break
      heap[at] = heap[below]
      at = below
    }
    heap[at] = event
  }
}

const before = (one: Event, other: Event): boolean => one.at < other.at || (one.at === other.at && one.order < other.order)
