/** 64-bit integers and floats keep their kind and value. The expected answers are those of Elasticsearch 7.17. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { readLog } from '../../src/search/engine/slice-log.ts'
import { newDisk, start, type Bench } from './bench.ts'
import { startServer } from './server.ts'

const [before, id, after] = ['1234567890123456788', '1234567890123456789', '1234567890123456790']

describe('documents', () => {
  let bench: Bench
  beforeAll(async () => {
    bench = await start(newDisk())
    const properties = { strict: { type: 'long', coerce: false }, rare: { type: 'long' }, n: { type: 'nested' } }
    await bench.call('PUT', '/n', { mappings: { properties } })
    await bench.call('PUT', '/n/_doc/1', `{"id":${id},"f":5.0,"strict":5.0,"n":[{"id":${id},"f":1.0}]}`)
    await bench.call('PUT', '/n/_doc/2', `{"id":${before},"f":0.25}`)
    await bench.call('PUT', '/n/_doc/3?refresh', '{}')
  })
  const terms = (options: string): string => `{"aggs":{"a":{"terms":{${options}}}}}`
  test.each([
    ['/n/_mapping?filter_path=n.mappings.properties.f', '', '{"type":"float"}'],
    ['/n/_doc/1?filter_path=_source.id,_source.f', '', `{"id":${id},"f":5.0}`],
    ['/n/_doc/1?_source_includes=id,f', '', `{"id":${id},"f":5.0}`],
    ['/n/_search?_source=false', '{"query":{"nested":{"path":"n","query":{"match_all":{}},"inner_hits":{}}}}', `{"id":${id},"f":1.0}`],
    ['/n/_search', `{"query":{"term":{"id":${id}}},"explain":true,"profile":true}`, '"_id":"1"'],
    ['/n/_search?filter_path=**.sort', `{"sort":{"id":{"missing":${after}}}}`, `[${before}]},{"sort":[${id}]},{"sort":[${after}]`],
    ['/n/_search?filter_path=**.sort', `{"sort":{"rare":{"missing":${after}}}}`, `[${after}]`],
    ['/n/_search?filter_path=**.key', terms(`"field":"id","exclude":["${id}"]`), `[{"key":${before}}]`],
    ['/n/_search?filter_path=**.key', terms(`"field":"rare","missing":${id}`), `[{"key":${id}}]`],
  ])('%s %s', async (target, body, expected) => {
    expect((await bench.call(body === '' ? 'GET' : 'POST', target, body)).text).toContain(expected)
  })
})

describe('external versions', () => {
  const put = ({ call }: Bench, name: string, version: string): ReturnType<Bench['call']> =>
    call('PUT', `/v/_doc/${name}?version=${version}&version_type=external&refresh`, '{}')
  const versionOf = async ({ call }: Bench, target: string): Promise<string | undefined> =>
    /"_version":(\d+)/.exec((await call('GET', target)).text)?.[1]

  test.each([
    ['in the log', 0, 0],
    ['after merges in memory', 20, 0],
    ['in a segment file', 0, 33_000],
  ])('an older document never replaces a newer one, %s and after a restart', async (_, refreshes, others) => {
    const disk = newDisk()
    const first = await start(disk)
    await put(first, 'small', '1')
    expect((await put(first, 'a', id)).text).toContain(`"_version":${id}`)
    for (let count = 0; count < refreshes; count++) await put(first, `other-${count}`, '1')
    if (others > 0) await first.call('POST', '/v/_bulk?refresh', '{"index":{}}\n{}\n'.repeat(others))
    for (const bench of [first, await start(disk)]) {
      expect((await put(bench, 'a', before)).text).toContain(`current version [${id}] is higher or equal to the one provided [${before}]`)
      expect([await versionOf(bench, '/v/_doc/a'), await versionOf(bench, '/v/_search?q=_id:a&version')]).toEqual([id, id])
    }
  })
  test('bulk, reindex, reads, deletions and internal writes use all digits', async () => {
    const bench = await start(newDisk())
    const lines = [id, `"${after}"`, id].map((version) => `{"index":{"_id":"a","version":${version},"version_type":"external"}}\n{}\n`)
    const { text } = await bench.call('POST', '/v/_bulk?refresh&filter_path=**._version,**.status', lines.join(''))
    expect(text.match(/\d+/g)).toEqual([id, '201', after, '200', '409'])
    await bench.call('POST', '/_reindex', { source: { index: 'v' }, dest: { index: 'copy', version_type: 'external' } })
    expect(await versionOf(bench, `/copy/_doc/a?version=${after}`)).toBe(after)
    expect((await bench.call('GET', `/v/_doc/a?version=${id}`)).status).toBe(409)
    expect((await bench.call('DELETE', `/v/_doc/a?version=${id}&version_type=external_gte`)).status).toBe(409)
    expect((await bench.call('PUT', '/v/_doc/a', '{}')).text).toContain('"_version":1234567890123456791')
  })
  test('the highest version is 2^63−1', async () => {
    const bench = await start(newDisk())
    const statuses: number[] = []
    for (const version of ['9223372036854775806', '9223372036854775807', '9223372036854775808', '-1', 'x'])
      statuses.push((await put(bench, 'a', version)).status)
    expect([...statuses, (await bench.call('PUT', '/v/_doc/a', '{}')).status]).toEqual([201, 200, 400, 400, 400, 409])
  })
  test.each([
    [1, '4f54544c41535243010000001c000000dc8a042c01000000000000000081e97df41022b1430100610000020000007b7d', 1234567890123456768n],
    [2, '4f54544c41535243020000001c00000093e60e510400000000000000001581e97df41022110100610000020000007b7d', 1234567890123456789n],
  ])('a log of format %d is read', (_, hex, version) => {
    expect([...readLog(Buffer.from(hex, 'hex'), 'log').writes]).toMatchObject([{ kind: 'index', id: 'a', version }])
  })
})

test('ottla search prints all digits', async () => {
  const server = await startServer()
  onTestFinished(() => server.stop())
  const source = `{"@timestamp":"2026-01-01T00:00:00Z","id":${id},"took":0.0}`
  await server.call('PUT', '/n/_doc/1?refresh', source)
  const search = async (...options: string[]): Promise<string> =>
    (await promisify(execFile)(join(import.meta.dirname, '../../bin/ottla'), ['search', '--url', server.url, '--index', 'n', ...options]))
      .stdout
  expect(await search('--json')).toBe(`${source}\n`)
  expect(await search('--columns', 'id,took')).toContain(`${id}  0.0\n`)
})
