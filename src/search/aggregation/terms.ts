/** Buckets by value: `terms`, `rare_terms` and `multi_terms`. */
import { murmur3 } from '../../wire/murmur3.ts'
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { Double, double, type Json } from '../body/json-text.ts'
import type { QueryContext } from '../query/context.ts'
import { luceneRegexp } from '../query/lucene-regexp.ts'
import { exactNumber, isFraction, lowOf } from '../hits/field-values.ts'
import { addressTerm } from '../mapping/ip-address.ts'
import { inside, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { NumberBuckets, TermBuckets } from './value-buckets.ts'
import { dateOf, eachNumberOf, columnOf, pathIn, sourceOf, type Source } from './value-source.ts'

/** A long above 2^53 is a bigint. */
export type Key = string | number | bigint
export interface ValueBucket {
  key: Key
  count: number
  groups: () => Group[]
}
type Accepts = (key: Key) => boolean

const partitionSeed = 31
/** Elasticsearch's hash for partitions, so that the parts of several servers fit together. */
function partitionOf(key: Key, count: number): number {
  if (typeof key === 'string') return ((murmur3(Buffer.from(key), partitionSeed) % count) + count) % count
  let hash = BigInt.asUintN(64, typeof key === 'bigint' ? key : BigInt(Math.trunc(key)))
  for (const [shift, factor] of [
    [32n, 0x4cd6944c5cc20b6dn],
    [29n, 0xfc12c5b19d3259e9n],
  ])
    hash = BigInt.asUintN(64, (hash ^ (hash >> shift)) * factor)
  const mixed = BigInt.asIntN(64, hash ^ (hash >> 32n))
  const many = BigInt(count)
  return Number(((mixed % many) + many) % many)
}
/** `include` and `exclude`: a regular expression, a list, or one of several partitions. */
export function acceptance(aggregation: Aggregation, source: Source, run: Run): Accepts {
  const { include, exclude } = aggregation.body
  const isText = source.field === undefined || source.field.storage === 'terms' || source.field.storage === 'text'
  const keyOf = (value: unknown): Key => {
    if (source.field?.type === 'ip') return addressTerm(String(value)) ?? String(value)
    if (isText) return String(value)
    if (source.field?.type === 'date') return dateOf(run, source.field, value, aggregation.body.format, undefined)
    if (source.field?.type === 'boolean') return value === true || value === 'true' || value === 1 ? 1 : 0
    return exactNumber(Number(value), source.field?.type.endsWith('long') ? lowOf(value) : 0)
  }
  const test = (given: unknown): Accepts | undefined => {
    if (given === undefined) return undefined
    if (Array.isArray(given)) {
      const values = new Set(given.map(keyOf))
      return (key) => values.has(key)
    }
    if (typeof given === 'object') {
      const { partition, num_partitions } = given as { partition: number; num_partitions: number }
      return (key) => partitionOf(key, num_partitions) === partition
    }
    if (!isText || source.field?.type === 'ip')
      throw new SearchError(
        500,
        'aggregation_execution_exception',
        `Aggregation [${aggregation.name}] cannot support regular expression style include/exclude settings as they can only be applied to string fields. Use an array of values for include/exclude clauses`,
      )
    const pattern = luceneRegexp(String(given))
    return (key) => pattern.test(String(key))
  }
  const included = test(include)
  const excluded = test(exclude)
  return (key) => (included === undefined || included(key)) && !excluded?.(key)
}

/** Counts each value. The documents of a bucket are found only when `keeps` is true. */
export function bucketsByValue(
  aggregation: Aggregation,
  groups: readonly Group[],
  source: Source,
  keeps: boolean,
  accepts: Accepts = () => true,
): ValueBucket[] {
  const numbers = new Map<Key, number>()
  const buckets = new Buckets(groups, keeps)
  const keys: Key[] = []
  const numberOf = (key: Key): number => {
    let number = numbers.get(key)
    if (number === undefined) {
      number = accepts(key) ? keys.length : -1
      if (number >= 0) keys.push(key)
      numbers.set(key, number)
    }
    return number
  }
  if (source.field && (source.field.storage === 'numbers' || source.field.storage === 'pairs')) {
    let last = -1
    let lastValue: number | bigint = NaN
    const isLong = source.field.type.endsWith('long')
    const take = (high: number, place: number, group: number, low: number): void => {
      const value = isLong && low !== 0 ? BigInt(high) + BigInt(low) : high
      // A document counts once for each of its values.
      if (place === last && value === lastValue) return
      last = place
      lastValue = value
      const number = numberOf(value)
      if (number >= 0) buckets.add(group, place, number)
    }
    const byNumber = new NumberBuckets(buckets, numberOf)
    for (const [index, group] of groups.entries()) {
      const column = columnOf(group, source)
      last = -1
      if (!column) eachNumberOf(group, index, source, take)
      else if (keeps) byNumber.add(index, group.documents, column)
      else byNumber.count(group.documents, column)
    }
    byNumber.finish()
  } else if (source.path === '_index') {
    for (const [index, { documents, context }] of groups.entries()) {
      const number = documents.length === 0 ? -1 : numberOf(context.index.name)
      if (number >= 0) buckets.addRun(index, 0, documents.length, number)
    }
  } else {
    const { missing } = aggregation.body
    const missingKey = missing === undefined ? undefined : source.field?.type === 'ip' ? addressTerm(String(missing)) : String(missing)
    const byTerm = new TermBuckets(groups[0]?.context.index.tools.termNumbers.field(source.path), numberOf)
    for (const [index, { view, documents, context }] of groups.entries()) {
      const { segment } = view
      const path = context.field(source.path)?.path ?? source.path
      const addMissing = (from: number, to: number): void => {
        const number = missingKey === undefined || from === to ? -1 : numberOf(missingKey)
        if (number >= 0) buckets.addRun(index, from, to, number)
      }
      if (!byTerm.begin(segment, path)) {
        addMissing(0, documents.length)
        continue
      }
      const column = segment.ordinalColumn(path)
      if (column && !keeps) {
        // Without their documents, it does not matter which ones lack a term.
        addMissing(0, byTerm.count(documents, column, buckets))
        continue
      }
      const { ordinals, starts } = column ? { ordinals: column, starts: undefined } : segment.terms(path)!
      for (let place = 0; place < documents.length; place++) {
        const document = documents[place]
        const from = starts ? starts[document] : document
        const to = starts ? starts[document + 1] : document + 1
        if (from === to || ordinals[from] < 0) addMissing(place, place + 1)
        else
          for (let at = from; at < to; at++) {
            const number = byTerm.of(ordinals[at])
            if (number >= 0) buckets.add(index, place, number)
          }
      }
    }
  }
  const groupsOf = buckets.split()
  return keys.map((key, number) => ({ key, count: buckets.count(number), groups: () => groupsOf(number) }))
}

export function keyBody(source: Source, key: Key): Json {
  if (typeof key === 'string') return { key: source.format.term(key) }
  if (typeof key === 'bigint') return { key }
  const type = source.field?.type ?? ''
  if (type === 'boolean') return { key, key_as_string: String(key !== 0) }
  if (type === 'date' || type === 'date_nanos') return { key, key_as_string: source.format.number(key) }
  return { key: isFraction(type) ? double(key) : key, ...(source.hasFormat && { key_as_string: String(source.format.number(key)) }) }
}
export function typePrefix({ field }: Source): string {
  if (field === undefined || field.storage === 'terms') return 's'
  return isFraction(field.type) ? 'd' : field.type === 'unsigned_long' ? 'ul' : 'l'
}

export const compareKeys = (a: Key, b: Key): number => (a < b ? -1 : a > b ? 1 : 0)

/** A number inside a bucket: `price`, `stats.avg`, `percentiles[99.9]`, `filter>price.sum`, `filter>_count`. */
export function valueAt(bucket: Json, path: string): number {
  const steps = path.split('>')
  const last = steps.pop()!
  let at: Json | undefined = bucket
  for (const step of steps) at = at?.[step] as Json | undefined
  if (last === '_count' || last === '_key') return plainNumber(at?.[last === '_key' ? 'key' : 'doc_count'])
  const [, name, metric = 'value'] = (at && last in at ? null : (/^(.*)\[(.*)\]$/.exec(last) ?? /^(.*?)\.(.*)$/.exec(last))) ?? ['', last]
  const found = at?.[name] as Json | undefined
  if (found === undefined) return NaN
  if (metric === '_count' || (metric === 'value' && !('value' in found))) return plainNumber(found.doc_count)
  if (metric === 'std_upper' || metric === 'std_lower')
    return plainNumber((found.std_deviation_bounds as Json | undefined)?.[metric.slice(4)])
  const { values } = found
  if (Array.isArray(values)) return plainNumber((values as Json[]).find(({ key }) => plainNumber(key) === Number(metric))?.value)
  return plainNumber(found[metric] ?? (values as Json | undefined)?.[metric] ?? (values as Json | undefined)?.[`${metric}.0`])
}
const plainNumber = (value: unknown): number => (value instanceof Double ? value.value : Number(value ?? NaN))

type Order = readonly { path: string; isDescending: boolean }[]
export function orderOf(given: unknown): Order {
  const list = ([given ?? { _count: 'desc' }].flat() as Json[])
    .flatMap((one) => Object.entries(one))
    .map(([path, order]) => ({
      path: path === '_term' || path === '_time' ? '_key' : path,
      isDescending: String(order).toLowerCase() === 'desc',
    }))
  return list.some(({ path }) => path === '_key') ? list : [...list, { path: '_key', isDescending: false }]
}
export function sortBuckets<T extends { key: Key; count: number; body?: Json }>(buckets: T[], order: Order): T[] {
  return buckets.sort((a, b) => {
    for (const { path, isDescending } of order) {
      let difference: number
      if (path === '_key') difference = compareKeys(a.key, b.key)
      else if (path === '_count') difference = a.count - b.count
      else {
        const [left, right] = [valueAt(a.body!, path), valueAt(b.body!, path)]
        // Buckets without a value come last in both orders.
        if (Number.isNaN(left) || Number.isNaN(right)) {
          if (Number.isNaN(left) && Number.isNaN(right)) continue
          return Number.isNaN(left) ? 1 : -1
        }
        difference = left - right
      }
      if (difference !== 0) return isDescending ? -difference : difference
    }
    return 0
  })
}

const terms: Aggregator = (aggregation, groups, run) => {
  const { body, subs } = aggregation
  const source = sourceOf(aggregation, run)
  const size = Number(body.size ?? 10)
  if (size <= 0) throw illegalArgument(`[size] must be greater than 0. Found [${size}] in [${aggregation.name}]`)
  const minCount = Number(body.min_doc_count ?? 1)
  const order = orderOf(body.order)
  const isByInside = order.some(({ path }) => path !== '_key' && path !== '_count')
  const accepts = acceptance(aggregation, source, run)
  const all = bucketsByValue(aggregation, groups, source, subs.length > 0, accepts)
  const total = all.reduce((sum, { count }) => sum + count, 0)
  if (minCount === 0) addEmpty(all, run.contexts, source, accepts)
  const kept = all.filter(({ count }) => count >= minCount)
  const withBodies = isByInside
    ? kept.map((bucket) => ({ ...bucket, body: { doc_count: bucket.count, ...inside(aggregation, bucket.groups(), run) } as Json }))
    : kept
  const chosen = sortBuckets(withBodies as (ValueBucket & { body?: Json })[], order).slice(0, size)
  const shown = chosen.map((bucket) => ({
    ...keyBody(source, bucket.key),
    doc_count: bucket.count,
    ...(String(body.show_term_doc_count_error) === 'true' && { doc_count_error_upper_bound: 0 }),
    ...(bucket.body ? withoutCount(bucket.body) : inside(aggregation, bucket.groups(), run)),
  }))
  return {
    type: `${typePrefix(source)}terms`,
    body: {
      doc_count_error_upper_bound: 0,
      sum_other_doc_count: total - chosen.reduce((sum, { count }) => sum + count, 0),
      buckets: shown,
    },
  }
}
function withoutCount(body: Json): Json {
  const { doc_count: _, ...rest } = body
  return rest
}
/** `min_doc_count: 0` also returns values without a matching document. */
function addEmpty(buckets: ValueBucket[], contexts: readonly QueryContext[], source: Source, accepts: Accepts): void {
  const known = new Set(buckets.map(({ key }) => key))
  if (source.path === '_index')
    for (const { index } of contexts)
      if (!known.has(index.name) && accepts(index.name)) buckets.push({ key: index.name, count: 0, groups: () => [] })
  const views = new Map(contexts.flatMap((context) => context.searcher.views.map((view) => [view, pathIn({ context }, source)])))
  for (const [{ segment }, path] of views) {
    const part = segment.part(path)
    if (part?.kind !== 'terms' && part?.kind !== 'numbers') continue
    const keys =
      part.kind === 'terms'
        ? Array.from({ length: part.terms.count }, (_, ordinal) => part.terms.get(ordinal))
        : [...part.values].filter((value) => value === value)
    for (const key of keys) {
      if (known.has(key) || !accepts(key)) continue
      known.add(key)
      buckets.push({ key, count: 0, groups: () => [] })
    }
  }
}

export const termsAggregations: Readonly<Record<string, Aggregator>> = {
  terms,
  rare_terms: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const max = Number(aggregation.body.max_doc_count ?? 1)
    if (max < 1) throw illegalArgument(`[max_doc_count] must be greater than 0.Found [${max}] in [${aggregation.name}]`)
    if (max > 100) throw illegalArgument(`[max_doc_count] must be smaller than 100 in [${aggregation.name}]`)
    const found = bucketsByValue(aggregation, groups, source, aggregation.subs.length > 0, acceptance(aggregation, source, run)).filter(
      ({ count }) => count <= max,
    )
    found.sort((a, b) => a.count - b.count || compareKeys(a.key, b.key))
    return {
      type: source.field ? `${typePrefix(source)}rareterms` : 'sterms',
      body: {
        buckets: found.map(({ key, count, groups: own }) => ({
          ...keyBody(source, key),
          doc_count: count,
          ...inside(aggregation, own(), run),
        })),
      },
    }
  },
  multi_terms: (aggregation, groups, run) => {
    const fields = (aggregation.body.terms as Json[] | undefined) ?? []
    if (fields.length < 2) throw parsingError('The [terms] parameter in the aggregation [multi_terms] must contain at least two fields')
    const { size = 10, order } = aggregation.body
    const sources = fields.map((body) => sourceOf({ kind: 'multi_terms', body }, run))
    interface Found {
      key: string
      parts: Key[]
      count: number
      groups: () => Group[]
    }
    let found: Found[] = [{ key: '', parts: [], count: 0, groups: () => [...groups] }]
    for (const [index, source] of sources.entries())
      found = found.flatMap((one) =>
        bucketsByValue({ ...aggregation, body: fields[index] }, one.groups(), source, true).map((bucket) => ({
          ...bucket,
          key: `${one.key}\0${typeof bucket.key === 'number' ? String(bucket.key).padStart(20, '0') : bucket.key}`,
          parts: [...one.parts, bucket.key],
        })),
      )
    const bodies = found.map((one) => ({ ...one, body: { doc_count: one.count, ...inside(aggregation, one.groups(), run) } as Json }))
    const chosen = sortBuckets(bodies, orderOf(order)).slice(0, Number(size))
    const total = found.reduce((sum, { count }) => sum + count, 0)
    return {
      type: 'multi_terms',
      body: {
        doc_count_error_upper_bound: 0,
        sum_other_doc_count: total - chosen.reduce((sum, { count }) => sum + count, 0),
        buckets: chosen.map((one) => {
          const keys = one.parts.map((part, index) => keyBody(sources[index], part))
          return {
            key: keys.map(({ key, key_as_string }) => key_as_string ?? key),
            key_as_string: keys.map(({ key, key_as_string }) => String(key_as_string ?? key)).join('|'),
            ...one.body,
          }
        }),
      },
    }
  },
}
