/**
 * TLS and logins on the connections among the members of an ensemble. Elections, leader and learners use this network like any other, and
 * see a connection once the other server has proved who it is.
 *
 * At a quorum port the login is the first thing on a connection. At an election port it follows the message that introduces a server.
 */
import { X509Certificate } from 'node:crypto'
import { hostNamesIn, isForHost } from '../../host/certificate-names.ts'
import type { Connection, Host, Network, Timer } from '../../host/host.ts'
import { Seldom } from '../../host/seldom.ts'
import type { DigestMd5Server } from '../../security/digest-md5.ts'
import type { SaslClient } from '../../security/sasl.ts'
import { hostPort } from '../../text/host-port.ts'
import { MalformedError } from '../../wire/reader.ts'
import { readInitial } from './election-handshake.ts'
import type { MemberTls } from './member-tls.ts'
import { isLogin, magicSize, OtherLogin, OwnLogin, type LoginEvents, type MemberLogin } from './member-login.ts'

export interface MemberProtection {
  readonly tls: MemberTls | undefined
  readonly logins:
    | {
        /** Begins a login at another server. Undefined if this server does not log in (`quorum.auth.learnerRequireSasl`). */
        readonly begin: (() => SaslClient) | undefined
        /** Begins the login of another server. */
        readonly receive: () => DigestMd5Server
        /** Whether others have to log in (`quorum.auth.serverRequireSasl`). */
        readonly isRequired: boolean
      }
    | undefined
  /** The longest time for a login. */
  readonly timeoutMs: number
}
type Port = 'election' | 'quorum'
/** The most connections whose server has not proved who it is. */
const strangersMax = 64
/** A login follows at once. A server that says nothing for this time waits for a message, and does not log in. */
const silentMs = 500
/** A stranger may send an introduction and one message of a login. */
const unprovenMax = 16 * 1024

/** `port`: the kind of port that the network is for. */
export function memberNetwork(host: Host, { tls, logins, timeoutMs }: MemberProtection, port: Port): Network {
  const { network, timers } = host
  const logger = host.logger.named('zookeeper.zab')
  const seldom = new Seldom(host.clock)
  const complain = (event: string, remote: string, because: string): void => {
    const repeated = seldom.due(`${event} ${because}`)
    if (repeated) logger.warn(event, { remote, port, because, ...repeated })
  }
  const refused = (from: string, because: string): void => complain('a connection of another server was refused', from, because)
  let strangers = 0
  return {
    ...network,
    async connect(to) {
      const connection = await network.connect({ ...to, ...(tls?.isUsed && { tls: tls.options }) })
      const begin = logins?.begin
      if (!begin) return connection
      const failed = (because: string): void => complain('this server could not log in at another one', hostPort(to.host, to.port), because)
      return new Guarded(
        connection,
        timers.set(timeoutMs, () => connection.destroy()),
      ).logsIn(begin, port, failed)
    },
    async listen(at, accept) {
      const listener = await network.listen(
        {
          ...at,
          ...(tls &&
            (tls.isUsed || tls.isOptional) && {
              tls: { options: tls.options, isOptional: tls.isOptional, refused: (from, cause) => refused(from, cause.message) },
            }),
        },
        (connection) => {
          const from = hostPort(connection.remoteAddress, connection.remotePort)
          const { certificate } = connection
          const isNamed = certificate !== undefined && tls?.options.checksName === true
          if (!logins && !isNamed) return accept(connection)
          if (strangers >= strangersMax) {
            connection.onClose(() => {})
            return connection.destroy()
          }
          strangers++
          const guarded = new Guarded(
            connection,
            timers.set(timeoutMs, () => connection.destroy()),
          )
          const named = isNamed ? isOfRemote(network, certificate, connection.remoteAddress) : Promise.resolve(true)
          guarded.proves({
            port,
            named,
            login: logins,
            timers,
            accept: () => accept(guarded),
            refused: (because) => refused(from, because),
            ended: () => strangers--,
          })
        },
      )
      return tls ? tls.renewing(listener) : listener
    },
  }
}

/** Whether a certificate is for the address that a server connects from, or for a name that has this address. */
async function isOfRemote(network: Network, der: Buffer, address: string): Promise<boolean> {
  const certificate = new X509Certificate(der)
  if (isForHost(certificate, address)) return true
  for (const name of hostNamesIn(certificate))
    if (!name.includes('*') && (await network.resolve(name).catch((): string[] => [])).includes(address)) return true
  // A wildcard cannot be resolved.
  const name = await network.nameOf(address)
  return name !== undefined && isForHost(certificate, name)
}

interface Proof {
  readonly port: Port
  /** Whether the certificate is for the other server. */
  readonly named: Promise<boolean>
  readonly login: MemberProtection['logins']
  readonly timers: Host['timers']
  readonly accept: () => void
  readonly refused: (because: string) => void
  /** Called once, when the connection is accepted or closed. */
  readonly ended: () => void
}

/** A connection that its owner can use at once. What the owner sends is held back until the login has succeeded. */
class Guarded implements Connection {
  readonly remoteAddress: string
  readonly remotePort: number
  readonly localAddress: string
  readonly localPort: number
  readonly #inner: Connection
  readonly #timer: Timer
  /** Takes received bytes until the login has succeeded. */
  #before: (chunk: Buffer) => void = () => {}
  #owner: ((chunk: Buffer) => void) | undefined
  /** Bytes that arrived before the owner set its handler. */
  #received: Buffer[] = []
  #isOpen = false
  /** What the owner has written before the login. Undefined after it. */
  #held: { readonly pieces: readonly Uint8Array[]; readonly sent: (() => void) | undefined }[] = []
  /** Called with the owner's first bytes, which precede the login. */
  #introduced: (() => void) | undefined
  #isEnding = false
  #failure: Error | undefined
  #closed: { readonly error: Error | undefined } | undefined
  #onClose: (error: Error | undefined) => void = () => {}
  #onEarlyClose: () => void = () => {}

  constructor(inner: Connection, timer: Timer) {
    this.#inner = inner
    this.#timer = timer
    const { remoteAddress, remotePort, localAddress, localPort } = inner
    this.remoteAddress = remoteAddress
    this.remotePort = remotePort
    this.localAddress = localAddress
    this.localPort = localPort
    inner.onData((chunk) => {
      if (!this.#isOpen) this.#before(chunk)
      else if (this.#owner) this.#owner(chunk)
      else this.#received.push(chunk)
    })
    inner.onClose((error) => {
      this.#timer.cancel()
      this.#onEarlyClose()
      this.#closed = { error: this.#failure ?? error }
      this.#onClose(this.#closed.error)
    })
  }

  /** Logs in at the other server. */
  logsIn(begin: () => SaslClient, port: Port, failed: (because: string) => void): this {
    const start = (): void => {
      const login = new OwnLogin(
        begin(),
        this.#loginEvents((rest) => this.#open(rest), failed),
      )
      this.#before = (chunk) => login.push(chunk)
    }
    if (port === 'quorum') start()
    else this.#introduced = start
    return this
  }
  /** Calls `accept` when the other server has proved who it is. */
  proves({ port, named, login, timers, accept, refused, ended }: Proof): void {
    let bytes = Buffer.alloc(0)
    let isNamed = false
    /** No login will come. */
    let isOver = false
    let silence: Timer | undefined
    let isEnded = false
    let receiving: MemberLogin | undefined
    const refuse = (because: string): void => {
      refused(because)
      this.#inner.destroy()
    }
    const end = (): void => {
      if (!isEnded) ended()
      isEnded = true
    }
    const open = (rest: Buffer): void => {
      end()
      accept()
      this.#open(rest)
    }
    const proceed = (): void => {
      if (!isNamed || receiving || this.#isOpen) return
      const head = port === 'election' ? introductionSize(bytes) : 0
      if (head === undefined) return
      const behind = bytes.subarray(head)
      if (login && behind.length < magicSize && !isOver) {
        if (!login.isRequired)
          silence ??= timers.set(silentMs, () => {
            isOver = true
            proceed()
          })
        return
      }
      silence?.cancel()
      if (!login || isOver || !isLogin(behind)) {
        if (login?.isRequired) return refuse('it does not log in, and quorum.auth.serverRequireSasl=true')
        return open(bytes)
      }
      const introduction = Buffer.from(bytes.subarray(0, head))
      receiving = new OtherLogin(
        login.receive(),
        this.#loginEvents((rest) => open(Buffer.concat([introduction, rest])), refused),
      )
      receiving.push(behind)
    }
    this.#before = (chunk) => {
      if (receiving) return receiving.push(chunk)
      bytes = Buffer.concat([bytes, chunk])
      proceed()
      if (!receiving && !this.#isOpen && bytes.length > unprovenMax) refuse('it sent too much before a login')
    }
    this.#onEarlyClose = () => {
      // A server with a smaller id introduces itself, closes the connection, and waits for one from here.
      isOver = true
      if (bytes.length > 0 && !login?.isRequired) proceed()
      end()
    }
    void named.then((isRight) => {
      isNamed = isRight
      if (isRight) proceed()
      else refuse('its certificate is for another host. ssl.quorum.hostnameVerification=false accepts that')
    })
  }
  #loginEvents(done: (rest: Buffer) => void, refused: (because: string) => void): LoginEvents {
    return {
      write: (bytes) => void this.#inner.write([bytes]),
      done,
      failed: (because) => {
        refused(because)
        this.#failure = new Error(`the login among members of the ensemble failed: ${because}`)
        // The other server reads the reason before the end.
        this.#inner.end()
      },
    }
  }
  #open(rest: Buffer): void {
    this.#timer.cancel()
    this.#isOpen = true
    if (rest.length > 0) {
      if (this.#owner) this.#owner(rest)
      else this.#received.unshift(rest)
    }
    for (const { pieces, sent } of this.#held.splice(0)) this.#inner.write(pieces, sent)
    if (this.#isEnding) this.#inner.end()
  }

  get bufferedSize(): number {
    return (
      this.#inner.bufferedSize + this.#held.reduce((sum, { pieces }) => sum + pieces.reduce((size, piece) => size + piece.length, 0), 0)
    )
  }
  onData(handler: (chunk: Buffer) => void): void {
    this.#owner = handler
    for (const chunk of this.#received.splice(0)) handler(chunk)
  }
  onClose(handler: (error: Error | undefined) => void): void {
    this.#onClose = handler
    const closed = this.#closed
    if (closed) queueMicrotask(() => handler(closed.error))
  }
  onDrain(handler: () => void): void {
    this.#inner.onDrain(handler)
  }
  write(pieces: readonly Uint8Array[], sent?: () => void): boolean {
    const introduced = this.#introduced
    this.#introduced = undefined
    if (this.#isOpen || introduced) {
      const hasRoom = this.#inner.write(pieces, sent)
      introduced?.()
      return hasRoom
    }
    this.#held.push({ pieces, sent })
    return true
  }
  pause(): void {
    this.#inner.pause()
  }
  resume(): void {
    this.#inner.resume()
  }
  end(): void {
    this.#isEnding = true
    if (this.#isOpen) this.#inner.end()
  }
  destroy(): void {
    this.#inner.destroy()
  }
}

/** Undefined if more bytes are needed. The reader refuses an invalid introduction. */
function introductionSize(bytes: Buffer): number | undefined {
  try {
    return readInitial(bytes)?.size
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error
    return 0
  }
}
