/** Caches the recently used parts of segment files, up to a total size. */

interface Entry {
  readonly size: number
  readonly value: unknown
}
interface Loaded<T> {
  readonly size: number
  readonly value: T
}

/** While the cache is full, one of so many columns replaces older parts, so that the cache follows the searches. */
const columnsForOne = 8
/** More is only needed for fields with very long terms. */
const passingBytesMax = 4 * 1024 * 1024

export class PartCache {
  readonly #bytesMax: number
  readonly #entries = new Map<string, Entry>()
  #bytes = 0
  #passed = 0
  #passing = new ArrayBuffer(0)

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }
  find<T>(key: string): T | undefined {
    const known = this.#entries.get(key)
    if (!known) return undefined
    // The map is ordered by last use.
    this.#entries.delete(key)
    this.#entries.set(key, known)
    return known.value as T
  }
  get<T>(key: string, load: () => Loaded<T>): T {
    if (this.#entries.has(key)) return this.find(key) as T
    const loaded = load()
    this.#entries.set(key, loaded)
    this.#bytes += loaded.size
    for (const [oldest, { size }] of this.#entries) {
      if (this.#bytes <= this.#bytesMax || oldest === key) break
      this.#entries.delete(oldest)
      this.#bytes -= size
    }
    return loaded.value
  }
  /** Memory for what is read only once. The next call may return the same. */
  passing(size: number): ArrayBuffer {
    if (size > passingBytesMax) return new ArrayBuffer(size)
    if (this.#passing.byteLength < size) this.#passing = new ArrayBuffer(size)
    return this.#passing
  }
  /**
   * For a column that a search reads once from its beginning to its end. A search of all segments would otherwise replace everything in the
   * cache, and leave as much garbage. Unless the cache has space, the column is in passing memory.
   */
  pass<T>(key: string, size: number, load: (into: ArrayBuffer) => T): T {
    const known = this.find<T>(key)
    if (known) return known
    if (this.#bytes + size <= this.#bytesMax || ++this.#passed % columnsForOne === 0)
      return this.get(key, () => ({ size, value: load(new ArrayBuffer(size)) }))
    return load(this.passing(size))
  }
}
