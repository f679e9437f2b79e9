/**
 * Applies lifecycle policies: the hot phase rolls indices over, the delete phase deletes old ones.
 *
 * Other phases and actions are ignored. They move data between machines or shrink it, which is pointless on one server.
 */
import type { Index } from './searchable-index.ts'
import type { SearchNode } from './node.ts'
import { hasReached, rolloverOf, successorOf } from './rollover.ts'
import { millisecondsOf } from './units.ts'

interface Phase {
  readonly min_age?: string
  readonly actions?: Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>>
}
type Phases = Readonly<Record<string, Phase | undefined>>

/** Checks all indices once. Elasticsearch does it every ten minutes. */
export function applyPolicies(node: SearchNode): void {
  // Indices that a rollover creates are checked in the next round.
  const indices = [...node.indices.byName.values()]
  for (const index of indices) {
    const name = index.settings['index.lifecycle.name']
    const policy = typeof name === 'string' ? node.metadata.policies.get(name) : undefined
    if (policy === undefined) continue
    try {
      applyPolicy(node, index, (policy.policy['phases'] ?? {}) as Phases)
    } catch (error) {
      node.parts.logger.warn('lifecycle policy not applied', { index: index.name, policy: name, reason: (error as Error).message })
    }
  }
}

function applyPolicy(node: SearchNode, index: Index, phases: Phases): void {
  const now = node.clock.now()
  const conditions = phases['hot']?.actions?.['rollover']
  const successor = successorOf(node, index)
  if (conditions !== undefined && successor === undefined) {
    const isDue = Object.entries(conditions).some(([name, value]) => hasReached(index, name, value, now))
    const target = index.dataStream ?? index.settings['index.lifecycle.rollover_alias']
    if (isDue && typeof target === 'string') rolloverOf(node, target).perform()
    return
  }
  const last = phases['delete']
  if (last?.actions?.['delete'] === undefined) return
  // The age counts from the rollover.
  const since = conditions === undefined ? index.createdMs : successor!.createdMs
  if (now - since >= millisecondsOf(last.min_age ?? '0ms', 'min_age')) node.indices.remove(index)
}
