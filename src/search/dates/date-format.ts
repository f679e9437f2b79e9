/** Date formats: the names and patterns that mappings, queries and aggregations use to parse and format dates. */
import { dayOf, daysIn, isoTime, msOfDay } from '../../text/calendar.ts'
import { javaTime } from '../../text/date-pattern/java-time.ts'
import { DateFormatError, DatePattern, offsetText, type DateFields } from '../../text/date-pattern/pattern.ts'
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

  #moment(parts: DateFields, { zone = 'UTC', isUp = false }: ReadOptions = {}): Moment | undefined {
    const year = parts.year ?? 1970
    const month = parts.month ?? (isUp && parts.dayOfYear === undefined && parts.year !== undefined ? 12 : 1)
    if (month < 1 || month > 12) return undefined
    const date = parts.date ?? (isUp && (parts.year !== undefined || parts.month !== undefined) ? daysIn(year, month) : 1)
    if (date < 1 || date > daysIn(year, month)) return undefined
    const hour = parts.hour1To12 === undefined ? (parts.hour ?? (isUp ? 23 : 0)) : (parts.hour1To12 % 12) + (parts.halfDay === 2 ? 12 : 0)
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
        return local + (hasNanos && nanos > 0 ? fraction.padEnd(fraction.length > 3 ? 6 : 3, '0') : '') + offsetText(offset, ':', 'Z')
      },
    }
  }

  #pattern(text: string, pattern: string): DateFormat {
    let compiled: DatePattern
    try {
      compiled = new DatePattern(pattern, javaTime)
    } catch (error) {
      throw error instanceof DateFormatError ? illegalArgument(`Invalid format: [${text}]: ${error.message}`) : error
    }
    return {
      text,
      parse: (value, options) => {
        const fields = compiled.fieldsIn(value)
        return fields && this.#moment(fields, options)
      },
      format: (ms, zone = 'UTC', nanos = 0) => compiled.textOf(ms, zone, this.offsetAt(zone, ms), nanos),
    }
  }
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
