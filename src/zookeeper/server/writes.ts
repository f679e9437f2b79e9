/**
 * The write path of a standalone server. A write is prepared at once and logged in one batch with the others of the same turn of the
 * event loop. It is applied and answered once the log is durable. Meanwhile the next batch is prepared.
 */
import type { Clock, Timers } from '../../host/host.ts'
import { encodeTransaction, type Transaction } from '../protocol/transactions.ts'
import { Writer } from '../../wire/writer.ts'
import type { Preparation, WriteRequest } from '../znodes/prepare.ts'
import type { TransactionStore } from '../znodes/store.ts'
import type { ZnodeTree } from '../znodes/tree.ts'
import type { WhenApplied, WritePath } from './write-path.ts'

/** A batch of this size is written before the turn ends, so that the device works while the rest of the turn is prepared. */
const groupMin = 128

interface Submitted {
  readonly transaction: Transaction
  readonly whenApplied: WhenApplied | undefined
}

export class Writes implements WritePath {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #tree: ZnodeTree
  readonly #preparation: Preparation
  readonly #store: TransactionStore
  readonly #onBatch: (count: number) => void
  readonly #onFailure: (error: unknown) => void
  readonly #writer = new Writer(16_384)
  #gathering: Submitted[] = []
  #scheduled = false
  #flushing = false
  #failed = false
  readonly #idle: (() => void)[] = []

  /**
   * `onBatch` is called after each batch of answers. `onFailure` is called once, if the log cannot be written. No write is applied or
   * answered after that.
   */
  constructor(facts: {
    clock: Clock
    timers: Timers
    tree: ZnodeTree
    preparation: Preparation
    store: TransactionStore
    onBatch: (count: number) => void
    onFailure: (error: unknown) => void
  }) {
    this.#clock = facts.clock
    this.#timers = facts.timers
    this.#tree = facts.tree
    this.#preparation = facts.preparation
    this.#store = facts.store
    this.#onBatch = facts.onBatch
    this.#onFailure = facts.onFailure
  }

  get outstanding(): number {
    return this.#preparation.outstanding
  }
  /** Prepares a write and queues its transaction. A refused write is logged and answered like any other. */
  submit(request: WriteRequest, whenApplied?: WhenApplied): void {
    if (this.#failed) return
    const transaction = this.#preparation.prepare(request, this.#clock.now())
    this.#store.append({ zxid: transaction.header.zxid, bytes: encodeTransaction(transaction, this.#writer) })
    this.#gathering.push({ transaction, whenApplied })
    if (this.#flushing) return
    if (this.#gathering.length >= groupMin) return this.#flush()
    if (this.#scheduled) return
    this.#scheduled = true
    this.#timers.endOfTurn(() => {
      this.#scheduled = false
      this.#flush()
    })
  }
  /** Resolves once every write submitted so far is answered, or the log has failed. */
  drained(): Promise<void> {
    return this.#isIdle ? Promise.resolve() : new Promise((done) => this.#idle.push(done))
  }
  get #isIdle(): boolean {
    return this.#failed || (!this.#flushing && this.#gathering.length === 0)
  }

  /** One batch at a time waits for the log. */
  #flush(): void {
    if (this.#flushing || this.#failed || this.#gathering.length === 0) return
    this.#flushing = true
    const batch = this.#gathering
    this.#gathering = []
    this.#store
      .flushed()
      .then(() => {
        this.#flushing = false
        // The device works on the next batch while this one is applied.
        this.#flush()
        if (!this.#failed) this.#apply(batch)
      })
      .catch((error: unknown) => {
        if (this.#failed) return
        this.#failed = true
        this.#onFailure(error)
      })
      .finally(() => {
        if (this.#isIdle) for (const done of this.#idle.splice(0)) done()
      })
  }
  #apply(batch: readonly Submitted[]): void {
    for (const { transaction, whenApplied } of batch) {
      const applied = this.#tree.apply(transaction)
      whenApplied?.applied(applied, transaction)
    }
    this.#preparation.appliedUpTo(batch[batch.length - 1].transaction.header.zxid)
    this.#store.applied(batch.length)
    this.#onBatch(batch.length)
  }
}
