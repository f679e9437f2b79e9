/**
 * Compiles the part of Ruby that filters usually contain: expressions, assignments, `if`, and blocks of `each` and similar methods. It
 * cannot define methods, load files or reach the system. Unknown syntax is refused when the configuration is read.
 */
import { fieldOf, putField, type Fields } from '../event/event.ts'
import { rubyRegExp } from '../ruby-regexp.ts'
import { calculate } from './arithmetic.ts'
import { callMethod, compare, isHash, isSame, isTruthy, knownMethods, numberOf, numericOf, textFrom, type Block } from './methods.ts'
import { RubyError, tokensOf, type Token } from './tokens.ts'

export type Scope = Map<string, unknown>
type Evaluate = (scope: Scope) => unknown
interface Node {
  readonly get: Evaluate
  readonly set?: (scope: Scope, value: unknown) => void
}
interface RubyOptions {
  /** Predefined variables. */
  readonly variables: readonly string[]
  /** The methods of predefined objects. */
  readonly methods: readonly string[]
  /** Functions such as `Time.now` and `LogStash::Event.new`. */
  readonly constants: Readonly<Record<string, (...args: unknown[]) => unknown>>
}

export function compileRuby(code: string, options: RubyOptions): (scope: Scope) => unknown {
  const parser = new Parser(tokensOf(code), options, new Set(options.variables))
  const run = parser.statements([])
  parser.finish()
  return run
}

const binary: readonly (readonly string[])[] = [
  ['||'],
  ['&&'],
  ['==', '!=', '=~', '!~', '<=>', '==='],
  ['<', '<=', '>', '>='],
  ['<<'],
  ['+', '-'],
  ['*', '/', '%'],
  ['**'],
]
const noBlock: Block = Object.assign(() => null, {})

class Parser {
  readonly #tokens: readonly Token[]
  readonly #options: RubyOptions
  readonly #variables: Set<string>
  #at = 0

  constructor(tokens: readonly Token[], options: RubyOptions, variables: Set<string>) {
    this.#tokens = tokens
    this.#options = options
    this.#variables = variables
  }
  get #token(): Token {
    return this.#tokens[this.#at]
  }
  finish(): void {
    if (this.#token.kind !== 'end') throw new RubyError(`unexpected ${this.#shown()}`)
  }
  #shown(): string {
    const token = this.#token
    return token.kind === 'end'
      ? 'the end'
      : 'text' in token
        ? token.text
        : token.kind === 'number'
          ? String(token.value)
          : `a ${token.kind}`
  }
  #is(text: string, kind: 'sign' | 'name' = 'sign'): boolean {
    const token = this.#token
    return token.kind === kind && token.text === text
  }
  #accept(text: string, kind: 'sign' | 'name' = 'sign'): boolean {
    if (!this.#is(text, kind)) return false
    this.#at++
    return true
  }
  #expect(text: string, kind: 'sign' | 'name' = 'sign'): void {
    if (!this.#accept(text, kind)) throw new RubyError(`expected ${text}, found ${this.#shown()}`)
  }
  #skipLines(): void {
    while (this.#accept(';'));
  }

  /** Parses statements up to one of these words, which is not consumed. */
  statements(until: readonly string[]): Evaluate {
    const all: Evaluate[] = []
    for (;;) {
      this.#skipLines()
      if (this.#token.kind === 'end' || until.some((word) => this.#is(word, /^\w/.test(word) ? 'name' : 'sign'))) break
      all.push(this.#statement())
      if (!this.#is(';') && !until.some((word) => this.#is(word, /^\w/.test(word) ? 'name' : 'sign')))
        throw new RubyError(`unexpected ${this.#shown()}`)
    }
    return (scope) => {
      let value: unknown = null
      for (const one of all) value = one(scope)
      return value
    }
  }
  #statement(): Evaluate {
    let { get: run } = this.#phrase()
    for (;;) {
      const isIf = this.#accept('if', 'name')
      if (!isIf && !this.#accept('unless', 'name')) return run
      const body = run
      const { get: condition } = this.#phrase()
      run = (scope) => (isTruthy(condition(scope)) === isIf ? body(scope) : null)
    }
  }
  /** `and`, `or` and `not` have the lowest precedence. */
  #phrase(): Node {
    if (this.#accept('not', 'name')) {
      const { get } = this.#phrase()
      return { get: (scope) => !isTruthy(get(scope)) }
    }
    let left = this.#expression()
    for (;;) {
      const isAnd = this.#accept('and', 'name')
      if (!isAnd && !this.#accept('or', 'name')) return left
      const [one, other] = [left.get, this.#expression().get]
      left = { get: (scope) => (isTruthy(one(scope)) === isAnd ? other(scope) : one(scope)) }
    }
  }
  #expression(): Node {
    const begin = this.#at
    const token = this.#token
    // An assignment creates the variable.
    if (
      token.kind === 'name' &&
      this.#tokens[this.#at + 1]?.kind === 'sign' &&
      /^(?:[-+*/%]|\|\||&&|\*\*)?=$/.test((this.#tokens[this.#at + 1] as { text: string }).text)
    )
      this.#variables.add(token.text)
    const left = this.#ternary()
    const sign = this.#token
    if (sign.kind !== 'sign' || !/^(?:[-+*/%]|\|\||&&|\*\*)?=$/.test(sign.text)) return left
    if (!left.set) throw new RubyError(`the expression before ${sign.text} cannot be assigned to`)
    this.#at++
    this.#skipLines()
    const { get: right } = this.#expression()
    const { get, set } = left
    const operator = sign.text.slice(0, -1)
    void begin
    return {
      get: (scope) => {
        let value: unknown
        if (operator === '') value = right(scope)
        else {
          const old = operator === '||' ? getQuietly(get, scope) : get(scope)
          if ((operator === '||' && isTruthy(old)) || (operator === '&&' && !isTruthy(old))) return old
          value = operator === '||' || operator === '&&' ? right(scope) : operate(operator, old, right(scope))
        }
        set(scope, value)
        return value
      },
    }
  }
  #ternary(): Node {
    const condition = this.#binary(0)
    if (!this.#accept('?')) return condition
    this.#skipLines()
    const { get: yes } = this.#ternary()
    this.#skipLines()
    this.#expect(':')
    this.#skipLines()
    const { get: no } = this.#ternary()
    return { get: (scope) => (isTruthy(condition.get(scope)) ? yes(scope) : no(scope)) }
  }
  #binary(level: number): Node {
    if (level === binary.length) return this.#unary()
    let left = this.#binary(level + 1)
    for (;;) {
      const token = this.#token
      if (token.kind !== 'sign' || !binary[level].includes(token.text)) return left
      this.#at++
      this.#skipLines()
      const { text: operator } = token
      const one = left.get
      const { get: other } = this.#binary(level + 1)
      left = {
        get:
          operator === '||'
            ? (scope) => {
                const value = one(scope)
                return isTruthy(value) ? value : other(scope)
              }
            : operator === '&&'
              ? (scope) => {
                  const value = one(scope)
                  return isTruthy(value) ? other(scope) : value
                }
              : (scope) => operate(operator, one(scope), other(scope)),
      }
    }
  }
  #unary(): Node {
    if (this.#accept('!')) {
      const { get } = this.#unary()
      return { get: (scope) => !isTruthy(get(scope)) }
    }
    if (this.#accept('-')) {
      const { get } = this.#unary()
      return { get: (scope) => operate('*', get(scope), -1) }
    }
    return this.#postfix(this.#primary())
  }

  #postfix(first: Node): Node {
    let node = first
    for (;;) {
      const { get: self } = node
      const token = this.#token
      if (token.kind === 'sign' && token.text === '[' && !token.hasBlankBefore) {
        this.#at++
        const { get: index } = this.#expression()
        this.#expect(']')
        node = { get: (scope) => itemOf(self(scope), index(scope)), set: (scope, value) => putItem(self(scope), index(scope), value) }
        continue
      }
      // A chain of calls may continue in the next line.
      const before = this.#at
      if (this.#is(';')) {
        this.#skipLines()
        if (!this.#is('.') && !this.#is('&.')) this.#at = before
      }
      const isSafe = this.#accept('&.')
      if (!isSafe && !this.#accept('.')) return node
      const name = this.#token
      if (name.kind !== 'name') throw new RubyError(`expected a method before ${this.#shown()}`)
      this.#at++
      if (!knownMethods.has(name.text) && !this.#options.methods.includes(name.text))
        throw new RubyError(`the method ${name.text} is not supported`)
      const { args, block } = this.#arguments()
      node = {
        get: (scope) => {
          const value = self(scope)
          if (isSafe && (value === null || value === undefined)) return null
          return callMethod(
            value,
            name.text,
            args.map((argument) => argument(scope)),
            block?.(scope) ?? noBlock,
          )
        },
        set: (scope, value) => {
          callMethod(self(scope), `${name.text}=`, [value], noBlock)
        },
      }
    }
  }
  /** The arguments, in parentheses or after a blank up to the end of the statement, and a block. */
  #arguments(): { args: readonly Evaluate[]; block: ((scope: Scope) => Block) | undefined } {
    const args: Evaluate[] = []
    const token = this.#token
    if (token.kind === 'sign' && token.text === '(' && !token.hasBlankBefore) {
      this.#at++
      this.#skipLines()
      while (!this.#accept(')')) {
        args.push(this.#argument())
        this.#skipLines()
        if (!this.#accept(',') && !this.#is(')')) throw new RubyError(`expected , or ), found ${this.#shown()}`)
        this.#skipLines()
      }
    } else if (this.#beginsArgument(token)) {
      do {
        this.#skipLines()
        args.push(this.#argument())
      } while (this.#accept(','))
    }
    return { args, block: this.#block() }
  }
  #beginsArgument(token: Token): boolean {
    if (token.kind === 'text' || token.kind === 'number' || token.kind === 'symbol' || token.kind === 'constant' || token.kind === 'regexp')
      return true
    return token.kind === 'name' && !/^(?:if|unless|and|or|do|then|end|else|elsif|when)$/.test(token.text)
  }
  #argument(): Evaluate {
    return this.#token.kind === 'key' ? this.#pairs(() => this.#is(')') || this.#is(';')) : this.#expression().get
  }
  #block(): ((scope: Scope) => Block) | undefined {
    const isBrace = this.#accept('{')
    if (!isBrace && !this.#accept('do', 'name')) return undefined
    const names: string[] = []
    if (this.#accept('|'))
      while (!this.#accept('|')) {
        const name = this.#token
        if (name.kind === 'name') names.push(name.text)
        else if (!this.#is(',') && !this.#is('(') && !this.#is(')'))
          throw new RubyError(`${this.#shown()} is not a parameter name for a block`)
        this.#at++
      }
    for (const name of names) this.#variables.add(name)
    const body = this.statements([isBrace ? '}' : 'end'])
    this.#expect(isBrace ? '}' : 'end', isBrace ? 'sign' : 'name')
    return (scope) => {
      const run = (...args: unknown[]): unknown => {
        const outer = names.map((name) => scope.get(name))
        for (const [index, name] of names.entries()) scope.set(name, args[index] ?? null)
        const value = body(scope)
        for (const [index, name] of names.entries()) scope.set(name, outer[index])
        return value
      }
      // The number of its parameters decides whether a pair is split.
      return Object.defineProperty(run, 'length', { value: names.length })
    }
  }

  #primary(): Node {
    const token = this.#token
    this.#at++
    switch (token.kind) {
      case 'number':
        return { get: () => token.value }
      case 'text': {
        const parts = token.parts.map((part): Evaluate => {
          if (typeof part === 'string') return () => part
          const inner = new Parser(tokensOf(part.code), this.#options, this.#variables)
          const run = inner.statements([])
          inner.finish()
          return (scope) => textFrom(run(scope))
        })
        return { get: (scope) => parts.map((part) => part(scope)).join('') }
      }
      case 'symbol':
        return { get: () => token.text }
      case 'regexp': {
        const pattern = rubyRegExp(`${token.flags === '' ? '' : `(?${token.flags})`}${token.source}`)
        return { get: () => pattern }
      }
      case 'constant':
        return this.#constant(token.text)
      case 'name':
        return this.#named(token.text)
      case 'sign':
        return this.#bracketed(token.text)
      default:
        this.#at--
        throw new RubyError(`unexpected ${this.#shown()}`)
    }
  }
  #bracketed(sign: string): Node {
    this.#skipLines()
    if (sign === '(') {
      const get = this.statements([')'])
      this.#expect(')')
      return { get }
    }
    if (sign === '[') {
      const items: Evaluate[] = []
      while (!this.#accept(']')) {
        items.push(this.#expression().get)
        this.#skipLines()
        if (!this.#accept(',') && !this.#is(']')) throw new RubyError(`expected , or ], found ${this.#shown()}`)
        this.#skipLines()
      }
      return { get: (scope) => items.map((item) => item(scope)) }
    }
    if (sign === '{') {
      const get = this.#pairs(() => this.#is('}'))
      this.#expect('}')
      return { get }
    }
    this.#at--
    throw new RubyError(`unexpected ${sign}`)
  }
  #pairs(isEnd: () => boolean): Evaluate {
    const entries: (readonly [Evaluate, Evaluate])[] = []
    this.#skipLines()
    while (!isEnd()) {
      const token = this.#token
      let key: Evaluate
      if (token.kind === 'key') {
        this.#at++
        key = () => token.text
      } else {
        key = this.#expression().get
        this.#skipLines()
        this.#expect('=>')
      }
      this.#skipLines()
      entries.push([key, this.#expression().get])
      this.#skipLines()
      if (!this.#accept(',') && !isEnd()) throw new RubyError(`expected , or }, found ${this.#shown()}`)
      this.#skipLines()
    }
    return (scope) => {
      const fields: Fields = {}
      for (const [key, value] of entries) putField(fields, textFrom(key(scope)), value(scope) as never)
      return fields
    }
  }
  #constant(first: string): Node {
    let name = first
    while (this.#accept('::')) {
      name += `::${this.#shown()}`
      this.#at++
    }
    const next = this.#tokens[this.#at + 1]
    const method = this.#is('.') && next?.kind === 'name' ? `${name}.${next.text}` : ''
    if (Object.hasOwn(this.#options.constants, method)) {
      this.#at += 2
      const { args } = this.#arguments()
      const call = this.#options.constants[method]
      return { get: (scope) => call(...args.map((argument) => argument(scope))) }
    }
    if (/^(?:String|Integer|Fixnum|Float|Numeric|Array|Hash|NilClass)$/.test(name)) return { get: () => name }
    throw new RubyError(`${method || name} is not supported`)
  }
  #named(name: string): Node {
    switch (name) {
      case 'nil':
        return { get: () => null }
      case 'true':
        return { get: () => true }
      case 'false':
        return { get: () => false }
      case 'if':
      case 'unless':
        return { get: this.#conditional(name === 'if') }
      default:
        if (!this.#variables.has(name)) throw new RubyError(`${name} is not supported`)
        return { get: (scope) => scope.get(name) ?? null, set: (scope, value) => void scope.set(name, value) }
    }
  }
  #conditional(isIf: boolean): Evaluate {
    const { get: condition } = this.#phrase()
    this.#accept('then', 'name')
    const yes = this.statements(['elsif', 'else', 'end'])
    let no: Evaluate = () => null
    if (this.#accept('elsif', 'name')) no = this.#conditional(true)
    else {
      if (this.#accept('else', 'name')) no = this.statements(['end'])
      this.#expect('end', 'name')
    }
    return (scope) => (isTruthy(condition(scope)) === isIf ? yes(scope) : no(scope))
  }
}

/** `a ||= 1` may read a missing value. */
function getQuietly(get: Evaluate, scope: Scope): unknown {
  return get(scope) ?? null
}
function itemOf(holder: unknown, index: unknown): unknown {
  if (Array.isArray(holder)) return (holder as unknown[]).at(numberOf(index)) ?? null
  if (typeof holder === 'string')
    return typeof index === 'string' ? (holder.includes(index) ? index : null) : (holder.at(numberOf(index)) ?? null)
  if (isHash(holder)) return fieldOf(holder, textFrom(index)) ?? null
  throw new RubyError(`${holder === null || holder === undefined ? 'nil' : 'the value'} has no item ${textFrom(index)}`)
}
function putItem(holder: unknown, index: unknown, value: unknown): void {
  if (Array.isArray(holder)) holder[numberOf(index) < 0 ? holder.length + numberOf(index) : numberOf(index)] = value
  else if (isHash(holder)) putField(holder, textFrom(index), value as never)
  else throw new RubyError(`${holder === null ? 'nil' : 'the value'} cannot store an item ${textFrom(index)}`)
}
function operate(operator: string, one: unknown, other: unknown): unknown {
  switch (operator) {
    case '==':
    case '===':
      return isSame(one, other)
    case '!=':
      return !isSame(one, other)
    case '=~':
    case '!~': {
      const [text, pattern] = one instanceof RegExp ? [other, one] : [one, other]
      const found = typeof text === 'string' && pattern instanceof RegExp ? pattern.exec(text) : null
      return operator === '!~' ? !found : (found?.index ?? null)
    }
    case '<=>':
      return Math.sign(compare(one, other))
    case '<':
      return compare(one, other) < 0
    case '<=':
      return compare(one, other) <= 0
    case '>':
      return compare(one, other) > 0
    case '>=':
      return compare(one, other) >= 0
    case '<<':
      if (!Array.isArray(one)) throw new RubyError('<< adds to a list')
      one.push(other)
      return one
    default:
  }
  if (operator === '+') {
    if (typeof one === 'string') {
      if (typeof other !== 'string')
        throw new RubyError(`a text and ${other === null ? 'nil' : 'another value'} cannot be joined; add .to_s`)
      return one + other
    }
    if (Array.isArray(one)) return [...(one as unknown[]), ...(other as unknown[])]
  }
  if (operator === '-' && Array.isArray(one))
    return (one as unknown[]).filter((item) => !(other as unknown[]).some((each) => isSame(each, item)))
  return calculate(operator, numericOf(one), numericOf(other))
}
