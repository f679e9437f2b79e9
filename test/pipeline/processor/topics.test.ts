/** From topics to an index and back to topics: different events never share a document, and one event never has two. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { pipelineAudit } from '../../../src/cli/pipeline/pipeline-audit.ts'
import { withoutMarks } from '../../../src/pipeline/elastic/document-ids.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { createTopic, deleteTopics } from '../../../src/kafka/admin/topics.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { RecordProducer } from '../../../src/kafka/client/record-producer.ts'
import { Ottla } from '../../../src/ottla.ts'
import { runTool } from '../../cli/tool-run.ts'
import { recordingLogger } from '../../recording-logger.ts'
import { documentsIn, startServer, type Server } from '../../search/server.ts'
import { numbered } from '../shipper/live.ts'
import { liveIo, start, temporaryFolder } from './live.ts'

const host = nodeHost({ logger: silentLogger })
let ottla: Ottla
let client: KafkaClient
let server: Server
beforeAll(async () => {
  ottla = await Ottla.start({ broker: { 'group.initial.rebalance.delay.ms': '0', 'auto.create.topics.enable': 'false' } })
  client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
  server = await startServer()
})
afterAll(async () => {
  await client.close()
  await Promise.all([ottla.stop(), server.stop()])
})

async function fill(topic: string, values: readonly string[], partitions = 1): Promise<void> {
  await expect.poll(() => createTopic(client, { name: topic, partitions }).then(() => true)).toBe(true)
  await client.topic(topic, { refresh: true })
  const producer = new RecordProducer({
    host,
    client,
    topic,
    partitioning: 'roundRobin',
    onError: (_, error) => expect.fail(error.message),
  })
  for (const value of values) await producer.send({ key: null, value })
  await producer.flush()
}
async function refill(topic: string, values: readonly string[], partitions = 1): Promise<void> {
  await deleteTopics(client, [topic])
  await fill(topic, values, partitions)
}
const from = (topic: string, more = ''): string =>
  `input { kafka { bootstrap_servers => "${ottla.bootstrapServers}" topics => "${topic}" group_id => "${topic}" ${more || 'auto_offset_reset => earliest'} } }`
const to = (settings: string): string => `output { elasticsearch { hosts => ["${server.url}"] ${settings} } }`
const messagesIn = async (index: string) => (await documentsIn(server, index)).map(({ _source }) => _source.message).sort()
/** Runs the pipeline until its outputs have accepted this many events. */
async function process(config: string, count: number): Promise<void> {
  const live = start(config)
  await live.arrival(count)
  await live.stop()
}
/** Gives the documents the ids that an earlier release made. */
async function removeMarks(index: string): Promise<void> {
  for (const { _id, _source } of await documentsIn(server, index)) {
    await server.call('POST', `/${index}/_delete_by_query`, { query: { ids: { values: [_id] } } })
    await server.call('PUT', `/${index}/_create/${withoutMarks(_id)}`, _source)
  }
}
async function audit(topic: string, index: string, ...more: string[]): Promise<unknown> {
  const argv = ['--bootstrap-server', ottla.bootstrapServers, '--topic', topic, '--index', index, '--hosts', server.url, '--json', ...more]
  const { out, err } = await runTool(pipelineAudit, argv)
  return JSON.parse(out || JSON.stringify(err))
}

test.each([
  ['an index', 'plain', 'index => "plain"', 'plain'],
  ['a data stream', 'stream', 'data_stream_dataset => "stream"', 'logs-stream-default'],
])('the records of a topic that is created again get their own documents in %s', async (_, topic, settings, index) => {
  await fill(topic, numbered(5, 'old'))
  await process(from(topic) + to(settings), 5)
  await refill(topic, numbered(3, 'new'))
  await process(from(topic) + to(settings), 3)
  expect(await messagesIn(index)).toEqual([...numbered(3, 'new'), ...numbered(5, 'old')])
})
test.each([
  ['an index', 'upgraded', 'index => "upgraded"', 'upgraded'],
  ['a data stream', 'upstream', 'data_stream_dataset => "upstream"', 'logs-upstream-default'],
  ['an index without the common schema', 'older', 'index => "older" ecs_compatibility => disabled', 'older'],
])(
  'after an upgrade, records that are read again keep their documents in %s, and new ones get their own',
  async (_, topic, settings, index) => {
    const config = from(topic, 'auto_offset_reset => earliest enable_auto_commit => false') + to(settings)
    await fill(topic, numbered(5, 'old'))
    await process(config, 5)
    await removeMarks(index)
    await process(config, 5)
    expect(await messagesIn(index)).toEqual(numbered(5, 'old'))
    expect(await audit(topic, index)).toMatchObject({ records: 5, documents: 5, gaps: 0 })
    await refill(topic, numbered(3, 'new'))
    // The old documents have the places of the new records.
    expect(await audit(topic, index)).toMatchObject({ records: 3, documents: 0, gaps: 3 })
    await process(config, 3)
    expect(await messagesIn(index)).toEqual([...numbered(3, 'new'), ...numbered(5, 'old')])
    expect(await audit(topic, index)).toMatchObject({ records: 3, documents: 3, gaps: 0 })
  },
)
test('a running processor reads a topic that is created again from its beginning, whatever its length and partitions', async () => {
  await fill('running', numbered(4, 'a'), 2)
  const { logger, lines } = recordingLogger()
  let hold: Promise<void> | undefined
  const io = liveIo(temporaryFolder(), { logger })
  const http = { ...io.http, ask: async (request: Parameters<typeof io.http.ask>[0]) => (await hold, io.http.ask(request)) }
  let release = (): void => {}
  hold = new Promise((done) => (release = done))
  const live = start(from('running') + to('index => "running"'), { io: { ...io, http } })
  // The output waits, so the input does not see the time without a topic.
  await live.arrival(2)
  await refill('running', numbered(20, 'b'), 2)
  release()
  await expect.poll(async () => (await messagesIn('running')).filter((text) => text.startsWith('b'))).toHaveLength(20)
  for (const [text, partitions] of [
    ['c', 1],
    ['d', 3],
  ] as const) {
    await refill('running', numbered(30, text), partitions)
    await expect.poll(async () => (await messagesIn('running')).filter((one) => one.startsWith(text))).toHaveLength(30)
  }
  expect(lines).toContainEqual(expect.objectContaining({ event: expect.stringContaining('deleted and created again') }))
})
test('an event that two outputs hand to other pipelines becomes two documents', async () => {
  await fill('forked', ['tea'])
  const io = liveIo(temporaryFolder())
  const branches = ['left', 'right'].map((side) =>
    start(
      `input { pipeline { address => ${side} } } filter { mutate { replace => { "message" => "${side}" } } } ${to('index => "forked"')}`,
      { io },
    ),
  )
  start(`${from('forked')} output { pipeline { send_to => left } pipeline { send_to => right } } ${to('index => "forked"')}`, { io })
  for (const branch of branches) await branch.arrival(1)
  await expect.poll(() => messagesIn('forked')).toEqual(['left', 'right', 'tea'])
})
test('events without a source keep their ids when a response is lost', async () => {
  const io = liveIo(temporaryFolder())
  let losses = 2
  const ask: typeof io.http.ask = async (request) => {
    const response = await io.http.ask(request)
    return request.url.includes('_bulk') && losses-- > 0 ? { ...response, status: 504 } : response
  }
  await start(`input { generator { count => 3 message => "x" } } ${to('index => "generated"')}`, {
    io: { ...io, http: { ...io.http, ask } },
  }).ended
  expect(await messagesIn('generated')).toEqual(['x', 'x', 'x'])
})
test('a conflict of ids that the configuration chooses is counted and named', async () => {
  const { logger, lines } = recordingLogger()
  const output = to('index => "chosen" action => create document_id => "%{message}"')
  const live = start(`input { generator { count => 1 lines => ["a", "a", "b"] } } ${output}`, { io: liveIo(temporaryFolder(), { logger }) })
  await live.ended
  expect(live.pipeline.losses).toEqual({ dropped: 1, deadLetters: 0 })
  expect(lines[0]).toMatchObject({ facts: { id: 'a', because: expect.stringContaining('status 409') } })
})
test('the output kafka makes dead letters only of events that no topic can take', async () => {
  await createTopic(client, { name: 'small', configs: [{ name: 'max.message.bytes', value: '1000' }] })
  const lines = JSON.stringify(['small a', 'no/topic b', `small ${'x'.repeat(2_000)}`, 'small c'])
  const live = start(
    `input { generator { count => 1 lines => ${lines} } } filter { dissect { mapping => { "message" => "%{to} %{}" } } }
     output { kafka { bootstrap_servers => "${ottla.bootstrapServers}" topic_id => "%{to}" codec => line { format => "%{message}" } } }`,
  )
  await live.ended
  expect(live.pipeline.losses).toEqual({ dropped: 0, deadLetters: 2 })
  expect((await start(from('small')).arrival(2)).map(({ message }) => message)).toEqual(['small a\n', 'small c\n'])
})
test('the audit follows lines whose topic was deleted and whose files were rotated, and finds their gaps and doubles', async () => {
  const log = join(temporaryFolder(), 'a.log')
  const eventsOf = (path: string, texts: string[]) =>
    texts.map((message, at) => JSON.stringify({ message, log: { offset: 6 * at, file: { path } } }))
  const config = from('audited', 'auto_offset_reset => earliest codec => json') + to('index => "audited"')
  writeFileSync(log, gzipSync(`${numbered(3, 'old').join('\n')}\n\n`))
  renameSync(log, `${log}.2.gz`)
  writeFileSync(log, 'old 0\nnew 1\n')
  await fill('audited', eventsOf(`${log}.1`, numbered(3, 'old')))
  await process(config, 3)
  await refill('audited', eventsOf(log, ['old 0', 'new 1']))
  await process(config, 2)
  expect(await audit('audited', 'audited', '--file', `${log}*`)).toEqual({
    lines: 6,
    records: 2,
    documents: 5,
    deadLetters: 0,
    gaps: 0,
    named: [],
  })

  await server.call('POST', '/audited/_delete_by_query', { query: { match_phrase: { message: 'old 2' } } })
  await server.call('PUT', '/audited/_doc/twice', eventsOf(log, numbered(2, 'old'))[1])
  expect(await audit('audited', 'audited', '--file', `${log}*`)).toMatchObject({
    named: [
      { kind: 'noRecord', file: `${log}.2.gz`, offset: 12 },
      { kind: 'twoRecords', record: 'twice', offset: 6 },
    ],
  })
})
