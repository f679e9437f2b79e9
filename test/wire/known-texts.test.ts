import fc from 'fast-check'
import { expect, test } from 'vitest'
import { KnownTexts } from '../../src/wire/known-texts.ts'

test('a text is decoded as by Node, whatever was decoded before', () => {
  const texts = new KnownTexts()
  // Few different bytes, so that texts repeat and share slots. c3 a9 is é, and e9 is its code.
  const frames = fc.array(fc.constantFrom(0x61, 0x62, 0xc3, 0xa9, 0xe9), { minLength: 1, maxLength: 7 }).map((bytes) => Buffer.from(bytes))
  const same = (frame: Buffer): void => void expect(texts.utf8(frame, 1, frame.length - 1)).toBe(frame.toString('utf8', 1))
  fc.assert(fc.property(frames, same), { numRuns: 10_000 })
})
