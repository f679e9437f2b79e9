/** Names of indices with date math, and paths with a type. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { nodeHost } from '../../src/host/node.ts'
import { applyPolicies } from '../../src/search/indices/lifecycle.ts'
import { startServer, type Server } from './server.ts'

const dayMs = 86_400_000
let server: Server
let nowMs: number
beforeEach(async () => {
  nowMs = Date.UTC(2026, 0, 1)
  server = await startServer({ clock: { ...nodeHost().clock, now: () => nowMs } })
})
afterEach(() => server.stop())

test('the first index of Logstash rolls over into names with later dates, and is deleted in time', async () => {
  const phases = { hot: { actions: { rollover: { max_age: '2d' } } }, delete: { min_age: '1d', actions: { delete: {} } } }
  await server.call('PUT', '/_ilm/policy/short', { policy: { phases } })
  const settings = { 'lifecycle.name': 'short', 'lifecycle.rollover_alias': 'logs' }
  await server.call('PUT', '/_template/logs', { index_patterns: ['logs-*'], settings })
  await server.call('PUT', `/${encodeURIComponent('<logs-{now/d}-000001>')}`, { aliases: { logs: { is_write_index: true } } })
  const after = (days: number): string[] => {
    nowMs += days * dayMs
    applyPolicies(server.node)
    return [...server.node.indices.byName.keys()]
  }
  expect(after(2)).toEqual(['logs-2026.01.01-000001', 'logs-2026.01.03-000002'])
  expect(after(1)).toEqual(['logs-2026.01.03-000002'])
})

test('an alias of a template can have the name of the index in it', async () => {
  await server.call('PUT', '/_template/logs', { index_patterns: ['logs-*'], aliases: { 'all-{index}': {} } })
  await server.call('PUT', '/logs-1')
  expect((await server.call('GET', '/_alias')).body).toEqual({ 'logs-1': { aliases: { 'all-logs-1': {} } } })
})

test('a closed index exists', async () => {
  await server.call('PUT', '/closed')
  await server.call('POST', '/closed/_close')
  for (const method of ['HEAD', 'GET']) expect((await server.call(method, '/closed')).status).toBe(200)
})

test('a path with a type means the same as without it', async () => {
  await server.call('POST', '/logs/fluentd/_bulk', '{"index":{"_id":1}}\n{"n":1}\n')
  await server.call('POST', '/logs/_doc/1/_update?refresh=true', { doc: { n: 2 } })
  expect((await server.call('PUT', '/logs/_doc/1/_create', { n: 3 })).status).toBe(409)
  expect((await server.call('POST', '/logs/_doc/_search', { size: 5 })).body.hits.hits).toMatchObject([{ _source: { n: 2 } }])
})
