/**
 * Typed access to Kafka's znodes for brokers and tools. Operations are repeated after a lost connection. The controller's writes are in
 * controller-zookeeper.ts.
 */
import type { Host, Logger } from '../../../host/host.ts'
import { uuidZero } from '../../../wire/schema.ts'
import type { ZooKeeperClient, Watcher } from '../../../zookeeper/client/client.ts'
import { isZooKeeperError, RequestTooLargeError } from '../../../zookeeper/client/errors.ts'
import { topicNameFault } from '../../protocol/topic-names.ts'
import type { ConfigChange, ConfigOverrides, ConfigType } from '../config-store.ts'
import { inBatches } from '../in-batches.ts'
import type { Membership, LiveBroker } from '../membership.ts'
import type { PartitionState } from '../partition-state.ts'
import { TooLargeError, NoControllerError, MigrationError } from '../store-errors.ts'
import type { ProducerIdStore, OldOffsetStore } from '../stores.ts'
import type { TopicAssignment, TopicStore } from '../topic-store.ts'
import { decodeBroker } from './broker-znode.ts'
import {
  decodeClusterId,
  decodeController,
  decodeProducerIds,
  encodeClusterId,
  encodeLogDirEvent,
  encodeProducerIds,
  type ControllerNode,
} from './cluster-znodes.ts'
import { decodeEntityConfig, encodeConfigChange, encodeEntityConfig } from './config-znodes.ts'
import { decodePartitionState } from './partition-state-znode.ts'
import { decodeTopic, encodeTopic, sizeFault } from './topic-znode.ts'
import { ZnodeError } from './znode-json.ts'
import { paths, persistentPaths } from './znode-paths.ts'
import { makePath, ZooKeeperSessions, ignore, type ZooKeeperSessionOptions } from './zookeeper-sessions.ts'

const producerIdBlockLength = 1_000
/** Higher than all ids that are allocated in order. With 40 random bits of blocks added, the result is still a safe integer. */
const strangeIds = 2 ** 40

/** The content of `/controller` and the kind of its owner. */
export interface ControllerOwner {
  readonly node: ControllerNode | ZnodeError
  readonly version: number
  /** The znode belongs to the session of this process. */
  readonly isOwn: boolean
  /** The znode belongs to no session. It was created by a KRaft controller or by hand. */
  readonly isPersistent: boolean
}

export class KafkaZooKeeper implements TopicStore, ProducerIdStore, Membership, OldOffsetStore {
  readonly sizeFault = sizeFault
  readonly sessions: ZooKeeperSessions
  readonly #host: Host
  readonly #log: Logger
  /** The end of the last block that was allocated here. */
  #producerIdTaken = -1
  constructor(host: Host, sessions: ZooKeeperSessions) {
    this.#host = host
    this.#log = host.logger.named('kafka.metadata')
    this.sessions = sessions
  }
  static async connect(host: Host, options: ZooKeeperSessionOptions): Promise<KafkaZooKeeper> {
    return new KafkaZooKeeper(host, await ZooKeeperSessions.open(host, options))
  }
  close(): Promise<void> {
    return this.sessions.close()
  }
  run<T>(operation: (client: ZooKeeperClient, attempt: number) => Promise<T>): Promise<T> {
    return this.sessions.run(operation)
  }

  /** Creates the znodes that every cluster has. */
  async makePersistentPaths(): Promise<void> {
    await Promise.all(persistentPaths.map((path) => this.run((zk) => makePath(zk, path))))
  }
  /** The children of a persistent path, which is recreated if it was deleted. Otherwise no watch would fire for new children. */
  async children(path: string, watch?: Watcher): Promise<string[]> {
    return (await this.childrenOf(path, watch)).names
  }
  /** The same with the zxid that created the path. After another creation, a known name stands for another znode. */
  async childrenOf(path: string, watch?: Watcher): Promise<{ names: string[]; parent: bigint }> {
    const { children, stat } = await this.#below(path, (zk) => zk.getChildren(path, { watch }))
    return { names: children, parent: stat.czxid }
  }
  /** Runs an operation below one of the persistent paths. If the path was deleted, recreates it and tries once more. */
  #below<T>(path: string, operation: (zk: ZooKeeperClient) => Promise<T>): Promise<T> {
    return this.run(async (zk) => {
      try {
        return await operation(zk)
      } catch (error) {
        if (!isZooKeeperError(error, 'noNode')) throw error
        this.#log.error('another program has deleted a znode that every cluster has; creating it again, without its children', { path })
        await makePath(zk, path)
        return operation(zk)
      }
    })
  }
  /**
   * The cluster's id. The first broker creates a random one before there is a controller. A missing or damaged id of an older cluster is
   * not replaced, because no broker could start with its log directories then. Rejects with a ZnodeError instead.
   */
  async clusterId(): Promise<string> {
    const remedy = `Write {"version":"1","id":"<id>"} there, with the cluster.id from meta.properties in a log directory of this cluster`
    const given = async (): Promise<string | undefined> => {
      const known = await this.dataOf(paths.clusterId)
      const found = known && readable(() => decodeClusterId(known.data))
      if (found instanceof ZnodeError) throw new ZnodeError(paths.clusterId, `cannot be read. ${remedy}`, { cause: found })
      return found
    }
    const known = await given()
    if (known !== undefined) return known
    if (await this.run((zk) => zk.exists(paths.controllerEpoch))) {
      // The first broker may have created the id and become controller meanwhile.
      const givenSince = await given()
      if (givenSince !== undefined) return givenSince
      throw new ZnodeError(paths.clusterId, `is missing, although the cluster is not new. ${remedy}`)
    }
    const id = randomUuid(this.#host)
    try {
      await this.run(async (zk) => {
        await makePath(zk, '/cluster')
        await zk.create(paths.clusterId, encodeClusterId(id))
      })
      return id
    } catch (error) {
      if (!isZooKeeperError(error, 'nodeExists')) throw error
      return decodeClusterId((await this.dataOf(paths.clusterId))?.data ?? null)
    }
  }
  /**
   * A new broker id above `reserved.broker.max.id` that no registered broker has and no replica is assigned to. The counter in
   * `/brokers/seqid` starts again when it was deleted. A repeated id would make an empty log directory count as the replicas of the old
   * broker.
   */
  async generateBrokerId(reservedMax: number): Promise<number> {
    const taken = await this.#knownIds()
    for (;;) {
      await this.run((zk) => makePath(zk, paths.sequenceId))
      const id = (await this.run((zk) => zk.setData(paths.sequenceId, Buffer.alloc(0)))).version + reservedMax
      if (!taken.has(id)) return id
    }
  }
  /** The ids of registered brokers and of those with replicas, as far as topics can be read. */
  async #knownIds(): Promise<Set<number>> {
    const ids = new Set(await this.brokerIds())
    await inBatches(await this.topicNames(), async (topic) => {
      try {
        for (const { replicas } of (await this.topic(topic))?.partitions.values() ?? []) for (const id of replicas) ids.add(id)
      } catch (error) {
        if (!(error instanceof ZnodeError)) throw error
      }
    })
    return ids
  }

  async brokerIds(watch?: Watcher): Promise<number[]> {
    return (await this.children(paths.brokers, watch)).map(Number).sort((one, other) => one - other)
  }
  /** Undefined when the broker is not registered or its registration cannot be read. */
  async broker(id: number, watch?: Watcher): Promise<LiveBroker | undefined> {
    const node = await this.dataOf(paths.broker(id), watch)
    try {
      return node && { registration: decodeBroker(id, node.data), epoch: node.stat.czxid }
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error('the registration of a broker cannot be read; treating the broker as absent', { broker: id, error })
      return undefined
    }
  }
  async brokers(watch?: Watcher): Promise<LiveBroker[]> {
    const ids = await this.brokerIds(watch)
    return (await inBatches(ids, (id) => this.broker(id))).filter((broker) => broker !== undefined)
  }

  async topicNames(watch?: Watcher): Promise<string[]> {
    return this.children(paths.topics, watch)
  }
  /** Undefined for an invalid name, for which there can be no topic. */
  async topic(topic: string, watch?: Watcher): Promise<TopicAssignment | undefined> {
    if (topicNameFault(topic) !== undefined) return undefined
    const node = await this.dataOf(paths.topic(topic), watch)
    return node && decodeTopic(topic, node.data)
  }
  /** The topics that exist. */
  async topics(topics: Iterable<string>): Promise<Map<string, TopicAssignment>> {
    const found = await inBatches([...topics], async (topic) => [topic, await this.topic(topic)] as const)
    return new Map(found.filter((entry): entry is [string, TopicAssignment] => entry[1] !== undefined))
  }
  async partitionState(topic: string, index: number): Promise<PartitionState | undefined> {
    return (await this.writtenState(topic, index))?.state
  }
  /** The same with the zxid of its last write. */
  async writtenState(topic: string, index: number, watch?: Watcher): Promise<{ state: PartitionState; zxid: bigint } | undefined> {
    const node = await this.dataOf(paths.partitionState(topic, index), watch)
    return node && { state: decodePartitionState(topic, index, node.data, node.stat.version), zxid: node.stat.mzxid }
  }
  /** Version of the znode with a partition's state, even if it cannot be read; undefined without the znode. */
  async stateVersion(topic: string, index: number): Promise<number | undefined> {
    return (await this.run((zk) => zk.exists(paths.partitionState(topic, index))))?.version
  }
  async addTopic(topic: string, partitions: TopicAssignment['partitions'], overrides: ConfigOverrides): Promise<string | undefined> {
    const topicId = randomUuid(this.#host)
    return (await this.createTopic(topic, { topicId, partitions }, overrides)) ? topicId : undefined
  }
  /** Creates a topic: first its configuration, then the znode that the controller watches. False when the topic exists. */
  async createTopic(topic: string, assignment: TopicAssignment, overrides: ConfigOverrides): Promise<boolean> {
    await this.setEntityConfig('topics', topic, overrides)
    const data = encodeTopic(assignment)
    return this.run(async (zk, attempt) => {
      try {
        await zk.create(paths.topic(topic), data)
        return true
      } catch (error) {
        if (!isZooKeeperError(error, 'nodeExists')) throw error
        // After a lost connection the topic may be from this request. Its random id proves it if the data is equal.
        return attempt > 0 && (await this.dataOf(paths.topic(topic)))?.data?.equals(data) === true
      }
    })
  }
  /** Adds partitions, whatever the version of the znode, as Apache's broker does. The controller watches it. */
  async setTopicAssignment(topic: string, assignment: TopicAssignment): Promise<void> {
    await this.run((zk) => zk.setData(paths.topic(topic), encodeTopic(assignment)))
  }
  /** The same on condition that the topic's assignment is still `from`. Otherwise nothing is written and the result is false. */
  async replaceTopicAssignment(topic: string, from: TopicAssignment, to: TopicAssignment): Promise<boolean> {
    const [before, after] = [encodeTopic(from), encodeTopic(to)]
    return this.run(async (zk, attempt) => {
      const node = await this.dataOf(paths.topic(topic))
      const now = node && encodeTopic(decodeTopic(topic, node.data))
      // The write may have succeeded before the connection was lost.
      if (attempt > 0 && now?.equals(after)) return true
      if (!node || !now?.equals(before)) return false
      try {
        await zk.setData(paths.topic(topic), after, node.stat.version)
        return true
      } catch (error) {
        if (isZooKeeperError(error, 'badVersion', 'noNode')) return false
        throw error
      }
    })
  }
  async isMarkedForDeletion(topic: string): Promise<boolean> {
    if (topicNameFault(topic) !== undefined) return false
    return (await this.run((zk) => zk.exists(paths.deletedTopic(topic)))) !== undefined
  }
  async markForDeletion(topic: string): Promise<boolean> {
    try {
      await this.run((zk) => zk.create(paths.deletedTopic(topic)))
      return true
    } catch (error) {
      if (isZooKeeperError(error, 'nodeExists')) return false
      throw error
    }
  }

  async controller(watch?: Watcher): Promise<{ node: ControllerNode; version: number } | undefined> {
    const node = await this.dataOf(paths.controller, watch)
    return node && { node: decodeController(node.data), version: node.stat.version }
  }
  /** The same, even if the content cannot be read. */
  async controllerOwner(): Promise<ControllerOwner | undefined> {
    const node = await this.dataOf(paths.controller)
    if (!node) return undefined
    const { ephemeralOwner, version } = node.stat
    return {
      node: readable(() => decodeController(node.data)),
      version,
      isOwn: ephemeralOwner === this.sessions.sessionId,
      isPersistent: ephemeralOwner === 0n,
    }
  }
  /** Watches the next creation, change or deletion of /controller. Returns whether it exists. */
  async watchController(watch: Watcher): Promise<boolean> {
    return (await this.run((zk) => zk.exists(paths.controller, { watch }))) !== undefined
  }

  /** The overrides of an entity; empty without a znode. */
  async entityConfig(type: ConfigType, entity: string): Promise<Record<string, string>> {
    const path = paths.entityConfig(type, entity)
    const node = await this.dataOf(path)
    return decodeEntityConfig(path, node?.data ?? null)
  }
  async entityNames(type: ConfigType): Promise<string[]> {
    return this.run((zk) => zk.listChildren(paths.entityConfigs(type)))
  }
  /**
   * Replaces all overrides of an entity. Refused while the cluster is being migrated to KRaft. Also refused without a controller, unless
   * `mayBeDown` allows to write before the first broker starts.
   */
  async setEntityConfig(type: ConfigType, entity: string, overrides: ConfigOverrides, { mayBeDown = false } = {}): Promise<void> {
    const path = paths.entityConfig(type, entity)
    const data = encodeEntityConfig(overrides)
    let exists: boolean | undefined
    for (let conflicts = 0; ; conflicts++) {
      const controller = await this.controllerOwner()
      // An unreadable znode is written again by its owner, or has to be deleted.
      if (controller ? controller.node instanceof ZnodeError : !mayBeDown)
        throw new NoControllerError(
          `the configuration of ${type}/${entity} cannot be written: the cluster has no controller at the moment`,
          { cause: controller?.node },
        )
      if (controller && !(controller.node instanceof ZnodeError) && controller.node.kraftControllerEpoch > 0)
        throw new MigrationError(`the configuration of ${type}/${entity} cannot be written: the cluster is being migrated to KRaft`)
      exists ??= (await this.run((zk) => zk.exists(path))) !== undefined
      const write = exists ? ({ op: 'setData', path, data } as const) : ({ op: 'create', path, data } as const)
      try {
        await this.run((zk) =>
          zk.multi(controller ? [{ op: 'check', path: paths.controller, version: controller.version }, write] : [write]),
        )
        return
      } catch (error) {
        if (error instanceof RequestTooLargeError) throw new TooLargeError(error.message, { cause: error })
        if (!isZooKeeperError(error, 'noNode', 'nodeExists', 'badVersion') || conflicts === 10) throw error
        if (error.path === path && error.is('noNode') && !exists) await this.run((zk) => makePath(zk, path.slice(0, path.lastIndexOf('/'))))
        exists = undefined
      }
    }
  }
  /** Notifies all brokers of a changed configuration. Returns the zxid of the notification. */
  notifyConfigChange(change: ConfigChange): Promise<bigint> {
    return this.#notify(paths.configChange, encodeConfigChange(change))
  }
  async notifyLogDirFailure(brokerId: number): Promise<void> {
    await this.#notify(paths.logDirEvent, encodeLogDirEvent(brokerId))
  }
  async #notify(prefix: string, data: Buffer): Promise<bigint> {
    const { stat } = await this.#below(prefix.slice(0, prefix.lastIndexOf('/')), (zk) =>
      zk.createWithStat(prefix, data, { mode: 'persistentSequential' }),
    )
    return stat.czxid
  }

  /**
   * Allocates the next block of producer ids for `brokerId`. If an id were allocated twice, records of one producer could count as
   * duplicates of the other's and be acknowledged without being written. When the last block is unknown, a random one far above all
   * allocated ids is used.
   */
  async takeProducerIds(brokerId: number): Promise<{ start: number; length: number }> {
    await this.run((zk) => makePath(zk, paths.producerIds))
    for (;;) {
      const { data, stat } = await this.run((zk) => zk.getData(paths.producerIds))
      const known = await this.#nextProducerId(data, stat)
      const first = known instanceof ZnodeError ? strangeIds + this.#host.random.bytes(5).readUIntBE(0, 5) * producerIdBlockLength : known
      const block = { brokerId, first, last: first + producerIdBlockLength - 1 }
      const taken = await this.run((zk) => zk.setData(paths.producerIds, encodeProducerIds(block), stat.version)).catch(
        ignore('badVersion'),
      )
      if (!taken) continue
      if (known instanceof ZnodeError)
        this.#log.error('the last producer id block is unreadable; continuing from a far higher id so that no id is allocated twice', {
          error: known,
          first,
        })
      this.#producerIdTaken = block.last
      return { start: first, length: producerIdBlockLength }
    }
  }
  /** The first id after the last block, or the error if that is unknown. */
  async #nextProducerId(data: Uint8Array | null, { version, czxid }: { version: number; czxid: bigint }): Promise<number | ZnodeError> {
    const path = paths.producerIds
    const block = readable(() => decodeProducerIds(data))
    if (block instanceof ZnodeError) return block
    if (block && block.last < this.#producerIdTaken)
      return new ZnodeError(path, `ends at ${block.last}, but ids up to ${this.#producerIdTaken} were allocated`)
    if (block)
      return Number.isSafeInteger(block.last + producerIdBlockLength)
        ? block.last + 1
        : new ZnodeError(path, `ends at ${block.last}, so that no block is left`)
    // Version 0 is the initial state only if the znode is older than the cluster's id: the first broker creates both in this order.
    const cluster = await this.run((zk) => zk.exists(paths.clusterId))
    return version === 0 && cluster && czxid < cluster.czxid ? 0 : new ZnodeError(path, 'was deleted or emptied')
  }

  async committedOffset(group: string, topic: string, partition: number): Promise<number | undefined> {
    const text = (await this.dataOf(paths.committedOffset(group, topic, partition)))?.data?.toString('utf8')
    return text !== undefined && /^-?\d+$/.test(text) ? Number(text) : undefined
  }
  async setCommittedOffset(group: string, topic: string, partition: number, offset: number): Promise<void> {
    await this.put(paths.committedOffset(group, topic, partition), String(offset))
  }

  /** Writes a znode, which is created with its parents if it is missing. */
  async put(path: string, data: Buffer | string): Promise<void> {
    await this.run(async (zk) => {
      try {
        await zk.setData(path, data)
      } catch (error) {
        if (!isZooKeeperError(error, 'noNode')) throw error
        await makePath(zk, path)
        await zk.setData(path, data)
      }
    })
  }
  /** Undefined without the znode. */
  async dataOf(path: string, watch?: Watcher): Promise<Awaited<ReturnType<ZooKeeperClient['getData']>> | undefined> {
    return this.run((zk) => zk.getData(path, { watch })).catch(ignore('noNode'))
  }
}

function readable<T>(read: () => T): T | ZnodeError {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof ZnodeError)) throw error
    return error
  }
}

/** A random id like Kafka's: never the zero id, and never with a leading dash, which tools would read as an option. */
export function randomUuid(host: Pick<Host, 'random'>): string {
  for (;;) {
    const bytes = host.random.bytes(16)
    bytes[6] = (bytes[6] & 0x0f) | 0x40
    bytes[8] = (bytes[8] & 0x3f) | 0x80
    const text = bytes.toString('base64url')
    if (text !== uuidZero && !text.startsWith('-')) return text
  }
}
