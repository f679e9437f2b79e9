/** Java's patterns, with results that Java 17 gives. `test/interop/kafka/java-patterns.test.ts` compares random ones with Java itself. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { JavaPattern, JavaPatternError, quoted } from '../../src/text/java-pattern/java-pattern.ts'
import { javaPatterns, texts } from './java-patterns.ts'

const raw = String.raw

test.each([
  [raw`app\-\,[\w-.]+`, 'app-,a-b.c', 'app-,a/b'],
  [raw`\p{Alnum}+\p{Punct}`, 'a1$', 'é1$'],
  [raw`(?U)\p{Alnum}\w`, 'éé', 'é-'],
  ['a(?i)b|c', 'C', 'AB'],
  ['(?i:é)(?iu:é)', 'éÉ', 'ÉÉ'],
  ['(?i)[^a-c]', 'd', 'B'],
  ['[a-z&&[^aeiou]][]x][^a[b]]', 'b]c', 'a]c'],
  [raw`\Qa.b\E+`, 'a.bb', 'axb'],
  ['a++b|(?>c*)c', 'aab', 'cc'],
  [raw`\s\h`, ' \u00a0', '\u00a0 '],
  ['.', '😀', '\u0085'],
  [raw`a$\n`, 'a\n', 'a'],
  ['(?x) a b # comment', 'ab', 'a b'],
  [raw`(?<one>.)\k<one>\1\0141`, 'bbba', 'bbca'],
  [raw`\p{IsGreek}\pL`, 'σa', 'aa'],
  [raw`(\d*\.?){2}`, '1.2', '1.2.3'],
])('%s matches %j and not %j', (source, yes, no) => {
  const pattern = new JavaPattern(source)
  expect([pattern.matches(yes), pattern.matches(no)]).toEqual([true, false])
})

test.each([
  ['(?<n>a)(b)?', '<${n}$2$10>', 'a ab', '<aa0> <aba0>'],
  ['(?>a+)(b)', raw`\$1\\$1$0`, 'aab', raw`$1\baab`],
  ['$', '!', 'a\r\n', 'a!\r\n!'],
  [raw`\b`, '|', 'é a', '|é| |a|'],
])('%s with %s makes of %j %j', (source, replacement, text, wanted) => {
  expect(new JavaPattern(source).replacer(replacement)(text)).toBe(wanted)
})

const refusal = (source: string, replacement = ''): string => {
  try {
    new JavaPattern(source).replacer(replacement)
    return 'accepted'
  } catch (error) {
    if (!(error instanceof JavaPatternError)) throw error
    return `${error.kind}: ${error.message}`
  }
}
test.each(['(', ')', '[a', '[]', '*', 'a{', 'a{2,1}', '\\', raw`\y`, raw`\u{61}`, '[b-a]', raw`\p{Letter}`, '(?<a>)(?<a>)', '(?<a_b>)'])(
  '%s is invalid',
  (source) => expect(refusal(source)).toMatch(/^invalid: /),
)
test.each(['$2', '${b}', '$', '$&', 'a\\'])('the replacement %s is invalid', (replacement) => {
  expect(refusal('(?<a>a)', replacement)).toMatch(/^invalid: /)
})
test.each([
  [raw`\X`, '', raw`\X`],
  [raw`\p{InGreek}`, '', 'a block of Unicode'],
  [raw`(a)?\1`, '', 'a reference to group 1'],
  [raw`(?i)(a)\1`, '', 'while case is ignored'],
  ['(?:CN=([^,]+),?|OU=[^,]+,?)*', '$1', 'group 1, which is optional inside a repetition'],
  ['(a*)+', '$1', 'in a repetition that can match nothing'],
  ['(|a)*', '', 'prefers to match nothing'],
  ['('.repeat(10_000), '', 'levels of brackets'],
])('what JavaScript would match differently is refused by name (%#)', (source, replacement, name) => {
  expect(refusal(source, replacement)).toMatch(/^unsupported: /)
  expect(refusal(source, replacement)).toContain(name)
})

test('every text is translated to a valid expression, or refused', () => {
  fc.assert(
    fc.property(fc.oneof(javaPatterns, fc.string({ unit: fc.constantFrom(...'\\[]()?{}<>=!&^-*+|pPQEuxk01a,') })), (source) => {
      expect(refusal(source)).not.toContain('of this size')
    }),
    { numRuns: 2_000 },
  )
})
test('a quoted text matches itself', () => {
  fc.assert(
    fc.property(fc.oneof(texts, fc.string({ unit: 'binary' })), (text) => new JavaPattern(quoted(text), { flags: 'x' }).matches(text)),
  )
})
