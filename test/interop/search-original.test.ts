/** Sends the same random documents and searches to Elasticsearch and to Ottla. `SEED=n QUESTIONS=n` choose others. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { describeWith } from './programs.ts'
import { startSearchServer, type SearchServer } from './search-servers.ts'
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
