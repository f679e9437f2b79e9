/** Positions survive a power cut and a full disk, and those of the first release open. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { ReservedFile } from '../../../src/pipeline/tailing/reserved-file.ts'
import { inputOf, shipped } from '../shipper/bench.ts'
import { log, Scene } from './scene.ts'

test('a power cut at any step leaves the last saved text or the next one, also on a full disk', async () => {
  const isFullAt = [false, true, true, true, false, true]
  for (let cutAt = 0, isCut = true; isCut; cutAt++) {
    const disk = new SimulatedDisk()
    const file = new ReservedFile(disk, '/positions')
    await file.write('text 0')
    disk.powerCutAt = disk.changes + cutAt
    let saved = 0
    for (const isFull of isFullAt) {
      disk.failure = ({ kind, path }) => (isFull && kind === 'write' && path.endsWith('.tmp') ? 'ENOSPC' : undefined)
      const isSaved = await file.write(`text ${saved + 1}`).then(
        () => true,
        () => false,
      )
      if (isSaved) saved++
    }
    isCut = disk.isOff
    if (!isCut) expect(saved).toBe(isFullAt.length)
    for (let seed = 0; seed < 8; seed++) {
      const after = disk.afterPowerCut({ seed, keep: seed === 0 ? 'synced' : 'some' })
      expect([`text ${saved}`, `text ${saved + 1}`]).toContain(await new ReservedFile(after, '/positions').read())
    }
  }
})

const sum = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 32)
/** A state as it was stored before sizes and times were added, with a head of at most 1,024 bytes. */
const oldState = (path: string, id: string, sent: string) => ({
  input: 'app',
  path,
  id,
  since: 1_600_000_000_000,
  offset: sent.length,
  headSize: Math.min(sent.length, 1024),
  head: sum(sent.slice(0, 1024)),
  tail: sum(sent.slice(-1024)),
})
const rounded = (id: string): string => id.split(':').map(Number).join(':')

test.each([
  ['filestream', 100n, 'kept'],
  ['filestream', 100n, 'renamed'],
  ['filestream', 100n, 'copied'],
  ['filestream', 2n ** 63n, 'kept'],
  ['logstash', 100n, 'kept'],
  ['logstash', 100n, 'renamed'],
  ['logstash', 100n, 'copied'],
  ['logstash', 2n ** 63n, 'kept'],
] as const)('%s continues at an old position with the same ids: inode %s, file %s', async (program, firstInode, how) => {
  const scene = new Scene(program)
  scene.disk.firstInode = firstInode
  let id = ''
  await scene.play(async () => {
    // With a large inode, the rounded id is that of this file, too.
    scene.append('/logs/another.log', 'line 998 \n'.repeat(400))
    const sent = scene.lines(40)
    scene.append(log, sent + scene.lines(3))
    id = rounded(scene.disk.factsSync(log)!.id)
    await scene.disk.makeDirectory('/data')
    scene.append('/data/registry.json', JSON.stringify({ version: 1, files: [oldState(log, id, sent)] }))
    scene.append('/data/sincedb', `${id.split(':')[1]} 8 1 ${sent.length} 1700000000.000000042 ${log}\n`)
    if (how === 'renamed') await scene.rename()
    if (how === 'copied') await scene.copyTruncate()
    await scene.start('/logs/*.log*', program === 'logstash' ? 'sincedb_path => "/data/sincedb"' : '')
    await scene.pass(5_000)
  })
  expect(scene.numbers).toEqual([40, 41, 42, ...Array<number>(400).fill(998)])
  const place = program === 'logstash' ? `web-${id.split(':')[1]}.000000042-` : `${id} 1600000000000 `
  expect(scene.accepted.find(({ text }) => text.startsWith('line 40 '))!.id).toContain(place)
  expect(scene.warnings).toEqual([])
})

test.each(['removed', 'edited'])('a sincedb that is %s counts, and not the checksums next to it', async (how) => {
  const scene = new Scene('logstash')
  await scene.play(async () => {
    scene.write(3)
    for (let round = 0; round < 2; round++) {
      await scene.start(log, 'sincedb_path => "/sincedb"')
      await scene.pass(3_000).then(() => scene.stop())
      const text = String(scene.disk.peek('/sincedb'))
      await scene.disk.remove('/sincedb')
      if (how === 'edited') scene.append('/sincedb', text.replace(/^(\d+ \d+ \d+) \d+/, '$1 0'))
    }
  })
  expect(scene.numbers).toEqual([0, 0, 1, 1, 2, 2])
})

test('each input has positions of its own, and a renamed input keeps them', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from('one\n'))
  const second = (id: string): string => `- {type: filestream, id: ${id}, paths: [/in.log], tags: [second]}\n`
  expect(await shipped(disk, inputOf('') + second('h'))).toMatchObject([{ message: 'one' }, { message: 'one', tags: ['second'] }])
  const file = await disk.open('/in.log', 'write')
  await file.write([Buffer.from('two\n')], 4)
  expect(await shipped(disk, inputOf(''))).toMatchObject([{ message: 'two' }])
  expect(await shipped(disk, `filebeat.inputs:\n${second('h')}`)).toMatchObject([{ message: 'two', tags: ['second'] }])
  expect(await shipped(disk, `filebeat.inputs:\n${second('renamed')}`)).toEqual([])
})
