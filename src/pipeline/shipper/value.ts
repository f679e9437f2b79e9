import type { Numeric } from '../../text/numbers.ts'

/** The value of an event's field. */
export type Value = string | Numeric | boolean | null | Value[] | Fields
export interface Fields {
  [name: string]: Value
}
