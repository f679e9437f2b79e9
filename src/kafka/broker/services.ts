/** The services of a running broker, for its handlers. */
import type { Host } from '../../host/host.ts'
import type { LoggerLevels } from '../../host/logger-levels.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import type { Controller } from '../controller/controller.ts'
import type { GroupCoordinator } from '../groups/group-coordinator.ts'
import type { LogManager } from '../log/log-manager.ts'
import type { OldOffsetStore, MetadataStores } from '../metadata/stores.ts'
import type { History } from '../history/history.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { Api } from '../protocol/api.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import type { Traffic } from '../metrics/traffic.ts'
import type { ReplicationQuota } from '../replication/replication-quota.ts'
import type { Authorizer } from '../security/authorizer.ts'
import type { ClientQuotas } from '../security/client-quotas.ts'
import type { DelegationTokens } from '../security/delegation-tokens.ts'
import type { StoredPasswords } from '../security/stored-passwords.ts'
import type { TransactionCoordinator } from '../transactions/transaction-coordinator.ts'
import type { ControllerRequests } from './controller-requests.ts'
import type { SlowRequests } from './slow-requests.ts'
import type { FetchSessions } from './fetch-sessions.ts'
import type { TopicAdmin } from './topic-admin.ts'
import type { TransactionMarkers } from './transaction-markers.ts'
import type { TransactionVerifier } from './transaction-verifier.ts'

/** It has no getters: V8 would keep its fields in a hash table, and each request reads several. */
export interface BrokerServices {
  readonly host: Host
  /** Of the loggers of this process. */
  readonly loggerLevels: LoggerLevels
  readonly brokerId: number
  readonly clusterId: string
  readonly settings: BrokerSettings
  /** Undefined if every client may do everything. */
  readonly authorizer: Authorizer | undefined
  /** Undefined without `delegation.token.secret.key`. */
  readonly tokens: DelegationTokens | undefined
  readonly quotas: ClientQuotas
  readonly passwords: StoredPasswords
  /** Throws if a listener could not use its certificates with these settings. */
  checkTls(settings: BrokerSettings): void
  /** Whether a client of this listener receives the registered address. Otherwise it receives the one that it connected to. */
  isAdvertised(listener: string, localAddress: string): boolean
  readonly apis: readonly Api[]
  readonly stores: MetadataStores
  readonly oldOffsets: OldOffsetStore
  readonly controller: Controller
  readonly controllerRequests: ControllerRequests
  readonly metadata: MetadataCache
  readonly logs: LogManager
  readonly replicas: ReplicaManager
  /** Undefined without `metrics.port`. */
  readonly traffic: Traffic | undefined
  readonly slowRequests: SlowRequests
  /** Limits the bytes per second that throttled followers outside the ISR fetch from this broker. */
  readonly leaderQuota: ReplicationQuota
  readonly groups: GroupCoordinator
  readonly history: History
  readonly fetchSessions: FetchSessions
  readonly transactions: TransactionCoordinator
  readonly transactionMarkers: TransactionMarkers
  readonly transactionVerifier: TransactionVerifier
  readonly topics: TopicAdmin
  /** `fetch.max.bytes` */
  fetchMaxBytes(): number
  /** The epoch of the finalized features, −1 when there is none. */
  featureEpoch(): number
}
