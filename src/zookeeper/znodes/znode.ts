/**
 * One znode. A server must be able to hold millions of them. So the numbers and small data are in slabs outside the heap (slabs.ts), and
 * the children of a znode are a list that runs through them.
 */
import { highOf, int64Of, lowOf } from '../../wire/int64.ts'
import type { Writer } from '../../wire/writer.ts'
import type { Stat, StatPersisted } from '../protocol/records.ts'
import { placedDigest } from './digest.ts'
import { placedMax, Slab, type SlabMemory } from './slabs.ts'

/**
 * Data that is too large for a slab and at most this size is stored as a Latin-1 string, which takes 16 bytes more than the data. A Buffer
 * of its own would take 300 more, and a Buffer from Node's pool would keep the pool's 8 KiB alive.
 */
const packedMax = 16 * 1024
/** Up to this many bytes are copied in a loop, which is faster than making a view of them. */
const loopMax = 256

/** Offsets of the numbers in the znode's place. They are big-endian, and the first sixty bytes have the order that the digest needs. */
const czxidAt = 0
const mzxidAt = 8
const pzxidAt = 16
const ctimeAt = 24
const mtimeAt = 32
const versionAt = 40
const cversionAt = 44
const aversionAt = 48
const ownerAt = 52
const contentAt = 60
const digestAt = 64
const aclAt = 68
/** Offset and length of data in a slab, 16 bits each. */
const dataAt = 76
const dataSizeAt = 78
const numbersSize = 80

export class Znode {
  readonly #slab: Slab
  /** Undefined once the znode is released. Reading it then throws an error, instead of returning the numbers of another znode. */
  #view: DataView | undefined
  readonly #at: number
  /** The slab that holds small data, at the offset in the numbers; the data itself if it is larger; '' for empty data; null for no data. */
  #data: Slab | string | Buffer | null = null
  /** '' for the root. */
  readonly path: string
  #firstChild: Znode | undefined
  #childCount = 0
  #next: Znode | undefined
  /** That of the first child is the last one. */
  #previous: Znode | undefined

  /** Takes places in `memory` until `release`. Copies `data`, which may be a view of a larger buffer. */
  constructor(memory: SlabMemory, path: string, data: Uint8Array | null, aclId: number, stat: StatPersisted) {
    const slab = memory.poolFor(numbersSize).withRoom()
    const at = slab.take()
    const view = slab.view
    this.path = path
    this.#slab = slab
    this.#view = view
    this.#at = at
    setBigint(view, at + czxidAt, stat.czxid)
    setBigint(view, at + mzxidAt, stat.mzxid)
    setBigint(view, at + pzxidAt, stat.pzxid)
    setInt64(view, at + ctimeAt, stat.ctime)
    setInt64(view, at + mtimeAt, stat.mtime)
    view.setInt32(at + versionAt, stat.version)
    view.setInt32(at + cversionAt, stat.cversion)
    view.setInt32(at + aversionAt, stat.aversion)
    setBigint(view, at + ownerAt, stat.ephemeralOwner)
    view.setInt32(at + contentAt, 0)
    view.setInt32(at + digestAt, 0)
    view.setFloat64(at + aclAt, aclId)
    this.setData(data)
  }
  /** Gives the places back. Afterwards only `path`, `isReleased`, `firstChild` and `nextSibling` may be read. */
  release(): void {
    this.setData(null)
    this.#view = undefined
    this.#slab.give(this.#at)
  }

  get isReleased(): boolean {
    return this.#view === undefined
  }

  /** Children are in the order in which they were added. */
  get firstChild(): Znode | undefined {
    return this.#firstChild
  }
  /** A removed child keeps its next sibling, so that a walk that has stopped there can go on. */
  get nextSibling(): Znode | undefined {
    return this.#next
  }
  get childCount(): number {
    return this.#childCount
  }
  addChild(child: Znode): void {
    const first = (this.#firstChild ??= child)
    const last = first.#previous
    if (last) last.#next = child
    child.#previous = last
    first.#previous = child
    this.#childCount++
  }
  removeChild(child: Znode): void {
    const first = this.#firstChild!
    const following = child.#next ?? first
    following.#previous = child.#previous
    if (child === first) this.#firstChild = child.#next
    else child.#previous!.#next = child.#next
    child.#previous = undefined
    this.#childCount--
  }
  /** All znodes below this one, parents before their children. */
  descendants(): Znode[] {
    const found: Znode[] = []
    const addChildrenOf = (parent: Znode): void => {
      for (let child = parent.#firstChild; child; child = child.#next) found.push(child)
    }
    addChildrenOf(this)
    for (const parent of found) addChildrenOf(parent)
    return found
  }

  /** Not a getter: V8 calls its runtime for each use of a private one, which takes ten times as long. */
  #numbers(): DataView {
    const view = this.#view
    if (view === undefined) throw new Error('a deleted znode was read')
    return view
  }
  get czxid(): bigint {
    return getBigint(this.#numbers(), this.#at + czxidAt)
  }
  get mzxid(): bigint {
    return getBigint(this.#numbers(), this.#at + mzxidAt)
  }
  set mzxid(zxid: bigint) {
    setBigint(this.#numbers(), this.#at + mzxidAt, zxid)
  }
  get pzxid(): bigint {
    return getBigint(this.#numbers(), this.#at + pzxidAt)
  }
  set pzxid(zxid: bigint) {
    setBigint(this.#numbers(), this.#at + pzxidAt, zxid)
  }
  get ctime(): number {
    return getInt64(this.#numbers(), this.#at + ctimeAt)
  }
  get mtime(): number {
    return getInt64(this.#numbers(), this.#at + mtimeAt)
  }
  set mtime(time: number) {
    setInt64(this.#numbers(), this.#at + mtimeAt, time)
  }
  get version(): number {
    return this.#numbers().getInt32(this.#at + versionAt)
  }
  set version(version: number) {
    this.#numbers().setInt32(this.#at + versionAt, version)
  }
  /** The number of children ever created. Clients see `shownCversion`, which is computed from it. */
  get cversion(): number {
    return this.#numbers().getInt32(this.#at + cversionAt)
  }
  set cversion(cversion: number) {
    this.#numbers().setInt32(this.#at + cversionAt, cversion)
  }
  get aversion(): number {
    return this.#numbers().getInt32(this.#at + aversionAt)
  }
  set aversion(aversion: number) {
    this.#numbers().setInt32(this.#at + aversionAt, aversion)
  }
  /** The stored value: 0, a session id, or the value for a container or a TTL (owner.ts). */
  get ephemeralOwner(): bigint {
    return getBigint(this.#numbers(), this.#at + ownerAt)
  }
  /** Whether `ephemeralOwner` is 0, as for most znodes. Creates no bigint. */
  get isPersistent(): boolean {
    const view = this.#numbers()
    return view.getInt32(this.#at + ownerAt) === 0 && view.getInt32(this.#at + ownerAt + 4) === 0
  }
  /** `contentDigest` of path and data, signed. `digest` below is that of the whole znode, signed too. See digest.ts. */
  get content(): number {
    return this.#numbers().getInt32(this.#at + contentAt)
  }
  set content(content: number) {
    this.#numbers().setInt32(this.#at + contentAt, content)
  }
  get digest(): number {
    return this.#numbers().getInt32(this.#at + digestAt)
  }
  set digest(digest: number) {
    this.#numbers().setInt32(this.#at + digestAt, digest)
  }
  get aclId(): number {
    return this.#numbers().getFloat64(this.#at + aclAt)
  }
  set aclId(id: number) {
    this.#numbers().setFloat64(this.#at + aclAt, id)
  }
  /** Whether the znode was created after the transaction whose zxid has these halves. `high` is signed, `low` unsigned. */
  isYoungerThan(high: number, low: number): boolean {
    const view = this.#numbers()
    const own = view.getInt32(this.#at + czxidAt)
    return own > high || (own === high && view.getUint32(this.#at + czxidAt + 4) > low)
  }
  /** Computes the digest from the current numbers. */
  digestNow(): number {
    return placedDigest(this.content, this.#numbers(), this.#at)
  }

  /** A copy of data up to 16 KiB; of larger data the Buffer itself. Do not change it: a reply or a snapshot may still use it. */
  get data(): Buffer | null {
    const data = this.#data
    if (typeof data === 'string') return Buffer.from(data, 'latin1')
    if (!(data instanceof Slab)) return data
    const at = this.#numbers().getUint16(this.#at + dataAt)
    return Buffer.from(data.bytes.subarray(at, at + this.dataSize))
  }
  /** Copies `data`, which may be a view of a larger buffer. */
  setData(data: Uint8Array | null): void {
    const view = this.#numbers()
    const at = this.#at
    const size = data === null ? -1 : data.length
    const before = this.#data
    if (size > 0 && size <= placedMax) {
      const pool = this.#slab.memory.poolFor(size)
      let slab: Slab
      let place: number
      if (before instanceof Slab && before.pool === pool) {
        slab = before
        place = view.getUint16(at + dataAt)
      } else {
        if (before instanceof Slab) before.give(view.getUint16(at + dataAt))
        slab = pool.withRoom()
        place = slab.take()
        this.#data = slab
        view.setUint16(at + dataAt, place)
      }
      view.setUint16(at + dataSizeAt, size)
      slab.bytes.set(data!, place)
      return
    }
    if (before instanceof Slab) before.give(view.getUint16(at + dataAt))
    this.#data = size < 0 ? null : size === 0 ? '' : size <= packedMax ? latin1(data!) : Buffer.from(data!)
  }

  /** Writes the data as in a record: length, then bytes. Copies data in slabs, which `setData` overwrites in place. */
  writeData(writer: Writer): void {
    const data = this.#data
    if (data instanceof Slab) {
      const size = this.dataSize
      writer.int32(size)
      writer.copy(data.bytes, this.#numbers().getUint16(this.#at + dataAt), size)
      return
    }
    writer.int32(this.dataSize)
    if (typeof data === 'string') writer.latin1(data)
    else if (data !== null) writer.raw(data)
  }
  /** Copies the same to `bytes` at `at` and returns the offset behind it. `bytes` must be large enough. */
  copyData(bytes: Buffer, at: number): number {
    const data = this.#data
    const size = this.dataSize
    let next = bytes.writeInt32BE(size, at)
    if (data instanceof Slab) {
      const from = this.#numbers().getUint16(this.#at + dataAt)
      const source = data.bytes
      if (size > loopMax) bytes.set(source.subarray(from, from + size), next)
      else for (let index = 0; index < size; index++) bytes[next + index] = source[from + index]
      next += size
    } else if (typeof data === 'string') next += bytes.latin1Write(data, next)
    else if (data !== null) {
      bytes.set(data, next)
      next += data.length
    }
    return next
  }
  /** Bytes of data, or −1 if it is null, which differs from empty data. */
  get dataSize(): number {
    const data = this.#data
    return data instanceof Slab ? this.#numbers().getUint16(this.#at + dataSizeAt) : data === null ? -1 : data.length
  }
  get dataLength(): number {
    return Math.max(0, this.dataSize)
  }
  /** The cversion that clients see, which counts creations and deletions. */
  get shownCversion(): number {
    return (this.cversion * 2 - this.childCount) | 0
  }

  /** Writes the 68 bytes of a Stat without creating an object, because reads are frequent. `showsOwner` false: writes 0 as the owner. */
  writeStat(writer: Writer, showsOwner: boolean): void {
    const view = this.#numbers()
    const at = this.#at
    writer.words(view, at + czxidAt, 4)
    writer.words(view, at + ctimeAt, 5)
    writer.int32(this.shownCversion)
    writer.int32(view.getInt32(at + aversionAt))
    if (showsOwner) writer.words(view, at + ownerAt, 2)
    else writer.words(zeros, 0, 2)
    writer.int32(this.dataLength)
    writer.int32(this.childCount)
    writer.words(view, at + pzxidAt, 2)
  }
  /** Copies the sixty bytes of a StatPersisted into `into`, at `to`. */
  copyPersisted(into: DataView, to: number): void {
    const view = this.#numbers()
    const at = this.#at
    for (let offset = 0; offset < 16; offset += 4) into.setInt32(to + offset, view.getInt32(at + czxidAt + offset))
    for (let offset = 0; offset < 36; offset += 4) into.setInt32(to + 16 + offset, view.getInt32(at + ctimeAt + offset))
    for (let offset = 0; offset < 8; offset += 4) into.setInt32(to + 52 + offset, view.getInt32(at + pzxidAt + offset))
  }
  writePersisted(writer: Writer): void {
    const view = this.#numbers()
    const at = this.#at
    writer.words(view, at + czxidAt, 4)
    writer.words(view, at + ctimeAt, 9)
    writer.words(view, at + pzxidAt, 2)
  }
}
const zeros = new DataView(new ArrayBuffer(8))

/** The Stat that a client sees. `shownOwner` must be 0 for containers and TTL znodes. */
export function statOf(node: Znode, shownOwner: bigint): Stat {
  return {
    czxid: node.czxid,
    mzxid: node.mzxid,
    ctime: node.ctime,
    mtime: node.mtime,
    version: node.version,
    cversion: node.shownCversion,
    aversion: node.aversion,
    ephemeralOwner: shownOwner,
    dataLength: node.dataLength,
    numChildren: node.childCount,
    pzxid: node.pzxid,
  }
}

function latin1(data: Uint8Array): string {
  return Buffer.from(data.buffer, data.byteOffset, data.length).latin1Slice(0, data.length)
}
/** Node 20 does not inline the methods of a DataView for bigints. */
function getBigint(view: DataView, at: number): bigint {
  return int64Of(view.getInt32(at), view.getInt32(at + 4))
}
function setBigint(view: DataView, at: number, value: bigint): void {
  view.setInt32(at, highOf(value))
  view.setInt32(at + 4, lowOf(value))
}
function getInt64(view: DataView, at: number): number {
  return view.getInt32(at) * 0x1_0000_0000 + view.getUint32(at + 4)
}
function setInt64(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / 0x1_0000_0000))
  view.setInt32(at + 4, value | 0)
}

declare global {
  interface Buffer {
    latin1Slice(start?: number, end?: number): string
  }
}
