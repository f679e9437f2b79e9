/** Starts a search server on a free port, and sends requests to it. */
import { nodeHost } from '../../src/host/node.ts'
import { nodeHttpListener } from '../../src/host/node-http-server.ts'
import { bodyBytesMax, SearchApi } from '../../src/search/api/server.ts'
import { SearchNode, type NodeParts } from '../../src/search/indices/node.ts'
import { nodeWatchdog } from '../../src/host/node-watchdog.ts'

export interface Answered {
  status: number
  headers: Headers
  // Tests read bodies of every form.
  body: any
}
export interface Server {
  node: SearchNode
  url: string
  /** Sends `body` as JSON, or unchanged if it is a string. */
  call(method: string, path: string, body?: unknown, headers?: Record<string, string>): Promise<Answered>
  stop(): Promise<void>
}

export async function startServer(parts: Partial<NodeParts> = {}): Promise<Server> {
  const host = nodeHost()
  const node = new SearchNode({
    clock: host.clock,
    random: host.random,
    timers: host.timers,
    logger: host.logger,
    watchdog: nodeWatchdog(),
    ...parts,
  })
  const api = new SearchApi(node)
  const http = await nodeHttpListener().listen({ host: '127.0.0.1', port: 0, bodyBytesMax }, (call) => api.answer(call))
  const url = `http://127.0.0.1:${http.port}`
  node.address = `127.0.0.1:${http.port}`
  return {
    node,
    url,
    call: async (method, path, body, headers = {}) => {
      const text = body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body)
      const response = await fetch(url + path, {
        method,
        body: text as string | undefined,
        headers: { ...(text !== undefined && { 'content-type': 'application/json' }), ...headers },
      })
      const answer = await response.text()
      const isJson = /json/.test(response.headers.get('content-type') ?? '')
      return { status: response.status, headers: response.headers, body: isJson && answer !== '' ? JSON.parse(answer) : answer }
    },
    stop: () => http.close(),
  }
}

/** All documents of the indices, also the latest. */
export async function documentsIn(server: Server, indices: string): Promise<{ _id: string; _source: any }[]> {
  await server.call('POST', `/${indices}/_refresh`)
  return (await server.call('POST', `/${indices}/_search`, { size: 10_000 })).body.hits?.hits ?? []
}
