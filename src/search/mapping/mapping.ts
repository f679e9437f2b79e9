/** The mapping of one index: its fields, their changes by requests, and their form in responses. */
import type { Json } from '../body/json-text.ts'
import { writeJson } from '../../text/json.ts'
import type { Analyzer, Analyzers } from '../analysis/analyzers.ts'
import { illegalArgument, SearchError } from '../body/errors.ts'
import type { DateFormats } from '../dates/date-format.ts'
import { isPattern, wildcard } from '../body/names.ts'
import { fieldTypes, isDate } from './field-types.ts'
import { Field, ObjectField, type Dynamic, type Mapper } from './field.ts'
import { usePattern, watched } from '../analysis/user-pattern.ts'

interface MappingLimits {
  totalFields: number
  depth: number
  nestedFields: number
  fieldNameLength: number
  nestedObjects: number
}
/** The parameters at the root of a mapping, besides its fields. */
const rootParams = [
  'dynamic',
  '_meta',
  '_source',
  '_routing',
  '_field_names',
  '_size',
  '_data_stream_timestamp',
  'date_detection',
  'numeric_detection',
  'dynamic_date_formats',
  'dynamic_templates',
  'runtime',
  'properties',
  '_type',
  '_all',
  'enabled',
]
const defaultDynamicFormats = ['strict_date_optional_time', 'yyyy/MM/dd HH:mm:ss||yyyy/MM/dd||epoch_millis']

const mappingError = (reason: string, causedBy?: SearchError): SearchError =>
  new SearchError(400, 'mapper_parsing_exception', reason, {}, causedBy)

export class Mapping {
  readonly root = new ObjectField({ name: '', path: '', isNested: false })
  /** All fields by full path, including multi-fields. */
  readonly #byPath = new Map<string, Field>()
  readonly #analyzers: Analyzers
  readonly #formats: DateFormats
  readonly #limits: () => MappingLimits
  #rootParams: Json = {}
  #nextSlot = 0
  #objectCount = 0
  #nestedCount = 0
  /** A counter that grows with every change of the mapping. */
  generation = 0

  constructor(analyzers: Analyzers, formats: DateFormats, limits: () => MappingLimits) {
    this.#analyzers = analyzers
    this.#formats = formats
    this.#limits = limits
    this.root.dynamic = undefined
  }

  get nestedObjectsMax(): number {
    return this.#limits().nestedObjects
  }
  /** Whether a name matches the regular expression of a dynamic template. */
  matchesRegex(pattern: string, name: string): boolean {
    const { isStored, watchdog } = this.#analyzers
    return usePattern({ pattern }, isStored, (read) => watched(watchdog, pattern, (text: string) => read.matches(text))(name))
  }
  get fieldsMax(): number {
    return this.#limits().totalFields
  }
  get hasNested(): boolean {
    return this.#nestedCount > 0
  }
  get fieldCount(): number {
    return this.#byPath.size + this.#objectCount
  }
  get dynamicTemplates(): readonly Json[] {
    return (this.#rootParams.dynamic_templates as Json[] | undefined) ?? []
  }
  get detectsDates(): boolean {
    return this.#rootParams.date_detection !== false
  }
  get detectsNumbers(): boolean {
    return this.#rootParams.numeric_detection === true
  }
  get dynamicDateFormats(): readonly string[] {
    return (this.#rootParams.dynamic_date_formats as string[] | undefined) ?? defaultDynamicFormats
  }
  get needsRouting(): boolean {
    return (this.#rootParams._routing as Json | undefined)?.required === true
  }
  get sourceParams(): { enabled?: boolean; includes?: string[]; excludes?: string[] } {
    return (this.#rootParams._source as { enabled?: boolean } | undefined) ?? {}
  }

  /** Finds a field by name, also through an alias. */
  field(path: string): Field | undefined {
    const field = this.#byPath.get(path)
    if (field?.type === 'alias') return this.#byPath.get(String(field.params.path))
    if (field) return field
    return this.#keyOfFlattened(path)
  }
  own(path: string): Field | undefined {
    return this.#byPath.get(path)
  }
  object(path: string): ObjectField | undefined {
    let at: Mapper | undefined = this.root
    for (const part of path.split('.')) {
      if (at?.kind !== 'object') return undefined
      at = at.properties.get(part)
    }
    return at?.kind === 'object' ? at : undefined
  }
  get fields(): Iterable<Field> {
    return this.#byPath.values()
  }
  get paths(): Iterable<string> {
    return this.#byPath.keys()
  }
  /** The paths that match a name or a pattern. */
  matching(pattern: string): string[] {
    if (!isPattern(pattern)) return this.field(pattern) ? [pattern] : []
    const expression = wildcard(pattern)
    return [...this.#byPath.keys()].filter((path) => expression.test(path))
  }
  /** A key of a flattened field, such as `labels.env`, in the form of a field. */
  #keyOfFlattened(path: string): Field | undefined {
    for (let dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
      const parent = this.#byPath.get(path.slice(0, dot))
      if (parent?.type === 'flattened' || parent?.type === 'flat_object')
        return new Field({
          name: path.slice(dot + 1),
          path: `${parent.path}\0${path.slice(dot + 1)}`,
          type: 'keyword',
          storage: 'terms',
          params: { ...fieldTypes.keyword.defaults, flattened: parent.path },
          slot: -1,
        })
    }
    return undefined
  }

  /** Merges the definition in a request. If any part of it is rejected, nothing changes. */
  merge(json: unknown, isCreation = false): void {
    this.tried(json, isCreation)
    this.accept(json, isCreation)
  }
  /** A copy with the definition merged in. Its fields are not those of this mapping, so they must not get into a segment. */
  tried(json: unknown, isCreation = false): Mapping {
    const trial = new Mapping(this.#analyzers, this.#formats, this.#limits)
    try {
      trial.#apply(this.toJson() as Json, true)
      trial.#apply(unwrapped(json), isCreation)
    } catch (error) {
      if (isCreation && error instanceof SearchError) throw mappingError(`Failed to parse mapping [_doc]: ${error.message}`, error)
      throw error
    }
    return trial
  }
  /** Merges a definition that `tried` has taken. */
  accept(json: unknown, isCreation = false): void {
    this.#apply(unwrapped(json), isCreation)
    this.generation++
  }
  #apply(json: Json, isCreation: boolean): void {
    const unknown = Object.keys(json).filter((key) => !rootParams.includes(key))
    if (unknown.length > 0)
      throw mappingError(
        `Root mapping definition has unsupported parameters:  ${unknown.map((key) => `[${key} : ${javaText(json[key])}]`).join(' ')}`,
      )
    for (const [key, value] of Object.entries(json)) {
      if (key === 'properties' || key === 'dynamic') continue
      if (key === 'date_detection' || key === 'numeric_detection') this.#rootParams[key] = String(value) === 'true'
      else if (key === 'dynamic_date_formats') this.#rootParams[key] = [value].flat()
      else this.#rootParams[key] = value
    }
    if (json.dynamic !== undefined) this.root.dynamic = dynamicOf(json.dynamic)
    if (json.properties !== undefined) this.#mergeProperties(this.root, json.properties as Json, isCreation)
    this.#checkLimits()
  }
  #checkLimits(): void {
    const limits = this.#limits()
    if (this.fieldCount > limits.totalFields) throw illegalArgument(`Limit of total fields [${limits.totalFields}] has been exceeded`)
    if (this.#nestedCount > limits.nestedFields) throw illegalArgument(`Limit of nested fields [${limits.nestedFields}] has been exceeded`)
  }

  #mergeProperties(parent: ObjectField, properties: Json, isCreation: boolean): void {
    if (properties === null || typeof properties !== 'object' || Array.isArray(properties))
      throw mappingError(`Expected map for property [properties] on field [${parent.name}] but got a class java.lang.String`)
    for (const [name, definition] of Object.entries(properties)) {
      if (name.trim() === '') throw illegalArgument('field name cannot be an empty string')
      if (definition === null || typeof definition !== 'object' || Array.isArray(definition))
        throw mappingError(`Expected map for property [fields] on field [${name}] but got a class java.lang.String`)
      this.#mergeAt(parent, name, definition as Json, isCreation)
      this.#checkLimits()
    }
  }
  /** A dotted name creates the enclosing objects. */
  #mergeAt(parent: ObjectField, name: string, definition: Json, isCreation: boolean): void {
    const dot = name.indexOf('.')
    if (dot !== -1) {
      const first = name.slice(0, dot)
      const existing = parent.properties.get(first)
      const object = existing ?? this.#addObject(parent, first, false)
      if (object.kind !== 'object') throw illegalArgument(`can't merge a non object mapping [${object.path}] with an object mapping`)
      this.#mergeAt(object, name.slice(dot + 1), definition, isCreation)
      return
    }
    const path = parent.path === '' ? name : `${parent.path}.${name}`
    const isObject =
      definition.type === 'object' ||
      definition.type === 'nested' ||
      (definition.type === undefined &&
        (definition.properties !== undefined || definition.dynamic !== undefined || definition.enabled !== undefined))
    const existing = parent.properties.get(name)
    if (isObject) this.#mergeObject(parent, name, path, definition, existing, isCreation)
    else this.#mergeField(parent, name, path, definition, existing)
  }
  #mergeObject(parent: ObjectField, name: string, path: string, definition: Json, existing: Mapper | undefined, isCreation: boolean): void {
    const { type, properties, dynamic, enabled, ...params } = definition
    const isNested = type === 'nested'
    if (existing?.kind === 'field') throw illegalArgument(`can't merge a non object mapping [${path}] with an object mapping`)
    if (existing && existing.isNested !== isNested)
      throw illegalArgument(
        isNested
          ? `can't merge a nested mapping [${path}] with a non-nested mapping`
          : `can't merge a non nested mapping [${path}] with a nested mapping`,
      )
    const unknown = Object.keys(params).filter((key) => !['include_in_parent', 'include_in_root', 'subobjects'].includes(key))
    if (unknown.length > 0)
      throw mappingError(
        `Mapping definition for [${name}] has unsupported parameters:  ${unknown.map((key) => `[${key} : ${javaText(params[key])}]`).join(' ')}`,
      )
    const object = existing ?? this.#addObject(parent, name, isNested)
    if (dynamic !== undefined) object.dynamic = dynamicOf(dynamic)
    if (enabled !== undefined) object.isEnabled = String(enabled) !== 'false'
    Object.assign(object.params, params)
    if (properties !== undefined) this.#mergeProperties(object, properties as Json, isCreation)
  }
  #addObject(parent: ObjectField, name: string, isNested: boolean): ObjectField {
    const path = parent.path === '' ? name : `${parent.path}.${name}`
    const { depth, fieldNameLength } = this.#limits()
    if (path.split('.').length >= depth)
      throw illegalArgument(`Limit of mapping depth [${depth}] has been exceeded due to object field [${path}]`)
    if (name.length > fieldNameLength)
      throw illegalArgument(`Field name [${name}] is longer than the limit of [${fieldNameLength}] characters`)
    const object = new ObjectField({ name, path, isNested })
    object.nestedPath = isNested ? path : parent.nestedPath
    parent.properties.set(name, object)
    this.#objectCount++
    if (isNested) this.#nestedCount++
    return object
  }
  #mergeField(parent: ObjectField, name: string, path: string, definition: Json, existing: Mapper | undefined): void {
    const field = this.#makeField(name, path, definition, parent.nestedPath)
    if (existing?.kind === 'object') throw illegalArgument(`can't merge a non object mapping [${path}] with an object mapping`)
    if (existing) {
      this.#checkChange(existing, field)
      for (const [key, sub] of existing.fields) if (!field.fields.has(key)) field.fields.set(key, sub)
    }
    parent.properties.set(name, field)
    this.#register(field)
  }
  #register(field: Field): void {
    this.#byPath.set(field.path, field)
    for (const sub of field.fields.values()) this.#register(sub)
  }
  #checkChange(old: Field, changed: Field): void {
    if (old.type !== changed.type)
      throw illegalArgument(`mapper [${old.path}] cannot be changed from type [${old.type}] to [${changed.type}]`)
    const isOpenConstant = old.type === 'constant_keyword' && old.params.value === undefined
    const changeable = isOpenConstant ? ['meta', 'value'] : (fieldTypes[old.type].changeable ?? [])
    const conflicts = Object.keys(fieldTypes[old.type].defaults).filter(
      (key) => !changeable.includes(key) && writeJson(old.params[key]) !== writeJson(changed.params[key]),
    )
    if (conflicts.length > 0)
      throw illegalArgument(
        `Mapper for [${old.path}] conflicts with existing mapper:${conflicts
          .map((key) => `\n\tCannot update parameter [${key}] from [${javaText(old.params[key])}] to [${javaText(changed.params[key])}]`)
          .join('')}`,
      )
    for (const [key, sub] of changed.fields) {
      const before = old.fields.get(key)
      if (before) this.#checkChange(before, sub)
    }
  }

  #makeField(name: string, path: string, definition: Json, nestedPath: string | undefined): Field {
    const { type: givenType, fields, properties: _, ...given } = definition
    if (givenType === undefined) throw mappingError(`No type specified for field [${name}]`)
    const typeName = String(givenType)
    const type = fieldTypes[typeName]
    if (!type) throw mappingError(`No handler for type [${typeName}] declared on field [${name}]`)
    const { fieldNameLength } = this.#limits()
    if (name.length > fieldNameLength)
      throw illegalArgument(`Field name [${name}] is longer than the limit of [${fieldNameLength}] characters`)
    const params: Json = { ...type.defaults }
    for (const [key, value] of Object.entries(given)) {
      if (!(key in type.defaults)) throw mappingError(`unknown parameter [${key}] on mapper [${name}] of type [${typeName}]`)
      if (value === null && key !== 'null_value')
        throw mappingError(`[${key}] on mapper [${name}] of type [${typeName}] must not have a [null] value`)
      params[key] = valueLike(type.defaults[key], value, key)
    }
    if (typeName === 'scaled_float' && params.scaling_factor === undefined)
      throw mappingError(`Field [${name}] misses required parameter [scaling_factor]`)
    const existing = this.#byPath.get(path)
    const slot = existing?.type === typeName ? existing.slot : this.#nextSlot++
    const field = new Field({ name, path, type: typeName, storage: type.storage, params, slot })
    field.nestedPath = nestedPath
    if (type.storage === 'text') this.#analyze(field, given)
    if (typeName === 'token_count') field.analyzer = this.#analyzer(field, 'analyzer')
    if (definition.ignore_malformed !== undefined) field.ignoresMalformed = String(definition.ignore_malformed) === 'true'
    if (typeof params.normalizer === 'string') field.normalize = this.#analyzers.normalizer(params.normalizer)
    if (isDate(typeName) || typeName === 'date_range') field.dateFormat = this.#formats.get(String(params.format))
    for (const [key, sub] of Object.entries((fields as Json | undefined) ?? {}))
      field.fields.set(key, this.#makeField(key, `${path}.${key}`, sub as Json, nestedPath))
    if (typeName === 'search_as_you_type') this.#addShingles(field, given)
    return field
  }
  #analyzer(field: Field, param: string): Analyzer {
    const name = String(field.params[param])
    if (!this.#analyzers.has(name)) throw mappingError(`analyzer [${name}] has not been configured in mappings`)
    return this.#analyzers.get(name)
  }
  #analyze(field: Field, given: Json): void {
    field.analyzer = this.#analyzer(field, 'analyzer')
    field.searchAnalyzer =
      given.search_analyzer !== undefined
        ? this.#analyzer(field, 'search_analyzer')
        : given.analyzer === undefined && this.#analyzers.has('default_search')
          ? this.#analyzers.get('default_search')
          : field.analyzer
    field.quoteAnalyzer = given.search_quote_analyzer === undefined ? field.searchAnalyzer : this.#analyzer(field, 'search_quote_analyzer')
  }
  /** The subfields of `search_as_you_type`: pairs and triples of words, and their prefixes. */
  #addShingles(field: Field, given: Json): void {
    const make = (suffix: string, filter: Json[]): void => {
      const path = `${field.path}.${suffix}`
      const slot = this.#byPath.get(path)?.slot ?? this.#nextSlot++
      const sub = new Field({
        name: suffix,
        path,
        type: 'text',
        storage: 'text',
        params: { ...fieldTypes.text.defaults, isHidden: true },
        slot,
      })
      const base = field.analyzer!
      const extra = this.#analyzers.assemble({ tokenizer: 'keyword', filter })
      // These filters process the words of the field's own analyzer.
      const chained = (text: string): ReturnType<Analyzer['analyze']> => this.#analyzers.refine(base.analyze(text), filter)
      sub.analyzer = { ...extra, name: `${String(given.analyzer ?? 'default')}${suffix}`, analyze: chained }
      sub.searchAnalyzer = suffix === '_index_prefix' ? base : sub.analyzer
      sub.quoteAnalyzer = sub.searchAnalyzer
      sub.nestedPath = field.nestedPath
      field.fields.set(suffix, sub)
    }
    const max = Number(field.params.max_shingle_size)
    if (!(max >= 2 && max <= 4)) throw mappingError(`[max_shingle_size] must be at least [2] and at most [4], got [${max}]`)
    for (let size = 2; size <= max; size++)
      make(`_${size}gram`, [{ type: 'shingle', min_shingle_size: size, max_shingle_size: size, output_unigrams: false }])
    make('_index_prefix', [
      { type: 'shingle', min_shingle_size: max, max_shingle_size: max, output_unigrams: false, fill: true },
      { type: 'edge_ngram', min_gram: 1, max_gram: 20 },
    ])
  }

  /** The form of `GET _mapping`: sorted by name, without defaults. */
  toJson(): unknown {
    const { root } = this
    const ordered: Json = {}
    if (root.dynamic !== undefined) ordered.dynamic = root.dynamic
    for (const key of [
      '_meta',
      '_data_stream_timestamp',
      '_routing',
      '_source',
      '_size',
      'dynamic_date_formats',
      'dynamic_templates',
      'date_detection',
      'numeric_detection',
      'runtime',
      'enabled',
    ])
      if (this.#rootParams[key] !== undefined) ordered[key] = this.#rootParams[key]
    if (root.properties.size > 0) ordered.properties = propertiesJson(root)
    return ordered
  }
}

/** Older clients wrap the mapping in the name of a type. */
export function unwrapped(json: unknown): Json {
  const given = (json ?? {}) as Json
  const keys = Object.keys(given)
  if (keys.length === 1 && (keys[0] === '_doc' || (!rootParams.includes(keys[0]) && isTypeBody(given[keys[0]]))))
    return given[keys[0]] as Json
  return given
}
const isTypeBody = (value: unknown): boolean => value !== null && typeof value === 'object' && 'properties' in value

export function fieldJson(field: Field): Json {
  const defaults = fieldTypes[field.type].defaults
  const params: Json = {}
  for (const key of Object.keys(field.params).sort()) {
    const value = field.params[key]
    if (key === 'isHidden' || value === undefined || writeJson(value) === writeJson(defaults[key])) continue
    // A search analyzer that equals the analyzer is not shown.
    params[key] = value
  }
  if (params.search_analyzer !== undefined && params.analyzer === undefined) params.analyzer = 'standard'
  const shown = [...field.fields.entries()].filter(([, sub]) => sub.params.isHidden !== true)
  return {
    type: field.type,
    ...(shown.length > 0 && { fields: Object.fromEntries(shown.sort(byName).map(([name, sub]) => [name, fieldJson(sub)])) }),
    ...params,
  }
}
const byName = (a: readonly [string, unknown], b: readonly [string, unknown]): number => (a[0] < b[0] ? -1 : 1)

function propertiesJson(object: ObjectField): Json {
  return Object.fromEntries([...object.properties.entries()].sort(byName).map(([name, mapper]) => [name, mapperJson(mapper)]))
}
function mapperJson(mapper: Mapper): Json {
  if (mapper.kind === 'field') return fieldJson(mapper)
  const hasProperties = mapper.properties.size > 0
  return {
    ...((mapper.isNested || !hasProperties) && { type: mapper.isNested ? 'nested' : 'object' }),
    ...(mapper.dynamic !== undefined && { dynamic: mapper.dynamic }),
    ...(!mapper.isEnabled && { enabled: false }),
    ...mapper.params,
    ...(hasProperties && { properties: propertiesJson(mapper) }),
  }
}

function dynamicOf(value: unknown): Dynamic {
  const text = String(value).toLowerCase()
  if (['true', 'false', 'strict', 'runtime', 'strict_allow_templates'].includes(text)) return text as Dynamic
  throw mappingError(`Could not convert [dynamic] to boolean: Failed to parse value [${text}] as only [true] or [false] are allowed.`)
}
/** Requests may contain booleans and numbers as strings. */
function valueLike(otherwise: unknown, value: unknown, key: string): unknown {
  if (key === 'copy_to') return [value].flat()
  if (typeof otherwise === 'boolean') {
    if (String(value) !== 'true' && String(value) !== 'false')
      throw illegalArgument(`Failed to parse value [${String(value)}] as only [true] or [false] are allowed.`)
    return String(value) === 'true'
  }
  if (typeof otherwise === 'number' || key === 'scaling_factor' || key === 'dims') return Number(value)
  return value
}
/** Formats maps and strings as Java does in messages. */
export function javaText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(javaText).join(', ')}]`
  if (value !== null && typeof value === 'object')
    return `{${Object.entries(value)
      .map(([key, member]) => `${key}=${javaText(member)}`)
      .join(', ')}}`
  return value === undefined ? 'null' : String(value)
}
