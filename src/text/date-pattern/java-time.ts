/** The letters of `java.time`, for the formats of an index. Two letters need two digits, and `[…]` is optional. */
import { dayNames, monthNames } from '../calendar.ts'
import { DateFormatError, fraction, halfDay, named, number, zoneName, zoneOffset, type Element, type NumberField } from './pattern.ts'

const fields: Readonly<Record<string, NumberField>> = {
  M: 'month',
  L: 'month',
  d: 'date',
  D: 'dayOfYear',
  H: 'hour',
  k: 'hour',
  h: 'hour1To12',
  K: 'hour1To12',
  m: 'minute',
  s: 'second',
}
const signs: Readonly<Record<string, string>> = { '[': '(?:', ']': ')?', "'": '' }
const spelled = (names: readonly string[], isShort: boolean): string[][] => names.map((name) => [isShort ? name.slice(0, 3) : name])

export function javaTime(run: string): Element | undefined {
  const [letter, count] = [run[0], run.length]
  if (run in signs) return { source: signs[run], write: () => '' }
  if ('yuY'.includes(letter) && count === 2) return number('year', 2, '\\d\\d', (text) => 2000 + Number(text))
  if ('yuY'.includes(letter)) return number('year', count, `[+-]?\\d{${count === 4 ? 4 : 1},9}`)
  if ('ML'.includes(letter) && count > 2) return named('month', spelled(monthNames, count === 3))
  if (letter in fields) return number(fields[letter], count, count === 1 ? `\\d{1,${letter === 'D' ? 3 : 2}}` : `\\d{${count}}`)
  if ('ec'.includes(letter) && count < 3) return number('weekday', 1, '\\d{1,2}')
  if ('Eec'.includes(letter)) return named('weekday', spelled(dayNames, count !== 4))
  if (letter === 'a') return halfDay()
  if ('Sn'.includes(letter)) return fraction(count)
  if ('zV'.includes(letter)) return zoneName('[A-Za-z][\\w/+:-]*')
  if ('XxZ'.includes(letter))
    return zoneOffset('Z|[+-]\\d\\d(?::?\\d\\d)?', count === (letter === 'Z' ? 5 : 3) ? ':' : '', letter === 'X' ? 'Z' : undefined)
  if (/[A-Za-z]/.test(letter)) throw new DateFormatError(`Unknown pattern letter: ${letter}`)
  return undefined
}
