/** Finds processes of this user by their command line, as Apache's stop scripts do. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'

export interface FoundProcess {
  id: number
  arguments: string[]
  /** The working directory, on systems that provide it. */
  folder: string | undefined
}

/** Whether this is the path of a script of Ottla. A server of version 0.1.0, whose scripts were in `cli` itself, may still be running. */
export const isScript = (path: string, name: string): boolean =>
  /\/cli\/(?:[a-z]+\/)?([^/]+)$/.exec(path.replaceAll('\\', '/'))?.[1] === name

/** Processes of this user in which Node runs a script of Ottla with that file name. */
export function processesRunning(script: string): FoundProcess[] {
  return ownProcesses().filter(({ id, arguments: [program, ...rest] }) => {
    if (id === process.pid || program === undefined || !/(^|\/)node[^/]*$/.test(program)) return false
    const first = rest.find((argument) => !argument.startsWith('-'))
    return first !== undefined && isScript(first, script)
  })
}

/** The command line of a process, or an empty list if the process has ended. */
export function argumentsOf(processId: number): string[] {
  try {
    return wordsOf(processId)
  } catch {
    return existsSync('/proc/self') ? [] : (listedProcesses().find(({ id }) => id === processId)?.arguments ?? [])
  }
}
/** The parent of a process, or undefined if the process has ended. */
export function parentOf(processId: number): number | undefined {
  try {
    // The name in brackets before the state may have spaces and brackets of its own.
    const status = existsSync('/proc/self')
      ? readFileSync(`/proc/${processId}/stat`, 'latin1').split(') ').at(-1)!.split(' ')[1]
      : execFileSync('ps', ['-o', 'ppid=', '-p', String(processId)], { encoding: 'utf8' })
    return Number(status)
  } catch {
    return undefined
  }
}
export function isRunning(processId: number): boolean {
  try {
    return process.kill(processId, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
function wordsOf(processId: number | string): string[] {
  const words = readFileSync(`/proc/${processId}/cmdline`, 'utf8').split('\0')
  words.pop()
  return words
}

function ownProcesses(): FoundProcess[] {
  const user = process.getuid?.()
  let names: string[]
  try {
    names = readdirSync('/proc').filter((name) => /^[0-9]+$/.test(name))
  } catch {
    return listedProcesses()
  }
  return names.flatMap((name) => {
    try {
      if (user !== undefined && statSync(`/proc/${name}`).uid !== user) return []
      return [{ id: Number(name), arguments: wordsOf(name), folder: `/proc/${name}/cwd` }]
    } catch {
      return [] // The process has ended in the meantime.
    }
  })
}

/** For systems without /proc. `ps` does not distinguish a space in an argument from one between two arguments. */
function listedProcesses(): FoundProcess[] {
  const user = process.getuid?.()
  const lines = execFileSync('ps', user === undefined ? ['-axo', 'pid=,args='] : ['-U', String(user), '-o', 'pid=,args='], {
    encoding: 'utf8',
  }).split('\n')
  return lines.flatMap((line) => {
    const match = /^\s*([0-9]+)\s+(.*)$/.exec(line)
    return match ? [{ id: Number(match[1]), arguments: match[2].split(' '), folder: undefined }] : []
  })
}
