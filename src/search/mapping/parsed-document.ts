/** The values of a document for a segment. */
import type { Token } from '../analysis/token.ts'
import type { SourceBytes } from '../body/source-bytes.ts'
import type { Field, FieldValue } from './field.ts'

export interface ParsedDocument {
  readonly fields: Field[]
  /** Bytes are an ASCII text, and valid until the next document is parsed. */
  readonly values: (FieldValue | SourceBytes | Token[])[]
  /** The documents for objects of nested fields. They are stored before this one. */
  readonly nested: ParsedDocument[]
  readonly nestedPath: string | undefined
}
export const newDocument = (nestedPath?: string): ParsedDocument => ({ fields: [], values: [], nested: [], nestedPath })
