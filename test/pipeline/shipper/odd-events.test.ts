/** No line ends the shipper, or is lost in it. */
import { expect, test } from 'vitest'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { oddLines } from '../../text/odd-lines.ts'
import { inputOf, shipped } from './bench.ts'

const lines = oddLines(100)

test.each([
  'decode_json_fields: {fields: [a], target: "", expand_keys: true, overwrite_keys: true, max_depth: 3, process_array: true}',
  'decode_json_fields: {fields: [a, message], target: b, add_error_key: true}',
  'convert: {fields: [{from: a, to: b, type: long}, {from: a, to: c, type: float}, {from: a, type: string}], fail_on_error: false}',
  'dissect: {field: a, tokenizer: "%{*k} %{&k}", target_prefix: ""}',
  'timestamp: {field: a, layouts: [UNIX, UNIX_MS]}',
  'fingerprint: {fields: [a]}',
  'copy_fields: {fields: [{from: a, to: b.c}]}',
  'append: {target_field: a, fields: [a, b], ignore_missing: true}',
  'drop_fields: {fields: ["/b$/"]}',
  'lowercase: {fields: [a.b], values: [a]}',
  'urldecode: {fields: [{from: a, to: b}]}',
  'decode_base64_field: {field: {from: a, to: b}}',
  'decode_csv_fields: {fields: {a: b}}',
  'syslog: {field: a}',
  'add_tags: {tags: [x], when: {or: [{range: {a.gt: 1}}, {contains: {a: x}}, {network: {a: private}}]}}',
])('%s', async (processor) => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(lines.map((line) => `${line}\n`).join('')))
  const parser = 'ndjson: {target: "", expand_keys: true, overwrite_keys: true, add_error_key: true}'
  const events = await shipped(disk, inputOf(`tags: [t]\nparsers: [{${parser}}]\nprocessors: [{${processor}}]`))
  expect(events.length).toBe(lines.length)
  expect(events.filter(({ '@timestamp': time }) => Number.isNaN(Date.parse(String(time))))).toEqual([])
  expect('polluted' in {}).toBe(false)
})
test('a line with too many levels stays a text, with the reason', async () => {
  const line = `${'{"a":'.repeat(5_000)}1${'}'.repeat(5_000)}`
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(`${line}\n`))
  expect(await shipped(disk, inputOf('parsers: [{ndjson: {add_error_key: true}}]'))).toMatchObject([
    { message: line, error: { message: "Error decoding JSON: invalid character '{' exceeded max depth" } },
  ])
})
const long = 'a'.repeat(10_000_000)
test.each([
  ['parsers: [{syslog: {}}]', `<1>1 - h a p m [a b="${long}"]`, {}],
  ['processors: [{decode_base64_field: {field: {from: message, to: b}}}]', 'YWFh'.repeat(2_500_000), { b: long.slice(2_500_000) }],
  ['processors: [{decode_csv_fields: {fields: {message: b}}}]', `"${long}""",`, { b: [`${long}"`, ''] }],
  ['processors: [{dissect: {tokenizer: "%{b|integer}"}}]', `${' '.repeat(1_000_000)}x`, { dissect: { b: expect.any(String) } }],
])('%s takes a line of megabytes', async (settings, line, fields) => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(`${line}\n`))
  expect(await shipped(disk, inputOf(settings))).toMatchObject([fields])
})
