import type { AnyField, Fields } from '../../../src/wire/schema.ts'

/** The fields of a struct, or of the structs in an array. */
export function innerOf({ wire }: AnyField): Fields | undefined {
  return wire.kind === 'array' ? innerOf(wire.element) : wire.kind === 'struct' ? wire.fields : undefined
}
