/** Every kind of rotation, for both inputs of `filebeat` and for the input `file` of `logstash`. */
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { log, Scene } from './scene.ts'

const patterns = [log, `${log}*`]
const banner = `# ${'the same beginning '.repeat(80)}\n`

// The input `log` differs from `filestream` only in when it closes files.
describe.each(['filestream', 'logstash'] as const)('%s', (program) => {
  const isLogstash = program === 'logstash'
  /** After the script, each line must have arrived once, without a warning. */
  async function expectEachOnce(script: (scene: Scene) => Promise<void>): Promise<void> {
    const scene = await played(script)
    expect(scene.numbers).toEqual(scene.written)
    expect(new Set(scene.accepted.map(({ id }) => id)).size).toBe(scene.accepted.length)
    expect(scene.warnings).toEqual([])
  }
  async function played(script: (scene: Scene) => Promise<void>): Promise<Scene> {
    const scene = new Scene(program)
    await scene.play(async () => {
      await script(scene)
      await scene.pass(isLogstash ? 20_000 : 7_000)
      await scene.stop()
    })
    return scene
  }
  const begun = async (scene: Scene, pattern: string, count = 30, settings = ''): Promise<void> => {
    scene.write(count)
    await scene.start(pattern, settings)
    await scene.pass(2_000)
  }

  describe.each(patterns)('with the pattern %s', (pattern) => {
    test('a writer keeps the renamed file, also across a restart', () =>
      expectEachOnce(async (scene) => {
        await begun(scene, pattern, 3)
        await scene.rename()
        for (const pauseMs of [1_000, 1_000, 10_000, 'restart', 1_000] as const) {
          if (pauseMs === 'restart') await scene.stop().then(() => scene.start(pattern))
          else await scene.pass(pauseMs)
          scene.write(1)
        }
        scene.reopen()
        scene.write(2)
      }))
    test('an empty file is renamed before its writer begins', () =>
      expectEachOnce(async (scene) => {
        await begun(scene, pattern, 0)
        await scene.rename()
        await scene.pass(5_000)
        scene.write(3)
      }))
    test.each([3, 300])('copytruncate of %i lines and more, while the writer goes on and the copy is half written', (count) =>
      expectEachOnce(async (scene) => {
        await begun(scene, pattern, count)
        for (let round = 0; round < 3; round++) {
          const rotating = scene.copyTruncate(400)
          for (let step = 0; step < 30; step++) await scene.pass(70).then(() => scene.write(count / 3))
          await rotating
        }
      }),
    )
    test.each([2, 20, 200])('lines that were read between the copy and the truncation do not make a copy of %i lines a new file', (count) =>
      expectEachOnce(async (scene) => {
        await begun(scene, pattern, count)
        await scene.copyTruncate(0, async () => {
          scene.write(10)
          await scene.pass(count === 2 ? 1_500 : 8_000)
        })
        scene.write(5)
        await scene.pass(3_000)
        await scene.stop().then(() => scene.start(pattern))
        await scene.pass(3_000).then(() => scene.stop())
        await scene.compress(`${log}.1`)
        await scene.start(pattern)
      }),
    )
    test.each(['runs', 'is stopped', 'is killed', 'is blocked'])('several rotations of each kind while the program %s', (how) =>
      expectEachOnce(async (scene) => {
        scene.banner = banner
        await begun(scene, pattern)
        if (how === 'is stopped') await scene.stop()
        if (how === 'is killed') scene.kill()
        scene.isBlocked = how === 'is blocked'
        for (let round = 0; round < 6; round++) {
          scene.write(round % 2 === 0 ? 40 : 4)
          if (round % 3 === 0) await scene.copyTruncate()
          else await scene.rename().then(() => scene.reopen())
          if (round % 2 === 0) await scene.compress(`${log}.1`)
        }
        scene.write(5)
        await scene.pass(3_000)
        scene.isBlocked = false
        if (how === 'is stopped' || how === 'is killed') await scene.start(pattern)
      }),
    )
    test('files that come and go while the output is blocked are kept open', () =>
      expectEachOnce(async (scene) => {
        scene.lineSize = 20_000
        await begun(scene, pattern, 1)
        scene.isBlocked = true
        for (let round = 0; round < 4; round++) {
          scene.write(round === 0 ? 300 : 3)
          await scene.pass(20_000)
          await scene.disk.remove(log)
          scene.reopen()
        }
        scene.isBlocked = false
      }))
    test('a rotated file is compressed slowly, long after it was read', () =>
      expectEachOnce(async (scene) => {
        await begun(scene, pattern)
        await scene.rename().then(() => scene.reopen())
        await scene.pass(20_000)
        await scene.compress(`${log}.1`, 2_000)
        await scene.rename().then(() => scene.reopen())
        await scene.pass(70_000)
        await scene.stop().then(() => scene.start(pattern))
      }))
  })

  test('a renamed file is read until it is idle for five minutes', () =>
    expectEachOnce(async (scene) => {
      await begun(scene, log, 3, isLogstash ? '' : 'close_inactive: 5m')
      await scene.rename()
      await scene.pass(290_000)
      scene.write(1)
      await scene.pass(290_000)
      scene.append(log, scene.lines(1))
      await scene.pass(2_000)
      expect(scene.disk.openCount).toBe(2)
      await scene.pass(15_000)
      expect(scene.disk.openCount).toBe(1)
    }))
  test('a writer keeps a removed file', () =>
    expectEachOnce(async (scene) => {
      await begun(scene, log)
      await scene.disk.remove(log)
      for (let step = 0; step < 10; step++) await scene.pass(1_000).then(() => scene.write(1))
    }))
  test('a closed file is written and rotated between two scans', () =>
    expectEachOnce(async (scene) => {
      await begun(scene, log, 30, isLogstash ? 'close_older => 1' : 'close_inactive: 1s')
      await scene.pass(3_000)
      expect(scene.disk.openCount).toBe(0)
      scene.write(5)
      await scene.rename()
    }))
  test.each([5, 30, 90])('a file is truncated, and has %i lines behind the same beginning at the next look', (count) =>
    expectEachOnce(async (scene) => {
      scene.banner = banner.repeat(4)
      await begun(scene, log)
      scene.truncate()
      scene.write(count)
    }),
  )
  test('a new file with the inode of a removed one is read from its beginning', async () => {
    const scene = await played(async (one) => {
      one.banner = banner
      await begun(one, log)
      await one.stop()
      const { id } = one.disk.factsSync(log)!
      await one.disk.remove(log)
      one.reopen()
      expect(one.disk.factsSync(log)!.id).toBe(id)
      one.write(60)
      await one.start(log)
    })
    expect(scene.numbers).toEqual(scene.written)
  })
  test('a writer that does not append leaves a hole after the truncation', () =>
    expectEachOnce(async (scene) => {
      await begun(scene, log)
      const { size } = scene.disk.factsSync(log)!
      await scene.copyTruncate()
      scene.append(log, '\0'.repeat(size) + scene.lines(3))
    }))
  test('files that were rotated before the first start are not read', () =>
    expectEachOnce(async (scene) => {
      scene.append(`${log}.2.gz`, gzipSync('line 998 \n'))
      scene.append(`${log}.1`, 'line 999 \n')
      await begun(scene, log)
      await scene.rename()
    }))
  test('to begin at the end skips nothing that was written while the program was stopped', () =>
    expectEachOnce(async (scene) => {
      const settings = isLogstash ? 'start_position => end' : 'tail_files: true'
      scene.append(log, 'line 999 \n')
      await begun(scene, log, 0, settings)
      scene.write(3)
      await scene.stop()
      await scene.rename().then(() => scene.reopen())
      scene.write(3)
      await scene.start(log, settings)
    }))
  test.each([3, 30])('two logs with the same %i lines are both read', async (count) => {
    const scene = await played(async (one) => {
      const text = one.lines(count)
      for (const name of ['worker', 'worker-2']) one.append(`/logs/${name}.log`, text)
      await one.start('/logs/*.log')
    })
    expect(scene.numbers).toEqual(scene.written.flatMap((number) => [number, number]))
  })
  test('files whose inodes differ only beyond 53 bits are separate files', () =>
    expectEachOnce(async (scene) => {
      scene.disk.firstInode = 2n ** 63n
      for (let round = 0; round < 2; round++) {
        for (let number = 0; number < 5; number++) scene.append(`/logs/${'abcde'[number]}.log`, scene.lines(2))
        await scene.stop().then(() => scene.start('/logs/*.log'))
        await scene.pass(3_000)
      }
    }))
  test('an archive that cannot be read is named, and not sent as lines', async () => {
    const scene = await played(async (one) => {
      one.append(`${log}.1.xz`, Buffer.from('fd377a585a000a0a', 'hex'))
      await one.start(`${log}*`)
    })
    expect(scene.accepted).toEqual([])
    expect(scene.warnings).toMatchObject([{ facts: { path: `${log}.1.xz`, format: 'xz' } }])
  })

  test.each(['truncated', 'removed'])('a warning names the unread bytes of a file that is %s', async (how) => {
    let size = 0
    const scene = await played(async (one) => {
      one.lineSize = 20_000
      await begun(one, log, 1)
      one.isBlocked = true
      one.write(300)
      size = one.disk.factsSync(log)!.size
      await one.pass(5_000)
      if (how === 'truncated') one.truncate()
      else await one.disk.remove(log).then(() => one.kill())
      await one.pass(5_000)
      one.isBlocked = false
      if (how === 'removed') await one.start(log)
    })
    const [{ event, facts }] = scene.warnings
    expect(event).toMatch(/^lines of a file are lost/)
    const { path, fromByte, bytes } = facts as { path: string; fromByte: number; bytes: number }
    expect([path, fromByte + bytes]).toEqual([log, size])
    const acceptedSize = scene.accepted.reduce((sum, { text }) => sum + text.length + 1, 0)
    expect(Math.abs(fromByte - acceptedSize)).toBeLessThan(21_000)
  })
  test('a warning names a file that disappeared while the program was stopped, once', async () => {
    let size = 0
    const scene = await played(async (one) => {
      await begun(one, log)
      await one.stop()
      size = one.disk.factsSync(log)!.size
      await one.disk.makeDirectory('/archive')
      one.disk.renameSync(log, '/archive/app.log')
      await one.start(log)
      await one.pass(5_000)
      await one.stop().then(() => one.start(log))
    })
    expect(scene.warnings).toMatchObject([{ event: expect.stringMatching(/disappeared/), facts: { path: log, fromByte: size } }])
  })
  test('a file that has lost its end in a power cut is not read again from its beginning', async () => {
    const scene = await played(async (one) => {
      await begun(one, log, 1_000)
      for (let step = 0; step < 100; step++) await one.pass(1_000).then(() => one.write(10))
      await one.pass(3_000)
      one.kill()
      const kept = Buffer.from(one.disk.peek(log).subarray(0, one.disk.peek(log).indexOf('line 1700 ')))
      one.truncate()
      one.append(log, kept)
      one.write(500)
      await one.start(log)
    })
    expect([...new Set(scene.numbers)]).toEqual(scene.written)
    expect(scene.numbers.length).toBeLessThanOrEqual(scene.count + 120)
    expect(scene.warnings[0]).toMatchObject({ event: expect.stringMatching(/lost its end/), facts: { path: log } })
  })
  test('an incomplete compressed file is read as far as it goes, with a warning', async () => {
    const scene = await played(async (one) => {
      one.append(`${log}.1.gz`, gzipSync(one.lines(30)).subarray(0, -8))
      await one.start(`${log}*`)
    })
    expect(scene.numbers).toEqual(scene.written)
    expect(scene.warnings).toMatchObject([{ event: expect.stringMatching(/incomplete/), facts: { path: `${log}.1.gz` } }])
  })
  test('positions are saved on a full disk', () =>
    expectEachOnce(async (scene) => {
      await begun(scene, log)
      scene.disk.failure = ({ kind, path }) => (path.endsWith('.tmp') && kind === 'write' ? 'ENOSPC' : undefined)
      for (let round = 0; round < 3; round++) {
        await scene.rename().then(() => scene.reopen())
        scene.write(10)
        await scene.pass(4_000)
        scene.kill()
        await scene.start(log)
      }
    }))
})

test.each([
  ['filestream', '', 'removed', 1],
  ['log', '', 'removed', 0],
  ['log', 'close_removed: false', 'removed', 1],
  ['filestream', 'close.on_state_change.removed: true', 'removed', 0],
  ['filestream', 'close.on_state_change.removed: true', 'renamed', 1],
  ['filestream', 'close.on_state_change.renamed: true', 'renamed', 0],
  ['log', 'close_renamed: true', 'renamed', 0],
  ['filestream', 'close.on_state_change.inactive: 5s', 'kept', 0],
  ['filestream', 'close.reader.on_eof: true', 'kept', 0],
  ['log', 'close_eof: true', 'kept', 0],
  ['filestream', 'close.reader.after_interval: 3s', 'renamed', 0],
  ['log', 'close_timeout: 3s', 'removed', 0],
] as const)(
  '%s with "%s": a file that is %s leaves %i open after ten seconds, and loses no line',
  async (program, settings, how, count) => {
    const scene = new Scene(program)
    await scene.play(async () => {
      scene.write(3)
      await scene.start(log, settings)
      await scene.pass(1_000)
      scene.write(3)
      if (how === 'removed') await scene.disk.remove(log)
      if (how === 'renamed') scene.disk.renameSync(log, `${log}.1`)
      await scene.pass(10_000)
      expect(scene.disk.openCount).toBe(count)
      if (how === 'kept') scene.write(3)
      await scene.pass(3_000)
    })
    expect(scene.numbers).toEqual(scene.written)
  },
)

test.each([
  ['filestream', "parsers: [{multiline: {pattern: '^ ', match: after, timeout: 1h}}]"],
  ['logstash', 'codec => multiline { pattern => "^ " what => previous }'],
] as const)('%s: a stack trace continues in the copy of its file, and ends with a truncation', async (program, settings) => {
  const scene = new Scene(program)
  await scene.play(async () => {
    scene.append(log, 'first\n at a\n')
    await scene.start(log, settings)
    await scene.pass(3_000)
    scene.append(log, ' at b\nsecond\n at c\n')
    await scene.copyTruncate()
    await scene.pass(3_000)
    scene.append(log, 'third\n at d\n')
    await scene.pass(3_000)
    scene.truncate()
    await scene.pass(310_000)
  })
  expect(scene.accepted.map(({ text }) => text).sort()).toEqual(['first\n at a\n at b', 'second\n at c', 'third\n at d'])
  expect(scene.warnings).toEqual([])
})
