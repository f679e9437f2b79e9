/** Numbers for the terms of a field that are the same in all segments, so that aggregations read the text of a term only once. */
import type { Segment } from './segment.ts'
import type { Terms } from './terms.ts'

const fieldsMax = 16
/** For each field. */
const bytesMax = 5_000_000
/** For a string in a list and in a map, besides its characters. */
const bytesOfTerm = 60

type Numbers = Uint16Array | Int32Array

export class FieldNumbers {
  /** By number. */
  readonly texts: string[] = []
  /** No further segment is numbered. */
  isFull = false
  /** Distinguishes the numbers of this object from those of an earlier one, which segments may still keep. */
  readonly #generation: number
  readonly #numbers = new Map<string, number>()
  #bytes = 0

  constructor(generation: number) {
    this.#generation = generation
  }
  /** The number of each ordinal of a segment, or undefined if all terms together are too large to remember. */
  of(segment: Segment, path: string): Numbers | undefined {
    return segment.kept(`${path}\0numbers ${this.#generation}`, () => {
      const terms = this.isFull ? undefined : segment.passingTerms(path)
      const value = terms && this.#numbersOf(terms)
      return { size: value?.byteLength ?? 0, value }
    })
  }
  #numbersOf(terms: Terms): Numbers | undefined {
    if (terms.count * bytesOfTerm > bytesMax) return undefined
    const numbers = new Int32Array(terms.count)
    for (let ordinal = 0; ordinal < terms.count; ordinal++) {
      const text = terms.get(ordinal)
      let number = this.#numbers.get(text)
      if (number === undefined) {
        this.#bytes += bytesOfTerm + text.length
        this.isFull = this.#bytes > bytesMax
        if (this.isFull) return undefined
        number = this.texts.push(text) - 1
        this.#numbers.set(text, number)
      }
      numbers[ordinal] = number
    }
    return this.texts.length <= 2 ** 16 ? new Uint16Array(numbers) : numbers
  }
}

export class TermNumbers {
  /** In the order of their last use. */
  readonly #fields = new Map<string, FieldNumbers>()
  #generation = 0

  field(path: string): FieldNumbers {
    let field = this.#fields.get(path)
    // The terms of deleted segments stay until the table is full. Then the numbers begin again.
    if (!field || field.isFull) field = new FieldNumbers(++this.#generation)
    this.#fields.delete(path)
    this.#fields.set(path, field)
    if (this.#fields.size > fieldsMax) this.#fields.delete(this.#fields.keys().next().value!)
    return field
  }
}
