/**
 * Appends transactions to the log, with one write and one fdatasync for all that wait. Files are extended in advance, as by Apache's
 * server.
 */
import { dirname, join } from 'node:path'
import type { DiskFile, Host, Logger } from '../../host/host.ts'
import { Distribution } from '../../metrics/latency.ts'
import { entryExtraSize, logHeader, logHeaderSize, writeEntry } from './log-format.ts'
import { hexZxid } from './folders.ts'
import { StorageError } from './storage-error.ts'

interface LogWriterConfig {
  /** The bytes by which a file is extended in advance (`preAllocSize`, which is in KiB). 0 means none. */
  readonly preallocSize: number
  /** If false, transactions are acknowledged before they are on the device (`forceSync`). */
  readonly forceSync: boolean
  /** The duration above which an fsync is logged (`fsync.warningthresholdms`). */
  readonly fsyncWarningMs: number
}

/** Up to this size, a synchronous write to the page cache is cheaper than one in the thread pool. */
const writeSyncMax = 1024 * 1024
/** Groups up to this size are copied into one buffer. Only a small buffer is kept for reuse. */
const scratchMax = 4 * 1024 * 1024
const scratchKept = 256 * 1024
/**
 * After a synchronous write that took longer than this, some writes are asynchronous. Not for long, because the processor may have been
 * busy, and an asynchronous write costs two changes of thread.
 */
const slowWriteMs = 10
const slowWritesKept = 100
/**
 * An extended file has no blocks yet, so the fdatasync after a write into a new block also has to save the file system's records. Zeros
 * allocate the blocks for many small groups at once. Larger groups reach a new block every time anyway, and would write everything twice.
 */
const zerosSize = 256 * 1024
const smallGroupMax = 1024

interface Waiter {
  readonly resolve: () => void
  readonly reject: (cause: unknown) => void
}

export class LogWriter {
  readonly #host: Host
  readonly #logger: Logger
  readonly #folder: string
  readonly #config: LogWriterConfig
  #file: DiskFile | undefined
  #position = 0
  #fileSize = 0
  /** The file has blocks up to here. */
  #writtenTo = 0
  /** The transactions that are not written yet, and the size of their log entries. */
  #waiting: Buffer[] = []
  #waitingSize = 0
  #firstZxid: bigint | undefined
  #waiters: Waiter[] = []
  /** The callers that wait for the group that is being written. */
  #flying: Waiter[] = []
  #flushing: Promise<void> | undefined
  #rollWanted = false
  #held: Promise<void> | undefined
  #failure: unknown
  #asynchronous = 0
  #scratch = Buffer.alloc(0)
  readonly fsyncMs = new Distribution()
  readonly batchSize = new Distribution()
  slowFsyncCount = 0

  constructor(host: Host, folder: string, config: LogWriterConfig) {
    this.#host = host
    this.#logger = host.logger.named('zookeeper.storage')
    this.#folder = folder
    this.#config = config
  }

  /** Queues a transaction. `bytes` must not change until it is written. */
  append(zxid: bigint, bytes: Buffer): void {
    this.#firstZxid ??= zxid
    this.#waiting.push(bytes)
    this.#waitingSize += bytes.length + entryExtraSize
  }

  /** Writes no queued or new transaction before the promise has settled. */
  hold(until: Promise<unknown>): void {
    const held = until
      .then(
        () => {},
        () => {},
      )
      .then(() => {
        if (this.#held === held) this.#held = undefined
      })
    this.#held = held
  }

  /** Resolves when everything appended so far is durable. The first failure is final: every later call rejects with it. */
  flushed(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure as Error)
    if (this.#waiting.length === 0 && !this.#flushing) return Promise.resolve()
    // If nothing is queued, wait for the group that is being written.
    const waiters = this.#waiting.length === 0 ? this.#flying : this.#waiters
    const done = new Promise<void>((resolve, reject) => waiters.push({ resolve, reject }))
    this.#flushing ??= this.#flushAll()
    return done
  }

  /** Begins a new file with the next transaction. */
  roll(): void {
    this.#rollWanted = true
  }

  /** Writes all queued transactions and closes the file. Truncates it to its content, so that the next start finds its end at once. */
  async close(): Promise<void> {
    try {
      await this.flushed()
    } finally {
      await this.#closeFile()
    }
  }

  /** The same, but the next transaction begins a new file. */
  async rest(): Promise<void> {
    await this.flushed()
    this.#rollWanted = false
    await this.#closeFile()
  }

  /** Writes one group after the other, until the queue is empty. While one is written, the next one forms. */
  async #flushAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      if (this.#held) {
        await this.#held
        continue
      }
      const waiting = this.#waiting
      const size = this.#waitingSize
      const waiters = (this.#flying = this.#waiters)
      const firstZxid = this.#firstZxid!
      this.#waiting = []
      this.#waitingSize = 0
      this.#waiters = []
      this.#firstZxid = undefined
      try {
        await this.#writeGroup(waiting, size, firstZxid)
      } catch (cause) {
        this.#failure = new StorageError(
          this.#file?.path ?? this.#folder,
          this.#position,
          `writing ${waiting.length} transactions failed; nothing more is acknowledged until the server has been restarted`,
          { cause },
        )
        for (const waiter of [...waiters, ...this.#waiters]) waiter.reject(this.#failure)
        this.#waiters = []
        break
      }
      for (const waiter of waiters) waiter.resolve()
    }
    this.#flushing = undefined
  }

  async #writeGroup(transactions: readonly Buffer[], size: number, firstZxid: bigint): Promise<void> {
    if (this.#rollWanted) {
      this.#rollWanted = false
      await this.#closeFile()
    }
    const fresh = this.#file === undefined
    const file = (this.#file ??= await this.#create(firstZxid))
    const pieces = fresh ? [logHeader(), ...this.#entries(transactions, size)] : this.#entries(transactions, size)
    const from = fresh ? 0 : this.#position
    const end = from + size + (fresh ? logHeaderSize : 0)
    const { preallocSize } = this.#config
    // Like Apache's server, extend the file before its last 4 KiB are reached, so that an append rarely changes the size.
    if (preallocSize > 0 && end + 4096 >= this.#fileSize) {
      const ahead = fresh ? logHeaderSize + preallocSize : this.#fileSize + preallocSize
      this.#fileSize = end >= ahead ? end + preallocSize - (end % preallocSize) : ahead
      file.truncateSync(this.#fileSize)
    }
    const zeros = this.#config.forceSync && size <= smallGroupMax && end > this.#writtenTo ? Math.min(zerosSize, this.#fileSize - end) : 0
    if (zeros > 0) pieces.push(Buffer.alloc(zeros))
    this.#writtenTo = Math.max(this.#writtenTo, end, end + zeros)
    const writing = this.#write(file, pieces, from, size)
    // Without a promise in between, the device begins before the caller does other work.
    if (writing) await writing
    this.#position = end
    this.batchSize.add(transactions.length)
    if (this.#config.forceSync) await this.#sync(file)
    // The new file's name must be durable, too.
    if (fresh && this.#config.forceSync) await this.#host.disk.syncDirectory(this.#folder)
  }

  async #create(firstZxid: bigint): Promise<DiskFile> {
    const path = join(this.#folder, `log.${hexZxid(firstZxid)}`)
    const file = await this.#host.disk.open(path, 'create')
    if ((await file.size()) > 0) {
      await file.close()
      throw new StorageError(
        path,
        undefined,
        'already exists, although it would begin with the next transaction. The folder was changed while the server was running',
      )
    }
    this.#position = this.#fileSize = this.#writtenTo = 0
    return file
  }

  /** Returns the log entries of a group, in one buffer unless they are very large. */
  #entries(transactions: readonly Buffer[], size: number): Buffer[] {
    if (size > scratchMax) {
      return transactions.map((transaction) => {
        const entry = Buffer.allocUnsafe(transaction.length + entryExtraSize)
        writeEntry(transaction, entry, 0)
        return entry
      })
    }
    let into = this.#scratch
    if (into.length < size) {
      into = Buffer.allocUnsafe(size > scratchKept ? size : Math.min(scratchKept, Math.max(4096, size * 2)))
      if (size <= scratchKept) this.#scratch = into
    }
    let at = 0
    for (const transaction of transactions) at = writeEntry(transaction, into, at)
    return [into.subarray(0, at)]
  }

  #write(file: DiskFile, pieces: readonly Buffer[], position: number, size: number): Promise<void> | undefined {
    if (size > writeSyncMax || this.#asynchronous > 0) {
      if (this.#asynchronous > 0) this.#asynchronous--
      return file.write(pieces, position)
    }
    const { clock } = this.#host
    const began = clock.monotonic()
    file.writeSync(pieces, position)
    if (clock.monotonic() - began > slowWriteMs) this.#asynchronous = slowWritesKept
    return undefined
  }

  async #sync(file: DiskFile): Promise<void> {
    const { clock } = this.#host
    const began = clock.monotonic()
    await file.sync()
    const took = clock.monotonic() - began
    this.fsyncMs.add(took)
    if (took <= this.#config.fsyncWarningMs) return
    this.slowFsyncCount++
    this.#logger.warn('fsync of the transaction log was slow, which delays every write', {
      path: dirname(file.path),
      tookMs: Math.round(took),
      fileSize: this.#fileSize || this.#position,
    })
  }

  async #closeFile(): Promise<void> {
    const file = this.#file
    this.#file = undefined
    if (!file) return
    try {
      if (this.#failure === undefined && this.#fileSize > this.#position) await file.truncate(this.#position)
    } finally {
      await file.close()
    }
  }
}
