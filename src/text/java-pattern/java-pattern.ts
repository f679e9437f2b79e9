/** A pattern in Java's syntax that matches and replaces as in Java. What cannot be done the same way throws a JavaPatternError. */
import { invalid, JavaPatternError, quoted, unsupported } from './pattern-text.ts'
import { Translation, type JavaPatternOptions } from './translation.ts'

export { JavaPatternError, quoted }

export class JavaPattern {
  readonly #translation: Translation
  readonly #whole: RegExp

  constructor(source: string, options: JavaPatternOptions = {}) {
    this.#translation = new Translation(source, options)
    try {
      this.#whole = new RegExp(`^(?:${this.#translation.source})$`, 'u')
    } catch (error) {
      throw unsupported(`a pattern of this size (${(error as Error).message.split(': ').at(-1)})`)
    }
  }

  get groupCount(): number {
    return this.#translation.groupCount
  }

  /** Whether the whole text matches. */
  matches(text: string): boolean {
    return this.#whole.test(text)
  }

  /** A global expression that finds the same matches as `Matcher.find`. Its groups have other numbers: read them with `group`. */
  finder(): RegExp {
    const { source, doubtfulEnd } = this.#translation
    if (doubtfulEnd !== undefined) throw unsupported(doubtfulEnd)
    return new RegExp(source, 'gu')
  }

  /** Reads a group from a match of `finder`. A group that took no part is ''. */
  group(group: number | string): (match: RegExpMatchArray) => string {
    const number = typeof group === 'number' ? group : this.#translation.groupsByName.get(group)
    if (number === undefined || number > this.groupCount) throw invalid(`the pattern has no group ${group}`)
    this.#translation.checkGroup(number)
    const name = `g${number}`
    return number === 0 ? (match) => match[0] : (match) => match.groups![name] ?? ''
  }

  /**
   * `Matcher.replaceAll`, or `replaceFirst`: `$1` and `${name}` stand for groups, and a backslash protects the next character.
   * `keepsUnknownNumbers`: a `$7` without such a group is text.
   */
  replacer(replacement: string, { firstOnly = false, keepsUnknownNumbers = false } = {}): (text: string) => string {
    const finder = this.finder()
    const parts: ((match: RegExpMatchArray) => string)[] = []
    for (const [all, text, name, digits] of replacement.matchAll(/(?:\\|(?![\\$]))(.[^\\$]*)|\$\{([A-Za-z][A-Za-z\d]*)\}|\$(\d+)|./gs)) {
      if (text !== undefined) parts.push(() => text)
      else if (name !== undefined) parts.push(this.group(name))
      else if (digits === undefined)
        throw invalid(
          all === '$' ? 'a $ in the replacement needs a number or {name} behind it, or a \\ before it' : 'the replacement ends with \\',
        )
      else if (keepsUnknownNumbers && Number(digits[0]) > this.groupCount) parts.push(() => all)
      else {
        // The number has as many digits as make a group that exists.
        let length = 1
        while (length < digits.length && Number(digits.slice(0, length + 1)) <= this.groupCount) length++
        parts.push(this.group(Number(digits.slice(0, length))), () => digits.slice(length))
      }
    }
    return (text) => {
      let [replaced, at] = ['', 0]
      for (const match of text.matchAll(finder)) {
        replaced += text.slice(at, match.index)
        for (const part of parts) replaced += part(match)
        at = match.index + match[0].length
        if (firstOnly) break
      }
      return replaced + text.slice(at)
    }
  }
}
