/** The rules for electing a leader, by the kind of election (`Election.scala`). Pure. */
import { noLeader, recoveryStates, type PartitionState } from '../metadata/partition-state.ts'

/** `known`: the state of a partition that is new to this controller. */
export type ElectionKind = 'offline' | 'known' | 'preferred' | 'reassignment' | 'controlledShutdown'

interface Candidates {
  /** In the order of preference. */
  readonly assigned: readonly number[]
  readonly isOnline: (brokerId: number) => boolean
}
export interface Elected {
  readonly leader: number
  readonly isr: readonly number[]
  readonly leaderRecoveryState: number
}

/** The first leader of a new partition: the first assigned replica that is online. All online replicas are in sync. */
export function electFirst({ assigned, isOnline }: Candidates): Elected | undefined {
  const live = assigned.filter(isOnline)
  return live.length === 0 ? undefined : { leader: live[0], isr: live, leaderRecoveryState: recoveryStates.recovered }
}

/** Replaces a lost leader. Only an unclean election accepts a replica that is out of sync. Records that it lacks are lost. */
export function electOffline(
  { assigned, isOnline }: Candidates,
  { isr, leaderRecoveryState }: Pick<PartitionState, 'isr' | 'leaderRecoveryState'>,
  uncleanAllowed: boolean,
): Elected | undefined {
  const clean = assigned.find((id) => isOnline(id) && isr.includes(id))
  if (clean !== undefined) return { leader: clean, isr: isr.filter(isOnline), leaderRecoveryState }
  const unclean = uncleanAllowed ? assigned.find(isOnline) : undefined
  return unclean === undefined ? undefined : { leader: unclean, isr: [unclean], leaderRecoveryState: recoveryStates.recovering }
}

/** A live leader continues in the next epoch. */
export function electKnown(
  candidates: Candidates,
  state: Pick<PartitionState, 'leader' | 'isr' | 'leaderRecoveryState'>,
  uncleanAllowed: boolean,
): Elected | undefined {
  const { leader, isr, leaderRecoveryState } = state
  if (candidates.isOnline(leader) && isr.includes(leader)) return { leader, isr: isr.filter(candidates.isOnline), leaderRecoveryState }
  return electOffline(candidates, state, uncleanAllowed)
}

export function electPreferred({ assigned, isOnline }: Candidates, { isr, leaderRecoveryState }: PartitionState): Elected | undefined {
  const head = assigned[0]
  return head !== undefined && isOnline(head) && isr.includes(head) ? { leader: head, isr, leaderRecoveryState } : undefined
}

/** After a reassignment: the first of the new replicas that is in sync. `assigned` contains only those. */
export function electForReassignment(
  { assigned, isOnline }: Candidates,
  { isr, leaderRecoveryState }: PartitionState,
): Elected | undefined {
  const leader = assigned.find((id) => isOnline(id) && isr.includes(id))
  return leader === undefined ? undefined : { leader, isr, leaderRecoveryState }
}

/** Replaces leaders that are shutting down by other replicas in sync. The old leaders serve until then. */
export function electForShutdown(
  { assigned, isOnline }: Candidates,
  { isr, leaderRecoveryState }: PartitionState,
  shuttingDown: ReadonlySet<number>,
): Elected | undefined {
  const leader = assigned.find((id) => isOnline(id) && isr.includes(id) && !shuttingDown.has(id))
  return leader === undefined ? undefined : { leader, isr: isr.filter((id) => !shuttingDown.has(id)), leaderRecoveryState }
}

/** Removes a failed replica from the ISR. The last member stays, because only it has all committed records. */
export function withoutReplica({ leader, isr }: PartitionState, brokerId: number): Pick<PartitionState, 'leader' | 'isr'> {
  return { leader: leader === brokerId ? noLeader : leader, isr: isr.length === 1 ? isr : isr.filter((id) => id !== brokerId) }
}
