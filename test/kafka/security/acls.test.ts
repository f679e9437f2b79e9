/** The decision by ACLs, names in certificates, and a broker whose ACLs change while it runs. */
import { readFileSync, writeFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { kafkaAcls } from '../../../src/cli/kafka/kafka-acls.ts'
import { consoleLogger, silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { securityFrom } from '../../../src/kafka/client/client-settings.ts'
import type { Acl } from '../../../src/kafka/metadata/acl-store.ts'
import { decodeAcls, encodeAcls } from '../../../src/kafka/metadata/zookeeper/acl-znodes.ts'
import type { Operation } from '../../../src/kafka/protocol/acls.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import { Acls } from '../../../src/kafka/security/acls.ts'
import { principalRules } from '../../../src/kafka/security/principal-rules.ts'
import { derValues } from '../../../src/security/der.ts'
import { nameOf } from '../../../src/security/distinguished-name.ts'
import { uuidZero } from '../../../src/wire/schema.ts'
import { Ottla } from '../../../src/ottla.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { runTool } from '../../cli/tool-run.ts'

const acl = (principal: string, operation: Operation, permission: Acl['permission'] = 'ALLOW', host = '*'): Acl => ({
  principal: `User:${principal}`,
  host,
  operation,
  permission,
})
const client = (name: string, host = '10.0.0.1') => ({ principal: `User:${name}`, host })

test('an ACL allows what it names and implies; one that denies always wins', () => {
  const acls = new Acls({ allowedWithoutAcl: false })
  const on = (pattern: 'LITERAL' | 'PREFIXED', name: string, ...list: Acl[]) => acls.set({ type: 'TOPIC', pattern, name }, list)
  on('LITERAL', 'orders', acl('alice', 'READ'), acl('bob', 'ALL'), acl('bob', 'DESCRIBE', 'DENY'), acl('carol', 'ALTER_CONFIGS'))
  on('PREFIXED', 'ord', acl('dave', 'WRITE', 'ALLOW', '10.0.0.1'))
  on('PREFIXED', 'order', acl('alice', 'WRITE'), acl('*', 'DELETE', 'DENY'))
  on('LITERAL', '*', acl('*', 'CREATE'))
  const may = (name: string, operation: Operation, topic = 'orders', host?: string) =>
    acls.allows(client(name, host), operation, 'TOPIC', topic)
  expect([may('alice', 'READ'), may('alice', 'DESCRIBE'), may('alice', 'WRITE'), may('alice', 'ALTER')]).toEqual([true, true, true, false])
  expect([may('bob', 'READ'), may('bob', 'DESCRIBE'), may('bob', 'DELETE')]).toEqual([true, false, false])
  expect([may('carol', 'DESCRIBE_CONFIGS'), may('carol', 'DESCRIBE')]).toEqual([true, false])
  expect([may('dave', 'WRITE'), may('dave', 'WRITE', 'orders', '10.0.0.2'), may('dave', 'WRITE', 'or')]).toEqual([true, false, false])
  expect([may('eve', 'CREATE', 'any'), may('eve', 'READ', 'any')]).toEqual([true, false])
  expect(acls.allows(client('bob'), 'READ', 'GROUP', 'orders')).toBe(false)

  expect(acls.allowsOnAny(client('alice'), 'WRITE', 'TOPIC')).toBe(true)
  expect(acls.allowsOnAny(client('eve'), 'WRITE', 'TOPIC')).toBe(false)
  on('PREFIXED', 'o', acl('alice', 'WRITE', 'DENY'))
  expect(acls.allowsOnAny(client('alice'), 'WRITE', 'TOPIC')).toBe(false)

  acls.set({ type: 'TOPIC', pattern: 'LITERAL', name: 'orders' }, 'unreadable')
  expect([may('alice', 'READ'), may('bob', 'READ')]).toEqual([false, false])
})
test('a request with many long names is checked against prefixes at once', () => {
  const acls = new Acls({ allowedWithoutAcl: false })
  acls.set({ type: 'GROUP', pattern: 'PREFIXED', name: '7-' }, [acl('alice', 'READ')])
  const names = Array.from({ length: 1_000 }, (_, index) => `${index}-`.padEnd(32_000, 'x'))
  expect(names.filter((name) => acls.allows(client('alice'), 'READ', 'GROUP', name))).toEqual([names[7]])
})

test('a resource without ACLs is open only if the settings say so', () => {
  const open = new Acls({ allowedWithoutAcl: true })
  open.set({ type: 'TOPIC', pattern: 'LITERAL', name: 't' }, [acl('alice', 'READ')])
  expect(open.allows(client('bob'), 'WRITE', 'TOPIC', 'other')).toBe(true)
  expect(open.allows(client('bob'), 'READ', 'TOPIC', 't')).toBe(false)
})
test('ACLs are stored as Apache stores them, and read in the spelling of older releases', () => {
  const stored = '{"version":1,"acls":[{"principal":"User:a","permissionType":"Allow","operation":"DescribeConfigs","host":"*"}]}'
  expect(String(encodeAcls([acl('a', 'DESCRIBE_CONFIGS')]))).toBe(stored)
  expect(decodeAcls('/x', Buffer.from(stored.replace('DescribeConfigs', 'DESCRIBE_CONFIGS')))).toEqual([acl('a', 'DESCRIBE_CONFIGS')])
  for (const damaged of [stored.replace('Allow', 'Perhaps'), stored.replace('"version":1', '"version":2'), '{', '{"version":1}'])
    expect(() => decodeAcls('/x', Buffer.from(damaged)), damaged).toThrow('/x')
})

test('names in certificates are written as by Java', () => {
  // As printed by X500Principal.getName() for these encoded names.
  const names = {
    '306f310b3009060355040613024445310b30090603550408130242653114301206092a864886f70d01090116056140622e6331163014060355040a0c0d4578203c783e20227122205c62310c300a060355040b0c03413b423117301506035504030c0e416c2c206963652023312b323d33':
      'CN=Al\\, ice \\#1\\+2\\=3,OU=A\\;B,O=Ex \\<x\\> \\"q\\" \\\\b,1.2.840.113549.1.9.1=#16056140622e63,ST=Be,C=DE',
    '304331123010060a0992268993f22c6401011302753131123010060a0992268993f22c640119160265783119301706035504031310206c65616420616e6420747261696c20':
      'CN=\\ lead and trail\\ ,DC=ex,UID=u1',
    '3044310b3009060355040513023132310a3008060355040713017a3114300806035504091301783008060355040b1301793113301106035504030c0a4ac3bc7267656e2fc3a9':
      'CN=Jürgen/é,STREET=x+OU=y,L=z,2.5.4.5=#13023132',
  }
  for (const [hex, text] of Object.entries(names)) expect(nameOf(derValues(Buffer.from(hex, 'hex'))[0])).toBe(text)
})
test('rules make users of these names', () => {
  const map = (rules: string, name = 'CN=Duke,OU=Ops,O=Org') => principalRules('ssl.principal.mapping.rules', rules)(name)
  expect(map('DEFAULT')).toBe('CN=Duke,OU=Ops,O=Org')
  expect(map('RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2-$9/L, DEFAULT')).toBe('duke@ops-$9')
  expect(map('RULE:^CN=(.*?)$/$1/,RULE:^.*OU=x.*$/x/')).toBe('Duke,OU=Ops,O=Org')
  expect(map('RULE:^OU=x.*$/x/')).toBeUndefined()
  expect(map('RULE:^CN=(?<n>[^,]+).*$/${n}/')).toBe('Duke')
  expect(map(String.raw`,RULE:(?i)^cn=app\-([\w-.]+)\,O=\p{Alnum}+$/\$$1/U,`, 'CN=app-a.b-c,O=x1')).toBe('$A.B-C')
  for (const wrong of ['RULE:x', 'default', 'RULE:(/x/', 'RULE:CN=.*/$1/', 'RULE:(.*)/${n}/', 'RULE:(?:CN=(\\w+)|.)*/$1/'])
    expect(() => map(wrong), wrong).toThrow('ssl.principal.mapping.rules')
})

const folder = mkdtempSync(join(tmpdir(), 'ottla-acls-'))
const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const lines: string[] = []
let ottla: Ottla
beforeAll(async () => {
  const host = nodeHost()
  ottla = await Ottla.start({
    logger: consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) }),
    broker: {
      'listeners': 'PLAINTEXT://127.0.0.1:0,USERS://127.0.0.1:0,SSL://127.0.0.1:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,SSL:SSL',
      'listener.name.users.sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.users.plain.sasl.jaas.config': `${module} user_root="hush" user_alice="hush";`,
      'ssl.keystore.location': store('server.p12'),
      'ssl.keystore.password': 'hush-hush',
      'ssl.truststore.location': store('trust.jks'),
      'ssl.truststore.password': 'hush-hush',
      'ssl.client.auth': 'required',
      'ssl.principal.mapping.rules': 'RULE:^CN=([^,]*).*$/$1/L',
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:ANONYMOUS; User:root',
    },
  })
})
afterAll(async () => {
  await ottla.stop()
  rmSync(folder, { recursive: true })
})
const at = (listener: string): string => `127.0.0.1:${ottla.broker.listeners.find((one) => one.listener === listener)!.port}`
const settingsOf = (user: string): Record<string, string> => ({
  'security.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism': 'PLAIN',
  'sasl.jaas.config': `${module} username="${user}" password="hush";`,
})
function connected(listener: string, settings: Record<string, string>): KafkaClient {
  const host = nodeHost({ logger: silentLogger })
  const security = securityFrom(new Map(Object.entries(settings)), { host, file: () => undefined, readFile: readFileSync })
  return new KafkaClient({ host, bootstrapServers: at(listener), callTimeoutMs: 5_000, security })
}
const codeFor = async (from: KafkaClient, topic: string): Promise<number> => {
  const request = { topics: [{ name: topic, topicId: uuidZero }], allowAutoTopicCreation: false }
  return (await from.call({ kind: 'any' }, Metadata, request)).topics[0].errorCode
}

test('a client with a certificate is the user that the rules make of its name', async () => {
  const certified = connected('SSL', {
    'security.protocol': 'SSL',
    'ssl.truststore.location': store('trust.p12'),
    'ssl.truststore.password': 'hush-hush',
    'ssl.keystore.location': store('client.p12'),
    'ssl.keystore.password': 'hush-hush',
  })
  expect(await codeFor(certified, 'certified')).toBe(29)
  expect(lines.join('\n')).toMatch(/denied by the ACLs .*User:alice.*certified/)
  await certified.close()
})

test('kafka-acls.sh changes what a user may do at once, and a damaged znode lets only super users in', async () => {
  const file = join(folder, 'root.properties')
  writeFileSync(
    file,
    Object.entries(settingsOf('root'))
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  )
  const acls = (...argv: string[]) => runTool(kafkaAcls, ['--bootstrap-server', at('USERS'), '--command-config', file, ...argv])
  const root = connected('USERS', settingsOf('root'))
  const alice = connected('USERS', settingsOf('alice'))
  const topics = ['t', 'secret.1'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }))
  await root.call({ kind: 'controller' }, CreateTopics, { topics })
  expect(await codeFor(alice, 't')).toBe(29)
  expect(lines.join('\n')).toMatch(/denied by the ACLs .*User:alice.*127\.0\.0\.1.*DESCRIBE.*TOPIC/)
  expect(await acls('--add', '--topic', '*', '--operation', 'Read', '--allow-principal', 'User:alice')).toMatchObject({ code: 0 })
  expect([await codeFor(alice, 't'), await codeFor(alice, 'secret.1')]).toEqual([0, 0])
  const secret = ['--topic', 'secret.', '--resource-pattern-type', 'prefixed']
  expect(await acls('--add', ...secret, '--deny-principal', 'User:alice', '--operation', 'All')).toMatchObject({ code: 0 })
  expect([await codeFor(alice, 't'), await codeFor(alice, 'secret.1')]).toEqual([0, 29])
  expect((await acls('--list', '--topic', 'secret.1', '--resource-pattern-type', 'match')).out.match(/principal=User:alice/g)).toHaveLength(
    2,
  )
  expect(await acls('--remove', '--force', ...secret)).toMatchObject({ code: 0 })
  expect(await codeFor(alice, 'secret.1')).toBe(0)

  const zookeeper = await ZooKeeperClient.connect(nodeHost({ logger: silentLogger }), {
    connect: ottla.zookeeperConnect,
    sessionTimeoutMs: 10_000,
  })
  await zookeeper.create('/kafka-acl/Topic/t', '{"version":1,"acls":"none"}')
  await zookeeper.create('/kafka-acl-changes/acl_changes_', 'Topic:t', { mode: 'persistentSequential' })
  await expect.poll(() => codeFor(alice, 't')).toBe(29)
  expect(await codeFor(root, 't')).toBe(0)
  expect(lines.join('\n')).toMatch(/only super users may use it.*\/kafka-acl\/Topic\/t/)
  const refused = await acls('--add', '--topic', 't', '--operation', 'Read', '--allow-principal', 'User:alice')
  expect(refused.out + refused.err).toContain('Delete the znode and add the ACLs again')
  await zookeeper.delete('/kafka-acl/Topic/t')
  expect(await acls('--add', '--topic', 't', '--operation', 'Write', '--allow-principal', 'User:alice')).toMatchObject({ code: 0 })
  expect(await codeFor(alice, 't')).toBe(0)
  // The user of the certificate is Alice, too.
  expect(await acls('--remove', '--force', '--topic', '*')).toMatchObject({ code: 0 })
  await zookeeper.close()
  await Promise.all([root.close(), alice.close()])
})
