/** `?filter_path=`: keeps only the members of a response that match a pattern, or drops those that match a pattern after `-`. */
import { parseKept } from '../body/json-text.ts'
import { JsonText } from '../../text/json.ts'
import { byName, wildcard } from '../body/names.ts'

/** The rest of a filter below a member of the response. */
class Patterns {
  readonly #all: readonly (readonly string[])[]
  /** Results are cached, because a response repeats the same names in each item. */
  readonly #below = new Map<string, Patterns>()

  constructor(all: readonly (readonly string[])[]) {
    this.#all = all
  }
  get size(): number {
    return this.#all.length
  }
  /** Everything from here on matches. */
  get isWhole(): boolean {
    return this.#all.some((pattern) => pattern.length === 0)
  }
  below(key: string): Patterns {
    let found = this.#below.get(key)
    if (!found) {
      found = new Patterns(remaining(this.#all, key))
      if (this.#below.size < 1000) this.#below.set(key, found)
    }
    return found
  }
}

const plain = (value: unknown): unknown => (value instanceof JsonText ? parseKept(value.text) : value)

export function filterPath(value: unknown, filter: string): unknown {
  const patterns = filter.split(',').filter((pattern) => pattern !== '')
  const included = patterns.filter((pattern) => !pattern.startsWith('-')).map((pattern) => pattern.split('.'))
  const excluded = patterns.filter((pattern) => pattern.startsWith('-')).map((pattern) => pattern.slice(1).split('.'))
  let kept: unknown = value
  if (included.length > 0) kept = include(kept, new Patterns(included))
  if (excluded.length > 0) kept = exclude(kept, new Patterns(excluded))
  return kept === undefined ? {} : kept
}

/** The patterns that remain below `key`. An empty one means that everything below matches. */
function remaining(patterns: readonly (readonly string[])[], key: string): string[][] {
  const found: string[][] = []
  for (const pattern of patterns) {
    const [first, ...rest] = pattern
    if (first === '**') {
      found.push([...pattern])
      if (rest.length > 0 && wildcard(rest[0]).test(key)) found.push(rest.slice(1))
      if (rest.length === 0) found.push([])
    } else if (first !== undefined && wildcard(first).test(key)) found.push(rest)
  }
  // Several `**` reach the same rest in many ways.
  return [...new Map(found.map((pattern) => [JSON.stringify(pattern), pattern])).values()]
}

function include(value: unknown, patterns: Patterns): unknown {
  const from = plain(value)
  if (Array.isArray(from)) {
    const kept = from.map((item) => include(item, patterns)).filter((item) => item !== undefined)
    return kept.length > 0 ? kept : undefined
  }
  if (from === null || typeof from !== 'object' || !isTree(from)) return undefined
  const kept = byName()
  let count = 0
  for (const key in from) {
    const member = (from as Record<string, unknown>)[key]
    const below = patterns.below(key)
    if (below.size === 0 || member === undefined) continue
    const inside = below.isWhole ? member : include(member, below)
    if (inside === undefined) continue
    kept[key] = inside
    count++
  }
  return count > 0 ? kept : undefined
}

function exclude(value: unknown, patterns: Patterns): unknown {
  const from = plain(value)
  if (Array.isArray(from)) return from.map((item) => exclude(item, patterns))
  if (from === null || typeof from !== 'object' || !isTree(from)) return value
  const kept = byName()
  for (const [key, member] of Object.entries(from)) {
    const below = patterns.below(key)
    if (below.isWhole) continue
    const inside = below.size > 0 ? exclude(member, below) : member
    const isEmptied = below.size > 0 && typeof inside === 'object' && inside !== null && Object.keys(inside).length === 0
    if (!isEmptied) kept[key] = inside
  }
  return kept
}

/** Objects that represent a single value, such as `Double`, have no members to filter. */
const isTree = (value: object): boolean => Object.getPrototypeOf(value) === Object.prototype || Object.getPrototypeOf(value) === null
