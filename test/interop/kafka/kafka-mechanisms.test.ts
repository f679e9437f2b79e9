/** Each client logs in with each mechanism, with and without TLS, and reads a large record that only its user may read. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel, type SASLOptions } from 'kafkajs'
import { beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { run, succeed } from '../process.ts'
import { describeWith, go, java, json, python, smallJava, unique, where } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Server } from '../target.ts'

const modules = 'org.apache.kafka.common.security'
const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER']
const protocols = ['SASL_PLAINTEXT', 'SASL_SSL']
const stores = join(import.meta.dirname, '../../security/stores')
const caFile = join(stores, 'ca.pem')
const topic = 'secret'
const size = 200_000
const everyLogin = Object.fromEntries(protocols.flatMap((protocol) => mechanisms.map((mechanism) => [`${protocol} ${mechanism}`, size])))

/** Without a signature. */
function token(): string {
  const now = Math.floor(Date.now() / 1000)
  const parts = [{ alg: 'none' }, { sub: 'alice', iat: now, exp: now + 600 }]
  return `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`
}
/** The used part of @platformatic/kafka, which is not a dependency. */
type PlatformaticConsumer = new (options: object) => {
  consume(options: object): Promise<AsyncIterable<{ value: Buffer }>>
  close(force: boolean): Promise<void>
}

describeWith(['apache', 'kafka4', 'go', 'python', 'npm', 'kcat'], 'every mechanism', () => {
  const servers: Server[] = []
  let plain = ''
  let secure = ''
  disposeOf(() => servers.toReversed())

  beforeAll(async () => {
    const zookeeper = await startZookeeper({ maker: 'ottla' })
    servers.push(zookeeper)
    const passwords = ['--add-config', 'SCRAM-SHA-256=[password=hush],SCRAM-SHA-512=[password=hush]']
    const alice = ['--entity-type', 'users', '--entity-name', 'alice']
    await succeed(program('kafka-configs.sh'), ['--zookeeper', zookeeper.address, '--alter', ...passwords, ...alice])
    const port = await freePort()
    plain = `127.0.0.1:${await freePort()}`
    secure = `127.0.0.1:${await freePort()}`
    const logins = protocols.flatMap((protocol) =>
      Object.entries({
        'plain': 'plain.PlainLoginModule required user_alice="hush" user_bob="other"',
        'scram-sha-256': 'scram.ScramLoginModule required',
        'scram-sha-512': 'scram.ScramLoginModule required',
        'oauthbearer': 'oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker"',
      }).map(([name, module]) => [`listener.name.${protocol.toLowerCase()}.${name}.sasl.jaas.config`, `${modules}.${module};`]),
    )
    const config = {
      ...Object.fromEntries(logins),
      'listeners': `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://${plain},SASL_SSL://${secure}`,
      'sasl.enabled.mechanisms': mechanisms.join(),
      'ssl.keystore.location': join(stores, 'server.p12'),
      'ssl.keystore.password': 'hush-hush',
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:ANONYMOUS;User:alice',
      'group.initial.rebalance.delay.ms': 0,
    }
    servers.push(await startKafka({ maker: 'ottla', zookeeper: zookeeper.address, port, config }))
    const at = ['--bootstrap-server', `127.0.0.1:${port}`, '--topic', topic]
    await succeed(program('kafka-topics.sh'), [...at, '--create', '--partitions', '1'])
    await succeed(program('kafka-console-producer.sh'), at, { input: `${'x'.repeat(size)}\n` })
  })

  async function withEachLogin(read: (address: string, tls: { ca: string } | undefined, mechanism: string) => Promise<number>) {
    const sizes: Record<string, number> = {}
    for (const mechanism of mechanisms) {
      sizes[`SASL_PLAINTEXT ${mechanism}`] = await read(plain, undefined, mechanism)
      sizes[`SASL_SSL ${mechanism}`] = await read(secure, { ca: readFileSync(caFile, 'utf8') }, mechanism)
    }
    return sizes
  }

  test('another user may not read the record', async () => {
    const login = ['security.protocol=sasl_plaintext', 'sasl.mechanisms=PLAIN', 'sasl.username=bob', 'sasl.password=other']
    const { stdout, stderr } = await run(where('kcat'), ['-C', '-e', '-b', plain, '-t', topic, ...login.flatMap((one) => ['-X', one])])
    expect([stdout, stderr]).toEqual(['', expect.stringContaining('Topic authorization failed')])
  })
  test.each(['librdkafka', 'kafka_python'])('%s', async (client) => {
    expect(await python('logins', client, plain, secure, topic, caFile, token())).toEqual(everyLogin)
  })
  test('franz-go', async () => {
    expect(await go('franz', 'logins', plain, topic, secure, caFile, token())).toEqual(everyLogin)
  })
  test("Kafka 4's Java client", async () => {
    expect(await java('kafka4', 'KafkaClient', 'logins', plain, topic, secure, caFile)).toEqual(everyLogin)
  })
  test("Kafka 3.9's Java client", async () => {
    const [classes] = where('kafka4').split(delimiter)
    const args = ['-cp', [classes, where('apache')].join(delimiter), 'KafkaClient', 'logins', plain, topic, secure, caFile]
    expect(await json('java', [...smallJava, ...args])).toEqual(everyLogin)
  })
  test('kafkajs', async () => {
    const sizes = await withEachLogin(async (address, ssl, mechanism) => {
      const login = { username: 'alice', password: 'hush', oauthBearerProvider: async () => ({ value: token() }) }
      const sasl = { mechanism: mechanism.toLowerCase(), ...login } as SASLOptions
      const kafka = new Kafka({ brokers: [address], ssl, sasl, logLevel: logLevel.NOTHING })
      const consumer = kafka.consumer({ groupId: unique('kafkajs'), maxWaitTimeInMs: 100 })
      await consumer.subscribe({ topic, fromBeginning: true })
      const found = await new Promise<number>((done, failed) => {
        consumer.run({ eachMessage: async ({ message }) => done(message.value!.length) }).catch(failed)
      })
      await consumer.disconnect()
      return found
    })
    expect(sizes).toEqual(everyLogin)
  })
  test('@platformatic/kafka', async () => {
    const path = createRequire(join(where('npm'), 'package.json')).resolve('@platformatic/kafka')
    const { Consumer } = (await import(pathToFileURL(path).href)) as { Consumer: PlatformaticConsumer }
    const sizes = await withEachLogin(async (address, tls, mechanism) => {
      const sasl = mechanism === 'OAUTHBEARER' ? { mechanism, token: token() } : { mechanism, username: 'alice', password: 'hush' }
      const consumer = new Consumer({ clientId: 'interop', groupId: unique('platformatic'), bootstrapBrokers: [address], tls, sasl })
      const stream = await consumer.consume({ topics: [topic], mode: 'earliest', autocommit: false, maxWaitTime: 100 })
      const { value } = await stream[Symbol.asyncIterator]().next()
      await consumer.close(true)
      return value.value.length
    })
    expect(sizes).toEqual(everyLogin)
  })
})
