/**
 * Limits of connections: how many a listener, an address and the whole broker may have, and how fast new ones may come. A machine: the
 * listeners ask it about each new connection, and report each closed one.
 */
import type { Logger } from '../../host/host.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { addressLimits } from '../config/rules.ts'
import { defaultEntity, desanitize } from '../metadata/config-store.ts'
import { Rate, type RateWindow } from './rate.ts'

/** New connections per second from an address (KIP-612). */
export const addressQuota = 'connection_creation_rate'

interface Newcomer {
  readonly listener: string
  readonly address: string
}
/** `wait`: the limit is reached for now. `close`: after `waitMs`, so that the client does not come back at once. */
type Verdict =
  | { readonly kind: 'accept' }
  | { readonly kind: 'wait'; readonly waitMs: number }
  | { readonly kind: 'close'; readonly waitMs: number; readonly because: string }
interface ConnectionQuotasOptions {
  readonly settings: BrokerSettings
  readonly interBrokerListener: () => string
  readonly window: RateWindow
  readonly logger: Logger
}
const unlimited = 0x7fff_ffff
/** Beyond this number, the rates of addresses that are idle are forgotten. */
const addressesMax = 10_000

export class ConnectionQuotas {
  readonly #options: ConnectionQuotasOptions
  readonly #byAddress = new Map<string, number>()
  readonly #byListener = new Map<string, number>()
  #count = 0
  /** By address, or `<default>`. */
  readonly #quotas = new Map<string, number>()
  readonly #rates = new Map<string, Rate>()
  #overrides: { text: string; limits: ReadonlyMap<string, number> } = { text: '', limits: new Map() }

  constructor(options: ConnectionQuotasOptions) {
    this.#options = options
  }

  /** Takes the configuration of an address. One that cannot be read lets nothing through. */
  set(entity: string, config: Readonly<Record<string, string>> | 'unreadable'): void {
    const text = config === 'unreadable' ? '' : config[addressQuota]
    const address = entity === defaultEntity ? entity : desanitize(entity)
    if (text === undefined) return void this.#quotas.delete(address)
    const value = /^\d+$/.test(text.trim()) ? Number(text) : undefined
    if (value === undefined)
      this.#options.logger
        .named('kafka.security')
        .error('a stored quota cannot be read, so its clients are held back. Set it again with kafka-configs.sh', { address })
    this.#quotas.set(address, value ?? 0)
  }

  /** Decides about a new connection. `isCounted`: it has been told to wait before, so its rate is counted already. */
  decide({ listener, address }: Newcomer, now: number, { isCounted }: { isCounted: boolean }): Verdict {
    const { settings, interBrokerListener } = this.#options
    const own = settings.ofListener(listener)
    const limits = this.#limitsOfAddresses(own['max.connections.per.ip.overrides'])
    const most = limits.get(address) ?? own['max.connections.per.ip']
    if ((this.#byAddress.get(address) ?? 0) >= most)
      return { kind: 'close', waitMs: 0, because: `the address has ${most} connections already (max.connections.per.ip)` }
    // The brokers' own listener stays open when clients have taken all connections.
    const isProtected = listener === interBrokerListener() && this.#byListener.size > 1
    const general = settings.values
    if (!isCounted) {
      const quota = this.#quotas.get(address) ?? this.#quotas.get(defaultEntity)
      const waitMs = quota === undefined ? 0 : this.#exceeds(`address ${address}`, quota, now)
      if (waitMs > 0) return { kind: 'close', waitMs, because: `the address connects more than ${quota} times a second (${addressQuota})` }
      const rates = [
        this.#exceeds(`listener ${listener}`, own['max.connection.creation.rate'], now, 'counted'),
        isProtected ? 0 : this.#exceeds('broker', general['max.connection.creation.rate'], now, 'counted'),
      ]
      if (Math.max(...rates) > 0) return { kind: 'wait', waitMs: Math.max(...rates) }
    }
    const hasRoom =
      (this.#byListener.get(listener) ?? 0) < own['max.connections'] && (isProtected || this.#count < general['max.connections'])
    return hasRoom ? { kind: 'accept' } : { kind: 'wait', waitMs: 0 }
  }
  /** The brokers' own listener has accepted a connection beyond `max.connections`: one of the others has to go. */
  get isOverfull(): boolean {
    return this.#count > this.#options.settings.values['max.connections']
  }
  opened({ listener, address }: Newcomer): void {
    this.#count++
    this.#byListener.set(listener, (this.#byListener.get(listener) ?? 0) + 1)
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? 0) + 1)
  }
  closed({ listener, address }: Newcomer): void {
    this.#count--
    this.#byListener.set(listener, this.#byListener.get(listener)! - 1)
    const left = this.#byAddress.get(address)! - 1
    if (left > 0) this.#byAddress.set(address, left)
    else this.#byAddress.delete(address)
  }

  /** Counts a connection. Returns for how long there must be no further one. A refused one does not count, unless it is `counted`. */
  #exceeds(of: string, limit: number, now: number, refused?: 'counted'): number {
    if (limit >= unlimited) return 0
    let rate = this.#rates.get(of)
    if (!rate) {
      if (this.#rates.size >= addressesMax) for (const [other, known] of this.#rates) if (known.isIdle(now)) this.#rates.delete(other)
      this.#rates.set(of, (rate = new Rate(this.#options.window)))
    }
    rate.record(1, now)
    const waitMs = Math.min(rate.excessMs(limit, now), this.#options.window.windowMs)
    if (waitMs > 0 && refused !== 'counted') rate.record(-1, now)
    return waitMs
  }
  #limitsOfAddresses(text: string): ReadonlyMap<string, number> {
    if (this.#overrides.text !== text) {
      const limits = addressLimits(text)
      // The configuration was checked before.
      if ('reason' in limits) throw new Error(limits.reason)
      this.#overrides = { text, limits }
    }
    return this.#overrides.limits
  }
}
