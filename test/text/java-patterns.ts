/** Random patterns in Java's syntax, valid and invalid, with texts for them. */
import fc from 'fast-check'

const words = (text: string): fc.Arbitrary<string> => fc.constantFrom(...text.trim().split(/\s+/))
const named =
  words(String.raw`\w \W \d \D \s \S \h \H \v \V \p{Alnum} \P{Alpha} \p{Lower} \p{Upper} \p{Punct} \pL \p{Lu} \p{IsLatin} \p{IsAlpha}
  \p{javaLowerCase} \p{Graph} \p{IsUppercase} \p{sc=greek} \p{XDigit} \p{Blank}`)
const characters = words(String.raw`a a a b b A k é É σ 1 , - = _ \- \, \. \n \r \x41 \u00e9 \0141 \t \Qa.\E \\ \/ \cJ`)
const inSet = fc.oneof(characters, named, words(String.raw`a-c A-Z 0-9 +-a à-ÿ && ^ & ] . [ab] [^a] [^\w,] [a-z&&[^b]]`))
const set = fc
  .tuple(fc.constantFrom('[', '[', '[^'), fc.array(inSet, { minLength: 1, maxLength: 4 }))
  .map(([open, items]) => `${open}${items.join('')}]`)
const others = words(String.raw`^ $ \b \B \A \z \Z \R (?i) (?iu) (?-i) (?m) (?s) (?d) (?x) (?U) \1 \2 \k<n> ] } { ) \y # |`)
const repetition = fc.oneof(fc.constant(''), fc.constant(''), words('* + ? *? +? ?? *+ ++ ?+ {2} {1,2} {0,2}? {2,} {1,2}+ {2}+ {0}'))
const opening = words('( ( ( (?: (?: (?<n> (?i: (?> (?= (?! (?s-i:')

export const javaPatterns: fc.Arbitrary<string> = fc.letrec<{ pattern: string; sequence: string; atom: string }>((tie) => ({
  pattern: fc.array(tie('sequence'), { minLength: 1, maxLength: 2 }).map((parts) => parts.join('|')),
  sequence: fc.array(fc.tuple(tie('atom'), repetition), { maxLength: 3 }).map((parts) => parts.flat().join('')),
  atom: fc.oneof(
    { maxDepth: 3 },
    { weight: 5, arbitrary: fc.oneof(characters, words('a b .'), words('a b .'), fc.constant(' ')) },
    { weight: 2, arbitrary: fc.oneof(named, set) },
    { weight: 1, arbitrary: fc.oneof(others, others, words(String.raw`(?<=a) (?<![ab],) (?<=\w{1,2})`)) },
    { weight: 3, arbitrary: fc.tuple(opening, tie('pattern')).map(([open, inner]) => `${open}${inner})`) },
  ),
})).pattern

export const replacements = words('<$0> <$1> <$1|$2> ${n}. $10 \\$1 x')
export const texts = fc.string({ unit: fc.constantFrom(...'aaaabbbAkKéÉσς1,-=_. \n\r\u0085\u212a\u00a0\u0301'), maxLength: 5 })
