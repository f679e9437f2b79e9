/** Clients that take long to read one large response. The test moves the clock and runs the sweep for idle connections. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import type { Host } from '../../../src/host/host.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { Dispatcher } from '../../../src/kafka/broker/dispatch.ts'
import { handler, type Handler } from '../../../src/kafka/broker/handler.ts'
import { Listeners } from '../../../src/kafka/broker/listeners.ts'
import type { BrokerServices } from '../../../src/kafka/broker/services.ts'
import { SlowRequests } from '../../../src/kafka/broker/slow-requests.ts'
import { Fetch } from '../../../src/kafka/protocol/fetch.ts'
import { encodeRequest } from '../../../src/kafka/protocol/headers.ts'

const idleMsMax = 1_000
/** More than the buffers of two sockets hold. */
const stepSize = 50_000_000
const records = Array<Buffer>(200).fill(Buffer.alloc(1_000_000))

/** A request with `maxWaitMs` is answered by `release`. */
async function serve() {
  const real = nodeHost({ logger: silentLogger })
  let now = 0
  let sweep = (): void => {}
  const every: Host['timers']['every'] = (_, then) => ((sweep = then), { cancel() {} })
  const host: Host = { ...real, clock: { ...real.clock, monotonic: () => now }, timers: { ...real.timers, every } }
  const waiting: (() => void)[] = []
  const counts = { begun: 0, sent: 0 }
  const fetch = handler({
    api: Fetch,
    inPlace: true,
    needs: 'nothing',
    refuse: (errorCode) => ({ errorCode, responses: [] }),
    async answer({ maxWaitMs }, context) {
      counts.begun++
      if (maxWaitMs > 0) await new Promise<void>((done) => waiting.push(done))
      context.onSent(() => counts.sent++)
      const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: 0, abortedTransactions: null, records }]
      return { errorCode: 0, responses: [{ topic: 't', partitions }] } as never
    },
  })
  const slowRequests = new SlowRequests(host, { values: { 'slow.request.threshold.ms': -1 } } as never)
  const services = { host, apis: [Fetch], featureEpoch: () => 0, quotas: { limits: () => false }, slowRequests }
  const listeners = new Listeners({ host, frameSizeMax: 1 << 20, idleMsMax, backlog: 50, memoryMax: 1 << 22 })
  const [{ port }] = await listeners.bind([{ listener: 'PLAINTEXT', host: '127.0.0.1', port: 0 }])
  listeners.serve(new Dispatcher(services as unknown as BrokerServices, [fetch as unknown as Handler]))
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  onTestFinished(() => (socket.destroy(), listeners.stop(0)))
  return {
    socket,
    listeners,
    counts,
    release: () => waiting.shift()!(),
    ask(maxWaitMs: number) {
      const request = { maxWaitMs, minBytes: 1, sessionEpoch: -1, rackId: '', forgottenTopicsData: [], topics: [] }
      socket.write(Buffer.concat(encodeRequest(Fetch, { apiVersion: 12, correlationId: 1, clientId: 'slow' }, request)))
    },
    sweepAfter(ms: number) {
      now += ms
      sweep()
    },
  }
}

test('a client is not idle while it reads a response, and is when it stops', async () => {
  const { socket, listeners, ask, sweepAfter } = await serve()
  ask(0)
  for (const step of [1, 2, 3]) {
    while (socket.bytesRead < step * stepSize) {
      expect(socket.readableEnded || socket.destroyed).toBe(false)
      if (socket.read() === null) await once(socket, 'readable')
    }
    sweepAfter(2 * idleMsMax)
  }
  await expect.poll(() => (sweepAfter(2 * idleMsMax), listeners.connectionCount)).toBe(0)
})

test('responses that never leave give back what they hold, whether they were ready or not', async () => {
  const { socket, listeners, counts, ask, release } = await serve()
  ask(1)
  ask(0)
  await expect.poll(() => counts.begun).toBe(2)
  socket.destroy()
  await expect.poll(() => listeners.connectionCount).toBe(0)
  expect(counts.sent).toBe(1)
  release()
  await expect.poll(() => counts.sent).toBe(2)
})
