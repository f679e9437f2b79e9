/** Log lines travel encrypted and with logins: shipper → Kafka → processor → Kafka, and shipper → processor. */
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Logger } from '../../../src/host/host.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHttpClient } from '../../../src/host/node-http.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { Ottla } from '../../../src/ottla.ts'
import { readIdentity } from '../../../src/security/key-store.ts'
import { readSettings } from '../../../src/pipeline/shipper/settings.ts'
import { Shipper } from '../../../src/pipeline/shipper/shipper.ts'
import { liveIo, port, start, temporaryFolder } from './live.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const password = 'hush-hush'
const plainModule = 'org.apache.kafka.common.security.plain.PlainLoginModule'
let ottla: Ottla
let address: string
beforeAll(async () => {
  ottla = await Ottla.start({
    broker: {
      'listeners': 'SASL_SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0',
      'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT',
      'ssl.keystore.location': store('server.p12'),
      'ssl.keystore.password': password,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_ssl.plain.sasl.jaas.config': `${plainModule} required user_alice="alice-hush";`,
    },
  })
  address = `127.0.0.1:${ottla.broker.listeners.find(({ listener }) => listener === 'SASL_SSL')!.port}`
})
const running: Promise<void>[] = []
afterAll(async () => {
  await Promise.all(running)
  await ottla.stop()
})

/** Ships one line. Resolves when the output has accepted it, or with the first problem. */
async function shipped(output: string): Promise<string> {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'in.log'), 'tea\n')
  let complain: (because: string) => void
  const trouble = new Promise<string>((done) => (complain = done))
  const warn: Logger['warn'] = (event, facts) => {
    const because = String(facts?.['because'] ?? event)
    // A new topic has no leader for a moment, and the output tries again.
    if (because.includes('LEADER_NOT_AVAILABLE')) return
    complain(because)
    shipper.stop()
  }
  const host = nodeHost({ logger: { ...silentLogger, warn } })
  const shipper = await Shipper.open({
    host,
    http: nodeHttpClient(),
    settings: readSettings(`filebeat.inputs: [{type: filestream, id: a, paths: ['${folder}/in.log']}]\n${output}\n`, 'filebeat.yml'),
    dataDir: join(folder, 'data'),
    hostName: 'here',
    hostFacts: {},
    stdin: (async function* () {})(),
    workingDir: folder,
    stdout: () => {},
    nowMs: () => host.clock.now(),
    metadata: { beat: 'filebeat' },
    agent: {},
    offsetOf: () => 0,
  })
  // After a stop, an output has some seconds left.
  const run = shipper.run({ once: true })
  running.push(run)
  return Promise.race([trouble, run.then(() => 'accepted')])
}
const kafkaOutput = (protection: string, topic = 'safe'): string =>
  `output.kafka: {hosts: ['${address}'], topic: ${topic}, headers: [{key: from, value: here}], ${protection}}`
const protection = (secret: string): string =>
  `bootstrap_servers => "${address}" security_protocol => "SASL_SSL" sasl_mechanism => "PLAIN" sasl_jaas_config => '${plainModule} required username="alice" password="${secret}";' ssl_truststore_location => "${store('trust.p12')}" ssl_truststore_password => "${password}"`

const trust = `ssl: {certificate_authorities: ['${store('ca.pem')}']}`

test('from the shipper through Kafka to the processor, and back into Kafka', async () => {
  expect(await shipped(kafkaOutput(`username: alice, password: alice-hush, ${trust}`))).toBe('accepted')
  const config = (topic: string): string =>
    `input { kafka { topics => "${topic}" auto_offset_reset => earliest group_id => "${topic}" codec => json decorate_events => extended ${protection('alice-hush')} } } filter { mutate { copy => { "[@metadata][kafka][headers]" => "headers" } } }`
  const first = start(`${config('safe')} output { kafka { topic_id => "further" codec => json ${protection('alice-hush')} } }`)
  expect(await first.arrival(1)).toMatchObject([{ message: 'tea', headers: { from: 'here' } }])
  expect(await start(config('further')).arrival(1)).toMatchObject([{ message: 'tea' }])
})

test('no line is sent with a wrong password or to a server with an unknown authority', async () => {
  expect(await shipped(kafkaOutput(`username: alice, password: wrong, ${trust}`))).toMatch(/refused the login/)
  expect(await shipped(kafkaOutput('username: alice, password: alice-hush, ssl.enabled: true'))).toMatch(/certificate/)
  const unknown = `ssl: {enabled: true, verification_mode: none}`
  expect(await shipped(kafkaOutput(`username: alice, password: alice-hush, ${unknown}`, 'unverified'))).toBe('accepted')
})

test('from the shipper to the processor, which asks for a certificate', async () => {
  const at = await port()
  const live = start(
    `input { beats { host => "127.0.0.1" port => ${at} ssl_enabled => true ssl_certificate => "${store('server.pem')}" ssl_key => "${store('server.pem')}" ssl_client_authentication => required ssl_certificate_authorities => ["${store('ca.pem')}"] } }`,
  )
  const output = (more: string): string =>
    `output.logstash: {hosts: ['127.0.0.1:${at}'], ssl: {certificate_authorities: ['${store('ca.pem')}']${more}}}`
  expect(await shipped(output(''))).not.toBe('accepted')
  const { key, chain } = readIdentity(readFileSync(store('client.p12')), { password })
  expect(await shipped(output(`, key: ${JSON.stringify(key)}, certificate: ${JSON.stringify(chain)}`))).toBe('accepted')
  expect(await live.arrival(1)).toMatchObject([{ message: 'tea' }])
})

test('from one processor to another over HTTPS, and from a server of lines', async () => {
  const [at, folder] = [await port(), temporaryFolder()]
  const { key, chain } = readIdentity(readFileSync(store('client.p12')), { password })
  writeFileSync(join(folder, 'client.pem'), `${key}\n${chain}`)
  const server = `ssl_enabled => true ssl_certificate => "${store('server.pem')}" ssl_key => "${store('server.pem')}"`
  const authorities = `ssl_certificate_authorities => ["${store('ca.pem')}"]`
  const receiver = start(
    `input { http { host => "127.0.0.1" port => ${at} ${server} ssl_client_authentication => required ${authorities} } }`,
  )
  const own = readIdentity(readFileSync(store('server.pem')), { password: null })
  const lines = createServer({ key: own.key, cert: own.chain }, (socket) => socket.end('tea\n')).listen(0, '127.0.0.1')
  await once(lines, 'listening')
  const { port: linesPort } = lines.address() as AddressInfo
  const source = `input { tcp { host => "127.0.0.1" port => ${linesPort} mode => client ssl_enabled => true ${authorities} } }`
  const output = (more: string): string =>
    `output { http { url => "https://127.0.0.1:${at}" http_method => post retry_failed => false ${authorities} ${more} } }`
  const certificate = `ssl_certificate => "${folder}/client.pem" ssl_key => "${folder}/client.pem"`
  start(`${source} ${output('')}`, { io: liveIo(folder) })
  const refused = join(folder, 'dead_letter_queue/main.jsonl')
  await expect.poll(() => existsSync(refused) && readFileSync(refused, 'utf8'), { timeout: 60_000 }).toContain('tea')
  expect(receiver.events).toEqual([])
  start(`${source} ${output(certificate)}`)
  expect(await receiver.arrival(1)).toMatchObject([{ message: 'tea' }])
  lines.close()
})

test('inputs and outputs take key stores and trust stores of Java', async () => {
  const [at, source] = [await port(), await port()]
  const keyStore = (name: string): string => `ssl_keystore_path => "${store(name)}" ssl_keystore_password => "${password}"`
  const receiver = start(
    `input { http { host => "127.0.0.1" port => ${at} ssl_enabled => true ${keyStore('server.p12')} ssl_client_authentication => required ssl_truststore_path => "${store('trust.jks')}" } }`,
  )
  const output = `output { http { url => "https://127.0.0.1:${at}" http_method => post ${keyStore('client.p12')} truststore => "${store('server.jks')}" truststore_password => "${password}" truststore_type => JKS } }`
  start(`input { beats { host => "127.0.0.1" port => ${source} } } ${output}`)
  expect(await shipped(`output.logstash: {hosts: ['127.0.0.1:${source}']}`)).toBe('accepted')
  expect(await receiver.arrival(1)).toMatchObject([{ message: 'tea' }])
})

test('settings that would protect nothing are refused', async () => {
  await expect(shipped(kafkaOutput('username: alice'))).rejects.toThrow('password is missing')
  await expect(shipped(kafkaOutput('kerberos: {service_name: kafka}'))).rejects.toThrow('output.kafka.kerberos is not supported')
  await expect(shipped(kafkaOutput('ssl: {cipher_suites: [ECDHE-RSA-AES-256-GCM-SHA384]}'))).rejects.toThrow(
    'output.kafka.ssl.cipher_suites is not supported',
  )
  for (const [settings, reason] of [
    ['kafka { topics_pattern => "\\p{InGreek}" }', 'topics_pattern \\p{InGreek} cannot be used: a block of Unicode'],
    ['kafka { sasl_mechanism => "PLAIN" }', 'sasl_mechanism has no effect without security_protocol'],
    ['kafka { security_protocol => SASL_SSL }', 'sasl_mechanism=GSSAPI does not work here'],
    ['kafka { security_protocol => SSL ssl_truststore_location => "/none.jks" }', 'ssl_truststore_location=/none.jks cannot be used'],
    ['kafka { kerberos_config => "/etc/krb5.conf" }', 'kerberos_config is not supported'],
    ['beats { port => 0 ssl_certificate => "/a.pem" }', 'ssl_certificate has no effect without ssl_enabled => true'],
    ['beats { port => 0 ssl_enabled => true }', 'needs ssl_certificate and ssl_key'],
    ['http { port => 0 ssl_enabled => true }', 'needs ssl_certificate and ssl_key'],
    ['tcp { port => 1 mode => client ssl_certificate_authorities => ["/ca.pem"] }', 'has no effect without ssl_enabled => true'],
    ['tcp { port => 1 mode => client ssl_enabled => true ssl_keystore_path => "/a.jks" }', 'ssl_keystore_path cannot be used'],
  ])
    expect(() => start(`input { ${settings} }`)).toThrow(reason)
})
