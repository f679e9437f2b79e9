/** Who a client is: the users who may log in with SASL, and the ids that a login gives to a connection. */
import type { Host } from '../../host/host.ts'
import { subjectOf } from '../../security/distinguished-name.ts'
import type { DigestMd5Server } from '../../security/digest-md5.ts'
import type { Id } from '../protocol/records.ts'
import { loginOf, loginPath, loginPlaces, nonceSize, readLoginFile, usersIn } from '../security/logins.ts'
import { SecuritySettingError } from '../security/setting-error.ts'
import { builtInSchemes, saslScheme, x509Scheme, type Schemes } from '../znodes/acl.ts'
import { ConfigError } from './config-error.ts'
import type { LoginsConfig } from './config-protection.ts'

export class ClientLogins {
  /** The schemes that ACLs may have. */
  readonly schemes: Schemes
  readonly #random: Host['random']
  readonly #config: LoginsConfig
  /** Passwords by user. Undefined if no client can log in. */
  readonly #users: ReadonlyMap<string, string> | undefined

  private constructor({ random }: Pick<Host, 'random'>, config: LoginsConfig, users: ReadonlyMap<string, string> | undefined) {
    this.#random = random
    this.#config = config
    this.#users = users
    this.schemes = new Map([
      ...[...builtInSchemes].filter(([name]) => name !== 'digest' || config.digestHash !== undefined),
      ...(config.hasSasl || users ? ([['sasl', saslScheme(config.anyUser)]] as const) : []),
      ...(config.hasX509 ? ([['x509', x509Scheme]] as const) : []),
    ])
  }

  /** Reads the users. Rejects with ConfigError if that is not possible. */
  static async read(host: Pick<Host, 'random' | 'disk' | 'logger'>, config: LoginsConfig): Promise<ClientLogins> {
    const users = config.file === undefined ? undefined : await usersOf(host, config, loginPath(config.file))
    const isClosed = config.enforced?.schemes.every((scheme) => scheme === 'sasl') ?? false
    if (!users && (config.hasSasl || isClosed)) {
      const found = config.file === undefined ? 'there is no JAAS file' : `${config.file} has no section ${config.section}`
      const because = `no client can log in with SASL${isClosed ? `, and ${config.enforced?.by} lets no other one in` : ''}: ${found}. Name one with users in SERVER_JVMFLAGS=-Djava.security.auth.login.config=FILE`
      // Apache's server starts with the scheme alone, and so does this one.
      if (!config.hasSasl) throw new ConfigError(because)
      host.logger.warn(because)
    }
    return new ClientLogins(host, config, users)
  }

  /** Begins a login. Undefined if no client can log in. */
  begin(): DigestMd5Server | undefined {
    return this.#users && loginOf(loginPlaces.client, this.#users, this.#random.bytes(nonceSize))
  }
  /** The ids of a client that has shown a certificate in DER. TLS has verified it. */
  certifiedIds(certificate: Buffer): Id[] {
    const name = subjectOf(certificate)
    const id = { scheme: 'x509', id: name }
    return name === this.#config.superName ? [id, { scheme: 'super', id: name }] : [id]
  }
  /** The ids of a user who has logged in. */
  idsOf(user: string): Id[] {
    const id = { scheme: 'sasl', id: user }
    return this.#config.superUsers.includes(user) ? [id, { scheme: 'super', id: '' }] : [id]
  }
}

async function usersOf(
  { disk }: Pick<Host, 'disk'>,
  { section, superPassword }: LoginsConfig,
  path: string,
): Promise<ReadonlyMap<string, string> | undefined> {
  const bytes = await disk.readFile(path).catch((cause: Error) => {
    throw new ConfigError(`the JAAS file ${path} (java.security.auth.login.config) cannot be read: ${cause.message}`, { cause })
  })
  try {
    const users = usersIn(readLoginFile(path, bytes), section)
    return users && superPassword !== '' ? new Map([...users, ['super', superPassword]]) : users
  } catch (cause) {
    if (!(cause instanceof SecuritySettingError)) throw cause
    throw new ConfigError(cause.message, { cause })
  }
}
