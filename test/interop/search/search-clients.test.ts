/** The official clients of Elasticsearch and OpenSearch, and elasticdump. `TARGET=elastic` uses Elasticsearch. */
import { readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { succeed } from '../process.ts'
import { describeWith, json, unique, where } from '../programs.ts'
import { useSearch } from '../search-servers.ts'

const isOriginal = process.env['TARGET'] === 'elastic'
const line = (n: number) => ({ '@timestamp': new Date(Date.UTC(2026, 0, 1, n)).toISOString(), 'level': n % 3 === 0 ? 'error' : 'info', n })
const lines = Array.from({ length: 50 }, (_, n) => line(n))

describeWith(['search-clients'], 'clients for JavaScript', () => {
  const server = useSearch()
  const load = (name: string) => createRequire(join(where('search-clients'), 'any.js'))(name)

  // The client of version 9 refuses a server of version 7, and requests media types that only later servers support.
  test.each([
    ['elasticsearch8', 8],
    ['elasticsearch9', 9],
  ])('%s writes, searches, scrolls and receives errors', async (name, version) => {
    if (isOriginal && version === 9) return
    const { Client, errors } = load(name)
    const client = new Client({ node: server.url, maxRetries: 0 })
    const index = unique('client')
    expect((await client.info()).tagline).toBe('You Know, for Search')
    const mappings = { properties: { level: { type: 'keyword' } } }
    expect((await client.indices.create({ index, mappings, settings: { number_of_replicas: 0 } })).acknowledged).toBe(true)
    const report = await client.helpers.bulk({
      datasource: lines,
      onDocument: () => ({ index: { _index: index } }),
      refreshOnCompletion: true,
    })
    expect(report).toMatchObject({ total: 50, successful: 50, failed: 0 })
    const found = await client.search({
      index,
      query: { term: { level: 'error' } },
      sort: [{ '@timestamp': 'desc' }],
      size: 2,
      aggs: { days: { date_histogram: { field: '@timestamp', calendar_interval: 'day' } } },
    })
    expect(found.hits.total).toEqual({ value: 17, relation: 'eq' })
    expect(found.hits.hits.map(({ _source }: { _source: unknown }) => _source)).toEqual([line(48), line(45)])
    expect(found.aggregations.days.buckets.map(({ doc_count }: { doc_count: number }) => doc_count)).toEqual([8, 8, 1])
    let scrolled = 0
    for await (const document of client.helpers.scrollDocuments({ index, size: 20, query: { match_all: {} } })) scrolled += document ? 1 : 0
    expect(scrolled).toBe(50)
    const { id } = await client.openPointInTime({ index, keep_alive: '1m' })
    expect((await client.search({ pit: { id }, size: 1 })).hits.hits).toHaveLength(1)
    await client.closePointInTime({ id })
    const written = await client.index({ index, id: 'one', document: { n: 1 } })
    expect(written.result).toBe('created')
    await client.update({ index, id: 'one', doc: { m: 2 } })
    expect((await client.get({ index, id: 'one' }))._source).toEqual({ n: 1, m: 2 })
    expect(await client.exists({ index, id: 'two' })).toBe(false)
    const missing = await client.get({ index, id: 'two' }).catch((error: unknown) => error)
    expect(missing).toBeInstanceOf(errors.ResponseError)
    expect((missing as { statusCode: number }).statusCode).toBe(404)
    const wrong = await client.search({ index: 'no-such-index' }).catch((error: unknown) => error)
    expect((wrong as Error).message).toContain('index_not_found_exception')
    expect((await client.deleteByQuery({ index, query: { term: { level: 'error' } }, refresh: true })).deleted).toBe(17)
    expect((await client.count({ index })).count).toBe(34)
    await client.indices.delete({ index })
    await client.close()
  })

  test("OpenSearch's client does the same", async () => {
    const { Client } = load('@opensearch-project/opensearch')
    const client = new Client({ node: server.url, maxRetries: 0 })
    const index = unique('client')
    const report = await client.helpers.bulk({
      datasource: lines,
      onDocument: () => ({ index: { _index: index } }),
      refreshOnCompletion: true,
    })
    expect(report).toMatchObject({ total: 50, successful: 50, failed: 0 })
    const { body } = await client.search({ index, body: { query: { match: { level: 'error' } }, sort: ['n'], size: 1 } })
    expect(body.hits).toMatchObject({ total: { value: 17 }, hits: [{ _source: line(0) }] })
    expect((await client.indices.exists({ index })).body).toBe(true)
    await client.indices.delete({ index })
    await client.close()
  })

  const dumped = join(tmpdir(), `${unique('dump')}.json`)
  afterAll(() => rmSync(dumped, { force: true }))
  test('elasticdump exports an index and imports it again', async () => {
    const program = join(where('search-clients'), 'node_modules/.bin/elasticdump')
    const [from, to] = [unique('dump'), unique('dump')]
    const bulk = lines.map((one, n) => `{"index":{"_id":"${n}"}}\n${JSON.stringify(one)}\n`).join('')
    await fetch(`${server.url}/${from}/_bulk?refresh=true`, {
      method: 'POST',
      headers: { 'content-type': 'application/x-ndjson' },
      body: bulk,
    })
    await succeed(program, [`--input=${server.url}/${from}`, `--output=${dumped}`, '--type=data', '--limit=20'])
    expect(readFileSync(dumped, 'utf8').trim().split('\n')).toHaveLength(50)
    await succeed(program, [`--input=${server.url}/${from}`, `--output=${server.url}/${to}`, '--type=mapping'])
    await succeed(program, [`--input=${dumped}`, `--output=${server.url}/${to}`, '--type=data', '--limit=20'])
    await fetch(`${server.url}/${to}/_refresh`, { method: 'POST' })
    expect(await (await fetch(`${server.url}/${to}/_doc/7`)).json()).toMatchObject({ found: true, _source: line(7) })
    expect(await (await fetch(`${server.url}/${to}/_count`)).json()).toMatchObject({ count: 50 })
  })
})

describeWith(['search-python'], "Python's client", () => {
  const server = useSearch()
  test('writes in bulk, searches, scans and receives errors', async () => {
    const program = new URL('../python/elasticsearch_client.py', import.meta.url).pathname
    expect(await json(where('search-python'), [program, server.url, unique('python')])).toEqual({
      tagline: 'You Know, for Search',
      written: 50,
      errors: 17,
      newest: [48, 45],
      scanned: 50,
      missing: 404,
      deleted: true,
    })
  })
})
