/** `_update`: changes a part of a document, or creates it if it is missing. */
import { Float } from '../../text/numbers.ts'
import { writeJson } from '../../text/json.ts'
import { illegalArgument, invalidRequest, SearchError } from '../body/errors.ts'
import { parseKept, type Json } from '../body/json-text.ts'
import { contentError } from '../body/errors.ts'
import { nearest } from '../../text/near.ts'
import type { StoredDocument, Written } from '../engine/documents.ts'
import { bytesOfText } from '../body/source-bytes.ts'
import type { SearchNode } from './node.ts'
import { shardOf } from './shard-number.ts'
import type { Index } from './searchable-index.ts'
import { indexDocument, type WriteOptions } from './writes.ts'
import { byName } from '../body/names.ts'
import { updateShape } from '../body/body-shapes.ts'

interface Updated {
  readonly written: Omit<Written, 'result'> & { result: Written['result'] | 'noop' }
  /** The current state of the document. */
  readonly source: string
}
const known = [
  'doc',
  'upsert',
  'script',
  'doc_as_upsert',
  'scripted_upsert',
  'detect_noop',
  '_source',
  'if_seq_no',
  'if_primary_term',
  'lang',
  'params',
]

function checkUpdate(body: Json): void {
  updateShape(body, '')
  for (const key of Object.keys(body)) {
    if (known.includes(key)) continue
    const near = nearest(key, known)
    throw contentError(`[1:2] [UpdateRequest] unknown field [${key}]${near === undefined ? '' : ` did you mean [${near}]?`}`)
  }
  if (body.script !== undefined)
    throw illegalArgument('[script] needs scripts, which this server does not run: send the changed fields as [doc]')
  if (body.doc === undefined && body.upsert === undefined) throw invalidRequest('script or doc is missing')
}

/** `body`: the result of `parseKept`. */
export function updateDocument(node: SearchNode, index: Index, id: string, body: Json, options: WriteOptions): Updated {
  checkUpdate(body)
  const known = index.documents.get(id)
  const old = known && shardOf(index, known.routing ?? id) === shardOf(index, options.routing ?? id) ? known : undefined
  if (old && options.ifSeqNo !== undefined && old.seqNo !== options.ifSeqNo) index.documents.checkConditions(id, options)
  if (!old) {
    const fresh = String(body.doc_as_upsert) === 'true' ? body.doc : body.upsert
    if (fresh === undefined)
      throw new SearchError(404, 'document_missing_exception', `[_doc][${id}]: document missing`, {
        index_uuid: index.uuid,
        shard: '0',
        index: index.name,
      })
    const source = writeJson(fresh)
    return { written: indexDocument(node, index, id, bytesOfText(source), false, options), source }
  }
  const before = parseKept(old.source) as Json
  const merged = mergeInto(before, (body.doc ?? {}) as Json)
  if (!merged.isChanged && String(body.detect_noop ?? true) === 'true') return { written: unchanged(old), source: old.source }
  const source = writeJson(merged.value)
  const conditions = { ...options, routing: options.routing ?? old.routing }
  return { written: indexDocument(node, index, id, bytesOfText(source), false, conditions), source }
}
const unchanged = ({ id, version, seqNo, primaryTerm }: StoredDocument): Updated['written'] => ({
  id,
  version,
  seqNo,
  primaryTerm,
  result: 'noop',
})

/** Merges objects and replaces all other values. */
function mergeInto(old: Json, changes: Json): { value: Json; isChanged: boolean } {
  const value = Object.assign(byName(), old)
  let isChanged = false
  for (const [key, change] of Object.entries(changes)) {
    const before = value[key]
    if (isObject(before) && isObject(change)) {
      const inner = mergeInto(before, change)
      value[key] = inner.value
      isChanged ||= inner.isChanged
    } else {
      isChanged ||= !(key in value) || writeJson(before) !== writeJson(change)
      value[key] = change
    }
  }
  return { value, isChanged }
}
const isObject = (value: unknown): value is Json =>
  value !== null && typeof value === 'object' && !Array.isArray(value) && !(value instanceof Float)
