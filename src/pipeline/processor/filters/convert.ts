/** Converts values to other types as Ruby does. A `ConversionError` reports a text that is not a number. */
import { floatOf, integerIn, integerOf, isNumeric } from '../../../text/numbers.ts'
import { isFields, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'

class ConversionError extends Error {}

const conversions = {
  string: (value: Value): Value => textOf(value),
  integer: wholeIn,
  float: (value: Value): Value => floatOf(numberIn(value)),
  boolean: (value: Value): Value => {
    const text = textOf(value)
    if (/^(?:true|t|yes|y|1|1\.0)$/i.test(text)) return true
    return /^(?:false|f|no|n|0|0\.0|)$/i.test(text) ? false : value
  },
  integer_eu: (value: Value): Value => wholeIn(european(value)),
  float_eu: (value: Value): Value => floatOf(numberIn(european(value))),
} as const
type Conversion = keyof typeof conversions
export const isConversion = (name: string): name is Conversion => Object.hasOwn(conversions, name)

/** The European notation: `1.234,5` is `1,234.5` elsewhere. */
function european(value: Value): Value {
  return typeof value === 'string' ? value.replace(/[.,]/g, (sign) => (sign === ',' ? '.' : ',')) : value
}
/** Parses a text like Ruby's `Float`: `1_000`, `.5`, `1e3` and `0x1.8p1` are numbers, `1.` is not. */
function numberIn(value: Value): number {
  if (typeof value === 'boolean') return value ? 1 : 0
  if (isNumeric(value) && Number.isFinite(Number(value))) return Number(value)
  const text = plain(value)
  const [, sign, whole, fraction = '', exponent = '0'] = /^([+-]?)0x([0-9a-f]+)(?:\.([0-9a-f]+))?(?:p([+-]?\d+))?$/.exec(text) ?? []
  if (whole !== undefined)
    return (sign === '-' ? -1 : 1) * (Number.parseInt(whole + fraction, 16) / 16 ** fraction.length) * 2 ** Number(exponent)
  const number = /^[+-]?(?:\d+(?:_\d+)*)?(?:(?<=\d)|\.\d+(?:_\d+)*)(?:e[+-]?\d+)?$/.test(text) ? Number(text.replaceAll('_', '')) : NaN
  if (Number.isFinite(number)) return number
  throw new ConversionError(`${JSON.stringify(text).slice(0, 100)} is not a number`)
}
const plain = (value: Value): string => textOf(value).trim().replaceAll(',', '').toLowerCase()

const radixes: Readonly<Record<string, string>> = { '0x': '0x', '0b': '0b', '0o': '0o', '0': '0o' }
/** Parses a text like Ruby's `Integer`: a leading 0 means octal digits, so `08` is invalid. */
function wholeIn(value: Value): Value {
  if (typeof value === 'bigint') return value
  if (typeof value !== 'string' || value.includes('.')) return integerOf(numberIn(value))
  const [, sign, hex, other, digits] =
    /^([+-]?)(?:(0x)(?=[\da-f])|(0b|0o|0(?=\d))?(?=[\d_]+$))([\da-f]+(?:_[\da-f]+)*)$/.exec(plain(value)) ?? []
  const radix = hex ?? other ?? ''
  const text = digits === undefined ? 'none' : (radixes[radix] ?? '') + digits.replaceAll('_', '')
  if (Number.isNaN(Number(text))) throw new ConversionError(`${JSON.stringify(value).slice(0, 100)} is not an integer`)
  return radix === '' ? integerIn(sign + text) : integerOf(sign === '-' ? -BigInt(text) : BigInt(text))
}
/** Converts a value or each item of a list. Returns undefined for an object, which cannot be converted. */
export function converted(value: Value, to: Conversion): Value | undefined {
  if (Array.isArray(value)) return value.map((item) => (item === null ? item : conversions[to](item)))
  return isFields(value) || value === null ? undefined : conversions[to](value)
}
