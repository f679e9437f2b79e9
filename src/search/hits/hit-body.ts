/** A hit in the form of the response. */
import { versionAt } from '../engine/segment.ts'
import { double, parseJson, type Double, type Json } from '../body/json-text.ts'
import { hasBit } from '../engine/bits.ts'
import type { SearchNode } from '../indices/node.ts'
import { explanation } from './explanation.ts'
import { highlightsOf } from './highlight.ts'
import { innerHitsOf } from './nested-hits.ts'
import type { SearchRequest } from './search-request.ts'
import { columnFields, sourceFields, storedFields } from './shown-fields.ts'
import type { Sorter } from './sort.ts'
import { shownSource, sourceFor } from './source-filter.ts'
import type { Hit } from './top-hits.ts'

export function hitBody(
  node: SearchNode,
  hit: Hit,
  request: SearchRequest,
  showsScore: boolean,
  sorters: readonly Sorter[] | undefined,
  hasPit = false,
): Record<string, unknown> {
  const { context, view, document } = hit
  const { segment } = view
  const { facts } = segment
  const source = facts.source(document)
  let parsed: unknown
  const json = (): unknown => (parsed ??= parseJson(source))
  const routing = facts.routing(document)
  const fields: Json = {
    ...columnFields(context, request.docvalueFields, segment, document),
    ...(request.fields.length > 0 && sourceFields(context, request.fields, json(), { id: facts.id(document), routing })),
    ...(request.storedFields && storedFields(context, request.storedFields, json())),
  }
  const highlight = request.highlight && context.topQuery && highlightsOf(request.highlight, context.topQuery, context, json())
  const matched = [...context.named].filter(([, one]) => hasBit(context.found(one, view).bits, document)).map(([name]) => name)
  const ignoredPart = segment.terms('_ignored')
  const ignored = ignoredPart ? valuesIn(ignoredPart, document) : []
  const isBare = request.storedFields?.includes('_none_') === true
  const values = sorters && hit.values.map((value, at) => sorters[at].shown(value))
  return {
    ...(request.explain && { _shard: `[${context.index.name}][0]`, _node: node.id }),
    _index: context.index.name,
    ...(!isBare && { _id: facts.id(document) }),
    ...(request.version && { _version: versionAt(facts, document) }),
    ...(request.seqNo && { _seq_no: facts.seqNos[document], _primary_term: 1 }),
    _score: showsScore ? (double(hit.score) as Double) : null,
    ...(!isBare && routing !== undefined && { _routing: routing }),
    ...(ignored.length > 0 && { _ignored: ignored }),
    _source: isBare ? undefined : shownSource(source, sourceFor(context.index, request.source)),
    ...(Object.keys(fields).length > 0 && { fields }),
    ...(highlight && { highlight }),
    ...(values && { sort: hasPit ? [...values, hit.segmentRank * 2 ** 32 + document] : values }),
    ...(matched.length > 0 && { matched_queries: matched }),
    ...(request.explain && { _explanation: explanation(hit, request) }),
    ...(context.innerHits.size > 0 && { inner_hits: innerHitsOf(hit, request) }),
  }
}
function valuesIn(
  part: { starts: Uint32Array | undefined; ordinals: Int32Array; terms: { get(ordinal: number): string } },
  document: number,
): string[] {
  const from = part.starts ? part.starts[document] : document
  const to = part.starts ? part.starts[document + 1] : document + 1
  return [...part.ordinals.subarray(from, to)].filter((ordinal) => ordinal >= 0).map((ordinal) => part.terms.get(ordinal))
}
