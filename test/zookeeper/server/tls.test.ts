import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { get as getSecurely } from 'node:https'
import { connect as connectPlainly } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectSecurely } from 'node:tls'
import { afterEach, expect, test } from 'vitest'
import { consoleLogger, silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { issueCertificate } from '../../../src/security/certificates.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { isZooKeeperError } from '../../../src/zookeeper/client/errors.ts'
import { clientSecurityFrom } from '../../../src/zookeeper/security/client-settings.ts'
import { ConfigError, zooKeeperConfig } from '../../../src/zookeeper/server/config.ts'
import { ZooKeeperServer } from '../../../src/zookeeper/server/server.ts'
import { freePort } from '../../free-port.ts'
import { identity } from '../../security/identities.ts'

const host = nodeHost({ logger: silentLogger })
const ends: (() => unknown)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end()
})
const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const stores = {
  'ssl.keyStore.location': store('server.p12'),
  'ssl.keyStore.password': 'hush-hush',
  'ssl.trustStore.location': store('trust.jks'),
  'ssl.trustStore.password': 'hush-hush',
}
const withCertificate = {
  'zookeeper.client.secure': 'true',
  'zookeeper.ssl.keyStore.location': store('client.p12'),
  'zookeeper.ssl.keyStore.password': 'hush-hush',
  'zookeeper.ssl.trustStore.location': store('trust.jks'),
  'zookeeper.ssl.trustStore.password': 'hush-hush',
}
const withoutCertificate = { ...withCertificate, 'zookeeper.ssl.keyStore.location': '' }
type Settings = Partial<Parameters<typeof zooKeeperConfig>[0]>

async function start(settings: Settings = {}, on = host): Promise<ZooKeeperServer> {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
  ends.push(() => rmSync(dataDir, { recursive: true }))
  const server = await ZooKeeperServer.start(on, zooKeeperConfig({ dataDir, 'admin.enableServer': false, ...stores, ...settings }))
  ends.push(() => server.stop())
  return server
}
async function connect(port: number, properties: Record<string, string> = {}, name = 'localhost'): Promise<ZooKeeperClient> {
  const security = clientSecurityFrom(host, new Map(Object.entries(properties)))
  const client = await ZooKeeperClient.connect(host, {
    connect: `${name}:${port}`,
    sessionTimeoutMs: 10_000,
    connectTimeoutMs: 700,
    security,
  })
  ends.push(() => client.abandon())
  return client
}
const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'done',
    (error: unknown) => (isZooKeeperError(error) ? error.codeName : String(error)),
  )

test('the port for TLS lets clients in that have a certificate, and its name opens the znodes of that name', async () => {
  const server = await start({ secureClientPort: await freePort(), clientPort: 0 })
  const [alice, stranger] = [await connect(server.securePort!, withCertificate), await connect(server.port)]
  await alice.create('/hers', 'x', { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] })
  expect((await alice.getAcl('/hers')).acl).toEqual([{ perms: 31, id: { scheme: 'x509', id: 'CN=alice,O=Test' } }])
  expect([await codeOf(alice.getData('/hers')), await codeOf(stranger.getData('/hers'))]).toEqual(['done', 'NoAuth'])
  expect(await codeOf(connect(server.securePort!, withoutCertificate))).toBe('ConnectionLoss')
  expect(await codeOf(connect(server.securePort!))).toBe('ConnectionLoss')
})

test('a client needs no certificate if the server asks for none, and checks the name of the server', async () => {
  const server = await start({ 'secureClientPort': await freePort(), 'ssl.clientAuth': 'none', 'ssl.trustStore.location': '' })
  expect(server.config.hasClientPort).toBe(false)
  const port = server.securePort!
  expect(await codeOf((await connect(port, withoutCertificate)).exists('/'))).toBe('done')
  await expect(connect(port, withoutCertificate, '127.0.0.2')).rejects.toThrow(/IP: 127\.0\.0\.2 is not in the cert/)
  const unchecked = { ...withoutCertificate, 'zookeeper.ssl.hostnameVerification': 'false' }
  expect(await codeOf((await connect(port, unchecked, '127.0.0.2')).exists('/'))).toBe('done')
})

test("a certificate with its signer's name is trusted, as ZooKeeper's own script makes them, and one that nobody has signed is not", async () => {
  const server = await start({ 'secureClientPort': await freePort(), 'ssl.trustStore.location': store('namesake-root.pem') })
  const client = (name: string) => ({ ...withCertificate, 'zookeeper.ssl.keyStore.location': store(name) })
  expect(await (await connect(server.securePort!, client('namesake.pem'))).whoAmI()).toContainEqual({
    scheme: 'x509',
    user: 'CN=namesake,O=Test',
  })
  expect(await codeOf(connect(server.securePort!, client('stranger.pem')))).toBe('ConnectionLoss')
  expect(await codeOf(connect(server.securePort!, client('client.p12')))).toBe('ConnectionLoss')
})

test('with client.portUnification the client port takes both kinds of clients, and four-letter words', async () => {
  const server = await start({ 'clientPort': 0, 'client.portUnification': true, 'X509AuthenticationProvider.superUser': 'CN=alice,O=Test' })
  const [alice, other] = [await connect(server.port, withCertificate), await connect(server.port)]
  await other.create('/his', 'x', { acl: [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }] })
  expect([await codeOf(alice.getData('/his')), await codeOf(other.getData('/his'))]).toEqual(['done', 'NoAuth'])
  const silent = connectPlainly(server.port, '127.0.0.1')
  const word = connectPlainly(server.port, '127.0.0.1', () => word.write('srvr'))
  ends.push(() => silent.destroy())
  expect(String(await new Promise((done) => word.once('data', done)))).toContain('Mode: standalone')
})

test('the AdminServer speaks HTTPS with the keys of the ensemble, and asks for a certificate if it has to', async () => {
  const settings = Object.fromEntries(Object.entries(stores).map(([key, value]) => [key.replace('ssl.', 'ssl.quorum.'), value]))
  const ask = async (server: ZooKeeperServer, protocol: 'http' | 'https', certificate?: 'certificate'): Promise<string> => {
    const tls = {
      ca: readFileSync(store('ca.pem')),
      ...(certificate && { pfx: readFileSync(store('client.p12')), passphrase: 'hush-hush' }),
    }
    const url = `${protocol}://localhost:${server.adminPort}/commands/ruok`
    return new Promise((done) => {
      const request = protocol === 'https' ? getSecurely(url, { ...tls, agent: false }, answered) : get(url, answered)
      function answered(response: IncomingMessage): void {
        response.resume()
        done(String(response.statusCode))
      }
      request.on('error', () => done('refused'))
    })
  }
  const admin = { 'clientPort': 0, 'admin.enableServer': true, 'admin.serverPort': 0, ...settings }
  const forced = await start({ ...admin, 'admin.forceHttps': true, 'admin.needClientAuth': true })
  expect([await ask(forced, 'https', 'certificate'), await ask(forced, 'https'), await ask(forced, 'http')]).toEqual([
    '200',
    'refused',
    'refused',
  ])
  const unified = await start({ ...admin, 'admin.portUnification': true })
  expect([await ask(unified, 'https'), await ask(unified, 'http')]).toEqual(['200', '200'])
  await expect(start({ ...admin, 'admin.forceHttps': true, 'ssl.quorum.keyStore.location': '' })).rejects.toThrow(ConfigError)
})

test('settings of TLS that cannot be used stop the start, and the message names them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
  ends.push(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'damaged'), readFileSync(store('server.p12')).subarray(0, 99))
  writeFileSync(join(folder, 'password'), 'hush-hush\n')
  const refusals: [Settings, RegExp][] = [
    [{ 'ssl.keyStore.location': '' }, /set ssl\.keyStore\.location/],
    [{ 'ssl.keyStore.location': join(folder, 'none') }, /^ssl\.keyStore\.location=.*none cannot be used: ENOENT/],
    [{ 'ssl.keyStore.location': join(folder, 'damaged') }, /^ssl\.keyStore\.location=.*damaged cannot be used/],
    [{ 'ssl.keyStore.password': 'other' }, /^ssl\.keyStore\.location=.*server\.p12 cannot be used/],
    [{ 'ssl.trustStore.location': '' }, /ssl\.clientAuth=need needs ssl\.trustStore\.location/],
    [{ 'ssl.clientAuth': 'maybe' }, /ssl\.clientAuth=maybe is none of/],
    [{ 'ssl.protocol': 'SSLv3' }, /^ssl\.protocol cannot be used: SSLv3/],
    [{ 'ssl.ciphersuites': 'TLS_NULL' }, /^ssl\.ciphersuites cannot be used/],
    [{ 'ssl.crl': 'true' } as Settings, /^ssl\.crl=true is refused/],
  ]
  const secureClientPort = await freePort()
  for (const [settings, message] of refusals) {
    await expect(start({ secureClientPort, ...settings })).rejects.toThrow(ConfigError)
    await expect(start({ secureClientPort, ...settings })).rejects.toThrow(message)
  }
  await start({ secureClientPort, 'ssl.keyStore.password': 'other', 'ssl.keyStore.passwordPath': join(folder, 'password') })
})

test('a server names a certificate that has expired or ends soon', async () => {
  const { privateKey: key } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const folder = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
  ends.push(() => rmSync(folder, { recursive: true }))
  const day = 86_400_000
  const linesFor = async (until: number): Promise<string> => {
    const times = { from: Date.now() - 100 * day, until: Date.now() + until }
    const certificate = issueCertificate({
      subject: 'old',
      key,
      issuer: undefined,
      hosts: ['localhost'],
      serial: Buffer.alloc(8, 1),
      ...times,
    })
    const file = join(folder, 'server.pem')
    writeFileSync(file, `${String(key.export({ format: 'pem', type: 'pkcs8' }))}${certificate}`)
    const lines: string[] = []
    const logger = consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) })
    const tls = { 'secureClientPort': await freePort(), 'ssl.keyStore.location': file, 'ssl.keyStore.password': '' }
    await start({ ...tls, clientPort: 0 }, { ...host, logger })
    return lines.filter((line) => line.includes('certificate')).join('\n')
  }
  expect(await linesFor(-day)).toMatch(/ERROR.*the certificate of this server has expired.*ssl\.keyStore\.location/)
  expect(await linesFor(5 * day)).toMatch(/WARN.*ends soon/)
  expect(await linesFor(50 * day)).toBe('')
})

test('with client.certReload a replaced certificate is used without a restart, and one that cannot be used is not', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
  ends.push(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'server.p12')
  const replaceBy = (name: string): void => writeFileSync(file, readFileSync(store(name)))
  replaceBy('server.p12')
  const port = await freePort()
  const lines: string[] = []
  const logged = nodeHost({ logger: consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) }) })
  await start({ 'secureClientPort': port, 'client.certReload': true, 'ssl.keyStore.location': file, 'ssl.clientAuth': 'none' }, logged)
  const shown = (): Promise<string> =>
    new Promise((done, failed) => {
      const socket = connectSecurely({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
        done(String(socket.getPeerCertificate().subject.CN))
        socket.destroy()
      })
      socket.on('error', failed)
    })
  expect(await shown()).toBe('localhost')
  replaceBy('client.p12')
  await expect.poll(shown, { timeout: 10_000 }).toBe('alice')
  replaceBy('ca.pem')
  await expect.poll(() => lines.join(), { timeout: 10_000 }).toContain('changed certificates cannot be used')
  expect(await shown()).toBe('alice')
})

test('server and client take a trust store without a password, and one that holds a key', async () => {
  const server = await start({ 'secureClientPort': await freePort(), 'ssl.trustStore.password': '' })
  const client = { ...withCertificate, 'zookeeper.ssl.trustStore.location': store('with-key.jks') }
  expect(await codeOf((await connect(server.securePort!, client)).exists('/'))).toBe('done')
})

test("a server's certificate may be for the address of its name, or for the name of its address", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
  ends.push(() => rmSync(folder, { recursive: true }))
  const codeFor = async (certified: string, asked: string): Promise<string> => {
    const { key, certificate } = identity('server', { hosts: [certified] })
    const file = join(folder, `${certified}.pem`)
    writeFileSync(file, key + certificate)
    const server = await start({
      'secureClientPort': await freePort(),
      'secureClientPortAddress': '127.0.0.1',
      'ssl.keyStore.location': file,
    })
    const security = clientSecurityFrom(host, new Map(Object.entries({ ...withCertificate, 'zookeeper.ssl.trustStore.location': file })))
    const connected = host.network.connect({ host: asked, port: server.securePort!, tls: security!.tls })
    return codeOf(connected.then((connection) => connection.destroy()))
  }
  expect(await codeFor('127.0.0.1', 'localhost')).toBe('done')
  expect(await codeFor((await host.network.nameOf('127.0.0.1'))!, '127.0.0.1')).toBe('done')
  expect(await codeFor('other', '127.0.0.1')).toContain('ERR_TLS_CERT_ALTNAME_INVALID')
  expect(await codeFor('127.0.0.2', 'localhost')).toContain('ERR_TLS_CERT_ALTNAME_INVALID')
})
