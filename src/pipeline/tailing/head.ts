/** The first bytes of a file. Many states are compared with them, so each checksum is computed once. */
import { crc32 } from '../../wire/crc32.ts'
import { checksum } from './file-state.ts'

export class Head {
  readonly bytes: Buffer
  readonly #checksums = new Map<number, string>()
  #lineSums: Buffer | undefined

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }
  checksumOf(size: number): string {
    if (!this.#checksums.has(size)) this.#checksums.set(size, checksum(this.bytes.subarray(0, size)))
    return this.#checksums.get(size)!
  }
  /** Three bytes of a checksum for each complete line that is not empty. */
  get lineSums(): Buffer {
    if (this.#lineSums) return this.#lineSums
    const sums: number[] = []
    for (let from = 0, end = this.bytes.indexOf(10); end >= 0; from = end + 1, end = this.bytes.indexOf(10, from)) {
      const sum = crc32(this.bytes.subarray(from, end))
      if (end > from) sums.push(sum, sum >>> 8, sum >>> 16)
    }
    return (this.#lineSums = Buffer.from(sums))
  }
}
