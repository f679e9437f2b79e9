/**
 * Fetch: the versions of the request and its session; `PartitionReads` does the reading. Below v3 limits are hard, below v4 batches are
 * converted to older formats, v7 has sessions, v11 lets consumers read from followers, v13 has topic ids and v16 names the new leader.
 */
import { uuidZero } from '../../../wire/schema.ts'
import { downConvert } from '../../records/convert.ts'
import { errors } from '../../protocol/errors.ts'
import { Fetch } from '../../protocol/fetch.ts'
import type { RequestOf, ResponseTo } from '../../protocol/api.ts'
import type { Partition } from '../../replication/partition.ts'
import { PartitionReads, type PartitionRead } from '../../replication/partition-reads.ts'
import { nearestReplica, rackAwareSelector } from '../../replication/replica-selector.ts'
import { leaderHint, nodesOf } from '../endpoints.ts'
import type { FetchContext, FetchTarget } from '../fetch-sessions.ts'
import { handler, noAnswer, type RequestContext } from '../handler.ts'
import { onCluster } from '../rights.ts'

type FetchRequest = RequestOf<typeof Fetch>
type Response = ResponseTo<typeof Fetch>
type PartitionAnswer = Response['responses'][number]['partitions'][number]

const readCommitted = 1
/**
 * First version that returns the first batch whole, however large it is. Older clients see from a partial batch that they have to request
 * more.
 */
const wholeBatchVersionMin = 3
/** First version that returns record batches as they are stored. */
const batchVersionMin = 4
/** First version whose clients can read Zstandard (KIP-110). */
const zstdVersionMin = 10
/** First version whose consumers send their rack and read from a preferred replica (KIP-392). */
const rackVersionMin = 11
const topicIdVersionMin = 13
/** First version that names the new leader (KIP-951). */
const leaderVersionMin = 16

export const fetch = handler({
  api: Fetch,
  readsMetadata: true,
  inPlace: true,
  needs: 'asked',
  refuse: (errorCode) => ({ errorCode, responses: [] }),
  async answer(request, context) {
    const { broker, version } = context
    const { host, leaderQuota } = broker
    const replicaId = version >= 15 ? request.replicaState.replicaId : request.replicaId
    const session = broker.fetchSessions.begin(
      {
        sessionId: request.sessionId,
        sessionEpoch: request.sessionEpoch,
        targets: targetsOf(request),
        forgotten: request.forgottenTopicsData.flatMap(({ topic, topicId, partitions }) =>
          partitions.map((partition) => ({ topic, topicId, partition })),
        ),
        usesTopicIds: version >= topicIdVersionMin,
        privileged: replicaId >= 0,
      },
      host.clock.monotonic(),
    )
    if (session.errorCode !== 0) return { errorCode: session.errorCode, responses: [] }
    const isFollower = replicaId >= 0
    if (isFollower) context.exempt()
    const quotaMax = isFollower ? Infinity : broker.quotas.amountMax('consumer_byte_rate', context.quotaClient)
    const maxBytes = Math.min(version >= wholeBatchVersionMin ? request.maxBytes : 0x7fff_ffff, broker.fetchMaxBytes(), quotaMax)
    const isCommittedOnly = request.isolationLevel === readCommitted
    const reads = new PartitionReads(
      {
        targets: session.targets,
        replicaId,
        readCommitted: isCommittedOnly,
        maxBytes,
        minBytes: Math.min(request.minBytes, maxBytes),
        maxWaitMs: request.maxWaitMs,
        wholeFirstBatch: version >= wholeBatchVersionMin,
        followersServe: version >= rackVersionMin,
        acceptsZstd: version >= zstdVersionMin,
        acceptsRanges: context.sendsRanges,
        find: (target) => partitionOf(target, isFollower, context),
        preferredReplica: (partition, offset) => preferredReplica(partition, offset, request.rackId, context),
        convert: version < batchVersionMin ? (records, fetchOffset) => converted(records, fetchOffset, version) : undefined,
      },
      { clock: host.clock, timers: host.timers, leaderQuota, onClosed: (then) => context.onClosed(then) },
    )
    const results = await reads.run()
    if (results === 'client gone') return noAnswer
    context.waitedAsAsked(reads.hasWaited ? request.maxWaitMs : 0)
    // A client that has to wait gets no records, and its session stays as it was.
    if (!isFollower && isOverQuota(results, context)) return { errorCode: 0, sessionId: request.sessionId, responses: [] }
    if (broker.traffic)
      for (const { target, recordsSize, errorCode } of results)
        broker.traffic.fetched(topicOf(target, context), recordsSize, { byFollower: isFollower, isDone: errorCode === 0 })
    return responseOf(results, isCommittedOnly, session, context)
  },
})

function targetsOf(request: FetchRequest): FetchTarget[] {
  const targets = []
  for (const { topic, topicId, partitions } of request.topics)
    for (const { partition, currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset, partitionMaxBytes } of partitions)
      targets.push({
        topic,
        topicId,
        partition,
        currentLeaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        logStartOffset,
        maxBytes: partitionMaxBytes,
      })
  return targets
}

/** The name of a target's topic; empty for an unknown id. */
const topicOf = ({ topic, topicId }: FetchTarget, { broker, version }: RequestContext): string =>
  version >= topicIdVersionMin ? (broker.metadata.topicName(topicId) ?? '') : topic

function partitionOf(target: FetchTarget, isFollower: boolean, context: RequestContext): Partition | number {
  const { broker, version } = context
  const usesIds = version >= topicIdVersionMin
  const topic = topicOf(target, context)
  if (topic === '') return (usesIds ? errors.unknownTopicId : errors.unknownTopicOrPartition).code
  if (!(isFollower ? context.may(...onCluster('CLUSTER_ACTION')) : context.may('READ', 'TOPIC', topic)))
    return errors.topicAuthorizationFailed.code
  const partition = broker.replicas.find(topic, target.partition)
  if (!partition)
    return (broker.metadata.partition(topic, target.partition) ? errors.notLeaderOrFollower : errors.unknownTopicOrPartition).code
  const isAnother = usesIds && partition.topicId && target.topicId !== uuidZero && partition.topicId !== target.topicId
  return isAnother ? errors.inconsistentTopicId.code : partition
}

/** A follower that is nearer to the consumer than this leader. */
function preferredReplica(partition: Partition, offset: number, rackId: string, context: RequestContext): number | undefined {
  const { broker, version, listener } = context
  const { leader } = partition
  if (version < rackVersionMin || rackId === '' || !leader || broker.settings.values['replica.selector.class'] !== rackAwareSelector)
    return undefined
  const { brokers } = broker.metadata
  const followers = leader
    .readableFollowers(offset)
    .filter(({ id }) => brokers.get(id)?.endpoints.has(listener))
    .map((follower) => ({ ...follower, rack: brokers.get(follower.id)!.rack }))
  const nearest = nearestReplica(rackId, { id: broker.brokerId, rack: broker.settings.values['broker.rack'] }, followers)
  return nearest === broker.brokerId ? undefined : nearest
}

function converted(records: readonly Buffer[], fetchOffset: number, version: number): Buffer | number {
  const result = downConvert(Buffer.concat(records), version <= 1 ? 0 : 1, fetchOffset)
  return result.kind === 'unsupported' ? errors.unsupportedCompressionType.code : result.bytes
}

function isOverQuota(results: readonly PartitionRead<FetchTarget>[], context: RequestContext): boolean {
  const bytes = results.reduce((sum, { recordsSize }) => sum + recordsSize, 0)
  if (context.countBytes('consumer_byte_rate', bytes) === 0) return false
  context.countBytes('consumer_byte_rate', -bytes)
  for (const { done } of results) done?.()
  return true
}

function responseOf(
  results: readonly PartitionRead<FetchTarget>[],
  isCommittedOnly: boolean,
  session: FetchContext,
  context: RequestContext,
): Response {
  const { version } = context
  const byTopic = new Map<string, Response['responses'][number] & { partitions: PartitionAnswer[] }>()
  const shown: PartitionAnswer[] = []
  for (const read of results) {
    const { target, recordsSize, highWatermark, logStartOffset, preferredReplica, divergingEpoch, done } = read
    if (done) context.onSent(done)
    const errorCode = version <= 5 && read.errorCode === errors.kafkaStorageError.code ? errors.notLeaderOrFollower.code : read.errorCode
    const news = {
      errorCode,
      recordsSize,
      highWatermark,
      logStartOffset,
      preferredReadReplica: preferredReplica ?? -1,
      diverging: divergingEpoch !== undefined,
    }
    if (!session.isNews(target, news)) continue
    const topic = topicOf(target, context)
    const key = version >= topicIdVersionMin ? target.topicId : target.topic
    let group = byTopic.get(key)
    if (!group) byTopic.set(key, (group = { topic: topic || target.topic, topicId: target.topicId, partitions: [] }))
    const answer = answerOf(read, errorCode, isCommittedOnly)
    if (version >= leaderVersionMin && (errorCode === errors.notLeaderOrFollower.code || errorCode === errors.fencedLeaderEpoch.code))
      answer.currentLeader = leaderHint(context, topic, target.partition)
    group.partitions.push(answer)
    shown.push(answer)
  }
  return {
    errorCode: 0,
    sessionId: session.sessionId,
    responses: [...byTopic.values()],
    nodeEndpoints: version >= leaderVersionMin ? nodesOf(context, shown) : [],
  }
}

/** Errors that Apache's broker returns before it reads the log. The list of aborted transactions is then empty instead of null. */
const refusedUnread: ReadonlySet<number> = new Set([
  errors.unknownTopicOrPartition.code,
  errors.unknownTopicId.code,
  errors.unsupportedCompressionType.code,
])

function answerOf(read: PartitionRead<FetchTarget>, errorCode: number, isCommittedOnly: boolean): PartitionAnswer {
  const { target, highWatermark, lastStableOffset, logStartOffset, abortedTransactions, records, divergingEpoch, preferredReplica } = read
  const hasAborted = errorCode === 0 ? isCommittedOnly : refusedUnread.has(errorCode)
  return {
    partitionIndex: target.partition,
    errorCode,
    highWatermark,
    lastStableOffset,
    logStartOffset,
    abortedTransactions: hasAborted ? abortedTransactions : null,
    records,
    ...(divergingEpoch && { divergingEpoch }),
    ...(preferredReplica !== undefined && { preferredReadReplica: preferredReplica }),
  }
}
