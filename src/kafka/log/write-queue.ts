/**
 * Pending writes of one log, in order. All appends of a turn are written together: synchronously where that is quick, otherwise with an
 * asynchronous `writev` while the next ones gather.
 */
import type { AppendDone } from './append.ts'
import type { Segment } from './segment.ts'
import type { SyncWrites } from './sync-writes.ts'

/** Measured: at this size a synchronous write costs about as much as one through the thread pool. */
export const smallWriteMax = 64 * 1024
/** Into reserved blocks, larger writes are cheaper, too. One of this size takes about 2 ms. */
const reservedWriteMax = 8 * 1024 * 1024
/** Pieces that are smaller on average are copied into one buffer for a synchronous write, because each piece has a cost. */
const joinedPieceMax = 4 * 1024

interface Group {
  segment: Segment
  position: number
  startOffset: number
  pieces: Uint8Array[]
  size: number
  endOffset: number
  dones: AppendDone[]
  flush: boolean
  joined: Buffer | undefined
  /** The bytes are in the file, but `dones` are not called yet. */
  isInFile: boolean
  /** Called when everything before it is written, to close a segment. Later writes wait for the returned promise. */
  after: (() => Promise<void> | undefined) | undefined
}
export interface Written {
  startOffset: number
  endOffset: number
  dones: AppendDone[]
  flush: boolean
  /** All bytes, if they were joined for the write. */
  joined: Buffer | undefined
}

export class WriteQueue {
  readonly #syncWrites: SyncWrites
  readonly #bufferFor: (size: number) => Buffer
  readonly #written: (written: Written) => void
  /** Reports the failure and returns the error for the waiting appends. */
  readonly #failed: (failure: Error) => Error
  #groups: Group[] = []
  #writing = false
  #idle: (() => void)[] = []
  #failure: Error | undefined

  /**
   * `bufferFor` returns a buffer of this size, in which the pieces of a small write are joined. It is free again when `written` returns.
   */
  constructor({
    syncWrites,
    bufferFor,
    written,
    failed,
  }: {
    syncWrites: SyncWrites
    bufferFor: (size: number) => Buffer
    written: (written: Written) => void
    failed: (failure: Error) => Error
  }) {
    this.#syncWrites = syncWrites
    this.#bufferFor = bufferFor
    this.#written = written
    this.#failed = failed
  }
  get isEmpty(): boolean {
    return this.#groups.length === 0 && !this.#writing
  }

  place(
    segment: Segment,
    pieces: readonly Uint8Array[],
    facts: { position: number; startOffset: number; size: number; endOffset: number; done: AppendDone; flush: boolean },
  ): void {
    let group = this.#groups.at(-1)
    if (!group || group.segment !== segment || group.after || group.isInFile) {
      // Most groups have one append. `slice` allocates a list of exactly its size.
      const { position, startOffset, size, endOffset, done, flush } = facts
      group = {
        segment,
        position,
        startOffset,
        pieces: pieces.slice(),
        size,
        endOffset,
        dones: [done],
        flush,
        joined: undefined,
        isInFile: false,
        after: undefined,
      }
      this.#groups.push(group)
      return
    }
    for (const piece of pieces) group.pieces.push(piece)
    group.size += facts.size
    group.endOffset = facts.endOffset
    group.dones.push(facts.done)
    if (facts.flush) group.flush = true
  }
  /** Calls `done` when everything placed before is written. */
  afterAll(done: AppendDone, segment: Segment, endOffset: number): void {
    this.place(segment, [], { position: segment.size, startOffset: endOffset, size: 0, endOffset, done, flush: false })
  }
  /** Closes `segment` after its last write. Later writes wait for the promise that `after` returns, if any. */
  closing(segment: Segment, after: () => Promise<void> | undefined): void {
    this.#groups.push({
      segment,
      position: segment.size,
      startOffset: -1,
      pieces: [],
      size: 0,
      endOffset: -1,
      dones: [],
      flush: false,
      joined: undefined,
      isInFile: false,
      after,
    })
  }

  /**
   * Writes the pending bytes of the active segment now, and confirms them in their turn. Otherwise a killed process could leave a new
   * segment behind a gap. Large writes are excluded, and everything while a write is in progress, the disk stalls or an earlier segment is
   * not closed yet.
   */
  writeAhead(): void {
    // Only the first group can qualify: writes to other segments wait behind the closing of this one.
    const group = this.#groups[0] as Group | undefined
    if (!group || group.after || group.size === 0 || group.size > smallWriteMax || group.isInFile || this.#writing || this.#failure) return
    try {
      // A new buffer, because the shared one is used by other logs until this group's turn.
      group.isInFile = this.#writeSync(group, [Buffer.concat(group.pieces)])
    } catch {
      // The write is repeated in its turn, where a failure is reported to the waiting appends.
    }
  }
  /** False if the group is left to the thread pool. */
  #writeSync(group: Group, pieces?: readonly Uint8Array[]): boolean {
    const { segment, position, size } = group
    const begun = size <= reservedWriteMax ? this.#syncWrites.begin() : undefined
    if (begun === undefined || (size > smallWriteMax && !segment.reserve(position, size))) return false
    segment.log.file.writeSync(pieces ?? this.#joined(group), position)
    this.#syncWrites.ended(begun, size)
    return true
  }
  write(): void {
    while (!this.#writing && this.#groups.length > 0 && !this.#failure) {
      const group = this.#groups.shift()!
      if (group.after || group.size === 0 || group.isInFile) {
        const closing = this.#finish(group)
        if (closing) return this.#resumeAfter(closing, group, () => {})
        continue
      }
      try {
        group.isInFile = this.#writeSync(group)
      } catch (error) {
        return this.#fail(error as Error, group)
      }
      if (group.isInFile) {
        this.#finish(group)
        continue
      }
      return this.#resumeAfter(
        group.segment.log.with((file) => file.write(group.pieces, group.position)),
        group,
        () => void this.#finish(group),
      )
    }
    if (this.isEmpty) this.#resolveIdle()
  }
  #resumeAfter(step: Promise<unknown>, group: Group, finish: () => void): void {
    this.#writing = true
    step.then(
      () => {
        this.#writing = false
        finish()
        this.write()
      },
      (error: Error) => {
        this.#writing = false
        this.#fail(error, group)
      },
    )
  }
  /** The pieces for a synchronous write, joined if they are small. */
  #joined(group: Group): readonly Uint8Array[] {
    const { pieces, size } = group
    if (size > smallWriteMax || size > pieces.length * joinedPieceMax) return pieces
    const joined = (group.joined = this.#bufferFor(size))
    let at = 0
    for (const piece of pieces) {
      joined.set(piece, at)
      at += piece.length
    }
    return [joined]
  }
  #finish(group: Group): Promise<void> | undefined {
    const { segment } = group
    let closing: Promise<void> | undefined
    try {
      if (group.size > 0) {
        segment.writtenSize = group.position + group.size
        segment.hint(group.startOffset, group.position)
        segment.writeIndexes(group.dones.length > 1)
      }
      closing = group.after?.()
    } catch (error) {
      this.#fail(error as Error, group)
      return undefined
    }
    if (group.dones.length > 0) this.#written(group)
    return closing
  }
  #fail(failure: Error, group: Group): void {
    const waiting = [group, ...this.#groups]
    this.#groups = []
    this.#failure ??= failure
    const error = this.#failed(failure)
    for (const { dones } of waiting) for (const done of dones) done(error)
    this.#resolveIdle()
  }
  /** Rejects everything that waits, and all later writes. */
  fail(failure: Error): void {
    this.#failure ??= failure
    const waiting = this.#groups
    this.#groups = []
    for (const { dones } of waiting) for (const done of dones) done(failure)
    this.#resolveIdle()
  }
  #resolveIdle(): void {
    const idle = this.#idle
    if (idle.length === 0) return
    this.#idle = []
    for (const done of idle) done()
  }
  /** Writes everything that waits, and resolves when it is done. */
  drained(): Promise<void> {
    this.write()
    if (this.isEmpty) return Promise.resolve()
    return new Promise((done) => this.#idle.push(done))
  }
}
