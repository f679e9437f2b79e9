/** Collects the values of one field while a segment is built, and sorts them at the end. */
import { asciiWords } from '../analysis/ascii-words.ts'
import { wordLengthMax, type StandardTokenizer } from '../analysis/standard-tokenizer.ts'
import type { Token } from '../analysis/token.ts'
import type { Field, FieldValue, Pair } from '../mapping/field.ts'
import { FloatList, IntList, VarintList } from './int-list.ts'
import { lengthCode, type NumbersPart, type Part, type TermsPart, type TextPart } from './parts.ts'
import type { SourceBytes } from '../body/source-bytes.ts'
import { hashFactor, hashOf, hashStart, TermTable } from './term-table.ts'

export interface FieldWriter {
  /** Bytes are an ASCII text for a field with terms, or for a text field with the standard analyzer. Other text is tokens. */
  add(document: number, value: FieldValue | SourceBytes | Token[]): void
  finish(documentCount: number): Part
}

const lowerCase = Uint8Array.from({ length: 128 }, (_, code) => (code >= 0x41 && code <= 0x5a ? code + 0x20 : code))

export class TextWriter implements FieldWriter {
  readonly #field: Field
  readonly #tokenizer: StandardTokenizer
  readonly #table = new TermTable()
  /** The words of all documents in order: for each its term, and its position in the document. */
  readonly #terms = new IntList(1024)
  readonly #positions = new IntList(1024)
  /** By document: the number of its words, or −1 without the field. */
  readonly #lengths = new IntList()
  #document = -1
  #position = 0
  #text = ''
  readonly #word = (start: number, end: number): void => this.#push(this.#text.slice(start, end).toLowerCase(), this.#position++)
  readonly #places = new IntList()
  readonly #lower = Buffer.allocUnsafe(wordLengthMax)

  constructor(field: Field, tokenizer: StandardTokenizer) {
    this.#field = field
    this.#tokenizer = tokenizer
  }

  #push(term: string, position: number): void {
    this.#terms.push(this.#table.addText(term))
    this.#positions.push(position)
  }
  add(document: number, value: FieldValue | SourceBytes | Token[]): void {
    const analyzer = this.#field.analyzer!
    if (document === this.#document) {
      const gap = Number(this.#field.params.position_increment_gap ?? -1)
      if (this.#position > 0) this.#position += gap < 0 ? analyzer.positionGap : gap
    } else {
      this.#document = document
      this.#position = 0
      while (this.#lengths.size < document) this.#lengths.push(-1)
      this.#lengths.push(0)
    }
    const before = this.#terms.size
    if (typeof value === 'object' && 'body' in value) this.#addBytes(value)
    else if (!Array.isArray(value)) {
      this.#text = String(value)
      this.#tokenizer.each(this.#text, this.#word)
    } else {
      const start = this.#position
      for (const token of value) {
        this.#push(token.term, start + token.position)
        this.#position = start + token.position + 1
      }
    }
    this.#lengths.items[document] += this.#terms.size - before
  }
  #addBytes({ body, start, end }: SourceBytes): void {
    const places = this.#places
    const lower = this.#lower
    places.size = 0
    asciiWords(body, start, end, places)
    for (let place = 0; place < places.size; place += 2) {
      const to = places.items[place + 1]
      let hash = hashStart
      let size = 0
      for (let at = places.items[place]; at < to; at++) {
        const byte = lowerCase[body[at]]
        lower[size++] = byte
        hash = Math.imul(hash ^ byte, hashFactor)
      }
      this.#terms.push(this.#table.add(lower, 0, size, hash))
      this.#positions.push(this.#position++)
    }
  }

  finish(documentCount: number): TextPart {
    const { terms, ranks } = this.#table.sorted()
    const { size, items } = this.#terms
    const lengths = this.#lengths.items
    const ownPositions = this.#positions.items
    const starts = new Uint32Array(terms.count + 1)
    for (let at = 0; at < size; at++) starts[ranks[items[at]] + 1]++
    for (let term = 0; term < terms.count; term++) starts[term + 1] += starts[term]
    // Words arrived in the order of documents. This sort keeps that order for each term.
    const next = starts.slice()
    const documentOf = new Int32Array(size)
    const positionOf = new Int32Array(size)
    for (let document = 0, at = 0; document < this.#lengths.size; document++)
      for (let left = lengths[document]; left > 0; left--, at++) {
        const to = next[ranks[items[at]]]++
        documentOf[to] = document
        positionOf[to] = ownPositions[at]
      }

    const counts = new Uint32Array(terms.count)
    const documentStarts = new Uint32Array(terms.count + 1)
    const positionStarts = new Uint32Array(terms.count + 1)
    const documents = new VarintList()
    const positions = new VarintList()
    for (let term = 0; term < terms.count; term++) {
      let last = -1
      for (let at = starts[term]; at < starts[term + 1];) {
        const document = documentOf[at]
        let frequency = 0
        let position = 0
        for (; at < starts[term + 1] && documentOf[at] === document; at++) {
          positions.push(positionOf[at] - position)
          position = positionOf[at]
          frequency++
        }
        documents.push((document - last - 1) * 2 + (frequency === 1 ? 1 : 0))
        if (frequency > 1) documents.push(frequency)
        last = document
        counts[term]++
      }
      documentStarts[term + 1] = documents.size
      positionStarts[term + 1] = positions.size
    }
    const norms = new Uint8Array(documentCount)
    let withField = 0
    let lengthSum = 0
    for (let document = 0; document < this.#lengths.size; document++) {
      const length = this.#lengths.items[document]
      if (length < 0) continue
      norms[document] = Math.min(254, lengthCode(length)) + 1
      lengthSum += length
      if (length > 0) withField++
    }
    return {
      kind: 'text',
      terms,
      counts,
      documentStarts,
      documents: documents.items.slice(0, documents.size),
      positionStarts,
      positions: positions.items.slice(0, positions.size),
      norms,
      documentCount: withField,
      lengthSum,
    }
  }
}

export class TermsWriter implements FieldWriter {
  readonly #table = new TermTable()
  readonly #documents = new IntList()
  readonly #values = new IntList()
  #isMulti = false

  add(document: number, value: FieldValue | SourceBytes): void {
    let id: number
    if (typeof value === 'string') id = this.#table.addText(value)
    else {
      const { body, start, end } = value as SourceBytes
      id = this.#table.add(body, start, end, hashOf(body, start, end))
    }
    const last = this.#documents.size - 1
    if (last >= 0 && this.#documents.items[last] === document) this.#isMulti = true
    this.#documents.push(document)
    this.#values.push(id)
  }
  finish(documentCount: number): TermsPart {
    const { terms, ranks } = this.#table.sorted()
    const counts = new Uint32Array(terms.count)
    const size = this.#documents.size
    if (!this.#isMulti) {
      const ordinals = new Int32Array(documentCount).fill(-1)
      for (let at = 0; at < size; at++) {
        const ordinal = ranks[this.#values.items[at]]
        ordinals[this.#documents.items[at]] = ordinal
        counts[ordinal]++
      }
      return { kind: 'terms', terms, counts, ordinals, starts: undefined, documentCount: size }
    }
    const starts = new Uint32Array(documentCount + 1)
    const ordinals = new IntList(size)
    let withField = 0
    let document = 0
    for (let at = 0; at < size;) {
      const current = this.#documents.items[at]
      while (document <= current) starts[document++] = ordinals.size
      const own: number[] = []
      for (; at < size && this.#documents.items[at] === current; at++) own.push(ranks[this.#values.items[at]])
      // The distinct values of a document, in order.
      own.sort((a, b) => a - b)
      for (let index = 0; index < own.length; index++) {
        if (index > 0 && own[index] === own[index - 1]) continue
        ordinals.push(own[index])
        counts[own[index]]++
      }
      withField++
    }
    while (document <= documentCount) starts[document++] = ordinals.size
    return { kind: 'terms', terms, counts, ordinals: ordinals.items.slice(0, ordinals.size), starts, documentCount: withField }
  }
}

export class NumbersWriter implements FieldWriter {
  readonly #documents = new IntList()
  readonly #values = new FloatList()
  #lows: FloatList | undefined
  #isMulti = false

  add(document: number, value: number | Pair): void {
    const last = this.#documents.size - 1
    if (last >= 0 && this.#documents.items[last] === document) this.#isMulti = true
    this.#documents.push(document)
    if (typeof value === 'object') {
      if (!this.#lows) {
        this.#lows = new FloatList()
        while (this.#lows.size < this.#values.size) this.#lows.push(0)
      }
      this.#lows.push(value.low)
      this.#values.push(value.high)
    } else {
      this.#lows?.push(0)
      this.#values.push(value)
    }
  }
  finish(documentCount: number): NumbersPart {
    const size = this.#documents.size
    const lows = this.#lows?.items
    if (!this.#isMulti) {
      const values = new Float64Array(documentCount).fill(NaN)
      const ownLows = lows && new Float64Array(documentCount)
      for (let at = 0; at < size; at++) {
        values[this.#documents.items[at]] = this.#values.items[at]
        if (ownLows) ownLows[this.#documents.items[at]] = lows![at]
      }
      return { kind: 'numbers', values, starts: undefined, lows: ownLows, documentCount: size }
    }
    const starts = new Uint32Array(documentCount + 1)
    const values = new Float64Array(size)
    const ownLows = lows && new Float64Array(size)
    let withField = 0
    let document = 0
    for (let at = 0; at < size;) {
      const current = this.#documents.items[at]
      while (document <= current) starts[document++] = at
      const own: number[] = []
      const begin = at
      for (; at < size && this.#documents.items[at] === current; at++) own.push(at)
      own.sort((a, b) => this.#values.items[a] - this.#values.items[b] || (lows ? lows[a] - lows[b] : 0))
      for (const [index, from] of own.entries()) {
        values[begin + index] = this.#values.items[from]
        if (ownLows) ownLows[begin + index] = lows![from]
      }
      withField++
    }
    while (document <= documentCount) starts[document++] = size
    return { kind: 'numbers', values, starts, lows: ownLows, documentCount: withField }
  }
}
