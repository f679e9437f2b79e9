import { writeJson } from '../../../text/json.ts'
import { floatOf, integerIn, integerOf, isNumeric, type Numeric } from '../../../text/numbers.ts'
import type { Event, Value } from '../event/event.ts'
import type { FilterFactory } from '../filter.ts'

interface Part {
  readonly name: string
  /** '' stores the value, `+` appends it, `?` only names it, and `&` uses the value of `?` as the name of the field. */
  readonly kind: '' | '+' | '?' | '&'
  readonly order: number
  /** Set by `->`: the delimiter behind the field may be repeated. */
  readonly isPadded: boolean
  readonly before: string
  /** The delimiter behind the field; '' for the rest of the text. */
  readonly after: string
}

/** Extracts fields from a text by the delimiters between them. Faster than grok, but without alternatives. */
export const dissect: FilterFactory = (settings) => {
  const mappings = settings
    .texts('mapping')
    .map(([field, mapping]) => ({ field, ...partsOf(mapping, (reason) => settings.fail(`mapping ${field}: ${reason}`)) }))
  const types = settings.texts('convert_datatype').map(([field, type]) => {
    if (type !== 'int' && type !== 'float') return settings.fail(`convert_datatype ${field} => ${type}: expected int or float`)
    return [field, type] as const
  })
  const failureTags = settings.list('tag_on_failure', ['_dissectfailure'])
  return (event) => {
    let isWhole = true
    for (const { field, head, parts } of mappings) {
      const text = event.get(field)
      if (text === undefined) continue
      const values =
        text === '' || text === null ? undefined : valuesIn(typeof text === 'object' ? writeJson(text) : String(text), head, parts)
      if (values) keep(event, parts, values)
      else {
        isWhole = false
        for (const tag of failureTags) event.tag(tag)
      }
    }
    for (const [field, type] of types) {
      const value = event.get(field)
      if (value === undefined || value === null) {
        event.tag(`_dataconversionnullvalue_${field}_${type}`)
        continue
      }
      const number = converted(value, type)
      if (number === undefined) event.tag(`_dataconversionuncoercible_${field}_${type}`)
      else event.set(field, number)
    }
    return isWhole
  }
}

function converted(value: Value, type: 'int' | 'float'): Numeric | undefined {
  const text = typeof value === 'string' || isNumeric(value) ? String(value) : ''
  const [number, whole, exponent] = /^(?:([+-]?\d+)(?:\.\d*)?|[+-]?\.\d+)(e[+-]?\d+)?$/i.exec(text) ?? []
  if (type === 'int' && whole !== undefined && exponent === undefined) return integerIn(whole)
  if (number === undefined || !Number.isFinite(Number(text))) return undefined
  return type === 'int' ? integerOf(Number(text)) : floatOf(Number(text))
}

function partsOf(mapping: string, fail: (reason: string) => never): { head: string; parts: readonly Part[] } {
  const pieces = mapping.split(/%\{([^}]*)\}/)
  if (pieces.length < 3) fail('it contains no %{field}')
  const parts: Part[] = []
  for (let at = 1; at < pieces.length; at += 2) {
    const [, sign, name, order = '0', padding = ''] = /^([+?&]?)(.*?)(?:\/(\d+))?(->)?$/.exec(pieces[at])!
    parts.push({
      name,
      kind: name === '' ? '?' : (sign as Part['kind']),
      order: Number(order),
      isPadded: padding !== '',
      before: pieces[at - 1],
      after: pieces[at + 1],
    })
  }
  return { head: pieces[0], parts }
}
function valuesIn(text: string, head: string, parts: readonly Part[]): string[] | undefined {
  if (!text.startsWith(head)) return undefined
  let at = head.length
  const values: string[] = []
  for (const [index, { after, isPadded }] of parts.entries()) {
    // Two fields without a delimiter between them never match.
    if (after === '' && index < parts.length - 1) return undefined
    const end = after === '' ? text.length : text.indexOf(after, at)
    if (end < 0) return undefined
    values.push(text.slice(at, end))
    // As in Logstash, a delimiter at the very beginning is found but not skipped.
    if (end === 0) continue
    at = end + after.length
    while (isPadded && after !== '' && text.startsWith(after, at)) at += after.length
  }
  return values
}
function keep(event: Event, parts: readonly Part[], values: readonly string[]): void {
  const names = new Map(parts.flatMap(({ kind, name }, index) => (kind === '?' && name !== '' ? [[name, values[index]] as const] : [])))
  const appended = new Map<string, { order: number; before: string; value: string }[]>()
  for (const [index, { kind, name, order, before }] of parts.entries()) {
    if (kind === '') event.set(name, values[index])
    else if (kind === '&') {
      const found = names.get(name)
      if (found !== undefined) event.set(found, values[index])
    } else if (kind === '+') appended.set(name, [...(appended.get(name) ?? []), { order, before, value: values[index] }])
  }
  for (const [name, pieces] of appended) {
    const own = event.get(name)
    let text = typeof own === 'string' && parts.some((part) => part.kind === '' && part.name === name) ? own : undefined
    for (const { before, value } of pieces.sort((a, b) => a.order - b.order)) text = text === undefined ? value : text + before + value
    event.set(name, text ?? '')
  }
}
