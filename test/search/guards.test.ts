/** Settings and conditions that protect indices and documents. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeEach(async () => {
  server = await startServer()
  await server.call('PUT', '/kept/_doc/1?refresh=true', { n: 1 })
})
afterEach(() => server.stop())
const status = async (method: string, path: string, body?: unknown) => (await server.call(method, path, body)).status

test('a read-only index keeps its mapping and cannot be deleted, until a pattern resets the block', async () => {
  await server.call('PUT', '/kept/_block/read_only')
  expect([await status('DELETE', '/k*'), await status('PUT', '/kept/_mapping', { properties: {} })]).toEqual([403, 403])
  await server.call('PUT', '/kept/_settings', { 'index.blocks.*': null })
  expect(await status('DELETE', '/kept')).toBe(200)
})

test('read_only_allow_delete makes writers try again, and lets the index be deleted', async () => {
  await server.call('PUT', '/kept/_block/read_only_allow_delete')
  expect([await status('POST', '/kept/_doc', {}), await status('DELETE', '/kept')]).toEqual([429, 200])
})

test('destructive_requires_name refuses patterns', async () => {
  await server.call('PUT', '/_cluster/settings', { persistent: { 'action.destructive_requires_name': true } })
  expect([await status('DELETE', '/*'), await status('DELETE', '/_all'), await status('DELETE', '/kept')]).toEqual([400, 400, 200])
})

test('auto_create_index decides which names a write may create', async () => {
  await server.call('PUT', '/_cluster/settings', { persistent: { 'action.auto_create_index': '-logs-no*,+logs-*' } })
  const statuses = await Promise.all(['kept', 'logs-1', 'logs-not', 'other'].map((name) => status('POST', `/${name}/_doc`, {})))
  expect(statuses).toEqual([201, 201, 404, 404])
})

test('a bulk request with a version that would not be checked writes nothing', async () => {
  expect(await status('POST', '/kept/_bulk', '{"index":{"_id":1,"version":7}}\n{"n":2}\n')).toBe(400)
  expect((await server.call('GET', '/kept/_source/1')).body).toEqual({ n: 1 })
})

test('a deletion in a bulk request creates no index', async () => {
  const { body } = await server.call('POST', '/missing/_bulk', '{"delete":{"_id":1}}\n')
  expect(body.items).toMatchObject([{ delete: { status: 404, error: { type: 'index_not_found_exception' } } }])
  expect(await status('HEAD', '/missing')).toBe(404)
})

test('a read block also holds for a single document', async () => {
  await server.call('PUT', '/kept/_block/read')
  expect(await status('GET', '/kept/_doc/1')).toBe(403)
})
