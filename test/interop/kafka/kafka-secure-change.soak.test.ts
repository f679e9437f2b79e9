/**
 * A running cluster of Apache's and Ottla's brokers changes from clear text to TLS with logins, one broker after the other, as Apache's
 * manual describes it. Producers and consumers work meanwhile, and nothing acknowledged may be lost, duplicated or reordered.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Admin, KafkaConfig } from 'kafkajs'
import { afterEach, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { Brokers } from '../brokers.ts'
import { KafkaLoad } from '../kafka-load.ts'
import { asking, kafkaAt } from '../kafkajs.ts'
import { judgeLedger } from '../ledger.ts'
import { until } from '../process.ts'
import { describeWith } from '../programs.ts'
import type { Server } from '../target.ts'

let brokers: Brokers | undefined
const loads: KafkaLoad[] = []
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    for (const server of brokers?.servers ?? []) console.error(`--- ${server.maker} ${server.address}\n${server.log(40)}`)
  for (const load of loads.splice(0)) await load.dispose()
  await brokers?.dispose()
  brokers = undefined
})

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const protection = {
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL',
  'inter.broker.listener.name': 'PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.secure.plain.sasl.jaas.config': `${module} username="broker" password="hush" user_broker="hush" user_alice="hush";`,
  'ssl.keystore.location': store('server.p12'),
  'ssl.keystore.password': 'hush-hush',
  'ssl.truststore.location': store('trust.jks'),
  'ssl.truststore.password': 'hush-hush',
}

describeWith(['apache', 'python'], "Apache's and Ottla's brokers, Ottla's in the majority", () => {
  test('change from PLAINTEXT to SASL_SSL under load', { timeout: 1_200_000 }, async () => {
    brokers = await Brokers.start(['ottla'], ['ottla', 'apache', 'ottla'], { sessionTimeoutMs: 18_000 })
    const { servers } = brokers
    const plainAddresses = brokers.addresses
    const ports = [await freePort(), await freePort(), await freePort()]
    const secureAddresses = ports.map((port) => `127.0.0.1:${port}`)
    const kafkajs: Partial<KafkaConfig> = {
      ssl: { ca: [readFileSync(store('ca.pem'), 'utf8')] },
      sasl: { mechanism: 'plain', username: 'alice', password: 'hush' },
    }
    const librdkafka = {
      'security.protocol': 'sasl_ssl',
      'sasl.mechanisms': 'PLAIN',
      'sasl.username': 'alice',
      'sasl.password': 'hush',
      'ssl.ca.location': store('ca.pem'),
    }

    const before = await KafkaLoad.start({ addresses: plainAddresses, perSecond: 200 })
    loads.push(before)
    const plain = ({ address }: Server): string => `PLAINTEXT://${address}`
    const secure = (index: number): string => `SECURE://${secureAddresses[index]}`
    /** Restarts one broker after the other with further settings. */
    const restartAll = async (linesFor: (server: Server, index: number) => Record<string, string>): Promise<void> => {
      for (const index of servers.keys()) {
        const server = servers[index]
        await server.stop()
        await (await brokers!.configure(server, linesFor(server, index))).start()
        await brokers!.inSync(before.topic, '__consumer_offsets')
        for (const load of loads) await load.progress(50)
      }
    }
    await restartAll((server, index) => ({ ...protection, listeners: `${plain(server)},${secure(index)}` }))

    const after = await KafkaLoad.start({ addresses: secureAddresses, perSecond: 200, security: { kafkajs, librdkafka, plainAddresses } })
    loads.push(after)
    await restartAll(() => ({ 'inter.broker.listener.name': 'SECURE' }))

    const first = judgeLedger(await before.finish())
    const admin: Admin = kafkaAt(secureAddresses, kafkajs).admin()
    await asking('an administrator connects', () => admin.connect())
    for (const index of servers.keys()) {
      await servers[index].stop()
      await (await brokers.configure(servers[index], { listeners: secure(index) })).launch()
      await until(`all replicas in sync after the restart of broker ${index + 1}`, async () => {
        const { topics } = await admin.fetchTopicMetadata({ topics: [after.topic, '__consumer_offsets'] }).catch(() => ({ topics: [] }))
        return topics.length === 2 && topics.every(({ partitions }) => partitions.every(({ isr }) => isr.length === 3))
      })
      await after.progress(50)
    }
    await admin.disconnect()
    const second = judgeLedger(await after.finish())
    console.log(JSON.stringify({ first, second, pausesMs: after.pausesMs }))
    expect(Math.min(first.acknowledged, second.acknowledged)).toBeGreaterThan(1_000)
  })
})
