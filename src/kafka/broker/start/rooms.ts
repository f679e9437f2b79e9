/** Makes the services of a broker, and joins the cluster with them, in the order of Apache's `KafkaServer.startup`. */
import { join } from 'node:path'
import { History } from '../../history/history.ts'
import type { Registrar } from '../../metadata/membership.ts'
import { MetadataCache } from '../../metadata/metadata-cache.ts'
import { Authorizer } from '../../security/authorizer.ts'
import type { ControllerLink } from '../controller-link.ts'
import { TransactionRooms } from '../transaction-rooms.ts'
import { makeController } from './controller.ts'
import { makeGroups } from './groups.ts'
import { openLogs, watchDirectories } from './logs.ts'
import { openNetwork } from './network.ts'
import { makeReplicas } from './replicas.ts'
import type { BrokerOptions, Start } from './start.ts'
import { followConfigs } from './stored-configs.ts'

/** How long the start waits for the metadata of all topics, before it goes on without. */
const knowsTopicsMsMax = 30_000

export type Rooms = Awaited<ReturnType<typeof makeRooms>>

/** The cluster does not know the broker yet, and its listeners do not answer. */
export async function makeRooms(begun: Omit<Start, 'brokerEpoch'>, { loginFile, onFailure }: BrokerOptions) {
  let registrar: Registrar | undefined
  const start: Start = { ...begun, brokerEpoch: () => registrar?.epoch ?? -1n }
  const { host, settings, values, stores, undo } = start
  const clusterId = await stores.membership.clusterId()
  const { logs, overrides, passwords } = await openLogs(start, clusterId)
  const { brokerId } = logs
  const network = await openNetwork(start, loginFile)
  const { endpoints, logins, security } = network
  const metadata = new MetadataCache()
  const alterPartition: ControllerLink['alterPartition'] = (request, how) => control.link.alterPartition(request, how)
  const { replicas, leaderQuota } = makeReplicas(start, network, { logs, overrides, metadata, alterPartition })
  const history = await History.open(host, join(logs.livePaths[0], 'ottla-history.jsonl'))
  undo(() => history.close())
  const shared = { brokerId, metadata, replicas, history }
  const groups = makeGroups(start, shared)
  watchDirectories(start, logs, onFailure)
  registrar = stores.registrarOf({
    directory: logs.livePaths[0],
    registration: () => ({
      id: brokerId,
      endpoints: endpoints.registered.map((endpoint) => ({ ...endpoint, securityProtocol: logins.protocolOf(endpoint.listener) })),
      rack: values['broker.rack'] ?? undefined,
      jmxPort: -1,
    }),
  })
  const control = makeController(start, network, shared)
  const transactions = new TransactionRooms(host, {
    ...shared,
    settings,
    groups,
    interBrokerListener: endpoints.interBroker,
    security,
    topicExists: async (topic) => (await stores.topics.topic(topic)) !== undefined,
    producerIds: control.producerIds,
  })
  return { ...shared, start, clusterId, logs, overrides, passwords, network, leaderQuota, groups, registrar, control, transactions }
}

/** Registers the broker, and loads what it must know before it answers the first request. */
export async function joinCluster(rooms: Rooms): Promise<Authorizer | undefined> {
  const { start, network, metadata, groups, registrar, transactions } = rooms
  const { host, settings, stores, undo } = start
  const { endpoints, logins, credentials, tokens } = network
  const { controller } = rooms.control
  await registrar.start()
  undo(() => registrar.stop())
  endpoints.follow(() => registrar.update())
  await controller.start()
  undo(() => controller.stop())
  // A client that connects right after a restart must not receive UNKNOWN_TOPIC_OR_PARTITION for a topic that exists.
  await metadata.until(() => controller.announcedTopics().every((topic) => metadata.topic(topic)), knowsTopicsMsMax, host.timers)
  groups.start()
  undo(() => groups.stop())
  transactions.start()
  undo(() => transactions.stop())
  await followConfigs(start, network, { ...rooms, controller })
  const authorizer = await Authorizer.start(host, stores.acls, settings)
  undo(() => authorizer?.stop())
  await tokens?.start(() => controller.isActive)
  undo(() => tokens?.stop())
  if (endpoints.bound.some(({ listener }) => logins.needsLogin(listener))) await credentials.load()
  return authorizer
}
