/** The shapes of bodies. What is stored must be checked before: a broken template would make later writes fail. */
import { list, named, notNull, numeric, object, oneNamed, oneOrMore, orNull, single, text, type Shape } from './shape.ts'

const texts = oneOrMore(text)
/** `Mapping` refuses other values than objects in the words of Elasticsearch. */
const fields: Shape = named((value, path) => void (typeof value === 'object' && field(value, path)))
const field = object({ properties: fields, fields, copy_to: texts, format: text })
export const mappingShape: Shape = object({
  properties: fields,
  _doc: (value, path) => mappingShape(value, path),
  _source: object({ includes: list(text), excludes: list(text) }),
  dynamic_templates: list(oneNamed(object({ mapping: field }))),
})
export const indexShape = object({ mappings: mappingShape, aliases: named(object()) })
export const templateShape = object({ template: indexShape, composed_of: list(text) })
export const aliasActionsShape = object({ actions: list(named(object())) })
export const policyShape = object({ policy: object({ phases: named(object({ min_age: single, actions: named(object()) })) }) })
export const updateShape = object({ doc: object(), upsert: object() })
export const mgetShape = object({ docs: list(object()), ids: list(single) })
/** A query of null must not mean all documents. */
export const byQueryShape = object({ query: object(), max_docs: numeric })
export const reindexShape = object({ source: object({ query: object() }), dest: object(), max_docs: numeric, size: numeric })

const ofFields = object({ fields: texts, flags: single })
/** Of one query, without those inside it. */
export const queryShape = object({
  multi_match: ofFields,
  combined_fields: ofFields,
  query_string: ofFields,
  simple_query_string: ofFields,
  function_score: object({ functions: oneOrMore(object()) }),
})

const bounds = named(orNull(single))
const inner: Shape = (value, path) => aggregationsShape(value, path)
const options = object({
  include: notNull,
  exclude: notNull,
  filters: notNull,
  extended_bounds: bounds,
  hard_bounds: bounds,
  ranges: oneOrMore(object()),
  sources: oneOrMore(oneNamed(oneNamed(object()))),
  offset: single,
  after: object(),
})
const aggregationsShape = named(object({ aggs: inner, aggregations: inner, meta: object() }, options))
export const searchShape = object({
  from: orNull(numeric),
  size: orNull(numeric),
  aggs: aggregationsShape,
  aggregations: aggregationsShape,
})
