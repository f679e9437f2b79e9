/**
 * The driver of the machines whose partition of a coordinator's topic this broker leads: loads and unloads partitions, passes requests to
 * machines, appends their records, wakes them, and resolves the waiting requests.
 */
import type { Host, Logger, Timer } from '../../host/host.ts'
import { errors } from '../protocol/errors.ts'
import { batchesIn } from '../records/decode.ts'
import type { CoordinatorPartition, LoadNotes } from './coordinator-partition.ts'
import type { AppendedBatch, CoordinatorStorage } from './coordinator-storage.ts'
import type { Lifecycle, Machine, Time } from './machine.ts'

interface CoordinatorOptions<P, Input> {
  /** For log lines: the topic, what is coordinated, and the word for the number of machines. */
  readonly names: { readonly topic: string; readonly subject: string; readonly count: string }
  readonly storage: CoordinatorStorage
  readonly loadBufferSize: number
  readonly partitionFor: (id: string) => number
  readonly newPartition: (index: number, leaderEpoch: number) => P
  /** The input of a machine whose timer has fired. */
  readonly woken: (time: Time) => Input
  /** Inputs that every machine receives at intervals. */
  readonly periodic: readonly { readonly everyMs: number; readonly inputOf: (time: Time) => Input }[]
}
export type AnswerIn<Output> = Extract<Output, { ticket: number }>
export type EffectIn<Output> = Exclude<Output, { ticket: number }>

/** Machines or batches that are processed before the event loop continues with other work. */
const sliceCount = 500
/** Time before a failed load of a partition is repeated. */
const loadRetryMs = 1_000
/** The longest timer of Node. */
const timerMsMax = 0x7fff_ffff

export abstract class Coordinator<P extends CoordinatorPartition<M>, M extends Machine<Input, Output>, Input, Output extends object> {
  protected readonly host: Host
  protected readonly logger: Logger
  readonly #options: CoordinatorOptions<P, Input>
  readonly #partitions = new Map<number, P>()
  /** The newest known leader epoch of each partition. An election or resignation with an older epoch is ignored. */
  readonly #epochs = new Map<number, number>()
  readonly #loads = new Set<Promise<void>>()
  readonly #wakeUps = new Map<M, { timer: Timer; at: number }>()
  /** Callbacks of waiting requests, indexed by ticket, and the free indexes. Lists, because they leave no garbage behind. */
  readonly #waiting: (((answer: AnswerIn<Output>) => void) | undefined)[] = []
  readonly #freeTickets: number[] = []
  /** Undefined while the coordinator is not started. */
  #periodic: Timer[] | undefined

  constructor(host: Host, options: CoordinatorOptions<P, Input>) {
    this.host = host
    this.logger = host.logger.named(`kafka.${options.names.subject}`)
    this.#options = options
  }

  /** Begins to serve requests. Before that every request receives COORDINATOR_NOT_AVAILABLE. */
  start(): void {
    this.#periodic ??= this.#options.periodic.map(({ everyMs, inputOf }) =>
      this.host.timers.every(Math.min(everyMs, timerMsMax), () => void this.#stepAll(inputOf)),
    )
  }
  /** Waiting requests receive NOT_COORDINATOR, later ones COORDINATOR_NOT_AVAILABLE. */
  async stop(): Promise<void> {
    for (const timer of this.#periodic ?? []) timer.cancel()
    this.#periodic = undefined
    for (const partition of this.#partitions.values()) this.#unload(partition)
    await Promise.all(this.#loads)
  }
  partitionFor(id: string): number {
    return this.#options.partitionFor(id)
  }
  /** Number of requests that wait for a machine or for an append. */
  get waitingCount(): number {
    return this.#waiting.length - this.#freeTickets.length
  }

  // ---- leadership

  /** To be called when this broker becomes leader of the partition. Resolves when its machines are loaded or the leadership has ended. */
  elected(index: number, leaderEpoch: number): Promise<void> {
    if (leaderEpoch < (this.#epochs.get(index) ?? -1)) return Promise.resolve()
    this.#epochs.set(index, leaderEpoch)
    // The leadership continues with a new epoch, for example after a reassignment. The state in memory is that of the log.
    if (this.#partitions.has(index)) return Promise.resolve()
    const partition = this.#options.newPartition(index, leaderEpoch)
    this.#partitions.set(index, partition)
    const load = this.#load(partition)
    this.#loads.add(load)
    return load.finally(() => this.#loads.delete(load))
  }
  /** To be called when this broker stops leading the partition. Without an epoch (the partition is being deleted) it always applies. */
  resigned(index: number, leaderEpoch?: number): void {
    if (leaderEpoch !== undefined) {
      if (leaderEpoch < (this.#epochs.get(index) ?? -1)) return
      this.#epochs.set(index, leaderEpoch)
    } else this.#epochs.delete(index)
    const partition = this.#partitions.get(index)
    if (partition) this.#unload(partition)
  }

  async #load(partition: P): Promise<void> {
    const { names, storage, loadBufferSize } = this.#options
    const since = this.host.clock.monotonic()
    const name = `${names.topic}-${partition.index}`
    const notes: LoadNotes = {
      unreadable: (at, error) => this.logger.warn('a record cannot be read and is skipped', { partition: name, offset: at, error }),
    }
    let offset: number | undefined
    let replayed = 0
    while (this.#isCurrent(partition)) {
      try {
        const bytes = await storage.read(partition.index, offset, loadBufferSize)
        if (!this.#isCurrent(partition)) return
        const time = this.time()
        if (bytes.length === 0) {
          partition.loaded()
          this.#log(partition, 'loaded', { epoch: partition.leaderEpoch, ms: Math.round(time.now - since) })
          for (const machine of partition.machines.values()) this.step(partition, machine, { kind: 'loaded', time })
          return
        }
        for (const batch of batchesIn(bytes)) {
          partition.replay(batch, time, notes)
          offset = batch.nextOffset
          if (++replayed % sliceCount === 0) {
            await this.#turn()
            if (!this.#isCurrent(partition)) return
          }
        }
      } catch (error) {
        // Clients wait: with a part of the state, consumers would restart from the beginning and old producers would not be fenced.
        this.logger.error(`${names.subject} could not be loaded; trying again in ${loadRetryMs} ms`, { partition: name, offset, error })
        await this.host.timers.sleep(loadRetryMs)
      }
    }
  }
  #unload(partition: P): void {
    this.#partitions.delete(partition.index)
    this.#log(partition, 'unloaded')
    for (const machine of partition.machines.values()) {
      this.step(partition, machine, { kind: 'unloaded', errorCode: errors.notCoordinator.code })
      this.#forget(partition, machine)
    }
  }
  #log({ index, machines: { size } }: P, event: string, facts: object = {}): void {
    const { topic, subject, count } = this.#options.names
    // Most of the fifty partitions are empty, and not worth a line each.
    this.logger[size > 0 ? 'info' : 'debug'](`${subject} ${event}`, { partition: `${topic}-${index}`, [count]: size, ...facts })
  }
  #isCurrent(partition: P): boolean {
    return this.#partitions.get(partition.index) === partition
  }

  // ---- for the kinds of coordinators

  /** Carries out an output that is not an answer. */
  protected abstract perform(partition: P, machine: M, effect: EffectIn<Output>): void

  protected get isStarted(): boolean {
    return this.#periodic !== undefined
  }
  /** The partitions that this broker leads, by index. Some may be loading. */
  protected get partitions(): ReadonlyMap<number, P> {
    return this.#partitions
  }
  /** The loaded partition of the id, or an error code. */
  protected find(id: string): P | number {
    if (!this.isStarted) return errors.coordinatorNotAvailable.code
    const partition = this.#partitions.get(this.partitionFor(id))
    if (!partition) return errors.notCoordinator.code
    return partition.loading ? errors.coordinatorLoadInProgress.code : partition
  }
  /** Passes a request to the machine at once. Resolves with the output that has its ticket. */
  protected ask(partition: P, machine: M, inputOf: (ticket: number) => Input): Promise<AnswerIn<Output>> {
    const ticket = this.#freeTickets.pop() ?? this.#waiting.length
    return new Promise((resolve) => {
      this.#waiting[ticket] = resolve
      this.step(partition, machine, inputOf(ticket))
    })
  }
  protected step(partition: P, machine: M, input: Input | Lifecycle): void {
    for (const output of machine.step(input))
      if ('ticket' in output) this.#answer(output as AnswerIn<Output>)
      else this.perform(partition, machine, output as EffectIn<Output>)
    if (machine.isVoid) this.#forget(partition, machine)
    else this.wake(partition, machine, machine.wakeAt ?? Infinity)
  }
  /** Appends the machine's records, and reports the outcome to it. */
  protected append(partition: P, machine: M, batch: Buffer, timeoutMs: number, inputOf: (appended: AppendedBatch) => Input): void {
    this.stepAfter(partition, machine, this.#options.storage.append(partition.index, batch, timeoutMs), inputOf)
  }
  /** Reports the outcome of work that never rejects, unless the partition was unloaded meanwhile. */
  protected stepAfter<T>(partition: P, machine: M, work: Promise<T>, inputOf: (outcome: T) => Input): void {
    void work.then((outcome) => {
      if (this.#isCurrent(partition)) this.step(partition, machine, inputOf(outcome))
    })
  }
  /** A machine has one timer, for its earliest deadline. Deadlines mostly move to a later time, and waking too early is harmless. */
  protected wake(partition: P, machine: M, at: number): void {
    if (at === Infinity) return
    const armed = this.#wakeUps.get(machine)
    if (armed && armed.at <= at) return
    armed?.timer.cancel()
    const timer = this.host.timers.set(Math.min(Math.max(at - this.host.clock.monotonic(), 0), timerMsMax), () => {
      this.#wakeUps.delete(machine)
      this.step(partition, machine, this.#options.woken(this.time()))
    })
    this.#wakeUps.set(machine, { timer, at })
  }
  protected time(): Time {
    return { now: this.host.clock.monotonic(), wallMs: this.host.clock.now() }
  }

  #answer(answer: AnswerIn<Output>): void {
    const resolve = this.#waiting[answer.ticket]
    if (!resolve) return
    this.#waiting[answer.ticket] = undefined
    this.#freeTickets.push(answer.ticket)
    resolve(answer)
  }
  #forget(partition: P, machine: M): void {
    this.#wakeUps.get(machine)?.timer.cancel()
    this.#wakeUps.delete(machine)
    if (partition.machines.get(machine.id) === machine) partition.machines.delete(machine.id)
  }
  async #stepAll(inputOf: (time: Time) => Input): Promise<void> {
    let seen = 0
    for (const partition of this.#partitions.values()) {
      if (partition.loading) continue
      for (const machine of partition.machines.values()) {
        this.step(partition, machine, inputOf(this.time()))
        // A partition that is unloaded meanwhile has no machines left.
        if (++seen % sliceCount === 0) await this.#turn()
      }
    }
  }
  #turn(): Promise<void> {
    return new Promise((resolve) => this.host.timers.endOfTurn(resolve))
  }
}
