/** The connection of one client: reads its bytes, sends replies and events, and limits both. */
import { hex } from '../../wire/int64.ts'
import type { Connection } from '../../host/host.ts'
import { MalformedError } from '../../wire/reader.ts'
import { keeperState, permission, xid as xids } from '../protocol/op-codes.ts'
import { WatcherEvent, type Acl, type Id } from '../protocol/records.ts'
import { isAllowed } from '../znodes/acl.ts'
import type { Session } from '../znodes/sessions.ts'
import { ClientStatistics } from './client-statistics.ts'
import type { ConnectionOwner } from './connection-owner.ts'
import { FrameBuffer } from './frame-buffer.ts'
import { greet, type NewClient } from './handshake.ts'
import { Replies } from './replies.ts'
import { Requests, type RequestingClient } from './requests.ts'

/** The connection of a client that does not read is closed when this many bytes are unsent. */
const unsentMax = 256 * 1024 * 1024
/** The largest request of a client that still has to authenticate. */
const strangerSizeMax = 16 * 1024
/** Replies of this many bytes are sent before further requests are processed. */
const flushSize = 256 * 1024

export class ClientConnection implements NewClient, RequestingClient {
  readonly socket: Connection
  /** Whether the client uses the port for TLS. */
  readonly isSecure: boolean
  readonly since: number
  readonly statistics = new ClientStatistics()
  readonly replies: Replies
  ids: Id[]
  session: Session | undefined
  readonly #owner: ConnectionOwner<ClientConnection>
  readonly #input = new FrameBuffer()
  readonly #requests: Requests
  #state: 'greeting' | 'connecting' | 'open' | 'closing' | 'closed' = 'greeting'
  #isSlow = false
  #isThrottled = false

  constructor(owner: ConnectionOwner<ClientConnection>, socket: Connection, { isSecure }: { isSecure: boolean }) {
    this.#owner = owner
    this.socket = socket
    this.since = owner.clock.now()
    this.isSecure = isSecure
    const { certificate } = socket
    this.ids = [{ scheme: 'ip', id: socket.remoteAddress }, ...(certificate ? owner.logins.certifiedIds(certificate) : [])]
    this.replies = new Replies(owner, () => owner.writerFor(this), this.statistics)
    this.#requests = new Requests(owner, this)
    socket.onData((chunk) => this.#received(chunk))
    socket.onDrain(() => this.#drained())
    socket.onClose(() => {
      this.#gone()
      owner.ended(socket)
    })
  }

  get sessionId(): bigint {
    return this.session?.id ?? 0n
  }
  get isGreeting(): boolean {
    return this.#state === 'greeting'
  }
  get isConnecting(): boolean {
    return this.#state === 'connecting'
  }
  get isOpen(): boolean {
    return this.#state === 'open' || this.#state === 'connecting'
  }
  get isClosed(): boolean {
    return this.#state === 'closed'
  }
  get address(): string {
    return `${this.socket.remoteAddress}:${this.socket.remotePort}`
  }
  get outstanding(): number {
    return this.#requests.outstanding
  }
  get unsent(): number {
    return this.replies.size
  }
  /** The interest ops of a Java SelectionKey, as `cons` shows them: 1 for reading, 4 for unsent bytes. */
  get interest(): number {
    return (this.#isBlocked() || this.#state === 'closing' ? 0 : 1) | (this.socket.bufferedSize > 0 ? 4 : 0)
  }

  // ---- receiving

  #isBlocked(): boolean {
    return this.#isSlow || this.#isThrottled || this.#state === 'connecting'
  }
  #received(chunk: Buffer): void {
    if (this.#state === 'closing' || this.#state === 'closed') return
    this.#owner.statistics.bytesReceived += chunk.length
    this.#input.push(chunk)
    this.proceed()
    this.#owner.flush()
  }
  /** Processes the complete requests until the connection is blocked. */
  proceed(): void {
    const input = this.#input
    const now = this.#owner.clock.monotonic()
    try {
      if (this.#state === 'greeting') greet(this.#owner, this, input)
      while (this.#state === 'open' && !this.#isBlocked()) {
        const size = input.peekInt32()
        if (size === undefined) return
        if (size < 0 || size > this.#owner.config.requestSizeMax) return this.refuseSize(size)
        if (size > strangerSizeMax && this.#requests.isStranger) return this.refuseSize(size)
        if (input.size < 4 + size) return
        this.#requests.take(input, input.int32(), now)
        if (this.replies.size > flushSize) this.flush()
      }
    } catch (error) {
      if (error instanceof MalformedError) {
        this.#owner.statistics.malformed++
        this.#owner.logger.warn('a client sent a malformed request; its connection is closed', { address: this.address, cause: error })
      } else
        this.#owner.logger.error('a request failed because of a bug in this server; the connection is closed', {
          address: this.address,
          cause: error,
          stack: (error as Error).stack,
        })
      this.destroy()
    }
  }
  refuseSize(size: number): void {
    this.#owner.statistics.malformed++
    this.#owner.logger.warn('a client sent a request of invalid size; its connection is closed', {
      address: this.address,
      size,
      largest: this.#requests.isStranger ? strangerSizeMax : this.#owner.config.requestSizeMax,
      session: this.session && hex(this.session.id),
      advice: size > 0 ? 'if the client needs such requests, raise jute.maxbuffer here and in the client' : undefined,
    })
    this.destroy()
  }

  // ---- states

  connecting(): void {
    this.#state = 'connecting'
  }
  opened(session: Session): void {
    this.session = session
    this.#state = 'open'
    this.statistics.lastOperation = 'SESS'
    this.#owner.established(this)
  }
  ignoreRest(): void {
    if (this.#state === 'open') this.#state = 'closing'
  }
  closeWith(text: string | Promise<string>): void {
    this.#input.clear()
    this.#state = 'closing'
    if (typeof text === 'string') return this.#endWith(text)
    text.then(
      (answer) => this.#endWith(answer),
      (cause: unknown) => {
        this.#owner.logger.error('a four-letter word failed', { cause })
        this.#endWith('')
      },
    )
  }
  #endWith(text: string): void {
    if (text !== '') this.socket.write([Buffer.from(text)])
    this.#end()
  }

  // ---- watches

  notify(type: number, path: string, zxid: bigint, acl: readonly Acl[]): void {
    const { reading } = this.#owner
    if (!reading.skipACL && !isAllowed(acl, permission.read, this.ids, reading.schemes)) return
    this.sendEvent(type, path, zxid)
  }
  sendEvent(type: number, path: string, zxid: bigint): void {
    if (this.#state !== 'open') return
    this.#owner.statistics.watchBytes += this.replies.add(xids.notification, zxid, (writer) => {
      WatcherEvent.write(writer, { type, state: keeperState.syncConnected, path })
      return 0
    })
  }

  // ---- sending

  /** Sends all written replies and events. */
  flush(): void {
    const pieces = this.replies.finish()
    if (this.#state === 'closed' || pieces.length === 0) return
    if (!this.socket.write(pieces) && !this.#isSlow) {
      this.#isSlow = true
      this.socket.pause()
    }
    if (this.socket.bufferedSize > unsentMax) {
      this.#owner.logger.warn('a client does not read its replies; its connection is closed', {
        address: this.address,
        unsent: this.socket.bufferedSize,
      })
      this.destroy()
    }
  }
  #drained(): void {
    if (!this.#isSlow) return
    this.#isSlow = false
    this.#resume()
  }
  throttle(): void {
    this.#isThrottled = true
    this.#owner.statistics.throttleWaits++
    this.socket.pause()
    this.#owner.throttled(this)
  }
  /** Called when the server is no longer overloaded. */
  relieved(): void {
    if (!this.#isThrottled) return
    this.#isThrottled = false
    this.#resume()
  }
  #resume(): void {
    if (this.#isSlow || this.#isThrottled || this.#state === 'closed') return
    this.socket.resume()
    this.proceed()
    this.#owner.flush()
  }

  // ---- ending

  finish(): void {
    if (this.#state === 'closed') return
    this.flush()
    this.#end()
    this.#gone()
  }
  #end(): void {
    this.#owner.ending(this.socket)
    this.socket.end()
  }
  destroy(): void {
    if (this.#state === 'closed') return
    this.socket.destroy()
    this.#gone()
  }
  #gone(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#requests.clear()
    this.#input.clear()
    this.replies.finish()
    this.#owner.closed(this)
  }
}
