/** `_search`, `_msearch`, `_count`, scrolls and points in time. */
import { writeJson } from '../../../text/json.ts'
import type { SearchNode } from '../../indices/node.ts'
import { expansionOf } from '../../indices/indices.ts'
import { listOf } from '../../body/names.ts'
import { compileQuery, queryContext } from '../../query/compile.ts'
import type { Json } from '../../body/json-text.ts'
import { hasBit } from '../../engine/bits.ts'
import { explained } from '../../hits/explanation.ts'
import { searchRequest, trackTotalDefault, type SearchRequest } from '../../hits/search-request.ts'
import { runSearch, type SearchOptions } from '../../results/search.ts'
import { isOfRequest } from '../../results/shard.ts'
import type { SearchContexts } from '../../results/search-contexts.ts'
import { targetsOf, type Target } from '../../results/targets.ts'
import { requestedSource, shownSource } from '../../hits/source-filter.ts'
import { checkBlock } from '../../indices/writes.ts'
import { parseBody } from '../../body/body.ts'
import { illegalArgument, indexNotFound, invalidRequest, parsingError, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { searchedShards } from '../shards.ts'

export function targetsFor(node: SearchNode, request: ApiRequest): Target[] {
  const requested = request.list('index')
  const indices = node.indices.resolve(requested, expansionOf(request))
  for (const index of indices) {
    checkBlock(index, 'read')
    if (index.isClosed) throw new SearchError(400, 'index_closed_exception', 'closed', { index_uuid: index.uuid, index: index.name })
  }
  return targetsOf(indices, requested)
}
/** `?q=` and its companions are a `query_string`. */
export function queryOfParams(request: ApiRequest): unknown {
  const query = request.text('q')
  if (query === undefined) return undefined
  const operator = request.text('default_operator')
  if (operator !== undefined && !/^(and|or)$/i.test(operator))
    throw illegalArgument(`Unsupported defaultOperator [${operator}], can either be [OR] or [AND]`)
  return {
    query_string: {
      query,
      ...(request.text('df') !== undefined && { default_field: request.text('df') }),
      ...(operator !== undefined && { default_operator: operator }),
      ...(request.text('analyzer') !== undefined && { analyzer: request.text('analyzer') }),
      ...(request.text('lenient') !== undefined && { lenient: request.flag('lenient') }),
      ...(request.text('analyze_wildcard') !== undefined && { analyze_wildcard: request.flag('analyze_wildcard') }),
    },
  }
}
function optionsOf(request: ApiRequest): SearchOptions {
  return { totalAsInt: request.flag('rest_total_hits_as_int'), typedKeys: request.flag('typed_keys') }
}
function checkType(request: ApiRequest): void {
  const type = request.text('search_type')
  if (type !== undefined && type !== 'query_then_fetch' && type !== 'dfs_query_then_fetch')
    throw illegalArgument(`No search type for [${type}]`)
  const batch = request.int('batched_reduce_size')
  if (batch !== undefined && batch < 2) throw illegalArgument('batchedReduceSize must be >= 2')
  const filterSize = request.int('pre_filter_shard_size')
  if (filterSize !== undefined && filterSize < 1) throw illegalArgument('preFilterShardSize must be >= 1')
}

/** A plain number cannot express that there are more hits. */
function withExactTotal(requested: SearchRequest): SearchRequest {
  if (requested.trackTotal === Infinity || requested.trackTotal === -1) return requested
  if (requested.trackTotal === trackTotalDefault) return { ...requested, trackTotal: Infinity }
  throw illegalArgument(
    `[rest_total_hits_as_int] cannot be used if the tracking of total hits is not accurate, got ${requested.trackTotal}`,
  )
}

function search(node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  checkType(request)
  const text = request.bodyText()
  const parsed = searchRequest(request.json() ?? {}, text, request)
  const fromParams = queryOfParams(request)
  const requested: SearchRequest = fromParams === undefined ? parsed : { ...parsed, query: fromParams }
  const options = optionsOf(request)
  const exact = options.totalAsInt ? withExactTotal(requested) : requested
  const scroll = request.text('scroll')
  if (scroll !== undefined) return openScroll(node, request, contexts, { ...exact, trackTotal: Infinity }, options, scroll)
  if (requested.pit) return { body: atPointInTime(node, request, contexts, exact, options) }
  return { body: runSearch(node, targetsFor(node, request), requested, options).body }
}
function atPointInTime(
  node: SearchNode,
  request: ApiRequest,
  contexts: SearchContexts,
  requested: SearchRequest,
  options: SearchOptions,
): Json {
  if (request.text('index') !== undefined) throw invalidRequest('[index] cannot be used with point in time')
  const pit = requested.pit!
  const { targets, id } = contexts.get(pit.id, pit.keepAlive ?? (pit as { keep_alive?: string }).keep_alive)
  const after = requested.searchAfter
  const hasTie = after !== undefined && after.length === requested.sort.length + 1
  const { body } = runSearch(node, targets, hasTie ? { ...requested, searchAfter: after.slice(0, -1) } : requested, {
    ...options,
    hasPit: true,
    ...(hasTie && { tie: Number(after.at(-1)) }),
  })
  return { pit_id: id, ...body }
}

function openScroll(
  node: SearchNode,
  request: ApiRequest,
  contexts: SearchContexts,
  requested: SearchRequest,
  options: SearchOptions,
  keepAlive: string,
): Answer {
  if (requested.from > 0) throw invalidRequest('using [from] is not allowed in a scroll context')
  if (requested.size === 0) throw invalidRequest('[size] cannot be [0] in a scroll context')
  if (request.text('request_cache') === 'true') throw invalidRequest('[request_cache] cannot be used in a scroll context')
  if (requested.rescore.length > 0) throw invalidRequest('using [rescore] is not allowed in a scroll context')
  if (requested.collapse) throw illegalArgument('cannot use `collapse` in a scroll context')
  const opened = contexts.open('scroll', keepAlive, targetsFor(node, request), { ...requested, aggregations: undefined })
  try {
    const { body, cursor } = runSearch(node, opened.targets, requested, { ...options, isScroll: true })
    opened.cursor = cursor
    opened.isAtEnd = cursor === undefined
    return { body: { _scroll_id: opened.id, ...body } }
  } catch (error) {
    contexts.close(opened.id)
    throw error
  }
}
function scroll(node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  const body = request.json() ?? {}
  for (const key of Object.keys(body))
    if (key !== 'scroll_id' && key !== 'scroll')
      throw illegalArgument(`Unknown parameter [${key}] in request body or parameter is of the wrong type[VALUE_STRING] `)
  const id = String(body.scroll_id ?? request.text('scroll_id') ?? '')
  if (id === '') throw invalidRequest('scrollId is missing')
  const opened = contexts.get(id, body.scroll === undefined ? request.text('scroll') : String(body.scroll))
  const requested = opened.request!
  const options = { ...optionsOf(request), isScroll: true }
  // An empty page ends the scroll, and so do all later pages.
  const found = opened.isAtEnd
    ? runSearch(node, opened.targets, { ...requested, size: 0 }, options)
    : runSearch(node, opened.targets, requested, { ...options, cursor: opened.cursor })
  if (!opened.isAtEnd) {
    opened.cursor = found.cursor
    opened.isAtEnd = found.cursor === undefined
  }
  return { body: { _scroll_id: id, ...found.body } }
}
function clearScroll(_node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  const body = request.json() ?? {}
  const ids = body.scroll_id === undefined ? request.list('scroll_id') : listOf(body.scroll_id)
  if (ids.length === 0) throw invalidRequest('no scroll ids specified')
  if (ids.includes('_all')) return { body: { succeeded: true, num_freed: contexts.closeAll() } }
  const freed = ids.filter((id) => contexts.close(id)).length
  return { status: freed > 0 ? 200 : 404, body: { succeeded: true, num_freed: freed } }
}

function openPit(node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  const keepAlive = request.text('keep_alive')
  if (keepAlive === undefined) throw invalidRequest('[keep_alive] is not specified')
  const { id, createdMs } = contexts.open('pit', keepAlive, targetsFor(node, request))
  const isOpenSearch = request.path.includes('/_search/point_in_time')
  return {
    body: isOpenSearch ? { pit_id: id, _shards: { ...searchedShards([]), total: 1, successful: 1 }, creation_time: createdMs } : { id },
  }
}
function closePit(_node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  const body = request.json() ?? {}
  if (request.path.endsWith('/_all')) {
    const pits = [...contexts.all].filter(({ request: scrolled }) => scrolled === undefined)
    return { body: { pits: pits.map(({ id }) => ({ successful: contexts.close(id), pit_id: id })) } }
  }
  const ids = listOf(body.id ?? body.pit_id)
  if (ids.length === 0) throw invalidRequest('no pit ids specified')
  if (body.pit_id !== undefined) return { body: { pits: ids.map((id) => ({ successful: contexts.close(id), pit_id: id })) } }
  const freed = ids.filter((id) => contexts.close(id)).length
  return { status: freed > 0 ? 200 : 404, body: { succeeded: freed > 0, num_freed: freed } }
}

function count(node: SearchNode, request: ApiRequest): Answer {
  const body = request.json() ?? {}
  const unknown = Object.keys(body).find((key) => key !== 'query')
  if (unknown !== undefined) throw parsingError(`request does not support [${unknown}]`)
  const targets = targetsFor(node, request)
  const requested = searchRequest({ size: 0, query: queryOfParams(request) ?? body.query, track_total_hits: true }, request.bodyText())
  const limited = { ...requested, terminateAfter: request.int('terminate_after') ?? 0, minScore: request.int('min_score') }
  const { body: found } = runSearch(node, targets, limited)
  const hits = found.hits as { total: { value: number } }
  return {
    body: {
      count: hits.total.value,
      ...(limited.terminateAfter > 0 && { terminated_early: found.terminated_early }),
      _shards: found._shards,
    },
  }
}

function msearch(node: SearchNode, request: ApiRequest, contexts: SearchContexts): Answer {
  const started = node.clock.monotonic()
  const text = request.bodyText()
  if (text === '') throw new SearchError(400, 'parse_exception', 'request body is required')
  if (!text.endsWith('\n')) throw illegalArgument('The msearch request must be terminated by a newline [\\n]')
  const lines = text.slice(0, -1).split('\n')
  const responses: unknown[] = []
  for (let at = 0; at + 1 < lines.length; at += 2) {
    const header = (lines[at].trim() === '' ? {} : parseBody(lines[at])) as Json
    const known = [
      'index',
      'indices',
      'search_type',
      'preference',
      'routing',
      'request_cache',
      'allow_partial_search_results',
      'allow_no_indices',
      'expand_wildcards',
      'ignore_unavailable',
      'ignore_throttled',
      'ccs_minimize_roundtrips',
      'type',
      'types',
    ]
    const unknown = Object.keys(header).find((key) => !known.includes(key))
    if (unknown !== undefined) throw illegalArgument(`key [${unknown}] is not supported in the metadata section`)
    const params = new Map([...request.params].filter(([name]) => name !== 'typed_keys' && name !== 'rest_total_hits_as_int'))
    for (const name of ['allow_no_indices', 'expand_wildcards', 'ignore_unavailable', 'search_type', 'allow_partial_search_results'])
      if (header[name] !== undefined) params.set(name, listOf(header[name]).join(','))
    const index = header.index ?? header.indices
    if (index !== undefined) params.set('index', listOf(index).join(','))
    const own = { method: 'POST', target: request.target, path: request.path, params, body: Buffer.from(lines[at + 1]) }
    responses.push(one(node, request, contexts, own))
  }
  if (responses.length === 0) throw invalidRequest('no requests added')
  return { body: { took: Math.round(node.clock.monotonic() - started), responses } }
}
function one(node: SearchNode, outer: ApiRequest, contexts: SearchContexts, parts: ConstructorParameters<typeof ApiRequest>[0]): unknown {
  const request = new (outer.constructor as typeof ApiRequest)(parts)
  const options = optionsOf(outer)
  let requested = searchRequest(request.json() ?? {}, request.bodyText())
  requested = { ...requested, allowsPartial: request.flag('allow_partial_search_results', true) }
  if (options.totalAsInt) requested = withExactTotal(requested)
  try {
    if (requested.pit) return { ...atPointInTime(node, request, contexts, requested, options), status: 200 }
    return { ...runSearch(node, targetsFor(node, request), requested, options).body, status: 200 }
  } catch (error) {
    // A request that cannot be read is refused as a whole.
    if (!(error instanceof SearchError) || isOfRequest(error)) throw error
    return error.response()
  }
}

/** The text of an exception with its causes, as Java prints it. */
function nestedText(cause: SearchError | undefined): string {
  if (!cause) return ''
  const name = cause.type === 'parse_exception' ? 'ParseException' : 'IllegalArgumentException'
  const inner = cause.causedBy ? `; nested: ${name}[${cause.causedBy.message}]` : ''
  const last = cause.type === 'parse_exception' ? `;; org.apache.lucene.queryparser.classic.ParseException: ${cause.message}` : ''
  return `; nested: ${name}[${cause.message}]${inner}${last}`
}
function validate(node: SearchNode, request: ApiRequest): Answer {
  const explains = request.flag('explain')
  const body = request.json() ?? {}
  const invalid = (error: SearchError): Answer => {
    const cause = error.causedBy
    const text = `org.elasticsearch.common.ParsingException: ${error.message}${cause ? `; nested: ${cause.message}` : ''}`
    return { body: { valid: false, ...(explains && { error: text }) } }
  }
  const unknown = Object.keys(body).find((key) => key !== 'query')
  if (unknown !== undefined) return invalid(parsingError(`request does not support [${unknown}]`))
  const query = queryOfParams(request) ?? body.query
  const targets = targetsFor(node, request)
  const explanations: Json[] = []
  let isValid = true
  for (const { index, searcher } of targets) {
    const context = queryContext({ index, searcher, now: node.clock.now(), requestText: request.bodyText() })
    try {
      if (query !== undefined) compileQuery(query, context)
      explanations.push({ index: index.name, valid: true, explanation: query === undefined ? '*:*' : writeJson(query) })
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      if (error.type === 'parsing_exception') return invalid(error)
      isValid = false
      const nested = nestedText(error.causedBy)
      explanations.push({
        index: index.name,
        valid: false,
        error: `[${index.name}/${index.uuid}] QueryShardException[${error.message}]${nested}`,
      })
    }
  }
  const total = targets.length === 0 ? 0 : 1
  return { body: { _shards: { total, successful: total, failed: 0 }, valid: isValid, ...(explains && { explanations }) } }
}

function explain(node: SearchNode, request: ApiRequest): Answer {
  const [target] = targetsFor(node, request)
  if (!target) throw indexNotFound(request.text('index')!)
  const { index, searcher } = target
  const id = request.text('id')!
  const query = queryOfParams(request) ?? (request.json() ?? {}).query
  if (query === undefined) throw invalidRequest('query is missing')
  for (const view of searcher.views) {
    const document = view.segment.facts.ordinalOf(id)
    if (document === undefined || !hasBit(view.visible, document)) continue
    const context = queryContext({ index, searcher, now: node.clock.now(), requestText: request.bodyText() })
    const explanation = explained(context, query, { view, document })
    const filter = requestedSource(request)
    const source = filter && { get: { found: true, _source: shownSource(view.segment.facts.source(document), filter) } }
    return { body: { _index: index.name, _id: id, matched: !explanation.description.startsWith('no match'), explanation, ...source } }
  }
  return { status: 404, body: { _index: index.name, _id: id, matched: false } }
}

const searchParams = `_source _source_excludes _source_includes allow_no_indices allow_partial_search_results analyze_wildcard analyzer
  batched_reduce_size ccs_minimize_roundtrips default_operator df docvalue_fields expand_wildcards explain from ignore_throttled
  ignore_unavailable lenient max_concurrent_shard_requests min_compatible_shard_node pre_filter_shard_size preference q request_cache
  rest_total_hits_as_int routing scroll search_type seq_no_primary_term size sort stats stored_fields suggest_field suggest_mode
  suggest_size suggest_text terminate_after timeout track_scores track_total_hits typed_keys version include_named_queries_score
  cancel_after_time_interval`
const queryParams = `allow_no_indices analyze_wildcard analyzer default_operator df expand_wildcards ignore_throttled ignore_unavailable
  lenient min_score preference q routing terminate_after`

export const searchRoutes: readonly Route[] = [
  ...route('GET POST', '/_search /{index}/_search', searchParams, search),
  ...route('GET POST', '/_msearch /{index}/_msearch', `${searchParams} max_concurrent_searches`, msearch),
  ...route('GET POST', '/_count /{index}/_count', queryParams, count),
  ...route('GET POST', '/_search/scroll /_search/scroll/{scroll_id}', 'scroll scroll_id rest_total_hits_as_int', scroll),
  ...route('DELETE', '/_search/scroll /_search/scroll/{scroll_id}', 'scroll_id', clearScroll, 'nothing'),
  ...route(
    'POST',
    '/{index}/_pit /{index}/_search/point_in_time',
    'keep_alive preference routing allow_partial_pit_creation ignore_unavailable allow_no_indices expand_wildcards',
    openPit,
    'nothing',
  ),
  ...route('DELETE', '/_pit /_search/point_in_time /_search/point_in_time/_all', '', closePit, 'nothing'),
  ...route('GET POST', '/_validate/query /{index}/_validate/query', `${queryParams} explain rewrite all_shards`, validate),
  ...route('GET POST', '/{index}/_explain/{id}', `${queryParams} _source _source_excludes _source_includes stored_fields`, explain),
]
