/** Reads JSON as Go does: text after the first value is ignored, and errors have Go's messages. */
import { depthMax, readJson } from '../../text/json.ts'
import type { Value } from './value.ts'

type Decoded = { readonly value: Value; readonly end: number } | { readonly mistake: string }

/** Reads the first value of a text. `end` is the position behind it. */
export function decodeJson(text: string): Decoded {
  try {
    return { value: readJson(text) as Value, end: text.length }
  } catch {
    const scanner = new Scanner(text)
    try {
      const end = scanner.value(scanner.blanks(0), 0)
      return { value: readJson(text.slice(0, end)) as Value, end }
    } catch (error) {
      return { mistake: error instanceof Mistake ? error.message : 'invalid JSON' }
    }
  }
}

class Mistake extends Error {}
const numberToken = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y

/** Finds the end of a value, or returns the message of Go's decoder for the first wrong character. */
class Scanner {
  readonly #text: string
  constructor(text: string) {
    this.#text = text
  }
  blanks(from: number): number {
    let at = from
    while (/[ \t\r\n]/.test(this.#text.charAt(at))) at++
    if (from === 0 && at === this.#text.length) throw new Mistake('EOF')
    return at
  }
  value(at: number, depth: number): number {
    const first = this.#text.charAt(at)
    if (first === '{') return this.#members(at, '}', depth + 1)
    if (first === '[') return this.#members(at, ']', depth + 1)
    if (first === '"') return this.#string(at)
    const word = { t: 'true', f: 'false', n: 'null' }[first]
    if (word !== undefined) {
      for (let index = 1; index < word.length; index++)
        if (this.#text.charAt(at + index) !== word[index]) this.#wrong(at + index, `in literal ${word} (expecting '${word[index]}')`)
      return at + word.length
    }
    numberToken.lastIndex = at
    if (numberToken.test(this.#text)) return numberToken.lastIndex
    return this.#wrong(first === '-' ? at + 1 : at, first === '-' ? 'in numeric literal' : 'looking for beginning of value')
  }
  #members(open: number, close: '}' | ']', depth: number): number {
    if (depth > depthMax) this.#wrong(open, 'exceeded max depth')
    let at = this.blanks(open + 1)
    if (this.#text.charAt(at) === close) return at + 1
    for (;;) {
      if (close === '}') {
        if (this.#text.charAt(at) !== '"') this.#wrong(at, 'looking for beginning of object key string')
        at = this.blanks(this.#string(at))
        if (this.#text.charAt(at) !== ':') this.#wrong(at, 'after object key')
        at = this.blanks(at + 1)
      }
      at = this.blanks(this.value(at, depth))
      const sign = this.#text.charAt(at)
      if (sign === close) return at + 1
      if (sign !== ',') this.#wrong(at, close === '}' ? 'after object key:value pair' : 'after array element')
      at = this.blanks(at + 1)
    }
  }
  #string(open: number): number {
    for (let at = open + 1; ; at++) {
      const sign = this.#text.charAt(at)
      if (sign === '"') return at + 1
      if (sign === '\\') {
        at++
        if (!/["\\/bfnrtu]/.test(this.#text.charAt(at))) this.#wrong(at, 'in string escape code')
      } else if (sign < ' ') this.#wrong(at, 'in string literal')
    }
  }
  #wrong(at: number, where: string): never {
    if (at >= this.#text.length) throw new Mistake('unexpected EOF')
    const sign = String.fromCodePoint(this.#text.codePointAt(at)!)
    const shown = sign === "'" ? `'\\''` : sign === '"' ? `'"'` : `'${JSON.stringify(sign).slice(1, -1)}'`
    throw new Mistake(`invalid character ${shown} ${where}`)
  }
}
