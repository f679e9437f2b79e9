/** Parses durations and sizes in requests: `30d`, `100mb`. */
import { illegalArgument } from './errors.ts'

const millisecondsIn: Readonly<Record<string, number>> = {
  nanos: 1e-6,
  micros: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}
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
