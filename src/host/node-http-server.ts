/** `HttpListener` on Node. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Duplex } from 'node:stream'
import { BrowserGuard } from './browser-guard.ts'
import type { HttpCall, HttpListener, HttpReply } from './http.ts'
import { addressesOf } from './node-names.ts'
import { nodeNetwork } from './node-network.ts'
import { clock } from './node-time.ts'
import { secureServer, undecidedServer } from './node-tls.ts'

/** Clients keep connections open between two batches of log lines. */
const idleMsMax = 120_000
const sideConnectionMsMax = 30_000

const largeBytes = 8 * 1024 * 1024

/** Large bodies that are in memory at the same time. */
class LargeBodies {
  readonly #bytesMax: number
  #bytes = 0
  readonly #waiting: { size: number; start: () => void }[] = []
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }
  async enter(size: number): Promise<void> {
    if (this.#waiting.length > 0 || !this.#fits(size)) await new Promise<void>((start) => this.#waiting.push({ size, start }))
    else this.#bytes += size
  }
  leave(size: number): void {
    this.#bytes -= size
    while (this.#waiting.length > 0 && this.#fits(this.#waiting[0].size)) {
      const next = this.#waiting.shift()!
      this.#bytes += next.size
      next.start()
    }
  }
  /** One alone always fits. */
  #fits(size: number): boolean {
    return this.#bytes === 0 || this.#bytes + size <= this.#bytesMax
  }
}

/** Reads the whole body. Undefined if it is too large. */
async function bodyOf(message: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  if (Number(message.headers['content-length'] ?? 0) > bytesMax) return undefined
  const chunks: Buffer[] = []
  let size = 0
  // Pausing must not close the connection: the client receives its response on it.
  for await (const chunk of message.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > bytesMax) return undefined
    chunks.push(chunk)
  }
  return chunks.length === 1 ? chunks[0] : Buffer.concat(chunks, size)
}

/**
 * Java's clients may ask for `_nodes/plugins`, without a slash at the front, and Java's servers answer. Node's parser gives up there: this
 * passes the corrected request to a new parser on the same connection, which closes after its answer.
 */
function answerWithoutSlash(server: Server, packet: Buffer, socket: Duplex): boolean {
  const [line, method, target] = /^([A-Z]+) ([A-Za-z_][^ ]*) HTTP\/1\.1\r\n/.exec(packet.toString('latin1', 0, 8192)) ?? []
  if (line === undefined) return false
  for (const event of ['data', 'end', 'error', 'close', 'timeout', 'drain']) socket.removeAllListeners(event)
  const connection = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
    destroy: (error, done) => {
      socket.destroy()
      done(error)
    },
  })
  socket.on('data', (chunk: Buffer) => {
    if (!connection.push(chunk)) socket.pause()
  })
  socket.on('end', () => connection.push(null))
  socket.on('error', () => connection.destroy())
  socket.on('close', () => connection.destroy())
  connection.push(Buffer.concat([Buffer.from(`${method} /${target} HTTP/1.1\r\nConnection: close\r\n`), packet.subarray(line.length)]))
  server.emit('connection', connection)
  return true
}

export function nodeHttpListener(): HttpListener {
  return {
    listen: async ({ host, port, bodyBytesMax, largeBodiesBytesMax = Infinity, tls, browsers, isSidePort = false }, answer) => {
      const guard = new BrowserGuard(clock, nodeNetwork, host, browsers)
      const largeBodies = new LargeBodies(largeBodiesBytesMax)
      let isClosing = false
      const handle = async (message: IncomingMessage, response: ServerResponse): Promise<void> => {
        const refusal = guard.refusal(message.method ?? 'GET', message.headers as HttpCall['headers'], message.socket)
        if (refusal !== undefined) {
          const headers = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff', 'connection': 'close' }
          return void response.writeHead(403, headers).end(`${refusal}\n`)
        }
        const size = Math.min(Number(message.headers['content-length'] ?? 0), bodyBytesMax)
        if (size < largeBytes) return respond(message, response)
        await largeBodies.enter(size)
        try {
          await respond(message, response)
        } finally {
          largeBodies.leave(size)
        }
      }
      const respond = async (message: IncomingMessage, response: ServerResponse): Promise<void> => {
        const body = await bodyOf(message, bodyBytesMax)
        if (body === undefined) {
          response.writeHead(413, { 'content-length': '0', 'connection': 'close' }).end(() => message.destroy())
          return
        }
        const call: HttpCall = {
          method: message.method ?? 'GET',
          target: message.url ?? '/',
          headers: message.headers as HttpCall['headers'],
          httpVersion: message.httpVersion,
          remoteAddress: (message.socket.remoteAddress ?? '').replace(/^::ffff:(?=\d+\.)/, ''),
          body,
        }
        const reply: HttpReply = await answer(call)
        const length = typeof reply.body === 'string' ? Buffer.byteLength(reply.body) : reply.body.length
        const ending = (isClosing || isSidePort) && { connection: 'close' }
        response.writeHead(reply.status, { ...reply.headers, ...ending, 'content-length': String(length) })
        response.end(message.method === 'HEAD' ? undefined : reply.body)
      }
      const handler = (message: IncomingMessage, response: ServerResponse): void => {
        // A client that hangs up in the middle of a request receives no response.
        handle(message, response).catch(() => response.destroy())
      }
      const server = createServer({ keepAliveTimeout: idleMsMax, requestTimeout: 0, requireHostHeader: !isSidePort }, handler)
      if (isSidePort)
        server.on('connection', (socket: Duplex) => {
          const timer = setTimeout(() => socket.destroy(), sideConnectionMsMax)
          socket.once('close', () => clearTimeout(timer))
        })
      server.on('clientError', (error: NodeJS.ErrnoException & { rawPacket?: Buffer }, socket) => {
        if (error.code === 'HPE_INVALID_URL' && error.rawPacket && answerWithoutSlash(server, error.rawPacket, socket)) return
        const status = isSidePort && error.code === 'HPE_HEADER_OVERFLOW' ? '431 Request Header Fields Too Large' : '400 Bad Request'
        if (socket.writable && error.code !== 'ECONNRESET') socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`)
        else socket.destroy()
      })
      const accept = (socket: Duplex): void => void server.emit('connection', socket)
      const secure = tls && secureServer(tls, accept)
      const undecided = secure && tls.isOptional ? undecidedServer(secure.server, accept) : undefined
      // Node only ends slow and idle connections of a server that listens, and with TLS another one does.
      if (secure) server.emit('listening')
      const listening = undecided?.server ?? secure?.server ?? server
      const address = isSidePort && host ? (await addressesOf(host))[0] : host
      await new Promise<void>((done, fail) => {
        listening.once('error', fail)
        listening.listen({ port, host: address }, () => {
          listening.off('error', fail)
          done()
        })
      })
      const bound = listening.address() as AddressInfo
      return {
        host: bound.address,
        port: bound.port,
        close: () =>
          new Promise<void>((done) => {
            isClosing = true
            listening.close(() => done())
            undecided?.dropUndecided()
            secure?.dropUnfinished()
            if (isSidePort) server.closeAllConnections()
            if (secure) server.close()
            else server.closeIdleConnections()
          }),
      }
    },
  }
}
