/** The two phases of a rebalance and their deadlines: members join the next generation, and then sync to receive their assignment. */
import type { Time } from '../../coordinator/machine.ts'
import { errors } from '../../protocol/errors.ts'
import { groupAppendError } from '../append-errors.ts'
import { refusedJoin, refusedSync, type SyncAnswer, type SyncInput } from '../steps.ts'
import type { ClassicGroup } from './classic-group.ts'
import { groupValueOf } from './group-value.ts'
import { noBytes, type Member } from './members.ts'

type Facts = Readonly<Record<string, unknown>>

/** The shortest extension of a rebalance in which no member has joined and absent static members are left. */
const extensionMsMin = 100

export class Rebalance {
  readonly #group: ClassicGroup
  /** While PreparingRebalance: the time at which the rebalance goes on without missing members. */
  #joinDeadline = Infinity
  /** In a rebalance that began in the state Empty: how much longer it may be delayed. Undefined in any other. */
  #initialDelayLeftMs: number | undefined
  #memberAddedMeanwhile = false
  /** Members of the new generation that have not sent SyncGroup yet. They are removed at `#syncDeadline`. */
  readonly #pendingSync = new Set<string>()
  #syncDeadline = Infinity
  /** The last generation for which the leader has sent an assignment. */
  #assignedGeneration: number | undefined

  constructor(group: ClassicGroup) {
    this.#group = group
  }

  get deadline(): number {
    return Math.min(this.#joinDeadline, this.#syncDeadline)
  }
  tick(time: Time): void {
    if (this.#joinDeadline <= time.now && this.#group.state === 'PreparingRebalance') this.#joinDeadlinePassed(time)
    if (this.#syncDeadline > time.now) return
    this.#syncDeadline = Infinity
    this.syncDeadlinePassed(time)
  }

  // ---- changes of members

  memberAdded(time: Time, facts: Facts): void {
    // The first rebalance is delayed again for each new member, so that consumers that start together need one rebalance.
    if (this.#group.state === 'PreparingRebalance' && this.#group.generation === 0) this.#memberAddedMeanwhile = true
    this.prepare(time, 'a member joined', facts)
  }
  renamed(from: string, to: string): void {
    if (this.#pendingSync.delete(from)) this.#pendingSync.add(to)
  }
  remove(member: Member): void {
    const group = this.#group
    group.answerJoin(member, refusedJoin('', errors.unknownMemberId.code))
    group.answerSync(member, refusedSync(errors.unknownMemberId.code))
    group.members.remove(member)
    this.#pendingSync.delete(member.id)
    if (group.leader === member.id) group.leader = group.members.first()?.id
  }

  // ---- joining

  /** Begins a rebalance, unless one is collecting joins. */
  prepare(time: Time, reason: string, facts: Facts): void {
    const group = this.#group
    if (group.state === 'PreparingRebalance') return group.outbox.note('rebalance goes on', { reason, ...facts })
    if (group.state === 'Dead') return
    if (group.state === 'CompletingRebalance') this.#endSync(errors.rebalanceInProgress.code, time)
    this.#pendingSync.clear()
    this.#syncDeadline = Infinity
    const rebalanceTimeoutMs = group.members.rebalanceTimeoutMs()
    if (group.isEmpty) {
      this.#initialDelayLeftMs = Math.max(rebalanceTimeoutMs - group.limits.initialRebalanceDelayMs, 0)
      this.#memberAddedMeanwhile = false
      this.#joinDeadline = group.at(time.now + group.limits.initialRebalanceDelayMs)
    } else {
      this.#initialDelayLeftMs = undefined
      this.#joinDeadline = group.at(time.now + rebalanceTimeoutMs)
    }
    group.become('PreparingRebalance', time)
    group.outbox.note('rebalance begins', { generation: group.generation, reason, ...facts })
    this.completeJoinIfAllAreHere(time)
  }
  completeJoinIfAllAreHere(time: Time): void {
    const group = this.#group
    if (group.state !== 'PreparingRebalance' || this.#initialDelayLeftMs !== undefined) return
    if (!group.awaitsMember && group.members.allAwaitJoin()) this.#completeJoin(time)
  }
  #joinDeadlinePassed(time: Time): void {
    if (this.#initialDelayLeftMs !== undefined && this.#initialDelayLeftMs > 0 && this.#memberAddedMeanwhile) {
      const delayMs = Math.min(this.#group.limits.initialRebalanceDelayMs, this.#initialDelayLeftMs)
      this.#memberAddedMeanwhile = false
      this.#initialDelayLeftMs -= delayMs
      this.#joinDeadline = this.#group.at(time.now + delayMs)
    } else this.#completeJoin(time)
  }

  /** Ends the joining phase: the members that have joined, and absent static ones, form the next generation. */
  #completeJoin(time: Time): void {
    const group = this.#group
    const { members, outbox } = group
    this.#initialDelayLeftMs = undefined
    for (const member of members)
      if (member.joinTicket === undefined && member.instanceId === null) {
        const reason = 'it did not join again within its rebalance timeout (max.poll.interval.ms)'
        outbox.note('member removed', { reason, member: member.id, host: member.clientHost })
        this.remove(member)
      }
    if (members.size > 0 && !this.#electLeader()) {
      // Only absent static members are left. They keep their place until their sessions end.
      this.#joinDeadline = group.at(time.now + Math.max(members.rebalanceTimeoutMs(), extensionMsMin))
      return
    }
    this.#joinDeadline = Infinity
    const generation = ++group.generation
    if (members.size === 0) {
      group.useProtocol(undefined)
      group.become('Empty', time)
      outbox.note('group is empty', { generation })
      return group.store(groupValueOf(group), (errorCode) => {
        // Harmless: if this broker fails before the next rebalance, the stored generation is loaded again and its members time out.
        if (errorCode !== 0)
          outbox.note('the record of the empty group could not be stored; the next change stores it again', { errorCode })
      })
    }
    group.useProtocol(members.selectProtocol())
    group.become('CompletingRebalance', time)
    outbox.note('generation begins', { generation, members: members.size, protocol: group.protocolName })
    for (const member of members) {
      group.answerJoin(member, group.joinAnswer(member))
      member.isNew = false
      group.restartSession(member, time)
      this.#pendingSync.add(member.id)
    }
    this.#syncDeadline = group.at(time.now + members.rebalanceTimeoutMs())
  }
  /** Keeps the leader if it has joined, else chooses the first member that has. False when none has. */
  #electLeader(): boolean {
    const group = this.#group
    if (group.leader !== undefined && group.members.get(group.leader)?.joinTicket !== undefined) return true
    for (const member of group.members)
      if (member.joinTicket !== undefined) {
        group.leader = member.id
        return true
      }
    return false
  }

  // ---- syncing

  sync(input: SyncInput): void {
    const group = this.#group
    const errorCode = this.#refusalOf(input)
    if (errorCode !== 0) return group.outbox.emit({ kind: 'synced', ticket: input.ticket, answer: refusedSync(errorCode) })
    const member = group.member(input.member.memberId)
    this.#pendingSync.delete(member.id)
    if (this.#pendingSync.size === 0) this.#syncDeadline = Infinity
    if (group.isStable) {
      group.outbox.emit({ kind: 'synced', ticket: input.ticket, answer: this.#syncAnswer(member) })
      return group.restartSession(member, input.time)
    }
    group.answerSync(member, refusedSync(errors.rebalanceInProgress.code)) // an older request of the same member
    member.syncTicket = input.ticket
    if (member.id === group.leader) this.#assign(input.assignments)
  }
  #refusalOf({ member, protocolType, protocolName }: SyncInput): number {
    const group = this.#group
    if (group.state === 'Dead') return errors.coordinatorNotAvailable.code
    const errorCode = group.validate(member)
    if (errorCode !== 0) return errorCode
    if (member.generation !== group.generation) return errors.illegalGeneration.code
    if (protocolType !== null && protocolType !== group.protocolType) return errors.inconsistentGroupProtocol.code
    if (protocolName !== null && protocolName !== group.protocolName) return errors.inconsistentGroupProtocol.code
    if (group.isEmpty) return errors.unknownMemberId.code
    return group.state === 'PreparingRebalance' ? errors.rebalanceInProgress.code : 0
  }
  #syncAnswer({ assignment }: Member): SyncAnswer {
    const { protocolType = null, protocolName = null } = this.#group
    return { errorCode: 0, protocolType, protocolName, assignment }
  }
  /** Stores the leader's assignment. Members that are missing in it receive an empty one. */
  #assign(assignments: ReadonlyMap<string, Uint8Array>): void {
    const group = this.#group
    // The leader has repeated its request while the first assignment is being stored. A generation has one assignment: keep the first.
    if (this.#assignedGeneration === group.generation) return
    this.#assignedGeneration = group.generation
    const value = groupValueOf(group, (member) => assignments.get(member.id) ?? noBytes)
    group.store(value, (appendError, time) => {
      if (group.state !== 'CompletingRebalance' || value.generation !== group.generation) return
      const errorCode = groupAppendError(appendError)
      if (errorCode !== 0) {
        this.#endSync(errorCode, time)
        return this.prepare(time, 'the assignment could not be stored', { errorCode })
      }
      group.replay(value)
      group.become('Stable', time)
      for (const member of group.members) if (group.answerSync(member, this.#syncAnswer(member))) group.restartSession(member, time)
    })
  }
  /** Ends the generation without an assignment. */
  #endSync(errorCode: number, time: Time): void {
    for (const member of this.#group.members) {
      member.assignment = noBytes
      if (this.#group.answerSync(member, refusedSync(errorCode))) this.#group.restartSession(member, time)
    }
  }
  /** Removes members that have not sent SyncGroup in time, even if they send heartbeats: they have no assignment of this generation. */
  syncDeadlinePassed(time: Time): void {
    const group = this.#group
    if (this.#pendingSync.size === 0 || (group.state !== 'CompletingRebalance' && !group.isStable)) return
    const missing = [...this.#pendingSync]
    for (const id of missing) this.remove(group.member(id))
    this.prepare(time, 'members did not sync', { members: missing })
  }
}
