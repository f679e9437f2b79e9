/** Collects the state of a cluster from its brokers and ZooKeeper servers. */
import type { Host } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { hostPort } from '../../text/host-port.ts'
import { isZooKeeperError } from '../../zookeeper/client/errors.ts'
import { askWord, whyNoAnswer } from '../../zookeeper/client/four-letter-word.ts'
import { KafkaClient } from '../client/client.ts'
import { DescribeConfigs } from '../protocol/describe-configs.ts'
import { brokersIn, connectZooKeeper } from './brokers-in-zookeeper.ts'
import type { BrokerStatus, ClusterStatus, CoordinatorStatus, PartitionStatus } from './cluster-status.ts'
import { resourceTypes } from './configs.ts'
import { pendingDeletions, type PendingDeletion } from './pending-deletions.ts'
import { visibleReassignments, type Reassignment } from './reassignments.ts'

/** Each address leads to the other one: brokers know their ZooKeeper, and ZooKeeper has the brokers. */
export interface ClusterAddresses {
  bootstrap: string | undefined
  zookeeper: string | undefined
  /** Brokers that should be there. A missing one is a problem even if it holds no replicas. */
  brokerIds: readonly number[]
  /** This is an ensemble without brokers. */
  withoutBrokers: boolean
  /** How connections to the brokers are protected. Default: clear text without a login. */
  security?: ClientSecurity | undefined
  /** The same for connections to ZooKeeper. */
  zookeeperSecurity?: ClientSecurity | undefined
}

/** Never rejects: a server that does not respond is part of the status. */
export async function inspectCluster(host: Host, where: ClusterAddresses, timeoutMs: number): Promise<ClusterStatus> {
  let { bootstrap, zookeeper } = where
  let withoutBrokers = where.withoutBrokers
  let trouble: string | undefined
  if (bootstrap === undefined && !withoutBrokers && zookeeper !== undefined) {
    try {
      bootstrap = await brokersAt(host, zookeeper, where.zookeeperSecurity)
      withoutBrokers = bootstrap === undefined
    } catch (error) {
      trouble = (error as Error).message
    }
  }
  let kafka: ClusterStatus['kafka']
  if (bootstrap !== undefined) {
    const client = new KafkaClient({
      host,
      bootstrapServers: bootstrap,
      security: where.security,
      clientId: 'ottla-status',
      requestTimeoutMs: timeoutMs,
      connectTimeoutMs: timeoutMs,
      callTimeoutMs: timeoutMs,
    })
    try {
      kafka = await kafkaStatus(client, where.brokerIds)
      zookeeper ??= await zookeeperOf(client)
    } catch (error) {
      trouble = (error as Error).message
    } finally {
      await client.close()
    }
  }
  if (!withoutBrokers) kafka ??= { trouble, controllerId: undefined, brokers: [], topicCount: 0, partitions: [] }
  const coordinators =
    zookeeper === undefined ? [] : await Promise.all(addressesOf(zookeeper).map((address) => coordinatorStatus(host, address)))
  if (kafka && coordinators.some(({ mode }) => mode !== undefined))
    kafka.deletions = await deletionsAt(host, zookeeper!, { connectTimeoutMs: timeoutMs, security: where.zookeeperSecurity })
  return { coordinators, kafka }
}
/** Undefined if ZooKeeper does not respond, which the state of its servers shows. */
async function deletionsAt(
  host: Host,
  connect: string,
  options: Parameters<typeof connectZooKeeper>[2],
): Promise<PendingDeletion[] | undefined> {
  try {
    const session = await connectZooKeeper(host, connect, options)
    try {
      return await pendingDeletions(session, host.clock.now())
    } finally {
      await session.close()
    }
  } catch (error) {
    if (!isZooKeeperError(error)) throw error
    return undefined
  }
}

async function brokersAt(host: Host, connect: string, security: ClientSecurity | undefined): Promise<string | undefined> {
  const session = await connectZooKeeper(host, connect, { security })
  try {
    const known = await session.exists('/brokers/ids')
    if (known === undefined) return undefined
    return (await brokersIn(session, connect)).map((address) => hostPort(address.host, address.port)).join(',')
  } finally {
    await session.close()
  }
}

/** `host:port[,…][/chroot]`, as addresses. */
function addressesOf(connect: string): { host: string; port: number }[] {
  const slash = connect.indexOf('/')
  return (slash < 0 ? connect : connect.slice(0, slash)).split(',').map((part) => {
    const found = /^\s*(?:\[(.+)\]|([^:]+))(?::(\d+))?\s*$/.exec(part)
    return { host: found?.[1] ?? found?.[2] ?? part, port: Number(found?.[3] ?? 2181) }
  })
}
async function coordinatorStatus(host: Host, server: { host: string; port: number }): Promise<CoordinatorStatus> {
  const address = hostPort(server.host, server.port)
  let answer: string
  try {
    answer = await askWord(host, server.host, server.port, 'srvr')
  } catch (error) {
    return { address, mode: undefined, trouble: whyNoAnswer(error as NodeJS.ErrnoException, server.host, server.port) }
  }
  const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, 'm').exec(answer)?.[1]
  const mode = field('Mode')
  if (mode === undefined)
    return {
      address,
      mode,
      trouble: /not currently serving/.test(answer)
        ? 'it is without a leader (fewer than a majority see each other, or an election is going on)'
        : `it answered srvr with ${JSON.stringify(answer.trim().slice(0, 100))}`,
    }
  return {
    address,
    mode,
    zxid: field('Zxid'),
    connections: Number(field('Connections') ?? 0),
    latency: field('Latency min/avg/max'),
    outstanding: Number(field('Outstanding') ?? 0),
    znodes: Number(field('Node count') ?? 0),
  }
}

async function zookeeperOf(client: KafkaClient): Promise<string | undefined> {
  const [id] = client.brokers.keys()
  const answer = await client.call(
    { kind: 'broker', id },
    DescribeConfigs,
    { resources: [{ resourceType: resourceTypes.broker, resourceName: String(id), configurationKeys: ['zookeeper.connect'] }] },
    { errorsIn: (response) => response.results },
  )
  return answer.results[0]?.configs.find(({ name }) => name === 'zookeeper.connect')?.value || undefined
}

async function kafkaStatus(client: KafkaClient, expected: readonly number[]): Promise<NonNullable<ClusterStatus['kafka']>> {
  const { topics, brokers, controllerId } = await client.retrying('Metadata', () => client.metadata(null))
  const names = topics.flatMap(({ name, errorCode }) => (name === null || errorCode !== 0 ? [] : [name]))
  const [minIsr, moving, troubles] = await Promise.all([
    minIsrOf(client, names),
    movesOf(client),
    troublesOf(
      client,
      brokers.map(({ nodeId }) => nodeId),
    ),
  ])
  const partitions = topics
    .flatMap(({ name, partitions: all }): PartitionStatus[] =>
      all
        .map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => ({
          topic: name!,
          partition: partitionIndex,
          leader: leaderId < 0 ? undefined : leaderId,
          replicas: replicaNodes,
          isr: isrNodes,
          minIsr: minIsr.get(name!),
          adding: [...(moving.get(`${name}-${partitionIndex}`)?.adding ?? [])],
        }))
        .sort((a, b) => a.partition - b.partition),
    )
    .sort((a, b) => (a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.partition - b.partition))
  const racks = new Map(brokers.flatMap(({ nodeId, rack }) => (rack === null ? [] : [[nodeId, rack]])))
  const addresses = new Map(brokers.map(({ nodeId, host, port }) => [nodeId, hostPort(host, port)]))
  const ids = [...new Set([...addresses.keys(), ...expected, ...partitions.flatMap(({ replicas }) => replicas)])].sort((a, b) => a - b)
  return {
    controllerId: controllerId < 0 ? undefined : controllerId,
    brokers: ids.map((id): BrokerStatus => ({
      id,
      address: addresses.get(id),
      ...(troubles.has(id) && { trouble: troubles.get(id)! }),
      ...(racks.has(id) && { rack: racks.get(id)! }),
      isController: id === controllerId,
      leads: partitions.filter(({ leader }) => leader === id).length,
      holds: partitions.filter(({ replicas }) => replicas.includes(id)).length,
    })),
    topicCount: names.length,
    partitions,
  }
}
/** Why registered brokers do not respond, by their ids. */
async function troublesOf(client: KafkaClient, ids: readonly number[]): Promise<Map<number, string>> {
  const troubles = await Promise.all(
    ids.map(async (id) => {
      try {
        await client.connectionTo({ kind: 'broker', id })
        return []
      } catch (error) {
        return [[id, innermost(error as Error).message] as const]
      }
    }),
  )
  return new Map(troubles.flat())
}
const innermost = (error: Error): Error => (error.cause instanceof Error ? innermost(error.cause) : error)
/** Empty if the controller does not respond. */
async function movesOf(client: KafkaClient): Promise<ReadonlyMap<string, Reassignment>> {
  try {
    return await visibleReassignments(client)
  } catch {
    return new Map()
  }
}
/** Empty if no broker can read the configurations. The rest of the status is still useful. */
async function minIsrOf(client: KafkaClient, names: readonly string[]): Promise<Map<string, number>> {
  if (names.length === 0) return new Map()
  try {
    const { results } = await client.call({ kind: 'any' }, DescribeConfigs, {
      resources: names.map((resourceName) => ({
        resourceType: resourceTypes.topic,
        resourceName,
        configurationKeys: ['min.insync.replicas'],
      })),
    })
    return new Map(
      results.flatMap(({ resourceName, configs }) =>
        configs.filter(({ name }) => name === 'min.insync.replicas').map(({ value }) => [resourceName, Number(value)] as const),
      ),
    )
  } catch {
    return new Map()
  }
}
