/** Rounds times to calendar units or fixed intervals, in a time zone. */
import { durationMsIn, msPer } from '../../text/durations.ts'
import { illegalArgument, SearchError } from '../body/errors.ts'
import { addLocal, floorLocal, type CalendarUnit } from '../dates/date-math.ts'
import type { DateFormats } from '../dates/date-format.ts'

const units: Readonly<Record<string, CalendarUnit>> = {
  'second': 's',
  '1s': 's',
  'minute': 'm',
  '1m': 'm',
  'hour': 'h',
  '1h': 'h',
  'day': 'd',
  '1d': 'd',
  'week': 'w',
  '1w': 'w',
  'month': 'M',
  '1M': 'M',
  'quarter': 'q',
  '1q': 'q',
  'year': 'y',
  '1y': 'y',
}

export const calendarUnit = (text: string): CalendarUnit | undefined => units[text]
const fixedInterval = (text: string): number | undefined => durationMsIn(text, /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/)

export interface Rounding {
  /** The beginning of the interval that contains a moment. */
  floor(ms: number): number
  /** The beginning of the next interval. */
  next(start: number): number
}

export function rounding(formats: DateFormats, given: { calendar?: string; fixed?: string; zone?: string; offset?: unknown }): Rounding {
  const zone = given.zone ?? 'UTC'
  const offset = offsetMs(given.offset)
  formats.offsetAt(zone, 0)
  // Where the clocks skip midnight, the day begins with the change.
  const utc = (localMs: number): number => formats.utc(localMs, zone) ?? localMs - formats.offsetAt(zone, localMs - msPer.d)
  const local = (ms: number): number => ms + formats.offsetAt(zone, ms)
  if (given.calendar !== undefined) {
    const unit = units[given.calendar]
    if (!unit) throw illegalArgument(`The supplied interval [${given.calendar}] could not be parsed as a calendar interval.`)
    const isShort = unit === 's' || unit === 'm' || unit === 'h'
    const floor = (ms: number): number => {
      const start = floorLocal(local(ms), unit)
      // The local time is ambiguous in the hour that autumn repeats.
      return isShort ? ms - (local(ms) - start) : utc(start)
    }
    return {
      floor: (ms) => floor(ms - offset) + offset,
      next: (start) => {
        const from = start - offset
        return (isShort ? floor(addLocal(from, unit, 1)) : utc(addLocal(floorLocal(local(from), unit), unit, 1))) + offset
      },
    }
  }
  const interval = fixedInterval(given.fixed!)
  if (interval === undefined)
    throw illegalArgument(
      `failed to parse setting [date_histogram.fixedInterval] with value [${given.fixed!}] as a time value: unit is missing or unrecognized`,
    )
  if (interval < 1) throw illegalArgument('Zero or negative time interval not supported')
  const { floor, next } = fixedRounding(interval, (ms) => formats.offsetAt(zone, ms))
  return { floor: (ms) => floor(ms - offset) + offset, next: (start) => next(start - offset) + offset }
}
/** Intervals begin at multiples of local time, so one in which the clocks change is shorter or longer. */
function fixedRounding(interval: number, shiftAt: (ms: number) => number): Rounding {
  const floor = (ms: number): number => {
    const shift = shiftAt(ms)
    const start = Math.floor((ms + shift) / interval) * interval - shift
    if (shiftAt(start) === shift) return start
    const change = firstWhere(start, ms, (at) => shiftAt(at) === shift)
    const skippedMs = shift - shiftAt(change - 1)
    return start >= change - skippedMs ? change : floor(change - 1)
  }
  const next = (start: number): number =>
    shiftAt(start) === shiftAt(start + interval)
      ? floor(start + interval)
      : firstWhere(start, start + interval + msPer.d, (at) => floor(at) > start)
  return { floor, next }
}
/** The first millisecond at which `holds` is true. It is false at `from` and true at `to`. */
function firstWhere(from: number, to: number, holds: (ms: number) => boolean): number {
  let [low, high] = [Math.floor(from), Math.ceil(to)]
  while (high - low > 1) {
    const middle = low + Math.floor((high - low) / 2)
    if (holds(middle)) high = middle
    else low = middle
  }
  return high
}
function offsetMs(given: unknown): number {
  if (given === undefined || given === 0) return 0
  if (typeof given === 'number') return given
  const match = /^([+-]?)(.*)$/s.exec(String(given))!
  const size = fixedInterval(match[2]) ?? Number(match[2])
  if (Number.isNaN(size))
    throw new SearchError(
      400,
      'parse_exception',
      `failed to parse setting [DateHistogramAggregationBuilder.parseOffset] with value [${String(given)}]`,
    )
  return match[1] === '-' ? -size : size
}
