/** Formats the output of `ottla search`: a line for each hit, and a histogram below. */
import { msPer } from '../../text/durations.ts'
import { marks, type Found, type Hit } from './search-request.ts'

export interface LineStyle {
  /** Whether matches are coloured. */
  readonly highlights: boolean
  /** Whether each time includes the date. */
  readonly dates: boolean
}

export function lineOf({ source }: Hit, columns: readonly string[], { highlights, dates }: LineStyle): string {
  const at = Date.parse(String(source['@timestamp']))
  const when = Number.isNaN(at) ? [] : [dates ? `${dateText(at)} ${timeText(at)}` : timeText(at)]
  return [...when, ...columns.map((column) => shown(column, highlights))].join('  ')
}
/** Control characters in log lines are escaped: they could move the cursor or set the title of the terminal. */
function shown(text: string, highlights: boolean): string {
  // eslint-disable-next-line no-control-regex
  return text.replaceAll(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, (character) => {
    if (character === marks.open) return highlights ? '\u001b[1;33m' : ''
    if (character === marks.close) return highlights ? '\u001b[0m' : ''
    return character === '\r' ? '' : `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`
  })
}

const heights = ' ▁▂▃▄▅▆▇█'
export function histogramText({ total, hits, from, to, bars, barMs }: Found, { width }: { width: number }): string {
  const what = `${total.toLocaleString('en')} ${total === 1 ? 'line' : 'lines'}`
  if (total === 0 || from === undefined || to === undefined || bars.length === 0) return `${total === 0 ? 'No line matches' : what}\n`
  const highest = Math.max(...bars.map(({ count }) => count))
  const graph = bars.map(({ count }) => heights[count === 0 ? 0 : Math.max(1, Math.round((count / highest) * 8))]).join('')
  const isOneDay = dateText(from) === dateText(to)
  const [begin, end] = [from, to].map((at) => (isOneDay ? timeText(at).slice(0, 8) : `${dateText(at)} ${timeText(at).slice(0, 5)}`))
  const between = Math.max(1, Math.min(bars.length, width) - begin.length - end.length)
  const newest = hits.length < total && hits.length > 0 ? `, the newest ${hits.length.toLocaleString('en')} shown` : ''
  return `\n${what}${newest}. One bar is ${durationText(barMs)}, the highest ${highest.toLocaleString('en')}:\n${graph}\n${begin}${' '.repeat(between)}${end}\n`
}

const two = (number: number): string => String(number).padStart(2, '0')
function dateText(ms: number): string {
  const date = new Date(ms)
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`
}
function timeText(ms: number): string {
  const date = new Date(ms)
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${String(date.getMilliseconds()).padStart(3, '0')}`
}
function durationText(ms: number): string {
  const [unit, name] = [[msPer.d, 'day'] as const, [msPer.h, 'hour'] as const, [msPer.m, 'minute'] as const].find(
    ([size]) => ms % size === 0,
  ) ?? [msPer.s, 'second']
  return ms === unit ? `a ${name}`.replace('a hour', 'an hour') : `${ms / unit} ${name}s`
}
