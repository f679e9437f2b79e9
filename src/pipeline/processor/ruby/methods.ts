/** The methods of Ruby's values that small snippets need. Strings and lists are those of JavaScript, and a hash is a `Fields` object. */
import { writeJson } from '../../../text/json.ts'
import { compareNumbers, floatOf, integerIn, integerOf, isInteger, isNumeric, type Numeric } from '../../../text/numbers.ts'
import { fieldOf, isFields, putField, type Fields, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import { Timestamp } from '../event/timestamp.ts'
import { calculate } from './arithmetic.ts'
import { RubyError } from './tokens.ts'

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>
/** An object of the program, such as `event`, with its methods. */
export class RubyObject {
  readonly methods: Methods
  constructor(methods: Methods) {
    this.methods = methods
  }
}
export type Block = (...args: unknown[]) => unknown
type Method = (self: never, args: readonly unknown[], block: Block) => unknown

const isObject = (value: unknown): value is RubyObject => value instanceof RubyObject
export const isHash = (value: unknown): value is Fields => isFields(value as Value) && !isObject(value)
export const isTruthy = (value: unknown): boolean => value !== undefined && value !== null && value !== false
export function numericOf(value: unknown): Numeric {
  if (isNumeric(value)) return value
  if (value instanceof Timestamp) return floatOf(value.ms / 1000)
  throw new RubyError(`${shown(value)} is not a number`)
}
export const numberOf = (value: unknown): number => Number(numericOf(value))
/** Converts a value to one that an event can contain. */
export function plainOf(value: unknown): Value {
  if (value === undefined) return null
  if (Array.isArray(value)) return value.map(plainOf)
  if (isHash(value)) {
    const fields: Fields = {}
    for (const name of Object.keys(value)) putField(fields, name, plainOf(value[name]))
    return fields
  }
  if (isObject(value) || typeof value === 'function') throw new RubyError('an object cannot be a field')
  return value as Value
}
export const textFrom = (value: unknown): string => textOf(plainOf(value))
const shown = (value: unknown): string => (value === null || value === undefined ? 'nil' : writeJson(plainOf(value)))
export function isSame(one: unknown, other: unknown): boolean {
  if (isNumeric(one) && isNumeric(other)) return compareNumbers(one, other) === 0
  if (one === other || (one ?? null) === (other ?? null)) return true
  return typeof one === 'object' && typeof other === 'object' && writeJson(plainOf(one)) === writeJson(plainOf(other))
}
export function compare(one: unknown, other: unknown): number {
  if (typeof one === 'string' && typeof other === 'string') return one < other ? -1 : one > other ? 1 : 0
  return compareNumbers(numericOf(one), numericOf(other))
}
const pairs = (fields: Fields): [string, unknown][] => Object.entries(fields)
const listOf = (value: unknown[] | Fields): unknown[] => (Array.isArray(value) ? value : pairs(value))
/** A block with two parameters splits a pair. */
const given = (block: Block, item: unknown): unknown =>
  Array.isArray(item) && block.length !== 1 ? block(...(item as unknown[])) : block(item)

const any: Readonly<Record<string, Method>> = {
  'nil?': (self: unknown) => self === null || self === undefined,
  'to_s': (self: unknown) => textFrom(self),
  'is_a?': (self: unknown, [type]) => typeName(self).includes(String(type)),
  'dup': (self: unknown) => (Array.isArray(self) ? [...(self as unknown[])] : isFields(self as Value) ? { ...(self as Fields) } : self),
  'clone': (self: unknown) => any['dup'](self as never, [], () => {}),
  'inspect': (self: unknown) => shown(self),
}
const each: Readonly<Record<string, Method>> = {
  'each': (self: unknown[] | Fields, _, block) => {
    for (const item of listOf(self)) given(block, item)
    return self
  },
  'each_with_index': (self: unknown[] | Fields, _, block) => {
    for (const [index, item] of listOf(self).entries()) block(item, index)
    return self
  },
  'map': (self: unknown[] | Fields, _, block) => listOf(self).map((item) => given(block, item)),
  'any?': (self: unknown[] | Fields, _, block) => listOf(self).some((item) => isTruthy(given(block, item))),
  'all?': (self: unknown[] | Fields, _, block) => listOf(self).every((item) => isTruthy(given(block, item))),
  'find': (self: unknown[] | Fields, _, block) => listOf(self).find((item) => isTruthy(given(block, item))) ?? null,
  'count': (self: unknown[] | Fields, _, block) =>
    block.length === 0 ? listOf(self).length : listOf(self).filter((item) => isTruthy(given(block, item))).length,
  'length': (self: unknown[] | Fields) => listOf(self).length,
  'size': (self: unknown[] | Fields) => listOf(self).length,
  'empty?': (self: unknown[] | Fields) => listOf(self).length === 0,
  'to_a': (self: unknown[] | Fields) => listOf(self),
  'sort_by': (self: unknown[] | Fields, _, block) => listOf(self).toSorted((one, other) => compare(given(block, one), given(block, other))),
}
function updated(self: Fields, other: Fields): Fields {
  for (const name of Object.keys(other)) putField(self, name, other[name])
  return self
}
const hash: Readonly<Record<string, Method>> = {
  ...each,
  'key?': (self: Fields, [name]) => Object.hasOwn(self, textFrom(name)),
  'has_key?': (self: Fields, [name]) => Object.hasOwn(self, textFrom(name)),
  'include?': (self: Fields, [name]) => Object.hasOwn(self, textFrom(name)),
  'keys': (self: Fields) => Object.keys(self),
  'values': (self: Fields) => Object.values(self),
  'fetch': (self: Fields, [name, otherwise = null]) => fieldOf(self, textFrom(name)) ?? otherwise,
  'delete': (self: Fields, [name]) => {
    const value = fieldOf(self, textFrom(name)) ?? null
    delete self[textFrom(name)]
    return value
  },
  'merge': (self: Fields, [other]) => ({ ...self, ...(other as Fields) }),
  'merge!': (self: Fields, [other]) => updated(self, other as Fields),
  'update': (self: Fields, [other]) => updated(self, other as Fields),
  'clear': (self: Fields) => {
    for (const name of Object.keys(self)) delete self[name]
    return self
  },
  'select': (self: Fields, _, block) => Object.fromEntries(pairs(self).filter((pair) => isTruthy(given(block, pair)))),
  'reject': (self: Fields, _, block) => Object.fromEntries(pairs(self).filter((pair) => !isTruthy(given(block, pair)))),
  'to_h': (self: Fields) => self,
}
const list: Readonly<Record<string, Method>> = {
  ...each,
  'push': (self: unknown[], items) => {
    self.push(...items)
    return self
  },
  'concat': (self: unknown[], [items]) => {
    self.push(...(items as unknown[]))
    return self
  },
  'pop': (self: unknown[]) => self.pop() ?? null,
  'shift': (self: unknown[]) => self.shift() ?? null,
  'include?': (self: unknown[], [item]) => self.some((one) => isSame(one, item)),
  'first': (self: unknown[], [count]) => (count === undefined ? (self[0] ?? null) : self.slice(0, numberOf(count))),
  'last': (self: unknown[], [count]) => (count === undefined ? (self.at(-1) ?? null) : self.slice(-numberOf(count))),
  'select': (self: unknown[], _, block) => self.filter((item) => isTruthy(given(block, item))),
  'reject': (self: unknown[], _, block) => self.filter((item) => !isTruthy(given(block, item))),
  'uniq': (self: unknown[]) => self.filter((item, index) => self.findIndex((one) => isSame(one, item)) === index),
  'sort': (self: unknown[]) => self.toSorted(compare),
  'reverse': (self: unknown[]) => self.toReversed(),
  'compact': (self: unknown[]) => self.filter((item) => item !== null && item !== undefined),
  'flatten': (self: unknown[]) => self.flat(Infinity),
  'join': (self: unknown[], [separator = '']) => self.map(textFrom).join(textFrom(separator)),
  'sum': (self: unknown[]) => self.reduce<Numeric>((sum, item) => calculate('+', sum, numericOf(item)), 0),
  'max': (self: unknown[]) => self.toSorted(compare).at(-1) ?? null,
  'min': (self: unknown[]) => self.toSorted(compare)[0] ?? null,
  'to_h': (self: unknown[]) => Object.fromEntries(self as [string, unknown][]),
}
const digitsIn = (text: string, pattern: RegExp): string => (pattern.exec(text.trim())?.[0] ?? '0').replaceAll('_', '')
const replaced = (self: string, pattern: unknown, by: unknown, isAll: boolean): string => {
  const text = textFrom(by)
  if (!(pattern instanceof RegExp))
    return isAll ? self.replaceAll(textFrom(pattern), () => text) : self.replace(textFrom(pattern), () => text)
  const flags = isAll ? `${pattern.flags.replace('g', '')}g` : pattern.flags.replace('g', '')
  return self.replace(new RegExp(pattern, flags), (...match: unknown[]) =>
    text.replace(/\\(\d)/g, (_, group: string) => String(match[Number(group)] ?? '')),
  )
}
const text: Readonly<Record<string, Method>> = {
  'length': (self: string) => [...self].length,
  'size': (self: string) => [...self].length,
  'empty?': (self: string) => self === '',
  'upcase': (self: string) => self.toUpperCase(),
  'downcase': (self: string) => self.toLowerCase(),
  'capitalize': (self: string) => self.slice(0, 1).toUpperCase() + self.slice(1).toLowerCase(),
  'strip': (self: string) => self.trim(),
  'chomp': (self: string) => self.replace(/\r?\n$/, ''),
  'reverse': (self: string) => [...self].toReversed().join(''),
  'to_i': (self: string) => integerIn(digitsIn(self, /^[+-]?\d[\d_]*/)),
  'to_f': (self: string) => floatOf(Number(digitsIn(self, /^[+-]?\d[\d_]*(?:\.\d+)?(?:e[+-]?\d+)?/i))),
  'to_sym': (self: string) => self,
  'split': (self: string, [separator = ' ']) => (separator === ' ' ? self.trim().split(/\s+/) : self.split(separator as string | RegExp)),
  'include?': (self: string, [part]) => self.includes(textFrom(part)),
  'start_with?': (self: string, parts) => parts.some((part) => self.startsWith(textFrom(part))),
  'end_with?': (self: string, parts) => parts.some((part) => self.endsWith(textFrom(part))),
  'gsub': (self: string, [pattern, by = '']) => replaced(self, pattern, by, true),
  'sub': (self: string, [pattern, by = '']) => replaced(self, pattern, by, false),
  'match?': (self: string, [pattern]) => (pattern as RegExp).test(self),
}
const rounded = (self: unknown, round: (value: number) => number): Numeric => (isInteger(self) ? self : integerOf(round(numberOf(self))))
const number: Readonly<Record<string, Method>> = {
  'to_i': (self: unknown) => rounded(self, Math.trunc),
  'to_f': (self: unknown) => floatOf(numberOf(self)),
  'round': (self: unknown, [digits = 0]) => {
    if (isInteger(self) && numberOf(digits) >= 0) return self
    const factor = 10 ** numberOf(digits)
    const value = Math.round(numberOf(self) * factor) / factor
    return numberOf(digits) > 0 ? floatOf(value) : integerOf(Math.round(value))
  },
  'floor': (self: unknown) => rounded(self, Math.floor),
  'ceil': (self: unknown) => rounded(self, Math.ceil),
  'abs': (self: unknown) => (numberOf(self) < 0 ? calculate('*', numericOf(self), -1) : numericOf(self)),
  'zero?': (self: unknown) => numberOf(self) === 0,
}
const nothing: Readonly<Record<string, Method>> = { to_a: () => [], to_i: () => 0, to_f: () => floatOf(0) }
const time: Readonly<Record<string, Method>> = { ...number, time: (self: unknown) => self, to_iso8601: (self: unknown) => textFrom(self) }

/** The names of all methods. Others are refused when the configuration is read. */
export const knownMethods: ReadonlySet<string> = new Set(
  [any, hash, list, text, number, nothing, time].flatMap((table) => Object.keys(table)),
)

function tableFor(value: unknown): Readonly<Record<string, Method>> {
  if (value === null || value === undefined) return nothing
  if (typeof value === 'string') return text
  if (Array.isArray(value)) return list
  if (value instanceof Timestamp) return time
  if (isNumeric(value)) return number
  return typeof value === 'object' ? hash : {}
}
function typeName(value: unknown): string[] {
  if (value === null || value === undefined) return ['NilClass']
  if (typeof value === 'string') return ['String']
  if (Array.isArray(value)) return ['Array']
  if (isInteger(value)) return ['Integer', 'Fixnum', 'Numeric']
  if (isNumeric(value) || value instanceof Timestamp) return ['Float', 'Numeric']
  return typeof value === 'boolean' ? [value ? 'TrueClass' : 'FalseClass'] : ['Hash']
}

export function callMethod(self: unknown, name: string, args: readonly unknown[], block: Block): unknown {
  if (isObject(self)) {
    if (Object.hasOwn(self.methods, name)) return self.methods[name](...args)
  } else {
    const table = tableFor(self)
    const method = Object.hasOwn(table, name) ? table[name] : Object.hasOwn(any, name) ? any[name] : undefined
    if (method) return method(self as never, args, block)
  }
  throw new RubyError(`${isObject(self) ? 'the object' : shown(self)} has no method ${name}`)
}
