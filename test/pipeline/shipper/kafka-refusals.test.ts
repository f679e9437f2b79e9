/** Whatever a topic refuses, only an event that no batch can carry is dropped, and the others keep their order. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { recordsBetween } from '../../../src/pipeline/audit/records.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { createTopic, deleteTopics } from '../../../src/kafka/admin/topics.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { Ottla } from '../../../src/ottla.ts'
import { temporaryFolder } from '../processor/live.ts'
import { numbered, ship } from './live.ts'

const host = nodeHost({ logger: silentLogger })
let ottla: Ottla
let client: KafkaClient
beforeAll(async () => {
  ottla = await Ottla.start()
  client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
})
afterAll(async () => {
  await client.close()
  await ottla.stop()
})

const outputOf = (settings: string): string => `output.kafka: {hosts: ['${ottla.bootstrapServers}'], ${settings}}`
const topicWith = (name: string, configs: Record<string, string> = {}, partitions = 1): Promise<void> =>
  createTopic(client, { name, partitions, configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })) })
async function messagesIn(topic: string): Promise<string[]> {
  const messages: string[] = []
  await client.topic(topic, { refresh: true })
  for await (const records of recordsBetween({ host, client, topics: [topic], fromMs: undefined, toMs: undefined, countMax: 1e6 }))
    for (const { record } of records) messages.push((JSON.parse(String(record.value)) as { message: string }).message)
  return messages
}

test.each([
  ['same', { 'max.message.bytes': '500000' }, 'compression: none, max_message_bytes: 500000'],
  ['smaller', { 'max.message.bytes': '20000' }, 'compression: none'],
  ['compressed', { 'max.message.bytes': '3000' }, 'compression: gzip'],
  ['segments', { 'segment.bytes': '100000' }, 'compression: none'],
])('all short lines reach a topic with a limit for batches: %s', async (topic, configs, settings) => {
  await topicWith(topic, configs)
  const { shipper, ended } = await ship(numbered(10_000), outputOf(`topic: ${topic}, ${settings}`))
  await ended
  expect(await messagesIn(topic)).toEqual(numbered(10_000))
  expect(shipper.counts).toEqual({ received: 10_000, filtered: 0, sent: 10_000, duplicates: 0, dropped: 0, waiting: 0, lostBytes: 0 })
})
test('an event is measured as JSON in bytes, and only the one that cannot fit is dropped, counted and named', async () => {
  await topicWith('sizes', { 'max.message.bytes': '6000' })
  const [fits, escaped, wide, overTopic] = ['x'.repeat(5_000), '\u0001'.repeat(2_000), '€'.repeat(4_000), 'y'.repeat(8_000)]
  const output = outputOf('topic: sizes, compression: none, max_message_bytes: 10000')
  const texts = ['a', fits, escaped, 'b', wide, 'debug', overTopic, 'c']
  const { shipper, ended, lines, log } = await ship(texts, output, { input: "exclude_lines: ['^debug']" })
  await ended
  expect(await messagesIn('sizes')).toEqual(['a', fits, 'b', 'c'])
  expect(shipper.counts).toMatchObject({ received: 8, filtered: 1, sent: 4, dropped: 3 })
  expect(lines.filter(({ event }) => event === 'dropping an event').map(({ facts }) => facts)).toMatchObject([
    { path: log, offset: 5_003, because: expect.stringContaining('max_message_bytes') },
    { path: log, offset: 7_006, because: expect.stringContaining('max_message_bytes') },
    { path: log, offset: 19_013, because: expect.stringContaining('MESSAGE_TOO_LARGE') },
  ])
})
test('the lines of a topic that the cluster creates on demand keep their order', async () => {
  const { log } = await ship([], outputOf('topic: late'), { once: false, input: 'prospector.scanner.check_interval: 100ms' })
  // Several reads of the file wait for the topic at once.
  const texts = numbered(4_000, 'x'.repeat(600))
  appendFileSync(log, texts.map((text) => `${text}\n`).join(''))
  await expect.poll(async () => (await messagesIn('late')).length).toBe(texts.length)
  expect(await messagesIn('late')).toEqual(texts)
})
test('a field that makes no name of a topic drops its event alone', async () => {
  await topicWith('a.b')
  const names = ['good', 'my app', 'x'.repeat(40_000), '..', 'a_b', '__consumer_offsets', 'good']
  const texts = [...names.map((svc, at) => JSON.stringify({ svc, message: `m${at}` })), '{"message":"none"}']
  const { shipper, ended } = await ship(texts, outputOf("topic: '%{[svc]}'"), { input: "parsers: [{ndjson: {target: ''}}]" })
  await ended
  expect(await messagesIn('good')).toEqual(['m0', 'm6'])
  expect(shipper.counts).toMatchObject({ sent: 2, dropped: 6 })
  await expect(ship([], outputOf('topic: my app'))).rejects.toThrow('output.kafka.topic: "my app" was found, a name of at most 249')
})
test('a compacted topic refuses only the events without a key; without any key in the configuration, all events wait', async () => {
  await topicWith('compacted', { 'cleanup.policy': 'compact' })
  const texts = ['{"k":"1","message":"a"}', '{"message":"b"}', '{"k":"3","message":"c"}']
  const input = "parsers: [{ndjson: {target: ''}}]"
  const keyed = await ship(texts, outputOf("topic: compacted, key: '%{[k]}'"), { input })
  await keyed.ended
  expect(await messagesIn('compacted')).toEqual(['a', 'c'])

  const keyless = await ship(texts, outputOf('topic: compacted'), { input })
  await expect.poll(() => keyless.lines).toMatchObject([{ facts: { because: expect.stringContaining('INVALID_RECORD') } }])
  await deleteTopics(client, ['compacted'])
  await keyless.ended
  expect(await messagesIn('compacted')).toEqual(['a', 'b', 'c'])
})
test('an event that is too old for the topic gets the current time as the time of its record', async () => {
  await topicWith('recent', { 'message.timestamp.before.max.ms': '3600000' })
  const texts = ['{"@timestamp":"2001-01-01T00:00:00Z","message":"old"}', '{"message":"new"}']
  const { ended } = await ship(texts, outputOf('topic: recent'), { input: "parsers: [{ndjson: {target: '', overwrite_keys: true}}]" })
  await ended
  expect(await messagesIn('recent')).toEqual(['old', 'new'])
})
test('lines continue in a topic that was created again with fewer partitions', async () => {
  await topicWith('fewer', {}, 4)
  const { shipper, log } = await ship(numbered(50), outputOf("topic: fewer, key: '%{[message]}'"), { once: false })
  await expect.poll(() => shipper.counts.sent).toBe(50)
  await deleteTopics(client, ['fewer'])
  appendFileSync(log, `${numbered(50, 'new').join('\n')}\n`)
  await expect.poll(() => shipper.counts.sent).toBe(100)
  expect((await messagesIn('fewer')).sort()).toEqual(numbered(50, 'new').sort())
})
test('an event that lacks a field of the format is counted as dropped, and not written as an empty text', async () => {
  const folder = temporaryFolder()
  const format = "codec.format.string: '%{[user]}'"
  const outputs = `output.file: {path: '${folder}', filename: out, ${format}}\n${outputOf(`topic: formatted, ${format}`)}`
  const { shipper, ended } = await ship(['{"user":"a"}', '{"other":"b"}'], outputs, { input: "parsers: [{ndjson: {target: ''}}]" })
  await ended
  expect(readFileSync(join(folder, 'out'), 'utf8')).toBe('a\n')
  expect(shipper.counts).toMatchObject({ received: 2, sent: 1, dropped: 1 })
})
test('filebeat --once ends with 1 if it has dropped a line', () => {
  const folder = temporaryFolder()
  const program = resolve(import.meta.dirname, '../../../dist/cli/pipeline/filebeat.js')
  writeFileSync(join(folder, 'a.log'), 'no container has written this\n')
  writeFileSync(join(folder, 'filebeat.yml'), `filebeat.inputs: [{type: container, paths: ['${folder}/a.log']}]\noutput.console: {}\n`)
  const run = () => spawnSync(process.execPath, [program, '--once', '--path.home', folder], { encoding: 'utf8' })
  expect(run()).toMatchObject({ status: 1, stderr: expect.stringMatching(/received=1 .*dropped=1/) })
  expect(run()).toMatchObject({ status: 0, stderr: expect.stringMatching(/received=0 .*dropped=0/) })
})
