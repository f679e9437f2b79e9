/** Writes to all documents that a query finds: `_delete_by_query`, `_update_by_query`, `_reindex`. */
import { bytesOfText } from '../../engine/source-bytes.ts'
import type { SearchNode } from '../../node.ts'
import { hasBit, membersOf } from '../../engine/bits.ts'
import { queryContext } from '../../query/compile.ts'
import type { Json } from '../../query/context.ts'
import { targetsOf, type Target } from '../../results/targets.ts'
import type { Index } from '../../searchable-index.ts'
import { deleteDocument, indexDocument, writeIndex } from '../../writes.ts'
import { illegalArgument, invalidRequest, parsingError, SearchError } from '../errors.ts'
import type { ApiRequest } from '../request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { refreshAfterWrite } from './documents.ts'
import { queryOfParams, targetsFor } from './search.ts'
import { byQueryShape } from '../body-shapes.ts'
import { checkFields } from '../known-fields.ts'

interface Found {
  readonly index: Index
  readonly id: string
  readonly seqNo: number
  readonly source: string
  readonly routing: string | undefined
}
/** All documents are read before the first write, so that writes do not change the result. */
function* found(node: SearchNode, targets: readonly Target[], query: unknown, max: number): Iterable<Found> {
  let count = 0
  for (const { index, searcher, filter } of targets) {
    const context = queryContext({ index, searcher, now: node.clock.now() })
    const compiled = context.compile(filter === undefined ? query : { bool: { filter: [query, filter] } })
    for (const view of searcher.views) {
      const { facts } = view.segment
      for (const document of membersOf(compiled.run(view).bits)) {
        if (!hasBit(view.visible, document)) continue
        if (count++ >= max) return
        yield {
          index,
          id: facts.id(document),
          seqNo: facts.seqNos[document],
          source: facts.source(document),
          routing: facts.routing(document),
        }
      }
    }
  }
}

interface Progress {
  total: number
  updated: number
  created: number
  deleted: number
  conflicts: number
  failures: Json[]
}
/** Calls `write` for each document. A conflict ends the request, unless `conflicts` is `proceed`. */
function each(documents: Iterable<Found>, goesOn: boolean, write: (one: Found, progress: Progress) => void): Progress {
  const progress: Progress = { total: 0, updated: 0, created: 0, deleted: 0, conflicts: 0, failures: [] }
  for (const one of documents) {
    progress.total++
    try {
      write(one, progress)
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      if (error.status === 409) progress.conflicts++
      if (error.status === 409 && goesOn) continue
      progress.failures.push({ index: one.index.name, id: one.id, cause: error.body(), status: error.status })
      break
    }
  }
  return progress
}
function answer(node: SearchNode, started: number, progress: Progress, size: number, kind: 'delete' | 'update' | 'reindex'): Answer {
  return {
    status: progress.failures.length > 0 ? Number(progress.failures[0].status) : 200,
    body: {
      took: Math.round(node.clock.monotonic() - started),
      timed_out: false,
      total: progress.total,
      ...(kind !== 'delete' && { updated: progress.updated }),
      ...(kind === 'reindex' && { created: progress.created }),
      deleted: progress.deleted,
      batches: Math.ceil(progress.total / size),
      version_conflicts: progress.conflicts,
      noops: 0,
      retries: { bulk: 0, search: 0 },
      throttled_millis: 0,
      requests_per_second: -1,
      throttled_until_millis: 0,
      failures: progress.failures,
    },
  }
}
const batchSize = (request: ApiRequest): number => request.int('scroll_size') ?? 1000

function byQuery(kind: 'delete' | 'update') {
  return (node: SearchNode, request: ApiRequest): Answer => {
    const started = node.clock.monotonic()
    const body = request.json(byQueryShape) ?? {}
    checkFields(request, body, `${kind}_by_query`, [
      'query',
      'max_docs',
      'conflicts',
      'script',
      'size',
      'sort',
      'slice',
      '_source',
      'timeout',
    ])
    const query = queryOfParams(request) ?? body.query
    if (kind === 'delete' && query === undefined) throw invalidRequest('query is missing')
    if (body.script !== undefined) throw illegalArgument('[script] needs scripts, which this server does not run')
    const max = request.int('max_docs') ?? Number(body.max_docs ?? Infinity)
    const targets = targetsFor(node, request)
    const goesOn = (request.text('conflicts') ?? body.conflicts) === 'proceed'
    const progress = each(found(node, targets, query ?? { match_all: {} }, max), goesOn, ({ index, id, seqNo, source, routing }, sums) => {
      const options = { ifSeqNo: seqNo, ifPrimaryTerm: 1, routing }
      if (kind === 'delete') {
        deleteDocument(index, id, options)
        sums.deleted++
      } else {
        indexDocument(node, index, id, bytesOfText(source), false, options)
        sums.updated++
      }
    })
    refreshAfterWrite(
      request,
      targets.map(({ index }) => index),
    )
    return answer(node, started, progress, batchSize(request), kind)
  }
}

function reindex(node: SearchNode, request: ApiRequest): Answer {
  const started = node.clock.monotonic()
  const { source, dest, script, max_docs, conflicts } = request.needJson() as {
    source?: Json
    dest?: Json
    script?: unknown
    max_docs?: number
    conflicts?: string
  }
  if (!source?.index || !dest?.index) throw parsingError('[reindex] needs [source.index] and [dest.index]')
  if (script !== undefined) throw illegalArgument('[script] needs scripts, which this server does not run')
  if (source.remote !== undefined) throw illegalArgument('[source.remote] is not available: use a shipper, or elasticdump')
  const names = [source.index].flat().map(String)
  const indices = node.indices.resolve(names)
  const target = writeIndex(node, String(dest.index), {})
  if (indices.includes(target)) throw invalidRequest(`reindex cannot write into an index its reading from [${target.name}]`)
  const progress = each(
    found(node, targetsOf(indices, names), source.query ?? { match_all: {} }, max_docs ?? Infinity),
    conflicts === 'proceed',
    ({ id, source: text, routing }, sums) => {
      const written = indexDocument(node, target, id, bytesOfText(text), dest.op_type === 'create', { routing })
      if (written.result === 'created') sums.created++
      else sums.updated++
    },
  )
  refreshAfterWrite(request, [target])
  return answer(node, started, progress, batchSize(request), 'reindex')
}

const params = `_source _source_excludes _source_includes allow_no_indices analyze_wildcard analyzer conflicts default_operator df
  expand_wildcards from ignore_unavailable lenient max_docs pipeline preference q refresh request_cache requests_per_second routing
  scroll scroll_size search_timeout search_type size slices sort stats terminate_after timeout version wait_for_active_shards
  wait_for_completion`

export const byQueryRoutes: readonly Route[] = [
  ...route('POST', '/{index}/_delete_by_query', params, byQuery('delete')),
  ...route('POST', '/{index}/_update_by_query', params, byQuery('update')),
  ...route(
    'POST',
    '/_reindex',
    'max_docs refresh requests_per_second scroll slices timeout wait_for_active_shards wait_for_completion',
    reindex,
  ),
]
