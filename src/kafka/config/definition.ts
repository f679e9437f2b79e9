/** The definition of a configuration key: type, default, range, how it can be changed, and its effect. Reads and checks values. */

export type ConfigType = 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password'
/** Where a key can be changed without a restart: nowhere, for one broker, or for one broker and as the cluster's default. */
type UpdateMode = 'read-only' | 'per-broker' | 'cluster-wide'

/** A protection or extension that several settings belong to. `clients` is any protection of clients: TLS, SASL or an authorizer. */
export type Part = 'clients' | 'tls' | 'sasl' | 'authorizer' | 'zookeeper' | 'tieredStorage'
/**
 * The effect of a key in Ottla. `works`: as in Kafka. `ignored`: accepted without an effect. `refused`: the key protects, limits or keeps
 * something and does not work yet, so any value but the default is refused. With a `part`, it is refused only if the configuration uses
 * that part (protection.ts).
 */
type Standing = { kind: 'works' } | { kind: 'ignored'; why: string } | { kind: 'refused'; why: string }

export interface Definition<Value = unknown> {
  readonly type: ConfigType
  /** The default as Kafka prints it; null without one. */
  readonly default: string | null
  /** The range as Kafka prints it; '' if every value of the type is valid. */
  readonly range: string
  /** The same as in Kafka. */
  readonly update: UpdateMode
  readonly standing: Standing
  /** Unsupported values are refused only if the configuration uses this part. */
  readonly part: Part | undefined
  /** DescribeConfigs does not show the key. */
  readonly internal: boolean
  readonly about: string
  /** The error for an invalid value of the right type, or undefined. */
  refuse(value: unknown): string | undefined
  /** The reason why a valid value is not supported yet, or undefined. */
  unsupported(value: unknown): string | undefined
  /** Never set; it only carries the type of a value. */
  readonly value?: Value
}
type ValueOf<D> = D extends Definition<infer Value> ? Value : never
// oxlint-disable-next-line no-explicit-any -- a table holds definitions of every type
type Definitions = { readonly [name: string]: Definition<any> }
export type ValuesOf<T extends Definitions> = { readonly [K in keyof T]: ValueOf<T[K]> }

interface Details {
  /** Smallest and largest value, both included. */
  from?: number
  to?: number
  oneOf?: readonly string[]
  /** Another rule, with its description. */
  rule?: { range: string; refuse(value: unknown): string | undefined }
  update?: UpdateMode
  ignored?: string
  /** Any value but the default is refused for this reason. */
  refused?: string
  part?: Part
  /** Only some values work. */
  only?: { ok(value: unknown): boolean; why: string }
  internal?: boolean
}

/** 2^63−1 stands for "never" and "no limit" in many defaults. As a number it is rounded up by one, which has no effect. */
export const longMax = 9223372036854775807n

type OrNull<Default, Value> = Default extends null ? Value | null : Value

export const bool = (fallback: boolean, about: string, details?: Details): Definition<boolean> =>
  define('boolean', fallback, about, details)
export const int = <D extends number | null>(fallback: D, about: string, details?: Details): Definition<OrNull<D, number>> =>
  define('int', fallback, about, details)
export const short = (fallback: number, about: string, details?: Details): Definition<number> => define('short', fallback, about, details)
export const long = <D extends number | bigint | null>(fallback: D, about: string, details?: Details): Definition<OrNull<D, number>> =>
  define('long', fallback, about, details)
export const double = (fallback: number, about: string, details?: Details): Definition<number> => define('double', fallback, about, details)
export const text = <D extends string | null>(fallback: D, about: string, details?: Details): Definition<OrNull<D, string>> =>
  define('string', fallback, about, details)
export const list = (fallback: string | null, about: string, details?: Details): Definition<readonly string[]> =>
  define('list', fallback, about, details)
export const className = (fallback: string | null, about: string, details?: Details): Definition<string | null> =>
  define('class', fallback, about, details)
export const password = (about: string, details?: Details): Definition<string | null> => define('password', null, about, details)

function define<Value>(
  type: ConfigType,
  fallback: string | number | bigint | boolean | null,
  about: string,
  details: Details = {},
): Definition<Value> {
  return {
    type,
    default: fallback === null ? null : type === 'double' ? formatDouble(Number(fallback)) : String(fallback),
    range: rangeOf(details),
    update: details.update ?? 'read-only',
    standing:
      details.refused !== undefined
        ? { kind: 'refused', why: details.refused }
        : details.ignored !== undefined
          ? { kind: 'ignored', why: details.ignored }
          : { kind: 'works' },
    part: details.part,
    internal: details.internal ?? false,
    about,
    refuse: (value) => refusalOf(value, details),
    unsupported(value) {
      const why = details.only && !details.only.ok(value) ? details.only.why : details.refused
      if (why === undefined) return undefined
      const standard = parse(type, this.default)
      return standard.ok && String(standard.value ?? '') === String(value ?? '') ? undefined : why
    },
  }
}

function rangeOf({ from, to, oneOf, rule }: Details): string {
  if (rule) return rule.range
  if (oneOf) return `[${oneOf.join(', ')}]`
  if (from !== undefined) return to === undefined ? `[${from},...]` : `[${from},...,${to}]`
  return ''
}
function refusalOf(value: unknown, { from, to, oneOf, rule }: Details): string | undefined {
  if (value === null) return undefined
  if (typeof value === 'number') {
    if (from !== undefined && value < from) return `Value must be at least ${from}`
    if (to !== undefined && value > to) return `Value must be no more than ${to}`
  }
  if (oneOf) {
    for (const item of Array.isArray(value) ? value : [value])
      if (!oneOf.includes(String(item))) return `String must be one of: ${oneOf.join(', ')}`
  }
  return rule?.refuse(value)
}

/** A text that was read as the key's type and checked against its range, or the error. */
export type ReadValue = { ok: true; value: unknown } | { ok: false; reason: string }

const integerBounds = {
  short: [-(2n ** 15n), 2n ** 15n - 1n],
  int: [-(2n ** 31n), 2n ** 31n - 1n],
  long: [-(2n ** 63n), 2n ** 63n - 1n],
} as const

/** Reads a value like Apache's ConfigDef: trimmed, and null without a value. */
export function readValue(definition: Definition, raw: string | null): ReadValue {
  const parsed = parse(definition.type, raw)
  if (!parsed.ok) return parsed
  const reason = definition.refuse(parsed.value)
  return reason === undefined ? parsed : { ok: false, reason }
}

function parse(type: ConfigType, raw: string | null): ReadValue {
  if (raw === null) return { ok: true, value: type === 'list' ? [] : null }
  const trimmed = raw.trim()
  switch (type) {
    case 'string':
    case 'password':
    case 'class':
      return { ok: true, value: trimmed }
    case 'list':
      return { ok: true, value: trimmed === '' ? [] : trimmed.split(/\s*,\s*/) }
    case 'boolean': {
      const lower = trimmed.toLowerCase()
      return lower === 'true' || lower === 'false'
        ? { ok: true, value: lower === 'true' }
        : { ok: false, reason: 'Expected value to be either true or false' }
    }
    case 'double': {
      const value = Number(trimmed)
      return trimmed !== '' && !Number.isNaN(value) && !/^[+-]?0[xob]/i.test(trimmed)
        ? { ok: true, value }
        : { ok: false, reason: 'Not a number of type DOUBLE' }
    }
    case 'short':
    case 'int':
    case 'long': {
      const wrong: ReadValue = { ok: false, reason: `Not a number of type ${type.toUpperCase()}` }
      if (!/^[+-]?[0-9]{1,30}$/.test(trimmed)) return wrong
      const exact = BigInt(trimmed.replace(/^\+/, ''))
      const [low, high] = integerBounds[type]
      return exact >= low && exact <= high ? { ok: true, value: Number(exact) } : wrong
    }
    default:
      return type satisfies never
  }
}

/** The text of a value in DescribeConfigs: trimmed, booleans in lower case, doubles as Java prints them. */
export function normalText(definition: Definition, raw: string | null): string | null {
  if (raw === null) return null
  switch (definition.type) {
    case 'boolean':
      return raw.trim().toLowerCase()
    case 'double':
      return formatDouble(Number(raw.trim()))
    case 'short':
    case 'int':
    case 'long':
      return String(BigInt(raw.trim().replace(/^\+/, '')))
    case 'list':
      return raw
        .trim()
        .split(/\s*,\s*/)
        .join(',')
    case 'password':
      return raw
    default:
      return raw.trim()
  }
}

/** Java's `Double.toString`: always with a fraction, and scientific outside 10^-3..10^7. */
export function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? 'Infinity' : '-Infinity'
  const size = Math.abs(value)
  if (size === 0 || (size >= 1e-3 && size < 1e7)) return Number.isInteger(value) ? `${value}.0` : String(value)
  const [mantissa, exponent] = value.toExponential().split('e')
  return `${mantissa.includes('.') ? mantissa : `${mantissa}.0`}E${Number(exponent)}`
}
