/** Limits the memory of the events that outputs have not accepted yet. */
import type { Counts } from './counts.ts'
import type { ShippedEvent } from './event.ts'
import type { Output, Span } from './outputs/output.ts'

/** The limit, in bytes of the log files. As JSON the events take several times as much. */
const bytesMax = 4 * 1024 * 1024

export class Backlog {
  readonly #outputs: readonly Output[]
  readonly #counts: Counts
  readonly #underWay = new Set<Promise<void>>()
  #bytes = 0
  #isStopping = false
  #failure: { error: unknown } | undefined
  #wake: () => void = () => {}

  constructor(outputs: readonly Output[], counts: Counts) {
    this.#outputs = outputs
    this.#counts = counts
  }
  /**
   * `taken` runs when every output has accepted the events. Resolves when the buffer takes more. Rejects when an output cannot continue.
   */
  async ship(events: readonly ShippedEvent[], span: Span, taken: () => Promise<void>): Promise<void> {
    const size = Math.max(0, span.to - span.from)
    this.#bytes += size
    this.#counts.received += events.length
    const delivery = this.#deliver(events, span, taken)
      .catch((error: unknown) => {
        this.#failure ??= { error }
      })
      .finally(() => {
        this.#underWay.delete(delivery)
        this.#bytes -= size
        this.#wake()
      })
    this.#underWay.add(delivery)
    while (this.#bytes > bytesMax && !this.#failure && !this.#isStopping) await new Promise<void>((done) => (this.#wake = done))
    if (this.#failure) throw this.#failure.error
  }
  async #deliver(events: readonly ShippedEvent[], span: Span, taken: () => Promise<void>): Promise<void> {
    if (events.length > 0) await Promise.all(this.#outputs.map((output) => output.write(this.#writable(output, events, span), span)))
    this.#counts.settle(events)
    await taken()
    for (const output of this.#outputs) output.settled?.(span)
  }
  #writable({ faultOf }: Output, events: readonly ShippedEvent[], span: Span): readonly ShippedEvent[] {
    if (!faultOf) return events
    return events.filter((event) => {
      const fault = faultOf(event)
      if (fault !== undefined) this.#counts.drop(event, span, fault)
      return fault === undefined
    })
  }
  /** `ship` stops waiting for the buffer, because an output that is down would never drain it. */
  stop(): void {
    this.#isStopping = true
    this.#wake()
  }
  /** Resolves when every output has accepted all events. Rejects when an output cannot continue. */
  async drained(): Promise<void> {
    while (this.#underWay.size > 0) await Promise.all(this.#underWay)
    if (this.#failure) throw this.#failure.error
  }
}
