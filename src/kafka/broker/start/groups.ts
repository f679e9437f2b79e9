/** Connects the group coordinator with the partitions of its topic. */
import { groupConfigOf } from '../../groups/group-config.ts'
import { GroupCoordinator } from '../../groups/group-coordinator.ts'
import type { History } from '../../history/history.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import { offsetsTopic, OffsetsStorage } from '../offsets-storage.ts'
import type { Start } from './start.ts'

export function makeGroups(
  { host, values }: Start,
  { metadata, replicas, history }: { metadata: MetadataCache; replicas: ReplicaManager; history: History },
): GroupCoordinator {
  const groups = new GroupCoordinator(host, {
    config: groupConfigOf(values),
    storage: new OffsetsStorage(replicas),
    partitionCount: () => metadata.topic(offsetsTopic)?.partitions.length ?? values['offsets.topic.num.partitions'],
    onEvent: (name, event, facts) => history.note({ kind: 'group', name }, event, facts),
  })
  replicas.onLeadership((change) => {
    if (change.kind === 'elected' && change.topic === offsetsTopic) void groups.elected(change.partition.index, change.leaderEpoch)
    if (change.kind === 'resigned' && change.topic === offsetsTopic) groups.resigned(change.index, change.leaderEpoch)
  })
  metadata.onChange(({ removed }) => {
    if (removed.length > 0) groups.topicPartitionsDeleted(removed)
  })
  return groups
}
