/** Validates the records of a client or coordinator and converts them to the stored format (`LogValidator`). Offsets are set later. */
import { crc32c } from '../../wire/crc32c.ts'
import { attribute, Batch, batchHeadSize, field, headProblem, noTimestamp, setInt32 } from '../records/batch.ts'
import { codecId, compress, decompress, type CodecName } from '../records/compression.ts'
import { CompressionError } from '../records/compression-error.ts'
import { CorruptBatchError } from '../records/corrupt-batch-error.ts'
import { batchesIn, recordsOf } from '../records/decode.ts'
import { encodeBatch, sealBatch } from '../records/encode.ts'
import { upConvert } from '../records/convert.ts'
import type { Record } from '../records/record.ts'
import { RecordWalk } from '../records/walk.ts'
import { codes, misshapen, refusal, type AppendFacts, type RecordError, type Refused } from './append.ts'
import type { LogConfig } from './log-config.ts'
import { missingKeys, refusalFor, type TimestampBounds, wrongTimestamps } from './record-errors.ts'

/** A batch that is ready to be stored. Only base offset and leader epoch are missing, which its checksum does not cover. */
export interface Prepared {
  /** A view of the head, in the first piece. */
  batch: Batch
  pieces: Buffer[]
  size: number
}
interface ValidationContext {
  config: LogConfig
  /** `topic-partition`, for messages. */
  name: string
  now: number
}

/** The position of the magic byte in all formats. */
const magicAt = 16
const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)

/** The prepared batches in order, or the refusal. */
export function prepare(given: readonly Uint8Array[], facts: AppendFacts, context: ValidationContext): Prepared[] | Refused {
  try {
    const { produceVersion } = facts
    if (produceVersion !== undefined && produceVersion < 3) {
      const bytes = joined(given)
      // Some clients send the new format in old requests. Apache's broker accepts that, too.
      return bytes[magicAt] === 2 ? prepareAll([bytes], facts, context) : prepareOld(bytes, produceVersion, context)
    }
    const pieces = given.length === 1 ? [asBuffer(given[0])] : given.map(asBuffer)
    // The functions below read the head from the first piece.
    if (pieces.length > 1 && pieces[0].length < batchHeadSize) return prepareAll([Buffer.concat(pieces)], facts, context)
    return prepareAll(pieces, facts, context)
  } catch (cause) {
    if (cause instanceof CorruptBatchError)
      return refusal(codes.corruptMessage, `records for ${context.name} are damaged: ${cause.message}`)
    if (cause instanceof CompressionError) return compressionRefusal(cause, context)
    throw cause
  }
}
const joined = (pieces: readonly Uint8Array[]): Buffer => (pieces.length === 1 ? asBuffer(pieces[0]) : Buffer.concat(pieces))

function compressionRefusal(cause: CompressionError, { name }: ValidationContext): Refused {
  const code =
    cause.kind === 'unsupported'
      ? codes.unsupportedCompressionType
      : cause.kind === 'tooLarge'
        ? codes.messageTooLarge
        : codes.invalidRecord
  return refusal(code, `records for ${name}: ${cause.message}`)
}

function prepareAll(pieces: Buffer[], facts: AppendFacts, context: ValidationContext): Prepared[] | Refused {
  const { name } = context
  const single = facts.produceVersion !== undefined
  let size = 0
  for (const piece of pieces) size += piece.length
  if (size < batchHeadSize)
    return misshapen(
      codes.invalidRecord,
      `the records for ${name} have ${size} bytes, which is less than a batch. A Produce request of version 3 or later has exactly one ` +
        'batch for each partition',
    )
  const wrong = headProblem(pieces[0], 0, size)
  if (wrong !== undefined) return refusal(codes.corruptMessage, `records for ${name}: ${wrong}`)
  const batch = new Batch(pieces[0])
  if (batch.magic !== 2)
    return misshapen(codes.invalidRecord, `the records for ${name} have magic ${batch.magic}; this request version allows only magic 2`)
  const batchSize = batch.size
  if (batchSize > size)
    return refusal(codes.invalidRecord, `a batch for ${name} announces ${batchSize} bytes, but only ${size} were received`)
  if (batchSize === size) {
    const prepared = prepareBatch(batch, pieces, facts, context)
    return isPrepared(prepared) ? [prepared] : prepared
  }
  if (single) {
    if (size - batchSize >= batchHeadSize)
      return misshapen(
        codes.invalidRecord,
        `the records for ${name} have more than one batch; a Produce request of version 3 or later has exactly one for each partition`,
      )
    // Trailing bytes that are too few for a batch are ignored, as in Apache's broker.
    const prepared = prepareBatch(batch, [joined(pieces).subarray(0, batchSize)], facts, context)
    return isPrepared(prepared) ? [prepared] : prepared
  }
  const all: Prepared[] = []
  for (const each of batchesIn(joined(pieces))) {
    const prepared = prepareBatch(new Batch(each.whole), [each.whole], facts, context)
    if (!isPrepared(prepared)) return prepared
    all.push(prepared)
  }
  return all
}
const isPrepared = (value: Prepared | Refused): value is Prepared => 'pieces' in value

function prepareBatch(batch: Batch, pieces: Buffer[], facts: AppendFacts, context: ValidationContext): Prepared | Refused {
  const { config, name, now } = context
  const fromClient = facts.origin === 'client'
  const { size, codec, recordCount, isControl, isLogAppendTime } = batch
  if (size > config.maxMessageBytes)
    return refusal(codes.messageTooLarge, `a batch of ${size} bytes for ${name}; max.message.bytes allows ${config.maxMessageBytes}`)
  if (fromClient) {
    const refused = checkClientHead(batch, pieces, facts, context)
    if (refused) return refused
  }
  const targetCodec =
    config.compressionType === 'producer' || isControl
      ? codec
      : codecId(config.compressionType === 'uncompressed' ? 'none' : (config.compressionType as CodecName))
  const logAppendTime = config.messageTimestampType === 'LogAppendTime' && !isControl
  if (!fromClient && targetCodec === codec && !logAppendTime) return { batch, pieces, size }

  // Compressed records are checked after decompression, others in place.
  const plain = codec === 0 ? undefined : decompress(codec, joined(pieces).subarray(batchHeadSize))
  const needsKeys = fromClient && config.cleanupPolicy.includes('compact')
  const walk = needsKeys ? new RecordWalk() : new RecordWalk(0)
  if (plain) walk.feed(plain)
  else for (let index = 0; index < pieces.length; index++) walk.feed(pieces[index], index === 0 ? batchHeadSize : 0)
  if (!walk.finish()) return refusal(codes.invalidRecord, `a batch for ${name}: ${walk.problem}`)
  if (walk.count !== recordCount)
    return refusal(codes.invalidRecord, `a batch for ${name} announces ${recordCount} records but has ${walk.count}`)

  if (fromClient) {
    const limits = bounds(context)
    const refused = refusalFor(
      needsKeys ? missingKeys(walk.nullKeys, name) : none,
      logAppendTime || hasGoodTimestamps(batch, walk, limits)
        ? none
        : wrongTimestamps(decoded(batch, pieces, plain), limits, isLogAppendTime),
    )
    if (refused) return refused
    if (logAppendTime && isLogAppendTime)
      return refusal(codes.invalidTimestamp, `a batch for ${name} is marked LogAppendTime, which only the broker may set`)
  }
  let maxTimestamp: bigint
  if (logAppendTime) maxTimestamp = BigInt(now)
  else if (walk.maxTimestampDelta === 0) maxTimestamp = batch.baseTimestamp
  else if (!walk.wide) maxTimestamp = batch.baseTimestamp + BigInt(walk.maxTimestampDelta)
  else maxTimestamp = decoded(batch, pieces, plain).reduce((max, { timestamp }) => (timestamp > max ? timestamp : max), noTimestamp)
  if (!logAppendTime && !fromClient) maxTimestamp = batch.maxTimestamp

  if (targetCodec !== codec || !walk.sequential) {
    const levels = { gzip: config.compressionGzipLevel, zstd: config.compressionZstdLevel }
    const attributes =
      (batch.attributes & ~(attribute.codec | attribute.logAppendTime)) | targetCodec | (logAppendTime ? attribute.logAppendTime : 0)
    const records = plain ?? joined(pieces).subarray(batchHeadSize)
    // Another codec does not change the records. They are encoded again only when their offset deltas are wrong.
    const exact = walk.sequential ? undefined : decoded(batch, pieces, plain).map((record) => ({ ...record }))
    const stored = exact ? encodeBatch(exact, {}).subarray(batchHeadSize) : records
    const baseTimestamp = exact?.[0]?.timestamp ?? batch.baseTimestamp
    const rebuilt = sealBatch(compress(targetCodec, stored, { levels }), { ...headOf(batch, { attributes }), baseTimestamp, maxTimestamp })
    if (rebuilt.length > config.maxMessageBytes)
      return refusal(
        codes.messageTooLarge,
        `a batch of ${rebuilt.length} bytes for ${name} after compression; max.message.bytes allows ${config.maxMessageBytes}`,
      )
    return { batch: new Batch(rebuilt), pieces: [rebuilt], size: rebuilt.length }
  }
  if (maxTimestamp !== batch.maxTimestamp || logAppendTime !== isLogAppendTime)
    setTimestamps(batch, pieces, { logAppendTime, maxTimestamp })
  return { batch, pieces, size }
}

const none: readonly RecordError[] = []
/** `plain`: the records after decompression. */
function decoded(batch: Batch, pieces: readonly Buffer[], plain: Buffer | undefined): Record[] {
  return recordsOf(new Batch(plain ? sealBatch(plain, headOf(batch, { attributes: batch.attributes & ~attribute.codec })) : joined(pieces)))
}

function checkClientHead(batch: Batch, pieces: readonly Buffer[], facts: AppendFacts, { name }: ValidationContext): Refused | undefined {
  const { baseOffset, codec, recordCount, lastOffsetDelta, producerId, baseSequence } = batch
  if (baseOffset !== 0) return refusal(codes.invalidRecord, `a batch for ${name} has base offset ${baseOffset}; producers must send 0`)
  const crc = crcOf(pieces)
  if (crc !== batch.crc)
    return refusal(
      codes.corruptMessage,
      `a batch for ${name} has checksum ${batch.crc}, but its bytes give ${crc}: it was damaged in transit`,
    )
  if (batch.isControl) return refusal(codes.invalidRecord, `a batch for ${name} is a control batch, which clients may not write`)
  if (recordCount <= 0) return refusal(codes.invalidRecord, `a batch for ${name} announces ${recordCount} records`)
  if (lastOffsetDelta !== recordCount - 1)
    return refusal(codes.invalidRecord, `a batch for ${name} of ${recordCount} records has last offset delta ${lastOffsetDelta}`)
  if (producerId >= 0 && baseSequence < 0)
    return refusal(codes.invalidRecord, `a batch for ${name} of producer ${producerId} has base sequence ${baseSequence}`)
  if (codec === 4 && facts.produceVersion !== undefined && facts.produceVersion < 7)
    return misshapen(
      codes.unsupportedCompressionType,
      `a batch for ${name} uses zstd in Produce version ${facts.produceVersion}; zstd needs version 7 or later`,
    )
  return undefined
}

/** CRC-32C of a batch in pieces. The head is in the first piece. */
function crcOf(pieces: readonly Buffer[]): number {
  let crc = crc32c(pieces[0], 0, field.attributes)
  for (let index = 1; index < pieces.length; index++) crc = crc32c(pieces[index], crc)
  return crc
}
function setTimestamps(
  batch: Batch,
  pieces: readonly Buffer[],
  { logAppendTime, maxTimestamp }: { logAppendTime: boolean; maxTimestamp: bigint },
): void {
  const low = batch.at + field.attributes + 1
  batch.bytes[low] = logAppendTime ? batch.bytes[low] | attribute.logAppendTime : batch.bytes[low] & ~attribute.logAppendTime
  batch.bytes.writeBigInt64BE(maxTimestamp, batch.at + field.maxTimestamp)
  setInt32(batch.bytes, batch.at + field.crc, crcOf(pieces) | 0)
}
function headOf(batch: Batch, { attributes }: { attributes: number }) {
  const {
    baseOffset,
    partitionLeaderEpoch,
    lastOffsetDelta,
    baseTimestamp,
    maxTimestamp,
    producerId,
    producerEpoch,
    baseSequence,
    recordCount,
  } = batch
  return {
    attributes,
    baseOffset,
    partitionLeaderEpoch,
    lastOffsetDelta,
    baseTimestamp,
    maxTimestamp,
    producerId,
    producerEpoch,
    baseSequence,
    recordCount,
  }
}

/** A double cannot represent Long.MAX exactly. From 2^62 on there is no limit in practice. */
const unlimited = (ms: number): boolean => ms >= 2 ** 62
/** Whether `prepare` looks at `now`. Reading the clock takes as long as a small batch's checksum. */
export const needsTime = (config: LogConfig): boolean =>
  config.messageTimestampType === 'LogAppendTime' ||
  !unlimited(config.messageTimestampBeforeMaxMs) ||
  !unlimited(config.messageTimestampAfterMaxMs)
function bounds({ config, now }: ValidationContext): TimestampBounds | undefined {
  const { messageTimestampBeforeMaxMs: before, messageTimestampAfterMaxMs: after } = config
  if (unlimited(before) && unlimited(after)) return undefined
  return {
    min: unlimited(before) ? -(2n ** 63n) : BigInt(now) - BigInt(before),
    max: unlimited(after) ? 2n ** 63n : BigInt(now) + BigInt(after),
  }
}
/** Judges by the smallest and the largest timestamp. False: the records have to be decoded. */
function hasGoodTimestamps(batch: Batch, walk: RecordWalk, limits: TimestampBounds | undefined): boolean {
  if (batch.isLogAppendTime) return false
  if (!limits) return true
  const { baseTimestamp } = batch
  return (
    !walk.wide &&
    baseTimestamp + BigInt(walk.minTimestampDelta) >= limits.min &&
    baseTimestamp + BigInt(walk.maxTimestampDelta) <= limits.max
  )
}

/** Converts a message set of Produce 0 to 2 to one batch of magic 2. */
function prepareOld(bytes: Buffer, produceVersion: number, context: ValidationContext): Prepared[] | Refused {
  const { config, name, now } = context
  const records: Record[] = []
  let codec = 0
  for (const batch of batchesIn(bytes)) {
    if (batch.magic > 1)
      return refusal(
        codes.invalidRecord,
        `the records for ${name} have magic ${batch.magic}; Produce version ${produceVersion} allows only magic 0 and 1`,
      )
    if (batch.size > config.maxMessageBytes)
      return refusal(
        codes.messageTooLarge,
        `a message of ${batch.size} bytes for ${name}; max.message.bytes allows ${config.maxMessageBytes}`,
      )
    if (batch.codec === 4)
      return refusal(
        codes.unsupportedCompressionType,
        `a message for ${name} uses zstd in Produce version ${produceVersion}; zstd needs version 7 or later`,
      )
    if (batch.isLogAppendTime)
      return refusal(codes.invalidTimestamp, `a message for ${name} is marked LogAppendTime, which only the broker may set`)
    if (batch.codec !== 0) codec = batch.codec
    records.push(...recordsOf(batch))
  }
  if (records.length === 0) return refusal(codes.invalidRecord, `the records for ${name} have ${bytes.length} bytes but no message`)
  const logAppendTime = config.messageTimestampType === 'LogAppendTime'
  const keyless = config.cleanupPolicy.includes('compact') ? records.flatMap(({ key }, index) => (key === null ? [index] : [])) : []
  const refused = refusalFor(missingKeys(keyless, name), logAppendTime ? [] : wrongTimestamps(records, bounds(context), false))
  if (refused) return refused
  if (config.compressionType !== 'producer')
    codec = codecId(config.compressionType === 'uncompressed' ? 'none' : (config.compressionType as CodecName))
  const stored = upConvert(records, codec, { gzip: config.compressionGzipLevel, zstd: config.compressionZstdLevel })
  const batch = new Batch(stored)
  if (logAppendTime) batch.setTimestamps({ logAppendTime, max: BigInt(now) })
  if (stored.length > config.maxMessageBytes)
    return refusal(
      codes.messageTooLarge,
      `a batch of ${stored.length} bytes for ${name} after conversion; max.message.bytes allows ${config.maxMessageBytes}`,
    )
  return [{ batch, pieces: [stored], size: stored.length }]
}
