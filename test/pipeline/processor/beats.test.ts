import { expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { LumberjackSender } from '../../../src/pipeline/lumberjack/sender.ts'
import type { Fields } from '../../../src/pipeline/processor/event/event.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { RunningPipeline } from '../../../src/pipeline/processor/pipeline.ts'
import { freePort } from '../../free-port.ts'
import { liveIo } from './live.ts'

const host = nodeHost({ logger: silentLogger })

/** The events of a `beats` input with these settings. */
async function received(settings: string, events: readonly (object | string)[]): Promise<Fields[]> {
  const port = await freePort()
  const printed: string[] = []
  const io = liveIo('/none', { stdout: (text) => void printed.push(text) })
  const config = `input { beats { host => "127.0.0.1" port => ${port} ${settings} } } filter { mutate { copy => { "[@metadata][input][beats][host][ip]" => "from" } } } output { stdout { codec => json_lines } }`
  const pipeline = new RunningPipeline(parsePipeline([{ file: 'x.conf', text: config }]), io)
  const running = pipeline.run()
  const sender = new LumberjackSender({
    host,
    servers: [{ host: '127.0.0.1', port }],
    compressionLevel: 3,
    timeoutMs: 5_000,
    backoffMs: { first: 10, most: 50 },
    onTrouble: () => {},
  })
  await sender.send(events.map((event) => Buffer.from(typeof event === 'string' ? event : JSON.stringify(event))))
  // An acknowledgement means that the outputs have accepted the events.
  const lines = printed.join('')
  await sender.close()
  pipeline.stop()
  await running
  return lines
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Fields)
}
const event = {
  '@timestamp': '2026-12-18T10:00:00.000Z',
  '@metadata': { beat: 'filebeat' },
  'message': 'a',
  'tags': ['x'],
  'log': { offset: 7 },
}

test('an event of a Beat keeps its fields and its time', async () => {
  expect(await received('', [event, { ...event, message: 'b' }])).toMatchObject([
    {
      '@timestamp': event['@timestamp'],
      'message': 'a',
      'tags': ['x', 'beats_input_codec_plain_applied'],
      'log': { offset: 7 },
      'from': '127.0.0.1',
    },
    { message: 'b' },
  ])
})
test('the codec decodes the message, and the other fields stay', async () => {
  expect(await received('codec => json', [{ ...event, message: '{"level":"warn","log":1}' }])).toMatchObject([
    { level: 'warn', log: { offset: 7 }, tags: ['x', 'beats_input_codec_json_applied'] },
  ])
})
test('values that are not events, and events without a message, are kept', async () => {
  expect(await received('include_codec_tag => false', ['{"broken', { metric: 5 }])).toMatchObject([
    { message: '{"broken', tags: ['_jsonparsefailure'] },
    { metric: 5 },
  ])
})
