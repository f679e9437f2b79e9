/**
 * Patterns with `*`, for names, terms and paths. A match takes at most the length of the text times that of the pattern. A regular
 * expression, as `picomatch` makes it, tries every way to place the stars: `*a*a*a*a*a*a*a*a*b` takes seconds for 40 letters.
 */

/** A text that is not empty, a sticky expression for one character, or null for a star. */
type Item = string | RegExp | null

export class Glob {
  readonly #items: Item[] = []

  /** Each piece is a literal text or a list of texts and `oneOf`s. Any text may stand between two pieces. */
  constructor(pieces: readonly (string | readonly (string | RegExp)[])[]) {
    const items = this.#items
    for (let index = 0; index < pieces.length; index++) {
      const piece = pieces[index]
      if (index > 0 && items.at(-1) !== null) items.push(null)
      if (typeof piece !== 'string') for (const item of piece) if (item !== '') items.push(item)
      if (typeof piece === 'string' && piece !== '') items.push(piece)
    }
  }
  /** After a mismatch only the last star takes more: whatever an earlier star could take, this one can take too. */
  test(text: string): boolean {
    const items = this.#items
    let behindStar = -1
    let starEnd = 0
    for (let at = 0, index = 0; index < items.length || at < text.length;) {
      const item = items[index]
      if (item === null) {
        behindStar = ++index
        starEnd = at
        if (index === items.length) return true
      } else if (typeof item === 'string' && index === behindStar) {
        if (++index === items.length) return text.length - item.length >= at && text.endsWith(item)
        starEnd = text.indexOf(item, at)
        if (starEnd === -1) return false
        at = starEnd + item.length
      } else if (item !== undefined && (at = endOf(item, text, at)) !== -1) index++
      else if (behindStar === -1 || starEnd >= text.length) return false
      else {
        index = behindStar
        at = ++starEnd
      }
    }
    return true
  }
}
function endOf(item: string | RegExp, text: string, at: number): number {
  if (typeof item === 'string') return text.startsWith(item, at) ? at + item.length : -1
  item.lastIndex = at
  return item.test(text) ? item.lastIndex : -1
}
/** One character of a set such as `a-z` or `^0-9`, or any one. */
export const oneOf = (set?: string): RegExp => (set === undefined ? /./suy : new RegExp(`[${set}]`, 'y'))

/** For the name of a file: `*`, `?`, `[a-z]`, `[!a-z]`. */
export function nameGlob(pattern: string): Glob {
  const pieces: (string | RegExp)[][] = [[]]
  for (const [sign, negated, set] of pattern.matchAll(/\[([!^])?((?:\\.|[^\]\\])+)\]|[^*?[]+|./gs))
    if (sign === '*') pieces.push([])
    else pieces.at(-1)!.push(set !== undefined ? oneOf(negated ? `^${set}` : set) : sign === '?' ? oneOf() : sign)
  return new Glob(pieces)
}

/** Each pair of braces multiplies the patterns. */
const alternativesMax = 10_000

/** The patterns that `{a,b}` stands for. */
export function alternatives(pattern: string): string[] {
  const found = new Set([pattern])
  for (const one of found) {
    const match = /\{([^{}]*)\}/.exec(one)
    if (!match) continue
    found.delete(one)
    for (const choice of match[1].split(',')) found.add(one.slice(0, match.index) + choice + one.slice(match.index + match[0].length))
    if (found.size > alternativesMax) throw new RangeError(`the braces of ${pattern} give more than ${alternativesMax} paths. Use * or […]`)
  }
  return [...found]
}

/** For whole paths, and for names if the patterns have no folders. `**` stands for any folders. */
export function pathMatcher(patterns: readonly string[]): (path: string) => boolean {
  const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.')
  const all = patterns.flatMap(alternatives).map((pattern) => {
    const names = namesOf(pattern)
    return [...names, ...(names.at(-1) === '**' ? ['*'] : [])].map((name) => (name === '**' ? undefined : nameGlob(name)))
  })
  return (path) => {
    const names = namesOf(path)
    /** `places`: the numbers of names that the globs so far can take, in ascending order. */
    const step = (places: number[], glob: Glob | undefined): number[] =>
      glob
        ? places.filter((at) => at < names.length && glob.test(names[at])).map((at) => at + 1)
        : [...names.keys()].filter((at) => at >= places[0])
    return all.some((globs) => globs.reduce(step, [0]).includes(names.length))
  }
}
