import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { nodeHost, temporaryDirectory } from '../../src/host/node.ts'
import { startServer, type Server } from './server.ts'

// Tests that write up to 100 MB have minutes of time, because other programs may use the disk.
const { disk } = nodeHost()
let folder: string
let server: Server
const start = async (): Promise<Server> => {
  server = await startServer({ disk, folder })
  await server.node.indices.load()
  return server
}
/** The old server is not stopped, as if it had been killed. */
const restart = async (): Promise<Server> => {
  await server.stop()
  return start()
}
beforeEach(async () => {
  folder = await temporaryDirectory('ottla-search-')
  await start()
})
afterEach(async () => {
  await server.stop()
  await rm(folder, { recursive: true })
})
const lines = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, at) => `{"index":{"_id":"${from + at}"}}\n{"n":${from + at},"text":"line ${from + at}"}\n`).join('')
const total = async (query: unknown = { match_all: {} }): Promise<number> =>
  (await server.call('POST', '/logs/_count', { query })).body.count
const files = (ending: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => join(folder, name))

test('acknowledged documents are there after the process was killed', async () => {
  await server.call('PUT', '/logs', { settings: { 'index.refresh_interval': '-1' }, aliases: { all: {} } })
  await server.call('POST', '/logs/_bulk', lines(0, 50))
  await server.call('DELETE', '/logs/_doc/7')
  await server.call('POST', '/logs/_update/8', { doc: { n: 800 } })
  await restart()
  expect(await total()).toBe(49)
  expect((await server.call('GET', '/all/_doc/8')).body).toMatchObject({ _version: 2, _source: { n: 800, text: 'line 8' } })
  expect((await server.call('GET', '/logs/_doc/7')).body.found).toBe(false)
})

test('simultaneous changes of one index are all kept, and a deleted index stays deleted', async () => {
  const fields = Array.from({ length: 20 }, (_, at) => `field${at}`)
  const answers = await Promise.all([
    ...fields.map((field) => server.call('POST', '/logs/_doc', { [field]: 1 })),
    ...fields.map((field) => server.call('PUT', `/other-${field}`)),
  ])
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200, 201]))
  const deletions = await Promise.all(fields.map((field) => server.call('DELETE', `/other-${field}`)))
  expect(deletions.every(({ status }) => status === 200)).toBe(true)
  await restart()
  expect(Object.keys((await server.call('GET', '/_all')).body)).toEqual(['logs'])
  expect(Object.keys((await server.call('GET', '/logs/_mapping')).body.logs.mappings.properties).toSorted()).toEqual(fields.toSorted())
})

test('a full slice becomes a segment file, and later deletions in it are kept', async () => {
  for (let from = 0; from < 40_000; from += 10_000) await server.call('POST', '/logs/_bulk', lines(from, from + 10_000))
  await server.node.indices.saved(true)
  expect(files('.segment')).toHaveLength(1)
  await server.call('DELETE', '/logs/_doc/5?refresh=true')
  const check = async (): Promise<void> => {
    expect(await total()).toBe(39_999)
    expect(await total({ match: { text: '6' } })).toBe(1)
    expect(await total({ range: { n: { lt: 10 } } })).toBe(9)
    expect((await server.call('GET', '/logs/_doc/30000')).body._source.n).toBe(30_000)
  }
  await check()
  await restart()
  await check()
  // A damaged segment file is rebuilt from the log.
  const [segment] = files('.segment')
  const bytes = readFileSync(segment)
  writeFileSync(segment, bytes.subarray(0, bytes.length - 100))
  await restart()
  await check()
}, 300_000)

test('a rebuilt segment does not bring back what later slices have deleted or replaced', async () => {
  const endSlice = async (): Promise<void> => {
    server.node.index('logs')!.documents.closeSlice()
    await server.node.indices.saved(true)
  }
  await server.call('POST', '/logs/_bulk?refresh=true', lines(0, 5))
  // The first segment leaves this document out, so the rebuilt one has the others at other places.
  await server.call('DELETE', '/logs/_doc/0')
  await endSlice()
  await server.call('DELETE', '/logs/_doc/1')
  await server.call('PUT', '/logs/_doc/2', { n: 20 })
  await endSlice()
  const [first, second] = files('.segment').toSorted()
  expect(second).toBeDefined()
  writeFileSync(first, readFileSync(first).subarray(0, -100))
  for (const round of ['rebuilds', 'reads what was rebuilt']) {
    await restart()
    const { hits } = (await server.call('POST', '/logs/_search', { sort: ['n'] })).body
    expect([round, hits.hits.map(({ sort }: { sort: number[] }) => sort[0])]).toEqual([round, [3, 4, 20]])
  }
})

test('a write is acknowledged before its slice becomes a segment file, and survives without that file', async () => {
  const order: string[] = []
  const slow = {
    ...disk,
    replaceFile: async (...[path, ...rest]: Parameters<typeof disk.replaceFile>) => {
      if (path.endsWith('.segment')) {
        await new Promise((done) => setTimeout(done, 300))
        order.push('segment')
      }
      return disk.replaceFile(path, ...rest)
    },
  }
  await server.stop()
  server = await startServer({ disk: slow, folder })
  await server.node.indices.load()
  await server.call('POST', '/logs/_bulk?filter_path=errors', lines(0, 33_000))
  order.push('acknowledged')
  // The process is killed now: the files are copied before the segment exists.
  const copy = await temporaryDirectory('ottla-search-')
  cpSync(folder, copy, { recursive: true })
  await server.node.indices.saved(true)
  expect(order).toEqual(['acknowledged', 'segment'])
  await server.stop()
  await rm(folder, { recursive: true })
  folder = copy
  expect(files('.segment')).toHaveLength(0)
  await start()
  expect(await total()).toBe(33_000)
}, 300_000)

test('a damaged batch costs only its own documents, and an incomplete one at the end was never acknowledged', async () => {
  for (const from of [0, 10, 20]) await server.call('POST', '/logs/_bulk', lines(from, from + 10))
  const [log] = files('.log')
  const bytes = readFileSync(log)
  bytes[Math.floor(bytes.length / 2)] ^= 1
  writeFileSync(log, Buffer.concat([bytes, Buffer.from([9, 0, 0, 0, 1])]))
  await restart()
  expect(await total()).toBe(20)
  await server.call('POST', '/logs/_bulk?refresh=true', lines(30, 31))
  await restart()
  expect(await total()).toBe(21)
})

test('the documents of many indices do not stay in memory', async () => {
  const text = 'word '.repeat(100_000)
  const write = async (index: string): Promise<void> => {
    await server.call('PUT', `/${index}`, { mappings: { dynamic: false, properties: { n: { type: 'long' } } } })
    const body = Array.from({ length: 24 }, (_, n) => `{"index":{"_id":"${n}"}}\n{"n":${n},"text":"${text}"}\n`).join('')
    await server.call('POST', `/${index}/_bulk?refresh=true`, body)
  }
  const indices = Array.from({ length: 10 }, (_, n) => `logs-${n}`)
  for (const index of indices) await write(index)
  const open = indices.reduce((sum, name) => sum + server.node.index(name)!.documents.openBytes, 0)
  expect(open).toBeLessThan(100 * 1024 * 1024)
  expect(files('.segment').length).toBeGreaterThan(0)
  const check = async (): Promise<void> => {
    expect((await server.call('GET', '/logs-*/_count?q=n:5')).body.count).toBe(10)
    expect((await server.call('GET', '/logs-0/_doc/23?_source=n')).body._source).toEqual({ n: 23 })
  }
  await check()
  await restart()
  await check()
}, 300_000)

test('a document is found exactly once while segments are merged and replaced', async () => {
  await server.call('PUT', '/logs', { mappings: { properties: { n: { type: 'long' } } } })
  for (let round = 0; round < 100; round++) {
    await server.call('POST', '/logs/_bulk?refresh=true', lines(round * 5, round * 5 + 10))
    if (round % 25 === 24) server.node.index('logs')!.documents.closeSlice()
    expect(await total()).toBe(round * 5 + 10)
  }
  expect(server.node.index('logs')!.documents.searcher.views.length).toBeLessThan(20)
  await restart()
  expect(await total()).toBe(505)
  const { hits } = (await server.call('POST', '/logs/_search', { size: 3, sort: [{ n: 'desc' }] })).body
  expect(hits.hits.map(({ _id }: { _id: string }) => _id)).toEqual(['504', '503', '502'])
})

test('damage anywhere in a log costs only the batch around it', async () => {
  const [first, second] = [lines(0, 10), lines(10, 20)]
  for (const body of [first, second, lines(20, 30)]) await server.call('POST', '/logs/_bulk', body)
  const [log] = files('.log')
  const whole = readFileSync(log)
  // The header; the size of the first batch; the size of the second one.
  for (const [position, left] of [
    [2, 30],
    [15, 20],
    [12 + 8 + whole.readUInt32LE(12) + 3, 20],
  ]) {
    const bytes = Buffer.from(whole)
    bytes[position] ^= 0x55
    writeFileSync(log, bytes)
    await restart()
    expect(await total()).toBe(left)
  }
})

test('when the log has lost a document, a search returns the others whole', async () => {
  await server.call('POST', '/logs/_bulk', lines(0, 3))
  server.node.index('logs')!.documents.closeSlice()
  await server.node.indices.saved(true)
  const [log] = files('.log')
  const bytes = readFileSync(log)
  bytes[bytes.indexOf('{"n":1')] = 0
  writeFileSync(log, bytes)
  await restart()
  const { hits } = (await server.call('POST', '/logs/_search', { sort: [{ n: 'asc' }] })).body
  expect(hits.hits.map(({ _source }: { _source: unknown }) => _source)).toEqual([{ n: 0, text: 'line 0' }, {}, { n: 2, text: 'line 2' }])
})

test.each([
  ['a type that its value does not have', { properties: { late: { type: 'long' } } }],
  ['an object in place of its value', { properties: { late: { properties: { inner: { type: 'long' } } } } }],
  ['a second type for a field', { properties: { n: { type: 'long', fields: { address: { type: 'ip' } } } } }],
  ['a ban on unknown fields', { dynamic: 'strict' }],
  ['more fields than the index may have', { dynamic: true }],
])('a document outlasts a restart and a merge after the mapping got %s', async (_, change) => {
  const mappings = { dynamic: false, properties: { n: { type: 'long' } } }
  await server.call('PUT', '/logs', { mappings, settings: { 'mapping.total_fields.limit': 3 } })
  const document = { late: 'soon', other: 'text', n: 1 }
  await server.call('PUT', '/logs/_doc/old?refresh=true', document)
  expect((await server.call('PUT', '/logs/_mapping', change)).status).toBe(200)
  await restart()
  expect(await total({ term: { n: 1 } })).toBe(1)
  for (let count = 0; count < 10; count++) expect((await server.call('POST', '/logs/_doc?refresh=true', {})).status).toBe(201)
  expect([await total(), await total({ term: { n: 1 } })]).toEqual([11, 1])
  expect((await server.call('GET', '/logs/_doc/old')).body._source).toEqual(document)
})

test.each(['__proto__', 'constructor', 'toString'])('%s is a name like any other', async (name) => {
  const document = { [name]: { [name]: 'tea' }, inner: { [name]: 7 } }
  await server.call('PUT', '/logs', { settings: { analysis: { analyzer: { [name]: { type: 'simple' } } } } })
  await server.call('PUT', '/logs/_doc/1', { n: 1 })
  expect((await server.call('POST', '/logs/_update/1', { doc: document })).body.result).toBe('updated')
  expect(Object.keys(Object.prototype)).toEqual([])
  await restart()
  expect(await total({ match: { [`${name}.${name}`]: 'tea' } })).toBe(1)
  expect(await total({ term: { [`inner.${name}`]: 7 } })).toBe(1)
  const { body } = await server.call('GET', '/logs/_doc/1?_source_includes=*&_source_excludes=n&filter_path=_source.*')
  expect(JSON.stringify(body._source)).toBe(JSON.stringify(document))
})

test('an index opens after its limit of fields was lowered, and takes no further field', async () => {
  await server.call('POST', '/logs/_bulk', lines(0, 5))
  await server.call('PUT', '/logs/_settings', { 'mapping.total_fields.limit': 1 })
  await restart()
  expect(await total()).toBe(5)
  expect((await server.call('POST', '/logs/_doc', { more: 1 })).body.error.caused_by.reason).toContain(
    'Limit of total fields [1] has been exceeded',
  )
})

test('a closed index takes other analyzers, and keeps those that its fields need', async () => {
  const mappings = { properties: { text: { type: 'text', analyzer: 'own' } } }
  await server.call('PUT', '/logs', { mappings, settings: { 'analysis.analyzer.own.type': 'keyword' } })
  await server.call('POST', '/logs/_close')
  expect((await server.call('PUT', '/logs/_settings', { 'analysis.analyzer.own.type': 'english' })).status).toBe(200)
  expect((await server.call('PUT', '/logs/_settings', { 'analysis.analyzer.own.type': null })).status).toBe(400)
  await server.call('POST', '/logs/_open')
  await server.call('POST', '/logs/_bulk?refresh=true', lines(0, 5))
  expect(await total({ match: { text: 'lines' } })).toBe(5)
  await restart()
  expect(await total({ match: { text: 'lines' } })).toBe(5)
})

test('numbers beyond 2^53 in aliases and templates are stored with all their digits', async () => {
  const aliases = '{"own": {"filter": {"term": {"n": 9007199254740993}}}}'
  expect((await server.call('PUT', '/_template/all', `{"index_patterns": ["logs"], "aliases": ${aliases}}`)).status).toBe(200)
  await server.call('PUT', '/logs/_doc/near', '{"n": 9007199254740992}')
  await server.call('PUT', '/logs/_doc/exact', '{"n": 9007199254740993}')
  await restart()
  expect((await server.call('GET', '/own/_search')).body.hits.hits).toMatchObject([{ _id: 'exact' }])
})

test('a point in time reads a slice whose documents were deleted since, and they stay deleted', async () => {
  await server.call('POST', '/logs/_bulk?refresh=true', lines(0, 5))
  server.node.index('logs')!.documents.closeSlice()
  await server.node.indices.saved(true)
  const { id } = (await server.call('POST', '/logs/_pit?keep_alive=10m')).body
  await server.call('POST', '/logs/_delete_by_query?refresh=true', { query: { match_all: {} } })
  expect((await server.call('POST', '/_search', { pit: { id }, query: { match: { text: 'line' } } })).body.hits.hits).toHaveLength(5)
  expect(files('.segment')).toHaveLength(1)
  await restart()
  await server.node.indices.saved(true)
  expect([await total(), files('.segment')]).toEqual([0, []])
})

test('a segment file keeps ids beyond ASCII, and fields with the names of what objects inherit', async () => {
  const documents = [
    ['plain', '__proto__'],
    ['grün-😀', 'constructor'],
  ]
  for (const [id, field] of documents) {
    await server.call('PUT', `/logs/_doc/${id}`, { [field]: 7 })
    server.node.index('logs')!.documents.closeSlice()
  }
  await server.node.indices.saved(true)
  await restart()
  for (const [id, field] of documents)
    expect([(await server.call('GET', `/logs/_doc/${id}`)).status, await total({ term: { [field]: 7 } })]).toEqual([200, 1])
})
