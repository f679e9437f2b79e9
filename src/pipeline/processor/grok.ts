/** Grok expressions: regular expressions with named patterns, `%{IP:client} %{INT:bytes:int}`. */
import { floatOf, integerIn, type Numeric } from '../../text/numbers.ts'
import { corePatterns } from './patterns/core.ts'
import { ecsPatterns, legacyPatterns } from './patterns/fields.ts'
import { programPatterns } from './patterns/programs.ts'
import { rubyRegExp } from './ruby-regexp.ts'

class GrokError extends Error {}
/** Undefined for a group that has not matched. */
type Captured = string | Numeric | undefined

interface Group {
  /** The name of the group in the regular expression. */
  readonly name: string
  readonly field: string
  readonly type: 'int' | 'float' | undefined
}
/** A field, and the number of the group that has its value. */
interface Capture extends Group {
  readonly index: number
}
/** A deeper nesting means that a pattern refers to itself. */
const depthMax = 50
/** Limits the size of an expression after all patterns were inserted. */
const sizeMax = 1_000_000

export function patternsFor(ecs: boolean): ReadonlyMap<string, string> {
  return new Map(Object.entries({ ...corePatterns, ...programPatterns(ecs), ...(ecs ? ecsPatterns : legacyPatterns) }))
}
/** Reads a file of patterns: `NAME regular expression` in each line, and comments that begin with `#`. */
export function readPatterns(text: string): [string, string][] {
  return text.split(/\r\n|\n|\r/).flatMap((line): [string, string][] => {
    const match = /^\s*([^#\s]\S*)\s+(.+)$/.exec(line)
    return match ? [[match[1], match[2].trimEnd()]] : []
  })
}

export class Grok {
  readonly captures: readonly Capture[]
  readonly #plain: RegExp
  /** For texts with characters beyond ASCII, where `\b` has another meaning. Compiled when it is needed. */
  #unicode: RegExp | undefined
  readonly #makeUnicode: () => RegExp

  constructor(expression: string, patterns: ReadonlyMap<string, string>, { namedOnly = true } = {}) {
    const expansion = new Expansion(patterns, namedOnly)
    const source = expansion.expand(expression, 0)
    const compile = (unicode: boolean): ReturnType<typeof numbered> => {
      const own = new Map<string, number>()
      const rename = (name: string): string => {
        if (/^grok\d+$/.test(name)) return name
        // A group with a name in the expression itself sets the field of that name.
        const count = (own.get(name) ?? 0) + 1
        own.set(name, count)
        return expansion.ownGroup(name, count)
      }
      return numbered(rubyRegExp(source, { rename, unicode, isMultiline: true }))
    }
    const { pattern, indexOf } = compile(false)
    this.#plain = pattern
    this.#makeUnicode = () => compile(true).pattern
    this.captures = expansion.groups.flatMap((group) => {
      const index = indexOf.get(group.name)
      return index === undefined ? [] : [{ ...group, index }]
    })
  }

  /** The text of each group, by its number. */
  match(text: string): readonly (string | undefined)[] | undefined {
    return this.regExpFor(text).exec(text) ?? undefined
  }
  regExpFor(text: string): RegExp {
    // oxlint-disable-next-line no-control-regex -- it finds characters beyond ASCII
    return /^[\x00-\x7f]*$/.test(text) ? this.#plain : (this.#unicode ??= this.#makeUnicode())
  }
}

/** The same expression with numbered groups: creating an object with all names costs more than matching. */
function numbered({ source, flags }: RegExp): { pattern: RegExp; indexOf: ReadonlyMap<string, number> } {
  const indexOf = new Map<string, number>()
  let count = 0
  const tokens = /\\k<(\w+)>|\\.|\[(?:\\.|[^\\\]])*\]|\(\?<([A-Za-z_]\w*)>|\((?!\?)/gs
  const groups = source.replace(tokens, (token: string, _: string | undefined, name: string | undefined) => {
    if (name === undefined && token !== '(') return token
    count++
    if (name !== undefined) indexOf.set(name, count)
    return '('
  })
  // The parentheses separate the number from a digit that follows.
  const pattern = groups.replace(tokens, (token: string, reference: string | undefined) =>
    reference === undefined ? token : `(?:\\${indexOf.get(reference)})`,
  )
  return { pattern: new RegExp(pattern, flags), indexOf }
}

/** Parses the beginning of a text like Ruby's `to_i` and `to_f`. */
export function capturedValue(text: string | undefined, type: Capture['type']): Captured {
  if (text === undefined || type === undefined) return text
  const number = type === 'int' ? Number.parseInt(text, 10) : Number.parseFloat(text)
  if (type === 'float') return floatOf(Number.isFinite(number) ? number : 0)
  return Number.isSafeInteger(number) ? number : integerIn(/^[+-]?\d+/.exec(text.trimStart())?.[0] ?? '0')
}

class Expansion {
  readonly groups: Group[] = []
  readonly #patterns: ReadonlyMap<string, string>
  readonly #namedOnly: boolean
  #size = 0

  constructor(patterns: ReadonlyMap<string, string>, namedOnly: boolean) {
    this.#patterns = patterns
    this.#namedOnly = namedOnly
  }
  expand(expression: string, depth: number): string {
    if (depth > depthMax) throw new GrokError(`the pattern refers to itself: ${expression.slice(0, 100)}`)
    const expanded = expression.replace(
      /%\{(\w+)(?::((?:\[[^\]]+\])+|[^:}]+))?(?::(\w+))?(?:=((?:\\.|[^}])*))?\}/g,
      (_, name: string, field?: string, type?: string, definition?: string) => {
        const pattern = definition ?? this.#patterns.get(name)
        if (pattern === undefined) throw new GrokError(`pattern %{${name}} is not defined; see pattern_definitions and patterns_dir`)
        const group = field ?? (this.#namedOnly ? undefined : name)
        if (group === undefined) return `(?:${this.expand(pattern, depth + 1)})`
        // Any other type means a text, as in Logstash.
        const own = this.#add(group, type === 'int' || type === 'float' ? type : undefined)
        return `(?<${own}>${this.expand(pattern, depth + 1)})`
      },
    )
    this.#size += expanded.length
    if (this.#size > sizeMax * (depth + 1)) throw new GrokError('the expression is too large after its patterns are inserted')
    return expanded
  }
  /** The name of the group for the `count`th `(?<name>…)` of the expression. */
  ownGroup(field: string, count: number): string {
    const known = this.groups.filter((group) => group.field === field && group.name.startsWith('own'))
    return known[count - 1]?.name ?? this.#add(field, undefined, 'own')
  }
  #add(field: string, type: Group['type'], kind = 'grok'): string {
    const name = `${kind}${this.groups.length}`
    this.groups.push({ name, field, type })
    return name
  }
}
