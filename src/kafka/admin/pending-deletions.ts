/** Topics that are marked for deletion and still exist. Only ZooKeeper has them: brokers no longer show them. */
import { decodeTopic } from '../metadata/zookeeper/topic-znode.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import { paths } from '../metadata/zookeeper/znode-paths.ts'
import type { ZooKeeperClient } from '../../zookeeper/client/client.ts'
import { isZooKeeperError } from '../../zookeeper/client/errors.ts'

export interface PendingDeletion {
  readonly topic: string
  /** Brokers that hold replicas and are not registered. */
  readonly away: readonly number[]
  readonly ageMs: number
}

/** Enough to name the cause. Each topic costs two requests. */
const topicsMax = 100

export async function pendingDeletions(zookeeper: ZooKeeperClient, nowMs: number): Promise<PendingDeletion[]> {
  const marked = (await childrenOf(zookeeper, paths.deletedTopics)).sort().slice(0, topicsMax)
  if (marked.length === 0) return []
  const live = new Set((await childrenOf(zookeeper, paths.brokers)).map(Number))
  const found = await Promise.all(
    marked.map(async (topic): Promise<PendingDeletion[]> => {
      try {
        const { stat } = await zookeeper.getData(paths.deletedTopic(topic))
        const holders = holdersOf(topic, (await zookeeper.getData(paths.topic(topic))).data)
        return [{ topic, away: [...holders].filter((id) => !live.has(id)).sort((one, other) => one - other), ageMs: nowMs - stat.ctime }]
      } catch (error) {
        // The topic was deleted in the meantime.
        if (isZooKeeperError(error, 'noNode')) return []
        throw error
      }
    }),
  )
  return found.flat()
}
function holdersOf(topic: string, data: Buffer | null): Set<number> {
  try {
    return new Set([...decodeTopic(topic, data).partitions.values()].flatMap(({ replicas }) => replicas))
  } catch (error) {
    // The znode is damaged. The topic is still listed.
    if (error instanceof ZnodeError) return new Set()
    throw error
  }
}
async function childrenOf(zookeeper: ZooKeeperClient, path: string): Promise<string[]> {
  try {
    return (await zookeeper.getChildren(path)).children
  } catch (error) {
    if (isZooKeeperError(error, 'noNode')) return []
    throw error
  }
}
