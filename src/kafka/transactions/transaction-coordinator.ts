/** The coordinator of transactions: turns requests into inputs of transactional ids, and appends their records and sends their markers. */
import type { Host } from '../../host/host.ts'
import { Coordinator, type EffectIn } from '../coordinator/coordinator.ts'
import type { CoordinatorStorage } from '../coordinator/coordinator-storage.ts'
import { fitsRecord } from '../coordinator/record-versions.ts'
import type { RequestOf, ResponseTo } from '../protocol/api.ts'
import type { DescribeTransactions } from '../protocol/describe-transactions.ts'
import { errors } from '../protocol/errors.ts'
import type { ListTransactions } from '../protocol/list-transactions.ts'
import type { MarkerChannel } from './marker-channel.ts'
import type { Input, Output, ProducerClaim } from './steps.ts'
import type { Transaction } from './transaction.ts'
import type { TransactionConfig } from './transaction-config.ts'
import { TransactionRecords } from './transaction-records.ts'
import { stateNames, type StateName, type TopicPartition } from './transaction-state.ts'
import { TransactionsPartition } from './transactions-partition.ts'

interface TransactionCoordinatorOptions {
  readonly config: TransactionConfig
  readonly storage: CoordinatorStorage
  readonly markers: MarkerChannel
  /** Allocates new producer ids; undefined when none is available now. */
  readonly producerIds: { take(): Promise<number | undefined> }
  /** The partition of `__transaction_state` for a transactional id. */
  readonly partitionFor: (transactionalId: string) => number
}
interface InitializedProducer {
  readonly errorCode: number
  /** −1 and −1 after an error. */
  readonly producer: ProducerClaim
}
type Description = ResponseTo<typeof DescribeTransactions>['transactionStates'][number]

/** Time before failed markers, and the record after them, are repeated. */
const markerRetryMs = 100
/** How long new partitions wait for the end of the previous transaction. Otherwise the client would repeat the request after 20 ms. */
const patienceMs = 100
const noProducer: ProducerClaim = { id: -1, epoch: -1 }

export class TransactionCoordinator extends Coordinator<TransactionsPartition, Transaction, Input, Output> {
  readonly #options: TransactionCoordinatorOptions
  readonly #records = new TransactionRecords()
  /** Requests that wait until an id is not busy. At most one for each id, because a producer sends one at a time. */
  readonly #patient = new Map<Transaction, () => void>()

  constructor(host: Host, options: TransactionCoordinatorOptions) {
    const { config, storage, partitionFor } = options
    super(host, {
      names: { topic: '__transaction_state', subject: 'transactions', count: 'ids' },
      storage,
      loadBufferSize: config.loadBufferSize,
      partitionFor,
      newPartition: (index, leaderEpoch) => new TransactionsPartition(index, leaderEpoch, this.#records),
      woken: ({ wallMs }) => ({ kind: 'retried', now: wallMs }),
      periodic: [
        { everyMs: config.timeoutCheckIntervalMs, inputOf: ({ wallMs }) => ({ kind: 'ticked', now: wallMs }) },
        {
          everyMs: config.expiryCheckIntervalMs,
          inputOf: ({ wallMs }) => ({ kind: 'expired', unusedMsMax: config.idExpirationMs, now: wallMs }),
        },
      ],
    })
    this.#options = options
  }

  // ---- requests of producers

  /** A null id belongs to a producer that is only idempotent. `expected`: the producer's current id and epoch (KIP-360). */
  async initProducerId(transactionalId: string | null, timeoutMs: number, expected?: ProducerClaim): Promise<InitializedProducer> {
    const refused = (errorCode: number): InitializedProducer => ({ errorCode, producer: noProducer })
    if (transactionalId === null) {
      const id = await this.#options.producerIds.take()
      return id === undefined ? refused(errors.coordinatorLoadInProgress.code) : { errorCode: 0, producer: { id, epoch: 0 } }
    }
    let found = this.#find(transactionalId)
    if (typeof found === 'number') return refused(found)
    if (timeoutMs <= 0 || timeoutMs > this.#options.config.timeoutMsMax) return refused(errors.invalidTransactionTimeout.code)
    let freshId: number | undefined
    if (found.machines.get(transactionalId)?.needsProducerId ?? true) {
      freshId = await this.#options.producerIds.take()
      if (freshId === undefined) return refused(errors.coordinatorLoadInProgress.code)
      // The partition may have been unloaded while the producer id was allocated.
      found = this.#find(transactionalId)
      if (typeof found === 'number') return refused(found)
    }
    const answer = await this.ask(found, found.transactionOf(transactionalId), (ticket) => ({
      kind: 'initProducerId',
      ticket,
      timeoutMs,
      now: this.host.clock.now(),
      ...(expected && { expected }),
      ...(freshId !== undefined && { freshId }),
    }))
    return { errorCode: answer.errorCode, producer: answer.producer ?? noProducer }
  }

  /** Adds partitions to the producer's transaction, which begins with the first. */
  async addPartitions(transactionalId: string, producer: ProducerClaim, partitions: readonly TopicPartition[]): Promise<number> {
    const until = this.host.clock.monotonic() + patienceMs
    for (;;) {
      const errorCode = await this.#askKnown(transactionalId, (ticket) => ({
        kind: 'addPartitions',
        ticket,
        producer,
        partitions,
        now: this.host.clock.now(),
      }))
      const left = until - this.host.clock.monotonic()
      if (errorCode !== errors.concurrentTransactions.code || left <= 0 || !(await this.#settled(transactionalId, left))) return errorCode
    }
  }
  /** Resolves when the decision is stored. The markers are written afterwards. */
  async end(transactionalId: string, producer: ProducerClaim, { committed }: { committed: boolean }): Promise<number> {
    return this.#askKnown(transactionalId, (ticket) => ({ kind: 'end', ticket, producer, committed, now: this.host.clock.now() }))
  }
  /** The error code if the producer may not write to the partition in its transaction (KIP-890), or 0. */
  verify(transactionalId: string, producer: ProducerClaim, partition: TopicPartition): number {
    const found = this.#find(transactionalId)
    if (typeof found === 'number') return found
    return found.machines.get(transactionalId)?.verify(producer, partition) ?? errors.invalidProducerIdMapping.code
  }

  // ---- descriptions for administrators

  describe(transactionalId: string): Description {
    const nothing = {
      transactionalId,
      transactionState: '',
      transactionTimeoutMs: 0,
      transactionStartTimeMs: 0n,
      producerId: 0,
      producerEpoch: 0,
      topics: [],
    }
    const found = this.#find(transactionalId)
    if (typeof found === 'number') return { ...nothing, errorCode: found }
    const value = found.machines.get(transactionalId)?.value
    if (!value) return { ...nothing, errorCode: errors.transactionalIdNotFound.code }
    return {
      errorCode: 0,
      transactionalId,
      transactionState: value.state,
      transactionTimeoutMs: value.timeoutMs,
      transactionStartTimeMs: BigInt(value.startMs),
      producerId: value.producerId,
      producerEpoch: value.producerEpoch,
      topics: [...value.partitions].map(([topic, indexes]) => ({ topic, partitions: [...indexes] })),
    }
  }
  list({ stateFilters, producerIdFilters, durationFilter }: RequestOf<typeof ListTransactions>): ResponseTo<typeof ListTransactions> {
    const nothing = { unknownStateFilters: [], transactionStates: [] }
    if (!this.isStarted) return { ...nothing, errorCode: errors.coordinatorNotAvailable.code }
    if ([...this.partitions.values()].some(({ loading }) => loading))
      return { ...nothing, errorCode: errors.coordinatorLoadInProgress.code }
    const isState = (name: string): name is StateName => (stateNames as readonly string[]).includes(name)
    const states = new Set(stateFilters.filter(isState))
    const producerIds = new Set(producerIdFilters)
    const now = this.host.clock.now()
    const transactionStates = []
    for (const { machines } of this.partitions.values())
      for (const { id, value } of machines.values()) {
        if (!value || (stateFilters.length > 0 && !states.has(value.state)) || (producerIds.size > 0 && !producerIds.has(value.producerId)))
          continue
        if (durationFilter >= 0n && BigInt(now - value.startMs) <= durationFilter) continue
        transactionStates.push({ transactionalId: id, producerId: value.producerId, transactionState: value.state })
      }
    return { errorCode: 0, unknownStateFilters: stateFilters.filter((name) => !isState(name)), transactionStates }
  }

  // ---- performing

  /** The loaded partition of the id, or an error code. */
  #find(transactionalId: string): TransactionsPartition | number {
    if (transactionalId === '' || !fitsRecord(transactionalId)) return errors.invalidRequest.code
    return this.find(transactionalId)
  }
  async #askKnown(transactionalId: string, inputOf: (ticket: number) => Input): Promise<number> {
    const found = this.#find(transactionalId)
    if (typeof found === 'number') return found
    const transaction = found.machines.get(transactionalId)
    if (!transaction) return errors.invalidProducerIdMapping.code
    return (await this.ask(found, transaction, inputOf)).errorCode
  }
  /** Resolves when the id is no longer busy, or after `ms`. False at once when another request is already waiting for that. */
  #settled(transactionalId: string, ms: number): Promise<boolean> {
    const found = this.#find(transactionalId)
    const transaction = typeof found === 'number' ? undefined : found.machines.get(transactionalId)
    if (!transaction?.isBusy) return Promise.resolve(true)
    if (this.#patient.has(transaction)) return Promise.resolve(false)
    return new Promise((resolve) => {
      const done = (): void => {
        timer.cancel()
        this.#patient.delete(transaction)
        resolve(true)
      }
      const timer = this.host.timers.set(ms, done)
      this.#patient.set(transaction, done)
    })
  }
  protected override step(partition: TransactionsPartition, transaction: Transaction, input: Input): void {
    super.step(partition, transaction, input)
    if (!transaction.isBusy) this.#patient.get(transaction)?.()
  }
  protected perform(partition: TransactionsPartition, transaction: Transaction, effect: EffectIn<Output>): void {
    const { clock } = this.host
    switch (effect.kind) {
      case 'persist': {
        const batch = this.#records.encode(transaction.id, effect.value, clock.now())
        const timeoutMs = (effect.value ?? transaction.value)?.timeoutMs ?? this.#options.config.timeoutMsMax
        return this.append(partition, transaction, batch, timeoutMs, ({ errorCode }) => ({
          kind: 'persisted',
          errorCode,
          now: clock.now(),
        }))
      }
      case 'writeMarkers': {
        // Markers keep the first epoch of a leadership that continues in later ones, as in Apache's broker.
        const marker = { producer: effect.producer, committed: effect.committed, coordinatorEpoch: partition.leaderEpoch }
        const writing = this.#options.markers.write(marker, effect.partitions)
        return this.stepAfter(partition, transaction, writing, (outcomes) => ({ kind: 'markersWritten', outcomes, now: clock.now() }))
      }
      case 'retrySoon':
        return this.wake(partition, transaction, clock.monotonic() + markerRetryMs)
      case 'noted':
        return this.logger[effect.level](effect.event, effect.facts)
      default:
        effect satisfies never
    }
  }
}
