/** The proleptic Gregorian calendar without a clock: converts days since 1970 to dates and back. */

interface CivilDate {
  readonly year: number
  /** 1 to 12 */
  readonly month: number
  readonly date: number
}

/** In this calculation, years begin in March, so that the leap day is the last day of a year, and 400 years are an era. */
export function civilOf(day: number): CivilDate {
  const shifted = day + 719_468
  const era = Math.floor(shifted / 146_097)
  const inEra = shifted - era * 146_097
  const yearOfEra = Math.floor((inEra - Math.floor(inEra / 1460) + Math.floor(inEra / 36_524) - Math.floor(inEra / 146_096)) / 365)
  const dayOfYear = inEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100))
  const march = Math.floor((5 * dayOfYear + 2) / 153)
  const month = ((march + 2) % 12) + 1
  return { year: yearOfEra + era * 400 + (month < 3 ? 1 : 0), month, date: dayOfYear - Math.floor((153 * march + 2) / 5) + 1 }
}
/** Days since 1970. A month or date out of range continues in the next or previous year or month. */
export function dayOf(year: number, month: number, date: number): number {
  const months = year * 12 + month - 1
  const y = Math.floor(months / 12)
  const m = months - y * 12 + 1
  const shifted = m < 3 ? y - 1 : y
  const era = Math.floor(shifted / 400)
  const yearOfEra = shifted - era * 400
  const dayOfYear = Math.floor((153 * (m + (m > 2 ? -3 : 9)) + 2) / 5) + date - 1
  return era * 146_097 + yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear - 719_468
}
export function daysIn(year: number, month: number): number {
  return dayOf(year, month + 1, 1) - dayOf(year, month, 1)
}
/** 1 (Monday) to 7 */
export function weekdayOf(day: number): number {
  return ((((day + 3) % 7) + 7) % 7) + 1
}
/** The Monday of the week that contains the year's first Thursday. */
export function firstWeekOf(year: number): number {
  const fourth = dayOf(year, 1, 4)
  return fourth - weekdayOf(fourth) + 1
}
export function weekOf(day: number): { year: number; week: number } {
  const { year } = civilOf(day - weekdayOf(day) + 4)
  return { year, week: Math.floor((day - firstWeekOf(year)) / 7) + 1 }
}

export const monthNames: readonly string[] = 'January February March April May June July August September October November December'.split(
  ' ',
)
export const dayNames: readonly string[] = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'.split(' ')

export const msOfDay = 86_400_000
/** No time is further from 1970. It is the limit of JavaScript's dates. */
export const msMax = 100_000_000 * msOfDay
const digits = (value: number, count: number): string => String(value).padStart(count, '0')

/** `2026-12-18T23:50:21.000Z` */
export function isoTime(ms: number): string {
  const day = Math.floor(ms / msOfDay)
  const inDay = ms - day * msOfDay
  const { year, month, date } = civilOf(day)
  const time = `${digits(Math.floor(inDay / 3_600_000), 2)}:${digits(Math.floor(inDay / 60_000) % 60, 2)}:${digits(Math.floor(inDay / 1000) % 60, 2)}`
  return `${year >= 0 && year < 10_000 ? digits(year, 4) : `${year < 0 ? '-' : '+'}${digits(Math.abs(year), 6)}`}-${digits(month, 2)}-${digits(date, 2)}T${time}.${digits(inDay % 1000, 3)}Z`
}
