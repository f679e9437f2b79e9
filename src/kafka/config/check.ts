/** Rules between the keys of a broker (`KafkaConfig.validateValues`). */
import type { BrokerConfig, BrokerKey } from './broker-configs.ts'
import { endpointsOf, parseEndpoints, parseProtocolMap, protocolOf } from './endpoints.ts'
import { saslMechanisms } from './rules.ts'

/** A broken rule: the key to change and the reason. `unsupported` as in a refusal. */
interface Broken {
  key: BrokerKey
  reason: string
  unsupported?: true
}

export function checkBroker(config: BrokerConfig): Broken[] {
  return [...identity(config), ...listeners(config), ...log(config), ...limits(config)]
}

function* identity(config: BrokerConfig): Iterable<Broken> {
  const [servers, ...chroot] = (config['zookeeper.connect'] ?? '').trim().split('/')
  const names = servers.split(',').flatMap((name) => name.trim() || [])
  const connect = 'zookeeper.connect'
  if (names.length === 0)
    yield { key: connect, reason: 'it is required: HOST:PORT of ZooKeeper, comma separated, optionally with /chroot at the end' }
  for (const name of names) if (!isServer(name)) yield { key: connect, reason: `'${name}' does not have the form HOST:PORT` }
  // A slash alone means no chroot.
  if (chroot.length > 1 || chroot[0])
    if (chroot.some((name) => ['', '.', '..'].includes(name)))
      yield { key: connect, reason: `'/${chroot.join('/')}' is not a path: write it like /kafka, without a slash at its end` }
  const id = config['broker.id']
  if (config['broker.id.generation.enable']) {
    if (id < -1 || id > config['reserved.broker.max.id']) {
      yield { key: 'broker.id', reason: `it must be between −1 and reserved.broker.max.id (${config['reserved.broker.max.id']})` }
    }
  } else if (id < 0) yield { key: 'broker.id', reason: 'it must be 0 or more when broker.id.generation.enable is false' }
  if (config['group.coordinator.rebalance.protocols'].some((protocol) => protocol !== 'classic')) {
    yield { key: 'group.coordinator.rebalance.protocols', reason: 'with ZooKeeper there is only the classic protocol' }
  }
}

/** A port may be missing, and an IPv6 address may lack its brackets. Quotes and semicolons come from files of other formats. */
function isServer(text: string): boolean {
  const port = /^(?:\[[^\]]+\]|[^:\s"';]+)(?::(\d+))?$/.exec(text)
  return port
    ? port[1] === undefined || (Number(port[1]) > 0 && Number(port[1]) < 65_536)
    : /^[\da-f:.%]*:[\da-f:.%]*:[\w:.%]*$/i.test(text)
}

function* listeners(config: BrokerConfig): Iterable<Broken> {
  const endpoints = parseEndpoints(config.listeners)
  if ('reason' in endpoints) return yield { key: 'listeners', reason: endpoints.reason }
  const names = new Set<string>()
  const ports = new Map<number, string>()
  for (const { listener, host, port } of endpoints) {
    if (names.has(listener)) yield { key: 'listeners', reason: `it contains the listener ${listener} twice` }
    names.add(listener)
    const other = ports.get(port)
    if (port !== 0 && other !== undefined && host.includes(':') === other.includes(':'))
      yield { key: 'listeners', reason: `it contains the port ${port} twice` }
    ports.set(port, host)
  }
  const protocols = parseProtocolMap(config['listener.security.protocol.map'])
  if ('reason' in protocols) return yield { key: 'listener.security.protocol.map', reason: protocols.reason }
  for (const name of names) {
    const protocol = protocols.get(name)
    if (protocol === undefined)
      yield { key: 'listener.security.protocol.map', reason: `it has no security protocol for the listener ${name}` }
  }
  const advertised = config['advertised.listeners']
  const reported = new Set(names)
  if (advertised !== null && advertised !== '') {
    const addresses = parseEndpoints(advertised)
    if ('reason' in addresses) return yield { key: 'advertised.listeners', reason: addresses.reason }
    reported.clear()
    for (const { listener, host } of addresses) {
      if (host === '0.0.0.0')
        yield { key: 'advertised.listeners', reason: 'clients cannot connect to 0.0.0.0: use an address that they can reach' }
      if (!names.has(listener)) yield { key: 'advertised.listeners', reason: `listeners has no listener ${listener}` }
      if (reported.has(listener)) yield { key: 'advertised.listeners', reason: `it contains the listener ${listener} twice` }
      reported.add(listener)
    }
  }
  const between = (config['inter.broker.listener.name'] ?? config['security.inter.broker.protocol']).toUpperCase()
  if (!reported.has(between)) {
    const key = config['inter.broker.listener.name'] === null ? 'listeners' : 'inter.broker.listener.name'
    yield {
      key,
      reason:
        `the brokers' listener ${between} is not in ${config['advertised.listeners'] ? 'advertised.listeners' : 'listeners'}: ` +
        'choose one with inter.broker.listener.name',
    }
  }
  const key = 'control.plane.listener.name'
  const controlPlane = config[key]?.toUpperCase()
  if (controlPlane === between) yield { key, reason: `${between} is the brokers' listener: choose another one, or remove the line` }
  else if (controlPlane && !reported.has(controlPlane))
    yield { key, reason: `${advertised ? 'advertised.listeners' : 'listeners'} has no listener ${controlPlane}` }
}

/** Mechanisms can differ from listener to listener, so these rules need more than the general values. */
export function* checkLogins(settings: { readonly values: BrokerConfig; ofListener(listener: string): BrokerConfig }): Iterable<Broken> {
  const { listeners, interBroker, controlPlane } = endpointsOf(settings.values)
  for (const { listener } of listeners) {
    if (!protocolOf(settings.values, listener).startsWith('SASL_')) continue
    const own = settings.ofListener(listener)
    const enabled = own['sasl.enabled.mechanisms']
    const unknown = enabled.find((mechanism) => !saslMechanisms.includes(mechanism))
    if (unknown !== undefined || enabled.length === 0)
      yield {
        key: 'sasl.enabled.mechanisms',
        reason: `the listener ${listener} has ${unknown === undefined ? 'no mechanism' : `the mechanism ${unknown}, which does not work yet`}; choose from ${saslMechanisms.join(', ')}`,
        unsupported: true,
      }
    const between = own['sasl.mechanism.inter.broker.protocol']
    if ((listener === interBroker || listener === controlPlane) && !enabled.includes(between))
      yield {
        key: 'sasl.mechanism.inter.broker.protocol',
        reason: `brokers log in to the listener ${listener} with ${between}, which is not in its sasl.enabled.mechanisms (${enabled.join(',')})`,
      }
  }
}

/** A listener's protocol cannot change while the broker runs: its open connections would stay as they are. */
export function* checkProtocols(now: BrokerConfig, next: BrokerConfig): Iterable<Broken> {
  const map = parseProtocolMap(next['listener.security.protocol.map'])
  for (const { listener } of endpointsOf(now).listeners) {
    const protocol = 'reason' in map ? undefined : map.get(listener)
    if (protocol !== undefined && protocol !== protocolOf(now, listener))
      yield {
        key: 'listener.security.protocol.map',
        reason: `the protocol of the listener ${listener} cannot change while the broker runs: set it in server.properties and restart`,
      }
  }
}

function* log(config: BrokerConfig): Iterable<Broken> {
  const dirs = config['log.dirs'] ?? config['log.dir']
  if (dirs.split(',').every((dir) => dir.trim() === '')) yield { key: 'log.dirs', reason: 'at least one folder is needed' }
  if (config['log.roll.ms'] !== null && config['log.roll.ms'] < 1) yield { key: 'log.roll.ms', reason: 'it must be 1 or more' }
  if (config['log.roll.jitter.ms'] !== null && config['log.roll.jitter.ms'] < 0)
    yield { key: 'log.roll.jitter.ms', reason: 'it must be 0 or more' }
  for (const key of ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'] as const) {
    const value = config[key]
    if (value !== null && value !== -1 && value < 1) yield { key, reason: 'it must be −1 (for ever) or at least 1' }
  }
  if (
    config['log.cleaner.enable'] &&
    config['log.cleaner.threads'] > 0 &&
    config['log.cleaner.dedupe.buffer.size'] / config['log.cleaner.threads'] <= 1024 * 1024
  ) {
    yield { key: 'log.cleaner.dedupe.buffer.size', reason: 'it must be more than 1 MiB for each of log.cleaner.threads' }
  }
  if (config['log.cleaner.min.compaction.lag.ms'] > config['log.cleaner.max.compaction.lag.ms']) {
    yield { key: 'log.cleaner.min.compaction.lag.ms', reason: 'it must not be more than log.cleaner.max.compaction.lag.ms' }
  }
}

function* limits(config: BrokerConfig): Iterable<Broken> {
  if (config['max.connections.per.ip'] === 0 && config['max.connections.per.ip.overrides'] === '')
    yield { key: 'max.connections.per.ip', reason: 'it may be 0 only with addresses in max.connections.per.ip.overrides' }
  if (config['replica.fetch.wait.max.ms'] > config['replica.socket.timeout.ms'])
    yield { key: 'replica.fetch.wait.max.ms', reason: 'it must not be more than replica.socket.timeout.ms' }
  if (config['replica.fetch.wait.max.ms'] > config['replica.lag.time.max.ms'])
    yield { key: 'replica.fetch.wait.max.ms', reason: 'it must not be more than replica.lag.time.max.ms' }
  if (config['queued.max.request.bytes'] > 0 && config['queued.max.request.bytes'] < config['socket.request.max.bytes']) {
    yield { key: 'queued.max.request.bytes', reason: 'it must be −1 or at least socket.request.max.bytes' }
  }
  const idle = config['connections.max.idle.ms']
  if (idle >= 0 && config['connection.failed.authentication.delay.ms'] >= idle) {
    yield { key: 'connection.failed.authentication.delay.ms', reason: 'it must be less than connections.max.idle.ms' }
  }
  if (config['group.min.session.timeout.ms'] > config['group.max.session.timeout.ms']) {
    yield { key: 'group.min.session.timeout.ms', reason: 'it must not be more than group.max.session.timeout.ms' }
  }
  if (config['offsets.topic.compression.codec'] < 0 || config['offsets.topic.compression.codec'] > 4) {
    yield { key: 'offsets.topic.compression.codec', reason: 'it must be the number of a codec: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd' }
  }
}
