/** Decides how to stop a server of Apache and nothing else. The unit of systemd that contains it may be that of cron or sshd. Pure. */

export interface ProcessFacts {
  readonly id: number
  readonly parent: number
  /** The name of its program's file, and the name that `ps` shows, which is that of a script. */
  readonly program: string
  readonly name: string
  /** Its control group under systemd, or empty. */
  readonly group: string
}
interface Owner {
  /** A unit that runs this server and nothing else. Without one, only the process is stopped. */
  readonly unit?: string
  /** Why the server cannot be stopped for good, and what to do. */
  readonly obstacle?: string
  readonly note?: string
}
/** Properties of `systemctl show`. */
export type UnitFacts = Readonly<Record<string, string | undefined>>
export const unitProperties = ['MainPID', 'Type', 'Transient', 'ExecStart', 'BoundBy', 'RequiredBy', 'WantedBy']

const supervisors = /^(?:supervisord|runsv|s6-supervise|supervise|supervise-daemo|circusd|PM2 .*|conmon|containerd-shim.*)$/
/** Programs that start a server or carry its output, and end with it. */
const attendants = /^(?:(?:ba|da|a|k|z)?sh|busybox|su|sudo|runuser|tee|logger|cat|sleep|tail|rotatelogs|systemd-cat)$/
const byHand = 'Stop Apache there and keep it from starting again, start it by hand with its own script, and repeat the command'

/** The innermost unit of the system's manager, if that is a service. */
export const serviceOf = ({ group }: ProcessFacts): string | undefined => /^(?:\/[^/]+\.slice)*\/([^/]+\.service)(?:\/|$)/.exec(group)?.[1]

/** `unit` describes the result of `serviceOf`. */
export function ownerOf(server: ProcessFacts, all: readonly ProcessFacts[], unit: UnitFacts): Owner {
  const byId = new Map(all.map((each) => [each.id, each]))
  const lineOf = (each: ProcessFacts | undefined): ProcessFacts[] => (each ? [each, ...lineOf(byId.get(each.parent))] : [])
  const line = lineOf(server)
  const supervisor = line.find(({ name }) => supervisors.test(name))
  if (supervisor) return { obstacle: `runs under ${supervisor.name} (process ${supervisor.id}), which would start it again. ${byHand}` }
  const service = serviceOf(server)
  if (service === undefined || unit['Transient'] === 'yes') return {}
  if (service.startsWith('user@')) {
    const own = /\/([^/]+\.service)$/.exec(server.group)?.[1]
    // A terminal of a desktop is a unit, too, but the server is not what it runs.
    const isItsJob = own !== undefined && line.slice(1).every((each) => each.group !== server.group || attendants.test(each.program))
    return isItsJob ? { obstacle: `runs as ${own} of a user's own systemd (${service}). ${byHand}` } : {}
  }
  const others = all.filter(
    (each) => serviceOf(each) === service && !line.includes(each) && !lineOf(each).includes(server) && !attendants.test(each.program),
  )
  // The unit ends with the server if that is its main process, or a shell that waits for it.
  const isMain = line.some(({ id, program }) => String(id) === unit['MainPID'] && (id === server.id || attendants.test(program)))
  // Of a unit that forks, systemd may have guessed the main process.
  const isMadeForIt =
    /kafka|zookeeper|zkServer|confluent/i.test(`${service} ${unit['ExecStart']}`) || (isMain && !/forking|oneshot/.test(unit['Type'] ?? ''))
  if (others.length > 0 && (isMadeForIt || isMain)) {
    const names = others.map(({ id, name }) => `${name} (process ${id})`).join(', ')
    return {
      obstacle: `shares ${service} with ${names}, which would stop with it. Give the server a unit of its own, and repeat the command`,
    }
  }
  if (!isMadeForIt)
    return { note: `runs inside of ${service}, which stays as it is. If that starts Apache on boot, remove the command there` }
  if (unit['BoundBy']) return { obstacle: `would take ${unit['BoundBy']} with it. Remove BindsTo=${service} there, and repeat the command` }
  const users = `${unit['RequiredBy']} ${unit['WantedBy']}`
    .split(' ')
    .filter((name) => /^(?!(?:confluent-)?kafka\.).*\.service$/.test(name))
  return {
    unit: service,
    ...(users.length > 0 && { note: `would be started again by ${users.join(', ')}. Remove ${service} from Requires= and Wants= there` }),
  }
}
