/** The cluster's id and the brokers that belong to it. */

export interface Membership {
  /** The first broker of a cluster may create it. */
  clusterId(): Promise<string>
  /** An id above `reservedMax` that no other broker has or had. */
  generateBrokerId(reservedMax: number): Promise<number>
  /** Undefined when the broker is not registered. */
  broker(id: number): Promise<LiveBroker | undefined>
  /** Notifies the controller that a log directory of this broker has failed. */
  notifyLogDirFailure(brokerId: number): Promise<void>
}
/** Keeps one broker registered, also after the cluster has dropped it. */
export interface Registrar {
  /** The broker epoch; −1 before the first registration. */
  readonly epoch: bigint
  /** Returns the broker epoch. Rejects when another broker has the id or an address. */
  start(): Promise<bigint>
  /** Registers the changed addresses. */
  update(): Promise<void>
  /** The registration ends when the stores are closed, at the latest. */
  stop(): Promise<void>
}
export interface Member {
  /** A log directory that this process has locked. A file in it lets the next start after a crash register at once. */
  readonly directory: string | undefined
  /** The data to register. Called for each registration. */
  readonly registration: () => Omit<BrokerRegistration, 'timestampMs'>
}

/** Ids of the security protocols in UpdateMetadata. */
export const securityProtocols = { PLAINTEXT: 0, SSL: 1, SASL_PLAINTEXT: 2, SASL_SSL: 3 } as const
export type SecurityProtocol = keyof typeof securityProtocols

export interface Endpoint {
  readonly listener: string
  readonly host: string
  readonly port: number
  readonly securityProtocol: SecurityProtocol
}
export interface BrokerRegistration {
  readonly id: number
  readonly endpoints: readonly Endpoint[]
  readonly rack: string | undefined
  readonly jmxPort: number
  /** ms since 1970; −1 if the registration does not contain it. */
  readonly timestampMs: number
}
export interface LiveBroker {
  readonly registration: BrokerRegistration
  /** The broker epoch, which is higher for each new registration. */
  readonly epoch: bigint
}
