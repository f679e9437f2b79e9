/** Reads the documents of a search page by page. */
import { Float } from '../../src/text/numbers.ts'
import { plainFloats, readJson, writeJson } from '../../src/text/json.ts'
import type { QueryDsl } from '../../src/search/query-strings/query-dsl.ts'
import { post } from '../api.ts'
import { highlight, type Sort } from './request.ts'

export interface Hit {
  readonly _index: string
  readonly _id: string
  readonly _source?: Readonly<Record<string, unknown>>
  /** By field, with marks around the matches. */
  readonly highlight?: Readonly<Record<string, readonly string[]>>
  readonly sort?: readonly unknown[]
}
export interface SearchAnswer<Aggregations = unknown> {
  readonly hits: { readonly total?: { readonly value: number; readonly relation: string }; readonly hits: readonly Hit[] }
  readonly aggregations?: Aggregations
  readonly _shards?: { readonly failures?: readonly { readonly reason?: { readonly reason?: string } }[] }
}
export interface Question {
  readonly index: string
  readonly query: QueryDsl
  readonly sort: Sort
}
export interface Page {
  readonly hits: readonly Hit[]
  /** The position of the next page. Undefined after the last one. */
  readonly after: readonly unknown[] | undefined
}
export const keyOf = ({ _index, _id }: Hit): string => `${_index}/${_id}`

/** Documents keep their numbers as they are. Floats of aggregations are for computing. */
function answerIn(text: string): unknown {
  const answer = readJson(text, { anyDepth: true }) as { aggregations?: unknown }
  return { ...answer, aggregations: answer.aggregations && readJson(writeJson(answer.aggregations), { unusual: plainFloats }) }
}
/** If some shards fail, their error is shown instead of a partial result. */
export async function search<Aggregations>(index: string, request: unknown, signal?: AbortSignal): Promise<SearchAnswer<Aggregations>> {
  const answer = await post<SearchAnswer<Aggregations>>('/api/logs/search', { index, request }, signal, answerIn)
  const reason = answer._shards?.failures?.[0]?.reason?.reason
  if (reason !== undefined) throw new Error(reason)
  return answer
}

/** The first page is small, so that it appears at once. Later ones are larger. */
const firstPageSize = 500
const nextPageSize = 2_000
/** `index.max_result_window`: Elasticsearch refuses larger pages. */
const pageSizeMax = 10_000

/** The server cannot highlight texts of more than a million characters, and rejects the whole search then. */
async function highlighted(question: Question, request: object, signal: AbortSignal | undefined): Promise<SearchAnswer> {
  try {
    return await search(question.index, { ...request, highlight }, signal)
  } catch (error) {
    if (!/max_analyze[dr]_offset/.test((error as Error).message)) throw error
    return search(question.index, request, signal)
  }
}

interface PageOptions {
  readonly after?: readonly unknown[] | undefined
  readonly size?: number
  readonly isPlain?: boolean
  readonly signal?: AbortSignal | undefined
}
/**
 * A page never ends within documents with equal sort values. Their order can change between two pages when the server merges its files, and
 * some would be skipped.
 */
export async function readPage(
  question: Question,
  { after, size = after ? nextPageSize : firstPageSize, isPlain, signal }: PageOptions = {},
): Promise<Page> {
  const request = { query: question.query, sort: question.sort, size, track_total_hits: false, ...(after && { search_after: after }) }
  const { hits } = (await (isPlain ? search(question.index, request, signal) : highlighted(question, request, signal))).hits
  if (hits.length < size) return { hits, after: undefined }
  const hasValues = question.sort.length > 1
  const valuesOf = ({ sort = [] }: Hit): string => writeJson(hasValues ? sort.slice(0, -1) : sort)
  const last = valuesOf(hits.at(-1)!)
  const end = hits.findLastIndex((hit) => valuesOf(hit) !== last) + 1
  if (end > 0) return { hits: hits.slice(0, end), after: hasValues ? behind(question.sort, hits[end - 1].sort!) : hits[end - 1].sort }
  if (size < pageSizeMax) return readPage(question, { after, size: pageSizeMax, isPlain, signal })
  return { hits, after: hits.at(-1)!.sort }
}
/** Continues behind all documents with these values, whatever their number. */
function behind(sort: Sort, values: readonly unknown[]): readonly unknown[] {
  const isDown = JSON.stringify(sort.at(-1)).includes('desc')
  return [...values.slice(0, -1), isDown ? 0 : 2_147_483_647]
}

const isSingle = (value: unknown): boolean => value === null || typeof value !== 'object' || value instanceof Float
/** The fields of a document by full name. An array is one value. */
export function flat(source: Readonly<Record<string, unknown>>, prefix = '', into = new Map<string, unknown>()): Map<string, unknown> {
  for (const [name, value] of Object.entries(source)) {
    if (!isSingle(value) && !Array.isArray(value)) flat(value as Record<string, unknown>, `${prefix}${name}.`, into)
    else into.set(prefix + name, value)
  }
  return into
}
export function valueText(value: unknown): string {
  if (typeof value === 'string') return value
  if (Array.isArray(value) && value.every(isSingle)) return value.map(String).join(', ')
  return value === undefined ? '' : writeJson(value)
}
/** The value with marks around the matches. */
export function markedText({ highlight: found }: Hit, field: string, value: unknown): string {
  const text = valueText(value)
  const fragments = found?.[field] ?? found?.[`${field}.keyword`] ?? []
  return fragments.reduce((marked, fragment) => marked.replace(fragment.replace(/[\ue000\ue001]/g, ''), () => fragment), text)
}
