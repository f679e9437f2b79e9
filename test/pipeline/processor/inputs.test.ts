import { createSocket } from 'node:dgram'
import { connect, type Socket } from 'node:net'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { liveIo, port, start, temporaryFolder } from './live.ts'

/** Retries until the server listens. */
async function connected(to: number): Promise<Socket> {
  for (;;) {
    const socket = connect(to, '127.0.0.1')
    const isOpen = await new Promise<boolean>((done) => {
      socket.once('connect', () => done(true))
      socket.once('error', () => done(false))
    })
    if (isOpen) return socket.on('error', () => {})
    await new Promise((later) => setTimeout(later, 10))
  }
}
async function sendLines(to: number, pieces: readonly (string | Buffer)[]): Promise<void> {
  const socket = await connected(to)
  for (const piece of pieces) {
    socket.write(piece)
    await new Promise((later) => setTimeout(later, 5))
  }
  socket.end()
}
async function sendDatagram(to: number, text: string): Promise<void> {
  const socket = createSocket('udp4')
  await new Promise((done) => void socket.send(text, to, '127.0.0.1', done))
  socket.close()
}
async function ask(url: string, init: RequestInit): Promise<Response> {
  for (;;)
    try {
      return await fetch(url, init)
    } catch {
      await new Promise((later) => setTimeout(later, 10))
    }
}

describe('tcp', () => {
  test("reads lines however the bytes are split, and adds the sender's address", async () => {
    const at = await port()
    const live = start(
      `input { tcp { host => "127.0.0.1" port => ${at} } } filter { mutate { add_field => { "from" => "%{[@metadata][input][tcp][source][ip]}" } } }`,
    )
    const umlaut = Buffer.from('für\nlast')
    await sendLines(at, ['one\r\ntw', 'o\n', umlaut.subarray(0, 2), umlaut.subarray(2)])
    expect((await live.arrival(4)).map(({ message, from }) => [message, from])).toEqual(
      ['one', 'two', 'für', 'last'].map((line) => [line, '127.0.0.1']),
    )
  })
  test('joins the lines of a stack trace, even if no line follows', async () => {
    const at = await port()
    const live = start(
      `input { tcp { host => "127.0.0.1" port => ${at} codec => multiline { pattern => "^\\s" what => "previous" auto_flush_interval => 0.05 } } }`,
    )
    const socket = await connected(at)
    socket.write('Error: x\n  at a\n  at b\nnext\n')
    const [first, second] = await live.arrival(2)
    expect(first).toMatchObject({ message: 'Error: x\n  at a\n  at b', tags: ['multiline'] })
    expect(second['message']).toBe('next')
    socket.destroy()
  })
})

test('udp: each datagram is a message', async () => {
  const at = await port()
  const live = start(`input { udp { host => "127.0.0.1" port => ${at} codec => json } }`)
  const sending = setInterval(() => void sendDatagram(at, '{"a":1}'), 20)
  const [event] = await live.arrival(1)
  clearInterval(sending)
  expect(event).toMatchObject({ a: 1, host: { ip: '127.0.0.1' }, event: { original: '{"a":1}' } })
})

test('syslog: priority, time and program of a message, by TCP and UDP', async () => {
  const at = await port()
  const live = start(`input { syslog { host => "127.0.0.1" port => ${at} timezone => "UTC" } }`)
  await sendLines(at, ['<34>Oct 11 22:14:15 mymachine su[12]: failed\n', 'no syslog\n'])
  await live.arrival(2)
  await sendDatagram(at, '<13>Oct  1 02:03:04 h cron: x')
  const [first, second, third] = await live.arrival(3)
  expect(first).toMatchObject({
    'message': 'failed',
    '@timestamp': expect.stringMatching(/^\d{4}-10-11T22:14:15\.000Z$/),
    'host': { hostname: 'mymachine', ip: '127.0.0.1' },
    'process': { name: 'su', pid: 12 },
    'log': {
      syslog: { priority: 34, facility: { code: 4, name: 'security/authorization' }, severity: { code: 2, name: 'Critical' } },
    },
    'service': { type: 'system' },
    'event': { original: '<34>Oct 11 22:14:15 mymachine su[12]: failed' },
  })
  expect(second).toMatchObject({ message: 'no syslog', tags: ['_grokparsefailure_sysloginput'], log: { syslog: { priority: 13 } } })
  expect(third).toMatchObject({ message: 'x', log: { syslog: { severity: { name: 'Notice' } } } })
})

describe('http', () => {
  test('the content type selects the codec, and the response means that the events are delivered', async () => {
    const at = await port()
    const live = start(`input { http { host => "127.0.0.1" port => ${at} user => "u" password => "p" max_content_length => 1000 } }`)
    const url = `http://127.0.0.1:${at}/in?x=1`
    const authorization = `Basic ${Buffer.from('u:p').toString('base64')}`
    expect((await ask(url, { method: 'POST', body: 'x' })).status).toBe(401)
    expect((await ask(url, { method: 'POST', body: 'x', headers: { authorization: 'Basic eDp5' } })).status).toBe(401)
    expect((await ask(url, { method: 'POST', body: 'x'.repeat(2_000), headers: { authorization } })).status).toBe(413)
    const json = await ask(url, {
      method: 'POST',
      body: gzipSync('[{"a":1},{"a":2}]'),
      headers: { authorization, 'content-type': 'application/json; charset=utf-8', 'content-encoding': 'gzip', 'user-agent': 'me/1' },
    })
    expect([json.status, await json.text()]).toEqual([200, 'ok'])
    expect(live.events.map(({ a }) => a)).toEqual([1, 2])
    expect(live.events[0]).toMatchObject({
      url: { path: '/in?x=1', domain: '127.0.0.1', port: at },
      user_agent: { original: 'me/1' },
      host: { ip: '127.0.0.1' },
    })
    expect((await ask(url, { method: 'POST', body: 'plain', headers: { authorization } })).status).toBe(200)
    expect(live.events[2]['message']).toBe('plain')
  })
})

test('a pipeline sends events to another one, and waits until they are delivered', async () => {
  const addresses = liveIo(temporaryFolder()).addresses
  const io = liveIo(temporaryFolder(), { addresses })
  const second = start('input { pipeline { address => "next" add_field => { "by" => "second" } } }', { io })
  const first = start('input { generator { count => 3 message => "m" } } output { pipeline { send_to => "next" } }', { io })
  await first.ended
  expect(second.events.map(({ by, event }) => [by, (event as { sequence: number }).sequence])).toEqual([0, 1, 2].map((n) => ['second', n]))
})
