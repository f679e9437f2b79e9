/** The coordinator of groups: turns requests into inputs of groups, and appends their records. */
import type { Host, LogFacts } from '../../host/host.ts'
import { Coordinator, type AnswerIn, type EffectIn } from '../coordinator/coordinator.ts'
import type { AppendedBatch, CoordinatorStorage } from '../coordinator/coordinator-storage.ts'
import { offsetsPartitionOf } from '../coordinator/partition-of.ts'
import { fitsRecord } from '../coordinator/record-versions.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import type { DescribeGroups } from '../protocol/describe-groups.ts'
import { errors } from '../protocol/errors.ts'
import type { Heartbeat } from '../protocol/heartbeat.ts'
import type { JoinGroup } from '../protocol/join-group.ts'
import type { LeaveGroup } from '../protocol/leave-group.ts'
import type { ListGroups } from '../protocol/list-groups.ts'
import type { SyncGroup } from '../protocol/sync-group.ts'
import type { Commit, TopicPartition } from './committed-offsets.ts'
import type { GroupConfig } from './group-config.ts'
import type { GroupMachine } from './group-machine.ts'
import { OffsetsPartition } from './offsets-partition.ts'
import { OffsetsRecords } from './offsets-records.ts'
import { refusedJoin, refusedSync, type Committer, type Input, type Leaving, type MemberClaim, type Output } from './steps.ts'

/** The client of a request, for member ids and DescribeGroups. */
export interface Asker {
  readonly version: number
  readonly clientId: string | null
  /** As Java prints an address: `/10.0.0.1`. */
  readonly clientHost: string
}
interface GroupCoordinatorOptions {
  readonly config: GroupConfig
  readonly storage: CoordinatorStorage
  /** Number of partitions of `__consumer_offsets`, or `offsets.topic.num.partitions` while the topic does not exist. */
  readonly partitionCount: () => number
  /** Receives what happens to groups, with the reason. */
  readonly onEvent?: (group: string, event: string, facts: LogFacts) => void
}
type Answer = AnswerIn<Output>
type Describe = ResponseTo<typeof DescribeGroups>['groups'][number]
type Description = Omit<Describe, 'authorizedOperations'>

/** Whether a request may have the group id "", under which old simple consumers store offsets. */
type Naming = 'any' | 'nonEmpty'

export class GroupCoordinator extends Coordinator<OffsetsPartition, GroupMachine, Input, Output> {
  readonly #config: GroupConfig
  readonly #onEvent: GroupCoordinatorOptions['onEvent']

  constructor(host: Host, { config, storage, partitionCount, onEvent }: GroupCoordinatorOptions) {
    const records = new OffsetsRecords()
    const { loadBufferSize, retentionMs } = config
    super(host, {
      names: { topic: '__consumer_offsets', subject: 'groups', count: 'groups' },
      storage,
      loadBufferSize,
      partitionFor: (groupId) => offsetsPartitionOf(groupId, partitionCount()),
      newPartition: (index, leaderEpoch) => new OffsetsPartition(index, leaderEpoch, records, config),
      woken: (time) => ({ kind: 'ticked', time }),
      periodic: [{ everyMs: config.retentionCheckIntervalMs, inputOf: (time) => ({ kind: 'expireOffsets', retentionMs, time }) }],
    })
    this.#config = config
    this.#onEvent = onEvent
  }

  get groupCount(): number {
    let count = 0
    for (const { machines } of this.partitions.values()) count += machines.size
    return count
  }

  // ---- requests of members

  async join(request: RequestOf<typeof JoinGroup>, asker: Asker): Promise<ResponseTo<typeof JoinGroup>> {
    const { memberId, sessionTimeoutMs, groupInstanceId } = request
    const found = this.#find(request.groupId)
    if (typeof found === 'number') return refusedJoin(memberId, found)
    if (sessionTimeoutMs < this.#config.sessionTimeoutMsMin || sessionTimeoutMs > this.#config.sessionTimeoutMsMax)
      return refusedJoin(memberId, errors.invalidSessionTimeout.code)
    // A member that does not fit into the group's record would prevent the whole group from being stored.
    if (![request.protocolType, groupInstanceId ?? '', ...request.protocols.map(({ name }) => name)].every(fitsRecord))
      return refusedJoin(memberId, errors.invalidRequest.code)
    const group = memberId === '' ? found.groupOf(request.groupId, this.time()) : found.machines.get(request.groupId)
    if (!group) return refusedJoin(memberId, errors.unknownMemberId.code)
    const answer = await this.ask(found, group, (ticket) => ({
      kind: 'join',
      ticket,
      memberId,
      instanceId: groupInstanceId,
      clientId: asker.clientId ?? '',
      clientHost: asker.clientHost,
      uuid: this.#uuid(),
      memberIdRequired: asker.version >= 4,
      canSkipAssignment: asker.version >= 9,
      protocolType: request.protocolType,
      protocols: request.protocols,
      sessionTimeoutMs,
      // Version 0 has no rebalance timeout of its own.
      rebalanceTimeoutMs: asker.version === 0 ? sessionTimeoutMs : request.rebalanceTimeoutMs,
      reason: request.reason,
      time: this.time(),
    }))
    return answer.kind === 'joined' ? answer.answer : refusedJoin(memberId, errors.unknownServerError.code)
  }

  async sync(request: RequestOf<typeof SyncGroup>): Promise<ResponseTo<typeof SyncGroup>> {
    const found = this.#find(request.groupId)
    // Old clients do not know COORDINATOR_LOAD_IN_PROGRESS here. REBALANCE_IN_PROGRESS makes them retry, too.
    if (found === errors.coordinatorLoadInProgress.code) return refusedSync(errors.rebalanceInProgress.code)
    if (typeof found === 'number') return refusedSync(found)
    const group = found.machines.get(request.groupId)
    if (!group) return refusedSync(errors.unknownMemberId.code)
    const answer = await this.ask(found, group, (ticket) => ({
      kind: 'sync',
      ticket,
      member: claimOf(request),
      protocolType: request.protocolType,
      protocolName: request.protocolName,
      assignments: new Map(request.assignments.map(({ memberId, assignment }) => [memberId, assignment])),
      time: this.time(),
    }))
    return answer.kind === 'synced' ? answer.answer : refusedSync(errors.unknownServerError.code)
  }

  async heartbeat(request: RequestOf<typeof Heartbeat>): Promise<ResponseTo<typeof Heartbeat>> {
    const found = this.#find(request.groupId)
    // A member keeps its partitions while its coordinator is loading.
    if (found === errors.coordinatorLoadInProgress.code) return { errorCode: 0 }
    if (typeof found === 'number') return { errorCode: found }
    const group = found.machines.get(request.groupId)
    if (!group) return { errorCode: errors.unknownMemberId.code }
    return {
      errorCode: errorOf(
        await this.ask(found, group, (ticket) => ({ kind: 'heartbeat', ticket, member: claimOf(request), time: this.time() })),
      ),
    }
  }

  /** Below version 3 the response has one error code, that of its only member. */
  async leave(request: RequestOf<typeof LeaveGroup>, { version }: { version: number }): Promise<ResponseTo<typeof LeaveGroup>> {
    const leaving: Leaving[] =
      version < 3
        ? [{ memberId: request.memberId, instanceId: null, reason: null }]
        : request.members.map(({ memberId, groupInstanceId, reason }) => ({ memberId, instanceId: groupInstanceId, reason }))
    const { errorCode, errorCodes } = await this.#leave(request.groupId, leaving)
    if (version < 3) return { errorCode: errorCode || (errorCodes[0] ?? 0), members: [] }
    const members =
      errorCode !== 0
        ? []
        : request.members.map(({ memberId, groupInstanceId }, index) => ({ memberId, groupInstanceId, errorCode: errorCodes[index] ?? 0 }))
    return { errorCode, members }
  }
  async #leave(groupId: string, leaving: readonly Leaving[]): Promise<{ errorCode: number; errorCodes: readonly number[] }> {
    const found = this.#find(groupId)
    if (typeof found === 'number') return { errorCode: found, errorCodes: [] }
    const group = found.machines.get(groupId)
    if (!group) return { errorCode: 0, errorCodes: leaving.map(() => errors.unknownMemberId.code) }
    return eachOf(await this.ask(found, group, (ticket) => ({ kind: 'leave', ticket, leaving, time: this.time() })))
  }

  // ---- offsets

  /**
   * The error code for offsets that a transaction cannot commit to the group here, or 0. To be called before the transaction is verified.
   */
  refusalOfTransactional(groupId: string): number {
    const found = this.#find(groupId)
    return typeof found === 'number' ? found : 0
  }
  /** Returns an error code for each commit, in order. With `producer` the commits are part of its transaction. */
  async commitOffsets(
    groupId: string,
    member: MemberClaim,
    commits: readonly Commit[],
    { producer, committer }: { readonly producer?: { readonly id: number; readonly epoch: number }; readonly committer?: Committer } = {},
  ): Promise<readonly number[]> {
    const all = (errorCode: number) => commits.map(() => errorCode)
    const found = this.#find(groupId, producer ? 'nonEmpty' : 'any')
    if (typeof found === 'number') return all(found)
    let group = found.machines.get(groupId)
    if (!group && member.generation >= 0 && !producer) return all(errors.illegalGeneration.code)
    group ??= found.groupOf(groupId, this.time())
    if (producer) found.opened(producer.id, groupId)
    const { errorCode, errorCodes } = eachOf(
      await this.ask(found, group, (ticket) => ({
        kind: 'commit',
        ticket,
        member,
        commits,
        time: this.time(),
        ...(producer && { producer }),
        ...(committer && { committer }),
      })),
    )
    return errorCodes.length === commits.length ? errorCodes : all(errorCode)
  }

  /** The group's committed offsets of these partitions, or of all (null). −1 for a partition without one. */
  fetchOffsets(
    groupId: string,
    partitions: readonly TopicPartition[] | null,
    { requireStable }: { requireStable: boolean },
  ): { errorCode: number; offsets: (TopicPartition & { offset: number; leaderEpoch: number; metadata: string; errorCode: number })[] } {
    const found = this.#find(groupId, 'any')
    if (typeof found === 'number') return { errorCode: found, offsets: [] }
    const stored = found.machines.get(groupId)?.offsets
    const offsets = (partitions ?? [...(stored?.committed ?? [])]).map(({ topic, partition }) => ({
      topic,
      partition,
      ...(stored?.fetch({ topic, partition }, requireStable) ?? { offset: -1, leaderEpoch: -1, metadata: '', errorCode: 0 }),
    }))
    return { errorCode: 0, offsets }
  }

  /** Returns one error code for the request, or one for each partition, in order. */
  async deleteOffsets(
    groupId: string,
    partitions: readonly TopicPartition[],
  ): Promise<{ errorCode: number; errorCodes: readonly number[] }> {
    const found = this.#find(groupId)
    if (typeof found === 'number') return { errorCode: found, errorCodes: [] }
    const group = found.machines.get(groupId)
    if (!group) return { errorCode: errors.groupIdNotFound.code, errorCodes: [] }
    return eachOf(await this.ask(found, group, (ticket) => ({ kind: 'deleteOffsets', ticket, partitions, time: this.time() })))
  }

  async deleteGroup(groupId: string): Promise<number> {
    const found = this.#find(groupId, 'any')
    if (typeof found === 'number') return found
    const group = found.machines.get(groupId)
    if (!group) return errors.groupIdNotFound.code
    return errorOf(await this.ask(found, group, (ticket) => ({ kind: 'delete', ticket, time: this.time() })))
  }

  /** Deletes the committed offsets of deleted partitions. */
  topicPartitionsDeleted(partitions: readonly TopicPartition[]): void {
    if (partitions.length === 0) return
    const input: Input = { kind: 'partitionsDeleted', partitions, time: this.time() }
    for (const partition of this.partitions.values())
      if (!partition.loading) for (const group of partition.machines.values()) this.step(partition, group, input)
  }
  /** To be called when the marker of the producer's transaction has been appended to that partition of `__consumer_offsets`. */
  transactionCompleted(producerId: number, index: number, committed: boolean): void {
    const partition = this.partitions.get(index)
    if (!partition) return
    for (const group of partition.ended(producerId)) this.step(partition, group, { kind: 'transactionEnded', producerId, committed })
  }

  // ---- descriptions for administrators

  describe(groupId: string): Description {
    const found = this.#find(groupId, 'any')
    const nothing = { groupId, protocolType: '', protocolData: '', members: [] }
    if (typeof found === 'number') return { ...nothing, errorCode: found, groupState: '' }
    const group = found.machines.get(groupId)?.group
    if (!group) return { ...nothing, errorCode: 0, groupState: 'Dead' }
    const { state, protocolType, protocol, members } = group.describe()
    return { errorCode: 0, groupId, groupState: state, protocolType, protocolData: protocol, members }
  }
  /** States and types are compared without regard to case. All groups have the type "classic". */
  list({ statesFilter, typesFilter }: RequestOf<typeof ListGroups>): ResponseTo<typeof ListGroups> {
    if (!this.isStarted) return { errorCode: errors.coordinatorNotAvailable.code, groups: [] }
    const states = new Set(statesFilter.map((state) => state.toLowerCase()))
    const isClassicWanted = typesFilter.length === 0 || typesFilter.some((type) => type.toLowerCase() === 'classic')
    const groups: { groupId: string; protocolType: string; groupState: string; groupType: string }[] = []
    let isLoading = false
    for (const partition of this.partitions.values()) {
      if (partition.loading) isLoading = true
      else if (isClassicWanted)
        for (const { group } of partition.machines.values())
          if (states.size === 0 || states.has(group.state.toLowerCase()))
            groups.push({ groupId: group.id, protocolType: group.protocolType ?? '', groupState: group.state, groupType: 'classic' })
    }
    return { errorCode: isLoading ? errors.coordinatorLoadInProgress.code : 0, groups }
  }

  // ---- performing

  /** The loaded partition of the group, or an error code. */
  #find(groupId: string, naming: Naming = 'nonEmpty'): OffsetsPartition | number {
    if ((groupId === '' && naming === 'nonEmpty') || !fitsRecord(groupId)) return errors.invalidGroupId.code
    return this.find(groupId)
  }
  protected perform(partition: OffsetsPartition, group: GroupMachine, effect: EffectIn<Output>): void {
    if (effect.kind === 'noted') {
      this.logger.info(effect.event, { group: group.id, ...effect.facts })
      return this.#onEvent?.(group.id, effect.event, effect.facts)
    }
    const { token } = effect
    const persisted = ({ errorCode, baseOffset }: AppendedBatch): Input => ({
      kind: 'persisted',
      token,
      errorCode,
      baseOffset,
      time: this.time(),
    })
    let batch: Buffer
    try {
      batch = partition.encode(group.id, effect, this.host.clock.now(), this.#config.compression)
    } catch (error) {
      // The record format holds no string of more than 32,767 bytes.
      this.logger.warn('a request was refused, because its data does not fit into a record of __consumer_offsets', {
        group: group.id,
        error,
      })
      return this.step(partition, group, persisted({ errorCode: errors.invalidRequest.code, baseOffset: -1 }))
    }
    this.append(partition, group, batch, this.#config.commitTimeoutMs, persisted)
  }
  /** A random UUID, version 4. */
  #uuid(): string {
    const random = this.host.random.bytes(16)
    random[6] = (random[6] & 0x0f) | 0x40
    random[8] = (random[8] & 0x3f) | 0x80
    return random.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')
  }
}

function claimOf({
  memberId,
  groupInstanceId,
  generationId,
}: {
  memberId: string
  groupInstanceId: string | null
  generationId: number
}): MemberClaim {
  return { memberId, instanceId: groupInstanceId, generation: generationId }
}
const errorOf = (answer: Answer): number =>
  answer.kind === 'answered' || answer.kind === 'answeredEach' ? answer.errorCode : errors.unknownServerError.code
const eachOf = (answer: Answer): { errorCode: number; errorCodes: readonly number[] } =>
  answer.kind === 'answeredEach' ? answer : { errorCode: errorOf(answer), errorCodes: [] }
