/** Integers of any size and floats keep their kind and value between a file and the output. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { inputOf, shipped } from './bench.ts'

/** The JSON of the field `r` in each event. */
async function results(settings: string, lines: readonly string[]): Promise<(string | undefined)[]> {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(lines.map((line) => `${line}\n`).join('')))
  const found: (string | undefined)[] = []
  await shipped(disk, inputOf(settings), (line) => found.push(/"r":(\[[^\]]*\]|[^,}]*)/.exec(line)?.[1]))
  return found
}
const ndjson = 'parsers: [{ndjson: {target: ""}}]'
const id = '1234567890123456789'

test.each([ndjson, 'processors: [{decode_json_fields: {fields: [message], target: "", max_depth: 2}}]'])('%s', async (settings) => {
  const random = fc.sample(fc.double({ min: 0, max: 1, noNaN: true }), 300).map(String)
  const numbers = ['0.30000000000000004', '5.0', '-0.0', id, `-${id}${id}`, '1e400', '0.1234567890123456789012', `[1.0,${id}]`, ...random]
  const lines = numbers.map((number) => `{"r":${number}}`)
  expect(await results(settings, lines)).toEqual(numbers)
})
test.each([
  ['double', '"3"', '3.0'],
  ['float', '3', '3.0'],
  ['double', id, '1234567890123456800.0'],
  ['long', '5.0', '5'],
  ['long', `"${id}"`, id],
  ['string', id, `"${id}"`],
  ['string', '5.0', '"5"'],
])('convert to %s of %s', async (type, given, expected) => {
  const settings = `${ndjson}\nprocessors: [{convert: {fields: [{from: a, to: r, type: ${type}}]}}]`
  expect(await results(settings, [`{"a":${given}}`])).toEqual([expected])
})
test.each([
  [`equals: {r: ${id}}`, [id]],
  ['range: {r.gt: 1234567890123456788}', [id]],
  ['range: {r.lt: 3}', ['2.0']],
])('the condition %s', async (condition, expected) => {
  const settings = `${ndjson}\nprocessors: [{drop_event: {when: {not: {${condition}}}}}]`
  expect(await results(settings, [`{"r":${id}}`, '{"r":1234567890123456788}', '{"r":2.0}'])).toEqual(expected)
})
test('a large integer of the settings keeps its digits', async () => {
  expect(await results(`fields: {r: ${id}}`, ['line'])).toEqual([id])
})
