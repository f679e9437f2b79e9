/** The indices of a search, each in its state at the beginning. */
import type { Searcher } from '../engine/searcher.ts'
import { matches as nameMatches } from '../body/names.ts'
import type { Index } from '../indices/searchable-index.ts'

/** An index in a search. */
export interface Target {
  readonly index: Index
  readonly searcher: Searcher
  /** The filters of the aliases that name the index. */
  readonly filter?: unknown
}

export const targetsOf = (indices: readonly Index[], asked: readonly string[] = []): Target[] =>
  indices.map((index) => {
    index.refreshForSearch()
    return { index, searcher: index.documents.searcher, filter: aliasFilter(index, asked) }
  })
/** An alias with a filter shows only a part of the index, unless the request also names the index without it. */
function aliasFilter(index: Index, asked: readonly string[]): unknown {
  if (asked.length === 0 || asked.some((name) => name === '_all' || nameMatches(name, index.name))) return undefined
  const through = [...index.aliases].filter(([alias]) => asked.some((name) => nameMatches(name, alias)))
  const filters = through.map(([, { filter }]) => filter)
  if (filters.length === 0 || filters.includes(undefined)) return undefined
  return filters.length === 1 ? filters[0] : { bool: { should: filters } }
}
