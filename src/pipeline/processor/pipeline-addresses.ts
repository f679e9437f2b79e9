/** The addresses by which pipelines send each other events: `pipeline { send_to => … }` and `pipeline { address => … }`. */
import type { Deliver } from './deliver.ts'

export class PipelineAddresses {
  readonly #receivers = new Map<string, Deliver>()
  readonly #waiting = new Map<string, ((deliver: Deliver) => void)[]>()

  /** Returns false if another pipeline has the address. */
  open(address: string, deliver: Deliver): boolean {
    if (this.#receivers.has(address)) return false
    this.#receivers.set(address, deliver)
    for (const found of this.#waiting.get(address) ?? []) found(deliver)
    this.#waiting.delete(address)
    return true
  }
  close(address: string): void {
    this.#receivers.delete(address)
  }
  has(address: string): boolean {
    return this.#receivers.has(address)
  }
  /** Resolves when a pipeline has the address. */
  async find(address: string): Promise<Deliver> {
    const known = this.#receivers.get(address)
    return known ?? new Promise((found) => this.#waiting.set(address, [...(this.#waiting.get(address) ?? []), found]))
  }
}
