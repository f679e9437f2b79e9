/** An input: a source of events. */
import type { ProcessorContext } from '../processors/processor.ts'
import type { Host } from '../../../host/host.ts'
import type { Counts } from '../counts.ts'
import type { ShippedEvent } from '../event.ts'
import type { Span } from '../outputs/output.ts'
import type { Registry } from '../registry.ts'
import type { GeneralShape } from '../shaping.ts'

export interface InputContext extends ProcessorContext {
  readonly host: Host
  readonly counts: Counts
  readonly registry: Registry
  readonly stdin: AsyncIterable<Uint8Array>
  readonly general: GeneralShape
  /** The folder that relative paths begin at. */
  readonly workingDir: string
  /** Spans that an output needs again with the same limits. */
  readonly unfinished: readonly Span[]
}
/** `taken` runs when every output has accepted the events. Resolves when the buffer takes more. */
export type Ship = (events: readonly ShippedEvent[], span: Span, taken: () => Promise<void>) => Promise<void>
/** Whether there were events, events will come without new input, or neither. */
export type Activity = 'busy' | 'soon' | 'idle'

export interface Input {
  readonly scanMs: number
  /** The bytes that disappeared from files before they were read. */
  readonly lostSize?: number
  /** Looks for files that are new, renamed or deleted. */
  scan(): Promise<void>
  read(ship: Ship, room: { chunk: Buffer }): Promise<Activity>
  close(): Promise<void>
}
