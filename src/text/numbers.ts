/**
 * Numbers that keep their kind and value. An integer is a `number` up to 2^53, and a `bigint` above. A float is a `number` if it has a
 * fraction, and otherwise a `Float`. The kind matters: an index maps a new field by its first value, so `0` in place of `0.0` makes a field
 * that cuts off all fractions.
 */

/** A float that a `number` cannot stand for: it has no fraction (`5.0`), or more digits or a larger exponent than a double. */
export class Float {
  /** The nearest double. */
  readonly value: number
  /** Its form in JSON. */
  readonly text: string
  constructor(value: number, text: string) {
    this.value = value
    this.text = text
  }
  valueOf(): number {
    return this.value
  }
  toString(): string {
    return this.text
  }
  toJSON(): number | string {
    return Number.isFinite(this.value) ? this.value : String(this.value)
  }
}
export type Numeric = number | bigint | Float

export const isNumeric = (value: unknown): value is Numeric =>
  typeof value === 'number' || typeof value === 'bigint' || value instanceof Float
export const isInteger = (value: unknown): value is number | bigint => typeof value === 'bigint' || Number.isInteger(value)

export function floatOf(value: number): number | Float {
  if (!Number.isInteger(value)) return value
  return new Float(value, Object.is(value, -0) ? '-0.0' : Math.abs(value) < 1e21 ? `${value}.0` : String(value))
}
/** Cuts off the fraction of a finite number. */
export function integerOf(value: Numeric): number | bigint {
  const whole = Math.trunc(Number(value))
  // The sum turns −0 into 0.
  if (Number.isSafeInteger(whole)) return whole + 0
  return typeof value === 'bigint' ? value : BigInt(whole)
}

/** The conversion between digits and a `bigint` takes more than linear time. Longer integers keep their text, as a `Float`. */
const digitsMax = 10_000

/** Reads decimal digits with an optional sign. */
export function integerIn(digits: string): Numeric {
  const value = Number(digits)
  if (Number.isSafeInteger(value)) return value + 0
  return digits.length <= digitsMax ? BigInt(digits) : new Float(value, digits.replace(/^\+?(-?)0*/, '$1'))
}
/** Reads a number in the syntax of JSON. */
export function numberIn(token: string): Numeric {
  if (!/[.eE]/.test(token)) return integerIn(token)
  const value = Number(token)
  const hasExponent = /[eE]/.test(token)
  // A double keeps every decimal number of up to 15 digits.
  const isExact = (token.length <= 16 && !hasExponent) || String(value) === token
  return isExact && !Number.isInteger(value) ? value : new Float(value, token.replace(/\.0+$/, '.0'))
}

/** Negative, zero or positive, by exact value and whatever the kinds. NaN if one of them is NaN. */
export function compareNumbers(one: Numeric, other: Numeric): number {
  const left = one instanceof Float ? one.value : one
  const right = other instanceof Float ? other.value : other
  return left < right ? -1 : left > right ? 1 : left <= right ? 0 : NaN
}
