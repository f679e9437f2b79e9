/**
 * Remembers which batches may have reached Kafka while the position of their file is not saved: `kafka-journal.jsonl` in the data folder.
 * After a crash the same batches are sent with the same identity, and brokers that have them do not append them again.
 *
 *     {"version":1}
 *     {"file","since","from","to","path","topic","partition","part","keyless","count",
 *      "producerId","producerEpoch","baseSequence","sum"?,"isTaken"?}
 *
 * A line is flushed to the device before its batch is sent. Each partition has one batch in flight, so a later batch of the same producer
 * proves that Kafka has answered this one. That matters because a broker recognizes only the last five batches of a producer.
 */
import type { Disk, DiskFile } from '../../../host/host.ts'
import { ReservedFile } from '../../tailing/reserved-file.ts'
import { ShipperConfigError } from '../settings.ts'
import type { Span } from './output.ts'

export interface SentBatch extends Span {
  readonly topic: string
  readonly partition: number
  /**
   * The number of this batch among those of the span for this partition. If it is sent again with another identity, it keeps the number.
   */
  readonly part: number
  /** This partition received all events without a key. */
  readonly keyless: boolean
  readonly count: number
  /** The sum of the events' offsets in the file. With other settings or partitions, a batch of the same size has other events. */
  readonly sum?: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  /** Kafka has responded. The batch is not sent again. */
  isTaken?: boolean
}
const version = 1
const lineOf = (batch: SentBatch): string => `${JSON.stringify(batch)}\n`
const head = `${JSON.stringify({ version })}\n`
/** A larger file is rewritten with the lines that are still needed. */
const sizeMax = 1024 * 1024

export const keyOf = ({ file, since, from }: Span): string => `${file} ${since} ${from}`

/** The lines that are still needed, in the order of sending. */
class SentBatches {
  readonly #batches = new Map<string, SentBatch>()
  /** The last batch of each producer in each partition. */
  readonly #last = new Map<string, SentBatch>()

  add(batch: SentBatch): void {
    const { topic, partition, part, producerId } = batch
    const producer = `${producerId} ${topic} ${partition}`
    const before = this.#last.get(producer)
    if (before) before.isTaken = true
    this.#last.set(producer, batch)
    const key = `${keyOf(batch)} ${topic} ${partition} ${part}`
    this.#batches.delete(key)
    this.#batches.set(key, batch)
  }
  forget(spans: ReadonlySet<string>): void {
    for (const [key, batch] of this.#batches) if (spans.has(keyOf(batch))) this.#batches.delete(key)
    for (const [producer, batch] of this.#last) if (spans.has(keyOf(batch))) this.#last.delete(producer)
  }
  [Symbol.iterator](): Iterator<SentBatch> {
    return this.#batches.values()
  }
}

export class KafkaJournal {
  readonly #disk: Disk
  readonly #path: string
  readonly #reserved: ReservedFile
  /** Undefined while lines cannot be appended, such as on a full disk: the next write replaces the whole file. */
  #file: DiskFile | undefined
  #size = 0
  readonly #batches = new SentBatches()
  /** The lines for the next write, which all of them share. */
  #next: { lines: string[]; written: Promise<void> } | undefined
  #written: Promise<void> = Promise.resolve()
  #settled: string[] = []
  /** The spans that were settled when the current save of the positions began. The next save includes them. */
  #saving: string[] = []

  private constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
    this.#reserved = new ReservedFile(disk, path)
  }
  /** `sent`: batches of earlier processes. Needs no free space. */
  static async open(disk: Disk, path: string): Promise<{ journal: KafkaJournal; sent: readonly SentBatch[] }> {
    const journal = new KafkaJournal(disk, path)
    for (const batch of read((await journal.#reserved.read()) ?? '', path)) journal.#batches.add(batch)
    // This reserves disk space. If it fails, the first batch tries again and reports it.
    await journal.#rewrite().catch(() => {})
    return { journal, sent: [...journal.#batches] }
  }
  /** Resolves when the line is on the device. */
  sending(batch: SentBatch): Promise<void> {
    this.#batches.add(batch)
    if (!this.#next) {
      const lines: string[] = []
      this.#next = { lines, written: this.#written.then(() => this.#write(lines)) }
      this.#written = this.#next.written.catch(() => {})
    }
    this.#next.lines.push(lineOf(batch))
    return this.#next.written
  }
  async #write(lines: readonly string[]): Promise<void> {
    this.#next = undefined
    const bytes = Buffer.from(lines.join(''))
    const file = this.#file
    if (!file || this.#size + bytes.length > sizeMax) return this.#rewrite()
    try {
      file.writeSync([bytes], this.#size)
      await file.sync()
      this.#size += bytes.length
    } catch {
      // The reserve counts only for the content that the file has on the device.
      await file
        .truncate(this.#size)
        .then(() => file.sync())
        .catch(() => {})
      await this.#rewrite()
    }
  }
  settled(span: Span): void {
    this.#settled.push(keyOf(span))
  }
  /** A line is deleted at the second save after its span was settled, because the first one may have begun earlier. */
  saved(isLast: boolean): void {
    this.#batches.forget(new Set(isLast ? [...this.#saving, ...this.#settled] : this.#saving))
    this.#saving = isLast ? [] : this.#settled
    this.#settled = []
  }
  async #rewrite(): Promise<void> {
    const text = head + Array.from(this.#batches, lineOf).join('')
    await this.#closeFile()
    if ((await this.#reserved.write(text)) === 'reserve') return
    this.#file = await this.#disk.open(this.#path, 'write')
    this.#size = Buffer.byteLength(text)
  }
  async #closeFile(): Promise<void> {
    const file = this.#file
    this.#file = undefined
    await file?.close().catch(() => {})
  }
  async close(): Promise<void> {
    await this.#written
    // After a failure the old content has more lines, and is still valid.
    await this.#rewrite().catch(() => {})
    await this.#closeFile()
  }
}

function read(text: string, path: string): SentBatch[] {
  const [first, ...lines] = text.split('\n')
  // A power cut may leave zeros of a file that was never flushed.
  if (/^\0*$/.test(first)) return []
  let found: unknown
  try {
    found = (JSON.parse(first) as { version: unknown }).version
  } catch {
    found = first.slice(0, 50)
  }
  if (found !== version)
    throw new ShipperConfigError(
      `${path} has version ${String(found)}; this program reads version ${version}. Remove it to continue. Lines that were being sent to Kafka may then be there twice`,
    )
  return lines.flatMap((line) => {
    try {
      return line === '' ? [] : [JSON.parse(line) as SentBatch]
    } catch {
      // The program ended while it wrote the last line, so that batch was never sent.
      return []
    }
  })
}
