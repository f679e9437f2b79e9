import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { zookeeperSecurityMigration } from '../../src/cli/kafka/zookeeper-security-migration.ts'
import { silentLogger } from '../../src/host/logger.ts'
import { nodeHost } from '../../src/host/node.ts'
import { zooKeeperConnection } from '../../src/kafka/broker/zookeeper-mode.ts'
import { parseBrokerConfig } from '../../src/kafka/config/broker-settings.ts'
import { parseProperties } from '../../src/text/properties.ts'
import { KafkaZooKeeper } from '../../src/kafka/metadata/zookeeper/kafka-zookeeper.ts'
import { zooKeeperConfig } from '../../src/zookeeper/server/config.ts'
import { ZooKeeperServer } from '../../src/zookeeper/server/server.ts'
import { runTool } from './tool-run.ts'

const host = nodeHost({ logger: silentLogger })
const folder = mkdtempSync(join(tmpdir(), 'ottla-migration-'))
const loginFile = join(folder, 'jaas.conf')
const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const before = process.env['KAFKA_OPTS']
let server: ZooKeeperServer
let zookeeper: KafkaZooKeeper

beforeAll(async () => {
  writeFileSync(loginFile, `Server { ${module} user_kafka="secret"; }; Client { ${module} username="kafka" password="secret"; };`)
  const config = { 'dataDir': folder, 'clientPort': 0, 'admin.enableServer': false, 'java.security.auth.login.config': loginFile }
  server = await ZooKeeperServer.start(host, zooKeeperConfig(config))
  zookeeper = await KafkaZooKeeper.connect(host, connectionOf(loginFile))
  await zookeeper.makePersistentPaths()
})
afterAll(async () => {
  if (before === undefined) delete process.env['KAFKA_OPTS']
  else process.env['KAFKA_OPTS'] = before
  await zookeeper.close()
  await server.stop()
  rmSync(folder, { recursive: true })
})
function connectionOf(file: string | undefined): ReturnType<typeof zooKeeperConnection> {
  const text = `zookeeper.connect=127.0.0.1:${server.port}\nzookeeper.set.acl=true`
  const { settings } = parseBrokerConfig(parseProperties(text, 'server.properties'))
  return zooKeeperConnection(host, { settings: settings!, loginFile: file, properties: undefined })
}
const aclOf = async (path: string): Promise<string> =>
  (await zookeeper.run((client) => client.getAcl(path))).acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${perms}`).join(' ')
const migrate = (...argv: string[]) => runTool(zookeeperSecurityMigration, [`--zookeeper.connect=127.0.0.1:${server.port}`, ...argv])

test('with zookeeper.set.acl only the brokers may change znodes, and read passwords; without a login it is refused', async () => {
  expect(await aclOf('/brokers/topics')).toBe('sasl:kafka:31 world:anyone:1')
  expect(await aclOf('/config/users')).toBe('sasl:kafka:31')
  expect(await aclOf('/consumers')).toBe('world:anyone:31')
  expect(() => connectionOf(undefined)).toThrow(/^zookeeper\.set\.acl=true needs a user at ZooKeeper/)
})

test('zookeeper-security-migration.sh opens the znodes and protects them again, and needs a login', async () => {
  delete process.env['KAFKA_OPTS']
  expect(await migrate('--zookeeper.acl=unsecure')).toMatchObject({ code: 1, err: expect.stringMatching(/^The ACLs need a user/) })
  process.env['KAFKA_OPTS'] = `-Djava.security.auth.login.config=${loginFile}`
  expect(await migrate('--zookeeper.acl=open')).toMatchObject({ code: 1, err: expect.stringMatching(/^--zookeeper\.acl is open/) })
  expect(await migrate('--zookeeper.acl=secure', '--enable.path.check')).toMatchObject({
    code: 1,
    out: expect.stringMatching(/Exit the command\.\n$/),
  })
  expect(await migrate('--zookeeper.acl=unsecure')).toMatchObject({ code: 0, err: '' })
  expect([await aclOf('/'), await aclOf('/config/users')]).toEqual(['world:anyone:31', 'world:anyone:31'])
  expect(await migrate('--zookeeper.acl=secure')).toMatchObject({ code: 0, err: '' })
  expect([await aclOf('/'), await aclOf('/config/users')]).toEqual(['sasl:kafka:31 world:anyone:1', 'sasl:kafka:31'])
})
