/** The requests of `ottla search`: for the newest matching lines, and for the histogram. */
import type { Numeric } from '../../text/numbers.ts'
import { readJson } from '../../text/json.ts'
import type { ElasticClient } from '../../pipeline/elastic/client.ts'
import { KqlSyntaxError, parseKql, type KqlField } from '../../search/query-strings/kql.ts'
import { UsageError } from '../../program/usage-error.ts'

/** Times in ms since 1970. */
export interface Span {
  readonly from: number | undefined
  readonly to: number | undefined
}
export interface Hit {
  readonly source: Readonly<Record<string, unknown>>
  /** The fields with matches, with `marks` around each match. */
  readonly highlight: Readonly<Record<string, readonly string[]>>
}
export interface Found extends Span {
  readonly total: number
  /** The oldest first. */
  readonly hits: readonly Hit[]
  /** Equal intervals, the oldest first. */
  readonly bars: readonly { readonly at: number; readonly count: number }[]
  readonly barMs: number
}
/** Control characters as marks, because log lines can contain any printable character. */
export const marks = { open: '\u0001', close: '\u0002' } as const

const barsMax = 60
const steps = [
  1, 2, 5, 10, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800, 2_592_000, 7_776_000,
].map((seconds) => seconds * 1_000)

interface Answer {
  readonly hits: {
    readonly total: { readonly value: number }
    readonly hits: readonly { readonly _source: Hit['source']; readonly highlight?: Hit['highlight'] }[]
  }
  readonly aggregations?: {
    readonly first?: { readonly value: Numeric | null }
    readonly last?: { readonly value: Numeric | null }
    readonly bars?: { readonly buckets: readonly { readonly key: number; readonly doc_count: number }[] }
  }
}

const msOf = (value: Numeric | null | undefined): number | undefined => (value === null || value === undefined ? undefined : Number(value))

export class LogSearch {
  readonly #client: ElasticClient
  readonly #path: string
  readonly #timeZone: string

  constructor({ client, index, timeZone }: { client: ElasticClient; index: string; timeZone: string }) {
    this.#client = client
    this.#path = `/${index.split(',').map(encodeURIComponent).join(',')}`
    this.#timeZone = timeZone
  }

  async find({
    text,
    isLucene,
    span,
    count,
    now,
  }: {
    text: string
    isLucene: boolean
    span: Span
    count: number
    now: number
  }): Promise<Found> {
    const range = {
      ...(span.from !== undefined && { gte: span.from }),
      ...(span.to !== undefined && { lt: span.to }),
    }
    const query = {
      bool: {
        must: [
          isLucene && text !== '' ? { query_string: { query: text, time_zone: this.#timeZone } } : await this.#kql(isLucene ? '' : text),
        ],
        filter: Object.keys(range).length > 0 ? [{ range: { '@timestamp': { ...range, format: 'epoch_millis' } } }] : [],
      },
    }
    const { hits, aggregations } = await this.#search({
      query,
      size: count,
      track_total_hits: true,
      sort: [{ '@timestamp': { order: 'desc', unmapped_type: 'date' } }],
      highlight: { fields: { '*': {} }, number_of_fragments: 0, pre_tags: [marks.open], post_tags: [marks.close] },
      aggs: { first: { min: { field: '@timestamp' } }, last: { max: { field: '@timestamp' } } },
    })
    // Without a span, the histogram goes from the first line to the last one.
    const from = span.from ?? msOf(aggregations?.first?.value)
    const to = span.to ?? (span.from === undefined ? (msOf(aggregations?.last?.value) ?? now) : now)
    const found = {
      total: hits.total.value,
      hits: hits.hits.map(({ _source, highlight }) => ({ source: _source, highlight: highlight ?? {} })).reverse(),
      from,
      to,
    }
    if (from === undefined || found.total === 0) return { ...found, bars: [], barMs: 0 }
    const barMs = steps.find((step) => (to - from) / step < barsMax) ?? steps.at(-1)!
    return { ...found, barMs, bars: await this.#bars(query, { from, to, barMs }) }
  }
  async #bars(query: unknown, { from, to, barMs }: { from: number; to: number; barMs: number }): Promise<Found['bars']> {
    const { aggregations } = await this.#search({
      query,
      size: 0,
      aggs: { bars: { date_histogram: { field: '@timestamp', fixed_interval: `${barMs / 1_000}s`, min_doc_count: 1 } } },
    })
    const counts = new Map(aggregations?.bars?.buckets.map(({ key, doc_count: documents }) => [key, documents]))
    const bars = []
    for (let at = Math.floor(from / barMs) * barMs; at <= to && bars.length <= barsMax * 2; at += barMs)
      bars.push({ at, count: counts.get(at) ?? 0 })
    return bars
  }

  async #kql(text: string): Promise<unknown> {
    if (text.trim() === '') return { match_all: {} }
    const { fields } = (await this.#ask('GET', '/_field_caps?fields=*&ignore_unavailable=true&allow_no_indices=true')) as {
      fields: Readonly<Record<string, Readonly<Record<string, unknown>>>>
    }
    const known: KqlField[] = Object.entries(fields)
      .map(([name, types]) => ({ name, type: Object.keys(types)[0] }))
      .filter(({ name, type }) => !name.startsWith('_') && type !== 'object' && type !== 'nested')
    try {
      return parseKql(text, { fields: known, timeZone: this.#timeZone })
    } catch (error) {
      if (error instanceof KqlSyntaxError) throw new UsageError(`The query is not valid KQL. ${error.message}`, { cause: error })
      throw error
    }
  }
  #search(body: unknown): Promise<Answer> {
    return this.#ask('POST', '/_search?ignore_unavailable=true&allow_no_indices=true', body) as Promise<Answer>
  }
  async #ask(method: string, path: string, body?: unknown): Promise<unknown> {
    const { status, body: answer } = await this.#client
      .ask(method, this.#path + path, body === undefined ? undefined : JSON.stringify(body))
      .catch((error: Error) => {
        throw new UsageError(`${error.message}. Start a search server with ottla up --search-port 9200, or name yours with --url`, {
          cause: error,
        })
      })
    if (status === 200) return readJson(answer.toString(), { anyDepth: true })
    throw new UsageError(`The search server rejected the query (status ${status}): ${reasonIn(answer.toString())}`)
  }
}

function reasonIn(text: string): string {
  try {
    const { error } = JSON.parse(text) as { error?: { reason?: string; root_cause?: readonly { reason?: string }[] } }
    return error?.root_cause?.[0]?.reason ?? error?.reason ?? text
  } catch {
    return text.slice(0, 300)
  }
}
