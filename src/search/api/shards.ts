/** The member `_shards` of a response. An index is one store, and responds as if it had the configured number of shards. */
import type { Index } from '../indices/searchable-index.ts'

/** After a write: the number of configured copies, and the one that exists. */
export function writtenShards(index: Index): Record<string, number> {
  return { total: 1 + index.number('number_of_replicas', 1), successful: 1, failed: 0 }
}
/** After a request to all copies. */
export function allShards(indices: readonly Index[]): Record<string, number> {
  const shards = indices.map((index) => index.number('number_of_shards', 1))
  const total = indices.reduce((sum, index, at) => sum + shards[at] * (1 + index.number('number_of_replicas', 1)), 0)
  return { total, successful: shards.reduce((sum, count) => sum + count, 0), failed: 0 }
}
/** After a request to one copy of each shard. */
export function searchedShards(indices: readonly Index[]): Record<string, number> {
  const total = indices.reduce((sum, index) => sum + index.number('number_of_shards', 1), 0)
  return { total, successful: total, skipped: 0, failed: 0 }
}
