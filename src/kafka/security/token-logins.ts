/** Which tokens of OAUTHBEARER let a client in, from the settings of a listener, as Apache's two validators decide. */
import type { Host } from '../../host/host.ts'
import type { LoginModule } from '../../security/jaas.ts'
import { isSignedBy, parseToken, timeIn, TokenError, type Token } from '../../security/jwt.ts'
import type { TokenVerdict } from '../../security/oauthbearer.ts'
import { LoginSettingError } from '../client/login-setting-error.ts'
import { httpTlsOf } from '../client/token-source.ts'
import type { BrokerConfig } from '../config/broker-configs.ts'
import { TokenKeys } from './token-keys.ts'

export type TokenCheck = (token: string) => Promise<TokenVerdict>
interface TokenCheckOptions {
  readonly listener: string
  readonly settings: BrokerConfig
  readonly module: LoginModule | undefined
  readonly stopped: AbortSignal
}
interface Rules {
  readonly userClaim: string
  readonly scopeClaim: string
  readonly requiredScope: readonly string[]
  readonly skewMs: number
}

/**
 * Signed tokens are required if the listener has Apache's class for them, or keys and not the class for unsigned ones. Otherwise, as with
 * Apache, tokens need no signature, and every client chooses its name. Throws a LoginSettingError for settings that cannot be used.
 */
export function tokenCheck(host: Host, options: TokenCheckOptions): TokenCheck {
  const { listener, settings, module } = options
  const className = settings['sasl.server.callback.handler.class'] ?? ''
  const url = settings['sasl.oauthbearer.jwks.endpoint.url']
  if (
    className.endsWith('.OAuthBearerValidatorCallbackHandler') ||
    (url !== null && !className.endsWith('.OAuthBearerUnsecuredValidatorCallbackHandler'))
  )
    return signedTokens(host, url, options)
  host.logger.named('kafka.security').warn('this listener accepts unsigned tokens, in which every client chooses its name', {
    listener,
    todo: 'set sasl.oauthbearer.jwks.endpoint.url to check signatures',
  })
  return unsignedTokens(host, module)
}

/** Makes a refusal of an error that names a reason. */
function deciding(decide: (text: string) => Promise<TokenVerdict>): TokenCheck {
  return async (text) => {
    try {
      return await decide(text)
    } catch (error) {
      if (!(error instanceof TokenError)) throw error
      return { kind: 'refused', status: 'invalid_token', because: error.message }
    }
  }
}

function unsignedTokens(host: Host, module: LoginModule | undefined): TokenCheck {
  const option = (name: string): string | undefined => module?.options.get(`unsecuredValidator${name}`)
  const skewMs = Number(option('AllowableClockSkewMs') ?? 0)
  if (!(skewMs >= 0)) throw new LoginSettingError('unsecuredValidatorAllowableClockSkewMs is not a number of milliseconds')
  const rules = {
    userClaim: option('PrincipalClaimName') ?? 'sub',
    scopeClaim: option('ScopeClaimName') ?? 'scope',
    requiredScope: (option('RequiredScope') ?? '').split(' ').filter((word) => word !== ''),
    skewMs,
  }
  return deciding(async (text) => {
    const token = parseToken(text)
    if (token.header.alg !== 'none' || !text.endsWith('.'))
      throw new TokenError('the token is signed, and this listener has no keys to check it: set sasl.oauthbearer.jwks.endpoint.url')
    return verdictOn(token, rules, host.clock.now())
  })
}

function signedTokens(host: Host, url: string | null, { listener, settings, module, stopped }: TokenCheckOptions): TokenCheck {
  if (url === null || !/^(file|https?):/.test(url) || !URL.canParse(url))
    throw new LoginSettingError(
      `the listener ${listener} checks signed tokens: set sasl.oauthbearer.jwks.endpoint.url to the place of the issuer's keys, https://… or file:///…`,
    )
  const keys = new TokenKeys(host, {
    url,
    refreshMs: settings['sasl.oauthbearer.jwks.endpoint.refresh.ms'],
    pauseMs: settings['sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'],
    pauseMsMax: settings['sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'],
    stopped,
    tls: httpTlsOf(module, (path) => host.disk.readFileSync(path)),
  })
  const audiences = settings['sasl.oauthbearer.expected.audience'] ?? []
  const issuer = settings['sasl.oauthbearer.expected.issuer']
  const rules = {
    userClaim: settings['sasl.oauthbearer.sub.claim.name'],
    scopeClaim: settings['sasl.oauthbearer.scope.claim.name'],
    requiredScope: [],
    skewMs: settings['sasl.oauthbearer.clock.skew.seconds'] * 1000,
  }
  return deciding(async (text) => {
    const token = parseToken(text)
    if (!(await isSignedBy(await keys.for(token), token))) throw new TokenError('no key of the issuer has signed the token')
    const { aud, iss, iat } = token.claims
    // A token for another audience must be refused, even if no audience is configured.
    if ((aud !== undefined || audiences.length > 0) && ![aud].flat().some((one) => audiences.includes(String(one))))
      throw new TokenError('the token is for another audience than sasl.oauthbearer.expected.audience')
    if (issuer !== null && iss !== issuer) throw new TokenError('the token is of another issuer than sasl.oauthbearer.expected.issuer')
    if (iat === undefined) throw new TokenError('the token has no claim iat')
    return verdictOn(token, rules, host.clock.now())
  })
}

function verdictOn(token: Token, { userClaim, scopeClaim, requiredScope, skewMs }: Rules, now: number): TokenVerdict {
  const [from, issuedAt, until] = [timeIn(token, 'nbf'), timeIn(token, 'iat'), timeIn(token, 'exp')]
  if (until === undefined) throw new TokenError('the token has no claim exp')
  if (until + skewMs <= now) throw new TokenError('the token has expired')
  if (Math.max(from ?? 0, issuedAt ?? 0) - skewMs > now) throw new TokenError('the token is not valid yet')
  const user = token.claims[userClaim]
  if (typeof user !== 'string' || user.trim() === '') throw new TokenError(`the token has no user in its claim ${userClaim}`)
  const granted = [token.claims[scopeClaim]].flat().flatMap((words) => (typeof words === 'string' ? words.split(' ') : []))
  if (!requiredScope.every((word) => granted.includes(word)))
    return { kind: 'refused', status: 'insufficient_scope', scope: requiredScope.join(' '), because: 'the token lacks the required scope' }
  return { kind: 'accepted', user, expiresAt: until + skewMs }
}
