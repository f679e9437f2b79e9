/** Searches several indices and builds the response. */
import { aggregate, readAggregations } from '../aggregation/aggregate.ts'
import { checkIndex } from '../aggregation/index-check.ts'
import { queryProfile, type AggregationProfile } from '../aggregation/profile.ts'
import { SearchError, ShardError } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { hitBody } from '../hits/hit-body.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import type { SortOrder } from '../hits/sort.ts'
import { mergeHits, type Cursor } from '../hits/top-hits.ts'
import type { SearchNode } from '../indices/node.ts'
import type { Index } from '../indices/searchable-index.ts'
import { collapsed } from './collapse.ts'
import { Collector, type PageStart } from './collector.ts'
import { collapsedHits } from './inner-hits.ts'
import { rescored } from './rescore.ts'
import { checkLimits, contextOf, isOfRequest, needsScores, prepare, type Shard } from './shard.ts'
import { suggestions } from './suggest.ts'
import type { Target } from './targets.ts'

export interface SearchOptions extends PageStart {
  /** The total is a number, as before version 7. */
  readonly totalAsInt?: boolean
  readonly typedKeys?: boolean
  /** Each page of a scroll has `size` hits. The result window does not apply. */
  readonly isScroll?: boolean
  readonly hasPit?: boolean
}
interface SearchResult {
  readonly body: Json
  readonly cursor: Cursor | undefined
}
interface Page {
  readonly hits: Json
  readonly cursor: Cursor | undefined
}
/** What the steps of one search share. */
interface Search {
  readonly node: SearchNode
  readonly targets: readonly Target[]
  readonly request: SearchRequest
  readonly options: SearchOptions
  readonly orders: readonly SortOrder[]
  readonly asked: ReturnType<typeof readAggregations> | undefined
  readonly failures: { index: Index; error: SearchError }[]
}

const defaultSort: readonly SortOrder[] = [{ path: '_score', isDescending: true, options: {} }]

export function runSearch(node: SearchNode, targets: readonly Target[], request: SearchRequest, options: SearchOptions = {}): SearchResult {
  const started = node.clock.monotonic()
  const orders = request.sort.length > 0 ? request.sort : defaultSort
  const asked = request.aggregations && readAggregations(request.aggregations, request.text)
  const search: Search = { node, targets, request, options, orders, asked, failures: [] }
  const prepared = prepareShards(search)
  const found = new Collector(request, orders[0], options)
  const counts = prepared.map((shard) => inShard(search, shard.context.index, () => found.collect(shard)))
  const shards = prepared.filter((_, at) => counts[at] !== undefined)
  const [failure] = search.failures
  if (failure && (shards.length === 0 || !request.allowsPartial))
    throw new ShardError(failure.error, failure.index.name, node.id, shards.length > 0)
  const { hits, cursor } = pageOf(search, found, prepared, shards[0])
  const contexts = shards.map(({ context }) => context)
  const typedKeys = options.typedKeys === true
  const profiles = request.profile ? new Map<string, AggregationProfile>() : undefined
  const aggregations = asked && aggregated(asked, found.groups.flat(), { node, request, typedKeys, profiles, contexts })
  const shardCount = shardCountOf(targets)
  const batch = request.batchedReduceSize
  const body = {
    took: Math.round(node.clock.monotonic() - started),
    timed_out: false,
    ...(batch !== undefined && shardCount > batch && { num_reduce_phases: 1 + Math.ceil((shardCount - batch) / (batch - 1)) }),
    ...(request.terminateAfter > 0 && { terminated_early: found.isTerminated }),
    _shards: shardsBody(search, shardCount, counts),
    hits,
    ...(aggregations && { aggregations }),
    ...(profiles && {
      profile: {
        shards: contexts.map(({ index }) => ({
          id: `[${node.id}][${index.name}][0]`,
          searches: [queryProfile(request.query, node.clock.monotonic() - started)],
          aggregations: [...profiles.values()].map((profile) => profile.toBody()),
        })),
      },
    }),
    ...(request.suggest && { suggest: suggestions(request.suggest, contexts, typedKeys) }),
  }
  return { body, cursor }
}

/** Undefined if this index cannot answer. The search then goes on with the others. */
function inShard<T>({ failures }: Search, index: Index, step: () => T): T | undefined {
  try {
    return step()
  } catch (error) {
    if (!(error instanceof SearchError) || isOfRequest(error)) throw error
    failures.push({ index, error })
    return undefined
  }
}
function prepareShards(search: Search): Shard[] {
  const { node, targets, request, options, orders, asked } = search
  const isScored = needsScores(request, orders)
  const shards = targets.map((target, rank) =>
    inShard(search, target.index, () => {
      target.index.counts.searches++
      if (request.isCacheable) target.index.counts.cacheable++
      checkLimits(target.index, request, options.isScroll === true)
      const shard = prepare(node, target, request, orders, { isScored, rank })
      // With a context of its own, so that hits do not list the named queries of filters.
      if (asked) checkIndex(contextOf(node, target, request, false), asked)
      return shard
    }),
  )
  return shards.filter((shard) => shard !== undefined)
}

/** The member `hits` of the response. `leading` is the first shard that has answered: its order merges the hits. */
function pageOf(search: Search, found: Collector, shards: readonly Shard[], leading: Shard | undefined): Page {
  const { node, targets, request, options, orders } = search
  let hits = mergeHits(found.lists, leading?.sorters ?? [], request.collapse || request.rescore.length > 0 ? Infinity : found.wanted)
  if (request.rescore.length > 0) hits = rescored(hits, request.rescore, request)
  const groups = request.collapse ? collapsed(hits, request.collapse) : undefined
  if (groups) hits = groups.map(({ first }) => first)
  const page = hits.slice(request.from, found.wanted)
  const isByScore = orders.some(({ path }) => path === '_score')
  const maxScore = isByScore ? hits.reduce((max, { score }) => Math.max(max, score), found.maxScore) : found.maxScore
  const showsScore = isByScore || request.tracksScores
  const showsTie = options.hasPit === true && orders.at(-1)!.path !== '_shard_doc'
  // The type of a field, and so the form of its values, may differ between indices.
  const sortersOf = new Map(shards.map(({ context, sorters }) => [context, sorters]))
  const shown = page.map((hit, at) => {
    const body = hitBody(node, hit, request, showsScore, request.sort.length > 0 ? sortersOf.get(hit.context) : undefined, showsTie)
    const group = groups?.[request.from + at]
    if (group) {
      body.fields = { ...(body.fields as Json | undefined), [String(request.collapse!.field)]: [group.value] }
      const inner = collapsedHits(node, group, request)
      if (inner) body.inner_hits = { ...(body.inner_hits as Json | undefined), ...inner }
    }
    return body
  })
  const last = page.at(-1)
  return {
    cursor: last && { values: last.values, segmentRank: last.segmentRank, document: last.document },
    hits: {
      ...totalOf(found.total, request.trackTotal, options.totalAsInt === true),
      max_score: targets.length === 0 ? double(0) : showsScore && maxScore > -Infinity && last ? double(maxScore) : null,
      hits: shown,
    },
  }
}
function totalOf(total: number, limit: number, asInt: boolean): Json {
  if (limit === -1) return asInt ? { total: -1 } : {}
  if (asInt) return { total }
  return { total: total > limit ? { value: limit, relation: 'gte' } : { value: total, relation: 'eq' } }
}

const shardCountOf = (some: readonly { index: Index }[]): number =>
  some.reduce((sum, { index }) => sum + index.number('number_of_shards', 1), 0)
/** `counts`: the matches of each index that was searched. */
function shardsBody({ node, request, failures }: Search, total: number, counts: readonly (number | undefined)[]): Json {
  const failed = shardCountOf(failures)
  // Shards without a match can be skipped, but at least one has to respond.
  const maySkip = request.isPrefiltered && counts.length > 1 && !needsAllShards(request.aggregations)
  return {
    total,
    successful: total - failed,
    skipped: maySkip ? Math.min(counts.filter((count) => count === 0).length, total - 1) : 0,
    failed,
    ...(failed > 0 && {
      failures: failures.map(({ index, error }) => ({ shard: 0, index: index.name, node: node.id, reason: error.body() })),
    }),
  }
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
