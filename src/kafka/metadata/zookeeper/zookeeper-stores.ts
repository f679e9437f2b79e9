/** The stores of a cluster in ZooKeeper mode. They share one session. */
import type { Host } from '../../../host/host.ts'
import type { MetadataStores } from '../stores.ts'
import { BrokerRegistrar } from './broker-registrar.ts'
import { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { ZooKeeperAcls } from './zookeeper-acls.ts'
import { ZooKeeperConfigs } from './zookeeper-configs.ts'
import type { ZooKeeperSessionOptions } from './zookeeper-sessions.ts'
import { ZooKeeperTokens } from './zookeeper-tokens.ts'

export interface ZooKeeperStores extends MetadataStores {
  /** For the controller, which uses the same session. */
  readonly zookeeper: KafkaZooKeeper
}

export async function openZooKeeperStores(host: Host, connection: ZooKeeperSessionOptions): Promise<ZooKeeperStores> {
  const zookeeper = await KafkaZooKeeper.connect(host, connection)
  await zookeeper.makePersistentPaths().catch(async (error: unknown) => {
    await zookeeper.close().catch(() => undefined)
    throw error
  })
  return {
    zookeeper,
    topics: zookeeper,
    configs: new ZooKeeperConfigs(host, zookeeper),
    acls: new ZooKeeperAcls(host, zookeeper),
    tokens: new ZooKeeperTokens(host, zookeeper),
    producerIds: zookeeper,
    membership: zookeeper,
    registrarOf: (member) => new BrokerRegistrar(host, { ...member, zookeeper, connection }),
    close: () => zookeeper.close(),
  }
}
