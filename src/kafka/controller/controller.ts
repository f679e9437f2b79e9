/** The controller of a cluster: wins the election in ZooKeeper and answers requests. `Controllership` does the governing. See README.md. */
import type { Host, Logger, Timer } from '../../host/host.ts'
import { interBrokerProtocol } from '../config/protocol-version.ts'
import { ControllerMovedError, ControllerZooKeeper } from '../metadata/zookeeper/controller-zookeeper.ts'
import type { ControllerOwner } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import type { AllocateProducerIds } from '../protocol/allocate-producer-ids.ts'
import type { AlterPartition } from '../protocol/alter-partition.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import type { ControlledShutdown } from '../protocol/controlled-shutdown.ts'
import { errorByCode, errors } from '../protocol/errors.ts'
import { Controllership, type ControllershipOptions } from './controllership.ts'
import type { ElectionResult } from './elect-leaders.ts'
import { EventQueue } from './event-queue.ts'
import type { Reassignment, ReassignmentResult, ReassignmentRequest } from './reassignments.ts'

export interface ControllerOptions extends ControllershipOptions {
  /** The highest controller epoch that this broker has accepted; 0 before the first. */
  readonly epochObeyed: () => number
}

const stopWaitMs = 2_000
/** The delay after a controllership that failed to begin. */
const electionRetryMs = 1_000

export class Controller {
  readonly #host: Host
  readonly #log: Logger
  readonly #options: ControllerOptions
  readonly #writes: ControllerZooKeeper
  readonly #events: EventQueue
  readonly #deletionWaiters = new Set<() => void>()
  /** Set while this broker is the controller. */
  #controllership: Controllership | undefined
  #featureEpoch = -1
  #retry: Timer | undefined
  #stopped = false

  constructor(host: Host, options: ControllerOptions) {
    this.#host = host
    this.#log = host.logger.named('kafka.controller')
    this.#options = options
    this.#writes = new ControllerZooKeeper(options.zookeeper)
    this.#events = new EventQueue((error) => this.#failed(error))
    options.zookeeper.sessions.follow({
      // Immediately and not as an event: the running event may itself wait for the new session.
      expired: () => this.#resign('the session with ZooKeeper has expired'),
      renewed: () => this.#checkController(),
    })
  }

  get isActive(): boolean {
    return this.#controllership !== undefined
  }
  /** −1 while this broker is not the controller. */
  get epoch(): number {
    return this.#controllership?.epoch ?? -1
  }

  /** Version of the znode `/feature` when this broker last read or wrote it; −1 without one. */
  get featureEpoch(): number {
    return this.#featureEpoch
  }

  /** Resolves when the controller is known. If it is this broker, its first requests are on their way to the brokers. */
  async start(): Promise<void> {
    await this.#events.ask(() => this.#controllerChanged())
  }
  /** Waits for the running event, but only for a limited time, because ZooKeeper may be unreachable. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#retry?.cancel()
    this.#resign('the broker stops')
    await new Promise<void>((done) => {
      const timer = this.#host.timers.set(stopWaitMs, done)
      void this.#events.idle().then(() => {
        timer.cancel()
        done()
      })
    })
  }

  // Requests of brokers and administrators

  async controlledShutdown(request: RequestOf<typeof ControlledShutdown>): Promise<ResponseTo<typeof ControlledShutdown>> {
    const notController = { errorCode: errors.staleControllerEpoch.code, remainingPartitions: [] }
    return this.#ask((controllership) => controllership.controlledShutdown(request), notController)
  }
  async alterPartition(request: RequestOf<typeof AlterPartition>, version: number): Promise<ResponseTo<typeof AlterPartition>> {
    const notController = { errorCode: errors.notController.code, topics: [] }
    return this.#ask((controllership) => controllership.alterPartition(request, version), notController)
  }
  /** Starts or cancels reassignments. Undefined when this broker is not the controller. */
  async alterPartitionReassignments(requests: readonly ReassignmentRequest[]): Promise<ReassignmentResult[] | undefined> {
    return this.#ask((controllership) => controllership.alterReassignments(requests), undefined)
  }
  /** The running reassignments of these partitions or of all. Undefined when this broker is not the controller. */
  async partitionReassignments(
    requested: readonly { topic: string; partition: number }[] | undefined,
  ): Promise<Reassignment[] | undefined> {
    return this.#ask(async (controllership) => controllership.reassignments(requested), undefined)
  }
  /** A block of producer ids for a broker. Rejects when this broker is not the controller or the broker's epoch is not the current one. */
  async allocateProducerIds(brokerId: number, brokerEpoch: bigint): Promise<{ start: number; length: number }> {
    const { errorCode, producerIdStart, producerIdLen } = await this.answerAllocateProducerIds({ brokerId, brokerEpoch })
    if (errorCode !== 0) throw new Error(`the controller allocated no producer ids to broker ${brokerId} (${errorByCode(errorCode).name})`)
    return { start: producerIdStart, length: producerIdLen }
  }
  /** Answers AllocateProducerIds (KIP-730). */
  async answerAllocateProducerIds(request: RequestOf<typeof AllocateProducerIds>): Promise<ResponseTo<typeof AllocateProducerIds>> {
    const notController = { errorCode: errors.notController.code }
    const block = await this.#ask((controllership) => controllership.allocateProducerIds(request), notController)
    return 'errorCode' in block
      ? { errorCode: block.errorCode, producerIdStart: 0, producerIdLen: 0 }
      : { errorCode: 0, producerIdStart: block.start, producerIdLen: block.length }
  }
  /** Elects leaders for these partitions or for all. Undefined when this broker is not the controller. */
  async electLeaders(
    kind: 'preferred' | 'unclean',
    partitions: readonly { topic: string; partition: number }[] | undefined,
  ): Promise<ElectionResult[] | undefined> {
    return this.#ask((controllership) => controllership.electLeaders(kind, partitions), undefined)
  }
  /** A topic, or without one the default, now allows unclean elections. */
  uncleanElectionEnabled(topic: string | undefined): void {
    this.#events.put(async () => this.#controllership?.bringOnline(topic))
  }
  /** Whether a topic is being deleted. False when this broker is not the controller. */
  isDeleting(topic: string): boolean {
    return this.#controllership?.isDeleting(topic) ?? false
  }
  /**
   * The topics that brokers know: without those that never had a leader or are being deleted. Empty when this broker is not the controller.
   */
  announcedTopics(): string[] {
    return this.#controllership?.announcedTopics() ?? []
  }
  /** Resolves when the topics are completely removed from ZooKeeper, so that their names are free, or after `timeoutMs`. */
  async whenDeleted(topics: readonly string[], timeoutMs: number): Promise<void> {
    if (!topics.some((topic) => this.isDeleting(topic))) return
    await new Promise<void>((done) => {
      const look = (): void => {
        if (!topics.some((topic) => this.isDeleting(topic))) settle()
      }
      const settle = (): void => {
        timer.cancel()
        this.#deletionWaiters.delete(look)
        done()
      }
      const timer = this.#host.timers.set(timeoutMs, settle)
      this.#deletionWaiters.add(look)
    })
  }
  #deleted(topic: string): void {
    this.#log.info('topic deleted', { topic })
    for (const look of this.#deletionWaiters) look()
  }

  #ask<T>(answer: (controllership: Controllership) => Promise<T>, notController: T): Promise<T> {
    if (!this.#controllership) return Promise.resolve(notController)
    return this.#events.ask(async () => {
      if (!this.#controllership) return notController
      try {
        return await answer(this.#controllership)
      } catch (error) {
        if (!(error instanceof ControllerMovedError)) throw error
        this.#failed(error)
        return notController
      }
    })
  }

  // The election

  #checkController(): void {
    this.#events.putOnce('controller', async () => {
      if (this.#stopped || this.#retry) return
      try {
        await this.#controllerChanged()
      } catch (error) {
        this.#failed(error)
        if (error instanceof ControllerMovedError || this.#stopped) return
        this.#retry = this.#host.timers.set(electionRetryMs, () => {
          this.#retry = undefined
          this.#checkController()
        })
      }
    })
  }
  async #controllerChanged(): Promise<void> {
    if (this.#stopped) return
    const { zookeeper, brokerId } = this.#options
    // Set the watch first: a later change runs this again.
    await zookeeper.watchController(() => this.#checkController())
    const owner = await zookeeper.controllerOwner()
    if (owner && (await this.#isHeld(owner))) return
    if (this.#controllership) this.#resign('/controller was deleted')
    const election = await this.#writes.elect(brokerId, { nowMs: this.#host.clock.now(), obeyed: this.#options.epochObeyed() })
    if ('controllerId' in election) {
      this.#featureEpoch = await this.#writes.featureEpoch()
      this.#log.info('another broker is the controller', { controller: election.controllerId })
      return
    }
    if (this.#stopped) return
    if (election.mended)
      this.#log.error(
        'the last controller epoch could not be read; /controller_epoch was written again with an epoch derived from the partitions',
        { error: election.mended, epoch: election.epoch },
      )
    this.#log.info('elected as controller', { epoch: election.epoch })
    try {
      await this.#govern(election.epoch)
    } catch (error) {
      // Delete /controller, because another broker may succeed.
      if (!(error instanceof ControllerMovedError)) await this.#writes.deleteOwnNode().catch(() => undefined)
      this.#resign('the controllership failed to begin')
      throw error
    }
  }

  /**
   * Whether /controller belongs to a working controller. What counts is the session that owns the znode, because another program may have
   * changed its content.
   */
  async #isHeld(owner: ControllerOwner): Promise<boolean> {
    const { node, isOwn, isPersistent, version } = owner
    const { brokerId } = this.#options
    const isDamaged = node instanceof ZnodeError
    if (isOwn && this.#controllership) {
      if (isDamaged || node.brokerId !== brokerId) {
        this.#log.error('another program has changed /controller; writing it again', {
          found: isDamaged ? node.message : `broker ${node.brokerId}`,
          controller: brokerId,
        })
        await this.#writes.restoreNode(brokerId, { nowMs: this.#host.clock.now(), version })
      }
      return true
    }
    // Its own znode, but this broker does not govern: the controller epoch was changed. Or a persistent znode, which only a KRaft
    // controller may own.
    const isVacant = isOwn || (isPersistent && (isDamaged || node.kraftControllerEpoch <= 0))
    if (isVacant && (await this.#writes.deleteVacantNode(owner))) {
      this.#log.error('/controller belonged to no working controller; it was deleted, and the brokers elect a new one', {
        found: isDamaged ? node.message : `broker ${node.brokerId}`,
      })
      return false
    }
    if (this.#controllership) this.#resign(isDamaged ? 'another session owns /controller' : `broker ${node.brokerId} is the controller`)
    if (isDamaged)
      this.#log.error('/controller cannot be read. Its owner continues as controller. To elect a new one, delete the znode', {
        error: node,
      })
    this.#featureEpoch = await this.#writes.featureEpoch()
    return true
  }

  async #govern(epoch: number): Promise<void> {
    const { featureZnode } = interBrokerProtocol(this.#options.settings.values['inter.broker.protocol.version'])
    const controllership = new Controllership(this.#host, this.#options, {
      epoch,
      writes: this.#writes,
      events: this.#events,
      deleted: (topic) => this.#deleted(topic),
    })
    this.#controllership = controllership
    this.#featureEpoch = await this.#writes.makeFeatureNode(featureZnode)
    await controllership.begin()
  }
  #resign(reason: string): void {
    if (!this.#controllership) return
    this.#log.info('this broker is no longer the controller', { reason })
    this.#writes.resign()
    this.#controllership.end()
    this.#controllership = undefined
  }
  #failed(error: unknown): void {
    if (this.#stopped) return
    if (error instanceof ControllerMovedError) {
      this.#resign('another broker was elected')
      this.#checkController()
      return
    }
    this.#log.error('an event of the controller failed', { error })
  }
}
