/** Decodes CBOR (RFC 8949), which Elasticsearch accepts besides JSON. */
import { double } from '../body/json-text.ts'
import { valuesMax } from '../body/limits.ts'

class CborError extends Error {}

const breakByte = 0xff
const textDecoder = new TextDecoder('utf-8', { fatal: true })

export function readCbor(bytes: Buffer): unknown {
  const reader = new Reader(bytes)
  const value = reader.value()
  if (reader.at < bytes.length) throw new CborError(`${bytes.length - reader.at} bytes follow the value`)
  return value
}

class Reader {
  readonly #bytes: Buffer
  at = 0
  #depth = 0
  #count = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  value(): unknown {
    if (++this.#count > valuesMax) throw new CborError(`it has more than ${valuesMax} values`)
    if (++this.#depth > 1000) throw new CborError('the body is nested more than 1000 deep')
    const value = this.#read(this.#take(1)[0])
    this.#depth--
    return value
  }

  #read(head: number): unknown {
    const kind = head >> 5
    const info = head & 31
    if (kind === 7) return this.#simple(info)
    if (kind < 2) {
      const value = info === 27 ? this.#take(8).readBigUInt64BE() : BigInt(this.#number(info))
      const signed = kind === 0 ? value : -1n - value
      return Number.isSafeInteger(Number(signed)) ? Number(signed) : signed
    }
    const count = info === 31 ? undefined : this.#number(info)
    switch (kind) {
      case 2:
        return Buffer.concat(this.#pieces(count)).toString('base64')
      case 3:
        return textDecoder.decode(Buffer.concat(this.#pieces(count)))
      case 4:
        return this.#items(count, () => this.value())
      case 5:
        return Object.fromEntries(this.#items(count, () => [String(this.value()), this.value()] as const))
      default: // A tag describes the value behind it.
        return this.value()
    }
  }

  #simple(info: number): unknown {
    switch (info) {
      case 20:
        return false
      case 21:
        return true
      case 22:
      case 23:
        return null
      case 25: {
        const half = this.#take(2).readUInt16BE()
        const [exponent, fraction] = [(half >> 10) & 31, half & 1023]
        const size =
          exponent === 0
            ? fraction * 2 ** -24
            : exponent === 31
              ? fraction
                ? NaN
                : Infinity
              : (1 + fraction / 1024) * 2 ** (exponent - 15)
        return double(half & 0x8000 ? -size : size)
      }
      case 26:
        return double(this.#take(4).readFloatBE())
      case 27:
        return double(this.#take(8).readDoubleBE())
      default:
        throw new CborError(`unknown simple value ${info} at byte ${this.at - 1}`)
    }
  }

  #number(info: number): number {
    if (info < 24) return info
    if (info === 24) return this.#take(1)[0]
    if (info === 25) return this.#take(2).readUInt16BE()
    if (info === 26) return this.#take(4).readUInt32BE()
    if (info === 27) return Number(this.#take(8).readBigUInt64BE())
    throw new CborError(`unknown length ${info} at byte ${this.at - 1}`)
  }

  /** A text or bytes, in one piece or in several. */
  #pieces(size: number | undefined): Buffer[] {
    return size === undefined ? this.#items(undefined, () => this.#take(this.#number(this.#take(1)[0] & 31))) : [this.#take(size)]
  }

  #items<T>(count: number | undefined, item: () => T): T[] {
    const items: T[] = []
    if (count === undefined) {
      while (this.#bytes[this.at] !== breakByte) items.push(item())
      this.at++
    } else for (let at = 0; at < count; at++) items.push(item())
    return items
  }

  #take(size: number): Buffer {
    if (this.at + size > this.#bytes.length) throw new CborError('the body ends too early')
    this.at += size
    return this.#bytes.subarray(this.at - size, this.at)
  }
}
