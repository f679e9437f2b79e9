/** The sets of characters that Java knows by name, as the content of a JavaScript `[…]` with the flag u. */
import { invalid, unsupported } from './pattern-text.ts'

const word = '\\p{Alphabetic}\\p{M}\\p{Nd}\\p{Pc}\\p{Join_Control}'
const visible = '\\p{L}\\p{M}\\p{N}\\p{P}\\p{S}\\p{Cf}\\p{Co}'
type Table = Readonly<Record<string, string>>

/** Each in ASCII, and with the flag U or the prefix Is. */
const posix: Readonly<Record<string, readonly [ascii: string, unicode: string]>> = {
  Alnum: ['0-9A-Za-z', '\\p{Alphabetic}\\p{Nd}'],
  Alpha: ['A-Za-z', '\\p{Alphabetic}'],
  Blank: [' \\t', '\\p{Zs}\\t'],
  Cntrl: ['\\x00-\\x1f\\x7f', '\\p{Cc}'],
  Digit: ['0-9', '\\p{Nd}'],
  Graph: ['\\x21-\\x7e', visible],
  Lower: ['a-z', '\\p{Lowercase}'],
  Print: ['\\x20-\\x7e', `${visible}\\p{Zs}`],
  Punct: ['\\x21-\\x2f\\x3a-\\x40\\x5b-\\x60\\x7b-\\x7e', '\\p{P}'],
  Space: [' \\t-\\r', '\\p{White_Space}'],
  Upper: ['A-Z', '\\p{Uppercase}'],
  XDigit: ['0-9A-Fa-f', '\\p{Nd}\\p{Hex_Digit}'],
}
/** By the letter of their escape. */
export const escapeSets: typeof posix = {
  d: posix.Digit,
  s: posix.Space,
  w: ['\\w', word],
  h: ['\\t\\p{Zs}\\u180e', '\\t\\p{Zs}\\u180e'],
  v: ['\\n-\\r\\x85\\u2028\\u2029', '\\n-\\r\\x85\\u2028\\u2029'],
}
/** With the prefix Is, in any case. */
const binary: Table = {
  ALPHABETIC: '\\p{Alphabetic}',
  ASSIGNED: '\\p{Assigned}',
  CONTROL: '\\p{Cc}',
  EMOJI: '\\p{Emoji}',
  HEXDIGIT: posix.XDigit[1],
  HEX_DIGIT: posix.XDigit[1],
  IDEOGRAPHIC: '\\p{Ideographic}',
  JOINCONTROL: '\\p{Join_Control}',
  JOIN_CONTROL: '\\p{Join_Control}',
  LETTER: '\\p{L}',
  LOWERCASE: '\\p{Lowercase}',
  PUNCTUATION: '\\p{P}',
  TITLECASE: '\\p{Titlecase_Letter}',
  UPPERCASE: '\\p{Uppercase}',
  WHITESPACE: '\\p{White_Space}',
  WHITE_SPACE: '\\p{White_Space}',
  WORD: word,
}
const others: Table = {
  ASCII: '\\x00-\\x7f',
  L1: '\\x00-\\xff',
  LD: '\\p{L}\\p{Nd}',
  all: '\\s\\S',
  javaAlphabetic: binary.ALPHABETIC,
  javaDefined: binary.ASSIGNED,
  javaDigit: '\\p{Nd}',
  javaIdeographic: binary.IDEOGRAPHIC,
  javaISOControl: '\\p{Cc}',
  javaLetter: '\\p{L}',
  javaLetterOrDigit: '\\p{L}\\p{Nd}',
  javaLowerCase: binary.LOWERCASE,
  javaMirrored: '\\p{Bidi_Mirrored}',
  javaSpaceChar: '\\p{Z}',
  javaTitleCase: binary.TITLECASE,
  javaUpperCase: binary.UPPERCASE,
  javaWhitespace: '\\t-\\r\\x1c-\\x20\\u1680\\u2000-\\u2006\\u2008-\\u200a\\u2028\\u2029\\u205f\\u3000',
}
const category = /^(L[ultmoC]?|M[nec]?|N[dlo]?|Z[slp]?|C[cfosn]?|P[dsecoif]?|S[mcko]?)$/

/** When case is ignored, a set of one case stands for all cases. */
const caseless: readonly (readonly [one: RegExp, all: string])[] = [
  [/^(a-z|A-Z)$/, 'A-Za-z'],
  [/^\\p\{L[ult]\}$/, '\\p{LC}'],
  [/^\\p\{(Lowercase|Uppercase|Titlecase_Letter)\}$/, '\\p{Lowercase}\\p{Uppercase}\\p{Lt}'],
]

/** The set of `\p{name}`. */
export function namedSet(name: string, flags: ReadonlySet<string>): string {
  const [, prefix = '', rest] = /^(Is|In|[^=]*=)?(.*)$/s.exec(name)!
  let set: string | undefined
  if (prefix === '') set = (flags.has('U') ? unicodePosix(rest) : undefined) ?? property(rest)
  else if (prefix === 'Is') set = own(binary, rest.toUpperCase()) ?? unicodePosix(rest) ?? property(rest) ?? script(rest)
  else if (/^(sc|script)=$/i.test(prefix)) set = script(rest)
  else if (/^(gc|general_category)=$/i.test(prefix)) set = property(rest)
  else if (/^(In|blk=|block=)$/i.test(prefix)) throw unsupported(`a block of Unicode (\\p{${name}})`)
  if (set === undefined) throw /^(java|Is)/.test(name) ? unsupported(`\\p{${name}}`) : invalid(`the property \\p{${name}} is unknown`)
  return (flags.has('i') ? caseless.find(([one]) => one.test(set))?.[1] : undefined) ?? set
}

const own = <T>(table: Readonly<Record<string, T>>, name: string): T | undefined => (Object.hasOwn(table, name) ? table[name] : undefined)
const property = (name: string): string | undefined => (category.test(name) ? `\\p{${name}}` : (own(posix, name)?.[0] ?? own(others, name)))
const unicodePosix = (name: string): string | undefined =>
  Object.entries(posix).find(([known]) => known.toLowerCase() === name.toLowerCase())?.[1][1]

function script(name: string): string | undefined {
  if (!/^\w+$/.test(name)) return undefined
  const set = `\\p{Script=${name.toLowerCase().replace(/(?<=^|_)./g, (letter) => letter.toUpperCase())}}`
  try {
    return new RegExp(set, 'u').source
  } catch {
    return undefined
  }
}
