/** The API of the console with a broker and a ZooKeeper server of Ottla. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Console } from '../../src/console/console.ts'
import type { MessagePage, Overview, TopicPage, TopicRow, ZnodePage } from '../../src/console/model.ts'
import { Pages } from '../../src/console/pages.ts'
import type { Timer } from '../../src/host/host.ts'
import type { HttpClient, HttpReply } from '../../src/host/http.ts'
import { silentLogger } from '../../src/host/logger.ts'
import { nodeHttpListener } from '../../src/host/node-http-server.ts'
import { nodeHttpClient } from '../../src/host/node-http.ts'
import { nodeHost } from '../../src/host/node.ts'
import { Ottla } from '../../src/ottla.ts'
import { fakeBroker } from '../kafka/client/fake-broker.ts'

let ottla: Ottla
let console: Console
const host = nodeHost({ logger: silentLogger })
const consoleOf = (options: Partial<ConstructorParameters<typeof Console>[0]> = {}): Console =>
  new Console({
    host,
    http: nodeHttpClient(),
    clusters: [{ name: 'here', servers: { kafka: ottla.bootstrapServers, zookeeper: ottla.zookeeperConnect } }],
    version: '1',
    pages: new Pages(host.disk, 'web'),
    isReadOnly: false,
    token: 'secret',
    ...options,
  })
beforeAll(async () => {
  ottla = await Ottla.start()
  console = consoleOf()
})
afterAll(async () => {
  await console.close()
  await ottla.stop()
})

const call = (
  target: string,
  body?: unknown,
  headers: Record<string, string> = { 'x-ottla-token': 'secret' },
  of = console,
): Promise<HttpReply> =>
  of.answer({
    method: body === undefined ? 'GET' : 'POST',
    target,
    headers: { host: 'localhost:5601', ...headers },
    body: Buffer.from(body === undefined ? '' : JSON.stringify(body)),
  })
async function json<T>(target: string, body?: unknown): Promise<T> {
  const reply = await call(target, body)
  expect([reply.status, reply.status === 200 ? '' : String(reply.body)]).toEqual([200, ''])
  return JSON.parse(String(reply.body)) as T
}
const errorOf = async (reply: Promise<HttpReply>): Promise<[number, string]> => {
  const { status, body } = await reply
  return [status, (JSON.parse(String(body)) as { error: string }).error]
}
const text = (value: string): { text: string } => ({ text: value })

test('a topic is created, changed, filled, emptied and deleted', async () => {
  await json('/api/topics', { name: 'orders', partitions: 2, configs: { 'retention.ms': '1000000' } })
  expect(await errorOf(call('/api/topics', { name: 'orders' }))).toEqual([400, expect.stringContaining("'orders' already exists")])
  await json('/api/topics/orders/partitions', { count: 3 })
  await json('/api/topics/orders/configs', { configs: { 'retention.ms': null, 'max.message.bytes': '2000000' } })
  for (let index = 0; index < 5; index++) await json('/api/topics/orders/messages', { key: text('k'), value: text(`v${index}`) })
  const [topic] = (await json<TopicRow[]>('/api/topics')).filter(({ isInternal }) => !isInternal)
  expect(topic).toMatchObject({ name: 'orders', partitions: 3, records: 5, offline: 0, underReplicated: 0 })
  expect(topic.bytes).toBeGreaterThan(0)
  const page = await json<TopicPage>('/api/topics/orders')
  expect(page.configs.filter(({ isOwn }) => isOwn)).toMatchObject([{ name: 'max.message.bytes', value: '2000000' }])
  expect(page.partitions.map(({ start, end }) => end! - start!).reduce((sum, each) => sum + each)).toBe(5)
  expect(page.partitions.map(({ bytes }) => bytes!).reduce((sum, each) => sum + each)).toBe(topic.bytes)
  await json('/api/topics/orders/empty', {})
  expect((await json<MessagePage>('/api/topics/orders/messages')).messages).toEqual([])
  await json('/api/topics/orders/delete', {})
  expect(await errorOf(call('/api/topics/orders'))).toEqual([404, expect.stringContaining('orders')])
})

describe('messages', () => {
  const values = ({ messages }: MessagePage): string[] => messages.map(({ value }) => (value && 'text' in value ? value.text : ''))
  const page = (query: string): Promise<MessagePage> => json(`/api/topics/lines/messages?${query}`)
  const positions = (kind: string, at: unknown): string => `from=${encodeURIComponent(`${kind}:${JSON.stringify(at)}`)}`
  beforeAll(async () => {
    await json('/api/topics', { name: 'lines', partitions: 3 })
    for (let index = 0; index < 30; index++) {
      // Messages of one millisecond have no order among partitions.
      await host.timers.sleep(2)
      await json('/api/topics/lines/messages', {
        value: text(`line ${index}`),
        partition: index % 3,
        headers: [{ key: 'Kind', value: text(index % 10 === 0 ? 'Special' : 'usual') }],
      })
    }
  })

  test('the newest messages come first, then older ones without a gap', async () => {
    const newest = await page('count=7')
    expect(values(newest)).toEqual([23, 24, 25, 26, 27, 28, 29].map((index) => `line ${index}`))
    const all = [newest]
    while (all[0].earlier) all.unshift(await page(`count=7&${positions('earlier', all[0].earlier)}`))
    expect(all.flatMap(values)).toEqual(Array.from({ length: 30 }, (_, index) => `line ${index}`))
    expect(values(await page(positions('later', newest.later)))).toEqual([])
  })
  test('messages from the oldest, an offset or a time, in one partition', async () => {
    expect(values(await page('from=oldest&count=3&partition=1'))).toEqual(['line 1', 'line 4', 'line 7'])
    expect(values(await page('from=offset:8&partition=1'))).toEqual(['line 25', 'line 28'])
    expect(values(await page(`from=time:${Date.now() + 60_000}`))).toEqual([])
    const [message] = (await page('from=offset:4&count=1&partition=0')).messages
    expect(values(await page(`from=time:${message.timestamp}`))).toContain('line 12')
  })
  test('a search covers keys, values and headers and ignores case', async () => {
    expect(values(await page('search=SPECIAL'))).toEqual(['line 0', 'line 10', 'line 20'])
    expect(await page('search=nothing')).toMatchObject({ messages: [], scanned: 30, isPartial: false })
  })
  test('the list has the beginning of long and binary values, and a message alone has all of it', async () => {
    await json('/api/topics', { name: 'large' })
    await json('/api/topics/large/messages', {
      key: { base64: Buffer.from([0, 0, 0, 7]).toString('base64') },
      value: text('ä'.repeat(300_000)),
    })
    const { messages } = await json<MessagePage>('/api/topics/large/messages')
    expect(messages).toMatchObject([{ key: { base64: 'AAAABw==', size: 4 }, value: { size: 600_000 } }])
    expect(messages[0].value).toEqual({ text: 'ä'.repeat(2_048), size: 600_000 })
    expect(await json('/api/topics/large/messages/0/0')).toMatchObject({ value: { text: 'ä'.repeat(300_000) } })
    expect(await errorOf(call('/api/topics/large/messages/0/9'))).toEqual([404, expect.stringContaining('no message at offset 9')])
  })
  test('invalid positions are refused', async () => {
    expect(await errorOf(call('/api/topics/lines/messages?from=yesterday'))).toEqual([400, expect.stringContaining('newest, oldest')])
    expect(await errorOf(call('/api/topics/lines/messages?partition=9'))).toEqual([400, 'lines has no partition 9: it has 3'])
  })
})

test('znodes are created, changed with their version, and deleted', async () => {
  await json('/api/znodes/create', { path: '/shop', data: text('1') })
  await json('/api/znodes/create', { path: '/shop/tea' })
  const shop = await json<ZnodePage>('/api/znodes?path=/shop')
  expect(shop).toMatchObject({ children: ['tea'], data: { text: '1', size: 1 }, acl: [{ scheme: 'world', id: 'anyone' }] })
  await json('/api/znodes/data', { path: '/shop', data: text('2'), version: 0 })
  expect((await errorOf(call('/api/znodes/data', { path: '/shop', data: text('3'), version: 0 })))[0]).toBe(400)
  expect((await json<ZnodePage>('/api/znodes?path=/shop')).data).toEqual({ text: '2', size: 1 })
  await json('/api/znodes/acl', { path: '/shop/tea', acl: 'world:anyone:rd, ip:127.0.0.1:cdrwa', version: 0 })
  expect((await json<ZnodePage>('/api/znodes?path=/shop/tea')).acl).toEqual([
    { scheme: 'world', id: 'anyone', permissions: 'read, delete' },
    { scheme: 'ip', id: '127.0.0.1', permissions: 'read, write, create, delete, admin' },
  ])
  expect(await errorOf(call('/api/znodes/acl', { path: '/shop', acl: 'anyone', version: 0 }))).toEqual([
    400,
    expect.stringContaining('scheme:id'),
  ])
  expect(await json('/api/znodes/delete', { path: '/shop' })).toEqual({ deleted: 2 })
  expect((await errorOf(call('/api/znodes/delete', { path: '/zookeeper' })))[0]).toBe(400)
})

test('a group gets new offsets after a preview', async () => {
  await json('/api/topics', { name: 'read' })
  for (let index = 0; index < 4; index++) await json('/api/topics/read/messages', { value: text('x') })
  const { KafkaClient } = await import('../../src/kafka/client/client.ts')
  const { setGroupOffsets } = await import('../../src/kafka/admin/groups.ts')
  const client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
  await setGroupOffsets(client, 'shipping', [{ topic: 'read', partition: 0, offset: 0 }])
  await setGroupOffsets(client, 'billing', [{ topic: 'read', partition: 0, offset: 4 }])
  await client.close()
  const rows = [
    { id: 'billing', state: 'Empty', lag: 0 },
    { id: 'shipping', state: 'Empty', lag: 4 },
  ]
  expect(await json('/api/groups')).toEqual(rows.map((row) => ({ ...row, members: 0, topics: ['read'] })))
  expect(await json('/api/topics/read/groups')).toEqual(expect.arrayContaining(rows))
  const rule = { kind: 'shift-by', count: -3 }
  expect(await json('/api/groups/billing/reset/preview', rule)).toEqual([{ topic: 'read', partition: 0, offset: 1 }])
  expect(await json('/api/groups/billing')).toMatchObject({ offsets: [{ committed: 4, end: 4, lag: 0 }] })
  await json('/api/groups/billing/reset', rule)
  expect(await json('/api/groups/billing')).toMatchObject({ offsets: [{ committed: 1, end: 4, lag: 3 }] })
  expect(await json('/api/groups/billing/events')).toMatchObject([
    { broker: 0, text: expect.stringContaining('(offsets read-0: 4 → 1;') },
    { broker: 0, text: expect.stringContaining('(offsets read-0: none → 4;') },
  ])
  await json('/api/groups/shipping/delete', {})
  // A group without members ends when its last offset is deleted.
  await json('/api/groups/billing/forget', { topic: 'read' })
  expect(await json('/api/groups')).toEqual([])
})

test('the overview and the page of brokers', async () => {
  expect(await json<Overview>('/api/overview')).toMatchObject({
    problems: [],
    coordinators: [{ mode: 'standalone' }],
    brokers: [{ id: 0 }],
  })
  expect(await json('/api/brokers/0')).toMatchObject({ id: 0, logDirs: [{ isOffline: false }] })
  expect((await errorOf(call('/api/brokers/7')))[0]).toBe(404)
})

test('the pipeline page has the counts of each stage, and the newest refused events first', async () => {
  const stats = {
    pipelines: {
      main: {
        events: { in: 5, out: 4 },
        plugins: { inputs: [{ id: 'a', name: 'kafka', events: { out: 5 } }], filters: [], outputs: [{ id: 'b', name: 'null' }] },
      },
    },
  }
  const logstash = await nodeHttpListener().listen({ host: '127.0.0.1', port: 0, bodyBytesMax: 0 }, () => ({
    status: 200,
    headers: {},
    body: JSON.stringify(stats),
  }))
  const deadLetters = mkdtempSync(join(tmpdir(), 'ottla-console-'))
  const letter = (id: string, at: number): string => JSON.stringify({ id, reason: 'no number', entry_time: at, event: { n: 'x' } })
  writeFileSync(join(deadLetters, 'main.jsonl'), `${letter('t-0-1', 1)}\n${letter('t-0-2', 2)}\n{"half`)
  const pipeline = consoleOf({ clusters: [{ name: 'here', servers: { logstash: `http://127.0.0.1:${logstash.port}`, deadLetters } }] })
  const reply = await call('/api/pipeline', undefined, undefined, pipeline)
  expect(JSON.parse(String(reply.body))).toEqual({
    pipelines: [
      {
        id: 'main',
        in: 5,
        out: 4,
        queued: 0,
        stages: [
          { name: 'kafka', kind: 'input', out: 5 },
          { name: 'null', kind: 'output', out: 0 },
        ],
      },
    ],
    deadLetters: ['t-0-2', 't-0-1'].map((id, index) => ({ id, at: 2 - index, reason: 'no number', event: '{"n":"x"}' })),
    deadLetterCount: 2,
  })
  await pipeline.close()
  await logstash.close()
  rmSync(deadLetters, { recursive: true })
})

test('several clusters have addresses of their own', async () => {
  const both = consoleOf({
    clusters: [
      { name: 'near', servers: { kafka: ottla.bootstrapServers } },
      { name: 'far away', servers: { search: 'http://127.0.0.1:1' } },
    ],
  })
  const facts = async (path: string): Promise<unknown> => JSON.parse(String((await call(path, undefined, undefined, both)).body))
  expect(await facts('/api/facts')).toMatchObject({ cluster: 'near', clusters: ['near', 'far away'], has: { kafka: true, search: false } })
  expect(await facts('/@far%20away/api/facts')).toMatchObject({ cluster: 'far away', has: { kafka: false, search: true } })
  expect((await call('/@far%20away/logs', undefined, undefined, both)).headers['content-type']).toContain('text/html')
  expect(await errorOf(call('/@nowhere/api/facts', undefined, undefined, both))).toEqual([404, expect.stringContaining('near, far away')])
  await both.close()
})

test('the ACLs of the cluster are listed', async () => {
  expect(await json('/api/acls')).toEqual({ hasAuthorizer: false, acls: [] })
  const requested: unknown[] = []
  const done = { errorCode: 0, errorMessage: null }
  const guarded = await fakeBroker({
    DescribeAcls: () => ({
      ...done,
      resources: [
        {
          resourceType: 2,
          resourceName: 'orders',
          patternType: 4,
          acls: [{ principal: 'User:tea', host: '*', operation: 3, permissionType: 2 }],
        },
      ],
    }),
    CreateAcls: ({ request }) => {
      requested.push(...(request['creations'] as unknown[]))
      return { results: [done] }
    },
    DeleteAcls: ({ request }) => {
      requested.push(...(request['filters'] as unknown[]))
      return { filterResults: [{ ...done, matchingAcls: [] }] }
    },
  })
  const shown = consoleOf({ clusters: [{ name: 'here', servers: { kafka: guarded.address } }] })
  const rule = {
    resource: 'TOPIC',
    name: 'orders',
    pattern: 'PREFIXED',
    principal: 'User:tea',
    host: '*',
    operation: 'READ',
    permission: 'DENY',
  }
  expect(JSON.parse(String((await call('/api/acls', undefined, undefined, shown)).body))).toEqual({ hasAuthorizer: true, acls: [rule] })
  expect((await call('/api/acls', rule, undefined, shown)).status).toBe(200)
  expect((await call('/api/acls/delete', rule, undefined, shown)).status).toBe(200)
  const codes = { principal: 'User:tea', host: '*', operation: 3, permissionType: 2 }
  expect(requested).toEqual([
    { resourceType: 2, resourceName: 'orders', resourcePatternType: 4, ...codes },
    {
      resourceTypeFilter: 2,
      resourceNameFilter: 'orders',
      patternTypeFilter: 4,
      principalFilter: 'User:tea',
      hostFilter: '*',
      operation: 3,
      permissionType: 2,
    },
  ])
  expect(await errorOf(call('/api/acls', { ...rule, operation: 'DRINK' }, undefined, shown))).toEqual([
    400,
    expect.stringContaining('DRINK'),
  ])
  expect(await errorOf(call('/api/acls', { ...rule, principal: 'tea' }, undefined, shown))).toEqual([
    400,
    expect.stringContaining('User:NAME'),
  ])
  await shown.close()
})

test('connections close a minute after the last call has ended, and never under a running one', async () => {
  let closed = 0
  const answers: (() => void)[] = []
  const http: HttpClient = {
    ask: () => new Promise((done) => answers.push(() => done({ status: 200, headers: {}, body: Buffer.from('[]') }))),
    close: () => void closed++,
  }
  const open = new Set<() => void>()
  const set = (_: number, then: () => void): Timer => {
    open.add(then)
    return { cancel: () => void open.delete(then) }
  }
  const elapse = (): void => open.forEach((then) => then())
  const timers = { ...host.timers, set }
  const shown = consoleOf({ host: { ...host, timers }, http, clusters: [{ name: 'here', servers: { search: 'http://search' } }] })
  const calls = [1, 2, 3].map(() => call('/api/logs/indices', undefined, undefined, shown))
  await expect.poll(() => answers.length).toBe(3)
  for (const index of [0, 1]) {
    answers[index]()
    await calls[index]
  }
  elapse()
  expect(closed).toBe(0)
  answers[2]()
  await calls[2]
  elapse()
  expect(closed).toBe(1)
})

test('the first page has at most 300 KB, compressed', async () => {
  const shown = consoleOf({ pages: new Pages(host.disk, 'dist/web') })
  const ask = (path: string): Promise<HttpReply> => call(path, undefined, { 'accept-encoding': 'gzip' }, shown)
  const { body } = await ask('/logs')
  const [logs] = (await host.disk.list('dist/web')).filter((name) => name.startsWith('logs-'))
  const files = [...String(body).matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => new URL(path, 'http://console').pathname)
  expect(files.length).toBeGreaterThan(2)
  const sizes = await Promise.all([...files, `/${logs}`].map(async (path) => (await ask(path)).body.length))
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(300_000)
  await shown.close()
})

describe('protection', () => {
  test('users log in, and some may only read', async () => {
    const closed = consoleOf({
      users: [
        { name: 'tea', password: 'käse:7', isReadOnly: false },
        { name: 'guest', password: 'guest', isReadOnly: true },
      ],
    })
    const as = (login: string | undefined): Record<string, string> => ({
      'x-ottla-token': 'secret',
      ...(login !== undefined && { authorization: `Basic ${Buffer.from(login).toString('base64')}` }),
    })
    for (const path of ['/', '/api/facts', '/@here/api/topics'])
      for (const login of [undefined, 'tea:', 'tea:käse', 'guest:käse:7', ':', 'tea'])
        expect([path, login, (await call(path, undefined, as(login), closed)).status]).toEqual([path, login, 401])
    expect((await call('/api/topics', { name: 'by-tea' }, as('tea:käse:7'), closed)).status).toBe(200)
    expect((await call('/api/topics', undefined, as('guest:guest'), closed)).status).toBe(200)
    expect(await errorOf(call('/api/topics', change, as('guest:guest'), closed))).toEqual([403, 'guest may only read'])
    await closed.close()
  }, 30_000)
  const change = { name: 'never' }
  test('a change requires the token of the page', async () => {
    expect((await errorOf(call('/api/topics', change, {})))[0]).toBe(403)
    expect((await errorOf(call('/api/topics', change, { 'x-ottla-token': 'guess' })))[0]).toBe(403)
  })
  test('--read-only refuses every change and no search', async () => {
    const readOnly = consoleOf({ isReadOnly: true })
    expect(await errorOf(call('/api/topics', change, undefined, readOnly))).toEqual([403, 'This console is read-only'])
    expect((await call('/api/topics', undefined, undefined, readOnly)).status).toBe(200)
    await readOnly.close()
  })
  test('pages run no scripts from data, and only files of the console are served', async () => {
    const page = await call('/topics/x')
    expect(page.headers['content-security-policy']).toContain("default-src 'self'")
    expect(String(page.body)).toContain('content="secret"')
    for (const path of ['/../package.json', '/%2e%2e/package.json', '/main.tsx'])
      expect(String((await call(path)).body)).not.toContain('react')
  })
  test('errors of the servers are shown with their own message', async () => {
    const away = consoleOf({ clusters: [{ name: 'here', servers: { search: 'http://127.0.0.1:1' } }] })
    expect(await errorOf(call('/api/logs/indices', undefined, undefined, away))).toEqual([502, expect.stringContaining('127.0.0.1:1')])
    expect(await errorOf(call('/api/topics', undefined, undefined, away))).toEqual([404, expect.stringContaining('--bootstrap-server')])
    expect((await errorOf(call('/api/nothing')))[0]).toBe(404)
    await away.close()
  })
})
