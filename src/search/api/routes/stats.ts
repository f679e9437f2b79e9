/** `_stats`: the size of indices, and the number of requests since the start. */
import { expansionOf } from '../../indices/indices.ts'
import type { SearchNode } from '../../indices/node.ts'
import type { Json } from '../../body/json-text.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { illegalArgument } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { allShards } from '../shards.ts'

type Sum = (value: (index: Index) => number) => number

/** By the metric's name in a request: its name in the response, and its values. */
const sections: Readonly<Record<string, readonly [string, (sum: Sum) => Json]>> = {
  docs: ['docs', (sum) => ({ count: sum(({ documents }) => documents.count), deleted: 0 })],
  store: ['store', (sum) => ({ size_in_bytes: sum(({ documents }) => documents.sizeBytes), reserved_in_bytes: 0 })],
  indexing: [
    'indexing',
    (sum) => ({
      index_total: sum(({ counts }) => counts.indexed),
      index_failed: sum(({ counts }) => counts.failed),
      delete_total: sum(({ counts }) => counts.deleted),
      index_current: 0,
    }),
  ],
  get: [
    'get',
    (sum) => ({
      total: sum(({ counts }) => counts.gets),
      exists_total: sum(({ counts }) => counts.found),
      missing_total: sum(({ counts }) => counts.gets - counts.found),
      current: 0,
    }),
  ],
  search: ['search', (sum) => ({ query_total: sum(({ counts }) => counts.searches), query_current: 0 })],
  fielddata: ['fielddata', (sum) => ({ memory_size_in_bytes: sum(({ documents }) => documents.fieldDataBytes), evictions: 0 })],
  segments: ['segments', (sum) => ({ count: sum(({ documents }) => documents.searcher.views.length) })],
  // Results are not cached, so every cacheable search counts as a miss.
  request_cache: [
    'request_cache',
    (sum) => ({ memory_size_in_bytes: 0, evictions: 0, hit_count: 0, miss_count: sum(({ counts }) => counts.cacheable) }),
  ],
}
/** Values that Elasticsearch also returns. Here they do not occur or are not counted. */
const withoutFigures = 'bulk completion flush merge query_cache recovery refresh shard_stats suggest translog warmer'.split(' ')

function stats(node: SearchNode, request: ApiRequest): Answer {
  const requested = request.list('metric').filter((metric) => metric !== '_all')
  const unknown = requested.filter((metric) => !Object.hasOwn(sections, metric) && !withoutFigures.includes(metric))
  if (unknown.length > 0)
    throw illegalArgument(
      `request [${request.path}] contains unrecognized metric${unknown.length > 1 ? 's' : ''}: ${unknown.map((one) => `[${one}]`).join(', ')}`,
    )
  const shown = Object.entries(sections).filter(([metric]) => requested.length === 0 || requested.includes(metric))
  const indices = node.indices.resolve(request.text('index'), expansionOf(request))
  const of = (some: readonly Index[]): Json => {
    const sum: Sum = (value) => some.reduce((total, index) => total + value(index), 0)
    const figures = Object.fromEntries(shown.map(([, [name, figuresOf]]) => [name, figuresOf(sum)]))
    return { primaries: figures, total: figures }
  }
  return {
    body: {
      _shards: allShards(indices),
      _all: of(indices),
      indices: Object.fromEntries(indices.map((index) => [index.name, { uuid: index.uuid, ...of([index]) }])),
    },
  }
}

export const statsRoutes: readonly Route[] = route(
  'GET',
  '/_stats /_stats/{metric} /{index}/_stats /{index}/_stats/{metric}',
  `allow_no_indices expand_wildcards ignore_unavailable completion_fields fielddata_fields fields forbid_closed_indices groups
   include_segment_file_sizes include_unloaded_segments level types`,
  stats,
)
