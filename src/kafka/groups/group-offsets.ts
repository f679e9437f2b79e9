/** Commits, deletes and expires the offsets of a group. The group itself checks whether a member may commit. */
import { errors } from '../protocol/errors.ts'
import { groupAppendError, offsetAppendError } from './append-errors.ts'
import { CommittedOffsets, type Commit, type TopicPartition } from './committed-offsets.ts'
import type { GroupLimits } from './group-config.ts'
import type { GroupOutbox } from './group-outbox.ts'
import { expiredOffsets, type RetentionFacts } from './retention.ts'
import type { CommitInput, GroupRecord } from './steps.ts'
import { consumerProtocolType } from './subscription.ts'

/** What the removal of offsets has to know of their group, whatever its protocol. */
export interface GroupFacts extends RetentionFacts {
  /** A member id was assigned whose client has not joined yet. */
  readonly awaitsMember: boolean
  /** False for a group that has only stored offsets. */
  readonly hasRecord: boolean
}

/** Offsets that are named in one event. */
const namedMax = 10
const fewOf = (texts: readonly string[]): string =>
  texts.length > namedMax ? `${texts.slice(0, namedMax).join(', ')} and ${texts.length - namedMax} more` : texts.join(', ')
/** Connections from outside the group that are remembered. */
const outsidersMax = 1_000
/** A member that goes back all the time is named so often. */
const backwardsMs = 10_000

export class GroupOffsets {
  readonly #limits: GroupLimits
  readonly #outbox: GroupOutbox
  /** Connections that have committed offsets without being members. */
  readonly #outsiders = new Set<string>()
  #backwardsUntil = -Infinity
  readonly committed = new CommittedOffsets()

  constructor(limits: GroupLimits, outbox: GroupOutbox) {
    this.#limits = limits
    this.#outbox = outbox
  }

  commit(input: CommitInput): void {
    const { ticket, producer } = input
    const fits = ({ metadata }: Commit) => metadata.length <= this.#limits.offsetMetadataMax
    const answer = (errorCode: number) => {
      const errorCodes = input.commits.map((commit) => (fits(commit) ? errorCode : errors.offsetMetadataTooLarge.code))
      this.#outbox.emit({ kind: 'answeredEach', ticket, errorCode, errorCodes })
    }
    const commits = input.commits.filter(fits)
    if (commits.length === 0) return answer(0)
    if (producer) this.committed.transactionBegan(producer.id, commits)
    else this.committed.began(commits)
    const records = commits.map((commit): GroupRecord => ({ kind: 'offset', commit }))
    const settled = (errorCode: number, baseOffset: number) => {
      if (!producer) this.committed.ended(commits)
      else if (errorCode !== 0) this.committed.transactionFailed(producer.id, commits)
      if (errorCode === 0) {
        if (!producer) this.#noteMoves(input, commits)
        for (const record of records) this.replay(record, baseOffset, producer?.id)
      }
      answer(offsetAppendError(errorCode))
    }
    this.#outbox.persist({ purpose: 'offsets', records, producer, settled, abandoned: answer })
  }

  /** Refuses topics that members subscribe to. When the subscriptions are not known, that is every topic. */
  deletePartitions(group: GroupFacts, ticket: number, partitions: readonly TopicPartition[]): void {
    const { isEmpty, protocolType, subscribedTopics } = group
    const refuse = (errorCode: number) => this.#outbox.emit({ kind: 'answeredEach', ticket, errorCode, errorCodes: [] })
    if (!isEmpty && protocolType !== consumerProtocolType) return refuse(errors.nonEmptyGroup.code)
    const isRead = ({ topic }: TopicPartition) => !isEmpty && (subscribedTopics?.has(topic) ?? true)
    const answer = (errorCode: number) => {
      const errorCodes = partitions.map((of) => (isRead(of) ? errors.groupSubscribedToTopic.code : errorCode))
      this.#outbox.emit({ kind: 'answeredEach', ticket, errorCode: 0, errorCodes })
    }
    const unread = partitions.filter((of) => !isRead(of))
    this.#remove(group, unread, 'an administrator deleted them', answer, refuse)
  }
  deleteAll(group: GroupFacts, ticket: number): void {
    this.committed.forgetTransactions()
    const answer = (errorCode: number) => this.#outbox.emit({ kind: 'answered', ticket, errorCode })
    this.#remove(group, [...this.committed], 'the group was deleted', answer)
  }
  partitionsDeleted(group: GroupFacts, partitions: readonly TopicPartition[]): void {
    this.committed.forgetTransactional(partitions)
    this.#remove(group, partitions, 'their partitions were deleted')
  }
  expire(group: GroupFacts, time: { now: number; retentionMs: number }): void {
    this.#remove(group, expiredOffsets(this.committed, group, time), 'they expired (offsets.retention.minutes)')
  }
  /** Writes tombstones for the offsets that exist. An empty group is removed with its last offset. */
  #remove(
    group: GroupFacts,
    partitions: readonly TopicPartition[],
    reason: string,
    answer: (errorCode: number) => void = () => {},
    abandoned = answer,
  ): void {
    const existing = partitions.filter((of) => this.committed.get(of) !== undefined)
    const records: GroupRecord[] = existing.map(({ topic, partition }) => ({ kind: 'offsetRemoved', of: { topic, partition } }))
    const isLast = group.isEmpty && !this.committed.hasPending && existing.length === this.committed.size && !group.awaitsMember
    if (isLast && group.hasRecord) records.push({ kind: 'groupRemoved' })
    if (records.length === 0) return answer(0)
    this.committed.began(existing)
    const settled = (errorCode: number, baseOffset: number) => {
      this.committed.ended(existing)
      if (errorCode === 0) {
        const offsets = existing.map((of) => `${of.topic}-${of.partition}: ${this.committed.get(of)?.offset}`)
        for (const record of records) this.replay(record, baseOffset)
        this.#outbox.note('offsets removed', { reason, offsets: fewOf(offsets) || undefined })
      }
      answer(groupAppendError(errorCode))
    }
    this.#outbox.persist({ purpose: 'group', records, settled, abandoned })
  }

  /**
   * Members commit all the time, and so do consumers that assign partitions to themselves. An event is only what goes back, and what a new
   * connection from outside the group changes, because that is how tools set offsets.
   */
  #noteMoves({ member, committer, time }: CommitInput, commits: readonly Commit[]): void {
    const isOutside = member.generation < 0
    const isNew = isOutside && committer !== undefined && this.#isNew(committer.connectionId)
    if (!isNew && time.now < this.#backwardsUntil) return
    const moves: string[] = []
    for (const commit of commits) {
      const before = this.committed.get(commit)?.offset
      if (isNew ? before !== commit.offset : before !== undefined && commit.offset < before)
        moves.push(`${commit.topic}-${commit.partition}: ${before ?? 'none'} → ${commit.offset}`)
    }
    if (moves.length === 0) return
    if (!isNew) this.#backwardsUntil = time.now + backwardsMs
    this.#outbox.note('offsets moved', {
      reason: isOutside ? 'a tool or a consumer outside the group set them' : 'a member went back',
      offsets: fewOf(moves),
      member: member.memberId || undefined,
      client: committer?.clientId ?? undefined,
      host: committer?.remoteAddress,
    })
  }
  #isNew(connectionId: string): boolean {
    if (this.#outsiders.has(connectionId) || this.#outsiders.size >= outsidersMax) return false
    this.#outsiders.add(connectionId)
    return true
  }

  /** Applies a record of an offset. */
  replay(record: GroupRecord, recordOffset: number, producerId = -1): void {
    if (record.kind === 'offset') {
      if (producerId >= 0) this.committed.replayTransactional(producerId, record.commit, recordOffset)
      else this.committed.replay(record.commit, recordOffset)
    } else if (record.kind === 'offsetRemoved') {
      if (producerId >= 0) this.committed.replayTransactionalRemoval(producerId, record.of)
      else this.committed.replayRemoval(record.of, recordOffset)
    }
  }

  /** The committed offset of a partition, or −1. */
  fetch(of: TopicPartition, requireStable: boolean): { offset: number; leaderEpoch: number; metadata: string; errorCode: number } {
    const unknown = { offset: -1, leaderEpoch: -1, metadata: '', errorCode: 0 }
    if (requireStable && this.committed.isUnstable(of)) return { ...unknown, errorCode: errors.unstableOffsetCommit.code }
    const commit = this.committed.get(of)
    return commit ? { offset: commit.offset, leaderEpoch: commit.leaderEpoch, metadata: commit.metadata, errorCode: 0 } : unknown
  }
}
