/** ACLs and filters in requests: numbers instead of names. */
import type { Acl, AclPattern, AclResource, AclStore } from '../metadata/acl-store.ts'
import { UnreadableError } from '../metadata/store-errors.ts'
import {
  clusterName,
  nameIn,
  operations,
  patternTypes,
  permissionTypes,
  resourceTypes,
  type Operation,
  type ResourceType,
} from '../protocol/acls.ts'
import type { RequestOf } from '../protocol/api.ts'
import type { CreateAcls } from '../protocol/create-acls.ts'
import { errors } from '../protocol/errors.ts'
import type { DescribeAcls } from '../protocol/describe-acls.ts'

interface AclFilter {
  matchesResource(resource: AclResource): boolean
  readonly matchesAcl: (acl: Acl) => boolean
}
const any = 1

/** The result for a resource whose ACLs cannot be read, and so cannot be changed either. */
export function notChanged(error: unknown): { errorCode: number; errorMessage: string } {
  if (!(error instanceof UnreadableError)) throw error
  return {
    errorCode: errors.unknownServerError.code,
    errorMessage: `${error.message}. Delete the ${error.entryKind} and add the ACLs again`,
  }
}
export const sameAcl = (one: Acl, other: Acl): boolean =>
  one.principal === other.principal && one.host === other.host && one.operation === other.operation && one.permission === other.permission

/** The ACL and its resource, or the reason why it cannot be stored. */
export function bindingOf(
  creation: RequestOf<typeof CreateAcls>['creations'][number],
  store: AclStore,
): { resource: AclResource; acl: Acl } | string {
  const { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType } = creation
  const is = (table: Readonly<Record<string, number>>, code: number): boolean => code !== any && Object.values(table).includes(code)
  if (!is(resourceTypes, resourceType)) return `an ACL is for one type of resource, not for ${nameIn(resourceTypes, resourceType)}`
  if (resourcePatternType !== patternTypes.LITERAL && resourcePatternType !== patternTypes.PREFIXED)
    return `an ACL has the pattern type LITERAL or PREFIXED, not ${nameIn(patternTypes, resourcePatternType)}`
  if (!is(operations, operation)) return `an ACL has one operation, not ${nameIn(operations, operation)}`
  if (!is(permissionTypes, permissionType)) return `an ACL has the permission ALLOW or DENY, not ${nameIn(permissionTypes, permissionType)}`
  const type = nameIn(resourceTypes, resourceType) as ResourceType
  if (type === 'CLUSTER' && resourceName !== clusterName) return `The only valid name for the CLUSTER resource is ${clusterName}`
  if (resourceName === '') return 'Invalid empty resource name'
  const fault = store.nameFault(resourceName)
  if (fault !== undefined) return fault
  if (!/^[^:]+:./.test(principal)) return `the principal '${principal}' does not have the form User:NAME`
  if (host === '') return "the host is empty; '*' stands for every address"
  return {
    resource: { type, pattern: nameIn(patternTypes, resourcePatternType) as AclPattern, name: resourceName },
    acl: {
      principal,
      host,
      operation: nameIn(operations, operation) as Operation,
      permission: permissionType === permissionTypes.DENY ? 'DENY' : 'ALLOW',
    },
  }
}

/** The reason if the filter has a number that is not known. */
export function filterOf(request: RequestOf<typeof DescribeAcls>): AclFilter | string {
  const {
    resourceTypeFilter,
    resourceNameFilter: name,
    patternTypeFilter,
    principalFilter,
    hostFilter,
    operation,
    permissionType,
  } = request
  for (const [table, code, what] of [
    [resourceTypes, resourceTypeFilter, 'resource type'],
    [patternTypes, patternTypeFilter, 'pattern type'],
    [operations, operation, 'operation'],
    [permissionTypes, permissionType, 'permission'],
  ] as const)
    if (!Object.values<number>(table).includes(code)) return `the filter has the unknown ${what} ${code}`
  const isAffected = (resource: AclResource): boolean =>
    resource.name === name || (resource.pattern === 'PREFIXED' ? name!.startsWith(resource.name) : resource.name === '*')
  return {
    matchesResource(resource) {
      if (resourceTypeFilter !== any && resourceTypeFilter !== resourceTypes[resource.type]) return false
      if (patternTypeFilter === patternTypes.MATCH) return name === null || isAffected(resource)
      return (
        (patternTypeFilter === any || patternTypeFilter === patternTypes[resource.pattern]) && (name === null || name === resource.name)
      )
    },
    matchesAcl: (acl) =>
      (principalFilter === null || principalFilter === acl.principal) &&
      (hostFilter === null || hostFilter === acl.host) &&
      (operation === any || operation === operations[acl.operation]) &&
      (permissionType === any || permissionType === permissionTypes[acl.permission]),
  }
}

export const numbersOf = ({ type, pattern, name }: AclResource, { principal, host, operation, permission }: Acl) => ({
  resourceType: resourceTypes[type],
  resourceName: name,
  patternType: patternTypes[pattern],
  principal,
  host,
  operation: operations[operation],
  permissionType: permissionTypes[permission],
})
