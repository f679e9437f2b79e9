/** The settings that say who may connect, and which of them have an effect. */
import { ConfigError } from './config-error.ts'
import type { ConfigName } from './config-table.ts'

/** How clients prove who they are. */
export interface LoginsConfig {
  /** A JAAS file with the users. Undefined if clients cannot log in. */
  readonly file: string | undefined
  /** The section of that file. */
  readonly section: string
  /** Whether ACLs may have the scheme `sasl` even without users here. Other members of an ensemble may have some. */
  readonly hasSasl: boolean
  readonly superUsers: readonly string[]
  readonly superPassword: string
  /** Node's name of the hash function of the scheme `digest`. Undefined if that scheme is off. */
  readonly digestHash: string | undefined
  /** Whether ACLs may have the scheme `x509`: names in certificates. */
  readonly hasX509: boolean
  /** The name in a certificate whose client has all permissions. */
  readonly superName: string | undefined
  /** An id of the scheme `sasl` that stands for all users. */
  readonly anyUser: string | undefined
  /** A connection must authenticate with one of these schemes. Undefined means that it need not. */
  readonly enforced: { readonly schemes: readonly string[]; readonly by: string } | undefined
}

/** TLS for clients. */
export interface ClientTlsConfig {
  /** Where clients have to use TLS. Undefined if there is no such port. */
  readonly listen: { readonly port: number; readonly address: string | undefined } | undefined
  /** Whether clients may use TLS at the other port as well. */
  readonly isOptionalAtClientPort: boolean
  /** Whether replaced files of certificates are read without a restart. */
  readonly isReloaded: boolean
}

/** Logins among the members of an ensemble. */
export interface MemberLoginsConfig {
  readonly file: string
  /** The section with this member's own login. */
  readonly learnerSection: string
  /** The section with the users of all members. */
  readonly serverSection: string
  /** Whether this member logs in at others. */
  readonly isLearnerRequired: boolean
  /** Whether others have to log in here. */
  readonly isServerRequired: boolean
}
export interface MemberProtectionConfig {
  /**
   * Undefined without TLS. `isUsed`: by this member, when it connects. `isOptional`: others may connect without it. `isReloaded`: replaced
   * files of certificates are read without a restart.
   */
  readonly tls: { readonly isUsed: boolean; readonly isOptional: boolean; readonly isReloaded: boolean } | undefined
  readonly logins: MemberLoginsConfig | undefined
}

const providers = 'org.apache.zookeeper.server.auth.'
const [saslProvider, x509Provider] = [`${providers}SASLAuthenticationProvider`, `${providers}X509AuthenticationProvider`]
const digestProvider = `${providers}DigestAuthenticationProvider`

type TextIn = (name: string) => string
interface Settings {
  readonly bool: (name: ConfigName) => boolean
  readonly int: (name: ConfigName) => number
  readonly text: (name: ConfigName) => string
}

const isDigestOff = (textIn: TextIn): boolean => textIn('DigestAuthenticationProvider.enabled').toLowerCase() === 'false'

/** Whether a key has no effect, because the protection that it describes is off. */
export function isIdle(name: string, textIn: TextIn): boolean {
  if (name.startsWith('authProvider.'))
    return ![saslProvider, x509Provider, ...(isDigestOff(textIn) ? [digestProvider] : [])].includes(textIn(name))
  const isTrue = (key: string): boolean => textIn(key).toLowerCase() === 'true'
  const isAdminSecure = isTrue('admin.forceHttps') || isTrue('admin.portUnification')
  if (name === 'admin.needClientAuth') return !isAdminSecure
  if (name.startsWith('ssl.quorum.')) return !isAdminSecure && !isTrue('sslQuorum') && !isTrue('portUnification')
  if (name.startsWith('quorum.auth.') && name.endsWith('.saslLoginContext')) return !isTrue('quorum.auth.enableSasl')
  if (/^(ssl\.|X509AuthenticationProvider\.)/.test(name))
    return !(Number(textIn('secureClientPort')) > 0) && !isTrue('client.portUnification')
  if (/^(sasl\.serverconfig|superUser(\..*)?|SASLAuthenticationProvider\.superPassword|letAnySaslUserDoX)$/.test(name))
    return textIn('java.security.auth.login.config') === ''
  return false
}

/** Undefined if clients cannot use TLS. */
export function clientTlsOf({ bool, int, text }: Settings): ClientTlsConfig | undefined {
  const port = int('secureClientPort')
  const isOptionalAtClientPort = bool('client.portUnification')
  if (port <= 0 && text('secureClientPortAddress') !== '')
    throw new ConfigError(`secureClientPortAddress=${text('secureClientPortAddress')} needs secureClientPort. Add it, or remove the line`)
  if (port <= 0 && !isOptionalAtClientPort) return undefined
  const listen = port > 0 ? { port, address: text('secureClientPortAddress') || undefined } : undefined
  return { listen, isOptionalAtClientPort, isReloaded: bool('client.certReload') }
}

/** HTTPS for the AdminServer, with the keys of the ensemble. */
export interface AdminTlsConfig {
  /** Whether the port takes HTTP as well. */
  readonly isOptional: boolean
  /** Whether clients have to show a certificate. */
  readonly needsCertificate: boolean
}
export function adminTlsOf({ bool }: Settings): AdminTlsConfig | undefined {
  const [isForced, isUnified] = [bool('admin.forceHttps'), bool('admin.portUnification')]
  if (!bool('admin.enableServer') || (!isForced && !isUnified)) return undefined
  return { isOptional: !isForced, needsCertificate: bool('admin.needClientAuth') }
}

/** Throws ConfigError. */
export function memberProtectionOf({ bool, text }: Settings): MemberProtectionConfig {
  const [isUsed, isOptional] = [bool('sslQuorum'), bool('portUnification')]
  const [isLearnerRequired, isServerRequired] = [bool('quorum.auth.learnerRequireSasl'), bool('quorum.auth.serverRequireSasl')]
  const isEnabled = bool('quorum.auth.enableSasl')
  const file = text('java.security.auth.login.config')
  if (!isEnabled && (isLearnerRequired || isServerRequired))
    throw new ConfigError(
      `quorum.auth.${isServerRequired ? 'serverRequireSasl' : 'learnerRequireSasl'}=true needs quorum.auth.enableSasl=true`,
    )
  if (isServerRequired && !isLearnerRequired)
    throw new ConfigError('quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true: the others will require it, too')
  if (isEnabled && file === '')
    throw new ConfigError(
      'quorum.auth.enableSasl=true needs a JAAS file with the sections QuorumServer and QuorumLearner. Name it in ' +
        'SERVER_JVMFLAGS=-Djava.security.auth.login.config=FILE',
    )
  return {
    tls: isUsed || isOptional ? { isUsed, isOptional, isReloaded: bool('sslQuorumReloadCertFiles') } : undefined,
    logins: isEnabled
      ? {
          file,
          learnerSection: text('quorum.auth.learner.saslLoginContext') || 'QuorumLearner',
          serverSection: text('quorum.auth.server.saslLoginContext') || 'QuorumServer',
          isLearnerRequired,
          isServerRequired,
        }
      : undefined,
  }
}

/** `values`: the settings by name. Throws ConfigError. */
export function loginsOf(values: ReadonlyMap<string, { readonly text: string; readonly where: string }>, settings: Settings): LoginsConfig {
  const { text } = settings
  const file = text('java.security.auth.login.config') || undefined
  const valuesOf = (pattern: RegExp): string[] => [...values].flatMap(([name, value]) => (pattern.test(name) && value.text) || [])
  const hasSasl = valuesOf(/^authProvider\./).includes(saslProvider)
  const hasX509 = clientTlsOf(settings) !== undefined || valuesOf(/^authProvider\./).includes(x509Provider)
  const hasDigest = settings.bool('DigestAuthenticationProvider.enabled') || valuesOf(/^authProvider\./).includes(digestProvider)
  const digestHash = hasDigest ? hashOf(text('DigestAuthenticationProvider.digestAlg') || 'SHA1') : undefined
  return {
    file,
    digestHash,
    section: text('sasl.serverconfig') || 'Server',
    hasSasl,
    superUsers: valuesOf(/^superUser(\.|$)/),
    superPassword: text('SASLAuthenticationProvider.superPassword'),
    hasX509,
    superName: text('X509AuthenticationProvider.superUser') || undefined,
    anyUser: text('letAnySaslUserDoX') || undefined,
    enforced: enforcedOf(values, settings, [
      ...(hasDigest ? ['digest'] : []),
      'ip',
      ...(hasSasl || file !== undefined ? ['sasl'] : []),
      ...(hasX509 ? ['x509'] : []),
    ]),
  }
}
/** Node's name for Java's name of a hash function. */
function hashOf(algorithm: string): string {
  const name = algorithm.toLowerCase().replace(/^sha$/, 'sha1').replace('sha-', 'sha').replace('/', '-')
  if (/^(md5|sha1|sha(3-)?(224|256|384|512)|sha512-(224|256))$/.test(name)) return name
  throw new ConfigError(
    `DigestAuthenticationProvider.digestAlg=${algorithm} is not a known hash function: use SHA1, SHA-256, SHA-512 or SHA3-256, for instance`,
  )
}
function enforcedOf(
  values: ReadonlyMap<string, { readonly where: string }>,
  { bool, text }: Settings,
  available: readonly string[],
): LoginsConfig['enforced'] {
  const required = text('requireClientAuthScheme')
  const by = bool('sessionRequireClientSASLAuth')
    ? 'sessionRequireClientSASLAuth'
    : required !== ''
      ? 'requireClientAuthScheme'
      : bool('enforce.auth.enabled')
        ? 'enforce.auth.schemes'
        : undefined
  if (by === undefined) return undefined
  const listed = by === 'sessionRequireClientSASLAuth' ? 'sasl' : by === 'requireClientAuthScheme' ? required : text('enforce.auth.schemes')
  const schemes = listed
    .split(',')
    .map((scheme) => scheme.trim())
    .filter(Boolean)
  if (schemes.length === 0)
    throw new ConfigError(
      `${values.get('enforce.auth.enabled')?.where}: enforce.auth.enabled=true needs enforce.auth.schemes, for instance digest`,
    )
  for (const scheme of schemes)
    if (!available.includes(scheme)) throw new ConfigError(`${values.get(by)?.where}: ${by} asks for ${scheme}, ${reasonOf(scheme)}`)
  return { schemes, by }
}
function reasonOf(scheme: string): string {
  switch (scheme) {
    case 'digest':
      return 'which DigestAuthenticationProvider.enabled=false turns off'
    case 'x509':
      return 'and no client can show a certificate: set secureClientPort'
    case 'sasl':
      return 'and no client can log in: name a JAAS file with users, as in SERVER_JVMFLAGS=-Djava.security.auth.login.config=FILE'
    default:
      return 'which this server does not have: digest, ip, sasl and x509 are available'
  }
}
