/** The interface of a filter, and the settings that all filters share: they add and remove fields and tags after a success. */
import type { Logger, UserCodeRunner, Watchdog } from '../../host/host.ts'
import type { Event, Value } from './event/event.ts'
import type { FieldReferences } from './event/field-reference.ts'
import { Template, textOf } from './event/template.ts'
import type { TimeZones } from '../../text/time-zones.ts'
import type { Settings } from './settings.ts'

export interface PipelineContext {
  readonly references: FieldReferences
  readonly zones: TimeZones
  /** The zone for dates without one. */
  readonly localZone: string
  readonly logger: Logger
  readonly nowMs: () => number
  /** For durations, in ms with fractions. */
  readonly monotonicMs: () => number
  /** A number in [0, 1). */
  readonly random: () => number
  /** Reads a file that a setting names, such as patterns or a dictionary. */
  readonly readText: (path: string) => string
  readonly readBytes: (path: string) => Buffer
  /** Returns the file, or the files of the folder that match the pattern. */
  readonly readTexts: (path: string, glob: string) => readonly string[]
  /** Shared by the filters of one pipeline. */
  readonly shared: Map<string, unknown>
  /** `ecs_compatibility`: field names of the Elastic Common Schema, or the older ones. */
  readonly ecs: boolean
  /** Without it, nothing stops a codec that takes too long. */
  readonly watchdog?: Watchdog
  /** Without it, the promises and timers of `js` filters belong to the process. */
  readonly userCode?: UserCodeRunner
}

export type Emit = (event: Event) => void
export interface Filter {
  /** Changes or cancels the event. Events from `emit` continue behind this filter. Returns whether the filter succeeded. */
  (event: Event, emit: Emit): boolean
  /** Called every few seconds, and with `isFinal` after the last event. Emits the events that the filter holds back. */
  flush?(emit: Emit, isFinal: boolean): void
  /** Called when the filter was stopped because it worked too long on this event. */
  timedOut?(event: Event): void
  /** The tag of an event whose data the filter could not process. */
  readonly failureTag?: string
  /** The time limit for one event. Undefined if the filter cannot exceed any. */
  readonly limitMs?: number
  /** `add_field` and similar settings apply to emitted events, not to the original one. */
  readonly decoratesCopies?: boolean
  /** Called after the last flush. */
  close?(): void
}
/** The time limit for regular expressions of filters that have no setting for it. */
export const expressionLimitMs = 30_000
export type FilterFactory = (settings: Settings, context: PipelineContext) => Filter

/** `ecs_compatibility` of the plugin, or else of the pipeline. */
export function wantsEcs(settings: Settings, { ecs }: PipelineContext): boolean {
  return settings.choice('ecs_compatibility', ['disabled', 'v1', 'v8'], ecs ? 'v8' : 'disabled') !== 'disabled'
}

/** Applies `add_field`, `remove_field`, `add_tag` and `remove_tag` in this order. Undefined if none is set. */
export function decorationOf(settings: Settings, { zones }: Pick<PipelineContext, 'zones'>): ((event: Event) => void) | undefined {
  settings.accept('id', 'periodic_flush')
  settings.boolean('enable_metric', true)
  const added = settings
    .lists('add_field')
    .map(([name, values]) => [new Template(name, zones), values.map((value) => new Template(value, zones))] as const)
  const removed = settings.list('remove_field').map((name) => new Template(name, zones))
  const tags = settings.list('add_tag').map((tag) => new Template(tag, zones))
  const untagged = settings.list('remove_tag').map((tag) => new Template(tag, zones))
  if (added.length + removed.length + tags.length + untagged.length === 0) return undefined
  return (event) => {
    for (const [name, values] of added) for (const value of values) append(event, name.of(event), value.of(event))
    for (const name of removed) event.remove(name.of(event))
    if (tags.length > 0) for (const tag of tags) append(event, 'tags', tag.of(event), { asList: true })
    if (untagged.length > 0) {
      const names = untagged.map((tag) => tag.of(event))
      const present = event.get('tags') ?? null
      if (present !== null)
        event.set(
          'tags',
          (Array.isArray(present) ? present : [present]).filter((tag) => !names.includes(textOf(tag))),
        )
    }
  }
}
/** Data can make a change impossible, such as a field within a text. An input that failed would read the same event again. */
export function withinInput(change: (event: Event) => void, logger: Logger): (event: Event) => void {
  return (event) => {
    try {
      change(event)
    } catch (error) {
      event.tag('_inputexception')
      logger.warn('an input cannot set a field; the event continues with a tag', { because: (error as Error).message })
    }
  }
}
/** An existing field becomes a list, with the new value at the end. */
function append(event: Event, name: string, value: Value, { asList = false } = {}): void {
  const present = event.get(name)
  if (Array.isArray(present)) present.push(value)
  else if (present === undefined) event.set(name, asList ? [value] : value)
  else if (present === null) event.set(name, [value])
  else event.set(name, [present, value])
}

/** Calls `change` for a text or each text of a list, and stores the results. Undefined leaves a value unchanged. */
export function mapTexts(value: Value | undefined, change: (text: string) => Value | undefined): Value | undefined {
  if (typeof value === 'string') return change(value)
  if (Array.isArray(value)) return value.map((item) => (typeof item === 'string' ? (change(item) ?? item) : item))
  return undefined
}
