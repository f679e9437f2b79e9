/** `/brokers/topics/<topic>`: id and assignment. The fields that are present count, not the version. Version 3 is written. */
import { paths } from './znode-paths.ts'
import { isPartitionIndex } from '../../protocol/topic-names.ts'
import { asIntegers, asObject, asUuid, encodeZnode, parseZnode, requestSizeMax, ZnodeError, type Json } from './znode-json.ts'

/**
 * The replicas of one partition. During a reassignment, `replicas` contains the old and the new ones; `adding` and `removing` tell them
 * apart.
 */
export interface Assignment {
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}
export interface TopicAssignment {
  /** Undefined for topics from before Kafka 2.8, until a controller assigns an id. */
  readonly topicId: string | undefined
  readonly partitions: ReadonlyMap<number, Assignment>
}

export const assigned = (replicas: readonly number[]): Assignment => ({ replicas, adding: [], removing: [] })
export const isReassigning = ({ adding, removing }: Assignment): boolean => adding.length > 0 || removing.length > 0
/** The replicas before the reassignment. */
export const originOf = ({ replicas, adding }: Assignment): number[] => replicas.filter((id) => !adding.includes(id))
/** The replicas after the reassignment. */
export const targetOf = ({ replicas, removing }: Assignment): number[] => replicas.filter((id) => !removing.includes(id))
/** The assignment during a reassignment to `target` (KIP-455): first the target, then the replicas to remove. */
export function movedTo(from: Assignment, target: readonly number[]): Assignment {
  const origin = originOf(from)
  const replicas = [...new Set([...target, ...origin])]
  return { replicas, adding: replicas.filter((id) => !origin.includes(id)), removing: replicas.filter((id) => !target.includes(id)) }
}
export function sameAssignment(one: Assignment, other: Assignment): boolean {
  const text = ({ replicas, adding, removing }: Assignment): string => `${replicas.join()}|${adding.join()}|${removing.join()}`
  return text(one) === text(other)
}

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
export function sizeFault(topic: TopicAssignment): string | undefined {
  const size = encodeTopic(topic).length
  const sizeMax = requestSizeMax - 1_024
  return size > sizeMax
    ? `${topic.partitions.size} partitions take ${size} bytes in ZooKeeper, but a topic may have at most ${sizeMax} (jute.maxbuffer)`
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
