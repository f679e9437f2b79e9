/** Reads one file from the saved position to its end, and continues when it grows. */
import type { FollowedFile } from '../tailing/followed-file.ts'
import { markOf } from './encoding.ts'
import { flag, ShippedEvent, type Fields, type LineTemplate } from './event.ts'
import { LineSplitter, type LineTaker } from './line-splitter.ts'
import { isEmpty, limit, type Message, type Parser } from './parser.ts'
import type { Shaping } from './shaping.ts'

interface HarvesterOptions {
  readonly file: FollowedFile
  readonly encoding: string | undefined
  readonly messageBytesMax: number
  /** Receives what the parsers have produced. */
  readonly isWanted: ((text: string) => boolean) | undefined
  readonly parsers: readonly Parser[]
  readonly shaping: Shaping
  readonly nowMs: () => number
  /** Limits of earlier reads that an output needs again, in any order. */
  readonly stops: readonly number[]
}
interface Harvest {
  readonly events: readonly ShippedEvent[]
  readonly from: number
  /** A restart continues at this offset once the outputs have accepted the events. */
  readonly to: number
  /** The checksum of the bytes before `to`. */
  readonly tail: string
}

export class Harvester {
  readonly #options: HarvesterOptions
  /** Events keep this name if the file is renamed. */
  readonly path: string
  readonly #template: LineTemplate | undefined
  readonly #stops: number[]
  readonly #splitter: LineSplitter
  /** Everything below this offset became events or was left out. */
  #done: number
  /** The offsets behind the last line that was read, and behind the last one that the parsers returned. */
  #lineEnd = 0
  #emittedEnd = 0
  #isExpiring = false
  #isAtEnd = true

  constructor(options: HarvesterOptions) {
    const { file, encoding, messageBytesMax, parsers, shaping, stops } = options
    this.#options = options
    this.path = file.state.path
    this.#done = file.position
    this.#template = parsers.length === 0 ? shaping.templateOf({ file: { path: this.path } }) : undefined
    this.#stops = [...new Set(stops)].filter((stop) => stop > this.#done).sort((a, b) => a - b)
    const mark = markOf(file.head, encoding)
    file.skip(mark.size)
    // A parser may return a text that is much shorter than its line.
    const bytesMax = messageBytesMax * (parsers.length > 0 ? 4 : mark.encoding.startsWith('utf-16') ? 2 : 1)
    this.#splitter = new LineSplitter({ encoding: mark.encoding, bytesMax, offset: file.position })
  }
  /** The parsers hold lines back that will become events even if the file does not grow. */
  get isExpiring(): boolean {
    return this.#isExpiring
  }
  /** False in the middle of a long line, which is not an event yet. */
  get isAtEnd(): boolean {
    return this.#isAtEnd
  }
  /** The bytes that were read and are no event: a line without its end, or lines that wait for a further one. */
  get rest(): { fromByte: number; bytes: number } {
    const isHolding = this.#splitter.hasRest || this.#lineEnd > this.#done
    return { fromByte: this.#done, bytes: isHolding ? this.#splitter.position - this.#done : 0 }
  }

  /**
   * Returns the next events, or none if the file has not grown and no line has waited too long. Reads into `room.chunk`. Events may keep
   * that buffer, and it is replaced then.
   */
  async next(room: { chunk: Buffer }): Promise<Harvest | undefined> {
    const { file, parsers, nowMs } = this.#options
    const events: ShippedEvent[] = []
    const now = nowMs()
    const emit = (message: Message): void => this.#emit(message, now, events)
    const taker = this.#taker(now, events, emit)
    const [stop] = this.#stops
    let isStop = false
    let failure: { error: unknown } | undefined
    do {
      const { chunk } = room
      const wanted = stop === undefined ? chunk : chunk.subarray(0, Math.min(chunk.length, stop - file.position))
      // The lines of the earlier rounds must not get lost with an error.
      const read = wanted.length === 0 ? 0 : await file.read(wanted).catch((error: unknown) => ((failure = { error }), 0))
      if (failure && events.length === 0) throw failure.error
      this.#isAtEnd = read < wanted.length
      const before = events.length
      this.#splitter.take(wanted.subarray(0, read), taker)
      if (this.#template && events.length > before) room.chunk = Buffer.allocUnsafeSlow(chunk.length)
      // The span waits for the copy of a file that has just been truncated.
      if (stop !== undefined && events.length === 0 && file.isOverwritten && file.place !== 'gone') return undefined
      isStop = stop !== undefined && (read === 0 || file.position >= stop)
    } while (stop !== undefined && !isStop)
    if (isStop) this.#stops.shift()
    const isEnd = isStop || file.place === 'gone'
    const waiting = parsers.map((parser, index) => parser.expire(now, (message) => this.#parse(index + 1, message, emit), isEnd))
    this.#isExpiring = waiting.includes('time')
    const from = this.#done
    this.#done = Math.max(from, waiting.some(Boolean) ? this.#emittedEnd : this.#lineEnd)
    const to = this.#done
    if (events.length === 0 && to === from) return undefined
    return { events, from, to, tail: await file.tailAt(to).catch(() => '') }
  }

  #taker(now: number, events: ShippedEvent[], emit: (message: Message) => void): LineTaker {
    const template = this.#template
    const { isWanted } = this.#options
    const text = (line: string, offset: number, end: number, isCut: boolean): void => {
      this.#lineEnd = end
      const fields: Fields = line === '' ? {} : { log: { file: { path: this.path }, offset } }
      if (isCut) flag(fields, 'truncated')
      this.#parse(0, { text: line, fields, timestamp: undefined, metadata: undefined, offset, end }, emit)
    }
    if (!template) return { text, bytes: (chunk, from, to, offset, end) => text(chunk.toString('utf8', from, to), offset, end, false) }
    return {
      text,
      bytes: (chunk, from, to, offset, end) => {
        this.#lineEnd = end
        if (to > from && (!isWanted || isWanted(chunk.toString('utf8', from, to))))
          events.push(ShippedEvent.ofLine(now, template, offset, chunk, from, to))
      },
    }
  }
  #parse(from: number, message: Message, emit: (message: Message) => void): void {
    const parser = this.#options.parsers[from]
    if (parser) parser.take(message, (next) => this.#parse(from + 1, next, emit))
    else emit(message)
  }
  #emit(message: Message, now: number, events: ShippedEvent[]): void {
    const { isWanted, messageBytesMax, shaping } = this.#options
    this.#emittedEnd = message.end
    limit(message, messageBytesMax)
    if (isEmpty(message) || !(isWanted?.(message.text) ?? true)) return
    const { fields, text, timestamp, metadata, offset } = message
    if (text !== '') fields['message'] = text
    const event = new ShippedEvent(timestamp ?? now, fields, offset)
    event.metadata = metadata
    if (shaping.shape(event)) events.push(event)
  }
}
