/** `date_histogram` and `auto_date_histogram`: counts documents over time. */
import { illegalArgument } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { countBuckets, inside, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { calendarUnit, rounding, type Rounding } from './rounding.ts'
import { orderOf, sortBuckets } from './terms.ts'
import { dateOf, eachNumber, eachNumberOf, eachRange, columnOf, sourceOf, type Source } from './value-source.ts'

interface TimeBucket {
  key: number
  count: number
  groups: () => Group[]
}
interface Bounds {
  min?: number
  max?: number
}

/** Log lines are nearly in order, so the next value is mostly in the same bucket. */
function byTime(groups: readonly Group[], source: Source, round: Rounding, run: Run, keeps: boolean, hard?: Bounds): TimeBucket[] {
  const numbers = new Map<number, number>()
  const buckets = new Buckets(groups, keeps)
  let from = NaN
  let to = NaN
  let number = -1
  const find = (value: number): void => {
    from = round.floor(value)
    to = round.next(from)
    number = numbers.get(from) ?? -1
    if (number === -1) numbers.set(from, (number = numbers.size))
  }
  let last = -1
  let lastNumber = -1
  // Hard bounds leave out whole buckets, and also the one with the upper bound.
  const firstKey = hard?.min === undefined ? -Infinity : round.floor(hard.min)
  const endKey = hard?.max === undefined ? Infinity : round.floor(hard.max)
  const take = (value: number, place: number, group: number): void => {
    if (!(value >= from && value < to)) find(value)
    if (from < firstKey || from >= endKey) return
    if (place === last && number === lastNumber) return
    last = place
    lastNumber = number
    buckets.add(group, place, number)
  }
  /** Adds neighbours in the same bucket at once. */
  const takeAll = (documents: Int32Array, values: Float64Array, group: number): void => {
    let start = 0
    // Local copies, because the loop reads them for each document.
    let [low, high] = [from, to]
    for (let place = 0; place < documents.length; place++) {
      const value = values[documents[place]]
      if (value >= low && value < high) continue
      if (place > start) buckets.addRun(group, start, place, number)
      start = place
      if (value === value) find(value)
      else start++
      ;[low, high] = [from, to]
    }
    if (documents.length > start) buckets.addRun(group, start, documents.length, number)
  }
  const countTimes = (): void => {
    for (const [index, group] of groups.entries()) {
      const values = hard ? undefined : columnOf(group, source)
      last = -1
      if (values) takeAll(group.documents, values, index)
      else eachNumberOf(group, index, source, take)
    }
  }
  if (source.field?.storage === 'pairs')
    eachRange(groups, source, (low, high, place, group) => {
      const last = Math.min(high, hard?.max ?? Infinity)
      if (last === Infinity) throw illegalArgument(`a range of [${source.path}] has no end: [hard_bounds] must limit it`)
      for (const { key } of withEmpty([], round, { min: Math.max(low, hard?.min ?? -Infinity), max: last }, run)) {
        const known = numbers.get(key)
        if (known === undefined) numbers.set(key, numbers.size)
        buckets.add(group, place, known ?? numbers.size - 1)
      }
    })
  else countTimes()
  const groupsOf = buckets.split()
  return [...numbers]
    .map(([key, one]) => ({ key, count: buckets.count(one), groups: () => groupsOf(one) }))
    .filter(({ count }) => count > 0)
}
function withEmpty(found: readonly TimeBucket[], round: Rounding, bounds: Bounds, run: Run): TimeBucket[] {
  const byKey = new Map(found.map((bucket) => [bucket.key, bucket]))
  let from = found.reduce((least, { key }) => Math.min(least, key), Infinity)
  let to = found.reduce((most, { key }) => Math.max(most, key), -Infinity)
  if (bounds.min !== undefined) from = Math.min(from, round.floor(bounds.min))
  if (bounds.max !== undefined) to = Math.max(to, round.floor(bounds.max))
  const all: TimeBucket[] = []
  for (let key = from; key <= to; key = round.next(key)) {
    all.push(byKey.get(key) ?? { key, count: 0, groups: () => [] })
    // Checks the number of buckets before they are created: years in seconds would fill the memory.
    if (all.length % 65_536 === 0) countBuckets(run, 65_536)
  }
  return all
}
const keyText = (source: Source, run: Run, body: Json, key: number): string => {
  if (source.field !== undefined && !source.field.type.startsWith('date')) return String(source.format.number(key))
  if (source.field) return String(source.format.number(key))
  const format = run.node.indices.tools.formats.get(body.format === undefined ? 'strict_date_optional_time' : String(body.format))
  return format.format(key, body.time_zone === undefined ? undefined : String(body.time_zone))
}
function boundsOf(given: unknown, source: Source, run: Run, aggregation: Aggregation): Bounds | undefined {
  if (given === undefined) return undefined
  const { min, max } = given as { min?: unknown; max?: unknown }
  const { format, time_zone } = aggregation.body
  const bound = (value: unknown): number | undefined =>
    value === undefined || value === null ? undefined : dateOf(run, source.field, value, format, time_zone)
  const bounds = { min: bound(min), max: bound(max) }
  if (bounds.min !== undefined && bounds.max !== undefined && bounds.min > bounds.max)
    throw illegalArgument(
      `[extended_bounds.min][${String(min)}] cannot be greater than [extended_bounds.max][${String(max)}] for histogram aggregation [${aggregation.name}]`,
    )
  return bounds
}

export function roundingOf(body: Json, run: Run, name: string): Rounding {
  const { formats } = run.node.indices.tools
  const zone = body.time_zone === undefined ? undefined : String(body.time_zone)
  const { offset, calendar_interval, fixed_interval, interval } = body
  if (calendar_interval !== undefined) return rounding(formats, { calendar: String(calendar_interval), zone, offset })
  if (fixed_interval !== undefined) return rounding(formats, { fixed: String(fixed_interval), zone, offset })
  if (interval === undefined) throw illegalArgument(`Invalid interval specified, must be non-null and non-empty: [${name}]`)
  const text = typeof interval === 'number' ? `${interval}ms` : String(interval)
  return rounding(formats, calendarUnit(text) ? { calendar: text, zone, offset } : { fixed: text, zone, offset })
}

const dateHistogram: Aggregator = (aggregation, groups, run) => {
  const { body, subs } = aggregation
  const source = sourceOf(aggregation, run)
  const round = roundingOf(body, run, aggregation.name)
  const minCount = Number(body.min_doc_count ?? 0)
  const extended = boundsOf(body.extended_bounds, source, run, aggregation)
  const hard = boundsOf(body.hard_bounds, source, run, aggregation)
  let found = byTime(groups, source, round, run, subs.length > 0, hard)
  if (minCount === 0 && (found.length > 0 || extended)) found = withEmpty(found, round, extended ?? {}, run)
  const bodies = found
    .filter(({ count }) => count >= minCount)
    .map(({ key, count, groups: own }) => ({
      key,
      count,
      body: { key_as_string: keyText(source, run, body, key), key, doc_count: count, ...inside(aggregation, own(), run) } as Json,
    }))
  const sorted = sortBuckets(bodies, body.order === undefined ? [{ path: '_key', isDescending: false }] : orderOf(body.order))
  const shown = sorted.map((one) => one.body)
  const isKeyed = String(body.keyed) === 'true'
  return {
    type: 'date_histogram',
    body: { buckets: isKeyed ? Object.fromEntries(shown.map((one) => [String(one.key_as_string), one])) : shown },
  }
}

/** Intervals from fine to coarse. */
const automatic: readonly (readonly [string, string, readonly number[]])[] = [
  ['second', 's', [1, 5, 10, 30]],
  ['minute', 'm', [1, 5, 10, 30]],
  ['hour', 'h', [1, 3, 12]],
  ['day', 'd', [1, 7]],
  ['month', 'M', [1, 3]],
  ['year', 'y', [1, 5, 10, 20, 50, 100]],
]
const autoDateHistogram: Aggregator = (aggregation, groups, run) => {
  const { body } = aggregation
  const wanted = Number(body.buckets ?? 10)
  const source = sourceOf(aggregation, run)
  const least = String(body.minimum_interval ?? 'second')
  const from = automatic.findIndex(([name]) => name === least)
  if (from === -1) throw illegalArgument(`minimum_interval must be one of [year, month, day, hour, minute, second]`)
  const { formats } = run.node.indices.tools
  const zone = body.time_zone === undefined ? undefined : String(body.time_zone)
  let min = Infinity
  let max = -Infinity
  eachNumber(groups, source, (value) => {
    min = Math.min(min, value)
    max = Math.max(max, value)
  })
  if (min === Infinity) return { type: 'auto_date_histogram', body: { buckets: [], interval: `1${automatic[from][1]}` } }
  let chosen: { round: Rounding; text: string } | undefined
  for (const [name, unit, multiples] of automatic.slice(from)) {
    const one = rounding(formats, { calendar: name, zone })
    for (const multiple of multiples) {
      const start = one.floor(min)
      const steps = (value: number): number => {
        let at = value
        for (let step = 0; step < multiple; step++) at = one.next(at)
        return at
      }
      let count = 0
      for (let at = start; at <= max && count <= wanted; at = steps(at)) count++
      if (count > wanted) continue
      const starts: number[] = []
      for (let at = start; at <= max; at = steps(at)) starts.push(at)
      chosen = {
        text: `${multiple}${unit}`,
        round: { floor: (ms) => starts.findLast((at) => at <= ms) ?? start, next: steps },
      }
      break
    }
    if (chosen) break
  }
  const { round, text } = chosen ?? { round: rounding(formats, { calendar: 'year', zone }), text: '1y' }
  const found = withEmpty(byTime(groups, source, round, run, aggregation.subs.length > 0), round, {}, run)
  return {
    type: 'auto_date_histogram',
    body: {
      buckets: found.map(({ key, count, groups: own }) => ({
        key_as_string: keyText(source, run, body, key),
        key,
        doc_count: count,
        ...inside(aggregation, own(), run),
      })),
      interval: text,
    },
  }
}

/** As many buckets as requested, with bounds between clusters of values. */
const variableWidth: Aggregator = (aggregation, groups, run) => {
  const source = sourceOf(aggregation, run)
  const wanted = Number(aggregation.body.buckets ?? 10)
  const values: { value: number; place: number; group: number }[] = []
  eachNumber(groups, source, (value, place, group) => values.push({ value, place, group }))
  values.sort((a, b) => a.value - b.value)
  const gaps = values.slice(1).map(({ value }, index) => ({ index: index + 1, gap: value - values[index].value }))
  const cuts = gaps
    .filter(({ gap }) => gap > 0)
    .sort((a, b) => b.gap - a.gap)
    .slice(0, wanted - 1)
    .map(({ index }) => index)
    .sort((a, b) => a - b)
  const buckets = new Buckets(groups, aggregation.subs.length > 0)
  const parts = [0, ...cuts].map((start, index) => values.slice(start, cuts[index] ?? values.length)).filter((part) => part.length > 0)
  for (const [number, part] of parts.entries())
    for (const { place, group } of [...part].sort((a, b) => a.group - b.group || a.place - b.place)) buckets.add(group, place, number)
  const groupsOf = buckets.split()
  return {
    type: 'variable_width_histogram',
    body: {
      buckets: parts.map((part, number) => ({
        min: double(part[0].value),
        key: double(part.reduce((sum, { value }) => sum + value, 0) / part.length),
        max: double(part.at(-1)!.value),
        doc_count: part.length,
        ...inside(aggregation, groupsOf(number), run),
      })),
    },
  }
}

export const dateAggregations: Readonly<Record<string, Aggregator>> = {
  date_histogram: dateHistogram,
  auto_date_histogram: autoDateHistogram,
  variable_width_histogram: variableWidth,
}
