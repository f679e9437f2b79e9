/** Runs the filter section of a configuration with a fixed clock and without random numbers. */
import { readFileSync } from 'node:fs'
import { readJson, writeJson } from '../../../src/text/json.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { Event, type Fields } from '../../../src/pipeline/processor/event/event.ts'
import { FieldReferences } from '../../../src/pipeline/processor/event/field-reference.ts'
import { TimeZones } from '../../../src/text/time-zones.ts'
import type { PipelineContext } from '../../../src/pipeline/processor/filter.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { filterOf } from '../../../src/pipeline/processor/filter-plugin.ts'
import { Section } from '../../../src/pipeline/processor/section.ts'

export const nowMs = Date.UTC(2026, 11, 18, 12)
export function contextWith(changes: Partial<PipelineContext> = {}): PipelineContext {
  return {
    references: new FieldReferences(),
    zones: new TimeZones(),
    localZone: 'UTC',
    logger: silentLogger,
    nowMs: () => nowMs,
    monotonicMs: () => 0,
    shared: new Map(),
    random: () => 0.5,
    readTexts: () => [],
    readBytes: (path) => {
      throw new Error(`there is no file ${path}`)
    },
    readText: (path) => {
      // The expressions for user agents come with a package.
      if (path.endsWith('uap-core/regexes.yaml')) return readFileSync(path, 'utf8')
      throw new Error(`there is no file ${path}`)
    },
    ecs: true,
    ...changes,
  }
}
export const filtered = (config: string, events: readonly object[], context = contextWith()): Fields[] =>
  filteredTexts(
    config,
    events.map((event) => writeJson(event)),
    context,
  ).map((text) => JSON.parse(text) as Fields)

/** The same with events as JSON texts, in which numbers have their kind. */
export function filteredTexts(config: string, events: readonly string[], context = contextWith()): string[] {
  const { filter } = parsePipeline([{ file: 'test.conf', text: config }])
  const section = new Section(filter, context, (node, index) => filterOf(node, context, index))
  const out: string[] = []
  const take = ({ fields, metadata }: Event): void =>
    void out.push(writeJson(Object.keys(metadata).length > 0 ? { ...fields, '@metadata': metadata } : fields))
  for (const text of events) {
    section.add(new Event(context.references, readJson(text) as Fields, nowMs))
    section.work(take)
  }
  const flushing = section.flush(true)
  while (!flushing.next().done) section.work(take)
  return out
}
