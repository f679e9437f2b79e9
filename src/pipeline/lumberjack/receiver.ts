/** Receives events of Beats, and acknowledges them when they are stored. */
import { createInflate } from 'node:zlib'
import type { Connection, Host, ListenerSocket, ListenerTls } from '../../host/host.ts'
import { ackFrame, FrameReader, LumberjackError, type Frame } from './frames.ts'

export interface ReceiverOptions {
  readonly host: Host
  readonly at: { readonly host: string | undefined; readonly port: number; readonly tls?: ListenerTls }
  /** Resolves when the sender may forget the events. Each is the text of a JSON object. */
  readonly deliver: (events: readonly string[], remoteAddress: string) => Promise<void>
  /** Called when a mistake of the sender ended its connection. The sender connects again. */
  readonly onTrouble: (error: Error, remoteAddress: string) => void
  /** A connection without data for this time between two windows is closed. 0 never closes it. */
  readonly idleMs: number
}
/** A larger window is delivered and acknowledged in parts. */
const partBytesMax = 4 * 1024 * 1024
const partEventsMax = 4096
/** Must be shorter than the timeout of any sender. */
const keepAliveMs = 5_000

export class LumberjackReceiver {
  readonly #incoming = new Map<Incoming, Promise<void>>()
  #socket: ListenerSocket | undefined

  private constructor() {}
  static async listen(options: ReceiverOptions): Promise<LumberjackReceiver> {
    const receiver = new LumberjackReceiver()
    receiver.#socket = await options.host.network.listen(options.at, (connection) => {
      const incoming = new Incoming(connection, options)
      receiver.#incoming.set(
        incoming,
        incoming.serve().finally(() => receiver.#incoming.delete(incoming)),
      )
    })
    return receiver
  }
  get port(): number {
    return this.#socket!.port
  }
  /** Waits until the events that are being delivered are acknowledged. The senders keep the others. */
  async close(): Promise<void> {
    const closed = this.#socket?.close()
    for (const incoming of this.#incoming.keys()) incoming.stop()
    await Promise.all(this.#incoming.values())
    await closed
  }
}

/** One connection. It is read again only when everything received has been delivered. */
class Incoming {
  readonly #connection: Connection
  readonly #options: ReceiverOptions
  readonly #reader = new FrameReader()
  readonly #chunks: Buffer[] = []
  #end: { error: Error | undefined } | undefined
  #wake: () => void = () => {}

  #version: 1 | 2 = 2
  #expected = 0
  #part: string[] = []
  #partBytes = 0

  constructor(connection: Connection, options: ReceiverOptions) {
    this.#connection = connection
    this.#options = options
    connection.onData((chunk) => {
      this.#chunks.push(chunk)
      connection.pause()
      this.#wake()
    })
    connection.onClose((error) => this.#finish(error))
  }
  stop(): void {
    this.#finish(undefined)
  }
  #finish(error: Error | undefined): void {
    this.#end ??= { error }
    this.#wake()
  }

  async serve(): Promise<void> {
    try {
      while (!this.#end) {
        const chunk = this.#chunks.shift()
        if (chunk) for (const frame of this.#reader.take(chunk)) await this.#take(frame)
        else await this.#next()
      }
      if (this.#end.error) throw this.#end.error
    } catch (error) {
      this.#options.onTrouble(error as Error, this.#connection.remoteAddress)
    } finally {
      this.#connection.end()
    }
  }
  #next(): Promise<void> {
    const { host, idleMs } = this.#options
    return new Promise((done) => {
      const timer = idleMs > 0 && this.#expected === 0 ? host.timers.set(idleMs, () => this.#finish(undefined)) : undefined
      this.#wake = () => {
        this.#wake = () => {}
        timer?.cancel()
        done()
      }
      this.#connection.resume()
    })
  }

  async #take(frame: Frame): Promise<void> {
    if (this.#end) return
    switch (frame.kind) {
      case 'window':
        if (this.#expected > 0) throw new LumberjackError(`a window began while ${this.#expected} events of the one before were missing`)
        this.#version = frame.version
        this.#expected = frame.count
        return
      case 'event':
        // Some senders of version 1 announce only the first window and go on sending events.
        if (this.#expected > 0) this.#expected--
        this.#part.push(frame.json.toString())
        this.#partBytes += frame.json.length
        if (this.#expected === 0 || this.#partBytes >= partBytesMax || this.#part.length >= partEventsMax)
          await this.#deliver(frame.sequence)
        return
      case 'compressed': {
        const inner = new FrameReader()
        const inflate = createInflate()
        inflate.end(frame.payload)
        for await (const piece of inflate) for (const each of inner.take(piece as Buffer)) await this.#take(each)
        return
      }
      case 'ack':
        throw new LumberjackError('the sender sent an acknowledgement, which only a receiver may send')
      default:
        return frame satisfies never
    }
  }
  async #deliver(sequence: number): Promise<void> {
    const { host, deliver } = this.#options
    const part = this.#part
    this.#part = []
    this.#partBytes = 0
    const keepAlive = host.timers.every(keepAliveMs, () => this.#connection.write([ackFrame(0, this.#version)]))
    try {
      await deliver(part, this.#connection.remoteAddress)
    } finally {
      keepAlive.cancel()
    }
    this.#connection.write([ackFrame(sequence, this.#version)])
  }
}
