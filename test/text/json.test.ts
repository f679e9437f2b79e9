import fc from 'fast-check'
import { expect, test } from 'vitest'
import { depthMax, JsonText, plainFloats, readJson, writeJson } from '../../src/text/json.ts'
import { compareNumbers, Float, floatOf, integerOf, isInteger, type Numeric } from '../../src/text/numbers.ts'

const doubles = fc.double({ noNaN: true, noDefaultInfinity: true })
const numbers = fc.oneof(
  fc.bigInt().map(integerOf),
  fc.bigInt(2n ** 53n - 3n, 2n ** 53n + 3n).map(integerOf),
  fc.integer(),
  fc.integer().map(floatOf),
  doubles.map(floatOf),
)
const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('__proto__', 'toJSON', ':5.0,', '\\', '"', '[12345678901234567890]'))
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.oneof(numbers, texts, fc.boolean(), fc.constant(null)),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(fc.tuple(texts, tie('value')), { maxLength: 4 }).map(Object.fromEntries),
  ),
}))

test('a value that is written and read has the same numbers of the same kinds', () => {
  fc.assert(
    fc.property(values, fc.constantFrom(0, 2), (value, indent) => {
      const text = writeJson(value, indent)
      expect(readJson(text)).toEqual(value)
      expect(writeJson(readJson(text), indent)).toBe(text)
    }),
    { numRuns: 2_000 },
  )
})
test('beside an unusual number, everything else is read and written as JavaScript does', () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(0, 2), (value, indent) => {
      const text = JSON.stringify([value, 'five'], undefined, indent).replace(/"five"(?=\s*\]$)/, '5.0')
      const read = readJson(text, { unusual: Number })
      expect(read).toEqual(JSON.parse(text))
      expect(writeJson(readJson(text), indent)).toBe(text)
    }),
    { numRuns: 1_000 },
  )
})
test('every number of JSON keeps its kind and its exact value', () => {
  /** The digits without zeros at either end, and the exponent of the last one. */
  const exact = (token: string): string => {
    const [, sign, whole, fraction = '', exponent = '0'] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.*))?$/i.exec(token)!
    const digits = (whole + fraction).replace(/0+$/, '')
    return /^0*$/.test(digits) ? '0' : `${sign}${BigInt(digits)}e${Number(exponent) + whole.length - digits.length}`
  }
  fc.assert(
    fc.property(fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.(\d{1,24}|0{1,20}))?([eE][+-]?\d{1,3})?$/), (token) => {
      for (const [before, after] of [
        ['', ''],
        ['{"a": ', ' }'],
        ['[1,\n', ',2]'],
      ]) {
        const written = writeJson(readJson(before + token + after)).slice(
          before.replace(/\s/g, '').length,
          -after.trim().length || undefined,
        )
        expect([exact(written), /[.e]/i.test(written)]).toEqual([exact(token), /[.e]/i.test(token)])
      }
    }),
    { numRuns: 5_000 },
  )
})
test('floats with a fraction and small integers are plain numbers', () => {
  expect(readJson('[0.30000000000000004,9007199254740991,1e-7,9007199254740993,0.000]')).toEqual([
    0.30000000000000004,
    9007199254740991,
    1e-7,
    9007199254740993n,
    new Float(0, '0.0'),
  ])
  expect(readJson('[5.0,9007199254740993]', { unusual: plainFloats })).toEqual([5, 9007199254740993n])
})
test('numbers are compared by their exact values', () => {
  const ordered: Numeric[] = [-(2n ** 64n), floatOf(-1), 0.5, 1, floatOf(2 ** 53), 2n ** 53n + 1n, floatOf(1e300)]
  for (const [at, one] of ordered.entries())
    for (const [to, other] of ordered.entries()) expect(compareNumbers(one, other)).toBe(Math.sign(at - to))
  expect([compareNumbers(5, floatOf(5)), isInteger(floatOf(5))]).toEqual([0, false])
})
test('the writer calls toJSON, omits undefined members and copies a JsonText', () => {
  const value = { a: 1n, b: undefined, c: [undefined], d: new Date(0), e: new JsonText('[ 1.50 ]'), f: 2 ** 60 }
  expect(writeJson(value)).toBe('{"a":1,"c":[null],"d":"1970-01-01T00:00:00.000Z","e":[ 1.50 ],"f":1152921504606846976}')
})
test('a text with too many levels is refused, unless the reader asks for any depth', () => {
  const nested = (depth: number): string => `${'['.repeat(depth)}5.0${']'.repeat(depth)}`
  expect(writeJson(readJson(nested(depthMax)))).toBe(nested(depthMax))
  expect(() => readJson(nested(depthMax + 1))).toThrow('more than 1000 levels')
  expect(Array.isArray(readJson(nested(100_000), { anyDepth: true }))).toBe(true)
})
test('long numbers, blanks and strings take linear time', () => {
  const long = 2_000_000
  for (const text of [
    `[${'7'.repeat(long)}]`,
    `[0.${'0'.repeat(long)}1]`,
    `[1${'.0'.padEnd(long, '0')}1]`,
    `["${'\\"'.repeat(long)}",1.0]`,
  ])
    expect(writeJson(readJson(text)) === text).toBe(true)
  expect(readJson(`[${' '.repeat(long)}1${' '.repeat(long)}]`)).toEqual([1])
})
