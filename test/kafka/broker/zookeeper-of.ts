import type { BrokerServices } from '../../../src/kafka/broker/services.ts'
import type { KafkaZooKeeper } from '../../../src/kafka/metadata/zookeeper/kafka-zookeeper.ts'
import type { ZooKeeperStores } from '../../../src/kafka/metadata/zookeeper/zookeeper-stores.ts'

/** The session of a running broker, for tests that read or damage its znodes. */
export const zooKeeperOf = ({ stores }: BrokerServices): KafkaZooKeeper => (stores as ZooKeeperStores).zookeeper
