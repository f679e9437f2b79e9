/** Hits within a hit of `collapse`: the documents with the same value of the field. */
import { double, type Json } from '../body/json-text.ts'
import { newBits, setBit } from '../engine/bits.ts'
import type { SearchNode } from '../indices/node.ts'
import { collapsed, type Collapsed } from './collapse.ts'
import { hitBody } from '../hits/hit-body.ts'
import { columnFields } from '../hits/shown-fields.ts'
import { searchRequest, type SearchRequest } from '../hits/search-request.ts'
import { sorterFor } from '../hits/sort.ts'
import { mergeHits, topOfSegment, type Hit } from '../hits/top-hits.ts'

/** The `inner_hits` of `collapse` for one value, by name. Undefined if the request does not have any. */
export function collapsedHits(node: SearchNode, { hits }: Collapsed, request: SearchRequest): Json | undefined {
  const options = request.collapse!
  const given = [options.inner_hits ?? []].flat() as Json[]
  if (given.length === 0) return undefined
  return Object.fromEntries(given.map((one) => [String(one.name ?? options.field), innerResult(node, hits, one, request)]))
}

/** The response of a search among hits that are already known. */
function innerResult(node: SearchNode, group: readonly Hit[], options: Json, outer: SearchRequest): Json {
  const { name: _, collapse, ignore_unmapped: _i, ...body } = options
  const request = { ...searchRequest({ size: 3, ...body }, outer.text), query: outer.query }
  const orders = request.sort.length > 0 ? request.sort : [{ path: '_score', isDescending: true, options: {} }]
  const lists = group.map((hit) => {
    const bits = newBits(hit.view.segment.size)
    setBit(bits, hit.document)
    const sorters = orders.map((order) => sorterFor(hit.context, order))
    const matches = { bits, scores: hit.score }
    return topOfSegment({
      context: hit.context,
      view: hit.view,
      matches,
      bits,
      sorters,
      count: 1,
      after: undefined,
      segmentRank: hit.segmentRank,
    })
  })
  const sorters = orders.map((order) => sorterFor(group[0].context, order))
  let sorted = mergeHits(lists, sorters, Infinity)
  if (collapse !== undefined) sorted = collapsed(sorted, collapse as Json).map(({ first }) => first)
  const page = sorted.slice(request.from, request.from + request.size)
  const isByScore = orders.some(({ path }) => path === '_score')
  const hits = page.map((hit) => {
    const shown = hitBody(node, hit, request, isByScore, request.sort.length > 0 ? sorters : undefined)
    if (collapse !== undefined) {
      const path = String((collapse as Json).field)
      shown.fields = columnFields(
        hit.context,
        [{ pattern: path, format: undefined, includeUnmapped: false }],
        hit.view.segment,
        hit.document,
      )
    }
    return shown
  })
  return {
    hits: {
      total: outer.totalAsInt ? group.length : { value: group.length, relation: 'eq' },
      max_score: isByScore && page.length > 0 ? double(Math.max(...page.map(({ score }) => score))) : null,
      hits,
    },
  }
}
