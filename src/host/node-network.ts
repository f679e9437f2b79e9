/** TCP connections and names on Node. */
import { writeSync } from 'node:fs'
import { createServer, Socket, type Server } from 'node:net'
import { hostname } from 'node:os'
import { TLSSocket } from 'node:tls'
import type { Connection, FileRange, ListenerSocket, Network } from './host.ts'
import { firstRoom, readingDirectly, readingInto, takenOver, type DirectReads } from './node-direct-reads.ts'
import { addressesOf, nameOf } from './node-names.ts'
import { RangeWrites } from './node-range-writes.ts'
import { connectSecurely, secureServer, undecidedServer } from './node-tls.ts'
import { TlsWrites } from './node-tls-writes.ts'
import { clock, timers } from './node-time.ts'
import { Polling } from './polling.ts'

/** Measured: up to this size, copying the pieces into one buffer costs less than writing them one by one. */
const joinedMax = 16 * 1024
const handleOf = (socket: Socket) => (socket as unknown as { _handle?: { fd?: number; writeQueueSize?: number } | null })._handle
const descriptorOf = (socket: Socket): number => handleOf(socket)?.fd ?? -1

class NodeConnection implements Connection {
  readonly remoteAddress: string
  readonly remotePort: number
  readonly localAddress: string
  readonly localPort: number
  readonly writeWithRanges: Connection['writeWithRanges']
  readonly #socket: Socket
  readonly #reads: DirectReads | undefined
  readonly #tlsWrites: TlsWrites | undefined
  /** Set by the first write with a range. */
  #rangeWrites: RangeWrites | undefined
  #drained: (() => void) | undefined
  readonly #polling: Polling | undefined
  /** −1 with TLS and on Windows. Valid only while the socket is writable: its number is given to another file after the close. */
  readonly #descriptor: number = -1
  constructor(socket: Socket, reads?: DirectReads, polling?: Polling) {
    this.#socket = socket
    if (socket instanceof TLSSocket) this.#tlsWrites = new TlsWrites(socket)
    else this.#descriptor = descriptorOf(socket)
    if (this.#descriptor >= 0) this.writeWithRanges = (pieces, sent) => this.#writeWithRanges(pieces, sent)
    this.#polling = polling
    this.#reads = reads
    this.remoteAddress = plainAddress(socket.remoteAddress ?? '')
    this.remotePort = socket.remotePort ?? 0
    this.localAddress = plainAddress(socket.localAddress ?? '')
    this.localPort = socket.localPort ?? 0
    socket.setNoDelay(true)
  }
  get certificate(): Buffer | undefined {
    return this.#socket instanceof TLSSocket ? this.#socket.getPeerCertificate()?.raw : undefined
  }
  get bufferedSize(): number {
    return this.#tlsWrites?.bufferedSize ?? this.#socket.writableLength + (this.#rangeWrites?.waitingSize ?? 0)
  }
  get sendingMark(): number {
    return this.bufferedSize + (handleOf(this.#socket)?.writeQueueSize ?? 0)
  }
  onData(take: (chunk: Buffer) => void, room?: () => Uint8Array): void {
    const handler = (chunk: Buffer): void => {
      this.#polling?.received(this, chunk.length)
      take(chunk)
    }
    if (!this.#reads) {
      this.#socket.on('data', handler)
      return
    }
    const { early } = this.#reads
    this.#reads.early = undefined
    this.#reads.handler = handler
    if (room) this.#reads.room = room
    // As with a stream, the owner may finish its work first.
    if (early) queueMicrotask(() => early.forEach((chunk) => this.#socket.destroyed || handler(chunk)))
  }
  onClose(handler: (error: Error | undefined) => void): void {
    const socket = this.#socket
    let error: Error | undefined
    socket.on('error', (cause) => (error = cause))
    const closed = (): void => handler(error ?? socket.errored ?? undefined)
    // A server that refuses the client's certificate closes the connection right after the client has opened it.
    if (socket.closed) queueMicrotask(closed)
    else socket.once('close', closed)
  }
  onDrain(handler: () => void): void {
    if (this.#tlsWrites) return this.#tlsWrites.onDrain(handler)
    this.#drained = handler
    this.#socket.on('drain', () => this.#rangeWrites?.isBusy || handler())
  }
  write(pieces: readonly Uint8Array[], sent?: () => void): boolean {
    const socket = this.#socket
    if (socket.destroyed) {
      sent?.()
      return true
    }
    if (this.#rangeWrites?.isBusy) return this.#rangeWrites.write(pieces, sent)
    const room = this.#tlsWrites ? this.#tlsWrites.write(pieces, sent) : this.#writePlain(pieces, sent)
    if (room) this.#polling?.responded(this)
    return room
  }
  #writeWithRanges(pieces: readonly (Uint8Array | FileRange)[], sent: (() => void) | undefined): boolean {
    if (this.#socket.destroyed) return this.write([], sent)
    this.#rangeWrites ??= new RangeWrites(this.#socket, this.#descriptor, () => this.#drained?.())
    return this.#rangeWrites.write(pieces, sent)
  }
  #writePlain(pieces: readonly Uint8Array[], sent: (() => void) | undefined): boolean {
    const socket = this.#socket
    let size = 0
    for (const piece of pieces) size += piece.length
    if (size <= joinedMax) {
      const bytes = pieces.length === 1 ? pieces[0] : Buffer.concat(pieces, size)
      const written = sent ? 0 : this.#writeAtOnce(bytes)
      return written === 0 ? socket.write(bytes, sent) : written === size || socket.write(bytes.subarray(written))
    }
    socket.cork()
    let room = true
    // Pieces are sent in order, so the callback of the last one covers all of them.
    for (let index = 0; index < pieces.length; index++) room = socket.write(pieces[index], index === pieces.length - 1 ? sent : undefined)
    socket.uncork()
    return room
  }
  /** Passes the bytes to the kernel without Node's stream, which is 5 to 10 % of a small request. Returns how many it has taken. */
  #writeAtOnce(bytes: Uint8Array): number {
    if (this.#descriptor < 0 || !this.#socket.writable || this.#socket.writableLength > 0) return 0
    try {
      return writeSync(this.#descriptor, bytes, 0, bytes.length)
    } catch {
      // The stream waits until the kernel's buffer has space, or reports that the connection is broken.
      return 0
    }
  }
  pause(): void {
    this.#socket.pause()
  }
  resume(): void {
    this.#socket.resume()
  }
  end(): void {
    if (this.#tlsWrites) this.#tlsWrites.end()
    else if (this.#rangeWrites?.isBusy) this.#rangeWrites.end()
    else this.#socket.end()
  }
  destroy(): void {
    this.#socket.destroy()
  }
}
/** A socket of both address families shows 127.0.0.1 as ::ffff:127.0.0.1. */
const plainAddress = (address: string): string => (address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address)

export const nodeNetwork: Network = {
  async listen({ host, port, backlog = 511, givesRoom = false, tls }, accept): Promise<ListenerSocket> {
    const polling = new Polling(clock, timers)
    const accepted = (socket: Socket, reads?: DirectReads): void => accept(new NodeConnection(socket, reads, polling))
    const secure =
      tls &&
      secureServer(tls, (socket) => {
        accepted(socket, givesRoom ? readingDirectly(socket, { handler: undefined, room: firstRoom }) : undefined)
      })
    const undecided = secure && tls.isOptional ? undecidedServer(secure.server, accepted) : undefined
    const server: Server =
      undecided?.server ??
      secure?.server ??
      createServer({ allowHalfOpen: false, pauseOnConnect: givesRoom }, (plain) => {
        const reads: DirectReads = { handler: undefined, room: firstRoom }
        const direct = givesRoom ? takenOver(plain, reads) : undefined
        const socket = direct ?? plain
        // Without this handler, a reset before the owner sets its own would end the process.
        socket.on('error', () => {})
        accepted(socket, direct && reads)
      })
    // Java's clients try only the IPv4 address of a name that has both kinds, as localhost often does.
    const address = host ? (await addressesOf(host))[0] : undefined
    await new Promise<void>((done, failed) => {
      server.once('error', failed)
      server.listen({ host: address, port, backlog }, () => {
        server.off('error', failed)
        done()
      })
    })
    const bound = server.address()
    return {
      host: host ?? '',
      port: typeof bound === 'object' && bound ? bound.port : port,
      close: () =>
        new Promise((done) => {
          server.close(() => done())
          undecided?.dropUndecided()
          secure?.dropUnfinished()
        }),
      ...(secure && { renewTls: secure.renew }),
    }
  },
  connect({ host, port, timeoutMs = 10_000, room, tls }) {
    const reads: DirectReads | undefined = room && { handler: undefined, room }
    if (tls)
      return connectSecurely({ host, port, timeoutMs, ...(reads && readingInto(reads)) }, tls).then(
        (socket) => new NodeConnection(socket, reads),
      )
    return new Promise((done, failed) => {
      const socket = new Socket((reads ? readingInto(reads) : {}) as ConstructorParameters<typeof Socket>[0])
      const timer = setTimeout(() => {
        socket.destroy()
        failed(Object.assign(new Error(`${host}:${port} did not answer within ${timeoutMs} ms`), { code: 'ETIMEDOUT' }))
      }, timeoutMs)
      socket.once('error', (error) => {
        clearTimeout(timer)
        failed(error)
      })
      socket.connect({ host, port }, () => {
        clearTimeout(timer)
        done(new NodeConnection(socket, reads))
      })
    })
  },
  resolve: addressesOf,
  nameOf,
  hostName: () => hostname(),
  allowedHosts: () => (process.env.OTTLA_ALLOWED_HOSTS ?? '').split(/[\s,]+/).filter((name) => name !== ''),
}
