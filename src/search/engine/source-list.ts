/** The sources of a segment, without an object for each. */
import type { SourceBytes } from '../body/source-bytes.ts'
import { IntList } from './int-list.ts'

export class SourceList {
  readonly #bodies: Buffer[] = []
  /** For each document: the number of its request body, and its beginning and end there. */
  readonly #places = new IntList(1024)

  push({ body, start, end }: SourceBytes): void {
    if (this.#bodies.at(-1) !== body) this.#bodies.push(body)
    this.#places.push(this.#bodies.length - 1)
    this.#places.push(start)
    this.#places.push(end)
  }
  get(ordinal: number): SourceBytes {
    const { items } = this.#places
    return { body: this.#bodies[items[ordinal * 3]], start: items[ordinal * 3 + 1], end: items[ordinal * 3 + 2] }
  }
}
