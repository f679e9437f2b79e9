import fc from 'fast-check'
import { expect, test } from 'vitest'
import { BrowserGuard } from '../../src/host/browser-guard.ts'
import type { Connection } from '../../src/host/host.ts'
import type { BrowserRules } from '../../src/host/http.ts'
import { onDataUnlessBrowser } from '../../src/host/request-head.ts'

type Headers = Record<string, string>
const chrome = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36', 'accept-language': 'en', 'host': '127.0.0.1:9200' }
const site = (value: string, dest = 'empty'): Headers => ({ 'sec-fetch-site': value, 'sec-fetch-dest': dest })
const evil = 'evil.example:9200'
const remote = { localAddress: '192.0.2.1', remoteAddress: '192.0.2.2' }

interface Setting extends BrowserRules {
  allowed?: string[]
  ends?: typeof remote
  method?: string
}
function passes(headers: Headers, { allowed = [], ends, method = 'GET', ...rules }: Setting = {}): boolean {
  const network = { hostName: () => 'Laptop', allowedHosts: () => allowed }
  const guard = new BrowserGuard({ now: () => 0, monotonic: () => 0 }, network, 'bound.example', rules)
  return guard.refusal(method, headers, ends ?? { localAddress: '::ffff:127.0.0.1' }) === undefined
}

test.each<[string, Headers, Setting?]>([
  ['a foreign origin', { origin: 'http://evil.example' }],
  ['another port of this machine', { origin: 'http://127.0.0.1:3000', ...site('same-site') }],
  ['a file or a sandboxed frame', { origin: 'null' }],
  ['an image', site('cross-site', 'image')],
  ['a frame', site('cross-site', 'iframe')],
  ['an image at an address that gets no Sec-Fetch', { host: '0.0.0.0:9200', referer: 'http://evil.example/' }],
  ['the same without a referrer, where a GET changes something', { host: '0.0.0.0:9200' }, { changesOnGet: true }],
  ['a link, where a GET changes something', site('cross-site', 'document'), { changesOnGet: true }],
  ['a form', { origin: 'http://evil.example', ...site('cross-site', 'document') }, { method: 'POST' }],
  ['DNS rebinding', { host: evil }],
  ['DNS rebinding with a POST', { host: evil, origin: `http://${evil}` }],
  ['DNS rebinding with another user agent', { 'host': evil, 'user-agent': 'curl/8', 'accept-language': '*' }],
  ['DNS rebinding, although all origins are allowed', { host: evil }, { allowsOrigin: () => true }],
  ["DNS rebinding to this machine's public address", { host: evil }, { ends: { ...remote, remoteAddress: remote.localAddress } }],
  ['a name that only begins like a local one', { host: '127.0.0.1.localhost.evil.example' }],
  ['a name that only ends like an allowed one', { host: 'evilinternal' }, { allowed: ['*.internal'] }],
  ['another name from another machine, if names are listed', { host: evil }, { ends: remote, allowed: ['logs.example'] }],
  ['another port of an allowed name', { host: 'logs.example:9200', origin: 'http://logs.example:81' }, { allowed: ['logs.example'] }],
])('refused: %s', (_, headers, setting) => {
  expect(passes({ ...chrome, ...headers }, setting)).toBe(false)
})

test.each<[string, Headers, Setting?]>([
  ['a typed address', site('none', 'document'), { changesOnGet: true }],
  ['a typed address that gets no Sec-Fetch', { 'upgrade-insecure-requests': '1' }, { changesOnGet: true }],
  ['a link', { ...site('cross-site', 'document'), referer: 'https://wiki.example/' }],
  ['the own page', { origin: 'http://127.0.0.1:9200' }, { method: 'POST' }],
  ...['localhost', 'LOCALHOST.:1', 'a.localhost', '[::1]:1', 'laptop', 'bound.example'].map((host): [string, Headers] => [host, { host }]),
  ['an allowed name', { host: 'logs.example:9200' }, { allowed: ['https://Logs.example:443/'] }],
  ['a name below an allowed one', { host: 'a.internal' }, { allowed: ['*.internal'] }],
  ['any name from another machine', { host: 'logs.example' }, { ends: remote }],
  ['a proxy with HTTPS that changes Host', { origin: 'https://logs.example', ...site('same-origin') }],
  ['a proxy without HTTPS that is named', { origin: 'http://logs.example' }, { allowed: ['logs.example'] }],
  ['an allowed origin', { origin: 'http://a.example', ...site('cross-site') }, { allowsOrigin: (origin) => origin === 'http://a.example' }],
])('passes: %s', (_, headers, setting) => {
  expect(passes({ ...chrome, ...headers }, setting)).toBe(true)
})

test.each<[string, Headers]>([
  ['curl', { 'user-agent': 'curl/8.0', 'referer': 'http://other.example/' }],
  ['Node', { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors', 'accept-encoding': 'gzip, deflate' }],
  ['Deno', { 'user-agent': 'Deno/2', 'accept-language': '*', 'accept-encoding': 'gzip,br' }],
  ['PowerShell', { 'user-agent': 'Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1' }],
])('%s may use any name, except at a port that is only for browsers', (_, headers) => {
  expect(passes({ ...headers, host: evil }, { changesOnGet: true })).toBe(true)
  expect(passes({ ...headers, host: evil }, { isForBrowsers: true })).toBe(false)
})

/** Sends the text in pieces. `early` is what arrives before the connection ends. */
function through(text: string, sizes: readonly number[]): { early: string; all: string; isClosed: boolean } {
  let send: (chunk: Buffer) => void = () => {}
  let [all, isClosed] = ['', false]
  const connection = { onData: (handler: typeof send) => (send = handler), destroy: () => (isClosed = true) } as unknown as Connection
  const take = (chunk: Buffer): void => void (all += chunk.toString('latin1'))
  const release = onDataUnlessBrowser(connection, take, () => {})
  let at = 0
  for (const size of [...sizes, text.length]) send(Buffer.from(text.slice(at, (at += size)), 'latin1'))
  const early = all
  release()
  return { early, all, isClosed }
}
const pieces = fc.array(fc.nat(30))

test("no byte of a browser's request reaches a port for lines, however it is divided", () => {
  const target = fc.constantFrom('/', '/?a=b', `/${'a'.repeat(100_000)}`)
  fc.assert(
    fc.property(fc.constantFrom('POST', 'GET', 'PROXY', 'x-1'), target, pieces, (method, path, sizes) => {
      const request = `${method} ${path} HTTP/1.1\r\nHost: localhost\r\nUser-Agent: Mozilla/5.0\r\n\r\nforged\n`
      expect(through(request, [...sizes, 70_000])).toMatchObject({ all: '', isClosed: true })
    }),
  )
})
test('other bytes arrive unchanged, and lines without delay', () => {
  const start = fc.constantFrom('', 'GET', 'GET /a', 'GET /a HTTP/1.1\r\n', 'POST / HTTP/1.1\r\nHost: a\r\nUser-Agent: curl\r\n\r\n')
  fc.assert(
    fc.property(start, fc.string({ unit: 'binary-ascii' }), pieces, (begin, rest, sizes) => {
      expect(through(begin + rest, sizes)).toMatchObject({ all: begin + rest, isClosed: false })
      expect(through(`${begin}line ${rest}\n`, sizes).early).toBe(`${begin}line ${rest}\n`)
    }),
  )
})
