/**
 * Parses and formats dates by patterns with the letters of Joda-Time: `dd/MMM/yyyy:HH:mm:ss Z`. The date filter and `%{+YYYY.MM.dd}` use
 * it. The number of letters matters: `MM` is a number, `MMM` a name. If another number follows directly, it is the number of digits.
 */
import { dayNames, dayOf, daysIn, firstWeekOf, monthNames, msOfDay, weekdayOf } from '../calendar.ts'
import type { TimeZones } from '../time-zones.ts'
import { DateFormatError, DatePattern, fraction, halfDay, named, number, zoneName, zoneOffset } from './pattern.ts'
import type { DateFields, Element, NumberField } from './pattern.ts'

/** A parsed date. If its year is missing, the caller chooses one. */
interface ReadDate {
  readonly year: number | undefined
  readonly month: number
  /** The local time in `zone`, or in the caller's zone, in ms since 1970. Without a year it is in 2000. */
  readonly localMs: number
  readonly zone: string | undefined
}

const fields: Readonly<Record<string, NumberField>> = {
  C: 'century',
  Y: 'year',
  y: 'year',
  x: 'weekYear',
  w: 'week',
  M: 'month',
  d: 'date',
  D: 'dayOfYear',
  e: 'weekday',
  H: 'hour',
  k: 'hour1To24',
  K: 'hour0To11',
  h: 'hour1To12',
  m: 'minute',
  s: 'second',
}
const eras = ['AD CE', 'BC BCE'].map((names) => names.split(' '))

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
/** Further names in `time-zones.ts` that are not ids of zones, which `ZZZ` requires. */
const noZoneId = /^(?:Z|UT|[ECMP]DT|[CP]ST)$/

interface Names {
  readonly months: readonly string[][]
  readonly days: readonly string[][]
}

export class DateFormat extends DatePattern {
  /** `locale`: a language tag such as `de`, for names of months and days. `thisYear` decides the century of a year with two digits. */
  constructor(pattern: string, locale = 'en', thisYear = 2026) {
    const names = namesIn(locale)
    super(pattern, (run, next) => {
      if (run === "'") throw new DateFormatError(`${pattern}: a ' is not closed`)
      const element = elementOf(run, next, names, thisYear - 80)
      if (!element && /[A-Za-z]/.test(run)) throw new DateFormatError(`${pattern}: unknown letters ${run[0]}; put text in '…'`)
      return element
    })
  }
  read(text: string): ReadDate | undefined {
    const found = this.fieldsIn(text)
    return found && dateOf(found)
  }
  write(ms: number, zone: string, zones: TimeZones): string {
    return this.textOf(ms, zone, zones.offsetAt(zone, ms))
  }
}

/** `firstYear`: the first of the hundred years that two digits can mean. */
function elementOf(run: string, next: string, { months, days }: Names, firstYear: number): Element | undefined {
  const [letter, count] = [run[0], run.length]
  if ('Yyx'.includes(letter)) {
    const touchesNumber = /^[YyxwdDHhKkmsSe]|^MM?$/.test(next)
    const yearOf = (text: string): number =>
      /^\d\d$/.test(text) ? firstYear + ((((Number(text) - firstYear) % 100) + 100) % 100) : Number(text)
    return number(fields[letter], count, `[+-]?\\d{1,${touchesNumber ? count : 9}}`, count === 2 ? yearOf : Number)
  }
  if (letter === 'M' && count > 2) return named('month', months, count > 3 ? 0 : 1)
  if (letter in fields) return number(fields[letter], count, `[+-]?\\d{1,${Math.max(count, letter === 'D' ? 3 : 2)}}`)
  if (letter === 'E') return named('weekday', days, count > 3 ? 0 : 1)
  if (letter === 'G') return named('era', eras)
  if (letter === 'a') return halfDay()
  if (letter === 'S') return fraction(count)
  if (letter === 'z') return zoneName('[A-Z]{2,3}', (text) => zonesByShortName[text] ?? 'unknown')
  if (letter !== 'Z') return undefined
  if (count > 2) return zoneName('[A-Za-z][\\w+/-]*', (text) => (noZoneId.test(text) ? 'unknown' : text))
  return zoneOffset('Z|[+-](?:[01]\\d|2[0-3])(?::?[0-5]\\d(?::?[0-5]\\d)?)?', count === 2 ? ':' : '')
}

function dateOf(found: DateFields): ReadDate | undefined {
  const { month = 1, date = 1, dayOfYear, week, weekday, hour1To24, hour1To12, hour0To11, minute = 0, second = 0, nanos = 0, zone } = found
  const given = found.year ?? found.weekYear
  const year = given !== undefined && found.era === 2 ? 1 - given : given
  const hour =
    found.hour ?? (hour1To24 === undefined ? ((hour1To12 ?? hour0To11 ?? 0) % 12) + (found.halfDay === 2 ? 12 : 0) : hour1To24 % 24)
  if (month < 1 || month > 12 || date < 1 || hour < 0 || hour > 23 || minute > 59 || second > 59) return undefined
  const inYear = year ?? 2000
  if (date > daysIn(inYear, month)) return undefined
  if ([hour1To12 ?? 1, (hour0To11 ?? 0) + 1].some((half) => half < 1 || half > 12)) return undefined
  if (dayOfYear !== undefined && (dayOfYear < 1 || dayOfYear > dayOf(inYear + 1, 1, 1) - dayOf(inYear, 1, 1))) return undefined
  let day = dayOf(inYear, month, date)
  if (dayOfYear !== undefined) day = dayOf(inYear, 1, dayOfYear)
  else if (week !== undefined) day = firstWeekOf(inYear) + (week - 1) * 7 + (weekday ?? 1) - 1
  // As in Joda-Time, the name of a day overrides a contradicting date.
  else if (weekday !== undefined && year !== undefined) day += weekday - weekdayOf(day)
  return { year, month, localMs: day * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000 + Math.floor(nanos / 1_000_000), zone }
}

/**
 * The names of each month and day in the form they have within a date: long, then short. German has `Dez.` with a dot; some other languages
 * have the dot only in Java.
 */
function namesIn(locale: string): Names {
  if (/^en(?:-US)?$/.test(locale)) {
    const both = (names: readonly string[]): string[][] => names.map((name) => [name, name.slice(0, 3)])
    return { months: both(monthNames), days: both(dayNames) }
  }
  const formats = (['long', 'short'] as const).map(
    (length) => new Intl.DateTimeFormat(locale, { weekday: length, day: 'numeric', month: length, timeZone: 'UTC' }),
  )
  const namesOf = (type: 'month' | 'weekday', day: number): string[] =>
    formats
      .map((format) => format.formatToParts(day * msOfDay).find((part) => part.type === type)?.value ?? '')
      .flatMap((name, index) => (index === 0 || name.endsWith('.') ? [name] : [name, `${name}.`]))
  return {
    months: monthNames.map((_, index) => namesOf('month', dayOf(2001, index + 1, 15))),
    days: dayNames.map((_, index) => namesOf('weekday', dayOf(2001, 1, 1 + index))),
  }
}
