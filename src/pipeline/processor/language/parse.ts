/**
 * Parses Logstash's configuration language.
 *
 *     config    := section*                     section := ("input" | "filter" | "output") "{" statement* "}"
 *     statement := plugin | branch              plugin  := name "{" (name "=>" value)* "}"      no comma between settings
 *     branch    := "if" condition "{" … "}" ("else if" condition "{" … "}")* ("else" "{" … "}")?
 *     value     := plugin | bareword | text | number | "[" value, … "]" | "{" (key "=>" value)* "}"
 *
 * A bareword has at least two characters. A backslash in a text stays unchanged, unless `escapes` is true.
 */
import { floatOf, integerIn } from '../../../text/numbers.ts'
import type { BranchNode, Comparison, Condition, Operand, Pipeline, Place, PluginNode, SectionType, Setting, Statement } from './ast.ts'
import { PipelineConfigError } from './config-error.ts'

export interface ConfigSource {
  /** The name of the file, for messages. */
  readonly file: string
  readonly text: string
}
interface ParseOptions {
  /** `config.support_escapes`: replaces `\n`, `\t`, `\"` and other escapes in texts. */
  readonly escapes?: boolean
  /** Returns the value for `${NAME}` in a text, or undefined for an unknown name. */
  readonly variable?: (name: string) => string | undefined
}

/** Limits the depth of the recursion. */
const depthMax = 100

/** Parses all files as one pipeline. Their sections are joined in the order of the files. */
export function parsePipeline(sources: readonly ConfigSource[], options: ParseOptions = {}): Pipeline {
  const sections: Record<SectionType, Statement[]> = { input: [], filter: [], output: [] }
  for (const source of sources) new Parser(source, options).sections(sections)
  const ids = new Set<string>()
  for (const statement of Object.values(sections).flat()) checkIds(statement, ids)
  return sections
}
function checkIds(statement: Statement, ids: Set<string>): void {
  if (statement.kind === 'branch') {
    for (const each of [...statement.cases.flatMap(({ body }) => body), ...statement.otherwise]) checkIds(each, ids)
    return
  }
  const id = statement.settings.get('id')
  if (id?.kind !== 'text') return
  if (ids.has(id.text)) throw new PipelineConfigError(`two plugins have the id "${id.text}"; give each its own`, statement.place)
  ids.add(id.text)
}

class Parser {
  readonly #file: string
  readonly #text: string
  readonly #escapes: boolean
  readonly #variable: (name: string) => string | undefined
  #at = 0
  #depth = 0

  constructor({ file, text }: ConfigSource, { escapes = false, variable = () => undefined }: ParseOptions) {
    this.#file = file
    this.#text = text
    this.#escapes = escapes
    this.#variable = variable
  }

  sections(into: Record<SectionType, Statement[]>): void {
    for (this.#skip(); this.#at < this.#text.length; this.#skip()) {
      const type = this.#take(/(?:input|filter|output)(?![\w-])/y)
      if (type === undefined) throw this.#expected('input, filter or output')
      into[type as SectionType].push(...this.#body())
    }
  }

  #body(): Statement[] {
    this.#open('{')
    if (++this.#depth > depthMax) throw this.#error(`blocks are nested more than ${depthMax} deep`)
    const statements: Statement[] = []
    for (;;) {
      this.#skip()
      if (this.#accept('}')) break
      if (this.#at >= this.#text.length) throw this.#expected('a plugin, if, or }')
      statements.push(this.#take(/if(?=[\s[("'!#/]|$)/y) === undefined ? this.#plugin('a plugin, if, or }') : this.#branch())
    }
    this.#depth--
    return statements
  }

  #branch(): BranchNode {
    const cases = [{ condition: this.#condition(), body: this.#body() }]
    for (;;) {
      const before = this.#at
      this.#skip()
      if (this.#take(/else(?![\w-])/y) === undefined) {
        this.#at = before
        return { kind: 'branch', cases, otherwise: [] }
      }
      this.#skip()
      if (this.#take(/if(?![\w-])/y) === undefined) return { kind: 'branch', cases, otherwise: this.#body() }
      cases.push({ condition: this.#condition(), body: this.#body() })
    }
  }

  #plugin(expected: string): PluginNode {
    const place = this.#place()
    const name = this.#name()
    if (name === undefined) throw this.#expected(expected)
    return this.#pluginBody(name, place)
  }
  #pluginBody(name: string, place: Place): PluginNode {
    this.#open('{')
    const settings = new Map<string, Setting>()
    for (let isFirst = true; ; isFirst = false) {
      const before = this.#at
      this.#skip()
      if (this.#accept('}')) return { kind: 'plugin', name, settings, place }
      if (!isFirst && this.#at === before) throw this.#expected('white space or } (settings have no commas between them)')
      const key = this.#name()
      if (key === undefined) throw this.#expected(`a setting of ${name}, or }`)
      this.#arrow(key)
      const value = this.#value(`a value for ${key}`)
      const known = settings.get(key)
      settings.set(key, known ? joined(known, value) : value)
    }
  }
  /** A name, with or without quotes. */
  #name(): string | undefined {
    return this.#take(/[A-Za-z0-9_-]+/y) ?? this.#quoted({ isRaw: true })
  }
  #arrow(key: string): void {
    this.#skip()
    if (!this.#accept('=>')) throw this.#expected(`=> after ${key}`)
    this.#skip()
  }

  #value(expected: string): Setting {
    if (++this.#depth > depthMax) throw this.#error(`values are nested more than ${depthMax} deep`)
    const value = this.#simpleValue() ?? this.#list() ?? this.#hash() ?? this.#codec()
    if (value === undefined) throw this.#expected(expected)
    this.#depth--
    return value
  }
  #simpleValue(): Setting | undefined {
    const number = this.#take(/-?[0-9]+(?:\.[0-9]*)?/y)
    if (number !== undefined)
      return { kind: 'number', value: number.includes('.') ? floatOf(Number(number)) : integerIn(number), text: number }
    const text = this.#quoted()
    return text === undefined ? undefined : { kind: 'text', text }
  }
  #list(): Setting | undefined {
    if (!this.#accept('[')) return undefined
    const items: Setting[] = []
    this.#skip()
    if (this.#accept(']')) return { kind: 'list', items }
    for (;;) {
      items.push(this.#value('a value or ]'))
      this.#skip()
      if (this.#accept(']')) return { kind: 'list', items }
      if (!this.#accept(',')) throw this.#expected(', or ]')
      this.#skip()
    }
  }
  #hash(): Setting | undefined {
    if (!this.#accept('{')) return undefined
    const entries: [string, Setting][] = []
    for (let isFirst = true; ; isFirst = false) {
      const before = this.#at
      this.#skip()
      if (this.#accept('}')) return { kind: 'hash', entries }
      if (!isFirst && this.#at === before) throw this.#expected('white space or } (entries have no commas between them)')
      const keyPlace = this.#place()
      const key = this.#take(/-?[0-9]+(?:\.[0-9]*)?/y) ?? this.#quoted() ?? this.#take(/[A-Za-z_][A-Za-z0-9_]+/y)
      if (key === undefined) throw this.#expected('a key or }')
      if (entries.some(([known]) => known === key))
        throw new PipelineConfigError(`the hash contains the key "${key}" twice; remove one`, keyPlace)
      this.#arrow(key)
      entries.push([key, this.#value(`a value for ${key}`)])
    }
  }
  /** A bareword, or a plugin such as `codec => json { … }`. */
  #codec(): Setting | undefined {
    const place = this.#place()
    const word = this.#take(/[A-Za-z_][A-Za-z0-9_]+/y)
    if (word === undefined) return undefined
    const before = this.#at
    this.#skip()
    if (this.#text[this.#at] === '{') return { kind: 'plugin', plugin: this.#pluginBody(word, place) }
    this.#at = before
    return { kind: 'text', text: word }
  }

  /** `and` and `nand` bind more tightly than `or` and `xor`. Equal operators associate to the right, as in Logstash. */
  #condition(): Condition {
    if (++this.#depth > depthMax) throw this.#error(`conditions are nested more than ${depthMax} deep`)
    const left = this.#conjunction()
    this.#skip()
    const operator = this.#take(/(?:or|xor)(?![\w-])/y) as 'or' | 'xor' | undefined
    const condition: Condition = operator ? { kind: operator, left, right: this.#condition() } : left
    this.#depth--
    return condition
  }
  #conjunction(): Condition {
    const left = this.#expression()
    this.#skip()
    const operator = this.#take(/(?:and|nand)(?![\w-])/y) as 'and' | 'nand' | undefined
    return operator ? { kind: operator, left, right: this.#conjunction() } : left
  }
  #expression(): Condition {
    this.#skip()
    if (this.#accept('(')) return this.#inParentheses()
    if (this.#take(/!(?!=|~)/y) !== undefined) {
      this.#skip()
      if (this.#accept('(')) return { kind: 'not', of: this.#inParentheses() }
      const reference = this.#selector()
      if (reference === undefined) throw this.#expected('( or [field] after !')
      return { kind: 'not', of: { kind: 'truthy', of: { kind: 'field', reference } } }
    }
    const left = this.#operand('a condition')
    this.#skip()
    if (this.#take(/in(?![\w-])/y) !== undefined) return { kind: 'in', isNegative: false, item: left, list: this.#rightOperand('in') }
    if (this.#take(/not\s+in(?![\w-])/y) !== undefined)
      return { kind: 'in', isNegative: true, item: left, list: this.#rightOperand('not in') }
    const match = this.#take(/[=!]~/y)
    if (match !== undefined) return { kind: 'match', isNegative: match === '!~', left, pattern: this.#pattern() }
    const operator = this.#take(/[=!<>]=|[<>]/y) as Comparison | undefined
    if (operator !== undefined) return { kind: 'compare', operator, left, right: this.#rightOperand(operator) }
    if (left.kind === 'list') throw this.#expected('==, !=, <, <=, >, >=, =~, !~, in or not in')
    return { kind: 'truthy', of: left }
  }
  #inParentheses(): Condition {
    const condition = this.#condition()
    this.#skip()
    if (!this.#accept(')')) throw this.#expected(')')
    return condition
  }
  #rightOperand(operator: string): Operand {
    this.#skip()
    return this.#operand(`a text, number, [field] or list after ${operator}`)
  }
  #operand(expected: string): Operand {
    const reference = this.#selector()
    if (reference !== undefined) return { kind: 'field', reference }
    const value = this.#simpleValue() ?? this.#list()
    if (value === undefined) throw this.#expected(expected)
    return operandOf(value)
  }
  /** A reference such as `[a][b]`. A list such as `[5, 6]` differs from it by a comma or a quote. */
  #selector(): string | undefined {
    return this.#take(/(?:\[[^\][,"']+\])+/y)
  }
  #pattern(): string {
    this.#skip()
    const between = this.#take(/\/(?:\\.|[^\\/])*\//sy)
    const pattern = between === undefined ? this.#quoted() : between.slice(1, -1).replaceAll('\\/', '/')
    if (pattern === undefined) throw this.#expected('/a regular expression/ or a text')
    return pattern
  }

  // ---- characters

  #quoted({ isRaw = false } = {}): string | undefined {
    const begin = this.#at
    const quote = this.#text[begin]
    if (quote !== '"' && quote !== "'") return undefined
    // A backslash belongs to a quote behind it, also when another backslash stands before it.
    const text = this.#take(quote === '"' ? /"(?:[^\\"]|\\"|\\(?!"))*"/y : /'(?:[^\\']|\\'|\\(?!'))*'/y)
    if (text === undefined)
      throw this.#error(
        `this text has no closing ${quote}${this.#text.slice(begin).includes(`\\${quote}`) ? `; behind a backslash, ${quote} belongs to the text` : ''}`,
      )
    const inside = text.slice(1, -1)
    return isRaw ? inside : this.#withVariables(this.#escapes ? unescaped(inside) : inside, begin)
  }
  /** Replaces `${NAME}` and `${NAME:default}`. */
  #withVariables(text: string, begin: number): string {
    return text.replace(/\$\{(\w+)(?::([^}]*))?\}/g, (_, name: string, otherwise: string | undefined) => {
      const value = this.#variable(name) ?? otherwise
      if (value !== undefined) return value
      this.#at = begin
      throw this.#error(`the environment has no variable ${name}; set it, or write \${${name}:a default}`)
    })
  }
  #open(bracket: string): void {
    this.#skip()
    if (!this.#accept(bracket)) throw this.#expected(bracket)
  }
  #accept(text: string): boolean {
    if (!this.#text.startsWith(text, this.#at)) return false
    this.#at += text.length
    return true
  }
  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const [found] = pattern.exec(this.#text) ?? []
    if (found !== undefined) this.#at += found.length
    return found
  }
  /** Skips white space and comments. */
  #skip(): void {
    this.#take(/(?:\s+|#[^\r\n]*)+/y)
  }
  #place(): Place {
    const before = this.#text.slice(0, this.#at).split(/\r\n|\r|\n/)
    return { file: this.#file, line: before.length, column: before.at(-1)!.length + 1 }
  }
  #expected(what: string): PipelineConfigError {
    const [found] = /^\S{1,20}/.exec(this.#text.slice(this.#at)) ?? []
    return this.#error(`expected ${what}, found ${found ?? 'the end of the file'}`)
  }
  #error(message: string): PipelineConfigError {
    return new PipelineConfigError(message, this.#place())
  }
}

function operandOf(value: Setting): Operand {
  switch (value.kind) {
    case 'text':
      return value
    case 'number':
      return { kind: 'number', value: value.value }
    case 'list':
      return { kind: 'list', items: value.items.map(operandOf) }
    default:
      throw new PipelineConfigError('conditions can only compare texts, numbers, fields and lists of them')
  }
}

/** Joins a setting that occurs twice: hashes and lists are merged, single values become a list. */
function joined(known: Setting, more: Setting): Setting {
  if (known.kind === 'hash' && more.kind === 'hash') {
    const entries = new Map(known.entries)
    for (const [key, value] of more.entries) {
      const present = entries.get(key)
      if (present?.kind === 'text' && value.kind === 'text' && present.text === value.text) continue
      entries.set(key, present ? joined(present, value) : value)
    }
    return { kind: 'hash', entries: [...entries] }
  }
  const items = [known, more].flatMap((each) => (each.kind === 'list' ? each.items : [each]))
  return { kind: 'list', items }
}

const escapes: Readonly<Record<string, string>> = { 'n': '\n', 'r': '\r', 't': '\t', '"': '"', "'": "'", '\\': '\\', '/': '/' }
function unescaped(text: string): string {
  return text.replace(/\\([nrt"'\\/])/g, (_, letter: string) => escapes[letter])
}
