/** Gives each host its numbers, and decides which hosts run ZooKeeper. Numbers that hosts have stay, because data belongs to them. Pure. */
import { parseProperties } from '../text/properties.ts'
import { UsageError } from '../program/usage-error.ts'
import type { Cluster, ClusterHost } from './cluster-file.ts'
import { configFileOf, type Member, type Originals } from './services.ts'

interface FoundHost {
  readonly host: ClusterHost
  /** The texts of the files on the host, by path. */
  readonly files: Readonly<Record<string, string>>
  readonly originals: Originals
}

const ensembleSize = 3

export function membersOf(hosts: readonly FoundHost[], cluster: Cluster): Member[] {
  const propertiesOf = (files: FoundHost['files'], service: 'zookeeper' | 'kafka'): Map<string, string> =>
    new Map(parseProperties(files[configFileOf(cluster, service)] ?? '').map(({ key, value }) => [key, value]))
  const ensemble = ensembleOf(hosts.map(({ host, files }) => ({ name: host.name, settings: propertiesOf(files, 'zookeeper') })))
  // After `uninstall`, only the data tells which hosts were members.
  if (ensemble.size === 0 || hosts.some(({ originals }) => originals.zookeeper))
    for (const { host, files } of hosts) {
      const id = Number(Object.entries(files).find(([path]) => path.endsWith('/myid'))?.[1] ?? NaN)
      if (id > 0) ensemble.set(host.name, id)
    }
  // Servers that were Apache's keep their configuration, and so the ensemble keeps its members.
  const isOriginal = hosts.some(({ originals }) => originals.zookeeper !== undefined)
  const brokerIds = hosts.map(({ host, files, originals }) => host.brokerId ?? idIn(originals.kafka?.text) ?? brokerIdIn(files))
  const runsZooKeeper = hosts.map(({ host, originals }) =>
    isOriginal ? originals.zookeeper !== undefined : (host.zookeeper ?? ensemble.has(host.name)),
  )
  // Of two servers, both would be needed.
  const sizeMin = isOriginal ? 0 : hosts.length < ensembleSize ? 1 : ensembleSize
  for (const [index, { host }] of hosts.entries())
    if (runsZooKeeper.filter(Boolean).length < sizeMin && host.zookeeper === undefined) runsZooKeeper[index] = true
  if (!runsZooKeeper.includes(true)) throw new UsageError('No host runs ZooKeeper. Write `zookeeper: yes` to one, three or five hosts')
  const serverIds = hosts.map(({ host }, index) => (runsZooKeeper[index] ? (host.serverId ?? ensemble.get(host.name)) : undefined))
  const takenBrokers = new Set(brokerIds)
  const takenServers = new Set([...serverIds, ...ensemble.values()])
  return hosts.map(({ host }, index) => ({
    host,
    brokerId: brokerIds[index] ?? nextFree(takenBrokers),
    serverId: runsZooKeeper[index] ? (serverIds[index] ?? nextFree(takenServers)) : undefined,
  }))
}

/** The members by host name, from any `zoo.cfg`. A server without `server.N` lines is alone. */
function ensembleOf(hosts: readonly { name: string; settings: ReadonlyMap<string, string> }[]): Map<string, number> {
  const members = new Map<string, number>()
  for (const { name, settings } of hosts) {
    const lines = [...settings].filter(([key]) => key.startsWith('server.'))
    for (const [key, value] of lines) members.set(value.split(':')[0], Number(key.slice('server.'.length)))
    if (lines.length === 0 && settings.size > 0) members.set(name, 1)
  }
  return members
}
/** In the configuration, or with the data of a broker that was there before. */
export function brokerIdIn(files: FoundHost['files']): number | undefined {
  const texts = Object.entries(files).filter(([path]) => /\/(?:server|meta)\.properties$/.test(path))
  return texts.map(([, text]) => idIn(text)).find((id) => id !== undefined)
}
/** A broker with -1 has chosen a number itself, and wrote it to its data. */
function idIn(text: string | undefined): number | undefined {
  const id = parseProperties(text ?? '')
    .findLast(({ key }) => key === 'broker.id')
    ?.value.trim()
  return id !== undefined && /^\d+$/.test(id) ? Number(id) : undefined
}
function nextFree(taken: Set<number | undefined>): number {
  let id = 1
  while (taken.has(id)) id++
  taken.add(id)
  return id
}
