/** One broker: starts its services with the steps in `start/`, and stops them. */
import type { Host, Logger } from '../../host/host.ts'
import { withLevels } from '../../host/logger.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { endpointsOf } from '../config/endpoints.ts'
import { BrokerLogins } from '../security/broker-logins.ts'
import { handOver } from './hand-over.ts'
import type { ListenerAddress } from './listeners.ts'
import type { OwnEndpoints } from './own-endpoints.ts'
import type { BrokerServices } from './services.ts'
import { loginFileAt } from './start/network.ts'
import { joinCluster, makeRooms, type Rooms } from './start/rooms.ts'
import { serveMetrics, serveRequests } from './start/serving.ts'
import type { BrokerOptions, StopStep } from './start/start.ts'
import { openZooKeeperMode, zooKeeperConnection } from './zookeeper-mode.ts'

/** How long requests in progress may take when the broker stops. */
const stopGraceMs = 2_000

export class Broker {
  readonly brokerId: number
  readonly clusterId: string
  readonly #endpoints: OwnEndpoints
  readonly #services: BrokerServices
  readonly #stopSteps: readonly StopStep[]
  readonly #log: Logger
  #stopped: Promise<void> | undefined

  private constructor(facts: { endpoints: OwnEndpoints; services: BrokerServices; stopSteps: readonly StopStep[] }) {
    this.brokerId = facts.services.brokerId
    this.clusterId = facts.services.clusterId
    this.#endpoints = facts.endpoints
    this.#services = facts.services
    this.#stopSteps = facts.stopSteps
    this.#log = facts.services.host.logger.named('kafka.broker')
  }

  get services(): BrokerServices {
    return this.#services
  }

  /** Listeners with the ports that were bound. */
  get listeners(): readonly ListenerAddress[] {
    return this.#endpoints.bound
  }

  /** Rejects with the reason, after stopping the services that had been started. */
  static async start(given: Host, settings: BrokerSettings, options: BrokerOptions = {}): Promise<Broker> {
    const host = { ...given, logger: withLevels(given.logger) }
    const { values } = settings
    const undo: StopStep[] = []
    try {
      const mode = await openZooKeeperMode(host, { settings, loginFile: options.loginFile, properties: options.zooKeeperProperties })
      undo.push(() => mode.stores.close())
      const rooms = await makeRooms({ ...mode, host, settings, values, undo: (step) => void undo.push(step) }, options)
      const services = serveRequests(rooms, await joinCluster(rooms))
      const metrics = await serveMetrics(rooms, services)
      host.logger.named('kafka.broker').info('started', { broker: rooms.brokerId, cluster: rooms.clusterId, epoch: rooms.registrar.epoch })
      return new Broker({
        endpoints: rooms.network.endpoints,
        services,
        stopSteps: [() => metrics?.close(), ...stopSteps(rooms, services)],
      })
    } catch (error) {
      for (const step of undo.reverse()) await Promise.resolve(step()).catch(() => undefined)
      throw error
    }
  }

  /** A controlled shutdown: afterwards the log directories are marked as cleanly closed and the broker has left the cluster. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }
  async #stop(): Promise<void> {
    this.#log.info('stopping', { broker: this.brokerId })
    let failure: unknown
    for (const step of this.#stopSteps) {
      try {
        await step()
      } catch (error) {
        // One service that fails to stop must not keep the logs from being closed.
        failure ??= error
        this.#log.error('a step of the shutdown failed; the others go on', { error })
      }
    }
    if (failure) throw failure
    this.#log.info('stopped', { broker: this.brokerId })
  }
}

/** Reads the logins, keys and certificates as a start does, without ZooKeeper, ports and data. Rejects with the same reasons. */
export async function checkStart(host: Host, settings: BrokerSettings, { loginFile, zooKeeperProperties }: BrokerOptions): Promise<void> {
  zooKeeperConnection(host, { settings, loginFile, properties: zooKeeperProperties })
  const file = await loginFileAt(host, loginFile)
  const logins = new BrokerLogins(host, { settings, credentials: { of: async () => undefined }, file, stopped: AbortSignal.abort() })
  const { interBroker, controlPlane = interBroker } = endpointsOf(settings.values)
  for (const listener of [interBroker, controlPlane]) logins.amongBrokers(listener)
}

/** In the order of Apache's `KafkaServer.shutdown`. */
function stopSteps(rooms: Rooms, { host, settings, stores, slowRequests, authorizer }: BrokerServices): StopStep[] {
  const { brokerId, metadata, logs, replicas, history, groups, transactions, registrar } = rooms
  const { endpoints, listeners, loginsEnd, tokens } = rooms.network
  const { controller, link, otherBrokers } = rooms.control
  const hasOthers = (): boolean => [...metadata.brokers.keys()].some((id) => id !== brokerId)
  return [
    () => endpoints.stop(),
    () => replicas.leave(),
    () =>
      handOver(host, {
        link,
        settings,
        brokerId,
        brokerEpoch: () => registrar.epoch,
        hasOthers,
        whileOthers: (timeoutMs) => metadata.until(() => !hasOthers(), timeoutMs, host.timers),
      }),
    () => listeners.stop(stopGraceMs),
    () => loginsEnd.abort(),
    () => slowRequests.close(),
    () => stores.configs.stop(),
    () => authorizer?.stop(),
    () => tokens?.stop(),
    () => transactions.stop(),
    () => groups.stop(),
    () => replicas.stop(),
    () => logs.close({ brokerEpoch: registrar.epoch }),
    () => link.close(),
    () => controller.stop(),
    () => otherBrokers.close(),
    () => history.close(),
    () => registrar.stop(),
    () => stores.close(),
  ]
}
