/** Queries for exact values: `term`, `terms`, `ids`, `exists`, `prefix`, `wildcard`, `regexp` and `fuzzy`. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { countBits, fullBits, newBits, setBit, type Bits } from '../engine/bits.ts'
import type { TextPart } from '../engine/parts.ts'
import type { SegmentView } from '../engine/searcher.ts'
import { ordinalOf, prefixRange, type Terms } from '../engine/terms.ts'
import type { Field, FieldValue } from '../mapping/field.ts'
import { blockBounds } from '../mapping/ip-address.ts'
import { placeOf } from '../mapping/geo-point.ts'
import { booleanValue, fieldValue, numberValue } from '../mapping/values.ts'
import { wildcard } from '../body/names.ts'
import { withinRange, withNumber, withOrdinal, withOrdinals } from './column-bits.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, checkOptions, fieldBody, type QueryContext } from './context.ts'
import { editDistance, luceneRegexp, wildcardPattern, type TermPattern } from './lucene-regexp.ts'
import { boosted, constant, matchNone, none, type Highlight, type Query } from './matches.ts'
import { Postings } from '../engine/postings.ts'
import { rangeOf } from './range-query.ts'
import { Bm25, idf } from './scoring.ts'

function textBits(part: TextPart, size: number, ordinals: Iterable<number>): Bits {
  const bits = newBits(size)
  for (const ordinal of ordinals) for (const postings = new Postings(part, ordinal); postings.step();) setBit(bits, postings.document)
  return bits
}

/** A word of a text field or a value of a keyword field, with its score. */
export function wordQuery(context: QueryContext, field: Field, term: string, boost = 1, highlights?: readonly Highlight[]): Query {
  const { path } = field
  const hasNorms = field.storage === 'text' && field.params.norms !== false && field.type !== 'match_only_text'
  const bm25Of = (): Bm25 => {
    const statistics = context.statistics(path)
    return new Bm25(idf(context.frequency(path, term), statistics.documentCount), boost, statistics, hasNorms)
  }
  const bm25 = context.isScored ? bm25Of() : undefined
  return {
    highlights: highlights ?? [{ field: path, matches: (word) => word === term }],
    run: (view) => {
      const part = view.segment.part(path)
      const ordinal = part && part.kind !== 'numbers' ? ordinalOf(part.terms, term) : -1
      if (!part || part.kind === 'numbers' || ordinal === -1) return none(view)
      const { size } = view.segment
      if (part.kind === 'terms') return { bits: withOrdinal(part, size, ordinal), scores: bm25?.single ?? 0 }
      if (!bm25) return { bits: textBits(part, size, [ordinal]), scores: 0 }
      const bits = newBits(size)
      const scores = new Float32Array(size)
      const { norms } = part
      for (const postings = new Postings(part, ordinal); postings.step();) {
        const { document } = postings
        bits[document >>> 5] |= 1 << (document & 31)
        scores[document] = bm25.score(field.type === 'match_only_text' ? 1 : postings.frequency, hasNorms ? norms[document] : 2)
      }
      return { bits, scores }
    },
  }
}

/** `_index`, `_id` and similar fields are not in the mapping. */
function metadataTerms(context: QueryContext, path: string, values: readonly unknown[], boost: number): Query | undefined {
  if (path === '_id') return idsQuery(values.map(String), boost)
  if (path === '_index') {
    const { name, aliases } = context.index
    const fits = values.some((value) => wildcard(String(value)).test(name) || aliases.has(String(value)))
    return fits ? constant(boost, ({ segment }) => fullBits(segment.size)) : matchNone
  }
  if (path === '_routing' || path === '_ignored' || path === '_nested_path') {
    const wanted = new Set(values.map(String))
    return constant(boost, ({ segment }) => {
      const part = segment.terms(path)
      return part ? withOrdinals(part, segment.size, (ordinal) => wanted.has(part.terms.get(ordinal))) : newBits(segment.size)
    })
  }
  if (path === '_seq_no' || path === '_version') {
    const wanted = new Set(values.map(Number))
    return constant(boost, ({ segment }) => withNumber(segment.numbers(path)!, segment.size, (value) => wanted.has(value)))
  }
  return undefined
}
export function idsQuery(ids: readonly string[], boost = 1): Query {
  const wanted = new Set(ids)
  return constant(boost, ({ segment }) => {
    const bits = newBits(segment.size)
    const { roots } = segment
    for (const id of wanted) {
      const ordinal = segment.facts.ordinalOf(id)
      if (ordinal !== undefined && (!roots || roots[ordinal >>> 5] & (1 << (ordinal & 31)))) setBit(bits, ordinal)
    }
    return bits
  })
}

/** Finds documents with any value in the field. */
export function valueQuery(context: QueryContext, path: string, value: unknown, boost = 1, isInsensitive = false): Query {
  const metadata = metadataTerms(context, path, [value], boost)
  if (metadata) return metadata
  const field = context.field(path)
  if (!field) return matchNone
  checkSearchable(field)
  if (field.storage === 'text') {
    if (isInsensitive) return patternQuery(context, field, insensitive(String(value)), boost)
    return wordQuery(context, field, String(value), boost)
  }
  if (field.storage === 'terms') {
    if (field.type === 'ip' && String(value).includes('/')) {
      const block = blockBounds(String(value))
      if (!block) throw illegalArgument(`'${String(value)}' is not an IP string literal.`)
      return constant(boost, ({ segment }) => {
        const part = segment.terms(field.path)
        if (!part) return newBits(segment.size)
        return withOrdinals(part, segment.size, (ordinal) => part.terms.get(ordinal) >= block.from && part.terms.get(ordinal) <= block.to)
      })
    }
    if (isInsensitive) return patternQuery(context, field, insensitive(String(value)), boost)
    const term =
      field.type === 'ip' ? (fieldValue(field, value) as string) : field.normalize ? field.normalize(String(value)) : String(value)
    const query = wordQuery(context, field, term, boost)
    return field.type === 'keyword' ? query : constant(boost, (view) => query.run(view).bits, query.highlights)
  }
  if (field.storage === 'pairs') {
    if (field.type === 'geo_point') {
      placeOf(value)
      throw new SearchError(
        400,
        'query_shard_exception',
        `Geometry fields do not support exact searching, use dedicated geometry queries instead: [${path}]`,
      )
    }
    return rangeOf(context, field, { gte: value, lte: value, relation: 'intersects' }, boost)
  }
  const wanted = queryNumber(field, value)
  if (wanted === undefined) return matchNone
  if (field.type === 'date' || field.type === 'date_nanos') return rangeOf(context, field, { gte: value, lte: value }, boost)
  const high = typeof wanted === 'object' ? wanted.high : (wanted as number)
  const low = typeof wanted === 'object' ? wanted.low : 0
  const find = ({ segment }: SegmentView): Bits => {
    const found = low === 0 ? withinRange(segment, field.path, high, high) : undefined
    if (found) return found
    const part = segment.numbers(field.path)
    return part ? withNumber(part, segment.size, (one, rest) => one === high && rest === low) : newBits(segment.size)
  }
  return field.type === 'boolean' ? scoredByRarity(context, field, find, boost) : constant(boost, find)
}
/** In Lucene the values of a boolean are terms, and the rarer one has a higher score. */
function scoredByRarity(context: QueryContext, field: Field, find: (view: SegmentView) => Bits, boost: number): Query {
  let score: number | undefined
  const scoreOf = (): number => {
    const statistics = context.statistics(field.path)
    const frequency = context.searcher.views.reduce((sum, view) => sum + countBits(find(view)), 0)
    return new Bm25(idf(frequency, statistics.documentCount), boost, statistics, false).single
  }
  return { highlights: [], run: (view) => ({ bits: find(view), scores: (score ??= context.isScored ? scoreOf() : 0) }) }
}
function checkSearchable(field: Field): void {
  if (!field.isSearchable && field.storage !== 'none')
    throw new SearchError(
      400,
      'query_shard_exception',
      `failed to create query: Cannot search on field [${field.path}] since it is not indexed.`,
      {},
      illegalArgument(`Cannot search on field [${field.path}] since it is not indexed.`),
    )
}
/** Undefined for a number that the field cannot contain: no long equals 1.5. */
function queryNumber(field: Field, value: unknown): FieldValue | undefined {
  if (field.type === 'boolean') return booleanValue(value)
  if (field.type === 'date' || field.type === 'date_nanos') return 0
  const number = Number(value)
  if (['long', 'integer', 'short', 'byte', 'unsigned_long'].includes(field.type)) {
    if (Number.isFinite(number) && !Number.isInteger(number)) return undefined
    try {
      return numberValue(field, value, true)
    } catch (error) {
      if (error instanceof SearchError && /out of range/.test(error.message)) return undefined
      throw error
    }
  }
  return numberValue(field, value, true)
}
const insensitive = (value: string): TermPattern => ({ prefix: '', test: (term) => term.toLowerCase() === value.toLowerCase() })

/** Finds all values that match a pattern. All documents have the same score. */
export function patternQuery(context: QueryContext, field: Field, pattern: TermPattern, boost: number): Query {
  if (field.storage !== 'text' && field.storage !== 'terms')
    throw new SearchError(
      400,
      'query_shard_exception',
      `Can only use prefix queries on keyword, text and wildcard fields - not on [${field.path}] which is of type [${field.type}]`,
      { index: context.index.name, index_uuid: context.index.uuid },
    )
  checkSearchable(field)
  const ordinalsIn = function* (terms: Terms): Iterable<number> {
    const [from, to] = prefixRange(terms, pattern.prefix)
    for (let ordinal = from; ordinal < to; ordinal++) if (pattern.test(terms.get(ordinal))) yield ordinal
  }
  const find = ({ segment }: SegmentView): Bits => {
    const part = segment.part(field.path)
    if (!part || part.kind === 'numbers') return newBits(segment.size)
    if (part.kind === 'text') return textBits(part, segment.size, ordinalsIn(part.terms))
    const wanted = new Uint8Array(part.terms.count)
    for (const ordinal of ordinalsIn(part.terms)) wanted[ordinal] = 1
    return withOrdinals(part, segment.size, (ordinal) => wanted[ordinal] === 1)
  }
  return constant(boost, find, [{ field: field.path, matches: (term) => term.startsWith(pattern.prefix) && pattern.test(term) }])
}

function exists(context: QueryContext, path: string, boost: number): Query {
  if (path === '_source') throw new SearchError(400, 'query_shard_exception', 'The _source field is not searchable')
  if (path === '_id' || path === '_index' || path === '_type') return constant(boost, ({ segment }) => fullBits(segment.size))
  const { mapping } = context.index
  const inside = mapping.object(path) ? mapping.matching(`${path}.*`) : mapping.matching(path)
  const fields = inside.map((one) => context.field(one)!).filter((field) => field.params.isHidden !== true)
  const paths = path.startsWith('_')
    ? [path]
    : fields.filter((field) => field.isSearchable || field.params.doc_values === true).map((field) => field.path)
  return constant(boost, ({ segment }) => {
    const bits = newBits(segment.size)
    for (const one of paths) {
      const part = segment.part(one)
      if (!part) continue
      if (part.kind === 'text') {
        for (let document = 0; document < segment.size; document++) if (part.norms[document] > 0) setBit(bits, document)
      } else {
        const found = part.kind === 'terms' ? withOrdinals(part, segment.size, () => true) : withNumber(part, segment.size, () => true)
        for (let word = 0; word < bits.length; word++) bits[word] |= found[word]
      }
    }
    return bits
  })
}

function fuzzy(context: QueryContext, field: Field, value: string, options: Json): Query {
  const max = fuzziness(options.fuzziness ?? 'AUTO', value)
  const prefixLength = Number(options.prefix_length ?? 0)
  const swaps = options.transpositions !== false && options.transpositions !== 'false'
  const expansions = Number(options.max_expansions ?? 50)
  const prefix = value.slice(0, prefixLength)
  const found = new Map<string, number>()
  for (const { segment } of context.searcher.views) {
    const part = segment.part(field.path)
    if (!part || part.kind === 'numbers') continue
    const [from, to] = prefixRange(part.terms, prefix)
    for (let ordinal = from; ordinal < to; ordinal++) {
      const term = part.terms.get(ordinal)
      const edits = editDistance(value, term, max, swaps)
      if (edits <= max) found.set(term, edits)
    }
  }
  const best = [...found].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1)).slice(0, expansions)
  const boost = boostOf(options)
  const words = best.map(([term, edits]) =>
    wordQuery(context, field, term, boost * (edits === 0 ? 1 : Math.fround(1 - edits / Math.min(value.length, term.length)))),
  )
  return anyOf(words)
}
/** `AUTO` allows no edit in words of up to two letters, one in words of up to five, and two in longer ones. */
export function fuzziness(given: unknown, word: string): number {
  const text = String(given).toUpperCase()
  if (!text.startsWith('AUTO')) {
    const edits = Number(text)
    if (!Number.isFinite(edits) || edits < 0 || edits > 2) throw illegalArgument(`Invalid fuzziness value: ${String(given)}`)
    return Math.trunc(edits)
  }
  const [low = 3, high = 6] = text.includes(':') ? text.slice(5).split(',').map(Number) : []
  return word.length < low ? 0 : word.length < high ? 1 : 2
}
/** Finds documents that match any of the queries, and adds the scores. */
export function anyOf(queries: readonly Query[]): Query {
  if (queries.length === 1) return queries[0]
  return {
    highlights: queries.flatMap(({ highlights }) => highlights),
    run: (view) => {
      const { size } = view.segment
      const bits = newBits(size)
      const sums = new Float64Array(size)
      for (const query of queries) {
        const found = query.run(view)
        for (let word = 0; word < bits.length; word++) {
          let value = found.bits[word]
          if (value === 0) continue
          bits[word] |= value
          while (value !== 0) {
            const lowest = value & -value
            const document = (word << 5) + 31 - Math.clz32(lowest)
            sums[document] += typeof found.scores === 'number' ? found.scores : found.scores[document]
            value ^= lowest
          }
        }
      }
      return { bits, scores: Float32Array.from(sums) }
    },
  }
}

const isTrue = (value: unknown): boolean => value === true || value === 'true'

export const termQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  term: (body, context) => {
    const { path, options } = fieldBody('term', body, 'value')
    checkOptions('term', options, 'value term case_insensitive')
    const value = options.value ?? options.term
    if (value === undefined || value === null) throw illegalArgument('value cannot be null')
    return valueQuery(context, path, value, boostOf(options), isTrue(options.case_insensitive))
  },
  terms: (body, context) => {
    const entries = Object.entries((body ?? {}) as Json).filter(([key]) => key !== 'boost' && key !== '_name')
    if (entries.length === 0)
      throw parsingError('[terms] query requires a field name, followed by array of terms or a document lookup specification')
    if (entries.length > 1) throw parsingError(`[terms] query does not support multiple fields`)
    const [path, given] = entries[0]
    let values: unknown[]
    if (Array.isArray(given)) values = given
    else if (given !== null && typeof given === 'object') {
      const { index, id, path: from, routing } = given as { index: string; id: string; path: string; routing?: string }
      const source = context.lookup(index, String(id), routing)
      values = source === undefined ? [] : valuesAt(source, from)
    } else throw parsingError('[terms] query requires a field name, followed by array of terms or a document lookup specification')
    const max = context.index.number('max_terms_count', 65_536)
    if (values.length > max)
      throw illegalArgument(
        `The number of terms [${values.length}] used in the Terms Query request has exceeded the allowed maximum of [${max}]. This maximum can be set by changing the [index.max_terms_count] index level setting.`,
      )
    const boost = boostOf((body ?? {}) as Json)
    const metadata = metadataTerms(context, path, values, boost)
    if (metadata) return metadata
    const field = context.field(path)
    if (!field || values.length === 0) return matchNone
    if (field.storage === 'terms' && !values.some((value) => String(value).includes('/'))) {
      checkSearchable(field)
      const wanted = new Set(
        values.map((value) =>
          field.type === 'ip' ? (fieldValue(field, value) as string) : field.normalize ? field.normalize(String(value)) : String(value),
        ),
      )
      return constant(
        boost,
        ({ segment }) => {
          const part = segment.terms(field.path)
          if (!part) return newBits(segment.size)
          const ordinals = new Set([...wanted].map((term) => ordinalOf(part.terms, term)))
          return withOrdinals(part, segment.size, (ordinal) => ordinals.has(ordinal))
        },
        [{ field: field.path, matches: (term) => wanted.has(term) }],
      )
    }
    const queries = values.map((value) => valueQuery(context, path, value))
    const any = anyOf(queries)
    return constant(boost, (view) => any.run(view).bits, any.highlights)
  },
  ids: (body) => {
    const { values = [], boost } = (body ?? {}) as { values?: unknown[]; boost?: number }
    return idsQuery([values].flat().map(String), boost ?? 1)
  },
  exists: (body, context) => {
    const options = (body ?? {}) as Json
    checkOptions('exists', options, 'field')
    if (typeof options.field !== 'string') throw parsingError(`[exists] must be provided with a [field]`)
    return exists(context, options.field, boostOf(options))
  },
  prefix: (body, context) => {
    const { path, options } = fieldBody('prefix', body, 'value')
    checkOptions('prefix', options, 'value prefix rewrite case_insensitive')
    const value = String(options.value ?? options.prefix)
    if (path === '_index') return valueQuery(context, path, `${value}*`, boostOf(options))
    const field = context.field(path)
    if (!field) return matchNone
    const given = field.normalize ? field.normalize(value) : value
    const lower = given.toLowerCase()
    return patternQuery(
      context,
      field,
      isTrue(options.case_insensitive)
        ? { prefix: '', test: (term) => term.toLowerCase().startsWith(lower) }
        : { prefix: given, test: () => true },
      boostOf(options),
    )
  },
  wildcard: (body, context) => {
    const { path, options } = fieldBody('wildcard', body, 'value')
    checkOptions('wildcard', options, 'value wildcard rewrite case_insensitive')
    const value = String(options.value ?? options.wildcard)
    if (path === '_index')
      return wildcard(value).test(context.index.name) ? constant(boostOf(options), ({ segment }) => fullBits(segment.size)) : matchNone
    const field = context.field(path)
    if (!field) return matchNone
    const given = field.normalize ? value.replace(/[^*?\\]+/g, (text) => field.normalize!(text)) : value
    return patternQuery(context, field, wildcardPattern(given, isTrue(options.case_insensitive)), boostOf(options))
  },
  regexp: (body, context) => {
    const { path, options } = fieldBody('regexp', body, 'value')
    checkOptions('regexp', options, 'value flags flags_value max_determinized_states rewrite case_insensitive')
    const field = context.field(path)
    const pattern = luceneRegexp(String(options.value), {
      isInsensitive: isTrue(options.case_insensitive),
      flags: String(options.flags ?? 'ALL'),
    })
    return field ? patternQuery(context, field, pattern, boostOf(options)) : matchNone
  },
  fuzzy: (body, context) => {
    const { path, options } = fieldBody('fuzzy', body, 'value')
    checkOptions('fuzzy', options, 'value term fuzziness prefix_length max_expansions transpositions rewrite')
    const field = context.field(path)
    if (!field) return matchNone
    if (field.storage !== 'text' && field.storage !== 'terms')
      throw illegalArgument(`Can only use fuzzy queries on keyword and text fields - not on [${path}] which is of type [${field.type}]`)
    return fuzzy(context, field, String(options.value ?? options.term), options)
  },
}
export { boosted, fuzzy as fuzzyQuery }

/** The values at a dotted path of a document, including those in lists. */
export function valuesAt(source: unknown, path: string): unknown[] {
  if (Array.isArray(source)) return source.flatMap((item) => valuesAt(item, path))
  if (path === '') return source === undefined || source === null ? [] : [source]
  if (source === null || typeof source !== 'object') return []
  const found: unknown[] = []
  for (const [key, value] of Object.entries(source)) {
    if (path === key) found.push(...valuesAt(value, ''))
    else if (path.startsWith(`${key}.`)) found.push(...valuesAt(value, path.slice(key.length + 1)))
  }
  return found
}
