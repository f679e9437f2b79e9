import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
let pit: { id: string }
beforeAll(async () => {
  server = await startServer()
  const lines = Array.from({ length: 10 }, (_, at) => `{"index":{}}\n{"n":${at % 3}}\n`).join('')
  for (const index of ['a', 'a', 'b', 'b']) await server.call('POST', `/${index}/_bulk?refresh=true`, lines)
  pit = { id: (await server.call('POST', '/a,b/_pit?keep_alive=10m')).body.id }
  await server.call('POST', '/a,b/_delete_by_query?refresh=true', { query: { term: { n: 1 } } })
})
afterAll(() => server.stop())

test.each([
  [['n'], 2],
  [['_shard_doc'], 1],
  [[{ n: 'desc' }, { _shard_doc: 'desc' }], 2],
])('the pages of a point in time, sorted by %j, have each document once', async (sort, valueCount) => {
  const hits: { _id: string; sort: unknown[] }[] = []
  for (let page = 0; page < 7; page++)
    hits.push(...(await server.call('POST', '/_search', { pit, sort, size: 7, search_after: hits.at(-1)?.sort })).body.hits.hits)
  expect([hits.length, new Set(hits.map(({ _id }) => _id)).size, hits[0].sort.length]).toEqual([40, 40, valueCount])
})

test('_msearch searches a point in time', async () => {
  const { body } = await server.call('POST', '/_msearch', `{}\n${JSON.stringify({ pit })}\n{}\n{}\n`)
  expect(body.responses).toMatchObject([{ hits: { total: { value: 40 } } }, { hits: { total: { value: 28 } } }])
})
