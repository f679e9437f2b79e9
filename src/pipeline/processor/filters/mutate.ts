import type { Match, Pattern } from '../../../text/pattern.ts'
import { copyOf, isFields, putField, type Event, type Fields, type Value } from '../event/event.ts'
import { Template, textOf } from '../event/template.ts'
import { expressionLimitMs, mapTexts, type Filter, type FilterFactory } from '../filter.ts'
import { rubyPattern } from '../ruby-pattern.ts'
import { converted, isConversion } from './convert.ts'

type Change = (event: Event) => void

/** Changes fields. The order of its settings is fixed, whatever their order in the file. */
export const mutate: FilterFactory = (settings, { zones, logger }) => {
  const template = (text: string): Template => new Template(text, zones)
  const changes: Change[] = []
  const eachField = (name: string, change: (text: string) => Value): void => {
    for (const field of settings.list(name)) changes.push((event) => put(event, field, mapTexts(event.get(field), change)))
  }

  for (const [field, value] of settings.texts('coerce').map(([name, text]) => [name, template(text)] as const))
    changes.push((event) => event.get(field) === null && event.set(field, value.of(event)))
  for (const [from, to] of settings.texts('rename').map(([name, text]) => [template(name), template(text)] as const))
    changes.push((event) => {
      const name = from.of(event)
      if (event.has(name)) put(event, to.of(event), event.remove(name))
    })
  for (const [field, value] of settings.texts('update').map(([name, text]) => [name, template(text)] as const))
    changes.push((event) => event.has(field) && event.set(field, value.of(event)))
  for (const [field, value] of settings.texts('replace').map(([name, text]) => [name, template(text)] as const))
    changes.push((event) => event.set(field, value.of(event)))
  for (const [field, type] of settings.texts('convert')) {
    if (!isConversion(type))
      return settings.fail(`convert ${field} => ${type}: expected one of string, integer, float, boolean, integer_eu, float_eu`)
    changes.push((event) => {
      const value = event.get(field)
      if (value !== undefined) put(event, field, converted(value, type))
    })
  }
  changes.push(...substitutions(settings.list('gsub'), template, (reason) => settings.fail(reason)))
  eachField('uppercase', (text) => text.toUpperCase())
  eachField('capitalize', (text) => text.slice(0, 1).toUpperCase() + text.slice(1).toLowerCase())
  eachField('lowercase', (text) => text.toLowerCase())
  for (const field of settings.list('strip'))
    changes.push((event) => {
      const value = event.get(field)
      if (Array.isArray(value) && value.some((item) => typeof item !== 'string'))
        throw new Error(`strip ${field}: the list has items that are not texts`)
      put(event, field, mapTexts(value, strip))
    })
  for (const [field, separator] of settings.texts('split'))
    changes.push((event) => {
      const value = event.get(field)
      if (typeof value === 'string') event.set(field, splitText(value, separator))
    })
  for (const [field, separator] of settings.texts('join'))
    changes.push((event) => {
      const value = event.get(field)
      if (Array.isArray(value)) event.set(field, joined(value, separator))
    })
  for (const [into, from] of settings.lists('merge')) changes.push((event) => merge(event, into, from))
  for (const [from, to] of settings.texts('copy'))
    changes.push((event) => {
      const value = event.get(from)
      if (value !== undefined && value !== null) event.set(to, copyOf(value))
    })
  const failureTag = settings.text('tag_on_failure', '_mutate_error')

  const filter: Filter = (event) => {
    try {
      for (const change of changes) change(event)
      return true
    } catch (error) {
      logger.warn('a mutate filter failed; its remaining changes were skipped', { because: (error as Error).message })
      event.tag(failureTag)
      return false
    }
  }
  return Object.assign(filter, {
    failureTag,
    limitMs: settings.has('gsub') ? expressionLimitMs : undefined,
    timedOut: (event: Event) => event.tag(failureTag),
  })
}

/** As Ruby: removes blanks of ASCII, and the zero byte. */
function strip(text: string): string {
  let [from, to] = [0, text.length]
  while (from < to && stripped.includes(text[from])) from++
  while (to > from && stripped.includes(text[to - 1])) to--
  return text.slice(from, to)
}
const stripped = '\0\t\n\v\f\r '

function put(event: Event, field: string, value: Value | undefined): void {
  if (value !== undefined) event.set(field, value)
}
/** As in Ruby, nested lists are joined, too. */
const joined = (list: readonly Value[], separator: string): string =>
  list.map((item) => (Array.isArray(item) ? joined(item, separator) : textOf(item))).join(separator)
/** As in Ruby, empty texts at the end are dropped. */
function splitText(text: string, separator: string): string[] {
  const parts = separator === ' ' ? text.trim().split(/\s+/) : text.split(separator)
  while (parts.at(-1) === '') parts.pop()
  return parts
}
/** As in Logstash, if several fields are merged into a single value, only the last one is kept beside it. */
function merge(event: Event, into: string, fields: readonly string[]): void {
  const own = event.get(into)
  for (const field of fields) {
    const added = event.get(field)
    if (isFields(own) !== isFields(added)) continue
    if (isFields(own)) for (const name of Object.keys(added as Fields)) putField(own, name, copyOf((added as Fields)[name]))
    else {
      const more = listOf(added).map(copyOf)
      if (Array.isArray(own)) for (const item of more) own.push(item)
      else event.set(into, [...listOf(own), ...more])
    }
  }
}
function listOf(value: Value | undefined): readonly Value[] {
  return Array.isArray(value) ? value : value === undefined || value === null ? [] : [value]
}
/** `gsub => [field, expression, replacement, …]`. In a replacement, `\1` is the text of the first group. */
function substitutions(list: readonly string[], template: (text: string) => Template, fail: (reason: string) => never): Change[] {
  if (list.length % 3 !== 0) fail('gsub needs three texts for each change: field, regular expression, replacement')
  const changes: Change[] = []
  for (let at = 0; at < list.length; at += 3) {
    const [field, expression, replacement] = list.slice(at, at + 3)
    const source = template(expression)
    let known: { readonly source: string; readonly pattern: Pattern } | undefined
    if (source.isPlain)
      try {
        known = { source: expression, pattern: rubyPattern(expression) }
      } catch (error) {
        fail(`gsub: ${(error as Error).message}`)
      }
    const by = template(replacement)
    changes.push((event) => {
      const own = source.of(event)
      if (known?.source !== own) known = { source: own, pattern: rubyPattern(own) }
      const { pattern } = known
      const text = by.of(event)
      put(
        event,
        field,
        mapTexts(event.get(field), (value) => pattern.replace(value, (match) => replaced(text, match))),
      )
    })
  }
  return changes
}
function replaced(replacement: string, { groups, named }: Match): string {
  return replacement.replace(/\\(?:k<(\w+)>|([0-9&\\]))/g, (_, name: string | undefined, sign: string) =>
    name !== undefined ? (named(name) ?? '') : sign === '\\' ? '\\' : (groups[sign === '&' ? 0 : Number(sign)] ?? ''),
  )
}
