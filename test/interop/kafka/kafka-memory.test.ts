/** A broker gives the memory of a burst back to the system. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { allocatorSettings } from '../../../src/program/allocator.ts'
import { freePort } from '../../free-port.ts'
import { endAll, residentMiB, until } from '../process.ts'
import { kafkaMaker, program, useCluster } from '../target.ts'

const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header
/** Too large for the broker's pool of buffers. */
const frameMiB = 9
const frame = Buffer.alloc(frameMiB * 2 ** 20)
// The last bytes of the request never come, so the broker holds the others until the connection ends.
frame.writeInt32BE(frame.length)

async function beginRequest(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').resume()
  await new Promise((done) => socket.write(frame, done))
  return socket
}
const end = (socket: Socket): Promise<unknown> => once(socket.end(), 'close')

async function expectToShrink(pid: number, port: number): Promise<void> {
  const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
  for (const [name, value] of Object.entries(allocatorSettings(process.env))) expect(variables).toContain(`${name}=${value}`)
  const atRest = residentMiB(pid)
  const burst = await Promise.all(Array.from({ length: 21 }, () => beginRequest(port)))
  await until('the broker has received the burst', () => residentMiB(pid) > atRest + 170)
  await Promise.all(burst.map(end))
  // Further requests make V8 collect the buffers of the burst. It may leave 64 MiB of them, and the newest.
  for (let count = 0; count < 30; count++) await end(await beginRequest(port))
  await expect.poll(() => residentMiB(pid), { timeout: 60_000, interval: 200 }).toBeLessThan(atRest + 130)
}

describe.runIf(kafkaMaker === 'ottla' && hasGlibc && process.arch === 'x64')('after a burst of large requests', () => {
  const cluster = useCluster()

  test('the process of kafka-server-start.sh shrinks again', () => expectToShrink(cluster.kafka.pid!, cluster.kafka.port))

  test('the process of ottla up shrinks again', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ottla-memory-'))
    const port = await freePort()
    const args = ['up', '--no-console', '--host', '127.0.0.1', '--kafka-port', String(port), '--zookeeper-port', '0', '--data-dir', folder]
    const up = spawn(program('ottla'), args, { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(async () => {
      await endAll([up])
      rmSync(folder, { recursive: true, force: true })
    })
    let printed = ''
    up.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()))
    await until('ottla up is ready', () => printed.includes('Ctrl-C'))
    await expectToShrink(up.pid!, port)
  })
})
