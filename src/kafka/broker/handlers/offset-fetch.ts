/**
 * OffsetFetch. Behaviour by version: v0 reads from ZooKeeper; below v2 each partition has the error of the group; v8 has several groups.
 */
import type { RequestOf, ResponseTo } from '../../protocol/api.ts'
import { errors } from '../../protocol/errors.ts'
import { OffsetFetch } from '../../protocol/offset-fetch.ts'
import { handler, type RequestContext } from '../handler.ts'

type Request = RequestOf<typeof OffsetFetch>
type Response = ResponseTo<typeof OffsetFetch>
type Topics = NonNullable<Response['topics']>
type RequestedTopics = Request['topics']

export const offsetFetch = handler({
  api: OffsetFetch,
  inPlace: true,
  needs: 'asked',
  refuse: (errorCode, request, { version }) =>
    version >= 8
      ? { topics: [], groups: request.groups.map(({ groupId }) => ({ groupId, errorCode, topics: [] })) }
      : { errorCode, topics: version < 2 ? each(request.topics, () => none(errorCode)) : [] },
  answer(request, context): Response | Promise<Response> {
    const { version } = context
    if (version === 0) return fromZooKeeper(request, context)
    if (version >= 8)
      return {
        topics: [],
        groups: request.groups.map(({ groupId, topics }) => ({ groupId, ...ofGroup(groupId, topics, request.requireStable, context) })),
      }
    const { errorCode, topics } = ofGroup(request.groupId, request.topics, request.requireStable, context)
    return { errorCode, topics: errorCode !== 0 && version < 2 ? each(request.topics, () => none(errorCode)) : topics }
  },
})

type PartitionAnswer = Omit<Topics[number]['partitions'][number], 'partitionIndex'>
const none = (errorCode: number): PartitionAnswer => ({ committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode })

/** One result for each requested partition, in the request's order. */
function each(requested: RequestedTopics, answerOf: (topic: string, partition: number) => PartitionAnswer): Topics {
  return (requested ?? []).map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...answerOf(name, partitionIndex) })),
  }))
}

function ofGroup(
  groupId: string,
  requested: RequestedTopics,
  requireStable: boolean,
  context: RequestContext,
): { errorCode: number; topics: Topics } {
  const { broker } = context
  if (!context.may('DESCRIBE', 'GROUP', groupId)) return { errorCode: errors.groupAuthorizationFailed.code, topics: [] }
  const forbidden = new Set(requested?.map(({ name }) => name).filter((name) => !context.may('DESCRIBE', 'TOPIC', name)))
  const asked =
    requested
      ?.filter(({ name }) => !forbidden.has(name))
      .flatMap(({ name, partitionIndexes }) => partitionIndexes.map((partition) => ({ topic: name, partition }))) ?? null
  const { errorCode, offsets } = broker.groups.fetchOffsets(groupId, asked, { requireStable })
  if (errorCode !== 0) return { errorCode, topics: [] }
  const topics = new Map<string, Topics[number] & { partitions: Topics[number]['partitions'][number][] }>()
  for (const { topic, partition, offset, leaderEpoch, metadata, errorCode: code } of offsets) {
    let answered = topics.get(topic)
    if (!answered) topics.set(topic, (answered = { name: topic, partitions: [] }))
    answered.partitions.push({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      metadata,
      errorCode: code,
    })
  }
  const refused = each(requested?.filter(({ name }) => forbidden.has(name)) ?? [], () => none(errors.topicAuthorizationFailed.code))
  return {
    errorCode: 0,
    topics: [...[...topics.values()].filter(({ name }) => requested || context.maySee('DESCRIBE', 'TOPIC', name)), ...refused],
  }
}

async function fromZooKeeper({ groupId, topics }: Request, context: RequestContext): Promise<Response> {
  const { broker } = context
  if (!context.may('DESCRIBE', 'GROUP', groupId)) return { topics: each(topics, () => none(errors.groupAuthorizationFailed.code)) }
  const answers = new Map<string, PartitionAnswer>()
  const partitions = (topics ?? []).flatMap(({ name, partitionIndexes }) =>
    partitionIndexes.map((partition) => ({ topic: name, partition })),
  )
  await Promise.all(
    partitions.map(async ({ topic, partition }) => {
      // In v0 a partition without a committed offset has the same error as one that does not exist.
      let answer = none(errors.unknownTopicOrPartition.code)
      if (!context.may('DESCRIBE', 'TOPIC', topic)) answer = none(errors.topicAuthorizationFailed.code)
      else if (broker.metadata.partition(topic, partition))
        try {
          const offset = await broker.oldOffsets.committedOffset(groupId, topic, partition)
          if (offset !== undefined) answer = { ...none(0), committedOffset: offset }
        } catch (error) {
          broker.host.logger
            .named('kafka.broker')
            .warn('a committed offset could not be read from ZooKeeper; the client received UNKNOWN_SERVER_ERROR', {
              group: groupId,
              topic,
              partition,
              error,
            })
          answer = none(errors.unknownServerError.code)
        }
      answers.set(`${partition}/${topic}`, answer)
    }),
  )
  return { topics: each(topics, (topic, partition) => answers.get(`${partition}/${topic}`) ?? none(errors.unknownServerError.code)) }
}
