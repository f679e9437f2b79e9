/** Which writes of a log are made on the event loop. */
import { mkdtempSync, readFileSync, rmSync, statfsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { nodeHost } from '../../../src/host/node.ts'
import { NodeFile } from '../../../src/host/node-file.ts'
import { SyncWrites } from '../../../src/kafka/log/sync-writes.ts'
import { hostOn, openOn, produce, readAll } from './bench.ts'
import { hasSystemCalls } from '../../has-system-calls.ts'

afterEach(() => void vi.restoreAllMocks())

describe('stalls', () => {
  /** The share of a minute in which writes of this duration block the event loop, and how many were made there. */
  function blocked({ tookMs, size, everyMs }: { tookMs: number; size: number; everyMs: number }) {
    let [now, count] = [0, 0]
    const writes = new SyncWrites({ now: () => now, monotonic: () => now })
    for (; now < 60_000; now += everyMs) {
      const begun = writes.begin()
      if (begun === undefined) continue
      now += tookMs
      writes.ended(begun, size)
      count++
    }
    return { share: (count * tookMs) / now, count }
  }
  test('a disk that keeps up is always written at once, also with a hiccup now and then', () => {
    expect(blocked({ tookMs: 4, size: 8e6, everyMs: 1 }).count).toBe(12_000)
    expect(blocked({ tookMs: 15, size: 100, everyMs: 485 }).count).toBe(120)
  })
  test.each([5, 19, 200])('writes that stall for %d ms each take less than 2 %% of the time, and are tried again', (tookMs) => {
    const { share, count } = blocked({ tookMs, size: 500_000, everyMs: 1 })
    expect(share).toBeLessThan(0.02)
    expect(count).toBeGreaterThan(2)
  })
})

describe('large appends', () => {
  const isOnExt4 = hasSystemCalls && statfsSync(tmpdir()).type === 0xef53
  const large = (index: number) => [{ key: null, value: Buffer.alloc(400_000, index), timestamp: 1_700_000_000_000 }]
  async function opened() {
    const folder = mkdtempSync(join(tmpdir(), 'ottla-sync-writes-'))
    const { disk } = nodeHost()
    const host = hostOn(disk)
    const { manager } = await openOn(disk, {}, { logDirs: [folder], host })
    onTestFinished(async () => {
      await manager.close({})
      rmSync(folder, { recursive: true })
    })
    const [log, other] = [await manager.create('t', 0, {}), await manager.create('t', 1, {})]
    return { host, log, other, file: log.activeSegment.log.path, pooled: vi.spyOn(NodeFile.prototype, 'write') }
  }

  test.runIf(isOnExt4)('go into reserved blocks, which do not count as size and are freed when the segment is closed', async () => {
    const { log, file, pooled } = await opened()
    for (let index = 0; index < 19; index++) await produce(log, large(index))
    expect(pooled).not.toHaveBeenCalled()
    const spare = () => statSync(file).blocks * 512 - log.size
    expect(statSync(file).size).toBe(log.size)
    expect(spare()).toBeGreaterThan(100_000)
    expect(spare()).toBeLessThan(log.size / 4 + 20_000)
    const bytes = readFileSync(file)
    await log.roll()
    expect(spare()).toBeLessThan(20_000)
    expect(readFileSync(file).equals(bytes)).toBe(true)
    expect((await readAll(log)).map(({ value }) => value![399_999])).toEqual([...Array(19).keys()])
  })
  test('go through the thread pool where nothing can be reserved, and stay in order with small ones', async () => {
    const { log, pooled } = await opened()
    vi.spyOn(NodeFile.prototype, 'reserve').mockReturnValue(false)
    const first = produce(log, large(1))
    await Promise.resolve()
    await Promise.all([first, produce(log, [{ key: null, value: 'small', timestamp: 1_700_000_000_000 }])])
    expect(pooled).toHaveBeenCalledOnce()
    expect((await readAll(log)).map(({ value }) => value!.length)).toEqual([400_000, 5])
  })
  test('of all partitions go through the thread pool for a while after one has stalled', async () => {
    const { host, log, other, pooled } = await opened()
    const reserve = vi.spyOn(NodeFile.prototype, 'reserve').mockReturnValue(true)
    reserve.mockImplementationOnce(() => {
      host.pass(50)
      return true
    })
    await produce(log, large(1))
    await produce(other, large(2))
    expect(pooled).toHaveBeenCalledOnce()
    host.pass(5_000)
    await produce(other, large(3))
    expect(pooled).toHaveBeenCalledOnce()
  })
})
