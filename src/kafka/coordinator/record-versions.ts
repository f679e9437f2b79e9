/** The keys and values that coordinators store. Each begins with its version as an int16. */
import { printCodec, type Codec } from '../../wire/codec.ts'
import { Reader } from '../../wire/reader.ts'
import type { Decoded, Encodable, Fields } from '../../wire/schema.ts'
import { Writer } from '../../wire/writer.ts'

const stringSizeMax = 0x7fff
/** Whether the string fits into a record. Flexible requests can have longer ones. */
export function fitsRecord(text: string): boolean {
  return text.length * 3 <= stringSizeMax || Buffer.byteLength(text) <= stringSizeMax
}

/** A record has an unknown version or contradicts itself. */
export class UnknownRecordError extends Error {
  constructor(reason: string) {
    super(reason)
    this.name = 'UnknownRecordError'
  }
}

/** The codecs of a record's versions, compiled at first use. */
export class Versions<F extends Fields> {
  readonly name: string
  readonly fields: F
  readonly versionMax: number
  /** First flexible version. */
  readonly flexible: number
  readonly #codecs: (Codec<F> | undefined)[] = []
  constructor(name: string, fields: F, versionMax: number, flexible: number) {
    this.name = name
    this.fields = fields
    this.versionMax = versionMax
    this.flexible = flexible
  }
  #codec(version: number): Codec<F> {
    return (this.#codecs[version] ??= printCodec(this.name, this.fields, version, version >= this.flexible ? 'compact' : 'classic'))
  }
  read(bytesRead: Uint8Array): { version: number; value: Decoded<F> } {
    const reader = new Reader(bytesRead)
    const version = reader.int16()
    if (version < 0 || version > this.versionMax)
      throw new UnknownRecordError(`${this.name} of version ${version}; known are 0 to ${this.versionMax}`)
    return { version, value: this.#codec(version).read(reader) }
  }
  write(version: number, value: Encodable<F>): Buffer {
    const writer = new Writer()
    writer.int16(version)
    this.#codec(version).write(writer, value)
    return writer.toBuffer()
  }
}
