/** Marks the matches of a query in a text. */
import { illegalArgument } from '../body/errors.ts'
import type { Token } from '../analysis/token.ts'
import type { Field } from '../mapping/field.ts'
import { byName, isPattern, wildcard } from '../body/names.ts'
import type { Json } from '../body/json-text.ts'
import type { QueryContext } from '../query/context.ts'
import type { Highlight, Query } from '../query/matches.ts'
import { valuesAt } from '../query/term-queries.ts'

interface Mark {
  start: number
  end: number
}

/** The member `highlight` of a hit. Undefined without a match. */
export function highlightsOf(options: Json, query: Query, context: QueryContext, source: unknown): Json | undefined {
  const given = Array.isArray(options.fields)
    ? options.fields.flatMap((one) => Object.entries(one as Json))
    : Object.entries((options.fields ?? {}) as Json)
  const found = byName()
  for (const [pattern, own] of given) {
    const settings = { ...options, ...(own as Json) }
    const words = settings.highlight_query === undefined ? query.highlights : context.compile(settings.highlight_query).highlights
    for (const field of fieldsFor(context, pattern)) {
      const needsField = settings.require_field_match !== false && settings.require_field_match !== 'false'
      const matched = new Set([settings.matched_fields ?? field.path].flat().map(String))
      const own_ = needsField ? words.filter((one) => matched.has(one.field)) : words
      const texts = highlightField(context, field, own_, settings, source)
      if (texts.length > 0) found[field.path] = texts
    }
  }
  return Object.keys(found).length > 0 ? found : undefined
}
function fieldsFor(context: QueryContext, pattern: string): Field[] {
  if (!isPattern(pattern)) {
    const field = context.field(pattern)
    return field ? [field] : []
  }
  const expression = wildcard(pattern)
  return [...context.index.mapping.fields].filter(
    (field) => (field.storage === 'text' || field.type === 'keyword') && field.params.isHidden !== true && expression.test(field.path),
  )
}

/** Multi-fields have the text of their parent field. */
function textsOf(context: QueryContext, field: Field, source: unknown): string[] {
  let { path } = field
  let texts = valuesAt(source, path)
  while (texts.length === 0 && path.includes('.')) {
    path = path.slice(0, path.lastIndexOf('.'))
    if (!context.index.mapping.own(path)) break
    texts = valuesAt(source, path)
  }
  const limit = field.params.ignore_above as number | undefined
  return texts
    .filter((text) => typeof text !== 'object')
    .map(String)
    .filter((text) => limit === undefined || text.length <= limit)
}

function highlightField(context: QueryContext, field: Field, words: readonly Highlight[], settings: Json, source: unknown): string[] {
  if (words.length === 0 && settings.no_match_size === undefined) return []
  const maxOffset = context.index.number('highlight.max_analyzed_offset', 1_000_000)
  const ownMax = settings.max_analyzer_offset ?? settings.max_analyzed_offset
  const type = String(settings.type ?? 'unified')
  if (!['unified', 'plain', 'fvh'].includes(type)) throw illegalArgument(`unknown highlighter type [${type}] for the field [${field.path}]`)
  const hasOffsets = type !== 'plain' && (field.params.index_options === 'offsets' || String(field.params.term_vector).includes('offsets'))
  if (type === 'fvh' && !String(field.params.term_vector).includes('with_positions_offsets'))
    throw illegalArgument(
      `the field [${field.path}] should be indexed with term vector with position offsets to be used with fast vector highlighter`,
    )
  const size = Number(settings.fragment_size ?? 100)
  const count = Number(settings.number_of_fragments ?? 5)
  const [before] = [settings.pre_tags ?? '<em>'].flat() as string[]
  const [after] = [settings.post_tags ?? '</em>'].flat() as string[]
  const escape = settings.encoder === 'html' ? escapeHtml : (text: string) => text
  const fragments: { text: string; score: number; at: number }[] = []
  let firstText: string | undefined
  for (const text of textsOf(context, field, source)) {
    firstText ??= text
    if (text.length > maxOffset && ownMax === undefined && !hasOffsets)
      throw illegalArgument(
        `The length [${text.length}] of field [${field.path}] in doc[0]/index[${context.index.name}] exceeds the [index.highlight.max_analyzed_offset] limit [${maxOffset}]. To avoid this error, set the query parameter [max_analyzed_offset] to a value less than index setting [${maxOffset}] and this will tolerate long field values by truncating them.`,
      )
    const analyzed = ownMax === undefined ? text : text.slice(0, Number(ownMax))
    const tokens: Token[] =
      field.storage === 'text'
        ? field.analyzer!.analyze(analyzed)
        : [{ term: field.normalize ? field.normalize(analyzed) : analyzed, start: 0, end: analyzed.length, position: 0, type: 'word' }]
    const marks = marksOf(tokens, words)
    if (marks.length === 0) continue
    const passages = count === 0 || field.storage !== 'text' ? [{ start: 0, end: text.length }] : passagesOf(text, marks, size)
    let next = 0
    for (const { start, end } of passages) {
      const own: Mark[] = []
      for (; marks[next]?.end <= end; next++) if (marks[next].start >= start) own.push(marks[next])
      if (own.length === 0) continue
      let marked = ''
      let at = start
      for (const mark of own) {
        marked += escape(text.slice(at, mark.start)) + before + escape(text.slice(mark.start, mark.end)) + after
        at = mark.end
      }
      marked += escape(text.slice(at, end))
      fragments.push({ text: count === 0 ? marked : marked.trim(), score: own.length, at: fragments.length })
    }
  }
  if (fragments.length === 0) {
    const none = Number(settings.no_match_size ?? 0)
    if (none === 0 || firstText === undefined) return []
    if (firstText.length <= none) return [escape(firstText)]
    const space = firstText.indexOf(' ', none)
    return [escape(firstText.slice(0, space === -1 ? undefined : space))]
  }
  if (settings.order === 'score') fragments.sort((a, b) => b.score - a.score || a.at - b.at)
  return fragments.slice(0, count === 0 ? undefined : count).map(({ text }) => text)
}

function marksOf(tokens: readonly Token[], words: readonly Highlight[]): Mark[] {
  const isMarked = new Set<Token>()
  for (const word of words) {
    if (!word.phrase) {
      for (const token of tokens) if (word.matches(token.term)) isMarked.add(token)
    }
  }
  const phrases = new Map(
    words.flatMap((word) => (word.phrase ? [[word.phrase, words.filter((one) => one.phrase === word.phrase)] as const] : [])),
  )
  for (const [, parts] of phrases) for (const at of tokens.keys()) for (const token of phraseFrom(tokens, at, parts)) isMarked.add(token)
  const marks: Mark[] = []
  for (const { start, end } of [...isMarked].sort((a, b) => a.start - b.start || b.end - a.end)) {
    const last = marks.at(-1)
    if (last && start < last.end) last.end = Math.max(last.end, end)
    else marks.push({ start, end })
  }
  return marks
}

/** The words of a phrase whose first word is at `at`. Empty if the others are missing or too far away. */
function phraseFrom(tokens: readonly Token[], at: number, parts: readonly Highlight[]): readonly Token[] {
  const slop = parts[0].slop ?? 0
  if (slop === 0) {
    const found = parts.map((part, index) => (tokens[at + index] && part.matches(tokens[at + index].term) ? tokens[at + index] : undefined))
    return found.includes(undefined) ? [] : (found as Token[])
  }
  if (!parts.some((part) => part.matches(tokens[at].term))) return []
  // With slop, the words may be in any order.
  const left = [...parts]
  const found: Token[] = []
  for (let next = at; next < tokens.length && left.length > 0 && next < at + parts.length + slop; next++) {
    const index = left.findIndex((part) => part.matches(tokens[next].term))
    if (index === -1) continue
    left.splice(index, 1)
    found.push(tokens[next])
  }
  return left.length === 0 ? found : []
}

/** A passage begins with a sentence that has a match, and takes the next ones that fit into `size`. Longer ones are split at a blank. */
function passagesOf(text: string, marks: readonly Mark[], size: number): Mark[] {
  const passages: Mark[] = []
  const ends = [...Array.from(text.matchAll(/[.!?]\s+|\n+/g), (match) => match.index + match[0].length), text.length]
  let next = 0
  const markIn = (start: number, end: number): Mark | undefined => {
    while (marks[next]?.start < start) next++
    return marks[next]?.end <= end ? marks[next] : undefined
  }
  for (let sentence = 0; sentence < ends.length; sentence++) {
    let start = ends[sentence - 1] ?? 0
    if (!markIn(start, ends[sentence])) continue
    while (ends[sentence + 1] - start <= size) sentence++
    const end = ends[sentence]
    while (end - start > size) {
      const inside = markIn(start, end)
      if (!inside) break
      // The fragment begins with the first match, so that it certainly contains it.
      const from = inside.start - start > size ? inside.start : start
      const space = text.indexOf(' ', Math.max(from + size, inside.end))
      const to = space === -1 || space > end ? end : space
      passages.push({ start: from, end: to })
      start = to
    }
    if (start < end) passages.push({ start, end })
  }
  return passages
}
const escapeHtml = (text: string): string =>
  text.replace(
    /[&<>"'/]/g,
    (character) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#x27;', '/': '&#x2F;' })[character]!,
  )
