/**
 * The driver of one session. It connects to a server, matches replies to requests in order and sends pings. After a lost connection it
 * reconnects with the same session, its credentials and its watches.
 */
import { hex } from '../../wire/int64.ts'
import { MalformedError, Reader } from '../../wire/reader.ts'
import { Writer } from '../../wire/writer.ts'
import type { Connection, Host, Logger, Timer } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { AuthenticationError, type SaslClient } from '../../security/sasl.ts'
import { encodeConnectRequest, readConnectResponse } from '../protocol/connect.ts'
import { errorCode as errorCodes } from '../protocol/errors.ts'
import { op, xid as xids } from '../protocol/op-codes.ts'
import { AuthPacket, GetSASLRequest, SetSASLResponse, SetWatches, SetWatches2, WatcherEvent } from '../protocol/records.ts'
import { nameOf, RequestTooLargeError, ZooKeeperError } from './errors.ts'
import { FrameReader } from './frame-reader.ts'
import { parseConnectString, withoutChroot, type ServerAddress } from './paths.ts'
import { Backlog } from '../protocol/backlog.ts'
import { eventTypeOf, WatchRegistry, type Watcher, type WatchEvent } from './watches.ts'

export type SessionState = 'connecting' | 'connected' | 'readOnly' | 'closed' | 'expired' | 'authFailed'
export type SessionEvent = 'connected' | 'readOnly' | 'disconnected' | 'expired' | 'authFailed' | 'closed'

export interface SessionOptions {
  /** `host:port,host:port/chroot` */
  readonly connect: string
  readonly sessionTimeoutMs: number
  /**
   * How long one attempt at one server may take. Default: 4 s, doubled after each attempt without an answer, and at most the session
   * timeout divided by the number of servers. An Apache server that is starting may accept a connection and never answer on it.
   */
  readonly attemptTimeoutMs?: number
  readonly auth?: readonly Credentials[]
  /** TLS, and a login that precedes all requests. */
  readonly security?: ClientSecurity
  /** Whether to accept a server that is read-only because it has no quorum. */
  readonly readOnly?: boolean
  /** An existing session to take over. */
  readonly session?: { readonly id: bigint; readonly password: Uint8Array }
  /** Largest reply in bytes; a larger one ends the connection. Default: 4 MiB, as in Kafka. */
  readonly frameSizeMax?: number
  /** Largest request in bytes: the servers' jute.maxbuffer. A larger one is not sent; it would end the connection. Default: no limit. */
  readonly requestSizeMax?: number
  /** Most requests that are sent and unanswered. Default: 1,000, where a server stops reading (globalOutstandingLimit). */
  readonly inFlightMax?: number
  /** Most requests that wait to be sent; further ones fail at once. Default: 100,000. */
  readonly queueMax?: number
}
export interface Credentials {
  readonly scheme: string
  readonly auth: Uint8Array | string
}

/** One request. `replied` is called in the order of the replies, before any later reply or event is delivered. */
interface SessionRequest {
  readonly op: number
  readonly what: string
  readonly path: string | undefined
  write(writer: Writer): void
  replied(errorCode: number, reader: Reader): void
  failed(error: Error): void
}

interface SentCredentials {
  readonly packet: { readonly scheme: string; readonly auth: Uint8Array }
  settle?: (error: Error | undefined) => void
}

const xidMax = 0x7fff_ffff
/** No request has this xid. */
const loginXid = 0
/** Delay between attempts: doubles from `min` to `max`, with a random half. */
const backoffMs = { min: 20, max: 1_000 } as const
/** Longest first attempt: see `attemptTimeoutMs`. */
const firstAttemptMsMax = 4_000
const probeMs = { min: 100, max: 60_000 } as const
const pingIntervalMsMax = 10_000

export class Session {
  readonly watches = new WatchRegistry()
  readonly chroot: string
  readonly #host: Host
  readonly #log: Logger
  readonly #options: SessionOptions
  readonly #servers: ServerAddress[]
  readonly #listeners = new Set<(event: SessionEvent) => void>()
  readonly #queue = new Backlog<SessionRequest>()
  readonly #pending = new Backlog<{ xid: number; request: SessionRequest }>()
  readonly #credentials: SentCredentials[] = []
  #credentialsSent: SentCredentials[] = []
  #state: SessionState = 'connecting'
  #id: bigint
  #password: Buffer
  /** Whether a quorum knows the session. One that only a read-only server knows ends with its connection. */
  #knownToQuorum: boolean
  #timeoutMs: number
  #lastZxid = 0n
  #nextServer = 0
  #server: ServerAddress | undefined
  #connection: Connection | undefined
  #lostReason = ''
  #full = false
  #flushing = false
  #xid = 0
  #sentAt = 0
  #receivedAt = 0
  #ticking: Timer | undefined
  #wake: (() => void) | undefined
  #probeMs: number = probeMs.min
  /** Consecutive attempts without an answer from the server. */
  #unanswered = 0

  constructor(host: Host, options: SessionOptions) {
    const { servers, chroot } = parseConnectString(options.connect)
    if (!(options.sessionTimeoutMs > 0)) throw new RangeError(`the session timeout is ${options.sessionTimeoutMs} ms; it must be positive`)
    this.#host = host
    this.#log = host.logger.named('zookeeper.client')
    this.#options = options
    this.#servers = shuffled(servers, (below) => host.random.below(below))
    this.chroot = chroot
    this.#id = options.session?.id ?? 0n
    this.#password = Buffer.from(options.session?.password ?? Buffer.alloc(16))
    this.#knownToQuorum = options.session !== undefined
    this.#timeoutMs = options.sessionTimeoutMs
    for (const { scheme, auth } of options.auth ?? [])
      this.#credentials.push({ packet: { scheme, auth: typeof auth === 'string' ? Buffer.from(auth) : auth } })
    void this.#run()
  }

  get state(): SessionState {
    return this.#state
  }
  get id(): bigint {
    return this.#id
  }
  get password(): Buffer {
    return this.#password
  }
  /** The requested timeout until the client is connected, then the negotiated one. */
  get timeoutMs(): number {
    return this.#timeoutMs
  }
  get server(): ServerAddress | undefined {
    return this.#connection && this.#server
  }
  get lastZxid(): bigint {
    return this.#lastZxid
  }
  /** Why the last attempt or connection ended, for error messages. */
  get lostReason(): string {
    return this.#lostReason
  }
  get live(): boolean {
    return this.#state === 'connected' || this.#state === 'readOnly'
  }
  get ended(): boolean {
    return this.#state === 'closed' || this.#state === 'expired' || this.#state === 'authFailed'
  }
  onState(listener: (event: SessionEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  submit(request: SessionRequest): void {
    if (this.ended) return request.failed(this.#endError(request))
    if (this.#queue.length >= (this.#options.queueMax ?? 100_000)) {
      return request.failed(
        new ZooKeeperError(
          errorCodes.systemError,
          `${request.what}: ${this.#queue.length} requests already wait to be sent to ZooKeeper; send fewer at once`,
          request.path,
        ),
      )
    }
    this.#queue.push(request)
    this.#flushSoon()
  }

  /** Sends credentials, and again after every reconnect. If the server refuses them, rejects and ends the session. */
  addAuth(scheme: string, auth: Uint8Array): Promise<void> {
    return new Promise((done, failed) => {
      const credentials = { packet: { scheme, auth }, settle: (error: Error | undefined) => (error ? failed(error) : done()) }
      if (this.ended) return credentials.settle(this.#endError({ what: 'addAuth', path: undefined }))
      this.#credentials.push(credentials)
      if (this.live) this.#sendAuth(credentials)
    })
  }

  /** Ends the session on the server. Without a connection, the session stays there until it expires. */
  async close(waitMs: number): Promise<void> {
    if (this.ended) return
    if (this.live) {
      await new Promise<void>((done) => {
        const timer = this.#host.timers.set(waitMs, done)
        const settle = (): void => {
          timer.cancel()
          done()
        }
        this.submit({ op: op.closeSession, what: 'close', path: undefined, write() {}, replied: settle, failed: settle })
      })
    }
    this.#end('closed')
  }
  abandon(): void {
    this.#end('closed')
  }

  async #run(): Promise<void> {
    let delayMs: number = backoffMs.min
    while (!this.ended) {
      const before = this.#connection
      if (before === undefined) {
        const connected = await this.#attempt()
        if (this.ended) return
        if (connected) delayMs = backoffMs.min
        else {
          this.#failAll()
          await this.#pause(delayMs / 2 + this.#host.random.below(Math.ceil(delayMs / 2) + 1))
          delayMs = Math.min(delayMs * 2, backoffMs.max)
        }
      } else await this.#pause(undefined)
    }
  }
  /** Waits until `#wake` is called, at most `ms`. The timer keeps the process alive while the session looks for a server. */
  #pause(ms: number | undefined): Promise<void> {
    return new Promise((done) => {
      const wake = (): void => {
        if (this.#wake === wake) this.#wake = undefined
        done()
      }
      this.#wake = wake
      if (ms !== undefined) void this.#host.timers.sleep(ms).then(wake)
    })
  }

  /** Tries the next server. Resolves with true once the session is established there. */
  async #attempt(): Promise<boolean> {
    const server = this.#servers[this.#nextServer++ % this.#servers.length]
    const share = Math.floor(this.#timeoutMs / this.#servers.length)
    const timeoutMs = Math.max(this.#options.attemptTimeoutMs ?? Math.min(share, firstAttemptMsMax * 2 ** this.#unanswered), 100)
    let connection: Connection
    try {
      const tls = this.#options.security?.tls
      connection = await this.#host.network.connect({ host: server.host, port: server.port, timeoutMs, ...(tls && { tls }) })
    } catch (error) {
      this.#lostReason = `${server.host}:${server.port}: ${(error as Error).message || (error as NodeJS.ErrnoException).code}`
      return false
    }
    if (this.ended) {
      connection.destroy()
      return false
    }
    return new Promise((settle) => {
      let open = false
      let login: Login | undefined
      const opened = (greeting: Buffer): void => {
        timer.cancel()
        open = this.#connected(greeting, server, connection)
        settle(open)
        if (!open) connection.destroy()
      }
      const frames = new FrameReader(this.#options.frameSizeMax ?? 4 * 1024 * 1024)
      const timer = this.#host.timers.set(timeoutMs, () => {
        this.#unanswered++
        this.#lostReason = `${server.host}:${server.port} accepted the connection and did not answer within ${timeoutMs} ms`
        connection.destroy()
      })
      connection.onData((chunk) => {
        try {
          for (const frame of frames.push(chunk)) {
            if (this.ended) return
            if (open) this.#received(frame)
            else if (login) login.received(frame)
            else if (this.#options.security?.login && readConnectResponse(new Reader(frame)).timeOut > 0)
              login = new Login(this.#options.security.login(), {
                send: (token) => connection.write(framed(loginXid, op.sasl, (writer) => GetSASLRequest.write(writer, { token }))),
                done: () => {
                  if (!this.ended) opened(frame)
                },
                failed: (reason) => {
                  this.#lostReason = `${server.host}:${server.port}: ${reason}`
                  this.#log.warn('the login at ZooKeeper failed', { server: `${server.host}:${server.port}`, because: reason })
                  timer.cancel()
                  connection.destroy()
                  this.#end('authFailed')
                },
              })
            else opened(frame)
          }
        } catch (error) {
          if (!(error instanceof MalformedError)) throw error
          this.#lostReason = `${server.host}:${server.port} sent bytes that are not ZooKeeper's protocol: ${error.message}`
          this.#log.warn('connection dropped', { server: `${server.host}:${server.port}`, reason: this.#lostReason })
          connection.destroy()
        }
      })
      connection.onDrain(() => {
        this.#full = false
        this.#flushSoon()
      })
      connection.onClose((error) => {
        timer.cancel()
        if (error) this.#lostReason = `${server.host}:${server.port}: ${error.message}`
        else if (!open && !this.#lostReason.startsWith(`${server.host}:${server.port}`))
          this.#lostReason = `${server.host}:${server.port} closed the connection before the session was established`
        if (open) this.#lost(connection)
        settle(false)
      })
      this.#lostReason = ''
      const id = this.#knownToQuorum ? this.#id : 0n
      const writer = new Writer()
      writer.int32(0)
      writer.raw(
        encodeConnectRequest({
          protocolVersion: 0,
          lastZxidSeen: this.#lastZxid,
          timeOut: this.#options.sessionTimeoutMs,
          sessionId: id,
          passwd: id === 0n ? Buffer.alloc(16) : this.#password,
          readOnly: this.#options.readOnly ?? false,
        }),
      )
      connection.write(writer.finishFrame())
    })
  }

  /** Reads the server's answer to the handshake. Returns true if the session is established. */
  #connected(frame: Buffer, server: ServerAddress, connection: Connection): boolean {
    const reader = new Reader(frame)
    const { timeOut, sessionId, passwd, readOnly = false } = readConnectResponse(reader)
    if (timeOut <= 0) {
      this.#log.info('session expired', { session: hex(this.#id), server: `${server.host}:${server.port}` })
      this.#end('expired')
      return false
    }
    const before = this.#knownToQuorum && this.#id === sessionId
    this.#id = sessionId
    this.#password = passwd ?? Buffer.alloc(16)
    this.#timeoutMs = timeOut
    this.#knownToQuorum ||= !readOnly
    this.#server = server
    this.#connection = connection
    this.#full = false
    this.#sentAt = this.#receivedAt = this.#host.clock.monotonic()
    this.#unanswered = 0
    this.#state = readOnly ? 'readOnly' : 'connected'
    this.#log.debug('session established', {
      session: hex(sessionId),
      server: `${server.host}:${server.port}`,
      timeoutMs: timeOut,
      before,
    })
    const tickMs = Math.max(Math.floor(timeOut / 12), 5)
    this.#ticking = this.#host.timers.every(tickMs, () => this.#tick(connection, tickMs))
    for (const credentials of this.#credentials) this.#sendAuth(credentials)
    this.#setWatchesAgain()
    this.#emit(readOnly ? 'readOnly' : 'connected')
    if (readOnly && this.#servers.length > 1) void this.#findWritable(connection)
    this.#flushSoon()
    return true
  }

  #setWatchesAgain(): void {
    for (const { data, exists, child, persistent, persistentRecursive } of this.watches.batches()) {
      const old = { relativeZxid: this.#lastZxid, dataWatches: data, existWatches: exists, childWatches: child }
      const lasting = persistent.length + persistentRecursive.length > 0
      this.#send(xids.setWatches, lasting ? op.setWatches2 : op.setWatches, (writer) => {
        if (lasting) SetWatches2.write(writer, { ...old, persistentWatches: persistent, persistentRecursiveWatches: persistentRecursive })
        else SetWatches.write(writer, old)
      })
    }
  }
  #sendAuth(credentials: SentCredentials): void {
    this.#credentialsSent.push(credentials)
    this.#send(xids.auth, op.auth, (writer) => AuthPacket.write(writer, { type: 0, ...credentials.packet }))
  }
  #send(xid: number, type: number, body: (writer: Writer) => void): void {
    this.#connection?.write(framed(xid, type, body))
    this.#sentAt = this.#host.clock.monotonic()
  }

  #flushSoon(): void {
    if (this.#flushing || !this.live) return
    this.#flushing = true
    queueMicrotask(() => {
      this.#flushing = false
      this.#flush()
    })
  }
  #flush(): void {
    const connection = this.#connection
    if (!connection || !this.live) return
    const pieces: Uint8Array[] = []
    const inFlightMax = this.#options.inFlightMax ?? 1_000
    while (!this.#full && this.#queue.length > 0 && this.#pending.length < inFlightMax) {
      const request = this.#queue.shift() as SessionRequest
      const xid = this.#xid === xidMax ? 1 : this.#xid + 1
      try {
        const frame = framed(xid, request.op, (writer) => request.write(writer))
        this.#checkSize(request, frame)
        pieces.push(...frame)
      } catch (error) {
        request.failed(error as Error)
        continue
      }
      this.#xid = xid
      this.#pending.push({ xid, request })
    }
    if (pieces.length === 0) return
    this.#sentAt = this.#host.clock.monotonic()
    this.#full = !connection.write(pieces)
  }

  #checkSize({ what, path }: SessionRequest, frame: readonly Uint8Array[]): void {
    const sizeMax = this.#options.requestSizeMax ?? Infinity
    const size = frame.reduce((sum, piece) => sum + piece.length, -4)
    if (size <= sizeMax) return
    const found = `the request has ${size} bytes; ZooKeeper accepts ${sizeMax} (jute.maxbuffer)`
    throw new RequestTooLargeError(errorCodes.badArguments, `${what}${path === undefined ? '' : ` ${path}`}: ${found}`, path)
  }

  #received(frame: Buffer): void {
    this.#receivedAt = this.#host.clock.monotonic()
    const reader = new Reader(frame)
    const xid = reader.int32()
    const zxid = reader.bigint64()
    const errorCode = reader.int32()
    switch (xid) {
      case xids.ping:
      case xids.setWatches:
        return
      case xids.notification:
        return this.#notified(reader)
      case xids.auth:
        return this.#authenticated(errorCode)
      default: {
        const head = this.#pending.shift()
        if (!head || head.xid !== xid) {
          if (head)
            head.request.failed(
              new ZooKeeperError(
                errorCodes.connectionLoss,
                `${head.request.what}: ZooKeeper answered request ${xid} instead of ${head.xid}`,
                head.request.path,
              ),
            )
          throw reader.malformed(`a reply to request ${xid} where ${head ? `one to ${head.xid}` : 'none'} was expected`)
        }
        if (zxid > 0n) this.#lastZxid = zxid
        if (this.#queue.length > 0) this.#flushSoon()
        try {
          head.request.replied(errorCode, reader)
        } catch (error) {
          head.request.failed(error as Error)
          throw error
        }
      }
    }
  }
  #notified(reader: Reader): void {
    const { type, path } = WatcherEvent.read(reader)
    const known = eventTypeOf(type)
    if (known === undefined) return
    this.deliver(this.watches.fire(known, path), { type: known, path: withoutChroot(this.chroot, path) })
  }
  /** Calls the watchers. An error of one is logged and does not affect the others. */
  deliver(watchers: readonly Watcher[], event: WatchEvent): void {
    for (const watcher of watchers) {
      try {
        watcher(event)
      } catch (error) {
        this.#log.error('a watcher failed', { path: event.path, error })
      }
    }
  }
  #authenticated(errorCode: number): void {
    const credentials = this.#credentialsSent.shift()
    if (errorCode === 0) {
      credentials?.settle?.(undefined)
      if (credentials) credentials.settle = undefined
      return
    }
    const error = new ZooKeeperError(errorCode, `ZooKeeper refused the credentials of scheme '${credentials?.packet.scheme ?? '?'}'`)
    this.#log.warn('authentication failed', { scheme: credentials?.packet.scheme })
    credentials?.settle?.(error)
    this.#end('authFailed')
  }

  #tick(connection: Connection, tickMs: number): void {
    const now = this.#host.clock.monotonic()
    const readTimeoutMs = (this.#timeoutMs * 2) / 3
    if (now - this.#receivedAt >= readTimeoutMs) {
      // If the event loop was busy, the server's bytes may still be unread. Check again after the loop has read them.
      this.#host.timers.endOfTurn(() => {
        if (this.#connection !== connection || this.#host.clock.monotonic() - this.#receivedAt < readTimeoutMs) return
        this.#lostReason = `${this.#server?.host}:${this.#server?.port} sent nothing for ${Math.round(readTimeoutMs)} ms`
        connection.destroy()
      })
      return
    }
    if (now - this.#sentAt >= Math.min(this.#timeoutMs / 3, pingIntervalMsMax) - tickMs) this.#send(xids.ping, op.ping, () => {})
  }

  /** While connected to a read-only server, asks the other servers in turn whether they accept writes, and moves to the first that does. */
  async #findWritable(connection: Connection): Promise<void> {
    while (this.#connection === connection && !this.ended) {
      await this.#host.timers.sleep(this.#probeMs)
      this.#probeMs = Math.min(this.#probeMs * 2, probeMs.max)
      const index = this.#nextServer % this.#servers.length
      if (this.#connection !== connection || this.ended) return
      if ((await this.#isWritable(this.#servers[index])) && this.#connection === connection) {
        this.#nextServer = index
        this.#probeMs = probeMs.min
        this.#lostReason = 'a server with a quorum was found'
        connection.destroy()
        return
      }
      if (this.#connection === connection) this.#nextServer++
    }
  }
  async #isWritable({ host, port }: ServerAddress): Promise<boolean> {
    try {
      const connection = await this.#host.network.connect({ host, port, timeoutMs: 1_000 })
      return await new Promise<boolean>((settle) => {
        let answer = ''
        const timer = this.#host.timers.set(1_000, () => connection.destroy())
        connection.onData((chunk) => {
          answer = (answer + chunk.toString('latin1')).slice(0, 16)
        })
        connection.onClose(() => {
          timer.cancel()
          settle(answer === 'rw')
        })
        connection.write([Buffer.from('isro')])
      })
    } catch {
      return false
    }
  }

  #lost(connection: Connection): void {
    if (this.#connection !== connection) return
    this.#connection = undefined
    this.#ticking?.cancel()
    this.#credentialsSent = []
    if (this.ended) return
    this.#state = 'connecting'
    this.#log.debug('connection lost', { session: hex(this.#id), reason: this.#lostReason || 'closed by the server' })
    this.#failAll()
    this.#emit('disconnected')
    this.#wake?.()
  }
  #end(state: 'closed' | 'expired' | 'authFailed'): void {
    if (this.ended) return
    this.#state = state
    this.#ticking?.cancel()
    const connection = this.#connection
    this.#connection = undefined
    connection?.destroy()
    this.#failAll()
    for (const { settle } of this.#credentials) settle?.(this.#endError({ what: 'addAuth', path: undefined }))
    this.watches.clear()
    this.#emit(state)
    this.#listeners.clear()
    this.#wake?.()
  }
  #failAll(): void {
    const waiting: SessionRequest[] = []
    while (this.#pending.length > 0) waiting.push((this.#pending.shift() as { request: SessionRequest }).request)
    while (this.#queue.length > 0) waiting.push(this.#queue.shift() as SessionRequest)
    for (const request of waiting) request.failed(this.#endError(request))
  }
  #endError({ what, path }: { what: string; path: string | undefined }): ZooKeeperError {
    switch (this.#state) {
      case 'expired':
        return new ZooKeeperError(errorCodes.sessionExpired, `${what}: session ${hex(this.#id)} has expired`, path)
      case 'closed':
        return new ZooKeeperError(errorCodes.sessionExpired, `${what}: this client has been closed`, path)
      case 'authFailed':
        return new ZooKeeperError(errorCodes.authFailed, `${what}: ZooKeeper refused this client's credentials`, path)
      default:
        return new ZooKeeperError(
          errorCodes.connectionLoss,
          `${what}: the connection to ZooKeeper was lost${this.#lostReason ? ` (${this.#lostReason})` : ''}`,
          path,
        )
    }
  }
  #emit(event: SessionEvent): void {
    const listeners = [...this.#listeners] // a listener may remove itself when it is called
    for (const listener of listeners) listener(event)
  }
}

interface LoginSteps {
  readonly send: (token: Buffer) => void
  readonly done: () => void
  readonly failed: (reason: string) => void
}
/** A SASL login on a connection whose session is established and not used yet. */
class Login {
  readonly #client: SaslClient
  readonly #steps: LoginSteps
  constructor(client: SaslClient, steps: LoginSteps) {
    this.#client = client
    this.#steps = steps
    void this.#step(undefined)
  }
  received(frame: Buffer): void {
    const reader = new Reader(frame)
    reader.int32()
    reader.bigint64()
    const code = reader.int32()
    if (code !== 0) return this.#steps.failed(`the user or the password is wrong (${nameOf(code)})`)
    const { token } = SetSASLResponse.read(reader)
    if (token === null) return this.#steps.failed('the server has no logins. Give it users, or remove the login here')
    void this.#step(token)
  }
  async #step(challenge: Buffer | undefined): Promise<void> {
    try {
      const token = await this.#client.step(challenge)
      if (token) this.#steps.send(token)
      else this.#steps.done()
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      this.#steps.failed(error.message)
    }
  }
}

function framed(xid: number, type: number, body: (writer: Writer) => void): Uint8Array[] {
  const writer = new Writer()
  writer.int32(0)
  writer.int32(xid)
  writer.int32(type)
  body(writer)
  return writer.finishFrame()
}

function shuffled<T>(items: readonly T[], below: (below: number) => number): T[] {
  const list = [...items]
  for (let index = list.length - 1; index > 0; index--) {
    const other = below(index + 1)
    ;[list[index], list[other]] = [list[other], list[index]]
  }
  return list
}
