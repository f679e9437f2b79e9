/**
 * Translates what matches one character: a literal, `\w`, `\p{…}` and `[…]` with Java's nested sets and `&&`. Case is spelled out, because
 * JavaScript's flag i holds for the whole pattern and for all scripts, and Java's for a part of it and for ASCII.
 */
import { escapeSets, namedSet } from './named-sets.ts'
import { codeOf, invalid, unsupported, type PatternText } from './pattern-text.ts'

/** `content` goes between brackets. A set that cannot be written so is an expression that matches one character. */
type CharacterSet = { readonly content: string } | { readonly expression: string }

const any = '[\\s\\S]'
export const sourceOf = (set: CharacterSet): string => ('content' in set ? `[${set.content}]` : set.expression)
const negated = (set: CharacterSet): CharacterSet => ({
  expression: 'content' in set ? `[^${set.content}]` : `(?:(?!${set.expression})${any})`,
})
/** The lookahead leaves one way to match a character that is in several of the sets. */
function union(sets: readonly CharacterSet[]): CharacterSet {
  if (sets.length === 1) return sets[0]
  if (sets.every((set) => 'content' in set)) return { content: sets.map(({ content }) => content).join('') }
  return { expression: `(?:(?=${sets.map(sourceOf).join('|')})${any})` }
}
const intersection = (sets: readonly CharacterSet[]): CharacterSet =>
  sets.length === 1 ? sets[0] : { expression: `(?:${sets.map((set) => `(?=${sourceOf(set)})`).join('')}${any})` }

const literal = (code: number): string => `\\u{${code.toString(16)}}`

interface Cased {
  readonly code: number
  readonly upper: number
  readonly folded: number
}
/** Java maps one character to one. JavaScript's longer results mean that there is no such mapping, except for the dotted I. */
function casedOf(code: number): Cased {
  const single = (text: string, otherwise: number): number => ([...text].length === 1 ? codeOf(text) : otherwise)
  const upper = single(String.fromCodePoint(code).toUpperCase(), code)
  return { code, upper, folded: upper === 0x130 ? 0x69 : single(String.fromCodePoint(upper).toLowerCase(), upper) }
}
function casedBelow(end: number): Cased[] {
  const found: Cased[] = []
  for (let code = 0; code < end; code++) if (/\p{Changes_When_Casemapped}/u.test(String.fromCodePoint(code))) found.push(casedOf(code))
  return found
}

export class CharacterSets {
  readonly #text: PatternText
  #ascii: readonly Cased[] | undefined
  #unicode: readonly Cased[] | undefined

  constructor(text: PatternText) {
    this.#text = text
  }

  /** The characters from `first` to `last`, or one alone. */
  range(first: number, last?: number): CharacterSet {
    const content = last === undefined ? literal(first) : `${literal(first)}-${literal(last)}`
    const { flags } = this.#text
    if (!flags.has('i')) return { content }
    // No script beyond the first two planes has cases.
    const cased = flags.has('u') ? (this.#unicode ??= casedBelow(0x20000)) : (this.#ascii ??= casedBelow(0x80))
    const wanted = casedOf(first).folded
    const isAlone = last === undefined && !flags.has('u') && first >= 0x80
    const others = cased.filter(({ upper, folded }) =>
      last === undefined ? folded === wanted && !isAlone : (upper >= first && upper <= last) || (folded >= first && folded <= last),
    )
    return {
      content:
        content +
        others
          .filter(({ code }) => code < first || code > (last ?? first))
          .map(({ code }) => literal(code))
          .join(''),
    }
  }

  /** Behind a backslash. Undefined if the escape does not stand for a set. */
  escape(): CharacterSet | undefined {
    const found = this.#text.take(/([dswhvDSWHV])|([pP])(?:\{([^}]*)\}|([^{]))/uy)
    if (!found) return undefined
    const { flags } = this.#text
    const letter = found[1] ?? found[2]
    const set = { content: found[1] ? escapeSets[letter.toLowerCase()][flags.has('U') ? 1 : 0] : namedSet(found[3] ?? found[4], flags) }
    return letter === letter.toLowerCase() ? set : negated(set)
  }

  /** Behind a `[`. */
  brackets(): CharacterSet {
    const text = this.#text
    const isNegated = text.take(/\^/y) !== null
    const operands: CharacterSet[][] = [[]]
    // A `]` at the beginning is a character.
    while ((operands.length === 1 && operands[0].length === 0) || !text.accept(']')) {
      if (text.peek() === '') throw invalid('a [ is not closed')
      if (text.take(/&&/y)) operands.push([])
      else if (text.peek() === '&' && (operands.length > 1 || text.flags.has('x')))
        throw unsupported('a single & here, without a backslash,')
      else operands.at(-1)!.push(text.accept('[') ? text.nested(() => this.brackets()) : this.#item())
    }
    if (operands.some((sets) => sets.length === 0)) throw unsupported('&& without a set on both sides')
    const set = intersection(operands.map(union))
    return isNegated ? negated(set) : set
  }

  #item(): CharacterSet {
    const text = this.#text
    const character = text.next()
    // In a range, \v is the vertical tab.
    const isTab = character === '\\' && text.take(/v(?=-)/y) !== null
    const set = character === '\\' && !isTab ? this.escape() : undefined
    if (set) return set
    const first = isTab ? 11 : character === '\\' ? text.escapedCode() : codeOf(character)
    if (text.peek() !== '-' || !text.take(/-(?![[\]])/y)) return this.range(first)
    const end = text.next()
    if (end === '') throw invalid('a [ is not closed')
    const last = end !== '\\' ? codeOf(end) : text.take(/v/y) ? 11 : text.escapedCode()
    if (last < first) throw invalid('a range of characters ends before it begins')
    return this.range(first, last)
  }
}
