/** Percentiles, percentile ranks and the median absolute deviation. */
import { writeJson } from '../../text/json.ts'
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import type { Aggregation, Aggregator, Group } from './aggregation.ts'
import { FloatList } from '../engine/int-list.ts'
import { eachNumber, sourceOf, type Source } from './value-source.ts'

function sortedValues(groups: readonly Group[], source: Source): Float64Array {
  const values = new FloatList()
  eachNumber(groups, source, (value) => values.push(value))
  return values.items.subarray(0, values.size).sort()
}
/** Interpolates between values as a t-digest does: each value is the middle of its share. */
function quantile(sorted: Float64Array, part: number): number {
  const index = part * sorted.length - 0.5
  if (index <= 0) return sorted[0]
  if (index >= sorted.length - 1) return sorted[sorted.length - 1]
  const low = Math.floor(index)
  return sorted[low] + (sorted[low + 1] - sorted[low]) * (index - low)
}
/** HDR histograms keep a fixed number of digits, and return the highest value with the same digits. */
function hdrQuantile(sorted: Float64Array, part: number, digits: number): number {
  const rank = Math.max(1, Math.ceil(part * sorted.length - 1e-9))
  const halfCount = 2 ** Math.ceil(Math.log2(2 * 10 ** digits)) / 2
  const least = sorted.find((value) => value > 0) ?? 1
  const unit = 2 ** Math.floor(Math.log2(least)) / halfCount
  const value = sorted[rank - 1]
  if (value <= 0) return 0
  const step = 2 ** Math.floor(Math.log2(value)) / halfCount
  return Math.floor(value / step) * step + step - unit
}
const defaults = [1, 5, 25, 50, 75, 95, 99]
const keyText = (percent: number): string => (Number.isInteger(percent) ? `${percent}.0` : String(percent))

function valuesBody(keys: readonly number[], values: readonly number[], aggregation: Aggregation, source: Source): Json {
  const isText = source.hasFormat || source.field?.type === 'date'
  const shown = values.map((value) => (Number.isNaN(value) ? null : double(value)))
  const text = (value: number): string => String(source.format.number(value))
  if (aggregation.body.keyed === false)
    return {
      values: keys.map((key, at) => ({
        key: double(key),
        value: shown[at],
        ...(isText && shown[at] !== null && { value_as_string: text(values[at]) }),
      })),
    }
  const pairs = keys.flatMap((key, at): [string, unknown][] => [
    [keyText(key), shown[at]],
    ...(isText && shown[at] !== null ? ([[`${keyText(key)}_as_string`, text(values[at])]] as [string, unknown][]) : []),
  ])
  return { values: Object.fromEntries(pairs) }
}
function checkSettings({ body, name }: Aggregation): { isHdr: boolean; digits: number } {
  const tdigest = (body.tdigest ?? {}) as Json
  const hdr = body.hdr as Json | undefined
  if (tdigest.compression !== undefined && Number(tdigest.compression) < 0)
    throw illegalArgument(
      `[compression] must be greater than or equal to 0. Found [${String(double(Number(tdigest.compression))?.value.toFixed(1))}] in [${name}]`,
    )
  if (hdr?.number_of_significant_value_digits === null || tdigest.compression === null || body.percents === null)
    throw parsingError(`[percentiles] settings must not be null: [${name}]`)
  const digits = Number(hdr?.number_of_significant_value_digits ?? 3)
  if (digits < 0 || digits > 5) throw illegalArgument(`[numberOfSignificantValueDigits] must be between 0 and 5: [${name}]`)
  return { isHdr: hdr !== undefined, digits }
}

export const percentileAggregations: Readonly<Record<string, Aggregator>> = {
  percentiles: (aggregation, groups, run) => {
    const { isHdr, digits } = checkSettings(aggregation)
    const source = sourceOf(aggregation, run)
    const given = aggregation.body.percents
    if (given !== undefined && (!Array.isArray(given) || given.length === 0))
      throw illegalArgument(`[percents] must not be empty: [${aggregation.name}]`)
    const percents = ((given as number[] | undefined) ?? defaults).map(Number)
    for (const percent of percents)
      if (!(percent >= 0 && percent <= 100))
        throw illegalArgument(`percent must be in [0,100], got [${keyText(percent)}]: [${aggregation.name}]`)
    const sorted = sortedValues(groups, source)
    if (isHdr && sorted[0] < 0)
      throw new SearchError(
        500,
        'array_index_out_of_bounds_exception',
        `The value ${writeJson(double(sorted[0]))} is out of bounds for histogram: negative values cannot be recorded`,
      )
    const values = [...percents]
      .sort((a, b) => a - b)
      .map((percent) => (sorted.length === 0 ? NaN : isHdr ? hdrQuantile(sorted, percent / 100, digits) : quantile(sorted, percent / 100)))
    return {
      type: isHdr ? 'hdr_percentiles' : 'tdigest_percentiles',
      body: valuesBody(
        [...percents].sort((a, b) => a - b),
        values,
        aggregation,
        source,
      ),
    }
  },
  percentile_ranks: (aggregation, groups, run) => {
    const { isHdr } = checkSettings(aggregation)
    const source = sourceOf(aggregation, run)
    const sorted = sortedValues(groups, source)
    const wanted = ((aggregation.body.values as number[] | undefined) ?? []).map(Number).sort((a, b) => a - b)
    if (wanted.length === 0) throw illegalArgument(`[values] must not be an empty array: [${aggregation.name}]`)
    const ranks = wanted.map((value) => {
      if (sorted.length === 0) return NaN
      const below = sorted.filter((one) => one < value).length
      const equal = sorted.filter((one) => one === value).length
      return ((below + (isHdr ? equal : equal / 2)) / sorted.length) * 100
    })
    return { type: isHdr ? 'hdr_percentile_ranks' : 'tdigest_percentile_ranks', body: valuesBody(wanted, ranks, aggregation, source) }
  },
  median_absolute_deviation: (aggregation, groups, run) => {
    const compression = aggregation.body.compression
    if (compression !== undefined && Number(compression) <= 0)
      throw illegalArgument(`[compression] must be greater than 0. Found [${keyText(Number(compression))}] in [${aggregation.name}]`)
    const sorted = sortedValues(groups, sourceOf(aggregation, run))
    if (sorted.length === 0) return { type: 'median_absolute_deviation', body: { value: null } }
    const median = quantile(sorted, 0.5)
    const distances = sorted.map((value) => Math.abs(value - median)).sort()
    return { type: 'median_absolute_deviation', body: { value: double(quantile(distances, 0.5)) } }
  },
}
