/** Reads the text of a Java pattern character by character, under the flags that are in force. */

/** `invalid`: Java refuses it, too. `unsupported`: Java accepts it, and JavaScript cannot match it the same way. */
export class JavaPatternError extends Error {
  override readonly name = 'JavaPatternError'
  readonly kind: 'invalid' | 'unsupported'
  constructor(kind: 'invalid' | 'unsupported', message: string) {
    super(message)
    this.kind = kind
  }
}
export const invalid = (reason: string): JavaPatternError => new JavaPatternError('invalid', reason)
export const unsupported = (what: string): JavaPatternError => new JavaPatternError('unsupported', `${what} is not supported`)

const lengthMax = 100_000
const depthMax = 200
const controls: Readonly<Record<string, number>> = { a: 7, t: 9, n: 10, f: 12, r: 13, e: 27 }

export const codeOf = (character: string): number => character.codePointAt(0)!
/** A character as both languages read it, inside and outside of a set. */
const escaped = (character: string): string => `\\x{${codeOf(character).toString(16)}}`
/** The text as a pattern that matches it literally. */
export const quoted = (text: string): string => text.replace(/[^A-Za-z]/gu, escaped)

export class PatternText {
  /** Java's letters: i, d, m, s, u, x and U. */
  flags: ReadonlySet<string>
  readonly #text: string
  #at = 0
  #depth = 0

  constructor(source: string, flags: string) {
    if (source.length > lengthMax) throw unsupported(`a pattern of more than ${lengthMax} characters`)
    this.#text = source.replace(/\\Q(.*?)(?:\\E|$)|\\./gs, (all, inner: string | undefined) => (inner === undefined ? all : quoted(inner)))
    this.flags = new Set(flags.includes('U') ? `${flags}u` : flags)
  }

  /** The next character, or '' at the end. With the flag x, white space and comments do not count. */
  peek(): string {
    while (this.flags.has('x') && this.take(this.flags.has('d') ? /[\t-\r ]+|#[^\n]*/y : /[\t-\r ]+|#[^\n\r\x85\u2028\u2029]*/y));
    return this.#at < this.#text.length ? String.fromCodePoint(this.#text.codePointAt(this.#at)!) : ''
  }
  next(): string {
    const character = this.peek()
    this.#at += character.length
    return character
  }
  accept(character: string): boolean {
    return this.peek() === character && this.next() !== ''
  }
  /** Reads what the sticky expression matches right here. */
  take(expression: RegExp): RegExpExecArray | null {
    expression.lastIndex = this.#at
    const found = expression.exec(this.#text)
    if (found) this.#at = expression.lastIndex
    return found
  }
  nested<T>(read: () => T): T {
    if (++this.#depth > depthMax) throw unsupported(`a pattern with more than ${depthMax} levels of brackets`)
    const result = read()
    this.#depth--
    return result
  }

  /** The character that an escape stands for, behind its backslash. */
  escapedCode(): number {
    const octal = this.take(/0([0-3][0-7]{2}|[0-7]{1,2})/y)
    if (octal) return Number.parseInt(octal[1], 8)
    const pair = this.take(/u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})/y)
    if (pair) return codeOf(String.fromCharCode(Number.parseInt(pair[1], 16), Number.parseInt(pair[2], 16)))
    const hex = this.take(/x([\da-fA-F]{2})|x\{([\da-fA-F]+)\}|u([\da-fA-F]{4})/y)
    if (hex) {
      const code = Number.parseInt(hex[1] ?? hex[2] ?? hex[3], 16)
      if (code > 0x10ffff) throw invalid(`\\${hex[0]} is too big for a character`)
      return code
    }
    const control = this.take(/c(.)/suy)
    if (control) return codeOf(control[1]) ^ 64
    if (this.take(/N\{/y)) throw unsupported('a character by its name (\\N{…})')
    const character = this.take(/./suy)?.[0]
    if (character === undefined) throw invalid('it ends with a backslash')
    if (!/[A-Za-z\d]/.test(character)) return codeOf(character)
    if (character in controls) return controls[character]
    throw invalid(`the escape \\${character} is unknown, incomplete or not allowed in this place`)
  }
}
