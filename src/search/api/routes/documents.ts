/** Single documents: index, create, get, delete, update, and several at once. */
import { parseJson, parseKept, type Json } from '../../body/json-text.ts'
import type { StoredDocument, Written } from '../../engine/documents.ts'
import { wholeBytes } from '../../body/source-bytes.ts'
import type { SearchNode } from '../../indices/node.ts'
import { queryContext } from '../../query/compile.ts'
import { storedFields } from '../../hits/shown-fields.ts'
import { requestedSource, shownSource, sourceFilterOf, sourceFor, wholeSource, type SourceFilter } from '../../hits/source-filter.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { updateDocument } from '../../indices/updates.ts'
import {
  checkBlock,
  checkConditions,
  deleteDocument,
  deletionIndex,
  indexDocument,
  readDocument,
  versionIn,
  versionTypeOf,
  writeIndex,
  type WriteOptions,
} from '../../indices/writes.ts'
import { illegalArgument, indexNotFound, invalidRequest, parsingError, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { writtenShards } from '../shards.ts'
import { listOf } from '../../body/names.ts'
import { shardOf } from '../../indices/shard-number.ts'
import { parseBody } from '../../body/body.ts'
import { mgetShape } from '../../body/body-shapes.ts'

const writeParams =
  'wait_for_active_shards refresh routing timeout version version_type if_seq_no if_primary_term op_type pipeline require_alias include_type_name'
const readParams = 'stored_fields preference realtime refresh routing _source _source_excludes _source_includes version version_type'

/** Returns whether the index was refreshed at once. */
export function refreshAfterWrite(request: ApiRequest, indices: Iterable<Index>): boolean {
  const value = request.text('refresh')
  if (value === undefined || value === 'false') return false
  if (value !== '' && value !== 'true' && value !== 'wait_for') throw illegalArgument(`Unknown value for refresh: [${value}].`)
  for (const index of indices) index.documents.refresh()
  return value !== 'wait_for'
}
function writeOptions(request: ApiRequest): WriteOptions {
  const options = {
    isNewId: request.text('id') === undefined,
    routing: request.text('routing'),
    version: versionIn(request.text('version')),
    versionType: versionTypeOf(request.text('version_type')),
    ifSeqNo: request.int('if_seq_no'),
    ifPrimaryTerm: request.int('if_primary_term'),
    pipeline: request.text('pipeline'),
    requireAlias: request.flag('require_alias'),
  }
  checkConditions(options)
  return options
}
export function writtenBody(index: Index, written: Omit<Written, 'result'> & { result: string }, isRefreshed = false): Json {
  return {
    _index: index.name,
    _id: written.id,
    _version: written.version,
    result: written.result,
    ...(isRefreshed && { forced_refresh: true }),
    _shards: written.result === 'noop' ? { total: 0, successful: 0, failed: 0 } : writtenShards(index),
    _seq_no: written.seqNo,
    _primary_term: written.primaryTerm,
  }
}

function put(node: SearchNode, request: ApiRequest, onlyCreates = false): Answer {
  if (request.body.length === 0) throw new SearchError(400, 'parse_exception', 'request body is required')
  // A document without an id is always new, so a data stream takes it.
  const opType = request.text('op_type') ?? (request.text('id') === undefined ? 'create' : 'index')
  if (opType !== 'index' && opType !== 'create') throw illegalArgument(`opType must be 'create' or 'index', found: [${opType}]`)
  const options = writeOptions(request)
  const isCreate = opType === 'create' || onlyCreates
  if (isCreate && options.versionType !== undefined && options.versionType !== 'internal')
    throw invalidRequest('create operations only support internal versioning. use index instead')
  const id = request.text('id')
  const index = writeIndex(node, request.text('index')!, options)
  const written = indexDocument(node, index, id, wholeBytes(request.body), isCreate, options)
  const isRefreshed = refreshAfterWrite(request, [index])
  const location = `/${encodeURIComponent(index.name)}/_doc/${encodeURIComponent(written.id)}`
  return {
    status: written.result === 'created' ? 201 : 200,
    body: writtenBody(index, written, isRefreshed),
    headers: { location },
  }
}
function remove(node: SearchNode, request: ApiRequest): Answer {
  const options = writeOptions(request)
  const index = deletionIndex(node, request.text('index')!, options)
  const written = deleteDocument(index, request.text('id')!, options)
  const isRefreshed = refreshAfterWrite(request, [index])
  return { status: written.result === 'not_found' ? 404 : 200, body: writtenBody(index, written, isRefreshed) }
}
function update(node: SearchNode, request: ApiRequest): Answer {
  request.needJson()
  const body = parseBody(request.bodyText(), parseKept) as Json
  const options = writeOptions(request)
  const index = writeIndex(node, request.text('index')!, options)
  const { written, source } = updateDocument(node, index, request.text('id')!, body, options)
  const isRefreshed = refreshAfterWrite(request, [index])
  const filter = requestedSource(request) ?? sourceFilterOf(body._source)
  return {
    status: written.result === 'created' ? 201 : 200,
    body: {
      ...writtenBody(index, written, isRefreshed && written.result !== 'noop'),
      ...(filter?.isShown && {
        get: { _seq_no: written.seqNo, _primary_term: written.primaryTerm, found: true, _source: shownSource(source, filter) },
      }),
    },
  }
}

/** The single index from which a document is read. */
function readIndex(node: SearchNode, name: string): Index {
  const indices = node.indices.resolve(name)
  if (indices.length === 0) throw indexNotFound(name)
  if (indices.length > 1)
    throw illegalArgument(
      `alias [${name}] has more than one index associated with it [${indices.map((index) => index.name).join(', ')}], can't execute a single index op`,
    )
  checkBlock(indices[0], 'read')
  return indices[0]
}
interface Reading {
  readonly routing: string | undefined
  readonly filter: SourceFilter | undefined
  readonly stored: readonly string[]
  readonly version?: WriteOptions['version']
  readonly versionType?: WriteOptions['versionType']
  /** Only documents that searches can see. */
  readonly isRefreshedOnly?: boolean
}
function documentBody(node: SearchNode, index: Index, id: string, reading: Reading): Json {
  if (reading.routing === undefined && index.mapping.needsRouting)
    throw new SearchError(400, 'routing_missing_exception', `routing is required for [${index.name}]/[_doc]/[${id}]`, {
      index_uuid: '_na_',
      index: index.name,
    })
  const document = readDocument(index, id, reading.isRefreshedOnly)
  if (!document || isElsewhere(index, document, reading.routing)) return { _index: index.name, _id: id, found: false }
  if (reading.version !== undefined && document.version !== reading.version)
    throw new SearchError(
      409,
      'version_conflict_engine_exception',
      `[${id}]: version conflict, current version [${document.version}] is different than the one provided [${reading.version}]`,
      {
        index_uuid: index.uuid,
        shard: '0',
        index: index.name,
      },
    )
  const showsSource = reading.stored.length === 0 || reading.stored.includes('_source') || reading.filter !== undefined
  const context = queryContext({ index, searcher: index.documents.searcher, now: node.clock.now() })
  const fields = reading.stored.length > 0 ? storedFields(context, reading.stored, parseJson(document.source)) : {}
  return {
    _index: index.name,
    _id: id,
    _version: document.version,
    _seq_no: document.seqNo,
    _primary_term: document.primaryTerm,
    ...(document.routing !== undefined && { _routing: document.routing }),
    found: true,
    ...(showsSource && { _source: shownSource(document.source, sourceFor(index, reading.filter ?? wholeSource)) }),
    ...(Object.keys(fields).length > 0 && { fields }),
  }
}
/** With several shards, a document with its own routing cannot be found by its id alone. */
const isElsewhere = (index: Index, { routing, id }: StoredDocument, requested?: string): boolean =>
  shardOf(index, routing ?? id) !== shardOf(index, requested ?? id)

function readingOf(request: ApiRequest): Reading {
  return {
    routing: request.text('routing'),
    filter: requestedSource(request),
    stored: request.list('stored_fields'),
    version: versionIn(request.text('version')),
    versionType: versionTypeOf(request.text('version_type')),
    isRefreshedOnly: !request.flag('realtime', true),
  }
}
function get(node: SearchNode, request: ApiRequest): Answer {
  const index = readIndex(node, request.text('index')!)
  refreshAfterWrite(request, [index])
  const body = documentBody(node, index, request.text('id')!, readingOf(request))
  return { status: body.found ? 200 : 404, body }
}
function getSource(node: SearchNode, request: ApiRequest): Answer {
  const index = readIndex(node, request.text('index')!)
  refreshAfterWrite(request, [index])
  const id = request.text('id')!
  const body = documentBody(node, index, id, readingOf(request))
  if (!body.found || body._source === undefined)
    throw new SearchError(404, 'resource_not_found_exception', `Document not found [${index.name}]/[_doc]/[${id}]`)
  return { body: body._source }
}

function mget(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson(mgetShape)
  const unknown = Object.keys(body).find((key) => key !== 'docs' && key !== 'ids')
  if (unknown !== undefined) throw parsingError(`unknown key [${unknown}] for a START_ARRAY, expected [docs] or [ids]`)
  const general = readingOf(request)
  const docs = [
    ...((body.docs as Json[] | undefined) ?? []),
    ...((body.ids as unknown[] | undefined) ?? []).map((id): Json => ({ _id: id })),
  ]
  const problems = docs.flatMap((doc, at) => [
    ...((doc._index ?? request.text('index')) === undefined ? [`index is missing for doc ${at}`] : []),
    ...(doc._id === undefined ? [`id is missing for doc ${at}`] : []),
  ])
  if (docs.length === 0) problems.push('no documents to get')
  if (problems.length > 0) throw invalidRequest(...problems)
  const allowed = ['_index', '_id', '_source', 'routing', 'stored_fields', 'version', 'version_type', '_type']
  for (const doc of docs)
    for (const key of Object.keys(doc))
      if (!allowed.includes(key)) throw illegalArgument(`Action/metadata line [1] contains an unknown parameter [${key}]`)
  return {
    body: {
      docs: docs.map((doc) => {
        const name = String(doc._index ?? request.text('index'))
        const id = String(doc._id)
        const stored = doc.stored_fields === undefined ? general.stored : listOf(doc.stored_fields)
        const routing = doc.routing === undefined ? general.routing : String(doc.routing)
        try {
          const index = readIndex(node, name)
          refreshAfterWrite(request, [index])
          const filter = sourceFilterOf(doc._source) ?? general.filter
          return documentBody(node, index, id, { ...general, routing, stored, filter, version: versionIn(doc.version) })
        } catch (error) {
          if (!(error instanceof SearchError)) throw error
          return { _index: name, _id: id, error: (error.response() as { error: unknown }).error }
        }
      }),
    },
  }
}

export const documentRoutes: readonly Route[] = [
  ...route('PUT POST', '/{index}/_doc/{id}', writeParams, (node, request) => put(node, request), 'documents'),
  ...route('PUT POST', '/{index}/_create/{id}', writeParams, (node, request) => put(node, request, true), 'documents'),
  ...route('POST', '/{index}/_doc', writeParams, (node, request) => put(node, request), 'documents'),
  ...route('GET', '/{index}/_doc/{id}', readParams, get),
  ...route('GET', '/{index}/_source/{id}', readParams, getSource),
  ...route('DELETE', '/{index}/_doc/{id}', writeParams, remove, 'documents'),
  ...route(
    'POST',
    '/{index}/_update/{id}',
    `${writeParams} lang retry_on_conflict _source _source_excludes _source_includes`,
    update,
    'documents',
  ),
  ...route('GET POST', '/_mget /{index}/_mget', readParams, mget),
]
