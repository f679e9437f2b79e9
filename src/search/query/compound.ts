/** Queries that combine other queries: `bool`, `dis_max`, `constant_score`, `boosting`, `function_score`. */
import { parsingError } from '../body/errors.ts'
import { and, andNot, fullBits, hasBit, membersOf, newBits, or, setBit, type Bits } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, checkOptions, type QueryContext } from './context.ts'
import { minimumOf } from './minimum-should-match.ts'
import { boosted, constant, matchNone, scoreAt, type Matches, type Query } from './matches.ts'
import { functionScore } from './function-score.ts'
import { anyOf } from './term-queries.ts'
import { checkClauses } from '../body/clause-count.ts'

interface Clauses {
  must?: readonly Query[]
  filter?: readonly Query[]
  should?: readonly Query[]
  mustNot?: readonly Query[]
  minimum?: number
}

/** Adds the scores of the clauses as doubles, like Lucene. */
export function boolOf({ must = [], filter = [], should = [], mustNot = [], minimum }: Clauses): Query {
  const least = minimum ?? (must.length + filter.length === 0 && should.length > 0 ? 1 : 0)
  if (least > should.length) return matchNone
  const run = (view: SegmentView): Matches => {
    const { size } = view.segment
    let bits: Bits | undefined
    const scored: Matches[] = []
    for (const query of must) {
      const found = query.run(view)
      if (bits) and(bits, found.bits)
      else bits = found.bits.slice()
      scored.push(found)
    }
    for (const query of filter) {
      const found = query.run(view)
      if (bits) and(bits, found.bits)
      else bits = found.bits.slice()
    }
    const options = should.map((query) => query.run(view))
    if (least > 0) {
      const enough = least === 1 ? unionOf(options, size) : atLeast(options, size, least)
      if (bits) and(bits, enough)
      else bits = enough
    }
    bits ??= fullBits(size)
    for (const query of mustNot) andNot(bits, query.run(view).bits)
    const fixed = scored.every(({ scores }) => typeof scores === 'number') && options.length === 0
    if (fixed) return { bits, scores: Math.fround(scored.reduce((sum, { scores }) => sum + (scores as number), 0)) }
    const scores = new Float32Array(size)
    for (const document of membersOf(bits)) {
      let sum = 0
      for (const one of scored) sum += scoreAt(one, document)
      for (const one of options) if (hasBit(one.bits, document)) sum += scoreAt(one, document)
      scores[document] = sum
    }
    return { bits, scores }
  }
  return { run, highlights: [...must, ...filter, ...should].flatMap(({ highlights }) => highlights) }
}
export const allOf = (queries: readonly Query[]): Query => (queries.length === 1 ? queries[0] : boolOf({ must: queries }))

function unionOf(all: readonly Matches[], size: number): Bits {
  const bits = newBits(size)
  for (const one of all) or(bits, one.bits)
  return bits
}
function atLeast(all: readonly Matches[], size: number, minimum: number): Bits {
  const counts = new Uint16Array(size)
  for (const { bits } of all) for (const document of membersOf(bits)) counts[document]++
  const enough = newBits(size)
  for (let document = 0; document < size; document++) if (counts[document] >= minimum) setBit(enough, document)
  return enough
}

/** The best score, plus a part of the others. */
export function bestOf(queries: readonly Query[], tieBreaker = 0): Query {
  if (queries.length === 1) return queries[0]
  if (tieBreaker === 1) return anyOf(queries)
  return {
    highlights: queries.flatMap(({ highlights }) => highlights),
    run: (view) => {
      const found = queries.map((query) => query.run(view))
      const bits = unionOf(found, view.segment.size)
      const scores = new Float32Array(view.segment.size)
      for (const document of membersOf(bits)) {
        let best = 0
        let sum = 0
        for (const one of found) {
          if (!hasBit(one.bits, document)) continue
          const score = scoreAt(one, document)
          sum += score
          if (score > best) best = score
        }
        scores[document] = best + (sum - best) * tieBreaker
      }
      return { bits, scores }
    },
  }
}

const boolOptions = 'must filter should must_not minimum_should_match minimum_number_should_match adjust_pure_negative'

export const compoundQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  match_all: (body) => constant(boostOf((body ?? {}) as Json), ({ segment }) => fullBits(segment.size)),
  match_none: () => matchNone,
  bool: (body, context) => {
    const options = (body ?? {}) as Json
    checkOptions('bool', options, boolOptions)
    const lists = ['must', 'filter', 'should', 'must_not'].map((name) => [options[name] ?? []].flat())
    checkClauses(lists.reduce((sum, list) => sum + list.length, 0))
    const [must, filter, should, mustNot] = lists.map((list) => list.map((one) => context.compile(one)))
    const given = options.minimum_should_match
    const minimum = given === undefined ? undefined : minimumOf(given, should.length)
    if (must.length + filter.length + should.length + mustNot.length === 0)
      return constant(boostOf(options), ({ segment }) => fullBits(segment.size))
    // With filters only, all documents have the score 0.
    return boosted(boolOf({ must, filter, should, mustNot, minimum }), boostOf(options))
  },
  constant_score: (body, context) => {
    const options = (body ?? {}) as Json
    checkOptions('constant_score', options, 'filter')
    if (options.filter === undefined) throw parsingError('[constant_score] requires a [filter] element')
    const inner = context.compile(options.filter)
    return constant(boostOf(options), (view) => inner.run(view).bits, inner.highlights)
  },
  dis_max: (body, context) => {
    const options = (body ?? {}) as Json
    checkOptions('dis_max', options, 'queries tie_breaker')
    const queries = [options.queries ?? []].flat().map((one) => context.compile(one))
    if (queries.length === 0) throw parsingError('[dis_max] requires [queries] field with at least one clause')
    return boosted(bestOf(queries, Number(options.tie_breaker ?? 0)), boostOf(options))
  },
  boosting: (body, context) => {
    const options = (body ?? {}) as Json
    const positive = context.compile(options.positive)
    const negative = context.compile(options.negative)
    const factor = Number(options.negative_boost)
    if (Number.isNaN(factor)) throw parsingError("[boosting] query requires 'negative_boost' to be set to be a positive value'")
    return boosted(
      {
        highlights: positive.highlights,
        run: (view) => {
          const found = positive.run(view)
          const worse = negative.run(view).bits
          const scores = new Float32Array(view.segment.size)
          for (const document of membersOf(found.bits)) scores[document] = scoreAt(found, document) * (hasBit(worse, document) ? factor : 1)
          return { bits: found.bits, scores }
        },
      },
      boostOf(options),
    )
  },
  function_score: functionScore,
}
