/** Packs events into record batches that a topic accepts. */
import { TextBatch } from '../../../kafka/records/text-batch.ts'
import type { ShippedEvent, Writable } from '../event.ts'

export interface PackerOptions {
  readonly keyOf: ((event: ShippedEvent) => string | undefined) | undefined
  readonly headers: Uint8Array
  readonly writable: (event: ShippedEvent) => Writable | string
  /** `max_message_bytes`: the limit for an event, and for a batch. */
  readonly eventSizeMax: number
}
export interface Packed {
  readonly events: ShippedEvent[]
  readonly batch: TextBatch
  /** The records have another time than their events. */
  readonly isRestamped: boolean
}
export interface Packing {
  /** The size of a batch before compression, unless its first event is larger. */
  readonly sizeMax: number
  /** The numbers of events that the first batches must have, whatever their size. */
  readonly counts?: readonly number[]
  /** Replaces the time of the events as the time of their records. */
  readonly timestamp?: number
  readonly onTooLarge: (event: ShippedEvent) => void
}
/** By default a broker accepts any batch of up to this size. */
const batchSizeMax = 900_000
const batchHeaderSize = 61
const spareMax = 16

export class Packer {
  readonly usualSizeMax: number
  readonly #options: PackerOptions
  /** Buffers of acknowledged batches, for reuse. */
  readonly #spare: Buffer[] = []

  constructor(options: PackerOptions) {
    this.#options = options
    this.usualSizeMax = Math.min(batchSizeMax, options.eventSizeMax - batchHeaderSize)
  }
  pack(events: readonly ShippedEvent[], { sizeMax, counts = [], timestamp, onTooLarge }: Packing): Packed[] {
    const { keyOf, headers, writable, eventSizeMax } = this.#options
    const all: Packed[] = []
    let open: Packed | undefined
    for (const event of events) {
      const [text, key, time] = [writable(event), keyOf?.(event) ?? null, timestamp ?? event.timestamp]
      const count: number | undefined = counts[all.length - 1]
      const room = count === undefined ? sizeMax - (open?.batch.size ?? 0) : open!.batch.count < count ? eventSizeMax : 0
      if (!open?.batch.add(text, key, time, room)) {
        const batch = new TextBatch({ buffer: this.#spare.pop(), headers })
        if (!batch.add(text, key, time, eventSizeMax)) {
          onTooLarge(event)
          continue
        }
        all.push((open = { events: [], batch, isRestamped: timestamp !== undefined }))
      }
      open.events.push(event)
    }
    return all
  }
  /** Nothing refers to the batch any more. */
  release({ batch }: Packed): void {
    if (this.#spare.length < spareMax) this.#spare.push(batch.buffer)
  }
}
