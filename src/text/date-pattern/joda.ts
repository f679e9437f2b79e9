/**
 * Parses and formats dates by patterns with the letters of Joda-Time: `dd/MMM/yyyy:HH:mm:ss Z`. The date filter and `%{+YYYY.MM.dd}` use
 * it. The number of letters matters: `MM` is a number, `MMM` a name. If another number follows directly, it is the number of digits.
 */
import { civilOf, dayOf, daysIn, msOfDay, weekdayOf } from '../calendar.ts'
import type { TimeZones } from '../time-zones.ts'

type Part = { readonly letter: string; readonly count: number } | { readonly text: string }

export class DateFormatError extends Error {}

/** A parsed date. If its year is missing, the caller chooses one. */
interface ReadDate {
  readonly year: number | undefined
  readonly month: number
  /** The local time in `zone`, or in the caller's zone, in ms since 1970. Without a year it is in 2000. */
  readonly localMs: number
  readonly zone: string | undefined
}

const letters = 'GCYyxwMdDeEaKhHkmsSzZ'
const english = {
  months: ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'],
  days: ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'],
}
const isNumber = (part: Part | undefined): boolean =>
  part !== undefined && 'letter' in part && ('YyxwdDHhKkmsSe'.includes(part.letter) || (part.letter === 'M' && part.count < 3))

/** Short names of zones for `z`. Each means the place, in summer and winter. */
const zonesByShortName: Readonly<Record<string, string>> = {
  UT: 'UTC',
  UTC: 'UTC',
  GMT: 'UTC',
  EST: 'America/New_York',
  EDT: 'America/New_York',
  CST: 'America/Chicago',
  CDT: 'America/Chicago',
  MST: 'America/Denver',
  MDT: 'America/Denver',
  PST: 'America/Los_Angeles',
  PDT: 'America/Los_Angeles',
}
/** Further names in `wire/time-zones.ts` that are not ids of zones, which `ZZZ` requires. */
const noZoneId = /^(?:Z|UT|[ECMP]DT|[CP]ST)$/

interface Names {
  readonly months: readonly string[][]
  readonly days: readonly string[][]
}

export class DateFormat {
  readonly pattern: string
  readonly #parts: readonly Part[]
  readonly #names: Names
  /** The first of the hundred years that two digits can mean. */
  readonly #firstYear: number
  #reader: RegExp | undefined

  /** `locale`: a language tag such as `de`, for names of months and days. `thisYear` decides the century of a year with two digits. */
  constructor(pattern: string, locale = 'en', thisYear = 2026) {
    this.pattern = pattern
    this.#firstYear = thisYear - 80
    this.#parts = partsOf(pattern)
    this.#names = namesIn(locale)
  }
  get hasYear(): boolean {
    return this.#parts.some((part) => 'letter' in part && 'Yyx'.includes(part.letter))
  }

  /** Returns undefined if the text does not match the pattern as a whole. */
  read(text: string): ReadDate | undefined {
    const match = (this.#reader ??= readerFor(this.#parts, this.#names)).exec(text)
    if (!match) return undefined
    const found: Partial<Record<string, number>> = {}
    let zone: string | undefined
    let group = 1
    for (const part of this.#parts) {
      if ('text' in part) continue
      const { letter, count } = part
      const value = match[group++]
      if (letter === 'z') zone = Object.hasOwn(zonesByShortName, value) ? zonesByShortName[value] : 'unknown'
      else if (letter === 'Z') zone = count > 2 && noZoneId.test(value) ? 'unknown' : value
      else if (letter === 'a' || letter === 'G') found[letter] = /^[pb]/i.test(value) && value.toLowerCase() !== 'ad' ? 1 : 0
      else if (letter === 'E') found[letter] = numberOfName(this.#names.days, value)
      else if (letter === 'M' && count >= 3) found[letter] = numberOfName(this.#names.months, value)
      else found[letter] = letter === 'S' ? Number(value.padEnd(3, '0').slice(0, 3)) : yearOf(letter, count, value, this.#firstYear)
    }
    return dateOf(found, zone)
  }

  write(ms: number, zone: string, zones: TimeZones): string {
    const offset = zones.offsetAt(zone, ms)
    const local = ms + offset
    const day = Math.floor(local / msOfDay)
    const inDay = local - day * msOfDay
    const { year, month, date } = civilOf(day)
    const hour = Math.floor(inDay / 3_600_000)
    const week = weekOf(day)
    let text = ''
    for (const part of this.#parts) {
      if ('text' in part) {
        text += part.text
        continue
      }
      const { letter, count } = part
      const number = (value: number): string => String(value).padStart(count, '0')
      switch (letter) {
        case 'Y':
        case 'y':
          text += count === 2 ? String(year % 100).padStart(2, '0') : number(year)
          break
        case 'x':
          text += count === 2 ? String(week.year % 100).padStart(2, '0') : number(week.year)
          break
        case 'C':
          text += number(Math.floor(year / 100))
          break
        case 'G':
          text += year > 0 ? 'AD' : 'BC'
          break
        case 'w':
          text += number(week.week)
          break
        case 'M':
          text += count < 3 ? number(month) : nameOf(this.#names.months[month - 1], count)
          break
        case 'E':
          text += nameOf(this.#names.days[weekdayOf(day) - 1], count)
          break
        case 'e':
          text += number(weekdayOf(day))
          break
        case 'd':
          text += number(date)
          break
        case 'D':
          text += number(day - dayOf(year, 1, 1) + 1)
          break
        case 'a':
          text += hour < 12 ? 'AM' : 'PM'
          break
        case 'H':
          text += number(hour)
          break
        case 'k':
          text += number(hour || 24)
          break
        case 'K':
          text += number(hour % 12)
          break
        case 'h':
          text += number(hour % 12 || 12)
          break
        case 'm':
          text += number(Math.floor(inDay / 60_000) % 60)
          break
        case 's':
          text += number(Math.floor(inDay / 1000) % 60)
          break
        case 'S':
          text += String(inDay % 1000)
            .padStart(3, '0')
            .padEnd(count, '0')
            .slice(0, count)
          break
        case 'z':
          text += zone
          break
        case 'Z':
          text += count > 2 ? zone : offsetText(offset, count === 2 ? ':' : '')
          break
      }
    }
    return text
  }
}

function partsOf(pattern: string): Part[] {
  const parts: Part[] = []
  for (const [found, quoted, run] of pattern.matchAll(/'((?:[^']|'')*)'|([A-Za-z])\2*|[^A-Za-z']+|'/g)) {
    if (found === "'") throw new DateFormatError(`${pattern}: a ' is not closed`)
    if (quoted !== undefined) parts.push({ text: quoted === '' ? "'" : quoted.replaceAll("''", "'") })
    else if (run === undefined) parts.push({ text: found })
    else if (letters.includes(run)) parts.push({ letter: run, count: found.length })
    else throw new DateFormatError(`${pattern}: unknown letters ${run}; put text in '…'`)
  }
  return parts
}
/** If two numbers touch, the number of letters is the number of digits. */
function digitsMax({ letter, count }: { letter: string; count: number }, next: Part | undefined): number {
  if (letter === 'S') return count
  if ('Yyx'.includes(letter)) return isNumber(next) ? count : 9
  return Math.max(count, letter === 'D' ? 3 : 2)
}
function yearOf(letter: string, count: number, digits: string, firstYear: number): number {
  const value = Number(digits)
  if (!'Yyx'.includes(letter) || count !== 2 || !/^\d\d$/.test(digits)) return value
  return firstYear + ((((value - firstYear) % 100) + 100) % 100)
}

function dateOf(found: Readonly<Partial<Record<string, number>>>, zone: string | undefined): ReadDate | undefined {
  const given = found['y'] ?? found['Y'] ?? found['x']
  const year = given === undefined ? undefined : found['G'] === 1 ? 1 - given : given
  const month = found['M'] ?? 1
  const date = found['d'] ?? 1
  const hour =
    found['H'] ??
    (found['k'] === undefined ? undefined : found['k'] % 24) ??
    ((found['h'] ?? found['K'] ?? 0) % 12) + 12 * (found['a'] ?? 0)
  const minute = found['m'] ?? 0
  const second = found['s'] ?? 0
  if (month < 1 || month > 12 || date < 1 || hour < 0 || hour > 23 || minute > 59 || second > 59) return undefined
  const inYear = year ?? 2000
  if (date > daysIn(inYear, month)) return undefined
  if ([found['h'] ?? 1, found['K'] === undefined ? 1 : found['K'] + 1].some((half) => half < 1 || half > 12)) return undefined
  const daysInYear = dayOf(inYear + 1, 1, 1) - dayOf(inYear, 1, 1)
  if (found['D'] !== undefined && (found['D'] < 1 || found['D'] > daysInYear)) return undefined
  let day = dayOf(inYear, month, date)
  const weekday = found['e'] ?? found['E']
  if (found['D'] !== undefined) day = dayOf(inYear, 1, found['D'])
  else if (found['w'] !== undefined) day = firstWeekOf(inYear) + (found['w'] - 1) * 7 + (weekday ?? 1) - 1
  // As in Joda-Time, the name of a day overrides a contradicting date.
  else if (weekday !== undefined && year !== undefined) day += weekday - weekdayOf(day)
  return { year, month, localMs: day * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000 + (found['S'] ?? 0), zone }
}

/** The Monday of the week that contains the year's first Thursday. */
function firstWeekOf(year: number): number {
  const fourth = dayOf(year, 1, 4)
  return fourth - weekdayOf(fourth) + 1
}
function weekOf(day: number): { year: number; week: number } {
  const { year } = civilOf(day - weekdayOf(day) + 4)
  return { year, week: Math.floor((day - firstWeekOf(year)) / 7) + 1 }
}
function offsetText(offset: number, separator: string): string {
  const minutes = Math.abs(offset) / 60_000
  return `${offset < 0 ? '-' : '+'}${String(Math.floor(minutes / 60)).padStart(2, '0')}${separator}${String(minutes % 60).padStart(2, '0')}`
}

const nameOf = ([long, short]: readonly string[], count: number): string => (count > 3 ? long : short)
/**
 * The names of each month and day in the form they have within a date: long, then short. German has `Dez.` with a dot; some other languages
 * have the dot only in Java.
 */
function namesIn(locale: string): Names {
  if (/^en(?:-US)?$/.test(locale)) {
    const both = (names: readonly string[]): string[][] => names.map((name) => [name, name.slice(0, 3)])
    return { months: both(english.months), days: both(english.days) }
  }
  const formats = (['long', 'short'] as const).map(
    (length) => new Intl.DateTimeFormat(locale, { weekday: length, day: 'numeric', month: length, timeZone: 'UTC' }),
  )
  const namesOf = (type: 'month' | 'weekday', day: number): string[] =>
    formats
      .map((format) => format.formatToParts(day * msOfDay).find((part) => part.type === type)?.value ?? '')
      .flatMap((name, index) => (index === 0 || name.endsWith('.') ? [name] : [name, `${name}.`]))
  return {
    months: english.months.map((_, index) => namesOf('month', dayOf(2001, index + 1, 15))),
    days: english.days.map((_, index) => namesOf('weekday', dayOf(2001, 1, 1 + index))),
  }
}
/** The number of a name, from 1. Case does not matter. */
function numberOfName(names: readonly string[][], text: string): number {
  for (const [index, all] of names.entries()) if (all.includes(text)) return index + 1
  const lower = text.toLowerCase()
  return names.findIndex((all) => all.some((name) => name.toLowerCase() === lower)) + 1
}
/** One group for each letter of the pattern. */
function readerFor(parts: readonly Part[], { months, days }: Names): RegExp {
  const literal = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')
  // Longer names come first, because `May` is also the beginning of others.
  const anyOf = (names: readonly string[][]): string =>
    [...new Set(names.flat())]
      .sort((one, other) => other.length - one.length)
      .map(literal)
      .join('|')
  const groups = parts.map((part, index) => {
    if ('text' in part) return literal(part.text)
    const { letter, count } = part
    if (letter === 'z') return '([A-Z]{2,3})'
    if (letter === 'Z') return count > 2 ? '([A-Za-z][\\w+/-]*)' : '(Z|[+-](?:[01]\\d|2[0-3])(?::?[0-5]\\d(?::?[0-5]\\d)?)?)'
    if (letter === 'a') return '([ap]m)'
    if (letter === 'G') return '(ad|bce|bc|ce)'
    if (letter === 'E' || (letter === 'M' && count >= 3)) return `(${anyOf(letter === 'E' ? days : months)})`
    return `(${letter === 'S' ? '' : '[+-]?'}\\d{1,${digitsMax(part, parts[index + 1])}})`
  })
  return new RegExp(`^${groups.join('')}$`, 'i')
}
