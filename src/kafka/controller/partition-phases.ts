/** The states of partitions and their transitions (`ZkPartitionStateMachine`). */
import { inBatches } from '../metadata/in-batches.ts'
import { noLeader, recoveryStates } from '../metadata/partition-state.ts'
import { targetOf } from '../metadata/topic-store.ts'
import type { StateWrite } from '../metadata/zookeeper/controller-zookeeper.ts'
import type { ControllerContext, PartitionContext, PartitionPhase } from './controller-context.ts'
import { changeStates, readState, type ControllerWork, type LeaderChange } from './controller-work.ts'
import {
  electFirst,
  electForReassignment,
  electForShutdown,
  electKnown,
  electOffline,
  electPreferred,
  type Elected,
  type ElectionKind,
} from './elections.ts'

const allowedBefore: Record<PartitionPhase, readonly PartitionPhase[]> = {
  new: ['nonExistent'],
  online: ['new', 'online', 'offline'],
  offline: ['new', 'online', 'offline'],
  nonExistent: ['offline'],
}

interface ElectionOutcome {
  readonly elected: PartitionContext[]
  readonly failed: PartitionContext[]
}

/**
 * Corrects the states of partitions that are new to this controller. A state with an older leader epoch than this broker has received, or
 * with an impossible ISR, was edited by another program. Brokers would ignore an election that is based on it, or none would be possible.
 * The received state counts, and a leader is elected again.
 */
export function correctEdited({ receivedState, log }: ControllerWork, partitions: Iterable<PartitionContext>): PartitionContext[] {
  const taken: PartitionContext[] = []
  for (const partition of partitions) {
    const { state, topic, index } = partition
    const received = receivedState(partition)
    const isPossible = state !== undefined && state.isr.length > 0 && state.isr.every((id) => partition.assignment.replicas.includes(id))
    if (!state || !received || (received.leaderEpoch <= state.leaderEpoch && isPossible)) continue
    log.error('another program has edited the state of a partition in ZooKeeper; using the one that this broker received last', {
      partition: `${topic}-${index}`,
      foundEpoch: state.leaderEpoch,
      receivedEpoch: received.leaderEpoch,
      leader: received.leader,
      isr: received.isr,
    })
    partition.state = {
      ...state,
      leader: received.leader,
      isr: received.isr,
      leaderEpoch: Math.max(received.leaderEpoch, state.leaderEpoch),
    }
    taken.push(partition)
  }
  return taken
}

/** Sets the phase of each partition for a new controllership. */
export function initialPhases(context: ControllerContext): void {
  for (const partition of context.partitions()) {
    const { state } = partition
    partition.phase = !state ? 'new' : context.isReplicaOnline(state.leader, partition) ? 'online' : 'offline'
  }
}

/** Changes phases in memory only. */
export function toPhase({ log }: ControllerWork, partitions: Iterable<PartitionContext>, phase: 'new' | 'offline' | 'nonExistent'): void {
  for (const partition of partitions) if (mayEnter(partition, phase, log)) partition.phase = phase
}
function mayEnter(partition: PartitionContext, phase: PartitionPhase, log: ControllerWork['log']): boolean {
  const may = allowedBefore[phase].includes(partition.phase)
  if (!may)
    log.error('invalid state transition of a partition', {
      partition: `${partition.topic}-${partition.index}`,
      from: partition.phase,
      to: phase,
    })
  return may
}

/** Elects leaders for partitions that have none yet or need another one. */
export async function toOnline(
  work: ControllerWork,
  partitions: Iterable<PartitionContext>,
  kind: ElectionKind = 'offline',
  uncleanAsked = false,
): Promise<ElectionOutcome> {
  const allowed = [...partitions].filter((partition) => mayEnter(partition, 'online', work.log))
  const fresh = allowed.filter(({ phase }) => phase === 'new')
  const others = allowed.filter(({ phase }) => phase !== 'new')
  const first = await initialise(work, fresh)
  const again = await elect(work, others, kind, uncleanAsked)
  const found = await elect(work, first.known, 'known', uncleanAsked)
  work.flush()
  return { elected: [...first.elected, ...again.elected, ...found.elected], failed: [...first.failed, ...again.failed, ...found.failed] }
}
/** Elects leaders for all partitions without one, except those of topics that are being deleted. */
export async function bringOnline(work: ControllerWork, only?: ReadonlySet<string>): Promise<ElectionOutcome> {
  const { context } = work
  return toOnline(
    work,
    [...context.partitions()].filter(
      ({ phase, topic }) => (phase === 'new' || phase === 'offline') && !context.isDeleting(topic) && (only?.has(topic) ?? true),
    ),
  )
}

/**
 * Elects the first leaders. If a state exists in ZooKeeper although the controller did not know it, it counts, for example after partitions
 * were removed from a topic's znode and restored. These partitions are returned as `known` and get a new leader epoch, even with a live
 * leader, which may be waiting for the answer to an old request.
 */
async function initialise(
  work: ControllerWork,
  partitions: readonly PartitionContext[],
): Promise<ElectionOutcome & { known: PartitionContext[] }> {
  const { context, writes, batch, epoch, log } = work
  const failed: PartitionContext[] = []
  const known: PartitionContext[] = []
  const ready: { partition: PartitionContext; write: StateWrite }[] = []
  for (const partition of partitions) {
    const candidates = { assigned: partition.assignment.replicas, isOnline: (id: number) => context.isReplicaOnline(id, partition) }
    // The state was deleted from ZooKeeper. Brokers accept only a higher epoch, and only replicas in sync have all acknowledged records.
    const received = work.receivedState(partition)
    if (received)
      log.error('the state of a partition is missing in ZooKeeper; writing the one that this broker received last', {
        partition: `${partition.topic}-${partition.index}`,
        leader: received.leader,
        isr: received.isr,
        leaderEpoch: received.leaderEpoch,
      })
    const elected = received
      ? electKnown(candidates, { leader: received.leader, isr: received.isr, leaderRecoveryState: recoveryStates.recovered }, false)
      : electFirst(candidates)
    if (elected)
      ready.push({
        partition,
        write: {
          topic: partition.topic,
          partition: partition.index,
          state: { ...elected, leaderEpoch: received ? received.leaderEpoch + 1 : 0, controllerEpoch: epoch, partitionEpoch: 0 },
        },
      })
    else {
      log.warn('a new partition has no live replica and therefore no leader', {
        partition: `${partition.topic}-${partition.index}`,
        replicas: partition.assignment.replicas,
      })
      failed.push(partition)
    }
  }
  const outcomes = ready.length === 0 ? [] : await writes.createStates(ready.map(({ write }) => write))
  const elected: PartitionContext[] = []
  for (const [index, { partition }] of ready.entries()) {
    const outcome = outcomes[index]
    if (outcome.kind === 'written') {
      partition.state = outcome.state
      partition.phase = 'online'
      const isNew = outcome.state.leaderEpoch === 0
      batch.leaderAndIsr(
        isNew ? outcome.state.isr : partition.assignment.replicas.filter((id) => context.isReplicaOnline(id, partition)),
        partition,
        { isNew },
      )
      elected.push(partition)
      continue
    }
    const found = outcome.kind === 'conflict' ? await readState(work, partition.topic, partition.index) : undefined
    if (found) {
      partition.state = found
      partition.phase = 'offline'
      log.warn('using the state of a new partition that already exists in ZooKeeper', {
        partition: `${partition.topic}-${partition.index}`,
        leader: found.leader,
        isr: found.isr,
      })
      known.push(partition)
      continue
    }
    log.error('the first state of a partition could not be written', {
      partition: `${partition.topic}-${partition.index}`,
      outcome: outcome.kind,
      error: outcome.kind === 'failed' ? outcome.error : undefined,
    })
    failed.push(partition)
  }
  correctEdited(work, known)
  return { elected, failed, known }
}

async function elect(
  work: ControllerWork,
  partitions: readonly PartitionContext[],
  kind: ElectionKind,
  uncleanAsked: boolean,
): Promise<ElectionOutcome> {
  const { context, batch, epoch, log } = work
  if (partitions.length === 0) return { elected: [], failed: [] }
  const uncleanTopics =
    (kind === 'offline' || kind === 'known') && !uncleanAsked ? await topicsWithUncleanElection(work, partitions) : new Set<string>()
  const decide = (partition: PartitionContext): StateWrite | undefined => {
    const { state } = partition
    if (!state) return undefined
    const elected = electionOf(context, partition, kind, uncleanAsked || uncleanTopics.has(partition.topic))
    if (!elected) return undefined
    const marked = work.leaderRecovery ? elected : { ...elected, leaderRecoveryState: recoveryStates.recovered }
    return {
      topic: partition.topic,
      partition: partition.index,
      state: { ...state, ...marked, leaderEpoch: state.leaderEpoch + 1, controllerEpoch: epoch },
    }
  }
  const before = new Map(partitions.map((partition) => [partition, partition.state]))
  const changes: LeaderChange[] = []
  const { changed, refused } = await changeStates(work, partitions, decide)
  for (const partition of changed) {
    partition.phase = 'online'
    const received = partition.assignment.replicas.filter((id) => context.isReplicaOnlineOrShuttingDown(id, partition))
    batch.leaderAndIsr(received, partition, { isNew: false })
    const { leader, isr, leaderEpoch } = partition.state ?? { leader: noLeader, isr: [], leaderEpoch: -1 }
    const isUnclean = !before.get(partition)?.isr.includes(leader)
    if (isUnclean) log.warn('unclean election: records may be lost', { partition: `${partition.topic}-${partition.index}`, leader })
    log.debug('leader elected', { partition: `${partition.topic}-${partition.index}`, kind, leader, isr, leaderEpoch })
    const from = before.get(partition)?.leader ?? noLeader
    if (from !== leader || isUnclean) changes.push(changeOf(context, partition, { from, to: leader, kind, isUnclean }))
  }
  if (kind === 'offline' || kind === 'known')
    for (const partition of refused) {
      const from = partition.state?.leader ?? noLeader
      if (from !== noLeader) changes.push(changeOf(context, partition, { from, to: noLeader, kind, isUnclean: false }))
    }
  if (changes.length > 0) work.leadersChanged(changes)
  return { elected: changed, failed: refused }
}
function changeOf(
  context: ControllerContext,
  { topic, index }: PartitionContext,
  { kind, ...change }: Pick<LeaderChange, 'from' | 'to' | 'isUnclean'> & { readonly kind: ElectionKind },
): LeaderChange {
  return { ...change, topic, partition: index, reason: change.isUnclean ? uncleanReason : reasonOf(kind, change, context) }
}
const uncleanReason = 'no replica in sync is alive, and an unclean election was allowed'
function reasonOf(kind: ElectionKind, { from, to }: Pick<LeaderChange, 'from' | 'to'>, context: ControllerContext): string {
  switch (kind) {
    case 'offline':
    case 'known': {
      if (from === noLeader) return 'a replica is back'
      const lost = context.isLive(from) ? `broker ${from} has lost its replica` : `broker ${from} is down`
      return to === noLeader ? `${lost}, and no other replica is in sync` : lost
    }
    case 'preferred':
      return 'the preferred replica leads again'
    case 'reassignment':
      return 'the partition was reassigned'
    case 'controlledShutdown':
      return `broker ${from} shuts down`
    default:
      return kind satisfies never
  }
}
function electionOf(
  context: ControllerContext,
  partition: PartitionContext,
  kind: ElectionKind,
  uncleanAllowed: boolean,
): Elected | undefined {
  const { state } = partition
  if (!state) return undefined
  const assigned = partition.assignment.replicas
  const isOnline = (id: number): boolean => context.isReplicaOnline(id, partition)
  switch (kind) {
    case 'offline':
      return electOffline({ assigned, isOnline }, state, uncleanAllowed)
    case 'known':
      return electKnown({ assigned, isOnline }, state, uncleanAllowed)
    case 'preferred':
      return electPreferred({ assigned, isOnline }, state)
    case 'reassignment':
      return electForReassignment({ assigned: targetOf(partition.assignment), isOnline }, state)
    case 'controlledShutdown':
      return electForShutdown(
        { assigned, isOnline: (id) => context.isReplicaOnlineOrShuttingDown(id, partition) },
        state,
        context.shuttingDown,
      )
    default:
      return kind satisfies never
  }
}
/** Reads `unclean.leader.election.enable`, but only for topics that have no clean candidate. */
async function topicsWithUncleanElection(
  { context, zookeeper, uncleanElectionByDefault, log }: ControllerWork,
  partitions: readonly PartitionContext[],
): Promise<Set<string>> {
  const needed = new Set<string>()
  for (const partition of partitions) if (!electionOf(context, partition, 'offline', false)) needed.add(partition.topic)
  const answers = await inBatches([...needed], async (topic) => {
    try {
      const override = (await zookeeper.entityConfig('topics', topic))['unclean.leader.election.enable']
      return { topic, unclean: override === undefined ? uncleanElectionByDefault() : override === 'true' }
    } catch (error) {
      log.error('the configuration of a topic cannot be read; unclean elections are off', { topic, error })
      return { topic, unclean: false }
    }
  })
  return new Set(answers.filter(({ unclean }) => unclean).map(({ topic }) => topic))
}
