/** The parts of a search server that the pipeline and its audit need. It can be down or overloaded. */
import { createServer, type Server } from 'node:http'
import { freePort } from '../../free-port.ts'

interface Document {
  readonly index: string
  readonly id: string
  readonly source: Record<string, unknown>
}

export class Store {
  /** The documents by index and id. */
  readonly documents = new Map<string, Document>()
  /** The number of times that each document was sent. */
  readonly writes = new Map<string, number>()
  /** The responses to the next bulk requests, in order: a status, or undefined to close the connection. */
  troubles: (number | 'break')[] = []
  #server: Server | undefined
  #port = 0
  #ids = 0

  get url(): string {
    return `http://127.0.0.1:${this.#port}`
  }
  async start(): Promise<void> {
    this.#server = createServer((request, response) => {
      const chunks: Buffer[] = []
      request.on('data', (chunk: Buffer) => chunks.push(chunk))
      request.on('end', () => {
        const isBulk = request.url!.startsWith('/_bulk')
        const trouble = isBulk ? this.troubles.shift() : undefined
        if (trouble === 'break') return void request.socket.destroy()
        const body = Buffer.concat(chunks).toString()
        response.writeHead(trouble ?? 200, { 'content-type': 'application/json' })
        response.end(trouble === undefined ? JSON.stringify(isBulk ? this.#bulk(body) : this.#search(body)) : '{"error":"busy"}')
      })
    })
    // It listens there again later. No outgoing connection may take the port meanwhile.
    if (this.#port === 0) this.#port = await freePort()
    await new Promise<void>((done, fail) => this.#server!.once('error', fail).listen(this.#port, '127.0.0.1', done))
  }
  async stop(): Promise<void> {
    const server = this.#server
    if (!server) return
    server.closeAllConnections()
    await new Promise((done) => server.close(done))
  }
  #bulk(body: string): object {
    const lines = body.trim().split('\n')
    const items: object[] = []
    for (let at = 0; at < lines.length; at += 2) {
      const [[action, about]] = Object.entries(JSON.parse(lines[at]) as Record<string, { _index: string; _id?: string }>)
      const id = about._id ?? `auto-${this.#ids++}`
      const source = JSON.parse(lines[at + 1]) as Record<string, unknown>
      const isRefused = source['message'] === 'refuse me'
      if (!isRefused) this.documents.set(`${about._index}/${id}`, { index: about._index, id, source })
      this.writes.set(id, (this.writes.get(id) ?? 0) + 1)
      items.push({ [action]: isRefused ? { status: 400, error: { type: 'mapper_parsing_exception', reason: 'no' } } : { status: 201 } })
    }
    return { errors: items.some((item) => JSON.stringify(item).includes('error')), items }
  }
  /** Finds documents only by their ids. */
  #search(body: string): object {
    const wanted = new Set(body === '' ? [] : (JSON.parse(body) as { query?: { ids?: { values: string[] } } }).query?.ids?.values)
    return { hits: { hits: [...this.documents.values()].flatMap(({ id }) => (wanted.has(id) ? [{ _id: id }] : [])) } }
  }
}
