/** Observes all brokers of a cluster at short intervals and reports their replicas to the checker. It changes nothing. */
import type { SimulatedBroker } from './kafka-broker.ts'
import { PowerCuts } from './checkers/power-cuts.ts'
import type { ReplicaLaws, SeenReplica } from './checkers/replicas.ts'
import { Violation } from './checkers/violation.ts'
import type { PartitionLog } from '../kafka/log/partition-log.ts'
import { batchesIn } from '../kafka/records/decode.ts'
import type { World } from './world.ts'

/** The interval between two observations, ms. */
const everyMs = 20

export class ClusterWatch {
  readonly #world: World
  readonly #brokers: readonly SimulatedBroker[]
  readonly #laws: ReplicaLaws
  readonly #cuts: PowerCuts
  readonly #overheard = new WeakSet<object>()
  readonly #lives = new WeakMap<object, number>()
  readonly #topicIds = new Map<string, string>()
  #replicas = 0

  constructor(world: World, facts: { brokers: readonly SimulatedBroker[]; laws: ReplicaLaws; cuts?: PowerCuts }) {
    this.#world = world
    this.#brokers = facts.brokers
    this.#laws = facts.laws
    this.#cuts = facts.cuts ?? new PowerCuts()
  }
  start(): void {
    this.#world.schedule(everyMs, () => {
      this.#world.check(() => this.#look())
      this.start()
    })
  }
  #look(): void {
    const seen: SeenReplica[] = []
    for (const each of this.#brokers) {
      if (!each.broker || !each.machine.isRunning) continue
      const { replicas, controller } = each.broker.services
      if (!this.#overheard.has(replicas)) this.#overhear(each)
      if (controller.isActive) this.#laws.controls(each.id, controller.epoch)
      for (const partition of replicas.all()) {
        if (partition.failure) continue
        const { leader, log, highWatermark } = partition
        seen.push({
          partition: this.#nameOf(partition),
          broker: each.id,
          life: this.#lifeOf(partition),
          logEndOffset: log.logEndOffset,
          highWatermark,
          leadership: leader && {
            epoch: leader.leaderEpoch,
            isr: leader.isr.filter((id) => id === each.id || leader.replicas.includes(id)),
          },
        })
      }
    }
    for (const { partition, broker, leadership, highWatermark } of seen) {
      if (!leadership || this.#cuts.isTorn(partition, broker)) continue
      for (const other of seen)
        if (other.partition === partition && other.logEndOffset >= highWatermark) this.#cuts.isWhole(partition, other.broker)
    }
    this.#laws.seen(seen, (partition, broker) => this.#cuts.isTorn(partition, broker))
  }
  /** A topic that is created again has a new id and is another topic. A broker that is cut off may still lead the old one. */
  #nameOf({ topic, index, topicId = '' }: { topic: string; index: number; topicId: string | undefined }): string {
    const first = this.#topicIds.get(topic) ?? topicId
    this.#topicIds.set(topic, first)
    return topicId === first ? `${topic}-${index}` : `${topic}-${index} of ${topicId}`
  }
  /** The number of a replica object. A replica that is recreated or loaded by a new process gets a new number. */
  #lifeOf(replica: object): number {
    const life = this.#lives.get(replica) ?? ++this.#replicas
    this.#lives.set(replica, life)
    return life
  }
  /** An append was acknowledged. The replicas are observed at once, because its records must be there now. */
  acknowledged(partition: string, offset: number, minInsyncReplicas: number): void {
    this.#world.check(() => {
      this.#look()
      this.#laws.acknowledged(partition, offset, minInsyncReplicas)
    })
  }
  #overhear({ id, starts, broker }: SimulatedBroker): void {
    const { replicas } = broker!.services
    this.#overheard.add(replicas)
    const shipped = replicas.refusalOf.bind(replicas)
    replicas.refusalOf = (request) => {
      const errorCode = shipped(request)
      if (errorCode === 0) this.#world.check(() => this.#laws.obeyed(id, starts, request.controllerEpoch))
      return errorCode
    }
  }
  /** Called after all faults: every partition must have a leader, all replicas in sync, and equal records. */
  async agree(topics: readonly { topic: string; partitionCount: number }[]): Promise<void> {
    for (const { topic, partitionCount } of topics)
      for (let index = 0; index < partitionCount; index++) {
        const found = this.#brokers.map(({ id, broker }) => ({ id, partition: broker?.services.replicas.find(topic, index) }))
        const leader = found.find(({ partition }) => partition?.leading)?.partition
        if (!leader) throw new Violation('a broker serves again after the last fault', `${topic}-${index} has no leader`)
        this.#laws.inSync(`${topic}-${index}`, leader.leader!.isr, this.#brokers.length)
        const upTo = Math.min(...found.map(({ partition }) => partition?.log.highWatermark ?? Infinity))
        const logs = new Map<number, Buffer>()
        for (const { id, partition } of found) if (partition) logs.set(id, await bytesOf(partition.log, upTo))
        this.#laws.agree(`${topic}-${index}`, logs)
      }
  }
}

async function bytesOf(log: PartitionLog, upTo: number): Promise<Buffer> {
  const pieces: Buffer[] = []
  for (let offset = log.logStartOffset; offset < upTo;) {
    const outcome = await log.read({ offset, maxBytes: 1_000_000, minOneBatch: true, upTo })
    if (!('slices' in outcome))
      throw new Violation('records below the high watermark can be read', `${log.directory} at offset ${offset}: ${outcome.message}`)
    let nextOffset = offset
    for (const batch of batchesIn(Buffer.concat(outcome.slices))) {
      if (batch.nextOffset <= offset || batch.nextOffset > upTo) continue
      pieces.push(Buffer.from(batch.whole))
      nextOffset = batch.nextOffset
    }
    if (nextOffset === offset) break
    offset = nextOffset
  }
  return Buffer.concat(pieces)
}
