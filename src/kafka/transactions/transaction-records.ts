/**
 * The records of `__transaction_state`. Key and value begin with a version.
 *
 *     key   := 0:int16 transactionalId:string
 *     value := 0:int16 producerId:int64 producerEpoch:int16 transactionTimeoutMs:int32 status:int8
 *              partitions:array?(topic:string partitionIds:array(int32)) lastUpdate:int64 start:int64
 *            | 1:int16 the same in the flexible encoding (read, never written); null removes the id
 *
 * Only a value of the state Empty has null as partitions.
 */
import { array, bigint64, int16, int32, int64, int8, string } from '../../wire/schema.ts'
import { UnknownRecordError, Versions } from '../coordinator/record-versions.ts'
import { encodeBatch } from '../records/encode.ts'
import { stateNames, type Partitions, type TransactionValue } from './transaction-state.ts'

const keyFields = { transactionalId: string }
const valueFields = {
  producerId: int64,
  producerEpoch: int16,
  transactionTimeoutMs: int32,
  status: int8,
  partitions: array({ topic: string, partitionIds: array(int32) }).orNull(),
  lastUpdateTimestamp: bigint64,
  startTimestamp: bigint64,
}

/** Reads and writes keys and values. Its only state are compiled codecs. */
export class TransactionRecords {
  /** Shared by all values without partitions, which are most of the loaded ones. */
  readonly #nothing: Partitions = new Map()
  readonly #key = new Versions('TransactionLogKey', keyFields, 0, Infinity)
  readonly #value = new Versions('TransactionLogValue', valueFields, 1, 1)

  readKey(key: Uint8Array): string {
    return this.#key.read(key).value.transactionalId
  }
  writeKey(transactionalId: string): Buffer {
    return this.#key.write(0, { transactionalId })
  }

  readValue(bytes: Uint8Array): TransactionValue {
    const { value } = this.#value.read(bytes)
    const { producerId, producerEpoch, transactionTimeoutMs, status, partitions, lastUpdateTimestamp, startTimestamp } = value
    const state = stateNames[status]
    if (state === undefined || state === 'Dead' || state === 'PrepareEpochFence')
      throw new UnknownRecordError(`TransactionLogValue has status ${status}, which is never stored`)
    if (state === 'Empty' && partitions !== null && partitions.length > 0)
      throw new UnknownRecordError(`TransactionLogValue has status Empty and ${partitions.length} topics`)
    return {
      producerId,
      producerEpoch,
      timeoutMs: transactionTimeoutMs,
      state,
      partitions:
        partitions === null || partitions.length === 0
          ? this.#nothing
          : new Map(partitions.map(({ topic, partitionIds }) => [topic, new Set(partitionIds)])),
      lastUpdateMs: Number(lastUpdateTimestamp),
      startMs: Number(startTimestamp),
    }
  }
  writeValue({ producerId, producerEpoch, timeoutMs, state, partitions, lastUpdateMs, startMs }: TransactionValue): Buffer {
    return this.#value.write(0, {
      producerId,
      producerEpoch,
      transactionTimeoutMs: timeoutMs,
      status: stateNames.indexOf(state),
      partitions: state === 'Empty' ? null : [...partitions].map(([topic, indexes]) => ({ topic, partitionIds: [...indexes] })),
      lastUpdateTimestamp: BigInt(lastUpdateMs),
      startTimestamp: BigInt(startMs),
    })
  }

  /** A batch with one record. A null value removes the id. */
  encode(transactionalId: string, value: TransactionValue | null, timestamp: number): Buffer {
    return encodeBatch([{ key: this.writeKey(transactionalId), value: value === null ? null : this.writeValue(value) }], { timestamp })
  }
}
