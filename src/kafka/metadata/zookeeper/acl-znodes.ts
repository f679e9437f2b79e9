/** The znodes of ACLs: one for each resource, and the notifications about their changes. */
import { operations, resourceTypes, type ResourceType } from '../../protocol/acls.ts'
import type { Acl, AclPattern, AclResource } from '../acl-store.ts'
import { asInteger, asList, asObject, asText, encodeZnode, parseZnode, ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'

/** `TRANSACTIONAL_ID` is `TransactionalId` in paths and znodes. */
const camel = (name: string): string => name.toLowerCase().replace(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase())
/** Older releases have written names in other cases. */
function named<Name extends string>(names: readonly Name[], text: string): Name | undefined {
  const plain = text.replaceAll('_', '').toUpperCase()
  return names.find((name) => name.replaceAll('_', '') === plain)
}
export const aclTypes = (Object.keys(resourceTypes) as (keyof typeof resourceTypes)[]).filter((type) => type !== 'ANY')
const operationNames = (Object.keys(operations) as (keyof typeof operations)[]).filter((operation) => operation !== 'ANY')

export const aclTypePath = (pattern: AclPattern, type: ResourceType): string => `${paths.acls[pattern]}/${camel(type)}`
export const aclPath = ({ type, pattern, name }: AclResource): string => `${aclTypePath(pattern, type)}/${name}`

export function encodeAcls(acls: readonly Acl[]): Buffer {
  return encodeZnode({
    version: 1,
    acls: acls.map(({ principal, host, operation, permission }) => ({
      principal,
      permissionType: camel(permission),
      operation: camel(operation),
      host,
    })),
  })
}
/** Throws a ZnodeError unless every ACL can be read: the missing one may be the one that denies. */
export function decodeAcls(path: string, data: Uint8Array | null): Acl[] {
  if (data === null || data.length === 0) return []
  const json = parseZnode(path, data)
  if (asInteger(path, 'version', json.version) !== 1)
    throw new ZnodeError(path, `has version ${JSON.stringify(json.version)}; this broker reads version 1`)
  return asList(path, 'acls', json.acls).map((item) => {
    const acl = asObject(path, 'an ACL', item)
    const operation = named(operationNames, asText(path, 'operation', acl.operation))
    const permission = named(['ALLOW', 'DENY'], asText(path, 'permissionType', acl.permissionType))
    if (operation === undefined || permission === undefined)
      throw new ZnodeError(path, `has an ACL with operation ${String(acl.operation)} and permission ${String(acl.permissionType)}`)
    return { principal: asText(path, 'principal', acl.principal), host: asText(path, 'host', acl.host), operation, permission }
  })
}

/** Notifications about literal resources are plain text. */
export function encodeAclChange({ type, pattern, name }: AclResource): Buffer {
  return pattern === 'LITERAL'
    ? Buffer.from(`${type}:${name}`)
    : encodeZnode({ version: 1, resourceType: type, name, patternType: pattern })
}
export function decodeAclChange(pattern: AclPattern, notification: string, data: Uint8Array | null): AclResource {
  const path = `${paths.aclChanges[pattern]}/${notification}`
  const text = Buffer.from(data ?? []).toString('utf8')
  const json = pattern === 'LITERAL' ? undefined : parseZnode(path, data)
  const colon = text.indexOf(':')
  const name = json ? asText(path, 'name', json.name) : text.slice(colon + 1)
  const type = named(aclTypes, json ? asText(path, 'resourceType', json.resourceType) : text.slice(0, Math.max(0, colon)))
  if (type === undefined || name === '') throw new ZnodeError(path, `refers to '${text.slice(0, 80)}', which is no resource`)
  return { type, pattern, name }
}
