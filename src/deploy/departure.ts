/** Moves the replicas of a broker to the others, so that it can leave the cluster. */
import { encodeReassignment, type WantedReplicas } from '../kafka/metadata/zookeeper/cluster-znodes.ts'
import { decodeBroker } from '../kafka/metadata/zookeeper/broker-znode.ts'
import { isReassigning, targetOf } from '../kafka/metadata/topic-store.ts'
import { decodeTopic } from '../kafka/metadata/zookeeper/topic-znode.ts'
import { paths } from '../kafka/metadata/zookeeper/znode-paths.ts'
import type { ZooKeeperClient } from '../zookeeper/client/client.ts'
import { isZooKeeperError } from '../zookeeper/client/errors.ts'

interface AssignedPartition {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly number[]
}
interface LiveBroker {
  readonly id: number
  readonly rack: string | undefined
}

/** The znode with all moves has to fit into one request. */
const movesMax = 1_000

/**
 * The replicas that take the place of the leaving broker's ones: on other racks than the rest if possible, and on the brokers with the
 * fewest replicas. Without another broker, a partition has one replica fewer.
 */
export function movesAway(partitions: readonly AssignedPartition[], leaving: number, brokers: readonly LiveBroker[]): WantedReplicas[] {
  const loads = new Map(brokers.map(({ id }) => [id, partitions.filter(({ replicas }) => replicas.includes(id)).length]))
  const rackOf = (id: number): string | undefined => brokers.find((broker) => broker.id === id)?.rack
  return partitions
    .filter(({ replicas }) => replicas.includes(leaving))
    .map(({ topic, partition, replicas }) => {
      const rest = replicas.filter((id) => id !== leaving)
      const racks = new Set(rest.map(rackOf))
      const cost = ({ id, rack }: LiveBroker): number => (rack !== undefined && racks.has(rack) ? 1e9 : 0) + loads.get(id)!
      const [next] = brokers.filter(({ id }) => id !== leaving && !rest.includes(id)).sort((one, other) => cost(one) - cost(other))
      if (next === undefined) return { topic, partition, replicas: rest }
      loads.set(next.id, loads.get(next.id)! + 1)
      return { topic, partition, replicas: replicas.map((id) => (id === leaving ? next.id : id)) }
    })
}

/** Starts the next moves if none are under way. Returns the number of replicas that the broker still has. */
export async function moveOn(zookeeper: ZooKeeperClient, leaving: number): Promise<number> {
  const brokers = await Promise.all(
    (await zookeeper.getChildren(paths.brokers)).children.map(async (id): Promise<LiveBroker> => {
      const { rack } = decodeBroker(Number(id), (await zookeeper.getData(paths.broker(Number(id)))).data)
      return { id: Number(id), rack: rack ?? undefined }
    }),
  )
  const topics = (await zookeeper.getChildren(paths.topics)).children
  const partitions = (
    await Promise.all(
      topics.map(async (topic) =>
        [...decodeTopic(topic, (await zookeeper.getData(paths.topic(topic))).data).partitions].map(([partition, assignment]) => ({
          topic,
          partition,
          replicas: assignment.replicas,
          target: targetOf(assignment),
          isMoving: isReassigning(assignment),
        })),
      ),
    )
  ).flat()
  const held = partitions.filter(({ replicas }) => replicas.includes(leaving))
  if (held.length === 0 || partitions.some(({ isMoving }) => isMoving) || (await zookeeper.exists(paths.reassignment))) return held.length
  const moves = movesAway(partitions, leaving, brokers)
  const lost = moves.find(({ replicas }) => replicas.length === 0)
  if (lost)
    throw new Error(`${lost.topic}-${lost.partition} has its only replica on broker ${leaving}, and no other broker is there to take it`)
  try {
    await zookeeper.create(paths.reassignment, encodeReassignment(moves.slice(0, movesMax)))
  } catch (error) {
    if (!isZooKeeperError(error, 'nodeExists')) throw error // Another reassignment has begun.
  }
  return held.length
}
