/** The files that a host needs for its servers: configuration, `myid`, and a systemd unit or an init script. Pure. */
import { createHash } from 'node:crypto'
import { resolve } from 'node:path/posix'
import { parseProperties } from '../text/properties.ts'
import { allocatorSettings } from '../program/allocator.ts'
import type { Cluster, ClusterHost, Settings } from './cluster-file.ts'
import { optionsScript, type OriginalOptions } from './original-options.ts'

export type ServiceName = 'zookeeper' | 'kafka'
export const serviceNames = ['zookeeper', 'kafka'] as const
export type ServiceManager = 'systemd' | 'init'
export const serviceTitles = { zookeeper: 'ZooKeeper', kafka: 'Kafka' } as const
/** The environment of a server's process holds its service and the fingerprint of the files that it was started with. */
export const stampName = 'OTTLA_DEPLOYED'

/** The first line of a configuration that `ottla deploy` owns begins with this. */
export const writtenMark = '# Written by `ottla deploy`'

export interface DeployedFile {
  readonly path: string
  readonly text: string
  readonly mode: number
}
export interface Service {
  readonly name: ServiceName
  readonly fingerprint: string
  /** The text of its configuration. */
  readonly config: string
  /** What it takes over from a server of Apache. */
  readonly options: OriginalOptions | undefined
  /** The user that runs it. */
  readonly user: string
  readonly files: readonly DeployedFile[]
  /** They belong to the user of the service. */
  readonly folders: readonly string[]
}

/** A server of Apache whose place Ottla's takes. Its configuration stays where it is, and in use. */
export interface Original {
  readonly configFile: string
  /** With the overrides of its command line. */
  readonly text: string
  readonly user: string
  /** It has not been replaced yet. */
  readonly isRunning: boolean
  /** Undefined if Ottla 0.1.0 has replaced it. */
  readonly options?: OriginalOptions | undefined
  /** Why it cannot be replaced, and what is worth knowing. Each continues a sentence whose subject is the server. */
  readonly obstacles?: readonly string[] | undefined
  readonly notes?: readonly string[]
}
export type Originals = Partial<Readonly<Record<ServiceName, Original>>>
function parsed({ text, options }: Original): Settings {
  const absolute = (key: string, value: string): string =>
    options && value !== '' && /^(?:log\.dirs?|dataDir|dataLogDir)$/.test(key)
      ? value
          .split(',')
          .map((folder) => resolve(options.folder, folder.trim()))
          .join(',')
      : value
  return Object.fromEntries(parseProperties(text).map(({ key, value }) => [key, absolute(key, value.trim())]))
}
/** The host with the settings of the servers that are or were Apache's. */
export const withOriginals = (host: ClusterHost, { kafka, zookeeper }: Originals): ClusterHost => ({
  ...host,
  ...(kafka && { broker: { ...parsed(kafka), ...host.broker } }),
  ...(zookeeper && { zooCfg: parsed(zookeeper) }),
})

/** A host with its numbers. `serverId` is undefined without a ZooKeeper server. */
export interface Member {
  readonly host: ClusterHost
  readonly brokerId: number
  readonly serverId: number | undefined
}
/** What the files depend on besides `cluster.yml`. */
interface Platform {
  readonly manager: ServiceManager
  /** The folder of Node's program. */
  readonly nodeFolder: string
  /** The folder of the package on the host. */
  readonly release: string
  /** Texts of configurations that stay as they are, by path. */
  readonly present: Readonly<Record<string, string>>
  readonly originals: Originals
}

export const configFileOf = (cluster: Cluster, service: ServiceName): string =>
  `${cluster.folders.config}/${service === 'zookeeper' ? 'zoo.cfg' : 'server.properties'}`
export const optionsFileOf = (cluster: Cluster, service: ServiceName): string => `${cluster.folders.config}/${service}.original.sh`
export const serviceFileOf = (manager: ServiceManager, service: ServiceName): string =>
  manager === 'systemd' ? `/etc/systemd/system/ottla-${service}.service` : `/etc/init.d/ottla-${service}`
/** Where the servers keep their data. */
export function dataFoldersOf(cluster: Cluster, { broker, zooCfg }: ClusterHost): Readonly<Record<ServiceName, readonly string[]>> {
  const { dataDir = `${cluster.folders.data}/zookeeper`, dataLogDir } = { ...cluster.zookeeper, ...zooCfg }
  const { 'log.dir': logDir = `${cluster.folders.data}/kafka`, 'log.dirs': logDirs = logDir } = { ...cluster.broker, ...broker }
  return {
    zookeeper: dataLogDir === undefined ? [dataDir] : [dataDir, dataLogDir],
    kafka: logDirs.split(',').map((folder) => folder.trim()),
  }
}

const quorumPorts = { quorum: 2888, election: 3888 }
/** Where a host's ZooKeeper server listens for clients. */
export const zookeeperAddress = (cluster: Cluster, { name, zooCfg }: ClusterHost): string =>
  `${name}:${zooCfg.clientPort ?? cluster.zookeeper.clientPort ?? '2181'}`

/** The ports of each service, for checks. */
export function portsOf(cluster: Cluster, member: Member, ensembleSize: number): Readonly<Record<ServiceName, readonly number[]>> {
  const listeners = brokerSettings(cluster, member, [member]).listeners ?? ''
  return {
    zookeeper:
      member.serverId === undefined
        ? []
        : [Number(zookeeperAddress(cluster, member.host).split(':')[1]), ...(ensembleSize > 1 ? quorumPortsOf(member) : [])],
    kafka: [...listeners.matchAll(/:(\d+)(?=,|\s|$)/g)].map(([, port]) => Number(port)),
  }
}

function quorumPortsOf({ host, serverId }: Member): number[] {
  const own = /:(\d+):(\d+)/.exec(host.zooCfg[`server.${serverId}`] ?? '')
  return own ? [Number(own[1]), Number(own[2])] : Object.values(quorumPorts)
}

/** `host:port,…` of the ensemble, and the chroot if the brokers have one. */
export function zookeeperConnect(cluster: Cluster, members: readonly Member[]): string {
  const addresses = members.filter(({ serverId }) => serverId !== undefined).map(({ host }) => zookeeperAddress(cluster, host))
  const chroot = members.map(({ host }) => /\/.*$/.exec(host.broker['zookeeper.connect'] ?? '')?.[0]).find((path) => path !== undefined)
  return `${addresses.join(',')}${chroot ?? ''}`
}

function zookeeperSettings(cluster: Cluster, { host }: Member, members: readonly Member[]): Settings {
  const ensemble = members.filter(({ serverId }) => serverId !== undefined)
  return {
    'tickTime': '2000',
    'initLimit': '10',
    'syncLimit': '5',
    'dataDir': dataFoldersOf(cluster, host).zookeeper[0],
    'clientPort': '2181',
    'autopurge.purgeInterval': '1',
    'admin.enableServer': 'false',
    ...cluster.zookeeper,
    ...(ensemble.length > 1 &&
      Object.fromEntries(
        ensemble.map(({ host, serverId }) => [`server.${serverId}`, `${host.name}:${quorumPorts.quorum}:${quorumPorts.election}`]),
      )),
  }
}
function brokerSettings(cluster: Cluster, { host, brokerId }: Member, members: readonly Member[]): Settings {
  const replicas = String(Math.min(3, members.length))
  const inSync = members.length >= 3 ? '2' : '1'
  const settings = {
    'broker.id': String(brokerId),
    'listeners': 'PLAINTEXT://:9092',
    'log.dirs': dataFoldersOf(cluster, host).kafka.join(','),
    'zookeeper.connect': zookeeperConnect(cluster, members),
    'default.replication.factor': replicas,
    'min.insync.replicas': inSync,
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
    'transaction.state.log.min.isr': inSync,
    ...cluster.broker,
    ...host.broker,
  }
  // Clients come to the name of the host, unless a listener has an address of its own.
  return { 'advertised.listeners': settings.listeners.replace(/:\/\/(?:0\.0\.0\.0)?:/g, `://${host.name}:`), ...settings }
}

/** As `java.util.Properties` reads it. */
const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replace(/^[ ]/, '\\ ')
const propertiesText = (settings: Settings): string =>
  `${writtenMark}, which replaces changes. Change the settings in cluster.yml.\n${Object.entries(settings)
    .map(([key, value]) => `${key}=${escaped(value)}\n`)
    .join('')}`

/** The services that a host should have. */
export function servicesOf(cluster: Cluster, member: Member, members: readonly Member[], platform: Platform): Service[] {
  const services: Service[] = []
  const folders = dataFoldersOf(cluster, member.host)
  if (member.serverId !== undefined) {
    const settings = zookeeperSettings(cluster, member, members)
    services.push(
      serviceOf(cluster, platform, 'zookeeper', propertiesText(settings), folders.zookeeper, {
        path: `${folders.zookeeper[0]}/myid`,
        text: `${member.serverId}\n`,
        mode: 0o644,
      }),
    )
  }
  services.push(serviceOf(cluster, platform, 'kafka', propertiesText(brokerSettings(cluster, member, members)), folders.kafka))
  return services
}

function serviceOf(
  cluster: Cluster,
  platform: Platform,
  name: ServiceName,
  written: string,
  dataFolders: readonly string[],
  ...others: readonly DeployedFile[]
): Service {
  const original = platform.originals[name]
  const configFile = original?.configFile ?? configFileOf(cluster, name)
  const config = original?.text ?? platform.present[configFile] ?? written
  const user = original?.user ?? cluster.user
  const logs = `${cluster.folders.logs}/${name}`
  const options = original?.options ? [{ path: optionsFileOf(cluster, name), text: optionsScript(original.options), mode: 0o640 }] : []
  const launch = { name, configFile, user, logs, prefix: options.map(({ path }) => `/bin/sh ${path} `).join('') }
  const text = (fingerprint: string): string =>
    (platform.manager === 'systemd' ? systemdUnit : initScript)(platform, { ...launch, stamp: `${name}:${fingerprint}` })
  const fingerprint = createHash('sha256')
    .update([text(''), config, ...[...others, ...options].map((file) => file.text)].join('\0'))
    .digest('hex')
    .slice(0, 16)
  return {
    name,
    fingerprint,
    config,
    options: original?.options,
    user,
    files: [
      // Settings may hold passwords.
      ...(original ? options : [{ path: configFile, text: config, mode: 0o640 }, ...others]),
      { path: serviceFileOf(platform.manager, name), text: text(fingerprint), mode: platform.manager === 'systemd' ? 0o644 : 0o755 },
    ],
    folders: [...dataFolders, logs],
  }
}

/** What a unit or an init script needs. All of it was checked: none of it means anything to a shell or to systemd. */
interface Launch {
  readonly name: ServiceName
  readonly configFile: string
  readonly user: string
  readonly logs: string
  readonly stamp: string
  /** The words before the server's command. */
  readonly prefix: string
}
const pathOf = ({ nodeFolder }: Platform): string =>
  [...new Set([nodeFolder, '/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'])].join(':')
const titleOf = (service: ServiceName): string => (service === 'zookeeper' ? 'ZooKeeper server (Ottla)' : 'Kafka broker (Ottla)')

function systemdUnit(platform: Platform, { name, configFile, user, stamp, prefix }: Launch): string {
  const command = name === 'zookeeper' ? 'bin/zkServer.sh start-foreground' : 'bin/kafka-server-start.sh'
  return `# Written by \`ottla deploy\`, which replaces changes.
[Unit]
Description=${titleOf(name)}
After=network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
User=${user}
Environment=PATH=${pathOf(platform)}
Environment=${stampName}=${stamp}
ExecStart=${prefix}${platform.release}/${command} ${configFile}
Restart=always
RestartSec=1
LimitNOFILE=100000
TimeoutStopSec=120

[Install]
WantedBy=multi-user.target
`
}

/** The keeper starts a server again that has ended, as systemd does, and rotates its log. */
function initScript(platform: Platform, { name, configFile, user, logs, stamp, prefix }: Launch): string {
  const modules = `${platform.release}/dist/cli`
  const script = name === 'zookeeper' ? 'zookeeper/zookeeper-server-start.js' : 'kafka/kafka-server-start.js'
  const variables = Object.entries(name === 'kafka' ? allocatorSettings() : {}).map(([key, value]) => `${key}=${value} `)
  const command = `${variables.join('')}${prefix}node ${modules}/deploy/keeper.js ${logs}/${name}.log ${modules}/${script} ${configFile}`
  return `#!/bin/sh
### BEGIN INIT INFO
# Provides:          ottla-${name}
# Required-Start:    $network $remote_fs
# Required-Stop:     $network $remote_fs
# Default-Start:     2 3 4 5
# Default-Stop:      0 1 6
# Short-Description: ${titleOf(name)}
### END INIT INFO
# Written by \`ottla deploy\`, which replaces changes.
PATH=${pathOf(platform)}
export PATH
processes() {
  grep -lsz '^${stampName}=${name}:' /proc/[0-9]*/environ | tr -dc '0-9\\n'
}
start() {
  if [ -n "$(processes)" ]; then return 0; fi
  ulimit -n 100000 2>/dev/null || ulimit -n "$(ulimit -H -n)"
  su -s /bin/sh -c 'exec env ${stampName}=${stamp} ${command}' ${user} </dev/null >/dev/null 2>&1 &
}
stop() {
  for process in $(processes); do kill "$process"; done
  while [ -n "$(processes)" ]; do sleep 0.2 2>/dev/null || sleep 1; done
}
case "$1" in
  start) start ;;
  stop) stop ;;
  restart | force-reload) stop; start ;;
  status) if [ -n "$(processes)" ]; then echo running; else echo stopped; exit 3; fi ;;
  *) echo "Usage: $0 {start|stop|restart|status}" >&2; exit 2 ;;
esac
`
}
