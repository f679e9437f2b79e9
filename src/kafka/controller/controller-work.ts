/** The state and services of one controllership, for the state machines of this room. */
import type { Logger } from '../../host/host.ts'
import { isZooKeeperError } from '../../zookeeper/client/errors.ts'
import { inBatches } from '../metadata/in-batches.ts'
import type { PartitionState } from '../metadata/partition-state.ts'
import type { ControllerZooKeeper, StateWrite, StateWritten } from '../metadata/zookeeper/controller-zookeeper.ts'
import type { KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import type { ControllerContext, PartitionContext } from './controller-context.ts'
import type { RequestBatch } from './request-batch.ts'

/** The part of a partition's state that a broker receives and remembers. */
export type ReceivedState = Pick<PartitionState, 'leader' | 'leaderEpoch' | 'isr'>

export interface LeaderChange {
  readonly topic: string
  readonly partition: number
  /** `noLeader` if there was none. */
  readonly from: number
  /** `noLeader` if no replica can lead. */
  readonly to: number
  readonly reason: string
  /** The new leader was not in sync, so records may be lost. */
  readonly isUnclean: boolean
}

export interface ControllerWork {
  readonly log: Logger
  readonly context: ControllerContext
  readonly zookeeper: KafkaZooKeeper
  readonly writes: ControllerZooKeeper
  readonly batch: RequestBatch
  /** The controller epoch. */
  readonly epoch: number
  /** Whether a leader that was out of sync is marked until it has recovered. Protocol versions before 3.2 do not have that. */
  readonly leaderRecovery: boolean
  readonly uncleanElectionByDefault: () => boolean
  /**
   * The state that this broker has received from earlier controllers; undefined if there is none, or only one of another topic with this
   * name.
   */
  readonly receivedState: (partition: PartitionContext) => ReceivedState | undefined
  /** Reports partitions that have another leader, or none any more. */
  leadersChanged(changes: readonly LeaderChange[]): void
  /** Moves the requests of the batch to the brokers' queues. */
  flush(): void
}

/** Reads a partition's state. A missing or corrupt one is logged, and the controller continues with the state in memory. */
export async function readState(
  { zookeeper, log }: Pick<ControllerWork, 'zookeeper' | 'log'>,
  topic: string,
  index: number,
): Promise<PartitionState | undefined> {
  try {
    const state = await zookeeper.partitionState(topic, index)
    if (!state) log.error('the state of a partition is missing in ZooKeeper; keeping the known one', { partition: `${topic}-${index}` })
    return state
  } catch (error) {
    if (!(error instanceof ZnodeError)) throw error
    log.error('the state of a partition in ZooKeeper cannot be read; keeping the known one', { partition: `${topic}-${index}`, error })
    return undefined
  }
}

interface Change {
  readonly partition: PartitionContext
  readonly write: StateWrite
}

/**
 * Writes new states and takes them into the context. `decide` returns the state to write, or undefined for none. When another program has
 * changed, damaged or deleted a znode, the decision is repeated with the correct state (`truthOf`), so that even then a dead leader is
 * replaced.
 */
export async function changeStates(
  work: Pick<ControllerWork, 'context' | 'zookeeper' | 'writes' | 'log'>,
  partitions: readonly PartitionContext[],
  decide: (partition: PartitionContext) => StateWrite | undefined,
): Promise<{ changed: PartitionContext[]; refused: PartitionContext[] }> {
  const { context, writes, log } = work
  const changed: PartitionContext[] = []
  const refused: PartitionContext[] = []
  const missing = new Set<PartitionContext>()
  let left = partitions
  while (left.length > 0) {
    const changes: Change[] = []
    for (const partition of left) {
      const write = partition.state && decide(partition)
      if (write) changes.push({ partition, write })
      else refused.push(partition)
    }
    const conflicts: PartitionContext[] = []
    const take = (written: readonly Change[], outcomes: readonly StateWritten[]): void => {
      for (const [index, { partition }] of written.entries()) {
        const outcome = outcomes[index]
        if (outcome.kind === 'written') {
          partition.state = outcome.state
          changed.push(partition)
        } else if (outcome.kind === 'conflict' || (!missing.has(partition) && isZooKeeperError(outcome.error, 'noNode')))
          conflicts.push(partition)
        else {
          log.error('the state of a partition could not be written', {
            partition: `${partition.topic}-${partition.index}`,
            error: outcome.error,
          })
          refused.push(partition)
        }
      }
    }
    const [missingOnes, others] = [
      changes.filter(({ partition }) => missing.has(partition)),
      changes.filter(({ partition }) => !missing.has(partition)),
    ]
    if (missingOnes.length > 0) take(missingOnes, await writes.createStates(missingOnes.map(({ write }) => write)))
    take(others, await writes.updateStates(others.map(({ write }) => write)))
    const again: PartitionContext[] = []
    for (const partition of conflicts) {
      missing.delete(partition)
      if (!partition.state || context.partition(partition.topic, partition.index) !== partition) continue
      const truth = await truthOf(work, partition, partition.state)
      if (truth.isMissing) missing.add(partition)
      partition.state = truth.state
      log.error(`another program has ${truth.isMissing ? 'deleted' : 'changed'} the state of a partition in ZooKeeper; writing it again`, {
        partition: `${partition.topic}-${partition.index}`,
      })
      again.push(partition)
    }
    left = again
  }
  return { changed, refused }
}

/** Higher than any epoch that elections reach. */
const leaderEpochMax = 0x4000_0000

/**
 * The correct state of a partition whose znode differs from what this controller wrote. Normally that is the state in memory, because only
 * the controller writes states. A znode with a later leader epoch is the exception: it was missing when this controller was elected and has
 * been restored, so the brokers know that state. `partitionEpoch` is the current version of the znode.
 */
async function truthOf(
  { context, zookeeper, log }: Pick<ControllerWork, 'context' | 'zookeeper' | 'log'>,
  partition: PartitionContext,
  known: PartitionState,
): Promise<{ state: PartitionState; isMissing: boolean }> {
  const { topic, index, assignment } = partition
  const version = await zookeeper.stateVersion(topic, index)
  if (version === undefined) return { state: { ...known, partitionEpoch: 0 }, isMissing: true }
  if (version === known.partitionEpoch) return { state: known, isMissing: false }
  const found = await readState({ zookeeper, log }, topic, index)
  const isLater =
    found !== undefined &&
    found.leaderEpoch > known.leaderEpoch &&
    found.leaderEpoch < leaderEpochMax &&
    context.isReplicaOnline(found.leader, partition) &&
    found.isr.includes(found.leader) &&
    [found.leader, ...found.isr].every((id) => assignment.replicas.includes(id))
  return { state: { ...(isLater ? found : known), partitionEpoch: found?.partitionEpoch ?? version }, isMissing: false }
}

/**
 * Writes the correct states over those that another program has changed. The leader epoch is raised, so that leader, followers and
 * ZooKeeper agree.
 */
export async function rewriteStates(work: ControllerWork, partitions: readonly PartitionContext[]): Promise<void> {
  const { context, zookeeper, batch, epoch, flush } = work
  const known = partitions.filter((partition) => partition.state && context.partition(partition.topic, partition.index) === partition)
  const versions = await inBatches(known, ({ topic, index }) => zookeeper.stateVersion(topic, index))
  // A later write of this controller may have corrected the state already.
  const wrong = known.filter(({ state }, at) => versions[at] !== state?.partitionEpoch)
  const { changed } = await changeStates(
    work,
    wrong,
    ({ topic, index, state }) =>
      state && { topic, partition: index, state: { ...state, controllerEpoch: epoch, leaderEpoch: state.leaderEpoch + 1 } },
  )
  for (const partition of changed)
    batch.leaderAndIsr(
      partition.assignment.replicas.filter((id) => context.isReplicaOnline(id, partition)),
      partition,
      { isNew: false },
    )
  flush()
}
