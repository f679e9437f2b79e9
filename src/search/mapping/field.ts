/** One field or object of a mapping. */
import type { Analyzer } from '../analysis/analyzers.ts'
import type { DateFormat } from '../dates/date-format.ts'
import type { Storage } from './field-types.ts'

export class Field {
  readonly kind = 'field'
  readonly name: string
  readonly path: string
  readonly type: string
  readonly storage: Storage
  /** All parameters, including defaults. */
  readonly params: Readonly<Record<string, unknown>>
  /** Multi-fields: the same value, indexed in other ways. */
  readonly fields = new Map<string, Field>()
  /** The key of this field in segment builders. */
  readonly slot: number
  analyzer: Analyzer | undefined
  searchAnalyzer: Analyzer | undefined
  quoteAnalyzer: Analyzer | undefined
  normalize: ((text: string) => string) | undefined
  dateFormat: DateFormat | undefined
  /** Whether a malformed value is ignored instead of rejected. Undefined if the index setting applies. */
  ignoresMalformed: boolean | undefined
  /** The path of the enclosing nested object. */
  nestedPath: string | undefined
  #keyed: Field | undefined

  constructor(parts: {
    name: string
    path: string
    type: string
    storage: Storage
    params: Readonly<Record<string, unknown>>
    slot: number
  }) {
    this.name = parts.name
    this.path = parts.path
    this.type = parts.type
    this.storage = parts.storage
    this.params = parts.params
    this.slot = parts.slot
  }

  /** The terms of a flattened field for keys and values together: `key`, a zero byte and the value. */
  get keyed(): Field {
    this.#keyed ??= new Field({ name: this.name, path: `${this.path}\0`, type: 'keyword', storage: 'terms', params: this.params, slot: -1 })
    return this.#keyed
  }
  get isSearchable(): boolean {
    return this.params.index !== false && this.storage !== 'none'
  }
  get isAggregatable(): boolean {
    if (this.type === 'text') return this.params.fielddata === true
    return (
      this.type !== 'binary' &&
      this.type !== 'ip_range' &&
      this.storage !== 'text' &&
      this.storage !== 'none' &&
      this.params.doc_values !== false &&
      this.type !== 'completion'
    )
  }
  get copyTo(): readonly string[] {
    return (this.params.copy_to as readonly string[] | undefined) ?? []
  }
}

export type Dynamic = 'true' | 'false' | 'strict' | 'runtime' | 'strict_allow_templates'

export class ObjectField {
  readonly kind = 'object'
  readonly name: string
  readonly path: string
  readonly isNested: boolean
  readonly properties = new Map<string, Field | ObjectField>()
  dynamic: Dynamic | undefined
  isEnabled = true
  /** Parameters such as `include_in_parent`, unchanged. */
  params: Record<string, unknown> = {}
  nestedPath: string | undefined

  constructor(parts: { name: string; path: string; isNested: boolean }) {
    this.name = parts.name
    this.path = parts.path
    this.isNested = parts.isNested
  }
}
export type Mapper = Field | ObjectField

/** A number, and the rest that a double cannot represent or the second number of a pair. */
export interface Pair {
  readonly high: number
  readonly low: number
}
export type FieldValue = string | number | Pair
