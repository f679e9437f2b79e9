/** What all logs of a broker share: the host, open files, buffers and the limit on concurrent flushes. */
import type { Host } from '../../host/host.ts'
import type { LargeReads } from './large-reads.ts'
import type { OpenFiles } from './open-files.ts'
import type { RecentMemory } from './recent-batches.ts'
import type { SyncWrites } from './sync-writes.ts'

export interface TruncatedLog {
  readonly topic: string
  readonly partition: number
  readonly logDir: string
  readonly logStartOffset: number
  readonly recoveryPoint: number
  readonly highWatermark: number
}
export interface LogContext {
  host: Host
  files: OpenFiles
  recent: RecentMemory
  syncs: SyncGate
  syncWrites: SyncWrites
  /** The small appends of a turn are joined here for one write. */
  writeBuffer: Buffer
  largeReads: LargeReads
  /** The state of producers that were idle for this long is dropped (`producer.id.expiration.ms`). */
  readonly producerIdExpirationMs: number
  /** Runs `write` at the end of this turn of the event loop; with `isFirst` before the others. */
  writeAtEndOfTurn(write: () => void, isFirst: boolean): void
  /** Makes the checkpoints fit a log that has lost records at its end. */
  truncated(log: TruncatedLog): Promise<void>
  /** Takes the log directory offline. */
  directoryFailed(logDir: string, failure: Error): void
}

/** Limits concurrent flushes: a device handles few at a time, and each occupies a thread that reads could use. */
export class SyncGate {
  readonly #countMax: number
  readonly #waiting: (() => void)[] = []
  #running = 0
  constructor(countMax = 2) {
    this.#countMax = countMax
  }
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#countMax) await new Promise<void>((go) => this.#waiting.push(go))
    else this.#running++
    try {
      return await work()
    } finally {
      const next = this.#waiting.shift()
      if (next) next()
      else this.#running--
    }
  }
}
