/** Cuts a connection's bytes into frames: int32 size, then that many bytes. Limits the size, and recognises other protocols. */
import { BufferPool } from '../../wire/buffer-pool.ts'
import { readInt32 } from '../../wire/int64.ts'
import { Copies, viewOf } from '../../wire/views.ts'

/** The connection has to be closed. The message is for the log. */
export class FrameRefusedError extends Error {}

/** Smaller frames are not counted: sockets buffer as many bytes anyway. */
const accountedMin = 64 * 1024

/** Bytes of released buffers that are kept for the next frames. */
const pooledBytesMax = 32 * 1024 * 1024

/** As many bytes as a socket usually has at once. At most this much of a large frame is copied. */
const scratchSize = 64 * 1024

/** Bytes of large frames that a broker holds at once, over all its connections. */
export class FrameMemory {
  readonly #bytesMax: number
  readonly #pool = new BufferPool(pooledBytesMax)
  /** Receives bytes that do not belong to a large frame. All connections share it: each consumes its bytes before the next read. */
  readonly scratch = Buffer.allocUnsafeSlow(scratchSize)
  /** Small frames. */
  readonly copies = new Copies()
  #claimed = 0
  #waiting: { size: number; granted: () => void }[] = []
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }
  get waiting(): number {
    return this.#waiting.length
  }
  /** A buffer for a frame. Return it with `releaseOf` when the frame is not in use any more, or leave it to the garbage collector. */
  buffer(size: number): Buffer {
    return this.#pool.take(size)
  }
  /** The returned function allows the frame's bytes to be overwritten. Small frames need none. */
  releaseOf(frame: Buffer): (() => void) | undefined {
    return frame.length >= accountedMin ? this.#pool.reuse.bind(this.#pool, frame) : undefined
  }

  /** Claims memory for a frame. Returns true when it is free; otherwise calls `granted` later, in the order of the claims. */
  claim(size: number, granted: () => void): boolean {
    if (size < accountedMin || (this.#waiting.length === 0 && this.#claimed + size <= this.#bytesMax)) {
      if (size >= accountedMin) this.#claimed += size
      return true
    }
    this.#waiting.push({ size, granted })
    return false
  }
  release(size: number): void {
    if (size < accountedMin) return
    this.#claimed -= size
    while (this.#waiting.length > 0 && this.#claimed + this.#waiting[0].size <= this.#bytesMax) {
      const next = this.#waiting.shift()!
      this.#claimed += next.size
      next.granted()
    }
  }
  /** Cancels a claim that was not granted yet. */
  forget(granted: () => void): void {
    this.#waiting = this.#waiting.filter((waiting) => waiting.granted !== granted)
  }
}

const nothing = Buffer.alloc(0)

/**
 * Large frames are received in their own buffer: `room` returns the place for the next bytes, which are not copied again. Everything else
 * arrives in one scratch buffer that all connections share. `keep` copies what is left there after the complete frames are cut.
 */
export class FrameCutter {
  /** A larger frame is refused. */
  sizeMax: number
  readonly #memory: FrameMemory
  /** Bytes that were received. Those from `#at` on are not processed yet. */
  #input: Buffer = nothing
  #at = 0
  /** The input is valid only until `keep`. */
  #isShared = false
  /** A copy of a shared input, which serves all small frames in it. */
  #copy: ArrayBufferLike | undefined
  #copyAt = 0
  /** The buffer of an incomplete frame; undefined while the input may still contain the whole frame. */
  #frame: Buffer | undefined
  #filled = 0
  /** Size of the next frame, −1 while it is not known. */
  #size = -1
  #frames = 0
  #granted = true
  readonly #onGranted: () => void

  /** `resume` is called when a frame that waited for memory has received it. */
  constructor({ sizeMax, memory, resume }: { sizeMax: number; memory: FrameMemory; resume: () => void }) {
    this.sizeMax = sizeMax
    this.#memory = memory
    this.#onGranted = () => {
      this.#granted = true
      resume()
    }
  }

  /** Whether a part of a frame has arrived. */
  get partial(): boolean {
    return this.#input.length > this.#at || this.#frame !== undefined
  }
  /** Whether a frame waits for memory: the socket should be paused. */
  get starved(): boolean {
    return !this.#granted
  }

  /** The buffer for the next bytes; never empty. */
  room(): Buffer {
    const frame = this.#frame
    return frame && frame.length >= accountedMin && this.#filled < frame.length ? frame.subarray(this.#filled) : this.#memory.scratch
  }
  /** Accepts bytes, in the buffer from `room` or in another one. They must not change before `keep` has been called. */
  push(chunk: Buffer): void {
    const frame = this.#frame
    if (frame && chunk.buffer === frame.buffer && chunk.byteOffset === frame.byteOffset + this.#filled) this.#filled += chunk.length
    else if (this.#at === this.#input.length) this.#setInput(chunk, true)
    else this.#setInput(Buffer.concat([this.#input.subarray(this.#at), chunk]))
  }
  #setInput(input: Buffer, isShared = false): void {
    this.#input = input
    this.#at = 0
    this.#isShared = isShared
    this.#copy = undefined
  }
  /** Copies the remaining bytes out of the scratch buffer. To be called before the next read of any connection. */
  keep(): void {
    if (this.#at === this.#input.length) this.#setInput(nothing)
    else if (this.#isShared) this.#setInput(Buffer.from(this.#input.subarray(this.#at)))
  }

  /** The next complete frame without its size, or undefined. The caller releases its memory (`FrameMemory.release`). */
  next(): Buffer | undefined {
    if (this.#size < 0) {
      if (this.#input.length - this.#at < 4) return undefined
      this.#size = readInt32(this.#input, this.#at)
      if (this.#frames === 0) this.#recognise()
      if (this.#size < 0 || this.#size > this.sizeMax)
        throw new FrameRefusedError(
          `a request of ${this.#size} bytes; 0 to ${this.sizeMax} are allowed (socket.request.max.bytes, and before a login ` +
            'sasl.server.max.receive.size)',
        )
      this.#at += 4
      this.#granted = this.#memory.claim(this.#size, this.#onGranted)
    }
    if (!this.#granted) return undefined
    const frame = this.#collect()
    if (!frame) return undefined
    if (this.#frames++ === 0) recogniseZooKeeper(frame)
    this.#size = -1
    this.#frame = undefined
    return frame
  }
  /** The frame of the known size, if all of its bytes have arrived. */
  #collect(): Buffer | undefined {
    const size = this.#size
    const left = this.#input.length - this.#at
    if (!this.#frame) {
      if (left >= size) return this.#cut(size)
      this.#frame = size >= accountedMin ? this.#memory.buffer(size) : Buffer.allocUnsafe(size)
      this.#filled = 0
    }
    const frame = this.#frame
    if (this.#filled < size && left > 0) {
      const copied = this.#input.copy(frame, this.#filled, this.#at)
      this.#filled += copied
      this.#at += copied
    }
    return this.#filled === size ? frame : undefined
  }
  #cut(size: number): Buffer {
    const at = this.#at
    this.#at += size
    if (!this.#isShared) return this.#input.subarray(at, at + size)
    if (!this.#copy) {
      const { copies } = this.#memory
      this.#copyAt = copies.add(this.#input)
      this.#copy = copies.memory
    }
    return viewOf(this.#copy, this.#copyAt + at, size)
  }

  /** Releases the memory of an incomplete frame. */
  close(): void {
    if (this.#size >= 0) {
      if (this.#granted) this.#memory.release(this.#size)
      else this.#memory.forget(this.#onGranted)
    }
    this.#size = -1
    this.#frame = undefined
    this.#setInput(nothing)
  }

  #recognise(): void {
    const start = this.#input
    const word = start.toString('latin1', 0, 4)
    if (start[0] === 0x16 && start[1] === 3)
      throw new FrameRefusedError(
        'a TLS hello on a listener without TLS; set security.protocol in the client to PLAINTEXT, or to SASL_PLAINTEXT with a login',
      )
    if (/^(GET |POST|PUT |HEAD|DELE|OPTI|PATC|CONN)/.test(word))
      throw new FrameRefusedError(`an HTTP request (${word.trim()}…); this port speaks the Kafka protocol`)
    if (/^[a-z]{4}$/.test(word))
      throw new FrameRefusedError(`the four-letter word '${word}'; send it to ZooKeeper's client port, this one speaks the Kafka protocol`)
  }
}

/** A ZooKeeper client begins with a frame of 44 or 45 bytes: protocol 0, zxid, time-out, session, and a password of 16 bytes. */
function recogniseZooKeeper(frame: Buffer): void {
  if ((frame.length === 44 || frame.length === 45) && frame.readInt32BE(0) === 0 && frame.readInt32BE(24) === 16)
    throw new FrameRefusedError(
      "a ZooKeeper client's handshake; connect that client to the port in zookeeper.connect, this one speaks the Kafka protocol",
    )
}
