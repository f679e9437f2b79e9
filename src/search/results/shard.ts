/** Prepares the search of one index: checks its limits, and compiles the query and the order for its mapping. */
import { illegalArgument, SearchError } from '../body/errors.ts'
import { parseJson } from '../body/json-text.ts'
import { matches as nameMatches } from '../body/names.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import { sorterFor, type Sorter, type SortOrder } from '../hits/sort.ts'
import type { SearchNode } from '../indices/node.ts'
import type { Index } from '../indices/searchable-index.ts'
import { readDocument } from '../indices/writes.ts'
import { queryContext } from '../query/compile.ts'
import { allOf, boolOf } from '../query/compound.ts'
import type { QueryContext } from '../query/context.ts'
import { constant, type Query } from '../query/matches.ts'
import type { Target } from './targets.ts'

export interface Shard {
  readonly context: QueryContext
  readonly query: Query
  readonly postFilter: Query | undefined
  readonly sorters: readonly Sorter[]
  readonly boost: number
}
const isMissingValue = ({ type, message }: SearchError): boolean =>
  type === 'illegal_argument_exception' && /cannot be null$|is null or empty$/.test(message)
/** A query that can be read, but that the index cannot answer. */
function compiled(context: QueryContext, query: unknown): Query {
  try {
    return context.compile(query)
  } catch (error) {
    if (!(error instanceof SearchError) || !/^(illegal_argument|number_format)_/.test(error.type) || isMissingValue(error)) throw error
    const { name, uuid } = context.index
    const details = { index_uuid: uuid, index: name }
    throw new SearchError(400, 'query_shard_exception', `failed to create query: ${error.message}`, details, error)
  }
}
/** These errors are detected before any shard runs. */
export const isOfRequest = (error: SearchError): boolean =>
  isMissingValue(error) ||
  error.type.startsWith('json_') ||
  ['parsing_exception', 'x_content_parse_exception', 'action_request_validation_exception'].includes(error.type)

export function checkLimits(index: Index, request: SearchRequest, isScroll: boolean): void {
  const window = index.number('max_result_window', 10_000)
  if (isScroll) {
    if (request.size > window)
      throw illegalArgument(
        `Batch size is too large, size must be less than or equal to: [${window}] but was [${request.size}]. Scroll batch sizes cost as much memory as result windows so they are controlled by the [index.max_result_window] index level setting.`,
      )
  } else if (request.from + request.size > window)
    throw illegalArgument(
      `Result window is too large, from + size must be less than or equal to: [${window}] but was [${request.from + request.size}]. See the scroll api for a more efficient way to request large data sets. This limit can be set by changing the [index.max_result_window] index level setting.`,
    )
  const columns = index.number('max_docvalue_fields_search', 100)
  if (request.docvalueFields.length > columns)
    throw illegalArgument(
      `Trying to retrieve too many docvalue_fields. Must be less than or equal to: [${columns}] but was [${request.docvalueFields.length}]. This limit can be set by changing the [index.max_docvalue_fields_search] index level setting.`,
    )
  if (request.scriptFields > index.number('max_script_fields', 32))
    throw illegalArgument(
      `Trying to retrieve too many script_fields. Must be less than or equal to: [${index.number('max_script_fields', 32)}] but was [${request.scriptFields}]. This limit can be set by changing the [index.max_script_fields] index level setting.`,
    )
  if (request.scriptFields > 0) throw illegalArgument('[script_fields] needs scripts, which this server does not run')
  const slices = index.number('max_slices_per_scroll', 1024)
  if (request.slice && request.slice.max > slices)
    throw illegalArgument(
      `The number of slices [${request.slice.max}] is too large. It must be less than [${slices}]. This limit can be set by changing the [index.max_slices_per_scroll] index level setting.`,
    )
  if (request.fields.length > 0 && index.mapping.sourceParams.enabled === false)
    throw illegalArgument(`Unable to retrieve the requested [fields] since _source is disabled in the mappings for index [${index.name}]`)
  const rescoreWindow = index.number('max_rescore_window', window)
  for (const one of request.rescore)
    if (Number(one.window_size ?? 10) > rescoreWindow)
      throw illegalArgument(
        `Rescore window [${Number(one.window_size)}] is too large. It must be less than [${rescoreWindow}]. This prevents allocating massive heaps for storing the results to be rescored. This limit can be set by changing the [index.max_rescore_window] index level setting.`,
      )
}

/** Parts of a request that read scores: `function_score`, `min_score`, `top_hits`, `diversified_sampler` and others. */
const scoringKey = /score|sampler|top_hits|inner_hits/
const hasScoringKey = (json: unknown): boolean =>
  typeof json === 'object' &&
  json !== null &&
  (Array.isArray(json)
    ? json.some(hasScoringKey)
    : Object.entries(json).some(([key, value]) => scoringKey.test(key) || hasScoringKey(value)))
export const needsScores = (request: SearchRequest, orders: readonly SortOrder[]): boolean =>
  request.tracksScores ||
  request.explain ||
  request.profile ||
  request.minScore !== undefined ||
  request.rescore.length > 0 ||
  (request.size > 0 && orders.some(({ path }) => path === '_score')) ||
  [request.query, request.postFilter, request.aggregations, request.collapse].some(hasScoringKey)

export function contextOf(node: SearchNode, { index, searcher }: Target, request: SearchRequest, isScored: boolean): QueryContext {
  return queryContext({
    index,
    searcher,
    now: node.clock.now(),
    requestText: request.text,
    allowsExpensive: node.clusterSetting('search.allow_expensive_queries') !== 'false',
    isScored,
    lookup: (name, id) => {
      const target = node.indices.resolve(name)[0]
      const found = target && readDocument(target, id)
      return found && parseJson(found.source)
    },
  })
}
export function prepare(
  node: SearchNode,
  target: Target,
  request: SearchRequest,
  orders: readonly SortOrder[],
  { isScored, rank }: { isScored: boolean; rank: number },
): Shard {
  const { index, filter } = target
  index.checkReadable()
  const context = contextOf(node, target, request, isScored)
  const asked =
    request.query === undefined || request.query === null ? constant(1, (view) => view.visible) : compiled(context, request.query)
  context.topQuery = asked
  context.aliasFilter = filter
  const restriction = filter === undefined ? undefined : context.compile(filter)
  const query = restriction ? boolOf({ must: [asked], filter: [restriction] }) : asked
  const boosts = request.indicesBoost as { name: string; boost: number }[]
  const boost = boosts.find(
    ({ name }) => nameMatches(name, index.name) || [...index.aliases.keys()].some((alias) => nameMatches(name, alias)),
  )
  for (const { name } of boosts) if (!name.includes('*') && !node.index(name) && !request.ignoresUnavailable) node.indices.resolve(name)
  return {
    context,
    query: allOf([query]),
    postFilter: request.postFilter === undefined ? undefined : context.compile(request.postFilter),
    sorters: orders.map((order) => sorterFor(context, order, rank)),
    boost: boost ? Number(boost.boost) : 1,
  }
}
