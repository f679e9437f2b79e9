/**
 * Servers of Apache Kafka and ZooKeeper on a host. Ottla's can take their place on the same configuration and data, and give it back. A
 * file remembers how each was started.
 */
import { execFile, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { argumentsOf } from '../program/processes.ts'
import { jvmFlagsOf, mainClasses, optionsOf, withOverrides, type JavaProcess, type OriginalOptions } from './original-options.ts'
import { ownerOf, serviceOf, unitProperties, type ProcessFacts, type UnitFacts } from './original-owner.ts'
import { serviceNames, type Original, type Originals, type ServiceName } from './services.ts'

const run = promisify(execFile)

/** How to start a server again. */
interface Start extends JavaProcess {
  /** The unit of systemd that runs it. */
  readonly unit: string | undefined
  /** Init scripts that start it on boot. */
  readonly scripts: readonly string[]
  readonly program: string
  readonly userId: number
  readonly groupId: number
}
/** A file without a version is of Ottla 0.1.0, and has no `flags`. */
interface Remembered extends Pick<Original, 'configFile' | 'user'> {
  readonly version?: 2
  readonly start: Start
  readonly flags?: readonly string[]
}
interface Running {
  readonly processId: number
  readonly remembered: Remembered
  readonly obstacles: readonly string[]
  readonly notes: readonly string[]
}

const scriptPattern: Readonly<Record<ServiceName, RegExp>> = { zookeeper: /^(?:confluent-)?zookeeper$/, kafka: /^(?:confluent-)?kafka$/ }
const memoryFile = (folder: string, name: ServiceName): string => join(folder, `${name}.original.json`)
const stopMsMax = 180_000
/** Most supervisors start a server again within this time. */
const returnMs = 1_500
/** The time that a unit has to start Apache. */
const oldUnitMs = 10_000

/** The servers of Apache that run here, and those that Ottla has replaced. */
export async function findOriginals(folder: string): Promise<Originals> {
  const found: Partial<Record<ServiceName, Original>> = {}
  for (const name of serviceNames) {
    const running = await runningOriginal(name)
    const remembered = running?.remembered ?? remember(folder, name)
    if (!remembered) continue
    const { configFile, user, start, flags } = remembered
    const text = readFileSync(running ? `/proc/${running.processId}/root${configFile}` : configFile, 'utf8')
    // A server that 0.1.0 has replaced runs without the options since then. With them it might change to another folder of data.
    const options = flags && optionsOf(name, start, flags, text)
    const forgotten = flags
      ? undefined
      : optionsOf(
          name,
          start,
          jvmFlagsOf(name, start, () => ''),
          text,
        )
    found[name] = {
      configFile,
      user,
      text: withOverrides(text, options?.overrides ?? []),
      isRunning: running !== undefined,
      options,
      obstacles: running?.obstacles,
      notes: running?.notes ?? (forgotten && hasAny(forgotten) ? [forgottenNote] : []),
    }
  }
  return found
}
const hasAny = ({ overrides, variables }: OriginalOptions): boolean => overrides.length + Object.keys(variables).length > 0
const forgottenNote =
  'had JVM flags or --override, which an earlier `ottla deploy replace` left out. Write them into its configuration, or restore and replace it again'
function remember(folder: string, name: ServiceName): Remembered | undefined {
  const file = memoryFile(folder, name)
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Remembered) : undefined
}

async function runningOriginal(name: ServiceName): Promise<Running | undefined> {
  const all = processes()
  const named = all.filter(({ id }) => argumentsOf(id).slice(1, -1).includes(mainClasses[name]))
  // sudo and the like have the command line of their child.
  const servers = named.filter(({ id }) => named.every(({ parent }) => parent !== id))
  for (const server of servers)
    try {
      return await describe(name, server, { all, count: servers.length })
    } catch (error) {
      if (argumentsOf(server.id).length > 0) throw error // Otherwise the process has ended.
    }
  return undefined
}
async function describe(name: ServiceName, server: ProcessFacts, { all, count }: { all: ProcessFacts[]; count: number }): Promise<Running> {
  const proc = `/proc/${server.id}`
  const args = argumentsOf(server.id).slice(1)
  const folder = withoutDeleted(readlinkSync(`${proc}/cwd`))
  const configFile = resolve(folder, args[args.indexOf(mainClasses[name]) + 1])
  const { uid: userId, gid: groupId } = statSync(proc)
  const { unit, obstacle, note } = ownerOf(server, all, await unitFacts(serviceOf(server)))
  const start: Start = {
    unit,
    scripts: scriptsFor(name),
    program: withoutDeleted(readlinkSync(`${proc}/exe`)),
    args,
    folder,
    umask: /^Umask:\s*(\d+)/m.exec(readFileSync(`${proc}/status`, 'latin1'))?.[1],
    environment: environmentOf(server.id),
    userId,
    groupId,
  }
  const flags = jvmFlagsOf(name, start, (path) => readFileSync(`${proc}/root${resolve(folder, path)}`, 'utf8'))
  const [its, ours] = [`${proc}/root${configFile}`, configFile].map((path) => (existsSync(path) ? statSync(path) : undefined))
  const agents = flags.filter((flag) => flag.startsWith('-javaagent:')).map((flag) => basename(flag.split('=')[0]))
  return {
    processId: server.id,
    remembered: { version: 2, configFile, user: await userName(userId), start, flags },
    obstacles: [
      ...(obstacle === undefined ? [] : [obstacle]),
      ...(its?.ino === ours?.ino && its?.dev === ours?.dev
        ? []
        : [`runs in a container, with its own ${configFile}. Change the image there`]),
      ...(count > 1 ? [`runs ${count} times, and \`ottla deploy\` keeps one on each host. Replace them by hand`] : []),
    ],
    notes: [
      ...(note === undefined ? [] : [note]),
      ...(agents.length > 0
        ? [`has the Java agent ${agents.join(', ')}, which does not run in Ottla. Ottla has a port for metrics of its own`]
        : []),
    ],
  }
}
const userName = async (id: number): Promise<string> => (await run('id', ['-un', String(id)])).stdout.trim()
/** An update of Java replaces the file of a running program. */
const withoutDeleted = (path: string): string => path.replace(/ \(deleted\)$/, '')

function processes(): ProcessFacts[] {
  const hasSystemd = existsSync('/run/systemd/system')
  return readdirSync('/proc')
    .filter((each) => /^\d+$/.test(each))
    .flatMap((id) => {
      try {
        const [, name, parent] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${id}/stat`, 'utf8'))!
        const program = basename(withoutDeleted(readlinkSync(`/proc/${id}/exe`)))
        const groups = hasSystemd ? readFileSync(`/proc/${id}/cgroup`, 'utf8') : ''
        const group = (/^\d+:name=systemd:(.*)/m.exec(groups) ?? /^0::(.*)/m.exec(groups))?.[1] ?? ''
        return [{ id: Number(id), parent: Number(parent), name, program, group }]
      } catch {
        return [] // The process has ended, or is a thread of the kernel.
      }
    })
}
async function unitFacts(unit: string | undefined): Promise<UnitFacts> {
  if (unit === undefined) return {}
  const { stdout } = await run('systemctl', ['show', `--property=${unitProperties.join(',')}`, unit])
  return Object.fromEntries([...stdout.matchAll(/^(\w+)=(.*)$/gm)].map(([, key, value]) => [key, value]))
}
const environmentOf = (id: number): Record<string, string> =>
  Object.fromEntries(
    readFileSync(`/proc/${id}/environ`, 'utf8')
      .split('\0')
      .flatMap((entry) => {
        const at = entry.indexOf('=')
        return at > 0 ? [[entry.slice(0, at), entry.slice(at + 1)]] : []
      }),
  )
const scriptsFor = (name: ServiceName): string[] =>
  existsSync('/etc/rc2.d')
    ? readdirSync('/etc/rc2.d').flatMap((link) => (/^S\d\d/.test(link) && scriptPattern[name].test(link.slice(3)) ? [link.slice(3)] : []))
    : []

/** Stops the server of Apache and keeps it from starting on boot. Does nothing if it has been replaced. */
export async function dismissOriginal(folder: string, name: ServiceName): Promise<void> {
  const found = await runningOriginal(name)
  if (found === undefined) {
    if (remember(folder, name)) return
    throw new Error('the server of Apache has ended before its turn. Start it again, and repeat the command')
  }
  const { processId, remembered, obstacles } = found
  if (obstacles.length > 0) throw new Error(`the server of Apache ${obstacles[0]}`)
  // Written first: an interrupted replacement must know the way back.
  mkdirSync(folder, { recursive: true, mode: 0o755 })
  writeFileSync(memoryFile(folder, name), JSON.stringify(remembered, undefined, 2), { mode: 0o600 })
  const { unit, scripts } = remembered.start
  if (unit !== undefined) {
    await run('systemctl', ['disable', unit])
    // Otherwise systemd would also stop the units that require this one, as the broker's often requires ZooKeeper's.
    await run('systemctl', ['stop', '--job-mode=ignore-requirements', unit], { timeout: stopMsMax })
  }
  for (const script of scripts) await run('update-rc.d', [script, 'disable'])
  // A process that has ended has no arguments, also while its parent has not collected it.
  const isRunning = (): boolean => argumentsOf(processId).length > 0
  if (isRunning()) process.kill(processId, 'SIGTERM')
  for (const deadline = performance.now() + stopMsMax; isRunning(); await sleep(100))
    if (performance.now() > deadline) throw new Error(`process ${processId} of Apache has not stopped in ${stopMsMax / 1000} s`)
  if (unit !== undefined) return
  await sleep(returnMs)
  const again = await runningOriginal(name)
  if (again === undefined) return
  await recallOriginal(folder, name)
  throw new Error(`another program has started Apache again, as process ${again.processId}. Turn that off, and repeat the command`)
}
/** Starts the server of Apache again, as it was started before. */
export async function recallOriginal(folder: string, name: ServiceName): Promise<void> {
  const remembered = remember(folder, name)
  if (remembered === undefined) return
  const { unit, scripts, program, args, folder: cwd, environment: env, userId: uid, groupId: gid } = remembered.start
  if ((await runningOriginal(name)) === undefined) {
    // Ottla 0.1.0 has also stopped units that only contained the server. They come back, but need not start it.
    const isOwn = remembered.version !== undefined || /kafka|zookeeper|zk/i.test(unit ?? '')
    if (unit !== undefined) await run('systemctl', ['start', unit])
    if (unit !== undefined && !isOwn) await sleep(oldUnitMs)
    if (unit === undefined || (!isOwn && (await runningOriginal(name)) === undefined))
      spawn(program, args, { cwd, env, uid, gid, detached: true, stdio: 'ignore' }).unref()
  }
  if (unit !== undefined) await run('systemctl', ['enable', unit])
  for (const script of scripts) await run('update-rc.d', [script, 'enable'])
  rmSync(memoryFile(folder, name))
}
