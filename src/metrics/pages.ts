/** Pages that can only be read, over HTTP: the AdminServer and the metrics. */
import type { Host, ListenerTls } from '../host/host.ts'
import type { HttpReply, HttpServer } from '../host/http.ts'

/** Bodies are ignored. */
const bodyBytesMax = 1024 * 1024

export const page = (type: string, body: string, status = 200): HttpReply => ({ status, headers: { 'Content-Type': type }, body })
export const plainPage = (status: number, line: string): HttpReply => page('text/plain', `${line}\n`, status)

/** With `tls`, it is HTTPS. Requests of foreign web pages are refused; with `changesOnGet`, their links are, too. */
export function servePages(
  { httpListener, logger }: Host,
  { address, port, tls, changesOnGet }: { address: string; port: number; tls?: ListenerTls | undefined; changesOnGet?: boolean },
  answer: (path: string, query: URLSearchParams) => Promise<HttpReply>,
): Promise<HttpServer> {
  const host = address === '0.0.0.0' ? undefined : address
  const browsers = { changesOnGet, logger }
  return httpListener.listen({ host, port, bodyBytesMax, tls, browsers, isSidePort: true }, ({ method, target }) => {
    if (method !== 'GET' && method !== 'HEAD') return plainPage(405, 'Only GET and HEAD are supported.')
    const [path, query = ''] = target.split('?', 2)
    return answer(path, new URLSearchParams(query)).catch((error: Error) => plainPage(500, error.message))
  })
}

/** `text` returns what Prometheus reads at `/metrics`. */
export const serveMetrics = (host: Host, at: { address: string; port: number }, text: (query: URLSearchParams) => Promise<string>) =>
  servePages(host, at, async (path, query) =>
    path === '/metrics' ? page('text/plain; version=0.0.4; charset=utf-8', await text(query)) : plainPage(404, 'Metrics are at /metrics.'),
  )
