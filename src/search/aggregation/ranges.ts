/** Buckets with given bounds: of numbers, dates, addresses and distances. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { addressTerm, addressText, blockBounds } from '../mapping/ip-address.ts'
import { distance, metresIn, placeOf } from '../mapping/geo-point.ts'
import { inside, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { dateOf, eachNumber, pathIn, sourceOf } from './value-source.ts'

interface Range {
  key?: string
  from: number
  to: number
  fromText?: string
  toText?: string
}
const bound = (value: number): string => (Number.isFinite(value) ? (Number.isInteger(value) ? `${value}.0` : String(value)) : '*')

function rangesBody(
  aggregation: Aggregation,
  ranges: readonly Range[],
  groups: readonly Group[],
  run: Run,
  each: (take: (value: number, place: number, group: number) => void) => void,
  rounded: (bound: number) => number = (value) => value,
): Json {
  const sorted = [...ranges].sort((a, b) => a.from - b.from || a.to - b.to)
  const buckets = new Buckets(groups, aggregation.subs.length > 0)
  buckets.grow(sorted.length)
  const last = sorted.map(() => -1)
  const bounds = sorted.map(({ from, to }) => ({ from: rounded(from), to: rounded(to) }))
  each((value, place, group) => {
    for (const [number, { from, to }] of bounds.entries()) {
      const mark = group * 2 ** 32 + place
      if (value < from || value >= to || last[number] === mark) continue
      last[number] = mark
      buckets.add(group, place, number)
    }
  })
  const groupsOf = buckets.split()
  const shown = sorted.map(({ key, from, to, fromText, toText }, number): [string, Json] => {
    const name = key ?? `${fromText ?? bound(from)}-${toText ?? bound(to)}`
    return [
      name,
      {
        ...(Number.isFinite(from) && { from: double(from), ...(fromText !== undefined && { from_as_string: fromText }) }),
        ...(Number.isFinite(to) && { to: double(to), ...(toText !== undefined && { to_as_string: toText }) }),
        doc_count: buckets.count(number),
        ...inside(aggregation, groupsOf(number), run),
      },
    ]
  })
  return { buckets: String(aggregation.body.keyed) === 'true' ? Object.fromEntries(shown) : shown.map(([key, body]) => ({ key, ...body })) }
}
function given(aggregation: Aggregation): Json[] {
  const { ranges } = aggregation.body
  if (!Array.isArray(ranges) || ranges.length === 0)
    throw illegalArgument(`No [ranges] specified for the [${aggregation.name}] aggregation`)
  return ranges as Json[]
}
const keyOf = ({ key }: Json): { key?: string } => (key === undefined ? {} : { key: String(key) })

export const rangeAggregations: Readonly<Record<string, Aggregator>> = {
  range: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const isDate = source.field?.type.startsWith('date') === true
    const isFloat = source.field?.type === 'float' || source.field?.type === 'half_float'
    const ranges = given(aggregation).map((range): Range => {
      const unknown = Object.keys(range).find((key) => !['key', 'from', 'to', 'mask'].includes(key))
      if (unknown !== undefined) throw parsingError(`[${unknown}] unknown field`)
      const side = (value: unknown, otherwise: number): number =>
        value === undefined || value === null
          ? otherwise
          : isDate
            ? dateOf(run, source.field, value, aggregation.body.format, undefined)
            : Number(value)
      const from = side(range.from, -Infinity)
      const to = side(range.to, Infinity)
      const text = (value: number): string | undefined =>
        (isDate || source.hasFormat) && Number.isFinite(value) ? String(source.format.number(value)) : undefined
      return { ...keyOf(range), from, to, fromText: text(from), toText: text(to) }
    })
    // A float column contains the float that is nearest to the bound.
    const rounded = isFloat ? Math.fround : undefined
    const body = rangesBody(aggregation, ranges, groups, run, (take) => eachNumber(groups, source, take), rounded)
    return { type: 'range', body }
  },
  date_range: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const { format, time_zone } = aggregation.body
    const text = (value: number): string =>
      source.field
        ? String(source.format.number(value))
        : run.node.indices.tools.formats
            .get(String(format ?? 'strict_date_optional_time'))
            .format(value, time_zone === undefined ? undefined : String(time_zone))
    const ranges = given(aggregation).map((range): Range => {
      const from = range.from === undefined || range.from === null ? -Infinity : dateOf(run, source.field, range.from, format, time_zone)
      const to = range.to === undefined || range.to === null ? Infinity : dateOf(run, source.field, range.to, format, time_zone)
      return {
        ...keyOf(range),
        from,
        to,
        fromText: Number.isFinite(from) ? text(from) : undefined,
        toText: Number.isFinite(to) ? text(to) : undefined,
      }
    })
    return { type: 'date_range', body: rangesBody(aggregation, ranges, groups, run, (take) => eachNumber(groups, source, take)) }
  },
  geo_distance: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const origin = placeOf(aggregation.body.origin)
    const unit = metresIn(String(aggregation.body.unit ?? 'm'))
    const ranges = given(aggregation).map((range): Range => ({
      ...keyOf(range),
      from: range.from === undefined ? -Infinity : Number(range.from),
      to: range.to === undefined ? Infinity : Number(range.to),
    }))
    const body = rangesBody(aggregation, ranges, groups, run, (take) => {
      for (const [index, group] of groups.entries()) {
        const part = group.view.segment.numbers(pathIn(group, source))
        if (!part) continue
        const { values, starts, lows } = part
        for (const [place, document] of group.documents.entries()) {
          const from = starts ? starts[document] : document
          const to = starts ? starts[document + 1] : document + 1
          for (let at = from; at < to; at++)
            if (values[at] === values[at]) take(distance(origin, { lat: values[at], lon: lows?.[at] ?? 0 }) / unit, place, index)
        }
      }
    })
    return { type: 'geo_distance', body }
  },
  ip_range: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const ranges = given(aggregation).map((range) => {
      const mask = range.mask === undefined ? undefined : blockBounds(String(range.mask))
      if (range.mask !== undefined && !mask) throw illegalArgument(`Expected [ip/prefix] but was [${String(range.mask)}]`)
      const end = mask && (BigInt(`0x${mask.to}`) + 1n).toString(16).padStart(32, '0')
      const from = mask?.from ?? (range.from === undefined || range.from === null ? undefined : addressTerm(String(range.from)))
      const to = end ?? (range.to === undefined || range.to === null ? undefined : addressTerm(String(range.to)))
      const [fromText, toText] = [from, to].map((term) => (term === undefined ? undefined : addressText(term)))
      return { key: (range.key ?? range.mask ?? `${fromText ?? '*'}-${toText ?? '*'}`) as string, from, to, fromText, toText }
    })
    ranges.sort((a, b) =>
      (a.from ?? '') < (b.from ?? '') ? -1 : (a.from ?? '') > (b.from ?? '') ? 1 : (a.to ?? 'g') < (b.to ?? 'g') ? -1 : 1,
    )
    const buckets = new Buckets(groups, aggregation.subs.length > 0)
    buckets.grow(ranges.length)
    for (const [index, group] of groups.entries()) {
      const { view, documents } = group
      const part = view.segment.terms(pathIn(group, source))
      if (!part) continue
      for (const [place, document] of documents.entries()) {
        const begin = part.starts ? part.starts[document] : document
        const end = part.starts ? part.starts[document + 1] : document + 1
        const terms = [...part.ordinals.subarray(begin, end)].filter((ordinal) => ordinal >= 0).map((ordinal) => part.terms.get(ordinal))
        for (const [number, { from, to }] of ranges.entries())
          if (terms.some((term) => (from === undefined || term >= from) && (to === undefined || term < to)))
            buckets.add(index, place, number)
      }
    }
    const groupsOf = buckets.split()
    const shown = ranges.map(({ key, fromText, toText }, number) => ({
      key,
      ...(fromText !== undefined && { from: fromText }),
      ...(toText !== undefined && { to: toText }),
      doc_count: buckets.count(number),
      ...inside(aggregation, groupsOf(number), run),
    }))
    const isKeyed = String(aggregation.body.keyed) === 'true'
    return { type: 'ip_range', body: { buckets: isKeyed ? Object.fromEntries(shown.map(({ key, ...body }) => [key, body])) : shown } }
  },
}
