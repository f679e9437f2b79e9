/** One broker: starts, connects and stops its rooms in the order of Apache's `KafkaServer.startup` and `KafkaServer.shutdown`. */
import { join } from 'node:path'
import type { Host, Logger } from '../../host/host.ts'
import { withLevels, type LeveledLogger } from '../../host/logger.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { Controller } from '../controller/controller.ts'
import { endpointsOf } from '../config/endpoints.ts'
import { interBrokerProtocol } from '../config/protocol-version.ts'
import { GroupCoordinator } from '../groups/group-coordinator.ts'
import { groupConfigOf } from '../groups/group-config.ts'
import { History } from '../history/history.ts'
import { LogManager } from '../log/log-manager.ts'
import { BrokerRegistrar } from '../metadata/zookeeper/broker-registrar.ts'
import { ConfigChanges } from '../metadata/zookeeper/zookeeper-configs.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import { KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { MetadataCache } from '../metadata/metadata-cache.ts'
import { MetricsServer } from '../metrics/metrics-server.ts'
import { Traffic } from '../metrics/traffic.ts'
import { ReplicaManager } from '../replication/replica-manager.ts'
import { ReplicationQuota } from '../replication/replication-quota.ts'
import { Authorizer } from '../security/authorizer.ts'
import { BrokerLogins } from '../security/broker-logins.ts'
import { ClientQuotas } from '../security/client-quotas.ts'
import { ConnectionQuotas } from '../security/connection-quotas.ts'
import { readLoginFile, type LoginFile } from '../client/login-settings.ts'
import { DelegationTokens, tokenSecretIn } from '../security/delegation-tokens.ts'
import { ScramCredentials } from '../security/scram-credentials.ts'
import { StoredPasswords } from '../security/stored-passwords.ts'
import type { ClientProperties } from '../../zookeeper/security/client-settings.ts'
import { ControllerLink } from './controller-link.ts'
import { ControllerRequests } from './controller-requests.ts'
import { Dispatcher } from './dispatch.ts'
import { FetchSessions } from './fetch-sessions.ts'
import { handlers } from './handlers/table.ts'
import { Listeners, type ListenerAddress } from './listeners.ts'
import { LocalChannel } from './local-channel.ts'
import { logConfigOf } from './log-config-of.ts'
import { offsetsTopic, OffsetsStorage } from './offsets-storage.ts'
import { handOver } from './hand-over.ts'
import { noteLeaders } from './leader-history.ts'
import { OwnEndpoints } from './own-endpoints.ts'
import { ProducerIds } from './producer-ids.ts'
import { quotaNodes } from './quota-requests.ts'
import { RemoteChannel } from './remote-channel.ts'
import type { BrokerServices } from './services.ts'
import { SlowRequests } from './slow-requests.ts'
import { TopicAdmin } from './topic-admin.ts'
import { TopicOverrides } from './topic-overrides.ts'
import { TransactionRooms } from './transaction-rooms.ts'
import { zooKeeperConnection } from './zookeeper-mode.ts'

/** How long requests in progress may take when the broker stops. */
const stopGraceMs = 2_000
/** How long the start waits for the metadata of all topics, before it goes on without. */
const knowsTopicsMsMax = 30_000
/** Bytes of large requests that the broker holds at once: two requests of the largest size, but never less than this. */
const requestMemoryMin = 256 * 1024 * 1024

interface BrokerOptions {
  /** Called when every log directory has failed. The caller has to stop the broker. */
  readonly onFailure?: (failure: Error) => void
  /** A JAAS file with logins (`java.security.auth.login.config`), for listeners whose settings have none. */
  readonly loginFile?: string
  /** Java properties of the connection to ZooKeeper, which the settings override. */
  readonly zooKeeperProperties?: ClientProperties
}

export class Broker {
  readonly brokerId: number
  readonly clusterId: string
  readonly #endpoints: OwnEndpoints
  readonly #services: BrokerServices
  readonly #stopSteps: readonly (() => Promise<void> | void)[]
  readonly #log: Logger
  #stopped: Promise<void> | undefined

  private constructor(facts: { endpoints: OwnEndpoints; services: BrokerServices; stopSteps: readonly (() => Promise<void> | void)[] }) {
    this.brokerId = facts.services.brokerId
    this.clusterId = facts.services.clusterId
    this.#endpoints = facts.endpoints
    this.#services = facts.services
    this.#stopSteps = facts.stopSteps
    this.#log = facts.services.host.logger.named('kafka.broker')
  }

  get services(): BrokerServices {
    return this.#services
  }

  /** Listeners with the ports that were bound. */
  get listeners(): readonly ListenerAddress[] {
    return this.#endpoints.bound
  }

  /** Rejects with the reason, after stopping the rooms that had been started. */
  static async start(host: Host, settings: BrokerSettings, options: BrokerOptions = {}): Promise<Broker> {
    const undo: (() => Promise<void> | void)[] = []
    try {
      return await startRooms({ ...host, logger: withLevels(host.logger) }, settings, options, undo, (facts) => new Broker(facts))
    } catch (error) {
      for (const step of undo.reverse()) await Promise.resolve(step()).catch(() => undefined)
      throw error
    }
  }

  /** A controlled shutdown: afterwards the log directories are marked as cleanly closed and the ZooKeeper session has ended. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }
  async #stop(): Promise<void> {
    this.#log.info('stopping', { broker: this.brokerId })
    let failure: unknown
    for (const step of this.#stopSteps) {
      try {
        await step()
      } catch (error) {
        // One room that fails to stop must not keep the logs from being closed.
        failure ??= error
        this.#log.error('a step of the shutdown failed; the others go on', { error })
      }
    }
    if (failure) throw failure
    this.#log.info('stopped', { broker: this.brokerId })
  }
}

/** Reads the logins, keys and certificates as a start does, without ZooKeeper, ports and data. Rejects with the same reasons. */
export async function checkStart(host: Host, settings: BrokerSettings, { loginFile, zooKeeperProperties }: BrokerOptions): Promise<void> {
  zooKeeperConnection(host, { settings, loginFile, properties: zooKeeperProperties })
  const file = loginFile === undefined ? undefined : await loginFileAt(host, loginFile)
  const logins = new BrokerLogins(host, { settings, credentials: { of: async () => undefined }, file, stopped: AbortSignal.abort() })
  const { interBroker, controlPlane = interBroker } = endpointsOf(settings.values)
  for (const listener of [interBroker, controlPlane]) logins.amongBrokers(listener)
}

async function startRooms(
  host: Host & { readonly logger: LeveledLogger },
  settings: BrokerSettings,
  options: BrokerOptions,
  undo: (() => Promise<void> | void)[],
  make: (facts: { endpoints: OwnEndpoints; services: BrokerServices; stopSteps: readonly (() => Promise<void> | void)[] }) => Broker,
): Promise<Broker> {
  const { values } = settings
  const log = host.logger.named('kafka.broker')
  const { loginFile, zooKeeperProperties: properties } = options
  const connection = zooKeeperConnection(host, { settings, loginFile, properties })
  const zookeeper = await KafkaZooKeeper.connect(host, connection)
  undo.push(() => zookeeper.close())
  await zookeeper.makePersistentPaths()
  const clusterId = await zookeeper.clusterId()

  let registrar: BrokerRegistrar | undefined
  const overrides = new TopicOverrides(host, zookeeper, settings)
  await overrides.loadAll()
  const passwords = new StoredPasswords(host.random, values)
  const applyStored = async (level: 'clusterDefault' | 'broker', stored: Readonly<Record<string, string>>): Promise<void> => {
    const { entries, unreadable } = await passwords.read(stored)
    for (const because of [...unreadable, ...settings.setDynamic(level, Object.entries(entries)).map(({ message }) => message)])
      log.error('a stored dynamic configuration is ignored. Correct it with kafka-configs.sh', { because })
  }
  const readStored = async (level: 'clusterDefault' | 'broker', entity: string): Promise<void> => {
    const stored = await zookeeper.readableConfig('brokers', entity)
    if (stored instanceof ZnodeError)
      return log.error('a stored dynamic configuration cannot be read and is ignored. Set it again with kafka-configs.sh', {
        error: stored,
      })
    await applyStored(level, stored)
  }
  // Loading the logs depends on some of them.
  await readStored('clusterDefault', '<default>')
  const logs = await LogManager.open(host, {
    logDirs: logDirsOf(values),
    brokerId: values['broker.id'] >= 0 ? values['broker.id'] : undefined,
    generateBrokerId: () => zookeeper.generateBrokerId(values['reserved.broker.max.id']),
    clusterId,
    defaults: logConfigOf(settings.topic(), { isInternal: false }),
    configOf: (topic) => overrides.logConfig(topic),
    settings: settings.values,
    settingsNow: () => settings.values,
  })
  undo.push(() => logs.close({ brokerEpoch: registrar?.epoch ?? -1n }))
  const { brokerId } = logs
  await passwords.renew(zookeeper, brokerId, log)
  await readStored('broker', String(brokerId))
  overrides.onChange((topic, config) => logs.updateConfig(topic, config))

  const credentials = new ScramCredentials(zookeeper, host.logger)
  const secret = tokenSecretIn(values)
  const tokens = secret === undefined ? undefined : new DelegationTokens(host, zookeeper, { secret, settings: values })
  const loginsEnd = new AbortController()
  undo.push(() => loginsEnd.abort())
  const logins = new BrokerLogins(host, {
    stopped: loginsEnd.signal,
    settings,
    credentials,
    tokens,
    file: options.loginFile === undefined ? undefined : await loginFileAt(host, options.loginFile),
  })
  const { interBroker, controlPlane = interBroker } = endpointsOf(values)
  const [security, controlSecurity] = [logins.amongBrokers(interBroker), logins.amongBrokers(controlPlane)]
  const quotaWindow = { windowCount: values['quota.window.num'], windowMs: values['quota.window.size.seconds'] * 1_000 }
  const quotas = new ClientQuotas({
    ...host,
    bytes: quotaWindow,
    mutations: { windowCount: values['controller.quota.window.num'], windowMs: values['controller.quota.window.size.seconds'] * 1_000 },
  })
  const connectionQuotas = new ConnectionQuotas({
    ...host,
    settings,
    interBrokerListener: () => endpointsOf(settings.values).interBroker,
    window: quotaWindow,
  })
  const listeners = new Listeners({
    host,
    logins,
    quotas: connectionQuotas,
    frameSizeMax: values['socket.request.max.bytes'],
    idleMsMax: values['connections.max.idle.ms'],
    backlog: values['socket.listen.backlog.size'],
    memoryMax: Math.max(2 * values['socket.request.max.bytes'], requestMemoryMin),
  })
  const endpoints = new OwnEndpoints(host, { settings, listeners })
  undo.push(() => endpoints.stop().then(() => listeners.stop(0)))
  await endpoints.open()

  const metadata = new MetadataCache()
  const quotaOf = (
    rate: 'leader.replication.throttled.rate' | 'follower.replication.throttled.rate',
    list: 'leader.replication.throttled.replicas' | 'follower.replication.throttled.replicas',
  ) =>
    new ReplicationQuota({
      brokerId,
      rate: () => settings.values[rate],
      listOf: (topic) => overrides.config(topic)[list],
      windowCount: values['replication.quota.window.num'],
      windowMs: values['replication.quota.window.size.seconds'] * 1_000,
    })
  const replicas = new ReplicaManager({
    host,
    brokerId,
    logs,
    brokerEpoch: () => registrar?.epoch ?? -1n,
    minInsyncReplicas: (topic) => overrides.config(topic)['min.insync.replicas'],
    prepareTopic: (topic) => overrides.load(topic),
    settings: values,
    fetcherCount: () => settings.values['num.replica.fetchers'],
    endpointOf: (id) => metadata.brokers.get(id)?.endpoints.get(endpoints.interBroker),
    isAlive: (id) => metadata.brokers.has(id),
    security,
    moveQuota: new ReplicationQuota({
      brokerId,
      rate: () => settings.values['replica.alter.log.dirs.io.max.bytes.per.second'],
      listOf: () => [],
      windowCount: values['alter.log.dirs.replication.quota.window.num'],
      windowMs: values['alter.log.dirs.replication.quota.window.size.seconds'] * 1_000,
    }),
    followerQuota: quotaOf('follower.replication.throttled.rate', 'follower.replication.throttled.replicas'),
    alterPartition: (request, how) => controllerLink.alterPartition(request, how),
  })
  const history = await History.open(host, join(logs.livePaths[0], 'ottla-history.jsonl'))
  undo.push(() => history.close())
  const controllerRequests = new ControllerRequests({ metadata, replicas })
  const groups = new GroupCoordinator(host, {
    config: groupConfigOf(values),
    storage: new OffsetsStorage(replicas),
    partitionCount: () => metadata.topic(offsetsTopic)?.partitions.length ?? values['offsets.topic.num.partitions'],
    onEvent: (name, event, facts) => history.note({ kind: 'group', name }, event, facts),
  })
  replicas.onLeadership((change) => {
    if (change.kind === 'elected' && change.topic === offsetsTopic) void groups.elected(change.partition.index, change.leaderEpoch)
    if (change.kind === 'resigned' && change.topic === offsetsTopic) groups.resigned(change.index, change.leaderEpoch)
  })
  metadata.onChange(({ removed }) => {
    if (removed.length === 0) return
    groups.topicPartitionsDeleted(removed)
    for (const { topic } of removed) if (!metadata.topic(topic)) overrides.forget(topic)
  })
  logs.onDirectoryFailure((directory, failure) => {
    log.error('a log directory has failed; its partitions are offline on this broker. Repair the disk and restart the broker', {
      directory,
      error: failure,
    })
    if (logs.hasFailed) options.onFailure?.(new Error(`no log directory is left: ${failure.message}`, { cause: failure }))
    zookeeper
      .notifyLogDirFailure(brokerId)
      .catch((error: unknown) => log.error('the controller could not be notified of the failed log directory', { error }))
  })

  registrar = new BrokerRegistrar(host, {
    zookeeper,
    connection,
    directory: logs.livePaths[0],
    registration: () => ({
      id: brokerId,
      endpoints: endpoints.registered.map((endpoint) => ({
        ...endpoint,
        securityProtocol: logins.protocolOf(endpoint.listener),
      })),
      rack: values['broker.rack'] ?? undefined,
      jmxPort: -1,
    }),
  })
  const protocol = interBrokerProtocol(values['inter.broker.protocol.version'])
  const ofController = { brokerId, listener: controlPlane, security: controlSecurity, timeoutMs: values['controller.socket.timeout.ms'] }
  const otherBrokers = new RemoteChannel(host, { ...ofController, zookeeper, protocol })
  let uncleanElections = 0
  const controller = new Controller(host, {
    onLeaders: (changes) => {
      for (const { isUnclean } of changes) if (isUnclean) uncleanElections++
      noteLeaders(history, changes)
    },
    brokerId,
    zookeeper,
    channels: new LocalChannel({ brokerId, requests: controllerRequests, others: otherBrokers }),
    settings,
    interBrokerListener: endpoints.interBroker,
    epochObeyed: () => replicas.controllerEpoch,
    receivedState: (topic, topicId, index) => (metadata.topic(topic)?.topicId === topicId ? metadata.partition(topic, index) : undefined),
  })
  const controllerLink = new ControllerLink(host, { ...ofController, controller, metadata })
  undo.push(() => {
    controllerLink.close()
    otherBrokers.close()
  })
  const transactions = new TransactionRooms(host, {
    brokerId,
    settings,
    metadata,
    replicas,
    groups,
    interBrokerListener: endpoints.interBroker,
    security,
    topicExists: async (topic) => (await zookeeper.topic(topic)) !== undefined,
    producerIds: new ProducerIds(() =>
      protocol.producerIdsFromController ? controllerLink.allocateProducerIds(registrar!.epoch) : zookeeper.takeProducerIds(brokerId),
    ),
  })
  await registrar.start()
  undo.push(() => registrar.stop())
  endpoints.follow(() => registrar!.update())
  await controller.start()
  undo.push(() => controller.stop())
  await knowsTopics(host, { controller, metadata })
  groups.start()
  undo.push(() => groups.stop())
  transactions.start()
  undo.push(() => transactions.stop())

  const changes = new ConfigChanges(host, zookeeper, async ({ type, entity }, stored) => {
    if (type === 'topics') {
      overrides.set(entity, stored)
      // Any broker may have received the change. The controller learns of it through this notification.
      if (stored['unclean.leader.election.enable'] === 'true') controller.uncleanElectionEnabled(entity)
    }
    if (type === 'users') credentials.set(entity, stored)
    if (type === 'users' || type === 'clients') quotas.set(type, entity, stored)
    if (type === 'ips') connectionQuotas.set(entity, stored)
    if (type === 'brokers' && (entity === '<default>' || entity === String(brokerId))) {
      const before = settings.values['unclean.leader.election.enable']
      await applyStored(entity === '<default>' ? 'clusterDefault' : 'broker', stored)
      if (!before && settings.values['unclean.leader.election.enable']) controller.uncleanElectionEnabled(undefined)
    }
  })
  // Notifications of older changes are gone.
  for (const { type, name } of await quotaNodes(zookeeper)) {
    const config = await zookeeper.readableConfig(type, name)
    const stored = config instanceof ZnodeError ? 'unreadable' : config
    if (type === 'ips') connectionQuotas.set(name, stored)
    else quotas.set(type, name, stored)
  }
  await changes.start()
  const authorizer = await Authorizer.start(host, zookeeper, settings)
  undo.push(() => authorizer?.stop())
  await tokens?.start(() => controller.isActive)
  undo.push(() => tokens?.stop())
  if (endpoints.bound.some(({ listener }) => logins.needsLogin(listener))) await credentials.load()
  undo.push(() => changes.stop())

  const metricsPort = values['metrics.port']
  const traffic = metricsPort === null ? undefined : new Traffic(host.clock)
  const slowRequests = new SlowRequests(host, settings)
  undo.push(() => slowRequests.close())
  const services: BrokerServices = {
    host,
    loggerLevels: host.logger.levels,
    brokerId,
    clusterId,
    settings,
    authorizer,
    tokens,
    quotas,
    passwords,
    checkTls: (changed) => listeners.checkTls(changed),
    isAdvertised: (listener, localAddress) => endpoints.isAdvertised(listener, localAddress),
    apis: handlers.map(({ api }) => api),
    zookeeper,
    metadata,
    configChanges: changes,
    logs,
    replicas,
    traffic,
    slowRequests,
    leaderQuota: quotaOf('leader.replication.throttled.rate', 'leader.replication.throttled.replicas'),
    groups,
    history,
    controller,
    controllerRequests,
    topics: new TopicAdmin(host, { zookeeper, metadata, settings, controller, brokerId }),
    fetchSessions: new FetchSessions({
      slots: values['max.incremental.fetch.session.cache.slots'],
      freshId: () => 1 + host.random.below(0x7fff_fffe),
    }),
    transactions: transactions.coordinator,
    transactionMarkers: transactions.markers,
    transactionVerifier: transactions.verifier,
    fetchMaxBytes: () => settings.values['fetch.max.bytes'],
    featureEpoch: () => controller.featureEpoch,
  }
  listeners.serve(new Dispatcher(services, handlers))
  const own = endpoints.registered.find(({ listener }) => listener === endpoints.interBroker)!
  const metrics =
    traffic &&
    (await MetricsServer.start(host, {
      port: metricsPort!,
      state: { ...services, traffic, connections: () => listeners.connectionsByListener(), uncleanElections: () => uncleanElections },
      client: { bootstrapServers: [own], security },
    }))
  undo.push(() => metrics?.close())
  const hasOthers = (): boolean => [...metadata.brokers.keys()].some((id) => id !== brokerId)
  log.info('started', { broker: brokerId, cluster: clusterId, epoch: registrar.epoch })
  return make({
    endpoints,
    services,
    stopSteps: [
      () => metrics?.close(),
      () => endpoints.stop(),
      () => replicas.leave(),
      () =>
        handOver(host, {
          link: controllerLink,
          settings,
          brokerId,
          brokerEpoch: () => registrar.epoch,
          hasOthers,
          whileOthers: (timeoutMs) => metadata.until(() => !hasOthers(), timeoutMs, host.timers),
        }),
      () => listeners.stop(stopGraceMs),
      () => loginsEnd.abort(),
      () => slowRequests.close(),
      () => changes.stop(),
      () => authorizer?.stop(),
      () => tokens?.stop(),
      () => transactions.stop(),
      () => groups.stop(),
      () => replicas.stop(),
      () => logs.close({ brokerEpoch: registrar.epoch }),
      () => controllerLink.close(),
      () => controller.stop(),
      () => otherBrokers.close(),
      () => history.close(),
      () => registrar.stop(),
      () => zookeeper.close(),
    ],
  })
}

/** A client that connects right after a restart must not receive UNKNOWN_TOPIC_OR_PARTITION for a topic that exists. */
async function knowsTopics(host: Host, { controller, metadata }: Pick<BrokerServices, 'controller' | 'metadata'>): Promise<void> {
  await metadata.until(() => controller.announcedTopics().every((topic) => metadata.topic(topic)), knowsTopicsMsMax, host.timers)
}

/** `log.dirs` wins over `log.dir`. */
function logDirsOf(values: BrokerSettings['values']): string[] {
  return (values['log.dirs'] || values['log.dir'])
    .split(',')
    .map((directory) => directory.trim())
    .filter((directory) => directory !== '')
}
async function loginFileAt({ disk }: Host, path: string): Promise<LoginFile> {
  const bytes = await disk.readFile(path).catch((cause: Error) => {
    throw new Error(`the JAAS file ${path} (java.security.auth.login.config) cannot be read: ${cause.message}`, { cause })
  })
  return readLoginFile(path, bytes.toString())
}
