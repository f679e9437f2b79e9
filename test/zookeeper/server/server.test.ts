import { connect } from 'node:net'
import { afterEach, describe, expect, test } from 'vitest'
import type { Logger } from '../../../src/host/host.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { Writer } from '../../../src/wire/writer.ts'
import { readMultiResponse, writeMultiRequest } from '../../../src/zookeeper/protocol/multi.ts'
import { Reader } from '../../../src/wire/reader.ts'
import { errorCode } from '../../../src/zookeeper/protocol/errors.ts'
import { addWatchMode, eventType, op, xid } from '../../../src/zookeeper/protocol/op-codes.ts'
import * as records from '../../../src/zookeeper/protocol/records.ts'
import { MemoryStore } from '../../../src/zookeeper/znodes/memory-store.ts'
import { digestOf } from '../../../src/zookeeper/znodes/acl.ts'
import { passwordOf } from '../../../src/zookeeper/znodes/sessions.ts'
import { zooKeeperConfig } from '../../../src/zookeeper/server/config.ts'
import { reapable } from '../../../src/zookeeper/server/reaper.ts'
import { ZooKeeperServer } from '../../../src/zookeeper/server/server.ts'
import { open, WireClient } from './wire-client.ts'

const servers: ZooKeeperServer[] = []
const clients: WireClient[] = []
afterEach(async () => {
  for (const client of clients.splice(0)) client.close()
  for (const server of servers.splice(0)) await server.stop()
})
type Settings = Partial<Parameters<typeof zooKeeperConfig>[0]>
/** A logger that collects lines, each with its level in front. */
function recordingLogger(): { logger: Logger; lines: string[] } {
  const lines: string[] = []
  const at = (level: string) => (event: string) => void lines.push(`${level} ${event}`)
  const logger: Logger = { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error'), named: () => logger }
  return { logger, lines }
}
async function start(settings: Settings = {}, store = new MemoryStore(), logger: Logger = silentLogger): Promise<ZooKeeperServer> {
  const config = zooKeeperConfig({
    'dataDir': 'unused',
    'clientPort': 0,
    'clientPortAddress': '127.0.0.1',
    'admin.enableServer': false,
    '4lw.commands.whitelist': '*',
    ...settings,
  })
  const server = await ZooKeeperServer.start(nodeHost({ logger }), config, { openStore: () => Promise.resolve(store) })
  servers.push(server)
  return server
}
async function session(server: ZooKeeperServer, request = {}): Promise<WireClient> {
  const client = await WireClient.session(server.port, request)
  clients.push(client)
  return client
}
/** Sends these bytes on a new connection and resolves with everything that the server sends until it closes. */
function say(port: number, bytes: string | Buffer): Promise<string> {
  return new Promise((done, failed) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(bytes))
    let text = ''
    socket.on('data', (chunk) => (text += chunk.toString('latin1')))
    socket.on('error', failed)
    socket.on('close', () => done(text))
  })
}
const eventOf = (body: Buffer) => records.WatcherEvent.decode(body)

describe('handshake', () => {
  test('limits the timeout, computes the password, and sends readOnly only to clients that sent it', async () => {
    const server = await start({ tickTime: 100 })
    const modern = await session(server, { timeOut: 1 })
    expect(modern.session).toMatchObject({ timeOut: 200, readOnly: false, passwd: passwordOf(modern.sessionId) })
    expect(modern.sessionId >> 56n).toBe(1n)
    const old = await session(server, { readOnly: undefined })
    expect(old.session?.readOnly).toBeUndefined()
  })
  test('a session moves to a new connection and the old one is closed', async () => {
    const server = await start()
    const first = await session(server)
    await first.create('/e', 1)
    const second = await session(server, { sessionId: first.sessionId, passwd: passwordOf(first.sessionId) })
    await first.closed
    expect(second.sessionId).toBe(first.sessionId)
    expect((await second.request(op.exists, records.ExistsRequest, { path: '/e', watch: false })).err).toBe(0)
  })
  test('a wrong password or an unknown session gets the answer "expired"; the connection of the session stays open', async () => {
    const server = await start()
    const owner = await session(server)
    for (const request of [{ sessionId: owner.sessionId }, { sessionId: 7n, passwd: passwordOf(7n) }]) {
      const refused = await session(server, request)
      expect(refused.session).toMatchObject({ timeOut: 0, sessionId: 0n, passwd: Buffer.alloc(16) })
      await refused.closed
    }
    expect((await owner.ask(op.ping, undefined, xid.ping)).xid).toBe(xid.ping)
  })
  test('a client that has seen a later zxid than the server is disconnected without an answer', async () => {
    const server = await start()
    const client = await session(server, { lastZxidSeen: 1000n })
    await client.closed
    expect(client.session).toBeUndefined()
  })
})

describe('requests', () => {
  test('answers are in the order of the requests: a read waits for the writes before it', async () => {
    const client = await session(await start())
    const sent: number[] = []
    for (let n = 0; n < 50; n++) {
      sent.push(client.send(op.create, records.CreateRequest.encode({ path: `/n${n}`, data: null, acl: open, flags: 0 })))
      sent.push(client.send(op.exists, records.ExistsRequest.encode({ path: `/n${n}`, watch: false })))
    }
    let zxid = 0n
    for (const expected of sent) {
      const reply = await client.reply()
      expect(reply).toMatchObject({ xid: expected, err: 0 })
      expect(reply.zxid >= zxid).toBe(true)
      zxid = reply.zxid
    }
  })
  test('pipelining beyond the limit of requests in progress loses nothing', async () => {
    const client = await session(await start({ globalOutstandingLimit: 3 }))
    for (let n = 0; n < 200; n++)
      client.send(op.create, records.CreateRequest.encode({ path: `/n${n}`, data: Buffer.alloc(1000), acl: open, flags: 0 }))
    for (let n = 0; n < 200; n++) expect((await client.reply()).err).toBe(0)
  })
  test('every kind of request is answered', async () => {
    const client = await session(await start({ extendedTypesEnabled: true }))
    expect(records.CreateResponse.decode((await client.create('/a')).body).path).toBe('/a')
    const two = await client.request(op.create2, records.CreateRequest, { path: '/a/b-', data: null, acl: open, flags: 2 })
    expect(records.Create2Response.decode(two.body)).toMatchObject({ path: '/a/b-0000000000', stat: { dataLength: 0, version: 0 } })
    const container = await client.request(op.createContainer, records.CreateRequest, { path: '/c', data: null, acl: open, flags: 4 })
    expect(records.Create2Response.decode(container.body)).toMatchObject({ path: '/c', stat: { ephemeralOwner: 0n } })
    const ttl = await client.request(op.createTTL, records.CreateTTLRequest, { path: '/t', data: null, acl: open, flags: 5, ttl: 100_000n })
    expect(records.Create2Response.decode(ttl.body)).toMatchObject({ path: '/t' })
    expect(
      records.GetDataResponse.decode((await client.request(op.getData, records.GetDataRequest, { path: '/a', watch: false })).body),
    ).toMatchObject({ data: Buffer.from('x'), stat: { cversion: 1, numChildren: 1 } })
    expect(
      records.SetDataResponse.decode(
        (await client.request(op.setData, records.SetDataRequest, { path: '/a', data: null, version: 0 })).body,
      ).stat.version,
    ).toBe(1)
    expect(
      records.GetChildrenResponse.decode(
        (await client.request(op.getChildren, records.GetChildrenRequest, { path: '/', watch: false })).body,
      ).children.sort(),
    ).toEqual(['a', 'c', 't', 'zookeeper'])
    expect(
      records.GetChildren2Response.decode(
        (await client.request(op.getChildren2, records.GetChildren2Request, { path: '/a', watch: false })).body,
      ),
    ).toMatchObject({ children: ['b-0000000000'], stat: { version: 1 } })
    expect((await client.request(op.getAllChildrenNumber, records.GetAllChildrenNumberRequest, { path: '/a' })).body.readInt32BE(0)).toBe(1)
    await client.create('/e', 1)
    expect(
      records.GetEphemeralsResponse.decode((await client.request(op.getEphemerals, records.GetEphemeralsRequest, { prefixPath: '/' })).body)
        .ephemerals,
    ).toEqual(['/e'])
    expect(records.SyncResponse.decode((await client.request(op.sync, records.SyncRequest, { path: '/x' })).body).path).toBe('/x')
    expect(records.WhoAmIResponse.decode((await client.ask(op.whoAmI)).body).clientInfo).toEqual([{ authScheme: 'ip', user: '127.0.0.1' }])
    expect((await client.request(op.delete, records.DeleteRequest, { path: '/a', version: -1 })).err).toBe(errorCode.notEmpty)
    expect(
      (
        await client.request(op.reconfig, records.ReconfigRequest, {
          joiningServers: null,
          leavingServers: '1',
          newMembers: null,
          curConfigId: -1n,
        })
      ).err,
    ).toBe(errorCode.reconfigDisabled)
  })
  test('a ping is answered with xid −2, whatever xid the client sent', async () => {
    const client = await session(await start())
    expect(await client.ask(op.ping, undefined, 77)).toMatchObject({ xid: xid.ping, err: 0 })
  })
  test('a failed multi has no error in its header; an empty one is fine', async () => {
    const client = await session(await start())
    const writer = new Writer()
    writeMultiRequest(writer, [
      { type: op.create, path: '/a', data: null, acl: open, flags: 0 },
      { type: op.delete, path: '/none', version: -1 },
      { type: op.check, path: '/', version: 0 },
    ])
    const failed = await client.ask(op.multi, writer.toBuffer())
    expect(failed.err).toBe(0)
    expect(readMultiResponse(new Reader(failed.body))).toEqual([
      { type: -1, err: 0 },
      { type: -1, err: errorCode.noNode },
      { type: -1, err: errorCode.runtimeInconsistency },
    ])
    writeMultiRequest(writer, [])
    const empty = await client.ask(op.multi, writer.toBuffer())
    expect(readMultiResponse(new Reader(empty.body))).toEqual([])
    writeMultiRequest(writer, [
      { type: op.getData, path: '/', watch: false },
      { type: op.getChildren, path: '/none', watch: false },
    ])
    const read = await client.ask(op.multiRead, writer.toBuffer())
    expect(readMultiResponse(new Reader(read.body))).toMatchObject([{ type: op.getData }, { type: -1, err: errorCode.noNode }])
  })
  test.each([0, 10, 13, 20, 99, -12])('operation %i is unimplemented: answered with zxid −1, then closed', async (type) => {
    const client = await session(await start())
    expect(await client.ask(type, Buffer.alloc(20))).toMatchObject({ zxid: -1n, err: errorCode.unimplemented })
    await client.closed
  })
  test('the end of a session is answered, then the connection is closed, and its ephemerals are gone', async () => {
    const server = await start()
    const [one, other] = [await session(server), await session(server)]
    await one.create('/e', 1)
    expect((await other.request(op.exists, records.ExistsRequest, { path: '/e', watch: true })).err).toBe(0)
    expect((await one.ask(op.closeSession)).err).toBe(0)
    await one.closed
    expect(eventOf((await other.reply()).body)).toMatchObject({ type: eventType.nodeDeleted, path: '/e' })
  })
  test('a session without pings expires, and its ephemeral znodes are deleted', async () => {
    const server = await start({ tickTime: 20 })
    const [silent, other] = [await session(server, { timeOut: 40 }), await session(server, { timeOut: 400 })]
    await silent.create('/e', 1)
    await other.request(op.exists, records.ExistsRequest, { path: '/e', watch: true })
    expect(eventOf((await other.reply()).body)).toMatchObject({ type: eventType.nodeDeleted, path: '/e' })
    await silent.closed
  })
})

describe('watches', () => {
  test('an event is sent once, before the answer to the write that caused it, with its zxid', async () => {
    const client = await session(await start())
    await client.create('/a')
    await client.request(op.getData, records.GetDataRequest, { path: '/a', watch: true })
    await client.request(op.getChildren, records.GetChildrenRequest, { path: '/a', watch: true })
    await client.request(op.exists, records.ExistsRequest, { path: '/a/b', watch: true })
    client.send(op.create, records.CreateRequest.encode({ path: '/a/b', data: null, acl: open, flags: 0 }))
    const events = [await client.reply(), await client.reply()]
    const answer = await client.reply()
    expect(events.map(({ xid: id, zxid, body }) => ({ id, zxid, ...eventOf(body) }))).toEqual([
      { id: -1, zxid: answer.zxid, type: eventType.nodeCreated, state: 3, path: '/a/b' },
      { id: -1, zxid: answer.zxid, type: eventType.nodeChildrenChanged, state: 3, path: '/a' },
    ])
    client.send(op.setData, records.SetDataRequest.encode({ path: '/a', data: null, version: -1 }))
    expect(eventOf((await client.reply()).body)).toMatchObject({ type: eventType.nodeDataChanged, path: '/a' })
    expect((await client.reply()).err).toBe(0)
    expect((await client.request(op.setData, records.SetDataRequest, { path: '/a', data: null, version: -1 })).err).toBe(0)
  })
  test('persistent watches stay; recursive ones get events for descendants, but not nodeChildrenChanged', async () => {
    const client = await session(await start())
    await client.create('/p')
    await client.create('/r')
    expect(
      (await client.request(op.addWatch, records.AddWatchRequest, { path: '/p', mode: addWatchMode.persistent })).body.readInt32BE(0),
    ).toBe(0)
    await client.request(op.addWatch, records.AddWatchRequest, { path: '/r', mode: addWatchMode.persistentRecursive })
    const eventsOf = async (path: string): Promise<[number, string][]> => {
      const events: [number, string][] = []
      client.send(op.create, records.CreateRequest.encode({ path, data: null, acl: open, flags: 0 }))
      for (let reply = await client.reply(); ; reply = await client.reply()) {
        if (reply.xid !== xid.notification) return events
        const { type, path: at } = eventOf(reply.body)
        events.push([type, at])
      }
    }
    for (const name of ['x', 'y']) {
      expect(await eventsOf(`/p/${name}`)).toEqual([[eventType.nodeChildrenChanged, '/p']])
      expect(await eventsOf(`/r/${name}`)).toEqual([[eventType.nodeCreated, `/r/${name}`]])
      expect(await eventsOf(`/r/${name}/deep`)).toEqual([[eventType.nodeCreated, `/r/${name}/deep`]])
    }
    expect((await client.request(op.checkWatches, records.CheckWatchesRequest, { path: '/p', type: 4 })).err).toBe(0)
    expect((await client.request(op.removeWatches, records.RemoveWatchesRequest, { path: '/p', type: 3 })).err).toBe(0)
    expect((await client.request(op.removeWatches, records.RemoveWatchesRequest, { path: '/p', type: 3 })).err).toBe(errorCode.noWatcher)
    expect(await eventsOf('/p/z')).toEqual([])
  })
  test('setWatches sends missed events with zxid −1, before its answer, and sets the other watches', async () => {
    const client = await session(await start())
    const seen = (await client.create('/old')).zxid
    await client.create('/new')
    client.send(
      op.setWatches2,
      records.SetWatches2.encode({
        relativeZxid: seen,
        dataWatches: ['/gone', '/new', '/old'],
        existWatches: ['/new', '/none'],
        childWatches: ['/gone', '/', '/old'],
        persistentWatches: ['/p'],
        persistentRecursiveWatches: ['/r'],
      }),
      xid.setWatches,
    )
    const events: unknown[] = []
    let reply = await client.reply()
    for (; reply.xid === xid.notification; reply = await client.reply()) {
      expect(reply.zxid).toBe(-1n)
      const { type, path } = eventOf(reply.body)
      events.push([type, path])
    }
    expect(reply).toMatchObject({ xid: xid.setWatches, err: 0 })
    expect(events).toEqual([
      [2, '/gone'],
      [3, '/new'],
      [1, '/new'],
      [2, '/gone'],
      [4, '/'],
    ])
    client.send(op.create, records.CreateRequest.encode({ path: '/none', data: null, acl: open, flags: 0 }))
    expect(eventOf((await client.reply()).body)).toMatchObject({ type: 1, path: '/none' })
  })
  test('a client gets no events for znodes that it may not read', async () => {
    const server = await start()
    const [owner, spy] = [await session(server), await session(server)]
    await owner.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('me:secret') }), xid.auth)
    await spy.request(op.addWatch, records.AddWatchRequest, { path: '/', mode: addWatchMode.persistentRecursive })
    await owner.create('/secret', 0, null, [{ perms: 31, id: { scheme: 'digest', id: digestOf('me:secret') } }])
    await owner.create('/open')
    expect(eventOf((await spy.reply()).body)).toMatchObject({ path: '/open' })
  })
})

describe('authentication', () => {
  test('digest and super user; a wrong scheme is refused and closed', async () => {
    const server = await start({ 'DigestAuthenticationProvider.superDigest': digestOf('super:test') })
    const client = await session(server)
    const mine = [{ perms: 31, id: { scheme: 'auth', id: '' } }]
    expect((await client.create('/m', 0, null, mine)).err).toBe(errorCode.invalidACL)
    expect(
      await client.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('a:b') }), xid.auth),
    ).toMatchObject({ xid: -4, zxid: 0n, err: 0 })
    expect((await client.create('/m', 0, null, mine)).err).toBe(0)
    const other = await session(server)
    expect((await other.request(op.getData, records.GetDataRequest, { path: '/m', watch: false })).err).toBe(errorCode.noAuth)
    expect((await other.request(op.exists, records.ExistsRequest, { path: '/m', watch: false })).err).toBe(errorCode.noAuth)
    await other.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('super:test') }), xid.auth)
    expect((await other.request(op.getData, records.GetDataRequest, { path: '/m', watch: false })).err).toBe(0)
    expect((await other.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'nonsense', auth: null }), xid.auth)).err).toBe(
      errorCode.authFailed,
    )
    await other.closed
  })
  test('without the scheme digest, its passwords, its ACLs and its super user are refused', async () => {
    const off = { 'DigestAuthenticationProvider.enabled': false }
    const client = await session(await start({ ...off, 'DigestAuthenticationProvider.superDigest': digestOf('super:test') }))
    expect((await client.create('/m', 0, null, [{ perms: 31, id: { scheme: 'digest', id: digestOf('a:b') } }])).err).toBe(
      errorCode.invalidACL,
    )
    const login = records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('super:test') })
    expect((await client.ask(op.auth, login, xid.auth)).err).toBe(errorCode.authFailed)
    await client.closed
    await expect(start({ ...off, 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' })).rejects.toThrow(
      'enabled=false turns off',
    )
  })
  test.each([
    ['SHA-256', 'sha256'],
    ['SHA3-256', 'sha3-256'],
    ['SHA-512/256', 'sha512-256'],
  ])('the scheme digest can use %s', async (algorithm, hash) => {
    const client = await session(await start({ 'DigestAuthenticationProvider.digestAlg': algorithm }))
    await client.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('a:b') }), xid.auth)
    const readWith = async (used: string): Promise<number> => {
      await client.create(`/${used}`, 0, null, [{ perms: 31, id: { scheme: 'digest', id: digestOf('a:b', used) } }])
      return (await client.request(op.getData, records.GetDataRequest, { path: `/${used}`, watch: false })).err
    }
    expect([await readWith(hash), await readWith('sha1')]).toEqual([0, errorCode.noAuth])
    await expect(start({ 'DigestAuthenticationProvider.digestAlg': 'CRC' })).rejects.toThrow('digestAlg=CRC is not a known hash function')
  })
  test('getACL hides digests from clients without the ADMIN permission', async () => {
    const server = await start()
    const [owner, reader] = [await session(server), await session(server)]
    await owner.ask(op.auth, records.AuthPacket.encode({ type: 0, scheme: 'digest', auth: Buffer.from('a:b') }), xid.auth)
    const acl = [
      { perms: 31, id: { scheme: 'digest', id: digestOf('a:b') } },
      { perms: 1, id: { scheme: 'world', id: 'anyone' } },
    ]
    await owner.create('/m', 0, null, acl)
    expect(
      records.GetACLResponse.decode((await reader.request(op.getACL, records.GetACLRequest, { path: '/m' })).body).acl?.[0].id.id,
    ).toBe('a:x')
    expect(records.GetACLResponse.decode((await owner.request(op.getACL, records.GetACLRequest, { path: '/m' })).body).acl).toEqual(acl)
  })
  test('with enforced authentication, other clients get the error −124', async () => {
    const client = await session(await start({ 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' }))
    expect((await client.create('/a')).err).toBe(errorCode.sessionClosedRequireSaslAuth)
    await client.closed
  })
})

describe('bad connections', () => {
  test('a frame of invalid size ends the connection, before and after the handshake', async () => {
    const server = await start()
    expect(await say(server.port, Buffer.from('7fffffff0000000000000000', 'hex'))).toBe('')
    const client = await session(server)
    client.socket.write(Buffer.from('00ffffff', 'hex'))
    await client.closed
  })
  test('clients of TLS, HTTP and Kafka are recognized', async () => {
    const server = await start()
    expect(await say(server.port, Buffer.from('16030100a5010000a10303', 'hex'))).toBe('')
    expect(await say(server.port, 'GET / HTTP/1.1\r\n\r\n')).toMatch(/^HTTP\/1.1 400 Bad Request[^]*ZooKeeper port/)
    expect(await say(server.port, Buffer.from('0000002200120003000000010008', 'hex'))).toBe('')
  })
  test('too many connections from one address are refused', async () => {
    const server = await start({ maxClientCnxns: 1 })
    await session(server)
    const second = await session(server)
    expect(second.session).toBeUndefined()
  })
  test('a connection without a handshake is closed', async () => {
    const server = await start({ 'nio.sessionlessCnxnTimeout': 40 })
    const silent = new WireClient(server.port)
    clients.push(silent)
    await silent.closed
  })
  test('when the log fails, the server acknowledges no more writes and disconnects its clients', async () => {
    const store = new MemoryStore()
    let failure: unknown
    const config = zooKeeperConfig({ 'dataDir': 'unused', 'clientPort': 0, 'clientPortAddress': '127.0.0.1', 'admin.enableServer': false })
    const server = await ZooKeeperServer.start(nodeHost({ logger: silentLogger }), config, {
      openStore: () => Promise.resolve(store),
      onFailure: (error) => (failure = error),
    })
    servers.push(server)
    const client = await session(server)
    store.failure = new Error('no space left on device')
    client.send(op.create, records.CreateRequest.encode({ path: '/a', data: null, acl: open, flags: 0 }))
    expect(await client.frame()).toBeUndefined()
    expect(failure).toBe(store.failure)
    expect(server.tree.get('/a')).toBeUndefined()
  })
})

describe('four-letter words and the AdminServer', () => {
  test('words of the whitelist are answered', async () => {
    const server = await start({ '4lw.commands.whitelist': 'ruok, mntr' })
    expect(await say(server.port, 'ruok')).toBe('imok')
    expect(await say(server.port, 'conf')).toBe('conf is not executed because it is not in the whitelist.\n')
    expect(await say(server.port, 'srvr')).toMatch(
      /^Zookeeper version: 3\.9[^]*\nLatency min\/avg\/max: 0\/0\.0\/0\nReceived: 3\nSent: 2\nConnections: 1\nOutstanding: 0\nZxid: 0x0\nMode: standalone\nNode count: 5\n$/,
    )
    expect(await say(server.port, 'mntr')).toMatch(/^zk_version\t3\.9[^]*zk_server_state\tstandalone\n[^]*zk_znode_count\t5\n/)
  })
  test('every word', async () => {
    const server = await start()
    const client = await session(server)
    await client.create('/e', 1)
    await client.request(op.getData, records.GetDataRequest, { path: '/e', watch: true })
    const id = `0x${client.sessionId.toString(16)}`
    expect(await say(server.port, 'cons')).toContain(`sid=${id},lop=GETD`)
    expect(await say(server.port, 'dump')).toContain(`${id}:\n\t/e\n`)
    expect(await say(server.port, 'wchs')).toBe('1 connections watching 1 paths\nTotal watches:1\n')
    expect(await say(server.port, 'wchc')).toBe(`${id}\n\t/e\n\n`)
    expect(await say(server.port, 'wchp')).toBe(`/e\n\t${id}\n\n`)
    expect(await say(server.port, 'conf')).toMatch(/^clientPort=\d+\n[^]*serverId=0\n$/)
    expect(await say(server.port, 'envi')).toMatch(
      /^Environment:\nzookeeper\.version=[^]*^os\.name=\w[^]*^os\.arch=\w+\nos\.version=\d.*\nuser\.name=\S+\nuser\.home=\S+\n/m,
    )
    expect(await say(server.port, 'isro')).toBe('rw')
    expect(await say(server.port, 'stat')).toContain('Clients:\n /127.0.0.1:')
    expect(await say(server.port, 'srst')).toBe('Server stats reset.\n')
    expect(await say(server.port, 'crst')).toBe('Connection stats reset.\n')
  })
  test('the AdminServer has the same data as JSON', async () => {
    const server = await start({ 'admin.enableServer': true, 'admin.serverPort': 0, 'admin.serverAddress': '127.0.0.1' })
    const get = async (path: string) => (await say(server.adminPort as number, `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`)).split('\r\n\r\n')
    const [head, body] = await get('/commands/ruok')
    expect(head).toMatch(/^HTTP\/1.1 200 OK\r\nContent-Type: application\/json/)
    expect(body).toBe('{\n  "command" : "ruok",\n  "error" : null\n}\n')
    expect(JSON.parse((await get('/commands/mntr'))[1])).toMatchObject({ server_state: 'standalone', znode_count: 5, command: 'monitor' })
    expect(JSON.parse((await get('/commands/nonsense'))[1])).toEqual({ command: 'nonsense', error: 'Unknown command: nonsense' })
    expect((await get('/commands'))[1]).toContain('<a href="/commands/server_stats">')
    expect((await get('/'))[0]).toMatch(/^HTTP\/1.1 404/)
  })
  test("crst and srst reset the same statistics as in Apache's server", async () => {
    const server = await start()
    const client = await session(server)
    await client.create('/a')
    await client.request(op.getData, records.GetDataRequest, { path: '/a', watch: true })
    await client.request(op.setData, records.SetDataRequest, { path: '/a', data: Buffer.from('x'), version: -1 })
    expect(await say(server.port, 'mntr')).toMatch(
      /^zk_avg_node_changed_watch_count\t1\.0\nzk_min_node_changed_watch_count\t1\nzk_max_node_changed_watch_count\t1\nzk_cnt_node_changed_watch_count\t1\nzk_sum_node_changed_watch_count\t1\n/m,
    )
    await say(server.port, 'crst')
    expect(await say(server.port, 'cons')).toMatch(
      /\(queued=0,recved=0,sent=0,sid=0x[0-9a-f]+,lop=NA,est=\d+,to=\d+,lzxid=0xffffffffffffffff,lresp=0,llat=0,minlat=0,avglat=0(\.0)?,maxlat=0\)/,
    )
    await say(server.port, 'srst')
    expect(await say(server.port, 'mntr')).toMatch(
      /^zk_avg_latency\t0\.0\n[^]*^zk_packets_received\t1\nzk_packets_sent\t1\n[^]*^zk_max_client_response_size\t-1\n[^]*^zk_cnt_node_changed_watch_count\t0\n[^]*^zk_cnt_updatelatency\t0$/m,
    )
  })
  test('the metrics for Prometheus have the names of Apache’s provider', async () => {
    const provider = {
      'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      'metricsProvider.httpPort': 0,
      'metricsProvider.httpHost': '127.0.0.1',
    }
    const server = await start(provider)
    const client = await session(server)
    await client.create('/a')
    const get = async (path: string) => {
      const answer = await fetch(`http://127.0.0.1:${server.prometheusPort}${path}`)
      return { type: answer.headers.get('content-type'), status: answer.status, text: await answer.text() }
    }
    const { type, text } = await get('/metrics')
    expect(type).toBe('text/plain; version=0.0.4; charset=utf-8')
    expect(text).toContain('# HELP znode_count znode_count\n# TYPE znode_count gauge\nznode_count 6.0\n')
    expect(text).toContain('# TYPE connection_request_count counter\nconnection_request_count 1.0\n')
    expect(text).toMatch(
      /^# TYPE updatelatency summary\nupdatelatency\{quantile="0\.5",\} \d+\.0\n[^]*?updatelatency_count \d+\.0\nupdatelatency_sum \d+\.0$/m,
    )
    expect(text).toMatch(/^process_resident_memory_bytes \d+\.0$/m)
    expect(text).toMatch(/^# TYPE jvm_memory_bytes_max gauge\njvm_memory_bytes_max\{area="heap",\} \d+\.0$/m)
    // The text is valid for Prometheus: each line is a comment or a sample, and no metric is repeated.
    const lines = text.trimEnd().split('\n')
    expect(
      lines.filter((line) => !/^(# (HELP|TYPE) \w+ \w+|\w+(\{(quantile="[\d.]+"|area="heap"),\})? (-?\d+(\.\d+)?|NaN))$/.test(line)),
    ).toEqual([])
    const names = lines.filter((line) => line.startsWith('# TYPE')).map((line) => line.split(' ')[2])
    expect(new Set(names).size).toBe(names.length)
    expect((await get('/metrics?name[]=znode_count')).text).toBe(
      '# HELP znode_count znode_count\n# TYPE znode_count gauge\nznode_count 6.0\n',
    )
    expect((await get('/')).status).toBe(404)
    const { logger, lines: logged } = recordingLogger()
    const second = await start({ ...provider, 'metricsProvider.httpPort': server.prometheusPort as number }, undefined, logger)
    expect(await say(second.port, 'ruok')).toBe('imok')
    expect(logged).toContainEqual(
      expect.stringMatching(/^warn this server starts without the metrics for Prometheus.*metricsProvider\.httpPort/),
    )
  })
  test('if its port is taken, only the AdminServer is missing, with a warning', async () => {
    const other = await start({ 'admin.enableServer': true, 'admin.serverPort': 0 })
    const { logger, lines } = recordingLogger()
    const server = await start({ 'admin.enableServer': true, 'admin.serverPort': other.adminPort as number }, undefined, logger)
    expect(await say(server.port, 'ruok')).toBe('imok')
    expect(server.adminPort).toBeUndefined()
    expect(lines.filter((line) => line.startsWith('warn'))).toEqual([
      expect.stringMatching(
        /starts without the AdminServer: cannot listen on .* \(admin\.serverPort\): another process listens there\. .*admin\.enableServer=false/,
      ),
    ])
  })
})

test('requests that take longer than request.warningthresholdms are named in the log, a few in each minute', async () => {
  const { logger, lines } = recordingLogger()
  const client = await session(await start({ 'request.warningthresholdms': 0 }, undefined, logger))
  const patient = await session(await start({}, undefined, logger))
  for (let index = 0; index < 20; index++) await Promise.all([client, patient].map((each) => each.create(`/n${index}`)))
  expect(lines.filter((line) => line.startsWith('warn'))).toEqual(Array.from({ length: 5 }, () => 'warn slow request'))
})
test('each start logs a warning if protection or durability is turned off', async () => {
  const { logger, lines } = recordingLogger()
  await start({ skipACL: 'yes', forceSync: 'no' }, undefined, logger)
  await start({}, undefined, logger)
  expect(lines.filter((line) => line.startsWith('warn'))).toEqual([
    expect.stringMatching(/^warn skipACL=yes: ACLs are ignored/),
    expect.stringMatching(/^warn forceSync=no: writes are acknowledged before/),
  ])
})
test('a client that tries SASL gets an answer without a token, and stays connected without rights', async () => {
  const server = await start()
  const client = await session(server)
  const answer = await client.request(op.sasl, records.GetSASLRequest, { token: Buffer.from('token') })
  expect(answer).toMatchObject({ err: 0, body: Buffer.from([0xff, 0xff, 0xff, 0xff]) })
  expect((await client.create('/a')).err).toBe(0)
})
test('with a limit of requests below 1, each client has one at a time', async () => {
  const server = await start({ globalOutstandingLimit: -1 })
  const two = await Promise.all([session(server), session(server)])
  await Promise.all(two.flatMap((client, index) => Array.from({ length: 20 }, (_, count) => client.create(`/${index}-${count}`))))
  expect(server.tree.get('/')?.childCount).toBe(41)
})
test('the age of a container that never had a child begins at its last change', async () => {
  const server = await start()
  const client = await session(server)
  await client.request(op.createContainer, records.CreateRequest, { path: '/c', data: null, acl: open, flags: 4 })
  const node = () => server.tree.get('/c')
  await expect
    .poll(async () => {
      await client.request(op.setData, records.SetDataRequest, { path: '/c', data: Buffer.from('x'), version: -1 })
      return Number(node()?.mtime) - Number(node()?.ctime)
    })
    .toBeGreaterThan(0)
  const { ctime, mtime } = node() as { ctime: number; mtime: number }
  expect(reapable(server.tree, ctime + 1_001, 1_000)).toEqual([])
  expect(reapable(server.tree, mtime + 1_001, 1_000)).toEqual(['/c'])
})
test('empty containers and expired TTL znodes are deleted, others stay', async () => {
  const server = await start({ 'extendedTypesEnabled': true, 'znode.container.checkIntervalMs': 10 })
  const client = await session(server)
  await client.request(op.createContainer, records.CreateRequest, { path: '/fresh', data: null, acl: open, flags: 4 })
  await client.request(op.createContainer, records.CreateRequest, { path: '/used', data: null, acl: open, flags: 4 })
  await client.create('/used/child')
  await client.request(op.exists, records.ExistsRequest, { path: '/used', watch: true })
  // It may be deleted before the client can read it.
  await client.request(op.addWatch, records.AddWatchRequest, { path: '/ttl', mode: addWatchMode.persistent })
  const gone: string[] = []
  await client.request(op.createTTL, records.CreateTTLRequest, { path: '/ttl', data: null, acl: open, flags: 5, ttl: 5n })
  client.send(op.delete, records.DeleteRequest.encode({ path: '/used/child', version: -1 }))
  while (gone.length < 2) {
    const reply = await client.reply()
    if (reply.xid === xid.notification && eventOf(reply.body).type === eventType.nodeDeleted) gone.push(eventOf(reply.body).path)
  }
  expect(gone.sort()).toEqual(['/ttl', '/used'])
  expect(server.tree.get('/fresh')).toBeDefined()
})
