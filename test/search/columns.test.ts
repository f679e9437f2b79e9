import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Disk } from '../../src/host/host.ts'
import { nodeHost, temporaryDirectory } from '../../src/host/node.ts'
import { PartCache } from '../../src/search/engine/part-cache.ts'
import type { TextPart } from '../../src/search/engine/parts.ts'
import { openSegment, segmentBytes } from '../../src/search/engine/segment-file.ts'
import type { Segment } from '../../src/search/engine/segment.ts'
import { TermNumbers } from '../../src/search/engine/term-numbers.ts'
import { startServer } from './server.ts'

let folder: string
let inMemory: Segment
const opened = (cache: PartCache): Segment =>
  openSegment(nodeHost().disk, join(folder, '1'), join(folder, '1.log'), cache, () => {}).segment

beforeAll(async () => {
  folder = await temporaryDirectory('ottla-columns-')
  const server = await startServer()
  const line = (at: number): string =>
    JSON.stringify({
      time: 1_700_000_000_000 + at * 100,
      path: { text: `/${at % 30}` },
      some: at % 3 === 0 ? at : undefined,
      n: at,
      many: [at, at + 1],
      large: at % 2 === 0 ? 2 ** 60 : 5,
      tags: ['a', String(at % 5)],
    })
  await server.call('POST', '/logs/_bulk?refresh=true', Array.from({ length: 500 }, (_, at) => `{"index":{}}\n${line(at)}\n`).join(''))
  inMemory = server.node.index('logs')!.documents.searcher.views[0].segment
  await writeFile(join(folder, '1'), Buffer.concat(segmentBytes(inMemory, new Float64Array(inMemory.size), 0)))
  await server.stop()
})
afterAll(() => rm(folder, { recursive: true }))

test('columns are the same in memory, from the cache, and with a full cache', () => {
  const numbers = ['time', 'some', 'many', 'large', 'nothing']
  const terms = ['path.text.keyword', 'tags.keyword', 'nothing']
  const shared = new TermNumbers().field('path')
  const fields = (segment: Segment): unknown => {
    // Columns are copied, because the next one may use the same memory.
    return {
      numbers: numbers.map((path) => segment.numberColumn(path)?.slice()),
      bounds: numbers.map((path) => segment.bounds(path)),
      ordinals: terms.map((path) => segment.ordinalColumn(path)?.slice()),
      positions: (segment.part('path.text') as TextPart).positions.slice(),
      texts: terms.map((path) => [...(shared.of(segment, path) ?? [])].map((number) => shared.texts[number])),
    }
  }
  const expected = fields(inMemory)
  for (const bytesMax of [0, 5_000, 1_000_000]) {
    const segment = opened(new PartCache(bytesMax))
    for (let round = 0; round < 12; round++) expect(fields(segment)).toEqual(expected)
  }
})

test('columns that do not fit the cache do not take new memory each time', () => {
  const segment = opened(new PartCache(0))
  const buffers = new Set<unknown>()
  for (let round = 0; round < 40; round++) for (const path of ['time', 'some', 'n']) buffers.add(segment.numberColumn(path)?.buffer)
  expect(buffers.size).toBeLessThan(25)
})

test('an id that a segment does not have is answered without reading its ids', () => {
  const { disk } = nodeHost()
  let reads = 0
  const counting: Disk = {
    ...disk,
    openSync: (path, mode) => {
      reads++
      return disk.openSync(path, mode)
    },
  }
  const { facts } = openSegment(counting, join(folder, '1'), join(folder, '1.log'), new PartCache(0), () => {}).segment
  expect(facts.ordinalOf(inMemory.facts.id(7))).toBe(7)
  reads = 0
  for (let at = 0; at < 1_000; at++) expect(facts.ordinalOf(`another-${at}`)).toBeUndefined()
  expect(reads).toBeLessThan(50)
})
