/**
 * The tree: the znodes, the sessions and their ephemeral znodes, the ACL lists and the quotas. Transactions change it, in order of zxid.
 * Applying one twice has the effect of applying it once. Replay needs that, as a fuzzy snapshot may contain later transactions already.
 *
 * Restoring: call `clear()`, then `restoreSession`, `restoreAcl` and `restoreNode` for the contents of a snapshot, then
 * `finishRestore(zxid)`, then `apply` for the later transactions of the logs. `beginSnapshot()` returns the contents of a new snapshot.
 */
import { lowOf } from '../../wire/int64.ts'
import type { Acl, Stat, StatPersisted } from '../protocol/records.ts'
import { errorCode } from '../protocol/errors.ts'
import { op } from '../protocol/op-codes.ts'
import type { SimpleBody, Transaction, TxnHeader } from '../protocol/transactions.ts'
import { AclCache, openAcl, openAclId } from './acl-cache.ts'
import { contentDigest, createdAt, DigestSum, isDigested } from './digest.ts'
import { containerOwner, lifetimeOf, ownerOfTTL, type ExtendedTypes, type Lifetime } from './owner.ts'
import { PathTable } from './path-table.ts'
import { parentOf, reserved } from './paths.ts'
import { formatStats, limitsName, parseQuota, QuotaPaths, quotaPathOf, statsName, statsPath } from './quota.ts'
import { SlabMemory } from './slabs.ts'
import { LiveWalk, type TreeWalk } from './tree-walk.ts'
import { Watches } from './watches.ts'
import { statOf, Znode } from './znode.ts'

/** The result of a transaction, or of one operation of a multi. */
export interface Applied {
  readonly type: number
  /** An error code, or 0 if the transaction succeeded. */
  readonly err: number
  readonly path: string
  /** The Stat after this operation, or undefined if the reply has none. */
  readonly stat: Stat | undefined
  readonly operations: readonly Applied[] | undefined
  /** For a reconfig: the new configuration. */
  readonly data?: Buffer | null
}

/** A snapshot that is being written. Until `close`, the tree keeps the ACL lists that the snapshot refers to. */
export interface TreeSnapshot {
  /** The snapshot contains every transaction up to this one; replay begins after it. */
  readonly zxid: bigint
  readonly sessionCount: number
  /** Arrays of numbers, not objects, because there may be a hundred thousand sessions. */
  readonly sessionIds: BigInt64Array
  readonly sessionTimeouts: Int32Array
  readonly acls: readonly { readonly id: number; readonly acl: readonly Acl[] }[]
  walk(): TreeWalk
  /** Must be called, also after an error. */
  close(): void
}
const noStat: StatPersisted = {
  czxid: 0n,
  mzxid: 0n,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: 0n,
  pzxid: 0n,
}
const configAcl: readonly Acl[] = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]
const noPaths: ReadonlySet<string> = new Set()

export class ZnodeTree {
  readonly watches = new Watches()
  readonly acls = new AclCache()
  /** Timeouts in ms of the sessions that have been created and not closed, by session id. */
  readonly sessions = new Map<bigint, number>()
  readonly quotas = new QuotaPaths()
  readonly types: ExtendedTypes
  readonly digestSum = new DigestSum()
  lastProcessedZxid = 0n
  /** The digests after the last 1,024 transactions whose zxid is divisible by 128, for the command `hash`. */
  readonly digestLog: { zxid: bigint; digest: bigint }[] = []
  readonly #nodes: PathTable<Znode>
  readonly #ephemerals = new Map<bigint, Set<string>>()
  readonly #containers = new Set<string>()
  readonly #ttls = new Set<string>()
  #memory = new SlabMemory()
  #snapshots = 0
  /** For open snapshots: the ACL number that each znode had before its first change. */
  readonly #aclBefore = new Map<string, number>()
  #dataSize = 0
  #ephemeralCount = 0

  /** `seed` is that of `PathTable`. It changes no result. */
  constructor(types: ExtendedTypes = { extendedTypes: false, emulate353: false }, seed = 0) {
    this.#nodes = new PathTable(seed)
    this.types = types
    this.clear()
    this.#addReserved()
  }

  // ---- reading

  get(path: string): Znode | undefined {
    return this.#nodes.get(path === '/' ? '' : path)
  }
  /** The same with the hash of a `PathTable` that has this tree's `seed`. The root's path is ''. */
  getHashed(path: string, hash: number): Znode | undefined {
    return this.#nodes.get(path, hash)
  }
  get seed(): number {
    return this.#nodes.seed
  }
  /** The root counts twice, as in Apache's server. */
  get nodeCount(): number {
    return this.#nodes.size + 1
  }
  get ephemeralCount(): number {
    return this.#ephemeralCount
  }
  /** Bytes of all paths and data. */
  get approximateDataSize(): number {
    return this.#dataSize
  }
  get digest(): bigint {
    return this.digestSum.value
  }
  aclOf(node: Znode): readonly Acl[] {
    return this.acls.get(node.aclId) ?? openAcl
  }
  lifetimeOf(node: Znode): Lifetime {
    return node.isPersistent ? 'persistent' : lifetimeOf(node.ephemeralOwner, this.types)
  }
  /** Whether clients see `ephemeralOwner`. For containers and TTL znodes they see 0. */
  showsOwner(node: Znode): boolean {
    return node.isPersistent || this.lifetimeOf(node) === 'ephemeral'
  }
  statOf(node: Znode): Stat {
    return statOf(node, this.showsOwner(node) ? node.ephemeralOwner : 0n)
  }
  /** The names of the children, without the parent's path. */
  childrenOf(node: Znode): string[] {
    const from = node.path.length + 1
    const names: string[] = []
    for (let child = node.firstChild; child; child = child.nextSibling) names.push(child.path.slice(from))
    return names
  }
  /** The number of znodes below `path`. For the root it is `nodeCount` − 2, as in Apache's server. */
  descendantCount(path: string): number {
    return path === '/' ? this.nodeCount - 2 : (this.get(path)?.descendants().length ?? 0)
  }
  ephemeralsOf(session: bigint): ReadonlySet<string> {
    return this.#ephemerals.get(session) ?? noPaths
  }
  ephemerals(): ReadonlyMap<bigint, ReadonlySet<string>> {
    return this.#ephemerals
  }
  containers(): ReadonlySet<string> {
    return this.#containers
  }
  ttls(): ReadonlySet<string> {
    return this.#ttls
  }

  // ---- applying

  /** Changes the tree and triggers the watches. Never throws because of a transaction's content: in a replay, parts of it may be done. */
  apply({ header, body }: Transaction): Applied {
    let applied: Applied
    switch (body.type) {
      case op.createSession:
        this.sessions.set(header.clientId, body.timeOut)
        applied = plain(op.createSession)
        break
      case op.closeSession:
        this.#closeSession(header, body.paths2Delete)
        applied = plain(op.closeSession)
        break
      case op.multi:
        applied = this.#applyMulti(body.operations, header)
        break
      default:
        applied = this.#applySimple(body, header)
    }
    if (header.zxid > this.lastProcessedZxid) this.lastProcessedZxid = header.zxid
    if ((lowOf(header.zxid) & 127) === 0) {
      this.digestLog.push({ zxid: header.zxid, digest: this.digest })
      if (this.digestLog.length > 1024) this.digestLog.shift()
    }
    return applied
  }

  /** Writes the ensemble's configuration into /zookeeper/config. Every server does so itself, by no transaction. `time`: wall clock, ms. */
  configure(text: Buffer, { version, time }: { version: bigint; time: number }): void {
    const node = this.#nodes.get(reserved.config)
    if (!node || (node.mzxid === version && node.version === -1 && node.data?.equals(text))) return
    this.#replaceData(node, reserved.config, text)
    node.version = -1
    node.mzxid = version
    node.mtime = time
    this.watches.changed(reserved.config, version, this.aclOf(node))
  }

  #applyMulti(operations: readonly SimpleBody[], header: TxnHeader): Applied {
    const failing = operations.findIndex((operation) => operation.type === op.error)
    const results = operations.map((operation, at): Applied => {
      if (failing < 0) return this.#applySimple(operation, header)
      const code = operation.type === op.error ? operation.err : at < failing ? errorCode.ok : errorCode.runtimeInconsistency
      return failed(op.error, code)
    })
    const err = failing < 0 ? (results.find((result) => result.err !== 0)?.err ?? 0) : results[failing].err
    return { type: op.multi, err, path: '', stat: undefined, operations: results }
  }
  #applySimple(body: SimpleBody, header: TxnHeader): Applied {
    switch (body.type) {
      case op.create:
      case op.create2:
        return this.#create(body, header, body.ephemeral ? header.clientId : 0n)
      case op.createContainer:
        return this.#create(body, header, containerOwner)
      case op.createTTL:
        return this.#create(body, header, ownerOfTTL(body.ttl, this.types))
      case op.delete:
      case op.deleteContainer:
        return this.#delete(body.type, body.path, header.zxid)
      case op.setData:
      case op.reconfig:
        return this.#setData(body, header)
      case op.setACL:
        return this.#setACL(body)
      case op.check:
        return plain(op.check)
      case op.error:
        return failed(op.error, body.err)
      default:
        return body satisfies never
    }
  }

  #create(
    body: { type: number; path: string; data: Buffer | null; acl: Acl[] | null; parentCVersion: number; content?: number },
    { zxid, time }: TxnHeader,
    owner: bigint,
  ): Applied {
    const { path } = body
    const parentPath = parentOf(path)
    const parent = this.#nodes.get(parentPath)
    if (!parent) return failed(body.type, errorCode.noNode, path)
    const hash = this.#nodes.hashOf(path)
    const existing = path === '/' ? this.get(path) : this.#nodes.get(path, hash)
    if (existing) {
      // A fuzzy snapshot already contained the znode. Its ACL may be newer than the snapshot's table, and its parent's counts may be older.
      this.#changeAcl(existing, body.acl ?? openAcl)
      if (body.type === op.create && body.parentCVersion > parent.cversion)
        this.#countCreation(parent, parentPath, body.parentCVersion, zxid)
      return failed(body.type, errorCode.nodeExists, path)
    }
    const node = new Znode(this.#memory, path, body.data, this.acls.use(body.acl ?? openAcl), createdAt(zxid, time, owner))
    const cversion = body.parentCVersion === -1 ? (parent.cversion + 1) | 0 : body.parentCVersion
    if (cversion > parent.cversion) this.#countCreation(parent, parentPath, cversion, zxid)
    this.#link(node, parent, body.content ?? contentDigest(path, body.data), hash)
    // Counting replaces the data of a new znode for the counts, which may lie in the counted subtree.
    const { dataLength } = node
    if (path.startsWith(reserved.quota)) this.#quotaNodeCreated(path, parentPath)
    this.#count(path, 1, dataLength)
    if (!this.watches.isEmpty) this.watches.created(path, zxid, this.aclOf(node), this.aclOf(parent))
    return { type: body.type, err: 0, path, stat: body.type === op.create ? undefined : this.statOf(node), operations: undefined }
  }
  #countCreation(parent: Znode, path: string, cversion: number, zxid: bigint): void {
    parent.cversion = cversion
    parent.pzxid = zxid
    this.#digestStat(parent, path)
  }
  #delete(type: number, path: string, zxid: bigint): Applied {
    const parentPath = parentOf(path)
    const parent = this.#nodes.get(parentPath)
    if (!parent) return failed(type, errorCode.noNode, path)
    // Update the parent even if the znode does not exist: a fuzzy snapshot may lack the znode and still have its parent's old pzxid.
    if (zxid > parent.pzxid) {
      parent.pzxid = zxid
      this.#digestStat(parent, parentPath)
    }
    const node = this.#nodes.get(path)
    if (!node) return failed(type, errorCode.noNode, path)
    // A fuzzy snapshot of Apache's server may have the children of a later znode at this path. Later transactions create them again.
    if (node.childCount > 0) for (const below of node.descendants().toReversed()) this.#delete(type, below.path, zxid)
    const acl = this.aclOf(node)
    const { dataLength } = node
    this.#unlink(node, parent)
    if (path.startsWith(reserved.quota) && path.endsWith(`/${limitsName}`)) this.quotas.delete(quotaPathOf(parentPath))
    this.#count(path, -1, -dataLength)
    if (!this.watches.isEmpty) this.watches.deleted(path, zxid, acl, this.aclOf(parent))
    return { type, err: 0, path, stat: undefined, operations: undefined }
  }
  #setData(
    body: { type: number; path: string; data: Buffer | null; version: number; content?: number },
    { zxid, time }: TxnHeader,
  ): Applied {
    const { path } = body
    const node = this.get(path)
    if (!node) return failed(body.type, errorCode.noNode, path)
    const before = node.dataLength
    this.#replaceData(node, path, body.data, body.content)
    node.mtime = time
    node.mzxid = zxid
    node.version = body.version
    this.#digestStat(node, path)
    this.#count(path, 0, node.dataLength - before)
    if (!this.watches.isEmpty) this.watches.changed(path, zxid, this.aclOf(node))
    return {
      type: body.type,
      err: 0,
      path,
      stat: this.statOf(node),
      operations: undefined,
      ...(body.type === op.reconfig && { data: body.data }),
    }
  }
  #setACL(body: { path: string; acl: Acl[] | null; version: number }): Applied {
    const { path } = body
    const node = this.get(path)
    if (!node) return failed(op.setACL, errorCode.noNode, path)
    const key = path === '/' ? '' : path
    if (this.#snapshots > 0 && !this.#aclBefore.has(key)) this.#aclBefore.set(key, node.aclId)
    node.aversion = body.version
    this.#changeAcl(node, body.acl ?? openAcl)
    this.#digestStat(node, path)
    return { type: op.setACL, err: 0, path, stat: this.statOf(node), operations: undefined }
  }
  #changeAcl(node: Znode, acl: readonly Acl[]): void {
    const before = node.aclId
    node.aclId = this.acls.use(acl)
    if (this.#snapshots === 0) this.acls.release(before)
    else this.#released.push(before)
  }
  /** ACL numbers to release once no snapshot is open. Until then a snapshot's table may contain them, so they must keep their meaning. */
  readonly #released: number[] = []

  #closeSession({ clientId, zxid }: TxnHeader, paths: readonly string[] | null): void {
    if (paths) for (const path of paths) this.#delete(op.delete, path, zxid)
    // The session has ephemeral znodes left if the transaction was written without its list (closeSessionTxn.enabled=false).
    for (const path of this.ephemeralsOf(clientId)) this.#delete(op.delete, path, zxid)
    this.sessions.delete(clientId)
  }

  #link(node: Znode, parent: Znode | undefined, content: number, hash?: number): void {
    const { path } = node
    this.#nodes.set(node, hash)
    parent?.addChild(node)
    this.#dataSize += path.length + node.dataLength
    node.content = content
    node.digest = 0
    this.#digestStat(node, path)
    switch (this.lifetimeOf(node)) {
      case 'ephemeral': {
        const owned = this.#ephemerals.get(node.ephemeralOwner)
        if (owned) owned.add(path)
        else this.#ephemerals.set(node.ephemeralOwner, new Set([path]))
        this.#ephemeralCount++
        break
      }
      case 'container':
        this.#containers.add(path)
        break
      case 'ttl':
        this.#ttls.add(path)
        break
      case 'persistent':
    }
  }
  #unlink(node: Znode, parent: Znode): void {
    const { path } = node
    this.#nodes.delete(node)
    parent.removeChild(node)
    this.#dataSize -= path.length + node.dataLength
    if (isDigested(path)) this.digestSum.subtract(node.digest >>> 0)
    if (this.#snapshots === 0) this.acls.release(node.aclId)
    else this.#released.push(node.aclId)
    switch (this.lifetimeOf(node)) {
      case 'ephemeral': {
        const owned = this.#ephemerals.get(node.ephemeralOwner)
        if (owned?.delete(path)) this.#ephemeralCount--
        if (owned?.size === 0) this.#ephemerals.delete(node.ephemeralOwner)
        break
      }
      case 'container':
        this.#containers.delete(path)
        break
      case 'ttl':
        this.#ttls.delete(path)
        break
      case 'persistent':
    }
    node.release()
  }
  #replaceData(node: Znode, path: string, data: Buffer | null, content = contentDigest(path === '/' ? '' : path, data)): void {
    this.#dataSize -= node.dataLength
    node.setData(data)
    this.#dataSize += node.dataLength
    node.content = content
  }
  /** Must be called after every change of a znode's stat or data. */
  #digestStat(node: Znode, path: string): void {
    if (!isDigested(path)) return
    this.digestSum.subtract(node.digest >>> 0)
    node.digest = node.digestNow()
    this.digestSum.add(node.digest >>> 0)
  }

  // ---- quotas

  #quotaNodeCreated(path: string, parentPath: string): void {
    if (path.endsWith(`/${limitsName}`)) this.quotas.add(quotaPathOf(parentPath))
    else if (path.endsWith(`/${statsName}`)) this.#recount(quotaPathOf(parentPath))
  }
  /** Counts the znodes and bytes of a subtree, including its root, and writes them into its stats znode. */
  #recount(quotaPath: string): void {
    const stats = this.#nodes.get(statsPath(quotaPath))
    if (!stats) return
    const top = this.#nodes.get(quotaPath)
    const counted = top ? [top, ...top.descendants()] : []
    const size = counted.reduce((sum, { dataLength }) => sum + dataLength, 0)
    this.#replaceData(stats, statsPath(quotaPath), formatStats(counted.length, size))
  }
  /** Adds to the counts of the quota that covers `path`. Changes neither version nor time of the stats znode, and triggers no watch. */
  #count(path: string, nodes: number, size: number): void {
    const covering = this.quotas.covering(path)
    if (covering === undefined || (nodes === 0 && size === 0)) return
    const stats = this.#nodes.get(statsPath(covering))
    if (!stats) return
    const counted = parseQuota(stats.data)
    this.#replaceData(stats, statsPath(covering), formatStats(counted.count + nodes, counted.bytes + size))
  }

  // ---- restoring

  clear(): void {
    this.#nodes.clear()
    this.#memory = new SlabMemory()
    this.#ephemerals.clear()
    this.#containers.clear()
    this.#ttls.clear()
    this.sessions.clear()
    this.acls.clear()
    this.quotas.clear()
    this.digestSum.clear()
    this.digestLog.length = 0
    this.lastProcessedZxid = 0n
    this.#dataSize = 0
    this.#ephemeralCount = 0
  }
  restoreSession(id: bigint, timeoutMs: number): void {
    this.sessions.set(id, timeoutMs)
  }
  restoreAcl(id: number, acl: readonly Acl[]): void {
    this.acls.restore(id, acl)
  }
  /** Adds a znode, parents first; the root's path is ''. Throws if the parent or the ACL number is unknown, or if the path exists. */
  restoreNode(path: string, data: Buffer | null, aclId: number, stat: StatPersisted): void {
    if (this.#nodes.get(path)) throw new Error(`znode ${path || '/'} appears twice`)
    const parent = path === '' ? undefined : this.#nodes.get(parentOf(path))
    if (path !== '' && !parent) throw new Error(`znode ${path} appears before its parent`)
    if (!this.acls.restoreUse(aclId))
      throw new Error(`znode ${path || '/'} has the ACL number ${aclId}, which the snapshot's table does not have`)
    this.#link(new Znode(this.#memory, path, data, aclId, stat), parent, contentDigest(path, data))
  }
  /** Must be called after the last znode, with the zxid in the snapshot's name. */
  finishRestore(zxid: bigint): void {
    this.#addReserved()
    this.acls.purgeUnused()
    this.lastProcessedZxid = zxid
    for (const { path } of this.get(reserved.quota)!.descendants()) {
      if (!path.endsWith(`/${limitsName}`)) continue
      this.quotas.add(quotaPathOf(parentOf(path)))
      this.#recount(quotaPathOf(parentOf(path)))
    }
  }
  #addReserved(): void {
    const add = (path: string, data: Buffer | null, aclId: number, stat = noStat): void => {
      if (!this.#nodes.get(path))
        this.#link(
          new Znode(this.#memory, path, data, aclId, stat),
          path === '' ? undefined : this.#nodes.get(parentOf(path)),
          contentDigest(path, data),
        )
    }
    const empty = Buffer.alloc(0)
    add('', empty, openAclId)
    add(reserved.zookeeper, empty, openAclId)
    add(reserved.quota, empty, openAclId)
    if (!this.#nodes.get(reserved.config)) add(reserved.config, empty, this.acls.use(configAcl), { ...noStat, aversion: -1 })
  }

  // ---- snapshots

  beginSnapshot(): TreeSnapshot {
    this.#snapshots++
    const zxid = this.lastProcessedZxid
    const sessionCount = this.sessions.size
    const sessionIds = new BigInt64Array(sessionCount)
    const sessionTimeouts = new Int32Array(sessionCount)
    let index = 0
    for (const [id, timeoutMs] of this.sessions) {
      sessionIds[index] = id
      sessionTimeouts[index++] = timeoutMs
    }
    let open = true
    return {
      zxid,
      sessionCount,
      sessionIds,
      sessionTimeouts,
      acls: this.acls.entries(),
      walk: () => new LiveWalk(this.#nodes.get(''), this.#aclBefore, zxid),
      close: () => {
        if (!open) return
        open = false
        if (--this.#snapshots > 0) return
        this.#aclBefore.clear()
        for (const id of this.#released) this.acls.release(id)
        this.#released.length = 0
      },
    }
  }
}

function plain(type: number): Applied {
  return { type, err: 0, path: '', stat: undefined, operations: undefined }
}
function failed(type: number, err: number, path = ''): Applied {
  return { type, err, path, stat: undefined, operations: undefined }
}
