/** Buffers that are windows on known memory. `subarray` takes twice as long, because it asks native code for the memory first. */

type View = new (memory: ArrayBufferLike, offset: number, size: number) => Buffer
/** The class behind `Buffer`. `subarray` of every typed array finds its class in this place. */
const BufferView = (Buffer as unknown as { [Symbol.species]: View })[Symbol.species]

export const viewOf = (memory: ArrayBufferLike, offset: number, size: number): Buffer => new BufferView(memory, offset, size)

const slabSize = 16 * 1024

/** Copies small inputs into slabs. A window on a copy keeps its whole slab in memory. */
export class Copies {
  /** The memory of the newest copy. It is never overwritten. */
  memory: ArrayBufferLike = new ArrayBuffer(0)
  #slab = Buffer.alloc(0)
  #used = 0

  /** Returns the offset of the copy in `memory`. */
  add(bytes: Uint8Array): number {
    if (this.#used + bytes.length > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(Math.max(slabSize, bytes.length))
      this.memory = this.#slab.buffer
      this.#used = 0
    }
    const at = this.#used
    this.#slab.set(bytes, at)
    this.#used += bytes.length
    return at
  }
}
