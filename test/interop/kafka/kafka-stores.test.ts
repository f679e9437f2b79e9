/** Trust stores, host names and JAAS files that Apache's servers take. With `TARGET=apache`, they give the same answers. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaConnection } from '../../../src/kafka/client/connection.ts'
import { tlsFrom } from '../../../src/kafka/client/tls-settings.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import { freePort } from '../../free-port.ts'
import { identity } from '../../security/identities.ts'
import { run, succeed } from '../process.ts'
import { describeWith, smallJava, where } from '../programs.ts'
import { disposeOf, kafkaMaker, kafkaServer, program, startKafka, startZookeeper, type Server } from '../target.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const password = 'hush-hush'

describeWith(['apache', 'kcat'], 'a broker with listeners at localhost and several kinds of trust store', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-stores-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const root = identity('root')
  const issuing = identity('issuing', { signer: root })
  const keyStore = (name: string, signer = issuing): string => {
    const { key, chain } = identity(name, { signer, hosts: ['localhost'] })
    return file(`${name}.pem`, key + chain)
  }
  const authority = file('issuing.pem', issuing.certificate)
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const jaas = file('jaas.conf', `Server { ${module} user_kafka="hush"; }; Client { ${module} username="kafka" password="hush"; };`)
  const trustStores: Record<string, Record<string, string>> = {
    issuing: { 'ssl.truststore.location': authority, 'ssl.truststore.type': 'PEM' },
    open: { 'ssl.truststore.location': store('trust.jks') },
    mixed: { 'ssl.truststore.location': store('with-key.jks'), 'ssl.truststore.password': password },
    own: { 'ssl.truststore.location': store('server.p12'), 'ssl.truststore.password': password },
  }
  const ports = new Map<string, number>()
  let zookeeper: Server | undefined
  const brokers: Server[] = []
  disposeOf(() => [...brokers, zookeeper])
  // Apache's broker runs without its script here, so the JVM's own variable stands in.
  const env = { [kafkaMaker === 'apache' ? 'JAVA_TOOL_OPTIONS' : 'KAFKA_JMX_OPTS']: `-Djava.security.auth.login.config=${jaas}` }

  beforeAll(async () => {
    zookeeper = await startZookeeper({
      config: {
        'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
        'DigestAuthenticationProvider.enabled': false,
      },
      env: { JAVA_TOOL_OPTIONS: `-Djava.security.auth.login.config=${jaas}` },
    })
    for (const name of ['plaintext', 'ssl', ...Object.keys(trustStores)]) ports.set(name, await freePort())
    const ofListeners = Object.entries(trustStores).flatMap(([name, settings]) =>
      Object.entries({ ...settings, 'ssl.client.auth': 'required' }).map(
        ([key, value]) => [`listener.name.${name}.${key}`, value] as const,
      ),
    )
    const config = {
      'zookeeper.session.timeout.ms': 30_000,
      'zookeeper.set.acl': true,
      'listeners': [...ports].map(([name, port]) => `${name.toUpperCase()}://localhost:${port}`).join(),
      'listener.security.protocol.map': [...ports.keys()]
        .map((name) => `${name}:${name === 'plaintext' ? name : 'ssl'}`.toUpperCase())
        .join(),
      'ssl.keystore.location': keyStore('broker'),
      'ssl.keystore.type': 'PEM',
      ...Object.fromEntries(ofListeners),
    }
    brokers.push(await startKafka({ zookeeper: zookeeper.address, port: ports.get('plaintext'), config, env }))
  })

  test("Java's tool, kcat and Ottla's tool follow the name of the listener, and trust the issuing authority", async () => {
    const address = `localhost:${ports.get('ssl')}`
    const settings = file('client.properties', `security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=${authority}\n`)
    const args = ['--bootstrap-server', address, '--command-config', settings, '--topic', 'named']
    await succeed('java', [...smallJava, '-cp', where('apache'), 'org.apache.kafka.tools.TopicCommand', ...args, '--create'])
    expect((await succeed(program('kafka-topics.sh'), [...args, '--describe'])).stdout).toContain('Topic: named')
    const kcat = [
      '-b',
      address,
      '-X',
      'security.protocol=SSL',
      '-X',
      `ssl.ca.location=${file('root.pem', root.certificate)}`,
      '-t',
      'named',
    ]
    kcat.push('-X', 'ssl.endpoint.identification.algorithm=https')
    await succeed('kcat', [...kcat, '-P'], { input: 'tea\n' })
    expect((await succeed('kcat', [...kcat, '-C', '-e', '-q'])).stdout).toBe('tea\n')
    expect((await succeed('kcat', [...kcat, '-L'])).stdout).toContain(`broker 1 at ${address}`)
  })

  test.each([
    ['issuing', keyStore('member'), keyStore('cousin', identity('sibling', { signer: root }))],
    ['open', store('client.p12'), store('stranger.pem')],
    ['mixed', store('client.p12'), store('stranger.pem')],
    ['own', store('server.p12'), store('client.p12')],
  ])('the trust store "%s" lets one certificate in, and not the other', async (listener, welcome, unwelcome) => {
    const ask = async (own: string): Promise<unknown> => {
      const settings: Record<string, string> = {
        'ssl.keystore.location': own,
        'ssl.keystore.password': password,
        'ssl.truststore.location': authority,
      }
      const tls = tlsFrom({ side: 'client', textOf: (key) => settings[key] ?? null, readFile: readFileSync })
      const to = { host: 'localhost', port: ports.get(listener)! }
      const connection = await KafkaConnection.open({
        host: nodeHost(),
        to,
        clientId: 'test',
        versions: 'negotiate',
        security: { tls, login: undefined },
      })
      return connection.send(Metadata, { topics: [] }).finally(() => connection.close())
    }
    expect(await ask(welcome)).toMatchObject({ brokers: [{ host: 'localhost' }] })
    await expect(ask(unwelcome)).rejects.toThrow()
  })

  test('the broker has logged in at ZooKeeper, which refuses the scheme digest', async () => {
    const ask = async (...command: string[]): Promise<string> => {
      const { stdout, stderr } = await run(program('zkCli.sh'), ['-server', zookeeper!.address, ...command])
      return stdout + stderr
    }
    expect(await ask('getAcl', '/brokers')).toContain("'sasl,'kafka")
    expect(await ask('create', '/digest', 'x', 'digest:me:c2VjcmV0:cdrwa')).toContain('Acl is not valid')
  })

  test('a broker whose certificate is for servers alone does not start if the brokers ask each other for one', async () => {
    const port = await freePort()
    const config = {
      'broker.id': 2,
      'listeners': `SSL://localhost:${port}`,
      'security.inter.broker.protocol': 'SSL',
      'ssl.client.auth': 'required',
      'ssl.keystore.location': store('server-only.pem'),
      'ssl.keystore.type': 'PEM',
      'ssl.truststore.location': store('usage-ca.pem'),
      'ssl.truststore.type': 'PEM',
    }
    const broker = await kafkaServer({ zookeeper: zookeeper!.address, port, config, env })
    brokers.push(broker)
    await broker.launch()
    expect(await broker.exited()).toBe(1)
    expect(broker.log()).toMatch(/extended key usage/i)
  })
})
