/** One client's connection: reads requests and sends their responses in the same order. Many requests may be in progress. */
import { MalformedError } from '../../wire/reader.ts'
import { UnsentRangeError, type Connection, type Host, type Timer } from '../../host/host.ts'
import { Waiters } from '../replication/waiters.ts'
import { Authentication } from '../security/authentication.ts'
import type { BrokerLogins } from '../security/broker-logins.ts'
import { closeConnection, noAnswer, type ConnectionFacts } from './handler.ts'
import type { Begun, ResponsePieces } from './begun-request.ts'
import type { Dispatcher } from './dispatch.ts'
import { FrameCutter, FrameRefusedError, type FrameMemory } from './frames.ts'
import { Gathered } from './gathered.ts'

/** Requests of one connection that may be in progress or waiting. Further ones stay in the socket. */
const requestsMax = 256

/** A request's place in the order of responses. */
class Slot {
  frame: Buffer | undefined
  readonly frameSize: number
  /** Monotonic ms. */
  readonly receivedAt: number
  readonly begunAt: number
  /** Only set if the response had to wait for those of earlier requests. */
  answeredAt: number | undefined
  readonly begun: Begun
  /** The request behind this one, while this one is in progress. */
  next: Slot | undefined
  /** The response that leaves together with this one, before it. */
  before: Slot | undefined
  answer: ResponsePieces | undefined
  readonly #late: (slot: Slot) => void

  constructor(frame: Buffer, begun: Begun, receivedAt: number, begunAt: number, late: (slot: Slot) => void) {
    this.frame = frame
    this.frameSize = frame.length
    this.begun = begun
    this.receivedAt = receivedAt
    this.begunAt = begunAt
    this.#late = late
  }
  answered(): void {
    this.#late(this)
  }
}

/** Sends the responses of many connections together, with one look at the clock. */
export function flushesOn({ clock, timers }: Host): Gathered<ClientConnection> {
  return new Gathered(timers, (connections) => {
    const now = clock.monotonic()
    for (const connection of connections) connection.flush(now)
  })
}

interface ConnectionOptions {
  host: Host
  dispatcher: Dispatcher
  listener: string
  frameSizeMax: number
  memory: FrameMemory
  flushes: Gathered<ClientConnection>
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
  #first: Slot | undefined
  #last: Slot | undefined
  #slotCount = 0
  readonly #closeHandlers = new Waiters<() => void>()
  readonly #facts: ConnectionFacts
  /** Monotonic ms. */
  readonly #acceptedAt: number
  #outgoing: ResponsePieces | undefined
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
  readonly #sent: (() => void)[] = []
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
  /** The socket's `sendingMark` at the last look. */
  #sendingMark = 0
  /** Monotonic ms of the last byte received or sent. The progress of a large response is only seen by `noteSending`. */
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
    this.#facts = {
      listener: options.listener,
      authentication: options.logins && this.#authentication(options.logins),
      principalWithoutLogin: options.principal,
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
      this.activeAt = options.host.clock.monotonic()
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
  /** A client that has taken more of a large response since the last call is active. */
  noteSending(now: number): void {
    if (!this.#draining) return
    const mark = this.#socket.sendingMark ?? this.#socket.bufferedSize
    if (mark !== this.#sendingMark) this.activeAt = now
    this.#sendingMark = mark
  }
  /** No request is in progress. */
  get idle(): boolean {
    return this.#slotCount === 0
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
    if (this.#slotCount === 0) this.#socket.end()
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
      while (!this.#closed && !this.#ending && !this.#held && !this.#muted && !this.#draining && this.#slotCount < requestsMax) {
        const frame = this.#cutter.next()
        if (!frame) break
        this.#begin(frame)
      }
    } catch (error) {
      if (!(error instanceof FrameRefusedError) && !(error instanceof MalformedError)) throw error
      this.#refuse(error)
      return
    }
    const full = this.#held || this.#muted !== undefined || this.#draining || this.#cutter.starved || this.#slotCount >= requestsMax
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
    // Reading the clock for each request would cost more than some requests.
    const begunAt = this.#isReceiving ? receivedAt : this.#options.host.clock.monotonic()
    const { authentication } = this.#facts
    let begun: Begun
    // From here on the request is in progress, also for a handler that ends the connection.
    this.#slotCount++
    try {
      begun = authentication?.expectsBareMessage ? bareMessage(frame, authentication) : this.#options.dispatcher.begin(frame, this.#facts)
    } catch (error) {
      this.#options.memory.release(frame.length)
      throw error
    }
    const slot = new Slot(frame, begun, receivedAt, begunAt, this.#late)
    if (this.#last) this.#last.next = slot
    else this.#first = slot
    this.#last = slot
    if (begun.answer !== undefined) return this.#settle(slot)
    begun.waiter = slot
    if (!begun.inPlace) this.#held = true
  }
  readonly #late = (slot: Slot): void => {
    if (!slot.begun.inPlace) this.#held = false
    this.#settle(slot)
    this.#work()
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

  #settle(slot: Slot): void {
    const { begun, frame } = slot
    const { memory } = this.#options
    begun.answered(memory.releaseOf(frame!))
    slot.frame = undefined
    this.#mute(begun.throttleMs)
    if (this.#closed) return callingAll(begun.sent)()
    const answer = begun.answer!
    if (answer === closeConnection) {
      this.#socket.destroy()
      this.#gone()
      return
    }
    slot.answer = answer === noAnswer ? [] : answer
    if (slot !== this.#first) slot.answeredAt = this.#options.host.clock.monotonic()
    while (this.#first?.answer) this.#takeFirst(this.#first)
    if (this.#outgoing && !this.#flushing) {
      this.#flushing = true
      this.#options.flushes.add(this)
    }
    if (this.#ending && this.idle && !this.#flushing) this.#socket.end()
  }
  /** Moves the response to the outgoing ones. */
  #takeFirst(slot: Slot): void {
    this.#first = slot.next
    if (!this.#first) this.#last = undefined
    this.#slotCount--
    const pieces = slot.answer!
    // A slot that has reached the old generation would keep all later ones alive until the next full collection.
    slot.next = slot.answer = undefined
    if (pieces.length > 0) {
      if (this.#answered) slot.before = this.#answered
      else this.#oldestAt = slot.receivedAt
      this.#answered = slot
      if (!this.#outgoing) this.#outgoing = pieces
      else for (const piece of pieces) this.#outgoing.push(piece)
    }
    const { sent } = slot.begun
    if (sent.length > 0) this.#sent.push(...sent)
    this.#options.memory.release(slot.frameSize)
  }

  /** Sends in one write all responses that became ready in this turn of the event loop, before the work that follows from them begins. */
  flush(now: number): void {
    this.#flushing = false
    if (this.#closed) return
    const pieces = this.#outgoing!
    this.#outgoing = undefined
    this.activeAt = now
    const whenSent = this.#sent.length === 0 ? undefined : callingAll(this.#sent.splice(0))
    const room = pieces.every(isBytes) ? this.#socket.write(pieces, whenSent) : this.#socket.writeWithRanges!(pieces, whenSent)
    this.#flushed(room)
    if (!room) {
      this.#draining = true
      this.noteSending(now)
    }
    if (this.#ending && this.#slotCount === 0) this.#socket.end()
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
    for (const { answered, flushedAt } of this.#unsent) took(answered, flushedAt, this.activeAt)
    this.#unsent = []
  }

  #gone(): void {
    if (this.#closed) return
    this.#closed = true
    this.#muted?.cancel()
    for (let slot = this.#first; slot; slot = slot.next) {
      this.#options.memory.release(slot.frameSize)
      if (slot.answer) this.#sent.push(...slot.begun.sent)
    }
    // Responses that will never leave give back their buffers and files.
    callingAll(this.#sent.splice(0))()
    this.#first = this.#last = this.#outgoing = undefined
    this.#slotCount = 0
    this.#cutter.close()
    for (const then of this.#closeHandlers) then()
    this.#closeHandlers.clear()
    this.#options.closed(this)
  }
}

const callingAll = (all: readonly (() => void)[]) => (): void => all.forEach((then) => then())
const isBytes = (piece: ResponsePieces[number]): piece is Uint8Array => piece instanceof Uint8Array

function took(last: Slot, flushedAt: number, sentAt: number): void {
  for (let slot: Slot | undefined = last; slot; slot = slot.before) {
    const { begun, receivedAt, begunAt, answeredAt = flushedAt } = slot
    begun.took({ receivedAt, begunAt, answeredAt, flushedAt, sentAt })
  }
}

/** A login's message without a header. Its answer has none either, and a refusal closes the connection without an answer. */
function bareMessage(frame: Buffer, authentication: Authentication): Begun {
  const begun: { -readonly [Name in keyof Begun]: Begun[Name] } = {
    answer: undefined,
    waiter: undefined,
    inPlace: false,
    answered: () => {},
    took: () => {},
    sent: [],
    throttleMs: 0,
  }
  void authentication.authenticate(frame).then((step) => {
    if (step.kind === 'refused') begun.answer = closeConnection
    else {
      const size = Buffer.alloc(4)
      size.writeInt32BE(step.message.length)
      begun.answer = [size, step.message]
    }
    begun.waiter!.answered()
  })
  return begun
}
