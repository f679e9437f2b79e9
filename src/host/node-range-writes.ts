/** Writes with ranges of files, on a connection without TLS. The kernel sends the ranges from its page cache, without a copy. */
import type { Socket } from 'node:net'
import { UnsentRangeError, type FileRange } from './host.ts'
import { NodeFile } from './node-file.ts'

/** Only a write of Node's stream learns when a full socket has space again, or why it is broken. So this much of a range is copied then. */
const copiedSize = 16 * 1024

type Step =
  | { readonly kind: 'bytes'; readonly pieces: Uint8Array[] }
  | { readonly kind: 'range'; readonly range: FileRange; sentSize: number }
  | { readonly kind: 'sent'; readonly sent: () => void }

/** `sendfile` runs on the event loop. In the thread pool, or with `TCP_CORK`, it is an eighth slower. */
export class RangeWrites {
  readonly #socket: Socket
  readonly #descriptor: number
  readonly #drained: () => void
  #steps: Step[] = []
  #waitingSize = 0
  #isBusy = false
  #isEnding = false

  constructor(socket: Socket, descriptor: number, drained: () => void) {
    this.#socket = socket
    this.#descriptor = descriptor
    this.#drained = drained
    socket.once('close', () => {
      this.#waitingSize = 0
      for (const step of this.#steps.splice(0)) if (step.kind === 'sent') step.sent()
    })
  }
  /** A write has not reached the kernel yet. Meanwhile all writes of the connection, and its end, must go through this object. */
  get isBusy(): boolean {
    return this.#isBusy
  }
  /** The bytes that the socket's stream has not received yet. */
  get waitingSize(): number {
    return this.#waitingSize
  }
  /** As in `Connection`. */
  write(pieces: readonly (Uint8Array | FileRange)[], sent: (() => void) | undefined): boolean {
    for (const piece of pieces) {
      const last = this.#steps.at(-1)
      if (!(piece instanceof Uint8Array)) this.#steps.push({ kind: 'range', range: piece, sentSize: 0 })
      else if (last?.kind === 'bytes') last.pieces.push(piece)
      else this.#steps.push({ kind: 'bytes', pieces: [piece] })
      this.#waitingSize += piece.length
    }
    if (sent) this.#steps.push({ kind: 'sent', sent })
    if (this.#isBusy) return false
    this.#isBusy = true
    return this.#writeOn()
  }
  /** Only while it is busy. */
  end(): void {
    this.#isEnding = true
  }

  /** Returns true when the kernel has everything. */
  #writeOn(): boolean {
    const socket = this.#socket
    // After the close, the descriptor's number belongs to another file.
    while (socket.writable) {
      if (socket.writableLength > 0) {
        socket.write(nothing, () => this.#writeOn() && this.#drained())
        return false
      }
      const step = this.#steps.at(0)
      if (!step) {
        this.#isBusy = false
        if (this.#isEnding) socket.end()
        return true
      }
      if (step.kind === 'range') this.#sendSome(step)
      else {
        this.#steps.shift()
        if (step.kind === 'bytes') this.#writeBytes(step.pieces)
        else step.sent()
      }
    }
    return false
  }
  #writeBytes(pieces: readonly Uint8Array[]): void {
    const socket = this.#socket
    socket.cork()
    for (const piece of pieces) {
      socket.write(piece)
      this.#waitingSize -= piece.length
    }
    socket.uncork()
  }
  #sendSome(step: Extract<Step, { kind: 'range' }>): void {
    const socket = this.#socket
    const { position, length } = step.range
    const advance = (size: number): void => {
      step.sentSize += size
      this.#waitingSize -= size
    }
    try {
      const file = step.range.file()
      if (file instanceof NodeFile) advance(file.sendTo(this.#descriptor, position + step.sentSize, length - step.sentSize))
      if (step.sentSize < length) {
        const bytes = Buffer.allocUnsafe(Math.min(copiedSize, length - step.sentSize))
        if (file.readSync(bytes, position + step.sentSize) < bytes.length)
          throw new Error(`${file.path} ends before byte ${position + length}`)
        socket.write(bytes)
        advance(bytes.length)
      }
      if (step.sentSize === length) this.#steps.shift()
    } catch (cause) {
      // The other side expects these bytes next. No others can take their place.
      socket.destroy(new UnsentRangeError((cause as Error).message, { cause }))
    }
  }
}
const nothing = Buffer.alloc(0)
