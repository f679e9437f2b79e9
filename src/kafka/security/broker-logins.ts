/** The SASL mechanisms of each listener, and the login of this broker at the others. */
import { X509Certificate } from 'node:crypto'
import type { Host, TlsOptions } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { subjectOf } from '../../security/distinguished-name.ts'
import type { LoginModule } from '../../security/jaas.ts'
import { oauthServer } from '../../security/oauthbearer.ts'
import { plainServer } from '../../security/plain.ts'
import type { SaslServer } from '../../security/sasl.ts'
import { nonceOf, scramMechanism, scramServer } from '../../security/scram.ts'
import { nearEndOf } from '../../security/tls.ts'
import { LoginSettingError } from '../client/login-setting-error.ts'
import { exampleFor, loginFrom, moduleFor, usersIn, type LoginFile } from '../client/login-settings.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { endpointsOf, protocolOf, type SecurityProtocol } from '../config/endpoints.ts'
import { saslMechanisms } from '../config/rules.ts'
import type { DelegationTokens } from './delegation-tokens.ts'
import { listenerTls } from './listener-tls.ts'
import { checkOwnCertificate } from './own-certificate.ts'
import { principalRules, type PrincipalRules } from './principal-rules.ts'
import type { ScramCredentials } from './scram-credentials.ts'
import { tokenCheck, type TokenCheck } from './token-logins.ts'

/** The name in ACLs of clients without a login and without a certificate. */
export const anonymous = 'User:ANONYMOUS'

interface BrokerLoginsOptions {
  readonly settings: BrokerSettings
  readonly credentials: Pick<ScramCredentials, 'of'>
  /** Undefined if there are none. */
  readonly tokens?: DelegationTokens | undefined
  readonly file: LoginFile | undefined
  /** Ends the work in the background. */
  readonly stopped: AbortSignal
}

export class BrokerLogins {
  readonly #host: Host
  readonly #options: BrokerLoginsOptions
  readonly #protocols = new Map<string, SecurityProtocol>()
  /** By listener. Its users keep the object, so that a renewal reaches them. */
  readonly #amongBrokers = new Map<string, { tls: TlsOptions | undefined; login: ClientSecurity['login'] }>()
  #secret: Buffer | undefined
  /** By listener and mechanism: the settings of a mechanism are read once. */
  readonly #modules = new Map<string, LoginModule | undefined>()
  readonly #rules = new Map<string, PrincipalRules>()
  readonly #tokenChecks = new Map<string, TokenCheck>()

  /** Throws a LoginSettingError for settings that cannot be used. */
  constructor(host: Host, options: BrokerLoginsOptions) {
    this.#host = host
    this.#options = options
    for (const { listener } of endpointsOf(options.settings.values).listeners) {
      const tls = this.tlsOf(listener)
      if (tls) {
        this.#rulesOf(listener)
        this.#warnOfEnd(listener, tls)
      }
      for (const mechanism of this.mechanismsOf(listener)) {
        if (mechanism === 'PLAIN' && !this.#moduleOf(listener, mechanism)) this.#lacksUsers(listener)
        if (mechanism === 'OAUTHBEARER') this.#tokenCheckOf(listener)
      }
    }
  }

  /**
   * The protocol that the listener had first. It does not change while the broker runs, because open connections would stay as they are.
   */
  protocolOf(listener: string): SecurityProtocol {
    let protocol = this.#protocols.get(listener)
    if (!protocol) this.#protocols.set(listener, (protocol = protocolOf(this.#options.settings.values, listener)))
    return protocol
  }
  /** Keys and certificates of a listener. Undefined without TLS. Throws a LoginSettingError if they cannot be used. */
  tlsOf(listener: string, settings = this.#options.settings): TlsOptions | undefined {
    const tls = listenerTls(this.#host, { settings, listener, protocol: this.protocolOf(listener), side: 'server' })
    const { interBroker, controlPlane } = endpointsOf(settings.values)
    if (tls && (listener === interBroker || listener === controlPlane)) checkOwnCertificate(listener, tls, this.#host.clock.now())
    return tls
  }
  /**
   * The same after a change of the settings. Throws if the new certificate is for another name than the one in use, because clients and
   * other brokers would refuse it, unless the settings allow that.
   */
  renewedTlsOf(listener: string, inUse: TlsOptions | undefined, changed = this.#options.settings): TlsOptions | undefined {
    const next = this.tlsOf(listener, changed)
    if (next) this.#warnOfEnd(listener, next)
    if (!next?.chain || !inUse?.chain) return next
    const [now, then] = [new X509Certificate(inUse.chain), new X509Certificate(next.chain)]
    const settings = changed.ofListener(listener)
    const [nameNow, nameThen] = [subjectOf(now.raw), subjectOf(then.raw)]
    if (!settings['ssl.allow.dn.changes'] && nameNow.toLowerCase() !== nameThen.toLowerCase())
      throw new LoginSettingError(
        `the new certificate of the listener ${listener} is for ${nameThen}, and the one in use for ${nameNow}. If that is meant, set ` +
          'ssl.allow.dn.changes=true in server.properties and restart',
      )
    const addresses = new Set(then.subjectAltName?.split(', '))
    const missing = now.subjectAltName?.split(', ').filter((address) => !addresses.has(address)) ?? []
    if (!settings['ssl.allow.san.changes'] && missing.length > 0)
      throw new LoginSettingError(
        `the new certificate of the listener ${listener} is not for ${missing.join(', ')}, as the one in use is. If that is meant, set ` +
          'ssl.allow.san.changes=true in server.properties and restart',
      )
    return next
  }
  /** The client's name in ACLs before its login. Undefined if no rule gives a user for the name in its certificate. */
  principalOf(listener: string, certificate: Buffer | undefined): string | undefined {
    if (!certificate || this.needsLogin(listener)) return anonymous
    const user = this.#rulesOf(listener)(subjectOf(certificate))
    return user === undefined ? undefined : `User:${user}`
  }
  needsLogin(listener: string): boolean {
    return this.protocolOf(listener).startsWith('SASL_')
  }
  mechanismsOf(listener: string): readonly string[] {
    if (!this.needsLogin(listener)) return []
    return this.#options.settings.ofListener(listener)['sasl.enabled.mechanisms'].filter((mechanism) => saslMechanisms.includes(mechanism))
  }
  /** How long a client may stay logged in, ms. 0 without a limit. */
  sessionMsMax(listener: string, mechanism: string): number {
    return this.#options.settings.ofListener(listener, mechanism)['connections.max.reauth.ms']
  }
  /** How long the answer to a failed login is held back. */
  get failureDelayMs(): number {
    return this.#options.settings.values['connection.failed.authentication.delay.ms']
  }
  /** Limit for a client's requests before its login, in bytes. */
  requestSizeMax(listener: string): number {
    return this.#options.settings.ofListener(listener)['sasl.server.max.receive.size']
  }
  /** Begins the login of a client. Undefined for a mechanism that the listener does not offer. */
  begin(listener: string, mechanism: string): SaslServer | undefined {
    if (!this.mechanismsOf(listener).includes(mechanism)) return undefined
    if (mechanism === 'PLAIN') {
      const module = this.#moduleOf(listener, mechanism)
      const users = module && usersIn(module)
      return plainServer((user) => users?.get(user))
    }
    if (mechanism === 'OAUTHBEARER') return oauthServer(this.#tokenCheckOf(listener))
    const scram = scramMechanism(mechanism)
    if (!scram) return undefined
    const { credentials, tokens } = this.#options
    return scramServer(scram, {
      credentialFor: (user) => credentials.of(user, scram),
      tokenFor: tokens && ((id) => tokens.login(id, scram)),
      nonce: nonceOf(this.#host.random.bytes(18)),
      secret: (this.#secret ??= this.#host.random.bytes(32)),
    })
  }

  /** How this broker protects its connections to this listener of the others. Throws a LoginSettingError if a login is missing. */
  amongBrokers(listener: string): ClientSecurity | undefined {
    if (this.protocolOf(listener) === 'PLAINTEXT') return undefined
    if (!this.#amongBrokers.has(listener)) {
      const { settings } = this.#options
      const tls = listenerTls(this.#host, { settings, listener, protocol: this.protocolOf(listener), side: 'client' })
      this.#amongBrokers.set(listener, { tls, login: this.needsLogin(listener) ? this.#ownLoginAt(listener) : undefined })
    }
    return this.#amongBrokers.get(listener)
  }
  /** Lets later connections to this listener of other brokers use the new certificates. */
  renewAmongBrokers(listener: string, { key, chain, trusted }: TlsOptions): void {
    const security = this.#amongBrokers.get(listener)
    if (security?.tls) security.tls = { ...security.tls, key, chain, trusted }
  }

  #ownLoginAt(listener: string): ClientSecurity['login'] {
    const { settings } = this.#options
    const mechanism = settings.ofListener(listener)['sasl.mechanism.inter.broker.protocol']
    const module = this.#moduleOf(listener, mechanism)
    if (!module) throw this.#missing(listener, mechanism)
    return loginFrom(mechanism, module, {
      where: `the login of this broker (${settings.loginOf(listener, mechanism).key} or the JAAS file)`,
      textOf: (key) => settings.mechanismText(listener, mechanism, key),
      host: this.#host,
    })
  }
  #warnOfEnd(listener: string, tls: TlsOptions): void {
    const near = nearEndOf(tls, this.#host.clock.now())
    if (!near) return
    const log = this.#host.logger.named('kafka.security')
    const facts = { listener, end: near.end, todo: 'replace the file of ssl.keystore.location' }
    if (near.hasExpired) log.error('the certificate of a listener has expired: clients refuse it', facts)
    else log.warn('the certificate of a listener ends soon', facts)
  }
  #rulesOf(listener: string): PrincipalRules {
    let rules = this.#rules.get(listener)
    const key = 'ssl.principal.mapping.rules'
    if (!rules) this.#rules.set(listener, (rules = principalRules(key, this.#options.settings.listenerText(listener, key) ?? 'DEFAULT')))
    return rules
  }
  #tokenCheckOf(listener: string): TokenCheck {
    let check = this.#tokenChecks.get(listener)
    if (!check) {
      const mechanism = 'OAUTHBEARER'
      const settings = this.#options.settings.ofListener(listener, mechanism)
      check = tokenCheck(this.#host, { listener, settings, module: this.#moduleOf(listener, mechanism), stopped: this.#options.stopped })
      this.#tokenChecks.set(listener, check)
    }
    return check
  }
  #moduleOf(listener: string, mechanism: string): LoginModule | undefined {
    const name = `${listener} ${mechanism}`
    if (!this.#modules.has(name)) {
      const { settings, file } = this.#options
      this.#modules.set(name, moduleFor(mechanism, { ...settings.loginOf(listener, mechanism), file, sections: sectionsOf(listener) }))
    }
    return this.#modules.get(name)
  }
  /** Images enable every mechanism, and write modules only for those in use. Apache's broker needs no more than the section. */
  #lacksUsers(listener: string): void {
    const missing = this.#missing(listener, 'PLAIN')
    const hasSection = sectionsOf(listener).some((name) => this.#options.file?.sections.has(name))
    if (!hasSection || this.mechanismsOf(listener).length === 1) throw missing
    this.#host.logger.named('kafka.security').warn(`every login with PLAIN is refused, because ${missing.message}`)
  }
  #missing(listener: string, mechanism: string): LoginSettingError {
    const { settings, file } = this.#options
    const example = mechanism === 'PLAIN' ? exampleFor(mechanism).replace(/;$/, ' user_NAME="PASSWORD";') : exampleFor(mechanism)
    return new LoginSettingError(
      `the listener ${listener} has no logins for ${mechanism}: set ${settings.loginOf(listener, mechanism).key}=${example}` +
        (file ? ` or add that module to the section KafkaServer of ${file.path}` : ''),
    )
  }
}

const sectionsOf = (listener: string): string[] => [`${listener.toLowerCase()}.KafkaServer`, 'KafkaServer']
