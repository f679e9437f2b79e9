/** Child processes of the interop tests, with a time limit and their output. */
import { spawn, type ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'

export interface Outcome {
  /** Exit code, or -1 when a signal ended it. */
  code: number
  stdout: string
  stderr: string
}
export interface RunOptions {
  input?: string | Uint8Array
  env?: Record<string, string>
  cwd?: string
  /** The process and its children are killed after this time. */
  timeoutMs?: number
  /** Sends SIGINT as soon as the output matches. */
  endAt?: RegExp
}

/** Runs a program that needs a signal to end. Sends SIGINT as soon as the output matches. */
export function runUntil(printed: RegExp, command: string, args: readonly string[]): Promise<Outcome> {
  return run(command, args, { endAt: printed })
}

/** Runs a program to its end. Rejects only when it cannot be started or takes too long. */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const timeoutMs = options.timeoutMs ?? 300_000
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
    })
    const stdout: Buffer[] = []
    const stderr: Buffer[] = []
    let isTold = options.endAt === undefined
    child.stdout.on('data', (chunk: Buffer) => {
      stdout.push(chunk)
      if (isTold || !options.endAt!.test(Buffer.concat(stdout).toString())) return
      isTold = true
      child.kill('SIGINT')
    })
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk))
    // If the program stops reading, its exit code decides.
    child.stdin.on('error', () => {})
    child.stdin.end(options.input ?? '')
    let late = false
    const timer = setTimeout(() => {
      late = true
      killGroup(child.pid)
    }, timeoutMs)
    child.on('error', (cause) => {
      clearTimeout(timer)
      reject(new Error(`${command} could not be started`, { cause }))
    })
    child.on('close', (code) => {
      clearTimeout(timer)
      const outcome = { code: code ?? -1, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() }
      if (late) reject(new Error(`${described(command, args)} took longer than ${timeoutMs} ms\n${tail(outcome)}`))
      else resolve(outcome)
    })
  })
}

/** Ends programs, and resolves when they have written their last files. */
export async function endAll(programs: readonly ChildProcess[]): Promise<void> {
  await Promise.all(
    programs.map((program) => {
      if (program.pid === undefined || program.exitCode !== null || program.signalCode !== null) return undefined
      const ended = new Promise((done) => program.once('exit', done))
      program.kill('SIGTERM')
      return ended
    }),
  )
}

/** Runs a program and rejects if the exit code is not 0. */
export async function succeed(command: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const outcome = await run(command, args, options)
  if (outcome.code !== 0) throw new Error(`${described(command, args)} ended with ${outcome.code}\n${tail(outcome)}`)
  return outcome
}

/** Kills a process that has its own group, and all its children. */
export function killGroup(pid: number | undefined): void {
  if (pid === undefined) return
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // It has already ended.
  }
}

/**
 * Repeats `look` until it returns something other than undefined or false, and returns that. The time limit only has to be long enough for
 * the slowest machine. Errors of Kafka's clients that gave up are ignored, all others are thrown.
 */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  timeoutMs = 180_000,
): Promise<T> {
  const deadline = performance.now() + timeoutMs
  let gaveUp = ''
  for (;;) {
    try {
      const found = await look()
      if (found !== undefined && found !== false) return found
    } catch (error) {
      if (!(error instanceof Error) || !/^KafkaJS|^(Connection|RequestTimeout)Error$/.test(error.name)) throw error
      gaveUp = `; last ${error.name}: ${error.message}`
    }
    if (performance.now() > deadline) throw new Error(`waited ${timeoutMs} ms in vain for: ${what}${gaveUp}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

function described(command: string, args: readonly string[]): string {
  const whole = [command.split('/').at(-1), ...args.filter((arg) => !arg.includes('.jar'))].join(' ')
  return whole.length > 400 ? `${whole.slice(0, 400)}…` : whole
}

function tail({ stdout, stderr }: Outcome): string {
  return `stdout: …${stdout.slice(-2_000)}\nstderr: …${stderr.slice(-4_000)}`
}

/** The memory that a process has in use. Only on Linux. Pages of files do not count: the kernel may drop them, which could hide a leak. */
export function residentMiB(pid: number): number {
  return Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}
