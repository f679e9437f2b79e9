/** Computes the shard of a document. There is only one store, but routing and slices depend on the number. */
import { murmur3 } from '../../wire/murmur3.ts'
import type { Index } from './searchable-index.ts'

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
