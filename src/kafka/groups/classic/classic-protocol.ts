/** Takes the inputs of a classic group's members, and ends their membership when they leave or stay silent. */
import type { Time } from '../../coordinator/machine.ts'
import { errors } from '../../protocol/errors.ts'
import { refusedJoin, refusedSync, type ClassicInput, type Leaving, type MemberClaim } from '../steps.ts'
import type { ClassicGroup } from './classic-group.ts'
import { Joining } from './joining.ts'
import type { Member } from './members.ts'
import { Rebalance } from './rebalance.ts'

export class ClassicProtocol {
  readonly #group: ClassicGroup
  readonly #rebalance: Rebalance
  readonly #joining: Joining

  constructor(group: ClassicGroup) {
    this.#group = group
    this.#rebalance = new Rebalance(group)
    this.#joining = new Joining(group, this.#rebalance)
  }

  take(input: ClassicInput): void {
    switch (input.kind) {
      case 'join':
        return this.#joining.join(input)
      case 'sync':
        return this.#rebalance.sync(input)
      case 'heartbeat':
        return this.#group.outbox.emit({ kind: 'answered', ticket: input.ticket, errorCode: this.#heartbeat(input.member, input.time) })
      case 'leave':
        return this.#leave(input.ticket, input.leaving, input.time)
      case 'ticked':
        return this.#tick(input.time)
      case 'loaded':
        return this.#loaded(input.time)
      case 'unloaded':
        return this.#unload(input.errorCode)
      default:
        input satisfies never
    }
  }

  #heartbeat(claim: MemberClaim, time: Time): number {
    const group = this.#group
    if (group.state === 'Dead') return errors.coordinatorNotAvailable.code
    const errorCode = group.validate(claim)
    if (errorCode !== 0) return errorCode
    if (claim.generation !== group.generation) return errors.illegalGeneration.code
    if (group.isEmpty) return errors.unknownMemberId.code
    group.restartSession(group.member(claim.memberId), time)
    return group.state === 'PreparingRebalance' ? errors.rebalanceInProgress.code : 0
  }

  #leave(ticket: number, leaving: readonly Leaving[], time: Time): void {
    const { state, outbox } = this.#group
    if (state === 'Dead')
      return outbox.emit({ kind: 'answeredEach', ticket, errorCode: errors.coordinatorNotAvailable.code, errorCodes: [] })
    outbox.emit({ kind: 'answeredEach', ticket, errorCode: 0, errorCodes: leaving.map((each) => this.#leaveOne(each, time)) })
  }
  #leaveOne({ memberId, instanceId, reason }: Leaving, time: Time): number {
    const group = this.#group
    if (memberId !== '' && group.members.pending.delete(memberId)) {
      this.#rebalance.completeJoinIfAllAreHere(time)
      return 0
    }
    // An administrator names a static member only by its instance id.
    const id = memberId === '' && instanceId !== null ? (group.members.idOfInstance(instanceId) ?? '') : memberId
    const errorCode = id === '' ? errors.unknownMemberId.code : group.validate({ memberId: id, instanceId })
    if (errorCode !== 0) return errorCode
    this.#lose(group.member(id), time, 'a member left', { clientReason: reason ?? undefined })
    return 0
  }
  /** Removes the member and starts a rebalance among the others. */
  #lose(member: Member, time: Time, reason: string, more: Readonly<Record<string, unknown>> = {}): void {
    const { state, outbox } = this.#group
    const facts = { member: member.id, host: member.clientHost, ...more }
    this.#rebalance.remove(member)
    if (state === 'Stable' || state === 'CompletingRebalance') return this.#rebalance.prepare(time, reason, facts)
    outbox.note('member removed', { reason, ...facts })
    this.#rebalance.completeJoinIfAllAreHere(time)
  }

  #tick(time: Time): void {
    const group = this.#group
    const { members } = group
    for (const [id, deadline] of members.pending)
      if (deadline <= time.now && members.pending.delete(id)) this.#rebalance.completeJoinIfAllAreHere(time)
    for (const member of members) {
      if (member.deadline > time.now || members.get(member.id) !== member) continue
      // A member that waits for a response cannot send heartbeats. Its session timeout restarts with the response.
      const waits = member.joinTicket !== undefined || member.syncTicket !== undefined
      if (waits && !member.isNew) member.deadline = Infinity
      else this.#lose(member, time, member.isNew ? 'a new member waited too long' : 'a member was silent for its session timeout')
    }
    this.#rebalance.tick(time)
    group.wakeAt = this.#rebalance.deadline
    for (const member of members) group.at(member.deadline)
    for (const deadline of members.pending.values()) group.at(deadline)
  }

  #loaded(time: Time): void {
    const group = this.#group
    for (const member of group.members) group.restartSession(member, time)
    if (group.size > group.limits.sizeMax)
      this.#rebalance.prepare(time, 'the loaded group is larger than group.max.size', { size: group.size })
  }
  #unload(errorCode: number): void {
    const group = this.#group
    for (const member of group.members) {
      group.answerJoin(member, refusedJoin(member.id, errorCode))
      group.answerSync(member, refusedSync(errorCode))
    }
    group.state = 'Dead'
  }
}
