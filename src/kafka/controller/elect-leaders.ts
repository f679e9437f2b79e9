/** Elects leaders on request of an administrator (ElectLeaders) or of old tools. */
import { noLeader } from '../metadata/partition-state.ts'
import { errors } from '../protocol/errors.ts'
import type { ControllerContext, PartitionContext } from './controller-context.ts'
import type { ControllerWork } from './controller-work.ts'
import { toOnline } from './partition-phases.ts'

export interface ElectionResult {
  readonly topic: string
  readonly partition: number
  readonly errorCode: number
  readonly message: string | null
  /** The leader after the election; −1 without one. */
  readonly leader: number
}

/** Elects leaders for these partitions or for all. */
export async function electLeaders(
  work: ControllerWork,
  kind: 'preferred' | 'unclean',
  requested: readonly { topic: string; partition: number }[] | undefined,
): Promise<ElectionResult[]> {
  const { context } = work
  const results: ElectionResult[] = []
  const say = (topic: string, partition: number, error: { code: number }, message: string | null, leader = noLeader): void =>
    void results.push({ topic, partition, errorCode: error.code, message, leader })
  const eligible: PartitionContext[] = []
  // "All partitions" does not include topics that are being deleted. Clients do not see them any more.
  const wanted =
    requested ??
    [...context.partitions()].filter(({ topic }) => !context.isDeleting(topic)).map(({ topic, index }) => ({ topic, partition: index }))
  for (const { topic, partition: index } of wanted) {
    const partition = context.partition(topic, index)
    if (!partition) say(topic, index, errors.unknownTopicOrPartition, 'The partition does not exist.')
    else if (context.isDeleting(topic)) say(topic, index, errors.invalidTopicException, 'The topic is being deleted')
    else if (needsElection(context, partition, kind)) eligible.push(partition)
    else if (requested) say(topic, index, errors.electionNotNeeded, 'Leader election not needed for topic partition.')
  }
  const { elected, failed } = await toOnline(work, eligible, kind === 'preferred' ? 'preferred' : 'offline', kind === 'unclean')
  for (const { topic, index, state } of elected) say(topic, index, errors.none, null, state?.leader)
  const none = kind === 'preferred' ? errors.preferredLeaderNotAvailable : errors.eligibleLeadersNotAvailable
  for (const { topic, index, state, assignment } of failed)
    say(
      topic,
      index,
      none,
      `Failed to elect leader for partition ${topic}-${index}: replicas are ${assignment.replicas.join(',')}, in sync ` +
        `${state?.isr.join(',') ?? 'none'}, live brokers ${context.liveBrokerIds().join(',')}`,
    )
  return results
}
function needsElection(context: ControllerContext, partition: PartitionContext, kind: 'preferred' | 'unclean'): boolean {
  const leader = partition.state?.leader ?? noLeader
  if (kind === 'preferred') return leader !== partition.assignment.replicas[0]
  return leader === noLeader || !context.isLive(leader)
}
