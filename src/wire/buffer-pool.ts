/** Reuses large buffers: allocating one often costs more than the work that is done with it. */

/** Smaller requests get a buffer of this size. */
const sizeMin = 64 * 1024
/** Larger buffers are not pooled. */
const sizeMax = 8 * 1024 * 1024

export class BufferPool {
  readonly #bytesMax: number
  readonly #free = new Map<number, Buffer[]>()
  #freeBytes = 0
  /** Memory that `take` handed out and `reuse` has not received back. */
  readonly #lent = new WeakSet<ArrayBufferLike>()

  /** `bytesMax` limits the unused buffers that the pool keeps. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }
  /**
   * Returns a buffer of `size` uninitialized bytes. Pass it to `reuse` when nothing refers to it any more, or leave it to the garbage
   * collector.
   */
  take(size: number): Buffer {
    if (size > sizeMax) return Buffer.allocUnsafeSlow(size)
    const sizeClass = sizeClassOf(size)
    let buffer = this.#free.get(sizeClass)?.pop()
    if (buffer) this.#freeBytes -= sizeClass
    else buffer = Buffer.allocUnsafeSlow(sizeClass)
    this.#lent.add(buffer.buffer)
    return buffer.subarray(0, size)
  }
  /** Takes a buffer back: its bytes may be overwritten at once. Ignores buffers that are not from this pool or were returned before. */
  reuse({ buffer }: Buffer): void {
    if (!this.#lent.delete(buffer)) return
    const sizeClass = buffer.byteLength
    if (this.#freeBytes + sizeClass > this.#bytesMax) return
    const free = this.#free.get(sizeClass) ?? []
    this.#free.set(sizeClass, free)
    free.push(Buffer.from(buffer))
    this.#freeBytes += sizeClass
  }
}

const sizeClassOf = (size: number): number => Math.max(sizeMin, 2 ** Math.ceil(Math.log2(size)))
