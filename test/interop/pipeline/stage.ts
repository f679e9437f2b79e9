/** A program of the log pipeline that is killed and started again. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

export class Stage {
  readonly name: string
  readonly #command: string
  readonly #options: readonly string[]
  readonly #log: string
  #child: ChildProcess | undefined

  /** Its output goes to a file in `folder`. */
  constructor(command: string, options: readonly string[], folder: string) {
    this.name = basename(command)
    this.#command = command
    this.#options = options
    this.#log = join(folder, `${this.name}.txt`)
  }
  start(): void {
    const out = openSync(this.#log, 'a')
    this.#child = spawn(this.#command, this.#options, { stdio: ['ignore', out, out] })
    closeSync(out)
  }
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.#child || this.hasEnded) return
    const ended = once(this.#child, 'exit')
    this.#child.kill(signal)
    await ended
  }
  get pid(): number {
    return this.#child!.pid!
  }
  get hasEnded(): boolean {
    return this.#child !== undefined && (this.#child.exitCode !== null || this.#child.signalCode !== null)
  }
  get output(): string {
    return existsSync(this.#log) ? readFileSync(this.#log, 'utf8') : ''
  }
}
