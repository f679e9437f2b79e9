/**
 * Patterns whose fields have one name by the Elastic Common Schema and another before it. `{IP client.ip|clientip}` is `%{IP:[client][ip]}`
 * or `%{IP:clientip}`. With `?` in front, a `-` may stand in its place; with `~`, only the schema leaves it out. `!` does the same for
 * `None`.
 */

const field = /\{([?~!]?)([A-Z\d_]+) (@?[\w.]+)(:int|:float)?\|([\w-]+(?::int|:float)?)\}/g

export function withFields(patterns: Readonly<Record<string, string>>, ecs: boolean): Record<string, string> {
  const written = (_: string, mark: string, pattern: string, path: string, type = '', before: string): string => {
    const name = ecs ? (path.includes('.') ? `[${path.split('.').join('][')}]` : path) : before
    const one = `%{${pattern}:${name}${ecs ? type : ''}}`
    if (mark === '!') return ecs ? `(?:None|${one})` : one
    return mark === '?' || (mark === '~' && ecs) ? `(?:-|${one})` : one
  }
  return Object.fromEntries(Object.entries(patterns).map(([name, text]) => [name, text.replace(field, written)]))
}
