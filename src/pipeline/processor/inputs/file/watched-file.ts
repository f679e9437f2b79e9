/** Reads one file line by line. Its position advances when the events of its lines are delivered. */
import { markOf } from '../../../elastic/document-ids.ts'
import { writeJson } from '../../../../text/json.ts'
import type { Host } from '../../../../host/host.ts'
import type { FollowedFile } from '../../../tailing/followed-file.ts'
import type { Codec } from '../../codecs/codec-interface.ts'
import type { Event, Fields } from '../../event/event.ts'
import type { Deliver } from '../../deliver.ts'
import type { FilePositions } from './positions.ts'

export interface Reading {
  readonly host: Host
  /** The host name, for the ids of events. */
  readonly hostName: string
  readonly positions: FilePositions
  readonly codec: Codec
  readonly delimiter: Buffer
  readonly make: (path: string, fields: Fields) => Event
  readonly deliver: Deliver
  readonly chunkSize: number
  readonly isStopped: () => boolean
}
/** A longer line becomes several events. */
const lineBytesMax = 100 * 1024 * 1024

export class WatchedFile {
  readonly #file: FollowedFile
  readonly #reading: Reading
  #codec: Codec
  /** The bytes of the incomplete line, and their number. */
  #rest: Buffer[] = []
  #restSize = 0
  /** The offsets of the chunks that the codec holds. */
  #starts: number[] = []
  changedMs: number

  constructor(reading: Reading, file: FollowedFile) {
    this.#reading = reading
    this.#file = file
    this.#codec = reading.codec.fork()
    this.changedMs = reading.host.clock.now()
  }
  /** Bytes that were read but not delivered are read again. */
  rewind(): void {
    this.#file.rewind()
    this.#codec = this.#reading.codec.fork()
    this.#rest = []
    this.#restSize = 0
    this.#starts = []
  }

  /** Reads up to this number of chunks. Returns whether there may be more. */
  async read(chunksMax: number): Promise<boolean> {
    const { host, chunkSize, isStopped } = this.#reading
    for (let chunks = 0; chunks < chunksMax && !isStopped(); chunks++) {
      // The incomplete line refers to the chunk, so the buffer can only be reused without one. Events have copies.
      const chunk = Buffer.allocUnsafe(chunkSize)
      const size = await this.#file.read(chunk)
      if (size === 0) return false
      this.changedMs = host.clock.now()
      await this.#take(chunk.subarray(0, size))
      if (size < chunkSize) return false
    }
    return true
  }
  async #take(chunk: Buffer): Promise<void> {
    const { delimiter } = this.#reading
    const events: Event[] = []
    let lineStart = this.#file.position - chunk.length - this.#restSize
    let from = 0
    // A delimiter of several bytes may be split between two chunks.
    let bytes = chunk
    if (delimiter.length > 1 && this.#restSize > 0) {
      bytes = Buffer.concat([...this.#rest, chunk])
      this.#rest = []
      this.#restSize = 0
    }
    for (let end = bytes.indexOf(delimiter); end >= 0; end = bytes.indexOf(delimiter, from)) {
      const line = this.#rest.length === 0 ? bytes.subarray(from, end) : Buffer.concat([...this.#rest, bytes.subarray(from, end)])
      this.#rest = []
      this.#restSize = 0
      from = end + delimiter.length
      this.#line(line, lineStart, events)
      lineStart += line.length + delimiter.length
    }
    if (from < bytes.length) {
      this.#rest.push(bytes.subarray(from))
      this.#restSize += bytes.length - from
    }
    if (this.#restSize > lineBytesMax) {
      this.#line(Buffer.concat(this.#rest), lineStart, events)
      this.#rest = []
      this.#restSize = 0
    }
    await this.#deliver(events)
  }
  #line(line: Buffer, start: number, events: Event[]): void {
    const text = line.at(-1) === 13 && this.#reading.delimiter.equals(newline) ? line.subarray(0, -1) : line
    this.#starts.push(start)
    let made = 0
    // An event may begin with an earlier line: the id of a stack trace is that of its first line.
    const first = this.#starts[0]
    this.#codec.decode(this.#codec.hasDelimiter ? Buffer.concat([text, newline]) : text, (fields) =>
      this.#add(fields, first, made++, events),
    )
    this.#starts = this.#codec.waiting ? this.#starts.slice(-this.#codec.waiting) : []
  }
  #add(fields: Fields, start: number, index: number, events: Event[]): void {
    // After a power cut, other lines may stand where the last ones were.
    const mark = markOf(typeof fields['message'] === 'string' ? fields['message'] : writeJson(fields))
    const event = this.#reading.make(this.#file.state.path, fields)
    event.id = `${this.#reading.hostName}-${this.#reading.positions.nameOf(this.#file.state)}-${start}${mark}${index === 0 ? '' : `-${index}`}`
    events.push(event)
  }
  /** The end of the delivered lines. Incomplete lines and those that the codec holds are read again after a restart. */
  get #delivered(): number {
    return this.#starts[0] ?? this.#file.position - this.#restSize
  }
  async #deliver(events: readonly Event[]): Promise<void> {
    const { deliver, positions } = this.#reading
    const delivered = this.#delivered
    if (events.length === 0 && delivered === this.#file.state.offset) return
    const tail = await this.#file.tailAt(delivered)
    if (positions.hasNew) await positions.save()
    if (events.length > 0) await deliver(events)
    this.#file.accept(delivered, tail)
  }

  /** Turns the lines that the codec holds into an event; with `isEnd` also the last line, which has no delimiter. */
  async flush({ isEnd }: { isEnd: boolean }): Promise<void> {
    const events: Event[] = []
    if (isEnd && this.#restSize > 0) {
      this.#line(Buffer.concat(this.#rest), this.#file.position - this.#restSize, events)
      this.#rest = []
      this.#restSize = 0
    }
    const start = this.#starts[0] ?? this.#file.position
    let made = 0
    this.#codec.flush((fields) => this.#add(fields, start, made++, events))
    this.#starts = []
    await this.#deliver(events)
  }
}
const newline = Buffer.from('\n')
