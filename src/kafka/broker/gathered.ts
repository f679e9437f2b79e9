/** Work of one kind that is done together, after the current code and its promises. A callback for each item costs more than the work. */
import type { Timers } from '../../host/host.ts'

export class Gathered<Item> {
  readonly #timers: Pick<Timers, 'afterPromises'>
  readonly #work: (items: readonly Item[]) => void
  #items: Item[] = []

  constructor(timers: Pick<Timers, 'afterPromises'>, work: (items: readonly Item[]) => void) {
    this.#timers = timers
    this.#work = work
  }
  add(item: Item): void {
    if (this.#items.push(item) === 1) this.#timers.afterPromises(this.#run)
  }
  readonly #run = (): void => {
    const items = this.#items
    this.#items = []
    this.#work(items)
  }
}
