/**
 * Applies lifecycle policies: the hot phase rolls indices over, the delete phase deletes old ones.
 *
 * Other phases and actions are ignored. They move data between machines or shrink it, which is pointless on one server.
 */
import type { SearchNode } from './node.ts'
import { hasReached, rolloverOf, successorOf } from './rollover.ts'
import { millisecondsOf } from '../body/units.ts'

interface Phase {
  readonly min_age?: string
  readonly actions?: Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>>
}
type Phases = Readonly<Record<string, Phase | undefined>>

/** Checks all indices once. Elasticsearch does it every ten minutes. */
export async function applyPolicies(node: SearchNode): Promise<void> {
  const apply = async (name: string): Promise<void> => {
    try {
      // One change for each index: a rollover that finds no disk space must not prevent a deletion. Other changes may come first.
      if (dueStep(node, name)) await node.indices.commits.change(() => dueStep(node, name)?.())
    } catch (error) {
      const policy = node.index(name)?.setting('lifecycle.name')
      node.parts.logger.warn('lifecycle policy not applied', { index: name, policy, reason: (error as Error).message })
    }
  }
  // Indices that a rollover creates are checked in the next round.
  await Promise.all([...node.indices.byName.keys()].map(apply))
}

function dueStep(node: SearchNode, name: string): (() => void) | undefined {
  const index = node.index(name)
  const policy = node.metadata.policies.get(index?.setting('lifecycle.name') ?? '')
  if (index === undefined || policy === undefined) return undefined
  const phases = (policy.policy['phases'] ?? {}) as Phases
  const now = node.clock.now()
  const conditions = phases['hot']?.actions?.['rollover']
  const successor = successorOf(node, index)
  if (conditions !== undefined && successor === undefined) {
    const isDue = Object.entries(conditions).some(([condition, value]) => hasReached(index, condition, value, now))
    const target = index.dataStream ?? index.settings['index.lifecycle.rollover_alias']
    return isDue && typeof target === 'string' ? () => rolloverOf(node, target).perform() : undefined
  }
  const last = phases['delete']
  if (last?.actions?.['delete'] === undefined) return undefined
  // The age counts from the rollover.
  const since = conditions === undefined ? index.createdMs : successor!.createdMs
  return now - since >= millisecondsOf(last.min_age ?? '0ms', 'min_age') ? () => node.indices.remove(index) : undefined
}
