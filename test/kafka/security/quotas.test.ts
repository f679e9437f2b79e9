/** Quotas of clients and limits of connections: what they allow, and how a broker makes clients wait. */
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { kafkaConfigs } from '../../../src/cli/kafka/kafka-configs.ts'
import { consoleLogger, silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaConnection } from '../../../src/kafka/client/connection.ts'
import { readBrokerConfig } from '../../../src/kafka/config/broker-settings.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { DeleteTopics } from '../../../src/kafka/protocol/delete-topics.ts'
import { Fetch } from '../../../src/kafka/protocol/fetch.ts'
import { Heartbeat } from '../../../src/kafka/protocol/heartbeat.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import { Produce } from '../../../src/kafka/protocol/produce.ts'
import { encodeBatch } from '../../../src/kafka/records/encode.ts'
import { ClientQuotas } from '../../../src/kafka/security/client-quotas.ts'
import { ConnectionQuotas } from '../../../src/kafka/security/connection-quotas.ts'
import { Ottla } from '../../../src/ottla.ts'
import { uuidZero } from '../../../src/wire/schema.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { runTool } from '../../cli/tool-run.ts'

const window = { windowCount: 11, windowMs: 1_000 }
function machine() {
  const time = { now: 0 }
  const clock = { now: () => time.now, monotonic: () => time.now }
  return { time, quotas: new ClientQuotas({ clock, logger: silentLogger, bytes: window, mutations: window }) }
}
const alice = { user: 'alice', clientId: 'a b' }

test('the most specific quota applies, and clients share it as with Apache', () => {
  const { quotas } = machine()
  const most = (user: string, clientId: string) => quotas.amountMax('producer_byte_rate', { user, clientId })
  expect(most('alice', 'a b')).toBe(Infinity)
  const entities: ['users' | 'clients', string][] = [
    ['clients', '<default>'],
    ['clients', 'a%20b'],
    ['users', '<default>'],
    ['users', '<default>/clients/<default>'],
    ['users', '<default>/clients/a%20b'],
    ['users', 'alice'],
    ['users', 'alice/clients/<default>'],
    ['users', 'alice/clients/a%20b'],
  ]
  for (const [index, [type, entity]] of entities.entries()) {
    quotas.set(type, entity, { producer_byte_rate: String(index + 1) })
    expect(most('alice', 'a b'), entity).toBe((index + 1) * 10)
  }
  expect([most('alice', 'other'), most('bob', 'a b'), most('bob', 'other')]).toEqual([70, 50, 40])
  for (const [type, entity] of entities.slice(2)) quotas.set(type, entity, {})
  expect([most('bob', 'a b'), most('bob', 'other')]).toEqual([20, 10])
  // One client id is one quota, for all users.
  expect(quotas.record('producer_byte_rate', { user: 'bob', clientId: 'x' }, 10)).toBe(0)
  expect(quotas.record('producer_byte_rate', { user: 'eve', clientId: 'x' }, 1)).toBeGreaterThan(0)
  expect(quotas.record('producer_byte_rate', { user: 'eve', clientId: 'y' }, 1)).toBe(0)
})
test('a client waits until its rate is back within the quota', () => {
  const { time, quotas } = machine()
  quotas.set('users', 'alice', { producer_byte_rate: '1000', request_percentage: '10', controller_mutation_rate: '2' })
  expect(quotas.record('producer_byte_rate', alice, 10_000)).toBe(0)
  expect(quotas.record('producer_byte_rate', alice, 5_000)).toBe(5_000)
  time.now = 16_000
  expect(quotas.record('producer_byte_rate', alice, 10_000)).toBe(0)
  expect(quotas.record('request_percentage', alice, 10_000)).toBe(1_000)

  const mutate = (count: number, strict: boolean) => quotas.mutate(alice, count, { strict })
  expect(mutate(26, true)).toEqual({ isRefused: false, waitMs: 0 })
  expect(mutate(1, true)).toEqual({ isRefused: true, waitMs: 2_000 })
  expect(mutate(2, false)).toEqual({ isRefused: false, waitMs: 3_000 })
  time.now += 3_000
  expect(mutate(1, true)).toEqual({ isRefused: false, waitMs: 0 })
})
test('a quota that cannot be read lets nothing through', () => {
  const { quotas } = machine()
  quotas.set('users', 'alice', 'unreadable')
  quotas.set('clients', '<default>', { consumer_byte_rate: 'much' })
  expect(quotas.record('producer_byte_rate', alice, 1)).toBeGreaterThan(0)
  expect(quotas.record('consumer_byte_rate', { user: 'bob', clientId: '' }, 1)).toBeGreaterThan(0)
  expect(quotas.mutate(alice, 1, { strict: true }).isRefused).toBe(true)
})

test('connections: limits of an address, of a listener, and the way that brokers keep open', () => {
  const { settings } = readBrokerConfig(
    Object.entries({
      'zookeeper.connect': 'localhost:1',
      'listeners': 'PLAINTEXT://:1,INNER://:2',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INNER:PLAINTEXT',
      'inter.broker.listener.name': 'INNER',
      'max.connections': '3',
      'listener.name.plaintext.max.connections': '2',
      'max.connections.per.ip': '1',
      'max.connections.per.ip.overrides': '10.0.0.9:5,[::1]:4',
    }).map(([key, value]) => ({ key, value })),
  )
  const quotas = new ConnectionQuotas({ settings, interBrokerListener: () => 'INNER', window, logger: silentLogger })
  const decide = (listener: string, address: string, now = 0) => quotas.decide({ listener, address }, now, { isCounted: false })
  const open = (listener: string, address: string) => {
    expect(decide(listener, address)).toEqual({ kind: 'accept' })
    quotas.opened({ listener, address })
  }
  open('PLAINTEXT', '10.0.0.1')
  expect(decide('PLAINTEXT', '10.0.0.1')).toMatchObject({ kind: 'close', waitMs: 0 })
  open('PLAINTEXT', '10.0.0.9')
  expect(decide('PLAINTEXT', '10.0.0.9')).toEqual({ kind: 'wait', waitMs: 0 })
  open('INNER', '10.0.0.9')
  open('INNER', '10.0.0.9')
  expect(quotas.isOverfull).toBe(true)
  quotas.closed({ listener: 'PLAINTEXT', address: '10.0.0.1' })
  expect(quotas.isOverfull).toBe(false)

  quotas.set('<default>', { connection_creation_rate: '1' })
  const verdicts = Array.from({ length: 11 }, () => decide('INNER', '10.0.0.2').kind)
  expect(verdicts).toEqual([...Array.from({ length: 10 }, () => 'accept'), 'close'])
  quotas.set('10.0.0.2', { connection_creation_rate: '100' })
  expect(decide('INNER', '10.0.0.2').kind).toBe('accept')
})

let ottla: Ottla | undefined
afterEach(async () => {
  await ottla?.stop()
  ottla = undefined
})
const host = nodeHost({ logger: silentLogger })
const lines: string[] = []
async function started(broker: Record<string, string> = {}) {
  ottla = await Ottla.start({ broker, logger: consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) }) })
  const [address, port] = ottla.bootstrapServers.split(':')
  return {
    connect: (clientId: string) => KafkaConnection.open({ host, to: { host: address, port: Number(port) }, clientId }),
    configure: async (...argv: string[]) =>
      expect(await runTool(kafkaConfigs, ['--bootstrap-server', ottla!.bootstrapServers, '--alter', ...argv])).toMatchObject({ code: 0 }),
  }
}

test('a client over its quota gets its answer at once, with the time to wait, and is not read meanwhile', async () => {
  const { connect: open, configure } = await started()
  const client = await open('greedy')
  const other = await open('modest')
  const topics = [{ name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
  await client.send(CreateTopics, { topics })
  await configure('--entity-type', 'clients', '--entity-name', 'greedy', '--add-config', 'producer_byte_rate=10000,consumer_byte_rate=2000')
  const records = encodeBatch([{ key: null, value: Buffer.alloc(104_000) }])
  const produce = (from: KafkaConnection) =>
    from.send(Produce, { acks: 1, timeoutMs: 5_000, topicData: [{ name: 't', partitionData: [{ index: 0, records }] }] })
  const metadata = (from: KafkaConnection) => from.send(Metadata, { topics: [{ name: 't', topicId: uuidZero }] })
  const began = host.clock.monotonic()
  const answer = await produce(client)
  expect(answer.responses[0].partitionResponses[0]).toMatchObject({ errorCode: 0, baseOffset: 0 })
  expect(answer.throttleTimeMs).toBeGreaterThan(300)
  expect(answer.throttleTimeMs).toBeLessThan(500)
  const { topics: known } = await metadata(client)
  expect(host.clock.monotonic() - began).toBeGreaterThanOrEqual(answer.throttleTimeMs - 5)
  expect((await produce(other)).throttleTimeMs).toBe(0)

  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }]
  const asked = {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: 0,
    sessionId: 0,
    topics: [{ topic: 't', topicId: known[0].topicId, partitions }],
  }
  const fetch = (from: KafkaConnection) => from.send(Fetch, { ...asked, forgottenTopicsData: [], rackId: '' })
  const refused = await fetch(client)
  expect(refused.responses).toEqual([])
  expect(refused.throttleTimeMs).toBeGreaterThan(10_000)
  expect((await fetch(other)).responses[0].partitions[0].records?.length).toBeGreaterThan(100_000)
  client.close()
  other.close()
})

test('changes of topics beyond the quota are refused, and the time of requests counts', async () => {
  const { connect: open, configure } = await started()
  const client = await open('admin')
  await configure('--entity-type', 'users', '--entity-default', '--add-config', 'controller_mutation_rate=0.05')
  const create = (name: string, numPartitions: number, version?: number) =>
    client.send(CreateTopics, { topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }] }, { version })
  expect((await create('first', 6)).topics[0].errorCode).toBe(0)
  const refused = await create('second', 1)
  expect(refused.topics[0]).toMatchObject({ errorCode: 89 })
  expect(refused.throttleTimeMs).toBeGreaterThan(0)
  client.close()
  // The broker reads nothing more from the first connection until the quota allows it.
  const other = await open('admin')
  const deleted = await other.send(DeleteTopics, { topics: [{ name: 'first', topicId: uuidZero }], timeoutMs: 5_000 })
  expect(deleted.responses[0].errorCode).toBe(89)
  other.close()

  await configure('--entity-type', 'clients', '--entity-name', 'busy', '--add-config', 'request_percentage=0.000001')
  const busy = await open('busy')
  const beat = { groupId: 'g', generationId: 1, memberId: 'm' }
  expect((await busy.send(Heartbeat, beat)).throttleTimeMs).toBe(1_000)
  busy.close()
})

test('a connection beyond the limit waits for its turn, and one of an address with too many is closed', async () => {
  const { connect: open } = await started({ 'max.connections': '2', 'max.connections.per.ip.overrides': '127.0.0.2:1' })
  const [address, port] = ottla!.bootstrapServers.split(':')
  const first = await open('first')
  const second = await open('second')
  let isServed = false
  const third = open('third').then((connection) => {
    isServed = true
    return connection
  })
  await host.timers.sleep(100)
  expect(isServed).toBe(false)
  first.close()
  const late = await third
  late.close()
  second.close()

  const from = (localAddress: string) => connect({ host: address, port: Number(port), localAddress })
  const one = from('127.0.0.2')
  await new Promise((done) => one.on('connect', done))
  const two = from('127.0.0.2')
  two.on('error', () => {})
  await new Promise((done) => two.on('close', done))
  expect(lines.join('\n')).toMatch(/connection refused .*127\.0\.0\.2.*max\.connections\.per\.ip/)
  one.destroy()
})

test('quotas are in force after a restart', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-quotas-'))
  const start = () => Ottla.start({ dataDir, logger: silentLogger })
  ottla = await start()
  const set = ['--entity-type', 'users', '--entity-name', 'al/ice', '--add-config', 'producer_byte_rate=100']
  expect(await runTool(kafkaConfigs, ['--bootstrap-server', ottla.bootstrapServers, '--alter', ...set])).toMatchObject({ code: 0 })
  // Brokers delete notifications after 15 minutes, and a restart must not need them.
  const zookeeper = await ZooKeeperClient.connect(host, { connect: ottla.zookeeperConnect, sessionTimeoutMs: 10_000 })
  for (const name of await zookeeper.listChildren('/config/changes')) await zookeeper.delete(`/config/changes/${name}`)
  await zookeeper.close()
  await ottla.stop()
  ottla = await start()
  const { quotas } = ottla.broker.services
  expect(quotas.amountMax('producer_byte_rate', { user: 'al/ice', clientId: 'x' })).toBe(1_000)
  await ottla.stop()
  ottla = undefined
  rmSync(dataDir, { recursive: true })
})
