/** Decodes a request, runs its handler and encodes the response. APIs without a handler are not served. */
import { KnownTexts } from '../../wire/known-texts.ts'
import { MalformedError, Reader } from '../../wire/reader.ts'
import { Writer } from '../../wire/writer.ts'
import type { Encodable, Fields } from '../../wire/schema.ts'
import { errors } from '../protocol/errors.ts'
import { readRequestRest, requestHeaderVersion } from '../protocol/headers.ts'
import { BegunRequest, type Begun, type Outcome, type ResponsePieces } from './begun-request.ts'
import { Gathered } from './gathered.ts'
import { closeConnection, later, noAnswer, type Answer, type ConnectionFacts, type Handler } from './handler.ts'
import { refusalFor } from './rights.ts'
import type { BrokerServices } from './services.ts'

const apiVersionsKey = 18
/** Responses up to this size share their buffers. A larger one would leave a large buffer behind. */
const smallResponseMax = 4096
/** How long a broker that has just started waits for the controller's first UpdateMetadata before it responds. */
const firstUpdateMsMax = 3_000

export class Dispatcher {
  readonly #broker: BrokerServices
  readonly #handlers: (Handler | undefined)[] = []
  readonly #texts = new KnownTexts()
  readonly #responded: Gathered<BegunRequest>
  #writer: Writer | undefined

  constructor(broker: BrokerServices, handlers: readonly Handler[]) {
    this.#broker = broker
    this.#responded = new Gathered(broker.host.timers, (all) => {
      for (const begun of all) this.#finish(begun, begun.response)
    })
    for (const handler of handlers) this.#handlers[handler.api.key] = handler
  }

  /** A request that takes longer has to be reported with `took`, ms. */
  get slowMs(): number {
    return this.#broker.slowRequests.thresholdMs
  }
  /**
   * Begins a request. With `inPlace` its effect is decided when this returns, otherwise with its `answer`. Throws MalformedError where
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
    const begun = new BegunRequest(handler, connection, this.#responded, {
      broker: this.#broker,
      version: supported ? version : 0,
      correlationId,
      clientId,
      requestSize: frame.length,
    })
    if (handler.isAmongBrokers) begun.exempt()
    if (supported) {
      if (version >= api.flexible) reader.skipTags()
      begun.request = api.request.codec(version).read(reader)
      this.#answer(begun)
      begun.pause()
    } else {
      // KIP-511: a client that is newer than the broker receives the supported versions in a response of version 0.
      begun.keepFrame()
      begun.finish(this.#encode(begun, handler.refuse(errors.unsupportedVersion.code, {} as never, begun)))
    }
    return begun
  }

  #answer(begun: BegunRequest): void {
    if (!this.#broker.authorizer) return this.#run(begun)
    let refusal: Encodable<Fields> | undefined
    try {
      refusal = withoutForbidden(begun)
    } catch (error) {
      return this.#threw(begun, error)
    }
    if (refusal) this.#finish(begun, refusal)
    else this.#run(begun)
  }
  #run(begun: BegunRequest): void {
    if (!begun.handler.readsMetadata || this.#broker.metadata.brokers.size > 0) return this.#runNow(begun)
    // Every topic would be unknown. librdkafka would treat them as deleted and refuse to write to them; Java's consumers would ask again
    // at once, and log each answer.
    begun.isEarly = true
    const { metadata, host } = this.#broker
    void metadata.until(() => metadata.brokers.size > 0, firstUpdateMsMax, host.timers).then(() => this.#runNow(begun))
  }
  #runNow(begun: BegunRequest): void {
    let answer: ReturnType<Handler['answer']>
    try {
      answer = begun.handler.answer(begun.request!, begun)
    } catch (error) {
      return this.#threw(begun, error)
    }
    if (answer === later) return
    if (answer instanceof Promise) this.#await(begun, answer)
    else this.#finish(begun, answer)
  }
  #await(begun: BegunRequest, answer: Promise<Answer<Fields>>): void {
    answer.then(
      (done) => this.#finish(begun, done),
      (error: unknown) => this.#threw(begun, error),
    )
  }
  #threw(begun: BegunRequest, error: unknown): void {
    // The failed handler may have left work behind that still reads the frame: never reuse it.
    begun.keepFrame()
    begun.finish(this.#failed(begun, error))
  }
  #finish(begun: BegunRequest, answer: Answer<Fields>): void {
    begun.finish(answer === noAnswer || answer === closeConnection ? answer : this.#outcome(begun, answer))
  }
  #outcome(begun: BegunRequest, response: Encodable<Fields>): Outcome {
    try {
      return this.#encode(begun, joined(response, begun.refused))
    } catch (error) {
      return this.#failed(begun, error)
    }
  }
  #failed(begun: BegunRequest, error: unknown): Outcome {
    const { handler } = begun
    this.#broker.host.logger.named('kafka.broker').error('request failed', {
      api: handler.api.name,
      version: begun.version,
      client: begun.clientId ?? undefined,
      from: begun.remoteAddress,
      error: error instanceof Error ? (error.stack ?? error.message) : error,
    })
    try {
      return this.#encode(begun, handler.refuse(errors.unknownServerError.code, begun.request!, begun))
    } catch {
      return closeConnection
    }
  }
  #encode(begun: BegunRequest, response: Encodable<Fields>): ResponsePieces {
    begun.countTime()
    const { throttleMs, version } = begun
    const { api } = begun.handler
    const writer = this.#writer ?? new Writer()
    // After an error it would hold half a response.
    this.#writer = undefined
    writer.int32(0)
    writer.int32(begun.correlationId)
    if (version >= api.flexible && api.key !== apiVersionsKey) writer.uvarint(0)
    api.response.codec(version).write(writer, throttleMs > 0 ? { ...response, throttleTimeMs: throttleMs } : response)
    if (writer.size <= smallResponseMax) this.#writer = writer
    return writer.finishFrameWithRanges() as ResponsePieces
  }
}

/** Takes the items for which the client lacks a right out of the request. Returns the response if the whole request is refused. */
function withoutForbidden(begun: BegunRequest): Encodable<Fields> | undefined {
  const { handler } = begun
  const request = begun.request!
  const missing = typeof handler.needs === 'function' ? handler.needs(request, begun).find((right) => !begun.may(...right)) : undefined
  if (missing) return handler.refuse(refusalFor(missing[1]), request, begun)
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
  if (!rest || codes.size === 0) return undefined
  begun.refused = [...codes].map((code) => {
    const items = handler.allowed!(request, (...right) => refusalFor(right[1]) === code && !begun.maySee(...right), begun)
    return handler.refuse(code, items, begun)
  })
  begun.request = rest
  return undefined
}
/** The answer with the items of the others in its lists. */
function joined(answer: Encodable<Fields>, others: readonly Encodable<Fields>[]): Encodable<Fields> {
  if (others.length === 0) return answer
  const whole: Record<string, unknown> = { ...answer }
  for (const other of others)
    for (const [name, list] of Object.entries(other))
      if (Array.isArray(list)) whole[name] = [...((whole[name] as unknown[]) ?? []), ...list]
  return whole as Encodable<Fields>
}
