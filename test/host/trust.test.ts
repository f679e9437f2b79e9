/** Which certificates a listener, a client and a client of HTTPS accept. Java 17 decides the same, except that it ignores some dates. */
import { X509Certificate } from 'node:crypto'
import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { isForHost } from '../../src/host/certificate-names.ts'
import type { TlsOptions } from '../../src/host/host.ts'
import { nodeHttpClient } from '../../src/host/node-http.ts'
import { nodeHost } from '../../src/host/node.ts'
import { readIdentity } from '../../src/security/key-store.ts'
import { identity } from '../security/identities.ts'

const { network } = nodeHost()
const hosts = ['127.0.0.1']
const root = identity('root')
const [issuing, sibling] = [identity('issuing', { signer: root }), identity('sibling', { signer: root })]
const member = identity('member', { signer: issuing, hosts })
const expired = identity('expired', { signer: issuing, hosts, hasExpired: true })
const colleague = identity('colleague', { signer: issuing, hosts })
const cousin = identity('cousin', { signer: sibling, hosts })
const stored = (name: string): string => readFileSync(join(import.meta.dirname, '../security/stores', name), 'utf8')

type Own = { readonly key: string; readonly chain: string }
type Version = 'TLSv1.2' | 'TLSv1.3'
const tlsOf = ({ key, chain }: Own, version: Version, more: Partial<TlsOptions> = {}): TlsOptions => ({
  key,
  chain,
  trusted: [root.certificate],
  minVersion: version,
  maxVersion: version,
  clientCertificate: 'none',
  checksName: true,
  ...more,
})
/** Runs `use` with a listener that answers each connection with an empty response of HTTP. */
async function withListener<T>(options: TlsOptions, use: (port: number) => Promise<T>, renewed?: TlsOptions): Promise<T> {
  const listener = await network.listen({ host: '127.0.0.1', port: 0, tls: { options, refused: () => {} } }, (connection) => {
    connection.onClose(() => {})
    connection.onData(() => {
      connection.write([Buffer.from('HTTP/1.1 204 No Content\r\n\r\n')])
      connection.end()
    })
  })
  if (renewed) listener.renewTls!(renewed)
  return use(listener.port).finally(() => listener.close())
}
async function isAnswered(port: number, tls: TlsOptions, host = '127.0.0.1'): Promise<boolean> {
  const connection = await network.connect({ host, port, tls }).catch(() => undefined)
  if (!connection) return false
  return new Promise<boolean>((done) => {
    connection.onData(() => done(true))
    connection.onClose(() => done(false))
    connection.write([Buffer.from('hello')])
  }).finally(() => connection.destroy())
}
async function isAnsweredOverHttps(port: number, trusted: string, host = '127.0.0.1'): Promise<boolean> {
  const http = nodeHttpClient()
  const answer = await http
    .ask({ method: 'GET', url: `https://${host}:${port}/`, timeoutMs: 30_000, tls: { authorities: trusted } })
    .catch(() => undefined)
  http.close()
  return answer?.status === 204
}
afterEach(() => void vi.restoreAllMocks())

describe.each<Version>(['TLSv1.2', 'TLSv1.3'])('%s', (version) => {
  const asking = (trusted: string): TlsOptions => tlsOf(member, version, { trusted: [trusted], clientCertificate: 'required' })
  const shownByClient = (own: Own, trusted: string) => withListener(asking(trusted), (port) => isAnswered(port, tlsOf(own, version)))
  const shownByServer = (own: Own, trusted: string, checksName = true) =>
    withListener(tlsOf(own, version), (port) => isAnswered(port, tlsOf(member, version, { trusted: [trusted], checksName })))

  test.each<[string, Own, string, boolean]>([
    ['the root accepts a chain', member, root.certificate, true],
    ['the issuing authority accepts its certificate', member, issuing.certificate, true],
    ['the issuing authority accepts it without the chain', { ...member, chain: member.certificate }, issuing.certificate, true],
    [
      'the issuing authority accepts one of an authority below it',
      identity('x', { signer: identity('below', { signer: issuing }), hosts }),
      issuing.certificate,
      true,
    ],
    ['the issuing authority refuses one of its sibling', cousin, issuing.certificate, false],
    [
      'it also does if the chain contains the trusted one',
      { ...cousin, chain: cousin.chain + issuing.certificate },
      issuing.certificate,
      false,
    ],
    ['the issuing authority refuses one of the root', identity('x', { signer: root, hosts }), issuing.certificate, false],
    [
      'the issuing authority refuses one of a namesake',
      identity('x', { signer: identity('issuing', { signer: root }), hosts }),
      issuing.certificate,
      false,
    ],
    ['the issuing authority refuses an expired one', expired, issuing.certificate, false],
    ['a certificate in the store accepts itself', member, member.certificate, true],
    ['it refuses another one of its authority', colleague, member.certificate, false],
    ['it refuses another one with its name', identity('member', { signer: issuing, hosts }), member.certificate, false],
    ['it refuses one that it has signed', identity('x', { signer: member, hosts }), member.certificate, false],
    ['it refuses itself when it has expired', expired, expired.certificate, false],
  ])('%s', async (_, own, trusted, isAccepted) => {
    expect({
      listener: await shownByClient(own, trusted),
      client: await shownByServer(own, trusted),
      https: await withListener(tlsOf(own, version), (port) => isAnsweredOverHttps(port, trusted)),
    }).toEqual({ listener: isAccepted, client: isAccepted, https: isAccepted })
  })

  test('a renewed listener trusts an issuing authority, and forgets the previous one', async () => {
    const answers = (port: number) => Promise.all([member, cousin].map((own) => isAnswered(port, tlsOf(own, version))))
    expect(await withListener(asking(sibling.certificate), answers, asking(issuing.certificate))).toEqual([true, false])
  })

  test('a certificate for one side is refused for the other, unless it is in the store itself', async () => {
    const [server, client] = ['server-only.pem', 'client-only.pem'].map((name) =>
      readIdentity(Buffer.from(stored(name)), { password: null }),
    )
    const authority = stored('usage-ca.pem')
    expect([await shownByServer(server, authority), await shownByClient(client, authority)]).toEqual([true, true])
    expect([await shownByServer(client, authority), await shownByClient(server, authority)]).toEqual([false, false])
    expect([await shownByServer(client, client.chain), await shownByClient(server, server.chain)]).toEqual([true, true])
  })

  test("a client accepts a server's certificate that has its signer's name", async () => {
    const own = readIdentity(Buffer.from(stored('namesake.pem')), { password: null })
    expect(await shownByServer(own, stored('namesake-root.pem'), false)).toBe(true)
    expect(await shownByServer(own, stored('namesake-root.pem')), 'it is for another host').toBe(false)
    expect(await shownByServer(own, root.certificate, false)).toBe(false)
  })
})

test('a certificate for *.kafka is accepted for the hosts of that domain', async () => {
  // Every name has the address of the listener.
  const { lookup } = dns
  vi.spyOn(dns, 'lookup').mockImplementation(((_: string, ...rest: [never, never]) => lookup('127.0.0.1', ...rest)) as typeof lookup)
  const own = identity('brokers', { signer: root, hosts: ['*.kafka'] })
  await withListener(tlsOf(own, 'TLSv1.3'), async (port) => {
    for (const [host, isAccepted] of [
      ['one.kafka', true],
      ['kafka', false],
      ['a.one.kafka', false],
      ['one.other', false],
    ] as const) {
      expect(await isAnswered(port, tlsOf(member, 'TLSv1.3'), host), host).toBe(isAccepted)
      expect(await isAnsweredOverHttps(port, root.certificate, host), host).toBe(isAccepted)
    }
  })
})

const isFor = (name: string, host: string): boolean =>
  isForHost(new X509Certificate(identity('subject', { hosts: [name] }).certificate), host)

test.each([
  ['*.kafka', 'ONE.Kafka', true],
  ['*.kafka', 'one.kafka.example', false],
  ['*.kafka', 'onekafka', false],
  ['broker-*.kafka', 'broker-1.kafka', true],
  ['broker-*.kafka', 'client-1.kafka', false],
  ['ab*ba.kafka', 'aba.kafka', false],
  ['*', 'kafka', false],
  ['one.*', 'one.kafka', false],
  ['*.0.0.1', '127.0.0.1', false],
  ['::1', '0:0:0:0:0:0:0:1', true],
  ['other', 'subject', false],
  ['127.0.0.1', 'subject', true],
  ['other, DNS:kafka', 'kafka', false],
])('a certificate for %s at the host %s: %s', (name, host, isAccepted) => {
  expect(isFor(name, host)).toBe(isAccepted)
})

test('a wildcard stands for exactly one label', () => {
  const certificate = new X509Certificate(identity('subject', { hosts: ['*.kafka'] }).certificate)
  fc.assert(
    fc.property(fc.array(fc.constantFrom('kafka', 'a', 'xkafka', '1'), { minLength: 1, maxLength: 3 }), (labels) => {
      expect(isForHost(certificate, labels.join('.'))).toBe(labels.length === 2 && labels[1] === 'kafka')
    }),
  )
})
