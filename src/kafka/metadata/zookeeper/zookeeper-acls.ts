/** The ACLs in ZooKeeper: one znode for each resource, and a notification for each change. */
import type { Host, Logger } from '../../../host/host.ts'
import { isZooKeeperError } from '../../../zookeeper/client/errors.ts'
import { aclPatterns, type Acl, type AclPattern, type AclResource, type AclStore, type AclReceiver } from '../acl-store.ts'
import { inBatches } from '../in-batches.ts'
import { aclPath, aclTypePath, aclTypes, decodeAclChange, decodeAcls, encodeAclChange, encodeAcls } from './acl-znodes.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { Notifications } from './notifications.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'
import { makePath, ignore } from './zookeeper-sessions.ts'

/** Other brokers may change the same znode at the same time. */
const conflictsMax = 10

export class ZooKeeperAcls implements AclStore {
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #changes: Readonly<Record<AclPattern, Notifications>>
  /** The resources that were passed on with ACLs, by path. */
  readonly #known = new Map<string, AclResource>()
  #receive: AclReceiver = () => {}

  constructor(host: Host, zookeeper: KafkaZooKeeper) {
    this.#log = host.logger.named('kafka.security')
    this.#zookeeper = zookeeper
    const changesOf = (pattern: AclPattern): Notifications =>
      new Notifications(host, zookeeper, {
        path: paths.aclChanges[pattern],
        apply: (name, data) => this.#changed(pattern, name, data),
      })
    this.#changes = { LITERAL: changesOf('LITERAL'), PREFIXED: changesOf('PREFIXED') }
  }

  async follow(receive: AclReceiver): Promise<void> {
    this.#receive = receive
    for (const pattern of aclPatterns) {
      await this.#zookeeper.run((zk) => makePath(zk, paths.aclChanges[pattern]))
      for (const type of aclTypes) await this.#zookeeper.run((zk) => makePath(zk, aclTypePath(pattern, type)))
      // Changes during the load are not missed this way.
      await this.#changes[pattern].start()
    }
    // Notifications may have been deleted while this broker had no session.
    this.#zookeeper.sessions.follow({ renewed: () => this.#load() })
    await this.#load()
  }
  async stop(): Promise<void> {
    await Promise.all(aclPatterns.map((pattern) => this.#changes[pattern].stop()))
  }

  nameFault(name: string): string | undefined {
    return name.includes('/') || name === '.' || name === '..' ? `ZooKeeper cannot store ACLs for the resource name '${name}'` : undefined
  }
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
      await this.#reload(decodeAclChange(pattern, name, data))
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
        const names = (await this.#zookeeper.run((zk) => zk.listChildren(aclTypePath(pattern, type))).catch(ignore('noNode'))) ?? []
        for (const name of names) found.add(aclPath({ type, pattern, name }))
        await inBatches(names, (name) => this.#reload({ type, pattern, name }))
      }
    for (const [path, resource] of this.#known) if (!found.has(path)) await this.#reload(resource)
  }
  async #reload(resource: AclResource): Promise<void> {
    const path = aclPath(resource)
    let acls: readonly Acl[] | 'unreadable' = 'unreadable'
    try {
      acls = (await this.#read(path)).acls
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error(
        'the ACLs of a resource cannot be read, so only super users may use it. Delete the znode and add the ACLs again with kafka-acls.sh',
        { path, error },
      )
    }
    if (acls === 'unreadable' || acls.length > 0) this.#known.set(path, resource)
    else this.#known.delete(path)
    this.#receive(resource, acls)
  }
  async #read(path: string): Promise<{ acls: Acl[]; version: number | undefined }> {
    const node = await this.#zookeeper.dataOf(path)
    return { acls: decodeAcls(path, node?.data ?? null), version: node?.stat.version }
  }
}
