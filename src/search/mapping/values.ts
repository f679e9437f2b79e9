/** Converts JSON values to the form in segments. Invalid values have the errors of their field type. */
import { illegalArgument, SearchError } from '../body/errors.ts'
import type { Field, FieldValue } from './field.ts'
import { addressTerm, blockBounds } from './ip-address.ts'
import { placeOf } from './geo-point.ts'

const wholeBounds: Readonly<Record<string, readonly [number, number, string]>> = {
  byte: [-128, 127, 'a byte'],
  short: [-32_768, 32_767, 'a short'],
  integer: [-2_147_483_648, 2_147_483_647, 'an integer'],
}
const notANumber = (text: string): SearchError => new SearchError(400, 'number_format_exception', `For input string: "${text}"`)

/** An integer that a double cannot represent, as a double and the rest. */
function exact(value: bigint): FieldValue {
  const high = Number(value)
  const low = Number(value - BigInt(high))
  return low === 0 ? high : { high, low }
}

/** `isQuery`: values in queries are converted as leniently as documents with `coerce`. */
export function numberValue(field: Pick<Field, 'type' | 'params'>, value: unknown, isQuery = false): FieldValue {
  const { type, params } = field
  let number: number
  if (typeof value === 'bigint') {
    const isInside = type === 'unsigned_long' ? value >= 0n && value < 2n ** 64n : value >= -(2n ** 63n) && value < 2n ** 63n
    if (type === 'long' || type === 'unsigned_long') {
      if (!isInside) throw illegalArgument(`Value [${value}] is out of range for ${type === 'long' ? 'a long' : 'an unsigned long'}`)
      return exact(value)
    }
    number = Number(value)
  } else if (typeof value === 'string') {
    const text = value.trim()
    if (!params.coerce && !isQuery) throw illegalArgument(`${type[0].toUpperCase()}${type.slice(1)} value passed as String`)
    if (text === '') throw notANumber(value)
    if (/^[+-]?\d{16,1000}$/.test(text)) return numberValue(field, BigInt(text), isQuery)
    number = Number(text)
    if (Number.isNaN(number)) throw notANumber(value)
  } else if (typeof value === 'number') number = value
  else
    throw new SearchError(
      400,
      'json_parse_exception',
      `Current token (${value === null ? 'VALUE_NULL' : typeof value === 'boolean' ? `VALUE_${String(value).toUpperCase()}` : Array.isArray(value) ? 'START_ARRAY' : 'START_OBJECT'}) not numeric, can not use numeric value accessors`,
    )
  switch (type) {
    case 'double':
    case 'rank_feature':
      if (!Number.isFinite(number)) throw illegalArgument(`[double] supports only finite values, but got [${number}]`)
      return number
    case 'float':
    case 'half_float': {
      const rounded = type === 'float' ? Math.fround(number) : halfFloat(number)
      if (!Number.isFinite(rounded)) throw illegalArgument(`[${type}] supports only finite values, but got [${number}]`)
      return rounded
    }
    case 'scaled_float':
      if (!Number.isFinite(number)) throw illegalArgument(`[scaled_float] only supports finite values, but got [${number}]`)
      return Math.round(number * (params.scaling_factor as number)) / (params.scaling_factor as number)
    default: {
      if (!Number.isInteger(number)) {
        if (!params.coerce && !isQuery)
          throw illegalArgument(`${number} cannot be converted to ${type[0].toUpperCase()}${type.slice(1)} without data loss`)
        if (!Number.isFinite(number)) throw notANumber(String(value))
        number = Math.trunc(number)
      }
      const [min, max, name] =
        wholeBounds[type] ?? (type === 'unsigned_long' ? [0, 2 ** 64, 'an unsigned long'] : [-(2 ** 63), 2 ** 63, 'a long'])
      if (number < min || number > max) throw illegalArgument(`Value [${String(value)}] is out of range for ${name}`)
      return number === 0 ? 0 : number
    }
  }
}
/** Rounded to 11 significant bits. */
function halfFloat(value: number): number {
  if (value === 0 || !Number.isFinite(value)) return value
  const exponent = Math.max(-14, Math.floor(Math.log2(Math.abs(value))))
  const step = 2 ** (exponent - 10)
  const scaled = value / step
  const floor = Math.floor(scaled)
  const rest = scaled - floor
  const rounded = (rest > 0.5 || (rest === 0.5 && floor % 2 !== 0) ? floor + 1 : floor) * step
  return Math.abs(rounded) > 65_504 ? Math.sign(value) * Infinity : rounded
}

export function booleanValue(value: unknown): number {
  if (value === true || value === 'true') return 1
  if (value === false || value === 'false' || value === '') return 0
  throw illegalArgument(`Failed to parse value [${String(value)}] as only [true] or [false] are allowed.`)
}
export function dateValue(field: Field, value: unknown): FieldValue {
  const text = typeof value === 'string' ? value : typeof value === 'number' || typeof value === 'bigint' ? String(value) : undefined
  if (text === undefined) throw illegalArgument(`failed to parse date field [${String(value)}]`)
  const moment = field.dateFormat!.parse(text)
  if (!moment)
    throw illegalArgument(
      `failed to parse date field [${text}] with format [${field.dateFormat!.text}]`,
      new SearchError(400, 'date_time_parse_exception', 'Failed to parse with all enclosed parsers'),
    )
  if (field.type === 'date') return moment.ms
  if (moment.ms < 0) throw illegalArgument(`date[${text}] is before the epoch in 1970 and cannot be stored in nanosecond resolution`)
  if (moment.ms > 9_223_372_036_854)
    throw illegalArgument(`date[${text}] is after 2262-04-11T23:47:16.854775807 and cannot be stored in nanosecond resolution`)
  return moment.nanos === 0 ? moment.ms : { high: moment.ms, low: moment.nanos }
}

/** The longest term in Lucene. */
const termBytesMax = 32_766

function immenseTerm(field: Field, term: string): SearchError {
  const bytes = Buffer.from(term)
  const cause = `bytes can be at most ${termBytesMax} in length; got ${bytes.length}`
  return illegalArgument(
    `Document contains at least one immense term in field="${field.path}" (whose UTF8 encoding is longer than the max length ${termBytesMax}), all of which were skipped.  Please correct the analyzer to not produce such terms.  The prefix of the first immense term is: '[${bytes.subarray(0, 30).join(', ')}]...', original message: ${cause}`,
    new SearchError(400, 'max_bytes_length_exceeded_exception', cause),
  )
}

function rangeValue(field: Field, value: unknown): FieldValue {
  if (value === null || typeof value !== 'object')
    throw illegalArgument(`error parsing field [${field.path}], expected an object but got ${String(value)}`)
  const bound = (one: unknown): number => {
    if (field.type === 'date_range') {
      const parsed = dateValue(field, one)
      return typeof parsed === 'object' ? parsed.high : (parsed as number)
    }
    const kind = field.type.replace('_range', '')
    const parsed = numberValue({ type: kind, params: field.params }, one)
    return typeof parsed === 'object' ? parsed.high : (parsed as number)
  }
  const step = field.type.startsWith('float') || field.type.startsWith('double') ? 0 : 1
  let low = -Infinity
  let high = Infinity
  for (const [key, one] of Object.entries(value)) {
    if (one === null) continue
    if (key === 'gte' || key === 'from') low = bound(one)
    else if (key === 'gt') low = step === 1 ? bound(one) + 1 : above(bound(one))
    else if (key === 'lte' || key === 'to') high = bound(one)
    else if (key === 'lt') high = step === 1 ? bound(one) - 1 : -above(-bound(one))
    else throw illegalArgument(`error parsing field [${field.path}], with unknown parameter [${key}]`)
  }
  if (low > high) throw illegalArgument(`min value (${low}) is greater than max value (${high})`)
  return { high: low, low: high }
}
/** The first and the last address of a range. */
function addressRange(value: unknown): string {
  const block = typeof value === 'string' ? blockBounds(value) : undefined
  if (block) return block.from + block.to
  if (value === null || typeof value !== 'object') throw illegalArgument(`error parsing an IP range from [${String(value)}]`)
  const { gte, gt, lte, lt } = value as Record<string, unknown>
  const side = (given: unknown, step: number, otherwise: string): string => {
    if (given === undefined || given === null) return otherwise
    const term = addressTerm(String(given))
    if (term === undefined) throw illegalArgument(`'${String(given)}' is not an IP string literal.`)
    return (BigInt(`0x${term}`) + BigInt(step)).toString(16).padStart(32, '0')
  }
  return side(gte ?? gt, gte === undefined ? 1 : 0, '0'.repeat(32)) + side(lte ?? lt, lte === undefined ? -1 : 0, 'f'.repeat(32))
}
/** The next larger double. */
export function above(value: number): number {
  if (value === 0) return Number.MIN_VALUE
  const view = new DataView(new ArrayBuffer(8))
  view.setFloat64(0, value)
  view.setBigInt64(0, view.getBigInt64(0) + (value > 0 ? 1n : -1n))
  return view.getFloat64(0)
}

/** Returns undefined for a value that is too long to be indexed. */
export function fieldValue(field: Field, value: unknown): FieldValue | undefined {
  switch (field.storage) {
    case 'text':
      if (typeof value === 'object') throw illegalArgument(`Can't get text on a ${Array.isArray(value) ? 'START_ARRAY' : 'START_OBJECT'}`)
      return String(value)
    case 'terms': {
      if (field.type === 'ip_range') return addressRange(value)
      if (field.type === 'ip') {
        const address = addressTerm(String(value))
        if (address === undefined) throw illegalArgument(`'${String(value)}' is not an IP string literal.`)
        return address
      }
      if (typeof value === 'object') throw illegalArgument(`Can't get text on a ${Array.isArray(value) ? 'START_ARRAY' : 'START_OBJECT'}`)
      const text = String(value)
      const above_ = field.params.ignore_above as number | undefined
      if (above_ !== undefined && text.length > above_) return undefined
      const term = field.normalize ? field.normalize(text) : text
      if (term.length > termBytesMax / 3 && Buffer.byteLength(term) > termBytesMax) throw immenseTerm(field, term)
      return term
    }
    case 'numbers':
      if (field.type === 'binary') return 1
      if (field.type === 'boolean') return booleanValue(value)
      if (field.type === 'date' || field.type === 'date_nanos') return dateValue(field, value)
      if (field.type === 'token_count') return field.analyzer!.analyze(String(value)).length
      return numberValue(field, value)
    case 'pairs':
      if (field.type === 'geo_point') {
        const { lat, lon } = placeOf(value, field.params.ignore_malformed === true)
        return { high: lat, low: lon }
      }
      return rangeValue(field, value)
    default:
      return undefined
  }
}
