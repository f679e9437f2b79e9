/** Ranges of numbers, dates, words and addresses, with date math. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { parseDateMath } from '../dates/date-math.ts'
import { newBits, setBit, type Bits } from '../engine/bits.ts'
import { lowerBound, type Terms } from '../engine/terms.ts'
import type { Field } from '../mapping/field.ts'
import { addressTerm } from '../mapping/ip-address.ts'
import { above, fieldValue, numberValue } from '../mapping/values.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, checkOptions, fieldBody, type QueryContext } from './context.ts'
import { constant, matchNone, type Query } from './matches.ts'
import { Postings } from '../engine/postings.ts'
import { withinRange, withNumber, withOrdinals } from './column-bits.ts'

interface Bound {
  high: number
  low: number
}
interface Bounds {
  from: Bound
  isFromIncluded: boolean
  to: Bound
  isToIncluded: boolean
}
const compare = (high: number, low: number, bound: Bound): number => high - bound.high || low - bound.low

/** The four names of a bound, and the two older names with their options. */
function sides(options: Json): { from: unknown; isFromIncluded: boolean; to: unknown; isToIncluded: boolean } {
  const isTrue = (value: unknown): boolean => value !== false && value !== 'false'
  const side = (inclusive: string, exclusive: string, old: string, switchName: string): [unknown, boolean] => {
    if (options[inclusive] !== undefined) return [options[inclusive], true]
    if (options[exclusive] !== undefined) return [options[exclusive], false]
    return [options[old], isTrue(options[switchName])]
  }
  const [from, isFromIncluded] = side('gte', 'gt', 'from', 'include_lower')
  const [to, isToIncluded] = side('lte', 'lt', 'to', 'include_upper')
  return { from: from ?? undefined, isFromIncluded, to: to ?? undefined, isToIncluded }
}

function dateBounds(context: QueryContext, field: Field, options: Json): Bounds {
  const { from, isFromIncluded, to, isToIncluded } = sides(options)
  const { formats } = context.index.tools
  const format = options.format === undefined ? field.dateFormat! : formats.get(String(options.format))
  const zone = options.time_zone === undefined ? undefined : String(options.time_zone)
  if (zone !== undefined) formats.offsetAt(zone, 0)
  const bound = (value: unknown, isUp: boolean): Bound => {
    const { ms, nanos } = parseDateMath(formats, format, String(value), { now: context.now, zone, isUp })
    return { high: ms, low: field.type === 'date_nanos' ? nanos : 0 }
  }
  return {
    from: from === undefined ? { high: -Infinity, low: 0 } : bound(from, !isFromIncluded),
    isFromIncluded: from === undefined || isFromIncluded,
    to: to === undefined ? { high: Infinity, low: 0 } : bound(to, isToIncluded),
    isToIncluded: to === undefined || isToIncluded,
  }
}
function numberBounds(field: Pick<Field, 'type' | 'params'>, options: Json): Bounds {
  const { from, isFromIncluded, to, isToIncluded } = sides(options)
  const isWhole = /^(long|integer|short|byte|unsigned_long)/.test(field.type)
  const bound = (value: unknown, isUp: boolean): Bound => {
    const text =
      typeof value === 'boolean'
        ? String(value ? 1 : 0)
        : field.type === 'boolean'
          ? value === 'true'
            ? '1'
            : value === 'false'
              ? '0'
              : String(value)
          : value
    if (isWhole && typeof text !== 'bigint' && !/^[+-]?\d{16,}$/.test(String(text))) {
      const number = Number(text)
      if (Number.isNaN(number) || String(text).trim() === '')
        throw new SearchError(400, 'number_format_exception', `For input string: "${String(value)}"`)
      return { high: number, low: 0 }
    }
    const parsed =
      field.type === 'boolean' ? Number(text) : numberValue(isWhole ? { type: 'long', params: field.params } : field, text, true)
    if (typeof parsed === 'object') return parsed
    // If the field cannot contain the bound, the next possible value inside the range replaces it.
    if (field.type === 'float' || field.type === 'half_float') {
      const exact = Number(text)
      if ((parsed as number) < exact && isUp) return { high: above(parsed as number), low: 0 }
    }
    return { high: parsed as number, low: 0 }
  }
  return {
    from: from === undefined ? { high: -Infinity, low: 0 } : bound(from, true),
    isFromIncluded: from === undefined || isFromIncluded,
    to: to === undefined ? { high: Infinity, low: 0 } : bound(to, false),
    isToIncluded: to === undefined || isToIncluded,
  }
}

export function rangeOf(context: QueryContext, field: Field, options: Json, boost: number): Query {
  if (field.storage === 'numbers') {
    const isDate = field.type === 'date' || field.type === 'date_nanos'
    const bounds = isDate ? dateBounds(context, field, options) : numberBounds(field, options)
    const { from, isFromIncluded, to, isToIncluded } = bounds
    return constant(boost, ({ segment }) => {
      if (from.low === 0 && (to.low === 0 || isDate)) {
        const min = isFromIncluded ? from.high : above(from.high)
        const max = isToIncluded ? to.high : -above(-to.high)
        const bits = withinRange(segment, field.path, min, max)
        if (bits) return bits
      }
      const part = segment.numbers(field.path)
      if (!part) return newBits(segment.size)
      return withNumber(part, segment.size, (high, low) => {
        const below = compare(high, low, from)
        const over = compare(high, low, to)
        return (below > 0 || (below === 0 && isFromIncluded)) && (over < 0 || (over === 0 && isToIncluded))
      })
    })
  }
  if (field.storage === 'pairs') return rangeField(context, field, options, boost)
  const { from, isFromIncluded, to, isToIncluded } = sides(options)
  if (field.type === 'ip_range') {
    const requested = fieldValue(field, { [isFromIncluded ? 'gte' : 'gt']: from, [isToIncluded ? 'lte' : 'lt']: to }) as string
    const [first, last] = [requested.slice(0, 32), requested.slice(32)]
    const relation = String(options.relation ?? 'intersects').toLowerCase()
    return constant(boost, ({ segment }) => {
      const part = segment.terms(field.path)
      if (!part) return newBits(segment.size)
      return withOrdinals(part, segment.size, (ordinal) => {
        const term = part.terms.get(ordinal)
        const [low, high] = [term.slice(0, 32), term.slice(32)]
        if (relation === 'within') return low >= first && high <= last
        return relation === 'contains' ? low <= first && high >= last : low <= last && high >= first
      })
    })
  }
  const term = (value: unknown): string => {
    if (field.type !== 'ip') return field.normalize ? field.normalize(String(value)) : String(value)
    const address = addressTerm(String(value))
    if (address === undefined) throw illegalArgument(`'${String(value)}' is not an IP string literal.`)
    return address
  }
  const low = from === undefined ? undefined : term(from)
  const high = to === undefined ? undefined : term(to)
  const ordinals = (terms: Terms): [number, number] => {
    const place = (text: string, isAfter: boolean): number => {
      const at = lowerBound(terms, text)
      return isAfter && at < terms.count && terms.get(at) === text ? at + 1 : at
    }
    return [low === undefined ? 0 : place(low, !isFromIncluded), high === undefined ? terms.count : place(high, isToIncluded)]
  }
  return constant(
    boost,
    ({ segment }) => {
      const part = segment.part(field.path)
      if (!part || part.kind === 'numbers') return newBits(segment.size)
      const [first, end] = ordinals(part.terms)
      if (part.kind === 'terms') return withOrdinals(part, segment.size, (ordinal) => ordinal >= first && ordinal < end)
      const bits = newBits(segment.size)
      for (let ordinal = first; ordinal < end; ordinal++)
        for (const postings = new Postings(part, ordinal); postings.step();) setBit(bits, postings.document)
      return bits
    },
    [
      {
        field: field.path,
        matches: (word) =>
          (low === undefined || word > low || (word === low && isFromIncluded)) &&
          (high === undefined || word < high || (word === high && isToIncluded)),
      },
    ],
  )
}

/** For fields whose values are ranges. */
function rangeField(context: QueryContext, field: Field, options: Json, boost: number): Query {
  const inner = { type: field.type.replace('_range', ''), params: { ...field.params, coerce: true } }
  const isDate = field.type === 'date_range'
  const { from, isFromIncluded, to, isToIncluded } = isDate ? dateBounds(context, field, options) : numberBounds(inner, options)
  const step = /^(float|double)/.test(field.type) ? 0 : 1
  const low = isFromIncluded ? from.high : step ? from.high + 1 : above(from.high)
  const high = isToIncluded ? to.high : step ? to.high - 1 : -above(-to.high)
  const relation = String(options.relation ?? 'intersects').toLowerCase()
  const fits = (min: number, max: number): boolean => {
    if (relation === 'within') return min >= low && max <= high
    if (relation === 'contains') return min <= low && max >= high
    return min <= high && max >= low
  }
  return constant(boost, ({ segment }): Bits => {
    const part = segment.numbers(field.path)
    return part ? withNumber(part, segment.size, fits) : newBits(segment.size)
  })
}

export const rangeQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  range: (body, context) => {
    const { path, options } = fieldBody('range', body, 'value')
    checkOptions('range', options, 'gte gt lte lt from to include_lower include_upper format time_zone relation')
    if (
      options.relation !== undefined &&
      !['intersects', 'within', 'contains', 'disjoint'].includes(String(options.relation).toLowerCase())
    )
      throw parsingError(`[range] query does not support relation [${String(options.relation)}]`)
    const boost = boostOf(options)
    if (path === '_seq_no' || path === '_version') {
      const { from, isFromIncluded, to, isToIncluded } = sides(options)
      return constant(boost, ({ segment }) =>
        withNumber(
          segment.numbers(path)!,
          segment.size,
          (value) =>
            (from === undefined || value > Number(from) || (value === Number(from) && isFromIncluded)) &&
            (to === undefined || value < Number(to) || (value === Number(to) && isToIncluded)),
        ),
      )
    }
    const field = context.field(path)
    if (!field) return matchNone
    return rangeOf(context, field, options, boost)
  },
}
