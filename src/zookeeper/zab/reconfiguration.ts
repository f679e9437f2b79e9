/** Reconfigurations: the next configuration for a client's request, the transaction that contains it, and the next leader. */
import { errorCode, type ErrorCode } from '../protocol/errors.ts'
import { op } from '../protocol/op-codes.ts'
import { decodeTransaction } from '../protocol/transactions.ts'
import { parseProperties } from '../../text/properties.ts'
import { hostPort } from '../../text/host-port.ts'
import { frameSizeMax } from './election-handshake.ts'
import {
  formatQuorumConfig,
  parseQuorumConfig,
  parseServerLine,
  portClashesIn,
  QuorumConfigError,
  quorumConfig,
  readQuorumLines,
  QuorumValueError,
  type PeerAddress,
  type QuorumConfig,
  type QuorumServer,
} from './quorum-config.ts'
import type { ServerId } from './vote.ts'

/** The position of the type in a log entry, after clientId, cxid, zxid and time. */
const typePosition = 28
/** The largest configuration that fits into an election notification, which has 44 bytes before it. */
const configSizeMax = frameSizeMax - 44

/** Returns the configuration in a transaction, or undefined if it has none. Throws MalformedError or QuorumConfigError. */
export function reconfigurationIn(bytes: Buffer): QuorumConfig | undefined {
  if (bytes.length < typePosition + 4 || bytes.readInt32BE(typePosition) !== op.reconfig) return undefined
  const { body } = decodeTransaction(bytes)
  return body.type === op.reconfig ? parseQuorumConfig((body.data ?? Buffer.alloc(0)).toString('utf8')) : undefined
}

export interface ReconfigurationRequest {
  readonly joiningServers: string | null
  readonly leavingServers: string | null
  /** All members, instead of a difference. */
  readonly newMembers: string | null
  /** The version on which the client's request is based. −1 means any. */
  readonly curConfigId: bigint
}

/** A refused request: the error code for the client, and the reason for the log. */
interface Refusal {
  readonly code: ErrorCode
  readonly reason: string
}
/** Settings in zoo.cfg that limit the configurations. */
export interface MembershipSettings {
  /** If true, a configuration needs at least two voters, otherwise one. */
  readonly standaloneEnabled: boolean
  readonly multiAddress: boolean
}
/** Returns the requested configuration with `zxid` as its version, or a refusal. The order of the checks is Apache's. */
export function nextConfig(
  request: ReconfigurationRequest,
  {
    committed,
    lastSeen,
    zxid,
    standaloneEnabled,
    multiAddress,
    isSynced,
  }: MembershipSettings & {
    committed: QuorumConfig
    lastSeen: QuorumConfig
    zxid: bigint
    /** Whether a quorum of this configuration is synchronized with the leader, not counting the servers in `without`. */
    isSynced: (config: QuorumConfig, without: ReadonlySet<ServerId>) => boolean
  },
): QuorumConfig | Refusal {
  const latest = lastSeen.version.toString(16)
  if (lastSeen.version !== committed.version)
    return { code: errorCode.reconfigInProgress, reason: `version ${latest} is proposed and not yet in force` }
  if (request.curConfigId !== -1n && request.curConfigId !== lastSeen.version)
    return { code: errorCode.badVersion, reason: `it is based on version ${request.curConfigId.toString(16)}, but ${latest} is in force` }
  let next: QuorumConfig
  try {
    next = request.newMembers === null ? difference(lastSeen, request, zxid) : wholeConfig(request.newMembers, zxid)
    checkServable(next, lastSeen, multiAddress)
  } catch (error) {
    if (error instanceof QuorumValueError) return { code: errorCode.marshallingError, reason: error.message }
    if (error instanceof QuorumConfigError || error instanceof SyntaxError) return { code: errorCode.badArguments, reason: error.message }
    throw error
  }
  const votersMin = standaloneEnabled ? 2 : 1
  if (next.voters.size < votersMin) {
    // For a list of all members with observers, Apache's server responds with another error code.
    const isUncaught = request.newMembers !== null && next.servers.size > next.voters.size
    return {
      code: isUncaught ? errorCode.marshallingError : errorCode.badArguments,
      reason:
        `it would leave ${next.voters.size} participants, and needs at least ` +
        `${votersMin}${standaloneEnabled ? ', or 1 with standaloneEnabled=false' : ''}`,
    }
  }
  const displaced = displacedIn(next, committed)
  if (isSynced(next, displaced)) return next
  const reason =
    displaced.size > 0
      ? `other servers have the ports of server ${[...displaced].join(' and ')}, and without it there is no quorum. Give every ` +
        'server two ports of its own'
      : 'no quorum of its participants follows this leader. Start the new servers first, with the current members in their files'
  return { code: errorCode.newConfigNoQuorum, reason }
}

/** Throws QuorumConfigError for new lines that the members could not read back, or where they could not listen. */
function checkServable(config: QuorumConfig, before: QuorumConfig, multiAddress: boolean): void {
  for (const server of config.servers.values()) {
    const { id, addresses, client } = server
    if (server === before.servers.get(id)) continue
    if (addresses.length > 1 && !multiAddress)
      throw new QuorumConfigError(
        `server.${id} has ${addresses.length} addresses, which needs multiAddress.enabled=true in the files of all members`,
      )
    const [clash] = portClashesIn({ servers: new Map([[id, server]]) })
    if (clash !== undefined) throw new QuorumConfigError(clash)
    // Apache's servers read the text as Java properties, where a backslash is an escape character.
    const host = [...addresses, ...(client ? [client] : [])].map((address) => address.host).find((name) => /[\s\\]/.test(name))
    if (host !== undefined) throw new QuorumConfigError(`server.${id}: ${JSON.stringify(host)} is not a host name`)
  }
  const text = formatQuorumConfig(config)
  const size = Buffer.byteLength(text)
  if (size > configSizeMax) throw new QuorumConfigError(`it has ${size} bytes, and election messages have space for ${configSizeMax}`)
  if (formatQuorumConfig(parseQuorumConfig(text)) !== text) throw new QuorumConfigError('its text would be read back differently')
}
/** Returns the servers that could not listen, because another server has their ports. A server with unchanged addresses keeps its ports. */
function displacedIn(next: QuorumConfig, committed: QuorumConfig): Set<ServerId> {
  const claims = new Map<string, ServerId[]>()
  for (const { id, addresses } of next.servers.values())
    for (const port of portsOf(addresses)) claims.set(port, [...(claims.get(port) ?? []), id])
  const isShared = (port: string): boolean => (claims.get(port) ?? []).length > 1
  return new Set(
    [...next.servers.values()]
      .filter(({ id, addresses }) => {
        const ports = portsOf(addresses)
        return ports.some(isShared) && portsOf(committed.servers.get(id)?.addresses ?? []).join() !== ports.join()
      })
      .map(({ id }) => id),
  )
}
function portsOf(addresses: readonly PeerAddress[]): string[] {
  return addresses.flatMap(({ host, quorumPort, electionPort }) => {
    const name = host.toLowerCase() === 'localhost' ? '127.0.0.1' : host.toLowerCase()
    return [hostPort(name, quorumPort), hostPort(name, electionPort)]
  })
}

function idOf(text: string): ServerId {
  if (!/^[+-]?\d{1,15}$/.test(text)) throw new QuorumValueError(`${JSON.stringify(text)} is not a server id`)
  return Number(text)
}
const split = (text: string | null, separator: string): string[] =>
  (text ?? '')
    .split(separator)
    .map((part) => part.trim())
    .filter(Boolean)

/** Parses a list of all members, in which commas separate the lines. */
function wholeConfig(text: string, version: bigint): QuorumConfig {
  const lines = parseProperties(text.replaceAll(',', '\n'))
  // If a server is repeated, the last line applies, as in any properties file.
  const byKey = new Map(lines.map(({ key, value }) => [key, value]))
  byKey.delete('version')
  const config = readQuorumLines(
    [...byKey].map(([key, value]) => ({ key, value })),
    version,
  )
  const servers = [...config.servers.values()]
  for (const [at, server] of servers.entries()) checkAddresses(server, servers.slice(0, at))
  return config
}
function difference(from: QuorumConfig, { joiningServers, leavingServers }: ReconfigurationRequest, version: bigint): QuorumConfig {
  if (from.groups.length > 0) throw new QuorumConfigError('an ensemble with groups can only be changed by a list of all members')
  const servers = new Map(from.servers)
  for (const id of split(leavingServers, ',')) servers.delete(idOf(id))
  for (const joining of split(joiningServers, ',')) {
    const [key, line, ...more] = split(joining, '=')
    if (line === undefined || more.length > 0) throw new QuorumConfigError(`${joining} is not a server line`)
    const id = idOf(key.slice(key.lastIndexOf('.') + 1))
    if (id < 0) throw new QuorumConfigError(`server.${id}: ids begin at 0`)
    const server = parseServerLine(id, line)
    if (!server.client) throw new QuorumConfigError(`server.${id} has no client port`)
    checkAddresses(server, servers.values())
    servers.set(id, server)
  }
  return quorumConfig({ version, servers: [...servers.values()] })
}
/** Every machine has its own loopback and wildcard addresses, so Apache's servers accept them for several members. */
const isOwnEverywhere = (host: string): boolean => /^(127\.\d+\.\d+\.\d+|0\.0\.0\.0|::1?|localhost)$/i.test(host)
function claimedBy({ addresses, client }: QuorumServer): string[] {
  const all = addresses.flatMap(({ host, quorumPort, electionPort }) => [
    { host, port: quorumPort },
    { host, port: electionPort },
  ])
  return [...all, ...(client ? [client] : [])].filter(({ host }) => !isOwnEverywhere(host)).map(({ host, port }) => hostPort(host, port))
}
function checkAddresses(server: QuorumServer, others: Iterable<QuorumServer>): void {
  const mine = claimedBy(server)
  for (const other of others) {
    if (other.id === server.id) continue
    const taken = new Set(claimedBy(other))
    const shared = mine.find((address) => taken.has(address))
    if (shared !== undefined) throw new QuorumConfigError(`server.${server.id} and server.${other.id} both claim ${shared}`)
  }
}

/** Whether this server can continue to lead: it must be a voter in the next configuration, with the same quorum address. */
export function staysLeader(serverId: ServerId, from: QuorumConfig, to: QuorumConfig): boolean {
  return to.voters.has(serverId) && quorumAddress(from, serverId) === quorumAddress(to, serverId)
}
export function quorumAddress(config: QuorumConfig, id: ServerId): string | undefined {
  return config.servers
    .get(id)
    ?.addresses.map(({ host, quorumPort }) => hostPort(host, quorumPort))
    .toSorted()
    .join('|')
}
/**
 * Returns the next leader if this one cannot continue: of the new voters that have acknowledged the reconfiguration, one that has
 * acknowledged the most of the later proposals. Returns undefined if there is none.
 */
export function successorOf(
  serverId: ServerId,
  next: QuorumConfig,
  acknowledged: ReadonlySet<ServerId>,
  later: Iterable<ReadonlySet<ServerId>>,
): ServerId | undefined {
  let candidates = [...acknowledged].filter((id) => id !== serverId && next.voters.has(id))
  for (const acknowledgements of later) {
    const better = candidates.filter((id) => acknowledgements.has(id))
    if (better.length === 0) break
    candidates = better
  }
  return candidates[0]
}
