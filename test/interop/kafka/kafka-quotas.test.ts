/** Quotas of clients: Apache's tools set them, and its clients report how long Apache's and Ottla's brokers make them wait. */
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { askBroker } from './ask-broker.ts'
import { succeed } from '../process.ts'
import { describeWith, smallJava, where } from '../programs.ts'
import { disposeOf, startKafka, startZookeeper, type Maker, type Server } from '../target.ts'

/** 1 MB a second, and as much at once as fits into two seconds. */
const rate = 1_000_000
const windows = { 'quota.window.num': 3, 'quota.window.size.seconds': 1 }
const limits = {
  'controller.quota.window.num': 3,
  'controller.quota.window.size.seconds': 1,
  'max.connections.per.ip.overrides': '127.0.0.8:2',
}
const records = { count: 5_000, size: 1_000 }

describeWith(['apache'], 'quotas of clients', () => {
  const servers: Server[] = []
  disposeOf(() => servers.toReversed())
  const java = async (className: string, ...args: string[]): Promise<string> =>
    (await succeed('java', [...smallJava, '-cp', where('apache'), className, ...args])).stdout
  /** The largest value of a metric in the output of `--print-metrics`. */
  const metric = (output: string, name: string): number =>
    Math.max(...[...output.matchAll(new RegExp(`${name}\\S*\\s*:\\s*([\\d.]+)`, 'g'))].map(([, value]) => Number(value)))

  async function measured(maker: Maker) {
    const zookeeper = await startZookeeper({ maker: 'ottla' })
    servers.push(zookeeper)
    const kafka = await startKafka({ maker, zookeeper: zookeeper.address, config: { ...windows, ...limits } })
    servers.push(kafka)
    const quotas = `producer_byte_rate=${rate},consumer_byte_rate=${rate}`
    const entity = ['--entity-type', 'clients', '--entity-name', 'perf']
    await java('kafka.admin.ConfigCommand', '--bootstrap-server', kafka.address, '--alter', ...entity, '--add-config', quotas)
    const described = await java('kafka.admin.ConfigCommand', '--bootstrap-server', kafka.address, '--describe', ...entity)
    const to = [`bootstrap.servers=${kafka.address}`, 'client.id=perf', 'linger.ms=0', 'batch.size=100000']
    const amount = ['--num-records', String(records.count), '--record-size', String(records.size), '--throughput', '-1']
    const producer = await java(
      'org.apache.kafka.tools.ProducerPerformance',
      '--topic',
      'perf',
      ...amount,
      '--print-metrics',
      '--producer-props',
      ...to,
    )
    const settings = join(kafka.directory, 'consumer.properties')
    writeFileSync(settings, 'client.id=perf\nauto.offset.reset=earliest\n')
    const consumer = await java(
      'org.apache.kafka.tools.ConsumerPerformance',
      '--bootstrap-server',
      kafka.address,
      '--topic',
      'perf',
      '--messages',
      String(records.count),
      '--print-metrics',
      '--timeout',
      '60000',
      '--consumer.config',
      settings,
    )
    return {
      described,
      /** The longest time that a response told the client to wait, ms. */
      producing: metric(producer, 'produce-throttle-time-max'),
      consuming: metric(consumer, 'fetch-throttle-time-max'),
    }
  }

  test('a producer and a consumer wait as long as with Apache', async () => {
    const apache = await measured('apache')
    const ottla = await measured('ottla')
    expect(ottla.described).toBe(apache.described)
    for (const what of ['producing', 'consuming'] as const) {
      expect(apache[what], what).toBeGreaterThan(200)
      expect(ottla[what] / apache[what], `${what}: ${ottla[what]} ms, with Apache ${apache[what]} ms`).toBeGreaterThan(1 / 3)
      expect(ottla[what] / apache[what], `${what}: ${ottla[what]} ms, with Apache ${apache[what]} ms`).toBeLessThan(3)
    }
  })

  /** How many of these connections from one address are still open after the longest time that a broker holds a refused one. */
  async function kept(kafka: Server, localAddress: string, count: number): Promise<number> {
    const sockets = Array.from({ length: count }, () => connect({ host: kafka.host, port: kafka.port, localAddress }))
    let open = count
    for (const socket of sockets) socket.on('error', () => {}).on('close', () => open--)
    await new Promise((done) => setTimeout(done, 3_000))
    const left = open
    for (const socket of sockets) socket.destroy()
    return left
  }
  test('changes of topics and connections beyond the limits are refused as by Apache', async () => {
    const found = []
    for (const kafka of servers.filter(({ kind }) => kind === 'kafka')) {
      const set = (entity: string[], quota: string) =>
        java('kafka.admin.ConfigCommand', '--bootstrap-server', kafka.address, '--alter', ...entity, '--add-config', quota)
      await set(['--entity-type', 'users', '--entity-default'], 'controller_mutation_rate=0.1')
      await set(['--entity-type', 'ips', '--entity-name', '127.0.0.9'], 'connection_creation_rate=1')
      const codes = []
      for (const name of ['first', 'second', 'third']) {
        const topic = { name, numPartitions: name === 'first' ? 3 : 1, replicationFactor: 1, assignments: [], configs: [] }
        const { topics, throttleTimeMs } = await askBroker(kafka, CreateTopics, { topics: [topic] })
        codes.push([topics[0].errorCode, throttleTimeMs > 0])
      }
      found.push({ codes, perAddress: await kept(kafka, '127.0.0.8', 4), rate: await kept(kafka, '127.0.0.9', 6) })
    }
    const [apache, ottla] = found
    expect(apache).toEqual({
      codes: [
        [0, false],
        [89, true],
        [89, true],
      ],
      perAddress: 2,
      rate: 2,
    })
    expect(ottla).toEqual(apache)
  })
})
