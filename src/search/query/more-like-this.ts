/** `more_like_this`: finds documents that contain the significant words of a text. */
import { ordinalOf } from '../engine/terms.ts'
import { boolOf } from './compound.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, type QueryContext } from './context.ts'
import { minimumOf } from './minimum-should-match.ts'
import { matchNone, type Query } from './matches.ts'
import { idf } from './scoring.ts'
import { idsQuery, valuesAt, wordQuery } from './term-queries.ts'

export function moreLikeThis(body: unknown, context: QueryContext): Query {
  const options = (body ?? {}) as Json
  const fields = options.fields === undefined ? context.defaultFields() : [...context.expand([options.fields].flat() as string[]).keys()]
  const minFrequency = Number(options.min_term_freq ?? 2)
  const minDocuments = Number(options.min_doc_freq ?? 5)
  const maxTerms = Number(options.max_query_terms ?? 25)
  const likes = [options.like ?? []].flat()
  const ids: string[] = []
  const weighed: { path: string; term: string; weight: number }[] = []
  for (const path of fields) {
    const field = context.field(path)
    if (field?.storage !== 'text') continue
    const counts = new Map<string, number>()
    for (const like of likes) {
      let texts: unknown[] = [like]
      if (like !== null && typeof like === 'object') {
        const { _id, _index, doc } = like as { _id?: string; _index?: string; doc?: unknown }
        if (_id !== undefined) ids.push(_id)
        texts = valuesAt(doc ?? context.lookup(_index ?? context.index.name, String(_id)), path)
      }
      for (const text of texts)
        for (const { term } of field.searchAnalyzer!.analyze(String(text))) counts.set(term, (counts.get(term) ?? 0) + 1)
    }
    const { documentCount } = context.statistics(path)
    for (const [term, count] of counts) {
      const found = context.searcher.views.some(({ segment }) => {
        const part = segment.part(path)
        return part !== undefined && part.kind !== 'numbers' && ordinalOf(part.terms, term) >= 0
      })
      const frequency = found ? context.frequency(path, term) : 0
      if (count >= minFrequency && frequency >= minDocuments) weighed.push({ path, term, weight: count * idf(frequency, documentCount) })
    }
  }
  const best = weighed.sort((a, b) => b.weight - a.weight).slice(0, maxTerms)
  if (best.length === 0) return matchNone
  const should = best.map(({ path, term }) => wordQuery(context, context.field(path)!, term, boostOf(options)))
  const minimum = Math.max(1, minimumOf(options.minimum_should_match ?? '30%', should.length))
  return boolOf({ should, minimum, mustNot: options.include === true || ids.length === 0 ? [] : [idsQuery(ids)] })
}
