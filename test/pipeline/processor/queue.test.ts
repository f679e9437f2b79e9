import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Event } from '../../../src/pipeline/processor/event/event.ts'
import { FieldReferences } from '../../../src/pipeline/processor/event/field-reference.ts'
import type { Deliver } from '../../../src/pipeline/processor/deliver.ts'
import { PersistedQueue, type PersistedQueueOptions } from '../../../src/pipeline/processor/queue/persisted-queue.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { hostOn } from '../../kafka/log/bench.ts'

const references = new FieldReferences()
const event = (n: number): Event => new Event(references, { n, '@metadata': { m: n } }, 0)
const turn = (): Promise<void> => new Promise((done) => setImmediate(done))
function queueOn(disk: SimulatedDisk, options: Partial<PersistedQueueOptions> = {}): PersistedQueue {
  const host = hostOn(disk)
  // Waiting must not block other work.
  const timers = { ...host.timers, sleep: async () => void (await turn()) }
  return new PersistedQueue({ host: { ...host, timers }, references, folder: '/data/queue/main', ...options })
}
const never: Deliver = () => new Promise(() => {})

test('after a power cut the queue returns the acknowledged events with the same ids, without the delivered ones', async () => {
  let total = 0
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.integer({ min: 1, max: 5 }), { minLength: 1, maxLength: 12 }),
      fc.integer({ min: 0, max: 60 }),
      fc.integer(),
      async (sizes, cutAfter, seed) => {
        const disk = new SimulatedDisk()
        const first = queueOn(disk, { pageBytesMax: 300 })
        const acknowledged: number[] = []
        const ids = new Map<number, string>()
        let count = 0
        await first.open()
        disk.powerCutAt = disk.changes + cutAfter
        first.run(async (events) => {
          for (const one of events) ids.set(one.get('n') as number, one.id!)
          // The output takes the first events only.
          if (events.some((one) => (one.get('n') as number) >= 6)) await never([])
        })
        for (const size of sizes) {
          const numbers = Array.from({ length: size }, () => count++)
          void first.put(numbers.map(event)).then(
            () => acknowledged.push(...numbers),
            () => {},
          )
          for (let turns = 0; turns < 3; turns++) await turn()
        }
        const after = disk.afterPowerCut({ seed, keep: 'some' })
        void first.close().catch(() => {})
        const second = queueOn(after, { pageBytesMax: 300 })
        const came = new Map<number, Event>()
        await second.open()
        second.run(async (events) => {
          for (const one of events) came.set(one.get('n') as number, one)
        })
        await second.drain(false)
        await second.close()
        total += acknowledged.length
        for (const n of acknowledged) expect(ids.has(n) || came.has(n)).toBe(true)
        for (const [n, one] of came) {
          expect(one.metadata).toEqual({ m: n })
          if (ids.has(n)) expect(one.id).toBe(ids.get(n))
        }
      },
    ),
    { numRuns: 30 },
  )
  expect(total).toBeGreaterThan(30)
})
test('numbers continue after a restart, so that two events never have the same id', async () => {
  const disk = new SimulatedDisk()
  const ids: string[] = []
  for (let start = 0; start < 3; start++) {
    const one = queueOn(disk)
    await one.open()
    one.run(async (events) => void ids.push(...events.map(({ id }) => id!)))
    await one.put([event(start), event(start)])
    await one.drain(false)
    await one.close()
  }
  expect(new Set(ids).size).toBe(6)
})
test('inputs wait while the queue or the disk is full', async () => {
  const disk = new SimulatedDisk()
  const queue = queueOn(disk, { bytesMax: 500 })
  await queue.open()
  let isDown = true
  queue.run(async () => {
    while (isDown) await turn()
  })
  let done = 0
  for (let n = 0; n < 20; n++) void queue.put([event(n)]).then(() => done++)
  for (let n = 20; n < 40; n++) {
    await turn()
    void queue.put([event(n)]).then(() => done++)
  }
  for (let turns = 0; turns < 50; turns++) await turn()
  expect(done).toBeGreaterThan(0)
  expect(done).toBeLessThan(40)
  disk.failure = ({ kind }) => (kind === 'write' ? 'ENOSPC' : undefined)
  isDown = false
  for (let turns = 0; turns < 50; turns++) await turn()
  disk.failure = () => undefined
  while (done < 40) await turn()
  await queue.drain(false)
  expect(queue.size).toBe(0)
  await queue.close()
})
test('a queue of a newer version is left unchanged', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/data/queue/main/queue.json', Buffer.from('{"version":2}'))
  await expect(queueOn(disk).open()).rejects.toThrow('has version 2; this program supports version 1')
})
