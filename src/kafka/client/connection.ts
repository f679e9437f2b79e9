/**
 * One TCP connection to a broker, for any API. It pipelines requests, matches responses in order, negotiates versions and bounds every
 * size.
 */
import type { Connection, Host, Timer } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { AuthenticationError, type SaslClient } from '../../security/sasl.ts'
import { hostPort } from '../../text/host-port.ts'
import { MalformedError } from '../../wire/reader.ts'
import type { Fields } from '../../wire/schema.ts'
import type { Api, RequestTo, ResponseOf } from '../protocol/api.ts'
import { ApiVersions } from '../protocol/api-versions.ts'
import { errors, errorByCode } from '../protocol/errors.ts'
import { decodeResponse, encodeRequest } from '../protocol/headers.ts'
import { SaslAuthenticate } from '../protocol/sasl-authenticate.ts'
import { SaslHandshake } from '../protocol/sasl-handshake.ts'
import { FrameReceiver } from './frame-receiver.ts'

/** The connection failed or ended, or the server does not speak Kafka's protocol. Another broker or a later attempt may succeed. */
export class ConnectionError extends Error {
  override readonly name: string = 'ConnectionError'
}
/** No response in time. The connection is closed as well, because the broker may still process the request. */
export class RequestTimeoutError extends ConnectionError {
  override readonly name = 'RequestTimeoutError'
}
/** The broker supports no version of the API that this client knows. */
export class UnsupportedVersionError extends Error {
  override readonly name = 'UnsupportedVersionError'
}

interface ConnectionOptions {
  host: Host
  to: { host: string; port: number }
  clientId?: string | null
  /** Limit from sending a request to its response, ms. */
  requestTimeoutMs?: number
  connectTimeoutMs?: number
  /** A larger response ends the connection. */
  responseSizeMax?: number
  /** The highest number of requests without a response. Further ones are refused. */
  inFlightMax?: number
  /**
   * `negotiate` sends ApiVersions first. `fixed` does not, like connections between Apache's brokers: the caller passes the version of
   * every request.
   */
  versions?: 'negotiate' | 'fixed'
  /** How the connection is protected. Undefined for clear text without a login. */
  security?: ClientSecurity
  /** Receives large responses into one reused buffer. The bytes of a response are then valid until the next large one arrives. */
  reusesBuffer?: boolean
}

interface SendOptions {
  version?: number
  timeoutMs?: number
}
interface Waiting {
  api: Api
  version: number
  correlationId: number
  timer: Timer | undefined
  resolve: (response: never) => void
  reject: (error: Error) => void
}
type VersionRange = readonly [first: number, last: number]

/** The client's software name and version, which brokers count connections by (KIP-511). */
export const software = { name: 'ottla', version: '0.1.0' } as const
/** Node's codes for a certificate that is not trusted, not valid, or for another name. */
const untrusted = /CERT|CRL|LEAF_SIGNATURE|^INVALID_(CA|PURPOSE)$|^PATH_LENGTH/
/** Node's codes for the alert of a server that wants another certificate of the client, or any at all. */
const unwelcome = /^ERR_SSL_.*_ALERT_(.*CERTIFICATE|UNKNOWN_CA)/
/** The part of a login's lifetime after which the next one begins. */
const usedPart = 0.85
const responseSizeMaxDefault = 256 * 1024 * 1024

export class KafkaConnection {
  readonly #options: ConnectionOptions
  readonly #socket: Connection
  readonly #waiting: Waiting[] = []
  readonly #closeHandlers: ((error: Error | undefined) => void)[] = []
  #ranges: ReadonlyMap<number, VersionRange> = new Map()
  readonly #frames: FrameReceiver
  #correlationId = 0
  #ended: ConnectionError | undefined
  #closing = false
  /** Requests that wait for a new login. Undefined when none is in progress. */
  #held: (() => void)[] | undefined
  #nextLogin: Timer | undefined

  private constructor(socket: Connection, options: ConnectionOptions, frames: FrameReceiver) {
    this.#socket = socket
    this.#options = options
    this.#frames = frames
    socket.onData((chunk) => this.#received(chunk))
    socket.onClose((error) =>
      this.#end(
        new ConnectionError(
          `${this.address} ${error ? `broke the connection: ${error.message}` : 'closed the connection'}${this.#pendingText()}${this.#loginHint()}`,
          { cause: error },
        ),
      ),
    )
  }

  /** Connects, and negotiates versions unless they are fixed. Rejects with a ConnectionError that names the address. */
  static async open(options: ConnectionOptions): Promise<KafkaConnection> {
    const { host, to, connectTimeoutMs = 10_000 } = options
    let socket: Connection
    const frames = new FrameReceiver({
      sizeMax: options.responseSizeMax ?? responseSizeMaxDefault,
      reusesBuffer: options.reusesBuffer === true,
    })
    try {
      socket = await host.network.connect({ ...to, timeoutMs: connectTimeoutMs, room: () => frames.room(), tls: options.security?.tls })
    } catch (cause) {
      throwIfUnwelcome(cause, options)
      if (options.security?.tls && untrusted.test((cause as NodeJS.ErrnoException).code ?? ''))
        throw new AuthenticationError(
          `the certificate of ${hostPort(to.host, to.port)} is refused: ${(cause as Error).message}. Check the settings ssl.truststore.…, and connect to a name that is in the certificate`,
          { cause },
        )
      throw new ConnectionError(
        `no connection to ${hostPort(to.host, to.port)}: ${(cause as Error).message || (cause as { code?: string }).code}`,
        { cause },
      )
    }
    const connection = new KafkaConnection(socket, options, frames)
    try {
      if (options.versions !== 'fixed') await connection.#negotiate()
      if (options.security?.login) await connection.#logIn(options.security.login)
    } catch (error) {
      connection.close()
      throw error
    }
    return connection
  }

  get address(): string {
    return hostPort(this.#options.to.host, this.#options.to.port)
  }
  /** The local address of the connection. Without address translation, the broker sees the same one. */
  get localAddress(): string {
    return this.#socket.localAddress
  }
  get closed(): boolean {
    return this.#ended !== undefined
  }
  get inFlight(): number {
    return this.#waiting.length
  }
  /** The versions that the broker supports, by API key. Empty with fixed versions. */
  get ranges(): ReadonlyMap<number, VersionRange> {
    return this.#ranges
  }

  /** The version to use with this broker: the highest that both sides support, at most `max`. */
  versionOf(api: Api, max = api.versions[1]): number {
    const range = this.#ranges.get(api.key)
    if (!range) throw new UnsupportedVersionError(`the broker at ${this.address} does not serve ${api.name}`)
    const version = Math.min(range[1], max, api.versions[1])
    if (version < range[0] || version < api.versions[0])
      throw new UnsupportedVersionError(
        `the broker at ${this.address} serves ${api.name} in versions ${range[0]} to ${range[1]}; this client needs one of ~${api.versions[0]} to ${Math.min(max, api.versions[1])}`,
      )
    return version
  }
  supports(api: Api, version = api.versions[0]): boolean {
    const range = this.#ranges.get(api.key)
    return range !== undefined && range[1] >= version
  }

  /** Sends a request and resolves with its response. The caller checks the error codes in it. */
  send<Q extends Fields, S extends Fields>(
    api: Api<Q, S>,
    request: RequestTo<Api<Q, S>>,
    options: SendOptions = {},
  ): Promise<ResponseOf<Api<Q, S>>> {
    const held = this.#held
    if (!held) return this.#ask(api, request, options)
    return new Promise((resolve, reject) => held.push(() => void this.#ask(api, request, options).then(resolve, reject)))
  }
  #ask<Q extends Fields, S extends Fields>(
    api: Api<Q, S>,
    request: RequestTo<Api<Q, S>>,
    { version, timeoutMs = this.#options.requestTimeoutMs ?? 30_000 }: SendOptions = {},
  ): Promise<ResponseOf<Api<Q, S>>> {
    return new Promise((resolve, reject) => {
      const chosen = version ?? this.versionOf(api as never)
      const correlationId = this.#write(api, chosen, request)
      const waiting: Waiting = { api: api as never, version: chosen, correlationId, timer: undefined, resolve: resolve as never, reject }
      waiting.timer = this.#options.host.timers.set(timeoutMs, () => {
        this.#end(new RequestTimeoutError(`${this.address} did not answer ${api.name} (version ${chosen}) within ${timeoutMs} ms`))
        this.#socket.destroy()
      })
      this.#waiting.push(waiting)
    })
  }
  /** Sends a request that has no response: Produce with acks=0. */
  sendOnly<Q extends Fields, S extends Fields>(
    api: Api<Q, S>,
    request: RequestTo<Api<Q, S>>,
    version = this.versionOf(api as never),
  ): void {
    if (this.#held) this.#held.push(() => this.#ended ?? this.#write(api, version, request))
    else this.#write(api, version, request)
  }

  /** The handler runs once when the connection has ended, with the reason, or with undefined after `close`. */
  onClose(handler: (error: Error | undefined) => void): void {
    if (this.#ended) handler(this.#closing ? undefined : this.#ended)
    else this.#closeHandlers.push(handler)
  }
  /** Closes the connection and rejects the requests without a response. */
  close(): void {
    this.#closing = true
    this.#end(new ConnectionError(`the connection to ${this.address} was closed`))
    // `end` and not `destroy`: requests that were already written (a last LeaveGroup, a batch with acks=0) are still sent.
    this.#socket.end()
  }

  #write<Q extends Fields>(api: Api<Q, Fields>, version: number, request: RequestTo<Api<Q, Fields>>): number {
    if (this.#ended) throw this.#ended
    const { inFlightMax = 1000, clientId = null } = this.#options
    if (this.#waiting.length >= inFlightMax)
      throw new ConnectionError(`${inFlightMax} requests to ${this.address} have no response yet; no more are sent`)
    const correlationId = (this.#correlationId = (this.#correlationId + 1) & 0x7fff_ffff)
    this.#socket.write(encodeRequest(api, { apiVersion: version, correlationId, clientId }, request as never))
    return correlationId
  }

  /** Begins with v3. A broker that does not know it answers in v0 with the versions that it supports (KIP-511). */
  async #negotiate(): Promise<void> {
    const request = { clientSoftwareName: software.name, clientSoftwareVersion: software.version }
    let answer: ResponseOf<typeof ApiVersions>
    try {
      answer = await this.send(ApiVersions, request, { version: 3, timeoutMs: this.#options.connectTimeoutMs ?? 10_000 })
      if (answer.errorCode === errors.unsupportedVersion.code) {
        const last = answer.apiKeys.find((range) => range.apiKey === ApiVersions.key)?.maxVersion ?? 0
        answer = await this.send(ApiVersions, request, { version: Math.max(0, Math.min(last, 3)) })
      }
    } catch (cause) {
      throwIfUnwelcome((cause as Error).cause, this.#options)
      throw new ConnectionError(
        `${this.address} did not answer the first request of a Kafka client (ApiVersions): ${(cause as Error).message}. Is it a Kafka broker's plain-text listener?`,
        { cause },
      )
    }
    if (answer.errorCode !== 0) throw new ConnectionError(`${this.address} refused ApiVersions: ${errorByCode(answer.errorCode).message}`)
    this.#ranges = new Map(answer.apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, [minVersion, maxVersion]]))
  }

  /** A login can have an end. Then the next one comes before it, and other requests wait for that (KIP-368). */
  async #logInAgain(begin: () => SaslClient): Promise<void> {
    const held: (() => void)[] = (this.#held = [])
    try {
      await this.#logIn(begin)
    } catch (cause) {
      this.#end(new ConnectionError(`the login at ${this.address} has ended: ${(cause as Error).message}`, { cause }))
      this.#socket.destroy()
    }
    this.#held = undefined
    for (const send of held) send()
  }
  async #logIn(begin: () => SaslClient): Promise<void> {
    const client = begin()
    const isFixed = this.#options.versions === 'fixed'
    const timeoutMs = this.#options.connectTimeoutMs ?? 10_000
    const { mechanism } = client
    const refused = (reason: string): AuthenticationError =>
      new AuthenticationError(`${this.address} refused the login with ${mechanism}: ${reason}`)
    const handshake = await this.#ask(SaslHandshake, { mechanism }, { version: 1, timeoutMs })
    if (handshake.errorCode === errors.illegalSaslState.code)
      throw refused('this listener has no logins; set security.protocol to PLAINTEXT, or connect to another port')
    if (handshake.errorCode !== 0) throw refused(`it offers ${handshake.mechanisms.join(', ') || 'no mechanism'}`)
    const version = isFixed ? 1 : this.versionOf(SaslAuthenticate as never)
    let message = await client.step(undefined)
    let lifetimeMs = 0
    while (message !== undefined) {
      const answer = await this.#ask(SaslAuthenticate, { authBytes: message }, { version, timeoutMs })
      if (answer.errorCode !== 0) throw refused(answer.errorMessage ?? errorByCode(answer.errorCode).message)
      message = await client.step(answer.authBytes)
      lifetimeMs = Number(answer.sessionLifetimeMs)
    }
    if (lifetimeMs > 0)
      this.#nextLogin = this.#options.host.timers.set(lifetimeMs * usedPart, () => {
        if (!this.#ended) void this.#logInAgain(begin)
      })
  }

  #received(chunk: Buffer): void {
    if (this.#ended) return
    try {
      this.#frames.received(chunk, (frame) => {
        if (!this.#ended) this.#answer(frame)
      })
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error
      this.#end(
        new ConnectionError(`${this.address} sent data that is no response of a Kafka broker: ${error.message}${this.#pendingText()}`, {
          cause: error,
        }),
      )
      this.#socket.destroy()
    }
  }
  #answer(frame: Buffer): void {
    const waiting = this.#waiting[0]
    const correlationId = frame.readInt32BE(0)
    if (!waiting) throw new MalformedError(`a response with correlation id ${correlationId}, for which there is no request,`, 0)
    if (correlationId !== waiting.correlationId)
      throw new MalformedError(`a response with correlation id ${correlationId} instead of ${waiting.correlationId}`, 0)
    // A broker answers an unknown version of ApiVersions in v0. Its error code, 35, is at the same place in every version.
    const old = waiting.api.key === ApiVersions.key && frame.length >= 6 && frame.readInt16BE(4) === errors.unsupportedVersion.code
    const { response } = decodeResponse(waiting.api, old ? 0 : waiting.version, frame)
    this.#waiting.shift()
    waiting.timer?.cancel()
    waiting.resolve(response as never)
  }

  #pendingText(): string {
    const first = this.#waiting[0]
    if (!first) return ''
    return `; waiting for ${first.api.name} (version ${first.version})${this.#waiting.length > 1 ? ` and ${this.#waiting.length - 1} more` : ''}`
  }
  /** A broker that requires a login answers ApiVersions without one, and closes the connection at the next request. */
  #loginHint(): string {
    const isSecond = this.#correlationId === 2 && this.#waiting.length > 0 && this.#ranges.size > 0
    return isSecond && !this.#options.security?.login ? '. Set security.protocol if this listener requires a login' : ''
  }
  #end(error: ConnectionError): void {
    if (this.#ended) return
    this.#ended = error
    this.#nextLogin?.cancel()
    for (const waiting of this.#waiting.splice(0)) {
      waiting.timer?.cancel()
      waiting.reject(error)
    }
    for (const handler of this.#closeHandlers.splice(0)) handler(this.#closing ? undefined : error)
  }
}
/** With TLS 1.3 the server looks at the certificate when the client counts as connected already. */
function throwIfUnwelcome(cause: unknown, { to, security }: ConnectionOptions): void {
  if (!unwelcome.test((cause as NodeJS.ErrnoException | undefined)?.code ?? '')) return
  const address = hostPort(to.host, to.port)
  throw new AuthenticationError(
    security?.tls?.key
      ? `${address} does not trust the certificate of this client. Check the settings ssl.keystore.…`
      : `${address} lets only clients with a certificate in. Set ssl.keystore.location`,
    { cause },
  )
}
