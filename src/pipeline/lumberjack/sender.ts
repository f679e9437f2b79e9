/** Sends events to one of several servers, and repeats them until they are acknowledged. */
import { promisify } from 'node:util'
import { deflate } from 'node:zlib'
import type { Connection, Host, TlsOptions } from '../../host/host.ts'
import { Retries, StoppedError } from '../../host/retries.ts'
import { compressedHeader, eventFrames, FrameReader, LumberjackError, windowFrame } from './frames.ts'

interface SenderOptions {
  readonly host: Host
  readonly servers: readonly { readonly host: string; readonly port: number }[]
  /** Undefined for clear text. */
  readonly tls?: TlsOptions
  /** 0 does not compress, 9 compresses most and takes the longest. */
  readonly compressionLevel: number
  /** After this time without a response, the events are sent again on another connection. */
  readonly timeoutMs: number
  readonly backoffMs: { readonly first: number; readonly most: number }
  readonly onTrouble: (error: Error) => void
}
interface Window {
  readonly events: readonly Uint8Array[]
  acked: number
  /** Number of acknowledged events when this connection was opened. */
  base: number
  readonly done: () => void
}
/** The next window travels while the server works on one. */
const inFlightMax = 2
const compress = promisify(deflate)

export class LumberjackSender {
  readonly #options: SenderOptions
  readonly #windows: Window[] = []
  readonly #retries: Retries
  readonly #running: Promise<void>
  #turn = 0
  #isClosed = false
  #wake: () => void = () => {}

  constructor(options: SenderOptions) {
    this.#options = options
    this.#retries = new Retries(options.host.timers, options.onTrouble, { firstMs: options.backoffMs.first, maxMs: options.backoffMs.most })
    this.#running = this.#run()
  }
  /** Resolves when a server has acknowledged all events, even if none can be reached for a while. */
  send(events: readonly Uint8Array[]): Promise<void> {
    if (events.length === 0) return Promise.resolve()
    return new Promise((done) => {
      this.#windows.push({ events, acked: 0, base: 0, done })
      this.#wake()
    })
  }
  /** Events without an acknowledgement stay unacknowledged. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retries.close()
    this.#wake()
    await this.#running
  }
  /** Resolves at the next change, or after `ms`. */
  #change(ms?: number): Promise<void> {
    return new Promise((done) => {
      const timer = ms === undefined ? undefined : this.#options.host.timers.set(ms, () => this.#wake())
      this.#wake = () => {
        timer?.cancel()
        this.#wake = () => {}
        done()
      }
    })
  }

  async #run(): Promise<void> {
    while (!this.#isClosed)
      if (this.#windows.length === 0) await this.#change()
      else
        await this.#retries
          .until((progressed) => this.#useNext(progressed))
          .catch((error: unknown) => {
            if (!(error instanceof StoppedError)) throw error
          })
  }
  async #useNext(onProgress: () => void): Promise<void> {
    const { host, servers, tls, timeoutMs } = this.#options
    const server = servers[this.#turn++ % servers.length]
    try {
      await this.#use(await host.network.connect({ ...server, timeoutMs, tls }), onProgress)
    } catch (cause) {
      throw new LumberjackError(`${server.host}:${server.port}: ${(cause as Error).message}`, { cause })
    }
  }
  /** Sends on this connection until it ends. Throws if the server has not acknowledged everything that was sent. */
  async #use(connection: Connection, onProgress: () => void): Promise<void> {
    const { host, timeoutMs } = this.#options
    const reader = new FrameReader()
    let written = 0
    let heardAt = host.clock.monotonic()
    let end: { error: Error | undefined } | undefined
    const finish = (error: Error | undefined): void => {
      end ??= { error }
      connection.destroy()
      this.#wake()
    }
    connection.onClose(finish)
    connection.onData((chunk) => {
      try {
        for (const frame of reader.take(chunk)) {
          if (frame.kind !== 'ack') throw new LumberjackError(`expected an acknowledgement, received a frame ${frame.kind}`)
          heardAt = host.clock.monotonic()
          if (frame.sequence === 0) continue
          if (this.#acknowledged(frame.sequence, written)) written--
          onProgress()
        }
      } catch (error) {
        finish(error as Error)
      }
    })
    while (!end && !this.#isClosed) {
      if (written < Math.min(this.#windows.length, inFlightMax)) {
        const window = this.#windows[written]
        window.base = window.acked
        const pieces = await this.#packed(window.events.slice(window.acked))
        if (written === 0) heardAt = host.clock.monotonic()
        written++
        if (!end) connection.write(pieces)
        continue
      }
      await this.#change(written > 0 ? timeoutMs : undefined)
      if (written > 0 && host.clock.monotonic() - heardAt >= timeoutMs)
        finish(new LumberjackError(`no acknowledgement came within ${timeoutMs} ms`))
    }
    connection.destroy()
    if (written > 0 && !this.#isClosed) throw end?.error ?? new LumberjackError('the server closed the connection')
  }
  /** Returns whether the oldest window is fully acknowledged. */
  #acknowledged(sequence: number, written: number): boolean {
    const [window] = this.#windows
    if (written === 0 || window.base + sequence > window.events.length)
      throw new LumberjackError(`the server acknowledged event ${sequence}, which was not sent to it`)
    window.acked = Math.max(window.acked, window.base + sequence)
    if (window.acked < window.events.length) return false
    this.#windows.shift()
    window.done()
    this.#wake()
    return true
  }
  async #packed(events: readonly Uint8Array[]): Promise<Uint8Array[]> {
    const { compressionLevel: level } = this.#options
    const frames = eventFrames(events)
    if (level === 0) return [windowFrame(events.length), frames]
    const payload = await compress(frames, { level })
    return [windowFrame(events.length), compressedHeader(payload.length), payload]
  }
}
