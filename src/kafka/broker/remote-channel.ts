/**
 * Sends the controller's requests to other brokers, over one connection to each, opened when it is needed. No ApiVersions request is sent:
 * the versions follow from inter.broker.protocol.version.
 */
import type { Host } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import type { Fields } from '../../wire/schema.ts'
import { KafkaConnection } from '../client/connection.ts'
import { lineOf, type Line } from '../client/line.ts'
import type { BrokerChannels } from '../controller/broker-channels.ts'
import type { InterBrokerProtocol } from '../config/protocol-version.ts'
import type { Membership } from '../metadata/membership.ts'
import type { Api, RequestTo, ResponseTo } from '../protocol/api.ts'
import { LeaderAndIsr } from '../protocol/leader-and-isr.ts'
import { StopReplica } from '../protocol/stop-replica.ts'
import { UpdateMetadata } from '../protocol/update-metadata.ts'

interface RemoteChannelOptions {
  /** This broker's id, which is also the client id of the requests. */
  brokerId: number
  membership: Pick<Membership, 'broker'>
  /** `control.plane.listener.name`, or else the listener that brokers use among themselves. */
  listener: string
  protocol: InterBrokerProtocol
  security?: ClientSecurity
  /** `controller.socket.timeout.ms` */
  timeoutMs: number
}

export class RemoteChannel implements BrokerChannels {
  readonly #host: Host
  readonly #options: RemoteChannelOptions
  readonly #versions: ReadonlyMap<number, number>
  readonly #lines = new Map<number, Line>()

  constructor(host: Host, options: RemoteChannelOptions) {
    this.#host = host
    this.#options = options
    const { leaderAndIsr, updateMetadata, stopReplica } = options.protocol
    this.#versions = new Map([
      [LeaderAndIsr.key, leaderAndIsr],
      [UpdateMetadata.key, updateMetadata],
      [StopReplica.key, stopReplica],
    ])
  }

  async send<Q extends Fields, S extends Fields>(
    brokerId: number,
    api: Api<Q, S>,
    request: RequestTo<Api<Q, S>>,
  ): Promise<ResponseTo<Api<Q, S>>> {
    const version = this.#versions.get(api.key)
    if (version === undefined) throw new Error(`${api.name} is not a request of the controller`)
    let line = this.#lines.get(brokerId)
    if (!line || line.hasEnded())
      this.#lines.set(
        brokerId,
        (line = lineOf(this.#open(brokerId), `the connection to broker ${brokerId} was closed before a response arrived`)),
      )
    try {
      const connection = await line.connection
      return (await connection.send(api, request, { version })) as ResponseTo<Api<Q, S>>
    } catch (error) {
      if (this.#lines.get(brokerId) === line) this.forget(brokerId)
      throw error
    }
  }
  /** Closes the connection and rejects the requests that wait for a response. */
  forget(brokerId: number): void {
    this.#lines.get(brokerId)?.giveUp()
    this.#lines.delete(brokerId)
  }
  close(): void {
    for (const id of this.#lines.keys()) this.forget(id)
  }

  async #open(brokerId: number): Promise<KafkaConnection> {
    const { membership, listener, timeoutMs, brokerId: own } = this.#options
    const known = await membership.broker(brokerId)
    if (!known) throw new Error(`broker ${brokerId} is not registered`)
    const endpoint = known.registration.endpoints.find((each) => each.listener === listener)
    if (!endpoint)
      throw new Error(
        `broker ${brokerId} has no listener ${listener}, which the controller uses (inter.broker.listener.name, control.plane.listener.name)`,
      )
    return KafkaConnection.open({
      host: this.#host,
      to: { host: endpoint.host, port: endpoint.port },
      clientId: String(own),
      versions: 'fixed',
      security: this.#options.security,
      requestTimeoutMs: timeoutMs,
      connectTimeoutMs: timeoutMs,
    })
  }
}
