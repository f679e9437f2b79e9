/** Lets the listeners answer requests, and the metrics show the services. */
import { MetricsServer } from '../../metrics/metrics-server.ts'
import { Traffic } from '../../metrics/traffic.ts'
import type { Authorizer } from '../../security/authorizer.ts'
import { Dispatcher } from '../dispatch.ts'
import { FetchSessions } from '../fetch-sessions.ts'
import { handlers } from '../handlers/table.ts'
import type { BrokerServices } from '../services.ts'
import { SlowRequests } from '../slow-requests.ts'
import { TopicAdmin } from '../topic-admin.ts'
import type { Rooms } from './rooms.ts'

export function serveRequests(rooms: Rooms, authorizer: Authorizer | undefined): BrokerServices {
  const { start, brokerId, metadata, control, transactions } = rooms
  const { host, settings, values, stores, undo } = start
  const { listeners, endpoints, tokens, quotas } = rooms.network
  const { controller } = control
  const traffic = values['metrics.port'] === null ? undefined : new Traffic(host.clock)
  const slowRequests = new SlowRequests(host, settings)
  undo(() => slowRequests.close())
  const services: BrokerServices = {
    host,
    loggerLevels: host.logger.levels,
    brokerId,
    clusterId: rooms.clusterId,
    settings,
    authorizer,
    tokens,
    quotas,
    passwords: rooms.passwords,
    checkTls: (changed) => listeners.checkTls(changed),
    isAdvertised: (listener, localAddress) => endpoints.isAdvertised(listener, localAddress),
    apis: handlers.map(({ api }) => api),
    stores,
    oldOffsets: start.oldOffsets,
    metadata,
    logs: rooms.logs,
    replicas: rooms.replicas,
    traffic,
    slowRequests,
    leaderQuota: rooms.leaderQuota,
    groups: rooms.groups,
    history: rooms.history,
    controller,
    controllerRequests: control.requests,
    topics: new TopicAdmin(host, { store: stores.topics, metadata, settings, controller, brokerId }),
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
  return services
}

/** Undefined without `metrics.port`. */
export async function serveMetrics({ start, network, control }: Rooms, services: BrokerServices): Promise<MetricsServer | undefined> {
  const { listeners, endpoints, security } = network
  const { traffic } = services
  if (!traffic) return undefined
  const own = endpoints.registered.find(({ listener }) => listener === endpoints.interBroker)!
  return MetricsServer.start(start.host, {
    port: start.values['metrics.port']!,
    state: { ...services, traffic, connections: () => listeners.connectionsByListener(), uncleanElections: control.uncleanElections },
    client: { bootstrapServers: [own], security },
  })
}
