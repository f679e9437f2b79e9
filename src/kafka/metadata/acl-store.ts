/** The ACLs of the cluster, which all brokers share. */
import type { Operation, ResourceType } from '../protocol/acls.ts'

export interface AclStore {
  /** Passes on the ACLs of each resource: all before it resolves, then each change. Rejects if they cannot be loaded. */
  follow(receive: AclReceiver): Promise<void>
  stop(): Promise<void>
  /** The reason why no ACLs can be stored for a resource of this name, or undefined. */
  nameFault(name: string): string | undefined
  /**
   * Replaces the ACLs of a resource by what `edit` makes of them. It runs again after a conflict with another broker. Resolves when this
   * broker has received the result; the others follow. Rejects with an UnreadableError if the stored ACLs cannot be read.
   */
  change(resource: AclResource, edit: (acls: readonly Acl[]) => readonly Acl[]): Promise<void>
}
export type AclReceiver = (resource: AclResource, acls: readonly Acl[] | 'unreadable') => void

export const aclPatterns = ['LITERAL', 'PREFIXED'] as const
export type AclPattern = (typeof aclPatterns)[number]
/** `PREFIXED` stands for every resource whose name begins like this, and the literal name `*` for all. */
export interface AclResource {
  readonly type: ResourceType
  readonly pattern: AclPattern
  readonly name: string
}
export interface Acl {
  /** `User:NAME`, or `User:*` for everyone. */
  readonly principal: string
  /** An address, or `*` for every one. */
  readonly host: string
  readonly operation: Operation
  readonly permission: 'ALLOW' | 'DENY'
}
