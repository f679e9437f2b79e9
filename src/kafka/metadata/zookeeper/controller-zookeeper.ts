/** The controller's election and its writes, which ZooKeeper refuses after another controller was elected. */
import type { MultiOp, MultiOutcome, Watcher } from '../../../zookeeper/client/client.ts'
import { isZooKeeperError, MultiError, type ZooKeeperError } from '../../../zookeeper/client/errors.ts'
import { inBatches } from '../in-batches.ts'
import type { PartitionState } from '../partition-state.ts'
import type { TopicAssignment } from '../topic-store.ts'
import {
  decodeControllerEpoch,
  decodeLogDirEvent,
  decodePartitions,
  encodeController,
  decodeReassignment,
  encodeFeature,
  encodeReassignment,
  type TopicPartition,
  type WantedReplicas,
} from './cluster-znodes.ts'
import type { KafkaZooKeeper, ControllerOwner } from './kafka-zookeeper.ts'
import { encodePartitionState } from './partition-state-znode.ts'
import { decodeTopic, encodeTopic } from './topic-znode.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'
import { ignore } from './zookeeper-sessions.ts'

/** Another broker was elected meanwhile. Nothing was written. */
export class ControllerMovedError extends Error {
  constructor(cause?: unknown) {
    super('another broker is the controller now', { cause })
    this.name = 'ControllerMovedError'
  }
}

/** Added to the highest known epoch, for later controllers that have written no state. */
const traceless = 1_000

interface Election {
  readonly epoch: number
  /** Version of /controller_epoch. Every write of this controller depends on it. */
  readonly epochVersion: number
  /** The error of /controller_epoch, if the last epoch had to be derived from other data. */
  readonly mended: ZnodeError | undefined
}
export interface StateWrite extends TopicPartition {
  readonly state: PartitionState
}
/** The result of a conditional write: the state with its new version, a conflict with another write, or an error. */
export type StateWritten = { kind: 'written'; state: PartitionState } | { kind: 'conflict' } | { kind: 'failed'; error: ZooKeeperError }

export class ControllerZooKeeper {
  readonly #zookeeper: KafkaZooKeeper
  /** The version that writes depend on; −1 while not elected. Writes are then refused without a request. */
  #epochVersion = -1

  constructor(zookeeper: KafkaZooKeeper) {
    this.#zookeeper = zookeeper
  }

  /**
   * Makes this broker the controller if there is none. Otherwise returns the current one, or −1 if it cannot be read. `obeyed`: the
   * highest controller epoch that this broker has accepted.
   */
  async elect(brokerId: number, { nowMs, obeyed }: { nowMs: number; obeyed: number }): Promise<Election | { controllerId: number }> {
    const run = this.#zookeeper.run.bind(this.#zookeeper)
    for (;;) {
      const owner = await this.#zookeeper.controllerOwner()
      if (owner) return { controllerId: owner.node instanceof ZnodeError ? -1 : owner.node.brokerId }
      const { epoch: last, version, mended } = await this.#lastEpoch(obeyed)
      const epoch = last + 1
      const data = encodeController({ brokerId, timestampMs: nowMs, kraftControllerEpoch: -1 })
      try {
        const outcome = await run((zk) =>
          zk.multi([
            { op: 'create', path: paths.controller, data, mode: 'ephemeral' },
            { op: 'setData', path: paths.controllerEpoch, data: String(epoch), version },
          ]),
        )
        const written = outcome[1] as Extract<MultiOutcome, { op: 'setData' }>
        return this.#elected(epoch, written.stat.version, mended)
      } catch (error) {
        if (!isZooKeeperError(error, 'nodeExists', 'badVersion', 'noNode')) throw error
        // The connection may have been lost after this election was won.
        const [now, epochNow] = await Promise.all([
          this.#zookeeper.controllerOwner(),
          run((zk) => zk.getData(paths.controllerEpoch)).catch(ignore('noNode')),
        ])
        if (now?.isOwn && epochNow?.data?.toString() === String(epoch)) return this.#elected(epoch, epochNow.stat.version, mended)
      }
    }
  }
  #elected(epoch: number, epochVersion: number, mended: ZnodeError | undefined): Election {
    this.#epochVersion = epochVersion
    return { epoch, epochVersion, mended }
  }
  /**
   * The epoch of the previous controller. Brokers refuse a controller with a lower epoch than the last one. If the znode was damaged,
   * deleted or set back, the highest epoch in the partitions' states and on this broker counts, plus a margin for controllers that have
   * written no state.
   */
  async #lastEpoch(obeyed: number): Promise<{ epoch: number; version: number; mended: ZnodeError | undefined }> {
    const found = await this.#zookeeper.run((zk) => zk.getData(paths.controllerEpoch)).catch(ignore('noNode'))
    let mended: ZnodeError | undefined
    try {
      const epoch = found && decodeControllerEpoch(found.data)
      if (found && epoch !== undefined && epoch >= obeyed) return { epoch, version: found.stat.version, mended }
      mended = new ZnodeError(
        paths.controllerEpoch,
        epoch === undefined ? 'is missing' : `contains ${epoch}, but this broker has accepted a controller of epoch ${obeyed}`,
      )
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      mended = error
    }
    const seen = Math.max(obeyed, await this.#highestEpochOfStates())
    if (found) return { epoch: seen + traceless, version: found.stat.version, mended }
    const epoch = seen === 0 ? 0 : seen + traceless
    await this.#zookeeper.run((zk) => zk.create(paths.controllerEpoch, String(epoch))).catch(ignore('nodeExists'))
    const made = await this.#zookeeper.run((zk) => zk.getData(paths.controllerEpoch))
    return { epoch: decodeControllerEpoch(made.data), version: made.stat.version, mended: epoch === 0 ? undefined : mended }
  }
  async #highestEpochOfStates(): Promise<number> {
    const zookeeper = this.#zookeeper
    const epochs = await inBatches(await zookeeper.topicNames(), async (topic) => {
      const indexes = (await zookeeper.run((zk) => zk.listChildren(paths.partitions(topic))).catch(ignore('noNode'))) ?? []
      return inBatches(indexes.map(Number).filter(Number.isInteger), async (index) => {
        try {
          return (await zookeeper.partitionState(topic, index))?.controllerEpoch ?? 0
        } catch (error) {
          if (!(error instanceof ZnodeError)) throw error
          return 0
        }
      })
    })
    // Ignore epochs near the end of the range, which were written by hand. They would leave no higher ones.
    return epochs.flat().reduce((highest, epoch) => (epoch > highest && epoch < 0x4000_0000 ? epoch : highest), 0)
  }
  /** Writes /controller again, after another program has changed its content. */
  async restoreNode(brokerId: number, { nowMs, version }: { nowMs: number; version: number }): Promise<void> {
    const data = encodeController({ brokerId, timestampMs: nowMs, kraftControllerEpoch: -1 })
    await this.#checked([{ op: 'setData', path: paths.controller, data, version }]).catch(ignore('noNode', 'badVersion'))
  }
  /**
   * Deletes a /controller without a working controller, if it has not changed. False while the cluster is being migrated to KRaft, whose
   * controllers create persistent znodes.
   */
  async deleteVacantNode({ version, isPersistent }: ControllerOwner): Promise<boolean> {
    if (isPersistent && (await this.#zookeeper.run((zk) => zk.exists(paths.migration)))) return false
    await this.#zookeeper.run((zk) => zk.delete(paths.controller, version)).catch(ignore('noNode', 'badVersion'))
    return true
  }
  /** All later writes of this controller are refused. */
  resign(): void {
    this.#epochVersion = -1
  }
  /** Deletes /controller, if it still belongs to this controller. */
  async deleteOwnNode(): Promise<void> {
    const version = this.#epochVersion
    if (version < 0) return
    await this.#checked([{ op: 'delete', path: paths.controller }]).catch((error: unknown) => {
      if (!(error instanceof ControllerMovedError) && !isZooKeeperError(error, 'noNode')) throw error
    })
    this.resign()
  }

  /** Runs operations on condition that this broker is still the controller. Returns their results or throws their error. */
  async #checked(operations: readonly MultiOp[]): Promise<MultiOutcome[]> {
    const version = this.#epochVersion
    if (version < 0) throw new ControllerMovedError()
    try {
      return (await this.#zookeeper.run((zk) => zk.multi([{ op: 'check', path: paths.controllerEpoch, version }, ...operations]))).slice(1)
    } catch (error) {
      if (error instanceof MultiError && error.index === 0) throw new ControllerMovedError(error)
      throw error
    }
  }

  /** Creates or corrects `/feature` and returns its version. */
  async makeFeatureNode(version: 1 | 2): Promise<number> {
    const data = encodeFeature(version)
    const known = await this.#zookeeper.run((zk) => zk.getData(paths.feature)).catch(ignore('noNode'))
    if (!known) await this.#zookeeper.run((zk) => zk.create(paths.feature, data)).catch(ignore('nodeExists'))
    else if (!known.data?.equals(data))
      await this.#zookeeper.run((zk) => zk.setData(paths.feature, data, known.stat.version)).catch(ignore('badVersion'))
    else return known.stat.version
    return this.featureEpoch()
  }
  /** −1 without such a znode. */
  async featureEpoch(): Promise<number> {
    return (await this.#zookeeper.run((zk) => zk.exists(paths.feature)))?.version ?? -1
  }

  /** Creates the znodes of new partitions with their first state, one transaction for each topic, so that a single disk flush is enough. */
  async createStates(writes: readonly StateWrite[]): Promise<StateWritten[]> {
    const outcomes = new Map<StateWrite, StateWritten>()
    await inBatches(chunksByTopic(writes), async (chunk) => {
      for (const [index, outcome] of (await this.#createTogether(chunk)).entries()) outcomes.set(chunk[index], outcome)
    })
    return writes.map((write) => outcomes.get(write) as StateWritten)
  }
  async #createTogether(chunk: readonly StateWrite[]): Promise<StateWritten[]> {
    const operations: MultiOp[] = chunk.flatMap(({ topic, partition, state }): MultiOp[] => [
      { op: 'create', path: paths.partition(topic, partition) },
      { op: 'create', path: paths.partitionState(topic, partition), data: encodePartitionState(state) },
    ])
    if (chunk.some(({ partition }) => partition === 0)) operations.unshift({ op: 'create', path: paths.partitions(chunk[0].topic) })
    try {
      await this.#checked(operations)
      return chunk.map(({ state }) => ({ kind: 'written', state: { ...state, partitionEpoch: 0 } }))
    } catch (error) {
      // Some exist already, perhaps from this request before the connection was lost. Or the parent is missing.
      if (!isZooKeeperError(error, 'nodeExists', 'noNode')) return chunk.map(() => failed(error))
      return this.#createSingly(chunk)
    }
  }
  async #createSingly(writes: readonly StateWrite[]): Promise<StateWritten[]> {
    try {
      await this.#createOnce(paths.partitions(writes[0].topic))
      await inBatches(writes, ({ topic, partition }) => this.#createOnce(paths.partition(topic, partition)))
    } catch (error) {
      return writes.map(() => failed(error))
    }
    return inBatches(writes, async ({ topic, partition, state }): Promise<StateWritten> => {
      const path = paths.partitionState(topic, partition)
      const data = encodePartitionState(state)
      try {
        await this.#checked([{ op: 'create', path, data }])
        return { kind: 'written', state: { ...state, partitionEpoch: 0 } }
      } catch (error) {
        if (!isZooKeeperError(error, 'nodeExists')) return failed(error)
        return this.#ownEarlier(topic, partition, data, 0, state)
      }
    })
  }
  async #createOnce(path: string): Promise<void> {
    await this.#checked([{ op: 'create', path }]).catch(ignore('nodeExists'))
  }
  /**
   * Replaces states whose version is still their `partitionEpoch`. Many are written in one transaction, so that a failover of thousands of
   * partitions needs few disk flushes in ZooKeeper. If one state is refused, the others of its transaction are written one by one.
   */
  async updateStates(writes: readonly StateWrite[]): Promise<StateWritten[]> {
    const outcomes = await inBatches(chunksOf(writes, statesPerMulti), (chunk) => this.#updateTogether(chunk))
    return outcomes.flat()
  }
  async #updateTogether(chunk: readonly StateWrite[]): Promise<StateWritten[]> {
    if (chunk.length > 1) {
      try {
        const written = await this.#checked(
          chunk.map(({ topic, partition, state }) => ({
            op: 'setData',
            path: paths.partitionState(topic, partition),
            data: encodePartitionState(state),
            version: state.partitionEpoch,
          })),
        )
        return chunk.map(({ state }, index) => ({
          kind: 'written',
          state: { ...state, partitionEpoch: (written[index] as Extract<MultiOutcome, { op: 'setData' }>).stat.version },
        }))
      } catch (error) {
        // One state was changed or deleted, or all were written by this request before the connection was lost.
        if (error instanceof ControllerMovedError || !isZooKeeperError(error)) throw error
      }
    }
    return inBatches(chunk, (write) => this.#updateSingly(write))
  }
  async #updateSingly({ topic, partition, state }: StateWrite): Promise<StateWritten> {
    const path = paths.partitionState(topic, partition)
    const data = encodePartitionState(state)
    try {
      const [written] = await this.#checked([{ op: 'setData', path, data, version: state.partitionEpoch }])
      return { kind: 'written', state: { ...state, partitionEpoch: (written as Extract<MultiOutcome, { op: 'setData' }>).stat.version } }
    } catch (error) {
      if (!isZooKeeperError(error, 'badVersion')) return failed(error)
      return this.#ownEarlier(topic, partition, data, state.partitionEpoch + 1, state)
    }
  }
  /** Whether a conflict is only this controller's own write, whose response was lost with the connection. */
  async #ownEarlier(topic: string, partition: number, data: Buffer, version: number, state: PartitionState): Promise<StateWritten> {
    const found = await this.#zookeeper.run((zk) => zk.getData(paths.partitionState(topic, partition))).catch(ignore('noNode'))
    return found?.stat.version === version && found.data?.equals(data)
      ? { kind: 'written', state: { ...state, partitionEpoch: version } }
      : { kind: 'conflict' }
  }

  async setTopic(topic: string, assignment: TopicAssignment): Promise<void> {
    await this.#checked([{ op: 'setData', path: paths.topic(topic), data: encodeTopic(assignment) }])
  }
  /**
   * Changes the current content of a topic's znode, so that partitions that are added at the same time are kept. False when the topic is
   * gone.
   */
  async changeTopic(topic: string, change: (found: TopicAssignment) => TopicAssignment): Promise<boolean> {
    const path = paths.topic(topic)
    for (;;) {
      const node = await this.#zookeeper.run((zk) => zk.getData(path)).catch(ignore('noNode'))
      if (!node) return false
      const data = encodeTopic(change(decodeTopic(topic, node.data)))
      if (node.data?.equals(data)) return true
      try {
        await this.#checked([{ op: 'setData', path, data, version: node.stat.version }])
        return true
      } catch (error) {
        // Another write was faster, or this one succeeded before the connection was lost. The next read shows it.
        if (!isZooKeeperError(error, 'badVersion', 'noNode')) throw error
      }
    }
  }
  async topicsToDelete(watch?: Watcher): Promise<string[]> {
    return this.#zookeeper.children(paths.deletedTopics, watch)
  }
  async forgetDeletion(topic: string): Promise<void> {
    await this.#checked([{ op: 'delete', path: paths.deletedTopic(topic) }]).catch(ignore('noNode'))
  }
  /**
   * Deletes the znodes of a topic. A new topic may take the name as soon as the topic's znode is gone. So the configuration is deleted
   * before it, and the deletion mark with it. Otherwise the new topic would lose its configuration, or the next controller would delete it.
   */
  async deleteTopic(topic: string): Promise<void> {
    await this.#deleteTree(paths.entityConfig('topics', topic))
    await this.#deleteTree(paths.partitions(topic))
    const found = () => this.#zookeeper.run((zk) => zk.exists(paths.topic(topic)))
    const before = await found()
    try {
      await this.#checked([
        { op: 'delete', path: paths.topic(topic) },
        { op: 'delete', path: paths.deletedTopic(topic) },
      ])
    } catch (error) {
      if (!isZooKeeperError(error, 'noNode', 'notEmpty')) throw error
      // The mark is missing, or there are other znodes below the topic's. Or this write succeeded before the connection was lost, and a new
      // topic has the name.
      if (before && (await found())?.czxid === before.czxid) await this.#deleteTree(paths.topic(topic))
      await this.forgetDeletion(topic)
    }
  }
  async #deleteTree(path: string): Promise<void> {
    for (;;) {
      const children = (await this.#zookeeper.run((zk) => zk.listChildren(path)).catch(ignore('noNode'))) ?? []
      await inBatches(children, (child) => this.#deleteTree(`${path}/${child}`))
      try {
        return void (await this.#checked([{ op: 'delete', path }]).catch(ignore('noNode')))
      } catch (error) {
        if (!isZooKeeperError(error, 'notEmpty')) throw error
      }
    }
  }

  /** Unreadable notifications are passed to `damaged` and skipped. They are deleted with the others. */
  async isrChanges(watch: Watcher, damaged: (error: ZnodeError) => void): Promise<{ names: string[]; partitions: TopicPartition[] }> {
    const names = await this.#zookeeper.children(paths.isrChanges, watch)
    const lists = await inBatches(names, (name) => this.#notification(`${paths.isrChanges}/${name}`, decodePartitions, damaged))
    return { names, partitions: lists.flatMap((list) => list ?? []) }
  }
  async logDirEvents(watch: Watcher, damaged: (error: ZnodeError) => void): Promise<{ names: string[]; brokerIds: number[] }> {
    const names = await this.#zookeeper.children(paths.logDirEvents, watch)
    const events = await inBatches(names, (name) => this.#notification(`${paths.logDirEvents}/${name}`, decodeLogDirEvent, damaged))
    return { names, brokerIds: events.flatMap((event) => (event ? [event.brokerId] : [])) }
  }
  async #notification<T>(
    path: string,
    decode: (path: string, data: Uint8Array | null) => T,
    damaged: (error: ZnodeError) => void,
  ): Promise<T | undefined> {
    const node = await this.#zookeeper.run((zk) => zk.getData(path)).catch(ignore('noNode'))
    try {
      return node && decode(path, node.data)
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      damaged(error)
      return undefined
    }
  }
  async deleteChildren(path: string, names: readonly string[]): Promise<void> {
    await inBatches(names, (name) => this.#checked([{ op: 'delete', path: `${path}/${name}` }]).catch(ignore('noNode')))
  }

  /** Preferred elections requested by old tools; empty if they cannot be read, undefined without the znode. */
  async preferredElection(watch: Watcher, damaged: (error: ZnodeError) => void): Promise<TopicPartition[] | undefined> {
    const exists = await this.#zookeeper.run((zk) => zk.exists(paths.preferredElection, { watch }))
    if (!exists) return undefined
    return (await this.#notification(paths.preferredElection, decodePartitions, damaged)) ?? []
  }
  async deletePreferredElection(): Promise<void> {
    await this.#checked([{ op: 'delete', path: paths.preferredElection }]).catch(ignore('noNode'))
  }

  /** Reassignments requested by tools from before KIP-455; undefined without the znode. */
  async reassignment(watch?: Watcher): Promise<WantedReplicas[] | undefined> {
    const exists = await this.#zookeeper.run((zk) => zk.exists(paths.reassignment, { watch }))
    if (!exists) return undefined
    const node = await this.#zookeeper.run((zk) => zk.getData(paths.reassignment)).catch(ignore('noNode'))
    return node && decodeReassignment(node.data)
  }
  /** Writes the unfinished reassignments. The znode is deleted with the last one. */
  async setReassignment(left: readonly WantedReplicas[]): Promise<void> {
    const path = paths.reassignment
    const operation: MultiOp = left.length === 0 ? { op: 'delete', path } : { op: 'setData', path, data: encodeReassignment(left) }
    await this.#checked([operation]).catch(ignore('noNode'))
  }
}

/** About 200 bytes each, which is far below ZooKeeper's request limit (1 MiB). */
const statesPerMulti = 500
function chunksOf<T>(items: readonly T[], countMax: number): T[][] {
  const chunks: T[][] = []
  for (let from = 0; from < items.length; from += countMax) chunks.push(items.slice(from, from + countMax))
  return chunks
}

/** Partitions of one topic each, few enough to stay far below ZooKeeper's request limit (1 MiB). */
function chunksByTopic(writes: readonly StateWrite[], countMax = 500): StateWrite[][] {
  const chunks: StateWrite[][] = []
  const open = new Map<string, StateWrite[]>()
  for (const write of writes) {
    let chunk = open.get(write.topic)
    if (!chunk || chunk.length === countMax) {
      chunks.push((chunk = []))
      open.set(write.topic, chunk)
    }
    chunk.push(write)
  }
  return chunks
}

function failed(error: unknown): StateWritten {
  if (error instanceof ControllerMovedError || !isZooKeeperError(error)) throw error
  return { kind: 'failed', error }
}
