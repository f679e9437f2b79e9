/**
 * Parses the syntax of `simple_query_string`. It has no errors: misplaced operators are ignored.
 *
 * `+` means and, `|` means or, and a blank means the default operator. `-` negates, `"…"~N` is a phrase, `word*` a prefix, `word~N` a fuzzy
 * term. Operators apply from left to right: `a | b + c` is `(a | b) + c`.
 */
import { fuzzyQuery, isOfText, prefixQuery } from './field-queries.ts'
import { bestOf, boosted, type IndexFields, matchNone, type QueryDsl } from './query-dsl.ts'
import { boostedNames, type TargetField, targetFields } from './target-fields.ts'
import { ClauseCount } from '../body/clause-count.ts'

export interface SimpleQueryStringParameters {
  readonly query: string
  readonly fields?: readonly string[] | undefined
  readonly default_operator?: 'and' | 'or' | undefined
  /** The enabled operators, joined by `|`; `ALL`, or the sum of their bits. */
  readonly flags?: string | number | undefined
  readonly analyzer?: string | undefined
  readonly lenient?: boolean | undefined
  readonly analyze_wildcard?: boolean | undefined
  readonly quote_field_suffix?: string | undefined
  readonly fuzzy_prefix_length?: number | undefined
  readonly fuzzy_max_expansions?: number | undefined
  readonly fuzzy_transpositions?: boolean | undefined
  readonly minimum_should_match?: string | number | undefined
  readonly boost?: number | undefined
}

/** An unknown operator in `flags`. */
export class SimpleFlagsError extends Error {}

const simpleLengthMax = 1_000_000
/** The parentheses of deeper groups are ignored. */
const depthMax = 250

const flagBits = {
  AND: 1,
  NOT: 2,
  OR: 4,
  PREFIX: 8,
  PHRASE: 16,
  PRECEDENCE: 32,
  ESCAPE: 64,
  WHITESPACE: 128,
  FUZZY: 256,
  NEAR: 512,
  SLOP: 512,
  ALL: -1,
  NONE: 0,
} as const

export function parseSimpleQueryString(parameters: SimpleQueryStringParameters, index: IndexFields): QueryDsl {
  if (parameters.query.length > simpleLengthMax)
    throw new SimpleFlagsError(`the query has ${parameters.query.length} characters; at most ${simpleLengthMax} are allowed`)
  if (parameters.query.trim() === '*') return boosted({ match_all: {} }, parameters.boost)
  const query = new Reader(parameters, index).whole() ?? matchNone
  const minimum = parameters.minimum_should_match
  const limited =
    minimum !== undefined && 'bool' in query ? { bool: { ...(query['bool'] as object), minimum_should_match: minimum } } : query
  return boosted(limited, parameters.boost)
}

function bitsOf(flags: string | number | undefined): number {
  if (typeof flags === 'number') return flags
  if (flags === undefined || flags === '') return flagBits.ALL
  return String(flags)
    .split('|')
    .reduce((bits, name) => {
      const bit = (flagBits as Record<string, number>)[name.toUpperCase()]
      if (bit === undefined) throw new SimpleFlagsError(`Unknown simple_query_string flag [${name}]`)
      return bits | bit
    }, 0)
}

type Occur = 'must' | 'should'

class Reader {
  readonly #text: string
  readonly #given: SimpleQueryStringParameters
  readonly #index: IndexFields
  readonly #flags: number
  readonly #fields: readonly TargetField[]
  readonly #lenient: boolean
  readonly #default: Occur
  /** The end of each group by its beginning. All are found in one pass, so that deep nesting does not cost more. */
  readonly #closing = new Map<number, number>()
  readonly #clauses = new ClauseCount()
  #at = 0

  constructor(given: SimpleQueryStringParameters, index: IndexFields) {
    const fields = given.fields ?? ['*']
    this.#text = given.query
    this.#given = given
    this.#index = index
    this.#flags = bitsOf(given.flags)
    this.#fields = targetFields(fields, index)
    this.#lenient = given.lenient ?? fields.some((field) => field === '*' || field.startsWith('*^'))
    this.#default = given.default_operator === 'and' ? 'must' : 'should'
    this.#pairGroups()
  }

  whole(): QueryDsl | undefined {
    return this.#until(this.#text.length, 0)
  }

  #pairGroups(): void {
    const open: number[] = []
    for (let at = 0; at < this.#text.length; at++) {
      if (this.#text[at] === '\\' && this.#has('ESCAPE')) at++
      else if (this.#text[at] === '(') open.push(at)
      else if (this.#text[at] === ')' && open.length > 0) this.#closing.set(open.pop()!, at)
    }
  }

  #until(end: number, depth: number): QueryDsl | undefined {
    const tree = new Tree(this.#default)
    let isNegated = false
    while (this.#at < end) {
      const char = this.#text[this.#at]
      if (char === '-' && this.#has('NOT')) {
        isNegated = !isNegated
        this.#at++
        continue
      }
      if (char === '(' && this.#has('PRECEDENCE')) this.#group(tree, isNegated, end, depth)
      else if (char === '"' && this.#has('PHRASE')) this.#phrase(tree, isNegated, end)
      else if (this.#endsTerm(char)) {
        if (char === '+' || char === '|') tree.join(char === '+' ? 'must' : 'should')
        this.#at++
      } else this.#term(tree, isNegated, end)
      isNegated = false
    }
    return tree.query
  }

  #group(tree: Tree, isNegated: boolean, end: number, depth: number): void {
    const closing = this.#closing.get(this.#at++)
    if (closing === undefined || closing >= end || depth >= depthMax) return
    if (closing === this.#at) tree.forget()
    else tree.add(this.#until(closing, depth + 1), isNegated)
    this.#at = closing + 1
  }

  #phrase(tree: Tree, isNegated: boolean, end: number): void {
    const start = ++this.#at
    let text = ''
    let at = start
    for (; at < end && this.#text[at] !== '"'; at++) {
      if (this.#text[at] === '\\' && this.#has('ESCAPE') && ++at >= end) break
      text += this.#text[at]
    }
    if (at >= end) return
    this.#at = at + 1
    if (at === start) return tree.forget()
    const slop = this.#text[this.#at] === '~' && this.#has('NEAR') ? this.#distance(end) : 0
    const fields = this.#fields.map((field) => {
      const name = field.name + (this.#given.quote_field_suffix ?? '')
      return this.#index.typeOf(name) === undefined ? field : { ...field, name }
    })
    tree.add(this.#match(fields, text, 'phrase', slop), isNegated)
  }

  #term(tree: Tree, isNegated: boolean, end: number): void {
    let text = ''
    let isPrefix = false
    while (this.#at < end) {
      const char = this.#text[this.#at]
      if (char === '\\' && this.#has('ESCAPE')) {
        isPrefix = false
        text += this.#text[this.#at + 1] ?? ''
        this.#at += 2
        continue
      }
      if (this.#endsTerm(char)) break
      if (char === '~' && text !== '' && this.#has('FUZZY')) {
        const distance = Math.min(this.#distance(end), 2)
        return tree.add(
          distance === 0
            ? this.#match(this.#fields, text, 'most_fields')
            : this.#each((name) => fuzzyQuery(this.#index, name, text, distance, this.#given)),
          isNegated,
        )
      }
      isPrefix = char === '*' && text !== '' && this.#has('PREFIX')
      text += char
      this.#at++
    }
    if (text !== '')
      tree.add(
        isPrefix
          ? this.#each((name) => prefixQuery(this.#index, name, text.slice(0, -1), this.#given))
          : this.#match(this.#fields, text, 'most_fields'),
        isNegated,
      )
  }

  /** The number after `~`: 2 if there is none, 0 if it is not a number. */
  #distance(end: number): number {
    const start = ++this.#at
    while (this.#at < end && !this.#endsTerm(this.#text[this.#at])) this.#at++
    const text = this.#text.slice(start, this.#at)
    return text === '' ? 2 : /^\+?\d{1,9}$/.test(text) ? Number(text) : 0
  }

  #match(fields: readonly TargetField[], query: string, type: string, slop = 0): QueryDsl {
    if (fields.length === 0) return matchNone
    this.#clauses.add(fields.length)
    const { analyzer } = this.#given
    return {
      multi_match: {
        query,
        type,
        fields: boostedNames(fields),
        ...(slop > 0 && { slop }),
        ...(this.#default === 'must' && type !== 'phrase' && { operator: 'and' }),
        ...(analyzer !== undefined && { analyzer }),
        ...(this.#lenient && { lenient: true }),
      },
    }
  }

  #each(query: (name: string) => QueryDsl): QueryDsl {
    this.#clauses.add(this.#fields.length)
    const fields = this.#lenient ? this.#fields.filter(({ name }) => isOfText(this.#index.typeOf(name))) : this.#fields
    return bestOf(
      fields.map(({ name, boost }) => boosted(query(name), boost)),
      1,
    )
  }

  #endsTerm(char: string): boolean {
    if (char === '"') return this.#has('PHRASE')
    if (char === '|') return this.#has('OR')
    if (char === '+') return this.#has('AND')
    if (char === '(' || char === ')') return this.#has('PRECEDENCE')
    return ' \t\n\r'.includes(char) && this.#has('WHITESPACE')
  }

  #has(flag: keyof typeof flagBits): boolean {
    return (this.#flags & flagBits[flag]) !== 0
  }
}

/** The query so far, and the operator for the next part. */
class Tree {
  readonly #default: Occur
  query: QueryDsl | undefined
  /** The parts that were joined last, and their operator. Further parts with the same operator go into the same list. */
  #last: { occur: Occur; parts: QueryDsl[] } | undefined
  #next: Occur | undefined

  constructor(defaultOperator: Occur) {
    this.#default = defaultOperator
  }

  /** Of several operators in a row the first one counts, and only after a part. */
  join(occur: Occur): void {
    if (this.query !== undefined) this.#next ??= occur
  }
  forget(): void {
    this.#next = undefined
  }

  add(part: QueryDsl | undefined, isNegated: boolean): void {
    if (part === undefined) return
    const query = isNegated ? { bool: { must_not: [part], should: [{ match_all: {} }] } } : part
    if (this.query === undefined) this.query = query
    else {
      const occur = this.#next ?? this.#default
      if (this.#last?.occur !== occur) {
        this.#last = { occur, parts: [this.query] }
        this.query = { bool: { [occur]: this.#last.parts } }
      }
      this.#last.parts.push(query)
    }
    this.#next = undefined
  }
}
