/** Connects the partitions of this broker with their logs, the other brokers and the limits of replication. */
import type { LogManager } from '../../log/log-manager.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { ReplicaManager } from '../../replication/replica-manager.ts'
import { ReplicationQuota } from '../../replication/replication-quota.ts'
import type { ControllerLink } from '../controller-link.ts'
import type { TopicOverrides } from '../topic-overrides.ts'
import type { Network } from './network.ts'
import type { Start } from './start.ts'

const throttleKeys = {
  leader: ['leader.replication.throttled.rate', 'leader.replication.throttled.replicas'],
  follower: ['follower.replication.throttled.rate', 'follower.replication.throttled.replicas'],
} as const

export function makeReplicas(
  { host, settings, values, brokerEpoch }: Start,
  { endpoints, security }: Network,
  rooms: { logs: LogManager; overrides: TopicOverrides; metadata: MetadataCache; alterPartition: ControllerLink['alterPartition'] },
) {
  const { logs, overrides, metadata, alterPartition } = rooms
  const { brokerId } = logs
  const quotaOf = (side: 'leader' | 'follower') => {
    const [rate, list] = throttleKeys[side]
    return new ReplicationQuota({
      brokerId,
      rate: () => settings.values[rate],
      listOf: (topic) => overrides.config(topic)[list],
      windowCount: values['replication.quota.window.num'],
      windowMs: values['replication.quota.window.size.seconds'] * 1_000,
    })
  }
  const replicas = new ReplicaManager({
    host,
    brokerId,
    logs,
    brokerEpoch,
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
    followerQuota: quotaOf('follower'),
    alterPartition,
  })
  metadata.onChange(({ removed }) => {
    for (const { topic } of removed) if (!metadata.topic(topic)) overrides.forget(topic)
  })
  return { replicas, leaderQuota: quotaOf('leader') }
}
