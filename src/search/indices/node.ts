/** The state of one server, which all routes use. */
import type { Clock, Disk, Logger, Random, Timers, Watchdog } from '../../host/host.ts'
import type { FlatSettings } from './index-settings.ts'
import { Indices } from './indices.ts'
import type { Index } from './searchable-index.ts'
import { ClusterMetadata } from './cluster-metadata.ts'
import { DataStreams } from './data-streams.ts'
import { Templates } from './templates/templates.ts'

/** The release whose responses this server imitates. Clients and shippers choose their requests by it. */
export const version = '7.17.29'

const idBytes = 15

export interface NodeParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly watchdog: Watchdog
  /** Without a disk and a folder, everything stays in memory. */
  readonly disk?: Disk
  readonly folder?: string
  readonly name?: string
  readonly clusterName?: string
  readonly processId?: number
}

export class SearchNode {
  readonly parts: NodeParts
  readonly clock: Clock
  readonly name: string
  /** Both ids are new, or those of an earlier run in the same folder. */
  id: string
  readonly clusterName: string
  clusterUuid: string
  readonly startedMs: number
  readonly indices: Indices
  /** Ingest pipelines by name. */
  readonly pipelines = new Map<string, Readonly<Record<string, unknown>>>()
  /** The results of the last requests with `wait_for_completion=false`, by the id of their task. */
  readonly tasks = new Map<string, unknown>()
  #lastWrite: Promise<void> = Promise.resolve()
  #idPool: Buffer = Buffer.alloc(0)
  #idAt = 0
  readonly templates = new Templates()
  readonly dataStreams: DataStreams
  readonly metadata: ClusterMetadata
  readonly version = version
  /** `HOST:PORT` of the HTTP API, while it is listening. */
  address = '127.0.0.1:9200'

  /** The settings that `_cluster/settings` changes, by full name. Transient settings are preferred. */
  readonly clusterSettings: { persistent: FlatSettings; transient: FlatSettings } = { persistent: {}, transient: {} }

  constructor(parts: NodeParts) {
    this.parts = parts
    this.clock = parts.clock
    this.name = parts.name ?? 'ottla'
    this.clusterName = parts.clusterName ?? 'ottla'
    this.id = this.newUuid()
    this.clusterUuid = this.newUuid()
    this.startedMs = parts.clock.now()
    this.indices = new Indices(this)
    this.dataStreams = new DataStreams(this)
    this.metadata = new ClusterMetadata(this)
    this.indices.templateFor = (name) => this.templates.definitionFor(name)
  }

  /** Loads the files of an earlier run in the folder. */
  async load(): Promise<void> {
    await this.indices.load()
  }
  async stop(): Promise<void> {
    await this.indices.saved(true)
  }
  /** Notices free space, syncs indices with `translog.durability: async`, and removes empty slices. Call it every few seconds. */
  async maintain(): Promise<void> {
    await this.indices.commits.admit(0)
    await this.indices.saved(false)
  }
  /** 22 characters, in the form of Elasticsearch's ids. */
  newUuid(): string {
    return this.parts.random.bytes(16).toString('base64url')
  }
  /** An id of 20 characters for a document without one. */
  newId(): string {
    if (this.#idAt + idBytes > this.#idPool.length) {
      this.#idPool = this.parts.random.bytes(idBytes * 256)
      this.#idAt = 0
    }
    this.#idAt += idBytes
    return this.#idPool.toString('base64url', this.#idAt - idBytes, this.#idAt)
  }
  /** Runs one write after the other. If two took turns, both would wait for the disk at the same time. */
  async inTurn<T>(write: () => Promise<T>): Promise<T> {
    const own = this.#lastWrite.then(write)
    this.#lastWrite = own.then(
      () => undefined,
      () => undefined,
    )
    return own
  }
  /** Lets other requests continue. */
  pause(): Promise<void> {
    return new Promise((done) => this.parts.timers.endOfTurn(done))
  }
  clusterSetting(name: string): string | undefined {
    const value = this.clusterSettings.transient[name] ?? this.clusterSettings.persistent[name]
    return value === undefined || value === null ? undefined : String(value)
  }
  index(name: string): Index | undefined {
    return this.indices.byName.get(name)
  }
}
