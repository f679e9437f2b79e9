/** How a client protects its connections. Undefined where one is expected means clear text without a login. */
import type { TlsOptions } from '../host/host.ts'
import type { SaslClient } from './sasl.ts'

export interface ClientSecurity {
  /** Undefined for clear text. Read it for each connection: a broker replaces it with its certificates. */
  readonly tls: TlsOptions | undefined
  /** Begins a login. Undefined if the server does not ask for one. */
  readonly login: (() => SaslClient) | undefined
}
