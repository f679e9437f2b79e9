import { linearMatches, type Match } from '../../../text/pattern.ts'
import { fieldOf, putField, type Event, type Fields, type Value } from '../event/event.ts'
import { Template } from '../event/template.ts'
import type { Filter, FilterFactory } from '../filter.ts'
import { linearOf, rubyPattern } from '../ruby-pattern.ts'
import { rubyRegExp } from '../ruby-regexp.ts'

/** Each backslash can double the work of JavaScript's engine, and a long word takes quadratic time. */
const isUnusual = (text: string): boolean => text.length > 4_096 || /^(?:[^\\]*\\){8}/.test(text)
const levelsMax = 100

/** Extracts `key=value` pairs from a text. */
export const kv: FilterFactory = (settings, { zones, logger }) => {
  const source = settings.text('source', 'message')
  const target = settings.text('target')
  const separators = settings.text('field_split', ' ')
  const assignments = settings.text('value_split', '=')
  const separatorPattern = settings.text('field_split_pattern')
  const assignmentPattern = settings.text('value_split_pattern')
  if ([separators, assignments, separatorPattern, assignmentPattern].includes(''))
    settings.fail('field_split, value_split and their patterns must not be empty')
  const lenient = settings.choice('whitespace', ['lenient', 'strict'], 'lenient') === 'lenient'
  const hasBrackets = settings.boolean('include_brackets', true)
  const allowsEmpty = settings.boolean('allow_empty_values', false)
  const allowsDuplicates = settings.boolean('allow_duplicate_values', true)
  const isRecursive = settings.boolean('recursive', false)
  const prefix = new Template(settings.text('prefix', ''), zones)
  const [included, excluded] = [settings.list('include_keys'), settings.list('exclude_keys')].map((names) =>
    names.map((name) => new Template(name, zones)),
  )
  const defaults = settings.texts('default_keys')
  const failureTags = settings.list('tag_on_failure', ['_kv_filter_error'])
  const timeoutMs = settings.number('timeout_millis', 30_000)
  const timeoutTag = settings.text('tag_on_timeout', '_kv_filter_timeout')
  settings.accept('ecs_compatibility')
  const changed = (kind: 'key' | 'value'): ((text: string) => string) => {
    const trimmed = settings.text(`trim_${kind}`)
    const removed = settings.text(`remove_char_${kind}`)
    const transform = settings.choice(`transform_${kind}`, ['', 'lowercase', 'uppercase', 'capitalize'], '')
    const trim = trimmed === undefined ? undefined : rubyPattern(`^[${trimmed}]+|[${trimmed}]+$`)
    const remove = removed === undefined ? undefined : rubyRegExp(`[${removed}]`, {}, 'g')
    return (text) => {
      if (trim) text = trim.replace(text, () => '')
      if (remove) text = text.replace(remove, '')
      if (transform === 'lowercase') return text.toLowerCase()
      if (transform === 'uppercase') return text.toUpperCase()
      return transform === 'capitalize' ? text.slice(0, 1).toUpperCase() + text.slice(1).toLowerCase() : text
    }
  }
  const [keyOf, valueOf] = [changed('key'), changed('value')]

  const separator = separatorPattern ?? `[${separators}]`
  const blanks = lenient ? ' *' : ''
  const assignment = `${blanks}(?:${assignmentPattern ?? `[${assignments}]`})${blanks}`
  const until = (...patterns: string[]): string => `(?:\\\\.|(?!${patterns.join('|')}).)+`
  const key =
    separatorPattern !== undefined || assignmentPattern !== undefined
      ? until(assignment, separator)
      : `(?:\\\\.|[^${assignments}${separators}])+`
  const bare = separatorPattern === undefined ? `(?:\\\\.|[^${separators}])+` : until(separator)
  const pairs = [
    ['"', '"'],
    ["'", "'"],
    ...(hasBrackets
      ? [
          ['\\(', '\\)'],
          ['\\[', '\\]'],
          ['<', '>'],
        ]
      : []),
  ]
  const values = [...pairs.map(([open, close]) => `${open}((?:\\\\.|[^${close}])+)?${close}`), `(${bare})`].join('|')
  let pattern: RegExp
  try {
    pattern = rubyRegExp(`(${key})${assignment}(?:${values})?(?:${separator}|$)`, {}, 'g')
  } catch (error) {
    return settings.fail((error as Error).message, error)
  }
  const hasPair = rubyPattern(assignment)
  const linear = linearOf(pattern)
  const pairsIn = (text: string): Iterable<Match['groups']> =>
    linear && isUnusual(text) ? Array.from(linearMatches(linear, text), ({ groups }) => groups) : text.matchAll(pattern)

  const parse = (event: Event, text: string, found: Fields, level = 0): Fields => {
    if (!hasPair.test(text)) return found
    const [wanted, unwanted] = [included, excluded].map((names) => names.map((name) => name.of(event)))
    for (const [, rawKey, ...candidates] of pairsIn(text)) {
      const raw = candidates.find((candidate) => candidate !== undefined) ?? ''
      if (raw === '' && !allowsEmpty) continue
      const plain = keyOf(rawKey!)
      if ((wanted.length > 0 && !wanted.includes(plain)) || unwanted.includes(plain)) continue
      const name = prefix.of(event) + plain
      const known = fieldOf(found, name)
      const text = valueOf(raw)
      if (!allowsDuplicates && (Array.isArray(known) || typeof known === 'string') && known.includes(text)) continue
      const inner = isRecursive && level < levelsMax ? parse(event, text, {}, level + 1) : {}
      const value: Value = Object.keys(inner).length > 0 ? inner : text
      if (Array.isArray(known)) known.push(value)
      else putField(found, name, known === undefined ? value : [known, value])
    }
    return found
  }
  const filter: Filter = (event) => {
    const given = event.get(source)
    const found: Fields = {}
    try {
      for (const text of Array.isArray(given) ? given : [given]) if (typeof text === 'string') parse(event, text, found)
      for (const [name, value] of defaults) if (fieldOf(found, name) === undefined) putField(found, name, value)
      const names = Object.keys(found)
      if (names.length === 0) return false
      if (target !== undefined) event.set(target, found)
      else for (const name of names) event.set(name, found[name])
      return true
    } catch (error) {
      logger.warn('fields of key=value pairs could not be set', { because: (error as Error).message })
      for (const tag of failureTags) event.tag(tag)
      return false
    }
  }
  return Object.assign(filter, { limitMs: timeoutMs > 0 ? timeoutMs : undefined, timedOut: (event: Event) => event.tag(timeoutTag) })
}
