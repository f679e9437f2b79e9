/** Finds the first documents in an order without sorting all of them. */
import { membersOf, type Bits } from '../engine/bits.ts'
import type { SegmentView } from '../engine/searcher.ts'
import type { QueryContext } from '../query/context.ts'
import { scoreAt, type Matches } from '../query/matches.ts'
import { compareValues, type Sorter, type SortValue } from './sort.ts'

/** A matching document. */
/** The position behind the previous page. */
export interface Cursor {
  readonly values: readonly SortValue[]
  readonly segmentRank: number
  readonly document: number
}
export interface Hit {
  readonly context: QueryContext
  readonly view: SegmentView
  readonly document: number
  score: number
  readonly values: readonly SortValue[]
  /** The number of the segment, for a stable order. */
  readonly segmentRank: number
  /** The key of the first sort value. Lower keys come first. They are comparable between segments only if the readers have a `best`. */
  readonly key: number
}
interface Candidate {
  document: number
  keys: number[]
}

const compareKeys = (a: Candidate, b: Candidate): number => {
  for (let at = 0; at < a.keys.length; at++) {
    if (a.keys[at] < b.keys[at]) return -1
    if (a.keys[at] > b.keys[at]) return 1
  }
  return a.document - b.document
}

/** A heap with the worst of the best documents at the top. */
class Best {
  readonly items: Candidate[] = []
  readonly #max: number
  constructor(max: number) {
    this.#max = max
  }
  get isFull(): boolean {
    return this.items.length >= this.#max
  }
  offer(candidate: Candidate): void {
    const { items } = this
    if (!this.isFull) {
      items.push(candidate)
      let at = items.length - 1
      while (at > 0) {
        const parent = (at - 1) >> 1
        if (compareKeys(items[parent], items[at]) >= 0) break
        ;[items[parent], items[at]] = [items[at], items[parent]]
        at = parent
      }
      return
    }
    if (compareKeys(candidate, items[0]) >= 0) return
    items[0] = candidate
    for (let at = 0; ;) {
      let worst = at
      for (const child of [2 * at + 1, 2 * at + 2]) if (child < items.length && compareKeys(items[child], items[worst]) > 0) worst = child
      if (worst === at) return
      ;[items[worst], items[at]] = [items[at], items[worst]]
      at = worst
    }
  }
}

interface Collecting {
  readonly context: QueryContext
  readonly view: SegmentView
  readonly matches: Matches
  /** The documents to choose from. */
  readonly bits: Bits
  readonly sorters: readonly Sorter[]
  readonly count: number
  /** The sort values of the last hit on the previous page. */
  readonly after: readonly unknown[] | undefined
  /** Its position, to continue among documents with equal sort values. */
  readonly cursor?: { readonly segmentRank: number; readonly document: number } | undefined
  readonly segmentRank: number
  /** Documents with a higher first key are left out. */
  readonly keyMax?: number
}

export function topOfSegment({
  context,
  view,
  matches,
  bits,
  sorters,
  count,
  after,
  cursor,
  segmentRank,
  keyMax = Infinity,
}: Collecting): Hit[] {
  if (count === 0) return []
  const readers = sorters.map((sorter) => sorter.reader(view, matches))
  const bounds = after?.map((value, index) => readers[index].keyOf(value))
  const best = new Best(count)
  const [first] = readers
  const members = membersOf(bits)
  const { length } = members
  // Log lines are stored in the order of time, so the newest are found first from the end.
  const isBackward = length > 1 && first.key(members[length - 1]) < first.key(members[0])
  for (let index = 0; index < length; index++) {
    const document = members[isBackward ? length - 1 - index : index]
    const key = first.key(document)
    if (key > keyMax || (best.isFull && key > best.items[0].keys[0])) continue
    const keys: number[] = [key]
    if (first.low) keys.push(first.low(document))
    for (let at = 1; at < readers.length; at++) {
      keys.push(readers[at].key(document))
      if (readers[at].low) keys.push(readers[at].low!(document))
    }
    if (bounds) {
      let at = 0
      let order = 0
      for (let index = 0; index < readers.length && order === 0; index++) {
        order = keys[at++] - bounds[index].key
        if (Number.isNaN(order)) order = 0
        if (readers[index].low) order ||= keys[at++] - bounds[index].low
      }
      if (order === 0 && cursor) order = segmentRank - cursor.segmentRank || document - cursor.document
      if (order <= 0) continue
    }
    best.offer({ document, keys })
  }
  return best.items.sort(compareKeys).map(({ document, keys }) => ({
    context,
    view,
    document,
    score: scoreAt(matches, document),
    values: readers.map((reader) => reader.value(document)),
    segmentRank,
    key: keys[0],
  }))
}

/** The first keys of the best hits of several segments. Documents with a higher key than the last of them cannot become hits. */
export class KeyLimit {
  readonly #count: number
  #keys: number[] = []
  constructor(count: number) {
    this.#count = count
  }
  add(hits: readonly Hit[]): void {
    this.#keys = [...this.#keys, ...hits.map(({ key }) => key)].sort((a, b) => a - b).slice(0, this.#count)
  }
  get max(): number {
    return this.#keys.length < this.#count ? Infinity : this.#keys[this.#count - 1]
  }
}

/** Merges sorted lists, and returns the first `count` elements. */
export function mergeHits(lists: readonly (readonly Hit[])[], sorters: readonly Sorter[], count: number): Hit[] {
  if (lists.length === 1) return lists[0].slice(0, count)
  const all = lists.flat()
  all.sort((a, b) => {
    for (const [index, sorter] of sorters.entries()) {
      const order = compareValues(a.values[index], b.values[index], sorter)
      if (order !== 0) return order
    }
    return a.segmentRank - b.segmentRank || a.document - b.document
  })
  return all.slice(0, count)
}
