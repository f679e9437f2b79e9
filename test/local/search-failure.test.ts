/** The thread of the search server fails under `ottla up`. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { temporaryDirectory } from '../../src/host/node.ts'
import { freePort } from '../free-port.ts'

const program = fileURLToPath(new URL('../../bin/ottla', import.meta.url))
/** Node loads this into each thread. The file `fail-once` ends one thread of the search server, and `fail-always` ends each. */
const fault = `
const { existsSync, rmSync } = require('node:fs')
const check = () => {
  if (!existsSync(__dirname + '/fail-once') && !existsSync(__dirname + '/fail-always')) return
  rmSync(__dirname + '/fail-once', { force: true })
  throw new Error('fault of the test')
}
if (require('node:worker_threads').workerData?.folder?.endsWith('search')) {
  check()
  setInterval(check, 10).unref()
}`

let folder: string
let server: ChildProcess
let printed: string
beforeEach(async () => {
  folder = await temporaryDirectory('ottla-up-search-failure-')
  await writeFile(join(folder, 'fault.cjs'), fault)
})
afterEach(async () => {
  server.kill('SIGKILL')
  await rm(folder, { recursive: true, force: true })
})
const until = (text: string) => vi.waitFor(() => expect(printed).toContain(text), { timeout: 20_000, interval: 20 })
/** Returns the address of the search server. */
async function start(...options: string[]): Promise<string> {
  const env = { ...process.env, NODE_OPTIONS: `--require "${join(folder, 'fault.cjs')}"` }
  server = spawn(program, ['up', '--search-port', '0', '--data-dir', join(folder, 'data'), ...options], { env })
  printed = ''
  for (const output of [server.stdout!, server.stderr!]) output.on('data', (text) => (printed += String(text)))
  await until('Ctrl-C')
  return /Search +(http:\S+)/.exec(printed)![1]
}

test('the broker outlives failures of the search server, which comes back with all that it acknowledged', async () => {
  const kafkaPort = await freePort()
  const url = await start('--kafka-port', String(kafkaPort), '--zookeeper-port', '0', '--no-console')
  const post = (path: string, body: unknown) =>
    fetch(url + path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  const ids: string[] = []
  const writer = async (name: string): Promise<void> => {
    for (let n = 0; ; n++) {
      if ((await post(`/logs/_doc/${name}${n}`, { n })).ok) ids.push(`${name}${n}`)
      if (ids.length === 30) await writeFile(join(folder, 'fail-once'), '')
    }
  }
  await Promise.allSettled(['a', 'b', 'c'].map(writer))
  await until('the search server answers again')
  expect(printed).toMatch(/failed and is started again.*fault of the test/)
  const { docs } = (await (await post('/logs/_mget', { ids })).json()) as { docs: { found: boolean }[] }
  expect(ids.length).toBeGreaterThanOrEqual(30)
  expect(docs.filter(({ found }) => found)).toHaveLength(ids.length)

  await writeFile(join(folder, 'fail-always'), '')
  await until('is not started again')
  expect(printed.match(/failed and is started again/g)).toHaveLength(5)
  const socket = connect(kafkaPort, '127.0.0.1')
  await once(socket, 'connect')
  socket.destroy()
  server.kill('SIGTERM')
  expect(await once(server, 'exit')).toEqual([0, null])
}, 60_000)

test('without a broker, the process ends with the search server', async () => {
  await start('--brokers', '0', '--zookeepers', '0', '--no-restart')
  await writeFile(join(folder, 'fail-once'), '')
  expect(await once(server, 'close')).toEqual([1, null])
  expect(printed).toContain('is not started again')
})
