/** Queries that analyze their text: the match family. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import type { Analyzer } from '../analysis/analyzers.ts'
import type { Token } from '../analysis/token.ts'
import { fullBits } from '../engine/bits.ts'
import { fieldTypes } from '../mapping/field-types.ts'
import type { Field } from '../mapping/field.ts'
import { allOf, bestOf, boolOf } from './compound.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, checkOptions, fieldBody, fieldsOf, type QueryContext } from './context.ts'
import { constant, matchNone, type Query } from './matches.ts'
import { minimumOf } from './minimum-should-match.ts'
import { phraseQuery, type PhraseSlot } from './phrase-query.ts'
import { anyOf, fuzzyQuery, patternQuery, valueQuery, wordQuery } from './term-queries.ts'
import { checkClauses } from '../body/clause-count.ts'

const matchOptions =
  'query operator analyzer minimum_should_match fuzziness prefix_length max_expansions fuzzy_rewrite fuzzy_transpositions lenient cutoff_frequency zero_terms_query auto_generate_synonyms_phrase_query type slop'

function queryAnalyzer(context: QueryContext, field: Field, options: Json, isPhrase = false): Analyzer {
  if (options.analyzer === undefined) return (isPhrase ? field.quoteAnalyzer : field.searchAnalyzer)!
  const name = String(options.analyzer)
  if (!context.index.analyzers.has(name)) throw parsingError(`[match] analyzer [${name}] not found`)
  return context.index.analyzers.get(name)
}
/** The words of a query's text. */
function wordsOf(context: QueryContext, field: Field, text: unknown, options: Json, isPhrase = false): Token[] {
  const tokens = queryAnalyzer(context, field, options, isPhrase).analyze(String(text))
  if (!isPhrase) checkClauses(new Set(tokens.map(({ position }) => position)).size)
  context.clauses.add(tokens.length)
  return tokens
}
const isLenient = (options: Json): boolean => options.lenient === true || options.lenient === 'true'
/** The field cannot contain the text of the query. That is an error, unless the query is lenient. */
function leniently(options: Json, make: () => Query, context?: QueryContext): Query {
  try {
    return make()
  } catch (error) {
    if (!(error instanceof SearchError)) throw error
    if (isLenient(options)) return matchNone
    if (error.type === 'query_shard_exception' || error.type === 'parse_exception' || error.type === 'parsing_exception' || !context)
      throw error
    const { name, uuid } = context.index
    throw new SearchError(
      400,
      'query_shard_exception',
      `failed to create query: ${error.message}`,
      { index_uuid: uuid, index: name },
      error,
    )
  }
}
/** Words by position. Words of the same position are alternatives. */
function slotsOf(tokens: readonly Token[]): { position: number; terms: string[] }[] {
  const slots: { position: number; terms: string[] }[] = []
  for (const { term, position } of tokens) {
    const last = slots.at(-1)
    if (last?.position === position) last.terms.push(term)
    else slots.push({ position, terms: [term] })
  }
  return slots
}

function matchQuery(context: QueryContext, path: string, text: unknown, options: Json): Query {
  const field = context.field(path)
  const boost = boostOf(options)
  if (!field) return path.startsWith('_') ? valueQuery(context, path, text, boost) : matchNone
  if (field.storage !== 'text') {
    const splits = field.params.split_queries_on_whitespace === true
    const values = splits
      ? String(text)
          .split(/\s+/)
          .filter((word) => word !== '')
      : [text]
    return leniently(
      options,
      () =>
        options.fuzziness !== undefined && field.storage === 'terms'
          ? fuzzyQuery(context, field, String(text), options)
          : anyOf(values.map((value) => valueQuery(context, path, value, boost))),
      context,
    )
  }
  const slots = slotsOf(wordsOf(context, field, text, options))
  if (slots.length === 0)
    return String(options.zero_terms_query ?? 'none').toLowerCase() === 'all'
      ? constant(boost, ({ segment }) => fullBits(segment.size))
      : matchNone
  const word = (term: string): Query =>
    options.fuzziness === undefined ? wordQuery(context, field, term, boost) : fuzzyQuery(context, field, term, options)
  const clauses = slots.map(({ terms }) => (terms.length === 1 ? word(terms[0]) : anyOf(terms.map(word))))
  return joined(clauses, options)
}
function joined(clauses: readonly Query[], options: Json): Query {
  const operator = String(options.operator ?? 'or').toLowerCase()
  if (operator !== 'and' && operator !== 'or')
    throw illegalArgument(`No enum constant org.elasticsearch.index.query.Operator.${operator.toUpperCase()}`)
  if (clauses.length === 1) return clauses[0]
  if (operator === 'and') return allOf(clauses)
  const minimum = options.minimum_should_match === undefined ? 1 : minimumOf(options.minimum_should_match, clauses.length)
  return minimum <= 1 ? anyOf(clauses) : boolOf({ should: clauses, minimum })
}

function matchPhrase(context: QueryContext, path: string, text: unknown, options: Json, isPrefix = false): Query {
  const field = context.field(path)
  const boost = boostOf(options)
  if (!field) return path.startsWith('_') ? valueQuery(context, path, text, boost) : matchNone
  if (field.storage !== 'text')
    return leniently(
      options,
      () => {
        if (!isPrefix) return valueQuery(context, path, text, boost)
        return patternQuery(context, field, { prefix: String(text), test: () => true }, boost)
      },
      context,
    )
  if (field.params.index_options === 'docs' || field.params.index_options === 'freqs')
    throw illegalArgument(`field:[${path}] was indexed without position data; cannot run PhraseQuery`)
  const found = slotsOf(wordsOf(context, field, text, options, true))
  if (found.length === 0)
    return String(options.zero_terms_query ?? 'none').toLowerCase() === 'all'
      ? constant(boost, ({ segment }) => fullBits(segment.size))
      : matchNone
  const first = found[0].position
  const expansionsMax = Number(options.max_expansions ?? 50)
  const slots = found.map(({ position, terms }, index): PhraseSlot => {
    const offset = position - first
    return isPrefix && index === found.length - 1 ? { offset, terms: [], prefix: terms[0], expansionsMax } : { offset, terms }
  })
  if (slots.length === 1) {
    if (isPrefix) return patternQuery(context, field, { prefix: slots[0].prefix!, test: () => true }, boost)
    return anyOf(slots[0].terms.map((term) => wordQuery(context, field, term, boost)))
  }
  return phraseQuery(context, field, slots, Number(options.slop ?? 0), boost)
}

/** The last word is a prefix. All others must match as they are. */
function matchBoolPrefix(context: QueryContext, path: string, text: unknown, options: Json): Query {
  const field = context.field(path)
  if (!field) return matchNone
  const boost = boostOf(options)
  if (field.storage !== 'text') return patternQuery(context, field, { prefix: String(text), test: () => true }, boost)
  const tokens = wordsOf(context, field, text, options)
  const clauses = tokens.map(({ term }, index) =>
    index === tokens.length - 1
      ? patternQuery(context, field, { prefix: term, test: () => true }, boost)
      : options.fuzziness === undefined
        ? wordQuery(context, field, term, boost)
        : fuzzyQuery(context, field, term, options),
  )
  return clauses.length === 0 ? matchNone : joined(clauses, options)
}

const multiMatchOptions = `${matchOptions} fields tie_breaker`

function multiMatch(context: QueryContext, options: Json): Query {
  const text = options.query
  if (text === undefined) throw parsingError('No text specified for multi-match query')
  const type = String(options.type ?? 'best_fields')
  const known = ['best_fields', 'most_fields', 'cross_fields', 'phrase', 'phrase_prefix', 'bool_prefix']
  if (!known.includes(type))
    throw new SearchError(400, 'parse_exception', `failed to parse [multi_match] query type [${type}]. unknown type.`)
  if (type === 'bool_prefix')
    for (const name of ['slop', 'cutoff_frequency'])
      if (options[name] !== undefined) throw parsingError(`[${name}] not allowed for type [bool_prefix]`)
  const named = fieldsOf(options) ?? ['*']
  const isDefault = named.includes('*')
  const fields = context.expand(named)
  const max = 1024
  if (fields.size > max) throw illegalArgument(`field expansion matches too many fields, limit: ${max}, got: ${fields.size}`)
  context.clauses.add(fields.size)
  const { fields: _f, tie_breaker: _t, type: _y, query: _q, boost: _b, ...rest } = options
  const shared = { ...rest, ...(isDefault && options.lenient === undefined && { lenient: true }) }
  const overall = boostOf(options)
  const tie = options.tie_breaker === undefined ? undefined : Number(options.tie_breaker)
  if (type === 'cross_fields') return crossFields(context, fields, String(text), shared, overall, tie)
  const queries = [...fields].map(([path, boost]) => {
    const own = { ...shared, boost: boost * overall }
    if (type === 'phrase') return matchPhrase(context, path, text, own)
    if (type === 'phrase_prefix') return matchPhrase(context, path, text, own, true)
    if (type === 'bool_prefix') return matchBoolPrefix(context, path, text, own)
    return matchQuery(context, path, text, own)
  })
  const found = queries.filter((query) => query !== matchNone)
  if (found.length === 0) return matchNone
  return bestOf(found, tie ?? (type === 'most_fields' || type === 'bool_prefix' ? 1 : 0))
}
/** Each word may be in any of the fields. Fields with the same analyzer are treated as one. */
function crossFields(
  context: QueryContext,
  fields: ReadonlyMap<string, number>,
  text: string,
  options: Json,
  overall: number,
  tie = 0,
): Query {
  const groups = new Map<string, [string, number][]>()
  for (const [path, boost] of fields) {
    const field = context.field(path)
    if (!field) continue
    const key = field.storage === 'text' ? queryAnalyzer(context, field, options).name : `:${field.type}`
    groups.set(key, [...(groups.get(key) ?? []), [path, boost * overall]])
  }
  const queries = [...groups.values()].map((group) => {
    const first = context.field(group[0][0])!
    if (first.storage !== 'text')
      return bestOf(
        group.map(([path, boost]) => matchQuery(context, path, text, { ...options, boost })),
        tie,
      )
    const tokens = wordsOf(context, first, text, options)
    context.clauses.add(tokens.length * (group.length - 1))
    const clauses = tokens.map(({ term }) =>
      bestOf(
        group.map(([path, boost]) => wordQuery(context, context.field(path)!, term, boost)),
        tie,
      ),
    )
    return clauses.length === 0 ? matchNone : joined(clauses, options)
  })
  return queries.length === 0 ? matchNone : bestOf(queries, tie)
}

function commonBody(kind: string, body: unknown, known = matchOptions): { path: string; options: Json } {
  const read = fieldBody(kind, body, 'query')
  checkOptions(kind, read.options, known)
  if (read.options.query === undefined || read.options.query === null) throw parsingError(`No text specified for text query`)
  return read
}

export const fullTextQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  match: (body, context) => {
    const { path, options } = commonBody('match', body)
    return matchQuery(context, path, options.query, options)
  },
  match_phrase: (body, context) => {
    const { path, options } = commonBody('match_phrase', body, 'query analyzer slop zero_terms_query')
    return matchPhrase(context, path, options.query, options)
  },
  match_phrase_prefix: (body, context) => {
    const { path, options } = commonBody('match_phrase_prefix', body, 'query analyzer slop max_expansions zero_terms_query')
    return matchPhrase(context, path, options.query, options, true)
  },
  match_bool_prefix: (body, context) => {
    const { path, options } = commonBody('match_bool_prefix', body)
    return matchBoolPrefix(context, path, options.query, options)
  },
  multi_match: (body, context) => {
    const options = (body ?? {}) as Json
    checkOptions('multi_match', options, multiMatchOptions)
    return multiMatch(context, options)
  },
  combined_fields: (body, context) => multiMatch(context, { ...(body as Json), type: 'cross_fields' }),
}
export const isTextType = (type: string): boolean => fieldTypes[type]?.storage === 'text'
