/** The ACLs of the cluster in ZooKeeper, which all brokers share. */
import type { Host, Logger } from '../../../host/host.ts'
import { isZooKeeperError } from '../../../zookeeper/client/errors.ts'
import {
  aclPath,
  aclPatterns,
  aclTypePath,
  aclTypes,
  decodeAclChange,
  decodeAcls,
  encodeAclChange,
  encodeAcls,
  type Acl,
  type AclPattern,
  type AclResource,
} from './acl-znodes.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { Notifications } from './notifications.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'
import { makePath } from './zookeeper-sessions.ts'
import type { Acls } from '../../security/acls.ts'

/** Other brokers may change the same znode at the same time. */
const conflictsMax = 10

export class AclStore {
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #acls: Acls
  readonly #changes: Readonly<Record<AclPattern, Notifications>>

  constructor(host: Host, zookeeper: KafkaZooKeeper, acls: Acls) {
    this.#log = host.logger.named('kafka.security')
    this.#zookeeper = zookeeper
    this.#acls = acls
    const changesOf = (pattern: AclPattern): Notifications =>
      new Notifications(host, zookeeper, {
        path: paths.aclChanges[pattern],
        apply: (name, data) => this.#changed(pattern, name, data),
      })
    this.#changes = { LITERAL: changesOf('LITERAL'), PREFIXED: changesOf('PREFIXED') }
    // Notifications may have been deleted while this broker had no session.
    zookeeper.sessions.follow({ renewed: () => this.#load() })
  }

  /** Rejects if the ACLs cannot be read: without them the broker must not serve. */
  async start(): Promise<void> {
    for (const pattern of aclPatterns) {
      await this.#zookeeper.run((zk) => makePath(zk, paths.aclChanges[pattern]))
      for (const type of aclTypes) await this.#zookeeper.run((zk) => makePath(zk, aclTypePath(pattern, type)))
      // Changes during the load are not missed this way.
      await this.#changes[pattern].start()
    }
    await this.#load()
  }
  async stop(): Promise<void> {
    await Promise.all(aclPatterns.map((pattern) => this.#changes[pattern].stop()))
  }

  /**
   * Replaces the ACLs of a resource by what `edit` makes of them. Resolves when this broker has applied them. The others follow when they
   * receive the notification.
   */
  async change(resource: AclResource, edit: (acls: readonly Acl[]) => readonly Acl[]): Promise<void> {
    const path = aclPath(resource)
    for (let conflicts = 0; ; conflicts++) {
      const { acls, version } = await this.#read(path)
      const next = edit(acls)
      // After a conflict the znode may be as wanted because of this very request, whose answer was lost.
      if (next.length === acls.length && next.every((acl, index) => acl === acls[index])) {
        if (conflicts === 0) return
        break
      }
      try {
        await this.#zookeeper.run(async (zk) => {
          if (next.length === 0) await zk.delete(path, version)
          else if (version !== undefined) await zk.setData(path, encodeAcls(next), version)
          else {
            await makePath(zk, path.slice(0, path.lastIndexOf('/')))
            await zk.create(path, encodeAcls(next))
          }
        })
        break
      } catch (error) {
        if (!isZooKeeperError(error, 'badVersion', 'nodeExists', 'noNode') || conflicts === conflictsMax) throw error
      }
    }
    const prefix = `${paths.aclChanges[resource.pattern]}/acl_changes_`
    const { stat } = await this.#zookeeper.run((zk) =>
      zk.createWithStat(prefix, encodeAclChange(resource), { mode: 'persistentSequential' }),
    )
    await this.#changes[resource.pattern].applied(stat.czxid)
  }

  async #changed(pattern: AclPattern, name: string, data: Uint8Array | null): Promise<void> {
    try {
      await this.#follow(decodeAclChange(pattern, name, data))
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error('a notification about ACLs cannot be read; reading all ACLs instead', { error })
      await this.#load()
    }
  }
  async #load(): Promise<void> {
    const found = new Set<string>()
    for (const pattern of aclPatterns)
      for (const type of aclTypes) {
        const names = await this.#zookeeper
          .run((zk) => zk.listChildren(aclTypePath(pattern, type)))
          .catch((error: unknown) => {
            if (isZooKeeperError(error, 'noNode')) return []
            throw error
          })
        for (const name of names) found.add(aclPath({ type, pattern, name }))
        await this.#zookeeper.each(names, (name) => this.#follow({ type, pattern, name }))
      }
    for (const { resource } of this.#acls.all()) if (!found.has(aclPath(resource))) await this.#follow(resource)
  }
  async #follow(resource: AclResource): Promise<void> {
    const path = aclPath(resource)
    try {
      this.#acls.set(resource, (await this.#read(path)).acls)
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#acls.set(resource, 'unreadable')
      this.#log.error(
        'the ACLs of a resource cannot be read, so only super users may use it. Delete the znode and add the ACLs again with kafka-acls.sh',
        { path, error },
      )
    }
  }
  async #read(path: string): Promise<{ acls: Acl[]; version: number | undefined }> {
    try {
      const { data, stat } = await this.#zookeeper.run((zk) => zk.getData(path))
      return { acls: decodeAcls(path, data), version: stat.version }
    } catch (error) {
      if (!isZooKeeperError(error, 'noNode')) throw error
      return { acls: [], version: undefined }
    }
  }
}
