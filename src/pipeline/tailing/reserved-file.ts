/**
 * A small text file that can be saved on a full disk. `<path>.reserve` holds space for two versions of it, which are overwritten in turn
 * while the file itself cannot be replaced. Each half of the reserve is blank or begins with one line of JSON:
 *
 *     <checksum of the JSON> {"version":1,"base":<checksum of the file that it supersedes>,"number":<counts up>,"text":…}
 */
import type { Disk } from '../../host/host.ts'
import { checksum } from './file-state.ts'

interface Saved {
  readonly version: number
  readonly base: string
  readonly number: number
  readonly text: string
}
const version = 1
const halfSizeMin = 32 * 1024

export class ReservedFile {
  readonly #disk: Disk
  readonly #path: string
  readonly #reserve: string
  #base: string | undefined
  #number = 0
  #halfSize = 0

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
    this.#reserve = `${path}.reserve`
  }
  /** The text that was saved last. Undefined if the file does not exist. */
  async read(): Promise<string | undefined> {
    const text = (await this.#disk.facts(this.#path)) && String(await this.#disk.readFile(this.#path))
    const reserve = (await this.#disk.facts(this.#reserve)) ? await this.#disk.readFile(this.#reserve) : Buffer.alloc(0)
    this.#halfSize = Math.floor(reserve.length / 2)
    this.#base = text === undefined ? undefined : checksum(text)
    const [newest] = [reserve.subarray(0, this.#halfSize), reserve.subarray(this.#halfSize)]
      .flatMap((half) => savedIn(half) ?? [])
      .filter(({ base }) => base === this.#base)
      .sort((one, other) => other.number - one.number)
    this.#number = newest?.number ?? 0
    return newest?.text ?? text
  }
  /** The text is on the device when this resolves, in the returned place. Rejects if neither takes it. */
  async write(text: string): Promise<'file' | 'reserve'> {
    try {
      await this.#disk.replaceFile(this.#path, text)
    } catch (error) {
      if (!(await this.#writeReserve(text).catch(() => false))) throw error
      return 'reserve'
    }
    const isUsed = this.#number > 0
    this.#base = checksum(text)
    const size = Buffer.byteLength(text)
    if (isUsed || this.#halfSize < Math.max(halfSizeMin, 2 * size)) await this.#renew(Math.max(halfSizeMin, 4 * size))
    return 'file'
  }
  async #renew(halfSize: number): Promise<void> {
    try {
      await this.#disk.replaceFile(this.#reserve, Buffer.alloc(2 * halfSize, ' '))
      this.#halfSize = halfSize
      this.#number = 0
    } catch {
      // The old reserve stays, and the next save tries again.
      await this.#disk.remove(`${this.#reserve}.tmp`).catch(() => {})
    }
  }
  async #writeReserve(text: string): Promise<boolean> {
    // A replacement that failed late may have changed the file.
    this.#base = checksum(await this.#disk.readFile(this.#path))
    const saved: Saved = { version, base: this.#base, number: this.#number + 1, text }
    const json = JSON.stringify(saved)
    const line = Buffer.from(`${checksum(json)} ${json}\n`)
    if (line.length > this.#halfSize) return false
    const file = await this.#disk.open(this.#reserve, 'write')
    try {
      await file.write([line], (saved.number % 2) * this.#halfSize)
      await file.sync()
    } finally {
      await file.close()
    }
    this.#number = saved.number
    return true
  }
}

/** A half that a power cut has torn has a wrong checksum. */
function savedIn(half: Buffer): Saved | undefined {
  const line = half.toString('utf8', 0, Math.max(0, half.indexOf('\n')))
  const json = line.slice(line.indexOf(' ') + 1)
  const saved = line.startsWith(`${checksum(json)} `) ? (JSON.parse(json) as Saved) : undefined
  return saved?.version === version ? saved : undefined
}
