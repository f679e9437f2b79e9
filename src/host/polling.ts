/**
 * Keeps the event loop awake for a client that sends its next request as soon as it has a response. On a virtual machine, falling asleep
 * and being woken takes longer than such a client does, and more CPU than polling.
 */
import type { Clock, Timers } from './host.ts'

/** Enough for kafkajs to send the next record of a loop. */
const pollMsMax = 0.2
/** After polling in vain again and again, only one response in so many is followed by another try. */
const skippedMax = 1_000
/** Larger requests keep the client's thread and the thread pool busy, which need the core more. */
const requestSizeMax = 16 * 1024

/** For the connections of one listener. Polling stops where it does not pay: with slow clients, several clients or no free core. */
export class Polling {
  readonly #clock: Clock
  readonly #timers: Pick<Timers, 'endOfTurn'>
  /** The connection whose request is expected. */
  #awaited: object | undefined
  /** Monotonic ms. */
  #until = 0
  #isTurning = false
  /** Responses that were to be skipped after the last try, and those of them that are left. */
  #skipped = 0
  #left = 0
  /** Bytes since the last response. */
  #receivedSize = 0

  constructor(clock: Clock, timers: Pick<Timers, 'endOfTurn'>) {
    this.#clock = clock
    this.#timers = timers
  }
  responded(connection: object): void {
    const isLarge = this.#receivedSize > requestSizeMax
    this.#receivedSize = 0
    if (isLarge) return
    if (this.#left > 0) this.#left--
    else if (this.#awaited === undefined) {
      this.#awaited = connection
      this.#until = this.#clock.monotonic() + pollMsMax
      if (!this.#isTurning) this.#turn()
    }
  }
  received(connection: object, size: number): void {
    this.#receivedSize += size
    if (this.#awaited === undefined) return
    // A client on the same core sends only when the system interrupts the polling, which is too late.
    this.#end(connection === this.#awaited && this.#clock.monotonic() <= this.#until)
  }

  /** The event loop does not sleep while work waits for the end of its turn. */
  readonly #turn = (): void => {
    if (this.#awaited !== undefined && this.#clock.monotonic() > this.#until) this.#end(false)
    this.#isTurning = this.#awaited !== undefined
    if (this.#isTurning) this.#timers.endOfTurn(this.#turn)
  }
  #end(hasPaid: boolean): void {
    this.#awaited = undefined
    this.#skipped = hasPaid ? this.#skipped >> 1 : Math.min(this.#skipped * 2 + 1, skippedMax)
    if (!hasPaid) this.#left = this.#skipped
  }
}
