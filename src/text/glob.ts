/** Patterns of paths: `*`, `?`, `[a-z]`, `{a,b}`, and `**` for any folders. */

export function alternatives(pattern: string): string[] {
  const match = /^(.*?)\{([^{}]*)\}(.*)$/s.exec(pattern)
  return match ? match[2].split(',').flatMap((choice) => alternatives(match[1] + choice + match[3])) : [pattern]
}
const sourceOf = (part: string): string =>
  part.replace(/\[(!|\^)?((?:\\.|[^\]\\])+)\]|[*?]|[\\^$.+()[\]{}|]/g, (sign, negated: string | undefined, set: string | undefined) =>
    set !== undefined ? `[${negated ? '^' : ''}${set}]` : sign === '*' ? '[^/]*' : sign === '?' ? '[^/]' : `\\${sign}`,
  )

/** For one name without folders and without alternatives. */
export const nameMatcher = (part: string): RegExp => new RegExp(`^${sourceOf(part)}$`, 's')

/** For whole paths, and for names if the patterns have no folders. */
export function pathMatcher(patterns: readonly string[]): (path: string) => boolean {
  const partsOf = (path: string): string[] => path.split('/').filter((part) => part !== '' && part !== '.')
  const sources = patterns.flatMap(alternatives).map((pattern) => {
    const parts = partsOf(pattern)
    return [...parts, ...(parts.at(-1) === '**' ? ['*'] : [])]
      .map((part) => (part === '**' ? '(?:/[^/]+)*' : `/${sourceOf(part)}`))
      .join('')
  })
  const expression = new RegExp(`^(?:${sources.join('|')})$`, 's')
  return (path) => expression.test(`/${partsOf(path).join('/')}`)
}
