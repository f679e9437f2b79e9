/** One segment of a log: its file of batches and its indexes. */
import type { FileFacts } from '../../host/host.ts'
import { Batch, headProblem, int32At, int64At, lengthEnd } from '../records/batch.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import { isMissing } from './directory-trouble.ts'
import { deletedSuffix, fileName, segmentSuffixes, suffix } from './names.ts'
import { offsetEntrySize, OffsetIndex } from './offset-index.ts'
import { PooledFile, type OpenFiles } from './open-files.ts'
import { PositionHints } from './position-hints.ts'
import { timeEntrySize, TimeIndex } from './time-index.ts'
import { TransactionIndex } from './transaction-index.ts'
import { UnsentRanges } from './unsent-ranges.ts'

/** Bytes that are needed to see where a batch ends and which format it has. */
export const scanHead = 27
/** Receives the bytes that are read at a time to find a batch between two index entries. Valid only within one synchronous scan. */
export const scanWindow = Buffer.allocUnsafeSlow(8192)
export const offsetRangeMax = 0x7fff_ffff

export interface SegmentEnd {
  /** The offset after the last batch. */
  nextOffset: number
  /** The last batch, if there is one. */
  last: { readonly baseOffset: number; readonly leaderEpoch: number } | undefined
}

const reservedAheadMax = 8 * 1024 * 1024

export class Segment {
  readonly baseOffset: number
  directory: string
  readonly log: PooledFile
  readonly offsetIndex: OffsetIndex
  readonly timeIndex: TimeIndex
  readonly txnIndex: TransactionIndex
  /** Bytes, including those that wait to be written. */
  size: number
  /** Bytes in the file. */
  writtenSize: number
  createdMs: number
  bytesSinceIndexEntry = 0
  /** Largest timestamp so far, with the last offset of its batch. Read from the time index when it is first needed. */
  #max: { timestamp: bigint; offset: number } | undefined
  /** Largest timestamp of the first append, for time-based rolling; undefined until it is read. */
  firstTimestamp: bigint | undefined
  jitterMs = 0
  /** Everything, indexes included, is on the device. */
  isSynced = false
  /** The batches are on the device. */
  isDataSynced = false
  /** The file is longer than its batches (`preallocate`). */
  isPreallocated = false
  #reservedTo = 0
  /** The indexes have their full length, for appends. */
  isPrepared = false
  /** Rises when the file is truncated, closed or replaced. Earlier reads in advance and ranges are then of no use. */
  generation = 0
  readonly unsentRanges = new UnsentRanges()
  /** Reading from the beginning has failed once and is not repeated. */
  #isDamaged = false
  /** Positions of offsets that are likely to be read next. */
  readonly #hints = new PositionHints()

  constructor(
    files: OpenFiles,
    directory: string,
    baseOffset: number,
    facts: { size: number; createdMs: number; offsetEntries: number; timeEntries: number; indexSizeMax: number; ending?: string },
  ) {
    const path = (kind: string): string => `${directory}/${fileName(baseOffset, kind)}${facts.ending ?? ''}`
    this.baseOffset = baseOffset
    this.directory = directory
    this.log = new PooledFile(files, path(suffix.log))
    this.offsetIndex = new OffsetIndex(files, path(suffix.index), baseOffset, { entries: facts.offsetEntries, sizeMax: facts.indexSizeMax })
    this.timeIndex = new TimeIndex(files, path(suffix.timeIndex), baseOffset, { entries: facts.timeEntries, sizeMax: facts.indexSizeMax })
    this.txnIndex = new TransactionIndex(files, path(suffix.txnIndex))
    this.size = facts.size
    this.writtenSize = facts.size
    this.createdMs = facts.createdMs
  }
  get maxTimestamp(): bigint {
    return (this.#max ??= this.timeIndex.last()).timestamp
  }
  get offsetOfMaxTimestamp(): number {
    return (this.#max ??= this.timeIndex.last()).offset
  }

  /** Creates an empty segment. Old files with its names are emptied. */
  static create(
    files: OpenFiles,
    directory: string,
    baseOffset: number,
    {
      indexSizeMax,
      createdMs,
      preallocatedSize = 0,
      ending,
    }: { indexSizeMax: number; createdMs: number; preallocatedSize?: number; ending?: string },
  ): Segment {
    const segment = new Segment(files, directory, baseOffset, {
      size: 0,
      createdMs,
      offsetEntries: 0,
      timeEntries: 0,
      indexSizeMax,
      ending,
    })
    segment.log.createEmpty()
    if (preallocatedSize > 0) segment.log.file.truncateSync(preallocatedSize)
    segment.isPreallocated = preallocatedSize > 0
    segment.offsetIndex.empty()
    segment.timeIndex.empty()
    // An empty file has nothing to lose. A preallocated one must be trimmed before the log is closed.
    segment.isSynced = segment.isDataSynced = !segment.isPreallocated
    return segment
  }
  /** Opens an existing segment. The offset and time indexes are trusted, as in Apache's broker. A corrupt transaction index throws. */
  static async open(files: OpenFiles, directory: string, baseOffset: number, { indexSizeMax }: { indexSizeMax: number }): Promise<Segment> {
    const { disk } = files
    const facts = async (kind: string): Promise<FileFacts | undefined> => {
      const path = `${directory}/${fileName(baseOffset, kind)}`
      const found = await disk.facts(path)
      if (found && found.kind !== 'file')
        throw Object.assign(
          new Error(
            `${path} is ${found.kind === 'directory' ? 'a directory' : 'a pipe, a socket or a device'}, but the name belongs to a file ` +
              'of a segment',
          ),
          { code: found.kind === 'directory' ? 'EISDIR' : 'ENOTFILE' },
        )
      return found
    }
    const [log, offsetIndex, timeIndex, txnIndex] = await Promise.all(segmentSuffixes.map(facts))
    const segment = new Segment(files, directory, baseOffset, {
      size: log?.size ?? 0,
      createdMs: log?.modifiedMs ?? 0,
      offsetEntries: Math.floor((offsetIndex?.size ?? 0) / offsetEntrySize),
      timeEntries: Math.floor((timeIndex?.size ?? 0) / timeEntrySize),
      indexSizeMax,
    })
    if (log && !timeIndex) segment.timeIndex.empty()
    if (txnIndex) segment.txnIndex.load(await disk.readFile(segment.txnIndex.path), baseOffset)
    return segment
  }
  prepareForAppends(indexSizeMax: number): void {
    this.isPrepared = true
    this.isSynced = false
    this.offsetIndex.preallocate(indexSizeMax)
    this.timeIndex.preallocate(indexSizeMax)
  }

  /** Notes an append of `size` bytes at the end, and adds index entries as `LogSegment.append` does. */
  appended({
    size,
    lastOffset,
    maxTimestamp,
    offsetOfMaxTimestamp,
    indexIntervalBytes,
  }: {
    size: number
    lastOffset: number
    maxTimestamp: bigint
    offsetOfMaxTimestamp: number
    indexIntervalBytes: number
  }): void {
    if (this.size === 0) this.firstTimestamp = maxTimestamp
    if (maxTimestamp > this.maxTimestamp) this.#max = { timestamp: maxTimestamp, offset: offsetOfMaxTimestamp }
    if (this.bytesSinceIndexEntry > indexIntervalBytes) {
      this.offsetIndex.add(lastOffset, this.size)
      this.timeIndex.maybeAdd(this.maxTimestamp, this.offsetOfMaxTimestamp)
      this.bytesSinceIndexEntry = 0
    }
    this.bytesSinceIndexEntry += size
    this.size += size
    this.isSynced = this.isDataSynced = false
  }
  /** Reserves the blocks for a write, and some for the next ones until `seal`. False if the file cannot do that. */
  reserve(position: number, size: number): boolean {
    const end = position + size
    if (end <= this.#reservedTo) return true
    const to = end + Math.min(Math.floor(end / 4), reservedAheadMax)
    if (!this.log.file.reserve?.(position, to - position)) return false
    this.#reservedTo = to
    return true
  }
  /** A busy log keeps some entries in memory, which saves many writes. Recovery rebuilds the indexes of the active segment anyway. */
  writeIndexes(isBusy: boolean): void {
    if (isBusy) {
      this.offsetIndex.writeIfMany()
      this.timeIndex.writeIfMany()
    } else {
      this.offsetIndex.write()
      this.timeIndex.write()
    }
    this.txnIndex.write()
  }

  /** Notes the position of `offset`, where a reader has stopped and will continue. */
  hint(offset: number, position: number): void {
    this.#hints.add(offset, position)
  }
  /** Whether a recent read has stopped at `offset`, or a recent write has begun there. */
  isHinted(offset: number): boolean {
    return this.#hints.get(offset) !== undefined
  }

  /** The batch that contains `offset`, or the next one; undefined at the end. Reads a few pages of the file at most. */
  locate(offset: number): { position: number; size: number } | undefined {
    const known = this.#hints.get(offset)
    // The hint is exact, but compaction may have removed the batch that began there.
    if (known !== undefined) return known < this.writtenSize ? this.#scan(offset, known) : undefined
    const start = this.offsetIndex.positionFor(offset)
    if (start === 0) return this.#scan(offset, 0)
    try {
      const found = start > 0 && start < this.writtenSize ? this.#scanIndexed(offset, start) : 'misled'
      if (found !== 'misled') return found
    } catch (error) {
      if (this.#isDamaged || !(error instanceof CorruptFileError)) throw error
    }
    // The index does not match the file, so search from the beginning. That is slow; if it fails, it is not tried again.
    try {
      return this.#scan(offset, 0)
    } catch (error) {
      this.#isDamaged = true
      throw error
    }
  }
  /** The position of that batch; undefined at the end. Cheap where a write or a read has ended. */
  positionOf(offset: number): number | undefined {
    const known = this.#hints.get(offset)
    if (known !== undefined) return known < this.writtenSize ? known : undefined
    return this.locate(offset)?.position
  }
  /** Searches from the position of an index entry. `misled`: the entry does not point to a batch at or before the offset. */
  #scanIndexed(offset: number, from: number): { position: number; size: number } | undefined | 'misled' {
    const head = Buffer.allocUnsafe(scanHead)
    const isThere = this.log.file.readSync(head, from) === scanHead && headProblem(head, 0, this.writtenSize - from) === undefined
    const first = isThere ? int64At(head, 0) : -1
    return first >= this.baseOffset && first <= offset ? this.#scan(offset, from) : 'misled'
  }
  #scan(offset: number, from: number): { position: number; size: number } | undefined {
    let position = from
    let start = position
    let filled = 0
    while (position < this.writtenSize) {
      if (position - start + scanHead > filled) {
        start = position
        filled = this.log.file.readSync(scanWindow.subarray(0, Math.min(scanWindow.length, this.writtenSize - position)), position)
        if (filled < scanHead) throw this.corrupt(position, `the file ends within the head of a batch`)
      }
      const at = position - start
      const size = lengthEnd + int32At(scanWindow, at + 8)
      const lastOffset = int64At(scanWindow, at) + (scanWindow[at + 16] < 2 ? 0 : int32At(scanWindow, at + 23))
      if (size < scanHead - 1 || position + size > this.writtenSize)
        throw this.corrupt(position, `the batch has ${size} bytes, but only ${this.writtenSize - position} are left`)
      if (lastOffset >= offset) return { position, size }
      position += size
    }
    return undefined
  }
  corrupt(position: number, reason: string, cause?: unknown): CorruptFileError {
    return new CorruptFileError(this.log.path, position, reason, cause === undefined ? undefined : { cause })
  }

  /** Whole batches from `from` to `to`. Stops without an error at the first invalid one, after calling `problem` with the reason. */
  async *batches(
    from: number,
    to: number,
    problem?: (position: number, reason: string) => void,
  ): AsyncGenerator<{ batch: Batch; position: number }> {
    // Callers may keep the batches, so no chunk is reused.
    for await (const { bytes, end, position } of this.stretches(from, to, { sizeAbout: 1 << 20, problem }))
      for (let at = 0; at < end;) {
        const batch = new Batch(bytes, at)
        yield { batch, position: position + at }
        at += batch.size
      }
  }
  /**
   * The same as stretches of adjacent batches, which fill `bytes` up to `end`. With `reuse` a stretch is valid until the next one is
   * requested. The next one is read in advance, so two chunks are in use. A batch larger than `sizeAbout` gets a chunk of its own size.
   */
  async *stretches(
    from: number,
    to: number,
    { sizeAbout, reuse = false, problem }: { sizeAbout: number; reuse?: boolean; problem?: (position: number, reason: string) => void },
  ): AsyncGenerator<{ bytes: Buffer; end: number; position: number }> {
    let position = from
    let spare: Buffer | undefined
    const read = (at: number, sizeMin: number) => {
      const chunk = spare && spare.length >= sizeMin ? spare : Buffer.allocUnsafe(Math.max(Math.min(to - at, sizeAbout), sizeMin))
      const wanted = Math.min(chunk.length, to - at)
      const filled = this.log.with((file) => file.read(chunk.subarray(0, wanted), at))
      // The error is thrown where the result is awaited. If the caller stops before that, it is irrelevant.
      filled.catch(ignore)
      return { chunk, wanted, filled }
    }
    let reading = position < to ? read(position, 1) : undefined
    try {
      while (reading) {
        const { chunk, wanted } = reading
        const filled = await reading.filled
        reading = undefined
        let at = 0
        let larger = 1
        let wrong: string | undefined
        while (at < filled && wrong === undefined) {
          const left = to - position - at
          if (filled - at < scanHead && filled - at < left) break
          wrong = headProblem(chunk, at, Math.min(filled - at, left))
          if (wrong !== undefined) break
          const size = lengthEnd + int32At(chunk, at + 8)
          if (size > left) wrong = `the batch has ${size} bytes, but only ${left} are left`
          else if (at + size > filled) {
            // Read again from here with a larger chunk. The file has enough bytes.
            larger = size
            break
          } else at += size
        }
        const next = position + at
        const goesOn = wrong === undefined && (at > 0 || filled === wanted) && next < to
        if (reuse && goesOn) reading = read(next, larger)
        if (at > 0) yield { bytes: chunk, end: at, position }
        if (wrong !== undefined) return problem?.(next, wrong)
        if (at === 0 && filled < wanted) return problem?.(position, 'the file ends here')
        if (reuse) spare = chunk
        else if (goesOn) reading = read(next, larger)
        position = next
      }
    } finally {
      // The read in advance uses the chunk and the file until it ends.
      await reading?.filled.catch(ignore)
    }
  }

  /** Truncates the segment at `offset`. All appends must be written. Returns the number of bytes removed. */
  truncateTo(offset: number): number {
    const found = this.locate(offset)
    this.generation++
    this.#hints.clear()
    this.offsetIndex.truncateTo(offset)
    this.timeIndex.truncateTo(offset)
    this.txnIndex.truncateTo(offset)
    this.offsetIndex.refill()
    this.timeIndex.refill()
    this.#max = undefined
    if (!found) return 0
    const cut = this.size - found.position
    this.log.file.truncateSync(found.position)
    this.size = this.writtenSize = found.position
    this.#reservedTo = 0
    if (this.size === 0) this.firstTimestamp = undefined
    this.bytesSinceIndexEntry = 0
    this.isSynced = this.isDataSynced = false
    return cut
  }

  /** Empties the indexes, to rebuild them. */
  resetIndexes(): void {
    this.offsetIndex.empty()
    this.timeIndex.empty()
    this.txnIndex.reset()
    this.#hints.clear()
    this.#max = undefined
    this.size = this.writtenSize = 0
    this.bytesSinceIndexEntry = 0
    this.isSynced = this.isDataSynced = false
  }
  /** The end of the last batch, searched from the last index entry on; undefined when there are invalid batches. */
  async end(): Promise<SegmentEnd | undefined> {
    const start = this.offsetIndex.positionFor(Infinity)
    if (start !== 0 && (start < 0 || start >= this.writtenSize)) return undefined
    const end: SegmentEnd = { nextOffset: this.baseOffset, last: undefined }
    let whole = true
    for await (const { batch } of this.batches(start, this.writtenSize, () => (whole = false))) {
      whole &&= batch.baseOffset >= end.nextOffset
      end.nextOffset = batch.nextOffset
      end.last = { baseOffset: batch.baseOffset, leaderEpoch: batch.partitionLeaderEpoch }
    }
    return whole ? end : undefined
  }
  /** Closes the segment for appends: adds the last time index entry and trims the files. */
  seal(): void {
    if (this.size > 0) this.timeIndex.maybeAdd(this.maxTimestamp, this.offsetOfMaxTimestamp)
    if (this.isPreallocated || this.#reservedTo > this.size) this.log.file.truncateSync(this.size)
    this.#reservedTo = 0
    this.isPreallocated = false
    this.txnIndex.write()
    this.offsetIndex.trim()
    this.timeIndex.trim()
    this.isPrepared = false
  }
  async sync(): Promise<void> {
    await this.log.with((file) => file.sync())
    await this.offsetIndex.sync()
    await this.timeIndex.sync()
    await this.txnIndex.sync()
  }
  /** Renames all files of the segment from one ending to another. */
  async rename(from: string, to: string): Promise<void> {
    for (const file of [this.log, this.offsetIndex, this.timeIndex, this.txnIndex])
      await file.rename(`${file.path.slice(0, -from.length)}${to}`)
  }
  /** Renames the files for deletion. Missing files are ignored. */
  async retire(): Promise<void> {
    for (const file of [this.log, this.offsetIndex, this.timeIndex, this.txnIndex])
      await file.rename(`${file.path}${deletedSuffix}`).catch((error: unknown) => {
        if (!isMissing(error)) throw error
      })
  }
  /** The directory was renamed. */
  movedTo(directory: string): void {
    for (const file of [this.log, this.offsetIndex, this.timeIndex, this.txnIndex])
      file.path = `${directory}${file.path.slice(this.directory.length)}`
    this.directory = directory
  }
  get paths(): string[] {
    return [this.log.path, this.offsetIndex.path, this.timeIndex.path, this.txnIndex.path]
  }
  close(): void {
    this.generation++
    this.log.close()
    this.offsetIndex.close()
    this.timeIndex.close()
    this.txnIndex.close()
  }
}

const ignore = (): void => {}
