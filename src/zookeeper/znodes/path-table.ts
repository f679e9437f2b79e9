/**
 * Finds entries by their path. In a large tree this is faster than a Map, which reads the keys of other entries to skip them and to grow,
 * and misses the processor's cache for each. Here the hashes are in an array of their own.
 */

const slotCountMin = 64
/** Smaller tables are not worth shrinking. That of the pending writes would grow again at once. */
const shrunkCountMin = 65_536

export class PathTable<Entry extends { readonly path: string }> {
  /** Clients choose the paths. Without a number that they do not know, they could choose paths with equal hashes. */
  readonly seed: number
  /** A power of two of slots, at most half of them used. An entry is in the first free slot from its hash on. 0: free. */
  #hashes = new Int32Array(slotCountMin)
  #entries = emptySlots<Entry>(slotCountMin)
  #size = 0

  constructor(seed: number) {
    this.seed = seed | 0
  }
  get size(): number {
    return this.#size
  }
  /** For callers that use a path several times, also in another table with this seed. Never 0. */
  hashOf(path: string): number {
    let hash = this.seed
    for (let at = 0; at < path.length; at++) {
      hash = Math.imul(hash ^ path.charCodeAt(at), 0x9e37_79b1)
      hash ^= hash >>> 15
    }
    return hash | 0x4000_0000
  }
  get(path: string, hash = this.hashOf(path)): Entry | undefined {
    const slot = this.#slotOf(path, hash)
    return this.#hashes[slot] === 0 ? undefined : this.#entries[slot]
  }
  /** Replaces an entry with the same path. */
  set(entry: Entry, hash = this.hashOf(entry.path)): void {
    const slot = this.#slotOf(entry.path, hash)
    if (this.#hashes[slot] === 0) this.#size++
    this.#hashes[slot] = hash
    this.#entries[slot] = entry
    if (this.#size * 2 > this.#hashes.length) this.#resize(this.#hashes.length * 2)
  }
  /** Does nothing unless this very entry is in the table. */
  delete(entry: Entry, hash = this.hashOf(entry.path)): void {
    const hashes = this.#hashes
    const entries = this.#entries
    const mask = hashes.length - 1
    let free = this.#slotOf(entry.path, hash)
    if (entries[free] !== entry) return
    // A search ends at a free slot, so later entries move up, unless that would put them before their first choice.
    for (let slot = (free + 1) & mask; hashes[slot] !== 0; slot = (slot + 1) & mask) {
      if (((slot - hashes[slot]) & mask) < ((slot - free) & mask)) continue
      hashes[free] = hashes[slot]
      entries[free] = entries[slot]
      free = slot
    }
    hashes[free] = 0
    entries[free] = undefined
    this.#size--
    if (hashes.length > shrunkCountMin && this.#size * 16 < hashes.length) this.#resize(hashes.length / 4)
  }
  clear(): void {
    this.#hashes = new Int32Array(slotCountMin)
    this.#entries = emptySlots(slotCountMin)
    this.#size = 0
  }

  /** The slot of this path, or the free one where it belongs. */
  #slotOf(path: string, hash: number): number {
    const hashes = this.#hashes
    const mask = hashes.length - 1
    let slot = hash & mask
    while (hashes[slot] !== 0 && (hashes[slot] !== hash || this.#entries[slot]!.path !== path)) slot = (slot + 1) & mask
    return slot
  }
  #resize(slotCount: number): void {
    const [oldHashes, oldEntries] = [this.#hashes, this.#entries]
    const hashes = (this.#hashes = new Int32Array(slotCount))
    const entries = (this.#entries = emptySlots(slotCount))
    const mask = slotCount - 1
    for (let old = 0; old < oldHashes.length; old++) {
      if (oldHashes[old] === 0) continue
      let slot = oldHashes[old] & mask
      while (hashes[slot] !== 0) slot = (slot + 1) & mask
      hashes[slot] = oldHashes[old]
      entries[slot] = oldEntries[old]
    }
  }
}

// oxlint-disable-next-line no-new-array -- `Array.from` would call a function for each of millions of slots
const emptySlots = <Entry>(count: number): (Entry | undefined)[] => new Array<Entry | undefined>(count).fill(undefined)
