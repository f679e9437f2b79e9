/** Runs the aggregations of a search: finds each type in its table, and combines the results. */
import { parsingError, SearchError } from '../body/errors.ts'
import { placeOfKey } from '../body/json-position.ts'
import type { Json } from '../body/json-text.ts'
import { AggregationProfile } from './profile.ts'
import { documentCount, type Aggregation, type Aggregator, type Group, type Result, type Run } from './aggregation.ts'
import { compositeAggregations } from './composite.ts'
import { dateAggregations } from './date-histogram.ts'
import { filterAggregations } from './filters.ts'
import { histogramAggregations } from './histogram.ts'
import { metricAggregations } from './metrics.ts'
import { checkAggregationOptions } from './options.ts'
import { percentileAggregations } from './percentiles.ts'
import { inOrder, isPipeline, parentPipeline, pipelineNames, refuseAtTop, siblingPipeline } from './pipelines.ts'
import { placeAggregations } from './places.ts'
import { rangeAggregations } from './ranges.ts'
import { significantAggregations } from './significant.ts'
import { termsAggregations } from './terms.ts'

const aggregators: Readonly<Record<string, Aggregator>> = {
  ...metricAggregations,
  ...percentileAggregations,
  ...termsAggregations,
  ...significantAggregations,
  ...histogramAggregations,
  ...dateAggregations,
  ...rangeAggregations,
  ...placeAggregations,
  ...filterAggregations,
  ...compositeAggregations,
}
export function aggregate(aggregations: readonly Aggregation[], groups: readonly Group[], run: Omit<Run, 'aggregate'>): Json {
  const types = new WeakMap<object, string>()
  const found = results(aggregations, groups, {
    ...run,
    aggregate: results,
    buckets: { count: 0 },
    isTop: true,
    types,
  })
  return run.typedKeys ? (typed(found, types) as Json) : found
}

/** `typed_keys`: puts the type of each result before its name. */
function typed(value: unknown, types: WeakMap<object, string>): unknown {
  if (Array.isArray(value)) return value.map((item) => typed(item, types))
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => {
      const type = member !== null && typeof member === 'object' ? types.get(member as object) : undefined
      return [type === undefined ? key : `${type}#${key}`, typed(member, types)]
    }),
  )
}
/** Adds `meta` in place, because the type of a result is known by the identity of the object. */
function withMeta(body: Json, meta: unknown): Json {
  if (meta === undefined) return body
  const own = { ...body }
  for (const key of Object.keys(body)) delete body[key]
  return Object.assign(body, { meta }, own)
}

/** `text`: the whole request, for the places of errors. */
export function readAggregations(body: Json, text: string): Aggregation[] {
  return Object.entries(body).map(([name, given]) => {
    if (/[[\]>]/.test(name))
      throw parsingError(
        `Invalid aggregation name [${name}]. Aggregation names can contain any character except '[', ']', and '>'`,
        placeOfKey(text, name).key,
      )
    const { aggs, aggregations, meta, ...kinds } = (given ?? {}) as Json
    const names = Object.keys(kinds)
    if (names.length === 0) throw parsingError(`Missing definition for aggregation [${name}]`, placeOfKey(text, name).value)
    if (names.length > 1)
      throw parsingError(
        `Found two aggregation type definitions in [${name}]: [${names[0]}] and [${names[1]}]`,
        placeOfKey(text, names[1]).key,
      )
    const [kind] = names
    if (!Object.hasOwn(aggregators, kind) && !isPipeline(kind)) {
      const { line, col } = placeOfKey(text, kind).value
      throw new SearchError(
        400,
        'parsing_exception',
        `Unknown aggregation type [${kind}]`,
        { line, col },
        new SearchError(400, 'named_object_not_found_exception', `[${line}:${col}] unknown field [${kind}]`),
      )
    }
    const subs = (aggs ?? aggregations) as Json | undefined
    const options = (kinds[kind] ?? {}) as Json
    checkAggregationOptions(kind, options, text)
    return { name, kind, body: options, subs: subs ? readAggregations(subs, text) : [], meta }
  })
}

function results(aggregations: readonly Aggregation[], groups: readonly Group[], run: Run): Json {
  const shown: Json = {}
  const plain = new Map<string, Json>()
  for (const aggregation of aggregations) {
    if (isPipeline(aggregation.kind)) continue
    const { type, body } = run.profiles ? profiled(aggregation, groups, run) : aggregators[aggregation.kind](aggregation, groups, run)
    for (const pipeline of inOrder(aggregation.subs)) if (pipelineNames.parents.includes(pipeline.kind)) parentPipeline(pipeline, body, run)
    plain.set(aggregation.name, body)
    run.types?.set(body, type)
    shown[aggregation.name] = withMeta(body, aggregation.meta)
  }
  for (const pipeline of inOrder(aggregations)) {
    if (pipelineNames.parents.includes(pipeline.kind)) {
      if (run.isTop) refuseAtTop(pipeline)
      continue
    }
    const { type, body } = siblingPipeline(pipeline, plain)
    plain.set(pipeline.name, body)
    run.types?.set(body, type)
    shown[pipeline.name] = body
  }
  return shown
}
function profiled(aggregation: Aggregation, groups: readonly Group[], run: Run): Result {
  const { clock } = run.node
  let profile = run.profiles!.get(aggregation.name)
  if (!profile) run.profiles!.set(aggregation.name, (profile = new AggregationProfile(aggregation)))
  const started = clock.monotonic()
  const found = aggregators[aggregation.kind](aggregation, groups, { ...run, profiles: profile.children })
  profile.add({ ...found, ms: clock.monotonic() - started, documents: documentCount(groups) })
  return found
}
