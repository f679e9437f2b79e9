/** Events that a log may contain and that a program may not expect. */
import fc from 'fast-check'
import { depthMax } from '../../src/text/json.ts'

const nested = (depth: number, open: string, close: string): string => `${open.repeat(depth)}1.0${close.repeat(depth)}`
const names = [
  'a',
  'b',
  'message',
  'tags',
  'error',
  'log',
  'host',
  'event',
  'type',
  '@timestamp',
  '@metadata',
  'a.b',
  '[a][b]',
  '[a',
  '',
  '.',
]
const inherited = ['__proto__', 'constructor', 'toString', 'toJSON', 'methods', 'length', '__proto__.polluted', '[__proto__][polluted]']
const texts = [
  '',
  ' ',
  'x y',
  '%{a}',
  '%zz',
  '\ud800',
  '\0',
  '1e999',
  '0x',
  '-',
  '99999999999999999999',
  'a=1 a=2 [b=3',
  '"',
  '__proto__ x',
]
const scalars = [
  'null',
  'true',
  '0',
  '-1',
  '0.0',
  '1.5',
  '1e300',
  '-1e999',
  '18446744073709551616',
  ...texts.map((text) => JSON.stringify(text)),
]

const { object } = fc.letrec<{ value: string; object: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(...scalars, '{"polluted":1}'),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => `[${items.join()}]`),
    tie('object'),
    tie('object').map((text) => JSON.stringify(text)),
  ),
  object: fc
    .array(fc.tuple(fc.oneof(fc.constant('a'), fc.constantFrom(...names, ...inherited)), tie('value')), { maxLength: 4 })
    .map((members) => `{${members.map(([name, value]) => `"${name}":${value}`).join()}}`),
}))
const withText = (text: string): string => JSON.stringify({ a: text })

/** Lines of JSON, with the odd value mostly in the field `a`. */
export const oddLines = (count: number): string[] => [
  ...fc.sample(object, { numRuns: count, seed: 1 }),
  ...scalars.map((scalar) => `{"a":${scalar}}`),
  ...[depthMax - 1, 20_000].flatMap((depth) =>
    [nested(depth, '[', ']'), nested(depth, '{"a":', '}')].flatMap((deep) => [`{"a":${deep}}`, withText(deep)]),
  ),
  ...['a.'.repeat(20_000) + 'a', '[a]'.repeat(20_000)].flatMap((name) => [
    `{"${name}":1}`,
    withText(`{"${name}":1}`),
    withText(`${name} x`),
  ]),
  withText('a='.repeat(3_000)),
  withText(`C:${'\\a'.repeat(60)} b=1`),
]
