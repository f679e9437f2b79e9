/** Quotas of users and client ids: which one applies to a client, and how long the client has to wait when it exceeds it. */
import type { Clock, Logger } from '../../host/host.ts'
import { defaultEntity, sanitize, type ConfigType } from '../metadata/config-store.ts'
import { Rate, type RateWindow } from './rate.ts'

export const quotaKinds = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage', 'controller_mutation_rate'] as const
type QuotaKind = (typeof quotaKinds)[number]
/** Those that are measured as rates. Mutations have a bucket of tokens, so that a large request does not block a client for long. */
type RateKind = Exclude<QuotaKind, 'controller_mutation_rate'>
export interface QuotaClient {
  /** Without its type: `alice`. */
  readonly user: string
  readonly clientId: string
}
interface Limit {
  readonly perSecond: number
  /** Clients with the same one share the quota. */
  readonly sharedBy: string
}
interface Bucket {
  tokens: number
  /** Monotonic ms. */
  at: number
}
interface ClientQuotasOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly bytes: RateWindow
  readonly mutations: RateWindow
}
/** Beyond this number, clients choose names faster than their quotas are forgotten. */
const knownMax = 10_000
/** The time of requests is only counted for short periods, so a client waits for one at most. */
const cappedKinds: readonly QuotaKind[] = ['request_percentage']

export class ClientQuotas {
  readonly #options: ClientQuotasOptions
  readonly #log: Logger
  /** By `type/entity`. */
  readonly #quotas = new Map<string, ReadonlyMap<string, number>>()
  readonly #limited = new Set<QuotaKind>()
  #limits = new Map<string, Limit | undefined>()
  readonly #rates = new Map<string, Rate>()
  readonly #buckets = new Map<string, Bucket>()

  constructor(options: ClientQuotasOptions) {
    this.#options = options
    this.#log = options.logger.named('kafka.security')
  }

  /** Takes the configuration of `users/NAME`, `users/NAME/clients/ID` or `clients/ID`. One that cannot be read lets nothing through. */
  set(type: ConfigType, entity: string, config: Readonly<Record<string, string>> | 'unreadable'): void {
    const quotas = new Map<string, number>()
    for (const kind of quotaKinds) {
      const text = config === 'unreadable' ? '' : config[kind]
      if (text === undefined) continue
      const value = text.trim() === '' ? Number.NaN : Number(text)
      if (Number.isNaN(value))
        this.#log.error('a stored quota cannot be read, so its clients are held back. Set it again with kafka-configs.sh', {
          entity: `${type}/${entity}`,
          quota: kind,
        })
      quotas.set(kind, Number.isNaN(value) ? 0 : value)
    }
    if (quotas.size > 0) this.#quotas.set(`${type}/${entity}`, quotas)
    else this.#quotas.delete(`${type}/${entity}`)
    this.#limits = new Map()
    this.#limited.clear()
    for (const stored of this.#quotas.values()) for (const kind of quotaKinds) if (stored.has(kind)) this.#limited.add(kind)
  }

  /** Whether there is a quota of this kind at all. */
  limits(kind: QuotaKind): boolean {
    return this.#limited.has(kind)
  }
  /** Counts an amount. Returns how long the client has to wait, ms. */
  record(kind: RateKind, client: QuotaClient, amount: number): number {
    const limit = this.#limitOf(kind, client)
    if (!limit) return 0
    const now = this.#options.clock.monotonic()
    const rate = this.#rateOf(kind, limit, now)
    rate.record(amount, now)
    const waitMs = rate.excessMs(limit.perSecond, now)
    return cappedKinds.includes(kind) ? Math.min(waitMs, this.#options.bytes.windowMs) : waitMs
  }
  /** Takes back an amount that was not sent after all. */
  takeBack(kind: RateKind, client: QuotaClient, amount: number): void {
    const limit = this.#limitOf(kind, client)
    const now = this.#options.clock.monotonic()
    if (limit) this.#rateOf(kind, limit, now).record(-amount, now)
  }
  /** A larger amount at once exceeds the quota in any case. */
  amountMax(kind: RateKind, client: QuotaClient): number {
    const limit = this.#limitOf(kind, client)
    const { windowCount, windowMs } = this.#options.bytes
    return limit ? Math.max(1, Math.floor((limit.perSecond * (windowCount - 1) * windowMs) / 1_000)) : Infinity
  }
  /**
   * Counts created and deleted partitions (KIP-599). A client that has used up its tokens has to wait. With `strict`, its changes are
   * refused then.
   */
  mutate(client: QuotaClient, count: number, { strict }: { strict: boolean }): { isRefused: boolean; waitMs: number } {
    const limit = this.#limitOf('controller_mutation_rate', client)
    if (!limit) return { isRefused: false, waitMs: 0 }
    const { perSecond, sharedBy } = limit
    const { windowCount, windowMs } = this.#options.mutations
    const now = this.#options.clock.monotonic()
    const most = (perSecond * windowCount * windowMs) / 1_000
    const bucket = this.#buckets.get(sharedBy) ?? { tokens: most, at: now }
    if (this.#buckets.size >= knownMax) this.#buckets.clear()
    this.#buckets.set(sharedBy, bucket)
    bucket.tokens = Math.min(most, bucket.tokens + (perSecond * (now - bucket.at)) / 1_000)
    bucket.at = now
    const waitMs = (): number =>
      bucket.tokens >= 0 ? 0 : perSecond > 0 ? Math.round((-bucket.tokens / perSecond) * 1_000) : windowCount * windowMs
    const isRefused = strict && (bucket.tokens < 0 || perSecond <= 0)
    if (isRefused) return { isRefused, waitMs: waitMs() || windowMs }
    bucket.tokens -= count
    return { isRefused, waitMs: strict ? 0 : waitMs() }
  }

  #rateOf(kind: RateKind, { sharedBy }: Limit, now: number): Rate {
    const key = `${kind} ${sharedBy}`
    let rate = this.#rates.get(key)
    if (rate) return rate
    if (this.#rates.size >= knownMax) for (const [other, known] of this.#rates) if (known.isIdle(now)) this.#rates.delete(other)
    this.#rates.set(key, (rate = new Rate(this.#options.bytes)))
    return rate
  }
  /** The most specific quota of the client. */
  #limitOf(kind: QuotaKind, client: QuotaClient): Limit | undefined {
    if (!this.#limited.has(kind)) return undefined
    const key = `${kind} ${client.user.length} ${client.user} ${client.clientId}`
    if (this.#limits.has(key)) return this.#limits.get(key)
    if (this.#limits.size >= knownMax) this.#limits.clear()
    const [user, id] = [sanitize(client.user), sanitize(client.clientId)]
    const both = `${user}/${id}`
    const candidates = [
      [`users/${user}/clients/${id}`, both],
      [`users/${user}/clients/${defaultEntity}`, both],
      [`users/${user}`, `${user}/`],
      [`users/${defaultEntity}/clients/${id}`, both],
      [`users/${defaultEntity}/clients/${defaultEntity}`, both],
      [`users/${defaultEntity}`, `${user}/`],
      [`clients/${id}`, `/${id}`],
      [`clients/${defaultEntity}`, `/${id}`],
    ]
    const found = candidates.find(([path]) => this.#quotas.get(path)?.has(kind))
    const limit = found && { perSecond: this.#quotas.get(found[0])!.get(kind)!, sharedBy: found[1] }
    this.#limits.set(key, limit)
    return limit
  }
}
