/** What clients may do: the super users in the broker's settings, and the ACLs of the cluster. */
import type { Host, Logger } from '../../host/host.ts'
import { Seldom } from '../../host/seldom.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import type { AclStore } from '../metadata/acl-store.ts'
import type { Operation, ResourceType } from '../protocol/acls.ts'
import { Acls, type AclClient } from './acls.ts'

export class Authorizer {
  readonly acls: Acls
  readonly store: AclStore
  readonly #superUsers: ReadonlySet<string>
  readonly #log: Logger
  readonly #denials: Seldom

  private constructor(host: Host, store: AclStore, settings: NonNullable<BrokerSettings['authorizer']>) {
    this.acls = new Acls(settings)
    this.store = store
    this.#superUsers = settings.superUsers
    this.#log = host.logger.named('kafka.security')
    this.#denials = new Seldom(host.clock)
  }
  /** Undefined without an authorizer. Rejects if the ACLs cannot be loaded: without them the broker must not serve. */
  static async start(host: Host, store: AclStore, { authorizer: settings }: BrokerSettings): Promise<Authorizer | undefined> {
    if (!settings) return undefined
    const authorizer = new Authorizer(host, store, settings)
    await store.follow((resource, acls) => authorizer.acls.set(resource, acls))
    return authorizer
  }
  stop(): Promise<void> {
    return this.store.stop()
  }

  allows(client: AclClient, operation: Operation, type: ResourceType, name: string): boolean {
    return this.#superUsers.has(client.principal) || this.acls.allows(client, operation, type, name)
  }
  allowsOnAny(client: AclClient, operation: Operation, type: ResourceType): boolean {
    return this.#superUsers.has(client.principal) || this.acls.allowsOnAny(client, operation, type)
  }
  /** Logs a refused request. A client that repeats it is logged once a minute. */
  denied({ principal, host }: AclClient, [operation, type, name]: readonly [Operation, ResourceType, string], api: string): void {
    const facts = this.#denials.due(`${principal} ${host} ${operation} ${type} ${name} ${api}`)
    if (facts) this.#log.info('denied by the ACLs', { principal, from: host, operation, type, name, api, ...facts })
  }
}
