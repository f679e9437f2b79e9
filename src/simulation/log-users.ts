/** Uses the log of one partition and removes parts of it, as a broker does for clients, leaders, administrators and the controller. */
import type { LogManager } from '../kafka/log/log-manager.ts'
import type { PartitionLog } from '../kafka/log/partition-log.ts'
import { isRefused } from '../kafka/log/append.ts'
import { recordsOf, batchesIn } from '../kafka/records/decode.ts'
import { encodeBatch } from '../kafka/records/encode.ts'
import { Violation } from './checkers/violation.ts'
import { seededRandom, type SeededRandom } from './random.ts'
import type { World } from './world.ts'

/** The logs of one start of a broker. */
export interface UsedLogs {
  readonly logs: LogManager
  /** Never resolves if the process is killed meanwhile. */
  readonly sleep: (ms: number) => Promise<void>
  isOver: boolean
}
interface LogUserFacts {
  readonly world: World
  readonly topic: string
  readonly logDirs: readonly string[]
  readonly isCompacted: boolean
}

export class LogUser {
  readonly counts = new Map<string, number>()
  /** Stays set if the process is killed during a truncation, until `check` runs after the restart. */
  isTruncating = false
  readonly #facts: LogUserFacts
  readonly #random: SeededRandom
  /** The acknowledged records that were not truncated since, by offset. */
  readonly #written = new Map<number, string>()
  /** Base offsets of batches. Leaders never truncate a log within a batch. */
  readonly #batches = new Set<number>()
  #sequence = 0
  /** The logs of the last start that used the partition. */
  #used: LogManager | undefined
  /** The log start of the replica that was last replaced by its copy. A crash may bring that replica back. */
  #startBeforeMove = 0

  constructor(facts: LogUserFacts) {
    this.#facts = facts
    this.#random = seededRandom(facts.world.random.below(0x7fff_ffff))
  }

  get topic(): string {
    return this.#facts.topic
  }
  async use(used: UsedLogs): Promise<void> {
    this.#used = used.logs
    await Promise.all([this.#change(used), this.#read(used), this.#read(used)]).catch(this.#facts.world.fail)
  }
  /** Checks that every acknowledged record from the log start offset of the previous process on is in the log. */
  async check(logs: LogManager): Promise<void> {
    this.isTruncating = false
    const log = logs.get(this.#facts.topic, 0)
    if (!log) return
    log.setHighWatermark(log.logEndOffset)
    const found = new Map<number, string>()
    for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
      const next = await this.#readAt(log, offset, found)
      if (next === offset) break
      offset = next
    }
    if (this.#facts.isCompacted) return
    const start = Math.max(this.#used?.get(this.#facts.topic, 0)?.logStartOffset ?? 0, this.#startBeforeMove)
    for (const offset of this.#written.keys()) if (offset < start) this.#written.delete(offset)
    for (const [offset, value] of this.#written)
      if (found.get(offset) !== value)
        this.#facts.world.fail(
          new Violation(
            'acknowledged records are in the log',
            `${log.name} has ${found.get(offset)} at ${offset}, where ${value} was written; it has ${log.logStartOffset} to ${log.logEndOffset}`,
          ),
        )
  }

  #count(what: string, at?: number): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
    if (at !== undefined) this.#facts.world.trace(`${this.#facts.topic} ${what} ${at}`)
  }
  async #change(used: UsedLogs): Promise<void> {
    const { logs } = used
    const { topic } = this.#facts
    while (!used.isOver) {
      const log = await logs.create(topic, 0, { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' })
      const dice = this.#random.below(100)
      if (dice < 80) await this.#append(log)
      else if (dice < 86) await this.#deleteRecords(log)
      else if (dice < 92) {
        // A broker truncates the copy of an interrupted move by its leader epochs, which this run does not have.
        await logs.dropFuture(topic, 0)
        await (dice < 90 ? this.#truncate(log) : this.#startAnew(log))
      } else if (dice < 95) await this.#move(used, log)
      else if (dice < 97) await this.#deleteTopic(logs)
      await used.sleep(this.#random.next() * 2)
    }
  }
  /** Appends several batches without waiting in between. */
  async #append(log: PartitionLog): Promise<void> {
    const appends: Promise<void>[] = []
    for (let left = 1 + this.#random.below(6); left > 0; left--) {
      const values = Array.from({ length: 1 + this.#random.below(3) }, () => `value ${this.#sequence++}`)
      const records = values.map((value) => ({ key: `key ${this.#random.below(9)}`, value, timestamp: Math.floor(this.#facts.world.now) }))
      // Each batch has a producer of its own. That fills the producer snapshots, and truncations break no sequence.
      const batch = encodeBatch(records, this.#random.chance(0.2) ? { producerId: this.#sequence, producerEpoch: 0, baseSequence: 0 } : {})
      appends.push(
        new Promise((written, failed) => {
          const outcome = log.append(batch, { leaderEpoch: 0, origin: 'client' }, (failure) => {
            if (failure) return failed(failure)
            if (isRefused(outcome)) return
            this.#batches.add(outcome.baseOffset)
            values.forEach((value, index) => this.#written.set(outcome.baseOffset + index, value))
            log.setHighWatermark(log.logEndOffset)
            written()
          })
          if (isRefused(outcome)) failed(new Error(outcome.message))
        }),
      )
    }
    this.#count('appends', log.nextOffset)
    await Promise.all(appends)
  }
  async #deleteRecords(log: PartitionLog): Promise<void> {
    const before = log.logStartOffset + this.#random.below(log.highWatermark - log.logStartOffset + 1)
    this.#count('deletions of records', before)
    await log.deleteRecords(before)
  }
  async #truncate(log: PartitionLog): Promise<void> {
    // Records below the decided offset were compacted, and are never truncated.
    const from = Math.max(log.logStartOffset, this.#facts.isCompacted ? log.decidedOffset : 0)
    const places = [...this.#batches].filter((offset) => offset >= from && offset < log.logEndOffset)
    const to = places[this.#random.below(places.length + 1)] ?? log.logEndOffset
    this.#count('truncations', to)
    this.#forget(to)
    await this.#truncating(log.truncateTo(to))
  }
  async #startAnew(log: PartitionLog): Promise<void> {
    const at = log.logEndOffset + this.#random.below(3)
    this.#count('new beginnings', at)
    this.#forget(0)
    await this.#truncating(log.startAt(at))
  }
  async #truncating(truncation: Promise<void>): Promise<void> {
    this.isTruncating = true
    await truncation
    this.isTruncating = false
  }
  async #deleteTopic(logs: LogManager): Promise<void> {
    this.#count('deletions of topics', 0)
    this.#forget(0)
    await logs.delete(this.#facts.topic, 0)
  }
  #forget(from: number): void {
    this.#startBeforeMove = Math.min(this.#startBeforeMove, from)
    for (const offsets of [this.#written, this.#batches]) for (const offset of offsets.keys()) if (offset >= from) offsets.delete(offset)
  }
  /** Copies the replica into another log directory, and replaces it by the copy. Retention continues in both. */
  async #move({ logs, sleep }: UsedLogs, log: PartitionLog): Promise<void> {
    const { topic, logDirs } = this.#facts
    const future = await logs.createFuture(
      log,
      logDirs.find((path) => path !== log.logDir)!,
    )
    for (let tries = 0; tries < 200; tries++) {
      if (future.logEndOffset < log.logStartOffset) await this.#truncating(future.startAt(log.logStartOffset))
      const read = await log.read({ offset: future.logEndOffset, maxBytes: 1_000, minOneBatch: true, upTo: log.highWatermark })
      if (isRefused(read)) continue
      const bytes = Buffer.concat(read.slices)
      if (bytes.length > 0)
        await new Promise<void>(
          (written, failed) =>
            void future.append(bytes, { leaderEpoch: 0, origin: 'replication' }, (failure) => (failure ? failed(failure) : written())),
        )
      future.setHighWatermark(log.highWatermark)
      if (logs.replaceByFuture(log, future)) {
        this.#startBeforeMove = log.logStartOffset
        return this.#count('moves', future.logEndOffset)
      }
      await sleep(0.1)
    }
    await logs.dropFuture(topic, 0)
  }

  /** Reads like a consumer, at a random offset or by timestamp. */
  async #read(used: UsedLogs): Promise<void> {
    const { world, topic } = this.#facts
    while (!used.isOver) {
      await used.sleep(this.#random.next() * 8)
      const log = used.logs.get(topic, 0)
      if (!log) continue
      const at = log.logStartOffset + this.#random.below(log.logEndOffset - log.logStartOffset + 1)
      try {
        if (this.#random.chance(0.7)) await this.#readAt(log, at, new Map())
        else if (this.#random.chance(0.5)) await log.offsetForTimestamp(BigInt(Math.floor(world.now - this.#random.below(100))))
        else await log.offsetOfMaxTimestamp()
      } catch (error) {
        // Reading a deleted or moved topic may fail.
        if (used.logs.get(topic, 0) === log) throw error
      }
      this.#count('reads')
    }
  }
  /** Adds the records of one read to `found`, and returns the offset to continue at. */
  async #readAt(log: PartitionLog, offset: number, found: Map<number, string>): Promise<number> {
    const read = await log.read({ offset, maxBytes: 1 + this.#random.below(3_000), minOneBatch: true, upTo: log.logEndOffset })
    if (isRefused(read)) {
      if (read.errorCode === 1) return Math.max(offset, log.logStartOffset)
      throw new Violation('existing records can be read', `${log.name} at ${offset}: ${read.message}`)
    }
    let next = offset
    const bytes = Buffer.concat(read.slices)
    for (const batch of batchesIn(bytes)) {
      for (const record of recordsOf(batch)) found.set(record.offset, String(record.value))
      next = batch.nextOffset
    }
    return next
  }
}
