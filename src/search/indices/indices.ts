/** All indices of a server, and the resolution of names, lists and patterns in requests. */
import type { Clock } from '../../host/host.ts'
import { illegalArgument, indexNotFound, SearchError } from '../body/errors.ts'
import type { ApiRequest } from '../body/request.ts'
import { Analyzers } from '../analysis/analyzers.ts'
import { StandardTokenizer } from '../analysis/standard-tokenizer.ts'
import { Commits } from './commits.ts'
import { DiskSpace } from './disk-space.ts'
import { parseDateMath } from '../dates/date-math.ts'
import { DateFormats } from '../dates/date-format.ts'
import { TermNumbers } from '../engine/term-numbers.ts'
import { IndexFiles, type IndexFilesParts, type Metadata } from './index-files.ts'
import { flatSettings } from './index-settings.ts'
import { isPattern, listOf, matches, wildcard } from '../body/names.ts'
import { Index, type Alias, type IndexTools } from './searchable-index.ts'
import { TimeZones } from '../../text/time-zones.ts'
import { mergeMappings } from './templates/merge.ts'
import { readTemplateBody } from './templates/templates.ts'

/** The definition of an index in a template or in the request that creates it. */
export interface IndexDefinition {
  settings?: unknown
  mappings?: unknown
  aliases?: Record<string, Alias>
}

/** `ignore_unavailable`, `allow_no_indices` and `expand_wildcards` of a request. */
interface Expansion {
  ignoreUnavailable: boolean
  allowNoIndices: boolean
  open: boolean
  closed: boolean
  hidden: boolean
  /** A closed index may be named, even if patterns leave it out. */
  namesClosed?: boolean
}
const lenient: Expansion = { ignoreUnavailable: false, allowNoIndices: true, open: true, closed: false, hidden: false }

export function expansionOf(request: ApiRequest, defaults: Partial<Expansion> = {}): Expansion {
  const expansion = { ...lenient, ...defaults }
  expansion.ignoreUnavailable = request.flag('ignore_unavailable', expansion.ignoreUnavailable)
  expansion.allowNoIndices = request.flag('allow_no_indices', expansion.allowNoIndices)
  const wildcards = request.text('expand_wildcards')
  if (wildcards !== undefined) {
    expansion.open = expansion.closed = expansion.hidden = false
    for (const state of listOf(wildcards)) {
      if (state === 'all') expansion.open = expansion.closed = expansion.hidden = true
      else if (state === 'open' || state === 'closed' || state === 'hidden') expansion[state] = true
      else if (state !== 'none') throw illegalArgument(`No valid expand wildcard value [${state}]`)
    }
    if (expansion.hidden && !expansion.closed && !expansion.open && !wildcards.includes('none')) expansion.open = true
  }
  return expansion
}

/** The server that the indices belong to. */
interface Server {
  readonly clock: Clock
  /** Without a disk and a folder, everything stays in memory. */
  readonly parts: Partial<IndexFilesParts> & Pick<IndexFilesParts, 'logger'> & Pick<IndexTools, 'watchdog'>
  newUuid(): string
  clusterSetting(name: string): string | undefined
  readonly metadata: Metadata
  readonly dataStreams: {
    /** The template that defines a data stream of this name, if there is one. */
    templateOf(name: string): string | undefined
    forWriting(name: string): Index | undefined
    isHidden(name: string): boolean | undefined
    leave(index: Index): void
  }
}

export class Indices {
  readonly byName = new Map<string, Index>()
  readonly #server: Server
  readonly #files: IndexFiles | undefined
  /** Every change goes through it. */
  readonly commits: Commits
  readonly tools: IndexTools
  /** The defaults for requests without an index name. */
  readonly analyzers: Analyzers
  /** Returns the definition that matching templates give a new index. */
  templateFor: (name: string) => IndexDefinition = () => ({})

  constructor(server: Server) {
    this.#server = server
    const { disk, folder, logger } = server.parts
    const parts = disk && folder !== undefined ? { disk, folder, logger } : undefined
    const space = parts && new DiskSpace({ ...parts, setting: (name) => server.clusterSetting(name) })
    this.tools = {
      tokenizer: new StandardTokenizer(),
      formats: new DateFormats(new TimeZones()),
      now: () => server.clock.now(),
      termNumbers: new TermNumbers(),
      watchdog: server.parts.watchdog,
      diskFailure: () => space?.failure,
    }
    this.#files = parts && new IndexFiles(parts, { byName: this.byName, tools: this.tools, metadata: () => server.metadata })
    this.commits = new Commits(space && { files: this.#files!, space })
    this.analyzers = new Analyzers({}, this.tools.tokenizer, this.tools.watchdog)
  }

  /** Throws if the name is invalid or already in use. */
  checkNew(name: string): void {
    checkIndexName(name)
    const old = this.byName.get(name)
    if (old)
      throw new SearchError(400, 'resource_already_exists_exception', `index [${name}/${old.uuid}] already exists`, {
        index_uuid: old.uuid,
        index: name,
      })
  }
  /** `given` may have date math. The index of a data stream gets the template that matches `streamName`. */
  create(given: string, definition: IndexDefinition = {}, streamName?: string): Index {
    const name = this.dated(given)
    const templateName = streamName ?? name
    this.checkNew(name)
    const stream = templateName === name && this.#server.dataStreams.templateOf(name)
    if (stream)
      throw illegalArgument(
        `cannot create index with name [${name}], because it matches with template [${stream}] that creates data streams only, use create data stream api instead`,
      )
    const { settings, mappings, aliases } = readTemplateBody(definition)
    const template = this.templateFor(templateName)
    const uuid = this.#server.newUuid()
    const index = new Index({
      name,
      uuid,
      createdMs: this.#server.clock.now(),
      settings: {
        'index.number_of_shards': '1',
        'index.number_of_replicas': '1',
        'index.routing.allocation.include._tier_preference': 'data_content',
        ...flatSettings(template.settings),
        ...settings,
        ...(given !== name && { 'index.provided_name': given }),
      },
      tools: this.tools,
      storage: this.#files?.storage(uuid),
    })
    index.mapping.merge(mergeMappings(template.mappings as Record<string, unknown>, mappings), true)
    for (const [alias, options] of Object.entries({ ...template.aliases, ...aliases }))
      index.aliases.set(alias.replaceAll('{index}', name), options)
    this.byName.set(name, index)
    return index
  }
  /** Deletes an index that the request names itself. The write index of a data stream cannot be deleted. */
  remove(index: Index): void {
    this.#server.dataStreams.leave(index)
    this.delete(index)
  }
  delete(index: Index): void {
    this.byName.delete(index.name)
    this.#files?.remove(index)
  }
  /** Loads the files of an earlier run, `cluster.json` among them. */
  async load(): Promise<void> {
    await this.#files?.load()
    await this.commits.admit(0)
  }
  /** Resolves when all writes so far are in their final files. `hasNewFacts`: settings and aliases may have changed, too. */
  async saved(hasNewFacts: boolean): Promise<void> {
    await this.commits.flush(hasNewFacts)
  }
  /** The index for a new document. It is created if it does not exist. */
  forWriting(given: string): Index {
    const name = this.dated(given)
    const index = this.byName.get(name)
    if (index) return index
    const behind = this.withAlias(name)
    if (behind.length > 0) {
      const writable = behind.length === 1 ? behind : behind.filter((one) => one.aliases.get(name)?.is_write_index)
      if (writable.length === 1 && writable[0].aliases.get(name)?.is_write_index !== false) return writable[0]
      throw illegalArgument(
        `no write index is defined for alias [${name}]. The write index may be explicitly disabled using is_write_index=false or the alias points to multiple indices without one being designated as a write index`,
      )
    }
    return this.#server.dataStreams.forWriting(name) ?? this.create(name)
  }
  withAlias(name: string): Index[] {
    return [...this.byName.values()].filter((index) => index.aliases.has(name))
  }

  /** The indices with this name, alias or data stream. */
  withName(name: string): Index[] {
    const index = this.byName.get(name)
    return index ? [index] : [...this.byName.values()].filter((one) => one.dataStream === name || one.aliases.has(name))
  }

  /** The indices that `expression` matches, without duplicates: names, aliases, patterns, `-` to exclude, `_all`. */
  resolve(expression: string | readonly string[] | undefined, expansion: Expansion = lenient): Index[] {
    const requested = listOf(expression).map((name) => this.dated(name))
    const names = requested.length === 0 || (requested.length === 1 && requested[0] === '_all') ? ['*'] : requested
    const found = new Set<Index>()
    let hadPattern = false
    for (const name of names) {
      if (hadPattern && name.startsWith('-')) {
        for (const index of found) if (this.#answersTo(index, name.slice(1))) found.delete(index)
      } else if (isPattern(name)) {
        hadPattern = true
        for (const index of this.byName.values())
          if (this.#answersTo(index, name) && this.#isExpandable(index, name, expansion)) found.add(index)
      } else {
        const indices = this.withName(name)
        if (indices.length === 0) {
          if (name.startsWith('_')) checkIndexName(name)
          if (!expansion.ignoreUnavailable) throw indexNotFound(name)
        }
        for (const one of indices) {
          if (one.isClosed && !expansion.closed && !expansion.namesClosed) {
            if (expansion.ignoreUnavailable) continue
            throw new SearchError(400, 'index_closed_exception', 'closed', { index_uuid: one.uuid, index: one.name })
          }
          found.add(one)
        }
      }
    }
    if (found.size === 0 && !expansion.allowNoIndices) throw indexNotFound(requested.join(',') || '_all')
    return [...found]
  }

  /** Resolves date math in names: `<logs-{now/d}>`, or with a format `{now/M{yyyy.MM}}`. */
  dated(name: string): string {
    if (!name.startsWith('<') || !name.endsWith('>')) return name
    const { formats } = this.tools
    return name
      .slice(1, -1)
      .replace(/\{(now[^{}]*)(?:\{([^{}|]*)(?:\|([^{}]*))?\})?\}/g, (_, maths: string, pattern = 'yyyy.MM.dd', zone?: string) => {
        const { ms } = parseDateMath(formats, formats.get('strict_date_optional_time'), maths, { now: this.#server.clock.now(), zone })
        return formats.get(pattern as string).format(ms, zone)
      })
  }
  #answersTo(index: Index, name: string): boolean {
    if (!isPattern(name)) return index.name === name || index.dataStream === name || index.aliases.has(name)
    const pattern = wildcard(name)
    return (
      pattern.test(index.name) ||
      (index.dataStream !== undefined && pattern.test(index.dataStream)) ||
      [...index.aliases.keys()].some((alias) => pattern.test(alias))
    )
  }
  #isExpandable(index: Index, pattern: string, expansion: Expansion): boolean {
    if (index.isClosed ? !expansion.closed : !expansion.open) return false
    if (index.settings['index.hidden'] !== 'true' || expansion.hidden) return true
    if (pattern.startsWith('.') && [index.name, ...index.aliases.keys()].some((name) => name.startsWith('.'))) return true
    const { dataStream } = index
    return dataStream !== undefined && this.#server.dataStreams.isHidden(dataStream) === false && matches(pattern, dataStream)
  }
}

export function checkIndexName(name: string): void {
  const invalid = (why: string): SearchError =>
    new SearchError(400, 'invalid_index_name_exception', `Invalid index name [${name}], ${why}`, { index_uuid: '_na_', index: name })
  if (name === '' || name === '.' || name === '..') throw invalid(`must not be '.' or '..'`)
  if (/[\\/*?"<>| ,]/.test(name)) throw invalid('must not contain the following characters [ , ", *, \\, <, |, ,, >, /, ?]')
  if (name.includes('#')) throw invalid(`must not contain '#'`)
  if (name.includes(':')) throw invalid(`must not contain ':'`)
  if (/^[_+-]/.test(name))
    throw invalid(`must not start with '_', '-', or '+'`.replace(`'_', '-', or '+'`, name.startsWith('_') ? `'_'.` : `'_', '-', or '+'`))
  if (name !== name.toLowerCase()) throw invalid('must be lowercase')
  if (Buffer.byteLength(name) > 255) throw invalid(`index name is too long, (${Buffer.byteLength(name)} > 255)`)
}
