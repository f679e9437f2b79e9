/**
 * Copies partitions from one leader with one connection and one Fetch at a time. The partitions' machines decide, and this class carries it
 * out. Partitions that are added while a Fetch waits for records are fetched over a second connection until that Fetch is answered.
 */
import { byTopic } from '../client/offsets.ts'
import type { Host, Logger, Timer } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { Seldom } from '../../host/seldom.ts'
import { uuidZero } from '../../wire/schema.ts'
import { interBrokerProtocol, type InterBrokerProtocol } from '../config/protocol-version.ts'
import { KafkaConnection } from '../client/connection.ts'
import type { ResponseOf } from '../protocol/api.ts'
import { errorByCode } from '../protocol/errors.ts'
import { Fetch } from '../protocol/fetch.ts'
import { ListOffsets } from '../protocol/list-offsets.ts'
import { FetchSessionClient, sessionKeys, type SessionPartition } from './fetch-session-client.ts'
import type { Partition } from './partition.ts'
import type { FollowerOutput, PartitionFollower } from './partition-follower.ts'
import type { ReplicationQuota } from './replication-quota.ts'

export interface FetcherSettings {
  readonly 'inter.broker.protocol.version': string
  readonly 'replica.fetch.max.bytes': number
  readonly 'replica.fetch.response.max.bytes': number
  readonly 'replica.fetch.wait.max.ms': number
  readonly 'replica.fetch.min.bytes': number
  readonly 'replica.fetch.backoff.ms': number
  readonly 'replica.socket.timeout.ms': number
}
export interface FetcherOptions {
  readonly brokerId: number
  readonly brokerEpoch: () => bigint
  readonly leaderId: number
  /** `broker-<id>-fetcher-<n>` */
  readonly clientId: string
  readonly settings: FetcherSettings
  /** The leader's address for brokers; undefined while the leader is not known to be alive. */
  readonly endpointOf: (brokerId: number) => { host: string; port: number } | undefined
  /** How connections among brokers are protected. */
  readonly security?: ClientSecurity
  readonly quota: ReplicationQuota
}
type FetchedPartition = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

interface Following {
  readonly partition: Partition
  readonly follower: PartitionFollower
  /** The follower had all committed records after the last response. It is then not throttled. */
  level: boolean
  /** The work on the last response. */
  busy: Promise<void> | undefined
  /** Fetched over the second connection. */
  isBeside: boolean
  /** The partition as it was last requested. */
  requested: RequestedPartition | undefined
  /** The first of an unbroken series of errors, in monotonic ms. */
  failingSince: number | undefined
}
interface RequestedPartition extends SessionPartition {
  readonly following: Following
}
/**
 * The partition as it has to be requested now. Returns the same object while nothing has changed, which holds for most of many partitions.
 */
function requestedNow(following: Following, knowsIds: boolean): RequestedPartition {
  const { partition, follower, requested: last } = following
  const { logEndOffset, logStartOffset, latestEpoch } = partition.log
  const topicId = (knowsIds && partition.topicId) || uuidZero
  if (
    last &&
    last.fetchOffset === logEndOffset &&
    last.logStartOffset === logStartOffset &&
    last.lastFetchedEpoch === latestEpoch &&
    last.topicId === topicId
  )
    return last
  const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset: from } = follower.position
  const { topic, index } = partition
  const keys = last?.topicId === topicId ? last.keys : sessionKeys(topic, topicId, index)
  return (following.requested = {
    topic,
    topicId,
    partition: index,
    currentLeaderEpoch,
    fetchOffset,
    lastFetchedEpoch,
    logStartOffset: from,
    keys,
    following,
  })
}
/** One connection with one request at a time. */
interface Lane {
  readonly session: FetchSessionClient<RequestedPartition>
  connection: KafkaConnection | undefined
  isAsking: boolean
  /** How often this broker has closed the connection. A request from before the last closing is abandoned. */
  closings: number
  wake: (() => void) | undefined
  /** Partitions in the current response that have to wait for the controller. They are logged together, because a failover affects many. */
  readonly waiting: { name: string; errorCode: number }[]
}
const newLane = (session: FetchSessionClient<RequestedPartition>): Lane => ({
  session,
  connection: undefined,
  isAsking: false,
  closings: 0,
  wake: undefined,
  waiting: [],
})
/** The number of partitions that one log line names. */
const namedMax = 5
/** Partitions are added one by one in bursts. Those within this time are requested together. */
const besideDelayMs = 5
/** The version for topics without ids. With an old inter.broker.protocol.version it is used for all topics. */
const fetchByName = 12
/** A leader that has not received its LeaderAndIsr yet refuses for a moment. Only longer series of errors are logged. */
const refusedForMs = 10_000
const timestamps = { latest: -1n, earliest: -2n } as const

export class ReplicaFetcher {
  readonly #host: Host
  readonly #log: Logger
  readonly #options: FetcherOptions
  readonly #protocol: InterBrokerProtocol
  readonly #followings = new Map<Partition, Following>()
  readonly #main = newLane(new FetchSessionClient<RequestedPartition>())
  readonly #beside = newLane(new FetchSessionClient<RequestedPartition>({ isSingle: true }))
  #besideTimer: Timer | undefined
  #besideRun: Promise<void> | undefined
  #besideEnds = false
  #hasBeside = false
  #running = false
  #stopped = false
  #complained = false
  /** Limits log lines about each partition. */
  readonly #troubles: Seldom

  constructor(host: Host, options: FetcherOptions) {
    this.#host = host
    this.#log = host.logger.named('kafka.replication')
    this.#options = options
    this.#troubles = new Seldom(host.clock)
    this.#protocol = interBrokerProtocol(options.settings['inter.broker.protocol.version'])
  }

  get isIdle(): boolean {
    return this.#followings.size === 0
  }
  /** Starts to fetch a partition, which must follow this fetcher's leader. */
  follow(partition: Partition): void {
    const { follower } = partition
    if (!follower || this.#stopped) return
    const following: Following = {
      partition,
      follower,
      level: false,
      busy: undefined,
      isBeside: this.#main.isAsking,
      requested: undefined,
      failingSince: undefined,
    }
    this.#followings.set(partition, following)
    this.#main.wake?.()
    if (!this.#running) void this.#run()
    else if (following.isBeside) this.#askBeside()
  }
  #askBeside(): void {
    this.#hasBeside = true
    this.#besideTimer ??= this.#host.timers.set(besideDelayMs, () => this.#startBeside())
  }
  /** Stops fetching a partition. When it resolves, the fetcher no longer uses the partition's log. */
  async unfollow(partition: Partition): Promise<void> {
    const following = this.#followings.get(partition)
    this.#followings.delete(partition)
    await following?.busy
  }
  async stop(): Promise<void> {
    this.#stopped = true
    const busy = [...this.#followings.values()].map((following) => following.busy)
    this.#followings.clear()
    this.#besideTimer?.cancel()
    this.#close(this.#main)
    this.#close(this.#beside)
    this.#main.wake?.()
    await Promise.all(busy)
  }

  async #run(): Promise<void> {
    this.#running = true
    while (!this.#stopped && this.#followings.size > 0) {
      await this.#endBeside()
      const { ready, waitMs } = this.#ready(() => true)
      if (ready.length === 0) await this.#pause(this.#main, waitMs)
      else if ((await this.#fetch(this.#main, ready, waitMs)) === 'failed')
        await this.#pause(this.#main, this.#options.settings['replica.fetch.backoff.ms'])
    }
    this.#running = false
    await this.#endBeside()
    this.#close(this.#main)
  }
  /** The partitions that can be requested now, and the time until another one can be. */
  #ready(isMeant: (following: Following) => boolean): { ready: Following[]; waitMs: number } {
    const now = this.#host.clock.monotonic()
    const ready: Following[] = []
    let next = Infinity
    for (const following of this.#followings.values()) {
      const { notBefore } = following.follower
      if (notBefore === undefined || following.busy || !isMeant(following)) continue
      if (notBefore > now) next = Math.min(next, notBefore)
      else if (this.#isHeldBack(following, now)) next = Math.min(next, now + this.#options.settings['replica.fetch.backoff.ms'])
      else ready.push(following)
    }
    return { ready, waitMs: next - now }
  }
  #close(lane: Lane): void {
    lane.closings++
    lane.connection?.close()
    lane.connection = undefined
    lane.wake?.()
  }

  /** Requests newly added partitions together with the earlier ones. A running request without them is abandoned. */
  #startBeside(): void {
    this.#besideTimer = undefined
    this.#close(this.#beside)
    this.#besideRun ??= this.#runBeside().finally(() => (this.#besideRun = undefined))
  }
  async #runBeside(): Promise<void> {
    while (!this.#besideEnds && !this.#stopped) {
      const { ready, waitMs } = this.#ready(({ isBeside }) => isBeside)
      if (ready.length === 0) await this.#pause(this.#beside, waitMs)
      else if ((await this.#fetch(this.#beside, ready, waitMs)) === 'failed') return
    }
  }
  /** Ends the second connection. Its partitions move to the main one. */
  async #endBeside(): Promise<void> {
    if (!this.#hasBeside) return
    this.#hasBeside = false
    this.#besideTimer?.cancel()
    this.#besideTimer = undefined
    this.#besideEnds = true
    this.#close(this.#beside)
    await this.#besideRun
    this.#besideEnds = false
    for (const following of this.#followings.values()) following.isBeside = false
  }
  #isHeldBack({ partition: { topic, index }, level }: Following, now: number): boolean {
    const { quota } = this.#options
    return !level && quota.isThrottled(topic, index) && quota.isExceeded(now)
  }
  /** Waits for this time or until `wake` is called. */
  #pause(lane: Lane, ms: number): Promise<void> {
    return new Promise((done) => {
      let timer: Timer | undefined
      const finish = (): void => {
        timer?.cancel()
        lane.wake = undefined
        done()
      }
      if (ms < Infinity) timer = this.#host.timers.set(Math.max(1, Math.ceil(ms)), finish)
      lane.wake = finish
    })
  }

  /** `othersMs`: the time until a partition that is not part of the request can be fetched. The leader must not wait longer for records. */
  async #fetch(lane: Lane, ready: readonly Following[], othersMs: number): Promise<'answered' | 'given up' | 'failed'> {
    const { session, closings } = lane
    let answer: ResponseOf<typeof Fetch>
    lane.isAsking = true
    try {
      answer = await this.#ask(lane, ready, othersMs)
    } catch (error) {
      session.reset()
      if (this.#stopped || lane.closings !== closings) return 'given up'
      this.#close(lane)
      if (!this.#complained)
        this.#log.warn('fetching from the leader failed; trying again', { leader: this.#options.leaderId, partitions: ready.length, error })
      this.#complained = true
      return 'failed'
    } finally {
      lane.isAsking = false
    }
    if (this.#complained) this.#log.info('fetching from the leader works again', { leader: this.#options.leaderId })
    this.#complained = false
    if (!session.answered(answer)) {
      this.#log.debug('creating a new fetch session', { leader: this.#options.leaderId, because: errorByCode(answer.errorCode).name })
      return 'answered'
    }
    const work: Promise<void>[] = []
    for (const topic of answer.responses)
      for (const fetched of topic.partitions) {
        const sent = session.requested(topic, fetched.partitionIndex)
        if (!sent) continue
        const { following } = sent
        if (this.#followings.get(following.partition) !== following) continue
        following.busy = this.#apply(lane, following, sent, fetched).finally(() => (following.busy = undefined))
        work.push(following.busy)
      }
    await Promise.all(work)
    this.#logWaiting(lane)
    return 'answered'
  }

  #logWaiting({ waiting }: Lane): void {
    if (waiting.length === 0) return
    const names = waiting
      .slice(0, namedMax)
      .map(({ name }) => name)
      .join(', ')
    this.#log.info('followers wait for a new state from the controller', {
      leader: this.#options.leaderId,
      partitions: waiting.length,
      named: waiting.length > namedMax ? `${names}, …` : names,
      because: [...new Set(waiting.map(({ errorCode }) => errorByCode(errorCode).name))].join(', '),
    })
    waiting.length = 0
  }

  async #ask(lane: Lane, ready: readonly Following[], othersMs: number): Promise<ResponseOf<typeof Fetch>> {
    const { brokerId, brokerEpoch, settings } = this.#options
    const connection = await this.#connected(lane)
    const knowsIds = this.#protocol.fetch > fetchByName
    const requested = ready.map((following) => requestedNow(following, knowsIds))
    const { sessionId, sessionEpoch, byId, changed, forgotten } = lane.session.begin(requested)
    const partitionMaxBytes = settings['replica.fetch.max.bytes']
    return connection.send(
      Fetch,
      {
        replicaId: brokerId,
        replicaState: { replicaId: brokerId, replicaEpoch: brokerEpoch() },
        maxWaitMs: Math.min(settings['replica.fetch.wait.max.ms'], Math.ceil(othersMs)),
        minBytes: settings['replica.fetch.min.bytes'],
        maxBytes: settings['replica.fetch.response.max.bytes'],
        isolationLevel: 0,
        sessionId,
        sessionEpoch,
        topics: [...byTopic(changed)].map(([topic, changedPartitions]) => ({
          topic,
          topicId: changedPartitions[0].topicId,
          partitions: changedPartitions.map(({ partition, currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset }) => ({
            partition,
            currentLeaderEpoch,
            fetchOffset,
            lastFetchedEpoch,
            logStartOffset,
            partitionMaxBytes,
          })),
        })),
        forgottenTopicsData: [...byTopic(forgotten)].map(([topic, gone]) => ({
          topic,
          topicId: gone[0].topicId,
          partitions: gone.map(({ partition }) => partition),
        })),
        rackId: '',
      },
      { version: byId ? this.#protocol.fetch : fetchByName },
    )
  }
  async #connected(lane: Lane): Promise<KafkaConnection> {
    if (lane.connection && !lane.connection.closed) return lane.connection
    const { leaderId, clientId, settings, endpointOf } = this.#options
    const { closings } = lane
    lane.session.reset()
    const to = endpointOf(leaderId)
    if (!to) throw new Error(`the leader, broker ${leaderId}, is not alive according to the metadata`)
    const timeoutMs = settings['replica.socket.timeout.ms']
    const connection = await KafkaConnection.open({
      host: this.#host,
      to,
      clientId,
      versions: 'fixed',
      security: this.#options.security,
      requestTimeoutMs: timeoutMs,
      connectTimeoutMs: timeoutMs,
      reusesBuffer: true,
    })
    if (this.#stopped || lane.closings !== closings) {
      connection.close()
      throw new Error('the connection is not needed any more')
    }
    return (lane.connection = connection)
  }

  async #apply(lane: Lane, following: Following, sent: SessionPartition, fetched: FetchedPartition): Promise<void> {
    const { partition, follower } = following
    const { errorCode, highWatermark, logStartOffset, divergingEpoch, records } = fetched
    const name = `${partition.topic}-${partition.index}`
    if (errorCode !== 0)
      this.#log.debug('a partition could not be fetched', {
        partition: name,
        leader: this.#options.leaderId,
        because: errorByCode(errorCode).name,
      })
    const diverging = divergingEpoch.epoch >= 0 || divergingEpoch.endOffset >= 0 ? divergingEpoch : undefined
    const answer = { errorCode, highWatermark, logStartOffset, divergingEpoch: diverging, recordsSize: records?.length ?? 0 }
    const now = this.#host.clock.monotonic()
    try {
      for (const output of follower.step({ kind: 'fetched', sent, answer, now })) await this.#do(lane, following, output, records)
      if (errorCode === 0) {
        following.level = highWatermark <= partition.log.logEndOffset
        following.failingSince = undefined
        if (this.#troubles.over(name)) this.#log.info('a partition is copied again', { partition: name, leader: this.#options.leaderId })
      } else this.#refused(following, name, errorCode, now)
      if (answer.recordsSize > 0 && this.#options.quota.isThrottled(partition.topic, partition.index))
        this.#options.quota.record(answer.recordsSize, now)
    } catch (error) {
      if (partition.log.failure) return
      const repeated = this.#troubles.due(name)
      if (repeated)
        this.#log.warn('a partition cannot be copied; trying again', {
          partition: name,
          leader: this.#options.leaderId,
          error,
          ...repeated,
        })
      follower.step({ kind: 'failedForNow', now: this.#host.clock.monotonic() })
    }
  }
  #refused(following: Following, name: string, errorCode: number, now: number): void {
    following.failingSince ??= now
    if (now - following.failingSince < refusedForMs) return
    const repeated = this.#troubles.due(name)
    if (repeated)
      this.#log.warn('the leader refuses to send records of a partition; trying again. Its log may contain the reason', {
        partition: name,
        leader: this.#options.leaderId,
        because: errorByCode(errorCode).name,
        ...repeated,
      })
  }
  async #do(lane: Lane, following: Following, output: FollowerOutput, records: Buffer | null): Promise<void> {
    const { partition, follower } = following
    const { log } = partition
    const facts = { partition: `${partition.topic}-${partition.index}`, leader: follower.leaderId, leaderEpoch: follower.leaderEpoch }
    switch (output.kind) {
      case 'append':
        return partition.appendReplicated(records!)
      case 'know':
        return partition.followerKnows(output)
      case 'truncate':
        // At the log's end only a leader epoch without records is removed, which happens after every change of leaders.
        if (output.to < log.logEndOffset)
          this.#log[output.belowHighWatermark ? 'warn' : 'info']("truncating a log that differs from the leader's", {
            ...facts,
            from: log.logEndOffset,
            to: output.to,
            highWatermark: log.highWatermark,
          })
        await log.truncateTo(output.to)
        return
      case 'startAt':
        this.#log.warn('the leader has none of the records of this log any more; starting the log anew', {
          ...facts,
          from: log.logEndOffset,
          at: output.offset,
        })
        await log.startAt(output.offset)
        return
      case 'askEnds': {
        const [leaderEnd, leaderStart] = await Promise.all([
          this.#offsetOf(lane, following, timestamps.latest),
          this.#offsetOf(lane, following, timestamps.earliest),
        ])
        for (const next of follower.step({ kind: 'endsKnown', leaderEnd, leaderStart })) await this.#do(lane, following, next, null)
        return
      }
      case 'fail':
        lane.waiting.push({ name: facts.partition, errorCode: output.errorCode })
        return
      default:
        return output satisfies never
    }
  }
  async #offsetOf(lane: Lane, { partition, follower }: Following, timestamp: bigint): Promise<number> {
    const connection = await this.#connected(lane)
    const answer = await connection.send(
      ListOffsets,
      {
        replicaId: this.#options.brokerId,
        isolationLevel: 0,
        topics: [
          { name: partition.topic, partitions: [{ partitionIndex: partition.index, currentLeaderEpoch: follower.leaderEpoch, timestamp }] },
        ],
      },
      { version: this.#protocol.listOffsets },
    )
    const found = answer.topics[0]?.partitions[0]
    if (!found || found.errorCode !== 0)
      throw new Error(
        `the leader did not return the ${timestamp === timestamps.latest ? 'end' : 'start'} of ${partition.topic}-${partition.index}: ` +
          `${errorByCode(found?.errorCode ?? -1).name}`,
      )
    return found.offset
  }
}
