/** What became of the events. Each one that was received is filtered, sent, a duplicate, dropped, or still waits for an output. */
import type { LogFacts, Logger } from '../../host/host.ts'
import type { ShippedEvent } from './event.ts'

export interface EventCounts {
  received: number
  /** Left out because the configuration says so. */
  filtered: number
  /** Stored by every output. */
  sent: number
  /** The index has a document with the id that the configuration gives the event. */
  duplicates: number
  /** Lost, although the configuration wants them. The log names each. */
  dropped: number
}

export class Counts implements EventCounts {
  received = 0
  filtered = 0
  sent = 0
  duplicates = 0
  dropped = 0
  readonly #logger: Logger
  /** Events that an output has not stored. Several outputs may refuse the same one. */
  readonly #unsent = new Map<ShippedEvent, 'duplicates' | 'dropped'>()

  constructor(logger: Logger) {
    this.#logger = logger
  }
  filter(): void {
    this.received++
    this.filtered++
  }
  /** For a line that never becomes an event. */
  dropLine(because: string, facts: LogFacts): void {
    this.received++
    this.dropped++
    this.#logger.error('dropping a line', { because, ...facts })
  }
  drop(event: ShippedEvent, { path }: { path: string }, because: string): void {
    const text = event.template ? event.text : event.fields['message']
    const line = typeof text === 'string' ? text.slice(0, 1_000) : undefined
    this.#unsent.set(event, 'dropped')
    this.#logger.error('dropping an event', { because, path, ...(event.offset >= 0 && { offset: event.offset }), ...(line && { line }) })
  }
  duplicate(event: ShippedEvent): void {
    if (!this.#unsent.has(event)) this.#unsent.set(event, 'duplicates')
  }
  /** Every output has decided about these events. */
  settle(events: readonly ShippedEvent[]): void {
    this.sent += events.length
    if (this.#unsent.size === 0) return
    for (const event of events) {
      const outcome = this.#unsent.get(event)
      if (outcome === undefined) continue
      this.#unsent.delete(event)
      this.sent--
      this[outcome]++
    }
  }
  get facts(): EventCounts & { waiting: number } {
    const { received, filtered, sent, duplicates, dropped } = this
    return { received, filtered, sent, duplicates, dropped, waiting: received - filtered - sent - duplicates - dropped }
  }
}
