/** Runs a command-line tool: its input and output, and its end with one sentence on standard error and an exit code. */
import { realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { silentLogger } from '../../host/logger.ts'
import { nodeHost } from '../../host/node.ts'
import type { Host } from '../../host/host.ts'
import { withDefaultStores } from './default-stores.ts'
import { toolFlags } from '../../program/jvm-variables.ts'
import { exitWhenWritten } from './exit.ts'
import { endWithNpm } from './npm-shell.ts'
import { helpText, OptionError, type OptionSpec } from './options.ts'
import { UsageError } from '../../program/usage-error.ts'
import { packageVersion } from '../../program/package.ts'

export interface ToolIo {
  readonly host: Host
  /** Standard input in chunks. */
  readonly input: AsyncIterable<Uint8Array>
  /** Standard input is a terminal, so the tool may show prompts. */
  readonly interactive: boolean
  /** Writes to standard output. Returns false when its reader has gone. */
  out(data: string | Uint8Array): boolean
  /** Writes a line to standard error. */
  err(line: string): void
  /** Calls `then` at the first SIGINT or SIGTERM, with the exit code for it. A second signal ends the process at once. */
  onStop(then: (exitCode: number) => void): void
}
/** Returns the exit code. A thrown error is printed to standard error, and the exit code is 1. */
export type Tool = (argv: readonly string[], io: ToolIo) => Promise<number>

/** The text of `--version`: the release of Apache's tools that this one behaves like, and Ottla's own version. */
export const versionText = (): string => `3.9.1 (Ottla ${packageVersion()})`

/**
 * Prints the help, without arguments or with `--help`, or the version, and returns the exit code. Returns undefined for any other command
 * line. Like Apache's tools, it writes the help to standard error, with exit code 1.
 */
export function helpOrVersion(argv: readonly string[], about: string, specs: readonly OptionSpec[], io: ToolIo): number | undefined {
  const named = (name: string): boolean => argv.includes(`--${name}`) || argv.includes(`-${name}`)
  if (argv.length === 0 || named('help')) {
    io.err(`${about}\n${helpText(specs).trimEnd()}`)
    return 1
  }
  if (!named('version')) return undefined
  io.out(`${versionText()}\n`)
  return 0
}
/** Prints what is wrong with a command line, and the help if the error asks for it. Returns the exit code. */
export function refuseCommandLine(error: unknown, specs: readonly OptionSpec[], io: ToolIo): number {
  if (!(error instanceof OptionError || error instanceof UsageError)) throw error
  io.err(error instanceof OptionError && error.showsUsage ? `${error.message}\n${helpText(specs).trimEnd()}` : error.message)
  return 1
}

/** Runs the tool if its module is the program that was started. */
export function runAsProgram(moduleUrl: string, tool: Tool): void {
  const started = process.argv[1]
  if (started && realpathSync(started) === fileURLToPath(moduleUrl)) runTool(tool, process.argv.slice(2))
}
/** Runs the tool and ends the process with its exit code. */
export function runTool(tool: Tool, argv: readonly string[]): void {
  const io = processIo()
  // The host's timers and a lost connection do not keep a process alive. This timer does, until the tool has ended.
  setInterval(() => {}, 0x7fff_ffff)
  tool(argv, io).then(exitWhenWritten, (error: unknown) => {
    io.err(error instanceof Error ? error.message : String(error))
    exitWhenWritten(1)
  })
}
function processIo(): ToolIo {
  let readable = true
  // A reader such as `head` may close the pipe. The tool then stops without an error.
  process.stdout.on('error', () => (readable = false))
  const stops: ((exitCode: number) => void)[] = []
  let signals = 0
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      const exitCode = signal === 'SIGINT' ? 130 : 143
      if (signals++ > 0 || stops.length === 0) process.exit(exitCode)
      for (const stop of stops) stop(exitCode)
    })
  endWithNpm()
  return {
    host: withDefaultStores(nodeHost({ logger: silentLogger }), toolFlags()),
    input: process.stdin as AsyncIterable<Uint8Array>,
    interactive: process.stdin.isTTY === true,
    out(data) {
      if (readable) process.stdout.write(data)
      return readable
    },
    err: (line) => void process.stderr.write(`${line}\n`),
    onStop: (then) => void stops.push(then),
  }
}
