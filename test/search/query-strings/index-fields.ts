/** The fields of a small index, for the parsers. */
import { wildcard } from '../../../src/search/body/names.ts'
import type { IndexFields } from '../../../src/search/query-strings/query-dsl.ts'

const types: Readonly<Record<string, string>> = {
  '@timestamp': 'date',
  'message': 'text',
  'log.level': 'keyword',
  'log.offset': 'long',
}

export const index: IndexFields = {
  matching: (pattern) => {
    const names = wildcard(pattern)
    return Object.keys(types).filter((name) => names.test(name))
  },
  typeOf: (name) => types[name],
  terms: (_, text) => text.toLowerCase().match(/\w+/g) ?? [],
  normalize: (name, part) => (types[name] === 'text' ? part.toLowerCase() : part),
  accepts: (name, value) => types[name] !== 'long' || /^\d+$/.test(value),
}
