/** A real Kafka broker on a virtual machine. It is started again after each failure. */
import { Broker } from '../kafka/broker/broker.ts'
import { readBrokerConfig } from '../kafka/config/broker-settings.ts'
import { Violation } from './checkers/violation.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'
import { zooKeeperPort } from './zookeeper-server.ts'

export const kafkaPort = 9092
/** The pause before a broker that failed to start is started again. */
const againMs = 1_000

/** Short timeouts, small indexes, and a replica of each internal topic on every broker. */
export const clusterSettings = (world: World, brokerCount: number): Record<string, string> => ({
  'zookeeper.connect': `zookeeper:${zooKeeperPort}/kafka`,
  'zookeeper.session.timeout.ms': String(2_000 + world.random.below(4_000)),
  'zookeeper.connection.timeout.ms': '4000',
  'offsets.topic.replication.factor': String(brokerCount),
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.replication.factor': String(brokerCount),
  'transaction.state.log.min.isr': String(Math.min(2, brokerCount)),
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
  'min.insync.replicas': String(Math.min(2, brokerCount)),
  'replica.lag.time.max.ms': '3000',
  'log.index.size.max.bytes': '400',
  'log.index.interval.bytes': '200',
  'group.initial.rebalance.delay.ms': '0',
  'log.cleaner.dedupe.buffer.size': '2000000',
})

export class SimulatedBroker {
  readonly id: number
  readonly machine: Machine
  starts = 0
  /** Starts that failed because of ZooKeeper: it was down, or an old registration had not expired. */
  refused = 0
  broker: Broker | undefined
  readonly #world: World
  readonly #settings: Readonly<Record<string, string>>

  constructor(world: World, machine: Machine, facts: { id: number; settings: Readonly<Record<string, string>> }) {
    this.#world = world
    this.machine = machine
    this.id = facts.id
    this.#settings = facts.settings
  }

  start(): void {
    if (this.machine.isRunning) return
    const host = this.machine.boot()
    const life = ++this.starts
    this.broker = undefined
    const entries = Object.entries({
      'broker.id': String(this.id),
      'listeners': `PLAINTEXT://${this.machine.name}:${kafkaPort}`,
      'log.dirs': '/kafka',
      ...this.#settings,
    }).map(([key, value]) => ({ key, value }))
    Broker.start(host, readBrokerConfig(entries).settings).then(
      (broker) => {
        if (life === this.starts) this.broker = broker
      },
      (error: Error) => {
        if (life !== this.starts) return
        const isOfZooKeeper =
          error.constructor.name === 'RegistrationRefusedError' ||
          /zookeeper|session/i.test(`${error.name} ${error.constructor.name} ${error.message}`)
        if (!isOfZooKeeper && this.machine.disk.failure({ kind: 'write', path: '/' }) === undefined) {
          return this.#world.fail(
            new Violation('a broker starts with its own files', `start ${life} of ${this.machine.name}: ${error.stack}`),
          )
        }
        this.refused++
        this.#world.schedule(againMs, () => {
          if (life !== this.starts) return
          this.machine.kill()
          this.start()
        })
      },
    )
  }
  async stop(): Promise<void> {
    await this.broker?.stop()
  }
}
