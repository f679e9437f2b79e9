/** `function_score`: changes scores by fields, distance, random numbers and weights. */
import { durationMsIn } from '../../text/durations.ts'
import { parsingError, SearchError } from '../body/errors.ts'
import { fullBits, hasBit, membersOf, newBits, setBit } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import { parseDateMath } from '../dates/date-math.ts'
import { distance, metresOf, placeOf } from '../mapping/geo-point.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, type QueryContext } from './context.ts'
import { boosted, constant, scoreAt, type Query } from './matches.ts'

/** The factor for a document. */
type Scorer = (document: number, score: number) => number
type ScoreFunction = (view: SegmentView) => Scorer

const modifiers: Readonly<Record<string, (value: number) => number>> = {
  none: (value) => value,
  log: Math.log10,
  log1p: (value) => Math.log10(value + 1),
  log2p: (value) => Math.log10(value + 2),
  ln: Math.log,
  ln1p: Math.log1p,
  ln2p: (value) => Math.log1p(value + 1),
  square: (value) => value * value,
  sqrt: Math.sqrt,
  reciprocal: (value) => 1 / value,
}

function fieldValueFactor(options: Json, context: QueryContext): ScoreFunction {
  const path = String(options.field)
  const modify = modifiers[String(options.modifier ?? 'none').toLowerCase()]
  const field = context.field(path)
  if (!field && options.missing === undefined)
    throw new SearchError(400, 'query_shard_exception', `Unable to find a field mapper for field [${path}]. No 'missing' value defined.`)
  return ({ segment }) => {
    const part = segment.numbers(field?.path ?? path)
    return (document) => {
      const value = part
        ? part.starts
          ? part.starts[document] < part.starts[document + 1]
            ? part.values[part.starts[document]]
            : NaN
          : part.values[document]
        : NaN
      const given = Number.isNaN(value) ? Number(options.missing) : value
      if (Number.isNaN(given)) throw new SearchError(400, 'exception', `Missing value for field [${path}]`)
      return modify(given * Number(options.factor ?? 1))
    }
  }
}

const shapes: Readonly<Record<string, (decay: number, scale: number) => (distance: number) => number>> = {
  gauss: (decay, scale) => {
    const sigma = -(scale * scale) / (2 * Math.log(decay))
    return (value) => Math.exp(-(value * value) / (2 * sigma))
  },
  exp: (decay, scale) => (value) => Math.exp((Math.log(decay) / scale) * value),
  linear: (decay, scale) => {
    const end = scale / (1 - decay)
    return (value) => Math.max(0, (end - value) / end)
  },
}
export function durationMs(value: unknown): number {
  const ms = durationMsIn(String(value), /^\s*(-?[\d.]+)\s*(nanos|micros|ms|s|m|h|d|w)?\s*$/)
  if (ms === undefined)
    throw new SearchError(
      400,
      'parse_exception',
      `failed to parse setting with value [${String(value)}] as a time value: unit is missing or unrecognized`,
    )
  return ms
}

/** The distance of a document's value from `origin`, for numbers, dates and places. */
export function distancesFrom(
  context: QueryContext,
  path: string,
  origin: unknown,
): { scale: (value: unknown) => number; of: (view: SegmentView) => (document: number) => number } {
  const field = context.field(path)
  if (!field) throw parsingError(`unknown field [${path}]`)
  const isPlace = field.type === 'geo_point'
  const isDate = field.type.startsWith('date')
  const place = isPlace ? placeOf(origin) : undefined
  const center = isDate
    ? parseDateMath(context.index.tools.formats, field.dateFormat!, String(origin ?? 'now'), { now: context.now }).ms
    : Number(origin)
  return {
    scale: (value) => (isPlace ? metresOf(value) : isDate ? durationMs(value) : Number(value)),
    of: ({ segment }) => {
      const part = segment.numbers(field.path)
      return (document) => {
        if (!part) return NaN
        const from = part.starts ? part.starts[document] : document
        const to = part.starts ? part.starts[document + 1] : document + 1
        let least = NaN
        for (let at = from; at < to; at++) {
          const value = part.values[at]
          const one = place ? distance(place, { lat: value, lon: part.lows![at] }) : Math.abs(value - center)
          if (!(one >= least)) least = one
        }
        return least
      }
    },
  }
}
function decayFunction(shape: string, body: Json, context: QueryContext): ScoreFunction {
  const [[path, given]] = Object.entries(body).filter(([key]) => key !== 'multi_value_mode')
  const options = given as Json
  const { scale, of } = distancesFrom(context, path, options.origin)
  const offset = options.offset === undefined ? 0 : scale(options.offset)
  const factor = shapes[shape](Number(options.decay ?? 0.5), scale(options.scale))
  return (view) => {
    const distanceOf = of(view)
    return (document) => {
      const value = distanceOf(document)
      return Number.isNaN(value) ? 1 : factor(Math.max(0, value - offset))
    }
  }
}
/** A random number that is always the same for the same seed and document. */
function randomScore(options: Json, context: QueryContext): ScoreFunction {
  const seed = options.seed === undefined ? context.now : Number(options.seed) || 0
  return ({ segment }) =>
    (document) => {
      let hash = (seed ^ segment.facts.seqNos[document]) | 0
      for (const factor of [0x85ebca6b, 0xc2b2ae35]) hash = Math.imul(hash ^ (hash >>> 15), factor)
      return ((hash ^ (hash >>> 16)) >>> 8) / 2 ** 24
    }
}
function scorer(options: Json, context: QueryContext): ScoreFunction {
  const weight = options.weight === undefined ? 1 : Number(options.weight)
  let made: ScoreFunction | undefined
  for (const [key, value] of Object.entries(options)) {
    if (key === 'weight' || key === 'filter') continue
    if (key === 'field_value_factor') made = fieldValueFactor(value as Json, context)
    else if (key === 'random_score') made = randomScore((value ?? {}) as Json, context)
    else if (key in shapes) made = decayFunction(key, value as Json, context)
    else if (key === 'script_score') throw parsingError('[script_score] needs scripts, which this server does not run')
    else throw parsingError(`unknown score function [${key}]`)
  }
  if (!made) return () => () => weight
  const inner = made
  return (view) => {
    const one = inner(view)
    return (document, score) => weight * one(document, score)
  }
}

export function functionScore(body: unknown, context: QueryContext): Query {
  const {
    query,
    functions,
    boost: _b,
    score_mode = 'multiply',
    boost_mode = 'multiply',
    max_boost,
    min_score,
    _name,
    ...single
  } = (body ?? {}) as Json
  const inner = query === undefined ? constant(1, ({ segment }) => fullBits(segment.size)) : context.compile(query)
  const given = functions === undefined ? (Object.keys(single).length > 0 ? [single] : []) : ([functions].flat() as Json[])
  const all = given.map((one) => ({
    filter: one.filter === undefined ? undefined : context.compile(one.filter),
    weight: Number(one.weight ?? 1),
    score: scorer(one, context),
  }))
  const most = max_boost === undefined ? Infinity : Number(max_boost)
  const combined: Query = {
    highlights: inner.highlights,
    run: (view) => {
      const found = inner.run(view)
      const parts = all.map(({ filter, score, weight }) => ({ bits: filter?.run(view).bits, score: score(view), weight }))
      const bits = newBits(view.segment.size)
      const scores = new Float32Array(view.segment.size)
      for (const document of membersOf(found.bits)) {
        const own = scoreAt(found, document)
        const own_ = parts.filter((part) => !part.bits || hasBit(part.bits, document))
        const values = own_.map((part) => part.score(document, own))
        const factor = Math.min(
          most,
          combine(
            String(score_mode),
            values,
            own_.map(({ weight }) => weight),
          ),
        )
        const score = join(String(boost_mode), own, factor, values.length > 0)
        if (min_score !== undefined && score < Number(min_score)) continue
        setBit(bits, document)
        scores[document] = score
      }
      return { bits, scores }
    },
  }
  return boosted(combined, boostOf((body ?? {}) as Json))
}
function combine(mode: string, values: readonly number[], weights: readonly number[]): number {
  if (values.length === 0) return 1
  const sum = values.reduce((total, value) => total + value, 0)
  switch (mode) {
    case 'multiply':
      return values.reduce((product, value) => product * value, 1)
    case 'sum':
      return sum
    case 'avg':
      return sum / weights.reduce((total, weight) => total + weight, 0)
    case 'first':
      return values[0]
    case 'max':
      return Math.max(...values)
    case 'min':
      return Math.min(...values)
    default:
      throw parsingError(`illegal score_mode [${mode}]`)
  }
}
function join(mode: string, score: number, factor: number, hasFunctions: boolean): number {
  switch (mode) {
    case 'multiply':
      return score * factor
    case 'replace':
      return hasFunctions ? factor : score
    case 'sum':
      return score + factor
    case 'avg':
      return (score + factor) / 2
    case 'max':
      return Math.max(score, factor)
    case 'min':
      return Math.min(score, factor)
    default:
      throw parsingError(`illegal boost_mode [${mode}]`)
  }
}
