/** The schema language: one object describes a message in all its versions. Fields that a version does not have get their default. */
import type { BytesInFile } from './writer.ts'

export type Scalar =
  | 'int8'
  | 'int16'
  | 'int32'
  | 'int64'
  | 'bigint64'
  | 'float64'
  | 'bool'
  | 'uuid'
  | 'string'
  | 'bytes'
  | 'view'
  | 'records'
type Wire = { kind: Scalar } | { kind: 'array'; element: AnyField } | { kind: 'struct'; fields: Fields }

interface Rules {
  /** First and last version that have the field. */
  since: number
  until: number
  /** First version in which null is allowed. Infinity means never. */
  nullSince: number
  /** Last version in which null is allowed. */
  nullUntil: number
  /** The tag of a tagged field, or −1 for an ordinary one, and the first version in which it is tagged. */
  tag: number
  tagSince: number
  /** The value of a field that the version does not have. Undefined means the default of its type. */
  fallback: unknown
  /** Uses the classic dialect even in a flexible version, as the client id of a request header does. */
  classic: boolean
}

const rulesDefault: Rules = {
  since: 0,
  until: Infinity,
  nullSince: Infinity,
  nullUntil: Infinity,
  tag: -1,
  tagSince: 0,
  fallback: undefined,
  classic: false,
}

export class Field<Out, In = Out, Omittable extends boolean = false> {
  declare readonly out: Out
  declare readonly in: In
  declare readonly omittable: Omittable
  readonly wire: Wire
  readonly rules: Rules
  constructor(wire: Wire, rules: Rules = rulesDefault) {
    this.wire = wire
    this.rules = rules
  }
  #but<O = Out, I = In, M extends boolean = Omittable>(change: Partial<Rules>): Field<O, I, M> {
    return new Field<O, I, M>(this.wire, { ...this.rules, ...change })
  }
  /** The first version that has the field. Earlier versions read its default, and writers may omit it. */
  since(version: number): Field<Out, In, true> {
    return this.#but<Out, In, true>({ since: version })
  }
  /** The last version that has the field. */
  until(version: number): Field<Out, In, true> {
    return this.#but<Out, In, true>({ until: version })
  }
  /** The field's default: the reader's value if the version does not have the field, and the writer's value if it is omitted. */
  or<F extends Out>(fallback: F): Field<Out, In, true> {
    return this.#but<Out, In, true>({ fallback })
  }
  /** Allows null from version `since` up to and including `until`. */
  orNull(since = 0, until = Infinity): Field<Out | null, In | null, Omittable> {
    return this.#but<Out | null, In | null>({ nullSince: since, nullUntil: until })
  }
  /** Makes it a tagged field (KIP-482) from version `since` on. */
  tag(tag: number, since = 0): Field<Out, In, true> {
    return this.#but<Out, In, true>({ tag, tagSince: since })
  }
  /** Uses classic lengths even in a flexible version. */
  classic(): Field<Out, In, Omittable> {
    return this.#but({ classic: true })
  }
}

// oxlint-disable-next-line no-explicit-any -- a schema holds fields of every type
export type AnyField = Field<any, any, boolean>
export type Fields = { readonly [name: string]: AnyField }
type OmittableKeys<F extends Fields> = { [K in keyof F]: true extends F[K]['omittable'] ? K : never }[keyof F]
/** A decoded message. It has every field in every version. */
export type Decoded<F extends Fields> = { [K in keyof F]: F[K]['out'] }
/** A message to encode. Fields with a default may be omitted. */
export type Encodable<F extends Fields> = { [K in Exclude<keyof F, OmittableKeys<F>>]: F[K]['in'] } & {
  [K in OmittableKeys<F>]?: F[K]['in']
}

const scalar = <Out, In = Out>(kind: Scalar) => new Field<Out, In>({ kind })
export const int8 = scalar<number>('int8')
export const int16 = scalar<number>('int16')
export const int32 = scalar<number>('int32')
/** An int64 that must be a safe integer: offsets, producer ids. */
export const int64 = scalar<number>('int64')
/** The whole int64 range: timestamps, broker epochs, session ids, zxids. */
export const bigint64 = scalar<bigint>('bigint64')
export const float64 = scalar<number>('float64')
export const bool = scalar<boolean>('bool')
/** 16 bytes, in Kafka's notation: 22 characters of base64url. */
export const uuid = scalar<string>('uuid')
export const string = scalar<string>('string')
/** Bytes that are copied when read, so that they do not depend on the frame. */
export const bytes = scalar<Buffer, Uint8Array>('bytes')
/** Bytes that are read as a window on the frame. */
export const view = scalar<Buffer, Uint8Array>('view')
/** Record batches: read as a window on the frame, written in one or several pieces without a copy. */
export const records = scalar<Buffer, Uint8Array | readonly (Uint8Array | BytesInFile)[]>('records')
export const uuidZero = 'AAAAAAAAAAAAAAAAAAAAAA'

// oxlint-disable-next-line no-explicit-any -- infers the element's own types
export function array<E extends Field<any, any, boolean> | Fields>(
  element: E,
): // oxlint-disable-next-line no-explicit-any
E extends Field<infer Out, infer In, any>
  ? Field<Out[], readonly In[]>
  : E extends Fields
    ? Field<Decoded<E>[], readonly Encodable<E>[]>
    : never {
  return new Field({ kind: 'array', element: element instanceof Field ? element : struct(element as Fields) }) as never
}
export function struct<F extends Fields>(fields: F): Field<Decoded<F>, Encodable<F>> {
  return new Field({ kind: 'struct', fields })
}

/** The value of a field that the version does not have. */
export function defaultOf(field: AnyField): unknown {
  if (field.rules.fallback !== undefined) return field.rules.fallback
  switch (field.wire.kind) {
    case 'bool':
      return false
    case 'bigint64':
      return 0n
    case 'string':
      return ''
    case 'uuid':
      return uuidZero
    case 'bytes':
    case 'view':
    case 'records':
      return Buffer.alloc(0)
    case 'array':
      return []
    case 'struct':
      return Object.fromEntries(Object.entries(field.wire.fields).map(([name, inner]) => [name, defaultOf(inner)]))
    default:
      return 0
  }
}
