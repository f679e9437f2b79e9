/** `suggest`: corrections of words (`term`) and texts (`phrase`), and completions (`completion`). */
import { JsonText } from '../../text/json.ts'
import { parsingError } from '../body/errors.ts'
import { Double, double, type Json } from '../body/json-text.ts'
import { prefixRange } from '../engine/terms.ts'
import type { QueryContext } from '../query/context.ts'
import { editDistance } from '../query/lucene-regexp.ts'
import { byName } from '../body/names.ts'

interface Option {
  text: string
  score: number
  freq: number
}

interface WordSuggestion {
  readonly text: string
  readonly offset: number
  readonly length: number
  readonly options: readonly { text: string; score: Double; freq: number }[]
}

/** `typedKeys`: writes the type of each suggestion before its name. */
export function suggestions(body: Json, contexts: readonly QueryContext[], typedKeys: boolean): Json {
  const shared = body.text
  const result = byName()
  for (const [name, given] of Object.entries(body)) {
    if (name === 'text') continue
    const options = given as Json
    const text = String(options.text ?? options.prefix ?? shared ?? '')
    const kind = Object.keys(kinds).find((one) => options[one] !== undefined)
    if (kind === undefined) throw parsingError(`suggestion [${name}] needs one of [term], [phrase] or [completion]`)
    result[typedKeys ? `${kind}#${name}` : name] = kinds[kind](text, options[kind] as Json, contexts)
  }
  return result
}
function termSuggestions(text: string, options: Json, contexts: readonly QueryContext[]): WordSuggestion[] {
  const path = String(options.field)
  const max = Number(options.max_edits ?? 2)
  const minLength = Number(options.min_word_length ?? 4)
  const mode = String(options.suggest_mode ?? 'missing')
  const analyzer = contexts.map((context) => context.field(path)?.searchAnalyzer).find((one) => one !== undefined)
  return (analyzer?.analyze(text) ?? []).map(({ term, start, end }) => {
    const found = new Map<string, Option>()
    const isKnown = contexts.some((context) => context.frequency(path, term) > 0)
    if (term.length >= minLength && (mode === 'always' || !isKnown))
      for (const { searcher } of contexts)
        for (const { segment } of searcher.views) {
          const part = segment.part(path)
          if (part?.kind !== 'text') continue
          const [from, to] = prefixRange(part.terms, term.slice(0, Number(options.prefix_length ?? 1)))
          for (let ordinal = from; ordinal < to; ordinal++) {
            const other = part.terms.get(ordinal)
            const edits = editDistance(term, other, max)
            if (edits > max || other === term) continue
            const option = found.get(other) ?? { text: other, score: 1 - edits / Math.min(term.length, other.length), freq: 0 }
            option.freq += part.counts[ordinal]
            found.set(other, option)
          }
        }
    const sorted = [...found.values()].sort((a, b) => b.score - a.score || b.freq - a.freq || (a.text < b.text ? -1 : 1))
    return {
      text: text.slice(start, end),
      offset: start,
      length: end - start,
      options: sorted.slice(0, Number(options.size ?? 5)).map((one) => ({ ...one, score: new Double(one.score) })),
    }
  })
}
/** The whole text, with the best correction of each unknown word. */
function phraseSuggestions(text: string, options: Json, contexts: readonly QueryContext[]): Json[] {
  const { pre_tag = '', post_tag = '' } = (options.highlight ?? {}) as Json
  let corrected = ''
  let highlighted = ''
  let end = 0
  let score = 1
  for (const word of termSuggestions(text, { field: options.field, size: 1 }, contexts)) {
    const between = text.slice(end, word.offset)
    const [best] = word.options
    corrected += between + (best?.text ?? word.text)
    highlighted += between + (best ? `${String(pre_tag)}${best.text}${String(post_tag)}` : word.text)
    end = word.offset + word.length
    if (best) score *= best.score.value
  }
  const isChanged = score < 1
  const option = {
    text: corrected + text.slice(end),
    ...(options.highlight !== undefined && { highlighted: highlighted + text.slice(end) }),
  }
  return [{ text, offset: 0, length: text.length, options: isChanged ? [{ ...option, score: double(score) }] : [] }]
}
function completions(text: string, options: Json, contexts: readonly QueryContext[]): Json[] {
  const path = String(options.field)
  const wanted = text.toLowerCase()
  const found = new Map<string, Json>()
  for (const { searcher, index } of contexts)
    for (const { segment, visible } of searcher.views) {
      const part = segment.terms(path)
      if (!part) continue
      for (let document = 0; document < segment.size; document++) {
        if (!(visible[document >>> 5] & (1 << (document & 31)))) continue
        const from = part.starts ? part.starts[document] : document
        const to = part.starts ? part.starts[document + 1] : document + 1
        for (let at = from; at < to; at++) {
          const term = part.ordinals[at] < 0 ? undefined : part.terms.get(part.ordinals[at])
          if (term === undefined || !term.toLowerCase().startsWith(wanted)) continue
          const source = new JsonText(segment.facts.source(document))
          found.set(`${term}\0${segment.facts.id(document)}`, {
            text: term,
            _index: index.name,
            _id: segment.facts.id(document),
            _score: double(1),
            _source: source,
          })
        }
      }
    }
  const sorted = [...found].sort((a, b) => (a[0] < b[0] ? -1 : 1)).map(([, option]) => option)
  return [{ text, offset: 0, length: text.length, options: sorted.slice(0, Number(options.size ?? 5)) }]
}

const kinds: Readonly<Record<string, (text: string, options: Json, contexts: readonly QueryContext[]) => readonly unknown[]>> = {
  term: termSuggestions,
  phrase: phraseSuggestions,
  completion: completions,
}
