/** Aggregations that select documents: by query, by missing values, by nested objects. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import { hasBit, MemberLists, membersOf, newBits, setBit } from '../engine/bits.ts'
import type { Json } from '../body/json-text.ts'
import { documentsOf, parentOf } from '../query/nested-query.ts'
import { scoreAt } from '../query/matches.ts'
import { documentCount, inside, needField, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'

function matching(groups: readonly Group[], query: unknown): Group[] {
  return groups.map((group) => {
    const bits = group.context.filtered(query, group.view)
    return { ...group, documents: group.documents.filter((document) => hasBit(bits, document)) }
  })
}
function without(groups: readonly Group[], others: readonly Group[]): Group[] {
  const taken = new Map(others.map(({ view, documents }) => [view, new Set(documents)]))
  return groups.map((group) => ({ ...group, documents: group.documents.filter((document) => !taken.get(group.view)?.has(document)) }))
}
const counted = (aggregation: Aggregation, groups: readonly Group[], run: Run): Json => ({
  doc_count: documentCount(groups),
  ...inside(aggregation, groups, run),
})

const filters: Aggregator = (aggregation, groups, run) => {
  const { filters: given, other_bucket, other_bucket_key } = aggregation.body
  if (given === undefined || (Array.isArray(given) ? given.length : Object.keys(given as Json).length) === 0)
    throw illegalArgument('[filters] cannot be empty')
  const isNamed = !Array.isArray(given)
  const list = isNamed
    ? Object.entries(given as Json).sort(([a], [b]) => (a < b ? -1 : 1))
    : (given as unknown[]).map((query, index) => [String(index), query] as const)
  const found = list.map(([key, query]) => ({ key, groups: matching(groups, query) }))
  if (other_bucket_key !== undefined || String(other_bucket) === 'true') {
    const union = groups.map((group) => {
      const all = newBits(group.view.segment.size)
      for (const one of found)
        for (const { view, documents } of one.groups) if (view === group.view) for (const document of documents) setBit(all, document)
      return { ...group, documents: membersOf(all) }
    })
    found.push({ key: String(other_bucket_key ?? '_other_'), groups: without(groups, union) })
  }
  const buckets = found.map((one) => [one.key, counted(aggregation, one.groups, run)] as const)
  const isKeyed = isNamed && String(aggregation.body.keyed ?? true) === 'true'
  return {
    type: 'filters',
    body: { buckets: isKeyed ? Object.fromEntries(buckets) : buckets.map(([key, body]) => (isNamed ? { key, ...body } : body)) },
  }
}

/** The best `size` documents of each segment. */
function sample(groups: readonly Group[], size: number): Group[] {
  if (documentCount(groups) <= size) return [...groups]
  const scored = groups.flatMap((group, index) =>
    [...group.documents].map((document) => ({ index, document, score: scoreAt(group.scores, document) })),
  )
  scored.sort((a, b) => b.score - a.score || a.index - b.index || a.document - b.document)
  const chosen = groups.map((): number[] => [])
  for (const { index, document } of scored.slice(0, size)) chosen[index].push(document)
  return groups.map((group, index) => ({ ...group, documents: Int32Array.from(chosen[index].sort((a, b) => a - b)) }))
}

function nested(aggregation: Aggregation, groups: readonly Group[], run: Run): Json {
  const path = String(aggregation.body.path)
  const below = groups.map((group) => {
    const { segment } = group.view
    const children = documentsOf(segment, path)
    const documents = newBits(segment.size)
    const { roots } = segment
    const paths = segment.terms('_nested_path')
    if (roots && paths) {
      const pathOf = (at: number): number => (hasBit(roots, at) ? -1 : paths.ordinals[paths.starts ? paths.starts[at] : at])
      for (const document of group.documents) {
        // The nested objects of a document or of another nested object are stored between it and the previous one of its kind.
        const own = pathOf(document)
        for (let at = document - 1; at >= 0 && pathOf(at) !== -1 && pathOf(at) !== own; at--)
          if (hasBit(children, at)) setBit(documents, at)
      }
    }
    return { ...group, documents: membersOf(documents) }
  })
  return counted(aggregation, below, run)
}

export const filterAggregations: Readonly<Record<string, Aggregator>> = {
  filter: (aggregation, groups, run) => {
    if (Object.keys(aggregation.body).length === 0) throw parsingError('query malformed, empty clause found')
    return { type: 'filter', body: counted(aggregation, matching(groups, aggregation.body), run) }
  },
  filters,
  global: (aggregation, _, run) => {
    const members = new MemberLists()
    const all = run.contexts.flatMap((context) =>
      context.searcher.views.map((view): Group => ({
        context,
        view,
        documents: members.of(view.visible, view.segment.size),
        scores: { bits: view.visible, scores: 1 },
      })),
    )
    const shown = all.flatMap((group) => (group.context.aliasFilter === undefined ? group : matching([group], group.context.aliasFilter)))
    return { type: 'global', body: counted(aggregation, shown, run) }
  },
  missing: (aggregation, groups, run) => {
    const path = needField(aggregation)
    const isStandIn = aggregation.body.missing !== undefined
    const lacking = groups.map((group) => {
      const part = group.view.segment.part(group.context.field(path)?.path ?? path)
      const has = (document: number): boolean => {
        if (!part || part.kind === 'text') return part !== undefined && part.norms[document] > 0
        if (part.starts) return part.starts[document] < part.starts[document + 1]
        return part.kind === 'terms' ? part.ordinals[document] >= 0 : part.values[document] === part.values[document]
      }
      return { ...group, documents: group.documents.filter((document) => !isStandIn && !has(document)) }
    })
    return { type: 'missing', body: counted(aggregation, lacking, run) }
  },
  sampler: (aggregation, groups, run) => ({
    type: 'sampler',
    body: counted(aggregation, sample(groups, Number(aggregation.body.shard_size ?? 100)), run),
  }),
  diversified_sampler: (aggregation, groups, run) => ({
    type: 'sampler',
    body: counted(aggregation, sample(groups, Number(aggregation.body.shard_size ?? 100)), run),
  }),
  random_sampler: (aggregation, groups, run) => ({ type: 'random_sampler', body: counted(aggregation, groups, run) }),
  nested: (aggregation, groups, run) => ({ type: 'nested', body: nested(aggregation, groups, run) }),
  reverse_nested: (aggregation, groups, run) => {
    const path = aggregation.body.path === undefined ? undefined : String(aggregation.body.path)
    const above = groups.map((group) => {
      const parents = documentsOf(group.view.segment, path)
      const documents = newBits(group.view.segment.size)
      for (const document of group.documents) setBit(documents, parentOf(parents, document))
      return { ...group, documents: membersOf(documents) }
    })
    return { type: 'reverse_nested', body: counted(aggregation, above, run) }
  },
  adjacency_matrix: (aggregation, groups, run) => {
    const { filters: given = {}, separator = '&' } = aggregation.body
    const names = Object.keys(given as Json).sort()
    const limit = run.contexts[0]?.index.number('max_adjacency_matrix_filters', 100) ?? 100
    if (names.length > limit)
      throw illegalArgument(
        `Number of filters is too large, must be less than or equal to: [${limit}] but was [${names.length}].This limit can be set by changing the [index.max_adjacency_matrix_filters] index level setting.`,
      )
    const single = new Map(names.map((name) => [name, matching(groups, (given as Json)[name])]))
    const pairs = names.flatMap((name, index) => [
      { key: name, groups: single.get(name)! },
      ...names
        .slice(index + 1)
        .map((other) => ({ key: `${name}${String(separator)}${other}`, groups: matching(single.get(name)!, (given as Json)[other]) })),
    ])
    const shown = pairs
      .filter((pair) => documentCount(pair.groups) > 0)
      .map((pair) => ({ key: pair.key, ...counted(aggregation, pair.groups, run) }))
    return { type: 'adjacency_matrix', body: { buckets: shown } }
  },
}
