/** An event with the fields that Filebeat gives it. */
import { depthMax, putMember, writeJson } from '../../text/json.ts'
import { Float } from '../../text/numbers.ts'
import { isoTime } from '../../text/calendar.ts'
import type { Fields, Value } from './value.ts'

export type { Fields, Value } from './value.ts'
export const isFields = (value: Value | undefined): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Float)
/** A value within a text. Go writes the float 5.0 as 5 there. */
export const textOf = (value: Value): string =>
  value instanceof Float ? value.text.replace(/\.0$/, '') : typeof value === 'object' ? writeJson(value) : String(value)

/** The fields that all lines of a file share. Most lines only add their text and offset, and become JSON without an object tree. */
export class LineTemplate {
  readonly #fields: Fields
  /** JSON between the text and the offset. `}}` follows the offset. */
  readonly afterText: string
  readonly afterTextBytes: Buffer

  /** `fields.log` describes the file, and `fields` has no message. */
  constructor(fields: Fields) {
    this.#fields = fields
    const { log, ...others } = fields
    const inside = (value: Value): string => writeJson(value).slice(1, -1)
    const parts = [inside(others), `"log":{${[inside(log), '"offset":'].filter((part) => part !== '').join()}`]
    this.afterText = `,${parts.filter((part) => part !== '').join()}`
    this.afterTextBytes = Buffer.from(this.afterText)
  }
  fieldsOf(text: string, offset: number): Fields {
    const fields = copyOf(this.#fields) as Fields
    putAt(fields, 'log.offset', offset)
    fields['message'] = text
    return fields
  }
}

const [tab, blank, quote, backslash] = [9, 32, 34, 92]
const [ones, highBits] = [0x01010101, 0x80808080]
/** Whether one of four bytes is a control character, a quote or a backslash. */
function hasEscapes(word: number): boolean {
  const quotes = word ^ (quote * ones)
  const backslashes = word ^ (backslash * ones)
  return ((((word - blank * ones) & ~word) | ((quotes - ones) & ~quotes) | ((backslashes - ones) & ~backslashes)) & highBits) !== 0
}
/** The last view of a buffer, because thousands of lines are in one. */
interface LastView {
  of: Buffer | undefined
  view: DataView
}
const noView = new DataView(new ArrayBuffer(0))
const sourceView: LastView = { of: undefined, view: noView }
const targetView: LastView = { of: undefined, view: noView }
function viewOf(bytes: Buffer, last: LastView): DataView {
  if (last.of !== bytes) {
    last.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    last.of = bytes
  }
  return last.view
}

export class ShippedEvent {
  /** In ms since 1970. */
  timestamp: number
  /** The content of `@metadata` without the shipper's own part. `_id` becomes the id of the document in an index. */
  metadata: Fields | undefined
  #fields: Fields | undefined
  /** Set while the event is an unchanged line. */
  #template: LineTemplate | undefined
  /** Valid UTF-8. It is decoded only when a processor needs the text. */
  readonly #bytes: Buffer | undefined
  readonly #from: number
  readonly #to: number
  /** The offset of its line in the file, or −1 without one. */
  readonly offset: number

  constructor(timestamp: number, fields: Fields | undefined, offset = -1, template?: LineTemplate, bytes?: Buffer, from = 0, to = 0) {
    this.timestamp = timestamp
    this.offset = offset
    this.#fields = fields
    this.#template = template
    this.#bytes = bytes
    this.#from = from
    this.#to = to
  }
  /** The bytes between `from` and `to` must be valid UTF-8. They are copied unchanged. */
  static ofLine(timestamp: number, template: LineTemplate, offset: number, bytes: Buffer, from: number, to: number): ShippedEvent {
    return new ShippedEvent(timestamp, undefined, offset, template, bytes, from, to)
  }
  /** All fields except `@timestamp` and `@metadata`. */
  get fields(): Fields {
    if (!this.#fields) {
      this.#fields = this.#template!.fieldsOf(this.text, this.offset)
      this.#template = undefined
    }
    return this.#fields
  }
  set fields(fields: Fields) {
    this.#fields = fields
    this.#template = undefined
  }
  get template(): LineTemplate | undefined {
    return this.#template
  }
  get text(): string {
    return this.#bytes?.toString('utf8', this.#from, this.#to) ?? ''
  }
  /** The size of the line; 0 for other events. */
  get textSize(): number {
    return this.#to - this.#from
  }
  /** Writes the line as a JSON string, and returns the position behind it. */
  writeText(into: Buffer, begin: number): number {
    const bytes = this.#bytes!
    const source = viewOf(bytes, sourceView)
    const target = viewOf(into, targetView)
    let at = begin
    into[at++] = quote
    for (let from = this.#from; from < this.#to;) {
      // Four bytes at once, as long as none of them needs an escape.
      for (; from + 4 <= this.#to; from += 4, at += 4) {
        const word = source.getInt32(from, true)
        if (hasEscapes(word)) break
        target.setInt32(at, word, true)
      }
      for (const end = Math.min(from + 4, this.#to); from < end; from++) {
        const byte = bytes[from]
        if (byte >= blank) {
          if (byte === quote || byte === backslash) into[at++] = backslash
          into[at++] = byte
        } else at += into.latin1Write(byte === tab ? '\\t' : `\\u00${byte < 16 ? '0' : ''}${byte.toString(16)}`, at)
      }
    }
    into[at++] = quote
    return at
  }
  get(path: string): Value | undefined {
    if (path === '@timestamp') return isoTime(this.timestamp)
    if (path.startsWith('@metadata')) return path === '@metadata' ? this.metadata : this.metadata && fieldAt(this.metadata, path.slice(10))
    return fieldAt(this.fields, path)
  }
}

/** Writes text into a buffer without an intermediate string. */
export interface Writable {
  /** An upper bound for the size of the text. */
  readonly sizeMax: number
  write(into: Buffer, at: number): number
}

/** Writes events as JSON. */
export class EventEncoder {
  readonly #metadata: Fields | undefined
  readonly #metadataText: string
  /** The timestamp of the last event, because many events share a millisecond. */
  #timestamp = NaN
  #head = ''
  #headBytes: Buffer = Buffer.alloc(0)
  /** One object for all lines. Its content is valid until the next call. */
  readonly #line = new LineJson()

  /** `metadata`: the shipper's part of `@metadata`, or undefined for outputs that omit it. */
  constructor(metadata?: Fields) {
    this.#metadata = metadata
    this.#metadataText = metadata === undefined ? '' : `"@metadata":${writeJson(metadata)},`
  }
  #at(timestamp: number): void {
    if (timestamp === this.#timestamp) return
    this.#timestamp = timestamp
    this.#head = `{"@timestamp":"${isoTime(timestamp)}",`
    this.#headBytes = Buffer.from(`${this.#head}${this.#metadataText}"message":`)
  }
  encode(event: ShippedEvent): string {
    this.#at(event.timestamp)
    const { template, metadata } = event
    if (template && !metadata)
      return `${this.#head}${this.#metadataText}"message":${JSON.stringify(event.text)}${template.afterText}${event.offset}}}`
    const own =
      metadata === undefined || this.#metadata === undefined
        ? this.#metadataText
        : `"@metadata":${writeJson({ ...this.#metadata, ...metadata })},`
    const members = writeJson(event.fields).slice(1)
    return members === '}' ? `${(this.#head + own).slice(0, -1)}}` : this.#head + own + members
  }
  /** Like `encode`, but without a string of the whole event if it is a plain line. The result is valid until the next call. */
  writable(event: ShippedEvent): Writable | string {
    const { template } = event
    if (!template || event.metadata) return this.encode(event)
    this.#at(event.timestamp)
    return this.#line.set(this.#headBytes, event, template.afterTextBytes)
  }
}
class LineJson implements Writable {
  #head: Buffer = Buffer.alloc(0)
  #event: ShippedEvent | undefined
  #middle: Buffer = Buffer.alloc(0)

  set(head: Buffer, event: ShippedEvent, middle: Buffer): this {
    this.#head = head
    this.#event = event
    this.#middle = middle
    return this
  }
  get sizeMax(): number {
    return this.#head.length + 6 * this.#event!.textSize + this.#middle.length + 32
  }
  write(into: Buffer, from: number): number {
    into.set(this.#head, from)
    let at = this.#event!.writeText(into, from + this.#head.length)
    into.set(this.#middle, at)
    at += this.#middle.length
    return at + into.latin1Write(`${this.#event!.offset}}}`, at) - from
  }
}

/** Finds a field by its dotted name. A key that contains the dots itself counts as well. */
export function fieldAt(fields: Fields, path: string): Value | undefined {
  if (Object.hasOwn(fields, path)) return fields[path]
  if (!path.includes('.')) return undefined
  let at: Value | undefined = fields
  for (const name of path.split('.')) {
    if (!isFields(at) || !Object.hasOwn(at, name)) return undefined
    at = at[name]
  }
  return at
}
/** Returns false, and changes nothing, if a part of the path is not an object, or the path has too many parts. */
export function putAt(fields: Fields, path: string, value: Value): boolean {
  const names = path.split('.')
  if (names.length > depthMax) return false
  const last = names.pop()!
  let at = fields
  for (const name of names) {
    const inner = Object.hasOwn(at, name) ? at[name] : undefined
    if (inner !== undefined && inner !== null && !isFields(inner)) return false
    at = isFields(inner) ? inner : define(at, name, {})
  }
  define(at, last, value)
  return true
}
export function define<T extends Value>(fields: Fields, name: string, value: T): T {
  putMember(fields, name, value)
  return value
}
export function removeAt(fields: Fields, path: string): Value | undefined {
  const value = fieldAt(fields, path)
  if (value === undefined) return undefined
  if (Object.hasOwn(fields, path)) delete fields[path]
  else {
    const names = path.split('.')
    const last = names.pop()!
    const holder = fieldAt(fields, names.join('.'))
    if (isFields(holder)) delete holder[last]
  }
  return value
}
/** An object replaces any other value even without `overwrites`, as in Filebeat. */
export function mergeInto(fields: Fields, more: Fields, { overwrites = true } = {}): void {
  for (const name of Object.keys(more)) {
    const own = Object.hasOwn(fields, name) ? fields[name] : undefined
    const value = more[name]
    if (isFields(value)) {
      if (isFields(own)) mergeInto(own, value, { overwrites })
      else define(fields, name, copyOf(value))
    } else if (own === undefined || overwrites) define(fields, name, copyOf(value))
  }
}
/** A deep copy. */
export function copyOf(value: Value): Value {
  if (Array.isArray(value)) return value.map(copyOf)
  if (!isFields(value)) return value
  const copy: Fields = {}
  for (const name of Object.keys(value)) define(copy, name, copyOf(value[name]))
  return copy
}
/** Removes null values, except in lists. */
export function removeNulls(fields: Fields): void {
  for (const name of Object.keys(fields)) {
    const value = fields[name]
    if (value === null) delete fields[name]
    else if (isFields(value)) removeNulls(value)
  }
}
/** Appends words to a list. Any other value there stays unchanged. */
export function addWords(fields: Fields, path: string, words: readonly string[]): void {
  const present = fieldAt(fields, path)
  if (present === undefined) putAt(fields, path, [...words])
  else if (Array.isArray(present)) present.push(...words)
}
/** Adds a word to `log.flags`. */
export function flag(fields: Fields, word: string): void {
  addWords(fields, 'log.flags', [word])
}
