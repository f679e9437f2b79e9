/** Remarks about entries that are accepted and have no effect, and the log lines for them. */
import { nearest } from '../../text/near.ts'
import type { PropertyEntry } from '../../text/properties.ts'
import { brokerConfigs, removedBrokerConfigs } from './broker-configs.ts'
import { authorizerConfigs } from './broker/security.ts'
import { where } from './refusal.ts'

export interface ConfigNotice {
  key: string
  why: string
  /**
   * `ignored`: the key has no effect here. `idle`: it belongs to a protection that is not switched on. `unknown`: it does not exist in
   * Kafka 3.9. `removed`: it existed in an older release.
   */
  kind: 'ignored' | 'idle' | 'unknown' | 'removed'
  text: string
}

export const noticeOf = (entry: PropertyEntry, kind: ConfigNotice['kind'], why: string): ConfigNotice => ({
  key: entry.key,
  kind,
  why,
  text: `${where(entry)}${entry.key} has no effect: ${why}`,
})

/** Settings of clients that guides put into server.properties, with what a broker has instead. */
const ofClients: ReadonlyMap<string, string> = new Map([
  ['security.protocol', 'listeners and security.inter.broker.protocol'],
  ['sasl.mechanism', 'sasl.enabled.mechanisms and sasl.mechanism.inter.broker.protocol'],
])

export function noticeOfUnknown(entry: PropertyEntry): ConfigNotice {
  if (Object.hasOwn(removedBrokerConfigs, entry.key)) return noticeOf(entry, 'removed', removedBrokerConfigs[entry.key])
  const instead = ofClients.get(entry.key)
  if (instead !== undefined) return noticeOf(entry, 'unknown', `it is a setting of clients; a broker has ${instead}`)
  const near = nearest(entry.key, Object.keys({ ...brokerConfigs, ...authorizerConfigs }))
  return noticeOf(entry, 'unknown', `Kafka 3.9 has no such key${near ? `; did you mean ${near}?` : ''}`)
}

/** One line for all keys without effect that have the same reason, and one for each key that may be a mistake. */
export function noticeLines(notices: readonly ConfigNotice[]): { level: 'info' | 'warn'; text: string }[] {
  const keysOf = (those: readonly ConfigNotice[]): string => those.map(({ key }) => key).join(', ')
  const ignored = notices.filter(({ kind }) => kind === 'ignored')
  const idle = notices.filter(({ kind }) => kind === 'idle')
  const lines: { level: 'info' | 'warn'; text: string }[] = []
  if (ignored.length > 0) lines.push({ level: 'info', text: `accepted without effect: ${keysOf(ignored)}` })
  for (const reason of new Set(idle.map(({ why }) => why)))
    lines.push({ level: 'info', text: `accepted without effect, because ${reason}: ${keysOf(idle.filter(({ why }) => why === reason))}` })
  for (const { kind, text } of notices) if (kind === 'unknown' || kind === 'removed') lines.push({ level: 'warn', text })
  return lines
}
