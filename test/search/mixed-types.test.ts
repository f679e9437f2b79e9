/** Searches over indices in which one field has different types. The answers are those of Elasticsearch 7.17. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
  await server.call('PUT', '/keyword', { mappings: { properties: { status: { type: 'keyword' } } } })
  for (const [index, status] of Object.entries({ long: 200, text: 'OK', keyword: 'ok' }))
    await server.call('PUT', `/${index}/_doc/1?refresh=true`, { status })
})
afterAll(() => server.stop())
const field = 'status'
const search = async (indices: string, one: object, params = '') =>
  (await server.call('POST', `/${indices}/_search${params}`, { aggs: { one } })).body

test.each([
  ['long', 'text', { terms: { field } }, { buckets: [{ key: 200, doc_count: 1 }] }],
  ['long', 'keyword', { avg: { field } }, { value: 200 }],
  ['long', 'keyword', { range: { field, ranges: [{ from: 1 }] } }, { buckets: [{ doc_count: 1 }] }],
  ['long', 'keyword', { filter: { match_none: {} }, aggs: { inner: { max: { field } } } }, { inner: { value: null } }],
  ['keyword', 'long', { filter: { term: { status: 'ok' } } }, { doc_count: 1 }],
  ['keyword', 'text', { top_hits: { sort: field } }, { hits: { hits: [{ _index: 'keyword' }] } }],
  ['keyword', 'text', { composite: { sources: [{ key: { terms: { field } } }] } }, { buckets: [{ key: { key: 'ok' } }] }],
])('%s answers, and %s is a failed shard: %j', async (answering, failed, aggregation, one) => {
  expect(await search(`${failed},${answering}`, aggregation)).toMatchObject({
    _shards: { total: 2, successful: 1, failed: 1, failures: [{ index: failed }] },
    hits: { total: { value: 1 }, hits: [{ _index: answering }] },
    aggregations: { one },
  })
})

test.each([
  ['cardinality', { value: 2 }],
  ['value_count', { value: 2 }],
  ['missing', { doc_count: 0 }],
])('%s counts numbers and keywords together', async (kind, one) => {
  expect(await search('long,keyword', { [kind]: { field } })).toMatchObject({ _shards: { failed: 0 }, aggregations: { one } })
})

test('numbers and keywords cannot be the keys of one list of buckets', async () => {
  const { status, error } = await search('long,keyword', { terms: { field } })
  expect([status, error.caused_by.type]).toEqual([500, 'aggregation_execution_exception'])
})

test('a request can refuse a partial answer', async () => {
  expect(await search('long,text', { avg: { field } }, '?allow_partial_search_results=false')).toMatchObject({
    status: 400,
    error: { reason: 'Partial shards failure', failed_shards: [{ index: 'text' }] },
  })
})
