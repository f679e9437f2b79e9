/** Where a client gets its tokens for OAUTHBEARER: from a token service (RFC 6749), from a file, or it makes them itself, for tests. */
import type { Host } from '../../host/host.ts'
import type { TlsOptions } from '../../host/http.ts'
import { Renewal } from './renewal.ts'
import type { LoginModule } from '../../security/jaas.ts'
import { parseToken, timeIn, TokenError, unsecuredToken } from '../../security/jwt.ts'
import { AuthenticationError } from '../../security/sasl.ts'
import { ConnectionError } from './connection.ts'
import { LoginSettingError } from './login-setting-error.ts'
import { tlsFrom } from './tls-settings.ts'

export type TokenHost = Pick<Host, 'clock' | 'timers' | 'disk' | 'http' | 'logger'>
interface TokenSourceOptions {
  readonly module: LoginModule
  /** Names the place of the module, for messages. */
  readonly where: string
  /** The text of a setting; null if it is not set. */
  readonly textOf: (key: string) => string | null
  readonly host: TokenHost
}
interface Issued {
  readonly text: string
  /** Ms since 1970. */
  readonly at: number
  readonly expiresAt: number
}
/** After this part of a token's lifetime, a login asks for a new one. If none comes quickly, it uses the present one. */
const usedPart = 0.8
/** While the present token is valid, a service that failed is left alone for this time. */
const failurePauseMs = 10_000
const timeoutMsDefault = 10_000

/** Throws a LoginSettingError for settings that cannot be used. */
export function tokenSource(options: TokenSourceOptions): () => Promise<string> {
  const { host, textOf } = options
  const url = textOf('sasl.oauthbearer.token.endpoint.url')
  const className = textOf('sasl.login.callback.handler.class') ?? ''
  if (className !== '' && !/\.OAuthBearer(Unsecured)?LoginCallbackHandler$/.test(className))
    throw new LoginSettingError(`sasl.login.callback.handler.class=${className}: classes of the JVM cannot be loaded here`)
  if (url === null && className.endsWith('.OAuthBearerLoginCallbackHandler'))
    throw new LoginSettingError(`${className} needs sasl.oauthbearer.token.endpoint.url: the place that issues tokens`)
  if (url !== null && !/^(file|https?):/.test(url))
    throw new LoginSettingError(`sasl.oauthbearer.token.endpoint.url=${url} is not a URL: write https://…, http://… or file:///…`)
  if (url === null) return ownTokens(options)
  const request = url.startsWith('file:')
    ? async () => (await host.disk.readFile(decodeURIComponent(new URL(url).pathname))).toString().trim()
    : requestOf(url, options)
  let last: Issued | undefined
  let failedAt = Number.NEGATIVE_INFINITY
  const ask = async (): Promise<Issued> => {
    const text = await request()
    const at = host.clock.now()
    try {
      return { text, at, expiresAt: timeIn(parseToken(text), 'exp') ?? at }
    } catch (cause) {
      if (!(cause instanceof TokenError)) throw cause
      throw new AuthenticationError(`${placeOf(url)} did not issue a token that can be read: ${cause.message}`, { cause })
    }
  }
  const usable = (part: number): Issued | undefined =>
    last && host.clock.now() < last.at + (last.expiresAt - last.at) * part ? last : undefined
  const renewal = new Renewal(host.timers, async () => {
    try {
      return (last = await ask())
    } catch (error) {
      failedAt = host.clock.monotonic()
      const because = (error as Error).message
      if (usable(1))
        host.logger.named('kafka.client').warn('no new token was issued: the present one stays in use until it expires', { because })
      throw error
    }
  })
  return async () => {
    if (usable(1) && !usable(usedPart) && host.clock.monotonic() - failedAt >= failurePauseMs) await renewal.start().briefly
    return (usable(1) ?? (await renewal.start().result)).text
  }
}

/** The address without what a URL can contain as a password. */
export function placeOf(url: string): string {
  const { protocol, host, pathname } = new URL(url)
  return `${protocol}//${host}${pathname}`
}

/** Asks for a token with the client's own name and secret (`client_credentials`). */
function requestOf(url: string, { module, where, textOf, host }: TokenSourceOptions): () => Promise<string> {
  const [id, secret, scope] = ['clientId', 'clientSecret', 'scope'].map((name) => module.options.get(name))
  if (!id || !secret) throw new LoginSettingError(`${where} needs clientId="…" and clientSecret="…" for ${placeOf(url)}`)
  const isEncoded = textOf('sasl.oauthbearer.header.urlencode')?.toLowerCase() === 'true'
  const [user, password] = isEncoded ? [encodeURIComponent(id), encodeURIComponent(secret)] : [id, secret]
  const tls = httpTlsOf(module, (path) => host.disk.readFileSync(path))
  const timeoutMs = Number(textOf('sasl.login.read.timeout.ms') || timeoutMsDefault)
  return async () => {
    const request = {
      method: 'POST',
      url,
      headers: {
        'accept': 'application/json',
        'authorization': `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
        'cache-control': 'no-cache',
        'content-type': 'application/x-www-form-urlencoded',
      },
      body: `grant_type=client_credentials${scope ? `&scope=${encodeURIComponent(scope)}` : ''}`,
      timeoutMs,
      tls,
    }
    const answer = await host.http.ask(request).catch((cause: Error) => {
      throw new ConnectionError(`no answer from the token service ${placeOf(url)}: ${cause.message}`, { cause })
    })
    if (answer.status !== 200)
      throw new AuthenticationError(`${placeOf(url)} issued no token for the client ${id}: it answered with status ${answer.status}`)
    let token: unknown
    try {
      token = (JSON.parse(answer.body.toString()) as { access_token?: unknown }).access_token
    } catch {
      // The next line says what is missing.
    }
    if (typeof token !== 'string' || token === '') throw new AuthenticationError(`${placeOf(url)} answered without an access_token`)
    return token.trim()
  }
}

/** TLS of connections to the services of the issuer. Its settings, `ssl.…`, are options of the login module, as with Apache. */
export function httpTlsOf(module: LoginModule | undefined, readFile: (path: string) => Buffer): TlsOptions | undefined {
  const options = module?.options ?? new Map<string, string>()
  if (![...options.keys()].some((key) => key.startsWith('ssl.'))) return undefined
  const { trusted, key, chain, checksName } = tlsFrom({ side: 'client', textOf: (name) => options.get(name) ?? null, readFile })
  return { authorities: trusted?.join(''), key, certificate: chain, checksName }
}

/** Claims from the options `unsecuredLoginStringClaim_NAME`, `…NumberClaim_NAME` and `…ListClaim_NAME`. */
function ownTokens({ module, where, host }: TokenSourceOptions): () => Promise<string> {
  const prefix = 'unsecuredLogin'
  const claims: Record<string, unknown> = {}
  for (const [key, value] of module.options) {
    const [, type, name] = /^unsecuredLogin(String|Number|List)Claim_(.+)$/.exec(key) ?? []
    if (type === 'String') claims[name] = value
    // The first character of a list separates its items.
    if (type === 'List') claims[name] = value === '' ? [] : value.slice(1).split(value[0])
    if (type === 'Number') claims[name] = Number(value)
    if (type === 'Number' && !Number.isFinite(claims[name])) throw new LoginSettingError(`${where}: ${key} is not a number`)
  }
  const userClaim = module.options.get(`${prefix}PrincipalClaimName`) ?? 'sub'
  if (!claims[userClaim])
    throw new LoginSettingError(
      `${where} names no user for OAUTHBEARER: set sasl.oauthbearer.token.endpoint.url, or for tests ${prefix}StringClaim_${userClaim}="NAME"`,
    )
  const lifetimeSeconds = Number(module.options.get(`${prefix}LifetimeSeconds`) ?? 3600)
  if (!(lifetimeSeconds > 0)) throw new LoginSettingError(`${where}: ${prefix}LifetimeSeconds is not a number of seconds`)
  return async () => {
    const now = host.clock.now() / 1000
    return unsecuredToken({ iat: now, exp: now + lifetimeSeconds, ...claims })
  }
}
