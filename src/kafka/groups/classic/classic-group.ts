/**
 * The state of one classic group: Empty → PreparingRebalance (collects joins) → CompletingRebalance (waits until the leader's assignment
 * is stored) → Stable. A group is Dead when it was deleted or another broker coordinates it.
 */
import assert from 'node:assert'
import type { Time } from '../../coordinator/machine.ts'
import { errors } from '../../protocol/errors.ts'
import type { GroupLimits } from '../group-config.ts'
import type { GroupFacts } from '../group-offsets.ts'
import type { GroupOutbox } from '../group-outbox.ts'
import type { GroupValue } from '../offsets-records.ts'
import type { CommitInput, JoinAnswer, SyncAnswer } from '../steps.ts'
import { consumerProtocolType } from '../subscription.ts'
import { membersIn, topicsReadBy } from './group-value.ts'
import { Members, noBytes, type Member } from './members.ts'

type StateName = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead'

export class ClassicGroup implements GroupFacts {
  readonly id: string
  readonly limits: GroupLimits
  readonly outbox: GroupOutbox
  readonly members = new Members()
  state: StateName = 'Empty'
  stateTimestamp: number | undefined
  generation = 0
  protocolType: string | undefined
  protocolName: string | undefined
  leader: string | undefined
  subscribedTopics: ReadonlySet<string> | undefined
  /** Monotonic ms at which the group needs the input `ticked`. May be earlier than necessary, never later. */
  wakeAt = Infinity

  constructor(id: string, limits: GroupLimits, outbox: GroupOutbox, time: Time) {
    this.id = id
    this.limits = limits
    this.outbox = outbox
    this.stateTimestamp = time.wallMs
  }

  get size(): number {
    return this.members.size
  }
  get isEmpty(): boolean {
    return this.state === 'Empty'
  }
  get isStable(): boolean {
    return this.state === 'Stable'
  }
  get awaitsMember(): boolean {
    return this.members.pending.size > 0
  }
  get hasRecord(): boolean {
    return this.generation > 0
  }
  become(state: StateName, time: Time): void {
    this.state = state
    this.stateTimestamp = time.wallMs
  }
  useProtocol(name: string | undefined): void {
    this.protocolName = name
    this.subscribedTopics = this.protocolType === consumerProtocolType ? topicsReadBy(this.members, name) : undefined
  }
  /** Returns the deadline, at which the group will be woken. */
  at(deadline: number): number {
    if (deadline < this.wakeAt) this.wakeAt = deadline
    return deadline
  }

  // ---- members

  member(id: string): Member {
    const member = this.members.get(id)
    assert(member, `group ${this.id} has no member ${id}`)
    return member
  }
  /** The error code when the member does not exist or another one has its instance id, else 0. */
  validate({ memberId, instanceId }: { memberId: string; instanceId: string | null }): number {
    if (instanceId !== null) {
      const current = this.members.idOfInstance(instanceId)
      if (current === undefined) return errors.unknownMemberId.code
      if (current !== memberId) return errors.fencedInstanceId.code
    }
    return this.members.has(memberId) ? 0 : errors.unknownMemberId.code
  }
  restartSession(member: Member, time: Time): void {
    member.deadline = this.at(time.now + member.sessionTimeoutMs)
  }
  /** The error code when the sender may not commit offsets, else 0. */
  admitCommit({ member: claim, producer, time }: CommitInput): number {
    if (this.state === 'Dead') return errors.coordinatorNotAvailable.code
    // Without a generation: an administrator, or a consumer that assigns partitions to itself. Allowed while the group has no members.
    if (claim.generation < 0 && this.isEmpty) return 0
    if (claim.generation >= 0 || claim.memberId !== '' || claim.instanceId !== null) {
      const errorCode = this.validate(claim)
      if (errorCode !== 0) return errorCode
      if (claim.generation !== this.generation) return errors.illegalGeneration.code
      if (producer) return 0
      if (this.state === 'CompletingRebalance') return errors.rebalanceInProgress.code
      this.restartSession(this.member(claim.memberId), time)
      return 0
    }
    // Transactional producers before 2.5 send neither member nor generation.
    return producer ? 0 : errors.unknownMemberId.code
  }

  // ---- answers

  joinAnswer(member: Member, { listsMembers = member.id === this.leader } = {}): JoinAnswer {
    const protocol = this.protocolName
    const listed = listsMembers && protocol !== undefined ? [...this.members] : []
    return {
      errorCode: 0,
      generationId: this.generation,
      protocolType: this.protocolType ?? null,
      protocolName: protocol ?? null,
      leader: this.leader ?? '',
      skipAssignment: false,
      memberId: member.id,
      members: listed.map((each) => ({ memberId: each.id, groupInstanceId: each.instanceId, metadata: each.metadataFor(protocol ?? '') })),
    }
  }
  /** Answers the member's JoinGroup, if one waits. */
  answerJoin(member: Member, answer: JoinAnswer): void {
    if (member.joinTicket === undefined) return
    this.outbox.emit({ kind: 'joined', ticket: member.joinTicket, answer })
    member.joinTicket = undefined
    member.awaitsTakeover = false
  }
  /** Answers the member's SyncGroup. False if none waits. */
  answerSync(member: Member, answer: SyncAnswer): boolean {
    if (member.syncTicket === undefined) return false
    this.outbox.emit({ kind: 'synced', ticket: member.syncTicket, answer })
    member.syncTicket = undefined
    return true
  }
  /** Metadata and assignments are only in the description of a stable group. */
  describe() {
    const protocol = this.isStable ? (this.protocolName ?? '') : ''
    return {
      state: this.state,
      protocolType: this.protocolType ?? '',
      protocol,
      members: [...this.members].map((member) => ({
        memberId: member.id,
        groupInstanceId: member.instanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        memberMetadata: this.isStable ? member.metadataFor(protocol) : noBytes,
        memberAssignment: this.isStable ? member.assignment : noBytes,
      })),
    }
  }

  // ---- records

  /** Appends the group's record. */
  store(value: GroupValue, settled: (errorCode: number, time: Time) => void): void {
    const records = [{ kind: 'group', value } as const]
    this.outbox.persist({ purpose: 'group', records, settled: (errorCode, _, time) => settled(errorCode, time) })
  }
  /** Applies the group's record: while the partition is loading, and after an assignment was stored. */
  replay(value: GroupValue): void {
    if (this.state === 'CompletingRebalance' && value.generation === this.generation) {
      for (const { memberId, assignment } of value.members) {
        const member = this.members.get(memberId)
        if (member) member.assignment = assignment
      }
      return
    }
    const members = membersIn(value)
    this.members.clear()
    this.generation = value.generation
    this.protocolType = value.protocolType === '' ? undefined : value.protocolType
    this.stateTimestamp = value.currentStateTimestamp < 0n ? undefined : Number(value.currentStateTimestamp)
    for (const member of members) this.members.add(member)
    this.leader = value.leader ?? this.members.first()?.id
    this.state = this.members.size > 0 ? 'Stable' : 'Empty'
    this.useProtocol(value.protocol ?? undefined)
  }
  replayRemoval(): void {
    this.members.clear()
    this.generation = 0
    this.protocolType = this.protocolName = this.leader = this.subscribedTopics = undefined
    this.state = 'Empty'
  }
}
