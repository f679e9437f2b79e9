/** Creates the client for a cluster that the command line names by its brokers or its ZooKeeper. */
import type { ServerAddress } from '../../kafka/client/addresses.ts'
import { KafkaClient, type ClientOptions } from '../../kafka/client/client.ts'
import { brokersIn, connectZooKeeper } from '../../kafka/admin/brokers-in-zookeeper.ts'
import { clientProperties, numberIn, securityOf, type ClientProperties } from './client-properties.ts'
import type { Options } from '../tool/options.ts'
import type { ToolIo } from '../tool/tool.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'

interface ClusterNamed {
  bootstrapServers?: string
  zookeeper?: string
  clientId: string
  properties?: ClientProperties
  callTimeoutMs?: number
  /** By default `warnOnce(io)`. */
  onTrouble?: (error: Error) => void
}

/** Prints each error once to standard error, while the client tries again. */
export function warnOnce(io: ToolIo): (error: Error) => void {
  const reported = new Set<string>()
  return ({ message }) => {
    if (reported.has(message) || reported.size > 100) return
    reported.add(message)
    io.err(`WARN ${message}; trying again`)
  }
}

export async function clusterClient(
  io: ToolIo,
  { bootstrapServers, zookeeper, clientId, properties = new Map(), callTimeoutMs, onTrouble = warnOnce(io) }: ClusterNamed,
): Promise<KafkaClient> {
  let servers: string | ServerAddress[] = bootstrapServers ?? properties.get('bootstrap.servers') ?? ''
  if (zookeeper !== undefined) {
    const session = await connectZooKeeper(io.host, zookeeper, { security: zooKeeperSecurity(io.host) })
    try {
      servers = await brokersIn(session, zookeeper)
    } finally {
      await session.close()
    }
  }
  const options: ClientOptions = {
    host: io.host,
    bootstrapServers: servers,
    security: securityOf(properties, io.host),
    clientId: properties.get('client.id') ?? clientId,
    requestTimeoutMs: numberIn(properties, 'request.timeout.ms') ?? 30_000,
    callTimeoutMs: callTimeoutMs ?? numberIn(properties, 'default.api.timeout.ms') ?? 60_000,
    retryBackoffMs: numberIn(properties, 'retry.backoff.ms') ?? 100,
    onRetry: onTrouble,
  }
  return new KafkaClient(options)
}

/** The client of an administration tool. `file` names the option with the client's settings. */
export const adminClient = (
  io: ToolIo,
  options: Options,
  { file = 'command-config', ...more }: Pick<ClusterNamed, 'zookeeper' | 'callTimeoutMs'> & { file?: string } = {},
): Promise<KafkaClient> =>
  clusterClient(io, {
    bootstrapServers: options.value('bootstrap-server'),
    clientId: 'adminclient-1',
    properties: clientProperties(options.value(file)),
    ...more,
  })
