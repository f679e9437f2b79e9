/** `intervals` and span queries: conditions for the positions of words. Both use the same intervals. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import type { TextPart } from '../engine/parts.ts'
import { newBits, setBit } from '../engine/bits.ts'
import { ordinalOf, prefixRange } from '../engine/terms.ts'
import type { Field } from '../mapping/field.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, fieldBody, type QueryContext } from './context.ts'
import { fuzziness } from './term-queries.ts'
import { editDistance, wildcardPattern } from './lucene-regexp.ts'
import { matchNone, none, type Highlight, type Query } from './matches.ts'
import { Postings } from '../engine/postings.ts'

/** The first and the last position. `gaps`: the number of positions between that belong to no part. */
interface Interval {
  readonly from: number
  readonly to: number
  readonly gaps: number
}
/** The intervals of one document. */
type Source = (terms: TermsOf) => readonly Interval[]
interface TermsOf {
  /** The positions of a term in the document. */
  of(term: string): readonly number[]
  /** The document's terms that match a pattern, and the positions of all of them. */
  like(key: string, accepts: (term: string) => boolean, prefix: string): readonly number[]
}
interface Rule {
  readonly source: Source
  readonly highlights: readonly Highlight[]
}

/** Removes intervals that contain another one. */
function minimal(intervals: readonly Interval[]): Interval[] {
  const sorted = [...intervals].sort((a, b) => a.from - b.from || b.to - a.to)
  const kept: Interval[] = []
  let least = Infinity
  for (let at = sorted.length - 1; at >= 0; at--) {
    if (sorted[at].to >= least) continue
    least = sorted[at].to
    kept.push(sorted[at])
  }
  return kept.reverse()
}
const single = (positions: readonly number[]): Interval[] => positions.map((position) => ({ from: position, to: position, gaps: 0 }))

function ordered(parts: readonly (readonly Interval[])[]): Interval[] {
  const found: Interval[] = []
  for (const first of parts[0]) {
    let last = first
    let { gaps } = first
    const isWhole = parts.slice(1).every((part) => {
      const next = part.find(({ from }) => from > last.to)
      if (!next) return false
      gaps += next.from - last.to - 1 + next.gaps
      last = next
      return true
    })
    if (!isWhole) break
    found.push({ from: first.from, to: last.to, gaps })
  }
  return found
}
function unordered(parts: readonly (readonly Interval[])[], mayOverlap = false): Interval[] {
  const found: Interval[] = []
  const starts = parts.flat().sort((a, b) => a.from - b.from)
  for (const start of starts) {
    const chosen = parts.map((part) => part.find(({ from }) => from >= start.from))
    if (chosen.some((one) => one === undefined)) break
    const all = (chosen as Interval[]).sort((a, b) => a.from - b.from)
    if (!mayOverlap && all.some((one, index) => index > 0 && one.from <= all[index - 1].to)) {
      // One occurrence of a word cannot match two parts, so later parts use the next one.
      const separate = ordered([[start], ...parts.filter((part) => !part.includes(start))])
      found.push(...separate)
      continue
    }
    const to = Math.max(...all.map((one) => one.to))
    const width = all.reduce((sum, one) => sum + one.to - one.from + 1 - one.gaps, 0)
    found.push({ from: all[0].from, to, gaps: to - all[0].from + 1 - width })
  }
  return found
}

const relations: Readonly<Record<string, (interval: Interval, others: readonly Interval[]) => boolean>> = {
  before: (one, others) => others.some(({ from }) => one.to < from),
  after: (one, others) => others.some(({ to }) => one.from > to),
  containing: (one, others) => others.some(({ from, to }) => one.from <= from && one.to >= to),
  contained_by: (one, others) => others.some(({ from, to }) => from <= one.from && to >= one.to),
  overlapping: (one, others) => others.some(({ from, to }) => one.from <= to && from <= one.to),
  not_containing: (one, others) => !others.some(({ from, to }) => one.from <= from && one.to >= to),
  not_contained_by: (one, others) => !others.some(({ from, to }) => from <= one.from && to >= one.to),
  not_overlapping: (one, others) => !others.some(({ from, to }) => one.from <= to && from <= one.to),
}

function withFilter(rule: Rule, filter: unknown, context: QueryContext, field: Field): Rule {
  if (filter === undefined) return rule
  const [relation, body] = Object.entries(filter as Json)[0]
  const keeps = relations[relation]
  if (!keeps)
    throw parsingError(
      relation === 'script' ? '[script] needs scripts, which this server does not run' : `Unknown interval filter type [${relation}]`,
    )
  const other = read(body, context, field)
  return { ...rule, source: (terms) => rule.source(terms).filter((one) => keeps(one, other.source(terms))) }
}
const within = (source: Source, maxGaps: number): Source =>
  maxGaps < 0 ? source : (terms) => source(terms).filter(({ gaps }) => gaps <= maxGaps)

function read(body: unknown, context: QueryContext, field: Field): Rule {
  const entries = Object.entries((body ?? {}) as Json).filter(([key]) => key !== 'boost' && key !== '_name')
  if (entries.length !== 1) throw parsingError('Only one interval rule can be specified')
  const [kind, given] = entries[0]
  const options = (given ?? {}) as Json
  const maxGaps = Number(options.max_gaps ?? -1)
  const analyzer = options.analyzer === undefined ? field.searchAnalyzer! : context.index.analyzers.get(String(options.analyzer))
  const mark = (matches: (term: string) => boolean): Highlight[] => [{ field: field.path, matches }]
  const like = (key: string, accepts: (term: string) => boolean, prefix: string): Rule => ({
    source: (terms) => single(terms.like(key, accepts, prefix)),
    highlights: mark(accepts),
  })
  switch (kind) {
    case 'match': {
      const words = analyzer.analyze(String(options.query)).map(({ term }) => term)
      const isOrdered = options.ordered === true || String(options.mode) === 'ordered'
      const source: Source = (terms) => {
        const parts = words.map((word) => single(terms.of(word)))
        if (parts.length === 0) return []
        return minimal(
          parts.length === 1 ? parts[0] : isOrdered || (maxGaps === 0 && options.ordered === true) ? ordered(parts) : unordered(parts),
        )
      }
      return withFilter(
        { source: within(source, maxGaps), highlights: mark((term) => words.includes(term)) },
        options.filter,
        context,
        field,
      )
    }
    case 'any_of': {
      const rules = [options.intervals].flat().map((one) => read(one, context, field))
      const source: Source = (terms) => minimal(rules.flatMap((rule) => rule.source(terms)))
      return withFilter({ source, highlights: rules.flatMap(({ highlights }) => highlights) }, options.filter, context, field)
    }
    case 'all_of': {
      const rules = [options.intervals].flat().map((one) => read(one, context, field))
      const isOrdered = options.ordered === true || String(options.mode) === 'ordered'
      const source: Source = (terms) => {
        const parts = rules.map((rule) => rule.source(terms))
        return minimal(isOrdered ? ordered(parts) : unordered(parts, String(options.mode) === 'unordered'))
      }
      return withFilter(
        { source: within(source, maxGaps), highlights: rules.flatMap(({ highlights }) => highlights) },
        options.filter,
        context,
        field,
      )
    }
    case 'prefix': {
      const prefix = String(options.prefix)
      return like(`prefix ${prefix}`, (term) => term.startsWith(prefix), prefix)
    }
    case 'wildcard': {
      const pattern = wildcardPattern(String(options.pattern))
      return like(`wildcard ${String(options.pattern)}`, (term) => pattern.test(term), pattern.prefix)
    }
    case 'fuzzy': {
      const word = String(options.term)
      const max = fuzziness(options.fuzziness ?? 'AUTO', word)
      const prefix = word.slice(0, Number(options.prefix_length ?? 0))
      return like(`fuzzy ${word} ${max}`, (term) => editDistance(word, term, max, options.transpositions !== false) <= max, prefix)
    }
    default:
      throw parsingError(`Unknown interval type [${kind}], expecting one of [match, any_of, all_of, prefix, wildcard]`)
  }
}

function intervalsQuery(field: Field, rule: Rule, boost: number): Query {
  return {
    highlights: rule.highlights,
    run: (view) => {
      const part = view.segment.part(field.path)
      if (part?.kind !== 'text') return none(view)
      const bits = newBits(view.segment.size)
      const scores = new Float32Array(view.segment.size)
      const positions = new PositionsByDocument(part)
      // Only documents with one of the words can match.
      for (const document of positions.candidates(rule.source, view.segment.size)) {
        const found = rule.source(positions.at(document))
        if (found.length === 0) continue
        const frequency = found.reduce((sum, { from, to }) => sum + 1 / (to - from + 1), 0)
        setBit(bits, document)
        scores[document] = boost * (1 - 1 / (1 + frequency))
      }
      return { bits, scores }
    },
  }
}
/** The positions of the rule's words, read once for all documents. */
class PositionsByDocument {
  readonly #part: TextPart
  readonly #byTerm = new Map<string, Map<number, number[]>>()
  constructor(part: TextPart) {
    this.#part = part
  }
  candidates(source: Source, _size: number): number[] {
    source({
      of: (term) => (this.#read(term, () => [ordinalOf(this.#part.terms, term)]), [0]),
      like: (key, accepts, prefix) => (this.#read(key, () => this.#ordinals(accepts, prefix)), [0]),
    })
    const documents = new Set<number>()
    for (const known of this.#byTerm.values()) for (const document of known.keys()) documents.add(document)
    return [...documents].sort((a, b) => a - b)
  }
  at(document: number): TermsOf {
    return {
      of: (term) => this.#read(term, () => [ordinalOf(this.#part.terms, term)]).get(document) ?? [],
      like: (key, accepts, prefix) => this.#read(key, () => this.#ordinals(accepts, prefix)).get(document) ?? [],
    }
  }
  *#ordinals(accepts: (term: string) => boolean, prefix: string): Iterable<number> {
    const [from, to] = prefixRange(this.#part.terms, prefix)
    let count = 0
    for (let ordinal = from; ordinal < to; ordinal++) {
      if (!accepts(this.#part.terms.get(ordinal))) continue
      if (++count > 128) throw illegalArgument('Automaton [...] expanded to too many terms (limit 128)')
      yield ordinal
    }
  }
  #read(key: string, ordinals: () => Iterable<number>): Map<number, number[]> {
    let known = this.#byTerm.get(key)
    if (known) return known
    known = new Map()
    for (const ordinal of ordinals()) {
      if (ordinal < 0) continue
      for (const postings = new Postings(this.#part, ordinal); postings.step();)
        known.set(
          postings.document,
          [...(known.get(postings.document) ?? []), ...postings.positions()].sort((a, b) => a - b),
        )
    }
    this.#byTerm.set(key, known)
    return known
  }
}

/** Span queries name their field in the innermost clause. */
function spanRule(body: unknown, context: QueryContext): { field: Field | undefined; rule: Rule } {
  const [kind, given] = Object.entries((body ?? {}) as Json)[0]
  const options = (given ?? {}) as Json
  if (kind === 'span_term') {
    const read = fieldBody('span_term', given, 'value')
    const term = String(read.options.value ?? read.options.term)
    const rule = {
      source: (terms: TermsOf) => single(terms.of(term)),
      highlights: [{ field: read.path, matches: (one: string) => one === term }],
    }
    return { field: context.field(read.path), rule }
  }
  if (kind === 'span_multi') {
    const [multi, inner] = Object.entries(options.match as Json)[0]
    const read = fieldBody(multi, inner, 'value')
    const field = context.field(read.path)
    const value = String(read.options.value)
    const forms: Readonly<Record<string, Json>> = {
      prefix: { prefix: { prefix: value } },
      wildcard: { wildcard: { pattern: value } },
      fuzzy: { fuzzy: { term: value, fuzziness: read.options.fuzziness } },
    }
    if (!forms[multi]) throw parsingError(`[span_multi] does not support [${multi}]`)
    return { field, rule: field ? readRule(forms[multi], context, field) : { source: () => [], highlights: [] } }
  }
  const several = (clauses: unknown): ReturnType<typeof spanRule>[] => [clauses].flat().map((one) => spanRule(one, context))
  if (kind === 'span_or') {
    const all = several(options.clauses)
    return {
      field: all[0].field,
      rule: {
        source: (terms) => minimal(all.flatMap(({ rule }) => rule.source(terms))),
        highlights: all.flatMap(({ rule }) => rule.highlights),
      },
    }
  }
  if (kind === 'span_near') {
    const all = several(options.clauses)
    const isOrdered = options.in_order !== false
    const source: Source = (terms) => {
      const parts = all.map(({ rule }) => rule.source(terms))
      return minimal(isOrdered ? ordered(parts) : unordered(parts))
    }
    return {
      field: all[0].field,
      rule: { source: within(source, Number(options.slop ?? 0)), highlights: all.flatMap(({ rule }) => rule.highlights) },
    }
  }
  if (kind === 'span_first') {
    const inner = spanRule(options.match, context)
    const end = Number(options.end)
    return { field: inner.field, rule: { ...inner.rule, source: (terms) => inner.rule.source(terms).filter(({ to }) => to < end) } }
  }
  const pairs: Readonly<Record<string, readonly [string, string, string]>> = {
    span_not: ['include', 'exclude', 'not_overlapping'],
    span_containing: ['big', 'little', 'containing'],
    span_within: ['little', 'big', 'contained_by'],
  }
  const pair = pairs[kind]
  if (!pair) throw parsingError(`unknown query [${kind}]`)
  const kept = spanRule(options[pair[0]], context)
  const other = spanRule(options[pair[1]], context)
  const keeps = relations[pair[2]]
  return {
    field: kept.field,
    rule: { ...kept.rule, source: (terms) => kept.rule.source(terms).filter((one) => keeps(one, other.rule.source(terms))) },
  }
}
const readRule = read

const span =
  (kind: string) =>
  (body: unknown, context: QueryContext): Query => {
    const { field, rule } = spanRule({ [kind]: body }, context)
    return field ? intervalsQuery(field, rule, boostOf((body ?? {}) as Json)) : matchNone
  }

export const intervalQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  intervals: (body, context) => {
    const { path, options } = fieldBody('intervals', body, 'match')
    const field = context.field(path)
    if (!field) return matchNone
    if (field.storage !== 'text')
      throw illegalArgument(`Can only use interval queries on text fields - not on [${path}] which is of type [${field.type}]`)
    return intervalsQuery(field, read(options, context, field), boostOf(options))
  },
  ...Object.fromEntries(
    ['span_term', 'span_multi', 'span_or', 'span_near', 'span_first', 'span_not', 'span_containing', 'span_within'].map((kind) => [
      kind,
      span(kind),
    ]),
  ),
}
