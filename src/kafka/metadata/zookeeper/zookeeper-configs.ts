/** Follows `/config/changes`. Each notification reloads the configuration of its entity and passes it on. */
import type { Host, Logger } from '../../../host/host.ts'
import { decodeConfigChange, type ConfigChange } from './config-znodes.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { Notifications } from './notifications.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'

type ConfigChangeHandler = (change: ConfigChange, overrides: Readonly<Record<string, string>>) => void | Promise<void>

export class ConfigChanges {
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #handler: ConfigChangeHandler
  readonly #notifications: Notifications

  constructor(host: Host, zookeeper: KafkaZooKeeper, handler: ConfigChangeHandler) {
    this.#log = host.logger.named('kafka.metadata')
    this.#zookeeper = zookeeper
    this.#handler = handler
    this.#notifications = new Notifications(host, zookeeper, {
      path: paths.configChanges,
      apply: (name, data) => this.#apply(name, data),
    })
  }
  start(): Promise<void> {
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
      await this.#handler(change, await this.#zookeeper.entityConfig(change.type, change.entity))
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error(
        'a changed configuration cannot be read; the previous one stays in force. Set it again with kafka-configs.sh or kafka-topics.sh',
        { error },
      )
    }
  }
}
