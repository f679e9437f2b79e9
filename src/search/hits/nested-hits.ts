/** The matching objects of a nested field, as hits within a hit. */
import { versionAt } from '../engine/segment.ts'
import { double, parseJson, parseKept, type Json } from '../body/json-text.ts'
import { and, hasBit, membersOf, newBits, setBit } from '../engine/bits.ts'
import { documentsOf } from '../query/nested-query.ts'
import { scoreAt, type Query } from '../query/matches.ts'
import { valuesAt } from '../query/term-queries.ts'
import { highlightsOf } from './highlight.ts'
import { columnFields } from './shown-fields.ts'
import { searchRequest, type SearchRequest } from './search-request.ts'
import { sorterFor, type Sorter } from './sort.ts'
import { filterSource, sourceFor } from './source-filter.ts'
import { topOfSegment, type Hit } from './top-hits.ts'
import { byName } from '../body/names.ts'

/** One object of a nested field as a hit. */
export function nestedHit(
  inner: Hit,
  path: string,
  request: SearchRequest,
  sorters: readonly Sorter[] | undefined,
  query: Query | undefined,
): Json {
  const { context, view, document } = inner
  const { segment } = view
  const root = segment.rootOf(document)
  const children = documentsOf(segment, path)
  let offset = 0
  for (let at = document - 1; at >= 0 && !(segment.roots && hasBit(segment.roots, at)); at--) if (hasBit(children, at)) offset++
  const objectBy = (parse: typeof parseJson): unknown => valuesAt(parse(segment.facts.source(root)), path)[offset]
  const wrapped = path.split('.').reduceRight<unknown>((value, part) => ({ [part]: value }), objectBy(parseJson))
  const highlight = request.highlight && query && highlightsOf(request.highlight, query, context, wrapped)
  const filter = sourceFor(context.index, request.source)
  return {
    _index: context.index.name,
    _id: segment.facts.id(root),
    _nested: { field: path, offset },
    ...(request.version && { _version: versionAt(segment.facts, root) }),
    ...(request.seqNo && { _seq_no: segment.facts.seqNos[root], _primary_term: 1 }),
    _score: sorters ? null : double(inner.score),
    _source: filter.isShown ? filterSource(objectBy(parseKept), filter) : undefined,
    ...(request.docvalueFields.length > 0 && { fields: columnFields(context, request.docvalueFields, segment, document) }),
    ...(highlight && { highlight }),
    ...(sorters && { sort: inner.values.map((value, at) => sorters[at].shown(value)) }),
  }
}

export function innerHitsOf(hit: Hit, outer: SearchRequest): Json {
  const { context, view, document } = hit
  const { segment } = view
  const result = byName()
  for (const [name, { path, query, options }] of context.innerHits) {
    const found = context.found(query, view)
    const children = documentsOf(segment, path)
    and(children, found.bits)
    const own = newBits(segment.size)
    let first = document
    while (first > 0 && segment.roots && !(segment.roots[(first - 1) >>> 5] & (1 << ((first - 1) & 31)))) first--
    for (const child of membersOf(children)) if (child >= first && child < document) setBit(own, child)
    const { name: _, ignore_unmapped: _i, ...body } = options
    const request = searchRequest({ size: 3, ...body }, outer.text)
    const orders = request.sort.length > 0 ? request.sort : [{ path: '_score', isDescending: true, options: {} }]
    const sorters = orders.map((order) => sorterFor(context, order))
    const hits = topOfSegment({
      context,
      view,
      matches: found,
      bits: own,
      sorters,
      count: request.from + request.size,
      after: undefined,
      segmentRank: 0,
    })
    const total = membersOf(own).length
    result[name] = {
      hits: {
        total: outer.totalAsInt ? total : { value: total, relation: 'eq' },
        max_score:
          hits.length === 0 || request.sort.length > 0 ? null : double(Math.max(...membersOf(own).map((child) => scoreAt(found, child)))),
        hits: hits
          .slice(request.from)
          .map((inner) => nestedHit(inner, path, request, request.sort.length > 0 ? sorters : undefined, query)),
      },
    }
  }
  return result
}
