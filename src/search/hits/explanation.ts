/** `explain`: describes the score of a hit by the parts that the clauses of a `bool` query add. */
import { writeJson } from '../../text/json.ts'
import { double, type Json } from '../body/json-text.ts'
import { hasBit } from '../engine/bits.ts'
import type { QueryContext } from '../query/context.ts'
import { scoreAt } from '../query/matches.ts'
import type { SearchRequest } from './search-request.ts'
import type { Hit } from './top-hits.ts'

interface Explanation {
  value: unknown
  description: string
  details: Explanation[]
}

export function explanation(hit: Hit, request: SearchRequest): Explanation {
  const inner = explained(hit.context, request.query ?? { match_all: {} }, hit)
  return request.rescore.length > 0
    ? { value: double(hit.score), description: 'sum of:', details: [inner] }
    : { ...inner, value: double(hit.score) }
}
export function explained(context: QueryContext, json: unknown, { view, document }: Pick<Hit, 'view' | 'document'>): Explanation {
  const found = context.compile(json).run(view)
  const isMatch = hasBit(found.bits, document)
  const [kind, body] = Object.entries(json as Json)[0]
  const bool = kind === 'bool' ? (body as Json) : {}
  const clauses = [...([bool.must ?? []].flat() as unknown[]), ...([bool.should ?? []].flat() as unknown[])]
  const details = clauses
    .map((clause) => explained(context, clause, { view, document }))
    .filter(({ description }) => !description.startsWith('no match'))
  const score = isMatch ? scoreAt(found, document) : 0
  if (!isMatch) return { value: double(0), description: `no match on ${kind}`, details: [] }
  return {
    value: double(score),
    description: details.length > 0 ? 'sum of:' : `weight(${kind}: ${writeJson(body)}), result of:`,
    details,
  }
}
