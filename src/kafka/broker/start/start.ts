/** What every step of a broker's start receives. */
import type { Host } from '../../../host/host.ts'
import type { LeveledLogger } from '../../../host/logger.ts'
import type { BrokerSettings } from '../../config/broker-settings.ts'
import type { Mode } from '../zookeeper-mode.ts'

export type StopStep = () => Promise<void> | void

export interface BrokerOptions {
  /** Called when every log directory has failed. The caller has to stop the broker. */
  readonly onFailure?: (failure: Error) => void
  /** A JAAS file with logins (`java.security.auth.login.config`), for listeners whose settings have none. */
  readonly loginFile?: string
  /** Java properties of the connection to ZooKeeper, which the settings override. */
  readonly zooKeeperProperties?: ReadonlyMap<string, string>
}

export interface Start extends Mode {
  readonly host: Host & { readonly logger: LeveledLogger }
  readonly settings: BrokerSettings
  /** The settings before the stored ones were applied, for what cannot change while the broker runs. */
  readonly values: BrokerSettings['values']
  /** −1 before the first registration. */
  readonly brokerEpoch: () => bigint
  /** Adds a step that runs if the start fails later. The last one runs first. */
  readonly undo: (step: StopStep) => void
}
