/** Compiles the query DSL to a query that can run: finds each type of query in its table. */
import { nearest } from '../../text/near.ts'
import { parsingError, SearchError } from '../body/errors.ts'
import { placeOfKey } from '../body/json-position.ts'
import type { Searcher } from '../engine/searcher.ts'
import type { Index } from '../indices/searchable-index.ts'
import { compoundQueries } from './compound.ts'
import type { Json } from '../body/json-text.ts'
import { QueryContext } from './context.ts'
import { fullTextQueries } from './full-text.ts'
import { geoQueries } from './geo-queries.ts'
import { intervalQueries } from './interval-query.ts'
import { matchNone, type Query } from './matches.ts'
import { moreLikeThis } from './more-like-this.ts'
import { nestedQuery } from './nested-query.ts'
import { queryStringQueries } from './query-string.ts'
import { rangeQueries } from './range-query.ts'
import { termQueries } from './term-queries.ts'
import { parseBody } from '../body/body.ts'
import { queryShape } from '../body/body-shapes.ts'

type Compiler = (body: unknown, context: QueryContext) => Query

const needsScripts =
  (kind: string): Compiler =>
  () => {
    throw parsingError(`[${kind}] needs scripts, which this server does not run`)
  }

const kinds: Readonly<Record<string, Compiler>> = {
  ...compoundQueries,
  ...fullTextQueries,
  ...termQueries,
  ...rangeQueries,
  ...geoQueries,
  ...intervalQueries,
  ...queryStringQueries,
  nested: nestedQuery,
  more_like_this: moreLikeThis,
  wrapper: (body, context) => context.compile(parseBody(Buffer.from(String((body as Json).query), 'base64').toString())),
  script: needsScripts('script'),
  script_score: needsScripts('script_score'),
  terms_set: needsScripts('terms_set'),
}

export function compileQuery(json: unknown, context: QueryContext): Query {
  if (json === null || json === undefined || typeof json !== 'object' || Array.isArray(json))
    throw parsingError('[_na] query malformed, must start with start_object')
  const entries = Object.entries(json)
  if (entries.length === 0) throw new SearchError(400, 'illegal_argument_exception', 'query malformed, empty clause found')
  if (entries.length > 1)
    throw parsingError(
      `[${entries[0][0]}] malformed query, expected [END_OBJECT] but found [FIELD_NAME]`,
      placeOfKey(context.requestText, entries[1][0]).key,
    )
  const [kind, body] = entries[0]
  const compiler = Object.hasOwn(kinds, kind) ? kinds[kind] : undefined
  if (!compiler) {
    const { line, col } = placeOfKey(context.requestText, kind).value
    const near = nearest(kind, Object.keys(kinds))
    throw new SearchError(
      400,
      'parsing_exception',
      `unknown query [${kind}]${near === undefined ? '' : ` did you mean [${near}]?`}`,
      { line, col },
      new SearchError(400, 'named_object_not_found_exception', `[${line}:${col}] unknown field [${kind}]`),
    )
  }
  queryShape(json, '')
  if (!context.allowsExpensive) refuseExpensive(kind, body, context)
  const query = compiler(body, context)
  const name = body !== null && typeof body === 'object' ? nameIn(body as Json) : undefined
  if (name !== undefined) context.named.set(name, query)
  return query
}
const joining = ['nested', 'has_child', 'has_parent', 'parent_id']
/** `search.allow_expensive_queries: false` rejects queries that have to check every term or document. */
function refuseExpensive(kind: string, body: unknown, context: QueryContext): void {
  const refuse = (name: string, more = ''): never => {
    throw new SearchError(
      400,
      'exception',
      `[${name}] queries cannot be executed when 'search.allow_expensive_queries' is set to false.${more}`,
    )
  }
  if (kind === 'prefix') refuse(kind, ' For optimised prefix queries on text fields please enable [index_prefixes].')
  if (kind === 'fuzzy' || kind === 'regexp' || kind === 'wildcard') refuse(kind)
  if (joining.includes(kind)) refuse('joining')
  if (kind !== 'range') return
  const storage = context.field(Object.keys((body ?? {}) as Json)[0])?.storage
  if (storage === 'text' || storage === 'terms')
    throw new SearchError(
      400,
      'exception',
      "[range] queries on [text] or [keyword] fields cannot be executed when 'search.allow_expensive_queries' is set to false.",
    )
}
/** `_name` is in the body, or beside the value of the only field. */
function nameIn(body: Json): string | undefined {
  if (typeof body._name === 'string') return body._name
  const [first] = Object.values(body)
  const inner = first !== null && typeof first === 'object' && !Array.isArray(first) ? (first as Json)._name : undefined
  return typeof inner === 'string' && Object.keys(body).length === 1 ? inner : undefined
}

interface QueryParts {
  readonly index: Index
  readonly searcher: Searcher
  readonly now: number
  readonly requestText?: string
  readonly allowsExpensive?: boolean
  readonly isScored?: boolean
  readonly lookup?: QueryContext['lookup']
}
export const queryContext = (parts: QueryParts): QueryContext => new QueryContext({ ...parts, compile: compileQuery })
export { matchNone }
