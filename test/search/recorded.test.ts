/** Repeats recorded requests to Elasticsearch 7.17 and compares the responses. The recordings have one JSON object in each line. */
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

const linesOf = (name: string) =>
  readFileSync(new URL(`recorded/${name}.jsonl`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

let server: Server
beforeEach(async () => {
  server = await startServer({ name: 'peer', clusterName: 'peer' })
})
afterEach(() => server.stop())

/** Each server makes these up: its ids, its ports, its build, and times. Only their type is compared. */
const madeUp =
  /(?:\.(?:took|ingest_took|(?:cluster|index)_uuid|build_hash|(?:transport|publish|bound)_address(?:\[0\])?)|\.failed_shards\[\d+\]\.node|^\.build\.(?:hash|date)|^\.license\.(?:uid|issue_date(?:_in_millis)?)|\.index\.(?:uuid|creation_date))$/

/** Returns the differences between two responses. */
function differences(wanted: any, found: any, path = ''): string[] {
  const kindOf = (value: unknown): string => (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value)
  const kind = kindOf(wanted)
  if (kind !== kindOf(found)) return [`${path}: ${JSON.stringify(wanted)} <> ${JSON.stringify(found)}`]
  if (kind === 'array')
    return wanted.length === found.length
      ? wanted.flatMap((one: unknown, at: number) => differences(one, found[at], `${path}[${at}]`))
      : [`${path}: ${wanted.length} <> ${found.length} items`]
  if (kind === 'object') {
    // The key of a node is its id.
    if (path === '.nodes') return differences(Object.values(wanted), Object.values(found), path)
    const keys = new Set([...Object.keys(wanted), ...Object.keys(found)])
    // Servers from version 8 on have no types.
    keys.delete('_type')
    // An attribute of a node with Elastic's plugins.
    keys.delete('xpack.installed')
    return [...keys].flatMap((one) => differences(wanted[one], found[one], `${path}.${one}`))
  }
  const plain = (value: unknown): unknown => (typeof value === 'string' ? value.replace(/[\w-]{22}(?=\])/g, 'UUID') : value)
  return plain(wanted) === plain(found) || madeUp.test(path) ? [] : [`${path}: ${JSON.stringify(wanted)} <> ${JSON.stringify(found)}`]
}

test('the recorded requests of Filebeat, Logstash and Kibana get the same responses as from Elasticsearch', async () => {
  const recorded = linesOf('answers')
  expect(recorded.length).toBeGreaterThan(80)
  for (const { name, request, response } of recorded) {
    const { method, path, body, type } = request
    const answer = await server.call(method, path, body, { 'content-type': type ?? 'application/json' })
    expect({ name, status: answer.status, differences: differences(response.body, answer.body) }).toEqual({
      name,
      status: response.status,
      differences: [],
    })
  }
})

test('KQL and Lucene queries find the same documents as in Elasticsearch', async () => {
  const [{ docs, mapping }, ...queries] = linesOf('query-hits')
  await server.call('PUT', '/glog-2026.01.01', { mappings: mapping })
  await server.call('POST', '/_bulk?refresh=true', docs)
  expect(queries.length).toBeGreaterThan(80)
  for (const { lang, query, ids, error } of queries) {
    const requested = lang === 'kql' ? { kql: { query } } : { query_string: { query } }
    const { status, body } = await server.call('POST', '/glog-*/_search', { size: 100, query: requested })
    const found = status === 200 ? body.hits.hits.map(({ _id }: { _id: string }) => _id).sort() : 'refused'
    expect({ query, found }).toEqual({ query, found: error === undefined ? [...ids].sort() : 'refused' })
  }
})

test('an original Filebeat, which compresses its requests, gets responses that it accepts', async () => {
  const recorded = linesOf('filebeat')
  expect(recorded.length).toBeGreaterThan(5)
  for (const { name, request, response } of recorded) {
    const { method, path, headers, body } = request
    const text = typeof body === 'string' ? body : JSON.stringify(body)
    const isZipped = headers['content-encoding'] === 'gzip'
    const answer = await server.call(method, path, text === '' ? undefined : isZipped ? gzipSync(text) : text, headers)
    expect(answer.headers.get('x-elastic-product')).toBe('Elasticsearch')
    // The recorded server was started without data streams.
    if (name === 'put template') expect(answer.body).toEqual({ acknowledged: true })
    else expect([name, answer.status, differences(response.body, answer.body)]).toEqual([name, response.status, []])
  }
  await server.call('POST', '/fb-*/_refresh')
  expect((await server.call('GET', '/fb-*/_count')).body.count).toBe(3)
})
