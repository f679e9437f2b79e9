import { civilOf, weekdayOf } from './calendar.ts'

const days = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const secondsOfDay = 86_400

/** Formats ms since 1970 as Java's `Date.toString` does in the time zone UTC: `Fri Nov 20 04:20:11 UTC 2026`. */
export function javaDate(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  const day = Math.floor(seconds / secondsOfDay)
  const inDay = seconds - day * secondsOfDay
  const { year, month, date } = civilOf(day)
  const time = [Math.floor(inDay / 3600), Math.floor(inDay / 60) % 60, inDay % 60].map(two).join(':')
  return `${days[weekdayOf(day) - 1]} ${months[month - 1]} ${two(date)} ${time} UTC ${year}`
}
const two = (value: number): string => String(value).padStart(2, '0')
