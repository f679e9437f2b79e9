/** Joins the deliveries of inputs into batches, and limits how many batches are in progress. */
import type { Event } from './event/event.ts'

interface BatchesOptions {
  readonly workers: number
  /** Deliveries are joined up to this number of events. A larger delivery stays in one piece. */
  readonly batchSize: number
  readonly process: (events: readonly Event[]) => Promise<void>
}
interface Delivery {
  readonly events: readonly Event[]
  readonly done: () => void
  readonly fail: (error: unknown) => void
}

/** Each source waits for its delivery, so the queue is never longer than the number of sources. */
export class Batches {
  readonly #options: BatchesOptions
  #waiting: Delivery[] = []
  #busy = 0

  constructor(options: BatchesOptions) {
    this.#options = options
  }
  get isBusy(): boolean {
    return this.#busy > 0 || this.#waiting.length > 0
  }
  /** Resolves when the events are delivered. Rejects when they are not; the source must then read them again. */
  add(events: readonly Event[]): Promise<void> {
    return new Promise((done, fail) => {
      this.#waiting.push({ events, done, fail })
      this.#next()
    })
  }
  #next(): void {
    const { workers, batchSize } = this.#options
    while (this.#busy < workers && this.#waiting.length > 0) {
      let count = 1
      for (let size = this.#waiting[0].events.length; count < this.#waiting.length; count++) {
        size += this.#waiting[count].events.length
        if (size > batchSize) break
      }
      this.#busy++
      void this.#run(this.#waiting.splice(0, count))
    }
  }
  async #run(deliveries: readonly Delivery[]): Promise<void> {
    try {
      await this.#options.process(deliveries.length === 1 ? deliveries[0].events : deliveries.flatMap(({ events }) => events))
      for (const { done } of deliveries) done()
    } catch (error) {
      for (const { fail } of deliveries) fail(error)
    }
    this.#busy--
    this.#next()
  }
}
