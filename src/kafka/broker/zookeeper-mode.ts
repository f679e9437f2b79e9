/** The one file of the broker that knows where the metadata is: it connects to ZooKeeper, and makes the stores and the controller. */
import type { Host } from '../../host/host.ts'
import { clientSecurityFrom, type ClientProperties } from '../../zookeeper/security/client-settings.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { Controller, type ControllerOptions } from '../controller/controller.ts'
import type { OldOffsetStore, MetadataStores } from '../metadata/stores.ts'
import { protectedAcl } from '../metadata/zookeeper/znode-acls.ts'
import type { ZooKeeperSessionOptions } from '../metadata/zookeeper/zookeeper-sessions.ts'
import { openZooKeeperStores } from '../metadata/zookeeper/zookeeper-stores.ts'

interface ConnectionSources {
  readonly settings: BrokerSettings
  /** A JAAS file. Its section `Client` is the login at ZooKeeper. */
  readonly loginFile: string | undefined
  /** Java properties, which the settings override. */
  readonly properties: ClientProperties | undefined
}

export interface Mode {
  readonly stores: MetadataStores
  readonly oldOffsets: OldOffsetStore
  /** To be called after `stores.registrarOf`: a broker that cannot register in a new session must not become controller. */
  controllerOf(options: Omit<ControllerOptions, 'zookeeper'>): Controller
}

export async function openZooKeeperMode(host: Host, sources: ConnectionSources): Promise<Mode> {
  const stores = await openZooKeeperStores(host, zooKeeperConnection(host, sources))
  const { zookeeper } = stores
  return { stores, oldOffsets: zookeeper, controllerOf: (options) => new Controller(host, { ...options, zookeeper }) }
}

/** Throws an error that says what to do if the settings cannot be used. */
export function zooKeeperConnection(
  host: Host,
  { settings, loginFile, properties = new Map() }: ConnectionSources,
): ZooKeeperSessionOptions {
  const { values } = settings
  const file = loginFile === undefined ? [] : ([['java.security.auth.login.config', loginFile]] as const)
  const security = clientSecurityFrom(host, new Map([...file, ...properties, ...settings.zooKeeperProperties]))
  const isProtected = values['zookeeper.set.acl']
  if (isProtected && !security?.login && !security?.tls?.key)
    throw new Error(
      'zookeeper.set.acl=true needs a user at ZooKeeper, and this broker has none. Add a section Client to the JAAS file in KAFKA_OPTS ' +
        '(-Djava.security.auth.login.config=FILE), or show a certificate (zookeeper.ssl.client.enable=true and zookeeper.ssl.keystore.location)',
    )
  return {
    connect: values['zookeeper.connect']!,
    sessionTimeoutMs: values['zookeeper.session.timeout.ms'],
    connectionTimeoutMs: values['zookeeper.connection.timeout.ms'] ?? undefined,
    inFlightMax: values['zookeeper.max.in.flight.requests'],
    security,
    ...(isProtected && { aclOf: protectedAcl }),
  }
}
