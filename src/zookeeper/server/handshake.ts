/** The first bytes of a connection: a four-letter word, the handshake of a client, or another protocol. */
import { hex } from '../../wire/int64.ts'
import { Reader } from '../../wire/reader.ts'
import { encodeConnectResponse, readConnectRequest, type ConnectRequestMessage } from '../protocol/connect.ts'
import { passwordOf, type Session } from '../znodes/sessions.ts'
import type { ConnectionOwner } from './connection-owner.ts'
import type { FrameBuffer } from './frame-buffer.ts'
import { foreignClientOf } from './greeting.ts'
import type { Replies } from './replies.ts'

/** A connection during its handshake. */
export interface NewClient {
  readonly address: string
  readonly replies: Replies
  /** Whether the client waits for its session. */
  readonly isConnecting: boolean
  /** Stops reading requests until `opened` is called. */
  connecting(): void
  opened(session: Session): void
  /** Processes the requests that have arrived before the session was established. */
  proceed(): void
  /** Sends a text, unless it is empty, and closes the connection. */
  closeWith(text: string | Promise<string>): void
  refuseSize(size: number): void
  /** Sends all written replies, then closes the connection. */
  finish(): void
  destroy(): void
}

const noPassword = Buffer.alloc(16)

/** Reads the first bytes. Does nothing if more of them are needed. */
export function greet<Client extends NewClient>(owner: ConnectionOwner<Client>, client: Client, input: FrameBuffer): void {
  const head = input.peek(4)
  if (!head) return
  const word = head.toString('latin1')
  const whole = input.peek(4 + owner.argumentSizeOf(word))
  if (!whole) return
  const answer = owner.fourLetterWord(word, whole.subarray(4))
  if (answer !== undefined) return client.closeWith(answer)
  if (!owner.isServing) {
    owner.statistics.connectionsWithoutLeader++
    return client.destroy()
  }
  const size = head.readInt32BE(0)
  const isPossible = size >= 0 && size <= owner.config.requestSizeMax
  // Four more bytes are needed to tell a Kafka request from a handshake.
  if (isPossible && input.size < 8) return
  const foreign = foreignClientOf(input.peek(Math.min(8, input.size)) as Buffer, owner)
  if (foreign) {
    owner.logger.warn('not a ZooKeeper client; the connection is closed', { address: client.address, found: foreign.what })
    return client.closeWith(foreign.answer ?? '')
  }
  if (!isPossible) return client.refuseSize(size)
  if (input.size < 4 + size) return
  input.take(4)
  connect(owner, client, readConnectRequest(new Reader(input.take(size) as Buffer)))
}

function connect<Client extends NewClient>(owner: ConnectionOwner<Client>, client: Client, request: ConnectRequestMessage): void {
  const { config, statistics, logger } = owner
  const { address } = client
  statistics.connectionRequests++
  if (owner.isReadOnly && !request.readOnly) {
    logger.info('a client that does not accept a read-only server was refused: this server has no quorum and serves only reads', {
      address,
    })
    return client.destroy()
  }
  const { lastProcessedZxid } = owner.reading.tree
  if (request.lastZxidSeen > lastProcessedZxid) {
    logger.warn('a client has seen later transactions than this server and was refused; it must connect to another server', {
      address,
      seen: hex(request.lastZxidSeen),
      here: hex(lastProcessedZxid),
    })
    return client.destroy()
  }
  const timeoutMs = Math.min(Math.max(request.timeOut, config.minSessionTimeout), config.maxSessionTimeout)
  const isNew = request.sessionId === 0n
  if (!isNew) {
    statistics.revalidations++
    const isProved = request.passwd !== null && request.passwd.equals(passwordOf(request.sessionId))
    if (!isProved) return refuseSession(owner, client, request)
  }
  client.connecting()
  // The caller continues with the next requests, unless the session is established later.
  let isLater = false
  const establish = (session: Session): void => {
    client.opened(session)
    client.replies.addRaw(
      encodeConnectResponse({
        protocolVersion: 0,
        timeOut: session.timeoutMs,
        sessionId: session.id,
        passwd: passwordOf(session.id),
        readOnly: request.readOnly === undefined ? undefined : owner.isReadOnly,
      }),
    )
    if (isLater) client.proceed()
  }
  if (isNew)
    owner.open(client, timeoutMs, (session) => {
      if (client.isConnecting) establish(session)
    })
  else
    owner.reopen(request.sessionId, timeoutMs, (session) => {
      if (!client.isConnecting) return
      if (session === 'unknown') return client.destroy()
      if (!session) return refuseSession(owner, client, request)
      owner.closeOthers(request.sessionId, client)
      establish(session)
      if (isLater) owner.flush()
    })
  isLater = true
}

/** Sends a timeout of 0, which tells the client that its session has expired. */
function refuseSession<Client extends NewClient>(owner: ConnectionOwner<Client>, client: Client, request: ConnectRequestMessage): void {
  owner.statistics.staleSessionsExpired++
  client.replies.addRaw(
    encodeConnectResponse({
      protocolVersion: 0,
      timeOut: 0,
      sessionId: 0n,
      passwd: noPassword,
      readOnly: request.readOnly === undefined ? undefined : false,
    }),
  )
  client.finish()
}
