/**
 * Stores events on disk between inputs and filters, so that events from syslog or HTTP survive a crash and can wait for slow outputs. An
 * event is acknowledged to its input when it is synced, and deleted when every output has accepted it. After a crash, an event keeps its id
 * when it is read again, so it replaces its document in an index.
 */
import { dirname, join } from 'node:path'
import { readJson, writeJson } from '../../../text/json.ts'
import type { DiskFile, Host, Lock } from '../../../host/host.ts'
import { Retries, troubleLog } from '../../../host/retries.ts'
import { Event, type Fields } from '../event/event.ts'
import type { FieldReferences } from '../event/field-reference.ts'
import type { Deliver } from '../deliver.ts'
import { openPage, pageHeaderSize, QueueFormatError, readRecords, recordOf } from './page-file.ts'

export interface PersistedQueueOptions {
  readonly host: Host
  readonly references: FieldReferences
  readonly folder: string
  /** `queue.max_bytes`: inputs wait while the queue is larger. */
  readonly bytesMax?: number
  /** `queue.page_capacity` */
  readonly pageBytesMax?: number
  /** `queue.drain`: a stop waits until the queue is empty. */
  readonly drains?: boolean
}
/** `queue.json`: the name of the queue and the limit of its event numbers. It is synced before a number from `nextNumber` on is used. */
interface Identity {
  readonly version: 1
  readonly queueId: string
  readonly nextNumber: number
}
/** `position.json`: the position of the delivered events. It is not synced: if it is lost, events are delivered again with the same ids. */
interface Position {
  readonly page: number
  readonly position: number
}
interface Put {
  readonly events: readonly Event[]
  readonly done: () => void
  readonly fail: (error: Error) => void
}
const MiB = 1024 * 1024
const numbersAhead = 1_000_000
const batchCountMax = 1_000
const batchBytesMax = 4 * MiB

export class PersistedQueue {
  readonly #options: Required<PersistedQueueOptions>
  readonly #writeRetries: Retries
  readonly #readRetries: Retries
  #lock: Lock | undefined
  #queueId = ''
  #number = 0
  #numberLimit = 0
  /** The sizes of the existing pages. The first page is read, the last one written. */
  readonly #pages = new Map<number, number>()
  #writing: { page: number; file: DiskFile } | undefined
  #reading: { page: number; file: DiskFile } | undefined
  #readPage = 0
  #readPosition = pageHeaderSize
  #puts: Put[] = []
  #isWriting = false
  #saving: Promise<void> = Promise.resolve()
  #written: Promise<void> = Promise.resolve()
  #running: Promise<void> = Promise.resolve()
  #isClosed = false
  #wake: () => void = () => {}
  #waitingCount = 0

  constructor(options: PersistedQueueOptions) {
    this.#options = { bytesMax: 1024 * MiB, pageBytesMax: 64 * MiB, drains: false, ...options }
    const { host, folder } = options
    this.#writeRetries = new Retries(host.timers, troubleLog(host, 'the persisted queue cannot be written; inputs wait', { folder }))
    this.#readRetries = new Retries(host.timers, troubleLog(host, 'events of the persisted queue were not delivered; trying again'))
  }
  /** The number of bytes that are not delivered yet. */
  get size(): number {
    let size = 0
    for (const [page, bytes] of this.#pages)
      size += page === this.#readPage ? bytes - this.#readPosition : page > this.#readPage ? bytes - pageHeaderSize : 0
    return Math.max(0, size)
  }
  get bytesMax(): number {
    return this.#options.bytesMax
  }
  /** The events that were added since the start and are not delivered yet. */
  get count(): number {
    return this.#waitingCount
  }

  /** Resolves when the events are synced. Waits while the queue or the disk is full. */
  async put(events: readonly Event[]): Promise<void> {
    await new Promise<void>((done, fail) => {
      this.#puts.push({ events, done, fail })
      if (!this.#isWriting) this.#written = this.#write()
    })
  }
  /** All waiting events are written together and share one sync. */
  async #write(): Promise<void> {
    const { host, bytesMax } = this.#options
    this.#isWriting = true
    let wasFull = false
    while (this.#puts.length > 0) {
      if (this.#isClosed) {
        for (const { fail } of this.#puts.splice(0)) fail(new Error('the queue is closed'))
        break
      }
      if (this.size >= bytesMax) {
        if (!wasFull) host.logger.warn('the persisted queue is full; inputs wait until the outputs accept events', { bytesMax })
        wasFull = true
        await host.timers.sleep(50)
        continue
      }
      const puts = this.#puts.splice(0)
      try {
        await this.#writeRetries.until(() => this.#append(puts.flatMap(({ events }) => events)))
        wasFull = false
        for (const { done } of puts) done()
        this.#wake()
      } catch (error) {
        for (const { fail } of puts) fail(error as Error)
      }
    }
    this.#isWriting = false
  }
  async #append(events: readonly Event[]): Promise<void> {
    if (this.#number + events.length >= this.#numberLimit) {
      // No number is used twice, even after a crash: the limit is synced before any number below it is used.
      const nextNumber = this.#number + events.length + numbersAhead
      await this.#replace('queue.json', { version: 1, queueId: this.#queueId, nextNumber } satisfies Identity, true)
      this.#numberLimit = nextNumber
    }
    const { page, file } = await this.#writablePage()
    const position = this.#pages.get(page)!
    const records = events.map((event, index) => {
      const id = event.id ?? `${this.#queueId}-${this.#number + index}`
      const metadata = Object.keys(event.metadata).length > 0 ? { '@metadata': event.metadata } : {}
      return recordOf(writeJson({ id, fields: { ...event.fields, ...metadata } }))
    })
    await file.write(records, position)
    await file.sync()
    this.#number += events.length
    this.#waitingCount += events.length
    this.#pages.set(page, position + records.reduce((sum, { length }) => sum + length, 0))
  }
  async #writablePage(): Promise<{ page: number; file: DiskFile }> {
    const current = this.#writing
    if (current && this.#pages.get(current.page)! < this.#options.pageBytesMax) return current
    const page = (current?.page ?? Math.max(0, ...this.#pages.keys())) + 1
    const file = await openPage(this.#options.host.disk, this.#pathOf(page))
    await this.#options.host.disk.syncDirectory(this.#options.folder)
    await current?.file.close()
    this.#pages.set(page, pageHeaderSize)
    return (this.#writing = { page, file })
  }

  /** Delivers events until `close`. */
  run(deliver: Deliver): void {
    this.#running = this.#read(deliver)
  }
  async #read(deliver: Deliver): Promise<void> {
    const { host, references } = this.#options
    const make = (text: string): Event => {
      const { id, fields } = readJson(text, { anyDepth: true }) as { id: string; fields: Fields }
      const event = new Event(references, fields, host.clock.now())
      event.id = id
      return event
    }
    const deliverNext = async (): Promise<void> => {
      const { texts, position } = await this.#next()
      if (texts.length === 0)
        return new Promise<void>((done) => {
          this.#wake = done
          if (this.#isClosed || this.#hasMore()) done()
        })
      await deliver(texts.map(make))
      this.#readPosition = position
      this.#waitingCount = Math.max(0, this.#waitingCount - texts.length)
      await this.#savePosition()
    }
    // Events that were not delivered before the stop stay in the queue.
    while (!this.#isClosed) await this.#readRetries.until(deliverNext).catch(() => {})
  }
  #hasMore(): boolean {
    return this.size > 0
  }
  async #next(): Promise<{ texts: readonly string[]; position: number }> {
    const { disk } = this.#options.host
    for (;;) {
      const end = this.#pages.get(this.#readPage)
      if (end !== undefined && this.#readPosition < end) {
        if (this.#reading?.page !== this.#readPage) {
          await this.#reading?.file.close()
          this.#reading = { page: this.#readPage, file: await disk.open(this.#pathOf(this.#readPage), 'read') }
        }
        const read = await readRecords(this.#reading.file, this.#readPosition, { end, countMax: batchCountMax, bytesMax: batchBytesMax })
        if (read.texts.length > 0) return read
        this.#options.host.logger.error('a page of the persisted queue is damaged; the events behind the damage are lost', {
          page: this.#pathOf(this.#readPage),
          position: this.#readPosition,
          bytes: end - this.#readPosition,
        })
      }
      const later = [...this.#pages.keys()].filter((page) => page > this.#readPage)
      if (later.length === 0) return { texts: [], position: this.#readPosition }
      const finished = this.#readPage
      this.#readPage = Math.min(...later)
      this.#readPosition = pageHeaderSize
      await this.#savePosition()
      if (this.#pages.delete(finished)) await disk.remove(this.#pathOf(finished))
    }
  }

  /** Resolves when everything is delivered. After a stop without `queue.drain` it resolves at once. */
  async drain(isStopping: boolean): Promise<void> {
    while (!this.#isClosed && this.#hasMore() && (!isStopping || this.#options.drains)) await this.#options.host.timers.sleep(20)
  }
  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#writeRetries.close()
    this.#readRetries.close()
    this.#wake()
    await this.#running
    await this.#written
    await this.#savePosition()
    await this.#writing?.file.close()
    await this.#reading?.file.close()
    await this.#lock?.release()
  }

  /** Must be called first. Rejects if another process uses the queue, or if a newer version wrote it. */
  async open(): Promise<void> {
    const { host, folder } = this.#options
    const { disk } = host
    await disk.makeDirectory(folder)
    // The new folder must be synced, too, to survive a power failure.
    for (const parent of [dirname(folder), dirname(dirname(folder))]) await disk.syncDirectory(parent)
    this.#lock = await disk.lock(join(folder, '.lock'))
    const path = join(folder, 'queue.json')
    const identity = (await disk.facts(path)) ? (JSON.parse((await disk.readFile(path)).toString()) as Identity) : undefined
    if (identity && identity.version !== 1)
      throw new QueueFormatError(`${path} has version ${String(identity.version)}; this program supports version 1. Start a newer version`)
    this.#queueId = identity?.queueId ?? host.random.bytes(9).toString('base64url')
    this.#number = identity?.nextNumber ?? 0
    const known = await this.#position()
    const pages = (await disk.list(folder))
      .flatMap((name) => (/^\d+\.page$/.test(name) ? [Number.parseInt(name, 10)] : []))
      .sort((a, b) => a - b)
    for (const page of pages) {
      if (known && page < known.page) {
        await disk.remove(this.#pathOf(page))
        continue
      }
      const file = await openPage(disk, this.#pathOf(page))
      const size = await file.size()
      const isLast = page === pages.at(-1)
      const position = page === known?.page ? known.position : pageHeaderSize
      // Only the last page can end in the middle of a record.
      const end = isLast ? await lastPosition(file, position, size) : size
      if (end < size) await file.truncate(end)
      this.#pages.set(page, end)
      if (isLast) this.#writing = { page, file }
      else await file.close()
    }
    this.#readPage = known?.page ?? pages[0] ?? 1
    this.#readPosition = known && known.position <= (this.#pages.get(known.page) ?? 0) ? known.position : pageHeaderSize
    if (this.size > 0) host.logger.info('the persisted queue has events of the last run', { bytes: this.size })
  }
  async #position(): Promise<Position | undefined> {
    const { disk } = this.#options.host
    try {
      return JSON.parse((await disk.readFile(join(this.#options.folder, 'position.json'))).toString()) as Position
    } catch {
      return undefined
    }
  }
  /** After a failure the position in memory stays valid until the next start. */
  async #savePosition(): Promise<void> {
    const position: Position = { page: this.#readPage, position: this.#readPosition }
    await this.#replace('position.json', position, false).catch((error: Error) =>
      this.#options.host.logger.warn('the position in the persisted queue cannot be saved; a restart would deliver events again', {
        because: error.message,
      }),
    )
  }
  /** One write at a time, because all writes share one temporary file. */
  #replace(name: string, content: object, durable: boolean): Promise<void> {
    const { host, folder } = this.#options
    const saving = this.#saving
      .catch(() => {})
      .then(() => host.disk.replaceFile(join(folder, name), `${JSON.stringify(content)}\n`, { durable }))
    this.#saving = saving
    return saving
  }
  #pathOf(page: number): string {
    return join(this.#options.folder, `${String(page).padStart(8, '0')}.page`)
  }
}

async function lastPosition(file: DiskFile, from: number, end: number): Promise<number> {
  let position = from
  for (;;) {
    const read = await readRecords(file, position, { end, bytesMax: batchBytesMax })
    if (read.texts.length === 0) return position
    position = read.position
  }
}
