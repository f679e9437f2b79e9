/**
 * Decodes Smile, the binary JSON that Elasticsearch's Java clients may send.
 *
 *     content := ":)\n" flags value (0xFF value)* 0xFF?         flags: bit 0: names may refer to earlier ones, bit 1: texts may
 *
 * Every value begins with a byte for its type. For short values it also contains the length or the value itself.
 */

import { double } from '../body/json-text.ts'
import { valuesMax } from '../body/limits.ts'

/** Strings of up to 64 bytes can be referenced. After 1024 of them, the table is cleared. */
const sharedBytesMax = 64
const sharedMax = 1024
const endOfText = 0xfc
const endOfArray = 0xf9
const endOfObject = 0xfb
const endOfContent = 0xff

class SmileError extends Error {}

/** Returns the values one after the other: a bulk request has many. */
export function* readSmile(bytes: Buffer): Generator<unknown> {
  let at = 0
  while (at < bytes.length) {
    if (bytes[at] === endOfContent) at++
    else {
      const reader = new Reader(bytes, at)
      yield reader.value()
      at = reader.at
    }
  }
}

class Reader {
  readonly #bytes: Buffer
  at: number
  #names: string[] = []
  #texts: string[] = []
  readonly #hasSharedTexts: boolean
  #depth = 0
  #count = 0

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes
    this.at = at
    // Later documents of a stream may have no header.
    const hasHeader = bytes[at] === 0x3a && bytes[at + 1] === 0x29 && bytes[at + 2] === 0x0a
    if (hasHeader) this.at += 4
    else if (at === 0) throw new SmileError('the body does not begin with ":)\\n"')
    this.#hasSharedTexts = hasHeader && ((bytes[at + 3] ?? 0) & 2) !== 0
  }

  value(): unknown {
    if (++this.#count > valuesMax) throw new SmileError(`it has more than ${valuesMax} values`)
    const type = this.#byte()
    if (type >= 0x01 && type <= 0x1f) return this.#shared(this.#texts, type - 1)
    if (type >= 0x40 && type <= 0x7f) return this.#text(type - 0x40 + 1)
    if (type >= 0x80 && type <= 0xbf) return this.#text(type - 0x80 + 2)
    if (type >= 0xc0 && type <= 0xdf) return zigzag(BigInt(type - 0xc0))
    if (type >= 0xec && type <= 0xef) return this.#shared(this.#texts, ((type & 3) << 8) | this.#byte())
    switch (type) {
      case 0x20:
        return ''
      case 0x21:
        return null
      case 0x22:
        return false
      case 0x23:
        return true
      case 0x24:
      case 0x25:
        return zigzag(this.#variable())
      case 0x26:
        return signed(this.#sevenBits())
      case 0x28: {
        const view = new DataView(new ArrayBuffer(4))
        view.setUint32(0, Number(this.#groups(5) & 0xffff_ffffn))
        return double(view.getFloat32(0))
      }
      case 0x29: {
        const view = new DataView(new ArrayBuffer(8))
        view.setBigUint64(0, this.#groups(10) & 0xffff_ffff_ffff_ffffn)
        return double(view.getFloat64(0))
      }
      case 0xe0:
      case 0xe4:
        return this.#longText()
      case 0xe8:
        return this.#sevenBits().toString('base64')
      case 0xf8:
        return this.#array()
      case 0xfa:
        return this.#object()
      case 0xfd:
        return this.#take(Number(this.#variable())).toString('base64')
      default:
        throw new SmileError(`unknown type 0x${type.toString(16)} at byte ${this.at - 1}`)
    }
  }

  #array(): unknown[] {
    this.#enter()
    const items: unknown[] = []
    while (this.#bytes[this.at] !== endOfArray) items.push(this.value())
    this.at++
    this.#depth--
    return items
  }
  #object(): Record<string, unknown> {
    this.#enter()
    const members: [string, unknown][] = []
    for (let name = this.#name(); name !== undefined; name = this.#name()) members.push([name, this.value()])
    this.#depth--
    return Object.fromEntries(members)
  }
  #enter(): void {
    if (++this.#depth > 1000) throw new SmileError('the body is nested more than 1000 deep')
  }

  #name(): string | undefined {
    const type = this.#byte()
    if (type === endOfObject) return undefined
    if (type === 0x20) return ''
    if (type >= 0x30 && type <= 0x33) return this.#shared(this.#names, ((type & 3) << 8) | this.#byte())
    if (type === 0x34) return this.#longText()
    if (type >= 0x40 && type <= 0x7f) return this.#shared(this.#names, type - 0x40)
    if (type < 0x80 || type > 0xf7) throw new SmileError(`unknown type of a name 0x${type.toString(16)} at byte ${this.at - 1}`)
    const size = type < 0xc0 ? type - 0x80 + 1 : type - 0xc0 + 2
    return this.#remember('names', this.#take(size).toString())
  }

  #text(size: number): string {
    const text = this.#take(size).toString()
    return this.#hasSharedTexts && size <= sharedBytesMax ? this.#remember('texts', text) : text
  }
  #remember(table: 'names' | 'texts', text: string): string {
    const known = table === 'names' ? this.#names : this.#texts
    if (known.length === sharedMax) known.length = 0
    known.push(text)
    return text
  }
  #shared(table: readonly string[], index: number): string {
    const text = table[index]
    if (text === undefined) throw new SmileError(`reference to unknown text ${index} at byte ${this.at - 1}`)
    return text
  }
  #longText(): string {
    const end = this.#bytes.indexOf(endOfText, this.at)
    if (end === -1) throw new SmileError('the body ends inside a text')
    const text = this.#take(end - this.at).toString()
    this.at++
    return text
  }

  /** Seven bits in each byte; the last one has six and the highest bit set. */
  #variable(): bigint {
    let value = 0n
    for (let count = 0; count < 11; count++) {
      const byte = this.#byte()
      if (byte & 0x80) return (value << 6n) | BigInt(byte & 0x3f)
      value = (value << 7n) | BigInt(byte)
    }
    throw new SmileError(`a number is too long at byte ${this.at}`)
  }
  #groups(count: number): bigint {
    let value = 0n
    for (let at = 0; at < count; at++) value = (value << 7n) | BigInt(this.#byte())
    return value
  }
  /** Bytes in groups of seven bits. The last group may be shorter. */
  #sevenBits(): Buffer {
    const size = Number(this.#variable())
    const groups = this.#take(Math.ceil((size * 8) / 7))
    const bytes = Buffer.alloc(size)
    let bits = 0
    let held = 0
    let out = 0
    for (const [at, group] of groups.entries()) {
      const width = at === groups.length - 1 ? size * 8 - at * 7 : 7
      bits = (bits << width) | group
      held += width
      if (held >= 8) {
        held -= 8
        bytes[out++] = bits >> held
        bits &= (1 << held) - 1
      }
    }
    return bytes
  }

  #byte(): number {
    const byte = this.#bytes[this.at++]
    if (byte === undefined) throw new SmileError('the body ends too early')
    return byte
  }
  #take(size: number): Buffer {
    if (this.at + size > this.#bytes.length) throw new SmileError('the body ends too early')
    this.at += size
    return this.#bytes.subarray(this.at - size, this.at)
  }
}

function zigzag(value: bigint): number | bigint {
  const whole = value & 1n ? -((value + 1n) >> 1n) : value >> 1n
  return Number.isSafeInteger(Number(whole)) ? Number(whole) : whole
}
/** Two's complement, highest byte first. */
function signed(bytes: Buffer): bigint {
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex') || '0'}`))
}
