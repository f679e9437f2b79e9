/** Certificates and listeners with TLS change while brokers run. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost, temporaryDirectory } from '../../../src/host/node.ts'
import { Ottla, OttlaCluster } from '../../../src/ottla.ts'
import { issueCertificate } from '../../../src/security/certificates.ts'

const patiently = { timeout: 20_000 }

/** `replace` writes a certificate of a new authority to the files of `settings`. */
async function stores() {
  const folder = await temporaryDirectory('ottla-renewal-')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const settings = { 'ssl.keystore.location': join(folder, 'own.pem'), 'ssl.truststore.location': join(folder, 'ca.pem') }
  const replace = (): ConnectionOptions => {
    const [issuer, own] = ['authority', 'broker'].map((subject) => ({
      subject,
      key: generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
    }))
    const common = { serial: Buffer.alloc(8, 1), from: Date.now() - 60_000, until: Date.now() + 100 * 86_400_000 }
    const ca = issueCertificate({ ...common, ...issuer, issuer: undefined, hosts: undefined })
    const cert = issueCertificate({ ...common, ...own, issuer, hosts: ['localhost', '127.0.0.1'] })
    const key = String(own.key.export({ format: 'pem', type: 'pkcs8' }))
    writeFileSync(settings['ssl.keystore.location'], key + cert)
    writeFileSync(settings['ssl.truststore.location'], ca)
    return { ca, cert, key }
  }
  return { settings, replace, first: replace() }
}
async function connected(port: number, ssl: ConnectionOptions): Promise<TLSSocket> {
  const socket = connect({ ...ssl, host: '127.0.0.1', port }).on('error', () => {})
  await once(socket, 'secureConnect')
  return socket.resume()
}
const isTrusted = async (port: number, ssl: ConnectionOptions): Promise<boolean> => (await connected(port, ssl)).destroy().authorized

test('replaced files are used for clients and among brokers', async () => {
  const { settings, replace } = await stores()
  const broker = {
    ...settings,
    'listener.security.protocol.map': 'PLAINTEXT:SSL',
    'ssl.client.auth': 'required',
    'min.insync.replicas': '2',
  }
  const cluster = await OttlaCluster.start({ brokers: 2, coordinators: 1, broker })
  onTestFinished(() => cluster.stop())
  const ssl = replace()
  const brokers = cluster.bootstrapServers.split(',')
  for (const address of brokers) await expect.poll(() => isTrusted(Number(address.split(':')[1]), ssl), patiently).toBe(true)

  // The follower of the first topic opens a new connection.
  const kafka = new Kafka({ brokers, ssl, logLevel: logLevel.NOTHING })
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  onTestFinished(() => admin.disconnect().then(() => producer.disconnect()))
  await admin.createTopics({ topics: [{ topic: 't', numPartitions: 1, replicationFactor: 2 }], waitForLeaders: true })
  await producer.connect()
  await producer.send({ topic: 't', acks: 1, messages: [{ value: 'v' }] })
  await expect.poll(() => admin.fetchTopicOffsets('t'), patiently).toMatchObject([{ high: '1' }])
})

test('a damaged file is logged and changes nothing; a removed listener ends its connections', async () => {
  const { settings, first } = await stores()
  const lines: string[] = []
  const ottla = await Ottla.start({
    logger: consoleLogger({ clock: nodeHost().clock, sink: (line) => void lines.push(line) }),
    broker: { ...settings, listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0' },
  })
  onTestFinished(() => ottla.stop())
  writeFileSync(settings['ssl.keystore.location'], 'half of a file')
  await expect.poll(() => lines.join('\n'), patiently).toMatch(/previous ones stay in force.*own\.pem/)
  await expect(connected(ottla.broker.listeners[1].port, {})).rejects.toThrow('certificate')
  await expect.poll(() => lines.join('\n'), patiently).toContain('TLS handshake failed from=127.0.0.1:')
  const socket = await connected(ottla.broker.listeners[1].port, first)
  onTestFinished(() => void socket.destroy())
  // The answer to ApiVersions shows that the broker serves the connection.
  socket.write(Buffer.from('0000000a00120000000000010000', 'hex'))
  await once(socket, 'data')

  expect(ottla.broker.services.settings.setDynamic('broker', [['listeners', 'PLAINTEXT://127.0.0.1:0']])).toEqual([])
  await expect.poll(() => socket.closed, patiently).toBe(true)
})
