/**
 * The records of `__consumer_offsets`. Key and value begin with a version.
 *
 *     key   := 0|1:int16 group:string topic:string partition:int32      an offset
 *            | 2:int16 group:string                                     a group
 *     value := version:int16 fields of that version; null deletes the offset or group
 *
 * Written are version 1 of the offset key, 3 of the offset value (1 with an expiry of its own) and 3 of the group value. All others are
 * read.
 */
import { Reader } from '../../wire/reader.ts'
import { array, bigint64, bytes, int32, int64, string, type Decoded } from '../../wire/schema.ts'
import { Versions } from '../coordinator/record-versions.ts'
import { int64At } from '../records/batch.ts'

const offsetKeyFields = { group: string, topic: string, partition: int32 }
const groupKeyFields = { group: string }
const offsetValueFields = {
  offset: int64,
  leaderEpoch: int32.since(3).or(-1),
  metadata: string,
  commitTimestamp: bigint64,
  expireTimestamp: bigint64.since(1).until(1).or(-1n),
}
const groupValueFields = {
  protocolType: string,
  generation: int32,
  protocol: string.orNull(),
  leader: string.orNull(),
  currentStateTimestamp: bigint64.since(2).or(-1n),
  members: array({
    memberId: string,
    groupInstanceId: string.orNull(3).since(3).or(null),
    clientId: string,
    clientHost: string,
    rebalanceTimeout: int32.since(1).or(-1),
    sessionTimeout: int32,
    subscription: bytes,
    assignment: bytes,
  }),
}
export type OffsetValue = Decoded<typeof offsetValueFields>
export type GroupValue = Decoded<typeof groupValueFields>

type OffsetsKey =
  | { kind: 'offset'; version: number; group: string; topic: string; partition: number }
  | { kind: 'group'; version: number; group: string }
  /** Groups of newer protocols (key versions 3 and up), which this broker ignores. */
  | { kind: 'foreign'; version: number }

interface PlainOffset {
  readonly offset: number
  readonly leaderEpoch: number
  readonly metadata: string
  readonly commitTimestamp: number
}
/** Sizes of version, offset, leader epoch, length of the metadata, and commit timestamp. */
const plainSizeMin = 2 + 8 + 4 + 2 + 8

/** Reads and writes keys and values. Its only state are compiled codecs. */
export class OffsetsRecords {
  readonly #offsetKey = new Versions('OffsetCommitKey', offsetKeyFields, 1, Infinity)
  readonly #groupKey = new Versions('GroupMetadataKey', groupKeyFields, 2, Infinity)
  readonly #offsetValue = new Versions('OffsetCommitValue', offsetValueFields, 4, 4)
  readonly #groupValue = new Versions('GroupMetadataValue', groupValueFields, 4, 4)

  readKey(key: Uint8Array): OffsetsKey {
    const version = new Reader(key).int16()
    if (version === 2) return { kind: 'group', version, group: this.readGroupKey(key) }
    if (version === 0 || version === 1) return { kind: 'offset', version, ...this.readOffsetKey(key) }
    return { kind: 'foreign', version }
  }
  readOffsetKey(key: Uint8Array): Decoded<typeof offsetKeyFields> {
    return this.#offsetKey.read(key).value
  }
  readGroupKey(key: Uint8Array): string {
    return this.#groupKey.read(key).value.group
  }
  offsetKey(group: string, topic: string, partition: number, version = 1): Buffer {
    return this.#offsetKey.write(version, { group, topic, partition })
  }
  groupKey(group: string): Buffer {
    return this.#groupKey.write(2, { group })
  }
  /**
   * A fast path of `readOffset` for loading a partition, which may have millions of offsets. Reads a value of version 3 within `bytes`;
   * undefined for other versions, and for numbers beyond 2^53.
   */
  readPlainOffset(bytes: Buffer, from: number, size: number): PlainOffset | undefined {
    if (size < plainSizeMin || bytes[from] !== 0 || bytes[from + 1] !== 3) return undefined
    const metadataSize = bytes.readInt16BE(from + 14)
    if (metadataSize < 0 || size < plainSizeMin + metadataSize) return undefined
    const offset = int64At(bytes, from + 2)
    const commitTimestamp = int64At(bytes, from + 16 + metadataSize)
    if (!Number.isSafeInteger(offset) || !Number.isSafeInteger(commitTimestamp)) return undefined
    return {
      offset,
      leaderEpoch: bytes.readInt32BE(from + 10),
      metadata: metadataSize === 0 ? '' : bytes.toString('utf8', from + 16, from + 16 + metadataSize),
      commitTimestamp,
    }
  }
  readOffset(value: Uint8Array): { version: number; value: OffsetValue } {
    return this.#offsetValue.read(value)
  }
  /** The default version is 1 when the offset has an expiry of its own, which later versions cannot hold, else 3. */
  offsetValue(value: OffsetValue, version = value.expireTimestamp >= 0n ? 1 : 3): Buffer {
    return this.#offsetValue.write(version, value)
  }
  readGroup(value: Uint8Array): { version: number; value: GroupValue } {
    return this.#groupValue.read(value)
  }
  groupValue(value: GroupValue, version = 3): Buffer {
    return this.#groupValue.write(version, value)
  }
}
