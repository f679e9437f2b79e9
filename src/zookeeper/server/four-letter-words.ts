/** The four-letter words and their answers, in the format of Apache's server. */
import { hex } from '../../wire/int64.ts'
import type { ClientConnection } from './connection.ts'
import type { ServerFacts } from './facts.ts'
import { digestVersion } from '../znodes/digest.ts'
import type { Watcher } from '../znodes/watches.ts'

interface Word {
  readonly about: string
  /** Whether the server answers the word even if it is not in the whitelist. */
  readonly always?: boolean
  /** Whether a member of an ensemble answers the word while there is no leader. */
  readonly idle?: boolean
  /** Bytes of the argument that follows the word. */
  readonly argumentSize?: number
  readonly answer: (server: ServerFacts, argument: Buffer) => string | Promise<string>
}

const lines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('')
/** Metrics that Java prints with a decimal point, even whole numbers. */
const isDecimal = (name: string): boolean => name.startsWith('avg_') || name === 'connection_drop_probability'
const sessionOf = (watcher: Watcher): string => hex((watcher as ClientConnection).sessionId)

/** A connection as `cons` prints it or, with `isFull` false, as `stat` does. */
function connectionLine(connection: ClientConnection, isFull: boolean): string {
  const { socket, session, statistics } = connection
  const { latency } = statistics
  const brief =
    ` /${socket.remoteAddress}:${socket.remotePort}[${connection.interest.toString(16)}]` +
    `(queued=${connection.outstanding},recved=${statistics.received},sent=${statistics.sent}`
  if (!isFull || !session) return `${brief})`
  const cxid = statistics.lastCxid >= 0 ? `,lcxid=0x${statistics.lastCxid.toString(16)}` : ''
  return (
    `${brief},sid=${hex(session.id)},lop=${statistics.lastOperation},est=${connection.since},to=${session.timeoutMs}${cxid}` +
    `,lzxid=${hex(statistics.lastZxid)},lresp=${Math.floor(statistics.lastResponseAt)},llat=${Math.floor(statistics.lastLatency)}` +
    `,minlat=${latency.min},avglat=${latency.average},maxlat=${latency.max})`
  )
}
function serverLines(server: ServerFacts): string[] {
  const { statistics } = server
  const { min, average, max } = statistics.latency
  const proposals = statistics.proposalSize
  return [
    ...(server.isReadOnly ? ['READ-ONLY mode; serving only read-only clients'] : []),
    `Latency min/avg/max: ${min}/${Number.isInteger(average) ? average.toFixed(1) : average}/${max}`,
    `Received: ${statistics.received}`,
    `Sent: ${statistics.sent}`,
    `Connections: ${server.connections().size}`,
    `Outstanding: ${server.outstanding}`,
    `Zxid: ${hex(server.tree.lastProcessedZxid)}`,
    `Mode: ${server.mode}`,
    `Node count: ${server.tree.nodeCount}`,
    ...(server.mode === 'leader'
      ? [`Proposal sizes last/min/max: ${proposals.count === 0 ? '-1/-1/-1' : `${proposals.last}/${proposals.min}/${proposals.max}`}`]
      : []),
  ]
}
async function conf(server: ServerFacts): Promise<string> {
  const { config } = server
  const own = server.membership?.config.servers.get(server.serverId)
  const quorum =
    server.membership && own
      ? [
          `initLimit=${server.membership.initLimit}`,
          `syncLimit=${server.membership.syncLimit}`,
          'electionAlg=3',
          `electionPort=${own.addresses[0].electionPort}`,
          `quorumPort=${own.addresses[0].quorumPort}`,
          `peerType=${own.role === 'participant' ? 0 : 1}`,
          'membership: ',
          server.membership.configText,
        ]
      : []
  const { dataDir, dataLogDir } = await server.store.sizes()
  const text = lines([
    `clientPort=${config.hasClientPort ? server.port : -1}`,
    `secureClientPort=${server.securePort ?? -1}`,
    `dataDir=${server.folders.dataDir}`,
    `dataDirSize=${dataDir}`,
    `dataLogDir=${server.folders.dataLogDir}`,
    `dataLogSize=${dataLogDir}`,
    `tickTime=${config.tickTime}`,
    `maxClientCnxns=${config.maxClientCnxns}`,
    `minSessionTimeout=${config.minSessionTimeout}`,
    `maxSessionTimeout=${config.maxSessionTimeout}`,
    `clientPortListenBacklog=${config.clientPortListenBacklog}`,
    `serverId=${server.serverId}`,
    ...quorum,
  ])
  // The text of an ensemble's configuration ends without a newline.
  return quorum.length > 0 ? text.slice(0, -1) : text
}
/** The sessions that this server tracks, by expiry. A leader and a standalone server track all sessions, a learner only its local ones. */
function sessionSets(server: ServerFacts, local: boolean): string[] {
  const buckets = server.sessions.buckets({ local })
  const count = buckets.reduce((sum, { sessions }) => sum + sessions.length, 0)
  const out = [`Session Sets (${buckets.length})/(${count}):`]
  for (const { expiresAt, sessions } of buckets) {
    out.push(`${sessions.length} expire at ${server.dateAt(expiresAt)}:`)
    for (const { id } of sessions) out.push(`\t${hex(id)}`)
  }
  return out
}
function sessionLines(server: ServerFacts): string[] {
  const { mode, tree, hasLocalSessions } = server
  const local = hasLocalSessions ? sessionSets(server, true) : []
  const prefixed = ([head, ...rest]: string[], prefix: string): string[] => (head === undefined ? [] : [`${prefix}${head}`, ...rest])
  if (mode === 'standalone') return sessionSets(server, false)
  if (mode === 'leader') return [...prefixed(local, 'Local '), ...prefixed(sessionSets(server, false), hasLocalSessions ? 'Global ' : '')]
  const all = [...tree.sessions].sort(([one], [other]) => (one < other ? -1 : 1))
  return [...prefixed(local, 'Local '), `Global Sessions(${all.length}):`, ...all.map(([id, timeoutMs]) => `${hex(id)}\t${timeoutMs}ms`)]
}
function dump(server: ServerFacts): string {
  const out = ['SessionTracker dump:', ...sessionLines(server)]
  out.push('ephemeral nodes dump:')
  const owners = [...server.tree.ephemerals()]
  out.push(`Sessions with Ephemerals (${owners.length}):`)
  for (const [id, paths] of owners) {
    out.push(`${hex(id)}:`)
    for (const path of paths) out.push(`\t${path}`)
  }
  const connections = [...server.connections()]
  out.push(
    'Connections dump:',
    `Connections Sets (1)/(${connections.length}):`,
    `${connections.length} expire at ${server.dateAt(undefined)}:`,
  )
  for (const { socket, sessionId } of connections)
    out.push(`\tip: /${socket.remoteAddress}:${socket.remotePort} sessionId: ${hex(sessionId)}`)
  return lines(out)
}
function wchc(server: ServerFacts): string {
  const out: string[] = []
  for (const [watcher, paths] of server.tree.watches.data.byWatcher()) {
    out.push(sessionOf(watcher))
    for (const path of paths) out.push(`\t${path}`)
  }
  return lines([...out, ''])
}
function wchp(server: ServerFacts): string {
  const out: string[] = []
  for (const [path, watchers] of server.tree.watches.data.byPath()) {
    out.push(path)
    for (const watcher of watchers) out.push(`\t${sessionOf(watcher)}`)
  }
  return lines([...out, ''])
}
function wchs({ tree }: ServerFacts): string {
  const { data } = tree.watches
  return `${data.watcherCount} connections watching ${data.pathCount} paths\nTotal watches:${data.size}\n`
}

export const words: ReadonlyMap<string, Word> = new Map<string, Word>([
  ['ruok', { about: 'whether the server runs', idle: true, answer: () => 'imok' }],
  [
    'srvr',
    {
      about: 'version, counts and mode',
      always: true,
      answer: (server) => lines([`Zookeeper version: ${server.version}`, ...serverLines(server)]),
    },
  ],
  [
    'stat',
    {
      about: 'as `srvr`, with the clients',
      answer: (server) =>
        lines([
          `Zookeeper version: ${server.version}`,
          'Clients:',
          ...[...server.connections()].map((connection) => connectionLine(connection, false)),
          '',
          ...serverLines(server),
        ]),
    },
  ],
  [
    'mntr',
    {
      about: 'metrics',
      answer: async (server) =>
        lines(
          [...(await server.metrics())].map(
            ([name, value]) => `zk_${name}\t${isDecimal(name) && Number.isInteger(value) ? `${value}.0` : value}`,
          ),
        ),
    },
  ],
  ['conf', { about: 'configuration', answer: conf }],
  [
    'cons',
    {
      about: 'connections',
      answer: (server) => lines([...[...server.connections()].map((connection) => connectionLine(connection, true)), '']),
    },
  ],
  ['dump', { about: 'sessions and their ephemeral znodes', answer: dump }],
  [
    'envi',
    {
      about: 'environment',
      idle: true,
      answer: (server) => lines(['Environment:', ...[...server.environment()].map(([key, value]) => `${key}=${value}`)]),
    },
  ],
  [
    'isro',
    {
      about: 'whether the server takes writes',
      idle: true,
      answer: ({ mode }) => (mode === 'looking' ? 'null' : mode === 'read-only' ? 'ro' : 'rw'),
    },
  ],
  ['wchs', { about: 'the number of watches', answer: wchs }],
  ['wchc', { about: 'watches by session', answer: wchc }],
  ['wchp', { about: 'watches by path', answer: wchp }],
  [
    'dirs',
    {
      about: 'size of the files',
      answer: async (server) => {
        const { dataDir, dataLogDir } = await server.store.sizes()
        return `datadir_size: ${dataDir}\nlogdir_size: ${dataLogDir}\n`
      },
    },
  ],
  [
    'crst',
    {
      about: 'reset the statistics of the connections',
      answer: (server) => {
        for (const connection of server.connections()) connection.statistics.reset()
        return 'Connection stats reset.\n'
      },
    },
  ],
  [
    'srst',
    {
      about: 'reset the statistics of the server',
      answer: (server) => {
        server.resetStatistics()
        return 'Server stats reset.\n'
      },
    },
  ],
  ['gtmk', { about: 'the trace mask, which has no effect', idle: true, answer: ({ statistics }) => String(statistics.traceMask) }],
  [
    'stmk',
    {
      about: 'set the trace mask',
      idle: true,
      argumentSize: 8,
      answer: ({ statistics }, argument) => {
        statistics.traceMask = argument.readBigInt64BE(0)
        return String(statistics.traceMask)
      },
    },
  ],
  [
    'hash',
    {
      about: `digests of the tree (version ${digestVersion})`,
      answer: ({ tree }) => lines(tree.digestLog.map(({ zxid, digest }) => `${BigInt.asUintN(64, zxid).toString(16)}: ${digest}`)),
    },
  ],
])

export const argumentSizeOf = (word: string): number => words.get(word)?.argumentSize ?? 0
/** Returns the answer to a four-letter word, or undefined if these four bytes are not one but the size of a frame. */
export function answerWord(
  word: string,
  server: ServerFacts,
  isServing = true,
  argument: Buffer = Buffer.alloc(0),
): Promise<string> | undefined {
  const known = words.get(word)
  if (!known) return undefined
  // Apache's server counts the word and its answer as packets.
  server.statistics.received++
  return answerKnown(word, known, server, isServing, argument).finally(() => server.statistics.sent++)
}
async function answerKnown(word: string, known: Word, server: ServerFacts, isServing: boolean, argument: Buffer): Promise<string> {
  const { fourLetterWords } = server.config
  const isAlways = known.always || (word === 'isro' && server.hasReadOnlyMode)
  if (!isAlways && !fourLetterWords.has('*') && !fourLetterWords.has(word))
    return `${word} is not executed because it is not in the whitelist.\n`
  if (!isServing && !known.idle) return 'This ZooKeeper instance is not currently serving requests\n'
  return known.answer(server, argument)
}
