/** The layout of a cluster on one machine: processes, ports, folders and configuration files. */
import { join } from 'node:path'
import { hostPort } from '../text/host-port.ts'

interface BrokerPlace {
  id: number
  port: number
}
interface ZooKeeperPlace {
  /** `myid`, from 1. */
  id: number
  /** The port for clients. 0 in the record of a process that chose a free port itself. */
  port: number
  /** The ports between members. Both are 0 for a single ZooKeeper server. */
  quorum: number
  election: number
}
/** The content of `ottla.json` in the data folder. */
export interface ClusterRecord {
  /** The host name for clients on this machine. */
  host: string
  brokers: BrokerPlace[]
  /** The ZooKeeper servers. */
  coordinators: ZooKeeperPlace[]
}

/** A process to supervise. */
export interface ServerPlan {
  kind: 'broker' | 'zookeeper'
  name: string
  /** Path below `cli/`. */
  script: string
  logFile: string
  configFile: string
  configText: string
  /** Further files that the server needs, with their content. */
  files: Readonly<Record<string, string>>
  /** The client port is first. */
  ports: readonly number[]
}
interface LayoutOptions {
  /** An absolute path. */
  dataDir: string
  /** The address to listen on. Empty for every interface. */
  listen: string
  /** The address of the ZooKeeper servers. Default: `listen`. */
  zookeepersListen?: string
  /** The security protocol of the brokers. Default: PLAINTEXT. */
  protocol?: 'PLAINTEXT' | 'SASL_SSL' | undefined
  /** A JAAS file, for ZooKeeper servers that require logins of their clients and of each other. */
  zookeeperLogins?: string | undefined
  /** `--advertise`: the host that clients connect to when a proxy or container maps ports, and the port of the first broker there. */
  advertise?: { host: string; port: number }
  overrides: readonly { key: string; value: string }[]
}

/** The distances from a client port to the ports between ZooKeeper servers. The usual ports are 2181, 2888 and 3888. */
export const quorumDistance = 2888 - 2181
export const electionDistance = 3888 - 2181

/** The first broker and a single ZooKeeper server use the same folders as a single process, so that it can grow into a cluster. */
export const brokerFolder = (dataDir: string, id: number): string => join(dataDir, id === 0 ? 'kafka' : `kafka-${id}`)
export const zookeeperFolder = (dataDir: string, id: number, count: number): string =>
  join(dataDir, count === 1 ? 'zookeeper' : `zookeeper-${id}`)

export const bootstrapServers = ({ host, brokers }: ClusterRecord): string => brokers.map(({ port }) => hostPort(host, port)).join(',')
export const zookeeperConnect = ({ coordinators }: ClusterRecord, listen: string): string =>
  coordinators.map(({ port }) => hostPort(listen === '' ? '127.0.0.1' : listen, port)).join(',')

export function plansOf(record: ClusterRecord, options: LayoutOptions): ServerPlan[] {
  return [
    ...record.coordinators.map((one) => zookeeperPlan(one, record, options)),
    ...record.brokers.map((one) => brokerPlan(one, record, options)),
  ]
}

/** Settings of a ZooKeeper server that refuses clients without a login. `path`: a JAAS file. */
export const requiredLogins = (path: string): Readonly<Record<string, string>> => ({
  'java.security.auth.login.config': path,
  'sessionRequireClientSASLAuth': 'true',
})
const requiredMemberLogins = {
  'quorum.auth.enableSasl': 'true',
  'quorum.auth.learnerRequireSasl': 'true',
  'quorum.auth.serverRequireSasl': 'true',
}

const head = '# Written by `ottla up` at each start: changes here are lost.'
/** Java's properties: a backslash is an escape. */
const text = (entries: Readonly<Record<string, string | number>>): string =>
  `${head}\n${Object.entries(entries)
    .map(([key, value]) => `${key}=${String(value).replaceAll('\\', '\\\\')}`)
    .join('\n')}\n`

function zookeeperPlan(
  { id, port, quorum, election }: ZooKeeperPlace,
  { coordinators }: ClusterRecord,
  { dataDir, listen: brokersListen, zookeepersListen: listen = brokersListen, zookeeperLogins }: LayoutOptions,
): ServerPlan {
  const folder = zookeeperFolder(dataDir, id, coordinators.length)
  const alone = coordinators.length === 1
  // All members are on this machine, even if clients are not.
  const members = alone
    ? {}
    : Object.fromEntries(coordinators.map((one) => [`server.${one.id}`, `127.0.0.1:${one.quorum}:${one.election}`]))
  return {
    kind: 'zookeeper',
    name: `zookeeper-${id}`,
    script: 'zookeeper/zookeeper-server-start.js',
    // Both files keep their names of 0.1.0: shippers follow the log, and a start finds leftover processes by their configuration.
    logFile: join(dataDir, 'logs', `coordinator-${id}.log`),
    configFile: join(dataDir, 'config', `coordinator-${id}.cfg`),
    configText: text({
      'dataDir': folder,
      'clientPort': port,
      ...(listen !== '' && { clientPortAddress: listen }),
      'tickTime': 2000,
      'initLimit': 10,
      'syncLimit': 5,
      'maxClientCnxns': 0,
      'admin.enableServer': 'false',
      'autopurge.purgeInterval': 1,
      ...members,
      ...(zookeeperLogins !== undefined && { ...requiredLogins(zookeeperLogins), ...(!alone && requiredMemberLogins) }),
    }),
    files: alone ? {} : { [join(folder, 'myid')]: `${id}\n` },
    ports: alone ? [port] : [port, quorum, election],
  }
}

function brokerPlan(
  { id, port }: BrokerPlace,
  record: ClusterRecord,
  { dataDir, listen, zookeepersListen = listen, protocol = 'PLAINTEXT', advertise, overrides }: LayoutOptions,
): ServerPlan {
  const copies = Math.min(3, record.brokers.length)
  const advertised = advertise
    ? hostPort(advertise.host, advertise.port + record.brokers.findIndex((one) => one.id === id))
    : hostPort(record.host, port)
  return {
    kind: 'broker',
    name: `broker-${id}`,
    script: 'kafka/kafka-server-start.js',
    logFile: join(dataDir, 'logs', `broker-${id}.log`),
    configFile: join(dataDir, 'config', `broker-${id}.properties`),
    configText: text({
      'broker.id': id,
      'listeners': `${protocol}://${hostPort(listen, port)}`,
      'advertised.listeners': `${protocol}://${advertised}`,
      'log.dirs': brokerFolder(dataDir, id),
      'zookeeper.connect': zookeeperConnect(record, zookeepersListen),
      // Fewer than three brokers cannot have Apache's defaults.
      'offsets.topic.replication.factor': copies,
      'transaction.state.log.replication.factor': copies,
      'transaction.state.log.min.isr': Math.min(2, copies),
      'group.initial.rebalance.delay.ms': 0,
      // When all brokers stop together, none can take over the leaderships. The last ones then stop sooner.
      'controlled.shutdown.retry.backoff.ms': 500,
      ...Object.fromEntries(
        overrides.map(({ key, value }) => [
          key,
          key === 'metrics.port' && Number(value) > 0 ? Number(value) + record.brokers.findIndex((one) => one.id === id) : value,
        ]),
      ),
    }),
    files: {},
    ports: [port],
  }
}
