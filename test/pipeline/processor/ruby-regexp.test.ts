import { describe, expect, test } from 'vitest'
import { rubyRegExp, RubyRegExpError } from '../../../src/pipeline/processor/ruby-regexp.ts'

describe("Ruby's regular expressions", () => {
  test.each<[string, string, string | undefined]>([
    ['^b$', 'a\nb\nc', 'b'],
    ['a.c', 'a\nc', undefined],
    ['a.c', 'a\rc', 'a\rc'],
    ['(?m)a.c', 'a\nc', 'a\nc'],
    ['\\Aa', 'b\na', undefined],
    ['a\\z', 'a\n', undefined],
    ['a\\Z', 'a\n', 'a'],
    ['(?i)straße', 'STRAßE', 'STRAßE'],
    ['a(?i)b|c', 'aB', 'aB'],
    ['(?i:a)b', 'Ab', 'Ab'],
    ['(?i:a)b', 'AB', undefined],
    ['(?i)[a-f]+', 'xCaFe', 'CaFe'],
    ['(?x) a b # comment', 'ab', 'ab'],
    ['(?>a+)ab', 'aaab', undefined],
    ['a++ab', 'aaab', undefined],
    ['a*+b', 'aab', 'aab'],
    ['\\h+', 'xyz1f', '1f'],
    ['[[:alpha:][:digit:]_-]+', '%a1_-%', 'a1_-'],
    ['[[[:alnum:]]_%]+', '/a%_b/', 'a%_b'],
    ['[]a]+', 'x]a', ']a'],
    ['(a)(?:b)\\1', 'aba', 'aba'],
    ['(?<x>a)(b)\\k<x>', 'aba', 'aba'],
    ['\\p{Alpha}+', '1é2', 'é'],
    ['a{,2}b', 'aab', 'aab'],
    ['a{x', 'a{x', 'a{x'],
    ['/\\#"', '/#"', '/#"'],
  ])('%s in %j finds %j', (pattern, text, found) => {
    expect(rubyRegExp(pattern).exec(text)?.[0]).toBe(found)
  })
  test.each([
    ['(a', 'a ( is not closed'],
    ['a)', 'a ) has no matching ('],
    ['[a', 'a [ is not closed'],
    ['*a', '* has nothing to repeat'],
    ['(?~a)', 'an unknown kind of group'],
    ['a\\', 'ends with a \\'],
  ])('%s is refused', (pattern, reason) => {
    expect(() => rubyRegExp(pattern)).toThrow(RubyRegExpError)
    expect(() => rubyRegExp(pattern)).toThrow(reason)
  })
})
