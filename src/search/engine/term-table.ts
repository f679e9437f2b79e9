/**
 * Gives each distinct term a number, in the order of their first use. The terms are bytes in one buffer: a string for each would cost more
 * time in the garbage collector than everything else.
 */
import { IntList } from './int-list.ts'
import { ByteTerms } from './terms.ts'

export const hashStart = 0x811c9dc5 | 0
/** FNV-1a: `hash = Math.imul(hash ^ byte, hashFactor)` for each byte. */
export const hashFactor = 0x01000193

/** The order of strings is that of their UTF-16 units, in which surrogates come before U+E000. */
const orderOfByte = Uint8Array.from({ length: 256 }, (_, byte) => (byte === 0xee || byte === 0xef ? byte + 0x10 : byte))

export class TermTable {
  #bytes = Buffer.allocUnsafe(1024)
  /** Where each term begins. The next beginning is also the end. */
  readonly #starts = new IntList()
  readonly #hashes = new IntList()
  /** A hash table with open addressing, whose entries are numbers plus one. */
  #slots = new Int32Array(64)
  #text = Buffer.allocUnsafe(256)

  constructor() {
    this.#starts.push(0)
  }
  get count(): number {
    return this.#hashes.size
  }
  /** The number of a term, which is added if it is new. `hash` is that of its bytes. */
  add(bytes: Buffer, start: number, end: number, hash: number): number {
    const at = this.#slotOf(bytes, start, end, hash)
    const found = this.#slots[at]
    return found === 0 ? this.#insert(at, bytes, start, end, hash) : found - 1
  }
  addText(text: string): number {
    const size = this.#encode(text)
    return this.add(this.#text, 0, size, hashOf(this.#text, 0, size))
  }
  /** The number of a term, or −1. */
  find(text: string): number {
    const size = this.#encode(text)
    return this.#slots[this.#slotOf(this.#text, 0, size, hashOf(this.#text, 0, size))] - 1
  }
  get(number: number): string {
    const { items } = this.#starts
    return this.#bytes.toString('utf8', items[number], items[number + 1])
  }

  /** Where the term is, or the free entry where it belongs. */
  #slotOf(bytes: Buffer, start: number, end: number, hash: number): number {
    const slots = this.#slots
    const starts = this.#starts.items
    const hashes = this.#hashes.items
    const known = this.#bytes
    const mask = slots.length - 1
    search: for (let at = hash & mask; ; at = (at + 1) & mask) {
      const number = slots[at] - 1
      if (number === -1) return at
      if (hashes[number] !== hash) continue
      let from = starts[number]
      if (starts[number + 1] - from !== end - start) continue
      for (let next = start; next < end; next++) if (known[from++] !== bytes[next]) continue search
      return at
    }
  }
  #insert(at: number, bytes: Buffer, start: number, end: number, hash: number): number {
    const number = this.#hashes.size
    const from = this.#starts.items[number]
    const to = from + end - start
    if (to > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(to, this.#bytes.length * 2))
      this.#bytes.copy(larger, 0, 0, from)
      this.#bytes = larger
    }
    for (let next = start, into = from; next < end; next++) this.#bytes[into++] = bytes[next]
    this.#starts.push(to)
    this.#hashes.push(hash)
    this.#slots[at] = number + 1
    if ((number + 1) * 2 > this.#slots.length) this.#grow()
    return number
  }
  #grow(): void {
    const slots = new Int32Array(this.#slots.length * 4)
    const mask = slots.length - 1
    for (let number = 0; number < this.count; number++) {
      let at = this.#hashes.items[number] & mask
      while (slots[at] !== 0) at = (at + 1) & mask
      slots[at] = number + 1
    }
    this.#slots = slots
  }
  /** Writes the text to `#text` and returns its size. */
  #encode(text: string): number {
    const { length } = text
    if (length * 3 > this.#text.length) this.#text = Buffer.allocUnsafe(length * 6)
    const into = this.#text
    for (let at = 0; at < length; at++) {
      const code = text.charCodeAt(at)
      if (code > 0x7f) return into.write(text)
      into[at] = code
    }
    return length
  }

  /** The terms in order, and the ordinal of each number. */
  sorted(): { terms: ByteTerms; ranks: Int32Array } {
    const { count } = this
    const order = this.#order()
    const ranks = new Int32Array(count)
    for (let rank = 0; rank < count; rank++) ranks[order[rank]] = rank
    return { terms: this.listed(order), ranks }
  }
  /** The terms with these numbers, one after the other. */
  listed(numbers: Int32Array): ByteTerms {
    const own = this.#starts.items
    const starts = new Uint32Array(numbers.length + 1)
    for (let index = 0; index < numbers.length; index++) starts[index + 1] = starts[index] + own[numbers[index] + 1] - own[numbers[index]]
    const bytes = Buffer.allocUnsafeSlow(starts[numbers.length])
    for (let index = 0, to = 0; index < numbers.length; index++)
      for (let from = own[numbers[index]]; to < starts[index + 1];) bytes[to++] = this.#bytes[from++]
    return new ByteTerms(bytes, starts)
  }
  /** A quicksort by one byte after the other, which compares common beginnings only once. */
  #order(): Int32Array {
    const bytes = this.#bytes
    const starts = this.#starts.items
    const order = Int32Array.from({ length: this.count }, (_, number) => number)
    const byteOf = (number: number, depth: number): number => {
      const at = starts[number] + depth
      return at < starts[number + 1] ? orderOfByte[bytes[at]] : -1
    }
    // A list instead of recursion, which a few odd terms could make too deep.
    const waiting = [0, order.length, 0]
    while (waiting.length > 0) {
      const depth = waiting.pop()!
      const high = waiting.pop()!
      const low = waiting.pop()!
      if (high - low < 2) continue
      const middle = byteOf(order[(low + high) >>> 1], depth)
      let less = low
      let greater = high
      for (let at = low; at < greater;) {
        const number = order[at]
        const byte = byteOf(number, depth)
        if (byte < middle) {
          order[at++] = order[less]
          order[less++] = number
        } else if (byte > middle) {
          order[at] = order[--greater]
          order[greater] = number
        } else at++
      }
      waiting.push(low, less, depth, greater, high, depth)
      if (middle !== -1) waiting.push(less, greater, depth + 1)
    }
    return order
  }
}

export function hashOf(bytes: Buffer, start: number, end: number): number {
  let hash = hashStart
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at], hashFactor)
  return hash
}
/** The hash of the text's UTF-8 bytes. */
export function hashOfText(text: string): number {
  let hash = hashStart
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code > 0x7f) {
      const bytes = Buffer.from(text)
      return hashOf(bytes, 0, bytes.length)
    }
    hash = Math.imul(hash ^ code, hashFactor)
  }
  return hash
}
