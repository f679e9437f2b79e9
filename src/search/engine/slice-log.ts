/**
 * The writes of a slice in order. Sources are read from here, and after a restart everything that is in no segment file.
 *
 * file  := magic:8 version:uint32 batch…
 * batch := size:uint32 crc32:uint32 write…            (little-endian; the checksum is that of the writes)
 * write := kind:uint8 seqNo:float64 version:float64 id:text16 routing:text16 source:text32
 *
 * `kind`: 1 index, 2 delete, 3 index with a generated id. An empty routing means none.
 *
 * Format 2 adds kind 4: index, with `version:int64`. It is for versions that no double has, and only a file with such a write has format 2.
 */
import { dirname, join } from 'node:path'
import { restOf, versionOf, type Version } from './version.ts'
import type { Disk } from '../../host/host.ts'
import { crc32 } from '../../wire/crc32.ts'
import type { SourceBytes } from '../body/source-bytes.ts'

const magic = Buffer.from('OTTLASRC')
const formatVersion = 2
const kindWithLongVersion = 4
const headerSize = 12
const batchHeaderSize = 8
/** The memory of a batch at first. Most indices are rarely written to. */
const smallBatchBytes = 64 * 1024
/** A larger batch only occurs with a single large write. */
const batchBytesMax = 1024 * 1024
const spareBatchesMax = 8

/** Buffers of written batches. New memory for each would start the garbage collector often. */
export class SpareBatches {
  readonly #spare: Buffer[] = []
  take(): Buffer {
    return this.#spare.pop() ?? Buffer.allocUnsafeSlow(batchBytesMax)
  }
  /** `batch` may be a part of the buffer. */
  give({ buffer }: Buffer): void {
    if (buffer.byteLength === batchBytesMax && this.#spare.length < spareBatchesMax) this.#spare.push(Buffer.from(buffer))
  }
}

interface LoggedWrite {
  readonly kind: 'index' | 'delete'
  readonly isNewId: boolean
  readonly id: string
  readonly seqNo: number
  readonly version: Version
  readonly routing: string | undefined
  readonly source: SourceBytes
}
export const logName = (slice: number): string => `${String(slice).padStart(8, '0')}.log`

export class SliceLog {
  readonly slice: number
  readonly path: string
  readonly #disk: Disk
  readonly #spare: SpareBatches
  #batch: Buffer = Buffer.allocUnsafeSlow(smallBatchBytes)
  #size: number
  /** The position at which the open batch begins in the file. */
  #start: number
  /** Complete batches since the last cut, and the position of the first one. */
  readonly #closed: Buffer[] = []
  #fileSize: number
  #isSynced = true
  /** Whether a write since the last cut needs format 2. */
  #hasLongVersion = false
  /** Whether the name of the file is on the device. */
  #isNamed: boolean

  /** `start`: the size of the valid part of the file, which is on the device before the first cut. */
  constructor(disk: Disk, folder: string, slice: number, start: number, spare: SpareBatches) {
    this.#disk = disk
    this.#spare = spare
    this.slice = slice
    this.path = join(folder, logName(slice))
    this.#size = batchHeaderSize
    this.#isNamed = start > 0
    this.#start = start === 0 ? headerSize : start
    this.#fileSize = start
  }

  get size(): number {
    return this.#start + this.#size
  }
  /** The size of the file after the last cut. */
  get fileSize(): number {
    return this.#fileSize
  }
  get hasPending(): boolean {
    return this.#size > batchHeaderSize || this.#closed.length > 0
  }

  /** The write belongs to the next cut. Returns the position of the source. */
  append({ kind, isNewId, id, seqNo, version, routing = '', source }: LoggedWrite): number {
    const most = 32 + (id.length + routing.length) * 3 + source.end - source.start
    if (this.#size + most > batchBytesMax && this.#size > batchHeaderSize) this.#closeBatch()
    if (this.#size + most > this.#batch.length) {
      const larger = this.#size + most <= batchBytesMax ? this.#spare.take() : Buffer.allocUnsafe(this.#size + most)
      this.#batch.copy(larger, 0, 0, this.#size)
      this.#batch = larger
    }
    const batch = this.#batch
    let at = this.#size
    const isLong = kind === 'index' && restOf(version) !== 0
    this.#hasLongVersion ||= isLong
    batch[at++] = kind === 'delete' ? 2 : isLong ? kindWithLongVersion : isNewId ? 3 : 1
    at = batch.writeDoubleLE(seqNo, at)
    at = isLong ? batch.writeBigInt64LE(BigInt(version), at) : batch.writeDoubleLE(Number(version), at)
    at = writeText(batch, id, at)
    at = writeText(batch, routing, at)
    const size = source.body.copy(batch, at + 4, source.start, source.end)
    batch.writeUInt32LE(size, at)
    this.#size = at + 4 + size
    return this.#start + at + 4
  }

  /** Returns a function that writes all that was appended so far, if there is anything to do. After a failure, the log is unusable. */
  cut(isSynced: boolean): (() => Promise<void>) | undefined {
    if (this.#size > batchHeaderSize) this.#closeBatch()
    if (this.#closed.length === 0 && (this.#isSynced || !isSynced)) return undefined
    const batches = this.#closed.splice(0)
    const position = this.#fileSize
    this.#fileSize = this.#start
    this.#isSynced = isSynced
    const format = this.#hasLongVersion ? 2 : 1
    this.#hasLongVersion = false
    return async () => {
      const file = await this.#disk.open(this.path, 'create')
      try {
        if (position > 0 && format > 1) await file.write([header(format)], 0)
        await file.write(position === 0 ? [header(format), ...batches] : batches, position)
        if (isSynced) await file.sync()
        if (isSynced && !this.#isNamed) await this.#disk.syncDirectory(dirname(this.path))
        this.#isNamed ||= isSynced
        for (const batch of batches) this.#spare.give(batch)
      } finally {
        await file.close()
      }
    }
  }
  /** Later writes belong to the next batch. */
  #closeBatch(): void {
    const batch = this.#batch.subarray(0, this.#size)
    batch.writeUInt32LE(this.#size - batchHeaderSize, 0)
    batch.writeInt32LE(crc32(batch.subarray(batchHeaderSize)), 4)
    this.#closed.push(batch)
    this.#batch = Buffer.allocUnsafeSlow(smallBatchBytes)
    this.#start += this.#size
    this.#size = batchHeaderSize
  }
}
/** Returns the position behind the text. */
function writeText(batch: Buffer, text: string, at: number): number {
  // Calling native code costs more than a short text.
  let size = 0
  for (; size < text.length; size++) {
    const code = text.charCodeAt(size)
    if (code > 0x7f) break
    batch[at + 2 + size] = code
  }
  if (size < text.length) size = batch.write(text, at + 2)
  batch.writeUInt16LE(size, at)
  return at + 2 + size
}
function header(format: number): Buffer {
  const bytes = Buffer.alloc(headerSize)
  magic.copy(bytes)
  bytes.writeUInt32LE(format, magic.length)
  return bytes
}
export function readSource(disk: Disk, path: string, position: number, size: number): string {
  const bytes = Buffer.allocUnsafe(size)
  const file = disk.openSync(path, 'read')
  try {
    file.readSync(bytes, position)
  } finally {
    file.closeSync()
  }
  return bytes.toString('utf8')
}

export interface LogContent {
  readonly writes: Iterable<LoggedWrite & { readonly position: number }>
  /** The size of the valid part of the file. Set when `writes` has been read to its end. */
  wholeSize: number
  /** The positions of damaged batches. */
  readonly damaged: number[]
}
/** Damaged batches are skipped. Data behind the last complete batch was never acknowledged, or is lost. */
export function readLog(bytes: Buffer, path: string): LogContent {
  if (bytes.length < headerSize) return { writes: [], wholeSize: 0, damaged: [] }
  const version = bytes.readUInt32LE(magic.length)
  const hasMagic = bytes.subarray(0, magic.length).equals(magic)
  if (hasMagic && version > formatVersion) throw new Error(`${path} has format ${version}, this release reads ${formatVersion}`)
  // Each batch has its own checksum, so a damaged header costs nothing.
  const content: LogContent = { writes: [], wholeSize: headerSize, damaged: hasMagic ? [] : [0] }
  const read = function* (): Generator<LoggedWrite & { position: number }> {
    for (let at = headerSize; at + batchHeaderSize <= bytes.length;) {
      const size = bytes.readUInt32LE(at)
      const end = at + batchHeaderSize + size
      if (size === 0 || end > bytes.length) {
        const next = nextBatch(bytes, at + 1)
        if (next === -1) return
        content.damaged.push(at)
        at = next
        continue
      }
      if (crc32(bytes.subarray(at + batchHeaderSize, end)) === bytes.readInt32LE(at + 4)) {
        yield* writesIn(bytes, at + batchHeaderSize, end)
        content.wholeSize = end
      } else content.damaged.push(at)
      at = end
    }
  }
  return Object.assign(content, { writes: read() })
}
/** Where the next whole batch begins after a damaged size, or -1. */
function nextBatch(bytes: Buffer, from: number): number {
  for (let at = from; at + batchHeaderSize + 17 <= bytes.length; at++) {
    const kind = bytes[at + batchHeaderSize]
    if (kind < 1 || kind > kindWithLongVersion) continue
    const end = at + batchHeaderSize + bytes.readUInt32LE(at)
    // A plausible first write is rare among other bytes, and saves most checksums.
    if (end > bytes.length || !isCount(bytes.readDoubleLE(at + 9))) continue
    if (kind !== kindWithLongVersion && !Number.isInteger(bytes.readDoubleLE(at + 17))) continue
    if (crc32(bytes.subarray(at + batchHeaderSize, end)) === bytes.readInt32LE(at + 4)) return at
  }
  return -1
}
const isCount = (value: number): boolean => value >= 0 && Number.isSafeInteger(value)

function* writesIn(bytes: Buffer, start: number, end: number): Generator<LoggedWrite & { position: number }> {
  for (let at = start; at < end;) {
    const kind = bytes[at]
    const seqNo = bytes.readDoubleLE(at + 1)
    const version = kind === kindWithLongVersion ? bytes.readBigInt64LE(at + 9) : versionOf(bytes.readDoubleLE(at + 9))
    at += 17
    const text = (): string => {
      const size = bytes.readUInt16LE(at)
      at += 2 + size
      return bytes.toString('utf8', at - size, at)
    }
    const id = text()
    const routing = text()
    const position = at + 4
    at = position + bytes.readUInt32LE(at)
    yield {
      kind: kind === 2 ? 'delete' : 'index',
      isNewId: kind === 3,
      id,
      seqNo,
      version,
      routing: routing === '' ? undefined : routing,
      source: { body: bytes, start: position, end: at },
      position,
    }
  }
}
