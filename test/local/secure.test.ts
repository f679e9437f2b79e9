/** `ottla up --secure`: what it makes, what it renews, and who gets in. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { zooKeeperLogin } from '../../src/program/zookeeper-security.ts'
import { protectionOf } from '../../src/local/security-files.ts'
import { parseUpOptions } from '../../src/cli/up/up-options.ts'
import { nodeHost } from '../../src/host/node.ts'
import { issueCertificate } from '../../src/security/certificates.ts'
import { ZooKeeperClient } from '../../src/zookeeper/client/client.ts'
import { isZooKeeperError } from '../../src/zookeeper/client/errors.ts'

const folder = mkdtempSync(join(tmpdir(), 'ottla-secure-'))
const started = new Map<ChildProcess, Promise<unknown>>()
afterAll(async () => {
  for (const [child, ended] of started) {
    child.kill('SIGTERM')
    await ended
  }
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
})
const bin = join(import.meta.dirname, '../../bin')

async function up(...args: string[]): Promise<{ text: string; stop: () => Promise<unknown> }> {
  const child = spawn(join(bin, 'ottla'), ['up', '--kafka-port', '0', '--zookeeper-port', '0', '--console-port', '0', ...args], {
    cwd: folder,
  })
  let text = ''
  const ended = new Promise((done) => child.once('close', done))
  started.set(child, ended)
  await new Promise<void>((done, failed) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        text += chunk.toString()
        if (text.includes('Ctrl-C')) done()
      })
    void ended.then(() => failed(new Error(text)))
  })
  return { text, stop: () => (child.kill('SIGTERM'), ended) }
}

/** What a client of ZooKeeper reads in a znode with a password, or why it does not. `logins`: a JAAS file. */
async function secretAt(connect: string, logins?: string): Promise<string> {
  const host = nodeHost()
  const security = logins === undefined ? undefined : zooKeeperLogin(host, logins)
  const client = await ZooKeeperClient.connect(host, { connect, sessionTimeoutMs: 10_000, security })
  try {
    return String((await client.getData('/config/users/alice')).data)
  } catch (error) {
    return isZooKeeperError(error) ? error.codeName : String(error)
  } finally {
    client.abandon()
  }
}
const zookeeperIn = (text: string): string => /ZooKeeper +(\S+)/.exec(text)![1]

test('the printed commands work, nothing else gets in, and the next start continues with the same files', async () => {
  const first = await up('--secure', '--brokers', '2', '--zookeepers', '3', '--data-dir', 'two')
  const commands = first.text.split('\n').filter((line) => line.startsWith('  ') && line.includes('--data-dir') === line.includes('status'))
  const typed = commands.filter((line) => /kafka-|ottla status/.test(line))
  expect(typed).toHaveLength(4)
  const run = (command: string) => spawnSync('bash', ['-c', command], { cwd: folder, encoding: 'utf8', timeout: 60_000 })
  const [create, produce, consume, status] = typed
  expect(run(create)).toMatchObject({ status: 0 })
  // The brokers receive the topic one after the other, and the producer tries for a moment only.
  await expect.poll(() => run(status).status, { timeout: 60_000 }).toBe(0)
  expect(run(produce)).toMatchObject({ status: 0 })
  expect(run(consume).stdout).toBe('Hello, world\n')

  const servers = /Kafka +(\S+)/.exec(first.text)![1]
  const list = (config: string) =>
    spawnSync(join(bin, 'kafka-topics.sh'), ['--bootstrap-server', servers, '--list', '--command-config', config], {
      cwd: folder,
      encoding: 'utf8',
      timeout: 60_000,
    })
  const settings = readFileSync(join(folder, 'two/security/client.properties'), 'utf8')
  const password = /password="(.*)"/.exec(settings)![1]
  writeFileSync(join(folder, 'wrong.properties'), settings.replace(password, 'a guess'))
  writeFileSync(join(folder, 'untrusted.properties'), settings.replace(/^ssl.*\n/gm, ''))
  expect(list('two/security/client.properties')).toMatchObject({ status: 0, stdout: expect.stringContaining('hello') })
  expect(list('wrong.properties')).toMatchObject({ status: 1, stderr: expect.stringContaining('Invalid username or password') })
  expect(list('untrusted.properties')).toMatchObject({ status: 1, stderr: expect.stringContaining('certificate') })

  for (const coordinator of zookeeperIn(first.text).split(','))
    expect(await secretAt(coordinator), coordinator).toBe('SessionClosedRequireSaslAuth')
  // Otherwise, a stranger could join the ensemble and receive everything.
  expect(readFileSync(join(folder, 'two/config/coordinator-1.cfg'), 'utf8')).toContain('\nquorum.auth.serverRequireSasl=true\n')

  const page = /Console +(\S+)/.exec(first.text)![1]
  expect((await fetch(page)).status).toBe(401)
  const authorization = `Basic ${Buffer.from(`admin:${password}`).toString('base64')}`
  const topics = await fetch(`${page}/api/topics`, { headers: { authorization } })
  expect([topics.status, await topics.text()]).toEqual([200, expect.stringContaining('hello')])
  const znode = await fetch(`${page}/api/znodes?path=/brokers/ids`, { headers: { authorization } })
  expect([znode.status, await znode.text()]).toEqual([200, expect.stringContaining('"0"')])
  await first.stop()

  for (const name of readdirSync(join(folder, 'two/config'))) expect(statSync(join(folder, 'two/config', name)).mode & 0o077, name).toBe(0)
  // Without the option, the folder stays protected.
  const second = await up('--data-dir', 'two')
  expect(second.text).toContain('Login      admin')
  expect(second.text).not.toContain('Made anew')
  expect(readFileSync(join(folder, 'two/security/client.properties'), 'utf8')).toBe(settings)
  await second.stop()
})

test('passwords that everyone could read in ZooKeeper are behind a login after a start with --secure', async () => {
  const dataDir = join(folder, 'opened')
  const serversIn = (text: string): string => /Kafka +(\S+)/.exec(text)![1]
  const alter = (servers: string, ...args: string[]) =>
    spawnSync(
      join(bin, 'kafka-configs.sh'),
      ['--bootstrap-server', servers, '--alter', '--entity-type', 'users', '--add-config', 'SCRAM-SHA-512=[password=SECRET]', ...args],
      { cwd: folder, encoding: 'utf8', timeout: 60_000 },
    )
  const open = await up('--data-dir', 'opened')
  expect(alter(serversIn(open.text), '--entity-name', 'alice')).toMatchObject({ status: 0 })
  const before = await secretAt(zookeeperIn(open.text))
  expect(before).toContain('stored_key')
  await open.stop()

  const secure = await up('--secure', '--data-dir', 'opened')
  const connect = zookeeperIn(secure.text)
  const logins = join(dataDir, 'security/zookeeper-jaas.conf')
  expect(await secretAt(connect)).toBe('SessionClosedRequireSaslAuth')
  expect(await secretAt(connect, logins)).toBe(before)
  const servers = serversIn(secure.text)
  for (const name of ['alice', 'bob'])
    expect(alter(servers, '--entity-name', name, '--command-config', 'opened/security/client.properties'), name).toMatchObject({
      status: 0,
    })
  expect(await secretAt(connect, logins)).not.toBe(before)

  const client = await ZooKeeperClient.connect(nodeHost(), {
    connect,
    sessionTimeoutMs: 10_000,
    security: zooKeeperLogin(nodeHost(), logins),
  })
  expect((await client.getAcl('/config/users/bob')).acl).toEqual([{ perms: 31, id: { scheme: 'sasl', id: 'broker' } }])
  await client.close()
  await secure.stop()
})

test('a certificate near its end or without a name of the server is renewed, and a damaged file is named', () => {
  const options = parseUpOptions(['--secure'])
  const dataDir = join(folder, 'data')
  const path = (name: string): string => join(dataDir, 'security', name)
  const text = (name: string): string => readFileSync(path(name), 'utf8')
  const first = protectionOf(options, dataDir)!
  expect(first.notice).toBeUndefined()
  for (const name of readdirSync(path(''))) expect(statSync(path(name)).mode & 0o077, name).toBe(0)
  expect(statSync(path('')).mode & 0o077).toBe(0)
  expect(statSync(dataDir).mode & 0o077, 'records and hashes of passwords').toBe(0)
  expect(protectionOf(options, dataDir)).toEqual(first)

  const server = text('server.pem')
  const elsewhere = parseUpOptions(['--secure', '--advertise', 'kafka.example:19092'])
  expect(protectionOf(elsewhere, dataDir)!.notice).toBe(`Made anew: ${path('server.pem')}`)
  expect(new X509Certificate(text('server.pem')).checkHost('kafka.example')).toBe('kafka.example')

  const key = createPrivateKey(text('ca.key'))
  const issuer = { subject: 'Ottla certificate authority', key }
  const year = 365 * 86_400_000
  const expired = { serial: Buffer.alloc(8, 1), from: Date.now() - 2 * year, until: Date.now() - year }
  writeFileSync(
    path('server.pem'),
    server.replace(/-----BEGIN CERT.*/s, issueCertificate({ ...expired, subject: 'old', key, issuer, hosts: ['localhost'] })),
  )
  expect(protectionOf(options, dataDir)!.notice).toBe(`Made anew: ${path('server.pem')}`)
  // Certificates that the old authority signed stay valid with the new one, which has the same key.
  const certified = text('server.pem')
  writeFileSync(path('ca.pem'), issueCertificate({ ...expired, ...issuer, issuer: undefined, hosts: undefined }))
  expect(protectionOf(options, dataDir)!.notice).toBe(`Made anew: ${path('ca.pem')}`)
  expect(text('server.pem')).toBe(certified)
  expect(Date.parse(new X509Certificate(text('ca.pem')).validTo)).toBeGreaterThan(Date.now() + 9 * year)

  writeFileSync(path('ca.key'), 'damaged')
  expect(() => protectionOf(options, dataDir)).toThrow(`${path('ca.key')} is damaged`)
})

test('what would undo the protection is refused by name', () => {
  for (const [args, words] of [
    [['--logs', 'x.log'], 'the search server has no logins'],
    [['--search-port', '0'], 'the search server has no logins'],
    [['--brokers', '0'], '--brokers 0 starts none'],
    [['--override', 'authorizer.class.name='], '--override authorizer.class.name: --secure sets this key'],
    [['--override', 'listeners=PLAINTEXT://:9092'], '--override listeners: --secure sets this key'],
  ] as const)
    expect(() => protectionOf(parseUpOptions(['--secure', ...args]), join(folder, 'refused')), args.join(' ')).toThrow(words)
})
