/** A checkpoint may be older than the deletion or truncation of a log. After a crash, its offsets must not apply to the new records. */
import { expect, test } from 'vitest'
import type { LogManager } from '../../../src/kafka/log/log-manager.ts'
import type { PartitionLog } from '../../../src/kafka/log/partition-log.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { hostOn, listening, numbered, openOn, produce, readAll, textOf, topicId } from './bench.ts'

const small = { segmentBytes: 300, segmentIndexBytes: 240, retentionMs: -1 }

/** A flushed log with the offsets 9 to 11. */
async function shortenedLog(): Promise<{ disk: SimulatedDisk; manager: LogManager; log: PartitionLog }> {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, small)
  const log = await manager.create('t', 0)
  for (let index = 0; index < 6; index++) await produce(log, numbered(index * 2, 2))
  log.setHighWatermark(log.logEndOffset)
  await log.deleteRecords(9)
  await log.flush()
  return { disk, manager, log }
}
async function expectWholeAfterKill(disk: SimulatedDisk, log: PartitionLog): Promise<void> {
  const { events, logger } = listening()
  const left = disk.afterKill()
  const again = await openOn(left, small, { host: hostOn(left, { logger }) })
  expect(textOf(await readAll(again.manager.get('t', 0)!))).toEqual(textOf(await readAll(log)))
  expect(events).toEqual([])
}

test('the entries of a deleted topic do not apply to a new topic with its name', async () => {
  const { disk, manager } = await shortenedLog()
  await manager.checkpoint()
  await manager.delete('t', 0)
  const log = await manager.create('t', 0, { topicId })
  await produce(log, numbered(0, 4))
  await expectWholeAfterKill(disk, log)
})

test('entries that were still being written when a topic was deleted do not apply to a new topic with its name', async () => {
  const { disk, manager } = await shortenedLog()
  const replaceFile = disk.replaceFile.bind(disk)
  const slowDevice = new Promise((done) => setTimeout(done, 20))
  disk.replaceFile = async (path, content) => {
    if (path.endsWith('-checkpoint')) await slowDevice
    return replaceFile(path, content)
  }
  const checkpoint = manager.checkpoint()
  await manager.delete('t', 0)
  const log = await manager.create('t', 0, { topicId })
  await produce(log, numbered(0, 4))
  await checkpoint
  await expectWholeAfterKill(disk, log)
})

test.each(['truncateTo', 'startAt'] as const)('a replica keeps the records that follow %s below its start offset', async (change) => {
  const { disk, manager, log } = await shortenedLog()
  await manager.checkpoint()
  await log[change](2)
  await produce(log, numbered(2, 4))
  await expectWholeAfterKill(disk, log)
})

test('records that replace truncated ones do not count as flushed or committed', async () => {
  const { disk, manager, log } = await shortenedLog()
  const other = await manager.create('u', 0)
  for (let index = 0; index < 5; index++) await produce(other, numbered(index * 4, 4))
  other.setHighWatermark(20)
  await other.flush()
  await manager.checkpoint()
  await log.truncateTo(10)
  for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint'])
    expect(disk.peek(`/logs/${name}`).toString(), name).toBe('0\n2\nt 0 10\nu 0 20\n')
  expect(disk.peek('/logs/log-start-offset-checkpoint').toString()).toBe('0\n1\nt 0 9\n')
})
