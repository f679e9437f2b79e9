/** `composite`: every combination of several values, page by page. */
import { writeJson } from '../../text/json.ts'
import { illegalArgument, parsingError } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { exactNumber, isFraction, lowOf } from '../hits/field-values.ts'
import { addressTerm } from '../mapping/ip-address.ts'
import { inside, tooManyBuckets, type Aggregator, type Group, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { roundingOf } from './date-histogram.ts'
import { bucketsByValue, compareKeys, type Key as TermsKey } from './terms.ts'
import { dateOf, sourceOf } from './value-source.ts'

type Key = TermsKey | null

interface KeySource {
  readonly name: string
  readonly isDescending: boolean
  readonly isMissingFirst: boolean
  /** The keys of each document, by group. */
  keys(groups: readonly Group[]): Map<number, Key[]>[]
  shown(key: Key): unknown
  read(value: unknown): Key
}

function keySource(name: string, kind: string, body: Json, run: Run): KeySource {
  const isDescending = String(body.order ?? 'asc').toLowerCase() === 'desc'
  const keepsMissing = String(body.missing_bucket) === 'true'
  const source = sourceOf({ kind, body }, run)
  const type = source.field?.type ?? ''
  let change = (key: TermsKey): TermsKey => key
  let shown = (key: Key): unknown =>
    key === null
      ? null
      : typeof key === 'string'
        ? source.format.term(key)
        : type === 'boolean'
          ? key !== 0
          : isFraction(type)
            ? double(Number(key))
            : source.hasFormat
              ? source.format.number(Number(key))
              : key
  if (kind === 'date_histogram') {
    const round = roundingOf(body, run, name)
    change = (key) => round.floor(key as number)
    shown = (key) => (key === null ? null : body.format === undefined ? key : source.format.number(key as number))
  } else if (kind === 'histogram') {
    const interval = Number(body.interval)
    if (!(interval > 0)) throw illegalArgument('[interval] must be greater than 0 for [histogram] source')
    change = (key) => Math.floor((key as number) / interval) * interval
    shown = (key) => (key === null ? null : double(key as number))
  } else if (kind !== 'terms') throw parsingError(`invalid source type: ${kind}`)
  return {
    name,
    isDescending,
    isMissingFirst: body.missing_order === 'first' || (body.missing_order !== 'last' && !isDescending),
    shown,
    read: (value) => {
      if (value === null) {
        if (!keepsMissing) throw illegalArgument(`invalid value, disabled by the [missing_bucket] setting: [${name}]`)
        return null
      }
      if (source.field?.storage === 'terms') {
        if (typeof value !== 'string')
          throw illegalArgument(`invalid value, expected string, got ${typeof value === 'number' ? 'Integer' : typeof value}`)
        return type === 'ip' ? (addressTerm(value) ?? value) : value
      }
      if (type === 'boolean') return value === true || value === 'true' ? 1 : 0
      if (type.startsWith('date') && typeof value === 'string') return dateOf(run, source.field, value, body.format, body.time_zone)
      return exactNumber(Number(value), lowOf(value))
    },
    keys: (groups) => {
      const byGroup = groups.map(() => new Map<number, Key[]>())
      const indexOf = new Map(groups.map((group, index) => [group.view, index]))
      for (const bucket of bucketsByValue({ name, kind, body, subs: [], meta: undefined }, groups, source, true)) {
        const key = change(bucket.key)
        for (const { view, documents } of bucket.groups()) {
          const keys = byGroup[indexOf.get(view)!]
          for (const document of documents) {
            const own = keys.get(document)
            if (!own) keys.set(document, [key])
            else if (!own.includes(key)) own.push(key)
          }
        }
      }
      if (keepsMissing)
        for (const [index, { documents }] of groups.entries())
          for (const document of documents) if (!byGroup[index].has(document)) byGroup[index].set(document, [null])
      return byGroup
    },
  }
}

export const compositeAggregations: Readonly<Record<string, Aggregator>> = {
  composite: (aggregation, groups, run) => {
    if (!run.isTop) throw illegalArgument('[composite] aggregation cannot be used with a parent aggregation')
    const { sources, size = 10, after } = aggregation.body
    if (sources === undefined) throw parsingError('Required [sources]')
    const refusal = tooManyBuckets(run, Number(size))
    if (refusal) throw refusal
    if (!Array.isArray(sources) || sources.length === 0) throw illegalArgument(`Composite [sources] cannot be null or empty`)
    const all = (sources as Json[]).map((one) => {
      const [name, definition] = Object.entries(one)[0]
      const [kind, body] = Object.entries(definition as Json)[0]
      return keySource(name, kind, (body ?? {}) as Json, run)
    })
    const names = all.map(({ name }) => name)
    const repeated = names.find((name, index) => names.indexOf(name) !== index)
    if (repeated !== undefined) throw illegalArgument(`Composite source names must be unique, found duplicates: [${repeated}]`)
    if (after !== undefined && Object.keys(after as Json).length !== all.length)
      throw illegalArgument(`[after] has ${Object.keys(after as Json).length} value(s) but [sources] has ${all.length}`)
    const from =
      after &&
      all.map((source) => {
        if (!(source.name in (after as Json))) throw illegalArgument(`Missing value for [after.${source.name}]`)
        return source.read((after as Json)[source.name])
      })
    const compare = (a: readonly Key[], b: readonly Key[]): number => {
      for (const [index, { isDescending, isMissingFirst }] of all.entries()) {
        const [left, right] = [a[index], b[index]]
        if (left === right) continue
        if (left === null || right === null) return (left === null) === isMissingFirst ? -1 : 1
        const order = compareKeys(left, right)
        if (order !== 0) return isDescending ? -order : order
      }
      return 0
    }
    const keys = all.map((source) => source.keys(groups))
    const numbers = new Map<string, number>()
    const found: Key[][] = []
    const buckets = new Buckets(groups, aggregation.subs.length > 0)
    for (const [index, { documents }] of groups.entries())
      for (const [place, document] of documents.entries()) {
        let combinations: Key[][] = [[]]
        for (const source of keys) {
          const own = source[index].get(document) ?? []
          combinations = combinations.flatMap((one) => own.map((key) => [...one, key]))
        }
        for (const combination of combinations) {
          const text = writeJson(combination)
          let number = numbers.get(text)
          if (number === undefined) {
            numbers.set(text, (number = found.length))
            found.push(combination)
          }
          buckets.add(index, place, number)
        }
      }
    const groupsOf = buckets.split()
    const page = found
      .map((combination, number) => ({ combination, number }))
      .filter(({ combination }) => !from || compare(combination, from as Key[]) > 0)
      .sort((a, b) => compare(a.combination, b.combination))
      .slice(0, Number(size))
    const keyBody = (combination: readonly Key[]): Json =>
      Object.fromEntries(all.map((source, index) => [source.name, source.shown(combination[index])]))
    return {
      type: 'composite',
      body: {
        ...(page.length > 0 && { after_key: keyBody(page.at(-1)!.combination) }),
        buckets: page.map(({ combination, number }) => ({
          key: keyBody(combination),
          doc_count: buckets.count(number),
          ...inside(aggregation, groupsOf(number), run),
        })),
      },
    }
  },
}
