/** What was read in advance must equal what the file has when it is requested. */
import { expect, test } from 'vitest'
import { LargeReads } from '../../../src/kafka/log/large-reads.ts'
import type { ReadOutcome } from '../../../src/kafka/log/read-segments.ts'
import { decodeBatches } from '../../../src/kafka/records/decode.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { openOn, produce } from './bench.ts'

/** Memory for two batches. */
const maxBytes = 100_000

/** Batch `n` has offset `n`, and its value is filled with `n`. */
async function aLongLog() {
  const disk = new SimulatedDisk()
  const { manager, host } = await openOn(disk)
  const log = await manager.create('t', 0)
  const write = async (from: number, to: number) => {
    for (let fill = from; fill < to; fill++) await produce(log, [{ key: null, value: Buffer.alloc(40_000, fill), timestamp: 1 }])
  }
  await write(0, 12)
  const begin = (offset: number, request = {}) => log.read({ offset, maxBytes, minOneBatch: true, upTo: log.logEndOffset, ...request })
  const read = async (offset: number, request = {}) => {
    const fills = fillsOf(await begin(offset, request))
    // The read in advance ends.
    await new Promise(setImmediate)
    return fills
  }
  return { disk, host, manager, log, write, begin, read }
}
function fillsOf(outcome: ReadOutcome): number[] {
  if (!('slices' in outcome)) throw new Error(outcome.message)
  const fills = [...decodeBatches(Buffer.concat(outcome.slices))].map(({ records }) => records[0].value![0])
  outcome.done?.()
  return fills
}

test('a reader that continues gets its next batches without waiting for the disk', async () => {
  const { begin, read } = await aLongLog()
  expect(await read(0)).toEqual([0, 1])
  for (const offset of [2, 4, 6]) {
    const next = begin(offset)
    expect(next instanceof Promise).toBe(false)
    expect(fillsOf(await next)).toEqual([offset, offset + 1])
    await new Promise(setImmediate)
  }
})

test('a request that comes before the read in advance has ended shares it', async () => {
  const { disk, host, log } = await aLongLog()
  const reads = new LargeReads(host.clock)
  let count = 0
  disk.failure = ({ kind }) => void (kind === 'read' && count++)
  reads.readAhead(log.activeSegment, 5, maxBytes)
  const bytes = await reads.read(log.activeSegment, 5, 70_000)
  expect(bytes.equals(disk.peek(log.activeSegment.log.path).subarray(5, 70_005))).toBe(true)
  expect(count).toBe(1)
})

test('the limits of the request apply to what was read in advance', async () => {
  const { read } = await aLongLog()
  await read(0)
  expect(await read(2, { upTo: 3 })).toEqual([2])
  await read(0)
  expect(await read(2, { maxBytes: 70_000 })).toEqual([2])
  await read(0)
  expect(await read(2, { maxBytes: 170_000 })).toEqual([2, 3, 4, 5])
})

test('records that a truncation has replaced are not returned', async () => {
  const { log, write, read } = await aLongLog()
  await read(0)
  await log.truncateTo(3)
  await write(100, 108)
  expect(await read(2)).toEqual([2, 100])
})

test('a failed read in advance does not take the log offline', async () => {
  const { disk, log, begin, read } = await aLongLog()
  const first = begin(0)
  disk.failure = ({ kind }) => (kind === 'read' ? 'EIO' : undefined)
  await first
  await new Promise(setImmediate)
  disk.failure = () => undefined
  expect(log.failure).toBeUndefined()
  expect(await read(2)).toEqual([2, 3])
})

test('the file of a log that is closed during a read is not opened again', async () => {
  const { disk, log, begin } = await aLongLog()
  const first = begin(0)
  log.goOffline(new Error('the directory has failed'))
  const operations: string[] = []
  disk.failure = ({ kind }) => void operations.push(kind)
  expect(fillsOf(await first)).toEqual([0, 1])
  expect(operations).toEqual([])
})

test('when the memory is full, only reads that were not requested for a while are evicted', async () => {
  const { host, log } = await aLongLog()
  const reads = new LargeReads(host.clock, 2 * maxBytes)
  const ahead = async (...positions: number[]) => {
    for (const position of positions) reads.readAhead(log.activeSegment, position, maxBytes)
    await new Promise(setImmediate)
  }
  const ready = (...positions: number[]) => positions.filter((at) => !(reads.read(log.activeSegment, at, maxBytes) instanceof Promise))
  await ahead(1, 2, 3)
  expect(ready(1, 2, 3)).toEqual([1, 2])
  await ahead(1, 2)
  host.pass(10_000)
  await ahead(3)
  expect(ready(1, 2, 3)).toEqual([2, 3])
})
