/**
 * Decodes CBOR (RFC 8949) as Jackson writes it for Logstash: repeated strings are references, and each value follows the name of its Java
 * class.
 */
import { floatOf, integerOf, numberIn } from '../../../../text/numbers.ts'
import { isFields, putField, type Fields, type Value } from '../../event/event.ts'
import { Timestamp } from '../../event/timestamp.ts'

const depthMax = 1_000
const breakCode = 0xff
const [tagLarge, tagLargeNegative, tagDecimal] = [2, 3, 4]
const tagReference = 25
const tagReferences = 256

class CborError extends Error {}

export function readCbor(bytes: Buffer): Value {
  return withoutClasses(new Reader(bytes).value(0))
}

class Reader {
  readonly #bytes: Buffer
  #at = 0
  #texts: string[] = []
  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }
  value(depth: number): Value {
    if (depth > depthMax) throw new CborError('values are nested too deeply')
    const first = this.#take(1)[0]
    const [major, info] = [first >> 5, first & 31]
    switch (major) {
      case 0:
        return integerOf(this.#integer(info))
      case 1:
        return integerOf(-1n - this.#integer(info))
      case 2: {
        const bytes = this.#pieces(info, 2)
        if (info !== 31) this.#remember(bytes.toString('base64'), bytes.length)
        return bytes.toString('base64')
      }
      case 3: {
        const text = this.#pieces(info, 3).toString()
        if (info !== 31) this.#remember(text, Buffer.byteLength(text))
        return text
      }
      case 4: {
        const items: Value[] = []
        for (let left = this.#count(info); left > 0 && !this.#isEnd(info); left--) items.push(this.value(depth + 1))
        return items
      }
      case 5: {
        const fields: Fields = {}
        for (let left = this.#count(info); left > 0 && !this.#isEnd(info); left--)
          putField(fields, String(this.value(depth + 1)), this.value(depth + 1))
        return fields
      }
      case 6: {
        const tag = this.#number(info)
        if (tag === tagReference) return this.#texts[Number(this.value(depth + 1))] ?? null
        if (tag === tagLarge || tag === tagLargeNegative) {
          const magnitude = BigInt(`0x0${Buffer.from(String(this.value(depth + 1)), 'base64').toString('hex')}`)
          // Jackson leaves out the −1 of the standard.
          return integerOf(tag === tagLarge ? magnitude : -magnitude)
        }
        if (tag === tagDecimal) {
          const [exponent, digits] = this.value(depth + 1) as Value[]
          return numberIn(`${String(digits)}e${String(exponent)}`)
        }
        if (tag !== tagReferences) return this.value(depth + 1)
        const outer = this.#texts
        this.#texts = []
        const value = this.value(depth + 1)
        this.#texts = outer
        return value
      }
      default:
        return this.#simple(info)
    }
  }
  /** References use the number of a string. Only strings that are longer than their reference have one. */
  #remember(text: string, size: number): void {
    const next = this.#texts.length
    const sizeMin = next < 24 ? 3 : next < 256 ? 4 : next < 65_536 ? 5 : 7
    if (size >= sizeMin) this.#texts.push(text)
  }
  #simple(info: number): Value {
    if (info === 20 || info === 21) return info === 21
    if (info === 26) return floatOf(this.#take(4).readFloatBE())
    if (info === 27) return floatOf(this.#take(8).readDoubleBE())
    if (info === 25) throw new CborError('half-precision numbers are not supported')
    return null
  }
  #number(info: number): number {
    return Number(this.#integer(info))
  }
  #integer(info: number): bigint {
    if (info < 24) return BigInt(info)
    if (info > 27) throw new CborError(`a number has the length ${info}`)
    const bytes = this.#take(2 ** (info - 24))
    return info === 27 ? bytes.readBigUInt64BE() : BigInt(bytes.readUIntBE(0, bytes.length))
  }
  #count(info: number): number {
    return info === 31 ? Infinity : this.#number(info)
  }
  #isEnd(info: number): boolean {
    if (info !== 31 || this.#bytes[this.#at] !== breakCode) return false
    this.#at++
    return true
  }
  #pieces(info: number, major: number): Buffer {
    if (info !== 31) return this.#take(this.#number(info))
    const pieces: Buffer[] = []
    while (!this.#isEnd(info)) {
      const first = this.#take(1)[0]
      if (first >> 5 !== major) throw new CborError('a text in several parts has a part of another type')
      pieces.push(this.#take(this.#number(first & 31)))
    }
    return Buffer.concat(pieces)
  }
  #take(size: number): Buffer {
    if (this.#at + size > this.#bytes.length) throw new CborError('the data ends in the middle of a value')
    return this.#bytes.subarray(this.#at, (this.#at += size))
  }
}

/**
 * Converts `["java.util.HashMap", {…}]` to `{…}`. Lists have such a class name too, so a list of two strings is not mistaken for a pair.
 */
function withoutClasses(value: Value): Value {
  if (Array.isArray(value)) {
    const [name, inner] = value
    if (value.length === 2 && typeof name === 'string' && /^(?:org|java)\.[\w.$]+$/.test(name)) {
      if (name === 'org.logstash.Timestamp' && typeof inner === 'string') return Timestamp.parse(inner) ?? inner
      return Array.isArray(inner) ? inner.map(withoutClasses) : withoutClasses(inner)
    }
    return value.map(withoutClasses)
  }
  if (!isFields(value)) return value
  const fields: Fields = {}
  for (const name of Object.keys(value)) putField(fields, name, withoutClasses(value[name]))
  return fields
}
