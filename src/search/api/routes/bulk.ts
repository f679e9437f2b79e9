/** `_bulk`: many writes in one request, each with its own result. */
import { parseKept, type Json } from '../../body/json-text.ts'
import type { Stored } from '../../indices/commits.ts'
import { diskRefusal } from '../../indices/disk-space.ts'
import { IntList } from '../../engine/int-list.ts'
import { noSource, textOfBytes, type SourceBytes } from '../../body/source-bytes.ts'
import type { SearchNode } from '../../indices/node.ts'
import { sourceFilterOf, requestedSource, shownSource } from '../../hits/source-filter.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { updateDocument } from '../../indices/updates.ts'
import {
  checkConditions,
  deleteDocument,
  deletionIndex,
  indexDocument,
  versionIn,
  versionTypeOf,
  writeIndex,
  type WriteOptions,
} from '../../indices/writes.ts'
import { illegalArgument, invalidRequest, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { BulkItems } from './bulk-items.ts'
import { refreshAfterWrite, writtenBody } from './documents.ts'
import { bulkActionsMax } from '../../body/limits.ts'
import { parseBody } from '../../body/body.ts'

interface Action {
  readonly kind: string
  /** The name of the action in the response. */
  readonly shown: string
  readonly index: string | undefined
  readonly id: string | undefined
  readonly isCreate: boolean
  readonly options: WriteOptions
  readonly source: unknown
}
const kinds = new Set(['index', 'create', 'delete', 'update'])
const metadata = new Set([
  '_index',
  '_id',
  '_type',
  'routing',
  '_routing',
  'version',
  '_version',
  'version_type',
  '_version_type',
  'if_seq_no',
  'if_primary_term',
  'op_type',
  'pipeline',
  'require_alias',
  'retry_on_conflict',
  '_retry_on_conflict',
  '_source',
  'dynamic_templates',
])

/** Undefined for an empty or unknown action. It is skipped together with the next line. */
function actionOf(line: string, number: number, request: ApiRequest): Action | undefined {
  const malformed = (expected: string, found: string): SearchError =>
    illegalArgument(`Malformed action/metadata line [${number}], expected ${expected} but found [${found}]`)
  let json: unknown
  try {
    json = parseBody(line)
  } catch (cause) {
    const { type, message } = cause as SearchError
    throw new SearchError(400, type, `Malformed action/metadata line [${number}]: ${message}`)
  }
  if (json === null || typeof json !== 'object' || Array.isArray(json)) throw malformed('START_OBJECT', tokenOf(json))
  const [entry] = Object.entries(json)
  if (!entry) throw malformed('FIELD_NAME', 'END_OBJECT')
  const [kind, meta] = entry as [string, Json]
  if (meta === null || typeof meta !== 'object' || Array.isArray(meta)) throw malformed('START_OBJECT', tokenOf(meta))
  if (!kinds.has(kind)) return undefined
  for (const key in meta)
    if (!metadata.has(key)) throw illegalArgument(`Action/metadata line [${number}] contains an unknown parameter [${key}]`)
  const text = (value: unknown): string | undefined => (value === undefined || value === null ? undefined : String(value))
  const id = text(meta._id)
  const number_ = (value: unknown): number | undefined => (value === undefined || value === null ? undefined : Number(value))
  return {
    kind,
    shown: kind === 'index' && meta.op_type === 'create' ? 'create' : kind,
    index: text(meta._index) ?? request.text('index'),
    id,
    isCreate: kind === 'create' || meta.op_type === 'create',
    source: meta._source,
    options: {
      isNewId: id === undefined,
      routing: text(meta.routing ?? meta._routing) ?? request.text('routing'),
      version: versionIn(meta.version ?? meta._version),
      versionType: versionTypeOf(text(meta.version_type ?? meta._version_type)),
      ifSeqNo: number_(meta.if_seq_no),
      ifPrimaryTerm: number_(meta.if_primary_term),
      pipeline: text(meta.pipeline) ?? request.text('pipeline'),
      requireAlias: meta.require_alias === undefined ? request.flag('require_alias') : String(meta.require_alias) === 'true',
    },
  }
}
const tokenOf = (value: unknown): string =>
  value === null
    ? 'VALUE_NULL'
    : Array.isArray(value)
      ? 'START_ARRAY'
      : typeof value === 'string'
        ? 'VALUE_STRING'
        : typeof value === 'number'
          ? 'VALUE_NUMBER'
          : 'VALUE_BOOLEAN'

const newline = 0x0a
const carriageReturn = 0x0d

/** After so many documents, searches continue, and the documents of the previous request get to the disk. */
const pieceSize = 500

/** `places` has the beginning and the end of each action's document. */
function actionsOf(request: ApiRequest): { actions: Action[]; places: IntList } {
  const { body } = request
  if (body.length === 0) throw new SearchError(400, 'parse_exception', 'request body is required')
  if (body[body.length - 1] !== newline) throw illegalArgument('The bulk request must be terminated by a newline [\\n]')
  const actions: Action[] = []
  const places = new IntList()
  let lineNumber = 0
  let start = 0
  let end = -1
  const nextLine = (): boolean => {
    start = end + 1
    if (start >= body.length) return false
    end = body[start] === newline ? start : body.indexOf(newline, start)
    lineNumber++
    return true
  }
  const lineEnd = (): number => (end > start && body[end - 1] === carriageReturn ? end - 1 : end)
  // Shippers repeat the same action line.
  let last: SourceBytes = noSource
  let action: Action | undefined
  while (nextLine()) {
    const line = { body, start, end: lineEnd() }
    if (line.end === start) continue
    if (!isSame(line, last)) {
      const text = textOfBytes(line)
      if (text.trim() === '') continue
      action = actionOf(text, lineNumber, request)
      if (action) checkConditions(action.options)
      last = line
    }
    if (action?.kind !== 'delete') {
      // A last action without its document is ignored, as in Elasticsearch.
      if (!nextLine()) break
    }
    if (!action) continue
    if (actions.push(action) > bulkActionsMax)
      throw new SearchError(413, 'content_too_large_exception', `the request has more than ${bulkActionsMax} actions. Send smaller ones`)
    places.push(start)
    places.push(lineEnd())
  }
  if (actions.length === 0) throw invalidRequest('no requests added')
  const lacking = actions.filter(
    ({ index, id, kind }) => index === undefined || (id === undefined && (kind === 'delete' || kind === 'update')),
  )
  if (lacking.length > 0)
    throw invalidRequest(...lacking.slice(0, 100).map(({ index }) => `${index === undefined ? 'index' : 'id'} is missing`))
  return { actions, places }
}

async function bulk(node: SearchNode, request: ApiRequest): Promise<Answer> {
  const started = node.clock.monotonic()
  const { commits } = node.indices
  const { body } = request
  const { actions, places } = actionsOf(request)
  const touched = new Set<Index>()
  const isForced = ['', 'true'].includes(request.text('refresh') ?? 'false')
  const response = new BulkItems(request.text('filter_path'))
  let hasErrors = false
  const refuse = (at: number, refusal: SearchError, index?: Index): void => {
    const action = actions[at]
    hasErrors = true
    response.set(at, action.shown, {
      _index: index?.name ?? action.index,
      _id: action.id ?? (index ? node.newId() : refusal.message.startsWith('pipeline with id') ? 'auto-generated' : null),
      status: refusal.status,
      error: refusal.body(),
    })
  }
  /** Returns where the next piece begins. Between pieces, another request may delete or close an index. */
  const writePiece = (from: number): number => {
    const to = Math.min(actions.length, from + pieceSize)
    let index: Index | undefined
    for (let at = from; at < to; at++) {
      const action = actions[at]
      try {
        // The index is looked up again only if the action differs.
        if (action !== actions[at - 1] || !index) {
          index = undefined
          index = (action.kind === 'delete' ? deletionIndex : writeIndex)(node, action.index!, action.options)
          touched.add(index)
        }
        const source = { body, start: places.items[at * 2], end: places.items[at * 2 + 1] }
        if (action.kind === 'index' || action.kind === 'create') {
          const written = indexDocument(node, index, action.id, source, action.isCreate, action.options)
          response.setWritten(at, action.shown, index, written, isForced)
        } else response.set(at, action.shown, change(node, request, index, action, source, isForced))
      } catch (error) {
        refuse(at, error instanceof SearchError ? error : bug(node, error), index)
        // A document may have been refused because it took too long.
        if (index) return at + 1
      }
    }
    return to
  }

  const pieces: { from: number; to: number; stored: Stored }[] = []
  await commits.admit(body.length)
  await node.inTurn(async () => {
    for (let to = 0; to < actions.length;) {
      const from = to
      if (from > 0) await node.pause()
      const stored = await commits.write(() => (to = writePiece(from)))
      pieces.push({ from, to, stored })
    }
  })
  for (const { from, to, stored } of pieces) {
    const failure = await stored()
    if (failure) for (let at = from; at < to; at++) refuse(at, diskRefusal(failure, actions[at].index))
  }
  refreshAfterWrite(request, touched)
  return response.answer({
    took: Math.round(node.clock.monotonic() - started),
    ...(actions.some(({ options }) => options.pipeline !== undefined) && { ingest_took: 0 }),
    errors: hasErrors,
  })
}
function isSame(line: SourceBytes, other: SourceBytes): boolean {
  const size = line.end - line.start
  if (size !== other.end - other.start) return false
  for (let at = 0; at < size; at++) if (line.body[line.start + at] !== other.body[other.start + at]) return false
  return true
}
function bug(node: SearchNode, error: unknown): SearchError {
  if (error instanceof RangeError && /call stack/.test(error.message))
    return new SearchError(400, 'mapper_parsing_exception', 'the document is nested too deeply')
  node.parts.logger.error('a write failed', { error })
  return new SearchError(500, 'exception', String(error))
}
/** Deletes or updates a document. */
function change(node: SearchNode, request: ApiRequest, index: Index, action: Action, source: SourceBytes, isForced: boolean): Json {
  const { kind, id, options } = action
  if (kind === 'delete') {
    const written = deleteDocument(index, id!, options)
    return { ...writtenBody(index, written, isForced), status: written.result === 'not_found' ? 404 : 200 }
  }
  const body = parseBody(textOfBytes(source), parseKept) as Json
  const updated = updateDocument(node, index, id!, body, options)
  const filter = sourceFilterOf(action.source) ?? sourceFilterOf(body._source) ?? requestedSource(request)
  const { written } = updated
  return {
    ...writtenBody(index, written, isForced),
    ...(filter?.isShown && {
      get: { _seq_no: written.seqNo, _primary_term: written.primaryTerm, found: true, _source: shownSource(updated.source, filter) },
    }),
    status: written.result === 'created' ? 201 : 200,
  }
}

export const bulkRoutes: readonly Route[] = [
  ...route(
    'POST PUT',
    '/_bulk /{index}/_bulk',
    'wait_for_active_shards refresh routing timeout _source _source_excludes _source_includes pipeline require_alias type',
    bulk,
    // It commits piece by piece.
    'nothing',
  ),
]
