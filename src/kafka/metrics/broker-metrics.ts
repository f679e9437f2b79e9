/** The state of a broker under the names that Prometheus' JMX exporter gives to the metrics of Apache's broker. */
import type { Controller } from '../controller/controller.ts'
import type { GroupCoordinator } from '../groups/group-coordinator.ts'
import type { LogManager } from '../log/log-manager.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import type { MetricsText } from '../../metrics/text.ts'
import type { Traffic, TopicTraffic } from './traffic.ts'

export interface BrokerState {
  readonly brokerId: number
  readonly traffic: Traffic
  readonly replicas: ReplicaManager
  readonly logs: LogManager
  readonly controller: Controller
  readonly metadata: MetadataCache
  readonly groups: GroupCoordinator
  /** The number of clients, by the name of their listener. */
  readonly connections: () => ReadonlyMap<string, number>
  /** Since the start of this broker. */
  readonly uncleanElections: () => number
}
const topicCounters: readonly (readonly [name: string, of: keyof TopicTraffic])[] = [
  ['messagesin', 'messagesIn'],
  ['bytesin', 'bytesIn'],
  ['bytesout', 'bytesOut'],
  ['replicationbytesout', 'replicationBytesOut'],
  ['totalproducerequests', 'produceRequests'],
  ['failedproducerequests', 'failedProduceRequests'],
  ['totalfetchrequests', 'fetchRequests'],
  ['failedfetchrequests', 'failedFetchRequests'],
]

export function writeBrokerMetrics(out: MetricsText, state: BrokerState): void {
  for (const topic of state.traffic.topics.keys()) if (!state.metadata.topic(topic)) state.traffic.forget(topic)
  writeTraffic(out, state.traffic)
  writeReplicas(out, state)
  writeController(out, state)
  for (const log of state.logs.all()) {
    const labels = { topic: log.topic, partition: log.partition }
    out.gauge('kafka_log_log_size', log.size, labels)
    out.gauge('kafka_log_log_numlogsegments', log.segments.length, labels)
    out.gauge('kafka_log_log_logstartoffset', log.logStartOffset, labels)
    out.gauge('kafka_log_log_logendoffset', log.logEndOffset, labels)
  }
  out.gauge('kafka_log_logmanager_offlinelogdirectorycount', state.logs.offlineCount)
  out.gauge('kafka_coordinator_group_groupmetadatamanager_numgroups', state.groups.groupCount)
  for (const [listener, count] of state.connections())
    out.gauge('kafka_server_socket_server_metrics_connection_count', count, { listener, networkProcessor: 0 })
}

/** Apache has each counter for every topic, and once without a topic for all of them. */
function writeTraffic(out: MetricsText, { topics, others, requests }: Traffic): void {
  for (const [name, of] of topicCounters) {
    const family = `kafka_server_brokertopicmetrics_${name}_total`
    out.counter(
      family,
      [...topics.values()].reduce((sum, traffic) => sum + traffic[of], others[of]),
    )
    for (const [topic, traffic] of topics) out.counter(family, traffic[of], { topic })
  }
  for (const [request, times] of requests) {
    out.counter('kafka_network_requestmetrics_requests_total', times.count, { request })
    out.counter('kafka_network_requestmetrics_totaltimems_count', times.count, { request })
    for (const quantile of ['0.50', '0.75', '0.95', '0.98', '0.99', '0.999'])
      out.gauge('kafka_network_requestmetrics_totaltimems', times.quantile(Number(quantile), { recent: true }) ?? 0, { request, quantile })
  }
}

function writeReplicas(out: MetricsText, { replicas, brokerId, metadata }: BrokerState): void {
  const totals = {
    leadercount: 0,
    partitioncount: 0,
    underreplicatedpartitions: 0,
    underminisrpartitioncount: 0,
    atminisrpartitioncount: 0,
  }
  let offline = 0
  for (const { topic, index, leader, highWatermark, log, failure } of replicas.all()) {
    totals.partitioncount++
    if (failure) offline++
    if (!leader) continue
    totals.leadercount++
    const labels = { topic, partition: index }
    const facts = {
      underreplicated: leader.isr.length < leader.replicas.length,
      underminisr: leader.isr.length < leader.minIsr,
      atminisr: leader.isr.length === leader.minIsr,
    }
    if (facts.underreplicated) totals.underreplicatedpartitions++
    if (facts.underminisr) totals.underminisrpartitioncount++
    if (facts.atminisr) totals.atminisrpartitioncount++
    for (const [name, holds] of Object.entries(facts)) out.gauge(`kafka_cluster_partition_${name}`, holds ? 1 : 0, labels)
    out.gauge('kafka_cluster_partition_insyncreplicascount', leader.isr.length, labels)
    out.gauge('kafka_cluster_partition_replicascount', leader.replicas.length, labels)
    out.gauge('kafka_cluster_partition_laststableoffsetlag', Math.max(0, highWatermark - log.lastStableOffset), labels)
  }
  for (const [name, value] of Object.entries(totals)) out.gauge(`kafka_server_replicamanager_${name}`, value)
  out.gauge('kafka_server_replicamanager_offlinereplicacount', offline)
  out.gauge('kafka_server_kafkaserver_brokerstate', metadata.brokers.has(brokerId) ? 3 : 1)
}

/** Other brokers than the controller report zeros, so that a sum over all brokers is right. */
function writeController(out: MetricsText, { controller, metadata, uncleanElections }: BrokerState): void {
  out.counter('kafka_controller_controllerstats_uncleanleaderelections_total', uncleanElections())
  const { isActive } = controller
  const topics = isActive ? [...metadata.topics()] : []
  const partitions = topics.flatMap((topic) => topic.partitions.filter((partition) => partition !== undefined))
  const figures = {
    activecontrollercount: isActive ? 1 : 0,
    offlinepartitionscount: partitions.filter(({ leader }) => leader < 0).length,
    preferredreplicaimbalancecount: partitions.filter(({ leader, replicas }) => leader !== replicas[0]).length,
    globaltopiccount: topics.length,
    globalpartitioncount: partitions.length,
    activebrokercount: isActive ? metadata.brokers.size : 0,
  }
  for (const [name, value] of Object.entries(figures)) out.gauge(`kafka_controller_kafkacontroller_${name}`, value)
}
