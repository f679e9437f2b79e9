/**
 * A regular expression of a user that no line can keep busy. RE2 takes linear time for every pattern and text. JavaScript's engine is up to
 * fifty times faster for usual ones, so it gets the texts on which even its worst case is short.
 */
import type { RE2JS } from 're2js'
import { lengthWithin } from './backtracking.ts'

export interface Match {
  readonly index: number
  /** The whole match, then each group. */
  readonly groups: readonly (string | undefined)[]
  named(name: string): string | undefined
}
/** About a millisecond, or linear time. */
const quickSteps = (length: number): number => Math.max(250_000, 64 * length)
/** About a second. */
const bearableSteps = (): number => 250_000_000

export class Pattern {
  readonly #native: RegExp | undefined
  readonly #global: RegExp | undefined
  readonly #linear: RE2JS | undefined
  /** With both engines: the longest text for JavaScript's. Otherwise the longest that it surely finishes. */
  readonly #lengthMax: number

  /** One engine may be missing. `beginnings`: the assertions in `native` that hold only at the beginning of a text. */
  constructor(native: RegExp | undefined, linear: RE2JS | undefined, beginnings: readonly string[]) {
    this.#native = native
    this.#global = native && new RegExp(native, `${native.flags}g`)
    this.#linear = linear
    this.#lengthMax = native ? lengthWithin(native, linear ? quickSteps : bearableSteps, beginnings) : -1
  }
  /** False if RE2 lacks a part of the pattern, such as a look-ahead, and a text of this length may take very long. */
  surelyEnds(length: number): boolean {
    return this.#linear !== undefined || length <= this.#lengthMax
  }
  test(text: string): boolean {
    return this.#linear && text.length > this.#lengthMax ? this.#linear.test(text) : this.#native!.test(text)
  }
  /** Replaces every match. */
  replace(text: string, by: (match: Match) => string): string {
    if (!this.#linear || text.length <= this.#lengthMax) return text.replace(this.#global!, (...args) => by(matchOf(args)))
    let [result, from] = ['', 0]
    for (const match of linearMatches(this.#linear, text)) {
      result += text.slice(from, match.index) + by(match)
      from = match.index + match.groups[0]!.length
    }
    return result + text.slice(from)
  }
}
export function* linearMatches(linear: RE2JS, text: string): Generator<Match> {
  const matcher = linear.matcher(text)
  while (matcher.find()) {
    const groups = Array.from({ length: matcher.groupCount() + 1 }, (_, number) => matcher.group(number) ?? undefined)
    yield { index: matcher.start(), groups, named: (name) => groups[linear.namedGroups()[name]] }
  }
}
/** The function of `String.replace` receives the groups, the index, the text, and the named groups if there are any. */
function matchOf(args: readonly unknown[]): Match {
  const count = args.findIndex((one) => typeof one === 'number')
  const names = args[count + 2] as Readonly<Record<string, string | undefined>> | undefined
  return { index: args[count] as number, groups: args.slice(0, count) as Match['groups'], named: (name) => names?.[name] }
}
