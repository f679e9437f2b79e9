/**
 * Follows the sequential znodes below one path, with which brokers notify each other of changes. Each new notification is passed on, in
 * order. This also happens at the start. Brokers delete notifications that are older than 15 minutes. Handlers must be idempotent, because
 * notifications may arrive twice.
 *
 * New notifications are recognized by the zxid of their creation. Apache's brokers compare the numbers in the names instead. They miss
 * changes after the path was deleted, which resets the numbers, or after a notification with a high number was created by hand.
 */
import type { Host, Logger } from '../../../host/host.ts'
import { inBatches } from '../in-batches.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { sequenceOf } from './znode-paths.ts'
import { ignore } from './zookeeper-sessions.ts'

interface NotificationsOptions {
  readonly path: string
  /** Rejects if the change cannot be applied now. It is repeated with the next notification. */
  readonly apply: (name: string, data: Uint8Array | null) => Promise<void>
}
interface Notification {
  readonly name: string
  readonly data: Buffer | null
  readonly zxid: bigint
  /** Milliseconds since 1970. */
  readonly ctime: number
}

/** The age at which notifications are deleted, on ZooKeeper's clock. */
const expiryMs = 15 * 60 * 1000
const stopWaitMs = 2_000
/** The longest time that `applied` waits. The change is stored then, and applies here as soon as the watch fires. */
const appliedWaitMs = 5_000

export class Notifications {
  readonly #host: Host
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #options: NotificationsOptions
  /** The zxid of the last handled notification, and the highest number in the name of one. */
  #last = -1n
  #highest = -1
  /** The notifications read so far, by name, and the zxid of their parent. Each is read only once. */
  #known = { parent: -1n, notifications: new Map<string, Notification>() }
  #again = false
  #running: Promise<void> | undefined
  #stopped = true
  /** Callers of `applied`, by the zxid of their notification. */
  readonly #waiting = new Map<bigint, () => void>()

  constructor(host: Host, zookeeper: KafkaZooKeeper, options: NotificationsOptions) {
    this.#host = host
    this.#log = host.logger.named('kafka.metadata')
    this.#zookeeper = zookeeper
    this.#options = options
  }
  /** Handles all existing notifications, and later each new one. */
  async start(): Promise<void> {
    this.#stopped = false
    this.#zookeeper.sessions.follow({ renewed: () => this.#look() })
    await this.#look()
  }
  /** Resolves when this broker has applied the notification that was created with this zxid, or after 5 seconds. */
  async applied(zxid: bigint): Promise<void> {
    if (zxid <= this.#last || this.#stopped) return
    await new Promise<void>((done) => {
      const timer = this.#host.timers.set(appliedWaitMs, () => {
        this.#waiting.delete(zxid)
        done()
      })
      this.#waiting.set(zxid, () => {
        timer.cancel()
        this.#waiting.delete(zxid)
        done()
      })
    })
  }
  #reached({ name, zxid }: { name: string; zxid: bigint }): void {
    this.#last = zxid
    const number = sequenceOf(name)
    if (number <= this.#highest)
      this.#log.warn(
        `the numbers in ${this.#options.path} have gone back, because the znode was deleted or a notification was created by hand. ` +
          'Apache brokers in this cluster ignore its changes until the numbers are higher than before. Restart them',
        { number, highest: this.#highest },
      )
    if (!Number.isNaN(number)) this.#highest = number
    for (const [awaited, done] of this.#waiting) if (awaited <= zxid) done()
  }
  /** Waits for the running pass, but only for a limited time, because ZooKeeper may be unreachable. */
  async stop(): Promise<void> {
    this.#stopped = true
    for (const done of this.#waiting.values()) done()
    await new Promise<void>((done) => {
      const timer = this.#host.timers.set(stopWaitMs, done)
      void Promise.resolve(this.#running).then(() => {
        timer.cancel()
        done()
      })
    })
  }

  /** Runs one pass at a time. Changes during a pass lead to another one. */
  #look(): Promise<void> {
    this.#again = true
    return (this.#running ??= this.#passes())
  }
  async #passes(): Promise<void> {
    await Promise.resolve()
    while (this.#again && !this.#stopped) {
      this.#again = false
      try {
        await this.#pass()
      } catch (error) {
        // The watch is set, so the next notification repeats this pass.
        if (!this.#stopped)
          this.#log.error('notified changes could not be applied; trying again with the next one', { path: this.#options.path, error })
      }
    }
    // Set synchronously after the last check, so that a later change starts a new run.
    this.#running = undefined
  }
  async #pass(): Promise<void> {
    const zookeeper = this.#zookeeper
    const { path } = this.#options
    const { names, parent } = await zookeeper.childrenOf(path, () => void this.#look())
    const known = this.#known.parent === parent ? this.#known.notifications : new Map<string, Notification>()
    const found = await inBatches(names, async (name) => known.get(name) ?? this.#read(name))
    const notifications = found.filter((notification) => notification !== undefined)
    this.#known = { parent, notifications: new Map(notifications.map((notification) => [notification.name, notification])) }
    for (const notification of notifications.toSorted((one, other) => Number(one.zxid - other.zxid))) {
      if (this.#stopped) return
      if (notification.zxid <= this.#last) continue
      await this.#options.apply(notification.name, notification.data)
      this.#reached(notification)
    }
    const now = this.#host.clock.now()
    for (const { name, ctime } of notifications)
      if (now - ctime > expiryMs) await zookeeper.run((zk) => zk.delete(`${path}/${name}`)).catch(ignore('noNode'))
  }
  async #read(name: string): Promise<Notification | undefined> {
    const node = await this.#zookeeper.dataOf(`${this.#options.path}/${name}`)
    return node && { name, data: node.data, zxid: node.stat.czxid, ctime: node.stat.ctime }
  }
}
