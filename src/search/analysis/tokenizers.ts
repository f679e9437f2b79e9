/** Tokenizers by the names that index settings use. */
import { illegalArgument } from '../body/errors.ts'
import { StandardTokenizer } from './standard-tokenizer.ts'
import { TokenCount, type Token } from './token.ts'
import { usePattern } from './user-pattern.ts'

export type Tokenizer = (text: string) => Token[]
export type Settings = Readonly<Record<string, unknown>>

/** The tokens of one text, each at the next position. */
class Words {
  readonly tokens: Token[] = []
  readonly #count = new TokenCount()

  add(term: string, start: number, position = this.tokens.length): void {
    this.tokens.push(this.#count.add({ term, start, end: start + term.length, position, type: 'word' }))
  }
}

function byPattern(pattern: RegExp, termOf = (match: RegExpMatchArray): string => match[0]): Tokenizer {
  return (text) => {
    const words = new Words()
    for (const match of text.matchAll(pattern)) {
      const term = termOf(match)
      if (term !== '') words.add(term, match.index + match[0].indexOf(term))
    }
    return words.tokens
  }
}

const whole: Tokenizer = (text) => (text === '' ? [] : [{ term: text, start: 0, end: text.length, position: 0, type: 'word' }])

/** Pieces between `min` and `max` characters; only those at the beginning of a word with `edge`. */
function ngrams(settings: Settings, edge: boolean): Tokenizer {
  const min = Number(settings.min_gram ?? 1)
  const max = Number(settings.max_gram ?? 2)
  const kept = [settings.token_chars ?? []].flat() as string[]
  const classes: Readonly<Record<string, string>> = {
    letter: '\\p{L}',
    digit: '\\p{Nd}',
    whitespace: '\\s',
    punctuation: '\\p{P}',
    symbol: '\\p{S}',
  }
  const run = new RegExp(kept.length > 0 ? `[${kept.map((name) => classes[name] ?? '').join('')}]+` : '[\\s\\S]+', 'gu')
  return (text) => {
    const words = new Words()
    for (const match of text.matchAll(run)) {
      const last = edge ? 1 : match[0].length
      for (let start = 0; start < last; start++)
        for (let size = min; size <= max && start + size <= match[0].length; size++)
          words.add(match[0].slice(start, start + size), match.index + start)
    }
    return words.tokens
  }
}

function pathHierarchy(settings: Settings): Tokenizer {
  const delimiter = String(settings.delimiter ?? '/')
  const replacement = String(settings.replacement ?? delimiter)
  if (delimiter.length !== 1) throw illegalArgument('delimiter must be a one char value')
  if (replacement.length !== 1) throw illegalArgument('replacement must be a one char value')
  return (text) => {
    const words = new Words()
    let path = ''
    while (path.length < text.length) {
      const next = text.indexOf(delimiter, path.length + 1)
      path += text.slice(path.length, next === -1 ? undefined : next).replace(delimiter, replacement)
      words.add(path, 0, 0)
    }
    return words.tokens
  }
}
function patternTokenizer({ pattern = '\\W+', flags, group = -1 }: Settings, isStored: boolean): Tokenizer {
  return usePattern({ pattern, flags }, isStored, (read) =>
    Number(group) >= 0 ? byPattern(read.finder(), read.group(Number(group))) : split(read.finder()),
  )
}
function split(pattern: RegExp): Tokenizer {
  return (text) => {
    const words = new Words()
    let start = 0
    for (const match of text.matchAll(pattern)) {
      if (match.index > start) words.add(text.slice(start, match.index), start)
      start = match.index + match[0].length
    }
    if (text.length > start) words.add(text.slice(start), start)
    return words.tokens
  }
}

export function tokenizer(type: string, settings: Settings, standard: StandardTokenizer, isStored = false): Tokenizer {
  switch (type) {
    case 'standard':
    case 'uax_url_email':
      return (text) => standard.tokens(text)
    case 'whitespace':
      return byPattern(/\S+/g)
    case 'keyword':
      return whole
    case 'letter':
      return byPattern(/\p{L}+/gu)
    case 'lowercase':
      return (text) => byPattern(/\p{L}+/gu)(text).map((token) => ({ ...token, term: token.term.toLowerCase() }))
    case 'ngram':
    case 'nGram':
      return ngrams(settings, false)
    case 'edge_ngram':
    case 'edgeNGram':
      return ngrams(settings, true)
    case 'path_hierarchy':
    case 'PathHierarchy':
      return pathHierarchy(settings)
    case 'pattern':
      return patternTokenizer(settings, isStored)
    case 'char_group': {
      const marks = ([settings.tokenize_on_chars ?? []].flat() as string[]).map(
        (name) =>
          ({ whitespace: '\\s', letter: '\\p{L}', digit: '\\p{Nd}', punctuation: '\\p{P}', symbol: '\\p{S}' })[name] ??
          `\\u{${name.codePointAt(0)!.toString(16)}}`,
      )
      return split(new RegExp(`[${marks.join('')}]`, 'gu'))
    }
    default:
      throw illegalArgument(`failed to find global tokenizer under [${type}]`)
  }
}
