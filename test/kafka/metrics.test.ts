/** The metrics of a broker for Prometheus, with real requests. */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { setGroupOffsets } from '../../src/kafka/admin/groups.ts'
import { createTopic, deleteTopics } from '../../src/kafka/admin/topics.ts'
import { KafkaClient } from '../../src/kafka/client/client.ts'
import { Fetcher } from '../../src/kafka/client/fetcher.ts'
import { RecordProducer } from '../../src/kafka/client/record-producer.ts'
import { MetricsText } from '../../src/metrics/text.ts'
import { silentLogger } from '../../src/host/logger.ts'
import { nodeHost } from '../../src/host/node.ts'
import { Ottla } from '../../src/ottla.ts'
import { producerFrom } from '../../src/cli/kafka/producer-properties.ts'
import { freePort } from '../free-port.ts'

const host = nodeHost({ logger: silentLogger })
let ottla: Ottla
let client: KafkaClient
let port: number
beforeAll(async () => {
  port = await freePort()
  ottla = await Ottla.start({ broker: { 'metrics.port': String(port) } })
  client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
})
afterAll(async () => {
  await client.close()
  await ottla.stop()
})
/** The samples by name and labels. */
async function scrape(): Promise<Map<string, number>> {
  const response = await fetch(`http://127.0.0.1:${port}/metrics`)
  expect([response.status, response.headers.get('content-type')]).toEqual([200, 'text/plain; version=0.0.4; charset=utf-8'])
  const samples = (await response.text()).split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return new Map(samples.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ') + 1))]))
}

test('counts what clients send and receive, and what groups have still to read', async () => {
  await createTopic(client, { name: 'orders', partitions: 2, replicationFactor: 1, configs: [] })
  const producer = new RecordProducer({
    ...producerFrom(new Map([['linger.ms', '50']])),
    host,
    client,
    topic: 'orders',
    onError: (_, error) => expect.fail(error.message),
  })
  for (let index = 0; index < 30; index++) await producer.send({ key: `${index}`, value: 'x'.repeat(100) })
  await producer.flush()
  const fetcher = new Fetcher({ host, client })
  fetcher.assign([0, 1].map((partition) => ({ topic: 'orders', partition, offset: 0 })))
  for (let bytes = 0; bytes < 3_000;) for (const { records } of await fetcher.poll(1_000)) bytes += records.length
  fetcher.close()
  await setGroupOffsets(client, 'billing', [{ topic: 'orders', partition: 0, offset: 2 }])

  const samples = await scrape()
  const topic = (name: string): number => samples.get(`kafka_server_brokertopicmetrics_${name}_total{topic="orders"}`)!
  expect(topic('messagesin')).toBe(30)
  expect(topic('bytesin')).toBeGreaterThan(3_000)
  expect(topic('bytesout')).toBeGreaterThanOrEqual(topic('bytesin'))
  expect(samples.get('kafka_server_brokertopicmetrics_messagesin_total')).toBe(30)
  // One request with a batch for each partition.
  expect(samples.get('kafka_network_requestmetrics_requests_total{request="Produce"}')).toBe(1)
  expect(topic('totalproducerequests')).toBe(2)
  expect(samples.get('kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"}')).toBeGreaterThanOrEqual(0)
  const ends = [0, 1].map((partition) => samples.get(`kafka_topic_partition_current_offset{topic="orders",partition="${partition}"}`)!)
  expect(ends[0] + ends[1]).toBe(30)
  expect(samples.get('kafka_consumergroup_lag{consumergroup="billing",topic="orders",partition="0"}')).toBe(ends[0] - 2)
  expect(samples.get('kafka_topic_partitions{topic="orders"}')).toBe(2)
  expect(samples.get('kafka_log_log_size{topic="orders",partition="0"}')).toBeGreaterThan(0)
  for (const [name, value] of [
    ['kafka_controller_kafkacontroller_activecontrollercount', 1],
    ['kafka_controller_kafkacontroller_offlinepartitionscount', 0],
    ['kafka_server_replicamanager_underreplicatedpartitions', 0],
    ['kafka_brokers', 1],
  ] as const)
    expect([name, samples.get(name)]).toEqual([name, value])
  expect(samples.get('process_resident_memory_bytes')).toBeGreaterThan(1e7)
})

test('the dashboard and the alerts only ask for metrics that exist', async () => {
  const names = new Set([...(await scrape()).keys()].map((sample) => sample.replace(/\{.*/, '')))
  const dashboard = JSON.parse(readFileSync('config/grafana-dashboard.json', 'utf8')) as { panels: { targets: { expr: string }[] }[] }
  const rules = parse(readFileSync('config/prometheus-alerts.yml', 'utf8')) as { groups: { rules: { expr: string }[] }[] }
  const expressions = [
    ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
    ...rules.groups.flatMap((group) => group.rules.map(({ expr }) => expr)),
  ]
  const asked = expressions.flatMap((expr) => expr.match(/\b(kafka|process|jvm)_\w+/g) ?? [])
  expect(asked.length).toBeGreaterThan(15)
  expect(asked.filter((name) => !names.has(name))).toEqual([])
})

test('a deleted topic stays in the totals, and names that do not exist get no counters', async () => {
  const fetcher = new Fetcher({ host, client, onTrouble: () => {} })
  fetcher.assign([{ topic: 'never-made', partition: 0, offset: 0 }])
  await fetcher.poll(300)
  fetcher.close()
  await deleteTopics(client, ['orders'])
  const samples = await scrape()
  expect([...samples.keys()].filter((name) => name.includes('"orders"') && name.startsWith('kafka_server'))).toEqual([])
  expect([...samples.keys()].filter((name) => name.includes('never-made'))).toEqual([])
  expect(samples.get('kafka_server_brokertopicmetrics_messagesin_total')).toBe(30)
})

test('labels are escaped', () => {
  const out = new MetricsText()
  out.gauge('a', 1, { name: 'x"\\\n' })
  out.gauge('a', 2)
  expect(String(out)).toBe('# TYPE a gauge\na{name="x\\"\\\\\\n"} 1\na 2\n')
})
