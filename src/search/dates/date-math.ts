/** Date math: `now-1d/d`, `2026-01-01||+1M`. */
import { civilOf, dayOf, daysIn, msOfDay, weekdayOf } from '../../text/calendar.ts'
import { msPer } from '../../text/durations.ts'
import { illegalArgument, SearchError } from '../body/errors.ts'
import type { DateFormat, DateFormats, Moment } from './date-format.ts'

export type CalendarUnit = 'y' | 'q' | 'M' | 'w' | 'd' | 'h' | 'm' | 's'

const failure = (text: string, format: DateFormat, why?: string): SearchError => {
  const cause = `failed to parse date field [${text}] with format [${format.text}]`
  if (why !== undefined) return new SearchError(400, 'parse_exception', why)
  const inner = new SearchError(400, 'date_time_parse_exception', 'Failed to parse with all enclosed parsers')
  return new SearchError(400, 'parse_exception', `${cause}: [${cause}]`, {}, illegalArgument(cause, inner))
}

/** The beginning of the calendar unit that contains a local time. */
export function floorLocal(localMs: number, unit: CalendarUnit): number {
  if (unit === 'h' || unit === 'm' || unit === 's') return Math.floor(localMs / msPer[unit]) * msPer[unit]
  const day = Math.floor(localMs / msOfDay)
  if (unit === 'd') return day * msOfDay
  if (unit === 'w') return (day - weekdayOf(day) + 1) * msOfDay
  const { year, month } = civilOf(day)
  if (unit === 'M') return dayOf(year, month, 1) * msOfDay
  if (unit === 'q') return dayOf(year, month - ((month - 1) % 3), 1) * msOfDay
  return dayOf(year, 1, 1) * msOfDay
}
/** Adds `count` units. The end of a month stays within the resulting month. */
export function addLocal(localMs: number, unit: CalendarUnit, count: number): number {
  if (unit !== 'y' && unit !== 'q' && unit !== 'M') return localMs + count * msPer[unit]
  const day = Math.floor(localMs / msOfDay)
  const { year, month, date } = civilOf(day)
  const months = year * 12 + month - 1 + count * { y: 12, q: 3, M: 1 }[unit]
  const newYear = Math.floor(months / 12)
  const newMonth = (((months % 12) + 12) % 12) + 1
  return dayOf(newYear, newMonth, Math.min(date, daysIn(newYear, newMonth))) * msOfDay + (localMs - day * msOfDay)
}

interface MathOptions {
  now: number
  zone?: string
  /** The bound includes the whole unit that the text names: for `lte` and `gt`. */
  isUp?: boolean
}

export function parseDateMath(formats: DateFormats, format: DateFormat, text: string, { now, zone, isUp }: MathOptions): Moment {
  let moment: Moment
  let maths: string
  if (text.startsWith('now')) {
    moment = { ms: now, nanos: 0 }
    maths = text.slice(3)
  } else {
    const bar = text.indexOf('||')
    const date = bar === -1 ? text : text.slice(0, bar)
    maths = bar === -1 ? '' : text.slice(bar + 2)
    const parsed = format.parse(date, { zone, isUp: isUp && maths === '' })
    if (!parsed) throw failure(text, format)
    moment = parsed
  }
  const steps = [...maths.matchAll(/([+-])(\d*)([yMwdhHms])|\/([yMwdhHms])/g)]
  if (steps.map(([whole]) => whole).join('') !== maths)
    throw failure(text, format, `operator not supported for date math [${maths.replace(/^(?:(?:[+-]\d*|\/)[yMwdhHms])*/, '')}]`)
  let nanos = maths === '' ? moment.nanos : 0
  let ms = moment.ms
  for (const [, sign, count, unit, rounded] of steps) {
    const local = ms + formats.offsetAt(zone ?? 'UTC', ms)
    const by = (unit ?? rounded).replace('H', 'h') as CalendarUnit
    let changed: number
    if (rounded === undefined) changed = addLocal(local, by, (sign === '-' ? -1 : 1) * (count === '' ? 1 : Number(count)))
    else if (isUp) {
      changed = addLocal(floorLocal(local, by), by, 1) - 1
      nanos = 999_999
    } else changed = floorLocal(local, by)
    ms = formats.utc(changed, zone ?? 'UTC') ?? changed
  }
  return { ms, nanos }
}
