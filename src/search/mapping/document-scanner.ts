/**
 * Reads the values of a document from its bytes. An object and a string for each value would take most of the time of a bulk request.
 *
 * It handles plain values of known fields. Other values are parsed as JSON and go through `DocumentParser`. What it accepts is valid JSON;
 * if it refuses a document, the whole text has to be parsed.
 */
import type { SourceBytes } from '../body/source-bytes.ts'
import type { ParsedDocument } from './parsed-document.ts'
import type { Dynamic, Field, ObjectField } from './field.ts'

const quote = 0x22
const comma = 0x2c
const minus = 0x2d
const colon = 0x3a
const backslash = 0x5c
const opening = 0x7b
const closing = 0x7d

/** ASCII that stands for itself in a JSON string. */
const isPlain = Uint8Array.from({ length: 256 }, (_, byte) => Number(byte >= 0x20 && byte < 0x80 && byte !== quote && byte !== backslash))
/** By the letter behind a backslash. */
const escapes = new Uint8Array(256)
for (const [letter, character] of ['""', '\\\\', '//', 'b\b', 'f\f', 'n\n', 'r\r', 't\t'])
  escapes[letter.charCodeAt(0)] = character.charCodeAt(0)
const literals = [true, false, null].map((value) => ({ value, bytes: Buffer.from(String(value)) }))
/** An integer with so many digits is exact. */
const exactDigits = 15

/** The slower way, for single values. */
export interface ValueParser {
  /** Stores a value in one field. */
  put(field: Field, value: unknown, into: ParsedDocument): void
  /** Handles any member of an object. */
  member(object: ObjectField, name: string, value: unknown, into: ParsedDocument, dynamic: Dynamic, depth: number): void
}

/** A field or one of its multi-fields. */
interface Target {
  readonly field: Field
  /** Longer texts, and all texts if it is −1, need to be converted by `ValueParser.put`. */
  readonly bytesMax: number
}
interface Member {
  readonly name: Buffer
  readonly text: string
  /** Undefined unless every value is stored as it is. */
  readonly targets: readonly Target[] | undefined
  readonly inner: Members | undefined
  /** The member that followed last time. Documents repeat the order of their members. */
  next: Member | undefined
  /** The number of the object in which it occurred last. */
  seenIn: number
}

/** The members of an object in the mapping, found by the bytes of their names. */
export class Members {
  readonly object: ObjectField
  readonly dynamic: Dynamic
  /** Stands before the first member. */
  readonly start: Member = { name: Buffer.alloc(0), text: '', targets: undefined, inner: undefined, next: undefined, seenIn: 0 }
  readonly #byName = new Map<string, Member>()

  constructor(object: ObjectField, inherited: Dynamic) {
    this.object = object
    this.dynamic = object.dynamic ?? inherited
    this.#add(object, '')
  }
  /** Adds the members of inner objects, too: `{"a.b": 1}` is equivalent to `{"a": {"b": 1}}`. */
  #add(object: ObjectField, prefix: string): void {
    for (const [name, mapper] of object.properties) {
      const text = prefix + name
      if (!isUsual(text)) continue
      const isPlainObject = mapper.kind === 'object' && mapper.isEnabled && !mapper.isNested
      this.#byName.set(text, {
        name: Buffer.from(text),
        text,
        targets: mapper.kind === 'field' ? targetsOf(mapper) : undefined,
        inner: isPlainObject && prefix === '' ? new Members(mapper, this.dynamic) : undefined,
        next: undefined,
        seenIn: 0,
      })
      if (isPlainObject) this.#add(mapper, `${text}.`)
    }
  }
  find(name: string): Member | undefined {
    return this.#byName.get(name)
  }
}
/** Whether the name has no escapes. JavaScript moves numbers to the front, which changes the order of several values. */
const isUsual = (name: string): boolean => JSON.stringify(name) === `"${name}"` && !/^\d/.test(name)

function targetsOf(field: Field): Target[] | undefined {
  const isSpecial = ['alias', 'flattened', 'flat_object', 'completion', 'constant_keyword'].includes(field.type) || field.copyTo.length > 0
  const inner = [...field.fields.values()].map(targetsOf)
  if (isSpecial || inner.includes(undefined)) return undefined
  const isText = field.storage === 'text' && field.analyzer!.isStandard
  const isTerm = (field.type === 'keyword' || field.type === 'wildcard') && !field.normalize
  const bytesMax = isText ? 2 ** 30 : isTerm ? Math.min(field.params.ignore_above as number, 10_000) : -1
  return [{ field, bytesMax }, ...inner.flatMap((targets) => targets!)]
}

export class DocumentScanner {
  readonly #parser: ValueParser
  #bytes: Buffer = Buffer.alloc(0)
  #at = 0
  #end = 0
  #objects = 0
  /** Texts without their escapes. They are valid until the next document. */
  #unescaped = Buffer.allocUnsafe(1024)
  #unescapedSize = 0
  /** The last text. */
  #text: SourceBytes = { body: this.#bytes, start: 0, end: 0 }

  constructor(parser: ValueParser) {
    this.#parser = parser
  }

  /** False if the whole text has to be parsed. `into` is of no use then. */
  scan({ body, start, end }: SourceBytes, root: Members, into: ParsedDocument): boolean {
    this.#bytes = body
    this.#at = start
    this.#end = end
    this.#unescapedSize = 0
    if (this.#next() !== opening || !this.#object(root, into, 1)) return false
    this.#next()
    return this.#at === end
  }
  /** Skips blanks and returns the next byte. */
  #next(): number {
    const bytes = this.#bytes
    let byte = bytes[this.#at]
    while (byte <= 0x20 && this.#at < this.#end && (byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09))
      byte = bytes[++this.#at]
    return byte
  }

  /** Begins at the brace. */
  #object(members: Members, into: ParsedDocument, depth: number): boolean {
    const bytes = this.#bytes
    const number = ++this.#objects
    let previous = members.start
    this.#at++
    if (this.#next() === closing) {
      this.#at++
      return true
    }
    for (;;) {
      if (bytes[this.#at] !== quote) return false
      const from = this.#at + 1
      let member = previous.next
      let to = member === undefined ? 0 : from + member.name.length
      if (member === undefined || bytes[to] !== quote || !isAt(bytes, from, member.name)) {
        to = bytes.indexOf(quote, from)
        if (to === -1 || to > this.#end) return false
        const name = bytes.toString('utf8', from, to)
        member = members.find(name)
        if (member === undefined) {
          if (!isUsual(name) || name.includes('.')) return false
          this.#at = to + 1
          if (this.#next() !== colon) return false
          this.#at++
          this.#next()
          this.#other(members, name, into, depth)
        } else previous.next = member
      }
      if (member !== undefined) {
        // Of several members with the same name, the last one counts.
        if (member.seenIn === number) return false
        member.seenIn = number
        previous = member
        this.#at = to + 1
        if (this.#next() !== colon) return false
        this.#at++
        const first = this.#next()
        if (member.inner !== undefined && first === opening) {
          if (!this.#object(member.inner, into, depth + 1)) return false
        } else if (member.targets === undefined || !this.#value(member.targets, first, into)) this.#other(members, member.text, into, depth)
      }
      const after = this.#next()
      this.#at++
      if (after === closing) return true
      if (after !== comma) return false
      this.#next()
    }
  }

  /** False for a value of another kind. The position is still at its beginning then. */
  #value(targets: readonly Target[], first: number, into: ParsedDocument): boolean {
    if (first === quote) {
      if (!this.#readText()) return false
      const text = this.#text
      const size = text.end - text.start
      for (const { field, bytesMax } of targets)
        if (size <= bytesMax) {
          into.fields.push(field)
          into.values.push(text)
        } else this.#parser.put(field, text.body.toString('latin1', text.start, text.end), into)
      return true
    }
    if (first === minus || (first >= 0x30 && first <= 0x39)) {
      const number = this.#readNumber(first)
      if (number === undefined) return false
      for (const { field } of targets) this.#parser.put(field, number, into)
      return true
    }
    for (const { value, bytes } of literals)
      if (first === bytes[0] && isAt(this.#bytes, this.#at, bytes)) {
        // A field may define another value for null.
        if (value === null && targets.some(({ field }) => field.params.null_value !== undefined)) return false
        this.#at += bytes.length
        if (value !== null) for (const { field } of targets) this.#parser.put(field, value, into)
        return true
      }
    return false
  }
  #readText(): boolean {
    const bytes = this.#bytes
    const end = this.#end
    const start = this.#at + 1
    let at = start
    while (at < end && isPlain[bytes[at]] === 1) at++
    if (at >= end) return false
    if (bytes[at] === backslash) return this.#readEscaped(start, at)
    if (bytes[at] !== quote) return false
    this.#text = { body: bytes, start, end: at }
    this.#at = at + 1
    return true
  }
  #readEscaped(start: number, escape: number): boolean {
    const bytes = this.#bytes
    const end = this.#end
    const begin = this.#unescapedSize
    if (begin + end - start > this.#unescaped.length) this.#unescaped = Buffer.allocUnsafe((begin + end - start) * 2)
    const into = this.#unescaped
    let size = begin
    for (let at = start; at < escape; at++) into[size++] = bytes[at]
    for (let at = escape; at < end; at++) {
      let byte = bytes[at]
      if (byte === quote) {
        this.#text = { body: into, start: begin, end: size }
        this.#unescapedSize = size
        this.#at = at + 1
        return true
      }
      if (byte === backslash) {
        byte = escapes[bytes[++at]]
        if (byte === 0) return false
      } else if (isPlain[byte] === 0) return false
      into[size++] = byte
    }
    return false
  }
  /** Undefined for a fraction, an exponent and a large number. */
  #readNumber(first: number): number | undefined {
    const bytes = this.#bytes
    const start = first === minus ? this.#at + 1 : this.#at
    let at = start
    let value = 0
    for (let digit = bytes[at] - 0x30; digit >= 0 && digit <= 9 && at < this.#end; digit = bytes[++at] - 0x30) value = value * 10 + digit
    const next = bytes[at]
    const digits = at - start
    if (digits === 0 || digits > exactDigits || (digits > 1 && bytes[start] === 0x30)) return undefined
    if (next === 0x2e || next === 0x65 || next === 0x45) return undefined
    this.#at = at
    return first === minus ? -value : value
  }

  /** Parses the next value as JSON. */
  #other(members: Members, name: string, into: ParsedDocument, depth: number): void {
    const from = this.#at
    this.#skip()
    const value: unknown = JSON.parse(this.#bytes.toString('utf8', from, this.#at))
    this.#parser.member(members.object, name, value, into, members.dynamic, depth)
  }
  /** Finds the end of a value without checking it. */
  #skip(): void {
    const bytes = this.#bytes
    let depth = 0
    for (; this.#at < this.#end; this.#at++) {
      const byte = bytes[this.#at]
      if (byte === quote) {
        for (this.#at++; this.#at < this.#end && bytes[this.#at] !== quote; this.#at++) if (bytes[this.#at] === backslash) this.#at++
      } else if (byte === opening || byte === 0x5b) depth++
      else if (byte === closing || byte === 0x5d) {
        if (depth === 0) return
        depth--
      } else if (byte === comma && depth === 0) return
    }
  }
}
function isAt(bytes: Buffer, from: number, name: Buffer): boolean {
  for (let at = 0; at < name.length; at++) if (bytes[from + at] !== name[at]) return false
  return true
}
