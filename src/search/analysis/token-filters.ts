/** Token filters by the names that index settings use. */
import { illegalArgument } from '../body/errors.ts'
import { porterStem } from './porter-stemmer.ts'
import { TokenCount, type Token } from './token.ts'
import type { Settings } from './tokenizers.ts'
import { patternReplace } from './user-pattern.ts'

export type TokenFilter = (tokens: Token[]) => Token[]

const englishStopwords =
  'a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with'.split(
    ' ',
  )

function stopwords(value: unknown): ReadonlySet<string> {
  const words = [value ?? '_english_'].flat() as string[]
  return new Set(words.flatMap((word) => (word === '_english_' ? englishStopwords : word === '_none_' ? [] : [word])))
}
const eachTerm =
  (change: (term: string) => string): TokenFilter =>
  (tokens) =>
    tokens.map((token) => (token.isKeyword ? token : { ...token, term: change(token.term) }))

/** A filter that makes any number of tokens of each one. */
function expanding(expand: (token: Token, add: (made: Token) => void, index: number, all: Token[]) => void): TokenFilter {
  return (tokens) => {
    const made: Token[] = []
    const count = new TokenCount()
    const add = (token: Token): void => void made.push(count.add(token))
    tokens.forEach((token, index) => expand(token, add, index, tokens))
    return made
  }
}

/** Removes accents, and replaces ligatures and letters such as ß by ASCII. */
function asciiFolded(term: string): string {
  const special: Readonly<Record<string, string>> = {
    ß: 'ss',
    æ: 'ae',
    Æ: 'AE',
    ø: 'o',
    Ø: 'O',
    œ: 'oe',
    Œ: 'OE',
    đ: 'd',
    Đ: 'D',
    ł: 'l',
    Ł: 'L',
    þ: 'th',
    ð: 'd',
    ı: 'i',
  }
  return term
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .replace(/[^\0-\x7f]/g, (character) => special[character] ?? character)
    .normalize('NFC')
}

function ngrams(settings: Settings, edge: boolean): TokenFilter {
  const min = Number(settings.min_gram ?? 1)
  const max = Number(settings.max_gram ?? 2)
  const keepsOriginal = String(settings.preserve_original ?? false) === 'true'
  return expanding((token, add) => {
    const { length } = token.term
    for (let start = 0; start < (edge ? 1 : length); start++)
      for (let size = min; size <= max && start + size <= length; size++) add({ ...token, term: token.term.slice(start, start + size) })
    if (keepsOriginal && (length < min || length > max)) add(token)
  })
}
function shingles(settings: Settings): TokenFilter {
  const min = Number(settings.min_shingle_size ?? 2)
  const max = Number(settings.max_shingle_size ?? 2)
  if (!(min >= 2)) throw illegalArgument('Min shingle size must be >= 2')
  const unigrams = String(settings.output_unigrams ?? true) === 'true'
  const separator = String(settings.token_separator ?? ' ')
  const fills = settings.fill === true
  const joined = (words: Token[]): string => words.map(({ term }) => term).join(separator)
  return expanding((token, add, index, tokens) => {
    if (fills && index + min > tokens.length) return add({ ...token, term: joined(tokens.slice(index)) })
    if (unigrams) add(token)
    for (let size = min; size <= max && index + size <= tokens.length; size++) {
      const words = tokens.slice(index, index + size)
      add({ ...token, term: joined(words), end: words.at(-1)!.end, type: 'shingle', positionLength: size })
    }
  })
}
function synonyms(settings: Settings): TokenFilter {
  const table = new Map<string, string[]>()
  for (const rule of [settings.synonyms ?? []].flat() as string[]) {
    const [left, right] = rule.split('=>').map((side) => side.split(',').map((word) => word.trim()))
    for (const word of left) table.set(word, [...(table.get(word) ?? []), ...(right ?? left)])
  }
  return expanding((token, add) => {
    for (const term of table.get(token.term) ?? [token.term]) add(term === token.term ? token : { ...token, term, type: 'SYNONYM' })
  })
}

export function tokenFilter(type: string, settings: Settings, isStored = false): TokenFilter {
  switch (type) {
    case 'lowercase':
      return eachTerm((term) => term.toLowerCase())
    case 'uppercase':
      return eachTerm((term) => term.toUpperCase())
    case 'asciifolding':
      return eachTerm(asciiFolded)
    case 'trim':
      return eachTerm((term) => term.trim())
    case 'reverse':
      return eachTerm((term) => [...term].reverse().join(''))
    case 'truncate':
      return eachTerm((term) => term.slice(0, Number(settings.length ?? 10)))
    case 'porter_stem':
    case 'stemmer':
    case 'snowball':
      if (!/^(english|porter|porter2|light_english)$/i.test(String(settings.language ?? settings.name ?? 'english')))
        throw illegalArgument(`the stemmer for [${String(settings.language ?? settings.name)}] is not available, only [english]`)
      return eachTerm(porterStem)
    case 'apostrophe':
      return eachTerm((term) => term.replace(/['’].*$/, ''))
    case 'classic':
    case 'english_possessive':
      return eachTerm((term) => term.replace(/['’]s$/i, ''))
    case 'stop': {
      const words = stopwords(settings.stopwords)
      const anyCase = String(settings.ignore_case) === 'true'
      return (tokens) => tokens.filter(({ term }) => !words.has(anyCase ? term.toLowerCase() : term))
    }
    case 'keyword_marker': {
      const words = new Set([settings.keywords ?? []].flat() as string[])
      return (tokens) => tokens.map((token) => (words.has(token.term) ? { ...token, isKeyword: true } : token))
    }
    case 'length':
      return (tokens) =>
        tokens.filter(({ term }) => term.length >= Number(settings.min ?? 0) && term.length <= Number(settings.max ?? 2_147_483_647))
    case 'unique':
      return (tokens) => {
        const seen = new Set<string>()
        return tokens.filter(({ term }) => !seen.has(term) && seen.add(term))
      }
    case 'limit':
      return (tokens) => tokens.slice(0, Number(settings.max_token_count ?? 1))
    case 'pattern_replace':
      return eachTerm(patternReplace(settings, isStored))
    case 'ngram':
    case 'nGram':
      return ngrams(settings, false)
    case 'edge_ngram':
    case 'edgeNGram':
      return ngrams(settings, true)
    case 'shingle':
      return shingles(settings)
    case 'synonym':
    case 'synonym_graph':
      return synonyms(settings)
    case 'fingerprint':
      return (tokens) => {
        const terms = [...new Set(tokens.map(({ term }) => term))].sort()
        const term = terms.join(String(settings.separator ?? ' '))
        return terms.length === 0 ? [] : [{ term, start: 0, end: tokens.at(-1)!.end, position: 0, type: 'fingerprint' }]
      }
    default:
      throw illegalArgument(`failed to find global token filter under [${type}]`)
  }
}
