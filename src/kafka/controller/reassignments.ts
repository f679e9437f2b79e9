/**
 * Moves partitions to other brokers (KIP-455), many at once. The new replicas are created and catch up. When all replicas of the target are
 * in sync, the old ones are deleted. The topic's znode contains the running reassignment, so that the next controller can continue it.
 */
import { inBatches } from '../metadata/in-batches.ts'
import { noLeader } from '../metadata/partition-state.ts'
import { assigned, isReassigning, movedTo, originOf, sameAssignment, targetOf, type Assignment } from '../metadata/topic-store.ts'
import type { TopicPartition, WantedReplicas } from '../metadata/zookeeper/cluster-znodes.ts'
import { ControllerMovedError } from '../metadata/zookeeper/controller-zookeeper.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import { errors } from '../protocol/errors.ts'
import type { ControllerContext, PartitionContext } from './controller-context.ts'
import { changeStates, type ControllerWork } from './controller-work.ts'
import { toOnline } from './partition-phases.ts'
import { toReplicaPhase, type Replica } from './replica-phases.ts'

export interface ReassignmentRequest extends TopicPartition {
  /** Undefined cancels the running reassignment. */
  readonly replicas: readonly number[] | undefined
}
export interface ReassignmentResult extends TopicPartition {
  readonly errorCode: number
  readonly message: string | null
}
export interface Reassignment extends TopicPartition, Assignment {}
interface Plan {
  readonly partition: PartitionContext
  readonly assignment: Assignment
}

export class Reassignments {
  readonly #work: ControllerWork
  readonly #znodeChanged: () => void

  /** `znodeChanged` has to queue a call of `readZnode`. */
  constructor(work: ControllerWork, znodeChanged: () => void) {
    this.#work = work
    this.#znodeChanged = znodeChanged
  }

  /** The running reassignments of these partitions, or all. */
  list(asked: readonly TopicPartition[] | undefined): Reassignment[] {
    const { context } = this.#work
    const partitions = asked ? asked.map(({ topic, partition }) => context.partition(topic, partition)) : context.reassigning()
    return partitions.flatMap((partition) =>
      partition && context.isReassigning(partition)
        ? [{ topic: partition.topic, partition: partition.index, ...partition.assignment }]
        : [],
    )
  }

  /**
   * Starts, changes or cancels reassignments. The latest request for a partition replaces earlier ones, including one in the znode of old
   * tools.
   */
  async ask(requests: readonly ReassignmentRequest[]): Promise<ReassignmentResult[]> {
    const { context } = this.#work
    const results: ReassignmentResult[] = []
    const plans: Plan[] = []
    for (const request of requests) {
      const verdict = judgeReassignment(context, request)
      if ('errorCode' in verdict) results.push({ topic: request.topic, partition: request.partition, ...verdict })
      else plans.push(verdict)
    }
    await this.#forgetInZnode(({ topic, partition }) =>
      plans.some((plan) => plan.partition.topic === topic && plan.partition.index === partition),
    )
    const failed = await this.#advance(plans)
    for (const { partition } of plans) {
      const gone = failed.has(partition)
      results.push({
        topic: partition.topic,
        partition: partition.index,
        errorCode: gone ? errors.unknownTopicOrPartition.code : 0,
        message: gone ? noPartition : null,
      })
    }
    return results
  }

  /**
   * Starts the reassignments that tools from before KIP-455 write to `/admin/reassign_partitions`. Invalid ones are removed from the znode.
   */
  async readZnode(): Promise<void> {
    const { context, writes, log } = this.#work
    let wanted: WantedReplicas[] | undefined
    try {
      wanted = await writes.reassignment(this.#znodeChanged)
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      log.error('the reassignments in ZooKeeper cannot be read and are ignored; correct or delete the znode', { error })
      return
    }
    if (!wanted) return
    const plans: Plan[] = []
    const refused = new Set<WantedReplicas>()
    for (const request of wanted) {
      const verdict = judgeReassignment(context, request)
      if ('errorCode' in verdict) {
        log.warn('refusing a reassignment in ZooKeeper', {
          partition: `${request.topic}-${request.partition}`,
          replicas: request.replicas,
          because: verdict.message,
        })
        refused.add(request)
      } else if (!isReassigning(verdict.partition.assignment) || !sameAssignment(verdict.partition.assignment, verdict.assignment))
        plans.push(verdict)
    }
    if (refused.size > 0)
      await this.#forgetInZnode(({ topic, partition }) =>
        [...refused].some((request) => request.topic === topic && request.partition === partition),
      )
    await this.#advance(plans)
  }

  /** Continues the reassignments of an earlier controller, or with `brokers` those that wait for one of them. */
  async resume(brokers?: readonly number[]): Promise<void> {
    const waiting = this.#work.context
      .reassigning()
      .filter(({ assignment }) => !brokers || targetOf(assignment).some((id) => brokers.includes(id)))
    await this.#advance(waiting.map((partition) => ({ partition, assignment: partition.assignment })))
  }

  /** Removes partitions of deleted topics from the znode of old tools, which would otherwise wait for them forever. */
  async forgetDeleting(): Promise<void> {
    await this.#forgetInZnode(({ topic }) => this.#work.context.isDeleting(topic))
  }

  /** Completes the reassignments whose target replicas are now in sync. */
  async completeReady(partitions: Iterable<PartitionContext>): Promise<void> {
    const ready = [...partitions].filter(
      (partition) => this.#work.context.isReassigning(partition) && isReady(partition, partition.assignment) && this.#isCurrent(partition),
    )
    if (ready.length > 0) await this.#advance(ready.map((partition) => ({ partition, assignment: partition.assignment })))
  }
  #isCurrent(partition: PartitionContext): boolean {
    return this.#work.context.partition(partition.topic, partition.index) === partition
  }

  /** Brings each reassignment as far as currently possible. Returns the partitions whose topic no longer exists. */
  async #advance(plans: readonly Plan[]): Promise<Set<PartitionContext>> {
    if (plans.length === 0) return new Set()
    const failed = await this.#writeDown(plans)
    const partitions = plans.map(({ partition }) => partition).filter((partition) => !failed.has(partition))
    await this.#begin(partitions.filter((partition) => !isReady(partition, partition.assignment)))
    await this.#complete(partitions.filter((partition) => isReady(partition, partition.assignment)))
    return failed
  }

  /**
   * Writes the assignments to the topics' znodes, then into memory. Stops replicas that an earlier plan was adding and that are no longer
   * needed.
   */
  async #writeDown(plans: readonly Plan[]): Promise<Set<PartitionContext>> {
    const news = plans.filter(({ partition, assignment }) => !sameAssignment(partition.assignment, assignment))
    const failed = await this.#writeTopics(news)
    const unneeded: Replica[] = []
    for (const { partition, assignment } of news) {
      if (failed.has(partition)) continue
      this.#work.log.info('reassigning a partition', { partition: nameOf(partition), from: originOf(assignment), to: targetOf(assignment) })
      unneeded.push(
        ...partition.assignment.replicas.filter((id) => !assignment.replicas.includes(id)).map((brokerId) => ({ brokerId, partition })),
      )
      partition.assignment = assignment
    }
    await this.#stop(unneeded)
    return failed
  }
  async #writeTopics(plans: readonly Plan[]): Promise<Set<PartitionContext>> {
    const byTopic = new Map<string, Plan[]>()
    for (const plan of plans) byTopic.set(plan.partition.topic, [...(byTopic.get(plan.partition.topic) ?? []), plan])
    const failed = new Set<PartitionContext>()
    await inBatches([...byTopic], async ([topic, changed]) => {
      const written = await this.#work.writes
        .changeTopic(topic, ({ topicId, partitions }) => ({
          topicId,
          partitions: new Map([...partitions, ...changed.map(({ partition, assignment }) => [partition.index, assignment] as const)]),
        }))
        .catch((error: unknown) => {
          if (error instanceof ControllerMovedError || !(error instanceof ZnodeError)) throw error
          this.#work.log.error('a reassignment cannot be written to ZooKeeper', { topic, error })
          return false
        })
      if (!written) for (const { partition } of changed) failed.add(partition)
    })
    return failed
  }

  /** Phase A: all brokers receive the new replicas with a new leader epoch, and the new replicas start to copy. */
  async #begin(partitions: readonly PartitionContext[]): Promise<void> {
    if (partitions.length === 0) return
    await this.#raiseEpochs(partitions)
    const fresh = partitions.flatMap((partition) =>
      partition.assignment.adding.filter((id) => !partition.replicas.has(id)).map((brokerId) => ({ brokerId, partition })),
    )
    await toReplicaPhase(this.#work, fresh, 'new')
  }
  async #raiseEpochs(partitions: readonly PartitionContext[]): Promise<void> {
    const { batch, epoch, log } = this.#work
    const { changed, refused } = await changeStates(this.#work, partitions, ({ topic, index, state }) =>
      state && state.controllerEpoch <= epoch
        ? { topic, partition: index, state: { ...state, leaderEpoch: state.leaderEpoch + 1, controllerEpoch: epoch } }
        : undefined,
    )
    for (const partition of changed) {
      batch.leaderAndIsr(originOf(partition.assignment), partition, { isNew: false })
      // A new replica may be created although a log directory is offline. An old one may not: it would lose its records.
      batch.leaderAndIsr(partition.assignment.adding, partition, { isNew: true })
    }
    if (refused.length > 0) log.warn('the leader epoch of reassigned partitions could not be raised', { partitions: refused.map(nameOf) })
  }

  /** Phase B: the target replicas are in sync. They take over, the others are deleted, and the reassignment ends. */
  async #complete(ready: readonly PartitionContext[]): Promise<void> {
    if (ready.length === 0) return
    const { context, batch, log } = this.#work
    const joining = ready.flatMap((partition) => partition.assignment.adding.map((brokerId) => ({ brokerId, partition })))
    await toReplicaPhase(
      this.#work,
      joining.filter(({ brokerId, partition }) => partition.replicas.has(brokerId)),
      'online',
    )
    const moving = ready.map((partition) => ({ partition, before: partition.assignment }))
    const leads = ({ state, assignment }: PartitionContext): boolean => state !== undefined && targetOf(assignment).includes(state.leader)
    const isLive = (partition: PartitionContext): boolean => context.isReplicaOnline(partition.state?.leader ?? noLeader, partition)
    const staying = moving.filter(({ partition }) => leads(partition) && isLive(partition))
    const leaderless = moving.filter((each) => !staying.includes(each))
    for (const { partition, before } of moving) partition.assignment = assigned(targetOf(before))
    await this.#raiseEpochs(staying.map(({ partition }) => partition))
    const { failed } = await toOnline(
      this.#work,
      leaderless.map(({ partition }) => partition),
      'reassignment',
    )
    // A live leader must not be deleted while no target replica can take over. A later event tries again.
    const held = new Set(failed.filter((partition) => isLive(partition)))
    for (const { partition, before } of moving) if (held.has(partition)) partition.assignment = before
    const moved = moving.filter(({ partition }) => !held.has(partition))
    await this.#stop(moved.flatMap(({ partition, before }) => before.removing.map((brokerId) => ({ brokerId, partition }))))
    const gone = await this.#writeTopics(moved.map(({ partition }) => ({ partition, assignment: partition.assignment })))
    for (const { partition } of moved)
      if (!gone.has(partition))
        log.info('a reassignment is complete', { partition: nameOf(partition), replicas: partition.assignment.replicas })
    await this.#forgetInZnode((request) => {
      const partition = context.partition(request.topic, request.partition)
      return (
        !partition ||
        (moved.some((each) => each.partition === partition) && partition.assignment.replicas.join() === request.replicas.join())
      )
    })
    batch.updateMetadata(
      context.liveOrShuttingDownIds(),
      moved.map(({ partition }) => partition),
    )
    this.#work.flush()
  }
  /** Takes replicas out of the ISR, stops and deletes them. Brokers that are offline are not waited for. */
  async #stop(replicas: readonly Replica[]): Promise<void> {
    const known = replicas.filter(({ brokerId, partition }) => partition.replicas.has(brokerId))
    if (known.length === 0) return
    for (const phase of ['offline', 'deletionStarted', 'deletionSuccessful', 'nonExistent'] as const)
      await toReplicaPhase(this.#work, known, phase)
  }

  /** Removes finished reassignments from the znode of old tools, which watch it to follow their progress. */
  async #forgetInZnode(isDone: (request: WantedReplicas) => boolean): Promise<void> {
    const { writes, log } = this.#work
    let wanted: WantedReplicas[] | undefined
    try {
      wanted = await writes.reassignment()
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      log.debug('the reassignments in ZooKeeper cannot be read', { error })
    }
    const left = wanted?.filter((request) => !isDone(request))
    if (wanted && left && left.length < wanted.length) await writes.setReassignment(left)
  }
}

const noPartition = 'The partition does not exist.'
const nameOf = ({ topic, index }: PartitionContext): string => `${topic}-${index}`

/** Whether all target replicas are in sync, or no reassignment is running. */
function isReady({ state }: PartitionContext, assignment: Assignment): boolean {
  return !isReassigning(assignment) || (state !== undefined && targetOf(assignment).every((id) => state.isr.includes(id)))
}

/** The plan for a requested reassignment, or the error. Pure. */
function judgeReassignment(
  context: ControllerContext,
  { topic, partition: index, replicas }: ReassignmentRequest,
): Plan | { errorCode: number; message: string } {
  const invalid = (message: string) => ({ errorCode: errors.invalidReplicaAssignment.code, message })
  const known = context.partition(topic, index)
  const from = known?.assignment ?? assigned([])
  if (replicas) {
    if (replicas.length === 0) return invalid('Empty replica list specified in partition reassignment.')
    if (new Set(replicas).size !== replicas.length)
      return invalid(`Duplicate replica ids in partition reassignment replica list: ${replicas.join(', ')}`)
    if (replicas.some((id) => id < 0)) return invalid(`Invalid broker id in replica list: ${replicas.join(', ')}`)
    const dead = movedTo(from, replicas).adding.filter((id) => !context.isLive(id))
    if (dead.length > 0)
      return invalid(
        `Replica assignment has brokers that are not alive. Replica list: ${movedTo(from, replicas).adding.join(', ')}, live broker ` +
          `list: ${context.liveBrokerIds().join(', ')}`,
      )
  } else if (!isReassigning(from))
    return { errorCode: errors.noReassignmentInProgress.code, message: errors.noReassignmentInProgress.message }
  if (!known || context.isDeleting(topic)) return { errorCode: errors.unknownTopicOrPartition.code, message: noPartition }
  return { partition: known, assignment: movedTo(from, replicas ?? originOf(from)) }
}
