/**
 * The leader's part of ZAB as a state machine: it establishes a new epoch, synchronizes each learner, and replicates transactions. This is
 * the protocol of Apache's `Leader` and `LearnerHandler`. Inputs are packets, ticks and finished work; outputs are packets and work to do.
 * The machine waits for each `persist`. The driver gives each learner's connection a key.
 */
import { hex, lowOf } from '../../wire/int64.ts'
import { AckSets, type AckSet } from './acknowledgements.ts'
import { Backlog } from '../protocol/backlog.ts'
import type { CommittedTransaction } from './committed-log.ts'
import { LearnerInfo, packetType, type QuorumPacket } from '../protocol/quorum.ts'
import { epochOf, zxidOf } from '../protocol/zxid.ts'
import { packetOf, protocolVersion } from './learner.ts'
import { formatQuorumConfig, hasQuorumInAll, type QuorumConfig } from './quorum-config.ts'
import { reconfigurationIn, staysLeader, successorOf } from './reconfiguration.ts'
import { historyNeeded, joined, synchronizationOf } from './synchronization.ts'
import { lostEpoch, lostZxid } from './vote.ts'

export interface LeaderFacts {
  readonly serverId: number
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  /** The zxid of the last transaction in the log. All transactions in the log are committed once a quorum has them. */
  readonly lastZxid: bigint
  /** The configuration in force. A server in no configuration may copy the transactions, and has no vote. */
  readonly config: QuorumConfig
  /** A proposed configuration, which an earlier leader may have committed. Until it is in force, everything needs a quorum of both. */
  readonly lastSeen?: QuorumConfig | undefined
  /** If false, the configuration never changes and has no version. */
  readonly reconfigEnabled?: boolean
  /** Returns the last committed transactions, up to the last one applied. Called for each learner that is synchronized. */
  readonly committed: () => readonly CommittedTransaction[]
  /** Returns the zxid of the last transaction applied on this server. */
  readonly lastProcessed: () => bigint
  readonly tickMs: number
  /** In ticks. */
  readonly initLimit: number
  readonly syncLimit: number
  readonly forceSnapshot?: boolean
  /** Monotonic ms. */
  readonly now: number
}
type LearnerKey = number
export type LeaderInput =
  | { readonly kind: 'packet'; readonly from: LearnerKey; readonly packet: QuorumPacket; readonly now: number }
  | { readonly kind: 'disconnected'; readonly from: LearnerKey }
  /** The epoch of a `persist` is durable. */
  | { readonly kind: 'persisted'; readonly name: 'acceptedEpoch' | 'currentEpoch' }
  | { readonly kind: 'propose'; readonly transaction: CommittedTransaction; readonly now: number }
  /** The transactions up to this zxid are durable on this server. */
  | { readonly kind: 'logged'; readonly zxid: bigint }
  /** The result of `readHistory`. Undefined if the logs do not have all of it. */
  | { readonly kind: 'history'; readonly from: LearnerKey; readonly transactions: readonly CommittedTransaction[] | undefined }
  /** Every half tick. */
  | { readonly kind: 'ticked'; readonly now: number }
export type LeaderOutput =
  | { readonly kind: 'send'; readonly to: readonly LearnerKey[]; readonly packet: QuorumPacket }
  /** Send SNAP with this zxid, then the current tree, then all later packets for the learner. */
  | { readonly kind: 'sendSnapshot'; readonly to: LearnerKey; readonly zxid: bigint }
  /**
   * Read the transactions that this learner lacks from the logs, from the one at or before `from` up to `below`. Then give the input
   * `history`.
   */
  | { readonly kind: 'readHistory'; readonly to: LearnerKey; readonly from: bigint; readonly below: bigint }
  /** Make the epoch durable. Then give the input `persisted`. */
  | { readonly kind: 'persist'; readonly name: 'acceptedEpoch' | 'currentEpoch'; readonly epoch: number }
  /** The epoch is established. Serve clients, and number their transactions from `zxid` + 1. */
  | { readonly kind: 'lead'; readonly epoch: number; readonly zxid: bigint }
  /** Apply the oldest proposal that is not applied yet. */
  | { readonly kind: 'commit'; readonly zxid: bigint }
  /** A write or a sync from a learner's client. */
  | { readonly kind: 'request'; readonly from: LearnerKey; readonly packet: QuorumPacket }
  | { readonly kind: 'revalidate'; readonly from: LearnerKey; readonly packet: QuorumPacket }
  /** The sessions that were active on a learner since its last response to a ping. */
  | { readonly kind: 'alive'; readonly from: LearnerKey; readonly sessions: Buffer }
  /** A second connection with the id of a connected server. */
  | { readonly kind: 'double'; readonly learner: LearnerKey; readonly serverId: number }
  | { readonly kind: 'close'; readonly learner: LearnerKey; readonly reason: string }
  /** This configuration is proposed. It must be durable before this server's log counts as acknowledged. */
  | { readonly kind: 'configSeen'; readonly config: QuorumConfig }
  /** This configuration is in force now. */
  | { readonly kind: 'configActivated'; readonly config: QuorumConfig }
  /** Another server leads. Close the connections of all clients after the responses to what is committed. */
  | { readonly kind: 'dismissClients' }
  /** Stop leading. The successor, if there is one, leads without an election. */
  | { readonly kind: 'abdicate'; readonly reason: string; readonly successor?: number | undefined }

interface LearnerState {
  readonly key: LearnerKey
  serverId: number
  role: 'follower' | 'observer'
  phase: 'introduction' | 'held' | 'epoch' | 'epochAcknowledged' | 'readingHistory' | 'synchronizing' | 'synced'
  acceptedEpoch: number
  lastZxid: bigint
  hasUpToDate: boolean
  lastTick: number
  /** The half tick of its last packet, and the one in which it was held back; see `#reviewHeld`. */
  heardAt: number
  heldSince: number
  deadline: number
  /** Since when the proposal after `acknowledged` waits for this learner. Undefined if none does. */
  waitedSince: number | undefined
  acknowledged: bigint
  newest: bigint
}
interface Proposal {
  readonly transaction: CommittedTransaction
  acknowledged: AckSet
  /** The configurations at the time of the proposal, of which each needs a quorum. */
  readonly configs: readonly QuorumConfig[]
  /** The configuration in the transaction, if it is a reconfiguration. */
  readonly config: QuorumConfig | undefined
}

/** The last counter of an epoch, as a signed number. The zxid after it belongs to the next epoch. */
const counterMax = -1
const epochMax = 0x7fff_ffff

export class Leader {
  readonly #facts: LeaderFacts
  readonly #learners = new Map<LearnerKey, LearnerState>()
  #phase:
    | 'discovery'
    | 'acceptedEpoch'
    | 'epochAcknowledgement'
    | 'currentEpoch'
    | 'synchronization'
    | 'broadcast'
    | 'handingOver'
    | 'ended' = 'discovery'
  #config: QuorumConfig
  #lastSeen: QuorumConfig
  /** The configuration in force and, if there is one, the proposed one. */
  #active: readonly QuorumConfig[] = []
  #successor: number | undefined
  #handOverTick = 0
  #epoch: number
  /** The servers that have reported their accepted epoch, acknowledged the new epoch, and acknowledged NEWLEADER. */
  readonly #connecting: Set<number>
  readonly #electing: Set<number>
  readonly #synced: Set<number>
  /** The proposals that are not committed, oldest first. */
  readonly #outstanding = new Backlog<Proposal>()
  readonly #ackSets = new AckSets()
  /** The number of outstanding proposals, from the oldest on, that are durable on this server. */
  #loggedCount = 0
  #lastProposed: bigint
  #syncs = new Map<bigint, LearnerKey[]>()
  #tick = 0
  #isHalf = false
  #halfTicks = 0

  constructor(facts: LeaderFacts) {
    this.#facts = facts
    this.#epoch = facts.acceptedEpoch
    this.#config = facts.config
    this.#lastSeen = facts.lastSeen ?? facts.config
    this.#agreeing()
    this.#connecting = new Set([facts.serverId])
    this.#electing = new Set([facts.serverId])
    this.#synced = new Set([facts.serverId])
    this.#lastProposed = facts.lastZxid
  }

  get epoch(): number {
    return this.#epoch
  }
  /** The configuration in force and the latest proposed one. They differ only during a reconfiguration. */
  get configs(): { readonly committed: QuorumConfig; readonly lastSeen: QuorumConfig } {
    return { committed: this.#config, lastSeen: this.#lastSeen }
  }
  /** Whether a quorum of this configuration is synchronized, not counting the servers in `without`. */
  isSynced(config: QuorumConfig, without: ReadonlySet<number>): boolean {
    const synced = new Set([this.#facts.serverId])
    for (const { serverId, role, phase, deadline } of this.#learners.values())
      if (role === 'follower' && phase === 'synced' && this.#tick <= deadline) synced.add(serverId)
    for (const id of without) synced.delete(id)
    return hasQuorumInAll([config], synced)
  }
  #agreeing(): void {
    this.#active = this.#lastSeen.version > this.#config.version ? [this.#config, this.#lastSeen] : [this.#config]
  }
  /** The simulation overrides this method to plant a bug. */
  protected isQuorum(servers: ReadonlySet<number>, configs: readonly QuorumConfig[] = this.#active): boolean {
    return hasQuorumInAll(configs, servers)
  }
  #isVoter(server: number): boolean {
    return this.#active.some(({ voters }) => voters.has(server))
  }
  #isMember(server: number): boolean {
    return this.#active.some(({ servers }) => servers.has(server))
  }
  get isEstablished(): boolean {
    return this.#phase === 'broadcast'
  }
  get outstanding(): number {
    return this.#outstanding.length
  }
  get lastProposed(): bigint {
    return this.#lastProposed
  }
  /** All learners that have sent their first packet, for metrics. */
  learners(): { key: LearnerKey; serverId: number; role: 'follower' | 'observer'; isSynced: boolean; isVoter: boolean }[] {
    return [...this.#learners.values()]
      .filter(({ phase }) => phase !== 'introduction' && phase !== 'held')
      .map(({ key, serverId, role, phase }) => ({ key, serverId, role, isSynced: phase === 'synced', isVoter: this.#isVoter(serverId) }))
  }
  get pendingSyncs(): number {
    return [...this.#syncs.values()].reduce((sum, { length }) => sum + length, 0)
  }

  /** Must be called first. A server that is the only voter has its quorum at once. */
  begin(): LeaderOutput[] {
    return this.#chooseEpoch()
  }

  step(input: LeaderInput): LeaderOutput[] {
    if (this.#phase === 'ended') return []
    switch (input.kind) {
      case 'packet':
        return this.#packet(input.from, input.packet, input.now)
      case 'disconnected':
        this.#learners.delete(input.from)
        return this.#phase === 'handingOver' ? this.#handedOver() : this.#reviewHeld()
      case 'persisted':
        return this.#persisted(input.name)
      case 'propose':
        return this.#propose(input.transaction, input.now)
      case 'history': {
        const learner = this.#learners.get(input.from)
        if (learner?.phase !== 'readingHistory') return []
        return this.#phase === 'handingOver' ? this.#closeNewcomer(learner) : this.#send(learner, input.transactions)
      }
      case 'logged':
        return this.#logged(input.zxid)
      case 'ticked':
        return this.#ticked(input.now)
      default:
        return input satisfies never
    }
  }
  #abdicate(reason: string): LeaderOutput[] {
    this.#phase = 'ended'
    return [{ kind: 'abdicate', reason }]
  }
  #close(learner: LearnerKey, reason: string): LeaderOutput[] {
    this.#learners.delete(learner)
    return [{ kind: 'close', learner, reason }]
  }

  // ---- packets

  #packet(from: LearnerKey, packet: QuorumPacket, now: number): LeaderOutput[] {
    let learner = this.#learners.get(from)
    if (!learner) {
      learner = {
        key: from,
        serverId: -1,
        role: 'follower',
        phase: 'introduction',
        acceptedEpoch: 0,
        lastZxid: 0n,
        hasUpToDate: false,
        lastTick: this.#tick,
        heardAt: this.#halfTicks,
        heldSince: 0,
        deadline: this.#tick + this.#facts.initLimit + this.#facts.syncLimit,
        waitedSince: undefined,
        acknowledged: 0n,
        newest: 0n,
      }
      this.#learners.set(from, learner)
    }
    learner.lastTick = this.#tick
    learner.heardAt = this.#halfTicks
    if (learner.phase === 'synced') learner.deadline = this.#tick + this.#facts.syncLimit
    if (this.#phase === 'handingOver' && !this.#isForwarded(learner)) return this.#closeNewcomer(learner)
    switch (learner.phase) {
      case 'introduction':
        return this.#introduced(learner, packet)
      case 'epoch':
        return this.#epochAcknowledged(learner, packet)
      case 'held':
        return this.#close(from, `packet ${packet.type} before LEADERINFO`)
      // The learner must wait for this leader, and has nothing to send.
      case 'epochAcknowledged':
      case 'readingHistory':
        return this.#close(from, `packet ${packet.type} before the synchronization`)
      case 'synchronizing':
      case 'synced':
        return this.#fromMember(learner, packet, now)
      default:
        return learner.phase satisfies never
    }
  }
  #introduced(learner: LearnerState, { type, zxid, data }: QuorumPacket): LeaderOutput[] {
    if (type !== packetType.followerInfo && type !== packetType.observerInfo)
      return this.#close(learner.key, `packet ${type} instead of FOLLOWERINFO or OBSERVERINFO`)
    if (!data || data.length < 20) return this.#close(learner.key, 'not a server of ZooKeeper 3.5 or later')
    const info = LearnerInfo.decode(data)
    if (info.protocolVersion < protocolVersion)
      return this.#close(learner.key, `protocol version ${info.protocolVersion} is older than ${protocolVersion}`)
    if (info.configVersion > this.#config.version)
      return this.#close(
        learner.key,
        `its configuration ${hex(info.configVersion)} is newer than ${hex(this.#config.version)}, the one of this leader`,
      )
    // An id beyond 2^53 loses digits here. Votes have no such ids, so none of them is the id of a member.
    learner.serverId = Number(info.serverid)
    learner.role = type === packetType.followerInfo ? 'follower' : 'observer'
    learner.acceptedEpoch = epochOf(zxid)
    if (learner.acceptedEpoch < lostEpoch || learner.acceptedEpoch >= 0x7fff_ffff)
      return this.#close(learner.key, `an accepted epoch of ${learner.acceptedEpoch}`)
    if (learner.serverId === this.#facts.serverId)
      return this.#close(learner.key, `it has the id ${learner.serverId} of this server: two servers have the same myid`)
    learner.phase = 'epoch'
    const outputs: LeaderOutput[] = []
    // A server may reconnect before its last connection has ended. If this repeats, two servers have the same id.
    const isDouble = [...this.#learners.values()].some(
      (other) => other !== learner && other.serverId === learner.serverId && other.phase !== 'introduction',
    )
    if (isDouble) outputs.push({ kind: 'double', learner: learner.key, serverId: learner.serverId })
    if (this.#otherSynced(learner) && this.#phase === 'broadcast') {
      learner.phase = 'held'
      learner.heldSince = this.#halfTicks
      return outputs
    }
    return [...outputs, ...this.#nextEpoch(learner)]
  }
  /** Another connection with the same server id that is synchronized. */
  #otherSynced({ key, serverId }: LearnerState): LearnerState | undefined {
    for (const other of this.#learners.values())
      if (other.key !== key && other.serverId === serverId && other.phase === 'synced') return other
    return undefined
  }
  /**
   * A second connection with the id of a connected learner is held back until the first one ends or has not responded to a ping for a tick.
   * If the first one responds, another server has the same id, or a forged one: the first one stays and the second is closed. Apache's
   * leader accepts both, and counts the acknowledgements of either for that server.
   */
  #reviewHeld(): LeaderOutput[] {
    const outputs: LeaderOutput[] = []
    for (const learner of this.#learners.values()) {
      if (learner.phase !== 'held') continue
      const other = this.#otherSynced(learner)
      if (other && this.#halfTicks < learner.heldSince + 3) continue
      if (other && other.heardAt > learner.heldSince) {
        outputs.push(
          ...this.#close(
            learner.key,
            `server ${learner.serverId} is connected already and responds on that connection: two servers have the same myid, or ` +
              'this one is forged',
          ),
        )
        continue
      }
      // The silent connection is closed when this one is synchronized. Until then it counts for the quorum.
      learner.phase = 'epoch'
      outputs.push(...this.#nextEpoch(learner))
    }
    return outputs
  }
  #nextEpoch(learner: LearnerState): LeaderOutput[] {
    if (this.#phase !== 'discovery') return this.#phase === 'acceptedEpoch' ? [] : [this.#leaderInfo([learner.key])]
    // There are only 2^31 epochs, so only members may raise the number.
    if (learner.acceptedEpoch > this.#epoch && this.#isMember(learner.serverId)) this.#epoch = learner.acceptedEpoch
    // The id decides and not the role in the packet: an observer may be a voter in the proposed configuration. A server that has lost its
    // files does not count, because it may have accepted a later epoch than it knows.
    if (this.#isVoter(learner.serverId) && learner.acceptedEpoch !== lostEpoch) this.#connecting.add(learner.serverId)
    return this.#chooseEpoch()
  }
  #chooseEpoch(): LeaderOutput[] {
    if (this.#phase !== 'discovery' || !this.isQuorum(this.#connecting)) return []
    if (this.#epoch >= epochMax) return this.#abdicate(`epoch ${this.#epoch} is the last possible one`)
    this.#epoch++
    this.#phase = 'acceptedEpoch'
    return [{ kind: 'persist', name: 'acceptedEpoch', epoch: this.#epoch }]
  }
  #leaderInfo(to: readonly LearnerKey[]): LeaderOutput {
    const data = Buffer.alloc(4)
    data.writeInt32BE(protocolVersion)
    return { kind: 'send', to, packet: packetOf(packetType.leaderInfo, zxidOf(this.#epoch), data) }
  }
  #persisted(name: 'acceptedEpoch' | 'currentEpoch'): LeaderOutput[] {
    if (name === 'acceptedEpoch') {
      if (this.#phase !== 'acceptedEpoch') return []
      this.#phase = 'epochAcknowledgement'
      const waiting = [...this.#learners.values()].filter(({ phase }) => phase === 'epoch').map(({ key }) => key)
      return [...this.#firstVersion(), ...(waiting.length > 0 ? [this.#leaderInfo(waiting)] : []), ...this.#epochElected()]
    }
    if (this.#phase !== 'currentEpoch') return []
    this.#phase = 'synchronization'
    const outputs: LeaderOutput[] = []
    for (const learner of this.#learners.values()) if (learner.phase === 'epochAcknowledged') outputs.push(...this.#synchronize(learner))
    return [...outputs, ...this.#established()]
  }
  /** Gives the first configuration a version, so that it replaces the configurations in the files of new servers. */
  #firstVersion(): LeaderOutput[] {
    if (!this.#facts.reconfigEnabled || this.#config.version !== 0n || this.#lastSeen.version !== 0n) return []
    this.#lastSeen = { ...this.#config, version: zxidOf(this.#epoch) }
    this.#agreeing()
    return [{ kind: 'configSeen', config: this.#lastSeen }]
  }
  #epochAcknowledged(learner: LearnerState, { type, zxid, data }: QuorumPacket): LeaderOutput[] {
    if (type !== packetType.ackEpoch) return this.#close(learner.key, `packet ${type} instead of ACKEPOCH`)
    if (this.#phase === 'discovery' || this.#phase === 'acceptedEpoch') return this.#close(learner.key, 'an ACKEPOCH before LEADERINFO')
    if (!data || data.length < 4) return this.#close(learner.key, 'an ACKEPOCH without an epoch')
    const epoch = data.readInt32BE(0)
    const { currentEpoch, lastZxid } = this.#facts
    learner.lastZxid = zxid
    learner.phase = 'epochAcknowledged'
    const isCounted = epoch !== -1 && zxid !== lostZxid && this.#isVoter(learner.serverId)
    if (this.#phase !== 'epochAcknowledgement') return this.#phase === 'currentEpoch' ? [] : this.#synchronize(learner)
    // A voter with a later history should lead instead. A server that votes only in the proposed configuration cannot lead. Transactions
    // that only such servers have were never committed: until their configuration is in force, every commit needs a quorum of these voters.
    if (epoch !== -1 && this.#config.voters.has(learner.serverId) && (epoch > currentEpoch || (epoch === currentEpoch && zxid > lastZxid)))
      return this.#abdicate(
        `server ${learner.serverId} has a later history (epoch ${epoch}, ${hex(zxid)}) than this one (epoch ${currentEpoch}, ` +
          `${hex(lastZxid)})`,
      )
    if (isCounted) this.#electing.add(learner.serverId)
    return this.#epochElected()
  }
  #epochElected(): LeaderOutput[] {
    if (this.#phase !== 'epochAcknowledgement' || !this.isQuorum(this.#electing)) return []
    this.#phase = 'currentEpoch'
    return [{ kind: 'persist', name: 'currentEpoch', epoch: this.#epoch }]
  }

  // ---- synchronization

  #synchronize(learner: LearnerState): LeaderOutput[] {
    const below = historyNeeded(this.#situationOf(learner))
    if (below === undefined) return this.#send(learner, undefined)
    learner.phase = 'readingHistory'
    return [{ kind: 'readHistory', to: learner.key, from: learner.lastZxid, below }]
  }
  #situationOf({ lastZxid }: LearnerState) {
    return {
      peerLast: lastZxid,
      lastProcessed: this.#facts.lastProcessed(),
      committed: this.#facts.committed(),
      ...(this.#facts.forceSnapshot && { forceSnapshot: true }),
    }
  }
  /** Sends DIFF, TRUNC or SNAP and the missing transactions. From then on, the learner receives all proposals. */
  #send(learner: LearnerState, history: readonly CommittedTransaction[] | undefined): LeaderOutput[] {
    learner.phase = 'synchronizing'
    const to = [learner.key]
    const situation = this.#situationOf(learner)
    const plan = synchronizationOf({ ...situation, committed: joined(history, situation.committed) })
    const outputs: LeaderOutput[] = this.#forgetAcknowledgements(learner)
    if (plan.kind === 'snap') outputs.push({ kind: 'sendSnapshot', to: learner.key, zxid: plan.zxid })
    else {
      outputs.push({ kind: 'send', to, packet: packetOf(plan.kind === 'diff' ? packetType.diff : packetType.trunc, plan.zxid) })
      for (const { zxid, bytes } of plan.transactions) {
        outputs.push(
          { kind: 'send', to, packet: packetOf(packetType.proposal, zxid, bytes) },
          { kind: 'send', to, packet: packetOf(packetType.commit, zxid) },
        )
      }
    }
    // A follower must also acknowledge the proposals that are not committed yet.
    if (learner.role === 'follower') {
      for (const {
        transaction: { zxid, bytes },
      } of this.#outstanding)
        outputs.push({ kind: 'send', to, packet: packetOf(packetType.proposal, zxid, bytes) })
    }
    outputs.push({
      kind: 'send',
      to,
      packet: packetOf(packetType.newLeader, zxidOf(this.#epoch), Buffer.from(formatQuorumConfig(this.#lastSeen))),
    })
    return outputs
  }
  /**
   * The learner truncates proposals that are not committed, and receives them again. So its earlier acknowledgements no longer count, and
   * its other connections are closed.
   */
  #forgetAcknowledgements({ key, serverId, role }: LearnerState): LeaderOutput[] {
    if (role !== 'follower') return []
    for (const proposal of this.#outstanding) proposal.acknowledged = this.#ackSets.without(proposal.acknowledged, serverId)
    return [...this.#learners.values()]
      .filter((other) => other.serverId === serverId && other.key !== key)
      .flatMap((other) => this.#close(other.key, `server ${serverId} has connected again`))
  }
  #established(): LeaderOutput[] {
    if (this.#phase !== 'synchronization' || !this.isQuorum(this.#synced)) return []
    this.#phase = 'broadcast'
    const zxid = zxidOf(this.#epoch)
    this.#lastProposed = zxid
    const activated = this.#completeReconfiguration()
    const ready = [...this.#learners.values()].filter(({ phase }) => phase === 'synced')
    for (const learner of ready) {
      learner.hasUpToDate = true
      learner.deadline = this.#tick + this.#facts.syncLimit
    }
    const outputs: LeaderOutput[] = [...activated]
    if (this.#phase === 'broadcast') outputs.push({ kind: 'lead', epoch: this.#epoch, zxid })
    if (ready.length > 0) outputs.push({ kind: 'send', to: ready.map(({ key }) => key), packet: packetOf(packetType.upToDate, -1n) })
    return outputs
  }

  // ---- reconfiguration

  /** Puts the proposed configuration in force, because a quorum of both configurations has acknowledged it with NEWLEADER. */
  #completeReconfiguration(): LeaderOutput[] {
    const next = this.#lastSeen
    if (next.version <= this.#config.version) return []
    const outputs = this.#activate(next)
    // There is no successor: the followers learn of the configuration with UPTODATE, and elect a leader.
    if (!staysLeader(this.#facts.serverId, this.#facts.config, next)) this.#handOver(undefined)
    return outputs
  }
  #activate(config: QuorumConfig): LeaderOutput[] {
    this.#config = config
    if (this.#lastSeen.version < config.version) this.#lastSeen = config
    this.#agreeing()
    return [{ kind: 'configActivated', config }]
  }
  /**
   * Stops committing. The learners end their connections themselves once they have received the new configuration. That can take as long as
   * syncLimit, and the next leader may lead meanwhile. It does not learn that clients of this server are active, so this server has none.
   */
  #handOver(successor: number | undefined): void {
    this.#phase = 'handingOver'
    this.#successor = successor
    this.#handOverTick = this.#tick
  }
  /** A learner that is not synchronized when this server hands over never receives the end of it, and would delay it. */
  #closeNewcomer({ key }: LearnerState): LeaderOutput[] {
    return this.#close(key, 'another server leads after the reconfiguration')
  }
  #handedOver(): LeaderOutput[] {
    if (
      [...this.#learners.values()].some((learner) => this.#isForwarded(learner)) &&
      this.#tick <= this.#handOverTick + this.#facts.syncLimit
    )
      return []
    this.#phase = 'ended'
    return [{ kind: 'abdicate', reason: 'another server leads after the reconfiguration', successor: this.#successor }]
  }

  // ---- broadcast

  #fromMember(learner: LearnerState, packet: QuorumPacket, now: number): LeaderOutput[] {
    // The learner sends its requests and its sessions to the next leader.
    if (this.#phase === 'handingOver') return []
    switch (packet.type) {
      case packetType.ack:
        return this.#acknowledged(learner, packet.zxid, now)
      case packetType.ping:
        return packet.data && packet.data.length > 0 ? [{ kind: 'alive', from: learner.key, sessions: packet.data }] : []
      case packetType.request:
        return this.#phase === 'broadcast'
          ? [{ kind: 'request', from: learner.key, packet }]
          : this.#close(learner.key, 'a request before UPTODATE')
      case packetType.revalidate:
        return [{ kind: 'revalidate', from: learner.key, packet }]
      default:
        return this.#close(learner.key, `packet ${packet.type}, which learners must not send`)
    }
  }
  #acknowledged(learner: LearnerState, zxid: bigint, now: number): LeaderOutput[] {
    if (learner.waitedSince !== undefined && zxid > learner.acknowledged) {
      learner.acknowledged = zxid
      learner.waitedSince = zxid >= learner.newest ? undefined : now
    }
    if (lowOf(zxid) !== 0) {
      if (learner.role === 'observer') return this.#close(learner.key, 'an acknowledgement of a transaction from an observer')
      // Apache's servers from 3.8.0 to 3.8.4 may acknowledge transactions before NEWLEADER.
      return this.#count(learner.serverId, zxid)
    }
    if (learner.phase !== 'synchronizing' || zxid !== zxidOf(this.#epoch)) return []
    learner.phase = 'synced'
    learner.deadline = this.#tick + this.#facts.syncLimit
    if (this.#isVoter(learner.serverId)) this.#synced.add(learner.serverId)
    if (this.#phase === 'synchronization') return this.#established()
    if (this.#phase !== 'broadcast' || learner.hasUpToDate) return []
    learner.hasUpToDate = true
    return [{ kind: 'send', to: [learner.key], packet: packetOf(packetType.upToDate, -1n) }]
  }
  /** Whether this learner receives new proposals. */
  #isForwarded({ phase }: LearnerState): boolean {
    return phase === 'synchronizing' || phase === 'synced'
  }
  #propose(transaction: CommittedTransaction, now: number): LeaderOutput[] {
    if (this.#phase !== 'broadcast') throw new Error('a proposal although this server does not lead')
    if (transaction.zxid !== this.#lastProposed + 1n) throw new Error(`proposal ${hex(transaction.zxid)} after ${hex(this.#lastProposed)}`)
    this.#lastProposed = transaction.zxid
    const config = this.#facts.reconfigEnabled ? reconfigurationIn(transaction.bytes) : undefined
    const outputs: LeaderOutput[] = []
    if (config) {
      this.#lastSeen = config
      this.#agreeing()
      outputs.push({ kind: 'configSeen', config })
    }
    this.#outstanding.push({ transaction, acknowledged: this.#ackSets.none, configs: this.#active, config })
    const to: LearnerKey[] = []
    for (const learner of this.#learners.values()) {
      if (learner.role !== 'follower' || !this.#isForwarded(learner)) continue
      to.push(learner.key)
      if (learner.waitedSince === undefined) {
        learner.waitedSince = now
        learner.acknowledged = transaction.zxid - 1n
      }
      learner.newest = transaction.zxid
    }
    if (to.length > 0) outputs.push({ kind: 'send', to, packet: packetOf(packetType.proposal, transaction.zxid, transaction.bytes) })
    // The next zxid would belong to the next epoch.
    if (lowOf(transaction.zxid) === counterMax)
      return [...outputs, ...this.#abdicate('this epoch has no more transaction ids; the next leader begins a new epoch')]
    return outputs
  }
  #logged(zxid: bigint): LeaderOutput[] {
    for (; this.#loggedCount < this.#outstanding.length; this.#loggedCount++) {
      const proposal = this.#outstanding.at(this.#loggedCount)
      if (proposal.transaction.zxid > zxid) break
      proposal.acknowledged = this.#ackSets.with(proposal.acknowledged, this.#facts.serverId)
    }
    return this.#commit()
  }
  #count(serverId: number, zxid: bigint): LeaderOutput[] {
    const oldest = this.#outstanding.first
    if (!oldest) return []
    const at = Number(zxid - oldest.transaction.zxid)
    if (at < 0 || at >= this.#outstanding.length) return []
    const proposal = this.#outstanding.at(at)
    proposal.acknowledged = this.#ackSets.with(proposal.acknowledged, serverId)
    // Proposals are committed in order.
    return at === 0 ? this.#commit() : []
  }
  #commit(): LeaderOutput[] {
    const outputs: LeaderOutput[] = []
    if (!this.isEstablished || !this.#isCommitted(this.#outstanding.first)) return outputs
    const followers: LearnerKey[] = []
    const observers: LearnerKey[] = []
    for (const learner of this.#learners.values())
      if (this.#isForwarded(learner)) (learner.role === 'follower' ? followers : observers).push(learner.key)
    for (let next = this.#outstanding.first; this.isEstablished && this.#isCommitted(next); next = this.#outstanding.first) {
      const {
        transaction: { zxid, bytes },
        config,
        acknowledged,
      } = next
      this.#outstanding.drop(1)
      if (this.#loggedCount > 0) this.#loggedCount--
      if (config) {
        const successor = staysLeader(this.#facts.serverId, this.#config, config)
          ? undefined
          : successorOf(
              this.#facts.serverId,
              config,
              acknowledged.servers,
              [...this.#outstanding].map((later) => later.acknowledged.servers),
            )
        const leader = Buffer.alloc(8)
        leader.writeBigInt64BE(BigInt(successor ?? this.#facts.serverId))
        outputs.push(...this.#activate(config))
        if (followers.length > 0)
          outputs.push({ kind: 'send', to: followers, packet: packetOf(packetType.commitAndActivate, zxid, leader) })
        if (observers.length > 0)
          outputs.push({
            kind: 'send',
            to: observers,
            packet: packetOf(packetType.informAndActivate, zxid, Buffer.concat([leader, bytes])),
          })
        if (successor !== undefined) this.#handOver(successor)
      } else {
        if (followers.length > 0) outputs.push({ kind: 'send', to: followers, packet: packetOf(packetType.commit, zxid) })
        if (observers.length > 0) outputs.push({ kind: 'send', to: observers, packet: packetOf(packetType.inform, zxid, bytes) })
      }
      outputs.push({ kind: 'commit', zxid })
      const syncing = this.#syncs.get(zxid)
      if (!syncing) continue
      this.#syncs.delete(zxid)
      for (const key of syncing)
        if (this.#learners.has(key)) outputs.push({ kind: 'send', to: [key], packet: packetOf(packetType.sync, 0n) })
    }
    if (this.#phase === 'handingOver') outputs.push({ kind: 'dismissClients' })
    return outputs
  }
  #isCommitted(proposal: Proposal | undefined): proposal is Proposal {
    if (!proposal) return false
    const { acknowledged, configs } = proposal
    if (acknowledged.judged?.configs !== configs) acknowledged.judged = { configs, isQuorum: this.isQuorum(acknowledged.servers, configs) }
    return acknowledged.judged.isQuorum
  }
  /** Handles a sync from a learner's client. The response follows when all current proposals are committed. */
  sync(from: LearnerKey): LeaderOutput[] {
    if (this.#outstanding.length === 0) return [{ kind: 'send', to: [from], packet: packetOf(packetType.sync, 0n) }]
    const waiting = this.#syncs.get(this.#lastProposed)
    if (waiting) waiting.push(from)
    else this.#syncs.set(this.#lastProposed, [from])
    return []
  }

  // ---- time

  #ticked(now: number): LeaderOutput[] {
    const { tickMs, syncLimit, initLimit } = this.#facts
    const outputs: LeaderOutput[] = []
    this.#isHalf = !this.#isHalf
    this.#halfTicks++
    if (!this.#isHalf) {
      this.#tick++
      if (this.#phase === 'handingOver') {
        const over = this.#handedOver()
        if (over.length > 0) return over
      } else if (this.#phase !== 'broadcast') {
        if (this.#tick > initLimit) return this.#abdicate(`no quorum followed within initLimit (${initLimit} ticks): ${this.#missing()}`)
      } else {
        const alive = new Set([this.#facts.serverId])
        for (const { serverId, role, phase, deadline } of this.#learners.values()) {
          if (role === 'follower' && phase === 'synced' && this.#tick <= deadline && this.#isVoter(serverId)) alive.add(serverId)
        }
        if (!this.isQuorum(alive))
          return this.#abdicate(`no quorum: the only voters left are ${[...alive].map((id) => `server.${id}`).join(' and ')}`)
      }
    }
    for (const learner of this.#learners.values()) {
      if (this.#tick > learner.deadline)
        outputs.push(...this.#close(learner.key, `no packet from server ${learner.serverId} for ${syncLimit} ticks`))
      else if (learner.waitedSince !== undefined && now - learner.waitedSince > syncLimit * tickMs)
        outputs.push(
          ...this.#close(
            learner.key,
            `server ${learner.serverId} has not acknowledged ${hex(learner.acknowledged + 1n)} within ${syncLimit * tickMs} ms`,
          ),
        )
    }
    if (this.#phase === 'broadcast') outputs.push(...this.#reviewHeld())
    const pinged = [...this.#learners.values()]
      .filter((learner) => learner.phase === 'synced' || learner.phase === 'synchronizing')
      .map(({ key }) => key)
    if (pinged.length > 0 && this.#phase === 'broadcast')
      outputs.push({ kind: 'send', to: pinged, packet: packetOf(packetType.ping, this.#lastProposed) })
    return outputs
  }
  #missing(): string {
    const present = this.#phase === 'discovery' ? this.#connecting : this.#phase === 'epochAcknowledgement' ? this.#electing : this.#synced
    return `${this.#phase}, with servers ${[...present].join(', ')}`
  }
}
