/**
 * Logins at ZooKeeper's servers: DIGEST-MD5 with the users and passwords of a JAAS file.
 *
 *     Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="SECRET"; };
 *     Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="alice" password="SECRET"; };
 */
import { digestMd5Client, digestMd5Server, type DigestMd5Server } from '../../security/digest-md5.ts'
import { JaasError, parseLoginFile, type LoginModule } from '../../security/jaas.ts'
import type { SaslClient } from '../../security/sasl.ts'
import { decodeText, TextError } from '../../text/text-file.ts'
import { SecuritySettingError } from './setting-error.ts'

interface LoginFile {
  readonly path: string
  readonly sections: ReadonlyMap<string, readonly LoginModule[]>
}

/** Who logs in at whom. Both sides have to mean the same. */
export const loginPlaces = {
  client: { service: 'zookeeper', server: 'zk-sasl-md5' },
  member: { service: 'zookeeper-quorum', server: 'zk-quorum-sasl-md5' },
} as const
type Place = (typeof loginPlaces)[keyof typeof loginPlaces]

/** Java takes a URL, too, and a second = in front of it. */
export const loginPath = (setting: string): string => setting.replace(/^=/, '').replace(/^file:(\/\/)?/, '')

export function readLoginFile(path: string, bytes: Uint8Array): LoginFile {
  try {
    return { path, sections: parseLoginFile(decodeText(bytes, { otherwise: 'latin1' })) }
  } catch (cause) {
    if (!(cause instanceof JaasError) && !(cause instanceof TextError)) throw cause
    throw new SecuritySettingError(`${path} is not a valid JAAS file: ${cause.message}`, { cause })
  }
}

/** ZooKeeper takes the options of any module that Java can load, and these come with Kafka. The mechanism is DIGEST-MD5 with each. */
const passwordModules = /(^|\.)(Digest|Plain|Scram)LoginModule$/

/** The modules of a section that have passwords. Undefined if the file has no such section. */
function modulesIn({ path, sections }: LoginFile, section: string): LoginModule[] | undefined {
  const modules = sections.get(section)
  if (!modules) return undefined
  const usable = modules.filter(({ className }) => passwordModules.test(className))
  if (usable.length > 0) return usable
  const found = modules.map(({ className }) => className).join(', ')
  throw new SecuritySettingError(
    `the section ${section} of ${path} has ${found}; org.apache.zookeeper.server.auth.DigestLoginModule is supported, as are Kafka's ` +
      'PlainLoginModule and ScramLoginModule, and Kerberos is not',
  )
}
/** Passwords by user: the options `user_NAME="PASSWORD"`. Undefined if the file has no such section. */
export function usersIn(file: LoginFile, section: string): ReadonlyMap<string, string> | undefined {
  const options = modulesIn(file, section)?.flatMap((module) => [...module.options])
  return options && new Map(options.flatMap(([key, value]) => (key.startsWith('user_') ? [[key.slice(5), value]] : [])))
}
/** The own login: the options `username` and `password`. Undefined if the file has no such section. */
export function ownLoginIn(file: LoginFile, section: string): { username: string; password: string } | undefined {
  const modules = modulesIn(file, section)
  if (!modules) return undefined
  const options = modules.find((module) => module.options.has('username'))?.options
  const [username, password] = [options?.get('username'), options?.get('password')]
  if (!username || !password) throw new SecuritySettingError(`the section ${section} of ${file.path} needs username="…" and password="…"`)
  return { username, password }
}

/** A nonce of random bytes. */
const nonceOf = (random: Uint8Array): string => Buffer.from(random).toString('base64')
export const nonceSize = 30

export const loginAt = (place: Place, login: { username: string; password: string }, random: Uint8Array): SaslClient =>
  digestMd5Client({ ...place, ...login, nonce: nonceOf(random) })
export const loginOf = (place: Place, users: ReadonlyMap<string, string>, random: Uint8Array): DigestMd5Server =>
  digestMd5Server({ ...place, nonce: nonceOf(random), passwordOf: (user) => users.get(user) })
