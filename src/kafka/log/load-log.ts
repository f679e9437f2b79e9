/** Opens the directory of one partition: finishes interrupted changes and recovers the segments that were not flushed (`LogLoader`). */
import type { Disk } from '../../host/host.ts'
import { Batch } from '../records/batch.ts'
import { messageCrc } from '../records/legacy.ts'
import { CorruptFileError } from './corrupt-file-error.ts'
import { LeaderEpochs } from './leader-epochs.ts'
import type { LogConfig } from './log-config.ts'
import type { LogContext } from './log-context.ts'
import { cleanedSuffix, deletedSuffix, fileName, parseFileName, partitionFile, suffix, swapSuffix } from './names.ts'
import { parsePartitionMetadata } from './partition-metadata.ts'
import type { LoadedLog } from './log-state.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import { ProducerState } from './producer-state.ts'
import { rebuildProducers } from './rebuild-producers.ts'
import { segmentIndexFor } from './read-segments.ts'
import { recoverSegment } from './recover-segment.ts'
import { Segment, type SegmentEnd } from './segment.ts'

interface LoadRequest {
  topic: string
  partition: number
  logDir: string
  directory: string
  config: LogConfig
  /** The log directory was closed by a clean shutdown. */
  isClean: boolean
  /** From the checkpoints; 0 without an entry. */
  recoveryPoint: number
  logStartOffset: number
  highWatermark: number
}

export async function loadLog(context: LogContext, request: LoadRequest): Promise<LoadedLog> {
  const { host, files } = context
  const { disk } = host
  const { directory, config } = request
  const log = host.logger.named('kafka.log')
  await finishInterrupted(context, directory, config)

  const topicId = await readTopicId(disk, directory)
  const stored = await readEpochs(context, directory)
  let epochsFit = stored !== undefined
  let epochs = stored ?? new LeaderEpochs()
  const epochsRead = stored?.toText()
  // The epochs decide where this replica truncates as a follower, and where its followers truncate.
  const checkEpochs = (end: SegmentEnd | undefined): void => {
    // Entries below the log start are dropped with the records: DeleteRecords may have removed all records of the segment.
    if (!end?.last || end.last.leaderEpoch < 0 || end.nextOffset <= request.logStartOffset) return
    // The first batch of a follower may begin before its first segment.
    if (epochs.at(Math.max(end.last.baseOffset, request.logStartOffset, segments[0].baseOffset)) === end.last.leaderEpoch) return
    const [first] = epochs.entries
    // After a crash the log start may be older than the last DeleteRecords. The epochs of the records that are back are in the batches.
    const wasBelowStart =
      first !== undefined && first.startOffset > end.last.baseOffset && first.epoch >= end.last.leaderEpoch && !request.isClean
    if (epochsFit && !wasBelowStart)
      log.warn('the leader epochs do not match the log; rebuilding them from its batches', {
        directory,
        offset: end.last.baseOffset,
        stored: epochs.at(end.last.baseOffset),
        inBatch: end.last.leaderEpoch,
      })
    epochsFit = false
  }
  const names = await disk.list(directory)
  const bases = new Set<number>()
  const snapshotOffsets: number[] = []
  const hasIndex = new Set<number>()
  for (const name of names) {
    const parsed = parseFileName(name)
    if (parsed?.state !== '') continue
    if (parsed.kind === suffix.log) bases.add(parsed.offset)
    if (parsed.kind === suffix.index) hasIndex.add(parsed.offset)
    if (parsed.kind === suffix.snapshot) snapshotOffsets.push(parsed.offset)
  }
  for (const name of names) {
    const parsed = parseFileName(name)
    if (parsed?.state === '' && parsed.kind !== suffix.log && parsed.kind !== suffix.snapshot && !bases.has(parsed.offset))
      await disk.remove(`${directory}/${name}`)
  }

  let segments: Segment[] = []
  const damaged = new Set<Segment>()
  for (const base of [...bases].sort((a, b) => a - b)) {
    let segment: Segment
    try {
      segment = await Segment.open(files, directory, base, { indexSizeMax: config.segmentIndexBytes })
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error
      log.warn('a transaction index is corrupt; rebuilding it', { error })
      await disk.remove(error.path)
      segment = await Segment.open(files, directory, base, { indexSizeMax: config.segmentIndexBytes })
      damaged.add(segment)
    }
    if (!hasIndex.has(base)) damaged.add(segment)
    segments.push(segment)
  }
  let last = segments[segments.length - 1] as Segment | undefined
  // The end of the log is read from the last segment, also after a clean shutdown.
  let end = request.isClean && last && !damaged.has(last) ? await last.end() : undefined
  if (request.isClean && last && end === undefined) damaged.add(last)

  const firstToRecover = request.isClean
    ? Infinity
    : (segments.findLast((segment) => segment.baseOffset <= request.recoveryPoint)?.baseOffset ?? segments[0]?.baseOffset ?? 0)
  let lostFrom: Segment | undefined
  let recoveredBefore = false
  // Only compaction removes offsets, on this broker or on the one that the records were copied from.
  const hasNoGaps = !config.cleanupPolicy.includes('compact')
  for (const [index, segment] of segments.entries()) {
    if (lostFrom) {
      // Records behind a gap cannot be served.
      for (const path of segment.paths) await disk.remove(path)
      segment.close()
      continue
    }
    if (segment.baseOffset < firstToRecover && !damaged.has(segment)) {
      segment.isSynced = segment.isDataSynced = true
      continue
    }
    // Recovery takes the epochs of a segment from its batches. Those of earlier segments must be correct already.
    if (index > 0 && !recoveredBefore) checkEpochs(await segments[index - 1].end())
    recoveredBefore = true
    const producers = new ProducerState()
    await rebuildProducers(context, producers, {
      directory,
      segments: segments.slice(0, index),
      snapshotOffsets,
      logStartOffset: request.logStartOffset,
      endOffset: segment.baseOffset,
      damaged: forget(snapshotOffsets),
    })
    const keepTail =
      request.isClean || segment.baseOffset < firstToRecover
        ? (position: number, size: number) => setTailAside(context, segment, position, size)
        : undefined
    const recovered = await recoverSegment(segment, { producers, epochs, indexIntervalBytes: config.indexIntervalBytes, keepTail })
    // A segment is trimmed after the next one begins, so a crash may leave preallocated space in any of them.
    const isPreallocated = config.preallocate && recovered.isUnused
    if (recovered.cut > 0 && !isPreallocated) {
      log.warn('a segment was truncated at its first invalid batch', {
        file: segment.log.path,
        position: segment.size,
        bytes: recovered.cut,
        reason: recovered.reason,
      })
      if (index < segments.length - 1) lostFrom = segment
    }
    const next = segments[index + 1] as Segment | undefined
    // After a power failure a segment may exist although an older one has lost records. Apache's broker serves such a log with its gap. In
    // a compacted topic an empty last segment shows that the gap does not come from compaction: the log's end is lost.
    // Preallocated space shows the same, because compacted segments have none.
    const isGap =
      next !== undefined &&
      next.baseOffset > recovered.nextOffset &&
      (hasNoGaps || isPreallocated || (next.size === 0 && index === segments.length - 2))
    if (!lostFrom && isGap && segment.baseOffset >= firstToRecover) {
      lostFrom = segment
      log.warn('a segment lost records in a power failure', {
        file: segment.log.path,
        nextOffset: recovered.nextOffset,
        nextSegment: next.baseOffset,
      })
    }
    if (index === segments.length - 1 || lostFrom) end = recovered
  }
  if (lostFrom) {
    const lost = segments.slice(segments.indexOf(lostFrom) + 1)
    log.warn('removing the segments behind a truncated one', { directory, bases: lost.map((segment) => segment.baseOffset) })
    segments = segments.slice(0, segments.indexOf(lostFrom) + 1)
  }
  last = segments[segments.length - 1]
  end ??= await last?.end()
  let endOffset = end?.nextOffset ?? last?.baseOffset ?? request.logStartOffset
  checkEpochs(end)
  if (!epochsFit) epochs = await epochsOf(segments)

  if (endOffset < request.logStartOffset && segments.length > 0) {
    log.warn('the log ends before its start offset; starting it empty at that offset', {
      directory,
      endOffset,
      logStartOffset: request.logStartOffset,
    })
    for (const segment of segments) {
      segment.close()
      for (const path of segment.paths) await disk.remove(path)
    }
    segments = []
  }
  let directoryChanged = !request.isClean
  if (segments.length === 0) {
    segments = [
      Segment.create(files, directory, request.logStartOffset, { indexSizeMax: config.segmentIndexBytes, createdMs: host.clock.now() }),
    ]
    endOffset = request.logStartOffset
    directoryChanged = true
  }
  const logStartOffset = Math.max(request.logStartOffset, segments[0].baseOffset)
  if (!request.isClean) epochs = await withEarlierEpochs(epochs, segments, logStartOffset)
  epochs.truncateEnd(endOffset)
  epochs.truncateStart(logStartOffset)
  // Each durable write delays the start, and most of thousands of logs have not changed.
  if (epochs.toText() !== epochsRead) await saveEpochs(disk, directory, epochs)

  const kept = await removeStraySnapshots(
    disk,
    directory,
    snapshotOffsets,
    new Set(segments.map((segment) => segment.baseOffset)),
    endOffset,
  )
  const producers = new ProducerState()
  if (kept.length > 0 || !request.isClean)
    await rebuildProducers(context, producers, {
      directory,
      segments,
      snapshotOffsets: kept,
      logStartOffset,
      endOffset,
      damaged: forget(kept),
    })
  // A clean shutdown without any snapshot: the log was written by a version without producer state.
  else producers.endOffset = endOffset
  const snapshotsToSync: string[] = []
  if (!request.isClean && endOffset > logStartOffset && !kept.includes(endOffset)) {
    const path = `${directory}/${fileName(endOffset, suffix.snapshot)}`
    await disk.replaceFile(path, encodeSnapshot(producers.toSnapshot()), { durable: false })
    kept.push(endOffset)
    snapshotsToSync.push(path)
  }
  return {
    topic: request.topic,
    partition: request.partition,
    topicId,
    directory,
    logDir: request.logDir,
    segments,
    producers,
    epochs,
    snapshotOffsets: kept,
    logStartOffset,
    recoveryPoint: request.isClean ? endOffset : Math.min(request.recoveryPoint, endOffset),
    highWatermark: request.highWatermark,
    directoryChanged,
    snapshotsToSync,
  }
}

/** Finishes interrupted deletions. Undoes interrupted cleanings, or finishes them when all their files were renamed to `.swap`. */
async function finishInterrupted({ host, files }: LogContext, directory: string, { cleanupPolicy }: LogConfig): Promise<void> {
  const { disk } = host
  const names = await disk.list(directory)
  let swaps: { name: string; offset: number; kind: string }[] = []
  const cleaned: string[] = []
  let cleanedMin = Infinity
  for (const name of names) {
    const parsed = parseFileName(name)
    if (name.endsWith(deletedSuffix) || name.endsWith('.tmp')) await disk.remove(`${directory}/${name}`)
    else if (parsed?.state === cleanedSuffix) {
      cleaned.push(name)
      cleanedMin = Math.min(cleanedMin, parsed.offset)
    } else if (parsed?.state === swapSuffix) swaps.push({ name, offset: parsed.offset, kind: parsed.kind })
  }
  for (const { name, offset } of swaps) if (offset >= cleanedMin) await disk.remove(`${directory}/${name}`)
  for (const name of cleaned) await disk.remove(`${directory}/${name}`)
  swaps = swaps.filter(({ offset }) => offset < cleanedMin)
  let from = Infinity
  let to = 0
  for (const { offset, name } of swaps.filter(({ kind }) => kind === suffix.log)) {
    const { nextOffset, size, problem: damage } = await readThrough(files, directory, { name, offset })
    const problem = damage ?? (size === 0 && !cleanupPolicy.includes('compact') ? 'it is empty, and the topic is not compacted' : undefined)
    // The segments that it should replace may be intact, and there must be a newer one, which is never compacted. Otherwise the `.swap` is
    // all there is, and recovery keeps its readable part.
    if (problem !== undefined && (names.includes(fileName(offset, suffix.log)) || !names.some((other) => isSegmentBehind(other, offset)))) {
      const aside = `${directory}/${name}.damaged`
      await disk.rename(`${directory}/${name}`, aside)
      for (const other of swaps) if (other.offset === offset && other.name !== name) await disk.remove(`${directory}/${other.name}`)
      swaps = swaps.filter((other) => other.offset !== offset)
      host.logger
        .named('kafka.log')
        .error('a compacted segment is damaged and does not replace the original segments; the damaged file is kept under another name', {
          file: `${directory}/${name}`,
          because: problem,
          as: aside,
        })
      continue
    }
    from = Math.min(from, offset)
    to = Math.max(to, nextOffset)
  }
  for (const name of from < to ? names : []) {
    const parsed = parseFileName(name)
    if (parsed?.state === '' && parsed.offset >= from && parsed.offset < to) await disk.remove(`${directory}/${name}`)
  }
  for (const { name } of swaps) await disk.rename(`${directory}/${name}`, `${directory}/${name.slice(0, -swapSuffix.length)}`)
}
function isSegmentBehind(name: string, offset: number): boolean {
  const parsed = parseFileName(name)
  return parsed?.kind === suffix.log && parsed.state === '' && parsed.offset > offset
}
/** Where the batches of a `.swap` file end, and the problem of the first invalid one. */
async function readThrough(
  files: LogContext['files'],
  directory: string,
  { name, offset }: { name: string; offset: number },
): Promise<{ nextOffset: number; size: number; problem: string | undefined }> {
  const facts = await files.disk.facts(`${directory}/${name}`)
  const segment = new Segment(files, directory, offset, {
    size: facts?.size ?? 0,
    createdMs: 0,
    offsetEntries: 0,
    timeEntries: 0,
    indexSizeMax: 0,
    ending: swapSuffix,
  })
  let nextOffset = offset
  let problem: string | undefined
  try {
    for await (const { batch } of segment.batches(0, segment.size, (position, reason) => (problem = `at byte ${position}: ${reason}`))) {
      if ((batch.isLegacy ? messageCrc(batch.bytes, batch.at) : batch.computeCrc()) !== batch.crc)
        problem ??= `the batch at offset ${batch.baseOffset} has a wrong checksum`
      nextOffset = Math.max(nextOffset, batch.nextOffset)
    }
  } finally {
    segment.close()
  }
  return { nextOffset, size: segment.size, problem }
}

async function readTopicId(disk: Disk, directory: string): Promise<string | undefined> {
  const path = `${directory}/${partitionFile.metadata}`
  const facts = await disk.facts(path)
  // A crash during the creation leaves an empty file. The next LeaderAndIsr contains the id.
  if (!facts || facts.size === 0) return undefined
  return parsePartitionMetadata(path, (await disk.readFile(path)).toString('utf8'))
}
/** Undefined when the file cannot be read. */
async function readEpochs({ host }: LogContext, directory: string): Promise<LeaderEpochs | undefined> {
  const path = `${directory}/${partitionFile.epochs}`
  if (!(await host.disk.facts(path))) return new LeaderEpochs()
  try {
    return LeaderEpochs.parse(path, (await host.disk.readFile(path)).toString('utf8'))
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error
    host.logger.named('kafka.log').warn('the leader epochs cannot be read; rebuilding them from the batches of the log', { error })
    return undefined
  }
}
/** DeleteRecords drops epochs at once, and reaches the checkpoint later. A crash in between brings records back without epochs. */
async function withEarlierEpochs(epochs: LeaderEpochs, segments: readonly Segment[], logStartOffset: number): Promise<LeaderEpochs> {
  const knownFrom = epochs.entries.at(0)?.startOffset ?? 0
  if (knownFrom <= logStartOffset) return epochs
  const all = new LeaderEpochs()
  reading: for (const segment of segments.slice(segmentIndexFor(segments, logStartOffset)))
    for await (const { batch } of segment.batches(0, segment.writtenSize)) {
      // Messages of the old formats have no epochs.
      if (batch.baseOffset >= knownFrom || batch.isLegacy) break reading
      if (batch.partitionLeaderEpoch > all.latest) all.assign(batch.partitionLeaderEpoch, batch.baseOffset)
    }
  for (const { epoch, startOffset } of epochs.entries) all.assign(epoch, startOffset)
  return all
}
async function epochsOf(segments: readonly Segment[]): Promise<LeaderEpochs> {
  const epochs = new LeaderEpochs()
  for (const segment of segments)
    for await (const { bytes, end } of segment.stretches(0, segment.writtenSize, { sizeAbout: 1 << 20, reuse: true }))
      for (let at = 0; at < end;) {
        const batch = new Batch(bytes, at)
        if (batch.partitionLeaderEpoch > epochs.latest) epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset)
        at += batch.size
      }
  return epochs
}
const forget =
  (offsets: number[]) =>
  (offset: number): void =>
    void offsets.splice(offsets.indexOf(offset), 1)
const saveEpochs = (disk: Disk, directory: string, epochs: LeaderEpochs): Promise<void> =>
  disk.replaceFile(`${directory}/${partitionFile.epochs}`, epochs.toText())

/** Keeps the newest snapshot and those at the base offset of a segment; returns their offsets. */
async function removeStraySnapshots(
  disk: Disk,
  directory: string,
  offsets: readonly number[],
  bases: ReadonlySet<number>,
  endOffset: number,
): Promise<number[]> {
  const newest = Math.max(...offsets.filter((offset) => offset <= endOffset))
  const kept: number[] = []
  for (const offset of offsets) {
    if (offset <= endOffset && (offset === newest || bases.has(offset))) kept.push(offset)
    else await disk.remove(`${directory}/${fileName(offset, suffix.snapshot)}`)
  }
  return kept
}
/** Copies acknowledged bytes that recovery is about to cut off to a file that brokers ignore. */
async function setTailAside({ host }: LogContext, segment: Segment, position: number, size: number): Promise<void> {
  const path = `${segment.log.path}.damaged-from-${position}`
  const target = await host.disk.open(path, 'create')
  try {
    const chunk = Buffer.allocUnsafe(Math.min(size, 1 << 20))
    for (let done = 0; done < size;) {
      const at = position + done
      const read = await segment.log.with((file) => file.read(chunk.subarray(0, Math.min(chunk.length, size - done)), at))
      if (read === 0) break
      await target.write([chunk.subarray(0, read)], done)
      done += read
    }
    await target.sync()
  } finally {
    await target.close()
  }
  host.logger.named('kafka.log').error('damaged bytes of a cleanly closed log were cut off and saved in a file', {
    file: segment.log.path,
    position,
    bytes: size,
    savedAs: path,
  })
}
