/** `rescore`: applies a second, more expensive query to the first hits. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import { hasBit } from '../engine/bits.ts'
import type { Json } from '../body/json-text.ts'
import type { QueryContext } from '../query/context.ts'
import { scoreAt, type Query } from '../query/matches.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import type { Hit } from '../hits/top-hits.ts'

export function rescored(hits: readonly Hit[], steps: readonly Json[], request: SearchRequest): Hit[] {
  if (request.sort.some(({ path }) => path !== '_score')) throw illegalArgument(`Cannot use [sort] option in conjunction with [rescore].`)
  let sorted = [...hits]
  for (const step of steps) {
    const window = Number(step.window_size ?? 10)
    const options = step.query as Json | undefined
    if (!options?.rescore_query) throw parsingError('missing rescore type')
    const weight = Number(options.query_weight ?? 1)
    const second = Number(options.rescore_query_weight ?? 1)
    const queries = new Map<QueryContext, Query>()
    const first = sorted.slice(0, window).map((hit): Hit => {
      const { context, view } = hit
      if (!queries.has(context)) queries.set(context, context.compile(options.rescore_query))
      const found = context.found(queries.get(context)!, view)
      const own = Math.fround(hit.score * weight)
      if (!hasBit(found.bits, hit.document)) return { ...hit, score: own, values: [own] }
      const score = Math.fround(combined(String(options.score_mode ?? 'total'), own, Math.fround(scoreAt(found, hit.document) * second)))
      return { ...hit, score, values: [score] }
    })
    first.sort((a, b) => b.score - a.score || a.segmentRank - b.segmentRank || a.document - b.document)
    const rest = sorted.slice(window).map((hit): Hit => {
      const own = Math.fround(hit.score * weight)
      return { ...hit, score: own, values: [own] }
    })
    sorted = [...first, ...rest]
  }
  return sorted
}
function combined(mode: string, a: number, b: number): number {
  switch (mode) {
    case 'total':
      return a + b
    case 'multiply':
      return a * b
    case 'avg':
      return (a + b) / 2
    case 'max':
      return Math.max(a, b)
    case 'min':
      return Math.min(a, b)
    default:
      throw illegalArgument(`illegal score_mode [${mode}]`)
  }
}
