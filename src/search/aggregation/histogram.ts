/** `histogram`: buckets of equal width. */
import { illegalArgument } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { countBuckets, inside, type Aggregator, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { orderOf, sortBuckets } from './terms.ts'
import { eachNumber, eachRange, sourceOf } from './value-source.ts'

function boundsOf(given: unknown): { min?: number; max?: number } | undefined {
  if (given === undefined) return undefined
  return Object.fromEntries(Object.entries(given as Json).flatMap(([name, value]) => (value === null ? [] : [[name, Number(value)]])))
}
/** Counts from 0, because adding 1 does not change a number beyond 2^53. */
function stepsBetween(from: number, to: number, run: Run): number[] {
  if (to - from > 65_535) countBuckets(run, to - from)
  return Array.from({ length: to - from + 1 }, (_, index) => from + index)
}

export const histogramAggregations: Readonly<Record<string, Aggregator>> = {
  histogram: (aggregation, groups, run) => {
    const { body } = aggregation
    const interval = Number(body.interval)
    if (!(interval > 0)) throw illegalArgument(`[interval] must be >0 for histogram aggregation [${aggregation.name}]`)
    const offset = Number(body.offset ?? 0)
    const minCount = Number(body.min_doc_count ?? 0)
    const extended = boundsOf(body.extended_bounds)
    const hard = boundsOf(body.hard_bounds)
    const source = sourceOf(aggregation, run)
    const numbers = new Map<number, number>()
    const buckets = new Buckets(groups, aggregation.subs.length > 0)
    const stepOf = (value: number): number => Math.floor((value - offset) / interval)
    let last = -1
    let lastGroup = -1
    let lastStep = NaN
    if (source.field?.storage === 'pairs')
      eachRange(groups, source, (low, high, place, group) => {
        const end = Math.min(high, hard?.max ?? Infinity)
        if (end === Infinity) throw illegalArgument(`a range of [${source.path}] has no end: [hard_bounds] must limit it`)
        for (const step of stepsBetween(stepOf(Math.max(low, hard?.min ?? -Infinity)), stepOf(end), run)) {
          const known = numbers.get(step)
          if (known === undefined) numbers.set(step, numbers.size)
          buckets.add(group, place, known ?? numbers.size - 1)
        }
      })
    else
      eachNumber(groups, source, (value, place, group) => {
        const step = stepOf(value)
        if (hard && (step * interval < (hard.min ?? -Infinity) || step * interval > (hard.max ?? Infinity))) return
        // Several values of a document in one bucket count once.
        if (place === last && step === lastStep && group === lastGroup) return
        lastGroup = group
        last = place
        lastStep = step
        let number = numbers.get(step)
        if (number === undefined) numbers.set(step, (number = numbers.size))
        buckets.add(group, place, number)
      })
    const groupsOf = buckets.split()
    const steps = new Set(numbers.keys())
    if (minCount === 0 && (steps.size > 0 || extended)) {
      let from = Infinity
      let to = -Infinity
      for (const step of steps) {
        from = Math.min(from, step)
        to = Math.max(to, step)
      }
      if (extended?.min !== undefined) from = Math.min(from, stepOf(extended.min))
      if (extended?.max !== undefined) to = Math.max(to, stepOf(extended.max))
      for (const step of stepsBetween(from, to, run)) steps.add(step)
    }
    const found = [...steps].map((step) => {
      const number = numbers.get(step)
      const count = number === undefined ? 0 : buckets.count(number)
      const key = step * interval + offset
      return { key, count, number }
    })
    const bodies = found
      .filter(({ count }) => count >= minCount)
      .map(({ key, count, number }) => {
        const text = source.hasFormat || source.field?.type === 'date' ? { key_as_string: String(source.format.number(key)) } : {}
        return {
          key,
          count,
          body: {
            key: double(key),
            ...text,
            doc_count: count,
            ...inside(aggregation, number === undefined ? [] : groupsOf(number), run),
          } as Json,
        }
      })
    const sorted = sortBuckets(bodies, body.order === undefined ? [{ path: '_key', isDescending: false }] : orderOf(body.order))
    const isKeyed = String(body.keyed) === 'true'
    const shown = sorted.map((one) => one.body)
    return {
      type: 'histogram',
      body: {
        buckets: isKeyed
          ? Object.fromEntries(
              sorted.map((one) => [String(one.body.key_as_string ?? (Number.isInteger(one.key) ? `${one.key}.0` : one.key)), one.body]),
            )
          : shown,
      },
    }
  },
}
