/** The law of the log pipeline: every line that was written is one document, or is counted and named as dropped. */
import { Violation } from './violation.ts'

/** `tooLarge`: no batch can carry it. `unmappable`: the index refuses one of its fields. */
type LineKind = 'usual' | 'tooLarge' | 'unmappable'
/** The texts of the lines that have arrived somewhere. */
export interface Arrivals {
  /** For each search server. */
  readonly documents: readonly (readonly string[])[]
  readonly deadLetters: readonly string[]
}
const numberIn = (text: string): number => Number(/^line (\d+) /.exec(text)?.[1] ?? -1)
const listed = (numbers: readonly number[]): string => `${numbers.length} lines: ${numbers.slice(0, 20).join(' ')}`

export class LineLaws {
  readonly #kinds: LineKind[] = []
  /** The lines that a log line has named as dropped. */
  readonly #named = new Set<number>()

  get written(): number {
    return this.#kinds.length
  }
  get dropped(): number {
    return this.#named.size
  }
  /** Returns the number of the new line. */
  write(kind: LineKind): number {
    return this.#kinds.push(kind) - 1
  }
  namedAsDropped(text: string): void {
    this.#named.add(this.#droppable(text))
  }
  #droppable(text: string): number {
    const number = numberIn(text)
    if (this.#kinds[number] === undefined || this.#kinds[number] === 'usual')
      throw new Violation('only a line that cannot be stored is dropped', text.slice(0, 60))
    return number
  }
  /** The numbers of the lines that have not arrived yet. Throws if one has arrived that should not. */
  missing({ documents, deadLetters }: Arrivals): number[] {
    if (documents.filter((texts) => texts.length > 0).length > 1)
      throw new Violation('one cluster has all documents', documents.map((texts) => texts.length).join(' and '))
    const counts = this.#kinds.map(() => 0)
    for (const text of documents.flat()) {
      if (counts[numberIn(text)] === undefined) throw new Violation('every document is a line that was written', text.slice(0, 60))
      counts[numberIn(text)]++
    }
    const doubled = counts.flatMap((count, number) => (count > 1 ? [number] : []))
    if (doubled.length > 0) throw new Violation('no line is two documents', listed(doubled))
    const dead = new Set(deadLetters.map((text) => this.#droppable(text)))
    return counts.flatMap((count, number) => (count === 0 && !dead.has(number) && !this.#named.has(number) ? [number] : []))
  }
  complete(arrivals: Arrivals): void {
    const missing = this.missing(arrivals)
    if (missing.length > 0) throw new Violation('every line is a document, or is named as dropped', listed(missing))
  }
  /** A program at rest has counted as many dropped events as its log names, and waits for none. */
  counted(program: string, { dropped, waiting }: { dropped: number; waiting: number }, named: number): void {
    if (dropped !== named || waiting !== 0)
      throw new Violation(
        'a program counts what it drops',
        `${program} counts ${dropped} dropped and ${waiting} waiting, and names ${named}`,
      )
  }
}
