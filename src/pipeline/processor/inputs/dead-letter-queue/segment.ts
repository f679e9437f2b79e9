/**
 * Segments of Logstash's own dead letter queue, `<pipeline>/<number>.log`. All numbers are big-endian.
 *
 *     segment := "1" block*                 block  := record* padding          of 32 KiB
 *     record  := type size:int32 total:int32 crc32:int32 bytes                 type: c(omplete), s(tart), m(iddle), e(nd)
 *     entry   := time event plugin id reason                                   each one size:int32 bytes; the event in CBOR
 */
import { crc32 } from '../../../../wire/crc32.ts'
import { isFields, type Fields } from '../../event/event.ts'
import { readCbor } from './cbor.ts'

const blockSize = 32 * 1024
const recordHeaderSize = 13

export interface DeadLetter {
  readonly fields: Fields
  readonly metadata: Fields
  readonly pluginType: string
  readonly pluginId: string
  readonly reason: string
  readonly entryTime: string
}
class SegmentError extends Error {}

/** Returns the entries from `position`, and the position behind them. An incomplete entry is left for the next read. */
export function readSegment(bytes: Buffer, position: number): { entries: DeadLetter[]; position: number } {
  if (bytes.length > 0 && bytes.toString('latin1', 0, 1) !== '1')
    throw new SegmentError(`the segment has version ${bytes.toString('latin1', 0, 1)}; supported is 1`)
  const entries: DeadLetter[] = []
  let pieces: Buffer[] = []
  let at = Math.max(1, position)
  let next = at
  for (;;) {
    const left = blockSize - ((at - 1) % blockSize)
    if (left < recordHeaderSize + 1) at += left
    if (at + recordHeaderSize > bytes.length) break
    const type = bytes.toString('latin1', at, at + 1)
    if (!'csme'.includes(type)) {
      // The rest of the block is padding.
      at += blockSize - ((at - 1) % blockSize)
      continue
    }
    const size = bytes.readInt32BE(at + 1)
    const body = bytes.subarray(at + recordHeaderSize, at + recordHeaderSize + size)
    if (size < 0 || body.length < size) break
    if ((crc32(body) | 0) !== bytes.readInt32BE(at + 9)) throw new SegmentError(`the record at ${at} is damaged`)
    at += recordHeaderSize + size
    if (type === 'c' || type === 's') pieces = []
    pieces.push(body)
    if (type === 'c' || type === 'e') {
      entries.push(entryIn(Buffer.concat(pieces)))
      next = at
    }
  }
  return { entries, position: next }
}
function entryIn(bytes: Buffer): DeadLetter {
  let at = 0
  const part = (): Buffer => {
    const size = bytes.readInt32BE(at)
    at += 4 + size
    return bytes.subarray(at - size, at)
  }
  const entryTime = part().toString()
  const event = readCbor(part())
  const [pluginType, pluginId, reason] = [part().toString(), part().toString(), part().toString()]
  const [fields, metadata] = isFields(event) ? [event['DATA'], event['META']] : []
  return { fields: isFields(fields) ? fields : {}, metadata: isFields(metadata) ? metadata : {}, pluginType, pluginId, reason, entryTime }
}
