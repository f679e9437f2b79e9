/** The requests that show and change the quotas of users, client ids and addresses (KIP-546). */
import { isIP } from 'node:net'
import { formatDouble } from '../config/definition.ts'
import { defaultEntity, desanitize, sanitize, type ConfigType, type ConfigStore, type ConfigChange } from '../metadata/config-store.ts'
import { UnreadableError } from '../metadata/store-errors.ts'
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

export const quotaTypes = ['users', 'clients', 'ips'] as const

function entityOf(type: (typeof quotaTypes)[number], name: string): Entity {
  const [first, client] = name.split('/clients/')
  const entityType = { users: entityTypes.user, clients: entityTypes.client, ips: entityTypes.ip }[type]
  const part = { entityType, entityName: nameIn(first) }
  return client === undefined ? [part] : [part, { entityType: entityTypes.client, entityName: nameIn(client) }]
}
export async function describeQuotas(configs: ConfigStore, { components, strict }: DescribeClientQuotasRequest): Promise<Entry[]> {
  const isWanted = (entity: Entity): boolean =>
    (!strict || entity.length === components.length) && components.every((component) => entity.some((part) => matches(component, part)))
  const entries: Entry[] = []
  for (const type of quotaTypes)
    for (const [name, config] of await configs.all(type, (each) => isWanted(entityOf(type, each)))) {
      const quotas = config instanceof UnreadableError ? [] : Object.entries(config).filter(([key]) => quotasOf(type).includes(key))
      if (quotas.length > 0)
        entries.push({ entity: entityOf(type, name), values: quotas.map(([key, value]) => ({ key, value: Number(value) })) })
    }
  return entries
}
function matches({ entityType, matchType, match }: Component, part: Entity[number]): boolean {
  if (part.entityType !== entityType) return false
  return matchType === matchTypes.any || part.entityName === (matchType === matchTypes.default ? null : match)
}

// ---- altering

/** The configuration that holds the quotas of an entity. */
export function configOf(entity: Entity): ConfigChange | QuotaRefusal {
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
      ? { type: 'ips', entity: ip }
      : invalid('Invalid quota entity combination, IP entity should not be used with user/client ID entity.')
  if (user === undefined) return { type: 'clients', entity: client! }
  return { type: 'users', entity: client === undefined ? user : `${user}/clients/${client}` }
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
