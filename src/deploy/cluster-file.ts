/** Reads `cluster.yml`, or the host names of `--hosts`, and refuses what a shell or a configuration file could misread. */
import { isMap, isScalar, isSeq, parseDocument } from 'yaml'
import { nearest } from '../text/near.ts'
import { UsageError } from '../program/usage-error.ts'

export type Settings = Readonly<Record<string, string>>
export interface ClusterHost {
  /** The name by which clients and the other hosts reach it. */
  readonly name: string
  /** What `ssh` connects to. */
  readonly ssh: string
  /** Undefined: the host keeps the number it has, or receives the next free one. */
  readonly brokerId: number | undefined
  readonly serverId: number | undefined
  /** Whether it runs a ZooKeeper server. Undefined: as it is, or the first three hosts of a new cluster. */
  readonly zookeeper: boolean | undefined
  /** Settings of its own for `server.properties` and `zoo.cfg`. */
  readonly broker: Settings
  readonly zooCfg: Settings
}
export interface Cluster {
  readonly hosts: readonly ClusterHost[]
  /** The user that runs the servers. */
  readonly user: string
  readonly folders: { readonly program: string; readonly config: string; readonly data: string; readonly logs: string }
  readonly zookeeper: Settings
  readonly broker: Settings
}

const folderKeys = { program: '/opt/ottla', config: '/etc/ottla', data: '/var/lib/ottla', logs: '/var/log/ottla' } as const
const clusterKeys = ['hosts', 'user', 'folders', 'zoo.cfg', 'server.properties']
const hostKeys = ['name', 'ssh', 'broker.id', 'myid', 'zookeeper', 'server.properties']

/** These keys decide which host is which, so the file has them in other places. */
const ownKeys: Readonly<Record<string, string>> = {
  'broker.id': 'write it as broker.id of a host',
  'node.id': 'write it as broker.id of a host',
  'zookeeper.connect': 'it follows from the hosts that run ZooKeeper',
}

const defaultUser = 'ottla'

export function clusterOfNames(names: string): Cluster {
  const hosts = names.split(',').map((name) => hostOf({ name: name.trim() }, '--hosts'))
  return checked({ hosts, user: defaultUser, folders: folderKeys, zookeeper: {}, broker: {} }, '--hosts')
}

export function parseCluster(text: string, file: string): Cluster {
  const document = parseDocument(text, { version: '1.1' })
  if (document.errors.length > 0) throw new UsageError(`${file} is not valid YAML: ${document.errors[0].message}`)
  const root = mapOf(document.toJS(), file, clusterKeys)
  const { hosts } = root
  if (!Array.isArray(hosts)) throw new UsageError(`${file}: hosts is missing. Write the names of the machines below it, each behind "- "`)
  const folders = mapOf(root.folders ?? {}, `${file}: folders`, Object.keys(folderKeys))
  return checked(
    {
      hosts: hosts.map((host: unknown) =>
        hostOf(typeof host === 'object' && host !== null ? mapOf(host, `${file}: a host`, hostKeys) : { name: host }, file),
      ),
      user: word(root.user ?? defaultUser, `${file}: user`, /^[a-z_][a-z0-9_-]{0,31}$/, 'the name of a user, in small letters'),
      folders: Object.fromEntries(
        Object.entries(folderKeys).map(([key, byDefault]) => [
          key,
          word(folders[key] ?? byDefault, `${file}: folders: ${key}`, folderPattern, 'an absolute path of letters, digits and . _ - /'),
        ]),
      ) as unknown as Cluster['folders'],
      zookeeper: settingsOf(root['zoo.cfg'], `${file}: zoo.cfg`),
      broker: settingsOf(root['server.properties'], `${file}: server.properties`),
    },
    file,
  )
}

/** The text with one more or one fewer host. Comments and the order of lines stay. */
export function withHost(text: string, name: string): string {
  const document = parseDocument(text, { version: '1.1' })
  document.addIn(['hosts'], name)
  return document.toString({ lineWidth: 0 })
}
export function withoutHost(text: string, name: string): string {
  const document = parseDocument(text, { version: '1.1' })
  const hosts = document.get('hosts')
  if (isSeq(hosts))
    hosts.items = hosts.items.filter((item) => (isMap(item) ? item.get('name') : isScalar(item) ? item.value : undefined) !== name)
  return document.toString({ lineWidth: 0 })
}

/** Dots at the beginning or twice in a row would leave the folder. */
const folderPattern = /^(?:\/[A-Za-z0-9_-][A-Za-z0-9._-]*)+$/
const namePattern = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,251}[A-Za-z0-9])?$/
/** `[user@]host` or `ssh://[user@]host[:port]`. A leading dash would be an option of ssh. */
const destinationPattern = /^(?:ssh:\/\/)?(?:[A-Za-z0-9_][A-Za-z0-9._-]*@)?[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?(?::[0-9]{1,5})?$/

function hostOf(host: Readonly<Record<string, unknown>>, place: string): ClusterHost {
  const name = word(host.name, `${place}: the name of a host`, namePattern, 'letters, digits, dots and dashes, as in kafka1.example.com')
  const at = `${place}: ${name}`
  if (host.zookeeper !== undefined && typeof host.zookeeper !== 'boolean') throw new UsageError(`${at}: zookeeper is yes or no`)
  return {
    name,
    ssh: word(host.ssh ?? name, `${at}: ssh`, destinationPattern, 'what ssh connects to: HOST, USER@HOST or ssh://USER@HOST:PORT'),
    brokerId: numberOf(host['broker.id'], `${at}: broker.id`, 0, 2 ** 31 - 1),
    serverId: numberOf(host.myid, `${at}: myid`, 1, 255),
    zookeeper: host.zookeeper as boolean | undefined,
    broker: settingsOf(host['server.properties'], `${at}: server.properties`),
    zooCfg: {},
  }
}

function checked(cluster: Cluster, place: string): Cluster {
  if (cluster.hosts.length === 0) throw new UsageError(`${place}: name at least one host`)
  const twice = (what: string, values: readonly (string | number | undefined)[]): void => {
    const again = values.find((value, index) => value !== undefined && values.indexOf(value) < index)
    if (again !== undefined) throw new UsageError(`${place}: two hosts have the ${what} ${again}. Each needs its own`)
  }
  twice(
    'name',
    cluster.hosts.map(({ name }) => name.toLowerCase()),
  )
  twice(
    'broker.id',
    cluster.hosts.map(({ brokerId }) => brokerId),
  )
  twice(
    'myid',
    cluster.hosts.map(({ serverId }) => serverId),
  )
  return cluster
}

function mapOf(value: unknown, place: string, known: readonly string[]): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new UsageError(`${place}: keys with values are expected, such as ${known.slice(0, 3).join(', ')}`)
  const unknown = Object.keys(value).find((key) => !known.includes(key))
  if (unknown !== undefined) {
    const near = nearest(unknown, known)
    throw new UsageError(
      `${place}: ${JSON.stringify(unknown)} is unknown; ${near ? `did you mean ${near}?` : `known are ${known.join(', ')}`}`,
    )
  }
  return value as Record<string, unknown>
}
function word(value: unknown, place: string, pattern: RegExp, expected: string): string {
  if ((typeof value === 'string' || typeof value === 'number') && pattern.test(String(value))) return String(value)
  throw new UsageError(`${place} is ${JSON.stringify(value) ?? 'missing'}, and must be ${expected}`)
}
function numberOf(value: unknown, place: string, least: number, most: number): number | undefined {
  if (value === undefined || (Number.isInteger(value) && Number(value) >= least && Number(value) <= most))
    return value as number | undefined
  throw new UsageError(`${place} is ${JSON.stringify(value)}, and must be a number from ${least} to ${most}`)
}
function settingsOf(value: unknown, place: string): Settings {
  if (value === undefined || value === null) return {}
  if (typeof value !== 'object' || Array.isArray(value)) throw new UsageError(`${place}: write settings as "key: value"`)
  return Object.fromEntries(
    Object.entries(value).map(([key, one]: [string, unknown]) => {
      if (!/^[\w.-]+$/.test(key)) throw new UsageError(`${place}: ${JSON.stringify(key)} is not the name of a setting`)
      if (Object.hasOwn(ownKeys, key) || /^server\.\d+$/.test(key))
        throw new UsageError(`${place}: ${key} cannot be set here: ${ownKeys[key] ?? 'it follows from the hosts that run ZooKeeper'}`)
      if (one !== null && !['string', 'number', 'boolean'].includes(typeof one))
        throw new UsageError(`${place}: ${key} has ${JSON.stringify(one)}, and needs one value`)
      const text = one === null ? '' : String(one)
      if (/\p{Cc}/u.test(text)) throw new UsageError(`${place}: ${key} has a line break or another control character in its value`)
      return [key, text]
    }),
  )
}
