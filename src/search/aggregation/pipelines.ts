/** Pipeline aggregations, which use the results of other aggregations. */
import { illegalArgument, invalidRequest, parsingError, SearchError } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { formatterOf } from '../hits/field-values.ts'
import { millisecondsOf } from '../body/units.ts'
import type { Aggregation, Result, Run } from './aggregation.ts'
import { extendedStats, statisticsOf } from './metrics.ts'
import { modelFunction, scriptedFunction } from './moving-windows.ts'
import { compareKeys, valueAt } from './terms.ts'

export const pipelineNames = {
  /** Parent aggregations, which change the buckets of the enclosing aggregation. */
  parents: [
    'derivative',
    'cumulative_sum',
    'cumulative_cardinality',
    'serial_diff',
    'moving_fn',
    'moving_avg',
    'bucket_script',
    'bucket_selector',
    'bucket_sort',
  ],
  siblings: ['avg_bucket', 'max_bucket', 'min_bucket', 'sum_bucket', 'stats_bucket', 'extended_stats_bucket', 'percentiles_bucket'],
}
const all = new Set([...pipelineNames.parents, ...pipelineNames.siblings])
export const isPipeline = (kind: string): boolean => all.has(kind)

function bucketsOf(body: Json): Json[] {
  const { buckets } = body
  if (Array.isArray(buckets)) return buckets as Json[]
  if (buckets !== null && typeof buckets === 'object') return Object.entries(buckets).map(([key, bucket]) => ({ key, ...(bucket as Json) }))
  return []
}
/** NaN for a gap: a bucket without a value, or without documents unless the policy is `keep_values`. `insert_zeros` has no gaps. */
function valueOf(bucket: Json, path: string, gapPolicy: unknown): number {
  const value = bucket.doc_count === 0 && path !== '_count' && path !== '_key' && gapPolicy !== 'keep_values' ? NaN : valueAt(bucket, path)
  return Number.isNaN(value) && gapPolicy === 'insert_zeros' ? 0 : value
}
const needPath = ({ body, name }: Aggregation): string => {
  if (body.buckets_path === undefined) throw parsingError(`Missing required field [buckets_path] for aggregation [${name}]`)
  return String(body.buckets_path)
}

/** These only work inside an aggregation with buckets. */
export function refuseAtTop({ kind, name, body }: Aggregation): never {
  if (kind.startsWith('moving') && Number(body.window ?? 5) <= 0) throw illegalArgument('[window] must be a positive, non-zero integer.')
  throw invalidRequest(`${kind} aggregation [${name}] must be declared inside of another aggregation`)
}
/** The name of the aggregation with which a path begins. */
const firstOf = (path: unknown): string => String(path).split(/[>.[]/)[0]
/** Each pipeline comes after the one whose results it reads, and `bucket_sort` after all. */
export function inOrder(aggregations: readonly Aggregation[]): Aggregation[] {
  // Most buckets have none, and each of them asks.
  if (!aggregations.some(({ kind }) => isPipeline(kind))) return []
  const pipelines = new Map(aggregations.filter(({ kind }) => isPipeline(kind)).map((one) => [one.name, one]))
  const ordered: Aggregation[] = []
  const add = (one: Aggregation | undefined): void => {
    if (!one || !pipelines.delete(one.name)) return
    add(pipelines.get(firstOf(one.body.buckets_path)))
    ordered.push(one)
  }
  for (const one of pipelines.values()) if (one.kind !== 'bucket_sort') add(one)
  return [...ordered, ...pipelines.values()]
}
const unitsMs: Readonly<Record<string, string>> = { 'second': '1s', 'minute': '1m', 'hour': '1h', 'day': '1d', 'week': '7d', '1w': '7d' }

export function parentPipeline(pipeline: Aggregation, around: Json, run: Run): void {
  const { body, name, kind } = pipeline
  const buckets = Object.values(around.buckets ?? []) as Json[]
  const policy = body.gap_policy ?? 'skip'
  const format = body.format === undefined ? undefined : formatterOf(run.node.indices.tools.formats, undefined, String(body.format))
  const put = (bucket: Json, value: number, more: Json = {}): void => {
    const result = Number.isNaN(value)
      ? { value: null, ...more }
      : { value: double(value), ...(format && { value_as_string: format.number(value) }), ...more }
    run.types?.set(result, kind === 'derivative' ? 'derivative' : 'simple_value')
    bucket[name] = result
  }
  switch (kind) {
    case 'derivative': {
      const path = needPath(pipeline)
      const unitMs = body.unit === undefined ? undefined : millisecondsOf(unitsMs[String(body.unit)] ?? body.unit, 'unit')
      // The first bucket has no derivative that another one could read.
      const read = buckets.filter((bucket) => path.startsWith('_') || path in bucket || firstOf(path) in bucket)
      for (const [index, bucket] of read.entries()) {
        if (index === 0) continue
        const value = valueOf(bucket, path, policy) - valueOf(read[index - 1], path, policy)
        const perUnit = unitMs && (value * unitMs) / (valueAt(bucket, '_key') - valueAt(read[index - 1], '_key'))
        put(bucket, value, perUnit === undefined ? {} : { normalized_value: Number.isNaN(perUnit) ? null : double(perUnit) })
      }
      return
    }
    case 'cumulative_sum': {
      const path = needPath(pipeline)
      let sum = 0
      for (const bucket of buckets) put(bucket, (sum += valueOf(bucket, path, 'insert_zeros')))
      return
    }
    case 'serial_diff': {
      const lag = Number(body.lag ?? 1)
      if (lag <= 0) throw illegalArgument('[lag] must be a positive integer: [' + name + ']')
      const values = buckets.map((bucket) => valueOf(bucket, needPath(pipeline), policy))
      for (const [index, bucket] of buckets.entries())
        if (index >= lag && !Number.isNaN(values[index]) && !Number.isNaN(values[index - lag]))
          put(bucket, values[index] - values[index - lag])
      return
    }
    case 'bucket_sort': {
      const { sort = [], from = 0, size } = body
      const orders = ([sort].flat() as (string | Json)[]).flatMap((one): [string, unknown][] =>
        typeof one === 'string' ? [[one, 'asc']] : Object.entries(one),
      )
      const hasValues = (bucket: Json): boolean => orders.every(([path]) => path === '_key' || !Number.isNaN(valueOf(bucket, path, policy)))
      const sorted = buckets.filter(hasValues).sort((a, b) => {
        for (const [path, order] of orders) {
          const difference =
            path === '_key' && typeof a.key === 'string'
              ? compareKeys(a.key, String(b.key))
              : valueOf(a, path, policy) - valueOf(b, path, policy)
          const direction = typeof order === 'object' && order !== null ? (order as Json).order : order
          if (difference !== 0) return direction === 'desc' ? -difference : difference
        }
        return 0
      })
      around.buckets = sorted.slice(Number(from), size === undefined ? undefined : Number(from) + Number(size))
      return
    }
    case 'moving_fn':
    case 'moving_avg': {
      const size = Number(body.window ?? 5)
      if (size <= 0) throw illegalArgument(`[window] must be a positive, non-zero integer.`)
      const calculate = kind === 'moving_fn' ? scriptedFunction(body) : modelFunction(body)
      const path = needPath(pipeline)
      // Gaps get no result, and take no place in a window.
      const filled = buckets.filter((bucket) => !Number.isNaN(valueOf(bucket, path, policy)))
      const values = filled.map((bucket) => valueOf(bucket, path, policy))
      for (const [index, bucket] of filled.entries()) {
        const end = index + Number(body.shift ?? 0)
        if (kind === 'moving_fn' || index > 0) put(bucket, calculate(values.slice(Math.max(0, end - size), Math.max(0, end))))
      }
      return
    }
    default:
      throw parsingError(`[${kind}] needs scripts, which this server does not run`)
  }
}

/** A path must lead to a single number. */
function checkSingle(bucket: Json, path: string): void {
  if (path === '' || path === '_count') return
  let at: unknown = bucket
  for (const [index, step] of path.split('>').entries()) {
    const isLast = index === path.split('>').length - 1
    const name = isLast ? (step in (at as Json) ? step : step.split('.')[0]) : step
    const next = (at as Json)[name] as Json | undefined
    const refuse = (kind: string): never => {
      throw new SearchError(
        400,
        'aggregation_execution_exception',
        `buckets_path must reference either a number value or a single value numeric metric aggregation, got: [${kind}] at aggregation [${name}]`,
      )
    }
    if (next === undefined) return
    if (Array.isArray(next.buckets)) refuse(isLast ? 'LongTerms' : 'Object[]')
    if (isLast && name === step && next.values !== undefined)
      throw new SearchError(
        400,
        'aggregation_execution_exception',
        `buckets_path must reference either a number value or a single value numeric metric aggregation, but [${name}] contains multiple values. Please specify which to use.`,
      )
    at = next
  }
}
export function siblingPipeline(pipeline: Aggregation, results: ReadonlyMap<string, Json>): Result {
  const { kind, body, name } = pipeline
  const path = needPath(pipeline)
  const [first, ...rest] = results.has(path.split('>')[0]) ? path.split('>') : path.replace('.', '>').split('>')
  const around = results.get(first)
  if (!around)
    throw new SearchError(400, 'action_request_validation_exception', `Validation Failed: 1: No aggregation found for path [${path}];`)
  if (around.buckets === undefined)
    throw new SearchError(
      400,
      'action_request_validation_exception',
      `Validation Failed: 1: The first aggregation in buckets_path must be a multi-bucket aggregation for aggregation [${name}] found :org.elasticsearch.search.aggregations.metrics for buckets path: ${path};`,
    )
  const buckets = bucketsOf(around)
  if (buckets.length > 0) checkSingle(buckets[0], rest.join('>'))
  const found = buckets
    .map((bucket) => ({
      key: String(bucket.key_as_string ?? bucket.key),
      value: valueOf(bucket, rest.length > 0 ? rest.join('>') : '_count', body.gap_policy ?? 'skip'),
    }))
    .filter(({ value }) => !Number.isNaN(value))
  const values = found.map(({ value }) => value)
  const statistics = statisticsOf((take) => values.forEach(take))
  const { count, sum, min, max } = statistics
  const single = (value: number | null): Result => ({ type: 'simple_value', body: { value: double(value) } })
  const plain =
    count === 0
      ? { count, min: null, max: null, avg: null, sum: double(0) }
      : { count, min: double(min), max: double(max), avg: double(sum / count), sum: double(sum) }
  switch (kind) {
    case 'avg_bucket':
      return single(count === 0 ? null : sum / count)
    case 'sum_bucket':
      return single(sum)
    case 'min_bucket':
    case 'max_bucket': {
      const best = kind === 'min_bucket' ? min : max
      const keys = found.filter(({ value }) => value === best).map(({ key }) => key)
      return { type: 'bucket_metric_value', body: { value: count === 0 ? null : double(best), keys } }
    }
    case 'stats_bucket':
      return { type: 'stats_bucket', body: plain }
    case 'extended_stats_bucket':
      return { type: 'extended_stats_bucket', body: { ...plain, ...extendedStats(statistics, Number(body.sigma ?? 2)) } }
    default: {
      const sorted = [...values].sort((a, b) => a - b)
      const percents = (body.percents as number[] | undefined) ?? [1, 5, 25, 50, 75, 95, 99]
      const pairs = percents.map((percent) => [
        Number.isInteger(percent) ? `${percent}.0` : String(percent),
        sorted.length === 0
          ? null
          : double(sorted[Math.max(0, Math.min(sorted.length - 1, Math.round((percent / 100) * (sorted.length - 1))))]),
      ])
      return { type: 'percentiles_bucket', body: { values: Object.fromEntries(pairs) } }
    }
  }
}
