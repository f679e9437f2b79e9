/** The broker's sockets. They are bound before the registration, which names their ports, and served when the broker is ready. */
import { X509Certificate } from 'node:crypto'
import { Seldom } from '../../host/seldom.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import type { Connection, Host, ListenerSocket, ListenerTls, TlsOptions } from '../../host/host.ts'
import { anonymous, type BrokerLogins } from '../security/broker-logins.ts'
import type { ConnectionQuotas } from '../security/connection-quotas.ts'
import { ClientConnection, flushesOn } from './connection.ts'
import type { Dispatcher } from './dispatch.ts'
import { FrameMemory } from './frames.ts'
import type { Gathered } from './gathered.ts'

export interface ListenerAddress {
  /** Name of the listener, upper case. */
  listener: string
  /** '' for every interface. */
  host: string
  /** 0 for any free port. */
  port: number
}
interface ListenersOptions {
  host: Host
  frameSizeMax: number
  /** Negative: connections are never idle for too long. */
  idleMsMax: number
  backlog: number
  /** For listeners that require a login. */
  logins?: BrokerLogins
  /** Without, every connection is accepted. */
  quotas?: ConnectionQuotas
  /** Bytes of large requests that all connections together may hold. */
  memoryMax: number
}

/** While requests wait for memory, a connection whose incomplete request has received nothing for this long is closed. */
const stallMsMax = 30_000
const sweepEveryMs = 5_000
/** A client that has not logged in after this time is disconnected. */
const loginMsMax = 30_000

class ListenError extends Error {}

interface Newcomer {
  readonly listener: string
  readonly connection: Connection
  /** Monotonic ms. Undefined before the first decision. */
  notBefore: number | undefined
}
interface OpenListener {
  readonly address: ListenerAddress
  readonly socket: ListenerSocket
}

/**
 * Delay of a handshake that asks for a certificate. librdkafka tells a refused certificate from a broken connection only if the handshake
 * outlasts its first call of OpenSSL, and on one machine it can be quicker.
 */
const certificateDelayMs = 5

export class Listeners {
  readonly #options: ListenersOptions
  readonly #memory: FrameMemory
  readonly #flushes: Gathered<ClientConnection>
  #open: readonly OpenListener[] = []
  /** With the name of the listener that accepted them. */
  readonly #connections = new Map<ClientConnection, string>()
  /** Connections accepted before the broker was ready. Closed ones are removed: they emit no second event, for which `stop` would wait. */
  readonly #early = new Map<Connection, string>()
  /** The certificates in use, by listener. */
  readonly #tls = new Map<string, TlsOptions>()
  readonly #certificates = new WeakMap<TlsOptions, X509Certificate>()
  /** Accepted by the system, and not served before the limits allow them. */
  readonly #waiting = new Set<Newcomer>()
  readonly #turnedAway: Seldom
  #dispatcher: Dispatcher | undefined
  #stopping = false
  #accepted = 0
  #sweeping: { cancel(): void } | undefined

  constructor(options: ListenersOptions) {
    this.#options = options
    this.#memory = new FrameMemory(options.memoryMax)
    this.#flushes = flushesOn(options.host)
    this.#turnedAway = new Seldom(options.host.clock)
  }
  get connectionCount(): number {
    return this.#connections.size
  }
  /** The number of connections, by the name of the listener. */
  connectionsByListener(): Map<string, number> {
    const counts = new Map(this.#open.map((open) => [boundAt(open).listener, 0]))
    for (const listener of this.#connections.values()) counts.set(listener, (counts.get(listener) ?? 0) + 1)
    return counts
  }

  /** Binds all listeners and returns them with their real ports. Rejects with a ListenError that names the listener and the reason. */
  async bind(addresses: readonly ListenerAddress[]): Promise<ListenerAddress[]> {
    this.#open = await this.#listenOn(addresses)
    return this.#open.map(boundAt)
  }
  /**
   * Opens new listeners and closes removed ones. Connections are closed when no listener has the name of theirs any more. Rejects with
   * a ListenError when a listener cannot be opened, and keeps the old listeners then.
   */
  async change(addresses: readonly ListenerAddress[]): Promise<ListenerAddress[]> {
    const openFor = (address: ListenerAddress): OpenListener | undefined => this.#open.find((open) => isSame(open, address))
    const added = addresses.filter((address) => !openFor(address))
    const leaving = this.#open.filter((open) => !addresses.some((address) => isSame(open, address)))
    // A port cannot be bound twice: close the old listener first when only its address changes.
    const inTheWay = leaving.filter(({ socket }) => added.some(({ port }) => port === socket.port))
    for (const { socket } of inTheWay) void socket.close()
    let fresh: OpenListener[]
    try {
      fresh = await this.#listenOn(added)
    } catch (error) {
      const again = await this.#listenOn(inTheWay.map(boundAt))
      this.#open = [...this.#open.filter((open) => !inTheWay.includes(open)), ...again]
      throw error
    }
    for (const open of leaving) if (!inTheWay.includes(open)) void open.socket.close()
    this.#open = addresses.map((address) => openFor(address) ?? fresh[added.indexOf(address)])
    for (const [connection, listener] of this.#connections)
      if (!addresses.some((address) => address.listener === listener)) connection.end()
    return this.#open.map(boundAt)
  }
  /** Opens all listeners or none. */
  async #listenOn(addresses: readonly ListenerAddress[]): Promise<OpenListener[]> {
    const opened: OpenListener[] = []
    for (const address of addresses) {
      try {
        const socket = await this.#options.host.network.listen(
          {
            host: address.host || undefined,
            port: address.port,
            backlog: this.#options.backlog,
            givesRoom: true,
            tls: this.#tlsOf(address.listener),
          },
          (connection) => this.#accept(address.listener, connection),
        )
        opened.push({ address, socket })
      } catch (cause) {
        await Promise.all(opened.map(({ socket }) => socket.close()))
        throw new ListenError(`listener ${address.listener}://${address.host}:${address.port} cannot be opened: ${reasonOf(cause)}`, {
          cause,
        })
      }
    }
    return opened
  }

  #tlsOf(listener: string): ListenerTls | undefined {
    const options = this.#options.logins?.tlsOf(listener)
    if (!options) return undefined
    this.#tls.set(listener, options)
    const log = this.#options.host.logger.named('kafka.broker')
    const delayMs = options.clientCertificate === 'none' ? 0 : certificateDelayMs
    return { options, delayMs, refused: (from, { message }) => log.info('TLS handshake failed', { from, listener, because: message }) }
  }
  /** The certificate that a listener shows. Undefined without TLS. */
  certificateOf(listener: string): X509Certificate | undefined {
    const options = this.#tls.get(listener)
    if (options?.chain === undefined) return undefined
    if (!this.#certificates.has(options)) this.#certificates.set(options, new X509Certificate(options.chain))
    return this.#certificates.get(options)
  }
  /** Reads the certificates of all listeners again, for later connections. Throws if one cannot be used; its listener keeps the old one. */
  renewTls(): void {
    let failure: unknown
    for (const { address, socket } of this.#open)
      try {
        const options = socket.renewTls && this.#options.logins?.renewedTlsOf(address.listener, this.#tls.get(address.listener))
        if (!options) continue
        socket.renewTls!(options)
        this.#options.logins!.renewAmongBrokers(address.listener, options)
        this.#tls.set(address.listener, options)
      } catch (error) {
        failure ??= error
      }
    if (failure) throw failure
  }

  /** Throws if a listener could not use the certificates that it would have with these settings. */
  checkTls(settings: BrokerSettings): void {
    for (const { address, socket } of this.#open)
      if (socket.renewTls) this.#options.logins?.renewedTlsOf(address.listener, this.#tls.get(address.listener), settings)
  }

  /** Begins to serve requests, also those of connections that were accepted before. */
  serve(dispatcher: Dispatcher): void {
    this.#dispatcher = dispatcher
    const early = [...this.#early]
    this.#early.clear()
    for (const [connection, listener] of early) this.#admit({ listener, connection, notBefore: undefined })
    this.#sweeping = this.#options.host.timers.every(sweepEveryMs, () => this.#sweep())
  }

  /** Accepts no further connection or request. Requests in progress have `graceMs` to finish. */
  async stop(graceMs: number): Promise<void> {
    this.#stopping = true
    this.#sweeping?.cancel()
    for (const connection of this.#early.keys()) connection.destroy()
    this.#early.clear()
    for (const { connection } of this.#waiting) connection.destroy()
    this.#waiting.clear()
    const closed = Promise.all(this.#open.map(({ socket }) => socket.close()))
    const gone = new Promise<void>((done) => (this.#onEmpty = done))
    for (const connection of this.#connections.keys()) connection.end()
    if (this.#connections.size > 0) {
      const timer = this.#options.host.timers.set(graceMs, () => {
        for (const connection of this.#connections.keys()) connection.destroy()
      })
      await gone
      timer.cancel()
    }
    await closed
  }
  #onEmpty: () => void = () => {}

  #accept(listener: string, connection: Connection): void {
    if (this.#stopping) connection.destroy()
    else if (this.#dispatcher) this.#admit({ listener, connection, notBefore: undefined })
    else {
      connection.pause()
      this.#early.set(connection, listener)
      connection.onClose(() => this.#early.delete(connection))
    }
  }
  /** Serves a connection if the limits allow it. Otherwise it waits, or is closed. */
  #admit(newcomer: Newcomer): void {
    const { host, quotas, backlog } = this.#options
    const { listener, connection } = newcomer
    const now = host.clock.monotonic()
    const verdict = quotas?.decide({ listener, address: connection.remoteAddress }, now, { isCounted: newcomer.notBefore !== undefined })
    if (!verdict || verdict.kind === 'accept') {
      this.#waiting.delete(newcomer)
      return this.#serveOne(listener, connection)
    }
    connection.pause()
    if (verdict.kind === 'wait' && newcomer.notBefore !== undefined) return
    const isFull = verdict.kind === 'wait' && this.#waiting.size >= backlog
    if (verdict.kind === 'close' || isFull) {
      this.#waiting.delete(newcomer)
      const because = verdict.kind === 'close' ? verdict.because : 'too many connections wait already (socket.listen.backlog.size)'
      const facts = this.#turnedAway.due(`${listener} ${connection.remoteAddress} ${because}`)
      if (facts)
        host.logger.named('kafka.broker').warn('connection refused', { from: connection.remoteAddress, listener, because, ...facts })
      if (verdict.waitMs > 0 && !isFull) host.timers.set(verdict.waitMs, () => connection.destroy())
      else connection.destroy()
      return
    }
    newcomer.notBefore = now + verdict.waitMs
    this.#waiting.add(newcomer)
    connection.onClose(() => this.#waiting.delete(newcomer))
    if (verdict.waitMs > 0) host.timers.set(verdict.waitMs, () => this.#admitWaiting())
  }
  #admitWaiting(): void {
    const now = this.#options.host.clock.monotonic()
    for (const newcomer of this.#waiting) if (newcomer.notBefore! <= now) this.#admit(newcomer)
  }
  #serveOne(listener: string, socket: Connection): void {
    const { host, frameSizeMax, logins } = this.#options
    const principal = logins ? logins.principalOf(listener, socket.certificate) : anonymous
    if (principal === undefined) {
      host.logger.named('kafka.broker').info('connection closed: ssl.principal.mapping.rules has no rule for the name in its certificate', {
        from: `${socket.remoteAddress}:${socket.remotePort}`,
        listener,
      })
      socket.destroy()
      return
    }
    const connection = new ClientConnection(socket, {
      host,
      dispatcher: this.#dispatcher!,
      listener,
      frameSizeMax,
      memory: this.#memory,
      flushes: this.#flushes,
      id: `${socket.localAddress}:${socket.localPort}-${socket.remoteAddress}:${socket.remotePort}-${this.#accepted++}`,
      logins: logins?.needsLogin(listener) ? logins : undefined,
      principal,
      closed: (gone) => {
        this.#connections.delete(gone)
        this.#options.quotas?.closed({ listener, address: socket.remoteAddress })
        if (!this.#stopping) this.#admitWaiting()
        if (this.#connections.size === 0) this.#onEmpty()
      },
    })
    this.#connections.set(connection, listener)
    this.#options.quotas?.opened({ listener, address: socket.remoteAddress })
    if (this.#options.quotas?.isOverfull) this.#dropOne(listener)
    socket.resume()
  }

  /** Closes the connection on another listener that has been silent for the longest time. */
  #dropOne(except: string): void {
    let quietest: ClientConnection | undefined
    for (const [connection, listener] of this.#connections)
      if (listener !== except && (!quietest || connection.activeAt < quietest.activeAt)) quietest = connection
    quietest?.destroy()
  }

  #sweep(): void {
    const now = this.#options.host.clock.monotonic()
    const { idleMsMax } = this.#options
    for (const connection of this.#connections.keys()) {
      connection.noteSending(now)
      const idleMs = now - connection.activeAt
      if (idleMsMax >= 0 && idleMs > idleMsMax && connection.idle) connection.destroy()
      else if (connection.loginMs(now) > loginMsMax) connection.destroy()
      else if (this.#memory.waiting > 0 && idleMs > stallMsMax && connection.stalled) connection.destroy()
    }
  }
}

const boundAt = ({ address, socket }: OpenListener): ListenerAddress => ({ ...address, port: socket.port })
/** Port 0 matches the port that was bound for it. */
const isSame = ({ address, socket }: OpenListener, other: ListenerAddress): boolean =>
  address.listener === other.listener && address.host === other.host && (other.port === address.port || other.port === socket.port)

function reasonOf(cause: unknown): string {
  const { code, message } = cause as NodeJS.ErrnoException
  if (code === 'EADDRINUSE') return 'the port is in use by another process; stop that one or choose another port'
  if (code === 'EACCES') return 'this user may not bind that port; choose one above 1023'
  if (code === 'EADDRNOTAVAIL') return 'no interface of this machine has that address'
  if (code === 'ENOTFOUND') return 'that host name is not known'
  return message
}
