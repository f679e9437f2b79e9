/** What all types of aggregations share: their input, their result and the buckets in them. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { SearchNode } from '../indices/node.ts'
import type { Json } from '../body/json-text.ts'
import type { QueryContext } from '../query/context.ts'
import type { Matches } from '../query/matches.ts'
import type { AggregationProfile } from './profile.ts'
import type { SearchRequest } from '../hits/search-request.ts'

/** The documents of one segment that an aggregation processes, in order. */
export interface Group {
  readonly context: QueryContext
  readonly view: SegmentView
  readonly documents: Int32Array
  readonly scores: Matches
}
export interface Run {
  readonly node: SearchNode
  readonly request: SearchRequest
  readonly typedKeys: boolean
  readonly contexts: readonly QueryContext[]
  /** Counts buckets. Their number is limited for a whole search. */
  readonly buckets?: { count: number }
  readonly types?: WeakMap<object, string>
  /** Runs the aggregations below a bucket, for `inside`. */
  readonly aggregate: (aggregations: readonly Aggregation[], groups: readonly Group[], run: Run) => Json
  /** No enclosing bucket. */
  readonly isTop?: boolean
  /** The profile of the aggregations at this depth, if the request asks for it. */
  readonly profiles?: Map<string, AggregationProfile> | undefined
}
export interface Aggregation {
  readonly name: string
  readonly kind: string
  readonly body: Json
  readonly subs: readonly Aggregation[]
  readonly meta: unknown
}
export interface Result {
  /** The type that `typed_keys` writes before the name. */
  readonly type: string
  readonly body: Json
}
/** Runs one aggregation. `inside` runs those below its buckets. */
export type Aggregator = (aggregation: Aggregation, groups: readonly Group[], run: Run) => Result

const bucketsMax = 65_536
/** These aggregations are only allowed at the top level, or below one whose single bucket contains all documents. */
const passing = ['nested', 'filter', 'reverse_nested']

/** The content of a bucket besides its key. */
export function inside(aggregation: Aggregation, groups: readonly Group[], run: Run): Json {
  countBuckets(run, 1)
  return aggregation.subs.length === 0
    ? {}
    : run.aggregate(aggregation.subs, groups, { ...run, isTop: run.isTop === true && passing.includes(aggregation.kind) })
}
export function countBuckets(run: Run, count: number): void {
  if (!run.buckets) return
  run.buckets.count += count
  const refusal = tooManyBuckets(run, run.buckets.count)
  if (refusal) throw new SearchError(503, 'search_phase_execution_exception', '', {}, refusal)
}
/** Undefined if so many are allowed. */
export function tooManyBuckets({ node }: Run, count: number): SearchError | undefined {
  const max = Number(node.clusterSetting('search.max_buckets') ?? bucketsMax)
  if (!(count > max)) return undefined
  return new SearchError(
    503,
    'too_many_buckets_exception',
    `Trying to create too many buckets. Must be less than or equal to: [${max}] but was [${count}]. This limit can be set by changing the [search.max_buckets] cluster level setting.`,
    { max_buckets: max },
  )
}
export function needField(aggregation: Aggregation): string {
  const { field, script } = aggregation.body
  if (script !== undefined) throw parsingError(`[${aggregation.kind}] needs scripts, which this server does not run`)
  if (field === undefined) throw illegalArgument(`Required one of fields [field, script], but none were specified. `)
  return String(field)
}
export const documentCount = (groups: readonly Group[]): number => groups.reduce((sum, { documents }) => sum + documents.length, 0)
