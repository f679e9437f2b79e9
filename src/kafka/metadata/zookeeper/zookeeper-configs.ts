/** The configurations below `/config`. Each notification in `/config/changes` reloads the configuration of its entity. */
import type { Host, Logger } from '../../../host/host.ts'
import type { ConfigChange, ConfigStore, ConfigType, ConfigOverrides, ConfigReceiver } from '../config-store.ts'
import { inBatches } from '../in-batches.ts'
import { UnreadableError, unreadable } from '../store-errors.ts'
import { decodeConfigChange } from './config-znodes.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { Notifications } from './notifications.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'
import { ignore } from './zookeeper-sessions.ts'

export class ZooKeeperConfigs implements ConfigStore {
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #notifications: Notifications
  #receive: ConfigReceiver = () => {}

  constructor(host: Host, zookeeper: KafkaZooKeeper) {
    this.#log = host.logger.named('kafka.metadata')
    this.#zookeeper = zookeeper
    this.#notifications = new Notifications(host, zookeeper, {
      path: paths.configChanges,
      apply: (name, data) => this.#apply(name, data),
    })
  }

  get(type: ConfigType, entity: string): Promise<ConfigOverrides> {
    return this.#zookeeper.entityConfig(type, entity)
  }
  async all(type: ConfigType, isWanted?: (entity: string) => boolean): Promise<Map<string, ConfigOverrides | UnreadableError>> {
    const names = await this.#zookeeper.entityNames(type)
    const entities = type === 'users' ? (await inBatches(names, (user) => this.#withClients(user))).flat() : names
    const wanted = isWanted ? entities.filter(isWanted) : entities
    return new Map(await inBatches(wanted, async (entity) => [entity, await this.get(type, entity).catch(unreadable)]))
  }
  async #withClients(user: string): Promise<string[]> {
    const clients = await this.#zookeeper
      .run((zk) => zk.listChildren(`${paths.entityConfig('users', user)}/clients`))
      .catch(ignore('noNode'))
    return [user, ...(clients ?? []).map((client) => `${user}/clients/${client}`)]
  }
  async set(type: ConfigType, entity: string, overrides: ConfigOverrides): Promise<void> {
    await this.#zookeeper.setEntityConfig(type, entity, overrides)
    await this.announce({ type, entity })
  }
  rewrite(type: ConfigType, entity: string, overrides: ConfigOverrides): Promise<void> {
    return this.#zookeeper.setEntityConfig(type, entity, overrides, { mayBeDown: true })
  }

  follow(receive: ConfigReceiver): Promise<void> {
    this.#receive = receive
    return this.#notifications.start()
  }
  stop(): Promise<void> {
    return this.#notifications.stop()
  }
  /**
   * Notifies all brokers of a stored change. Resolves when this broker has applied it, so that the client finds it in force here, or after
   * 5 seconds. The other brokers apply it when they receive the notification. Rejects when the notification cannot be written.
   */
  async announce(change: ConfigChange): Promise<void> {
    await this.#notifications.applied(await this.#zookeeper.notifyConfigChange(change))
  }
  /** An unreadable notification is logged and skipped, so that later ones are applied. */
  async #apply(name: string, data: Uint8Array | null): Promise<void> {
    try {
      const change = decodeConfigChange(name, data)
      await this.#receive(change, await this.get(change.type, change.entity))
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error(
        'a changed configuration cannot be read; the previous one stays in force. Set it again with kafka-configs.sh or kafka-topics.sh',
        { error },
      )
    }
  }
}
