/** Aggregations that return numbers (sums, averages, counts), and the best hits of a bucket. */
import { writeJson } from '../../text/json.ts'
import { contentError, illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { placeOfKey } from '../body/json-position.ts'
import { double, type Json } from '../body/json-text.ts'
import { hasBit, newBits, setBit } from '../engine/bits.ts'
import { scoreAt } from '../query/matches.ts'
import { columnField } from '../hits/field-values.ts'
import { hitBody } from '../hits/hit-body.ts'
import { nestedHit } from '../hits/nested-hits.ts'
import { searchRequest } from '../hits/search-request.ts'
import { sorterFor } from '../hits/sort.ts'
import { mergeHits, topOfSegment } from '../hits/top-hits.ts'
import { documentCount, needField, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { eachNumber, fieldFor, pathIn, sourceOf, type Source, type TakeNumber } from './value-source.ts'
import { addressText } from '../mapping/ip-address.ts'

interface Statistics {
  count: number
  sum: number
  min: number
  max: number
  squares: number
}
/** Kahan summation: adds small doubles to large ones without losing digits. */
export function statisticsOf(each: (take: (value: number) => void) => void): Statistics {
  const found = { count: 0, sum: 0, min: Infinity, max: -Infinity, squares: 0 }
  let rest = 0
  let squaresRest = 0
  each((value) => {
    found.count++
    const corrected = value - rest
    const sum = found.sum + corrected
    rest = Number.isFinite(sum) ? sum - found.sum - corrected : 0
    found.sum = sum
    const square = value * value - squaresRest
    const squares = found.squares + square
    squaresRest = Number.isFinite(squares) ? squares - found.squares - square : 0
    found.squares = squares
    if (value < found.min) found.min = value
    if (value > found.max) found.max = value
  })
  return found
}
const textOf = (source: Source, value: number): Json => {
  const isText =
    source.field?.type === 'date' || source.field?.type === 'date_nanos' || source.field?.type === 'boolean' || source.hasFormat
  if (!isText) return {}
  const shown = source.format.number(value)
  return { value_as_string: typeof shown === 'string' ? shown : typeof shown === 'object' ? String(value) : String(shown) }
}

const single =
  (pick: (statistics: Statistics) => number | null): Aggregator =>
  (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const value = pick(statisticsOf((take) => eachNumber(groups, source, take)))
    return { type: aggregation.kind, body: { value: double(value), ...(value !== null && textOf(source, value)) } }
  }

function statsBody(source: Source, { count, sum, min, max }: Statistics): Json {
  if (count === 0) return { count, min: null, max: null, avg: null, sum: double(0) }
  const text = (value: number): unknown => textOf(source, value).value_as_string
  return {
    count,
    min: double(min),
    max: double(max),
    avg: double(sum / count),
    sum: double(sum),
    ...(text(0) !== undefined && {
      min_as_string: text(min),
      max_as_string: text(max),
      avg_as_string: text(sum / count),
      sum_as_string: text(sum),
    }),
  }
}
export function extendedStats(found: Statistics, sigma = 2): Json {
  const { count, sum, squares } = found
  const empty = { upper: null, lower: null, upper_population: null, lower_population: null, upper_sampling: null, lower_sampling: null }
  if (count === 0)
    return {
      sum_of_squares: null,
      variance: null,
      variance_population: null,
      variance_sampling: null,
      std_deviation: null,
      std_deviation_population: null,
      std_deviation_sampling: null,
      std_deviation_bounds: empty,
    }
  const spread = squares - (sum * sum) / count
  const variance = Math.max(0, spread / count)
  const sampling = count < 2 ? NaN : Math.max(0, spread / (count - 1))
  const average = sum / count
  const deviation = Math.sqrt(variance)
  const samplingDeviation = Math.sqrt(sampling)
  return {
    sum_of_squares: double(squares),
    variance: double(variance),
    variance_population: double(variance),
    variance_sampling: double(sampling),
    std_deviation: double(deviation),
    std_deviation_population: double(deviation),
    std_deviation_sampling: double(samplingDeviation),
    std_deviation_bounds: {
      upper: double(average + sigma * deviation),
      lower: double(average - sigma * deviation),
      upper_population: double(average + sigma * deviation),
      lower_population: double(average - sigma * deviation),
      upper_sampling: double(average + sigma * samplingDeviation),
      lower_sampling: double(average - sigma * samplingDeviation),
    },
  }
}

/** Calls `take` with the numbers of the indices in which the field has numbers. Returns the groups of the other indices. */
function takeNumbers(aggregation: Aggregation, groups: readonly Group[], run: Run, take: TakeNumber): Group[] {
  const path = needField(aggregation)
  const contexts = run.contexts.filter(({ index }) => /numbers|pairs/.test(columnField(index, path)?.storage ?? ''))
  if (contexts.length === 0) return [...groups]
  const numeric = new Set(contexts)
  const hasTerms = ({ context }: Group): boolean => !numeric.has(context) && context.field(path) !== undefined
  eachNumber(
    groups.filter((group) => !hasTerms(group)),
    sourceOf(aggregation, { ...run, contexts }),
    take,
  )
  return groups.filter(hasTerms)
}

/** Exact. Elasticsearch estimates from 3,000 values on. */
function cardinality(aggregation: Aggregation, groups: readonly Group[], run: Run): number {
  const path = needField(aggregation)
  if (path === '_index') return new Set(groups.filter(({ documents }) => documents.length > 0).map(({ context }) => context)).size
  const missing = aggregation.body.missing
  const values = new Set<unknown>()
  for (const { view, documents, context } of takeNumbers(aggregation, groups, run, (value, _place, _group, low) =>
    values.add(low === 0 ? value : `${value} ${low}`),
  )) {
    const part = view.segment.part(context.field(path)?.path ?? path)
    if (!part || part.kind !== 'terms') {
      if (missing !== undefined && documents.length > 0) values.add(String(missing))
      continue
    }
    const seen = new Uint8Array(part.terms.count)
    let lacksSome = false
    for (const document of documents) {
      const from = part.starts ? part.starts[document] : document
      const to = part.starts ? part.starts[document + 1] : document + 1
      if (from === to || part.ordinals[from] < 0) lacksSome = true
      else for (let at = from; at < to; at++) seen[part.ordinals[at]] = 1
    }
    if (lacksSome && missing !== undefined) values.add(String(missing))
    for (let ordinal = 0; ordinal < seen.length; ordinal++) if (seen[ordinal] === 1) values.add(part.terms.get(ordinal))
  }
  return values.size
}

function valueCount(aggregation: Aggregation, groups: readonly Group[], run: Run): number {
  const path = needField(aggregation)
  if (path === '_index') return documentCount(groups)
  let count = 0
  for (const { view, documents, context } of takeNumbers(aggregation, groups, run, () => count++)) {
    const part = view.segment.part(context.field(path)?.path ?? path)
    for (const document of documents) {
      const has =
        part?.kind === 'terms'
          ? part.starts
            ? part.starts[document + 1] - part.starts[document]
            : part.ordinals[document] >= 0
              ? 1
              : 0
          : 0
      count += has === 0 && aggregation.body.missing !== undefined ? 1 : has
    }
  }
  return count
}

const topHits: Aggregator = (aggregation, groups, run) => {
  const request = { ...searchRequest({ size: 3, ...aggregation.body }, run.request.text), query: run.request.query }
  const limit = run.contexts[0]?.index.number('max_inner_result_window', 100) ?? 100
  if (request.from + request.size > limit)
    throw illegalArgument(
      `Top hits result window is too large, the top hits aggregator [${aggregation.name}]'s from + size must be less than or equal to: [${limit}] but was [${request.from + request.size}]. This limit can be set by changing the [index.max_inner_result_window] index level setting.`,
    )
  const orders = request.sort.length > 0 ? request.sort : [{ path: '_score', isDescending: true, options: {} }]
  const wanted = request.from + request.size
  const lists = groups.map(({ context, view, documents, scores }, segmentRank) => {
    const bits = newBits(view.segment.size)
    for (const document of documents) setBit(bits, document)
    const sorters = orders.map((order) => sorterFor(context, order))
    return topOfSegment({ context, view, matches: scores, bits, sorters, count: wanted, after: undefined, segmentRank })
  })
  const context = groups[0]?.context
  const sorters = context ? orders.map((order) => sorterFor(context, order)) : []
  const hits = mergeHits(lists, sorters, wanted)
  const isByScore = request.sort.length === 0 || orders.some(({ path }) => path === '_score') || request.tracksScores
  let maxScore = -Infinity
  if (isByScore)
    for (const { documents, scores } of groups) for (const document of documents) maxScore = Math.max(maxScore, scoreAt(scores, document))
  return {
    type: 'top_hits',
    body: {
      hits: {
        total: run.request.totalAsInt ? documentCount(groups) : { value: documentCount(groups), relation: 'eq' },
        max_score: isByScore && hits.length > 0 ? double(maxScore) : null,
        hits: hits.slice(request.from).map((hit) => {
          const { segment } = hit.view
          const paths = segment.terms('_nested_path')
          const ordinal = paths ? paths.ordinals[paths.starts ? paths.starts[hit.document] : hit.document] : -1
          const isNested = segment.roots !== undefined && !hasBit(segment.roots, hit.document)
          const own = request.sort.length > 0 ? orders.map((order) => sorterFor(hit.context, order)) : undefined
          if (isNested) return nestedHit(hit, paths!.terms.get(ordinal), request, own, undefined)
          return hitBody(run.node, hit, request, isByScore, own)
        }),
      },
    },
  }
}

export const metricAggregations: Readonly<Record<string, Aggregator>> = {
  avg: single(({ count, sum }) => (count === 0 ? null : sum / count)),
  sum: single(({ sum }) => sum),
  min: single(({ count, min }) => (count === 0 ? null : min)),
  max: single(({ count, max }) => (count === 0 ? null : max)),
  stats: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    return {
      type: 'stats',
      body: statsBody(
        source,
        statisticsOf((take) => eachNumber(groups, source, take)),
      ),
    }
  },
  extended_stats: (aggregation, groups, run) => {
    const sigma = Number(aggregation.body.sigma ?? 2)
    if (!(sigma >= 0)) {
      const { line, col } = placeOfKey(run.request.text, 'sigma').value
      const reason = Number.isNaN(sigma)
        ? new SearchError(400, 'number_format_exception', `For input string: "${String(aggregation.body.sigma)}"`)
        : illegalArgument(`[sigma] must be greater than or equal to 0. Found [${writeJson(double(sigma))}] in [${aggregation.name}]`)
      throw contentError(`[${line}:${col}] [extended_stats] failed to parse field [sigma]`, reason)
    }
    const source = sourceOf(aggregation, run)
    const found = statisticsOf((take) => eachNumber(groups, source, take))
    return { type: 'extended_stats', body: { ...statsBody(source, found), ...extendedStats(found, sigma) } }
  },
  value_count: (aggregation, groups, run) => ({ type: 'value_count', body: { value: valueCount(aggregation, groups, run) } }),
  cardinality: (aggregation, groups, run) => {
    const threshold = Number(aggregation.body.precision_threshold ?? 3000)
    if (threshold < 0)
      throw illegalArgument(`[precisionThreshold] must be greater than or equal to 0. Found [${threshold}] in [${aggregation.name}]`)
    return { type: 'cardinality', body: { value: cardinality(aggregation, groups, run) } }
  },
  weighted_avg: (aggregation, groups, run) => {
    const { value, weight } = aggregation.body as { value?: Json; weight?: Json }
    if (!value || !weight) throw parsingError('[weighted_avg] needs [value] and [weight]')
    const valueSource = sourceOf({ kind: 'weighted_avg', body: value }, run)
    const weightSource = sourceOf({ kind: 'weighted_avg', body: weight }, run)
    let sum = 0
    let weights = 0
    for (const group of groups) {
      const byPlace = new Map<number, number>()
      eachNumber([group], weightSource, (one, place) => {
        if (byPlace.has(place))
          throw illegalArgument(
            'Encountered more than one weight for a single document. Use a script to combine multiple weights-per-doc into a single value.',
          )
        byPlace.set(place, one)
      })
      eachNumber([group], valueSource, (one, place) => {
        const own = byPlace.get(place)
        if (own === undefined) return
        sum += one * own
        weights += own
      })
    }
    return { type: 'weighted_avg', body: { value: weights === 0 ? null : double(sum / weights) } }
  },
  top_hits: topHits,
  top_metrics: (aggregation, groups, run) => {
    const { metrics, size = 1, sort } = aggregation.body as { metrics: Json | Json[]; size?: number; sort: unknown }
    const names = [metrics].flat().map((one) => String((one as Json).field))
    const inner = topHits({ ...aggregation, body: { size, sort, docvalue_fields: names, _source: false } }, groups, run).body as {
      hits: { hits: { sort: unknown[]; fields?: Json }[] }
    }
    return {
      type: 'top_metrics',
      body: {
        top: inner.hits.hits.map((hit) => ({
          sort: hit.sort,
          metrics: Object.fromEntries(names.map((name) => [name, ((hit.fields?.[name] as unknown[] | undefined) ?? [null])[0]])),
        })),
      },
    }
  },
  string_stats: (aggregation, groups, run) => {
    const path = needField(aggregation)
    const field = fieldFor(run, path)
    const lengths: number[] = []
    const letters = new Map<string, number>()
    for (const { view, documents, context } of groups) {
      const part = view.segment.terms(pathIn({ context }, { path }))
      if (!part) continue
      for (const document of documents) {
        const from = part.starts ? part.starts[document] : document
        const to = part.starts ? part.starts[document + 1] : document + 1
        for (let at = from; at < to; at++) {
          if (part.ordinals[at] < 0) continue
          const term = part.terms.get(part.ordinals[at])
          const text = field?.type === 'ip' ? addressText(term) : term
          lengths.push(text.length)
          for (const letter of text) letters.set(letter, (letters.get(letter) ?? 0) + 1)
        }
      }
    }
    const total = [...letters.values()].reduce((sum, count) => sum + count, 0)
    const entropy = [...letters.values()].reduce((sum, count) => sum - (count / total) * Math.log2(count / total), 0)
    const sum = lengths.reduce((all, length) => all + length, 0)
    const isEmpty = lengths.length === 0
    return {
      type: 'string_stats',
      body: {
        count: lengths.length,
        min_length: isEmpty ? null : lengths.reduce((a, b) => Math.min(a, b)),
        max_length: isEmpty ? null : lengths.reduce((a, b) => Math.max(a, b)),
        avg_length: isEmpty ? null : double(sum / lengths.length),
        entropy: double(entropy),
      },
    }
  },
  scripted_metric: () => {
    throw parsingError('[scripted_metric] needs scripts, which this server does not run')
  },
}
