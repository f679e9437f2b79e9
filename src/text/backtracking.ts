/**
 * An upper bound for the work of JavaScript's regular expressions. They try one way to match after the other: `.*a.*b` takes n³ steps on a
 * text of n characters, and `(\w+\s?)+:` takes 2ⁿ.
 */

/** A part of a pattern has this many ways to match at one position, and trying all of them takes this many steps. */
interface Cost {
  readonly ways: number
  readonly steps: number
}
const tokens = /\\(?:k<[^>]*>|[pPu]\{[^}]*\}|[^])|\[(?:\\[^]|[^\]\\])*\]|\((?:\?(?:<?[=!]|<[^>]*>|:))?|(?:[*+?]|\{\d+(?:,\d*)?\})\??|[^]/g
const repetition = /^(?:([*+?])|\{(\d+)(,(\d*))?\})/
/** Longer texts can exhaust the stack of the engine. */
const lengthMax = 2 ** 20

/**
 * The length of texts up to which a search takes at most `stepsMax(length)` steps. `beginnings` are the sources of assertions that hold
 * only at the beginning of a text.
 */
export function lengthWithin({ source }: RegExp, stepsMax: (length: number) => number, beginnings: readonly string[]): number {
  const parts = [...source.matchAll(tokens)]
  const isBeginning = (at: number): boolean =>
    at < parts.length &&
    beginnings.some((one) => source.startsWith(one, parts[at].index) && !repetition.test(source.slice(parts[at].index + one.length)))
  let length = 1
  while (length <= lengthMax && new Estimate(parts, length, isBeginning).search() <= stepsMax(length)) length *= 2
  return Math.floor(length / 2)
}

class Estimate {
  readonly #parts: readonly RegExpMatchArray[]
  readonly #length: number
  readonly #isBeginning: (at: number) => boolean
  #at = 0
  constructor(parts: readonly RegExpMatchArray[], length: number, isBeginning: (at: number) => boolean) {
    this.#parts = parts
    this.#length = length
    this.#isBeginning = isBeginning
  }
  /** An alternative is tried at every position, unless it fails at once behind the first. */
  search(): number {
    let steps = 0
    do {
      const isAnchored = this.#isBeginning(this.#at)
      steps += isAnchored ? this.#sequence().steps + this.#length : this.#sequence().steps * (this.#length + 1)
    } while (this.#next() === '|')
    return steps
  }
  #next(): string | undefined {
    return this.#parts[this.#at++]?.[0]
  }
  #sequence(): Cost {
    let [ways, steps] = [1, 0]
    while (this.#at < this.#parts.length && !/^[|)]/.test(this.#parts[this.#at][0])) {
      const part = this.#repeated(this.#atom())
      steps += ways * part.steps
      ways *= part.ways
    }
    return { ways, steps }
  }
  #atom(): Cost {
    const token = this.#next()!
    if (!token.startsWith('(')) return { ways: 1, steps: /^\\[k1-9]/.test(token) ? this.#length : 1 }
    let [ways, steps] = [0, 1]
    do {
      const alternative = this.#sequence()
      ways += alternative.ways
      steps += alternative.steps
    } while (this.#next() === '|')
    // The engine never returns into a look-around.
    return { ways: /[=!]$/.test(token) ? 1 : ways, steps }
  }
  #repeated(atom: Cost): Cost {
    const [found, sign, from, comma, to] = repetition.exec(this.#parts[this.#at]?.[0] ?? '') ?? []
    if (found === undefined) return atom
    this.#at++
    const min = sign === undefined ? Number(from) : sign === '+' ? 1 : 0
    const given = sign === '?' ? 1 : sign !== undefined || to === '' ? Infinity : comma === undefined ? min : Number(to)
    // Each optional round takes a character.
    const max = Math.min(given, min + this.#length)
    return {
      ways: max === 1 ? atom.ways + 1 - min : (max - min + 1) * atom.ways ** max,
      steps: max * atom.ways ** Math.max(0, max - 1) * atom.steps,
    }
  }
}
