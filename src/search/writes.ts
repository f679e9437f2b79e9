/** Writes and reads single documents, for the document routes and `_bulk`. */
import { illegalArgument, SearchError } from './api/errors.ts'
import { jsonError } from './api/body.ts'
import type { StoredDocument, WriteConditions, Written } from './engine/documents.ts'
import { bytesOfText, textOfBytes, type SourceBytes } from './engine/source-bytes.ts'
import type { ParsedDocument } from './mapping/parsed-document.ts'
import type { SearchNode } from './node.ts'
import { shardOf } from './shard-number.ts'
import type { Index } from './searchable-index.ts'
import { checkJsonSize } from './api/limits.ts'
import { failedToParse } from './mapping/document-parser.ts'
import { withoutComments } from './api/json-text.ts'

export interface WriteOptions extends WriteConditions {
  readonly pipeline?: string
  readonly requireAlias?: boolean
}

export function versionTypeOf(text: string | undefined): WriteConditions['versionType'] {
  if (text === undefined) return undefined
  if (text === 'internal' || text === 'external' || text === 'external_gte') return text
  throw illegalArgument(`No version type match [${text}]`)
}

/** Finds the index, or creates it. */
export function writeIndex(node: SearchNode, name: string, options: WriteOptions): Index {
  if (options.requireAlias && node.indices.withAlias(name).length === 0)
    throw new SearchError(
      404,
      'index_not_found_exception',
      `no such index [${name}] and [require_alias] request flag is [true] and [${name}] is not an alias`,
      { index_uuid: '_na_', index: name },
    )
  if (options.pipeline !== undefined && options.pipeline !== '_none' && !node.pipelines.has(options.pipeline))
    throw illegalArgument(`pipeline with id [${options.pipeline}] does not exist`)
  const index = node.indices.forWriting(name)
  if (index.isClosed) throw new SearchError(400, 'index_closed_exception', 'closed', { index_uuid: index.uuid, index: index.name })
  checkBlock(index, 'write')
  return index
}
export function checkBlock(index: Index, kind: 'write' | 'read' | 'metadata'): void {
  const setting = ['read_only', 'read_only_allow_delete', kind].find(
    (name) => index.setting(`blocks.${name}`) === 'true' && (kind !== 'read' || name === 'read'),
  )
  if (setting === undefined) return
  const reason = {
    read_only: '5/index read-only (api)',
    read_only_allow_delete: '12/index read-only / allow delete (api)',
    write: '8/index write (api)',
    read: '7/index read (api)',
    metadata: '9/index metadata (api)',
  }[setting]
  throw new SearchError(403, 'cluster_block_exception', `index [${index.name}] blocked by: [FORBIDDEN/${reason}];`)
}
function checkRouting(index: Index, id: string, routing: string | undefined): void {
  if (routing === undefined && index.mapping.needsRouting)
    throw new SearchError(400, 'routing_missing_exception', `routing is required for [${index.name}]/[_doc]/[${id}]`, {
      index_uuid: '_na_',
      index: index.name,
    })
}
const idBytesMax = 512

export function indexDocument(
  node: SearchNode,
  index: Index,
  id: string | undefined,
  source: SourceBytes,
  isCreate: boolean,
  options: WriteOptions,
): Written {
  if (id === '') throw illegalArgument('if _id is specified it must not be empty')
  if (id !== undefined && id.length > idBytesMax / 4 && Buffer.byteLength(id) > idBytesMax)
    throw illegalArgument(`id [${id}] is too long, must be no longer than ${idBytesMax} bytes but was: ${Buffer.byteLength(id)}`)
  const own = id ?? node.newId()
  checkRouting(index, own, options.routing)
  const scanned = index.documents.scan(source)
  if (scanned && (index.dataStream === undefined || (isCreate && hasOneTime(scanned)))) {
    index.counts.indexed++
    return index.documents.index(own, source, () => scanned, isCreate, options)
  }
  const text = textOfBytes(source)
  checkJsonSize(text)
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (cause) {
    const plain = withoutComments(text)
    if (plain !== text) return indexDocument(node, index, id, bytesOfText(plain), isCreate, options)
    throw failedToParse(jsonError(text, cause as Error))
  }
  if (index.dataStream !== undefined) {
    const time = (json as Record<string, unknown> | null)?.['@timestamp']
    if (time === undefined || time === null || (Array.isArray(time) && time.length !== 1))
      throw failedToParse(illegalArgument("documents must contain a single-valued timestamp field '@timestamp' of date type"))
    if (!isCreate && options.ifSeqNo === undefined)
      throw illegalArgument('only write ops with an op_type of create are allowed in data streams')
  }
  index.counts.indexed++
  return index.documents.index(own, source, (parser) => parser.parse(own, text, json), isCreate, options)
}
const hasOneTime = ({ fields }: ParsedDocument): boolean => fields.filter(({ path }) => path === '@timestamp').length === 1

/** `isRefreshedOnly`: returns only what searches see. */
export function readDocument(index: Index, id: string, isRefreshedOnly = false): StoredDocument | undefined {
  const found = isRefreshedOnly ? index.documents.searchable(id) : index.documents.get(id)
  index.counts.gets++
  if (found) index.counts.found++
  return found
}
export function deleteDocument(index: Index, id: string, options: WriteOptions): Written {
  checkRouting(index, id, options.routing)
  const known = index.documents.get(id)
  if (known && shardOf(index, known.routing ?? id) !== shardOf(index, options.routing ?? id))
    return { id, version: 1, seqNo: index.documents.maxSeqNo + 1, primaryTerm: 1, result: 'not_found' }
  index.counts.deleted++
  return index.documents.delete(id, options)
}
