import { expect, test } from 'vitest'
import type { SimulatedDisk } from '../../src/simulation/disk.ts'
import { bulk, newDisk, seen, start, type Bench, type Seen } from './bench.ts'

interface Step {
  readonly request: [method: string, target: string, body?: unknown]
  /** The open slice of this index ends before the request. */
  readonly ends?: string
  /** A power cut may leave a part of it. */
  readonly isDivisible?: boolean
}
const change = (...request: Step['request']): Step => ({ request })
const write = (body: string, ends?: string): Step => ({ request: ['POST', '/_bulk?refresh=true', body], ends, isDivisible: true })
const at = { '@timestamp': 1 }

/** Every kind of file is created, replaced and removed. */
const steps: readonly Step[] = [
  change('PUT', '/_index_template/events', { index_patterns: ['events'], data_stream: {} }),
  change('PUT', '/logs-1', { aliases: { logs: {} } }),
  write(bulk(['index', 'logs', 'a', { n: 1 }], ['index', 'logs', 'b', { n: 2 }], ['index', 'logs', 'c', { n: 3 }])),
  write(bulk(['create', 'logs', 'd', { n: 4 }], ['create', 'events', 'a', at], ['create', 'other', 'a', { n: 5 }])),
  write(bulk(['index', 'logs', 'a', { n: 6, more: 1 }], ['delete', 'logs', 'b'], ['index', 'logs', 'e', { n: 7 }]), 'logs-1'),
  write(bulk(['index', 'logs', 'f', { n: 8 }], ['delete', 'logs', 'e']), 'logs-1'),
  write(bulk(['delete', 'logs', 'c'], ['delete', 'logs', 'd'])),
  write(bulk(['delete', 'other', 'a']), 'other'),
  { request: ['PUT', '/logs/_doc/g', { n: 9 }], ends: 'logs-1', isDivisible: true },
  change('PUT', '/logs-1/_settings', { refresh_interval: '5s' }),
  change('PUT', '/_cluster/settings', { persistent: { 'search.max_buckets': 9 } }),
  change('POST', '/logs/_rollover'),
  change('POST', '/events/_rollover'),
  change('POST', '/logs-1/_alias/old'),
  change('DELETE', '/.ds-events-000001'),
  change('POST', '/_aliases', { actions: [{ remove_index: { index: 'other' } }, { add: { index: 'logs-1', alias: 'other' } }] }),
  change('DELETE', '/logs-1'),
  change('PUT', '/logs-1'),
  change('DELETE', '/_data_stream/events'),
]

/** Returns the worst status of the request and its items. `answered` runs before the files that are made from logs are written. */
async function run({ node, call }: Bench, { request, ends }: Step, answered = (): void => {}): Promise<number> {
  if (ends) node.index(ends)!.documents.closeSlice()
  const { status, body } = await call(...request)
  answered()
  await node.indices.saved(false)
  return Math.max(status, ...(body.items ?? []).map((item: object) => Object.values(item)[0].status))
}
const cutsOf = (disk: SimulatedDisk): SimulatedDisk[] => [
  disk.afterPowerCut({ seed: 0, keep: 'synced' }),
  disk.afterPowerCut({ seed: disk.changes, keep: 'some' }),
]
const documentsOf = (state: Seen): Seen => Object.fromEntries(Object.entries(state).filter(([key]) => key.startsWith('doc')))

function expectBeforeOrAfter(found: Seen, before: Seen, after: Seen, { isDivisible }: Step, note: string): void {
  if (!isDivisible) return expect([before, after], note).toContainEqual(found)
  for (const key of Object.keys({ ...before, ...after, ...found }))
    expect([before[key], after[key]], `${note}: ${key}`).toContain(found[key])
}
/** The server continues with what it has found: merges change the places of documents, and the numbers of slices are used again. */
async function expectToContinue(bench: Bench, disk: SimulatedDisk, note: string): Promise<void> {
  for (const name of ['logs-1', 'other'].filter((one) => bench.node.index(one))) {
    expect(await run(bench, write(bulk(['index', name, 'y', { n: 0 }], ['index', name, 'z', { n: 0 }]))), note).toBe(201)
    bench.node.index(name)!.documents.closeSlice()
  }
  await bench.node.stop()
  expect(await seen(await start(cutsOf(disk)[0])), note).toEqual(await seen(bench))
}

/** Runs all steps, and restarts from what a power cut would leave before each change of the disk and at each response. */
async function cutEverywhere(disk: SimulatedDisk): Promise<number> {
  const bench = await start(disk)
  let count = 0
  for (const step of steps) {
    const before = await seen(bench)
    const cuts: { found: SimulatedDisk; isAnswered: boolean; note: string }[] = []
    let isAnswered = false
    let last = -1
    const cut = (operation: string): undefined => {
      const note = `${step.request[0]} ${step.request[1]}, power cut at ${operation} (${disk.changes})`
      for (const found of cutsOf(disk)) cuts.push({ found, isAnswered, note })
      last = disk.changes
    }
    disk.failure = ({ kind, path }) => (disk.changes > last ? cut(`${kind} ${path}`) : undefined)
    const status = await run(bench, step, () => {
      isAnswered = true
      cut('the response')
    })
    cut('the end')
    disk.failure = () => undefined
    expect(status).toBeLessThan(300)
    const after = await seen(bench)
    for (const { found, isAnswered, note } of cuts) {
      const next = await start(found)
      expectBeforeOrAfter(await seen(next), isAnswered ? after : before, after, step, note)
      expect(
        next.logged.filter((event) => !event.startsWith('folder has no index.json') || isAnswered),
        note,
      ).toEqual([])
      if (step.isDivisible) await expectToContinue(next, found, note)
    }
    count += cuts.length
  }
  return count
}

test('after a power cut at any moment, all that was acknowledged is there, and a change of definitions is whole or missing', async () => {
  expect(await cutEverywhere(newDisk())).toBeGreaterThan(500)
}, 120_000)

test.each([
  ['a log', /\.log$/],
  ['a segment file', /\.segment/],
  ['a file of deletions', /\.deleted/],
  ['index.json', /index\.json/],
  ['cluster.json', /cluster\.json/],
  ['commit.json', /commit\.json/],
  ['the folder of an index', /indices\/[^/]+$/],
  ['the folder of all indices', /indices$/],
  ['the data folder', /search$/],
  ['the folder above it', /^\/data$/],
])('planted: without the sync of %s, a power cut is noticed', { timeout: 120_000 }, async (_, unsynced) => {
  const disk = newDisk()
  const [openSync, syncDirectory] = [disk.openSync.bind(disk), disk.syncDirectory.bind(disk)]
  disk.openSync = (path, mode) => Object.assign(openSync(path, mode), unsynced.test(path) && { sync: async () => {} })
  disk.syncDirectory = async (path) => (unsynced.test(path) ? undefined : syncDirectory(path))
  await expect(cutEverywhere(disk)).rejects.toThrow(/power cut at|is damaged|JSON/)
})

interface Trial {
  readonly step: Step
  readonly bench: Bench
  readonly disk: SimulatedDisk
  readonly status: number
  readonly before: Seen
  readonly after: Seen
  readonly note: string
}
/** Runs each step once for each of its operations. `fails` decides about that one and all later ones, which it receives with a count. */
async function failEverywhere(
  fails: (kind: string, count: number) => string | undefined,
  check: (trial: Trial) => Promise<void>,
): Promise<void> {
  const whole = newDisk()
  const reference = await start(whole)
  for (const step of steps) {
    const [base, before] = [whole.afterKill(), await seen(reference)]
    await run(reference, step)
    const after = await seen(reference)
    for (let first = 0, hasFailed = true; hasFailed; first++) {
      const disk = base.afterKill()
      const bench = await start(disk)
      const from = disk.changes + first
      let count = 0
      let where = 'nothing'
      hasFailed = false
      disk.failure = ({ kind, path }) => {
        const code = disk.changes > from ? fails(kind, count) : undefined
        if (code !== undefined && count++ === 0) where = `${kind} ${path}`
        hasFailed ||= code !== undefined
        return code
      }
      const status = await run(bench, step)
      await check({ step, bench, disk, status, before, after, note: `${step.request[0]} ${step.request[1]} fails at ${where} (${first})` })
    }
  }
}

const needsRoom = /^(?:write|create|makeDirectory)$/
test.each<[string, (kind: string, count: number) => string | undefined, number[]]>([
  ['the disk is full', (kind) => (needsRoom.test(kind) ? 'ENOSPC' : undefined), [429]],
  ['one operation fails', (_, count) => (count === 0 ? 'EIO' : undefined), [500, 503]],
])(
  'when %s at any moment, a refused request leaves nothing, and the server continues',
  { timeout: 120_000 },
  async (_, fails, refusals) => {
    await failEverywhere(fails, async ({ step, bench, disk, status, before, after, note }) => {
      const found = await seen(bench)
      if (step.request[0] === 'DELETE' && refusals.includes(429)) expect(status, note).toBe(200)
      if (status >= 300) expect(refusals, note).toContain(status)
      const isRefused = status === 429 || status === 503
      if (!isRefused) expect(found, note).toEqual(after)
      else if (step.isDivisible) expect(documentsOf(found), note).toEqual(documentsOf(before))
      else expect(found, note).toEqual(before)

      // 500 says that a power cut may undo the change. The disk of the next start is as full as this one.
      for (const copy of status === 500 ? [disk.afterKill()] : [disk.afterKill(), cutsOf(disk)[0]]) {
        if (refusals.includes(429)) copy.failure = ({ kind }) => fails(kind, 0)
        const next = await seen(await start(copy))
        expect(isRefused && step.isDivisible ? documentsOf(next) : next, note).toEqual(
          isRefused && step.isDivisible ? documentsOf(found) : found,
        )
      }
      disk.failure = () => undefined
      if (isRefused) expect(await run(bench, step), note).toBeLessThan(300)
      expect(await seen(bench), note).toEqual(after)
      if (status === 500) await bench.call('PUT', '/_cluster/settings', { transient: {} })
      await expectToContinue(bench, disk, note)
    })
  },
)

test('after a kill at any moment, what the next process shows is on the device', async () => {
  await failEverywhere(
    () => 'EIO',
    async ({ step, disk, before, after, note }) => {
      disk.failure = () => undefined
      const next = await start(disk)
      const found = await seen(next)
      expectBeforeOrAfter(found, before, after, step, note)
      expect(await seen(await start(cutsOf(disk)[0])), note).toEqual(found)
    },
  )
}, 120_000)

test('with asynchronous durability, a log is on the device before the next one begins, and the rest after maintenance', async () => {
  const disk = newDisk()
  const bench = await start(disk)
  const afterCut = async (): Promise<string[]> => Object.keys(documentsOf(await seen(await start(cutsOf(disk)[0]))))
  await bench.call('PUT', '/logs', { settings: { 'translog.durability': 'async' } })
  await bench.call('PUT', '/logs/_doc/a', { n: 1 })
  expect(await afterCut()).toEqual([])
  bench.node.index('logs')!.documents.closeSlice()
  await bench.call('PUT', '/logs/_doc/b', { n: 1 })
  expect(await afterCut()).toContain('doc logs a')
  await bench.call('PUT', '/logs/_doc/c', { n: 1 })
  await bench.node.maintain()
  expect(await afterCut()).toHaveLength(3)
})
