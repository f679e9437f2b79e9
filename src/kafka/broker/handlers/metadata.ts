/**
 * Metadata: brokers on the client's listener, topics, leaders. Behaviour by version: in v0 an empty list requests all topics, and replicas
 * that are not alive are hidden; below v6 a leader without the client's listener is LEADER_NOT_AVAILABLE; v12 can name topics by id.
 */
import { uuidZero } from '../../../wire/schema.ts'
import type { RequestOf, ResponseTo } from '../../protocol/api.ts'
import { errors } from '../../protocol/errors.ts'
import { Metadata } from '../../protocol/metadata.ts'
import type { PartitionView, TopicView } from '../../metadata/metadata-cache.ts'
import { topicNameFault } from '../../protocol/topic-names.ts'
import { clusterOperations, notAsked } from '../authorized-operations.ts'
import { nodeFor, nodesFor } from '../endpoints.ts'
import { handler, type RequestContext } from '../handler.ts'
import { internalTopics } from '../internal-topics.ts'
import { onCluster } from '../rights.ts'

type TopicAnswer = ResponseTo<typeof Metadata>['topics'][number]

export const metadata = handler({
  api: Metadata,
  inPlace: true,
  readsMetadata: true,
  needs: 'asked',
  refuse: (errorCode, request) => ({
    brokers: [],
    topics: (request.topics ?? []).map(({ name, topicId }) => ({ errorCode, name: name ?? '', topicId, partitions: [] })),
  }),
  answer,
})

function answer(
  request: RequestOf<typeof Metadata>,
  context: RequestContext,
): ResponseTo<typeof Metadata> | Promise<ResponseTo<typeof Metadata>> {
  const { broker, version } = context
  const { topics } = request
  const withOperations = version >= 8 && request.includeTopicAuthorizedOperations
  const answerOf = (topic: TopicView) => describe(topic, context, withOperations)
  const whole = (answers: TopicAnswer[]): ResponseTo<typeof Metadata> => ({
    brokers: nodesFor(context),
    clusterId: broker.clusterId,
    controllerId: broker.metadata.controllerId,
    topics: answers,
    clusterAuthorizedOperations:
      version >= 8 && version <= 10 && request.includeClusterAuthorizedOperations ? clusterOperations(context) : notAsked,
  })
  if (topics === null || (version === 0 && topics.length === 0))
    return whole([...broker.metadata.topics()].filter(({ name }) => context.maySee('DESCRIBE', 'TOPIC', name)).map(answerOf))
  // v10 and v11 have the field for topic ids, but Apache's broker accepts ids only from v12 on.
  if (version < 12 && topics.some(({ topicId, name }) => topicId !== uuidZero || name === null))
    return {
      brokers: [],
      topics: topics.map(({ name, topicId }) => ({ errorCode: errors.invalidRequest.code, name: name ?? '', topicId, partitions: [] })),
    }
  if (version >= 12 && topics.some(({ topicId }) => topicId !== uuidZero)) {
    return whole(
      topics
        .filter(({ topicId }) => topicId !== uuidZero)
        .map(({ topicId }) => {
          const known = broker.metadata.topic(broker.metadata.topicName(topicId) ?? '')
          if (!known) return { errorCode: errors.unknownTopicId.code, name: null, topicId, partitions: [] }
          return context.may('DESCRIBE', 'TOPIC', known.name)
            ? answerOf(known)
            : { errorCode: errors.topicAuthorizationFailed.code, name: null, topicId, partitions: [] }
        }),
    )
  }
  const names = [...new Set(topics.map(({ name }) => name ?? ''))]
  const answers = new Map<string, TopicAnswer>()
  const unknown: string[] = []
  const createsMissing = request.allowAutoTopicCreation && broker.settings.values['auto.create.topics.enable']
  const mayCreate = (name: string): boolean => context.maySee(...onCluster('CREATE')) || context.may('CREATE', 'TOPIC', name)
  for (const name of names) {
    const topic = broker.metadata.topic(name)
    // A client without the right does not learn whether the topic exists.
    if (!context.may('DESCRIBE', 'TOPIC', name) || (!topic && createsMissing && !mayCreate(name)))
      answers.set(name, { errorCode: errors.topicAuthorizationFailed.code, name, partitions: [] })
    else if (topic) answers.set(name, answerOf(topic))
    else unknown.push(name)
  }
  if (unknown.length === 0) return whole([...answers.values()])
  const withErrors = (codeOf: (name: string) => number): ResponseTo<typeof Metadata> => {
    for (const name of unknown) answers.set(name, { errorCode: codeOf(name), name, isInternal: internalTopics.has(name), partitions: [] })
    return whole(names.map((name) => answers.get(name)!))
  }
  if (!createsMissing)
    return withErrors((name) => (topicNameFault(name) === undefined ? errors.unknownTopicOrPartition : errors.invalidTopicException).code)
  // Existing topics are described as they were before the creation began, because one may be deleted meanwhile.
  return broker.topics.autoCreate(unknown).then((codes) => withErrors((name) => codes.get(name)!))
}

function describe(topic: TopicView, context: RequestContext, withOperations: boolean): TopicAnswer {
  return {
    errorCode: 0,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: internalTopics.has(topic.name),
    partitions: topic.partitions.flatMap((partition) => (partition ? [describePartition(partition, context)] : [])),
    topicAuthorizedOperations: withOperations ? context.operationsOn('TOPIC', topic.name) : notAsked,
  }
}
function describePartition(partition: PartitionView, context: RequestContext): TopicAnswer['partitions'][number] {
  const { brokers } = context.broker.metadata
  const alive = (id: number) => brokers.has(id)
  const shown = {
    partitionIndex: partition.index,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    offlineReplicas: partition.replicas.filter((id) => !alive(id) || partition.offlineReplicas.includes(id)),
  }
  const withoutLeader = (errorCode: number) => ({ ...shown, errorCode, leaderId: -1 })
  if (partition.leader < 0 || !alive(partition.leader)) return withoutLeader(errors.leaderNotAvailable.code)
  if (!nodeFor(context, partition.leader))
    return withoutLeader(context.version >= 6 ? errors.listenerNotFound.code : errors.leaderNotAvailable.code)
  if (context.version > 0) return { ...shown, errorCode: 0 }
  const replicaNodes = partition.replicas.filter(alive)
  const isrNodes = partition.isr.filter(alive)
  const hidden = replicaNodes.length < partition.replicas.length || isrNodes.length < partition.isr.length
  return { ...shown, replicaNodes, isrNodes, errorCode: hidden ? errors.replicaNotAvailable.code : 0 }
}
