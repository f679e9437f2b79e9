/** Reads ASN.1 in DER, the encoding of keys, certificates and PKCS#12 files. */

import { StoreError } from './store-content.ts'

export interface DerValue {
  readonly tag: number
  readonly content: Buffer
  /** With tag and length. */
  readonly whole: Buffer
}

/** All values, one after the other. Every length is checked against the bytes that are there. */
export function derValues(bytes: Buffer): DerValue[] {
  const values: DerValue[] = []
  for (let at = 0; at < bytes.length;) {
    const start = at
    const tag = bytes[at++]
    let size = bytes[at++] ?? Number.NaN
    if (size >= 0x80) {
      const digits = size & 0x7f
      if (digits === 0 || digits > 4 || at + digits > bytes.length) throw new StoreError('it is damaged: a length cannot be read')
      size = bytes.readUIntBE(at, digits)
      at += digits
    }
    if (!(at + size <= bytes.length)) throw new StoreError('it is damaged: it ends too early')
    values.push({ tag, content: bytes.subarray(at, at + size), whole: bytes.subarray(start, at + size) })
    at += size
  }
  return values
}
/** The values in a sequence, set or explicit tag. */
export const partsOf = ({ content }: DerValue): DerValue[] => derValues(content)
export function part(value: DerValue | undefined, ...path: readonly number[]): DerValue {
  let at = value
  for (const index of path) at = at && partsOf(at)[index]
  if (!at) throw new StoreError('it is damaged: a part is missing')
  return at
}
/** An object identifier in the usual notation. */
export function oidOf({ content }: DerValue): string {
  const numbers: number[] = []
  let number = 0
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f)
    if (byte < 0x80) {
      numbers.push(number)
      number = 0
    }
  }
  const [first = 0, ...rest] = numbers
  const root = Math.min(2, Math.floor(first / 40))
  return [root, first - 40 * root, ...rest].join('.')
}
const integerOf = ({ content }: DerValue): number =>
  content.length > 0 && content.length <= 6 ? content.readUIntBE(0, content.length) : Number.NaN

const iterationsMax = 10_000_000
/** The number of rounds that derive a key from a password. Default: 1. */
export function iterationsOf(value: DerValue | undefined): number {
  const iterations = value ? integerOf(value) : 1
  if (iterations > 0 && iterations <= iterationsMax) return iterations
  throw new StoreError(`it is damaged: it asks for ${iterations} iterations`)
}
