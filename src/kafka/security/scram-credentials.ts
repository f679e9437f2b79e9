/** SCRAM credentials of users. They are in the same configuration as the user's quotas, and all brokers of the cluster share them. */
import type { Logger } from '../../host/host.ts'
import { decodeCredential, scramMechanisms, type ScramCredential, type ScramMechanism } from '../../security/scram.ts'
import { UnreadableError } from '../metadata/store-errors.ts'
import { sanitize, isUser, type ConfigStore } from '../metadata/config-store.ts'

export class ScramCredentials {
  readonly #configs: Pick<ConfigStore, 'all'>
  readonly #log: Logger
  /** By the user's sanitized name, then by mechanism. */
  readonly #users = new Map<string, ReadonlyMap<string, ScramCredential>>()
  #loading: Promise<void> | undefined

  constructor(configs: Pick<ConfigStore, 'all'>, logger: Logger) {
    this.#configs = configs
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

  /** The first call reads the credentials of all users. Rejects if the store cannot be read; the next call tries again. */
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
    for (const [entity, config] of await this.#configs.all('users', isUser)) {
      // What `set` received meanwhile is newer.
      if (this.#users.has(entity)) continue
      if (config instanceof UnreadableError)
        this.#log.error('the credentials of a user cannot be read, so the user cannot log in. Set them again with kafka-configs.sh', {
          error: config,
        })
      else this.set(entity, config)
    }
  }
}
