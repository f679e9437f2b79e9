/**
 * The driver of the groups whose partition of `__consumer_offsets` this broker leads: loads and unloads partitions, passes requests to
 * groups, appends their records, sets one timer for each group, and resolves the waiting requests.
 */
import type { Host, LogFacts, Logger, Timer } from '../../host/host.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import type { DescribeGroups } from '../protocol/describe-groups.ts'
import { errors } from '../protocol/errors.ts'
import type { Heartbeat } from '../protocol/heartbeat.ts'
import type { JoinGroup } from '../protocol/join-group.ts'
import type { LeaveGroup } from '../protocol/leave-group.ts'
import type { ListGroups } from '../protocol/list-groups.ts'
import type { SyncGroup } from '../protocol/sync-group.ts'
import { batchesIn } from '../records/decode.ts'
import type { Commit, TopicPartition } from './committed-offsets.ts'
import type { GroupConfig } from './group-config.ts'
import type { GroupStorage } from '../coordinator/coordinator-storage.ts'
import type { Group } from './classic/classic-group.ts'
import { OffsetsPartition } from './offsets-partition.ts'
import { offsetsPartitionOf } from '../coordinator/partition-of.ts'
import { fitsRecord, OffsetsRecords } from './offsets-records.ts'
import { refusedJoin, refusedSync, type Committer, type Input, type Leaving, type MemberClaim, type Output, type Time } from './steps.ts'

/** The client of a request, for member ids and DescribeGroups. */
export interface Asker {
  readonly version: number
  readonly clientId: string | null
  /** As Java prints an address: `/10.0.0.1`. */
  readonly clientHost: string
}
interface GroupCoordinatorOptions {
  readonly config: GroupConfig
  readonly storage: GroupStorage
  /** Number of partitions of `__consumer_offsets`, or `offsets.topic.num.partitions` while the topic does not exist. */
  readonly partitionCount: () => number
  /** Receives what happens to groups, with the reason. */
  readonly onEvent?: (group: string, event: string, facts: LogFacts) => void
}
type Answer = Exclude<Output, { kind: 'persist' | 'noted' }>
type Describe = ResponseTo<typeof DescribeGroups>['groups'][number]
type Description = Omit<Describe, 'authorizedOperations'>

/** Groups or batches that are processed before the event loop continues with other work. */
const sliceCount = 500
/** Time before a failed load of a partition is repeated. */
const loadRetryMs = 1_000
/** The longest timer of Node. */
const timerMsMax = 0x7fff_ffff
/** Whether a request may have the group id "", under which old simple consumers store offsets. */
type Naming = 'any' | 'nonEmpty'

export class GroupCoordinator {
  readonly #host: Host
  readonly #logger: Logger
  readonly #config: GroupConfig
  readonly #storage: GroupStorage
  readonly #partitionCount: () => number
  readonly #onEvent: GroupCoordinatorOptions['onEvent']
  readonly #records = new OffsetsRecords()
  readonly #partitions = new Map<number, OffsetsPartition>()
  /** The newest known leader epoch of each partition. An election or resignation with an older epoch is ignored. */
  readonly #epochs = new Map<number, number>()
  readonly #wakeUps = new Map<Group, { timer: Timer; at: number }>()
  readonly #waiting = new Map<number, (answer: Answer) => void>()
  #tickets = 0
  #active = false
  #expiry: Timer | undefined
  readonly #loads = new Set<Promise<void>>()

  constructor(host: Host, { config, storage, partitionCount, onEvent }: GroupCoordinatorOptions) {
    this.#host = host
    this.#logger = host.logger.named('kafka.groups')
    this.#config = config
    this.#storage = storage
    this.#partitionCount = partitionCount
    this.#onEvent = onEvent
  }

  /** Begins to serve requests. Before that every request receives COORDINATOR_NOT_AVAILABLE. */
  start(): void {
    this.#active = true
    this.#expiry ??= this.#host.timers.every(Math.min(this.#config.retentionCheckIntervalMs, timerMsMax), () => void this.expireOffsets())
  }
  /** Waiting requests receive NOT_COORDINATOR, later ones COORDINATOR_NOT_AVAILABLE. */
  async stop(): Promise<void> {
    this.#active = false
    this.#expiry?.cancel()
    this.#expiry = undefined
    for (const partition of this.#partitions.values()) this.#unload(partition)
    await Promise.all(this.#loads)
  }

  partitionFor(groupId: string): number {
    return offsetsPartitionOf(groupId, this.#partitionCount())
  }
  /** Number of requests that wait for a group or for an append. */
  get waitingCount(): number {
    return this.#waiting.size
  }
  get groupCount(): number {
    let count = 0
    for (const { groups } of this.#partitions.values()) count += groups.size
    return count
  }

  // ---- leadership

  /** To be called when this broker becomes leader of the partition. Resolves when its groups are loaded or the leadership has ended. */
  elected(index: number, leaderEpoch: number): Promise<void> {
    if (leaderEpoch < (this.#epochs.get(index) ?? -1)) return Promise.resolve()
    this.#epochs.set(index, leaderEpoch)
    const before = this.#partitions.get(index)
    // The leadership continues with a new epoch: the groups in memory are those in the log.
    if (before) return Promise.resolve()
    const partition = new OffsetsPartition(index, leaderEpoch, this.#records, this.#config)
    this.#partitions.set(index, partition)
    const load = this.#load(partition)
    this.#loads.add(load)
    return load.finally(() => this.#loads.delete(load))
  }
  /** To be called when this broker stops leading the partition. Without an epoch (the partition is being deleted) it always applies. */
  resigned(index: number, leaderEpoch?: number): void {
    if (leaderEpoch !== undefined) {
      if (leaderEpoch < (this.#epochs.get(index) ?? -1)) return
      this.#epochs.set(index, leaderEpoch)
    } else this.#epochs.delete(index)
    const partition = this.#partitions.get(index)
    if (partition) this.#unload(partition)
  }

  async #load(partition: OffsetsPartition): Promise<void> {
    const since = this.#host.clock.monotonic()
    let offset: number | undefined
    let replayed = 0
    while (this.#isCurrent(partition)) {
      try {
        const bytes = await this.#storage.read(partition.index, offset, this.#config.loadBufferSize)
        if (!this.#isCurrent(partition)) return
        if (bytes.length === 0) return this.#loaded(partition, since)
        for (const batch of batchesIn(bytes)) {
          partition.replay(batch, this.#time(), {
            unreadable: (at, error) =>
              this.#logger.warn('a record of a group cannot be read and is skipped', {
                partition: `__consumer_offsets-${partition.index}`,
                offset: at,
                error,
              }),
          })
          offset = batch.nextOffset
          if (++replayed % sliceCount === 0) {
            await this.#turn()
            if (!this.#isCurrent(partition)) return
          }
        }
      } catch (error) {
        // Clients wait: with incomplete offsets they would restart from the beginning.
        this.#logger.error(`groups could not be loaded; trying again in ${loadRetryMs} ms`, {
          partition: `__consumer_offsets-${partition.index}`,
          offset,
          error,
        })
        await this.#host.timers.sleep(loadRetryMs)
      }
    }
  }
  #loaded(partition: OffsetsPartition, since: number): void {
    for (const { group, outputs } of partition.loaded(this.#time())) this.#perform(partition, group, outputs)
    // Most of the fifty partitions are empty, and not worth a line each.
    this.#logger[partition.groups.size > 0 ? 'info' : 'debug']('groups loaded', {
      partition: `__consumer_offsets-${partition.index}`,
      epoch: partition.leaderEpoch,
      groups: partition.groups.size,
      ms: Math.round(this.#host.clock.monotonic() - since),
    })
  }
  #unload(partition: OffsetsPartition): void {
    this.#partitions.delete(partition.index)
    for (const group of partition.groups.values())
      this.#perform(partition, group, group.step({ kind: 'unloaded', errorCode: errors.notCoordinator.code }))
    this.#logger[partition.groups.size > 0 ? 'info' : 'debug']('groups unloaded', {
      partition: `__consumer_offsets-${partition.index}`,
      groups: partition.groups.size,
    })
    partition.groups.clear()
  }
  #isCurrent(partition: OffsetsPartition): boolean {
    return this.#partitions.get(partition.index) === partition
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
    const group = memberId === '' ? found.groupOf(request.groupId, this.#time()) : found.groups.get(request.groupId)
    if (!group) return refusedJoin(memberId, errors.unknownMemberId.code)
    const answer = await this.#ask(found, group, (ticket) => ({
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
      time: this.#time(),
    }))
    return answer.kind === 'joined' ? answer.answer : refusedJoin(memberId, errors.unknownServerError.code)
  }

  async sync(request: RequestOf<typeof SyncGroup>): Promise<ResponseTo<typeof SyncGroup>> {
    const found = this.#find(request.groupId)
    // Old clients do not know COORDINATOR_LOAD_IN_PROGRESS here. REBALANCE_IN_PROGRESS makes them retry, too.
    if (found === errors.coordinatorLoadInProgress.code) return refusedSync(errors.rebalanceInProgress.code)
    if (typeof found === 'number') return refusedSync(found)
    const group = found.groups.get(request.groupId)
    if (!group) return refusedSync(errors.unknownMemberId.code)
    const answer = await this.#ask(found, group, (ticket) => ({
      kind: 'sync',
      ticket,
      member: claimOf(request),
      protocolType: request.protocolType,
      protocolName: request.protocolName,
      assignments: new Map(request.assignments.map(({ memberId, assignment }) => [memberId, assignment])),
      time: this.#time(),
    }))
    return answer.kind === 'synced' ? answer.answer : refusedSync(errors.unknownServerError.code)
  }

  async heartbeat(request: RequestOf<typeof Heartbeat>): Promise<ResponseTo<typeof Heartbeat>> {
    const found = this.#find(request.groupId)
    // A member keeps its partitions while its coordinator is loading.
    if (found === errors.coordinatorLoadInProgress.code) return { errorCode: 0 }
    if (typeof found === 'number') return { errorCode: found }
    const group = found.groups.get(request.groupId)
    if (!group) return { errorCode: errors.unknownMemberId.code }
    return {
      errorCode: errorOf(
        await this.#ask(found, group, (ticket) => ({ kind: 'heartbeat', ticket, member: claimOf(request), time: this.#time() })),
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
    const group = found.groups.get(groupId)
    if (!group) return { errorCode: 0, errorCodes: leaving.map(() => errors.unknownMemberId.code) }
    return eachOf(await this.#ask(found, group, (ticket) => ({ kind: 'leave', ticket, leaving, time: this.#time() })))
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
    let group = found.groups.get(groupId)
    if (!group && member.generation >= 0 && !producer) return all(errors.illegalGeneration.code)
    group ??= found.groupOf(groupId, this.#time())
    if (producer) found.opened(producer.id, groupId)
    const { errorCode, errorCodes } = eachOf(
      await this.#ask(found, group, (ticket) => ({
        kind: 'commit',
        ticket,
        member,
        commits,
        time: this.#time(),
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
    const group = found.groups.get(groupId)
    const offsets = (partitions ?? group?.committedPartitions() ?? []).map(({ topic, partition }) => ({
      topic,
      partition,
      ...(group?.fetchOffset({ topic, partition }, requireStable) ?? { offset: -1, leaderEpoch: -1, metadata: '', errorCode: 0 }),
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
    const group = found.groups.get(groupId)
    if (!group) return { errorCode: errors.groupIdNotFound.code, errorCodes: [] }
    return eachOf(await this.#ask(found, group, (ticket) => ({ kind: 'deleteOffsets', ticket, partitions, time: this.#time() })))
  }

  async deleteGroup(groupId: string): Promise<number> {
    const found = this.#find(groupId, 'any')
    if (typeof found === 'number') return found
    const group = found.groups.get(groupId)
    if (!group) return errors.groupIdNotFound.code
    return errorOf(await this.#ask(found, group, (ticket) => ({ kind: 'delete', ticket, time: this.#time() })))
  }

  /** Deletes the committed offsets of deleted partitions. */
  topicPartitionsDeleted(partitions: readonly TopicPartition[]): void {
    if (partitions.length === 0) return
    this.#eachGroup((time) => ({ kind: 'partitionsDeleted', partitions, time }))
  }
  /** To be called when the marker of the producer's transaction has been appended to that partition of `__consumer_offsets`. */
  transactionCompleted(producerId: number, index: number, committed: boolean): void {
    const partition = this.#partitions.get(index)
    if (!partition) return
    for (const group of partition.ended(producerId)) this.#step(partition, group, { kind: 'transactionEnded', producerId, committed })
  }
  /** Deletes expired offsets. Runs every `offsets.retention.check.interval.ms`. */
  async expireOffsets(): Promise<void> {
    let seen = 0
    for (const partition of this.#partitions.values()) {
      if (partition.loading) continue
      for (const group of partition.groups.values()) {
        if (!this.#isCurrent(partition)) break
        this.#step(partition, group, { kind: 'expireOffsets', retentionMs: this.#config.retentionMs, time: this.#time() })
        if (++seen % sliceCount === 0) await this.#turn()
      }
    }
  }

  // ---- descriptions for administrators

  describe(groupId: string): Description {
    const found = this.#find(groupId, 'any')
    const nothing = { groupId, protocolType: '', protocolData: '', members: [] }
    if (typeof found === 'number') return { ...nothing, errorCode: found, groupState: '' }
    const group = found.groups.get(groupId)
    if (!group) return { ...nothing, errorCode: 0, groupState: 'Dead' }
    const { state, protocolType, protocol, members } = group.describe()
    return { errorCode: 0, groupId, groupState: state, protocolType, protocolData: protocol, members }
  }
  /** States and types are compared without regard to case. All groups have the type "classic". */
  list({ statesFilter, typesFilter }: RequestOf<typeof ListGroups>): ResponseTo<typeof ListGroups> {
    if (!this.#active) return { errorCode: errors.coordinatorNotAvailable.code, groups: [] }
    const states = new Set(statesFilter.map((state) => state.toLowerCase()))
    const isClassicWanted = typesFilter.length === 0 || typesFilter.some((type) => type.toLowerCase() === 'classic')
    const groups: { groupId: string; protocolType: string; groupState: string; groupType: string }[] = []
    let isLoading = false
    for (const partition of this.#partitions.values()) {
      if (partition.loading) isLoading = true
      else if (isClassicWanted)
        for (const group of partition.groups.values())
          if (states.size === 0 || states.has(group.state.toLowerCase()))
            groups.push({ groupId: group.id, protocolType: group.protocolType ?? '', groupState: group.state, groupType: 'classic' })
    }
    return { errorCode: isLoading ? errors.coordinatorLoadInProgress.code : 0, groups }
  }

  // ---- performing

  /** The loaded partition of the group, or an error code. */
  #find(groupId: string, naming: Naming = 'nonEmpty'): OffsetsPartition | number {
    if ((groupId === '' && naming === 'nonEmpty') || !fitsRecord(groupId)) return errors.invalidGroupId.code
    if (!this.#active) return errors.coordinatorNotAvailable.code
    const partition = this.#partitions.get(this.partitionFor(groupId))
    if (!partition) return errors.notCoordinator.code
    return partition.loading ? errors.coordinatorLoadInProgress.code : partition
  }

  #ask(partition: OffsetsPartition, group: Group, inputOf: (ticket: number) => Input): Promise<Answer> {
    const ticket = ++this.#tickets
    return new Promise((resolve) => {
      this.#waiting.set(ticket, resolve)
      this.#step(partition, group, inputOf(ticket))
    })
  }
  #step(partition: OffsetsPartition, group: Group, input: Input): void {
    this.#perform(partition, group, group.step(input))
  }
  #perform(partition: OffsetsPartition, group: Group, outputs: readonly Output[]): void {
    for (const output of outputs)
      switch (output.kind) {
        case 'persist':
          this.#persist(partition, group, output)
          break
        case 'noted':
          this.#logger.info(output.event, { group: group.id, ...output.facts })
          this.#onEvent?.(group.id, output.event, output.facts)
          break
        case 'joined':
        case 'synced':
        case 'answered':
        case 'answeredEach': {
          const resolve = this.#waiting.get(output.ticket)
          this.#waiting.delete(output.ticket)
          resolve?.(output)
          break
        }
        default:
          output satisfies never
      }
    if (group.state === 'Dead' || group.isVoid) this.#forget(partition, group)
    else this.#arm(partition, group)
  }
  #persist(partition: OffsetsPartition, group: Group, output: Extract<Output, { kind: 'persist' }>): void {
    const { token } = output
    const done = (errorCode: number, baseOffset: number) =>
      this.#step(partition, group, { kind: 'persisted', token, errorCode, baseOffset, time: this.#time() })
    let batch: Buffer
    try {
      batch = partition.encode(group.id, output, this.#host.clock.now(), this.#config.compression)
    } catch (error) {
      // The record format holds no string of more than 32,767 bytes.
      this.#logger.warn('a request was refused, because its data does not fit into a record of __consumer_offsets', {
        group: group.id,
        error,
      })
      return done(errors.invalidRequest.code, -1)
    }
    void this.#storage.append(partition.index, batch, this.#config.commitTimeoutMs).then(({ errorCode, baseOffset }) => {
      if (this.#isCurrent(partition)) done(errorCode, baseOffset)
    })
  }
  #forget(partition: OffsetsPartition, group: Group): void {
    this.#wakeUps.get(group)?.timer.cancel()
    this.#wakeUps.delete(group)
    if (partition.groups.get(group.id) === group) partition.groups.delete(group.id)
  }
  /** One timer for each group, for its earliest deadline. Deadlines mostly move to a later time, and an early tick is harmless. */
  #arm(partition: OffsetsPartition, group: Group): void {
    const armed = this.#wakeUps.get(group)
    if (group.wakeAt === Infinity || (armed && armed.at <= group.wakeAt)) return
    armed?.timer.cancel()
    const at = group.wakeAt
    const timer = this.#host.timers.set(Math.min(Math.max(at - this.#host.clock.monotonic(), 0), timerMsMax), () => {
      this.#wakeUps.delete(group)
      if (partition.groups.get(group.id) === group) this.#step(partition, group, { kind: 'ticked', time: this.#time() })
    })
    this.#wakeUps.set(group, { timer, at })
  }
  #eachGroup(inputOf: (time: Time) => Input): void {
    for (const partition of this.#partitions.values())
      if (!partition.loading) for (const group of partition.groups.values()) this.#step(partition, group, inputOf(this.#time()))
  }

  #time(): Time {
    return { now: this.#host.clock.monotonic(), wallMs: this.#host.clock.now() }
  }
  #turn(): Promise<void> {
    return new Promise((resolve) => this.#host.timers.endOfTurn(resolve))
  }
  /** A random UUID, version 4. */
  #uuid(): string {
    const random = this.#host.random.bytes(16)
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
