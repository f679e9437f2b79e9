/** A range must have the same batches as a read that copies them. */
import fc from 'fast-check'
import { afterAll, beforeEach, expect, test, vi } from 'vitest'
import type { DiskFile } from '../../../src/host/host.ts'
import type { PartitionLog } from '../../../src/kafka/log/partition-log.ts'
import type { ReadRequest, ReadResult } from '../../../src/kafka/log/read-segments.ts'
import { Batch } from '../../../src/kafka/records/batch.ts'
import { encodeBatch } from '../../../src/kafka/records/encode.ts'
import { SimulatedDisk, SimulatedFile } from '../../../src/simulation/disk.ts'
import { append, openOn, produce, type TestHost } from './bench.ts'

const files: DiskFile = SimulatedFile.prototype
beforeEach(() => void (files.isCached = () => true))
afterAll(() => void delete files.isCached)

/** Batch `n` has offset `n` and a value of `size` bytes of `n`. */
async function aLog(size = 40_000) {
  const { manager, host } = await openOn(new SimulatedDisk())
  const log = await manager.create('t', 0)
  for (let fill = 0; fill < 480_000 / size; fill++) await produce(log, [{ key: 'key', value: Buffer.alloc(size, fill), timestamp: 1 }])
  return { manager, host, log }
}
async function read(log: PartitionLog, request: Partial<ReadRequest>): Promise<ReadResult> {
  const upTo = log.logEndOffset
  const outcome = await log.read({ offset: 0, maxBytes: 250_000, minOneBatch: true, upTo, rangesBelow: upTo, ...request })
  if (!('slices' in outcome)) throw new Error(outcome.message)
  return outcome
}
/** Also lets the work of the timers end. */
async function pass(host: TestHost, ms: number): Promise<void> {
  host.pass(ms)
  await new Promise(setImmediate)
}
function bytesOf({ range, slices }: ReadResult): Buffer {
  if (!range) return Buffer.concat(slices)
  const bytes = Buffer.alloc(range.length)
  range.file().readSync(bytes, range.position)
  return bytes
}

test('for all sizes of batches, appends, index intervals and requests', async () => {
  const batches = fc.record({
    size: fc.constantFrom(0, 90, 4_000, 8_150, 30_000, 150_000),
    count: fc.integer({ min: 1, max: 3 }),
    gap: fc.nat(2),
  })
  const appends = fc.array(fc.array(batches, { minLength: 1, maxLength: 4 }), { minLength: 5, maxLength: 15 })
  const requests = fc.array(fc.record({ from: fc.nat(), count: fc.nat(40), maxBytes: fc.nat(1_000_000), minOneBatch: fc.boolean() }), {
    minLength: 10,
  })
  let rangeCount = 0
  await fc.assert(
    fc.asyncProperty(appends, fc.constantFrom(0, 4_096, 100_000, 1 << 30), requests, async (all, indexIntervalBytes, asked) => {
      const { manager } = await openOn(new SimulatedDisk(), { indexIntervalBytes, segmentBytes: 2_000_000 })
      const log = await manager.create('t', 0)
      const ends = [0]
      // A follower appends several batches at once, and compaction leaves gaps between them.
      for (const some of all) {
        const bytes = some.map(({ size, count, gap }) => {
          const records = Array.from({ length: count }, () => ({ key: null, value: Buffer.alloc(size, ends.length), timestamp: 1 }))
          const batch = new Batch(encodeBatch(records))
          batch.baseOffset = ends.at(-1)! + gap
          ends.push(batch.nextOffset)
          return batch.whole
        })
        await append(log, Buffer.concat(bytes), { origin: 'replication' })
      }
      for (const { from, count, maxBytes, minOneBatch } of asked) {
        const request = { offset: from % log.logEndOffset, maxBytes, minOneBatch }
        const upTo = ends.filter((end) => end > request.offset).at(count) ?? log.logEndOffset
        const found = await read(log, { ...request, upTo })
        const copied = await read(log, { ...request, upTo, rangesBelow: 0 })
        expect([found.size, found.nextOffset]).toEqual([copied.size, copied.nextOffset])
        expect(bytesOf(found).equals(bytesOf(copied))).toBe(true)
        if (found.range) rangeCount++
      }
    }),
    { numRuns: 60 },
  )
  expect(rangeCount).toBeGreaterThan(100)
})

test('a range ends before the batches that are not committed', async () => {
  const { log } = await aLog()
  expect(await read(log, { rangesBelow: 3 })).toMatchObject({ range: { position: 0 }, nextOffset: 3 })
  const beyond = await read(log, { offset: 3, rangesBelow: 3 })
  expect([beyond.range, beyond.nextOffset]).toEqual([undefined, 9])
})

test('bytes that are not in the page cache are read, and their reader keeps its reads in advance', async () => {
  const { log } = await aLog()
  files.isCached = () => false
  const maxBytes = 100_000
  expect((await read(log, { maxBytes })).range).toBeUndefined()
  files.isCached = () => true
  expect((await read(log, { offset: 2, maxBytes })).range).toBeUndefined()
  expect((await read(log, { offset: 8, maxBytes })).range).toBeDefined()
})

test.each([7, 20_000, 4_073 * 4])('an index entry that points to byte %i does not change the result', async (position) => {
  const { log } = await aLog(4_000)
  const { offsetIndex } = log.activeSegment
  const expected = bytesOf(await read(log, {}))
  expect(new Batch(expected).size).toBe(4_073)
  offsetIndex.empty()
  offsetIndex.add(1, position)
  offsetIndex.add(2, position + 1)
  const found = await read(log, {})
  expect(found.range).toBeUndefined()
  expect(bytesOf(found).equals(expected)).toBe(true)
})

test('a range has no file after a truncation, or when its partition is deleted', async () => {
  const { manager, log } = await aLog()
  const truncated = (await read(log, {})).range!
  await log.truncateTo(5)
  expect(() => truncated.file()).toThrow(/00000000000000000000.log was truncated, moved or deleted while its records were sent/)
  const deleted = (await read(log, {})).range!
  await manager.delete('t', 0)
  expect(() => deleted.file()).toThrow(/truncated, moved or deleted/)
})

test('a range outlives the removal of its segment, other files of that name and the deletion, until it is sent', async () => {
  const { log, host } = await aLog()
  const [first, second] = [await read(log, {}), await read(log, {})]
  const expected = bytesOf(first)
  for (const value of ['other', 'third']) {
    await log.startAt(0)
    await produce(log, [{ key: null, value, timestamp: 1 }])
  }
  await pass(host, 2 * log.config.fileDeleteDelayMs)
  expect((await host.disk.list(log.directory)).filter((name) => name.endsWith('.deleted'))).toEqual([])
  second.done!()
  second.done!()
  await pass(host, 1)
  expect(bytesOf(first).equals(expected)).toBe(true)
  const close = vi.spyOn(first.range!.file(), 'closeSync')
  first.done!()
  await pass(host, 1)
  expect(close).toHaveBeenCalledOnce()
})

test('a range that is never sent keeps a deleted file for ten minutes', async () => {
  const { log, host } = await aLog()
  const stuck = await read(log, {})
  await log.startAt(0)
  await pass(host, log.config.fileDeleteDelayMs)
  await pass(host, 599_000)
  expect(bytesOf(stuck)).toHaveLength(stuck.size)
  await pass(host, 2_000)
  expect(() => bytesOf(stuck)).toThrow(/truncated, moved or deleted/)
})
