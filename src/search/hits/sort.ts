/** Sorting: reads `sort`, and provides the values by which documents are compared. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { lowerBound } from '../engine/terms.ts'
import type { SegmentView } from '../engine/searcher.ts'
import { distance, metresIn, placeOf } from '../mapping/geo-point.ts'
import { fieldTypes } from '../mapping/field-types.ts'
import { Field } from '../mapping/field.ts'
import { addressTerm } from '../mapping/ip-address.ts'
import { numberValue } from '../mapping/values.ts'
import { parseDateMath } from '../dates/date-math.ts'
import type { QueryContext } from '../query/context.ts'
import { documentsOf } from '../query/nested-query.ts'
import { and, hasBit } from '../engine/bits.ts'
import { scoreAt, type Matches } from '../query/matches.ts'
import { double, type Json } from '../body/json-text.ts'
import { columnField, exactNumber, formatterOf, isFraction } from './field-values.ts'

/** `null` if the document has no value. */
export type SortValue = string | number | bigint | null

export interface SortOrder {
  readonly path: string
  readonly isDescending: boolean
  readonly options: Json
}

export function sortOrders(given: unknown): SortOrder[] {
  const list = given === undefined || given === null ? [] : [given].flat()
  return list.flatMap((one): SortOrder[] => {
    if (typeof one === 'string') return [{ path: one, isDescending: one === '_score', options: {} }]
    if (one === null || typeof one !== 'object')
      throw parsingError('malformed sort format, within the sort array, an object, or an actual string are allowed')
    return Object.entries(one as Json).map(([path, body]) => {
      const options = body !== null && typeof body === 'object' ? (body as Json) : { order: body }
      const order = String(options.order ?? (path === '_score' ? 'desc' : 'asc')).toLowerCase()
      if (order !== 'asc' && order !== 'desc')
        throw illegalArgument(`No enum constant org.elasticsearch.search.sort.SortOrder.${order.toUpperCase()}`)
      return { path, isDescending: order === 'desc', options }
    })
  })
}
/** Parses `a:desc,b` in a query string. */
export const sortText = (text: string): SortOrder[] =>
  text.split(',').flatMap((one) => {
    const colon = one.lastIndexOf(':')
    return colon === -1 ? sortOrders(one) : sortOrders({ [one.slice(0, colon)]: one.slice(colon + 1) })
  })

/** Reads one sort value in one segment. Within the segment the keys are numbers for every type of field. */
interface KeyReader {
  /** Smaller keys come first. */
  key(document: number): number
  /** Decides between equal values of `key`: the lowest digits of a long. */
  low?(document: number): number
  value(document: number): SortValue
  /** The key for a value in `search_after`. */
  keyOf(value: unknown): { key: number; low: number }
}
export interface Sorter {
  readonly order: SortOrder
  /** Whether missing values come first. */
  readonly isMissingFirst: boolean
  reader(view: SegmentView, matches: Matches): KeyReader
  /** A lower bound for the keys of a segment. Undefined unless the field has numbers, whose keys are comparable between segments. */
  best?(view: SegmentView): number | undefined
  /** The value in the response. */
  shown(value: SortValue): unknown
}

const longMax = 2n ** 63n - 1n
/** A missing number is shown as the highest or lowest possible one, and `search_after` may contain it. */
function missingShown({ isDescending }: SortOrder, isFirst: boolean, type: string): unknown {
  if (type === 'keyword' || type === 'ip' || type === 'text' || type === 'string') return null
  const isHighest = isFirst === isDescending
  if (isFraction(type)) return isHighest ? 'Infinity' : '-Infinity'
  return isHighest ? longMax : -longMax - 1n
}

/** A field of `unmapped_type`. No segment has values for it. */
function unmappedField({ index }: QueryContext, { path, options }: SortOrder): Field {
  if (options.unmapped_type === undefined)
    throw new SearchError(400, 'query_shard_exception', `No mapping found for [${path}] in order to sort on`, {
      index_uuid: index.uuid,
      index: index.name,
    })
  const given = String(options.unmapped_type)
  const type = Object.hasOwn(fieldTypes, given) && given !== 'text' ? given : 'keyword'
  const { storage, defaults } = fieldTypes[type]
  const field = new Field({ name: path, path, type, storage, params: defaults, slot: -1 })
  if (type.startsWith('date')) field.dateFormat = index.tools.formats.get(String(defaults.format))
  return field
}
/** For a segment whose documents all have one value. `read` converts a value of `search_after`. */
function sameFor(own: string | number, sign: number, read: (value: unknown) => string | number = String): KeyReader {
  return {
    key: () => 0,
    value: () => own,
    keyOf: (value) => ({ key: sign * (Number(read(value) > own) - Number(read(value) < own)), low: 0 }),
  }
}

/** `_shard_doc` is unique among up to 32,768 indices with this many writes each. */
const writesMax = 2 ** 38

/** `rank`: the place of the index among those of the search. */
export function sorterFor(context: QueryContext, order: SortOrder, rank = 0): Sorter {
  const { formats } = context.index.tools
  const { path, isDescending, options } = order
  const sign = isDescending ? -1 : 1
  if (path === '_score')
    return {
      order,
      isMissingFirst: false,
      shown: (value) => value,
      reader: (_, matches) => ({
        key: (document) => sign * scoreAt(matches, document),
        value: (document) => scoreAt(matches, document),
        keyOf: (value) => ({ key: sign * Math.fround(Number(value)), low: 0 }),
      }),
    }
  const first = path === '_shard_doc' ? rank * writesMax : 0
  if (path === '_doc' || path === '_shard_doc')
    return {
      order,
      isMissingFirst: false,
      shown: (value) => value,
      reader: ({ segment }) => ({
        key: (document) => sign * (first + segment.facts.seqNos[document]),
        value: (document) => first + segment.facts.seqNos[document],
        keyOf: (value) => ({ key: sign * Number(value), low: 0 }),
      }),
    }
  if (path === '_id') return byId(order)
  if (path === '_geo_distance') return byDistance(context, order)
  if (path === '_script') throw parsingError('[_script] needs scripts, which this server does not run')
  if (path === '_index') return { order, isMissingFirst: false, shown: (value) => value, reader: () => sameFor(context.index.name, sign) }
  const isMissingFirst = options.missing === '_first'
  const field = columnField(context.index, path) ?? unmappedField(context, order)
  const mode = String(options.mode ?? (isDescending ? 'max' : 'min'))
  const isDate = field.type === 'date' || field.type === 'date_nanos'
  const missing = options.missing !== undefined && options.missing !== '_first' && options.missing !== '_last' ? options.missing : undefined
  const format = options.format === undefined ? undefined : formatterOf(formats, field, String(options.format))
  const missingKey = isMissingFirst ? -Infinity : Infinity
  const isNanos = isDate && (options.numeric_type ?? field.type) === 'date_nanos'
  const sortNumber = (value: unknown): { high: number; low: number } => {
    if (isNanos && /^\d{16,}$/.test(String(value))) {
      const nanos = BigInt(String(value))
      return { high: Number(nanos / 1_000_000n), low: Number(nanos % 1_000_000n) }
    }
    if (isDate && typeof value === 'string') {
      const parser = options.format === undefined ? field.dateFormat! : formats.get(String(options.format))
      const { ms, nanos } = parseDateMath(formats, parser, value, { now: context.now })
      return { high: ms, low: isNanos ? nanos : 0 }
    }
    if (isDate) return { high: Number(value), low: 0 }
    const parsed = field.type === 'boolean' ? Number(value === true || value === 'true' || value === 1) : numberValue(field, value, true)
    return typeof parsed === 'object' ? parsed : { high: parsed as number, low: 0 }
  }
  /** A scroll continues from a term, and `search_after` from the text of an address. */
  const termOf = (value: unknown): string => (field.type === 'ip' ? addressTerm(String(value)) : undefined) ?? String(value)
  // The hit that a page ended with may be of an index in which the field has another type.
  const missingTexts = ['long', 'double'].map((type) => String(missingShown(order, isMissingFirst, type)))
  const isMissing = (value: unknown): boolean => value === null || (missing === undefined && missingTexts.includes(String(value)))
  return {
    order,
    isMissingFirst,
    shown: (value) => {
      if (value === null) return field.storage === 'numbers' ? missingShown(order, isMissingFirst, field.type) : null
      if (typeof value === 'string') return formatterOf(formats, field).term(value)
      if (!format) return isFraction(field.type) ? double(Number(value)) : value
      const { high, low } = isNanos ? sortNumber(value) : { high: Number(value), low: 0 }
      return format.number(high, low)
    },
    best: ({ segment }) => {
      const bounds = field.storage === 'numbers' && !segment.roots ? segment.bounds(field.path) : undefined
      if (!bounds || (bounds.lacksSome && (isMissingFirst || missing !== undefined))) return undefined
      return sign === 1 ? bounds.min : -bounds.max
    },
    reader: (view) => {
      const { segment } = view
      const part = segment.part(field.path)
      const nested = nestedReader(context, field, view, options)
      if (!part || part.kind === 'text') {
        if (missing !== undefined && field.type.endsWith('long')) {
          const keyOf = (value: unknown): { key: number; low: number } => {
            const { high, low } = sortNumber(value)
            return { key: sign * high, low: sign * low }
          }
          const { key, low } = keyOf(missing)
          return { key: () => key, low: () => low, value: () => exactNumber(sign * key, sign * low), keyOf }
        }
        if (missing !== undefined) {
          const read = field.storage === 'numbers' ? (value: unknown) => sortNumber(value).high : termOf
          return sameFor(read(missing), sign, read)
        }
        return {
          key: () => missingKey,
          value: () => null,
          keyOf: (value) => ({ key: isMissing(value) ? missingKey : 0, low: 0 }),
        }
      }
      const rangeOf = (document: number): [number, number] =>
        part.starts ? [part.starts[document], part.starts[document + 1]] : [document, document + 1]
      if (part.kind === 'terms') {
        const missingTerm = missing === undefined ? undefined : termOf(missing)
        /** A term that the segment lacks is between two ordinals, and there on its side of the replacement for missing ones. */
        const rankOf = (term: string): number => {
          const at = lowerBound(part.terms, term)
          if (at < part.terms.count && part.terms.get(at) === term) return at
          return at - (term === missingTerm ? 0.5 : term < (missingTerm ?? '') ? 0.75 : 0.25)
        }
        const lackingKey = missingTerm === undefined ? missingKey : sign * rankOf(missingTerm)
        const pick = (document: number): number => {
          let best = -1
          for (const one of nested(document)) {
            const [from, to] = rangeOf(one)
            for (let at = from; at < to; at++) {
              const ordinal = part.ordinals[at]
              if (ordinal >= 0 && (best === -1 || (mode === 'max' ? ordinal > best : ordinal < best))) best = ordinal
            }
          }
          return best
        }
        return {
          key: (document) => {
            const ordinal = pick(document)
            return ordinal >= 0 ? sign * ordinal : lackingKey
          },
          value: (document) => {
            const ordinal = pick(document)
            return ordinal >= 0 ? part.terms.get(ordinal) : (missingTerm ?? null)
          },
          keyOf: (value) => ({ key: value === null ? missingKey : sign * rankOf(termOf(value)), low: 0 }),
        }
      }
      const { values } = part
      const lows = isDate && !isNanos ? undefined : part.lows
      const missingNumber = missing === undefined ? undefined : sortNumber(missing)
      const missingLow = isDate ? 0 : (missingNumber?.low ?? 0)
      const isPlain = !part.starts && !lows && !segment.roots
      /** The index of the selected value, or −1. Sums and averages have none. */
      const pick = (document: number): number => {
        let best = -1
        for (const one of nested(document)) {
          const [from, to] = rangeOf(one)
          for (let at = from; at < to; at++) {
            if (values[at] !== values[at]) continue
            const difference = best === -1 ? 0 : values[at] - values[best] || (lows ? lows[at] - lows[best] : 0)
            if (best === -1 || (mode === 'max' ? difference > 0 : difference < 0)) best = at
          }
        }
        return best
      }
      const combined = (document: number): number | bigint => {
        const all: number[] = []
        let isExact = true
        for (const one of nested(document)) {
          const [from, to] = rangeOf(one)
          for (let at = from; at < to; at++) {
            if (values[at] !== values[at]) continue
            all.push(values[at])
            isExact &&= Number.isSafeInteger(values[at])
          }
        }
        if (all.length === 0) return NaN
        if (mode === 'median') {
          all.sort((a, b) => a - b)
          const middle = all.length >>> 1
          return all.length % 2 === 1 ? all[middle] : rounded((all[middle - 1] + all[middle]) / 2)
        }
        const sum = isWhole && !isExact ? exactSum(document) : all.reduce((total, value) => total + value, 0)
        return mode === 'sum' ? sum : rounded(Number(sum) / all.length)
      }
      const isWhole = !isFraction(field.type)
      const rounded = (value: number): number => (isWhole ? Math.round(value) : value)
      /** Java's sum of longs wraps around. */
      const exactSum = (document: number): bigint => {
        let sum = 0n
        for (const one of nested(document)) {
          const [from, to] = rangeOf(one)
          for (let at = from; at < to; at++) if (values[at] === values[at]) sum += BigInt(values[at]) + BigInt(lows?.[at] ?? 0)
        }
        return BigInt.asIntN(64, sum)
      }
      const isCombined = mode === 'sum' || mode === 'avg' || mode === 'median'
      const numberOf = (document: number): number => {
        if (isPlain) return values[document]
        if (isCombined) return Number(combined(document))
        const at = pick(document)
        return at === -1 ? NaN : values[at]
      }
      return {
        key: (document) => {
          const value = numberOf(document)
          if (value === value) return sign * value
          return missingNumber === undefined ? missingKey : sign * missingNumber.high
        },
        ...((lows || isNanos || missingLow !== 0) &&
          !isCombined && {
            low: (document: number) => {
              const at = pick(document)
              return sign * (at === -1 ? missingLow : (lows?.[at] ?? 0))
            },
          }),
        value: (document) => {
          const value = numberOf(document)
          if (value !== value) return missingNumber ? exactNumber(missingNumber.high, missingLow) : null
          if (isCombined) return combined(document)
          if (isNanos) {
            return BigInt(value) * 1_000_000n + BigInt(lows?.[pick(document)] ?? 0)
          }
          if (!lows) return value
          const at = pick(document)
          return lows[at] === 0 ? value : BigInt(value) + BigInt(lows[at])
        },
        keyOf: (value) => {
          if (isMissing(value)) return { key: missingKey, low: 0 }
          const { high, low } = sortNumber(value)
          return { key: sign * high, low: sign * low }
        },
      }
    },
  }
}

/** To sort by a field of nested objects, all objects of a document are checked. */
function nestedReader(context: QueryContext, field: Field, view: SegmentView, options: Json): (document: number) => Iterable<number> {
  const own = (options.nested as Json | undefined)?.path ?? options.nested_path
  if (field.nestedPath === undefined || own === undefined) return (document) => [document]
  const children = documentsOf(view.segment, field.nestedPath)
  const filter = ((options.nested as Json | undefined)?.filter ?? options.nested_filter) as unknown
  if (filter !== undefined) and(children, context.compile(filter).run(view).bits)
  const { roots } = view.segment
  return function* (document) {
    if (hasBit(children, document)) yield document
    for (let at = document - 1; at >= 0 && roots && !hasBit(roots, at); at--) if (hasBit(children, at)) yield at
  }
}
function byId(order: SortOrder): Sorter {
  const sign = order.isDescending ? -1 : 1
  return {
    order,
    isMissingFirst: false,
    shown: (value) => value,
    reader: ({ segment }) => {
      const sorted = Array.from({ length: segment.size }, (_, ordinal) => segment.facts.id(ordinal)).sort()
      const ranks = new Map(sorted.map((id, rank) => [id, rank]))
      return {
        key: (document) => sign * ranks.get(segment.facts.id(document))!,
        value: (document) => segment.facts.id(document),
        keyOf: (value) => {
          const rank = ranks.get(String(value)) ?? sorted.findLastIndex((id) => id < String(value)) + 0.5
          return { key: sign * rank, low: 0 }
        },
      }
    },
  }
}
function byDistance(context: QueryContext, order: SortOrder): Sorter {
  const { options, isDescending } = order
  const own = new Set(['order', 'unit', 'mode', 'distance_type', 'ignore_unmapped', 'validation_method', 'nested'])
  const [entry] = Object.entries(options).filter(([key]) => !own.has(key))
  const field = context.field(entry[0])
  const origins = Array.isArray(entry[1]) && typeof entry[1][0] !== 'number' ? entry[1].map((one) => placeOf(one)) : [placeOf(entry[1])]
  const unit = metresIn(String(options.unit ?? 'm'))
  const sign = isDescending ? -1 : 1
  const isMax = String(options.mode ?? (isDescending ? 'max' : 'min')) === 'max'
  return {
    order,
    isMissingFirst: false,
    shown: (value) => (value === null ? 'Infinity' : value),
    reader: ({ segment }) => {
      const part = field && segment.numbers(field.path)
      const value = (document: number): number | null => {
        if (!part) return null
        const from = part.starts ? part.starts[document] : document
        const to = part.starts ? part.starts[document + 1] : document + 1
        const all: number[] = []
        for (let at = from; at < to; at++)
          if (part.values[at] === part.values[at])
            for (const origin of origins) all.push(distance(origin, { lat: part.values[at], lon: part.lows?.[at] ?? 0 }) / unit)
        return all.length === 0 ? null : isMax ? Math.max(...all) : Math.min(...all)
      }
      return {
        key: (document) => {
          const metres = value(document)
          return metres === null ? Infinity : sign * metres
        },
        value,
        keyOf: (given) => ({ key: sign * Number(given), low: 0 }),
      }
    },
  }
}

/** Compares values of different segments and indices. Negative if `a` comes first. */
export function compareValues(a: SortValue, b: SortValue, { order, isMissingFirst }: Sorter): number {
  if (a === null || b === null) {
    if (a === b) return 0
    return (a === null) === isMissingFirst ? -1 : 1
  }
  if (a === b) return 0
  const isLess = typeof a === typeof b || typeof a !== 'string' ? (a as number) < (b as number) : String(a) < String(b)
  return isLess === order.isDescending ? 1 : -1
}
