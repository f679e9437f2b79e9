/** Patterns and lists in the names of indices, fields and response filters. */

/** `*` matches any text. All other characters are literal. */
export function wildcard(pattern: string): { test(name: string): boolean } {
  const parts = pattern.split('*')
  return { test: (name) => hasParts(name, parts) }
}
/** Whether the name consists of these parts with any text between them. A regular expression would try every way to place them. */
export function hasParts(name: string, parts: readonly string[]): boolean {
  if (parts.length === 1) return name === parts[0]
  const last = parts.length - 1
  if (!name.startsWith(parts[0]) || !name.endsWith(parts[last])) return false
  let at = parts[0].length
  for (let index = 1; index < last; index++) {
    at = name.indexOf(parts[index], at)
    if (at === -1) return false
    at += parts[index].length
  }
  return at <= name.length - parts[last].length
}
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
