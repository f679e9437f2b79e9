/** What a document adds to the mapping. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

const mappings = {
  dynamic_templates: [
    { addresses: { match: 'ip', mapping: { type: 'ip' } } },
    { raw: { match: 'raw', mapping: { type: 'object', enabled: false } } },
    { copied: { match: 'copied', mapping: { type: 'keyword', copy_to: 'ip' } } },
  ],
  properties: { kind: { type: 'constant_keyword' }, count: { type: 'long' } },
}
let indexCount = 0
/** Writes the document to a new index. */
async function written(document: string) {
  const index = `index-${indexCount++}`
  await server.call('PUT', `/${index}`, { mappings })
  const { status, body } = await server.call('PUT', `/${index}/_doc/1?refresh=true`, document)
  const { properties } = (await server.call('GET', `/${index}/_mapping`)).body[index].mappings
  return { index, status, error: body.error, properties }
}

test.each([
  '{"fine": 1, "ip": "nowhere"}',
  '{"fine": 1, "large": 123456789012345678901234567890}',
  '{"fine": 1, "copied": "nowhere"}',
  '{"kind": "first", "count": "many"}',
])('a refused document leaves the mapping as it was: %s', async (document) => {
  const { status, properties } = await written(document)
  expect(status).toBe(400)
  expect(properties).toEqual(mappings.properties)
})

test('a document is found by the fields that it has added', async () => {
  const { index, properties } = await written('{"kind": "first", "copied": "10.0.0.1", "id": 9007199254740993}')
  expect(properties).toMatchObject({ kind: { value: 'first' }, ip: { type: 'ip' }, id: { type: 'long' } })
  const { body } = await server.call('GET', `/${index}/_count?q=kind:first AND ip:10.0.0.1 AND id:9007199254740993`)
  expect(body.count).toBe(1)
})

test.each([
  ['{"a": [1, 2.5]}', 'mapper [a] cannot be changed from type [long] to [float]'],
  ['{"a": [[1], [2.0]]}', 'mapper [a] cannot be changed from type [long] to [float]'],
  ['{"a": [{"b": "x"}, {"b": 1}]}', 'mapper [a.b] cannot be changed from type [text] to [long]'],
  ['{"a": 1, "a.b": 2}', "can't merge a non object mapping [a] with an object mapping"],
])('the values of a new field must have one type: %s', async (document, reason) => {
  expect(await written(document)).toMatchObject({ status: 400, error: { type: 'illegal_argument_exception', reason } })
})

test.each([
  ['{"a": [1.0, null, 2.5]}', { a: { type: 'float' } }],
  ['{"count": [1, 2.5, "3"]}', { count: { type: 'long' } }],
  ['{"raw": {"a": [1, "x"]}}', { raw: { type: 'object', enabled: false } }],
])('values that only seem to differ are taken: %s', async (document, added) => {
  const { status, properties } = await written(document)
  expect(status).toBe(201)
  expect(properties).toEqual({ ...mappings.properties, ...added })
})
