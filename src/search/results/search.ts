/** Searches several indices and builds the response. */
import { aggregate, readAggregations } from '../aggregation/aggregate.ts'
import type { Group } from '../aggregation/aggregation.ts'
import { checkIndex } from '../aggregation/index-check.ts'
import { illegalArgument, SearchError, ShardError } from '../body/errors.ts'
import { double, parseJson, type Json } from '../body/json-text.ts'
import { and, countBits, MemberLists, membersOf, newBits, setBit, type Bits } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { SearchNode } from '../indices/node.ts'
import { queryContext } from '../query/compile.ts'
import type { QueryContext } from '../query/context.ts'
import { constant, scoreAt, type Matches, type Query } from '../query/matches.ts'
import { allOf, boolOf } from '../query/compound.ts'
import { readDocument } from '../indices/writes.ts'
import type { Index } from '../indices/searchable-index.ts'
import { isInSlice } from '../indices/shard-number.ts'
import { matches as nameMatches } from '../body/names.ts'
import { collapsed } from './collapse.ts'
import { hitBody } from '../hits/hit-body.ts'
import { collapsedHits } from './inner-hits.ts'
import { queryProfile, type AggregationProfile } from '../aggregation/profile.ts'
import { rescored } from './rescore.ts'
import { suggestions } from './suggest.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import { sorterFor, type Sorter, type SortOrder } from '../hits/sort.ts'
import type { Target } from './targets.ts'
import { KeyLimit, mergeHits, topOfSegment, type Cursor, type Hit } from '../hits/top-hits.ts'

export interface SearchOptions {
  /** The total is a number, as before version 7. */
  readonly totalAsInt?: boolean
  readonly typedKeys?: boolean
  readonly cursor?: Cursor
  /** Each page of a scroll has `size` hits. The result window does not apply. */
  readonly isScroll?: boolean
  readonly hasPit?: boolean
  /** The last sort value of a hit in a point in time, which identifies its position. */
  readonly tie?: number
}
interface SearchResult {
  readonly body: Record<string, unknown>
  readonly cursor: Cursor | undefined
}

interface Shard {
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

const defaultSort: readonly SortOrder[] = [{ path: '_score', isDescending: true, options: {} }]

export function runSearch(node: SearchNode, targets: readonly Target[], request: SearchRequest, options: SearchOptions = {}): SearchResult {
  const started = node.clock.monotonic()
  const orders = request.sort.length > 0 ? request.sort : defaultSort
  const isScored = needsScores(request, orders)
  const asked = request.aggregations && readAggregations(request.aggregations, request.text)
  const failures: { index: Index; error: SearchError }[] = []
  const shards: Shard[] = []
  for (const [rank, target] of targets.entries()) {
    target.index.counts.searches++
    if (request.isCacheable) target.index.counts.cacheable++
    try {
      checkLimits(target.index, request, options.isScroll === true)
      const shard = prepare(node, target, request, orders, { isScored, rank })
      // With a context of its own, so that hits do not list the named queries of filters.
      if (asked) checkIndex(contextOf(node, target, request, false), asked)
      shards.push(shard)
    } catch (error) {
      if (!(error instanceof SearchError) || isOfRequest(error)) throw error
      failures.push({ index: target.index, error })
    }
  }
  const wanted = request.size === 0 ? 0 : request.from + request.size
  /** By the rank of the segment. `flat` removes the holes. */
  const groups: Group[] = []
  const members = new MemberLists()
  const lists: Hit[][] = []
  let total = 0
  let maxScore = -Infinity
  let lastRank = 0
  let isTerminated = false
  let skipped = 0
  const running = [...shards]
  const isLazy = mayLeaveOut(request, orders)
  const limit = new KeyLimit(wanted)
  for (const shard of running) {
    try {
      let own = 0
      const plan = shard.context.searcher.views.map((view) => ({
        view,
        segmentRank: ++lastRank,
        best: isLazy ? (shard.sorters[0].best?.(view) ?? -Infinity) : -Infinity,
      }))
      if (isLazy) plan.sort((a, b) => a.best - b.best)
      for (const { view, segmentRank, best } of plan) {
        // This segment has no better hits, and nothing else needs it: the limit for counting hits is reached.
        if (!request.aggregations && best > limit.max && (request.trackTotal === -1 || total > request.trackTotal)) continue
        const found = scaled(shard.query.run(view), shard.boost)
        const bits = found.bits.slice()
        and(bits, view.visible)
        if (request.minScore !== undefined) dropBelow(found, bits, request.minScore)
        if (request.slice) dropOtherSlices(shard.context.index, view, bits, request.slice)
        if (request.terminateAfter > 0 && own + countBits(bits) > request.terminateAfter) {
          keepFirst(bits, request.terminateAfter - own)
          isTerminated = true
        }
        own += countBits(bits)
        if (request.aggregations)
          groups[segmentRank] = { context: shard.context, view, documents: members.of(bits, view.segment.size), scores: found }
        if (shard.postFilter) and(bits, shard.postFilter.run(view).bits)
        total += countBits(bits)
        if (best > limit.max) continue
        const { sorters, context } = shard
        const isByScore = orders[0].path === '_score'
        if (request.tracksScores && !isByScore)
          for (const document of membersOf(bits)) maxScore = Math.max(maxScore, scoreAt(found, document))
        const count = request.collapse
          ? Math.max(wanted * 10, 10_000)
          : Math.max(wanted, ...request.rescore.map((one) => Number(one.window_size ?? 10)))
        const hits = topOfSegment({
          context,
          view,
          matches: found,
          bits,
          sorters,
          count: wanted === 0 ? 0 : count,
          after: options.cursor ? options.cursor.values : request.searchAfter,
          cursor:
            options.tie === undefined
              ? options.cursor
              : { segmentRank: Math.floor(options.tie / 2 ** 32), document: options.tie % 2 ** 32 },
          segmentRank,
          keyMax: best > -Infinity ? limit.max : Infinity,
        })
        if (best > -Infinity) limit.add(hits)
        lists.push(hits)
      }
      // Shards without a match can be skipped, but at least one has to respond.
      if (own === 0 && request.isPrefiltered && (skipped > 0 || shard !== running[0] || running.length > 1)) skipped++
    } catch (error) {
      if (!(error instanceof SearchError) || isOfRequest(error)) throw error
      failures.push({ index: shard.context.index, error })
      shards.splice(shards.indexOf(shard), 1)
    }
  }
  if (failures.length > 0 && (shards.length === 0 || !request.allowsPartial)) {
    const [{ index, error }] = failures
    throw new ShardError(error, index.name, node.id, shards.length > 0)
  }
  const sorters = shards[0]?.sorters ?? []
  let hits = mergeHits(lists, sorters, request.collapse || request.rescore.length > 0 ? Infinity : wanted)
  if (request.rescore.length > 0) hits = rescored(hits, request.rescore, request)
  const groupsOfHits = request.collapse ? collapsed(hits, request.collapse) : undefined
  if (groupsOfHits) hits = groupsOfHits.map(({ first }) => first)
  const page = hits.slice(request.from, wanted)
  const isByScore = orders.some(({ path }) => path === '_score')
  if (isByScore) for (const { score } of hits) maxScore = Math.max(maxScore, score)
  const showsScore = isByScore || request.tracksScores
  // The type of a field, and so the form of its values, may differ between indices.
  const sortersOf = new Map(running.map((shard) => [shard.context, shard.sorters]))
  const shown = page.map((hit, at) => {
    const body = hitBody(
      node,
      hit,
      request,
      showsScore,
      request.sort.length > 0 ? sortersOf.get(hit.context) : undefined,
      options.hasPit === true && orders.at(-1)!.path !== '_shard_doc',
    )
    const group = groupsOfHits?.[request.from + at]
    if (group) {
      body.fields = { ...(body.fields as Json | undefined), [String(request.collapse!.field)]: [group.value] }
      const inner = collapsedHits(node, group, request)
      if (inner) body.inner_hits = { ...(body.inner_hits as Json | undefined), ...inner }
    }
    return body
  })
  const shardCount = targets.reduce((sum, { index }) => sum + index.number('number_of_shards', 1), 0)
  const failed = failures.reduce((sum, { index }) => sum + index.number('number_of_shards', 1), 0)
  if (skipped === shardCount && skipped > 0) skipped--
  if (needsAllShards(request.aggregations)) skipped = 0
  const batch = request.batchedReduceSize
  const last = page.at(-1)
  const profiles = request.profile ? new Map<string, AggregationProfile>() : undefined
  const aggregations = asked
    ? aggregated(asked, groups.flat(), {
        node,
        request,
        typedKeys: options.typedKeys === true,
        profiles,
        contexts: shards.map(({ context }) => context),
      })
    : undefined
  return {
    cursor: last && { values: last.values, segmentRank: last.segmentRank, document: last.document },
    body: {
      took: Math.round(node.clock.monotonic() - started),
      timed_out: false,
      ...(batch !== undefined && shardCount > batch && { num_reduce_phases: 1 + Math.ceil((shardCount - batch) / (batch - 1)) }),
      ...(request.terminateAfter > 0 && { terminated_early: isTerminated }),
      _shards: {
        total: shardCount,
        successful: shardCount - failed,
        skipped: skipped,
        failed,
        ...(failed > 0 && {
          failures: failures.map(({ index, error }) => ({ shard: 0, index: index.name, node: node.id, reason: error.body() })),
        }),
      },
      hits: {
        ...totalOf(total, request.trackTotal, options.totalAsInt === true),
        max_score: targets.length === 0 ? double(0) : showsScore && maxScore > -Infinity && page.length > 0 ? double(maxScore) : null,
        hits: shown,
      },
      ...(aggregations && { aggregations }),
      ...(profiles && {
        profile: {
          shards: shards.map(({ context }) => ({
            id: `[${node.id}][${context.index.name}][0]`,
            searches: [queryProfile(request.query, node.clock.monotonic() - started)],
            aggregations: [...profiles.values()].map((profile) => profile.toBody()),
          })),
        },
      }),
      ...(request.suggest && {
        suggest: suggestions(
          request.suggest,
          shards.map(({ context }) => context),
          options.typedKeys === true,
        ),
      }),
    },
  }
}
/** The first hits in the order of a number, such as the time, are in few segments. True if the request needs no hits from the others. */
function mayLeaveOut(request: SearchRequest, [first]: readonly SortOrder[]): boolean {
  const { size, postFilter, minScore, slice, terminateAfter, tracksScores, collapse, rescore, isPrefiltered } = request
  const looksAtAll = postFilter ?? minScore ?? slice ?? collapse
  if (looksAtAll !== undefined || terminateAfter > 0 || tracksScores || isPrefiltered) return false
  return size > 0 && rescore.length === 0 && !first.path.startsWith('_')
}
/** Some aggregations also include documents that the query does not match. */
function needsAllShards(aggregations: Json | undefined): boolean {
  return Object.values(aggregations ?? {}).some((one) => {
    const { global, terms } = one as { global?: unknown; terms?: { min_doc_count?: unknown } }
    return global !== undefined || Number(terms?.min_doc_count ?? 1) === 0
  })
}
/** Errors of aggregations are reported by a shard. */
function aggregated(...parts: Parameters<typeof aggregate>): Json {
  try {
    return aggregate(...parts)
  } catch (error) {
    const index = parts[2].contexts[0]?.index
    if (!(error instanceof SearchError) || isOfRequest(error) || error.type === 'search_phase_execution_exception' || !index) throw error
    throw new ShardError(error, index.name, parts[2].node.id)
  }
}
function totalOf(total: number, limit: number, asInt: boolean): Json {
  if (limit === -1) return asInt ? { total: -1 } : {}
  if (asInt) return { total }
  return { total: total > limit ? { value: limit, relation: 'gte' } : { value: total, relation: 'eq' } }
}

function checkLimits(index: Index, request: SearchRequest, isScroll: boolean): void {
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
const needsScores = (request: SearchRequest, orders: readonly SortOrder[]): boolean =>
  request.tracksScores ||
  request.explain ||
  request.profile ||
  request.minScore !== undefined ||
  request.rescore.length > 0 ||
  (request.size > 0 && orders.some(({ path }) => path === '_score')) ||
  [request.query, request.postFilter, request.aggregations, request.collapse].some(hasScoringKey)

function contextOf(node: SearchNode, { index, searcher }: Target, request: SearchRequest, isScored: boolean): QueryContext {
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
const scaled = (found: Matches, boost: number): Matches =>
  boost === 1
    ? found
    : { bits: found.bits, scores: typeof found.scores === 'number' ? found.scores * boost : found.scores.map((score) => score * boost) }
function dropBelow(found: Matches, bits: Bits, minScore: number): void {
  for (const document of membersOf(bits)) if (scoreAt(found, document) < minScore) bits[document >>> 5] &= ~(1 << (document & 31))
}
export function dropOtherSlices(index: Index, { segment }: SegmentView, bits: Bits, slice: { id: number; max: number }): void {
  for (const document of membersOf(bits))
    if (!isInSlice(index, segment.facts.id(document), segment.facts.routing(document), slice))
      bits[document >>> 5] &= ~(1 << (document & 31))
}
function keepFirst(bits: Bits, count: number): void {
  const kept = newBits(bits.length * 32)
  for (const document of membersOf(bits).subarray(0, count)) setBit(kept, document)
  bits.set(kept)
}
