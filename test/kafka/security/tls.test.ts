/** TLS: listeners with and without certificates of clients, kafkajs and our own client, and settings that must admit no client. */
import { generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { securityFrom } from '../../../src/kafka/client/client-settings.ts'
import { readBrokerConfig } from '../../../src/kafka/config/broker-settings.ts'
import { Ottla } from '../../../src/ottla.ts'
import { issueCertificate } from '../../../src/security/certificates.ts'
import { readIdentity } from '../../../src/security/key-store.ts'
import { identity } from '../../security/identities.ts'

const host = nodeHost()
const stores = join(import.meta.dirname, '../../security/stores')
const store = (name: string): string => join(stores, name)
const password = 'hush-hush'
const server = {
  'ssl.keystore.location': store('server.p12'),
  'ssl.keystore.password': password,
  'ssl.truststore.location': store('trust.jks'),
  'ssl.truststore.password': password,
}
let ottla: Ottla
const at = (listener: string): string => `127.0.0.1:${ottla.broker.listeners.find((one) => one.listener === listener)!.port}`

const brokerSettings = {
  ...server,
  'listeners': 'SSL://127.0.0.1:0,STRICT://127.0.0.1:0,SASL_SSL://127.0.0.1:0',
  'listener.security.protocol.map': 'SSL:SSL,STRICT:SSL,SASL_SSL:SASL_SSL',
  'inter.broker.listener.name': 'SSL',
  'listener.name.strict.ssl.client.auth': 'required',
  'listener.name.ssl.ssl.allow.dn.changes': 'true',
  'listener.name.ssl.ssl.allow.san.changes': 'true',
  'listener.name.strict.ssl.keystore.location': store('server.jks'),
  'listener.name.strict.ssl.key.password': 'other-hush',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_ssl.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="alice-hush";',
}
beforeAll(async () => {
  ottla = await Ottla.start({ broker: brokerSettings })
})
afterAll(() => ottla.stop())

const ca = readFileSync(store('ca.pem'), 'utf8')
const alice = readIdentity(readFileSync(store('client.p12')), { password })
const kafkajs = async (listener: string, ssl: ConnectionOptions, login = false): Promise<number> => {
  const sasl = login ? ({ mechanism: 'plain', username: 'alice', password: 'alice-hush' } as const) : undefined
  const admin = new Kafka({ brokers: [at(listener)], ssl, sasl, logLevel: logLevel.NOTHING, retry: { retries: 0 } }).admin()
  try {
    await admin.connect()
    return (await admin.describeCluster()).brokers.length
  } finally {
    await admin.disconnect()
  }
}
const own = async (listener: string, settings: Record<string, string>): Promise<number> => {
  const client = new KafkaClient({
    host,
    bootstrapServers: at(listener),
    callTimeoutMs: 500,
    security: securityFrom(new Map(Object.entries({ 'security.protocol': 'SSL', ...settings })), {
      host,
      file: () => undefined,
      readFile: readFileSync,
    }),
  })
  try {
    return (await client.metadata([])).brokers.length
  } finally {
    await client.close()
  }
}

test('kafkajs connects with TLS, with a login over TLS, and with a certificate', async () => {
  expect(await kafkajs('SSL', { ca })).toBe(1)
  expect(await kafkajs('SASL_SSL', { ca }, true)).toBe(1)
  expect(await kafkajs('STRICT', { ca, key: alice.key, cert: alice.chain })).toBe(1)
  await expect(kafkajs('STRICT', { ca })).rejects.toThrow()
  await expect(kafkajs('SSL', {}), 'the authority is not known').rejects.toThrow()
})

test('our client trusts only the authority in its store, and checks the name', async () => {
  const trust = { 'ssl.truststore.location': store('trust.p12'), 'ssl.truststore.password': password }
  const key = { 'ssl.keystore.location': store('client.p12'), 'ssl.keystore.password': password }
  expect(await own('SSL', trust)).toBe(1)
  expect(await own('STRICT', { ...trust, ...key })).toBe(1)
  expect(await own('SSL', { 'ssl.truststore.certificates': ca, 'ssl.enabled.protocols': 'TLSv1.2' })).toBe(1)
  await expect(own('STRICT', trust)).rejects.toThrow(/lets only clients with a certificate in. Set ssl.keystore.location/)
  const stranger = { 'ssl.keystore.location': store('stranger.pem'), 'ssl.keystore.type': 'PEM' }
  for (const version of ['TLSv1.2', 'TLSv1.3'])
    await expect(own('STRICT', { ...trust, ...stranger, 'ssl.enabled.protocols': version })).rejects.toThrow(
      /does not trust the certificate/,
    )
  await expect(own('SSL', {})).rejects.toThrow(/certificate/)
  await expect(own('SSL', { ...trust, 'ssl.truststore.password': 'wrong' })).rejects.toThrow(
    /trust\.p12 cannot be used: the password is wrong/,
  )
})

test('a client that speaks clear text is disconnected', async () => {
  const [address, port] = at('SSL').split(':')
  const socket = connect(Number(port), address)
  socket.on('error', () => {})
  await new Promise<void>((closed) => {
    socket.on('close', () => closed())
    socket.write(Buffer.from('0000000a00120000000000010000', 'hex'))
    socket.resume()
  })
})

test('a new certificate is used as soon as its path is set; an unreadable one changes nothing', async () => {
  const shown = (listener = 'SSL'): Promise<string> =>
    new Promise((done, failed) => {
      const [address, port] = at(listener).split(':')
      const socket = connectTls({ host: address, port: Number(port), ca, checkServerIdentity: () => undefined }, () => {
        done(String(socket.getPeerCertificate().subject.CN))
        socket.destroy()
      })
      socket.on('error', failed)
    })
  const { settings } = ottla.broker.services
  expect(await shown()).toBe('localhost')
  settings.setDynamic('broker', [['listener.name.ssl.ssl.keystore.location', store('client.p12')]])
  expect(await shown()).toBe('alice')
  expect(await shown('SASL_SSL')).toBe('localhost')
  settings.setDynamic('broker', [['listener.name.sasl_ssl.ssl.keystore.location', store('client.p12')]])
  expect(await shown('SASL_SSL'), 'only the settings of SSL allow another name').toBe('localhost')
  settings.setDynamic('broker', [['listener.name.ssl.ssl.keystore.location', store('client.p12')]])
  settings.setDynamic('broker', [['listener.name.ssl.ssl.keystore.location', '/no/such.p12']])
  expect(await shown()).toBe('alice')
  settings.setDynamic('broker', [])
  expect(await shown()).toBe('localhost')
  const [refusal] = settings.checkDynamic('broker', [['listener.security.protocol.map', 'SSL:PLAINTEXT,STRICT:SSL,SASL_SSL:SASL_SSL']])
  expect(refusal.message).toContain('the protocol of the listener SSL cannot change')
})

test('a broker names a certificate that has expired or ends soon', async () => {
  const { privateKey: key } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const day = 86_400_000
  const linesFor = async (until: number): Promise<string> => {
    const times = { from: Date.now() - 100 * day, until: Date.now() + until }
    const self = { subject: 'old', key, issuer: undefined, hosts: ['localhost'], serial: Buffer.alloc(8, 1), ...times }
    const lines: string[] = []
    const started = await Ottla.start({
      logger: consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) }),
      broker: {
        'listeners': 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
        'ssl.keystore.key': String(key.export({ format: 'pem', type: 'pkcs8' })),
        'ssl.keystore.certificate.chain': issueCertificate(self),
      },
    })
    await started.stop()
    return lines.filter((line) => line.includes('certificate')).join('\n')
  }
  expect(await linesFor(-day)).toMatch(/ERROR.*the certificate of a listener has expired.*SSL/)
  expect(await linesFor(5 * day)).toMatch(/WARN.*ends soon/)
  expect(await linesFor(50 * day)).toBe('')
})

test('a broker with an unusable certificate does not start, and the error names the setting', async () => {
  const start = async (broker: Record<string, string>): Promise<void> => {
    const started = await Ottla.start({
      broker: { 'listeners': 'SSL://127.0.0.1:0', 'security.inter.broker.protocol': 'SSL', ...broker },
    })
    await started.stop()
  }
  await expect(start({})).rejects.toThrow('set ssl.keystore.location')
  await expect(start({ ...server, 'ssl.keystore.location': '/no/such.p12' })).rejects.toThrow('ssl.keystore.location=/no/such.p12')
  await expect(start({ ...server, 'ssl.keystore.password': 'wrong' })).rejects.toThrow('the password is wrong')
  await expect(start({ ...server, 'ssl.truststore.location': '', 'ssl.client.auth': 'required' })).rejects.toThrow(
    'ssl.truststore.location',
  )
  await expect(start({ ...server, 'ssl.engine.factory.class': 'a.B' })).rejects.toThrow('ssl.engine.factory.class')
})

test('a broker whose own certificate the other brokers would refuse does not start', async () => {
  const start = async (broker: Record<string, string>): Promise<void> => {
    const listeners = 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0'
    await (await Ottla.start({ broker: { listeners, 'security.inter.broker.protocol': 'SSL', ...broker } })).stop()
  }
  const forServers = { 'ssl.keystore.location': store('server-only.pem'), 'ssl.truststore.location': store('usage-ca.pem') }
  for (const wanted of ['required', 'requested'])
    await expect(start({ ...forServers, 'ssl.client.auth': wanted })).rejects.toThrow(
      `listener SSL: its certificate CN=localhost lacks the extended key usage clientAuth, which ssl.client.auth=${wanted} needs`,
    )
  await start(forServers)
  await start({ ...forServers, 'ssl.client.auth': 'required', 'security.inter.broker.protocol': 'PLAINTEXT' })
  await start({ ...forServers, 'ssl.client.auth': 'required', 'ssl.truststore.location': store('server-only.pem') })
  await expect(start({ ...forServers, 'ssl.keystore.location': store('client-only.pem') })).rejects.toThrow('usage serverAuth')
  await expect(start({ ...forServers, 'ssl.truststore.location': store('ca.pem') })).rejects.toThrow(
    'is signed by CN=Usage authority, which leads to no certificate in the trust store',
  )
  const signer = identity('issuing', { signer: identity('root') })
  const signed = (hasExpired: boolean): Record<string, string> => {
    const { key, chain } = identity('broker', { signer, hosts: ['localhost'], hasExpired })
    return { 'ssl.keystore.key': key, 'ssl.keystore.certificate.chain': chain, 'ssl.truststore.certificates': signer.certificate }
  }
  await start(signed(false))
  await expect(start(signed(true))).rejects.toThrow('Replace it, or correct the clock')
})

test('a running broker refuses a change to stores with which the other brokers would refuse it', () => {
  const { settings, checkTls } = ottla.broker.services
  const changed = (listener: string) => {
    const trust = { [`listener.name.${listener}.ssl.truststore.location`]: store('usage-ca.pem') }
    const entries = Object.entries({ ...brokerSettings, ...trust, 'zookeeper.connect': '127.0.0.1:1' })
    return readBrokerConfig(entries.map(([key, value]) => ({ key, value, line: 0 }))).settings
  }
  expect(() => checkTls(settings)).not.toThrow()
  expect(() => checkTls(changed('strict'))).not.toThrow()
  expect(() => checkTls(changed('ssl'))).toThrow('brokers cannot connect to each other at the listener SSL')
})

test("blanks behind a password do not count, as in Apache's broker", async () => {
  const padded = Object.fromEntries(Object.entries(server).map(([key, value]) => [key, `${value} \t`]))
  const broker = {
    ...padded,
    'listeners': 'SSL://127.0.0.1:0',
    'inter.broker.listener.name': 'SSL',
    'delegation.token.secret.key': 'shared ',
  }
  const other = await Ottla.start({ broker })
  const { values } = other.broker.services.settings
  await other.stop()
  expect(values['delegation.token.secret.key']).toBe('shared')
})
