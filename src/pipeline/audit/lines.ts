/** Reads the lines of a file, also of one that rotation has compressed. */
import { Readable, pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import type { Disk } from '../../host/host.ts'

const chunkSize = 1024 * 1024
const newline = 10

/** Each complete line without its end, with its offset. */
export async function* linesOf(disk: Disk, path: string): AsyncGenerator<{ offset: number; line: Buffer }> {
  const stored = chunksOf(disk, path)
  const chunks: AsyncIterable<Buffer> = path.endsWith('.gz') ? pipeline(Readable.from(stored), createGunzip(), () => {}) : stored
  let [at, offset] = [0, 0]
  let rest: Buffer[] = []
  for await (const chunk of chunks) {
    let from = 0
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, from)) {
      const line = rest.length === 0 ? chunk.subarray(from, end) : Buffer.concat([...rest, chunk.subarray(from, end)])
      rest = []
      yield { offset, line: line.at(-1) === 13 ? line.subarray(0, -1) : line }
      from = end + 1
      offset = at + from
    }
    if (from < chunk.length) rest.push(chunk.subarray(from))
    at += chunk.length
  }
}
async function* chunksOf(disk: Disk, path: string): AsyncGenerator<Buffer> {
  const file = await disk.open(path, 'read')
  try {
    for (let at = 0; ;) {
      const buffer = Buffer.allocUnsafe(chunkSize)
      const size = await file.read(buffer, at)
      if (size === 0) return
      at += size
      yield buffer.subarray(0, size)
    }
  } finally {
    await file.close()
  }
}
