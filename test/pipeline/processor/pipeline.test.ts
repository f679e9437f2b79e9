import { expect, test } from 'vitest'
import type { Network } from '../../../src/host/host.ts'
import type { HttpRequest } from '../../../src/host/http.ts'
import { DeadLetters } from '../../../src/pipeline/processor/dead-letters.ts'
import type { Fields } from '../../../src/pipeline/processor/event/event.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { PipelineAddresses } from '../../../src/pipeline/processor/pipeline-addresses.ts'
import { RunningPipeline } from '../../../src/pipeline/processor/pipeline.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { hostOn } from '../../kafka/log/bench.ts'
import { contextWith } from './bench.ts'

const noServers = {
  listen: async () => {
    throw new Error('nothing listens here')
  },
}

/** Runs a configuration to its end. `answer` replaces the search server. */
async function run(config: string, { lines = '', answer = () => ({ status: 200, body: '{"errors":false,"items":[]}' }) } = {}) {
  const disk = new SimulatedDisk()
  const host = { ...hostOn(disk), network: { hostName: () => 'here' } as Network }
  const printed: string[] = []
  const requests: HttpRequest[] = []
  const io = {
    ...contextWith(),
    host: { ...host, timers: { ...host.timers, sleep: async () => {} } },
    dataDir: '/data',
    datagrams: noServers,
    glob: async () => [],
    addresses: new PipelineAddresses(),
    watchdog: (work: () => void) => {
      work()
      return true
    },
    stdout: (text: string) => void printed.push(text),
    stdin: (async function* () {
      yield Buffer.from(lines)
    })(),
    http: {
      ask: async (request: HttpRequest) => {
        requests.push(request)
        const { status, body } = answer()
        return { status, headers: {}, body: Buffer.from(body) }
      },
      close: () => {},
    },
    deadLetters: new DeadLetters(host, '/data/dead.jsonl'),
  }
  const pipeline = new RunningPipeline(parsePipeline([{ file: 'x.conf', text: config }]), io)
  await pipeline.run()
  return { printed: printed.join(''), requests, disk, stats: pipeline.stats }
}
const bulk = ({ body }: HttpRequest) =>
  String(body)
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Fields)

test('filters change the events, and conditions choose the output', async () => {
  const { printed, stats } = await run(
    'input { stdin { tags => ["t"] } } filter { if [message] == "b" { drop { } } } output { if "t" in [tags] { stdout { codec => line { format => "%{message}" } } } }',
    { lines: 'a\r\nb\nc' },
  )
  expect(printed).toBe('a\nc\n')
  expect(stats).toEqual({ in: 3, filtered: 2, out: 2 })
})
test('a busy search server receives the same documents again, and rejected ones become dead letters', async () => {
  let requested = 0
  const { requests, disk } = await run(
    'input { generator { count => 3 lines => ["x"] } } output { elasticsearch { hosts => ["es1"] index => "a-%{+YYYY.MM.dd}" document_id => "%{[event][sequence]}" } }',
    {
      answer: () => {
        requested++
        if (requested === 1) return { status: 503, body: 'starting' }
        const items = [
          { index: { status: 201 } },
          { index: { status: 429 } },
          { index: { status: 400, error: { type: 'mapper_parsing_exception', reason: 'no' } } },
        ]
        return requested === 2
          ? { status: 200, body: JSON.stringify({ errors: true, items }) }
          : { status: 200, body: '{"errors":false,"items":[{}]}' }
      },
    },
  )
  expect(requests.map(({ url }) => url)).toEqual(Array(3).fill('http://es1:9200/_bulk'))
  expect(requests.map((request) => bulk(request).filter((line) => 'index' in line))).toMatchObject([
    [{ index: { _index: 'a-2026.12.18', _id: '0' } }, { index: { _id: '1' } }, { index: { _id: '2' } }],
    [{ index: { _id: '0' } }, { index: { _id: '1' } }, { index: { _id: '2' } }],
    [{ index: { _id: '1' } }],
  ])
  expect(JSON.parse(disk.peek('/data/dead.jsonl').toString())).toMatchObject({
    reason: 'status 400: mapper_parsing_exception: no',
    event: { event: { sequence: 2 } },
  })
})
test('file names may contain fields, which cannot leave the folder', async () => {
  const { disk } = await run(
    'input { stdin { codec => json_lines } } output { file { path => "/out/%{a}.log" codec => line { format => "%{n}" } } }',
    { lines: '{"a":"x","n":1}\n{"a":"../../etc/y","n":2}\n{"a":"x","n":3}\n' },
  )
  expect(disk.files().filter((path) => path.startsWith('/out'))).toEqual(['/out/_filepath_failures', '/out/x.log'])
  expect(disk.peek('/out/x.log').toString()).toBe('1\n3\n')
  expect(disk.peek('/out/_filepath_failures').toString()).toBe('2\n')
})
test.each([
  ['input { stdn { } } output { stdout { } }', 'x.conf:1:9: there is no input called stdn; did you mean stdin?'],
  ['input { stdin { cdec => json } } output { stdout { } }', 'x.conf:1:9: input stdin: has no setting cdec; did you mean codec?'],
  ['input { stdin { } } output { stdout { codec => jsn } }', 'there is no codec called jsn; did you mean json?'],
  ['input { if [a] { stdin { } } } output { stdout { } }', 'conditions are not allowed in the input section'],
])('%s is refused', async (config, message) => {
  await expect(run(config)).rejects.toThrow(message)
})
