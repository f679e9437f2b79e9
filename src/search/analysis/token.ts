/** The words that analyzers find. */
import { illegalArgument } from '../body/errors.ts'

export interface Token {
  term: string
  /** The position of the word in the text, in UTF-16 units. */
  start: number
  end: number
  /** Its number among the words. Words with the same number are alternatives. */
  position: number
  type: string
  positionLength?: number
  isKeyword?: boolean
}

const tokensMax = 1_000_000
const charactersMax = 100_000_000

/** Limits the memory for the tokens of a text or a document. N-grams and shingles make many of a short text. */
export class TokenCount {
  #tokens = 0
  #characters = 0

  /** Returns the token, or throws if it is one too many. */
  add(token: Token): Token {
    this.#characters += token.term.length
    if (++this.#tokens <= tokensMax && this.#characters <= charactersMax) return token
    throw illegalArgument(
      `the analyzer makes more than ${tokensMax} tokens, or tokens of more than ${charactersMax} characters. Send a shorter text`,
    )
  }
}
