import { isInteger } from '../../../text/numbers.ts'
import type { Random } from '../../../host/host.ts'
import { textOf, type ShippedEvent, type Value } from '../event.ts'
import type { Section } from '../settings.ts'

/**
 * Chooses partitions by `partition.hash`, `random` or `round_robin`. For large batches, all events without a key from one read of a file go
 * to the same partition, and the next read chooses another one.
 */
export interface Partitioner {
  /** Returns undefined if the event has no field to choose by. */
  partitionOf(event: ShippedEvent, key: string | null, count: number): number | undefined
  next(count: number, available: readonly number[]): number
}

export function partitionerOf(settings: Section, random: Random): Partitioner {
  const names = Object.keys(settings.tree('partition'))
  const [name = 'hash'] = names
  if (names.length > 1 || !['hash', 'random', 'round_robin'].includes(name))
    settings.fail('partition', names.join(), 'one of hash, random and round_robin')
  const fields = settings.list('partition.hash.hash')
  const reachable = settings.boolean(`partition.${name}.reachable_only`, false)
  let turn = random.below(1024)
  return {
    partitionOf: (event, key, count) => {
      if (name !== 'hash') return undefined
      if (fields.length === 0) return key === null ? undefined : (fnv1a([Buffer.from(key)]) & 0x7fffffff) % count
      const values = fields.map((field) => event.get(field))
      return values.includes(undefined) ? undefined : (fnv1a(values.map((value) => bytesOf(value!))) & 0x7fffffff) % count
    },
    next: (count, available) => {
      const among = available.length > 0 && reachable ? available : undefined
      const size = among?.length ?? count
      const index = name === 'round_robin' ? turn++ % size : random.below(size)
      return among?.[index] ?? index
    },
  }
}
/** Integers are hashed as eight bytes, the lowest first. */
function bytesOf(value: Value): Buffer {
  if (!isInteger(value)) return Buffer.from(textOf(value))
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64LE(BigInt.asIntN(64, BigInt(value)))
  return bytes
}
/** The 32-bit FNV-1a hash of Go's package hash/fnv. */
function fnv1a(parts: readonly Uint8Array[]): number {
  let hash = 0x811c9dc5
  for (const part of parts) for (const byte of part) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash >>> 0
}
