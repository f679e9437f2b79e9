/** The sources of documents. They stay in the buffers of their requests, because many strings would slow down the garbage collector. */
import { IntList } from '../engine/int-list.ts'

export interface SourceBytes {
  readonly body: Buffer
  readonly start: number
  readonly end: number
}
export const wholeBytes = (body: Buffer): SourceBytes => ({ body, start: 0, end: body.length })
export const bytesOfText = (text: string): SourceBytes => wholeBytes(Buffer.from(text))
export const textOfBytes = ({ body, start, end }: SourceBytes): string => body.toString('utf8', start, end)

/** The sources of a segment, without an object for each. */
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
export const noSource: SourceBytes = { body: Buffer.alloc(0), start: 0, end: 0 }
