/** Parses durations and sizes in requests: `30d`, `100mb`. */
import { msPer } from '../../text/durations.ts'
import { illegalArgument } from './errors.ts'

/** Settings have no weeks. */
const { w: _week, ...millisecondsIn } = msPer
const bytesIn: Readonly<Record<string, number>> = Object.fromEntries(
  ['b', 'k', 'm', 'g', 't', 'p'].flatMap((unit, power) => [
    [unit, 1024 ** power],
    [`${unit}b`, 1024 ** power],
  ]),
)

/** `name`: the setting that an error mentions. */
export function millisecondsOf(value: unknown, name: string): number {
  return read(value, name, millisecondsIn, 'a time value')
}
export function bytesOf(value: unknown, name: string): number {
  return read(value, name, bytesIn, 'a size in bytes')
}

function read(value: unknown, name: string, units: Readonly<Record<string, number>>, what: string): number {
  const text = String(value).trim().toLowerCase()
  if (/^(0|-1)$/.test(text)) return Number(text)
  const [, number, unit] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(text) ?? []
  const factor = units[unit ?? '']
  if (number === undefined || factor === undefined)
    throw illegalArgument(`failed to parse setting [${name}] with value [${value}] as ${what}: unit is missing or unrecognized`)
  return Number(number) * factor
}
