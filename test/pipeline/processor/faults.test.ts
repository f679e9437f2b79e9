/** Programs are killed and servers stop, and every event arrives once. */
import { spawn, type ChildProcess } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { pipelineAudit } from '../../../src/cli/pipeline/pipeline-audit.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { committedOffsets } from '../../../src/kafka/client/group-member.ts'
import { RecordProducer } from '../../../src/kafka/client/record-producer.ts'
import { Ottla } from '../../../src/ottla.ts'
import { runTool } from '../../cli/tool-run.ts'
import { port, temporaryFolder } from './live.ts'
import { Store } from './store.ts'

const program = resolve(import.meta.dirname, '../../../dist/cli/pipeline/logstash.js')
let ottla: Ottla
let store: Store
const children = new Set<ChildProcess>()
let said = ''
beforeAll(async () => {
  // The group removes a killed processor soon.
  ottla = await Ottla.start({ broker: { 'group.min.session.timeout.ms': '1000', 'group.initial.rebalance.delay.ms': '0' } })
  store = new Store()
  await store.start()
})
afterEach(() => {
  said = ''
  for (const child of children) child.kill('SIGKILL')
  store.documents.clear()
  store.writes.clear()
})
afterAll(async () => {
  await store.stop()
  await ottla.stop()
})

function start(config: string, ...argv: string[]): ChildProcess {
  const child = spawn(process.execPath, [program, '-e', config, '--api.enabled=false', '--log.level', 'error', ...argv], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (said += text.toString()))
  children.add(child)
  child.on('exit', () => children.delete(child))
  return child
}
const ended = (child: ChildProcess): Promise<unknown> =>
  new Promise((done) => (child.exitCode !== null || child.signalCode !== null ? done(0) : child.on('exit', done)))
const waitMsMax = 60_000
/** Rejects with the messages of the running processors if it takes too long. */
async function until(what: string, isTrue: () => boolean): Promise<void> {
  for (const since = Date.now(); !isTrue(); await new Promise((later) => setTimeout(later, 10)))
    if (Date.now() - since > waitMsMax)
      throw new Error(`not reached: ${what}. ${store.documents.size} documents, ${children.size} processors; they said: ${said}`)
}
async function produce(topic: string, values: readonly string[]): Promise<void> {
  const host = nodeHost({ logger: silentLogger })
  const client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
  const producer = new RecordProducer({
    host,
    client,
    topic,
    acks: -1,
    idempotent: true,
    compression: 'none',
    compressionLevels: {},
    partitioning: 'sticky',
    batchSize: 2_000,
    lingerMs: 0,
    bufferMemory: 1e7,
    maxRequestSize: 1e6,
    requestTimeoutMs: 5_000,
    maxBlockMs: 5_000,
    retries: 5,
    retryBackoffMs: 50,
    deliveryTimeoutMs: 10_000,
    onError: (_, error) => {
      throw error
    },
  })
  for (const value of values) await producer.send({ key: null, value })
  await producer.flush()
  await client.close()
}

async function committed(topic: string, offset: number): Promise<void> {
  const client = new KafkaClient({ host: nodeHost({ logger: silentLogger }), bootstrapServers: ottla.bootstrapServers })
  const offsets = async (): Promise<number | undefined> =>
    (await committedOffsets(client, 'logstash', [{ topic, partition: 0 }])).get(`${topic}-0`)
  await expect.poll(offsets).toBe(offset)
  await client.close()
}

test('from a topic: after kill -9 of the processor, and with a store that is busy or away, each record is one document', async () => {
  const folder = temporaryFolder()
  const log = join(folder, 'a.log')
  const texts = Array.from({ length: 400 }, (_, n) => (n === 7 ? 'refuse me' : n === 9 ? 'no UTF-8: \ufffd' : `line ${n}`))
  // The replacement character stands for a byte that is not UTF-8.
  writeFileSync(log, `${texts.join('\n')}\n`, 'latin1')
  let offset = 0
  const values = texts.map((message) => {
    const value = JSON.stringify({ message, log: { offset, file: { path: log } } })
    offset += message.length + 1
    return value
  })
  await produce('lines', values)
  const config = `input { kafka { bootstrap_servers => "${ottla.bootstrapServers}" topics => "lines" codec => json auto_offset_reset => "earliest" session_timeout_ms => 3000 heartbeat_interval_ms => 500 } } output { elasticsearch { hosts => ["${store.url}"] index => "lines" } }`
  store.troubles = [503, 429, 'break']
  const first = start(config, '--path.data', folder)
  await until('the first documents', () => store.documents.size > 0)
  first.kill('SIGKILL')
  await ended(first)
  await store.stop()
  start(config, '--path.data', folder)
  await new Promise((later) => setTimeout(later, 300))
  await store.start()
  await until('every record is a document', () => store.documents.size === 399)
  expect(new Set([...store.documents.values()].map(({ source }) => source['message'])).size).toBe(399)

  const audit = (...more: string[]) =>
    runTool(pipelineAudit, [
      '--bootstrap-server',
      ottla.bootstrapServers,
      '--topic',
      'lines',
      '--file',
      log,
      '--index',
      'lines',
      '--hosts',
      store.url,
      '--dead-letters',
      join(folder, 'dead_letter_queue'),
      '--json',
      ...more,
    ])
  await until(
    'the dead letter is written',
    () =>
      existsSync(join(folder, 'dead_letter_queue', 'main.jsonl')) &&
      readFileSync(join(folder, 'dead_letter_queue', 'main.jsonl'), 'utf8').endsWith('\n'),
  )
  // The second processor reads again what the first one did not commit. That must not undo the deletion below.
  await committed('lines', texts.length)
  const whole = await audit()
  expect(JSON.parse(whole.out)).toEqual({ lines: 400, records: 400, documents: 399, deadLetters: 1, gaps: 0, named: [] })
  expect(whole.code).toBe(0)
  // One line was never sent, one document was deleted, and one record was sent twice.
  appendFileSync(log, 'new\n')
  store.documents.delete([...store.documents.keys()].find((key) => key.startsWith('lines/lines-0-5~'))!)
  await produce('lines', [values[3]])
  await until('the repeated record is a document', () => store.documents.size === 399)
  const broken = await audit()
  expect(JSON.parse(broken.out)).toMatchObject({
    lines: 401,
    records: 401,
    gaps: 3,
    named: expect.arrayContaining([
      { kind: 'noRecord', file: log, offset },
      expect.objectContaining({ kind: 'noDocument', record: 'lines-0-5' }),
      expect.objectContaining({ kind: 'twoRecords', record: 'lines-0-400', earlier: 'lines-0-3' }),
    ]),
  })
  expect(broken.code).toBe(1)
})

test('from HTTP with a persisted queue: acknowledged events arrive although the store is away and the processor is killed', async () => {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'logstash.yml'), 'queue.type: persisted\n')
  const at = await port()
  const config = `input { http { host => "127.0.0.1" port => ${at} } } output { elasticsearch { hosts => ["${store.url}"] index => "sent" } }`
  await store.stop()
  const first = start(config, '--path.data', folder, '--path.settings', folder)
  const answered: string[] = []
  while (answered.length < 50)
    try {
      const body = `message ${answered.length}`
      const { status } = await fetch(`http://127.0.0.1:${at}/`, { method: 'POST', body })
      if (status === 200) answered.push(body)
    } catch {
      await new Promise((later) => setTimeout(later, 20))
    }
  first.kill('SIGKILL')
  await ended(first)
  await store.start()
  const second = start(config, '--path.data', folder, '--path.settings', folder)
  await until('all acknowledged events arrived', () => store.documents.size >= 50)
  second.kill('SIGTERM')
  await ended(second)
  expect([...store.documents.values()].map(({ source }) => source['message']).sort()).toEqual(answered.sort())
})
