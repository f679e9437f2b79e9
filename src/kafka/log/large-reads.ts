/**
 * Reads of segment files through the thread pool, for all logs of a broker. While a reader that is behind receives one response, the bytes
 * of its next one are read.
 */
import type { Clock } from '../../host/host.ts'
import { BufferPool } from '../../wire/buffer-pool.ts'
import type { Segment } from './segment.ts'

/** Unused buffers that are kept: enough for several followers and consumers at a time. */
const pooledBytesMax = 32 * 1024 * 1024
/** A read in advance gives way to a newer one only at this age. Otherwise many readers would displace each other's, and read all twice. */
const unusedMsMax = 2_000

interface Ahead {
  readonly segment: Segment
  readonly position: number
  /** That of the segment when the read began. */
  readonly generation: number
  readonly buffer: Buffer
  readonly begunAt: number
  /** The number of bytes in the buffer. 0 after an error. */
  filled: number | Promise<number>
}

export class LargeReads {
  readonly #clock: Clock
  readonly #aheadBytesMax: number
  readonly #pool = new BufferPool(pooledBytesMax)
  /** Oldest first. */
  readonly #ahead: Ahead[] = []
  #aheadBytes = 0

  constructor(clock: Clock, aheadBytesMax = 32 * 1024 * 1024) {
    this.#clock = clock
    this.#aheadBytesMax = aheadBytesMax
  }

  /** Fewer than `size` bytes only if the file ends. Pass them to `reuse` when they are not in use any more. */
  read(segment: Segment, position: number, size: number): Buffer | Promise<Buffer> {
    const index = this.#indexOf(segment, position)
    if (index >= 0) {
      const ahead = this.#remove(index)
      const { buffer, filled } = ahead
      if (ahead.generation === segment.generation && buffer.length >= size) {
        if (typeof filled !== 'number') return filled.then((count) => buffer.subarray(0, Math.min(count, size)))
        if (filled >= size) return buffer.subarray(0, size)
      }
      this.#discard(ahead)
    }
    const buffer = this.#pool.take(size)
    return fill(buffer, segment, position).then((count) => buffer.subarray(0, count))
  }
  isReadAhead(segment: Segment, position: number): boolean {
    return this.#indexOf(segment, position) >= 0
  }
  reuse(bytes: Buffer): void {
    this.#pool.reuse(bytes)
  }
  /** Begins a read that is likely to be requested next, if there is memory for it. The bytes must be written. */
  readAhead(segment: Segment, position: number, size: number): void {
    if (this.isReadAhead(segment, position)) return
    const now = this.#clock.monotonic()
    while (this.#aheadBytes + size > this.#aheadBytesMax) {
      if (this.#ahead.length === 0 || now - this.#ahead[0].begunAt < unusedMsMax) return
      this.#discard(this.#remove(0))
    }
    const buffer = this.#pool.take(size)
    const filled = fill(buffer, segment, position)
    const ahead: Ahead = { segment, position, generation: segment.generation, buffer, begunAt: now, filled }
    filled.then(
      (count) => (ahead.filled = count),
      // The request reads again, and reports the error.
      () => (ahead.filled = 0),
    )
    this.#ahead.push(ahead)
    this.#aheadBytes += size
  }

  #discard({ buffer, filled }: Ahead): void {
    // An unfinished read still writes to its buffer.
    if (typeof filled === 'number') this.#pool.reuse(buffer)
  }
  #indexOf(segment: Segment, position: number): number {
    return this.#ahead.findIndex((ahead) => ahead.segment === segment && ahead.position === position)
  }
  #remove(index: number): Ahead {
    const [ahead] = this.#ahead.splice(index, 1)
    this.#aheadBytes -= ahead.buffer.length
    return ahead
  }
}

const fill = (buffer: Buffer, segment: Segment, position: number): Promise<number> =>
  segment.log.with((file) => file.read(buffer, position))
