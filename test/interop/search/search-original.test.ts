/** Sends the same random documents and searches to Elasticsearch and to Ottla. `SEED=n QUESTIONS=n` choose others. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { describeWith } from '../programs.ts'
import { startSearchServer, type SearchServer } from '../search-servers.ts'
import { comparable, Dice, documents, mappings, search } from './search-questions.ts'

const seed = Number(process.env['SEED'] ?? 1)
const questions = Number(process.env['QUESTIONS'] ?? 300)

describeWith(['elasticsearch'], 'random questions', () => {
  const servers: SearchServer[] = []
  const both = (method: string, path: string, body: unknown) =>
    Promise.all(
      servers.map(async ({ url }) => {
        const text = typeof body === 'string' ? body : JSON.stringify(body)
        return (await fetch(url + path, { method, headers: { 'content-type': 'application/json' }, body: text })).json()
      }),
    )
  beforeAll(async () => {
    servers.push(await startSearchServer('elastic'), await startSearchServer('ottla'))
    await both('PUT', '/random', { settings: { number_of_replicas: 0 }, mappings })
    const lines = documents(seed, 1000).map((document, id) => `{"index":{"_id":"${id}"}}\n${JSON.stringify({ ...document, id })}\n`)
    // Each request makes a segment.
    while (lines.length > 0)
      for (const { errors } of (await both('POST', '/random/_bulk?refresh=true', lines.splice(0, 400).join(''))) as { errors: boolean }[])
        expect(errors).toBe(false)
  })
  afterAll(() => Promise.all(servers.map((server) => server.stop())))

  test(`${questions} searches find the same documents and count the same buckets`, async () => {
    const dice = new Dice(seed + 1)
    for (let requested = 0; requested < questions; requested++) {
      const body = search(dice)
      const [original, ours] = await both('POST', '/random/_search', body)
      expect({ requested, body, answer: comparable(ours, body) }).toEqual({ requested, body, answer: comparable(original, body) })
    }
  })
  const aggregated = (one: object) => ({ size: 0, aggs: { one } })
  test.each<[string, string, unknown]>([
    ['a byte-order mark and comments', '/random/_count', '\ufeff{ // all\r\n"query": {"term": {"level": "/* x */"}} /* end */}'],
    ['blank lines and a long number as id', '/saved/_bulk', '\ufeff \r\n{"index":{"_id":12345678901234567890}}\r\n{"n":1 /* c */}\r\n'],
    ['an empty text for a number', '/empty/_bulk', '{"index":{"_id":1}}\n{"n":1}\n{"index":{"_id":2}}\n{"n":""}\n'],
    ['an empty list of fields', '/random/_count', { query: { query_string: { query: 'alice', fields: [] } } }],
    ['the same in multi_match', '/random/_count', { query: { multi_match: { query: 'alice', fields: [] } } }],
    ['a count of ids', '/random/_search', aggregated({ value_count: { field: '_id' } })],
    ['buckets of ids', '/random/_search', aggregated({ terms: { field: '_id', size: 3 } })],
    ['hard bounds', '/random/_search', aggregated({ histogram: { field: 'seconds', interval: 25, hard_bounds: { min: 30, max: 110 } } })],
    [
      'hard bounds of time',
      '/random/_search',
      aggregated({ date_histogram: { field: '@timestamp', fixed_interval: '5d', hard_bounds: { min: '2026-01-09', max: '2026-01-24' } } }),
    ],
    ['an update that is no object', '/random/_update/1', { doc: 'text' }],
    ['a misspelt limit of deletions', '/random/_delete_by_query', { query: { match_none: {} }, maxdocs: 1 }],
    ['a new field with two types', '/mixed/_bulk', '{"index":{"_id":1}}\n{"n":[1,2.5]}\n{"index":{"_id":2}}\n{"n":"free again"}\n'],
    ['a path with a type', '/random/_doc/_count', {}],
    ['a misspelt option', '/random/_search', aggregated({ terms: { field: 'level', sise: 3 } })],
    ['a misspelt setting', '/_template/odd', { index_patterns: ['none'], settings: { number_of_shard: 1 } }],
    ['too many tokens', '/_analyze', { text: 'a '.repeat(10_001) }],
    [
      'too large a page of buckets',
      '/random/_search',
      aggregated({ composite: { size: 70_000, sources: [{ id: { terms: { field: 'id' } } }] } }),
    ],
    ['an index that cannot answer', '/empty,mixed/_search', aggregated({ terms: { field: 'n', include: [7] } })],
    ['a setting that is no time', '/_template/odd', { index_patterns: ['none'], settings: { refresh_interval: 'soon' } }],
  ])('both answer alike to %s', async (_, path, body) => {
    const [original, ours] = await both('POST', `${path}?filter_path=status,count,aggregations,items.*._id,items.*.status`, body)
    const essence = (answer: unknown): unknown => (answer as { status?: number }).status ?? answer
    expect(original).not.toEqual({})
    expect(essence(ours)).toEqual(essence(original))
  })
  test('both derive the same mapping from documents', async () => {
    const odd = {
      a: '500',
      b: '2020',
      c: '2020-01',
      d: '2020-01-02',
      e: '1.5',
      f: '12:30',
      g: '2020/01/02',
      h: 1.5,
      i: 1,
      j: true,
      k: [null, 'x'],
      l: { m: [1, 2] },
    }
    await both('PUT', '/odd/_doc/1?refresh=true', odd)
    const [original, ours] = await both('POST', '/odd/_field_caps?fields=a,b,c,d,e,f,g,h,i,j,k,*.keyword,l.*', {})
    expect(ours).toEqual(original)
  })
})
