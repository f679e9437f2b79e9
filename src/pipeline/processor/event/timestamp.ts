import { isoTime } from '../../../text/calendar.ts'

/** A time in an event, in milliseconds since 1970 (UTC). */
export class Timestamp {
  readonly ms: number
  /** The digits of the source beyond milliseconds: three, six or none. */
  readonly #more: string
  constructor(ms: number, more = '') {
    this.ms = ms
    this.#more = more
  }
  toString(): string {
    const text = isoTime(this.ms)
    return this.#more === '' ? text : `${text.slice(0, -1)}${this.#more}Z`
  }
  toJSON(): string {
    return this.toString()
  }
  /** Parses an ISO 8601 date with an optional time and zone. Returns undefined for anything else. */
  static parse(text: string): Timestamp | undefined {
    const match = /^(\d{4}-\d\d-\d\d)(?:(T\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)?)?$/.exec(text)
    if (!match) return undefined
    const [, day, minute = 'T00:00', second = ':00', fraction = '', zone = 'Z'] = match
    const ms = Date.parse(`${day}${minute}${second}.${fraction.slice(0, 3).padEnd(3, '0')}${zone.replace(/^([+-]\d\d)(\d\d)$/, '$1:$2')}`)
    return Number.isNaN(ms) ? undefined : new Timestamp(ms, digitsBelowMs(fraction))
  }
}

/** Fractions in groups of three digits: `1234` is .123 s and 400 µs. */
function digitsBelowMs(fraction: string): string {
  return fraction.length <= 3
    ? ''
    : fraction
        .slice(3, 9)
        .padEnd(6, '0')
        .replace(/(?:000){1,2}$/, '')
}
