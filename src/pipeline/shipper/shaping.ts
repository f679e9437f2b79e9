/**
 * Applies to every event, in Filebeat's order: tags and fields, the processors of its input, the fields about the shipper, the general
 * processors.
 */
import type { Counts } from './counts.ts'
import { addWords, copyOf, LineTemplate, mergeInto, removeNulls, type Fields, type ShippedEvent } from './event.ts'
import { processorsOf } from './processors/table.ts'
import type { Processor, ProcessorContext } from './processors/processor.ts'
import type { Section } from './settings.ts'

export interface GeneralShape {
  readonly counts: Counts
  readonly tags: readonly string[]
  readonly fields: Fields
  /** `host`, `agent` and `ecs`. They never replace fields of the event. */
  readonly builtin: Fields
  readonly processors: Processor | undefined
}

export class Shaping {
  readonly #tags: readonly string[]
  readonly #fields: Fields = {}
  readonly #general: GeneralShape
  readonly #processors: Processor | undefined
  readonly #keepsNull: boolean

  constructor(settings: Section, general: GeneralShape, context: ProcessorContext, inputType: string) {
    this.#general = general
    this.#tags = [...general.tags, ...settings.list('tags')]
    const own = settings.tree('fields') as Fields
    mergeInto(this.#fields, { input: { type: inputType } })
    mergeInto(this.#fields, general.fields)
    mergeInto(this.#fields, settings.boolean('fields_under_root', false) || Object.keys(own).length === 0 ? own : { fields: own })
    removeNulls(this.#fields)
    this.#keepsNull = settings.boolean('keep_null', false)
    this.#processors = processorsOf(settings.get('processors'), `${settings.name}.processors`, context)
  }
  /** The fields that all plain lines of a file share, if no processor has to see each line. */
  templateOf(log: Fields): LineTemplate | undefined {
    if (this.#processors || this.#general.processors || this.#fields['message'] !== undefined) return undefined
    const fields: Fields = { log: copyOf(log) }
    this.#decorate(fields)
    mergeInto(fields, this.#general.builtin, { overwrites: false })
    return new LineTemplate(fields)
  }
  /** Returns false if a processor drops the event. */
  shape(event: ShippedEvent): boolean {
    if (this.#shape(event)) return true
    this.#general.counts.filter()
    return false
  }
  #shape(event: ShippedEvent): boolean {
    if (!this.#keepsNull) removeNulls(event.fields)
    this.#decorate(event.fields)
    if (this.#processors?.(event) === 'dropped') return false
    mergeInto(event.fields, this.#general.builtin, { overwrites: false })
    return this.#general.processors?.(event) !== 'dropped'
  }
  #decorate(fields: Fields): void {
    if (this.#tags.length > 0) addWords(fields, 'tags', this.#tags)
    mergeInto(fields, this.#fields)
  }
}
