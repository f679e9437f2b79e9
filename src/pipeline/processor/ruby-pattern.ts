/**
 * Ruby's regular expressions for conditions and plugins that have no time limit in Logstash. They take linear time, unless they have a part
 * that RE2 lacks: a look-around, an atomic group or a back reference.
 */
import { RE2JS } from 're2js'
import { Pattern } from '../../text/pattern.ts'
import { rubyRegExp } from './ruby-regexp.ts'

export const rubyPattern = (source: string): Pattern => patternOf(rubyRegExp(source))

const [lineBeginning, textBeginning] = ['(?<![^\\n])', '(?<![^])']
/** `native` is a result of `rubyRegExp`. `isForLines`: no text contains a line break. */
export function patternOf(native: RegExp, { isForLines = false } = {}): Pattern {
  return new Pattern(native, linearOf(native), isForLines ? [textBeginning, lineBeginning] : [textBeginning])
}

const blanks = '\\t-\\r\\p{Z}\\x{feff}'
const inRe2: ReadonlyMap<string, string> = new Map([
  [lineBeginning, '(?m:^)'],
  ['(?![^\\n])', '(?m:$)'],
  [textBeginning, '\\A'],
  ['(?![^])', '\\z'],
  ['[^]', '(?s:.)'],
  ['\\s', `[${blanks}]`],
  ['\\S', `[^${blanks}]`],
  ['[\\s\\S]', '(?s:.)'],
  ['[\\S\\s]', '(?s:.)'],
])
const tokens = /\(\?<?!\[\^(?:\\n)?\]\)|\[(?:\\[^]|[^\]\\])*\]|\\u[\da-fA-F]{4}|\\[^]/g

/** The same pattern in RE2, if that has all its parts. */
export function linearOf({ source }: RegExp): RE2JS | undefined {
  let isKnown = true
  const escape = (token: string): string => {
    // RE2 reads `\12` as an octal number, and a set cannot contain the complement of another.
    if (/^\\[S1-9]/.test(token)) isKnown = false
    return token === '\\s' ? blanks : token.length === 6 ? `\\x{${token.slice(2)}}` : token
  }
  const translated = source.replace(tokens, (token) => inRe2.get(token) ?? token.replace(/\\u[\da-fA-F]{4}|\\[^]/g, escape))
  try {
    return isKnown ? RE2JS.compile(translated) : undefined
  } catch {
    return undefined
  }
}
