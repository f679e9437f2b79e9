/** An index: its settings, mapping, aliases and documents. */
import type { Watchdog } from '../../host/host.ts'
import { durationMsIn } from '../../text/durations.ts'
import { Analyzers, type AnalysisSettings } from '../analysis/analyzers.ts'
import type { StandardTokenizer } from '../analysis/standard-tokenizer.ts'
import { SearchError } from '../body/errors.ts'
import type { DateFormats } from '../dates/date-format.ts'
import { Documents } from '../engine/documents.ts'
import type { IndexStorage } from '../engine/storage.ts'
import type { TermNumbers } from '../engine/term-numbers.ts'
import { nestedSettings, type FlatSettings } from './index-settings.ts'
import { DocumentParser } from '../mapping/document-parser.ts'
import { Mapping } from '../mapping/mapping.ts'

/** An alias of an index. */
export interface Alias {
  filter?: unknown
  index_routing?: string
  search_routing?: string
  is_write_index?: boolean
  is_hidden?: boolean
}
/** Shared by all indices of a server. */
export interface IndexTools {
  readonly tokenizer: StandardTokenizer
  readonly formats: DateFormats
  readonly now: () => number
  readonly termNumbers: TermNumbers
  readonly watchdog: Watchdog
  /** Why the disk takes no documents. */
  diskFailure(): Error | undefined
}

const refreshMsDefault = 1000

const analysisOf = (settings: FlatSettings): AnalysisSettings =>
  (nestedSettings(settings).index as { analysis?: AnalysisSettings } | undefined)?.analysis ?? {}

export class Index {
  readonly name: string
  readonly uuid: string
  readonly createdMs: number
  readonly settings: FlatSettings
  readonly aliases = new Map<string, Alias>()
  readonly analyzers: Analyzers
  readonly mapping: Mapping
  readonly documents: Documents
  readonly tools: IndexTools
  isClosed = false
  /** Counters since the start, for `_stats`. */
  readonly counts = { indexed: 0, failed: 0, deleted: 0, gets: 0, found: 0, searches: 0, cacheable: 0 }
  /** The content of `index.json`. */
  savedText = ''
  savedGeneration = -1
  /** The name of the data stream that this index belongs to. */
  dataStream: string | undefined
  /** Why the documents could not be read. The index has none then. */
  unreadable: Error | undefined
  #isRestoring = false

  constructor(parts: {
    name: string
    uuid: string
    createdMs: number
    settings: FlatSettings
    tools: IndexTools
    storage?: IndexStorage | undefined
  }) {
    this.name = parts.name
    this.uuid = parts.uuid
    this.createdMs = parts.createdMs
    this.settings = parts.settings
    this.tools = parts.tools
    const { tokenizer, formats, now, watchdog } = parts.tools
    this.analyzers = new Analyzers(analysisOf(parts.settings), tokenizer, watchdog)
    const limit = (name: string, otherwise: number): number =>
      this.#isRestoring ? Infinity : this.number(`mapping.${name}.limit`, otherwise)
    this.mapping = new Mapping(this.analyzers, formats, () => ({
      totalFields: limit('total_fields', 1000),
      depth: limit('depth', 20),
      nestedFields: limit('nested_fields', 50),
      fieldNameLength: limit('field_name_length', Infinity),
      nestedObjects: limit('nested_objects', 10_000),
    }))
    this.documents = new Documents({
      name: this.name,
      uuid: this.uuid,
      tokenizer,
      parser: new DocumentParser(this.mapping, formats, { ignoresMalformed: this.setting('mapping.ignore_malformed') === 'true' }),
      now,
      storage: parts.storage,
    })
  }

  /** Takes a mapping that was accepted before. The limits may have been lowered since. */
  restoreMapping(json: unknown): void {
    this.#isRestoring = true
    try {
      this.mapping.merge(json, true)
    } finally {
      this.#isRestoring = false
    }
  }
  /** Gives the fields the analyzers of these settings. Throws, and changes nothing, if a field would lose its analyzer. */
  useAnalysis(settings: FlatSettings): void {
    this.analyzers.define(analysisOf(settings))
    try {
      this.restoreMapping(this.mapping.toJson())
    } catch (error) {
      this.analyzers.define(analysisOf(this.settings))
      throw error
    }
  }

  /** Why the index takes no documents at present. */
  get writeFailure(): Error | undefined {
    return this.tools.diskFailure() ?? this.documents.files?.failure
  }
  checkReadable(): void {
    if (!this.unreadable) return
    const reason = `index [${this.name}] cannot be read: ${this.unreadable.message}. Remove the cause, or delete the index`
    throw new SearchError(503, 'no_shard_available_action_exception', reason, { index_uuid: this.uuid, index: this.name })
  }
  get isDurable(): boolean {
    return this.setting('translog.durability')?.toLowerCase() !== 'async'
  }
  /** A setting below `index.`. */
  setting(name: string): string | undefined {
    const value = this.settings[`index.${name}`]
    return value === null || value === undefined ? undefined : String(value)
  }
  number(name: string, otherwise: number): number {
    const value = this.setting(name)
    return value === undefined ? otherwise : Number(value)
  }
  /** Writes become visible to searches after at most one refresh interval. */
  refreshForSearch(): void {
    const interval = this.setting('refresh_interval') ?? `${refreshMsDefault}ms`
    const ms = durationMsIn(interval, /^(\d+)(ms|s|m|h)?$/)
    if (ms !== undefined && this.documents.isDirty && this.tools.now() - this.documents.refreshedMs >= ms) this.documents.refresh()
  }
}
