/**
 * One file of the persisted queue. All numbers are big-endian.
 *
 *     page   := "OTLQ" version:uint16 0:uint16 record*
 *     record := size:uint32 crc32:int32 json      of an event; `size` and `crc32` are those of the JSON text
 *
 * An incomplete or damaged record ends the page. It was never acknowledged, because a page is synced before that.
 */
import type { Disk, DiskFile } from '../../../host/host.ts'
import { crc32 } from '../../../wire/crc32.ts'

export const pageHeaderSize = 8
const recordHeaderSize = 8
const version = 1
const readSize = 256 * 1024

export class QueueFormatError extends Error {}

function pageHeader(): Buffer {
  const header = Buffer.alloc(pageHeaderSize)
  header.write('OTLQ')
  header.writeUInt16BE(version, 4)
  return header
}
export function recordOf(text: string): Buffer {
  const record = Buffer.allocUnsafe(recordHeaderSize + Buffer.byteLength(text))
  record.write(text, recordHeaderSize)
  record.writeUInt32BE(record.length - recordHeaderSize, 0)
  record.writeInt32BE(crc32(record.subarray(recordHeaderSize)) | 0, 4)
  return record
}
export async function openPage(disk: Disk, path: string): Promise<DiskFile> {
  const file = await disk.open(path, 'create')
  const header = Buffer.alloc(pageHeaderSize)
  await file.read(header, 0)
  const found = header.readUInt16BE(4)
  // The header is synced together with the first record, so a page without a header has no acknowledged event.
  if (found === 0 || header.subarray(0, 4).includes(0)) {
    await file.truncate(0)
    await file.write([pageHeader()], 0)
    return file
  }
  if (header.toString('latin1', 0, 4) === 'OTLQ' && found === version) return file
  await file.close()
  throw new QueueFormatError(
    `${path} is not a page of a queue that this program can read (version ${found}, supported is ${version}); move the folder away, or start a newer version`,
  )
}

interface ReadRecords {
  readonly texts: readonly string[]
  /** The position behind the last record. */
  readonly position: number
}
/** Returns records from `position` up to `end`: at most `countMax`, and about `bytesMax` bytes. */
export async function readRecords(
  file: DiskFile,
  position: number,
  { end, countMax = Infinity, bytesMax = Infinity }: { end: number; countMax?: number; bytesMax?: number },
): Promise<ReadRecords> {
  const texts: string[] = []
  const begin = position
  let window: Buffer = Buffer.alloc(0)
  let windowAt = position
  const bytes = async (at: number, size: number): Promise<Buffer | undefined> => {
    if (at + size > end) return undefined
    if (at < windowAt || at + size > windowAt + window.length) {
      const wanted = Buffer.alloc(Math.min(Math.max(size, readSize), end - at))
      window = wanted.subarray(0, await file.read(wanted, at))
      windowAt = at
    }
    return at + size <= windowAt + window.length ? window.subarray(at - windowAt, at - windowAt + size) : undefined
  }
  while (texts.length < countMax && position - begin < bytesMax) {
    const header = await bytes(position, recordHeaderSize)
    if (!header) break
    const size = header.readUInt32BE(0)
    const sum = header.readInt32BE(4)
    const body = await bytes(position + recordHeaderSize, size)
    if (!body || size === 0 || (crc32(body) | 0) !== sum) break
    texts.push(body.toString())
    position += recordHeaderSize + size
  }
  return { texts, position }
}
