/** Creates, finds, expires and ends the sessions of a server, as its role requires. `Sessions` holds them. */
import { hex } from '../../wire/int64.ts'
import type { Clock, Logger, Timer, Timers } from '../../host/host.ts'
import { errorCode } from '../protocol/errors.ts'
import { op } from '../protocol/op-codes.ts'
import type { Id } from '../protocol/records.ts'
import type { Session, Sessions } from '../znodes/sessions.ts'
import type { ZnodeTree } from '../znodes/tree.ts'
import type { Connections } from './connections.ts'
import { ownClients } from './leader-writes.ts'
import { createsEphemeral, isFrom, type LocalSessionsConfig } from './local-sessions.ts'
import { decides, noWrites, type Serving } from './serving.ts'
import type { WhenApplied, WritePath } from './write-path.ts'

const noBody = Buffer.alloc(0)

interface SessionTrackerOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly tickTime: number
  readonly serverId: number
  readonly localSessions: LocalSessionsConfig
  readonly tree: ZnodeTree
  readonly sessions: Sessions
  readonly connections: Connections
  /** The current role, or undefined for a member of an ensemble without a leader. */
  readonly serving: () => Serving | undefined
}

export class SessionTracker {
  readonly #options: SessionTrackerOptions
  #tick: Timer | undefined
  #isStopped = false

  constructor(options: SessionTrackerOptions) {
    this.#options = options
  }

  #writes(): WritePath {
    return this.#options.serving()?.writes ?? noWrites
  }

  /** Begins to expire sessions. */
  start(): void {
    this.#armTick()
  }
  stop(): void {
    this.#isStopped = true
    this.#tick?.cancel()
  }

  /** Begins to track all sessions of the tree, each with its full timeout. */
  trackAll(): void {
    const { tree, sessions, clock, serving } = this.#options
    const now = clock.monotonic()
    for (const [id, timeoutMs] of tree.sessions) sessions.add(id, timeoutMs, now)
    // Close sessions that have ephemeral znodes but are not in the tree, so that their znodes are deleted.
    if (decides(serving())) for (const id of tree.ephemerals().keys()) if (!tree.sessions.has(id)) this.#end(id)
  }

  /** Creates a session for a client with these ids, and calls `then` once it exists. */
  open(ids: readonly Id[], timeoutMs: number, then: (session: Session) => void): void {
    const { sessions, clock, localSessions, serving } = this.#options
    const mode = serving()?.mode
    if (mode === 'read-only' || (localSessions.enabled && mode !== 'standalone'))
      return then(sessions.addLocal(timeoutMs, clock.monotonic()))
    const session = sessions.add(sessions.newId(), timeoutMs, clock.monotonic())
    this.#create(session, ids, {
      applied() {
        sessions.touch(session, clock.monotonic())
        then(session)
      },
    })
  }
  #create({ id, timeoutMs }: Session, ids: readonly Id[], whenApplied?: WhenApplied): void {
    const body = Buffer.alloc(4)
    body.writeInt32BE(timeoutMs)
    this.#writes().submit({ sessionId: id, cxid: 0, type: op.createSession, body, ids }, whenApplied)
  }

  /** See `ConnectionOwner.reopen`. */
  reopen(id: bigint, timeoutMs: number, then: (session: Session | 'unknown' | undefined) => void): void {
    const { sessions, clock, tree, serverId } = this.#options
    const serving = this.#options.serving()
    // Without a quorum, the server only knows that one of its own local sessions has ended. Any other session may still be valid.
    if (serving?.mode === 'read-only' && !sessions.get(id))
      return then(tree.sessions.has(id) || !isFrom(serverId, id) ? 'unknown' : undefined)
    if ((serving?.mode === 'follower' || serving?.mode === 'observer') && !sessions.get(id)?.isLocal) {
      serving.writes.revalidate(id, timeoutMs, (isValid) => {
        const session = isValid ? sessions.add(id, timeoutMs, clock.monotonic()) : undefined
        if (session) session.timeoutMs = timeoutMs
        then(session && !session.closing ? session : undefined)
      })
      return
    }
    const session = sessions.get(id)
    if (!session) return then(undefined)
    session.timeoutMs = timeoutMs
    if (serving?.mode === 'leader' && !session.isLocal) session.owner = ownClients
    then(sessions.touch(session, clock.monotonic()) ? session : undefined)
  }

  /**
   * Makes a local session global if this request creates an ephemeral znode. Returns an error code if that is not allowed, or if the
   * request must not reach the leader.
   */
  refusalOf(session: Session, type: number, body: Buffer): number | undefined {
    const refusal = this.#writes().refusalOf?.(type, body)
    if (refusal !== undefined || !session.isLocal || !createsEphemeral(type, body)) return refusal
    if (!this.#options.localSessions.upgrading) return errorCode.ephemeralOnLocalSession
    this.#options.sessions.upgrade(session)
    this.#create(session, [])
    return undefined
  }

  /** Ticks are at multiples of tickTime, where the buckets of the sessions end. */
  #armTick(): void {
    const { tickTime, clock, timers, logger } = this.#options
    const now = clock.monotonic()
    const due = now + tickTime - (now % tickTime)
    this.#tick = timers.set(due - now, () => {
      // If the process was suspended, the pings of its clients are still unread, and clients could not reconnect. So expire no session
      // before the next tick.
      const lateMs = clock.monotonic() - due
      if (lateMs <= tickTime / 2) timers.endOfTurn(() => this.#expire())
      else logger.warn('this process was suspended; sessions get another tick before they expire', { lateMs: Math.round(lateMs) })
      if (!this.#isStopped) this.#armTick()
    })
  }
  #expire(): void {
    const { sessions, clock, connections, logger, serving } = this.#options
    if (this.#isStopped || !serving()) return
    for (const { id, timeoutMs } of sessions.expireLocal(clock.monotonic())) {
      logger.info('local session expired', { session: hex(id), timeoutMs })
      sessions.remove(id)
      connections.of(id)?.finish()
    }
    if (!decides(serving())) return
    for (const { id, timeoutMs } of sessions.expire(clock.monotonic())) {
      logger.info('session expired', { session: hex(id), timeoutMs })
      this.#end(id)
    }
  }
  #end(id: bigint): void {
    const { sessions, connections } = this.#options
    this.#writes().submit(
      { sessionId: id, cxid: 0, type: op.closeSession, body: noBody, ids: [] },
      {
        applied: () => {
          sessions.remove(id)
          connections.of(id)?.finish()
        },
      },
    )
  }
}
