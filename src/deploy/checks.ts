/** Finds everything that would keep a deployment from working, before anything is changed. Pure. */
import { isLoopback } from '../host/addresses.ts'
import type { HostFacts } from './host-operations.ts'
import type { ServiceName } from './services.ts'

export interface CheckedHost {
  readonly name: string
  readonly nodeVersion: string
  readonly facts: HostFacts
  /** This machine's time when the facts were taken. */
  readonly askedAt: number
  /** Half of the time that the answer took. */
  readonly uncertainMs: number
  readonly ports: Readonly<Record<ServiceName, readonly number[]>>
  /** Services that are or were Apache's. They have their own ports and users. */
  readonly apache: readonly ServiceName[]
  /** Folders of the servers' data. */
  readonly dataFolders: readonly string[]
  readonly programFolder: string
  readonly user: string
}
/** A way from one host to a port of another that does not work. */
export interface BlockedWay {
  readonly from: string
  readonly to: string
  readonly port: number
  readonly why: string
}

const nodeMin = [20, 19] as const
const clockMsMax = 5_000
const dataBytesMin = 1024 ** 3
const mib = (bytes: number): string => `${Math.floor(bytes / 1024 ** 2)} MiB`

/** A sentence for each fault, with what to do. */
export function faultsOf(hosts: readonly CheckedHost[], packageBytes: number): string[] {
  return [
    ...hosts.flatMap((host) => [...machineFaults(host, packageBytes), ...portFaults(host), ...nameFaults(host, hosts)]),
    ...clockFaults(hosts),
  ]
}

function machineFaults(
  { name, nodeVersion, facts, dataFolders, programFolder, user, apache }: CheckedHost,
  packageBytes: number,
): string[] {
  const faults: string[] = []
  const [major, minor] = nodeVersion.replace('v', '').split('.').map(Number)
  if (major < nodeMin[0] || (major === nodeMin[0] && minor < nodeMin[1]))
    faults.push(`${name} has Node ${nodeVersion}. Install version ${nodeMin.join('.')} or newer`)
  if (!facts.isNodePublic)
    faults.push(
      `${name} has Node in ${facts.nodeFolder}, where only some users may run it. Install it for all users, such as into /usr/local`,
    )
  if (facts.manager === undefined)
    faults.push(`${name} has neither systemd nor init scripts with update-rc.d or chkconfig, so servers cannot start on boot`)
  for (const folder of dataFolders.filter((each) => `${each}/`.startsWith(`${programFolder}/current/`)))
    faults.push(`${name}: ${folder} would be another folder after each upgrade. Keep the data outside of ${programFolder}/current`)
  for (const [folder, bytesMin] of [
    [programFolder, 3 * packageBytes] as const,
    ...dataFolders.map((each) => [each, dataBytesMin] as const),
  ]) {
    const { freeBytes, owner } = facts.folders[folder]
    if (freeBytes < bytesMin)
      faults.push(
        `${name} has ${mib(freeBytes)} free for ${folder}, and needs ${mib(bytesMin)}. Free some space, or name another folder in cluster.yml`,
      )
    if (apache.length === 0 && folder !== programFolder && owner !== undefined && owner !== facts.userId)
      faults.push(
        `${name}: ${folder} belongs to another user than ${user}. Write \`user:\` with its owner into cluster.yml, or name another folder`,
      )
  }
  return faults
}

function portFaults({ name, facts, ports, apache }: CheckedHost): string[] {
  return (['zookeeper', 'kafka'] as const).flatMap((service) =>
    ports[service]
      .filter((port) => port in facts.busy && facts.running[service] === undefined && !apache.includes(service))
      .map((port) => {
        const { processId, command } = facts.busy[port]
        const holder = processId === undefined ? command : `process ${processId} (${command})`
        return `${name}: port ${port} is in use by ${holder}. Stop it, or choose another port in cluster.yml`
      }),
  )
}

function nameFaults({ name, facts }: CheckedHost, hosts: readonly CheckedHost[]): string[] {
  return hosts.flatMap((other) => {
    const addresses = facts.names[other.name] ?? []
    if (addresses.length === 0) return [`${name} cannot resolve the name ${other.name}. Add it to the DNS, or to /etc/hosts on ${name}`]
    // Clients and other hosts would be sent to themselves.
    if (hosts.length > 1 && addresses.every(isLoopback))
      return [
        `${name} resolves ${other.name} to ${addresses[0]}, which is ${name} itself. Write an address of the network into /etc/hosts on ${name}`,
      ]
    return []
  })
}

function clockFaults(hosts: readonly CheckedHost[]): string[] {
  const offsets = hosts
    .map(({ name, facts, askedAt, uncertainMs }) => ({ name, ms: facts.now - askedAt, uncertainMs }))
    .sort((a, b) => a.ms - b.ms)
  const [first, last] = [offsets[0], offsets.at(-1)!]
  const apart = last.ms - first.ms - first.uncertainMs - last.uncertainMs
  return apart > clockMsMax
    ? [
        `The clocks of ${first.name} and ${last.name} are ${Math.round(apart / 1000)} s apart. Run a time service such as chrony on all hosts; retention and leases go by the clock`,
      ]
    : []
}

/** One sentence for each pair of hosts, with all of its ports. */
export function wayFaults(ways: readonly BlockedWay[]): string[] {
  const pairs = new Map<string, BlockedWay[]>()
  for (const way of ways) pairs.set(`${way.from}>${way.to}`, [...(pairs.get(`${way.from}>${way.to}`) ?? []), way])
  return [...pairs.values()].map(([first, ...others]) => {
    const ports = [first, ...others].map(({ port }) => port).join(', ')
    return `${first.from} cannot reach ${first.to} on port ${ports} (${first.why}). Open ${others.length > 0 ? 'them' : 'it'} in the firewall between the two`
  })
}
