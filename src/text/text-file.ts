/** Decodes text files as editors and spreadsheets save them: in several encodings, with the line ends of any system. */

/** The encoding is not certain. The message says what was found and what to do. */
export class TextError extends Error {
  override readonly name = 'TextError'
}

export interface TextOptions {
  /**
   * How to read bytes that are neither UTF-8 nor marked. Java reads properties files as Latin-1. For other files the encoding is unknown.
   */
  otherwise?: 'latin1' | 'refuse'
}

const saveAs = 'Save the file as UTF-8'

/**
 * Returns the text of a file. A byte-order mark selects UTF-8 or UTF-16 and is not part of the text. A file without one must be UTF-8,
 * unless `otherwise` allows Latin-1. Throws a `TextError` for everything else.
 */
export function decodeText(bytes: Uint8Array, { otherwise = 'refuse' }: TextOptions = {}): string {
  const [first, second, third, fourth] = bytes
  if (
    (first === 0xff && second === 0xfe && third === 0 && fourth === 0) ||
    (first === 0 && second === 0 && third === 0xfe && fourth === 0xff)
  )
    throw new TextError(`is encoded in UTF-32, which is not supported. ${saveAs}`)
  if (first === 0xff && second === 0xfe)
    return decoded(bytes, 'utf-16le') ?? refuse(`begins with the mark of UTF-16, but is not valid UTF-16. ${saveAs}`)
  if (first === 0xfe && second === 0xff)
    return decoded(swapped(bytes), 'utf-16le') ?? refuse(`begins with the mark of UTF-16, but is not valid UTF-16. ${saveAs}`)
  const zero = bytes.indexOf(0)
  if (zero >= 0)
    throw new TextError(
      `holds a zero byte (line ${lineAt(bytes, zero)}): it is UTF-16 without a byte-order mark, or not a text file. ${saveAs}`,
    )
  const text = decoded(bytes, 'utf-8')
  if (text !== undefined) return text
  if (otherwise === 'latin1') return Buffer.from(bytes).toString('latin1')
  return refuse(`is not UTF-8: line ${lineAt(bytes, firstInvalid(bytes))} holds bytes of another encoding. ${saveAs}`)
}

/** Splits a text at `\n`, `\r\n` and `\r`. A line end at the end of the text does not begin another line. */
export function linesOfText(text: string): string[] {
  const lines = text.split(/\r\n|\n|\r/)
  if (lines.at(-1) === '') lines.pop()
  return lines
}

/** Decodes the bytes without their byte-order mark. Returns undefined if they are not valid in the encoding. */
function decoded(bytes: Uint8Array, encoding: 'utf-8' | 'utf-16le'): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}
function refuse(message: string): never {
  throw new TextError(message)
}
/** Big-endian UTF-16 as little-endian. An odd byte at the end is kept, so that the decoder refuses it. */
function swapped(bytes: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(bytes)
  for (let at = 0; at + 1 < copy.length; at += 2) [copy[at], copy[at + 1]] = [copy[at + 1], copy[at]]
  return copy
}
/** The start of the first line that is not valid UTF-8, in bytes. */
function firstInvalid(bytes: Uint8Array): number {
  const lines = Buffer.from(bytes).toString('latin1').split('\n')
  let at = 0
  for (const line of lines) {
    if (decoded(Buffer.from(line, 'latin1'), 'utf-8') === undefined) return at
    at += line.length + 1
  }
  return bytes.length
}
function lineAt(bytes: Uint8Array, position: number): number {
  return Buffer.from(bytes.subarray(0, position))
    .toString('latin1')
    .split(/\r\n|\n|\r/).length
}
