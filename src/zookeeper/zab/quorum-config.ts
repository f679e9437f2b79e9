/**
 * The members of an ensemble with their addresses, roles, groups and weights, as text and as data, and which sets of servers are a quorum.
 */
import { hostPort } from '../../text/host-port.ts'
import type { ServerId } from './vote.ts'

export type Role = 'participant' | 'observer'
export interface PeerAddress {
  /** A name or an IP address, IPv6 without brackets. */
  readonly host: string
  readonly quorumPort: number
  readonly electionPort: number
}
export interface QuorumServer {
  readonly id: ServerId
  /** One address, or several if `multiAddress.enabled` is true. */
  readonly addresses: readonly [PeerAddress, ...PeerAddress[]]
  readonly role: Role
  /** The client address in the server line, if it has one. The host is `0.0.0.0` if the line only has a port. */
  readonly client: { readonly host: string; readonly port: number } | undefined
}
interface Group {
  readonly id: number
  readonly members: readonly ServerId[]
}

/** A configuration of the ensemble. `version` is the zxid of its reconfiguration, or 0 if it comes from zoo.cfg. */
export interface QuorumConfig {
  readonly version: bigint
  readonly servers: ReadonlyMap<ServerId, QuorumServer>
  /** The ids of the participants. */
  readonly voters: ReadonlySet<ServerId>
  /** If empty, a quorum is a majority of voters. Otherwise it is a majority of the groups, each with a majority of its weights. */
  readonly groups: readonly Group[]
  /** The weights that are not 1. */
  readonly weights: ReadonlyMap<ServerId, number>
}

export function quorumConfig({
  version = 0n,
  servers,
  groups = [],
  weights = new Map(),
}: {
  version?: bigint
  servers: readonly QuorumServer[]
  groups?: readonly Group[]
  weights?: ReadonlyMap<ServerId, number>
}): QuorumConfig {
  return {
    version,
    servers: new Map(servers.toSorted((a, b) => a.id - b.id).map((server) => [server.id, server])),
    voters: new Set(servers.filter((server) => server.role === 'participant').map((server) => server.id)),
    groups,
    weights: new Map([...weights].filter(([, weight]) => weight !== 1)),
  }
}

export function weightOf(config: QuorumConfig, id: ServerId): number {
  return config.weights.get(id) ?? 1
}

/** Whether these servers are a quorum. Servers without a vote do not count. */
export function hasQuorum(config: QuorumConfig, acknowledged: ReadonlySet<ServerId>): boolean {
  if (config.groups.length === 0) {
    let count = 0
    for (const id of acknowledged) if (config.voters.has(id)) count++
    return count * 2 > config.voters.size
  }
  let counted = 0
  let satisfied = 0
  for (const { members } of config.groups) {
    let all = 0
    let present = 0
    for (const id of members) {
      if (!config.voters.has(id)) continue
      all += weightOf(config, id)
      if (acknowledged.has(id)) present += weightOf(config, id)
    }
    // A group with a total weight of 0 does not count.
    if (all === 0) continue
    counted++
    if (present * 2 > all) satisfied++
  }
  return satisfied * 2 > counted
}

/** Whether the servers are a quorum of each configuration. During a reconfiguration there are two. */
export function hasQuorumInAll(configs: readonly QuorumConfig[], acknowledged: ReadonlySet<ServerId>): boolean {
  return configs.every((config) => hasQuorum(config, acknowledged))
}

/** The voters of all configurations together. */
export function votersOf(configs: readonly QuorumConfig[]): Set<ServerId> {
  return new Set(configs.flatMap((config) => [...config.voters]))
}

/** Whether members, roles, groups, weights and addresses are the same. The versions may differ. */
export function sameMembership(a: QuorumConfig, b: QuorumConfig): boolean {
  return serversText(a) === serversText(b)
}

function serversText(config: QuorumConfig): string {
  return JSON.stringify([[...config.servers.values()], config.groups, [...config.weights].toSorted(([a], [b]) => a - b)])
}

/** An invalid line of a configuration. The message names what was found and what is expected. */
export class QuorumConfigError extends Error {}
/** The text is well-formed, but a value is impossible. Apache's servers respond to such a reconfig with MARSHALLINGERROR. */
export class QuorumValueError extends QuorumConfigError {}

export interface QuorumLine {
  readonly key: string
  readonly value: string
  /** File and line, for messages. */
  readonly where?: string
}
const serverKey = /^server\.(\d{1,15})$/
const groupKey = /^group\.(\d{1,15})$/
const weightKey = /^weight\.(\d{1,15})$/
export function isQuorumKey(key: string): boolean {
  return /^(server|group|weight)\.\d+$/.test(key)
}

/** Makes a configuration of lines `server.N`, `group.N` and `weight.N`. Throws QuorumConfigError. `portClashesIn` checks the ports. */
export function readQuorumLines(lines: readonly QuorumLine[], version = 0n): QuorumConfig {
  const servers = new Map<ServerId, QuorumServer>()
  const groups: Group[] = []
  const weights = new Map<ServerId, number>()
  const groupOf = new Map<ServerId, number>()
  for (const { key, value, where } of lines) {
    const at = where === undefined ? '' : `${where}: `
    const server = serverKey.exec(key)
    const group = groupKey.exec(key)
    const weight = weightKey.exec(key)
    if (server) {
      const id = Number(server[1])
      if (servers.has(id)) throw new QuorumConfigError(`${at}${key} is repeated; every server needs an id of its own`)
      servers.set(id, parseServerLine(id, value, at))
    } else if (group) {
      const members = value.split(':').map((member) => member.trim())
      const wrong = members.find((member) => !/^\d{1,15}$/.test(member))
      if (wrong !== undefined)
        throw new QuorumConfigError(
          `${at}${key}=${value}: ${JSON.stringify(wrong)} is not a server id; a group is a list of ids, as in ${key}=1:2:3`,
        )
      const id = Number(group[1])
      if (groups.some((other) => other.id === id)) throw new QuorumConfigError(`${at}${key} is repeated`)
      for (const member of members.map(Number)) {
        const other = groupOf.get(member)
        if (other !== undefined)
          throw new QuorumConfigError(`${at}${key}=${value}: server ${member} is already in group.${other}; a server belongs to one group`)
        groupOf.set(member, id)
      }
      groups.push({ id, members: members.map(Number) })
    } else if (weight) {
      if (!/^\d{1,9}$/.test(value)) throw new QuorumConfigError(`${at}${key}=${value} is not a whole number from 0 to 999999999`)
      weights.set(Number(weight[1]), Number(value))
    } else throw new QuorumConfigError(`${at}${key} is not allowed here; server.N, group.N and weight.N are`)
  }
  const config = quorumConfig({ version, servers: [...servers.values()], groups: groups.toSorted((a, b) => a.id - b.id), weights })
  check(config, groupOf)
  return config
}

function check(config: QuorumConfig, groupOf: ReadonlyMap<ServerId, number>): void {
  if (config.servers.size > 0 && config.voters.size === 0)
    throw new QuorumValueError('all servers are observers, and an ensemble needs a voter. Make at least one of them a participant')
  if (config.groups.length === 0 && config.weights.size > 0)
    throw new QuorumConfigError(
      'there are weight lines but no group lines, and weights only count within groups. Add group.N lines or remove the weights',
    )
  if (config.groups.length > 0) {
    for (const id of config.voters)
      if (!groupOf.has(id))
        throw new QuorumConfigError(`server.${id} is in no group. If there are groups, every participant must be in one`)
    for (const [id, group] of groupOf)
      if (!config.servers.has(id)) throw new QuorumConfigError(`group.${group} names server ${id}, but there is no line server.${id}`)
    if (![...config.voters].some((id) => weightOf(config, id) > 0)) throw new QuorumConfigError('all weights are 0, so no server can lead')
  }
}

/**
 * Returns a sentence for each port that is claimed twice, by two servers or by one. In zoo.cfg this is an error. In a committed
 * configuration it is only worth a warning.
 */
export function portClashesIn({ servers }: Pick<QuorumConfig, 'servers'>): string[] {
  const claimed = new Map<string, string>()
  const clashes: string[] = []
  for (const { id, addresses } of servers.values())
    for (const { host, quorumPort, electionPort } of addresses)
      for (const [port, use] of [
        [quorumPort, 'quorum'],
        [electionPort, 'election'],
      ] as const) {
        const address = hostPort(host, port)
        const mine = `server.${id} as ${use} port`
        const other = claimed.get(address)
        if (other === undefined) claimed.set(address, mine)
        else clashes.push(`${address} is claimed by ${other} and by ${mine}; every server needs two ports of its own`)
      }
  return clashes
}

/** Parses `HOST:QUORUM:ELECTION[:participant|observer][|HOST:QUORUM:ELECTION…][;[HOST:]CLIENT]`. Error messages begin with `at`. */
export function parseServerLine(id: ServerId, value: string, at = ''): QuorumServer {
  const fail = (reason: string, Kind = QuorumConfigError): QuorumConfigError =>
    new Kind(
      `${at}server.${id}=${value}: ${reason}. A server line reads ` +
        `server.${id}=HOST:QUORUMPORT:ELECTIONPORT[:participant|observer][;[HOST:]CLIENTPORT]`,
    )
  const [peers, client, ...more] = value.split(';')
  if (more.length > 0) throw fail('more than one ;')
  let role: Role | undefined
  const addresses = peers.split('|').map((text): PeerAddress => {
    const parts = hostAndRest(text.trim())
    if (!parts) throw fail(`${JSON.stringify(text)} has no host`)
    const [host, quorum, election, type, ...rest] = parts
    if (quorum === undefined || election === undefined)
      throw fail(`both ports are needed, ${quorum === undefined ? 'none is' : 'one is'} given`)
    if (rest.length > 0) throw fail(`too many parts in ${JSON.stringify(text)}`)
    if (type !== undefined) {
      const named = type.trim().toLowerCase()
      if (named !== 'participant' && named !== 'observer') throw fail(`${JSON.stringify(type)} is neither participant nor observer`)
      if (role !== undefined && role !== named) throw fail('its addresses name different roles')
      role = named
    }
    const quorumPort = portOf(quorum)
    const electionPort = portOf(election)
    if (quorumPort === undefined || electionPort === undefined) {
      const wrong = quorumPort === undefined ? quorum : election
      throw fail(`${wrong} is not a port from 1 to 65535`, Number(wrong) > 65_535 ? QuorumValueError : QuorumConfigError)
    }
    return { host, quorumPort, electionPort }
  })
  return {
    id,
    addresses: addresses as [PeerAddress, ...PeerAddress[]],
    role: role ?? 'participant',
    client: client === undefined || client.trim() === '' ? undefined : parseClientPart(client.trim(), fail),
  }
}
function parseClientPart(text: string, fail: (reason: string) => QuorumConfigError): { host: string; port: number } {
  const parts = /^\d+$/.test(text) ? ['0.0.0.0', text] : hostAndRest(text)
  const port = parts && parts.length === 2 ? portOf(parts[1]) : undefined
  if (!parts || port === undefined) throw fail(`${JSON.stringify(text)} is not a client address`)
  return { host: parts[0], port }
}
/** Splits `host:a:b` or `[v6]:a:b`, with or without blanks around the colons. Returns undefined if there is no host. */
function hostAndRest(text: string): string[] | undefined {
  const [, bracketed, rest] = /^\[([^\]]+)\]\s*(?::(.*))?$/.exec(text) ?? []
  const parts = (bracketed === undefined ? text : (rest ?? '')).split(':').map((part) => part.trim())
  if (bracketed !== undefined) return rest === undefined ? [bracketed] : [bracketed, ...parts]
  return parts[0] === '' ? undefined : parts
}
function portOf(text: string): number | undefined {
  const port = /^\s*\d{1,5}\s*$/.test(text) ? Number(text) : 0
  return port >= 1 && port <= 65_535 ? port : undefined
}

function formatServerLine({ addresses, role, client }: QuorumServer): string {
  const peers = addresses.map(({ host, quorumPort, electionPort }) => `${hostPort(host, quorumPort)}:${electionPort}`).join('|')
  return `${peers}:${role}${client ? `;${hostPort(client.host, client.port)}` : ''}`
}

/** The lines of a dynamic configuration file, joined by line feeds, without a version. */
export function formatQuorumLines(config: QuorumConfig): string {
  const lines = [...config.servers.values()].map((server) => `server.${server.id}=${formatServerLine(server)}`)
  if (config.groups.length > 0) {
    for (const { id, members } of config.groups) lines.push(`group.${id}=${members.join(':')}`)
    const weighted = new Set([...config.voters, ...config.weights.keys()])
    for (const id of [...weighted].toSorted((a, b) => a - b)) lines.push(`weight.${id}=${weightOf(config, id)}`)
  }
  return lines.join('\n')
}
/** The text that servers send to each other and store in /zookeeper/config: the lines and `version=HEX`, without a line feed at the end. */
export function formatQuorumConfig(config: QuorumConfig): string {
  const lines = formatQuorumLines(config)
  return `${lines}${lines && '\n'}version=${BigInt.asUintN(64, config.version).toString(16)}`
}

/** Parses the text of `formatQuorumConfig`. Throws QuorumConfigError. */
export function parseQuorumConfig(text: string): QuorumConfig {
  let version = 0n
  const lines: QuorumLine[] = []
  for (const line of splitLines(text)) {
    if (line.key !== 'version') lines.push(line)
    else if (/^[0-9a-fA-F]{1,16}$/.test(line.value)) version = BigInt.asIntN(64, BigInt(`0x${line.value}`))
    else throw new QuorumConfigError(`version=${line.value} is not a hexadecimal number of up to 16 digits`)
  }
  return readQuorumLines(lines, version)
}

/** The text of a dynamic configuration file: sorted lines without a line feed at the end. A proposed one also has `version=HEX`. */
export function formatDynamicFile(config: QuorumConfig, isProposed = false): string {
  return (isProposed ? formatQuorumConfig(config) : formatQuorumLines(config))
    .split('\n')
    .toSorted((a, b) => (a < b ? -1 : 1))
    .join('\n')
}
/** Keeps the last line of each key, as in every properties file. Calls `onRepeat` for each line that replaces another one. */
export function lastOfEach(lines: readonly QuorumLine[], onRepeat: (line: QuorumLine) => void): QuorumLine[] {
  const last = new Map<string, QuorumLine>()
  for (const line of lines) {
    if (last.has(line.key)) onRepeat(line)
    last.set(line.key, line)
  }
  return [...last.values()]
}
/**
 * Parses a dynamic configuration file. The version is the end of its name, as in `zoo.cfg.dynamic.100000000`, or 0 if that is not a number.
 */
export function parseDynamicFile(text: string, path: string, onRepeat: (line: QuorumLine) => void = () => {}): QuorumConfig {
  const suffix = /\.([0-9a-fA-F]{1,16})$/.exec(path)
  const lines = lastOfEach(splitLines(text, path), onRepeat)
  const version = lines.find((line) => line.key === 'version')
  if (version)
    throw new QuorumConfigError(
      `${version.where}: version=${version.value} is not allowed in a dynamic configuration file: the end of its name is the version`,
    )
  return readQuorumLines(lines, suffix ? BigInt(`0x${suffix[1]}`) : 0n)
}
function splitLines(text: string, file?: string): QuorumLine[] {
  return text.split(/\r\n|\n|\r/).flatMap((line, index) => {
    const trimmed = line.trim()
    if (trimmed === '' || trimmed.startsWith('#') || trimmed.startsWith('!')) return []
    const end = trimmed.indexOf('=')
    if (end < 0) throw new QuorumConfigError(`${file ?? 'configuration'} line ${index + 1}: ${JSON.stringify(trimmed)} has no =`)
    return [
      { key: trimmed.slice(0, end).trim(), value: trimmed.slice(end + 1).trim(), where: `${file ?? 'configuration'} line ${index + 1}` },
    ]
  })
}
