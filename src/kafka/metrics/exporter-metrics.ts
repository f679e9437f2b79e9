/**
 * Topics and consumer groups under the names of kafka_exporter. Each value comes from one broker only, so that sums over all brokers are
 * right: those of a partition from its leader, those of a group from its coordinator, and those of the cluster from the controller.
 */
import { describeGroup, groupOffsets, lagOf } from '../admin/groups.ts'
import type { KafkaClient } from '../client/client.ts'
import type { BrokerState } from './broker-metrics.ts'
import type { MetricsText } from '../../metrics/text.ts'

export function writeTopicMetrics(out: MetricsText, { controller, metadata, replicas }: BrokerState): void {
  if (controller.isActive) {
    out.gauge('kafka_brokers', metadata.brokers.size)
    for (const { name, partitions } of metadata.topics()) out.gauge('kafka_topic_partitions', partitions.length, { topic: name })
  }
  for (const { topic, index, leader, highWatermark, log, leadership } of replicas.all()) {
    if (!leader) continue
    const labels = { topic, partition: index }
    const figures = {
      current_offset: highWatermark,
      oldest_offset: log.logStartOffset,
      leader: leadership!.leaderId,
      leader_is_preferred: leadership!.leaderId === leader.replicas[0] ? 1 : 0,
      replicas: leader.replicas.length,
      in_sync_replica: leader.isr.length,
      under_replicated_partition: leader.isr.length < leader.replicas.length ? 1 : 0,
    }
    for (const [name, value] of Object.entries(figures)) out.gauge(`kafka_topic_partition_${name}`, value, labels)
  }
}

/** `client` asks the leaders of partitions that this broker does not have for their ends. */
export async function writeGroupMetrics(out: MetricsText, { groups }: BrokerState, client: KafkaClient): Promise<void> {
  const { groups: coordinated } = groups.list({ statesFilter: [], typesFilter: [] })
  for (const { groupId } of coordinated) {
    const description = await describeGroup(client, groupId)
    out.gauge('kafka_consumergroup_members', description.members.length, { consumergroup: groupId })
    const sums = new Map<string, { offset: number; lag: number }>()
    for (const one of await groupOffsets(client, description)) {
      if (!one.at || one.committed === undefined) continue
      const labels = { consumergroup: groupId, topic: one.at.topic, partition: one.at.partition }
      const lag = lagOf(one)
      const sum = sums.get(one.at.topic) ?? { offset: 0, lag: 0 }
      sums.set(one.at.topic, { offset: sum.offset + one.committed, lag: sum.lag + (lag ?? 0) })
      out.gauge('kafka_consumergroup_current_offset', one.committed, labels)
      if (lag !== undefined) out.gauge('kafka_consumergroup_lag', lag, labels)
    }
    for (const [topic, { offset, lag }] of sums) {
      out.gauge('kafka_consumergroup_current_offset_sum', offset, { consumergroup: groupId, topic })
      out.gauge('kafka_consumergroup_lag_sum', lag, { consumergroup: groupId, topic })
    }
  }
}
