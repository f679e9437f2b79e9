/** Reads the options of a search from its body and its parameters. */
import { contentError, illegalArgument, invalidRequest, parsingError } from '../body/errors.ts'
import { placeOfKey } from '../body/json-position.ts'
import type { ApiRequest } from '../body/request.ts'
import type { Json } from '../body/json-text.ts'
import { fieldRequests, type FieldRequest } from './shown-fields.ts'
import { sortOrders, sortText, type SortOrder } from './sort.ts'
import { requestedSource, sourceFilterOf, wholeSource, type SourceFilter } from './source-filter.ts'
import { listOf } from '../body/names.ts'
import { searchShape } from '../body/body-shapes.ts'

export interface SearchRequest {
  readonly text: string
  readonly query: unknown
  readonly postFilter: unknown
  readonly from: number
  readonly size: number
  readonly sort: readonly SortOrder[]
  readonly searchAfter: readonly unknown[] | undefined
  readonly source: SourceFilter
  readonly fields: readonly FieldRequest[]
  readonly docvalueFields: readonly FieldRequest[]
  readonly storedFields: readonly string[] | undefined
  readonly highlight: Json | undefined
  readonly aggregations: Json | undefined
  /** The number of hits that are counted exactly. Infinity: all, −1: none. */
  readonly trackTotal: number
  readonly tracksScores: boolean
  readonly minScore: number | undefined
  readonly terminateAfter: number
  readonly version: boolean
  readonly seqNo: boolean
  readonly explain: boolean
  readonly profile: boolean
  readonly collapse: Json | undefined
  readonly rescore: readonly Json[]
  readonly indicesBoost: readonly Json[]
  readonly slice: { id: number; max: number } | undefined
  readonly pit: { id: string; keepAlive: string | undefined } | undefined
  readonly suggest: Json | undefined
  readonly scriptFields: number
  /** Inner totals are numbers, as before version 7. */
  readonly totalAsInt: boolean
  readonly isPrefiltered: boolean
  /** Accepted without effect: Elasticsearch would cache the result. */
  readonly isCacheable: boolean
  readonly ignoresUnavailable: boolean
  /** Whether the other indices answer if one fails. */
  readonly allowsPartial: boolean
  readonly batchedReduceSize: number | undefined
}

const known = new Set([
  'query',
  'post_filter',
  'from',
  'size',
  'sort',
  'search_after',
  '_source',
  'fields',
  'docvalue_fields',
  'stored_fields',
  'highlight',
  'aggs',
  'aggregations',
  'track_total_hits',
  'track_scores',
  'min_score',
  'terminate_after',
  'version',
  'seq_no_primary_term',
  'explain',
  'collapse',
  'rescore',
  'indices_boost',
  'slice',
  'pit',
  'suggest',
  'timeout',
  'profile',
  'stats',
  'script_fields',
  'runtime_mappings',
  'ext',
  'include_named_queries_score',
])
/** By default, hits are only counted up to this number. */
export const trackTotalDefault = 10_000
const trackTotalOf = (value: unknown): number | undefined => {
  if (value === undefined || value === null) return undefined
  if (value === true || value === 'true') return Infinity
  if (value === false || value === 'false') return -1
  const count = Number(value)
  if (Number.isNaN(count) || count < -1)
    throw illegalArgument(`[track_total_hits] parameter must be positive or equals to -1, got ${String(value)}`)
  return count === -1 ? Infinity : count
}

/** `request` is missing for the searches of `_msearch`. */
export function searchRequest(body: Json, text: string, request?: ApiRequest): SearchRequest {
  searchShape(body, '')
  for (const key of Object.keys(body))
    if (!known.has(key)) {
      const { key: at, value } = placeOfKey(text, key)
      const kind =
        body[key] !== null && typeof body[key] === 'object'
          ? Array.isArray(body[key])
            ? 'START_ARRAY'
            : 'START_OBJECT'
          : typeof body[key] === 'string'
            ? 'VALUE_STRING'
            : 'VALUE_NUMBER'
      throw parsingError(`Unknown key for a ${kind} in [${key}].`, kind.startsWith('VALUE') ? at : value)
    }
  const from = request?.int('from') ?? Number(body.from ?? 0)
  const size = request?.int('size') ?? Number(body.size ?? 10)
  if (size < 0) throw illegalArgument(`[size] parameter cannot be negative, found [${size}]`)
  if (from < 0) throw illegalArgument(`[from] parameter cannot be negative, found [${from}]`)
  const sort = request?.text('sort') === undefined ? sortOrders(body.sort) : sortText(request.text('sort')!)
  const flag = (name: string, otherwise = false): boolean =>
    request?.flag(name, String(body[name] ?? otherwise) === 'true') ?? String(body[name] ?? otherwise) === 'true'
  const hasStored = body.stored_fields !== undefined || request?.text('stored_fields') !== undefined
  const stored = request?.text('stored_fields') === undefined ? listOf(body.stored_fields) : request.list('stored_fields')
  const given = (request && requestedSource(request)) ?? sourceFilterOf(body._source)
  const searchAfter = body.search_after === undefined ? undefined : ([body.search_after].flat() as unknown[])
  if (searchAfter && from > 0) throw invalidRequest('`from` parameter must be set to 0 when `search_after` is used')
  // With a point in time, the place of a hit follows its sort values.
  const hasTie = body.pit !== undefined && searchAfter?.length === sort.length + 1
  if (searchAfter && searchAfter.length !== sort.length && sort.length > 0 && !hasTie)
    throw illegalArgument(`search_after has ${searchAfter.length} value(s) but sort has ${sort.length}.`)
  if (searchAfter && sort.length === 0) throw illegalArgument('Sort must contain at least one field.')
  const collapse = body.collapse as Json | undefined
  if (collapse && body.rescore !== undefined) throw illegalArgument('cannot use `collapse` in conjunction with `rescore`')
  const inner = [collapse?.inner_hits ?? []].flat() as Json[]
  const second = inner.flatMap((one) => Object.keys((one.collapse ?? {}) as Json)).find((key) => key !== 'field')
  if (second !== undefined) {
    const place = placeOfKey(text, second).key
    const at = `[${place.line}:${place.col}]`
    throw contentError(
      `${at} [collapse] failed to parse field [inner_hits]`,
      contentError(`${at} [inner_hits] failed to parse field [collapse]`, parsingError('Invalid token in the inner collapse', place)),
    )
  }
  const slice = body.slice as { id: number; max: number } | undefined
  if (slice && slice.max <= 1) throw illegalArgument('max must be greater than 1')
  if (slice && slice.id >= slice.max) throw illegalArgument('max must be greater than id')
  return {
    text,
    query: body.query,
    postFilter: body.post_filter,
    from,
    size,
    sort,
    searchAfter,
    // `stored_fields` without `_source` excludes the source.
    source: given ?? (hasStored && !stored.includes('_source') ? { ...wholeSource, isShown: false } : wholeSource),
    fields: fieldRequests(body.fields, 'fields'),
    docvalueFields: [
      ...fieldRequests(body.docvalue_fields, 'docvalue_fields'),
      ...fieldRequests(request?.list('docvalue_fields'), 'docvalue_fields'),
    ],
    storedFields: hasStored ? stored : undefined,
    highlight: body.highlight as Json | undefined,
    aggregations: (body.aggs ?? body.aggregations) as Json | undefined,
    trackTotal: trackTotalOf(request?.text('track_total_hits')) ?? trackTotalOf(body.track_total_hits) ?? trackTotalDefault,
    tracksScores: flag('track_scores'),
    minScore: body.min_score === undefined ? undefined : Number(body.min_score),
    terminateAfter: request?.int('terminate_after') ?? Number(body.terminate_after ?? 0),
    version: flag('version'),
    seqNo: flag('seq_no_primary_term'),
    explain: flag('explain'),
    profile: String(body.profile) === 'true',
    collapse: body.collapse as Json | undefined,
    rescore: [body.rescore ?? []].flat() as Json[],
    indicesBoost: ([body.indices_boost ?? []].flat() as Json[]).flatMap((one) =>
      Object.entries(one).map(([name, boost]) => ({ name, boost })),
    ),
    slice,
    pit: body.pit as SearchRequest['pit'],
    suggest: body.suggest as Json | undefined,
    scriptFields: Object.keys((body.script_fields ?? {}) as Json).length,
    totalAsInt: request?.flag('rest_total_hits_as_int') ?? false,
    ignoresUnavailable: request?.flag('ignore_unavailable') ?? false,
    allowsPartial: request?.flag('allow_partial_search_results', true) ?? true,
    batchedReduceSize: request?.int('batched_reduce_size'),
    isCacheable: size === 0 && request?.text('request_cache') !== 'false',
    isPrefiltered: request?.text('pre_filter_shard_size') !== undefined,
  }
}
