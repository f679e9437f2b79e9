/**
 * The requests of one client. Replies are written in the order of the requests, so a read behind an unfinished write waits for it; all
 * other reads are answered at once.
 */
import type { DigestMd5Server } from '../../security/digest-md5.ts'
import { MalformedError, Reader } from '../../wire/reader.ts'
import type { Writer } from '../../wire/writer.ts'
import { errorCode } from '../protocol/errors.ts'
import { op, xid as xids } from '../protocol/op-codes.ts'
import { AuthPacket, GetSASLRequest, SetSASLResponse, type Id } from '../protocol/records.ts'
import type { Transaction } from '../protocol/transactions.ts'
import { digestOf, isSameSecret } from '../znodes/acl.ts'
import type { Session } from '../znodes/sessions.ts'
import type { Applied } from '../znodes/tree.ts'
import type { ClientStatistics } from './client-statistics.ts'
import type { ConnectionOwner } from './connection-owner.ts'
import type { FrameBuffer } from './frame-buffer.ts'
import { needsQuorum } from './read-only.ts'
import { reads, writeNames, type Asker, type Read } from './reads.ts'
import type { Replies } from './replies.ts'
import type { WhenApplied } from './write-path.ts'
import { writeReply } from './write-replies.ts'

/** The connection that the requests come from. */
export interface RequestingClient extends Asker {
  readonly address: string
  readonly session: Session | undefined
  readonly replies: Replies
  readonly statistics: ClientStatistics
  ids: Id[]
  readonly isClosed: boolean
  /** Ignores all further requests. */
  ignoreRest(): void
  /** Stops reading until the server is no longer overloaded. */
  throttle(): void
  /** Sends all written replies, then closes the connection. */
  finish(): void
  destroy(): void
}

/** A request that waits for its answer. */
class Queued implements WhenApplied {
  readonly xid: number
  readonly type: number
  /** Bytes of the request. */
  readonly size: number
  readonly receivedAt: number
  /** Undefined for a write. */
  readonly read: Read | undefined
  /** The body of a read. Undefined for a write, so that the queue does not keep its bytes in memory. */
  readonly reader: Reader | undefined
  /** The client's next request that waits. */
  next: Queued | undefined
  readonly #requests: Requests

  constructor(requests: Requests, request: { xid: number; type: number; size: number; receivedAt: number; read?: Read; reader?: Reader }) {
    this.#requests = requests
    this.xid = request.xid
    this.type = request.type
    this.size = request.size
    this.receivedAt = request.receivedAt
    this.read = request.read
    this.reader = request.reader
  }
  applied(applied: Applied, { header }: Transaction): void {
    this.#requests.applied(this, applied, header.zxid)
  }
}
/** Bytes before a request's body: xid:int32 type:int32. */
const requestHeadSize = 8
const noBody = Buffer.alloc(0)

export class Requests {
  readonly #owner: ConnectionOwner<never>
  readonly #client: RequestingClient
  #first: Queued | undefined
  #last: Queued | undefined
  #outstanding = 0
  /** The login in progress. */
  #login: DigestMd5Server | undefined

  constructor(owner: ConnectionOwner<never>, client: RequestingClient) {
    this.#owner = owner
    this.#client = client
  }

  get outstanding(): number {
    return this.#outstanding
  }

  /** Whether the client has to authenticate before its next request. */
  get isStranger(): boolean {
    const { enforced } = this.#owner.config.logins
    return enforced !== undefined && !this.#client.ids.some(({ scheme }) => enforced.schemes.includes(scheme))
  }

  /** Processes a request of `size` bytes, which must have arrived. `now` is in monotonic ms. */
  take(input: FrameBuffer, size: number, now: number): void {
    const owner = this.#owner
    const client = this.#client
    if (size < requestHeadSize) throw new MalformedError(`a request of ${size} bytes`, 0)
    const requested = input.int32()
    const type = input.int32()
    const body = input.take(size - requestHeadSize) as Buffer
    // The reply to a ping always has the xid of pings, whatever xid the client sent.
    const xid = type === op.ping ? xids.ping : requested
    owner.statistics.received++
    client.statistics.received++
    if (type === op.auth) return this.#authenticate(xid, new Reader(body))
    if (type === op.sasl) return this.#logIn(xid, new Reader(body))
    const session = client.session as Session
    const { enforced } = owner.config.logins
    if (enforced && this.isStranger) {
      owner.logger.warn('a client sent a request without a login; the connection is closed', {
        address: client.address,
        required: enforced.schemes.join(', '),
        by: enforced.by,
      })
      client.replies.add(xid, 0n, errorCode.sessionClosedRequireSaslAuth)
      return client.finish()
    }
    // Requests of a session that is ending are dropped.
    if (!owner.sessions.touch(session, now)) return
    if (owner.isReadOnly && needsQuorum.has(type)) return this.#refuse(xid, type, errorCode.notReadOnly, size, now)
    if (type === op.sync && owner.writes.sync && this.#sync(xid, body, now)) return
    const read = reads.get(type)
    if (read) {
      client.statistics.lastOperation = read.name
      return this.#read(xid, type, size, read.read, new Reader(body), now)
    }
    const name = writeNames.get(type)
    if (name === undefined) {
      // A check outside a multi, a deleteContainer, which only servers may request, or an unknown type.
      this.#read(xid, -1, size, () => errorCode.unimplemented, new Reader(noBody), now)
      return client.ignoreRest()
    }
    client.statistics.lastOperation = name
    this.#write(session, xid, type, type === op.closeSession ? noBody : body, size, now)
  }
  #write(session: Session, xid: number, type: number, body: Buffer, size: number, now: number): void {
    const owner = this.#owner
    const refusal = owner.refusalOf(session, type, body)
    if (refusal !== undefined) return this.#refuse(xid, type, refusal, size, now)
    if (type === op.closeSession && session.isLocal) {
      // No transaction is needed. The session ends once its earlier requests are answered.
      session.closing = true
      return this.#refuse(xid, type, 0, size, now)
    }
    const queued = new Queued(this, { xid, type, size, receivedAt: now })
    this.#enqueue(queued)
    owner.writes.submit({ sessionId: session.id, cxid: xid, type, body, ids: this.#client.ids }, queued)
    if (type === op.closeSession) session.closing = true
  }
  /** Answers a read at once, or after the unfinished writes before it. */
  #read(xid: number, type: number, size: number, read: Read, reader: Reader, now: number): void {
    if (!this.#first) this.#answerRead(xid, type, read, reader, now, now)
    else this.#enqueue(new Queued(this, { xid, type, size, receivedAt: now, read, reader }))
  }
  /** Answers with an error code, in the order of the requests. */
  #refuse(xid: number, type: number, code: number, size: number, now: number): void {
    this.#read(xid, type, size, () => code, new Reader(noBody), now)
  }
  /** Sends a sync to the leader and answers in the order of the requests. Returns false if the request is malformed. */
  #sync(xid: number, body: Buffer, receivedAt: number): boolean {
    const { writes, clock } = this.#owner
    const client = this.#client
    if (writes.refusalOf?.(op.sync, body) !== undefined) return false
    const reader = new Reader(body)
    client.statistics.lastOperation = 'SYNC'
    this.#enqueue(new Queued(this, { xid, type: op.sync, size: body.length + requestHeadSize, receivedAt }))
    writes.sync?.({ sessionId: client.sessionId, cxid: xid, type: op.sync, body, ids: client.ids }, () => {
      if (client.isClosed) return
      this.#dequeue()
      const now = clock.monotonic()
      this.#answerRead(xid, op.sync, reads.get(op.sync)?.read as Read, reader, receivedAt, now)
      this.#answerReads(now)
      this.#owner.flush()
    })
    return true
  }
  #enqueue(queued: Queued): void {
    const { load } = this.#owner
    if (this.#last) this.#last.next = queued
    else this.#first = queued
    this.#last = queued
    this.#outstanding++
    load.requests++
    load.bytes += queued.size
    if (this.#owner.isOverloaded) this.#client.throttle()
  }
  #dequeue(): Queued {
    const { load } = this.#owner
    const queued = this.#first as Queued
    this.#first = queued.next
    if (!this.#first) this.#last = undefined
    // An answered request in the old generation would keep all later ones alive until the next full collection.
    queued.next = undefined
    this.#outstanding--
    load.requests--
    load.bytes -= queued.size
    return queued
  }
  /** Must be called when the connection has closed. */
  clear(): void {
    while (this.#first) this.#dequeue()
  }

  /** Called when a write of this connection was applied. It is the head of the queue. Answers it and the reads behind it. */
  applied(queued: { readonly xid: number; readonly type: number; readonly receivedAt: number }, applied: Applied, zxid: bigint): void {
    const owner = this.#owner
    const client = this.#client
    if (queued.type === op.closeSession) owner.sessions.remove(client.sessionId)
    if (client.isClosed) return
    // The client has moved to another server with its session, so close this connection without an answer.
    if (applied.err === errorCode.sessionMoved) return client.destroy()
    this.#dequeue()
    const now = owner.clock.monotonic()
    const { replies } = client
    const at = replies.begin(queued.xid, zxid)
    replies.end(at, writeReply(replies.writer, applied))
    this.#answered(queued.xid, queued.type, zxid, now - queued.receivedAt, now)
    owner.statistics.updateLatency.add(now - queued.receivedAt)
    if (queued.type === op.closeSession) return client.finish()
    this.#answerReads(now)
  }
  #answerReads(now: number): void {
    while (this.#first?.read) {
      const next = this.#dequeue()
      this.#answerRead(next.xid, next.type, next.read as Read, next.reader as Reader, next.receivedAt, now)
    }
  }
  #answerRead(xid: number, type: number, read: Read, reader: Reader, receivedAt: number, now: number): void {
    const { reading, statistics, sessions } = this.#owner
    const client = this.#client
    // The reply to an unknown operation has the zxid −1, and ends the connection.
    const zxid = type === -1 ? -1n : reading.tree.lastProcessedZxid
    const run = (writer: Writer): number => {
      try {
        return read(reading, client, reader, writer)
      } catch (error) {
        if (error instanceof MalformedError) return errorCode.marshallingError
        throw error
      }
    }
    // The events that setWatches sends precede its reply, so run it before the reply is begun. The reply has no body.
    const isEventful = type === op.setWatches || type === op.setWatches2
    client.replies.add(xid, zxid, isEventful ? run(client.replies.writer) : run)
    this.#answered(xid, type, zxid, now - receivedAt, now)
    statistics.readLatency.add(now - receivedAt)
    if (type === op.closeSession) sessions.remove(client.sessionId)
    if (type === -1 || type === op.closeSession) client.finish()
  }
  #answered(xid: number, type: number, zxid: bigint, ms: number, now: number): void {
    const owner = this.#owner
    const client = this.#client
    owner.statistics.latency.add(ms)
    client.statistics.answered(xid, zxid, ms, now)
    if (ms <= owner.config.requestWarningMs) return
    const read = reads.get(type)
    owner.slow({
      operation: read?.name ?? writeNames.get(type),
      session: `0x${client.sessionId.toString(16)}`,
      address: client.address,
      tookMs: Math.round(ms),
      waitedFor: read ? 'earlier writes of its session' : 'the transaction log and the quorum',
    })
  }

  #authenticate(xid: number, reader: Reader): void {
    const { config, statistics, logger } = this.#owner
    const client = this.#client
    const { scheme, auth } = AuthPacket.read(reader)
    const text = auth?.toString('utf8') ?? ''
    // Any text is accepted as a digest, also an empty one, as in Apache's server. The tests of the C client send one.
    if (scheme === 'digest' && config.logins.digestHash !== undefined) {
      const id = digestOf(text, config.logins.digestHash)
      if (config.superDigest !== '' && isSameSecret(id, config.superDigest)) this.#addId({ scheme: 'super', id: '' })
      this.#addId({ scheme: 'digest', id })
    } else if (scheme !== 'ip') {
      statistics.authFailed++
      logger.warn('authentication failed; the connection is closed', {
        address: client.address,
        scheme,
        found: 'a scheme this server does not have',
      })
      client.replies.add(xid, 0n, errorCode.authFailed)
      return client.finish()
    }
    client.replies.add(xid, 0n, 0)
  }
  #addId(id: Id): void {
    const { ids } = this.#client
    // Make a new list, because unfinished writes still refer to the old one.
    if (!ids.some((known) => known.scheme === id.scheme && known.id === id.id)) this.#client.ids = [...ids, id]
  }
  /** Takes the next message of a login. It is answered at once, so that later requests have the new rights. */
  #logIn(xid: number, reader: Reader): void {
    const { logins, statistics, logger, config } = this.#owner
    const client = this.#client
    const answer = (code: number, token: Buffer | null): void => {
      client.replies.add(xid, 0n, (writer) => {
        SetSASLResponse.write(writer, { token })
        return code
      })
    }
    const login = (this.#login ??= logins.begin())
    if (!login) {
      statistics.authFailed++
      logger.warn('a client tried to log in with SASL, and this server has no users; the client stays connected without their rights', {
        address: client.address,
        advice: 'name a JAAS file with users in SERVER_JVMFLAGS=-Djava.security.auth.login.config=FILE',
      })
      // Like an Apache server without SASL, reply without a token. Java's client reports AuthFailed then.
      return answer(0, null)
    }
    const step = login.step(GetSASLRequest.read(reader).token ?? noBody)
    if (step.kind === 'challenge') return answer(0, step.message)
    this.#login = undefined
    if (step.kind === 'accepted') {
      for (const id of logins.idsOf(step.user)) this.#addId(id)
      return answer(0, step.message)
    }
    statistics.authFailed++
    logger.warn('a login failed; the connection is closed', { address: client.address, because: step.reason })
    answer(config.logins.enforced?.schemes.includes('sasl') ? errorCode.sessionClosedRequireSaslAuth : errorCode.authFailed, null)
    client.finish()
  }
}
