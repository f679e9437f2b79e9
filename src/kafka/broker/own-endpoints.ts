/** This broker's listeners and registered addresses. Changes of `listeners` and `advertised.listeners` apply without a restart. */
import { isForHost } from '../../host/certificate-names.ts'
import type { Host, Timer } from '../../host/host.ts'
import { followCertificates } from '../../security/certificate-renewal.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { endpointsOf, type Endpoint, type Endpoints } from '../config/endpoints.ts'
import type { Listeners, ListenerAddress } from './listeners.ts'
import { storeFiles } from '../security/listener-tls.ts'

export class OwnEndpoints {
  readonly #host: Host
  readonly #settings: BrokerSettings
  readonly #listeners: Listeners
  #wanted: Endpoints
  #bound: readonly ListenerAddress[] = []
  /** This machine's names, the preferred one first. They are looked up when a listener first needs one. */
  #machineNames: readonly string[] | undefined
  /** Changes are applied one after the other. */
  #changes: Promise<void> = Promise.resolve()
  #followed: { readonly files: readonly string[]; readonly timer?: Timer } = { files: [] }
  #unwatch: () => void = () => {}

  constructor(host: Host, { settings, listeners }: { settings: BrokerSettings; listeners: Listeners }) {
    this.#host = host
    this.#settings = settings
    this.#listeners = listeners
    this.#wanted = endpointsOf(settings.values)
  }

  /** With the ports that were bound. */
  get bound(): readonly ListenerAddress[] {
    return this.#bound
  }
  /**
   * Whether a client receives the registered address. At a listener on all interfaces it receives the address that it connected to, which
   * it can surely reach, unless `advertised.listeners` is set or the certificate is only for the registered name.
   */
  isAdvertised(listener: string, localAddress: string): boolean {
    if (this.#wanted.advertised !== undefined) return true
    const bound = this.#bound.find((address) => address.listener === listener)
    if (!bound) return false
    if (!isOnAllInterfaces(bound)) return true
    const certificate = this.#listeners.certificateOf(listener)
    return certificate !== undefined && !isForHost(certificate, localAddress) && this.#certifiedName(listener) !== undefined
  }
  /** Name of the listener that brokers use among themselves. */
  get interBroker(): string {
    return this.#wanted.interBroker
  }
  /** The endpoints of the registration. A listener on all interfaces is registered with a name of this machine. */
  get registered(): Endpoint[] {
    const { advertised } = this.#wanted
    const machineName = (advertised && this.#machineNames?.[0]) ?? this.#host.network.hostName()
    return (advertised ?? this.#bound).map(({ listener, host, port }) => ({
      listener,
      host: isOnAllInterfaces({ host }) ? (this.#certifiedName(listener) ?? machineName) : host,
      port: port || (this.#bound.find((address) => address.listener === listener)?.port ?? 0),
    }))
  }
  #certifiedName(listener: string): string | undefined {
    const certificate = this.#listeners.certificateOf(listener)
    return certificate && this.#machineNames?.find((name) => isForHost(certificate, name))
  }
  /**
   * Apache's broker registers the canonical name, so certificates are made for it. The look-up can take seconds without a name server:
   * a listener in clear text needs it only if `advertised.listeners` asks for this machine's name.
   */
  async #findMachineNames({ listeners, advertised }: Endpoints): Promise<void> {
    const named = advertised ?? listeners.filter(({ listener }) => this.#listeners.certificateOf(listener))
    if (this.#machineNames || !named.some(isOnAllInterfaces)) return
    const { network } = this.#host
    const name = network.hostName()
    const [address] = await network.resolve(name).catch((): string[] => [])
    const canonical = (address && (await network.nameOf(address))) || name
    // Other machines cannot reach localhost.
    this.#machineNames = /^localhost\b/.test(canonical) ? [name, canonical] : [canonical, name]
  }

  async open(): Promise<void> {
    // First, so that no change after the listeners have read the files is missed.
    await this.#followStores()
    this.#bound = await this.#listeners.bind(this.#wanted.listeners)
    await this.#findMachineNames(this.#wanted)
  }
  /** Renews the certificates when a key store or trust store of the current settings changes on disk. */
  async #followStores(): Promise<void> {
    const files = storeFiles(this.#settings)
    if (files.join() === this.#followed.files.join()) return
    this.#followed.timer?.cancel()
    const host = { ...this.#host, logger: this.#host.logger.named('kafka.security') }
    this.#followed = {
      files,
      timer: await followCertificates(host, { of: 'clients and brokers', files }, () => this.#listeners.renewTls()),
    }
  }
  /** Applies changes of the configuration, and calls `register` after each one to update the registration. */
  follow(register: () => Promise<void>): void {
    this.#unwatch = this.#settings.watch((values) => {
      try {
        this.#listeners.renewTls()
      } catch (error) {
        const log = this.#host.logger.named('kafka.broker')
        log.error('a changed certificate cannot be used; the previous one stays in force. Correct it with kafka-configs.sh', { error })
      }
      this.#changes = this.#changes.then(() => this.#followStores())
      const next = endpointsOf(values)
      if (JSON.stringify(next) === JSON.stringify(this.#wanted)) return
      this.#changes = this.#changes.then(() => this.#change(next, register))
    })
  }
  async #change(next: Endpoints, register: () => Promise<void>): Promise<void> {
    const log = this.#host.logger.named('kafka.broker')
    try {
      this.#bound = await this.#listeners.change(next.listeners)
      await this.#findMachineNames(next)
      this.#wanted = next
      await register()
      log.info('listeners changed', { on: textOf(this.#bound), registered: textOf(this.registered) })
    } catch (error) {
      log.error('a change of listeners or advertised.listeners could not be applied. Correct it with kafka-configs.sh', { error })
    }
  }
  async stop(): Promise<void> {
    this.#unwatch()
    await this.#changes
    this.#followed.timer?.cancel()
  }
}

const isOnAllInterfaces = ({ host }: { readonly host: string }): boolean => ['', '0.0.0.0', '::'].includes(host)
const textOf = (endpoints: readonly Endpoint[]): string =>
  endpoints.map(({ listener, host, port }) => `${listener}://${host}:${port}`).join(',')
