/**
 * Converts regular expressions of Ruby (Oniguruma) to JavaScript.
 *
 * These parts differ: `^` and `$` match at every line; `.` excludes only `\n`, and with `(?m)` nothing; `(?i)`, `(?m)` and `(?x)` within an
 * expression; atomic groups `(?>…)` and possessive `*+`; `\A`, `\z`, `\Z`, `\h`; `[[:alpha:]]` and nested sets; plain groups do not capture
 * if there are named ones.
 *
 * Not `oniguruma-to-es`: it cannot combine Ruby's ASCII `\w` with a Unicode `\b`, and compiles the grok patterns six times slower.
 */

export class RubyRegExpError extends Error {}

interface RubyRegExpOptions {
  /** Receives the names of groups in order, and returns the names to use, because JavaScript allows each name only once. */
  readonly rename?: (name: string) => string
  /** Word boundaries for letters of all scripts. They are slower, and needed for texts beyond ASCII. */
  readonly unicode?: boolean
  /** `.` also matches newlines, as if the expression began with `(?m)`. */
  readonly isMultiline?: boolean
}

export function rubyRegExp(source: string, options: RubyRegExpOptions = {}, flags = ''): RegExp {
  const translation = new Translation(source, options)
  try {
    return new RegExp(translation.pattern, flags + (translation.needsUnicode ? 'u' : ''))
  } catch (cause) {
    if (cause instanceof RubyRegExpError) throw cause
    throw new RubyRegExpError(`/${source}/ is not a valid regular expression: ${(cause as Error).message.replace(/^.*: /s, '')}`, { cause })
  }
}

interface Flags {
  i: boolean
  m: boolean
  x: boolean
}

const posix: Readonly<Record<string, string>> = {
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  ascii: '\\x00-\\x7f',
  blank: ' \\t',
  cntrl: '\\x00-\\x1f\\x7f',
  digit: '0-9',
  graph: '!-~',
  lower: 'a-z',
  print: ' -~',
  punct: '!-\\/:-@\\[-`{-~',
  space: '\\s',
  upper: 'A-Z',
  word: '\\w',
  xdigit: '0-9A-Fa-f',
}
const wordSet = '[\\p{L}\\p{M}\\p{N}_]'
const boundary = `(?:(?<=${wordSet})(?!${wordSet})|(?<!${wordSet})(?=${wordSet}))`
const noBoundary = `(?:(?<=${wordSet})(?=${wordSet})|(?<!${wordSet})(?!${wordSet}))`

class Translation {
  readonly pattern: string
  needsUnicode = false
  readonly #source: string
  readonly #options: RubyRegExpOptions
  readonly #hasNames: boolean
  /** The latest JavaScript name for each name in the source. */
  readonly #ownNames = new Map<string, string>()
  /** The JavaScript name of each group that Ruby counts. */
  readonly #groups: string[] = []
  #at = 0
  #made = 0

  constructor(source: string, options: RubyRegExpOptions) {
    this.#source = source
    this.#options = options
    this.#hasNames = /(?<!\\)\(\?<[^=!]/.test(source)
    this.pattern = this.#alternatives({ i: false, m: options.isMultiline ?? false, x: false })
    if (this.#at < source.length) throw this.#error('a ) has no matching (')
  }

  /** Converts up to the `)` of the enclosing group, or to the end. */
  #alternatives(given: Flags): string {
    const flags = { ...given }
    let pattern = ''
    /** The beginning of the last atom, to which a quantifier applies. */
    let atom = 0
    while (this.#at < this.#source.length && this.#source[this.#at] !== ')') {
      const character = this.#source[this.#at]
      if (
        /[*+?]/.test(character) ||
        (character === '{' && /^\{\d*,?\d*\}/.test(this.#source.slice(this.#at)) && !this.#source.startsWith('{}', this.#at))
      ) {
        pattern = this.#quantified(pattern.slice(0, atom), pattern.slice(atom))
        continue
      }
      atom = pattern.length
      if (flags.x && /\s/.test(character)) this.#at++
      else if (flags.x && character === '#') this.#at = (this.#source.indexOf('\n', this.#at) + 1 || this.#source.length + 1) - 1
      else if (character === '(') pattern += this.#group(flags)
      else if (character === '[') pattern += this.#set(flags)
      else if (character === '\\') pattern += this.#escape(flags)
      else {
        this.#at++
        pattern +=
          character === '^'
            ? '(?<![^\\n])'
            : character === '$'
              ? '(?![^\\n])'
              : character === '.'
                ? flags.m
                  ? '[^]'
                  : '[^\\n]'
                : character === '|'
                  ? '|'
                  : this.#literal(character, flags)
      }
    }
    return pattern
  }
  #literal(character: string, { i }: Flags): string {
    if (character.codePointAt(0)! > 0xffff) this.needsUnicode = true
    const [lower, upper] = [character.toLowerCase(), character.toUpperCase()]
    if (i && lower !== upper && upper.length === 1) return `[${lower}${upper}]`
    return /[\\^$.*+?()[\]{}|/]/.test(character) ? `\\${character}` : character
  }

  #quantified(before: string, atom: string): string {
    const [quantifier] = /^(?:[*+?]|\{\d*,?\d*\})/.exec(this.#source.slice(this.#at))!
    this.#at += quantifier.length
    const count = quantifier.replace(/^\{,/, '{0,')
    if (atom === '') throw this.#error(`${quantifier} has nothing to repeat`)
    // JavaScript cannot repeat look-arounds. Matching them once has the same effect.
    const repeated = /^\(\?<?[=!]/.test(atom) ? `(?:${atom})` : atom
    const next = this.#source[this.#at]
    if (next === '?') {
      this.#at++
      return `${before}${repeated}${count}?`
    }
    if (next === '+' && !quantifier.startsWith('{')) {
      this.#at++
      return before + this.#atomic(`${repeated}${count}`)
    }
    return `${before}${repeated}${count}`
  }
  /** An atomic group: a look-ahead never backtracks. */
  #atomic(pattern: string): string {
    const name = `atomic${this.#made++}`
    return `(?:(?=(?<${name}>${pattern}))\\k<${name}>)`
  }

  #group(flags: Flags): string {
    const rest = this.#source.slice(this.#at)
    const [comment] = /^\(\?#(?:\\.|[^)\\])*\)/.exec(rest) ?? []
    if (comment !== undefined) {
      this.#at += comment.length
      return ''
    }
    const [options, on, off = '', end] = /^\(\?([imxu]*)(?:-([imx]+))?([:)])/.exec(rest) ?? []
    if (options !== undefined) {
      this.#at += options.length
      const changed = { ...flags }
      for (const letter of on) if (letter !== 'u') changed[letter as keyof Flags] = true
      for (const letter of off) changed[letter as keyof Flags] = false
      if (end === ':') return `(?:${this.#inside(changed)})`
      // The option applies up to the end of the enclosing group, including its alternatives.
      const until = this.#alternatives(changed)
      return `(?:${until})`
    }
    const [named = '', name] = /^\(\?<([^=!>)\d][^>)]*)>/.exec(rest) ?? []
    if (name !== undefined) {
      this.#at += named.length
      const own = this.#options.rename?.(name) ?? (/^[A-Za-z_]\w*$/.test(name) ? name : `named${this.#made++}`)
      this.#groups.push(own)
      this.#ownNames.set(name, own)
      return `(?<${own}>${this.#inside(flags)})`
    }
    const [look] = /^\(\?(?:<?[=!]|>)/.exec(rest) ?? []
    if (look !== undefined) {
      this.#at += look.length
      return look === '(?>' ? this.#atomic(this.#inside(flags)) : `${look}${this.#inside(flags)})`
    }
    if (rest.startsWith('(?')) throw this.#error(`${rest.slice(0, 4)} is an unknown kind of group`)
    this.#at++
    if (this.#hasNames) return `(?:${this.#inside(flags)})`
    const own = `plain${this.#made++}`
    this.#groups.push(own)
    return `(?<${own}>${this.#inside(flags)})`
  }
  #inside(flags: Flags): string {
    const pattern = this.#alternatives(flags)
    if (this.#source[this.#at++] !== ')') throw this.#error('a ( is not closed')
    return pattern
  }

  #escape(flags: Flags): string {
    const character = this.#source[this.#at + 1]
    if (character === undefined) throw this.#error('it ends with a \\')
    this.#at += 2
    switch (character) {
      case 'A':
        return '(?<![^])'
      case 'z':
        return '(?![^])'
      case 'Z':
        return '(?=\\n?(?![^]))'
      case 'h':
        return '[0-9A-Fa-f]'
      case 'H':
        return '[^0-9A-Fa-f]'
      case 'R':
        return '(?:\\r\\n|[\\n-\\r\\u0085\\u2028\\u2029])'
      case 'b':
      case 'B':
        if (!this.#options.unicode) return `\\${character}`
        this.needsUnicode = true
        return character === 'b' ? boundary : noBoundary
      case 'p':
      case 'P':
        return this.#property(character)
      case 'k': {
        const [whole = '', name] = /^<([^>]+)>/.exec(this.#source.slice(this.#at)) ?? []
        if (name === undefined) throw this.#error('\\k needs the name of a group: \\k<name>')
        this.#at += whole.length
        const own = /^\d+$/.test(name) ? this.#groups[Number(name) - 1] : this.#ownNames.get(name)
        if (own === undefined) throw this.#error(`\\k<${name}> refers to a missing group`)
        return `\\k<${own}>`
      }
      default: {
        if (/[1-9]/.test(character)) {
          const group = this.#groups[Number(character) - 1]
          if (group === undefined) throw this.#error(`\\${character} refers to a missing group`)
          return `\\k<${group}>`
        }
        return this.#plainEscape(character, flags)
      }
    }
  }
  #plainEscape(character: string, flags: Flags): string {
    if (character === 'x') {
      const [digits] = /^(?:\{[0-9A-Fa-f]+\}|[0-9A-Fa-f]{1,2})/.exec(this.#source.slice(this.#at)) ?? []
      if (digits === undefined) throw this.#error('\\x needs hexadecimal digits')
      this.#at += digits.length
      return `\\u${digits.replace(/[{}]/g, '').padStart(4, '0')}`
    }
    if (character === 'e') return '\\x1b'
    if (character === 'a') return '\\x07'
    return /[dDwWsSntrfv0u]/.test(character) ? `\\${character}` : this.#literal(character, flags)
  }
  #property(letter: string): string {
    const [whole = '', negated, name] = /^\{(\^?)(\w+)\}/.exec(this.#source.slice(this.#at)) ?? []
    if (name === undefined) throw this.#error(`\\${letter} needs the name of a property: \\p{Alpha}`)
    this.#at += whole.length
    const isNegative = (letter === 'P') !== (negated === '^')
    const set = posix[name.toLowerCase()]
    if (set !== undefined && !['alpha', 'alnum', 'lower', 'upper', 'word'].includes(name.toLowerCase()))
      return `[${isNegative ? '^' : ''}${set}]`
    this.needsUnicode = true
    const known: Record<string, string> = {
      alpha: '\\p{L}',
      alnum: '\\p{L}\\p{N}',
      lower: '\\p{Ll}',
      upper: '\\p{Lu}',
      word: '\\p{L}\\p{M}\\p{N}_',
    }
    return `[${isNegative ? '^' : ''}${known[name.toLowerCase()] ?? `\\p{${name}}`}]`
  }

  #set(flags: Flags): string {
    const { isNegative, content } = this.#setContent(flags)
    if (content === '') return isNegative ? '[^]' : '[]'
    return `[${isNegative ? '^' : ''}${content}]`
  }
  /** Nested sets are merged: `[[:alnum:]_]`. */
  #setContent(flags: Flags): { isNegative: boolean; content: string } {
    const begin = ++this.#at
    const isNegative = this.#source[this.#at] === '^'
    if (isNegative) this.#at++
    let content = ''
    for (let isFirst = true; ; isFirst = false) {
      const character = this.#source[this.#at]
      if (character === undefined) {
        this.#at = begin
        throw this.#error('a [ is not closed')
      }
      if (character === ']' && !isFirst) break
      const rest = this.#source.slice(this.#at)
      const [named = '', negated, name] = /^\[:(\^?)(\w+):\]/.exec(rest) ?? []
      if (name !== undefined && posix[name] !== undefined) {
        if (negated !== '') throw this.#error(`[:^${name}:] within a set is not supported; write [^[:${name}:]]`)
        content += posix[name]
        this.#at += named.length
      } else if (rest.startsWith('&&')) throw this.#error('&& in a set is not supported')
      else if (character === '[') {
        const inner = this.#setContent(flags)
        if (inner.isNegative) throw this.#error('a negated set within a set is not supported')
        content += inner.content
      } else if (character === '\\') {
        this.#at += 2
        const escaped = rest[1] ?? ''
        if (escaped === 'h') content += '0-9A-Fa-f'
        else if (escaped === 'b') content += '\\x08'
        else if (escaped === 'p' || escaped === 'P') content += this.#property(escaped).slice(1, -1)
        else if (/[dDwWsSntrfvx0uea]/.test(escaped)) content += this.#plainEscape(escaped, { ...flags, i: false })
        else
          content += `\\${escaped}`.replace(/^\\([^\\\]^-])$/, (_, plain: string) => (/[[(){}/|$.*+?]/.test(plain) ? `\\${plain}` : plain))
      } else {
        const [whole] = String.fromCodePoint(rest.codePointAt(0)!)
        if (rest.codePointAt(0)! > 0xffff) this.needsUnicode = true
        const one = rest.codePointAt(0)! > 0xffff ? String.fromCodePoint(rest.codePointAt(0)!) : whole
        this.#at += one.length
        const [lower, upper] = [one.toLowerCase(), one.toUpperCase()]
        const [range, to] = /^.-([^\]\\[])/s.exec(rest) ?? []
        if (flags.i && range !== undefined && /[a-zA-Z]/.test(one) && /[a-zA-Z]/.test(to)) {
          this.#at += 2
          content += `${lower}-${to.toLowerCase()}${upper}-${to.toUpperCase()}`
        } else if (flags.i && lower !== upper && upper.length === 1) content += lower + upper
        else content += /[[(){}/|]/.test(one) ? `\\${one}` : one === ']' ? '\\]' : one
      }
    }
    this.#at++
    return { isNegative, content }
  }
  #error(what: string): RubyRegExpError {
    return new RubyRegExpError(`/${this.#source}/: ${what} (at character ${this.#at + 1})`)
  }
}
