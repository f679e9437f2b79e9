/**
 * Reads and writes JSON with the numbers of `numbers.ts`. Texts and values without unusual numbers take JavaScript's own functions, which
 * are several times faster.
 */
import { Float, numberIn, type Numeric } from './numbers.ts'

/** The limit of Logstash and Elasticsearch. Functions that call themselves for each level have enough stack for it. */
export const depthMax = 1_000

/** A JSON text that is written as it is. */
export class JsonText {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}
export class JsonDepthError extends SyntaxError {}

interface Reading {
  /** For what Ottla has stored itself. */
  readonly anyDepth?: boolean
  /** Converts each number for which a `number` is not enough. */
  readonly unusual?: (value: bigint | Float) => unknown
}
/** For code that computes with floats and never writes them again: only large integers differ from `JSON.parse`. */
export const plainFloats = (value: bigint | Float): number | bigint => (value instanceof Float ? value.value : value)

/** Throws a `SyntaxError` for invalid JSON, and for more than `depthMax` levels. */
export function readJson(text: string, { anyDepth = false, unusual }: Reading = {}): unknown {
  const value: unknown = JSON.parse(text)
  if (!anyDepth && text.length > 2 * depthMax && isDeeper(value, depthMax))
    throw new JsonDepthError(`the JSON text has more than ${depthMax} levels`)
  if (typeof value !== 'number' && !hasUnusualNumbers(text)) return value
  return readExactly(text, (number) => (unusual && typeof number !== 'number' ? unusual(number) : number))
}
function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (levels === 0) return true
  for (const member of Array.isArray(value) ? value : Object.values(value)) if (isDeeper(member, levels - 1)) return true
  return false
}

const longOrWhole = /[:,[]\s*(-?(?:[\d.]{16}[\d.]*|\d+\.0+|[\d.]+[eE][+-]?\d+))(?=\s*[,}\]])/g
/** It may also say so for a text that has such numbers only within strings. */
export function hasUnusualNumbers(text: string): boolean {
  longOrWhole.lastIndex = 0
  for (let match = longOrWhole.exec(text); match; match = longOrWhole.exec(text))
    if (String(Number(match[1])) !== match[1] || typeof numberIn(match[1]) !== 'number') return true
  return false
}

type Holder = unknown[] | Record<string, unknown>
const numberToken = /[-+.\deE]+/y

/** The text is valid JSON. Open objects and lists are not on the call stack, so it may have any depth. */
function readExactly(text: string, convert: (number: Numeric) => unknown): unknown {
  const root: unknown[] = []
  const outer: Holder[] = []
  let holder: Holder = root
  let key: string | undefined
  for (let at = 0; at < text.length;) {
    const sign = text[at]
    let end = at + 1
    let value: unknown
    if (sign === '"') {
      end = stringEnd(text, at)
      const raw = text.slice(at + 1, end - 1)
      value = raw.includes('\\') ? JSON.parse(text.slice(at, end)) : raw
    } else if (sign === '{') value = {}
    else if (sign === '[') value = []
    else if (sign === '}' || sign === ']') holder = outer.pop()!
    else if (sign === 't' || sign === 'f' || sign === 'n') {
      value = sign === 'n' ? null : sign === 't'
      end = at + String(value).length
    } else if (sign === '-' || (sign >= '0' && sign <= '9')) {
      numberToken.lastIndex = at
      numberToken.test(text)
      end = numberToken.lastIndex
      value = convert(numberIn(text.slice(at, end)))
    }
    at = end
    if (value === undefined) continue
    if (Array.isArray(holder)) holder.push(value)
    else if (key === undefined) key = value as string
    else {
      putMember(holder, key, value)
      key = undefined
    }
    if (sign === '{' || sign === '[') {
      outer.push(holder)
      holder = value as Holder
    }
  }
  return root[0]
}
/** Data may have a member called `__proto__`, and an assignment to that would replace the prototype. */
export function putMember<T>(object: Record<string, T>, name: string, value: T): void {
  if (name === '__proto__') Object.defineProperty(object, name, { value, writable: true, enumerable: true, configurable: true })
  else object[name] = value
}
/** The position after the string that begins at `start`. A regular expression would run out of stack on a string of some megabytes. */
export function stringEnd(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text[before] === '\\') before--
    if ((at - before) % 2 === 1) return at + 1
  }
  return text.length
}

/** Like `JSON.stringify`, with `toJSON` and with `indent` blanks for each level. */
export function writeJson(value: unknown, indent = 0): string {
  const text = isUsual(value) ? JSON.stringify(value, undefined, indent) : written(value, ' '.repeat(indent), indent > 0 ? '\n' : '')
  return text ?? 'null'
}
function isUsual(value: unknown): boolean {
  if (typeof value === 'number') return !hasHiddenDigits(value)
  if (typeof value !== 'object' || value === null) return typeof value !== 'bigint'
  if (value instanceof Float || value instanceof JsonText) return false
  if (Array.isArray(value)) {
    for (const item of value) if (!isUsual(item)) return false
    return true
  }
  for (const name in value) {
    const member = (value as Record<string, unknown>)[name]
    if (typeof member !== 'string' && !isUsual(member)) return false
  }
  return true
}
/** JavaScript writes 2^60 as 1152921504606847000, which is another 64-bit integer. */
const hasHiddenDigits = (value: number): boolean => Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < 2 ** 64

/** `line`: the line break and the indentation of the value's own level, or nothing. */
function written(value: unknown, step: string, line: string): string | undefined {
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number' && hasHiddenDigits(value)) return String(BigInt(value))
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (value instanceof Float || value instanceof JsonText) return value.text
  const members = value as Record<string, unknown>
  if (typeof members['toJSON'] === 'function') return written(members['toJSON'](), step, line)
  const inner = line + step
  let text = ''
  if (Array.isArray(value)) {
    for (const item of value) text += `${text === '' ? '' : ','}${inner}${written(item, step, inner) ?? 'null'}`
    return text === '' ? '[]' : `[${text}${line}]`
  }
  for (const name in members) {
    const member = written(members[name], step, inner)
    if (member !== undefined) text += `${text === '' ? '' : ','}${inner}${JSON.stringify(name)}${step === '' ? ':' : ': '}${member}`
  }
  return text === '' ? '{}' : `{${text}${line}}`
}
