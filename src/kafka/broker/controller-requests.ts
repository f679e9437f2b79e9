/** Handles LeaderAndIsr, StopReplica and UpdateMetadata, whether the controller is in this process or sends them over a connection. */
import { uuidZero } from '../../wire/schema.ts'
import { securityProtocols } from '../metadata/membership.ts'
import { leaderDuringDelete } from '../metadata/partition-state.ts'
import { isPartitionIndex } from '../protocol/topic-names.ts'
import type { MetadataCache, ChangeSet, PartitionView } from '../metadata/metadata-cache.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import { errors } from '../protocol/errors.ts'
import type { LeaderAndIsr } from '../protocol/leader-and-isr.ts'
import type { StopReplica } from '../protocol/stop-replica.ts'
import type { UpdateMetadata } from '../protocol/update-metadata.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

/** The controller in this process may omit the fields of old versions. */
type Modern<R, Old extends keyof R> = Omit<R, Old> & Partial<Pick<R, Old>>
type MetadataUpdate = Modern<RequestOf<typeof UpdateMetadata>, 'ungroupedPartitionStates'>

/** Every request may arrive twice, because the controller repeats one whose response was lost. */
export class ControllerRequests {
  readonly #metadata: MetadataCache
  readonly #replicas: ReplicaManager

  constructor({ metadata, replicas }: { metadata: MetadataCache; replicas: ReplicaManager }) {
    this.#metadata = metadata
    this.#replicas = replicas
  }

  leaderAndIsr(request: Modern<RequestOf<typeof LeaderAndIsr>, 'ungroupedPartitionStates'>): Promise<ResponseTo<typeof LeaderAndIsr>> {
    if (request.isKRaftController) return Promise.resolve({ errorCode: errors.invalidRequest.code, partitionErrors: [], topics: [] })
    return this.#replicas.becomeLeaderOrFollower({
      ...request,
      topicStates: [...request.topicStates, ...grouped(request.ungroupedPartitionStates ?? [])],
      ungroupedPartitionStates: [],
    })
  }
  stopReplica(request: Modern<RequestOf<typeof StopReplica>, 'ungroupedPartitions' | 'topics'>): Promise<ResponseTo<typeof StopReplica>> {
    if (request.isKRaftController) return Promise.resolve({ errorCode: errors.invalidRequest.code, partitionErrors: [] })
    const { deletePartitions: deletePartition } = request
    const old = [
      ...(request.ungroupedPartitions ?? []).map(({ topicName, partitionIndex }) => ({
        topicName,
        partitionStates: [{ partitionIndex, leaderEpoch: -1, deletePartition }],
      })),
      ...(request.topics ?? []).map(({ name, partitionIndexes }) => ({
        topicName: name,
        partitionStates: partitionIndexes.map((partitionIndex) => ({ partitionIndex, leaderEpoch: -1, deletePartition })),
      })),
    ]
    return this.#replicas.stopReplicas({ ...request, topicStates: [...request.topicStates, ...old], topics: [], ungroupedPartitions: [] })
  }
  updateMetadata(request: MetadataUpdate): { errorCode: number } {
    if (request.isKRaftController) return { errorCode: errors.invalidRequest.code }
    const errorCode = this.#replicas.refusalOf(request)
    if (errorCode !== 0) return { errorCode }
    this.#metadata.apply(changeSetOf(request, this.#metadata))
    return { errorCode: 0 }
  }
}

export function changeSetOf(request: MetadataUpdate, known: Pick<MetadataCache, 'topicId'>): ChangeSet {
  return {
    controllerId: request.controllerId,
    brokers: request.liveBrokers.map((broker) => ({
      id: broker.id,
      rack: broker.rack ?? null,
      endpoints: new Map(endpointsIn(broker).map(({ listener, host, port }) => [listener, { host, port }])),
    })),
    topics: [...request.topicStates, ...grouped(request.ungroupedPartitionStates ?? [])].map(({ topicName, topicId, partitionStates }) => ({
      name: topicName,
      // Old versions carry no topic ids. Keep the known ones.
      topicId: topicId === uuidZero ? known.topicId(topicName) : topicId,
      // Drops invalid indexes: the metadata cache would allocate an array up to the highest one.
      partitions: new Map(
        partitionStates
          .filter(({ partitionIndex }) => isPartitionIndex(partitionIndex))
          .map((state) => [state.partitionIndex, viewOf(state)]),
      ),
    })),
  }
}
function viewOf(state: MetadataUpdate['topicStates'][number]['partitionStates'][number]): PartitionView | undefined {
  const { partitionIndex: index, leader, leaderEpoch, controllerEpoch, zkVersion: partitionEpoch, isr, replicas, offlineReplicas } = state
  if (leader === leaderDuringDelete) return undefined
  return { index, leader, leaderEpoch, controllerEpoch, partitionEpoch, isr, replicas, offlineReplicas }
}
/** Groups the partitions of old versions, in which each partition names its topic. */
function grouped<S extends { topicName: string }>(states: readonly S[]): { topicName: string; topicId: string; partitionStates: S[] }[] {
  const topics = new Map<string, S[]>()
  for (const state of states) {
    const list = topics.get(state.topicName)
    if (list) list.push(state)
    else topics.set(state.topicName, [state])
  }
  return [...topics].map(([topicName, partitionStates]) => ({ topicName, topicId: uuidZero, partitionStates }))
}
/** Version 0 has one address, and below version 3 a listener is named after its security protocol. */
function endpointsIn({ endpoints, v0Host, v0Port }: MetadataUpdate['liveBrokers'][number]) {
  if (endpoints.length === 0) return v0Port > 0 ? [{ listener: 'PLAINTEXT', host: v0Host, port: v0Port }] : []
  const nameOf = (protocol: number): string => Object.entries(securityProtocols).find(([, id]) => id === protocol)?.[0] ?? 'PLAINTEXT'
  return endpoints.map(({ listener, securityProtocol, host, port }) => ({ listener: listener || nameOf(securityProtocol), host, port }))
}
