/** `ottla deploy` brings Kafka and ZooKeeper onto several machines over ssh, and keeps them as `cluster.yml` says. */
import { writeFileSync } from 'node:fs'
import { OptionError, Options, helpText } from '../tool/options.ts'
import { refuseCommandLine, type Tool, type ToolIo } from '../tool/tool.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readUserText } from '../../program/user-file.ts'
import { clusterOfNames, parseCluster, withHost, withoutHost, type Cluster } from '../../deploy/cluster-file.ts'
import { deployCommands, deployOptions } from './deploy-options.ts'
import { Deployment } from '../../deploy/deployment.ts'
import { connectHosts, type Examined } from '../../deploy/hosts.ts'
import { readPackage, type Package } from '../../deploy/package-files.ts'
import { ensembleFault, planExchange, planRemoval, planRestart, planSteps, stepText, type HostState, type Step } from '../../deploy/plan.ts'
import { serviceNames } from '../../deploy/services.ts'

type Command = 'bring up' | 'status' | 'restart' | 'upgrade' | 'add' | 'remove' | 'replace' | 'restore' | 'uninstall'

export const deploy: Tool = async (argv, io) => {
  try {
    const options = new Options(deployOptions, argv)
    if (options.has('help')) {
      const width = Math.max(...Object.keys(deployCommands).map((name) => name.length))
      const commands = Object.entries(deployCommands).map(([name, about]) => `  ${name.padEnd(width)}  ${about}`)
      io.out(`Usage: ottla deploy [COMMAND] [FILE.yml] [OPTION]…\n\nWithout a command, the hosts become as the file says.\n`)
      io.out(`${commands.join('\n')}\n\n${helpText(deployOptions)}`)
      return 0
    }
    return await new Run(options, io).run()
  } catch (error) {
    return refuseCommandLine(error, deployOptions, io)
  }
}

/** The cluster, and where it is written down. */
interface Source {
  readonly cluster: Cluster
  /** Called when a host has come or gone. */
  save(): void
}

class Run {
  readonly #options: Options
  readonly #command: Command
  /** The host that comes or goes. */
  readonly #name: string | undefined
  readonly #file: string | undefined
  readonly #say: (line: string) => void

  constructor(options: Options, io: ToolIo) {
    this.#options = options
    this.#say = (line) => void io.out(`${line}\n`)
    const [first, ...rest] = options.words
    const known = Object.keys(deployCommands).map((name) => name.split(' ')[0])
    this.#command = known.includes(first) ? (first as Command) : 'bring up'
    const words = this.#command === 'bring up' ? options.words : rest
    const needsHost = this.#command === 'add' || this.#command === 'remove'
    this.#name = needsHost ? words[0] : undefined
    if (needsHost && this.#name === undefined) throw new OptionError(`Name the host: ottla deploy ${this.#command} HOST cluster.yml`)
    const [file, ...others] = words.slice(needsHost ? 1 : 0)
    if (others.length > 0) throw new OptionError(`${others[0]} is one word too many`)
    this.#file = file
    if (options.has('hosts') && file !== undefined) throw new OptionError(`Name the hosts in ${file} or with --hosts, not both`)
    if (options.has('delete-data') && this.#command !== 'uninstall') throw new OptionError('--delete-data belongs to uninstall')
    if (!options.has('hosts') && file === undefined)
      throw new OptionError('Name a file such as cluster.yml, or the hosts with --hosts kafka1,kafka2,kafka3')
  }

  async run(): Promise<number> {
    const { cluster, save } = this.#source()
    const { hosts, failures } = await connectHosts(cluster, {
      configFile: this.#options.value('ssh-config'),
      willChange: this.#command !== 'status' && !this.#options.has('dry-run'),
    })
    try {
      if (this.#command === 'status') return await this.#status(cluster, hosts, failures)
      return await this.#change(cluster, hosts, failures, save)
    } finally {
      for (const { ssh } of hosts) ssh.close()
    }
  }

  #source(): Source {
    const names = this.#options.value('hosts')
    const name = this.#name
    if (names !== undefined) {
      const others = names.split(',').filter((each) => each.trim() !== name)
      const after = this.#command === 'add' ? [...others, name] : others
      return {
        cluster: clusterOfNames(this.#command === 'add' ? after.join(',') : names),
        save: () => this.#say(`From now on, use --hosts ${after.join(',')}`),
      }
    }
    const file = this.#file!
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
      timeoutMs: this.#options.number('timeout')! * 1_000,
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
    if (this.#options.has('dry-run')) {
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
    const withData = this.#options.has('delete-data')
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
