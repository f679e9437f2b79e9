import fc from 'fast-check'
import { expect, test } from 'vitest'
import { codecOf } from '../../../src/pipeline/processor/codecs/codec.ts'
import { Event, type Fields } from '../../../src/pipeline/processor/event/event.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import type { PluginNode } from '../../../src/pipeline/processor/language/ast.ts'
import { Settings } from '../../../src/pipeline/processor/settings.ts'
import { contextWith, nowMs } from './bench.ts'

const context = contextWith({ ecs: false })
function codec(text: string) {
  const node = parsePipeline([{ file: 'c', text: `input { x { codec => ${text} } }` }]).input[0] as PluginNode
  const settings = new Settings('input', node)
  return codecOf(settings.get('codec'), 'plain', settings, context)
}
function decoded(text: string, ...chunks: Uint8Array[]): Fields[] {
  const one = codec(text)
  const events: Fields[] = []
  for (const chunk of chunks) one.decode(chunk, (fields) => events.push(fields))
  one.flush((fields) => events.push(fields))
  return events
}

test('lines are the same however the bytes are split', () => {
  const lines = fc.array(
    fc.string({ unit: 'binary' }).filter((line) => !/[\r\n\ufeff\ufffd|]/.test(line) && line !== ''),
    { minLength: 1 },
  )
  fc.assert(
    fc.property(lines, fc.constantFrom('\n', '\r\n', '||'), fc.infiniteStream(fc.integer({ min: 1, max: 9 })), (texts, end, sizes) => {
      const bytes = Buffer.from(texts.join(end) + end)
      const chunks: Buffer[] = []
      for (let at = 0; at < bytes.length;) {
        const size = sizes.next().value as number
        chunks.push(bytes.subarray(at, (at += size)))
      }
      expect(decoded(end === '||' ? 'line { delimiter => "||" }' : 'line', ...chunks).map(({ message }) => message)).toEqual(texts)
    }),
    { numRuns: 40 },
  )
})
test('bytes that are not text are kept as in Logstash', () => {
  const bytes = Buffer.concat([Buffer.from('good ü\n'), Buffer.from('caf\xe9 "x"', 'latin1'), Buffer.from('\nend')])
  expect(decoded('line', bytes).map(({ message }) => message)).toEqual(['good ü', 'caf\\xE9 \\"x\\"', 'end'])
  expect(decoded('line { charset => "ISO-8859-1" }', bytes)[1]['message']).toBe('café "x"')
  expect(decoded('line { charset => "UTF-16LE" }', Buffer.from('a\nü', 'utf16le')).map(({ message }) => message)).toEqual(['a', 'ü'])
})
test('json: a list becomes several events, and invalid JSON stays a text', () => {
  expect(decoded('json', Buffer.from('\ufeff[{"a":1},{"a":2}]'))).toEqual([{ a: 1 }, { a: 2 }])
  expect(decoded('json { target => "[x][y]" }', Buffer.from('{"a":1}'))).toEqual([{ x: { y: { a: 1 } } }])
  expect(decoded('json_lines', Buffer.from('{"a":1}\r\n\n{"a'), Buffer.from('":2}'))).toEqual([{ a: 1 }, { a: 2 }])
  expect(decoded('json', Buffer.from('{"a":'))).toEqual([{ message: '{"a":', tags: ['_jsonparsefailure'] }])
})
test('multiline: limits, and patterns by name', () => {
  const next = decoded('multiline { pattern => "\\\\$" what => "next" }', Buffer.from('a\\\nb\nc\n'))
  expect(next).toEqual([{ message: 'a\\\nb', tags: ['multiline'] }, { message: 'c' }])
  const full = decoded(
    'multiline { pattern => "^%{TIMESTAMP_ISO8601} " negate => true what => "previous" max_lines => 2 }',
    Buffer.from('2026-01-01 10:00:00 x\na\nb\nc\n'),
  )
  expect(full).toMatchObject([
    { message: '2026-01-01 10:00:00 x\na\nb', tags: ['multiline', 'multiline_codec_max_lines_reached'] },
    { message: 'c' },
  ])
})
test('plain prints time, host and message', () => {
  const event = new Event(context.references, { host: { name: 'h', ip: ['1', '2'] }, message: 'm' }, nowMs)
  expect(codec('plain').encode(event)).toBe('2026-12-18T12:00:00.000Z {name=h, ip=[1, 2]} m')
})
