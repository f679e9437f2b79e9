/** `_source`: selects the members of a document for the response. */
import { Float } from '../../text/numbers.ts'
import { JsonText } from '../../text/json.ts'
import { parsingError } from '../body/errors.ts'
import { parseKept, type Json } from '../body/json-text.ts'
import type { ApiRequest } from '../body/request.ts'
import { byName, listOf, wildcard } from '../body/names.ts'
import type { Index } from '../indices/searchable-index.ts'

export interface SourceFilter {
  readonly isShown: boolean
  readonly includes: readonly string[]
  readonly excludes: readonly string[]
}
export const wholeSource: SourceFilter = { isShown: true, includes: [], excludes: [] }

export function sourceFilterOf(value: unknown): SourceFilter | undefined {
  if (value === undefined || value === null) return undefined
  if (typeof value === 'boolean' || value === 'true' || value === 'false') return { ...wholeSource, isShown: String(value) === 'true' }
  if (typeof value === 'string') return { ...wholeSource, includes: listOf(value) }
  if (Array.isArray(value)) return { ...wholeSource, includes: value.map(String) }
  if (typeof value !== 'object') throw parsingError(`Expected one of [VALUE_BOOLEAN, START_OBJECT] but found [VALUE_NUMBER]`)
  const { includes, include, excludes, exclude } = value as Json
  return { isShown: true, includes: listOf(includes ?? include), excludes: listOf(excludes ?? exclude) }
}
/** Reads the options from the parameters, which override the body. */
export function requestedSource(request: ApiRequest): SourceFilter | undefined {
  const filter = sourceFilterOf(request.text('_source'))
  const includes = request.list('_source_includes')
  const excludes = request.list('_source_excludes')
  if (includes.length + excludes.length === 0) return filter
  return { isShown: filter?.isShown ?? true, includes: [...(filter?.includes ?? []), ...includes], excludes }
}

/** The mapping can exclude members, or the whole source, for all documents. */
export function sourceFor(index: Index, requested: SourceFilter): SourceFilter {
  const { enabled, includes, excludes } = index.mapping.sourceParams
  if (String(enabled) === 'false') return { ...requested, isShown: false }
  if (!includes && !excludes) return requested
  return {
    isShown: requested.isShown,
    includes: requested.includes.length > 0 ? requested.includes : (includes ?? []),
    excludes: [...requested.excludes, ...(excludes ?? [])],
  }
}
export function shownSource(source: string, filter: SourceFilter): unknown {
  if (!filter.isShown) return undefined
  if (filter.includes.length + filter.excludes.length === 0) return new JsonText(source)
  return filterSource(parseKept(source), filter)
}
export function filterSource(source: unknown, { includes, excludes }: SourceFilter): unknown {
  const kept = includes.length > 0 ? keep(source, '', includes.map(matcher)) : source
  const shown = excludes.length > 0 ? drop(kept, '', excludes.map(matcher)) : kept
  return shown ?? {}
}

interface Matcher {
  /** The filter contains the path or a parent of it. */
  covers(path: string): boolean
  /** The filter may contain something below the path. */
  mayReach(path: string): boolean
}
function matcher(pattern: string): Matcher {
  const isPattern = pattern.includes('*')
  const whole = wildcard(pattern)
  const inside = wildcard(`${pattern}.*`)
  const parts = pattern.split('.')
  return {
    covers: (path) => whole.test(path) || inside.test(path),
    mayReach: (path) =>
      isPattern
        ? path.split('.').every((part, index) => parts.slice(0, index + 1).some((one) => one.includes('*')) || parts[index] === part)
        : pattern.startsWith(`${path}.`),
  }
}
function keep(value: unknown, path: string, matchers: readonly Matcher[]): unknown {
  if (Array.isArray(value)) {
    const kept = value.map((item) => keep(item, path, matchers)).filter((item) => item !== undefined)
    return kept.length > 0 ? kept : undefined
  }
  if (value === null || typeof value !== 'object' || value instanceof Float) return undefined
  const kept = byName()
  for (const [key, member] of Object.entries(value)) {
    const at = path === '' ? key : `${path}.${key}`
    if (matchers.some((one) => one.covers(at))) kept[key] = member
    else if (matchers.some((one) => one.mayReach(at))) {
      const inside = keep(member, at, matchers)
      if (inside !== undefined) kept[key] = inside
    }
  }
  return Object.keys(kept).length > 0 || path === '' ? kept : undefined
}
function drop(value: unknown, path: string, matchers: readonly Matcher[]): unknown {
  if (Array.isArray(value)) return value.map((item) => drop(item, path, matchers))
  if (value === null || typeof value !== 'object' || value instanceof Float) return value
  const kept = byName()
  for (const [key, member] of Object.entries(value)) {
    const at = path === '' ? key : `${path}.${key}`
    if (!matchers.some((one) => one.covers(at))) kept[key] = drop(member, at, matchers)
  }
  return kept
}
