/** Answers the requests about ACLs without a broker: the first ACLs are needed before the first broker starts. */
import type { Host } from '../../host/host.ts'
import { parseBrokerConfig } from '../config/broker-settings.ts'
import { KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import type { ZooKeeperSessionOptions } from '../metadata/zookeeper/zookeeper-sessions.ts'
import { Authorizer } from '../security/authorizer.ts'
import { addAcls, findAcls, removeAcls } from './acl-answers.ts'

export class AclsInZooKeeper {
  readonly #zookeeper: KafkaZooKeeper
  readonly #authorizer: Authorizer

  private constructor(zookeeper: KafkaZooKeeper, authorizer: Authorizer) {
    this.#zookeeper = zookeeper
    this.#authorizer = authorizer
  }
  static async open(host: Host, connection: ZooKeeperSessionOptions): Promise<AclsInZooKeeper> {
    const zookeeper = await KafkaZooKeeper.connect(host, connection)
    const { settings } = parseBrokerConfig([
      { key: 'zookeeper.connect', value: connection.connect },
      { key: 'authorizer.class.name', value: 'kafka.security.authorizer.AclAuthorizer' },
    ])
    return new AclsInZooKeeper(zookeeper, (await Authorizer.start(host, zookeeper, settings!))!)
  }
  async close(): Promise<void> {
    await this.#authorizer.stop()
    await this.#zookeeper.close()
  }

  find(filter: Parameters<typeof findAcls>[1]): ReturnType<typeof findAcls> {
    return findAcls(this.#authorizer, filter)
  }
  add(request: Parameters<typeof addAcls>[1]): ReturnType<typeof addAcls> {
    return addAcls(this.#authorizer, request)
  }
  remove(request: Parameters<typeof removeAcls>[1]): ReturnType<typeof removeAcls> {
    return removeAcls(this.#authorizer, request)
  }
}
