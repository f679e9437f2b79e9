/** Lets a built release write a folder, and packs it as a fixture. The README has the command. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import kafkajs from 'kafkajs'
import { Installation, until } from './installation.ts'

const [release, archive] = process.argv.slice(2)
assert(release && archive, 'name the folder of a built release, and the archive to write')

// Records, offsets, producers, transactions and positions expire. With times of 2099 they are as fresh at every later test as today.
// Ids of events begin with the name of the host.
const shiftMs = Date.UTC(2099, 0, 1) - Date.now()
const disguise = `
  import { syncBuiltinESMExports } from "node:module"
  import os from "node:os"
  const now = Date.now
  Date.now = () => now() + ${shiftMs}
  os.hostname = () => "fixture"
  syncBuiltinESMExports()`
const preload = `data:text/javascript,${encodeURIComponent(disguise)}`
process.env.NODE_OPTIONS = `--import=${preload}`
await import(preload)

const old = await Installation.of(resolve(release), realpathSync(mkdtempSync(join(tmpdir(), 'ottla-fixture-'))))
const has = (file: string, text: string): boolean => existsSync(old.path(file)) && readFileSync(old.path(file), 'latin1').includes(text)

const files = {
  'logs/shipped.log': 'shipped 1\nshipped 2\n',
  'logs/read.log': '{"message":"read 1","cups":1}\n{"message":"refused","cups":"many"}\n{"message":"read 2","cups":2}\n',
  'config/filebeat.yml': `filebeat.inputs: [{ type: filestream, id: shipped, paths: ["\${FOLDER}/logs/shipped.log"] }]
output.kafka: { hosts: ["\${KAFKA}"], topic: shipped, required_acks: -1, codec.format.string: "%{[message]}" }
`,
  'config/pipelines.yml': `- { pipeline.id: main, path.config: config/main.conf }
- { pipeline.id: queued, path.config: config/queued.conf, queue.type: persisted }
`,
  'config/main.conf': `input {
  file { path => "\${FOLDER}/logs/read.log" sincedb_path => "data/logstash/sincedb" start_position => "beginning" codec => "json" }
}
filter { mutate { remove_field => ["host", "log", "[@metadata][host]", "[@metadata][path]"] } }
output { elasticsearch { hosts => ["\${SEARCH}"] index => "read" } }
`,
  'config/queued.conf': `input { http { host => "127.0.0.1" port => "\${HTTP_PORT}" } }
output { elasticsearch { hosts => ["\${QUEUE_TARGET}"] index => "queued" } }
`,
}

async function writeKafka(): Promise<void> {
  const kafka = old.kafka()
  const admin = kafka.admin()
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0.01' }
  const topics = [
    { topic: 'orders' },
    { topic: 'prices', configEntries: Object.entries(compacted).map(([name, value]) => ({ name, value })) },
    { topic: 'payments' },
    { topic: 'shipped' },
  ]
  await admin.connect()
  await admin.createTopics({ topics: topics.map((topic) => ({ ...topic, numPartitions: 1, replicationFactor: 1 })) })

  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  const send = (topic: string, key: string, value: string, compression = kafkajs.CompressionTypes.None): Promise<unknown> =>
    producer.send({ topic, compression, messages: [{ key, value }] })
  await producer.connect()
  await send('orders', 'a', 'green tea')
  await send('orders', 'b', 'thé noir', kafkajs.CompressionTypes.GZIP)
  await send('orders', 'c', 'coffee')
  for (const price of ['tea outdated', 'coffee 3', 'tea 2', 'water 0']) await send('prices', ...(price.split(' ') as [string, string]))
  await producer.disconnect()
  await until('prices is compacted', async () => (await old.records('prices', '0')).length === 3)

  const consumer = kafka.consumer({ groupId: 'kitchen', maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders' })
  const joined = new Promise((done) => consumer.on(consumer.events.GROUP_JOIN, done))
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await joined
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '2', metadata: 'two are served' }])
  await consumer.disconnect()

  const till = kafka.producer({ transactionalId: 'till', transactionTimeout: 900_000 })
  await till.connect()
  for (const [value, end] of [['committed', 'commit'], ['aborted', 'abort'], ['open']] as const) {
    const transaction = await till.transaction()
    await transaction.send({ topic: 'payments', messages: [{ value }] })
    if (end) await transaction[end]()
  }
  await Promise.all([till.disconnect(), admin.disconnect()])

  const server = ['--bootstrap-server', old.broker]
  await old.run('kafka-configs.sh', ...server, '--alter', '--user', 'alice', '--add-config', 'SCRAM-SHA-256=[password=alice-secret]')
  const rights = ['--consumer', '--topic', 'orders', '--group', '*']
  await old.run('kafka-acls.sh', ...server, '--add', '--allow-principal', 'User:alice', ...rights)
}

async function writeSearch(): Promise<void> {
  await old.ask('PUT /_cluster/settings', { persistent: { 'search.max_buckets': 1000 } })
  await old.ask('PUT /_ilm/policy/month', { policy: { phases: { delete: { min_age: '30d', actions: { delete: {} } } } } })
  await old.ask('PUT /_component_template/levels', { template: { mappings: { properties: { level: { type: 'keyword' } } } } })
  await old.ask('PUT /_index_template/events', { index_patterns: ['events'], data_stream: {}, composed_of: ['levels'] })
  await old.ask('PUT /_template/old', { index_patterns: ['old-*'], mappings: { properties: { address: { type: 'ip' } } } })
  await old.ask('POST /events/_doc?op_type=create', { '@timestamp': '2026-01-01T00:00:00Z', 'level': 'info', 'message': 'event 1' })
  await old.ask('POST /events/_rollover')
  await old.ask('POST /events/_doc?op_type=create', { '@timestamp': '2026-01-02T00:00:00Z', 'level': 'warn', 'message': 'event 2' })

  const properties = { message: { type: 'text' }, kind: { type: 'keyword' }, cups: { type: 'long' }, day: { type: 'date' } }
  await old.ask('PUT /teas', { mappings: { properties }, aliases: { drinks: {}, green: { filter: { term: { kind: 'green' } } } } })
  await old.ask('PUT /teas/_doc/sencha', { message: 'steamed green leaves', kind: 'green', cups: 3, day: '2026-01-01' })
  await old.ask('PUT /teas/_doc/assam', { message: 'malty black leaves', kind: 'black', cups: 5, day: '2026-01-02' })
  await old.ask('PUT /teas/_doc/dust', { message: 'deleted leaves', kind: 'black', cups: 100 })
  // 32 MB of sources end a slice, which writes its segment and the deletions in earlier ones. Blanks take no space in the archive.
  for (const deleted of ['dust', 'blanks']) {
    await old.ask('POST /teas/_bulk', `{"index":{"_id":"blanks"}}\n{${' '.repeat(32 * 1024 * 1024)}}\n`)
    await old.ask(`DELETE /teas/_doc/${deleted}`)
  }
  await old.ask('PUT /teas/_doc/assam', { message: 'strong black leaves', kind: 'black', cups: 7, day: '2026-01-02' })
  await old.ask('PUT /teas/_doc/matcha', { message: 'green powder', kind: 'green', cups: 1, day: '2026-01-03' })
}

async function writeShipper(): Promise<void> {
  await old.run('filebeat', '--once', '-c', 'config/filebeat.yml')
  // A folder in the place of the temporary file keeps the position from being saved, so only the journal knows the next lines.
  const registry = 'data/filebeat/registry.json'
  const obstacle = old.path(`${registry}.tmp`)
  const saved = readFileSync(old.path(registry), 'utf8')
  mkdirSync(obstacle)
  appendFileSync(old.path('logs/shipped.log'), 'shipped 3\nshipped 4\n')
  const filebeat = old.start('filebeat', ['-c', 'config/filebeat.yml'])
  await old.records('shipped', 'shipped 4')
  await filebeat.end('SIGKILL')
  rmSync(obstacle, { recursive: true })
  assert(has(registry, saved) && has('data/filebeat/kafka-journal.jsonl', '"topic":"shipped"'))
}

async function writeLogstash(): Promise<void> {
  await old.ask('PUT /read', { mappings: { properties: { cups: { type: 'long' } } } })
  const logstash = old.logstash({ QUEUE_TARGET: `127.0.0.1:${old.ports.closed}` })
  const post = (body: string): Promise<unknown> => fetch(`http://127.0.0.1:${old.ports.http}`, { method: 'POST', body }).catch(() => false)
  for (const message of ['queued 1', 'queued 2']) await logstash.until('the queue takes an event', () => post(message))
  await logstash.until('the position is saved', () => has('data/logstash/sincedb', ` ${files['logs/read.log'].length} `))
  await logstash.end('SIGKILL')
}

function pack(): void {
  old.placeholders('put')
  for (const entry of readdirSync(old.folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    // A lock holds only the id of a process that has ended.
    if (entry.name.endsWith('.lock')) rmSync(path)
    else if (entry.isFile())
      for (const word of [old.folder, resolve(release)]) assert(!readFileSync(path).includes(word), `${path} has ${word}`)
  }
  const plain = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner']
  execFileSync('tar', ['-c', '-I', 'gzip -9n', '-f', archive, ...plain, '-C', old.folder, 'config', 'data', 'logs'])
}

try {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(old.path(file)), { recursive: true })
    writeFileSync(old.path(file), text)
  }
  // A restart makes ZooKeeper write a snapshot. What follows it is only in the transaction log.
  let up = await old.up()
  await old.zkCli('create', '/shop', 'in the snapshot')
  await up.end('SIGTERM')
  up = await old.up()
  await old.zkCli('create', '-s', '/shop/ticket-', 'in the log')
  for (const write of [writeKafka, writeSearch, writeShipper, writeLogstash]) await write()
  assert.equal(await up.end('SIGTERM'), 0)
  pack()
} finally {
  await old.killAll()
  rmSync(old.folder, { recursive: true })
}
