/** Computes the shard of a document. There is only one store, but routing and slices depend on the number. */
import type { Index } from './searchable-index.ts'

/** MurmurHash3 with 32 bits. */
export function murmur3(bytes: Uint8Array, seed: number): number {
  let hash = seed
  const blocks = bytes.length & ~3
  const mix = (value: number): number => {
    const mixed = Math.imul(value, 0xcc9e2d51)
    return Math.imul((mixed << 15) | (mixed >>> 17), 0x1b873593)
  }
  for (let at = 0; at < blocks; at += 4) {
    hash ^= mix(bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24))
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0
  }
  let rest = 0
  for (let at = bytes.length - 1; at >= blocks; at--) rest = (rest << 8) | bytes[at]
  if (bytes.length > blocks) hash ^= mix(rest)
  hash ^= bytes.length
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
const modulo = (value: number, by: number): number => ((value % by) + by) % by

/** The number of shards into which the index could be split later, unless a setting defines it. */
function routingShards(shards: number): number {
  const times = Math.max(1, 10 - Math.floor(Math.log2(shards)) - (Number.isInteger(Math.log2(shards)) ? 0 : 1))
  return shards * 2 ** times
}
export function shardOf(index: Index, routing: string): number {
  const shards = index.number('number_of_shards', 1)
  if (shards === 1) return 0
  const all = index.number('number_of_routing_shards', routingShards(shards))
  return Math.floor(modulo(murmur3(Buffer.from(routing, 'utf16le'), 0), all) / (all / shards))
}
/** Whether the document belongs to the given slice of a search. */
export function isInSlice(index: Index, id: string, routing: string | undefined, slice: { id: number; max: number }): boolean {
  const shards = index.number('number_of_shards', 1)
  if (shards >= slice.max) return shardOf(index, routing ?? id) % slice.max === slice.id
  return modulo(murmur3(Buffer.from(id), 7919), slice.max) === slice.id
}
