/** An HTTP proxy on loopback that answers in place of its server on demand. */
import { createServer, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'

/** `page` is an HTML page with status 200. With `lost`, the server handles the request, and the client receives 502. */
export type Trouble = 408 | 429 | 500 | 503 | 'page' | 'lost'

export class FaultyProxy {
  trouble: Trouble | undefined
  /** The number of requests that met a trouble. */
  troubled = 0
  readonly #server: Server

  constructor(port: number) {
    this.#server = createServer((incoming, response) => {
      const { trouble } = this
      const answer = (status: number): void =>
        void response.writeHead(status, { 'content-type': 'text/html' }).end(`<html><body><h1>${status}</h1></body></html>`)
      if (trouble !== undefined) this.troubled++
      if (trouble !== undefined && trouble !== 'lost')
        return void incoming.resume().on('end', () => answer(trouble === 'page' ? 200 : trouble))
      const { method, url: path, headers } = incoming
      const outgoing = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (answered) => {
        answered.on('error', () => response.destroy())
        if (trouble === 'lost') answered.resume().on('end', () => answer(502))
        else answered.pipe(response.writeHead(answered.statusCode!, answered.headers))
      })
      outgoing.on('error', () => (response.headersSent ? response.destroy() : answer(502)))
      incoming.on('error', () => outgoing.destroy()).pipe(outgoing)
    })
  }
  /** Resolves with its URL. */
  async listen(): Promise<string> {
    await new Promise<void>((done) => this.#server.listen(0, '127.0.0.1', done))
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }
  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
