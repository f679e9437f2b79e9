import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { SimulatedDisk } from '../../src/simulation/disk.ts'
import { MachineDisk } from '../../src/simulation/machine-disk.ts'
import { World } from '../../src/simulation/world.ts'
import { bulk, folder, newDisk, seen, start, type Bench } from './bench.ts'

const gigabyte = 1024 ** 3
const marks = 'cluster.routing.allocation.disk'
const text = 'tea '.repeat(25)
const lines = (index: string, from: number, count: number): string =>
  bulk(...Array.from({ length: count }, (_, at): [string, string, string, unknown] => ['create', index, String(from + at), { text }]))
const countOf = async ({ call }: Bench, index: string): Promise<number> => {
  await call('POST', `/${index}/_refresh`)
  return (await call('POST', `/${index}/_count`, {})).body.count
}
const statusOf = async ({ call }: Bench): Promise<number> => (await call('POST', '/logs/_doc', { n: 1 })).status

test.each([true, false])(
  'bulks fill the disk, with a watermark: %s; reading and deleting work, and writes resume',
  async (hasWatermark) => {
    const disk = Object.assign(newDisk(), { capacity: 200_000 })
    let bench = await start(disk)
    await bench.call('PUT', '/_cluster/settings', { persistent: { [`${marks}.threshold_enabled`]: hasWatermark } })
    await bench.call('POST', '/_bulk', lines('old', 0, 300))
    let count = 0
    let body
    while (!({ body } = await bench.call('POST', '/_bulk', lines('logs', count, 50))).body.errors) count += 50
    expect(body.items.at(-1).create).toMatchObject({
      status: 429,
      error: {
        type: 'cluster_block_exception',
        reason:
          'index [logs] blocked by: [TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has read-only-allow-delete block];',
      },
    })
    expect((await bench.call('GET', '/logs/_settings')).body.logs.settings.index.blocks).toEqual({ read_only_allow_delete: 'true' })
    if (hasWatermark) expect(disk.freeBytes).toBeGreaterThan(9_000)
    // Another program takes the rest.
    disk.capacity = disk.usedBytes
    for (const isRestarted of [false, true]) {
      if (isRestarted) bench = await start(disk)
      expect([await countOf(bench, 'logs'), await countOf(bench, 'old')]).toEqual([count, 300])
      expect([await statusOf(bench), (await bench.call('POST', '/new/_doc', {})).status]).toEqual([429, 429])
      expect((await bench.call('GET', '/new')).status).toBe(404)
    }
    expect((await bench.call('DELETE', '/old')).status).toBe(200)
    expect((await bench.call('POST', '/_bulk', lines('logs', count, 50))).body.errors).toBe(false)
    expect((await bench.call('GET', '/logs/_settings')).body.logs.settings.index.blocks).toBeUndefined()
    expect(await countOf(await start(disk), 'logs')).toBe(count + 50)
  },
)

test.each<[string, Record<string, unknown>, number, number, number]>([
  ['a large disk that is 96 % full', {}, 500, 20, 201],
  ['less than a gigabyte', {}, 500, 0.9, 429],
  ['a small disk that is 94 % full', {}, 10, 0.6, 201],
  ['a small disk that is 96 % full', {}, 10, 0.4, 429],
  ['a watermark that is set has no headroom', { 'watermark.flood_stage': '95%' }, 500, 20, 429],
  ['unless that is set, too', { 'watermark.flood_stage': 0.95, 'watermark.flood_stage.max_headroom': '10gb' }, 500, 20, 201],
  ['a size', { 'watermark.flood_stage': '30gb' }, 500, 20, 429],
  ['no threshold', { threshold_enabled: false }, 500, 0.1, 201],
])('the watermark: %s', async (_, settings, total, usable, status) => {
  const disk = newDisk()
  disk.space = async () => ({ total: total * gigabyte, usable: usable * gigabyte })
  const bench = await start(disk)
  await bench.call('PUT', '/_cluster/settings', { transient: { [marks]: settings } })
  expect(await statusOf(bench)).toBe(status)
})

test('writes resume below the high watermark, or at once with a new watermark, which needs no disk space', async () => {
  const disk = newDisk()
  const bench = await start(disk)
  const statuses = []
  for (const usable of [7, 4, 7, 11, 4]) {
    disk.space = async () => ({ total: gigabyte, usable: (usable / 100) * gigabyte })
    statuses.push(await statusOf(bench))
  }
  expect(statuses).toEqual([201, 429, 429, 201, 429])
  expect(bench.logged.map((event) => event.split(';')[0])).toEqual([
    'flood-stage watermark exceeded',
    'the disk has room again',
    'flood-stage watermark exceeded',
  ])
  const set = (value: string) => bench.call('PUT', '/_cluster/settings', { transient: { [`${marks}.watermark.flood_stage`]: value } })
  for (const value of ['95', '101%', 'soon']) expect((await set(value)).body.error.reason).toContain(`with value [${value}]`)
  const { changes } = disk
  expect([(await set('99%')).status, disk.changes]).toEqual([200, changes])
  expect(await statusOf(bench)).toBe(201)
})

test('an index whose segment files do not fit is searchable, also after a restart, and takes documents until two are missing', async () => {
  const disk = newDisk()
  let bench = await start(disk)
  await bench.call('POST', '/_bulk', lines('logs', 0, 100))
  disk.failure = ({ kind, path }) => (kind === 'write' && path.includes('.segment') ? 'EDQUOT' : undefined)
  bench.node.index('logs')!.documents.closeSlice()
  expect(await statusOf(bench)).toBe(201)
  for (const isRestarted of [false, true]) {
    if (isRestarted) bench = await start(disk)
    bench.node.index('logs')!.documents.closeSlice()
    expect([await countOf(bench, 'logs'), await statusOf(bench)]).toEqual([101, 429])
    expect(disk.files().filter((path) => path.includes('.segment'))).toEqual([])
  }
  disk.failure = () => undefined
  expect([await statusOf(bench), await countOf(bench, 'logs')]).toEqual([201, 102])
})

test('an index that cannot be read keeps its name, is red, and returns by itself', async () => {
  const disk = newDisk()
  await (await start(disk)).call('POST', '/_bulk', lines('logs', 0, 3) + lines('other', 0, 2))
  const [log] = disk.files().filter((path) => path.endsWith('.log') && disk.peek(path.replace(/\d+\.log/, 'index.json')).includes('"logs"'))
  disk.failure = ({ path }) => (path === log ? 'EACCES' : undefined)
  let nowMs = 1e12
  const bench = await start(disk, { clock: { now: () => nowMs, monotonic: () => nowMs } })
  const status = async (method: string, target: string): Promise<number> => (await bench.call(method, target)).status
  expect([await statusOf(bench), await status('PUT', '/logs'), await status('GET', '/logs/_doc/1')]).toEqual([503, 400, 503])
  expect([await status('GET', '/logs/_search'), await status('GET', '/logs/_count')]).toEqual([503, 503])
  expect((await bench.call('GET', '/_search')).body).toMatchObject({ _shards: { failed: 1 }, hits: { total: { value: 2 } } })
  expect((await bench.call('GET', '/_cluster/health')).body.status).toBe('red')
  disk.failure = () => undefined
  nowMs += 5_000
  await bench.node.maintain()
  expect(await countOf(bench, 'logs')).toBe(3)
})

test.each([1, 2, 3, 4, 5, 6])(
  'while writers overlap and the disk fails, a document exists exactly if it was acknowledged: seed %i',
  async (seed) => {
    const world = new World({ seed })
    const disk = newDisk()
    const outcomes = new Map<string, number>()
    const work = async (): Promise<Bench> => {
      const bench = await start(new MachineDisk(world, { isAlive: true, pausedUntil: 0 }, disk, { syncMsMax: 3 }), {
        timers: { endOfTurn: (then) => void world.schedule(1, then) },
      })
      disk.failure = ({ kind }) => (kind === 'write' && world.random.chance(0.06) ? 'ENOSPC' : undefined)
      const writer = async (size: number, rounds: number): Promise<void> => {
        for (let round = 0; round < rounds; round++) {
          const index = `logs-${world.random.below(3)}`
          if (world.random.chance(0.1)) bench.node.index(index)?.documents.closeSlice()
          // Writers meet at the same ids. A shipper takes a conflict for success.
          const { body } = await bench.call('POST', '/_bulk', lines(index, size === 1 ? world.random.below(20) : round * 600, size))
          for (const { create } of body.items) if (create.status !== 429) outcomes.set(`doc ${index} ${create._id}`, create.status)
          if (size === 1 && body.items[0].create.status === 409)
            expect(bench.node.index(index)!.documents.get(body.items[0].create._id)).toBeDefined()
        }
      }
      const administrator = async (): Promise<void> => {
        for (let round = 0; round < 10; round++)
          if ((await bench.call('PUT', '/brief')).status === 200) expect((await bench.call('DELETE', '/brief')).status).toBe(200)
      }
      await Promise.all([writer(1, 40), writer(1, 40), writer(1, 40), writer(1100, 4), administrator()])
      return bench
    }
    const bench = await world.runUntil(work(), 1e6)
    expect(bench.logged.join()).toContain('taken back')
    const restarted = await start(disk.afterPowerCut({ seed, keep: 'some' }))
    for (const one of [bench, restarted]) {
      const found = Object.keys(await seen(one)).filter((key) => key.startsWith('doc'))
      expect(found.toSorted()).toEqual([...outcomes.keys()].toSorted())
    }
  },
)

/** The files are in base64, by path. */
function diskWith(fixture: string): SimulatedDisk {
  const disk = newDisk()
  const files = JSON.parse(readFileSync(new URL(`recorded/${fixture}`, import.meta.url), 'utf8')) as Record<string, string>
  for (const [path, content] of Object.entries(files)) disk.plant(`${folder}/${path}`, Buffer.from(content, 'base64'))
  return disk
}

test.each([true, false])('a folder of release 0.1.0 with two indices of one name shows both; the disk has space: %s', async (hasRoom) => {
  const disk = diskWith('same-names.json')
  if (!hasRoom) disk.capacity = disk.usedBytes
  for (let run = 0; run < 2; run++) {
    const bench = await start(disk)
    const { hits } = (await bench.call('GET', '/logs*/_search?sort=n')).body.hits
    expect(hits.map(({ _index, _source }: any) => [_index, _source.n])).toEqual([
      ['logs-recovered-1', 1],
      ['logs', 2],
    ])
    expect([await countOf(bench, 'all'), await countOf(bench, 'events')]).toEqual([2, 2])
    expect(bench.logged.some((event) => event.startsWith('two indices had one name'))).toBe(run === 0 || !hasRoom)
  }
  disk.capacity = Infinity
  const { call } = await start(disk)
  expect((await call('POST', '/all/_doc', { n: 3 })).body._index).toBe('logs')
  expect((await call('POST', '/events/_doc', { '@timestamp': 3 })).body._index).toBe('.ds-events-000001')
})

test('commit.json of format 1 is completed, and a newer one is refused', async () => {
  const disk = newDisk()
  const { call, node } = await start(disk)
  await call('PUT', '/gone')
  const plant = (name: string, content: string): void => disk.plant(`${folder}/${name}`, Buffer.from(content))
  plant('cluster.json.next', disk.peek(`${folder}/cluster.json`).toString().replace(node.clusterUuid, 'next'))
  const list = `"replaced":["cluster.json"],"removed":["indices/${node.index('gone')!.uuid}/index.json"]`
  plant('commit.json', `{"version":2,${list}}`)
  await expect(start(disk)).rejects.toThrow('commit.json has format 2, this release reads 1')
  plant('commit.json', `{"version":1,${list}}`)
  expect((await start(disk)).node).toMatchObject({ clusterUuid: 'next', indices: { byName: new Map() } })
  expect(disk.files()).toEqual(['/data/other', `${folder}/cluster.json`])
})

test('cluster_uuid differs between folders, and stays in one, also if release 0.1.0 left no cluster.json', async () => {
  const old = diskWith('same-names.json')
  await old.remove(`${folder}/cluster.json`)
  const uuids = []
  for (const disk of [newDisk(), newDisk(), old]) {
    const uuidOf = async (one: SimulatedDisk): Promise<string> => (await (await start(one)).call('GET', '/')).body.cluster_uuid
    uuids.push(await uuidOf(disk))
    expect(await uuidOf(disk.afterPowerCut({ seed: 0, keep: 'synced' }))).toBe(uuids.at(-1))
  }
  expect(new Set(uuids).size).toBe(3)
})
