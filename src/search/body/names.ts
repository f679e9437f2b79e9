/** Patterns and lists in the names of indices, fields and response filters. */
import { Glob } from '../../text/glob.ts'

/** `*` matches any text. All other characters are literal. */
export const wildcard = (pattern: string): Glob => new Glob(pattern.split('*'))
export const isPattern = (name: string): boolean => name.includes('*')

export function matches(pattern: string, name: string): boolean {
  return pattern === name || pattern === '*' || (isPattern(pattern) && wildcard(pattern).test(name))
}
/** Splits `a,b`. An absent or empty text is an empty list. */
export function listOf(value: unknown): string[] {
  if (value === undefined || value === null || value === '') return []
  if (Array.isArray(value)) return value.map(String)
  return String(value)
    .split(',')
    .filter((item) => item !== '')
}

/** An empty object for names that users choose. In `{}`, `constructor` exists already, and `__proto__` leads to what all objects share. */
export const byName = <T = unknown>(): Record<string, T> => Object.create(null) as Record<string, T>
