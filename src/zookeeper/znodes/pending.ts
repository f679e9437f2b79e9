/** The changes of writes that are prepared but not applied yet: the newest state of each znode they touch. */
import type { Acl } from '../protocol/records.ts'
import type { Digested } from './digest.ts'
import { PathTable } from './path-table.ts'
import type { ZnodeTree } from './tree.ts'

/** A znode after all prepared writes. */
export class PendingNode implements Digested {
  readonly path: string
  exists = true
  childCount: number
  acl: readonly Acl[]
  /** `contentDigest` and `znodeDigest`: see digest.ts. */
  content: number
  digest: number
  czxid: bigint
  mzxid: bigint
  pzxid: bigint
  ctime: number
  mtime: number
  version: number
  cversion: number
  aversion: number
  ephemeralOwner: bigint
  /** The zxid of the last transaction that changes the znode; 0 until `add`. */
  changedBy = 0n
  /** That of the path in a `PathTable`; 0 until it is known. */
  hash = 0

  constructor(
    path: string,
    acl: readonly Acl[],
    stat: Digested,
    { content, digest, childCount }: { content: number; digest: number; childCount: number },
  ) {
    this.path = path
    this.childCount = childCount
    this.acl = acl
    this.content = content
    this.digest = digest
    this.czxid = stat.czxid
    this.mzxid = stat.mzxid
    this.pzxid = stat.pzxid
    this.ctime = stat.ctime
    this.mtime = stat.mtime
    this.version = stat.version
    this.cversion = stat.cversion
    this.aversion = stat.aversion
    this.ephemeralOwner = stat.ephemeralOwner
  }
}

export class PendingChanges {
  readonly #tree: ZnodeTree
  readonly #newest: PathTable<PendingNode>
  /** The znode and the zxid of each change. A znode that is changed in place is in the list several times. */
  #nodes: PendingNode[] = []
  #zxids: bigint[] = []
  /** Index of the first change that is not applied. Entries before it are removed from time to time. */
  #applied = 0
  /** Between `begin` and `commit`: the znode that each change since `#undoFrom` replaced. */
  #undo: (PendingNode | undefined)[] | undefined
  #undoFrom = 0

  constructor(tree: ZnodeTree) {
    this.#tree = tree
    this.#newest = new PathTable(tree.seed)
  }
  get size(): number {
    return this.#nodes.length - this.#applied
  }

  /** The znode after all prepared writes, or undefined if it will not exist. To change it, call `writable`, then `add`. */
  find(path: string): PendingNode | undefined {
    const key = path === '/' ? '' : path
    const hash = this.#newest.hashOf(key)
    const pending = this.#newest.get(key, hash)
    if (pending) return pending.exists ? pending : undefined
    const node = this.#tree.getHashed(key, hash)
    if (!node) return undefined
    const { content, digest, childCount } = node
    const found = new PendingNode(key, this.#tree.aclOf(node), node, { content, digest: digest >>> 0, childCount })
    found.hash = hash
    return found
  }
  /** Returns `node`, or a copy of it if `rollback` may have to restore it. */
  writable(node: PendingNode): PendingNode {
    return this.#undo && node.changedBy !== 0n ? new PendingNode(node.path, node.acl, node, node) : node
  }
  add(zxid: bigint, node: PendingNode): void {
    node.hash ||= this.#newest.hashOf(node.path)
    this.#undo?.push(this.#newest.get(node.path, node.hash))
    this.#nodes.push(node)
    this.#zxids.push(zxid)
    if (node.changedBy === 0n) this.#newest.set(node, node.hash)
    node.changedBy = zxid
  }
  /** Until `commit`, `rollback` can undo the changes that follow. */
  begin(): void {
    this.#undo = []
    this.#undoFrom = this.#nodes.length
  }
  /** Undoes every change since `begin`. Does nothing without a `begin`. */
  rollback(): void {
    if (!this.#undo) return
    while (this.#nodes.length > this.#undoFrom) {
      const node = this.#nodes.pop() as PendingNode
      this.#zxids.pop()
      const before = this.#undo.pop()
      if (before) this.#newest.set(before)
      else this.#newest.delete(node)
    }
  }
  /** Keeps the changes since `begin`. */
  commit(): void {
    this.#undo = undefined
  }
  /** Removes the changes up to `zxid`, which the tree holds once they are applied. */
  appliedUpTo(zxid: bigint): void {
    const nodes = this.#nodes
    const zxids = this.#zxids
    while (this.#applied < nodes.length && zxids[this.#applied] <= zxid) {
      const node = nodes[this.#applied++]
      if (node.changedBy <= zxid) this.#newest.delete(node, node.hash)
    }
    if (this.#applied === nodes.length) {
      this.#nodes = []
      this.#zxids = []
      this.#applied = 0
    } else if (this.#applied * 2 > nodes.length) {
      this.#nodes = nodes.slice(this.#applied)
      this.#zxids = zxids.slice(this.#applied)
      this.#applied = 0
    }
  }
  *[Symbol.iterator](): Iterator<PendingNode> {
    for (let at = this.#applied; at < this.#nodes.length; at++) yield this.#nodes[at]
  }
}
