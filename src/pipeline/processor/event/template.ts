/**
 * Texts with references to fields: `%{[user][name]}`, `%{+YYYY.MM.dd}` (the event's time), `%{+%s}` (the same in seconds),
 * `%{{yyyy-MM-dd}}` (the same with the letters of `java.time`), `%{{TIME_NOW}}`.
 */
import { writeJson } from '../../../text/json.ts'
import { Float, floatOf, isInteger } from '../../../text/numbers.ts'
import { DateFormat } from '../../../text/date-pattern/joda.ts'
import { isFields, type Event, type Value } from './event.ts'
import { Timestamp } from './timestamp.ts'
import type { TimeZones } from '../../../text/time-zones.ts'

type Part = string | ((event: Event) => string)

export class Template {
  readonly text: string
  readonly #parts: readonly Part[]
  /** Whether the text is the same for every event. */
  readonly isPlain: boolean

  constructor(text: string, zones: TimeZones) {
    this.text = text
    const parts: Part[] = []
    let at = 0
    for (const match of text.matchAll(/%\{(\{[^}]+\}|[^}]+)\}/g)) {
      if (match.index > at) parts.push(text.slice(at, match.index))
      parts.push(partFor(match[1], match[0], zones))
      at = match.index + match[0].length
    }
    if (at < text.length || parts.length === 0) parts.push(text.slice(at))
    this.#parts = parts
    this.isPlain = parts.every((part) => typeof part === 'string')
  }
  /** If the field is missing, `%{name}` stays in the text. */
  of(event: Event): string {
    let text = ''
    for (const part of this.#parts) text += typeof part === 'string' ? part : part(event)
    return text
  }
}

function partFor(inside: string, whole: string, zones: TimeZones): Part {
  if (inside === '+%s') return ({ timestamp }) => (timestamp ? String(Math.floor(timestamp.ms / 1000)) : '')
  if (inside === '{TIME_NOW}') return (event) => new Timestamp(event.nowMs()).toString()
  if (inside.startsWith('+') || inside.startsWith('{')) {
    const format = new DateFormat(inside.startsWith('+') ? inside.slice(1) : fromJava(inside.slice(1, -1)))
    // Many events share a second, and most formats have no smaller unit.
    const isCoarse = !/[SsmHhKkan]/.test(inside)
    let known = { day: NaN, text: '' }
    return ({ timestamp }) => {
      if (!timestamp) return ''
      const { ms } = timestamp
      if (!isCoarse) return format.write(ms, 'UTC', zones)
      const day = Math.floor(ms / 86_400_000)
      if (known.day !== day) known = { day, text: format.write(ms, 'UTC', zones) }
      return known.text
    }
  }
  return (event) => {
    const value = event.get(inside)
    return value === undefined || value === null ? whole : textOf(value)
  }
}

/** Converts the letters of `java.time` to those of Joda-Time. The zone is always UTC. */
function fromJava(pattern: string): string {
  return pattern.replace(/'(?:[^']|'')*'|([A-Za-z])\1*/g, (run: string, letter?: string) => {
    if (letter === 'u') return 'y'.repeat(run.length)
    if (letter === 'Y') return 'x'.repeat(run.length)
    if (letter === 'X') return "'Z'"
    if (letter === 'x') return run.length < 2 ? "'+00'" : run.length === 3 || run.length === 5 ? "'+00:00'" : "'+0000'"
    return letter === 'V' || letter === 'O' ? "'UTC'" : run
  })
}

/** Formats a value within a text: lists with commas, objects as JSON. */
export function textOf(value: Value): string {
  if (typeof value === 'string') return value
  if (value === null) return ''
  if (Array.isArray(value)) return value.map(textOf).join(',')
  if (value instanceof Timestamp) return value.toString()
  if (value instanceof Float || (typeof value === 'number' && !isInteger(value))) return floatText(value)
  return isFields(value) ? writeJson(value) : String(value)
}
/** As Ruby writes a float: `5.0`, `1.0e-05`, `1.0e+16`. Digits that a double lacks are kept. */
function floatText(float: number | Float): string {
  const value = Number(float)
  if (!Number.isFinite(value) || (float instanceof Float && !Number.isInteger(value) && !/e/i.test(float.text))) return String(float)
  if (value === 0 || (Math.abs(value) >= 1e-4 && Math.abs(value) < 1e16)) return String(floatOf(value))
  const [, digits, sign, exponent] = /^(.*)e([+-])(\d+)$/.exec(value.toExponential())!
  return `${digits.includes('.') ? digits : `${digits}.0`}e${sign}${exponent.padStart(2, '0')}`
}
