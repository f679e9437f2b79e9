/** SCRAM credentials of users. ZooKeeper has them in the same znode as the user's quotas, and all brokers of the cluster share them. */
import type { Logger } from '../../host/host.ts'
import { decodeCredential, scramMechanisms, type ScramCredential, type ScramMechanism } from '../../security/scram.ts'
import type { KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import { sanitize } from '../metadata/zookeeper/znode-paths.ts'

export class ScramCredentials {
  readonly #zookeeper: Pick<KafkaZooKeeper, 'entityConfigs'>
  readonly #log: Logger
  /** By the name of the user's znode, then by mechanism. */
  readonly #users = new Map<string, ReadonlyMap<string, ScramCredential>>()
  #loading: Promise<void> | undefined

  constructor(zookeeper: Pick<KafkaZooKeeper, 'entityConfigs'>, logger: Logger) {
    this.#zookeeper = zookeeper
    this.#log = logger.named('kafka.security')
  }

  /** Takes the changed configuration of a user. */
  set(entity: string, config: Readonly<Record<string, string>>): void {
    const credentials = new Map<string, ScramCredential>()
    for (const mechanism of scramMechanisms.values()) {
      const text = config[mechanism.name]
      if (text === undefined) continue
      const credential = decodeCredential(mechanism, text)
      if (credential) credentials.set(mechanism.name, credential)
      else
        this.#log.error('a stored SCRAM credential cannot be read, so the user cannot log in. Set it again with kafka-configs.sh', {
          user: entity,
          mechanism: mechanism.name,
        })
    }
    this.#users.set(entity, credentials)
  }

  /** The first call reads the credentials of all users. Rejects if ZooKeeper cannot be read; the next call tries again. */
  async of(user: string, { name }: ScramMechanism): Promise<ScramCredential | undefined> {
    await this.load()
    return this.#users.get(sanitize(user))?.get(name)
  }
  load(): Promise<void> {
    return (this.#loading ??= this.#load().catch((error: unknown) => {
      this.#loading = undefined
      throw error
    }))
  }
  async #load(): Promise<void> {
    for (const [entity, config] of await this.#zookeeper.entityConfigs('users')) {
      // What `set` received meanwhile is newer.
      if (this.#users.has(entity)) continue
      if (config instanceof ZnodeError)
        this.#log.error('the credentials of a user cannot be read, so the user cannot log in. Set them again with kafka-configs.sh', {
          error: config,
        })
      else this.set(entity, config)
    }
  }
}
