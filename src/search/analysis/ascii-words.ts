/** Splits ASCII text into words like `StandardTokenizer`, but from bytes. Log lines rarely have other characters. */
import { wordLengthMax } from './standard-tokenizer.ts'

const letter = 1
const digit = 2
const underscore = 3
/** These stay inside a word between two letters, between two digits, or between either. */
const midLetter = 4
const midDigit = 5
const midBoth = 6

const kinds = new Uint8Array(128)
for (const [kind, characters] of [
  [letter, 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'],
  [digit, '0123456789'],
  [underscore, '_'],
  [midLetter, ':'],
  [midDigit, ',;'],
  [midBoth, ".'"],
] as const)
  for (const character of characters) kinds[character.charCodeAt(0)] = kind

/** Appends the beginning and the end of each word to `words`. */
export function asciiWords(bytes: Buffer, start: number, end: number, words: { push(place: number): void }): void {
  for (let at = start; at < end;) {
    let previous = kinds[bytes[at]]
    if (previous === 0 || previous > underscore) {
      at++
      continue
    }
    const begin = at++
    let isWord = previous !== underscore
    while (at < end) {
      const kind = kinds[bytes[at]]
      if (kind === 0) break
      if (kind > underscore) {
        const isInside =
          at + 1 < end &&
          previous === kinds[bytes[at + 1]] &&
          (previous === letter ? kind !== midDigit : previous === digit && kind !== midLetter)
        if (!isInside) break
      } else {
        previous = kind
        if (kind !== underscore) isWord = true
      }
      at++
    }
    if (isWord)
      for (let from = begin; from < at; from += wordLengthMax) {
        words.push(from)
        words.push(Math.min(at, from + wordLengthMax))
      }
  }
}
