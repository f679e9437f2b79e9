/** Quotas of users, client ids and addresses in ZooKeeper, and the requests that show and change them (KIP-546). */
import { isIP } from 'node:net'
import { formatDouble } from '../config/definition.ts'
import { defaultEntity } from '../metadata/zookeeper/config-znodes.ts'
import type { KafkaZooKeeper } from '../metadata/zookeeper/kafka-zookeeper.ts'
import { desanitize, sanitize, type ConfigType } from '../metadata/zookeeper/znode-paths.ts'
import { ZnodeError } from '../metadata/zookeeper/znode-json.ts'
import type { AlterClientQuotasRequest } from '../protocol/alter-client-quotas.ts'
import type { DescribeClientQuotasRequest, DescribeClientQuotasResponse } from '../protocol/describe-client-quotas.ts'
import { errors, type KafkaError } from '../protocol/errors.ts'
import { quotaKinds } from '../security/client-quotas.ts'
import { addressQuota } from '../security/connection-quotas.ts'

type Component = DescribeClientQuotasRequest['components'][number]
type Entry = NonNullable<DescribeClientQuotasResponse['entries']>[number]
/** A null name stands for the default. */
type Entity = Entry['entity']
type Operation = AlterClientQuotasRequest['entries'][number]['ops'][number]
export type QuotaRefusal = Pick<KafkaError, 'code' | 'message'>
interface QuotaNode {
  readonly type: ConfigType
  /** As in the znode's path. */
  readonly name: string
}

const entityTypes = { user: 'user', client: 'client-id', ip: 'ip' } as const
const matchTypes = { exact: 0, default: 1, any: 2 } as const
const quotasOf = (type: ConfigType): readonly string[] => (type === 'ips' ? [addressQuota] : quotaKinds)
const wholeNumbers: readonly string[] = ['producer_byte_rate', 'consumer_byte_rate', addressQuota]

const invalid = (message: string): QuotaRefusal => ({ code: errors.invalidRequest.code, message })
const nameIn = (path: string): string | null => (path === defaultEntity ? null : desanitize(path))
const pathOf = (name: string | null): string => (name === null ? defaultEntity : sanitize(name))

// ---- describing

export function refusalOfFilter(components: readonly Component[]): QuotaRefusal | undefined {
  const types = components.map(({ entityType }) => entityType)
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') return invalid('Unexpected empty filter component entity type')
    if (!Object.values<string>(entityTypes).includes(entityType))
      return { code: errors.unsupportedVersion.code, message: `Custom entity type '${entityType}' not supported` }
    if (types.indexOf(entityType) !== types.lastIndexOf(entityType)) return invalid(`Duplicate ${entityType} filter component entity type`)
    if (!Object.values<number>(matchTypes).includes(matchType))
      return invalid(`a filter for ${entityType} has match type ${matchType}; 0 is a name, 1 the default, 2 any`)
    if (matchType === matchTypes.exact && match === null) return invalid(`a filter for the name of a ${entityType} has no name`)
  }
  if (types.includes(entityTypes.ip) && types.length > 1)
    return invalid(
      'Invalid entity filter component combination, IP filter component should not be used with user or clientId filter component.',
    )
  return undefined
}

/** The entities that may have quotas. */
export async function quotaNodes(zookeeper: KafkaZooKeeper): Promise<(QuotaNode & { readonly entity: Entity })[]> {
  const found: (QuotaNode & { readonly entity: Entity })[] = []
  const add = (type: ConfigType, name: string, entity: Entity): void => void found.push({ type, name, entity })
  const users = await zookeeper.entityNames('users')
  const clientsOfUsers = await zookeeper.each(users, async (user) => ({ user, clients: await zookeeper.clientNamesOf(user) }))
  for (const { user, clients } of clientsOfUsers) {
    const part = { entityType: entityTypes.user, entityName: nameIn(user) }
    add('users', user, [part])
    for (const client of clients)
      add('users', `${user}/clients/${client}`, [part, { entityType: entityTypes.client, entityName: nameIn(client) }])
  }
  for (const client of await zookeeper.entityNames('clients'))
    add('clients', client, [{ entityType: entityTypes.client, entityName: nameIn(client) }])
  for (const ip of await zookeeper.entityNames('ips')) add('ips', ip, [{ entityType: entityTypes.ip, entityName: nameIn(ip) }])
  return found
}
export async function describeQuotas(zookeeper: KafkaZooKeeper, { components, strict }: DescribeClientQuotasRequest): Promise<Entry[]> {
  const wanted = ({ entity }: { entity: Entity }): boolean =>
    (!strict || entity.length === components.length) && components.every((component) => entity.some((part) => matches(component, part)))
  const entries = await zookeeper.each((await quotaNodes(zookeeper)).filter(wanted), async ({ type, name, entity }) => {
    const config = await zookeeper.readableConfig(type, name)
    const quotas = config instanceof ZnodeError ? [] : Object.entries(config).filter(([key]) => quotasOf(type).includes(key))
    return { entity, values: quotas.map(([key, value]) => ({ key, value: Number(value) })) }
  })
  return entries.filter(({ values }) => values.length > 0)
}
function matches({ entityType, matchType, match }: Component, part: Entity[number]): boolean {
  if (part.entityType !== entityType) return false
  return matchType === matchTypes.any || part.entityName === (matchType === matchTypes.default ? null : match)
}

// ---- altering

/** The znode that holds the quotas of an entity. */
export function nodeOf(entity: Entity): QuotaNode | QuotaRefusal {
  if (entity.length === 0) return invalid('Invalid empty client quota entity')
  const parts = new Map<string, string>()
  for (const { entityType, entityName } of entity) {
    if (!Object.values<string>(entityTypes).includes(entityType)) return invalid(`Unhandled client quota entity type: ${entityType}`)
    if (entityName === '') return invalid(`Empty ${entityType} not supported`)
    if (parts.has(entityType)) return invalid(`the entity names two of type ${entityType}`)
    if (entityType === entityTypes.ip && entityName !== null && isIP(entityName) === 0)
      return invalid(`${entityName} is not a valid IP address`)
    parts.set(entityType, pathOf(entityName))
  }
  const [user, client, ip] = [entityTypes.user, entityTypes.client, entityTypes.ip].map((type) => parts.get(type))
  if (ip !== undefined)
    return parts.size === 1
      ? { type: 'ips', name: ip }
      : invalid('Invalid quota entity combination, IP entity should not be used with user/client ID entity.')
  if (user === undefined) return { type: 'clients', name: client! }
  return { type: 'users', name: client === undefined ? user : `${user}/clients/${client}` }
}

/** The entity's configuration after the operations, or the error. */
export function altered(
  type: ConfigType,
  stored: Readonly<Record<string, string>>,
  operations: readonly Operation[],
): { readonly config: Record<string, string> } | QuotaRefusal {
  const config = { ...stored }
  for (const { key, value, remove } of operations) {
    if (remove) delete config[key]
    else if (!quotasOf(type).includes(key)) return invalid(`Invalid configuration key ${key}`)
    else if (!(value >= 0)) return invalid(`${key} is ${value}; a quota is 0 or more`)
    else if (!wholeNumbers.includes(key)) config[key] = formatDouble(value)
    else if (Number.isSafeInteger(value)) config[key] = String(value)
    else return invalid(`Configuration ${key} must be a ${key === addressQuota ? 'Int' : 'Long'} value`)
  }
  return { config }
}
