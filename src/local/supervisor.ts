/**
 * Keeps server processes running: each has its own log, is restarted after an unexpected end, and is stopped in order.
 *
 * Each child has its own session, so that Ctrl-C in the terminal reaches only the supervisor, which knows the order. A pipe connects the
 * child to the supervisor. When the supervisor ends for any reason, the child stops by itself (`daemonChild` in daemon.ts).
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { supervisedMarker } from '../program/daemon.ts'

interface Supervised {
  name: string
  /** The script that Node runs, and its arguments. */
  script: string
  args: readonly string[]
  /** The server's own log. Other output of the process, such as a crash, goes to `<log>.out`. */
  logFile: string
  env?: Readonly<Record<string, string>>
}
interface SupervisorOptions {
  /** Restarts a server that has ended, with a growing delay. */
  restart: boolean
  /** Prints a line to the terminal. */
  say(line: string): void
  /** Called when all servers have ended and none will be restarted. */
  onAllEnded(): void
}

const backoffMsMin = 250
const backoffMsMax = 10_000
/** After this time, a new failure is not related to the last one, and the delay starts again. */
const settledMs = 30_000
/** After this time, a server is killed. Acknowledged data is in its logs, and the next start recovers it. */
const stopMsMax = 60_000

class SupervisedServer {
  readonly what: Supervised
  readonly #options: SupervisorOptions
  readonly #onEnd: () => void
  #child: ChildProcess | undefined
  #ended: Promise<void> = Promise.resolve()
  #failures = 0
  #retry: NodeJS.Timeout | undefined
  #isStopping = false
  /** The server has served before, so its configuration is not the reason for the end. */
  #hasServed = false

  constructor(what: Supervised, options: SupervisorOptions, onEnd: () => void) {
    this.what = what
    this.#options = options
    this.#onEnd = onEnd
  }

  get processId(): number | undefined {
    return this.#child?.pid
  }
  /** Whether the server runs or will be restarted. */
  get isAlive(): boolean {
    return this.#child !== undefined || this.#retry !== undefined
  }

  /** Resolves when the server serves. Rejects with the end of its output if it ends before. */
  start(): Promise<void> {
    const { script, args, logFile, env } = this.what
    mkdirSync(dirname(logFile), { recursive: true })
    const outFile = `${logFile}.out`
    const out = openSync(outFile, 'w', 0o644)
    const child = spawn(process.execPath, [...process.execArgv, script, ...args], {
      detached: true,
      stdio: ['ignore', out, out, 'ipc'],
      env: { ...process.env, ...env, [supervisedMarker]: logFile },
    })
    closeSync(out)
    this.#child = child
    const startedAt = performance.now()
    return new Promise((ready, failed) => {
      child.once('message', () => {
        this.#hasServed = true
        ready()
      })
      this.#ended = new Promise((ended) => {
        const end = (how: string): void => {
          if (this.#child !== child) return
          this.#child = undefined
          failed(new Error(`${this.what.name} ended (${how}): ${lastWords(outFile) || `its log is ${logFile}`}`))
          this.#hasEnded(child.pid, how, performance.now() - startedAt >= settledMs)
          ended()
        }
        child.once('error', (error) => end(error.message))
        child.once('exit', (code, signal) => end(signal ?? `code ${code}`))
      })
    })
  }

  #hasEnded(processId: number | undefined, how: string, wasSettled: boolean): void {
    if (this.#isStopping || !this.#hasServed) return
    const { restart, say } = this.#options
    const what = `${this.what.name} (process ${processId}) ended with ${how}; its log is ${this.what.logFile}.`
    if (!restart) {
      say(`${what} It is not started again (--no-restart)`)
      return this.#onEnd()
    }
    this.#failures = wasSettled ? 0 : this.#failures
    const waitMs = Math.min(backoffMsMin * 2 ** this.#failures++, backoffMsMax)
    say(`${what} Started again in ${waitMs / 1000} s`)
    this.#retry = setTimeout(() => {
      this.#retry = undefined
      this.start().then(
        () => say(`${this.what.name} runs again as process ${this.processId}`),
        () => {}, // The end of the server was already reported, together with the next attempt.
      )
    }, waitMs)
  }

  /** Sends SIGTERM and waits. Sends SIGKILL if that takes too long. */
  async stop(): Promise<void> {
    this.#isStopping = true
    clearTimeout(this.#retry)
    this.#retry = undefined
    const child = this.#child
    if (!child) return
    child.kill('SIGTERM')
    child.kill('SIGCONT') // A process that was suspended with SIGSTOP does not receive SIGTERM.
    const force = setTimeout(() => {
      this.#options.say(`${this.what.name} (process ${child.pid}) has not stopped in ${stopMsMax / 1000} s and is ended by force`)
      child.kill('SIGKILL')
    }, stopMsMax)
    await this.#ended
    clearTimeout(force)
  }
  kill(): void {
    this.#isStopping = true
    clearTimeout(this.#retry)
    this.#child?.kill('SIGKILL')
  }
}

export class Supervisor {
  readonly servers: readonly SupervisedServer[]
  constructor(wanted: readonly Supervised[], options: SupervisorOptions) {
    this.servers = wanted.map(
      (what) =>
        new SupervisedServer(what, options, () => {
          if (this.servers.every(({ isAlive }) => !isAlive)) options.onAllEnded()
        }),
    )
  }
  find(name: string): SupervisedServer | undefined {
    return this.servers.find(({ what }) => what.name === name)
  }
  /** Resolves when all servers serve. If one ends before, stops all and rejects with the end of its output. */
  async start(): Promise<void> {
    let settled = false
    const starting = this.servers.map((server) => server.start())
    for (const one of starting) one.catch(() => {})
    try {
      await Promise.all(starting)
      settled = true
    } finally {
      if (!settled) {
        await Promise.all(this.servers.map((server) => server.stop()))
      }
    }
  }
  /** Stops these servers one after the other, and then all others together. */
  async stop(order: readonly string[]): Promise<void> {
    for (const name of order) await this.find(name)?.stop()
    await Promise.all(this.servers.map((server) => server.stop()))
  }
  kill(): void {
    for (const server of this.servers) server.kill()
  }
}

function lastWords(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim().split('\n').slice(-10).join('\n')
  } catch {
    return ''
  }
}
