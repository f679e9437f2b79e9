/** Splits Ruby code into tokens. Here-documents and `%w` are not supported. */
import { floatOf, integerOf, type Numeric } from '../../../text/numbers.ts'

export class RubyError extends Error {}

export type Token =
  | { readonly kind: 'number'; readonly value: Numeric }
  /** The parts of a string, and between them the code of each `#{…}`. */
  | { readonly kind: 'text'; readonly parts: readonly (string | { readonly code: string })[] }
  | { readonly kind: 'regexp'; readonly source: string; readonly flags: string }
  | { readonly kind: 'symbol' | 'name' | 'constant' | 'sign'; readonly text: string; readonly hasBlankBefore: boolean }
  /** `name:` as a key of a hash. */
  | { readonly kind: 'key'; readonly text: string }
  | { readonly kind: 'end' }

const signs =
  /^(?:\*\*=|\|\|=|&&=|<=>|===|\*\*|\|\||&&|==|!=|=~|!~|<=|>=|<<|>>|\+=|-=|\*=|\/=|%=|=>|->|&\.|::|\.\.|[-+*/%=<>!?:,.;()[\]{}|&])/

export function tokensOf(code: string): Token[] {
  const tokens: Token[] = []
  let at = 0
  let hasBlankBefore = false
  /** After these tokens, a `/` begins a regular expression. */
  const expectsValue = (): boolean => {
    const last = tokens.at(-1)
    if (!last || last.kind === 'key' || (last.kind === 'sign' && !/^[)\]}]$/.test(last.text))) return true
    return last.kind === 'name' && /^(?:if|unless|and|or|not|when|return|elsif|then|do|else)$/.test(last.text)
  }
  while (at < code.length) {
    const rest = code.slice(at)
    const [blank] = /^(?:[ \t\r]+|\\\n|#[^\n]*)+/.exec(rest) ?? []
    if (blank !== undefined) {
      at += blank.length
      hasBlankBefore = true
      continue
    }
    const character = rest[0]
    let length = 1
    if (character === '\n') tokens.push({ kind: 'sign', text: ';', hasBlankBefore })
    else if (character === '"' || character === "'") {
      const text = textAt(code, at)
      tokens.push({ kind: 'text', parts: text.parts })
      length = text.length
    } else if (/^\d/.test(rest)) {
      const [found] = /^(?:0x[0-9a-f]+|\d[\d_]*(?:\.\d+)?(?:e[+-]?\d+)?)/i.exec(rest)!
      const digits = found.replaceAll('_', '')
      tokens.push({ kind: 'number', value: /^(?:0x|\d+$)/i.test(digits) ? integerOf(BigInt(digits)) : floatOf(Number(digits)) })
      length = found.length
    } else if (character === '/' && expectsValue()) {
      const [found, source, flags] = /^\/((?:\\.|[^\\/\n])*)\/([imx]*)/.exec(rest) ?? []
      if (found === undefined) throw new RubyError('a regular expression has no closing /')
      tokens.push({ kind: 'regexp', source: source.replaceAll('\\/', '/'), flags })
      length = found.length
    } else if (/^:["A-Za-z_]/.test(rest) && (expectsValue() || hasBlankBefore)) {
      const [found, text] = /^:"?([A-Za-z_]\w*[?!]?)"?/.exec(rest) ?? ['']
      if (text === undefined) throw new RubyError(`${rest.slice(0, 20)} is not a symbol`)
      tokens.push({ kind: 'symbol', text, hasBlankBefore })
      length = found.length
    } else if (/^[A-Za-z_@$]/.test(rest)) {
      const [key] = /^[A-Za-z_]\w*:(?!:)(?=\s)/.exec(rest) ?? []
      const isTernary = tokens.some((token) => token.kind === 'sign' && token.text === '?')
      if (key !== undefined && !isTernary) {
        tokens.push({ kind: 'key', text: key.slice(0, -1) })
        length = key.length
      } else {
        const [found] = /^[@$]{0,2}[A-Za-z_]\w*(?:[?!](?!=))?/.exec(rest) ?? [character]
        tokens.push({ kind: /^[A-Z]/.test(found) ? 'constant' : 'name', text: found, hasBlankBefore })
        length = found.length
      }
    } else {
      const [found] = signs.exec(rest) ?? []
      if (found === undefined) throw new RubyError(`${rest.slice(0, 20)} is not supported`)
      tokens.push({ kind: 'sign', text: found, hasBlankBefore })
      length = found.length
    }
    at += length
    hasBlankBefore = false
  }
  return [...tokens, { kind: 'sign', text: ';', hasBlankBefore: false }, { kind: 'end' }]
}

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', e: '\x1b', s: ' ', 0: '\0' }
function textAt(code: string, begin: number): { parts: (string | { code: string })[]; length: number } {
  const quote = code[begin]
  const parts: (string | { code: string })[] = []
  let text = ''
  for (let at = begin + 1; at < code.length; at++) {
    const character = code[at]
    if (character === quote) return { parts: [...parts, text], length: at + 1 - begin }
    if (character === '\\') {
      const next = code[++at] ?? ''
      text += quote === '"' ? (escapes[next] ?? next) : next === quote || next === '\\' ? next : `\\${next}`
    } else if (quote === '"' && character === '#' && code[at + 1] === '{') {
      let depth = 1
      let end = at + 2
      for (; end < code.length && depth > 0; end++) depth += code[end] === '{' ? 1 : code[end] === '}' ? -1 : 0
      parts.push(text, { code: code.slice(at + 2, end - 1) })
      text = ''
      at = end - 1
    } else text += character
  }
  throw new RubyError(`a text has no closing ${quote}`)
}
