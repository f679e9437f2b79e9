import { encodingOf } from '../encoding.ts'
import { ShippedEvent, flag, type Fields } from '../event.ts'
import { LineSplitter } from '../line-splitter.ts'
import { isEmpty, limit, type Message, type Parser } from '../parser.ts'
import type { Section } from '../settings.ts'
import { Shaping } from '../shaping.ts'
import type { Activity, Input, InputContext, Ship } from './input.ts'
import { parsersOf } from './parsers.ts'

/** Reads lines from standard input. A last line without a line end counts, too. */
export class StdinInput implements Input {
  readonly scanMs = 1_000
  readonly #context: InputContext
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #splitter: LineSplitter
  readonly #parsers: readonly Parser[]
  readonly #shaping: Shaping
  readonly #messageBytesMax: number
  #arrived: { chunk: Uint8Array | undefined } | undefined
  #isWaiting = false
  #isOver = false
  #position = 0
  readonly #since: number
  readonly #newline: Buffer

  constructor(settings: Section, context: InputContext) {
    this.#context = context
    this.#chunks = context.stdin[Symbol.asyncIterator]()
    this.#messageBytesMax = settings.size('message_max_bytes', settings.size('max_bytes', 10 * 1024 * 1024))
    const encoding = encodingOf(settings) ?? 'utf-8'
    this.#since = context.nowMs()
    this.#newline = Buffer.from(encoding === 'utf-16le' ? '0a00' : encoding === 'utf-16be' ? '000a' : '0a', 'hex')
    this.#splitter = new LineSplitter({ encoding, bytesMax: 4 * this.#messageBytesMax, offset: 0 })
    this.#parsers = parsersOf(settings, 'stdin', { ...context, bytesMax: this.#messageBytesMax, logger: context.host.logger })()
    this.#shaping = new Shaping(settings, context.general, context, 'stdin')
  }
  async scan(): Promise<void> {}

  async read(ship: Ship): Promise<Activity> {
    if (!this.#isWaiting && !this.#arrived && !this.#isOver) {
      this.#isWaiting = true
      void this.#chunks.next().then(
        ({ value, done }) => this.#take(done ? undefined : (value as Uint8Array)),
        () => this.#take(undefined),
      )
      // Data that has already arrived is there after the promises of this turn.
      await this.#context.host.timers.sleep(0)
    }
    const events: ShippedEvent[] = []
    const now = this.#context.nowMs()
    const emit = (message: Message): void => this.#emit(message, now, events)
    const arrived = this.#arrived
    this.#arrived = undefined
    if (arrived && !arrived.chunk) this.#isOver = true
    const bytes = arrived?.chunk ? Buffer.from(arrived.chunk) : this.#isOver && this.#splitter.hasRest ? this.#newline : undefined
    if (bytes)
      this.#splitter.take(bytes, {
        text: (text, offset, end, isCut) => this.#line(text, offset, end, isCut, emit),
        bytes: (chunk, first, last, offset, end) => this.#line(chunk.toString('utf8', first, last), offset, end, false, emit),
      })
    const waiting = this.#parsers.map((parser, index) =>
      parser.expire(now, (message) => this.#parse(index + 1, message, emit), this.#isOver),
    )
    const from = this.#position
    this.#position = this.#splitter.position
    if (events.length > 0)
      await ship(events, { file: 'stdin', since: this.#since, from, to: this.#position, path: 'stdin' }, () => Promise.resolve())
    if (events.length > 0 || arrived) return 'busy'
    return this.#isOver && !waiting.includes('time') ? 'idle' : 'soon'
  }
  #take(chunk: Uint8Array | undefined): void {
    this.#isWaiting = false
    this.#arrived = { chunk }
  }
  #line(text: string, offset: number, end: number, isCut: boolean, emit: (message: Message) => void): void {
    const fields: Fields = text === '' ? {} : { log: { file: { path: '' }, offset } }
    if (isCut) flag(fields, 'truncated')
    this.#parse(0, { text, fields, timestamp: undefined, metadata: undefined, offset, end }, emit)
  }
  #parse(from: number, message: Message, emit: (message: Message) => void): void {
    const parser = this.#parsers[from]
    if (parser) parser.take(message, (next) => this.#parse(from + 1, next, emit))
    else emit(message)
  }
  #emit(message: Message, now: number, events: ShippedEvent[]): void {
    limit(message, this.#messageBytesMax)
    if (isEmpty(message)) return
    if (message.text !== '') message.fields['message'] = message.text
    const event = new ShippedEvent(message.timestamp ?? now, message.fields)
    event.metadata = message.metadata
    if (this.#shaping.shape(event)) events.push(event)
  }
  async close(): Promise<void> {
    void this.#chunks.return?.()
  }
}
