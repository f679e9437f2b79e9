/** The interfaces of inputs and outputs, and the services that they receive. */
import type { Datagrams, Host, Watchdog } from '../../host/host.ts'
import type { HttpClient } from '../../host/http.ts'
import type { DeadLetters, Refused } from './dead-letters.ts'
import type { Deliver } from './deliver.ts'
import type { Event, Fields } from './event/event.ts'
import type { PipelineContext } from './filter.ts'
import type { PipelineAddresses } from './pipeline-addresses.ts'
import type { Settings } from './settings.ts'

/** The services of the program. */
export interface PluginIo extends PipelineContext {
  readonly host: Host
  readonly http: HttpClient
  readonly datagrams: Datagrams
  /** Returns the absolute paths of the matching files. */
  readonly glob: (pattern: string) => Promise<readonly string[]>
  readonly stdin: AsyncIterable<Uint8Array>
  /** Resolves when the text is written, so that the pipeline waits for a slow reader. */
  readonly stdout: (text: string) => void | Promise<void>
  readonly deadLetters: DeadLetters
  /** The folder for positions and similar files. */
  readonly dataDir: string
  /** Connects the pipelines of one program. */
  readonly addresses: PipelineAddresses
  /** Runs synchronous work. Returns false if it took longer than `limitMs` and was stopped. */
  readonly watchdog: Watchdog
}
/** The services of a plugin in a running pipeline. Every event that it does not pass on goes through one of these. */
export interface CountingIo extends PluginIo {
  /** Stores events that the destination refuses for good among the dead letters. Resolves when they are on disk. */
  readonly refused: (refused: readonly Refused[]) => Promise<void>
  /** Counts events that are lost. The caller names them in the log. */
  readonly dropped: (count: number) => void
}
type MakeEvent = (fields: Fields) => Event
export interface Input {
  /** Resolves when the input has no more events, or after `stop`. */
  run(deliver: Deliver): Promise<void>
  stop(): void
  /** Whether the source can read undelivered events again after a restart. Such an input needs no persisted queue. */
  readonly keepsPosition?: boolean
}
export interface Output {
  /** Resolves when the events are stored in the destination or among the dead letters. */
  write(events: readonly Event[]): Promise<void>
  close(): Promise<void>
  /** Ends repeated attempts: `write` rejects. */
  giveUp?(): void
}
export type InputFactory = (settings: Settings, io: CountingIo, make: MakeEvent) => Input
export type OutputFactory = (settings: Settings, io: CountingIo) => Output
