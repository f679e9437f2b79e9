/** Integers of any size and floats keep their kind and value on their way through a pipeline. */
import { describe, expect, test } from 'vitest'
import { filteredTexts } from './bench.ts'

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
