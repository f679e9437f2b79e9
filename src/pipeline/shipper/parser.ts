/** Parsers turn the lines of a file into messages. Each one receives the output of the previous one. */
import { flag, type Fields } from './event.ts'

/** One or several lines that belong together. */
export interface Message {
  text: string
  /** Empty for an empty line. Otherwise `log.file`, `log.offset` and the fields that parsers have found. */
  fields: Fields
  /** In ms since 1970, if the line has a time. */
  timestamp: number | undefined
  metadata: Fields | undefined
  /** The beginning of its last line, and the offset at which a restart continues. */
  offset: number
  end: number
}
/** What ends the wait of the lines that a parser holds back: a timeout, or only a further line. */
type Waiting = 'time' | 'line' | undefined

export interface Parser {
  take(message: Message, emit: (message: Message) => void): void
  /**
   * Returns lines that have waited too long; with `isEnd` all lines, except those that wait for a further line without a timeout. The
   * result says what the remaining lines wait for.
   */
  expire(nowMs: number, emit: (message: Message) => void, isEnd: boolean): Waiting
}
export const isEmpty = ({ text, fields }: Message): boolean => text === '' && Object.keys(fields).length === 0

/** Cuts off a text that is too long, and notes that in `log.flags`. */
export function limit(message: Message, bytesMax: number): void {
  if (message.text.length * 3 <= bytesMax || Buffer.byteLength(message.text) <= bytesMax) return
  message.text = firstBytes(message.text, bytesMax)
  flag(message.fields, 'truncated')
}
export const firstBytes = (text: string, count: number): string => Buffer.from(text.slice(0, count)).subarray(0, count).toString('utf8')
