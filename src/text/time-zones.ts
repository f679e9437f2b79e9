/** Offsets of time zones, from the names that people write. */

/** Short names that Java knows when it reads a date. They mean an offset, whatever the season. */
const shortNames: Readonly<Record<string, number>> = {
  UT: 0,
  UTC: 0,
  GMT: 0,
  Z: 0,
  EST: -5,
  EDT: -4,
  CST: -6,
  CDT: -5,
  MST: -7,
  MDT: -6,
  PST: -8,
  PDT: -7,
}
const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** Hours and zones whose offset is remembered. */
const cachedMax = 20_000

export class TimeZones {
  readonly #formats = new Map<string, Intl.DateTimeFormat>()
  readonly #offsets = new Map<string, number>()
  /** Of zones that are one offset all the time; undefined for the others. */
  readonly #fixed = new Map<string, number | undefined>()

  /** Whether `offsetAt` knows the zone: an IANA name, or an offset such as `+02:00`. */
  has(zone: string): boolean {
    return this.#fixedOffset(zone) !== undefined || this.#formatOf(zone) !== undefined
  }
  /** What the zone adds to UTC at that moment, in ms. */
  offsetAt(zone: string, ms: number): number {
    const fixed = this.#fixedOffset(zone)
    if (fixed !== undefined) return fixed
    const hour = Math.floor(ms / hourMs)
    const key = `${hour} ${zone}`
    let offset = this.#offsets.get(key)
    if (offset === undefined) {
      if (this.#offsets.size >= cachedMax) this.#offsets.clear()
      this.#offsets.set(key, (offset = this.#ask(zone, hour * hourMs)))
    }
    return offset
  }
  /** UTC for a local time in the zone. Undefined for a time that the clocks skip in spring; the first one of two in autumn. */
  toUtc(zone: string, localMs: number): number | undefined {
    const fixed = this.#fixedOffset(zone)
    if (fixed !== undefined) return localMs - fixed
    const offsets = [this.offsetAt(zone, localMs - dayMs), this.offsetAt(zone, localMs + dayMs)]
    const found = offsets.map((offset) => localMs - offset).filter((utc, index) => this.offsetAt(zone, utc) === offsets[index])
    return found.length > 0 ? Math.min(...found) : undefined
  }

  #fixedOffset(zone: string): number | undefined {
    const known = this.#fixed.get(zone)
    if (known !== undefined || this.#fixed.has(zone)) return known
    if (this.#fixed.size >= cachedMax) this.#fixed.clear()
    const offset = fixedOffset(zone)
    this.#fixed.set(zone, offset)
    return offset
  }
  #ask(zone: string, ms: number): number {
    const format = this.#formatOf(zone)
    if (!format) throw new RangeError(`${zone} is no time zone`)
    const name = format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')!.value
    return fixedOffset(name.replace('GMT', '') || 'UTC')!
  }
  #formatOf(zone: string): Intl.DateTimeFormat | undefined {
    let format = this.#formats.get(zone)
    if (!format) {
      try {
        format = new Intl.DateTimeFormat('en', { timeZone: zone, timeZoneName: 'longOffset' })
      } catch {
        return undefined
      }
      this.#formats.set(zone, format)
    }
    return format
  }
}

function fixedOffset(zone: string): number | undefined {
  if (Object.hasOwn(shortNames, zone)) return shortNames[zone] * hourMs
  const match = /^([+-])(\d\d?):?(\d\d)?(?::?(\d\d))?$/.exec(zone)
  if (!match) return undefined
  const [, sign, hours, minutes = '0', seconds = '0'] = match
  return (sign === '-' ? -1 : 1) * (Number(hours) * hourMs + Number(minutes) * 60_000 + Number(seconds) * 1000)
}
