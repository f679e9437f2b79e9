/**
 * The public keys that verify signed tokens, from `sasl.oauthbearer.jwks.endpoint.url`: a file or a web service. They are read at the start
 * and then regularly in the background, like Apache's `RefreshingHttpsJwks`. A login with a known key never waits for the issuer.
 */
import type { Host, Timer } from '../../host/host.ts'
import type { TlsOptions } from '../../host/http.ts'
import { Renewal } from '../client/renewal.ts'
import { Seldom } from '../../host/seldom.ts'
import { hasKeyFor, keysIn, TokenError, type Token, type VerificationKey } from '../../security/jwt.ts'
import { placeOf } from '../client/token-source.ts'

interface TokenKeysOptions {
  readonly url: string
  /** How long the keys are used before they are read again. */
  readonly refreshMs: number
  /** The pause after the first failure. It doubles with each further one. */
  readonly pauseMs: number
  readonly pauseMsMax: number
  readonly tls: TlsOptions | undefined
  /** Ends the reading in the background. */
  readonly stopped: AbortSignal
}
const timeoutMs = 10_000
/** Strangers can make up names of keys. */
const unknownKeyPauseMs = 10_000
/** Settings of 0 must not flood the issuer. */
const intervalMsMin = 50

export class TokenKeys {
  readonly #host: Host
  readonly #options: TokenKeysOptions
  readonly #renewal: Renewal<void>
  readonly #firstRead: Promise<void>
  readonly #failures: Seldom
  #keys: readonly VerificationKey[] = []
  #failureCount = 0
  #askedForUnknownAt = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined

  constructor(host: Host, options: TokenKeysOptions) {
    this.#host = host
    this.#options = options
    this.#failures = new Seldom(host.clock)
    this.#renewal = new Renewal(host.timers, () => this.#read())
    this.#firstRead = this.#renewal.start().result
    options.stopped.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** The issuer may have new keys, so a token with an unknown one causes another look. Empty if they could never be read. */
  async for(token: Token): Promise<readonly VerificationKey[]> {
    await this.#firstRead
    if (hasKeyFor(token, this.#keys)) return this.#keys
    const now = this.#host.clock.monotonic()
    const pauseMs = this.#keys.length === 0 ? this.#options.pauseMs : Math.min(unknownKeyPauseMs, this.#options.refreshMs)
    if (!this.#renewal.running && now - this.#askedForUnknownAt >= pauseMs) {
      this.#askedForUnknownAt = now
      this.#renewal.start()
    }
    await this.#renewal.running?.briefly
    return this.#keys
  }

  async #read(): Promise<void> {
    const { logger, timers } = this.#host
    const { url, refreshMs, pauseMs, pauseMsMax, stopped } = this.#options
    const log = logger.named('kafka.security')
    this.#timer?.cancel()
    try {
      const keys = keysIn(await this.#document())
      if (keys.length === 0) throw new TokenError('it has no key for signatures')
      this.#keys = keys
      this.#failureCount = 0
      if (this.#failures.over(url)) log.info('the keys that verify tokens can be read again', { url: placeOf(url) })
    } catch (error) {
      this.#failureCount++
      const due = stopped.aborted ? undefined : this.#failures.due(url)
      if (due)
        log.error(
          this.#keys.length === 0
            ? 'the keys that verify tokens cannot be read: these logins are refused until they can'
            : 'the keys that verify tokens cannot be read again: the known ones stay in use',
          { url: placeOf(url), because: (error as Error).message, ...due },
        )
    }
    if (stopped.aborted) return
    const nextMs = this.#failureCount === 0 ? refreshMs : Math.min(pauseMsMax, Math.max(pauseMs, 1) * 2 ** (this.#failureCount - 1))
    this.#timer = timers.set(Math.max(nextMs, intervalMsMin), () => void this.#renewal.start())
  }
  async #document(): Promise<string> {
    const { disk, http } = this.#host
    const { url, tls } = this.#options
    if (url.startsWith('file:')) return (await disk.readFile(decodeURIComponent(new URL(url).pathname))).toString()
    const { status, body } = await http.ask({ method: 'GET', url, headers: { accept: 'application/json' }, timeoutMs, tls })
    if (status !== 200) throw new Error(`the server answered with status ${status}`)
    return body.toString()
  }
}
