/**
 * Finds the documents that an earlier release has stored under ids without a mark. After an upgrade, the events that were not confirmed are
 * read again. They must keep their old ids, or they would be there twice.
 */
import type { Logger } from '../../host/host.ts'
import { plainFloats, readJson } from '../../text/json.ts'
import type { BulkAction } from './bulk.ts'
import type { ElasticClient } from './client.ts'
import { sourceOf, withoutMarks } from './document-ids.ts'
import { described, objectIn } from './responses.ts'

/** An action whose id was made up. */
export interface OwnAction extends BulkAction {
  id: string
  /** Whether `@timestamp` is the time of reading, which differs each time. */
  readonly hasReadingTime: boolean
}
type Source = Readonly<Record<string, unknown>>
/** Below `index.max_result_window`. */
const idsMax = 5_000
const settledMax = 100_000

export class EarlierDocuments {
  readonly #client: ElasticClient
  readonly #logger: Logger
  /**
   * The pairs of index and source that need no more searches. Old documents are consecutive and begin where the reading begins, so a batch
   * without any is behind them.
   */
  readonly #settled = new Set<string>()
  readonly #refreshed = new Set<string>()
  #isForbidden = false
  #canSearch: Promise<boolean> | undefined

  constructor(client: ElasticClient, logger: Logger) {
    this.#client = client
    this.#logger = logger
  }
  /** Gives each action the id of its earlier document, if it has one. */
  async adopt(actions: readonly OwnAction[]): Promise<void> {
    if (this.#isForbidden) return
    if (this.#settled.size > settledMax) for (const known of [this.#settled, this.#refreshed]) known.clear()
    const keyOf = ({ index, id }: OwnAction): string => `${index} ${sourceOf(id)}`
    const byIndex = new Map<string, OwnAction[]>()
    for (const action of actions) {
      if (!action.id.includes('~') || this.#settled.has(keyOf(action))) continue
      if (!byIndex.has(action.index)) byIndex.set(action.index, [])
      byIndex.get(action.index)!.push(action)
    }
    for (const [index, open] of byIndex) {
      const found = await this.#find(index, open)
      const settled = new Set(open.map(keyOf))
      for (const action of open) {
        const id = withoutMarks(action.id)
        const earlier = found.get(id)
        if (!earlier) continue
        settled.delete(keyOf(action))
        if (isSameEvent(earlier, readJson(action.source, { anyDepth: true, unusual: plainFloats }) as Source, action.hasReadingTime))
          action.id = id
      }
      for (const key of settled) this.#settled.add(key)
    }
  }
  /** Some destinations speak only the bulk API. A search must not hold their documents back. */
  async #isSearchServer(): Promise<boolean> {
    const response = await this.#client.insist('GET', '/')
    return response.status === 403 || objectIn<{ version: unknown }>(response)?.version !== undefined
  }
  async #find(index: string, actions: readonly OwnAction[]): Promise<Map<string, Source>> {
    const found = new Map<string, Source>()
    const place = `/${encodeURIComponent(index)}`
    if (!(await (this.#canSearch ??= this.#isSearchServer()))) return found
    // A search sees only refreshed documents. `_mget` needs no refresh, but does not work on data streams.
    if (!this.#refreshed.has(index) && (await this.#client.insist('POST', `${place}/_refresh`)).status === 404) return found
    this.#refreshed.add(index)
    for (let from = 0; from < actions.length; from += idsMax) {
      const values = actions.slice(from, from + idsMax).map(({ id }) => withoutMarks(id))
      const response = await this.#client.insist('POST', `${place}/_search`, JSON.stringify({ size: idsMax, query: { ids: { values } } }))
      if (response.status === 403) {
        this.#isForbidden = true
        this.#logger.info('the index may not be read; events that an earlier release has stored but not confirmed are stored again', {
          index,
          because: described(response),
        })
      }
      const hits = objectIn<{ hits: { hits?: { _id: string; _source?: Source }[] } }>(response)?.hits?.hits
      for (const { _id: id, _source: source } of Array.isArray(hits) ? hits : []) if (source) found.set(id, source)
    }
    return found
  }
}

/** These change when a shipper reads a line again. */
const ofTheReading: ReadonlySet<string> = new Set(['@timestamp', 'agent.ephemeral_id', 'agent.version', 'log.file.path'])

/** Whether two documents were made from the same event. `event.original` decides if both have it, because filters may have changed. */
export function isSameEvent(one: Source, other: Source, hasReadingTime: boolean): boolean {
  const [original, otherOriginal] = [one, other].map(({ event }) => (event as Source | null | undefined)?.['original'])
  if (typeof original === 'string' && typeof otherOriginal === 'string') return original === otherOriginal
  return (hasReadingTime || one['@timestamp'] === other['@timestamp']) && isAlike(one, other, '')
}
function isAlike(one: unknown, other: unknown, path: string): boolean {
  if (ofTheReading.has(path)) return true
  // Earlier releases wrote integers above 2^53 as texts.
  if (typeof one === 'string' && typeof other === 'bigint') return one === String(other)
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return one === other
  const names = new Set([...Object.keys(one), ...Object.keys(other)])
  return [...names].every((name) => isAlike((one as Source)[name], (other as Source)[name], path === '' ? name : `${path}.${name}`))
}
