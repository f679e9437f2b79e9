/**
 * The configuration of one broker in layers: the dynamic entries of this broker, then the dynamic defaults of the cluster, then
 * server.properties, then the defaults.
 */
import { baseDefinition, brokerConfigs, brokerDefinition, brokerSynonyms, type BrokerConfig, type BrokerKey } from './broker-configs.ts'
import { checkBroker, checkLogins, checkProtocols } from './check.ts'
import { normalText, readValue, type ConfigType, type Definition } from './definition.ts'
import { resolveDynamic, type StaticProviders } from './dynamic-placeholders.ts'
import type { ConfigNotice } from './notices.ts'
import { placeholdersIn } from './placeholders.ts'
import { refuseProtective } from './protection.ts'
import type { PropertyEntry } from '../../text/properties.ts'
import type { ProviderSources } from './providers.ts'
import { ConfigError, invalid, readEntry, where, type ConfigRefusal } from './refusal.ts'
import { readStaticEntries } from './static-entries.ts'
import { readTopicConfig, topicDefaults } from './topic-settings.ts'
import { zooKeeperPropertiesFrom } from './zookeeper-properties.ts'
import { topicConfigs, topicDefinition, topicSynonyms, type TopicConfig, type TopicKey } from './topic-configs.ts'

/** The numbers of the sources in DescribeConfigs. */
export const configSources = { topic: 1, dynamicBroker: 2, dynamicDefaultBroker: 3, staticBroker: 4, default: 5 } as const
const configTypeCodes: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

interface ConfigSynonym {
  name: string
  /** Null for a secret, or for a key without a default. */
  value: string | null
  source: number
}
/** One key in a DescribeConfigs response. */
export interface DescribedConfig extends ConfigSynonym {
  readOnly: boolean
  sensitive: boolean
  synonyms: readonly ConfigSynonym[]
  /** The code of the type; 0 for an unknown key. */
  type: number
  documentation: string | null
}

type DynamicLevel = 'broker' | 'clusterDefault'
type Texts = ReadonlyMap<string, string>

const threadKeys: readonly string[] = [
  'num.io.threads',
  'num.network.threads',
  'num.replica.fetchers',
  'num.recovery.threads.per.data.dir',
  'background.threads',
  'log.cleaner.threads',
]

/** The general setting counts for every listener that has none of its own, so Apache's broker lets it change at a restart only. */
const storeKeys = /^ssl\.((key|trust)store\.|key\.password$)/

export class BrokerSettings {
  readonly #static: Texts
  #dynamic: Readonly<Record<DynamicLevel, Texts>> = { broker: new Map(), clusterDefault: new Map() }
  /** The dynamic entries with their placeholders. */
  #written: Readonly<Record<DynamicLevel, Texts>> = this.#dynamic
  readonly #providers: StaticProviders
  #values: BrokerConfig
  #topicDefaults: ReadonlyMap<TopicKey, string | null>
  /** Each new connection asks for them, and a copy of all values costs more than accepting it. */
  readonly #ofListeners = new Map<string, BrokerConfig>()
  readonly #watchers = new Set<(values: BrokerConfig) => void>()

  constructor(texts: Texts, providers: StaticProviders = { providers: new Map(), sources: undefined }) {
    this.#providers = providers
    // Both names stand for the same number.
    const brokerId = texts.get('broker.id') ?? texts.get('node.id')
    this.#static = brokerId === undefined ? texts : new Map([['broker.id', brokerId], ['node.id', brokerId], ...texts])
    this.#values = this.#effective(this.#dynamic)
    this.#topicDefaults = topicDefaults(this.#values, (key) => this.#textOf(key))
  }

  /** The typed values in force. Each change creates a new object, so do not keep this one. */
  get values(): BrokerConfig {
    return this.#values
  }

  /**
   * The values of a listener: its own entries (`listener.name.<listener>.<key>`) before the general ones. For one of its mechanisms, those
   * with the mechanism's name in front of the key come first.
   */
  ofListener(listener: string, mechanism?: string): BrokerConfig {
    const name = `${listener} ${mechanism ?? ''}`
    let values = this.#ofListeners.get(name)
    if (!values) {
      values = { ...this.#values }
      for (const prefix of prefixesOf(listener, mechanism)) Object.assign(values, this.#entriesWith(prefix))
      this.#ofListeners.set(name, values)
    }
    return values
  }
  #entriesWith(prefix: string): Record<string, unknown> {
    const own: Record<string, unknown> = {}
    for (const { texts } of this.#layers().toReversed()) {
      for (const [name, text] of texts) {
        const definition = name.startsWith(prefix) ? brokerDefinition(name.slice(prefix.length)) : undefined
        const read = definition && readValue(definition, text)
        if (read?.ok) own[name.slice(prefix.length)] = read.value
      }
    }
    return own
  }
  /** The text of a setting for a listener. `onlyOwn`: the general one does not count. */
  listenerText(listener: string, key: string, { onlyOwn = false } = {}): string | null {
    return this.#textOf(listenerPrefix(listener) + key) ?? (onlyOwn ? null : this.#textOf(key))
  }
  /** The text of a setting for a mechanism of a listener. */
  mechanismText(listener: string, mechanism: string, key: string): string | null {
    for (const prefix of prefixesOf(listener, mechanism).toReversed()) {
      const text = this.#textOf(prefix + key)
      if (text !== null) return text
    }
    return this.#textOf(key)
  }
  /** The login modules of a listener's mechanism, and the key for them. */
  loginOf(listener: string, mechanism: string): { key: string; text: string | null } {
    const key = `${listenerPrefix(listener)}${mechanism.toLowerCase()}.sasl.jaas.config`
    return { key, text: this.#textOf(key) }
  }

  /** The entries of server.properties, with their placeholders resolved. */
  get staticTexts(): Texts {
    return this.#static
  }

  /** The connection to ZooKeeper: properties with the names that ZooKeeper's client has for them. */
  get zooKeeperProperties(): ReadonlyMap<string, string> {
    return zooKeeperPropertiesFrom((key) => this.#static.get(key))
  }

  /** Undefined without an authorizer: every client may do everything. */
  get authorizer(): { readonly superUsers: ReadonlySet<string>; readonly allowedWithoutAcl: boolean } | undefined {
    if (this.#values['authorizer.class.name'] === '') return undefined
    const users = this.#static.get('super.users') ?? ''
    return {
      superUsers: new Set(users.split(';').flatMap((user) => user.trim() || [])),
      allowedWithoutAcl: this.#static.get('allow.everyone.if.no.acl.found')?.trim().toLowerCase() === 'true',
    }
  }

  /** Calls `then` after each change of the dynamic entries. The returned function removes it. */
  watch(then: (values: BrokerConfig) => void): () => void {
    this.#watchers.add(then)
    return () => void this.#watchers.delete(then)
  }

  /** The settings as they would be with these dynamic entries of a level. */
  changedBy(level: DynamicLevel, entries: Iterable<readonly [string, string]>): BrokerSettings {
    const next = new BrokerSettings(this.#static)
    next.#dynamic = { ...this.#dynamic, [level]: this.#readDynamic(level, new Map(entries), { stored: true }).good }
    next.#values = next.#effective(next.#dynamic)
    return next
  }

  /** Checks the complete dynamic entries of a level before they are stored. */
  checkDynamic(level: DynamicLevel, entries: Iterable<readonly [string, string]>): ConfigRefusal[] {
    const { good, refusals } = this.#readDynamic(level, new Map(entries), { stored: false })
    if (refusals.length > 0) return refusals
    const next = this.#effective({ ...this.#dynamic, [level]: good })
    return [...checkBroker(next), ...checkProtocols(this.#values, next)].map(({ key, reason, unsupported }) => ({
      key,
      kind: unsupported ? 'unsupported' : 'invalid',
      reason,
      message: `${key}: ${reason}`,
    }))
  }

  /** Checks stored entries of a broker that does not run: each one alone, because the rest of its configuration is not known. */
  checkStored(level: DynamicLevel, entries: Iterable<readonly [string, string]>): ConfigRefusal[] {
    return [...entries].flatMap(([key, value]) => {
      const refusal = this.#refuseDynamic(level, { key, value }, true)
      // Only that broker can resolve a placeholder.
      return refusal === undefined || (refusal.kind !== 'notDynamic' && baseDefinition(key) && placeholdersIn(value).length > 0)
        ? []
        : refusal
    })
  }

  /**
   * Applies the stored entries of a level. Invalid ones are returned and have no effect, because a stored value must never stop a broker.
   */
  setDynamic(level: DynamicLevel, entries: Iterable<readonly [string, string]>): ConfigRefusal[] {
    const written = new Map(entries)
    const { good, refusals } = this.#readDynamic(level, written, { stored: true })
    const broken = checkBroker(this.#effective({ ...this.#dynamic, [level]: good }))
    for (const { key, reason, unsupported } of broken) {
      for (const name of brokerSynonyms(key)) good.delete(name)
      refusals.push({ key, kind: unsupported ? 'unsupported' : 'invalid', reason, message: `${key}: ${reason}` })
    }
    this.#dynamic = { ...this.#dynamic, [level]: good }
    this.#written = { ...this.#written, [level]: new Map([...written].filter(([key]) => good.has(key))) }
    this.#ofListeners.clear()
    this.#values = this.#effective(this.#dynamic)
    this.#topicDefaults = topicDefaults(this.#values, (key) => this.#textOf(key))
    for (const then of this.#watchers) then(this.#values)
    return refusals
  }

  /** The configuration of a topic: these entries, then the broker's defaults. Unreadable entries have no effect. */
  topic(overrides: Iterable<readonly [string, string]> = []): TopicConfig {
    return readTopicConfig(this.#topicDefaults, new Map(overrides))
  }

  /** All keys of a topic, or the given ones, for DescribeConfigs. */
  describeTopic(overrides: Iterable<readonly [string, string]>, keys?: readonly string[] | null): DescribedConfig[] {
    const own = new Map(overrides)
    const names = new Set<string>([...Object.keys(topicConfigs), ...own.keys()])
    return wanted(names, keys).map((name) => {
      const definition = topicDefinition(name)
      const sensitive = definition === undefined || definition.type === 'password'
      const value = own.has(name) ? shownText(definition, own.get(name) ?? null) : (this.#topicDefaults.get(name as TopicKey) ?? null)
      const broker = topicSynonyms[name as TopicKey]
      const synonyms = broker === undefined ? [] : this.#synonyms(broker, sensitive)
      if (own.has(name)) synonyms.unshift({ name, value: sensitive ? null : value, source: configSources.topic })
      return described(name, definition, sensitive ? null : value, synonyms, false)
    })
  }

  /** All keys of this broker, or the given ones, for DescribeConfigs. */
  describeBroker(keys?: readonly string[] | null): DescribedConfig[] {
    const names = new Set<string>([...this.#static.keys(), ...this.#dynamic.broker.keys(), ...this.#dynamic.clusterDefault.keys()])
    for (const [name, definition] of Object.entries(brokerConfigs)) if (!definition.internal) names.add(name)
    return wanted(names, keys).map((name) => {
      const synonyms = this.#synonyms(name, isSensitive(name))
      return described(
        name,
        baseDefinition(name),
        isSensitive(name) ? null : shownText(baseDefinition(name), this.#textOf(name)),
        synonyms,
        readOnly(name),
      )
    })
  }

  /** The dynamic defaults of the cluster, which belong to the broker resource with an empty name. */
  describeClusterDefault(keys?: readonly string[] | null): DescribedConfig[] {
    return wanted(new Set(this.#dynamic.clusterDefault.keys()), keys).map((name) => {
      const synonyms = this.#synonyms(name, isSensitive(name)).filter(({ source }) => source === configSources.dynamicDefaultBroker)
      const text = this.#written.clusterDefault.get(name) ?? null
      return described(
        name,
        baseDefinition(name),
        isSensitive(name) ? null : shownText(baseDefinition(name), text),
        synonyms,
        readOnly(name),
      )
    })
  }

  /** The entries that can be used, with their placeholders resolved. */
  #readDynamic(
    level: DynamicLevel,
    written: Texts,
    { stored }: { stored: boolean },
  ): { good: Map<string, string>; refusals: ConfigRefusal[] } {
    const { entries, refusals } = resolveDynamic(written, level === 'broker' ? this.#written.clusterDefault : new Map(), this.#providers)
    const good = new Map<string, string>()
    for (const entry of entries) {
      const refusal = this.#refuseDynamic(level, entry, stored)
      if (refusal) refusals.push(refusal)
      else good.set(entry.key, entry.value)
    }
    return { good, refusals }
  }
  #refuseDynamic(level: DynamicLevel, entry: PropertyEntry, stored: boolean): ConfigRefusal | undefined {
    const { key } = entry
    const definition = baseDefinition(key)
    if (definition === undefined) return refuseProtective(entry, (name) => this.#textOf(name) ?? undefined)?.refusal
    if (definition.update === 'read-only')
      return {
        key,
        kind: 'notDynamic',
        reason: 'it is read only when the broker starts',
        message: `${key} cannot be changed while the broker runs: set it in server.properties and restart`,
      }
    if (definition.update === 'per-broker' && level === 'clusterDefault') {
      return {
        key,
        kind: 'notDynamic',
        reason: 'it applies to a single broker',
        message: `${key} cannot be a default of the cluster: set it for a broker by its id`,
      }
    }
    if (storeKeys.test(key))
      return {
        key,
        kind: 'notDynamic',
        reason: 'it can change for one listener only',
        message: `These security configs can be dynamically updated only per-listener using the listener prefix: ${key}. Set listener.name.LISTENER.${key}`,
      }
    const read = readEntry(definition, entry)
    if ('refusal' in read) return read.refusal
    if (!stored && threadKeys.includes(key)) {
      const now = Number(this.#values[key as BrokerKey])
      const next = Number(read.value)
      if (next < now / 2 || next > now * 2)
        return invalid(definition, entry, `a change may at most halve or double the current value ${now}`)
    }
    return undefined
  }

  #layers(dynamic = this.#dynamic): readonly { texts: Texts; source: number }[] {
    return [
      { texts: dynamic.broker, source: configSources.dynamicBroker },
      { texts: dynamic.clusterDefault, source: configSources.dynamicDefaultBroker },
      { texts: this.#static, source: configSources.staticBroker },
    ]
  }
  #textOf(name: string): string | null {
    for (const { texts } of this.#layers()) if (texts.has(name)) return texts.get(name) ?? null
    return brokerDefinition(name)?.default ?? null
  }
  /**
   * The values of a key and its synonyms, the effective one first. As in Apache's response, the list begins with the key itself: synonyms
   * with other units or for a listener that come before it are left out. It is empty if only synonyms are set (seen with 3.9.1).
   */
  #synonyms(key: string, sensitive: boolean): ConfigSynonym[] {
    const found: ConfigSynonym[] = []
    const names = brokerSynonyms(key)
    const add = (name: string, text: string | null, source: number): void =>
      void found.push({ name, value: sensitive ? null : shownText(baseDefinition(name), text), source })
    for (const { texts, source } of this.#layers(this.#written))
      for (const name of names) if (texts.has(name)) add(name, texts.get(name) ?? null, source)
    for (const name of names) {
      const definition = brokerDefinition(name)
      // Keys that are only dynamic in Apache's table have no default there.
      if (definition && definition.default !== null && !definition.internal) add(name, definition.default, configSources.default)
    }
    const own = found.findIndex(({ name }) => name === key)
    return own < 0 ? [] : found.slice(own)
  }

  #effective(dynamic: Readonly<Record<DynamicLevel, Texts>>): BrokerConfig {
    const values: Record<string, unknown> = {}
    for (const [name, definition] of Object.entries(brokerConfigs) as [string, Definition][]) {
      const raw = dynamic.broker.get(name) ?? dynamic.clusterDefault.get(name) ?? this.#static.get(name) ?? definition.default
      const read = readValue(definition, raw)
      if (!read.ok) throw new ConfigError([invalid(definition, { key: name, value: raw ?? '' }, read.reason)])
      values[name] = read.value
    }
    return Object.freeze(values) as unknown as BrokerConfig
  }
}

/**
 * Reads server.properties and overrides. The last entry of a key counts. `settings` is undefined after a refusal. Without `sources`, the
 * entries are those of another machine: what depends on a placeholder is not checked, and there are no `settings` then.
 */
export function parseBrokerConfig(
  entries: Iterable<PropertyEntry>,
  sources?: ProviderSources,
): { settings: BrokerSettings | undefined; refusals: ConfigRefusal[]; notices: ConfigNotice[] } {
  const { valid, later, providers, refusals, notices } = readStaticEntries(entries, sources)
  if (refusals.some(({ kind }) => kind !== 'unsupported') || !later.every(isPassword)) return { settings: undefined, refusals, notices }
  const settings = new BrokerSettings(new Map([...valid].map(([key, { value }]) => [key, value])), { providers, sources })
  const entryOf = (key: BrokerKey): PropertyEntry => valid.get(key) ?? { key, value: brokerConfigs[key].default ?? '' }
  const broken = checkBroker(settings.values)
  if (refusals.length + broken.length === 0) broken.push(...checkLogins(settings))
  for (const { key, reason, unsupported } of broken) {
    const refused = invalid(brokerDefinition(key), entryOf(key), reason)
    refusals.push(
      unsupported
        ? { ...refused, kind: 'unsupported', message: `${where(entryOf(key))}${key}=${entryOf(key).value} is not supported: ${reason}` }
        : refused,
    )
  }
  const { 'broker.id': brokerId, 'node.id': nodeId } = settings.values
  if (brokerId !== nodeId)
    refusals.push(
      invalid(brokerDefinition('node.id'), entryOf('node.id'), `it differs from broker.id=${brokerId}: set only one of the two`),
    )
  return { settings: refusals.length + later.length > 0 ? undefined : settings, refusals, notices }
}

/** Like `parseBrokerConfig`, but throws a `ConfigError` with all refusals. */
export function readBrokerConfig(
  entries: Iterable<PropertyEntry>,
  sources?: ProviderSources,
): { settings: BrokerSettings; notices: ConfigNotice[] } {
  const { settings, refusals, notices } = parseBrokerConfig(entries, sources)
  if (settings === undefined) throw new ConfigError(refusals)
  return { settings, notices }
}

const prefixesOf = (listener: string, mechanism?: string): string[] => {
  const prefix = listenerPrefix(listener)
  return mechanism === undefined ? [prefix] : [prefix, `${prefix}${mechanism.toLowerCase()}.`]
}
const listenerPrefix = (listener: string): string => `listener.name.${listener.toLowerCase()}.`

/** Whether the value of a key, also with the prefix of a listener, is a password or a key. */
export const isPassword = (name: string): boolean => baseDefinition(name)?.type === 'password'
function isSensitive(name: string): boolean {
  const definition = baseDefinition(name)
  return definition === undefined || definition.type === 'password'
}
function readOnly(name: string): boolean {
  const definition = baseDefinition(name)
  return definition === undefined || definition.update === 'read-only'
}
function shownText(definition: Definition | undefined, text: string | null): string | null {
  if (definition === undefined) return text
  return text !== null && readValue(definition, text).ok ? normalText(definition, text) : text
}
function described(
  name: string,
  definition: Definition | undefined,
  value: string | null,
  synonyms: readonly ConfigSynonym[],
  isReadOnly: boolean,
): DescribedConfig {
  return {
    name,
    value,
    synonyms,
    source: synonyms[0]?.source ?? configSources.default,
    readOnly: isReadOnly,
    sensitive: definition === undefined || definition.type === 'password',
    type: definition ? configTypeCodes[definition.type] : 0,
    documentation: definition?.about ?? null,
  }
}
function wanted(names: ReadonlySet<string>, keys: readonly string[] | null | undefined): string[] {
  return keys && keys.length > 0 ? keys.filter((key) => names.has(key)) : [...names]
}
