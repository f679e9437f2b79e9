/**
 * The frames of the Lumberjack protocol, version 2, which Beats and Logstash speak:
 *
 *     '2' 'W' count                        a window: `count` events follow, then the sender waits for their acknowledgement
 *     '2' 'J' sequence size JSON           one event; sequences count from 1 in every window
 *     '2' 'C' size zlib                    further frames, compressed
 *     '2' 'A' sequence                     from the receiver: it has stored everything up to here. 0 means that it is still working
 *     '1' 'D' sequence pairs (size text size text)…    one event of the older version, as names and values
 *
 * Numbers have 32 bits, the most significant byte first.
 */

export class LumberjackError extends Error {}

export type Frame =
  | { readonly kind: 'window'; readonly count: number; readonly version: 1 | 2 }
  | { readonly kind: 'event'; readonly sequence: number; readonly json: Buffer }
  | { readonly kind: 'compressed'; readonly payload: Buffer }
  | { readonly kind: 'ack'; readonly sequence: number }

/** Larger than every event that a shipper sends: Filebeat cuts lines at 10 MiB. */
export const frameSizeMax = 256 * 1024 * 1024
const pairsMax = 10_000

const letters = { window: 0x57, json: 0x4a, compressed: 0x43, ack: 0x41, data: 0x44 } as const
const tlsHandshake = 0x16
const versions: readonly number[] = [0x31, 0x32]

/** Splits received bytes into frames. */
export class FrameReader {
  #pieces: Buffer[] = []
  #size = 0
  /** The number of bytes that the next frame needs at least. */
  #wanted = 6

  /** Returns the complete frames. Their bytes belong to the caller. */
  take(chunk: Buffer): Frame[] {
    this.#pieces.push(chunk)
    this.#size += chunk.length
    if (this.#size < this.#wanted) return []
    const bytes = this.#pieces.length === 1 ? chunk : Buffer.concat(this.#pieces, this.#size)
    const frames: Frame[] = []
    let at = 0
    for (;;) {
      const found = frameAt(bytes, at)
      if (typeof found === 'number') {
        this.#wanted = found
        break
      }
      frames.push(found.frame)
      at = found.end
    }
    this.#pieces = at === bytes.length ? [] : [bytes.subarray(at)]
    this.#size = bytes.length - at
    return frames
  }
}

/** Returns the frame that begins at `at`, or the number of bytes that it needs at least. */
function frameAt(bytes: Buffer, at: number): { frame: Frame; end: number } | number {
  if (bytes.length - at < 6) return 6
  const letter = bytes[at + 1]
  if (!versions.includes(bytes[at]))
    throw new LumberjackError(
      bytes[at] === tlsHandshake
        ? 'the sender uses TLS, which this input does not support; turn it off in the sender (ssl.enabled: false)'
        : `expected a frame of Lumberjack version 1 or 2, received the bytes ${bytes.toString('hex', at, at + 6)}`,
    )
  const number = bytes.readUInt32BE(at + 2)
  if (letter === letters.window)
    return { frame: { kind: 'window', count: number, version: bytes[at] === versions[0] ? 1 : 2 }, end: at + 6 }
  if (letter === letters.ack) return { frame: { kind: 'ack', sequence: number }, end: at + 6 }
  if (letter === letters.compressed) {
    const end = at + 6 + checkedSize(number)
    return end > bytes.length ? end - at : { frame: { kind: 'compressed', payload: bytes.subarray(at + 6, end) }, end }
  }
  if (letter === letters.data) return pairsAt(bytes, at, number)
  if (letter !== letters.json) throw new LumberjackError(`there is no frame of type ${JSON.stringify(String.fromCharCode(letter))}`)
  if (bytes.length - at < 10) return 10
  const end = at + 10 + checkedSize(bytes.readUInt32BE(at + 6))
  return end > bytes.length ? end - at : { frame: { kind: 'event', sequence: number, json: bytes.subarray(at + 10, end) }, end }
}
function checkedSize(size: number): number {
  if (size <= frameSizeMax) return size
  throw new LumberjackError(`the sender announces a frame of ${size} bytes; the limit is ${frameSizeMax}`)
}
function pairsAt(bytes: Buffer, at: number, sequence: number): { frame: Frame; end: number } | number {
  if (bytes.length - at < 10) return 10
  const count = bytes.readUInt32BE(at + 6)
  if (count > pairsMax) throw new LumberjackError(`the sender announces an event with ${count} fields; the limit is ${pairsMax}`)
  const texts: string[] = []
  let end = at + 10
  for (let index = 0; index < 2 * count; index++) {
    if (bytes.length < end + 4) return end + 4 - at
    const from = end + 4
    end = from + bytes.readUInt32BE(end)
    checkedSize(end - at)
    if (bytes.length < end) return end - at
    texts.push(bytes.toString('utf8', from, end))
  }
  const fields = Object.fromEntries(texts.flatMap((text, index) => (index % 2 === 0 ? [[text, texts[index + 1]]] : [])))
  return { frame: { kind: 'event', sequence, json: Buffer.from(JSON.stringify(fields)) }, end }
}

export function windowFrame(count: number): Buffer {
  return header(letters.window, count)
}
export function ackFrame(sequence: number, version: 1 | 2 = 2): Buffer {
  return header(letters.ack, sequence, version)
}
export function compressedHeader(size: number): Buffer {
  return header(letters.compressed, size)
}
function header(letter: number, number: number, version: 1 | 2 = 2): Buffer {
  const bytes = Buffer.allocUnsafe(6)
  bytes[0] = versions[version - 1]
  bytes[1] = letter
  bytes.writeUInt32BE(number, 2)
  return bytes
}
/** Encodes the events as one piece, with sequences counted from 1. */
export function eventFrames(events: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.allocUnsafe(events.reduce((size, event) => size + 10 + event.length, 0))
  let at = 0
  for (const [index, event] of events.entries()) {
    bytes[at] = versions[1]
    bytes[at + 1] = letters.json
    bytes.writeUInt32BE(index + 1, at + 2)
    bytes.writeUInt32BE(event.length, at + 6)
    bytes.set(event, at + 10)
    at += 10 + event.length
  }
  return bytes
}
