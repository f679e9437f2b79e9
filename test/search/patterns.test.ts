import fc from 'fast-check'
import { expect, test } from 'vitest'
import { prettyJson } from '../../src/search/body/json-text.ts'
import { wildcard } from '../../src/search/body/names.ts'
import { luceneRegexp, wildcardPattern } from '../../src/search/query/lucene-regexp.ts'

const textOf = (units: string) => fc.string({ unit: fc.constantFrom(...units), maxLength: 6 })
const many = { numRuns: 3_000 }

test('a name matches a wildcard if it matches the regular expression for it', () => {
  const same = (pattern: string, name: string): void =>
    void expect(wildcard(pattern).test(name)).toBe(new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(name))
  fc.assert(fc.property(textOf('ab*'), textOf('ab'), same), many)
})

test("Lucene's regular expressions match what those of JavaScript match", () => {
  const { expression } = fc.letrec<{ expression: string }>((tie) => ({
    expression: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom('a', 'b', 'a?', 'b+', '.', '[^a]', '\\d', '\\D'),
      fc.tuple(tie('expression'), fc.constantFrom('', '|'), tie('expression')).map((parts) => parts.join('')),
      fc.tuple(tie('expression'), fc.constantFrom('*', '+', '?', '{2}', '{1,2}')).map(([inner, count]) => `(${inner})${count}`),
    ),
  }))
  const same = (text: string, term: string): void => {
    const pattern = luceneRegexp(text)
    expect(term.startsWith(pattern.prefix) && pattern.test(term)).toBe(new RegExp(`^(?:${text})$`).test(term))
  }
  fc.assert(fc.property(expression, textOf('ab1'), same), many)
})

test('indenting changes no value', () => {
  expect(prettyJson('{"a": {},"b\\\\":["\\",",1.0]}')).toBe('{\n  "a" : { },\n  "b\\\\" : [\n    "\\",",\n    1.0\n  ]\n}\n')
  fc.assert(
    fc.property(fc.json(), (text) => void expect(JSON.stringify(JSON.parse(prettyJson(text)))).toBe(JSON.stringify(JSON.parse(text)))),
  )
})

test('an interval matches the numbers between its bounds', () => {
  const same = (from: string, to: string, term: string): void => {
    const isBetween = (Number(term) - Number(from)) * (Number(term) - Number(to)) <= 0
    expect(luceneRegexp(`<${from}-${to}>`).test(term)).toBe(isBetween && (from.length !== to.length || term.length === to.length))
  }
  const digits = textOf('0159').filter((text) => text !== '')
  fc.assert(fc.property(digits, digits, digits, same), { numRuns: 500 })
})

test('? is one character, also beyond the basic plane, and a class ignores the case if asked', () => {
  expect([wildcardPattern('a?b').test('a😀b'), wildcardPattern('a??b').test('a😀b')]).toEqual([true, false])
  expect(luceneRegexp('[ef]rror', { isInsensitive: true }).test('Error')).toBe(true)
})
