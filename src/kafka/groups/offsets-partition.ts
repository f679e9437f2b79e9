/** One partition of `__consumer_offsets` that this broker leads: holds its groups, and reads and writes their records. */
import { CoordinatorPartition, type LoadNotes, type RecordKinds } from '../coordinator/coordinator-partition.ts'
import type { Time } from '../coordinator/machine.ts'
import { controlType, controlTypeOf } from '../records/control.ts'
import { cursorOn, recordsOf } from '../records/decode.ts'
import { encodeBatch } from '../records/encode.ts'
import type { Batch } from '../records/batch.ts'
import type { CodecName } from '../records/compression.ts'
import type { GroupLimits } from './group-config.ts'
import { GroupMachine } from './group-machine.ts'
import type { OffsetsRecords, OffsetValue } from './offsets-records.ts'
import type { Commit } from './committed-offsets.ts'
import type { GroupRecord, Persist } from './steps.ts'

export class OffsetsPartition extends CoordinatorPartition<GroupMachine> {
  protected readonly kinds: RecordKinds = {
    0: this.#replayOffset.bind(this),
    1: this.#replayOffset.bind(this),
    2: this.#replayGroup.bind(this),
    // Groups of newer protocols.
    other: () => {},
  }
  /** Groups with offsets of an open transaction, by producer id. */
  readonly #groupsOfProducer = new Map<number, Set<string>>()
  readonly #records: OffsetsRecords
  readonly #limits: GroupLimits
  /** While loading: one string for each topic name, and the previous record's key without its partition. */
  readonly #topics = new Map<string, string>()
  #lastKey: { readonly bytes: Buffer; readonly group: string; readonly topic: string } | undefined

  constructor(index: number, leaderEpoch: number, records: OffsetsRecords, limits: GroupLimits) {
    super(index, leaderEpoch)
    this.#records = records
    this.#limits = limits
  }

  /** The group, created if it does not exist. */
  groupOf(id: string, time: Time): GroupMachine {
    let group = this.machines.get(id)
    if (!group) this.machines.set(id, (group = new GroupMachine(id, this.#limits, time)))
    return group
  }
  opened(producerId: number, groupId: string): void {
    let groups = this.#groupsOfProducer.get(producerId)
    if (!groups) this.#groupsOfProducer.set(producerId, (groups = new Set()))
    groups.add(groupId)
  }
  /** Returns the groups with offsets in the producer's transaction, and forgets them here. */
  ended(producerId: number): GroupMachine[] {
    const ids = this.#groupsOfProducer.get(producerId) ?? []
    this.#groupsOfProducer.delete(producerId)
    return [...ids].flatMap((id) => this.machines.get(id) ?? [])
  }

  override replay(batch: Batch, time: Time, notes: LoadNotes): void {
    const { producerId } = batch
    if (batch.isControl) {
      const type = controlTypeOf(recordsOf(batch)[0]?.key ?? null)
      if (type !== controlType.commit && type !== controlType.abort) return
      for (const group of this.ended(producerId))
        group.step({ kind: 'transactionEnded', producerId, committed: type === controlType.commit })
      return
    }
    if (batch.isLegacy) super.replay(batch, time, notes)
    else this.#replayInPlace(batch, time, notes)
  }
  /** A partition may have millions of offsets. Those in the current format are read without a view of each key and value. */
  #replayInPlace(batch: Batch, time: Time, notes: LoadNotes): void {
    const { baseOffset, isTransactional } = batch
    const cursor = cursorOn(batch)
    const { bytes } = cursor
    while (cursor.next()) {
      if (cursor.keySize < 0) continue
      const { keyFrom, keySize, valueFrom, valueSize } = cursor
      const plain = isTransactional || valueSize < 0 ? undefined : this.#records.readPlainOffset(bytes, valueFrom, valueSize)
      const of = plain && this.#plainKey(bytes, keyFrom, keySize)
      if (plain && of)
        this.groupOf(of.group, time).offsets.committed.replay(
          {
            topic: of.topic,
            partition: of.partition,
            offset: plain.offset,
            leaderEpoch: plain.leaderEpoch,
            metadata: plain.metadata,
            commitTimestamp: plain.commitTimestamp,
            expireTimestamp: undefined,
          },
          baseOffset,
        )
      else {
        const key = bytes.subarray(keyFrom, keyFrom + keySize)
        const value = valueSize < 0 ? null : bytes.subarray(valueFrom, valueFrom + valueSize)
        this.replayRecord({ key, value, offset: baseOffset + cursor.offsetDelta }, batch, time, notes)
      }
    }
  }
  /**
   * Reads the key of an offset in its current version; undefined for any other key. Consecutive records mostly have the same group and
   * topic, whose strings are reused.
   */
  #plainKey(bytes: Buffer, from: number, size: number): { group: string; topic: string; partition: number } | undefined {
    if (size < 10 || bytes[from] !== 0 || bytes[from + 1] !== 1) return undefined
    const groupSize = bytes.readInt16BE(from + 2)
    if (groupSize < 0 || groupSize + 10 > size) return undefined
    const topicAt = from + 4 + groupSize
    const topicSize = bytes.readInt16BE(topicAt)
    if (topicSize < 0 || 10 + groupSize + topicSize !== size) return undefined
    const last = this.#lastKey
    if (last && bytes.compare(last.bytes, 0, last.bytes.length, from, topicAt + 2 + topicSize) === 0)
      return { group: last.group, topic: last.topic, partition: bytes.readInt32BE(topicAt + 2 + topicSize) }
    const group = bytes.toString('utf8', from + 4, topicAt)
    const name = bytes.toString('utf8', topicAt + 2, topicAt + 2 + topicSize)
    let topic = this.#topics.get(name)
    if (topic === undefined) this.#topics.set(name, (topic = name))
    this.#lastKey = { bytes: Buffer.from(bytes.subarray(from, topicAt + 2 + topicSize)), group, topic }
    return { group, topic, partition: bytes.readInt32BE(topicAt + 2 + topicSize) }
  }
  #replayOffset(key: Buffer, value: Buffer | null, { baseOffset, isTransactional, producerId }: Batch, time: Time): void {
    const { group, ...of } = this.#records.readOffsetKey(key)
    const record: GroupRecord =
      value === null
        ? { kind: 'offsetRemoved', of }
        : { kind: 'offset', commit: { ...of, ...commitOf(this.#records.readOffset(value).value) } }
    this.groupOf(group, time).replay(record, baseOffset, isTransactional ? producerId : -1)
    if (isTransactional) this.opened(producerId, group)
  }
  #replayGroup(key: Buffer, value: Buffer | null, { baseOffset, isTransactional }: Batch, time: Time): void {
    const id = this.#records.readGroupKey(key)
    const record: GroupRecord = value === null ? { kind: 'groupRemoved' } : { kind: 'group', value: this.#records.readGroup(value).value }
    if (!isTransactional) this.groupOf(id, time).replay(record, baseOffset)
  }
  override loaded(): void {
    super.loaded()
    this.#topics.clear()
    this.#lastKey = undefined
  }

  /** Encodes the batch of a group's `persist`. As in Apache's batches, the base sequence is 0 for offsets and −1 for other records. */
  encode(groupId: string, { purpose, records, producer }: Persist, wallMs: number, compression: CodecName): Buffer {
    const encoded = records.map((record) => this.#encode(groupId, record))
    return encodeBatch(encoded, {
      timestamp: wallMs,
      compression,
      baseSequence: purpose === 'offsets' ? 0 : -1,
      ...(producer && { producerId: producer.id, producerEpoch: producer.epoch, isTransactional: true }),
    })
  }
  #encode(groupId: string, record: GroupRecord): { key: Buffer; value: Buffer | null } {
    switch (record.kind) {
      case 'offset':
        return {
          key: this.#records.offsetKey(groupId, record.commit.topic, record.commit.partition),
          value: this.#records.offsetValue(valueOf(record.commit)),
        }
      case 'offsetRemoved':
        return { key: this.#records.offsetKey(groupId, record.of.topic, record.of.partition), value: null }
      case 'group':
        return { key: this.#records.groupKey(groupId), value: this.#records.groupValue(record.value) }
      case 'groupRemoved':
        return { key: this.#records.groupKey(groupId), value: null }
    }
  }
}

function commitOf(value: OffsetValue): Omit<Commit, 'topic' | 'partition'> {
  return {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestamp: Number(value.commitTimestamp),
    expireTimestamp: value.expireTimestamp < 0n ? undefined : Number(value.expireTimestamp),
  }
}
function valueOf(commit: Commit): OffsetValue {
  return {
    offset: commit.offset,
    leaderEpoch: commit.leaderEpoch,
    metadata: commit.metadata,
    commitTimestamp: BigInt(commit.commitTimestamp),
    expireTimestamp: commit.expireTimestamp === undefined ? -1n : BigInt(commit.expireTimestamp),
  }
}
