/** A busy connection is read without Node's stream, and must behave like any other. */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readlinkSync } from 'node:fs'
import { connect } from 'node:net'
import fc from 'fast-check'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Connection } from '../../src/host/host.ts'
import { busyAfterReads, crowd } from '../../src/host/node-busy-reads.ts'
import { nodeNetwork } from '../../src/host/node-network.ts'
import { readyMax, SystemCalls } from '../../src/host/system-calls.ts'
import { hasSystemCalls } from '../has-system-calls.ts'

afterEach(() => void vi.restoreAllMocks())

const turn = () => new Promise(setImmediate)
const epollCount = () =>
  readdirSync('/proc/self/fd').filter((name) => {
    try {
      return readlinkSync(`/proc/self/fd/${name}`).includes('eventpoll')
    } catch {
      // The descriptor of the listing itself.
      return false
    }
  }).length

/** All its connections read into one buffer, as those of a broker do. */
async function listener() {
  const scratch = Buffer.alloc(4096)
  let accepted!: (connection: Connection) => void
  const socket = await nodeNetwork.listen({ host: '127.0.0.1', port: 0, givesRoom: true }, (connection) => accepted(connection))
  onTestFinished(() => socket.close())
  const quietPair = async () => {
    const client = connect({ host: '127.0.0.1', port: socket.port, noDelay: true }).on('error', () => {})
    const chunks: Buffer[] = []
    const owner = { size: 0, room: (): Buffer => scratch, received: (): void => {} }
    let grown = (): void => {}
    const server = await new Promise<Connection>((done) => {
      accepted = (connection) => {
        const take = (chunk: Buffer): void => {
          chunks.push(Buffer.from(chunk))
          owner.size += chunk.length
          owner.received()
          grown()
        }
        connection.onData(take, () => owner.room())
        done(connection)
      }
    })
    const closed = new Promise<Error | undefined>((done) => server.onClose(done))
    onTestFinished(() => void client.destroy())
    const until = async (size: number): Promise<void> => {
      while (owner.size < size) await new Promise<void>((done) => (grown = done))
    }
    const makeBusy = async (): Promise<void> => {
      for (let count = 0; count <= busyAfterReads; count++) {
        client.write('x')
        await until(owner.size + 1)
      }
      chunks.length = owner.size = 0
    }
    return { client, server, owner, closed, until, makeBusy, bytes: () => Buffer.concat(chunks) }
  }
  /** A crowd comes and goes first. */
  return async ({ crowdSize = 2 * crowd.readersMin } = {}) => {
    const others = []
    while (others.length < crowdSize) others.push(await quietPair())
    for (let round = 1; crowdSize > 0 && round <= (4 * crowd.sampledEveryReads) / crowdSize; round++) {
      for (const { client } of others) client.write('x')
      await Promise.all(others.map(({ until }) => until(round)))
      await turn()
    }
    for (const { client } of others) client.destroy()
    await Promise.all(others.map(({ closed }) => closed))
    const pair = await quietPair()
    await pair.makeBusy()
    return pair
  }
}

describe.runIf(hasSystemCalls)('a busy connection', () => {
  test('is read and written by system calls, and its promises continue', async () => {
    const { client, server, owner } = await (await listener())()
    const [receive, send] = [vi.spyOn(SystemCalls.prototype, 'receive'), vi.spyOn(SystemCalls.prototype, 'send')]
    owner.received = () => void Promise.resolve().then(() => server.write([Buffer.from('pong')]))
    client.write('ping')
    expect(String(await once(client, 'data'))).toBe('pong')
    expect([receive.mock.results.map(({ value }) => value), send.mock.results.map(({ value }) => value)]).toEqual([[4], [4]])
  })
  test('receives nothing while it is paused, and Node does not use a room from before', async () => {
    const pair = await listener()
    const { client, server, owner, until, makeBusy, bytes } = await pair()
    const old = Buffer.alloc(100)
    server.pause()
    server.resume()
    owner.room = () => old
    await makeBusy()
    owner.room = () => Buffer.alloc(100)
    old.fill(0)
    server.pause()
    client.write('waits')
    for (let count = 0; count < 20; count++) await turn()
    expect(owner.size).toBe(0)
    server.resume()
    await until(5)
    expect(String(bytes())).toBe('waits')
    expect(old.equals(Buffer.alloc(100))).toBe(true)
  })
  test('delivers all bytes in order through any pauses, up to the close', async () => {
    const pair = await listener()
    const gaps = fc.array(fc.integer({ min: 1, max: 3 * busyAfterReads }), { minLength: 1, maxLength: 5 })
    const property = fc.asyncProperty(gaps, fc.integer({ min: 1, max: 2_000_000 }), async (readsBetween, size) => {
      const { client, server, owner, closed, bytes } = await pair()
      let [pauses, reads, isPaused, readsInPause] = [0, 0, false, 0]
      owner.received = () => {
        if (isPaused) readsInPause++
        if (++reads < readsBetween[pauses % readsBetween.length]) return
        ;[pauses, reads, isPaused] = [pauses + 1, 0, true]
        server.pause()
        setImmediate(() => {
          isPaused = false
          server.resume()
        })
      }
      const sent = randomBytes(size)
      // A closed connection is left to Node, so most bytes have to arrive before.
      client.write(sent)
      await expect.poll(() => owner.size, { interval: 1, timeout: 20_000 }).toBeGreaterThanOrEqual(size * 0.9)
      client.end()
      expect(await closed).toBeUndefined()
      expect(bytes().equals(sent)).toBe(true)
      expect(readsInPause).toBe(0)
    })
    await fc.assert(property, { numRuns: 20 })
  })
  test('reports a reset', async () => {
    const { client, closed } = await (await listener())()
    client.resetAndDestroy()
    expect(await closed).toMatchObject({ code: 'ECONNRESET' })
  })
  test('closes after its own end, and a resume without a pause changes nothing', async () => {
    const { client, server, closed, until } = await (await listener())()
    const receive = vi.spyOn(SystemCalls.prototype, 'receive')
    server.resume()
    client.write('last')
    await until(4)
    expect(receive).toHaveBeenCalledOnce()
    client.resume()
    server.end()
    expect(await closed).toBeUndefined()
  })
  test('receives nothing after another one has destroyed it in the same turn', async () => {
    const pair = await listener()
    const both = [await pair(), await pair()]
    for (const { owner, client } of both) {
      owner.received = () => both.forEach(({ server }) => server.destroy())
      client.write('a')
    }
    await Promise.all(both.map(({ closed }) => closed))
    expect(both[0].owner.size + both[1].owner.size).toBe(1)
  })
  test('does not read its descriptor after another one has destroyed it between two large requests', async () => {
    const pair = await listener()
    const both = [await pair(), await pair()]
    const sendLarge = () => both.forEach(({ client }) => client.write(Buffer.alloc(3000)))
    sendLarge()
    await Promise.all(both.map(({ until }) => until(3000)))
    const receive = vi.spyOn(SystemCalls.prototype, 'receive')
    for (const { owner } of both) owner.received = () => both.forEach(({ server }) => server.destroy())
    sendLarge()
    await Promise.all(both.map(({ closed }) => closed))
    expect(receive).toHaveBeenCalledOnce()
  })
  test('receives its own bytes among more connections than one turn takes, whatever their sizes', async () => {
    const pair = await listener()
    const all = [await pair()]
    while (all.length < readyMax + 20) all.push(await pair({ crowdSize: 0 }))
    const sent = all.map((): Buffer[] => [])
    const receive = vi.spyOn(SystemCalls.prototype, 'receive')
    for (let round = 0; round < 12; round++) {
      for (const [index, { client }] of all.entries()) {
        sent[index].push(randomBytes([1, 2047, 2048, 2049, 30, 9000, 2048 + 4096][(index + round) % 7]))
        client.write(sent[index][round])
      }
      await Promise.all(all.map(({ until }, index) => until(Buffer.concat(sent[index]).length)))
    }
    expect(all.every(({ bytes }, index) => bytes().equals(Buffer.concat(sent[index])))).toBe(true)
    expect(new Set(receive.mock.calls.map(([descriptor]) => descriptor)).size).toBe(all.length)
  })
  test('stays with Node if no descriptor is left for the set', async () => {
    vi.spyOn(SystemCalls.prototype, 'readySet').mockReturnValue(undefined)
    const { client, until, bytes } = await (await listener())()
    client.write('still')
    await until(5)
    expect(String(bytes())).toBe('still')
  })
  test('stays with Node if its listener has few others', async () => {
    const readySet = vi.spyOn(SystemCalls.prototype, 'readySet')
    await (
      await listener()
    )({ crowdSize: crowd.readersMin - 1 })
    expect(readySet).not.toHaveBeenCalled()
  })
  test('returns to Node when the crowd has gone', async () => {
    const { client, until } = await (await listener())()
    const receive = vi.spyOn(SystemCalls.prototype, 'receive')
    for (let size = 1; size <= 2 * crowd.judgedEveryTurns; size++) {
      client.write('x')
      await until(size)
    }
    expect(receive.mock.calls.length).toBeGreaterThan(0)
    expect(receive.mock.calls.length).toBeLessThanOrEqual(crowd.judgedEveryTurns)
  })
  test('leaves no descriptor behind', async () => {
    const pair = await listener()
    const before = epollCount()
    const both = [await pair(), await pair()]
    expect(epollCount()).toBe(before + 1)
    both[0].server.destroy()
    both[1].client.end()
    await Promise.all(both.map(({ closed }) => closed))
    expect(epollCount()).toBe(before)
  })
  test('keeps the process alive until it is closed, and an error of its owner ends the process', () => {
    const program = (last: string) => `
      import { connect } from 'node:net'
      import { nodeNetwork } from '${new URL('../../dist/host/node-network.js', import.meta.url).href}'
      const clients = []
      let [accepted, reads] = [0, 0]
      const round = () => setTimeout(() => clients.forEach((client) => client.unref().write('x')), 1).unref()
      const listener = await nodeNetwork.listen({ host: '127.0.0.1', port: 0, givesRoom: true }, (server) => {
        let own = 0
        server.onData(() => {
          if (++own < 50) return ++reads % clients.length === 0 && round()
          console.log('all read')
          ${last}
        }, () => Buffer.alloc(10))
        if (++accepted < clients.length) return
        void listener.close()
        round()
      })
      while (clients.length < 20) clients.push(connect(listener.port, '127.0.0.1').setNoDelay().on('error', () => {}))`
    const run = (last: string) =>
      spawnSync(process.execPath, ['--input-type=module', '-e', program(last)], { encoding: 'utf8', timeout: 20_000 })
    expect(run('server.destroy()')).toMatchObject({ status: 0, stdout: 'all read\n'.repeat(20) })
    expect(run("throw new Error('a bug')")).toMatchObject({ status: 1, stderr: expect.stringContaining('a bug') })
  })
  test('of a worker thread that is terminated does not end the process', () => {
    const worker = `
      const { parentPort } = require('node:worker_threads')
      import('${new URL('../../dist/host/node-network.js', import.meta.url).href}').then(async ({ nodeNetwork }) => {
        const echo = (server) => server.onData(() => server.write([Buffer.from('x')]), () => Buffer.alloc(10))
        parentPort.postMessage((await nodeNetwork.listen({ host: '127.0.0.1', port: 0, givesRoom: true }, echo)).port)
      })`
    const program = `
      const { once } = require('node:events')
      async function round() {
        const worker = new (require('node:worker_threads').Worker)(${JSON.stringify(worker)}, { eval: true })
        const [port] = await once(worker, 'message')
        const clients = Array.from({ length: 64 }, () => require('node:net').connect(port, '127.0.0.1').on('error', () => {}))
        let answers = 0
        for (const client of clients) client.on('data', () => (++answers === 5000 ? worker.terminate() : client.write('x'))).write('x')
        await once(worker, 'exit')
        for (const client of clients) client.destroy()
      }
      round().then(round).then(round).then(round)`
    expect(spawnSync(process.execPath, ['-e', program], { encoding: 'utf8', timeout: 20_000 })).toMatchObject({ status: 0, stderr: '' })
  })
})
