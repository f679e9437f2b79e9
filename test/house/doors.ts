/**
 * Which room may import which. A room's own files and subfolders are allowed, unless they are rooms themselves. `wire`, `text` and the
 * interfaces of `host` are open to every room, `kafka/protocol` and `kafka/config` to every room below `kafka`.
 */
export interface Door {
  room: string
  may: readonly string[]
  /** The reason, if it is not obvious. */
  because?: string
}

export const doors: readonly Door[] = [
  { room: 'wire', may: [] },
  { room: 'text', may: [] },
  { room: 'host', may: [] },
  { room: 'security', may: [] },
  { room: 'metrics', may: [] },

  { room: 'zookeeper/protocol', may: [] },
  { room: 'zookeeper/security', may: ['security'] },
  { room: 'zookeeper/znodes', may: ['zookeeper/protocol', 'metrics'] },
  { room: 'zookeeper/storage', may: ['zookeeper/protocol', 'zookeeper/znodes', 'metrics'] },
  { room: 'zookeeper/zab', may: ['zookeeper/protocol', 'security'] },
  {
    room: 'zookeeper/server',
    may: ['zookeeper/protocol', 'zookeeper/znodes', 'zookeeper/storage', 'zookeeper/zab', 'zookeeper/security', 'security', 'metrics'],
  },
  { room: 'zookeeper/client', may: ['zookeeper/protocol', 'security'] },

  { room: 'kafka/protocol', may: [] },
  { room: 'kafka/config', may: [] },
  { room: 'kafka/records', may: [] },
  { room: 'kafka/log', may: ['kafka/records'] },
  { room: 'kafka/metadata', may: [] },
  { room: 'kafka/metadata/zookeeper', may: ['kafka/metadata', 'zookeeper/client', 'security'] },
  {
    room: 'kafka/controller',
    may: ['kafka/metadata', 'kafka/metadata/zookeeper', 'kafka/client', 'zookeeper/client'],
    because: 'it is elected in ZooKeeper, and watches the znodes',
  },
  {
    room: 'kafka/replication',
    may: ['kafka/log', 'kafka/metadata', 'kafka/client', 'kafka/records', 'security'],
    because: 'a partition looks at batch headers when it hands them to the log, and a follower logs in to the leader',
  },
  { room: 'kafka/coordinator', may: ['kafka/records'] },
  { room: 'kafka/groups', may: ['kafka/coordinator', 'kafka/records'] },
  { room: 'kafka/transactions', may: ['kafka/coordinator', 'kafka/records'] },
  { room: 'kafka/history', may: [] },
  {
    room: 'kafka/security',
    may: ['kafka/metadata', 'kafka/client', 'security'],
    because: 'a broker logs in to the others as a client does',
  },
  {
    room: 'kafka/broker',
    may: [
      'kafka/records',
      'kafka/log',
      'kafka/metadata',
      'kafka/controller',
      'kafka/replication',
      'kafka/coordinator',
      'kafka/groups',
      'kafka/history',
      'kafka/transactions',
      'kafka/metrics',
      'kafka/security',
      'kafka/client',
      'security',
      'kafka/broker/zookeeper-mode.ts',
    ],
  },
  {
    room: 'kafka/broker/zookeeper-mode.ts',
    may: ['kafka/metadata', 'kafka/metadata/zookeeper', 'kafka/controller', 'zookeeper/security'],
    because: 'the one place that chooses how the stores are implemented',
  },
  { room: 'kafka/client', may: ['security', 'kafka/records'], because: 'a producer makes batches, and a consumer reads them' },

  {
    room: 'kafka/metrics',
    may: [
      'kafka/admin',
      'kafka/client',
      'kafka/controller',
      'kafka/groups',
      'kafka/log',
      'kafka/metadata',
      'kafka/replication',
      'security',
      'metrics',
    ],
    because: 'metrics show the state of all rooms of a broker',
  },
  {
    room: 'kafka/admin',
    may: ['kafka/client', 'kafka/history', 'kafka/metadata', 'kafka/metadata/zookeeper', 'zookeeper/client', 'security'],
    because: 'what brokers cannot show, such as a deletion that is stuck, is in their znodes',
  },

  { room: 'pipeline/elastic', may: [] },
  { room: 'pipeline/lumberjack', may: [] },
  { room: 'pipeline/tailing', may: [] },
  {
    room: 'pipeline/shipper',
    may: ['pipeline/elastic', 'pipeline/lumberjack', 'pipeline/tailing', 'security', 'kafka/client', 'kafka/protocol', 'kafka/records'],
  },
  { room: 'pipeline/audit', may: ['pipeline/elastic', 'kafka/client', 'kafka/protocol', 'kafka/records'] },
  {
    room: 'pipeline/processor',
    may: ['pipeline/elastic', 'pipeline/lumberjack', 'pipeline/tailing', 'security', 'kafka/client', 'kafka/protocol', 'kafka/records'],
  },

  { room: 'search/body', may: [] },
  { room: 'search/dates', may: ['search/body'] },
  { room: 'search/analysis', may: ['search/body'] },
  { room: 'search/mapping', may: ['search/body', 'search/dates', 'search/analysis'] },
  { room: 'search/engine', may: ['search/body', 'search/analysis', 'search/mapping'] },
  { room: 'search/indices', may: ['search/body', 'search/dates', 'search/analysis', 'search/mapping', 'search/engine'] },
  { room: 'search/query-strings', may: ['search/body'] },
  {
    room: 'search/query',
    may: ['search/body', 'search/dates', 'search/analysis', 'search/mapping', 'search/engine', 'search/indices', 'search/query-strings'],
  },
  {
    room: 'search/hits',
    may: ['search/body', 'search/dates', 'search/analysis', 'search/mapping', 'search/engine', 'search/indices', 'search/query'],
  },
  {
    room: 'search/aggregation',
    may: ['search/body', 'search/dates', 'search/mapping', 'search/engine', 'search/indices', 'search/query', 'search/hits'],
    because: '`top_hits` shows hits inside a bucket',
  },
  { room: 'search/results', may: ['search/body', 'search/engine', 'search/indices', 'search/query', 'search/hits', 'search/aggregation'] },
  {
    room: 'search/api',
    may: [
      'search/body',
      'search/analysis',
      'search/mapping',
      'search/engine',
      'search/indices',
      'search/query',
      'search/hits',
      'search/results',
    ],
  },

  { room: 'console', may: ['kafka/admin', 'kafka/client', 'kafka/protocol', 'zookeeper/client', 'pipeline/elastic', 'security'] },
  {
    room: 'program',
    may: ['kafka/client', 'kafka/config', 'security', 'zookeeper/security'],
    because: "it reads the settings of clients from users' files and from the variables of Apache's scripts",
  },
  { room: 'local/layout.ts', may: [], because: 'the library lays out its cluster with it, and the rest of `local` starts the library' },
  {
    room: 'local',
    may: ['local/layout.ts', 'ottla.ts', 'program', 'console', 'search/api', 'search/indices', 'security', 'zookeeper/client'],
  },
  {
    room: 'deploy',
    may: ['program', 'kafka/admin', 'kafka/config', 'kafka/metadata', 'kafka/metadata/zookeeper', 'zookeeper/client', 'zookeeper/server'],
    because: 'it checks settings as the servers would, and reads the state of a cluster from its znodes',
  },
  {
    room: 'cli',
    may: [
      'program',
      'local',
      'local/layout.ts',
      'deploy',
      'kafka/admin',
      'kafka/client',
      'kafka/protocol',
      'kafka/records',
      'kafka/config',
      'kafka/log',
      'kafka/groups',
      'kafka/transactions',
      'kafka/broker',
      'kafka/metadata',
      'kafka/metadata/zookeeper',
      'kafka/security',
      'security',
      'zookeeper/client',
      'zookeeper/protocol',
      'zookeeper/storage',
      'zookeeper/server',
      'zookeeper/security',
      'pipeline/processor',
      'pipeline/shipper',
      'search/query-strings',
      'pipeline/audit',
      'pipeline/elastic',
      'console',
    ],
    because:
      'a tool that starts one server loads that server alone, and reads its configuration file; tools of consumers decode records, kafka-dump-log.sh those of the coordinators; tools on ZooKeeper know the znodes, and kafka-configs.sh encrypts passwords in them',
  },
  { room: 'simulation', may: ['*'] },
  { room: 'ottla.ts', may: ['*'] },
]

/** Rooms that may use the clock, files and sockets directly: `host` implements them for the servers, and the others make programs. */
export const worldly: readonly string[] = ['host', 'program', 'local', 'deploy', 'cli']

/** Files that only read facts about their own process. */
export const aboutTheProcess: Readonly<Record<string, string>> = {
  'zookeeper/server/environment.ts': '`envi` describes the process itself',
  'metrics/process.ts': 'some metrics describe the process itself',
}

/**
 * The functions of Node and of packages that the other rooms may use: pure ones, and the loading of optional native
 * libraries.
 */
export const pureOfNode: Readonly<Record<string, readonly string[] | '*'>> = {
  'yaml': '*',
  're2js': '*',
  'jose/jws/compact/verify': '*',
  'node:assert': '*',
  'node:buffer': ['isUtf8'],
  'node:assert/strict': '*',
  'node:path': '*',
  'node:util': '*',
  'node:stream': ['Readable', 'pipeline'],
  'node:module': ['createRequire'],
  'node:net': ['isIP', 'isIPv4', 'isIPv6', 'BlockList'],
  'node:crypto': [
    'constants',
    'createCipheriv',
    'createHash',
    'createDecipheriv',
    'createHmac',
    'createPrivateKey',
    'createPublicKey',
    'pbkdf2',
    'pbkdf2Sync',
    'sign',
    'timingSafeEqual',
    'verify',
  ],
  'node:zlib': [
    'crc32',
    'constants',
    'gzipSync',
    'gunzipSync',
    'zlib',
    'zstdCompressSync',
    'zstdDecompressSync',
    'inflateSync',
    'deflateSync',
    '*',
  ],
}
