/** Templates: the definition that a new index gets by its name. */
import { illegalArgument, SearchError } from '../../body/errors.ts'
import type { Alias } from '../searchable-index.ts'
import { checkSettings, type FlatSettings, flatSettings, nestedSettings } from '../index-settings.ts'
import { matches } from '../../body/names.ts'
import { mergeMappings } from './merge.ts'
import { patternsOverlap } from './pattern-overlap.ts'

/** What a template says about an index. */
interface TemplateBody {
  readonly settings?: FlatSettings
  readonly mappings?: Record<string, unknown>
  readonly aliases?: Record<string, Alias>
}
export interface ComponentTemplate {
  readonly template: TemplateBody
  readonly version?: number
  readonly _meta?: Record<string, unknown>
}
export interface IndexTemplate {
  readonly index_patterns: readonly string[]
  readonly template?: TemplateBody
  readonly composed_of?: readonly string[]
  /** Components that may be missing. */
  readonly ignore_missing_component_templates?: readonly string[]
  readonly priority?: number
  readonly version?: number
  readonly _meta?: Record<string, unknown>
  readonly data_stream?: DataStreamTemplate
  readonly allow_auto_create?: boolean
}
export interface DataStreamTemplate {
  readonly hidden?: boolean
  readonly allow_custom_routing?: boolean
  readonly timestamp_field?: { readonly name: string }
}
/** Legacy templates. All matching ones apply in their order, unless a composable template matches. */
export interface LegacyTemplate extends TemplateBody {
  readonly order: number
  readonly version?: number
  readonly index_patterns: readonly string[]
}

export class Templates {
  readonly components = new Map<string, ComponentTemplate>()
  readonly composable = new Map<string, IndexTemplate>()
  readonly legacy = new Map<string, LegacyTemplate>()

  /** The template that applies to a new index of this name. */
  matching(index: string): { name: string; template: IndexTemplate } | undefined {
    let best: { name: string; template: IndexTemplate } | undefined
    for (const [name, template] of this.composable)
      if (template.index_patterns.some((pattern) => matches(pattern, index)) && priorityOf(template) > priorityOf(best?.template))
        best = { name, template }
    return best
  }

  /** The combined definition for a new index of this name. */
  definitionFor(index: string): Required<TemplateBody> {
    const found = this.matching(index)
    if (found !== undefined) return this.composed(found.template)
    const layers = [...this.legacy.values()]
      .filter(({ index_patterns }) => index_patterns.some((pattern) => matches(pattern, index)))
      .sort((a, b) => a.order - b.order)
    return merged(layers)
  }

  composed(template: IndexTemplate): Required<TemplateBody> {
    const layers = (template.composed_of ?? []).map((name) => this.components.get(name)?.template ?? {})
    if (template.data_stream !== undefined) layers.unshift({ mappings: { properties: { '@timestamp': { type: 'date' } } } })
    return merged([...layers, template.template ?? {}])
  }

  /** Other templates with patterns that overlap. */
  overlapping(name: string | undefined, patterns: readonly string[]): { name: string; index_patterns: readonly string[] }[] {
    const all = [...sorted(this.legacy), ...sorted(this.composable)]
    return all
      .filter(([other, { index_patterns }]) => other !== name && doOverlap(patterns, index_patterns))
      .map(([other, { index_patterns }]) => ({ name: other, index_patterns }))
  }

  check(name: string, template: IndexTemplate): void {
    const optional = template.ignore_missing_component_templates ?? []
    const missing = (template.composed_of ?? []).filter((one) => !this.components.has(one) && !optional.includes(one))
    if (missing.length > 0)
      throw new SearchError(
        400,
        'invalid_index_template_exception',
        `index_template [${name}] invalid, cause [index template [${name}] specifies component templates [${missing.join(', ')}] that do not exist]`,
      )
    const rivals = sorted(this.composable).filter(
      ([other, { index_patterns, priority = 0 }]) =>
        other !== name && priority === (template.priority ?? 0) && doOverlap(template.index_patterns, index_patterns),
    )
    if (rivals.length > 0) {
      const patterns = rivals.map(([other, { index_patterns }]) => `${other} => [${index_patterns.join(', ')}]`).join(',')
      throw illegalArgument(
        `index template [${name}] has index patterns [${template.index_patterns.join(', ')}] matching patterns from existing templates [${rivals.map(([other]) => other).join(',')}] with patterns (${patterns}) that have the same priority [${template.priority ?? 0}], multiple index templates may not match during index creation, please use a different priority`,
      )
    }
  }

  usersOf(component: string): string[] {
    return sorted(this.composable)
      .filter(([, { composed_of = [] }]) => composed_of.includes(component))
      .map(([name]) => name)
  }
}

function priorityOf(template: IndexTemplate | undefined): number {
  return template === undefined ? -1 : (template.priority ?? 0)
}

function doOverlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.some((other) => patternsOverlap(one, other)))
}

function sorted<T>(templates: ReadonlyMap<string, T>): [string, T][] {
  return [...templates].sort(([a], [b]) => (a < b ? -1 : 1))
}

function merged(layers: readonly TemplateBody[]): Required<TemplateBody> {
  return {
    settings: Object.assign({}, ...layers.map(({ settings }) => settings)) as FlatSettings,
    mappings: mergeMappings(...layers.map(({ mappings }) => mappings)),
    aliases: Object.assign({}, ...layers.map(({ aliases }) => aliases)) as Record<string, Alias>,
  }
}

/** Reads `settings`, `mappings` and `aliases` of a request. */
export function readTemplateBody(body: unknown): TemplateBody {
  const { settings, mappings, aliases } = (body ?? {}) as Record<string, Record<string, unknown>>
  const flat = flatSettings(settings)
  checkSettings(flat)
  return {
    ...(settings !== undefined && { settings: flat }),
    ...(mappings !== undefined && { mappings: withoutType(mappings) }),
    ...(aliases !== undefined && {
      aliases: Object.fromEntries(Object.entries(aliases).map(([name, alias]) => [name, readAlias(alias as Record<string, unknown>)])),
    }),
  }
}

/** Before version 7, the fields were below a type such as `_doc`. */
function withoutType(mappings: Record<string, unknown>): Record<string, unknown> {
  const names = Object.keys(mappings)
  return names.length === 1 && names[0] === '_doc' ? (mappings['_doc'] as Record<string, unknown>) : mappings
}

/** `routing` sets both kinds of routing. */
export function readAlias({ routing, ...alias }: Record<string, unknown>): Alias {
  const given = routing === undefined ? {} : { index_routing: String(routing), search_routing: String(routing) }
  const named = Object.fromEntries(
    Object.entries(alias).map(([key, value]) => [key, key.endsWith('_routing') && value !== null ? String(value) : value]),
  )
  return { ...given, ...named }
}

/** The form in responses. */
export function shownTemplate(body: TemplateBody, isFlat: boolean): Record<string, unknown> {
  const { settings, mappings, aliases } = body
  return {
    ...(settings !== undefined && { settings: isFlat ? settings : nestedSettings(settings) }),
    ...(mappings !== undefined && { mappings }),
    ...(aliases !== undefined && { aliases }),
  }
}
