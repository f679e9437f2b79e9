/** Converts the parameters of a `query_string` query to queries that need no parser. */
import { fuzzyQuery, isAnalyzed, isDate, isOfText, prefixQuery } from './field-queries.ts'
import { type LuceneNode, type LuceneTerm, type Occur, readLucene } from './lucene-grammar.ts'
import { bestOf, boosted, type IndexFields, matchNone, type QueryDsl } from './query-dsl.ts'
import { boostedNames, type TargetField, targetFields } from './target-fields.ts'
import { ClauseCount } from '../body/clause-count.ts'

export { LuceneSyntaxError } from './lucene-grammar.ts'

/** The parameters have the names in the request body. Missing ones have Elasticsearch's defaults. */
export interface QueryStringParameters {
  readonly query: string
  readonly default_field?: string | undefined
  /** Names or patterns with optional boosts: `message^2`. */
  readonly fields?: readonly string[] | undefined
  readonly default_operator?: 'and' | 'or' | undefined
  /** The way in which `multi_match` combines the fields. */
  readonly type?: string | undefined
  readonly tie_breaker?: number | undefined
  readonly analyzer?: string | undefined
  readonly quote_analyzer?: string | undefined
  readonly quote_field_suffix?: string | undefined
  readonly allow_leading_wildcard?: boolean | undefined
  readonly analyze_wildcard?: boolean | undefined
  /** A value that a field cannot contain matches nothing, instead of causing an error. True if all fields are searched. */
  readonly lenient?: boolean | undefined
  readonly fuzziness?: string | number | undefined
  readonly fuzzy_prefix_length?: number | undefined
  readonly fuzzy_max_expansions?: number | undefined
  readonly fuzzy_transpositions?: boolean | undefined
  readonly phrase_slop?: number | undefined
  readonly minimum_should_match?: string | number | undefined
  readonly time_zone?: string | undefined
  /** Treats operators as text. */
  readonly escape?: boolean | undefined
  readonly boost?: number | undefined
}

/** The error for an invalid value, or for a wildcard that is not allowed. */
export class QueryStringError extends Error {
  override readonly name = 'QueryStringError'
}

export function parseLucene(parameters: QueryStringParameters, index: IndexFields): QueryDsl {
  const text = parameters.escape === true ? parameters.query.replace(/[\\+\-!():^[\]"{}~*?|&/]/g, '\\$&') : parameters.query
  const node = readLucene(text, parameters.default_operator ?? 'or')
  if (node === undefined) return matchNone
  const query = new Writer(parameters, index).query(node, 'should')
  return boosted(withMinimum(query, parameters.minimum_should_match), parameters.boost)
}

class Writer {
  readonly #given: QueryStringParameters
  readonly #index: IndexFields
  readonly #defaults: readonly string[]
  readonly #lenient: boolean
  readonly #clauses = new ClauseCount()

  constructor(given: QueryStringParameters, index: IndexFields) {
    this.#given = given
    this.#index = index
    this.#defaults = given.fields ?? [given.default_field ?? '*']
    this.#lenient = given.lenient ?? this.#defaults.some((field) => field === '*' || field.startsWith('*^'))
  }

  query(node: LuceneNode, occur: Occur): QueryDsl {
    switch (node.kind) {
      case 'clauses': {
        const bool: Partial<Record<Occur, QueryDsl[]>> = {}
        for (const clause of node.clauses) (bool[clause.occur] ??= []).push(this.query(clause.query, clause.occur))
        return { bool }
      }
      case 'boosted':
        return boosted(this.query(node.query, occur), node.boost)
      case 'text':
        return this.#text(node.field, node.text, occur)
      case 'phrase':
        if (node.field === '_exists_') return { exists: { field: node.text } }
        return this.#match(this.#fields(node.field, true), node.text, 'phrase', occur, node.slop ?? this.#given.phrase_slop)
      default:
        return this.#single(node)
    }
  }

  #text(field: string | undefined, text: string, occur: Occur): QueryDsl {
    if (field === '_exists_') return { exists: { field: text } }
    if (field !== undefined && text.length > 1) {
      const [, sign, bound] = /^([<>]=?)([^]+)$/.exec(text) ?? []
      if (sign !== undefined) {
        const [from, to] = sign.startsWith('>') ? [bound, undefined] : [undefined, bound]
        return this.#single({ kind: 'range', field, from, to, isFromIncluded: sign !== '>', isToIncluded: sign !== '<' })
      }
      if (this.#given.time_zone !== undefined && isDate(this.#index.typeOf(field)))
        return this.#single({ kind: 'range', field, from: text, to: text, isFromIncluded: true, isToIncluded: true })
    }
    return this.#match(this.#fields(field), text, this.#given.type ?? 'best_fields', occur)
  }

  #match(fields: readonly TargetField[], query: string, type: string, occur: Occur, slop?: number): QueryDsl {
    if (fields.length === 0) return matchNone
    const analyzer = (type === 'phrase' ? this.#given.quote_analyzer : undefined) ?? this.#given.analyzer
    const settings = {
      query,
      ...(slop !== undefined && slop !== 0 && { slop }),
      ...(analyzer !== undefined && { analyzer }),
      // A required clause without any term, such as a single dash, is ignored.
      ...(occur === 'must' && fields.every(({ name }) => isAnalyzed(this.#index.typeOf(name))) && { zero_terms_query: 'all' }),
    }
    const operator = this.#given.default_operator === 'and' && type !== 'phrase' ? { operator: 'and' } : {}
    const lenient = this.#lenient ? { lenient: true } : {}
    const [only] = fields
    if (fields.length === 1 && (type === 'phrase' || type === 'best_fields')) {
      const match =
        type === 'phrase'
          ? { match_phrase: { [only!.name]: settings } }
          : { match: { [only!.name]: { ...settings, ...operator, ...lenient } } }
      return this.#accepted(only!.name, query) || type !== 'phrase' ? boosted(match, only!.boost) : matchNone
    }
    const tieBreaker = this.#given.tie_breaker === undefined ? {} : { tie_breaker: this.#given.tie_breaker }
    return { multi_match: { ...settings, type, fields: boostedNames(fields), ...operator, ...tieBreaker, ...lenient } }
  }

  /** These queries do not exist for several fields, so there is one for each field. */
  #single(node: LuceneTerm): QueryDsl {
    if (node.kind === 'wildcard' && node.text === '*') {
      const field = node.field ?? (this.#given.fields === undefined ? this.#defaults[0] : undefined)
      if (field === '*') return { match_all: {} }
      if (field !== undefined) return { exists: { field } }
    }
    const queries = this.#fields(node.field).map(({ name, boost }) => boosted(this.#of(name, node), boost))
    const found = queries.filter((query) => query !== matchNone)
    return bestOf(found, this.#given.tie_breaker)
  }

  #of(name: string, node: LuceneTerm): QueryDsl {
    if (node.kind === 'range') return this.#range(name, node)
    if (this.#lenient && !isOfText(this.#index.typeOf(name))) return matchNone
    const normalize = (part: string) => this.#index.normalize(name, part)
    switch (node.kind) {
      case 'wildcard':
        if (node.text === '*') return { exists: { field: name } }
        if (this.#given.allow_leading_wildcard === false && /^[*?]/.test(node.text))
          throw new QueryStringError(`'*' or '?' not allowed as first character in WildcardQuery`)
        return {
          wildcard: { [name]: { value: node.text.replace(/\\[^]|[^*?\\]+/g, (part) => (part[0] === '\\' ? part : normalize(part))) } },
        }
      case 'prefix':
        return prefixQuery(this.#index, name, node.text, this.#given)
      case 'regexp':
        return { regexp: { [name]: { value: node.text } } }
      case 'fuzzy':
        return fuzzyQuery(
          this.#index,
          name,
          node.text,
          node.distance === '' ? (this.#given.fuzziness ?? 'AUTO') : Number(node.distance),
          this.#given,
        )
      default:
        throw new Error(`a ${node.kind} has queries over several fields`)
    }
  }

  #range(name: string, { from, to, isFromIncluded, isToIncluded }: LuceneTerm & { kind: 'range' }): QueryDsl {
    const type = this.#index.typeOf(name)
    if (type === undefined || !this.#accepted(name, from) || !this.#accepted(name, to)) return matchNone
    const bound = (value: string | undefined) => (value === undefined || value === '*' ? undefined : this.#index.normalize(name, value))
    const [low, high] = [bound(from), bound(to)]
    const range = {
      ...(low !== undefined && { [isFromIncluded ? 'gte' : 'gt']: low }),
      ...(high !== undefined && { [isToIncluded ? 'lte' : 'lt']: high }),
    }
    return {
      range: { [name]: { ...range, ...(isDate(type) && this.#given.time_zone !== undefined && { time_zone: this.#given.time_zone }) } },
    }
  }

  #accepted(name: string, value: string | undefined): boolean {
    return !this.#lenient || value === undefined || value === '*' || this.#index.accepts(name, value)
  }

  #fields(field: string | undefined, isQuoted = false): readonly TargetField[] {
    const fields = targetFields(field === undefined || field === this.#defaults[0] ? this.#defaults : [field], this.#index, field)
    this.#clauses.add(fields.length)
    const suffix = isQuoted ? this.#given.quote_field_suffix : undefined
    if (suffix === undefined) return fields
    return fields.map((one) => (this.#index.typeOf(one.name + suffix) === undefined ? one : { ...one, name: one.name + suffix }))
  }
}

/** Applies only to the outermost clauses. */
function withMinimum(query: QueryDsl, minimum: string | number | undefined): QueryDsl {
  if (minimum === undefined) return query
  if ('bool' in query) return { bool: { ...(query['bool'] as object), minimum_should_match: minimum } }
  if (!('match' in query)) return query
  const [field, settings] = Object.entries(query['match'] as Record<string, object>)[0]
  return { match: { [field]: { ...settings, minimum_should_match: minimum } } }
}
