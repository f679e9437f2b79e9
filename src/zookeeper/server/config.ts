/** Reads zoo.cfg according to the table of keys. The error for a wrong value names the key, the value, the range, the file and the line. */
import type { StoreConfig } from '../storage/store.ts'
import { isQuorumKey, type QuorumConfig, type QuorumLine } from '../zab/quorum-config.ts'
import { ConfigError } from './config-error.ts'
import { clientPlace, readMembership, type EnsembleConfig } from './config-ensemble.ts'
import {
  adminTlsOf,
  clientTlsOf,
  isIdle,
  loginsOf,
  memberProtectionOf,
  type AdminTlsConfig,
  type ClientTlsConfig,
  type LoginsConfig,
} from './config-protection.ts'
import {
  configKeys,
  ensembleKeys,
  ensembleRefusalOf,
  isFurtherKey,
  isQuietKey,
  numbersOfTheFile,
  prometheusProvider,
  refusalOf,
  valueOf,
  type ConfigKey,
  type ConfigName,
} from './config-table.ts'
import { isWeakened, nearMissOf, settingOf } from './weakenings.ts'
import { parseProperties, type PropertyEntry } from '../../text/properties.ts'

export { ConfigError, type EnsembleConfig }

/** The configuration of a server. Times are in ms, sizes in bytes. */
export interface ZooKeeperConfig {
  readonly store: Partial<StoreConfig> & { readonly dataDir: string }
  /** The ensemble in the server lines, or undefined for a standalone server. */
  readonly ensemble: EnsembleConfig | undefined
  /** 0 means any free port. In an ensemble, the port in this server's own server line replaces it. */
  readonly clientPort: number
  /** Whether clients can connect without TLS. If not, there is no client port but the one for TLS. */
  readonly hasClientPort: boolean
  /** Undefined means all addresses. */
  readonly clientPortAddress: string | undefined
  readonly clientPortListenBacklog: number
  readonly tickTime: number
  readonly minSessionTimeout: number
  readonly maxSessionTimeout: number
  readonly maxClientCnxns: number
  readonly maxCnxns: number
  readonly globalOutstandingLimit: number
  readonly requestSizeMax: number
  readonly requestBytesMax: number
  /** Requests that take longer are named in the log. */
  readonly requestWarningMs: number
  readonly sessionlessTimeout: number
  readonly digestEnabled: boolean
  readonly closeSessionPaths: boolean
  readonly extendedTypes: boolean
  readonly emulate353: boolean
  readonly containers: { readonly checkIntervalMs: number; readonly maxPerMinute: number; readonly neverUsedMs: number }
  readonly skipACL: boolean
  readonly enforceQuota: boolean
  readonly superDigest: string
  readonly logins: LoginsConfig
  /** Undefined if clients cannot use TLS. */
  readonly clientTls: ClientTlsConfig | undefined
  /** The settings of TLS, which begin with `ssl.`, as they are written. */
  readonly tlsSettings: ReadonlyMap<string, string>
  readonly reconfigEnabled: boolean
  /** The four-letter words that are allowed; '*' allows all. */
  readonly fourLetterWords: ReadonlySet<string>
  /** The address that serves metrics to Prometheus. Undefined means none. */
  readonly prometheus: { readonly address: string; readonly port: number; readonly exportProcess: boolean } | undefined
  readonly admin: {
    readonly enabled: boolean
    readonly address: string
    readonly port: number
    readonly commandUrl: string
    /** Undefined for HTTP without TLS. */
    readonly tls: AdminTlsConfig | undefined
  }
}

/** Makes a configuration in code, for embedding and tests. `values` has the keys that differ from the defaults. */
export function zooKeeperConfig(
  values: { readonly [K in ConfigName]?: string | number | boolean } & { readonly dataDir: string },
): ZooKeeperConfig {
  return build(new Map(Object.entries(values).map(([key, value]) => [key, { text: String(value), where: key }])))
}

export interface ParsedConfig {
  readonly config: ZooKeeperConfig
  /** A log line for each key without effect. */
  readonly notices: readonly string[]
  /** Log lines for settings that are probably mistakes, such as a misspelled one that would weaken protection or durability. */
  readonly warnings: readonly string[]
}
/**
 * Throws ConfigError. `read` returns the text of the file that dynamicConfigFile names. With `read`, `file` must be the path of zoo.cfg;
 * without, only messages use it.
 */
export function parseZooCfg(text: string, file: string, read?: (path: string) => string): ParsedConfig {
  const values = new Map<string, Value>()
  const notices: string[] = []
  const warnings: string[] = []
  const lines: QuorumLine[] = []
  const misfits: string[] = []
  const idle: string[] = []
  /** For the error about a missing key: where it stands in another case. */
  const misspelled = new Map<string, string>()
  for (const { key, value: written, line } of entriesOf(text, file)) {
    // Apache's server trims the values of zoo.cfg.
    const where = `${file} line ${line}`
    const name = settingOf(key)
    const value = valueOf(name, written.trim())
    const nearMiss = nearMissOf(key, value)
    if (nearMiss !== undefined) {
      warnings.push(`${where}: ${nearMiss}`)
      values.delete(name) // The last line of a key applies, and this one means the default.
      continue
    }
    const refusal = refusalOf(name, value)
    if (refusal !== undefined)
      throw new ConfigError(`${where}: ${key}=${value} is refused: ${refusal}. Remove the line to start without it`)
    const misfit = ensembleRefusalOf(name, value)
    if (misfit !== undefined)
      misfits.push(`${where}: ${key}=${value} is refused in an ensemble: ${misfit}. Remove the line to start without it`)
    // Do not ignore a misspelled server line: the ensemble would have another majority.
    if (/^(server|group|weight)\./.test(name) && !isQuorumKey(name))
      throw new ConfigError(
        `${where}: ${key}=${value} does not say which ${name.replace(/\..*/, '')} it is. Write a number, as in ` +
          `${name.replace(/\..*/, '.1')}`,
      )
    if (isQuorumKey(name)) lines.push({ key: name, value, where })
    else if (name in configKeys || isFurtherKey(name)) {
      values.set(name, { text: value, where })
      if (ensembleKeys.has(name) && name !== 'initLimit' && name !== 'syncLimit') idle.push(`${where}: ${key} has no effect here`)
    } else if (isQuietKey(name)) notices.push(`${where}: ${key} has no effect here`)
    else {
      const meant = Object.keys(configKeys).find((known) => known.toLowerCase() === name.toLowerCase())
      if (meant === undefined) notices.push(`${where}: ${key} is unknown and has no effect`)
      else {
        misspelled.set(meant, `. ${where} has ${key}, but upper and lower case count`)
        warnings.push(`${where}: ${key} has no effect: upper and lower case count, and the key is ${meant}`)
      }
    }
  }
  const textIn = (name: string): string => values.get(name)?.text ?? ''
  for (const [name, { where }] of values) if (isIdle(name, textIn)) notices.push(`${where}: ${name} has no effect here`)
  const provider = values.get('metricsProvider.className')
  if (
    provider &&
    !/^(org\.apache\.zookeeper\.metrics\.impl\.(Default|Null)MetricsProvider|)$/.test(provider.text) &&
    provider.text !== prometheusProvider
  )
    warnings.push(
      `${provider.where}: metricsProvider.className=${provider.text} is not available, and its metrics are served nowhere. ` +
        `${prometheusProvider} is`,
    )
  if (!values.get('dataDir')?.text)
    throw new ConfigError(
      `${file}: dataDir is missing. Add a line dataDir=FOLDER: snapshots and logs are kept there${misspelled.get('dataDir') ?? ''}`,
    )
  const { bool, text: textOf } = settingsOf(values)
  const membership = readMembership({
    lines,
    file,
    dynamicFile: textOf('dynamicConfigFile'),
    standaloneEnabled: bool('standaloneEnabled'),
    peerType: textOf('peerType'),
    multiAddress: bool('multiAddress.enabled'),
    ...(read && { read }),
  })
  warnings.push(...membership.warnings)
  if (!membership.isEnsemble) {
    warnings.push(...checkForEnsemble(values))
    const { client } = membership
    const config = build(values)
    if (!values.has('clientPort')) {
      if (!client && !config.hasClientPort) return { config, notices: [...notices, ...idle], warnings }
      if (!client) throw new ConfigError(`${file}: clientPort is missing. Add a line clientPort=2181${misspelled.get('clientPort') ?? ''}`)
      return { config: { ...config, ...clientPlace(config, client) }, notices: [...notices, ...idle], warnings }
    }
    if (client && client.port !== config.clientPort)
      warnings.push(
        `${file}: clientPort=${config.clientPort} is used, but the server line has the client port ${client.port}. Remove one or ` +
          'make them equal',
      )
    return { config, notices: [...notices, ...idle], warnings }
  }
  if (misfits.length > 0) throw new ConfigError(misfits[0])
  for (const name of ['initLimit', 'syncLimit'] as const)
    if (settingsOf(values).int(name) === 0)
      throw new ConfigError(
        `${file}: ${name} is missing, and the server lines make this an ensemble. Add a line ` +
          `${name}=${name === 'initLimit' ? 10 : 5} (in ticks: ${configKeys[name].about})`,
      )
  const built = build(values)
  if (!values.has('clientPort') && built.hasClientPort && ![...membership.quorum.servers.values()].some(({ client }) => client))
    throw new ConfigError(
      `${file}: clientPort is missing. Add a line clientPort=2181, or a client port to the server lines (server.1=HOST:2888:3888;2181)`,
    )
  return {
    config: { ...built, ensemble: ensembleOf(values, membership.quorum, read && file) },
    notices: [...notices, ...membership.notices],
    warnings,
  }
}
/**
 * Checks the settings that only an ensemble uses, for a standalone server. Like Apache's server, it refuses a value that is not a number
 * where one is needed. Any other wrong value has no effect yet and is a warning.
 */
function checkForEnsemble(values: ReadonlyMap<string, Value>): string[] {
  const { int, bool, yes } = settingsOf(values)
  const warnings: string[] = []
  for (const name of ensembleKeys as ReadonlySet<ConfigName>) {
    const { type } = configKeys[name]
    try {
      if (type === 'int') int(name)
      else if (type === 'boolean') bool(name)
      else if (name === 'leaderServes') yes(name)
    } catch (error) {
      if (!(error instanceof ConfigError) || (type === 'int' && integerOf(values.get(name)?.text ?? '') === undefined)) throw error
      warnings.push(`${error.message}. It will be refused once server lines make this an ensemble`)
    }
  }
  return warnings
}
function ensembleOf(values: ReadonlyMap<string, Value>, quorum: QuorumConfig, file: string | undefined): EnsembleConfig {
  const settings = settingsOf(values)
  const { int, positive, bool, text, yes } = settings
  int('electionAlg')
  const handshake = int('quorumCnxnTimeoutMs')
  const retries = int('electionPortBindRetry')
  return {
    quorum,
    initLimit: int('initLimit'),
    syncLimit: int('syncLimit'),
    listenOnAll: bool('quorumListenOnAllIPs'),
    connectTimeoutMs: positive('cnxTimeout'),
    handshakeTimeoutMs: handshake > 0 ? handshake : int('tickTime') * int('syncLimit'),
    bindRetries: retries < 0 ? configKeys.electionPortBindRetry.default : retries,
    minNotificationMs: positive('fastleader.minNotificationInterval'),
    maxNotificationMs: positive('fastleader.maxNotificationInterval'),
    commitLogCount: positive('commitLogCount'),
    forceSnapshot: bool('forceSnapshotSync'),
    readOnly: bool('readonlymode.enabled'),
    localSessions: { enabled: bool('localSessionsEnabled'), upgrading: bool('localSessionsUpgradingEnabled') },
    leaderServes: yes('leaderServes'),
    multiAddress: bool('multiAddress.enabled'),
    isClientPortSaid: values.has('clientPort'),
    standaloneEnabled: bool('standaloneEnabled'),
    protection: memberProtectionOf(settings),
    file,
    isDynamic: text('dynamicConfigFile') !== '',
  }
}

interface Value {
  readonly text: string
  readonly where: string
}
function settingsOf(values: ReadonlyMap<string, Value>) {
  const int = (name: ConfigName): number =>
    values.has(name) ? parseInteger(name, values.get(name) as Value) : (configKeys[name].default as number)
  const bool = (name: ConfigName): boolean =>
    values.has(name) ? parseBoolean(name, values.get(name) as Value) : (configKeys[name].default as boolean)
  const text = (name: ConfigName): string => values.get(name)?.text ?? (configKeys[name].default as string)
  const positive = (name: ConfigName): number => (int(name) > 0 ? int(name) : (configKeys[name].default as number))
  const yes = (name: ConfigName): boolean => parseYes(name, values.get(name) ?? { text: text(name), where: '' })
  const weakened = (name: 'skipACL' | 'forceSync'): boolean => {
    yes(name) // Throws if the value is neither yes nor no.
    return isWeakened(name, text(name))
  }
  return { int, positive, bool, text, yes, weakened }
}
function build(values: ReadonlyMap<string, Value>): ZooKeeperConfig {
  const settings = settingsOf(values)
  const { int, positive, bool, text, weakened } = settings
  const tickTime = int('tickTime')
  const minSessionTimeout = int('minSessionTimeout') === -1 ? tickTime * 2 : Math.max(0, int('minSessionTimeout'))
  const maxSessionTimeout = int('maxSessionTimeout') === -1 ? tickTime * 20 : int('maxSessionTimeout')
  if (minSessionTimeout > maxSessionTimeout) {
    const where = values.get('minSessionTimeout')?.where ?? values.get('maxSessionTimeout')?.where ?? ''
    throw new ConfigError(
      `${where}: minSessionTimeout (${minSessionTimeout}) is above maxSessionTimeout (${maxSessionTimeout}). Raise one or lower the other`,
    )
  }
  const superDigest = text('DigestAuthenticationProvider.superDigest')
  if (superDigest !== '' && !/^[^:]+:[A-Za-z0-9+/=]+$/.test(superDigest))
    throw new ConfigError(
      `${values.get('DigestAuthenticationProvider.superDigest')?.where}: DigestAuthenticationProvider.superDigest is not ` +
        'user:base64(sha1(user:password))',
    )
  return {
    store: {
      dataDir: text('dataDir'),
      dataLogDir: text('dataLogDir') || undefined,
      snapCount: Math.max(2, int('snapCount')),
      snapSizeLimit: int('snapSizeLimitInKb') * 1024,
      logSizeLimit: int('txnLogSizeLimitInKb') * 1024,
      preallocSize: Math.max(0, int('preAllocSize')) * 1024,
      forceSync: !weakened('forceSync'),
      fsyncWarningMs: int('fsync.warningthresholdms'),
      autopurge: { retainCount: Math.max(3, int('autopurge.snapRetainCount')), intervalHours: int('autopurge.purgeInterval') },
      trustEmptySnapshot: bool('snapshot.trust.empty'),
      datadirAutocreate: bool('datadir.autocreate'),
      dbAutocreate: bool('db.autocreate'),
      digestEnabled: bool('digest.enabled'),
      snapshotSizeFactor: parseDecimal(
        'snapshotSizeFactor',
        values.get('snapshotSizeFactor') ?? { text: text('snapshotSizeFactor'), where: '' },
      ),
    },
    ensemble: undefined,
    clientPort: Math.max(0, int('clientPort')),
    hasClientPort: values.has('clientPort') || clientTlsOf(settings)?.listen === undefined,
    clientPortAddress: text('clientPortAddress') || undefined,
    clientPortListenBacklog: int('clientPortListenBacklog'),
    tickTime,
    minSessionTimeout,
    maxSessionTimeout,
    maxClientCnxns: int('maxClientCnxns'),
    maxCnxns: int('maxCnxns'),
    globalOutstandingLimit: Math.max(0, int('globalOutstandingLimit')),
    requestSizeMax: int('jute.maxbuffer'),
    requestBytesMax: positive('largeRequestMaxBytes'),
    requestWarningMs: int('request.warningthresholdms') < 0 ? Infinity : int('request.warningthresholdms'),
    sessionlessTimeout: int('nio.sessionlessCnxnTimeout'),
    digestEnabled: bool('digest.enabled'),
    closeSessionPaths: bool('closeSessionTxn.enabled'),
    extendedTypes: bool('extendedTypesEnabled'),
    emulate353: bool('emulate353TTLNodes'),
    containers: {
      checkIntervalMs: int('znode.container.checkIntervalMs'),
      maxPerMinute: int('znode.container.maxPerMinute'),
      neverUsedMs: int('znode.container.maxNeverUsedIntervalMs'),
    },
    skipACL: weakened('skipACL'),
    enforceQuota: bool('enforceQuota'),
    superDigest,
    clientTls: clientTlsOf(settings),
    tlsSettings: new Map([...values].flatMap(([name, value]) => (name.startsWith('ssl.') ? [[name, value.text]] : []))),
    logins: loginsOf(values, settings),
    reconfigEnabled: bool('reconfigEnabled'),
    fourLetterWords: new Set(
      text('4lw.commands.whitelist')
        .split(',')
        .map((word) => word.trim())
        .filter(Boolean),
    ),
    prometheus:
      text('metricsProvider.className') === prometheusProvider
        ? {
            address: text('metricsProvider.httpHost'),
            port: int('metricsProvider.httpPort'),
            exportProcess: bool('metricsProvider.exportJvmInfo'),
          }
        : undefined,
    admin: {
      enabled: bool('admin.enableServer') && int('admin.serverPort') >= 0,
      address: text('admin.serverAddress'),
      port: int('admin.serverPort'),
      commandUrl: text('admin.commandURL'),
      tls: adminTlsOf(settings),
    },
  }
}

function parseInteger(name: ConfigName, { text, where }: Value): number {
  const key: ConfigKey = configKeys[name]
  if (key.type !== 'int') throw new TypeError(`${name} is no number`)
  if (text === '' && !numbersOfTheFile.has(name)) return key.default
  const [low, high] = key.range
  const value = integerOf(text) ?? Number.NaN
  // The default may be outside the range, as −1 for "not set".
  if ((value >= low && value <= high) || value === key.default) return value
  const range = `${low} to ${high}${key.unit ? ` (${key.unit})` : ''}`
  const about = `the default is ${key.default}. About this key: ${key.about}`
  throw new ConfigError(`${where}: ${name}=${text} is not a whole number from ${range}; ${about}`)
}
/** Reads a decimal number, or a hexadecimal one like Java's Integer.getInteger: `0x1fffff`, `#1fffff`. */
function integerOf(text: string): number | undefined {
  const hexadecimal = /^([+-]?)(?:0x|#)([\da-f]+)$/i.exec(text)
  if (hexadecimal) return Number(`0x${hexadecimal[2]}`) * (hexadecimal[1] === '-' ? -1 : 1)
  return /^[+-]?\d+$/.test(text) ? Number(text) : undefined
}
function parseDecimal(name: ConfigName, { text, where }: Value): number {
  if (!/^-?\d{1,6}(\.\d{1,6})?$/.test(text))
    throw new ConfigError(
      `${where}: ${name}=${text} is not a decimal number; the default is ${configKeys[name].default}. About this key: ` +
        `${configKeys[name].about}`,
    )
  return Number(text)
}
function parseBoolean(name: ConfigName, { text, where }: Value): boolean {
  const value = text.toLowerCase()
  if (value !== 'true' && value !== 'false')
    throw new ConfigError(`${where}: ${name}=${text} is neither true nor false; the default is ${configKeys[name].default}`)
  return value === 'true'
}
function parseYes(name: ConfigName, { text, where }: Value): boolean {
  const value = text.toLowerCase()
  if (value !== 'yes' && value !== 'no' && value !== 'true' && value !== 'false')
    throw new ConfigError(`${where}: ${name}=${text} is neither yes nor no; the default is ${configKeys[name].default}`)
  return value === 'yes' || value === 'true'
}

function entriesOf(text: string, file: string): PropertyEntry[] {
  try {
    return parseProperties(text, file)
  } catch (error) {
    if (error instanceof SyntaxError) throw new ConfigError(error.message, { cause: error })
    throw error
  }
}
