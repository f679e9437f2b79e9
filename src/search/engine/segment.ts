/** An immutable group of documents with all data that searches need. */
import { versionOf, type Version } from './version.ts'
import { hasBit, newBits, nextBit, setBit, type Bits } from './bits.ts'
import type { NumbersPart, Part, TermsPart, TextPart } from './parts.ts'
import { Postings } from './postings.ts'
import type { SourceBytes } from '../body/source-bytes.ts'
import { prefixRange, type ByteTerms, type Terms } from './terms.ts'
import { TermsWriter } from './field-writers.ts'

/** The engine's own fields of each document, by ordinal. Nested documents have the id of their root. */
export interface DocumentFacts {
  id(ordinal: number): string
  /** The nearest doubles. `versionAt` is exact. */
  readonly versions: Float64Array
  /** Undefined if all versions are doubles. */
  readonly versionRests: Int32Array | undefined
  readonly seqNos: Float64Array
  routing(ordinal: number): string | undefined
  /** The size of all sources. */
  readonly sourceSize: number
  source(ordinal: number): string
  /** Only while the segment is in memory. */
  sourceBytes?(ordinal: number): SourceBytes
  /** The ids of all documents, likewise. */
  idBytes?(): ByteTerms
  /** For root documents, not for nested ones. */
  ordinalOf(id: string): number | undefined
}

export const versionAt = (facts: DocumentFacts, ordinal: number): Version =>
  versionOf(facts.versions[ordinal], facts.versionRests?.[ordinal])

/** By the path of the field. */
interface Parts {
  get(path: string): Part | undefined
  keys(): Iterable<string>
  /** The values or ordinals of a field with one for each document, if that is less work than reading the part. */
  column?(path: string): Float64Array | Int32Array | undefined
  /** Terms for a single pass, likewise. */
  passingTerms?(path: string): Terms | undefined
  /** Keeps a value while there is memory for it. */
  kept?<T>(key: string, make: () => { size: number; value: T }): T
}

/** The lowest and the highest value of a field. */
interface Bounds {
  readonly min: number
  readonly max: number
  /** Whether there are documents without a value. */
  readonly lacksSome: boolean
}

export class Segment {
  /** All documents, including nested ones. */
  readonly size: number
  readonly facts: DocumentFacts
  /** Root documents. Undefined if there are no nested ones. */
  readonly roots: Bits | undefined
  readonly #parts: Parts
  /** The words of text fields by document. */
  fieldDataBytes = 0
  readonly #derived = new Map<string, Part | undefined>()
  readonly #bounds = new Map<string, Bounds | undefined>()
  readonly #kept = new Map<string, unknown>()

  constructor(parts: { size: number; facts: DocumentFacts; roots: Bits | undefined; fields: Parts }) {
    this.size = parts.size
    this.facts = parts.facts
    this.roots = parts.roots
    this.#parts = parts.fields
  }

  part(path: string): Part | undefined {
    const part = this.#parts.get(path)
    if (part !== undefined) return part
    if (path === '_id') return this.kept('ids as terms', () => this.#idTerms())
    if (path === '_seq_no' || path === '_version' || (path.includes('\0') && !path.endsWith('\0'))) {
      if (!this.#derived.has(path)) this.#derived.set(path, this.#derive(path))
      return this.#derived.get(path)
    }
    return undefined
  }
  terms(path: string): TermsPart | undefined {
    const part = this.part(path)
    if (part?.kind !== 'text') return part?.kind === 'terms' ? part : undefined
    const key = `${path}\0words`
    if (!this.#derived.has(key)) {
      const words = wordsOf(part, this.size)
      this.fieldDataBytes += words.ordinals.byteLength + words.starts!.byteLength
      this.#derived.set(key, words)
    }
    return this.#derived.get(key) as TermsPart
  }
  numbers(path: string): NumbersPart | undefined {
    const part = this.part(path)
    return part?.kind === 'numbers' ? part : undefined
  }
  /**
   * The number of each document, or NaN. Undefined if the field has several for a document, or some that a double cannot represent. The
   * array is only valid until the next column is read: most searches need it once, for a pass over all documents.
   */
  numberColumn(path: string): Float64Array | undefined {
    const column = this.#parts.column?.(path)
    if (column) return column instanceof Float64Array ? column : undefined
    const part = this.numbers(path)
    return part && !part.starts && !part.lows ? part.values : undefined
  }
  /** The ordinal of each document's term, or −1, likewise. */
  ordinalColumn(path: string): Int32Array | undefined {
    const column = this.#parts.column?.(path)
    if (column) return column instanceof Int32Array ? column : undefined
    const part = this.terms(path)
    return part && !part.starts ? part.ordinals : undefined
  }
  /** The terms of a field, for one pass. They are valid as long as a column. */
  passingTerms(path: string): Terms | undefined {
    return this.#parts.passingTerms?.(path) ?? this.terms(path)?.terms
  }
  /** The bounds of a field with a number column. */
  bounds(path: string): Bounds | undefined {
    if (!this.#bounds.has(path)) this.#bounds.set(path, boundsOf(this.numberColumn(path)))
    return this.#bounds.get(path)
  }
  /** Keeps what was computed from the segment, as long as there is memory. */
  kept<T>(key: string, make: () => { size: number; value: T }): T {
    if (this.#parts.kept) return this.#parts.kept(key, make)
    if (!this.#kept.has(key)) this.#kept.set(key, make().value)
    return this.#kept.get(key) as T
  }
  get paths(): Iterable<string> {
    return this.#parts.keys()
  }
  /** The root of a nested document. */
  rootOf(ordinal: number): number {
    return this.roots ? nextBit(this.roots, ordinal) : ordinal
  }

  #idTerms(): { size: number; value: TermsPart } {
    const writer = new TermsWriter()
    let size = 0
    for (let document = 0; document < this.size; document++) {
      const id = this.facts.id(document)
      writer.add(document, id)
      size += id.length + 3 * Int32Array.BYTES_PER_ELEMENT
    }
    return { size, value: writer.finish(this.size) }
  }
  #derive(path: string): Part | undefined {
    if (path === '_seq_no' || path === '_version') {
      const values = path === '_seq_no' ? this.facts.seqNos : this.facts.versions
      return { kind: 'numbers', values, starts: undefined, lows: undefined, documentCount: this.size }
    }
    const zero = path.indexOf('\0')
    const all = this.terms(path.slice(0, zero + 1))
    return all && valuesOfKey(all, `${path.slice(zero + 1)}\0`, this.size)
  }
}

function boundsOf(values: Float64Array | undefined): Bounds | undefined {
  if (!values) return undefined
  let min = Infinity
  let max = -Infinity
  let lacksSome = false
  for (let document = 0; document < values.length; document++) {
    const value = values[document]
    if (value < min) min = value
    if (value > max) max = value
    if (value !== value) lacksSome = true
  }
  return { min, max, lacksSome }
}

/** The words of each document, for text fields with `fielddata`. */
function wordsOf(part: TextPart, size: number): TermsPart {
  const starts = new Uint32Array(size + 1)
  const each = (take: (document: number, ordinal: number) => void): void => {
    for (let ordinal = 0; ordinal < part.terms.count; ordinal++)
      for (const postings = new Postings(part, ordinal); postings.step();) take(postings.document, ordinal)
  }
  each((document) => starts[document + 1]++)
  for (let document = 0; document < size; document++) starts[document + 1] += starts[document]
  const next = starts.slice()
  const ordinals = new Int32Array(starts[size])
  each((document, ordinal) => (ordinals[next[document]++] = ordinal))
  return { kind: 'terms', terms: part.terms, counts: part.counts, ordinals, starts, documentCount: part.documentCount }
}

/** One key of a flattened field, in the form of a field. */
function valuesOfKey(all: TermsPart, prefix: string, size: number): TermsPart | undefined {
  const [from, to] = prefixRange(all.terms, prefix)
  if (from === to) return undefined
  const terms: Terms = { count: to - from, get: (ordinal) => all.terms.get(from + ordinal).slice(prefix.length) }
  const starts = new Uint32Array(size + 1)
  const ordinals: number[] = []
  const present = newBits(size)
  let documentCount = 0
  for (let document = 0; document < size; document++) {
    starts[document] = ordinals.length
    const begin = all.starts ? all.starts[document] : document
    const end = all.starts ? all.starts[document + 1] : document + 1
    for (let at = begin; at < end; at++) {
      const ordinal = all.ordinals[at]
      if (ordinal < from || ordinal >= to) continue
      ordinals.push(ordinal - from)
      if (!hasBit(present, document)) documentCount++
      setBit(present, document)
    }
  }
  starts[size] = ordinals.length
  return { kind: 'terms', terms, counts: all.counts.subarray(from, to), ordinals: Int32Array.from(ordinals), starts, documentCount }
}
