/** `_delete_by_query` and `_reindex` change exactly the documents that Elasticsearch changes. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeEach(async () => {
  server = await startServer()
  const line = (n: number) =>
    `{"index":{"_id":${n},"version":${10 + n},"version_type":"external"}}\n{"n":${n},"code":"${n === 1 ? 'x' : n}"}\n`
  for (const part of [
    [0, 3],
    [1, 2, 4],
  ])
    await server.call('POST', '/from/_bulk?refresh=true', part.map(line).join(''))
})
afterEach(() => server.stop())
const hits = async (index: string) => (await server.call('GET', `/${index}/_search?sort=n&version=true`)).body.hits.hits
const numbers = async (index: string) => (await hits(index)).map(({ _id }: { _id: string }) => Number(_id))
const remove = (body: object, params = '') => server.call('POST', `/from/_delete_by_query?refresh=true${params}`, body)
const reindex = (source: object, dest: object = {}, params = '') =>
  server.call('POST', `/_reindex?refresh=true${params}`, { source: { index: 'from', ...source }, dest: { index: 'to', ...dest } })
const query = { match_all: {} }

test.each([
  [{ query, sort: { n: 'desc' }, max_docs: 2 }, '', [0, 1, 2]],
  [{ query }, '&size=2&sort=n:asc', [2, 3, 4]],
  [{ query: { bool: { must_not: { terms: { n: { index: 'from', id: '2', path: 'n' } } } } } }, '', [2]],
])('a deletion with %j %s leaves %j', async (body, params, left) => {
  await remove(body, params)
  expect(await numbers('from')).toEqual(left)
})

test('a slice deletes only its share', async () => {
  const deleted = []
  for (const id of [0, 1]) deleted.push((await remove({ query, slice: { id, max: 2 } })).body.deleted)
  expect(deleted[0] + deleted[1]).toBe(5)
  expect(deleted).not.toContain(0)
})

test('a write block holds against a deletion by query', async () => {
  await server.call('PUT', '/from/_block/write')
  expect(await remove({ query })).toMatchObject({ status: 403, body: { deleted: 0 } })
  expect(await numbers('from')).toHaveLength(5)
})

test('a copy has the fields, versions and routing that the request names', async () => {
  await reindex({ _source: ['n'], query: { term: { n: 2 } } }, { version_type: 'external', routing: '=a' })
  expect(await hits('to')).toEqual([expect.objectContaining({ _source: { n: 2 }, _version: 12, _routing: 'a' })])
})

test('a refused document does not keep the rest of its batch from being copied', async () => {
  await server.call('PUT', '/to', { mappings: { properties: { code: { type: 'long' } } } })
  expect(await reindex({})).toMatchObject({ status: 400, body: { created: 4, failures: [{ index: 'to', id: '1' }] } })
})

test('a misspelt query copies nothing', async () => {
  expect((await reindex({ qeury: query })).status).toBe(400)
  expect((await server.call('GET', '/to')).status).toBe(404)
})

test('a request that does not wait gets a task with the result', async () => {
  const { task } = (await reindex({}, {}, '&wait_for_completion=false')).body
  expect((await server.call('GET', `/_tasks/${task}`)).body).toMatchObject({ completed: true, response: { created: 5, failures: [] } })
})
