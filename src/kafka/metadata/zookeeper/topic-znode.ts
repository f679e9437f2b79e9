/** `/brokers/topics/<topic>`: id and assignment. The fields that are present count, not the version. Version 3 is written. */
import { uuidZero } from '../../../wire/schema.ts'
import { isPartitionIndex } from '../../protocol/topic-names.ts'
import type { Assignment, TopicAssignment } from '../topic-store.ts'
import { asIntegers, asObject, asUuid, encodeZnode, parseZnode, requestSizeMax, ZnodeError, type Json } from './znode-json.ts'
import { paths } from './znode-paths.ts'

export function encodeTopic({ topicId, partitions }: TopicAssignment): Buffer {
  const byIndex = [...partitions].sort(([one], [other]) => one - other)
  const some = (of: (assignment: Assignment) => readonly number[]) =>
    Object.fromEntries(byIndex.filter(([, assignment]) => of(assignment).length > 0).map(([index, assignment]) => [index, of(assignment)]))
  return encodeZnode({
    partitions: Object.fromEntries(byIndex.map(([index, { replicas }]) => [index, replicas])),
    ...(topicId === undefined ? {} : { topic_id: topicId }),
    adding_replicas: some(({ adding }) => adding),
    removing_replicas: some(({ removing }) => removing),
    version: 3,
  })
}

/** The error for a znode that is too large for ZooKeeper, or undefined. The limit includes the request's head, path and ACL. */
export function sizeFault(partitions: TopicAssignment['partitions']): string | undefined {
  const size = encodeTopic({ topicId: uuidZero, partitions }).length
  const sizeMax = requestSizeMax - 1_024
  return size > sizeMax
    ? `${partitions.size} partitions take ${size} bytes in ZooKeeper, but a topic may have at most ${sizeMax} (jute.maxbuffer)`
    : undefined
}
export function decodeTopic(topic: string, data: Uint8Array | null): TopicAssignment {
  const path = paths.topic(topic)
  const json = parseZnode(path, data)
  const lists = (what: string, value: Json | undefined): Map<number, number[]> =>
    new Map(
      value === undefined
        ? []
        : Object.entries(asObject(path, `'${what}'`, value)).map(([index, replicas]) => [
            indexOf(path, index),
            asIntegers(path, what, replicas),
          ]),
    )
  const adding = lists('adding_replicas', json.adding_replicas)
  const removing = lists('removing_replicas', json.removing_replicas)
  return {
    topicId: json.topic_id === undefined ? undefined : asUuid(path, 'topic_id', json.topic_id),
    partitions: new Map(
      [...lists('partitions', json.partitions)].map(([index, replicas]) => [
        index,
        { replicas, adding: adding.get(index) ?? [], removing: removing.get(index) ?? [] },
      ]),
    ),
  }
}

function indexOf(path: string, text: string): number {
  const index = /^\d+$/.test(text) ? Number(text) : -1
  if (!isPartitionIndex(index))
    throw new ZnodeError(path, `has the partition ${JSON.stringify(text.slice(0, 60))}, which is not a valid partition number`)
  return index
}
