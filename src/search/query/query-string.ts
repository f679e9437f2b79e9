/** `query_string`, `simple_query_string` and `kql`: their parsers produce queries of other types. */
import { parsingError, SearchError } from '../body/errors.ts'
import { wildcard } from '../body/names.ts'
import { KqlSyntaxError, parseKql } from '../query-strings/kql.ts'
import { LuceneSyntaxError, parseLucene, QueryStringError, type QueryStringParameters } from '../query-strings/lucene.ts'
import type { IndexFields } from '../query-strings/query-dsl.ts'
import { parseSimpleQueryString, SimpleFlagsError, type SimpleQueryStringParameters } from '../query-strings/simple-query-string.ts'
import { TooManyFieldsError } from '../query-strings/target-fields.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, fieldsOf, type QueryContext } from './context.ts'
import type { Query } from './matches.ts'
import { isTextType } from './full-text.ts'
import { valueQuery } from './term-queries.ts'
import { isPattern } from '../body/names.ts'

/** Information about the mapping for the parsers. */
function indexFields(context: QueryContext): IndexFields {
  return {
    matching: (pattern) => {
      if (pattern === '*') return context.defaultFields()
      if (!isPattern(pattern)) return [pattern]
      const expression = wildcard(pattern)
      return context.defaultFields().filter((path) => expression.test(path))
    },
    typeOf: (name) => context.field(name)?.type,
    terms: (name, text) => {
      const field = context.field(name)
      return field && isTextType(field.type) ? field.searchAnalyzer!.analyze(text).map(({ term }) => term) : [text]
    },
    normalize: (name, part) => {
      const field = context.field(name)
      if (!field) return part
      if (field.normalize) return field.normalize(part)
      if (field.storage !== 'text') return part
      return field.searchAnalyzer!.isStandard
        ? part.toLowerCase()
        : field.searchAnalyzer!.analyze('A')[0]?.term === 'a'
          ? part.toLowerCase()
          : part
    },
    accepts: (name, value) => {
      try {
        valueQuery(context, name, value)
        return true
      } catch (error) {
        if (error instanceof SearchError) return false
        throw error
      }
    },
  }
}
/** A shard reports a syntax error, with the name of the index. */
function refused(context: QueryContext, text: string, error: unknown): unknown {
  const isOfText =
    error instanceof LuceneSyntaxError ||
    error instanceof KqlSyntaxError ||
    error instanceof QueryStringError ||
    error instanceof SimpleFlagsError ||
    error instanceof TooManyFieldsError
  if (!isOfText) return error
  const { name, uuid } = context.index
  const place = { index_uuid: uuid, index: name }
  const parseError = (reason: string, cause?: SearchError) => new SearchError(400, 'parse_exception', reason, {}, cause)
  if (error instanceof LuceneSyntaxError)
    return new SearchError(
      400,
      'query_shard_exception',
      error.message,
      place,
      parseError(`Cannot parse '${text}': ${error.detail}`, parseError(error.detail)),
    )
  if (error instanceof KqlSyntaxError)
    return new SearchError(400, 'query_shard_exception', `Failed to parse query [${text}]`, place, parseError(error.message))
  return new SearchError(
    400,
    'query_shard_exception',
    error.message,
    place,
    new SearchError(400, 'illegal_argument_exception', error.message),
  )
}
const numeric = (value: unknown): number | undefined => (value === undefined ? undefined : Number(value))
const flag = (value: unknown): boolean | undefined => (value === undefined ? undefined : String(value) === 'true')

export const queryStringQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  query_string: (body, context) => {
    const options = (body ?? {}) as Json
    if (options.query === undefined) throw parsingError('[query_string] must be provided with a [query]')
    const text = String(options.query)
    const own = context.index.setting('query_string.lenient')
    const parameters = {
      ...options,
      query: text,
      default_field: options.default_field === undefined ? undefined : String(options.default_field),
      fields: fieldsOf(options),
      default_operator:
        options.default_operator === undefined ? undefined : (String(options.default_operator).toLowerCase() as 'and' | 'or'),
      lenient: flag(options.lenient ?? own),
      analyze_wildcard: flag(options.analyze_wildcard),
      allow_leading_wildcard: flag(options.allow_leading_wildcard),
      phrase_slop: numeric(options.phrase_slop),
      tie_breaker: numeric(options.tie_breaker),
      boost: options.boost === undefined ? undefined : boostOf(options),
    } as QueryStringParameters
    try {
      return context.compile(parseLucene(parameters, indexFields(context)))
    } catch (error) {
      throw refused(context, text, error)
    }
  },
  simple_query_string: (body, context) => {
    const options = (body ?? {}) as Json
    if (options.query === undefined) throw parsingError('[simple_query_string] query text missing')
    const parameters = {
      ...options,
      query: String(options.query),
      fields: fieldsOf(options),
      default_operator:
        options.default_operator === undefined ? undefined : (String(options.default_operator).toLowerCase() as 'and' | 'or'),
      lenient: flag(options.lenient),
    } as SimpleQueryStringParameters
    try {
      return context.compile(parseSimpleQueryString(parameters, indexFields(context)))
    } catch (error) {
      throw refused(context, parameters.query, error)
    }
  },
  kql: (body, context) => {
    const { query, time_zone, boost } = (body ?? {}) as Json
    const text = String(query ?? '')
    const fields = [...context.index.mapping.fields].map(({ path, type }) => ({ name: path, type }))
    try {
      const parsed = parseKql(text, { fields, timeZone: time_zone === undefined ? undefined : String(time_zone) })
      return context.compile(boost === undefined ? parsed : { bool: { must: parsed, boost } })
    } catch (error) {
      throw refused(context, text, error)
    }
  },
}
