/** Requests of Kibana and Grafana that name aliases, metadata and points. The answers are those of Elasticsearch 7.17. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
  const properties = {
    at: { type: 'date' },
    ip: { type: 'ip' },
    client: { type: 'alias', path: 'ip' },
    place: { type: 'geo_point' },
    level: { type: 'keyword' },
  }
  await server.call('PUT', '/logs', { mappings: { properties }, aliases: { errors: { filter: { term: { level: 'error' } } } } })
  const trace = 2n ** 60n
  await server.call('PUT', '/logs/_doc/1', `{"at":0,"ip":"10.0.0.1","place":{"lat":50,"lon":10},"level":"error","trace":${trace}}`)
  await server.call('PUT', '/logs/_doc/2?refresh=true', `{"at":1,"ip":"10.0.1.1","place":[-70,50],"trace":${trace + 1n}}`)
})
afterAll(() => server.stop())
const search = async (body: object, index = 'logs') => (await server.call('POST', `/${index}/_search`, body)).body
const aggregated = async (one: object, index?: string) => (await search({ aggs: { one } }, index)).aggregations.one

test.each([
  [{ match_phrase: { _id: '1' } }, 1],
  [{ match_phrase: { _index: 'logs' } }, 2],
  [{ prefix: { _index: 'lo' } }, 2],
])('%j finds %d', async (query, count) => {
  expect((await search({ query })).hits.total.value).toBe(count)
})

test.each([
  [{ ip_range: { field: 'client', ranges: [{ mask: '10.0.0.0/24' }] } }, { buckets: [{ doc_count: 1 }] }],
  [{ cardinality: { field: '_index' } }, { value: 1 }],
  [{ cardinality: { field: 'place' } }, { value: 2 }],
  [{ cardinality: { field: 'trace' } }, { value: 2 }],
  [{ geohash_grid: { field: 'place', precision: '3' } }, { buckets: [{ key: 'u0z', doc_count: 1 }, { key: 'f2y' }] }],
  [
    { geotile_grid: { field: 'place', precision: 3, bounds: { top_left: [0, 60], bottom_right: [20, 0] } } },
    { buckets: [{ key: '3/4/2' }] },
  ],
  [{ geo_centroid: { field: 'place' } }, { location: { lat: 50, lon: -30 }, count: 2 }],
  [{ geo_bounds: { field: 'place' } }, { bounds: { top_left: { lat: 50, lon: -70 }, bottom_right: { lat: 50, lon: 10 } } }],
  [{ avg: { field: 'at' } }, { value_as_string: '1970-01-01T00:00:00.000Z' }],
  [
    { composite: { sources: [{ level: { terms: { field: 'level', missing_bucket: true, missing_order: 'last' } } }] } },
    { buckets: [{ key: { level: 'error' } }, { key: { level: null } }] },
  ],
])('%j', async (aggregation, result) => {
  expect(await aggregated(aggregation)).toMatchObject(result)
})

test('a global aggregation stays within the filter of an alias', async () => {
  expect(await aggregated({ global: {} }, 'errors')).toEqual({ doc_count: 1 })
})

test('an alias has the capabilities of its field', async () => {
  expect(Object.keys((await server.call('GET', '/logs/_field_caps?fields=client')).body.fields.client)).toEqual(['ip'])
})

test('the coordinates of a point are no unmapped fields', async () => {
  const { hits } = await search({ fields: [{ field: 'place*', include_unmapped: true }] })
  expect(Object.keys(hits.hits[0].fields)).toEqual(['place'])
})

test('a nested aggregation inside another one counts only the objects of its own parent', async () => {
  const properties = { orders: { type: 'nested', properties: { items: { type: 'nested' } } } }
  await server.call('PUT', '/shop', { mappings: { properties } })
  await server.call('PUT', '/shop/_doc/1?refresh=true', { orders: [1, 2].map((id) => ({ id, items: [{ id }] })) })
  const byOrder = { terms: { field: 'orders.id' }, aggs: { items: { nested: { path: 'orders.items' } } } }
  const one = await aggregated({ nested: { path: 'orders' }, aggs: { byOrder } }, 'shop')
  expect(one.byOrder.buckets).toMatchObject([{ items: { doc_count: 1 } }, { items: { doc_count: 1 } }])
})
