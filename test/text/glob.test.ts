import fc from 'fast-check'
import { expect, test } from 'vitest'
import { alternatives, nameGlob, pathMatcher } from '../../src/text/glob.ts'

test('a pattern of a name matches what its regular expression matches', () => {
  const sources = { 'a': 'a', 'b': 'b', '.': '\\.', '(': '\\(', '*': '.*', '?': '.', '[a-b]': '[a-b]', '[!a]': '[^a]', '[^b]': '[^b]' }
  const signs = fc.array(fc.constantFrom(...Object.entries(sources)), { maxLength: 6 })
  fc.assert(
    fc.property(signs, fc.string({ unit: fc.constantFrom('a', 'a', 'b', '.', '('), maxLength: 6 }), (pairs, name) => {
      const expression = new RegExp(`^${pairs.map(([, source]) => source).join('')}$`)
      expect(nameGlob(pairs.map(([sign]) => sign).join('')).test(name)).toBe(expression.test(name))
    }),
    { numRuns: 3_000 },
  )
})
test.each([
  ['/log/*.log', '/log/.hidden.log', true],
  ['/log/*.log', '/log/a/b.log', false],
  ['/log/**/*.log', '/log/b.log', true],
  ['/log/**/a/*.log', '/log/a/x/a/b.log', true],
  ['/log/**', '/log/a/b', true],
  ['/log/**', '/log', false],
  ['/log/./{a,b{1,2}}.log', '/log//b2.log', true],
  ['/log/a[!x]b', '/log/a/b', false],
  ['/log/?.log', '/log/😀.log', true],
  ['/log/[a', '/log/[a', true],
])('%s for %s: %s', (pattern, path, matches) => {
  expect(pathMatcher([pattern])(path)).toBe(matches)
})
test('many stars and braces do not take exponential time', () => {
  expect(nameGlob(`${'*a?'.repeat(40)}*b`).test('a'.repeat(250))).toBe(false)
  expect(pathMatcher([`${'/**/a'.repeat(40)}/b`])('/a'.repeat(250))).toBe(false)
  expect(() => alternatives('{a,b}'.repeat(60))).toThrow('more than 10000 paths')
})
