/** Regular expressions in Go's syntax, which is that of RE2. They take linear time. */
import { RE2JS } from 're2js'
import { Pattern } from '../../text/pattern.ts'
import { ShipperConfigError } from './settings.ts'

/** `hasGroups`: the texts of the groups are used. */
export function goRegExp(source: string, setting: string, { hasGroups = false } = {}): Pattern {
  const native = inJavaScript(source)
  try {
    // The two engines disagree on what a repeated group has captured.
    return new Pattern(hasGroups && /\)[*+?{]/.test(source) ? undefined : native, RE2JS.compile(source), ['^'])
  } catch (cause) {
    // Go has no look-arounds and back references. They are accepted in patterns that are quick on usual lines.
    const beyondGo = native && /\(\?<?[=!]|\\[1-9]/.test(source) ? new Pattern(native, undefined, ['^']) : undefined
    if (beyondGo?.surelyEnds(usualLength)) return beyondGo
    const reason = (cause as Error).message.replace('error parsing regexp: ', '')
    throw new ShipperConfigError(`${setting}: '${source}' is not a regular expression of Go (RE2): ${reason}`, { cause })
  }
}
const usualLength = 4_096

/** Replaces all matches. `$1`, `${1}` and `${name}` in the template are the texts of groups. */
export function goReplace(pattern: Pattern, text: string, template: string): string {
  let end = -1
  return pattern.replace(text, ({ index, groups, named }) => {
    const isAdjacent = groups[0] === '' && index === end
    end = index + groups[0]!.length
    // Go ignores an empty match directly behind another match.
    if (isAdjacent) return ''
    return template.replace(/\$(?:\$|(\w+)|\{(\w+)\})/g, (_, short: string | undefined, long: string | undefined) => {
      const name = short ?? long
      return name === undefined ? '$' : ((/^(?:0|[1-9]\d*)$/.test(name) ? groups[Number(name)] : named(name)) ?? '')
    })
  })
}

const blanks = '\\t\\n\\f\\r '
const classes: Readonly<Record<string, string>> = {
  alpha: 'A-Za-z',
  digit: '0-9',
  alnum: 'A-Za-z0-9',
  upper: 'A-Z',
  lower: 'a-z',
  space: `${blanks}\\v`,
  blank: ' \\t',
  xdigit: '0-9A-Fa-f',
}
const tokens = /\\[^]|\[\^?\]?(?:\[:\^?\w+:\]|\\[^]|[^\]\\])*\]|\(\?(?:P?<\w+>|<?[=!]|[^])|\{\d+(?:,\d*)?\}|[^]/gu
const hex = (sign: string): string => `\\x${sign.charCodeAt(0).toString(16)}`

/** The same pattern for JavaScript's engine. Undefined for unusual syntax, whose meaning may differ there. */
function inJavaScript(source: string): RegExp | undefined {
  const ignoresCase = source.startsWith('(?i)')
  // Without case, JavaScript counts ſ and the Kelvin sign as parts of words.
  if (ignoresCase && /\\[bB]/.test(source)) return undefined
  const parts = (source.slice(ignoresCase ? 4 : 0).match(tokens) ?? []).map(translated)
  try {
    return parts.includes(undefined) ? undefined : new RegExp(parts.join(''), ignoresCase ? 'iu' : 'u')
  } catch {
    return undefined
  }
}
function translated(token: string): string | undefined {
  if (token === '.') return '[^\\n]'
  if (token === '\\s' || token === '\\S') return `[${token === '\\S' ? '^' : ''}${blanks}]`
  // JavaScript also finds `\B` between the two halves of a surrogate pair.
  if (token.startsWith('\\')) return /[b1-9]/.test(token[1]) ? token : escaped(token)
  if (token.startsWith('(?')) return /[:>=!]$/.test(token) ? token.replace('(?P<', '(?<') : undefined
  if (/^\{0\d|,0\d/.test(token)) return undefined
  if (/^[{}\]]$/.test(token)) return hex(token)
  if (!token.startsWith('[')) return token
  const members = (token.slice(1, -1).match(/\[:(?:\w+:\]-?)?|\\s-?|\\[^]|[^]/gu) ?? []).map(member)
  return members.includes(undefined) || /^\[\^?\]|-\\s|-\[:|^\[$/.test(token) ? undefined : `[${members.join('')}]`
}
function member(token: string): string | undefined {
  if (token === '\\s') return blanks
  if (token.startsWith('[:')) return Object.hasOwn(classes, token.slice(2, -2)) ? classes[token.slice(2, -2)] : undefined
  return token.startsWith('\\') ? escaped(token) : token
}
const escaped = (token: string): string | undefined =>
  /^\\[dDwWtnrf]$/.test(token) ? token : /^\\[ -/:-@[-`{-~]$/.test(token) ? hex(token[1]) : undefined
