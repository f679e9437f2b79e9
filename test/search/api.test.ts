import { connect } from 'node:net'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

test('responses have the fields and headers that official clients check', async () => {
  const accept = 'application/vnd.elasticsearch+json; compatible-with=8'
  const info = await server.call('GET', '/', undefined, { accept })
  expect(info.headers.get('x-elastic-product')).toBe('Elasticsearch')
  expect(info.headers.get('content-type')).toBe('application/vnd.elasticsearch+json;compatible-with=8')
  expect(info.body.tagline).toBe('You Know, for Search')
})

test('a new document is found by its id and by a search', async () => {
  const bulk = gzipSync('{"index":{"_index":"logs","_id":"1"}}\n{"message":"hello", "n": 1.0}\n')
  const written = await server.call('POST', '/_bulk?refresh=true', bulk, { 'content-encoding': 'gzip' })
  expect(written.body.items[0].index).toMatchObject({ _index: 'logs', _id: '1', result: 'created', status: 201 })
  expect((await server.call('GET', '/logs/_doc/1')).body._source).toEqual({ message: 'hello', n: 1 })
  expect((await server.call('GET', '/logs/_search')).body.hits.hits).toMatchObject([{ _id: '1', _source: { message: 'hello' } }])
})

test('a request without a slash before its path gets a response, as Java clients expect', async () => {
  const ask = (target: string) =>
    new Promise<string>((done, fail) => {
      const socket = connect(Number(new URL(server.url).port), '127.0.0.1')
      let answer = ''
      socket.on('data', (chunk) => (answer += String(chunk))).on('end', () => done(answer))
      socket.on('error', fail)
      socket.write(`POST ${target} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 7\r\n\r\n`)
      setTimeout(() => socket.write('{"a":1}'), 5)
    })
  expect(await ask('slashless/_doc')).toMatch(/^HTTP\/1.1 201 [^]*"result":"created"/)
  expect(await ask('\u0001')).toMatch(/^HTTP\/1.1 400 /)
})

test('an error names the invalid part of the request', async () => {
  expect((await server.call('GET', '/none/_search')).body.error).toMatchObject({ type: 'index_not_found_exception', index: 'none' })
  expect((await server.call('GET', '/_search?nonsense=1')).body.error.reason).toBe(
    'request [/_search] contains unrecognized parameter: [nonsense]',
  )
  expect((await server.call('POST', '/')).body).toEqual({
    error: 'Incorrect HTTP method for uri [/] and method [POST], allowed: [GET]',
    status: 405,
  })
})

test('a bulk request in Smile writes all of its documents', async () => {
  // {"index":{}} and {"n":1}, each with a header before it and a separator after it.
  const pair = Buffer.from(':)\n\0\xfa\x84index\xfa\xfb\xfb\xff:)\n\0\xfa\x80n\xc2\xfb\xff', 'latin1')
  await server.call('POST', '/smile/_bulk?refresh=true', Buffer.concat([pair, pair]), { 'content-type': 'application/smile' })
  expect((await server.call('GET', '/smile/_search')).body.hits.hits).toMatchObject([{ _source: { n: 1 } }, { _source: { n: 1 } }])
})

test('filter_path leaves an error whole, but not the response about a missing document', async () => {
  const { body } = await server.call('GET', '/none/_search?filter_path=hits')
  expect(body).toMatchObject({ error: { type: 'index_not_found_exception' }, status: 404 })
  await server.call('PUT', '/filtered')
  expect((await server.call('GET', '/filtered/_doc/1?filter_path=found')).body).toEqual({ found: false })
})

test('the setting ignore_malformed of an index applies to fields without one of their own', async () => {
  await server.call('PUT', '/lenient', {
    settings: { 'index.mapping.ignore_malformed': true },
    mappings: { properties: { lenient: { type: 'long' }, strict: { type: 'long', ignore_malformed: false } } },
  })
  expect((await server.call('PUT', '/lenient/_doc/1?refresh=true', { lenient: 'ok' })).status).toBe(201)
  expect((await server.call('PUT', '/lenient/_doc/2', { strict: 'ok' })).status).toBe(400)
  expect((await server.call('GET', '/lenient/_search')).body.hits.hits).toMatchObject([{ _id: '1', _ignored: ['lenient'] }])
})
