/** kafka-acls.sh lists, adds and removes ACLs of a cluster whose brokers have an authorizer. */
import { addAcls, findAcls, removeAcls } from '../../kafka/broker/acl-answers.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { KafkaZooKeeper } from '../../kafka/metadata/zookeeper/kafka-zookeeper.ts'
import { protectedAcl } from '../../kafka/metadata/zookeeper/znode-acls.ts'
import { ZooKeeperAcls } from '../../kafka/metadata/zookeeper/zookeeper-acls.ts'
import {
  clusterName,
  nameIn,
  operations,
  operationsOf,
  patternTypes,
  permissionTypes,
  resourceTypes,
  type ResourceType,
} from '../../kafka/protocol/acls.ts'
import type { RequestOf, ResponseOf } from '../../kafka/protocol/api.ts'
import { CreateAcls } from '../../kafka/protocol/create-acls.ts'
import { DeleteAcls } from '../../kafka/protocol/delete-acls.ts'
import { DescribeAcls } from '../../kafka/protocol/describe-acls.ts'
import { RefusedError } from '../../kafka/protocol/errors.ts'
import { Acls } from '../../kafka/security/acls.ts'
import { adminClient } from './cluster-client.ts'
import { javaMessage } from './java-exception.ts'
import { inputLines } from '../tool/input-lines.ts'
import { keyValues, OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { helpOrVersion, refuseCommandLine, runAsProgram, type Tool, type ToolIo } from '../tool/tool.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'

const aclsAbout = 'This tool helps to manage acls on kafka.'
export const aclsOptions: readonly OptionSpec[] = [
  { name: 'add', help: 'Add ACLs.' },
  { name: 'allow-host', takes: 'String', help: 'Hosts from which --allow-principal has access. Default: * for all.' },
  { name: 'allow-principal', takes: 'String', help: 'Who is allowed, TYPE:NAME, such as User:alice. User:* stands for all users.' },
  {
    name: 'authorizer',
    takes: 'String',
    byDefault: 'kafka.security.authorizer.AclAuthorizer',
    help: 'With --authorizer-properties: the class of the authorizer; the default is the only one.',
  },
  {
    name: 'authorizer-properties',
    takes: 'String',
    help: 'Instead of --bootstrap-server: zookeeper.connect=HOST:PORT[,HOST:PORT...][/chroot], to set ACLs before the first broker starts.',
  },
  {
    name: 'bootstrap-server',
    takes: 'String',
    value: 'server to connect to',
    help: 'REQUIRED, or --authorizer-properties: the Kafka servers, HOST:PORT[,HOST:PORT...].',
  },
  { name: 'cluster', help: 'The cluster itself.' },
  { name: 'command-config', takes: 'String', value: 'command-config', help: 'A properties file with settings of the client.' },
  { name: 'consumer', help: 'What a consumer needs: READ and DESCRIBE on topics, READ on groups.' },
  { name: 'delegation-token', takes: 'String', help: 'A delegation token; * for all.' },
  { name: 'deny-host', takes: 'String', help: 'Hosts from which --deny-principal has no access. Default: * for all.' },
  { name: 'deny-principal', takes: 'String', help: 'Who is denied, also where another ACL allows it.' },
  { name: 'force', help: 'Do not ask before ACLs are removed.' },
  { name: 'group', takes: 'String', help: 'A consumer group; * for all.' },
  { name: 'help', help: 'Print usage information.' },
  { name: 'idempotent', help: 'With --producer: also IDEMPOTENT_WRITE on the cluster.' },
  { name: 'list', help: 'List ACLs, of all resources or of the given ones.' },
  {
    name: 'operation',
    takes: 'String',
    byDefault: 'All',
    help: 'What is allowed or denied: Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite, CreateTokens, DescribeTokens or All.',
  },
  { name: 'principal', takes: 'String', valueIsOptional: true, help: 'With --list: only the ACLs of this principal.' },
  { name: 'producer', help: 'What a producer needs: WRITE, DESCRIBE and CREATE on topics.' },
  { name: 'remove', help: 'Remove ACLs.' },
  {
    name: 'resource-pattern-type',
    takes: 'String',
    value: 'ANY|MATCH|LITERAL|PREFIXED',
    byDefault: 'LITERAL',
    help: 'LITERAL or PREFIXED names. To list and remove also ANY, both with that very name, and MATCH, all that affect that name.',
  },
  { name: 'topic', takes: 'String', help: 'A topic; * for all.' },
  { name: 'transactional-id', takes: 'String', help: 'A transactional id; * for all.' },
  { name: 'user-principal', takes: 'String', help: 'A user as the resource of CreateTokens and DescribeTokens.' },
  { name: 'version', help: 'Display the version.' },
  {
    name: 'zk-tls-config-file',
    takes: 'String',
    value: 'Authorizer ZooKeeper TLS configuration',
    help: 'With --authorizer-properties: a properties file with settings of TLS, zookeeper.ssl.client.enable and others.',
  },
]

interface Resource {
  readonly type: ResourceType
  readonly name: string
  readonly pattern: keyof typeof patternTypes
}
interface Entry {
  readonly principal: string
  readonly host: string
  readonly operation: string
  readonly permission: 'ALLOW' | 'DENY'
}
interface Rule {
  readonly resource: Resource
  readonly entries: readonly Entry[]
}
type Wanted =
  | { readonly action: 'list'; readonly resources: readonly Resource[]; readonly principals: readonly string[] }
  | { readonly action: 'add' | 'remove'; readonly rules: readonly Rule[]; readonly isForced: boolean }

export const kafkaAcls: Tool = async (argv, io) => {
  const shown = helpOrVersion(argv, aclsAbout, aclsOptions, io)
  if (shown !== undefined) return shown
  let options: Options
  let wanted: Wanted
  try {
    options = new Options(aclsOptions, argv)
    wanted = check(options)
  } catch (error) {
    return refuseCommandLine(error, aclsOptions, io)
  }
  let client: AclRequests | undefined
  try {
    client = options.has('bootstrap-server') ? requestsOfBroker(await adminClient(io, options)) : await requestsInZooKeeper(io, options)
    if (wanted.action === 'list') await list(client, wanted, io)
    else if (wanted.action === 'add') await add(client, wanted.rules, io)
    else await remove(client, wanted, io)
    return 0
  } catch (error) {
    if (error instanceof OptionError) io.err(error.message)
    else io.out(`Error while executing ACL command: ${javaMessage(error as Error)}\n`)
    return 1
  } finally {
    await client?.close()
  }
}

const refuse = (message: string): never => {
  throw new OptionError(message, { showsUsage: true })
}

function check(options: Options): Wanted {
  if (options.has('bootstrap-server')) {
    if (options.has('authorizer')) refuse('Only one of --bootstrap-server or --authorizer must be specified')
    if (options.has('authorizer-properties')) refuse('The --authorizer-properties option can only be used with --authorizer option')
    if (options.has('zk-tls-config-file')) refuse('The --zk-tls-config-file option can only be used with --authorizer-properties option')
  } else {
    if (!options.has('authorizer-properties'))
      refuse('One of --bootstrap-server or --bootstrap-controller must be specified (this tool knows the first)')
    if (options.has('command-config')) refuse('The --command-config option can only be used with --bootstrap-server option')
    if (options.value('authorizer') !== 'kafka.security.authorizer.AclAuthorizer')
      refuse(`--authorizer ${options.value('authorizer')}: classes of Java cannot be loaded here. Leave it out`)
  }
  const actions = (['add', 'remove', 'list'] as const).filter((action) => options.has(action))
  if (actions.length !== 1) refuse('Command must include exactly one action: --list, --add, --remove. ')
  options.refuse('list', ['producer', 'consumer', 'allow-host', 'allow-principal', 'deny-host', 'deny-principal'])
  for (const role of ['producer', 'consumer']) options.refuse(role, ['operation', 'deny-principal', 'deny-host'])
  const has = (name: string): boolean => options.has(name)
  if (has('principal') && !has('list')) refuse('The --principal option is only available if --list is set')
  if (has('producer') && !has('topic')) refuse('With --producer you must specify a --topic')
  if (has('idempotent') && !has('producer')) refuse('The --idempotent option is only available if --producer is set')
  if (has('consumer') && (!has('topic') || !has('group') || (!has('producer') && (has('cluster') || has('transactional-id')))))
    refuse('With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified.')
  const resources = resourcesIn(options)
  const [action] = actions
  if (action === 'list') return { action, resources, principals: principalsIn(options, 'principal') }
  if (resources.length === 0)
    refuse(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>',
    )
  const rules = rulesIn(options, resources)
  if (action === 'add') {
    const { pattern } = resources[0]
    if (pattern !== 'LITERAL' && pattern !== 'PREFIXED')
      refuse(`A '--resource-pattern-type' value of '${pattern}' is not valid when adding acls.`)
    if (rules.some(({ entries }) => entries.length === 0))
      refuse('You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.')
  }
  return { action, rules, isForced: has('force') }
}

function resourcesIn(options: Options): Resource[] {
  const given = options.value('resource-pattern-type')!.toUpperCase()
  const pattern = (Object.keys(patternTypes) as (keyof typeof patternTypes)[]).find((name) => name === given)
  if (!pattern)
    return refuse(`Cannot parse argument '${given}' of option resource-pattern-type: use ${Object.keys(patternTypes).join('|')}`)
  const named = (option: string, type: ResourceType): Resource[] =>
    options.values(option).map((name) => ({ type, name: name.trim(), pattern }))
  const cluster = pattern === 'LITERAL' && (options.has('cluster') || options.has('idempotent'))
  return [
    ...named('topic', 'TOPIC'),
    ...(cluster ? [{ type: 'CLUSTER' as const, name: clusterName, pattern }] : []),
    ...named('group', 'GROUP'),
    ...named('transactional-id', 'TRANSACTIONAL_ID'),
    ...named('delegation-token', 'DELEGATION_TOKEN'),
    ...named('user-principal', 'USER'),
  ]
}
function principalsIn(options: Options, name: string): string[] {
  return options.values(name).map((text) => {
    const principal = text.trim()
    return /^[^:]+:./.test(principal) ? principal : refuse(`expected a string in format principalType:principalName but got ${principal}`)
  })
}

const producerNeeds: Readonly<Partial<Record<ResourceType, readonly string[]>>> = {
  TOPIC: ['WRITE', 'DESCRIBE', 'CREATE'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'],
  CLUSTER: ['IDEMPOTENT_WRITE'],
}
const consumerNeeds: Readonly<Partial<Record<ResourceType, readonly string[]>>> = { TOPIC: ['READ', 'DESCRIBE'], GROUP: ['READ'] }

function rulesIn(options: Options, resources: readonly Resource[]): Rule[] {
  const hasRole = options.has('producer') || options.has('consumer')
  const requested = options.values('operation').length > 0 ? options.values('operation') : ['All']
  const chosen = requested.map((word) => {
    const wanted = word.trim().replaceAll('_', '').toUpperCase()
    return Object.keys(operations).find((name) => name.replaceAll('_', '') === wanted) ?? refuse(`${word} is not an operation`)
  })
  return resources.flatMap((resource): Rule[] => {
    const role = [
      ...((options.has('producer') && producerNeeds[resource.type]) || []),
      ...((options.has('consumer') && consumerNeeds[resource.type]) || []),
    ]
    if (hasRole && role.length === 0) return []
    const needed = [...new Set(hasRole ? role : chosen)]
    const valid: readonly string[] = [...operationsOf[resource.type], 'ALL']
    const entries = [...entriesIn(options, 'allow', needed), ...entriesIn(options, 'deny', needed)]
    if (entries.some(({ operation }) => !valid.includes(operation)))
      refuse(`ResourceType ${resource.type} only supports operations ${valid.join(', ')}`)
    return [{ resource, entries }]
  })
}
function entriesIn(options: Options, kind: 'allow' | 'deny', needed: readonly string[]): Entry[] {
  const hosts = options.values(`${kind}-host`).map((host) => host.trim())
  const permission = kind === 'allow' ? 'ALLOW' : 'DENY'
  return principalsIn(options, `${kind}-principal`).flatMap((principal) =>
    needed.flatMap((operation) => (hosts.length > 0 ? hosts : ['*']).map((host) => ({ principal, host, operation, permission }) as const)),
  )
}

const resourceText = ({ type, name, pattern }: { type: string; name: string; pattern: string }): string =>
  `ResourcePattern(resourceType=${type}, name=${name}, patternType=${pattern})`
const entryText = ({ principal, host, operation, permission }: { [K in keyof Entry]: string }): string =>
  `(principal=${principal}, host=${host}, operation=${operation}, permissionType=${permission})`

/** The requests about ACLs, answered by a broker or from ZooKeeper. */
interface AclRequests {
  find(filter: RequestOf<typeof DescribeAcls>): Promise<Pick<ResponseOf<typeof DescribeAcls>, 'resources'>>
  add(request: RequestOf<typeof CreateAcls>): Promise<void>
  remove(request: RequestOf<typeof DeleteAcls>): Promise<void>
  close(): Promise<void>
}
const requestsOfBroker = (client: KafkaClient): AclRequests => ({
  find: (filter) => client.call({ kind: 'any' }, DescribeAcls, filter),
  add: async (request) => void (await client.call({ kind: 'any' }, CreateAcls, request, { errorsIn: ({ results }) => results })),
  remove: async (request) =>
    void (await client.call({ kind: 'any' }, DeleteAcls, request, { errorsIn: ({ filterResults }) => filterResults })),
  close: () => client.close(),
})
async function requestsInZooKeeper({ host }: ToolIo, options: Options): Promise<AclRequests> {
  const properties = keyValues(options.values('authorizer-properties'), 'authorizer-properties')
  const connect = properties.get('zookeeper.connect')
  if (!connect) throw new OptionError('--authorizer-properties needs zookeeper.connect=HOST:PORT')
  const security = zooKeeperSecurity(host, { path: options.value('zk-tls-config-file'), names: 'kafka' })
  // As for Apache's tool, a certificate alone does not protect the znodes unless the properties ask for it.
  const isProtected = properties.has('zookeeper.set.acl') ? properties.get('zookeeper.set.acl') === 'true' : security?.login !== undefined
  const zookeeper = await KafkaZooKeeper.connect(host, {
    connect,
    sessionTimeoutMs: 18_000,
    security,
    ...(isProtected && { aclOf: protectedAcl }),
  })
  const stored = { store: new ZooKeeperAcls(host, zookeeper), acls: new Acls({ allowedWithoutAcl: false }) }
  await stored.store.follow((resource, acls) => stored.acls.set(resource, acls))
  const succeeded = (results: readonly { errorCode: number; errorMessage: string | null }[]): void => {
    for (const { errorCode, errorMessage } of results) if (errorCode !== 0) throw new RefusedError(errorCode, errorMessage)
  }
  return {
    async find(filter) {
      const found = findAcls(stored, filter)
      succeeded([found])
      return found
    },
    add: async (request) => succeeded((await addAcls(stored, request)).results),
    remove: async (request) => succeeded((await removeAcls(stored, request)).filterResults),
    close: () => stored.store.stop().then(() => zookeeper.close()),
  }
}

interface Found {
  readonly resource: string
  readonly entries: readonly { readonly principal: string; readonly text: string }[]
}
async function aclsOf(client: AclRequests, resource: Resource | undefined): Promise<Found[]> {
  const { resources } = await client.find({
    resourceTypeFilter: resource ? resourceTypes[resource.type] : resourceTypes.ANY,
    resourceNameFilter: resource?.name ?? null,
    patternTypeFilter: resource ? patternTypes[resource.pattern] : patternTypes.ANY,
    principalFilter: null,
    hostFilter: null,
    operation: operations.ANY,
    permissionType: permissionTypes.ANY,
  })
  return resources.map(({ resourceType, resourceName, patternType, acls }) => ({
    resource: resourceText({ type: nameIn(resourceTypes, resourceType), name: resourceName, pattern: nameIn(patternTypes, patternType) }),
    entries: acls.map(({ principal, host, operation, permissionType }) => ({
      principal,
      text: entryText({
        principal,
        host,
        operation: nameIn(operations, operation),
        permission: nameIn(permissionTypes, permissionType),
      }),
    })),
  }))
}

async function list(client: AclRequests, { resources, principals }: Wanted & { action: 'list' }, io: ToolIo): Promise<void> {
  const found = new Map<string, Found>()
  for (const resource of resources.length > 0 ? resources : [undefined])
    for (const one of await aclsOf(client, resource)) found.set(one.resource, one)
  const print = (of?: string): void => {
    for (const { resource, entries } of found.values()) {
      const shown = entries.filter(({ principal }) => of === undefined || principal === of)
      if (shown.length > 0) io.out(`Current ACLs for resource \`${resource}\`:\n${shown.map(({ text }) => `\t${text}`).join('\n')}\n\n`)
    }
  }
  if (principals.length === 0) print()
  for (const principal of principals) {
    io.out(`ACLs for principal \`${principal}\`\n`)
    print(principal)
  }
}

async function add(client: AclRequests, rules: readonly Rule[], io: ToolIo): Promise<void> {
  for (const { resource, entries } of rules) {
    const name = resourceText(resource)
    const existing = new Set((await aclsOf(client, resource)).flatMap((found) => found.entries.map(({ text }) => text)))
    for (const entry of entries)
      if (existing.has(entryText(entry))) io.out(`Acl (pattern=${name}, entry=${entryText(entry)}) already exists.\n`)
    const fresh = entries.filter((entry) => !existing.has(entryText(entry)))
    if (fresh.length === 0) continue
    io.out(`Adding ACLs for resource \`${name}\`: \n ${fresh.map((entry) => `\t${entryText(entry)}`).join('\n')}\n\n`)
    const creations = fresh.map(({ principal, host, operation, permission }) => ({
      resourceType: resourceTypes[resource.type],
      resourceName: resource.name,
      resourcePatternType: patternTypes[resource.pattern],
      principal,
      host,
      operation: operations[operation as keyof typeof operations],
      permissionType: permissionTypes[permission],
    }))
    await client.add({ creations })
  }
}

async function remove(client: AclRequests, { rules, isForced }: Wanted & { action: 'add' | 'remove' }, io: ToolIo): Promise<void> {
  const answers = isForced ? undefined : inputLines(io.input)
  for (const { resource, entries } of rules) {
    const name = resourceText(resource)
    if (answers) {
      const which =
        entries.length === 0
          ? `Are you sure you want to delete all ACLs for resource filter \`${name}\`? (y/n)`
          : `Are you sure you want to remove ACLs: \n ${entries.map((entry) => `\t${entryText(entry)}`).join('\n')}\n from resource filter \`${name}\`? (y/n)`
      io.out(`${which}\n`)
      const { value } = await answers.next()
      if (value?.trim().toLowerCase() !== 'y') continue
    }
    const filterFor = (entry: Entry | undefined) => ({
      resourceTypeFilter: resourceTypes[resource.type],
      resourceNameFilter: resource.name,
      patternTypeFilter: patternTypes[resource.pattern],
      principalFilter: entry?.principal ?? null,
      hostFilter: entry?.host ?? null,
      operation: entry ? operations[entry.operation as keyof typeof operations] : operations.ANY,
      permissionType: entry ? permissionTypes[entry.permission] : permissionTypes.ANY,
    })
    const filters = entries.length === 0 ? [filterFor(undefined)] : entries.map(filterFor)
    await client.remove({ filters })
  }
}
runAsProgram(import.meta.url, kafkaAcls)
