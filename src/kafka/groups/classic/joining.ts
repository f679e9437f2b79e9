/** JoinGroup: admits new members, known ones that join again, and static ones that replace their predecessor. */
import assert from 'node:assert'
import type { Time } from '../../coordinator/machine.ts'
import { errors } from '../../protocol/errors.ts'
import { groupAppendError } from '../append-errors.ts'
import { refusedJoin, refusedSync, type JoinAnswer, type JoinInput } from '../steps.ts'
import type { ClassicGroup } from './classic-group.ts'
import { groupValueOf } from './group-value.ts'
import { Member } from './members.ts'
import type { Rebalance } from './rebalance.ts'

/** A new member whose JoinGroup has waited this long is removed. A client that is still there joins again. */
const newMemberJoinTimeoutMs = 5 * 60_000
/** Member ids that were assigned and not used yet. Above this number the oldest is forgotten, and its client requests a new one. */
const pendingMax = 10_000
/** Length of a client or instance id within a member id, in UTF-16 units. */
const idPrefixMax = 8_000

export class Joining {
  readonly #group: ClassicGroup
  readonly #rebalance: Rebalance

  constructor(group: ClassicGroup, rebalance: Rebalance) {
    this.#group = group
    this.#rebalance = rebalance
  }

  join(input: JoinInput): void {
    const group = this.#group
    const { memberId } = input
    if (group.state === 'Dead') return this.#answer(input, refusedJoin(memberId, errors.coordinatorNotAvailable.code))
    if (!this.#hasSpaceFor(memberId)) {
      const member = group.members.get(memberId)
      if (member) this.#rebalance.remove(member)
      group.members.pending.delete(memberId)
      this.#answer(input, refusedJoin('', errors.groupMaxSizeReached.code))
    } else if (!this.#sharesProtocol(input)) this.#answer(input, refusedJoin(memberId, errors.inconsistentGroupProtocol.code))
    else if (memberId === '') this.#joinAnew(input)
    else if (group.members.pending.has(memberId)) this.#add(memberId, { ...input, instanceId: null })
    else {
      const errorCode = group.validate(input)
      if (errorCode !== 0) this.#answer(input, refusedJoin(memberId, errorCode))
      else this.#rejoin(input, group.member(memberId))
    }
    this.#rebalance.completeJoinIfAllAreHere(input.time)
  }
  #answer({ ticket }: JoinInput, answer: JoinAnswer): void {
    this.#group.outbox.emit({ kind: 'joined', ticket, answer })
  }

  /** During a rebalance only members that have joined count against `group.max.size`. */
  #hasSpaceFor(memberId: string): boolean {
    const { state, members, limits } = this.#group
    if (state === 'PreparingRebalance')
      return members.get(memberId)?.joinTicket !== undefined || members.countAwaitingJoin() < limits.sizeMax
    return state === 'Empty' || members.has(memberId) || members.size < limits.sizeMax
  }
  #sharesProtocol({ protocolType, protocols }: JoinInput): boolean {
    const group = this.#group
    if (protocolType === '' || protocols.length === 0) return false
    return group.isEmpty || (group.protocolType === protocolType && group.members.supportAny(protocols))
  }

  #joinAnew(input: JoinInput): void {
    const group = this.#group
    // Shorten long client ids: the member id has to fit into a string of the protocol.
    const id = `${(input.instanceId ?? input.clientId).slice(0, idPrefixMax)}-${input.uuid}`
    const before = input.instanceId === null ? undefined : group.members.idOfInstance(input.instanceId)
    if (before !== undefined) return this.takeOver(input, group.member(before), id)
    if (input.instanceId !== null || !input.memberIdRequired) return this.#add(id, input)
    const { pending } = group.members
    if (pending.size >= pendingMax) pending.delete(pending.keys().next().value!)
    pending.set(id, group.at(input.time.now + input.sessionTimeoutMs))
    this.#answer(input, refusedJoin(id, errors.memberIdRequired.code))
  }
  #add(id: string, input: JoinInput): void {
    const group = this.#group
    const member = new Member(id, input, input)
    member.isNew = true
    member.joinTicket = input.ticket
    member.deadline = group.at(input.time.now + newMemberJoinTimeoutMs)
    if (group.size === 0) group.protocolType = input.protocolType
    group.members.add(member)
    group.leader ??= id
    this.#rebalance.memberAdded(input.time, {
      member: id,
      host: input.clientHost,
      instance: input.instanceId ?? undefined,
      clientReason: input.reason ?? undefined,
    })
  }

  /** A known member joins again. */
  #rejoin(input: JoinInput, member: Member): void {
    const group = this.#group
    if (group.state === 'PreparingRebalance') return this.#update(input, member)
    if (group.isEmpty) return this.#answer(input, refusedJoin(member.id, errors.unknownMemberId.code))
    // The leader of a stable group also joins again to change the assignment, with unchanged metadata.
    const reassigns = group.isStable && member.id === group.leader
    // The member probably did not receive the first response.
    if (!reassigns && member.matches(input.protocols)) return this.#answer(input, group.joinAnswer(member))
    this.#update(input, member)
    this.#rebalance.prepare(input.time, reassigns ? 'the leader joined again' : 'a member changed its metadata', {
      member: member.id,
      host: input.clientHost,
      clientReason: input.reason ?? undefined,
    })
  }
  #update(input: JoinInput, member: Member): void {
    // The member may have repeated its request before the response. End the older request, which would wait for ever.
    this.#group.answerJoin(member, refusedJoin(member.id, errors.rebalanceInProgress.code))
    this.#group.members.update(member, input)
    member.joinTicket = input.ticket
  }

  /** A static member without a member id replaces the member with the same instance id (KIP-345). */
  takeOver(input: JoinInput, member: Member, id: string): void {
    const group = this.#group
    const { state, leader: leaderBefore = '' } = group
    const { clientId, clientHost, protocols, rebalanceTimeoutMs, sessionTimeoutMs } = member
    const predecessor = member.predecessor ?? { id: member.id, clientId, clientHost, protocols, rebalanceTimeoutMs, sessionTimeoutMs }
    assert(state !== 'Empty' && state !== 'Dead', `a static member in group ${group.id}, which is ${state}`)
    group.outbox.note('static member replaced', { instance: input.instanceId, before: member.id, now: id, state })
    group.answerJoin(member, refusedJoin(member.id, errors.fencedInstanceId.code))
    group.answerSync(member, refusedSync(errors.fencedInstanceId.code))
    this.#rename(member, id, input)
    this.#update(input, member)
    group.restartSession(member, input.time)
    if (state === 'PreparingRebalance') return
    // The leader may be using the old member id in its assignment.
    if (state === 'CompletingRebalance')
      return this.#rebalance.prepare(input.time, 'a static member came back during a rebalance', { member: id })
    if (group.members.selectProtocol() !== group.protocolName)
      return this.#rebalance.prepare(input.time, 'a static member came back with other protocols', { member: id })
    // The assignment stays valid. Only the new member id has to be stored.
    member.predecessor = predecessor
    member.awaitsTakeover = true
    group.store(groupValueOf(group), (errorCode, time) => this.#takenOver(input, id, leaderBefore, groupAppendError(errorCode), time))
  }
  #takenOver({ canSkipAssignment }: JoinInput, id: string, leaderBefore: string, errorCode: number, time: Time): void {
    const group = this.#group
    const member = group.members.get(id)
    if (!member?.predecessor) return
    const { predecessor, awaitsTakeover } = member
    member.predecessor = undefined
    if (errorCode !== 0) {
      if (awaitsTakeover) group.answerJoin(member, { ...refusedJoin('', errorCode), generationId: group.generation, leader: leaderBefore })
      this.#rename(member, predecessor.id, predecessor)
      group.members.update(member, predecessor)
    } else if (!awaitsTakeover) return
    // If a rebalance has begun meanwhile, the member learns of it by its next heartbeat or SyncGroup.
    else if (canSkipAssignment) group.answerJoin(member, { ...group.joinAnswer(member), skipAssignment: group.leader === id })
    // Below version 9 there is no skipAssignment. With the old leader's id in the response the member does not assign partitions.
    else group.answerJoin(member, { ...group.joinAnswer(member, { listsMembers: false }), leader: leaderBefore })
    group.restartSession(member, time)
  }
  #rename(member: Member, id: string, client: { clientId: string; clientHost: string }): void {
    if (this.#group.leader === member.id) this.#group.leader = id
    this.#rebalance.renamed(member.id, id)
    this.#group.members.rename(member, id)
    member.clientId = client.clientId
    member.clientHost = client.clientHost
  }
}
