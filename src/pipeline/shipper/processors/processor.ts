/** The interface of a processor, which changes events between input and output. */
import type { Fields, ShippedEvent } from '../event.ts'
import { copyOf, putAt } from '../event.ts'
import type { Section } from '../settings.ts'

/** After `failed`, the event continues. Only the rest of a `then` or `else` branch is skipped. */
export type Outcome = 'kept' | 'failed' | 'dropped'
export type Processor = (event: ShippedEvent) => Outcome

export interface ProcessorContext {
  readonly hostName: string
  /** The fields that `add_host_metadata` adds. */
  readonly hostFacts: Fields
  readonly nowMs: () => number
  /** The zone's offset from UTC at a local time, in ms. */
  readonly offsetOf: (zone: string, localMs: number) => number
  readonly warn: (event: string, facts: Readonly<Record<string, unknown>>) => void
}
export type ProcessorFactory = (settings: Section, context: ProcessorContext) => Processor

export const always =
  (change: (event: ShippedEvent) => void): Processor =>
  (event) => {
    change(event)
    return 'kept'
  }

/** Applies several changes together or, if one fails, none. */
export class Mishap extends Error {}
export function together(
  settings: Section,
  prefix: string,
  change: (event: ShippedEvent, carryOn: (step: () => void) => void) => void,
): Processor {
  const failsWhole = settings.boolean('fail_on_error', true)
  return (event) => {
    const before = failsWhole ? (copyOf(event.fields) as Fields) : undefined
    const metadata = event.metadata && (copyOf(event.metadata) as Fields)
    try {
      change(event, (step) => {
        if (failsWhole) return step()
        try {
          step()
        } catch (error) {
          if (!(error instanceof Mishap)) throw error
        }
      })
      return 'kept'
    } catch (error) {
      if (!(error instanceof Mishap)) throw error
      if (before) event.fields = before
      event.metadata = metadata
      putAt(event.fields, 'error.message', prefix + error.message)
      return 'failed'
    }
  }
}
export const missing = (field: string): Mishap => new Mishap(`could not fetch value for key: ${field}, Error: key not found`)
