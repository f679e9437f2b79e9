/** Go's date layouts: `2006-01-02T15:04:05Z07:00` shows how the second of January 2006 is written. `UNIX` and `UNIX_MS` are numbers. */
import { isNumeric } from '../../text/numbers.ts'
import { civilOf, dayOf, daysIn, msMax, msOfDay } from '../../text/calendar.ts'
import type { Value } from './event.ts'

type Layout = (value: Value) => { ms: number; isLocal: boolean } | undefined

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const parts: readonly (readonly [string, string, string])[] = [
  ['January', 'month', '([A-Za-z]{3,9})'],
  ['Jan', 'month', '([A-Za-z]{3})'],
  ['Monday', '', '([A-Za-z]+)'],
  ['Mon', '', '([A-Za-z]{3})'],
  ['MST', 'zone', '(UTC|GMT|Z)'],
  ['2006', 'year', '(\\d{4})'],
  ['-07:00', 'zone', '([+-]\\d\\d:\\d\\d)'],
  ['Z07:00', 'zone', '(Z|[+-]\\d\\d:\\d\\d)'],
  ['-0700', 'zone', '([+-]\\d{4})'],
  ['Z0700', 'zone', '(Z|[+-]\\d{4})'],
  ['01', 'month', '(\\d\\d)'],
  ['02', 'day', '(\\d\\d)'],
  ['15', 'hour', '(\\d\\d)'],
  ['03', 'hour', '(\\d\\d)'],
  ['04', 'minute', '(\\d\\d)'],
  ['05', 'second', '(\\d\\d(?:[.,]\\d+)?)'],
  ['06', 'shortYear', '(\\d\\d)'],
  ['PM', 'half', '([AP]M)'],
  ['pm', 'half', '([ap]m)'],
  ['_2', 'day', ' ?(\\d{1,2})'],
  ['1', 'month', '(\\d{1,2})'],
  ['2', 'day', '(\\d{1,2})'],
  ['3', 'hour', '(\\d{1,2})'],
  ['4', 'minute', '(\\d{1,2})'],
  ['5', 'second', '(\\d{1,2}(?:[.,]\\d+)?)'],
]

/** The year of a date whose layout has none. */
export function goLayout(layout: string, nowMs: () => number): Layout {
  if (layout === 'UNIX' || layout === 'UNIX_MS')
    return (value) => {
      if (typeof value === 'string' ? !/^-?\d+(?:\.\d+)?$/.test(value) : !isNumeric(value)) return undefined
      const ms = Math.floor(Number(value) * (layout === 'UNIX' ? 1000 : 1))
      return Math.abs(ms) <= msMax ? { ms, isLocal: false } : undefined
    }
  let source = ''
  const names: string[] = []
  // A fraction may follow the seconds, even if the layout has none.
  for (let rest = layout.replace(/05[.,][09]+/g, '05'); rest !== '';) {
    const part = parts.find(([example]) => rest.startsWith(example))
    if (part) {
      names.push(part[1])
      source += part[2]
    } else source += rest[0].replace(/[\\^$.*+?()[\]{}|/]/, '\\$&')
    rest = rest.slice(part ? part[0].length : 1)
  }
  const pattern = new RegExp(`^${source}$`)
  return (value) => {
    const match = typeof value === 'string' ? pattern.exec(value) : null
    if (!match) return undefined
    const found = new Map(names.map((name, index) => [name, match[index + 1]]))
    const number = (name: string, otherwise: number): number => Number((found.get(name) ?? String(otherwise)).replace(',', '.'))
    const name = found.get('month')
    const month = name !== undefined && /[a-z]/i.test(name) ? months.indexOf(name.slice(0, 3).toLowerCase()) + 1 : number('month', 1)
    const short = found.get('shortYear')
    const thisYear = (): number => civilOf(Math.floor(nowMs() / msOfDay)).year
    const year = short === undefined ? number('year', 0) || thisYear() : Number(short) + (Number(short) < 69 ? 2000 : 1900)
    const half = found.get('half')?.toLowerCase()
    const hour = half === undefined ? number('hour', 0) : (number('hour', 0) % 12) + (half === 'pm' ? 12 : 0)
    const [day, minute, second] = [number('day', 1), number('minute', 0), number('second', 0)]
    if (month < 1 || month > 12 || day < 1 || day > daysIn(year, month) || hour > 23 || minute > 59 || second >= 60) return undefined
    const zone = found.get('zone')
    const [, sign, hours, minutes] = /^([+-])(\d\d):?(\d\d)$/.exec(zone ?? '') ?? []
    const offset = hours === undefined ? 0 : (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
    return {
      ms: dayOf(year, month, day) * msOfDay + hour * 3_600_000 + minute * 60_000 + Math.floor(second * 1000 + 1e-6) - offset,
      isLocal: zone === undefined,
    }
  }
}
