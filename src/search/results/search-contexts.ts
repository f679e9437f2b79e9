/** Searches that stay open between requests: scrolls and points in time. They keep the state of the index at their beginning. */
import { illegalArgument, SearchError } from '../body/errors.ts'
import type { SearchRequest } from '../hits/search-request.ts'
import type { SearchNode } from '../indices/node.ts'
import { durationMs } from '../query/function-score.ts'
import type { Target } from './targets.ts'
import type { Cursor } from '../hits/top-hits.ts'

/** The default of `search.max_open_scroll_context`. */
const openMax = 500
const keepAliveMsMax = 24 * 3_600_000

interface OpenSearch {
  readonly id: string
  readonly targets: readonly Target[]
  /** The search of a scroll, which every page repeats. */
  readonly request?: SearchRequest
  cursor?: Cursor | undefined
  isAtEnd?: boolean
  expiresMs: number
  keepAliveMs: number
  readonly createdMs: number
}

export class SearchContexts {
  readonly #node: SearchNode
  readonly #open = new Map<string, OpenSearch>()

  constructor(node: SearchNode) {
    this.#node = node
  }
  get all(): Iterable<OpenSearch> {
    this.#dropExpired()
    return this.#open.values()
  }

  open(kind: 'scroll' | 'pit', keepAlive: string, targets: readonly Target[], request?: SearchRequest): OpenSearch {
    this.#dropExpired()
    const max = Number(this.#node.clusterSetting('search.max_open_scroll_context') ?? openMax)
    if (this.#open.size >= max)
      throw new SearchError(
        429,
        'exception',
        `Trying to create too many scroll contexts. Must be less than or equal to: [${max}]. This limit can be set by changing the [search.max_open_scroll_context] setting.`,
      )
    const now = this.#node.clock.now()
    const keepAliveMs = this.#keepAlive(keepAlive)
    const id = Buffer.from(`${kind}:${this.#node.newUuid()}${this.#node.newUuid()}`).toString('base64url')
    const opened: OpenSearch = { id, targets, request, keepAliveMs, expiresMs: now + keepAliveMs, createdMs: now }
    this.#open.set(id, opened)
    return withFilesKept(opened)
  }
  /** Each use extends the lifetime. */
  get(id: string, keepAlive?: string): OpenSearch {
    this.#dropExpired()
    const found = this.#open.get(id)
    if (!found) {
      const reason = `No search context found for id [${id.slice(0, 20)}]`
      throw new SearchError(404, 'search_context_missing_exception', reason)
    }
    if (keepAlive !== undefined) found.keepAliveMs = this.#keepAlive(keepAlive)
    found.expiresMs = this.#node.clock.now() + found.keepAliveMs
    return withFilesKept(found)
  }
  close(id: string): boolean {
    return this.#open.delete(id)
  }
  closeAll(): number {
    const count = this.#open.size
    this.#open.clear()
    return count
  }

  #keepAlive(text: string): number {
    const ms = durationMs(text)
    const limit = this.#node.clusterSetting('search.max_keep_alive')
    const max = limit === undefined ? keepAliveMsMax : durationMs(limit)
    if (ms > max)
      throw illegalArgument(
        `Keep alive for request (${text}) is too large. It must be less than (${limit ?? '1d'}). This limit can be set by changing the [search.max_keep_alive] cluster level setting.`,
      )
    return ms
  }
  #dropExpired(): void {
    const now = this.#node.clock.now()
    for (const [id, { expiresMs }] of this.#open) if (expiresMs < now) this.#open.delete(id)
  }
}

function withFilesKept(search: OpenSearch): OpenSearch {
  for (const { index } of search.targets) index.documents.keepFiles(search.expiresMs)
  return search
}
