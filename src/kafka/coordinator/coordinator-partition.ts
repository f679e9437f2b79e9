/** One partition of a coordinator's topic that this broker leads: holds its machines, and replays its records by a table of their kinds. */
import { Reader } from '../../wire/reader.ts'
import type { Batch } from '../records/batch.ts'
import { recordsOf } from '../records/decode.ts'
import type { Machine, Time } from './machine.ts'
import { UnknownRecordError } from './record-versions.ts'

/** Applies a record to its machine; a null value is a tombstone. Throws when the record cannot be read. */
type RecordKind = (key: Buffer, value: Buffer | null, batch: Batch, time: Time) => void
/** By the version of the key, which names the kind in all topics of coordinators. `other` takes the unknown versions. */
export type RecordKinds = Readonly<Partial<Record<number | 'other', RecordKind>>>

export interface LoadNotes {
  /** Called for each record that cannot be read and is skipped. */
  unreadable(offset: number, error: unknown): void
}

export abstract class CoordinatorPartition<M extends Machine> {
  readonly index: number
  /** The epoch in which this broker became leader. It stays the same when the leadership continues in a later epoch. */
  readonly leaderEpoch: number
  readonly machines = new Map<string, M>()
  loading = true
  protected abstract readonly kinds: RecordKinds

  constructor(index: number, leaderEpoch: number) {
    this.index = index
    this.leaderEpoch = leaderEpoch
  }

  /** Applies one batch of the log. */
  replay(batch: Batch, time: Time, notes: LoadNotes): void {
    if (!batch.isControl) for (const record of recordsOf(batch)) this.replayRecord(record, batch, time, notes)
  }
  protected replayRecord(
    { key, value, offset }: { key: Buffer | null; value: Buffer | null; offset: number },
    batch: Batch,
    time: Time,
    notes: LoadNotes,
  ): void {
    if (key === null) return
    try {
      const version = new Reader(key).int16()
      const kind = this.kinds[version] ?? this.kinds.other
      if (!kind) throw new UnknownRecordError(`a key of version ${version}; known are ${Object.keys(this.kinds).join(', ')}`)
      kind(key, value, batch, time)
    } catch (error) {
      notes.unreadable(offset, error)
    }
  }
  /** To be called when the log is replayed. Forgets the machines that the log has left without state. */
  loaded(): void {
    this.loading = false
    for (const machine of this.machines.values()) if (machine.isVoid) this.machines.delete(machine.id)
  }
}
