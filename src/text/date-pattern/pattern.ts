/**
 * Compiles date patterns such as `dd/MMM/yyyy:HH:mm:ss Z`. Joda-Time and `java.time` share the syntax and most letters, but accept
 * different texts. So a dialect chooses an element for each run of letters, and its user decides which time the fields mean.
 */
import { civilOf, dayOf, msOfDay, weekdayOf, weekOf } from '../calendar.ts'

export class DateFormatError extends Error {}

/** A moment in a zone. `day` counts from 1970, `nanos` from the whole second. */
interface LocalTime {
  readonly day: number
  readonly year: number
  readonly month: number
  readonly date: number
  readonly hour: number
  readonly inDayMs: number
  readonly nanos: number
  readonly offsetMs: number
  readonly zone: string
}
const numbers = {
  era: ({ year }) => (year > 0 ? 1 : 2),
  century: ({ year }) => Math.floor(year / 100),
  year: ({ year }) => year,
  weekYear: ({ day }) => weekOf(day).year,
  week: ({ day }) => weekOf(day).week,
  weekday: ({ day }) => weekdayOf(day),
  month: ({ month }) => month,
  date: ({ date }) => date,
  dayOfYear: ({ day, year }) => day - dayOf(year, 1, 1) + 1,
  halfDay: ({ hour }) => (hour < 12 ? 1 : 2),
  hour: ({ hour }) => hour,
  hour1To24: ({ hour }) => hour || 24,
  hour0To11: ({ hour }) => hour % 12,
  hour1To12: ({ hour }) => hour % 12 || 12,
  minute: ({ inDayMs }) => Math.floor(inDayMs / 60_000) % 60,
  second: ({ inDayMs }) => Math.floor(inDayMs / 1000) % 60,
} satisfies Record<string, (time: LocalTime) => number>
export type NumberField = keyof typeof numbers

/** What a text says, before any check of ranges. `era` is 2 for BC, `halfDay` 2 for PM. */
export type DateFields = Partial<Record<NumberField | 'nanos', number>> & { zone?: string }

export interface Element {
  /** A regular expression, with one group if the element has `read`. Letter case does not matter. */
  readonly source: string
  readonly read?: (fields: DateFields, text: string) => void
  readonly write: (time: LocalTime) => string
}
/** `run`: equal letters, or one other character outside of quotes. `next`: the run behind it. Undefined makes the run a literal text. */
type Dialect = (run: string, next: string) => Element | undefined

export class DatePattern {
  readonly #elements: readonly Element[]
  readonly #readers: readonly NonNullable<Element['read']>[]
  readonly #expression: RegExp

  constructor(pattern: string, dialect: Dialect) {
    const runs = [...pattern.matchAll(/'((?:[^']|'')*)'|([A-Za-z])\2*|./gs)]
    this.#elements = runs.map(([run, quoted], index) =>
      quoted === undefined ? (dialect(run, runs[index + 1]?.[0] ?? '') ?? literal(run)) : literal(quoted.replaceAll("''", "'") || "'"),
    )
    this.#readers = this.#elements.flatMap(({ read }) => read ?? [])
    this.#expression = new RegExp(`^${this.#elements.map(({ source }) => source).join('')}$`, 'i')
  }
  /** Returns undefined if the text does not match the pattern as a whole. */
  fieldsIn(text: string): DateFields | undefined {
    const match = this.#expression.exec(text)
    if (!match) return undefined
    const fields: DateFields = {}
    for (let group = 1; group < match.length; group++) if (match[group] !== undefined) this.#readers[group - 1](fields, match[group])
    return fields
  }
  /** `offsetMs`: what the zone adds to UTC at that moment. `nanos` counts from the whole ms. */
  textOf(ms: number, zone = 'UTC', offsetMs = 0, nanos = 0): string {
    const day = Math.floor((ms + offsetMs) / msOfDay)
    const inDayMs = ms + offsetMs - day * msOfDay
    const { year, month, date } = civilOf(day)
    const hour = Math.floor(inDayMs / 3_600_000)
    const time = { day, year, month, date, hour, inDayMs, nanos: Math.floor(inDayMs % 1000) * 1_000_000 + nanos, offsetMs, zone }
    let text = ''
    for (const { write } of this.#elements) text += write(time)
    return text
  }
}

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')
const padded = (value: number, count: number): string => String(value).padStart(count, '0')
const literal = (text: string): Element => ({ source: escaped(text), write: () => text })

/** It is read as `digits`, and written with at least `count` digits. A year with a count of two is written without its century. */
export function number(field: NumberField, count: number, digits: string, valueOf: (text: string) => number = Number): Element {
  const of = numbers[field]
  const isShortYear = count === 2 && (field === 'year' || field === 'weekYear')
  return {
    source: `(${digits})`,
    read: (fields, text) => (fields[field] = valueOf(text)),
    write: (time) => padded(isShortYear ? of(time) % 100 : of(time), count),
  }
}
/** `names` has the spellings of each value, from 1. All are read, and the one at `written` is written. */
export function named(field: NumberField, names: readonly (readonly string[])[], written = 0): Element {
  const values = new Map(names.flatMap((all, index) => all.map((name) => [name.toLowerCase(), index + 1] as const)).reverse())
  // Longer names come first, because `May` is also the beginning of others.
  const spellings = [...new Set(names.flat())].sort((one, other) => other.length - one.length)
  return {
    source: `(${spellings.map(escaped).join('|')})`,
    read: (fields, text) => (fields[field] = values.get(text.toLowerCase()) ?? 0),
    write: (time) => names[numbers[field](time) - 1][written],
  }
}
export const halfDay = (): Element => named('halfDay', [['AM'], ['PM']])

export const fraction = (count: number): Element => ({
  source: `(\\d{1,${count}})`,
  read: (fields, text) => (fields.nanos = Number(text.padEnd(9, '0').slice(0, 9))),
  write: ({ nanos }) => padded(nanos, 9).padEnd(count, '0').slice(0, count),
})
export const zoneName = (source: string, zoneOf = (text: string) => text): Element => ({
  source: `(${source})`,
  read: (fields, text) => (fields.zone = zoneOf(text)),
  write: ({ zone }) => zone,
})
export const zoneOffset = (source: string, separator: string, utc?: string): Element => ({
  ...zoneName(source),
  write: ({ offsetMs }) => offsetText(offsetMs, separator, utc),
})
/** `utc` replaces an offset of zero. */
export function offsetText(offsetMs: number, separator: string, utc?: string): string {
  if (offsetMs === 0 && utc !== undefined) return utc
  const minutes = Math.abs(Math.round(offsetMs / 60_000))
  return `${offsetMs < 0 ? '-' : '+'}${padded(Math.floor(minutes / 60), 2)}${separator}${padded(minutes % 60, 2)}`
}
