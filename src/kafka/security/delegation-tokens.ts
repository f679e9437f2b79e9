/**
 * Delegation tokens (KIP-48): passwords for a limited time, which a user gives to its programs. The store has what all brokers of the
 * cluster have to know. The secret part of a token is derived from its id with `delegation.token.secret.key`, which all brokers share.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Host, Logger, Timer } from '../../host/host.ts'
import {
  credentialOf,
  iterationsMin,
  saltPassword,
  type ScramCredential,
  type ScramMechanism,
  type TokenCredential,
} from '../../security/scram.ts'
import type { BrokerConfig } from '../config/broker-configs.ts'
import type { TokenFacts, TokenStore } from '../metadata/token-store.ts'
import { errors } from '../protocol/errors.ts'

interface DelegationToken extends TokenFacts {
  readonly hmac: Buffer
}
type Changed = { readonly errorCode: 0; readonly expiresAt: number } | { readonly errorCode: number; readonly expiresAt: -1 }
const refused = ({ code }: { code: number }): Changed => ({ errorCode: code, expiresAt: -1 })

/** Undefined if the brokers have no tokens. */
export const tokenSecretIn = (values: BrokerConfig): string | undefined =>
  values['delegation.token.secret.key'] || values['delegation.token.master.key'] || undefined

export const isOwnerOrRenewer = ({ owner, requester, renewers }: TokenFacts, principal: string): boolean =>
  [owner, requester, ...renewers].includes(principal)

export class DelegationTokens {
  readonly #host: Host
  readonly #log: Logger
  readonly #store: TokenStore
  readonly #secret: string
  readonly #settings: BrokerConfig
  readonly #tokens = new Map<string, DelegationToken>()
  /** By mechanism and id. They take long to derive. */
  readonly #credentials = new Map<string, Promise<ScramCredential>>()
  #cleaning: Timer | undefined

  constructor(host: Host, store: TokenStore, { secret, settings }: { secret: string; settings: BrokerConfig }) {
    this.#host = host
    this.#log = host.logger.named('kafka.security')
    this.#store = store
    this.#secret = secret
    this.#settings = settings
  }

  /** `removes` tells whether this broker is the one that removes expired tokens. */
  async start(removes: () => boolean): Promise<void> {
    await this.#store.follow((id, facts) => this.#received(id, facts))
    this.#cleaning = this.#host.timers.every(this.#settings['delegation.token.expiry.check.interval.ms'], () => {
      if (removes()) void this.#removeExpired()
    })
  }
  async stop(): Promise<void> {
    this.#cleaning?.cancel()
    await this.#store.stop()
  }

  all(): Iterable<DelegationToken> {
    return this.#tokens.values()
  }
  /** A negative lifetime, and one beyond the limit, stand for the limit. */
  async create({
    owner,
    requester,
    renewers,
    maxLifetimeMs,
  }: Pick<TokenFacts, 'owner' | 'requester' | 'renewers'> & { maxLifetimeMs: number }): Promise<DelegationToken> {
    const issuedAt = this.#host.clock.now()
    const limitMs = this.#settings['delegation.token.max.lifetime.ms']
    const endsAt = issuedAt + (maxLifetimeMs <= 0 ? limitMs : Math.min(maxLifetimeMs, limitMs))
    const expiresAt = Math.min(endsAt, issuedAt + this.#settings['delegation.token.expiry.time.ms'])
    const id = this.#host.random.bytes(16).toString('base64url')
    const facts = { id, owner, requester, renewers, issuedAt, expiresAt, endsAt }
    await this.#store.set(facts)
    return this.#withSecret(facts)
  }
  /** A negative period stands for the usual one. */
  renew(hmac: Uint8Array, principal: string, periodMs: number): Promise<Changed> {
    return this.#change(hmac, principal, periodMs < 0 ? this.#settings['delegation.token.expiry.time.ms'] : periodMs)
  }
  /** A negative period removes the token at once. */
  expire(hmac: Uint8Array, principal: string, periodMs: number): Promise<Changed> {
    return this.#change(hmac, principal, periodMs < 0 ? undefined : periodMs)
  }
  /** Undefined for an unknown or expired token. */
  async login(id: string, mechanism: ScramMechanism): Promise<TokenCredential | undefined> {
    const token = this.#tokens.get(id)
    if (!token || this.#isExpired(token)) return undefined
    const key = `${mechanism.name} ${id}`
    let credential = this.#credentials.get(key)
    if (!credential) this.#credentials.set(key, (credential = this.#credentialOf(token, mechanism)))
    return { credential: await credential, user: token.owner.slice(token.owner.indexOf(':') + 1), expiresAt: token.expiresAt }
  }

  /** `periodMs` undefined: the token is removed. */
  async #change(hmac: Uint8Array, principal: string, periodMs: number | undefined): Promise<Changed> {
    const token = [...this.#tokens.values()].find((one) => one.hmac.length === hmac.length && timingSafeEqual(one.hmac, hmac))
    if (!token) return refused(errors.delegationTokenNotFound)
    if (!isOwnerOrRenewer(token, principal)) return refused(errors.delegationTokenOwnerMismatch)
    if (this.#isExpired(token)) return refused(errors.delegationTokenExpired)
    const now = this.#host.clock.now()
    if (periodMs === undefined) {
      await this.#store.remove(token.id)
      return { errorCode: 0, expiresAt: now }
    }
    const { hmac: _, ...facts } = token
    const expiresAt = Math.min(token.endsAt, now + periodMs)
    await this.#store.set({ ...facts, expiresAt })
    return { errorCode: 0, expiresAt }
  }
  #isExpired({ expiresAt, endsAt }: TokenFacts): boolean {
    return Math.min(expiresAt, endsAt) < this.#host.clock.now()
  }
  #withSecret(facts: TokenFacts): DelegationToken {
    return { ...facts, hmac: createHmac('sha512', this.#secret).update(facts.id).digest() }
  }
  async #credentialOf({ hmac }: DelegationToken, mechanism: ScramMechanism): Promise<ScramCredential> {
    const salt = this.#host.random.bytes(mechanism.size)
    const password = hmac.toString('base64')
    const saltedPassword = await saltPassword(mechanism, { password, salt, iterations: iterationsMin })
    return credentialOf(mechanism, { salt, saltedPassword, iterations: iterationsMin })
  }

  async #removeExpired(): Promise<void> {
    for (const token of this.#tokens.values()) {
      if (!this.#isExpired(token)) continue
      try {
        await this.#store.remove(token.id)
      } catch (error) {
        return this.#log.warn('expired delegation tokens could not be removed; trying again later', { error })
      }
    }
  }
  #received(id: string, facts: TokenFacts | undefined): void {
    if (facts) return void this.#tokens.set(id, this.#withSecret(facts))
    this.#tokens.delete(id)
    for (const key of this.#credentials.keys()) if (key.endsWith(` ${id}`)) this.#credentials.delete(key)
  }
}
