/**
 * Whether all servers of a cluster are there and in sync. Reads it from ZooKeeper, which needs no login to the brokers, whatever their
 * listeners require.
 */
import { silentLogger } from '../host/logger.ts'
import { nodeHost } from '../host/node.ts'
import { connectZooKeeper } from '../kafka/admin/brokers-in-zookeeper.ts'
import { decodeController } from '../kafka/metadata/zookeeper/cluster-znodes.ts'
import { decodePartitionState } from '../kafka/metadata/zookeeper/partition-state-znode.ts'
import { decodeTopic } from '../kafka/metadata/zookeeper/topic-znode.ts'
import { paths } from '../kafka/metadata/zookeeper/znode-paths.ts'
import { isZooKeeperError } from '../zookeeper/client/errors.ts'
import type { ZooKeeperClient } from '../zookeeper/client/client.ts'
import { askWord } from '../zookeeper/client/four-letter-word.ts'

export interface ClusterState {
  /** By `host:port`: `leader`, `follower`, `observer` or `standalone`. Null if the server does not serve. */
  readonly zookeepers: Readonly<Record<string, string | null>>
  /** Registered brokers. The number of the registration changes with each start. */
  readonly brokers: Readonly<Record<number, string>>
  readonly controller: number | undefined
  readonly partitionCount: number
  /** Partitions that lack replicas in sync. */
  readonly lagging: readonly { readonly name: string; readonly missing: readonly number[] }[]
  /** Partitions with a single replica, which pause while its broker restarts, by broker. */
  readonly single: Readonly<Record<number, number>>
}

const connectMs = 5_000

export async function clusterState(connect: string): Promise<ClusterState> {
  const host = nodeHost({ logger: silentLogger })
  const addresses = connect.replace(/\/.*$/, '').split(',')
  const modes = await Promise.all(
    addresses.map(async (address) => {
      const at = address.lastIndexOf(':')
      const answer = await askWord(host, address.slice(0, at), Number(address.slice(at + 1)), 'srvr').catch(() => '')
      return [address, /^Mode: (.*)$/m.exec(answer)?.[1] ?? null] as const
    }),
  )
  const empty = { zookeepers: Object.fromEntries(modes), brokers: {}, controller: undefined, partitionCount: 0, lagging: [], single: {} }
  if (modes.every(([, mode]) => mode === null)) return empty
  try {
    return { ...empty, ...(await withZooKeeper(connect, brokersAndPartitions)) }
  } catch (error) {
    // The ensemble elects a leader, or no broker has ever run.
    if (isZooKeeperError(error)) return empty
    throw error
  }
}

export async function withZooKeeper<Result>(connect: string, use: (zookeeper: ZooKeeperClient) => Promise<Result>): Promise<Result> {
  const zookeeper = await connectZooKeeper(nodeHost({ logger: silentLogger }), connect, {
    connectTimeoutMs: connectMs,
    security: undefined,
  })
  try {
    return await use(zookeeper)
  } finally {
    await zookeeper.close()
  }
}

async function brokersAndPartitions(zookeeper: ZooKeeperClient): Promise<Omit<ClusterState, 'zookeepers'>> {
  const ids = (await zookeeper.getChildren(paths.brokers)).children.map(Number)
  const brokers = await Promise.all(ids.map(async (id) => [id, String((await zookeeper.exists(paths.broker(id)))?.czxid ?? '')] as const))
  const controller = (await zookeeper.exists(paths.controller))
    ? decodeController((await zookeeper.getData(paths.controller)).data).brokerId
    : undefined
  const lagging: { name: string; missing: number[] }[] = []
  const single: Record<number, number> = {}
  let partitionCount = 0
  const visit = async (topic: string): Promise<void> => {
    const { partitions } = decodeTopic(topic, (await zookeeper.getData(paths.topic(topic))).data)
    partitionCount += partitions.size
    await Promise.all(
      [...partitions].map(async ([index, { replicas, adding }]) => {
        const { data, stat } = await zookeeper.getData(paths.partitionState(topic, index))
        const { isr } = decodePartitionState(topic, index, data, stat.version)
        const missing = replicas.filter((id) => !isr.includes(id) && !adding.includes(id))
        if (missing.length > 0) lagging.push({ name: `${topic}-${index}`, missing })
        if (replicas.length === 1) single[replicas[0]] = (single[replicas[0]] ?? 0) + 1
      }),
    )
  }
  for (const topic of (await zookeeper.getChildren(paths.topics)).children)
    try {
      await visit(topic)
    } catch (error) {
      // The topic is being created or deleted.
      if (!isZooKeeperError(error, 'noNode')) throw error
      lagging.push({ name: topic, missing: [] })
    }
  return { brokers: Object.fromEntries(brokers), controller, partitionCount, lagging, single }
}
