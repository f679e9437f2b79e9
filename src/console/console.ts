/**
 * The console: serves its pages and their API. With several clusters, the paths of each one but the first begin with `/@NAME`, for pages
 * and API alike.
 */
import { plainFloats, readJson, writeJson } from '../text/json.ts'
import type { Host } from '../host/host.ts'
import type { HttpCall, HttpClient, HttpReply } from '../host/http.ts'
import { RefusedError } from '../kafka/protocol/errors.ts'
import { isZooKeeperError } from '../zookeeper/client/errors.ts'
import { ApiError } from './api-error.ts'
import { Clients, type Servers } from './clients.ts'
import { loginNeeded, Logins, type User } from './logins.ts'
import type { ConsoleFacts } from './model.ts'
import type { Pages } from './pages.ts'
import { findRoute } from './route.ts'
import { aclRoutes } from './routes/acls.ts'
import { brokerRoutes } from './routes/brokers.ts'
import { groupRoutes } from './routes/groups.ts'
import { logRoutes } from './routes/logs.ts'
import { messageRoutes } from './routes/messages.ts'
import { pipelineRoutes } from './routes/pipeline.ts'
import { overviewRoutes } from './routes/overview.ts'
import { topicRoutes } from './routes/topics.ts'
import { znodeRoutes } from './routes/znodes.ts'

export interface Cluster<S = Servers> {
  readonly name: string
  readonly servers: S
}
interface ConsoleOptions {
  readonly host: Host
  readonly http: HttpClient
  /** At least one. */
  readonly clusters: readonly Cluster[]
  /** Users with passwords. Without any, no login is needed. */
  readonly users?: readonly User[]
  readonly version: string
  readonly pages: Pages
  /** Refuses every change. */
  readonly isReadOnly: boolean
  /** A secret of the page, so that other sites in the same browser cannot change anything. */
  readonly token: string
}
const routes = [
  ...overviewRoutes,
  ...topicRoutes,
  ...messageRoutes,
  ...groupRoutes,
  ...brokerRoutes,
  ...znodeRoutes,
  ...logRoutes,
  ...pipelineRoutes,
  ...aclRoutes,
]
interface ApiTarget {
  readonly cluster: string
  /** Without the name of the cluster. */
  readonly path: string
  readonly url: URL
  /** The reason why changes are refused. */
  readonly readOnly: string | undefined
}
/** Connections close after this time without a request. */
const idleMs = 60_000

export class Console {
  readonly #options: ConsoleOptions
  readonly #clusters: ReadonlyMap<string, Clients>
  readonly #logins: Logins | undefined
  #closing: { cancel(): void } | undefined
  #callCount = 0

  constructor(options: ConsoleOptions) {
    this.#options = options
    this.#clusters = new Map(options.clusters.map(({ name, servers }) => [name, new Clients(options.host, options.http, servers)]))
    if (options.users && options.users.length > 0) this.#logins = new Logins(options.users, options.host.timers)
  }
  async answer(call: HttpCall): Promise<HttpReply> {
    this.#closing?.cancel()
    this.#callCount++
    try {
      const user = await this.#logins?.userOf(call)
      if (this.#logins && !user) return loginNeeded
      const url = new URL(call.target, 'http://console')
      const [, named, rest] = /^\/@([^/]+)(\/.*)?$/.exec(url.pathname) ?? []
      const path = named === undefined ? url.pathname : (rest ?? '/')
      if (!path.startsWith('/api/')) return await this.#options.pages.answer(path, call, this.#options.token)
      const cluster = named === undefined ? this.#options.clusters[0].name : decodeURIComponent(named)
      const readOnly = this.#options.isReadOnly ? 'This console is read-only' : user?.isReadOnly ? `${user.name} may only read` : undefined
      return json(200, await this.#api(call, { cluster, path, url, readOnly }))
    } catch (error) {
      const { message } = error as Error
      return json(statusOf(error), { error: message })
    } finally {
      // A connection must not close under a call that still uses it.
      if (--this.#callCount === 0) this.#closing = this.#options.host.timers.set(idleMs, () => void this.#closeClients())
    }
  }
  close(): Promise<void> {
    this.#closing?.cancel()
    return this.#closeClients()
  }
  async #closeClients(): Promise<void> {
    await Promise.all([...this.#clusters.values()].map((clients) => clients.close()))
  }

  async #api(call: HttpCall, { cluster, path: target, url, readOnly }: ApiTarget): Promise<unknown> {
    const clients = this.#clusters.get(cluster)
    if (!clients) throw new ApiError(404, `This console has no cluster ${cluster}: it has ${[...this.#clusters.keys()].join(', ')}`)
    if (target === '/api/facts') return this.#facts(cluster, clients.servers, readOnly !== undefined)
    const found = findRoute(routes, call.method, target)
    if (!found) throw new ApiError(404, `${call.method} ${target} is not part of the API`)
    const { route, path } = found
    if (route.changes) {
      if (readOnly !== undefined) throw new ApiError(403, readOnly)
      if (call.headers['x-ottla-token'] !== this.#options.token)
        throw new ApiError(403, 'This page is from an earlier start of the console. Reload it')
    }
    return route.handle({ clients, path, query: url.searchParams, body: bodyOf(call) })
  }
  #facts(cluster: string, servers: Servers, isReadOnly: boolean): ConsoleFacts {
    return {
      version: this.#options.version,
      isReadOnly,
      clusters: [...this.#clusters.keys()],
      cluster,
      has: {
        kafka: servers.kafka !== undefined,
        zookeeper: servers.zookeeper !== undefined,
        search: servers.search !== undefined,
        pipeline: servers.logstash !== undefined,
      },
    }
  }
}

function bodyOf({ method, body }: HttpCall): Readonly<Record<string, unknown>> {
  if (method === 'GET' || body.length === 0) return {}
  try {
    const parsed = readJson(body.toString(), { unusual: plainFloats })
    if (parsed !== null && typeof parsed === 'object' && !Array.isArray(parsed)) return parsed as Record<string, unknown>
  } catch {
    // An invalid body is refused below.
  }
  throw new ApiError(400, 'The body of the request is not a JSON object')
}
function statusOf(error: unknown): number {
  if (error instanceof ApiError) return error.status
  // A server refused the request or could not be reached.
  return error instanceof RefusedError || isZooKeeperError(error) ? 400 : 502
}
const json = (status: number, body: unknown): HttpReply => ({
  status,
  headers: { 'content-type': 'application/json; charset=utf-8', 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' },
  body: writeJson(body),
})
