/** Makes a member of an ensemble from zoo.cfg and `myid`: its client address and its election. */
import type { Host } from '../../host/host.ts'
import { ElectionDriver } from '../zab/election-driver.ts'
import { parseQuorumConfig, QuorumConfigError, type QuorumConfig } from '../zab/quorum-config.ts'
import { reserved } from '../znodes/paths.ts'
import type { ZnodeTree } from '../znodes/tree.ts'
import { hostPort } from '../../text/host-port.ts'
import { clientPlace, type EnsembleConfig } from './config-ensemble.ts'
import { ConfigFiles } from './config-files.ts'
import { ConfigError, type ZooKeeperConfig } from './config.ts'
import { memberNetwork } from '../zab/member-network.ts'
import { memberProtection } from './member-protection.ts'
import { readServerId } from './server-id.ts'
import type { EnsembleOptions } from './ensemble-options.ts'

/** Returns the configuration of the server and its ensemble. Rejects with ConfigError. */
export async function memberOf(
  host: Host,
  config: ZooKeeperConfig,
  ensemble: EnsembleConfig,
): Promise<{ config: ZooKeeperConfig; ensemble: EnsembleOptions }> {
  const { quorum, listenOnAll } = ensemble
  const serverId = await readServerId(host.disk, config.store.dataDir, quorum, config.extendedTypes)
  const { connectTimeoutMs, handshakeTimeoutMs, bindRetries, minNotificationMs, maxNotificationMs } = ensemble
  const settings = {
    serverId,
    config: quorum,
    listenOnAllIPs: listenOnAll,
    multiAddress: ensemble.multiAddress,
    connectTimeoutMs,
    handshakeTimeoutMs,
    bindRetries,
    minNotificationMs,
    maxNotificationMs,
  }
  const { initLimit, syncLimit, commitLogCount, forceSnapshot, standaloneEnabled, multiAddress, readOnly, localSessions, leaderServes } =
    ensemble
  const protection = memberProtection(host, config, ensemble.protection, handshakeTimeoutMs)
  const keeper = config.reconfigEnabled && ensemble.file !== undefined ? new ConfigFiles(host.disk, ensemble.file, serverId) : undefined
  if (keeper && !ensemble.isDynamic) await keeper.backUp()
  const seen = ensemble.isDynamic ? await keeper?.readSeen() : undefined
  return {
    config: withClientPart(config, ensemble, serverId),
    ensemble: {
      serverId,
      config: quorum,
      lastSeen: seen,
      keeper,
      standaloneEnabled,
      multiAddress,
      initLimit,
      syncLimit,
      commitLogCount,
      forceSnapshot,
      listenOnAll,
      readOnly,
      localSessions,
      leaderServes,
      protection,
      elections: (of, { lastSeen, onNewerConfig }) =>
        ElectionDriver.start(protection ? { ...of, network: memberNetwork(of, protection, 'election') } : of, {
          ...settings,
          lastSeen,
          reconfigEnabled: config.reconfigEnabled,
          onNewerConfig,
        }),
    },
  }
}
/** Adds the client address in this server's server line, which must not contradict clientPort. */
function withClientPart(config: ZooKeeperConfig, { quorum, isClientPortSaid }: EnsembleConfig, id: number): ZooKeeperConfig {
  const client = quorum.servers.get(id)?.client
  if (!client && !isClientPortSaid && config.hasClientPort)
    throw new ConfigError(`neither clientPort nor the line server.${id} (this server) contains a client port. Add a line clientPort=2181`)
  if (!client) return config
  const wildcard = client.host === '0.0.0.0' || client.host === '::'
  const line = `the line server.${id} (this server) has the client address ${hostPort(client.host, client.port)}`
  if (isClientPortSaid && config.clientPort !== client.port)
    throw new ConfigError(`clientPort=${config.clientPort}, but ${line}. Remove one or make them equal`)
  if (config.clientPortAddress !== undefined && !wildcard && config.clientPortAddress !== client.host)
    throw new ConfigError(`clientPortAddress=${config.clientPortAddress}, but ${line}. Remove one or make them equal`)
  return { ...config, ...clientPlace(config, client) }
}

/** The configuration in /zookeeper/config, as far as it can be read. */
export function recordedConfig(tree: ZnodeTree): QuorumConfig | undefined {
  const data = tree.get(reserved.config)?.data
  try {
    return data ? parseQuorumConfig(data.toString('utf8')) : undefined
  } catch (error) {
    if (error instanceof QuorumConfigError) return undefined
    throw error
  }
}
