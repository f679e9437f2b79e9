import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { UnsentRangeError, type Connection, type DiskFile, type FileRange } from '../../src/host/host.ts'
import { nodeHost } from '../../src/host/node.ts'
import { NodeFile } from '../../src/host/node-file.ts'
import { hasSystemCalls } from '../has-system-calls.ts'

const { network, disk, timers } = nodeHost()
const folder = mkdtempSync(join(tmpdir(), 'ottla-ranges-'))
afterAll(() => rmSync(folder, { recursive: true }))
afterEach(() => void vi.restoreAllMocks())

/** More than the buffers of two sockets hold. */
const content = randomBytes(40_000_000)
function aFile(): DiskFile {
  const file = disk.openSync(join(mkdtempSync(join(folder, 'file-')), 'content'), 'create')
  file.writeSync([content], 0)
  onTestFinished(() => file.closeSync())
  return file
}
const rangeOf = (file: DiskFile, position: number, length: number): FileRange => ({ position, length, file: () => file })

/** Both ends of a connection. The client reads nothing until `receive`, which resolves with all bytes up to the close. */
async function pair() {
  let accepted!: (connection: Connection) => void
  const accepting = new Promise<Connection>((done) => (accepted = done))
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, accepted)
  const client = await network.connect({ host: '127.0.0.1', port: listener.port })
  const server = await accepting
  const serverClosed = new Promise<Error | undefined>((done) => server.onClose(done))
  const clientClosed = new Promise((done) => client.onClose(done))
  server.onData(() => {})
  onTestFinished(() => {
    client.destroy()
    server.destroy()
    return listener.close()
  })
  const receive = async (): Promise<Buffer> => {
    const chunks: Buffer[] = []
    client.onData((chunk) => chunks.push(Buffer.from(chunk)))
    await clientClosed
    return Buffer.concat(chunks)
  }
  return { server, client, serverClosed, receive }
}

test.each(['with sendfile', 'where sendfile fails'])('bytes and ranges arrive in order %s, also right before the end', async (how) => {
  if (how === 'where sendfile fails') vi.spyOn(NodeFile.prototype, 'sendTo').mockReturnValue(0)
  const file = aFile()
  const { server, receive } = await pair()
  const sent: string[] = []
  const before = randomBytes(30_000_000)
  const [a, b, c] = ['a', 'bb', 'ccc'].map((text) => Buffer.from(text))
  server.write([before], () => sent.push('before'))
  expect(server.writeWithRanges!([rangeOf(file, 7, 30_000_000), a, b, rangeOf(file, 1, 1)], () => sent.push('ranges'))).toBe(false)
  expect(server.write([c], () => sent.push('after'))).toBe(false)
  expect(server.bufferedSize).toBeGreaterThan(30_000_000)
  server.end()
  const expected = Buffer.concat([before, content.subarray(7, 30_000_007), a, b, content.subarray(1, 2), c])
  expect((await receive()).equals(expected)).toBe(true)
  expect(sent).toEqual(['before', 'ranges', 'after'])
})

test.runIf(hasSystemCalls)('the process reads next to nothing of a range', async () => {
  const file = aFile()
  const reads = vi.spyOn(file, 'readSync')
  const { server, receive } = await pair()
  server.writeWithRanges!([rangeOf(file, 0, content.length)])
  server.end()
  expect((await receive()).equals(content)).toBe(true)
  expect(reads.mock.calls.reduce((sum, [into]) => sum + into.length, 0)).toBeLessThan(content.length / 4)
})

test('a drain is reported once, after the last range', async () => {
  const { server, receive } = await pair()
  const events: string[] = []
  const drained = new Promise<void>((done) =>
    server.onDrain(() => {
      events.push(`drained with ${server.bufferedSize} bytes left`)
      done()
    }),
  )
  expect(server.writeWithRanges!([rangeOf(aFile(), 0, content.length)], () => events.push('sent'))).toBe(false)
  void receive()
  await drained
  await timers.sleep(50)
  expect(events).toEqual(['sent', 'drained with 0 bytes left'])
})

test.each(['server', 'client'] as const)('buffers are returned when the %s ends the connection within a range', async (side) => {
  const ends = await pair()
  const sent = vi.fn()
  ends.server.writeWithRanges!([rangeOf(aFile(), 0, content.length), Buffer.from('rest')], sent)
  ends[side].destroy()
  expect(await ends.serverClosed).not.toBeInstanceOf(UnsentRangeError)
  await vi.waitFor(() => expect(sent).toHaveBeenCalledTimes(1))
})

test('a file that has become too short ends the connection, and no other bytes take the place of the missing ones', async () => {
  const file = aFile()
  const { server, serverClosed, receive } = await pair()
  server.writeWithRanges!([rangeOf(file, 0, content.length), Buffer.from('rest')])
  file.truncateSync(30_000_000)
  const received = await receive()
  expect(received.equals(content.subarray(0, received.length))).toBe(true)
  const error = await serverClosed
  expect(error).toBeInstanceOf(UnsentRangeError)
  expect(error?.message).toBe(`${file.path} ends before byte 40000000`)
})

test.runIf(hasSystemCalls)('written bytes are in the page cache, and a hole that was never read is not', () => {
  const file = aFile()
  file.truncateSync(2 * content.length)
  expect(file.isCached!(12_345, content.length - 12_345)).toBe(true)
  expect(file.isCached!(12_345, content.length + 10_000_000)).toBe(false)
})
