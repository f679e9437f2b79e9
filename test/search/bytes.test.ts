/** The fast way from the bytes of a request into the index gives the same result as the way through objects and strings. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Analyzers } from '../../src/search/analysis/analyzers.ts'
import { asciiWords } from '../../src/search/analysis/ascii-words.ts'
import { StandardTokenizer } from '../../src/search/analysis/standard-tokenizer.ts'
import { DateFormats } from '../../src/search/dates/date-format.ts'
import { IntList } from '../../src/search/engine/int-list.ts'
import { bytesOfText, textOfBytes } from '../../src/search/body/source-bytes.ts'
import { TermTable } from '../../src/search/engine/term-table.ts'
import { DocumentParser } from '../../src/search/mapping/document-parser.ts'
import { Mapping } from '../../src/search/mapping/mapping.ts'
import type { ParsedDocument } from '../../src/search/mapping/parsed-document.ts'
import { TimeZones } from '../../src/text/time-zones.ts'
import { nodeWatchdog } from '../../src/host/node-watchdog.ts'

const limits = () => ({ totalFields: 1000, depth: 20, nestedFields: 50, fieldNameLength: Infinity, nestedObjects: 100 })
const tokenizer = new StandardTokenizer()
const formats = new DateFormats(new TimeZones())

const keyword = { type: 'keyword' }
const properties = {
  text: { type: 'text', fields: { keyword: { type: 'keyword', ignore_above: 12 } } },
  english: { type: 'text', analyzer: 'english' },
  keyword,
  lower: { type: 'keyword', normalizer: 'lowercase' },
  none: { type: 'keyword', null_value: 'nothing' },
  long: { type: 'long' },
  byte: { type: 'byte', ignore_malformed: true },
  float: { type: 'float' },
  date: { type: 'date' },
  ip: { type: 'ip' },
  boolean: { type: 'boolean' },
  place: { type: 'geo_point' },
  labels: { type: 'flattened' },
  copied: { type: 'keyword', copy_to: 'text' },
  host: { properties: { name: keyword, cpu: { type: 'short' }, os: { properties: { name: keyword } } } },
  items: { type: 'nested', properties: { name: keyword } },
  off: { type: 'object', enabled: false },
  closed: { dynamic: false, properties: { name: keyword } },
}
function parser(): DocumentParser {
  const mapping = new Mapping(new Analyzers({}, tokenizer, nodeWatchdog()), formats, limits)
  mapping.merge({ properties }, true)
  return new DocumentParser(mapping, formats)
}

const name = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom(...Object.keys(properties), 'name', 'cpu', 'os', 'host.name', 'host.os.name', 'closed.name') },
  { weight: 1, arbitrary: fc.constantFrom('new', '', '1', 'items.name', 'a.b', '_id', 'ä', '"', '\n') },
)
const text = fc.oneof(
  fc.constantFrom(
    'GET /a?b=1',
    '10.1.2.3',
    '2001:db8::1',
    '2026-01-02T03:04:05.678Z',
    '2026-01-02',
    '17',
    'true',
    '',
    '1.5,2',
    'a "b" \\ \n c',
  ),
  fc.string({ maxLength: 20 }),
  fc.string({ unit: 'binary', maxLength: 5 }),
)
const number = fc.oneof(fc.integer({ min: -200, max: 200 }), fc.double(), fc.maxSafeInteger(), fc.constantFrom(-0, 1e21, 2 ** 60, 0.1))
const leaf = fc.oneof(text, text, number, fc.boolean(), fc.constant(null))
const { value: json } = fc.letrec((tie) => ({
  value: fc.oneof({ maxDepth: 4 }, leaf, tie('object'), fc.array(tie('value'), { maxLength: 3 })),
  object: fc.dictionary(name, tie('value'), { maxKeys: 5 }),
}))
const document = fc.dictionary(name, fc.oneof({ weight: 3, arbitrary: leaf }, { weight: 1, arbitrary: json }), { maxKeys: 6 })

const shown = ({ fields, values, nested, nestedPath }: ParsedDocument): unknown => ({
  nestedPath,
  nested: nested.map(shown),
  values: fields.map(({ path }, at) => {
    const value = values[at]
    return [path, typeof value === 'object' && 'body' in value ? textOfBytes(value) : value]
  }),
})
function check(source: string): boolean {
  const scanned = parser().scan(bytesOfText(source))
  if (!scanned) return false
  expect(shown(scanned)).toEqual(shown(parser().parse('1', source, JSON.parse(source))))
  return true
}

test('a scanned document has the same values as a parsed one', () => {
  let scanned = 0
  const indents = fc.constantFrom(undefined, 1, '\t')
  fc.assert(
    fc.property(document, indents, (value, indent) => void (scanned += Number(check(JSON.stringify(value, undefined, indent))))),
    { numRuns: 3000 },
  )
  expect(scanned).toBeGreaterThan(500)
})
test('a text that is not valid JSON is never accepted', () => {
  const source =
    '{"text":"a \\"b\\" c", "long":-12,"float":0.5e3 , "host":{"name":"x","cpu":7},"boolean":true,"none":null,"keyword":["a",1]}'
  expect(check(source)).toBe(true)
  const changed = fc.tuple(
    fc.nat(source.length - 1),
    fc.nat(2),
    fc.constantFrom('', '"', '\\', '{', '}', ',', ':', '0', '-', '.', ' ', '\n', '[', 'é', '\u0001'),
  )
  const change = (from: string, [at, cut, by]: [number, number, string]): string => from.slice(0, at) + by + from.slice(at + cut)
  fc.assert(
    fc.property(fc.array(changed, { minLength: 1, maxLength: 3 }), (changes) => void check(changes.reduce(change, source))),
    { numRuns: 10_000 },
  )
})
test('of members with the same name, only the last one counts', () => {
  for (const source of ['{"long":1,"long":2}', '{"host":{"cpu":1,"cpu":2}}', '{"long":1,"host":{},"long":2}'])
    expect(check(source)).toBe(false)
  expect(check('{"host.cpu":1,"host":{"cpu":2}}')).toBe(true)
})

test('ASCII has the same words as bytes and as text', () => {
  const unit = fc.constantFrom(...`aZ09_'".:,;- /\n`)
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 40 }), fc.nat(2), (start, long) => {
      const whole = start + 'x'.repeat(long * 200) + start
      const words = new IntList()
      asciiWords(Buffer.from(whole), 0, whole.length, words)
      const expected = tokenizer.tokens(whole).flatMap(({ start, end }) => [start, end])
      expect([...words.items.subarray(0, words.size)]).toEqual(expected)
    }),
    { numRuns: 5000 },
  )
})
test('terms are sorted like strings, and each has one number', () => {
  const term = fc.string({ unit: fc.constantFrom('a', 'b', 'ab', 'ä', '\ud7ff', '\ue000', '\uffff', '😀'), maxLength: 6 })
  fc.assert(
    fc.property(fc.array(term, { maxLength: 300 }), (texts) => {
      const table = new TermTable()
      const numbers = texts.map((text) => table.addText(text))
      const { terms, ranks } = table.sorted()
      const expected = [...new Set(texts)].sort()
      expect(Array.from({ length: terms.count }, (_, ordinal) => terms.get(ordinal))).toEqual(expected)
      expect(numbers.map((number) => terms.get(ranks[number]))).toEqual(texts)
      expect(texts.map((text) => table.find(text))).toEqual(numbers)
      expect(table.find('c')).toBe(-1)
    }),
  )
})
