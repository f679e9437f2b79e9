/** No event ends a pipeline, or is lost in it without a reason. */
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { expect, test, vi } from 'vitest'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { RunningPipeline } from '../../../src/pipeline/processor/pipeline.ts'
import { oddLines } from '../../text/odd-lines.ts'
import { filtered } from './bench.ts'
import { liveIo, port, start, temporaryFolder } from './live.ts'

const lines = oddLines(100)
const filters = [
  'grok { match => { "a" => "%{NUMBER:b:float}|%{WORD:[b][c]:int}" } }',
  ...['integer', 'float', 'string', 'boolean'].map((type) => `mutate { convert => { "a" => "${type}" } }`),
  'mutate { gsub => ["a", "%{b}", "x"] split => { "a" => " " } merge => { "b" => "a" } copy => { "a" => "c" } }',
  'mutate { strip => "a" join => { "a" => "," } rename => { "%{b}" => "%{a}" } add_field => { "%{a}" => "%{b}" } remove_tag => "%{a}" }',
  'json { source => "a" }',
  'kv { source => "a" recursive => true }',
  'csv { source => "a" convert => { "column1" => "integer" } }',
  'dissect { mapping => { "a" => "%{?k} %{&k}" } convert_datatype => { "a" => "int" } }',
  'date { match => ["a", "UNIX", "UNIX_MS", "ISO8601"] add_field => { "day" => "%{+YYYY.MM.dd}" } }',
  'fingerprint { source => "a" method => "MURMUR3_128" } fingerprint { concatenate_all_fields => true }',
  'translate { source => "a" dictionary => { "x" => 1 } fallback => "%{b}" }',
  'truncate { length_bytes => 2 } urldecode { all_fields => true } prune { blacklist_values => { "a" => "x" } }',
  'clone { clones => ["copy"] } if [a] and [b] { split { field => "none" } }',
  'if [a] == [b] or [a] in [b] or [a] =~ /x/ or [a][0][b] { uuid { target => "[a][b]" } }',
  `js { code => 'event.set("b", event.get("a")); event.set(String(event.get("a")), 1); emit(event.get("a"))' }`,
  `aggregate { task_id => "%{a}" push_previous_map_as_event => true timeout_task_id_field => "[a][b]"
    code => 'map.merge!(event.to_hash); map["self"] = map if event.get("b")' }`,
]

test.each(filters)('%s', async (filter) => {
  const config = `
    input { stdin { codec => json_lines add_field => { "[b][from]" => "input" "[@metadata][%{b}]" => "x" } } }
    filter { ${filter} }
    output { stdout { codec => json_lines } stdout { codec => line } if [host] { stdout { codec => rubydebug } } }`
  const stdin = Readable.from([Buffer.from(lines.map((line) => `${line}\n`).join(''))])
  const pipeline = new RunningPipeline(parsePipeline([{ file: 'odd.conf', text: config }]), liveIo(temporaryFolder(), { stdin }))
  await pipeline.run()
  expect(pipeline.stats.in).toBe(lines.length)
  expect(pipeline.plugins.outputs[0].in).toBeGreaterThanOrEqual(lines.length)
  expect('polluted' in {}).toBe(false)
})
test.each([
  ['mutate { strip => "a" }', `x${' '.repeat(1_000_000)}x`],
  ['csv { source => "a" autogenerate_column_names => false }', ','.repeat(2_000_000)],
  ['kv { source => "a" }', `${'a'.repeat(300_000)} b=1`],
  ['kv { source => "a" target => "b" }', 'a=1 '.repeat(50_000)],
])('%s takes linear time', (filter, a) => {
  expect(filtered(`filter { ${filter} }`, [{ a }])[0]['tags']).toBeUndefined()
})
test('kv has the same pairs for a text with many backslashes', () => {
  const path = `C:${'\\a'.repeat(60)}`
  expect(filtered('filter { kv {} }', [{ message: `${path} a="x y" b=${path} c=[1]` }])).toMatchObject([{ a: 'x y', b: path, c: '1' }])
})
test('the input syslog survives an event in which it cannot set its fields', async () => {
  const at = await port()
  const live = start(`input { syslog { host => "127.0.0.1" port => ${at} codec => json } }`)
  await vi.waitFor(
    () => new Promise((done, fail) => connect(at, '127.0.0.1').on('error', fail).on('close', done).resume().end('{"log":"text"}\n')),
    { timeout: 20_000 },
  )
  expect(await live.arrival(1)).toMatchObject([{ log: 'text', tags: expect.arrayContaining(['_inputexception']) }])
})
test('the parts of a long line reach the outputs in portions', async () => {
  const line = JSON.stringify({ parts: Array.from({ length: 50 }, (_, at) => at), rest: 'x'.repeat(1_000_000) })
  const sizes: number[] = []
  const io = liveIo(temporaryFolder(), { stdin: Readable.from([Buffer.from(line)]), stdout: (text) => void sizes.push(text.length) })
  const config = 'input { stdin { codec => json_lines } } filter { split { field => "parts" } } output { stdout { codec => json_lines } }'
  await new RunningPipeline(parsePipeline([{ file: 'odd.conf', text: config }]), io).run()
  expect(sizes.map((size) => Math.floor(size / 1_000_000))).toEqual([17, 17, 16])
})
