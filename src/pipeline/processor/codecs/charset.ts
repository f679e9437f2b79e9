/** Decodes bytes to text in the character sets that inputs can have. */
import { TextDecoder } from 'node:util'
import type { Settings } from '../settings.ts'

export interface Charset {
  /** Decodes a whole message, or whole lines. */
  decode(bytes: Uint8Array): string
  /** Whether a line end has the same bytes as in ASCII, so that lines can be split before they are decoded. */
  readonly isAscii: boolean
  /** Decodes a stream whose chunks may end in the middle of a character. */
  stream(): TextDecoder
}

/** Reads the setting `charset`. */
export function charsetOf(settings: Settings): Charset {
  const charset = settings.text('charset', 'UTF-8')
  // Names that Ruby has and `TextDecoder` does not.
  const name = /^(?:binary|ascii-8bit)$/i.test(charset) ? 'latin1' : charset.replace(/^cp(?=125\d$)/i, 'windows-')
  let decoder: TextDecoder
  try {
    decoder = new TextDecoder(name)
  } catch (error) {
    return settings.fail(`charset => ${charset}: unknown character set`, error)
  }
  const isUtf8 = decoder.encoding === 'utf-8'
  return {
    decode: isUtf8 ? utf8 : (bytes) => decoder.decode(bytes),
    isAscii: !decoder.encoding.startsWith('utf-16'),
    stream: () => new TextDecoder(name),
  }
}

const utf8Decoder = new TextDecoder()
const strictDecoder = new TextDecoder('utf-8', { fatal: true })

/** Bytes that are not valid UTF-8 are written as escapes, `caf\xE9`, as in events of Logstash. */
function utf8(bytes: Uint8Array): string {
  const text = utf8Decoder.decode(bytes)
  return text.includes('\ufffd') && !isValid(bytes) ? inspected(bytes) : text
}
function isValid(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes)
    return true
  } catch {
    return false
  }
}
const escapes: Readonly<Record<number, string>> = {
  7: '\\a',
  8: '\\b',
  9: '\\t',
  10: '\\n',
  11: '\\v',
  12: '\\f',
  13: '\\r',
  27: '\\e',
  34: '\\"',
  92: '\\\\',
}
function inspected(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length;) {
    const byte = bytes[at]
    const size = byte < 0x80 ? 1 : byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2
    const character = bytes.subarray(at, at + size)
    if (byte < 0x20 || byte === 0x7f || byte === 34 || byte === 92) text += escapes[byte] ?? `\\x${hex(byte)}`
    else if (character.length === size && isValid(character)) {
      const next = bytes[at + 1]
      text += (byte === 35 && (next === 123 || next === 36 || next === 64) ? '\\' : '') + utf8Decoder.decode(character)
      at += size
      continue
    } else text += `\\x${hex(byte)}`
    at++
  }
  return text
}
const hex = (byte: number): string => byte.toString(16).toUpperCase().padStart(2, '0')
