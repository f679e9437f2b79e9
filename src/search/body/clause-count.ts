/** Limits the size of a query. A short text can ask for much: each of its words becomes a clause for each field. */
import { illegalArgument } from './errors.ts'

/** Elasticsearch's default for `indices.query.bool.max_clause_count`. */
const listMax = 1024
const totalMax = 250_000

/** Refuses one list of clauses that is too long. */
export function checkClauses(count: number): void {
  if (count > listMax) throw illegalArgument(`maxClauseCount is set to ${listMax}`)
}

/** Counts the clauses of all lists of a query. */
export class ClauseCount {
  #count = 0

  add(count: number): void {
    this.#count += count
    if (this.#count > totalMax)
      throw illegalArgument(`the query expands to more than ${totalMax} clauses. Name the fields to search, or use a [terms] query`)
  }
}
