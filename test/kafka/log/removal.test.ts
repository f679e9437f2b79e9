/** Intended deletions and files that are already missing cause no errors. A disk that really fails takes its log directory offline. */
import { expect, test, vi } from 'vitest'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { append, hostOn, listening, numbered, openOn, produce, readAll, textOf } from './bench.ts'
import { encodeBatch } from '../../../src/kafka/records/encode.ts'

const small = { segmentBytes: 300, segmentIndexBytes: 240, retentionMs: -1 }

test('missing files do not make retention or a deletion fail', async () => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, { ...small, retentionBytes: 300 })
  const log = await manager.create('t', 0)
  for (let index = 0; index < 12; index++) await produce(log, numbered(index * 2, 2))
  log.setHighWatermark(log.logEndOffset)
  await log.flush()
  for (const segment of log.segments.slice(0, 2)) {
    segment.close()
    for (const path of [...segment.paths, segment.log.path.replace('.log', '.snapshot')]) await disk.remove(path)
  }
  await manager.applyRetention()
  expect(log.logStartOffset).toBeGreaterThan(2)
  await disk.removeTree(log.directory)
  await manager.delete('t', 0)
  const again = await manager.create('t', 0)
  expect((await produce(again, numbered(0, 1))).errorCode).toBe(0)
  expect((await manager.directories()).map(({ failure }) => failure)).toEqual([undefined])
})

test.each(['.snapshot', '.log', '.index'])('a device that refuses a %s takes its log directory offline', async (ending) => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, small)
  const log = await manager.create('t', 0)
  disk.failure = ({ kind, path }) => (kind === 'sync' && path.endsWith(ending) ? 'EIO' : undefined)
  for (let index = 0; index < 4; index++) await produce(log, numbered(index * 2, 2))
  await expect(log.flush()).rejects.toThrow(/EIO/)
  expect(manager.hasFailed).toBe(true)
})

test('a copy that begins in the middle of a batch is complete after a crash', async () => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk)
  const log = await manager.create('t', 0)
  await log.startAt(2)
  // The leader has deleted its records up to there, and sends the whole batch.
  await append(log, encodeBatch(numbered(0, 4), { baseOffset: 0 }), { origin: 'replication' })
  await append(log, encodeBatch(numbered(4, 1), { baseOffset: 4 }), { origin: 'replication' })
  const again = await openOn(disk.afterKill())
  expect(textOf(await readAll(again.manager.get('t', 0)!))).toEqual(['2:k2=value 2', '3:k3=value 3', '4:k4=value 4'])
})

test('a copy that begins in the middle of a batch causes no warning at later starts', async () => {
  const disk = new SimulatedDisk()
  const { events, logger } = listening()
  const { manager } = await openOn(disk)
  const log = await manager.create('t', 0)
  await log.startAt(2)
  await append(log, encodeBatch(numbered(0, 4), { baseOffset: 0, partitionLeaderEpoch: 3 }), { origin: 'replication' })
  await manager.close()
  for (let start = 0; start < 2; start++) {
    const again = await openOn(disk, {}, { host: hostOn(disk, { logger }) })
    expect(again.manager.get('t', 0)!.epochOf(2)).toBe(3)
    await again.manager.close()
  }
  expect(events).toEqual([])
})

test('a clean restart logs no warning when all records were deleted, nor for a preallocated empty segment', async () => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, { ...small, preallocate: true })
  const emptied = await manager.create('emptied', 0)
  emptied.assignLeaderEpoch(3)
  await append(emptied, encodeBatch(numbered(0, 3)), { leaderEpoch: 3 })
  emptied.setHighWatermark(3)
  await emptied.deleteRecords(3)
  const rolled = await manager.create('rolled', 0)
  await produce(rolled, numbered(0, 3))
  await rolled.roll()
  await manager.close()
  const { events, logger } = listening()
  const again = await openOn(disk, small, { host: hostOn(disk, { logger }) })
  expect(events).toEqual([])
  expect([again.manager.get('emptied', 0)!.logStartOffset, again.manager.get('rolled', 0)!.logEndOffset]).toEqual([3, 3])
})

test('after a crash, the unused part of a preallocated segment is no damage', async () => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, { ...small, preallocate: true })
  const log = await manager.create('t', 0)
  for (let index = 0; index < 5; index++) await produce(log, numbered(index * 2, 2))
  expect(log.segments.length).toBeGreaterThan(1)
  const { events, logger } = listening()
  const disked = disk.afterKill()
  const again = await openOn(disked, { ...small, preallocate: true }, { host: hostOn(disked, { logger }) })
  expect(textOf(await readAll(again.manager.get('t', 0)!))).toEqual(textOf(await readAll(log)))
  expect(events).toEqual([])
})

test('a compacted topic deletes old segments in every round of the cleaner, not only at the retention check', async () => {
  const disk = new SimulatedDisk()
  const settings = {
    'log.cleaner.backoff.ms': 100,
    'log.retention.check.interval.ms': 3_600_000,
    'log.cleaner.dedupe.buffer.size': 100_000,
  }
  const { manager, host } = await openOn(
    disk,
    { ...small, cleanupPolicy: ['compact', 'delete'], retentionBytes: 0, minCleanableDirtyRatio: 1 },
    { settings },
  )
  const log = await manager.create('t', 0)
  for (let index = 0; index < 8; index++) await produce(log, numbered(index * 2, 2))
  log.setHighWatermark(log.logEndOffset)
  expect(log.segments.length).toBeGreaterThan(2)
  host.pass(150)
  await vi.waitFor(() => expect(log.logStartOffset).toBe(log.activeSegment.baseOffset))
  await manager.close()
})

test('the files of a removed segment stay for the whole delay, also if an earlier segment had their names', async () => {
  const disk = new SimulatedDisk()
  const { manager, host } = await openOn(disk, { ...small, fileDeleteDelayMs: 1_000 })
  const log = await manager.create('t', 0)
  const removedAfter = async (ms: number): Promise<string[]> => {
    host.pass(ms)
    await new Promise((done) => setImmediate(done))
    return disk.files().filter((path) => path.endsWith('.deleted'))
  }
  await produce(log, numbered(0, 2))
  await log.startAt(0)
  const files = await removedAfter(600)
  expect(files).toContain('/logs/t-0/00000000000000000000.index.deleted')
  await produce(log, numbered(0, 2))
  await log.startAt(0)
  expect((await removedAfter(600)).sort()).toEqual(files.sort())
  expect(await removedAfter(400)).toEqual([])
})

test.each([
  { policy: 'delete', isLost: false, events: [] },
  {
    policy: 'compact',
    isLost: true,
    events: ['a segment lost records in a power failure', 'removing the segments behind a truncated one'],
  },
] as const)('zeros at the end of an older preallocated segment are a loss only if records are missing: $policy', async (facts) => {
  const config = { ...small, preallocate: true, cleanupPolicy: [facts.policy] }
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, config)
  const log = await manager.create('t', 0)
  for (let index = 0; index < 8; index++) await produce(log, numbered(index * 2, 2))
  expect(log.segments.length).toBeGreaterThan(2)
  const left = disk.afterKill()
  const first = await left.open(log.segments[0].log.path, 'write')
  if (facts.isLost) first.truncateSync(0)
  first.truncateSync(small.segmentBytes + 100)
  await first.close()
  const { events, logger } = listening()
  const again = await openOn(left, config, { host: hostOn(left, { logger }) })
  expect(await readAll(again.manager.get('t', 0)!)).toHaveLength(facts.isLost ? 0 : 16)
  expect(events.map((event) => event.split(' {')[0])).toEqual(facts.events)
})
