/** Parses a JSON document into the values of its fields for a segment. Unknown fields are added to the mapping. */
import { Float } from '../../text/numbers.ts'
import { hasUnusualNumbers, readJson } from '../../text/json.ts'
import { parseJson, type Json } from '../body/json-text.ts'
import { illegalArgument, SearchError } from '../body/errors.ts'
import type { DateFormats } from '../dates/date-format.ts'
import { textOfBytes, type SourceBytes } from '../body/source-bytes.ts'
import { dynamicField } from './dynamic-mapping.ts'
import { DocumentScanner, Members, type ValueParser } from './document-scanner.ts'
import { fieldTypes } from './field-types.ts'
import { Field, ObjectField, type Dynamic, type Mapper, type FieldValue } from './field.ts'
import { javaText, type Mapping } from './mapping.ts'
import { newDocument, type ParsedDocument } from './parsed-document.ts'
import { fieldValue } from './values.ts'
import { byName } from '../body/names.ts'
import { TokenCount, type Token } from '../analysis/token.ts'

const metadataFields = new Set([
  '_id',
  '_index',
  '_type',
  '_source',
  '_routing',
  '_field_names',
  '_ignored',
  '_seq_no',
  '_version',
  '_primary_term',
  '_tier',
  '_nested_path',
  '_feature',
])

export const failedToParse = (cause: SearchError): SearchError =>
  new SearchError(400, 'mapper_parsing_exception', 'failed to parse', {}, cause)

const typeConflict = (path: string, one: string, other: string): SearchError =>
  illegalArgument(
    one === 'object' || other === 'object'
      ? `can't merge a non object mapping [${path}] with an object mapping`
      : `mapper [${path}] cannot be changed from type [${one}] to [${other}]`,
  )

/** The source contains a number with more digits than a double has. */
class InexactNumber extends Error {}

/** Makes 0.5 of floats such as `1.0`, which decide the type of a new field and look like integers. Undefined if there are none. */
function withFractions(source: string): unknown {
  const unusual = (value: bigint | Float): unknown => (value instanceof Float ? 0.5 : value)
  return hasUnusualNumbers(source) ? readJson(source, { anyDepth: true, unusual }) : undefined
}

const ignoredField = new Field({
  name: '_ignored',
  path: '_ignored',
  type: 'keyword',
  storage: 'terms',
  params: fieldTypes.keyword.defaults,
  slot: -1,
})
/** Deeper objects are refused before their paths take much memory. */
const depthMax = 200
const numberTypes = /long$|float$|^(?:integer|short|byte|double)$/
/** Characters of a refused value that the error repeats. */
const previewMax = 10_000

/** A new field can bring further ones, through `copy_to`. */
const roundsMax = 3

/** Larger documents are always parsed as text, because the scanner keeps its memory. */
const scannedBytesMax = 1024 * 1024

export class DocumentParser implements ValueParser {
  /** That of the index, or a copy while the new fields of a document are tried. */
  #mapping: Mapping
  readonly #ignoresMalformed: boolean
  readonly #formats: DateFormats
  #id = ''
  #isExact = false
  #isStored = false
  /** Set while only the types of new fields are looked for, in a document whose values were changed for that. */
  #isTyping = false
  #depth = 0
  #nestedCount = 0
  /** New fields for the mapping. */
  #additions: Json | undefined
  /** Their types by path. */
  readonly #addedTypes = new Map<string, unknown>()
  /** The refusal for a new field whose values have different types. */
  #conflict: SearchError | undefined
  #tokenCount: TokenCount | undefined
  readonly #scanner = new DocumentScanner(this)
  #members: Members | undefined
  #generation = -1

  /** `ignoresMalformed` is the setting of the index, for fields without their own. */
  constructor(mapping: Mapping, formats: DateFormats, { ignoresMalformed = false }: { ignoresMalformed?: boolean } = {}) {
    this.#mapping = mapping
    this.#formats = formats
    this.#ignoresMalformed = ignoresMalformed
  }

  /** Undefined if the document needs `parse`: it has an error or a new field, or is unusual in another way. */
  scan(source: SourceBytes): ParsedDocument | undefined {
    if (source.end - source.start > scannedBytesMax) return undefined
    const { generation, root } = this.#mapping
    if (this.#generation !== generation || !this.#members) {
      this.#members = root.isEnabled ? new Members(root, 'true') : undefined
      this.#generation = generation
    }
    this.#begin()
    this.#isExact = false
    const document = newDocument()
    try {
      if (!this.#members || !this.#scanner.scan(source, this.#members, document)) return undefined
    } catch {
      // `parse` reports the error with all that belongs to it.
      return undefined
    }
    return this.#additions === undefined && this.#mapping.generation === generation ? document : undefined
  }
  /**
   * Parses a stored document with the current mapping, which may differ from the one at its write. A value that this mapping refuses
   * stays in `_source`, but searches do not find it.
   */
  parseBytes(id: string, source: SourceBytes): ParsedDocument {
    const scanned = this.scan(source)
    if (scanned) return scanned
    const text = textOfBytes(source)
    this.#isStored = true
    try {
      return this.parse(id, text, JSON.parse(text))
    } finally {
      this.#isStored = false
    }
  }
  #refuseUnlessStored(error: unknown): void {
    if (!this.#isStored || error instanceof InexactNumber) throw error
  }
  #begin(): void {
    this.#additions = this.#tokenCount = this.#conflict = undefined
    if (this.#addedTypes.size > 0) this.#addedTypes.clear()
    this.#nestedCount = 0
    this.#depth = 0
  }
  parse(id: string, source: string, json: unknown): ParsedDocument {
    if (json === null || typeof json !== 'object' || Array.isArray(json))
      throw failedToParse(
        new SearchError(
          400,
          'not_x_content_exception',
          'Compressor detection can only be called on some xcontent bytes or compressed xcontent bytes',
        ),
      )
    this.#id = id
    this.#isExact = false
    const document = this.#round(source, json as Json)
    if (this.#additions === undefined) return document
    for (const definition of this.#tryAdditions(source, json as Json)) this.#mapping.accept(definition)
    return this.#round(source, json as Json)
  }
  /** Reads the document with the fields that are known, and notes the others. */
  #round(source: string, json: Json): ParsedDocument {
    this.#begin()
    const document = newDocument()
    try {
      this.#object(this.#mapping.root, this.#isExact ? (parseJson(source) as Json) : json, document, 'true')
    } catch (error) {
      if (!(error instanceof InexactNumber)) throw error
      this.#isExact = true
      return this.#round(source, json)
    }
    return document
  }
  /** Returns the definitions of the new fields. They are tried on a copy of the mapping, because a refused document must not change it. */
  #tryAdditions(source: string, json: Json): Json[] {
    const own = this.#mapping
    const detailed = withFractions(source)
    const definitions: Json[] = []
    try {
      while (this.#additions !== undefined && definitions.length < roundsMax) {
        if (detailed !== undefined) {
          this.#begin()
          this.#isTyping = true
          this.#object(this.#mapping.root, detailed as Json, newDocument(), 'true')
          this.#isTyping = false
        }
        // Only now is it known whether `[1.0, 2.5]` has one type.
        if (this.#conflict) this.#refuseUnlessStored(this.#conflict)
        const definition = { properties: this.#additions ?? {} }
        this.#mapping = this.#mapping.tried(definition)
        definitions.push(definition)
        this.#round(source, json)
      }
    } catch (error) {
      this.#refuseUnlessStored(error)
    } finally {
      this.#mapping = own
      this.#isTyping = false
    }
    return definitions
  }

  #object(mapper: ObjectField, json: Json, into: ParsedDocument, inherited: Dynamic): void {
    if (!mapper.isEnabled) return
    if (this.#depth >= depthMax) throw failedToParse(illegalArgument(`objects are more than ${depthMax} deep`))
    const depth = ++this.#depth
    const dynamic = mapper.dynamic ?? inherited
    for (const key in json)
      try {
        this.#member(mapper, key, json[key], into, dynamic)
      } catch (error) {
        this.#refuseUnlessStored(error)
        this.#depth = depth
      }
    this.#depth--
  }
  member(object: ObjectField, name: string, value: unknown, into: ParsedDocument, dynamic: Dynamic, depth: number): void {
    this.#depth = depth
    this.#member(object, name, value, into, dynamic)
  }
  #member(mapper: ObjectField, key: string, value: unknown, into: ParsedDocument, dynamic: Dynamic): void {
    const child = mapper.properties.get(key)
    if (child !== undefined) {
      if (child.kind === 'field') this.#value(child, value, into, dynamic)
      else this.#child(child, value, into, dynamic)
    } else if (key.includes('.')) this.#dotted(mapper, key, value, into, dynamic)
    else this.#unknown(mapper, key, value, into, dynamic)
  }
  /** `{"a.b": 1}` is equivalent to `{"a": {"b": 1}}`. */
  #dotted(mapper: ObjectField, key: string, value: unknown, into: ParsedDocument, dynamic: Dynamic): void {
    if (key.startsWith('.') || key.endsWith('.') || key.includes('..'))
      throw failedToParse(illegalArgument(`object field starting or ending with a [.] makes object resolution ambiguous: [${key}]`))
    const dot = key.indexOf('.')
    this.#object(mapper, { [key.slice(0, dot)]: { [key.slice(dot + 1)]: value } }, into, dynamic)
  }
  #child(mapper: ObjectField, value: unknown, into: ParsedDocument, dynamic: Dynamic): void {
    if (value === null || !mapper.isEnabled) return
    if (Array.isArray(value)) {
      for (const item of value) this.#child(mapper, item, into, dynamic)
      return
    }
    if (typeof value !== 'object')
      throw new SearchError(
        400,
        'mapper_parsing_exception',
        `object mapping for [${mapper.path}] tried to parse field [${mapper.name}] as object, but found a concrete value`,
      )
    if (!mapper.isNested) {
      this.#object(mapper, value as Json, into, dynamic)
      return
    }
    const max = this.#mapping.nestedObjectsMax
    if (++this.#nestedCount > max)
      throw new SearchError(
        400,
        'mapper_parsing_exception',
        `The number of nested documents has exceeded the allowed limit of [${max}]. This limit can be set by changing the [index.mapping.nested_objects.limit] index level setting.`,
      )
    const nested = newDocument(mapper.path)
    into.nested.push(nested)
    this.#object(mapper, value as Json, nested, dynamic)
    if (String(mapper.params.include_in_parent) === 'true' || String(mapper.params.include_in_root) === 'true') {
      for (const field of nested.fields) into.fields.push(field)
      for (const own of nested.values) into.values.push(own)
    }
  }

  #unknown(mapper: ObjectField, key: string, value: unknown, into: ParsedDocument, dynamic: Dynamic): void {
    const path = mapper.path === '' ? key : `${mapper.path}.${key}`
    if (mapper.path === '' && metadataFields.has(key)) {
      const cause = new SearchError(
        400,
        'mapper_parsing_exception',
        `Field [${key}] is a metadata field and cannot be added inside a document. Use the index API request parameters.`,
      )
      throw new SearchError(400, 'mapper_parsing_exception', this.#failed(key, key, value), {}, cause)
    }
    if (dynamic === 'strict')
      throw new SearchError(
        400,
        'strict_dynamic_mapping_exception',
        `mapping set to strict, dynamic introduction of [${key}] within [${mapper.path || '_doc'}] is not allowed`,
      )
    if (dynamic !== 'true' || value === null) return
    if (key.trim() === '') throw failedToParse(illegalArgument('field name cannot be an empty string'))
    if (Array.isArray(value)) {
      for (const item of value) this.#unknown(mapper, key, item, into, dynamic)
      return
    }
    const definition = dynamicField(this.#mapping, this.#formats, key, path, value)
    if (definition === undefined) return
    this.#add(mapper, key, path, definition)
    if ((definition.type !== 'object' && definition.type !== 'nested') || String(definition.enabled) === 'false') return
    const isNested = definition.type === 'nested'
    const inside = new ObjectField({ name: key, path, isNested })
    inside.dynamic = definition.dynamic as Dynamic | undefined
    this.#object(inside, value as Json, newDocument(), dynamic)
  }
  #add(mapper: ObjectField, key: string, path: string, definition: Json): void {
    const earlier = this.#addedTypes.get(path)
    if (earlier !== undefined) {
      if (earlier !== definition.type) this.#conflict ??= typeConflict(path, String(earlier), String(definition.type))
      return
    }
    let at = (this.#additions ??= byName())
    let known: ObjectField | undefined = this.#mapping.root
    for (const part of mapper.path === '' ? [] : mapper.path.split('.')) {
      const next: Mapper | undefined = known?.properties.get(part)
      known = next?.kind === 'object' ? next : undefined
      const object = (at[part] ??= { type: known?.isNested ? 'nested' : 'object' }) as Json
      at = (object.properties ??= byName()) as Json
    }
    if (at[key] !== undefined) return
    const { fieldCount, fieldsMax } = this.#mapping
    const { size } = this.#addedTypes.set(path, definition.type)
    if (fieldCount + size > fieldsMax)
      throw failedToParse(illegalArgument(`Limit of total fields [${fieldsMax}] has been exceeded while adding new fields [${size}]`))
    at[key] = definition
  }

  #value(field: Field, value: unknown, into: ParsedDocument, dynamic: Dynamic): void {
    if (Array.isArray(value)) {
      const isPlace = field.type === 'geo_point' && typeof value[0] === 'number'
      if (!isPlace && field.storage !== 'none') {
        for (const item of value) this.#value(field, item, into, dynamic)
        return
      }
    }
    let given = value
    if (given === null || given === undefined) {
      given = field.params.null_value
      if (given === null || given === undefined) return
    }
    if (field.type === 'alias') throw this.#refusal(field, value, illegalArgument(`Cannot write to a field alias [${field.path}].`))
    if (field.type === 'flattened' || field.type === 'flat_object') return this.#flattened(field, given, into)
    if (field.type === 'completion' && typeof given === 'object') given = [(given as Json).input].flat()[0]
    if (field.type === 'constant_keyword' && field.params.value === undefined) this.#constant(field, given)
    this.put(field, given, into)
    for (const sub of field.fields.values()) this.#value(sub, value, into, dynamic)
    for (const target of field.copyTo) {
      const copied = this.#mapping.own(target)
      if (copied) this.put(copied, given, into)
      else this.#unknown(this.#mapping.root, target, given, into, dynamic)
    }
  }
  /** The first document sets the value of a `constant_keyword` without one. */
  #constant(field: Field, value: unknown): void {
    this.#additions ??= byName()
    this.#additions[field.path] ??= { type: 'constant_keyword', value: String(value) }
  }
  put(field: Field, value: unknown, into: ParsedDocument): void {
    if (this.#isTyping) return
    if (typeof value === 'number' && !this.#isExact && !Number.isSafeInteger(value) && Number.isInteger(value)) {
      if (field.type === 'long' || field.type === 'unsigned_long' || field.storage === 'terms' || field.storage === 'text')
        throw new InexactNumber()
    }
    // An empty text in place of a number counts as null.
    if (value === '' && numberTypes.test(field.type) && String(field.params.coerce) !== 'false') {
      value = field.params.null_value ?? null
      if (value === null) return
    }
    let converted: FieldValue | Token[] | undefined
    try {
      converted = fieldValue(field, value)
      if (field.storage === 'text' && !field.analyzer!.isStandard) converted = this.#tokens(field, converted as string)
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      if ((field.ignoresMalformed ?? this.#ignoresMalformed) && typeof value !== 'object') {
        this.#ignore(field, into)
        return
      }
      return this.#refuseUnlessStored(this.#refusal(field, value, error))
    }
    if (converted === undefined) {
      if (field.storage !== 'none') this.#ignore(field, into)
      return
    }
    into.fields.push(field)
    into.values.push(converted)
  }
  /** An analyzer can refuse a text. That has to happen here, before the document is in the log. */
  #tokens(field: Field, text: string): Token[] {
    const tokens = field.analyzer!.analyze(text)
    for (const token of tokens) (this.#tokenCount ??= new TokenCount()).add(token)
    return tokens
  }
  #ignore(field: Field, into: ParsedDocument): void {
    into.fields.push(ignoredField)
    into.values.push(field.path)
  }
  #flattened(field: Field, value: unknown, into: ParsedDocument, key = ''): void {
    if (value === null) return
    if (Array.isArray(value)) for (const item of value) this.#flattened(field, item, into, key)
    else if (typeof value === 'object')
      for (const [name, member] of Object.entries(value as Json)) this.#flattened(field, member, into, key === '' ? name : `${key}.${name}`)
    else {
      if (String(value).length > (field.params.ignore_above as number)) return
      into.fields.push(field, field.keyed)
      into.values.push(String(value), `${key}\0${String(value)}`)
    }
  }

  #failed(path: string, type: string, value: unknown): string {
    return `failed to parse field [${path}] of type [${type}] in document with id '${this.#id}'. Preview of field's value: '${javaText(value).slice(0, previewMax)}'`
  }
  #refusal(field: Field, value: unknown, cause: SearchError): SearchError {
    if (cause.causedBy?.type === 'max_bytes_length_exceeded_exception') return cause
    const reason =
      field.type === 'geo_point'
        ? `failed to parse field [${field.path}] of type [${field.type}]`
        : this.#failed(field.path, field.type, value)
    return new SearchError(400, 'mapper_parsing_exception', reason, {}, cause)
  }
}
