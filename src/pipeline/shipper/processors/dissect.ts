/** Splits a text at fixed delimiters: `%{ip} [%{time}] %{status|integer}`. */
import { copyOf, flag, putAt, type Fields, type Value } from '../event.ts'
import { convertedTo, convertTypes } from './convert.ts'
import type { ProcessorFactory } from './processor.ts'

interface Key {
  /** '' for a plain key. `?` and `*` mark the name for the value of `&`, and `+` appends. */
  readonly kind: string
  readonly name: string
  readonly ordinal: number
  readonly length: number
  /** Set by `->`: the delimiter behind the key may be repeated. */
  readonly isPadded: boolean
  readonly type: string | undefined
  readonly before: string
  readonly after: string | undefined
}

export const dissect: ProcessorFactory = (settings) => {
  const field = settings.text('field', 'message')
  const prefix = settings.text('target_prefix', 'dissect')
  const keys = keysOf(
    settings.text('tokenizer') ?? settings.fail('tokenizer', null, 'a text such as %{a} %{b}'),
    (reason) => void settings.fail('tokenizer', settings.text('tokenizer', ''), reason),
  )
  const [overwrites, ignoresFailure] = [settings.boolean('overwrite_keys', false), settings.boolean('ignore_failure', false)]
  const trim = trimmer(settings.text('trim_values', 'none').toLowerCase(), settings.text('trim_chars', ' '))
  if (!trim) settings.fail('trim_values', settings.text('trim_values', ''), 'none, left, right or all')
  return (event) => {
    const text = event.get(field)
    if (typeof text !== 'string') return 'failed'
    const values = text === '' ? undefined : valuesOf(text, keys)
    if (!values) {
      flag(event.fields, 'dissect_parsing_error')
      return ignoresFailure ? 'kept' : 'failed'
    }
    const before = copyOf(event.fields) as Fields
    for (const [name, value] of named(keys, keys.some(({ type }) => type !== undefined) ? values : values.map(trim!))) {
      const path = prefix === '' ? name : `${prefix}.${name}`
      if ((!overwrites && event.get(path) !== undefined) || !putAt(event.fields, path, value)) {
        event.fields = before
        return 'failed'
      }
    }
    return 'kept'
  }
}

function keysOf(tokenizer: string, fail: (reason: string) => void): Key[] {
  const parts = tokenizer.split(/%\{([^}]*)\}/)
  if (parts.length < 3) fail('a text such as %{a} %{b}')
  const keys: Key[] = []
  for (let index = 1; index < parts.length; index += 2) {
    const [, kind, name, ordinal, length, arrow, type] = /^([+&?*]?)(.*?)(?:\/(\d{1,2}))?(?:#(\d{1,2}))?(->)?(?:\|([A-Za-z]*))?$/s.exec(
      parts[index],
    )!
    if (type !== undefined && !convertTypes.includes(type)) fail(`one of the types ${convertTypes.join(', ')} behind |`)
    const isLast = index === parts.length - 2
    keys.push({
      kind,
      name,
      ordinal: Number(ordinal ?? 0),
      length: Number(length ?? 0),
      isPadded: arrow !== undefined,
      type,
      before: parts[index - 1],
      after: isLast && parts[index + 1] === '' ? undefined : parts[index + 1],
    })
  }
  for (const { kind, name } of keys)
    if (kind === '&' && !keys.some((other) => (other.kind === '?' || other.kind === '*') && other.name === name))
      fail(`%{*${name}} for %{&${name}}`)
  return keys
}
function valuesOf(text: string, keys: readonly Key[]): string[] | undefined {
  if (!text.startsWith(keys[0].before)) return undefined
  let at = keys[0].before.length
  const values: string[] = []
  for (const { length, after, isPadded } of keys) {
    const end = length > 0 ? at + length : after === undefined ? text.length : after === '' ? at : text.indexOf(after, at)
    if (end < 0 || end > text.length || (after === undefined && end !== text.length)) return undefined
    values.push(text.slice(at, end))
    at = end
    if (after === undefined) break
    if (isPadded && after !== '') while (text.startsWith(after, at + 1) && at + 1 < text.length) at++
    at += after.length
  }
  return values
}
function named(keys: readonly Key[], values: readonly string[]): Map<string, Value> {
  const found = new Map<string, string>()
  const types = new Map<string, string | undefined>()
  const references = new Map<string, string>()
  const ordered = keys.map((key, index) => ({ ...key, value: values[index] })).toSorted((one, other) => one.ordinal - other.ordinal)
  for (const { kind, name, value } of ordered) if (kind === '?' || kind === '*') references.set(name, value)
  for (const { kind, name, type, before, value } of ordered) {
    if (kind === '?' || kind === '*' || name === '') continue
    const path = kind === '&' ? references.get(name)! : name
    const present = found.get(path)
    found.set(path, kind === '+' && present !== undefined ? present + (before || ' ') + value : value)
    types.set(path, type)
  }
  return new Map(
    [...found].map(([name, value]): [string, Value] => {
      const type = types.get(name)
      return [name, type === undefined ? value : (convertedTo(withoutPadding(value), type) ?? value)]
    }),
  )
}
const withoutPadding = trimmer('right', ' ')!
function trimmer(mode: string, characters: string): ((text: string) => string) | undefined {
  const [left, right] = [mode === 'left' || mode === 'all' || mode === 'both', mode === 'right' || mode === 'all' || mode === 'both']
  if (!left && !right && mode !== 'none' && mode !== '') return undefined
  return (text) => {
    let [from, to] = [0, text.length]
    if (left) while (from < to && characters.includes(text[from])) from++
    if (right) while (to > from && characters.includes(text[to - 1])) to--
    return text.slice(from, to)
  }
}
