/** zkCli.sh: a shell for ZooKeeper, with commands from a terminal, a pipe or its arguments. */
import { appendFileSync, chmodSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { silentLogger } from '../../host/logger.ts'
import { nodeHost } from '../../host/node.ts'
import { exitWhenWritten } from '../tool/exit.ts'
import { endWithNpm } from '../tool/npm-shell.ts'
import { withDefaultStores } from '../tool/default-stores.ts'
import { toolFlags } from '../../program/jvm-variables.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'
import { usageLines } from './zk-cli/commands.ts'
import { complete } from './zk-cli/completion.ts'
import { Shell } from './zk-cli/shell.ts'

interface Options {
  server: string
  timeoutMs: number
  readOnly: boolean
  waitForConnection: boolean
  help: boolean
  /** Settings of TLS and logins, with ZooKeeper's or Kafka's names. */
  settings: { readonly path: string; readonly names: 'zookeeper' | 'kafka' } | undefined
  /** A single command, or none. */
  command: string[]
}

/** The options end where the command begins. Unknown ones are ignored, as by Apache's tool. Throws an error with a sentence. */
function parse(args: readonly string[]): Options {
  const options: Options = {
    server: 'localhost:2181',
    timeoutMs: 30_000,
    readOnly: false,
    waitForConnection: false,
    help: false,
    settings: undefined,
    command: [],
  }
  for (let index = 0; index < args.length; index++) {
    const word = args[index]
    const value = (): string => {
      if (index + 1 >= args.length) throw new Error(`Error: no argument found for option ${word}`)
      return args[++index]
    }
    if (word === '-server') options.server = value()
    else if (word === '-timeout') {
      const text = value()
      options.timeoutMs = Number(text)
      if (!/^\d+$/.test(text) || options.timeoutMs < 1 || options.timeoutMs > 0x7fff_ffff)
        throw new Error(`Error: -timeout takes milliseconds, and '${text}' is none`)
    } else if (word === '-r') options.readOnly = true
    else if (word === '-waitforconnection') options.waitForConnection = true
    else if (word === '-client-configuration') options.settings = { path: value(), names: 'zookeeper' }
    else if (word === '-zk-tls-config-file') options.settings = { path: value(), names: 'kafka' }
    else if (word === '--help' || word === '-help' || word === '-h') options.help = true
    else if (!word.startsWith('-')) {
      options.command = args.slice(index)
      break
    } else process.stderr.write(`Unknown option ${word} is passed over\n`)
  }
  return options
}

const out = (line: string): void => void process.stdout.write(`${line}\n`)
const err = (line: string): void => void process.stderr.write(`${line}\n`)
/** Apache's tool keeps its history in the same file. Commands with passwords are left out. */
const historyFile = join(homedir(), '.zkcli_history')
const historySizeMax = 500

async function main(args: readonly string[]): Promise<number> {
  const options = parse(args)
  if (options.help) {
    usageLines().forEach(out)
    return 0
  }
  // A reader such as `head` may close the pipe. The tool then stops without an error.
  process.stdout.on('error', () => process.exit(0))
  endWithNpm()
  const terminal = options.command.length === 0 && process.stdin.isTTY && process.stdout.isTTY
  let show = out
  const host = withDefaultStores(nodeHost({ logger: silentLogger }), toolFlags())
  const shell = new Shell(host, {
    connect: options.server,
    timeoutMs: options.timeoutMs,
    readOnly: options.readOnly,
    security: zooKeeperSecurity(host, options.settings),
    waitForConnection: options.waitForConnection,
    out: (line) => show(line),
    err,
  })
  out(`Connecting to ${options.server}`)
  shell.open()
  if (options.command.length > 0) {
    await shell.once(options.command)
    await shell.end()
    return shell.exitCode
  }
  out('Welcome to ZooKeeper!')
  out(`JLine support is ${terminal ? 'enabled' : 'disabled'}`)
  if (terminal) await interactive(shell, (shown) => (show = shown))
  else
    for await (const line of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
      await shell.line(line)
      if (shell.over) break
    }
  await shell.end()
  return shell.exitCode
}

async function interactive(shell: Shell, setOut: (show: (line: string) => void) => void): Promise<void> {
  const terminal = createInterface({
    input: process.stdin,
    output: process.stdout,
    history: readHistory(),
    historySize: historySizeMax,
    removeHistoryDuplicates: true,
    completer: (line: string, done: (error: Error | null, result: [string[], string]) => void) =>
      void complete(line, (path) => shell.childrenOf(path)).then(
        (found) => done(null, found),
        () => done(null, [[], line]),
      ),
  })
  let busy = false
  // An event is printed above the line that is being typed.
  setOut((line) => {
    if (busy) return out(line)
    process.stdout.write(`\r\u001b[K${line}\n`)
    terminal.setPrompt(shell.prompt)
    terminal.prompt(true)
  })
  const next = (): void => {
    terminal.setPrompt(shell.prompt)
    terminal.prompt()
  }
  next()
  terminal.on('SIGINT', () => terminal.close())
  for await (const line of terminal) {
    busy = true
    remember(line)
    await shell.line(line)
    busy = false
    if (shell.over) break
    next()
  }
  terminal.close()
  setOut(out)
  if (!shell.over) out('')
}
function readHistory(): string[] {
  try {
    return readFileSync(historyFile, 'utf8').split('\n').filter(Boolean).slice(-historySizeMax).reverse()
  } catch {
    return []
  }
}
function remember(line: string): void {
  if (line.trim() === '' || /^\s*["']?addauth\b/.test(line)) return
  try {
    appendFileSync(historyFile, `${line}\n`, { mode: 0o600 })
    chmodSync(historyFile, 0o600)
  } catch {
    // The shell works without a history if the home folder cannot be written to.
  }
}

main(process.argv.slice(2)).then(exitWhenWritten, (error: unknown) => {
  err(error instanceof Error ? error.message : String(error))
  exitWhenWritten(1)
})
