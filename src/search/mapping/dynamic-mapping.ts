/** Chooses the mapping of a field that is new in a document. */
import type { Json } from '../body/json-text.ts'
import type { DateFormats } from '../dates/date-format.ts'
import { wildcard } from '../body/names.ts'
import type { Mapping } from './mapping.ts'

function jsonTypeOf(value: unknown): string {
  if (typeof value === 'string') return 'string'
  if (typeof value === 'boolean') return 'boolean'
  if (typeof value === 'number') return Number.isInteger(value) ? 'long' : 'double'
  return typeof value === 'bigint' ? 'long' : 'object'
}

/** The syntax of a number in Java. */
const javaNumber = /^\s*[+-]?(?:NaN|Infinity|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?[dDfF]?)\s*$/

/** Returns the definition, or undefined for a value without a type, such as null. `isWhole`: the number was written without a fraction. */
export function dynamicField(mapping: Mapping, formats: DateFormats, name: string, path: string, value: unknown): Json | undefined {
  let type = jsonTypeOf(value)
  let dateFormat: string | undefined
  if (type === 'string') {
    const text = value as string
    const isNumber = javaNumber.test(text)
    if (isNumber && mapping.detectsNumbers) type = /^[+-]?\d{1,18}$/.test(text) ? 'long' : 'double'
    // A number could be a date in some format, but is rarely meant as one.
    else if (!isNumber && mapping.detectsDates && /\d/.test(text)) {
      dateFormat = mapping.dynamicDateFormats.find((format) => formats.get(format).parse(text) !== undefined)
      if (dateFormat !== undefined) type = 'date'
    }
  }
  const template = mapping.dynamicTemplates.map((one) => Object.values(one)[0] as Json).find((one) => fits(mapping, one, name, path, type))
  if (template) {
    const filled = fill((template.mapping ?? {}) as Json, name, type) as Json
    const given = { ...filled }
    if (given.type === undefined) given.type = type === 'string' ? 'text' : type === 'double' ? 'float' : type
    if (type === 'date' && dateFormat !== undefined && dateFormat !== 'strict_date_optional_time' && given.type === 'date')
      given.format ??= dateFormat
    return given
  }
  switch (type) {
    case 'string':
      return { type: 'text', fields: { keyword: { type: 'keyword', ignore_above: 256 } } }
    case 'date':
      return dateFormat === 'strict_date_optional_time' ? { type: 'date' } : { type: 'date', format: dateFormat }
    case 'double':
      return { type: 'float' }
    default:
      return { type }
  }
}

function fits(mapping: Mapping, template: Json, name: string, path: string, type: string): boolean {
  const wanted = template.match_mapping_type
  if (wanted !== undefined && wanted !== '*' && wanted !== type) return false
  const matches = (pattern: unknown, text: string): boolean =>
    [pattern]
      .flat()
      .some((one) => (template.match_pattern === 'regex' ? mapping.matchesRegex(String(one), text) : wildcard(String(one)).test(text)))
  if (template.match !== undefined && !matches(template.match, name)) return false
  if (template.unmatch !== undefined && matches(template.unmatch, name)) return false
  if (template.path_match !== undefined && !matches(template.path_match, path)) return false
  return template.path_unmatch === undefined || !matches(template.path_unmatch, path)
}
function fill(value: unknown, name: string, type: string): unknown {
  if (typeof value === 'string') return value.replaceAll('{name}', name).replaceAll('{dynamic_type}', type === 'string' ? 'text' : type)
  if (Array.isArray(value)) return value.map((item) => fill(item, name, type))
  if (value !== null && typeof value === 'object')
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [key.replaceAll('{name}', name), fill(member, name, type)]))
  return value
}
