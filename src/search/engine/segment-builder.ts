/** Collects parsed documents and builds a segment from them. */
import { restOf, versionOf, type Version } from './version.ts'
import type { StandardTokenizer } from '../analysis/standard-tokenizer.ts'
import type { ParsedDocument } from '../mapping/parsed-document.ts'
import type { Field } from '../mapping/field.ts'
import { newBits, setBit, type Bits } from './bits.ts'
import { NumbersWriter, TermsWriter, TextWriter, type FieldWriter } from './field-writers.ts'
import { FloatList, IntList } from './int-list.ts'
import type { Part } from './parts.ts'
import { Segment } from './segment.ts'
import { noSource, textOfBytes, type SourceBytes } from '../body/source-bytes.ts'
import { SourceList } from './source-list.ts'
import { TermTable } from './term-table.ts'

export interface NewDocument {
  readonly id: string
  readonly version: Version
  readonly seqNo: number
  readonly routing: string | undefined
  readonly source: SourceBytes
  readonly parsed: ParsedDocument
  /** The position of the source in the log; 0 without a log. */
  readonly position: number
}

export class SegmentBuilder {
  readonly #tokenizer: StandardTokenizer
  readonly #bySlot: (FieldWriter | undefined)[] = []
  readonly #byPath = new Map<string, FieldWriter>()
  readonly #idTable = new TermTable()
  /** By document: the number of its id in the table. */
  readonly #ids = new IntList()
  /** By number: the newest document with this id, or −1 if it was deleted. */
  readonly #newest = new IntList()
  readonly #versions = new FloatList()
  /** By document, if it is not 0. */
  readonly #versionRests = new Map<number, number>()
  readonly #seqNos = new FloatList()
  readonly #routings = new Map<number, string>()
  readonly #sources = new SourceList()
  readonly #positions = new FloatList()
  readonly #nestedPaths = new TermsWriter()
  readonly #roots: number[] = []
  #hasNested = false
  /** An estimate of the memory for the documents. */
  sourceSize = 0

  constructor(tokenizer: StandardTokenizer) {
    this.#tokenizer = tokenizer
  }

  /** The positions of the sources in the log. */
  get positions(): Float64Array {
    return this.#positions.items.subarray(0, this.size)
  }
  get size(): number {
    return this.#ids.size
  }
  /** Returns the ordinal of the document. Its nested documents come before it. */
  add(document: NewDocument): number {
    const id = this.#idTable.addText(document.id)
    if (id === this.#newest.size) this.#newest.push(-1)
    this.#addParsed(document, document.parsed, id)
    const ordinal = this.size - 1
    this.#roots.push(ordinal)
    this.#newest.items[id] = ordinal
    this.sourceSize += document.source.end - document.source.start
    return ordinal
  }
  /** The newest document with this id. */
  ordinalOf(id: string): number | undefined {
    return newestOf(this.#idTable, this.#newest, id)
  }
  forget(id: string): void {
    this.#newest.items[this.#idTable.find(id)] = -1
  }
  version(ordinal: number): Version {
    return versionOf(this.#versions.items[ordinal], this.#versionRests.get(ordinal))
  }
  seqNo(ordinal: number): number {
    return this.#seqNos.items[ordinal]
  }
  source(ordinal: number): string {
    return textOfBytes(this.#sources.get(ordinal))
  }
  routing(ordinal: number): string | undefined {
    return this.#routings.get(ordinal)
  }

  #addParsed(document: NewDocument, parsed: ParsedDocument, id: number): void {
    for (const nested of parsed.nested) this.#addParsed(document, nested, id)
    const ordinal = this.size
    this.#ids.push(id)
    this.#versions.push(Number(document.version))
    if (restOf(document.version) !== 0) this.#versionRests.set(ordinal, restOf(document.version))
    this.#seqNos.push(document.seqNo)
    this.#sources.push(parsed.nestedPath === undefined ? document.source : noSource)
    this.#positions.push(parsed.nestedPath === undefined ? document.position : 0)
    if (document.routing !== undefined) this.#routings.set(ordinal, document.routing)
    if (parsed.nestedPath !== undefined) {
      this.#hasNested = true
      this.#nestedPaths.add(ordinal, parsed.nestedPath)
    }
    const { fields, values } = parsed
    for (let at = 0; at < fields.length; at++) this.#writer(fields[at]).add(ordinal, values[at])
  }
  #writer(field: Field): FieldWriter {
    const known = field.slot >= 0 ? this.#bySlot[field.slot] : this.#byPath.get(field.path)
    if (known) return known
    const writer =
      field.storage === 'text'
        ? new TextWriter(field, this.#tokenizer)
        : field.storage === 'terms'
          ? new TermsWriter()
          : new NumbersWriter()
    if (field.slot >= 0) this.#bySlot[field.slot] = writer
    this.#byPath.set(field.path, writer)
    return writer
  }

  finish(): Segment {
    const { size } = this
    const fields = new Map<string, Part>()
    for (const [path, writer] of this.#byPath) fields.set(path, writer.finish(size))
    let roots: Bits | undefined
    if (this.#hasNested) {
      roots = newBits(size)
      for (const ordinal of this.#roots) setBit(roots, ordinal)
      fields.set('_nested_path', this.#nestedPaths.finish(size))
    }
    if (this.#routings.size > 0) {
      const routings = new TermsWriter()
      for (const [ordinal, routing] of this.#routings) routings.add(ordinal, routing)
      fields.set('_routing', routings.finish(size))
    }
    const sources = this.#sources
    const table = this.#idTable
    const ids = this.#ids
    const newest = this.#newest
    const routings = this.#routings
    const rests = this.#versionRests
    return new Segment({
      size,
      roots,
      fields,
      facts: {
        id: (ordinal) => table.get(ids.items[ordinal]),
        idBytes: () => table.listed(ids.items.subarray(0, size)),
        versions: this.#versions.items.subarray(0, size),
        versionRests: rests.size === 0 ? undefined : Int32Array.from({ length: size }, (_, ordinal) => rests.get(ordinal) ?? 0),
        seqNos: this.#seqNos.items.subarray(0, size),
        routing: (ordinal) => routings.get(ordinal),
        sourceSize: this.sourceSize,
        source: (ordinal) => textOfBytes(sources.get(ordinal)),
        sourceBytes: (ordinal) => sources.get(ordinal),
        ordinalOf: (id) => newestOf(table, newest, id),
      },
    })
  }
}

function newestOf(table: TermTable, newest: IntList, id: string): number | undefined {
  const number = table.find(id)
  return number === -1 || newest.items[number] === -1 ? undefined : newest.items[number]
}
