/**
 * A member of a classic consumer group (protocol type "consumer", eager). It joins, assigns partitions if it is the leader, sends
 * heartbeats, commits and leaves.
 */
import type { Host, Timer } from '../../host/host.ts'
import { MalformedError } from '../../wire/reader.ts'
import { Assignment, Subscription } from '../protocol/consumer-protocol.ts'
import { errorByCode, errors, RefusedError } from '../protocol/errors.ts'
import { Heartbeat } from '../protocol/heartbeat.ts'
import { JoinGroup, type JoinGroupResponse } from '../protocol/join-group.ts'
import { LeaveGroup } from '../protocol/leave-group.ts'
import { OffsetCommit } from '../protocol/offset-commit.ts'
import { OffsetFetch } from '../protocol/offset-fetch.ts'
import { SyncGroup } from '../protocol/sync-group.ts'
import type { Subscriber } from './assignor.ts'
import { assignors } from './assignors.ts'
import type { KafkaClient, Target } from './client.ts'
import { ConnectionError } from './connection.ts'
import { byTopic, partitionName, type TopicPartition } from './offsets.ts'

export interface GroupMemberOptions {
  host: Host
  client: KafkaClient
  groupId: string
  groupInstanceId?: string | null
  sessionTimeoutMs?: number
  rebalanceTimeoutMs?: number
  heartbeatIntervalMs?: number
  /** Names in `assignors`, in order of preference. */
  assignorNames?: readonly string[]
}

/** Error codes after which the member must join as a new one. */
const lost: ReadonlySet<number> = new Set([errors.unknownMemberId.code, errors.illegalGeneration.code])
const attemptsMax = 1000
/** A short limit: the caller repeats a failed commit with its next one, which has later offsets. */
const commitTimeoutMs = 10_000

interface Committed extends TopicPartition {
  offset: number
  /** A text that the group stores beside the offset. */
  metadata?: string
}

export class GroupMember {
  readonly #options: GroupMemberOptions
  readonly #target: Target
  #memberId = ''
  #generation = -1
  #beating: Timer | undefined
  #beatInFlight = false
  #rejoin = true
  #failure: Error | undefined

  constructor(options: GroupMemberOptions) {
    this.#options = options
    this.#target = { kind: 'coordinator', of: 'group', key: options.groupId }
  }

  get memberId(): string {
    return this.#memberId
  }
  get generation(): number {
    return this.#generation
  }
  /** Whether the group rebalances or has removed this member. The caller then commits what it has taken and calls `join` again. */
  get mustJoin(): boolean {
    if (this.#failure) throw this.#failure
    return this.#rejoin
  }

  /** Joins the next generation with these topics and resolves with the partitions that are assigned to this member. */
  async join(topics: readonly string[]): Promise<TopicPartition[]> {
    this.#stopBeating()
    const { client, host } = this.#options
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const joined = await this.#joinOnce(topics)
      if (!joined) continue
      this.#memberId = joined.memberId
      this.#generation = joined.generationId
      const leads = joined.leader === joined.memberId && !joined.skipAssignment
      const assigned = await this.#sync(joined, leads ? await this.#shareOut(joined) : [])
      if (!assigned) continue
      this.#rejoin = false
      this.#beating = host.timers.every(this.#options.heartbeatIntervalMs ?? 3000, () => this.#beat())
      return assigned
    }
    throw new RefusedError(
      errors.rebalanceInProgress,
      `group '${this.#options.groupId}' was still rebalancing after ${attemptsMax} attempts to join (${client.clusterId})`,
    )
  }

  async #joinOnce(topics: readonly string[]): Promise<JoinGroupResponse | undefined> {
    const {
      client,
      groupId,
      groupInstanceId = null,
      sessionTimeoutMs = 45_000,
      rebalanceTimeoutMs = 300_000,
      assignorNames = Object.keys(assignors),
    } = this.#options
    // An eager member reads nothing during a rebalance, so it owns no partitions. Every client understands version 1.
    const metadata = Subscription.encode({ topics, ownedPartitions: [] }, 1)
    const answer = await client.call(
      this.#target,
      JoinGroup,
      {
        groupId,
        sessionTimeoutMs,
        rebalanceTimeoutMs,
        memberId: this.#memberId,
        groupInstanceId,
        protocolType: 'consumer',
        protocols: assignorNames.map((name) => ({ name, metadata })),
      },
      {
        timeoutMs: rebalanceTimeoutMs + 5000,
        errorsIn: (response) => (response.errorCode === errors.memberIdRequired.code || lost.has(response.errorCode) ? [] : [response]),
      },
    )
    if (answer.errorCode === 0) return answer
    this.#memberId = answer.errorCode === errors.memberIdRequired.code ? answer.memberId : ''
    this.#generation = -1
    return undefined
  }

  /** The leader's task: computes the assignments of all members from their subscriptions. */
  async #shareOut(joined: JoinGroupResponse): Promise<{ memberId: string; assignment: Buffer }[]> {
    const assign = assignors[joined.protocolName ?? '']
    if (!assign)
      throw new RefusedError(
        errors.inconsistentGroupProtocol,
        `the group chose the assignor '${joined.protocolName}', which was not offered`,
      )
    const members: Subscriber[] = joined.members.map(({ memberId, groupInstanceId, metadata }) => ({
      memberId,
      groupInstanceId,
      ...subscriptionIn(metadata),
    }))
    const { client } = this.#options
    const counts = new Map<string, number>()
    const names = [...new Set(members.flatMap(({ topics }) => topics))]
    if (names.length > 0)
      for (const topic of (await client.retrying('Metadata', () => client.metadata(names))).topics)
        if (topic.name !== null) counts.set(topic.name, topic.partitions.length)
    return [...assign(members, (topic) => counts.get(topic) ?? 0)].map(([memberId, share]) => ({
      memberId,
      assignment: Assignment.encode({ assignedPartitions: [...share].map(([topic, partitions]) => ({ topic, partitions })) }, 1),
    }))
  }
  async #sync(
    { protocolName }: JoinGroupResponse,
    assignments: { memberId: string; assignment: Buffer }[],
  ): Promise<TopicPartition[] | undefined> {
    const { client, groupId, groupInstanceId = null, rebalanceTimeoutMs = 300_000 } = this.#options
    const again = (code: number): boolean => lost.has(code) || code === errors.rebalanceInProgress.code
    const answer = await client.call(
      this.#target,
      SyncGroup,
      {
        groupId,
        generationId: this.#generation,
        memberId: this.#memberId,
        groupInstanceId,
        protocolType: 'consumer',
        protocolName,
        assignments,
      },
      { timeoutMs: rebalanceTimeoutMs + 5000, errorsIn: (response) => (again(response.errorCode) ? [] : [response]) },
    )
    if (again(answer.errorCode)) {
      if (lost.has(answer.errorCode)) this.#memberId = ''
      return undefined
    }
    if (answer.assignment.length === 0) return []
    return Assignment.decode(answer.assignment).assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    )
  }

  #beat(): void {
    if (this.#beatInFlight || this.#rejoin) return
    this.#beatInFlight = true
    this.#beatOnce().then(
      () => (this.#beatInFlight = false),
      (error: Error) => {
        this.#beatInFlight = false
        // If the coordinator cannot be reached, the next heartbeat looks it up again. Every other error ends the membership.
        if (error instanceof ConnectionError || (error instanceof RefusedError && error.error.retriable))
          this.#options.client.forget(this.#target)
        else this.#failure = error
      },
    )
  }
  async #beatOnce(): Promise<void> {
    const { client, groupId, groupInstanceId = null } = this.#options
    const connection = await client.connectionTo(this.#target)
    const { errorCode } = await connection.send(Heartbeat, {
      groupId,
      generationId: this.#generation,
      memberId: this.#memberId,
      groupInstanceId,
    })
    if (errorCode === 0) return
    if (errorCode === errors.rebalanceInProgress.code) this.#rejoin = true
    else if (lost.has(errorCode)) this.#forgetPlace()
    else throw new RefusedError(errorCode)
  }
  #forgetPlace(): void {
    this.#memberId = ''
    this.#generation = -1
    this.#rejoin = true
  }
  #stopBeating(): void {
    this.#beating?.cancel()
    this.#beating = undefined
  }

  /** Commits the next offset to read of each partition. Returns false if the group has begun a rebalance or removed this member. */
  async commit(offsets: readonly Committed[]): Promise<boolean> {
    if (offsets.length === 0) return true
    const { client, groupId, groupInstanceId = null } = this.#options
    const overtaken = (code: number): boolean => lost.has(code) || code === errors.rebalanceInProgress.code
    const answer = await client.call(
      this.#target,
      OffsetCommit,
      {
        groupId,
        generationIdOrMemberEpoch: this.#generation,
        memberId: this.#memberId,
        groupInstanceId,
        topics: [...byTopic(offsets)].map(([name, list]) => ({
          name,
          partitions: list.map(({ partition, offset, metadata = '' }) => ({
            partitionIndex: partition,
            committedOffset: offset,
            committedMetadata: metadata,
          })),
        })),
      },
      {
        callTimeoutMs: commitTimeoutMs,
        errorsIn: (response) => response.topics.flatMap(({ partitions }) => partitions).filter(({ errorCode }) => !overtaken(errorCode)),
      },
    )
    const codes = answer.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
    if (codes.some((code) => lost.has(code))) this.#forgetPlace()
    if (codes.includes(errors.rebalanceInProgress.code)) this.#rejoin = true
    return !codes.some(overtaken)
  }

  /** Partitions without a committed offset are left out. */
  commits(partitions: readonly TopicPartition[]): Promise<Committed[]> {
    return commitsOf(this.#options.client, this.#options.groupId, partitions)
  }

  /** Leaves the group, so that other members take over at once. A static member does not leave, because it is expected to return. */
  async leave(): Promise<void> {
    this.#stopBeating()
    const { client, groupId, groupInstanceId = null } = this.#options
    if (this.#memberId === '' || groupInstanceId !== null) return
    const memberId = this.#memberId
    this.#forgetPlace()
    const connection = await client.connectionTo(this.#target)
    await connection.send(
      LeaveGroup,
      { groupId, memberId, members: [{ memberId, reason: 'the consumer is being closed' }] },
      { timeoutMs: 5000 },
    )
  }
}

/** The committed offsets of a group by `partitionName`, for these partitions or for all (null). */
export async function committedOffsets(
  client: KafkaClient,
  groupId: string,
  partitions: readonly TopicPartition[] | null,
): Promise<Map<string, number>> {
  return new Map((await commitsOf(client, groupId, partitions)).map((one) => [partitionName(one), one.offset]))
}
async function commitsOf(client: KafkaClient, groupId: string, partitions: readonly TopicPartition[] | null): Promise<Committed[]> {
  const topics =
    partitions && [...byTopic(partitions)].map(([name, list]) => ({ name, partitionIndexes: list.map(({ partition }) => partition) }))
  const answer = await client.call(
    { kind: 'coordinator', of: 'group', key: groupId },
    OffsetFetch,
    (version) => (version >= 8 ? { groups: [{ groupId, topics }] } : { groupId, topics }),
    {
      errorsIn: (response) => [...(response.groups.length > 0 ? response.groups : [response]), ...partsOf(response)],
    },
  )
  return partsOf(answer).filter(({ offset }) => offset >= 0)
}
type OffsetFetchAnswer = {
  topics: { name: string; partitions: { partitionIndex: number; committedOffset: number; metadata: string | null; errorCode: number }[] }[]
  groups: { topics: OffsetFetchAnswer['topics'] }[]
}
function partsOf(answer: OffsetFetchAnswer): (Committed & { errorCode: number })[] {
  const topics = answer.groups.length > 0 ? answer.groups[0].topics : answer.topics
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, committedOffset, metadata, errorCode }) => ({
      topic: name,
      partition: partitionIndex,
      offset: committedOffset,
      metadata: metadata ?? '',
      errorCode,
    })),
  )
}

function subscriptionIn(metadata: Buffer): Pick<Subscriber, 'topics' | 'owned' | 'generation'> {
  try {
    const { topics, ownedPartitions, generationId } = Subscription.decode(metadata)
    return {
      topics,
      owned: ownedPartitions.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
      generation: generationId,
    }
  } catch (cause) {
    if (!(cause instanceof MalformedError)) throw cause
    throw new RefusedError(errorByCode(errors.inconsistentGroupProtocol.code), `a member's subscription cannot be read: ${cause.message}`)
  }
}
