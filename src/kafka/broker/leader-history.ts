/** Writes changes of leaders to the history of their topics: one event for all partitions of a topic with the same change. */
import type { LeaderChange } from '../controller/controller-work.ts'
import type { History } from '../history/history.ts'
import { noLeader } from '../metadata/partition-state.ts'

/** Partitions that are named in one event. */
const namedMax = 20

export function noteLeaders(history: History, changes: readonly LeaderChange[]): void {
  const alike = new Map<string, { change: LeaderChange; partitions: number[] }>()
  for (const change of changes) {
    const key = JSON.stringify([change.topic, change.from, change.to, change.reason, change.isUnclean])
    const known = alike.get(key)
    if (known) known.partitions.push(change.partition)
    else alike.set(key, { change, partitions: [change.partition] })
  }
  for (const { change, partitions } of alike.values()) {
    const { topic, from, to, reason, isUnclean } = change
    const named = partitions.slice(0, namedMax).join(', ')
    history.note({ kind: 'topic', name: topic }, to === noLeader ? 'no leader is left' : 'leader changed', {
      reason,
      partitions: partitions.length > namedMax ? `${named} and ${partitions.length - namedMax} more` : named,
      ...(from !== noLeader && { from }),
      ...(to !== noLeader && { to }),
      ...(isUnclean && { warning: 'records may be lost' }),
    })
  }
}
