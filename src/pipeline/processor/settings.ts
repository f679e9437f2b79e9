/**
 * The settings of one plugin. They are read by name and checked. `finish` refuses settings that the plugin has not read, with file and
 * line, so that a misspelt name is never ignored.
 */
import { msPer } from '../../text/durations.ts'
import { nearest } from '../../text/near.ts'
import { javaHashCode } from '../../wire/java-hash.ts'
import type { Place, PluginNode, Setting } from './language/ast.ts'
import { PipelineConfigError } from './language/config-error.ts'

export class Settings {
  readonly plugin: string
  readonly place: Place
  readonly #given: ReadonlyMap<string, Setting>
  readonly #known = new Set<string>()

  /** `kind`: the kind of plugin for messages, such as a filter or a codec. */
  constructor(kind: string, { name, settings, place }: Pick<PluginNode, 'name' | 'settings' | 'place'>) {
    this.plugin = `${kind} ${name}`
    this.place = place
    this.#given = settings
  }
  get(name: string): Setting | undefined {
    this.#known.add(name)
    return this.#given.get(name)
  }
  has(name: string): boolean {
    return this.get(name) !== undefined
  }

  text(name: string): string | undefined
  text(name: string, otherwise: string): string
  text(name: string, otherwise?: string): string | undefined {
    const setting = this.get(name)
    if (setting === undefined) return otherwise
    return this.#textIn(name, setting.kind === 'list' && setting.items.length === 1 ? setting.items[0] : setting)
  }
  required(name: string): string {
    return this.text(name) ?? this.fail(`needs the setting ${name}`)
  }
  /** Accepts one of these words. */
  choice<const T extends string>(name: string, words: readonly T[], otherwise: T): T {
    const word = this.text(name)
    if (word === undefined) return otherwise
    return words.find((each) => each === word) ?? this.fail(`${name} => ${word}: expected one of ${words.join(', ')}`)
  }
  number(name: string): number | undefined
  number(name: string, otherwise: number): number
  number(name: string, otherwise?: number): number | undefined {
    const text = this.text(name)
    if (text === undefined) return otherwise
    const number = text.trim() === '' ? NaN : Number(text)
    return Number.isFinite(number) ? number : this.fail(`${name} => ${text}: expected a number`)
  }
  port(name: string, otherwise?: number): number {
    const port = this.number(name) ?? otherwise ?? this.fail(`needs the setting ${name}`)
    return Number.isInteger(port) && port >= 0 && port <= 65_535 ? port : this.fail(`${name} => ${port}: expected a port from 0 to 65535`)
  }
  /** A size in bytes, also in the form `10 MiB` or `64mb`. */
  bytes(name: string, otherwise: number): number {
    const text = this.text(name)
    if (text === undefined) return otherwise
    return bytesIn(text) ?? this.fail(`${name} => ${text}: expected a size such as 1048576 or "10 MiB"`)
  }
  /** A duration in ms. A bare number has the unit `unit`; `250ms`, `60 sec` and `1 day` have their own. */
  duration(name: string, unit: 's' | 'd', otherwise: number): number
  duration(name: string, unit: 's' | 'd', otherwise?: undefined): number | undefined
  duration(name: string, unit: 's' | 'd', otherwise?: number): number | undefined {
    const text = this.text(name)
    if (text === undefined) return otherwise
    return durationIn(text, unit) ?? this.fail(`${name} => ${text}: expected a duration such as 60, "250ms" or "1 day"`)
  }
  boolean(name: string, otherwise: boolean): boolean {
    const text = this.text(name)
    if (text === undefined) return otherwise
    if (text === 'true' || text === 'false') return text === 'true'
    return this.fail(`${name} => ${text}: expected true or false`)
  }
  /** A single text counts as a list of one. */
  list(name: string, otherwise: readonly string[] = []): readonly string[] {
    const setting = this.get(name)
    if (setting === undefined) return otherwise
    return setting.kind === 'list' ? setting.items.map((item) => this.#textIn(name, item)) : [this.#textIn(name, setting)]
  }
  /** Also accepts a list of keys and values, as in old configurations. */
  hash(name: string): readonly (readonly [string, Setting])[] {
    const setting = this.get(name)
    if (setting === undefined) return []
    if (setting.kind === 'hash') return inJavaOrder(setting.entries)
    if (setting.kind === 'list' && setting.items.length % 2 === 0)
      return setting.items.flatMap((item, index) =>
        index % 2 === 0 ? [[this.#textIn(name, item), setting.items[index + 1]] as const] : [],
      )
    return this.fail(`${name} needs a hash: { "key" => "value" }`)
  }
  texts(name: string): readonly (readonly [string, string])[] {
    return this.hash(name).map(([key, value]) => [key, this.#textIn(`${name} ${key}`, value)])
  }
  /** A text or a list of texts for each key. */
  lists(name: string): readonly (readonly [string, readonly string[]])[] {
    return this.hash(name).map(([key, value]) => [
      key,
      value.kind === 'list' ? value.items.map((item) => this.#textIn(name, item)) : [this.#textIn(name, value)],
    ])
  }
  /** Marks a setting as known that has no effect here. */
  accept(...names: readonly string[]): void {
    for (const name of names) this.#known.add(name)
  }

  finish(): void {
    for (const name of this.#given.keys()) {
      if (this.#known.has(name)) continue
      const near = nearest(name, [...this.#known])
      this.fail(`has no setting ${name}${near === undefined ? '' : `; did you mean ${near}?`}`)
    }
  }
  /** What `make` returns. A mistake that it finds in a text, such as a date format, gets the place of the plugin. */
  placed<T>(make: () => T): T {
    try {
      return make()
    } catch (error) {
      if (error instanceof PipelineConfigError || !(error instanceof Error)) throw error
      return this.fail(error.message, error)
    }
  }
  fail(reason: string, cause?: unknown): never {
    throw new PipelineConfigError(`${this.plugin}: ${reason}`, this.place, { cause })
  }
  #textIn(name: string, setting: Setting): string {
    if (setting.kind === 'text' || setting.kind === 'number') return setting.text
    return this.fail(`${name} needs a single value, not a ${setting.kind}`)
  }
}

const durations = [
  [/^us(?:ecs?)?$/, msPer.micros],
  [/^ms(?:ecs?)?$/, msPer.ms],
  [/^s(?:ec(?:ond)?s?)?$/, msPer.s],
  [/^m(?:in(?:ute)?s?)?$/, msPer.m],
  [/^h(?:ours?)?$/, msPer.h],
  [/^d(?:ays?)?$/, msPer.d],
  [/^w(?:eeks?)?$/, msPer.w],
] as const

/** A duration in ms. `unit` applies to a number without one. */
export function durationIn(text: string, unit: 's' | 'd'): number | undefined {
  const [, count, named] = /^(\d+(?:\.\d+)?)\s?([a-z]*)$/.exec(text.trim()) ?? []
  const found = count === undefined ? undefined : durations.find(([pattern]) => pattern.test(named === '' ? unit : named))
  return found && Number(count) * found[1]
}

/** A size such as `1024`, `64mb` or `10 MiB`. As in Logstash, all units are powers of 1024. */
export function bytesIn(text: string): number | undefined {
  const [, count, unit] = /^(\d+(?:\.\d+)?)\s*([kmgt]?)i?b?$/i.exec(text.trim()) ?? []
  return count === undefined ? undefined : Math.floor(Number(count) * 1024 ** ' kmgt'.indexOf(unit.toLowerCase() || ' '))
}

/**
 * The order of keys in Java's HashMap. Logstash applies the entries of a hash in this order, not in that of the file, and the result can
 * depend on it: `merge => { "c" => "a" "a" => "c" }`.
 */
function inJavaOrder<T>(entries: readonly (readonly [string, T])[]): readonly (readonly [string, T])[] {
  let size = 16
  while (entries.length > size * 0.75) size *= 2
  const bucketOf = (key: string): number => {
    const hash = javaHashCode(key)
    return (hash ^ (hash >>> 16)) & (size - 1)
  }
  return entries.toSorted(([one], [other]) => bucketOf(one) - bucketOf(other))
}
