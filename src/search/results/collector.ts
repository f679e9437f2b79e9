/** Runs the query of a search in each segment, and collects the total, the best hits and the documents for aggregations. */
import type { Group } from '../aggregation/aggregation.ts'
import { and, countBits, MemberLists, membersOf, newBits, setBit, type Bits } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import type { SortOrder } from '../hits/sort.ts'
import { KeyLimit, topOfSegment, type Cursor, type Hit } from '../hits/top-hits.ts'
import type { Index } from '../indices/searchable-index.ts'
import { isInSlice } from '../indices/shard-number.ts'
import { scoreAt, type Matches } from '../query/matches.ts'
import type { Shard } from './shard.ts'

/** Where an earlier page has ended. */
export interface PageStart {
  readonly cursor?: Cursor
  /** The last sort value of a hit in a point in time, which identifies its position. */
  readonly tie?: number
}

export class Collector {
  /** The number of hits up to the end of the page. */
  readonly wanted: number
  /** By the rank of the segment. `flat` removes the holes. */
  readonly groups: Group[] = []
  /** The best hits of each segment. */
  readonly lists: Hit[][] = []
  total = 0
  /** Only if the first order is not by score: else the hits have it. */
  maxScore = -Infinity
  isTerminated = false
  readonly #request: SearchRequest
  readonly #order: SortOrder
  readonly #start: PageStart
  readonly #members = new MemberLists()
  readonly #limit: KeyLimit
  #lastRank = 0

  constructor(request: SearchRequest, firstOrder: SortOrder, start: PageStart) {
    this.#request = request
    this.#order = firstOrder
    this.#start = start
    this.wanted = request.size === 0 ? 0 : request.from + request.size
    this.#limit = new KeyLimit(this.wanted)
  }

  /** Returns the number of matches in the shard, before the `post_filter`. */
  collect(shard: Shard): number {
    const request = this.#request
    const { context, sorters, postFilter } = shard
    const isLazy = mayLeaveOut(request, this.#order)
    const plan = context.searcher.views.map((view) => ({
      view,
      segmentRank: ++this.#lastRank,
      best: isLazy ? (sorters[0].best?.(view) ?? -Infinity) : -Infinity,
    }))
    if (isLazy) plan.sort((a, b) => a.best - b.best)
    let own = 0
    for (const { view, segmentRank, best } of plan) {
      const hasBetterHits = !(best > this.#limit.max)
      const isCounted = request.trackTotal === -1 || this.total > request.trackTotal
      if (!hasBetterHits && isCounted && !request.aggregations) continue
      const matches = scaled(shard.query.run(view), shard.boost)
      const bits = this.#admitted(context.index, view, matches, own)
      own += countBits(bits)
      if (request.aggregations)
        this.groups[segmentRank] = { context, view, documents: this.#members.of(bits, view.segment.size), scores: matches }
      if (postFilter) and(bits, postFilter.run(view).bits)
      this.total += countBits(bits)
      if (hasBetterHits) this.#addHits(shard, { view, matches, bits, segmentRank }, best > -Infinity)
    }
    return own
  }
  /** The matches that the request admits. `before`: the number of those in other segments of the shard. */
  #admitted(index: Index, view: SegmentView, matches: Matches, before: number): Bits {
    const { minScore, slice, terminateAfter } = this.#request
    const bits = matches.bits.slice()
    and(bits, view.visible)
    if (minScore !== undefined) dropBelow(matches, bits, minScore)
    if (slice) dropOtherSlices(index, view, bits, slice)
    if (terminateAfter > 0 && before + countBits(bits) > terminateAfter) {
      keepFirst(bits, terminateAfter - before)
      this.isTerminated = true
    }
    return bits
  }
  #addHits(
    { context, sorters }: Shard,
    found: { view: SegmentView; matches: Matches; bits: Bits; segmentRank: number },
    isLimited: boolean,
  ): void {
    const { tracksScores, collapse, rescore, searchAfter } = this.#request
    const { cursor, tie } = this.#start
    const { wanted } = this
    if (tracksScores && this.#order.path !== '_score')
      for (const document of membersOf(found.bits)) this.maxScore = Math.max(this.maxScore, scoreAt(found.matches, document))
    const count = collapse ? Math.max(wanted * 10, 10_000) : Math.max(wanted, ...rescore.map((one) => Number(one.window_size ?? 10)))
    const hits = topOfSegment({
      context,
      sorters,
      count: wanted === 0 ? 0 : count,
      after: cursor ? cursor.values : searchAfter,
      cursor: tie === undefined ? cursor : { segmentRank: Math.floor(tie / 2 ** 32), document: tie % 2 ** 32 },
      keyMax: isLimited ? this.#limit.max : Infinity,
      ...found,
    })
    if (isLimited) this.#limit.add(hits)
    this.lists.push(hits)
  }
}

/** The first hits in the order of a number, such as the time, are in few segments. True if the request needs no hits from the others. */
function mayLeaveOut(request: SearchRequest, first: SortOrder): boolean {
  const { size, postFilter, minScore, slice, terminateAfter, tracksScores, collapse, rescore, isPrefiltered } = request
  const looksAtAll = postFilter ?? minScore ?? slice ?? collapse
  if (looksAtAll !== undefined || terminateAfter > 0 || tracksScores || isPrefiltered) return false
  return size > 0 && rescore.length === 0 && !first.path.startsWith('_')
}
const scaled = (found: Matches, boost: number): Matches =>
  boost === 1
    ? found
    : { bits: found.bits, scores: typeof found.scores === 'number' ? found.scores * boost : found.scores.map((score) => score * boost) }
function dropBelow(found: Matches, bits: Bits, minScore: number): void {
  for (const document of membersOf(bits)) if (scoreAt(found, document) < minScore) bits[document >>> 5] &= ~(1 << (document & 31))
}
export function dropOtherSlices(index: Index, { segment }: SegmentView, bits: Bits, slice: { id: number; max: number }): void {
  for (const document of membersOf(bits))
    if (!isInSlice(index, segment.facts.id(document), segment.facts.routing(document), slice))
      bits[document >>> 5] &= ~(1 << (document & 31))
}
function keepFirst(bits: Bits, count: number): void {
  const kept = newBits(bits.length * 32)
  for (const document of membersOf(bits).subarray(0, count)) setBit(kept, document)
  bits.set(kept)
}
