/** A request from its beginning to its response. */
import type { FileRange } from '../../host/host.ts'
import type { Decoded, Encodable, Fields } from '../../wire/schema.ts'
import type { Authentication } from '../security/authentication.ts'
import type { AclClient } from '../security/acls.ts'
import type { QuotaClient } from '../security/client-quotas.ts'
import { operationsWhere } from './authorized-operations.ts'
import { javaHostOf } from './client-host.ts'
import type { Gathered } from './gathered.ts'
import { noAnswer, type Answer, type closeConnection, type ConnectionFacts, type Handler, type RequestContext } from './handler.ts'
import type { Right } from './rights.ts'
import type { BrokerServices } from './services.ts'
import type { RequestTimes } from './slow-requests.ts'

export type ResponsePieces = (Uint8Array | FileRange)[]
export type Outcome = ResponsePieces | typeof noAnswer | typeof closeConnection
export interface Begun {
  /** Undefined until the response is ready. */
  readonly answer: Outcome | undefined
  /** Told when a response is ready that was not ready at the beginning. */
  waiter: { answered(): void } | undefined
  readonly inPlace: boolean
  /** To be called when the response is ready. `release` runs as soon as the request's bytes are not in use any more. */
  answered(release?: () => void): void
  /** To be called for a request that may have been slow. */
  took(times: RequestTimes): void
  /** Called when the response has left the socket, or the connection has ended. */
  readonly sent: readonly (() => void)[]
  /** For how long the connection's next request must not be read, because the client has exceeded a quota. Known with the answer, ms. */
  readonly throttleMs: number
}

const nothingToDo: (() => void)[] = []
const nothingRefused: readonly Encodable<Fields>[] = []
/** The field for it has 32 bits. */
const throttleMsMax = 0x7fff_ffff
/** The context for the handler and the state for the connection, in one object without closures, because most requests are small. */
export class BegunRequest implements RequestContext, Begun {
  readonly handler: Handler
  readonly broker: BrokerServices
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
  answer: Outcome | undefined
  waiter: Begun['waiter']
  /** What the handler receives, until it has answered. */
  request: Decoded<Fields> | undefined
  /** Answers to other items of the same request. */
  refused = nothingRefused
  /** What the handler has passed to `respond`. */
  response: Answer<Fields> = noAnswer
  readonly #responded: Gathered<BegunRequest>
  readonly #connection: ConnectionFacts
  /** Users of the frame. The handler is one until it has answered. */
  #keepers = 1
  #release: (() => void) | undefined
  #sent: (() => void)[] = nothingToDo
  /** Only measured with `metrics.port`. */
  readonly #begunMs: number
  throttleMs = 0
  /** The handler has not begun: the connection's next request must not overtake this one. */
  isEarly = false
  readonly requestSize: number
  /** Monotonic ms, if the time of the request counts for a quota. */
  #countedSince: number | undefined
  #busyMs: number | undefined
  /** Undefined if the handler does not say. */
  #waitedSince: number | undefined
  #askedMs = 0

  constructor(
    handler: Handler,
    connection: ConnectionFacts,
    responded: Gathered<BegunRequest>,
    {
      broker,
      version,
      correlationId,
      clientId,
      requestSize,
    }: Pick<RequestContext, 'broker' | 'version' | 'correlationId' | 'clientId' | 'requestSize'>,
  ) {
    this.handler = handler
    this.broker = broker
    this.version = version
    this.correlationId = correlationId
    this.clientId = clientId
    this.requestSize = requestSize
    this.#connection = connection
    this.#responded = responded
    this.#begunMs = broker.traffic?.now() ?? 0
    if (broker.quotas.limits('request_percentage') && connection.authentication?.isDone !== false)
      this.#countedSince = broker.host.clock.monotonic()
    if (handler.releasesFrame !== true) this.#keepers++
  }
  get inPlace(): boolean {
    const { inPlace = false } = this.handler
    if (this.isEarly) return false
    return typeof inPlace === 'boolean' ? inPlace : this.version >= inPlace.since
  }
  get sent(): readonly (() => void)[] {
    return this.#sent
  }
  respond(answer: Answer<Fields>): void {
    this.response = answer
    this.#responded.add(this)
  }
  finish(outcome: Outcome): void {
    this.answer = outcome
    this.request = undefined
    this.response = noAnswer
    this.waiter?.answered()
  }
  answered(release?: () => void): void {
    this.broker.traffic?.answered(this.handler.api.name, this.#begunMs)
    this.#release = release
    this.#letGo()
  }
  waitedSince(since: number): void {
    this.#waitedSince = since
  }
  waitedAsAsked(ms: number): void {
    this.#waitedSince = Infinity
    this.#askedMs = ms
  }
  took(times: RequestTimes): void {
    const { begunAt, answeredAt } = times
    const since = this.#waitedSince ?? (this.waiter ? begunAt : Infinity)
    this.broker.slowRequests.consider({
      api: this.handler.api.name,
      version: this.version,
      client: this.clientId ?? undefined,
      from: this.remoteAddress,
      times,
      waitMs: Math.max(0, answeredAt - since, Math.min(this.#askedMs, answeredAt - begunAt)),
      askedMs: this.#askedMs,
      throttleMs: this.throttleMs,
    })
  }
  keepFrame(): () => void {
    this.#keepers++
    let kept = true
    return () => {
      if (kept) this.#letGo()
      kept = false
    }
  }
  #letGo(): void {
    if (--this.#keepers === 0) this.#release?.()
  }
  onSent(then: () => void): void {
    if (this.#sent === nothingToDo) this.#sent = []
    this.#sent.push(then)
  }
  get listener(): string {
    return this.#connection.listener
  }
  get authentication(): Authentication | undefined {
    return this.#connection.authentication
  }
  get principal(): string {
    return this.#connection.authentication?.principal ?? this.#connection.principalWithoutLogin
  }
  get remoteAddress(): string {
    return this.#connection.remoteAddress
  }
  get localAddress(): string {
    return this.#connection.localAddress
  }
  get localPort(): number {
    return this.#connection.localPort
  }
  get sendsRanges(): boolean {
    return this.#connection.sendsRanges
  }
  get connectionId(): string {
    return this.#connection.connectionId
  }
  onClosed(then: () => void): () => void {
    return this.#connection.onClosed(then)
  }

  #client(): AclClient {
    return { principal: this.principal, host: javaHostOf(this.remoteAddress).slice(1) }
  }
  may(...right: Right): boolean {
    const { authorizer } = this.broker
    if (!authorizer) return true
    const client = this.#client()
    const allowed = authorizer.allows(client, ...right)
    if (!allowed) authorizer.denied(client, right, this.handler.api.name)
    return allowed
  }
  maySee(...right: Right): boolean {
    return this.broker.authorizer?.allows(this.#client(), ...right) ?? true
  }
  mayOnAny(operation: Right[0], type: Right[1]): boolean {
    return this.broker.authorizer?.allowsOnAny(this.#client(), operation, type) ?? true
  }
  operationsOn(type: Right[1], name: string): number {
    return operationsWhere(type, (operation) => this.maySee(operation, type, name))
  }

  get quotaClient(): QuotaClient {
    const { principal } = this
    return { user: principal.slice(principal.indexOf(':') + 1), clientId: this.clientId ?? '' }
  }
  #wait(ms: number): number {
    this.throttleMs = Math.max(this.throttleMs, Math.min(ms, throttleMsMax))
    return ms
  }
  countBytes(quota: 'producer_byte_rate' | 'consumer_byte_rate', bytes: number): number {
    const { quotas } = this.broker
    return quotas.limits(quota) ? this.#wait(quotas.record(quota, this.quotaClient, bytes)) : 0
  }
  mayMutate(partitions: number, { strictSince }: { readonly strictSince: number }): boolean {
    const { quotas } = this.broker
    if (!quotas.limits('controller_mutation_rate')) return true
    const { isRefused, waitMs } = quotas.mutate(this.quotaClient, partitions, { strict: this.version >= strictSince })
    this.#wait(waitMs)
    return !isRefused
  }
  exempt(): void {
    this.#countedSince = undefined
  }
  /** The handler goes on without this turn of the event loop, whose time is counted. */
  pause(): void {
    if (this.#countedSince !== undefined) this.#busyMs = this.broker.host.clock.monotonic() - this.#countedSince
  }
  /** Counts the time of the request. Called once, before the response is encoded. */
  countTime(): void {
    if (this.#countedSince === undefined) return
    const { quotas, host } = this.broker
    const busyMs = this.#busyMs ?? host.clock.monotonic() - this.#countedSince
    this.#countedSince = undefined
    // 1 s is 100% of a second.
    this.#wait(quotas.record('request_percentage', this.quotaClient, busyMs / 10))
  }
}
