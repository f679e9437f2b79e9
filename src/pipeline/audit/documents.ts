/** Finds out which records became documents. */
import type { ElasticClient } from '../elastic/client.ts'
import { withoutMarks } from '../elastic/document-ids.ts'
import { isSameEvent } from '../elastic/earlier-documents.ts'
import { described, objectIn } from '../elastic/responses.ts'
import { originOf, type Origin } from './origins.ts'
import { AuditError } from './records.ts'

export interface Sought {
  /** The id of its document. */
  readonly id: string
  readonly value: Buffer | null
  readonly origin: Origin | undefined
}
interface Hit {
  readonly _id: string
  readonly _source?: Readonly<Record<string, unknown>>
}
interface Found {
  readonly hits: { readonly hits: readonly Hit[]; readonly total?: { readonly value: number } }
  readonly _scroll_id?: string
  readonly timed_out?: boolean
  readonly _shards?: { readonly failed?: number }
}
const pageSize = 5_000

export class Documents {
  readonly #client: ElasticClient
  readonly #place: string
  /** The ids of the documents that `find` has given to a record, without the numbers of copies. */
  readonly #claimed = new Set<string>()

  constructor(client: ElasticClient, index: string) {
    this.#client = client
    this.#place = `/${encodeURI(index)}`
  }
  /** Makes recently indexed documents visible to searches. */
  async refresh(): Promise<void> {
    await this.#ask('POST', `${this.#place}/_refresh`)
  }
  /** The number of documents of each record. */
  async find(records: readonly Sought[]): Promise<number[]> {
    const counts = records.map(() => 0)
    // The filters `split` and `clone`, and codecs that make several events of a record, number them.
    for (const suffixes of [[''], ['.1', '-1']]) {
      const open = records.flatMap((record, at) => (counts[at] === 0 ? [{ record, at }] : []))
      if (open.length === 0) break
      const hits = await this.#search(open.flatMap(({ record: { id } }) => suffixes.flatMap((end) => [id + end, withoutMarks(id) + end])))
      for (const { record, at } of open)
        for (const suffix of suffixes) {
          const own = hits.get(record.id + suffix) ?? []
          // An id without a mark may be that of a record in an earlier topic of the same name.
          const earlier = (hits.get(withoutMarks(record.id) + suffix) ?? []).filter(({ _source: source = {} }) =>
            own.length > 0 ? isSameEvent(source, own[0]._source ?? {}, true) : !contradicts(source, record),
          )
          if (own.length > 0) this.#claimed.add(record.id)
          if (earlier.length > 0) this.#claimed.add(withoutMarks(record.id))
          counts[at] = Math.max(counts[at], own.length + earlier.length)
        }
    }
    return counts
  }
  /** The documents that name a line and belong to no record of `find`, because the record was deleted. One for each record. */
  async *withoutRecord(countMax: number): AsyncGenerator<{ id: string; origin: Origin }> {
    const query = { size: pageSize, sort: ['_doc'], _source: ['message', 'log'], query: { exists: { field: 'log.offset' } } }
    let page = await this.#ask<Found>('POST', `${this.#place}/_search?scroll=5m`, JSON.stringify(query))
    try {
      const total = page.hits.total?.value ?? 0
      if (total > countMax)
        throw new AuditError(`${total} documents name a line, and at most ${countMax} can be followed at a time; use --from and --to`)
      while (page.hits.hits.length > 0) {
        for (const { _id: id, _source: source } of page.hits.hits) {
          const origin = originOf(source)
          const record = /^.*?~[0-9a-z]+|^.*-\d+-\d+(?=[.@]|$)/.exec(id)?.[0] ?? id
          if (!origin || this.#claimed.has(record)) continue
          if (record !== id) this.#claimed.add(record)
          yield { id, origin }
        }
        page = await this.#ask<Found>('POST', '/_search/scroll', JSON.stringify({ scroll: '5m', scroll_id: page._scroll_id }))
      }
    } finally {
      await this.#client.ask('DELETE', '/_search/scroll', JSON.stringify({ scroll_id: page._scroll_id })).catch(() => {})
    }
  }
  async #search(ids: readonly string[]): Promise<Map<string, Hit[]>> {
    const { hits } = await this.#ask<Found>(
      'POST',
      `${this.#place}/_search`,
      JSON.stringify({ size: 10_000, query: { ids: { values: ids } } }),
    )
    const byId = new Map<string, Hit[]>()
    for (const hit of hits.hits) byId.set(hit._id, [...(byId.get(hit._id) ?? []), hit])
    return byId
  }
  async #ask<T extends object>(method: string, path: string, body?: string): Promise<T> {
    const response = await this.#client.ask(method, path, body)
    const answer = response.status < 300 ? objectIn<Found>(response) : undefined
    if (!answer || answer.timed_out || answer._shards?.failed)
      throw new AuditError(`the search server responded to ${method} ${path} with ${described(response)}`)
    return answer as T
  }
}

/** Whether a document was surely made of another record. Filters may have changed everything else. */
function contradicts(source: Readonly<Record<string, unknown>>, { value, origin }: Sought): boolean {
  const text = value?.toString() ?? ''
  const original = (source['event'] as { original?: unknown } | null | undefined)?.original
  if (typeof original === 'string') return original !== text && !text.includes(JSON.stringify(original))
  const own = originOf(source)
  return own !== undefined && origin !== undefined && (own.path !== origin.path || own.offset !== origin.offset)
}
