/**
 * The part of a follower or an observer in ZAB as a state machine, from its first packet to the end of the connection. This is the protocol
 * of Apache's `Learner`, `Follower` and `Observer`. Inputs are packets and finished work; outputs are packets and work to do. The packets
 * in `afterwards` of a `persist` must be sent only when everything in it is durable. The driver carries out outputs in order, and gives the
 * machine a packet only when the work for the previous one is done.
 */
import { hex } from '../../wire/int64.ts'
import { MalformedError } from '../../wire/reader.ts'
import { LearnerInfo, packetType, type QuorumPacket } from '../protocol/quorum.ts'
import { counterOf, epochOf, zxidOf } from '../protocol/zxid.ts'
import { Backlog } from '../protocol/backlog.ts'
import { parseQuorumConfig, QuorumConfigError, type QuorumConfig } from './quorum-config.ts'
import { reconfigurationIn } from './reconfiguration.ts'

export interface LearnerFacts {
  readonly serverId: number
  readonly role: 'follower' | 'observer'
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  /** The zxid of the last transaction in the log. */
  readonly lastZxid: bigint
  /** The version of the configuration that is in force on this server. */
  readonly configVersion: bigint
  /** If false, configurations from the leader are ignored. */
  readonly reconfigEnabled?: boolean
}
export type LearnerInput =
  | { readonly kind: 'connected' }
  | { readonly kind: 'packet'; readonly packet: QuorumPacket }
  /** The log is durable up to this zxid. */
  | { readonly kind: 'logged'; readonly zxid: bigint }
export type LearnerOutput =
  | { readonly kind: 'send'; readonly packet: QuorumPacket }
  /** Flush the log if `log` is set, then make the epochs durable, then send `afterwards`. */
  | {
      readonly kind: 'persist'
      readonly log: boolean
      readonly acceptedEpoch?: number
      readonly currentEpoch?: number
      readonly afterwards: readonly QuorumPacket[]
    }
  /** Truncate the log after this transaction, and restore the tree to that point. */
  | { readonly kind: 'truncate'; readonly zxid: bigint }
  /** A snapshot follows on the connection. Replace the tree and the files with it, durably. */
  | { readonly kind: 'receiveSnapshot'; readonly zxid: bigint }
  /** Append a proposal to the log. Give the input `logged` when it is durable. */
  | { readonly kind: 'append'; readonly zxid: bigint; readonly bytes: Buffer }
  /** Apply the oldest appended transaction that is not applied yet. */
  | { readonly kind: 'commit'; readonly zxid: bigint }
  /** This configuration is proposed. Make it durable before the next output. */
  | { readonly kind: 'configSeen'; readonly config: QuorumConfig }
  /** This configuration is in force. `leader` is the next leader, if the packet names one. */
  | { readonly kind: 'configActivated'; readonly config: QuorumConfig; readonly leader: number | undefined }
  /** Begin to serve clients. */
  | { readonly kind: 'serve'; readonly epoch: number }
  /** The oldest outstanding sync is done. */
  | { readonly kind: 'synced' }
  | { readonly kind: 'ping'; readonly packet: QuorumPacket }
  | { readonly kind: 'revalidated'; readonly sessionId: bigint; readonly isValid: boolean }
  /** Close the connection to the leader. */
  | { readonly kind: 'abort'; readonly reason: string }

type Phase = 'connecting' | 'discovery' | 'synchronization' | 'proposals' | 'newLeader' | 'broadcast' | 'ended'

export const protocolVersion = 0x10000
export const packetOf = (type: number, zxid: bigint, data: Buffer | null = null): QuorumPacket => ({ type, zxid, data, authinfo: null })
const nameOf = (type: number): string => Object.entries(packetType).find(([, value]) => value === type)?.[0] ?? String(type)

export class Learner {
  readonly #facts: LearnerFacts
  #phase: Phase = 'connecting'
  #epoch = 0
  /** The appended transactions that are not committed yet, oldest first. */
  readonly #pending = new Backlog<bigint>()
  #last: bigint
  /** Durable transactions whose acknowledgements wait for UPTODATE: before it, the leader only expects the one for its epoch. */
  #unacknowledged: bigint[] = []
  /** The appended transactions that are not durable yet. */
  readonly #toLog = new Backlog<bigint>()
  /** The configurations in pending transactions. */
  readonly #proposed = new Map<bigint, QuorumConfig>()
  /** The configuration in NEWLEADER. It comes into force with UPTODATE, unless it is only proposed. */
  #leadersConfig: QuorumConfig | undefined

  constructor(facts: LearnerFacts) {
    this.#facts = facts
    this.#last = facts.lastZxid
  }

  get phase(): Phase {
    return this.#phase
  }
  get epoch(): number {
    return this.#epoch
  }

  step(input: LearnerInput): LearnerOutput[] {
    if (this.#phase === 'ended') return []
    switch (input.kind) {
      case 'connected':
        return this.#connected()
      case 'packet':
        return this.#packet(input.packet)
      case 'logged':
        return this.#logged(input.zxid)
      default:
        return input satisfies never
    }
  }

  #connected(): LearnerOutput[] {
    const { serverId, role, acceptedEpoch, configVersion } = this.#facts
    this.#phase = 'discovery'
    const info = LearnerInfo.encode({ serverid: BigInt(serverId), protocolVersion, configVersion })
    return [
      {
        kind: 'send',
        packet: packetOf(role === 'follower' ? packetType.followerInfo : packetType.observerInfo, zxidOf(acceptedEpoch), info),
      },
    ]
  }
  #abort(reason: string): LearnerOutput[] {
    this.#phase = 'ended'
    return [{ kind: 'abort', reason }]
  }

  #packet(packet: QuorumPacket): LearnerOutput[] {
    try {
      return this.#understood(packet)
    } catch (error) {
      if (!(error instanceof QuorumConfigError || error instanceof MalformedError)) throw error
      return this.#abort(`the leader's configuration of the ensemble cannot be read: ${error.message}`)
    }
  }
  #understood(packet: QuorumPacket): LearnerOutput[] {
    switch (this.#phase) {
      case 'discovery':
        return this.#leaderInfo(packet)
      case 'synchronization':
        return this.#howToSynchronize(packet)
      case 'proposals':
        return this.#synchronizing(packet)
      case 'newLeader':
        return this.#beforeUpToDate(packet)
      case 'broadcast':
        return this.#broadcast(packet)
      default:
        return this.#abort(`${nameOf(packet.type)} before this server sent anything`)
    }
  }
  #leaderInfo({ type, zxid, data }: QuorumPacket): LearnerOutput[] {
    if (type !== packetType.leaderInfo) return this.#abort(`the leader sent ${nameOf(type)} instead of LEADERINFO`)
    if (!data || data.length < 4 || data.readInt32BE(0) < protocolVersion)
      return this.#abort('the leader uses the protocol of a release before ZooKeeper 3.4')
    const { acceptedEpoch, currentEpoch, lastZxid } = this.#facts
    const epoch = epochOf(zxid)
    if (epoch < acceptedEpoch)
      return this.#abort(
        `the leader proposes epoch ${epoch}, and this server has already accepted epoch ${acceptedEpoch}. Either the files of this ` +
          'server come from another ensemble, or the other servers have older files than before. ' +
          'If the others are right, move the files out of the folder version-2 of this server and restart it: the leader then sends ' +
          'a snapshot',
      )
    this.#epoch = epoch
    this.#phase = 'synchronization'
    const answer = Buffer.alloc(4)
    // −1 means that this epoch was accepted before. The leader then does not count this server, as in Apache's `Learner`.
    answer.writeInt32BE(epoch === acceptedEpoch ? -1 : currentEpoch)
    const answerPacket = packetOf(packetType.ackEpoch, lastZxid, answer)
    return epoch > acceptedEpoch
      ? [{ kind: 'persist', log: false, acceptedEpoch: epoch, afterwards: [answerPacket] }]
      : [{ kind: 'send', packet: answerPacket }]
  }
  #howToSynchronize({ type, zxid }: QuorumPacket): LearnerOutput[] {
    switch (type) {
      case packetType.diff:
        this.#phase = 'proposals'
        return []
      case packetType.trunc:
        this.#phase = 'proposals'
        this.#last = zxid
        return [{ kind: 'truncate', zxid }]
      case packetType.snap:
        this.#phase = 'proposals'
        this.#last = zxid
        return [{ kind: 'receiveSnapshot', zxid }]
      default:
        return this.#abort(`the leader sent ${nameOf(type)} instead of DIFF, TRUNC or SNAP`)
    }
  }
  #synchronizing(packet: QuorumPacket): LearnerOutput[] {
    const { type, data } = packet
    switch (type) {
      case packetType.proposal:
        return this.#append(packet)
      // In this phase Apache's learner ignores a commit without its proposal.
      case packetType.commit:
        return this.#pending.first === packet.zxid ? this.#commit(packet.zxid) : []
      case packetType.commitAndActivate:
        return this.#pending.first === packet.zxid ? this.#commitAndActivate(packet) : []
      case packetType.inform:
        return this.#inform(packet)
      case packetType.informAndActivate:
        return this.#informAndActivate(packet)
      case packetType.newLeader: {
        this.#phase = 'newLeader'
        const outputs: LearnerOutput[] = []
        if (this.#facts.reconfigEnabled && data && data.length > 1) {
          this.#leadersConfig = parseQuorumConfig(data.toString('utf8'))
          outputs.push({ kind: 'configSeen', config: this.#leadersConfig })
        }
        const acknowledgement = packetOf(packetType.ack, packet.zxid)
        return [...outputs, { kind: 'persist', log: true, currentEpoch: this.#epoch, afterwards: [acknowledgement] }]
      }
      default:
        return this.#others(packet)
    }
  }
  #beforeUpToDate(packet: QuorumPacket): LearnerOutput[] {
    if (packet.type !== packetType.upToDate) return this.#broadcast(packet)
    this.#phase = 'broadcast'
    const held = this.#unacknowledged
    this.#unacknowledged = []
    return [
      ...(this.#leadersConfig && !this.#isProposed(this.#leadersConfig)
        ? [{ kind: 'configActivated', config: this.#leadersConfig, leader: undefined } as const]
        : []),
      { kind: 'send', packet: packetOf(packetType.ack, zxidOf(this.#epoch)) },
      ...held.map((zxid): LearnerOutput => ({ kind: 'send', packet: packetOf(packetType.ack, zxid) })),
      { kind: 'serve', epoch: this.#epoch },
    ]
  }
  /**
   * Whether the configuration is proposed and not committed. NEWLEADER contains the latest configuration, and an established leader may
   * have proposed it only just now. If this server put it in force, it could count members in an election that no other server counts.
   */
  #isProposed({ version }: QuorumConfig): boolean {
    const isOfThisLeader = epochOf(version) === this.#epoch && counterOf(version) !== 0
    return isOfThisLeader && (version > this.#last || this.#proposed.has(version))
  }
  #broadcast(packet: QuorumPacket): LearnerOutput[] {
    switch (packet.type) {
      case packetType.proposal:
        return this.#append(packet)
      case packetType.commit:
        return this.#commit(packet.zxid)
      case packetType.commitAndActivate:
        return this.#commitAndActivate(packet)
      case packetType.inform:
        return this.#inform(packet)
      case packetType.informAndActivate:
        return this.#informAndActivate(packet)
      // A leader may repeat this packet, without a meaning.
      case packetType.upToDate:
        return []
      default:
        return this.#others(packet)
    }
  }
  #others(packet: QuorumPacket): LearnerOutput[] {
    switch (packet.type) {
      case packetType.ping:
        return [{ kind: 'ping', packet }]
      case packetType.sync:
        return [{ kind: 'synced' }]
      case packetType.revalidate: {
        const { data } = packet
        if (!data || data.length < 9) return this.#abort(`a REVALIDATE of ${data?.length ?? 0} bytes`)
        return [{ kind: 'revalidated', sessionId: data.readBigInt64BE(0), isValid: data[8] !== 0 }]
      }
      default:
        return this.#abort(`the leader sent ${nameOf(packet.type)} during ${this.#phase}`)
    }
  }

  #append({ zxid, data }: QuorumPacket): LearnerOutput[] {
    if (!data) return this.#abort(`proposal ${hex(zxid)} without a transaction`)
    const isNext = zxid === this.#last + 1n || epochOf(zxid) > epochOf(this.#last)
    if (!isNext) return this.#abort(`proposal ${hex(zxid)} follows ${hex(this.#last)}: transactions between them are missing`)
    this.#last = zxid
    this.#pending.push(zxid)
    this.#toLog.push(zxid)
    const config = this.#facts.reconfigEnabled ? this.#reconfigurationIn(zxid, data) : undefined
    if (!config) return [{ kind: 'append', zxid, bytes: data }]
    this.#proposed.set(zxid, config)
    return [
      { kind: 'configSeen', config },
      { kind: 'append', zxid, bytes: data },
    ]
  }
  /** Ignores an invalid configuration that an earlier leader has committed. NEWLEADER contains the one in force. */
  #reconfigurationIn(zxid: bigint, data: Buffer): QuorumConfig | undefined {
    try {
      return reconfigurationIn(data)
    } catch (error) {
      if (error instanceof QuorumConfigError && epochOf(zxid) < this.#epoch) return undefined
      throw error
    }
  }
  #commit(zxid: bigint): LearnerOutput[] {
    if (this.#pending.first !== zxid)
      return this.#abort(
        `the leader committed ${hex(zxid)}, but the oldest proposal on this server is ` +
          `${this.#pending.first === undefined ? 'none' : hex(this.#pending.first)}`,
      )
    this.#pending.shift()
    // An earlier leader has committed it. NEWLEADER contains the configuration in force.
    if (this.#proposed.size > 0) this.#proposed.delete(zxid)
    return [{ kind: 'commit', zxid }]
  }
  /** Puts the configuration in force before the transaction is applied, because the response to the client contains it. */
  #commitAndActivate({ zxid, data }: QuorumPacket): LearnerOutput[] {
    const config = this.#proposed.get(zxid)
    this.#proposed.delete(zxid)
    const committed = this.#commit(zxid)
    if (!config || committed[0].kind === 'abort') return committed
    return [
      { kind: 'configActivated', config, leader: data && data.length >= 8 ? Number(data.readBigInt64BE(0)) : undefined },
      ...committed,
    ]
  }
  /** An observer receives a transaction only when it is committed. */
  #inform(packet: QuorumPacket): LearnerOutput[] {
    const appended = this.#append(packet)
    return appended[0].kind === 'abort' ? appended : [...appended, ...this.#commit(packet.zxid)]
  }
  #informAndActivate(packet: QuorumPacket): LearnerOutput[] {
    if (!packet.data || packet.data.length < 8) return this.#abort('INFORMANDACTIVATE is too short')
    const appended = this.#append({ ...packet, data: packet.data.subarray(8) })
    return appended[0].kind === 'abort' ? appended : [...appended, ...this.#commitAndActivate(packet)]
  }

  #logged(zxid: bigint): LearnerOutput[] {
    // One acknowledgement for each proposal, in order.
    const outputs: LearnerOutput[] = []
    for (let done = this.#toLog.first; done !== undefined && done <= zxid; done = this.#toLog.first) {
      this.#toLog.drop(1)
      if (this.#facts.role === 'observer') continue
      if (this.#phase === 'broadcast') outputs.push({ kind: 'send', packet: packetOf(packetType.ack, done) })
      else this.#unacknowledged.push(done)
    }
    return outputs
  }
}
