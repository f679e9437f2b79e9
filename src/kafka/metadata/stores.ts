/** All that a broker reads from and writes to the cluster's metadata. `test/kafka/metadata/stores-suite.ts` tests an implementation. */
import type { AclStore } from './acl-store.ts'
import type { ConfigStore } from './config-store.ts'
import type { Member, Membership, Registrar } from './membership.ts'
import type { TokenStore } from './token-store.ts'
import type { TopicStore } from './topic-store.ts'

export interface MetadataStores {
  readonly topics: TopicStore
  readonly configs: ConfigStore
  readonly acls: AclStore
  readonly tokens: TokenStore
  readonly producerIds: ProducerIdStore
  readonly membership: Membership
  registrarOf(member: Member): Registrar
  /** To be called after the registrar and the stores that are followed have stopped. */
  close(): Promise<void>
}
export interface ProducerIdStore {
  /** A block of ids that no other call in the cluster returns. */
  takeProducerIds(brokerId: number): Promise<{ start: number; length: number }>
}
/** The offsets of OffsetCommit v0 and OffsetFetch v0, which no group coordinator knows. Only a cluster with ZooKeeper has them. */
export interface OldOffsetStore {
  committedOffset(group: string, topic: string, partition: number): Promise<number | undefined>
  setCommittedOffset(group: string, topic: string, partition: number, offset: number): Promise<void>
}
