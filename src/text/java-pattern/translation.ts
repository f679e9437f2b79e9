/**
 * Translates a pattern of `java.util.regex` to one of JavaScript with the flag u. Java's group N becomes the group with the name `gN`.
 *
 * The two engines differ in ways that no translation can bridge. JavaScript forgets a group at each turn of a repetition, skips a turn that
 * matches nothing, and matches a reference to a group that took no part. The translation notes where that can change a result.
 */
import { CharacterSets, sourceOf } from './character-sets.ts'
import { escapeSets } from './named-sets.ts'
import { codeOf, invalid, PatternText, unsupported } from './pattern-text.ts'

export interface JavaPatternOptions {
  /** The letters of `(?idmsuxU)`. */
  readonly flags?: string
  /** `\b` as since Java 19, where words consist of `\w`. Before, they consist of the letters and digits of all scripts. */
  readonly asciiWords?: boolean
}

interface Piece {
  readonly source: string
  /** `last`: it can match nothing, but tries everything else first. `early`: it may try that before a longer match. */
  readonly empty: 'never' | 'last' | 'early'
  /** Whether it matches nothing may depend on the place. */
  readonly isConditional?: boolean
}
const consuming = (source: string): Piece => ({ source, empty: 'never' })
const assertion = (source: string): Piece => ({ source: `(?:${source})`, empty: 'last', isConditional: source !== '' })
const anyIsConditional = (pieces: readonly Piece[]): boolean =>
  pieces.some(({ empty, isConditional }) => empty !== 'never' && isConditional)

const lineEnds = '\\n\\r\\x85\\u2028\\u2029'
/** No line ends or begins between \r and \n. */
const notInLineEnd = '(?!(?<=\\r)\\n)'
const turnCountMax = 2 ** 31 - 1

export class Translation {
  readonly source: string
  groupCount = 0
  readonly groupsByName = new Map<string, number>()
  /** Groups that may capture something else than in Java, with the construct that causes it. */
  readonly doubtfulGroups = new Map<number, string>()
  /** The construct because of which a match may end elsewhere than in Java. Whether a whole text matches is the same. */
  doubtfulEnd: string | undefined
  readonly #text: PatternText
  readonly #sets: CharacterSets
  readonly #asciiWords: boolean
  /** The groups that have captured on every way to the current place, in order. */
  readonly #captured: number[] = []
  readonly #referred = new Set<number>()
  /** Java does not undo their captures when it backtracks. */
  readonly #kept = new Set<number>()
  #atomicCount = 0
  #doubtfulEndCount = 0
  #isBehind = false

  constructor(source: string, { flags = '', asciiWords = false }: JavaPatternOptions) {
    this.#text = new PatternText(source, flags)
    this.#sets = new CharacterSets(this.#text)
    this.#asciiWords = asciiWords
    this.source = this.#alternatives().source
    if (this.#text.peek() !== '') throw invalid('a ) has no (')
    const captured = new Set(this.#captured)
    for (const group of this.#kept) if (!captured.has(group)) this.doubtfulGroups.set(group, 'in an optional lookahead or atomic group')
    for (const group of this.#referred) this.checkGroup(group)
  }

  checkGroup(group: number): void {
    const place = this.doubtfulGroups.get(group)
    if (place !== undefined) throw unsupported(`the use of group ${group}, which is ${place},`)
  }

  #alternatives(): Piece {
    const before = this.#captured.length
    const pieces = [this.#sequence()]
    while (this.#text.accept('|')) {
      this.#captured.length = before
      pieces.push(this.#sequence())
      this.#captured.length = before
    }
    const isEarly = pieces.slice(0, -1).some(({ empty }) => empty !== 'never')
    return {
      source: pieces.map(({ source }) => source).join('|'),
      empty: isEarly ? 'early' : pieces.at(-1)!.empty,
      isConditional: anyIsConditional(pieces),
    }
  }

  #sequence(): Piece {
    const pieces: Piece[] = []
    while (!['', '|', ')'].includes(this.#text.peek())) {
      const start = this.#mark()
      const atom = this.#atom()
      if (atom) pieces.push(this.#repeated(atom, start))
    }
    const has = (wanted: Piece['empty']): boolean => pieces.some(({ empty }) => empty === wanted)
    return {
      source: pieces.map(({ source }) => source).join(''),
      empty: has('never') ? 'never' : has('early') ? 'early' : 'last',
      isConditional: anyIsConditional(pieces),
    }
  }

  #mark(): Mark {
    return { groupCount: this.groupCount, capturedCount: this.#captured.length, doubtfulEndCount: this.#doubtfulEndCount }
  }
  #groupsSince({ groupCount }: Mark): number[] {
    return Array.from({ length: this.groupCount - groupCount }, (_, index) => groupCount + index + 1)
  }

  /** Undefined for `(?i)` and its like. */
  #atom(): Piece | undefined {
    const text = this.#text
    // Java repeats nothing here, as in the second braces of a{2}{3}.
    if (text.peek() === '{') return assertion('')
    const character = text.next()
    const isUnix = text.flags.has('d')
    switch (character) {
      case '(':
        return text.nested(() => this.#group())
      case '[':
        return consuming(sourceOf(this.#sets.brackets()))
      case '\\':
        return this.#escape()
      case '.':
        return consuming(text.flags.has('s') ? '[\\s\\S]' : `[^${isUnix ? '\\n' : lineEnds}]`)
      case '^':
        return assertion(!text.flags.has('m') ? '^' : isUnix ? '(?<![^\\n])(?!$)' : `(?<![^${lineEnds}])(?!$)${notInLineEnd}`)
      case '$':
        return !text.flags.has('m') ? this.#lastLineEnd() : assertion(isUnix ? '(?![^\\n])' : `(?![^${lineEnds}])${notInLineEnd}`)
      case '*':
      case '+':
      case '?':
        throw invalid(`there is nothing to repeat before a ${character}`)
      default:
        return consuming(sourceOf(this.#sets.range(codeOf(character))))
    }
  }
  #lastLineEnd(): Piece {
    return assertion(this.#text.flags.has('d') ? '(?=\\n?$)' : `(?=(?:\\r\\n|[${lineEnds}])?$)${notInLineEnd}`)
  }

  #escape(): Piece {
    const text = this.#text
    const other = text.take(/[GX]|b\{g\}/y)
    if (other) throw unsupported(`\\${other[0]}`)
    if (text.take(/A/y)) return assertion('^')
    if (text.take(/z/y)) return assertion('$')
    if (text.take(/Z/y)) return this.#lastLineEnd()
    if (text.take(/R/y)) return consuming(`(?:\\r\\n|[${escapeSets.v[0]}])`)
    const boundary = text.take(/[bB]/y)
    if (boundary) return this.#boundary(boundary[0] === 'b')
    const name = text.take(/k<([A-Za-z][A-Za-z\d]*)>/y)?.[1]
    if (name !== undefined) {
      if (!this.groupsByName.has(name)) throw invalid(`there is no group ${name} before \\k<${name}>`)
      return this.#reference(this.groupsByName.get(name)!)
    }
    let group = Number(text.take(/[1-9]/y)?.[0] ?? 0)
    if (group === 0) return consuming(sourceOf(this.#sets.escape() ?? this.#sets.range(text.escapedCode())))
    while (/\d/.test(text.peek()) && group * 10 + Number(text.peek()) <= this.groupCount) group = group * 10 + Number(text.next())
    return this.#reference(group)
  }
  #boundary(isBoundary: boolean): Piece {
    const isUnicode = this.#text.flags.has('U')
    const word = `[${isUnicode ? escapeSets.w[1] : this.#asciiWords ? '\\w' : '\\p{L}\\p{Nd}_'}]`
    // An accent belongs to the word of the letter before it.
    const part = isUnicode ? word : `${word}|\\p{Mn}(?<=[\\p{L}\\p{Nd}]\\p{Mn}+)`
    const [after, notAfter] = isBoundary ? ['!', '='] : ['=', '!']
    return assertion(`(?<=${part})(?${after}${part})|(?<!${part})(?${notAfter}${part})`)
  }
  #reference(group: number): Piece {
    if (this.#isBehind) throw invalid('a lookbehind cannot refer to a group')
    if (this.#text.flags.has('i')) throw unsupported('a reference to a group while case is ignored')
    if (!this.#captured.includes(group)) throw unsupported(`a reference to group ${group}, which may have captured nothing there,`)
    this.#referred.add(group)
    return { source: `\\k<g${group}>`, empty: 'last', isConditional: true }
  }

  #group(): Piece | undefined {
    const text = this.#text
    const { flags } = text
    const start = this.#mark()
    const wasBehind = this.#isBehind
    const isPlain = !text.accept('?')
    const name = isPlain ? undefined : text.take(/<([A-Za-z][A-Za-z\d]*)>/y)?.[1]
    const kind = isPlain || name !== undefined ? 'capture' : (text.take(/<?[=!]|>/y)?.[0] ?? this.#switchFlags())
    if (kind === ')') return undefined
    if (kind === 'capture') this.groupCount++
    if (name !== undefined && this.groupsByName.has(name)) throw invalid(`the group ${name} is defined twice`)
    if (name !== undefined) this.groupsByName.set(name, this.groupCount)
    this.#isBehind ||= kind.startsWith('<')
    const inner = this.#alternatives()
    if (!text.accept(')')) throw invalid('a ( is not closed')
    text.flags = flags
    this.#isBehind = wasBehind
    if (kind === ':') return { ...inner, source: `(?:${inner.source})` }
    if (kind === '>') return this.#atomic(inner, start)
    if (kind === 'capture') {
      this.#captured.push(start.groupCount + 1)
      return { ...inner, source: `(?<g${start.groupCount + 1}>${inner.source})` }
    }
    if (kind.endsWith('!')) this.#captured.length = start.capturedCount
    for (const group of this.#groupsSince(start))
      if (kind === '=') this.#kept.add(group)
      else this.doubtfulGroups.set(group, 'in a lookbehind or negative lookahead')
    return assertion(`(?${kind}${inner.source})`)
  }
  /** Reads `i-x)` or `i-x:`, and returns its last character. */
  #switchFlags(): string {
    const found = this.#text.take(/([idmsuxUc]*)(?:-([idmsuxUc]*))?([:)])/y)
    if (!found) throw invalid('(? is followed by an unknown flag or an invalid name')
    const [on, off] = [found[1], found[2] ?? ''].map((letters) => letters.replace('U', 'Uu'))
    if (on.includes('c')) throw unsupported('the flag c')
    this.#text.flags = new Set([...this.#text.flags, ...on].filter((letter) => !off.includes(letter)))
    return found[3]
  }
  /** A lookahead is never entered again, and the reference consumes what it found. */
  #atomic({ source, empty }: Piece, start: Mark): Piece {
    if (this.#isBehind) throw unsupported('an atomic group or possessive repetition in a lookbehind')
    if (this.#doubtfulEndCount > start.doubtfulEndCount) throw unsupported(`${this.doubtfulEnd} in an atomic group`)
    for (const group of this.#groupsSince(start)) this.#kept.add(group)
    const name = `a${++this.#atomicCount}`
    return { source: `(?:(?=(?<${name}>${source}))\\k<${name}>)`, empty: empty === 'never' ? 'never' : 'last', isConditional: true }
  }

  #repeated(atom: Piece, start: Mark): Piece {
    const turns = this.#turns()
    if (!turns) return atom
    const [min, max] = turns
    const isLazy = this.#text.accept('?')
    const isPossessive = !isLazy && this.#text.accept('+')
    // Java does not go back into a turn of a possessive repetition.
    const turn = isPossessive && min > 1 ? this.#atomic(atom, start) : atom
    const captured = new Set(this.#captured.slice(start.capturedCount))
    for (const group of max > 1 ? this.#groupsSince(start) : [])
      if (atom.empty !== 'never') this.doubtfulGroups.set(group, 'in a repetition that can match nothing')
      else if (!captured.has(group)) this.doubtfulGroups.set(group, 'optional inside a repetition')
    // Java ends a repetition at its first empty turn, also before the least number of turns.
    if (atom.empty !== 'never' && min > 1 && atom.isConditional)
      throw unsupported('a counted repetition of an anchor, lookaround or reference')
    if (atom.empty === 'early' && (max > min || min > 1)) {
      this.doubtfulEnd = 'a repetition of something that prefers to match nothing'
      this.#doubtfulEndCount++
    }
    if (min === 0) this.#captured.length = start.capturedCount
    const piece: Piece = {
      source: `${turn.source}{${min},${max === Infinity ? '' : max}}${isLazy ? '?' : ''}`,
      empty: min > 0 && atom.empty === 'never' ? 'never' : isLazy || atom.empty === 'early' ? 'early' : 'last',
      isConditional: min > 0 && atom.isConditional,
    }
    return isPossessive ? this.#atomic(piece, start) : piece
  }
  #turns(): readonly [min: number, max: number] | undefined {
    const text = this.#text
    if (text.accept('?')) return [0, 1]
    if (text.accept('*')) return [0, Infinity]
    if (text.accept('+')) return [1, Infinity]
    if (text.peek() !== '{') return undefined
    const found = text.take(text.flags.has('x') ? /\{(\d+)\s*(,\s*(\d*)\s*)?\}/y : /\{(\d+)(,(\d*))?\}/y)
    if (!found) throw invalid('a { does not begin a repetition such as {2} or {2,5}')
    const [min, max] = [Number(found[1]), found[2] === undefined ? Number(found[1]) : found[3] === '' ? Infinity : Number(found[3])]
    if (max < min || (max === Infinity ? min : max) > turnCountMax) throw invalid(`${found[0]} is not a valid number of repetitions`)
    return [min, max]
  }
}

/** The counters at the beginning of a piece. */
interface Mark {
  readonly groupCount: number
  readonly capturedCount: number
  readonly doubtfulEndCount: number
}
