/** The paths of Kafka's znodes, relative to the chroot of `zookeeper.connect`. */
import { configTypes, type ConfigType } from '../config-store.ts'

export const paths = {
  clusterId: '/cluster/id',
  sequenceId: '/brokers/seqid',
  brokers: '/brokers/ids',
  broker: (id: number) => `/brokers/ids/${id}`,
  topics: '/brokers/topics',
  topic: (topic: string) => `/brokers/topics/${topic}`,
  partitions: (topic: string) => `/brokers/topics/${topic}/partitions`,
  partition: (topic: string, index: number) => `/brokers/topics/${topic}/partitions/${index}`,
  partitionState: (topic: string, index: number) => `/brokers/topics/${topic}/partitions/${index}/state`,
  controller: '/controller',
  controllerEpoch: '/controller_epoch',
  /** Exists while the cluster is being migrated to KRaft. */
  migration: '/migration',
  configs: '/config',
  entityConfigs: (type: ConfigType) => `/config/${type}`,
  /** The entity's name as in the path: topics, broker ids and `<default>` unchanged, all others sanitized. */
  entityConfig: (type: ConfigType, entity: string) => `/config/${type}/${entity}`,
  configChanges: '/config/changes',
  configChange: '/config/changes/config_change_',
  deletedTopics: '/admin/delete_topics',
  deletedTopic: (topic: string) => `/admin/delete_topics/${topic}`,
  reassignment: '/admin/reassign_partitions',
  preferredElection: '/admin/preferred_replica_election',
  isrChanges: '/isr_change_notification',
  logDirEvents: '/log_dir_event_notification',
  logDirEvent: '/log_dir_event_notification/log_dir_event_',
  producerIds: '/latest_producer_id_block',
  feature: '/feature',
  committedOffset: (group: string, topic: string, partition: number) => `/consumers/${group}/offsets/${topic}/${partition}`,
  tokens: '/delegation_token/tokens',
  token: (id: string) => `/delegation_token/tokens/${id}`,
  tokenChanges: '/delegation_token/token_changes',
  /** Below them are the types of resources, and below those the resources. */
  acls: { LITERAL: '/kafka-acl', PREFIXED: '/kafka-acl-extended/prefixed' },
  aclChanges: { LITERAL: '/kafka-acl-changes', PREFIXED: '/kafka-acl-extended-changes' },
} as const

/** Created by the first broker, without data. */
export const persistentPaths = [
  '/consumers',
  paths.brokers,
  paths.topics,
  paths.configChanges,
  paths.deletedTopics,
  paths.sequenceId,
  paths.isrChanges,
  paths.producerIds,
  paths.logDirEvents,
  ...configTypes.map((type) => paths.entityConfigs(type)),
] as const

/** The number at the end of a sequential znode's name. */
export const sequenceOf = (name: string): number => Number.parseInt(name.slice(-10), 10)
