import { SearchError } from '../body/errors.ts'

/** `minimum_should_match`: `2`, `-1`, `75%`, `-25%` or `3<90%` of `count` optional clauses. */
export function minimumOf(given: unknown, count: number): number {
  let text = String(given).trim()
  if (text.includes('<')) {
    let chosen: string | undefined
    for (const condition of text.replace(/\s*<\s*/g, '<').split(/\s+/)) {
      const [above, rule] = condition.split('<')
      if (count > Number(above)) chosen = rule
      else break
    }
    if (chosen === undefined) return count
    text = chosen
  }
  const value = text.endsWith('%') ? Math.trunc((count * Number(text.slice(0, -1))) / 100) : Number(text)
  if (Number.isNaN(value)) throw new SearchError(400, 'number_format_exception', `For input string: "${text}"`)
  return value < 0 ? count + value : value
}
