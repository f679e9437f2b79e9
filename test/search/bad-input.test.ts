/** Requests that are too large or have the wrong shape. Without its limit, each large one takes minutes or the whole heap. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

const long = 'a'.repeat(60)
const stars = `${'*a'.repeat(20)}*b`
const times = <T>(count: number, make: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at))
const words = (count: number, between: string): string => times(count, (at) => `w${at}`).join(between)
const fields = (count: number): object => Object.fromEntries(times(count, (at) => [`f${at}`, 'text']))

let server: Server
beforeAll(async () => {
  server = await startServer()
  await server.call('PUT', `/${long}/_doc/1?refresh=true`, { text: long, [long]: 1, ...fields(400) })
})
afterAll(() => server.stop())
const search = async (body: unknown) => (await server.call('POST', `/${long}/_search`, body)).body

test('patterns with many stars match nothing at once', async () => {
  expect((await search({ _source: stars, fields: [stars] })).hits.hits[0]._source).toEqual({})
  expect((await search({ query: { kql: { query: `${stars}: 1` } } })).hits.hits).toEqual([])
  expect((await server.call('GET', `/${stars}/_search`)).body.hits.hits).toEqual([])
  expect((await server.call('GET', `/${long}/_search?filter_path=**.${stars}`)).body).toEqual({})
})

test.each([
  ['a text of many words', { match: { text: words(2_000, ' ') } }, 'maxClauseCount is set to 1024'],
  ['Lucene', { query_string: { query: words(1_000, '* ') } }, 'expands to more than 250000 clauses'],
  ['a simple query string', { simple_query_string: { query: words(20_000, '|') } }, 'expands to more than 250000 clauses'],
  ['KQL', { kql: { query: `f*: (${words(1_000, ' or ')})` } }, 'expands to more than 250000 clauses'],
  ['a regular expression', { regexp: { text: '(a?){1000}' } }, 'Determinizing'],
])('a query that grows too large is refused: %s', async (_, query, reason) => {
  expect(await search({ query })).toMatchObject({ status: 400, error: { root_cause: [{ reason: expect.stringContaining(reason) }] } })
})

test.each([
  ['fields', () => fields(100_000), 'Limit of total fields [1000]'],
  ['values', () => `{"a":[${'{},'.repeat(1_100_000)}{}]}`, 'more than 2000000 values'],
  ['blanks before a missing end', () => `{"a":"${' '.repeat(1_000_000)}","b":[1`, 'failed to parse'],
])('a document with too many %s is refused', async (_, document, reason) => {
  const { body } = await server.call('POST', '/refused/_doc', document())
  expect(body.status).toBe(400)
  expect(JSON.stringify(body.error)).toContain(reason)
})

test('a bulk request with too many actions writes nothing', async () => {
  expect((await server.call('POST', '/many/_bulk', '{"index":{}}\n{}\n'.repeat(1_000_001))).status).toBe(413)
  expect((await server.call('GET', '/many')).status).toBe(404)
})

test('a string of many megabytes is taken beside a fraction, and shown indented', async () => {
  const text = ','.repeat(20_000_000)
  expect((await server.call('PUT', '/large/_doc/1', `{"text":"${text}","price":1.0}`)).status).toBe(201)
  expect((await server.call('GET', '/large/_doc/1?pretty')).body._source.text === text).toBe(true)
})

test.each([
  ['runaway', { type: 'pattern', pattern: '(a+)+b' }, long, 'took more than 2000 ms'],
  ['prefixes', { type: 'edge_ngram', max_gram: 100_000 }, 'a'.repeat(100_000), 'more than 1000000 tokens'],
])('a document that its analyzer refuses leaves the old one in place: %s', async (index, own, text, reason) => {
  const analysis = { tokenizer: { own }, analyzer: { own: { tokenizer: 'own' } } }
  await server.call('PUT', `/${index}`, { settings: { analysis }, mappings: { properties: { text: { type: 'text', analyzer: 'own' } } } })
  await server.call('PUT', `/${index}/_doc/1`, { text: 'tea' })
  expect((await server.call('PUT', `/${index}/_doc/1`, { text })).body.error.caused_by.reason).toContain(reason)
  await server.call('POST', `/${index}/_refresh`)
  expect((await server.call('GET', `/${index}/_search?q=text:tea`)).body.hits.hits).toMatchObject([{ _source: { text: 'tea' } }])
})

test('patterns are read as Java reads them, and a broken one is named', async () => {
  const analyze = async (pattern: string) =>
    (await server.call('POST', '/_analyze', { tokenizer: { type: 'pattern', pattern }, text: 'a-bXc' })).body
  expect((await analyze('(?i)\\-|x')).tokens).toMatchObject([{ token: 'a' }, { token: 'b' }, { token: 'c' }])
  expect(await analyze('(')).toMatchObject({ status: 400, error: { reason: 'the pattern [(] is not valid: a ( is not closed' } })
})

test.each([
  ['POST', '/*/_delete_by_query', { query: null }, '[query] must be an object, but is null'],
  ['POST', '/_mget', { ids: 1 }, '[ids] must be a list, but is [1]'],
  ['POST', '/_search', { aggs: { a: { range: { ranges: [null] } } } }, '[aggs.a.range.ranges.0] must be an object, but is null'],
  ['PUT', '/_template/t', { index_patterns: ['*'], mappings: { dynamic_templates: [{}] } }, 'must have one member, but has 0'],
  ['PUT', '/_ilm/policy/p', { policy: { phases: { hot: { actions: { rollover: null } } } } }, 'rollover] must be an object'],
])('%s %s names a member of the wrong shape', async (method, path, body, reason) => {
  expect((await server.call(method, path, body)).body).toMatchObject({ status: 400, error: { reason: expect.stringContaining(reason) } })
})

test('a histogram ends although its steps are beyond 2^53', async () => {
  const { aggregations } = await search({ aggs: { a: { histogram: { field: long, interval: 1, offset: 1e18 } } } })
  expect(aggregations.a.buckets).toMatchObject([{ doc_count: 1 }])
})

test.each([
  ['/misspelt', { settings: { number_of_shard: 1 } }, 'unknown setting [index.number_of_shard] did you mean [index.number_of_shards]?'],
  [`/${long}/_settings`, { 'mapping.total_field.limit': 5 }, 'did you mean [index.mapping.total_fields.limit]?'],
  ['/_template/t', { index_patterns: ['none'], settings: { nonsense: 1 } }, 'unknown setting [index.nonsense]'],
])('PUT %s refuses an unknown setting', async (path, body, reason) => {
  expect((await server.call('PUT', path, body)).body).toMatchObject({ status: 400, error: { reason: expect.stringContaining(reason) } })
})

test('settings of plugins and of later releases are accepted', async () => {
  const names = `lifecycle.prefer_ilm mode codec mapping.total_fields.ignore_dynamic_beyond_limit mapping.source.mode sort.field knn
    routing.allocation.require.box plugins.index_state_management.rollover_alias search.slowlog.threshold.query.warn`.split(/\s+/)
  expect((await server.call('PUT', '/later', { settings: Object.fromEntries(names.map((name) => [name, 'x'])) })).status).toBe(200)
})

test('an unknown option of an aggregation is refused, also below no bucket', async () => {
  const { error } = await search({ aggs: { a: { terms: { field: 'none' }, aggs: { b: { terms: { field: long, sise: 1 } } } } } })
  expect(error).toMatchObject({ type: 'x_content_parse_exception', reason: expect.stringContaining('[sise] did you mean [size]?') })
})

test('too many tokens and too large a page of buckets have the status of Elasticsearch', async () => {
  const { body } = await server.call('POST', '/_analyze', { text: words(10_001, ' ') })
  expect(body).toMatchObject({ status: 500, error: { type: 'illegal_state_exception' } })
  expect(await search({ aggs: { a: { composite: { size: 70_000, sources: [{ b: { terms: { field: long } } }] } } } })).toMatchObject({
    status: 503,
    error: { root_cause: [{ type: 'too_many_buckets_exception', max_buckets: 65_536 }] },
  })
})
