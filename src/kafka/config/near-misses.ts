/**
 * Finds the protecting key that an unknown key misspells. Apache's broker ignores such a key, and so runs without the protection. Other
 * unknown keys are common: images turn every variable into one, and guides put the settings of clients into server.properties.
 */
import { nearest } from '../../text/near.ts'
import { brokerConfigs } from './broker-configs.ts'
import { securityConfigs } from './broker/security.ts'

/** Neither case nor separators count: `SSL_CLIENT_AUTH` and `ssl.clientAuth` are `ssl.client.auth`. */
const lettersOf = (key: string): string => key.toLowerCase().replaceAll(/[^a-z\d]/g, '')

const protects = (key: string): boolean =>
  key in securityConfigs ||
  /^zookeeper\.(ssl|set)\.|^(listeners|listener\.security\.protocol\.map|security\.inter\.broker\.protocol)$/.test(key)

const keysByLetters: ReadonlyMap<string, string> = new Map(Object.keys(brokerConfigs).map((key) => [lettersOf(key), key]))
const protectingKeys: ReadonlySet<string> = new Set(
  Object.entries(brokerConfigs).flatMap(([key, { standing }]) => (protects(key) && standing.kind !== 'ignored' ? [key] : [])),
)

/** Without these keys a broker starts and is open, so other wordings of them count, too. */
const wordings: readonly (readonly [letters: RegExp, key: string])[] = [
  [/^(kafka)?(ssl|tls)(clientauth|(need|require)clientauth|authclient)/, 'ssl.client.auth'],
  [/^(kafka)?authori[sz](er|ation)(class|name|classname)$/, 'authorizer.class.name'],
  [/^zookeeper(ssl(client)?enabled?|clientsecure)$/, 'zookeeper.ssl.client.enable'],
]

/** The protecting key that this unknown key probably means, without the prefix of a listener. */
export function protectingKeyNear(key: string): string | undefined {
  const words = key.split('.')
  // The prefix `listener.name.LISTENER.MECHANISM.` may be misspelled or incomplete itself.
  const prefixWordsMax = nearest(lettersOf(words[0]), ['listener']) === undefined ? 0 : Math.min(4, words.length - 2)
  for (let skipped = 0; skipped <= Math.max(0, prefixWordsMax); skipped++) {
    const letters = lettersOf(words.slice(skipped).join(''))
    const meant = keysByLetters.get(nearest(letters, keysByLetters.keys()) ?? '') ?? wordings.find(([one]) => one.test(letters))?.[1]
    if (meant !== undefined) return protectingKeys.has(meant) ? meant : undefined
  }
  return undefined
}
