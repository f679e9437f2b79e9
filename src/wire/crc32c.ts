/** CRC-32C (Castagnoli), the checksum of Kafka's record batches: slice-by-8, or for large inputs the native library if it is installed. */
import { crcTables } from './crc-tables.ts'
import { optionalLibrary } from './optional-library.ts'

const [t0, t1, t2, t3, t4, t5, t6, t7] = crcTables(0x82f63b78)

/** The checksum without the native library. `previous` is the checksum of the bytes before these. */
export function crc32cScript(bytes: Uint8Array, previous = 0, from = 0): number {
  let crc = ~previous
  let at = from
  const end = bytes.length
  for (const whole = end - 7; at < whole; at += 8) {
    crc ^= bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)
    crc =
      t7[crc & 0xff] ^
      t6[(crc >>> 8) & 0xff] ^
      t5[(crc >>> 16) & 0xff] ^
      t4[crc >>> 24] ^
      t3[bytes[at + 4]] ^
      t2[bytes[at + 5]] ^
      t1[bytes[at + 6]] ^
      t0[bytes[at + 7]]
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ t0[(crc ^ bytes[at]) & 0xff]
  return ~crc >>> 0
}

/** package.json pins exactly 1.10.7: version 1.10.8 calls a function for every eight bytes and takes four times as long. */
type Native = (bytes: Uint8Array, previous?: number) => number
const native = optionalLibrary<{ crc32c: Native }>('@node-rs/crc32')

/** Below this, a call into the native library costs more than it saves. */
const nativeMin = 256

/** CRC-32C of the bytes from position `from` on, as an unsigned number. `previous` is the checksum of the bytes before these. */
export function crc32c(bytes: Uint8Array, previous = 0, from = 0): number {
  const library = bytes.length - from >= nativeMin ? native() : undefined
  return library ? library.crc32c(from === 0 ? bytes : bytes.subarray(from), previous) : crc32cScript(bytes, previous, from)
}
