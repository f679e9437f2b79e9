/** Integers of any size and floats keep their kind and value on their way through a pipeline. */
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { LumberjackSender } from '../../../src/pipeline/lumberjack/sender.ts'
import { readCbor } from '../../../src/pipeline/processor/inputs/dead-letter-queue/cbor.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { RunningPipeline, type PipelineOptions } from '../../../src/pipeline/processor/pipeline.ts'
import type { PluginIo } from '../../../src/pipeline/processor/plugin-io.ts'
import { PersistedQueue } from '../../../src/pipeline/processor/queue/persisted-queue.ts'
import { writeJson } from '../../../src/text/json.ts'
import { startServer } from '../../search/server.ts'
import { filteredTexts } from './bench.ts'
import { liveIo, port, temporaryFolder } from './live.ts'

/** The JSON of the field `r` after the filters. */
function result(filters: string, event: string): string | undefined {
  const [text] = filteredTexts(`filter { ${filters} mutate { rename => { "r" => "[@metadata][r]" } } }`, [event])
  return /"@metadata":\{"r":(.*)\}\}$/.exec(text)?.[1]
}
const id = '1234567890123456789'
const quoted = (text: string): string => JSON.stringify({ m: text })

test.each([
  ['grok { match => { "m" => "%{NUMBER:r:float}" } }', quoted('0.000'), '0.0'],
  ['grok { match => { "m" => "%{NUMBER:r:float}" } }', quoted('12'), '12.0'],
  ['grok { match => { "m" => "%{NOTSPACE:r:float}" } }', quoted('-'), '0.0'],
  ['grok { match => { "m" => "%{NUMBER:r:int}" } }', quoted(`-${id}.7`), `-${id}`],
  ['mutate { convert => { "r" => "float" } }', '{"r":["3",4,true,"0.25"]}', '[3.0,4.0,1.0,0.25]'],
  ['mutate { convert => { "r" => "float_eu" } }', '{"r":"1.000,0"}', '1000.0'],
  [
    'mutate { convert => { "r" => "integer" } }',
    `{"r":["${id}",${id},5.0,"0xffffffffffffffff","-0"]}`,
    `[${id},${id},5,18446744073709551615,0]`,
  ],
  ['mutate { convert => { "r" => "string" } }', `{"r":[${id},5.0,1e-5,1e20,0.5]}`, `["${id}","5.0","1.0e-05","1.0e+20","0.5"]`],
  ['mutate { copy => { "a" => "r" } }', `{"a":{"b":[2.0,${id}]}}`, `{"b":[2.0,${id}]}`],
  ['mutate { add_field => { "r" => "%{a} %{b} %{c}" } }', `{"a":${id},"b":2.00,"c":{"d":1.0}}`, `"${id} 2.0 {\\"d\\":1.0}"`],
  ['dissect { mapping => { "m" => "%{r}" } convert_datatype => { "r" => "float" } }', quoted('0.000'), '0.0'],
  ['dissect { mapping => { "m" => "%{r}" } convert_datatype => { "r" => "int" } }', quoted(`${id}.9`), id],
  [
    'csv { source => "m" target => "r" columns => ["a", "b"] convert => { "a" => "integer" "b" => "float" } }',
    quoted(`${id},2`),
    `{"a":${id},"b":2.0}`,
  ],
  ['json { source => "m" target => "r" }', quoted(`[${id},1.0,0.30000000000000004,1e400]`), `[${id},1.0,0.30000000000000004,1e400]`],
  ['translate { source => "m" target => "r" dictionary => { "a" => 1.0 } }', quoted('a'), '1.0'],
  [`translate { source => "m" target => "r" dictionary => { "${id}" => "found" } }`, `{"m":${id}}`, '"found"'],
  ['date { match => ["m", "UNIX"] target => "r" }', '{"m":1700000000.0}', '"2023-11-14T22:13:20.000Z"'],
  ['date { match => ["m", "UNIX_MS"] target => "r" }', '{"m":1.7e12}', '"2023-11-14T22:13:20.000Z"'],
  ['date { match => ["m", "UNIX_MS"] target => "r" }', `{"m":${id}}`, undefined],
  [`js { code => 'event.set("r", event.get("m") + 1n)' }`, `{"m":${id}}`, '1234567890123456790'],
  [`js { code => 'event.set("r", event.get("m") + 1)' }`, '{"m":2.0}', '3'],
  [`js { code => 'event.setFloat("r", event.get("m") * 1000)' }`, '{"m":0.25}', '250.0'],
  [`js { code => 'event.set("r", { ...event.get("r"), c: 1 })' }`, `{"r":{"a":[2.0],"b":${id}}}`, `{"a":[2.0],"b":${id},"c":1}`],
])('%s on %s', (filters, event, expected) => {
  expect(result(filters, event)).toBe(expected)
})

describe('conditions', () => {
  test.each([
    ['[a] > 5', id, true],
    [`[a] == ${id}`, id, true],
    ['[a] == 1234567890123456788', id, false],
    ['[a] > 1234567890123456788', id, true],
    [`[a] in [1, ${id}]`, id, true],
    ['[a] >= 0', '0.0', true],
    ['[a] < 0.5', '0.0', true],
    ['[a] == 5.0', '5.00', true],
    ['[a] == 5', '5.0', false],
    ['[a] == 5.0', '5', false],
    ['5.0 in [a]', '[5.0]', true],
    ['[a][value]', '5.0', false],
  ])('%s for %s is %s', (condition, a, holds) => {
    const tell = (text: string): string => `{ mutate { add_field => { "r" => "${text}" } } }`
    expect(result(`if ${condition} ${tell('true')} else ${tell('false')}`, `{"a":${a}}`)).toBe(`"${holds}"`)
  })
})

test.each([
  ['event.get("f") + 1', '3.0'],
  ['event.get("f") / 4', '0.5'],
  ['event.get("id") + 1', '1234567890123456790'],
  ['event.get("id") / -10', '-123456789012345679'],
  ['event.get("id").to_s.to_i.abs.round', id],
  ['2 ** 64 - 1', '18446744073709551615'],
  ['[1, 2.0].sum', '3.0'],
  ['-2.0.abs.to_i', '-2'],
  ['event.get("id").is_a?(Integer) && event.get("f").is_a?(Float) && event.get("f") == 2', 'true'],
])('aggregate: %s is %s, as in Ruby', (code, expected) => {
  expect(result(`aggregate { task_id => "%{id}" code => 'event.set("r", ${code})' }`, `{"id":${id},"f":2.0}`)).toBe(expected)
})

describe('inputs and outputs', () => {
  const line = `{"id":${id},"took":0.0}`
  const stdinOf = (...lines: string[]): Readable => Readable.from([Buffer.from(`${lines.join('\n')}\n`)])
  function run(config: string, io: PluginIo, options?: PipelineOptions): { ended: Promise<void>; printed: () => string } {
    let printed = ''
    const stdout = (text: string): void => void (printed += text)
    const pipeline = new RunningPipeline(parsePipeline([{ file: 'test.conf', text: config }]), { ...io, stdout }, options)
    const ended = pipeline.run()
    onTestFinished(() => (pipeline.stop(), ended))
    return { ended, printed: () => printed }
  }

  test('the persisted queue and rubydebug', async () => {
    const io = liveIo(temporaryFolder(), { stdin: stdinOf(line) })
    const queue = new PersistedQueue({ host: io.host, references: io.references, folder: `${io.dataDir}/queue` })
    const { ended, printed } = run('input { stdin { codec => json_lines } } output { stdout {} }', io, { queue })
    await ended
    expect(printed()).toMatch(new RegExp(`"id" => ${id},\\s+"took" => 0\\.0,`))
  })
  test('the input beats', async () => {
    const [io, at] = [liveIo(temporaryFolder()), await port()]
    const { printed } = run(`input { beats { host => "127.0.0.1" port => ${at} } } output { stdout { codec => json } }`, io)
    const options = { compressionLevel: 3, timeoutMs: 60_000, backoffMs: { first: 10, most: 50 }, onTrouble: () => {} }
    const sender = new LumberjackSender({ host: io.host, servers: [{ host: '127.0.0.1', port: at }], ...options })
    await sender.send([Buffer.from(line)])
    await sender.close()
    expect(printed()).toContain(line.slice(0, -1))
  })
  test('an index, its external versions, and the dead letter of an event without a version', async () => {
    const server = await startServer()
    onTestFinished(() => server.stop())
    const versions = ['1234567890123456788', '1234567890123456790', id]
    const io = liveIo(temporaryFolder(), { stdin: stdinOf(...versions.map((v, at) => `{"v":${v},"took":${at}.0}`), line) })
    const settings = 'index => "v" manage_template => false document_id => "one" version => "%{v}" version_type => "external"'
    await run(`input { stdin { codec => json_lines } } output { elasticsearch { hosts => ["${server.url}"] ${settings} } }`, io).ended
    const stored = await fetch(`${server.url}/v/_doc/one?filter_path=_version,_source.took`)
    expect(await stored.text()).toBe('{"_version":1234567890123456790,"_source":{"took":1.0}}')
    expect((await server.call('GET', '/v/_mapping')).body.v.mappings.properties.took).toEqual({ type: 'float' })
    expect(readFileSync(io.deadLetters.path, 'utf8')).toContain('the version %{v} is not a number')
    const { printed } = run(
      `input { dead_letter_queue { path => "${io.dataDir}/dead_letter_queue" } } output { stdout { codec => json } }`,
      io,
    )
    await vi.waitFor(() => expect(printed()).toContain(line.slice(0, -1)), { timeout: 60_000 })
  })
  test("Logstash's own dead letters, as Jackson writes their numbers", () => {
    const bytes =
      'd90100891b112210f47de981153b112210f47de98114fb4014000000000000c249010000000000000000c3d81900c4822218fa65616761696ed81901c2d81900'
    const large = '18446744073709551616'
    expect(writeJson(readCbor(Buffer.from(bytes, 'hex')))).toBe(`[${id},-${id},5.0,${large},-${large},250e-3,"again","again",${large}]`)
  })
})
