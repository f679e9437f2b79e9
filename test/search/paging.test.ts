import { afterAll, beforeAll, describe, expect, test } from 'vitest'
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
  const { body } = await server.call('POST', '/_msearch', `{}\n${JSON.stringify({ pit })}\n{"index":"a,b"}\n{}\n`)
  expect(body.responses).toMatchObject([{ hits: { total: { value: 40 } } }, { hits: { total: { value: 28 } } }])
})

describe('search_after over indices and segments in which a field is missing', () => {
  const count = 12
  beforeAll(async () => {
    const properties = { ip: { type: 'ip' }, nanos: { type: 'date_nanos' }, late: { type: 'long' }, word: { type: 'keyword' } }
    await server.call('PUT', '/new', { mappings: { properties } })
    await server.call('PUT', '/old', { mappings: { properties: { ip: properties.ip, nanos: properties.nanos } } })
    for (let first = 0; first < count; first += 3) {
      const lines = [first, first + 1, first + 2].map((n) => {
        const late = n > 6 && { late: n % 3, word: 'ace'[n % 3] }
        const document = { n, ip: `10.0.0.${(n * 5) % 12}`, nanos: `2026-01-01T00:00:00.00000000${n % 4}Z`, ...late }
        return `{"index":{"_id":"${n}"}}\n${JSON.stringify(document)}\n`
      })
      await server.call('POST', `/${first < 3 ? 'old' : 'new'}/_bulk?refresh=true`, lines.join(''))
    }
  })
  /** The sort values stay texts, because a double cannot hold those of missing numbers. */
  async function page(order: object, size: number, after?: string) {
    const body = `{"size":${size},"sort":[${JSON.stringify(order)},"n"]${after ? `,"search_after":${after}` : ''}}`
    const response = await fetch(`${server.url}/old,new/_search`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
    return [...(await response.text()).matchAll(/"sort":(\[.*?\])/g)].map(([, values]) => values)
  }

  test.each([
    [{ ip: 'desc' }, '["10.0.0.11",7]'],
    [{ _id: 'asc' }, '["0",0]'],
    [{ _index: 'desc' }, '["old",0]'],
    [{ nanos: { order: 'desc', format: 'strict_date_optional_time_nanos' } }, '["2026-01-01T00:00:00.000000003Z",3]'],
    [{ late: { order: 'desc', unmapped_type: 'long' } }, '[2,8]'],
    [{ late: { missing: '_first', unmapped_type: 'long' } }, '[-9223372036854775808,0]'],
    [{ late: { order: 'desc', unmapped_type: 'date', format: '0.0' } }, '["2.0",8]'],
    [{ late: { missing: 0, unmapped_type: 'long' } }, '[0,0]'],
    [{ word: { order: 'desc', unmapped_type: 'keyword' } }, '["e",8]'],
    [{ word: { missing: 'a', unmapped_type: 'keyword' } }, '["a",0]'],
    [{ word: { missing: 'b', unmapped_type: 'keyword' } }, '["a",9]'],
  ])('the pages by %j are the parts of one long page', async (order, first) => {
    const whole = await page(order, count)
    const pages: string[] = []
    for (let at = 0; at <= count / 2; at++) pages.push(...(await page(order, 2, pages.at(-1))))
    expect([whole.length, whole[0]]).toEqual([count, first])
    expect(pages).toEqual(whole)
  })
})
