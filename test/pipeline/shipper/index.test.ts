/** The output to an index, with the real search server. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { withoutMarks } from '../../../src/pipeline/elastic/document-ids.ts'
import { freePort } from '../../free-port.ts'
import { temporaryFolder } from '../processor/live.ts'
import { documentsIn, startServer, type Server } from '../../search/server.ts'
import { numbered, ship } from './live.ts'

let server: Server
beforeAll(async () => void (server = await startServer()))
afterAll(() => server.stop())
const outputOf = (index: string, more = ''): string => `output.elasticsearch: {hosts: ['${server.url}'], index: '${index}', ${more}}`
const messagesIn = async (index: string) => (await documentsIn(server, index)).map(({ _source }) => _source.message).sort()
const json = "parsers: [{ndjson: {target: '', document_id: id}}]"

test('lines wait while the index is blocked, and the log says why', async () => {
  await server.call('PUT', '/blocked', { settings: { 'index.blocks.write': true } })
  const { shipper, ended, lines } = await ship(numbered(3), outputOf('blocked'))
  await expect.poll(() => lines).toMatchObject([{ facts: { because: expect.stringContaining('status 403') } }])
  await server.call('PUT', '/blocked/_settings', { 'index.blocks.write': false })
  await ended
  expect(await messagesIn('blocked')).toEqual(numbered(3))
  expect(shipper.counts).toMatchObject({ sent: 3, dropped: 0 })
})
test('events that the index can never store are counted and named, and the others arrive', async () => {
  await server.call('PUT', '/some-a', { mappings: { properties: { took: { type: 'long' } } } })
  const events = [
    { to: 'a', id: '1' },
    { to: 'a', id: '1' },
    { to: 'a', took: 'slow' },
    { to: 'a b' },
    { to: 'a', id: 'x'.repeat(600) },
    {},
    { to: 'a' },
  ]
  const texts = events.map((event, at) => JSON.stringify({ ...event, message: `m${at}` }))
  const { shipper, ended, lines } = await ship(texts, outputOf('some-%{[to]}'), { input: json })
  await ended
  expect(await messagesIn('some-*')).toEqual(['m0', 'm6'])
  expect(shipper.counts).toMatchObject({ received: 7, sent: 2, duplicates: 1, dropped: 4 })
  expect(lines.flatMap(({ facts }) => facts?.['line'] ?? []).sort()).toEqual(['m2', 'm3', 'm4', 'm5'])
})
test('with dead_letter_index, a rejected event goes there', async () => {
  await server.call('PUT', '/typed', { mappings: { properties: { took: { type: 'long' } } } })
  const output = outputOf('typed', 'non_indexable_policy.dead_letter_index.index: dead')
  const { shipper, ended } = await ship(['{"took":"slow"}'], output, { input: json })
  await ended
  expect(await documentsIn(server, 'dead')).toMatchObject([
    { _source: { 'message': expect.stringContaining('"took":"slow"'), 'error.type': 400 } },
  ])
  expect(shipper.counts).toMatchObject({ sent: 1, dropped: 0 })
  expect((await server.call('GET', '/typed,dead/_stats')).body._all.total.indexing).toMatchObject({ index_total: 1, index_failed: 1 })
})
test('a line that is read again keeps its document, also one of an earlier release; another line at its place gets its own', async () => {
  const folder = temporaryFolder()
  const [registry, log] = [join(folder, 'data', 'registry.json'), join(folder, 'app.log')]
  const run = async (texts: string[]): Promise<void> => (await ship(texts, outputOf('again'), { folder })).ended
  await run(['first'])
  const saved = readFileSync(registry)
  await run(['old 1', 'old 2'])
  const [{ _id, _source }] = (await documentsIn(server, 'again')).filter((hit) => hit._source.message === 'old 1')
  await server.call('DELETE', `/again/_doc/${encodeURIComponent(_id)}`)
  await server.call('PUT', `/again/_doc/${encodeURIComponent(withoutMarks(_id))}`, _source)
  const rewind = (): void => {
    for (const suffix of ['', '.spare']) rmSync(registry + suffix, { force: true })
    writeFileSync(registry, saved)
  }
  rewind()
  await run([])
  expect(await messagesIn('again')).toEqual(['first', 'old 1', 'old 2'])
  // A power cut took the last lines of the file and the last position away.
  rewind()
  writeFileSync(log, 'first\n')
  await run(['new 1', 'new 2'])
  expect(await messagesIn('again')).toEqual(['first', 'new 1', 'new 2', 'old 1', 'old 2'])
})
test('a stop ends a shipper whose output is down and whose memory is full', async () => {
  const output = `output.elasticsearch: {hosts: ['127.0.0.1:${await freePort()}'], index: a}`
  const { shipper, ended } = await ship(numbered(6_000, 'x'.repeat(1_000)), output, { once: false })
  await expect.poll(() => shipper.counts.waiting).toBeGreaterThan(4_100)
  shipper.stop()
  await ended
  expect(shipper.counts).toMatchObject({ sent: 0, dropped: 0 })
})
