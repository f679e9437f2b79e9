/** The type of a handler, and the context of a request that it receives. */
import type { Decoded, Encodable, Fields } from '../../wire/schema.ts'
import type { Api } from '../protocol/api.ts'
import type { Authentication } from '../security/authentication.ts'
import type { QuotaClient } from '../security/client-quotas.ts'
import type { May, Right } from './rights.ts'
import type { BrokerServices } from './services.ts'

export interface RequestContext {
  readonly broker: BrokerServices
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
  /** Name of the listener that the client is connected to, as configured (`PLAINTEXT`). */
  readonly listener: string
  readonly remoteAddress: string
  /** The client's login. Undefined on a listener without logins. */
  readonly authentication: Authentication | undefined
  /** The client's name in ACLs, `User:NAME`. */
  readonly principal: string
  /** Whether the client has a right. Without an authorizer it has all of them. */
  may(this: RequestContext, ...right: Right): boolean
  /** The same for a list that leaves out what the client may not see. A missing right is not logged. */
  maySee(this: RequestContext, ...right: Right): boolean
  /** Whether there may be a resource of the type on which the client may do this. */
  mayOnAny(this: RequestContext, operation: Right[0], type: Right[1]): boolean
  /** The operations that the client may use on a resource, as a bit field (KIP-430). */
  operationsOn(this: RequestContext, type: Right[1], name: string): number
  /** The client as quotas know it. */
  readonly quotaClient: QuotaClient
  /** The size of the request, in bytes. */
  readonly requestSize: number
  /**
   * Counts bytes for the client's quota. A client that exceeds it receives the response at once, with the time that it has to wait, and its
   * next request is not read before. Returns that time, ms.
   */
  countBytes(this: RequestContext, quota: 'producer_byte_rate' | 'consumer_byte_rate', bytes: number): number
  /** The same for created and deleted partitions. False: the quota is used up, and the change is refused. */
  mayMutate(this: RequestContext, partitions: number, how: { readonly strictSince: number }): boolean
  /** The client's quotas do not count the request, because it keeps the cluster together. */
  exempt(this: RequestContext): void
  /** The address and port of this side of the connection. */
  readonly localAddress: string
  readonly localPort: number
  /** Whether the records of the response may be ranges of files. */
  readonly sendsRanges: boolean
  /** Unique among the connections of this broker. */
  readonly connectionId: string
  /** Calls `then` when the connection is closed, or at once if it already is. Returns a function that removes the callback. */
  onClosed(then: () => void): () => void
  /**
   * For the log of slow requests: since when the request has waited for other replicas (monotonic ms; Infinity: not at all). If a handler
   * does not say it, all the time until its answer counts as waiting.
   */
  waitedSince(this: RequestContext, since: number): void
  /** The same for a request that waited because its client had asked for it, and for how long at most. It is not slow for that. */
  waitedAsAsked(this: RequestContext, ms: number): void
  /** Keeps the request's bytes valid after the response, until the returned function is called. Without that call they are never reused. */
  keepFrame(): () => void
  /** Calls `then` when the response has left the socket: until then its bytes must not change. Not called when it was never written. */
  onSent(then: () => void): void
  /** Called once by a handler that has returned `later`. The response is encoded after the current code, and must not change before. */
  respond(this: RequestContext, answer: Answer<Fields>): void
}

/** The part of a request's context that its connection provides. */
export type ConnectionFacts = Pick<
  RequestContext,
  'listener' | 'authentication' | 'remoteAddress' | 'localAddress' | 'localPort' | 'sendsRanges' | 'connectionId' | 'onClosed'
> & { readonly principalWithoutLogin: string }

/** The request has no response (Produce with acks=0). */
export const noAnswer = Symbol('no answer')
/** The connection is closed instead of a response (Produce with acks=0 that failed). */
export const closeConnection = Symbol('close the connection')
/** The handler will call `respond`. For small requests, a promise costs a tenth of the broker's work. */
export const later = Symbol('later')
export type Answer<S extends Fields> = Encodable<S> | typeof noAnswer | typeof closeConnection

export interface Handler<Q extends Fields = Fields, S extends Fields = Fields> {
  readonly api: Api<Q, S>
  /**
   * The effect of a request is decided before `answer` returns, so the connection's next request need not wait for the promise. With
   * `since`, from that version on. Not for a handler that waits before its effect: later requests of the connection would overtake it.
   */
  readonly inPlace?: boolean | { readonly since: number }
  /** The request's bytes are not in use after the response: their buffer may receive the next request. */
  readonly releasesFrame?: boolean
  /**
   * The rights that a client needs for the request as a whole. They are checked before `answer` runs. `nothing`: every client may send the
   * request. `asked`: `answer` asks `context.may` itself, because the resources, or what a missing right means, are only known there.
   */
  readonly needs: 'nothing' | 'asked' | ((request: Decoded<Q>, context: RequestContext) => readonly Right[])
  /** For a list whose items need a right each: the request with the items that `may` allows. The others are refused with `refuse`. */
  readonly allowed?: (request: Decoded<Q>, may: May, context: RequestContext) => Decoded<Q>
  /** The response depends on topics and leaders. A broker that has just started learns them from the controller, and waits for that. */
  readonly readsMetadata?: true
  /** Only brokers send it. Quotas of clients do not count it. */
  readonly isAmongBrokers?: true
  /** The response for an error code, used when `answer` threw. */
  refuse(errorCode: number, request: Decoded<Q>, context: RequestContext): Encodable<S>
  answer(request: Decoded<Q>, context: RequestContext): Answer<S> | Promise<Answer<S>> | typeof later
}

/** Declares a handler; the compiler checks request and response against the API's schema. */
export function handler<Q extends Fields, S extends Fields>(declared: Handler<Q, S>): Handler<Q, S> {
  return declared
}
