/**
 * Decodes short texts that come again and again, such as client ids and names of topics. Comparing the bytes with a known text costs less
 * than a call of native code, and a map need not hash that text again.
 */
const sizeMax = 64
const slotCount = 256

export class KnownTexts {
  readonly #texts: string[] = Array.from({ length: slotCount }, () => '')

  utf8(bytes: Buffer, at: number, size: number): string {
    if (size === 0 || size > sizeMax) return bytes.toString('utf8', at, at + size)
    const slot = (size * 131 + bytes[at] * 31 + bytes[at + (size >> 1)] * 11 + bytes[at + size - 1]) % slotCount
    const known = this.#texts[slot]
    let same = 0
    if (known.length === size) while (same < size && bytes[at + same] < 0x80 && bytes[at + same] === known.charCodeAt(same)) same++
    return same === size ? known : (this.#texts[slot] = bytes.toString('utf8', at, at + size))
  }
}
