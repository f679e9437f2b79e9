/** Collects the outputs of a group and its offsets during a step, and remembers their appends until the outcome is known. */
import type { Time } from '../coordinator/machine.ts'
import type { Output, Persist } from './steps.ts'

interface Append extends Pick<Persist, 'purpose' | 'records' | 'producer'> {
  /** The records were appended at `baseOffset`, or could not be appended. */
  settled(errorCode: number, baseOffset: number, time: Time): void
  /** The outcome stays unknown, because the group is unloaded. */
  abandoned?(errorCode: number): void
}

export class GroupOutbox {
  readonly #inFlight = new Map<number, Append>()
  #tokens = 0
  #outputs: Output[] = []

  get isAppending(): boolean {
    return this.#inFlight.size > 0
  }
  emit(output: Output): void {
    this.#outputs.push(output)
  }
  note(event: string, facts: Readonly<Record<string, unknown>>): void {
    this.emit({ kind: 'noted', event, facts })
  }
  persist(append: Append): void {
    const { purpose, records, producer } = append
    const token = ++this.#tokens
    this.#inFlight.set(token, append)
    this.emit({ kind: 'persist', token, purpose, records, ...(producer && { producer }) })
  }
  takeOutputs(): Output[] {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }
  takeAppend(token: number): Append | undefined {
    const append = this.#inFlight.get(token)
    this.#inFlight.delete(token)
    return append
  }
  abandon(errorCode: number): void {
    for (const append of this.#inFlight.values()) append.abandoned?.(errorCode)
    this.#inFlight.clear()
  }
}
