/** The user that runs a server, and what that user can reach. Runs inside of the agent, as root. */
import { execFile } from 'node:child_process'
import { chmodSync, existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { quoted } from '../program/typed-command.ts'
import { runFirst } from './service-manager.ts'

const run = promisify(execFile)

interface User {
  readonly userId: number
  readonly groupId: number
}
export async function userOf(name: string): Promise<User | undefined> {
  try {
    const [userId, groupId] = await Promise.all(['-u', '-g'].map(async (option) => Number((await run('id', [option, name])).stdout)))
    return { userId, groupId }
  } catch {
    return undefined
  }
}
export async function makeUser(name: string): Promise<User> {
  await runFirst(
    ['useradd', '--system', '--user-group', '--no-create-home', '--home-dir', '/', '--shell', '/usr/sbin/nologin', name],
    ['adduser', '-S', '-D', '-H', '-s', '/sbin/nologin', name],
  )
  const made = await userOf(name)
  if (made === undefined) throw new Error(`the user ${name} could not be made`)
  return made
}

/** Runs a script with all groups of the user, and returns its output. It may hold passwords, so it is not on the command line. */
export async function runAs(user: string, script: string): Promise<string> {
  const running = run('su', ['-s', '/bin/sh', '-c', 'exec /bin/sh -s', user], { cwd: '/' })
  running.child.stdin!.on('error', () => {}).end(script)
  return (await running).stdout
}

/**
 * Makes sure that the user can enter these folders, as far as they exist. A closed one among `own` is opened: Ottla 0.1.0 has made them
 * with the umask of root. Throws for any other.
 */
export async function openWay(user: string, folders: readonly string[], own: readonly string[]): Promise<void> {
  const wayTo = (folder: string): string[] => (folder === '/' ? [] : [...wayTo(dirname(folder)), folder])
  const way = [...new Set(folders.flatMap(wayTo))].filter((folder) => existsSync(folder))
  const script = `for folder in ${way.map(quoted).join(' ')}; do [ -x "$folder" ] || { echo "$folder"; break; }; done`
  for (let opened = ''; ;) {
    const closed = (await runAs(user, script)).trim().split('\n').at(-1)!
    if (!way.includes(closed)) return
    if (!own.includes(closed) || closed === opened)
      throw new Error(`the user ${user} may not enter ${closed}. Allow it (chmod o+x ${closed}), or name other folders in cluster.yml`)
    chmodSync(closed, statSync(closed).mode | 0o001)
    opened = closed
  }
}
