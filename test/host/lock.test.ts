import { once } from 'node:events'
import { linkSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { lockFile } from '../../src/host/node-lock.ts'
import { holder, lockers, lockModule, pretending } from './lock-holder.ts'

let folder: string
let path: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-lock-'))
  path = join(folder, '.lock')
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))
const isFree = async (): Promise<void> => (await lockFile(path)).release()

test('the lock belongs to the file, under whichever name a container sees it, and ends with kill -9', async () => {
  const first = await holder(path)
  expect(first.answer).toBe('locked')
  linkSync(path, join(folder, 'other'))
  for (const name of ['.lock', 'other']) await expect(lockFile(join(folder, name))).rejects.toThrow(`is locked by process ${first.pid}.`)
  await first.kill()
  expect(first.warnings()).toBe('')
  await isFree()
})

test('a refused attempt in the same process leaves the lock in place', async () => {
  const lock = await lockFile(path)
  await expect(lockFile(path)).rejects.toMatchObject({ code: 'EINUSE' })
  // Closing any descriptor of the file would end a lock that belongs to the process.
  expect(readFileSync(path, 'utf8')).toBe(`${process.pid}\n`)
  linkSync(path, join(folder, 'other'))
  expect((await holder(join(folder, 'other'))).answer).toContain(`is locked by process ${process.pid}.`)
  await Promise.all([lock.release(), lock.release()])
  await isFree()
})

test('a worker thread holds its lock until it is terminated', async () => {
  const program = `import(${JSON.stringify(lockModule)}).then(async ({ lockFile }) => {
    const { parentPort, workerData } = require('node:worker_threads')
    await lockFile(workerData)
    parentPort.on('message', () => {}).postMessage('locked')
  })`
  const worker = new Worker(program, { eval: true, workerData: path })
  await once(worker, 'message')
  await expect(lockFile(path)).rejects.toMatchObject({ code: 'EINUSE' })
  await worker.terminate()
  await isFree()
})

test.each([0, 108])('Ottla 0.1.0 keeps this version out, with its socket name padded to %i bytes', async (size) => {
  const released = await holder(path, lockers.released(size))
  expect(released.answer).toBe('locked')
  await expect(lockFile(path)).rejects.toThrow(`is locked by process ${released.pid}.`)
  await released.kill()
  await isFree()
})

test("the `flock` that Elastic's Filebeat takes keeps Ottla out", async () => {
  await holder(path, '', ['flock', '--no-fork', path])
  await expect(lockFile(path)).rejects.toMatchObject({ code: 'EINUSE' })
})

test('without the binary a warning names the gap, and Ottla still keeps out in both directions', async () => {
  const lock = await lockFile(path)
  linkSync(path, join(folder, 'other'))
  expect((await holder(join(folder, 'other'), pretending('arch', 's390x'))).answer).toContain(`is locked by process ${process.pid}.`)
  await lock.release()
  const weak = await holder(path, pretending('arch', 's390x'))
  expect(weak.answer).toBe('locked')
  await expect.poll(weak.warnings).toMatch(/cannot get the lock of the file system .*does not load on linux-s390x.*Apache's broker/)
  await expect(lockFile(path)).rejects.toThrow(`is locked by process ${weak.pid}.`)
})

test('outside Linux, the socket file of a killed process does not keep the folder locked', async () => {
  const elsewhere = () => holder(path, pretending('platform', 'freebsd'), ['env', `TMPDIR=${folder}`])
  const first = await elsewhere()
  expect(first.answer).toBe('locked')
  expect((await elsewhere()).answer).toContain(`is locked by process ${first.pid}.`)
  await first.kill()
  expect((await elsewhere()).answer).toBe('locked')
})
