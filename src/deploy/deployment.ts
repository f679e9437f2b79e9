/** The cluster that a file describes, on hosts that are connected: plans the steps and takes them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { UsageError } from '../program/usage-error.ts'
import { faultsOf, wayFaults } from './checks.ts'
import type { Cluster } from './cluster-file.ts'
import type { ClusterState } from './cluster-state.ts'
import { blockedWays, type Examined } from './hosts.ts'
import { brokerIdIn, membersOf } from './members.ts'
import { optionsScript } from './original-options.ts'
import type { Package } from './package-files.ts'
import { stepText, type HostState, type Step } from './plan.ts'
import type { Installation } from './removal.ts'
import {
  configFileOf,
  dataFoldersOf,
  optionsFileOf,
  portsOf,
  serviceFileOf,
  serviceNames,
  servicesOf,
  serviceTitles,
  zookeeperAddress,
  zookeeperConnect,
  type Original,
  type Member,
  type Service,
  type ServiceName,
} from './services.ts'
import { settingFaults } from './setting-faults.ts'
import { HostError } from './ssh-host.ts'

interface DeploymentOptions {
  readonly timeoutMs: number
  say(line: string): void
  /** A host that leaves the cluster. */
  readonly leaving?: string
  /** The settings that the hosts have stay, whatever the file says. */
  readonly keepSettings?: boolean
}
interface Expected {
  readonly hosts: readonly string[]
  /** The registrations of restarted brokers before their restart. */
  readonly before?: ReadonlyMap<number, string>
}
interface Missing {
  readonly text: string
  /** The host to look at. */
  readonly host: string | undefined
}

const pollMs = 500
/** A wait that takes longer than this says what it waits for. */
const quietMs = 10_000

export class Deployment {
  readonly cluster: Cluster
  /** The hosts that stay. */
  readonly members: readonly Member[]
  readonly #hosts: ReadonlyMap<string, Examined>
  readonly #options: DeploymentOptions

  constructor(cluster: Cluster, hosts: readonly Examined[], options: DeploymentOptions) {
    this.cluster = cluster
    this.#hosts = new Map(hosts.map((each) => [each.host.name, each]))
    this.#options = options
    // A host that does not answer keeps its place.
    this.members = membersOf(
      cluster.hosts
        .filter(({ name }) => name !== options.leaving)
        .map((host) => {
          const examined = this.#hosts.get(host.name)
          return { host: examined?.host ?? host, files: examined?.facts.files ?? {}, originals: examined?.originals ?? {} }
        }),
      cluster,
    )
  }

  get isLeavingAway(): boolean {
    return this.#options.leaving !== undefined && !this.#hosts.has(this.#options.leaving)
  }
  /** Whether a server of Apache runs on the host. */
  runsApache(name: string): boolean {
    return Object.values(this.#hosts.get(name)?.originals ?? {}).some(({ isRunning }) => isRunning)
  }
  get bootstrapServers(): string {
    return this.members.map((member) => `${member.host.name}:${this.#portsOf(member).kafka[0]}`).join(',')
  }
  #portsOf(member: Member): Readonly<Record<ServiceName, readonly number[]>> {
    return portsOf(this.cluster, member, this.members.filter(({ serverId }) => serverId !== undefined).length)
  }

  /** Everything that would keep the servers from working. */
  async faults(packageBytes: number): Promise<string[]> {
    const answering = this.members.filter(({ host }) => this.#hosts.has(host.name))
    const hosts = answering.map((member) => {
      const examined = this.#hosts.get(member.host.name)!
      const ports = this.#portsOf(member)
      const isUsed = (name: ServiceName): boolean => this.#present(examined).includes(name) || examined.originals[name] !== undefined
      return {
        member,
        examined,
        newPorts: serviceNames.filter((name) => !isUsed(name)).flatMap((name) => ports[name]),
        usedPorts: serviceNames.filter(isUsed).flatMap((name) => ports[name]),
      }
    })
    const found = faultsOf(
      hosts.map(({ member, examined: { host, ssh, originals, facts, askedAt, uncertainMs } }) => ({
        name: host.name,
        nodeVersion: ssh.nodeVersion,
        facts,
        askedAt,
        uncertainMs,
        ports: this.#portsOf(member),
        apache: serviceNames.filter((name) => originals[name] !== undefined),
        dataFolders: Object.values(dataFoldersOf(this.cluster, host)).flat(),
        programFolder: this.cluster.folders.program,
        user: this.cluster.user,
      })),
      packageBytes,
    )
    const wrongSettings = answering.flatMap((member) => settingFaults(this.#servicesOf(member, 'checked')))
    return [...new Set([...wrongSettings, ...this.#idleSettings(), ...found, ...wayFaults(await blockedWays(hosts))])]
  }

  /** Why servers of Apache cannot be replaced. */
  async replacementFaults(): Promise<string[]> {
    const faults = this.#aboutOriginals(({ obstacles }) => obstacles)
    if (faults.length > 0 || [...this.#hosts.values()].every(({ originals }) => !originals.kafka?.isRunning)) return faults
    // Without that, no step could be followed to its end.
    return Object.keys((await this.clusterState()).brokers).length > 0
      ? []
      : [
          `No broker can be seen in ZooKeeper at ${zookeeperConnect(this.cluster, this.members)}, without a login and without TLS. ` +
            'If the cluster is still starting, repeat the command. Otherwise replace the servers by hand',
        ]
  }
  #aboutOriginals(sentences: (original: Original) => readonly string[] | undefined): string[] {
    return [...this.#hosts.values()].flatMap(({ host, originals }) =>
      serviceNames.flatMap((name) =>
        ((originals[name] && sentences(originals[name])) ?? []).map((text) => `${host.name}: Apache ${serviceTitles[name]} ${text}`),
      ),
    )
  }
  /** Settings of the file for servers that keep the configuration of Apache. */
  #idleSettings(): string[] {
    return this.cluster.hosts.flatMap(({ name, broker }) => {
      const { kafka, zookeeper } = this.#hosts.get(name)?.originals ?? {}
      const keys = [
        ...(kafka ? Object.keys({ ...this.cluster.broker, ...broker }) : []),
        ...(zookeeper ? Object.keys(this.cluster.zookeeper) : []),
      ]
      const files = [kafka, zookeeper].flatMap((original) => (original ? [original.configFile] : []))
      return keys.length > 0
        ? [`${name} keeps the settings of ${files.join(' and ')}. Change ${keys.join(', ')} there, not in cluster.yml`]
        : []
    })
  }

  async states(release: string): Promise<HostState[]> {
    const state = await this.clusterState()
    const leaving = this.#options.leaving === undefined ? undefined : this.#hosts.get(this.#options.leaving)
    return [
      ...(leaving
        ? [{ name: leaving.host.name, hasRelease: true, services: [], present: this.#present(leaving), unwanted: this.#present(leaving) }]
        : []),
      ...this.members.map((member) => this.#stateOf(member, release, state)),
    ]
  }
  #stateOf(member: Member, release: string, { zookeepers, brokers, controller }: ClusterState): HostState {
    const examined = this.#hosts.get(member.host.name)!
    const { host, facts, originals } = examined
    const mode = zookeepers[zookeeperAddress(this.cluster, host)]
    // Without ZooKeeper nothing is known about the brokers.
    const isKnown = Object.values(zookeepers).some((each) => each !== null)
    const services = this.#servicesOf(member, release)
    return {
      name: host.name,
      hasRelease: facts.releases.includes(release),
      services: services.map((wanted) => ({
        wanted,
        files: facts.files,
        running: facts.running[wanted.name]?.fingerprint,
        serves: wanted.name === 'zookeeper' ? typeof mode === 'string' : !isKnown || brokers[member.brokerId] !== undefined,
        hasData: wanted.folders.some((folder) => facts.withData.includes(folder)),
        startsOnBoot: facts.enabled.includes(wanted.name),
        original: originalOf(originals[wanted.name]),
        leads: wanted.name === 'zookeeper' ? mode === 'leader' : controller === member.brokerId,
      })),
      present: this.#present(examined),
      unwanted: this.#present(examined).filter((name) => services.every((service) => service.name !== name)),
    }
  }
  /** The services that a host has. */
  #present({ facts: { manager, files, running } }: Examined): ServiceName[] {
    return serviceNames.filter((name) => running[name] !== undefined || (manager !== undefined && serviceFileOf(manager, name) in files))
  }
  /** A line for each host: its servers, their roles and their version. */
  async report(failures: ReadonlyMap<string, string>): Promise<string[]> {
    const { zookeepers, brokers, controller } = await this.clusterState()
    const rows = this.members.map((member): string[] => {
      const { name } = member.host
      const facts = this.#hosts.get(name)?.facts
      const mode = zookeepers[zookeeperAddress(this.cluster, member.host)]
      const failure = failures.get(name)
      return [
        name,
        member.serverId === undefined ? '' : `ZooKeeper ${mode ?? 'away'}`,
        brokers[member.brokerId] === undefined
          ? 'broker away'
          : `broker ${member.brokerId}${controller === member.brokerId ? ', controller' : ''}`,
        failure ?? (facts && releaseIn(Object.values(facts.files))) ?? (this.runsApache(name) ? 'Apache' : 'no Ottla'),
      ]
    })
    const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)))
    return rows.map((row) =>
      row
        .map((text, column) => text.padEnd(widths[column]))
        .join('  ')
        .trimEnd(),
    )
  }
  #servicesOf(member: Member, release: string): Service[] {
    const { facts, originals } = this.#hosts.get(member.host.name)!
    return servicesOf(this.cluster, member, this.members, {
      manager: facts.manager ?? 'systemd',
      nodeFolder: facts.nodeFolder,
      release: `${this.cluster.folders.program}/releases/${release}`,
      present: this.#options.keepSettings ? facts.files : {},
      originals,
    })
  }

  /** The state as a host with a ZooKeeper server sees it. */
  clusterState(): Promise<ClusterState> {
    return this.#witness().ssh.call('cluster', { connect: zookeeperConnect(this.cluster, this.members) })
  }
  #witness(): Examined {
    const answering = this.members.filter(({ host }) => this.#hosts.has(host.name))
    const { host } = answering.find(({ serverId }) => serverId !== undefined) ?? answering[0]
    return this.#hosts.get(host.name)!
  }

  async run(steps: readonly Step[], { release, files, pack }: Package): Promise<void> {
    const { say } = this.#options
    const copies = steps.filter((step) => step.kind === 'copy')
    if (copies.length > 0) {
      const packed = await pack()
      const folder = `${this.cluster.folders.program}/releases/${release}`
      await Promise.all(
        copies.map(async (step) => {
          say(stepText(step))
          await this.#hosts.get(step.host)!.ssh.call('unpack', { folder, files }, packed)
        }),
      )
    }
    await this.#tryServers(steps, release)
    const before = new Map<number, string>()
    for (const step of steps) {
      if (step.kind === 'copy') continue
      // A server may only stop while no other one is missing.
      if ('others' in step) await this.inSync(step.service, { hosts: step.others, before })
      say(stepText(step))
      if (step.kind === 'wait') await this.inSync(step.service, { hosts: step.hosts, before })
      else if (step.kind === 'drain') await this.#drain(step.host)
      else if (step.kind === 'retire') await this.#retire(step.host, step.service)
      else await this.#apply(step, release, before)
    }
  }
  /** Before any server stops, Ottla reads the files of Apache that it is about to start with, on their host and as their user. */
  async #tryServers(steps: readonly Step[], release: string): Promise<void> {
    const faults = await Promise.all(
      steps.map(async (step) => {
        if (step.kind !== 'replace' && (step.kind !== 'restart' || step.why === undefined)) return []
        const { ssh, originals } = this.#hosts.get(step.host)!
        const original = originals[step.service]
        if (original === undefined) return []
        const script = original.options ? optionsScript(original.options) : 'exec "$@"'
        try {
          await ssh.call('trial', { ...this.#changeOf(step.host, step.service, release), configFile: original.configFile, script })
          return []
        } catch (error) {
          if (!(error instanceof HostError)) throw error
          return [`- ${error.message} (${serviceTitles[step.service]}).\n`]
        }
      }),
    )
    if (faults.flat().length > 0) throw new UsageError(`Ottla would not start:\n${faults.flat().join('')}No server was stopped.`)
  }
  #changeOf(host: string, name: ServiceName, release: string) {
    const member = this.members.find((each) => each.host.name === host)!
    const { files, folders, user } = this.#servicesOf(member, release).find((service) => service.name === name)!
    const releases = `${this.cluster.folders.program}/releases`
    const ownFolders = [releases, ...Object.values(this.cluster.folders)]
    return { manager: this.#hosts.get(host)!.facts.manager!, name, files, folders, user, release: `${releases}/${release}`, ownFolders }
  }
  /** Points `current` to the release and removes the others. */
  async tidy(content: Package): Promise<void> {
    await Promise.all(
      this.members.map(({ host: { name } }) =>
        this.#hosts.get(name)!.ssh.call('tidy', { installation: this.#installation(name, content), release: content.release }),
      ),
    )
  }
  /** Removes Ottla but not the data, or also that. */
  async remove(names: readonly string[], content: Package, { withData }: { withData: boolean }): Promise<void> {
    await Promise.all(
      names.map(async (name) => {
        const left = await this.#hosts.get(name)!.ssh.call('remove', { installation: this.#installation(name, content), withData })
        for (const folder of left) this.#options.say(`${name}: ${folder} stays, with the files in it that are not Ottla's program`)
      }),
    )
  }
  #installation(name: string, { files }: Package): Installation {
    return {
      folders: this.cluster.folders,
      dataFolders: Object.values(dataFoldersOf(this.cluster, this.#hosts.get(name)!.host)).flat(),
      // A removal that is interrupted must not leave half a release with its package.json.
      packageNames: [...new Set(['package.json', 'package.json.new', ...files.map(({ path }) => path.split('/')[0])])],
    }
  }

  async #apply(
    step: Exclude<Step, { kind: 'copy' | 'drain' | 'retire' | 'wait' }>,
    release: string,
    before: Map<number, string>,
  ): Promise<void> {
    const { kind, host, service } = step
    const member = this.members.find((each) => each.host.name === host)!
    const { ssh, facts } = this.#hosts.get(host)!
    const manager = facts.manager!
    const { config } = this.cluster.folders
    if ('others' in step && service === 'kafka') {
      const { brokers, single } = await this.clusterState()
      before.set(member.brokerId, brokers[member.brokerId])
      const pausing = single[member.brokerId] ?? 0
      if (pausing > 0) this.#options.say(`  ${pausing} of its partitions have no other replica and pause meanwhile`)
    }
    if (kind === 'restore') {
      await this.#retire(host, service)
      if (service === 'kafka') await this.#unregistered(member.brokerId)
      return ssh.call('recall', { config, name: service })
    }
    if (kind !== 'restart' || step.why !== undefined) {
      if (kind === 'replace') await ssh.call('dismiss', { config, name: service })
      await ssh.call('configure', this.#changeOf(host, service, release))
    }
    if (kind !== 'write') await ssh.call('restart', { manager, name: service })
  }
  /**
   * A broker that stops without a connection to ZooKeeper stays registered until its session expires. Apache's broker exits if it finds
   * that registration, and not every host restarts it. After the timeout the restore goes on, and its next step reports any failure.
   */
  async #unregistered(brokerId: number): Promise<void> {
    const deadline = performance.now() + this.#options.timeoutMs
    while (performance.now() < deadline) {
      const { zookeepers, brokers } = await this.clusterState()
      if (brokers[brokerId] === undefined && Object.values(zookeepers).some((mode) => mode !== null)) return
      await sleep(pollMs)
    }
  }
  async #retire(name: string, service: ServiceName): Promise<void> {
    const { ssh, facts, originals } = this.#hosts.get(name)!
    // The configuration of Apache may have the same path as Ottla's own.
    const files = [(originals[service] ? optionsFileOf : configFileOf)(this.cluster, service)]
    await ssh.call('retire', { manager: facts.manager!, name: service, files })
  }

  async #drain(name: string): Promise<void> {
    const brokerId = brokerIdIn(this.#hosts.get(name)!.facts.files)
    if (brokerId !== undefined) await this.moveAway(brokerId)
  }
  /** Gives all replicas of a broker to the others. */
  async moveAway(brokerId: number): Promise<void> {
    const connect = zookeeperConnect(this.cluster, this.members)
    let saidAt = performance.now() + quietMs
    for (;;) {
      const left = await this.#witness().ssh.call('moveAway', { connect, brokerId })
      if (left === 0) return
      if (performance.now() > saidAt) {
        this.#options.say(`  ${left} replicas are left`)
        saidAt = performance.now() + quietMs
      }
      await sleep(pollMs)
    }
  }

  /** What the cluster lacks at the moment. Undefined if all is in sync. */
  async trouble(): Promise<string | undefined> {
    const state = await this.clusterState()
    return serviceNames.map((service) => this.#missing(service, state, { hosts: this.#names() })?.text).find((text) => text !== undefined)
  }
  /** What is worth knowing, and no fault. */
  notes(): string[] {
    const ofProcessors = [...this.#hosts.values()].flatMap(({ host, ssh, facts }) =>
      facts.processor !== process.arch && Number(/^v(\d+)/.exec(ssh.nodeVersion)?.[1]) < 24
        ? [`${host.name} has another processor than this machine (${facts.processor}). Without Node 24 there, it cannot read zstd`]
        : [],
    )
    return [...ofProcessors, ...this.#aboutOriginals(({ notes }) => notes)]
  }
  async hasAllBrokers(): Promise<boolean> {
    const { brokers } = await this.clusterState()
    return this.members.every(({ brokerId }) => brokers[brokerId] !== undefined)
  }
  #names(): string[] {
    return this.members.map(({ host }) => host.name)
  }
  /** Waits until the servers of these hosts are there, and their replicas in sync. */
  async inSync(service: ServiceName, expected: Expected = { hosts: this.#names() }): Promise<void> {
    const { say, timeoutMs } = this.#options
    const begin = performance.now()
    let saidAt = begin + quietMs
    // A broker that was quick to come back can still be in an ISR that the controller is about to shrink.
    let looksLeft = expected.before?.size ? 2 : 1
    for (;;) {
      const missing = this.#missing(service, await this.clusterState(), expected)
      if (missing === undefined && --looksLeft === 0) return
      const now = performance.now()
      if (missing !== undefined && now - begin > timeoutMs)
        throw new UsageError(`After ${timeoutMs / 1000} s, ${missing.text}.${await this.#logOf(service, missing.host)}`)
      if (missing !== undefined && now > saidAt) {
        say(`  ${missing.text}`)
        saidAt = now + quietMs
      }
      await sleep(pollMs)
    }
  }
  /** The first thing that a service lacks. */
  #missing(service: ServiceName, { zookeepers, brokers, lagging }: ClusterState, { hosts, before }: Expected): Missing | undefined {
    const members = this.members.filter(({ host }) => hosts.includes(host.name))
    if (service === 'zookeeper') {
      const away = members.find(
        (member) => member.serverId !== undefined && zookeepers[zookeeperAddress(this.cluster, member.host)] === null,
      )
      return away && { text: `${away.host.name}: ZooKeeper does not serve yet`, host: away.host.name }
    }
    const away = members.find(({ brokerId }) => brokers[brokerId] === undefined || brokers[brokerId] === before?.get(brokerId))
    if (away) return { text: `${away.host.name}: the broker has not registered yet`, host: away.host.name }
    const expected = members.map(({ brokerId }) => brokerId)
    const others = this.members.filter((member) => !members.includes(member)).map(({ brokerId }) => brokerId)
    // A host that leaves and does not answer may be missing, and brokers that the file does not name may not.
    const counts = (id: number): boolean => (this.isLeavingAway ? expected.includes(id) : !others.includes(id))
    const behind = lagging.filter(({ missing }) => missing.length === 0 || missing.some(counts))
    if (behind.length === 0) return undefined
    const [{ name, missing }] = behind
    return {
      text: `${behind.length === 1 ? 'one partition is' : `${behind.length} partitions are`} not in sync yet, such as ${name}${missing.length > 0 ? `, which lacks broker ${missing.join(', ')}` : ''}`,
      host: members.find(({ brokerId }) => missing.includes(brokerId))?.host.name,
    }
  }
  async #logOf(service: ServiceName, name: string | undefined): Promise<string> {
    if (name === undefined) return ''
    const { ssh, facts } = this.#hosts.get(name)!
    const log = await ssh.call('log', { manager: facts.manager!, name: service, logs: this.cluster.folders.logs })
    return ` The end of its log:\n${log}\nRepeat the command when it is mended; it goes on from here`
  }
}

const originalOf = (original: Original | undefined): HostState['services'][number]['original'] =>
  original && (original.isRunning ? 'running' : 'replaced')
function releaseIn(files: readonly string[]): string | undefined {
  const found = files.map((text) => /\/releases\/([^/\s]+)\//.exec(text)?.[1]).find((release) => release !== undefined)
  return found && `Ottla ${found}`
}
