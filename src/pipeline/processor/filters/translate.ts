import { parse } from 'yaml'
import { floatOf, integerOf } from '../../../text/numbers.ts'
import { readJson } from '../../../text/json.ts'
import { copyOf, isFields, type Event, type Value } from '../event/event.ts'
import { Template, textOf } from '../event/template.ts'
import { expressionLimitMs, wantsEcs, type Filter, type FilterFactory } from '../filter.ts'
import type { Setting } from '../language/ast.ts'
import { rubyPattern } from '../ruby-pattern.ts'
import { separatedValues } from '../separated-values.ts'

type Dictionary = ReadonlyMap<string, Value>
/** Undefined if the dictionary has no entry for the text. */
type Lookup = (text: string) => Value | undefined

/** Replaces a value by its entry in a dictionary. */
export const translate: FilterFactory = (settings, context) => {
  const source = settings.text('source') ?? settings.text('field') ?? settings.fail('needs the setting source')
  settings.accept('field', 'yaml_dictionary_code_point_limit', 'yaml_load_strategy')
  const target = settings.text('target') ?? settings.text('destination') ?? (wantsEcs(settings, context) ? source : 'translation')
  settings.accept('destination')
  const overrides = settings.boolean('override', target === source)
  if (!overrides && target === source) settings.fail('override => false has no effect when source and target are the same field')
  const isExact = settings.boolean('exact', true)
  const isPattern = settings.boolean('regex', false) && isExact
  const fallback = settings.text('fallback')
  const otherwise = fallback === undefined ? undefined : new Template(fallback, context.zones)
  const iterated = settings.text('iterate_on')
  const path = settings.text('dictionary_path')
  const refreshMs = settings.number('refresh_interval', 300) * 1000
  const replaces = settings.choice('refresh_behaviour', ['merge', 'replace'], 'merge') === 'replace'
  const given = settings.hash('dictionary')
  if (path !== undefined && given.length > 0) settings.fail('dictionary and dictionary_path exclude each other; leave one out')

  let text = path === undefined ? '' : context.readText(path)
  let dictionary: Dictionary =
    path === undefined
      ? new Map(given.map(([key, value]) => [key, valueOf(value)]))
      : new Map(dictionaryIn(path, text, (reason) => settings.fail(reason)))
  let lookup = lookupIn(dictionary, isExact, isPattern)
  let readMs = context.nowMs()
  /** A changed file is read again. If that fails, the old dictionary stays in use. */
  const refresh = (): void => {
    if (path === undefined || refreshMs <= 0 || context.nowMs() - readMs < refreshMs) return
    readMs = context.nowMs()
    try {
      const now = context.readText(path)
      if (now === text) return
      const read = dictionaryIn(path, now, (reason) => {
        throw new Error(reason)
      })
      dictionary = new Map([...(replaces ? [] : dictionary), ...read])
      lookup = lookupIn(dictionary, isExact, isPattern)
      text = now
    } catch (error) {
      context.logger.warn('a changed dictionary cannot be read; the old one stays in use', { because: (error as Error).message })
    }
  }

  const single = (event: Event): boolean => {
    const value = event.get(source)
    if (value === undefined || (event.has(target) && !overrides)) return false
    const result = lookup(textOf(Array.isArray(value) ? (value[0] ?? '') : value)) ?? otherwise?.of(event)
    if (result !== undefined) event.set(target, copyOf(result))
    return result !== undefined || source === target
  }
  /** Translates each value of a list. */
  const each = (event: Event): boolean => {
    const value = event.get(source)
    if (value === undefined || (event.has(target) && !overrides)) return false
    const list = Array.isArray(value) ? value : value === null ? [] : [value]
    const results = list.map((item) => copyOf(lookup(textOf(item)) ?? otherwise?.of(event) ?? null))
    event.set(target, results)
    return results.some((result) => result !== null) || source === target
  }
  /** For a list of objects: in each of them, the translation of `source` is stored in `target`. */
  const within = (list: string) => {
    const [outer, from, to] = [list, source, target].map((name) => (name.startsWith('[') ? name : `[${name}]`))
    return (event: Event): boolean => {
      const items = event.get(list)
      let isChanged = false
      for (const [index, item] of (Array.isArray(items) ? items : isFields(items) ? [items] : []).entries()) {
        const value = isFields(item) ? event.get(`${outer}[${index}]${from}`) : undefined
        if (value === undefined || value === null) continue
        const result = lookup(textOf(value)) ?? otherwise?.of(event)
        if (result === undefined) continue
        event.set(`${outer}[${index}]${to}`, copyOf(result))
        isChanged = true
      }
      return isChanged || source === target
    }
  }
  const change = iterated === undefined ? single : iterated === source ? each : within(iterated)
  const filter: Filter = (event) => {
    refresh()
    return change(event)
  }
  return Object.assign(filter, { limitMs: isPattern ? expressionLimitMs : undefined })
}

function lookupIn(dictionary: Dictionary, isExact: boolean, isPattern: boolean): Lookup {
  if (isPattern) {
    const patterns = [...dictionary].map(([key, value]) => [rubyPattern(key), value] as const)
    return (text) => patterns.find(([pattern]) => pattern.test(text))?.[1]
  }
  if (isExact) return (text) => dictionary.get(text)
  if (dictionary.size === 0) return () => undefined
  const anywhere = new RegExp([...dictionary.keys()].map((key) => key.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&')).join('|'), 'g')
  return (text) => {
    const result = text.replace(anywhere, (found) => textOf(dictionary.get(found) ?? ''))
    return result === text ? undefined : result
  }
}
function valueOf(setting: Setting): Value {
  switch (setting.kind) {
    case 'number':
      return setting.value
    case 'list':
      return setting.items.map(valueOf)
    case 'hash':
      return Object.fromEntries(setting.entries.map(([name, value]) => [name, valueOf(value)]))
    case 'plugin':
      return setting.plugin.name
    default:
      return setting.text
  }
}

const withKinds = (_: unknown, value: unknown): unknown =>
  typeof value === 'bigint' ? integerOf(value) : typeof value === 'number' ? floatOf(value) : value

function dictionaryIn(path: string, text: string, fail: (reason: string) => never): Iterable<readonly [string, Value]> {
  if (/\.csv$/i.test(path))
    return text.split(/\r\n|\n|\r/).flatMap((line, index): [string, Value][] => {
      if (line === '') return []
      const [key, value] = separatedValues(line) ?? fail(`dictionary_path ${path}, line ${index + 1}: a quote is not closed`)
      return key === undefined ? [] : [[key, value ?? '']]
    })
  if (!/\.(?:json|ya?ml)$/i.test(path)) return fail(`dictionary_path ${path}: the file name must end in .json, .csv, .yml or .yaml`)
  let read: unknown
  try {
    read = /\.json$/i.test(path) ? readJson(text) : parse(text, withKinds, { version: '1.1', intAsBigInt: true })
  } catch (error) {
    return fail(`dictionary_path ${path}: ${(error as Error).message}`)
  }
  if (!isFields(read as Value)) return fail(`dictionary_path ${path}: it contains no keys and values`)
  return Object.entries(read as Record<string, Value>)
}
