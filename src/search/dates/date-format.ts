/** Date formats: the names and patterns that mappings, queries and aggregations use to parse and format dates. */
import { civilOf, dayOf, daysIn, isoTime, msOfDay, weekdayOf } from '../../text/calendar.ts'
import type { TimeZones } from '../../text/time-zones.ts'
import { illegalArgument } from '../body/errors.ts'

/** `nanos`: the nanoseconds after the whole ms, 0 to 999,999. */
export interface Moment {
  ms: number
  nanos: number
}
interface ReadOptions {
  /** For texts without a zone. */
  zone?: string
  /** Missing fields get their highest value: the end of a day, month or year. */
  isUp?: boolean
}
export interface DateFormat {
  readonly text: string
  parse(text: string, options?: ReadOptions): Moment | undefined
  format(ms: number, zone?: string, nanos?: number): string
}

const monthNames = 'January February March April May June July August September October November December'.split(' ')
const dayNames = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'.split(' ')

/** The patterns of the named formats. `strict_` before a name only changes the number of digits that parsing requires. */
const named: Readonly<Record<string, string>> = {
  basic_date: 'yyyyMMdd',
  basic_date_time: "yyyyMMdd'T'HHmmss.SSSX",
  basic_date_time_no_millis: "yyyyMMdd'T'HHmmssX",
  basic_ordinal_date: 'yyyyDDD',
  basic_time: 'HHmmss.SSSX',
  basic_time_no_millis: 'HHmmssX',
  date: 'yyyy-MM-dd',
  date_hour: "yyyy-MM-dd'T'HH",
  date_hour_minute: "yyyy-MM-dd'T'HH:mm",
  date_hour_minute_second: "yyyy-MM-dd'T'HH:mm:ss",
  date_hour_minute_second_fraction: "yyyy-MM-dd'T'HH:mm:ss.SSS",
  date_hour_minute_second_millis: "yyyy-MM-dd'T'HH:mm:ss.SSS",
  date_time: "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
  date_time_no_millis: "yyyy-MM-dd'T'HH:mm:ssXXX",
  hour: 'HH',
  hour_minute: 'HH:mm',
  hour_minute_second: 'HH:mm:ss',
  hour_minute_second_fraction: 'HH:mm:ss.SSS',
  hour_minute_second_millis: 'HH:mm:ss.SSS',
  ordinal_date: 'yyyy-DDD',
  time: 'HH:mm:ss.SSSXXX',
  time_no_millis: 'HH:mm:ssXXX',
  year: 'yyyy',
  year_month: 'yyyy-MM',
  year_month_day: 'yyyy-MM-dd',
}

interface Parts {
  year?: number
  month?: number
  date?: number
  dayOfYear?: number
  hour?: number
  /** In the twelve-hour clock. */
  halfDayHour?: number
  isAfternoon?: boolean
  minute?: number
  second?: number
  nanos?: number
  zone?: string
}

const zoneOffset = (text: string): number | undefined => {
  if (text === 'Z' || text === 'z' || text === 'UTC' || text === 'GMT') return 0
  const match = /^(?:UTC|GMT)?([+-])(\d\d?)(?::?(\d\d))?(?::?(\d\d))?$/.exec(text)
  if (!match) return undefined
  const [, sign, hours, minutes = '0', seconds = '0'] = match
  return (sign === '-' ? -1 : 1) * (Number(hours) * 3_600_000 + Number(minutes) * 60_000 + Number(seconds) * 1000)
}

export class DateFormats {
  readonly zones: TimeZones
  readonly #known = new Map<string, DateFormat>()

  constructor(zones: TimeZones) {
    this.zones = zones
  }

  /** `a||b`: the first that can read a text does; the first writes. */
  get(text: string): DateFormat {
    let format = this.#known.get(text)
    if (!format) {
      if (this.#known.size > 1000) this.#known.clear()
      const each = text.split('||').map((one) => this.#one(one))
      format = {
        text,
        parse: (value, options) => {
          for (const one of each) {
            const moment = one.parse(value, options)
            if (moment) return moment
          }
          return undefined
        },
        format: each[0].format,
      }
      this.#known.set(text, format)
    }
    return format
  }

  #one(text: string): DateFormat {
    const name = text.replace(/^strict_/, '').replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    const isStrict = text.startsWith('strict_')
    if (text === 'epoch_millis') return epoch(text, 1)
    if (text === 'epoch_second') return epoch(text, 1000)
    if (/^(date_optional_time|iso8601|date_optional_time_nanos)$/.test(name)) return this.#iso(text, isStrict, name.endsWith('nanos'))
    const pattern = named[name] ?? (/^[a-z_]{6,}$/.test(text) ? undefined : text)
    if (pattern === undefined) throw illegalArgument(`Invalid format: [${text}]: Unknown pattern letter: ${text[0]}`)
    return this.#pattern(text, pattern)
  }

  #moment(parts: Parts, { zone = 'UTC', isUp = false }: ReadOptions = {}): Moment | undefined {
    const year = parts.year ?? 1970
    const month = parts.month ?? (isUp && parts.dayOfYear === undefined && parts.year !== undefined ? 12 : 1)
    if (month < 1 || month > 12) return undefined
    const date = parts.date ?? (isUp && (parts.year !== undefined || parts.month !== undefined) ? daysIn(year, month) : 1)
    if (date < 1 || date > daysIn(year, month)) return undefined
    const hour = parts.halfDayHour === undefined ? (parts.hour ?? (isUp ? 23 : 0)) : (parts.halfDayHour % 12) + (parts.isAfternoon ? 12 : 0)
    const { minute = isUp ? 59 : 0, second = isUp ? 59 : 0 } = parts
    const nanos = parts.nanos ?? (isUp ? 999_999_999 : 0)
    if (hour > 24 || minute > 59 || second > 59 || (hour === 24 && minute + second + nanos > 0)) return undefined
    const day = parts.dayOfYear === undefined ? dayOf(year, month, date) : dayOf(year, 1, 1) + parts.dayOfYear - 1
    const local = day * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000 + Math.floor(nanos / 1_000_000)
    const ms = this.utc(local, parts.zone ?? zone)
    return ms === undefined ? undefined : { ms, nanos: nanos % 1_000_000 }
  }
  /** A local time that does not exist in spring is moved forwards by the skipped hour. */
  utc(localMs: number, zone: string): number | undefined {
    const offset = zoneOffset(zone)
    if (offset !== undefined) return localMs - offset
    if (!this.zones.has(zone)) return undefined
    return this.zones.toUtc(zone, localMs) ?? localMs - this.zones.offsetAt(zone, localMs - msOfDay)
  }
  offsetAt(zone: string, ms: number): number {
    const offset = zoneOffset(zone)
    if (offset !== undefined) return offset
    if (!this.zones.has(zone)) throw illegalArgument(`Unknown time-zone ID: ${zone}`)
    return this.zones.offsetAt(zone, ms)
  }

  #iso(text: string, isStrict: boolean, hasNanos: boolean): DateFormat {
    const two = isStrict ? '(\\d\\d)' : '(\\d\\d?)'
    const pattern = new RegExp(
      `^([+-]?\\d{${isStrict ? 4 : 1},9})(?:-${two}(?:-${two}(?:T(?:${two}(?::${two}(?::${two}(?:[.,](\\d{1,9}))?)?)?(Z|[+-]\\d\\d(?::?\\d\\d)?(?::?\\d\\d)?)?)?)?)?)?$`,
    )
    return {
      text,
      parse: (value, options) => {
        if (options === undefined) {
          const fast = isoMs(value)
          if (fast === fast) return { ms: fast, nanos: 0 }
        }
        const match = pattern.exec(value)
        if (!match) return undefined
        const number = (index: number): number | undefined => (match[index] === undefined ? undefined : Number(match[index]))
        return this.#moment(
          {
            year: number(1),
            month: number(2),
            date: number(3),
            hour: number(4),
            minute: number(5),
            second: number(6),
            nanos: match[7] === undefined ? undefined : Number(match[7].padEnd(9, '0')),
            zone: match[8],
          },
          options,
        )
      },
      format: (ms, zone = 'UTC', nanos = 0) => {
        const offset = this.offsetAt(zone, ms)
        const local = isoTime(ms + offset).slice(0, -1)
        const fraction = hasNanos
          ? String(nanos)
              .padStart(6, '0')
              .replace(/(000)?$/, '')
          : ''
        return local + (hasNanos && nanos > 0 ? fraction.padEnd(fraction.length > 3 ? 6 : 3, '0') : '') + offsetText(offset, 'XXX')
      },
    }
  }

  #pattern(text: string, pattern: string): DateFormat {
    const readers: ((parts: Parts, found: string) => void)[] = []
    const writers: ((local: Local) => string)[] = []
    let source = ''
    const number = (length: number, max: number, into: (parts: Parts, value: number) => void): void => {
      source += length === 1 ? `(\\d{1,${max}})` : `(\\d{${length}})`
      readers.push((parts, found) => into(parts, Number(found)))
    }
    for (const [token, quoted] of pattern.matchAll(/'((?:[^']|'')*)'|([A-Za-z])\2*|[^A-Za-z']/g)) {
      if (quoted !== undefined || !/^[A-Za-z]/.test(token)) {
        const literal = quoted === undefined ? token : quoted === '' ? "'" : quoted.replaceAll("''", "'")
        if (quoted === undefined && (token === '[' || token === ']')) source += token === '[' ? '(?:' : ')?'
        else {
          source += literal.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
          writers.push(() => literal)
        }
        continue
      }
      const size = token.length
      const padded = (value: number): string => String(value).padStart(size, '0')
      switch (token[0]) {
        case 'y':
        case 'u':
        case 'Y':
          source += size === 2 ? '(\\d\\d)' : size === 4 ? '([+-]?\\d{4,9})' : '([+-]?\\d{1,9})'
          readers.push((parts, found) => (parts.year = size === 2 ? 2000 + Number(found) : Number(found)))
          writers.push(({ year }) => (size === 2 ? padded(year % 100) : padded(year)))
          break
        case 'M':
        case 'L':
          if (size > 2) {
            source += `(${monthNames.map((name) => (size === 3 ? name.slice(0, 3) : name)).join('|')})`
            readers.push(
              (parts, found) => (parts.month = monthNames.findIndex((name) => name.toLowerCase().startsWith(found.toLowerCase())) + 1),
            )
            writers.push(({ month }) => (size === 3 ? monthNames[month - 1].slice(0, 3) : monthNames[month - 1]))
          } else {
            number(size, 2, (parts, value) => (parts.month = value))
            writers.push(({ month }) => padded(month))
          }
          break
        case 'd':
          number(size, 2, (parts, value) => (parts.date = value))
          writers.push(({ date }) => padded(date))
          break
        case 'D':
          number(size, 3, (parts, value) => (parts.dayOfYear = value))
          writers.push(({ day, year }) => padded(day - dayOf(year, 1, 1) + 1))
          break
        case 'H':
        case 'k':
          number(size, 2, (parts, value) => (parts.hour = value))
          writers.push(({ hour }) => padded(hour))
          break
        case 'h':
        case 'K':
          number(size, 2, (parts, value) => (parts.halfDayHour = value))
          writers.push(({ hour }) => padded(hour % 12 || 12))
          break
        case 'a':
          source += '(AM|PM|am|pm)'
          readers.push((parts, found) => (parts.isAfternoon = /^p/i.test(found)))
          writers.push(({ hour }) => (hour < 12 ? 'AM' : 'PM'))
          break
        case 'm':
          number(size, 2, (parts, value) => (parts.minute = value))
          writers.push(({ minute }) => padded(minute))
          break
        case 's':
          number(size, 2, (parts, value) => (parts.second = value))
          writers.push(({ second }) => padded(second))
          break
        case 'S':
        case 'n':
          source += `(\\d{1,${Math.max(size, 1)}})`
          readers.push((parts, found) => (parts.nanos = Number(found.padEnd(9, '0'))))
          writers.push(({ ms, nanos }) => (String(ms).padStart(3, '0') + String(nanos).padStart(6, '0')).slice(0, size))
          break
        case 'E':
        case 'e':
        case 'c':
          if (size > 2 || token[0] === 'E') {
            source += `(?:${dayNames.map((name) => (size === 4 ? name : name.slice(0, 3))).join('|')})`
            writers.push(({ day }) => (size === 4 ? dayNames[weekdayOf(day) - 1] : dayNames[weekdayOf(day) - 1].slice(0, 3)))
          } else {
            source += `\\d{1,2}`
            writers.push(({ day }) => String(weekdayOf(day)))
          }
          break
        case 'X':
        case 'x':
        case 'Z':
          source += '(Z|[+-]\\d\\d(?::?\\d\\d)?)'
          readers.push((parts, found) => (parts.zone = found))
          writers.push(({ offset }) => offsetText(offset, token))
          break
        case 'z':
        case 'V':
          source += '([A-Za-z][\\w/+:-]*)'
          readers.push((parts, found) => (parts.zone = found))
          writers.push(({ zone }) => zone)
          break
        default:
          throw illegalArgument(`Invalid format: [${text}]: Unknown pattern letter: ${token[0]}`)
      }
    }
    const expression = new RegExp(`^${source}$`, 'i')
    return {
      text,
      parse: (value, options) => {
        const match = expression.exec(value)
        if (!match) return undefined
        const parts: Parts = {}
        for (const [index, read] of readers.entries()) if (match[index + 1] !== undefined) read(parts, match[index + 1])
        return this.#moment(parts, options)
      },
      format: (ms, zone = 'UTC', nanos = 0) => {
        const offset = this.offsetAt(zone, ms)
        const local = localOf(ms + offset, nanos, offset, zone)
        return writers.map((write) => write(local)).join('')
      },
    }
  }
}

interface Local {
  day: number
  year: number
  month: number
  date: number
  hour: number
  minute: number
  second: number
  ms: number
  nanos: number
  offset: number
  zone: string
}
function localOf(localMs: number, nanos: number, offset: number, zone: string): Local {
  const day = Math.floor(localMs / msOfDay)
  const inDay = localMs - day * msOfDay
  return {
    day,
    ...civilOf(day),
    hour: Math.floor(inDay / 3_600_000),
    minute: Math.floor(inDay / 60_000) % 60,
    second: Math.floor(inDay / 1000) % 60,
    ms: inDay % 1000,
    nanos,
    offset,
    zone,
  }
}
function offsetText(offset: number, token: string): string {
  if (offset === 0 && token[0] === 'X') return 'Z'
  const minutes = Math.abs(Math.round(offset / 60_000))
  const text = [Math.floor(minutes / 60), minutes % 60].map((value) => String(value).padStart(2, '0'))
  return (offset < 0 ? '-' : '+') + text.join(token === 'XXX' || token === 'xxx' || token === 'ZZZZZ' ? ':' : '')
}
function epoch(text: string, factor: number): DateFormat {
  return {
    text,
    parse: (value) => {
      const match = /^(-?\d{1,19})(?:\.(\d{1,9}))?$/.exec(value)
      if (!match) return undefined
      const fraction = Number((match[2] ?? '').padEnd(9, '0'))
      const nanos = factor === 1 ? Math.floor(fraction / 1000) : fraction % 1_000_000
      return { ms: Number(match[1]) * factor + (factor === 1 ? 0 : Math.floor(fraction / 1_000_000)), nanos }
    },
    format: (ms, _zone, nanos = 0) => {
      const value = String(ms / factor)
      return nanos > 0 && factor === 1 ? `${value}.${String(nanos).padStart(6, '0').replace(/0+$/, '')}` : value
    },
  }
}

/** Parses the usual form of a log line's time without a regular expression. NaN for any other form. */
function isoMs(text: string): number {
  const length = text.length
  if ((length !== 24 && length !== 20) || text.charCodeAt(length - 1) !== 0x5a || text.charCodeAt(10) !== 0x54) return NaN
  const two = (at: number): number => {
    const tens = text.charCodeAt(at) - 48
    const ones = text.charCodeAt(at + 1) - 48
    return tens >= 0 && tens < 10 && ones >= 0 && ones < 10 ? tens * 10 + ones : NaN
  }
  const month = two(5)
  const date = two(8)
  const hour = two(11)
  const minute = two(14)
  const second = two(17)
  const year = two(0) * 100 + two(2)
  const isPlaced =
    text.charCodeAt(4) === 0x2d && text.charCodeAt(7) === 0x2d && text.charCodeAt(13) === 0x3a && text.charCodeAt(16) === 0x3a
  if (!isPlaced || !(month >= 1 && month <= 12 && date >= 1 && date <= 28 && hour < 24 && minute < 60 && second < 60)) return NaN
  let ms = 0
  if (length === 24) {
    if (text.charCodeAt(19) !== 0x2e) return NaN
    ms = two(20) * 10 + text.charCodeAt(22) - 48
    if (!(text.charCodeAt(22) >= 48 && text.charCodeAt(22) <= 57)) return NaN
  }
  return dayOf(year, month, date) * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000 + ms
}
