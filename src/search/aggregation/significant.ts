/** `significant_terms` and `significant_text`: values that are more frequent in the results than in the whole index. */
import { illegalArgument } from '../body/errors.ts'
import { double, parseJson, type Json } from '../body/json-text.ts'
import { and, MemberLists } from '../engine/bits.ts'
import { valuesAt } from '../query/term-queries.ts'
import { documentCount, inside, needField, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { acceptance, bucketsByValue, keyBody, typePrefix, type Key, type ValueBucket } from './terms.ts'
import { sourceOf } from './value-source.ts'

/** How much more frequent a value is in the subset, in absolute and relative terms. */
function jlh(subsetCount: number, subsetSize: number, supersetCount: number, supersetSize: number): number {
  if (subsetSize === 0 || supersetSize === 0) return 0
  if (supersetCount === 0) return 0
  const inside_ = subsetCount / subsetSize
  const outside = supersetCount / supersetSize
  const absolute = inside_ - outside
  return absolute <= 0 ? 0 : absolute * (inside_ / outside)
}
function background(run: Run, filter: unknown): Group[] {
  const members = new MemberLists()
  return run.contexts.flatMap((context) => {
    const query = filter === undefined ? undefined : context.compile(filter)
    return context.searcher.views.map((view): Group => {
      const bits = view.visible.slice()
      if (query) and(bits, context.found(query, view).bits)
      return { context, view, documents: members.of(bits, view.segment.size), scores: { bits: view.visible, scores: 1 } }
    })
  })
}
function significant(
  aggregation: Aggregation,
  found: readonly ValueBucket[],
  superset: ReadonlyMap<Key, number>,
  sizes: { subset: number; superset: number },
  run: Run,
  shownKey: (key: Key) => Json,
): Json {
  const { size = 10, min_doc_count = 3 } = aggregation.body
  const scored = found
    .filter(({ count }) => count >= Number(min_doc_count))
    .map((bucket) => {
      const outside = superset.get(bucket.key) ?? bucket.count
      return { ...bucket, outside, score: jlh(bucket.count, sizes.subset, outside, sizes.superset) }
    })
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score || (a.key < b.key ? -1 : 1))
    .slice(0, Number(size))
  return {
    doc_count: sizes.subset,
    bg_count: sizes.superset,
    buckets: scored.map(({ key, count, score, outside, groups }) => ({
      ...shownKey(key),
      doc_count: count,
      score: double(score),
      bg_count: outside,
      ...inside(aggregation, groups(), run),
    })),
  }
}

export const significantAggregations: Readonly<Record<string, Aggregator>> = {
  significant_terms: (aggregation, groups, run) => {
    const source = sourceOf(aggregation, run)
    const all = background(run, aggregation.body.background_filter)
    const found = bucketsByValue(aggregation, groups, source, aggregation.subs.length > 0, acceptance(aggregation, source, run))
    const superset = new Map(bucketsByValue(aggregation, all, source, false).map(({ key, count }) => [key, count]))
    const sizes = { subset: documentCount(groups), superset: documentCount(all) }
    return {
      type: `sig${typePrefix(source)}terms`,
      body: significant(aggregation, found, superset, sizes, run, (key) => keyBody(source, key)),
    }
  },
  significant_text: (aggregation, groups, run) => {
    const path = needField(aggregation)
    const filtersCopies = String(aggregation.body.filter_duplicate_text) === 'true'
    const field = run.contexts.map((context) => context.field(path)).find((one) => one !== undefined)
    if (field && field.storage !== 'text' && field.storage !== 'terms')
      throw illegalArgument(`Field [${path}] of type [${field.type}] is not supported for aggregation [significant_text]`)
    const words = (group: Group, seen: Set<string>): Map<string, number[]> => {
      const byWord = new Map<string, number[]>()
      for (const document of group.documents) {
        const source = parseJson(group.view.segment.facts.source(document))
        const tokens = valuesAt(source, path).flatMap((text) =>
          (field?.analyzer?.analyze(String(text)) ?? [{ term: String(text) }]).map(({ term }) => term),
        )
        // Six words in a row that occurred before are treated as copied text.
        const kept = filtersCopies
          ? tokens.filter((_, at) => {
              for (let start = Math.max(0, at - 5); start <= at; start++)
                if (start + 6 <= tokens.length && seen.has(tokens.slice(start, start + 6).join(' '))) return false
              return true
            })
          : tokens
        if (filtersCopies) for (let start = 0; start + 6 <= tokens.length; start++) seen.add(tokens.slice(start, start + 6).join(' '))
        for (const word of new Set(kept)) byWord.set(word, [...(byWord.get(word) ?? []), document])
      }
      return byWord
    }
    const seen = new Set<string>()
    const found = new Map<string, { key: string; count: number; own: Group[] }>()
    for (const group of groups)
      for (const [word, documents] of words(group, seen)) {
        const bucket = found.get(word) ?? { key: word, count: 0, own: [] }
        bucket.count += documents.length
        bucket.own.push({ ...group, documents: Int32Array.from(documents) })
        found.set(word, bucket)
      }
    const all = background(run, aggregation.body.background_filter)
    const superset = new Map(
      [...found.keys()].map((word) => [word, run.contexts.reduce((sum, context) => sum + context.frequency(path, word), 0)]),
    )
    return {
      type: 'sigsterms',
      body: significant(
        aggregation,
        [...found.values()].map(({ key, count, own }) => ({ key, count, groups: () => own })),
        superset,
        { subset: documentCount(groups), superset: documentCount(all) },
        run,
        (key) => ({ key }),
      ),
    }
  },
}
