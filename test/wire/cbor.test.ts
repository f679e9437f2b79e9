import fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeCbor } from '../../src/wire/cbor.ts'

const decode = (hex: string): unknown => decodeCbor(Buffer.from(hex, 'hex'), { float: Number, text: String, valuesMax: 2_000 })

test.each([
  ['7f626162626364ff', 'abcd'],
  ['5f41014102ff', 'AQI='],
  ['bf61619f01f9c400ffff', { a: [1, -4] }],
  ['3bffffffffffffffff', -(2n ** 64n)],
  ['c11a514b67b0', 1_363_896_240],
])('%s is %o', (hex, value) => {
  expect(decode(hex)).toEqual(value)
})
test.each([
  ['9f01', 'ends in the middle'],
  ['9bffffffffffffffff', 'ends in the middle'],
  ['0101', '1 bytes follow'],
  ['7f4100ff', 'a piece of another type'],
  ['81'.repeat(1_001), 'more than 1000 deep'],
  [`7f${'60'.repeat(2_000)}ff`, 'more than 2000 values'],
])('invalid data is refused: %#', (hex, message) => {
  expect(() => decode(hex)).toThrow(message)
})
test('no beginning of a value is a value', () => {
  const hex = 'a2616185013362c3a9f5f66162bf61617f6161ff6162fb4014000000000000ff'
  expect(decode(hex)).toEqual({ a: [1, -20, 'é', true, null], b: { a: 'a', b: 5 } })
  fc.assert(
    fc.property(fc.nat(hex.length / 2 - 1), (size) => {
      expect(() => decode(hex.slice(0, 2 * size))).toThrow('ends in the middle')
    }),
  )
})
