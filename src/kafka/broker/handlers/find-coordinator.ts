/**
 * FindCoordinator: the leader of a group's partition of `__consumer_offsets`, or of a transactional id's partition of
 * `__transaction_state`. The first request creates the topic. Share groups (key type 2) have no coordinator. Behaviour by version: v4 has
 * several keys.
 */
import { offsetsPartitionOf } from '../../coordinator/partition-of.ts'
import { errors, type KafkaError } from '../../protocol/errors.ts'
import { FindCoordinator } from '../../protocol/find-coordinator.ts'
import { nodeFor } from '../endpoints.ts'
import { handler, type RequestContext } from '../handler.ts'
import { transactionsTopic } from '../internal-topics.ts'
import { offsetsTopic } from '../offsets-storage.ts'

/** How long a request that creates the topic waits for its leaders, before it returns COORDINATOR_NOT_AVAILABLE. */
const creationWaitMs = 1_000
const keyTypes = { group: 0, transaction: 1, share: 2 } as const
interface Found {
  nodeId: number
  host: string
  port: number
  errorCode: number
  errorMessage: string | null
}

export const findCoordinator = handler({
  api: FindCoordinator,
  readsMetadata: true,
  needs: 'asked',
  refuse: (errorCode, request, { version }) => {
    const found = notFound({ code: errorCode, message: '' })
    return version < 4 ? found : { coordinators: (request.coordinatorKeys ?? []).map((key) => ({ key, ...found })) }
  },
  async answer({ key, keyType, coordinatorKeys }, context) {
    const { version } = context
    const keys = version < 4 ? [key] : [...new Set(coordinatorKeys)]
    const find = await finderFor(keyType, keys, context)
    if (version >= 4) return { coordinators: keys.map((each) => ({ key: each, ...find(each) })) }
    const found = find(key)
    // Below v4 Apache's broker returns the message "NONE" without an error.
    return { ...found, errorMessage: found.errorCode === 0 ? errors.none.name : found.errorMessage }
  },
})

async function finderFor(keyType: number, keys: readonly string[], context: RequestContext): Promise<(key: string) => Found> {
  const { broker, version } = context
  if (keyType === keyTypes.share) return () => notFound(version >= 6 ? errors.coordinatorNotAvailable : errors.invalidRequest)
  if (keyType !== keyTypes.group && keyType !== keyTypes.transaction)
    return () =>
      notFound({
        code: errors.invalidRequest.code,
        message: `coordinators of type ${keyType} do not exist; known are 0 (group) and 1 (transaction)`,
      })
  const name = keyType === keyTypes.group ? offsetsTopic : transactionsTopic
  const leaderOf = (key: string): number => {
    const topic = broker.metadata.topic(name)
    return topic?.partitions[offsetsPartitionOf(key, topic.partitions.length)]?.leader ?? -1
  }
  const type = keyType === keyTypes.group ? 'GROUP' : 'TRANSACTIONAL_ID'
  const allowed = new Set(keys.filter((key) => context.may('DESCRIBE', type, key)))
  if (allowed.size > 0 && !broker.metadata.topic(name)) {
    await broker.topics.autoCreate([name])
    await broker.metadata.until(() => keys.every((key) => leaderOf(key) >= 0), creationWaitMs, broker.host.timers)
  }
  return (key) => {
    if (!allowed.has(key)) return notFound(type === 'GROUP' ? errors.groupAuthorizationFailed : errors.transactionalIdAuthorizationFailed)
    const leader = leaderOf(key)
    const node = leader < 0 ? undefined : nodeFor(context, leader)
    return node
      ? { nodeId: node.nodeId, host: node.host, port: node.port, errorCode: 0, errorMessage: '' }
      : notFound(errors.coordinatorNotAvailable)
  }
}

function notFound({ code, message }: Pick<KafkaError, 'code' | 'message'>): Found {
  return { nodeId: -1, host: '', port: -1, errorCode: code, errorMessage: message }
}
