/** The login modules of Apache's mechanisms: users, passwords, and where tokens come from. */
import type { Random } from '../../host/host.ts'
import { JaasError, parseLoginFile, parseLoginModules, type LoginModule } from '../../security/jaas.ts'
import { plainClient } from '../../security/plain.ts'
import type { SaslClient } from '../../security/sasl.ts'
import { nonceOf, scramClient, scramMechanism } from '../../security/scram.ts'
import { oauthClient } from '../../security/oauthbearer.ts'
import { LoginSettingError } from './login-setting-error.ts'
import { tokenSource, type TokenHost } from './token-source.ts'

/** A file for Java's authentication service (`java.security.auth.login.config`). */
export interface LoginFile {
  readonly path: string
  readonly sections: ReadonlyMap<string, readonly LoginModule[]>
}
interface Login {
  readonly username: string
  readonly password: string
  /** The user name is the id of a delegation token, and the password its HMAC. */
  readonly isToken?: boolean
}

const moduleClasses: Readonly<Record<string, string>> = {
  'PLAIN': 'org.apache.kafka.common.security.plain.PlainLoginModule',
  'SCRAM-SHA-256': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  'SCRAM-SHA-512': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  'OAUTHBEARER': 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule',
}

export function readLoginFile(path: string, text: string): LoginFile {
  try {
    return { path, sections: parseLoginFile(text) }
  } catch (cause) {
    if (!(cause instanceof JaasError)) throw cause
    throw new LoginSettingError(`${path} is not a valid JAAS file: ${cause.message}`, { cause })
  }
}

/**
 * The module for a mechanism: from the setting, else from the first of these sections that the file has. Undefined if neither is there.
 * Throws when the setting cannot be read, or has a module of another mechanism.
 */
export function moduleFor(
  mechanism: string,
  { key, text, file, sections }: { key: string; text: string | null; file: LoginFile | undefined; sections: readonly string[] },
): LoginModule | undefined {
  const wanted = moduleClasses[mechanism]
  const fits = ({ className }: LoginModule): boolean => className.split('.').at(-1) === wanted.split('.').at(-1)
  if (text === null) {
    const section = sections.find((name) => file?.sections.has(name))
    return section === undefined ? undefined : joined(file!.sections.get(section)!, fits)
  }
  let modules: LoginModule[]
  try {
    modules = parseLoginModules(text)
  } catch (cause) {
    if (!(cause instanceof JaasError)) throw cause
    throw new LoginSettingError(`${key} is not a valid JAAS entry: ${cause.message}`, { cause })
  }
  if (modules.length !== 1) throw new LoginSettingError(`${key} has ${modules.length} login modules; it needs exactly one`)
  if (!fits(modules[0])) throw new LoginSettingError(`${key} has the login module ${modules[0].className}; ${mechanism} needs ${wanted}`)
  return modules[0]
}

/**
 * Java runs all modules of a section. So the options of those that fit add up, and the first one with an option counts. Without a user of
 * their own, they log in as the user of another module.
 */
function joined(section: readonly LoginModule[], fits: (module: LoginModule) => boolean): LoginModule | undefined {
  const fitting = section.filter(fits)
  if (fitting.length === 0) return undefined
  const other = section.find(({ options }) => options.has('username'))?.options ?? []
  const login = [...other].filter(([key]) => key === 'username' || key === 'password')
  return { className: fitting[0].className, options: new Map([...login, ...fitting.toReversed().flatMap(({ options }) => [...options])]) }
}

/** The passwords of PLAIN: options `user_NAME="PASSWORD"`. */
export const usersIn = ({ options }: LoginModule): ReadonlyMap<string, string> =>
  new Map([...options].flatMap(([key, value]) => (key.startsWith('user_') ? [[key.slice('user_'.length), value]] : [])))

/** The own login: `username` and `password`. `where` names the setting, for the message. */
function ownLogin({ options }: LoginModule, where: string): Login {
  const [username, password] = [options.get('username'), options.get('password')]
  if (!username || !password) throw new LoginSettingError(`${where} needs username="…" and password="…"`)
  return { username, password, isToken: options.get('tokenauth')?.toLowerCase() === 'true' }
}
/** Begins logins with the user or the token that a module describes. Throws a LoginSettingError if it has none. */
export function loginFrom(
  mechanism: string,
  module: LoginModule,
  { where, textOf, host }: { where: string; textOf: (key: string) => string | null; host: TokenHost & { random: Random } },
): () => SaslClient {
  if (mechanism === 'OAUTHBEARER') {
    const token = tokenSource({ module, where, textOf, host })
    const extensions = [...module.options].flatMap(([key, value]): [string, string][] => {
      const name = /^(?:unsecuredLoginExtension|extension)_([A-Za-z]+)$/.exec(key)?.[1]
      return name === undefined ? [] : [[name, value]]
    })
    return () => oauthClient(token, new Map(extensions))
  }
  const login = ownLogin(module, where)
  return () => loginWith(mechanism, login, host.random)
}
/** The client's side of a mechanism with passwords. */
export function loginWith(mechanism: string, login: Login, random: Random): SaslClient {
  const scram = scramMechanism(mechanism)
  return scram ? scramClient(scram, { ...login, nonce: nonceOf(random.bytes(18)) }) : plainClient(login)
}
/** An example for error messages about a missing login. */
export const exampleFor = (mechanism: string): string =>
  `${moduleClasses[mechanism]} required ${mechanism === 'OAUTHBEARER' ? 'clientId="NAME" clientSecret="SECRET"' : 'username="NAME" password="PASSWORD"'};`
