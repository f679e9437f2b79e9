/** Decides by ACLs what a client may do. */
import type { Acl, AclResource } from '../metadata/acl-store.ts'
import type { Operation, ResourceType } from '../protocol/acls.ts'

/** The client of a request as ACLs know it. */
export interface AclClient {
  /** `User:NAME` */
  readonly principal: string
  /** The address as Java prints it. */
  readonly host: string
}
/** An allowed operation allows these, too. A denied one denies only itself. */
const impliedBy: Partial<Record<Operation, readonly Operation[]>> = {
  DESCRIBE: ['DESCRIBE', 'READ', 'WRITE', 'DELETE', 'ALTER'],
  DESCRIBE_CONFIGS: ['DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
}
const everything = '*'
/** Stands for the ACLs of a resource that cannot be read: one of them may deny. */
const unreadable: readonly Acl[] = [{ principal: 'User:*', host: everything, operation: 'ALL', permission: 'DENY' }]

export class Acls {
  readonly #literal = new Map<ResourceType, Map<string, readonly Acl[]>>()
  readonly #prefixed = new Map<ResourceType, Map<string, readonly Acl[]>>()
  readonly #allowedWithoutAcl: boolean
  /** Without this limit, a request with a name of 32 KB would cost as many lookups of long texts. */
  #prefixLengthMax = 0

  constructor({ allowedWithoutAcl }: { allowedWithoutAcl: boolean }) {
    this.#allowedWithoutAcl = allowedWithoutAcl
  }

  /** Replaces the ACLs of a resource. */
  set({ type, pattern, name }: AclResource, acls: readonly Acl[] | 'unreadable'): void {
    const table = pattern === 'LITERAL' ? this.#literal : this.#prefixed
    if (pattern !== 'LITERAL') this.#prefixLengthMax = Math.max(this.#prefixLengthMax, name.length)
    let resources = table.get(type)
    if (!resources) table.set(type, (resources = new Map()))
    if (acls === 'unreadable') resources.set(name, unreadable)
    else if (acls.length > 0) resources.set(name, acls)
    else resources.delete(name)
  }
  /** The resources with ACLs. Those that cannot be read have none here. */
  *all(): Generator<{ resource: AclResource; acls: readonly Acl[] }> {
    for (const [pattern, table] of [['LITERAL', this.#literal] as const, ['PREFIXED', this.#prefixed] as const])
      for (const [type, resources] of table)
        for (const [name, acls] of resources) yield { resource: { type, pattern, name }, acls: acls === unreadable ? [] : acls }
  }

  allows(client: AclClient, operation: Operation, type: ResourceType, name: string): boolean {
    const found = this.#of(type, name)
    if (found.length === 0) return this.#allowedWithoutAcl
    const { permits, denies } = { permits: impliedBy[operation] ?? [operation], denies: [operation] }
    let allowed = false
    for (const acls of found)
      for (const acl of acls) {
        if (acl.permission === 'DENY') {
          if (matches(acl, client, denies)) return false
        } else allowed ||= matches(acl, client, permits)
      }
    return allowed
  }
  /** Whether there may be a resource of the type on which the client may do this. */
  allowsOnAny(client: AclClient, operation: Operation, type: ResourceType): boolean {
    const allowed: AclResource[] = []
    const denied: AclResource[] = []
    for (const [pattern, table] of [['LITERAL', this.#literal] as const, ['PREFIXED', this.#prefixed] as const])
      for (const [name, acls] of table.get(type) ?? [])
        for (const acl of acls)
          if (matches(acl, client, [operation])) (acl.permission === 'DENY' ? denied : allowed).push({ type, pattern, name })
    if (denied.some(({ pattern, name }) => pattern === 'LITERAL' && name === everything)) return false
    if (this.#allowedWithoutAcl) return true
    const isDenied = (resource: AclResource): boolean =>
      denied.some(({ pattern, name }) =>
        pattern === 'PREFIXED' ? resource.name.startsWith(name) : resource.pattern === 'LITERAL' && resource.name === name,
      )
    return allowed.some((resource) => (resource.pattern === 'LITERAL' && resource.name === everything) || !isDenied(resource))
  }

  #of(type: ResourceType, name: string): (readonly Acl[])[] {
    const found: (readonly Acl[])[] = []
    const literal = this.#literal.get(type)
    const own = literal?.get(name)
    if (own) found.push(own)
    const all = name === everything ? undefined : literal?.get(everything)
    if (all) found.push(all)
    const prefixed = this.#prefixed.get(type)
    for (let length = 1; prefixed && prefixed.size > 0 && length <= Math.min(name.length, this.#prefixLengthMax); length++) {
      const acls = prefixed.get(name.slice(0, length))
      if (acls) found.push(acls)
    }
    return found
  }
}

const matches = (acl: Acl, { principal, host }: AclClient, wanted: readonly Operation[]): boolean =>
  (acl.operation === 'ALL' || wanted.includes(acl.operation)) &&
  (acl.principal === principal || acl.principal === 'User:*') &&
  (acl.host === everything || acl.host === host)
