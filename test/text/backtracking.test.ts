import { expect, test } from 'vitest'
import { lengthWithin } from '../../src/text/backtracking.ts'

const lengthOf = (pattern: RegExp): number => lengthWithin(pattern, (length) => Math.max(250_000, 64 * length), ['^'])

test.each([/^\d{4}-\d\d-\d\d/, /ERROR|WARN/, /^\s+(?:at|\.{3})\b|^Caused by:/, /^(?!.*health)/, /[(*+]\(\*/, /\.gz$/])(
  '%s takes linear time',
  (pattern) => expect(lengthOf(pattern)).toBe(2 ** 20),
)
test.each([
  [/error.*timeout/, 128],
  [/^a|\s+$/, 256],
  [/.*a.*b/, 32],
  [/^(\w+\s?)+:/, 2],
  [/^(a|a)*$/, 8],
  [/^(a|a){40}$/, 0],
  [/^(?=(a+)+$)/, 4],
])('%s is quick up to %d characters', (pattern, length) => expect(lengthOf(pattern)).toBe(length))
