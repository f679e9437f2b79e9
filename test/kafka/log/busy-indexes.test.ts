/** A log with several appends in each write keeps its newest index entries in memory. */
import { expect, test } from 'vitest'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { numbered, openOn, produce } from './bench.ts'

const config = { indexIntervalBytes: 200, segmentBytes: 30_000, retentionMs: -1 }
const count = 500

async function written(together: number) {
  const disk = new SimulatedDisk()
  const { manager } = await openOn(disk, config)
  const log = await manager.create('t', 0)
  for (let from = 0; from < count; from += together)
    await Promise.all(Array.from({ length: together }, (_, index) => produce(log, numbered(from + index, 1))))
  return { disk, manager, log }
}
async function indexesOn(disk: SimulatedDisk): Promise<string[]> {
  const names = (await disk.list('/logs/t-0')).filter((name) => name.endsWith('index'))
  return names.map((name) => `${name} ${disk.readFileSync(`/logs/t-0/${name}`).toString('hex')}`)
}

test('its files are those of a quiet log after a stop, and after a flush and a kill', async () => {
  const [quiet, busy] = [await written(1), await written(10)]
  expect(await indexesOn(busy.disk)).not.toEqual(await indexesOn(quiet.disk))
  await busy.log.flush()
  const killed = busy.disk.afterKill()
  const recovered = await openOn(killed, config)
  for (const { manager } of [quiet, busy, recovered]) await manager.close({})
  const expected = await indexesOn(quiet.disk)
  expect(expected).toHaveLength(4)
  expect(await indexesOn(busy.disk)).toEqual(expected)
  expect(await indexesOn(killed)).toEqual(expected)
})
