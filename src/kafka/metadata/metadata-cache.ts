/** The broker's view of the cluster. Only the controller's decisions change it. */
import type { Timers } from '../../host/host.ts'
import { uuidZero } from '../../wire/schema.ts'

interface BrokerView {
  readonly id: number
  readonly rack: string | null
  /** By listener name. */
  readonly endpoints: ReadonlyMap<string, { readonly host: string; readonly port: number }>
}
export interface PartitionView {
  readonly index: number
  /** −1 without a leader. */
  readonly leader: number
  readonly leaderEpoch: number
  readonly controllerEpoch: number
  /** Rises with each change of leader or ISR. */
  readonly partitionEpoch: number
  readonly isr: readonly number[]
  readonly replicas: readonly number[]
  readonly offlineReplicas: readonly number[]
}
export interface TopicView {
  readonly name: string
  /** Zero in a cluster without topic ids. */
  readonly topicId: string
  /** By index. A partition whose state has not arrived yet is missing. */
  readonly partitions: readonly (PartitionView | undefined)[]
}
export interface ChangeSet {
  readonly controllerId: number
  /** All live brokers. */
  readonly brokers: readonly BrokerView[]
  /** Only the topics and partitions that have changed, by index. Undefined stands for a deleted partition. */
  readonly topics: readonly { name: string; topicId: string; partitions: ReadonlyMap<number, PartitionView | undefined> }[]
}
interface MetadataChange {
  /** Partitions that the controller has deleted. */
  readonly removed: readonly { topic: string; partition: number }[]
}

export class MetadataCache {
  #brokers: ReadonlyMap<number, BrokerView> = new Map()
  readonly #topics = new Map<string, TopicView>()
  readonly #names = new Map<string, string>()
  readonly #handlers = new Set<(change: MetadataChange) => void>()
  #controllerId = -1

  /** −1 without a controller. */
  get controllerId(): number {
    return this.#controllerId
  }
  get brokers(): ReadonlyMap<number, BrokerView> {
    return this.#brokers
  }
  /** All topics, in no particular order. */
  topics(): Iterable<TopicView> {
    return this.#topics.values()
  }
  topic(name: string): TopicView | undefined {
    return this.#topics.get(name)
  }
  topicName(topicId: string): string | undefined {
    return this.#names.get(topicId)
  }
  topicId(name: string): string {
    return this.#topics.get(name)?.topicId ?? uuidZero
  }
  partition(topic: string, index: number): PartitionView | undefined {
    return this.#topics.get(topic)?.partitions[index]
  }

  /** Calls `handler` after each update. The returned function removes it. */
  onChange(handler: (change: MetadataChange) => void): () => void {
    this.#handlers.add(handler)
    return () => void this.#handlers.delete(handler)
  }
  /** Resolves with true as soon as `holds` does, with false after `timeoutMs`. */
  until(holds: () => boolean, timeoutMs: number, timers: Timers): Promise<boolean> {
    if (holds()) return Promise.resolve(true)
    if (timeoutMs <= 0) return Promise.resolve(false)
    return new Promise((resolve) => {
      const finish = (held: boolean): void => {
        off()
        timer.cancel()
        resolve(held)
      }
      const off = this.onChange(() => {
        if (holds()) finish(true)
      })
      const timer = timers.set(timeoutMs, () => finish(false))
    })
  }

  apply({ controllerId, brokers, topics }: ChangeSet): void {
    this.#controllerId = controllerId
    this.#brokers = new Map(brokers.map((broker) => [broker.id, broker]))
    const removed: { topic: string; partition: number }[] = []
    for (const { name, topicId, partitions: changed } of topics) {
      const before = this.#topics.get(name)
      // A topic with the same name and another id is a new topic.
      const partitions = before && before.topicId === topicId ? [...before.partitions] : []
      for (const [index, partition] of changed) {
        if (partition) partitions[index] = partition
        else {
          delete partitions[index]
          removed.push({ topic: name, partition: index })
        }
      }
      if (before && before.topicId !== topicId) this.#names.delete(before.topicId)
      if (partitions.some((partition) => partition !== undefined)) {
        this.#topics.set(name, { name, topicId, partitions })
        if (topicId !== uuidZero) this.#names.set(topicId, name)
      } else {
        this.#topics.delete(name)
        this.#names.delete(topicId)
        if (before) this.#names.delete(before.topicId)
      }
    }
    const handlers = [...this.#handlers] // a copy, because handlers may remove themselves
    for (const handler of handlers) handler({ removed })
  }
}
