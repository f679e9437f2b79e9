/** kafka-configs.sh shows and changes configurations of topics and brokers, levels of a broker's loggers, quotas and SCRAM passwords. */
import { alterConfigs, describeConfigs, isOwnConfig, type ConfigResource } from '../../kafka/admin/configs.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { alterQuotas, describeQuotas, isQuota } from './client-quotas.ts'
import { adminClient } from './cluster-client.ts'
import { alterBrokerInZooKeeper, brokerConfigInZooKeeper, type ZooKeeperPlace } from './configs-in-zookeeper.ts'
import { entitiesIn, type Entity } from './config-entities.ts'
import { javaMessage } from './java-exception.ts'
import { OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { readPropertiesFile } from '../../program/properties.ts'
import { alterScram, alterScramInZooKeeper, describeScram, isScram } from './scram-credentials.ts'
import { helpOrVersion, refuseCommandLine, runAsProgram, type Tool, type ToolIo } from '../tool/tool.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'

const configsAbout = 'This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip or broker-logger'
export const configsOptions: readonly OptionSpec[] = [
  {
    name: 'add-config',
    takes: 'String',
    help: "Configurations to be set: 'k1=v1,k2=[v1,v2,v2],k3=v3'; square brackets hold values with commas together.",
  },
  { name: 'add-config-file', takes: 'String', help: 'A properties file with configurations to be set.' },
  { name: 'all', help: 'With --describe: all configurations, with the static ones and the defaults.' },
  { name: 'alter', help: 'Change the configuration of the entity.' },
  {
    name: 'bootstrap-server',
    takes: 'String',
    value: 'server to connect to',
    help: 'REQUIRED: the Kafka servers, HOST:PORT[,HOST:PORT...].',
  },
  { name: 'broker', takes: 'String', help: "The broker's id; short for --entity-type brokers --entity-name." },
  { name: 'broker-defaults', help: 'What holds for all brokers; short for --entity-type brokers --entity-default.' },
  {
    name: 'broker-logger',
    takes: 'String',
    help: 'The id of the broker whose loggers are meant; short for --entity-type broker-loggers --entity-name.',
  },
  {
    name: 'client',
    takes: 'String',
    help: "The client's id; short for --entity-type clients --entity-name. Together with --user: that user's client.",
  },
  { name: 'client-defaults', help: 'What holds for all clients without quotas of their own.' },
  {
    name: 'command-config',
    takes: 'String',
    value: 'command config property file',
    help: 'A properties file with settings of the client.',
  },
  { name: 'delete-config', takes: 'String', help: "Configurations to be removed: 'k1,k2'." },
  { name: 'describe', help: 'Show the configuration of the entity.' },
  { name: 'entity-default', help: 'What holds for all clients, users, brokers or ips.' },
  { name: 'entity-name', takes: 'String', help: 'Name of the topic or user, id of the client or broker, or the IP address.' },
  {
    name: 'entity-type',
    takes: 'String',
    help: 'topics, clients, users, brokers, ips or broker-loggers. Users and clients may be given together, each with its --entity-name.',
  },
  { name: 'force', help: 'Suppress console prompts.' },
  { name: 'help', help: 'Print usage information.' },
  { name: 'ip', takes: 'String', help: 'The IP address; short for --entity-type ips --entity-name.' },
  { name: 'ip-defaults', help: 'What holds for all addresses without quotas of their own.' },
  { name: 'topic', takes: 'String', help: "The topic's name; short for --entity-type topics --entity-name." },
  { name: 'user', takes: 'String', help: "The user's principal name; short for --entity-type users --entity-name." },
  { name: 'user-defaults', help: 'What holds for all users without quotas of their own.' },
  { name: 'version', help: 'Display the version.' },
  {
    name: 'zookeeper',
    takes: 'String',
    value: 'urls',
    help: 'ZooKeeper, HOST:PORT[,HOST:PORT...][/chroot]: sets SCRAM passwords of users before the first broker starts, and configurations of brokers that do not run.',
  },
  {
    name: 'zk-tls-config-file',
    takes: 'String',
    value: 'ZooKeeper TLS configuration',
    help: 'With --zookeeper: a properties file with settings of TLS, zookeeper.ssl.client.enable and others.',
  },
]

interface Wanted {
  action: 'describe' | 'alter'
  entities: readonly Entity[]
  change: Change
  all: boolean
}
interface Change {
  add: ReadonlyMap<string, string>
  remove: readonly string[]
}
/** The entity types with configurations of their own, and their names in the admin room. */
const resourceTypeOf = { 'topics': 'topic', 'brokers': 'broker', 'broker-loggers': 'brokerLogger' } as const
const sources = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
  'DYNAMIC_CLIENT_METRICS_CONFIG',
]

export const kafkaConfigs: Tool = async (argv, io) => {
  const shown = helpOrVersion(argv, configsAbout, configsOptions, io)
  if (shown !== undefined) return shown
  let options: Options
  let wanted: Wanted
  try {
    options = new Options(configsOptions, argv)
    wanted = check(options)
  } catch (error) {
    return refuseCommandLine(error, configsOptions, io)
  }
  let client: KafkaClient | undefined
  const zookeeper = options.value('zookeeper')
  try {
    if (zookeeper !== undefined) {
      const security = zooKeeperSecurity(io.host, { path: options.value('zk-tls-config-file'), names: 'kafka' })
      await inZooKeeper({ connect: zookeeper, security }, wanted, io)
      return 0
    }
    client = await adminClient(io, options)
    await (wanted.action === 'describe' ? describe(client, wanted, io) : alter(client, wanted, io))
    return 0
  } catch (error) {
    if (error instanceof OptionError) io.err(error.message)
    else io.err(`Error while executing config command with args '${withoutPasswords(argv.join(' '))}'\n${javaMessage(error as Error)}`)
    return 1
  } finally {
    await client?.close()
  }
}

async function inZooKeeper(at: ZooKeeperPlace, { action, entities, change }: Wanted, io: ToolIo): Promise<void> {
  const [{ type, name = '' }] = entities
  const entity = type === 'users' ? `user-principal '${name}'` : name === '' ? 'default brokers' : `brokers '${name}'`
  if (action === 'describe') {
    const configs = await brokerConfigInZooKeeper(io.host, at, name)
    io.out(`Configs for ${entity} are ${configs.map(([key, value]) => `${key}=${value}`).join()}\n`)
    return
  }
  await (type === 'users' ? alterScramInZooKeeper : alterBrokerInZooKeeper)(io.host, at, name, change)
  io.out(`Completed updating config for entity: ${entity}.\n`)
}

/** Passwords on the command line must not reach logs through an error message. */
const withoutPasswords = (text: string): string =>
  text.replaceAll(/((?:password|secret|jaas\.config|store\.key)=).*?(?=\]|$)/gs, '$1[hidden]')

function check(options: Options): Wanted {
  const actions = (['describe', 'alter'] as const).filter((action) => options.has(action))
  if (actions.length !== 1) throw new OptionError('Command must include exactly one action: --describe, --alter', { showsUsage: true })
  const [action] = actions
  const entities = entitiesIn(options)
  if (options.has('zookeeper') && options.has('bootstrap-server'))
    throw new OptionError('Only one of --bootstrap-server or --zookeeper can be specified')
  if (options.has('zk-tls-config-file') && !options.has('zookeeper'))
    throw new OptionError('Only --zookeeper can have --zk-tls-config-file; --command-config has the settings for brokers')
  if (!options.has('bootstrap-server') && !options.has('zookeeper'))
    throw new OptionError('Either --bootstrap-server or --bootstrap-controller must be specified (this tool knows the first)')
  const types = entities.map(({ type }) => type).join(',')
  const isNamed = entities.every(({ name }) => name !== undefined)
  if (action === 'describe' && types === 'broker-loggers' && !isNamed)
    throw new OptionError(`an entity name must be specified with --describe of ${types}`)
  const add = new Map([...fromFile(options), ...parseConfigs(options.value('add-config'))])
  const remove = (options.value('delete-config') ?? '')
    .split(',')
    .map((key) => key.trim())
    .filter((key) => key !== '')
  if (action === 'alter') {
    if (!isNamed) throw new OptionError(`an entity name must be specified with --alter of ${types}`)
    if (!['add-config', 'add-config-file', 'delete-config'].some((one) => options.has(one)))
      throw new OptionError('At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter')
    if (options.has('add-config') && options.has('add-config-file'))
      throw new OptionError('Only one of --add-config or --add-config-file must be specified')
  }
  if (options.has('zookeeper')) {
    const isScramOfUser =
      entities.length === 1 && entities[0].type === 'users' && entities[0].name && [...add.keys(), ...remove].every(isScram)
    const isBroker = entities[0].type === 'brokers' && isNamed
    if (!isBroker && (action !== 'alter' || !isScramOfUser))
      throw new OptionError(
        '--zookeeper only sets SCRAM passwords of one user (--alter --entity-type users), and configurations of a broker that does not run; use --bootstrap-server',
      )
  }
  return { action, entities, change: { add, remove }, all: options.has('all') }
}
function fromFile(options: Options): [string, string][] {
  const file = options.value('add-config-file')
  if (file === undefined) return []
  const entries = readPropertiesFile(file)
  if (entries.length === 0) throw new OptionError(`${file} holds no configurations: lines with name=value are expected`)
  return entries.map(({ key, value }) => [key, value])
}
/** Parses `k1=v1,k2=[v1,v2]`. Commas in brackets are part of the value, and the brackets are removed. */
export function parseConfigs(text: string | undefined): [string, string][] {
  if (text === undefined) return []
  return text.split(/,(?=[^\]]*(?:\[|$))/).map((pair) => {
    const words = pair.split(/\s*=\s*(?=[^\]]*(?:\[|$))/)
    if (words.length !== 2)
      throw new OptionError('requirement failed: Invalid entity config: all configs to be added must be in the format "key=val".')
    return [words[0].trim(), words[1].replaceAll(/\[|\]/g, '').trim()]
  })
}

async function describe(client: KafkaClient, { entities, all }: Wanted, io: ToolIo): Promise<void> {
  const [{ type, name: wantedName }] = entities
  if (type === 'users' || type === 'clients' || type === 'ips') {
    await describeQuotas(client, entities, io)
    // Only users have credentials. Their clients and the defaults have none.
    if (type === 'users' && entities.length === 1 && wantedName !== '') await describeScram(client, wantedName, io)
    return
  }
  for (const name of wantedName === undefined ? await allNames(client, type) : [wantedName]) {
    io.out(
      name === ''
        ? 'Default configs for brokers in the cluster are:\n'
        : `${all ? 'All' : 'Dynamic'} configs for ${type.slice(0, -1)} ${name} are:\n`,
    )
    const resource = { type: resourceTypeOf[type], name }
    for (const entry of await describeConfigs(client, resource)) {
      if (!(all && name !== '') && !isOwnConfig(resource, entry)) continue
      const synonyms = entry.synonyms.map(({ name: key, value, source }) => `${sources[source] ?? 'UNKNOWN'}:${key}=${value}`).join(', ')
      io.out(`  ${entry.name}=${entry.value} sensitive=${entry.isSensitive} synonyms={${synonyms}}\n`)
    }
  }
}
async function allNames(client: KafkaClient, type: keyof typeof resourceTypeOf): Promise<string[]> {
  const { topics, brokers } = await client.retrying('Metadata', () => client.metadata(type === 'topics' ? null : []))
  if (type === 'topics') return topics.map(({ name }) => name!).sort()
  return [
    ...brokers
      .map(({ nodeId }) => nodeId)
      .sort((a, b) => a - b)
      .map(String),
    '',
  ]
}

async function alter(client: KafkaClient, { entities, change }: Wanted, io: ToolIo): Promise<void> {
  const [{ type, name = '' }] = entities
  if (type === 'users' || type === 'clients' || type === 'ips') await alterOfClients(client, entities, change, io)
  else await alterResource(client, { type: resourceTypeOf[type], name }, change)
  io.out(
    name === ''
      ? `Completed updating default config for ${type} in the cluster.\n`
      : `Completed updating config for ${type.slice(0, -1)} ${name}.\n`,
  )
}
async function alterResource(client: KafkaClient, resource: ConfigResource, { add, remove }: Change): Promise<void> {
  const present = new Set(
    (await describeConfigs(client, resource)).filter((entry) => isOwnConfig(resource, entry)).map((entry) => entry.name),
  )
  const isLogger = resource.type === 'brokerLogger'
  const absent = [...remove, ...(isLogger ? add.keys() : [])].filter((key) => !present.has(key))
  if (absent.length > 0) throw new OptionError(`Invalid ${isLogger ? 'broker logger' : 'config'}(s): ${absent.join(',')}`)
  await alterConfigs(client, resource, [
    ...[...add].map(([name, value]) => ({ name, value })),
    ...remove.map((name) => ({ name, value: null })),
  ])
}
/** Changes quotas or the credentials of one user. Both together are refused, because they need two requests. */
async function alterOfClients(client: KafkaClient, entities: readonly Entity[], change: Change, io: ToolIo): Promise<void> {
  const [entity] = entities
  const keys = [...change.add.keys(), ...change.remove]
  const scram = keys.filter(isScram)
  const mayHaveScram = entities.length === 1 && entity.type === 'users'
  const unknown = keys.filter((key) => !isQuota(entity, key) && !(mayHaveScram && isScram(key)))
  if (unknown.length > 0)
    throw new OptionError(
      `Only ${entity.type === 'ips' ? 'connection quota' : mayHaveScram ? 'quota and SCRAM credential' : 'quota'} configs can be changed for ${entities.map(({ type }) => type).join(' and ')}. Unexpected config names: ${unknown.join(', ')}`,
    )
  if (scram.length === 0) return alterQuotas(client, entities, change)
  if (scram.length < keys.length) throw new OptionError('Cannot alter both quota and SCRAM credential configs simultaneously')
  if (!entity.name) throw new OptionError('SCRAM credentials belong to one user: name it')
  await alterScram(client, entity.name, change, io.host.random)
}

runAsProgram(import.meta.url, kafkaConfigs)
