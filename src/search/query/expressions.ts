/** Regular expressions as trees, and their derivatives: what the rest of a text must match after one character. */

export type Ranges = readonly (readonly [number, number])[]
/** Equal expressions are the same object. */
export interface Expression {
  readonly kind: 'nothing' | 'empty' | 'set' | 'then' | 'or' | 'and' | 'not' | 'star'
  readonly id: number
  readonly isNullable: boolean
  readonly items: readonly Expression[]
  readonly ranges: Ranges
  /** By code point. */
  derivatives: Map<number, Expression> | undefined
}

const topPoint = 0x10ffff
/** Expressions, items and derivatives of one pattern. This limits its time and its memory. */
const workMax = 1_000_000

export class Expressions {
  readonly #known = new Map<string, Expression>()
  readonly #tooComplex: () => Error
  #work = 0
  readonly nothing = this.#make('nothing', false)
  readonly empty = this.#make('empty', true)
  readonly any = this.setOf([[0, topPoint]])
  readonly anything = this.star(this.any)

  constructor(tooComplex: () => Error) {
    this.#tooComplex = tooComplex
  }
  #spend(work: number): void {
    if ((this.#work += work) > workMax) throw this.#tooComplex()
  }
  #make(kind: Expression['kind'], isNullable: boolean, items: readonly Expression[] = [], ranges: Ranges = []): Expression {
    this.#spend(1 + items.length)
    const key = `${kind}${items.map(({ id }) => id).join()}${ranges.join()}`
    let found = this.#known.get(key)
    if (!found) this.#known.set(key, (found = { kind, id: this.#known.size, isNullable, items, ranges, derivatives: undefined }))
    return found
  }

  setOf(ranges: Ranges, isNegated = false): Expression {
    const kept = isNegated ? inverseOf(ranges) : ranges
    return kept.length === 0 ? this.nothing : this.#make('set', false, [], kept)
  }
  star(item: Expression): Expression {
    if (item.kind === 'star') return item
    return item === this.nothing || item === this.empty ? this.empty : this.#make('star', true, [item])
  }
  pair(left: Expression, right: Expression): Expression {
    if (left === this.nothing || right === this.nothing) return this.nothing
    if (left === this.empty) return right
    if (right === this.empty) return left
    return this.#make('then', left.isNullable && right.isNullable, [left, right])
  }
  sequence(items: readonly Expression[]): Expression {
    return items.reduceRight((right, left) => this.pair(left, right), this.empty)
  }
  or(given: readonly Expression[]): Expression {
    const all = given.flatMap((one) => (one.kind === 'or' ? one.items : [one]))
    this.#spend(all.length)
    const items = new Set(all)
    items.delete(this.nothing)
    if (items.has(this.anything)) return this.anything
    const kept = [...items].sort((a, b) => a.id - b.id)
    const isNullable = kept.some((item) => item.isNullable)
    return kept.length < 2 ? (kept[0] ?? this.nothing) : this.#make('or', isNullable, kept)
  }
  and(left: Expression, right: Expression): Expression {
    if (left === this.nothing || right === this.nothing) return this.nothing
    if (left === right || right === this.anything) return left
    if (left === this.anything) return right
    return this.#make('and', left.isNullable && right.isNullable, [left, right])
  }
  not(item: Expression): Expression {
    return item.kind === 'not' ? item.items[0] : this.#make('not', !item.isNullable, [item])
  }

  derivative(of: Expression, point: number): Expression {
    let found = of.derivatives?.get(point)
    if (!found) (of.derivatives ??= new Map()).set(point, (found = this.#derive(of, point)))
    return found
  }
  #derive(of: Expression, point: number): Expression {
    this.#spend(1)
    const [first, second] = of.items
    switch (of.kind) {
      case 'nothing':
      case 'empty':
        return this.nothing
      case 'set':
        return of.ranges.some(([low, high]) => point >= low && point <= high) ? this.empty : this.nothing
      case 'then': {
        const inFirst = this.pair(this.derivative(first, point), second)
        return first.isNullable ? this.or([inFirst, this.derivative(second, point)]) : inFirst
      }
      case 'or':
        return this.or(of.items.map((item) => this.derivative(item, point)))
      case 'and':
        return this.and(this.derivative(first, point), this.derivative(second, point))
      case 'not':
        return this.not(this.derivative(first, point))
      case 'star':
        return this.pair(this.derivative(first, point), of)
    }
  }
}

function inverseOf(ranges: Ranges): Ranges {
  const inverse: [number, number][] = []
  let from = 0
  for (const [low, high] of [...ranges].sort((a, b) => a[0] - b[0])) {
    if (low > from) inverse.push([from, low - 1])
    from = Math.max(from, high + 1)
  }
  if (from <= topPoint) inverse.push([from, topPoint])
  return inverse
}
