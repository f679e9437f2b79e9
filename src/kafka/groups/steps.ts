/** The inputs and outputs of `GroupMachine.step`. */
import type { Lifecycle, Time } from '../coordinator/machine.ts'
import type { Commit, TopicPartition } from './committed-offsets.ts'
import type { Protocol } from './classic/members.ts'
import type { GroupValue } from './offsets-records.ts'

/** A ticket identifies a request. The output with its response has the same ticket. */
export type Input =
  | ClassicInput
  | CommitInput
  | { kind: 'deleteOffsets'; ticket: number; partitions: readonly TopicPartition[]; time: Time }
  | { kind: 'delete'; ticket: number; time: Time }
  /** Topics were deleted. Their offsets are removed even if members subscribe to them. */
  | { kind: 'partitionsDeleted'; partitions: readonly TopicPartition[]; time: Time }
  | { kind: 'expireOffsets'; retentionMs: number; time: Time }
  /** The records of an earlier `persist` were appended at `baseOffset`, or could not be appended. */
  | { kind: 'persisted'; token: number; errorCode: number; baseOffset: number; time: Time }
  | { kind: 'transactionEnded'; producerId: number; committed: boolean }
export type ClassicInput =
  | JoinInput
  | SyncInput
  | { kind: 'heartbeat'; ticket: number; member: MemberClaim; time: Time }
  | { kind: 'leave'; ticket: number; leaving: readonly Leaving[]; time: Time }
  | { kind: 'ticked'; time: Time }
  | Lifecycle

/** The member that a request names as its sender. */
export interface MemberClaim {
  readonly memberId: string
  readonly instanceId: string | null
  readonly generation: number
}
export interface JoinInput {
  kind: 'join'
  ticket: number
  memberId: string
  instanceId: string | null
  clientId: string
  clientHost: string
  /** Makes a new member's id unique. */
  uuid: string
  /** KIP-394, from version 4 on: a dynamic member receives its id first and joins with it. */
  memberIdRequired: boolean
  /** KIP-814, from version 9 on. */
  canSkipAssignment: boolean
  protocolType: string
  protocols: readonly Protocol[]
  sessionTimeoutMs: number
  rebalanceTimeoutMs: number
  reason: string | null
  time: Time
}
export interface SyncInput {
  kind: 'sync'
  ticket: number
  member: MemberClaim
  protocolType: string | null
  protocolName: string | null
  assignments: ReadonlyMap<string, Uint8Array>
  time: Time
}
/** The client of a commit, for the history of the group. */
export interface Committer {
  readonly clientId: string | null
  readonly remoteAddress: string
  readonly connectionId: string
}
export interface CommitInput {
  kind: 'commit'
  ticket: number
  member: MemberClaim
  committer?: Committer
  commits: readonly Commit[]
  /** The producer whose transaction the commits are part of. They take effect when it commits. */
  producer?: { readonly id: number; readonly epoch: number }
  time: Time
}
export interface Leaving {
  readonly memberId: string
  readonly instanceId: string | null
  readonly reason: string | null
}

export interface JoinAnswer {
  readonly errorCode: number
  readonly generationId: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leader: string
  readonly skipAssignment: boolean
  readonly memberId: string
  readonly members: readonly { memberId: string; groupInstanceId: string | null; metadata: Uint8Array }[]
}
export interface SyncAnswer {
  readonly errorCode: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly assignment: Uint8Array
}

export type GroupRecord =
  | { kind: 'offset'; commit: Commit }
  | { kind: 'offsetRemoved'; of: TopicPartition }
  | { kind: 'group'; value: GroupValue }
  | { kind: 'groupRemoved' }

export type Output =
  | { kind: 'joined'; ticket: number; answer: JoinAnswer }
  | { kind: 'synced'; ticket: number; answer: SyncAnswer }
  /** Response to Heartbeat and DeleteGroups: one error code. */
  | { kind: 'answered'; ticket: number; errorCode: number }
  /**
   * Response to LeaveGroup, OffsetCommit and OffsetDelete: an error code for each member or partition, in order, or one for the request.
   */
  | { kind: 'answeredEach'; ticket: number; errorCode: number; errorCodes: readonly number[] }
  | Persist
  /** A line for the log and for the history of the group. */
  | { kind: 'noted'; event: string; facts: Readonly<Record<string, unknown>> }
/** Records to append in one batch. The input `persisted` with the same token reports the outcome. */
export interface Persist {
  kind: 'persist'
  token: number
  purpose: 'offsets' | 'group'
  records: readonly GroupRecord[]
  producer?: { readonly id: number; readonly epoch: number } | undefined
}

export const refusedJoin = (memberId: string, errorCode: number): JoinAnswer => ({
  errorCode,
  generationId: -1,
  protocolType: null,
  protocolName: null,
  leader: '',
  skipAssignment: false,
  memberId,
  members: [],
})
export const refusedSync = (errorCode: number): SyncAnswer => ({
  errorCode,
  protocolType: null,
  protocolName: null,
  assignment: new Uint8Array(0),
})
