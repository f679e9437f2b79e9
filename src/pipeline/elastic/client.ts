/** Sends requests to one cluster of Elasticsearch or OpenSearch. Sends documents again until it accepts them or refuses them for good. */
import { gzipSync } from 'node:zlib'
import type { Host } from '../../host/host.ts'
import type { HttpClient, HttpResponse, TlsOptions } from '../../host/http.ts'
import { Retries, troubleLog, type Backoff } from '../../host/retries.ts'
import { bulkBody, needsHalves, outcomesOf, type BulkAction, type BulkRules, type Refusal } from './bulk.ts'
import { OneCluster } from './one-cluster.ts'
import { described, ElasticError, isPassing, objectIn } from './responses.ts'

export interface ElasticOptions extends BulkRules {
  readonly host: Pick<Host, 'clock' | 'disk' | 'timers' | 'logger'>
  readonly http: HttpClient
  /** `http://host:port`. One is used until it fails, and then the next. */
  readonly urls: readonly string[]
  /** Keeps which cluster the addresses stand for. */
  readonly dataDir?: string
  readonly authorization?: string
  readonly timeoutMs?: number
  /** Sent with each request. */
  readonly headers?: Readonly<Record<string, string>>
  readonly tls?: TlsOptions
  /** Compresses bodies with gzip. */
  readonly compresses?: boolean
  /** `/_bulk`, with parameters if needed. */
  readonly bulkPath?: string
  readonly backoff?: Backoff
}
interface Request {
  readonly method: string
  readonly path: string
  readonly body?: string | undefined
}

/** Limit for one request. The server's own limit is 100 MB. */
const bulkBytesMax = 20 * 1024 * 1024

export class ElasticClient {
  readonly #options: ElasticOptions
  readonly #retries: Retries
  readonly #cluster: OneCluster | undefined
  /** The place of the address that has worked last. */
  #current = 0

  constructor(options: ElasticOptions) {
    const { host, urls, dataDir, backoff } = options
    const onTrouble = troubleLog(host, 'no search server accepts the documents; trying again', { servers: urls.join(',') })
    const askAbout = (url: string): Promise<HttpResponse> => this.#sendTo(url, { method: 'GET', path: '/' })
    this.#options = options
    this.#retries = new Retries(host.timers, onTrouble, backoff)
    this.#cluster = new Set(urls).size > 1 ? new OneCluster({ host, urls, dataDir, askAbout }) : undefined
  }
  /** Stops sending again. Running calls reject. */
  close(): void {
    this.#retries.close()
  }

  /** Returns the actions that the server refuses for good. Waits as long as it has not decided about the others. */
  async bulk(actions: readonly BulkAction[]): Promise<Refusal[]> {
    const refused: Refusal[] = []
    for (let from = 0; from < actions.length;) {
      let size = 0
      let to = from
      while (to < actions.length && (to === from || size + actions[to].source.length <= bulkBytesMax)) size += actions[to++].source.length
      await this.#bulk(actions.slice(from, to), refused)
      from = to
    }
    return refused
  }
  async #bulk(actions: readonly BulkAction[], refused: Refusal[]): Promise<void> {
    const path = this.#options.bulkPath ?? '/_bulk'
    let left = actions
    const tooMuch = await this.#retries.until(async (progressed) => {
      const outcomes = await this.#onAnyServer({ method: 'POST', path, body: bulkBody(left) }, (response) =>
        needsHalves(response) ? response : outcomesOf(left, response, this.#options),
      )
      if ('status' in outcomes) return outcomes
      const { again } = outcomes
      for (const refusal of outcomes.refused) refused.push(refusal)
      if (again.length === 0) return undefined
      if (again.length < left.length) progressed()
      left = again.map(({ action }) => action)
      throw new ElasticError(`${again.length} documents for ${again[0].action.index} wait: ${again[0].reason}`)
    })
    if (!tooMuch) return
    if (left.length === 1)
      return void refused.push({ action: left[0], status: tooMuch.status, type: undefined, reason: described(tooMuch) })
    const half = Math.ceil(left.length / 2)
    await this.#bulk(left.slice(0, half), refused)
    await this.#bulk(left.slice(half), refused)
  }

  /** Sends any other request. Rejects when no server responds. */
  ask(method: string, path: string, body?: string): Promise<HttpResponse> {
    return this.#onAnyServer({ method, path, body }, (response) => response)
  }
  /** Repeats a request until the search server itself has answered it. The answer may be a refusal. */
  insist(method: string, path: string, body?: string): Promise<HttpResponse> {
    return this.#retries.until(() =>
      this.#onAnyServer({ method, path, body }, (response) => {
        const isOfProxy = response.status < 400 && response.body.length > 0 && !objectIn(response)
        if (isPassing(response.status) || isOfProxy) throw new ElasticError(described(response))
        return response
      }),
    )
  }

  /** Tries each address once. `read` throws for a response that another server may do better. */
  async #onAnyServer<T>(request: Request, read: (response: HttpResponse) => T): Promise<T> {
    const { urls } = this.#options
    const failures: Error[] = []
    for (const first = this.#current; failures.length < urls.length;) {
      const at = (first + failures.length) % urls.length
      try {
        await this.#cluster?.admit(urls[at])
        const result = read(await this.#sendTo(urls[at], request))
        this.#current = at
        return result
      } catch (error) {
        this.#cluster?.doubt(urls[at])
        failures.push(error as Error)
      }
    }
    throw new ElasticError(failures.map(({ message }) => message).join('; ') || 'no search server is configured', { cause: failures[0] })
  }
  async #sendTo(url: string, { method, path, body }: Request): Promise<HttpResponse> {
    const { http, authorization, timeoutMs = 60_000, headers: own, tls, compresses = false } = this.#options
    const headers = {
      ...(body !== undefined && { 'content-type': path.includes('_bulk') ? 'application/x-ndjson' : 'application/json' }),
      ...(body !== undefined && compresses && { 'content-encoding': 'gzip' }),
      ...(authorization !== undefined && { authorization }),
      ...own,
    }
    try {
      const sent = body !== undefined && compresses ? gzipSync(body, { level: 1 }) : body
      return await http.ask({ method, url: url + path, headers, body: sent, timeoutMs, tls })
    } catch (cause) {
      throw new ElasticError(`${url} cannot be reached: ${(cause as Error).message || (cause as NodeJS.ErrnoException).code}`, { cause })
    }
  }
}
