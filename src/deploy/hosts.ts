/** Connects to the hosts of a cluster and examines them. */
import type { BlockedWay } from './checks.ts'
import type { Cluster, ClusterHost } from './cluster-file.ts'
import type { HostFacts } from './host-operations.ts'
import {
  configFileOf,
  dataFoldersOf,
  optionsFileOf,
  portsOf,
  serviceFileOf,
  serviceNames,
  withOriginals,
  type Originals,
} from './services.ts'
import { HostError, SshHost, type SshOptions } from './ssh-host.ts'

export interface Examined {
  readonly host: ClusterHost
  readonly ssh: SshHost
  readonly originals: Originals
  readonly facts: HostFacts
  /** This machine's time when the facts were taken, and how exact it is. */
  readonly askedAt: number
  readonly uncertainMs: number
}

/**
 * `failures` has a sentence for each host that cannot be used. The others are examined all the same, so that all faults are known at once.
 */
export async function connectHosts(
  cluster: Cluster,
  options: SshOptions & { readonly willChange: boolean },
): Promise<{ hosts: Examined[]; failures: ReadonlyMap<string, string> }> {
  const failures = new Map<string, string>()
  const unlessItFails = async <Result>(name: string, work: () => Promise<Result>): Promise<Result[]> => {
    try {
      return [await work()]
    } catch (error) {
      if (!(error instanceof HostError)) throw error
      failures.set(name, error.message)
      return []
    }
  }
  const connected = (
    await Promise.all(
      cluster.hosts.map((host) =>
        unlessItFails(host.name, async () => ({ host, ssh: await SshHost.connect(host.name, host.ssh, options) })),
      ),
    )
  ).flat()
  // Two deployments would restart two servers at a time. All take the hosts in the same order, so none waits for another in a circle.
  if (options.willChange)
    for (const { host, ssh } of connected.toSorted((one, other) => (one.host.name < other.host.name ? -1 : 1)))
      await unlessItFails(host.name, () => ssh.call('begin', undefined))
  const free = connected.filter(({ host }) => !failures.has(host.name))
  const hosts = await Promise.all(free.map(({ host, ssh }) => unlessItFails(host.name, () => examine(cluster, host, ssh))))
  return { hosts: hosts.flat(), failures }
}

/** Other names would need quotes in a service's files, and a name must not bring commands into them. */
const pathPattern = /^(?:\/[\w+-][\w.+-]*)+$/
const userPattern = /^[a-z_][a-z0-9_-]*$/
function checkOriginals(name: string, originals: Originals): void {
  for (const { configFile, user, text } of Object.values(originals)) {
    if (!pathPattern.test(configFile) || !userPattern.test(user))
      throw new HostError(
        `${name}: the user ${JSON.stringify(user)} runs a server of Apache with ${JSON.stringify(configFile)}. Ottla can take its place if both have letters, digits and . _ - / only`,
      )
    if (/^process\.roles\s*[=:]/m.test(text))
      throw new HostError(`${name} runs Kafka without ZooKeeper (process.roles in ${configFile}), which Ottla cannot replace`)
  }
}

async function examine(cluster: Cluster, written: ClusterHost, ssh: SshHost): Promise<Examined> {
  const { config } = cluster.folders
  const originals = await ssh.call('originals', { config })
  checkOriginals(written.name, originals)
  const host = withOriginals(written, originals)
  const folders = dataFoldersOf(cluster, host)
  const begin = performance.now()
  const askedAt = Date.now()
  const facts = await ssh.call('look', {
    program: cluster.folders.program,
    user: cluster.user,
    files: [
      `${folders.zookeeper[0]}/myid`,
      `${folders.kafka[0]}/meta.properties`,
      ...serviceNames.flatMap((service) => [
        configFileOf(cluster, service),
        optionsFileOf(cluster, service),
        serviceFileOf('systemd', service),
        serviceFileOf('init', service),
      ]),
    ],
    folders: [cluster.folders.program, ...Object.values(folders).flat()],
    // Whether it will run ZooKeeper is not decided yet.
    ports: Object.values(portsOf(cluster, { host, brokerId: 0, serverId: 1 }, 3)).flat(),
    names: cluster.hosts.map(({ name }) => name),
  })
  const uncertainMs = (performance.now() - begin) / 2
  return { host, ssh, originals, facts, askedAt: askedAt + uncertainMs, uncertainMs }
}

interface Doors {
  readonly examined: Examined
  /** Ports of servers that are still to be installed, and of those that are there. */
  readonly newPorts: readonly number[]
  readonly usedPorts: readonly number[]
}
/**
 * Each agent listens on the ports of servers to come, and the others connect to all. A port of a server that is there is left to it, also
 * while that one starts.
 */
export async function blockedWays(hosts: readonly Doors[]): Promise<BlockedWay[]> {
  const targets = hosts.map(({ examined: { host, ssh, facts }, newPorts, usedPorts }) => ({
    name: host.name,
    ssh,
    names: facts.names,
    ports: [
      ...newPorts.filter((port) => !(port in facts.busy)).map((port) => ({ port, answers: true })),
      ...usedPorts.filter((port) => port in facts.busy).map((port) => ({ port, answers: false })),
    ],
  }))
  await Promise.all(
    targets.map(({ name, ssh, ports }) =>
      ssh.call('listen', { name, ports: ports.flatMap(({ port, answers }) => (answers ? [port] : [])) }),
    ),
  )
  const ways = await Promise.all(
    targets.map(async (from) => {
      const addresses = targets
        .filter((to) => to !== from && (from.names[to.name] ?? []).length > 0)
        .flatMap(({ name, ports }) => ports.map((port) => ({ host: name, ...port })))
      const answers = await from.ssh.call('reach', { addresses })
      return answers.flatMap((why, index) =>
        why === null ? [] : [{ from: from.name, to: addresses[index].host, port: addresses[index].port, why }],
      )
    }),
  )
  await Promise.all(targets.map(({ ssh }) => ssh.call('hush', undefined)))
  return ways.flat()
}
