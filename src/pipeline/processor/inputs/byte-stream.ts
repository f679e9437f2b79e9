/** A source whose bytes arrive at any time, such as a connection. Decodes them and delivers the events of each chunk in order. */
import type { Timer } from '../../../host/host.ts'
import type { Codec } from '../codecs/codec-interface.ts'
import type { Event, Fields } from '../event/event.ts'
import type { Deliver } from '../deliver.ts'
import type { PluginIo } from '../plugin-io.ts'

export class ByteStream {
  readonly #codec: Codec
  readonly #io: PluginIo
  readonly #make: (fields: Fields) => Event
  readonly #deliver: Deliver
  #idle: Timer | undefined
  #last: Promise<void> = Promise.resolve()

  constructor(codec: Codec, io: PluginIo, make: (fields: Fields) => Event, deliver: Deliver) {
    this.#codec = codec.fork()
    this.#io = io
    this.#make = make
    this.#deliver = deliver
  }
  /** Resolves when the events of the chunk are delivered. */
  take(chunk: Uint8Array): Promise<void> {
    this.#idle?.cancel()
    return this.#after((emit) => {
      this.#codec.decode(chunk, emit)
      if (this.#codec.idleMs !== undefined) this.#idle = this.#io.host.timers.set(this.#codec.idleMs, () => void this.end().catch(() => {}))
    })
  }
  /** Turns the incomplete rest into an event. */
  end(): Promise<void> {
    this.#idle?.cancel()
    return this.#after((emit) => this.#codec.flush(emit))
  }
  #after(decode: (emit: (fields: Fields) => void) => void): Promise<void> {
    const next = this.#last
      .catch(() => {})
      .then(async () => {
        const events: Event[] = []
        decode((fields) => events.push(this.#make(fields)))
        if (events.length > 0) await this.#deliver(events)
      })
    this.#last = next
    return next
  }
}
