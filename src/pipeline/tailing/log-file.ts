/** An open log file. A file that rotation has compressed with gzip is read as if it were not compressed. */
import { createGunzip, gunzipSync, constants, type Gunzip } from 'node:zlib'
import type { Disk, DiskFile } from '../../host/host.ts'

/** A content is recognized by this many bytes at its beginning, and by a sample of this size before a position. */
export const headSizeMax = 4096
export const sampleSize = 1024
const pieceSize = 64 * 1024
/** A smaller file is decompressed in one step, without the thread pool. */
const smallSizeMax = 256 * 1024
const smallContentSizeMax = 16 * 1024 * 1024
/** The first bytes of formats that cannot be read, in hexadecimal. */
const archives = { bzip2: /^425a683.314159265359/, xz: /^fd377a585a00/, zstd: /^28b52ffd/, lz4: /^04224d18/, zip: /^504b0304/ }

export class LogFile {
  /** As `head` has found it last. An empty file may still become anything. */
  isCompressed = false
  /** The name of its format, if it is compressed in another way than with gzip. */
  archive: string | undefined
  /** The last read ended in the middle of the compressed data, or at damaged data. */
  isCut = false
  readonly #file: DiskFile
  #pieces: AsyncGenerator<Buffer> | undefined
  #position = 0
  #rest: Buffer = Buffer.alloc(0)

  private constructor(file: DiskFile) {
    this.#file = file
  }
  /** Returns undefined if the file is gone or another one has taken its place, as rotation does at any moment. */
  static async open(disk: Disk, path: string, id: string): Promise<LogFile | undefined> {
    const file = await disk.open(path, 'read').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
    if (!file) return undefined
    if ((await disk.facts(path).catch(() => undefined))?.id === id) return new LogFile(file)
    await file.close()
    return undefined
  }
  /** Its size on disk. */
  size(): Promise<number> {
    return this.#file.size()
  }
  async isRemoved(): Promise<boolean> {
    return (await this.#file.isRemoved?.()) ?? false
  }
  /** The first bytes of the content. Call it before any other read. */
  async head(): Promise<Buffer> {
    const first = await rawBytes(this.#file, headSizeMax)
    const mark = first.toString('hex', 0, 10)
    this.isCompressed = mark !== '' && '1f8b08'.startsWith(mark.slice(0, 6))
    this.archive = Object.entries(archives).find(([, pattern]) => pattern.test(mark))?.[0]
    if (!this.isCompressed) return first
    const compressed = await rawBytes(this.#file, 2 * headSizeMax)
    try {
      return Buffer.from(gunzipSync(compressed, { finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, headSizeMax))
    } catch {
      this.archive = 'damaged gzip'
      return Buffer.alloc(0)
    }
  }
  /** The sample that ends at `end`. Returns undefined if the content is shorter. */
  async before(end: number): Promise<Buffer | undefined> {
    const bytes = Buffer.alloc(Math.min(end, sampleSize))
    return (await this.read(bytes, end - bytes.length)) === bytes.length ? bytes : undefined
  }
  /** The size of the content, and its last sample. A compressed file is read to its end for that. */
  async end(): Promise<{ size: number; tail: Buffer | undefined }> {
    if (!this.isCompressed) {
      const size = await this.size()
      return { size, tail: await this.before(size) }
    }
    const piece = Buffer.allocUnsafe(pieceSize)
    for (let size = 0, tail = Buffer.alloc(0); ;) {
      const read = await this.read(piece, size)
      size += read
      tail = Buffer.concat([tail, piece.subarray(Math.max(0, read - sampleSize), read)]).subarray(-sampleSize)
      if (read < piece.length) return { size, tail }
    }
  }
  /** Reads up to `into.length` bytes, fewer only at the end. In a compressed file, a step backwards starts again at the beginning. */
  async read(into: Uint8Array, position: number): Promise<number> {
    if (!this.isCompressed) return this.#file.read(into, position)
    if (position < this.#position) await this.#restart()
    let filled = 0
    while (filled < into.length) {
      if (this.#rest.length === 0) {
        const next = await this.#next()
        if (!next) break
        this.#rest = next
      }
      const skipped = Math.min(this.#rest.length, Math.max(0, position - this.#position))
      const taken = Math.min(this.#rest.length - skipped, into.length - filled)
      into.set(this.#rest.subarray(skipped, skipped + taken), filled)
      filled += taken
      this.#position += skipped + taken
      this.#rest = this.#rest.subarray(skipped + taken)
    }
    return filled
  }
  async #next(): Promise<Buffer | undefined> {
    this.#pieces ??= inflated(this.#file)
    try {
      const { value, done } = await this.#pieces.next()
      if (!done) return value
      this.isCut = false
    } catch (error) {
      // gzip may still be writing the file. The next read starts again and finds more.
      this.#position = Infinity
      if (!(error as NodeJS.ErrnoException).code?.startsWith('Z_')) throw error
      this.isCut = true
    }
    return undefined
  }
  async #restart(): Promise<void> {
    await this.#pieces?.return(undefined)
    this.#pieces = undefined
    this.#position = 0
    this.#rest = Buffer.alloc(0)
  }
  async close(): Promise<void> {
    await this.#restart()
    await this.#file.close()
  }
}

async function rawBytes(file: DiskFile, size: number): Promise<Buffer> {
  const bytes = Buffer.alloc(size)
  return bytes.subarray(0, await file.read(bytes, 0))
}
async function* inflated(file: DiskFile): AsyncGenerator<Buffer> {
  const size = await file.size()
  if (size > smallSizeMax) return yield* streamed(file)
  const bytes = await rawBytes(file, size)
  try {
    yield gunzipSync(bytes, { maxOutputLength: smallContentSizeMax })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'Z_BUF_ERROR') return yield* streamed(file)
    yield gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH })
    throw error
  }
}
async function* streamed(file: DiskFile): AsyncGenerator<Buffer> {
  const gunzip: Gunzip = createGunzip()
  let isOver = false
  const feeding = (async () => {
    for (let position = 0; !isOver;) {
      const piece = Buffer.allocUnsafe(pieceSize)
      const size = await file.read(piece, position)
      position += size
      if (size === 0) break
      await new Promise<void>((done) => {
        gunzip.once('close', done)
        gunzip.write(piece.subarray(0, size), () => {
          gunzip.off('close', done)
          done()
        })
      })
    }
    gunzip.end()
  })()
  feeding.catch((error: unknown) => gunzip.destroy(error as Error))
  try {
    for await (const piece of gunzip) yield piece as Buffer
  } finally {
    isOver = true
    gunzip.destroy()
    await feeding.catch(() => {})
  }
}
