/** Requests about a cluster: aliases, health, tables, fields, and bodies in other formats. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { writeJson } from '../../src/text/json.ts'
import { readCbor } from '../../src/search/api/cbor.ts'
import { readSmile } from '../../src/search/api/smile.ts'
import { type Server, startServer } from './server.ts'

let server: Server
beforeEach(async () => {
  server = await startServer()
  await server.call('PUT', '/web-1', { settings: { number_of_replicas: 0 }, mappings: { properties: { size: { type: 'long' } } } })
  await server.call('PUT', '/web-2', { mappings: { properties: { size: { type: 'keyword' }, text: { type: 'text' } } } })
})
afterEach(() => server.stop())

test('several changes of aliases are applied together or not at all', async () => {
  const actions = [{ add: { index: 'web-*', alias: 'web' } }, { remove: { index: 'web-1', alias: 'nothing' } }]
  expect((await server.call('POST', '/_aliases', { actions })).status).toBe(404)
  expect((await server.call('GET', '/_alias/web')).body).toEqual({ error: 'alias [web] missing', status: 404 })
  await server.call('POST', '/_aliases', { actions: actions.slice(0, 1) })
  expect(Object.keys((await server.call('GET', '/_alias/web')).body)).toEqual(['web-1', 'web-2'])
})

test('an index with unassigned replicas is yellow', async () => {
  expect((await server.call('GET', '/_cluster/health/web-1')).body).toMatchObject({ status: 'green', active_shards: 1 })
  expect((await server.call('GET', '/_cluster/health')).body).toMatchObject({ status: 'yellow', unassigned_shards: 1 })
  expect((await server.call('GET', '/_cluster/health?wait_for_status=green&timeout=1ms')).status).toBe(408)
})

test('a table has the requested columns, order and format', async () => {
  expect((await server.call('GET', '/_cat/indices?v&h=i,health,rep&s=i:desc')).body).toBe(
    'i     health rep\nweb-2 yellow   1\nweb-1 green    0\n',
  )
  expect((await server.call('GET', '/_cat/indices/web-1?format=json&h=index,pri')).body).toEqual([{ index: 'web-1', pri: '1' }])
  expect((await server.call('GET', '/_cat/indices?s=nonsense')).body.error.reason).toBe('Unable to sort by unknown sort key `nonsense`')
})

test('a field with several types lists the indices of each type', async () => {
  const { fields } = (await server.call('GET', '/web-*/_field_caps?fields=size,text')).body
  expect(fields.size).toMatchObject({ long: { indices: ['web-1'], aggregatable: true }, keyword: { indices: ['web-2'] } })
  expect(fields.text).toEqual({ text: { type: 'text', metadata_field: false, searchable: true, aggregatable: false } })
})

test('a pipeline with processors is refused instead of ignored', async () => {
  const refused = await server.call('PUT', '/_ingest/pipeline/p', { processors: [{ grok: {} }] })
  expect(refused.body.error).toMatchObject({ type: 'parse_exception', processor_type: 'grok' })
})

test('numbers keep their form in all formats', async () => {
  const source = encodeURIComponent('{a: -2.0, b: 9007199254740993, c: [1e3, 0.5]}')
  await server.call('POST', `/numbers/_doc/1?source=${source}&source_content_type=application/yaml`)
  await server.call('POST', '/numbers/_update/1', '{"doc":{"d":3.0}}')
  const { headers } = await server.call('GET', '/numbers/_doc/1')
  expect(headers.get('x-elastic-product')).toBe('Elasticsearch')
  const text = await (await fetch(`${server.url}/numbers/_source/1?_source_includes=*`)).text()
  expect(text).toBe('{"a":-2.0,"b":9007199254740993,"c":[1e3,0.5],"d":3.0}')
})

test('YAML is accepted and returned', async () => {
  await server.call('PUT', '/_component_template/y', 'template:\n  settings: {number_of_shards: 2}\n', {
    'content-type': 'application/yaml',
  })
  const { body } = await server.call('GET', '/_component_template/y', undefined, { accept: 'application/yaml' })
  expect(body).toContain('number_of_shards: "2"')
})

test('Smile and CBOR are accepted', () => {
  // In the form that Jackson writes. The second name refers to an earlier one.
  expect([...readSmile(Buffer.from('3a290a05fa8970726f636573736f7273f8f9fb', 'hex'))]).toEqual([{ processors: [] }])
  const aliases =
    '3a290a05fa86616374696f6e73f8fa82616464fa86616c6961736573f8437465737449746573745f7772697465f984696e64657845746573745f32fbfbfa' +
    '8b72656d6f76655f696e646578fa434374657374fbfbf9fb'
  const actions = [{ add: { aliases: ['test', 'test_write'], index: 'test_2' } }, { remove_index: { index: 'test' } }]
  expect([...readSmile(Buffer.from(aliases, 'hex'))]).toEqual([{ actions }])
  expect(writeJson(readCbor(Buffer.from('a2616185013362c3a9f5f66162a16161f93800', 'hex')))).toBe(
    '{"a":[1,-20,"é",true,null],"b":{"a":0.5}}',
  )
  expect(writeJson(readCbor(Buffer.from('821b7ffffffffffffffffbc000000000000000', 'hex')))).toBe('[9223372036854775807,-2.0]')
})
