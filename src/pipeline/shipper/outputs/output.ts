/** The interface of an output, and the services that it receives. */
import type { Host } from '../../../host/host.ts'
import type { HttpClient } from '../../../host/http.ts'
import type { Counts } from '../counts.ts'
import type { Fields, ShippedEvent } from '../event.ts'
import type { Section } from '../settings.ts'

/**
 * The bytes of a file from which events were made. A new file has another `id`, and a file that was truncated and rewritten another
 * `since`.
 */
export interface Span {
  readonly file: string
  readonly since: number
  readonly from: number
  readonly to: number
  /** The path, for messages. */
  readonly path: string
}
export interface Output {
  /** Reads the files that the output left in the data folder. `test config` does not call it. */
  open?(): Promise<void>
  /** The reason why the output cannot write an event, if there is one. Such an event is dropped before `write`. */
  readonly faultOf?: ((event: ShippedEvent) => string | undefined) | undefined
  /** Resolves when the output has stored the events, or has reported to `counts` those that it never can. */
  write(events: readonly ShippedEvent[], span: Span): Promise<void>
  /**
   * The spans that were being sent when the program ended. They are read again first, with the same limits, so that the output can
   * recognize events that it has sent already.
   */
  readonly unfinished?: readonly Span[]
  /** Every output has accepted the events. The next save of the positions includes them. */
  settled?(span: Span): void
  /** The positions were saved. `isLast`: no span was settled since the save began. */
  saved?(isLast: boolean): void
  /** For `test output`: returns one line for each check. Rejects with the reason if the output cannot be reached. */
  check?(): Promise<string[]>
  close(): Promise<void>
}
export interface OutputContext {
  readonly host: Host
  readonly http: HttpClient
  readonly stdout: (text: string) => void
  readonly dataDir: string
  /** The shipper's part of `@metadata`. */
  readonly metadata: Fields
  /** `agent` of every event. */
  readonly agent: Fields
  readonly counts: Counts
}
export type OutputFactory = (settings: Section, context: OutputContext) => Output
