/** Small writes bypass Node's stream while it has nothing to send. */
import { closeSync, fstatSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Connection } from '../../src/host/host.ts'
import { nodeHost } from '../../src/host/node.ts'

const { network } = nodeHost()

async function pair(): Promise<{ server: Connection; client: Connection; close: () => Promise<void> }> {
  let accepted!: (connection: Connection) => void
  const server = new Promise<Connection>((done) => (accepted = done))
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, accepted)
  const client = await network.connect({ host: '127.0.0.1', port: listener.port })
  return { server: await server, client, close: () => listener.close() }
}

test('writes arrive whole and in order when the kernel’s buffer is full', async () => {
  const { server, client, close } = await pair()
  const written: Buffer[] = []
  const write = (): boolean => {
    written.push(Buffer.alloc(9_973, `${written.length} `))
    return server.write(written.slice(-1))
  }
  const received: Buffer[] = []
  client.onData((chunk) => received.push(chunk))
  const closed = new Promise((done) => client.onClose(done))
  for (let round = 0; round < 3; round++) {
    while (write());
    expect(server.bufferedSize).toBeGreaterThan(0)
    const drained = new Promise<void>((done) => server.onDrain(done))
    // The client drains the kernel's buffer, but the stream still has earlier bytes.
    await new Promise(setImmediate)
    write()
    await drained
  }
  server.end()
  expect(await closed).toBeUndefined()
  expect(Buffer.concat(received).equals(Buffer.concat(written))).toBe(true)
  await close()
})

test('a write to a closed connection does not reach a file that has its descriptor', async () => {
  const { server, client, close } = await pair()
  server.destroy()
  client.destroy()
  const folder = mkdtempSync(join(tmpdir(), 'ottla-writes-'))
  const files = Array.from({ length: 50 }, () => openSync(join(folder, 'file'), 'a'))
  for (const connection of [server, client]) connection.write([Buffer.from('late')])
  expect(fstatSync(files[0]).size).toBe(0)
  for (const file of files) closeSync(file)
  rmSync(folder, { recursive: true })
  await close()
})

test('writes to a peer that is gone end the connection with an error', async () => {
  const { server, client, close } = await pair()
  const closed = new Promise<Error | undefined>((done) => server.onClose(done))
  client.destroy()
  // The first write provokes the reset.
  for (let count = 0; count < 1_000; count++) server.write([Buffer.from('anybody there?')])
  expect((await closed)?.message).toMatch(/EPIPE|ECONNRESET/)
  await close()
})
