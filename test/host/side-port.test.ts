import { connect, type Socket } from 'node:net'
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { silentLogger } from '../../src/host/logger.ts'
import { nodeHost } from '../../src/host/node.ts'
import { plainPage, servePages } from '../../src/metrics/pages.ts'

const serve = (answer: Parameters<typeof servePages>[2]) =>
  servePages(nodeHost({ logger: silentLogger }), { address: 'localhost', port: 0, changesOnGet: true }, answer)
function send(port: number, text: string): Socket {
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  socket.write(text)
  return socket
}

test.each([
  ['a request without a host', 'GET /a?b=c HTTP/1.1\r\n\r\n', /^HTTP\/1.1 200 [^]*\r\n\r\n\/a c\n$/],
  ['HEAD', 'HEAD /a?b=c HTTP/1.0\r\n\r\n', /^HTTP\/1.1 200 [^]*content-length: 5\r\n[^]*\r\n\r\n$/],
  ['POST', 'POST /a HTTP/1.1\r\nContent-Length: 1\r\n\r\nx', /^HTTP\/1.1 405 /],
  ['a page that fails', 'GET /broken HTTP/1.1\r\n\r\n', /^HTTP\/1.1 500 [^]*it broke\n$/],
  ['a foreign web page', 'GET /a HTTP/1.1\r\nHost: localhost\r\nOrigin: http://other.example\r\n\r\n', /^HTTP\/1.1 403 /],
  ['large headers', `GET /a HTTP/1.1\r\nA: ${'a'.repeat(20_000)}\r\n\r\n`, /^HTTP\/1.1 431 /],
  ['another protocol', 'ruok\r\n\r\n', /^HTTP\/1.1 400 /],
])('a side port answers %s, and closes the connection', async (_, request, expected) => {
  const server = await serve(async (path, query) => {
    if (path === '/broken') throw new Error('it broke')
    return plainPage(200, `${path} ${query.get('b')}`)
  })
  expect((await send(server.port, request).toArray()).join('')).toMatch(expected)
  await server.close()
})

test('neither a silent client nor a running call delays the end of a side port', async () => {
  let begun = (): void => {}
  const isRunning = new Promise<void>((done) => (begun = done))
  const server = await serve(() => new Promise(begun))
  const sockets = ['', 'GET /a HT', 'GET /a HTTP/1.1\r\n\r\n'].map((text) => send(server.port, text).resume())
  await isRunning
  await Promise.all([server.close(), ...sockets.map((socket) => once(socket, 'close').catch(() => {}))])
  expect(sockets.map(({ bytesRead }) => bytesRead)).toEqual([0, 0, 0])
})
