/** The health of indices. A single server has all primary shards and no replicas. */
import type { Index } from './searchable-index.ts'

type Health = 'green' | 'yellow' | 'red'

export interface IndexHealth {
  readonly status: Health
  readonly shards: number
  readonly replicas: number
  readonly unassigned: number
}

export function healthOf({ settings, unreadable }: Index): IndexHealth {
  const shards = Number(settings['index.number_of_shards'] ?? 1)
  const expand = settings['index.auto_expand_replicas']
  const isExpanding = typeof expand === 'string' && expand !== 'false'
  const replicas = isExpanding ? Number(expand.split('-')[0]) : Number(settings['index.number_of_replicas'] ?? 1)
  return { status: unreadable ? 'red' : replicas > 0 ? 'yellow' : 'green', shards, replicas, unassigned: shards * replicas }
}

export function worst(all: readonly IndexHealth[]): Health {
  return (['red', 'yellow'] as const).find((color) => all.some(({ status }) => status === color)) ?? 'green'
}
