import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Writer } from '../../../src/wire/writer.ts'
import { errorCode } from '../../../src/zookeeper/protocol/errors.ts'
import { writeMultiRequest, type MultiWriteOperation } from '../../../src/zookeeper/protocol/multi.ts'
import { createMode, op } from '../../../src/zookeeper/protocol/op-codes.ts'
import {
  CheckVersionRequest,
  CreateRequest,
  CreateTTLRequest,
  DeleteRequest,
  SetACLRequest,
  SetDataRequest,
  type Acl,
} from '../../../src/zookeeper/protocol/records.ts'
import { decodeTransaction, encodeTransaction, type Transaction } from '../../../src/zookeeper/protocol/transactions.ts'
import { digestOf } from '../../../src/zookeeper/znodes/acl.ts'
import { Preparation, type PreparationOptions } from '../../../src/zookeeper/znodes/prepare.ts'
import type { TreeWalk } from '../../../src/zookeeper/znodes/tree-walk.ts'
import { ZnodeTree, type Applied } from '../../../src/zookeeper/znodes/tree.ts'

const open: Acl[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }]
const local = [{ scheme: 'ip', id: '127.0.0.1' }]

/** A leader and its tree, one write after the other. */
class Bench {
  readonly tree = new ZnodeTree({ extendedTypes: true, emulate353: false })
  readonly preparation: Preparation
  readonly prepared: Transaction[] = []
  ids = local
  session = 1n
  constructor(options: PreparationOptions = {}) {
    this.preparation = new Preparation(this.tree, options)
  }
  prepare(type: number, body: Buffer): Transaction {
    const transaction = this.preparation.prepare({ sessionId: this.session, cxid: 1, type, body, ids: this.ids }, 1000)
    this.prepared.push(transaction)
    return transaction
  }
  /** Applies the oldest prepared transaction, encoded and decoded as in the log. */
  apply(): Applied {
    const transaction = this.prepared.shift() as Transaction
    const applied = this.tree.apply(decodeTransaction(encodeTransaction(transaction)))
    this.preparation.appliedUpTo(transaction.header.zxid)
    if (transaction.digest) expect(this.tree.digest).toBe(transaction.digest.treeDigest)
    return applied
  }
  write(type: number, body: Buffer): Applied {
    this.prepare(type, body)
    return this.apply()
  }
  create(path: string, { flags = 0, data = 'x', acl = open, type = op.create as number } = {}): Applied {
    return this.write(type, CreateRequest.encode({ path, data: Buffer.from(data), acl, flags }))
  }
  delete(path: string, version = -1): Applied {
    return this.write(op.delete, DeleteRequest.encode({ path, version }))
  }
  set(path: string, data: string, version = -1): Applied {
    return this.write(op.setData, SetDataRequest.encode({ path, data: Buffer.from(data), version }))
  }
  multi(operations: MultiWriteOperation[]): Applied {
    return this.write(op.multi, multiOf(operations))
  }
}
function multiOf(operations: MultiWriteOperation[]): Buffer {
  const writer = new Writer()
  writeMultiRequest(writer, operations)
  return writer.toBuffer()
}

describe('create', () => {
  test('numbers sequential znodes by the creations below their parent, whatever is deleted', () => {
    const bench = new Bench()
    bench.create('/a')
    expect(bench.create('/a/n-', { flags: createMode.persistentSequential }).path).toBe('/a/n-0000000000')
    bench.create('/a/other')
    bench.delete('/a/n-0000000000')
    expect(bench.create('/a/', { flags: createMode.ephemeralSequential }).path).toBe('/a/0000000002')
    const stat = bench.tree.statOf(bench.tree.get('/a')!)
    expect(stat).toMatchObject({ cversion: 4, numChildren: 2 })
  })
  test('refuses an invalid request with the error code of the first failed check', () => {
    const bench = new Bench()
    bench.create('/e', { flags: createMode.ephemeral })
    expect(bench.create('/x', { flags: 7 }).err).toBe(errorCode.badArguments)
    expect(bench.create('/x', { acl: [] }).err).toBe(errorCode.invalidACL)
    expect(bench.create('/x', { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] }).err).toBe(errorCode.invalidACL)
    expect(bench.create('/no/x').err).toBe(errorCode.noNode)
    expect(bench.create('/e').err).toBe(errorCode.nodeExists)
    expect(bench.create('/e/x').err).toBe(errorCode.noChildrenForEphemerals)
    for (const path of ['/a//b', '/a/./b', '/../b', '/b/', 'b', '/a\u0001'])
      expect([errorCode.badArguments, errorCode.noNode]).toContain(bench.create(path).err)
    expect(bench.create('/').err).toBe(errorCode.nodeExists)
  })
  test('a TTL needs both the op code and the flag, and must be in its range', () => {
    const bench = new Bench()
    const ttl = (flags: number, value: bigint) =>
      bench.write(op.createTTL, CreateTTLRequest.encode({ path: '/t', data: null, acl: open, flags, ttl: value })).err
    for (const [flags, value] of [
      [0, -1n],
      [0, 5n],
      [5, 0n],
      [5, -1n],
      [5, 1n << 40n],
      [6, 1n << 41n],
    ] as const)
      expect(ttl(flags, value)).toBe(errorCode.badArguments)
    expect(ttl(5, (1n << 40n) - 1n)).toBe(0)
    expect(bench.create('/u', { flags: 5 }).err).toBe(errorCode.badArguments)
  })
  test('a refused write consumes a zxid and changes nothing', () => {
    const bench = new Bench()
    bench.create('/a')
    const before = bench.tree.digest
    const refused = bench.prepare(op.create, CreateRequest.encode({ path: '/a', data: null, acl: open, flags: 0 }))
    expect(refused).toMatchObject({ header: { zxid: 2n, type: op.error }, body: { err: errorCode.nodeExists }, digest: undefined })
    bench.apply()
    expect(bench.tree.digest).toBe(before)
    expect(bench.tree.lastProcessedZxid).toBe(2n)
  })
  test('a body that does not decode is refused with a zxid of its own', () => {
    const bench = new Bench()
    expect(bench.write(op.create, Buffer.from('0000000a2f', 'hex')).err).toBe(errorCode.marshallingError)
    expect(bench.create('/a').err).toBe(0)
  })
})

test('versions are checked against writes that are not applied yet', () => {
  const bench = new Bench()
  bench.create('/a')
  const set = (version: number) => bench.prepare(op.setData, SetDataRequest.encode({ path: '/a', data: null, version }))
  expect(set(0).body).toMatchObject({ version: 1 })
  expect(set(1).body).toMatchObject({ version: 2 })
  expect(set(1).body).toMatchObject({ type: op.error, err: errorCode.badVersion })
  while (bench.prepared.length > 0) bench.apply()
  expect(bench.tree.get('/a')?.version).toBe(2)
  expect(bench.preparation.outstanding).toBe(0)
})

test('a failed multi changes nothing, and returns the codes 0, the failure and −2 in order', () => {
  const bench = new Bench()
  bench.create('/a')
  const before = bench.tree.digest
  const applied = bench.multi([
    { type: op.create, path: '/b', data: null, acl: open, flags: 0 },
    { type: op.check, path: '/a', version: 7 },
    { type: op.delete, path: '/a', version: -1 },
  ])
  expect(applied.operations?.map(({ err }) => err)).toEqual([0, errorCode.badVersion, errorCode.runtimeInconsistency])
  expect(bench.tree.digest).toBe(before)
  expect(bench.create('/b').err).toBe(0)
})
test('operations of a multi see each other', () => {
  const bench = new Bench()
  const applied = bench.multi([
    { type: op.create, path: '/a', data: null, acl: open, flags: 0 },
    { type: op.create2, path: '/a/s', data: null, acl: open, flags: createMode.persistentSequential },
    { type: op.check, path: '/a', version: 0 },
    { type: op.setData, path: '/a', data: Buffer.from('1'), version: 0 },
    { type: op.delete, path: '/a/s0000000000', version: 0 },
  ])
  expect(applied.operations?.map(({ err }) => err)).toEqual([0, 0, 0, 0, 0])
  expect(bench.tree.get('/a')?.version).toBe(1)
  expect(bench.tree.get('/a')?.childCount).toBe(0)
})
test('closing a session deletes its ephemeral znodes, prepared ones too', () => {
  const bench = new Bench()
  bench.create('/e', { flags: createMode.ephemeral })
  bench.prepare(op.create, CreateRequest.encode({ path: '/f', data: null, acl: open, flags: createMode.ephemeral }))
  bench.prepare(op.delete, DeleteRequest.encode({ path: '/e', version: -1 }))
  const end = bench.prepare(op.closeSession, Buffer.alloc(0))
  expect(end.body).toMatchObject({ paths2Delete: ['/f'] })
  while (bench.prepared.length > 0) bench.apply()
  expect(bench.tree.get('/f')).toBeUndefined()
  expect(bench.tree.ephemeralCount).toBe(0)
})
test('ACLs grant access by digest, auth, ip and super', () => {
  const bench = new Bench()
  const mine: Acl[] = [{ perms: 31, id: { scheme: 'digest', id: digestOf('me:secret') } }]
  bench.create('/mine', { acl: mine })
  expect(bench.set('/mine', 'y').err).toBe(errorCode.noAuth)
  expect(bench.create('/mine/x').err).toBe(errorCode.noAuth)
  bench.ids = [...local, { scheme: 'digest', id: digestOf('me:secret') }]
  expect(bench.set('/mine', 'y').err).toBe(0)
  expect(bench.create('/auth', { acl: [{ perms: 1, id: { scheme: 'auth', id: '' } }] }).err).toBe(0)
  expect(bench.tree.aclOf(bench.tree.get('/auth')!)).toEqual([{ perms: 1, id: { scheme: 'digest', id: digestOf('me:secret') } }])
  expect(bench.set('/auth', 'y').err).toBe(errorCode.noAuth)
  bench.ids = [{ scheme: 'super', id: '' }]
  expect(bench.set('/auth', 'y').err).toBe(0)
  bench.ids = local
  bench.create('/net', { acl: [{ perms: 2, id: { scheme: 'ip', id: '127.0.0.0/8' } }] })
  expect(bench.set('/net', 'y').err).toBe(0)
  bench.ids = [{ scheme: 'ip', id: '10.0.0.1' }]
  expect(bench.set('/net', 'y').err).toBe(errorCode.noAuth)
  expect(bench.create('/bad', { acl: [{ perms: 2, id: { scheme: 'ip', id: '127.0.0.0/33' } }] }).err).toBe(errorCode.invalidACL)
})
test('a digest id has two parts, and trailing colons are ignored', () => {
  const bench = new Bench()
  const create = (path: string, id: string) => bench.create(path, { acl: [{ perms: 31, id: { scheme: 'digest', id } }] }).err
  for (const id of ['a:b', 'a:b:', ':b']) expect(create(`/${id}`, id)).toBe(0)
  for (const id of ['', 'a', 'a:', ':', 'a:b:c']) expect(create(`/x${id}`, id)).toBe(errorCode.invalidACL)
})
test('a hard quota applies to /zookeeper-app, which only begins like the reserved path', () => {
  const bench = new Bench({ enforceQuota: true })
  bench.create('/zookeeper-app')
  bench.create('/zookeeper/quota/zookeeper-app', { data: '' })
  bench.create('/zookeeper/quota/zookeeper-app/zookeeper_limits', { data: 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1' })
  bench.create('/zookeeper/quota/zookeeper-app/zookeeper_stats', { data: 'count=0,bytes=0' })
  expect(bench.create('/zookeeper-app/a').err).toBe(errorCode.quotaExceeded)
})
test('a hard quota applies to /zookeeper, and the znodes that hold it count', () => {
  const bench = new Bench({ enforceQuota: true })
  const stats = (): string => String(bench.tree.get('/zookeeper/quota/zookeeper/zookeeper_stats')?.data)
  bench.create('/zookeeper/quota/zookeeper', { data: '' })
  bench.create('/zookeeper/quota/zookeeper/zookeeper_limits', { data: 'count=-1,bytes=-1=;byteHardLimit=70;countHardLimit=8' })
  expect(bench.create('/zookeeper/quota/zookeeper/zookeeper_stats', { data: 'count=0,bytes=0' }).err).toBe(0)
  // Apache's server has the same counts.
  expect(stats()).toBe('count=7,bytes=82')
  expect(bench.create('/zookeeper/a', { data: '' }).err).toBe(0)
  expect(bench.create('/zookeeper/b', { data: '' }).err).toBe(errorCode.quotaExceeded)
  expect(bench.set('/zookeeper/a', 'x').err).toBe(errorCode.quotaExceeded)
  expect(stats()).toBe('count=8,bytes=82')
  expect(bench.create('/elsewhere').err).toBe(0)
  bench.delete('/zookeeper/quota/zookeeper/zookeeper_limits')
  expect(bench.create('/zookeeper/b').err).toBe(0)
})
test('the quota of the root can be raised when it is reached', () => {
  const bench = new Bench({ enforceQuota: true })
  const limits = '/zookeeper/quota/zookeeper_limits'
  bench.create(limits, { data: 'count=-1,bytes=-1=;byteHardLimit=1;countHardLimit=1' })
  bench.create('/zookeeper/quota/zookeeper_stats', { data: 'count=0,bytes=0' })
  expect(bench.create('/a').err).toBe(errorCode.quotaExceeded)
  expect(bench.set(limits, 'count=-1,bytes=-1=;byteHardLimit=1000;countHardLimit=1000').err).toBe(0)
  expect(bench.create('/a').err).toBe(0)
})
test('a hard quota refuses writes that exceed it', () => {
  const bench = new Bench({ enforceQuota: true })
  bench.create('/q')
  bench.create('/zookeeper/quota/q', { data: '' })
  bench.create('/zookeeper/quota/q/zookeeper_limits', { data: 'count=-1,bytes=-1=;byteHardLimit=10;countHardLimit=3' })
  bench.create('/zookeeper/quota/q/zookeeper_stats', { data: 'count=0,bytes=0' })
  expect(bench.tree.get('/zookeeper/quota/q/zookeeper_stats')?.data?.toString()).toBe('count=1,bytes=1')
  expect(bench.create('/q/a', { data: '1234' }).err).toBe(0)
  expect(bench.set('/q/a', '1234567890').err).toBe(errorCode.quotaExceeded)
  expect(bench.create('/q/b').err).toBe(0)
  expect(bench.create('/q/c').err).toBe(errorCode.quotaExceeded)
  // A limit below what is there refuses each change of size that does not go below it.
  bench.set('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=3;countHardLimit=3')
  expect(bench.set('/q/a', '123').err).toBe(errorCode.quotaExceeded)
  expect(bench.set('/q/a', 'abcd').err).toBe(0)
  bench.delete('/q/b')
  expect(bench.tree.get('/zookeeper/quota/q/zookeeper_stats')?.data?.toString()).toBe('count=2,bytes=5')
})
test('each write beyond a quota is reported, and only a hard one refuses it', () => {
  const excesses: unknown[] = []
  const bench = new Bench({ enforceQuota: true, onQuotaExceeded: (excess) => excesses.push(excess) })
  bench.create('/q')
  bench.create('/zookeeper/quota/q', { data: '' })
  bench.create('/zookeeper/quota/q/zookeeper_limits', { data: 'count=1,bytes=-1=;byteHardLimit=5;countHardLimit=-1' })
  bench.create('/zookeeper/quota/q/zookeeper_stats', { data: 'count=0,bytes=0' })
  expect(bench.create('/q/a').err).toBe(0)
  expect(bench.set('/q/a', '123456').err).toBe(errorCode.quotaExceeded)
  expect(excesses).toEqual([
    { path: '/q', what: 'count', limit: 1, wanted: 2, isRefused: false },
    { path: '/q', what: 'bytes', limit: 5, wanted: 7, isRefused: true },
  ])
})

/** Few paths, so that operations affect the same znodes. */
const path = fc.constantFrom('/a', '/b', '/a/c', '/a/d', '/a/c/e', '/zookeeper/x', '/', '/zookeeper')
const operation = fc.oneof(
  fc.record({
    type: fc.constantFrom(op.create, op.create2, op.createContainer),
    path,
    data: fc.constant(Buffer.from('data')),
    acl: fc.constant(open),
    flags: fc.constantFrom(0, 1, 2, 3),
  }),
  fc.record({ type: fc.constant(op.delete), path, version: fc.constantFrom(-1, 0, 1) }),
  fc.record({
    type: fc.constant(op.setData),
    path,
    data: fc.option(fc.uint8Array({ maxLength: 5 }).map((bytes) => Buffer.from(bytes))),
    version: fc.constantFrom(-1, 0, 1),
  }),
  fc.record({ type: fc.constant(op.check), path, version: fc.constantFrom(-1, 0, 1) }),
) as fc.Arbitrary<MultiWriteOperation>
const request = fc.oneof(
  operation.map((single) => ({
    type: single.type as number,
    body:
      single.type === op.delete
        ? DeleteRequest.encode(single)
        : single.type === op.setData
          ? SetDataRequest.encode(single)
          : single.type === op.check
            ? CheckVersionRequest.encode(single)
            : CreateRequest.encode(single as never),
  })),
  fc.array(operation, { maxLength: 4 }).map((operations) => ({ type: op.multi as number, body: multiOf(operations) })),
  path.map((at) => ({ type: op.setACL as number, body: SetACLRequest.encode({ path: at, acl: open, version: -1 }) })),
  fc.constant({ type: op.closeSession as number, body: Buffer.alloc(0) }),
)

test('the prepared digest equals the applied one, however far preparation is ahead, and a replay builds the same tree', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(request, fc.boolean(), fc.constantFrom(1n, 2n)), { maxLength: 60 }), (steps) => {
      const bench = new Bench()
      const log: Transaction[] = []
      for (const [{ type, body }, applyOne, session] of steps) {
        bench.session = session
        log.push(bench.prepare(type, body))
        if (applyOne) bench.apply()
      }
      while (bench.prepared.length > 0) bench.apply()
      const digest = bench.tree.digest
      // Replaying the whole log builds the same tree.
      const copy = new ZnodeTree(bench.tree.types)
      for (const transaction of log) copy.apply(transaction)
      expect(copy.digest).toBe(digest)
      expect(copy.nodeCount).toBe(bench.tree.nodeCount)
      expect(copy.approximateDataSize).toBe(bench.tree.approximateDataSize)
    }),
    { numRuns: 500 },
  )
})

test('a snapshot taken while transactions are applied, and a replay of the log, restore the tree', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(request, fc.boolean()), { maxLength: 60 }), fc.nat(30), (steps, begin) => {
      const bench = new Bench()
      const log: Transaction[] = []
      let walk: TreeWalk | undefined
      let snapshot: ReturnType<ZnodeTree['beginSnapshot']> | undefined
      const written: {
        path: string
        data: Buffer | null
        aclId: number
        stat: import('../../../src/zookeeper/protocol/records.ts').StatPersisted
      }[] = []
      const step = (): boolean => {
        let next = walk?.next()
        while (next === 'passed') next = walk?.next()
        if (!walk || next !== 'znode') return false
        const { path: at, node, aclId } = walk
        const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner } = node
        written.push({
          path: at,
          data: node.data,
          aclId,
          stat: { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner },
        })
        return true
      }
      steps.forEach(([{ type, body }, walkOne], at) => {
        if (at === begin) {
          snapshot = bench.tree.beginSnapshot()
          walk = snapshot.walk()
        }
        const transaction = bench.prepare(type, body)
        bench.apply()
        if (snapshot) log.push(transaction)
        if (walkOne) step()
      })
      if (!snapshot) return
      while (step());
      snapshot.close()
      const copy = new ZnodeTree(bench.tree.types)
      copy.clear()
      for (let index = 0; index < snapshot.sessionCount; index++)
        copy.restoreSession(snapshot.sessionIds[index], snapshot.sessionTimeouts[index])
      for (const { id, acl } of snapshot.acls) copy.restoreAcl(id, acl)
      for (const node of written) copy.restoreNode(node.path, node.data, node.aclId, node.stat)
      copy.finishRestore(snapshot.zxid)
      for (const transaction of log) copy.apply(transaction)
      expect(copy.digest).toBe(bench.tree.digest)
      expect(copy.nodeCount).toBe(bench.tree.nodeCount)
      expect([...copy.ephemerals().keys()].sort()).toEqual([...bench.tree.ephemerals().keys()].sort())
    }),
    { numRuns: 500 },
  )
})

/** The paths that a client finds from the root, and their data. */
function reachable(tree: ZnodeTree, path = '/'): string[] {
  const node = tree.get(path)!
  const below = tree.childrenOf(node).flatMap((name) => reachable(tree, `${path === '/' ? '' : path}/${name}`))
  return [`${path}=${node.data?.toString('hex')}`, ...below].toSorted()
}

test("a replay restores the tree from a snapshot that has later znodes, as Apache's snapshots do", () => {
  const change = fc.tuple(fc.constantFrom('create' as const, 'delete' as const), fc.constantFrom('/a', '/a/b', '/a/c', '/a/b/d'))
  fc.assert(
    fc.property(fc.array(change, { maxLength: 30, size: 'max' }), fc.nat(20), fc.nat(20), (changes, begin, ahead) => {
      const bench = new Bench()
      const copy = new ZnodeTree(bench.tree.types)
      const log = changes.map(([kind, path], at) => {
        const data = Buffer.from([at])
        const transaction =
          kind === 'create'
            ? bench.prepare(op.create, CreateRequest.encode({ path, data, acl: open, flags: 0 }))
            : bench.prepare(op.delete, DeleteRequest.encode({ path, version: -1 }))
        bench.apply()
        return transaction
      })
      for (const transaction of [...log.slice(0, begin + ahead), ...log.slice(begin)]) copy.apply(transaction)
      expect(reachable(copy)).toEqual(reachable(bench.tree))
      expect([copy.nodeCount, copy.approximateDataSize]).toEqual([bench.tree.nodeCount, bench.tree.approximateDataSize])
    }),
    { numRuns: 1_000 },
  )
})
