/** The answers to the requests about ACLs, from the ACLs of the cluster. `authorizer` is undefined in a cluster without one. */
import type { Acl } from '../metadata/acl-store.ts'
import type { RequestOf } from '../protocol/api.ts'
import type { CreateAcls } from '../protocol/create-acls.ts'
import type { DeleteAcls } from '../protocol/delete-acls.ts'
import type { DescribeAcls } from '../protocol/describe-acls.ts'
import { errors } from '../protocol/errors.ts'
import type { Authorizer } from '../security/authorizer.ts'
import { bindingOf, filterOf, notChanged, numbersOf, sameAcl } from './acl-requests.ts'

type Source = Pick<Authorizer, 'acls' | 'store'> | undefined

/** Without an authorizer, tools take SECURITY_DISABLED for a cluster without ACLs. */
export function findAcls(authorizer: Source, request: RequestOf<typeof DescribeAcls>) {
  const refused = (errorCode: number, errorMessage: string) => ({ errorCode, errorMessage, resources: [] })
  if (!authorizer) return refused(errors.securityDisabled.code, 'No Authorizer is configured on the broker')
  const filter = filterOf(request)
  if (typeof filter === 'string') return refused(errors.invalidRequest.code, filter)
  const found = [...authorizer.acls.all()].map(({ resource, acls }) => ({
    resource,
    acls: filter.matchesResource(resource) ? acls.filter(filter.matchesAcl) : [],
  }))
  return {
    errorCode: 0,
    errorMessage: null,
    resources: found
      .filter(({ acls }) => acls.length > 0)
      .map(({ resource, acls }) => {
        const { resourceType, resourceName, patternType } = numbersOf(resource, acls[0])
        return {
          resourceType,
          resourceName,
          patternType,
          acls: acls.map((acl) => {
            const { principal, host, operation, permissionType } = numbersOf(resource, acl)
            return { principal, host, operation, permissionType }
          }),
        }
      }),
  }
}

export async function addAcls(authorizer: Source, { creations }: RequestOf<typeof CreateAcls>) {
  const results = []
  // In sequence, because several ACLs may belong to the same resource.
  for (const creation of creations) {
    const binding = authorizer ? bindingOf(creation, authorizer.store) : 'No Authorizer is configured.'
    if (typeof binding === 'string')
      results.push({ errorCode: (authorizer ? errors.invalidRequest : errors.securityDisabled).code, errorMessage: binding })
    else {
      const { resource, acl } = binding
      const added = authorizer!.store.change(resource, (acls) => (acls.some((other) => sameAcl(other, acl)) ? acls : [...acls, acl]))
      results.push(await added.then(() => ({ errorCode: 0, errorMessage: null }), notChanged))
    }
  }
  return { results }
}

/** Deletes the ACLs that match each filter, and returns them. */
export async function removeAcls(authorizer: Source, { filters }: RequestOf<typeof DeleteAcls>) {
  const filterResults = []
  for (const request of filters) {
    const filter = authorizer ? filterOf(request) : 'No Authorizer is configured.'
    if (typeof filter === 'string') {
      const { code } = authorizer ? errors.invalidRequest : errors.securityDisabled
      filterResults.push({ errorCode: code, errorMessage: filter, matchingAcls: [] })
      continue
    }
    const matchingAcls = []
    let failure: { errorCode: number; errorMessage: string } | undefined
    for (const { resource } of [...authorizer!.acls.all()].filter((known) => filter.matchesResource(known.resource))) {
      let deleted: readonly Acl[] = []
      const change = authorizer!.store.change(resource, (acls) => {
        deleted = acls.filter(filter.matchesAcl)
        return deleted.length === 0 ? acls : acls.filter((acl) => !filter.matchesAcl(acl))
      })
      failure ??= await change.then(() => undefined, notChanged)
      for (const acl of deleted) matchingAcls.push({ errorCode: 0, errorMessage: null, ...numbersOf(resource, acl) })
    }
    filterResults.push({ errorCode: 0, errorMessage: null, ...failure, matchingAcls })
  }
  return { filterResults }
}
