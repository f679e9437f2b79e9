/** The members of a group by id and instance id, assigned member ids that are not used yet, and the protocols that all members support. */
import assert from 'node:assert'

/** An assignment strategy that a member supports, with the member's metadata for the leader. */
export interface Protocol {
  readonly name: string
  readonly metadata: Uint8Array
}

export const noBytes: Uint8Array = new Uint8Array(0)

/** What a member sends with each JoinGroup. */
interface Terms {
  readonly protocols: readonly Protocol[]
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
}
interface Identity {
  readonly instanceId: string | null
  readonly clientId: string
  /** As Java prints an address: `/10.0.0.1`. */
  readonly clientHost: string
}

/** The former identity of a replaced static member. It is restored if the replacement cannot be stored. */
interface Predecessor extends Terms {
  readonly id: string
  readonly clientId: string
  readonly clientHost: string
}

export class Member {
  id: string
  readonly instanceId: string | null
  clientId: string
  clientHost: string
  protocols: readonly Protocol[]
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  assignment = noBytes
  /** Tickets of the member's waiting requests. */
  joinTicket: number | undefined
  syncTicket: number | undefined
  /** The member has not received its id and generation yet, so it cannot send heartbeats. */
  isNew = false
  /** The member is removed at this time unless it sends a request. Infinity while a request of it waits for a response. */
  deadline = Infinity
  predecessor: Predecessor | undefined
  /** The waiting JoinGroup is the one that replaced the predecessor, and is answered when that is stored. */
  awaitsTakeover = false

  constructor(id: string, identity: Identity, { protocols, rebalanceTimeoutMs, sessionTimeoutMs }: Terms) {
    this.id = id
    this.instanceId = identity.instanceId
    this.clientId = identity.clientId
    this.clientHost = identity.clientHost
    this.protocols = protocols
    this.rebalanceTimeoutMs = rebalanceTimeoutMs
    this.sessionTimeoutMs = sessionTimeoutMs
  }

  metadataFor(protocol: string): Uint8Array {
    const found = this.protocols.find(({ name }) => name === protocol)
    assert(found, `member ${this.id} does not support the chosen protocol ${protocol}`)
    return found.metadata
  }
  /** Whether the protocols, their order and their metadata are the same. */
  matches(protocols: readonly Protocol[]): boolean {
    return (
      this.protocols.length === protocols.length &&
      this.protocols.every(
        ({ name, metadata }, index) => name === protocols[index].name && Buffer.compare(metadata, protocols[index].metadata) === 0,
      )
    )
  }
}

export class Members {
  readonly #byId = new Map<string, Member>()
  readonly #idByInstance = new Map<string, string>()
  /** Number of members that support each protocol. */
  readonly #supporters = new Map<string, number>()
  /** Member ids assigned with MEMBER_ID_REQUIRED, with the time at which they expire, oldest first. */
  readonly pending = new Map<string, number>()

  get size(): number {
    return this.#byId.size
  }
  get(id: string): Member | undefined {
    return this.#byId.get(id)
  }
  has(id: string): boolean {
    return this.#byId.has(id)
  }
  idOfInstance(instanceId: string): string | undefined {
    return this.#idByInstance.get(instanceId)
  }
  [Symbol.iterator](): MapIterator<Member> {
    return this.#byId.values()
  }
  first(): Member | undefined {
    return this.#byId.values().next().value
  }
  countAwaitingJoin(): number {
    let count = 0
    for (const member of this) if (member.joinTicket !== undefined) count++
    return count
  }
  allAwaitJoin(): boolean {
    for (const member of this) if (member.joinTicket === undefined) return false
    return true
  }
  rebalanceTimeoutMs(): number {
    let max = 0
    for (const member of this) max = Math.max(max, member.rebalanceTimeoutMs)
    return max
  }

  add(member: Member): void {
    assert(!this.#byId.has(member.id))
    if (member.instanceId !== null) {
      assert(!this.#idByInstance.has(member.instanceId))
      this.#idByInstance.set(member.instanceId, member.id)
    }
    this.#byId.set(member.id, member)
    this.#count(member.protocols, 1)
    this.pending.delete(member.id)
  }
  remove(member: Member): void {
    if (!this.#byId.delete(member.id)) return
    this.#count(member.protocols, -1)
    if (member.instanceId !== null) this.#idByInstance.delete(member.instanceId)
  }
  clear(): void {
    for (const member of this) this.remove(member)
    this.pending.clear()
  }
  /** Gives a static member a new member id. */
  rename(member: Member, id: string): void {
    assert(member.instanceId !== null)
    this.#byId.delete(member.id)
    member.id = id
    this.#byId.set(id, member)
    this.#idByInstance.set(member.instanceId, id)
  }
  update(member: Member, { protocols, rebalanceTimeoutMs, sessionTimeoutMs }: Terms): void {
    this.#count(member.protocols, -1)
    member.protocols = protocols
    this.#count(protocols, 1)
    member.rebalanceTimeoutMs = rebalanceTimeoutMs
    member.sessionTimeoutMs = sessionTimeoutMs
  }
  #count(protocols: readonly Protocol[], by: 1 | -1): void {
    for (const name of new Set(protocols.map((protocol) => protocol.name))) {
      const count = (this.#supporters.get(name) ?? 0) + by
      if (count === 0) this.#supporters.delete(name)
      else this.#supporters.set(name, count)
    }
  }

  /** Whether all members support one of these protocols. */
  supportAny(protocols: readonly Protocol[]): boolean {
    return protocols.some(({ name }) => (this.#supporters.get(name) ?? 0) === this.size)
  }
  /** The protocol that most members prefer among those that all support. With equal votes, the first one. */
  selectProtocol(): string {
    const votes = new Map<string, number>()
    for (const member of this) {
      const choice = member.protocols.find(({ name }) => this.#supporters.get(name) === this.size)
      assert(choice, `member ${member.id} shares no protocol with the others`)
      votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1)
    }
    let best: string | undefined
    for (const [name, count] of votes) if (best === undefined || count > (votes.get(best) ?? 0)) best = name
    assert(best !== undefined, 'a protocol is chosen among members')
    return best
  }
}
