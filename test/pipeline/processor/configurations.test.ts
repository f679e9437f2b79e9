/**
 * Shortened configurations from tutorials and public repositories. They load from files of any editor, and their results must equal those
 * of Logstash 8.19.20.
 */
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { RunningPipeline } from '../../../src/pipeline/processor/pipeline.ts'
import { decodeText } from '../../../src/text/text-file.ts'
import { filtered } from './bench.ts'
import { liveIo, temporaryFolder } from './live.ts'

interface Configuration {
  about: string
  text: string
  events: object[]
  out: object[]
}
const configurations = readFileSync(new URL('configurations.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Configuration)
const load = (text: string) => new RunningPipeline(parsePipeline([{ file: 'a.conf', text }]), liveIo(temporaryFolder()))

describe.each(configurations.map((one) => [one.about, one] as const))('%s', (_, { text, events, out }) => {
  test('has the same result as in Logstash', () => {
    load(text)
    expect(filtered(text, events)).toEqual(out)
  })
  test('has the same result when Windows has saved the file', () => {
    const tree = parsePipeline([{ file: 'a.conf', text }])
    const onWindows = text.replaceAll('\n', '\r\n')
    for (const bytes of [Buffer.from(`\ufeff${onWindows}`), Buffer.from(`\ufeff${onWindows}`, 'utf16le')])
      expect(parsePipeline([{ file: 'a.conf', text: decodeText(bytes) }])).toEqual(tree)
  })
})

test.each([
  ['input { redis { host => "127.0.0.1" data_type => "list" key => "logstash" } }', 'there is no input called redis'],
  ['input { jdbc { statement => "SELECT 1" } }', 'there is no input called jdbc'],
  ['filter { xml { source => "message" target => "doc" } }', 'there is no filter called xml'],
  ['filter { dns { reverse => ["ip"] } }', 'there is no filter called dns'],
  ['filter { ruby { code => "event.set(1, 2)" } }', 'Ruby code cannot run here'],
  ['filter { geoip { source => "[client][ip]" } }', 'needs the setting database'],
  ['output { email { to => "ops@example.com" } }', 'there is no output called email'],
  ['output { stdout { codec => cef } }', 'there is no codec called cef'],
])('a missing plugin or setting is refused by name: %s', (text, message) => {
  expect(() => load(text)).toThrow(message)
})
