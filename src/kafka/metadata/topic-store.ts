/** Topics and their replicas as they are stored. `MetadataCache` knows a topic only after the controller has acted on it. */
import type { ConfigOverrides } from './config-store.ts'

export interface TopicStore {
  /** Includes the topics that are being created or deleted. */
  topicNames(): Promise<string[]>
  topic(name: string): Promise<TopicAssignment | undefined>
  /** The reason why so many replicas cannot be stored, or undefined. */
  sizeFault(partitions: TopicAssignment['partitions']): string | undefined
  /** Returns the id of the new topic, or undefined if the name is taken. Rejects like `ConfigStore.set`. */
  addTopic(name: string, partitions: TopicAssignment['partitions'], overrides: ConfigOverrides): Promise<string | undefined>
  /** Adds partitions, on condition that the assignment is still `from`. Otherwise nothing is written and the result is false. */
  replaceTopicAssignment(name: string, from: TopicAssignment, to: TopicAssignment): Promise<boolean>
  /** Requests the deletion of a topic from the controller. False when it was requested before. */
  markForDeletion(name: string): Promise<boolean>
  isMarkedForDeletion(name: string): Promise<boolean>
}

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
