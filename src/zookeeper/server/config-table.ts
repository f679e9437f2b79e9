/** Every key of zoo.cfg that this server knows, with type, range, default and meaning. `npm run docs` writes the page from it. */

type Common = { readonly about: string }
export type ConfigKey =
  | (Common & { readonly type: 'int'; readonly default: number; readonly range: readonly [number, number]; readonly unit?: string })
  | (Common & { readonly type: 'boolean'; readonly default: boolean })
  | (Common & { readonly type: 'text'; readonly default: string })

const intMax = 2 ** 31 - 1
const anyInt = [-intMax - 1, intMax] as const
const port = [0, 65535] as const
const int = (fallback: number, range: readonly [number, number], about: string, unit?: string) =>
  ({ type: 'int', default: fallback, range, about, ...(unit !== undefined && { unit }) }) as const
const bool = (fallback: boolean, about: string) => ({ type: 'boolean', default: fallback, about }) as const
const text = (fallback: string, about: string) => ({ type: 'text', default: fallback, about }) as const

/** Settings of TLS, which have the prefix `ssl.` for clients and `ssl.quorum.` among the members of an ensemble. */
const tls = {
  'keyStore.location': text('', "the server's key and certificates: a file in PEM, PKCS#12 or JKS"),
  'keyStore.password': text('', 'password of that file'),
  'keyStore.passwordPath': text('', 'file with that password, instead of it'),
  'trustStore.location': text('', 'certificates that may sign those of the other side: a file in PEM, PKCS#12 or JKS'),
  'trustStore.password': text('', 'password of that file'),
  'trustStore.passwordPath': text('', 'file with that password, instead of it'),
  'clientAuth': text('need', '`need`: whoever connects shows a certificate; `want`: it may; `none`: it is not asked for one'),
  'protocol': text('', 'the only version of TLS; empty: TLSv1.2 and TLSv1.3'),
  'enabledProtocols': text('', 'versions of TLS, separated by commas, instead of `protocol`'),
  'ciphersuites': text('', "names of ciphers, separated by commas; empty: Node's own list"),
} as const
type Prefixed<Prefix extends string, Keys> = { readonly [Name in keyof Keys & string as `${Prefix}${Name}`]: Keys[Name] }
const prefixed = <Prefix extends string, Keys extends Record<string, ConfigKey>>(prefix: Prefix, keys: Keys) =>
  Object.fromEntries(Object.entries(keys).map(([name, key]) => [prefix + name, key])) as Prefixed<Prefix, Keys>

export const prometheusProvider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'

/** Keys with an effect. Those that Apache's server reads from JVM properties are listed without the prefix `zookeeper.`. */
export const configKeys = {
  'dataDir': text('', 'folder of snapshots, `myid` and, without dataLogDir, of the transaction log; required'),
  'dataLogDir': text('', 'folder of the transaction log; a device of its own is best'),
  'clientPort': int(-1, port, 'port for clients; 0 takes any free one. The server line of this server may contain it instead'),
  'clientPortAddress': text('', 'address to listen on; empty: all'),
  'clientPortListenBacklog': int(-1, anyInt, 'connections that may wait to be accepted; 0 or less: the system decides'),
  'tickTime': int(3000, [1, intMax], 'unit of all other times', 'ms'),
  'minSessionTimeout': int(-1, anyInt, 'shortest session timeout that clients get; −1: two ticks', 'ms'),
  'maxSessionTimeout': int(-1, [-1, intMax], 'longest session timeout that clients get; −1: twenty ticks', 'ms'),
  'maxClientCnxns': int(60, anyInt, 'connections from one address; 0 or less: any number'),
  'maxCnxns': int(0, anyInt, 'connections altogether; 0 or less: any number'),
  'globalOutstandingLimit': int(
    1000,
    anyInt,
    'requests in progress at which the server stops reading from the clients that sent them; 0 or less: each client has one at a time',
  ),
  'jute.maxbuffer': int(0xfffff, [1, intMax], 'largest request', 'bytes'),
  'largeRequestMaxBytes': int(
    100 * 1024 * 1024,
    anyInt,
    'bytes of requests in progress at which the server stops reading; 0 or less: the default',
    'bytes',
  ),
  'nio.sessionlessCnxnTimeout': int(10_000, [1, intMax], 'longest time between a connection and its handshake', 'ms'),
  'snapCount': int(100_000, anyInt, 'most transactions between two snapshots; a random number from half of it up is used; below 2: 2'),
  'snapSizeLimitInKb': int(4_194_304, anyInt, 'transaction bytes between snapshots; 0 or less: any number', 'KiB'),
  'txnLogSizeLimitInKb': int(-1, anyInt, 'size at which a transaction log is closed; 0 or less: at snapshots only', 'KiB'),
  'preAllocSize': int(
    65_536,
    [-intMax - 1, 4 * 1024 * 1024],
    'size by which a transaction log is extended in advance; 0 or less: none',
    'KiB',
  ),
  'forceSync': text(
    'yes',
    '`no`, spelled exactly so: writes are acknowledged before they are on the device, and a power failure can lose them',
  ),
  'fsync.warningthresholdms': int(1000, anyInt, 'time above which a sync of the transaction log is logged', 'ms'),
  'request.warningthresholdms': int(
    1000,
    anyInt,
    'time above which a request is named in the log; below 0: none is. Apache has no such key',
    'ms',
  ),
  'autopurge.snapRetainCount': int(3, anyInt, 'snapshots that a purge keeps, never fewer than 3'),
  'autopurge.purgeInterval': int(0, anyInt, 'time between purges; 0 or less: never', 'hours'),
  'snapshot.trust.empty': bool(false, 'start with logs that have no snapshot'),
  'datadir.autocreate': bool(true, 'create missing folders'),
  'db.autocreate': bool(
    true,
    'begin with an empty tree if the folders are empty; if false, only with a file `initialize`, otherwise the leader sends the tree',
  ),
  'digest.enabled': bool(true, 'digests of the tree in logs and snapshots'),
  'closeSessionTxn.enabled': bool(true, 'list the ephemeral znodes of a closed session in the log'),
  'extendedTypesEnabled': bool(false, 'TTL znodes'),
  'emulate353TTLNodes': bool(false, 'use the format of ZooKeeper 3.5.3 for the owners of TTL znodes'),
  'znode.container.checkIntervalMs': int(60_000, [1, intMax], 'time between searches for empty containers and expired TTL znodes', 'ms'),
  'znode.container.maxPerMinute': int(10_000, [1, intMax], 'most containers and TTL znodes deleted in a minute'),
  'znode.container.maxNeverUsedIntervalMs': int(
    0,
    [0, intMax],
    'time after its last change when a container that never had a child is deleted; 0: never',
    'ms',
  ),
  'skipACL': text('no', '`yes`, spelled exactly so: ACLs are ignored'),
  'enforceQuota': bool(false, 'refuse writes that exceed a hard quota'),
  'DigestAuthenticationProvider.enabled': bool(
    true,
    'false: clients cannot authenticate with the scheme `digest`, and ACLs cannot have it',
  ),
  'DigestAuthenticationProvider.digestAlg': text('SHA1', 'hash function of that scheme, such as `SHA-256` or `SHA3-256`'),
  'DigestAuthenticationProvider.superDigest': text('', '`user:base64(sha1(user:password))` of the super user, who has all permissions'),
  'enforce.auth.enabled': bool(false, 'refuse requests of connections that have not authenticated'),
  'enforce.auth.schemes': text('', 'schemes that count for enforce.auth.enabled, separated by commas: digest, ip, sasl, x509'),
  'sessionRequireClientSASLAuth': bool(false, 'refuse requests of connections that have not logged in with SASL'),
  'requireClientAuthScheme': text('', "`sasl`: the same. Apache's server has no such setting any more and ignores it"),
  'authProvider.1': text(
    '',
    '`org.apache.zookeeper.server.auth.SASLAuthenticationProvider`: ACLs may have the scheme `sasl`. Other providers have other numbers',
  ),
  'java.security.auth.login.config': text(
    '',
    'JAAS file with the users who may log in, in its section `Server`; usually in SERVER_JVMFLAGS, as `-Djava.security.auth.login.config=FILE`',
  ),
  'sasl.serverconfig': text('Server', 'name of that section'),
  'superUser': text('', 'user of that section who has all permissions. `superUser.1` and so on name further ones'),
  'SASLAuthenticationProvider.superPassword': text('', 'password of the user `super`, who matches every id of the scheme `sasl`'),
  'secureClientPort': int(-1, port, 'port for clients with TLS; 0: none. With it, clientPort may be left out'),
  'secureClientPortAddress': text('', 'address to listen on with TLS; empty: all'),
  'client.portUnification': bool(false, 'clientPort takes clients with and without TLS, for a change from one to the other'),
  'client.certReload': bool(false, 'certificates for clients whose files are replaced are used without a restart'),
  ...prefixed('ssl.', tls),
  'X509AuthenticationProvider.superUser': text('', 'name in a certificate, such as `CN=admin,O=Example`, whose client has all permissions'),
  'letAnySaslUserDoX': text('', 'id that stands for all users in ACLs of the scheme `sasl`'),
  'reconfigEnabled': bool(false, 'allow adding, removing and changing members of a running ensemble; no effect on a standalone server'),
  '4lw.commands.whitelist': text('srvr', 'four-letter words that are answered, separated by commas; * for all'),
  'standaloneEnabled': bool(true, 'a single server line means a standalone server; false: an ensemble of one'),
  'initLimit': int(
    0,
    [1, intMax],
    'longest time for a member to connect to its leader and copy its state; required in an ensemble',
    'ticks',
  ),
  'syncLimit': int(0, [1, intMax], 'longest silence between a member and its leader; required in an ensemble', 'ticks'),
  'electionAlg': int(3, [3, 3], 'election algorithm; 3, fast leader election, is the only one'),
  'peerType': text('participant', 'participant or observer; the server line of this server overrides it'),
  'dynamicConfigFile': text(
    '',
    'file with the server, group and weight lines; with reconfigEnabled, each change writes a new file and updates this key',
  ),
  'quorumListenOnAllIPs': bool(false, 'quorum and election ports listen on all addresses'),
  'cnxTimeout': int(5000, anyInt, 'longest time to connect to an election port; 0 or less: the default', 'ms'),
  'quorumCnxnTimeoutMs': int(
    -1,
    anyInt,
    'longest time for the handshake of a connection at the election port; 0 or less: syncLimit ticks',
    'ms',
  ),
  'electionPortBindRetry': int(3, anyInt, 'attempts to listen at the election port, a second apart; 0: no limit; below 0: the default'),
  'fastleader.minNotificationInterval': int(
    200,
    anyInt,
    'first pause before a vote is sent again; it doubles. 0 or less: the default',
    'ms',
  ),
  'fastleader.maxNotificationInterval': int(60_000, anyInt, 'longest such pause; 0 or less: the default', 'ms'),
  'commitLogCount': int(500, anyInt, 'transactions kept in memory for members that reconnect; 0 or less: the default'),
  'snapshotSizeFactor': text(
    '0.33',
    'most bytes of logs that a leader reads for a member that was away, as a fraction of its newest snapshot; 0: no limit; below 0: none',
  ),
  'readonlymode.enabled': bool(false, 'a member without a quorum serves reads to clients that accept a read-only server'),
  'localSessionsEnabled': bool(false, 'only the server of a new session knows it'),
  'localSessionsUpgradingEnabled': bool(
    false,
    'a local session becomes global when it creates an ephemeral znode; false: the server refuses the znode',
  ),
  'multiAddress.enabled': bool(
    false,
    'server lines may contain several addresses of a server, separated by |; must be the same on all members',
  ),
  'sslQuorum': bool(false, 'TLS among the members of an ensemble'),
  'portUnification': bool(false, 'members may also connect without TLS, for a change from one to the other'),
  'sslQuorumReloadCertFiles': bool(false, 'certificates of members whose files are replaced are used without a restart'),
  ...prefixed('ssl.quorum.', tls),
  'ssl.quorum.hostnameVerification': text('true', 'whether the certificate of a member has to be for its host'),
  'quorum.auth.enableSasl': bool(false, 'logins among the members of an ensemble, with the JAAS file of java.security.auth.login.config'),
  'quorum.auth.learnerRequireSasl': bool(false, 'this member logs in at others'),
  'quorum.auth.serverRequireSasl': bool(false, 'others have to log in here'),
  'quorum.auth.learner.saslLoginContext': text('QuorumLearner', "section of the JAAS file with this member's own login"),
  'quorum.auth.server.saslLoginContext': text('QuorumServer', 'section of the JAAS file with the users of the members'),
  'leaderServes': text('yes', 'yes or no: whether the leader serves clients'),
  'forceSnapshotSync': bool(false, 'the leader sends whole snapshots, never differences'),
  'admin.enableServer': bool(true, 'commands over HTTP; if the port is taken, the server logs a warning and starts without them'),
  'admin.serverAddress': text('0.0.0.0', 'address of the HTTP server'),
  'admin.serverPort': int(8080, [-1, 65535], 'port of the HTTP server; 0 takes any free one, −1 turns it off'),
  'admin.forceHttps': bool(false, 'commands over HTTPS only, with the keys in `ssl.quorum.keyStore.location`'),
  'admin.portUnification': bool(false, 'commands over HTTPS and HTTP on the same port'),
  'admin.needClientAuth': bool(false, 'over HTTPS, clients have to show a certificate, signed by one in `ssl.quorum.trustStore.location`'),
  'metricsProvider.className': text(
    '',
    '`' +
      prometheusProvider +
      "` serves `mntr`'s metrics to Prometheus, at /metrics, under the names of Apache's server; those of request queues, caches and " +
      'namespaces are missing',
  ),
  'metricsProvider.httpPort': int(
    7000,
    port,
    'port for Prometheus; 0 takes any free one. If the port is taken, the server logs a warning and starts without it',
  ),
  'metricsProvider.httpHost': text('0.0.0.0', 'address for Prometheus'),
  'metricsProvider.exportJvmInfo': bool(true, 'include CPU, memory and open files of the process in the metrics'),
  'admin.commandURL': text('/commands', 'path of the commands'),
} as const satisfies Readonly<Record<string, ConfigKey>>
export type ConfigName = keyof typeof configKeys
/** Keys that are read although the table does not have each of them: some have numbers, and TLS refuses those that it cannot follow. */
export const isFurtherKey = (key: string): boolean => /^(authProvider|superUser|ssl)\./.test(key)
/** The keys that only affect members of an ensemble. */
export const ensembleKeys: ReadonlySet<string> = new Set([
  'initLimit',
  'syncLimit',
  'electionAlg',
  'peerType',
  'quorumListenOnAllIPs',
  'cnxTimeout',
  'quorumCnxnTimeoutMs',
  'electionPortBindRetry',
  'fastleader.minNotificationInterval',
  'fastleader.maxNotificationInterval',
  'commitLogCount',
  'forceSnapshotSync',
  'snapshotSizeFactor',
  'readonlymode.enabled',
  'localSessionsEnabled',
  'localSessionsUpgradingEnabled',
  'leaderServes',
  'multiAddress.enabled',
  'sslQuorum',
  'portUnification',
  'quorum.auth.enableSasl',
  'quorum.auth.learnerRequireSasl',
  'quorum.auth.serverRequireSasl',
] satisfies ConfigName[])

/** Numbers that Apache's server reads from zoo.cfg itself. The others are JVM properties there, where an empty value means the default. */
export const numbersOfTheFile: ReadonlySet<string> = new Set([
  'clientPort',
  'clientPortListenBacklog',
  'tickTime',
  'maxClientCnxns',
  'minSessionTimeout',
  'maxSessionTimeout',
  'initLimit',
  'syncLimit',
  'electionAlg',
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
  'metricsProvider.httpPort',
] satisfies ConfigName[])

/** Keys without a meaning for Ottla. They are accepted, with a log line. */
const quietKeys: readonly RegExp[] = [
  /^(connectToLearnerMasterLimit|syncEnabled|observerMasterPort|snapshot\.compression\.method)$/,
  /^(quorum\.cnxn\.threads\.size|multiAddress\..*|learner\..*|follower\..*|leader\..*|observer\..*|leaderConnectDelayDuringRetryMs)$/,
  /^(flushDelay|maxWriteQueuePollTime|maxBatchSize|serializeLastProcessedZxid\.enabled|commitProcessor\..*)$/,
  /^(maxResponseCacheSize|maxGetChildrenResponseCacheSize|watchManagerName|serverCnxnFactory|jute\.maxbuffer\.extrasize)$/,
  /^(nio\..*|netty\..*|tcpKeepAlive|clientTcpKeepAlive)$/,
  /^(metricsProvider\.(numWorkerThreads|maxQueueSize|workerShutdownTimeoutMs)|jvm\..*|jmx\..*|log4j\..*)$/,
  /^admin\.(idleTimeout|rateLimiterIntervalInMS|snapshot\.enabled|restore\.enabled)$/,
  /^(request_throttle_.*|throttled_op_wait_time|connection_throttle_.*|connection_.*)$/,
  /^(largeRequestThreshold|enableEagerACLCheck|allowSaslFailedClients|fips-mode)$/,
]
/**
 * Keys that only describe how TLS, SASL or Kerberos work. They protect nothing by themselves: the keys that turn these on are refused
 * below.
 */
const idleSecurityKeys: readonly RegExp[] = [/^(quorum\.auth\.kerberos\..*|kerberos\..*)$/]

/** Values that turn a refused key off, and are accepted therefore. */
const off = /^(|false|no|-1|none|off)$/i

/** Keys that turn a protection on. */
const protectionSwitches: ReadonlySet<string> = new Set([
  'sslQuorum',
  'portUnification',
  'client.portUnification',
  'admin.portUnification',
  'admin.forceHttps',
  'quorum.auth.enableSasl',
  'quorum.auth.learnerRequireSasl',
  'quorum.auth.serverRequireSasl',
  'sessionRequireClientSASLAuth',
  'requireClientAuthScheme',
  'java.security.auth.login.config',
] satisfies ConfigName[])
/** The value of a setting. Words such as `no` and `none`, which many files have, leave a protection off. */
export function valueOf(name: string, text: string): string {
  if (!protectionSwitches.has(name) || !off.test(text)) return text
  return configKeys[name as ConfigName].type === 'boolean' ? 'false' : ''
}

/** Keys for protections and limits that Ottla does not have. Ignoring them would be unsafe, so they are refused. */
const refusals: readonly { readonly key: RegExp; readonly why: string; readonly harmless?: RegExp }[] = [
  {
    key: /^authProvider(\.|$)/,
    why: 'classes of Java cannot be loaded, and the schemes digest, ip, sasl and x509 are built in',
    harmless: /^(|org\.apache\.zookeeper\.server\.auth\.(Digest|IP|SASL|X509)AuthenticationProvider)$/,
  },
  { key: /^java\.security\.(?!auth\.login\.config$)/, why: 'settings of Java protect nothing here', harmless: off },
  { key: /^audit\.enable$/, why: 'audit logs are not available yet', harmless: off },
  { key: /^oraclePath$/, why: 'an oracle for two servers is not available yet' },
]
/** Keys without effect on a standalone server that are refused in an ensemble, which would need them. */
const ensembleRefusals: typeof refusals = [
  {
    key: /^observerMasterPort$/,
    why: 'observers connect to the leader; observer masters are not available yet',
    harmless: /^(|false|no|-1|none|off|0)$/i,
  },
]
/** Returns why this key is refused with this value, or undefined if it is accepted. */
export function refusalOf(key: string, value: string): string | undefined {
  const found = refusals.find((refusal) => refusal.key.test(key))
  return found && !found.harmless?.test(value) ? found.why : undefined
}
/** The same for a member of an ensemble. */
export function ensembleRefusalOf(key: string, value: string): string | undefined {
  const found = ensembleRefusals.find((refusal) => refusal.key.test(key))
  return found && !found.harmless?.test(value) ? found.why : undefined
}
/** Whether a key that is not in the table is known all the same. */
export function isQuietKey(key: string): boolean {
  return [...quietKeys, ...idleSecurityKeys, ...refusals.map((refusal) => refusal.key)].some((pattern) => pattern.test(key))
}
