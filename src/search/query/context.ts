/** The information that the compilation of a query needs: the index, its fields, and the segments to search. */
import type { Json } from '../body/json-text.ts'
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import type { Bits } from '../engine/bits.ts'
import type { Searcher, SegmentView } from '../engine/searcher.ts'
import { ordinalOf } from '../engine/terms.ts'
import type { Field } from '../mapping/field.ts'
import { isPattern, wildcard } from '../body/names.ts'
import type { Index } from '../indices/searchable-index.ts'
import type { Matches, Query } from './matches.ts'
import { statisticsOf, type FieldStatistics } from './scoring.ts'
import { ClauseCount } from '../body/clause-count.ts'

/** A query inside twenty others: deeper ones are refused, as `indices.query.bool.max_nested_depth` does. */
const depthMax = 21

export class QueryContext {
  readonly index: Index
  readonly searcher: Searcher
  readonly now: number
  /** The text of the request, for the position in error messages. */
  readonly requestText: string
  readonly allowsExpensive: boolean
  /** False if no part of the request reads scores. All are 0 then: computing them would read the words of every segment. */
  readonly isScored: boolean
  /** Reads the document of a `terms` lookup. */
  readonly lookup: (index: string, id: string, routing?: string) => unknown
  readonly #statistics = new Map<string, FieldStatistics>()
  readonly #compile: (json: unknown, context: QueryContext) => Query
  /** The path of the nested query that is being compiled. */
  nestedPath: string | undefined
  /** Queries with a `_name`, for `matched_queries`. */
  readonly named = new Map<string, Query>()
  /** The requests for `inner_hits`, by name. */
  readonly innerHits = new Map<string, { path: string; query: Query; options: Json }>()
  /** The filter of the aliases by which the request names the index. */
  aliasFilter: unknown
  /** The whole query, for highlighting. */
  topQuery: Query | undefined
  readonly #found = new WeakMap<Query, Map<SegmentView, Matches>>()
  readonly #filters = new Map<unknown, { query: Query; bits: Map<SegmentView, Bits> }>()
  /** Those of the outermost query that is being compiled. */
  clauses = new ClauseCount()
  #depth = 0

  constructor(parts: {
    index: Index
    searcher: Searcher
    now: number
    requestText?: string
    allowsExpensive?: boolean
    isScored?: boolean
    lookup?: QueryContext['lookup']
    compile: (json: unknown, context: QueryContext) => Query
  }) {
    this.index = parts.index
    this.searcher = parts.searcher
    this.now = parts.now
    this.requestText = parts.requestText ?? ''
    this.allowsExpensive = parts.allowsExpensive ?? true
    this.isScored = parts.isScored ?? true
    this.lookup = parts.lookup ?? (() => undefined)
    this.#compile = parts.compile
  }

  compile(json: unknown): Query {
    if (this.#depth === 0) this.clauses = new ClauseCount()
    if (++this.#depth > depthMax)
      throw illegalArgument(
        `The nested depth of the query exceeds the maximum nested depth for bool queries set in [indices.query.bool.max_nested_depth]`,
      )
    const query = this.#compile(json, this)
    this.#depth--
    return query
  }
  /** Runs a query at most once for each segment. */
  found(query: Query, view: SegmentView): Matches {
    let byView = this.#found.get(query)
    if (!byView) this.#found.set(query, (byView = new Map()))
    let found = byView.get(view)
    if (!found) byView.set(view, (found = query.run(view)))
    return found
  }
  /** The documents that a filter of the request matches. Each bucket asks again, so it runs at most once for each segment. */
  filtered(json: unknown, view: SegmentView): Bits {
    let filter = this.#filters.get(json)
    if (!filter) this.#filters.set(json, (filter = { query: this.compile(json), bits: new Map() }))
    let bits = filter.bits.get(view)
    if (!bits) filter.bits.set(view, (bits = filter.query.run(view).bits))
    return bits
  }
  field(path: string): Field | undefined {
    return this.index.mapping.field(path)
  }
  statistics(path: string): FieldStatistics {
    let statistics = this.#statistics.get(path)
    if (!statistics) this.#statistics.set(path, (statistics = statisticsOf(this.searcher, path)))
    return statistics
  }
  /** The number of documents with a term. */
  frequency(path: string, term: string): number {
    let count = 0
    for (const { segment } of this.searcher.views) {
      const part = segment.part(path)
      if (!part || part.kind === 'numbers') continue
      const ordinal = ordinalOf(part.terms, term)
      if (ordinal >= 0) count += part.counts[ordinal]
    }
    return count
  }
  /** The fields for text without a field name: all that such a text can search. */
  defaultFields(): string[] {
    const given = this.index.settings['index.query.default_field']
    const patterns = given === undefined || given === null ? ['*'] : [given].flat()
    if (!patterns.includes('*')) return patterns
    return [...this.index.mapping.fields].filter((field) => isForText(field)).map(({ path }) => path)
  }
  /** Names and patterns, each with an optional `^boost`. */
  expand(names: readonly string[]): Map<string, number> {
    const found = new Map<string, number>()
    for (const name of names) {
      const caret = name.lastIndexOf('^')
      const path = caret === -1 ? name : name.slice(0, caret)
      const boost = caret === -1 ? 1 : Number(name.slice(caret + 1))
      if (path === '*') for (const each of this.defaultFields()) found.set(each, boost)
      else if (isPattern(path)) {
        const pattern = wildcard(path)
        for (const field of this.index.mapping.fields) if (isForText(field) && pattern.test(field.path)) found.set(field.path, boost)
      } else found.set(path, (found.get(path) ?? 1) * boost)
    }
    return found
  }
}
const isForText = (field: Field): boolean =>
  field.params.isHidden !== true &&
  field.storage !== 'none' &&
  field.storage !== 'pairs' &&
  field.isSearchable &&
  field.type !== 'completion'

/** Reads `{field: {…}}` or `{field: value}`. `shorthand` is the member to which a bare value belongs. */
export function fieldBody(kind: string, body: unknown, shorthand: string): { path: string; options: Json } {
  if (body === null || typeof body !== 'object' || Array.isArray(body))
    throw parsingError(`[${kind}] query malformed, no start_object after query name`)
  const entries = Object.entries(body as Json).filter(([key]) => key !== 'boost' && key !== '_name')
  const rest = Object.fromEntries(Object.entries(body as Json).filter(([key]) => key === 'boost' || key === '_name'))
  if (entries.length === 0) throw illegalArgument('field name is null or empty')
  if (entries.length > 1)
    throw parsingError(`[${kind}] query doesn't support multiple fields, found [${entries[0][0]}] and [${entries[1][0]}]`)
  const [path, value] = entries[0]
  if (Array.isArray(value)) throw parsingError(`[${kind}] unknown token [START_ARRAY] after [${path}]`)
  const options = value !== null && typeof value === 'object' ? (value as Json) : { [shorthand]: value }
  return { path, options: { ...rest, ...options } }
}
export function checkOptions(kind: string, options: Json, known: string): void {
  const names = known.split(' ')
  for (const key of Object.keys(options))
    if (!names.includes(key) && key !== 'boost' && key !== '_name') throw parsingError(`[${kind}] query does not support [${key}]`)
}
/** The fields that a query names. Undefined means the default fields, and so does an empty list in the query. */
export function fieldsOf({ fields = [] }: Json): string[] | undefined {
  const named = [fields].flat() as string[]
  return named.length === 0 ? undefined : named
}
export const boostOf = (options: Json): number => (options.boost === undefined ? 1 : Number(options.boost))
export { SearchError }
