import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import type { LogFacts, Logger } from '../../../src/host/host.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { isZooKeeperError } from '../../../src/zookeeper/client/errors.ts'
import { clientSecurityFrom } from '../../../src/zookeeper/security/client-settings.ts'
import { loginAt, loginPlaces } from '../../../src/zookeeper/security/logins.ts'
import { ConfigError, zooKeeperConfig } from '../../../src/zookeeper/server/config.ts'
import { ZooKeeperServer } from '../../../src/zookeeper/server/server.ts'

const lines: string[] = []
const logger: Logger = {
  debug: (event, facts) => void lines.push(`${event} ${text(facts)}`),
  info: (event, facts) => void lines.push(`${event} ${text(facts)}`),
  warn: (event, facts) => void lines.push(`${event} ${text(facts)}`),
  error: (event, facts) => void lines.push(`${event} ${text(facts)}`),
  named: () => logger,
}
const text = (facts: LogFacts | undefined): string => Object.values(facts ?? {}).join(' ')
const host = nodeHost({ logger })
const ends: (() => unknown)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end()
  lines.splice(0)
})

const users = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="first secret" user_bob="second secret"; };'
type Settings = Partial<Parameters<typeof zooKeeperConfig>[0]>

async function start(settings: Settings = {}, jaas = users): Promise<ZooKeeperServer> {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-logins-'))
  ends.push(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'jaas.conf'), jaas)
  const login = { 'java.security.auth.login.config': join(folder, 'jaas.conf') }
  const config = zooKeeperConfig({ 'dataDir': folder, 'clientPort': 0, 'admin.enableServer': false, ...login, ...settings })
  const server = await ZooKeeperServer.start(host, config)
  ends.push(() => server.stop())
  return server
}
async function connect(server: ZooKeeperServer, login?: { username: string; password: string }): Promise<ZooKeeperClient> {
  const client = await ZooKeeperClient.connect(host, {
    connect: `127.0.0.1:${server.port}`,
    sessionTimeoutMs: 10_000,
    ...(login && { security: { tls: undefined, login: () => loginAt(loginPlaces.client, login, host.random.bytes(30)) } }),
  })
  ends.push(() => client.abandon())
  return client
}
const alice = { username: 'alice', password: 'first secret' }
const bob = { username: 'bob', password: 'second secret' }
const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'done',
    (error: unknown) => (isZooKeeperError(error) ? error.codeName : String(error)),
  )

test('a znode with an ACL of the scheme sasl opens for its user alone', async () => {
  const server = await start()
  const [owner, other, stranger] = [await connect(server, alice), await connect(server, bob), await connect(server)]
  await owner.create('/hers', 'x', { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] })
  expect((await owner.getAcl('/hers')).acl).toEqual([{ perms: 31, id: { scheme: 'sasl', id: 'alice' } }])
  expect(await owner.whoAmI()).toContainEqual({ scheme: 'sasl', user: 'alice' })
  expect([await codeOf(owner.getData('/hers')), await codeOf(other.getData('/hers')), await codeOf(stranger.getData('/hers'))]).toEqual([
    'done',
    'NoAuth',
    'NoAuth',
  ])
})

test('a wrong password, an unknown user and a server without users end the client, and no password is logged', async () => {
  const server = await start()
  for (const login of [
    { ...alice, password: 'wrong secret' },
    { username: 'eve', password: 'wrong secret' },
  ])
    expect(await codeOf(connect(server, login))).toBe('AuthFailed')
  expect(lines.filter((line) => line.startsWith('a login failed'))).toHaveLength(2)
  const open = await start({ 'java.security.auth.login.config': '' })
  await expect(connect(open, alice)).rejects.toThrow('the server has no logins')
  expect(lines.join('\n')).not.toContain('secret')
})

test.each([
  { sessionRequireClientSASLAuth: true },
  { requireClientAuthScheme: 'sasl' },
  { 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'sasl' },
])('requests without a login are refused: %o', async (settings) => {
  const server = await start(settings)
  expect(await codeOf((await connect(server)).exists('/'))).toBe('SessionClosedRequireSaslAuth')
  expect(await codeOf((await connect(server)).create('/large', Buffer.alloc(20_000)))).toBe('ConnectionLoss')
  expect(await codeOf((await connect(server, alice)).create('/large', Buffer.alloc(20_000)))).toBe('done')
  expect(await codeOf((await connect(server, bob)).exists('/'))).toBe('done')
  await expect(start({ ...settings, 'java.security.auth.login.config': '' })).rejects.toThrow(ConfigError)
  await expect(start(settings, 'Client { x.DigestLoginModule required; };')).rejects.toThrow(/jaas\.conf has no section Server/)
  // Apache's server starts like this, and the tests of the C client want it.
  const provider = { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' }
  const closed = await start({ ...settings, ...provider, 'java.security.auth.login.config': '' })
  expect(await codeOf((await connect(closed)).exists('/'))).toBe('SessionClosedRequireSaslAuth')
  await expect(connect(closed, alice)).rejects.toThrow('the server has no logins')
})

test('a super user reads everything, and the user super whatever belongs to a user', async () => {
  const server = await start({ 'superUser': 'bob', 'SASLAuthenticationProvider.superPassword': 'third secret' })
  const owner = await connect(server, alice)
  await owner.create('/hers', 'x', { acl: [{ perms: 31, id: { scheme: 'sasl', id: 'alice' } }] })
  await owner.create('/locked', 'x', { acl: [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }] })
  const [all, common] = [await connect(server, bob), await connect(server, { username: 'super', password: 'third secret' })]
  expect([await codeOf(all.getData('/hers')), await codeOf(all.getData('/locked'))]).toEqual(['done', 'done'])
  expect([await codeOf(common.getData('/hers')), await codeOf(common.getData('/locked'))]).toEqual(['done', 'NoAuth'])
})

test('a JAAS file that is missing, damaged or made for Kerberos stops the start', async () => {
  await expect(start({ 'java.security.auth.login.config': '/nowhere/jaas.conf' })).rejects.toThrow(/the JAAS file \/nowhere\/jaas\.conf/)
  await expect(start({}, 'Server { x.DigestLoginModule required user_a="secret" }')).rejects.toThrow(/is not a valid JAAS file/)
  await expect(start({}, 'Server { com.sun.security.auth.module.Krb5LoginModule required; };')).rejects.toThrow(/Kerberos is not/)
})

test.each(['plain.PlainLoginModule', 'scram.ScramLoginModule'])("the sections Server and Client may have Kafka's %s", async (name) => {
  const module = `org.apache.kafka.common.security.${name} required`
  const server = await start(
    { sessionRequireClientSASLAuth: true },
    `Server { ${module} username="admin" password="own" user_alice="first secret"; ${module} user_bob="second secret"; };
     Client { ${module} username="alice" password="first secret"; };`,
  )
  const security = clientSecurityFrom(host, new Map([['java.security.auth.login.config', server.config.logins.file!]]))
  const client = await ZooKeeperClient.connect(host, { connect: `127.0.0.1:${server.port}`, sessionTimeoutMs: 10_000, security })
  ends.push(() => client.abandon())
  expect(await client.whoAmI()).toContainEqual({ scheme: 'sasl', user: 'alice' })
  expect(await (await connect(server, bob)).whoAmI()).toContainEqual({ scheme: 'sasl', user: 'bob' })
  expect(await codeOf(connect(server, { username: 'admin', password: 'own' })), 'only user_NAME makes a user').not.toBe('done')
})
