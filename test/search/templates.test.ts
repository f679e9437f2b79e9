/** Templates, data streams and lifecycle policies, also after a restart. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { nodeHost } from '../../src/host/node.ts'
import { applyPolicies } from '../../src/search/indices/lifecycle.ts'
import { patternsOverlap } from '../../src/search/indices/templates/pattern-overlap.ts'
import { type Server, startServer } from './server.ts'

let server: Server
let nowMs = Date.parse('2026-01-01T00:00:00Z')
const clock = { ...nodeHost().clock, now: () => nowMs }
beforeEach(async () => {
  server = await startServer({ clock })
})
afterEach(() => server.stop())

async function put(path: string, body: unknown): Promise<void> {
  const { status, body: answer } = await server.call('PUT', path, body)
  expect({ status, answer }).toEqual({ status: 200, answer: { acknowledged: true } })
}

test('a new index has the settings of its template and components, and those in its own request override them', async () => {
  await put('/_component_template/a', {
    template: { settings: { number_of_replicas: 2 }, mappings: { properties: { 'host.name': { type: 'text' } } } },
  })
  await put('/_component_template/b', { template: { mappings: { properties: { host: { properties: { name: { type: 'keyword' } } } } } } })
  await put('/_index_template/t', { index_patterns: 'logs-*', composed_of: ['a', 'b'], template: { aliases: { all: { routing: 5 } } } })
  await server.call('PUT', '/logs-1', { settings: { number_of_replicas: 0 }, mappings: { properties: { 'host.ip': { type: 'ip' } } } })
  const index = server.node.index('logs-1')!
  expect(index.settings).toMatchObject({ 'index.number_of_replicas': '0' })
  expect(index.mapping.toJson()).toEqual({ properties: { host: { properties: { name: { type: 'keyword' }, ip: { type: 'ip' } } } } })
  expect([...index.aliases]).toEqual([['all', { index_routing: '5', search_routing: '5' }]])
})

test('two templates with the same priority must not match the same name', async () => {
  await put('/_index_template/a', { index_patterns: ['logs-*'] })
  const refused = await server.call('PUT', '/_index_template/b', { index_patterns: ['*-app'] })
  expect(refused.body.error.reason).toContain('have the same priority [0]')
  await put('/_index_template/b', { index_patterns: ['*-app'], priority: 1 })
})

test.each([
  ['a*', '*b', true],
  ['a*c', 'ab*', true],
  ['a*', 'b*', false],
  ['logs-*-x', 'logs-y', false],
  ['a', 'a', true],
])('%s and %s overlap: %s', (a, b, expected) => {
  expect([patternsOverlap(a, b), patternsOverlap(b, a)]).toEqual([expected, expected])
})

test('an unknown member is refused with its position', async () => {
  const { status, body } = await server.call('PUT', '/_index_template/x', '{"index_patterns":["x"],\n "compose_of":[]}')
  expect([status, body.error.reason]).toEqual([400, '[2:2] [index_template] unknown field [compose_of] did you mean [composed_of]?'])
})

test('a component that a template uses cannot be deleted', async () => {
  await put('/_component_template/c', { template: {} })
  await put('/_index_template/t', { index_patterns: ['x'], composed_of: ['c'] })
  expect((await server.call('DELETE', '/_component_template/c')).body.error.reason).toBe(
    'component templates [c] cannot be removed as they are still in use by index templates [t]',
  )
})

const streamTemplate = { index_patterns: ['logs-app-*'], data_stream: {}, template: { settings: { 'index.lifecycle.name': 'week' } } }
const write = (message: string) =>
  server.call(
    'POST',
    '/_bulk',
    `{"create":{"_index":"logs-app-x"}}\n${JSON.stringify({ '@timestamp': '2026-01-01T10:00:00Z', message })}\n`,
  )

test('the first document creates a data stream, and writes go to its last index', async () => {
  await put('/_index_template/streams', streamTemplate)
  await write('one')
  expect((await server.call('POST', '/logs-app-x/_rollover')).body).toMatchObject({ rolled_over: true, new_index: '.ds-logs-app-x-000002' })
  const { body } = await write('two')
  expect(body.items[0].create._index).toBe('.ds-logs-app-x-000002')
  expect((await server.call('GET', '/logs-app-*/_search')).body.hits.total.value).toBe(2)
  expect((await server.call('DELETE', '/.ds-logs-app-x-000002')).body.error.reason).toContain(
    'is the write index for data stream [logs-app-x]',
  )
  await server.call('DELETE', '/_data_stream/logs-app-x')
  expect(server.node.indices.byName.size).toBe(0)
})

test('a data stream takes a document without an id', async () => {
  await server.call('PUT', '/_index_template/single', { index_patterns: ['single'], data_stream: {} })
  expect((await server.call('POST', '/single/_doc', { '@timestamp': 1 })).body).toMatchObject({ _index: '.ds-single-000001' })
})

test('a policy rolls a data stream over, and deletes an index when its age since then is reached', async () => {
  const phases = { hot: { actions: { rollover: { max_age: '1d' } } }, delete: { min_age: '7d', actions: { delete: {} } } }
  await put('/_ilm/policy/week', { policy: { phases } })
  await put('/_index_template/streams', streamTemplate)
  await write('one')
  const names = () => [...server.node.indices.byName.keys()].map((name) => name.slice(-1)).join('')
  const day = 86_400_000
  const seen = Array.from({ length: 10 }, () => {
    applyPolicies(server.node)
    nowMs += day
    return names()
  })
  expect(seen).toEqual(['1', '12', '123', '1234', '12345', '123456', '1234567', '12345678', '23456789', '34567890'])
})

test('templates, streams, policies and settings are kept through a restart', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'ottla-search-'))
  const { disk } = nodeHost()
  const first = await startServer({ disk, folder })
  await first.call('PUT', '/_index_template/t', { index_patterns: ['a'] })
  await first.call('PUT', '/_ilm/policy/p', { policy: { phases: {} } })
  await first.call('PUT', '/_cluster/settings', { persistent: { 'cluster.max_shards_per_node': 5 } })
  await first.stop()
  const second = await startServer({ disk, folder })
  await second.node.metadata.load()
  expect((await second.call('GET', '/_index_template')).body.index_templates).toMatchObject([{ name: 't' }])
  expect((await second.call('GET', '/_ilm/policy/p')).status).toBe(200)
  expect((await second.call('GET', '/_cluster/settings')).body.persistent).toEqual({ cluster: { max_shards_per_node: '5' } })
  expect(second.node.clusterUuid).toBe(first.node.clusterUuid)
  await writeFile(join(folder, 'cluster.json'), '{"version":1,')
  await expect(second.node.metadata.load()).rejects.toThrow(/cluster\.json is damaged: .* Restore it/)
  await second.stop()
  await rm(folder, { recursive: true })
})
