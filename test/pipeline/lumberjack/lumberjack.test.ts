/** Both sides of the protocol, with each other and with connections that end too early. */
import { afterEach, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { ackFrame, eventFrames, FrameReader, frameSizeMax, windowFrame, type Frame } from '../../../src/pipeline/lumberjack/frames.ts'
import { LumberjackReceiver, type ReceiverOptions } from '../../../src/pipeline/lumberjack/receiver.ts'
import { LumberjackSender } from '../../../src/pipeline/lumberjack/sender.ts'
import { freePort } from '../../free-port.ts'

const host = nodeHost({ logger: silentLogger })
const open: { close(): Promise<void> }[] = []
afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => each.close()))
})
async function receive(deliver: ReceiverOptions['deliver'], port = 0, troubles: string[] = []): Promise<LumberjackReceiver> {
  const onTrouble = ({ message }: Error): void => void troubles.push(message)
  const receiver = await LumberjackReceiver.listen({ host, at: { host: '127.0.0.1', port }, deliver, onTrouble, idleMs: 0 })
  open.push(receiver)
  return receiver
}
function sender(ports: readonly number[], { compressionLevel = 3, timeoutMs = 5_000 } = {}): LumberjackSender {
  const servers = ports.map((port) => ({ host: '127.0.0.1', port }))
  const made = new LumberjackSender({
    host,
    servers,
    compressionLevel,
    timeoutMs,
    backoffMs: { first: 10, most: 50 },
    onTrouble: () => {},
  })
  open.push(made)
  return made
}
const events = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, index) => Buffer.from(JSON.stringify({ number: from + index })))
const numberOf = (text: string) => (JSON.parse(text) as { number: number }).number

test.each([0, 3])('events arrive in order, and are acknowledged when they are stored (compression %i)', async (compressionLevel) => {
  const safe: number[] = []
  const { port } = await receive(async (texts) => {
    await host.timers.sleep(1)
    safe.push(...texts.map(numberOf))
  })
  const out = sender([port], { compressionLevel })
  const sent = [out.send(events(0, 5_000)), out.send(events(5_000, 5_001)), out.send(events(5_001, 6_000))]
  await sent[0]
  expect(safe.length).toBeGreaterThanOrEqual(5_000)
  await Promise.all(sent)
  expect(safe).toEqual(Array.from({ length: 6_000 }, (_, index) => index))
})
test('events are sent again after a server was unreachable or failed to store them', async () => {
  const port = await freePort()
  const out = sender([port])
  const sent = out.send(events(0, 10))
  await host.timers.sleep(30)
  const safe: number[] = []
  let turn = 0
  await receive(async (texts) => {
    if (turn++ === 0) throw new Error('the store is full')
    safe.push(...texts.map(numberOf))
  }, port)
  await sent
  expect(safe).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})
test('events that were acknowledged before the connection ended are not sent again', async () => {
  const seen: Frame[][] = []
  const socket = await host.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    const reader = new FrameReader()
    const frames: Frame[] = []
    seen.push(frames)
    connection.onClose(() => {})
    connection.onData((chunk) => {
      frames.push(...reader.take(chunk))
      if (frames.length < 2) return
      const isFirst = seen.length === 1
      connection.write([ackFrame(0), ackFrame(isFirst ? 3 : 2)])
      if (isFirst) connection.end()
    })
  })
  open.push(socket)
  await sender([socket.port], { compressionLevel: 0 }).send(events(0, 5))
  const numbers = seen.map((frames) => frames.flatMap((frame) => (frame.kind === 'event' ? [numberOf(String(frame.json))] : [])))
  expect(numbers).toEqual([
    [0, 1, 2, 3, 4],
    [3, 4],
  ])
})
test('when a server does not respond, the next one is used', async () => {
  const silent = await host.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    connection.onClose(() => {})
    connection.onData(() => {})
  })
  const safe: number[] = []
  const { port } = await receive(async (texts) => void safe.push(...texts.map(numberOf)))
  await sender([silent.port, port], { timeoutMs: 50 }).send(events(0, 3))
  expect(safe).toEqual([0, 1, 2])
  await silent.close()
})
test.each([
  ['TLS', Buffer.from([0x16, 3, 1, 0, 0xf4, 1]), /the sender uses TLS/],
  ['another protocol', Buffer.from('GET / HTTP/1.1\r\n\r\n'), /expected a frame of Lumberjack/],
  [
    'too much',
    Buffer.concat([windowFrame(1), Buffer.from('2J\0\0\0\u0001'), Buffer.from([0x7f, 0, 0, 0])]),
    new RegExp(`the limit is ${frameSizeMax}`),
  ],
])('%s ends the connection with the reason', async (_, bytes, reason) => {
  const troubles: string[] = []
  const { port } = await receive(async () => {}, 0, troubles)
  const connection = await host.network.connect({ host: '127.0.0.1', port })
  connection.onData(() => {})
  const closed = new Promise<void>((done) => connection.onClose(() => done()))
  connection.write([bytes])
  await closed
  expect(troubles).toEqual([expect.stringMatching(reason)])
})
test('frames are the same however the bytes are split', () => {
  const bytes = Buffer.concat([
    windowFrame(2),
    eventFrames(events(0, 2)),
    Buffer.from('1D\0\0\0\u0003\0\0\0\u0001\0\0\0\u0004line\0\0\0\u0002hi'),
  ])
  const whole = new FrameReader().take(bytes)
  expect(whole.map((frame) => (frame.kind === 'event' ? String(frame.json) : frame.kind))).toEqual([
    'window',
    '{"number":0}',
    '{"number":1}',
    '{"line":"hi"}',
  ])
  const reader = new FrameReader()
  expect([...bytes].flatMap((byte) => reader.take(Buffer.from([byte])))).toEqual(whole)
})
