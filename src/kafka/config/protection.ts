/**
 * Settings that protect something and do not work yet or are misspelled. They are refused if the configuration uses the protection that
 * they belong to. Otherwise they have no effect, as in Apache's broker, and are common in files of plaintext brokers.
 */
import { brokerDefinition } from './broker-configs.ts'
import type { Part } from './definition.ts'
import { parseEndpoints, parseProtocolMap } from './endpoints.ts'
import { protectingKeyNear } from './near-misses.ts'
import { where, type ConfigRefusal } from './refusal.ts'
import type { PropertyEntry } from '../../text/properties.ts'

type TextOf = (key: string) => string | undefined

/** Keys of Apache's plug-ins, which are not in the tables. */
const patterns: readonly { pattern: RegExp; why: string; part: Part }[] = [
  {
    pattern: /^authorizer\.zookeeper\.(url$|ssl\.)/,
    why: "ACLs are read from the brokers' own ZooKeeper, with the same connection",
    part: 'authorizer',
  },
  { pattern: /^(remote\.|rsm\.config\.|rlmm\.config\.)/, why: 'tiered storage does not work yet', part: 'tieredStorage' },
]

/** The refusal of an unknown key. With a `part`, it counts only if the configuration uses that part. */
export function refuseProtective(entry: PropertyEntry, textOf: TextOf): { refusal: ConfigRefusal; part: Part | undefined } | undefined {
  const { key, value } = entry
  const refusal = (reason: string): ConfigRefusal => ({
    key,
    kind: 'unsupported',
    reason,
    message: `${where(entry)}${key} is not supported: ${reason}`,
  })
  const found = patterns.find(({ pattern }) => pattern.test(key))
  if (found) return { refusal: refusal(found.why), part: found.part }
  const meant = protectingKeyNear(key)
  if (meant === undefined || repeats(entry, meant, textOf(meant))) return undefined
  const misspelled = refusal(`Kafka 3.9 has no such key; did you mean ${meant}? That one protects the broker: correct the key or remove it`)
  if (meant === 'zookeeper.set.acl') return { refusal: misspelled, part: undefined }
  const part = brokerDefinition(meant)?.part ?? (meant === 'authorizer.class.name' ? 'authorizer' : 'clients')
  // The misspelled key may be the one that switches the protection on.
  return { refusal: misspelled, part: isAskedFor(part, (name) => (name === meant ? value : textOf(name))) ? undefined : part }
}

/**
 * Whether a near miss asks for no more than the real key says: Bitnami's image writes `tls.client.auth` beside `ssl.client.auth`. Lists of
 * listeners are compared by their names. A key with the prefix of a listener may mean more than the general one.
 */
function repeats({ key, value }: PropertyEntry, meant: string, real: string | undefined): boolean {
  const essenceOf = (text: string): string => (meant === 'listeners' ? text.replace(/:\/\/[^,]*|\s/g, '') : text.trim())
  return real !== undefined && key.split('.').length <= meant.split('.').length && essenceOf(value) === essenceOf(real)
}

/**
 * A known key with the prefix of a listener in capitals has no effect, as in Apache's broker. `isRefused`: the listener would then let in
 * clients without a certificate.
 */
export function misspelledPrefix({ key, value }: PropertyEntry, textOf: TextOf): { why: string; isRefused: boolean } | undefined {
  const [, listener, rest] = /^listener\.name\.([^.]+)\.(.+)$/.exec(key) ?? []
  if (listener === undefined || listener === listener.toLowerCase()) return undefined
  const meant = `listener.name.${listener.toLowerCase()}.${rest}`
  const isRefused = rest === 'ssl.client.auth' && value.trim() === 'required' && textOf(meant)?.trim() !== 'required'
  return { why: `the name of the listener counts in lower case only; did you mean ${meant}?`, isRefused }
}

/** Whether the configuration uses the protection of this part. `textOf` returns the text of a key, or undefined if it is not set. */
export function isAskedFor(part: Part, textOf: TextOf): boolean {
  const text = (key: string): string => (textOf(key) ?? brokerDefinition(key)?.default ?? '').trim()
  const isOn = (key: string): boolean => text(key).toLowerCase() !== 'false'
  switch (part) {
    case 'zookeeper':
      return isOn('zookeeper.ssl.client.enable')
    case 'tieredStorage':
      return isOn('remote.log.storage.system.enable')
    case 'authorizer':
      return text('authorizer.class.name') !== ''
    case 'tls':
      return hasListener(text, /SSL$/)
    case 'sasl':
      return hasListener(text, /^SASL_/)
    case 'clients':
      return text('authorizer.class.name') !== '' || hasListener(text, /SSL$|^SASL_/)
    default:
      return part satisfies never
  }
}
/**
 * Whether a listener, or the connections among brokers, have such a security protocol. A listener without one counts, because it may not be
 * meant as plaintext.
 */
function hasListener(text: (key: string) => string, wanted: RegExp): boolean {
  const endpoints = parseEndpoints(text('listeners'))
  const protocols = parseProtocolMap(text('listener.security.protocol.map'))
  return (
    'reason' in endpoints ||
    'reason' in protocols ||
    wanted.test(text('security.inter.broker.protocol').toUpperCase()) ||
    endpoints.some(({ listener }) => wanted.test(protocols.get(listener) ?? 'SASL_SSL'))
  )
}

/** The reason why a setting of this part has no effect. */
export const idleReasons: Readonly<Record<Part, string>> = {
  clients: 'no listener uses TLS or SASL, and no authorizer is configured',
  tls: 'no listener uses TLS',
  sasl: 'no listener uses SASL',
  authorizer: 'no authorizer is configured',
  zookeeper: 'zookeeper.ssl.client.enable is not true',
  tieredStorage: 'remote.log.storage.system.enable is not true',
}
