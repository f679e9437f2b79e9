/** `nested`: searches each object of a nested field separately. */
import { parsingError, SearchError } from '../body/errors.ts'
import { and, hasBit, membersOf, newBits, setBit, type Bits } from '../engine/bits.ts'
import type { Segment } from '../engine/segment.ts'
import type { SegmentView } from '../engine/searcher.ts'
import { ordinalOf } from '../engine/terms.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, checkOptions, type QueryContext } from './context.ts'
import { boosted, matchNone, scoreAt, type Query } from './matches.ts'
import { withOrdinal } from './column-bits.ts'

/** The documents of one nested path, or the root documents. */
export function documentsOf(segment: Segment, path: string | undefined): Bits {
  if (path === undefined) return segment.roots ?? newBits(segment.size).fill(0xffffffff)
  const part = segment.terms('_nested_path')
  const ordinal = part ? ordinalOf(part.terms, path) : -1
  return part && ordinal >= 0 ? withOrdinal(part, segment.size, ordinal) : newBits(segment.size)
}
/** The parent of a nested document is the next document of `parents`. */
export function parentOf(parents: Bits, document: number): number {
  let at = document + 1
  while (!hasBit(parents, at)) at++
  return at
}

export function nestedQuery(body: unknown, context: QueryContext): Query {
  const options = (body ?? {}) as Json
  checkOptions('nested', options, 'path query score_mode ignore_unmapped inner_hits')
  if (options.path === undefined) throw parsingError("[nested] requires 'path' field")
  if (options.query === undefined) throw parsingError("[nested] requires 'query' field")
  const path = String(options.path)
  const object = context.index.mapping.object(path)
  if (!object?.isNested) {
    if (options.ignore_unmapped === true || options.ignore_unmapped === 'true') return matchNone
    throw new SearchError(
      400,
      'query_shard_exception',
      `failed to create query: [nested] failed to find nested object under path [${path}]`,
      { index_uuid: context.index.uuid, index: context.index.name },
      new SearchError(400, 'illegal_state_exception', `[nested] failed to find nested object under path [${path}]`),
    )
  }
  const outer = context.nestedPath
  context.nestedPath = path
  const inner = context.compile(options.query)
  context.nestedPath = outer
  if (options.inner_hits !== undefined) {
    const given = (options.inner_hits ?? {}) as Json
    const name = String(given.name ?? path)
    if (context.innerHits.has(name))
      throw new SearchError(400, 'illegal_argument_exception', `[inner_hits] already contains an entry for key [${name}]`)
    context.innerHits.set(name, { path, query: inner, options: given })
  }
  const mode = String(options.score_mode ?? 'avg')
  if (!['avg', 'sum', 'min', 'max', 'none'].includes(mode)) throw parsingError(`No score mode for child query [${mode}] found`)
  const run = (view: SegmentView): ReturnType<Query['run']> => {
    const { segment, live } = view
    const found = inner.run(view)
    const children = documentsOf(segment, path)
    and(children, found.bits)
    if (live) and(children, live)
    const parents = documentsOf(segment, outer)
    const bits = newBits(segment.size)
    const scores = new Float32Array(segment.size)
    const counts = new Uint32Array(segment.size)
    for (const document of membersOf(children)) {
      const parent = parentOf(parents, document)
      const score = scoreAt(found, document)
      const isFirst = !hasBit(bits, parent)
      setBit(bits, parent)
      counts[parent]++
      if (mode === 'min') scores[parent] = isFirst ? score : Math.min(scores[parent], score)
      else if (mode === 'max') scores[parent] = Math.max(scores[parent], score)
      else if (mode !== 'none') scores[parent] += score
    }
    if (mode === 'avg') for (const parent of membersOf(bits)) scores[parent] /= counts[parent]
    return { bits, scores }
  }
  return boosted({ run, highlights: inner.highlights }, boostOf(options))
}
