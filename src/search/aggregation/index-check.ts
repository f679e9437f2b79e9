/** Whether an index can answer the aggregations of a search. One that cannot is a failed shard, and the others still answer. */
import { illegalArgument } from '../body/errors.ts'
import type { Field } from '../mapping/field.ts'
import type { Json } from '../body/json-text.ts'
import type { QueryContext } from '../query/context.ts'
import { columnField } from '../hits/field-values.ts'
import { sorterFor, sortOrders } from '../hits/sort.ts'
import type { Aggregation } from './aggregation.ts'

const isNumber = ({ storage }: Field): boolean => storage === 'numbers'
const isNumberOrRange = (field: Field): boolean => isNumber(field) || field.type.endsWith('_range')
const isPoint = ({ type }: Field): boolean => type === 'geo_point'
const isSingle = ({ storage }: Field): boolean => storage !== 'pairs'
const numeric = `avg sum min max stats extended_stats weighted_avg percentiles percentile_ranks median_absolute_deviation range date_range
  auto_date_histogram variable_width_histogram`.split(/\s+/)

/** The fields that a type of aggregation takes. Other types take every field that has a column. */
const takes: Readonly<Record<string, (field: Field) => boolean>> = {
  ...Object.fromEntries(numeric.map((kind) => [kind, isNumber])),
  histogram: isNumberOrRange,
  date_histogram: isNumberOrRange,
  terms: isSingle,
  rare_terms: isSingle,
  significant_terms: isSingle,
  ip_range: ({ type }) => type === 'ip',
  geo_distance: isPoint,
  geohash_grid: isPoint,
  geotile_grid: isPoint,
  geo_bounds: isPoint,
  geo_centroid: isPoint,
}

/** Throws the error of the shard. The depth of a bucket does not matter, nor whether it has documents. */
export function checkIndex(context: QueryContext, aggregations: readonly Aggregation[]): void {
  for (const aggregation of aggregations) {
    const { kind, body, subs } = aggregation
    for (const [reader, options] of readersOf(aggregation)) checkField(context, reader, (options as Json | undefined)?.field)
    if (kind === 'filter' && Object.keys(body).length > 0) context.compile(body)
    if (kind === 'filters' || kind === 'adjacency_matrix') for (const query of Object.values(body.filters ?? {})) context.compile(query)
    if (kind === 'top_hits' || kind === 'top_metrics') for (const order of sortOrders(body.sort)) sorterFor(context, order)
    checkIndex(context, subs)
  }
}
/** The parts of an aggregation that may name a field, each with its type. */
function readersOf({ kind, body }: Aggregation): [string, unknown][] {
  switch (kind) {
    case 'composite':
      return ([body.sources ?? []].flat() as Json[]).flatMap((source) => Object.entries(Object.values(source)[0] as Json))
    case 'multi_terms':
      return [body.terms ?? []].flat().map((one) => ['terms', one])
    case 'weighted_avg':
      return [body.value, body.weight].map((one) => [kind, one])
    case 'filter':
    case 'significant_text':
      return []
    default:
      return [[kind, body]]
  }
}
function checkField({ index }: QueryContext, kind: string, path: unknown): void {
  const field = path === undefined ? undefined : columnField(index, String(path))
  if (field && Object.hasOwn(takes, kind) && !takes[kind](field))
    throw illegalArgument(`Field [${String(path)}] of type [${field.type}] is not supported for aggregation [${kind}]`)
}
