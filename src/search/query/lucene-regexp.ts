/**
 * Lucene's regular expressions, matched by derivatives: after each character, the rest of the text must match the derivative of the
 * expression. The time is linear in the length of the text, and the number of derivatives is limited.
 */
import { Glob, oneOf } from '../../text/glob.ts'
import { illegalArgument } from '../body/errors.ts'
import { Expressions, type Expression, type Ranges } from './expressions.ts'

const maxLength = 1000
/** Only for the words of Elasticsearch's error. */
const statesMax = 10_000
const rangesOf = (...pairs: string[]): Ranges => pairs.map((pair) => [pair.charCodeAt(0), pair.charCodeAt(1)])
/** After a backslash. The capital letter means all other characters. */
const classes: Readonly<Record<string, Ranges>> = {
  d: rangesOf('09'),
  s: rangesOf('\t\n', '\r\r', '  '),
  w: rangesOf('09', 'AZ', '__', 'az'),
}

class Reader {
  readonly #make: Expressions
  readonly #points: readonly string[]
  readonly #isInsensitive: boolean
  readonly #flags: ReadonlySet<string>
  #at = 0

  constructor(make: Expressions, text: string, isInsensitive: boolean, flags: ReadonlySet<string>) {
    this.#make = make
    this.#points = [...text]
    this.#isInsensitive = isInsensitive
    this.#flags = flags
  }
  #has(flag: string): boolean {
    return this.#flags.has('ALL') || this.#flags.has(flag)
  }
  #peek(character: string): boolean {
    return this.#points[this.#at] === character
  }
  #take(character: string): boolean {
    if (!this.#peek(character)) return false
    this.#at++
    return true
  }
  #need(character: string): void {
    if (!this.#take(character)) throw illegalArgument(`expected '${character}' at position ${this.#at}`)
  }

  read(): Expression {
    if (this.#points.length === 0) return this.#make.empty
    const expression = this.#union()
    if (this.#at < this.#points.length) throw illegalArgument(`end-of-string expected at position ${this.#at}`)
    return expression
  }
  #union(): Expression {
    const items = [this.#intersection()]
    while (this.#take('|')) items.push(this.#intersection())
    return this.#make.or(items)
  }
  #intersection(): Expression {
    let left = this.#sequence()
    while (this.#has('INTERSECTION') && this.#take('&')) left = this.#make.and(left, this.#sequence())
    return left
  }
  #sequence(): Expression {
    const items: Expression[] = []
    while (this.#at < this.#points.length && !this.#peek(')') && !this.#peek('|') && !(this.#has('INTERSECTION') && this.#peek('&')))
      items.push(this.#repeated())
    return this.#make.sequence(items)
  }
  #repeated(): Expression {
    let item = this.#complement()
    for (;;) {
      if (this.#take('?')) item = this.#make.or([item, this.#make.empty])
      else if (this.#take('*')) item = this.#make.star(item)
      else if (this.#take('+')) item = this.#make.pair(item, this.#make.star(item))
      else if (this.#take('{')) {
        const min = Number(this.#digits())
        let max = min
        if (this.#take(',')) max = this.#peek('}') ? Infinity : Number(this.#digits())
        this.#need('}')
        if (min > 1000 || (max !== Infinity && max > 1000)) throw tooComplex(this.#points.join(''))
        const one = item
        let repeated: Expression = max === Infinity ? this.#make.star(one) : this.#make.empty
        for (let count = min; max !== Infinity && count < max; count++)
          repeated = this.#make.or([this.#make.pair(one, repeated), this.#make.empty])
        for (let count = 0; count < min; count++) repeated = this.#make.pair(one, repeated)
        item = repeated
      } else return item
    }
  }
  #digits(): string {
    let digits = ''
    while (/^\d$/.test(this.#points[this.#at] ?? '')) digits += this.#points[this.#at++]
    if (digits === '') throw illegalArgument(`integer expected at position ${this.#at}`)
    return digits
  }
  #complement(): Expression {
    return this.#has('COMPLEMENT') && this.#take('~') ? this.#make.not(this.#complement()) : this.#class()
  }
  #class(): Expression {
    if (!this.#take('[')) return this.#simple()
    const isNegated = this.#take('^')
    const ranges: Ranges[number][] = []
    while (!this.#peek(']')) {
      if (this.#at >= this.#points.length) throw illegalArgument(`expected ']' at position ${this.#at}`)
      const from = this.#point()
      const to = this.#take('-') ? (this.#peek(']') ? from : this.#point()) : from
      ranges.push(...(from === to ? this.#literal(String.fromCodePoint(from)).ranges : [[from, to] as const]))
      if (this.#points[this.#at - 1] === '-' && this.#peek(']')) ranges.push([45, 45])
    }
    this.#need(']')
    return this.#make.setOf(ranges, isNegated)
  }
  #point(): number {
    this.#take('\\')
    if (this.#at >= this.#points.length) throw illegalArgument('unexpected end-of-string')
    return this.#points[this.#at++].codePointAt(0)!
  }
  #literal(character: string): Expression {
    const forms = this.#isInsensitive ? new Set([character.toLowerCase(), character.toUpperCase()]) : [character]
    return this.#make.setOf([...forms].map((form) => [form.codePointAt(0)!, form.codePointAt(0)!] as const))
  }
  #simple(): Expression {
    if (this.#take('.')) return this.#make.any
    if (this.#has('EMPTY') && this.#take('#')) return this.#make.nothing
    if (this.#has('ANYSTRING') && this.#take('@')) return this.#make.anything
    if (this.#take('"')) {
      const characters: Expression[] = []
      while (this.#at < this.#points.length && !this.#peek('"')) characters.push(this.#literal(this.#points[this.#at++]))
      this.#need('"')
      return this.#make.sequence(characters)
    }
    if (this.#take('(')) {
      if (this.#take(')')) return this.#make.empty
      const inside = this.#union()
      this.#need(')')
      return inside
    }
    if (this.#has('INTERVAL') && this.#peek('<')) return this.#interval()
    if (this.#take('\\')) {
      const letter = this.#points[this.#at]?.toLowerCase()
      if (letter in classes) return this.#make.setOf(classes[letter], this.#points[this.#at++] !== letter)
    }
    if (this.#at >= this.#points.length) throw illegalArgument('unexpected end-of-string')
    return this.#literal(this.#points[this.#at++])
  }
  /** `<1-100>`: an integer in that range. Bounds of one length ask for that length; otherwise any zeros may lead. */
  #interval(): Expression {
    this.#need('<')
    const first = this.#digits()
    this.#need('-')
    const second = this.#digits()
    this.#need('>')
    const [from, to] = [Number(first), Number(second)].sort((a, b) => a - b)
    if (to >= 2 ** 31) throw illegalArgument(`interval syntax error at position ${this.#at - 1}`)
    if (first.length === second.length) return this.#between(from, to, first.length)
    const byLength = Array.from(String(to), (_, index) => this.#between(from, to, index + 1))
    return this.#make.pair(this.#make.star(this.#literal('0')), this.#make.or(byLength))
  }
  /** The numbers in a range that can be written with exactly `length` digits. */
  #between(from: number, to: number, length: number): Expression {
    const make = this.#make
    if (to < 0 || from >= 10 ** length) return make.nothing
    if (from <= 0 && to >= 10 ** length - 1) return make.sequence(Array.from({ length }, () => make.setOf(classes.d)))
    if (length > 10) return make.pair(this.#literal('0'), this.#between(from, to, length - 1))
    const unit = 10 ** (length - 1)
    const after = (digit: number): Expression => this.#between(from - digit * unit, to - digit * unit, length - 1)
    return make.or(Array.from('0123456789', (character, digit) => make.pair(this.#literal(character), after(digit))))
  }
}
const tooComplex = (text: string): Error => illegalArgument(`Determinizing [${text}] would require more than ${statesMax} states.`)

export interface TermPattern {
  test(term: string): boolean
  /** The text with which every match begins. */
  readonly prefix: string
}

export function luceneRegexp(
  text: string,
  { isInsensitive = false, flags = 'ALL' }: { isInsensitive?: boolean; flags?: string } = {},
): TermPattern {
  if (text.length > maxLength)
    throw illegalArgument(
      `The length of regex [${text.length}] used in the Regexp Query request has exceeded the allowed maximum of [${maxLength}]. This maximum can be set by changing the [index.max_regex_length] index level setting.`,
    )
  const make = new Expressions(() => tooComplex(text))
  const start = new Reader(make, text, isInsensitive, new Set(flags.split('|'))).read()
  const prefix = isInsensitive ? '' : (/^[\w /-]*(?![?*{|+])/.exec(text)?.[0] ?? '')
  return {
    prefix: /[|&~]/.test(text) ? '' : prefix.slice(0, /[?*{+]/.test(text[prefix.length] ?? '') ? -1 : undefined),
    test: (term) => {
      let at = start
      for (const character of term) {
        at = make.derivative(at, character.codePointAt(0)!)
        if (at === make.nothing) return false
      }
      return at.isNullable
    },
  }
}

/** `*` matches any text, `?` one character, and `\` escapes the next character. */
export function wildcardPattern(text: string, isInsensitive = false): TermPattern {
  const pieces: (string | RegExp)[][] = [['']]
  for (const [sign, escaped] of text.matchAll(/\\(.)|./gsu)) {
    const piece = pieces.at(-1)!
    const character = escaped ?? sign
    if (sign === '*') pieces.push([''])
    else if (sign === '?') piece.push(oneOf(), '')
    else piece[piece.length - 1] += isInsensitive ? character.toLowerCase() : character
  }
  const glob = new Glob(pieces)
  return { prefix: isInsensitive ? '' : String(pieces[0][0]), test: (term) => glob.test(isInsensitive ? term.toLowerCase() : term) }
}

/** The edit distance of two words, in which swapping two neighbours is one edit. `max + 1` if it is larger than `max`. */
export function editDistance(a: string, b: string, max: number, swaps = true): number {
  if (Math.abs(a.length - b.length) > max) return max + 1
  let beforePrevious: number[] = []
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (let row = 1; row <= a.length; row++) {
    const current = [row]
    let least = row
    for (let column = 1; column <= b.length; column++) {
      const isSame = a[row - 1] === b[column - 1]
      let cost = Math.min(previous[column - 1] + (isSame ? 0 : 1), previous[column] + 1, current[column - 1] + 1)
      if (swaps && row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1])
        cost = Math.min(cost, beforePrevious[column - 2] + 1)
      current.push(cost)
      least = Math.min(least, cost)
    }
    if (least > max) return max + 1
    beforePrevious = previous
    previous = current
  }
  return previous[b.length]
}
