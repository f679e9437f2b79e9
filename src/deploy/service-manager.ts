/** The services of this host, as systemd or its init scripts know them. Runs inside of the agent, as root. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { serviceFileOf, serviceNames, stampName, type ServiceManager, type ServiceName } from './services.ts'

const run = promisify(execFile)
const stopMsMax = 180_000
const bootMsMax = 30_000

interface RunningService {
  readonly processId: number
  readonly fingerprint: string
}
export type RunningServices = Partial<Readonly<Record<ServiceName, RunningService>>>

export function managerHere(): ServiceManager | undefined {
  if (existsSync('/run/systemd/system')) return 'systemd'
  const canEnable = ['update-rc.d', 'chkconfig'].some((name) => ['/usr/sbin', '/sbin'].some((folder) => existsSync(join(folder, name))))
  return canEnable && existsSync('/etc/init.d') ? 'init' : undefined
}

/** A host that boots, or whose server has just ended, is not done yet: systemd is about to start servers that have no process. */
export async function runningServices(manager: ServiceManager | undefined): Promise<RunningServices> {
  for (const deadline = performance.now() + bootMsMax; ; await sleep(100)) {
    const running = serviceProcesses()
    const missing = serviceNames.filter((name) => running[name] === undefined)
    const areStarting = manager === 'systemd' ? await Promise.all(missing.map(willStart)) : []
    if (!areStarting.includes(true) || performance.now() > deadline) return running
  }
}
async function willStart(name: ServiceName): Promise<boolean> {
  const { stdout } = await run('systemctl', ['show', '--property=ActiveState,Job', `ottla-${name}.service`])
  return /^(?:ActiveState=(?:activating|active)|Job=[1-9]\d*)$/m.test(stdout)
}
/** A server tells by its environment with which files it was started, however that happened. */
function serviceProcesses(): RunningServices {
  const running: Partial<Record<ServiceName, RunningService>> = {}
  for (const id of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    let environment: string
    try {
      environment = readFileSync(`/proc/${id}/environ`, 'latin1')
    } catch {
      continue // The process has ended.
    }
    const found = new RegExp(`(?:^|\\0)${stampName}=(zookeeper|kafka):([0-9a-f]+)`).exec(environment)
    if (found) running[found[1] as ServiceName] ??= { processId: Number(id), fingerprint: found[2] }
  }
  return running
}

export async function enabledServices(manager: ServiceManager): Promise<ServiceName[]> {
  if (manager === 'init')
    return serviceNames.filter((name) => existsSync(serviceFileOf(manager, name)) && runLevels().some((folder) => isLinked(folder, name)))
  const states = await Promise.all(
    serviceNames.map(async (name) =>
      (await run('systemctl', ['is-enabled', `ottla-${name}.service`]).catch(() => ({ stdout: '' }))).stdout.trim(),
    ),
  )
  return serviceNames.filter((_, index) => states[index] === 'enabled')
}
const runLevels = (): string[] =>
  ['/etc/rc2.d', '/etc/rc3.d', '/etc/rc5.d', '/etc/rc.d/rc3.d', '/etc/rc.d/rc5.d'].filter((folder) => existsSync(folder))
const isLinked = (folder: string, name: ServiceName): boolean =>
  readdirSync(folder).some((file) => /^S\d\d/.test(file) && file.slice(3) === `ottla-${name}`)

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'
export async function enableScript(name: string): Promise<void> {
  const isDone = await runFirst(['update-rc.d', name, 'defaults'], ['chkconfig', '--add', name])
  if (!isDone) throw new Error(`neither update-rc.d nor chkconfig is there to start ${name} on boot`)
}
/** The links to a script that is gone. */
export async function disableScript(name: string): Promise<void> {
  await runFirst(['update-rc.d', name, 'remove'], ['chkconfig', '--del', name])
}
/** Runs the first of these commands that this host has. */
export async function runFirst(...commands: readonly (readonly [string, ...string[]])[]): Promise<boolean> {
  for (const [command, ...args] of commands)
    try {
      await run(command, args)
      return true
    } catch (error) {
      if (!isMissing(error)) throw error
    }
  return false
}
export async function control(manager: ServiceManager, name: ServiceName, verb: 'restart' | 'stop'): Promise<void> {
  if (manager === 'systemd') await run('systemctl', [verb, `ottla-${name}.service`], { timeout: stopMsMax })
  else await run(serviceFileOf(manager, name), [verb], { timeout: stopMsMax })
}
