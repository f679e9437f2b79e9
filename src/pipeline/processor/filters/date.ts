import { DateFormatError } from '../../../text/date-pattern/pattern.ts'
import { isNumeric } from '../../../text/numbers.ts'
import { civilOf, dayOf, daysIn, firstWeekOf, msMax, msOfDay } from '../../../text/calendar.ts'
import { DateFormat } from '../../../text/date-pattern/joda.ts'
import type { Event, Value } from '../event/event.ts'
import { Template, textOf } from '../event/template.ts'
import { Timestamp } from '../event/timestamp.ts'
import type { FilterFactory, PipelineContext } from '../filter.ts'

const knownMax = 1_000

type Reader = (value: Value, zone: string) => number | undefined

/** Parses a date and stores it as the event's time. */
export const date: FilterFactory = (settings, context) => {
  const [field, ...formats] = settings.list('match')
  if (field === undefined || formats.length === 0)
    settings.fail('match needs a field and at least one format: match => ["timestamp", "ISO8601"]')
  const locale = settings.text('locale', 'en').replaceAll('_', '-')
  const readers = formats.map((format) => {
    try {
      return readerOf(format, locale, context)
    } catch (error) {
      if (error instanceof DateFormatError || error instanceof RangeError) return settings.fail(`match: ${error.message}`, error)
      throw error
    }
  })
  const zoneName = settings.text('timezone')
  if (zoneName !== undefined && !zoneName.includes('%{') && !context.zones.has(zoneName))
    settings.fail(`timezone => ${zoneName}: unknown time zone; write Europe/Berlin or +01:00`)
  const zone = new Template(zoneName ?? context.localZone, context.zones)
  const target = settings.text('target', '@timestamp')
  const failureTags = settings.list('tag_on_failure', ['_dateparsefailure'])
  /** Lines of the same second have the same text. Without a year, the result depends on the current year. */
  const known = new Map<string, number>()
  const remembers = zone.isPlain && formats.every((format) => /[yYx]|^(?:ISO8601|UNIX|UNIX_MS|TAI64N)$/.test(format))
  const read = (event: Event, value: Value): number | undefined => {
    if (!remembers || typeof value !== 'string') return readNew(event, value)
    let ms = known.get(value)
    if (ms !== undefined) return ms
    ms = readNew(event, value)
    if (known.size >= knownMax) known.clear()
    if (ms !== undefined) known.set(value, ms)
    return ms
  }
  const readNew = (event: Event, value: Value): number | undefined => {
    const named = zone.of(event)
    if (!zone.isPlain && !context.zones.has(named)) return undefined
    for (const reader of readers) {
      const ms = reader(value, named)
      if (ms !== undefined && Math.abs(ms) <= msMax) return ms
    }
    return undefined
  }
  return (event) => {
    const value = event.get(field)
    if (value === undefined || value === null) return false
    const ms = read(event, value)
    if (ms !== undefined) event.set(target, new Timestamp(ms))
    else for (const tag of failureTags) event.tag(tag)
    return ms !== undefined
  }
}

function readerOf(format: string, locale: string, context: PipelineContext): Reader {
  switch (format) {
    case 'UNIX':
      return seconds
    case 'UNIX_MS':
      return milliseconds
    case 'TAI64N':
      return (value) => tai64(textOf(value))
    case 'ISO8601':
      return (value, zone) => (typeof value === 'string' ? iso8601(value, zone, context) : undefined)
    default:
      return patternReader(new DateFormat(format, locale, civilOf(Math.floor(context.nowMs() / msOfDay)).year), context)
  }
}
/** Logstash accepts no seconds after 2038. */
const secondsMax = 2 ** 31 - 1

function seconds(value: Value): number | undefined {
  if (typeof value !== 'string' && !isNumeric(value)) return undefined
  // By digits, because 1700000000.123 × 1000 is not an integer in floating point.
  const [, sign = '', whole, fraction = ''] = /^([+-]?)(\d+)(?:\.(\d+))?$/.exec(textOf(value)) ?? []
  if (whole === undefined || Number(whole) > secondsMax) return undefined
  const ms = Number(fraction.slice(0, 3).padEnd(3, '0'))
  return sign === '-' ? -Number(whole) * 1000 + (isNumeric(value) ? -ms : ms) : Number(whole) * 1000 + ms
}
function milliseconds(value: Value): number | undefined {
  if (typeof value !== 'string' && !isNumeric(value)) return undefined
  return isNumeric(value) ? Math.trunc(Number(value)) : /^[+-]?\d+$/.test(textOf(value)) ? Number(textOf(value)) : undefined
}
/** TAI64N: 2^62 plus the seconds since 1970 in TAI, which was ten seconds ahead of UTC then, and nanoseconds. */
function tai64(text: string): number | undefined {
  const match = /^@?([0-9a-f]{16})([0-9a-f]{8})?$/i.exec(text)
  if (!match) return undefined
  return (Number(BigInt(`0x${match[1]}`) - 2n ** 62n) - 10) * 1000 + Math.floor(Number.parseInt(match[2] ?? '0', 16) / 1_000_000)
}
/** Also accepts weeks and days of the year. A blank may replace the `T` if milliseconds follow. */
function iso8601(text: string, zone: string, { zones }: PipelineContext): number | undefined {
  const [whole, dateText, rest = ''] = /^([+-]?\d{4,9}(?:-W\d\d?(?:-\d)?|-\d{3}|-\d\d?(?:-\d\d?)?)?)(?:([T ].*))?$/.exec(text) ?? []
  if (whole === undefined) return undefined
  const day = isoDay(dateText)
  if (day === undefined) return undefined
  if (rest === '' || rest === 'T') return zones.toUtc(zone, day * msOfDay)
  const time = rest.startsWith('T')
    ? /^T(\d\d?)(?::(\d\d?)(?::(\d\d?)(?:[.,](\d+))?)?)?(Z|[+-]\d\d(?::?\d\d)?)?$/.exec(rest)
    : /^ (\d\d?):(\d\d?):(\d\d?)[.,](\d{1,3})(Z|[+-]\d\d(?::?\d\d)?)?$/.exec(rest)
  if (!time) return undefined
  const [hour, minute, second] = time.slice(1, 4).map((part) => Number(part ?? 0))
  if (hour > 23 || minute > 59 || second > 59) return undefined
  const ms = Number((time[4] ?? '').slice(0, 3).padEnd(3, '0'))
  return zones.toUtc(time[5] ?? zone, day * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000 + ms)
}
function isoDay(text: string): number | undefined {
  const [, year, week, weekday = '1', dayOfYear, month = '1', date = '1'] =
    /^([+-]?\d+)(?:-W(\d+)(?:-(\d))?|-(\d{3})|-(\d\d?)(?:-(\d\d?))?)?$/.exec(text) ?? []
  const begin = dayOf(Number(year), 1, 1)
  if (dayOfYear !== undefined)
    return civilOf(begin + Number(dayOfYear) - 1).year === Number(year) ? begin + Number(dayOfYear) - 1 : undefined
  if (week !== undefined)
    return Number(week) < 1 || Number(week) > 53 || Number(weekday) < 1 || Number(weekday) > 7
      ? undefined
      : firstWeekOf(Number(year)) + (Number(week) - 1) * 7 + Number(weekday) - 1
  if (Number(month) < 1 || Number(month) > 12 || Number(date) < 1 || Number(date) > daysIn(Number(year), Number(month))) return undefined
  return dayOf(Number(year), Number(month), Number(date))
}
function patternReader(format: DateFormat, { zones, nowMs }: PipelineContext): Reader {
  return (value, zone) => {
    const found = typeof value === 'string' ? format.read(value) : undefined
    if (!found || (found.zone !== undefined && !zones.has(found.zone))) return undefined
    const own = found.zone ?? zone
    if (found.year !== undefined) return zones.toUtc(own, found.localMs)
    const year = guessedYear(found.month, nowMs() + zones.offsetAt(own, nowMs()))
    const localMs = found.localMs + (dayOf(year, found.month, 1) - dayOf(2000, found.month, 1)) * msOfDay
    // Most years have no 29th of February.
    return found.month === 2 && civilOf(Math.floor(localMs / msOfDay)).month !== 2 ? undefined : zones.toUtc(own, localMs)
  }
}
/** Dates of syslog have no year. Around New Year, a December belongs to the previous year and a January to the next. */
function guessedYear(month: number, localNowMs: number): number {
  const now = civilOf(Math.floor(localNowMs / msOfDay))
  if (month === 12 && now.month === 1) return now.year - 1
  return month === 1 && now.month === 12 ? now.year + 1 : now.year
}
