/** One run of `ottla deploy`: connects to the hosts, checks them, and takes the steps of the command. */
import { writeFileSync } from 'node:fs'
import { UsageError } from '../program/usage-error.ts'
import { readUserText } from '../program/user-file.ts'
import { clusterOfNames, parseCluster, withHost, withoutHost, type Cluster } from './cluster-file.ts'
import { Deployment } from './deployment.ts'
import { connectHosts, type Examined } from './hosts.ts'
import { readPackage, type Package } from './package-files.ts'
import { ensembleFault, planExchange, planRemoval, planRestart, planSteps, stepText, type HostState, type Step } from './plan.ts'
import { serviceNames } from './services.ts'

export type Command = 'bring up' | 'status' | 'restart' | 'upgrade' | 'add' | 'remove' | 'replace' | 'restore' | 'uninstall'
export interface DeployRequest {
  readonly command: Command
  /** The host that comes or goes. */
  readonly name: string | undefined
  /** Either the cluster's file, or its hosts with commas between them. */
  readonly file: string | undefined
  readonly hosts: string | undefined
  readonly sshConfig: string | undefined
  readonly timeoutMs: number
  readonly isDryRun: boolean
  readonly deletesData: boolean
}

/** The cluster, and where it is written down. */
interface Source {
  readonly cluster: Cluster
  /** Called when a host has come or gone. */
  save(): void
}

export class DeployRun {
  readonly #request: DeployRequest
  readonly #command: Command
  readonly #name: string | undefined
  readonly #say: (line: string) => void

  constructor(request: DeployRequest, say: (line: string) => void) {
    this.#request = request
    this.#command = request.command
    this.#name = request.name
    this.#say = say
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    const { cluster, save } = this.#source()
    const { hosts, failures } = await connectHosts(cluster, {
      configFile: this.#request.sshConfig,
      willChange: this.#command !== 'status' && !this.#request.isDryRun,
    })
    try {
      if (this.#command === 'status') return await this.#status(cluster, hosts, failures)
      return await this.#change(cluster, hosts, failures, save)
    } finally {
      for (const { ssh } of hosts) ssh.close()
    }
  }

  #source(): Source {
    const names = this.#request.hosts
    const name = this.#name
    if (names !== undefined) {
      const others = names.split(',').filter((each) => each.trim() !== name)
      const after = this.#command === 'add' ? [...others, name] : others
      return {
        cluster: clusterOfNames(this.#command === 'add' ? after.join(',') : names),
        save: () => this.#say(`From now on, use --hosts ${after.join(',')}`),
      }
    }
    const file = this.#request.file!
    const text = readUserText(file)
    const isThere = parseCluster(text, file).hosts.some((host) => host.name === name)
    if (this.#command === 'remove' && !isThere) throw new UsageError(`${file} has no host ${name}`)
    const changed =
      this.#command === 'add' ? (isThere ? text : withHost(text, name!)) : this.#command === 'remove' ? withoutHost(text, name!) : text
    return {
      cluster: parseCluster(this.#command === 'remove' ? text : changed, file),
      save() {
        if (changed !== text) writeFileSync(file, changed)
      },
    }
  }

  async #status(cluster: Cluster, hosts: readonly Examined[], failures: ReadonlyMap<string, string>): Promise<number> {
    if (hosts.length === 0) throw new UsageError(listed([...failures.values()]))
    const deployment = new Deployment(cluster, hosts, this.#deploymentOptions())
    for (const line of await deployment.report(failures)) this.#say(line)
    const trouble = await deployment.trouble()
    this.#say(trouble === undefined ? '\nAll servers are there, and all replicas in sync.' : `\n${trouble}.`)
    if (hosts.some(({ host }) => deployment.runsApache(host.name)))
      this.#say('\nServers of Apache run here. `ottla deploy replace` puts Ottla into their place, on the same data.')
    else if (failures.size === 0) await this.#announce(deployment)
    return trouble === undefined && failures.size === 0 ? 0 : 1
  }
  async #announce(deployment: Deployment): Promise<void> {
    const steps = planSteps(await deployment.states(readPackage().release))
    if (steps.length > 0) this.#say(`\nA deployment would take these steps:\n${steps.map((step) => `  ${stepText(step)}`).join('\n')}`)
  }
  #deploymentOptions(): ConstructorParameters<typeof Deployment>[2] {
    return {
      timeoutMs: this.#request.timeoutMs,
      say: this.#say,
      ...(this.#command === 'remove' && { leaving: this.#name! }),
      keepSettings: this.#command === 'upgrade',
    }
  }

  async #change(cluster: Cluster, hosts: readonly Examined[], failures: ReadonlyMap<string, string>, save: () => void): Promise<number> {
    const mayBeAway = this.#command === 'remove' ? this.#name : undefined
    const faults = [...failures].filter(([name]) => name !== mayBeAway).map(([, why]) => why)
    if (hosts.every(({ host }) => host.name === mayBeAway)) throw new UsageError(listed(faults))
    const deployment = new Deployment(cluster, hosts, this.#deploymentOptions())
    const content = readPackage()
    // What is going to be removed need not be in order.
    if (this.#command !== 'uninstall') faults.push(...(await deployment.faults(content.size)))
    if (this.#command === 'replace') faults.push(...(await deployment.replacementFaults()))
    else if (this.#command !== 'restore')
      for (const { host } of hosts.filter(({ host }) => deployment.runsApache(host.name)))
        faults.push(`${host.name} runs servers of Apache. \`ottla deploy replace\` puts Ottla into their place, on the same data`)
    const states = faults.length === 0 ? await deployment.states(content.release) : []
    const unsafe = this.#command === 'uninstall' ? undefined : ensembleFault(states)
    if (unsafe !== undefined) faults.push(unsafe)
    if (this.#command === 'uninstall' && states.some(({ services }) => services.some(({ original }) => original === 'replaced')))
      faults.push('Some servers have the place of Apache. Give it back first: ottla deploy restore')
    if (faults.length > 0) throw new UsageError(listed(faults))
    const steps = this.#stepsFor(states)
    for (const note of deployment.notes()) this.#say(`Note: ${note}.`)
    if (this.#request.isDryRun) {
      for (const step of steps) this.#say(stepText(step))
      if (steps.length === 0) this.#say('Nothing is to be changed.')
      return 0
    }
    if (this.#command === 'add') save()
    if (deployment.isLeavingAway) this.#say(`${failures.get(mayBeAway!)}. It leaves without being stopped: do not let it start again`)
    // Its replicas are copied before other brokers restart, unless one of those has to start for that.
    const isEarly = deployment.isLeavingAway && (await deployment.hasAllBrokers())
    if (isEarly) await this.#replace(deployment, cluster)
    await deployment.run(steps, content)
    if (deployment.isLeavingAway && !isEarly) await this.#replace(deployment, cluster)
    if (this.#command === 'uninstall') return this.#uninstalled(deployment, hosts, content)
    if (steps.length > 0 && this.#command !== 'restart' && this.#command !== 'restore') await deployment.tidy(content)
    if (this.#command === 'remove') {
      await deployment.remove(
        hosts.flatMap(({ host }) => (host.name === this.#name ? [host.name] : [])),
        content,
        { withData: false },
      )
      save()
    }
    if (steps.length > 0) this.#say(`\nThe cluster is ready: ${deployment.bootstrapServers}`)
    else await this.#unchanged(deployment)
    return 0
  }
  #stepsFor(states: readonly HostState[]): Step[] {
    if (this.#command === 'uninstall') return planRemoval(states)
    if (this.#command === 'restart') return serviceNames.flatMap((service) => planRestart(states, service))
    if (this.#command === 'replace' || this.#command === 'restore') return planExchange(states, this.#command)
    return planSteps(states)
  }
  async #unchanged(deployment: Deployment): Promise<void> {
    const trouble = await deployment.trouble()
    if (trouble === undefined) return this.#say('Everything is as it should be. Nothing was changed.')
    this.#say(`Nothing is to be changed, but the cluster is not in sync yet. ${trouble}`)
    for (const service of serviceNames) await deployment.inSync(service)
    this.#say('It is now.')
  }
  async #uninstalled(deployment: Deployment, hosts: readonly Examined[], content: Package): Promise<number> {
    const withData = this.#request.deletesData
    await deployment.remove(
      hosts.map(({ host }) => host.name),
      content,
      { withData },
    )
    this.#say(withData ? 'Ottla and its data are gone from all hosts.' : 'Ottla is gone from all hosts. The data is still there.')
    return 0
  }

  /** Copies the replicas of a host that does not answer from those on the other hosts. */
  async #replace(deployment: Deployment, cluster: Cluster): Promise<void> {
    const written = cluster.hosts.find(({ name }) => name === this.#name)!.brokerId
    const { lagging, brokers } = await deployment.clusterState()
    const known = new Set(deployment.members.map(({ brokerId }) => brokerId))
    // Its session may not have expired yet.
    const others = [...Object.keys(brokers).map(Number), ...lagging.flatMap(({ missing }) => missing)].filter((id) => !known.has(id))
    const lost = [...new Set(others)]
    if (written === undefined && lost.length > 1)
      throw new UsageError(
        `Brokers ${lost.join(' and ')} are not in the file. Write broker.id of ${this.#name} into it, so that it is clear which one leaves`,
      )
    const brokerId = written ?? lost[0]
    if (brokerId === undefined) return
    this.#say(`${this.#name}: copy its partitions from the other brokers`)
    await deployment.moveAway(brokerId)
  }
}

const listed = (faults: readonly string[]): string => `${faults.map((fault) => `- ${fault}.`).join('\n')}\nNothing was changed.`
