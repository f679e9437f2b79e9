/**
 * The governing part of the controller, from its election to its resignation: follows brokers, topics and partitions in ZooKeeper, elects
 * leaders and sends the results to the brokers. Its methods run as events of the controller, one at a time.
 */
import type { Host, Logger, Timer } from '../../host/host.ts'
import { uuidZero } from '../../wire/schema.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { interBrokerProtocol } from '../config/protocol-version.ts'
import { inBatches } from '../metadata/in-batches.ts'
import type { LiveBroker } from '../metadata/membership.ts'
import { sameEndpoints } from '../metadata/zookeeper/broker-znode.ts'
import type { ControllerZooKeeper } from '../metadata/zookeeper/controller-zookeeper.ts'
import { randomUuid, type KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import { paths } from '../metadata/zookeeper/znode-paths.ts'
import type { AllocateProducerIds } from '../protocol/allocate-producer-ids.ts'
import type { AlterPartition } from '../protocol/alter-partition.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import type { ControlledShutdown } from '../protocol/controlled-shutdown.ts'
import { errors } from '../protocol/errors.ts'
import { alterPartition } from './alter-partition.ts'
import { BrokerQueues, type BrokerAnswer, type BrokerChannels } from './broker-channels.ts'
import { controlledShutdown } from './controlled-shutdown.ts'
import { ControllerContext, type PartitionContext } from './controller-context.ts'
import { readState, rewriteStates, type ControllerWork, type LeaderChange, type ReceivedState } from './controller-work.ts'
import { electLeaders, type ElectionResult } from './elect-leaders.ts'
import type { EventQueue } from './event-queue.ts'
import { bringOnline, initialPhases, correctEdited, toOnline, toPhase } from './partition-phases.ts'
import { Reassignments, type Reassignment, type ReassignmentResult, type ReassignmentRequest } from './reassignments.ts'
import { rebalanceLeaders } from './rebalance-leaders.ts'
import { initialReplicaPhases, replicasOf, toReplicaPhase, type Replica } from './replica-phases.ts'
import { RequestBatch } from './request-batch.ts'
import { TopicDeletion } from './topic-deletion.ts'

export interface ControllershipOptions {
  readonly brokerId: number
  readonly zookeeper: KafkaZooKeeper
  readonly channels: BrokerChannels
  /** Read when they are needed, because some may change while the broker runs. */
  readonly settings: Pick<BrokerSettings, 'values'>
  /** The listener that brokers use among themselves. */
  readonly interBrokerListener: string
  /** The state of a partition that this broker has received from earlier controllers. */
  readonly receivedState: (topic: string, topicId: string, index: number) => ReceivedState | undefined
  /** Receives the partitions that have another leader, or none any more, with the reason. */
  readonly onLeaders?: (changes: readonly LeaderChange[]) => void
}
interface ControllershipFacts {
  readonly epoch: number
  readonly writes: ControllerZooKeeper
  readonly events: EventQueue
  /** Called when a topic is completely deleted. */
  readonly deleted: (topic: string) => void
}

const firstRebalanceMs = 5_000

export class Controllership {
  readonly epoch: number
  readonly #host: Host
  readonly #log: Logger
  readonly #options: ControllershipOptions
  readonly #writes: ControllerZooKeeper
  readonly #events: EventQueue
  readonly #context = new ControllerContext()
  readonly #queues: BrokerQueues
  readonly #work: ControllerWork
  readonly #deletion: TopicDeletion
  readonly #reassignments: Reassignments
  #rebalanceTimer: Timer | undefined
  #isOver = false

  constructor(host: Host, options: ControllershipOptions, { epoch, writes, events, deleted }: ControllershipFacts) {
    this.epoch = epoch
    this.#host = host
    this.#log = host.logger.named('kafka.controller')
    this.#options = options
    this.#writes = writes
    this.#events = events
    this.#queues = new BrokerQueues(host, options.channels, (answer) => this.#answered(answer))
    const context = this.#context
    const { brokerId, settings, zookeeper, interBrokerListener } = options
    const batch = new RequestBatch(context, interBrokerListener)
    this.#work = {
      log: this.#log,
      context,
      zookeeper,
      writes,
      batch,
      epoch,
      leaderRecovery: interBrokerProtocol(settings.values['inter.broker.protocol.version']).leaderRecovery,
      uncleanElectionByDefault: () => settings.values['unclean.leader.election.enable'],
      receivedState: ({ topic, index }) => {
        const topicId = context.topics.get(topic)?.topicId
        return topicId === undefined ? undefined : options.receivedState(topic, topicId, index)
      },
      leadersChanged: (changes) => options.onLeaders?.(changes),
      flush: () => {
        const requests = batch.take(brokerId, epoch)
        if (!this.#isOver) this.#queues.push(requests)
      },
    }
    this.#deletion = new TopicDeletion(this.#work, settings.values['delete.topic.enable'], deleted)
    this.#reassignments = new Reassignments(this.#work, () => this.#reassignmentsAsked())
  }

  /**
   * Reads the cluster from ZooKeeper, sends the live brokers and the replicas' states to the brokers, and elects missing leaders
   * (`KafkaController.onControllerFailover`).
   */
  async begin(): Promise<void> {
    const { brokerId, settings } = this.#options
    const context = this.#context
    const work = this.#work
    const startedAt = this.#host.clock.monotonic()
    await this.#dropOldNotifications()
    await this.#readBrokers()
    await this.#readTopics()
    const setBack = correctEdited(work, context.partitions())
    const toDelete = await this.#watchDeletions()
    if (this.#isOver) return
    for (const id of context.brokers.keys()) this.#queues.add(id)
    for (const topic of toDelete) if (context.topics.has(topic) && settings.values['delete.topic.enable']) context.topicsToDelete.add(topic)
    work.batch.updateMetadata(context.liveOrShuttingDownIds(), [])
    work.flush()
    const restarted = context.restartedUnseen(brokerId, (partition) => work.receivedState(partition) !== undefined)
    for (const { brokerId, partition } of restarted) context.setReplicaFailed(brokerId, partition, true)
    if (restarted.length > 0)
      this.#log.info('brokers were restarted while there was no controller; their replicas leave the ISRs until they have caught up', {
        brokers: [...new Set(restarted.map(({ brokerId }) => brokerId))],
        replicas: restarted.length,
      })
    const readMs = this.#host.clock.monotonic() - startedAt
    const { online, offline } = initialReplicaPhases(context)
    initialPhases(context)
    for (const partition of setBack) partition.phase = 'offline'
    // Elect leaders first, because partitions do not serve without one. The same write removes dead replicas from the ISR. Brokers receive
    // the result once.
    await toReplicaPhase({ ...work, flush: () => {} }, online, 'online')
    await bringOnline(work)
    const electedMs = this.#host.clock.monotonic() - startedAt
    await toReplicaPhase(work, offline, 'offline')
    for (const { brokerId, partition } of restarted) context.setReplicaFailed(brokerId, partition, false)
    await toReplicaPhase(work, restarted, 'online')
    await this.#reassignments.resume()
    await this.#reassignments.readZnode()
    for (const topic of toDelete)
      if (context.isDeleting(topic) && offline.some(({ partition }) => partition.topic === topic)) context.deletionIneligible.add(topic)
    await this.#deletion.queue(toDelete)
    await this.#preferredElectionAsked()
    this.#log.info('the controller is ready', {
      epoch: this.epoch,
      brokers: context.liveOrShuttingDownIds(),
      topics: context.topics.size,
      readMs: Math.round(readMs),
      electedMs: Math.round(electedMs),
      tookMs: Math.round(this.#host.clock.monotonic() - startedAt),
    })
    if (settings.values['auto.leader.rebalance.enable']) this.#scheduleRebalance(firstRebalanceMs)
  }
  /** Ends the controllership. A running event finds an empty cluster and sends nothing more. */
  end(): void {
    this.#isOver = true
    this.#rebalanceTimer?.cancel()
    this.#work.batch.clear()
    this.#queues.clear()
    this.#context.clear()
  }

  // Answers to requests

  controlledShutdown(request: RequestOf<typeof ControlledShutdown>): Promise<ResponseTo<typeof ControlledShutdown>> {
    return controlledShutdown(this.#work, request)
  }
  async alterPartition(request: RequestOf<typeof AlterPartition>, version: number): Promise<ResponseTo<typeof AlterPartition>> {
    const { answer, accepted, conflicts } = await alterPartition(this.#work, request, version)
    if (conflicts.length > 0) this.#later(() => rewriteStates(this.#work, conflicts))
    // After the response, as in Apache's controller: the leader knows its new ISR before it receives the new assignment.
    if (accepted.some((partition) => this.#context.isReassigning(partition))) this.#later(() => this.#reassignments.completeReady(accepted))
    return answer
  }
  async allocateProducerIds({
    brokerId,
    brokerEpoch,
  }: RequestOf<typeof AllocateProducerIds>): Promise<{ errorCode: number } | { start: number; length: number }> {
    const broker = this.#context.brokers.get(brokerId)
    if (!broker) return { errorCode: errors.brokerIdNotRegistered.code }
    if (broker.epoch !== brokerEpoch) return { errorCode: errors.staleBrokerEpoch.code }
    return this.#options.zookeeper.takeProducerIds(brokerId)
  }
  electLeaders(
    kind: 'preferred' | 'unclean',
    partitions: readonly { topic: string; partition: number }[] | undefined,
  ): Promise<ElectionResult[]> {
    return electLeaders(this.#work, kind, partitions)
  }
  /** Elects leaders where that is possible now, after an unclean election was allowed for a topic or for all. */
  async bringOnline(topic: string | undefined): Promise<void> {
    await bringOnline(this.#work, topic === undefined ? undefined : new Set([topic]))
  }
  alterReassignments(requests: readonly ReassignmentRequest[]): Promise<ReassignmentResult[]> {
    return this.#reassignments.ask(requests)
  }
  reassignments(requested: readonly { topic: string; partition: number }[] | undefined): Reassignment[] {
    return this.#reassignments.list(requested)
  }
  isDeleting(topic: string): boolean {
    return this.#context.isDeleting(topic)
  }
  /** The topics that brokers know: without those that never had a leader or are being deleted. */
  announcedTopics(): string[] {
    return [...this.#context.topics.values()]
      .filter(({ name, partitions }) => !this.isDeleting(name) && [...partitions.values()].some(({ state }) => state))
      .map(({ name }) => name)
  }

  // Reading the cluster

  readonly #damaged = (error: ZnodeError): void => this.#log.error('deleting a notification that cannot be read', { error })
  async #dropOldNotifications(): Promise<void> {
    const [isr, logDirs] = await Promise.all([
      this.#writes.isrChanges(() => this.#isrChanged(), this.#damaged),
      this.#writes.logDirEvents(() => this.#logDirFailed(), this.#damaged),
    ])
    await this.#writes.deleteChildren(paths.isrChanges, isr.names)
    await this.#writes.deleteChildren(paths.logDirEvents, logDirs.names)
  }
  async #readBrokers(): Promise<void> {
    const { zookeeper } = this.#options
    const ids = await zookeeper.brokerIds(() => this.#brokersChanged())
    for (const broker of await inBatches(ids, (id) => zookeeper.broker(id, () => this.#brokerChanged(id))))
      if (broker) this.#context.brokers.set(broker.registration.id, broker)
  }
  async #readTopics(): Promise<void> {
    await this.#addTopics(await this.#options.zookeeper.topicNames(() => this.#topicsChanged()))
  }
  /** Reads topics and the states of their partitions into the context. */
  async #addTopics(names: readonly string[]): Promise<PartitionContext[]> {
    const { zookeeper } = this.#options
    const added: PartitionContext[] = []
    const found = await inBatches(names, async (name) => ({
      name,
      assignment: await this.#readable(name, () => zookeeper.topic(name, () => this.#topicChanged(name))),
    }))
    for (const { name, assignment } of found) {
      if (!assignment) continue
      const withId = assignment.topicId === undefined ? { ...assignment, topicId: randomUuid(this.#host) } : assignment
      if (withId !== assignment) await this.#writes.setTopic(name, withId)
      added.push(...this.#context.addTopic(name, withId).partitions.values())
    }
    const states = await inBatches(added, async ({ topic, index }) => {
      try {
        return await zookeeper.writtenState(topic, index)
      } catch (error) {
        if (!(error instanceof ZnodeError)) throw error
        // Read it again with a watch for its repair, which may have happened in between.
        return this.#readable(topic, () => zookeeper.writtenState(topic, index, () => this.#topicsChanged()), 'unreadable' as const)
      }
    })
    const unreadable = new Set<string>()
    for (const [index, partition] of added.entries()) {
      const found = states[index]
      if (found === 'unreadable') unreadable.add(partition.topic)
      else [partition.state, partition.foundZxid] = [found?.state, found?.zxid]
    }
    for (const topic of unreadable) this.#context.removeTopic(topic)
    return added.filter(({ topic }) => !unreadable.has(topic))
  }
  /** Reads a znode of a topic. A corrupt one is logged, and the other topics are served. */
  async #readable<T, I = undefined>(topic: string, read: () => Promise<T>, instead?: I): Promise<T | I> {
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error(
        'a znode of a topic cannot be read. A known topic continues in its last state, a new one is not served until the znode is ' +
          'repaired or the topic deleted',
        { topic, error },
      )
      return instead as I
    }
  }
  #watchDeletions(): Promise<string[]> {
    return this.#writes.topicsToDelete(() => this.#deletionsAsked())
  }

  // Events

  /** Queues an event of this controllership. */
  #when(key: string, event: () => Promise<void>): void {
    // The epoch belongs to the key: a waiting event of an earlier controllership must not replace this one.
    this.#events.putOnce(`${this.epoch} ${key}`, async () => {
      if (!this.#isOver) await event()
    })
  }
  #later(event: () => Promise<void>): void {
    this.#events.put(async () => {
      if (!this.#isOver) await event()
    })
  }
  #brokersChanged(): void {
    this.#when('brokers', async () => {
      const context = this.#context
      const before = new Map(context.brokers)
      const { zookeeper } = this.#options
      const ids = await zookeeper.brokerIds(() => this.#brokersChanged())
      const live = new Map<number, LiveBroker>()
      for (const broker of await inBatches(ids, (id) => zookeeper.broker(id, before.has(id) ? undefined : () => this.#brokerChanged(id))))
        if (broker) live.set(broker.registration.id, broker)
      const dead = [...before.keys()].filter((id) => !live.has(id))
      const bounced = [...live.values()].filter(({ registration, epoch }) => (before.get(registration.id)?.epoch ?? epoch) < epoch)
      const fresh = [...live.values()].filter(({ registration }) => !before.has(registration.id))
      this.#log.info('brokers changed', {
        live: [...live.keys()],
        started: fresh.map(({ registration }) => registration.id),
        gone: dead,
        bounced: bounced.map(({ registration }) => registration.id),
      })
      const gone = [...dead, ...bounced.map(({ registration }) => registration.id)]
      if (gone.length > 0) await this.#brokersFailed(gone)
      const started = [...fresh, ...bounced]
      if (started.length > 0) await this.#brokersStarted(started)
    })
  }
  async #brokersFailed(ids: readonly number[]): Promise<void> {
    const context = this.#context
    const startedAt = this.#host.clock.monotonic()
    for (const id of ids) {
      context.brokers.delete(id)
      context.shuttingDown.delete(id)
      context.forgetFailedReplicas(id)
      this.#queues.remove(id)
    }
    const replicas = ids.flatMap((brokerId) => context.partitionsOn(brokerId).map((partition) => ({ brokerId, partition })))
    await this.#replicasFailed(replicas)
    // A broker without replicas changes no partition, but its absence has to be sent, too.
    this.#work.batch.updateMetadata(context.liveOrShuttingDownIds(), [])
    this.#work.flush()
    this.#log.info('elected other leaders for the partitions of lost brokers', {
      brokers: ids,
      replicas: replicas.length,
      tookMs: Math.round(this.#host.clock.monotonic() - startedAt),
    })
  }
  async #replicasFailed(replicas: readonly Replica[]): Promise<void> {
    const context = this.#context
    const leaderless = new Set(
      replicas
        .filter(({ brokerId, partition }) => partition.state?.leader === brokerId && !context.isDeleting(partition.topic))
        .map(({ partition }) => partition),
    )
    toPhase(this.#work, leaderless, 'offline')
    await bringOnline(this.#work)
    const isDeleted = ({ partition }: Replica): boolean => context.isDeleting(partition.topic)
    const deleted = replicas.filter(isDeleted)
    await toReplicaPhase(
      this.#work,
      replicas.filter((replica) => !isDeleted(replica)),
      'offline',
    )
    if (deleted.length > 0) {
      await toReplicaPhase(
        this.#work,
        deleted.filter(({ brokerId, partition }) => ['deletionStarted', 'offline'].includes(partition.replicas.get(brokerId) ?? '')),
        'deletionIneligible',
      )
      this.#deletion.makeIneligible(new Set(deleted.map(({ partition }) => partition.topic)))
    }
  }
  async #brokersStarted(brokers: readonly LiveBroker[]): Promise<void> {
    const context = this.#context
    const before = context.liveOrShuttingDownIds()
    const ids = brokers.map(({ registration }) => registration.id)
    for (const broker of brokers) {
      context.brokers.set(broker.registration.id, broker)
      context.shuttingDown.delete(broker.registration.id)
      context.forgetFailedReplicas(broker.registration.id)
      this.#queues.add(broker.registration.id)
    }
    this.#work.batch.updateMetadata(before, [])
    this.#work.flush()
    this.#work.batch.updateMetadata(ids, context.partitions())
    this.#work.flush()
    const replicas = ids.flatMap((brokerId) => context.partitionsOn(brokerId).map((partition) => ({ brokerId, partition })))
    await toReplicaPhase(
      this.#work,
      replicas.filter(({ partition }) => !context.isDeleting(partition.topic)),
      'online',
    )
    await bringOnline(this.#work)
    await this.#reassignments.resume(ids)
    const waiting = new Set(replicas.map(({ partition }) => partition.topic).filter((topic) => context.isDeleting(topic)))
    if (waiting.size > 0) await this.#deletion.makeEligible(waiting)
  }
  #brokerChanged(id: number): void {
    this.#when(`broker ${id}`, async () => {
      const broker = await this.#options.zookeeper.broker(id, () => this.#brokerChanged(id))
      const known = this.#context.brokers.get(id)
      // A registration that could not be read may have been repaired.
      if (broker && !known) return this.#brokersChanged()
      if (!broker || !known) return
      // A new epoch means a restart, which the list of brokers reports.
      if (broker.epoch !== known.epoch || sameEndpoints(broker.registration, known.registration)) return
      this.#context.brokers.set(id, broker)
      this.#work.batch.updateMetadata(this.#context.liveOrShuttingDownIds(), [])
      this.#work.flush()
    })
  }

  #topicsChanged(): void {
    this.#when('topics', async () => {
      const names = new Set(await this.#options.zookeeper.topicNames(() => this.#topicsChanged()))
      const vanished = [...this.#context.topics.keys()].filter((name) => !names.has(name) && !this.#context.isDeleting(name))
      for (const name of vanished) this.#context.removeTopic(name)
      if (vanished.length > 0)
        this.#log.error(
          'another program has deleted topics from ZooKeeper. Brokers continue with them in their current state, but no new leader can ' +
            'be elected. Restore the znodes with the topic_id in partition.metadata in the log directories. To delete topics, use ' +
            'kafka-topics.sh',
          {
            topics: fewOf(vanished),
            path: paths.topics,
          },
        )
      const fresh = [...names].filter((name) => !this.#context.topics.has(name))
      const partitions = await this.#addTopics(fresh)
      if (fresh.length > 0) this.#log.info('topics created', { topics: fewOf(fresh) })
      await this.#partitionsCreated(partitions)
    })
  }
  #topicChanged(topic: string): void {
    this.#when(`topic ${topic}`, async () => {
      const known = this.#context.topics.get(topic)
      const assignment = await this.#readable(topic, () => this.#options.zookeeper.topic(topic, () => this.#topicChanged(topic)))
      // A topic that could not be read before may have been repaired.
      if (assignment && !known) return this.#topicsChanged()
      if (!known || !assignment) return
      if (assignment.topicId !== known.topicId) {
        if (this.#context.withForeignId.delete(topic)) {
          this.#context.removeTopic(topic)
          return this.#topicsChanged()
        }
        this.#log.error(
          'another program has changed the id of a topic. Brokers keep the old one. Restore it, otherwise the next controller uses an ' +
            'id that the brokers refuse',
          { topic, known: known.topicId, found: assignment.topicId },
        )
      }
      const moved = [...known.partitions.values()].filter(
        ({ index, assignment: { replicas } }) =>
          assignment.partitions.has(index) && assignment.partitions.get(index)?.replicas.join() !== replicas.join(),
      )
      if (moved.length > 0 && assignment.topicId === known.topicId && !this.#context.isDeleting(topic)) {
        // The replicas that this controller found did not include the ISR. The znode has been repaired now.
        const isRepaired = moved.some(
          ({ index, state, assignment: { replicas } }) =>
            state?.isr.some((id) => !replicas.includes(id)) &&
            state.isr.every((id) => assignment.partitions.get(index)?.replicas.includes(id)),
        )
        if (isRepaired) {
          this.#context.removeTopic(topic)
          return this.#topicsChanged()
        }
        this.#log.error(
          'another program has changed the replicas of partitions. They stay where they are. Restore the old list, and move partitions ' +
            'with kafka-reassign-partitions.sh',
          { topic, path: paths.topic(topic), partitions: moved.map(({ index }) => index) },
        )
      }
      const added = [...assignment.partitions].filter(([index]) => !known.partitions.has(index))
      if (added.length === 0) return
      if (this.#context.isDeleting(topic)) {
        this.#log.warn('undoing the addition of partitions to a topic that is being deleted', { topic })
        await this.#writes.setTopic(topic, {
          topicId: known.topicId,
          partitions: new Map([...known.partitions].map(([index, partition]) => [index, partition.assignment])),
        })
        return
      }
      const partitions = added.map(([index, replicas]) => this.#context.addPartition(known, index, replicas))
      this.#log.info('partitions created', { topic, partitions: partitions.map(({ index }) => index) })
      await this.#partitionsCreated(partitions)
    })
  }
  async #partitionsCreated(partitions: readonly PartitionContext[]): Promise<void> {
    if (partitions.length === 0) return
    const withState = partitions.filter(({ state }) => state)
    const fresh = partitions.filter(({ state }) => !state)
    toPhase(this.#work, partitions, 'new')
    await toReplicaPhase(this.#work, replicasOf(fresh), 'new')
    await toOnline(this.#work, fresh)
    await toReplicaPhase(this.#work, replicasOf(fresh), 'online')
    // Znodes that already have a state were restored from a backup or repaired. Their leaders get a new epoch, even live ones: their
    // AlterPartition requests were refused while the topic was unknown, and they do not repeat them in the old epoch.
    for (const partition of withState) {
      for (const id of partition.assignment.replicas)
        partition.replicas.set(id, this.#context.isReplicaOnline(id, partition) ? 'online' : 'offline')
      partition.phase = 'offline'
    }
    correctEdited(this.#work, withState)
    await toOnline(this.#work, withState, 'known')
  }
  #deletionsAsked(): void {
    this.#when('deletions', async () => {
      await this.#deletion.queue(await this.#watchDeletions())
      await this.#reassignments.forgetDeleting()
    })
  }

  #reassignmentsAsked(): void {
    this.#when('reassignments', () => this.#reassignments.readZnode())
  }

  #isrChanged(): void {
    this.#when('isr changes', async () => {
      const { names, partitions } = await this.#writes.isrChanges(() => this.#isrChanged(), this.#damaged)
      const known = partitions
        .map(({ topic, partition }) => this.#context.partition(topic, partition))
        .filter((partition) => partition !== undefined)
      const states = await inBatches(known, ({ topic, index }) => readState(this.#work, topic, index))
      for (const [index, partition] of known.entries()) partition.state = states[index] ?? partition.state
      this.#work.batch.updateMetadata(this.#context.liveOrShuttingDownIds(), known)
      this.#work.flush()
      await this.#writes.deleteChildren(paths.isrChanges, names)
      await this.#reassignments.completeReady(known)
    })
  }
  #logDirFailed(): void {
    this.#when('log dirs', async () => {
      const { names, brokerIds } = await this.#writes.logDirEvents(() => this.#logDirFailed(), this.#damaged)
      // The brokers' responses to LeaderAndIsr contain the replicas that have failed.
      for (const brokerId of new Set(brokerIds))
        await toReplicaPhase(
          this.#work,
          this.#context.partitionsOn(brokerId).map((partition) => ({ brokerId, partition })),
          'online',
        )
      await this.#writes.deleteChildren(paths.logDirEvents, names)
    })
  }
  async #preferredElectionAsked(): Promise<void> {
    const again = (): void => this.#when('preferred election', () => this.#preferredElectionAsked())
    const partitions = await this.#writes.preferredElection(again, this.#damaged)
    if (!partitions || this.#isOver) return
    await electLeaders(this.#work, 'preferred', partitions)
    await this.#writes.deletePreferredElection()
    await this.#writes.preferredElection(again, this.#damaged)
  }

  #answered(answer: BrokerAnswer): void {
    this.#later(async () => {
      if (answer.kind === 'leaderAndIsr') await this.#leaderAndIsrAnswered(answer)
      else await this.#stopReplicaAnswered(answer)
    })
  }
  async #leaderAndIsrAnswered({ brokerId, response, request }: BrokerAnswer & { kind: 'leaderAndIsr' }): Promise<void> {
    if (response.errorCode !== 0) {
      this.#log.warn('a broker refused LeaderAndIsr', { broker: brokerId, errorCode: response.errorCode })
      return
    }
    const nameOf = new Map((request.topicStates ?? []).map(({ topicName, topicId }) => [topicId ?? uuidZero, topicName]))
    const failed: Replica[] = []
    const back: Replica[] = []
    for (const { topicId, partitionErrors } of response.topics ?? [])
      for (const { partitionIndex, errorCode } of partitionErrors) {
        const partition = this.#context.partition(nameOf.get(topicId) ?? '', partitionIndex)
        if (!partition) continue
        if (errorCode === errors.inconsistentTopicId.code && !this.#context.withForeignId.has(partition.topic)) {
          this.#context.withForeignId.add(partition.topic)
          this.#log.error(
            "a broker has logs of a topic with another topic id. If the id in the topic's znode was changed, restore the one in " +
              'partition.metadata in the log directories',
            { topic: partition.topic, broker: brokerId, path: paths.topic(partition.topic), topicId },
          )
        }
        if (errorCode === errors.kafkaStorageError.code) {
          if (this.#context.setReplicaFailed(brokerId, partition, true)) failed.push({ brokerId, partition })
        } else if (errorCode === 0 && this.#context.setReplicaFailed(brokerId, partition, false)) back.push({ brokerId, partition })
      }
    if (failed.length > 0) {
      this.#log.warn('replicas are offline', {
        broker: brokerId,
        partitions: failed.map(({ partition }) => `${partition.topic}-${partition.index}`),
      })
      await this.#replicasFailed(failed)
    }
    if (back.length > 0) {
      await toReplicaPhase(
        this.#work,
        back.filter(({ partition }) => !this.#context.isDeleting(partition.topic)),
        'online',
      )
      await bringOnline(this.#work)
    }
  }
  async #stopReplicaAnswered({ brokerId, response, request }: BrokerAnswer & { kind: 'stopReplica' }): Promise<void> {
    const errorOf = new Map(
      response.partitionErrors.map(({ topicName, partitionIndex, errorCode }) => [`${topicName}-${partitionIndex}`, errorCode]),
    )
    const succeeded: Replica[] = []
    const failed: Replica[] = []
    for (const { topicName, partitionStates } of request.topicStates ?? [])
      for (const { partitionIndex, deletePartition } of partitionStates) {
        const partition = this.#context.partition(topicName, partitionIndex)
        if (!deletePartition || !partition) continue
        const errorCode = response.errorCode || (errorOf.get(`${topicName}-${partitionIndex}`) ?? 0)
        ;(errorCode === 0 ? succeeded : failed).push({ brokerId, partition })
      }
    if (succeeded.length > 0) await this.#deletion.succeeded(succeeded)
    if (failed.length > 0) await this.#deletion.failed(failed)
  }

  // Rebalancing of leaders

  #scheduleRebalance(afterMs: number): void {
    this.#rebalanceTimer = this.#host.timers.set(afterMs, () => {
      this.#when('rebalance', async () => {
        const { values } = this.#options.settings
        try {
          await rebalanceLeaders(this.#work, values['leader.imbalance.per.broker.percentage'])
        } finally {
          if (!this.#isOver) this.#scheduleRebalance(values['leader.imbalance.check.interval.seconds'] * 1_000)
        }
      })
    })
  }
}

/** The names for the log, or their number when there are many. */
const fewOf = (names: readonly string[]): readonly string[] | number => (names.length > 20 ? names.length : names)
