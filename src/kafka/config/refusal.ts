/** The errors of a configuration as data, with the same text in the log, on the terminal and in responses. */
import { readValue, type Definition, type ReadValue } from './definition.ts'
import type { PropertyEntry } from '../../text/properties.ts'

export interface ConfigRefusal {
  key: string
  /**
   * `invalid`: wrong type or range, or in conflict with another key. `unsupported`: valid, but it requires something that does not work
   * yet. `unknown`: no such key. `notDynamic`: it cannot be changed on that level without a restart.
   */
  kind: 'invalid' | 'unsupported' | 'unknown' | 'notDynamic'
  reason: string
  /** The complete sentence with place, key, value, reason and range. */
  message: string
}

/** A configuration that cannot be used. The message has a line for each refusal. */
export class ConfigError extends Error {
  readonly refusals: readonly ConfigRefusal[]
  constructor(refusals: readonly ConfigRefusal[]) {
    super(refusals.map(({ message }) => message).join('\n'))
    this.name = 'ConfigError'
    this.refusals = refusals
  }
}

/** Reads one value. Passwords never appear in the message. */
export function readEntry(
  definition: Definition,
  entry: PropertyEntry,
  { internal = false } = {},
): { value: unknown } | { refusal: ConfigRefusal } {
  const read: ReadValue = readValue(definition, entry.value)
  if (!read.ok) return { refusal: invalid(definition, entry, read.reason) }
  const why = internal ? undefined : definition.unsupported(read.value)
  if (why !== undefined) {
    return {
      refusal: {
        key: entry.key,
        kind: 'unsupported',
        reason: why,
        message: `${where(entry)}${entry.key}=${shown(definition, entry)} is not supported: ${why}`,
      },
    }
  }
  return { value: read.value }
}

export function invalid(definition: Definition | undefined, entry: PropertyEntry, reason: string): ConfigRefusal {
  const wanted = definition
    ? ` (expected: ${definition.type}${definition.range && definition.range.length < 200 ? ` ${definition.range}` : ''})`
    : ''
  return {
    key: entry.key,
    kind: 'invalid',
    reason,
    message: `${where(entry)}Invalid value ${shown(definition, entry)} for configuration ${entry.key}: ${reason}${wanted}`,
  }
}

/** `server.properties:12: `, or '' for an entry without a place. */
export function where({ file, line }: PropertyEntry): string {
  return file === undefined ? '' : line === undefined ? `${file}: ` : `${file}:${line}: `
}

function shown(definition: Definition | undefined, { value, written = value }: PropertyEntry): string {
  return definition?.type === 'password' ? '[hidden]' : written === '' ? "''" : written
}
