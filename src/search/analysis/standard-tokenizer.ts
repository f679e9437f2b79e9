/** Splits text into words by Unicode Annex 29, like Lucene's StandardTokenizer. */
import { TokenCount, type Token } from './token.ts'

const other = 0
const letter = 1
const numeric = 2
const katakana = 3
const extendNumLet = 4
const midLetter = 5
const midNum = 6
const midNumLet = 7
const singleQuote = 8
const extend = 9
const ideograph = 10
const hiragana = 11
const southeastAsian = 12
const emoji = 13
const hangul = 14
const hebrew = 15
const doubleQuote = 16

/** Longer words are split. */
export const wordLengthMax = 255

function classify(point: number): number {
  const character = String.fromCodePoint(point)
  if (character === '_' || /\p{Pc}/u.test(character)) return extendNumLet
  if (character === "'") return singleQuote
  if (character === '"') return doubleQuote
  if (/[.\u2018\u2019\u2024\ufe52\uff07\uff0e]/.test(character)) return midNumLet
  if (/[:\u00b7\u0387\u05f4\u2027\ufe13\ufe55\uff1a]/.test(character)) return midLetter
  if (/[,;\u037e\u0589\u060c\u060d\u066c\u07f8\u2044\ufe10\ufe14\ufe50\ufe54\uff0c\uff1b]/.test(character)) return midNum
  if (/\p{Nd}/u.test(character)) return numeric
  if (/\p{Script=Han}/u.test(character)) return ideograph
  if (/\p{Script=Hiragana}/u.test(character)) return hiragana
  if (/\p{Script=Katakana}|[\u30fc\uff70\u3031-\u3035]/u.test(character)) return katakana
  if (/[\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}]/u.test(character)) return southeastAsian
  if (/[\p{M}\p{Cf}]/u.test(character)) return extend
  if (/\p{Script=Hangul}/u.test(character)) return hangul
  if (/\p{Script=Hebrew}/u.test(character) && /\p{L}/u.test(character)) return hebrew
  if (/[\p{L}\p{Nl}\p{Alphabetic}]/u.test(character)) return letter
  if (point > 0xff && /\p{Emoji_Presentation}|\p{Extended_Pictographic}/u.test(character)) return emoji
  return other
}

const isWord = (kind: number): boolean => kind === letter || kind === hangul || kind === hebrew

export class StandardTokenizer {
  /** The class of each character of the basic plane plus one. 0: not computed yet. */
  readonly #classes = new Uint8Array(0x10000)

  constructor() {
    for (let code = 0; code < 128; code++) this.#classes[code] = classify(code) + 1
  }

  #class(text: string, at: number): number {
    const code = text.charCodeAt(at)
    if (code >= 0xd800 && code < 0xdc00) return classify(text.codePointAt(at)!)
    const known = this.#classes[code]
    if (known > 0) return known - 1
    const found = classify(code)
    this.#classes[code] = found + 1
    return found
  }
  #width(text: string, at: number): number {
    const code = text.charCodeAt(at)
    return code >= 0xd800 && code < 0xdc00 && at + 1 < text.length ? 2 : 1
  }
  /** Skips combining marks, which belong to the character before them. */
  #past(text: string, at: number): number {
    let next = at + this.#width(text, at)
    while (next < text.length && text.charCodeAt(next) > 0x7f && this.#class(text, next) === extend) next += this.#width(text, next)
    return next
  }

  /** Calls `found` for each word. It creates no token objects, because indexing needs the speed. */
  each(text: string, found: (start: number, end: number, kind: number) => void): void {
    const end = text.length
    let at = 0
    while (at < end) {
      const first = this.#class(text, at)
      if (first === other || first === extend || (first >= midLetter && first <= singleQuote) || first === doubleQuote) {
        at += this.#width(text, at)
        continue
      }
      if (first === ideograph || first === hiragana || first === emoji) {
        const next = this.#past(text, at)
        found(at, next, first)
        at = next
        continue
      }
      if (first === southeastAsian) {
        let next = this.#past(text, at)
        while (next < end && this.#class(text, next) === southeastAsian) next = this.#past(text, next)
        found(at, next, southeastAsian)
        at = next
        continue
      }
      let kind = first
      let previous = first
      let next = this.#past(text, at)
      while (next < end) {
        const current = this.#class(text, next)
        if (isWord(current) || current === numeric) {
          if (previous === katakana) break
        } else if (current === katakana) {
          if (previous !== katakana && previous !== extendNumLet) break
        } else if (current !== extendNumLet) {
          const bridged = this.#bridge(text, next, previous, current)
          if (bridged === 0) break
          next = bridged
          continue
        }
        if (kind === extendNumLet || (kind === numeric && isWord(current))) kind = current === extendNumLet ? kind : current
        previous = current
        next = this.#past(text, next)
      }
      if (kind !== extendNumLet) this.#emit(at, next, kind, found)
      at = next
    }
  }
  /** Punctuation stays inside a word between two letters or two digits. Returns where the second one begins, or 0. */
  #bridge(text: string, at: number, previous: number, current: number): number {
    if (previous === hebrew && current === singleQuote && (at + 1 >= text.length || !isWord(this.#class(text, at + 1)))) return at + 1
    const next = this.#past(text, at)
    if (next >= text.length) return 0
    const following = this.#class(text, next)
    if (current === midLetter) return isWord(previous) && isWord(following) ? next : 0
    if (current === midNum) return previous === numeric && following === numeric ? next : 0
    if (current === midNumLet || current === singleQuote)
      return (isWord(previous) && isWord(following)) || (previous === numeric && following === numeric) ? next : 0
    if (current === doubleQuote) return previous === hebrew && following === hebrew ? next : 0
    return 0
  }
  #emit(start: number, end: number, kind: number, found: (start: number, end: number, kind: number) => void): void {
    for (let at = start; at < end; at += wordLengthMax) found(at, Math.min(end, at + wordLengthMax), kind)
  }

  tokens(text: string): Token[] {
    const tokens: Token[] = []
    const count = new TokenCount()
    this.each(text, (start, end, kind) =>
      tokens.push(count.add({ term: text.slice(start, end), start, end, position: tokens.length, type: typeOf(kind) })),
    )
    return tokens
  }
}

function typeOf(kind: number): string {
  if (kind === numeric) return '<NUM>'
  if (kind === katakana) return '<KATAKANA>'
  if (kind === ideograph) return '<IDEOGRAPHIC>'
  if (kind === hiragana) return '<HIRAGANA>'
  if (kind === southeastAsian) return '<SOUTHEAST_ASIAN>'
  if (kind === emoji) return '<EMOJI>'
  return kind === hangul ? '<HANGUL>' : '<ALPHANUM>'
}
