/** One partition of `__transaction_state` that this broker leads: holds its transactional ids and reads their records. */
import { CoordinatorPartition, type RecordKinds } from '../coordinator/coordinator-partition.ts'
import { Transaction } from './transaction.ts'
import type { TransactionRecords } from './transaction-records.ts'

export class TransactionsPartition extends CoordinatorPartition<Transaction> {
  readonly #records: TransactionRecords
  protected readonly kinds: RecordKinds = {
    0: (key, value) => {
      const id = this.#records.readKey(key)
      if (value === null) this.machines.delete(id)
      else this.transactionOf(id).replay(this.#records.readValue(value))
    },
  }

  constructor(index: number, leaderEpoch: number, records: TransactionRecords) {
    super(index, leaderEpoch)
    this.#records = records
  }

  /** The transactional id, created if it does not exist. */
  transactionOf(id: string): Transaction {
    let transaction = this.machines.get(id)
    if (!transaction) this.machines.set(id, (transaction = new Transaction(id)))
    return transaction
  }
}
