import fc from 'fast-check'
import { RE2JS } from 're2js'
import { expect, test } from 'vitest'
import { goRegExp, goReplace } from '../../../src/pipeline/shipper/go-regexp.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { Pattern } from '../../../src/text/pattern.ts'
import { inputOf, shipped } from './bench.ts'

const patternOf = (source: string): Pattern => goRegExp(source, 'pattern', { hasGroups: true })

test.each([
  ['(?i:error)|WARN', 'an Error', 'warn'],
  ['a(?i)b', 'aB', 'AB'],
  ['(?s:a.)b', 'a\nb', 'a\n\nb'],
  ['^[[:^alpha:]]+$', '1-', '1a'],
  ['^\\p{Greek}\\pN$', 'α1', 'a1'],
  ['^\\Qa.b\\E\\z', 'a.b', 'axb'],
  ['^.$', '😀', 'ab'],
  ['^\\s', '\t', '\u00a0'],
  ['^\\101\\x{1F600}', 'A😀', 'A'],
  ['^(?!DEBUG)', 'INFO', 'DEBUG'],
])('%s matches %j and not %j', (source, yes, no) => {
  expect([yes, no].map((text) => patternOf(source).test(text))).toEqual([true, false])
})
test.each(['a(', 'a**', '\\y', '(?!x)(a+)+$'])('%s is refused with the name of its setting', (source) => {
  expect(() => patternOf(source)).toThrow(/^pattern: '.*' is not a regular expression of Go/)
})
test.each([
  ['(?P<x>a)(b)?', 'ab a', '<${x}$2$$>', '<ab$> <a$>'],
  ['(a)', 'a', '$1x ${1}x $9 $', ' ax  $'],
  ['a*', 'baac', '-', '-b-c-'],
  ['(?U)a+', 'aa', '-', '--'],
])('%s in %j is replaced by %j as in Go', (source, text, template, expected) => {
  expect(goReplace(patternOf(source), text, template)).toBe(expected)
})

test('patterns that take the quick engine have the results of RE2', () => {
  const pieces =
    String.raw`a b k s é 😀 - . ^ $ | * + ? *? {2} {1,2} { } ] ( ) (?: (?P<n> (a|ab) (a*) \s \S \w \W \d \b \B \. \- [ab] [^a] [a-] [\s-a]
    [[:space:]] [[:upper:]_] [^\W] []a] [\d-z] [ [[:alpha:]-z] \n`.split(/\s+/)
  const sources = fc.tuple(fc.constantFrom('', '', '(?i)'), fc.array(fc.constantFrom(...pieces), { maxLength: 6 }))
  const texts = fc.array(fc.constantFrom(...'aabAKKſsé😀-1_ \n\r\v\u00a0.]{'), { maxLength: 8 })
  fc.assert(
    fc.property(sources, fc.array(texts, { minLength: 5, maxLength: 5 }), ([flags, parts], lines) => {
      const source = flags + parts.join('')
      let linear: Pattern
      try {
        linear = new Pattern(undefined, RE2JS.compile(source), [])
      } catch {
        expect(() => patternOf(source)).toThrow('is not a regular expression')
        return
      }
      const [plain, withGroups] = [goRegExp(source, 'pattern'), patternOf(source)]
      for (const text of lines.map((line) => line.join('')))
        expect([plain.test(text), goReplace(withGroups, text, '<$0|$1>')]).toEqual([linear.test(text), goReplace(linear, text, '<$0|$1>')])
    }),
    { numRuns: 2_000 },
  )
})

test.each([
  `include_lines: ['^(\\w+\\s?)+:|end$']`,
  `exclude_lines: ['.*a.*a.*a.*a.*:']`,
  `parsers: [{multiline: {pattern: '^(\\w+\\s?)+:', match: after}}]`,
  `processors: [{drop_event: {when: {regexp: {message: '(a|a)*:'}}}}]`,
  `processors: [{replace: {fields: [{field: message, pattern: '(\\w+\\s?)+:', replacement: x}]}}]`,
])('no line keeps %s busy', async (settings) => {
  const lines = ['connection refused by upstream host db of the cluster, end', `${'a'.repeat(50_000)} end`]
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(`${lines.join('\n')}\n`))
  expect((await shipped(disk, inputOf(settings))).map(({ message }) => message)).toEqual(lines)
})
