/** An event of a pipeline: its fields, and metadata that outputs can use but do not write. */
import { putMember } from '../../../text/json.ts'
import { Float, type Numeric } from '../../../text/numbers.ts'
import { FieldReferenceError, type FieldReferences } from './field-reference.ts'
import { Timestamp } from './timestamp.ts'

export type Value = string | Numeric | boolean | null | Timestamp | Value[] | Fields
export interface Fields {
  [name: string]: Value
}

/** Only own properties count: a field may be called `constructor` or `__proto__`. */
export function fieldOf(fields: Fields, name: string): Value | undefined {
  const value = fields[name] as unknown
  // Everything that an object inherits is a function or `__proto__`, and no field is.
  if (typeof value === 'function') return undefined
  return name === '__proto__' && !Object.hasOwn(fields, name) ? undefined : (value as Value | undefined)
}
export const putField: (fields: Fields, name: string, value: Value) => void = putMember
export function isFields(value: Value | undefined): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Timestamp) && !(value instanceof Float)
}
/** A deep copy. */
export function copyOf(value: Value): Value {
  if (Array.isArray(value)) return value.map(copyOf)
  if (!isFields(value)) return value
  const copy: Fields = {}
  for (const name of Object.keys(value)) putField(copy, name, copyOf(value[name]))
  return copy
}

const metadataName = '@metadata'

export class Event {
  readonly #references: FieldReferences
  readonly #createdMs: number
  readonly fields: Fields
  metadata: Fields
  isCancelled = false
  /** The id of the event in an index. It is the same each time the source is read again. */
  id: string | undefined
  #copies = 0
  #isIdUsed = false

  /** The event keeps `fields` itself, so the caller must not change them afterwards. Missing `@timestamp` and `@version` are added. */
  constructor(references: FieldReferences, fields: Fields, nowMs: number) {
    this.#references = references
    this.#createdMs = nowMs
    this.fields = fields
    const metadata = fieldOf(fields, metadataName)
    this.metadata = isFields(metadata) ? metadata : {}
    if (metadata !== undefined) delete fields[metadataName]
    const given = fieldOf(fields, '@timestamp')
    const timestamp = given instanceof Timestamp ? given : typeof given === 'string' ? Timestamp.parse(given) : undefined
    if (given !== undefined && given !== null && timestamp === undefined) {
      putField(fields, '_@timestamp', given)
      this.tag('_timestampparsefailure')
    }
    fields['@timestamp'] = timestamp ?? new Timestamp(nowMs)
    if (fieldOf(fields, '@version') === undefined) fields['@version'] = '1'
    const tags = fieldOf(fields, 'tags')
    if (tags !== undefined && !areTags(tags)) {
      fields['_tags'] = [tags]
      fields['tags'] = ['_tagsparsefailure']
    }
  }

  /** Undefined if a filter has removed the field. */
  get timestamp(): Timestamp | undefined {
    return this.fields['@timestamp'] as Timestamp | undefined
  }
  /** The time when the event was received. */
  nowMs(): number {
    return this.#createdMs
  }
  get(reference: string): Value | undefined {
    const path = this.#references.pathOf(reference)
    return path.length === 1 && path[0] !== metadataName ? fieldOf(this.fields, path[0]) : this.#find(path)
  }
  #find(path: readonly string[]): Value | undefined {
    let value: Value | undefined = this.fields
    for (const [depth, name] of path.entries()) {
      if (depth === 0 && name === metadataName) value = this.metadata
      else if (Array.isArray(value)) value = value.at(indexIn(name))
      else if (isFields(value)) value = fieldOf(value, name)
      else return undefined
    }
    return value
  }
  has(reference: string): boolean {
    return this.get(reference) !== undefined
  }
  /** Creates the missing objects on the path. */
  set(reference: string, value: Value): void {
    this.setAt(this.#references.pathOf(reference), value)
  }
  setAt(path: readonly string[], value: Value): void {
    const name = path[path.length - 1]
    if (path.length === 1) {
      if (name === metadataName) {
        if (!isFields(value)) throw new FieldReferenceError(`${metadataName} holds fields and takes no single value`)
        this.metadata = value
        return
      }
      if (name === 'tags' && !areTags(value)) throw new FieldReferenceError('tags takes a text or a list of texts')
      if (name === '@timestamp' && !(value instanceof Timestamp))
        throw new FieldReferenceError('@timestamp takes a point in time; use the date filter')
      return putField(this.fields, name, value)
    }
    const holder = this.#holderOf(path)
    if (Array.isArray(holder)) {
      const index = indexIn(name)
      if (!Number.isInteger(index) || Math.abs(index) > holder.length)
        throw new FieldReferenceError(`${written(path)}: the list has ${holder.length} items`)
      holder[index < 0 ? holder.length + index : index] = value
    } else putField(holder, name, value)
  }
  /** A missing field gets the value, a text becomes a list with both, and a list grows. A number stays unchanged, as in Logstash. */
  addAt(path: readonly string[], value: Value): void {
    const name = path[path.length - 1]
    const holder = path.length === 1 ? this.fields : this.#holderOf(path)
    const present = Array.isArray(holder) ? holder.at(indexIn(name)) : fieldOf(holder, name)
    if (Array.isArray(present)) present.push(value)
    else if (present === undefined || present === null) {
      if (Array.isArray(holder) || path.length === 1) this.setAt(path, value)
      else putField(holder, name, value)
    } else if (typeof present === 'string') this.setAt(path, [present, value])
  }
  #holderOf(path: readonly string[]): Fields | Value[] {
    if (path[0] === 'tags' && !/^-?\d+$/.test(path[1])) throw new FieldReferenceError(`${written(path)}: tags has no fields`)
    let holder: Fields | Value[] = path[0] === metadataName ? this.metadata : this.fields
    for (let depth = path[0] === metadataName ? 1 : 0; depth < path.length - 1; depth++) {
      const name = path[depth]
      let inner: Value | undefined = Array.isArray(holder) ? holder.at(indexIn(name)) : fieldOf(holder, name)
      if (inner === undefined || inner === null) {
        inner = {}
        if (Array.isArray(holder)) holder.push(inner)
        else putField(holder, name, inner)
      }
      if (!Array.isArray(inner) && !isFields(inner))
        throw new FieldReferenceError(`${written(path)} cannot be set: ${name} holds a single value`)
      holder = inner
    }
    return holder
  }
  /** Removes the field and returns its value. */
  remove(reference: string): Value | undefined {
    const path = this.#references.pathOf(reference)
    const value = this.get(reference)
    if (value === undefined) return undefined
    if (path.length === 1 && path[0] === metadataName) {
      this.metadata = {}
      return value
    }
    const holder = path.length === 1 ? this.fields : this.#find(path.slice(0, -1))
    const name = path[path.length - 1]
    if (Array.isArray(holder)) holder.splice(indexIn(name), 1)
    else if (isFields(holder)) delete holder[name]
    return value
  }
  /** Adds the tag unless the event has it. */
  tag(name: string): void {
    const tags = fieldOf(this.fields, 'tags')
    if (Array.isArray(tags)) {
      if (!tags.includes(name)) tags.push(name)
    } else this.fields['tags'] = tags === undefined || tags === null || tags === name ? [name] : [tags, name]
  }
  /** Whether `@timestamp` is the time when the event was read. */
  get hasReadingTime(): boolean {
    const timestamp = this.fields['@timestamp']
    return timestamp instanceof Timestamp && timestamp.ms === this.#createdMs
  }
  /** Notes that a document gets the id. Returns whether one has it already, or a copy of the event has an id that begins with it. */
  useId(): boolean {
    const isUsed = this.#isIdUsed || this.#copies > 0
    this.#isIdUsed = true
    return isUsed
  }
  clone(): Event {
    const fields = copyOf(this.fields) as Fields
    if (Object.keys(this.metadata).length > 0) fields[metadataName] = copyOf(this.metadata)
    const copy = new Event(this.#references, fields, this.#createdMs)
    for (const name of ['@timestamp', '@version']) if (!Object.hasOwn(this.fields, name)) delete copy.fields[name]
    if (this.id !== undefined) copy.id = `${this.id}.${++this.#copies}`
    return copy
  }
  toJSON(): Fields {
    return this.fields
  }
}

const areTags = (value: Value): boolean =>
  typeof value === 'string' || (Array.isArray(value) && value.every((tag) => typeof tag === 'string'))
const written = (path: readonly string[]): string => (path.length === 1 ? path[0] : `[${path.join('][')}]`)
const indexIn = (name: string): number => (/^-?\d+$/.test(name) ? Number(name) : NaN)
