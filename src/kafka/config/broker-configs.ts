/** The configuration keys of a broker of Kafka 3.9. */
import { coordinatorConfigs } from './broker/coordinators.ts'
import { identityConfigs } from './broker/identity.ts'
import { kraftConfigs } from './broker/kraft.ts'
import { listenerConfigs } from './broker/listeners.ts'
import { logConfigs } from './broker/log.ts'
import { quotaConfigs } from './broker/quotas.ts'
import { securityConfigs } from './broker/security.ts'
import { tieredStorageConfigs } from './broker/tiered-storage.ts'
import { topicAndReplicaConfigs } from './broker/topics.ts'
import type { Definition, ValuesOf } from './definition.ts'

export const brokerConfigs = {
  ...identityConfigs,
  ...listenerConfigs,
  ...logConfigs,
  ...topicAndReplicaConfigs,
  ...coordinatorConfigs,
  ...securityConfigs,
  ...quotaConfigs,
  ...tieredStorageConfigs,
  ...kraftConfigs,
}
export type BrokerKey = keyof typeof brokerConfigs
/** All keys with their typed values: `config['log.segment.bytes']` is a number. */
export type BrokerConfig = ValuesOf<typeof brokerConfigs>

export function brokerDefinition(name: string): Definition | undefined {
  return Object.hasOwn(brokerConfigs, name) ? (brokerConfigs as Record<string, Definition>)[name] : undefined
}

/** `listener.name.<listener>.[<mechanism>.]<key>` is checked like `<key>`. */
export function baseDefinition(name: string): Definition | undefined {
  const own = brokerDefinition(name)
  if (own) return own
  const listener = /^listener\.name\.[^.]+\.(.+)$/.exec(name)
  return listener ? (brokerDefinition(listener[1]) ?? brokerDefinition(listener[1].slice(listener[1].indexOf('.') + 1))) : undefined
}

/** Keys of old tutorials that recent releases do not know, with their replacement. */
export const removedBrokerConfigs: Readonly<Record<string, string>> = {
  'port': 'removed in Kafka 3.0; use listeners=PLAINTEXT://:PORT',
  'host.name': 'removed in Kafka 3.0; use listeners=PLAINTEXT://HOST:PORT',
  'advertised.port': 'removed in Kafka 3.0; use advertised.listeners=PLAINTEXT://HOST:PORT',
  'advertised.host.name': 'removed in Kafka 3.0; use advertised.listeners=PLAINTEXT://HOST:PORT',
  'zookeeper.connection.timeout': 'use zookeeper.connection.timeout.ms',
  'zookeeper.sync.time.ms': 'removed in Kafka 3.0',
  'quota.producer.default': 'removed in Kafka 3.0; set quotas with kafka-configs.sh',
  'quota.consumer.default': 'removed in Kafka 3.0; set quotas with kafka-configs.sh',
}

/** Groups of keys with the same meaning. The first one that is set counts. */
const synonymGroups: readonly (readonly BrokerKey[])[] = [
  ['log.roll.ms', 'log.roll.hours'],
  ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
]

/** The key and its synonyms, in the order in which they count. */
export function brokerSynonyms(name: string): readonly string[] {
  if (name === 'log.flush.interval.ms') return ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms']
  for (const group of synonymGroups) if ((group as readonly string[]).includes(name)) return group
  const listener = /^listener\.name\.[^.]*\.(.*)$/.exec(name)
  return listener ? [name, listener[1]] : [name]
}
