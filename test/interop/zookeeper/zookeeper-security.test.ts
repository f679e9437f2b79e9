/** Logins and TLS between Apache's and Ottla's ZooKeeper servers and their clients: Java, kazoo, brokers and tools. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import type { ZooKeeperError } from '../../../src/zookeeper/client/errors.ts'
import { clientSecurityFrom } from '../../../src/zookeeper/security/client-settings.ts'
import { freePort } from '../../free-port.ts'
import { Ensemble, made } from '../ensemble.ts'
import { memberLogins, protectedMembers } from '../member-security.ts'
import { run, succeed } from '../process.ts'
import { describeWith, python, smallJava, where } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Maker, type Server } from '../target.ts'

const host = nodeHost({ logger: silentLogger })
const makers: readonly Maker[] = ['ottla', 'apache']
const users = { alice: 'first secret', bob: 'second secret' }
const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

describeWith(['apache', 'python'], 'a ZooKeeper server whose clients log in', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-security-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const jaas = (name: string, text: string): string => {
    const file = join(folder, `${name}.conf`)
    writeFileSync(file, text)
    return `-Djava.security.auth.login.config=${file}`
  }
  const serverLogins = jaas('server', `Server { ${login} user_alice="${users.alice}" user_bob="${users.bob}"; };`)
  const loginOf = (user: keyof typeof users, password = users[user]): string =>
    jaas(`${user}-${password.length}`, `Client { ${login} username="${user}" password="${password}"; };`)

  const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
  const tls = (prefix: string, name: 'server' | 'client'): Record<string, string> => ({
    [`${prefix}ssl.keyStore.location`]: store(`${name}.p12`),
    [`${prefix}ssl.keyStore.password`]: 'hush-hush',
    [`${prefix}ssl.trustStore.location`]: store('trust.jks'),
    [`${prefix}ssl.trustStore.password`]: 'hush-hush',
  })
  const flagsFor = (properties: Record<string, string>): string[] => Object.entries(properties).map(([key, value]) => `-D${key}=${value}`)

  const servers = new Map<Maker, Server>()
  const securePorts = new Map<Maker, { port: number }>()
  const brokers: Server[] = []
  disposeOf(() => [...brokers, ...servers.values()])
  beforeAll(async () => {
    const start = async (maker: Maker): Promise<void> => {
      const port = await freePort()
      securePorts.set(maker, { port })
      servers.set(
        maker,
        await startZookeeper({
          maker,
          // The JVM reads the second variable.
          env: { SERVER_JVMFLAGS: serverLogins, JDK_JAVA_OPTIONS: serverLogins },
          config: {
            'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
            'serverCnxnFactory': 'org.apache.zookeeper.server.NettyServerCnxnFactory',
            'secureClientPort': port,
            ...tls('', 'server'),
          },
        }),
      )
    }
    await Promise.all(makers.map(start))
  })

  /** Apache's or Ottla's command line. */
  const shells: Readonly<
    Record<Maker, (flags: readonly string[], address: string, commands: readonly string[]) => ReturnType<typeof run>>
  > = {
    ottla: (flags, address, commands) =>
      run(program('zkCli.sh'), ['-server', address], { input: commands.join('\n'), env: { CLIENT_JVMFLAGS: flags.join(' ') } }),
    apache: (flags, address, commands) =>
      run('java', [...smallJava, ...flags, '-cp', where('apache'), 'org.apache.zookeeper.ZooKeeperMain', '-server', address], {
        input: commands.join('\n'),
      }),
  }

  /** What Ottla's client gets: the data of a znode, or the name of an error. */
  const read = async (address: string, path: string, user?: keyof typeof users, password?: string): Promise<string | undefined> => {
    const login = user && loginOf(user, password)
    const security = clientSecurityFrom(
      host,
      new Map(login ? [['java.security.auth.login.config', login.slice(login.indexOf('=') + 1)]] : []),
    )
    try {
      const client = await ZooKeeperClient.connect(host, { connect: address, sessionTimeoutMs: 20_000, security })
      const { data } = await client.getData(path).finally(() => client.close())
      return data?.toString()
    } catch (error) {
      return (error as ZooKeeperError).codeName
    }
  }
  /** Every server with both command lines. */
  const pairs = makers.flatMap((maker) => makers.map((by) => ({ maker, by })))
  const addressOf = (maker: Maker): string => servers.get(maker)!.address

  test('each server knows Apache’s and Ottla’s clients by their certificates', async () => {
    await Promise.all(
      pairs.map(async ({ maker, by }) => {
        const path = `/certified-${by}`
        const flags = flagsFor({
          ...tls('zookeeper.', 'client'),
          'zookeeper.client.secure': 'true',
          'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
        })
        const commands = [`create ${path} hers auth::cdrwa`, `getAcl ${path}`]
        expect((await shells[by](flags, `localhost:${securePorts.get(maker)!.port}`, commands)).stdout).toContain(
          `'x509,'CN=alice%2CO=Test`,
        )
        expect(await read(addressOf(maker), path, 'alice')).toBe('NoAuth')
      }),
    )
  })

  test("each server knows the users of Java's, kazoo's and Ottla's client", async () => {
    // One after the other: Apache's server confuses two users that log in at the same moment, because it has one place for the name.
    for (const { maker, by } of pairs) {
      const address = addressOf(maker)
      const [path, later] = [`/by-${by}`, `/later-${by}`]
      const commands = [`create ${path} hers sasl:alice:cdrwa`, `create ${later} x auth::r`, `getAcl ${later}`]
      expect((await shells[by]([loginOf('alice')], address, commands)).stdout).toMatch(/'sasl,'alice\s*: r/)
      expect([await read(address, path, 'alice'), await read(address, path, 'bob'), await read(address, path)]).toEqual([
        'hers',
        'NoAuth',
        'NoAuth',
      ])
      expect((await shells[by]([loginOf('alice', 'wrong')], address, [`get ${path}`])).stdout).not.toContain('hers')
    }
    for (const server of servers.values()) {
      const { address } = server
      expect(await read(address, '/by-apache', 'alice', 'wrong')).toBe('AuthFailed')
      expect(await python('kazoo_login', address, 'bob', users.bob, '/by-kazoo', 'bob')).toEqual({ data: 'by kazoo' })
      expect(await python('kazoo_login', address, 'alice', users.alice, '/by-kazoo')).toEqual({ error: 'NoAuthError' })
      expect(await python('kazoo_login', address, 'bob', 'wrong', '/by-kazoo')).toEqual({ error: 'AuthFailedError' })
      for (const password of Object.values(users)) expect(server.log()).not.toContain(password)
    }
  })

  test('Apache’s and Ottla’s brokers log in over TLS, at each other’s ZooKeeper, and protect the same znodes', async () => {
    const acls = await Promise.all(
      makers.map(async (maker) => {
        const other = maker === 'ottla' ? 'apache' : 'ottla'
        const client = loginOf('alice')
        const port = securePorts.get(other)!.port
        const broker = await startKafka({
          maker,
          zookeeper: `localhost:${port}/of-${maker}`,
          env: { KAFKA_OPTS: client, JDK_JAVA_OPTIONS: client },
          config: {
            'zookeeper.set.acl': true,
            'zookeeper.ssl.client.enable': true,
            'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
            ...Object.fromEntries(Object.entries(tls('zookeeper.', 'client')).map(([key, value]) => [key.toLowerCase(), value])),
          },
        })
        brokers.push(broker)
        const tool = (name: string, ...args: string[]) => succeed(program(name), ['--bootstrap-server', broker.address, ...args])
        await tool('kafka-topics.sh', '--create', '--topic', 'orders')
        await tool(
          'kafka-configs.sh',
          '--alter',
          '--add-config',
          'SCRAM-SHA-512=[password=x]',
          '--entity-type',
          'users',
          '--entity-name',
          'u',
        )
        await tool('kafka-configs.sh', '--alter', '--add-config', 'retention.ms=9', '--entity-type', 'topics', '--entity-name', 'orders')
        const zookeeper = await ZooKeeperClient.connect(host, {
          connect: `${servers.get(other)!.address}/of-${maker}`,
          sessionTimeoutMs: 20_000,
          security: clientSecurityFrom(host, new Map([['java.security.auth.login.config', client.slice(client.indexOf('=') + 1)]])),
        })
        const found = [await aclsBelow(zookeeper, '/')]
        for (const wanted of ['unsecure', 'secure']) {
          const args = [`--zookeeper.acl=${wanted}`, `--zookeeper.connect=${servers.get(other)!.address}/of-${maker}`]
          if (maker === 'ottla') await succeed(program('zookeeper-security-migration.sh'), args, { env: { KAFKA_OPTS: client } })
          else await succeed('java', [...smallJava, client, '-cp', where('apache'), 'kafka.admin.ZkSecurityMigrator', ...args])
          found.push(await aclsBelow(zookeeper, '/'))
        }
        await zookeeper.close()
        return found
      }),
    )
    const [ottla, apache] = acls
    expect(ottla.map((found) => found['/config/users/u'])).toEqual([
      'x509:CN=alice,O=Test:31 sasl:alice:31',
      'world:anyone:31',
      'sasl:alice:31',
    ])
    expect(ottla).toEqual(apache)
  })
})

describeWith(['apache'], 'an ensemble of Apache and Ottla with TLS and logins', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-members-'))
  let ensemble: Ensemble | undefined
  afterAll(async () => {
    await ensemble?.dispose()
    rmSync(folder, { recursive: true })
  })
  test('elects a leader and replicates', async () => {
    ensemble = await Ensemble.start(['ottla', 'apache', 'ottla'], { env: memberLogins(folder), config: protectedMembers })
    await made(await ensemble.connect(), '/a', 'x')
    await ensemble.caughtUp()
    await ensemble.agreed()
  })
})

async function aclsBelow(client: ZooKeeperClient, path: string): Promise<Record<string, string>> {
  const { acl } = await client.getAcl(path)
  const names = await client.listChildren(path)
  const below = await Promise.all(names.map((name) => aclsBelow(client, path === '/' ? `/${name}` : `${path}/${name}`)))
  return Object.assign({ [path]: acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${perms}`).join(' ') }, ...below) as Record<
    string,
    string
  >
}
