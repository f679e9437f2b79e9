/** The walk through the tree that writes a snapshot, while transactions change the tree. */
import { highOf, lowOf } from '../../wire/int64.ts'
import type { Znode } from './znode.ts'

/** Walks through all znodes, the root ('') first and parents before children. Transactions may be applied between two calls of `next`. */
export interface TreeWalk {
  /** Moves to the next znode. `passed`: it has skipped `passedMax` znodes that are newer than the snapshot; call `next` again. */
  next(): 'znode' | 'passed' | 'end'
  /** The path of the current znode. `path`, `node` and `aclId` are valid until the next transaction is applied. */
  readonly path: string
  readonly node: Znode
  readonly aclId: number
}
/** After skipping this many znodes in a row, `next` returns, so that the caller can pause the walk there too. */
export const passedMax = 256

export class LiveWalk implements TreeWalk {
  readonly #aclBefore: ReadonlyMap<string, number>
  readonly #high: number
  readonly #low: number
  /** For each depth the next znode to look at, which may have been deleted since. */
  readonly #stack: (Znode | undefined)[]
  path = ''
  #node: Znode | undefined

  constructor(root: Znode | undefined, aclBefore: ReadonlyMap<string, number>, zxid: bigint) {
    this.#stack = [root]
    this.#aclBefore = aclBefore
    this.#high = highOf(zxid)
    this.#low = lowOf(zxid) >>> 0
  }
  get node(): Znode {
    if (!this.#node) throw new Error('the walk has no current znode: call next() until it returns znode')
    return this.#node
  }
  get aclId(): number {
    return (this.#aclBefore.size > 0 ? this.#aclBefore.get(this.path) : undefined) ?? this.node.aclId
  }
  next(): 'znode' | 'passed' | 'end' {
    // Go on with the current children of the last znode. Those created meanwhile are too new for the snapshot and are skipped below.
    if (this.#node?.firstChild) this.#stack.push(this.#node.firstChild)
    this.#node = undefined
    for (let passed = 0; passed < passedMax;) {
      const { length } = this.#stack
      if (length === 0) return 'end'
      const node = this.#stack[length - 1]
      if (!node) {
        this.#stack.pop()
        continue
      }
      this.#stack[length - 1] = node.nextSibling
      // Skip a znode that was created or deleted since the snapshot began. Replaying the log creates or deletes it again.
      if (node.isReleased || node.isYoungerThan(this.#high, this.#low)) {
        passed++
        continue
      }
      this.path = node.path
      this.#node = node
      return 'znode'
    }
    return 'passed'
  }
}
