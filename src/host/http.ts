/** HTTP as interfaces, so that tests and the simulation can replace the other side. */
import type { ListenerTls } from './tls.ts'

/** For `https`. Certificates and keys are PEM texts. */
export interface TlsOptions {
  /** Authorities to trust instead of the system's. */
  readonly authorities?: string
  readonly certificate?: string
  readonly key?: string
  readonly passphrase?: string
  /** False accepts any certificate. */
  readonly verifies?: boolean
  /** False accepts a certificate for another name. */
  readonly checksName?: boolean
}
export interface HttpRequest {
  readonly method: string
  readonly url: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
  readonly timeoutMs: number
  readonly tls?: TlsOptions
}
export interface HttpResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | undefined>>
  readonly body: Buffer
}
export interface HttpClient {
  /** Sends the request. Rejects after `timeoutMs` without a complete response, and if the response is too large. */
  ask(request: HttpRequest): Promise<HttpResponse>
  /** Closes the idle connections. */
  close(): void
}

/** What a client sent. The body is complete, and still compressed if the client compressed it. */
export interface HttpCall {
  readonly method: string
  /** Path and query string, as sent. */
  readonly target: string
  /** `1.1` */
  readonly httpVersion?: string
  readonly remoteAddress?: string
  readonly headers: Readonly<Record<string, string | undefined>>
  readonly body: Buffer
}
export interface HttpReply {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
}
export interface HttpServer {
  readonly host: string
  readonly port: number
  /** Stops accepting connections, waits for running calls to end, and closes the idle connections. */
  close(): Promise<void>
}
/** How a port differs from the usual one in its treatment of web pages (`browser-guard.ts`). */
export interface BrowserRules {
  /** Foreign pages that may use the port. */
  readonly allowsOrigin?: ((origin: string) => boolean) | undefined
  /** A sentence that says how to allow an origin. */
  readonly remedy?: string
  /** A GET changes something here, so not even a link on a foreign page may lead to the port. */
  readonly changesOnGet?: boolean
  /** Every client counts as a browser. */
  readonly isForBrowsers?: boolean
  readonly logger?: { warn(event: string, facts: Readonly<Record<string, unknown>>): void }
}
export interface HttpListener {
  /**
   * `answer` must not reject. A body above `bodyBytesMax` is refused with status 413. A body of several MB is read when all such bodies
   * together stay below `largeBodiesBytesMax`; until then its client waits. With `tls`, it is HTTPS. Requests of foreign web pages
   * are refused with status 403, unless `browsers` allows them.
   */
  listen(
    at: {
      host: string | undefined
      port: number
      bodyBytesMax: number
      largeBodiesBytesMax?: number
      tls?: ListenerTls
      browsers?: BrowserRules
      /**
       * A port beside a server's main one, for metrics or commands. It prefers IPv4 like that one, and no client can delay the server's
       * end: a connection has one call and ends after 30 s, and `close` does not wait for it.
       */
      isSidePort?: boolean
    },
    answer: (call: HttpCall) => HttpReply | Promise<HttpReply>,
  ): Promise<HttpServer>
}
