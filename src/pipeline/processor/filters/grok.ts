import type { Event } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import { wantsEcs, type Filter, type FilterFactory } from '../filter.ts'
import { capturedValue, Grok, patternsFor, readPatterns } from '../grok.ts'

/** Extracts fields from a text by patterns. */
export const grok: FilterFactory = (settings, context) => {
  const patterns = new Map(patternsFor(wantsEcs(settings, context)))
  const filesGlob = settings.text('patterns_files_glob', '*')
  for (const path of settings.list('patterns_dir'))
    for (const text of context.readTexts(path, filesGlob)) for (const [name, pattern] of readPatterns(text)) patterns.set(name, pattern)
  for (const [name, pattern] of settings.texts('pattern_definitions')) patterns.set(name, pattern)
  const namedOnly = settings.boolean('named_captures_only', true)
  const matches = settings.lists('match').map(([field, expressions]) => {
    try {
      return { field, groks: expressions.map((expression) => new Grok(expression, patterns, { namedOnly })) }
    } catch (error) {
      return settings.fail(`match ${field}: ${(error as Error).message}`, error)
    }
  })
  const breakOnMatch = settings.boolean('break_on_match', true)
  const keepsEmpty = settings.boolean('keep_empty_captures', false)
  const overwritten = new Set(settings.list('overwrite'))
  const failureTags = settings.list('tag_on_failure', ['_grokparsefailure'])
  const target = settings.text('target')
  const timeoutMs = settings.number('timeout_millis', 30_000)
  const timeoutTags = settings.list('tag_on_timeout', ['_groktimeout'])
  settings.accept('timeout_scope')

  const inTarget = (field: string): string =>
    target === undefined ? field : `${target.startsWith('[') ? target : `[${target}]`}${field.startsWith('[') ? field : `[${field}]`}`
  const matchers = matches.map(({ field, groks }) => ({
    field,
    groks: groks.map((grok) => ({
      grok,
      captures: grok.captures.map(({ index, type, field: name }) => ({
        index,
        type,
        path: context.references.pathOf(inTarget(name)),
        isOverwritten: overwritten.has(name),
      })),
    })),
  }))
  type Matcher = (typeof matchers)[number]['groks'][number]
  const keep = (event: Event, { captures }: Matcher, groups: readonly (string | undefined)[]): void => {
    for (const { index, type, path, isOverwritten } of captures) {
      const text = groups[index]
      if ((text === undefined || text === '') && !keepsEmpty) continue
      const value = capturedValue(text, type) ?? null
      if (isOverwritten) event.setAt(path, value)
      else event.addAt(path, value)
    }
  }
  const filter: Filter = (event) => {
    // All expressions run before any field is set, so a filter that is stopped has changed nothing.
    const found: (readonly [Matcher, readonly (string | undefined)[]])[] = []
    for (const { field, groks } of matchers) {
      const value = event.get(field) ?? ''
      for (const item of Array.isArray(value) ? value : [value])
        for (const one of groks) {
          const groups = one.grok.match(typeof item === 'string' ? item : textOf(item))
          if (!groups) continue
          found.push([one, groups])
          if (breakOnMatch) break
        }
      if (found.length > 0 && breakOnMatch) break
    }
    for (const [one, groups] of found) keep(event, one, groups)
    if (found.length === 0) for (const tag of failureTags) event.tag(tag)
    return found.length > 0
  }
  return Object.assign(filter, {
    limitMs: timeoutMs > 0 ? timeoutMs : undefined,
    timedOut: (event: Event) => {
      for (const tag of timeoutTags) event.tag(tag)
    },
  })
}
