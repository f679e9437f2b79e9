/**
 * Ottla as a library. It is the only place that creates real hosts and connects the rooms.
 *
 *     const ottla = await Ottla.start()
 *     new Kafka({ brokers: [ottla.bootstrapServers] })
 *     await ottla.stop()
 *
 * `OttlaCluster.start({ brokers: 3, zookeepers: 3 })` starts several of each, all in this process.
 */
import { dirname, join } from 'node:path'
import type { Host, Logger } from './host/host.ts'
import { silentLogger } from './host/logger.ts'
import { nodeHost, nodeSources, temporaryDirectory } from './host/node.ts'
import { freePort } from './host/ports.ts'
import { Broker } from './kafka/broker/broker.ts'
import { readBrokerConfig, type BrokerSettings } from './kafka/config/broker-settings.ts'
import { noticeLines } from './kafka/config/notices.ts'
import { bootstrapServers, plansOf, requiredLogins, zookeeperConnect, type ClusterRecord } from './local/layout.ts'
import { parseProperties, type PropertyEntry } from './text/properties.ts'
import { parseZooCfg } from './zookeeper/server/config.ts'
import { ZooKeeperServer } from './zookeeper/server/server.ts'

export interface OttlaOptions {
  /** The folder for all data. Default: a new temporary folder, which `stop` removes. */
  dataDir?: string
  /** Default 0: any free port. */
  kafkaPort?: number
  /** Default 0: any free port. */
  zookeeperPort?: number
  /** The address to listen on; '' for all. Default 127.0.0.1. */
  host?: string
  /** The address on which ZooKeeper listens; '' for all. Default: `host`. */
  zookeeperHost?: string
  /**
   * The `HOST:PORT` to which clients connect when a proxy or container maps ports. Default: the address at which a client reached the
   * broker.
   */
  advertise?: string
  /** The protocol of the broker's listener, whose other settings belong into `broker`. Default: PLAINTEXT. */
  protocol?: 'PLAINTEXT' | 'SASL_PLAINTEXT' | 'SSL' | 'SASL_SSL'
  /** Connect string of a ZooKeeper service that already runs. No ZooKeeper server is started then. */
  zookeeperConnect?: string
  /**
   * A JAAS file. The broker logs in at ZooKeeper with its section `Client`. The ZooKeeper server that is started here has the users of its
   * section `Server`, and refuses clients without a login.
   */
  zookeeperLogins?: string
  /** Further keys of server.properties. */
  broker?: Readonly<Record<string, string>>
  /** Default: no log lines. */
  logger?: Logger
  /** Called when the broker or ZooKeeper cannot continue, for example because the disk rejects writes. Stop this instance then. */
  onFailure?: (failure: Error) => void
}

/** Replication factors that one broker can satisfy, and delays that a laptop does not need. Everything else has Kafka's defaults. */
const singleBrokerDefaults: Readonly<Record<string, string>> = {
  'broker.id': '0',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
}

function settingsOf(entries: readonly PropertyEntry[], { logger }: Host): BrokerSettings {
  const { settings, notices } = readBrokerConfig(entries, nodeSources())
  for (const { level, text } of noticeLines(notices)) logger.named('kafka.server')[level](text)
  return settings
}

export class Ottla {
  /** `host:port` of the broker. */
  readonly bootstrapServers: string
  /** `host:port` of the ZooKeeper service. */
  readonly zookeeperConnect: string
  readonly dataDir: string
  readonly broker: Broker
  readonly #zookeeper: ZooKeeperServer | undefined
  readonly #cleanUp: () => Promise<void>
  #stopped: Promise<void> | undefined

  private constructor(facts: {
    broker: Broker
    zookeeper: ZooKeeperServer | undefined
    dataDir: string
    host: string
    zookeeperConnect: string
    cleanUp: () => Promise<void>
  }) {
    this.broker = facts.broker
    this.#zookeeper = facts.zookeeper
    this.dataDir = facts.dataDir
    this.bootstrapServers = `${facts.host}:${facts.broker.listeners[0].port}`
    this.zookeeperConnect = facts.zookeeperConnect
    this.#cleanUp = facts.cleanUp
  }

  /** A broker and the ZooKeeper server that coordinates it, ready for clients. Several may run in one process. */
  static async start(options: OttlaOptions = {}): Promise<Ottla> {
    const host = nodeHost({ logger: options.logger ?? silentLogger })
    const temporary = options.dataDir === undefined
    const dataDir = options.dataDir ?? (await temporaryDirectory('ottla-'))
    const cleanUp = async (): Promise<void> => {
      host.http.close()
      if (temporary) await host.disk.removeTree(dataDir)
    }
    const address = options.host ?? '127.0.0.1'
    const reachable = address === '' ? 'localhost' : address
    const protocol = options.protocol ?? 'PLAINTEXT'
    const zookeeperAddress = options.zookeeperHost ?? address
    let zookeeper: ZooKeeperServer | undefined
    try {
      zookeeper =
        options.zookeeperConnect === undefined
          ? await startZooKeeper(
              host,
              {
                dataDir: join(dataDir, 'zookeeper'),
                address: zookeeperAddress,
                port: options.zookeeperPort ?? 0,
                logins: options.zookeeperLogins,
              },
              options.onFailure,
            )
          : undefined
      const zookeeperConnect = options.zookeeperConnect ?? `${zookeeperAddress === '' ? '127.0.0.1' : zookeeperAddress}:${zookeeper!.port}`
      const entries: PropertyEntry[] = Object.entries({
        ...singleBrokerDefaults,
        'listeners': `${protocol}://${address}:${options.kafkaPort ?? 0}`,
        ...(options.advertise !== undefined && { 'advertised.listeners': `${protocol}://${options.advertise}` }),
        'log.dirs': join(dataDir, 'kafka'),
        'zookeeper.connect': zookeeperConnect,
        ...options.broker,
      }).map(([key, value]) => ({ key, value }))
      const broker = await Broker.start(host, settingsOf(entries, host), {
        onFailure: options.onFailure,
        loginFile: options.zookeeperLogins,
      })
      return new Ottla({ broker, zookeeper, dataDir, host: reachable, zookeeperConnect, cleanUp })
    } catch (error) {
      await zookeeper?.stop()
      await cleanUp()
      throw error
    }
  }

  /** Stops broker and ZooKeeper in order, and removes a temporary folder. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }
  async #stop(): Promise<void> {
    try {
      await this.broker.stop()
    } finally {
      await this.#zookeeper?.stop()
      await this.#cleanUp()
    }
  }
}

export interface OttlaClusterOptions extends Pick<OttlaOptions, 'dataDir' | 'broker' | 'logger' | 'onFailure'> {
  /** Default 3. Their ids begin with 0. */
  brokers?: number
  /** The number of ZooKeeper servers. Default 3. Their ids begin with 1. */
  zookeepers?: number
  /** @deprecated The older name of `zookeepers`. */
  coordinators?: number
}

/** Brokers and an ensemble of ZooKeeper servers in one process, on free ports of 127.0.0.1, for tests in which servers stop and return. */
export class OttlaCluster {
  /** `host:port` of each broker, separated by commas. */
  readonly bootstrapServers: string
  /** `host:port` of each ZooKeeper server, separated by commas. */
  readonly zookeeperConnect: string
  readonly dataDir: string
  /** The running brokers by id. */
  readonly brokers: ReadonlyMap<number, Broker>
  readonly #brokers: Map<number, Broker>
  readonly #starters: ReadonlyMap<number, () => Promise<Broker>>
  readonly #zookeepers: readonly ZooKeeperServer[]
  readonly #cleanUp: () => Promise<void>
  #stopped: Promise<void> | undefined

  private constructor(facts: {
    record: ClusterRecord
    dataDir: string
    brokers: Map<number, Broker>
    starters: ReadonlyMap<number, () => Promise<Broker>>
    zookeepers: readonly ZooKeeperServer[]
    cleanUp: () => Promise<void>
  }) {
    this.bootstrapServers = bootstrapServers(facts.record)
    this.zookeeperConnect = zookeeperConnect(facts.record, loopback)
    this.dataDir = facts.dataDir
    this.brokers = this.#brokers = facts.brokers
    this.#starters = facts.starters
    this.#zookeepers = facts.zookeepers
    this.#cleanUp = facts.cleanUp
  }

  /**
   * Resolves when every broker accepts clients. The internal topics have Apache's replication factors, or one replica on each broker if
   * there are fewer brokers.
   */
  static async start({
    brokers: brokerCount = 3,
    coordinators = 3,
    zookeepers: zookeeperCount = coordinators,
    ...options
  }: OttlaClusterOptions = {}): Promise<OttlaCluster> {
    const host = nodeHost({ logger: options.logger ?? silentLogger })
    const temporary = options.dataDir === undefined
    const dataDir = options.dataDir ?? (await temporaryDirectory('ottla-'))
    const chosen = new Set<number>()
    while (chosen.size < brokerCount + 3 * zookeeperCount) chosen.add(await freePort(loopback, chosen))
    const ports = [...chosen]
    const member = zookeeperCount > 1
    const record: ClusterRecord = {
      host: loopback,
      brokers: Array.from({ length: brokerCount }, (_, id) => ({ id, port: ports.pop()! })),
      coordinators: Array.from({ length: zookeeperCount }, (_, index) => ({
        id: index + 1,
        port: ports.pop()!,
        quorum: member ? ports.pop()! : 0,
        election: member ? ports.pop()! : 0,
      })),
    }
    const plans = plansOf(record, {
      dataDir,
      listen: loopback,
      overrides: Object.entries(options.broker ?? {}).map(([key, value]) => ({ key, value })),
    })
    const onFailure = (error: unknown): void => options.onFailure?.(error instanceof Error ? error : new Error(String(error)))
    const started: { stop(): Promise<void> }[] = []
    const brokers = new Map<number, Broker>()
    const cleanUp = async (): Promise<void> => {
      host.http.close()
      if (temporary) await host.disk.removeTree(dataDir)
    }
    try {
      for (const { files } of plans)
        for (const [path, content] of Object.entries(files)) {
          await host.disk.makeDirectory(dirname(path))
          await host.disk.replaceFile(path, content)
        }
      const zookeepers = await Promise.all(
        plans
          .filter(({ kind }) => kind === 'zookeeper')
          .map(async ({ configText, name }) => {
            const server = await ZooKeeperServer.start(host, parseZooCfg(configText, name).config, { onFailure })
            started.push(server)
            return server
          }),
      )
      const starters = new Map(
        plans
          .filter(({ kind }) => kind === 'broker')
          .map(
            ({ configText, name }, id) =>
              [id, () => Broker.start(host, settingsOf(parseProperties(configText, name), host), { onFailure })] as const,
          ),
      )
      await Promise.all(
        [...starters].map(async ([id, start]) => {
          const broker = await start()
          started.unshift(broker)
          brokers.set(id, broker)
        }),
      )
      return new OttlaCluster({ record, dataDir, brokers, starters, zookeepers, cleanUp })
    } catch (error) {
      for (const server of started) await server.stop().catch(() => {})
      await cleanUp()
      throw error
    }
  }

  /** Stops one broker. Its partitions get other leaders, and its data stays. */
  async stopBroker(id: number): Promise<void> {
    const broker = this.brokers.get(id)
    if (!broker) throw new Error(`broker ${id} does not run; running brokers: ${[...this.brokers.keys()].join(', ') || 'none'}`)
    this.#brokers.delete(id)
    await broker.stop()
  }
  /** Starts a stopped broker again, on its port and with its data. */
  async startBroker(id: number): Promise<void> {
    const start = this.#starters.get(id)
    if (!start || this.brokers.has(id))
      throw new Error(
        start
          ? `broker ${id} runs already`
          : `there is no broker ${id}; this cluster has the brokers ${[...this.#starters.keys()].join(', ')}`,
      )
    this.#brokers.set(id, await start())
  }

  /** Stops the brokers one after the other, then the ZooKeeper servers, and removes a temporary folder. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }
  async #stop(): Promise<void> {
    try {
      for (const id of [...this.brokers.keys()].sort((a, b) => b - a)) await this.stopBroker(id)
    } finally {
      await Promise.all(this.#zookeepers.map((server) => server.stop()))
      await this.#cleanUp()
    }
  }
}

const loopback = '127.0.0.1'

function startZooKeeper(
  host: Host,
  { dataDir, address, port, logins }: { dataDir: string; address: string; port: number; logins: string | undefined },
  onFailure?: (failure: Error) => void,
): Promise<ZooKeeperServer> {
  const lines = [
    `dataDir=${dataDir}`,
    `clientPort=${port}`,
    ...(address === '' ? [] : [`clientPortAddress=${address}`]),
    'tickTime=2000',
    'maxClientCnxns=0',
    'admin.enableServer=false',
    'autopurge.purgeInterval=1',
    ...Object.entries(logins === undefined ? {} : requiredLogins(logins)).map(([key, value]) => `${key}=${value}`),
  ]
  return ZooKeeperServer.start(host, parseZooCfg(lines.join('\n'), 'built-in configuration').config, {
    onFailure: (error) => onFailure?.(error instanceof Error ? error : new Error(String(error))),
  })
}
