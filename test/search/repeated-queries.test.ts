/** A query that many hits or buckets need runs once for each segment. */
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { QueryContext } from '../../src/search/query/context.ts'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
  for (const first of [0, 10]) {
    const lines = Array.from({ length: 10 }, (_, at) => `{"index":{"_id":${first + at}}}\n{"n":${first + at}}\n`)
    await server.call('POST', '/two-segments/_bulk?refresh=true', lines.join(''))
  }
})
afterEach(() => vi.restoreAllMocks())
afterAll(() => server.stop())

const counted = { terms: { n: [3, 17] } }
async function search(request: object) {
  const { compile } = QueryContext.prototype
  let runs = 0
  vi.spyOn(QueryContext.prototype, 'compile').mockImplementation(function (this: QueryContext, json) {
    const query = compile.call(this, json)
    if (JSON.stringify(json) !== JSON.stringify(counted)) return query
    return { ...query, run: (view) => (runs++, query.run(view)) }
  })
  const { body } = await server.call('POST', '/two-segments/_search', request)
  return { body, runs }
}

test('the query of a rescore', async () => {
  const { body, runs } = await search({ size: 3, rescore: { window_size: 20, query: { rescore_query: counted } } })
  expect(body.hits.hits).toMatchObject([{ _id: '3' }, { _id: '17' }, { _id: '0' }])
  expect(runs).toBe(2)
})

test('a filter inside buckets', async () => {
  const { body, runs } = await search({ aggs: { a: { histogram: { field: 'n', interval: 5 }, aggs: { b: { filter: counted } } } } })
  expect(body.aggregations.a.buckets).toMatchObject([1, 0, 0, 1].map((doc_count) => ({ b: { doc_count } })))
  expect(runs).toBe(2)
})
