/** One client's connection: reads requests and sends their responses in the same order. Many requests may be in progress. */
import { MalformedError } from '../../wire/reader.ts'
import { UnsentRangeError, type Connection, type Host, type Timer } from '../../host/host.ts'
import { Waiters } from '../replication/waiters.ts'
import { Authentication } from '../security/authentication.ts'
import type { BrokerLogins } from '../security/broker-logins.ts'
import { closeConnection, noAnswer, type ConnectionFacts } from './handler.ts'
import type { Begun, Dispatcher, ResponsePieces } from './dispatch.ts'
import { FrameCutter, FrameRefusedError, type FrameMemory } from './frames.ts'

/** Requests of one connection that may be in progress or waiting. Further ones stay in the socket. */
const requestsMax = 256

/** A request's place in the order of responses. */
interface Slot {
  frame: Buffer | undefined
  readonly frameSize: number
  /** Monotonic ms. */
  readonly receivedAt: number
  readonly begunAt: number
  /** Only set if the response had to wait for those of earlier requests. */
  answeredAt: number | undefined
  begun: Begun | undefined
  /** The response that leaves together with this one, before it. */
  before: Slot | undefined
  answer: ResponsePieces | undefined
  /** Called when the response has left the socket. */
  sent: readonly (() => void)[]
}

interface ConnectionOptions {
  host: Host
  dispatcher: Dispatcher
  listener: string
  frameSizeMax: number
  memory: FrameMemory
  id: string
  closed: (connection: ClientConnection) => void
  /** On a listener that requires a login. */
  logins?: BrokerLogins
  /** The client's name in ACLs if it does not log in. */
  principal: string
}

export class ClientConnection {
  readonly #socket: Connection
  readonly #options: ConnectionOptions
  readonly #cutter: FrameCutter
  readonly #slots: Slot[] = []
  readonly #closeHandlers = new Waiters<() => void>()
  readonly #facts: ConnectionFacts
  /** Monotonic ms. */
  readonly #acceptedAt: number
  #outgoing: ResponsePieces = []
  /** The last request whose response is in `#outgoing`. It leads to the others. */
  #answered: Slot | undefined
  /** When the first of them was received, monotonic ms. */
  #oldestAt = 0
  /** Flushed responses that the client has not read yet. */
  #unsent: { readonly answered: Slot; readonly flushedAt: number }[] = []
  /** Monotonic ms of the last bytes received. */
  #receivedAt = 0
  #isReceiving = false
  /** Called when `#outgoing` has left the socket. */
  #sent: (() => void)[] = []
  #flushing = false
  /** A handler without `inPlace` is running: the next request waits. */
  #held = false
  #draining = false
  #paused = false
  #closed = false
  /** Set while the client has to wait because it has exceeded a quota. */
  #muted: Timer | undefined
  #mutedUntil = 0
  /** The requests in progress are answered, then the connection closes. */
  #ending = false
  /** Monotonic ms of the last byte received or sent. */
  activeAt: number

  constructor(socket: Connection, options: ConnectionOptions) {
    this.#socket = socket
    this.#options = options
    this.activeAt = this.#acceptedAt = options.host.clock.monotonic()
    this.#cutter = new FrameCutter({
      sizeMax: options.logins?.requestSizeMax(options.listener) ?? options.frameSizeMax,
      memory: options.memory,
      resume: () => this.#work(),
    })
    const authentication = options.logins && this.#authentication(options.logins)
    this.#facts = {
      listener: options.listener,
      authentication,
      get principal() {
        return authentication?.principal ?? options.principal
      },
      connectionId: options.id,
      remoteAddress: socket.remoteAddress,
      localAddress: socket.localAddress,
      localPort: socket.localPort,
      sendsRanges: socket.writeWithRanges !== undefined,
      onClosed: (then) => {
        if (this.#closed) then()
        else this.#closeHandlers.add(then)
        return () => void this.#closeHandlers.delete(then)
      },
    }
    const received = (chunk: Buffer): void => {
      if (this.#ending) return
      this.activeAt = this.#receivedAt = options.host.clock.monotonic()
      this.#cutter.push(chunk)
      this.#isReceiving = true
      this.#work()
      this.#isReceiving = false
      this.#cutter.keep()
    }
    socket.onData(received, () => this.#cutter.room())
    socket.onDrain(() => {
      this.#draining = false
      this.#sentAll()
      this.#work()
    })
    socket.onClose((error) => (error instanceof UnsentRangeError ? this.#refuse(error) : this.#gone()))
  }

  get remoteAddress(): string {
    return this.#socket.remoteAddress
  }
  /** How long the client has taken for its login so far, ms. 0 after the login, and on a listener without logins. */
  loginMs(now: number): number {
    const { authentication } = this.#facts
    return authentication === undefined || authentication.isDone ? 0 : now - this.#acceptedAt
  }
  /** No request is in progress. */
  get idle(): boolean {
    return this.#slots.length === 0
  }
  /** Holds memory for a frame of which only a part has arrived. */
  get stalled(): boolean {
    return this.#cutter.partial && !this.#cutter.starved
  }

  /**
   * Accepts no further request, answers those in progress and closes the connection. Bytes that still arrive are read and discarded: a
   * socket that is not read never reports that the client has closed its side, and the shutdown would wait for its whole grace period.
   */
  end(): void {
    this.#ending = true
    this.#socket.resume()
    if (this.#slots.length === 0) this.#socket.end()
  }
  destroy(): void {
    this.#socket.destroy()
  }

  #authentication(logins: BrokerLogins): Authentication {
    const { host, listener, frameSizeMax } = this.#options
    return new Authentication({
      host,
      logins,
      listener,
      from: `${this.#socket.remoteAddress}:${this.#socket.remotePort}`,
      accepted: () => (this.#cutter.sizeMax = frameSizeMax),
      end: () => this.end(),
    })
  }

  #work(): void {
    try {
      while (!this.#closed && !this.#ending && !this.#held && !this.#muted && !this.#draining && this.#slots.length < requestsMax) {
        const frame = this.#cutter.next()
        if (!frame) break
        this.#begin(frame)
      }
    } catch (error) {
      if (!(error instanceof FrameRefusedError) && !(error instanceof MalformedError)) throw error
      this.#refuse(error)
      return
    }
    const full = this.#held || this.#muted !== undefined || this.#draining || this.#cutter.starved || this.#slots.length >= requestsMax
    if (full === this.#paused || this.#closed || this.#ending) return
    this.#paused = full
    if (full) this.#socket.pause()
    else this.#socket.resume()
  }

  #refuse(error: Error): void {
    const { host, listener } = this.#options
    host.logger
      .named('kafka.broker')
      .warn('connection closed', { from: `${this.#socket.remoteAddress}:${this.#socket.remotePort}`, listener, because: error.message })
    this.#socket.destroy()
    this.#gone()
  }

  #begin(frame: Buffer): void {
    const receivedAt = this.#receivedAt
    const slot: Slot = {
      frame,
      frameSize: frame.length,
      receivedAt,
      // Reading the clock for each request would cost more than some requests.
      begunAt: this.#isReceiving ? receivedAt : this.#options.host.clock.monotonic(),
      answeredAt: undefined,
      begun: undefined,
      before: undefined,
      answer: undefined,
      sent: [],
    }
    this.#slots.push(slot)
    const { authentication } = this.#facts
    const begun = authentication?.expectsBareMessage
      ? bareMessage(frame, authentication)
      : this.#options.dispatcher.begin(frame, this.#facts)
    slot.begun = begun
    if (begun.answer instanceof Promise) {
      if (!begun.inPlace) this.#held = true
      begun.answer.then((answer) => {
        if (!begun.inPlace) this.#held = false
        this.#release(slot, begun)
        this.#mute(begun.throttleMs)
        this.#settle(slot, answer)
        this.#work()
      })
    } else {
      this.#release(slot, begun)
      this.#mute(begun.throttleMs)
      this.#settle(slot, begun.answer)
    }
  }
  /** Reads no further request for this long. Responses are sent. */
  #mute(ms: number): void {
    if (ms <= 0 || this.#closed) return
    const { clock, timers } = this.#options.host
    const until = clock.monotonic() + ms
    if (this.#muted && until <= this.#mutedUntil) return
    this.#muted?.cancel()
    this.#mutedUntil = until
    this.#muted = timers.set(ms, () => {
      this.#muted = undefined
      this.#work()
    })
  }

  #release(slot: Slot, begun: Begun): void {
    const { frame } = slot
    if (frame) begun.answered(() => this.#options.memory.reuse(frame))
    slot.frame = undefined
    slot.sent = begun.sent
  }

  #settle(slot: Slot, answer: ResponsePieces | typeof noAnswer | typeof closeConnection): void {
    if (this.#closed) return
    if (answer === closeConnection) {
      this.#socket.destroy()
      this.#gone()
      return
    }
    slot.answer = answer === noAnswer ? [] : answer
    if (slot !== this.#slots[0]) slot.answeredAt = this.#options.host.clock.monotonic()
    while (this.#slots.length > 0 && this.#slots[0].answer) {
      const done = this.#slots.shift()!
      if (done.answer!.length > 0) {
        if (this.#answered) done.before = this.#answered
        else this.#oldestAt = done.receivedAt
        this.#answered = done
      }
      this.#options.memory.release(done.frameSize)
      for (const piece of done.answer!) this.#outgoing.push(piece)
      // `#answered` must not keep the bytes alive.
      done.answer = undefined
      for (const then of done.sent) this.#sent.push(then)
    }
    if (this.#outgoing.length > 0 && !this.#flushing) {
      this.#flushing = true
      this.#options.host.timers.afterPromises(() => this.#flush())
    }
    if (this.#ending && this.#slots.length === 0 && !this.#flushing) this.#socket.end()
  }

  /** Sends in one write all responses that became ready in this turn of the event loop, before the work that follows from them begins. */
  #flush(): void {
    this.#flushing = false
    if (this.#closed) return
    const pieces = this.#outgoing
    const sent = this.#sent
    this.#outgoing = []
    if (sent.length > 0) this.#sent = []
    this.activeAt = this.#options.host.clock.monotonic()
    const whenSent = sent.length === 0 ? undefined : () => sent.forEach((then) => then())
    const room = pieces.every(isBytes) ? this.#socket.write(pieces, whenSent) : this.#socket.writeWithRanges!(pieces, whenSent)
    this.#flushed(room)
    if (!room) this.#draining = true
    if (this.#ending && this.#slots.length === 0) this.#socket.end()
    else this.#work()
  }

  /** Reports slow requests. */
  #flushed(isSent: boolean): void {
    const answered = this.#answered
    if (!answered) return
    this.#answered = undefined
    const { activeAt: flushedAt } = this
    if (!isSent) this.#unsent.push({ answered, flushedAt })
    else if (flushedAt - this.#oldestAt > this.#options.dispatcher.slowMs || this.#muted) took(answered, flushedAt, flushedAt)
  }
  #sentAll(): void {
    if (this.#unsent.length === 0) return
    const sentAt = this.#options.host.clock.monotonic()
    for (const { answered, flushedAt } of this.#unsent) took(answered, flushedAt, sentAt)
    this.#unsent = []
  }

  #gone(): void {
    if (this.#closed) return
    this.#closed = true
    this.#muted?.cancel()
    for (const slot of this.#slots) this.#options.memory.release(slot.frameSize)
    this.#slots.length = 0
    this.#outgoing = []
    this.#cutter.close()
    for (const then of this.#closeHandlers) then()
    this.#closeHandlers.clear()
    this.#options.closed(this)
  }
}

const isBytes = (piece: ResponsePieces[number]): piece is Uint8Array => piece instanceof Uint8Array

function took(last: Slot, flushedAt: number, sentAt: number): void {
  for (let slot: Slot | undefined = last; slot; slot = slot.before) {
    const { begun, receivedAt, begunAt, answeredAt = flushedAt } = slot
    begun?.took({ receivedAt, begunAt, answeredAt, flushedAt, sentAt })
  }
}

/** A login's message without a header. Its answer has none either, and a refusal closes the connection without an answer. */
function bareMessage(frame: Buffer, authentication: Authentication): Begun {
  const answer = async (): Promise<Uint8Array[] | typeof closeConnection> => {
    const step = await authentication.authenticate(frame)
    if (step.kind === 'refused') return closeConnection
    const size = Buffer.alloc(4)
    size.writeInt32BE(step.message.length)
    return [size, step.message]
  }
  return { answer: answer(), inPlace: false, answered: () => {}, took: () => {}, sent: [], throttleMs: 0 }
}
