/** Decodes a request, runs its handler and encodes the response. APIs without a handler are not served. */
import type { FileRange } from '../../host/host.ts'
import { KnownTexts } from '../../wire/known-texts.ts'
import { MalformedError, Reader } from '../../wire/reader.ts'
import { Writer } from '../../wire/writer.ts'
import type { Decoded, Encodable, Fields } from '../../wire/schema.ts'
import { errors } from '../protocol/errors.ts'
import { readRequestRest, requestHeaderVersion } from '../protocol/headers.ts'
import type { Authentication } from '../security/authentication.ts'
import type { AclClient } from '../security/acls.ts'
import type { QuotaClient } from '../security/client-quotas.ts'
import { operationsWhere } from './authorized-operations.ts'
import { javaHostOf } from './client-host.ts'
import { closeConnection, noAnswer, type Answer, type ConnectionFacts, type Handler, type RequestContext } from './handler.ts'
import { refusalFor, type Right } from './rights.ts'
import type { BrokerServices } from './services.ts'
import type { RequestTimes } from './slow-requests.ts'

export type ResponsePieces = (Uint8Array | FileRange)[]
type Outcome = ResponsePieces | typeof noAnswer | typeof closeConnection
export interface Begun {
  readonly answer: Outcome | Promise<Outcome>
  readonly inPlace: boolean
  /** To be called when the response is ready. `release` runs as soon as the request's bytes are not in use any more. */
  answered(release: () => void): void
  /** To be called for a request that may have been slow. */
  took(times: RequestTimes): void
  /** Called when the response has left the socket. */
  readonly sent: readonly (() => void)[]
  /** For how long the connection's next request must not be read, because the client has exceeded a quota. Known with the answer, ms. */
  readonly throttleMs: number
}
const apiVersionsKey = 18
/** Enough for the response to a Produce request with one partition. */
const responseSizeHint = 128
/** How long a broker that has just started waits for the controller's first UpdateMetadata before it responds. */
const firstUpdateMsMax = 3_000

const nothingToDo: (() => void)[] = []
/** The field for it has 32 bits. */
const throttleMsMax = 0x7fff_ffff
/** The context for the handler and the state for the connection, in one object without closures, because most requests are small. */
class BegunRequest implements RequestContext, Begun {
  readonly handler: Handler
  readonly broker: BrokerServices
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
  answer: Outcome | Promise<Outcome> = noAnswer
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
  answered(release: () => void): void {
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
    const since = this.#waitedSince ?? (this.answer instanceof Promise ? begunAt : Infinity)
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
    return this.#connection.principal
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

export class Dispatcher {
  readonly #broker: BrokerServices
  readonly #handlers: (Handler | undefined)[] = []
  readonly #texts = new KnownTexts()

  constructor(broker: BrokerServices, handlers: readonly Handler[]) {
    this.#broker = broker
    for (const handler of handlers) this.#handlers[handler.api.key] = handler
  }

  /** A request that takes longer has to be reported with `took`, ms. */
  get slowMs(): number {
    return this.#broker.slowRequests.thresholdMs
  }
  /**
   * Begins a request. With `inPlace` its effect is decided when this returns, otherwise when `answer` resolves. Throws MalformedError where
   * Apache's broker closes the connection: for an unknown API or version, and for a request that does not parse.
   */
  begin(frame: Buffer, connection: ConnectionFacts): Begun {
    const reader = new Reader(frame)
    reader.texts = this.#texts
    const key = reader.int16()
    const version = reader.int16()
    const handler = this.#handlers[key]
    const refusal = connection.authentication?.refusalOf(key)
    if (refusal !== undefined) throw new MalformedError(`API ${key} (${handler?.api.name ?? 'unknown'}) is refused: ${refusal}`, 0)
    if (!handler) throw new MalformedError(`API ${key} version ${version} is not served by this broker`, 0)
    const { api } = handler
    const supported = version >= api.versions[0] && version <= api.versions[1]
    if (!supported && key !== apiVersionsKey)
      throw new MalformedError(
        `${api.name} version ${version} is not served by this broker, which has ${api.versions[0]} to ${api.versions[1]}`,
        2,
      )
    const correlationId = reader.int32()
    const headerVersion = requestHeaderVersion(api, version)
    // Tags are read only for supported versions: ApiVersions is answered in any version, whatever the header contains.
    const clientId = readRequestRest(reader, headerVersion === 2 ? 1 : headerVersion)
    const begun = new BegunRequest(handler, connection, {
      broker: this.#broker,
      version: supported ? version : 0,
      correlationId,
      clientId,
      requestSize: frame.length,
    })
    if (handler.isAmongBrokers) begun.exempt()
    if (supported) {
      if (version >= api.flexible) reader.skipTags()
      begun.answer = this.#answer(begun, api.request.codec(version).read(reader))
      begun.pause()
    } else {
      // KIP-511: a client that is newer than the broker receives the supported versions in a response of version 0.
      begun.keepFrame()
      begun.answer = this.#encode(handler, begun, handler.refuse(errors.unsupportedVersion.code, {} as never, begun))
    }
    return begun
  }

  #answer(begun: BegunRequest, request: Decoded<Fields>): Outcome | Promise<Outcome> {
    if (!this.#broker.authorizer) return this.#run(begun, request)
    try {
      return this.#answerAllowed(begun, request)
    } catch (error) {
      return this.#threw(begun, request, error)
    }
  }
  /** Refuses the request, or those of its items, for which the client lacks a right. */
  #answerAllowed(begun: BegunRequest, request: Decoded<Fields>): Outcome | Promise<Outcome> {
    const { handler } = begun
    const missing = typeof handler.needs === 'function' ? handler.needs(request, begun).find((right) => !begun.may(...right)) : undefined
    if (missing) return this.#outcome(handler, request, begun, handler.refuse(refusalFor(missing[1]), request, begun))
    const codes = new Set<number>()
    const rest = handler.allowed?.(
      request,
      (...right) => {
        const allowed = begun.may(...right)
        if (!allowed) codes.add(refusalFor(right[1]))
        return allowed
      },
      begun,
    )
    if (!rest || codes.size === 0) return this.#run(begun, request)
    const refused = [...codes].map((code) => {
      const items = handler.allowed!(request, (...right) => refusalFor(right[1]) === code && !begun.maySee(...right), begun)
      return handler.refuse(code, items, begun)
    })
    return this.#run(begun, rest, refused)
  }
  /** `refused` are answers to other items of the same request. */
  #run(begun: BegunRequest, request: Decoded<Fields>, refused: readonly Encodable<Fields>[] = nothingRefused): Outcome | Promise<Outcome> {
    const { metadata, host } = this.#broker
    if (!begun.handler.readsMetadata || metadata.brokers.size > 0) return this.#runNow(begun, request, refused)
    // Every topic would be unknown. librdkafka would treat them as deleted and refuse to write to them; Java's consumers would ask again
    // at once, and log each answer.
    begun.isEarly = true
    return metadata.until(() => metadata.brokers.size > 0, firstUpdateMsMax, host.timers).then(() => this.#runNow(begun, request, refused))
  }
  #runNow(begun: BegunRequest, request: Decoded<Fields>, refused: readonly Encodable<Fields>[]): Outcome | Promise<Outcome> {
    const { handler } = begun
    let answer: Answer<Fields> | Promise<Answer<Fields>>
    try {
      answer = handler.answer(request, begun)
    } catch (error) {
      return this.#threw(begun, request, error)
    }
    if (!(answer instanceof Promise)) return this.#outcome(handler, request, begun, joined(answer, refused))
    return answer.then(
      (done) => this.#outcome(handler, request, begun, joined(done, refused)),
      (error: unknown) => this.#threw(begun, request, error),
    )
  }
  #threw(begun: BegunRequest, request: Decoded<Fields>, error: unknown): Outcome {
    // The failed handler may have left work behind that still reads the frame: never reuse it.
    begun.keepFrame()
    return this.#failed(begun.handler, request, begun, error)
  }
  #outcome(handler: Handler, request: Decoded<Fields>, context: BegunRequest, answer: Answer<Fields>): Outcome {
    if (answer === noAnswer || answer === closeConnection) return answer
    try {
      return this.#encode(handler, context, answer)
    } catch (error) {
      return this.#failed(handler, request, context, error)
    }
  }
  #failed(handler: Handler, request: Decoded<Fields>, context: BegunRequest, error: unknown): Outcome {
    this.#broker.host.logger.named('kafka.broker').error('request failed', {
      api: handler.api.name,
      version: context.version,
      client: context.clientId ?? undefined,
      from: context.remoteAddress,
      error: error instanceof Error ? (error.stack ?? error.message) : error,
    })
    try {
      return this.#encode(handler, context, handler.refuse(errors.unknownServerError.code, request, context))
    } catch {
      return closeConnection
    }
  }
  #encode(handler: Handler, context: BegunRequest, response: Encodable<Fields>): ResponsePieces {
    context.countTime()
    const { throttleMs } = context
    const writer = new Writer(responseSizeHint)
    writer.int32(0)
    writer.int32(context.correlationId)
    if (context.version >= handler.api.flexible && handler.api.key !== apiVersionsKey) writer.uvarint(0)
    handler.api.response.codec(context.version).write(writer, throttleMs > 0 ? { ...response, throttleTimeMs: throttleMs } : response)
    return writer.finishFrameWithRanges() as ResponsePieces
  }
}

const nothingRefused: readonly Encodable<Fields>[] = []
/** The answer with the items of the others in its lists. */
function joined(answer: Answer<Fields>, others: readonly Encodable<Fields>[]): Answer<Fields> {
  if (others.length === 0 || typeof answer === 'symbol') return answer
  const whole: Record<string, unknown> = { ...answer }
  for (const other of others)
    for (const [name, list] of Object.entries(other))
      if (Array.isArray(list)) whole[name] = [...((whole[name] as unknown[]) ?? []), ...list]
  return whole as Encodable<Fields>
}
