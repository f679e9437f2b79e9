/** One server for each data folder: against Apache's broker, and across containers. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { holder, lockers, pretending } from '../../host/lock-holder.ts'
import { whyNoNetwork } from '../network.ts'
import { succeed } from '../process.ts'
import { describeWith } from '../programs.ts'
import { kafkaServer, startKafka, startZookeeper, type Server } from '../target.ts'

function disposed(server: Server): Server {
  onTestFinished(() => server.dispose())
  return server
}

describeWith(['apache'], 'the folder of a running broker', () => {
  test.each([
    ['ottla', 'apache'],
    ['apache', 'ottla'],
  ] as const)('of %s is refused by %s', async (first, second) => {
    const zookeeper = disposed(await startZookeeper()).address
    const running = disposed(await startKafka({ maker: first, zookeeper }))
    const files = readdirSync(running.dataDirectory)
    const other = disposed(await kafkaServer({ maker: second, zookeeper, config: { 'log.dirs': running.dataDirectory } }))
    await other.launch()
    expect(await other.exited()).toBe(1)
    expect(other.log()).toContain(second === 'apache' ? 'Failed to acquire lock on file .lock' : `is locked by process ${running.pid}.`)
    expect(readdirSync(running.dataDirectory)).toEqual(expect.arrayContaining(files))
    const withoutBinary = await holder(join(running.dataDirectory, '.lock'), pretending('arch', 's390x'))
    expect(withoutBinary.answer).toContain(`is locked by process ${running.pid}.`)
  })
})

describe.skipIf(whyNoNetwork() !== undefined)('containers', () => {
  function folder(): string {
    const made = mkdtempSync(join(tmpdir(), 'ottla-interop-lock-'))
    onTestFinished(() => rmSync(made, { recursive: true, force: true }))
    return made
  }

  test.each([
    ['this version', lockers.current],
    ['0.1.0', lockers.released()],
  ])('%s keeps out a process of another network namespace', async (_, locker) => {
    const path = join(folder(), '.lock')
    const first = await holder(path, locker, ['unshare', '--net'])
    expect(first.answer).toBe('locked')
    expect((await holder(path)).answer).toContain(`is locked by process ${first.pid}.`)
  })

  test('two files with one inode number on different devices are locked apart', async () => {
    const paths: string[] = []
    const root = folder()
    for (const volume of ['one', 'other'].map((name) => join(root, name))) {
      mkdirSync(volume)
      await succeed('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', volume])
      onTestFinished(async () => void (await succeed('umount', ['--lazy', volume])))
      paths.push(join(volume, '.lock'))
      writeFileSync(join(volume, '.lock'), '')
    }
    expect(statSync(paths[0]).ino).toBe(statSync(paths[1]).ino)
    expect((await holder(paths[0])).answer).toBe('locked')
    for (const locker of [lockers.current, pretending('arch', 's390x')]) {
      const other = await holder(paths[1], locker)
      expect(other.answer).toBe('locked')
      await other.kill()
    }
  })

  test('a full disk does not prevent the lock', async () => {
    const volume = folder()
    await succeed('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', volume])
    onTestFinished(async () => void (await succeed('umount', ['--lazy', volume])))
    writeFileSync(join(volume, 'data'), Buffer.alloc(64 * 1024))
    expect((await holder(join(volume, '.lock'))).answer).toBe('locked')
    expect((await holder(join(volume, '.lock'))).answer).toContain('is locked by another process.')
  })
})
