/** Clusters of Apache's and Ottla's brokers: starts, inspects and disturbs them. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Admin, ITopicConfig, Kafka } from 'kafkajs'
import { afterAll, beforeAll } from 'vitest'
import { offsetsPartitionOf } from '../../src/kafka/coordinator/partition-of.ts'
import { ElectLeaders } from '../../src/kafka/protocol/elect-leaders.ts'
import type { ZooKeeperClient } from '../../src/zookeeper/client/client.ts'
import { isZooKeeperError } from '../../src/zookeeper/client/errors.ts'
import { askBroker } from './kafka/ask-broker.ts'
import { Ensemble, freeze, thaw, type Make } from './ensemble.ts'
import { asking, kafkaAt } from './kafkajs.ts'
import type { Network } from './network.ts'
import { until } from './process.ts'
import { disposeOf, kafkaServer, zookeeperMaker, type Maker, type Server, type ServerOptions } from './target.ts'
import { createTopics, viewOf } from './topics.ts'

type Lines = Record<string, string | number | boolean>

export interface BrokersOptions {
  /** Additional lines for every configuration file, or for that of one broker by its id. */
  readonly config?: Lines | ((id: number) => Lines)
  /** Of these addresses, the ensemble's servers come first, then the brokers. */
  readonly network?: Network
  /**
   * The session timeout of the brokers. The default of 6 s is for brokers that are killed. Without kills it should be longer than any pause
   * of the machine.
   */
  readonly sessionTimeoutMs?: number
}

const offsetsPartitions = 3

/** Brokers 1 to n and their ensemble. */
export class Brokers {
  readonly ensemble: Ensemble
  readonly servers: Server[] = []
  /** For producers and consumers. The admin client is connected. */
  readonly kafka: Kafka
  readonly admin: Admin
  readonly session: ZooKeeperClient
  readonly #options: (ServerOptions & { zookeeper: string })[]

  private constructor(ensemble: Ensemble, session: ZooKeeperClient, servers: Server[], options: (ServerOptions & { zookeeper: string })[]) {
    this.ensemble = ensemble
    this.servers = servers
    this.session = session
    this.#options = options
    this.kafka = kafkaAt(this.addresses, { requestTimeout: 10_000, connectionTimeout: 10_000 })
    this.admin = this.kafka.admin()
  }

  static async start(
    coordinators: readonly Make[],
    makers: readonly Maker[],
    { config, network, sessionTimeoutMs = 6_000 }: BrokersOptions = {},
  ): Promise<Brokers> {
    const ensemble = await Ensemble.start(coordinators, {
      sessionTimeoutMs: Math.max(10_000, sessionTimeoutMs),
      ...(network && { network }),
    })
    const servers: Server[] = []
    try {
      const options = makers.map((_, at): ServerOptions & { zookeeper: string } => ({
        zookeeper: ensemble.addresses.join(),
        config: {
          'broker.id': at + 1,
          'zookeeper.session.timeout.ms': sessionTimeoutMs,
          'offsets.topic.replication.factor': Math.min(3, makers.length),
          'offsets.topic.num.partitions': offsetsPartitions,
          'auto.create.topics.enable': false,
          'auto.leader.rebalance.enable': false,
          'controlled.shutdown.retry.backoff.ms': 500,
          ...(typeof config === 'function' ? config(at + 1) : config),
        },
        ...(network && { host: network.hosts[coordinators.length + at], within: network.within(coordinators.length + at) }),
      }))
      for (const [at, maker] of makers.entries()) servers.push(await kafkaServer({ ...options[at], maker }))
      await Promise.all(servers.map((server) => server.start()))
      const brokers = new Brokers(ensemble, await ensemble.connect(), servers, options)
      await asking('an administrator connects', () => brokers.admin.connect())
      return brokers
    } catch (error) {
      for (const server of servers) await server.dispose()
      await ensemble.dispose()
      throw error
    }
  }

  get addresses(): string[] {
    return this.servers.map(({ address }) => address)
  }
  id(server: Server): number {
    return this.servers.indexOf(server) + 1
  }
  server(id: number): Server {
    const server = this.servers[id - 1]
    if (!server) throw new Error(`there is no broker ${id}`)
    return server
  }
  /** The broker that is registered as controller. Undefined if there is none. */
  async controllerId(): Promise<number | undefined> {
    const { data } = await this.session.getData('/controller').catch((error: unknown) => {
      if (isZooKeeperError(error)) return { data: undefined }
      throw error
    })
    return data ? (JSON.parse(String(data)) as { brokerid: number }).brokerid : undefined
  }
  async controller(): Promise<Server> {
    return this.server(await until('a controller', () => this.controllerId()))
  }
  /** The addresses of the running brokers. */
  get running(): string[] {
    return this.servers.filter(({ running }) => running).map(({ address }) => address)
  }
  /** Whether every running broker has received the metadata of this controller, and all running brokers are in it. */
  async obey(id: number): Promise<boolean> {
    const views = await Promise.all(this.running.map((address) => viewOf(address)))
    return views.every((view) => view?.controllerId === id && view.brokers.length === views.length)
  }
  /**
   * Deletes the controller's znode until the chosen broker (Apache's, Ottla's, or one with this id) is elected, and waits until every
   * broker knows it.
   */
  async ruledBy(who: Maker | number): Promise<void> {
    await until(`all brokers obey the controller ${who}`, async () => {
      const id = await this.controllerId()
      if (id === undefined) return false
      if (who === id || who === this.server(id).maker) return this.obey(id)
      await this.session.delete('/controller').catch((error: unknown) => {
        if (!isZooKeeperError(error)) throw error
      })
      return false
    })
  }
  /** Repeats a request of kafkajs's administrator until it succeeds. Only for requests that may be repeated. */
  asking<T>(what: string, ask: (admin: Admin) => Promise<T>): Promise<T> {
    return asking(what, () => ask(this.admin))
  }
  /** Creates topics, even if the controller changes or fails meanwhile, and waits until every running broker has them in its metadata. */
  create(...topics: readonly ITopicConfig[]): Promise<void> {
    return createTopics(this.admin, this.running, ...topics)
  }
  /** The end offsets of a topic's partitions, in order. */
  async ends(topic: string): Promise<number[]> {
    const offsets = await this.asking(`the ends of ${topic}`, (admin) => admin.fetchTopicOffsets(topic))
    return offsets.toSorted((one, other) => one.partition - other.partition).map(({ high }) => Number(high))
  }
  /**
   * The state in the metadata of the brokers with the highest leader epoch, at most a second after the first response. A broker that is cut
   * off or frozen has old metadata. `leader` is −1 if there is none.
   */
  async partitions(topic: string): Promise<PartitionState[]> {
    return until(`a broker knows ${topic}`, async () => {
      const reported: PartitionState[][] = []
      const requested = this.running.map(async (address) => void reported.push(await partitionsAt(address, topic)))
      const isThere = await Promise.any(requested).then(
        () => true,
        () => false,
      )
      if (!isThere) return undefined
      let timer: NodeJS.Timeout | undefined
      await Promise.race([Promise.allSettled(requested), new Promise((resolve) => (timer = setTimeout(resolve, 1_000)))])
      clearTimeout(timer)
      const elections = (partitions: PartitionState[]): number => partitions.reduce((sum, { epoch }) => sum + epoch, 0)
      const most = Math.max(...reported.map(elections))
      const newest = reported.filter((partitions) => elections(partitions) === most)
      return newest[Math.floor(Math.random() * newest.length)]
    })
  }
  async leader(topic: string, partition = 0): Promise<Server> {
    return this.server(
      await until(`a leader of ${topic}-${partition}`, async () => {
        const found = (await this.partitions(topic))[partition]
        return found && found.leader > 0 && found.leader
      }),
    )
  }
  /** The partition of `__consumer_offsets` that stores a group. */
  partitionOf(groupId: string): number {
    return offsetsPartitionOf(groupId, offsetsPartitions)
  }
  /** The coordinator of a group. */
  async coordinator(groupId: string): Promise<Server> {
    return this.leader('__consumer_offsets', this.partitionOf(groupId))
  }
  /** Waits until every replica of these topics is in sync, in the metadata of every running broker. */
  async inSync(...topics: string[]): Promise<void> {
    await until(`all replicas of ${topics.join(', ')} in sync`, async () => {
      const found = await Promise.all(
        this.running.flatMap((address) => topics.map((topic) => partitionsAt(address, topic).catch(() => undefined))),
      )
      return found.every((partitions) => partitions?.every(({ isr, replicas, leader }) => isr.length === replicas.length && leader > 0))
    })
  }
  /** The first segment of a partition on a broker's disk. Undefined if it does not exist. */
  segment(id: number, topic: string, partition = 0): Buffer | undefined {
    try {
      return readFileSync(join(this.server(id).dataDirectory, `${topic}-${partition}`, '00000000000000000000.log'))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
  }
  /** Waits until these brokers have the same bytes of a partition, including leader epochs. */
  async sameBytes(topic: string, partition: number, [first, ...others]: readonly number[]): Promise<void> {
    await until(`the same bytes of ${topic}-${partition} on brokers ${[first, ...others].join()}`, () => {
      const bytes = this.segment(first, topic, partition)
      return bytes !== undefined && others.every((id) => this.segment(id, topic, partition)?.equals(bytes))
    })
  }
  /** Requests elections of the preferred leaders of a topic once. Elections that are not possible yet need another request. */
  async preferLeaders(topic: string): Promise<void> {
    const partitions = (await this.partitions(topic)).map(({ id }) => id)
    await askBroker(
      await this.controller(),
      ElectLeaders,
      { electionType: 0, timeoutMs: 5_000, topicPartitions: [{ topic, partitions }] },
      { version: 2 },
    )
  }
  /** Starts a broker that was killed. Apache's broker refuses to start while its old session exists. */
  async revive(server: Server): Promise<void> {
    const path = `/brokers/ids/${this.id(server)}`
    if (server.maker === 'apache') await until(`the old session of ${path} is over`, async () => !(await this.session.exists(path)))
    await server.start()
  }
  /** Adds lines to the configuration of a stopped broker. Does not start it. */
  configure(server: Server, lines: Lines): Promise<Server> {
    const at = this.servers.indexOf(server)
    this.#options[at] = { ...this.#options[at], config: { ...this.#options[at].config, ...lines } }
    return this.replace(server, server.maker)
  }
  /** Replaces the stopped broker at this place by Apache's or Ottla's, on the same folder and port. Does not start it. */
  async replace(server: Server, maker: Maker): Promise<Server> {
    const at = this.servers.indexOf(server)
    return (this.servers[at] = await kafkaServer({ ...this.#options[at], maker, directory: server.directory, port: server.port }))
  }
  /** Suspends the broker for longer than its session timeout while `action` runs. */
  async frozen(server: Server, meanwhile: () => Promise<void>): Promise<void> {
    try {
      await freeze(server)
      await until('its session is over', async () => !(await this.session.exists(`/brokers/ids/${this.id(server)}`)))
      await meanwhile()
    } finally {
      thaw(server)
    }
  }
  async dispose(): Promise<void> {
    await this.admin.disconnect().catch(() => {})
    for (const server of this.servers) await server.kill()
    await this.ensemble.dispose()
    for (const { directory } of this.servers) spawnSync('rm', ['-rf', directory])
  }
}

export interface PartitionState {
  readonly id: number
  readonly leader: number
  /** The leader's epoch. */
  readonly epoch: number
  /** In ascending order. */
  readonly isr: readonly number[]
  readonly replicas: readonly number[]
}
async function partitionsAt(address: string, topic: string): Promise<PartitionState[]> {
  const found = (await viewOf(address, [topic]))?.topics[0]
  if (!found || found.partitions.length === 0) throw new Error(`${address} does not know ${topic}`)
  return found.partitions
    .map(({ partitionIndex, leaderId, leaderEpoch, isrNodes, replicaNodes }) => ({
      id: partitionIndex,
      leader: leaderId,
      epoch: leaderEpoch,
      isr: isrNodes.toSorted(),
      replicas: replicaNodes,
    }))
    .sort((one, other) => one.id - other.id)
}

/**
 * Brokers 1 to n and one ZooKeeper server (`ZOOKEEPER` chooses Apache's or Ottla's) for a whole test file or suite. As with `useCluster`,
 * the fields of the result exist once tests run.
 */
export function useBrokers(makers: readonly Maker[], options: BrokersOptions = {}): { readonly brokers: Brokers } {
  const holder = {} as { brokers: Brokers }
  // The last `afterAll` hook runs first, so clients close before servers.
  disposeOf(() => (holder.brokers ? [...holder.brokers.servers, ...holder.brokers.ensemble.servers] : []))
  beforeAll(async () => {
    holder.brokers = await Brokers.start([zookeeperMaker], makers, options)
  }, 300_000)
  afterAll(() => holder.brokers?.dispose())
  return holder
}
