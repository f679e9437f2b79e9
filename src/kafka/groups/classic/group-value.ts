/** Converts the members of a group to its record and back. */
import { UnknownRecordError } from '../../coordinator/record-versions.ts'
import type { GroupValue } from '../offsets-records.ts'
import { subscribedTopics } from '../subscription.ts'
import { Member, type Members } from './members.ts'

const nothing = Buffer.alloc(0)

/** The record of a group. It has each member's metadata only for the chosen protocol. */
export function groupValueOf(
  group: {
    members: Members
    protocolType: string | undefined
    protocolName: string | undefined
    generation: number
    leader: string | undefined
    stateTimestamp: number | undefined
  },
  assignmentOf = (member: Member) => member.assignment,
): GroupValue {
  const { members, protocolName } = group
  return {
    protocolType: group.protocolType ?? '',
    generation: group.generation,
    protocol: protocolName ?? null,
    leader: group.leader ?? null,
    currentStateTimestamp: BigInt(group.stateTimestamp ?? -1),
    members: [...members].map((member) => ({
      memberId: member.id,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: protocolName === undefined ? nothing : Buffer.from(member.metadataFor(protocolName)),
      assignment: Buffer.from(assignmentOf(member)),
    })),
  }
}

/**
 * The members in a record. Throws when a member id or instance id occurs twice. The oldest records have no rebalance timeout: it is the
 * session timeout.
 */
export function membersIn({ protocol, members }: GroupValue): Member[] {
  const names = members.flatMap(({ memberId, groupInstanceId }) =>
    groupInstanceId === null ? [`m ${memberId}`] : [`m ${memberId}`, `i ${groupInstanceId}`],
  )
  if (new Set(names).size < names.length) throw new UnknownRecordError('a group in which a member occurs twice')
  return members.map((stored) => {
    const member = new Member(
      stored.memberId,
      { instanceId: stored.groupInstanceId, clientId: stored.clientId, clientHost: stored.clientHost },
      {
        protocols: [{ name: protocol ?? '', metadata: stored.subscription }],
        rebalanceTimeoutMs: stored.rebalanceTimeout < 0 ? stored.sessionTimeout : stored.rebalanceTimeout,
        sessionTimeoutMs: stored.sessionTimeout,
      },
    )
    member.assignment = stored.assignment
    return member
  })
}

/** All topics that the members of a consumer group subscribe to. Undefined when a subscription cannot be read. */
export function topicsReadBy(members: Members, protocolName: string | undefined): ReadonlySet<string> | undefined {
  const topics = new Set<string>()
  for (const member of members) {
    const own = protocolName === undefined ? undefined : subscribedTopics(member.metadataFor(protocolName))
    if (own === undefined) return undefined
    for (const topic of own) topics.add(topic)
  }
  return topics
}
