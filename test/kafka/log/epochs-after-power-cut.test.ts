/**
 * After a power failure, the beginning of each leader epoch is known, although new leaders do not wait until the file with it is flushed.
 */
import { expect, test } from 'vitest'
import { encodeBatch } from '../../../src/kafka/records/encode.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { append, hostOn, numbered, openOn, readAll } from './bench.ts'

test('after a power cut at any moment, the remaining records have the epochs in which they were written', async () => {
  /**
   * Leaders follow each other quickly. The last of ten writes two segments, which are flushed and included in the checkpoint of recovery
   * points.
   */
  async function work(disk: SimulatedDisk): Promise<void> {
    const { manager } = await openOn(disk, { segmentBytes: 120 }, { host: hostOn(disk) })
    const log = await manager.create('t', 0, { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' })
    for (let round = 0; round < 3; round++) {
      for (let epoch = round * 10; epoch < (round + 1) * 10; epoch++) log.assignLeaderEpoch(epoch)
      for (const from of [round * 6, round * 6 + 3]) await append(log, encodeBatch(numbered(from, 3)), { leaderEpoch: round * 10 + 9 })
      await log.flush()
      await manager.checkpoint()
    }
  }
  const whole = new SimulatedDisk()
  await work(whole)
  for (let cut = 1; cut <= whole.changes; cut++) {
    const disk = new SimulatedDisk()
    disk.powerCutAt = cut
    await work(disk).catch((error: unknown) => {
      if (!disk.isOff) throw error
    })
    for (const keep of ['synced', 'some'] as const) {
      const { manager } = await openOn(disk.afterPowerCut({ seed: cut, keep }))
      const log = manager.get('t', 0)
      if (!log) continue
      for (const { offset } of await readAll(log))
        expect(log.epochOf(offset), `the record at ${offset}, power cut at change ${cut}, ${keep}`).toBe(Math.floor(offset / 6) * 10 + 9)
      await manager.close()
    }
  }
})

test('records that are back after a crash, because their deletion was not in the checkpoint yet, have their epochs again', async () => {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, { segmentBytes: 300 })
  const log = await manager.create('t', 0)
  for (let batch = 0; batch < 8; batch++) await append(log, encodeBatch(numbered(batch * 3, 3)), { leaderEpoch: batch >> 1 })
  await log.flush()
  log.setHighWatermark(24)
  await manager.checkpoint()
  await log.deleteRecords(8)
  await log.saved
  const again = (await openOn(disk.afterPowerCut({ seed: 1, keep: 'synced' }))).manager.get('t', 0)!
  const offsets = (await readAll(again)).map(({ offset }) => offset)
  expect(offsets).toHaveLength(24)
  expect(offsets.map((offset) => again.epochOf(offset))).toEqual(offsets.map((offset) => Math.floor(offset / 6)))
})
