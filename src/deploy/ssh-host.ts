/** A host at the other end of the user's own `ssh`, with the agent that works there. */
import { spawn, type ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { linePrefix, type AgentRequest, type AgentResponse } from './agent-protocol.ts'
import type { HostOperations } from './host-operations.ts'
import { packagePath } from '../program/package.ts'

/** Node 18.15, the first with `statfs`, can run the agent, which then tells the rest about the host. */
function runsAgent(version: string): boolean {
  const [major, minor] = version.replace('v', '').split('.').map(Number)
  return major >= 20 || (major === 18 && minor >= 15)
}
/** Longer than any operation on a host: the stop of a server may take minutes. */
const callMsMax = 600_000

/**
 * What the host's shell runs. The text is the same for every host and has no value in it. It tells about Node and the rights, and starts
 * Node as root, with the program that reads the agent from standard input.
 */
const greeting = [
  'PATH=$PATH:/usr/local/bin:/opt/node/bin:/usr/sbin:/sbin; export PATH',
  'node=$(command -v node || command -v nodejs)',
  'if [ -z "$node" ]; then echo "ottla-agent {\\"node\\":null}"; exit 0; fi',
  'root=true; sudo=; failure=',
  'if [ "$(id -u)" -ne 0 ]; then if sudo -n true 2>/dev/null; then sudo="sudo -n"; else root=false; fi; fi',
  'version=$("$node" --version) && $sudo "$node" -e 0 </dev/null || failure=$?',
  'if [ -n "$failure" ]; then echo "$node ends with code $failure" >&2; echo "ottla-agent {\\"node\\":false}"; exit 0; fi',
  'echo "ottla-agent {\\"node\\":\\"$version\\",\\"root\\":$root}"',
  'exec $sudo "$node" -e "$1"',
].join('\n')
const loader = [
  'var f=require("fs")',
  'function r(n){var b=Buffer.alloc(n),o=0,k;while(o<n){k=f.readSync(0,b,o,n-o,null);if(k===0)process.exit(0);o+=k}return b}',
  'import("data:text/javascript;base64,"+r(Number(r(8).toString())).toString("base64"))',
].join(';')
/** Both texts are without single quotes, so every login shell reads them as they are. */
export const remoteCommand = `exec sh -c '${greeting.replaceAll('\n', '; ')}' sh '${loader}'`

interface Greeting {
  /** Its version. Null if there is none, false if it cannot start. */
  readonly node: string | null | false
  readonly root?: boolean
}
export interface SshOptions {
  /** Another file than ~/.ssh/config. */
  readonly configFile: string | undefined
}

/** The host cannot be used. The message says why and what to do. */
export class HostError extends Error {}

interface Waiting {
  resolve(response: AgentResponse): void
  reject(error: Error): void
}

export class SshHost {
  readonly name: string
  readonly nodeVersion: string
  readonly #child: ChildProcess
  readonly #answers: Waiting[]
  #turn: Promise<unknown> = Promise.resolve()

  private constructor(name: string, nodeVersion: string, child: ChildProcess, answers: Waiting[]) {
    this.name = name
    this.nodeVersion = nodeVersion
    this.#child = child
    this.#answers = answers
  }

  /** Rejects with a HostError if ssh, Node or the rights are missing. */
  static async connect(name: string, destination: string, { configFile }: SshOptions): Promise<SshHost> {
    const child = spawn(
      'ssh',
      [
        '-T',
        ...(configFile === undefined ? [] : ['-F', configFile]),
        ...['BatchMode=yes', 'ConnectTimeout=10', 'ServerAliveInterval=5', 'ServerAliveCountMax=3'].flatMap((option) => ['-o', option]),
        '--',
        destination,
        remoteCommand,
      ],
      { stdio: ['pipe', 'pipe', 'pipe'] },
    )
    const answers: Waiting[] = []
    const lines: string[] = []
    let complaint = ''
    let greet: (line: string | undefined) => void
    const greeted = new Promise<string | undefined>((done) => (greet = done))
    let rest = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const parts = (rest + text).split('\n')
      rest = parts.pop()!
      for (const line of parts) {
        const at = line.indexOf(linePrefix)
        if (at < 0) continue
        const json = line.slice(at + linePrefix.length)
        if (lines.length === 0) greet(json)
        else answers.shift()?.resolve(JSON.parse(json) as AgentResponse)
        lines.push('')
      }
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => (complaint = `${complaint}${text}`.slice(-2_000)))
    child.stdin.on('error', () => {}) // The end of the process tells the reason.
    const end = (why: string): void => {
      greet(undefined)
      for (const { reject } of answers.splice(0)) reject(broken(name, why))
    }
    child.on('error', (error) => {
      complaint ||= error.message
      end(error.message)
    })
    child.on('close', () => end(complaint.trim().split('\n').at(-1) || 'ssh has ended'))
    const closed = new Promise((done) => child.on('close', done))

    const line = await greeted
    if (line === undefined) throw new HostError(`${name}: ${whyRefused(complaint, destination)}`)
    const { node, root } = JSON.parse(line) as Greeting
    const refuse = (why: string): never => {
      child.kill()
      throw new HostError(`${name} ${why}`)
    }
    if (node === null) return refuse('has no Node. Install version 20.19 or newer; the rest of the host is checked then')
    if (node === false) {
      // The reason comes on standard error, which may arrive later.
      child.stdin.end()
      await closed
      return refuse(whyNodeFails(complaint))
    }
    if (!runsAgent(node)) return refuse(`has Node ${node}. Install version 20.19 or newer; the rest of the host is checked then`)
    if (!root) return refuse('does not let this user become root. Connect as root, or allow `sudo` without a password for this user')
    const agent = readFileSync(packagePath('dist/start/agent.js'))
    child.stdin.write(String(agent.length).padStart(8, '0'))
    child.stdin.write(agent)
    return new SshHost(name, node, child, answers)
  }

  /** Runs an operation on the host. Rejects with a HostError if it fails or the connection breaks. */
  call<Name extends keyof HostOperations>(
    operation: Name,
    input: Parameters<HostOperations[Name]>[0],
    payload: Buffer = Buffer.alloc(0),
  ): ReturnType<HostOperations[Name]> {
    const answered = this.#turn.then(async () => {
      const response = await new Promise<AgentResponse>((resolve, reject) => {
        if (this.#child.exitCode !== null || this.#child.signalCode !== null) return reject(broken(this.name, 'ssh has ended'))
        const timer = setTimeout(() => {
          reject(new HostError(`${this.name}: ${operation} has not ended in ${callMsMax / 60_000} minutes`))
          this.#child.kill()
        }, callMsMax)
        const settled =
          <Value>(then: (value: Value) => void) =>
          (value: Value): void => {
            clearTimeout(timer)
            then(value)
          }
        this.#answers.push({ resolve: settled(resolve), reject: settled(reject) })
        this.#child.stdin!.write(`${JSON.stringify({ operation, input, size: payload.length } satisfies AgentRequest)}\n`)
        if (payload.length > 0) this.#child.stdin!.write(payload)
      })
      if ('error' in response) throw new HostError(`${this.name}: ${response.error}`)
      return response.output
    })
    this.#turn = answered.catch(() => {})
    return answered as ReturnType<HostOperations[Name]>
  }

  close(): void {
    this.#child.stdin!.end()
  }
}

const broken = (name: string, why: string): HostError =>
  new HostError(`${name}: the connection broke (${why}). Repeat the command: it goes on from here`)
function whyNodeFails(complaint: string): string {
  const lines = complaint.trim().split(/\r?\n/)
  const library = lines.find((line) => /GLIBC|CXXABI/.test(line))
  return library === undefined
    ? `has a Node that cannot start (${lines.slice(-2).join('; ')}). Install version 20.19 or newer, in a build for this system`
    : `has a Node that cannot start, because the system's glibc or libstdc++ is too old for it (${library}). ` +
        'Install version 20.19 or newer, in a build for these libraries, or update the system'
}
function whyRefused(complaint: string, destination: string): string {
  const last = complaint.trim().split('\n').at(-1) ?? ''
  const words = last === '' ? 'ssh ended without a word' : last
  if (/Host key verification failed/.test(complaint))
    return `ssh does not know this host yet. Connect once by hand, and compare its key: ssh ${destination}`
  if (/Permission denied/.test(complaint)) return `ssh may not log in (${words}). Add your key there: ssh-copy-id ${destination}`
  if (/ENOENT/.test(complaint)) return 'there is no program `ssh` here. Install OpenSSH'
  return `ssh cannot connect: ${words}. Try it by hand: ssh ${destination}`
}
