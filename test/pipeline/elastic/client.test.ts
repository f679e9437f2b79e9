/** Whatever a search server or its proxy answers, a document is stored or returned as refused, and only one cluster gets documents. */
import { expect, test } from 'vitest'
import type { BulkAction } from '../../../src/pipeline/elastic/bulk.ts'
import { ElasticClient, type ElasticOptions } from '../../../src/pipeline/elastic/client.ts'
import type { HttpRequest } from '../../../src/host/http.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { hostOn } from '../../kafka/log/bench.ts'
import { recordingLogger } from '../../recording-logger.ts'

type Answer = { status: number; body: unknown } | 'down'
const actions = (...ids: string[]): BulkAction[] => ids.map((id) => ({ action: 'index', index: 'a', id, source: '{}' }))
const idsIn = ({ body }: HttpRequest): string[] => [...String(body).matchAll(/"_id":"(.*?)"/g)].map(([, id]) => id)
const items = (...statuses: number[]): Answer => ({
  status: 200,
  body: {
    errors: statuses.some((status) => status >= 300),
    items: statuses.map((status) => ({ index: { status, ...(status >= 300 && { error: { type: `type_${status}`, reason: 'no' } }) } })),
  },
})
const accepted = (request: HttpRequest): Answer => items(...idsIn(request).map(() => 201))

function clientOf(answer: (request: HttpRequest) => Answer, options: Partial<ElasticOptions> = {}, disk = new SimulatedDisk()) {
  const { logger, lines } = recordingLogger()
  const bulks: { url: string; ids: string[] }[] = []
  const ask = async (request: HttpRequest) => {
    if (bulks.length > 1_000) client.close()
    const given = answer(request)
    if (given === 'down') throw new Error('ECONNREFUSED')
    if (request.url.endsWith('/_bulk')) bulks.push({ url: new URL(request.url).hostname, ids: idsIn(request) })
    return {
      status: given.status,
      headers: {},
      body: Buffer.from(typeof given.body === 'string' ? given.body : JSON.stringify(given.body)),
    }
  }
  const client = new ElasticClient({ host: hostOn(disk, { logger }), http: { ask, close: () => {} }, urls: ['http://a'], ...options })
  return { client, bulks, lines }
}

test.each<[string, Answer]>([
  ...[301, 400, 401, 403, 404, 408, 429, 500, 502, 503].map((status): [string, Answer] => [`status ${status}`, { status, body: 'no' }]),
  ['a wrong parameter', { status: 400, body: { error: { type: 'illegal_argument_exception', reason: 'unrecognized parameter: [x]' } } }],
  ["a proxy's page", { status: 200, body: '<html>Log in</html>' }],
  ['an empty body', { status: 200, body: '' }],
  ['other JSON', { status: 200, body: { ok: true } }],
  ['null', { status: 200, body: null }],
  ['too few items', items(201)],
  ['items without a status', { status: 200, body: { errors: true, items: [{}, null] } }],
  ...[403, 429, 500, 503].map((status): [string, Answer] => [`status ${status} for each item`, items(status, status)]),
])('after %s the documents are sent again, and the log says why', async (_, wrong) => {
  const answers = [wrong]
  const { client, bulks, lines } = clientOf((request) => answers.shift() ?? accepted(request))
  expect(await client.bulk(actions('1', '2'))).toEqual([])
  expect(bulks.map(({ ids }) => ids.join())).toEqual(['1,2', '1,2'])
  expect(lines).toMatchObject([{ level: 'warn', facts: { because: expect.stringMatching(/status \d+/) } }])
})
test('only the items that may pass later are sent again', async () => {
  const answers = [items(201, 400, 403, 404, 409, 429, 507)]
  const { client, bulks } = clientOf((request) => answers.shift() ?? accepted(request), { isFinal: ({ status }) => status === 507 })
  const refused = await client.bulk(actions(...'0123456'))
  expect(refused.map(({ action, status }) => `${action.id} ${status}`)).toEqual(['1 400', '3 404', '4 409', '6 507'])
  expect(bulks[1].ids).toEqual(['2', '5'])
})
test('"errors": false without items is enough for Logstash, and not for Filebeat', async () => {
  for (const needsItems of [false, true]) {
    const answers: Answer[] = [{ status: 200, body: { errors: false } }]
    const { client, bulks } = clientOf((request) => answers.shift() ?? accepted(request), { needsItems })
    await client.bulk(actions('1'))
    expect(bulks).toHaveLength(needsItems ? 2 : 1)
  }
})
test.each<[string, Answer]>([
  ['too large', { status: 413, body: '' }],
  ['invalid', { status: 400, body: { error: { type: 'action_request_validation_exception', reason: 'id is too long' } } }],
])('a document that makes the whole request %s is refused alone', async (_, wrong) => {
  const stored: string[] = []
  const { client } = clientOf((request) => (idsIn(request).includes('5') ? wrong : (stored.push(...idsIn(request)), accepted(request))))
  expect(await client.bulk(actions(...'0123456789'))).toMatchObject([{ action: { id: '5' } }])
  expect(stored.join('')).toBe('012346789')
})
test('a stop ends the wait with an error, so that the source keeps the documents', async () => {
  const { client } = clientOf(() => (client.close(), { status: 500, body: '' }))
  await expect(client.bulk(actions('1'))).rejects.toThrow(/stopped before.*status 500/)
})

/** Servers `a` and `b`. Each is the name of its cluster, or its answer to everything. */
function twoHosts(servers: Record<string, string | Exclude<Answer, 'down'>>, disk?: SimulatedDisk, onRequest = () => {}) {
  const answer = (request: HttpRequest): Answer => {
    onRequest()
    const server = servers[new URL(request.url).hostname]
    if (server === 'down' || typeof server !== 'string') return server
    return request.method === 'GET' ? { status: 200, body: { cluster_uuid: server } } : accepted(request)
  }
  return clientOf(answer, { urls: ['http://a', 'http://b'], dataDir: '/data' }, disk)
}
test.each([{ status: 503, body: 'busy' }, { status: 200, body: '<html>' }, { status: 404, body: '' }, 'down', '_na_'])(
  'a first host that answers %j is left',
  async (a) => {
    const { client, bulks } = twoHosts({ a, b: 'one' })
    await client.bulk(actions('1'))
    expect(bulks).toEqual([{ url: 'b', ids: ['1'] }])
  },
)
test('the second host takes over if it belongs to the same cluster', async () => {
  const servers = { a: 'one', b: 'one' }
  const { client, bulks, lines } = twoHosts(servers)
  await client.bulk(actions('1'))
  servers.a = 'down'
  await client.bulk(actions('2'))
  expect(bulks.map(({ url }) => url)).toEqual(['a', 'b'])
  expect(lines).toEqual([])
})
test('documents wait for their cluster while the other host belongs to another one, also after a restart', async () => {
  const disk = new SimulatedDisk()
  const servers = { a: 'one', b: 'two' }
  let requests = 0
  const comesBack = (): void => void (++requests % 20 === 0 && (servers.a = 'one'))
  const first = twoHosts(servers, disk, comesBack)
  await first.client.bulk(actions('1'))
  servers.a = 'down'
  await first.client.bulk(actions('2'))
  servers.a = 'down'
  const second = twoHosts(servers, disk.afterPowerCut({ seed: 1, keep: 'synced' }), comesBack)
  await second.client.bulk(actions('3'))
  expect([...first.bulks, ...second.bulks].map(({ url }) => url)).toEqual(['a', 'a', 'a'])
  const facts = { used: 'http://a', usedClusterUuid: 'one', other: 'http://b', otherClusterUuid: 'two' }
  expect(first.lines).toContainEqual({ level: 'warn', event: expect.stringContaining('not one cluster'), facts })
})
test('version 1 of the stored choice is read, and a cluster that replaces the chosen one gets the documents', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/data/clusters/4f7398863b23c33d.json', Buffer.from('{"version":1,"uuid":"two","urls":["http://b"]}\n'))
  const kept = twoHosts({ a: 'one', b: 'two' }, disk)
  await kept.client.bulk(actions('1'))
  expect(kept.bulks).toMatchObject([{ url: 'b' }])
  const replaced = twoHosts({ a: 'three', b: 'three' }, disk)
  await replaced.client.bulk(actions('2'))
  expect(replaced.bulks).toHaveLength(1)
  expect(replaced.lines).toContainEqual(expect.objectContaining({ facts: expect.objectContaining({ was: 'two', now: 'three' }) }))
})
test('hosts that do not name their cluster are used with a warning', async () => {
  const answer = (request: HttpRequest): Answer => (request.method === 'GET' ? { status: 403, body: {} } : accepted(request))
  const { client, bulks, lines } = clientOf(answer, { urls: ['http://a', 'http://b'] })
  await client.bulk(actions('1'))
  expect(bulks).toMatchObject([{ url: 'a' }])
  expect(lines).toMatchObject([{ event: expect.stringContaining('does not name its cluster') }])
})
