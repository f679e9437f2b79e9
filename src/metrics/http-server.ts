/** A small HTTP/1.1 server for the AdminServer and the metrics. It answers one GET or HEAD request per connection and ignores bodies. */
import { BrowserGuard } from '../host/browser-guard.ts'
import type { Connection, Host, ListenerSocket, ListenerTls } from '../host/host.ts'
import { headersOf } from '../host/request-head.ts'

/** Largest request line and headers together. */
const headSizeMax = 16 * 1024
const idleMs = 30_000

export interface HttpAnswer {
  readonly status?: string
  readonly type: string
  readonly body: string
}
type Answer = (path: string, query: URLSearchParams) => HttpAnswer | Promise<HttpAnswer>
const plain = (status: string, body: string): HttpAnswer => ({ status, type: 'text/plain', body })
export const notFound = (body: string): HttpAnswer => plain('404 Not Found', body)

export class HttpServer {
  readonly #host: Host
  readonly #answer: Answer
  readonly #guard: BrowserGuard
  readonly #open = new Set<Connection>()
  #listener: ListenerSocket | undefined

  /** With `tls`, it is HTTPS. Requests of foreign web pages are refused; with `changesOnGet`, their links are, too. */
  static async start(
    host: Host,
    { address, port, tls, changesOnGet }: { address: string; port: number; tls?: ListenerTls | undefined; changesOnGet?: boolean },
    answer: Answer,
  ): Promise<HttpServer> {
    const server = new HttpServer(host, answer, new BrowserGuard(host.clock, host.network, address, { changesOnGet, logger: host.logger }))
    const at = { host: address === '0.0.0.0' ? undefined : address, port, ...(tls && { tls }) }
    server.#listener = await host.network.listen(at, (socket) => server.#accept(socket))
    return server
  }
  private constructor(host: Host, answer: Answer, guard: BrowserGuard) {
    this.#guard = guard
    this.#host = host
    this.#answer = answer
  }
  get port(): number {
    return this.#listener?.port ?? 0
  }
  async close(): Promise<void> {
    for (const connection of this.#open) connection.destroy()
    await this.#listener?.close()
  }

  #accept(socket: Connection): void {
    this.#open.add(socket)
    let head = ''
    let isAnswered = false
    const timer = this.#host.timers.set(idleMs, () => socket.destroy())
    socket.onClose(() => {
      timer.cancel()
      this.#open.delete(socket)
    })
    socket.onData((chunk) => {
      if (isAnswered) return
      head += chunk.toString('latin1')
      const end = head.indexOf('\r\n\r\n')
      if (end < 0 && head.length <= headSizeMax) return
      isAnswered = true
      if (end < 0) this.#send(socket, plain('431 Request Header Fields Too Large', "The request's headers are too large.\n"))
      else void this.#respond(socket, head.slice(0, end))
    })
  }
  async #respond(socket: Connection, head: string): Promise<void> {
    const [method, target = '', protocol] = head.split('\r\n', 1)[0].split(' ')
    if (!protocol?.startsWith('HTTP/1.')) return this.#send(socket, plain('400 Bad Request', 'This port supports HTTP/1.1.\n'))
    const refusal = this.#guard.refusal(method, headersOf(head), socket)
    if (refusal !== undefined) return this.#send(socket, plain('403 Forbidden', `${refusal}\n`), method === 'HEAD')
    if (method !== 'GET' && method !== 'HEAD')
      return this.#send(socket, plain('405 Method Not Allowed', 'Only GET and HEAD are supported.\n'))
    const [path, query = ''] = target.split('?', 2)
    let answer: HttpAnswer
    try {
      answer = await this.#answer(path, new URLSearchParams(query))
    } catch (error) {
      answer = plain('500 Internal Server Error', `${(error as Error).message}\n`)
    }
    this.#send(socket, answer, method === 'HEAD')
  }
  #send(socket: Connection, { status = '200 OK', type, body }: HttpAnswer, isHead = false): void {
    const head = `HTTP/1.1 ${status}\r\nContent-Type: ${type}\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n`
    socket.write([Buffer.from(isHead ? head : head + body)])
    socket.end()
  }
}
