/** Writes to all documents that a query finds: `_delete_by_query`, `_update_by_query`, `_reindex`. */
import { writeJson } from '../../../text/json.ts'
import { bytesOfText } from '../../body/source-bytes.ts'
import { listOf } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import type { Json } from '../../body/json-text.ts'
import { searchRequest } from '../../hits/search-request.ts'
import { selection, type Selected } from '../../results/selection.ts'
import { sortText } from '../../hits/sort.ts'
import { shownSource } from '../../hits/source-filter.ts'
import { targetsOf } from '../../results/targets.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { checkBlock, deleteDocument, indexDocument, versionTypeOf, writeIndex } from '../../indices/writes.ts'
import { byQueryShape, reindexShape } from '../../body/body-shapes.ts'
import { illegalArgument, invalidRequest, parsingError, SearchError } from '../../body/errors.ts'
import { checkFields } from '../../body/known-fields.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { refreshAfterWrite } from './documents.ts'
import { queryOfParams, targetsFor } from './search.ts'
import { finishedTask } from './tasks.ts'

interface Job {
  readonly action: 'delete/byquery' | 'update/byquery' | 'reindex'
  readonly documents: Iterable<Selected>
  readonly body: Json
  readonly batchSize: unknown
  /** The name of the index that is written, if it is not that of the document. */
  readonly destination?: string
  write(one: Selected): { index: Index; result: 'created' | 'updated' | 'deleted' }
}

/** A refusal ends the job after the current batch. A conflict does so too, unless `conflicts` is `proceed`. */
function run(node: SearchNode, request: ApiRequest, job: Job): Answer {
  const started = node.clock.monotonic()
  const goesOn = (request.text('conflicts') ?? job.body.conflicts) === 'proceed'
  const waits = request.flag('wait_for_completion', true)
  const batchSize = Math.min(10_000, Math.max(1, Number(job.batchSize ?? 1000)))
  const counts = { total: 0, created: 0, updated: 0, deleted: 0, conflicts: 0 }
  const failures: { index: string; id: string; cause: unknown; status: number }[] = []
  const written = new Set<Index>()
  for (const one of job.documents) {
    if (failures.length > 0 && counts.total % batchSize === 0) break
    counts.total++
    try {
      const { index, result } = job.write(one)
      written.add(index)
      counts[result]++
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      if (error.status === 409) counts.conflicts++
      if (error.status === 409 && goesOn) continue
      failures.push({ index: job.destination ?? one.index.name, id: one.id, cause: error.body(), status: error.status })
    }
  }
  refreshAfterWrite(request, written)
  const body = {
    took: Math.round(node.clock.monotonic() - started),
    timed_out: false,
    total: counts.total,
    ...(job.action !== 'delete/byquery' && { updated: counts.updated }),
    ...(job.action === 'reindex' && { created: counts.created }),
    deleted: counts.deleted,
    batches: Math.ceil(counts.total / batchSize),
    version_conflicts: counts.conflicts,
    noops: 0,
    retries: { bulk: 0, search: 0 },
    throttled_millis: 0,
    requests_per_second: -1,
    throttled_until_millis: 0,
    failures,
  }
  if (!waits) return finishedTask(node, `indices:data/write/${job.action}`, body)
  return { status: Math.max(200, ...failures.map(({ status }) => status)), body }
}
/** `size` is the older name of `max_docs`. −1 means all. */
function maxOf(request: ApiRequest, inBody: unknown): number {
  const max = request.int('max_docs') ?? request.int('size') ?? Number(inBody ?? -1)
  return max === -1 ? Infinity : max
}
function refuseScript({ script }: Json): void {
  if (script !== undefined) throw illegalArgument('[script] needs scripts, which this server does not run')
}

function byQuery(kind: 'delete' | 'update') {
  return (node: SearchNode, request: ApiRequest): Answer => {
    const body = request.json(byQueryShape) ?? {}
    checkFields(request, body, `${kind}_by_query`, 'query max_docs conflicts script size sort slice _source timeout'.split(' '))
    const query = queryOfParams(request) ?? body.query
    if (kind === 'delete' && query === undefined) throw invalidRequest('query is missing')
    refuseScript(body)
    const search = searchRequest({ query, sort: body.sort, slice: body.slice }, request.bodyText())
    const order = request.text('sort')
    const sorted = order === undefined ? search : { ...search, sort: sortText(order) }
    return run(node, request, {
      action: `${kind}/byquery`,
      documents: selection(node, targetsFor(node, request), sorted, maxOf(request, body.max_docs)),
      body,
      batchSize: request.int('scroll_size'),
      write: ({ index, id, seqNo, source, routing }) => {
        checkBlock(index, 'write')
        const options = { ifSeqNo: seqNo, ifPrimaryTerm: 1, routing }
        if (kind === 'delete') deleteDocument(index, id, options)
        else indexDocument(node, index, id, bytesOfText(source), false, options)
        return { index, result: `${kind}d` }
      },
    })
  }
}

function reindex(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson(reindexShape)
  checkFields(request, body, 'reindex', 'source dest script max_docs size conflicts'.split(' '))
  const { source, dest } = body as { source?: Json; dest?: Json }
  if (!source?.index || !dest?.index) throw parsingError('[reindex] needs [source.index] and [dest.index]')
  checkFields(request, dest, 'dest', 'index type op_type version_type routing pipeline'.split(' '))
  refuseScript(body)
  const { index: from, type: _, remote, ...rest } = source
  if (remote !== undefined) throw illegalArgument('[source.remote] is not available: use a shipper, or elasticdump')
  const search = searchRequest(rest, request.bodyText())
  const names = listOf(from)
  const indices = node.indices.resolve(names)
  for (const index of indices) checkBlock(index, 'read')
  const destination = String(dest.index)
  const target = node.indices.withName(destination).length > 0 ? node.indices.forWriting(destination) : undefined
  if (target && indices.includes(target)) throw invalidRequest(`reindex cannot write into an index its reading from [${target.name}]`)
  const text = (value: unknown): string | undefined => (value === undefined || value === null ? undefined : String(value))
  const versionType = versionTypeOf(text(dest.version_type))
  const rule = text(dest.routing) ?? 'keep'
  if (!/^(?:keep$|discard$|=)/.test(rule)) throw invalidRequest('routing must be unset, [keep], [discard] or [=<some new value>]')
  return run(node, request, {
    action: 'reindex',
    documents: selection(node, targetsOf(indices, names), search, maxOf(request, body.max_docs ?? body.size)),
    body,
    batchSize: source.size,
    destination,
    write: (one) => {
      const index = writeIndex(node, destination, { pipeline: text(dest.pipeline) })
      const routing = rule === 'keep' ? one.routing : rule === 'discard' ? undefined : rule.slice(1)
      const copy = bytesOfText(writeJson(shownSource(one.source, { ...search.source, isShown: true })))
      const { result } = indexDocument(node, index, one.id, copy, dest.op_type === 'create', { routing, versionType, version: one.version })
      return { index, result: result === 'created' ? 'created' : 'updated' }
    },
  })
}

const params = `_source _source_excludes _source_includes allow_no_indices analyze_wildcard analyzer conflicts default_operator df
  expand_wildcards from ignore_unavailable lenient max_docs pipeline preference q refresh request_cache requests_per_second routing
  scroll scroll_size search_timeout search_type size slices sort stats terminate_after timeout version wait_for_active_shards
  wait_for_completion`

export const byQueryRoutes: readonly Route[] = [
  ...route('POST', '/{index}/_delete_by_query', params, byQuery('delete'), 'documents'),
  ...route('POST', '/{index}/_update_by_query', params, byQuery('update'), 'documents'),
  ...route(
    'POST',
    '/_reindex',
    'max_docs refresh requests_per_second scroll slices timeout wait_for_active_shards wait_for_completion',
    reindex,
    'documents',
  ),
]
