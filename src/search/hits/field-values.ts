/** Reads the values of a field from the columns of a segment, and formats them for responses. */
import { double, Double } from '../body/json-text.ts'
import type { DateFormat, DateFormats } from '../dates/date-format.ts'
import type { Segment } from '../engine/segment.ts'
import { fieldTypes } from '../mapping/field-types.ts'
import { Field } from '../mapping/field.ts'
import { addressText } from '../mapping/ip-address.ts'
import type { Index } from '../indices/searchable-index.ts'
import { illegalArgument } from '../body/errors.ts'

export const isFraction = (type: string): boolean => /^(double|float|half_float|scaled_float|rank_feature)$/.test(type)

/** Restores a long that a double cannot represent. */
export const exactNumber = (high: number, low: number): number | bigint => (low === 0 ? high : BigInt(high) + BigInt(low))
/** What the nearest double lacks of a long in a request, which may be a text. */
export const lowOf = (value: unknown): number =>
  /^[+-]?\d{16,20}$/.test(String(value)) && typeof value !== 'number' ? Number(BigInt(String(value)) - BigInt(Number(value))) : 0

/** Formats numbers by patterns such as `#,##0.00`. */
function decimalFormat(pattern: string): (value: number) => string {
  const match = /^([^#0,.]*)([#0,.]+)(.*)$/.exec(pattern)
  if (!match) return () => pattern
  const [, before, digits, after] = match
  const [whole, fraction = ''] = digits.split('.')
  const min = fraction.replace(/[^0]/g, '').length
  const minWhole = whole.replace(/[^0]/g, '').length
  return (value) => {
    const scaled = after.includes('%') ? value * 100 : value
    const fixed = Math.abs(scaled).toFixed(fraction.length)
    let [left, right = ''] = fixed.split('.')
    left = (left === '0' && minWhole === 0 ? '' : left).padStart(minWhole, '0')
    while (right.length > min && right.endsWith('0')) right = right.slice(0, -1)
    if (whole.includes(',')) left = left.replace(/\B(?=(\d{3})+$)/g, ',')
    return `${scaled < 0 ? '-' : ''}${before}${left}${right === '' ? '' : `.${right}`}${after}`
  }
}

/** The format for the numbers and terms of a field. */
export interface Formatter {
  number(high: number, low?: number): unknown
  term(term: string): unknown
}
export function formatterOf(formats: DateFormats, field: Field | undefined, format?: string, zone?: string): Formatter {
  const type = field?.type ?? 'double'
  const isDate = type === 'date' || type === 'date_nanos' || type === 'date_range'
  const isEpoch = format === 'epoch_millis' || format === 'epoch_second'
  let date: DateFormat | undefined
  if (isDate) date = format === undefined || format === 'use_field_mapping' ? field!.dateFormat : formats.get(format)
  const decimal =
    !isDate && format !== undefined && format !== 'use_field_mapping' && type !== 'boolean' && type !== 'ip'
      ? decimalFormat(format)
      : undefined
  return {
    number: (high, low = 0) => {
      // An average has a fraction.
      if (date) return date.format(Math.trunc(high), isEpoch ? (zone ?? 'UTC') : zone, low)
      if (type === 'boolean') return high !== 0
      if (decimal) return decimal(high)
      return isFraction(type) ? double(high) : exactNumber(high, low)
    },
    term: (term) => (type === 'ip' ? addressText(term) : term),
  }
}

/** All values of a document, in order. */
export function columnValues(segment: Segment, field: Field, document: number, format: Formatter): unknown[] {
  const part = segment.part(field.path)
  if (!part || part.kind === 'text') return []
  const from = part.starts ? part.starts[document] : document
  const to = part.starts ? part.starts[document + 1] : document + 1
  const values: unknown[] = []
  for (let at = from; at < to; at++) {
    if (part.kind === 'terms') {
      if (part.ordinals[at] >= 0) values.push(format.term(part.terms.get(part.ordinals[at])))
    } else if (part.values[at] === part.values[at]) {
      if (field.type === 'geo_point') values.push(`${part.values[at]}, ${part.lows?.[at] ?? 0}`)
      else values.push(format.number(part.values[at], part.lows?.[at]))
    }
  }
  return values
}
export const seqNoField = new Field({
  name: '_seq_no',
  path: '_seq_no',
  type: 'long',
  storage: 'numbers',
  params: fieldTypes.long.defaults,
  slot: -1,
})
const idField = new Field({ name: '_id', path: '_id', type: 'keyword', storage: 'terms', params: fieldTypes.keyword.defaults, slot: -1 })

/** Finds a field whose values can be read for sorting, aggregations and `docvalue_fields`. */
export function columnField(index: Index, path: string): Field | undefined {
  if (path === '_seq_no' || path === '_version') return path === '_seq_no' ? seqNoField : undefined
  if (path === '_id') return idField
  const field = index.mapping.field(path)
  if (!field) return undefined
  if (field.isAggregatable) return field
  if (field.storage === 'text')
    throw illegalArgument(
      `Text fields are not optimised for operations that require per-document field data like aggregations and sorting, so these operations are disabled by default. Please use a keyword field instead. Alternatively, set fielddata=true on [${path}] in order to load field data by uninverting the inverted index. Note that this can use significant memory.`,
    )
  throw illegalArgument(
    `Can't load fielddata on [${path}] because fielddata is unsupported on fields of type [${field.type}]. Use doc values instead.`,
  )
}
export { Double }
