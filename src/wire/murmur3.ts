/** MurmurHash3 with 32 bits, as a signed number. */
export function murmur3(bytes: Uint8Array, seed: number): number {
  const mix = (word: number): number => {
    const product = Math.imul(word, 0xcc9e2d51)
    return Math.imul((product << 15) | (product >>> 17), 0x1b873593)
  }
  const whole = bytes.length & ~3
  let hash = seed
  for (let at = 0; at < whole; at += 4) {
    hash ^= mix(bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24))
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0
  }
  let rest = 0
  for (let at = bytes.length - 1; at >= whole; at--) rest = (rest << 8) | bytes[at]
  if (whole < bytes.length) hash ^= mix(rest)
  hash ^= bytes.length
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}

const wordMask = 2n ** 64n - 1n

/** MurmurHash3 with 128 bits in its 64-bit variant: two words in the byte order of memory. */
export function murmur3Wide(bytes: Buffer, seed: number): Buffer {
  const [c1, c2] = [0x87c37b91114253d5n, 0x4cf5ad432745937fn]
  const rotated = (word: bigint, count: bigint): bigint => ((word << count) | (word >> (64n - count))) & wordMask
  const mixed1 = (word: bigint): bigint => (rotated((word * c1) & wordMask, 31n) * c2) & wordMask
  const mixed2 = (word: bigint): bigint => (rotated((word * c2) & wordMask, 33n) * c1) & wordMask
  const finished = (word: bigint): bigint => {
    let hash = ((word ^ (word >> 33n)) * 0xff51afd7ed558ccdn) & wordMask
    hash = ((hash ^ (hash >> 33n)) * 0xc4ceb9fe1a85ec53n) & wordMask
    return hash ^ (hash >> 33n)
  }
  let [one, two] = [BigInt(seed), BigInt(seed)]
  const whole = bytes.length - (bytes.length % 16)
  for (let at = 0; at < whole; at += 16) {
    one = (rotated(one ^ mixed1(bytes.readBigUInt64LE(at)), 27n) + two) & wordMask
    one = (one * 5n + 0x52dce729n) & wordMask
    two = (rotated(two ^ mixed2(bytes.readBigUInt64LE(at + 8)), 31n) + one) & wordMask
    two = (two * 5n + 0x38495ab5n) & wordMask
  }
  const rest = Buffer.alloc(16)
  bytes.copy(rest, 0, whole)
  two ^= mixed2(rest.readBigUInt64LE(8))
  one ^= mixed1(rest.readBigUInt64LE(0))
  const size = BigInt(bytes.length)
  one = ((one ^ size) + (two ^ size)) & wordMask
  two = ((two ^ size) + one) & wordMask
  one = finished(one)
  two = finished(two)
  one = (one + two) & wordMask
  two = (two + one) & wordMask
  const hash = Buffer.alloc(16)
  hash.writeBigUInt64LE(one, 0)
  hash.writeBigUInt64LE(two, 8)
  return hash
}
