/** The most frequent values of a field. */
import type { QueryDsl } from '../../src/search/query-strings/query-dsl.ts'
import { filterValue, type Value } from './filter.ts'
import { search } from './hits.ts'

export interface TopValue {
  readonly value: Value
  readonly text: string
  readonly count: number
  /** The number of documents that have the field. */
  readonly percent: number
}
export interface Buckets {
  readonly buckets: readonly { readonly key: string | number | bigint; readonly key_as_string?: string; readonly doc_count: number }[]
}
/** `exact` is a field whose values can be counted. */
export async function topValues(
  index: string,
  exact: string,
  query: QueryDsl,
  { prefix = '', signal }: { prefix?: string; signal?: AbortSignal } = {},
): Promise<readonly TopValue[]> {
  const filter = prefix === '' ? query : { bool: { filter: [query, { prefix: { [exact]: { value: prefix } } }] } }
  const ask = (filtered: QueryDsl): ReturnType<typeof search<{ top: Buckets; having: { doc_count: number } }>> =>
    search(
      index,
      {
        size: 0,
        track_total_hits: false,
        query: filtered,
        aggs: { top: { terms: { field: exact, size: 10 } }, having: { filter: { exists: { field: exact } } } },
      },
      signal,
    )
  // Numbers cannot be searched by prefix, so the most frequent ones are shown.
  const { aggregations } = await ask(filter).catch((error: Error) => {
    if (prefix === '' || error.name === 'AbortError') throw error
    return ask(query)
  })
  // Without an index there is nothing to count.
  if (!aggregations) return []
  const { top, having } = aggregations
  return top.buckets.map(({ key, key_as_string: shown, doc_count: count }) => ({
    value: shown === 'true' || shown === 'false' ? shown === 'true' : (shown ?? (filterValue(key) as Value)),
    text: shown ?? String(key),
    count,
    percent: Math.round((count / Math.max(1, having.doc_count)) * 1000) / 10,
  }))
}
