/** Writes and reads single documents, for the document routes and `_bulk`. */
import { writeJson } from '../../text/json.ts'
import { integerOf, numberIn } from '../../text/numbers.ts'
import { versionMax, type Version } from '../engine/version.ts'
import { illegalArgument, indexNotFound, invalidRequest, SearchError } from '../body/errors.ts'
import { jsonError } from '../body/body.ts'
import { diskRefusal, floodText } from './disk-space.ts'
import type { StoredDocument, WriteConditions, Written } from '../engine/documents.ts'
import { bytesOfText, textOfBytes, type SourceBytes } from '../body/source-bytes.ts'
import type { ParsedDocument } from '../mapping/parsed-document.ts'
import { listOf, matches } from '../body/names.ts'
import type { SearchNode } from './node.ts'
import { shardOf } from './shard-number.ts'
import type { Index } from './searchable-index.ts'
import { checkJsonSize } from '../body/limits.ts'
import { failedToParse } from '../mapping/document-parser.ts'
import { withoutComments } from '../body/json-text.ts'

export interface WriteOptions extends WriteConditions {
  readonly pipeline?: string
  readonly requireAlias?: boolean
}

export function versionTypeOf(text: string | undefined): WriteConditions['versionType'] {
  if (text === undefined) return undefined
  if (text === 'internal' || text === 'external' || text === 'external_gte') return text
  throw illegalArgument(`No version type match [${text}]`)
}

/** Reads a version from a parameter or a member of JSON. As in Elasticsearch, a fraction is cut off. */
export function versionIn(given: unknown): Version | undefined {
  if (given === undefined || given === null) return undefined
  const text = typeof given === 'object' ? writeJson(given) : String(given)
  const number = /^[+-]?\d{1,30}(?:\.\d+)?(?:[eE][+-]?\d\d?)?$/.test(text) ? integerOf(numberIn(text)) : undefined
  if (number !== undefined && number <= versionMax && number >= -versionMax - 1n) return number
  throw illegalArgument(
    `Failed to parse long parameter [version] with value [${text}]`,
    new SearchError(400, 'number_format_exception', `For input string: "${text}"`),
  )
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
  checkAutoCreation(node, name)
  // Before the index is created.
  const failure = node.indices.tools.diskFailure()
  if (failure) throw diskRefusal(failure, node.indices.dated(name))
  const index = node.indices.forWriting(name)
  if (index.isClosed) throw new SearchError(400, 'index_closed_exception', 'closed', { index_uuid: index.uuid, index: index.name })
  checkBlock(index, 'write')
  return index
}
/** The settings below `index.blocks.` that forbid each kind of request. */
const blocksOf = {
  read: ['read'],
  write: ['read_only', 'read_only_allow_delete', 'write'],
  metadata: ['read_only', 'read_only_allow_delete', 'metadata'],
  deletion: ['read_only', 'metadata'],
} as const
const blockTexts = {
  read_only: 'FORBIDDEN/5/index read-only (api)',
  read_only_allow_delete: floodText,
  write: 'FORBIDDEN/8/index write (api)',
  read: 'FORBIDDEN/7/index read (api)',
  metadata: 'FORBIDDEN/9/index metadata (api)',
}
export function checkBlock(index: Index, kind: keyof typeof blocksOf): void {
  if (kind === 'write') {
    index.checkReadable()
    if (index.writeFailure) throw diskRefusal(index.writeFailure, index.name)
  }
  const block = blocksOf[kind].find((name) => index.setting(`blocks.${name}`) === 'true')
  if (block === undefined) return
  // Shippers send a document again after 429, and drop it after 403.
  const status = block === 'read_only_allow_delete' ? 429 : 403
  throw new SearchError(status, 'cluster_block_exception', `index [${index.name}] blocked by: [${blockTexts[block]}];`)
}
/** `action.auto_create_index` is a boolean, or a list of patterns with signs in which the first match decides. */
function checkAutoCreation(node: SearchNode, name: string): void {
  const rule = node.clusterSetting('action.auto_create_index') ?? 'true'
  if (rule === 'true' || node.indices.withName(node.indices.dated(name)).length > 0) return
  const match = rule === 'false' ? undefined : listOf(rule).find((one) => matches(one.replace(/^[+-]/, ''), name))
  const { allow_auto_create } = (node.templates.matching(name)?.template ?? {}) as { allow_auto_create?: boolean }
  if (allow_auto_create ?? (match !== undefined && !match.startsWith('-'))) return
  const reason = `no such index [${name}] and [action.auto_create_index] is [${rule}]`
  throw new SearchError(404, 'index_not_found_exception', reason, { index_uuid: '_na_', index: name })
}
/** Refuses a condition that would have no effect. */
export function checkConditions({ version, versionType = 'internal', ifSeqNo, ifPrimaryTerm }: WriteConditions): void {
  if (ifSeqNo !== undefined && ifPrimaryTerm === undefined) throw invalidRequest('ifSeqNo is set, but primary term is [0]')
  if (version !== undefined && version < 0 && versionType !== 'internal')
    throw invalidRequest(`illegal version value [${version}] for version type [${versionType.toUpperCase()}]`)
  if (version !== undefined && version >= 0 && versionType === 'internal')
    throw invalidRequest(
      'internal versioning can not be used for optimistic concurrency control. Please use `if_seq_no` and `if_primary_term` instead',
    )
}
/** A deletion creates a missing index only to remember an external version. */
export function deletionIndex(node: SearchNode, name: string, options: WriteOptions): Index {
  const isExternal = (options.versionType ?? 'internal') !== 'internal'
  if (!isExternal && node.indices.withName(node.indices.dated(name)).length === 0) throw indexNotFound(name)
  return writeIndex(node, name, options)
}
function checkRouting(index: Index, id: string, routing: string | undefined): void {
  if (routing === undefined && index.mapping.needsRouting)
    throw new SearchError(400, 'routing_missing_exception', `routing is required for [${index.name}]/[_doc]/[${id}]`, {
      index_uuid: '_na_',
      index: index.name,
    })
}
const idBytesMax = 512

/** Counts the document as indexed or as failed. */
export const indexDocument: typeof store = (node, index, id, source, isCreate, options) => {
  try {
    const written = store(node, index, id, source, isCreate, options)
    index.counts.indexed++
    return written
  } catch (error) {
    index.counts.failed++
    throw error
  }
}
function store(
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
  if (scanned && (index.dataStream === undefined || (isCreate && hasOneTime(scanned))))
    return index.documents.index(own, source, () => scanned, isCreate, options)
  const text = textOfBytes(source)
  checkJsonSize(text)
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (cause) {
    const plain = withoutComments(text)
    if (plain !== text) return store(node, index, id, bytesOfText(plain), isCreate, options)
    throw failedToParse(jsonError(text, cause as Error))
  }
  if (index.dataStream !== undefined) {
    const time = (json as Record<string, unknown> | null)?.['@timestamp']
    if (time === undefined || time === null || (Array.isArray(time) && time.length !== 1))
      throw failedToParse(illegalArgument("documents must contain a single-valued timestamp field '@timestamp' of date type"))
    if (!isCreate && options.ifSeqNo === undefined)
      throw illegalArgument('only write ops with an op_type of create are allowed in data streams')
  }
  return index.documents.index(own, source, (parser) => parser.parse(own, text, json), isCreate, options)
}
const hasOneTime = ({ fields }: ParsedDocument): boolean => fields.filter(({ path }) => path === '@timestamp').length === 1

/** `isRefreshedOnly`: returns only what searches see. */
export function readDocument(index: Index, id: string, isRefreshedOnly = false): StoredDocument | undefined {
  index.checkReadable()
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
