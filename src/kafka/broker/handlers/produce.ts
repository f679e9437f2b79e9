/**
 * Produce: appends to partitions that this broker leads. Behaviour by version: v0–2 carry message sets, v7 allows zstd (the log checks
 * both); v10 returns the new leader with NOT_LEADER_OR_FOLLOWER; clients know TRANSACTION_ABORTABLE from v11 on.
 */
import { Batch } from '../../records/batch.ts'
import { errorByCode, errors } from '../../protocol/errors.ts'
import { Produce } from '../../protocol/produce.ts'
import type { RequestOf, ResponseTo } from '../../protocol/api.ts'
import { messagesIn } from '../../metrics/traffic.ts'
import { Partition, type AppendOptions, type Produced } from '../../replication/partition.ts'
import { closeConnection, handler, later, noAnswer, type Answer, type RequestContext } from '../handler.ts'
import { internalTopics } from '../internal-topics.ts'
import { leaderHint, nodesOf } from '../endpoints.ts'

type TopicAnswer = ResponseTo<typeof Produce>['responses'][number]
type PartitionAnswer = TopicAnswer['partitionResponses'][number]

export const produce = handler({
  api: Produce,
  inPlace: true,
  readsMetadata: true,
  releasesFrame: true,
  needs: 'asked',
  refuse: (errorCode, request) => ({
    responses: (request.topicData ?? []).map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ index }) => refusal(index, errorCode, null)),
    })),
  }),
  answer: (request, context) => new Producing(request, context).begin(),
})

/** The appends of one request. */
class Producing implements AppendOptions {
  readonly requiredAcks: number
  readonly timeoutMs: number
  readonly origin = 'client'
  readonly produceVersion: number
  readonly keep = (): (() => void) => this.#context.keepFrame()
  readonly #request: RequestOf<typeof Produce>
  readonly #context: RequestContext
  readonly #responses: { name: string; partitionResponses: PartitionAnswer[] }[]
  /** Appends without a result, and `begin` itself. */
  #waiting = 1
  #hasFailed = false
  #waitedSince: number | undefined

  constructor(request: RequestOf<typeof Produce>, context: RequestContext) {
    this.requiredAcks = request.acks
    this.timeoutMs = request.timeoutMs
    this.produceVersion = context.version
    this.#request = request
    this.#context = context
    this.#responses = listOf(request.topicData.length)
  }
  begin(): Answer<typeof Produce.response.fields> | typeof later {
    const { topicData } = this.#request
    const refusedWhole = refusalForAll(this.#request, this.#context)
    for (let topic = 0; topic < topicData.length; topic++) {
      const { name, partitionData } = topicData[topic]
      this.#responses[topic] = { name, partitionResponses: listOf(partitionData.length) }
      for (let place = 0; place < partitionData.length; place++) this.#append(topic, place, refusedWhole)
    }
    return --this.#waiting === 0 ? this.#answer() : later
  }
  #append(topic: number, place: number, refusedWhole: Produced | undefined): void {
    const context = this.#context
    const { transactionalId, topicData } = this.#request
    const { name, partitionData } = topicData[topic]
    const { index, records } = partitionData[place]
    const pieces = records ?? Buffer.alloc(0)
    const { traffic } = context.broker
    // The memory of the request may be in use for another one when the append is finished.
    const counted = traffic && { bytes: pieces.length, messages: messagesIn(pieces) }
    const finished = (produced: Produced): void => {
      if (counted) traffic.produced(name, counted, produced.errorCode === 0)
      this.#finished(topic, place, index, produced)
    }
    this.#waiting++
    const partition = refusedWhole ?? partitionFor(name, index, context)
    if (!(partition instanceof Partition)) finished(partition)
    else if (transactionalId === null || !isTransactional(pieces)) partition.append(pieces, this, finished)
    else
      verify(transactionalId, pieces, partition, context, (errorCode) =>
        errorCode === 0 ? partition.append(pieces, this, finished) : finished(unverified(errorCode, partition)),
      )
  }
  #finished(topic: number, place: number, index: number, produced: Produced): void {
    const context = this.#context
    const { name, partitionResponses } = this.#responses[topic]
    const answer = (partitionResponses[place] = answerOf(index, produced))
    if (produced.errorCode !== 0) this.#hasFailed = true
    if (produced.errorCode === errors.notLeaderOrFollower.code && context.version >= 10)
      answer.currentLeader = leaderHint(context, name, index)
    if (produced.waitedSince !== undefined) this.#waitedSince = Math.min(this.#waitedSince ?? Infinity, produced.waitedSince)
    if (--this.#waiting === 0) context.respond(this.#answer())
  }
  #answer(): Answer<typeof Produce.response.fields> {
    const context = this.#context
    const responses = this.#responses
    context.countBytes('producer_byte_rate', context.requestSize)
    context.waitedSince(this.#waitedSince ?? Infinity)
    if (this.requiredAcks === 0) return this.#hasFailed ? closeConnection : noAnswer
    if (context.version < 10 || !this.#hasFailed) return { responses }
    const answers = responses.flatMap(({ partitionResponses }) => partitionResponses)
    return { responses, nodeEndpoints: nodesOf(context, answers) }
  }
}
// oxlint-disable-next-line no-new-array -- a list that grows allocates seventeen items
const listOf = <Item>(length: number): Item[] => new Array<Item>(length)

/** Errors of the whole request. */
function refusalForAll({ acks, transactionalId, topicData }: RequestOf<typeof Produce>, context: RequestContext): Produced | undefined {
  if (acks !== 0 && acks !== 1 && acks !== -1) return refusedAs(errors.invalidRequiredAcks.code, `acks=${acks}; it must be -1, 0 or 1`)
  let producerId: number | undefined
  for (const { partitionData } of topicData)
    for (const { records } of partitionData) {
      if (!records || !isTransactional(records)) continue
      if (transactionalId === null)
        return refusedAs(errors.transactionalIdAuthorizationFailed.code, 'a transactional batch in a request without a transactional id')
      const id = new Batch(records).producerId
      if (producerId !== undefined && id !== producerId)
        return refusedAs(
          errors.invalidProducerIdMapping.code,
          `transactional batches of producers ${producerId} and ${id} in one request; a transactional id has one`,
        )
      producerId = id
    }
  if (producerId !== undefined && !context.may('WRITE', 'TRANSACTIONAL_ID', transactionalId!))
    return refusedAs(errors.transactionalIdAuthorizationFailed.code, `the client may not use the transactional id ${transactionalId}`)
  return undefined
}
/** The partition, or an error that needs no look at its records. */
function partitionFor(topic: string, index: number, context: RequestContext): Partition | Produced {
  if (!context.may('WRITE', 'TOPIC', topic)) return refusedAs(errors.topicAuthorizationFailed.code, `the client may not write to ${topic}`)
  if (internalTopics.has(topic) && context.clientId !== '__admin_client')
    return refusedAs(errors.invalidTopicException.code, `${topic} is an internal topic; clients do not write to it`)
  const partition = context.broker.replicas.find(topic, index)
  if (partition) return partition
  return context.broker.metadata.partition(topic, index)
    ? refusedAs(errors.notLeaderOrFollower.code, `this broker holds no replica of ${topic}-${index}`)
    : refusedAs(errors.unknownTopicOrPartition.code, `there is no partition ${topic}-${index}`)
}
/** Verifies that the partition is part of the producer's transaction. If this broker does not lead it, `append` returns the error. */
function verify(
  transactionalId: string,
  records: Buffer,
  partition: Partition,
  { broker, version }: RequestContext,
  verified: (errorCode: number) => void,
): void {
  if (!partition.leading) return verified(0)
  const { producerId, producerEpoch, baseSequence } = new Batch(records)
  broker.transactionVerifier.verify(
    {
      transactionalId,
      producer: { id: producerId, epoch: producerEpoch },
      partition: { topic: partition.topic, partition: partition.index },
      baseSequence,
      abortableKnown: version >= 11,
    },
    partition,
    verified,
  )
}
function unverified(errorCode: number, { topic, index }: Partition): Produced {
  const name = `${topic}-${index}`
  switch (errorCode) {
    case errors.notEnoughReplicas.code:
      return refusedAs(
        errorCode,
        `the transaction coordinator could not confirm yet that ${name} is part of the transaction; send the batch again`,
      )
    case errors.outOfOrderSequenceNumber.code:
      return refusedAs(errorCode, `an earlier batch of this producer for ${name} was refused and has to be written first`)
    default:
      return refusedAs(
        errorCode,
        `the transaction coordinator does not accept a write to ${name} in this transaction (${errorByCode(errorCode).name})`,
      )
  }
}
const isTransactional = (records: Buffer): boolean => records.length >= 61 && records[16] === 2 && new Batch(records).isTransactional

function answerOf(index: number, produced: Produced): PartitionAnswer {
  return {
    index,
    errorCode: produced.errorCode,
    baseOffset: produced.baseOffset,
    logAppendTimeMs: produced.logAppendTimeMs,
    logStartOffset: produced.logStartOffset,
    recordErrors: produced.recordErrors,
    errorMessage: produced.message,
  }
}
function refusal(index: number, errorCode: number, errorMessage: string | null): PartitionAnswer {
  return { index, errorCode, baseOffset: -1, recordErrors: [], errorMessage }
}
function refusedAs(errorCode: number, message: string): Produced {
  return { errorCode, message, baseOffset: -1, logAppendTimeMs: -1n, logStartOffset: -1, recordErrors: [] }
}
