/** The documents that a request changes or copies. */
import type { Version } from '../engine/version.ts'
import { versionAt } from '../engine/segment.ts'
import { and, membersOf } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { SearchNode } from '../indices/node.ts'
import type { Index } from '../indices/searchable-index.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import { dropOtherSlices } from './collector.ts'
import { prepare } from './shard.ts'
import type { Target } from './targets.ts'
import { mergeHits, topOfSegment, type Hit } from '../hits/top-hits.ts'

export interface Selected {
  readonly index: Index
  readonly id: string
  readonly version: Version
  readonly seqNo: number
  readonly source: string
  readonly routing: string | undefined
}
const selectedAt = (index: Index, { segment: { facts } }: SegmentView, document: number): Selected => ({
  index,
  id: facts.id(document),
  version: versionAt(facts, document),
  seqNo: facts.seqNos[document],
  source: facts.source(document),
  routing: facts.routing(document),
})

/**
 * Up to `max` documents as the targets saw them, so that writes do not change the result. A query that one index refuses throws before the
 * first document. The order of the request only decides which documents are within `max`.
 */
export function* selection(node: SearchNode, targets: readonly Target[], request: SearchRequest, max: number): Iterable<Selected> {
  const { sort, slice } = request
  const shards = targets.map((target, rank) => prepare(node, target, request, sort, { isScored: true, rank }))
  const isRanked = sort.length > 0 && max < Infinity
  let best: Hit[] = []
  let count = 0
  let segmentRank = 0
  for (const { context, query, sorters } of shards)
    for (const view of context.searcher.views) {
      const matches = query.run(view)
      const bits = matches.bits.slice()
      and(bits, view.visible)
      if (slice) dropOtherSlices(context.index, view, bits, slice)
      if (isRanked) {
        const hits = topOfSegment({ context, view, matches, bits, sorters, count: max, after: undefined, segmentRank: segmentRank++ })
        best = mergeHits([best, hits], sorters, max)
      } else
        for (const document of membersOf(bits)) {
          if (count++ >= max) return
          yield selectedAt(context.index, view, document)
        }
    }
  for (const { context, view, document } of best) yield selectedAt(context.index, view, document)
}
